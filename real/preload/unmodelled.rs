//! Ends a real sanlock or wdmd that calls a function which the simulated kernel does not model, and names the function.
//! Such a call would wait in real time, or act on a simulated descriptor or disk without effect.

use crate::call::FIRST_DESCRIPTOR;
use crate::crashes::fail;

/// Replaces these functions. Each has at most six arguments, which are integers or pointers. With `simulated`, only
/// calls are refused whose first argument is a simulated descriptor.
macro_rules! refuse {
    ($($name:ident)* ; simulated: $($on_file:ident)*) => { replace! {
        $( fn $name(a: i64, b: i64, c: i64, d: i64, e: i64, f: i64) -> i64 { refuse!($name) } )*
        $( fn $on_file(a: i32, b: i64, c: i64, d: i64, e: i64, f: i64) -> i64 where (a >= FIRST_DESCRIPTOR) {
            refuse!($on_file)
        } )*
    }};
    ($name:ident) => { fail(concat!("it has called ", stringify!($name), ", which leaselab does not simulate")) };
}

refuse! {
    select pselect ppoll epoll_create epoll_create1 timerfd_create timer_create inotify_init inotify_init1
    alarm pause sigwait sigwaitinfo sigtimedwait sigsuspend clock_nanosleep
    sem_wait sem_timedwait pthread_barrier_wait pthread_spin_lock pthread_mutex_timedlock pthread_cancel pthread_kill
    pthread_timedjoin_np pthread_rwlock_timedrdlock pthread_rwlock_timedwrlock
    system popen posix_spawn posix_spawnp wait4 waitid pipe
    aio_read aio_write io_pgetevents io_uring_queue_init preadv pwritev preadv2 pwritev2;
    simulated: sendto recvfrom readv writev shutdown dup2 dup3
}
