//! Collects what sanlock's log says about each boot of a host: starts, requests, failed renewals and signals.
//!
//! In the log, a *tag* such as `s1` stands for a lockspace; the line with which the host joins gives its name. The
//! *wall clock* is the date and time of day, in seconds as `moment.rs` counts them.

mod outages;
mod rejections;

pub use rejections::Rejection;

use crate::cause::Cause;
use crate::head::Line;
use crate::message::Message;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The names of a lockspace and of a resource in it.
pub type LeaseName = (Arc<str>, Arc<str>);

/// How many entries one file adds to `Boot::clocks` at most.
const CLOCKS: usize = 999;
/// sanlock's default io_timeout, in seconds. It is assumed until a line states another one.
pub const USUAL_IO_TIMEOUT: f64 = 10.0;
/// The default timeout of the watchdog, in seconds. Up to sanlock 3.8.5, there is no other.
pub const USUAL_WATCHDOG: u32 = 60;
/// Signals and failed renewals of a lockspace belong together if at most this many seconds are between them.
const SAME_LOSS: f64 = 400.0;

/// The failed renewals of one lockspace since its last success. Times are in seconds since boot.
#[derive(Clone, PartialEq, Debug)]
pub struct Failing {
    /// The lockspace. If no line contains its name, this is its tag, such as `s1`.
    pub lockspace: Arc<str>,
    /// The last renewal that succeeded.
    pub since: f64,
    /// When the first failed attempt began.
    pub first_issue: f64,
    /// When the last attempt failed.
    pub last_failure: f64,
    /// The earliest and the latest time at which the storage may have answered again. `None`: the log does not show it.
    pub ended: Option<(f64, f64)>,
    /// When the host gave up its leases.
    pub lost: Option<f64>,
    /// The io_timeout with which it gave them up, in seconds. `None`: it kept them, or no earlier line states it.
    pub lost_with: Option<f64>,
    /// Whether the leases of the lockspace do not time out (`NO_TIMEOUT`).
    pub no_timeout: bool,
    /// When the last attempt failed that got an error at once.
    prompt_failure: Option<f64>,
}

impl Failing {
    /// Creates failed renewals without an end or a lost lease.
    fn new(lockspace: Arc<str>, since: f64, first_issue: f64, last_failure: f64) -> Failing {
        Failing {
            lockspace,
            since,
            first_issue,
            last_failure,
            ended: None,
            lost: None,
            lost_with: None,
            no_timeout: false,
            prompt_failure: None,
        }
    }
}

/// A start of the daemon.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Start {
    /// Seconds since boot.
    pub at: u64,
    /// The daemon's version.
    pub version: String,
    /// The name that the daemon gives to its host.
    pub host_name: String,
    /// The host's name in the network. `None`: the line does not state it.
    pub node: Option<String>,
    /// The io_timeout of lockspaces that are joined without one of their own, in seconds. `None`: the line does not
    /// state it.
    pub io_timeout: Option<u32>,
    /// The timeout of the watchdog, in seconds. A line without one stands for the default.
    pub watchdog: u32,
}

/// The requests for a lease.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LeaseRequests {
    /// Whether the lease is where oVirt keeps the leases of virtual machines, and no others.
    pub of_machine: bool,
    /// The time of each request, in seconds since boot.
    pub at: Vec<u32>,
    /// The times of the requests that say that they are shared.
    pub shared: Vec<u32>,
    /// The processes of the requests that name one, each after its time.
    pub pids: Vec<(u32, i64)>,
}

/// An event in the log that is neither a start, a request nor a failed renewal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// The host joins a lockspace with this id.
    Joins(Arc<str>, u64),
    /// The daemon sees a host in a lockspace for the first time: the host's id, and how often it has joined.
    Sees(Arc<str>, u64, u64),
    /// Another host has stopped renewing in a lockspace: its id, and whether its watchdog's timeout has passed, too.
    Silent(Arc<str>, u64, bool),
    /// The host could not join a lockspace, with this result.
    JoinFailed(Arc<str>, i64),
    /// The record of another host id in a lockspace is no valid lease.
    OtherInvalid(Arc<str>),
    /// The host has lost its leases in a lockspace.
    Lost(Arc<str>),
    /// The host left a lockspace that was in use.
    Left(Arc<str>),
    /// A process was sent a signal: its pid, and the number of the signal.
    Signalled(i64, u8),
    /// The process with this pid has ended.
    Ended(i64),
}

/// What sanlock's log says about the time from one boot of a host to the next. Times are in seconds since that boot.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Boot {
    /// The times of the first and the last line, in seconds since boot.
    pub lines: (f64, f64),
    /// Whether no line contains a time. Then all times are made up.
    pub timeless: bool,
    /// The starts of the daemon.
    pub starts: Vec<Start>,
    /// The leases that clients asked for.
    pub asked: BTreeMap<LeaseName, LeaseRequests>,
    /// All other events, in order.
    pub events: Vec<(f64, Event)>,
    /// The failed renewals, by lockspace and last success.
    pub failing: Vec<Failing>,
    /// The renewals that failed for another cause than an outage.
    pub rejections: Vec<Rejection>,
    /// When a join began to wait for a host id that was not given up, and for how many seconds.
    pub waiting_joins: Vec<(f64, f64)>,
    /// The paths of the lockspaces that the host joined.
    pub paths: BTreeSet<String>,
    /// The io_timeout that the lines about a lockspace show, in seconds. See [`Boot::stated_io_timeout`].
    pub io_timeout: Option<f64>,
    /// The periods in which I/O got no answer, from lines that do not mention a renewal: from, until.
    pub unanswered: Vec<(f64, f64)>,
    /// The names of the files with lines of this boot. Only a `Collection` has them.
    pub files: Vec<String>,
    /// The time of the boot by the wall clock, as each of several lines implies it: its date less its uptime.
    clocks: Vec<f64>,
    /// The time of the boot by the wall clock, as the last line with a date implies it.
    last_clock: Option<f64>,
    /// For each file, the time of the first good answer to an I/O whose timeout that file does not show. The timeout
    /// may be in another file, because logs are rotated.
    answers: Vec<f64>,
    /// Signals without a reason in the log: the lockspace and the time.
    unexplained: Vec<(Arc<str>, f64)>,
    /// Whether the log has known messages other than signals and ended processes. Then it was not filtered, and would
    /// also contain a line about a lost lease.
    complete: bool,
    /// The names of the lockspaces, by their tags.
    tags: BTreeMap<String, Arc<str>>,
    /// For each thread, the index in `failing` of its last attempt.
    threads: BTreeMap<String, usize>,
    /// When each signal was last sent, by pid and number of the signal.
    signalled: BTreeMap<(i64, u8), f64>,
}

impl Boot {
    /// Returns the time of the boot by the wall clock. `None`: no line contains a date.
    pub fn clock(&self) -> Option<f64> {
        // Use the median. Both clocks are truncated to seconds, so single lines differ by one second, and the wall
        // clock may have been set.
        let mut clocks = self.clocks.clone();
        clocks.sort_by(f64::total_cmp);
        clocks.get(clocks.len() / 2).copied()
    }

    /// Returns whether a line may belong to this boot: its uptime does not jump back, and its date fits.
    fn may_contain(&self, line: &Line<'_>, uptime: f64) -> bool {
        // Threads may write slightly out of order.
        if uptime + 10.0 < self.lines.1 {
            return false;
        }
        let (Some(booted), Some(wall)) = (self.last_clock, line.wall) else { return true };
        // The wall clock is set now and then, and moves by an hour in spring and autumn.
        let moved = (wall - uptime - booted).abs();
        let date_fits = moved < 120.0 || (moved - 3_600.0).abs() < 120.0;
        // If the clock was wrong at the boot, it is set soon after, possibly by years.
        let follows_closely = uptime >= self.lines.1 && uptime < self.lines.1 + 600.0;
        date_fits || follows_closely
    }

    /// Returns the name of the lockspace with this tag. If no line has named it yet, returns the tag.
    fn lockspace_name(&self, tag: &str) -> Arc<str> {
        self.tags.get(tag).cloned().unwrap_or_else(|| Arc::from(tag))
    }

    /// Returns the index in `failing` of the failed renewals of a lockspace whose last success was at `since`. If there
    /// is no such entry, adds an entry whose first failed attempt began at `first_issue`.
    fn find_or_add_failing(&mut self, tag: &str, since: f64, first_issue: f64) -> usize {
        let name = self.lockspace_name(tag);
        let same = |one: &Failing| one.lockspace == name && (one.since - since).abs() < 0.5;
        if let Some(index) = self.last_failing(same) {
            return index;
        }
        self.failing.push(Failing::new(name, since, first_issue, first_issue));
        self.failing.len() - 1
    }

    /// Returns the index in `failing` of the last entry that `wanted` accepts. Searches only the latest 64 entries.
    /// That is enough, because a host has few lockspaces, each with its own renewals.
    fn last_failing(&self, wanted: impl Fn(&Failing) -> bool) -> Option<usize> {
        let from = self.failing.len().saturating_sub(64);
        self.failing[from..].iter().rposition(wanted).map(|index| from + index)
    }

    /// Returns the index in `failing` of the last entry of a lockspace. `None`: the lockspace has no entry, or its last
    /// success and its last failure are both before the time `after`.
    fn recent_failing(&self, tag: &str, after: f64) -> Option<usize> {
        let name = self.lockspace_name(tag);
        let index = self.last_failing(|one| one.lockspace == name)?;
        (self.failing[index].last_failure.max(self.failing[index].since) >= after).then_some(index)
    }

    /// Records what a line of sanlock says. `at` is its time in seconds since boot. Returns whether its message is
    /// known. Even an unknown message extends the boot to `at`, and its date helps to find the time of the boot.
    fn add(&mut self, line: &Line<'_>, at: f64) -> bool {
        if let Some(wall) = line.wall {
            self.last_clock = Some(wall - at);
            if self.clocks.len() < CLOCKS {
                self.clocks.push(wall - at);
            }
        }
        self.lines.1 = self.lines.1.max(at);
        let Some(message) = Message::read(line.text) else { return false };
        let timeout = self.assumed_io_timeout();
        // Any other message shows that the log was not filtered down to signals and ended processes.
        self.complete |= !matches!(message, Message::Kill { .. } | Message::Ended { .. });
        match message {
            Message::Started { version, host_name, node, io_timeout, watchdog } => {
                let io_timeout = io_timeout.map(|seconds| seconds as u32);
                // The daemon was set up anew, so the earlier lines no longer show the present io_timeout.
                if io_timeout != self.starts.last().and_then(|start| start.io_timeout) {
                    self.io_timeout = None;
                }
                self.starts.push(Start {
                    at: at as u64,
                    version: version.to_owned(),
                    host_name: host_name.to_owned(),
                    node: node.map(str::to_owned),
                    io_timeout,
                    watchdog: watchdog.map_or(USUAL_WATCHDOG, |seconds| seconds as u32),
                });
                // The new daemon numbers its lockspaces from the beginning.
                self.tags.clear();
                self.threads.clear();
            }
            Message::Joins { tag, lockspace, host_id, path } => {
                self.paths.insert(path.to_owned());
                let name = Arc::<str>::from(lockspace);
                self.tags.insert(tag.to_owned(), name.clone());
                self.events.push((at, Event::Joins(name, host_id)));
            }
            Message::Sees { tag, host_id, generation } => {
                let name = self.lockspace_name(tag);
                // The daemon has read the lockspace, so the storage answers. That ends an outage that cost the lease.
                let last = self.last_failing(|one| one.lockspace == name);
                let last = last.and_then(|index| self.failing.get_mut(index));
                if let Some(lost) = last.filter(|one| one.lost.is_some() && one.ended.is_none()) {
                    lost.ended = Some((lost.last_failure, at.max(lost.last_failure)));
                }
                self.events.push((at, Event::Sees(name, host_id, generation)));
            }
            Message::Silent { tag, host_id, is_dead } => {
                self.events.push((at, Event::Silent(self.lockspace_name(tag), host_id, is_dead)));
            }
            Message::JoinFailed { tag, result } => {
                self.events.push((at, Event::JoinFailed(self.lockspace_name(tag), result)));
            }
            Message::JoinWaits { delay } => self.waiting_joins.push((at, delay)),
            Message::OtherInvalid { tag } => {
                // There is a line for each host id.
                let event = Event::OtherInvalid(self.lockspace_name(tag));
                if self.events.last().is_none_or(|(_, last)| *last != event) {
                    self.events.push((at, event));
                }
            }
            Message::IoTimeout(seconds) => self.io_timeout = Some(seconds).filter(|seconds| *seconds >= 1.0),
            Message::Rejected { tag, cause, last_success, is_lost } => {
                self.add_rejection(tag, cause, last_success, is_lost, at);
            }
            Message::Overdue { tag, gap } => self.add_overdue(tag, gap, at),
            Message::Asks { lockspace, resource, of_machine, shared, pid } => {
                let key = (Arc::<str>::from(lockspace), Arc::<str>::from(resource));
                let asked = self.asked.entry(key).or_default();
                asked.of_machine |= of_machine;
                asked.at.push(at as u32);
                asked.shared.extend(shared.then_some(at as u32));
                asked.pids.extend(pid.map(|pid| (at as u32, pid)));
            }
            Message::RenewalError { tag, took, last_success } => {
                self.add_renewal_error(tag, took, last_success, line.thread, at);
            }
            Message::Timeout { io_timeout, .. } => {
                self.io_timeout = Some(io_timeout);
                self.add_unanswered(at - io_timeout, at);
            }
            Message::ResourceTimeout => self.add_unanswered(at - timeout, at),
            Message::Slow { took, .. } => self.add_unanswered(at - took, at),
            Message::Answer { good } => self.add_late_answer(good, line.thread, at),
            Message::Late { tag, gap, last_success } => self.add_warning(tag, gap, last_success, at),
            Message::Lost { tag, gap } => self.add_lost_lease(tag, gap, at),
            Message::Kill { tag, pid, signal, count } => self.add_signal(tag, pid, signal, count, at),
            Message::Ended { pid } => self.events.push((at, Event::Ended(pid))),
        }
        true
    }

    /// Returns the io_timeout according to the log, in seconds. A lockspace may be joined with its own, so its lines
    /// count before the start of the daemon. `None`: no line states it.
    pub fn stated_io_timeout(&self) -> Option<f64> {
        self.io_timeout.or_else(|| self.starts.last()?.io_timeout.map(f64::from))
    }

    /// Returns the io_timeout that the log has stated so far, or else sanlock's default. In seconds.
    pub fn assumed_io_timeout(&self) -> f64 {
        self.stated_io_timeout().unwrap_or(USUAL_IO_TIMEOUT)
    }

    /// Records an attempt to renew that failed at `at`, after `took` seconds. The attempt extends the entry in
    /// `failing` that begins with its `last_success`, or starts that entry. Also remembers the `thread`, whose late
    /// answer may end the failure.
    fn add_renewal_error(&mut self, tag: &str, took: f64, last_success: Option<f64>, thread: Option<&str>, at: f64) {
        let timeout = self.assumed_io_timeout();
        let since = last_success.unwrap_or(at - took);
        // If the line does not name the last success, it extends the recent failures of its lockspace.
        let index = match last_success {
            None => self.recent_failing(tag, at - 5.0 * timeout),
            Some(_) => None,
        };
        let index = index.unwrap_or_else(|| self.find_or_add_failing(tag, since, at - took));
        let failing = &mut self.failing[index];
        failing.last_failure = failing.last_failure.max(at);
        failing.first_issue = failing.first_issue.min(at - took).max(failing.since);
        failing.ended = None;
        // A line that is cut off does not state how long the attempt took.
        failing.prompt_failure = (took < 1.0 && last_success.is_some()).then_some(at);
        if let Some(thread) = thread {
            self.threads.insert(thread.to_owned(), index);
        }
    }

    /// Records the answer to an I/O that had timed out. A `good` answer ends the failed renewals that its thread
    /// reported, and an error extends them.
    fn add_late_answer(&mut self, good: bool, thread: Option<&str>, at: f64) {
        let index = thread.and_then(|thread| self.threads.get(thread)).copied();
        if let Some(failing) = index.and_then(|index| self.failing.get_mut(index)) {
            match good {
                true if failing.ended.is_none() => failing.ended = Some((at, at)),
                true => {}
                // The kernel has reported an error, but the storage has not answered.
                false => failing.last_failure = failing.last_failure.max(at),
            }
        } else if good && self.answers.is_empty() {
            // The thread has reported no failure in this file, so the answer may end one in another file.
            self.answers.push(at);
        }
    }

    /// Records the warning that the last renewal of a lockspace was `gap` seconds ago, as failed renewals since then.
    fn add_warning(&mut self, tag: &str, gap: f64, last_success: Option<f64>, at: f64) {
        // The daemon warns from six io_timeouts to eight. So another gap shows another io_timeout, if it is six times a
        // usual one, which is a multiple of 5 s.
        let assumed = self.assumed_io_timeout();
        if gap >= 30.0 && gap % 30.0 <= 1.0 && !(6.0 * assumed..=8.0 * assumed).contains(&gap) {
            self.io_timeout = self.io_timeout.or(Some((gap / 6.0).floor()));
        }
        let timeout = self.assumed_io_timeout();
        let since = last_success.unwrap_or(at - gap);
        // The warnings begin only after several failed attempts. The first of them was due two io_timeouts after the
        // success. An attempt takes two io_timeouts at most, so the last one failed at most that long ago.
        let index = self.find_or_add_failing(tag, since, (since + 2.0 * timeout).min(at));
        let failing = &mut self.failing[index];
        failing.last_failure = failing.last_failure.max(at - 2.0 * timeout);
    }

    /// Records that a lockspace whose leases do not time out was last renewed `gap` seconds ago. The daemon repeats that
    /// each second.
    fn add_overdue(&mut self, tag: &str, gap: f64, at: f64) {
        let (since, timeout) = (at - gap, self.assumed_io_timeout());
        let known = self.recent_failing(tag, since - 1.5).filter(|index| self.failing[*index].since > since - 1.5);
        let index = known.unwrap_or_else(|| self.find_or_add_failing(tag, since, (since + 2.0 * timeout).min(at)));
        let failing = &mut self.failing[index];
        (failing.last_failure, failing.ended, failing.no_timeout) = (failing.last_failure.max(at), None, true);
    }

    /// Records that the host lost its leases in a lockspace, `gap` seconds after its last renewal (`None`: unknown):
    /// adds the event, and marks the failed renewals as lost. If no line has stated the io_timeout, derives it from the
    /// gap.
    fn add_lost_lease(&mut self, tag: &str, gap: Option<f64>, at: f64) {
        if let Some(gap) = gap.filter(|gap| self.is_stall(*gap) && self.recent_failing(tag, at - gap - 1.5).is_none()) {
            return self.add_rejection(tag, Cause::Stalled(gap as u32), Some(at - gap), true, at);
        }
        self.io_timeout = self.io_timeout.or(gap.and_then(io_timeout_from_gap));
        let timeout = self.assumed_io_timeout();
        let since = gap.map(|gap| at - gap);
        // Look for failures since the last renewal, or else in the last ten io_timeouts. Logged times are truncated to
        // seconds, so allow 1.5 s more.
        let known = self.recent_failing(tag, since.unwrap_or(at - 10.0 * timeout) - 1.5);
        let index = known.unwrap_or_else(|| {
            // The log shows none, so estimate them. A lease is lost eight io_timeouts after the last renewal, and the
            // next renewal was due after two (docs/spec/daemon.md, section 5).
            let since = since.unwrap_or(at - 8.0 * timeout);
            self.find_or_add_failing(tag, since, (since + 2.0 * timeout).min(at))
        });
        let stated = self.stated_io_timeout();
        let failing = &mut self.failing[index];
        failing.last_failure = failing.last_failure.max(at);
        failing.lost.get_or_insert(at);
        failing.lost_with = stated;
        failing.ended = None;
        let name = failing.lockspace.clone();
        self.events.push((at, Event::Lost(name)));
    }

    /// Records a signal to a process, and what it shows about the lockspace: that the host has lost its leases there,
    /// or that it leaves. `count` is the number of signals that the process was sent so far.
    fn add_signal(&mut self, tag: &str, pid: i64, signal: u8, count: Option<u64>, at: f64) {
        let last = self.signalled.insert((pid, signal), at);
        // The daemon repeats the signal each second until the process has ended.
        if last.is_none_or(|last| at > last + 60.0) {
            self.events.push((at, Event::Signalled(pid, signal)));
        }
        // A rejected renewal is the reason for the signal, unless an outage has cost the lease.
        let is_lost_in_outage =
            self.recent_failing(tag, at - SAME_LOSS).is_some_and(|it| self.failing[it].lost.is_some());
        if let Some(index) = self.recent_rejection(tag, at).filter(|_| !is_lost_in_outage) {
            return self.add_rejection(tag, self.rejections[index].cause, None, true, at);
        }
        // A signal while renewals fail means that the leases are lost.
        match self.recent_failing(tag, at - SAME_LOSS).map(|index| &mut self.failing[index]) {
            Some(failing) if failing.lost.is_none() && failing.ended.is_none() && !failing.no_timeout => {
                failing.last_failure = failing.last_failure.max(at);
                failing.lost = Some(at);
                let name = failing.lockspace.clone();
                self.events.push((at, Event::Lost(name)));
            }
            // The loss is already known, or the outage is over.
            Some(_) => {}
            None if (signal, count) == (9, Some(1)) => {
                // The first signal is SIGKILL (9). After a lost lease, SIGTERM would come first. So the host is leaving
                // the lockspace. All its processes there are killed, so record that only once a minute.
                let left = Event::Left(self.lockspace_name(tag));
                let recent = self.events.iter().rev().take_while(|(then, _)| at < then + 60.0);
                if !recent.into_iter().any(|(_, event)| *event == left) {
                    self.events.push((at, left));
                }
            }
            None => {
                let name = self.lockspace_name(tag);
                // The log gives no reason. Keep the first signal of each series for `infer_losses_from_signals`.
                let earlier = self.unexplained.iter().rev().take(64);
                if earlier.clone().all(|(other, last)| *other != name || at > last + SAME_LOSS) {
                    self.unexplained.push((name, at));
                }
            }
        }
    }

    /// Adds a period without an answer. It is joined with the previous period if there are at most 25 s between them.
    fn add_unanswered(&mut self, from: f64, until: f64) {
        match self.unanswered.last_mut() {
            Some(last) if from <= last.1 + 25.0 => last.1 = last.1.max(until),
            _ => self.unanswered.push((from, until)),
        }
    }

    /// Shifts the wall-clock time of this boot by `by` seconds, after the year of its dates has become known.
    fn correct(&mut self, by: f64) {
        self.clocks.iter_mut().chain(&mut self.last_clock).for_each(|clock| *clock += by);
    }

    /// Adds what another file says about the same boot.
    fn absorb(&mut self, other: Boot) {
        self.lines = (self.lines.0.min(other.lines.0), self.lines.1.max(other.lines.1));
        self.starts.extend(other.starts);
        self.starts.sort_by_key(|start| start.at);
        self.starts.dedup();
        for (name, asked) in other.asked {
            let known = self.asked.entry(name).or_default();
            known.of_machine |= asked.of_machine;
            known.shared.extend(asked.shared);
            known.pids.extend(asked.pids);
            known.at.extend(asked.at);
            known.at.sort_unstable();
            known.at.dedup();
        }
        self.files.extend(other.files);
        self.events.extend(other.events);
        self.failing.extend(other.failing);
        self.rejections.extend(other.rejections);
        self.paths.extend(other.paths);
        self.io_timeout = self.io_timeout.or(other.io_timeout);
        self.unanswered.extend(other.unanswered);
        self.answers.extend(other.answers);
        self.unexplained.extend(other.unexplained);
        self.complete |= other.complete;
        self.clocks.extend(other.clocks);
        for (tag, name) in other.tags {
            self.tags.entry(tag).or_insert(name);
        }
    }
}

/// The boots of a host, from lines of its log in the order of the file.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Boots(pub Vec<Boot>);

impl Boots {
    /// Adds a line of sanlock to the last boot, or begins a new boot if its times do not fit the last boot. Returns
    /// whether its message is known.
    pub fn add(&mut self, line: &Line<'_>) -> bool {
        let last = self.0.last().map(|boot| boot.lines.1);
        // A message that was copied without its head is from some time after the previous line.
        let Some(at) = line.uptime.or(last) else {
            // There is no previous line either, so begin the first boot at a guessed time.
            let known = Message::read(line.text).is_some();
            if known {
                let at = uptime_without_head(line.text);
                self.0.push(Boot { lines: (at, at), timeless: line.wall.is_none(), ..Boot::default() });
                self.0.last_mut().expect("it was just put there").add(line, at);
            }
            return known;
        };
        if !self.0.last().is_some_and(|boot| boot.may_contain(line, at)) {
            self.0.push(Boot { lines: (at, at), ..Boot::default() });
        }
        self.0.last_mut().expect("there is one").add(line, at)
    }

    /// Shifts the wall-clock times of all boots by `by` seconds, after the year of their dates has become known.
    pub fn correct(&mut self, by: f64) {
        self.0.iter_mut().for_each(|boot| boot.correct(by));
    }

    /// Adds the boots from another file of the same host. Boots that began within 3 s of each other are merged.
    pub fn absorb(&mut self, other: Boots) {
        for boot in other.0 {
            let same = |known: &&mut Boot| match (known.clock(), boot.clock()) {
                (Some(one), Some(two)) => (one - two).abs() < 3.0,
                _ => false,
            };
            match self.0.iter_mut().find(same) {
                Some(known) => known.absorb(boot),
                None => self.0.push(boot),
            }
        }
    }

    /// Sorts and completes all boots. Call this once, after the last file.
    pub fn settle(&mut self) {
        // Boots without a date come first.
        self.0.sort_by(|one, two| one.clock().unwrap_or(0.0).total_cmp(&two.clock().unwrap_or(0.0)));
        self.0.iter_mut().for_each(Boot::settle);
    }
}

/// Calculates the io_timeout of a host that lost its lease `gap` seconds after its last renewal. The daemon gives up
/// after eight times the io_timeout, and checks that once a second. `None`: no io_timeout fits this gap.
fn io_timeout_from_gap(gap: f64) -> Option<f64> {
    let timeout = (gap / 8.0).floor();
    (timeout >= 1.0 && gap - 8.0 * timeout <= 1.0).then_some(timeout)
}

/// Returns the time of a message without a head, in seconds since boot. This is a guess if the message itself does not
/// say it.
fn uptime_without_head(text: &str) -> f64 {
    match Message::read(text) {
        Some(Message::Late { gap, last_success: Some(last), .. }) => last + gap,
        // With the default io_timeout, the failed attempt began 20 s after the last success.
        Some(Message::RenewalError { took, last_success: Some(last), .. }) => last + 20.0 + took,
        // Any time will do that leaves room for an outage before it.
        _ => 1_000.0,
    }
}
