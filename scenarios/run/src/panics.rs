//! Catches panics that are results: a failed assertion in a lease engine becomes the verdict of its run, and must not
//! print to standard error.
//!
//! A *search* is the work of one call of `all_quietly`, such as a run of the model checker.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};

thread_local! {
    /// Whether panics of this thread print nothing, because [`quietly`] returns their messages.
    static QUIET: Cell<bool> = const { Cell::new(false) };
}

/// How many searches are running. They have many threads, and each panic of an engine in one of them is a finding. So
/// meanwhile no thread prints its panics.
static SEARCHES: AtomicUsize = AtomicUsize::new(0);

/// Ensures that the panic hook is installed only once.
static HOOK: Once = Once::new();

/// Installs, once, a panic hook that prints nothing while this thread is quiet or a search runs.
fn install_hook() {
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            if !QUIET.get() && SEARCHES.load(Ordering::Relaxed) == 0 {
                usual(panic);
            }
        }));
    });
}

/// Runs `work`, and prints no panic of any thread meanwhile. The code that catches a panic reports it.
pub fn all_quietly<R>(work: impl FnOnce() -> R) -> R {
    /// Ends the search when dropped, even if `work` panics.
    struct SearchGuard;
    impl Drop for SearchGuard {
        fn drop(&mut self) {
            SEARCHES.fetch_sub(1, Ordering::Relaxed);
        }
    }
    install_hook();
    SEARCHES.fetch_add(1, Ordering::Relaxed);
    let _guard = SearchGuard;
    work()
}

/// Runs `work`, and returns the message as `Err` if it panics. This thread prints no panics meanwhile. Other threads
/// print their panics as usual: all threads share one panic hook, which is set once and checks a flag of the thread.
pub fn quietly<R>(work: impl FnOnce() -> R) -> Result<R, String> {
    install_hook();
    let before = QUIET.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    QUIET.set(before);
    result.map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic without a text").to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_its_text() {
        assert_eq!(quietly(|| 7), Ok(7));
        assert_eq!(quietly(|| panic!("plain")), Err::<(), _>("plain".to_owned()));
        let number = 3;
        assert_eq!(quietly(|| panic!("number {number}")), Err::<(), _>("number 3".to_owned()));
        // A call within another: the outer one stays quiet after the inner one has ended.
        let outer = quietly(|| {
            let inner = quietly(|| panic!("inner"));
            assert!(QUIET.get());
            inner
        });
        assert_eq!(outer, Ok(Err::<(), _>("inner".to_owned())));
        assert!(!QUIET.get());
    }
}
