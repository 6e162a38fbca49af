//! Finds the row of each table and key that a file states.

use crate::faults::Fault;
use crate::language::{self, Kind, Missing, Row, Verb, verbs};
use toml::{Table, Value};

/// A key of a file with its value. Each table of an array is an entry of its own.
#[derive(Clone)]
pub(crate) struct Entry<'a> {
    /// The path of the table around the key, as in [`language::Key`].
    pub(crate) table: &'static str,
    /// That table as the file has it: `[faults.cut]`, `[[vm]]`.
    title: String,
    pub(crate) row: Row,
    pub(crate) value: &'a Value,
    /// For a table of an array, and for its keys: the index of that table.
    pub(crate) index: usize,
    /// For the table of a fault, and for its keys.
    pub(crate) fault: Option<Fault>,
    /// For an event, and for its keys.
    verb: Option<&'static Verb>,
}

impl<'a> Entry<'a> {
    /// Returns the tables at the top of a file.
    pub(crate) fn all_of(file: &'a Table) -> Vec<Entry<'a>> {
        entries(file, "", None)
    }

    /// Returns the keys within this entry. Empty if it is no table.
    pub(crate) fn inner(&self) -> Vec<Entry<'a>> {
        match (self.row.kind, self.value) {
            (Kind::Table(path) | Kind::Tables(path, _), Value::Table(table)) => entries(table, path, Some(self)),
            _ => Vec::new(),
        }
    }

    pub(crate) fn written(&self) -> String {
        let key = self.row.key;
        match (self.row.kind, self.verb) {
            (Kind::Table(_), _) if self.fault.is_some() => format!("[faults.{key}]"),
            (Kind::Table(path), _) => format!("[{path}]"),
            (Kind::Tables(path, _), Some(verb)) => format!("[[{path}]] {}", verb.name),
            (Kind::Tables(path, _), None) => format!("[[{path}]]"),
            (_, Some(_)) => format!("{key} under {}", self.title),
            _ if self.table == "expect" => format!("{key} under {}", self.title),
            _ => format!("{} {key}", self.title),
        }
    }

    pub(crate) fn has_default(&self) -> bool {
        let text = self.value.as_str().map_or_else(|| self.value.to_string(), str::to_owned);
        matches!(self.row.missing, Missing::Is(_)) && self.row.default_text() == text
    }

    /// Whether the verb of the event accepts this key, but does not use it.
    pub(crate) fn is_only_tolerated(&self) -> bool {
        let is_this = |row: &Row| row.key == self.row.key;
        self.verb.is_some_and(|verb| verb.tolerated().any(is_this) && !verb.rows().any(is_this))
    }
}

fn entries<'a>(table: &'a Table, path: &'static str, outer: Option<&Entry<'a>>) -> Vec<Entry<'a>> {
    let (index, fault, verb) = outer.map_or((0, None, None), |outer| (outer.index, outer.fault, outer.verb));
    let title = outer.map(Entry::written).unwrap_or_default();
    let mut found = Vec::new();
    for (key, value) in table {
        let own_fault = if path == "faults" { Fault::named(key) } else { None };
        // The reader refuses a key without a row, but a program may have replaced the text since.
        let row = own_fault.map(language::row_of_fault).or_else(|| language::find_row(path, verb, key).copied());
        let Some(row) = row else { continue };
        let entry = Entry { table: path, title: title.clone(), row, value, index, fault: own_fault.or(fault), verb };
        let (Kind::Tables(..), Value::Array(tables)) = (row.kind, value) else {
            found.push(entry);
            continue;
        };
        for (index, value) in tables.iter().enumerate() {
            let name = value.get("do").and_then(Value::as_str);
            let verb = name.and_then(|name| verbs().iter().find(|verb| verb.name == name));
            found.push(Entry { value, index, verb, ..entry.clone() });
        }
    }
    found
}
