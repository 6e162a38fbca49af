//! Reads what vdsm.log and the system's log or journal say about a host's storage and its watchdog.
//!
//! vdsm, oVirt's agent on a host, checks each storage domain by reading a file or device there, which its log calls the
//! path. multipathd manages the redundant paths to a storage device (a *map*). wdmd is sanlock's daemon that pings the
//! watchdog. Logs are rotated, so a failure and its end may be in different files.

use crate::message::number_after;
use crate::places::{Storage, last_uuid};
use std::collections::{BTreeMap, BTreeSet};

/// Something that a program reports about the storage.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Report<'a> {
    /// A path, a device or a domain has failed, or works again.
    State {
        /// The name of the path, device or domain.
        of: &'a str,
        /// Whether it has failed.
        broken: bool,
    },
    /// There was no answer for some time before this line.
    Blocked {
        /// Which path or device.
        of: &'a str,
        /// How long, in seconds.
        seconds: f64,
    },
}

impl Report<'_> {
    /// Returns the storage that the report is about. `program` has written it.
    pub(crate) fn storage(&self, program: &str) -> Storage {
        match (program, *self) {
            ("vdsm", Report::State { of, .. } | Report::Blocked { of, .. }) => Storage::domain(of),
            ("multipathd" | "multipath", Report::State { of, .. }) => Storage::Multipath(of.to_owned()),
            ("kernel" | "nfs", Report::State { of, .. }) => Storage::Nfs(of.to_owned()),
            ("iscsid", _) => Storage::Iscsi,
            _ => Storage::Unknown,
        }
    }
}

/// A sign of a reset, from the watchdog daemon, the kernel or the host itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Watchdog {
    /// wdmd does not ping the watchdog, because a client is late. Unless that changes, the host is reset within the
    /// watchdog's timeout.
    Unfed,
    /// The watchdog was closed while it was running. It resets the host after its timeout.
    LeftRunning,
    /// The host booted.
    Booted,
}

/// The seconds between two of vdsm's checks of a path, and also the timeout of a check.
const LOOK: f64 = 10.0;

/// Reads a message of vdsm.log. `None`: it reports no failed, recovered or blocked storage.
pub fn vdsm(text: &str) -> Option<Report<'_>> {
    let failed = ["Error checking path ", "Error checking domain ", "Error while collecting domain "];
    // A check of the storage failed. It may have waited for its whole timeout.
    if let Some((_, of)) = failed.iter().find_map(|failed| text.split_once(failed)) {
        return Some(Report::Blocked { of: of.split(' ').next()?, seconds: LOOK });
    }
    if let Some((before, state)) = text.split_once(" became ") {
        let of = last_uuid(before).or(before.rsplit(' ').next())?;
        let state = state.split(|char: char| !char.is_ascii_alphabetic()).next()?;
        return match state {
            "INVALID" => Some(Report::State { of, broken: true }),
            "VALID" => Some(Report::State { of, broken: false }),
            _ => None,
        };
    }
    let (before, after) = text.split_once(" is blocked for ")?;
    let of = before.rsplit(' ').next()?.trim_matches(['\'', '"']);
    // The seconds follow directly.
    Some(Report::Blocked { of, seconds: number_after(after, "")? })
}

/// Returns the rest of a message of vdsm.log from a state of a domain on, if that state is unknown.
pub(crate) fn unknown_state(text: &str) -> Option<&str> {
    let (_, state) = text.split_once("] Domain ")?.1.split_once(" became ")?;
    vdsm(text).is_none().then_some(state)
}

/// Whether a message of vdsm.log says that a virtual machine was stopped because its disk reported errors. A full disk
/// does not count.
pub fn stops_machine(text: &str) -> bool {
    text.contains("abnormal vm stop device ") && !text.contains("error enospc")
}

/// Reads a message that `program` wrote to the system's log. `None`: it reports no failed, recovered or blocked
/// storage.
pub fn system<'a>(program: &str, text: &'a str) -> Option<Report<'a>> {
    match program {
        "multipathd" | "multipath" => {
            // Older versions repeat the time before each message.
            let text = text.rsplit_once(" | ").map_or(text, |(_, text)| text);
            let (map, state) = text.split_once(": ")?;
            let begins = |starts: &[&str]| starts.iter().any(|start| state.starts_with(start));
            let broken = begins(&["remaining active paths: 0", "Entering recovery mode"]);
            // No I/O waits for a device that was removed.
            let works = begins(&[
                "Recovered to normal mode",
                "remaining active paths: ",
                "remove map",
                "removed map",
                "map flushed",
            ]);
            (broken || works).then_some(Report::State { of: map, broken })
        }
        "vdsm" => vdsm(text),
        "kernel" if text.contains("blocked for more than ") => {
            // Other tasks may wait for something else.
            const TASKS: [&str; 6] = ["sanlock", "qemu", "ioprocess", "vdsm", "lvm", "multipathd"];
            let task = text.split_once("INFO: task ")?.1.split(' ').next()?;
            let seconds = number_after(text, "blocked for more than ")?;
            TASKS.iter().any(|name| task.starts_with(name)).then_some(Report::Blocked { of: task, seconds })
        }
        // `dmesg --time-format iso` does not name the kernel.
        "kernel" | "nfs" => {
            let rest = text.split_once("nfs: server ").map(|(_, rest)| rest).or(text.strip_prefix("server "))?;
            let (server, state) = rest.split_once(' ')?;
            let broken = state.starts_with("not responding");
            (broken || state.starts_with("OK")).then_some(Report::State { of: server, broken })
        }
        "iscsid" => {
            if let Some((_, rest)) = text.split_once("Kernel reported iSCSI connection ") {
                return Some(Report::State { of: rest.split(' ').next()?, broken: true });
            }
            // The same message without "recovery" follows a login, and ends no failure.
            let (connection, rest) = text.split_once(" is operational")?;
            rest.contains("recovery").then_some(())?;
            Some(Report::State { of: connection.trim_start_matches("connection"), broken: false })
        }
        _ => None,
    }
}

/// Reads a message about the watchdog, or about the boot of the host. `None`: it is about neither.
pub fn watchdog(program: &str, text: &str) -> Option<Watchdog> {
    match program {
        "wdmd" if text.starts_with("test failed") => Some(Watchdog::Unfed),
        "wdmd" if text.contains("closed unclean") => Some(Watchdog::LeftRunning),
        "kernel" if text.contains("watchdog did not stop") || text.contains("not stopping watchdog") => {
            Some(Watchdog::LeftRunning)
        }
        "kernel" if text.starts_with("Linux version ") => Some(Watchdog::Booted),
        _ => None,
    }
}

/// Returns the timeout of the watchdog in a message of wdmd that opens the device, in seconds.
pub(crate) fn watchdog_timeout(text: &str) -> Option<u32> {
    let seconds =
        number_after(text, "open with timeout ").or_else(|| number_after(text, "armed with fire_timeout "))?;
    (seconds >= 1.0).then_some(seconds as u32)
}

/// Returns sanlock's io_timeout in a message of wdmd about a test, in seconds: a lease expires eight of them after its
/// renewal.
pub(crate) fn tested_io_timeout(text: &str) -> Option<u32> {
    let lasts = number_after(text, " expire ")? - number_after(text, " renewal ")?;
    (text.contains(" sanlock") && lasts >= 8.0 && lasts % 8.0 == 0.0).then_some((lasts / 8.0) as u32)
}

/// When the storage had failed, according to one kind of log.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Watched {
    /// The times of the first and the last line, in seconds of local time.
    pub lines: Option<(f64, f64)>,
    /// The periods in which something had failed. The end is infinity if the log does not show it.
    pub broken: Vec<(f64, f64)>,
    /// The periods in which something had failed when the host went down. They may have lasted longer than the log
    /// shows.
    pub cut: Vec<(f64, f64)>,
    /// How many lines report something about the storage.
    pub reports: usize,
    /// When the kernel reported that a server does not answer. It only reports this after a minute.
    pub late: Vec<f64>,
    /// The storages that failed, but hold no lease. The periods above leave them out.
    pub elsewhere: BTreeSet<Storage>,
    /// The reports about each storage, until all files have been read and the places of the leases are known.
    by_storage: BTreeMap<Storage, Watched>,
    /// The paths, devices and domains that have failed and not recovered by the last line, each with the time of its
    /// failure.
    open: BTreeMap<String, f64>,
    /// Failures without an end, and ends without a beginning: the device, the time, and whether it is a failure.
    /// Another file may contain the other half, because logs are rotated.
    halves: Vec<(String, f64, bool)>,
    /// When something was last reported as blocked. The log does not report when that ends.
    blocked: f64,
}

impl Watched {
    /// Notes that the log contains a line from this time.
    pub fn saw(&mut self, at: f64) {
        let (first, last) = self.lines.unwrap_or((at, at));
        self.lines = Some((first.min(at), last.max(at)));
    }

    /// Notes that the host booted after the last line. All failures that have not ended move to `cut`, as periods up to
    /// that line.
    pub fn boots(&mut self) {
        let last = self.lines.map_or(0.0, |lines| lines.1);
        for part in self.by_storage.values_mut() {
            part.saw(last);
            part.boots();
        }
        let open = std::mem::take(&mut self.open);
        self.cut.extend(open.into_values().map(|since| (since.min(last), last)));
    }

    /// Moves all times by `by` seconds, when their year or the time of the boot has become known.
    pub fn correct(&mut self, by: f64) {
        self.by_storage.values_mut().for_each(|part| part.correct(by));
        let pairs = self.lines.iter_mut().chain(&mut self.broken).chain(&mut self.cut);
        let pairs = pairs.flat_map(|(from, until)| [from, until]);
        let halves = self.halves.iter_mut().map(|(_, at, _)| at).chain(&mut self.late);
        let blocked = std::iter::once(&mut self.blocked);
        pairs.chain(self.open.values_mut()).chain(halves).chain(blocked).for_each(|moment| *moment += by);
    }

    /// Notes a report about a storage that was logged at the time `at`. It counts after [`Watched::keep_to_leases`].
    pub(crate) fn add_about(&mut self, storage: Storage, at: f64, report: Report<'_>) {
        self.reports += 1;
        self.by_storage.entry(storage).or_default().add(at, report);
    }

    /// Takes over the reports about the storages that may hold a lockspace with one of these paths, and lists the other
    /// storages in `elsewhere` if they failed. Call this once, before [`Watched::settle`].
    pub(crate) fn keep_to_leases(&mut self, paths: &[&str]) {
        for (storage, mut part) in std::mem::take(&mut self.by_storage) {
            if storage.may_hold(paths) {
                self.absorb(part);
                continue;
            }
            part.settle();
            if !part.broken.is_empty() || !part.cut.is_empty() {
                self.elsewhere.insert(storage);
            }
        }
    }

    /// Updates the periods of failure with a report that was logged at the time `at`.
    fn add(&mut self, at: f64, report: Report<'_>) {
        match report {
            Report::State { of, broken: true } => {
                if !self.open.contains_key(of) {
                    self.open.insert(of.to_owned(), at);
                }
            }
            Report::State { of, broken: false } => {
                if let Some(since) = self.open.remove(of) {
                    self.broken.push((since.min(at), at));
                } else if !self.halves.iter().any(|(known, ..)| known == of) {
                    // This file does not show the failure. It may be in an earlier file.
                    self.halves.push((of.to_owned(), at, false));
                }
            }
            Report::Blocked { of, seconds } => {
                self.blocked = self.blocked.max(at);
                // A program that reports a blocked path does not report the end. The reports just stop. So a report
                // extends the last period if it follows within one check. A path that is known to have failed needs no
                // new period.
                match self.broken.last_mut() {
                    Some(last) if at - seconds <= last.1 + LOOK + 1.0 => last.1 = last.1.max(at),
                    _ if self.open.contains_key(of) => {}
                    _ => self.broken.push((at - seconds, at)),
                }
            }
        }
    }

    /// Adds the contents of another file. Its failures without an end wait for [`Watched::settle`], because a later
    /// file may have their ends.
    pub fn absorb(&mut self, other: Watched) {
        if let Some((first, last)) = other.lines {
            self.saw(first);
            self.saw(last);
        }
        for (storage, part) in other.by_storage {
            self.by_storage.entry(storage).or_default().absorb(part);
        }
        self.broken.extend(other.broken);
        self.cut.extend(other.cut);
        self.reports += other.reports;
        self.blocked = self.blocked.max(other.blocked);
        self.late.extend(other.late);
        self.halves.extend(other.halves);
        self.halves.extend(other.open.into_iter().map(|(of, since)| (of, since, true)));
    }

    /// Pairs the failures with their ends from other files, and adds these periods to `broken`. Returns the failures
    /// that have no end, as periods that last until infinity.
    fn pair_halves(&mut self) -> Vec<(f64, f64)> {
        let open = std::mem::take(&mut self.open).into_iter().map(|(of, since)| (of, since, true));
        let mut halves = std::mem::take(&mut self.halves);
        halves.extend(open);
        halves.sort_by(|one, two| one.0.cmp(&two.0).then(one.1.total_cmp(&two.1)));
        let mut unended = Vec::new();
        for of_one_device in halves.chunk_by(|one, next| one.0 == next.0) {
            let mut broken_since = None;
            for (_, at, is_broken) in of_one_device {
                match (is_broken, broken_since) {
                    (true, None) => broken_since = Some(*at),
                    (false, Some(since)) => {
                        self.broken.push((since, *at));
                        broken_since = None;
                    }
                    _ => {}
                }
            }
            unended.extend(broken_since.map(|since| (since, f64::INFINITY)));
        }
        unended
    }

    /// Completes the periods of failure: pairs failures with their ends from other files, joins periods that overlap,
    /// and lets those without an end last until infinity. Call this once, after the last file.
    pub fn settle(&mut self) {
        let mut unended = self.pair_halves();
        merge_overlapping(&mut self.broken);
        merge_overlapping(&mut self.cut);
        merge_overlapping(&mut unended);
        // If the log ends before the next report was due, the path may still be blocked.
        let last_line = self.lines.map_or(0.0, |lines| lines.1);
        let may_still_be_blocked = |until: f64| until == self.blocked && last_line < until + LOOK + 1.0;
        if let Some((_, until)) = self.broken.last_mut().filter(|period| may_still_be_blocked(period.1)) {
            *until = f64::INFINITY;
        }
        // Add these without joining them. Otherwise a device that never returns would hide all later outages.
        self.broken.extend(unended);
        self.broken.sort_by(|one, two| one.0.total_cmp(&two.0));
    }
}

/// Sorts periods (from, until), and merges those that overlap.
fn merge_overlapping(pairs: &mut Vec<(f64, f64)>) {
    pairs.sort_by(|one, two| one.0.total_cmp(&two.0));
    pairs.dedup_by(|next, first| {
        let overlaps = next.0 <= first.1;
        if overlaps {
            first.1 = first.1.max(next.1);
        }
        overlaps
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_are_read() {
        let broken = |of| Some(Report::State { of, broken: true });
        let works = |of| Some(Report::State { of, broken: false });
        assert_eq!(vdsm("Domain 6f0c became INVALID (monitor:482)"), broken("6f0c"));
        assert_eq!(vdsm("Domain 6f0c became VALID (monitor:482)"), works("6f0c"));
        let blocked = vdsm("Checker '/rhev/sd/metadata' is blocked for 20.00 seconds (check:282)");
        assert_eq!(blocked, Some(Report::Blocked { of: "/rhev/sd/metadata", seconds: 20.0 }));
        let failed = vdsm("Error checking path /rhev/sd/metadata (monitor:511)");
        assert_eq!(failed, Some(Report::Blocked { of: "/rhev/sd/metadata", seconds: 10.0 }));
        assert_eq!(system("multipathd", "mpatha: remaining active paths: 0"), broken("mpatha"));
        assert_eq!(
            system("multipathd", "Dec 17 15:23:52 | mpatha: Entering recovery mode: max_retries=16"),
            broken("mpatha")
        );
        assert_eq!(system("multipathd", "mpatha: removed map after removing all paths"), works("mpatha"));
        assert_eq!(system("multipathd", "mpatha: remaining active paths: 2"), works("mpatha"));
        assert_eq!(system("kernel", "nfs: server a not responding, still trying"), broken("a"));
        assert_eq!(system("kernel", "nfs: server a OK"), works("a"));
        assert_eq!(system("nfs", "server a not responding, timed out"), broken("a"));
        let hung = |task| system("kernel", task);
        let expected = Some(Report::Blocked { of: "sanlock:1816", seconds: 120.0 });
        assert_eq!(hung("INFO: task sanlock:1816 blocked for more than 120 seconds."), expected);
        assert_eq!(hung("INFO: task firefox:7 blocked for more than 120 seconds."), None);
        assert!(stops_machine("(vmId='84e2') abnormal vm stop device ua-7a1b error eio (vm:4922)"));
        assert_eq!(system("iscsid", "Kernel reported iSCSI connection 1:0 error (1022)"), broken("1:0"));
        assert_eq!(system("iscsid", "connection1:0 is operational after recovery (3 attempts)"), works("1:0"));
        assert_eq!(watchdog("kernel", "watchdog watchdog0: watchdog did not stop!"), Some(Watchdog::LeftRunning));
    }

    #[test]
    fn overlapping_outages_are_one() {
        let mut watched = Watched::default();
        for (at, of, broken) in
            [(10.0, "a", true), (12.0, "b", true), (20.0, "a", false), (30.0, "b", false), (50.0, "a", true)]
        {
            watched.saw(at);
            watched.add(at, Report::State { of, broken });
        }
        watched.settle();
        assert_eq!(watched.broken, [(10.0, 30.0), (50.0, f64::INFINITY)]);
    }

    #[test]
    fn what_is_blocked_to_the_end_has_no_end() {
        for (last, end) in [(30.0, f64::INFINITY), (300.0, 30.0)] {
            let mut watched = Watched::default();
            for (at, seconds) in [(20.0, 10.0), (30.0, 20.0)] {
                watched.saw(at);
                watched.add(at, Report::Blocked { of: "a", seconds });
            }
            watched.saw(last);
            watched.settle();
            assert_eq!(watched.broken, [(10.0, end)]);
        }
    }

    #[test]
    fn a_device_that_is_gone_hides_no_outage_and_a_boot_ends_what_is_known() {
        let mut watched = Watched::default();
        for (at, of, broken) in [(10.0, "gone", true), (20.0, "a", true), (30.0, "a", false), (40.0, "b", true)] {
            watched.saw(at);
            watched.add(at, Report::State { of, broken });
        }
        let mut booted = watched.clone();
        booted.saw(60.0);
        booted.boots();
        booted.settle();
        assert_eq!((booted.broken, booted.cut), (vec![(20.0, 30.0)], vec![(10.0, 60.0)]));
        watched.settle();
        assert_eq!(watched.broken, [(10.0, f64::INFINITY), (20.0, 30.0)]);
    }

    #[test]
    fn a_rotated_log_shows_the_end_of_an_outage() {
        let part = |at: f64, broken: bool| {
            let mut watched = Watched::default();
            watched.saw(at);
            watched.add(at, Report::State { of: "a", broken });
            watched
        };
        for (mut first, second) in [(part(10.0, true), part(50.0, false)), (part(50.0, false), part(10.0, true))] {
            first.absorb(second);
            first.settle();
            assert_eq!(first.broken, [(10.0, 50.0)]);
        }
    }
}
