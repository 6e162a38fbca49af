//! The connection from a real sanlock or wdmd, into which this library is preloaded, to the simulated kernel in the
//! simulator's process. Calls without a reply are queued in a mailbox, and passed together with the next call that has
//! a reply.

use crate::call::{Call, CallHead, KILLED};
use crate::files::close;
use crate::mailbox::{Mailbox, Turn};
use crate::{__errno_location, _exit, Global, exit, passing, shortcuts, threads};

/// The descriptor of the socket to the kernel: standard input, or the socket that a forked child has got in its place.
pub(crate) static SOCKET: Global<i32> = Global::new(0);
/// Whether the process has made a call since the check for endless loops last cleared this.
pub(crate) static HAS_CALLED: Global<bool> = Global::new(false);
/// The simulated descriptor on which the last call has sent bytes. Until the next reply, nothing can close its other
/// end, so further bytes need no reply.
pub(crate) static WRITABLE: Global<Option<i32>> = Global::new(None);

/// `None`: the process is not connected yet.
static mut MAILBOX: Option<Mailbox> = None;

/// Returns the mailbox. Ends the process if it has none.
unsafe fn mailbox<'a>() -> &'a mut Mailbox {
    let place = &raw mut MAILBOX;
    (*place).as_mut().unwrap_or_else(|| _exit(1))
}

/// Receives the mailbox over the socket. A forked child gives up that of its parent.
pub(crate) unsafe fn connect() {
    let file = passing::receive(SOCKET.get()).unwrap_or_else(|| _exit(1));
    MAILBOX = Mailbox::map(file);
    close(file);
}

/// Queues a call with its arguments and bytes, and does not wait for a reply. The kernel gets the call at the latest
/// with the next call that waits.
pub(crate) unsafe fn post(call: Call, arguments: &[i64], bytes: &[u8]) {
    let mut head: CallHead = [bytes.len() as i64, call as i64, 0, 0, 0, 0, 0];
    head[2..][..arguments.len()].copy_from_slice(arguments);
    shortcuts::HAS_PRINTED.set(call == Call::Print);
    if !mailbox().post(&head, bytes) {
        flush();
        assert!(mailbox().post(&head, bytes));
    }
}

/// Lets the kernel carry out the queued calls, and waits until it passes the turn back. Ends the process if the channel
/// is closed: that is how the kernel kills it.
pub(crate) unsafe fn flush() {
    let mut turn = if mailbox().pass(Turn::Kernel) { Turn::Kernel } else { Turn::Closed };
    while turn == Turn::Kernel {
        turn = mailbox().wait(Turn::Kernel, None);
    }
    if turn == Turn::Closed {
        _exit(0);
    }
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
    if mailbox().reply().0[1] == KILLED {
        exit(0);
    }
    // The reply may be for another thread, which then runs. The calling thread continues here when a later reply is for
    // it, and the mailbox then holds that later reply.
    threads::switch_to(mailbox().reply().0[1] as usize);
    *__errno_location() = errno;
    // The result: see `ReplyHead`.
    let result = mailbox().reply().0[2];
    match crate::call::Order::decode(result) {
        Some(order) => crate::orders::obey(order).unwrap_or_else(|| ask(call, arguments, bytes)),
        None => result,
    }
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
    mailbox().reply().1
}

/// Returns the simulated monotonic clock as of the last reply, in microseconds.
pub(crate) unsafe fn monotonic_clock() -> i64 {
    mailbox().reply().0[3]
}

/// Returns the simulated wall clock as of the last reply, in microseconds since 1970.
pub(crate) unsafe fn wall_clock() -> i64 {
    mailbox().reply().0[4]
}

/// Returns the simulated process id, which each reply contains.
pub(crate) unsafe fn process_id() -> i32 {
    mailbox().reply().0[5] as i32
}
