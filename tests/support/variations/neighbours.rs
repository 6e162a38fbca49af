//! Reads `tests/data/findings/neighbours.toml`, whose head describes its keys.

use super::{Trial, changes, file_named};
use crate::support::{read, root};
use serde::Deserialize;
use std::sync::OnceLock;
use toml::{Table, Value};

#[derive(Deserialize)]
pub(super) struct Neighbours {
    neighbour: Vec<Neighbour>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Neighbour {
    of: String,
    r#for: String,
    from: Option<String>,
    #[serde(default)]
    without: String,
    #[serde(default)]
    set: Table,
    #[serde(default)]
    unset: Vec<(String, String)>,
    #[serde(default)]
    change: Vec<(String, Table)>,
    #[serde(default)]
    events: Vec<Value>,
}

impl Neighbours {
    pub(super) fn get() -> &'static Neighbours {
        static ALL: OnceLock<Neighbours> = OnceLock::new();
        ALL.get_or_init(|| {
            toml::from_str(&read(&root().join("tests/data/findings/neighbours.toml"))).expect("it is valid")
        })
    }

    /// Returns the files from which a variation is derived.
    pub(super) fn starts(&self, trial: &Trial) -> Vec<Table> {
        let (name, key) = (trial.finding.scenario, trial.key());
        let common = self.matching(name, "all").fold(file_named(name), |file, neighbour| neighbour.applied_to(file));
        let own: Vec<_> = self.matching(name, &key).map(|neighbour| neighbour.applied_to(common.clone())).collect();
        if own.is_empty() {
            // A file without the remedy could hold by chance.
            assert!(key != "remedy", "{}: expected a neighbour", trial.name());
            return vec![common];
        }
        own
    }

    pub(super) fn unused(&self, trials: &[Trial]) -> Vec<String> {
        let mut unused = Vec::new();
        for neighbour in &self.neighbour {
            for (name, key) in neighbour.targets() {
                if !trials.iter().any(|trial| trial.finding.scenario == name && (key == "all" || trial.key() == key)) {
                    unused.push(format!("{name}, {key}"));
                }
            }
        }
        unused
    }

    fn matching<'a>(&'a self, name: &'a str, key: &'a str) -> impl Iterator<Item = &'a Neighbour> {
        self.neighbour.iter().filter(move |neighbour| neighbour.targets().any(|target| target == (name, key)))
    }
}

impl Neighbour {
    /// Returns each pair of a finding and a variation that the neighbour is for.
    fn targets(&self) -> impl Iterator<Item = (&str, &str)> {
        self.of.split_whitespace().flat_map(|name| self.r#for.split_whitespace().map(move |key| (name, key)))
    }

    fn applied_to(&self, file: Table) -> Table {
        let mut file = self.from.as_deref().map_or(file, file_named);
        for verb in self.without.split_whitespace() {
            assert!(changes::leave_out(&mut file, verb), "{}: there is no {verb}", self.of);
        }
        for (name, keys) in &self.set {
            file.entry(name).or_insert_with(|| Table::new().into());
            for table in changes::tables(&mut file, name) {
                table.extend(keys.as_table().expect("a table").clone());
            }
        }
        for (name, key) in &self.unset {
            for table in changes::tables(&mut file, name) {
                table.remove(key);
            }
        }
        for (verb, keys) in &self.change {
            let events = changes::tables(&mut file, "event").into_iter();
            let last = events.rev().find(|event| changes::verb(event) == verb);
            last.unwrap_or_else(|| panic!("{}: there is no {verb}", self.of)).extend(keys.clone());
        }
        changes::events(&mut file).extend(self.events.clone());
        file
    }
}
