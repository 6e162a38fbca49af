//! The table `[incident]`. It marks a scenario as the replay of a real incident, and relates the time of a run to the
//! clock of the logs. It also states how long the outages in the logs lasted. It changes no run.

use crate::cluster::HostPlan;
use crate::random::Range;
use crate::reader::{BadScenario, Names, Reader};
use model::setup::Host;

/// Relates the time of a run to that of the logs: one renewal of a host id in the run, and its time in the logs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IncidentClock {
    /// The host that renews.
    pub of: Host,
    /// The number of the renewal, counted from 1 over all lockspaces.
    pub nth: u64,
    /// The time of the renewal, in seconds since midnight. `None`: the logs contain no time of day.
    pub time: Option<u64>,
    /// The date, as the file states it.
    pub day: Option<String>,
    /// Whether the files of the real incident show that a host lost its leases or was reset. A replay may end
    /// otherwise.
    pub lost: bool,
}

impl IncidentClock {
    /// Reads the table `[incident]`. Without the keys `of` and `nth`, it refers to the first renewal of the first host.
    pub(crate) fn read(table: &mut Reader<'_>, hosts: &[HostPlan]) -> Result<IncidentClock, BadScenario> {
        let labels = hosts.iter().map(|host| host.label.as_str()).collect::<Names<'_>>();
        let of = Host(table.named("of", &labels)?.map_or(0, |found| found.value as u8));
        let nth = table.number_or_default("nth")?;
        let time = table.text("time")?.map(|found| {
            let bad = || table.error(found.at, "time", "a time such as \"15:23:42\"", format!("{:?}", found.value));
            parse_time_of_day(&found.value).ok_or_else(bad)
        });
        let lost = table.flag("lost")?;
        Ok(IncidentClock { lost, of, nth, time: time.transpose()?, day: table.name("day")?.map(|found| found.value) })
    }
}

/// The length of an outage of the storage, as the logs of an incident show it. The script need not replay it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct LoggedOutage {
    /// The shortest and the longest length that fits the logs, in microseconds.
    pub lasts: Range,
    /// Whether the logs show its end. Otherwise it may have lasted any time longer.
    pub ended: bool,
}

impl LoggedOutage {
    /// Reads the tables `[[incident.outage]]` from the table `[incident]`.
    pub(crate) fn read_all(incident: &mut Reader<'_>) -> Result<Vec<LoggedOutage>, BadScenario> {
        incident.array("outage", |_, table| {
            let (lasts, ended) = (table.durations("lasts")?, table.flag("ended")?);
            let missing = || table.error(table.at(), "lasts", "a length such as \"123s..143s\"", "nothing");
            Ok(LoggedOutage { lasts: lasts.ok_or_else(missing)?.value, ended })
        })
    }
}

/// Converts `15:23:42` to seconds since midnight. `None`: the text is no time of day.
fn parse_time_of_day(text: &str) -> Option<u64> {
    match text.split(':').map(|part| part.parse().ok()).collect::<Option<Vec<u64>>>()?[..] {
        [hours @ 0..24, minutes @ 0..60, seconds @ 0..60] => Some(hours * 3_600 + minutes * 60 + seconds),
        _ => None,
    }
}
