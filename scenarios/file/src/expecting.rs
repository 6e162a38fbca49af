//! Writes an expectation into the text of a scenario file.

use crate::acceptance::{Acceptance, Accepted, HarmKinds};
use crate::origin::with_text;
use crate::profile::ProfileName;
use crate::reader::{BadScenario, MistakeKind};
use crate::scenario::{Expected, Scenario, Witness};
use crate::settings::table_mut;
use toml::de::DeTable;

impl Scenario {
    /// Returns the text of the scenario file with another expectation for one profile, so that new witnesses can be
    /// stored. Adds the key, and the table `[expect]`, if they are missing. The rest of the text stays the same.
    ///
    /// # Errors
    ///
    /// If the key is missing, and `[expect]` is not written as a table with a header.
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
    let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let remark = if expected.witnesses().is_empty() { "" } else { "  # each invariant with a seed that violates it" };
    let added = format!("{profile} = {value}{remark}");
    let other_notation = |at: usize, wanted: String| BadScenario {
        file: scenario.file.clone(),
        line: 1 + text[..at].matches('\n').count(),
        what: format!("expect: expected {wanted}, found another notation"),
        kind: MistakeKind::Other,
    };
    let Some(table) = file.get("expect") else {
        return Ok(format!("{}{line_end}{line_end}[expect]{line_end}{added}{line_end}", text.trim_end()));
    };
    if let Some(old) = table.get_ref().get(profile.id()) {
        if let Some(entries) = old.get_ref().as_table().filter(|_| !text[old.span()].starts_with('{')) {
            return with_lines_replaced(text, entries, &entries_of(expected, accepted), line_end)
                .ok_or_else(|| other_notation(old.span().start, format!("{profile} = {value}")));
        }
        return Ok(format!("{}{value}{}", &text[..old.span().start], &text[old.span().end..]));
    }
    let header = table.span().start;
    if !text[header..].starts_with('[') {
        return Err(other_notation(header, format!("a table [expect] to add {profile} to")));
    }
    let end = text[header..].find(['\r', '\n']).map_or(text.len(), |length| header + length);
    Ok(format!("{}{line_end}{added}{}", &text[..end], &text[end..]))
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

/// Replaces the entries of a table that has a line for each, under a header or as dotted keys. `None`: they share their
/// lines with others, or none would be left.
fn with_lines_replaced(text: &str, old: &DeTable<'_>, new: &[String], line_end: &str) -> Option<String> {
    let mut spans = old.iter().map(|(key, value)| (key.span().start, value.span().end)).collect::<Vec<_>>();
    spans.sort_unstable();
    let mut changed = text.to_owned();
    for (index, (key, end)) in spans.into_iter().enumerate().rev() {
        let start = text[..key].rfind('\n').map_or(0, |at| at + 1);
        let prefix = Some(&text[start..key]).filter(|prefix| !prefix.contains('=') && !new.is_empty())?;
        let lines = new.iter().filter(|_| index == 0).map(|entry| format!("{prefix}{entry}"));
        let end = if index > 0 && text[end..].starts_with(line_end) { end + line_end.len() } else { end };
        changed.replace_range(start..end, &lines.collect::<Vec<_>>().join(line_end));
    }
    Some(changed)
}
