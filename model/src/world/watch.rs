//! Lets the invariants of a user look at the world after each step.

use super::World;
use super::host::OpenRequest;
use crate::setup::{Host, LockspaceIx};
use lease_core::api::Request;
use std::fmt;

/// Code of a user that follows one run. It may remember values, so each copy of a world has its own.
pub trait Watch: Send + Sync {
    /// Unwinds to end the run, as a failed assertion does.
    fn after_step(&mut self, world: &World);

    fn copy(&self) -> Box<dyn Watch>;
}

/// A watch changes nothing in its world, so it takes no part in comparisons.
#[derive(Default)]
pub(super) struct Watched(pub(super) Option<Box<dyn Watch>>);

impl Clone for Watched {
    fn clone(&self) -> Watched {
        Watched(self.0.as_ref().map(|watch| watch.copy()))
    }
}

impl PartialEq for Watched {
    fn eq(&self, _: &Watched) -> bool {
        true
    }
}

impl Eq for Watched {}

impl fmt::Debug for Watched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.is_some().fmt(f)
    }
}

impl World {
    #[doc(hidden)]
    #[must_use]
    pub fn with_watch(self, watch: Option<Box<dyn Watch>>) -> World {
        World { watch: Watched(watch), ..self }
    }

    /// Whether the daemon of a host has answered its join of a lockspace, and has not begun to kill its users or to leave it.
    #[doc(hidden)]
    pub fn has_joined(&self, host: Host, lockspace: LockspaceIx) -> bool {
        let name = &self.setup.lockspace(lockspace).name;
        let is_join =
            |open: &OpenRequest| matches!(&open.request, Request::AddLockspace { name: own, .. } if own.same(name));
        self.daemon_up(host)
            && self.history.has_joined(host, lockspace)
            && !self.host(host).asked.iter().flatten().any(is_join)
    }

    #[cold]
    pub(super) fn call_watch(&mut self) {
        if let Some(mut watch) = self.watch.0.take() {
            watch.after_step(self);
            self.watch.0 = Some(watch);
        }
    }
}
