//! Tests an advice in the simulator before it is given. The *proof* has what was run, and the first failure.
//!
//! The amount of work depends only on the trial, so each computer gives the same answer.

use crate::scenario::Trial;
use crate::wait::Knob;
use scenarios::{Experiment, Judgement, Runner, Scenario, Settings};
use serde::Serialize;

/// The number of runs of the gate's scenario, with the loss of a host, and with a join.
const OUTAGES: u64 = 24;
const HOST_LOSSES: u64 = 8;
const JOINS: u64 = 24;

/// A kind of runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Test {
    Outage,
    HostLoss,
    Join,
}

/// The runs of one kind that went wrong.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(crate) struct Failure {
    pub(crate) test: Test,
    pub(crate) failed: u64,
    pub(crate) runs: u64,
    /// What happened in the first of them, as a clause.
    pub(crate) what: String,
}

/// What the runs with an advice have shown.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub(crate) struct Proof {
    /// The number of simulated hosts.
    pub(crate) hosts: usize,
    /// The number of runs of each kind. After a failure, the further kinds have none.
    pub(crate) joins: u64,
    pub(crate) outages: u64,
    pub(crate) host_losses: u64,
    /// The runs in which a host joins during the outage. If its release needs that, it waits until all hosts list it.
    pub(crate) joins_in_outage: u64,
    /// How many of these runs fail without that wait.
    pub(crate) failed_without_wait: u64,
    /// The longest time for which the VM or the volume of a lost host was down.
    pub(crate) failover_seconds_max: Option<f64>,
    pub(crate) failure: Option<Failure>,
    /// The settings without which the gate's scenario fails.
    #[serde(skip)]
    pub(crate) necessary: Vec<Knob>,
}

impl Proof {
    /// Runs the tests until one fails. `jobs` is the number of threads.
    ///
    /// # Errors
    ///
    /// Returns one line if no scenario can have the recommended settings.
    pub(crate) fn of(trial: &Trial, jobs: usize) -> Result<Proof, String> {
        let trial = trial.with_few_hosts();
        let mut proof = Proof { hosts: trial.hosts, joins: JOINS, ..Proof::default() };
        proof.failure = Runs::of(&trial.text_of_join(), JOINS, jobs)?.failure(Test::Join);
        if proof.failure.is_some() {
            return Ok(proof);
        }

        let outages = Runs::of(&trial.text(), OUTAGES, jobs)?;
        (proof.outages, proof.failure) = (OUTAGES, outages.failure(Test::Outage));
        if proof.failure.is_some() {
            return Ok(proof);
        }

        let failure =
            |waits| Runs::of(&trial.text_of_join_in_outage(waits), JOINS, jobs).map(|runs| runs.failure(Test::Join));
        (proof.joins_in_outage, proof.failure) = (JOINS, failure(trial.is_exposed_to_newcomers())?);
        if proof.failure.is_some() {
            return Ok(proof);
        }
        if trial.is_exposed_to_newcomers() {
            proof.failed_without_wait = failure(false)?.map_or(0, |failure| failure.failed);
        }

        let losses = Runs::of(&trial.text_of_host_loss(), HOST_LOSSES, jobs)?;
        (proof.host_losses, proof.failure) = (HOST_LOSSES, losses.failure(Test::HostLoss));
        proof.failover_seconds_max = losses.longest_downtime();
        proof.necessary = necessary(&trial, &outages.scenario, jobs);
        Ok(proof)
    }
}

/// Returns the settings whose old value makes a run of the gate's scenario fail, alone or with the other old values that
/// may stay. Also returns those whose old value does harm by the formulas, because these few runs could miss it: a
/// failed write, a reset, or a host that takes a live owner's lease just after its join.
fn necessary(trial: &Trial, scenario: &Scenario, jobs: usize) -> Vec<Knob> {
    let advised = trial.choices_of(trial.advised);
    let admits_newcomer =
        trial.is_exposed_to_newcomers() && trial.today.0.io_timeout > trial.advised.0.longest_for_newcomers();
    let passes = |old: &str| {
        let profile = scenario.sanlock_profile();
        let without = old.parse::<Settings>().and_then(|old| Experiment::with(scenario, profile, &old));
        // No simulated host can have some old values, such as an io_timeout of 1.
        without.is_ok_and(|without| without.judge(0..OUTAGES, Runner::new(jobs)).failure.is_none())
    };
    let (mut necessary, mut dispensable) = (Vec::new(), Vec::new());
    for (knob, old) in trial.choices_of(trial.today).into_iter().filter(|old| !advised.contains(old)) {
        let is_harmful = if knob == Knob::IoTimeout { admits_newcomer } else { trial.is_wait_harmful_without(knob) };
        let passes_with_others = || dispensable.is_empty() || passes(&format!("{},{old}", dispensable.join(",")));
        if is_harmful || !passes(&old) || !passes_with_others() {
            necessary.push(knob);
        } else if knob != Knob::Soft {
            // A `hard` mount would hide the effect of its other options.
            dispensable.push(old);
        }
    }
    necessary
}

/// The first seeds of a scenario.
struct Runs {
    scenario: Scenario,
    judgement: Judgement,
}

impl Runs {
    fn of(text: &str, runs: u64, jobs: usize) -> Result<Runs, String> {
        let scenario = Scenario::parse("advice", "the test of the advice", text).map_err(|bad| bad.what)?;
        let judgement =
            Experiment::of(&scenario, scenario.sanlock_profile()).count_failures(0..runs, Runner::new(jobs));
        Ok(Runs { scenario, judgement })
    }

    /// Returns what went wrong. Runs that cannot show harm count as a failure, too.
    fn failure(&self, test: Test) -> Option<Failure> {
        let Judgement { runs, failed, failure, gaps, .. } = &self.judgement;
        let what = failure.as_ref().map(|run| run.what.clone()).or_else(|| gaps.first()).unwrap_or_default();
        (!self.judgement.ruling().is_green()).then_some(Failure { test, failed: *failed, runs: *runs, what })
    }

    fn longest_downtime(&self) -> Option<f64> {
        self.judgement.downtime_micros_max.map(|micros| (micros as f64 / 1e6).ceil())
    }
}
