//! Marks the threads whose panics are caught and become results. Such a thread is *quiet*: the panic hook of the
//! simulator prints nothing for it. The mark belongs to one thread, because other threads of the process may run a
//! user's tests.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

thread_local! {
    static QUIET: Cell<bool> = const { Cell::new(false) };
}

pub fn is_quiet() -> bool {
    QUIET.get()
}

/// Runs `work` while this thread is quiet. Other code must catch and report a panic.
#[inline]
pub fn while_quiet<R>(work: impl FnOnce() -> R) -> R {
    /// Restores the mark, even if `work` panics.
    struct Restore(bool);
    impl Drop for Restore {
        #[inline]
        fn drop(&mut self) {
            QUIET.set(self.0);
        }
    }
    let _restore = Restore(QUIET.replace(true));
    work()
}

/// Runs `work` while this thread is quiet, and returns its panic as `Err`.
#[inline]
pub fn catch_quietly<R>(work: impl FnOnce() -> R) -> std::thread::Result<R> {
    while_quiet(|| catch_unwind(AssertUnwindSafe(work)))
}
