//! A table of simulated choices with its texts, for the terminal and the page.

use reports::table::columns;
use text::html;
use text::html::{Html, Row, section, table, with_code};
use text::wrap::paragraph;

pub(super) struct Compared {
    /// The title of the page's section.
    pub(super) title: &'static str,
    pub(super) caption: String,
    /// A title that ends in a blank aligns its column to the left.
    pub(super) heading: &'static [&'static str],
    pub(super) rows: Vec<Vec<String>>,
    pub(super) notes: Vec<String>,
}

impl Compared {
    pub(super) fn text(&self) -> String {
        let notes = self.notes.iter().map(|text| "\n".to_owned() + &paragraph(text, "", "")).collect::<String>();
        format!("\n{}{}{notes}", paragraph(&self.caption, "", ""), columns(self.heading, &self.rows))
    }

    pub(super) fn html(&self) -> Html {
        let titles = self.heading.iter().map(|title| title.trim_end()).collect::<Vec<_>>();
        let row =
            |cells: &Vec<String>| Row { is_chosen: false, cells: cells.iter().map(|cell| html!("{}", cell)).collect() };
        let notes = self.notes.iter().map(|text| html!("<p>{}</p>", with_code(text))).collect::<Html>();
        let table = table("", &titles, self.rows.iter().map(row));
        section(self.title, html!("{}<p class=small>{}</p>{}", notes, self.caption, table))
    }
}
