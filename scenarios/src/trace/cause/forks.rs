//! Finds the flaws that act shortly before a violation, and that it needs.
//!
//! The run is kept up to a *fork*, and then continued many times with new random choices. A fix takes effect at the fork,
//! so it cannot reshuffle what came before. The continuations without a fix are the control: they are reshuffled, too,
//! and the violation must still return in them.

use super::flaws::{Changed, Flaw, preventing};
use super::series::{Effort, Leaving, SURE, Series};
use super::{Blame, Proof, Runs};
use crate::trace::Trace;
use model::history::Property;
use scenario_run::actors::Simulation;
use scenario_run::request::SLICE;
use std::sync::Arc;

/// The last fork lies so many actions before the violation. Each earlier one lies half as far again.
const DISTANCE_MIN: u64 = 6;
const DISTANCE_MAX: u64 = 4_000;
/// A continuation has twice the actions that the run needed, and so many more. So a fix that only delays is no cure.
const SPARE_ACTIONS: u64 = 250;
/// A fork is worth a test if so many of so many continuations have the violation.
const PROBE: (u64, u64) = (3, 30);
/// How many forks are tested.
const TESTED_MAX: usize = 3;
/// The most continuations from one fork, with the usual effort. They are much shorter than seeds.
const RUNS_MAX: u64 = 200;
/// So many actions are about one ballot of two hosts.
const RACE_ACTIONS: u64 = 40;

struct Fork<'a> {
    run: Simulation<'a>,
    head: &'a Trace,
    effort: Effort<'a>,
}

impl Fork<'_> {
    /// Returns the continuations with these fixes. The first one keeps the random streams of the run.
    fn continuations(&self, fixed: &[Flaw]) -> Series<'_> {
        let setup = Arc::new(Changed::by_fixing(fixed, self.head).case(self.head).setup);
        let actions = 2 * self.distance() + SPARE_ACTIONS;
        Series::new(0, self.effort, move |number, allowance| {
            let mut copy = self.run.reshuffled(number as u32);
            copy.world.adopt(Arc::clone(&setup));
            copy.run_until(self.run.actions + actions);
            // An assertion may fail because of the sudden fix. That is no cure, either.
            allowance.spend(copy.actions - self.run.actions).then(|| copy.verdict.is_some_and(|it| !it.holds()))
        })
        .up_to(RUNS_MAX * self.effort.factor)
    }

    fn distance(&self) -> u64 {
        self.head.actions.saturating_sub(self.run.actions)
    }

    /// Whether the run itself goes another way with these fixes, and so misses its violation.
    fn is_changed_by(&self, fixed: &[Flaw]) -> bool {
        self.continuations(fixed).has_harm(0) == Some(false)
    }

    /// Tests a fix from the first step after this fork in which it acts. A rare choice, such as a request to convert, may
    /// meet the flaw in the very step that draws it. No fork before that step is likely, and none after it helps.
    fn proof_from_first_effect(&self, flaw: Flaw) -> Option<Proof> {
        let [mut plain, mut fixed] = [0, 1].map(|_| Fork { run: self.run.clone(), ..*self });
        fixed.run.world.adopt(Arc::new(Changed::by_fixing(&[flaw], self.head).case(self.head).setup));
        while plain.run.digest() == fixed.run.digest() && plain.run.verdict.is_none() {
            [&mut plain.run, &mut fixed.run].into_iter().for_each(|run| run.run_until(run.actions + 1));
        }
        let (mut control, mut with_fix) = (plain.continuations(&[]), fixed.continuations(&[flaw]));
        let is_cure =
            control.has_at_least(PROBE.0, PROBE.1) && with_fix.is_better_than(&mut control, SURE, Leaving::Nothing);
        is_cure.then(|| Proof::new(Runs::From(plain.run.now), control.count_beside(&mut with_fix, 0)))
    }

    /// Returns the flaws that act after this fork, and have a proof. `None`: there is none.
    fn blame(&self, flaws: &[Flaw], mut proof_of: impl FnMut(Flaw) -> Option<Proof>) -> Option<Blame> {
        let acting = preventing(flaws, &|fixed| !self.is_changed_by(fixed)).into_iter();
        let (flaws, proofs): (Vec<_>, Vec<_>) = acting.filter_map(|flaw| Some((flaw, proof_of(flaw)?))).unzip();
        Some(Blame { flaws, proof: Some(*proofs.first()?), sufficient: Vec::new() })
    }
}

/// A fork after which the violation is likely, with its continuations without a fix.
type Likely<'a, 'b> = (&'b Fork<'a>, Series<'b>);

/// Tests a fix at the first of these forks. A fix that only spoils a race at the last moment does not help from there.
/// From so early, some continuations may reach the violation by another way, so a later fork may show that none is left.
fn proof_of(flaw: Flaw, forks: &mut [Likely<'_, '_>]) -> Option<Proof> {
    for (index, (fork, control)) in forks.iter_mut().enumerate() {
        fork.is_changed_by(&[flaw]).then_some(())?;
        let mut fixed = fork.continuations(&[flaw]);
        if fixed.is_better_than(control, SURE, Leaving::Nothing) {
            return Some(Proof::new(Runs::From(fork.run.now), control.count_beside(&mut fixed, 0)));
        }
        (index > 0 || fixed.is_better_than(control, SURE, Leaving::AQuarter)).then_some(())?;
    }
    None
}

/// Returns the flaws that the violation needs after the earliest fork that has such. If their fixes may only have spoilt
/// a race, they must also pass `is_confirmed`. `None`: there are none.
pub(super) fn blame(
    head: &Trace,
    flaws: &[Flaw],
    effort: Effort<'_>,
    is_confirmed: &dyn Fn(&[Flaw]) -> bool,
) -> Option<Blame> {
    let (unchanged, mut no_sink) = (Changed::by_fixing(&[], head), ());
    let case = unchanged.case(head);
    let forks = forks_of(Simulation::new(&case, &mut no_sink), head, effort)?;
    let (mut likely, mut unlikely) = (Vec::new(), Vec::new());
    for fork in forks.iter().rev() {
        let mut control = fork.continuations(&[]);
        match control.has_at_least(PROBE.0, PROBE.1 * effort.factor) {
            true => likely.insert(0, (fork, control)),
            false => unlikely.push(fork),
        }
        if unlikely.len() == 2 {
            break;
        }
    }
    while likely.first_mut().is_some_and(|(_, control)| !control.has_at_least(SURE.into(), RUNS_MAX * effort.factor)) {
        unlikely.insert(0, likely.remove(0).0);
    }
    let found = (0..likely.len().min(TESTED_MAX)).find_map(|index| {
        let fork = likely[index].0;
        let blame = fork.blame(flaws, |flaw| proof_of(flaw, &mut likely[index..]))?;
        // If some of them need no help, the others may only have hastened the violation.
        if blame.flaws.len() > 1
            && let Some(enough) =
                fork.blame(&blame.flaws, |flaw| is_confirmed(&[flaw]).then(|| proof_of(flaw, &mut likely[index..]))?)
        {
            return Some(Some(enough));
        }
        Some((index == 0 && fork.distance() >= RACE_ACTIONS || is_confirmed(&blame.flaws)).then_some(blame))
    });
    found.flatten().or_else(|| {
        let fork = unlikely.first()?;
        fork.blame(flaws, |flaw| fork.proof_from_first_effect(flaw).filter(|_| is_confirmed(&[flaw])))
    })
}

/// Makes the run of a trace, and returns its forks in order. `None`: it was interrupted, or has gone another way.
fn forks_of<'a>(mut run: Simulation<'a>, head: &'a Trace, effort: Effort<'a>) -> Option<Vec<Fork<'a>>> {
    if head.property_under_test() == Some(Property::Exclusion) && head.route.is_plain() {
        run.world.check_only_exclusion();
    }
    let distances = std::iter::successors(Some(DISTANCE_MIN), |distance| Some(distance * 3 / 2));
    let distances = distances.take_while(|distance| *distance < head.actions.min(DISTANCE_MAX)).collect::<Vec<_>>();
    let mut forks = Vec::new();
    for after in distances.into_iter().rev().map(|distance| head.actions - distance) {
        while run.verdict.is_none() && run.actions < after {
            (effort.go_on)().then_some(())?;
            run.run_until(after.min(run.actions + SLICE));
        }
        if run.verdict.is_none() && run.actions < head.actions {
            forks.push(Fork { run: run.clone(), head, effort });
        }
    }
    run.run_until(head.actions + 1);
    (run.digest() == head.digest).then_some(forks)
}
