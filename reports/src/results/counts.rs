//! The counts of a campaign: how much was simulated, which faults fired, and which coverage marks were reached.
//!
//! Each seed *enables* some kinds of faults, which need not all fire.

use super::CheckResult;
use super::serial::{known_names, rarest_first, waits_map, waits_of};
use lease_core::api::Coverage;
use scenarios::{Outcome, Scenario, Summary, Wait, Waits};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The counts of a campaign.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Counts {
    /// Seeds that were run to their end.
    pub seeds: u64,
    /// Actions that the world has executed.
    pub actions: u64,
    /// Simulated time, in microseconds.
    pub simulated_micros: u64,
    /// Simulated time multiplied by the number of hosts that were up, in microseconds.
    pub host_micros: u64,
    /// How often a client acquired a resource.
    pub grants: u64,
    /// How many of these grants were takeovers: the previous holder, on another host, had died without a release.
    pub takeovers: u64,
    /// How often a host joined a lockspace.
    pub joins: u64,
    /// How many of these joins were by a host that had been in the lockspace before.
    pub rejoins: u64,
    /// Seeds with at least one takeover.
    pub seeds_with_takeover: u64,
    /// Seeds with at least one rejoin.
    pub seeds_with_rejoin: u64,
    /// Client processes to which a daemon has sent SIGTERM or SIGKILL.
    pub clients_killed: u64,
    /// How often a watchdog has reset its host.
    pub resets: u64,
    /// The times from the loss of a resource's owner to its next owner.
    #[serde(serialize_with = "waits_map", deserialize_with = "waits_of")]
    pub next_owner: Waits,
    /// The results of each single seed, if the user has asked for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub each_seed: Vec<OneSeed>,
    /// How often each fault fired. Contains only faults that were enabled in at least one seed.
    #[serde(deserialize_with = "known_names")]
    pub fired: BTreeMap<&'static str, u64>,
    /// In how many seeds each of these faults was enabled.
    #[serde(deserialize_with = "known_names")]
    pub enabled: BTreeMap<&'static str, u64>,
    /// In how many seeds each event of the script happened.
    pub events: Vec<Happened>,
    /// In how many seeds the engine reached each coverage mark. In JSON, the rarest marks come first.
    #[serde(serialize_with = "rarest_first", deserialize_with = "known_names")]
    pub coverage: BTreeMap<&'static str, u64>,
}

impl Counts {
    /// Takes the counts from the summary of a campaign.
    pub fn of(scenario: &Scenario, summary: &Summary) -> Counts {
        // Keep the faults that fired or were enabled, each as `((fault, times fired), (fault, seeds enabled))`.
        let faults = summary.fired.iter().zip(summary.enabled.iter());
        let faults = faults.filter(|((_, times), (_, seeds))| *times > 0 || *seeds > 0).collect::<Vec<_>>();
        let happened = scenario.script.iter().zip(&summary.happened);
        Counts {
            seeds: summary.seeds,
            actions: summary.actions,
            simulated_micros: summary.micros,
            host_micros: summary.host_micros,
            grants: summary.counts.grants,
            takeovers: summary.counts.takeovers,
            joins: summary.counts.joins,
            rejoins: summary.counts.rejoins,
            seeds_with_takeover: summary.with_takeover,
            seeds_with_rejoin: summary.with_rejoin,
            clients_killed: summary.killed,
            resets: summary.counts.resets,
            next_owner: summary.next_owner.clone(),
            each_seed: Vec::new(),
            fired: faults.iter().map(|((fault, times), _)| (fault.id(), *times)).collect(),
            enabled: faults.iter().map(|(_, (fault, seeds))| (fault.id(), *seeds)).collect(),
            events: happened
                .map(|(event, seeds)| Happened { line: event.line, word: event.word.to_owned(), seeds: *seeds })
                .collect(),
            coverage: Coverage::ALL.iter().zip(summary.coverage).map(|(mark, seeds)| (mark.id(), seeds)).collect(),
        }
    }

    /// Adds the counts of other seeds. The sum of `events` has a meaning only if both counts are of one scenario.
    pub fn add(&mut self, others: &Counts) {
        // This names all fields, so that the compiler notices when a new one is missing here.
        let Counts {
            seeds,
            actions,
            simulated_micros,
            host_micros,
            grants,
            takeovers,
            joins,
            rejoins,
            seeds_with_takeover,
            seeds_with_rejoin,
            clients_killed,
            resets,
            next_owner,
            each_seed,
            fired,
            enabled,
            events,
            coverage,
        } = others;
        self.seeds += seeds;
        self.actions += actions;
        self.simulated_micros += simulated_micros;
        self.host_micros += host_micros;
        self.grants += grants;
        self.takeovers += takeovers;
        self.joins += joins;
        self.rejoins += rejoins;
        self.seeds_with_takeover += seeds_with_takeover;
        self.seeds_with_rejoin += seeds_with_rejoin;
        self.clients_killed += clients_killed;
        self.resets += resets;
        self.next_owner.merge(next_owner);
        self.each_seed.extend_from_slice(each_seed);
        // An empty sum takes its list of events from the first counts.
        if self.events.is_empty() {
            self.events = events.iter().map(|event| Happened { seeds: 0, ..event.clone() }).collect();
        }
        for (sum, event) in self.events.iter_mut().zip(events) {
            sum.seeds += event.seeds;
        }
        for (sum, more) in [(&mut self.fired, fired), (&mut self.enabled, enabled), (&mut self.coverage, coverage)] {
            more.iter().for_each(|(name, times)| *sum.entry(name).or_default() += times);
        }
    }

    /// Returns the faults that were enabled and never fired.
    pub fn silent(&self) -> Vec<UnfiredFault> {
        let unfired = self.enabled.iter().filter(|(fault, _)| self.fired.get(*fault).is_none_or(|times| *times == 0));
        unfired.map(|(fault, seeds)| UnfiredFault { fault, seeds: *seeds }).collect()
    }
}

/// The result of one seed.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct OneSeed {
    /// The number of the seed.
    pub seed: u64,
    /// The property that the run violated, if any.
    pub property: Option<String>,
    /// For each owner that was lost and replaced: the seconds until the next owner.
    pub next_owner_after: Vec<f64>,
    /// For each resource without an owner at the end of the run: the seconds since the loss of the last one.
    pub no_owner_for: Vec<f64>,
    /// Client processes to which a daemon has sent SIGTERM or SIGKILL.
    pub clients_killed: u64,
    /// How often a watchdog has reset its host.
    pub resets: u64,
}

impl OneSeed {
    /// Takes the result of a seed from the outcome of its run. A wait for a next owner is `Over` if it ended, and
    /// `Longer` if the run ended first.
    pub fn new(outcome: &Outcome) -> OneSeed {
        let seconds = |micros: u64| micros as f64 / 1e6;
        let losses = || outcome.losses.iter().map(|loss| loss.wait);
        let ended =
            losses().filter_map(|wait| if let Wait::Over(micros) = wait { Some(seconds(micros)) } else { None });
        let unended =
            losses().filter_map(|wait| if let Wait::Longer(micros) = wait { Some(seconds(micros)) } else { None });
        OneSeed {
            seed: outcome.seed,
            property: outcome.verdict.property().map(str::to_owned),
            next_owner_after: ended.collect(),
            no_owner_for: unended.collect(),
            clients_killed: outcome.killed,
            resets: outcome.counts.resets,
        }
    }
}

/// An event of a script, and in how many seeds it happened.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Happened {
    /// The line of the scenario file in which the event begins.
    pub line: usize,
    /// The name of its command, such as `power-loss`.
    pub word: String,
    /// In how many seeds the event happened.
    pub seeds: u64,
}

/// How many seeds must have had a fault enabled before it is significant that the fault never fired. After this many,
/// it fires in fewer than 1 in 20 seeds with 95 % confidence (rule of three). A campaign does not test anything that is
/// so rare.
pub const FAIR_SEEDS: u64 = 60;

/// A fault that was enabled and never fired.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UnfiredFault {
    /// The name of the fault.
    pub fault: &'static str,
    /// In how many seeds the fault was enabled.
    pub seeds: u64,
}

impl fmt::Display for UnfiredFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {} seeds", self.fault, self.seeds)
    }
}

/// Returns the faults that were enabled in at least one campaign and fired in none.
pub fn never_fired(judged: &[CheckResult]) -> Vec<UnfiredFault> {
    total_counts(judged).silent()
}

/// Returns in how many seeds of all campaigns the engine reached each coverage mark, the rarest first.
pub fn coverage_marks(judged: &[CheckResult]) -> Vec<(&'static str, u64)> {
    by_rarity(&total_counts(judged).coverage)
}

fn total_counts(judged: &[CheckResult]) -> Counts {
    let mut all = Counts::default();
    judged.iter().for_each(|judged| all.add(&judged.counts));
    all
}

/// Sorts coverage marks by the number of seeds that reached them, the rarest first.
pub(super) fn by_rarity(coverage: &BTreeMap<&'static str, u64>) -> Vec<(&'static str, u64)> {
    let mut sorted = coverage.iter().map(|(name, seeds)| (*name, *seeds)).collect::<Vec<_>>();
    sorted.sort_by_key(|(name, seeds)| (*seeds, *name));
    sorted
}

/// Returns the faults that never fired as one text, with commas between them.
pub fn list(silent: &[UnfiredFault]) -> String {
    silent.iter().map(UnfiredFault::to_string).collect::<Vec<_>>().join(", ")
}
