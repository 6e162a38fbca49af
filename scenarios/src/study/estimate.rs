//! Estimates the probability of a violation that is too rare for plain seeds, by splitting runs that come near one.
//!
//! The method is RESTART (M. and J. Villén-Altamirano, 1991). The level of a run counts the conditions of a split brain
//! that hold ([`scenario_run::guided::situation`]). Whenever it rises to a level, it is copied, and each copy goes on
//! with new random choices until it falls below that level again. A violation then counts only as one part in so many
//! as there are runs at its level. So the estimate is unbiased for any property and any levels. Good levels only make
//! it more exact.
//!
//! The runs of one seed form a *tree*. Its trunk is the plain run of that seed, and trees are independent of each
//! other, so the interval follows from their differences. No fault is forced: all runs have the scenario's own rates.

use scenario_file::random::RandomStream;
use scenario_file::route::{Branch, Route};
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::guided::situation::DANGER_MAX;
use scenario_run::outcome::Verdict;

/// The number of levels, with level 0.
const LEVELS: usize = DANGER_MAX as usize + 1;
/// The most runs that one becomes at one level.
const COPIES_MAX: f64 = 24.0;
/// Each level gets about this part of the work of the plain runs.
const WORK_OF_A_LEVEL: f64 = 0.5;
/// A level is split only so far that its runs have about so many violations per seed. More would only repeat each other.
const VIOLATIONS_PER_SEED: f64 = 0.1;
/// Copying a run takes about as long as so many actions.
const COPY_ACTIONS: f64 = 30.0;
/// [`Splitting::fit`] tries so many seeds in each of so many rounds.
const PILOT_SEEDS: u64 = 25;
const PILOT_ROUNDS: u64 = 4;

/// How many runs one run becomes when it rises to each level.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Splitting {
    copies: [u32; LEVELS],
}

/// The result of all runs that come from one seed.
#[derive(Clone, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct Tree {
    /// The sum of the weights of its violations. Its mean over all seeds is the probability of a violation per run.
    pub weight: f64,
    /// How many runs it has, with the trunk.
    pub runs: u64,
    /// How many of them have a violation.
    pub violating: u64,
    /// The first of these with a failed assertion, or else the first of all, with the route that leads from the seed to it.
    pub example: Option<(Route, Verdict)>,
    /// The work at each level that a plain run would have had, in actions.
    work: [f64; LEVELS],
}

impl Splitting {
    /// Splits no run, so that each tree is one plain run.
    pub const NONE: Splitting = Splitting { copies: [1; LEVELS] };

    /// Chooses the numbers of copies so that no level gets much more work than another. `case_of` makes the
    /// case of a seed. The seeds that are tried are far from those of campaigns. `None`: `go_on` has returned false.
    pub fn fit<'a>(case_of: &dyn Fn(u64) -> Case<'a>, go_on: &dyn Fn() -> bool) -> Option<Splitting> {
        let (mut splitting, mut work) = (Splitting::NONE, [0.0; LEVELS]);
        let mut weights = 0.0;
        for round in 0..PILOT_ROUNDS {
            for seed in round * PILOT_SEEDS..(round + 1) * PILOT_SEEDS {
                let tree = splitting.grow(&case_of(1 << 62 | seed), go_on)?;
                weights += tree.weight;
                work.iter_mut().zip(tree.work).for_each(|(sum, work)| *sum += work);
            }
            let runs_max = VIOLATIONS_PER_SEED * ((round + 1) * PILOT_SEEDS) as f64 / weights;
            let mut runs = 1.0;
            for level in 1..LEVELS {
                let share = work[level..].iter().sum::<f64>() / work.iter().sum::<f64>();
                // A level that no run has reached yet is rare.
                let wanted = if share > 0.0 { WORK_OF_A_LEVEL / share } else { 4.0 * runs };
                let copies = (wanted.min(runs_max) / runs).clamp(1.0, COPIES_MAX).round();
                splitting.copies[level] = copies as u32;
                runs *= f64::from(splitting.copies[level]);
            }
        }
        Some(splitting)
    }

    /// Runs the tree of a case. `None`: `go_on` has returned false.
    ///
    /// # Panics
    ///
    /// If the case has real programs, because they cannot be copied.
    pub fn grow(self, case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<Tree> {
        assert!(case.scenario.external.is_none(), "only runs of the engine can be split");
        let trunk = Simulation::unobserved(case, &Route::default());
        let dice = RandomStream::new(case.seed, "splitting");
        let mut growth = Growth { splitting: self, dice, tree: Tree::default(), go_on };
        growth.follow(trunk, &Route::default(), 0)?;
        Some(growth.tree)
    }

    fn weight(self, level: usize) -> f64 {
        1.0 / self.copies[..=level].iter().copied().map(f64::from).product::<f64>()
    }
}

/// A tree while it grows.
struct Growth<'a> {
    splitting: Splitting,
    dice: RandomStream,
    tree: Tree,
    go_on: &'a dyn Fn() -> bool,
}

fn level_of(simulation: &Simulation<'_>) -> usize {
    simulation.run_sink.situation.as_ref().map_or(0, |situation| situation.danger(simulation.now).into())
}

impl Growth<'_> {
    /// Follows a run that was copied at the level `lowest`, and all its copies, to their ends.
    fn follow(&mut self, mut simulation: Simulation<'_>, route: &Route, lowest: usize) -> Option<()> {
        self.tree.runs += 1;
        let mut level = lowest;
        loop {
            (self.go_on)().then_some(())?;
            // Copies of a run that was chosen for its violation would have to be lucky twice.
            let reached = if simulation.is_foreseen() { level } else { level_of(&simulation) };
            if reached < lowest {
                return Some(());
            }
            for above in level + 1..=reached {
                self.tree.work[above] += COPY_ACTIONS * self.splitting.weight(above - 1);
                for _ in 1..self.splitting.copies[above] {
                    let branch = Branch { after: simulation.actions, tactic: 0, noise: self.dice.bits32() };
                    self.follow(simulation.branching(branch), &branch.appended_to(route), above)?;
                }
            }
            level = reached;

            let (before, weight) = (simulation.actions, self.splitting.weight(level));
            // The limit only lets `go_on` be asked from time to time.
            simulation.run_watched(u64::MAX, &mut |cx| level_of(cx) == level && cx.actions < before + 10_000);
            self.tree.work[level] += (simulation.actions - before) as f64 * weight;
            match simulation.verdict.take() {
                None => {}
                Some(Verdict::Holds) => return Some(()),
                Some(verdict) => {
                    (self.tree.weight, self.tree.violating) = (self.tree.weight + weight, self.tree.violating + 1);
                    let has_asserted = |verdict: &Verdict| matches!(verdict, Verdict::Asserted { .. });
                    self.tree.example.take_if(|(_, first)| has_asserted(&verdict) && !has_asserted(first));
                    self.tree.example.get_or_insert_with(|| (route.clone(), verdict));
                    return Some(());
                }
            }
        }
    }
}
