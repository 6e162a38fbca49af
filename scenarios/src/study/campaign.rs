//! Campaigns: many seeds of one scenario, and the sum of their results.

use crate::study::waits::Waits;
use crate::trace::bisect::Divergence;
use lease_core::api::Coverage;
use model::Instant;
use model::history::Counts;
use scenario_file::faults::{Fired, PerFault};
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::simulate::Outcome;
use std::collections::BTreeMap;
use std::ops::Range;

/// The seeds to run, and how.
#[derive(Clone)]
pub struct Campaign<'a> {
    pub scenario: &'a Scenario,
    pub profile: ProfileName,
    /// The seeds. The end may be far away if something else ends the campaign.
    pub seeds: Range<u64>,
    /// The number of threads.
    pub jobs: usize,
    /// Whether the first violation ends the campaign.
    pub stop_at_violation: bool,
    /// Changes each case before it runs: adds a mutant (a deliberate bug), or replaces a behaviour of the profile.
    pub prepare: Option<&'a (dyn Fn(&mut Case<'_>) + Sync)>,
}

impl Campaign<'_> {
    /// Returns the prepared case of a seed.
    pub(super) fn case<'s>(&self, scenario: &'s Scenario, seed: u64) -> Case<'s> {
        let mut case = Case::new(scenario, self.profile, seed);
        if let Some(prepare) = self.prepare {
            prepare(&mut case);
        }
        case
    }
}

/// One seed in this many is run twice, and both runs must agree.
pub const SAMPLED_ONE_IN: u64 = 64;

/// A seed whose two runs differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unrepeatable {
    pub seed: u64,
    /// The first difference between the two runs.
    pub first_divergence: Divergence,
}

/// How many violating runs a summary keeps. The first violation of each invariant is kept even beyond that.
const KEPT: usize = 32;

/// The result of a campaign.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Summary {
    pub scenario: String,
    pub profile: ProfileName,
    /// How many seeds were run to their end, counted from the first seed of the campaign.
    pub seeds: u64,
    /// The first seed that was stopped before its end, and the simulated time that it had reached. The counts of seeds
    /// omit that seed. The sums of actions, times and events include it, unless the campaign counts violations.
    pub stopped: Option<(u64, Instant)>,
    /// Whether all requested seeds were run, or the first violation ended the campaign as requested.
    pub complete: bool,
    /// The sum of the digests of all runs. It does not depend on their order.
    pub digest: u64,
    /// How many seeds violated each invariant. Only the violation that ended a run counts.
    pub violating: BTreeMap<&'static str, u64>,
    /// The first runs with a violation, in the order of the seeds.
    pub violations: Vec<Outcome>,
    /// The first seed whose two runs differ.
    pub nondeterministic: Option<Unrepeatable>,
    /// How many actions the world carried out in all runs.
    pub actions: u64,
    /// The simulated time, in microseconds.
    pub micros: u64,
    /// The sum of the times that each host was up, in microseconds.
    pub host_micros: u64,
    /// How often each kind of event happened in all runs.
    pub counts: Counts,
    /// How many seeds had a takeover.
    pub with_takeover: u64,
    /// How many seeds had a rejoin.
    pub with_rejoin: u64,
    /// The times from the loss of an owner to the next owner.
    pub next_owner: Waits,
    /// How many client processes received SIGTERM or SIGKILL from a daemon.
    pub killed: u64,
    /// How often each fault happened.
    pub fired: Fired,
    /// In how many seeds each fault was enabled. If a fault was enabled but never happened, it was not tested.
    pub enabled: PerFault<u64>,
    /// In how many seeds each event of the script happened.
    pub happened: Vec<u64>,
    /// In how many seeds each coverage mark (a noted path in the engine) was reached, in the order of
    /// [`Coverage::ALL`].
    pub coverage: [u64; Coverage::ALL.len()],
}

impl Summary {
    /// Sums up runs that the caller has made.
    #[doc(hidden)]
    pub fn of(scenario: &Scenario, profile: ProfileName, outcomes: impl ExactSizeIterator<Item = Outcome>) -> Summary {
        let seeds = 0..outcomes.len() as u64;
        let campaign = Campaign { scenario, profile, seeds, jobs: 1, stop_at_violation: false, prepare: None };
        let mut builder = SummaryBuilder::new(&campaign);
        outcomes.for_each(|outcome| builder.add(outcome.seed, outcome, None));
        builder.finish()
    }

    /// Returns what the run of `seed`, whose digest is `digest`, adds to the digest of a campaign.
    pub fn digest_of(seed: u64, digest: u64) -> u64 {
        // These are the constants of SplitMix64. Mixing in the seed makes the sum change if two seeds swap their runs.
        let mut mixed = digest ^ seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        mixed = (mixed ^ mixed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
}

/// A summary to which more outcomes can be added.
pub(super) struct SummaryBuilder {
    pub(super) summary: Summary,
    /// Whether a violation has ended it.
    pub(super) is_over: bool,
    /// How many seeds the campaign was asked to run.
    wanted: u64,
}

impl SummaryBuilder {
    /// Begins the summary of a campaign in which no seed has run yet.
    pub(super) fn new(campaign: &Campaign<'_>) -> SummaryBuilder {
        SummaryBuilder {
            summary: Summary {
                scenario: campaign.scenario.name.clone(),
                profile: campaign.profile,
                seeds: 0,
                stopped: None,
                complete: false,
                digest: 0,
                violating: BTreeMap::new(),
                violations: Vec::new(),
                nondeterministic: None,
                actions: 0,
                micros: 0,
                host_micros: 0,
                counts: Counts::default(),
                with_takeover: 0,
                with_rejoin: 0,
                next_owner: Waits::default(),
                killed: 0,
                fired: Fired::NONE,
                enabled: PerFault::all(0),
                happened: vec![0; campaign.scenario.script.len()],
                coverage: [0; Coverage::ALL.len()],
            },
            is_over: false,
            wanted: campaign.seeds.end.saturating_sub(campaign.seeds.start),
        }
    }

    /// Adds the outcome of the next seed to the summary. `unrepeatable`: how a second run of that seed differed, if it
    /// did. A seed that was stopped adds only to the sums of actions, times and events.
    pub(super) fn add(&mut self, seed: u64, outcome: Outcome, unrepeatable: Option<Unrepeatable>) {
        let summary = &mut self.summary;
        summary.actions += outcome.actions;
        summary.micros += outcome.micros;
        summary.host_micros += outcome.host_micros;
        summary.counts.add(&outcome.counts);
        outcome.losses.iter().for_each(|loss| summary.next_owner.add(loss.wait));
        summary.killed += outcome.killed;
        summary.fired.add(&outcome.fired);
        if !outcome.stopped || outcome.guidance.is_some() {
            for (sum, happened) in summary.happened.iter_mut().zip(&outcome.happened) {
                *sum += u64::from(*happened);
            }
        }
        if outcome.stopped {
            summary.stopped.get_or_insert((seed, Instant(outcome.micros)));
            return;
        }
        summary.seeds += 1;
        summary.digest = summary.digest.wrapping_add(Summary::digest_of(seed, outcome.digest));
        if summary.nondeterministic.is_none() {
            summary.nondeterministic = unrepeatable;
        }
        summary.with_takeover += u64::from(outcome.counts.takeovers > 0);
        summary.with_rejoin += u64::from(outcome.counts.rejoins > 0);
        for (sum, count) in summary.coverage.iter_mut().zip(&outcome.coverage) {
            *sum += u64::from(*count > 0);
        }
        for (fault, on) in outcome.enabled.iter() {
            summary.enabled.set(fault, summary.enabled.get(fault) + u64::from(on));
        }
        if let Some(property) = outcome.verdict.property() {
            let seeds = summary.violating.entry(property).or_default();
            *seeds += 1;
            // The first violation of each invariant is always kept.
            if *seeds == 1 || summary.violations.len() < KEPT {
                summary.violations.push(outcome);
            }
        }
    }

    pub(super) fn finish(mut self) -> Summary {
        self.summary.complete = self.is_over || self.summary.seeds == self.wanted;
        self.summary
    }
}
