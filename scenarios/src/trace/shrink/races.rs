//! Shrinks a long race by a new search. Removing one step of such a run changes who wins each later ballot. But some
//! seed of a smaller scenario has the same bug in its first ballots.
//!
//! A run has the *same bug* if it has the same symptom, breaks no further rule, and needs the same flaws.

use super::walk::along_lines;
use super::{MaySpend, NotShrinkable, Shrunk, shrink_keeping};
use crate::generate::smaller::smaller;
use crate::trace::cause::{Changed, Effect, Effort, Flaw, FlawSearch};
use crate::trace::record::record;
use crate::trace::replay::replay;
use crate::trace::{Claim, Replay, Trace};
use model::history::{Property, Symptom};
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::simulate::Verdict;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

/// A run with at most so many actions needs no new search.
pub(super) const SHORT: u64 = 200;
/// Removing steps gets so many actions to show that it is enough.
const QUICK_ACTIONS: u64 = 250_000;
/// The new search ends after so many actions.
const SEARCH_ACTIONS: u64 = 8_000_000;
/// Setting a run up takes as long as so many actions.
const SETUP_ACTIONS: u64 = 60;
/// Each smaller scenario gets so many actions. Its runs are cut after one of these lengths.
const SCENARIO_ACTIONS: u64 = 20_000;
const LENGTHS: [u64; 3] = [250, 400, 700];

/// Whether a run may be a race of clients. Other seeds of a script, a manager or LVM would be as long.
pub(super) fn may_be_race(trace: &Trace) -> bool {
    let scenario = &trace.scenario;
    let has_only_clients = scenario.workload.processes.high > 0 && scenario.vms.is_empty() && scenario.lvm.is_empty();
    let has_seeds = scenario.check.is_none() && scenario.external.is_none() && scenario.incident.is_none();
    let is_violated = matches!(trace.verdict, Claim::Violated(_)) && trace.replay == Replay::ByActions;
    has_only_clients && has_seeds && is_violated
}

/// What another run must share with the original.
struct Bug {
    symptom: Symptom,
    broken: BTreeSet<Property>,
    /// The flaws that the original was shown to need.
    needed: Vec<Flaw>,
    /// Those that it may need.
    suspects: Vec<Flaw>,
    is_of_software: bool,
}

impl Bug {
    /// `None`: the violation shows only after the recovery phase, which no short run reaches.
    fn of(trace: &Trace, effort: Effort<'_>) -> Option<Bug> {
        let walked = along_lines(&trace.binding().collect::<Vec<_>>(), &trace.case());
        let (Verdict::Violated(violation), None) = (&walked.verdict, walked.judged_at()) else { return None };
        let mut search = FlawSearch::new(trace, violation, effort);
        let (blame, suspects) = (search.blame(), search.suspects().to_vec());
        let is_of_software = blame.proof.is_some();
        Some(Bug { symptom: violation.symptom, broken: walked.broken, needed: blame.flaws, suspects, is_of_software })
    }

    /// Returns the run of a case, if it has this bug.
    fn in_case(&self, case: &Case<'_>, effort: Effort<'_>) -> Option<Trace> {
        let (outcome, trace) = record(case);
        let Verdict::Violated(violation) = &outcome.verdict else { return None };
        let broken = along_lines(&trace.binding().collect::<Vec<_>>(), case).broken;
        let has_same_flaws = || {
            let search = FlawSearch::new(&trace, violation, effort);
            let is_cured_by = |changed| search.effect_of(&changed) == Some(Effect::Gone);
            let possible = &[&self.suspects[..], &self.needed].concat();
            self.needed.iter().all(|flaw| is_cured_by(Changed::by_fixing(&[*flaw], &trace)))
                && (!self.is_of_software || is_cured_by(Changed::by_keeping_only(&[], &trace)))
                && (possible.is_empty()
                    || search.effect_of(&Changed::by_keeping_only(possible, &trace)) == Some(Effect::Same))
        };
        (violation.symptom == self.symptom && broken.is_subset(&self.broken) && has_same_flaws()).then_some(trace)
    }
}

/// Shrinks a trace to one with the same bug: by removing steps if that is enough, and otherwise by a new search.
pub(super) fn shrink(trace: &Trace, go_on: MaySpend<'_>) -> Result<Shrunk, NotShrinkable> {
    let (caller, is_stopped) = (RefCell::new(go_on), Cell::new(false));
    let may_spend = |actions| {
        is_stopped.set(is_stopped.get() || !caller.borrow_mut()(actions));
        !is_stopped.get()
    };
    let go_on = || may_spend(0);
    let effort = Effort::usual(&go_on);
    // This comes first, so that the search for the flaws cannot use up a small budget.
    let mut quick = shrink_keeping(trace, &[], QUICK_ACTIONS, &mut &may_spend)?;
    let Some(bug) = Bug::of(trace, effort) else {
        let last = shrink_keeping(&quick.trace, &[], u64::MAX, &mut &may_spend)?;
        let Shrunk { ended_before, actions_before, tried, .. } = quick;
        return Ok(Shrunk { ended_before, actions_before, tried: tried + last.tried, ..last });
    };
    let is_needed = |flaw: &Flaw| {
        replay(&quick.trace, &Changed::by_fixing(&[*flaw], &quick.trace).case(&quick.trace), &mut ()).verdict.holds()
    };
    if !bug.needed.iter().all(is_needed) {
        quick = shrink_keeping(trace, &bug.needed, QUICK_ACTIONS, &mut &may_spend)?;
    }
    if quick.trace.actions <= SHORT {
        return Ok(quick);
    }
    let Shrunk { trace: mut best, ended_before, actions_before, mut tried, .. } = quick;
    let (mut actions, mut seeds) = (0, 0..);
    for (number, length) in (0..).zip(LENGTHS.into_iter().cycle()) {
        if best.actions <= SHORT || actions >= SEARCH_ACTIONS || !go_on() {
            break;
        }
        actions += SETUP_ACTIONS;
        let Some(scenario) = smaller(&trace.scenario, number) else { continue };
        let (begun, mut until) = (actions, actions + SCENARIO_ACTIONS);
        while actions < until && best.actions > SHORT && go_on() {
            let seed = seeds.next().expect("there are enough");
            let case = Case { wanted: trace.wanted, ..Case::new(&scenario, trace.profile, seed).with(trace.mutant) };
            let (symptom, taken) = first_actions(&case, length);
            (actions, tried) = (actions + SETUP_ACTIONS + taken, tried + 1);
            if symptom != Some(bug.symptom) {
                continue;
            }
            // A scenario that shows the symptom is worth more seeds.
            actions += 4 * taken;
            until = (actions + SCENARIO_ACTIONS).min(begun + 10 * SCENARIO_ACTIONS);
            let Some(found) = bug.in_case(&case, effort) else { continue };
            let small = shrink_keeping(&found, &bug.needed, QUICK_ACTIONS, &mut &may_spend)?;
            // A step of a walk takes several times as long as one of the simulator.
            (actions, tried) = (actions + 3 * QUICK_ACTIONS, tried + small.tried);
            if small.trace.actions < best.actions {
                best = small.trace;
            }
        }
    }
    let last = shrink_keeping(&best, &bug.needed, u64::MAX, &mut &may_spend)?;
    Ok(Shrunk { ended_before, actions_before, tried: tried + last.tried, ..last })
}

/// Runs about so many actions of a case. Returns the symptom of its violation, and the actions that it has taken.
fn first_actions(case: &Case<'_>, actions: u64) -> (Option<Symptom>, u64) {
    let mut no_sink = ();
    let mut run = Simulation::new(case, &mut no_sink);
    if case.wanted == Some(Property::Exclusion) {
        run.world.check_only_exclusion();
    }
    run.run_until(actions);
    (if let Some(Verdict::Violated(violation)) = &run.verdict { Some(violation.symptom) } else { None }, run.actions)
}
