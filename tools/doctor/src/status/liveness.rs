//! Says which hosts are late or dead, from what one daemon sees of them: `host_status` or `gets -h 1`.
//!
//! The daemon's own judgement comes first, because it knows the timeout of the watchdog. Times are computed only where
//! the output has no such judgement, or agrees with it.

use super::names;
use crate::findings::Finding;
use inputs::status::{HostState, Seen};

/// Finds hosts that are late with their renewals, and says when other hosts may take their leases. `watchdog` is the
/// time in seconds after which a watchdog resets its host.
pub fn late(seen: &[Seen], watchdog: u64) -> Vec<Finding> {
    seen.iter().filter_map(|host| check_host(host, watchdog)).collect()
}

/// Returns for how many seconds a host had not renewed when the daemon last read its record. `None`: the output has no
/// times, or the daemon has never seen the host renew.
fn silence(host: &Seen) -> Option<u64> {
    (host.last_live > 0).then(|| host.last_check.saturating_sub(host.last_live))
}

/// Whether the finding about this host follows from the timeout of the watchdog.
pub(super) fn needs_watchdog(host: &Seen) -> bool {
    check_host(host, 60) != check_host(host, u64::from(u32::MAX))
}

/// Returns the finding about one host. `None`: it renews, its host id is free, or the output does not tell.
fn check_host(host: &Seen, watchdog: u64) -> Option<Finding> {
    if host.timestamp == 0 || host.state == Some(HostState::Free) {
        return None;
    }
    let place = names::host(host);
    let (silent, timeout) = (silence(host), host.io_timeout.max(1));
    // A renewal is due every two io_timeouts, so after three the host is a whole io_timeout behind.
    let is_late = silent.is_some_and(|silent| silent > 3 * timeout);
    let is_given_up = matches!(host.state, Some(HostState::Fail | HostState::Dead));
    if !is_late && !is_given_up && !host.declared_dead {
        let what = "the daemon has not yet seen it renew its lease, so it may be alive or dead";
        let finding = Finding::open("host-undecided", place, what)
            .advise(format!("collect the output again in {} s", 8 * timeout));
        return (host.state == Some(HostState::Undecided)).then_some(finding);
    }
    let what = match silent {
        Some(silent) => format!("it has not renewed its lease for {silent} s"),
        None => "it has stopped renewing its lease".to_owned(),
    };
    if host.is_unfamiliar {
        let advice =
            "leaselab cannot tell when other hosts can take its leases, because a part of its entry is unknown";
        return Some(Finding::wrong("host-late", place, what).advise(advice));
    }
    let is_lvm = names::group(&host.lockspace).is_some();
    let freed = if is_lvm {
        "other hosts can now take its leases, and activate its logical volumes"
    } else {
        "other hosts can now take its leases"
    };
    if host.declared_dead {
        return Some(Finding::note("host-dead", place, "it is dead: another host has declared it so").advise(freed));
    }
    if host.no_timeout {
        return Some(never_expires(host, &what, is_lvm));
    }
    // A host gives its leases up after eight io_timeouts, and then its watchdog resets it.
    let left = silent.map(|silent| (8 * timeout + 1).saturating_add(watchdog).saturating_sub(silent));
    let advice = match (host.state, left) {
        (Some(HostState::Dead), _) | (None, Some(0)) => {
            return Some(Finding::note("host-dead", place, format!("{what}: it is dead")).advise(freed));
        }
        (_, Some(left @ 1..)) => format!(
            "other hosts can take its leases in {left} s, if it does not come back. Wait that long, and find out \
             why it is silent"
        ),
        _ => {
            "it may still write. Other hosts can take its leases only when the daemon calls it DEAD: after the timeout \
              of the watchdog or, in a lockspace without a timeout, after it is fenced and declared dead"
                .to_owned()
        }
    };
    Some(Finding::wrong("host-late", place, what).advise(advice))
}

/// Reports a silent host in a lockspace whose leases do not time out. `silent` says how long it has been silent.
fn never_expires(host: &Seen, silent: &str, is_lvm: bool) -> Finding {
    let what = format!(
        "{silent}, but its leases do not time out (no_timeout=1): waiting does not free them, and it may still \
         write. An acquire is refused (-249) until the host is declared dead"
    );
    let by_lvm = if is_lvm {
        "with the lock argument \"persist\", lvmlockd fences it and takes its locks by itself. Otherwise, "
    } else {
        ""
    };
    let generation = if host.generation == 0 { "GENERATION".to_owned() } else { host.generation.to_string() };
    let advice = format!(
        "{by_lvm}first fence it: switch it off, or cut it off from the storage. Only after that is it safe to run \
         `sanlock client set_host -s LOCKSPACE -i {} -g {generation} -F DEAD_EXT`, with the text after \"s\" that \
         `sanlock client gets` prints for this lockspace",
        host.host_id
    );
    Finding::wrong("host-never-expires", names::host(host), what).advise(advice)
}
