//! Writes an expectation into the text of a scenario file.

use crate::acceptance::{Acceptance, Accepted, HarmKinds};
use crate::edit::{with_entry, without_entry};
use crate::origin::with_text;
use crate::profile::ProfileName;
use crate::reader::{BadScenario, MistakeKind};
use crate::scenario::{Expected, Scenario, Witness};
use crate::settings::table_mut;
use toml::de::DeTable;
use toml::{Table, Value};

impl Scenario {
    /// Returns the text of the scenario file with another expectation for one profile, so that new witnesses can be
    /// stored. Adds the key, and the table `[expect]`, if they are missing. The rest of the text stays the same.
    ///
    /// # Errors
    ///
    /// If the change would lose a comment, or the notation of the file has no place for it.
    pub fn text_expecting(&self, profile: ProfileName, expected: &Expected) -> Result<String, BadScenario> {
        text_accepting(self, profile, expected, Acceptance::of(self, profile).record)
    }
}

/// Like [`Scenario::text_expecting`], which keeps the causes and the harm that the file accepts, but replaces those, too.
pub fn text_accepting(
    scenario: &Scenario,
    profile: ProfileName,
    expected: &Expected,
    accepted: Accepted,
) -> Result<String, BadScenario> {
    let (text, value) = (&scenario.text, expectation_text(expected, accepted));
    let file = DeTable::parse(text).expect("the text was read before").into_inner();
    let path = ["expect", profile.id()];
    let table = file.get("expect");
    let old = table.and_then(|table| table.get_ref().get(profile.id()));
    let changed = match old.map(|old| (old.get_ref().as_table(), &text[old.span()])) {
        Some((Some(_), written)) if !written.starts_with('{') => with_lines_changed(text, profile, &value),
        Some((_, written)) if written.contains('#') => None,
        _ => with_entry(text, &path, &value),
    };
    changed.ok_or_else(|| BadScenario {
        file: scenario.file.clone(),
        line: 1 + text[..old.or(table).map_or(0, |it| it.span().start)].matches('\n').count(),
        what: format!(
            "expect: expected an entry that can be changed without a loss, found a comment or another notation. Write under \
             [expect]: {profile} = {value}"
        ),
        kind: MistakeKind::Other,
    })
}

/// Returns the scenario with these kinds of harm beside the witnesses of a profile.
pub fn with_harm(scenario: &Scenario, profile: ProfileName, harm: HarmKinds) -> Scenario {
    let accepted = Accepted { harm: Some(harm), ..Acceptance::of(scenario, profile).record };
    if let Ok(changed) = text_accepting(scenario, profile, scenario.expected(profile), accepted)
        .and_then(|text| with_text(scenario, &text))
    {
        return changed;
    }
    // This takes any notation, but loses the comments.
    let entry = format!("{profile} = {}", expectation_text(scenario.expected(profile), accepted));
    let entry = entry.parse::<toml::Table>().expect("leaselab has written it");
    let changed = scenario.rewritten(|file| table_mut(file, "expect").extend(entry));
    changed.expect("any file can accept any harm").with_lines_of(scenario)
}

/// Returns the text of a world with another state count for a profile. `None`: the file states none for it.
pub fn text_with_count(world: &Scenario, profile: ProfileName, states: u64) -> Option<String> {
    let file = DeTable::parse(&world.text).ok()?.into_inner();
    let old = file.get("check")?.get_ref().get("unique")?.get_ref().get(profile.id())?.span();
    let mut digits = states.to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, '_');
    }
    Some([&world.text[..old.start], &digits, &world.text[old.end..]].concat())
}

/// Returns an expectation as the value in `[expect]`: a table of invariants and their witnesses, or a quoted word. A
/// witness without a seed is written as seed 0.
fn expectation_text(expected: &Expected, accepted: Accepted) -> String {
    match expected {
        Expected::Violated(_) => format!("{{ {} }}", entries_of(expected, accepted).join(", ")),
        Expected::Holds | Expected::HoldsWithinBound => format!("\"{expected}\""),
    }
}

fn entries_of(expected: &Expected, accepted: Accepted) -> Vec<String> {
    let entry = |witness: &Witness| format!("{} = {}", witness.property, witness.seed.unwrap_or_default());
    let record = accepted.entries().filter(|_| !expected.witnesses().is_empty());
    expected.witnesses().iter().map(entry).chain(record).collect()
}

/// Changes a table that has a line for each entry, under a header or as dotted keys, so that it equals the inline table
/// `value`. Each entry that stays keeps its line.
fn with_lines_changed(text: &str, profile: ProfileName, value: &str) -> Option<String> {
    let (file, new) = (text.parse::<Table>().ok()?, value.parse::<Value>().ok()?);
    let (old, new) = (file["expect"][profile.id()].as_table()?, new.as_table()?);
    let mut text = text.to_owned();
    for (key, value) in new.iter().rev().filter(|(key, value)| old.get(*key) != Some(value)) {
        let is_new = !old.contains_key(key);
        let changed = with_entry(&text, &["expect", profile.id(), key], &value.to_string())?;
        // An array can have comments between its items.
        text = Some(changed).filter(|it| is_new || it.matches('#').count() == text.matches('#').count())?;
    }
    old.keys()
        .filter(|key| !new.contains_key(*key))
        .try_fold(text, |text, key| without_entry(&text, &["expect", profile.id(), key]))
}
