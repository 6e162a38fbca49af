//! Turns a path that the model checker has found into an ordinary trace. The checker's state spaces are small and
//! simplified. To carry out the actions of its path in the simulator's full world confirms the violation, and gives a
//! run that can be replayed and explained like any other.

use crate::file::check::CheckPlan;
use crate::run::case::Case;
use crate::run::panics::quietly;
use crate::run::simulate::Verdict;
use crate::trace::record::{Detail, Recorder};
use crate::trace::replay::{Replayed, replay_and_record};
use crate::trace::{Claim, Trace};
use model::checker::plan::Plan;
use model::checker::search::Path;
use model::checker::{Finding, FollowError, Searched, Space};
use model::{Limits, Sink, World};
use std::sync::Arc;

/// Follows a path of a state space in the simulator's world, and records a trace. `sink` receives all events.
///
/// # Errors
///
/// If the world cannot follow the path, or shows no violation at its end.
pub fn follow<S: Space>(
    space: &S,
    path: &Path<S>,
    case: &Case<'_>,
    sink: &mut dyn Sink,
) -> Result<(Replayed, Trace), FollowError> {
    let mut world = World::new(Arc::new(case.setup.clone()), case.limits)
        .with_registered_requests(case.scenario.extras().asks_on_registered);
    let mut nobody = ();
    let mut recorder = Recorder::new(&case.setup, Detail::Binding, &mut nobody);
    // An assertion of the engine ends this pass. The replay below shows whether it is the one at the end of the path.
    if let Ok(followed) = quietly(|| space.follow(&path.start, &path.actions, &mut world, &mut recorder)) {
        followed?;
    }
    // This pass may have continued after the violation, and it has recorded only the actions. The replay adds the rest.
    let holds = Verdict::Holds;
    // The replay ignores the verdict, the digest and the count of actions in this head.
    let mut choices = Trace::head(case, &holds, 0, 0);
    choices.lines = recorder.into_lines(Vec::new(), &holds);
    let (replayed, trace) = replay_and_record(&choices, case, sink);
    if replayed.verdict.holds() {
        let why = "the simulator came to the end of the path and found nothing wrong".to_owned();
        return Err(FollowError { step: path.actions.len(), why });
    }
    Ok((replayed, trace))
}

/// How many states the search for other paths visits.
const STATES: usize = 200_000;
/// How many other paths are tried.
const WAYS: usize = 60;

/// A path to a violation, and the result of following it in the simulator's world.
pub struct Followed<S: Space> {
    /// The given path, or another one to the same violation, which may be a few steps longer.
    pub path: Path<S>,
    /// The replay and its trace, or the reason why the world cannot follow the given path.
    pub walked: Result<(Replayed, Trace), FollowError>,
}

/// Follows a path to a violation in the simulator's world. If the world cannot follow it, tries other paths to a
/// violation of the same invariant. A state space contains less information about time than the world. So of several
/// paths that are equal in the state space, the world may be able to follow only some.
pub fn follow_to<S: Searched>(space: &S, path: &Path<S>, case: &Case<'_>, sink: &mut dyn Sink) -> Followed<S> {
    // A torn write of a state space damages its block, and the world allows damage only beyond the fault model. A path
    // without such a write stays within it.
    let tears = matches!(&case.scenario.check, Some(CheckPlan { plan: Plan::Ballots(plan), .. }) if plan.torn_blocks);
    let beyond = tears.then(|| Case { limits: Limits::BEYOND, ..case.clone() });
    // If the world fails an assertion, it cannot follow this path.
    let try_in = |path: &Path<S>, case: &Case<'_>| match quietly(|| follow(space, path, case, &mut ())) {
        Ok(walked) => walked.map(|(_, trace)| trace.verdict),
        Err(why) => Err(FollowError { step: path.actions.len(), why }),
    };
    // Returns the verdict of the world, and the case in which it has followed the path.
    let try_out = |path: &Path<S>| match (try_in(path, case), &beyond) {
        (Err(_), Some(beyond)) => try_in(path, beyond).map(|verdict| (verdict, beyond)),
        (walked, _) => walked.map(|verdict| (verdict, case)),
    };
    let (chosen, case) = match try_out(path) {
        Ok((_, case)) => (path.clone(), case),
        Err(error) => {
            // Look for another path with the same finding. If there is none, report the error of the given path.
            let Some(finding) = path.end(space).and_then(|end| space.finding(&end)) else {
                return Followed { path: path.clone(), walked: Err(error) };
            };
            let wanted = match finding {
                Finding::Violated(property) => Claim::Violated(property),
                Finding::Panicked => Claim::Asserted,
            };
            let mut found = None;
            space.other_paths(finding, STATES, WAYS, &mut |other| {
                let followed = try_out(other).ok().filter(|(verdict, _)| *verdict == wanted);
                found = followed.map(|(_, case)| (other.clone(), case));
                found.is_some()
            });
            let Some(found) = found else { return Followed { path: path.clone(), walked: Err(error) } };
            found
        }
    };
    // The trials had no sink, so follow the chosen path once more.
    let walked = follow(space, &chosen, case, sink);
    Followed { path: chosen, walked }
}
