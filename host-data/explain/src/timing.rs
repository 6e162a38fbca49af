//! Collects the timeouts that lines state, so that each time in an answer is that of the line's own host.
//!
//! A lockspace's tag, such as `s3`, holds only until the daemon starts again.

use crate::line::Head;
use crate::recognise::Hit;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// sanlock's default io_timeout, in seconds.
const IO_TIMEOUT: u32 = 10;
/// The default timeout of the watchdog, in seconds.
pub(crate) const WATCHDOG: u32 = 60;

/// Limits the lockspaces of a run. The oldest are forgotten.
const SPACES_MAX: usize = 256;
/// Limits the runs that no explanation needs.
const SPARE_RUNS_MAX: usize = 8;
const DAY: u64 = 86_400;

/// The range of an io_timeout, as far as it is known.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct IoTimeout {
    /// The minimum, in seconds.
    pub least: u32,
    /// The maximum, in seconds.
    pub most: u32,
    /// Whether no line states it, so that this is sanlock's default.
    pub assumed: bool,
}

/// The timeout of a host's watchdog.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Watchdog {
    /// The timeout, in seconds.
    pub seconds: u32,
    /// Whether no line states it, so that this is the default.
    pub assumed: bool,
}

/// Returns the default time between SIGTERM and SIGKILL for a watchdog timeout, both in seconds.
pub fn default_grace(watchdog: u32) -> u32 {
    match watchdog {
        60.. => 40,
        30.. => 15,
        _ => 0,
    }
}

/// Returns the time between two tests of wdmd for a watchdog timeout, both in seconds.
pub fn test_interval(watchdog: u32) -> u32 {
    match watchdog {
        60.. => 10,
        30.. => 5,
        10.. => 2,
        _ => 1,
    }
}

/// What the user and the lines have stated. Times are in seconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timings {
    /// The user's io_timeout for all lines.
    pub(crate) given_io_timeout: Option<u32>,
    /// The user's watchdog timeout for all lines.
    pub(crate) given_watchdog: Option<u32>,
    /// The io_timeouts that the host's status states, by the names of the lockspaces.
    pub(crate) of_status: BTreeMap<String, u32>,
    /// The names of the lockspaces in the host's status, by their tags.
    pub(crate) names_of_status: BTreeMap<String, String>,
    runs: BTreeMap<usize, Run>,
    /// The index of each host's last run. `None` stands for the lines that name no host.
    last_runs: BTreeMap<Option<String>, usize>,
}

/// One sanlock daemon on one host, from its start to the next one.
#[derive(Clone, Debug, Default)]
struct Run {
    host: Option<String>,
    /// The io_timeout of lockspaces whose program passes none.
    default_io_timeout: Option<u32>,
    watchdog: Option<u32>,
    grace: Option<u32>,
    /// The time of day and the uptime of the last join. `None`: there was none, or the host has left since.
    joined: Option<(u32, u64)>,
    /// The lockspaces, by their tags. Lines without a tag count under the empty one.
    spaces: BTreeMap<String, Space>,
}

#[derive(Clone, Debug, Default)]
struct Space {
    name: Option<String>,
    io_timeout: Option<u32>,
    /// Whether its leases do not time out (NO_TIMEOUT).
    has_no_timeout: bool,
}

/// Returns the value on which all agree. `None`: there is none, or they differ.
fn agreed<T: PartialEq>(mut values: impl Iterator<Item = T>) -> Option<T> {
    let first = values.next()?;
    values.all(|other| other == first).then_some(first)
}

impl Timings {
    /// Remembers what a line of this host states. Returns the index of the line's run.
    pub(crate) fn note(&mut self, head: &Head, hit: &Hit) -> usize {
        let host = &head.host;
        if hit.entry.id == "daemon-started" || !self.last_runs.contains_key(host) {
            self.last_runs.insert(host.clone(), self.runs.last_key_value().map_or(0, |(last, _)| last + 1));
        }
        let index = self.last_runs[host];
        let run = self.runs.entry(index).or_insert_with(|| Run { host: host.clone(), ..Run::default() });
        match hit.entry.id {
            "joins" => run.joined = head.day.zip(head.clock),
            "removed-lockspace-well" => run.joined = None,
            _ => {}
        }
        if run.spaces.len() > SPACES_MAX
            && let Some(oldest) = run.spaces.keys().min_by_key(|tag| tag.len()).cloned()
        {
            run.spaces.remove(&oldest);
        }
        let seconds = |name: &str| hit.number(name).filter(|seconds| (1..256).contains(seconds));
        run.default_io_timeout = seconds("default_io_timeout").or(run.default_io_timeout);
        run.watchdog = hit.number("watchdog").filter(|seconds| (1..=3_600).contains(seconds)).or(run.watchdog);
        run.grace = hit.number("grace").filter(|seconds| *seconds <= 3_600).or(run.grace);
        let has_no_timeout = ["lease-late-no-timeout", "status-no-timeout"].contains(&hit.entry.id);
        if hit.space.is_some() || has_no_timeout || seconds("io_timeout").is_some() {
            let space = run.spaces.entry(hit.space.clone().unwrap_or_default()).or_default();
            space.io_timeout = seconds("io_timeout").or(space.io_timeout);
            space.has_no_timeout |= has_no_timeout;
            // Only the message with which a host joins has both the tag and the name (`ls`) of a lockspace.
            if let (Some(name), "joins") = (hit.value("ls"), hit.entry.id) {
                space.name = Some(name.to_owned());
            }
        }
        index
    }

    /// Forgets the runs that are over and not `needed`, if there are many.
    pub(crate) fn forget(&mut self, needed: impl ExactSizeIterator<Item = usize>) {
        if self.runs.len() > SPARE_RUNS_MAX + needed.len() + self.last_runs.len() {
            let needed = needed.chain(self.last_runs.values().copied()).collect::<BTreeSet<_>>();
            self.runs.retain(|run, _| needed.contains(run));
        }
    }

    /// Whether the host has joined a lockspace since its boot, and no line shows that it has left.
    pub(crate) fn is_joined(&self, head: &Head) -> bool {
        let joined = self.last_runs.get(&head.host).and_then(|run| self.runs[run].joined);
        let Some(((day_then, then), (day, now))) = joined.zip(head.day.zip(head.clock)) else { return false };
        // Within one boot, both clocks advance alike, apart from rounding.
        now >= then && ((u64::from(day_then) + now - then) % DAY).abs_diff(u64::from(day)) <= 2
    }

    /// Whether another daemon has started on the host of this run.
    pub(crate) fn is_over(&self, run: usize) -> bool {
        self.last_runs[&self.runs[&run].host] != run
    }

    /// Returns the names of the lockspaces that a line may be about.
    pub(crate) fn lockspaces<'a>(&'a self, run: usize, hit: &'a Hit) -> Vec<&'a str> {
        let of_wdmd = || hit.value("client")?.strip_prefix("sanlock_")?.split(':').next();
        let names: Vec<_> = match (&hit.space, of_wdmd()) {
            (Some(tag), _) => {
                let of_status = self.names_of_status.get(tag).filter(|_| !self.is_over(run));
                return self.name(run, tag).or(of_status.map(String::as_str)).into_iter().collect();
            }
            (None, Some(name)) => vec![name],
            (None, None) => self.runs[&run].spaces.values().filter_map(|space| space.name.as_deref()).collect(),
        };
        if names.is_empty() { self.of_status.keys().map(String::as_str).collect() } else { names }
    }

    /// Returns a value of a run, or else that on which the other runs agree that may be of the same host.
    fn stated<T: PartialEq>(&self, run: usize, value: impl Fn(&Run) -> Option<T>) -> Option<T> {
        let own = &self.runs[&run];
        let related =
            self.runs.values().filter(|other| own.host.is_none() || other.host.is_none() || other.host == own.host);
        value(own).or_else(|| agreed(related.filter_map(&value)))
    }

    /// Returns the name of the lockspace with this tag. `None`: no line has stated it.
    pub(crate) fn name(&self, run: usize, tag: &str) -> Option<&str> {
        self.runs[&run].spaces.get(tag)?.name.as_deref()
    }

    /// Whether the leases of the line's lockspace do not time out. For a line without a tag, that must hold for all
    /// lockspaces.
    pub(crate) fn has_no_timeout(&self, run: usize, hit: &Hit) -> bool {
        let spaces = &self.runs[&run].spaces;
        let is_marked = |tag: &str| spaces.get(tag).is_some_and(|space| space.has_no_timeout);
        match &hit.space {
            Some(tag) => is_marked(tag),
            None => {
                is_marked("")
                    || agreed(spaces.keys().filter(|tag| !tag.is_empty()).map(|tag| is_marked(tag))) == Some(true)
            }
        }
    }

    pub(crate) fn watchdog(&self, run: usize) -> Watchdog {
        let known = self.given_watchdog.or_else(|| self.stated(run, |run| run.watchdog));
        Watchdog { seconds: known.unwrap_or(WATCHDOG), assumed: known.is_none() }
    }

    /// Returns the time between SIGTERM and SIGKILL.
    pub(crate) fn grace(&self, run: usize) -> u32 {
        self.stated(run, |run| run.grace).unwrap_or_else(|| default_grace(self.watchdog(run).seconds))
    }

    /// Returns the io_timeout N for a line: the user's, or else that of its lockspace, or else the value on which all
    /// lockspaces agree, or else the daemon's default, or else sanlock's. If the age of the lease in the message
    /// contradicts that value, returns the range that the age allows.
    pub(crate) fn io_timeout(&self, run: usize, hit: &Hit) -> IoTimeout {
        let own = hit.space.as_ref().and_then(|tag| self.runs[&run].spaces.get(tag)?.io_timeout);
        let of_status = agreed(self.lockspaces(run, hit).into_iter().map(|name| self.of_status.get(name).copied()));
        let own = own.or(of_status.flatten().filter(|_| !self.is_over(run)));
        // The flag says whether lockspaces have the value. Programs may pass another one than the daemon's default.
        let of_host = self.stated(run, |run| {
            let common = agreed(run.spaces.values().filter_map(|space| space.io_timeout));
            common.map(|seconds| (seconds, true)).or(run.default_io_timeout.map(|seconds| (seconds, false)))
        });
        let known = self.given_io_timeout.or(own).map(|seconds| (seconds, true)).or(of_host);
        let (likely, is_certain) = known.unwrap_or((IO_TIMEOUT, false));
        let (least, most) = match (hit.entry.id, hit.number("age")) {
            // Warnings come from an age of 6N until 8N. N is from 1 to 255, which limits the ages.
            ("lease-warning", Some(age @ 6..2_040)) if !(6 * likely..8 * likely).contains(&age) => {
                (age / 8 + 1, age / 6)
            }
            // The lease is lost at an age of 8N. The daemon may notice that late, so a certain N counts more.
            ("lease-lost", Some(age @ 8..2_048)) if !is_certain && age / 8 != likely => (age / 8, age / 8),
            _ => return IoTimeout { least: likely, most: likely, assumed: known.is_none() },
        };
        IoTimeout { least, most: most.min(255), assumed: false }
    }
}
