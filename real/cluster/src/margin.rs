//! How many seconds the emulated hosts had to spare before each kind of harm.

use crate::SECOND;
use crate::aim::{TEST_INTERVAL, WATCHDOG};
use crate::follower::Follower;
use crate::record::Record;
use crate::trial::Trial;
use serde::{Deserialize, Serialize};

/// A renewal is late if it ends more than so many seconds after it was due.
const LATE: u64 = 3;

/// The least time that a host or a subject had to spare before one kind of harm.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Margin {
    /// The harm.
    pub before: Limit,
    /// The label of the host. For a downtime, the name of the lease or volume.
    pub of: String,
    /// Negative if the limit was passed. `None`: the harm has happened, or the downtime lasted to the end of the run.
    pub seconds: Option<i64>,
}

/// What a [`Margin`] counts against.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Limit {
    /// The expiry of the host's lease, at which sanlock stops its users.
    Kill,
    /// The earliest reset that any phase of wdmd's tests allows.
    Reset,
    /// The scenario's `max_downtime`.
    MaxDowntime,
}

/// The margins of one host, from the times in its sanlock.log. These are seconds since its boot.
#[derive(Default)]
pub(crate) struct Spare {
    lease: Option<i64>,
    reset: Option<i64>,
    has_expired: bool,
}

impl Spare {
    /// Notes a renewal that has ended at `now`. `last` is the timestamp of the one before.
    pub(crate) fn renewed(&mut self, io_timeout: u64, last: u64, now: u64) {
        if now > last + 2 * io_timeout + LATE {
            lower(&mut self.lease, last + 8 * io_timeout, now);
            self.disarmed(io_timeout, last, now);
        }
    }

    pub(crate) fn expired(&mut self) {
        self.has_expired = true;
    }

    /// Notes the end of a lockspace's last user. That is no measurement if the host leaves on purpose.
    pub(crate) fn users_ended(&mut self, io_timeout: u64, last: u64, now: u64) {
        if self.has_expired {
            self.disarmed(io_timeout, last, now);
        }
    }

    /// Notes that an old timestamp no longer fails wdmd's tests. wdmd notices that within a second.
    fn disarmed(&mut self, io_timeout: u64, last: u64, now: u64) {
        lower(&mut self.reset, last + 8 * io_timeout + WATCHDOG - TEST_INTERVAL, now + 1);
    }

    /// Returns what was measured. A host whose renewals were all in time has no margins.
    pub(crate) fn margins(&self, host: &str, has_watchdog: bool, is_reset: bool) -> Vec<Margin> {
        let margin = |before, seconds| Margin { before, of: host.to_owned(), seconds };
        let mut margins = Vec::new();
        if self.has_expired {
            margins.push(margin(Limit::Kill, None));
        } else if self.lease.is_some() {
            margins.push(margin(Limit::Kill, self.lease));
        }
        if is_reset {
            margins.push(margin(Limit::Reset, None));
        } else if has_watchdog && self.reset.is_some() {
            margins.push(margin(Limit::Reset, self.reset));
        }
        margins
    }
}

fn lower(least: &mut Option<i64>, limit: u64, now: u64) {
    let left = limit as i64 - now as i64;
    *least = Some(least.map_or(left, |least| least.min(left)));
}

/// Returns the margins of a record's hosts, and those of its subjects against `max_downtime`.
pub(crate) fn all(trial: &Trial, record: &Record) -> Vec<Margin> {
    let mut margins = record.margins.clone();
    let Some(most) = trial.scenario.forbidden().downtime_micros_max else { return margins };
    for subject in &record.observation.subjects {
        let last_write = subject.uses.iter().filter_map(|used| used.writes.last()).map(|[_, last]| *last).max();
        let (Some(downtime), Some(last_write)) = (subject.downtime, last_write) else { continue };
        let is_down = downtime > 0 && last_write * SECOND + Follower::WRITES_APART < trial.duration();
        let seconds = if is_down { None } else { Some((most / SECOND) as i64 - downtime as i64) };
        margins.push(Margin { before: Limit::MaxDowntime, of: subject.name.clone(), seconds });
    }
    margins
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(spare: &Spare, is_reset: bool) -> Vec<(Limit, Option<i64>)> {
        spare.margins("A", true, is_reset).into_iter().map(|margin| (margin.before, margin.seconds)).collect()
    }

    #[test]
    fn the_latest_renewal_decides_and_a_punctual_one_is_no_measurement() {
        let mut spare = Spare::default();
        spare.renewed(10, 100, 121);
        assert_eq!(seconds(&spare, false), []);
        spare.renewed(10, 121, 198);
        spare.renewed(10, 198, 230);
        assert_eq!(seconds(&spare, false), [(Limit::Kill, Some(3)), (Limit::Reset, Some(52))]);
    }

    #[test]
    fn after_an_expiry_only_the_end_of_the_users_gives_a_margin() {
        let mut spare = Spare::default();
        spare.users_ended(18, 50, 60);
        assert_eq!(seconds(&spare, false), []);
        spare.expired();
        assert_eq!(seconds(&spare, false), [(Limit::Kill, None)]);
        assert_eq!(seconds(&spare, true), [(Limit::Kill, None), (Limit::Reset, None)]);
        spare.users_ended(18, 100, 297);
        assert_eq!(seconds(&spare, false), [(Limit::Kill, None), (Limit::Reset, Some(-4))]);
    }
}
