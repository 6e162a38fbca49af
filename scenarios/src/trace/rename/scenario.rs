//! Rewrites the scenario file (TOML) that a trace contains, with other names and without comments. This is the part of
//! anonymising a run that concerns its scenario. [`Renaming`] maps each old name to a new one.

use super::Renaming;
use crate::trace::BadTrace;
use lease_core::api::DiskId;
use model::Action;
use model::setup::Setup;
use scenario_file::parse::parse_hex;
use scenario_file::scenario::Scenario;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// This replaces the opening comment of a scenario.
const STORY: &str = "# A run whose names were replaced.\n";

/// Completes a request whose place does not matter.
const ANY_PLACE: &str = " place=d0:0";

/// Writes the file of a scenario again with other names, and parses it. Returns the new scenario and the replacements.
/// `setup` is the cluster of the old scenario.
pub(super) fn renamed(old: &Scenario, setup: &Setup) -> Result<(Scenario, Renaming), BadTrace> {
    let bad = |what: &str| BadTrace { file: old.file.clone(), line: 1, what: what.to_owned() };
    // Keys of earlier releases get their current names first, so that the rewriter knows them.
    let (current, _) = scenario_file::released::translated(&old.text);
    let document = DeTable::parse(&current).map_err(|error| bad(error.message()))?;
    let tables = document.get_ref();
    let rewriter = Rewriter {
        old,
        setup,
        names: Renaming::new(old, |table| tables.iter().any(|(key, _)| key.get_ref() == table)),
    };
    // In TOML, the plain values must come before the first section.
    let (mut values, mut sections) = (String::new(), String::new());
    for (key, value) in in_file_order(tables) {
        match value.get_ref() {
            DeValue::Table(table) => {
                sections += &format!("\n[{}]\n{}", toml_key(key), rewriter.table_text(key, 0, table))
            }
            DeValue::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    if let DeValue::Table(table) = item.get_ref() {
                        sections += &format!("\n[[{}]]\n{}", toml_key(key), rewriter.table_text(key, index, table));
                    }
                }
            }
            // A plain value is in no section, and has no sector whose offset would matter.
            value => values += &format!("\n{} = {}", toml_key(key), rewriter.value_text("", key, 0, value)),
        }
    }
    let text = format!("{STORY}{values}\n{}", sections.trim_start());
    let new = Scenario::parse("scenario", "the scenario with other names", &text);
    let new = new.map_err(|bad| BadTrace { file: bad.file, line: bad.line, what: bad.what })?;
    Ok((Scenario { external: old.external.clone(), ..new }, rewriter.names))
}

/// Returns the keys and values of a table in the order of the file, which the parsed table need not keep.
fn in_file_order<'a, 'b>(table: &'a DeTable<'b>) -> Vec<(&'a str, &'a Spanned<DeValue<'b>>)> {
    let mut keys = table.iter().collect::<Vec<_>>();
    keys.sort_by_key(|(key, _)| key.span().start);
    keys.into_iter().map(|(key, value)| (key.get_ref().as_ref(), value)).collect()
}

/// Returns a text as a TOML string.
fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// Returns a key as TOML, in quotes if necessary.
fn toml_key(key: &str) -> String {
    let plain = !key.is_empty() && key.chars().all(|char| char.is_ascii_alphanumeric() || "-_".contains(char));
    if plain { key.to_owned() } else { quoted(key) }
}

/// Writes the tables and values of a scenario file with the new names.
struct Rewriter<'a> {
    /// The scenario with the old names.
    old: &'a Scenario,
    /// The cluster of the old scenario.
    setup: &'a Setup,
    names: Renaming,
}

impl Rewriter<'_> {
    /// Returns the lines of a table with the new names, one key on each line. `section` is the name of the table, such
    /// as `host`, and `index` its position among the tables of that name.
    fn table_text(&self, section: &str, index: usize, table: &DeTable<'_>) -> String {
        // An event that writes `bytes` has an `offset`, which says what kind of sector they are. Other tables have no
        // `offset`, and 0 stands in for it.
        let offset = table.iter().find_map(|(key, value)| match value.get_ref() {
            DeValue::Integer(offset) if key.get_ref() == "offset" => offset.as_str().replace('_', "").parse().ok(),
            _ => None,
        });
        let line = |key: &str, value| {
            format!("{} = {}\n", toml_key(key), self.value_text(section, key, offset.unwrap_or(0), value))
        };
        let lines = in_file_order(table).into_iter().map(|(key, value)| line(key, value.get_ref()));
        // An entry without a name would get a default name, which another entry may have now. So the new file states
        // all names.
        let has_name = table.iter().any(|(key, _)| key.get_ref() == "name");
        let old_name = match section {
            "lockspace" => self.old.lockspaces.get(index).map(|area| &area.name),
            "resource" => self.old.resources.get(index).map(|area| &area.name),
            "storage" => self.old.storages.get(index).map(|storage| &storage.name),
            "vm" => self.old.vms.get(index).map(|vm| &vm.name),
            "volume_group" => self.old.lvm.groups.get(index).map(|group| &group.name),
            "volume" => self.old.lvm.volumes.get(index).map(|volume| &volume.name),
            _ => None,
        };
        let added_name = old_name.filter(|_| !has_name).map(|name| self.renamed_text(section, "name", 0, name));
        added_name.map(|name| format!("name = {}\n", quoted(&name))).into_iter().chain(lines).collect()
    }

    /// Returns the value of `key` as TOML, with the new names. `section` is the name of the enclosing table. `offset`
    /// is the byte on disk at which that table writes its `bytes`, and matters only for that key.
    fn value_text(&self, section: &str, key: &str, offset: u64, value: &DeValue<'_>) -> String {
        match value {
            DeValue::String(text) => quoted(&self.renamed_text(section, key, offset, text)),
            DeValue::Array(items) => {
                let items = items.iter().map(|item| self.value_text(section, key, offset, item.get_ref()));
                format!("[{}]", items.collect::<Vec<_>>().join(", "))
            }
            DeValue::Table(table) => {
                // The keys of `ids` are names of lockspaces.
                let new_key = |inner: &str| {
                    if key == "ids" { self.renamed_text(section, "lockspace", 0, inner) } else { inner.to_owned() }
                };
                let pair = |inner: &str, value| {
                    format!("{} = {}", toml_key(&new_key(inner)), self.value_text(section, inner, offset, value))
                };
                let pairs = in_file_order(table).into_iter().map(|(key, value)| pair(key, value.get_ref()));
                format!("{{ {} }}", pairs.collect::<Vec<_>>().join(", "))
            }
            DeValue::Integer(number) => number.to_string(),
            DeValue::Float(number) => number.to_string(),
            DeValue::Boolean(yes) => yes.to_string(),
            DeValue::Datetime(moment) => moment.to_string(),
        }
    }

    /// Returns the text of an action in the scenario's script, such as a client's request, with the new names.
    fn request_text(&self, action: &Action) -> String {
        // The text of an action takes its words from a set-up, so that needs the new names, too.
        let (names, mut setup) = (&self.names, self.setup.clone());
        setup.lockspaces.iter_mut().for_each(|space| names.rename_lockspace(&mut space.name));
        setup.resources.iter_mut().for_each(|resource| names.rename_resource(&mut resource.name));
        for host in &mut setup.hosts {
            host.label = names.labels.get(&host.label).unwrap_or(&host.label).clone();
        }
        names.renamed_action(action, self.setup).text(&setup)
    }

    /// Returns the value of `do` with the new names. `None`: it is no request.
    fn renamed_request(&self, text: &str) -> Option<String> {
        if let Ok(action) = Action::parse(text, self.setup) {
            return Some(self.request_text(&action));
        }
        // A scenario knows the place of a lease that has got a new name, but the text of an action must state one.
        let action = Action::parse(&format!("{text}{ANY_PLACE}"), self.setup).ok()?;
        Some(self.request_text(&action).replace(ANY_PLACE, ""))
    }

    /// Returns the string `text` of `key` in `section` with the new names. The string may be a name itself, a request
    /// (`do`), or the hexadecimal sector at `offset` (`bytes`). Other words, numbers and durations stay.
    fn renamed_text(&self, section: &str, key: &str, offset: u64, text: &str) -> String {
        let names = &self.names;
        let known = match (section, key) {
            // Its `storage` is a kind of storage, and no name.
            ("site", _) => return text.to_owned(),
            ("host", "name") => &names.host_names,
            ("lockspace", "name") | (_, "lockspace") => &names.lockspaces,
            ("resource", "name") | (_, "resource" | "lease") => &names.resources,
            ("storage", "name") | (_, "storage") => &names.storages,
            ("vm", "name") | (_, "vm") => &names.vms,
            ("volume_group", "name") | (_, "group") => &names.groups,
            ("volume", "name") | (_, "volume") => &names.volumes,
            (_, "label" | "host" | "hosts" | "of" | "to" | "on" | "standby" | "served_by")
            | (_, "kills_allowed_on" | "failed_writes_allowed_on") => &names.labels,
            // An event gives a new name to a resource, or to a host.
            (_, "name") => {
                let known = names.resources.get(text).or_else(|| names.host_names.get(text));
                return known.cloned().unwrap_or_else(|| names.unlisted_replacement(text));
            }
            // A command that is no request contains no name.
            (_, "do") => return self.renamed_request(text).unwrap_or_else(|| text.to_owned()),
            (_, "bytes") => {
                let bytes = parse_hex(text).map(|bytes| names.renamed_sector(self.setup, (DiskId(0), offset), &bytes));
                return bytes.iter().flat_map(|bytes| bytes.iter()).map(|byte| format!("{byte:02x}")).collect();
            }
            _ => return text.to_owned(),
        };
        // The text may be something other than a name, for example a range of numbers.
        known.get(text).cloned().unwrap_or_else(|| text.to_owned())
    }
}
