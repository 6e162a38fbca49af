//! The connection from a real sanlock or wdmd, into which this library is preloaded, to the simulated kernel in the
//! simulator's process. A *call* is a message to that kernel, in place of a system call. Calls without a reply are
//! queued, and sent together with the next call that has a reply.

use crate::call::{BYTES_MAX, Call, CallHead, KILLED, ReplyHead};
use crate::files::{read, write};
use crate::{__errno_location, _exit, Global, exit, passing, threads};
use core::slice::from_raw_parts;

/// The descriptor of the socket to the kernel: standard input, or the socket that a forked child has got in its place.
pub(crate) static SOCKET: Global<i32> = Global::new(0);
/// Whether the process has made a call since the check for endless loops last cleared this.
pub(crate) static HAS_CALLED: Global<bool> = Global::new(false);
/// The simulated descriptor on which the last call has sent bytes. Until the next reply, nothing can close its other
/// end, so further bytes need no reply.
pub(crate) static WRITABLE: Global<Option<i32>> = Global::new(None);

#[repr(C)]
struct Reply {
    head: ReplyHead,
    bytes: [u8; BYTES_MAX],
}

/// The last reply of the kernel.
static mut REPLY: Reply = Reply { head: [0; 6], bytes: [0; BYTES_MAX] };
/// The queued calls. The first `UNSENT_LENGTH` bytes are in use.
static mut UNSENT: [u8; 1 << 16] = [0; 1 << 16];
static UNSENT_LENGTH: Global<usize> = Global::new(0);

/// Queues a call with its arguments and bytes, and does not wait for a reply. The call is sent at the latest with the
/// next call that waits.
pub(crate) unsafe fn post(call: Call, arguments: &[i64], bytes: &[u8]) {
    let mut head: CallHead = [bytes.len() as i64, call as i64, 0, 0, 0, 0, 0];
    head[2..][..arguments.len()].copy_from_slice(arguments);
    // Append the head and then the bytes to the queue. A part that does not fit is sent at once, after the queue.
    for part in [from_raw_parts(head.as_ptr().cast(), size_of::<CallHead>()), bytes] {
        let (buffer, used) = (&raw mut UNSENT, UNSENT_LENGTH.get());
        if let Some(free) = (&mut *buffer).get_mut(used..used + part.len()) {
            free.copy_from_slice(part);
            UNSENT_LENGTH.set(used + part.len());
        } else {
            flush();
            write_all(part);
        }
    }
}

/// Sends the queued calls to the kernel, and empties the queue.
pub(crate) unsafe fn flush() {
    write_all(from_raw_parts((&raw const UNSENT).cast(), UNSENT_LENGTH.replace(0)));
}

/// Writes all bytes to the kernel's socket.
unsafe fn write_all(mut bytes: &[u8]) {
    while !bytes.is_empty() {
        bytes = &bytes[length_or_exit(write(SOCKET.get(), bytes.as_ptr(), bytes.len()))..];
    }
}

/// Returns the number of bytes that a `read` or `write` has transferred. Ends the process if the channel is closed:
/// that is how the kernel kills it.
fn length_or_exit(result: isize) -> usize {
    if result > 0 { result as usize } else { _exit(0) }
}

/// Sends a call to the kernel, waits for the reply, and returns its result. Other threads may run meanwhile. Leaves
/// errno as it was.
pub(crate) unsafe fn ask(call: Call, arguments: &[i64], bytes: &[u8]) -> i64 {
    let errno = *__errno_location();
    post(call, arguments, bytes);
    flush();
    // The process is not in an endless loop, and after the reply any descriptor may refuse bytes again.
    HAS_CALLED.set(true);
    WRITABLE.set(None);
    let mut length = 0;
    // Read the head of a reply, and then as many bytes as the head states.
    while length < size_of::<ReplyHead>() || length < size_of::<ReplyHead>() + reply().len() {
        length += length_or_exit(read(SOCKET.get(), (&raw mut REPLY).cast::<u8>().add(length), BYTES_MAX - length));
    }
    if REPLY.head[1] == KILLED {
        exit(0);
    }
    // The reply may be for another thread, which then runs. The calling thread continues here when a later reply is for
    // it, and `REPLY` then holds that later reply.
    threads::switch_to(REPLY.head[1] as usize);
    *__errno_location() = errno;
    // The result: see `ReplyHead`.
    REPLY.head[2]
}

/// Asks the simulator to open a file of coverage counters, and returns the real descriptor, or -1. No other thread runs
/// meanwhile.
pub(crate) unsafe fn open_counters(path: &[u8]) -> i32 {
    post(Call::OpenCounters, &[], path);
    flush();
    passing::receive(SOCKET.get()).unwrap_or(-1)
}

/// Returns the bytes of the last reply. The next call overwrites them.
pub(crate) unsafe fn reply<'a>() -> &'a [u8] {
    from_raw_parts((&raw const REPLY.bytes).cast(), REPLY.head[0] as usize)
}

/// Returns the simulated monotonic clock as of the last reply, in microseconds.
pub(crate) unsafe fn monotonic_clock() -> i64 {
    REPLY.head[3]
}

/// Returns the simulated wall clock as of the last reply, in microseconds since 1970.
pub(crate) unsafe fn wall_clock() -> i64 {
    REPLY.head[4]
}

/// Returns the simulated process id, which each reply contains.
pub(crate) unsafe fn process_id() -> i32 {
    REPLY.head[5] as i32
}
