//! multipath's `no_path_retry`, which the reader resolves to a storage's `kind` or `fails_after`.

use crate::random::Range;

pub(crate) const KEY: &str = "no_path_retry";
/// What the key takes.
pub(crate) const VALUES: &str = "a number up to 65535, \"fail\" or \"queue\"";
/// The seconds between two retries: multipath's default `polling_interval`.
const RETRY: u64 = 5;
/// multipath needs up to so many seconds more to notice the failure and to give up.
const NOTICED: u64 = 10;

/// How long multipath queues I/O while a disk has no path.
#[derive(Clone, Copy)]
pub(crate) enum Retries {
    Count(u16),
    ForEver,
}

impl Retries {
    pub(crate) fn parse(text: &str) -> Option<Retries> {
        match text {
            "queue" => Some(Retries::ForEver),
            "fail" => Some(Retries::Count(0)),
            _ => text.parse().ok().map(Retries::Count),
        }
    }

    /// Returns how long I/O waits before it fails. `None`: it never fails.
    pub(crate) fn fails_after(self) -> Option<Range> {
        let Retries::Count(count) = self else { return None };
        let queued = u64::from(count) * RETRY;
        Some(Range::secs(queued, queued + NOTICED))
    }
}
