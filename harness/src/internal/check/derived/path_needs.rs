//! Compares a counterexample with its file. A world knows only what its single steps need, so this also measures the
//! durations and counts the faults in the simulator's run.

use crate::internal::check::search::Answer;
use model::action::Part;
use model::checker::allowance::Need;
use model::setup::Host;
use model::{Action, Event, Instant, Sink};
use scenarios::{DerivedWorlds, Fault, WorldKind, replay_run};
use sim_disk::{Completion, IoId, MISCOMPARE};
use std::collections::{BTreeMap, BTreeSet};
use text::number::{counted, length};

/// The simulator takes some time for each step of a path. So an I/O of less than a second, or a tick, says nothing.
const MEASURABLE: u64 = SECOND;
const SECOND: u64 = 1_000_000;

#[derive(Default)]
struct PathFaults {
    /// When each I/O in flight was issued, and whether it is a write.
    issued: BTreeMap<(Host, IoId), (Instant, bool)>,
    /// Of a read and of a write, in microseconds of the world. One that has not ended counts, too.
    slowest_io: [u64; 2],
    /// When each part that stands still has stopped.
    stalled: Vec<(Host, Part, Instant)>,
    longest_stall: u64,
    needs: BTreeSet<Need>,
    landings: u64,
    /// How many writes had landed when the first part of each read was served.
    sampled: BTreeMap<IoId, u64>,
    crashed: Vec<Host>,
    reboots: bool,
    kills: u32,
}

impl Sink for PathFaults {
    fn event(&mut self, at: Instant, event: &Event) {
        for (since, is_write) in self.issued.values() {
            let slowest = &mut self.slowest_io[usize::from(*is_write)];
            *slowest = at.micros_since(*since).max(*slowest);
        }
        let stalls = self.stalled.iter().map(|(.., since)| at.micros_since(*since));
        self.longest_stall = stalls.fold(self.longest_stall, u64::max);
        match event {
            Event::ReadIssued { host, io, .. } => _ = self.issued.insert((*host, *io), (at, false)),
            Event::WriteIssued { host, io, .. } => _ = self.issued.insert((*host, *io), (at, true)),
            Event::Aborted { host, io, .. } => _ = self.issued.remove(&(*host, *io)),
            Event::Down { host, .. } | Event::DaemonDown { host } => {
                self.issued.retain(|(other, _), _| other != host);
                self.stalled.retain(|(other, ..)| other != host);
            }
            Event::Completed { host, io, completion, ending, .. } => {
                self.sampled.remove(io);
                let is_write = self.issued.remove(&(*host, *io)).is_none_or(|(_, is_write)| is_write);
                if matches!(completion, Completion::Failed(errno) if *errno != MISCOMPARE) && ending.stray().is_none() {
                    self.needs.insert(if is_write { Need::WriteError } else { Need::ReadError });
                }
            }
            Event::Chosen(Action::Land { .. }) => self.landings += 1,
            Event::Chosen(Action::Sample { io, .. })
                if *self.sampled.entry(*io).or_insert(self.landings) != self.landings =>
            {
                self.needs.insert(Need::SplitRead);
            }
            Event::Chosen(Action::PowerLoss { host }) => self.crashed.push(*host),
            Event::Chosen(Action::PowerOn { host }) => self.reboots |= self.crashed.contains(host),
            Event::Chosen(Action::KillDaemon { .. }) => self.kills += 1,
            Event::Chosen(Action::Stall { host, part, .. }) => self.stalled.push((*host, *part, at)),
            Event::Chosen(Action::Resume { host, part }) => self.stalled.retain(|it| (it.0, it.1) != (*host, *part)),
            _ => {}
        }
    }
}

/// Names what a counterexample has and no run of the file can have, each as an item of a list.
pub(super) fn beyond_file(answer: &Answer, file: &DerivedWorlds<'_>) -> Vec<String> {
    compare(answer, file, &mut Vec::new())
}

/// Names the delays of a counterexample that the file lacks, and that stand for its other faults of the same length.
pub(super) fn stand_ins(answer: &Answer, file: &DerivedWorlds<'_>) -> Vec<String> {
    let mut stand_ins = Vec::new();
    compare(answer, file, &mut stand_ins);
    stand_ins
}

fn compare(answer: &Answer, file: &DerivedWorlds<'_>, stand_ins: &mut Vec<String>) -> Vec<String> {
    let of_steps = answer.found.iter().flat_map(|found| &found.needs).map(|need| need.words().to_owned());
    let (mut all, allowance): (Vec<_>, _) = (of_steps.collect(), file.allowance);
    let Some(trace) = answer.trace() else { return all };
    // The other worlds have no durations, and the simulator adds faults to force their order of steps.
    let Some(kind) = trace.scenario.world_kind().filter(|it| it.has_time() || *it == WorldKind::Ballots) else {
        return all;
    };
    let mut path = PathFaults::default();
    replay_run(trace, &trace.case(), &mut path).expect("the trace is in memory");
    let tick = trace.scenario.check.as_ref().filter(|_| kind.is_scaled()).map_or(1, |check| check.tick);
    // With time, I/O that hangs or a thread that stalls stands for each fault that keeps a host from renewing.
    let outage = if kind.has_time() { allowance.outage.saturating_mul(SECOND) } else { 0 };
    let [read, write] = file.slowest_io();
    // In a ballot, the simulator stalls tasks only to keep their order.
    let stall = if kind.has_time() { allowance.stall.saturating_mul(SECOND).max(read) } else { u64::MAX };
    for (what, took, allowed) in
        [("read", path.slowest_io[0], read), ("write", path.slowest_io[1], write), ("stall", path.longest_stall, stall)]
    {
        if took >= MEASURABLE && took * tick > allowed {
            let list = if took * tick > outage { &mut all } else { &mut *stand_ins };
            list.push(format!("a {what} that takes {}", length(took * tick)));
        }
    }
    if kind == WorldKind::Ballots {
        all.extend(path.needs.iter().filter(|need| !allowance.allows(**need)).map(|need| need.words().to_owned()));
    }
    let crashes = [Fault::PowerLoss, Fault::Fence, Fault::Reinstall].map(|fault| file.most(fault));
    let counts = [
        (Need::Crash, path.crashed.len() as u32, crashes.into_iter().fold(0, u32::saturating_add)),
        (Need::Reboot, path.reboots.into(), allowance.allows(Need::Reboot).into()),
        (Need::DaemonKill, path.kills, file.most(Fault::DaemonKill)),
    ];
    for (need, count, most) in counts.into_iter().filter(|(_, count, most)| count > most) {
        let words = if most == 0 {
            need.words().to_owned()
        } else {
            format!("{}, {}", need.words(), counted(count.into(), "time"))
        };
        all.extend((!all.contains(&words)).then_some(words));
    }
    all
}
