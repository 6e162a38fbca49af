//! The guided search: it keeps the runs that reach new situations, and branches from them.
//!
//! One *expedition* has a fixed amount of work, and depends only on its number. So expeditions take the place of seeds
//! in a campaign, on any number of threads and computers. An expedition begins runs from seeds of its own, each with a
//! tactic ([`scenario_run::guided::tactic`]). For each situation ([`scenario_run::guided::situation`]) it remembers a way
//! that leads there. Most of its runs continue such a way with new choices, and prefer situations that were seldom
//! seen.
//!
//! Guided runs are no sample. They say that a violation can happen, and nothing about how often.

use crate::study::campaign::Campaign;
use model::Instant;
use model::excuse::Excused;
use scenario_file::acceptance::Acceptance;
use scenario_file::random::RandomStream;
use scenario_file::route::{Branch, Route};
use scenario_file::scenario::Scenario;
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::context::Phase;
use scenario_run::guided::situation::{DANGER_MAX, mix};
use scenario_run::outcome::new_guidance;
use scenario_run::outcome::{Outcome, Verdict};
use std::borrow::Cow;
use std::cell::OnceCell;
use std::rc::Rc;

/// The work of an expedition, in actions. It takes about a second.
const WORK: u64 = 1_000_000;
/// The same with real programs, which take some seconds for it.
const REAL_WORK: u64 = 100_000;
/// Preparing a run takes about as long as so many actions.
const RUN_WORK: u64 = 50;
/// This part of the work goes to runs from new seeds. A seed also chooses the hosts, and a new run a new tactic.
const FRESH_PERCENT: u64 = 60;
/// After so many actions of one run, the caller is asked whether it may go on.
const RUN_MAX: u64 = 10_000;
/// One of so many runs from a new seed has no tactic.
const PLAIN_ONE_IN: u64 = 5;
/// A run branches from the best of so many situations that are drawn at random.
const CANDIDATES: u64 = 8;
/// A run from a branch goes on for so many io_timeouts, which is enough for a takeover.
const PATIENCE: u64 = 20;
/// How many seeds belong to each expedition.
const SEEDS: u64 = 10_000;
/// How many situations are told apart. Others share their cells.
const CELLS: usize = 1 << 15;

/// A run that an expedition has made.
struct Way<'a> {
    case: &'a Case<'a>,
    route: Route,
    /// The run just before the last branch of the route. `None`: it must be repeated from its start.
    origin: Option<Rc<Simulation<'a>>>,
}

/// What an expedition knows about one situation.
struct Cell<'a> {
    /// In how many runs it was seen.
    seen: u32,
    /// How many runs were continued from it.
    tried: u32,
    /// A run that leads there, after so many actions.
    way: Rc<Way<'a>>,
    after: u64,
    /// That run at that point, once it was needed.
    copy: Option<Rc<Simulation<'a>>>,
    /// The number of the last run that has seen it.
    last_run: u64,
}

/// The state of an expedition.
struct Expedition<'a> {
    dice: RandomStream,
    past: Option<Acceptance>,
    /// For each hash of a situation, its place in `cells`.
    places: Vec<Option<u16>>,
    cells: Vec<Cell<'a>>,
    /// The places of the cells, by how near they were to a violation when they were first seen.
    by_danger: [Vec<u16>; DANGER_MAX as usize + 3],
    /// The sums over all runs so far.
    total: Option<Outcome>,
    excused: Excused,
    runs: u64,
    /// The actions of all runs, with those that were repeated.
    work: u64,
}

/// Runs the expedition with this number. `scenario_of` returns the scenario of a seed. Runs go past the
/// violations that `past` accepts.
///
/// The outcome has the verdict, the seed and the route of the run that has ended the expedition, or else of the first
/// run with a violation. Its actions, faults and coverage marks are sums over all runs.
pub(super) fn run_expedition<'s>(
    campaign: &Campaign<'_>,
    number: u64,
    scenario_of: &dyn Fn(u64) -> Cow<'s, Scenario>,
    past: Option<Acceptance>,
    excused: &mut Excused,
    go_on: &dyn Fn(u64, Instant) -> bool,
) -> Outcome {
    // Runs borrow their cases, and cases their scenarios, so both need places that never move.
    let scenarios = (0..SEEDS).map(|_| OnceCell::<Box<_>>::new()).collect::<Vec<_>>();
    let cases = (0..SEEDS).map(|_| OnceCell::<Box<_>>::new()).collect::<Vec<_>>();
    let mut seeds = (0..SEEDS).map(|index| {
        let seed = number.wrapping_mul(SEEDS).wrapping_add(index);
        let scenario = scenarios[index as usize].get_or_init(|| Box::new(scenario_of(seed)));
        &**cases[index as usize].get_or_init(|| Box::new(campaign.case(scenario, seed)))
    });
    let work = if campaign.scenario.external.is_some() { REAL_WORK } else { WORK };
    let dice = RandomStream::new(number, "expedition");
    let mut it = Expedition {
        dice,
        past,
        places: vec![None; CELLS],
        cells: Vec::new(),
        by_danger: Default::default(),
        total: None,
        excused: Excused::default(),
        runs: 0,
        work: 0,
    };
    let (mut fresh_work, mut found, mut stopped) = (0, None, false);

    while it.work < work && !stopped {
        let before = it.work;
        let is_fresh = it.cells.is_empty() || fresh_work * 100 <= it.work * FRESH_PERCENT;
        let Some((way, simulation)) =
            (if is_fresh { seeds.next().map(|case| it.begin(case)) } else { Some(it.branch()) })
        else {
            break;
        };
        let (outcome, is_accepted) = it.follow(&way, simulation, is_fresh, &|at| go_on(number, at));
        fresh_work += if is_fresh { it.work - before } else { 0 };
        if let Some(property) = outcome.verdict.property() {
            let is_named = way.case.scenario.expected(campaign.profile).names(property);
            let is_known = if past.is_some() { is_accepted } else { way.case.wanted.is_none() && is_named };
            if !is_known || is_named && found.is_none() {
                found = Some((outcome, way.route.clone(), is_known));
            }
            if !is_known {
                break;
            }
        }
        stopped = !go_on(number, Instant::START);
    }

    excused.add(&it.excused);
    let total = Outcome { stopped, actions: it.work, ..it.total.expect("an expedition has at least one run") };
    // The caller may have stopped the last run in its middle.
    let runs = it.runs - u64::from(stopped && found.is_none());
    let guidance = |route, is_known| Some(new_guidance(runs, route, is_known));
    let Some((Outcome { seed, scenario, verdict, passed, .. }, route, is_known)) = found else {
        return Outcome { seed: number, guidance: guidance(Route::default(), false), ..total };
    };
    Outcome { seed, scenario, verdict, passed, guidance: guidance(route, is_known), stopped: false, ..total }
}

impl<'a> Expedition<'a> {
    /// Draws a branch. It keeps the tactic `old`, if there is one, or gets a new one.
    fn draw_branch(&mut self, after: u64, old: Option<u32>) -> Branch {
        Branch { after, tactic: old.unwrap_or_else(|| self.dice.bits32().max(1)), noise: self.dice.bits32() >> 16 }
    }

    /// Begins a run from a new seed. Some keep the faults of the scenario, because a tactic may be blind to a bug.
    fn begin(&mut self, case: &'a Case<'a>) -> (Rc<Way<'a>>, Simulation<'a>) {
        let is_plain = self.dice.one_in(PLAIN_ONE_IN);
        let route = self.draw_branch(0, is_plain.then_some(0)).appended_to(&Route::default());
        let simulation = Simulation::unobserved(case, &route).past(self.past);
        (Rc::new(Way { case, route, origin: None }), simulation)
    }

    /// Chooses a situation, and returns a run that has got there and is about to take a new branch.
    fn branch(&mut self) -> (Rc<Way<'a>>, Simulation<'a>) {
        // Few situations are near a violation, so each degree of danger gets its share of the runs, however small it is.
        let weights = (0..).zip(&self.by_danger).map(|(danger, cells)| match danger {
            _ if cells.is_empty() => 0,
            0..=DANGER_MAX => 1 + u32::from(danger),
            // Another property is violated already.
            _ => 10,
        });
        let weights = weights.collect::<Vec<_>>();
        let alike = &self.by_danger[self.dice.weighted(&weights).expect("there is a situation")];
        let some = (0..CANDIDATES).filter_map(|_| self.dice.one_of(alike)).map(usize::from).collect::<Vec<_>>();
        let cost = |index: &usize| self.cells[*index].seen + 2 * self.cells[*index].tried;
        let index = some.into_iter().min_by_key(cost).expect("some were drawn");
        let cell = &mut self.cells[index];
        cell.tried += 1;
        let way = Rc::clone(&cell.way);
        let mut simulation = match (&cell.copy, &way.origin) {
            (Some(copy), _) => Simulation::clone(copy),
            (None, Some(origin)) => origin.branching(*Branch::all_of(&way.route).last().expect("a way has a branch")),
            (None, None) => Simulation::unobserved(way.case, &way.route).past(self.past),
        };
        let before = simulation.actions;
        simulation.run_until(cell.after);
        self.work += simulation.actions - before;
        // Real programs cannot be copied.
        if cell.copy.is_none() && way.case.scenario.external.is_none() {
            cell.copy = Some(Rc::new(simulation.clone()));
        }
        let (origin, after) = (cell.copy.clone(), cell.after);
        let old = Branch::all_of(&way.route).last().map(|branch| branch.tactic).filter(|_| self.dice.one_in(2));
        let branch = self.draw_branch(after, old);
        simulation.add_branch(branch);
        (Rc::new(Way { case: way.case, route: branch.appended_to(&way.route), origin }), simulation)
    }

    /// Lets a run go on, and notes its situations. A run from a branch mostly ends when it shows nothing new any more.
    /// Also returns whether the violation of its outcome is an accepted one.
    fn follow(
        &mut self,
        way: &Rc<Way<'a>>,
        mut simulation: Simulation<'a>,
        is_fresh: bool,
        go_on: &dyn Fn(Instant) -> bool,
    ) -> (Outcome, bool) {
        self.runs += 1;
        // Only whole runs have the liveness phase.
        let is_whole = self.dice.one_in(if is_fresh { 3 } else { 8 });
        let patience = way.case.setup.longest_io_timeout() * PATIENCE * 1_000_000;
        let mut deadline = if is_fresh || is_whole { Instant::NEVER } else { simulation.now.after_micros(patience) };
        let (before, mut violations) = (simulation.actions, simulation.world.history().violations().len());
        simulation.run_watched(u64::MAX, &mut |cx| {
            if cx.actions - before > RUN_MAX && !go_on(cx.now) {
                return false;
            }
            if cx.phase == Phase::Liveness {
                return is_whole;
            }
            let Some(situation) = &cx.run_sink.situation else { return true };
            // A violation that does not end the run shows that the engine has a bug, and that this run is near it.
            let new_violations = &cx.world.history().violations()[violations..];
            violations += new_violations.len();
            let symptoms = new_violations.iter().map(|violation| mix(0, violation.symptom as u64));
            for hash in situation.occasions.iter().map(|occasion| occasion.situation).chain(symptoms) {
                let hash = mix(hash, violations.min(2) as u64);
                let danger =
                    || if violations > 0 { DANGER_MAX + violations.min(2) as u8 } else { situation.danger(cx.now) };
                if cx.verdict.is_none() && self.note(hash, way, cx.actions, danger) {
                    deadline = deadline.max(cx.now.after_micros(patience / 4));
                }
            }
            cx.now < deadline
        });
        self.work += RUN_WORK + simulation.actions - before;
        self.excused.add(simulation.world.history().excused());
        let (is_accepted, outcome) = (simulation.has_only_accepted(), simulation.outcome());
        match &mut self.total {
            Some(total) => add_run(total, &outcome),
            none => {
                *none =
                    Some(Outcome { verdict: Verdict::Holds, passed: Vec::new(), losses: Vec::new(), ..outcome.clone() })
            }
        }
        (outcome, is_accepted)
    }

    /// Notes that a run is in a situation. Returns whether that is new.
    fn note(&mut self, hash: u64, way: &Rc<Way<'a>>, after: u64, danger: impl Fn() -> u8) -> bool {
        let place = &mut self.places[hash as usize % CELLS];
        let Some(cell) = place.map(|place| &mut self.cells[usize::from(place)]) else {
            *place = Some(self.cells.len() as u16);
            self.by_danger[usize::from(danger())].push(self.cells.len() as u16);
            let (way, last_run) = (Rc::clone(way), self.runs);
            self.cells.push(Cell { seen: 1, tried: 0, way, after, copy: None, last_run });
            return true;
        };
        if cell.last_run != self.runs {
            (cell.seen, cell.last_run) = (cell.seen + 1, self.runs);
            // An earlier way leaves more time for what follows, and one by chance keeps the search from staying in a
            // dead end.
            if after < cell.after && cell.copy.is_none() || self.dice.one_in(u64::from(cell.seen) * 2) {
                (cell.way, cell.after, cell.copy) = (Rc::clone(way), after, None);
            }
        }
        false
    }
}

/// Adds what another run of the same expedition has exercised.
fn add_run(total: &mut Outcome, other: &Outcome) {
    total.digest = total.digest.rotate_left(1) ^ other.digest;
    total.micros += other.micros;
    total.host_micros += other.host_micros;
    total.killed += other.killed;
    total.counts.add(&other.counts);
    total.fired.add(&other.fired);
    total.happened.iter_mut().zip(&other.happened).for_each(|(sum, happened)| *sum |= happened);
    total.coverage.iter_mut().zip(&other.coverage).for_each(|(sum, count)| *sum += count);
}
