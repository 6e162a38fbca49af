//! Finds outages in the files of each host, the time that the files cover, and the io_timeout.
//!
//! No kind of file shows exactly when an outage began and ended, so both times are ranges. sanlock's own log is the
//! best source about lost leases. The other logs count for the time that it does not cover, and for ends that it does
//! not show.
//!
//! An *outage* is a period in which the storage did not answer. The files are sanlock.log, the log of vdsm (oVirt's
//! agent), the system's log, and outputs of `sanlock client`. Times are dates if the time of the boot is known.
//! Otherwise that time counts as zero, so they are uptimes.

use crate::other_causes::{self, Elsewhere, Finding};
pub use inputs::boot::USUAL_IO_TIMEOUT;
use inputs::boot::{Boot, Failing};
use inputs::moment::is_date;
use inputs::read::Records;
use inputs::status::{Renewal, Status};
use inputs::storage::{Watchdog, Watched};
use inputs::{Collection, Host};
use std::collections::BTreeSet;
use std::sync::Arc;

/// If two kinds of logs of one host show outages this close to each other, they count as one outage. In seconds.
const SAME: f64 = 15.0;
/// After this time without a ping, the watchdog has reset the host, or never will. In seconds.
const PINGS: f64 = 180.0;
/// A host boots within this time after a reset. In seconds.
const RESET: f64 = 1_800.0;
/// If something has failed for this long, and no line shows its end, it was removed. That is no outage. In seconds.
const REMOVED: f64 = 86_400.0;

/// A period in which the storage of a host did not respond. All times are in seconds, as [`Outage::clock`] states.
#[derive(Clone, PartialEq, Debug)]
pub struct Outage {
    /// The name of the host. Empty if there is only one host and no line names it.
    pub host: Arc<str>,
    /// The kind of file that shows the outage.
    pub kind: Kind,
    /// The earliest and the latest time at which it may have begun.
    pub begins: (f64, f64),
    /// The last time at which it certainly lasted, and the first time at which it was certainly over. `None`: no line
    /// shows the end.
    pub ends: (f64, Option<f64>),
    /// What the times mean.
    pub clock: Clock,
    /// When the host lost its leases, and the io_timeout that it had. `None`: no line shows a loss.
    pub lost: Option<(f64, f64)>,
    /// The sign that the watchdog has reset the host. `None`: there is none.
    pub reset: Option<Reset>,
}

/// What the times of an outage mean.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Clock {
    /// Seconds of local time.
    Dates,
    /// Seconds since the host booted.
    Uptime,
    /// No line has a time.
    None,
}

impl Clock {
    fn of(booted: Option<f64>) -> Clock {
        if booted.is_some() { Clock::Dates } else { Clock::Uptime }
    }
}

/// The reset of a host that had lost its leases.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Reset {
    /// The watchdog was left running, so it has probably reset the host. No line shows what happened next.
    Probably,
    /// The host booted at this time.
    Booted(f64),
}

impl Outage {
    /// Creates an outage that lasted exactly from one time to another, in seconds since boot.
    pub fn between(from: f64, until: f64) -> Outage {
        Outage::new(Kind::SanlockLog, (from, from), (until, Some(until)), Clock::Uptime)
    }

    /// Creates an outage of which only the shortest and the longest length are known, in seconds. `most` is `None` if
    /// its end is unknown.
    pub fn lasting(least: f64, most: Option<f64>) -> Outage {
        let end = most.unwrap_or(least);
        Outage::new(Kind::SanlockLog, (0.0, end - least), (end, most), Clock::None)
    }

    fn new(kind: Kind, begins: (f64, f64), ends: (f64, Option<f64>), clock: Clock) -> Outage {
        Outage { host: Arc::default(), kind, begins, ends, clock, lost: None, reset: None }
    }

    /// Returns the minimum length, in seconds. If no line shows the end, returns the time from the earliest possible
    /// beginning to the last sign of the outage.
    pub fn least(&self) -> f64 {
        let began = if self.ends.1.is_some() { self.begins.1 } else { self.begins.0 };
        (self.ends.0 - began).max(0.0)
    }

    /// Returns the maximum length, in seconds. `None`: no line shows the end.
    pub fn most(&self) -> Option<f64> {
        self.ends.1.map(|end| end - self.begins.0)
    }
}

/// The kinds of files, the most reliable one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    /// sanlock.log, or sanlock's messages in the system's log.
    SanlockLog,
    /// vdsm.log.
    VdsmLog,
    /// The system's log or journal, with the messages of multipathd and the kernel.
    Journal,
    /// `sanlock client renewal`.
    Renewal,
    /// `sanlock client status -D`.
    Status,
}

impl Kind {
    /// Returns the name of the file or command.
    pub const fn name(self) -> &'static str {
        match self {
            Kind::SanlockLog => "sanlock.log",
            Kind::VdsmLog => "vdsm.log",
            Kind::Journal => "journal",
            Kind::Renewal => "sanlock client renewal",
            Kind::Status => "sanlock client status",
        }
    }
}

/// What the files of one host show.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Evidence {
    /// The name of the host. Empty if there is only one host and no line names it.
    pub host: String,
    /// Whether the files would show an outage. Files about a single moment would not.
    pub tells: bool,
    /// The time that the files cover, in seconds.
    pub observed: f64,
    /// The outages, in the order of their beginnings.
    pub outages: Vec<Outage>,
    /// The io_timeouts that its files state.
    pub io_timeouts: BTreeSet<u32>,
    /// The timeout of its watchdog, in seconds. `None`: no file states it.
    pub watchdog: Option<u32>,
    /// Its ids in all lockspaces.
    pub host_ids: BTreeSet<u64>,
    /// The names of its lockspaces.
    pub lockspaces: BTreeSet<String>,
    /// Whether its files show an outage or a finding.
    pub has_failed: bool,
    /// What its files show that no io_timeout changes.
    pub findings: Vec<Finding>,
    /// The failures in its files that did not reach its leases.
    pub elsewhere: Vec<Elsewhere>,
    /// The slowest renewal, in seconds.
    pub slowest: Option<f64>,
    /// When the watchdog was left running, if no outage explains that.
    pub left_running: Option<f64>,
    /// How often errors of their disks have stopped virtual machines without an outage that explains it, and when this
    /// first happened.
    pub stopped: Option<(usize, f64)>,
}

/// Collects the evidence about each host from all its files.
pub fn evidence(collection: &Collection) -> Vec<Evidence> {
    let mut evidence = collection.hosts.iter().map(evidence_of_host).collect::<Vec<_>>();
    // The files do not name the host, and a made-up name is of no use for a single one.
    if let ([only], [host]) = (&mut evidence[..], &collection.hosts[..])
        && !host.named
    {
        only.host.clear();
        only.outages.iter_mut().for_each(|outage| outage.host = Arc::default());
    }
    evidence
}

/// Collects the outages of one host from all kinds of its files, with the time that the files cover.
fn evidence_of_host(Host { label, records, .. }: &Host) -> Evidence {
    // Begin with sanlock's own log, and merge the less reliable sources into it.
    let without_timeout = records.without_timeout();
    let can_expire = |one: &Failing| !without_timeout.contains(&*one.lockspace);
    let mut outages =
        records.boots.0.iter().flat_map(|boot| outages_in_sanlock_log(boot, can_expire)).collect::<Vec<_>>();
    let findings = other_causes::findings(records);
    outages.extend(outages_from_wdmd(&outages, records));
    let system = [&records.system, &records.kernel].into_iter().flat_map(|log| outages_in_log(Kind::Journal, log));
    let others = outages_in_log(Kind::VdsmLog, &records.vdsm).into_iter().chain(system);
    let clock = records.boots.0.last().and_then(Boot::clock);
    let daemon_log = daemon_log_period(records);
    let lists = records.answers.renewals.iter().flat_map(|list| outages_in_renewal_list(list, clock));
    let others =
        others.chain(lists).chain(records.answers.statuses.iter().flat_map(|status| outage_in_status(status, clock)));
    for other in others.collect::<Vec<_>>() {
        merge_outage(&mut outages, other, daemon_log);
    }
    outages.sort_unstable_by(|one, two| one.begins.0.total_cmp(&two.begins.0));
    let host = Arc::<str>::from(label.as_str());
    for outage in &mut outages {
        outage.host = host.clone();
        outage.reset = find_reset(outage, records);
    }
    // Note the signs of trouble that no outage explains.
    let longest_outage = outages.iter().map(Outage::least).fold(0.0, f64::max);
    let took = records.answers.renewals.iter().flatten().map(|renewal| renewal.took);
    let left_running_at = records.watchdog.iter().find(|(_, sign)| *sign == Watchdog::LeftRunning).map(|(at, _)| *at);
    let explains = |at: f64| {
        let near = |outage: &Outage| outage.begins.0 <= at && at <= outage.ends.1.unwrap_or(outage.ends.0) + PINGS;
        outages.iter().any(near)
    };
    let stopped = records.stopped.iter().copied().filter(|at| !explains(*at)).collect::<Vec<_>>();
    let has_failed = !outages.is_empty() || !findings.is_empty();
    Evidence {
        host: label.clone(),
        stopped: stopped.iter().copied().reduce(f64::min).map(|first| (stopped.len(), first)),
        tells: would_show_outage(records) || !outages.is_empty(),
        observed: observed_seconds(records).max(longest_outage),
        io_timeouts: stated_io_timeouts(records),
        watchdog: records.watchdog_timeout(),
        host_ids: records.host_ids().into_values().collect(),
        lockspaces: records.lockspaces().into_iter().map(str::to_owned).collect(),
        has_failed,
        findings,
        elsewhere: other_causes::elsewhere(records, has_failed),
        slowest: took.reduce(f64::max),
        left_running: left_running_at.filter(|_| outages.iter().all(|outage| outage.reset.is_none())),
        outages,
    }
}

/// Adds the outage `other`, unless `outages` already has it. Of two reports of one outage from one kind of file, keeps
/// the longer. If another kind of file has reported it, `other` only supplies a missing end. Drops `other` if sanlock's
/// log, which covers the period `daemon_log`, shows no outage at that time.
fn merge_outage(outages: &mut Vec<Outage>, other: Outage, daemon_log: Option<(f64, f64)>) {
    let until = |outage: &Outage| outage.ends.1.unwrap_or(outage.ends.0) + SAME;
    // Each lockspace has its own list of renewals, and several lockspaces may be on the same storage. So two lists may
    // show the same outage.
    let duplicate = outages.iter_mut().find(|known| {
        let overlap = known.begins.1 < other.ends.0 && other.begins.1 < known.ends.0;
        overlap && known.clock == other.clock && known.kind == other.kind
    });
    if let Some(known) = duplicate {
        if other.least() > known.least() {
            *known = other;
        }
        return;
    }
    // A better kind of file may show the same outage, at slightly other times.
    let in_other_file = outages.iter_mut().find(|known| {
        let overlap = known.begins.0 <= until(&other) && other.begins.0 <= until(known);
        overlap && known.clock == other.clock && known.kind != other.kind
    });
    if let Some(known) = in_other_file {
        if known.ends.1.is_none() && other.ends.1.is_some_and(|end| end >= known.ends.0) {
            known.ends = (known.ends.0.max(other.ends.0), other.ends.1);
        }
        return;
    }
    // If sanlock's log covers that time and shows no outage, its renewals succeeded. So the outage was on another
    // storage.
    let sanlock_log_covers_it = daemon_log.is_some_and(|(first, last)| first <= other.begins.1 && other.ends.0 <= last);
    if !(other.clock == Clock::Dates && sanlock_log_covers_it) {
        outages.push(other);
    }
}

/// Converts the `wanted` failed renewals of one boot into outages.
pub(crate) fn outages_in_sanlock_log(boot: &Boot, wanted: impl Fn(&Failing) -> bool) -> Vec<Outage> {
    let clock = boot.clock();
    let kind_of_clock = if boot.timeless { Clock::None } else { Clock::of(clock) };
    let base = clock.unwrap_or(0.0);
    let io_timeout = boot.assumed_io_timeout();
    let to_outage = |failing: &[&Failing]| {
        let failing = || failing.iter().filter(|renewals| wanted(renewals));
        // Each lockspace has its own failed renewals. So take the longest series, not the time from the first to the
        // last.
        let length = |renewals: &Failing| match renewals.ended {
            Some((_, latest)) => latest - renewals.since,
            None => f64::INFINITY,
        };
        // Among those without an end, take the one that failed for the longest time.
        let worst = failing().max_by(|renewals, other| {
            let gap = |renewals: &Failing| renewals.last_failure - renewals.since;
            length(renewals).total_cmp(&length(other)).then(gap(renewals).total_cmp(&gap(other)))
        })?;
        let lost = failing().filter_map(|renewals| renewals.lost).reduce(f64::min);
        let io_timeout = failing().find_map(|renewals| renewals.lost_with).unwrap_or(io_timeout);
        // After a lost lease, hours may pass until the log mentions the storage again. That does not show the end of
        // the outage. So an end counts only if it is known to within about two attempts to renew.
        let known_end = worst.ended.filter(|(last, end)| end - last <= 4.0 * io_timeout + 2.0);
        let (last, end) = known_end.map_or((worst.last_failure, None), |(last, end)| (last, Some(base + end)));
        let begins = (base + worst.since, base + worst.first_issue);
        let outage = Outage::new(Kind::SanlockLog, begins, (base + last, end), kind_of_clock);
        Some(Outage { lost: lost.map(|at| (base + at, io_timeout)), ..outage })
    };
    let mut outages = Vec::new();
    boot.each_outage(|failing| outages.extend(to_outage(failing)));
    outages
}

/// Returns an outage for each lost lease that only wdmd reports: wdmd stops its pings when sanlock is late. Skips the
/// reports that one of the `known` outages explains, or another failure in sanlock's log.
fn outages_from_wdmd(known: &[Outage], records: &Records) -> Vec<Outage> {
    let io_timeout = records.logged_io_timeout().map_or(USUAL_IO_TIMEOUT, f64::from);
    let lost_after = 8.0 * io_timeout;
    let has_other_cause = |at: f64| {
        records.boots.0.iter().any(|boot| {
            let at = at - boot.clock().unwrap_or(0.0);
            let rejected = boot.rejections.iter().map(|one| (one.since.unwrap_or(one.at), one.at + lost_after));
            let overdue = boot.failing.iter().filter(|one| one.no_timeout).map(|one| (one.since, one.last_failure));
            rejected.chain(overdue).any(|(from, until)| (from..until + PINGS).contains(&at))
        })
    };
    let mut found: Vec<Outage> = Vec::new();
    for at in records.watchdog.iter().filter(|(_, sign)| *sign == Watchdog::Unfed).map(|(at, _)| *at) {
        let near = |outage: &Outage| outage.begins.0 <= at && at <= outage.ends.1.unwrap_or(outage.ends.0) + PINGS;
        if let Some(last) = found.last_mut().filter(|last| near(last)) {
            // wdmd repeats its report while the outage lasts.
            last.ends.0 = at;
        } else if !known.iter().any(near) && !has_other_cause(at) {
            // The outage began before the next renewal was due.
            let begins = (at - lost_after, at - lost_after + 2.0 * io_timeout);
            let outage = Outage::new(Kind::Journal, begins, (at, None), Clock::Dates);
            found.push(Outage { lost: Some((at, io_timeout)), ..outage });
        }
    }
    found
}

/// Converts the periods of failure in vdsm.log or the system's log into outages. Widens their beginnings and ends by
/// the time that the program needs to notice them. Leaves out failures that never end and are a day old: these devices
/// were removed.
fn outages_in_log(kind: Kind, watched: &Watched) -> Vec<Outage> {
    let last_line = watched.lines.map_or(0.0, |lines| lines.1);
    // vdsm checks the storage every 10 s, and a check without an answer takes 10 s. multipathd checks every 5 s.
    let (begin_delay, end_delay) = if kind == Kind::VdsmLog { (20.0, 10.0) } else { (5.0, 5.0) };
    let outage = |since: f64, (least, end): (f64, Option<f64>)| {
        // The kernel reports a silent NFS server only after a minute.
        let begin_delay = if watched.late.contains(&since) { 60.0 } else { begin_delay };
        let clock = if is_date(since) { Clock::Dates } else { Clock::Uptime };
        Outage::new(kind, (since - begin_delay, since), (least.max(since), end), clock)
    };
    let reported = watched.broken.iter().map(|(since, until)| {
        if until.is_finite() {
            outage(*since, (until - end_delay, Some(*until)))
        } else {
            outage(*since, (last_line, None))
        }
    });
    // These failures still lasted when the host went down.
    let cut = watched.cut.iter().map(|(since, until)| outage(*since, (*until, None)));
    reported.chain(cut).filter(|outage| outage.ends.1.is_some() || outage.least() < REMOVED).collect()
}

/// Returns the outages in a list of `sanlock client renewal`. `clock` is the time of the boot, if it is known.
fn outages_in_renewal_list(list: &[Renewal], clock: Option<f64>) -> Vec<Outage> {
    let failed = |renewal: &Renewal| renewal.next_timeouts > 0.0 || renewal.next_errors > 0.0;
    let pause = |pair: &[Renewal]| pair[1].timestamp - pair[0].timestamp;
    let mut pauses = list.windows(2).filter(|pair| !failed(&pair[0])).map(pause).collect::<Vec<_>>();
    pauses.sort_by(f64::total_cmp);
    // The list does not state the io_timeout, so take the median time between two successful renewals.
    let usual_pause = pauses.get(pauses.len() / 2).copied().unwrap_or(2.0 * USUAL_IO_TIMEOUT + 0.5);
    let base = clock.unwrap_or(0.0);
    let new_outage = |begins, ends| Outage::new(Kind::Renewal, begins, ends, Clock::of(clock));
    // Older versions do not count failures. There, a missing renewal shows the outage.
    let outages = list.windows(2).filter(|pair| failed(&pair[0]) || pause(pair) > 2.0 * usual_pause + 1.0);
    // The outage began between the last renewal and the time at which the next one was due. It ended with the next
    // success.
    let outages = outages.map(|pair| {
        let (last, next) = (base + pair[0].timestamp, base + pair[1].timestamp);
        new_outage((last, (last + usual_pause).min(next)), (next, Some(next)))
    });
    // At the end of the list, renewals may still be failing.
    let unended = list.last().filter(|last| failed(last)).map(|last| {
        let since = base + last.timestamp;
        new_outage((since, since + usual_pause), (since + usual_pause * last.next_timeouts.max(last.next_errors), None))
    });
    outages.chain(unended).collect()
}

/// Returns an outage if a status shows a lockspace whose last renewal is older than two attempts take. The list is
/// otherwise empty. Of several such lockspaces, the oldest renewal counts. `clock` is the time of the boot, if it is
/// known.
fn outage_in_status(status: &Status, clock: Option<f64>) -> Vec<Outage> {
    let number = |value: Option<&String>| value.and_then(|value| value.parse::<f64>().ok());
    let Some(now) = number(status.daemon.get("monotime")) else { return Vec::new() };
    let base = clock.unwrap_or(0.0);
    let overdue = status
        .lockspaces
        .iter()
        .filter(|joined| number(joined.keys.get("no_timeout")).unwrap_or(0.0) == 0.0)
        .filter_map(|joined| {
            let io_timeout = number(joined.keys.get("io_timeout")).unwrap_or(USUAL_IO_TIMEOUT);
            let last = number(joined.keys.get("renewal_last_success")).filter(|last| *last > 0.0)?;
            (now - last > 4.0 * io_timeout + 1.0).then_some((last, io_timeout))
        });
    let outage = overdue.min_by(|one, two| one.0.total_cmp(&two.0)).map(|(last, io_timeout)| {
        let since = base + last;
        let outage = Outage::new(Kind::Status, (since, since + 2.0 * io_timeout), (base + now, None), Clock::of(clock));
        // The next renewal was due after two io_timeouts, and the lease is lost after eight.
        let lost_after = 8.0 * io_timeout;
        Outage { lost: (now - last >= lost_after).then_some((since + lost_after, io_timeout)), ..outage }
    });
    outage.into_iter().collect()
}

/// Looks for signs that the watchdog reset a host after it lost its leases in this outage. `None`: there are none.
fn find_reset(outage: &Outage, records: &Records) -> Option<Reset> {
    let (lost, _) = outage.lost.filter(|_| outage.clock == Clock::Dates)?;
    let soon = |at: &f64| (lost..lost + RESET).contains(at);
    let signs = || records.watchdog.iter();
    let booted = signs().filter(|(_, sign)| *sign == Watchdog::Booted).map(|(at, _)| *at);
    let booted_by_sanlock_log = records.boots.0.iter().filter_map(Boot::clock);
    // A boot soon after the loss is the best sign. Otherwise, the watchdog may have been left running.
    if let Some(at) = booted.chain(booted_by_sanlock_log).filter(soon).reduce(f64::min) {
        return Some(Reset::Booted(at));
    }
    let was_left_running =
        signs().any(|(at, sign)| *sign == Watchdog::LeftRunning && (lost - PINGS..lost + PINGS).contains(at));
    was_left_running.then_some(Reset::Probably)
}

/// Returns the times of sanlock's first and last line, or `None` if no line has a date. The times are computed from the
/// time since boot: if the clock was set after the boot, the dates in the log would cover years that never passed.
fn daemon_log_period(records: &Records) -> Option<(f64, f64)> {
    let spans = records.boots.0.iter().filter_map(|boot| {
        let clock = boot.clock()?;
        Some((clock + boot.lines.0, clock + boot.lines.1))
    });
    spans.reduce(|one, two| (one.0.min(two.0), one.1.max(two.1)))
}

/// Returns whether the files of a host are of a kind that would show an outage, if there had been one.
fn would_show_outage(records: &Records) -> bool {
    let signs = records.watchdog.iter().any(|(_, sign)| *sign != Watchdog::Booted);
    // The system's log counts only if it contains reports about storage. Otherwise, the storage may not write to it.
    let logs = !records.boots.0.is_empty()
        || records.vdsm.lines.is_some()
        || records.system.reports + records.kernel.reports > 0
        || signs;
    logs || records.answers.renewals.iter().any(|list| list.len() > 1)
}

/// Returns the time that the files of a host cover, in seconds. sanlock writes nothing while all is well. So the time
/// between two lines counts, even if the host booted in between.
fn observed_seconds(records: &Records) -> f64 {
    let mut spans = [daemon_log_period(records), records.vdsm.lines, records.system.lines]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>();
    spans.sort_by(|one, two| one.0.total_cmp(&two.0));
    // Add up the periods of the logs, and count their overlaps only once.
    let (mut sum, mut until) = (0.0, f64::NEG_INFINITY);
    for (first, last) in spans {
        sum += (last - first.max(until)).max(0.0);
        until = until.max(last);
    }
    // Boots without dates cannot be compared with these, so add them as they are.
    let undated = records.boots.0.iter().filter(|boot| boot.clock().is_none());
    let uptime = undated.map(|boot| boot.lines.1 - boot.lines.0).sum::<f64>();
    let lists =
        records.answers.renewals.iter().filter_map(|list| Some(list.last()?.timestamp - list.first()?.timestamp));
    // A list of renewals may cover the same time as the logs, so it counts only if it is longer.
    (sum + uptime).max(lists.fold(0.0, f64::max))
}

/// Returns the io_timeout that the logs of a host state last, and all that its status outputs state, in seconds.
fn stated_io_timeouts(records: &Records) -> BTreeSet<u32> {
    let boots = records.logged_io_timeout().into_iter();
    let joined = records.answers.statuses.iter().flat_map(|status| &status.lockspaces);
    let joined = joined.filter_map(|joined| joined.keys.get("io_timeout")?.parse().ok());
    let seen = records.answers.seen.iter().map(|seen| seen.io_timeout as u32);
    boots.chain(joined).chain(seen).filter(|seconds| *seconds > 0).collect()
}
