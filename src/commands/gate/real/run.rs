//! Makes one run with the build under test, compares it with the baseline's run, and decides which of its failures are
//! known. These are its violated properties, and a crash.
//!
//! The *reference* is the baseline, or without one the engine with the profile of the build's release. A failure is
//! known if the reference has one with the same [`Verdict::signature`], in the same seed or with the same faults and
//! requests.

use super::conduct::Conduct;
use super::known_crash::known_crash;
use super::plan::{Seed, name_of_run};
use super::{Baseline, CRASH, RealGate};
use crate::commands::gate::review::cache::Remembered;
use crate::commands::gate::review::finding::{Finding, Standing, fingerprint};
use crate::terminal::interrupt::{self, Interrupts};
use harness::internal::budget::Budget;
use lease_core::api::Request;
use model::excuse::Excused;
use model::external::External;
use model::history::{Property, Symptom};
use model::{Event, Instant};
use scenarios::{Case, Outcome, ProfileName, Scenario, Verdict, WholeRun};
use sim_disk::Ending;
use std::sync::Arc;

/// How long after the answer to a conversion its violation may show, in microseconds.
const AFTER_CONVERSION: u64 = 10_000_000;
/// How long after a failed read of a value a client may be handed that value, in microseconds.
const AFTER_FAILED_READ: u64 = 1_000_000;

const KNOWN_CRASH: &str = "The build has crashed in a way that fits a known bug of sanlock";

pub(super) struct JudgedRun {
    pub(super) scenario: Arc<Scenario>,
    /// Its verdict is the first failure that is not known, or else the first known one.
    pub(super) outcome: Outcome,
    pub(super) excused: Excused,
    /// Whether that verdict is a failure that is not known.
    pub(super) is_new: bool,
    /// Whether that verdict is a crash that fits a known bug. It counts as new unless its finding is accepted.
    pub(super) ends_in_known_crash: bool,
    /// Says how a second run of the seed differed, if it did.
    pub(super) unrepeatable: Option<String>,
}

struct Observed {
    run: WholeRun,
    conduct: Conduct,
}

impl Observed {
    /// Runs a case to its end. `None`: the user has interrupted it.
    fn of(case: &Case<'_>) -> Option<Observed> {
        Observed::within(case, Budget::start(None))
    }

    /// Runs a case to its end. `None`: an interrupt or the budget has stopped it.
    fn within(case: &Case<'_>, budget: Budget) -> Option<Observed> {
        let run = WholeRun::of(case, &|| budget.may_go_on(&Interrupts));
        (!run.outcome.stopped).then(|| Observed { conduct: Conduct::of(&run.events, &case.setup), run })
    }

    fn remembered(&self) -> Remembered {
        Remembered { conduct: self.conduct.fingerprint(), failures: signatures(&self.run) }
    }
}

fn signatures(run: &WholeRun) -> Vec<String> {
    run.failures.iter().map(Verdict::signature).collect()
}

/// Returns the scenario with other programs. `None`: with the engine.
fn with_programs(scenario: &Scenario, external: Option<External>) -> Scenario {
    Scenario { external, ..scenario.clone() }
}

impl Baseline {
    /// Returns what the baseline does in a case, and its conduct if it had to run. It runs unless the cache says that
    /// it does the same as the build did (`own`). `None`: the user has interrupted it.
    fn result(&self, case: &Case<'_>, own: &Remembered) -> Option<(Remembered, Option<Conduct>)> {
        if let Some(same) = self.cache.get(&case.scenario.text, case.seed).filter(|stored| stored == own) {
            return Some((same, None));
        }
        let observed = Observed::of(case)?;
        let remembered = observed.remembered();
        self.cache.put(&case.scenario.text, case.seed, &remembered);
        Some((remembered, Some(observed.conduct)))
    }
}

impl RealGate {
    /// Makes a run and judges it. The finding is its comparison with the baseline, or a crash that no verdict shows.
    /// `None`: an interrupt or the budget has stopped it.
    pub(super) fn judge_run(&self, planned: &Seed, budget: Budget) -> Option<(JudgedRun, Finding)> {
        let (scenario, seed) = (&*planned.scenario, planned.seed);
        let profile = self.plan.profile_in(scenario);
        let case = Case { blind: self.options.blind, ..Case::new(scenario, profile, seed) };
        let own = Observed::within(&case, budget)?;
        let remembered = own.remembered();
        // The next run replaces this report.
        let crash_report = own.run.failures.iter().find_map(|failure| match failure {
            Verdict::Asserted { what, .. } => real::Sanlock::crash_report(what),
            _ => None,
        });
        let again = if planned.is_repeated { Some(Observed::of(&case)?) } else { None };
        let unrepeatable = again.filter(|again| again.run.outcome.digest != own.run.outcome.digest).map(|again| {
            let first = again.conduct.lines().into_iter().zip(own.conduct.lines()).find(|(one, other)| one != other);
            let place = first.map_or(String::new(), |(one, other)| format!(": \"{one}\" instead of \"{other}\""));
            format!("seed {seed} diverged when it was rerun{place}")
        });

        // Ask the reference. A baseline that lacks a setting of the scenario leaves that to the engine.
        let of_baseline = self
            .baseline
            .as_ref()
            .map(|baseline| (baseline, with_programs(scenario, Some(baseline.programs.external()))));
        let of_baseline = of_baseline.filter(|(_, scenario)| Case::new(scenario, profile, seed).lacks().is_none());
        let (baseline, reference) = of_baseline.unzip();
        let reference = reference.unwrap_or_else(|| with_programs(scenario, None));
        let reference = Case::new(&reference, profile, seed);
        let (expected, conduct) = match baseline {
            Some(baseline) => baseline.result(&reference, &remembered)?,
            None if own.run.failures.is_empty() => (remembered.clone(), None),
            None => (Remembered { failures: Observed::of(&reference)?.remembered().failures, ..remembered }, None),
        };
        let is_known = |index: usize, failure: &Verdict| {
            expected.failures.contains(&failure.signature())
                || baseline.is_none()
                    && (index > 0 && comes_from_conversion(failure, &own.run)
                        || comes_from_failed_read(failure, &own.run)
                        || is_witnessed(failure, reference.scenario, profile))
                || own.run.fails_alike(failure, &reference)
        };
        let new = own
            .run
            .failures
            .iter()
            .enumerate()
            .position(|(index, failure)| failure.is_own_failure() || !is_known(index, failure));

        let name = name_of_run(scenario, seed);
        let mut finding = Finding {
            command: self.command(&name, Some(scenario)),
            name,
            standing: Standing::Passed,
            headline: if baseline.is_some() { "The run matches the baseline's" } else { "The run has ended" }
                .to_owned(),
            details: Vec::new(),
            transcript: own.conduct.lines(),
            aftermath: Vec::new(),
            fingerprints: [expected.conduct, remembered.conduct],
        };
        let mut outcome = own.run.outcome.clone();
        let crash = new.and_then(|new| Crash::of(&own.run, new, &case));
        if let Some(crash) = &crash {
            crash.describe(&mut finding, crash_report);
        } else if let Some(difference) = conduct.and_then(|conduct| own.conduct.difference_from(&conduct)) {
            finding.aftermath = finding.transcript.split_off(difference.lines);
            (finding.standing, finding.headline) = (Standing::Review, difference.headline);
            finding.details = difference.details;
        }
        let new = new.filter(|_| crash.is_none());
        if let Some(new) = new {
            let earlier = own.run.failures[..new].iter().filter_map(|failure| Property::from_id(failure.property()?));
            (outcome.verdict, outcome.passed) = (own.run.failures[new].clone(), earlier.collect());
        }
        let scenario = Arc::clone(&planned.scenario);
        let ends_in_known_crash = crash.is_some_and(|crash| crash.is_first);
        let (excused, is_new) = (own.run.excused, new.is_some());
        Some((JudgedRun { scenario, outcome, excused, is_new, ends_in_known_crash, unrepeatable }, finding))
    }
}

/// A new crash that needs a finding of its own. It fits a known bug, or it follows a known violation, at which
/// `simulate` would end.
struct Crash<'a> {
    at: Instant,
    what: &'a str,
    bug: Option<&'static str>,
    /// Whether it is the first failure of its run.
    is_first: bool,
}

impl<'a> Crash<'a> {
    /// Takes the index of the run's first new failure.
    fn of(run: &'a WholeRun, new: usize, case: &Case<'_>) -> Option<Crash<'a>> {
        let failure @ Verdict::Asserted { at, what } = &run.failures[new] else { return None };
        let crash = Crash { at: *at, what, bug: known_crash(what, *at, run, case), is_first: new == 0 };
        (!failure.is_own_failure() && (!crash.is_first || crash.bug.is_some())).then_some(crash)
    }

    fn describe(&self, finding: &mut Finding, report: Option<String>) {
        let (standing, headline, remark) = match self.bug {
            Some(bug) => (
                Standing::KnownCrash,
                KNOWN_CRASH,
                format!("{bug}. If that is the cause, add --accepted FILE --accept to the command below"),
            ),
            None => (Standing::Broken, CRASH, "It followed a known violation".to_owned()),
        };
        (finding.standing, finding.headline) = (standing, headline.to_owned());
        finding.details = vec![self.what.to_owned(), format!("That was at {} s. {remark}.", self.at)];
        finding.details.extend(report);
        let first_line = self.what.lines().next().unwrap_or_default();
        finding.fingerprints[1] = fingerprint([&finding.fingerprints[1].to_le_bytes(), first_line.as_bytes()]);
    }
}

/// Whether a failure has the symptom of the weak point that its scenario is about. The engine runs its witness here.
fn is_witnessed(failure: &Verdict, of_engine: &Scenario, profile: ProfileName) -> bool {
    let shown = |seed| signatures(&WholeRun::of(&Case::new(of_engine, profile, seed), &interrupt::may_go_on));
    let witnesses = of_engine.expected(profile).witnesses().iter();
    let mut seeds = witnesses
        .filter(|witness| Some(witness.property.id()) == failure.property())
        .filter_map(|witness| witness.seed);
    seeds.any(|seed| shown(seed).contains(&failure.signature()))
}

/// Whether a failure is one that 3.8.5 has when several clients of a host use a lease and one converts it (the weak
/// point `local_holders`). That is a race of threads, which the engine cannot repeat late in a busy run. A scenario
/// has no witness for it there, because witnesses show only the first violation of a run.
fn comes_from_conversion(failure: &Verdict, run: &WholeRun) -> bool {
    use Symptom::{RequestRefusedWithoutReason, TwoOwnersOnOneHost, UntrueAnswer};
    let Verdict::Violated(violation) = failure else { return false };
    let is_conversion = |(at, event): &(Instant, Event)| {
        matches!(event, Event::Told { host, request: Request::Convert { .. }, .. } if violation.hosts.contains(host))
            && (*at..=at.after_micros(AFTER_CONVERSION)).contains(&violation.at)
    };
    matches!(violation.symptom, TwoOwnersOnOneHost | UntrueAnswer | RequestRefusedWithoutReason)
        && run.events.iter().any(is_conversion)
}

/// Whether a wrong value comes from a read that has failed on that host just before. 3.8.5 grants the lease although it
/// could not read the value, and hands out whatever its buffer contained. The engine has no such buffer.
fn comes_from_failed_read(failure: &Verdict, run: &WholeRun) -> bool {
    let Verdict::Violated(violation) = failure else { return false };
    let has_failed = |(at, event): &(Instant, Event)| {
        matches!(event, Event::Completed { host, ending, .. } if violation.hosts.contains(host) && *ending != Ending::Done)
            && (*at..=at.after_micros(AFTER_FAILED_READ)).contains(&violation.at)
    };
    violation.symptom == Symptom::WrongValueRead && run.events.iter().any(has_failed)
}
