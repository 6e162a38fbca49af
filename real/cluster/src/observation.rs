//! What a run shows to an operator.

use crate::SECOND;
use serde::{Deserialize, Serialize};

/// Who had which subject when, who wrote, which harm was done, and how the commands ended. Times are seconds of the run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Observation {
    pub(crate) subjects: Vec<Subject>,
    pub(crate) resets: Vec<Reset>,
    #[serde(default)]
    pub(crate) lost: Vec<Lost>,
    /// The users of subjects that sanlock has stopped: by a signal, or with LVM by its kill command.
    #[serde(default)]
    pub(crate) kills: Vec<Mishap>,
    /// The first failed write of each use.
    #[serde(default)]
    pub(crate) failed_writes: Vec<Mishap>,
    /// The commands that only a script gives, in the order of their ends.
    pub(crate) commands: Vec<Ended>,
    /// The aimed faults, in the order of time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) hits: Vec<Hit>,
}

/// A fault that was aimed at a moment of its host's renewal period.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Hit {
    pub(crate) host: String,
    /// The verb of its event.
    pub(crate) fault: String,
    pub(crate) at: u64,
    /// The seconds since the host's last renewal. `None`: the host had stopped renewing.
    pub(crate) age: Option<u64>,
}

/// A volume, or a plain lease with its data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Subject {
    pub(crate) name: String,
    pub(crate) uses: Vec<Use>,
    /// When two hosts first had it, and not both shared. The disk of a VM counts in any mode.
    pub(crate) two_owners: Option<u64>,
    /// When a host first wrote although a later owner had written.
    pub(crate) two_writers: Option<u64>,
    /// For how long no host wrote to it, although none had given it up on purpose. Only gaps between series of writes
    /// count. `None`: that was not measured.
    #[serde(default)]
    pub(crate) downtime: Option<u64>,
}

/// A time in which one host has a subject.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Use {
    pub(crate) host: String,
    pub(crate) from: u64,
    /// `None`: to the end of the run.
    pub(crate) until: Option<u64>,
    /// The first and the last write of each series that no failure or long wait interrupts.
    pub(crate) writes: Vec<[u64; 2]>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Reset {
    pub(crate) host: String,
    pub(crate) at: u64,
}

/// A lockspace that a host has given up, because it could not renew its lease.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Lost {
    pub(crate) host: String,
    pub(crate) lockspace: String,
    /// `None`: the record does not say when.
    pub(crate) at: Option<u64>,
}

/// Something that has happened to a host's use of a subject.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Mishap {
    pub(crate) host: String,
    pub(crate) subject: String,
    /// `None`: the record does not say when.
    pub(crate) at: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Ended {
    pub(crate) host: String,
    pub(crate) command: String,
    pub(crate) is_done: bool,
}

impl Observation {
    /// Returns the first time with two owners, in microseconds.
    pub(crate) fn first_two_owners(&self) -> Option<u64> {
        self.subjects.iter().filter_map(|subject| subject.two_owners).min().map(|at| at * SECOND)
    }

    /// Returns a line for each use of a subject, each aimed fault and each harm, in the order of time.
    pub fn lines(&self) -> Vec<String> {
        let at = |second: u64| moment(second * SECOND);
        let uses = self.subjects.iter().flat_map(|subject| subject.uses.iter().map(move |it| (&subject.name, it)));
        let uses = uses.map(|(name, Use { host, from, until, writes })| {
            let series: Vec<_> =
                writes.iter().map(|[first, last]| format!("from {} to {}", at(*first), at(*last))).collect();
            let wrote =
                if series.is_empty() { "never writes".to_owned() } else { format!("writes {}", series.join(" and ")) };
            (*from, format!("{host} has {name} until {}, and {wrote}.", until.map_or("the end".to_owned(), at)))
        });
        let resets = self.resets.iter().map(|reset| (reset.at, format!("The watchdog resets {}.", reset.host)));
        let mut lines: Vec<_> = uses.chain(resets).collect();
        for Hit { host, fault, at, age } in &self.hits {
            let moment = match age {
                Some(0) => "just after a renewal".to_owned(),
                Some(age) => format!("{age} s after a renewal"),
                None => "which has stopped renewing".to_owned(),
            };
            lines.push((*at, format!("The {fault} hits {host}, {moment}.")));
        }
        for Lost { host, lockspace, at } in &self.lost {
            lines.extend(at.map(|at| (at, format!("{host} loses the lockspace {lockspace}."))));
        }
        for Mishap { host, subject, at } in &self.kills {
            lines.extend(at.map(|at| (at, format!("sanlock tries to stop the user of {subject} on {host}."))));
        }
        for Mishap { host, subject, at } in &self.failed_writes {
            lines.extend(at.map(|at| (at, format!("A write to {subject} fails on {host}."))));
        }
        lines.sort_by_key(|(second, _)| *second);
        lines.into_iter().map(|(second, line)| format!("{:>5}  {line}", at(second))).collect()
    }
}

/// Formats microseconds of a run as minutes and seconds: `2:05`.
pub fn moment(micros: u64) -> String {
    format!("{}:{:02}", micros / SECOND / 60, micros / SECOND % 60)
}
