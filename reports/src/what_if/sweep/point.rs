//! A *point* is the result of one file with one choice of settings.

use crate::account::Harm;
use crate::results::CampaignVerdict;
use crate::what_if::{Column, Estimate, LIMITS_ON_TIME, verdict_of};
use model::history::{Property, Symptom};
use scenarios::acceptance::Acceptance;
use scenarios::{FailedRun, Judgement, ProfileName, Scenario, Wait, moments};
use serde::Serialize;

/// What a sweep says about a value. The worst comes last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Standing {
    /// No run has failed.
    Good,
    /// No run has failed, but the runs could not have shown harm.
    NotTested,
    /// No run has failed, but the value is known to do harm in another failure.
    Unsafe,
    /// The gate fails, or a run had a split brain or forbidden harm, even if the file accepts that. Without limits, a
    /// kill or a reset is bad.
    Bad,
}

/// Why a run is bad. The worst comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Badness {
    Assertion,
    SplitBrain,
    Reset,
    Kill,
    IoError,
    Downtime,
    NeverRan,
    Invariant(Property),
}

impl Badness {
    fn of_failure(failure: &FailedRun) -> Badness {
        match (failure.property, failure.symptom) {
            (None, _) => Badness::Assertion,
            (Some(property), _) if property.rule().is_split_brain => Badness::SplitBrain,
            (_, Some(Symptom::ForbiddenReset)) => Badness::Reset,
            (_, Some(Symptom::ForbiddenKill)) => Badness::Kill,
            (_, Some(Symptom::ForbiddenFailedWrite)) => Badness::IoError,
            (_, Some(Symptom::NeverInUse)) => Badness::NeverRan,
            (Some(property), _) if LIMITS_ON_TIME.contains(&property) => Badness::Downtime,
            (Some(property), _) => Badness::Invariant(property),
        }
    }

    fn of_run(run: &Harm, variant: &Scenario, accepted: Acceptance) -> Option<Badness> {
        let (forbidden, has_limits) = (variant.forbidden(), moments::has_limits(variant));
        // Later violations may only follow from the first.
        let first = run.violated.iter().copied().find(|it| !LIMITS_ON_TIME.contains(it));
        let is_late = has_limits && run.violated.iter().any(|it| LIMITS_ON_TIME.contains(it));
        Some(match () {
            () if run.has_split_brain() => Badness::SplitBrain,
            () if run.resets > 0 && (forbidden.reset || !has_limits) => Badness::Reset,
            () if forbidden.first_kill(&run.details).is_some() || !has_limits && has_kill(run, variant) => {
                Badness::Kill
            }
            () if forbidden.first_failed_writes(&run.details).is_some() => Badness::IoError,
            () if run.breaks_limits || is_late => Badness::Downtime,
            () => Badness::Invariant(first.filter(|it| !accepted.names(*it))?),
        })
    }
}

fn has_kill(run: &Harm, variant: &Scenario) -> bool {
    run.details.kills.iter().any(|kill| !variant.forbidden().kills_allowed_on.contains(kill.host))
}

/// All that is known of a point.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct PointRuns<'a> {
    variant: &'a Scenario,
    profile: ProfileName,
    /// One run for each seed, from which the figures come.
    sample: &'a [Harm],
    /// The runs of the gate. `None`: the scenario is an incident.
    gate: Option<&'a Judgement>,
}

impl<'a> PointRuns<'a> {
    pub fn new(variant: &'a Scenario, profile: ProfileName, sample: &'a [Harm], gate: Option<&'a Judgement>) -> Self {
        PointRuns { variant, profile, sample, gate }
    }

    fn bad_runs(&self) -> impl Iterator<Item = (Badness, usize)> {
        let badness = |run| Badness::of_run(run, self.variant, Acceptance::of(self.variant, self.profile));
        self.sample.iter().zip(0..).filter_map(move |(run, index)| Some((badness(run)?, index)))
    }

    /// Returns the index of the first of the worst runs in the sample. `None`: none is bad, or a gate run is worse.
    pub fn worst(&self) -> Option<usize> {
        self.bad_runs().min().filter(|(badness, _)| Some(*badness) == self.badness()).map(|(_, index)| index)
    }

    fn badness(&self) -> Option<Badness> {
        let of_gate = self.gate.and_then(|gate| gate.failure.as_ref()).map(Badness::of_failure);
        self.bad_runs().map(|(badness, _)| badness).chain(of_gate).min()
    }

    /// Says why a sample without harm proves nothing, although the gate may pass.
    fn doubt(&self) -> Option<&'static str> {
        let stays_down = |run: &Harm| run.downtimes.iter().any(|wait| matches!(wait, Wait::Longer(_)));
        if self.sample.iter().any(|run| !run.details.never_joined.is_empty()) {
            Some("A host never joined.")
        } else if !moments::has_limits(self.variant) && self.sample.iter().all(stays_down) {
            Some("In each run, something was still down at the end.")
        } else {
            None
        }
    }
}

/// Figures without a unit in their name are shares of the sample.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Point {
    /// The settings of the storage that have followed the value, as `--set` takes them.
    pub wait: Option<String>,
    pub standing: Standing,
    /// The ruling of the gate on the same settings and seeds.
    gate: Option<CampaignVerdict>,
    pub(super) gate_runs: u64,
    /// Why it is not tested, or unsafe.
    pub(super) reason: Option<String>,
    pub(super) runs: usize,
    pub(super) bad_runs: usize,
    #[serde(skip)]
    pub badness: Option<Badness>,
    /// Whether no run of the sample shows that badness.
    #[serde(skip)]
    pub(super) is_gate_worse: bool,
    /// What happened in the gate's failed run.
    pub(super) failure: Option<String>,
    pub(super) split_brains: Estimate,
    /// Without those that the file allows by `kills_allowed_on`.
    kills: Estimate,
    resets: Estimate,
    /// On the same hosts as `kills`.
    pub(super) io_errors: Estimate,
    #[serde(skip_serializing_if = "Option::is_none")]
    lesser_violations: Option<Estimate>,
    /// The median.
    downtime_seconds: Estimate,
    pub(super) downtime_seconds_max: f64,
    /// The calculated wait for the lease of a dead host. `None`: it has no end.
    pub failover_seconds: Option<Estimate>,
    /// The command that reproduces the worst bad run.
    pub again: Option<String>,
    /// Whether the simulated release cannot have these settings.
    #[serde(skip)]
    pub needs_newer_sanlock: bool,
}

impl Point {
    /// `column` has the figures of the sample, and the hazards that speak against the point.
    pub fn new(runs: PointRuns<'_>, column: &Column) -> Point {
        let hazard = column.hazards.first().map(|it| it.words());
        let PointRuns { variant, sample, gate, .. } = runs;
        let judgement = gate.cloned().unwrap_or_default();
        let unfenced = column.cannot_fence.then_some("With these settings, fencing switches no host off.");
        let doubt = column.not_tested.first().map(String::as_str).or(runs.doubt()).or(unfenced);
        let mut gaps = judgement.gaps.clone();
        gaps.doubts.extend(doubt.map(|doubt| (doubt.to_owned(), 0)));
        let of_sample = runs.bad_runs().map(|(badness, _)| badness).min();
        let (standing, reason) = match (verdict_of(judgement.ruling_with(of_sample.is_some(), &gaps)), hazard) {
            (CampaignVerdict::Violated, _) => (Standing::Bad, None),
            (CampaignVerdict::Holds, None) => (Standing::Good, None),
            (CampaignVerdict::Holds, Some(hazard)) => (Standing::Unsafe, Some(format!("No run failed, but {hazard}."))),
            _ => {
                let of_gate = || gaps.first().map(|gap| format!("The gate cannot decide: {gap}."));
                (Standing::NotTested, doubt.map(str::to_owned).or_else(of_gate))
            }
        };
        let allowed = variant.forbidden().kills_allowed_on;
        let downtimes = sample.iter().flat_map(|run| &run.downtimes).map(|(Wait::Over(it) | Wait::Longer(it))| *it);
        let none = Estimate { value: 0.0, low: 0.0, high: Some(0.0), is_lower_bound: false };
        Point {
            wait: None,
            standing,
            gate: gate.map(|it| verdict_of(it.ruling_of_gate())),
            gate_runs: judgement.runs,
            reason,
            runs: sample.len(),
            bad_runs: runs.bad_runs().count(),
            badness: runs.badness(),
            is_gate_worse: runs.badness() != of_sample,
            failure: judgement.failure.map(|failure| failure.what),
            split_brains: Estimate::share(sample, Harm::has_split_brain),
            kills: Estimate::share(sample, |run| has_kill(run, variant)),
            resets: Estimate::share(sample, |run| run.resets > 0),
            io_errors: Estimate::share(sample, |run| {
                run.details.failed_writes.iter().any(|it| !allowed.contains(it.host))
            }),
            lesser_violations: column.lesser_violations,
            downtime_seconds: column.downtime_median_seconds.unwrap_or(none),
            downtime_seconds_max: downtimes.max().unwrap_or(0) as f64 / 1e6,
            failover_seconds: None,
            again: None,
            needs_newer_sanlock: false,
        }
    }

    /// Whether the gate misses a failure that the file lists, and so is red although no run fails.
    pub fn lacks_expected(&self) -> bool {
        self.gate == Some(CampaignVerdict::Undecided)
    }

    /// Neighbours that are equal in this share a row of the short table.
    pub(super) fn kind(&self) -> impl PartialEq {
        let harms = [self.split_brains, self.kills, self.resets].map(|it| it.value > 0.0);
        (self.standing, self.bad_runs == self.runs, harms, self.bad_runs == 0 && self.io_errors.value > 0.0)
    }
}

/// One measure over all points.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Curve {
    /// The key in JSON and CSV.
    pub(super) key: &'static str,
    /// The title of its column.
    pub(super) name: &'static str,
    /// The title of its plot.
    pub title: &'static str,
    /// If not, it is in seconds.
    pub is_share: bool,
    pub of: fn(&Point) -> Option<Estimate>,
}

const fn share(
    key: &'static str,
    name: &'static str,
    title: &'static str,
    of: fn(&Point) -> Option<Estimate>,
) -> Curve {
    Curve { key, name, title, is_share: true, of }
}

pub(super) const CURVES: [Curve; 6] = [
    share("split_brains", "split brain", "Runs with a split brain", |point| Some(point.split_brains)),
    share("kills", "kill", "Runs in which a VM or another user of a lease is killed", |point| Some(point.kills)),
    share("resets", "reset", "Runs in which the watchdog resets a host", |point| Some(point.resets)),
    share("io_errors", "I/O error", "Runs in which a write fails, which pauses a VM", |point| Some(point.io_errors)),
    Curve {
        key: "downtime_seconds",
        name: "downtime",
        title: "Median downtime in this scenario",
        is_share: false,
        of: |point| Some(point.downtime_seconds),
    },
    Curve {
        key: "failover_seconds",
        name: "failover",
        title: "Failover time: the wait until a dead host's leases are free (calculated)",
        is_share: false,
        of: |point| point.failover_seconds,
    },
];
