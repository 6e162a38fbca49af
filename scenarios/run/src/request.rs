//! The one way to ask for a run. A new option is a private field and a method here, so it breaks no caller.

use crate::actors::Simulation;
use crate::case::Case;
use crate::outcome::Verdict;
use crate::report::RunReport;
use crate::tape::Observer;
use model::history::Property;
use model::{Instant, Sink};
use scenario_file::acceptance::Acceptance;

/// How many actions run between two questions whether to go on. They take a few milliseconds.
pub const SLICE: u64 = 1_024;

type GoOn<'a> = Box<dyn FnMut(Instant) -> bool + 'a>;

/// A case to run, and how. A failed assertion ends the run and becomes its verdict.
#[must_use]
pub struct RunRequest<'a> {
    case: &'a Case<'a>,
    sink: Option<&'a mut dyn Sink>,
    go_on: GoOn<'a>,
    acceptance: Option<Acceptance>,
}

impl<'a> RunRequest<'a> {
    pub fn of(case: &'a Case<'a>) -> RunRequest<'a> {
        RunRequest { case, sink: None, go_on: Box::new(|_| true), acceptance: None }
    }

    /// Passes all events and remarks to `sink`.
    pub fn sink(self, sink: &'a mut dyn Sink) -> RunRequest<'a> {
        RunRequest { sink: Some(sink), ..self }
    }

    /// Stops the run when `go_on` returns false. It is called every 1,024 actions or so, with the simulated time.
    pub fn go_on(self, go_on: impl FnMut(Instant) -> bool + 'a) -> RunRequest<'a> {
        RunRequest { go_on: Box::new(go_on), ..self }
    }

    /// Goes past the violations that `acceptance` accepts. If the run has no other, its report has the first of them,
    /// and [`RunRequest::verdict`] holds.
    pub fn past(self, acceptance: Acceptance) -> RunRequest<'a> {
        RunRequest { acceptance: Some(acceptance), ..self }
    }

    pub fn run(self) -> RunReport {
        let (mut simulation, mut go_on) = self.begin();
        advance(&mut simulation, &mut go_on);
        simulation.into_report()
    }

    /// Returns only the verdict, or `None` if the run was stopped. This is quicker for a case that wants I-EX, because
    /// no other invariant is then checked.
    pub fn verdict(self) -> Option<Verdict> {
        let case = self.case;
        let (mut simulation, mut go_on) = self.begin();
        if case.wanted == Some(Property::Exclusion) && case.route.is_plain() {
            simulation.world.check_only_exclusion();
        }
        advance(&mut simulation, &mut go_on);
        simulation.verdict
    }

    /// Runs past the violation to see its consequences, and returns the simulated time that the run has reached.
    ///
    /// `actions` and `digest` are those of the run at its violation. Returns `None` if the seed gives another run, as
    /// it does for a trace that was shrunk or edited.
    pub fn past_violation(self, actions: u64, digest: u64) -> Option<Instant> {
        let (mut simulation, mut go_on) = self.begin();
        while simulation.verdict.is_none() && simulation.actions <= actions && go_on(simulation.now) {
            simulation.run_until(simulation.actions + SLICE);
        }
        // Taking the verdict lets the run go on.
        let is_violated = matches!(simulation.verdict.take(), Some(Verdict::Violated(_)));
        if !is_violated || simulation.run_sink.digest.value() != digest {
            return None;
        }
        (simulation.actors.past_violations, simulation.actors.past_duration) = (true, true);
        while simulation.verdict.is_none() && go_on(simulation.now) {
            simulation.run_until(simulation.actions + 1);
        }
        Some(simulation.now)
    }

    fn begin(self) -> (Simulation<'a>, GoOn<'a>) {
        let route = Some(&self.case.route).filter(|route| !route.is_plain());
        (Simulation::start(self.case, route, Observer(self.sink)).past(self.acceptance), self.go_on)
    }
}

fn advance(simulation: &mut Simulation<'_>, go_on: &mut dyn FnMut(Instant) -> bool) {
    while simulation.verdict.is_none() && go_on(simulation.now) {
        simulation.run_until(simulation.actions + SLICE);
    }
}
