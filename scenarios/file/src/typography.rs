//! Repairs the TOML of a scenario file that has passed through a word processor, a web page or a chat. These insert
//! typographic quotation marks, no-break spaces and the fences of Markdown code blocks, which TOML does not accept.

use std::borrow::Cow;

// The quotation marks of each kind. The first one is the plain mark, which TOML accepts.
const DOUBLE: [char; 8] = ['"', '“', '”', '„', '‟', '«', '»', '″'];
const SINGLE: [char; 5] = ['\'', '‘', '’', '‚', '‛'];

/// Returns the text with plain quotation marks around values, and plain spaces outside of values. Text within quotation
/// marks or comments does not change, and neither does the number of lines.
pub(crate) fn plain(text: &str) -> Cow<'_, str> {
    let is_strange = |char: char| !char.is_ascii() && (is_quote(char) || is_space(char));
    if text.is_ascii() || !text.contains(is_strange) {
        return Cow::Borrowed(text);
    }
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(char) = rest.chars().next() {
        let consumed = match char {
            '#' => copy(&mut plain, &rest[..rest.find('\n').unwrap_or(rest.len())]),
            _ if rest.starts_with("\"\"\"") => copy(&mut plain, &rest[..multiline_length(rest, "\"\"\"")]),
            _ if rest.starts_with("'''") => copy(&mut plain, &rest[..multiline_length(rest, "'''")]),
            _ if is_quote(char) => copy_quoted(&mut plain, rest, char),
            _ => {
                // A space without width is dropped.
                let is_wide = !matches!(char, '\u{200b}' | '\u{2060}' | '\u{feff}');
                plain.extend(if is_space(char) { is_wide.then_some(' ') } else { Some(char) });
                char.len_utf8()
            }
        };
        rest = &rest[consumed..];
    }
    Cow::Owned(plain)
}

/// Appends a text unchanged to `plain`, and returns its length in bytes.
fn copy(plain: &mut String, text: &str) -> usize {
    plain.push_str(text);
    text.len()
}

/// Appends the quoted value at the start of `text` to `plain`, between plain quotation marks. `opening` is the first
/// character of `text`. Returns how many bytes of `text` that has consumed.
fn copy_quoted(plain: &mut String, text: &str, opening: char) -> usize {
    let marks = if DOUBLE.contains(&opening) { &DOUBLE[..] } else { &SINGLE[..] };
    let (opening_mark, behind) = text.split_at(opening.len_utf8());
    let Some(value) = quoted_text(behind, opening, marks) else {
        // The closing mark is missing. The TOML parser reports that.
        return copy(plain, opening_mark);
    };
    let plain_mark = marks[0].to_string();
    plain.extend([&plain_mark, value, &plain_mark]);
    let closing_length = behind[value.len()..].chars().next().map_or(0, char::len_utf8);
    opening_mark.len() + value.len() + closing_length
}

/// Removes the fence of a Markdown code block from around a text. The two lines of the fence become empty, so that all
/// other lines keep their numbers.
pub(crate) fn without_fence(text: &str) -> Cow<'_, str> {
    let is_fence = |line: &str| ["```", "~~~"].iter().any(|fence| line.trim_start().starts_with(fence));
    let mut lines = text.split('\n').collect::<Vec<_>>();
    let has_text = |line: &&str| !line.trim().is_empty();
    // Only the first and the last line with text can be a fence.
    let outer = [lines.iter().position(has_text), lines.iter().rposition(has_text)];
    let fences = outer.into_iter().flatten().filter(|at| is_fence(lines[*at])).collect::<Vec<_>>();
    fences.iter().for_each(|at| lines[*at] = "");
    if fences.is_empty() { Cow::Borrowed(text) } else { Cow::Owned(lines.join("\n")) }
}

/// Returns whether a character is a quotation mark, plain or typographic.
fn is_quote(char: char) -> bool {
    DOUBLE.contains(&char) || SINGLE.contains(&char)
}

/// Returns whether a character is one of the Unicode spaces that TOML does not accept, with or without a width.
fn is_space(char: char) -> bool {
    matches!(char, '\u{a0}' | '\u{2000}'..='\u{200b}' | '\u{202f}' | '\u{205f}' | '\u{2060}' | '\u{3000}' | '\u{feff}')
}

/// Returns the length in bytes of the multi-line string at the start of `text`, including its marks. Without a closing
/// mark, that is all of `text`.
fn multiline_length(text: &str, mark: &str) -> usize {
    text[mark.len()..].find(mark).map_or(text.len(), |end| end + 2 * mark.len())
}

/// Returns the start of `text`, which follows the mark `opening`, up to the next closing mark in that line. Any of
/// `marks` can close, but a plain opening mark prefers a plain closing mark, which is `marks[0]`. `None`: the line has
/// no closing mark.
fn quoted_text<'a>(text: &'a str, opening: char, marks: &[char]) -> Option<&'a str> {
    let line = text.split('\n').next()?;
    let up_to = |closes: &dyn Fn(char) -> bool| {
        let mut escaped = false;
        let end = line.char_indices().find(|(_, char)| {
            let is_end = !escaped && closes(*char);
            // In TOML, a backslash escapes only within double quotation marks.
            escaped = !escaped && *char == '\\' && marks[0] == '"';
            is_end
        });
        end.map(|(end, _)| &line[..end])
    };
    let up_to_plain_mark = if opening == marks[0] { up_to(&|char| char == opening) } else { None };
    up_to_plain_mark.or_else(|| up_to(&|char| marks.contains(&char)))
}

#[cfg(test)]
mod tests {
    use super::{plain, without_fence};

    #[test]
    fn a_markdown_fence_goes_and_line_numbers_stay() {
        assert_eq!(without_fence("```toml\n# Text.\nhosts = 2\n```\n"), "\n# Text.\nhosts = 2\n\n");
        assert_eq!(without_fence("a = '''\n```\n'''"), "a = '''\n```\n'''");
    }

    #[test]
    fn marks_and_spaces_become_those_of_toml() {
        for (text, expected) in [
            ("do = “cut”", "do = \"cut\""),
            ("do = „cut“ # “so”", "do = \"cut\" # “so”"),
            ("do = «cut»\nat\u{a0}=\u{a0}\"5s\"", "do = \"cut\"\nat = \"5s\""),
            ("do = \"cut”", "do = \"cut\""),
            ("do = ‘cut’", "do = 'cut'"),
            ("\u{a0}\u{a0}hosts = 3\u{200b}", "  hosts = 3"),
            ("name = \"a “b”\u{a0}c\"", "name = \"a “b”\u{a0}c\""),
            ("name = \"a \\\" ” b\"", "name = \"a \\\" ” b\""),
            ("name = 'it”s\\'\n“", "name = 'it”s\\'\n“"),
            ("name = \"\"\"“\n”\"\"\"", "name = \"\"\"“\n”\"\"\""),
            ("hosts = 3", "hosts = 3"),
        ] {
            assert_eq!(plain(text), expected);
        }
    }
}
