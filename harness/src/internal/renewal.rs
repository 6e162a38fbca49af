//! Renews the baselines of a scenario file that a correct change of the engine moves: the seeds of its witnesses, and
//! its state counts. The violations that the file expects never change here.

use super::check::{self, SearchOptions};
use super::gate::options::{GROWTH_MAX, WORLDS_MEMORY};
use super::supervisor::{Supervisor, Update};
use crate::internal::misuse::Misuse;
use model::history::Property;
use scenarios::acceptance::Acceptance;
use scenarios::origin::is_own;
use scenarios::{
    Case, CheckPlan, Expected, ProfileName, Reason, RunRequest, SEARCHED, Scenario, Witness, find_failures,
    find_witnesses, text_with_count,
};
use std::ops::Range;

/// The seeds in which a lost witness is searched. The gate has searched a tenth of them.
pub const SEEDS: Range<u64> = 0..10 * SEARCHED.end;

/// What has become of the baseline of one profile.
pub enum Baseline {
    Current,
    /// The expected violations, some with a new seed.
    Witnesses(Expected),
    Count {
        old: u64,
        new: u64,
    },
    /// No searched seed shows this expected violation.
    Lost(Property),
    /// A run or the search has failed in a way that the file does not expect.
    Unexpected {
        why: String,
    },
    /// The search has not reached its end.
    Unfinished {
        why: String,
    },
}

impl Baseline {
    /// Returns the text of a file with this baseline.
    pub fn written_into(&self, file: &Scenario, profile: ProfileName) -> Result<String, Misuse> {
        let text = match self {
            Baseline::Witnesses(expected) => Some(file.text_expecting(profile, expected)?),
            Baseline::Count { new, .. } => text_with_count(file, profile, *new),
            _ => None,
        };
        Ok(text.unwrap_or_else(|| file.text.clone()))
    }
}

/// Whether a file is a world that states a count or expects a violation under this profile.
pub fn has_baseline(file: &Scenario, profile: ProfileName) -> bool {
    let expects_violation = matches!(file.expected(profile), Expected::Violated(_));
    file.check.as_ref().is_some_and(|plan| plan.unique(profile).is_some() || expects_violation)
}

pub struct Renewal<'a> {
    pub seeds: Range<u64>,
    pub jobs: usize,
    pub supervisor: &'a dyn Supervisor,
}

impl Renewal<'_> {
    /// After an interrupt, the result means nothing.
    pub fn measure(&self, scenario: &Scenario, profile: ProfileName) -> Result<Baseline, Misuse> {
        self.supervisor.update(Update::Step(format!("{} ({profile})", scenario.name)));
        match &scenario.check {
            Some(plan) => self.count(scenario, plan, profile),
            None => Ok(self.witnesses(scenario, profile)),
        }
    }

    fn count(&self, scenario: &Scenario, plan: &CheckPlan, profile: ProfileName) -> Result<Baseline, Misuse> {
        if !has_baseline(scenario, profile) {
            return Ok(Baseline::Current);
        }
        let old = plan.unique(profile);
        let plan = &CheckPlan {
            states: plan.states.or(old.filter(|_| !is_own(scenario)).map(|old| old * GROWTH_MAX)),
            ..plan.clone()
        };
        let memory = if plan.long { GROWTH_MAX * WORLDS_MEMORY } else { WORLDS_MEMORY };
        let options = SearchOptions { as_written: false, ..SearchOptions::new(self.jobs, memory) };
        let subject = check::Subject { scenario, plan, profile, mutant: None, only: None };
        let answer = check::search(&subject, &options, self.supervisor)?;
        let (ruling, judged) = (answer.ruling(), answer.judged);
        let new = judged.searched.map_or(0, |searched| searched.unique_states);
        Ok(match (ruling.reason(), old) {
            (Reason::Holds, Some(old)) if new != old => Baseline::Count { old, new },
            _ if ruling.is_green() => Baseline::Current,
            (Reason::Unfinished, _) => Baseline::Unfinished { why: judged.why },
            _ => Baseline::Unexpected { why: judged.why },
        })
    }

    fn witnesses(&self, scenario: &Scenario, profile: ProfileName) -> Baseline {
        let expected = scenario.expected(profile);
        let (mut renewed, mut stale) = (expected.witnesses().to_vec(), Vec::new());
        for witness in &mut renewed {
            let Witness { property, seed: Some(seed) } = *witness else {
                stale.push(witness);
                continue;
            };
            let case = Case { wanted: Some(property), ..Case::new(scenario, profile, seed) };
            let outcome = RunRequest::of(&case).go_on(|_| self.supervisor.may_go_on()).run().outcome;
            // Another seed would hide that violation from the gate.
            let first = outcome.passed.first().map(|first| first.id()).or(outcome.verdict.property());
            if let Some(first) = first.filter(|first| !expected.names(first)) {
                return Baseline::Unexpected { why: format!("seed {seed} now fails with {first}") };
            }
            if outcome.verdict.property() != Some(property.id()) {
                stale.push(witness);
            }
        }
        if stale.is_empty() {
            return Baseline::Current;
        }
        let (mut from, go_on) = (self.seeds.start, || self.supervisor.may_begin());
        while !stale.is_empty() && from < self.seeds.end && go_on() {
            let until = self.seeds.end.min(from.saturating_add(SEARCHED.end));
            let found = match Acceptance::of(scenario, profile).record.causes {
                Some(_) => find_failures((scenario, profile), from..until, self.jobs, &go_on).0,
                None => find_witnesses(scenario, profile, from..until, self.jobs, &go_on),
            };
            if let Some((seed, what)) = found.asserted {
                return Baseline::Unexpected { why: format!("seed {seed}: {what}") };
            }
            for new in found.witnesses {
                if !expected.names(new.property.id()) {
                    let why = format!("seed {} fails with {}", new.seed.unwrap_or_default(), new.property);
                    return Baseline::Unexpected { why };
                }
                if let Some(at) = stale.iter().position(|old| old.property == new.property) {
                    *stale.remove(at) = new;
                }
            }
            from = until;
        }
        match stale.first() {
            Some(lost) => Baseline::Lost(lost.property),
            None => Baseline::Witnesses(Expected::Violated(renewed)),
        }
    }
}
