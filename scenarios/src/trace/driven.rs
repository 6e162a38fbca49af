//! Records a run that a user's test drives. Its seed does not contain the orders of the test, so only its actions repeat it.

use crate::trace::record::{Detail, MarkInserter, Recorder};
use crate::trace::replay::replay_and_record;
use crate::trace::{Line, Trace};
use scenario_file::origin::with_invariants;
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::driver::Driver;
use scenario_run::outcome::{Verdict, needs_seed};
use scenario_run::user_failure;
use std::cell::RefCell;
use std::rc::Rc;

pub struct DrivenRun<'a> {
    pub driver: Driver<'a>,
    case: &'a Case<'a>,
    lines: Rc<RefCell<Vec<Line>>>,
}

/// Begins the run of a case, and passes it to `test`.
pub fn drive<R>(case: &Case<'_>, test: impl FnOnce(DrivenRun<'_>) -> R) -> R {
    let mut no_sink = ();
    let mut recorder = Recorder::new(&case.setup, Detail::Binding, &mut no_sink);
    let lines = recorder.lines();
    test(DrivenRun { driver: Driver::new(Simulation::new(case, &mut recorder)), case, lines })
}

impl DrivenRun<'_> {
    /// Returns the run so far as a trace with this verdict. No invariant of the user is called for that.
    pub fn trace(&self, verdict: &Verdict) -> Trace {
        let run = self.driver.run();
        // No replay could find this, so the trace states it as it states a failed test.
        let verdict = &match needs_seed(verdict) && self.driver.has_orders() {
            true => {
                Verdict::Asserted { at: run.now, what: user_failure::of_test(&format!("has led to this: {verdict}")) }
            }
            false => verdict.clone(),
        };
        let mut bare = Trace::head(self.case, verdict, run.digest(), run.actions);
        bare.scenario = with_invariants(bare.scenario, None);
        let (mut inserter, mut lines) = (MarkInserter::default(), Vec::new());
        inserter.marks.extend(&run.marks);
        let mut take = |line| {
            lines.push(line);
            true
        };
        for line in self.lines.borrow().iter() {
            inserter.pass_on(line.clone(), &mut take);
        }
        inserter.finish(verdict, &mut take);
        bare.lines = lines;
        replay_and_record(&bare, &bare.case(), &mut ()).1
    }
}
