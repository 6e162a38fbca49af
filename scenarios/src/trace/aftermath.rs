//! Continues a trace after its violation, if no seed can: the trace was shrunk or edited.
//!
//! The continuation draws nothing. No fault begins or ends, and no client asks for anything. Daemons and watchdogs act
//! when they must, and an I/O succeeds at once if its path works. A process ends as late as the scenario's workload
//! allows: after a signal, after the end of its daemon, or when it has held its lease long enough. An
//! active volume of LVM is written every few seconds, until a kill command closes it.

use crate::trace::BadTrace;
use crate::trace::replay::{Player, action_due};
use crate::trace::run::Run;
use lease_core::api::{DiskId, Signal};
use model::lvm::{LvmStep, WriteStage};
use model::setup::{Host, LockKind, Process, ResourceIx};
use model::{Action, Event, Instant, Sink, World};
use scenario_run::case::Case;
use sim_disk::{Ending, IoId, Landing, Sampling};
use std::collections::{BTreeMap, BTreeSet};

/// The time from the issue of an I/O to its completion, in microseconds.
const LATENCY: u64 = 2_000;
/// The pause between two writes to an active volume, in microseconds.
const WRITE_PAUSE: u64 = 4_000_000;

/// Replays a run, and continues it after its violation while `go_on` returns true. Returns the simulated time that the
/// run has reached.
///
/// # Errors
///
/// If the lines of the run cannot be read.
pub fn run_past_trace(
    run: &dyn Run,
    case: &Case<'_>,
    sink: &mut dyn Sink,
    go_on: &mut dyn FnMut(Instant) -> bool,
) -> Result<Instant, BadTrace> {
    let (exits, transferred, volumes, writes) = Default::default();
    let mut plans = Plans { case, sink, exits, transferred, volumes, writes };
    let mut player = Player::of_trace(run.head(), case, &mut plans);
    player.play(run, Instant::NEVER)?;
    player.go_past_violation();
    let end = player.world().now();
    player.sink().adapt_to_end(end);
    while player.verdict().is_none() && go_on(player.world().now()) {
        let (world, plans) = player.world_and_sink();
        let Some((at, action)) = plans.next_action(world) else { break };
        if let Action::Land { disk, io, .. } | Action::Sample { disk, io, .. } = action {
            plans.transferred.insert((disk, io));
        }
        if player.step(at, &action).is_err() {
            break;
        }
    }
    Ok(player.world().now())
}

/// Why a process ends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Signalled(Signal),
    /// It has lost its connection to the daemon.
    Orphaned,
    /// It has held its lease for as long as a client does.
    Done,
}

/// Follows the events of a run, passes them on, and knows what happens next.
struct Plans<'a> {
    case: &'a Case<'a>,
    sink: &'a mut dyn Sink,
    /// When each process ends, for each reason that it has.
    exits: BTreeMap<(Host, Process, Reason), Instant>,
    /// The I/Os that the continuation has let land or be sampled.
    transferred: BTreeSet<(DiskId, IoId)>,
    /// For each volume that a host has activated: when it is written next, and when a kill command closes it.
    volumes: BTreeMap<(Host, ResourceIx), (Instant, Instant)>,
    /// The writes to volumes that are in flight: their host, and whether they have landed.
    writes: BTreeMap<u64, (Host, bool)>,
}

impl Plans<'_> {
    /// Returns the longest time from a reason to the end of the process, in microseconds.
    fn delay(&self, reason: Reason) -> u64 {
        let workload = &self.case.scenario.workload;
        match reason {
            Reason::Signalled(Signal::Term) => workload.term_exit.high,
            Reason::Signalled(Signal::Kill) => workload.kill_exit.high,
            Reason::Orphaned => workload.orphan_exit.high,
            Reason::Done => workload.hold.high,
        }
    }

    /// Plans the end of a process, unless it has this reason already.
    fn plan_exit(&mut self, at: Instant, host: Host, process: Process, reason: Reason) {
        let due = at.after_micros(self.delay(reason));
        self.exits.entry((host, process, reason)).or_insert(due);
    }

    /// Plans that the kill command closes the volumes of a connection's group, if that has such a command.
    fn plan_kill_command(&mut self, at: Instant, host: Host, connection: Process) {
        let Case { setup, scenario, .. } = self.case;
        let Some(group) = setup.lvm.group_of(connection) else { return };
        let Some(takes) = scenario.lvm.groups[usize::from(group.0)].kill_command else { return };
        for ((on, lock), (_, closed)) in &mut self.volumes {
            if (*on, setup.resource(*lock).lockspace) == (host, group) {
                *closed = at.after_micros(takes.high);
            }
        }
    }

    /// Replaces the exits that should have happened before the `end` of the trace. A process that has survived a signal
    /// for so long ignores it. The other delays begin again.
    fn adapt_to_end(&mut self, end: Instant) {
        for (key @ (_, _, reason), due) in self.exits.clone() {
            let later = match reason {
                Reason::Signalled(_) => Instant::NEVER,
                Reason::Orphaned | Reason::Done => end.after_micros(self.delay(reason)),
            };
            self.exits.insert(key, if due < end { later } else { due });
        }
    }

    /// Returns the next action with its time: the first planned one that the world allows, or else what the world
    /// cannot put off any longer. `None` if nothing will happen any more.
    fn next_action(&self, world: &World) -> Option<(Instant, Action)> {
        let mut planned = Vec::new();
        let in_flight = (0..world.disks().len()).flat_map(|disk| world.in_flight(DiskId(disk as u8)));
        for pending in in_flight.filter(|pending| !pending.ghost) {
            let (at, disk, io) = (pending.since.after_micros(LATENCY), pending.disk, pending.io);
            let transfer = match pending.write {
                true => Action::Land { disk, io, landing: Landing::Whole },
                false => Action::Sample { disk, io, sampling: Sampling::Whole },
            };
            planned.push((at, Action::Complete { disk, io, ending: Ending::Done }));
            planned.extend((!self.transferred.contains(&(disk, io))).then_some((at, transfer)));
        }
        for (&(host, process, _), &at) in self.exits.iter().filter(|(_, at)| **at != Instant::NEVER) {
            // The process of a machine cannot end before the writes of its guest.
            if let Some(write) = world.write_of_guest(host, process) {
                planned.extend([(at, Action::GuestLands { host, write }), (at, Action::GuestDone { host, write })]);
            }
            planned.push((at, Action::Exit { host, process }));
        }
        for (&write, &(host, has_landed)) in &self.writes {
            let success =
                if has_landed { Action::GuestDone { host, write } } else { Action::GuestLands { host, write } };
            planned.extend([success, Action::GuestFails { host, write }].map(|action| (world.now(), action)));
        }
        for (&(host, lock), &(written, closed)) in &self.volumes {
            let (at, step) =
                if closed <= written { (closed, LvmStep::Close { lock }) } else { (written, LvmStep::Write { lock }) };
            planned.push((at, Action::Lvm { host, step }));
        }
        let planned = planned.into_iter().map(|(at, action)| (at.max(world.now()), action));
        planned.filter(|(at, action)| world.may(*at, action).is_ok()).min_by_key(|(at, _)| *at).or_else(|| {
            let (deadline, due) = world.horizon();
            due.map(|due| (deadline.max(world.now()), action_due(due)))
        })
    }
}

impl Sink for Plans<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        let Case { setup, scenario, .. } = self.case;
        // Machines, lvmlockd and the programs of a pool keep their leases, and do not follow the workload.
        let is_client = |process: Process| {
            usize::from(process.0) >= setup.vms.len() && setup.pool_program(process).is_none() && setup.lvm.is_empty()
        };
        match *event {
            Event::Lvm { host, step: LvmStep::Open { lock, .. } } if setup.lvm.lock(lock).kind == LockKind::Volume => {
                self.volumes.insert((host, lock), (at.after_micros(WRITE_PAUSE), Instant::NEVER));
            }
            Event::VolumeWrite { host, lock, write, stage: WriteStage::Issued } => {
                self.writes.insert(write, (host, false));
                self.volumes.entry((host, lock)).and_modify(|(next, _)| *next = at.after_micros(WRITE_PAUSE));
            }
            Event::VolumeWrite { host, write, stage: WriteStage::Landed, .. } => {
                self.writes.insert(write, (host, true));
            }
            Event::VolumeWrite { write, .. } | Event::GuestLost { write, .. } => drop(self.writes.remove(&write)),
            Event::KillpathRun { host, process, .. } => self.plan_kill_command(at, host, process),
            Event::Signalled { host, process, signal } => self.plan_exit(at, host, process, Reason::Signalled(signal)),
            Event::UseBegins { host, process, .. } if is_client(process) => {
                // Without clients of its own, a scenario leaves each release to its script.
                let due = at.after_micros(if scenario.workload.processes.high > 0 {
                    self.delay(Reason::Done)
                } else {
                    u64::MAX
                });
                self.exits.insert((host, process, Reason::Done), due);
            }
            Event::UseEnds { host, process, .. } => drop(self.exits.remove(&(host, process, Reason::Done))),
            Event::HungUp { host, process } if is_client(process) => {
                self.plan_exit(at, host, process, Reason::Orphaned)
            }
            Event::DaemonDown { host } => {
                let users = self.exits.keys().filter(|(of, _, reason)| (*of, *reason) == (host, Reason::Done));
                for process in users.map(|(_, process, _)| *process).collect::<Vec<_>>() {
                    self.plan_exit(at, host, process, Reason::Orphaned);
                }
            }
            // The use of a child that the process has left behind goes on.
            Event::Ended { host, process } => {
                self.exits.retain(|key, _| (key.0, key.1) != (host, process) || key.2 == Reason::Done);
            }
            Event::Down { host, .. } => self.exits.retain(|key, _| key.0 != host),
            // A disk uses the numbers of I/Os again.
            Event::ReadIssued { disk, io, .. } | Event::WriteIssued { disk, io, .. } => {
                self.transferred.remove(&(disk, io));
            }
            _ => {}
        }
        self.sink.event(at, event);
    }

    fn remark(&mut self, remark: model::Remark<'_>) {
        self.sink.remark(remark);
    }
}
