//! Campaigns: many seeds of one scenario, run on several threads. The results are merged in the order of the seeds.
//!
//! The result of a campaign does not depend on the number of threads. The threads begin the seeds in order and finish
//! each seed that they have begun. So when a campaign ends, it has run all seeds from the first one to some last one.
//! Only a caller that cannot wait ([`run_campaign_while`]) stops seeds before their end. A campaign that counts
//! violations then leaves out all later seeds, too.

use crate::file::faults::{Fired, PerFault};
use crate::file::profile::ProfileName;
use crate::file::scenario::Scenario;
use crate::run::case::Case;
use crate::run::simulate::{Outcome, run_case, run_while, run_with_harm};
use crate::study::waits::Waits;
use crate::trace::bisect::{Divergence, first_divergence};
use lease_core::api::Coverage;
use model::excuse::Excused;
use model::harm::RunHarm;
use model::history::Counts;
use model::{Instant, Sink};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc;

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

/// Runs a campaign until all seeds are run or `keep_going` returns false. `keep_going` is called before each seed.
/// `each` receives every outcome, in the order of the seeds.
pub fn run_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    // A seed that has begun may always continue.
    run_campaign_while(campaign, keep_going, &|_, _| true, each)
}

/// Returns whether a running seed may continue. The arguments are the seed and the simulated time that it has reached.
pub type GoOn<'a> = &'a (dyn Fn(u64, Instant) -> bool + Sync);

/// Runs a campaign like [`run_campaign`], for callers that cannot wait until a seed ends. `go_on` is called repeatedly
/// during each seed.
pub fn run_campaign_while(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    run_each(campaign, keep_going, &|seed, excused| run_seed(campaign, seed, excused, go_on), &mut |outcome, _| {
        each(outcome)
    })
    .0
}

/// The outcome of a seed, how a second run of it differed, and its harm. An expedition has only an outcome.
pub(super) type SeedResult = (Outcome, Option<Unrepeatable>, Option<RunHarm>);

/// Runs a seed as [`run_seed`] does, and adds its excuses to the second argument.
type RunSeed<'a> = &'a (dyn Fn(u64, &mut Excused) -> SeedResult + Sync);

/// Calls `run` for the seeds of a campaign on its threads, and sums up the outcomes and the excuses in order.
pub(super) fn run_each(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    run: RunSeed<'_>,
    each: &mut dyn FnMut(&Outcome, Option<&RunHarm>),
) -> (Summary, Excused) {
    let run = |seed| {
        let mut excused = Excused::default();
        (run(seed, &mut excused), excused)
    };
    let mut all_excused = Excused::default();
    let next_seed = AtomicU64::new(campaign.seeds.start);
    let enough = AtomicBool::new(false);
    let jobs = campaign.jobs.max(1);
    let mut builder = SummaryBuilder::new(campaign);
    let work = |sender: mpsc::SyncSender<_>| {
        while !enough.load(Ordering::Relaxed) && keep_going() {
            // The threads take the seeds in order, and each thread finishes the seed that it has taken.
            let take = |seed| (seed < campaign.seeds.end).then(|| seed + 1);
            let Ok(seed) = next_seed.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take) else { break };
            if sender.send((seed, run(seed))).is_err() {
                break;
            }
        }
    };
    std::thread::scope(|scope| {
        // The channel has a limit, so that the threads cannot get far ahead of a slow `each`.
        let (sender, receiver) = mpsc::sync_channel(4 * jobs);
        for _ in 0..jobs {
            let sender = sender.clone();
            scope.spawn(|| work(sender));
        }
        // The loop below ends when the last sender is gone.
        drop(sender);

        // Outcomes arrive in any order. Each waits until all earlier seeds are merged.
        let mut waiting = BTreeMap::new();
        let mut seed_to_merge = campaign.seeds.start;
        for (seed, result) in receiver {
            waiting.insert(seed, result);
            while let Some(((outcome, unrepeatable, harm), excused)) = waiting.remove(&seed_to_merge) {
                seed_to_merge += 1;
                // Seeds after the one that has ended the campaign are dropped, so that the number of threads does not
                // matter.
                if builder.is_over {
                    continue;
                }
                // Counts end before the first stopped seed, so that the parts of a campaign add up.
                if !campaign.stop_at_violation && (outcome.stopped || builder.summary.stopped.is_some()) {
                    builder.summary.stopped.get_or_insert((seed_to_merge - 1, Instant(outcome.micros)));
                    continue;
                }
                // The finished runs of an expedition count even if it was stopped.
                if !outcome.stopped || outcome.guidance.is_some() {
                    each(&outcome, harm.as_ref());
                }
                all_excused.add(&excused);
                builder.add(seed_to_merge - 1, outcome, unrepeatable);
                if builder.is_over {
                    enough.store(true, Ordering::Relaxed);
                }
            }
        }
    });
    (builder.finish(), all_excused)
}

/// Runs only the first seed of a campaign, and returns its outcome and a summary of that one run. `sink` receives all
/// its events.
pub fn run_first_seed(campaign: &Campaign<'_>, sink: &mut dyn Sink, go_on: GoOn<'_>) -> (Outcome, Summary) {
    with_summary(campaign, run_seed(campaign, campaign.seeds.start, sink, go_on))
}

/// Returns the outcome of a campaign's only run, and its summary.
pub(super) fn with_summary(campaign: &Campaign<'_>, (outcome, unrepeatable, _): SeedResult) -> (Outcome, Summary) {
    let mut builder = SummaryBuilder::new(campaign);
    builder.add(outcome.seed, outcome.clone(), unrepeatable);
    (outcome, builder.finish())
}

/// Runs one seed. One seed in [`SAMPLED_ONE_IN`] is run a second time, to check that runs are repeatable.
pub(super) fn run_seed(campaign: &Campaign<'_>, seed: u64, sink: &mut dyn Sink, go_on: GoOn<'_>) -> SeedResult {
    // Each run makes its case again. So the comparison also finds a `prepare` that does not always make the same
    // change.
    let make_case = || campaign.case(campaign.scenario, seed);
    let mut go_on = |at| go_on(seed, at);
    let (outcome, harm) = run_with_harm(&make_case(), sink, &mut go_on);
    // A run that was stopped cannot be compared, and counts as agreeing.
    let agrees = !seed.is_multiple_of(SAMPLED_ONE_IN) || outcome.stopped || {
        let again = run_while(&make_case(), &mut (), &mut go_on);
        again.stopped || again.digest == outcome.digest
    };
    let unrepeatable = (!agrees).then(|| {
        let first_divergence = first_divergence(&make_case().setup, &mut |_, watch| {
            run_case(&make_case(), watch);
        });
        Unrepeatable { seed, first_divergence }
    });
    (outcome, unrepeatable, Some(harm))
}

/// A summary to which more outcomes can be added.
struct SummaryBuilder {
    summary: Summary,
    /// Whether the first violation ends the campaign.
    stop_at_violation: bool,
    /// Whether a violation has ended it.
    is_over: bool,
    /// How many seeds the campaign was asked to run.
    wanted: u64,
}

impl SummaryBuilder {
    /// Begins the summary of a campaign in which no seed has run yet.
    fn new(campaign: &Campaign<'_>) -> SummaryBuilder {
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
            stop_at_violation: campaign.stop_at_violation,
            is_over: false,
            wanted: campaign.seeds.end.saturating_sub(campaign.seeds.start),
        }
    }

    /// Adds the outcome of the next seed to the summary. `unrepeatable`: how a second run of that seed differed, if it
    /// did. A seed that was stopped adds only to the sums of actions, times and events.
    fn add(&mut self, seed: u64, outcome: Outcome, unrepeatable: Option<Unrepeatable>) {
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
            self.is_over |= self.stop_at_violation && outcome.ends_campaign();
            let seeds = summary.violating.entry(property).or_default();
            *seeds += 1;
            // The first violation of each invariant is always kept.
            if *seeds == 1 || summary.violations.len() < KEPT {
                summary.violations.push(outcome);
            }
        }
    }

    fn finish(mut self) -> Summary {
        self.summary.complete = self.is_over || self.summary.seeds == self.wanted;
        self.summary
    }
}
