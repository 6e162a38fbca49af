//! Decides whether a user's run gets [overtime](crate::overtime) although its file has neither `never` nor
//! `max_downtime`. A copy of the run tries the overtime out. The run itself has it only if the copy shows a split brain
//! or a broken limit on time. So each other run ends at its duration, and keeps its digest and its recovery phase.

use crate::actors::Simulation;
use crate::on_its_way::OnItsWay;
use crate::tape::is_split;
use model::history::Property;
use model::holders::Protected;
use model::{Instant, harm};
use scenario_file::origin::is_own;

/// No caller can stop the copy. So after this many actions, the run itself goes on instead.
pub(crate) const ACTIONS_MAX: u64 = 1_000_000;

/// Whether a run tries its overtime out. An incident ends with its logs. A guided search has many short branches, and
/// a copy of each would cost more than the search.
pub(crate) fn is_wanted(run: &Simulation<'_>) -> bool {
    let (scenario, is_guided) = (run.case.scenario, run.steering.is_some());
    !is_guided && !run.actors.past_duration && scenario.incident.is_none() && is_own(scenario)
}

/// Whether a `copy` of the `run` has met something in its overtime that the run must show.
pub(crate) fn has_news(run: &Simulation<'_>, copy: &Simulation<'_>) -> bool {
    // A run without checks has no violations. It is made to measure a split brain, so one that still lasts counts.
    if run.case.blind && (copy.run_sink.contests > run.run_sink.contests || has_split_brain(run)) {
        return true;
    }
    let new = &copy.world.history().violations()[run.world.history().violations().len()..];
    new.iter().any(|violation| is_about_two_owners(violation.property))
        || has_broken_time_limit(copy) && !has_broken_time_limit(run)
        || !copy.verdict.as_ref().is_some_and(|verdict| verdict.holds())
}

/// I-WD counts because the second owner, or the write that meets it, may come only after the bound of the overtime.
fn is_about_two_owners(property: Property) -> bool {
    property.rule().is_split_brain || property == Property::Deadline
}

fn has_split_brain(run: &Simulation<'_>) -> bool {
    Protected::all_measured(&run.case.setup).any(|it| is_split(run.run_sink.meter.holders(), it))
}

/// Whether `restart_within` or `active_within` is broken, for something that no person has stopped.
fn has_broken_time_limit(run: &Simulation<'_>) -> bool {
    let wanted = || Protected::all_measured(&run.case.setup).filter(|it| !run.run_sink.orders.is_stopped(*it));
    run.world.history().violations().iter().any(|violation| {
        matches!(violation.property, Property::Up | Property::Reactivation)
            && wanted().any(|it| violation.subject == Some(it.into()))
    })
}

/// Returns what is down now, if that may still break its limit on time and nothing has broken such a limit yet.
pub(crate) fn undecided_returns(run: &Simulation<'_>) -> Vec<OnItsWay> {
    if has_broken_time_limit(run) {
        return Vec::new();
    }
    let awaited = harm::awaited_returns(run.world.history(), &run.case.setup).into_iter();
    let is_open = |&(it, by): &(Protected, Instant)| by != Instant::NEVER && !run.run_sink.orders.is_stopped(it);
    awaited.filter(is_open).map(|(it, _)| OnItsWay::Return(it)).collect()
}
