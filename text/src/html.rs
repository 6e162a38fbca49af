//! The frame, the look and the parts that all pages share. A page is one file: it needs no network, and a script only
//! for stepping, copying and filtering.
//!
//! Markup is built with [`html!`](crate::html!), which escapes each argument that is not markup itself. So a name from
//! a user's file stays text, wherever it is put.
//!
//! ```
//! let name = text::html!("<b>{}</b>", "<db>");
//! assert_eq!(text::html!("<p>{}</p>", name).as_str(), "<p><b>&lt;db&gt;</b></p>");
//! ```

pub mod timeline;

use std::fmt::Display;

/// Markup that can be put into a page as it is.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Html(String);

impl Html {
    /// Treats a text as markup, without escaping it. The text must contain no unescaped text of users.
    pub fn trusted(markup: impl Into<String>) -> Html {
        Html(markup.into())
    }

    /// Returns the markup.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromIterator<Html> for Html {
    fn from_iter<I: IntoIterator<Item = Html>>(parts: I) -> Html {
        Html(parts.into_iter().map(|part| part.0).collect())
    }
}

/// An argument of [`html!`](crate::html!).
pub trait Content {
    /// Returns the argument as markup, for the content of an element or for an attribute in quotation marks.
    fn markup(&self) -> String;
}

impl Content for Html {
    fn markup(&self) -> String {
        self.0.clone()
    }
}

impl<T: Display + ?Sized> Content for T {
    fn markup(&self) -> String {
        let text = self.to_string().replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        text.replace('"', "&quot;").replace('\'', "&#39;")
    }
}

/// Like `format!`, but escapes the arguments. The template cannot capture variables, because these would not be
/// escaped.
#[macro_export]
macro_rules! html {
    ($template:literal $(, $argument:expr)* $(,)?) => {
        $crate::html::Html::trusted(format!(concat!($template) $(, $crate::html::Content::markup(&$argument))*))
    };
}

/// The colour and the symbol of a page.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tone {
    /// Red, with an octagon.
    Bad,
    /// Amber, with a triangle.
    Warning,
    /// Green, with a tick.
    Good,
    /// Blue, with a rhombus.
    Advice,
}

impl Tone {
    /// Returns the class that gives an element this colour in the style sheet.
    pub fn class(self) -> &'static str {
        match self {
            Tone::Bad => "bad",
            Tone::Warning => "warn",
            Tone::Good => "good",
            Tone::Advice => "info",
        }
    }

    /// Returns the symbol as an SVG image, for readers who cannot tell the colours apart.
    pub fn symbol(self) -> Html {
        // Two SVG paths: the filled shape, and the sign that is drawn on it.
        let (shape, sign) = match self {
            Tone::Bad => ("M6 0h8l6 6v8l-6 6H6l-6-6V6z", "M6 6l8 8M14 6l-8 8"),
            Tone::Warning => ("M10 0l10 19H0z", "M10 6v7M10 15v2"),
            Tone::Good => ("M0 10a10 10 0 0 1 20 0a10 10 0 0 1-20 0", "M5 10l4 4l6-8"),
            Tone::Advice => ("M10 0l10 10l-10 10L0 10z", "M10 5v2M10 9v6"),
        };
        html!(
            "<svg viewBox='0 0 20 20' aria-hidden=true><path fill=currentColor d='{}'/>\
             <path fill=none stroke='var(--bg)' stroke-width=2.4 d='{}'/></svg>",
            shape,
            sign
        )
    }
}

/// A whole page.
#[derive(Clone, Debug)]
pub struct Document<'a> {
    /// The colour and the symbol of the page.
    pub tone: Tone,
    /// The two parts of the first line: where the data are from, and their clock or extent.
    pub about: [&'a str; 2],
    /// The kind of answer, in a few words.
    pub status: &'a str,
    /// The answer.
    pub headline: &'a str,
    /// The paragraphs below the headline.
    pub lead: &'a [String],
    /// The sections.
    pub body: Html,
}

impl Document<'_> {
    /// Returns the whole page as one HTML file: style sheet, header with the answer, sections, and script.
    pub fn text(&self) -> String {
        let head = html!(
            "<!doctype html>\n<html lang=en>\n<meta charset=utf-8>\n\
             <meta name=viewport content='width=device-width, initial-scale=1'>\n<title>{}</title>\n<style>{}</style>\n\
             <noscript><style>.moment, .cmd .b, .cursor, .find, #explorer {{ display: none }}</style></noscript>\n",
            self.headline,
            Html::trusted(include_str!("../assets/page.css"))
        );
        let lead = self.lead.iter().map(|text| html!("<p class=lead>{}</p>\n", text)).collect::<Html>();
        let header = html!(
            "<p class=kind><b>leaselab</b> <span>{}</span> <span>{}</span></p>\n<p class=status>{} {}</p>\n\
             <h1>{}</h1>\n{}",
            self.about[0],
            self.about[1],
            self.tone.symbol(),
            self.status,
            self.headline,
            lead
        );
        html!(
            "{}<body class={}>\n<header>{}</header>\n<main>\n{}</main>\n\
             <footer><p>Written by leaselab. This file needs no network and can be sent as it is.</p></footer>\n\
             <script>{}</script>\n",
            head,
            self.tone.class(),
            header,
            self.body,
            Html::trusted(include_str!("../assets/page.js"))
        )
        .0
    }
}

/// Returns a section with a title. Empty if `content` is empty.
pub fn section(title: &str, content: Html) -> Html {
    if content.0.is_empty() { content } else { html!("<section><h2>{}</h2>\n{}</section>\n", title, content) }
}

/// Returns a command line as markup, with a button that copies it.
pub fn command(text: &str) -> Html {
    // Each word gets an element of its own, so that the browser does not break a line within an option.
    let words = text.split_inclusive(' ').map(|word| html!("<span>{}</span>", word)).collect::<Html>();
    html!("<div class=cmd><code>{}</code><button class=b>Copy</button></div>\n", words)
}

/// Returns a text whose parts in backticks are set as code. With an odd number of backticks, all of it stays text.
pub fn with_code(text: &str) -> Html {
    if text.matches('`').count() % 2 == 1 {
        return html!("{}", text);
    }
    let parts = text.split('`').zip([false, true].into_iter().cycle());
    parts.map(|(part, is_code)| if is_code { html!("<code>{}</code>", part) } else { html!("{}", part) }).collect()
}

/// Returns a link to a file in the same folder. The name of the file is percent-encoded.
pub fn link(file: &str, text: &str) -> Html {
    let encode = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    html!("<a href=\"{}\">{}</a>", file.bytes().map(encode).collect::<String>(), text)
}

/// A row of a [`table`].
#[derive(Clone, Debug)]
pub struct Row {
    /// Whether the row is highlighted.
    pub is_chosen: bool,
    /// The cells. The first cell names the row.
    pub cells: Vec<Html>,
}

/// Returns a table with a CSS `class`. An empty cell shows a dash. On a phone, each row becomes a block whose cells
/// have the titles as labels (`data-l`).
pub fn table(class: &str, titles: &[&str], rows: impl IntoIterator<Item = Row>) -> Html {
    table_with(&format!("stack {class}"), titles, rows)
}

/// Returns a table with exactly these CSS classes.
fn table_with(class: &str, titles: &[&str], rows: impl IntoIterator<Item = Row>) -> Html {
    let head = titles.iter().map(|title| html!("<th scope=col>{}</th>", title)).collect::<Html>();
    let rows = rows.into_iter().map(|row| {
        let cells = row.cells.into_iter().zip(titles).enumerate().map(|(column, (cell, title))| match column {
            0 => html!("<th scope=row>{}</th>", cell),
            _ if cell.0.is_empty() => html!("<td class=none>&ndash;</td>"),
            _ => html!("<td data-l='{}:'>{}</td>", title, cell),
        });
        // The style sheet highlights the class `rec`.
        html!("<tr class='{}'>{}</tr>\n", if row.is_chosen { "rec" } else { "" }, cells.collect::<Html>())
    });
    html!(
        "<table class='{}'><thead><tr>{}</tr></thead><tbody>\n{}</tbody></table>\n",
        class,
        head,
        rows.collect::<Html>()
    )
}

/// Returns a table of short cells that stays a table on a phone. There it shows only its first four columns.
pub fn compact_table(titles: &[&str], rows: impl IntoIterator<Item = Row>) -> Html {
    table_with("compact", titles, rows)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_link_leads_to_its_file_whatever_its_name() {
        for (file, address) in [
            ("bug#12-0.html", "bug%2312-0.html"),
            ("100%?a=b&c.html", "100%25%3Fa%3Db%26c.html"),
            ("B\u{fc}ro 1: \"x\".html", "B%C3%BCro%201%3A%20%22x%22.html"),
        ] {
            assert_eq!(super::link(file, "a & b").as_str(), format!("<a href=\"{address}\">a &amp; b</a>"));
        }
    }

    #[test]
    fn text_cannot_leave_an_attribute() {
        assert_eq!(html!("<i title='{}'>", "' onclick=\"x").as_str(), "<i title='&#39; onclick=&quot;x'>");
    }
}
