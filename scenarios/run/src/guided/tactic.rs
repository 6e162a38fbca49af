//! Tactics: how a guided run spends its faults.
//!
//! A plain run has its faults at random times, so few of them meet the milliseconds of a ballot, and most of its
//! actions are routine. A tactic selects a few of the scenario's faults, and begins them just when a host has done
//! something, more often if it does that seldom. Their lengths are near the limits of the protocol. A tactic keeps to
//! the kinds, hosts and lengths of faults that the scenario allows, but not to their rates.

use crate::case::Case;
use crate::guided::situation::{Occasion, Work, io_timeout};
use scenario_file::faults::{Fault, FaultPlan, Mix, PerFault, PlannedFault, Trigger};
use scenario_file::random::{RandomStream, Range};
use scenario_file::route::Branch;
use scenario_file::scenario::Workload;

/// A kind of occasion is frequent if more than one in so many occasions has it. Its faults are then made rarer.
const USUAL_ONE_IN: u64 = 30;
/// How often a tactic aims at each kind of work, in the order of [`Work`].
const AIMS: [u32; Work::COUNT] = [2, 5, 1, 2, 2];
/// How many kinds of occasion are counted apart. Others share their counters.
const KINDS: usize = 512;

/// How often a run has had each kind of occasion.
#[derive(Clone)]
pub(crate) struct Frequencies {
    of_kind: [u16; KINDS],
    all: u64,
}

impl Frequencies {
    pub(crate) const NONE: Frequencies = Frequencies { of_kind: [0; KINDS], all: 0 };

    /// Counts an occasion. Returns how many times more frequent than a usual kind its kind is: at least 1.
    fn count(&mut self, occasion: &Occasion) -> u64 {
        let count = &mut self.of_kind[occasion.kind as usize % KINDS];
        *count = count.saturating_add(1);
        self.all += 1;
        (u64::from(*count) * USUAL_ONE_IN / (self.all + 2 * USUAL_ONE_IN)).max(1)
    }
}

/// A fault that is to begin at an occasion.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Strike {
    pub(crate) fault: Fault,
    /// With one length, in place of a range.
    pub(crate) planned: PlannedFault,
}

/// What a tactic does to one kind of work.
#[derive(Clone, Default)]
struct Habit {
    /// In one of how many occasions a fault begins. Zero: never.
    one_in: u64,
    /// The faults, each with the limit that its length is near. `None`: any length.
    faults: Vec<(Strike, Option<Limit>)>,
}

/// A limit of the protocol: so many times the io_timeout, and so many times the watchdog's timeout.
#[derive(Clone, Copy)]
struct Limit {
    io_timeouts: u64,
    watchdogs: u64,
}

/// The tactic of a run, from its last branch on.
#[derive(Clone)]
pub(crate) struct Tactic {
    /// The faults that happen at random, as in a plain run.
    pub(crate) background: PerFault<Option<PlannedFault>>,
    /// The scenario's workload, with narrower ranges.
    pub(crate) workload: Workload,
    /// In the order of [`Work`].
    habits: [Habit; Work::COUNT],
    /// How many more faults may begin at occasions. Some bugs need a calm time after their faults.
    strikes_left: u64,
    pub(crate) dice: RandomStream,
}

impl Tactic {
    pub(crate) fn of(case: &Case<'_>, branch: Branch) -> Tactic {
        let mut dice = RandomStream::new(branch.tactic.into(), "tactic");
        let wishes = &case.scenario.faults;
        let is_for_profile =
            |fault| wishes.get(fault).is_some_and(|wish| wish.only.is_none_or(|it| it == case.profile));
        let plan = FaultPlan::draw(wishes, Mix::Uniform, branch.tactic.into());
        let allowed = plan.on.iter().filter_map(|(fault, planned)| Some(Strike { fault, planned: planned? }));
        let allowed = allowed.filter(|strike| is_for_profile(strike.fault)).collect::<Vec<_>>();

        let background = draw_background(&allowed, &mut dice);
        // Faults everywhere would only keep the hosts down, so most tactics aim at one or two kinds of work.
        let aims = (0..=dice.below(3)).filter_map(|_| dice.weighted(&AIMS)).collect::<Vec<_>>();
        let habits = Work::ALL.map(|work| {
            let habit = Habit::draw(case, work, &allowed, &mut dice);
            if aims.contains(&(work as usize)) { habit } else { Habit { one_in: 0, ..habit } }
        });
        let workload = narrow(case.scenario.workload, &mut dice);
        let mut dice = RandomStream::new(branch.seed(), "strikes");
        let is_limited = branch.after > 0 && dice.one_in(4);
        let strikes_left = if is_limited { 1 + dice.below(4) } else { u64::MAX };
        Tactic { background, workload, habits, strikes_left, dice }
    }

    /// Counts an occasion, and draws whether a fault begins at it.
    pub(crate) fn wants_strike(&mut self, occasion: &Occasion, frequencies: &mut Frequencies) -> bool {
        let excess = frequencies.count(occasion);
        // A tactic with many ballots has them in order to disturb them.
        let excess = if occasion.work == Work::Voting { 1 } else { excess };
        self.strikes_left > 0 && self.dice.one_in(self.habits[occasion.work as usize].one_in * excess)
    }

    /// Draws a fault that can begin at an occasion, and its length. `with_io`: whether its I/O can still get a fault.
    /// `None`: the tactic has no such fault.
    pub(crate) fn draw_strike(&mut self, case: &Case<'_>, occasion: &Occasion, with_io: bool) -> Option<Strike> {
        let fits = |(strike, _): &(Strike, _)| {
            strike.planned.hosts.contains(occasion.host) && (with_io || strike.fault.trigger() == Trigger::Timed)
        };
        let faults = &self.habits[occasion.work as usize].faults;
        let (mut strike, limit) = (0..4).find_map(|_| self.dice.one_of(faults).filter(fits))?;
        self.strikes_left = self.strikes_left.saturating_sub(1);
        if let Some(Limit { io_timeouts, watchdogs }) = limit {
            let host = &case.setup.hosts[usize::from(occasion.host.0)];
            let io_timeout = io_timeout(host);
            let limit = io_timeouts * io_timeout + watchdogs * host.config.parameters.watchdog_fire_timeout * 1_000_000;
            let spread = if self.dice.one_in(4) { io_timeout / 10 } else { io_timeout };
            let near = self.dice.within(Range::new(limit.saturating_sub(spread / 2), limit + spread));
            let allowed = strike.planned.lasts;
            strike.planned.lasts = Range::exactly(near.clamp(allowed.low, allowed.high));
        }
        Some(strike)
    }
}

impl Habit {
    /// Draws a habit from the faults that the scenario allows.
    fn draw(case: &Case<'_>, work: Work, allowed: &[Strike], dice: &mut RandomStream) -> Habit {
        let rates = match work {
            Work::Looking | Work::Renewing => [2, 4, 16],
            Work::Voting | Work::Joining => [3, 6, 12],
            Work::Other => [6, 12, 40],
        };
        let has_caw = case.setup.lockspaces.iter().any(|lockspace| lockspace.format.is_caw());
        // A fault of one thread or one I/O leaves its host alive, so more can follow from it.
        let weight = |strike: &Strike| match strike.fault.trigger() {
            _ if strike.fault == Fault::TaskStall => 12,
            // After these, the writer does not know what is on the disk.
            _ if matches!(strike.fault, Fault::LateWrite | Fault::LostAnswer) && work == Work::Voting => 16,
            _ if strike.fault.is_about_caw() && work == Work::Voting => 8,
            // One read decides who shares a compare-and-write lease.
            _ if strike.fault == Fault::SplitRead && work == Work::Looking && has_caw => 24,
            Trigger::Io if work != Work::Other => 3,
            trigger => u32::from(trigger == Trigger::Timed),
        };
        let weights = allowed.iter().map(weight).collect::<Vec<_>>();
        let parameters = case.setup.hosts.first().map(|host| host.config.parameters).unwrap_or_default();
        let (renewal, failure) = (parameters.renewal_interval, parameters.failure_age);
        let limits = [(0, 0), (1, 0), (renewal, 0), (failure, 0), (failure, 1), (failure + renewal, 1)];
        let one_in = rates[dice.below(3) as usize];
        let faults = (0..1 << dice.below(4)).filter_map(|_| {
            let strike = allowed[dice.weighted(&weights)?];
            let limit = dice.one_of(&limits).filter(|_| !dice.one_in(4));
            Some((strike, limit.map(|(io_timeouts, watchdogs)| Limit { io_timeouts, watchdogs })))
        });
        Habit { one_in, faults: faults.collect() }
    }
}

/// Draws the faults that happen at random. They disturb what the others have prepared, so most tactics have few.
fn draw_background(allowed: &[Strike], dice: &mut RandomStream) -> PerFault<Option<PlannedFault>> {
    let one_in = [0, 0, 8, 3][dice.below(4) as usize];
    let clients_one_in = [0, 3, 6][dice.below(3) as usize];
    let mut background = PerFault::all(None);
    for Strike { fault, planned } in allowed.iter().copied() {
        // Ghosts and clients have occasions of their own, such as a signal, so their faults are made frequent here.
        let is_frequent = match fault.trigger() {
            Trigger::Ghost => true,
            Trigger::Client => dice.one_in(clients_one_in),
            Trigger::Timed | Trigger::Io => false,
        };
        if is_frequent {
            background.set(fault, Some(PlannedFault { rate: 1 + dice.below(3), ..planned }));
        } else if dice.one_in(one_in) {
            background.set(fault, Some(planned));
        }
    }
    background
}

/// Draws parts of the ranges of a workload. Short holds give many ballots, long ones give a takeover time to go wrong,
/// and long pauses after a refusal save actions in which nothing happens.
fn narrow(mut workload: Workload, dice: &mut RandomStream) -> Workload {
    let lowest = |range: Range, parts: u64| Range::new(range.low, range.low + (range.high - range.low) / parts);
    let highest = |range: Range, parts: u64| Range::new(range.high - (range.high - range.low) / parts, range.high);
    let hold = workload.hold;
    workload.hold =
        [hold, highest(hold, 4), lowest(hold, 8), lowest(hold, 64), lowest(hold, 64)][dice.below(5) as usize];
    workload.idle = lowest(workload.idle, [1, 4][dice.below(2) as usize]);
    workload.retry = highest(workload.retry, [1, 4][dice.below(2) as usize]);
    workload
}

/// What a run with a route knows beyond a plain one.
#[derive(Clone)]
pub(crate) struct Steering {
    pub(crate) tactic: Tactic,
    pub(crate) frequencies: Frequencies,
    /// The timed faults that begin when the current entry of the queue is done.
    pub(crate) due: Vec<(Occasion, Strike)>,
}

impl Steering {
    /// Draws the fault of an I/O that was just issued. A fault of its host or thread is put off into `due`.
    pub(crate) fn on_io(&mut self, case: &Case<'_>, occasion: &Occasion) -> Option<Strike> {
        self.tactic.wants_strike(occasion, &mut self.frequencies).then_some(())?;
        let strike = self.tactic.draw_strike(case, occasion, true)?;
        if strike.fault.trigger() == Trigger::Io {
            return Some(strike);
        }
        self.due.push((*occasion, strike));
        None
    }
}
