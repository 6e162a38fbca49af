//! Leads a run along its route: takes each branch, and begins the faults that the tactic chooses.
//!
//! [`scenario_file::route`] explains branches, and [`crate::guided::tactic`] tactics and occasions.

use crate::actors::Simulation;
use crate::context::{Phase, RandomStreams};
use crate::guided::situation::Occasion;
use crate::guided::tactic::{Frequencies, Steering, Strike, Tactic};
use crate::{hosts, injection};
use model::action::Part;
use scenario_file::faults::{Fault, Trigger};
use scenario_file::route::Branch;

/// Takes the branches that are due, begins the faults for the last entry of the queue, and forgets its occasions.
#[inline]
pub(crate) fn steer(cx: &mut Simulation<'_>) {
    let actions = cx.actions;
    while let Some(branch) = cx.actors.branches.pop_if(|branch| branch.after <= actions) {
        take_branch(cx, branch);
    }
    if cx.run_sink.situation.as_ref().is_some_and(|it| !it.occasions.is_empty()) {
        strike(cx);
        cx.run_sink.situation.iter_mut().for_each(|situation| situation.occasions.clear());
    }
}

/// Takes a branch now: replaces the random streams and the times that they have chosen, and in the phase with faults also the tactic.
fn take_branch(cx: &mut Simulation<'_>, branch: Branch) {
    cx.dice = RandomStreams::new(branch.seed());
    cx.draws.redraw(cx.now, &mut cx.queue, &mut cx.dice.ties);
    if branch.tactic == 0 || cx.phase == Phase::Liveness {
        return;
    }
    let mut tactic = Tactic::of(cx.case, branch);
    (cx.faults, cx.workload) = (tactic.background, tactic.workload);
    let planned = cx.faults.iter().filter_map(|(fault, planned)| Some((fault, planned?)));
    cx.actors.ios.faults = planned.filter(|(fault, _)| fault.trigger() == Trigger::Io).collect();
    injection::schedule_timed_faults(cx);

    // A branch begins where something new has happened, so that is a good moment for a fault.
    let frequencies = cx.steering.take().map_or(Frequencies::NONE, |old| old.frequencies);
    let last = cx.run_sink.situation.as_ref().and_then(|situation| situation.occasions.last().copied());
    let last = last.filter(|_| tactic.dice.one_in(2));
    let due = last.and_then(|occasion| Some((occasion, tactic.draw_strike(cx.case, &occasion, false)?)));
    cx.steering = Some(Box::new(Steering { tactic, frequencies, due: due.into_iter().collect() }));
}

/// Begins the faults that the tactic chooses for the occasions of the last entry of the queue.
fn strike(cx: &mut Simulation<'_>) {
    let (Some(steering), Some(situation)) = (&mut cx.steering, &cx.run_sink.situation) else { return };
    // The I/Os have had their chance when they were issued.
    for occasion in situation.occasions.iter().filter(|occasion| occasion.io.is_none()) {
        if steering.tactic.wants_strike(occasion, &mut steering.frequencies) {
            let strike = steering.tactic.draw_strike(cx.case, occasion, false);
            steering.due.extend(strike.map(|strike| (*occasion, strike)));
        }
    }
    if !steering.due.is_empty() {
        for (occasion, strike) in std::mem::take(&mut steering.due) {
            begin(cx, occasion, strike);
        }
    }
}

/// Begins a timed fault on the host of an occasion. A stall hits the thread or the client that has just acted.
fn begin(cx: &mut Simulation<'_>, occasion: Occasion, Strike { fault, planned }: Strike) {
    let lasts = cx.dice.faults.within(planned.lasts);
    let result = match (fault, occasion.task, occasion.process) {
        (Fault::TaskStall, Some(task), _) => hosts::stall(cx, occasion.host, Part::Task(task), Some(lasts)),
        (Fault::ProcessStop, _, Some(process)) => hosts::stall(cx, occasion.host, Part::Process(process), Some(lasts)),
        _ => injection::inject_into(cx, crate::paths::FaultSource::Chance, fault, occasion.host, lasts),
    };
    if result.is_ok() {
        cx.fired.count(fault);
    }
}
