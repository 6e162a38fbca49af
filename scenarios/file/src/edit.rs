//! Changes one entry in the text of a TOML file, and leaves all other bytes as they are.

use toml::de::{DeTable, DeValue};
use toml::{Spanned, Table, Value};

/// Returns the text with `value`, which is written in TOML, at the key with this `path`. Adds the key and its tables if they
/// are missing. `None`: the notation of the text has no place for it.
pub(crate) fn with_entry(text: &str, path: &[&str], value: &str) -> Option<String> {
    let mut wanted = text.parse::<Table>().ok()?;
    let (key, tables) = path.split_last()?;
    let parent = tables.iter().try_fold(&mut wanted, |table, name| {
        table.entry(*name).or_insert_with(|| Table::new().into()).as_table_mut()
    })?;
    parent.insert((*key).to_owned(), value.parse::<Value>().ok()?);
    // TOML has many ways to write a table, and only a parser can say where a further key is allowed.
    candidates(text, path, value).into_iter().find(|changed| changed.parse::<Table>().as_ref() == Ok(&wanted))
}

/// Returns the text without the line of the entry at `path`. `None`: that would remove something else, or leave a comment
/// without its key.
pub(crate) fn without_entry(text: &str, path: &[&str]) -> Option<String> {
    let (name, tables) = path.split_last()?;
    let file = DeTable::parse(text).ok()?.into_inner();
    let table = tables.iter().try_fold(&file, |table, name| table.get(*name)?.get_ref().as_table())?;
    let (key, value) = table.get_key_value(*name)?;
    let (start, end) =
        (text[..key.span().start].rfind('\n').map_or(0, |at| at + 1), end_of_line(text, value.span().end));
    let is_below_comment = text[..start].lines().next_back().is_some_and(|line| line.trim_start().starts_with('#'));
    let is_alone = !text[start..key.span().start].contains('=') && text[value.span().end..end].trim().is_empty();
    let next = text[end..].find('\n').map_or(text.len(), |at| end + at + 1);
    (is_alone && !is_below_comment && !text[value.span()].contains('#'))
        .then(|| [&text[..start], &text[next..]].concat())
}

fn line_end(text: &str) -> &'static str {
    if text.contains("\r\n") { "\r\n" } else { "\n" }
}

fn end_of_line(text: &str, from: usize) -> usize {
    text[from..].find(['\r', '\n']).map_or(text.len(), |length| from + length)
}

/// Returns where the first value of a table of dotted keys ends.
fn end_of_first_value(text: &str, value: &Spanned<DeValue<'_>>) -> usize {
    let entries = value.get_ref().as_table().filter(|_| !text[value.span().start..].starts_with('{'));
    let first = entries.and_then(|table| table.iter().min_by_key(|(key, _)| key.span().start));
    first.map_or(value.span().end, |(_, first)| end_of_first_value(text, first))
}

/// Returns the texts that may have the entry, the most natural one first.
fn candidates(text: &str, path: &[&str], value: &str) -> Vec<String> {
    let line_end = line_end(text);
    let entry = |depth: usize| format!("{} = {value}", path[depth..].join("."));
    let inserted = |at: usize, new: String| [&text[..at], &new, &text[at..]].concat();
    let blank_line = line_end.repeat(if text.ends_with('\n') { 1 } else { 2 });
    let mut all = vec![format!("{text}{blank_line}[{}]{line_end}{}{line_end}", path[0], entry(1))];

    let file = DeTable::parse(text).expect("the text was read before").into_inner();
    let (mut table, mut owner) = (&file, 0);
    for (depth, name) in (1..).zip(path) {
        let Some(found) = table.get(*name) else { break };
        let (span, rest) = (found.span(), &text[found.span().start..]);
        if depth == path.len() {
            all.push([&text[..span.start], value, &text[span.end..]].concat());
        } else if rest.starts_with('{') {
            let is_empty = found.get_ref().as_table().is_some_and(DeTable::is_empty);
            all.push(inserted(span.start + 1, format!(" {}{}", entry(depth), if is_empty { " " } else { "," })));
            owner = depth;
        } else if rest.starts_with('[') {
            all.push(inserted(end_of_line(text, span.start), format!("{line_end}{}", entry(depth))));
            owner = depth;
        } else {
            // The table consists of dotted keys. A comment above the first one must stay with it.
            let end = end_of_first_value(text, found);
            all.push(inserted(end, format!(", {}", entry(owner))));
            all.push(inserted(end_of_line(text, end), format!("{line_end}{}", entry(owner))));
        }
        let DeValue::Table(inner) = found.get_ref() else { break };
        table = inner;
    }
    all.reverse();
    all
}

#[cfg(test)]
mod tests {
    use super::with_entry;

    #[test]
    fn an_entry_finds_its_place_in_each_notation() {
        for (old, new) in [
            ("a = 1", "a = 1\n\n[run]\nkey = 2\n"),
            ("[run] # why\r\na = 1\r\n", "[run] # why\r\nkey = 2\r\na = 1\r\n"),
            ("run = { a = 1 }\n", "run = { key = 2, a = 1 }\n"),
            ("run = {}\n", "run = { key = 2 }\n"),
            ("b = 1\nrun.a = 1\n", "b = 1\nrun.a = 1\nrun.key = 2\n"),
            ("[run]\nkey = 1 # why\n", "[run]\nkey = 2 # why\n"),
        ] {
            assert_eq!(with_entry(old, &["run", "key"], "2").as_deref(), Some(new));
        }
    }
}
