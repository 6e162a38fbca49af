//! Presents the path to a violation: as a trace if the simulator can follow it, and otherwise in words.

use super::search::{SearchOptions, Subject};
use super::spaces::{AnySpace, with_space};
use model::checker::allowance::{Allowance, Need};
use model::checker::plan::Plan;
use model::checker::search::Path;
use model::checker::timed::Timed;
use model::checker::{Finding, FollowError, Searched as Whole, Space};
use reports::story::Story;
use reports::weak_points;
use scenarios::acceptance::with_fixes;
use scenarios::{Case, Followed, Trace, follow_to};
use std::collections::BTreeSet;

/// The path to a violation.
pub struct Counterexample {
    /// The number of steps in the state space.
    pub steps: usize,
    /// Whether no shorter path exists.
    pub shortest: bool,
    pub form: PathForm,
    /// What its steps need beyond the allowance of the search.
    pub(super) needs: BTreeSet<Need>,
    /// See `fixes_of_libvirt`.
    pub closed_by: Vec<&'static str>,
}

impl Counterexample {
    /// For a violation that the simulator has found.
    pub(super) fn of_run(trace: Trace) -> Counterexample {
        let steps = trace.actions as usize;
        Counterexample {
            steps,
            shortest: false,
            form: PathForm::Trace(Box::new(trace)),
            needs: BTreeSet::new(),
            closed_by: Vec::new(),
        }
    }
}

/// The forms in which a path can be presented.
pub enum PathForm {
    /// As an ordinary trace.
    Trace(Box<Trace>),
    /// Step by step in words, because the simulator cannot follow the path: each step, the last state, and the
    /// simulator's reason.
    Words { steps: Vec<String>, end: String, why: FollowError },
}

/// Follows the path to a violation in the simulator. Returns it as a trace, or as steps in words if the simulator
/// cannot follow it.
pub(super) fn counterexample<S: Whole>(space: &S, path: &Path<S>, case: &Case<'_>, shortest: bool) -> Counterexample {
    let mut story = Story::new(&case.setup);
    let Followed { path: taken, walked } = follow_to(space, path, case, &mut story);
    // The simulator may have followed another path to the same violation, which may be longer.
    let shortest = shortest && taken.actions.len() == path.actions.len();
    let (path, steps) = (&taken, taken.actions.len());
    let form = match walked {
        Ok((replayed, mut trace)) => {
            trace.story = story.lines(&replayed.verdict);
            PathForm::Trace(Box::new(trace))
        }
        Err(why) => {
            let (steps, end) = path_in_words(space, path);
            PathForm::Words { steps, end, why }
        }
    };
    Counterexample { steps, shortest, form, needs: BTreeSet::new(), closed_by: Vec::new() }
}

/// Repeats a path of a world with long ticks in the same world with its true timeouts. `None`: there is no such world, or
/// no such path was found in it.
pub(super) fn in_seconds(
    scaled: &Timed,
    path: &Path<Timed>,
    subject: &Subject<'_>,
    options: &SearchOptions,
) -> Option<Counterexample> {
    let scenario = options.in_seconds.as_deref().filter(|_| subject.plan.tick > 1)?;
    // A lesser violation may come first there, within what was one tick.
    let only = match scaled.finding(&path.end(scaled)?)? {
        Finding::Violated(property) => Some(property),
        Finding::Panicked => subject.only,
    };
    let exact = Subject { scenario, plan: scenario.check.as_ref()?, only, ..*subject };
    let within = |allowance| {
        let found = with_space(&exact, allowance, |space, case| {
            let AnySpace::Timed(space) = space else { return None };
            let path = space.retimed(scaled, path, subject.plan.tick)?;
            let needs = options.allowance.map(|allowance| needs(&*space, &path, &allowance)).unwrap_or_default();
            Some(Counterexample { needs, ..counterexample(&*space, &path, case, false) })
        });
        found.ok()?.filter(|found| matches!(found.form, PathForm::Trace(_)))
    };
    // The ticks have rounded the allowance up, and the path may need that.
    let found = options.confinement().and_then(|allowance| within(Some(allowance))).or_else(|| within(None))?;
    Some(Counterexample { steps: path.actions.len(), ..found })
}

/// Returns the fixes of libvirt without which a path is impossible. A trace cannot show that, because libvirt decides
/// which actions are chosen.
pub(super) fn fixes_of_libvirt(space: &Timed, path: &Path<Timed>, subject: &Subject<'_>) -> Vec<&'static str> {
    let (Plan::Machines(_), Some(start)) = (subject.plan.plan, space.initial().iter().position(|it| *it == path.start))
    else {
        return Vec::new();
    };
    let finding = path.end(space).and_then(|end| space.finding(&end));
    let is_open = |fixes: &[&'static str]| {
        let scenario = &with_fixes(subject.scenario, fixes);
        with_space(&Subject { scenario, ..*subject }, None, |fixed, _| {
            let AnySpace::Timed(fixed) = fixed else { return true };
            let mut actions = path.actions.iter();
            let end = actions.try_fold(fixed.initial()[start], |state, action| {
                let mut possible = Vec::new();
                fixed.actions(&state, &mut possible);
                possible.contains(action).then(|| fixed.next(&state, *action))?
            });
            end.and_then(|end| fixed.finding(&end)) == finding
        })
        .unwrap_or(true)
    };
    let of_libvirt = weak_points::all().filter(|point| point.program() == "libvirt").map(|point| point.behaviour);
    of_libvirt.filter(|fix| !is_open(&[fix]) && is_open(&[])).collect()
}

pub(super) fn needs<S: Space>(space: &S, path: &Path<S>, allowance: &Allowance) -> BTreeSet<Need> {
    let mut needs = BTreeSet::new();
    path.actions.iter().try_fold(path.start, |state, action| {
        needs.extend(space.excess(&state, *action, allowance));
        space.next(&state, *action)
    });
    needs
}

/// Walks a path in the state space. Returns the description of each step, and that of the last state.
pub(crate) fn path_in_words<S: Space>(space: &S, path: &Path<S>) -> (Vec<String>, String) {
    let mut state = path.start;
    let mut steps = Vec::with_capacity(path.actions.len());
    for action in &path.actions {
        steps.push(space.describe_action(&state, *action));
        let Some(next) = space.next(&state, *action) else { break };
        state = next;
    }
    (steps, space.describe_state(&state))
}
