//! Reads the keys of multipath, which may stand in `[cluster]` and in `[[storage]]`.

use crate::delays::{Multipath, PathTimers, Retries};
use crate::reader::{BadScenario, Reader};

pub(crate) const KEYS: [&str; 3] = [Retries::KEY, "polling_interval", "fast_io_fail_tmo"];
/// vdsm's value, which counts if a file states only a timer.
const USUAL_RETRIES: Retries = Retries::Count(16);

/// Those of the keys that one table has.
#[derive(Clone, Copy, Default)]
pub(crate) struct MultipathKeys {
    /// Where each of [`KEYS`] stands in the file.
    positions: [Option<usize>; KEYS.len()],
    retries: Option<Retries>,
    polling_interval: Option<u32>,
    fast_io_fail_tmo: Option<u32>,
}

impl MultipathKeys {
    pub(crate) fn read(table: &mut Reader<'_>) -> Result<MultipathKeys, BadScenario> {
        Ok(MultipathKeys {
            positions: KEYS.map(|key| table.position(key)),
            retries: table.retries()?.map(|found| found.value),
            polling_interval: table.second("polling_interval")?.map(|found| found.value as u32),
            fast_io_fail_tmo: table.second("fast_io_fail_tmo")?.map(|found| found.value as u32),
        })
    }

    pub(crate) fn positions(self) -> impl Iterator<Item = (&'static str, usize)> {
        KEYS.into_iter().zip(self.positions).filter_map(|(key, at)| Some((key, at?)))
    }

    pub(crate) fn has(self, key: &str) -> bool {
        self.positions().any(|(stated, _)| stated == key)
    }

    /// Returns the settings of a storage with these keys, and with those of the `cluster`. `None`: neither has any.
    pub(crate) fn over(self, cluster: MultipathKeys) -> Option<Multipath> {
        self.positions().chain(cluster.positions()).next()?;
        let usual = PathTimers::USUAL;
        let timers = PathTimers::new(
            self.polling_interval.or(cluster.polling_interval).unwrap_or(usual.polling_interval),
            self.fast_io_fail_tmo.or(cluster.fast_io_fail_tmo).unwrap_or(usual.fast_io_fail_tmo),
        );
        Some(Multipath::new(self.retries.or(cluster.retries).unwrap_or(USUAL_RETRIES), timers))
    }
}
