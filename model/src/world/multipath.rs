//! A compare-and-write that is issued while multipath queues, which is what a hung path stands for (sanlock-5 §6, D6).
//!
//! Linux holds such a command without a limit. Its time-out begins when the path no longer hangs. The task that has
//! issued it waits in the kernel meanwhile, so the world puts off the wake-up in which that task would abort it.

use super::World;
use super::host::HeldCommand;
use super::storage::path_of;
use crate::event::Sink;
use crate::notice::Notice;
use crate::setup::Host;
use lease_core::api::{DiskId, Task};
use lease_core::numbers::Time;
use sim_disk::PathState;

impl World {
    fn queues(&self, host: Host, disk: DiskId) -> bool {
        self.disk(disk).path(path_of(host)) == Ok(PathState::Hung)
    }

    /// Holds the compare-and-write that a task has just issued, if the path hangs.
    pub(super) fn hold_if_queued(&mut self, host: Host, task: Task, disk: DiskId, sink: &mut dyn Sink) {
        if !self.queues(host, disk) {
            return;
        }
        let state = self.host_mut(host);
        state.held.push(HeldCommand { task, disk, timeout: None });
        // The engine requests the wake-up before the command, and a real daemon after it.
        if let Some(wake) = state.wakes.clear(task) {
            sink.notice(Notice::NoWake { host, task });
            self.put_off_wake(host, task, [wake.earliest, wake.latest]);
        }
    }

    /// Keeps the range of a wake-up for later if its task waits for a held command. Returns whether it does.
    pub(super) fn put_off_wake(&mut self, host: Host, task: Task, range: [Time; 2]) -> bool {
        let now = self.clock(host);
        let Some(held) = self.host_mut(host).held.iter_mut().find(|held| held.task == task) else { return false };
        held.timeout = Some(range.map(|time| time.since(now)));
        true
    }

    /// Begins the time-outs of a host's held commands on a disk, unless its path still hangs. Returns whether there were
    /// any.
    pub(super) fn send_held(&mut self, host: Host, disk: DiskId, sink: &mut dyn Sink) -> bool {
        if self.queues(host, disk) {
            return false;
        }
        let (now, clock) = (self.clock(host), self.clocks[usize::from(host.0)]);
        let state = self.host_mut(host);
        let sent: Vec<_> = state.held.extract_if(.., |held| held.disk == disk).collect();
        for &HeldCommand { task, timeout, .. } in &sent {
            let Some([earliest, latest]) = timeout else { continue };
            let wake = state.wakes.set(task, now.after(earliest), now.after(latest), &clock);
            if state.task_runs(task) {
                sink.notice(Notice::Wake { host, task, earliest: wake.from, latest: wake.until });
            }
        }
        !sent.is_empty()
    }
}
