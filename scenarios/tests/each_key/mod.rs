//! Goes through the table of keys, for simulation and for each kind of world, and changes each key.
//!
//! * If the key is named as unused, nothing may change.
//! * Otherwise, the runs or the search, or what they are judged against, must change in some file. The test tries the
//!   files of `data/each-key.txt`, and then those of the catalogue. Add a file there if a new key needs one.

mod changes;
mod observed;

use crate::depth::{is_deep, sample, width};
use changes::{changed, tables, value, with_table};
use observed::Observer;
use scenarios::language::{FAULT, Kind, Missing, Role, SECTIONS};
use scenarios::{Fault, Key, Scenario, catalogue, keys, unused, worlds};
use toml::{Table, Value};

/// How many files of the catalogue are tried for one key.
const TRIES: usize = 12;

struct File {
    table: Table,
    hosts: usize,
    title: String,
}

/// Returns those scenarios that have this kind of world. `None`: the simulated ones.
fn files_of(scenarios: &[Scenario], world: Option<&str>) -> Vec<File> {
    let mut files = Vec::new();
    for scenario in scenarios {
        let table = scenario.table().expect("it was read before");
        if table.get("check").and_then(|check| check["world"].as_str()) == world && scenario.hosts.len() <= 4 {
            files.push(File { table, hosts: scenario.hosts.len(), title: scenario.title().to_owned() });
        }
    }
    files
}

/// A file that the reader accepts, and what it says about one key.
struct Variant {
    scenario: Scenario,
    /// The key's value in each table that states it.
    values: Vec<Value>,
    /// Whether the file states the key, and it is not named as unused.
    claims_use: bool,
}

impl Variant {
    fn of(mut file: Table, key: &Key) -> Option<Variant> {
        let scenario = Scenario::parse("x", "x.toml", &file.to_string()).ok()?;
        let values: Vec<_> = tables(&mut file, key).iter().filter_map(|table| table.get(key.key).cloned()).collect();
        // If `only` has made its fault unused, that is its effect.
        let is_switch = key.key == "only" && scenario.check.is_none();
        let is_named = || unused(&scenario).iter().any(|unused| names(&unused.key, key));
        let claims_use = !values.is_empty() && (is_switch || !is_named());
        Some(Variant { scenario, values, claims_use })
    }

    /// Whether the files differ only in that one of them writes out the default. Any other value counts as a change,
    /// even if the reader drops it.
    fn means_the_same_as(&self, other: &Variant, key: &Key) -> bool {
        let without_text = |variant: &Variant| Scenario { text: String::new(), ..variant.scenario.clone() };
        let may_be_default = match key.row.missing {
            Missing::Is(default) => self.values.iter().chain(&other.values).all(|it| *it == value(default)),
            Missing::Follows(..) => true,
            Missing::Required | Missing::Means(_) => false,
        };
        may_be_default && without_text(self) == without_text(other)
    }
}

/// Whether `written` is this key in all its tables, or the whole table.
fn names(written: &str, key: &Key) -> bool {
    let words = written.split([' ', '.']).map(|word| word.trim_matches(['[', ']'])).collect::<Vec<_>>();
    match words[..] {
        [table] => table == key.table,
        ["event", verb] => key.table == "event" && key.verb.is_none_or(|own| own == verb),
        ["faults", name] if key.table == FAULT => Fault::named(name).is_some(),
        [table, name] | [name, "under", table] => (table, name) == (key.table, key.key),
        _ => false,
    }
}

/// What the changes of one key have shown so far.
#[derive(Default)]
struct Evidence {
    is_changed: bool,
    claims_use: bool,
    has_effect: bool,
    /// The title of a file in which the key has an effect although it is named as unused.
    wrongly_named_in: Option<String>,
}

impl Evidence {
    fn add(&mut self, file: &File, key: &Key, observer: &mut Observer) {
        let table = with_table(&file.table, key, file.hosts);
        let Some(old) = Variant::of(table.clone(), key) else { return };
        for new in changed(&table, key).filter_map(|table| Variant::of(table, key)) {
            let claims_use = old.claims_use || new.claims_use;
            if claims_use && self.has_effect {
                return;
            }
            if new.means_the_same_as(&old, key) {
                continue;
            }
            let Some(before) = observer.observe(&old.scenario) else { return };
            let Some(after) = observer.observe(&new.scenario) else { continue };
            self.is_changed = true;
            self.claims_use |= claims_use;
            self.has_effect |= claims_use && after != before;
            if !claims_use && after.course != before.course {
                self.wrongly_named_in = Some(file.title.clone());
            }
            if !is_deep() && (self.has_effect || !claims_use) {
                return;
            }
        }
    }
}

/// Returns the keys to change. A table at the top of a file is tested by its keys. The rows of all verbs have the same
/// usage, so the quick test takes a sample of them.
fn keys_to_change(world: Option<&str>) -> Vec<Key> {
    let of_worlds = SECTIONS.iter().filter(|section| section.name.starts_with("check"));
    let is_refused = |key: &Key| world.is_none() && of_worlds.clone().any(|section| section.rows.contains(&key.row));
    let mut all = keys();
    all.retain(|key| !key.table.is_empty() && key.row.usage.role != Role::Describes && !is_refused(key));
    // A world drops a fault with `only`, and names that whole fault.
    all.retain(|key| world.is_none() || key.key != "only");
    let (of_verbs, mut others): (Vec<_>, Vec<_>) = all.into_iter().partition(|key| key.verb.is_some());
    others.extend(sample(of_verbs, 8));
    others
}

/// Returns a line for each key whose row is wrong about this kind of world. `None`: about the simulation.
fn wrong_rows(world: Option<&str>, catalogue: &[Scenario]) -> Vec<String> {
    let text = std::fs::read_to_string("tests/data/each-key.txt").expect("it is there");
    let texts = text.split("\n\n");
    let own = texts.map(|text| Scenario::parse("x", "x.toml", text).expect(text)).collect::<Vec<_>>();
    let (mut own, mut others) = (files_of(&own, world), files_of(catalogue, world));
    assert!(!own.is_empty(), "expected a file with the world {world:?}");
    let (mut observer, mut wrong) = (Observer::default(), Vec::new());
    for key in keys_to_change(world).iter().step_by(width(6, 1)) {
        let mut evidence = Evidence::default();
        for index in by_fit(&mut own, key) {
            // A condition may be wrong in any file, so one effect does not end the test of a key that has one.
            if !evidence.has_effect || key.row.usage.has_condition() && key.table != "faults" {
                evidence.add(&own[index], key, &mut observer);
            }
        }
        let more = if evidence.has_effect { Vec::new() } else { by_fit(&mut others, key) };
        for index in more.into_iter().take(TRIES) {
            let is_open = evidence.claims_use || !evidence.is_changed && fit(&mut others[index], key) == Fit::Key;
            if is_open && !evidence.has_effect {
                evidence.add(&others[index], key, &mut observer);
            }
        }
        let name = format!("{}: {} of {}", world.unwrap_or("simulation"), key.key, key.verb.unwrap_or(key.table));
        if let Some(title) = evidence.wrongly_named_in {
            wrong.push(format!("{name} is named as unused, but has an effect in: {title}"));
        } else if evidence.claims_use && !evidence.has_effect {
            wrong.push(format!("{name} has no effect, but is not named as unused"));
        } else if !evidence.is_changed && world.is_none() {
            // A world refuses many keys, or all their values but one.
            wrong.push(format!("{name} fits no file"));
        }
    }
    wrong
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Key,
    Table,
    Neither,
}

fn fit(file: &mut File, key: &Key) -> Fit {
    let of_table = |table: &mut Table| if table.contains_key(key.key) { Fit::Key } else { Fit::Table };
    tables(&mut file.table, key).into_iter().map(of_table).min().unwrap_or(Fit::Neither)
}

/// Returns the indices of the files, the most fitting first.
fn by_fit(files: &mut [File], key: &Key) -> Vec<usize> {
    let mut indices = (0..files.len()).collect::<Vec<_>>();
    indices.sort_by_cached_key(|index| fit(&mut files[*index], key));
    indices
}

#[test]
#[ignore = "slow"]
fn in_a_simulation_each_key_has_an_effect_or_is_named() {
    let wrong = wrong_rows(None, &catalogue());
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
#[ignore = "slow"]
fn in_each_world_each_key_has_an_effect_or_is_named() {
    let row = keys().into_iter().find(|key| key.key == "world").expect("it is a key").row;
    let Kind::Word(kinds) = row.kind else { panic!("expected words, found {row:?}") };
    let worlds = worlds();
    let wrong = kinds.iter().flat_map(|(kind, _)| wrong_rows(Some(kind), &worlds)).collect::<Vec<_>>();
    assert!(wrong.is_empty(), "{wrong:#?}");
}
