//! Lets a run go past the violations that an [`Acceptance`] accepts.

use crate::actors::Simulation;
use crate::case::Case;
use crate::checked::Checked;
use crate::outcome::{Culprit, Verdict};
use crate::outlook;
use crate::tape::Observer;
use model::World;
use model::history::Property;
use scenario_file::acceptance::Acceptance;
use scenario_file::faults::Fault;
use scenario_file::route::Route;

impl<'a> Simulation<'a> {
    /// Lets the run go past the violations that `acceptance` accepts. If it has no other, the first is its verdict.
    pub fn past(mut self, acceptance: Option<Acceptance>) -> Simulation<'a> {
        self.passed.acceptance = acceptance.or(self.passed.acceptance);
        self
    }

    #[cold]
    pub(crate) fn judge_new_violations(&mut self) {
        let scenario = self.case.scenario;
        for violation in &self.world.history().violations()[self.passed.judged..] {
            if Checked::of(self.case).contains(violation.property) {
                if !self.passed.take(violation, self.actions) {
                    self.verdict = Some(Verdict::Violated(violation.clone()));
                    return;
                }
                // After two accepted owners, only harm, a user's invariant or a missing fault could still count.
                let is_missing = |(fault, on): (Fault, Option<_>)| on.is_some() && self.fired.get(fault) == 0;
                let lacks_fault = self.happened.contains(&false) || self.case.faults.on.iter().any(is_missing);
                let may_do_harm = scenario.limits_harm() || !scenario.vms.is_empty() || !scenario.lvm.is_empty();
                let is_watched = scenario_file::origin::invariants(scenario).is_some();
                if violation.property == Property::Exclusion && !may_do_harm && !is_watched && !lacks_fault {
                    self.verdict.get_or_insert(Verdict::Holds);
                }
            }
            self.passed.judged += 1;
        }
    }

    /// Whether the run has violations, and all of them are accepted. An assertion of the engine may follow from those,
    /// and counts only if it has kept limits on harm from being tested.
    pub fn has_only_accepted(&self) -> bool {
        let is_consequence = |it: &Verdict| it.culprit() == Some(Culprit::Daemon) && !self.case.scenario.limits_harm();
        !self.passed.violations.is_empty() && self.verdict.as_ref().is_none_or(|it| it.holds() || is_consequence(it))
    }
}

/// Returns what a run that wants I-UP goes past. It shows harm that its file does not accept, if it has any, and
/// otherwise its first harm.
pub(crate) fn acceptance_for_harm(case: &Case<'_>, route: Option<&Route>) -> Option<Acceptance> {
    let has_other_harm = |acceptance: &Acceptance| {
        let mut trial = Simulation::schedule_first(case, route, Observer(None)).past(Some(*acceptance));
        trial.run_until(outlook::ACTIONS_MAX);
        matches!(trial.verdict, Some(Verdict::Violated(_)))
    };
    let acceptance = (case.wanted == Some(Property::Up)).then(|| Acceptance::of(case.scenario, case.profile));
    acceptance.filter(|it| it.record.harm.is_some()).filter(has_other_harm)
}

/// Returns the invariants that were violated before the invariant in the verdict, or all violated invariants if the
/// verdict is no violation. A run goes on after other violations if it looks for one particular invariant
/// (`Case::wanted`).
pub(crate) fn earlier_violations(verdict: &Verdict, world: &World, checked: Checked) -> Vec<Property> {
    let violated = world.history().violations().iter().map(|violation| violation.property);
    let earlier =
        violated.take_while(|property| !matches!(verdict, Verdict::Violated(last) if last.property == *property));
    earlier.filter(|property| !checked.only_counts(*property)).collect()
}
