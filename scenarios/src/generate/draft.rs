//! A scenario file as a list of tables, which the generator fills and the shrinker thins out.

use std::fmt::{Display, Write as _};
use toml::de::{DeTable, DeValue};

/// One table of a scenario file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Table {
    /// The first line, such as `[run]` or `[[event]]`.
    pub(super) header: String,
    /// The keys with their values, both as the file has them.
    pub(super) keys: Vec<(String, String)>,
}

impl Table {
    pub(super) fn new(header: &str) -> Table {
        Table { header: header.to_owned(), keys: Vec::new() }
    }

    /// Returns the value of a key, as the file has it.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.keys.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
    }

    /// Sets a key to a number, a flag or a list.
    pub(super) fn with(mut self, key: &str, value: impl Display) -> Table {
        self.keys.retain(|(known, _)| known != key);
        self.keys.push((key.to_owned(), value.to_string()));
        self
    }

    /// Sets a key to a text, which must need no escapes.
    pub(super) fn text(self, key: &str, value: impl Display) -> Table {
        self.with(key, format_args!("\"{value}\""))
    }

    /// Sets a key to a duration of so many milliseconds.
    pub(super) fn time(self, key: &str, millis: u64) -> Table {
        self.text(key, duration(millis))
    }

    /// Sets a key to the range between two durations, which may be in any order.
    pub(super) fn times(self, key: &str, one: u64, other: u64) -> Table {
        match one == other {
            true => self.time(key, one),
            false => self.text(key, format_args!("{}..{}", duration(one.min(other)), duration(one.max(other)))),
        }
    }

    pub(super) fn maybe(self, key: &str, value: Option<impl Display>) -> Table {
        value.into_iter().fold(self, |table, value| table.with(key, value))
    }

    pub(super) fn maybe_text(self, key: &str, value: Option<impl Display>) -> Table {
        value.into_iter().fold(self, |table, value| table.text(key, value))
    }

    pub(super) fn maybe_time(self, key: &str, millis: Option<u64>) -> Table {
        self.maybe_text(key, millis.map(duration))
    }

    /// Sets a flag whose default is `false`.
    pub(super) fn flag(self, key: &str, is_set: bool) -> Table {
        self.maybe(key, is_set.then_some(true))
    }
}

/// Writes milliseconds as a duration: `24s`, `23.9s` or `5ms`.
pub(super) fn duration(millis: u64) -> String {
    match (millis / 1_000, millis % 1_000) {
        (seconds, 0) => format!("{seconds}s"),
        (0, millis) => format!("{millis}ms"),
        (seconds, millis) => format!("{seconds}.{}s", format!("{millis:03}").trim_end_matches('0')),
    }
}

/// The tables of a scenario file, in their order.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Draft(pub(super) Vec<Table>);

impl Draft {
    /// Splits the text of a scenario into its tables, and drops its comments.
    pub(super) fn of(text: &str) -> Draft {
        let file = DeTable::parse(text).expect("the text was read as a scenario");
        let mut draft = Draft::default();
        draft.add_tables_of(file.get_ref(), "", text);
        draft
    }

    /// Adds the tables within `parent`, whose name with a dot is `path`. Returns the other keys of `parent`.
    fn add_tables_of(&mut self, parent: &DeTable<'_>, path: &str, text: &str) -> Vec<(String, String)> {
        let mut entries = parent.iter().collect::<Vec<_>>();
        entries.sort_by_key(|(key, _)| key.span().start);
        let mut keys = Vec::new();
        for (key, value) in entries {
            let (key, written) = (&text[key.span()], &text[value.span()]);
            let mut add = |header: String, table: &DeTable<'_>| {
                let index = self.0.len();
                self.0.push(Table::new(&header));
                self.0[index].keys = self.add_tables_of(table, &format!("{path}{key}."), text);
            };
            match value.get_ref() {
                DeValue::Table(table) if matches!(path, "" | "faults.") || !written.starts_with('{') => {
                    add(format!("[{path}{key}]"), table);
                }
                DeValue::Array(items) if items.iter().any(|item| item.get_ref().is_table()) => {
                    let tables = items.iter().filter_map(|item| item.get_ref().as_table());
                    tables.for_each(|table| add(format!("[[{path}{key}]]"), table));
                }
                _ => keys.push((key.to_owned(), written.to_owned())),
            }
        }
        keys
    }

    /// Appends a table, unless it has no keys and so says nothing.
    pub(super) fn add(&mut self, table: Table) {
        let counts_without_keys = table.header.starts_with("[[") || table.header.starts_with("[faults.");
        if counts_without_keys || !table.keys.is_empty() {
            self.0.push(table);
        }
    }

    /// Sets a key of the table with this header, which is appended if it is missing.
    pub(super) fn set(&mut self, header: &str, key: &str, value: impl Display) {
        match self.0.iter_mut().find(|table| table.header == header) {
            Some(table) => *table = table.clone().with(key, value),
            None => self.add(Table::new(header).with(key, value)),
        }
    }

    /// Returns the text of the file, which opens with this comment.
    pub(super) fn text(&self, comment: &str) -> String {
        let mut text = String::new();
        for line in comment.lines() {
            let _ = writeln!(text, "#{}{line}", if line.is_empty() { "" } else { " " });
        }
        for Table { header, keys } in &self.0 {
            text.extend(["\n", header, "\n"]);
            keys.iter().for_each(|(key, value)| text.extend([key, " = ", value, "\n"]));
        }
        text
    }
}
