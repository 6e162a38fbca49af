//! The one way to ask for the runs of a campaign. They are made on several threads, and merged in the order of the seeds.
//!
//! The result does not depend on the number of threads. The threads begin the seeds in order and finish each seed that
//! they have begun. So when a campaign ends, it has run all seeds from the first one to some last one. Only
//! [`Study::go_on`] stops seeds before their end. A campaign that counts violations then leaves out all later seeds, too.

use crate::generate::generated_like;
use crate::study::campaign::{Campaign, SAMPLED_ONE_IN, Summary, SummaryBuilder, Unrepeatable};
use crate::study::guided::run_expedition;
use crate::trace::bisect::first_divergence;
use model::excuse::Excused;
use model::{Instant, Sink};
use scenario_file::acceptance::Acceptance;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::outcome::Verdict;
use scenario_run::report::RunReport;
use scenario_run::request::RunRequest;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc;

/// Returns whether a running seed may continue. The arguments are the seed and the simulated time that it has reached.
pub type GoOn<'a> = &'a (dyn Fn(u64, Instant) -> bool + Sync);

/// A campaign to run, and how.
#[derive(Clone, Copy)]
#[must_use]
pub struct Study<'a> {
    campaign: &'a Campaign<'a>,
    is_generated: bool,
    is_guided: bool,
    is_past_expected: bool,
    past: Option<Acceptance>,
    may_begin: &'a (dyn Fn() -> bool + Sync),
    go_on: GoOn<'a>,
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StudyReport {
    pub summary: Summary,
    pub excused: Excused,
}

/// The report of a seed, and how a second run of it differed.
type SeedResult = (RunReport, Option<Unrepeatable>);

impl<'a> Study<'a> {
    pub fn of(campaign: &'a Campaign<'a>) -> Study<'a> {
        Study {
            campaign,
            is_generated: false,
            is_guided: false,
            is_past_expected: false,
            past: None,
            may_begin: &|| true,
            go_on: &|_, _| true,
        }
    }

    /// Lets each seed run the scenario that it draws. The campaign's own is then only their template: see
    /// [`generated_like`].
    pub fn generated(self, is_generated: bool) -> Study<'a> {
        Study { is_generated, ..self }
    }

    /// Lets each seed stand for one expedition of a guided search, whose outcome has a [`Guidance`](crate::Guidance). A
    /// violation that the scenario expects does not end the search, unless the cases want that property.
    pub fn guided(self, is_guided: bool) -> Study<'a> {
        Study { is_guided, ..self }
    }

    /// Lets no violation that the scenario accepts end the campaign, or hide one that it does not. A seed with such a
    /// violation is run again, up to the first that is not accepted.
    pub fn past_expected(self, is_past_expected: bool) -> Study<'a> {
        Study { is_past_expected, ..self }
    }

    /// Lets the runs of a guided search go past what `acceptance` accepts, whatever the scenario expects.
    pub fn guided_past(self, acceptance: Option<Acceptance>) -> Study<'a> {
        Study { past: acceptance, ..self }
    }

    /// Begins no further seed after `may_begin` has returned false.
    pub fn may_begin(self, may_begin: &'a (dyn Fn() -> bool + Sync)) -> Study<'a> {
        Study { may_begin, ..self }
    }

    pub fn go_on(self, go_on: GoOn<'a>) -> Study<'a> {
        Study { go_on, ..self }
    }

    /// Runs the seeds. `each` receives their reports in order.
    pub fn run(self, each: &mut dyn FnMut(&RunReport)) -> StudyReport {
        let (seeds, jobs) = (&self.campaign.seeds, self.campaign.jobs.max(1));
        let (next_seed, is_over) = (AtomicU64::new(seeds.start), AtomicBool::new(false));
        let work = |sender: mpsc::SyncSender<_>| {
            while !is_over.load(Ordering::Relaxed) && (self.may_begin)() {
                let take = |seed| (seed < seeds.end).then(|| seed + 1);
                #[allow(deprecated, reason = "Rust 1.88 lacks its new name, `try_update`")]
                let Ok(seed) = next_seed.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take) else { break };
                if sender.send((seed, self.run_seed(seed, &mut ()))).is_err() {
                    break;
                }
            }
        };
        let (mut builder, mut excused) = (SummaryBuilder::new(self.campaign), Excused::default());
        std::thread::scope(|scope| {
            // The channel has a limit, so that the threads cannot get far ahead of a slow `each`.
            let (sender, receiver) = mpsc::sync_channel(4 * jobs);
            for _ in 0..jobs {
                let sender = sender.clone();
                scope.spawn(|| work(sender));
            }
            // The loop below ends when the last sender is gone.
            drop(sender);

            // Reports arrive in any order. Each waits until all earlier seeds are merged.
            let (mut waiting, mut seed_to_merge) = (BTreeMap::new(), seeds.start);
            for (seed, result) in receiver {
                waiting.insert(seed, result);
                while let Some(result) = waiting.remove(&seed_to_merge) {
                    self.merge(seed_to_merge, result, &mut builder, &mut excused, each);
                    is_over.store(builder.is_over, Ordering::Relaxed);
                    seed_to_merge += 1;
                }
            }
        });
        StudyReport { summary: builder.finish(), excused }
    }

    /// Runs only the first seed, and passes its events to `sink`. Returns its report, and a summary of that one run.
    pub fn first_seed(self, sink: &mut dyn Sink) -> (RunReport, Summary) {
        let (report, unrepeatable) = self.run_seed(self.campaign.seeds.start, sink);
        let mut builder = SummaryBuilder::new(self.campaign);
        builder.is_over = self.campaign.stop_at_violation && report.ends_campaign();
        builder.add(report.outcome.seed, report.outcome.clone(), unrepeatable);
        (report, builder.finish())
    }

    fn merge(
        &self,
        seed: u64,
        (report, unrepeatable): SeedResult,
        builder: &mut SummaryBuilder,
        excused: &mut Excused,
        each: &mut dyn FnMut(&RunReport),
    ) {
        // Seeds after the one that has ended the campaign are dropped, so that the number of threads does not matter.
        if builder.is_over {
            return;
        }
        // Counts end before the first stopped seed, so that the parts of a campaign add up.
        let outcome = &report.outcome;
        if !self.campaign.stop_at_violation && (outcome.stopped || builder.summary.stopped.is_some()) {
            builder.summary.stopped.get_or_insert((seed, Instant(outcome.micros)));
            return;
        }
        // The finished runs of an expedition count even if it was stopped.
        if !outcome.stopped || outcome.guidance.is_some() {
            each(&report);
        }
        excused.add(&report.excused);
        builder.is_over = self.campaign.stop_at_violation && report.ends_campaign();
        builder.add(seed, report.outcome, unrepeatable);
    }

    fn scenario_of(&self, seed: u64) -> Cow<'a, Scenario> {
        match self.is_generated {
            true => Cow::Owned(generated_like(self.campaign.scenario, seed)),
            false => Cow::Borrowed(self.campaign.scenario),
        }
    }

    fn run_seed(&self, seed: u64, sink: &mut dyn Sink) -> SeedResult {
        let (mut report, unrepeatable) = if self.is_guided {
            let mut excused = Excused::default();
            let own = Some(Acceptance::of(self.campaign.scenario, self.campaign.profile));
            let past = self.past.or(own.filter(|own| self.is_past_expected && own.is_strict));
            let scenario_of = |seed| self.scenario_of(seed);
            let outcome = run_expedition(self.campaign, seed, &scenario_of, past, &mut excused, self.go_on);
            (RunReport::of_expedition(outcome, excused), None)
        } else {
            self.run_plain_seed(&self.scenario_of(seed), seed, sink)
        };
        // No author expects a fault of a generated scenario to happen, so one that does not is no gap in the test.
        if self.is_generated {
            for (fault, times) in report.outcome.fired.iter() {
                report.outcome.enabled.set(fault, times > 0);
            }
        }
        (report, unrepeatable)
    }

    /// One seed in [`SAMPLED_ONE_IN`] is run a second time, to check that runs are repeatable.
    fn run_plain_seed(&self, scenario: &Scenario, seed: u64, sink: &mut dyn Sink) -> SeedResult {
        // Each run makes its case again. So the comparison also finds a `prepare` that does not always make the same
        // change.
        let make_case = || self.campaign.case(scenario, seed);
        let go_on = |at| (self.go_on)(seed, at);
        let report = RunRequest::of(&make_case()).sink(sink).go_on(go_on).run();
        // A run that was stopped cannot be compared, and counts as agreeing.
        let agrees = !seed.is_multiple_of(SAMPLED_ONE_IN) || report.outcome.stopped || {
            let again = RunRequest::of(&make_case()).go_on(go_on).run().outcome;
            again.stopped || again.digest == report.outcome.digest
        };
        let unrepeatable = (!agrees).then(|| {
            let first_divergence = first_divergence(&make_case().setup, &mut |_, watch| {
                RunRequest::of(&make_case()).sink(watch).run();
            });
            Unrepeatable { seed, first_divergence }
        });
        (if self.is_past_expected { self.look_past_expected(make_case(), report) } else { report }, unrepeatable)
    }

    /// See [`Study::past_expected`]. `first` is the report of the case, up to its first violation.
    fn look_past_expected(&self, case: Case<'_>, mut first: RunReport) -> RunReport {
        let acceptance = Acceptance::of(case.scenario, case.profile);
        if !matches!(&first.outcome.verdict, Verdict::Violated(it) if acceptance.accepts(it.symptom, &[])) {
            return first;
        }
        let mut whole = RunRequest::of(&case).past(acceptance).go_on(|at| (self.go_on)(case.seed, at)).run();
        if !whole.is_expected || whole.outcome.stopped {
            return whole;
        }
        // The result names the first violation. All that was tested or measured is of the whole run.
        (first.outcome.happened, first.outcome.fired) = (whole.outcome.happened, whole.outcome.fired);
        whole.outcome = first.outcome;
        whole
    }
}
