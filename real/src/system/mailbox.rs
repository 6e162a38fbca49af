//! The memory that a real sanlock or wdmd shares with the simulated kernel, for its calls and the replies. The library
//! that is preloaded into the programs compiles this file, too.
//!
//! Only the side whose turn it is uses the mailbox. The other sleeps on a futex. That takes less than half the time of
//! a socket, and what a process has posted outlasts its crash.

#![allow(unsafe_code)]
#![allow(dead_code, reason = "each side uses its half")]

use super::call::{BYTES_MAX, CallHead, ReplyHead};
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::{AcqRel, Acquire};

/// The room for calls. The longest call fits.
const CALLS_SIZE: usize = size_of::<CallHead>() + BYTES_MAX;
/// Added to the turn: the other side sleeps, and has to be woken.
const SLEEPS: u32 = 4;
const SYS_FUTEX: i64 = if cfg!(target_arch = "x86_64") { 202 } else { 98 };
const FUTEX_WAIT: i64 = 0;
const FUTEX_WAKE: i64 = 1;

unsafe extern "C" {
    fn syscall(number: i64, ...) -> i64;
    fn mmap(address: usize, length: usize, protection: i32, flags: i32, file: i32, offset: i64) -> usize;
    fn munmap(address: usize, length: usize) -> i32;
}

/// Whose turn it is. A new mailbox has the first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Turn {
    Process,
    Kernel,
    /// The kernel has dropped the channel, and the process has to end.
    Closed,
}

#[repr(C)]
struct Contents {
    turn: AtomicU32,
    /// How many bytes of `calls` are in use.
    posted: usize,
    reply_head: ReplyHead,
    /// The calls that the kernel has not carried out yet: each a head, followed by its bytes.
    calls: [u8; CALLS_SIZE],
    reply: [u8; BYTES_MAX],
}

/// One side's view of a mailbox. A faulty program may write anything there, so no length in it is trusted.
pub(crate) struct Mailbox(*mut Contents);

// SAFETY: the mapping belongs to no thread, and all changes need `&mut self` or are atomic.
unsafe impl Send for Mailbox {}
// SAFETY: as above.
unsafe impl Sync for Mailbox {}

impl Mailbox {
    /// The size of the file behind a mailbox. Only the pages that are used take memory.
    pub(crate) const SIZE: usize = size_of::<Contents>();

    /// Maps a file of [`Mailbox::SIZE`] bytes. `None`: Linux refuses, and errno says why.
    pub(crate) fn map(file: i32) -> Option<Mailbox> {
        const READ_WRITE: i32 = 3;
        const SHARED: i32 = 1;
        // SAFETY: Linux chooses a free address.
        let address = unsafe { mmap(0, Mailbox::SIZE, READ_WRITE, SHARED, file, 0) };
        (address != usize::MAX).then(|| Mailbox(address as *mut Contents))
    }

    fn turn(&self) -> &AtomicU32 {
        // SAFETY: the memory stays mapped until `drop`. That holds for all uses of the pointer below.
        unsafe { &(*self.0).turn }
    }

    /// Gives the turn away. Returns false if the mailbox is closed.
    pub(crate) fn pass(&self, to: Turn) -> bool {
        let before = self.turn().swap(to as u32, AcqRel);
        if before & SLEEPS != 0 {
            // SAFETY: the call only takes the address of the turn.
            unsafe { syscall(SYS_FUTEX, self.turn(), FUTEX_WAKE, 1_i64) };
        }
        before != Turn::Closed as u32
    }

    /// Sleeps once while it is the turn of `other`, for at most `limit` (seconds and nanoseconds). Returns the turn.
    pub(crate) fn wait(&self, other: Turn, limit: Option<&[i64; 2]>) -> Turn {
        let (awake, asleep) = (other as u32, other as u32 | SLEEPS);
        if self.turn().compare_exchange(awake, asleep, AcqRel, Acquire).err().is_none_or(|turn| turn == asleep) {
            let limit = limit.map_or(core::ptr::null(), core::ptr::from_ref);
            // SAFETY: the call reads the turn, and the limit if there is one.
            unsafe { syscall(SYS_FUTEX, self.turn(), FUTEX_WAIT, i64::from(asleep), limit) };
        }
        *[Turn::Process, Turn::Kernel].get((self.turn().load(Acquire) & !SLEEPS) as usize).unwrap_or(&Turn::Closed)
    }

    /// Appends a call with its bytes. Returns false if there is no room for it.
    pub(crate) fn post(&mut self, head: &CallHead, bytes: &[u8]) -> bool {
        let start = self.calls().len();
        let end = start + size_of::<CallHead>() + bytes.len();
        if end <= CALLS_SIZE {
            // SAFETY: head and bytes lie within `calls`.
            unsafe {
                let place = (&raw mut (*self.0).calls).cast::<u8>().add(start);
                place.cast::<CallHead>().write_unaligned(*head);
                place.add(size_of::<CallHead>()).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
                (*self.0).posted = end;
            }
        }
        end <= CALLS_SIZE
    }

    /// Returns the calls that were posted.
    pub(crate) fn calls(&self) -> &[u8] {
        // SAFETY: the length is at most that of `calls`.
        unsafe { core::slice::from_raw_parts((&raw const (*self.0).calls).cast(), (*self.0).posted.min(CALLS_SIZE)) }
    }

    pub(crate) fn clear_calls(&mut self) {
        // SAFETY: see `turn`.
        unsafe { (*self.0).posted = 0 };
    }

    /// Stores a reply. Panics if it has more than [`BYTES_MAX`] bytes.
    pub(crate) fn set_reply(&mut self, head: ReplyHead, bytes: &[u8]) {
        // SAFETY: see `turn`.
        let (own_head, own_bytes) = unsafe { (&mut (*self.0).reply_head, &mut (*self.0).reply) };
        *own_head = head;
        own_bytes[..bytes.len()].copy_from_slice(bytes);
    }

    /// Returns the head and the bytes of the last reply.
    pub(crate) fn reply(&self) -> (&ReplyHead, &[u8]) {
        // SAFETY: see `turn`.
        let (head, bytes) = unsafe { (&(*self.0).reply_head, &(*self.0).reply) };
        (head, &bytes[..head[0] as usize])
    }
}

impl Drop for Mailbox {
    fn drop(&mut self) {
        // SAFETY: no reference into the mapping outlives `self`.
        unsafe { munmap(self.0 as usize, Mailbox::SIZE) };
    }
}
