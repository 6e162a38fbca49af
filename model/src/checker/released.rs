//! The checker's public names of earlier releases. Each deprecated item only forwards to the new name that its note
//! states.

#![allow(deprecated)]

pub(crate) mod checker {
    #[deprecated(since = "0.2.0", note = "use `FollowError`")]
    pub type Lost = crate::checker::FollowError;

    thread_local! {
        /// The calls that `forward` has in progress on this thread: the type of the state space, and the method.
        static FORWARDING: std::cell::RefCell<Vec<[&'static str; 2]>> = const { std::cell::RefCell::new(Vec::new()) };
    }

    /// Runs `call`, with which the default of an old method of the checker's trait `Space` forwards to the new `method`
    /// of the type `S`. The default of the new method calls the old method, so that a space may implement either.
    ///
    /// # Panics
    ///
    /// If the space implements neither. Without this check, the stack would overflow.
    pub(crate) fn forward<S: ?Sized>(method: &'static str, call: impl FnOnce() -> String) -> String {
        // Removes the entry from `FORWARDING` again, even if the call panics.
        struct Entry;
        impl Drop for Entry {
            fn drop(&mut self) {
                FORWARDING.with_borrow_mut(Vec::pop);
            }
        }
        let space = std::any::type_name::<S>();
        assert!(
            !FORWARDING.with_borrow(|all| all.contains(&[space, method])),
            "{space} must implement Space::{method}"
        );
        FORWARDING.with_borrow_mut(|all| all.push([space, method]));
        let _entry = Entry;
        call()
    }
}

pub(crate) mod intern {
    #[deprecated(since = "0.2.0", note = "use `LocalCache`")]
    pub type Lately<V> = crate::checker::intern::LocalCache<V>;
}

pub(crate) mod search {
    #[deprecated(since = "0.2.0", note = "use `other_paths`")]
    pub use crate::checker::search::other_paths as ways;
    #[deprecated(since = "0.2.0", note = "use `OwnerCounts`")]
    pub type Owning = crate::checker::search::OwnerCounts;
    #[deprecated(since = "0.2.0", note = "use `OnProgress`")]
    pub type Tell<'a> = crate::checker::search::OnProgress<'a>;
}

impl crate::checker::Bound {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `describe`")]
    pub fn told(&self, complete: bool) -> String {
        self.describe(complete)
    }
}
