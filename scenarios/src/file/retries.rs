//! multipath's `no_path_retry`, which the reader resolves to a storage's `kind` or `fails_after`.

use crate::file::random::Range;
use crate::file::reader::{BadScenario, Located, Reader};
use crate::file::vms::{StorageKind, StoragePlan};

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

    /// `None`: the table lacks the key.
    pub(crate) fn read(table: &mut Reader<'_>) -> Result<Option<Located<Retries>>, BadScenario> {
        table.number_or_word(KEY, VALUES, Retries::parse)
    }

    pub(crate) fn apply(self, storage: &mut StoragePlan) {
        match self {
            Retries::ForEver => storage.kind = StorageKind::Hard,
            Retries::Count(count) => {
                let queued = u64::from(count) * RETRY;
                storage.gives_up = Range::secs(queued, queued + NOTICED);
            }
        }
    }
}
