//! Witnesses: the seeds that show the expected violations of a scenario, and the search for them. Also writes them into
//! the text of the scenario.
//!
//! Only the first violation of a seed counts, because later ones may be its consequences. If several seeds violate the
//! same invariant, the one with the fewest actions is the witness, because it is the fastest to run and to read.
//!
//! The table `[expect]` of a scenario file states the result for each profile, with its witnesses.

use crate::file::profile::ProfileName;
use crate::file::reader::BadScenario;
use crate::file::reader::MistakeKind;
use crate::file::scenario::{Expected, Scenario, Witness};
use crate::run::case::Case;
use crate::run::request::RunRequest;
use crate::run::simulate::Outcome;
use crate::study::campaign::Campaign;
use crate::study::request::Study;
use model::history::Property;
use std::collections::BTreeMap;
use std::ops::Range;
use toml::de::DeTable;

/// The seeds that are searched for a violation if its witness no longer shows it. Their number is fixed, so that no
/// verdict depends on time.
pub const SEARCHED: Range<u64> = 0..400;

/// The first violations in the seeds of a scenario.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Found {
    /// For each violated invariant, the seed that shows it with the fewest actions.
    pub witnesses: Vec<Witness>,
    /// The first seed with a failed assertion of the engine or the world, and its message. No scenario file can expect
    /// that.
    pub asserted: Option<(u64, String)>,
    /// Whether all seeds were run.
    pub complete: bool,
}

/// Runs these seeds of a scenario, and the witnesses that its file names, each to its first violation. Uses `jobs`
/// threads, and stops when `keep_going` returns false. Returns the shortest witness of each violated invariant, and the
/// first failed assertion.
pub fn find_witnesses(
    scenario: &Scenario,
    profile: ProfileName,
    seeds: Range<u64>,
    jobs: usize,
    keep_going: &(dyn Fn() -> bool + Sync),
) -> Found {
    let campaign = Campaign { scenario, profile, seeds, jobs, stop_at_violation: false, prepare: None };
    // For each invariant: the number of actions, and the seed.
    let mut shortest = BTreeMap::<Property, (u64, u64)>::new();
    let mut asserted = None;
    let mut note_outcome = |outcome: &Outcome| {
        let Some(id) = outcome.verdict.property() else { return };
        match Property::from_id(id) {
            Some(property) => {
                let this = (outcome.actions, outcome.seed);
                shortest.entry(property).and_modify(|known| *known = this.min(*known)).or_insert(this);
            }
            // A failure that names no invariant is an assertion.
            None if asserted.is_none() => asserted = Some((outcome.seed, outcome.verdict.to_string())),
            None => {}
        }
    };
    let summary = Study::of(&campaign)
        .may_begin(keep_going)
        .go_on(&|_, _| keep_going())
        .run(&mut |report| note_outcome(&report.outcome))
        .summary;

    // Run the witnesses of the file that are outside these seeds.
    let known = scenario.expected(profile).witnesses().iter().filter_map(|witness| witness.seed);
    let elsewhere = known.filter(|seed| !campaign.seeds.contains(seed));
    let mut complete = summary.complete;
    for seed in elsewhere {
        let outcome = RunRequest::of(&Case::new(scenario, profile, seed)).go_on(|_| keep_going()).run().outcome;
        complete &= !outcome.stopped;
        note_outcome(&outcome);
    }
    let witnesses = shortest.into_iter().map(|(property, (_, seed))| Witness { property, seed: Some(seed) });
    Found { witnesses: witnesses.collect(), asserted, complete }
}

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
