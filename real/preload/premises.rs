//! Ends a real sanlock or wdmd that asks Linux for less than the simulated kernel gives it anyway. Such a program would
//! be safe in the sandbox, but not on a host.

use crate::Global;
use crate::call::FIRST_DESCRIPTOR;
use crate::crashes::fail;
use crate::files::F_SETFL;
use crate::process::{AF_UNIX, SOCK_STREAM};

const O_ACCMODE: i32 = 3;
const O_RDONLY: i32 = 0;
const O_WRONLY: i32 = 1;
/// O_SYNC includes this flag.
const O_DSYNC: i32 = 0o10_000;
const O_DIRECT: i32 = if cfg!(target_arch = "x86_64") { 0o40_000 } else { 0o200_000 };
const SOCK_TYPE_MASK: i32 = 0xf;
const SOCK_CLOEXEC: i32 = 0o2_000_000;
const F_SETFD: i32 = 2;
/// F_SETLK and F_SETLKW, and their forms for an open file description.
const LOCK_COMMANDS: [i32; 4] = [6, 7, 37, 38];
const F_WRLCK: i16 = 1;
const FD_CLOEXEC: i64 = 1;
const LOCK_EX: i32 = 2;
/// CLOCK_PROCESS_CPUTIME_ID and CLOCK_THREAD_CPUTIME_ID. Those of other processes are negative.
const PROCESSOR_CLOCKS: [i32; 2] = [2, 3];

/// The flags with which each real descriptor of a disk was opened.
static DISK_FLAGS: [Global<i32>; FIRST_DESCRIPTOR as usize] = [const { Global::new(0) }; FIRST_DESCRIPTOR as usize];
/// The descriptor of the file on which the process has an exclusive lock.
static LOCKED: Global<Option<i32>> = Global::new(None);
/// The sockets that `exec` closes, and the connections to sanlock, with one bit for each descriptor.
static CLOSED_BY_EXEC: Global<u128> = Global::new(0);
static TO_SANLOCK: Global<u128> = Global::new(0);

/// Returns the bit of one of the first simulated descriptors, and zero for any other.
pub(crate) fn bit_of(file: i32) -> u128 {
    1_u128.checked_shl((file - FIRST_DESCRIPTOR) as u32).unwrap_or(0)
}

/// Returns `file`, which is negative if the open has failed.
pub(crate) fn note_disk(file: i32, flags: i32) -> i32 {
    if let Some(known) = DISK_FLAGS.get(file as usize) {
        known.set(flags);
    }
    file
}

/// The simulated disk has no page cache, so each read is fresh, and each write that has completed is on the disk.
pub(crate) fn check_io(file: i32, is_write: bool) {
    let flags = DISK_FLAGS[file as usize].get();
    if flags & O_DIRECT == 0 {
        fail("it has used a disk without O_DIRECT, so a host would see old leases in its page cache");
    }
    if flags & O_ACCMODE == if is_write { O_RDONLY } else { O_WRONLY } {
        fail("it has used a disk in a way for which it has not opened it");
    }
    if is_write && flags & O_DSYNC == 0 {
        fail("it has written to a disk without O_SYNC, so a completed write could still be lost");
    }
}

/// Notes what an `fcntl` changes.
pub(crate) unsafe fn note_control(file: i32, command: i32, argument: i64) {
    if command == F_SETFD {
        set_closed_by_exec(file, argument & FD_CLOEXEC != 0);
    } else if command == F_SETFL
        && let Some(known) = DISK_FLAGS.get(file as usize)
    {
        known.set(known.get() & !O_DIRECT | argument as i32 & O_DIRECT);
    } else if LOCK_COMMANDS.contains(&command) {
        // The first field of a `struct flock` is the kind of lock.
        note_lock(file, *(argument as *const i16) == F_WRLCK);
    }
}

fn note_lock(file: i32, is_exclusive: bool) {
    if is_exclusive {
        LOCKED.set(Some(file));
    } else if LOCKED.get() == Some(file) {
        LOCKED.set(None);
    }
}

fn set_closed_by_exec(file: i32, is_closed: bool) {
    let others = CLOSED_BY_EXEC.get() & !bit_of(file);
    CLOSED_BY_EXEC.set(if is_closed { others | bit_of(file) } else { others });
}

pub(crate) fn note_close(file: i32) {
    note_lock(file, false);
    set_closed_by_exec(file, false);
    TO_SANLOCK.set(TO_SANLOCK.get() & !bit_of(file));
}

/// Each simulated socket is a Unix stream, whose end tells a daemon that its client has ended.
pub(crate) fn check_socket(file: i32, family: i32, kind: i32) {
    if family != AF_UNIX || kind & SOCK_TYPE_MASK != SOCK_STREAM {
        fail("it has made a socket that is no Unix stream, which leaselab does not simulate");
    }
    set_closed_by_exec(file, kind & SOCK_CLOEXEC != 0);
}

pub(crate) fn note_connection_to_sanlock(file: i32) {
    TO_SANLOCK.set(TO_SANLOCK.get() | bit_of(file));
}

/// The simulator never starts a second daemon beside the first.
pub(crate) fn check_is_only_daemon() {
    if LOCKED.get().is_none() {
        fail("it has served a client without a lock on its pid file, so a second daemon could start beside it");
    }
}

/// A program that `exec` starts keeps the leases of its process.
pub(crate) fn check_exec() {
    if TO_SANLOCK.get() & CLOSED_BY_EXEC.get() != 0 {
        fail("it has run a program with close-on-exec set for its connection to sanlock, which frees its leases");
    }
}

/// Each simulated clock goes on while the process waits.
pub(crate) fn check_clock(clock: i32) {
    if clock < 0 || PROCESSOR_CLOCKS.contains(&clock) {
        fail("it has read a clock of processor time, which leaselab does not simulate");
    }
}

replace! {
    fn flock(file: i32, operation: i32) -> i32 {
        note_lock(file, operation & LOCK_EX != 0);
        original!(flock: fn(i32, i32) -> i32)(file, operation)
    }
}
