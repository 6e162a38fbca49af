//! The delays of real storage: how long I/O waits for a lost path, and how long a host needs to use it again. Runs,
//! advice and the predictions for emulated hosts all take them from here.
//!
//! Each range follows from the timers of Linux, iscsid and multipathd, for a cut that silently drops all packets.
//! `real/cluster/measurements/README.md` derives them, and `tests/cli/faults/delays.rs` compares them with each record.

use crate::random::Range;
use crate::timers::SECOND;

/// open-iscsi pings a session after 5 s without traffic, and waits 5 s for the reply.
const PING: Range = Range::secs(5, 10);
/// multipathd waits one tick more than its retries take, and needs time to learn of the last path and to reload the map.
const GIVING_UP: u64 = 3 * SECOND;
/// iscsid's longest pause between two attempts to log in, once ARP has failed and each attempt ends within 3 s.
const LOGIN: u64 = 5 * SECOND;
/// Until then, each attempt sends its last packet after 7 s and times out after 15 s.
const EARLY_LOGIN: u64 = 8 * SECOND;
/// An ARP entry lasts up to 45 s, and its probes take 8 s more.
const ARP_FAILS: u64 = 53 * SECOND;
/// TCP's least retransmission timeout, which doubles with each attempt.
const RETRANSMISSION: u64 = 200_000;
/// The ninth retransmission. By then ARP has failed, and its error undoes each further doubling (RFC 6069).
const BACKOFF_END: u64 = RETRANSMISSION << 9;
/// A writer sends its first packet within this time of a cut.
const FIRST_WRITE: u64 = 3 * SECOND;
/// How long an NFS client needs for a new connection to a server in its subnet.
const NEW_CONNECTION: u64 = 6 * SECOND;
/// How long it needs if the server has kept answering packets, because it only hung or restarted.
const NFS_WITHOUT_LOSS: Range = Range::secs(0, 10);
/// Pairs of an outage's length and the time by which NFS 3 resumes after it, in seconds, once the backoff has stopped
/// doubling. Retransmissions are then 51 s apart, and the first one after 180 s closes the connection.
const NFS_3_LATE: [(u64, u64); 2] = [(153, 186), (234, 240)];
/// The same for NFS 4.2, which closes the connection when the server's lease of 90 s has ended.
const NFS_4_LATE: [(u64, u64); 1] = [(118, 124)];

/// How long multipath queues I/O while a disk has no path: its `no_path_retry`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Retries {
    /// `fail` is 0.
    Count(u16),
    ForEver,
}

impl Retries {
    pub(crate) const KEY: &str = "no_path_retry";
    /// What the key takes.
    pub(crate) const VALUES: &str = "a number up to 65535, \"fail\" or \"queue\"";

    pub(crate) fn parse(text: &str) -> Option<Retries> {
        match text {
            "queue" => Some(Retries::ForEver),
            "fail" => Some(Retries::Count(0)),
            _ => text.parse().ok().map(Retries::Count),
        }
    }
}

/// multipath's timers, in seconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PathTimers {
    /// The time between two tests of a failed path, which is also the length of a retry.
    pub polling_interval: u32,
    /// How long a lost session holds I/O back before its path fails.
    pub fast_io_fail_tmo: u32,
}

impl PathTimers {
    /// The defaults of multipath, which vdsm keeps.
    pub const USUAL: PathTimers = PathTimers::new(5, 5);

    pub const fn new(polling_interval: u32, fast_io_fail_tmo: u32) -> PathTimers {
        PathTimers { polling_interval, fast_io_fail_tmo }
    }

    /// Returns the time from a cut until I/O fails, with this `no_path_retry`.
    pub fn fails_after(self, retries: u32) -> Range {
        let queued = (u64::from(retries) * u64::from(self.polling_interval)).saturating_mul(SECOND);
        let counted = queued.saturating_add(u64::from(self.fast_io_fail_tmo) * SECOND);
        Range::new(counted.saturating_add(PING.low), counted.saturating_add(PING.high + GIVING_UP))
    }

    /// Returns the least time from the last reply of the storage until I/O fails. The pause before the ping begins there.
    pub fn fails_after_reply(self, retries: u32) -> u64 {
        self.fails_after(retries).low.saturating_add(PING.high - PING.low)
    }
}

/// The settings of multipath for one storage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Multipath {
    pub retries: Retries,
    pub timers: PathTimers,
}

impl Multipath {
    pub const fn new(retries: Retries, timers: PathTimers) -> Multipath {
        Multipath { retries, timers }
    }

    /// Returns the time from a cut until I/O fails. `None`: it never fails.
    pub fn fails_after(self) -> Option<Range> {
        match self.retries {
            Retries::Count(count) => Some(self.timers.fails_after(count.into())),
            Retries::ForEver => None,
        }
    }

    /// See [`PathTimers::fails_after_reply`]. `None`: I/O never fails.
    pub fn fails_after_reply(self) -> Option<u64> {
        match self.retries {
            Retries::Count(count) => Some(self.timers.fails_after_reply(count.into())),
            Retries::ForEver => None,
        }
    }
}

/// What decides how long a host needs to use a storage that is back.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Reconnect {
    /// The user knows the time.
    Stated(Range),
    Iscsi(PathTimers),
    /// Nothing was measured here. The host is taken to need only multipathd's next test.
    FibreChannel(PathTimers),
    /// An NFS server that is unreachable.
    Nfs3,
    Nfs4,
    /// One that hangs or restarts, and so still answers packets.
    NfsWithoutLoss,
}

impl Reconnect {
    /// Returns the time that it takes after an outage of so many microseconds. A longer outage can need less, but I/O
    /// never resumes sooner after it.
    pub fn after(self, outage: u64) -> Range {
        let test = |timers: PathTimers| u64::from(timers.polling_interval) * SECOND;
        let longest = match self {
            Reconnect::Stated(time) => return time,
            // The session outlasts such an outage.
            Reconnect::Iscsi(_) if outage < PING.low => next_retransmission(outage) - outage,
            // multipathd's first test after the login can still report the old state.
            Reconnect::Iscsi(timers) => {
                LOGIN.max(EARLY_LOGIN.saturating_sub(outage.saturating_sub(ARP_FAILS))) + 2 * test(timers)
            }
            Reconnect::FibreChannel(timers) => test(timers),
            Reconnect::NfsWithoutLoss => return NFS_WITHOUT_LOSS,
            Reconnect::Nfs4 => nfs_resumes_by(outage, &NFS_4_LATE) - outage,
            Reconnect::Nfs3 => nfs_resumes_by(outage, &NFS_3_LATE) - outage,
        };
        Range::new(0, longest)
    }

    /// Returns the longest outage that a host sees for at most so long, both in whole seconds. 0: there is none.
    pub fn outage_within(self, seen: u64) -> u64 {
        let fits = |seconds: &u64| seconds + self.after(seconds.saturating_mul(SECOND)).high.div_ceil(SECOND) <= seen;
        (0..=seen).rev().find(fits).unwrap_or(0)
    }

    /// Returns the times that it takes after any outage.
    pub fn longest(self) -> Range {
        // The time is longest before ARP has failed, or if the outage has just taken a retransmission.
        let outages = [ARP_FAILS, BACKOFF_END / 2 + 1, BACKOFF_END + 1, NFS_3_LATE[0].0 * SECOND + 1];
        outages.map(|outage| self.after(outage)).into_iter().max().expect("there are some")
    }
}

/// Returns by when TCP retransmits after an outage, counted from the cut, in whole seconds. The attempts come at twice
/// the time of the one before, and Linux's timers fire up to an eighth late.
fn next_retransmission(outage: u64) -> u64 {
    let due = RETRANSMISSION * outage.div_ceil(RETRANSMISSION).next_power_of_two();
    (FIRST_WRITE + due + due / 8).next_multiple_of(SECOND)
}

/// Returns by when I/O resumes after an outage, counted from the cut.
fn nfs_resumes_by(outage: u64, late: &[(u64, u64)]) -> u64 {
    if outage <= BACKOFF_END {
        return next_retransmission(outage);
    }
    let step = late.iter().find(|(until, _)| outage <= until * SECOND);
    step.map_or(outage.saturating_add(NEW_CONNECTION), |(_, resumes)| resumes * SECOND)
}
