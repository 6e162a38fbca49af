//! The digest of a run: 64 bits computed from all events in order. If two runs have the same digest, they had the same
//! events.
//!
//! The digest does not withstand an adversary, but it must never change: not between debug and release builds, not
//! between machines, and not when the types change that contain an event. So this file gives each kind of event a
//! number, and lists the values that enter the digest. Numbers are never reused, and new kinds get new ones.

use lease_core::Refusal;
use lease_core::api::{Answer, HostState, HostStatus, Mode, ReceivedEvent, Signal, Task, WatchdogMessage};
use model::action::Part;
use model::pool::Progress;
use model::setup::Process;
use model::{Event, Instant};
use sim_disk::{Completion, PathState};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Digest(u64);

impl Digest {
    /// Adds an event to the digest.
    #[inline(always)]
    pub fn take(&mut self, at: Instant, event: &Event) {
        self.fold(at.0);
        match event {
            // The effects of an action come as events of their own. Events of the engine only explain, so their content
            // does not count.
            Event::Chosen(_) => self.all([1]),
            Event::Engine { host, event: _ } => self.all([2, host.0.into()]),
            Event::ReadIssued { host, task, slot, disk, io, offset, length } => {
                self.all([3, host.0.into(), task_number(*task), slot.0.into(), disk.0.into(), io.0.into()]);
                self.all([*offset, *length]);
            }
            Event::WriteIssued { host, task, slot, disk, io, offset, length, bytes } => {
                self.all([4, host.0.into(), task_number(*task), slot.0.into(), disk.0.into(), io.0.into()]);
                self.all([*offset, *length]);
                self.bytes(bytes);
            }
            Event::Landed { host, disk, io, offset, length, ghost, intact } => {
                self.all([5, host.0.into(), disk.0.into(), io.0.into(), *offset, *length]);
                self.all([(*ghost).into(), (*intact).into()]);
            }
            Event::Sampled { disk, io } => self.all([6, disk.0.into(), io.0.into()]),
            Event::Completed { host, slot, disk, io, ending: _, completion, took } => {
                self.all([7, host.0.into(), slot.0.into(), disk.0.into(), io.0.into(), *took]);
                match completion {
                    // The content is left out: an earlier write produced it, and later writes show its effect.
                    Completion::Read(_) => self.fold(5),
                    Completion::Written => self.fold(1),
                    Completion::Short => self.fold(2),
                    Completion::NoDevice => self.fold(3),
                    Completion::Failed(errno) => self.all([4, (*errno).into()]),
                }
            }
            Event::Vanished { disk, io } => self.all([8, disk.0.into(), io.0.into()]),
            Event::Asked { host, process, request: _ } => self.all([9, host.0.into(), asker(*process)]),
            Event::Told { host, process, request: _, result } => {
                self.all([10, host.0.into(), asker(*process)]);
                self.result(result);
            }
            Event::UseBegins { host, process, resource, lver, mode } => {
                self.all([11, host.0.into(), process.0.into(), resource.0.into(), lver.0, mode_number(*mode)]);
            }
            Event::UseChanges { host, process, resource, lver, mode } => {
                self.all([12, host.0.into(), process.0.into(), resource.0.into(), lver.0, mode_number(*mode)]);
            }
            Event::UseEnds { host, process, resource, lver } => {
                self.all([13, host.0.into(), process.0.into(), resource.0.into(), lver.0]);
            }
            Event::Signalled { host, process, signal } => {
                let signal = if *signal == Signal::Kill { 9 } else { 15 };
                self.all([14, host.0.into(), process.0.into(), signal]);
            }
            Event::SelfSignalled { host } => self.all([15, host.0.into()]),
            Event::Notified { host, process, told } => {
                let ReceivedEvent { lockspace, host_id, event, from, from_generation } = told;
                self.all([
                    16,
                    host.0.into(),
                    process.0.into(),
                    lockspace.0.into(),
                    host_id.0,
                    from.0,
                    from_generation.0,
                ]);
                self.all([event.generation, event.event, event.data]);
            }
            Event::KillpathRun { host, process, killpath: _ } => self.all([17, host.0.into(), process.0.into()]),
            Event::Spawned { host, process } => self.all([18, host.0.into(), process.0.into()]),
            Event::Ended { host, process } => self.all([19, host.0.into(), process.0.into()]),
            Event::HungUp { host, process } => self.all([20, host.0.into(), process.0.into()]),
            Event::Watchdog { host, lockspace, message } => {
                self.all([21, host.0.into(), lockspace.0.into()]);
                match message {
                    WatchdogMessage::Connect => self.fold(1),
                    WatchdogMessage::Arm { renewal, expire } => self.all([2, renewal.0, expire.0]),
                    WatchdogMessage::TestLive { renewal, expire } => self.all([3, renewal.0, expire.0]),
                    WatchdogMessage::Disarm => self.fold(4),
                }
            }
            Event::Tested { host, failing } => self.all([22, host.0.into(), failing.map_or(0, |expire| expire.0)]),
            Event::Pinged { host, by: _, fires } => self.all([23, host.0.into(), fires.0]),
            Event::DeviceStopped { host } => self.all([24, host.0.into()]),
            Event::Down { host, by_watchdog } => self.all([25, host.0.into(), (*by_watchdog).into()]),
            Event::Up { host, clock } => self.all([26, host.0.into(), clock.micros()]),
            Event::DaemonUp { host, last_life: _ } => self.all([27, host.0.into()]),
            Event::DaemonDown { host } => self.all([28, host.0.into()]),
            Event::WdmdDown { host } => self.all([29, host.0.into()]),
            Event::Stalled { host, part } => self.all([30, host.0.into(), part_number(*part)]),
            Event::Resumed { host, part, stood } => self.all([31, host.0.into(), part_number(*part), *stood]),
            Event::PathChanged { host, disk, state } => {
                let state = match state {
                    PathState::Open => 1,
                    PathState::Hung => 2,
                    PathState::Gone => 3,
                    PathState::Failing(errno) => 0x100 + u64::from(*errno),
                };
                self.all([32, host.0.into(), disk.0.into(), state]);
            }
            Event::ClockChanged { host, clock } => self.all([33, host.0.into(), clock.micros()]),
            Event::MediumChanged { disk } => self.all([34, disk.0.into()]),
            Event::AtRest => self.all([35]),
            Event::CpusRun { host, process, run, copy, memory: _ } => {
                self.all([36, host.0.into(), process.0.into(), (*run).into(), (*copy).into()]);
            }
            Event::CpusStop { host, process } => self.all([37, host.0.into(), process.0.into()]),
            Event::GuestWrites { host, process, write } => self.all([38, host.0.into(), process.0.into(), *write]),
            Event::GuestLanded { host, process, write, copy, ghost } => {
                self.all([39, host.0.into(), process.0.into(), *write, (*copy).into(), (*ghost).into()]);
            }
            Event::GuestTold { host, process, write, failed } => {
                self.all([40, host.0.into(), process.0.into(), *write, (*failed).into()]);
            }
            Event::Pool { host, process, progress, .. } => {
                self.all([50, host.0.into(), process.0.into()]);
                match progress {
                    Progress::Wrote(_) => self.fold(1),
                    Progress::Done(offset) => self.all([2, offset.unwrap_or(0)]),
                    Progress::Refused(_) => self.fold(3),
                }
            }
            Event::Overwritten { host, resource } => self.all([51, host.0.into(), resource.0.into()]),
            Event::GuestLost { host, write } => self.all([41, host.0.into(), *write]),
            Event::MemoryReceived { host, process, from } => {
                self.all([42, host.0.into(), process.0.into(), from.0.into()]);
            }
        }
    }

    /// The digest of all events so far.
    pub fn value(self) -> u64 {
        // The last steps of MurmurHash3's mixer. With them, every bit of the state affects every bit of the value.
        let mut value = self.0;
        value = (value ^ (value >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
        value = (value ^ (value >> 33)).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
        value ^ (value >> 33)
    }

    #[inline(never)]
    fn result(&mut self, result: &Result<Answer, Refusal>) {
        match result {
            Err(why) => self.all([1, i64::from(why.code()) as u64]),
            Ok(Answer::Done) => self.fold(2),
            Ok(Answer::Joined { generation }) => self.all([3, generation.0]),
            Ok(Answer::Acquired { lver }) => self.all([4, lver.0]),
            Ok(Answer::Held(held)) => {
                self.fold(5);
                held.iter().for_each(|holding| self.all([holding.lver.0, mode_number(holding.mode)]));
            }
            Ok(Answer::Lvb(value)) => {
                self.fold(6);
                self.bytes(value);
            }
            Ok(Answer::Hosts(hosts)) => {
                self.fold(7);
                for HostStatus { host_id, generation, timestamp, state } in hosts {
                    self.all([host_id.0, generation.0, timestamp.0, state_number(*state)]);
                }
            }
            Ok(Answer::Indexed { name: _, offset }) => self.all([8, *offset]),
            Ok(Answer::Owners { lver, owners }) => {
                self.all([9, lver.0]);
                owners.iter().for_each(|owner| self.all([owner.host_id.0, owner.generation.0, owner.timestamp.0]));
            }
            Ok(Answer::Space { name: _, io_timeout, geometry: _ }) => self.all([10, *io_timeout]),
        }
    }

    fn all<const N: usize>(&mut self, numbers: [u64; N]) {
        numbers.into_iter().for_each(|number| self.fold(number));
    }

    fn bytes(&mut self, bytes: &[u8]) {
        self.fold(bytes.len() as u64);
        let (words, rest) = bytes.as_chunks::<8>();
        for word in words {
            self.fold(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            self.fold(u64::from_le_bytes(word));
        }
    }

    fn fold(&mut self, word: u64) {
        self.0 = (self.0.rotate_left(26) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
}

fn task_number(task: Task) -> u64 {
    match task {
        Task::Main => 1,
        Task::Resource => 2,
        Task::Lockspace(id) => 0x100 + u64::from(id.0),
        Task::Worker(number) => 0x200 + u64::from(number),
    }
}

fn part_number(part: Part) -> u64 {
    match part {
        Part::Task(task) => task_number(task),
        Part::Daemon => 3,
        Part::Wdmd => 4,
        Part::Host => 5,
        Part::Process(process) => 0x300 + u64::from(process.0),
    }
}

fn state_number(state: HostState) -> u64 {
    match state {
        HostState::Unknown => 1,
        HostState::Free => 2,
        HostState::Live => 3,
        HostState::Fail => 4,
        HostState::Dead => 5,
    }
}

fn mode_number(mode: Mode) -> u64 {
    match mode {
        Mode::Exclusive => 1,
        Mode::Shared => 2,
    }
}

/// The number of a process, or of the administrator if `None`.
fn asker(process: Option<Process>) -> u64 {
    process.map_or(0x100, |process| process.0.into())
}
