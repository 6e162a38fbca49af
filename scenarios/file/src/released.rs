//! Translates scenario files and traces (recorded runs) of earlier versions of leaselab. Before a scenario file is
//! read, all outdated words in it are replaced by the current ones, and a remark mentions each replacement. The reader
//! of traces calls the functions at the end of this file for single lines.
//!
//! The table `[behaviours]` switches single behaviours.

use crate::behaviours::Behaviours;
use crate::faults::Fault;
use crate::faults::current_name;
use crate::scenario::Scenario;
use crate::settings::tables_mut;
use model::history::Property;
use model::lvm::LvmVerb;
use std::borrow::Cow;
use std::ops::Range;
use toml::Value;
use toml::de::{DeTable, DeValue};

/// An outdated word: its place, the current word, and the remark about it.
struct Old {
    /// The bytes of the file to replace.
    at: Range<usize>,
    /// The replacement. Empty if the word is removed.
    new: String,
    remark: String,
}

/// Returns the text of a scenario with current words. For each outdated word, also returns its byte offset in the new
/// text, and the remark about it.
pub fn translated(text: &str) -> (Cow<'_, str>, Vec<(usize, String)>) {
    translated_from(text, DeTable::parse(text).ok().as_ref().map(toml::Spanned::get_ref))
}

/// Like [`translated`], for a text that is already parsed. `None`: it is no TOML, which the caller reports.
pub(crate) fn translated_from<'a>(
    text: &'a str,
    document: Option<&DeTable<'_>>,
) -> (Cow<'a, str>, Vec<(usize, String)>) {
    let mut old = document.map(old_words).unwrap_or_default();
    if old.is_empty() {
        return (Cow::Borrowed(text), Vec::new());
    }
    old.sort_by_key(|old| old.at.start);
    let (mut translated, mut copied_until, mut remarks) = (String::with_capacity(text.len()), 0, Vec::new());
    for Old { at, new, remark } in old {
        translated.push_str(&text[copied_until..at.start]);
        remarks.push((translated.len(), remark));
        translated.push_str(&new);
        copied_until = at.end;
    }
    translated.push_str(&text[copied_until..]);
    (Cow::Owned(translated), remarks)
}

/// Behaviours of earlier versions that no engine has any more. They were not weak points of 3.8.5.
const GONE: [&str; 1] = ["late_unused"];

/// Finds all outdated words of a scenario file: behaviours, keys, the table `[decisions]`, and names of faults and
/// commands.
fn old_words(file: &DeTable<'_>) -> Vec<Old> {
    let mut old = Vec::new();
    let behaviours =
        file.get("decisions").or_else(|| file.get("behaviours")).and_then(|value| value.get_ref().as_table());
    // In earlier files, `unspared = true` lets each fault happen under all profiles, whatever its key `only` says.
    // `unspared` is removed, so these keys must go as well.
    let is_unspared =
        behaviours.and_then(|table| table.get("unspared")).is_some_and(|value| value.get_ref().as_bool() == Some(true));
    behaviours.into_iter().for_each(|table| old_behaviours(table, &mut old));
    old_keys(file, &mut old);
    for (key, value) in file {
        match (key.get_ref().as_ref(), value.get_ref()) {
            ("decisions", _) => {
                let remark = "[decisions] is called [behaviours]".to_owned();
                old.push(Old { at: key.span(), new: "behaviours".to_owned(), remark });
            }
            ("faults", DeValue::Table(faults)) => {
                for (name, fault) in faults {
                    if let Some(new) = current_name(name.get_ref()) {
                        let remark = format!("[faults.{}] is called [faults.{new}]", name.get_ref());
                        old.push(Old { at: name.span(), new: new.to_owned(), remark });
                    }
                    let only = fault.get_ref().as_table().and_then(|fault| fault.get_key_value("only"));
                    if let Some((key, value)) = only.filter(|_| is_unspared) {
                        old.push(Old::without(
                            key.span().start..value.span().end,
                            "only: unspared says that the faults happen under each engine",
                        ));
                    }
                }
            }
            ("event", DeValue::Array(events)) => {
                let commands = events.iter().filter_map(|event| event.get_ref().as_table()?.get("do"));
                for command in commands {
                    let DeValue::String(name) = command.get_ref() else { continue };
                    if let Some(new) = current_name(name) {
                        let remark = format!("[[event]] do: {name:?} is called {new:?}");
                        old.push(Old { at: command.span(), new: format!("{new:?}"), remark });
                    }
                }
            }
            _ => {}
        }
    }
    old
}

/// Keys that have another name today: the list of tables that has the key, the old name, and the new one.
const KEYS: [(&str, &str, &str); 3] =
    [("event", "fate", "outcome"), ("storage", "gives_up", "fails_after"), ("vm", "back", "restart_within")];

/// Appends to `old` each use of one of the renamed [`KEYS`].
fn old_keys(file: &DeTable<'_>, old: &mut Vec<Old>) {
    for (list, name, new) in KEYS {
        let tables = file.get(list).and_then(|value| value.get_ref().as_array()).into_iter().flatten();
        for (key, _) in tables.filter_map(|table| table.get_ref().as_table()?.get_key_value(name)) {
            old.push(Old { at: key.span(), new: new.to_owned(), remark: format!("[[{list}]] {name} is called {new}") });
        }
    }
}

/// Appends to `old` what is outdated in the table `[behaviours]`: the key `unspared`, which is removed, and each list
/// with a behaviour that is [`GONE`], which is written again without it.
fn old_behaviours(table: &DeTable<'_>, old: &mut Vec<Old>) {
    if let Some((key, value)) = table.get_key_value("unspared") {
        old.push(Old::without(key.span().start..value.span().end, "unspared: all faults happen under each engine"));
    }
    for list in ["with", "without"].iter().filter_map(|key| table.get(*key)) {
        let names = list.get_ref().as_array().into_iter().flatten().filter_map(|name| name.get_ref().as_str());
        let (gone, kept): (Vec<_>, Vec<_>) = names.partition(|name| GONE.contains(name));
        if !gone.is_empty() {
            let remark = format!("{}: no engine has this behaviour", gone.join(", "));
            old.push(Old { at: list.span(), new: format!("{kept:?}"), remark });
        }
    }
}

impl Old {
    /// Returns an outdated word that is removed without a replacement.
    fn without(at: Range<usize>, remark: &str) -> Old {
        Old { at, new: String::new(), remark: remark.to_owned() }
    }
}

/// Returns the current form of an action in a trace. Earlier versions wrote three verbs as two words each.
pub fn action(text: &str) -> Cow<'_, str> {
    for (old, new) in [("kill daemon", "kill-daemon"), ("kill wdmd", "kill-wdmd"), ("start daemon", "start-daemon")] {
        if let Some(subject) = text.strip_suffix(old) {
            return Cow::Owned(format!("{subject}{new}"));
        }
    }
    Cow::Borrowed(text)
}

/// Returns the current wording of the mode in the `limits` line of a trace: within the fault model, or beyond it.
pub fn mode(text: &str) -> &str {
    match text {
        "within the tolerance" => "within the fault model",
        "beyond the tolerance" => "beyond the fault model",
        _ => text,
    }
}

/// Returns whether the first release wrote this `limits` line of a trace. Only that release called the fault model "the
/// tolerance".
pub fn is_limits_of_first_release(line: &str) -> bool {
    line.contains(" the tolerance")
}

/// Returns whether the last note of a trace states a violation that an audit has found. Up to 0.3.0, only these stored
/// words show that.
pub fn is_verdict_of_audit(note: &str, property: Property) -> bool {
    let what = note.split_once(": ").map_or("", |(_, what)| what);
    let is_command = |(_, verb): &(&str, LvmVerb)| what.starts_with(&format!("{} ", verb.words()));
    match property {
        Property::Calm => what.starts_with("the manager "),
        Property::Answers => LvmVerb::ALL.iter().any(is_command),
        _ => false,
    }
}

/// Returns the scenario without the behaviours that `hardened` got after the first release. They change the course of a
/// run, so a trace of that release would miss its violation with them. Returns the scenario unchanged if its table
/// `[behaviours]` cannot be rewritten.
pub fn with_first_engine(scenario: Scenario) -> Scenario {
    let without = ["first_look", "host_states", "num_hosts", "idle_waits"].map(str::to_owned).to_vec();
    scenario.with_behaviours(&Behaviours { with: Vec::new(), without }).unwrap_or(scenario)
}

impl Scenario {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `with_behaviours`")]
    pub fn with_decisions(&self, more: &Behaviours) -> Result<Scenario, String> {
        self.with_behaviours(more)
    }

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `may_inject`")]
    pub fn lets_strike(&self, fault: Fault) -> bool {
        self.may_inject(fault)
    }
}

/// Returns the scenario with `nocaw` in each group that leaves the kind of lease to sanlock.
pub fn with_classic_groups(scenario: &Scenario) -> Result<Scenario, String> {
    scenario.rewritten(|file| {
        for (group, _) in tables_mut(file, "volume_group").zip(&scenario.lvm.groups).filter(|(_, it)| it.caw.is_none())
        {
            let own = group.get("lock_args").and_then(Value::as_str).unwrap_or_default();
            group.insert("lock_args".to_owned(), format!("{own},nocaw").trim_start_matches(',').into());
        }
    })
}
