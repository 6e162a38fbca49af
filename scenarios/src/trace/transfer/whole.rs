//! A *whole run* goes on after its violations, so that a known one hides no later one. It keeps its events. So another
//! daemon can be given the same choices, and the run need not be made a second time for that.

use super::{RunLog, Step, closest_run};
use crate::trace::Claim;
use model::excuse::Excused;
use model::{Event, Instant, Sink};
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::marks::{Mark, PlacedMark};
use scenario_run::request::SLICE;
use scenario_run::simulate::{Outcome, Verdict};

/// A run that no violation has ended.
#[derive(Clone, Debug)]
pub struct WholeRun {
    /// The counts and the digest of the whole run. Its verdict is the first of `failures`.
    pub outcome: Outcome,
    /// The first violation of each property, in order of time, and last the failed assertion that ended the run.
    pub failures: Vec<Verdict>,
    pub events: Vec<(Instant, Event)>,
    pub excused: Excused,
    marks: Vec<PlacedMark>,
}

/// Keeps all events.
struct Events(Vec<(Instant, Event)>);

impl Sink for Events {
    fn event(&mut self, at: Instant, event: &Event) {
        self.0.push((at, event.clone()));
    }
}

impl WholeRun {
    /// Runs a case to its end, or while `go_on` returns true.
    pub fn of(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> WholeRun {
        let mut events = Events(Vec::new());
        let mut simulation = Simulation::new(case, &mut events);
        simulation.actors.past_violations = true;
        while simulation.verdict.is_none() && go_on() {
            simulation.run_until(simulation.actions + SLICE);
        }
        let violations = simulation.world.history().violations();
        let mut failures = violations.iter().cloned().map(Verdict::Violated).collect::<Vec<_>>();
        let marks = std::mem::take(&mut simulation.marks);
        let excused = simulation.world.history().excused().clone();
        let mut outcome = simulation.outcome();
        // The history knows neither of a failed assertion nor of a recovery that took too long.
        if !outcome.verdict.holds() && failures.iter().all(|it| it.property() != outcome.verdict.property()) {
            failures.push(outcome.verdict.clone());
        }
        (outcome.verdict, outcome.passed) = (failures.first().cloned().unwrap_or(Verdict::Holds), Vec::new());
        WholeRun { outcome, failures, events: events.0, excused, marks }
    }

    /// Gives the choices that led to `failure` to the daemons of `other`, a case of the same scenario and seed. Returns
    /// whether they then fail with the same [`Verdict::signature`].
    pub fn fails_alike(&self, failure: &Verdict, other: &Case<'_>) -> bool {
        let (at, wanted) = match failure {
            Verdict::Violated(violation) => (violation.at, Some(violation.property)),
            Verdict::Asserted { at, .. } => (*at, None),
            Verdict::Holds => return false,
        };
        let is_alike = |verdict: &Verdict| verdict.signature() == failure.signature();
        closest_run(&self.log_until(at), &Case { wanted, ..other.clone() }, Claim::of(failure), &is_alike, &|| true).0
    }

    /// Returns the steps of the run up to and including the time `end`.
    fn log_until(&self, end: Instant) -> RunLog {
        let (mut log, mut choices) = (RunLog::default(), 0);
        let mut marks = self.marks.iter().filter(|placed| placed.at <= end).peekable();
        let step = |placed: &PlacedMark| (placed.at, Step::Mark(placed.mark));
        for (at, event) in self.events.iter().take_while(|(at, _)| *at <= end) {
            if matches!(event, Event::Chosen(_) | Event::AtRest) {
                log.steps.extend(std::iter::from_fn(|| marks.next_if(|placed| placed.after <= choices)).map(step));
            }
            match event {
                Event::Chosen(_) => choices += 1,
                Event::AtRest => log.steps.push((*at, Step::Mark(Mark::Rest))),
                _ => {}
            }
            log.event(*at, event);
        }
        log.steps.extend(marks.map(step));
        log
    }
}
