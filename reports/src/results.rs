//! The result of a campaign or a search, compared with the expectation of its scenario. The table, the JSON and the
//! JUnit report are three views of [`CheckResult`].
//!
//! This module runs nothing. The caller passes what it has counted to [`CampaignEvidence::judge`].

mod counts;
mod judging;
mod released;
pub(crate) mod serial;

#[doc(hidden)]
pub use crate::released::results::*;
pub use counts::{Counts, FAIR_SEEDS, Happened, OneSeed, UnfiredFault, coverage_marks, list, never_fired};
#[doc(hidden)]
pub use judging::expected_result;
pub use judging::{CampaignEvidence, Extent};

use crate::account::rule;
use crate::confidence::Share;
use crate::searched::Searched;
use model::Limits;
use model::history::Property;
use scenarios::{Expected, Outcome, Route, Verdict, Witness};
use serde::{Deserialize, Serialize};
use serial::{hex, limits_map};
use std::collections::BTreeMap;
use std::fmt;

/// The verdict of a campaign or a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum CampaignVerdict {
    /// No seed has violated a property.
    Holds,
    /// A property was violated, or an assertion has failed.
    Violated,
    /// No seed has violated a property, but a fault or an event that should have happened did not.
    #[serde(rename = "not exercised")]
    NotExercised,
    /// No verdict is possible: the budget was spent, the run was interrupted, or an expected violation was not found.
    Undecided,
}

impl fmt::Display for CampaignVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            CampaignVerdict::Holds => "holds",
            CampaignVerdict::Violated => "violated",
            CampaignVerdict::NotExercised => "not exercised",
            CampaignVerdict::Undecided => "undecided",
        })
    }
}

/// Whether a verdict is the expected one. The worst of all campaigns determines the exit status.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Expectation {
    /// The verdict is the expected one.
    Expected,
    /// The campaign was undecided, or did not exercise something.
    Undecided,
    /// The verdict is not the expected one.
    Unexpected,
}

impl Expectation {
    /// Returns the exit status of the process: 0, 3 or 1.
    pub const fn exit_status(self) -> u8 {
        match self {
            Expectation::Expected => 0,
            Expectation::Undecided => 3,
            Expectation::Unexpected => 1,
        }
    }
}

/// A judged campaign or search: the published result of one scenario under one profile.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct CheckResult {
    /// The name of the scenario.
    pub scenario: String,
    /// The name of the profile.
    pub profile: &'static str,
    /// The version and the checksum of the real sanlock that has run in the place of the engine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sanlock: Option<String>,
    /// The verdict.
    pub verdict: CampaignVerdict,
    /// The verdict that the scenario expects.
    pub expected: CampaignVerdict,
    /// The properties that the scenario expects to be violated.
    pub expected_properties: Vec<&'static str>,
    /// Whether `verdict` is the expected one.
    pub standing: Expectation,
    /// The violated property that reports describe: the most harmful one among those that the scenario does not
    /// expect, or else among all.
    pub property: Option<String>,
    /// All violated properties, each with a seed that shows it.
    pub violations: Vec<ViolatedProperty>,
    /// Faults and events that should have happened but did not. Empty if a property was violated. For a search,
    /// the faults that its file switches on. They do not change its verdict.
    pub not_exercised: Vec<String>,
    /// The seed that violates `property`, or the only seed that was run.
    pub seed: Option<u64>,
    /// The digest of the run of a single seed, or a sum over all runs, in which their order does not matter. `None` for
    /// a search; the trace of a violation that it has found has a separate digest.
    #[serde(serialize_with = "hex")]
    pub digest: Option<u64>,
    /// The path of the trace, if one was written.
    pub trace: Option<String>,
    /// The path of the HTML page about the run, if one was written.
    pub page: Option<String>,
    /// The fault model: how many faults of each kind may happen.
    #[serde(serialize_with = "limits_map")]
    pub limits: Limits,
    /// The estimated share of violating seeds. `None` for a search, for a single seed and for witnesses.
    pub share: Option<Share>,
    /// The reason for `standing`, in one sentence.
    pub why: String,
    /// What the scenario file needs, if its `[expect]` does not fit the violations.
    #[serde(skip)]
    pub advice: Option<WitnessAdvice>,
    /// If a seed was run twice and its runs differ: which seed, and where they first differ.
    pub unrepeatable: Option<String>,
    /// The host time that the campaign took, in seconds. It is not part of the result, so the JSON does not contain it.
    #[serde(skip)]
    pub seconds: f64,
    /// The counts of a campaign. Empty for a search.
    #[serde(flatten)]
    pub counts: Counts,
    /// The counts of a search, which follows all paths instead of some seeds.
    #[serde(flatten)]
    pub searched: Option<Searched>,
    /// What a guided search has done. The seeds of `counts` are then its expeditions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guided: Option<Guided>,
}

/// What a guided search has done.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Guided {
    /// How many runs it has made. They are no sample.
    pub runs: u64,
    /// For each violated property, the route that leads from its seed to the violation.
    pub routes: BTreeMap<String, String>,
}

impl Guided {
    /// Returns what the expedition with this outcome has done. `None`: this is the outcome of a plain run.
    pub fn of(outcome: &Outcome) -> Option<Guided> {
        let guidance = outcome.guidance.as_ref()?;
        let route = outcome.verdict.property().map(|property| (property.to_owned(), guidance.route.to_string()));
        Some(Guided { runs: guidance.runs, routes: route.into_iter().collect() })
    }

    /// Adds what later expeditions have done. Each property keeps its first route.
    pub fn add(&mut self, later: &Guided) {
        self.runs += later.runs;
        for (property, route) in &later.routes {
            self.routes.entry(property.clone()).or_insert_with(|| route.clone());
        }
    }
}

impl CheckResult {
    /// Whether leaselab itself has failed in a run or a search. No scenario can expect that.
    #[doc(hidden)]
    pub fn has_own_failure(&self) -> bool {
        self.property.as_deref() == Some(Verdict::CHECKER)
    }

    /// Returns how many runs a campaign has made.
    pub fn runs(&self) -> u64 {
        self.guided.as_ref().map_or(self.counts.seeds, |guided| guided.runs)
    }

    /// Returns the route that leads from [`CheckResult::seed`] to the violation of [`CheckResult::property`].
    pub fn route(&self) -> Route {
        self.property.as_deref().and_then(|property| self.route_to(property)?.parse().ok()).unwrap_or_default()
    }

    /// Returns the route to the violation of a property, as text. `None`: no guided search has found it.
    pub fn route_to(&self, property: &str) -> Option<&str> {
        self.guided.as_ref()?.routes.get(property).map(String::as_str)
    }

    /// Names what has managed the leases: the profile of the simulated engine, or a real sanlock with its version.
    pub fn engine(&self) -> String {
        let version = self.sanlock.as_deref().map(|name| model::external::External::named(name).versions());
        version.map_or_else(|| self.profile.to_owned(), |version| format!("real sanlock {version}"))
    }

    /// Returns [`CheckResult::property`] if the run that shows it had violated another property before. To reproduce
    /// the violation, a run must then ignore all other properties. `None` if the violation was the first of its run, or
    /// if nothing was violated.
    pub fn past_others(&self) -> Option<&str> {
        let property = self.property.as_deref()?;
        self.violations.iter().any(|breach| breach.property == property && breach.after.is_some()).then_some(property)
    }

    /// Whether the campaign has ended at its first violation, so that the share of violating seeds says little.
    pub(crate) fn has_stopped_at_violation(&self) -> bool {
        self.share.is_some_and(|share| share.violating == 1)
            && self.violations.first().is_some_and(|first| first.seed.wrapping_add(1) == self.counts.seeds)
    }
}

/// Returns the violation that reports describe: see [`CheckResult::property`]. A failure of leaselab itself comes
/// first, and a failed assertion of the engine last. An expected property that was violated after an unexpected one
/// comes between the unexpected and the expected violations.
fn described<'a>(
    violations: &'a [ViolatedProperty],
    expected: &Expected,
    is_unexpected: impl Fn(&ViolatedProperty) -> bool,
) -> Option<&'a ViolatedProperty> {
    violations.iter().min_by_key(|found| {
        let is_expected = !is_unexpected(found);
        (!found.is_own_failure(), is_expected, is_expected || expected.names(&found.property), found.rank())
    })
}

/// Why a scenario file needs other witnesses.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum WitnessAdvice {
    /// A violation is not expected, but the file may name it as a known weakness.
    Unnamed,
    /// These witnesses no longer show their violations.
    Stale(Vec<Witness>),
}

impl WitnessAdvice {
    /// Returns what is wrong with the witnesses as the end of a sentence, from its semicolon on. Empty if there are
    /// none. The command that finds witnesses needs the path of the file, so the caller adds it.
    pub(crate) fn words(&self) -> String {
        let WitnessAdvice::Stale(stale) = self else { return String::new() };
        let stale = stale.iter().map(|witness| {
            format!("seed {} does not show {} any more", witness.seed.unwrap_or_default(), witness.property)
        });
        format!("; stale: {}", stale.collect::<Vec<_>>().join(", "))
    }
}

/// A violated property.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ViolatedProperty {
    /// The name of the property, such as `I-EX`. It is `assertion` if an assertion of the engine has failed, and
    /// `checker` if leaselab itself has. An invariant of the user has its own name.
    pub property: String,
    /// The first seed that violates it.
    pub seed: u64,
    /// How many seeds violate it.
    pub seeds: u64,
    /// The property that this seed violated first, if that was another one. This violation may then be a mere
    /// consequence.
    pub after: Option<String>,
    /// What happened, in one sentence.
    pub what: String,
}

impl ViolatedProperty {
    /// Returns the property that the run violated first. This violation counts as expected only if the scenario expects
    /// that first property. A failed assertion is never a mere consequence, so it is its own first property.
    pub fn first_property(&self) -> &str {
        // Forbidden harm breaks no rule of leases. So it explains no later violation, and no earlier one excuses it.
        let up = Property::Up.id();
        let may_follow =
            |first: &&String| Property::from_id(&self.property).is_some() && self.property != up && *first != up;
        self.after.as_ref().filter(may_follow).unwrap_or(&self.property)
    }

    /// Whether this is a failure of leaselab itself.
    #[doc(hidden)]
    pub fn is_own_failure(&self) -> bool {
        self.property == Verdict::CHECKER
    }

    /// Returns the place of the property in the order of harm. 0 is the worst, and a failed assertion comes last.
    pub fn rank(&self) -> u8 {
        Property::from_id(&self.property).map_or(u8::MAX, |property| rule(property).rank)
    }
}

/// Returns the worst `standing` of all results: unexpected, then undecided, then expected. `Undecided` if there are no
/// results.
pub fn worst(judged: &[CheckResult]) -> Expectation {
    judged.iter().map(|judged| judged.standing).max().unwrap_or(Expectation::Undecided)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use scenarios::Waits;

    pub(crate) fn found(expected: &Expected) -> CampaignEvidence<'_> {
        CampaignEvidence {
            scenario: "power-loss",
            profile: "hardened",
            expected,
            breaches: Vec::new(),
            stale: Vec::new(),
            extent: Extent::Complete,
            stopped: None,
            first_seed: 1,
            digest: 0xabc,
            unrepeatable: None,
            limits: Limits::FAULT_MODEL,
            seconds: 1.5,
            counts: Counts {
                seeds: 300,
                actions: 1_234_567,
                simulated_micros: 86_400_000_000,
                host_micros: 259_200_000_000,
                grants: 100,
                takeovers: 25,
                joins: 10,
                rejoins: 5,
                seeds_with_takeover: 75,
                seeds_with_rejoin: 150,
                clients_killed: 3,
                resets: 2,
                next_owner: Waits { over: [(1412, 24)].into(), longer: [(3000, 1)].into() },
                each_seed: Vec::new(),
                fired: [("power-loss", 7)].into(),
                enabled: [("power-loss", 300)].into(),
                events: vec![Happened { line: 20, word: "cut".to_owned(), seeds: 299 }],
                coverage: [("AdoptedOther", 3), ("KeptOwnVote", 0)].into(),
            },
        }
    }

    pub(crate) fn violated(property: Property) -> Expected {
        Expected::Violated(vec![Witness { property, seed: Some(17) }])
    }

    pub(crate) fn breach(property: &str) -> Vec<ViolatedProperty> {
        vec![ViolatedProperty {
            property: property.to_owned(),
            seed: 17,
            seeds: 1,
            after: None,
            what: "two owners".to_owned(),
        }]
    }

    #[test]
    fn a_verdict_is_judged_by_what_was_expected() {
        let holds = Expected::Holds;
        let violated = violated(Property::Exclusion);
        let cases = [
            (&holds, Vec::new(), Extent::Complete, CampaignVerdict::Holds, 0),
            (&holds, Vec::new(), Extent::OneSeed, CampaignVerdict::Holds, 0),
            (&holds, Vec::new(), Extent::Cut("interrupted"), CampaignVerdict::Undecided, 3),
            (&holds, breach("I-EX"), Extent::Complete, CampaignVerdict::Violated, 1),
            (&holds, breach("I-EX"), Extent::Cut("interrupted"), CampaignVerdict::Violated, 1),
            (&violated, breach("I-EX"), Extent::Witnesses, CampaignVerdict::Violated, 0),
            (&violated, breach("I-EX"), Extent::Complete, CampaignVerdict::Violated, 0),
            (&violated, breach("I-WD"), Extent::Complete, CampaignVerdict::Violated, 1),
            (&violated, breach("I-WD"), Extent::OneSeed, CampaignVerdict::Violated, 1),
            (&violated, [breach("I-EX"), breach("I-WD")].concat(), Extent::Complete, CampaignVerdict::Violated, 1),
            (&violated, Vec::new(), Extent::Complete, CampaignVerdict::Undecided, 3),
            (&violated, Vec::new(), Extent::Witnesses, CampaignVerdict::Undecided, 3),
            (&violated, Vec::new(), Extent::OneSeed, CampaignVerdict::Holds, 0),
        ];
        for (expected, breaches, extent, verdict, status) in cases {
            let judged = CampaignEvidence { breaches: breaches.clone(), extent, ..found(expected) }.judge();
            let told = (judged.verdict, judged.standing.exit_status());
            assert_eq!(told, (verdict, status), "{expected} {breaches:?} {extent:?}");
        }
    }

    #[test]
    fn every_expected_violation_needs_a_seed_that_shows_it() {
        let witness = |property| Witness { property, seed: Some(17) };
        let both = Expected::Violated(vec![witness(Property::Exclusion), witness(Property::Zombie)]);
        let half = CampaignEvidence { breaches: breach("I-EX"), extent: Extent::Witnesses, ..found(&both) };
        let judged = half.clone().judge();
        assert_eq!((judged.verdict, judged.standing), (CampaignVerdict::Violated, Expectation::Undecided));
        assert_eq!(judged.why, "expected I-ZOMBIE as well, found only: two owners");
        // Seeds that the user has chosen need not show all expected violations.
        assert_eq!(
            CampaignEvidence { extent: Extent::Complete, ..half.clone() }.judge().standing,
            Expectation::Expected
        );

        let stale = vec![witness(Property::Zombie)];
        let judged =
            CampaignEvidence { breaches: [breach("I-EX"), breach("I-ZOMBIE")].concat(), stale, ..half }.judge();
        assert_eq!(judged.standing, Expectation::Expected);
        let renew = "; stale: seed 17 does not show I-ZOMBIE any more";
        assert!(judged.why.ends_with(renew), "{}", judged.why);
    }

    #[test]
    fn what_follows_from_an_expected_violation_is_expected() {
        let expected = violated(Property::Exclusion);
        let mut breaches = breach("I-AGREE");
        breaches[0].after = Some("I-EX".to_owned());
        let judged = CampaignEvidence { breaches: breaches.clone(), ..found(&expected) }.judge();
        assert_eq!(judged.standing, Expectation::Expected);
        assert!(judged.why.contains("two owners (after I-EX)"), "{}", judged.why);
        breaches[0].after = Some("I-WD".to_owned());
        assert_eq!(CampaignEvidence { breaches, ..found(&expected) }.judge().standing, Expectation::Unexpected);
    }

    #[test]
    fn only_a_weakness_of_sanlock_may_be_written_down() {
        let holds = Expected::Holds;
        let bad = CampaignEvidence { breaches: breach("I-EX"), ..found(&holds) };
        assert_eq!(bad.clone().judge().advice, None);
        let judged = CampaignEvidence { profile: "sanlock_3_8_5", ..bad }.judge();
        assert_eq!((judged.standing, judged.advice), (Expectation::Unexpected, Some(WitnessAdvice::Unnamed)));
    }

    #[test]
    fn the_most_harmful_of_the_unexpected_violations_is_described() {
        let breaches = ["I-STATUS", "I-WD", "I-EX"].map(breach).concat();
        for (expected, described) in [(Expected::Holds, "I-EX"), (violated(Property::Exclusion), "I-WD")] {
            let judged = CampaignEvidence { breaches: breaches.clone(), ..found(&expected) }.judge();
            assert_eq!(judged.property.as_deref(), Some(described));
        }
    }

    #[test]
    fn what_did_not_happen_is_part_of_the_verdict() {
        let holds = Expected::Holds;
        let mut campaign = found(&holds);
        campaign.counts.fired.insert("torn", 0);
        campaign.counts.enabled.insert("torn", 1);
        campaign.counts.events.push(Happened { line: 31, word: "acquire".to_owned(), seeds: 0 });
        for extent in [Extent::Complete, Extent::OneSeed] {
            let judged = CampaignEvidence { extent, ..campaign.clone() }.judge();
            assert_eq!((judged.verdict, judged.standing.exit_status()), (CampaignVerdict::NotExercised, 3));
            assert_eq!(judged.not_exercised, ["torn", "acquire (line 31)"]);
            assert!(judged.why.ends_with(", but this did not happen: torn, acquire (line 31)"), "{}", judged.why);
        }
        // A violation ends the run, so the events after it do not count as missing.
        let judged = CampaignEvidence { breaches: breach("I-EX"), ..campaign.clone() }.judge();
        assert!(judged.verdict == CampaignVerdict::Violated && judged.not_exercised.is_empty());

        // A fault may fire in another campaign, but an event belongs to its scenario.
        let part = CampaignEvidence { extent: Extent::Part, ..campaign }.judge();
        assert_eq!(part.not_exercised, ["acquire (line 31)"]);
        assert_eq!(never_fired(std::slice::from_ref(&part)), [UnfiredFault { fault: "torn", seeds: 1 }]);
        let mut elsewhere = part.clone();
        elsewhere.counts.fired.insert("torn", 1);
        assert_eq!(never_fired(&[part, elsewhere]), []);
    }

    #[test]
    fn coverage_marks_are_listed_with_those_first_that_no_seed_took() {
        let judged = found(&Expected::Holds).judge();
        assert_eq!(coverage_marks(&[judged.clone(), judged]), [("KeptOwnVote", 0), ("AdoptedOther", 6)]);
    }

    #[test]
    fn what_was_found_and_what_was_not_is_told_with_its_bounds() {
        let holds = Expected::Holds;
        let calm = found(&holds).judge();
        let bound =
            "no violation in 300 seeds: with 95 % confidence fewer than 1 in 100 seeds would fail (rule of three)";
        assert_eq!(calm.why, bound);
        assert!(calm.share.is_some_and(|share| share.low == 0.0 && share.high < 0.01));
        let bad = CampaignEvidence { breaches: breach("I-EX"), ..found(&holds) }.judge();
        let bounds = "; 1 of 300 seeds: with 95 % confidence 0.0084 % to 1.8 % of all seeds (Clopper-Pearson)";
        assert_eq!(bad.why, format!("two owners{bounds}"));
        assert_eq!(CampaignEvidence { extent: Extent::OneSeed, ..found(&holds) }.judge().share, None);

        let mut breaches = [breach("I-EX"), breach("I-WD")].concat();
        breaches[1].seeds = 29;
        let counted = CampaignEvidence { breaches, ..found(&holds) }.judge();
        assert_eq!(counted.share.map(|share| share.violating), Some(30));
        assert!(counted.why.contains("two owners [29 of 300 seeds: with 95 % confidence 6.6 % to "), "{}", counted.why);
    }

    #[test]
    fn a_seed_that_goes_two_ways_is_never_green() {
        let judged = CampaignEvidence { unrepeatable: Some("seed 4".to_owned()), ..found(&Expected::Holds) }.judge();
        assert_eq!(judged.standing, Expectation::Unexpected);
    }
}
