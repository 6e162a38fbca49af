//! Catches panics that are results: a failed assertion in a lease engine becomes the verdict of its run, and must not
//! print to standard error.

use model::checker::panics::{catch_quietly, is_quiet, while_quiet};
use std::any::Any;
use std::cell::Cell;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    /// Where this thread has panicked last. Only a hook learns that.
    static LOCATION: Cell<Option<String>> = const { Cell::new(None) };
}

/// A panic in the code of a user.
#[derive(Clone, Debug)]
pub struct Panic {
    message: String,
    /// `None`: another hook has replaced ours.
    location: Option<String>,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "panicked at {}: {}", self.location.as_deref().unwrap_or("an unknown place"), self.message)
    }
}

/// Runs code of a user, and returns its panic as `Err`. The panic is printed as usual unless this thread is quiet.
#[inline]
pub fn catch<R>(work: impl FnOnce() -> R) -> Result<R, Panic> {
    install_hook();
    catch_unwind(AssertUnwindSafe(work))
        .map_err(|panic| Panic { message: message_of(&*panic), location: LOCATION.take() })
}

fn message_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic without a text").to_owned()
}

/// Installs, once, a panic hook that prints nothing for a quiet thread, and calls the earlier hook for all others.
fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            // This fails only while the thread ends.
            _ = LOCATION.try_with(|location| location.set(panic.location().map(ToString::to_string)));
            if !is_quiet() {
                usual(panic);
            }
        }));
    });
}

/// Runs `work`, and prints no panic of this thread meanwhile, nor of the threads of a search that it starts. The code
/// that catches a panic reports it. All other threads print their panics as usual.
pub fn all_quietly<R>(work: impl FnOnce() -> R) -> R {
    install_hook();
    while_quiet(work)
}

/// Runs `work`, and returns the message as `Err` if it panics. This thread prints no panics meanwhile. Other threads
/// print their panics as usual: all threads share one panic hook, which is set once and checks a flag of the thread.
pub fn quietly<R>(work: impl FnOnce() -> R) -> Result<R, String> {
    install_hook();
    catch_quietly(work).map_err(|panic| message_of(&*panic))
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
            assert!(is_quiet());
            inner
        });
        assert_eq!(outer, Ok(Err::<(), _>("inner".to_owned())));
        assert!(!is_quiet());
    }
}
