//! Writes an expectation into the text of a scenario file.

use crate::profile::ProfileName;
use crate::reader::{BadScenario, MistakeKind};
use crate::scenario::{Expected, Scenario, Witness};
use toml::de::DeTable;

impl Scenario {
    /// Returns the text of the scenario file with another expectation for one profile, so that new witnesses can be
    /// stored. Adds the key, and the table `[expect]`, if they are missing. The rest of the text stays the same.
    ///
    /// # Errors
    ///
    /// If the key is missing, and `[expect]` is not written as a table with a header.
    pub fn text_expecting(&self, profile: ProfileName, expected: &Expected) -> Result<String, BadScenario> {
        let (text, value) = (&self.text, expectation_text(expected));
        let file = DeTable::parse(text).expect("the text was read before").into_inner();
        let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
        let remark = if expected.witnesses().is_empty() { "" } else { "  # each rule with a seed that violates it" };
        let added = format!("{profile} = {value}{remark}");
        let Some(table) = file.get("expect") else {
            return Ok(format!("{}{line_end}{line_end}[expect]{line_end}{added}{line_end}", text.trim_end()));
        };
        if let Some(old) = table.get_ref().get(profile.id()) {
            return Ok(format!("{}{value}{}", &text[..old.span().start], &text[old.span().end..]));
        }
        let header = table.span().start;
        if !text[header..].starts_with('[') {
            let what = format!("expect: expected a table [expect] to add {profile} to, found another notation");
            let line = 1 + text[..header].matches('\n').count();
            return Err(BadScenario { file: self.file.clone(), line, what, kind: MistakeKind::Other });
        }
        let end = text[header..].find(['\r', '\n']).map_or(text.len(), |length| header + length);
        Ok(format!("{}{line_end}{added}{}", &text[..end], &text[end..]))
    }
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
fn expectation_text(expected: &Expected) -> String {
    match expected {
        Expected::Violated(witnesses) => {
            let entry = |witness: &Witness| format!("{} = {}", witness.property, witness.seed.unwrap_or_default());
            format!("{{ {} }}", witnesses.iter().map(entry).collect::<Vec<_>>().join(", "))
        }
        Expected::Holds | Expected::HoldsWithinBound => format!("\"{expected}\""),
    }
}
