//! Follows each I/O of a real sanlock from its issue until its task (a thread of the daemon) collects the result. The
//! daemon knows a result only then: a task that has given up waiting may collect it much later, or never.

use crate::system::notes::Io;
use lease_core::Refusal;
use lease_core::api::{DiskId, IoResult, Place, ReadData, Slot, Task, errno};
use lease_core::numbers::{Span, Time};
use std::borrow::Cow;

/// An I/O whose result was not collected before.
pub(super) struct Transfer {
    task: Task,
    pub(super) io: Io,
    issued: Time,
    /// Whether the task has issued no I/O since.
    is_latest: bool,
    /// Whether the task has given up waiting for it.
    pub(super) is_late: bool,
    /// The result, and how long it took. `None`: the I/O is in flight.
    ending: Option<(IoResult, Span)>,
}

impl Transfer {
    pub(super) fn place(&self) -> Place {
        Place { disk: DiskId(self.io.disk), offset: self.io.offset }
    }

    pub(super) fn compares(&self) -> bool {
        self.io.expected.is_some()
    }

    pub(super) fn took(&self) -> Span {
        self.ending.as_ref().map_or_else(Span::default, |(_, took)| *took)
    }

    /// Returns the error with which the I/O has ended, if any.
    pub(super) fn error(&self) -> Option<Refusal> {
        match self.ending.as_ref()?.0 {
            IoResult::Read(_) | IoResult::Written => None,
            // sanlock has codes of its own for the outcomes of a SCSI command (sanlock-5 §6).
            IoResult::Failed(errno::MISCOMPARE) if self.compares() => Some(Refusal::CawMiscompare),
            IoResult::Failed(errno::UNSUPPORTED) if self.compares() => Some(Refusal::CawIllegal),
            _ if self.compares() => Some(Refusal::CawError),
            IoResult::Short => Some(Refusal::ShortIo),
            IoResult::Failed(errno) => Some(Refusal::from_code(-i32::from(errno))),
            IoResult::NoDevice => Some(Refusal::NoDevice),
        }
    }

    pub(super) fn data(&self) -> Option<&ReadData> {
        if let Some((IoResult::Read(data), _)) = &self.ending { Some(data) } else { None }
    }

    pub(super) fn first_sector(&self) -> Option<Cow<'_, [u8]>> {
        self.data().map(|data| data.sector_at(0, data.unit))
    }
}

/// The I/Os of a daemon whose results were not collected, in the order of their issue.
#[derive(Default)]
pub(super) struct Transfers(Vec<Transfer>);

impl Transfers {
    pub(super) fn issue(&mut self, task: Task, io: &Io, issued: Time) {
        self.0.iter_mut().for_each(|earlier| earlier.is_latest &= earlier.task != task);
        self.0.push(Transfer { task, io: io.clone(), issued, is_latest: true, is_late: false, ending: None });
    }

    pub(super) fn complete(&mut self, slot: Slot, result: IoResult, now: Time) {
        if let Some(transfer) = self.0.iter_mut().find(|each| each.io.slot == slot.0 && each.ending.is_none()) {
            transfer.ending = Some((result, now.since(transfer.issued)));
        }
    }

    /// Removes the I/O whose result a task has collected. Returns it if it is the task's latest. A slot is free again
    /// when its I/O completes, so several results may have the same slot. The oldest is collected first.
    pub(super) fn collect(&mut self, task: Task, slot: Slot) -> Option<Transfer> {
        let index =
            self.0.iter().position(|each| each.task == task && each.io.slot == slot.0 && each.ending.is_some())?;
        Some(self.0.remove(index)).filter(|transfer| transfer.is_latest)
    }

    /// Whether a task waits for a compare-and-write. It does not give that up, but takes the result of its abort.
    pub(super) fn is_comparing(&self, task: Task) -> bool {
        self.0.iter().any(|each| each.task == task && each.compares())
    }

    /// Follows a wait of a task that has reached its time limit. Returns whether that was its first wait for its latest
    /// I/O.
    pub(super) fn give_up(&mut self, task: Task) -> bool {
        let latest = self.0.iter_mut().find(|each| each.task == task && each.is_latest);
        latest.is_some_and(|transfer| !std::mem::replace(&mut transfer.is_late, true))
    }

    pub(super) fn forget(&mut self, task: Task) {
        self.0.retain(|transfer| transfer.task != task);
    }
}
