//! Compares a path of a derived world with its file. In a world, an I/O takes any time, and some faults always happen.

use model::action::Part;
use model::setup::Host;
use model::{Action, Event, Instant, Sink};
use scenarios::{DerivedWorlds, Fault, Trace, replay_run};
use sim_disk::{Completion, IoId, MISCOMPARE};
use std::collections::BTreeMap;
use text::number::length;

/// The simulator takes some time for each step of a path. So an I/O of less than a second, or a tick, says nothing.
const MEASURABLE: u64 = 1_000_000;

#[derive(Default)]
struct PathFaults {
    /// When each I/O in flight was issued, and whether it is a write.
    issued: BTreeMap<(Host, IoId), (Instant, bool)>,
    /// Of a read and of a write, in microseconds of the world. One that has not ended counts, too.
    slowest_io: [u64; 2],
    /// Of a read and of a write.
    has_error: [bool; 2],
    has_crash: bool,
    has_stall: bool,
}

impl Sink for PathFaults {
    fn event(&mut self, at: Instant, event: &Event) {
        for (since, is_write) in self.issued.values() {
            let slowest = &mut self.slowest_io[usize::from(*is_write)];
            *slowest = at.micros_since(*since).max(*slowest);
        }
        match event {
            Event::ReadIssued { host, io, .. } => _ = self.issued.insert((*host, *io), (at, false)),
            Event::WriteIssued { host, io, .. } => _ = self.issued.insert((*host, *io), (at, true)),
            Event::Aborted { host, io, .. } => _ = self.issued.remove(&(*host, *io)),
            Event::Down { host, .. } | Event::DaemonDown { host } => self.issued.retain(|(other, _), _| other != host),
            Event::Completed { host, io, completion, ending, .. } => {
                let is_write = self.issued.remove(&(*host, *io)).is_none_or(|(_, is_write)| is_write);
                self.has_error[usize::from(is_write)] |=
                    matches!(completion, Completion::Failed(errno) if *errno != MISCOMPARE) && ending.stray().is_none();
            }
            Event::Chosen(Action::PowerLoss { .. }) => self.has_crash = true,
            Event::Chosen(Action::Stall { part, .. }) => self.has_stall |= !matches!(part, Part::Task(_)),
            _ => {}
        }
    }
}

/// Names what the path has and no run of the file can have, each as an item of a list.
pub(super) fn beyond_file(trace: &Trace, file: &DerivedWorlds) -> Vec<String> {
    use Fault::*;
    let mut path = PathFaults::default();
    replay_run(trace, &trace.case(), &mut path).expect("the trace is in memory");
    let tick = trace.scenario.check.as_ref().map_or(1, |check| check.tick);
    let slower = ["read", "write"].into_iter().zip(path.slowest_io).zip(file.slowest_io);
    let slower = slower.filter(|((_, took), allowed)| *took >= MEASURABLE && took * tick > *allowed);
    let slower = slower.map(|((io, took), _)| format!("a {io} that takes {}", length(took * tick)));
    let lacks = |faults: &[Fault]| !faults.iter().any(|fault| file.faults.contains(fault));
    let all = [
        (path.has_error[0] && lacks(&[IoError, LostAnswer, PathFails, ReadsFail, Revoke]), "a read that fails"),
        (
            path.has_error[1] && lacks(&[IoError, LostAnswer, Torn, TornInside, PathFails, WritesFail, Revoke]),
            "a write that fails",
        ),
        (path.has_crash && lacks(&[PowerLoss, Fence, Reinstall]), "a power loss"),
        (path.has_stall && lacks(&[DaemonStall, WdmdStall, HostPause, ClockStop]), "a stall"),
    ];
    slower.chain(all.into_iter().filter(|(is_more, _)| *is_more).map(|(_, words)| words.to_owned())).collect()
}
