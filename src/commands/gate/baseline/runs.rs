//! Notes the runs that a gate makes, so that the baseline can make the same.

use crate::commands::gate::review::cache::Remembered;
use crate::commands::gate::review::finding::fingerprint;
use harness::internal::campaigns::{CampaignOptions, Subject};
use model::history::Property;
use scenarios::{Case, Outcome, Policy, ProfileName, Scenario, generated_like};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// A scenario with the fingerprint of its name and text, which many runs share.
pub(super) struct SharedScenario {
    pub(super) scenario: Scenario,
    pub(super) fingerprint: u64,
}

impl SharedScenario {
    pub(super) fn new(scenario: Scenario) -> Arc<SharedScenario> {
        Arc::new(SharedScenario { fingerprint: fingerprint([&scenario.name, &scenario.text]), scenario })
    }
}

/// All that decides a run, apart from the program.
#[derive(Clone)]
pub(super) struct Planned {
    pub(super) shared: Arc<SharedScenario>,
    pub(super) profile: ProfileName,
    pub(super) seed: u64,
    /// See [`Case::wanted`].
    pub(super) wanted: Option<Property>,
}

impl Planned {
    pub(super) fn subject(&self) -> Subject<'_> {
        Subject { scenario: &self.shared.scenario, profile: self.profile }
    }

    pub(super) fn case(&self) -> Case<'_> {
        Case { wanted: self.wanted, ..Case::new(&self.shared.scenario, self.profile, self.seed) }
    }

    /// Returns what identifies the run apart from its seed.
    pub(super) fn series(&self) -> String {
        format!("{:016x} {} {}", self.shared.fingerprint, self.profile, self.wanted.map_or("", Property::id))
    }

    /// Returns the name for `--only`.
    pub(super) fn name(&self) -> String {
        let wanted = self.wanted.map_or(String::new(), |property| format!(":{property}"));
        format!("{}:{}:{}{wanted}", self.shared.scenario.name, self.seed, self.profile)
    }

    /// Reads `SCENARIO:SEED[:PROFILE[:PROPERTY]]`. `None`: that is no run of this scenario.
    pub(super) fn named(name: &str, scenario: &Scenario) -> Option<Planned> {
        let mut parts = name.strip_prefix(&scenario.name)?.strip_prefix(':')?.splitn(3, ':');
        let seed = parts.next()?.parse().ok()?;
        let profile = parts.next().map_or(Some(scenario.usual_profile()), |word| word.parse().ok())?;
        let wanted = parts.next().map_or(Some(None), |word| Property::from_id(word).map(Some))?;
        let is_possible = scenario.check.is_none() && scenario.judged_profiles().any(|judged| judged == profile);
        is_possible.then(|| Planned { shared: SharedScenario::new(scenario.clone()), profile, seed, wanted })
    }
}

/// A run that this program has made.
#[derive(Clone)]
pub(super) struct Made {
    pub(super) planned: Planned,
    pub(super) result: Remembered,
    pub(super) actions: u64,
    /// Whether it has reached each coverage mark.
    pub(super) marks: Vec<bool>,
}

impl Made {
    pub(super) fn new(planned: Planned, outcome: &Outcome) -> Made {
        let marks = outcome.coverage.iter().map(|count| *count > 0).collect();
        Made { planned, result: remembered(outcome), actions: outcome.actions, marks }
    }
}

pub(super) fn remembered(outcome: &Outcome) -> Remembered {
    let failure = (!outcome.verdict.holds()).then(|| outcome.verdict.signature());
    Remembered { conduct: outcome.digest, failures: failure.into_iter().collect() }
}

/// The runs of one scenario, each once, in an order that does not depend on the threads.
type OfScenario = (Arc<SharedScenario>, BTreeMap<(ProfileName, Option<Property>, u64), Made>);

/// The runs so far, by the name and the file of their scenario.
#[derive(Default)]
pub(in crate::commands::gate) struct NotedRuns(Mutex<BTreeMap<(String, String), OfScenario>>);

impl NotedRuns {
    /// Notes a run of a campaign. A guided search steers by coverage marks, so another program need not repeat its runs.
    pub(in crate::commands::gate) fn add(&self, subject: Subject<'_>, options: &CampaignOptions, outcome: &Outcome) {
        if options.guided || options.policy == Policy::SelfTest {
            return;
        }
        let (profile, seed, wanted) = (subject.profile, outcome.seed, options.property);
        let drawn = options.generated.then(|| generated_like(subject.scenario, seed));
        let scenario = drawn.as_ref().unwrap_or(subject.scenario);
        let mut noted = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (shared, runs) = noted
            .entry((scenario.name.clone(), scenario.file.clone()))
            .or_insert_with(|| (SharedScenario::new(scenario.clone()), BTreeMap::new()));
        let planned = Planned { shared: Arc::clone(shared), profile, seed, wanted };
        runs.insert((profile, wanted, seed), Made::new(planned, outcome));
    }

    pub(super) fn take(&self) -> Vec<Made> {
        let noted = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        noted.into_values().flat_map(|(_, runs)| runs.into_values()).collect()
    }
}
