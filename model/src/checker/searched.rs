//! The searches of each space, compiled in this crate.

use super::search::{self, OnProgress, Options, Outcome, Path, Stuck, StuckGroup};
use super::{Finding, Space, ballots, cluster, contender, lvm, pool, timed};
use std::sync::atomic::AtomicBool;

/// The operations on a whole space. This crate compiles them once for each space, so that its users need not compile
/// them again.
pub trait Searched: Space + 'static {
    /// See [`search::explore`].
    fn explore(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Outcome<Self>
    where
        Self: Sized;

    /// See [`search::explore_nearest_first`].
    fn explore_nearest_first(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Outcome<Self>
    where
        Self: Sized,
    {
        search::explore_nearest_first(self, options, progress, stop)
    }

    /// See [`search::stuck`].
    fn stuck(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Stuck<Self>
    where
        Self: Sized;

    /// See [`search::stuck_by_reason`].
    fn stuck_by_reason(
        &self,
        options: &Options,
        progress: OnProgress<'_>,
        stop: &AtomicBool,
    ) -> (Stuck<Self>, Vec<StuckGroup<Self>>)
    where
        Self: Sized,
    {
        search::stuck_by_reason(self, options, progress, stop)
    }

    /// See [`search::other_paths`].
    fn other_paths(&self, finding: Finding, states: usize, most: usize, each: &mut dyn FnMut(&Path<Self>) -> bool)
    where
        Self: Sized;
}

macro_rules! searched {
    ($($space:ty)*) => {$(
        impl Searched for $space {
            /// Runs [`search::explore`] on this space.
            fn explore(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Outcome<Self> {
                search::explore(self, options, progress, stop)
            }

            /// Runs [`search::explore_nearest_first`] on this space.
            fn explore_nearest_first(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Outcome<Self> {
                search::explore_nearest_first(self, options, progress, stop)
            }

            /// Runs [`search::stuck`] on this space.
            fn stuck(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Stuck<Self> {
                search::stuck(self, options, progress, stop)
            }

            /// Runs [`search::stuck_by_reason`] on this space.
            fn stuck_by_reason(&self, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> (Stuck<Self>, Vec<StuckGroup<Self>>) {
                search::stuck_by_reason(self, options, progress, stop)
            }

            /// Runs [`search::other_paths`] on this space.
            fn other_paths(&self, finding: Finding, states: usize, most: usize, each: &mut dyn FnMut(&Path<Self>) -> bool) {
                search::other_paths(self, finding, states, most, each);
            }
        }
    )*};
}

searched! { ballots::Ballots timed::Timed cluster::Cluster pool::Pool contender::Contender lvm::Lvm }
