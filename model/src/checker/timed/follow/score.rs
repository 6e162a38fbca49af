//! The score of a path: the turns of each host, in whole seconds of its clock, and which turns of other hosts must come
//! first.
//!
//! A path puts everything into one order, but most turns could happen in another order as well. Only turns that touch
//! the same sectors, or that begin or end an ownership, must keep theirs.
//!
//! The parent module plays the score in the simulator's world. Each ghost write is named by a number. A [`Machine`]
//! executes one step of a host, and is no virtual machine.

use super::super::disk::View;
use super::super::host::{HostState, IoKind};
use super::super::machine::{Footprint, Machine, Turn};
use super::super::setting::HOSTS;
use super::super::{ALL_HOSTS, Action, HostStep, Looks, State, Timed, ViolationKind};
use crate::checker::panics::catch_quietly;
use crate::checker::timed::summary::Scratch;
use lease_core::api::{Slot, Task};
use lease_core::numbers::Second;

/// One thing that a host does.
#[derive(Clone, Debug)]
pub(super) struct HostTurn {
    pub(super) host: usize,
    /// The index of the step on the path. `None` for the joins before the path.
    pub(super) step: Option<usize>,
    pub(super) command: Command,
    /// The number of the period. A period lasts from a boot, or the end of a pause, to the next.
    pub(super) life: usize,
    /// How many seconds the host's clock has advanced since the host booted.
    pub(super) second: u64,
    /// The indices of the turns of other hosts that must come first.
    pub(super) after: Vec<usize>,
    /// The writes that may still land although this turn ends their host or daemon, each with a name for later turns.
    pub(super) kept: Vec<(Slot, usize)>,
    /// The slots of I/Os that the daemon has given up, and that end after this turn, in order.
    pub(super) vanished: Vec<Slot>,
    /// For the last turn of a step: the expected state of the host.
    pub(super) then: Option<Outside>,
}

/// What happens in a turn. `Complete`, `Land` and `Vanish` are the [`HostStep`]s of these names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Command {
    /// The clock has advanced by a second. `loses`: it will miss a second of the other clocks before it advances again.
    Start {
        loses: bool,
    },
    /// The watchdog device fires.
    Fire,
    /// A task runs that is due.
    Run(Task),
    /// The host boots. `loses`: as for `Start`.
    Boot {
        loses: bool,
    },
    Complete {
        slot: Slot,
        fate: Fate,
    },
    Land(Slot),
    Vanish(Slot),
    /// The ghost write with this name lands.
    LandGhost(usize),
    /// Any other action.
    Choose(HostStep),
    /// The host has nothing left to do, and is switched off.
    Rest,
}

/// What must still happen to an I/O when it completes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fate {
    /// The I/O must first take effect.
    Moves,
    /// The I/O has taken effect already.
    Moved,
    /// The I/O has no effect.
    Fails,
}

/// The state of a host, as far as it can be compared between this space and the simulator's world.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Outside {
    pub(super) on: bool,
    pub(super) daemon: bool,
    /// Whether the daemon considers itself the owner of its host id.
    pub(super) joined: bool,
    /// Whether the client uses the resource.
    pub(super) uses: bool,
    /// The slots of I/Os on delta leases, each with whether it is a write.
    pub(super) ios: Vec<(Slot, bool)>,
}

impl Outside {
    /// Returns the comparable state of a host of this space.
    fn of(host: &HostState) -> Outside {
        let Some(on) = &host.on else {
            return Outside { on: false, daemon: false, joined: false, uses: false, ios: Vec::new() };
        };
        let ios = on.ios.iter().map(|io| {
            // A read is `Lost` only with the reduction `memory`, and paths are followed without it.
            let write = matches!(io.kind, IoKind::Write(_) | IoKind::Landed | IoKind::Lost | IoKind::Miscompared);
            (io.slot, write)
        });
        Outside {
            on: true,
            daemon: on.engine.is_some(),
            joined: on.engine.as_ref().is_some_and(lease_core::Engine::is_joined),
            uses: on.client.uses,
            ios: ios.collect(),
        }
    }
}

/// The turns of a path, and the data that is needed while they are listed.
#[derive(Debug, Default)]
pub(super) struct Score {
    /// The turns of all hosts, in the order of the path.
    pub(super) turns: Vec<HostTurn>,
    /// For each period: the second of the path in which it begins, if all clocks advance together.
    pub(super) begins: Vec<u64>,
    /// The state to which the path leads. `None` for an empty path.
    pub(super) end: Option<State>,
    /// The latest turns that touched each sector, which later turns may have to follow.
    last: Last,
    /// The present state of each host while the score is written.
    hosts: [Host; HOSTS],
    /// How many ghost writes have been named so far.
    names: usize,
    /// The present second of the path: the highest `ticks` of any host.
    seconds: u64,
}

/// Where a host is while the score is written.
#[derive(Clone, Debug, Default)]
struct Host {
    /// The number of its present period.
    life: usize,
    /// How many seconds its clock has advanced since it booted.
    second: u64,
    /// The names of its ghost writes, in the order in which its state lists them.
    ghosts: Vec<usize>,
    /// The turn with which the present second began.
    began: Option<usize>,
    /// The second of the path that the host has reached. Unlike `second`, it counts missed ticks and the time before
    /// the boot.
    ticks: u64,
}

/// For each sector and for ownership: the last turn of each host that touched it.
#[derive(Clone, Copy, Debug, Default)]
struct Last {
    /// By sector and host: the index of the last turn that read the sector.
    read: [[Option<usize>; HOSTS]; 8],
    /// By sector and host: the index of the last turn that wrote the sector.
    written: [[Option<usize>; HOSTS]; 8],
    /// By host: the index of the last turn that began or ended an ownership.
    claimed: [Option<usize>; HOSTS],
}

/// The index of the resource among the sectors. The delta leases come first.
const RESOURCE: usize = 7;

impl Last {
    /// Returns the turns of other hosts that must come before a turn that touches these data. Notes this turn as the
    /// host's last one to touch them.
    fn touch(&mut self, turn: usize, host: usize, touched: Footprint) -> Vec<usize> {
        let bits = |slots: u8, resource: bool| slots | u8::from(resource) << RESOURCE;
        let reads = bits(touched.reads, touched.reads_resource);
        let writes = bits(touched.writes, touched.writes_resource);
        let mut after = Vec::new();
        // A read must follow the writes of others, and a write also their reads. Changes of ownership keep their order,
        // too.
        for other in (0..HOSTS).filter(|other| *other != host) {
            let mut latest_conflict = None;
            for sector in 0..8 {
                if (reads | writes) >> sector & 1 == 1 {
                    latest_conflict = latest_conflict.max(self.written[sector][other]);
                }
                if writes >> sector & 1 == 1 {
                    latest_conflict = latest_conflict.max(self.read[sector][other]);
                }
            }
            if touched.claims {
                latest_conflict = latest_conflict.max(self.claimed[other]);
            }
            after.extend(latest_conflict);
        }
        // Notes this turn for the later ones.
        for sector in 0..8 {
            if reads >> sector & 1 == 1 {
                self.read[sector][host] = Some(turn);
            }
            if writes >> sector & 1 == 1 {
                self.written[sector][host] = Some(turn);
            }
        }
        if touched.claims {
            self.claimed[host] = Some(turn);
        }
        after
    }
}

impl Timed {
    /// Lists what the hosts do on a path, turn by turn. If no world can follow the path, returns the index of the step
    /// and the reason.
    pub(super) fn score(&self, start: &State, path: &[Action]) -> Result<Score, (usize, String)> {
        let mut score = Score { hosts: std::array::from_fn(|_| Host::default()), ..Score::default() };
        let mut before = vec![HostState::off(); self.hosts()];
        self.observers_join(|what, machine| {
            let index = machine.index();
            // `None`: these joins come before the first step of the path.
            score.add_step(self, None, index, what, &before[index], Some(machine));
            before[index] = machine.host.clone();
        });
        // Hosts that boot on the path do so after the joins of the observers.
        score.seconds = score.hosts.iter().map(|host| host.ticks).max().unwrap_or(0);
        let mut row = *start;
        for (step, action) in path.iter().enumerate() {
            for index in 0..self.hosts() {
                let is_common_tick = action.host == ALL_HOSTS;
                let takes_part =
                    if is_common_tick { self.ticks(&row, index) } else { usize::from(action.host) == index };
                if !takes_part {
                    continue;
                }
                let what = if is_common_tick { HostStep::Tick } else { action.what };
                let host = self.host(&row, index);
                // The space does not remember the turns of a step, so the step runs again. It may panic.
                let executed = catch_quietly(|| self.run_step(&row, index, what));
                score.add_step(self, Some(step), index, what, host, executed.as_ref().ok());
                if what == HostStep::Miss && score.misses(index) > 1 {
                    let why = "a clock that misses two ticks together runs slower than any clock of the world can";
                    return Err((step, why.to_owned()));
                }
                row = self.step(&row, index, what, &mut Scratch::nothing());
                if row.finding != ViolationKind::Nothing {
                    break;
                }
            }
            score.end = Some(row);
        }
        Ok(score)
    }

    /// Executes a step of one host in a state, and returns the machine with its turns and its new state.
    fn run_step(&self, row: &State, index: usize, what: HostStep) -> Machine<'_> {
        let disk = View { leases: std::array::from_fn(|slot| self.lease(row, slot)), resource: self.resource(row) };
        let now = Second(self.setting.now(index).0 + u64::from(what == HostStep::Tick));
        let host = self.host(row, index).clone();
        let mut machine = Machine::new(&self.setting, index, host, disk, now, Looks::EVERYWHERE);
        machine.run(what);
        machine
    }
}

impl Score {
    /// Whether a period begins with a boot.
    pub(super) fn boots(&self, period: usize) -> bool {
        self.turns.iter().any(|turn| turn.life == period && matches!(turn.command, Command::Boot { .. }))
    }

    /// Returns how many ticks the host's clock misses in its present second.
    fn misses(&self, index: usize) -> usize {
        let began = self.hosts[index].began.unwrap_or(0);
        let missed = |turn: &&HostTurn| turn.host == index && turn.command == Command::Choose(HostStep::Miss);
        self.turns[began..].iter().filter(missed).count()
    }

    /// Adds the turns of one step of the host with this index. `step` is its index on the path, and `before` the host's
    /// state. `machine` has executed the step, and is `None` if the engine panicked. Also keeps the host's clock,
    /// period and names of ghost writes up to date.
    fn add_step(
        &mut self,
        timed: &Timed,
        step: Option<usize>,
        index: usize,
        what: HostStep,
        before: &HostState,
        machine: Option<&Machine<'_>>,
    ) {
        let after = machine.map(|machine| &machine.host);
        let goes_off = before.on.is_some() && after.is_some_and(|after| after.on.is_none());
        let first = self.turns.len();
        let untouched = [Turn::default()];
        let turns = machine.map_or(&untouched[..], |machine| &machine.turns);
        let host = &mut self.hosts[index];
        match what {
            HostStep::Tick => {
                host.second += 1;
                host.ticks += 1;
                host.began = Some(first);
                self.seconds = self.seconds.max(host.ticks);
                let fires = machine.is_some_and(|machine| machine.situations & super::super::situations::RESET != 0);
                let command = if fires { Command::Fire } else { Command::Start { loses: false } };
                self.push(step, index, command, turns[0].touched);
                for turn in &turns[1..] {
                    self.push(step, index, Command::Run(turn.task.expect("tasks run in a tick")), turn.touched);
                }
                // After a panic, the turns are unknown. So all tasks that were due run, and one of them panics again.
                if machine.is_none()
                    && let Some(on) = &before.on
                {
                    let due = on.wakes.iter().filter(|(_, at)| at.second() <= timed.setting.now(index).after(1));
                    for (task, _) in due {
                        self.push(step, index, Command::Run(*task), Footprint::default());
                    }
                }
            }
            HostStep::Boot => {
                // A new period begins, at the present second of the path.
                host.life = self.begins.len();
                (host.second, host.ticks) = (0, self.seconds);
                host.began = Some(first);
                if !timed.setting.plan.late_for_ever {
                    host.ghosts.clear();
                }
                self.begins.push(self.seconds);
                self.push(step, index, Command::Boot { loses: false }, turns[0].touched);
            }
            HostStep::Miss => {
                host.ticks += 1;
                self.seconds = self.seconds.max(host.ticks);
                // The turn that began this second must slow the clock down.
                let began = host.began.unwrap_or(0);
                if let Command::Start { loses } | Command::Boot { loses } = &mut self.turns[began].command {
                    *loses = true;
                }
                self.push(step, index, Command::Choose(what), turns[0].touched);
            }
            HostStep::Complete(slot) => {
                let slot = Slot(slot.into());
                let ios = before.on.as_ref().map_or(&[][..], |on| &on.ios);
                let fate = match ios.iter().find(|io| io.slot == slot).map(|io| &io.kind) {
                    Some(IoKind::Lost) => Fate::Fails,
                    Some(IoKind::Sampled(_) | IoKind::Landed | IoKind::Miscompared) => Fate::Moved,
                    _ => Fate::Moves,
                };
                self.push(step, index, Command::Complete { slot, fate }, turns[0].touched);
            }
            HostStep::Land(slot) => self.push(step, index, Command::Land(Slot(slot.into())), turns[0].touched),
            HostStep::Vanish(slot) => self.push(step, index, Command::Vanish(Slot(slot.into())), turns[0].touched),
            HostStep::LandGhost(ghost) => {
                let name = host.ghosts.remove(ghost.into());
                self.push(step, index, Command::LandGhost(name), turns[0].touched);
            }
            other => {
                if other == HostStep::StartDaemon {
                    host.ghosts.clear();
                }
                // The length of a pause is as free as the time of a boot. So a new period begins.
                if other == HostStep::Unpause {
                    host.life = self.begins.len();
                    host.ticks = self.seconds;
                    self.begins.push(self.seconds);
                }
                self.push(step, index, Command::Choose(other), turns[0].touched);
            }
        }
        // Drop the names of ghost writes that have expired in this tick.
        if let (HostStep::Tick, false) = (what, timed.setting.plan.late_for_ever) {
            let mut survives = before.ghosts.iter().map(|ghost| ghost.left > 1);
            self.hosts[index].ghosts.retain(|_| survives.next().unwrap_or(true));
        }
        // The last turn leaves the ghost writes, and ends the I/Os that the daemon has given up.
        let kept = machine.map_or(&[][..], |machine| &machine.kept);
        let kept = kept.iter().map(|slot| (*slot, self.name_ghost(index))).collect();
        let vanished = machine.map_or_else(Vec::new, |machine| machine.vanished.clone());
        let last = self.turns.last_mut().expect("one was pushed");
        (last.kept, last.vanished) = (kept, vanished);
        // A host that has nothing left to do is switched off in a turn of its own.
        let is_crash_or_reset = what == HostStep::Crash || matches!(self.turns[first].command, Command::Fire);
        if goes_off && !is_crash_or_reset {
            let touched = turns.last().expect("there is a first").touched;
            self.push(step, index, Command::Rest, Footprint { claims: touched.claims, ..Footprint::default() });
        }
        // After the last turn, the host of the world is compared with this state.
        self.turns.last_mut().expect("one was pushed").then = after.map(Outside::of);
    }

    /// Gives a new ghost write of a host the next free name, and returns the name.
    fn name_ghost(&mut self, index: usize) -> usize {
        self.names += 1;
        self.hosts[index].ghosts.push(self.names);
        self.names
    }

    /// Appends a turn of a host in its present second, after the turns of other hosts that touched the same data.
    fn push(&mut self, step: Option<usize>, host: usize, command: Command, touched: Footprint) {
        let after = self.last.touch(self.turns.len(), host, touched);
        let Host { life, second, .. } = self.hosts[host];
        let (kept, vanished) = (Vec::new(), Vec::new());
        self.turns.push(HostTurn { host, step, command, life, second, after, kept, vanished, then: None });
    }
}
