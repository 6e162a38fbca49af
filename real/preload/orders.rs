//! Carries out the orders that the simulated kernel gives a process in place of the result of a call: to handle a
//! signal, to let a later call fail, or to measure what it uses. Replaces the C functions that prepare for signals.

use crate::call::{Call, Order};
use crate::channel::post;
use crate::files::{fcntl, pipe2, write};
use crate::{Global, dlsym, mishaps, process};

const EINTR: i64 = -4;
const F_GETFD: i32 = 1;
const RTLD_DEFAULT: isize = 0;
/// The highest signal that the kernel delivers: SIGTERM.
const SIGNAL_MAX: usize = 15;
/// The signals that the kernel delivers: SIGHUP, SIGINT and SIGTERM.
const DELIVERED: [i32; 3] = [1, 2, 15];
const SIG_DFL: usize = 0;
const SIG_IGN: usize = 1;
/// The real descriptors below this number are counted.
const DESCRIPTORS_MAX: i32 = 256;

/// The address of the handler of each signal.
static HANDLERS: [Global<usize>; SIGNAL_MAX + 1] = [const { Global::new(SIG_DFL) }; SIGNAL_MAX + 1];
/// The end of the pipe whose other end the program has as its signalfd, and the signals that go there, one bit each.
static SIGNAL_PIPE: Global<(i32, u64)> = Global::new((-1, 0));

/// Carries out an order. Returns the result of the call in which the thread was waiting. `None`: the thread goes on
/// waiting, and has to make its call again.
pub(crate) unsafe fn obey(order: Order) -> Option<i64> {
    match order {
        Order::Signal(number) => return deliver(number).then_some(EINTR),
        Order::Fail(mishap, nth) => mishaps::PLANNED.set((mishap, nth)),
        Order::Measure => {
            let descriptors = (0..DESCRIPTORS_MAX).filter(|file| fcntl(*file, F_GETFD, 0) >= 0).count();
            post(Call::Measured, &[descriptors as i64, memory_in_use() as i64], &[]);
        }
    }
    None
}

/// Passes a signal to the program's signalfd or handler. Without either, ends the process. Returns whether a handler
/// has run.
unsafe fn deliver(number: i32) -> bool {
    let (pipe, signals) = SIGNAL_PIPE.get();
    if signals >> (number - 1) & 1 == 1 {
        // A `signalfd_siginfo` has 128 bytes, and begins with the number.
        let mut facts = [0; 32];
        facts[0] = number;
        write(pipe, facts.as_ptr().cast(), size_of_val(&facts));
        return false;
    }
    match HANDLERS[number as usize].get() {
        SIG_DFL => process::end(128 + number),
        SIG_IGN => false,
        handler => {
            let facts = [0_i32; 32];
            core::mem::transmute::<usize, unsafe extern "C" fn(i32, &[i32; 32], usize)>(handler)(number, &facts, 0);
            true
        }
    }
}

/// Returns how many bytes the program has allocated and not freed, as its sanitizer or the C library counts them.
unsafe fn memory_in_use() -> usize {
    /// The C library's `mallinfo`.
    #[repr(C)]
    struct Heap([u32; 10]);
    unsafe extern "C" {
        fn mallinfo() -> Heap;
    }
    const MAPPED: usize = 4;
    const ALLOCATED: usize = 7;
    let address = dlsym(RTLD_DEFAULT, c"__sanitizer_get_current_allocated_bytes".as_ptr().cast());
    // A `dlsym` that fails allocates a message, and the next one that succeeds frees it.
    dlsym(RTLD_DEFAULT, c"mallinfo".as_ptr().cast());
    match core::mem::transmute::<usize, Option<unsafe extern "C" fn() -> usize>>(address) {
        Some(allocated) => allocated(),
        None => {
            let Heap(sizes) = mallinfo();
            sizes[MAPPED] as usize + sizes[ALLOCATED] as usize
        }
    }
}

replace! {
    // Notes the handler, which is the first field of a `sigaction`.
    fn sigaction(number: i32, new: *const usize, old: usize) -> i32 where (DELIVERED.contains(&number)) {
        new.as_ref().into_iter().for_each(|handler| HANDLERS[number as usize].set(*handler));
        0
    }
    // Returns the end of a pipe from which the signals of the set can be read.
    fn signalfd(file: i32, signals: *const u64, flags: i32) -> i32 {
        let mut pair = [0; 2];
        if pipe2(&raw mut pair, flags) < 0 {
            return -1;
        }
        SIGNAL_PIPE.set((pair[1], *signals));
        pair[0]
    }
}
