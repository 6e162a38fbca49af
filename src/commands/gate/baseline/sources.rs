//! Finds the functions whose text differs between two programs. This only aims and explains, and decides no verdict.

use std::collections::BTreeSet;

/// A line for each function, constant and type of the simulated code: its file, its name, a hash of its text, and the
/// reports of the engine that it names. `build.rs` writes it. It is empty in a program built from a package.
pub(super) const TABLE: &str = include_str!(concat!(env!("OUT_DIR"), "/sources.tsv"));

pub(super) struct Item<'a> {
    pub(super) file: &'a str,
    name: &'a str,
    /// Such as `Coverage::SectorBusy`.
    pub(super) reports: Vec<&'a str>,
}

impl<'a> Item<'a> {
    fn of(line: &'a str) -> Option<Item<'a>> {
        let mut cells = line.split('\t');
        Some(Item { file: cells.next()?, name: cells.next()?, reports: cells.skip(1).collect() })
    }

    pub(super) fn place(&self) -> String {
        format!("{} in {}", self.name, self.file)
    }
}

pub(super) fn items() -> impl Iterator<Item = Item<'static>> {
    TABLE.lines().filter_map(Item::of)
}

/// Returns the items that are new, changed or gone, compared with another table. Empty if either table is.
pub(super) fn changed(other: &str) -> Vec<Item<'_>> {
    if TABLE.is_empty() || other.is_empty() {
        return Vec::new();
    }
    let [own, other] = [TABLE, other].map(|table| table.lines().collect::<BTreeSet<_>>());
    let mut changed = own.symmetric_difference(&other).copied().filter_map(Item::of).collect::<Vec<_>>();
    changed.dedup_by_key(|item| (item.file, item.name));
    changed
}

/// Says which function of the engine makes a report. `None` unless it is exactly one.
pub(super) fn origin(report: &str) -> Option<String> {
    let named = TABLE.lines().filter(|line| line.contains(report)).filter_map(Item::of);
    let mut found = named.filter(|item| item.reports.contains(&report));
    found.next().filter(|_| found.next().is_none()).map(|item| item.place())
}
