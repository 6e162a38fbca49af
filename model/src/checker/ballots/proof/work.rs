//! Spreads the proof over threads, so that their number changes no result.

use super::obligation::Failure;
use crate::checker::search::{OnProgress, Options, Stop};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// Why there is no proof.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Unproved {
    /// An obligation does not hold in the abstraction.
    Failed(Failure),
    /// A limit has ended the work.
    Stopped(Stop),
}

pub(super) struct Workers<'a> {
    pub(super) options: &'a Options,
    pub(super) progress: OnProgress<'a>,
    pub(super) stop: &'a AtomicBool,
}

impl Workers<'_> {
    /// Returns the results of the jobs 0 to `count` − 1 in that order, or the failure of the first one that fails.
    pub(super) fn map<T: Send + Sync>(
        &self,
        count: usize,
        job: &(dyn Fn(usize) -> Result<T, Failure> + Sync),
    ) -> Result<Vec<T>, Unproved> {
        let results: Vec<_> = (0..count).map(|_| OnceLock::new()).collect();
        self.each(count, &|index| results[index].get_or_init(|| job(index)).is_ok());
        let stopped = Unproved::Stopped(Stop::Interrupted);
        results
            .into_iter()
            .map(|it| it.into_inner().ok_or_else(|| stopped.clone())?.map_err(Unproved::Failed))
            .collect()
    }

    fn each(&self, count: usize, succeeds: &(dyn Fn(usize) -> bool + Sync)) {
        let next = AtomicUsize::new(0);
        let work = || {
            let indices = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
            for index in indices.take_while(|index| *index < count && !self.stop.load(Ordering::Relaxed)) {
                if !succeeds(index) {
                    next.store(count, Ordering::Relaxed);
                }
            }
        };
        std::thread::scope(|scope| {
            // If the system refuses a thread, the others do its share.
            (1..self.options.threads.min(count))
                .for_each(|_| drop(std::thread::Builder::new().spawn_scoped(scope, work)));
            work();
        });
    }
}
