//! Replaces the pthread functions of the real sanlock and wdmd: threads are coroutines, and the simulated kernel
//! decides which one runs. `post` sends that kernel a call, and `ask` also waits for the reply, while other threads may
//! run.
//!
//! A thread's number is its index in `THREADS`, and 0 is the main thread. A thread waits for an *address*, like a
//! futex: that of a mutex or condition variable, or the number of the thread that it joins.

use crate::call::{Call, FOR_EVER, Mishap};
use crate::channel::{ask, post, process_id};
use crate::mishaps::strikes;
use crate::{Global, shortcuts, time};

const THREADS_MAX: usize = 512;
const STACK: usize = 8 << 20;
const EAGAIN: i32 = 11;
const EBUSY: i32 = 16;
const ETIMEDOUT: i32 = 110;
const SYS_GETTID: i64 = if cfg!(target_arch = "x86_64") { 186 } else { 178 };

/// The C library's `ucontext_t`: the saved registers and the stack of a coroutine.
#[repr(C, align(16))]
struct Context {
    flags: usize,
    link: usize,
    stack: usize,
    stack_flags: usize,
    stack_size: usize,
    registers: [usize; 640],
}

/// The function that a thread runs.
type Function = unsafe extern "C" fn(usize) -> usize;

/// One place in the table of threads.
struct Thread {
    context: Context,
    /// The address of the stack. Zero: none was allocated yet.
    stack: usize,
    /// `None`: the place is free, or is that of the main thread.
    function: Option<Function>,
    /// The argument of the function, and later its result.
    value: usize,
    has_ended: bool,
}

static mut THREADS: [Thread; THREADS_MAX] = unsafe { core::mem::zeroed() };
/// The number of the thread that runs.
pub(crate) static CURRENT: Global<usize> = Global::new(0);

unsafe extern "C" {
    fn pthread_condattr_getclock(attributes: usize, clock: *mut i32) -> i32;
    fn getcontext(context: *mut Context) -> i32;
    fn makecontext(context: *mut Context, function: unsafe extern "C" fn(), count: i32, ...);
    fn mmap(address: usize, length: usize, protection: i32, flags: i32, file: i32, offset: i64) -> usize;
}

/// Suspends the current thread and continues thread `next`, unless they are the same.
pub(crate) unsafe fn switch_to(next: usize) {
    let last = CURRENT.replace(next);
    if last != next {
        if let Some(stack) =
            crate::sanitizers::announce_stack(THREADS[next].context.stack, THREADS[next].context.stack_size)
        {
            (THREADS[last].context.stack, THREADS[last].context.stack_size) = stack;
        }
        shortcuts::swap_context((&raw mut THREADS[last].context).cast(), (&raw const THREADS[next].context).cast());
    }
}

/// The entry point of each new coroutine: runs the thread's function, and ends the thread with its result.
unsafe extern "C" fn thread_main() {
    if let Some(function) = THREADS[CURRENT.get()].function {
        pthread_exit(function(THREADS[CURRENT.get()].value));
    }
}

/// Wakes one or `all` of the threads that wait for `address`. Returns 0, for success.
unsafe fn wake(address: usize, all: bool) -> i32 {
    post(Call::Wake, &[address as i64, all.into()], &[]);
    0
}

/// Waits until another thread wakes `address`, for at most `limit` microseconds. Returns 0 if the thread was woken (the
/// kernel's result 1), or else ETIMEDOUT.
unsafe fn wait(address: usize, limit: i64) -> i32 {
    if ask(Call::Wait, &[limit, address as i64], &[]) == 1 { 0 } else { ETIMEDOUT }
}

/// Waits for a condition variable like [`wait`], and unlocks the mutex meanwhile.
unsafe fn wait_unlocked(condition: usize, mutex: *mut u32, limit: i64) -> i32 {
    shortcuts::note_wait(condition);
    pthread_mutex_unlock(mutex);
    let result = wait(condition, limit);
    pthread_mutex_lock(mutex);
    result
}

// The states of a mutex, in its first word. AWAITED: it is locked, and a thread waits for it.
const FREE: u32 = 0;
const LOCKED: u32 = 1;
const AWAITED: u32 = 2;

replace! {
    // Makes a coroutine in a free place of `THREADS`, and announces it to the kernel. The number of the place is the
    // handle.
    fn pthread_create(handle: *mut usize, attributes: usize, function: Function, value: usize) -> i32 {
        const READ_WRITE: i32 = 3;
        const PRIVATE_ANONYMOUS_STACK: i32 = 0x2_0022;
        let is_free = |number: &usize| { THREADS[*number].function }.is_none();
        let Some(number) = (1..THREADS_MAX).find(is_free).filter(|_| !strikes(Mishap::Thread)) else { return EAGAIN };
        let thread = &mut THREADS[number];
        // A place keeps its stack for the next thread.
        if thread.stack == 0 {
            thread.stack = mmap(0, STACK, READ_WRITE, PRIVATE_ANONYMOUS_STACK, -1, 0);
        }
        (thread.function, thread.value, thread.has_ended) = (Some(function), value, false);
        getcontext(&raw mut thread.context);
        (thread.context.stack, thread.context.stack_size) = (thread.stack, STACK);
        makecontext(&raw mut thread.context, thread_main, 0);
        *handle = number;
        post(Call::NewThread, &[number as i64, function as usize as i64], &[]);
        0
    }
    // Ends the current thread: stores its result, wakes the threads that join it, and never returns.
    fn pthread_exit(value: usize) -> () {
        (THREADS[CURRENT.get()].value, THREADS[CURRENT.get()].has_ended) = (value, true);
        wake(CURRENT.get(), true);
        ask(Call::EndThread, &[], &[]);
    }
    // If thread `number` has ended, takes its result, frees its place and returns 0. Otherwise returns EBUSY.
    fn pthread_tryjoin_np(number: usize, value: *mut usize) -> i32 {
        if !THREADS[number].has_ended {
            return EBUSY;
        }
        if let Some(value) = value.as_mut() {
            *value = THREADS[number].value;
        }
        THREADS[number].function = None;
        post(Call::Reap, &[number as i64], &[]);
        0
    }
    // Waits until thread `number` has ended, and takes its result. `pthread_exit` wakes that number as an address.
    fn pthread_join(number: usize, value: *mut usize) -> i32 {
        while pthread_tryjoin_np(number, value) != 0 {
            wait(number, FOR_EVER);
        }
        0
    }
    // These two do nothing, and report success.
    fn pthread_detach(number: usize) -> i32 { 0 }
    fn pthread_setname_np(number: usize, name: usize) -> i32 { 0 }
    // Returns a repeatable thread id: the simulated process id plus the number of the thread.
    fn gettid() -> i32 { process_id() + CURRENT.get() as i32 }
    // Replaces only the system call `gettid`.
    fn syscall(number: i64, a: i64, b: i64, c: i64, d: i64, e: i64, f: i64) -> i64 where (number == SYS_GETTID) {
        gettid().into()
    }
    // Locks a free mutex and returns 0, or else returns EBUSY. Needs no atomic operation, because no other thread runs
    // meanwhile.
    fn pthread_mutex_trylock(mutex: *mut u32) -> i32 {
        if *mutex != FREE {
            return EBUSY;
        }
        *mutex = LOCKED;
        0
    }
    // Waits until the mutex is free, and locks it. Marks a locked mutex as awaited, so that the unlock wakes this
    // thread.
    fn pthread_mutex_lock(mutex: *mut u32) -> i32 {
        while pthread_mutex_trylock(mutex) != 0 {
            *mutex = AWAITED;
            wait(mutex as usize, FOR_EVER);
        }
        0
    }
    // Frees the mutex, and wakes all threads that wait for it. Returns 0.
    fn pthread_mutex_unlock(mutex: *mut u32) -> i32 {
        if mutex.replace(FREE) == AWAITED { wake(mutex as usize, true) } else { 0 }
    }
    fn pthread_cond_wait(condition: usize, mutex: *mut u32) -> i32 { wait_unlocked(condition, mutex, FOR_EVER) }
    // Keeps the clock of a condition variable in its first word. Without attributes, that is the wall clock: 0.
    fn pthread_cond_init(condition: *mut i32, attributes: usize) -> i32 {
        *condition = 0;
        if attributes == 0 { 0 } else { pthread_condattr_getclock(attributes, condition) }
    }
    // These two wait at most until the time `until`: on the clock of the condition variable, or on the given one.
    fn pthread_cond_timedwait(condition: *mut i32, mutex: *mut u32, until: *const [i64; 2]) -> i32 {
        pthread_cond_clockwait(condition as usize, mutex, *condition, until)
    }
    fn pthread_cond_clockwait(condition: usize, mutex: *mut u32, clock: i32, until: *const [i64; 2]) -> i32 {
        wait_unlocked(condition, mutex, (time::micros(until) - time::now(clock)).max(0))
    }
    // A signal wakes one waiting thread, and a broadcast all.
    fn pthread_cond_signal(condition: usize) -> i32 { if shortcuts::can_defer(condition) { 0 } else { wake(condition, false) } }
    fn pthread_cond_broadcast(condition: usize) -> i32 { wake(condition, true) }
}
