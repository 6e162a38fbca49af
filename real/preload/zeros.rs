//! Skips a `memset` that clears memory which is still clear. sanlock clears a megabyte each second for each lockspace,
//! and writes to it only after a renewal.
//!
//! A large region that is cleared twice in a row, and was still clear the second time, is *guarded*: its whole pages
//! become read-only. The first write to them raises SIGSEGV, whose handler ends the guard and lets the write go on.

use crate::{Global, crashes, sanitizers};
use core::ffi::c_void;
use core::slice::from_raw_parts;

/// Smaller regions are cleared faster than they are guarded.
const LARGE: usize = 1 << 19;
const READ: i32 = 1;
const READ_WRITE: i32 = 3;

unsafe extern "C" {
    fn mprotect(address: usize, length: usize, protection: i32) -> i32;
    fn madvise(address: usize, length: usize, advice: i32) -> i32;
    safe fn getpagesize() -> i32;
}

/// The start and the length of a region.
type Region = (usize, usize);

/// The large region that was cleared last.
static CLEARED: Global<Region> = Global::new((0, 0));
static GUARDED: Global<Option<Region>> = Global::new(None);

/// Asks Linux for huge pages for the heap, beyond what a small program uses. A daemon then starts with a few page faults
/// instead of two thousand.
pub(crate) unsafe fn prepare_heap() {
    const HEAP: usize = 16 << 20;
    const SMALL: usize = 1 << 18;
    const MADV_HUGEPAGE: i32 = 14;
    let memory = original!(malloc: fn(usize) -> usize)(HEAP);
    if memory != 0 {
        let (first, length) = pages_of((memory + SMALL, HEAP - SMALL));
        madvise(first, length, MADV_HUGEPAGE);
        free(memory);
    }
}

/// Returns the whole pages within a region.
fn pages_of((start, length): Region) -> Region {
    let page = getpagesize() as usize;
    let first = start.next_multiple_of(page);
    (first, (start + length - first) / page * page)
}

/// Whether all bytes of a region are zero.
unsafe fn is_clear((start, length): Region) -> bool {
    let bytes = from_raw_parts(start as *const u8, length);
    bytes[..64] == [0; 64] && bytes[64..] == bytes[..length - 64]
}

/// Ends the guard if `address` is in the guarded region. Returns whether it was.
pub(crate) unsafe fn release(address: usize) -> bool {
    let Some(region) = GUARDED.get().filter(|(start, length)| (*start..start + length).contains(&address)) else {
        return false;
    };
    GUARDED.set(None);
    let (first, length) = pages_of(region);
    mprotect(first, length, READ_WRITE) == 0
}

/// Notes that a large region is to be cleared, and guards it if that will pay. Returns whether it is guarded.
unsafe fn is_guarded(region: Region) -> bool {
    let is_repeated = CLEARED.replace(region) == region;
    // A sanitizer has to see each `memset`.
    if is_repeated && GUARDED.get().is_none() && !sanitizers::are_present() && is_clear(region) {
        let (first, length) = pages_of(region);
        GUARDED.set((crashes::gets_faults() && mprotect(first, length, READ) == 0).then_some(region));
    }
    GUARDED.get() == Some(region)
}

replace! {
    // Clears only the ends of a guarded region, which share their pages with other memory.
    fn memset(memory: *mut c_void, byte: i32, length: usize) -> *mut c_void
    where (length >= LARGE && byte == 0 && is_guarded((memory as usize, length))) {
        let start = memory as usize;
        let (first, inner) = pages_of((start, length));
        (start as *mut u8).write_bytes(0, first - start);
        ((first + inner) as *mut u8).write_bytes(0, start + length - first - inner);
        memory
    }
}

/// Ends the guard of memory that the program gives back. Its next user may pass it to a system call, which would fail
/// instead of raising a signal.
#[unsafe(no_mangle)]
unsafe extern "C" fn free(memory: usize) {
    /// `dlsym` may free its last message while it looks for the original, and that must not begin another search.
    static IS_SEARCHING: Global<bool> = Global::new(false);
    if !IS_SEARCHING.replace(true) {
        let original = original!(free: fn(usize) -> ());
        IS_SEARCHING.set(false);
        release(memory);
        original(memory);
    }
}

/// Ends the guard as [`free`] does.
#[unsafe(no_mangle)]
unsafe extern "C" fn realloc(memory: usize, size: usize) -> usize {
    release(memory);
    original!(realloc: fn(usize, usize) -> usize)(memory, size)
}
