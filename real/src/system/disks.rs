//! The simulated kernel's record of one host's disk I/O, from its issue until the real sanlock collects the result. The
//! data is not here: the simulator decides each result.
//!
//! sanlock uses libaio, where a *context* is a queue of I/Os and a *control block* describes one I/O. The simulator
//! knows an I/O in flight by its slot, a small number that is used again.

use super::notes::Io;

/// An I/O whose result the program has not collected: its slot, its libaio context, the address of its control block,
/// and its length.
struct PendingIo {
    slot: u16,
    context: i64,
    block: i64,
    length: i64,
}

/// The I/Os of a host that are in flight, or whose results were not collected yet.
#[derive(Default)]
pub(crate) struct Disks {
    /// The I/O in each slot. `None`: the slot is free.
    in_flight: Vec<Option<PendingIo>>,
    /// The completed I/Os in the order of completion, each with the bytes of its reply to the program.
    completed: Vec<(PendingIo, Vec<u8>)>,
}

pub(crate) fn without_trailing_zeros(bytes: &[u8]) -> &[u8] {
    &bytes[..bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)]
}

impl Disks {
    /// Puts a new I/O into the lowest free slot, and returns the I/O as the simulator sees it. The array has the
    /// arguments of the program's call. `written` has the bytes of a write, and is `None` for a read.
    pub(super) fn issue(&mut self, [context, block, disk, offset, length]: [i64; 5], written: Option<Vec<u8>>) -> Io {
        let slot = self.in_flight.iter().position(Option::is_none).unwrap_or_else(|| {
            self.in_flight.push(None);
            self.in_flight.len() - 1
        });
        self.in_flight[slot] = Some(PendingIo { slot: slot as u16, context, block, length });
        Io {
            slot: slot as u16,
            disk: disk as u8,
            offset: offset as u64,
            length: length as u64,
            written,
            expected: None,
        }
    }

    /// Like [`Disks::issue`], for a compare-and-write. `sectors` has the expected sector, and then the new one.
    pub(super) fn issue_compare_and_write(&mut self, arguments: [i64; 5], sectors: &[u8]) -> Io {
        let trimmed = |bytes| without_trailing_zeros(bytes).to_vec();
        let (expected, written) = sectors.split_at(sectors.len() / 2);
        Io { expected: Some(trimmed(expected)), ..self.issue(arguments, Some(trimmed(written))) }
    }

    pub(super) fn slot_of(&self, context: i64) -> Option<u16> {
        self.in_flight.iter().flatten().find(|issued| issued.context == context).map(|issued| issued.slot)
    }

    /// Completes the I/O in a slot, if there is one, and keeps the reply for [`Disks::collect`]. `failure`: a negative
    /// errno, the bytes of a short transfer, or `None` for a success. `runs`: the sectors of `size` bytes that were
    /// read, each run of equal sectors as a count and bytes without trailing zeros.
    pub(crate) fn complete(&mut self, slot: u16, failure: Option<i64>, size: u32, runs: &[(u32, impl AsRef<[u8]>)]) {
        let Some(issued) = self.in_flight.get_mut(usize::from(slot)).and_then(Option::take) else { return };
        // The result of a success is the length of the I/O.
        let mut reply = failure.unwrap_or(issued.length).to_ne_bytes().to_vec();
        for (count, bytes) in runs {
            let head = [i64::from(*count), i64::from(size), bytes.as_ref().len() as i64];
            reply.extend(head.map(i64::to_ne_bytes).as_flattened());
            reply.extend(bytes.as_ref());
        }
        self.completed.push((issued, reply));
    }

    /// Takes the first completed I/O of a context, and returns its slot, the address of its control block and the bytes
    /// of its reply. `None`: no I/O of the context has completed.
    pub(super) fn collect(&mut self, context: i64) -> Option<(u16, (i64, Vec<u8>))> {
        let index = self.completed.iter().position(|(issued, _)| issued.context == context)?;
        let (issued, reply) = self.completed.remove(index);
        Some((issued.slot, (issued.block, reply)))
    }

    /// Drops the uncollected results of a context that the program destroys. Returns whether the context has no I/O in
    /// flight any more.
    pub(super) fn drain(&mut self, context: i64) -> bool {
        self.completed.retain(|(issued, _)| issued.context != context);
        self.in_flight.iter().flatten().all(|issued| issued.context != context)
    }
}
