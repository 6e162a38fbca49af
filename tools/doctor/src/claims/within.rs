//! Compares what lvmlockd and sanlock say about one host.

use super::{Host, Table, is_group, is_volume_lock};
use crate::findings::Finding;
use crate::status::names;
use inputs::claims::Witness::{Lvmlockd, Sanlock};

const AGAIN: &str = "collect `lvmlockctl -i`, `sanlock client status -D` and `dmsetup table` of this host again, \
    into one directory, while no LVM command runs. If it stays so, activate none of these volumes on another host";

pub(super) fn check(table: &Table<'_>, host: &Host<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    if host.silent.contains(&Sanlock) {
        let what = "its status is empty: it does not run, or does not answer, and its clients may still write";
        found.push(Finding::open("no-answer", format!("sanlock on {}", host.label), what));
    }
    if !host.heard.contains(&Sanlock) {
        if host.is_lvmlockd_down {
            let what = "lvmlockctl cannot connect to it, so its locks are unknown";
            found.push(Finding::open("no-answer", format!("lvmlockd on {}", host.label), what));
        }
        return found;
    }
    let mut report = |kind, subject: String, what: &str| found.push(host.finding(kind, &subject, what).advise(AGAIN));
    let (joined, started) = (host.lockspaces(Sanlock), host.lockspaces(Lvmlockd));
    for lockspace in started.difference(&joined) {
        let what = "lvmlockd has the group, but sanlock is not in its lockspace. No lock of the group is renewed, \
            and a lock start does nothing until the group is stopped";
        report("group-without-lockspace", names::lockspace(lockspace), what);
    }
    for lockspace in joined.difference(&started).filter(|lockspace| is_group(lockspace)) {
        let is_silent = host.silent.contains(&Lvmlockd);
        let why = if is_silent && host.is_lvmlockd_down {
            "lvmlockd is dead: lvmlockctl cannot connect to it"
        } else if is_silent {
            "`lvmlockctl -i` is empty: the group is not started, or lvmlockd hangs"
        } else if host.heard.contains(&Lvmlockd) {
            "the group is not started in lvmlockd"
        } else {
            continue;
        };
        report(
            "lockspace-without-group",
            names::lockspace(lockspace),
            &format!("sanlock has the lockspace, but {why}"),
        );
    }
    for (key, lock) in host.leases(Lvmlockd).filter(|(key, _)| is_volume_lock(*key) && joined.contains(key.0)) {
        let (kind, what) = match host.held.get(&(Sanlock, key)) {
            None => (
                "lock-without-lease",
                "lvmlockd believes that it holds it, but sanlock has no such lease. Another host can activate the \
                 volume",
            ),
            Some(lease) if lease.shared != lock.shared => {
                ("modes-differ", "lvmlockd and sanlock disagree on whether it is shared or exclusive")
            }
            Some(_) => continue,
        };
        report(kind, table.lease_name(key), what);
    }
    for (key, _) in host.leases(Sanlock).filter(|(key, _)| is_volume_lock(*key) && started.contains(key.0)) {
        if !host.held.contains_key(&(Lvmlockd, key)) {
            let what = "sanlock has the lease, but lvmlockd does not know it, and so will not release it";
            report("lease-without-lock", table.lease_name(key), what);
        }
    }
    found
}
