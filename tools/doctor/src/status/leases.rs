//! Describes and checks the lockspaces, leases and processes in the output of `sanlock client status`.

use super::daemon::{check_settings, release};
use super::lockspace::{self, has_no_timeout};
use super::names;
use crate::claims::is_volume_lock;
use crate::findings::Finding;
use explain::procedures::{ADOPT_BY_COMMAND, ADOPT_BY_OPTION};
use inputs::status::{Lease, Status};
use lease_core::printable::shown;
use serde::Serialize;
use std::collections::BTreeSet;

/// The process that takes the locks of LVM. It is no machine, and may well hold none.
const LVM: &str = "lvmlockd";

/// A client of a daemon, as data for other programs. libvirt registers each machine under its name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Process {
    /// The host.
    pub host: String,
    /// The process id.
    pub pid: i64,
    /// The name. Empty if the client has given none.
    pub name: String,
    /// The leases that it holds, as `LOCKSPACE:RESOURCE`.
    pub leases: Vec<String>,
}

/// Whether a process holds this lease now.
pub(super) fn is_held(lease: &Lease) -> bool {
    !lease.asking && !lease.orphan
}

/// Returns the clients of the daemon on `host`, without its own connections.
pub(super) fn processes(host: &str, status: &Status) -> Vec<Process> {
    let holders = status.leases.iter().filter(|lease| !lease.orphan).map(|lease| lease.pid);
    let pids = status.processes.keys().copied().chain(holders).filter(|pid| *pid > 0).collect::<BTreeSet<_>>();
    let process = |pid| {
        let held = status.leases.iter().filter(|lease| lease.pid == pid && is_held(lease));
        let leases = held.map(|lease| format!("{}:{}", lease.lockspace, lease.resource)).collect();
        Process { host: host.to_owned(), pid, name: name_of(status, pid).unwrap_or_default().to_owned(), leases }
    };
    pids.into_iter().map(process).collect()
}

/// Returns the name of a process. `None`: it has given none, and the daemon prints nothing or the pid.
fn name_of(status: &Status, pid: i64) -> Option<&str> {
    status.processes.get(&pid).map(String::as_str).filter(|name| !name.is_empty() && name.parse() != Ok(pid))
}

pub(super) fn label(status: &Status, pid: i64) -> String {
    name_of(status, pid).map_or_else(|| format!("process {pid}"), |name| format!("{} (pid {pid})", shown(name)))
}

/// Returns a line for a daemon, for each of its lockspaces, and for each lease that a process holds.
pub(super) fn lines(status: &Status) -> Vec<String> {
    let joined = status.lockspaces.iter().filter(|joined| !joined.joining && !joined.leaving);
    let joined = joined.map(|joined| format!("host id {} in {}", joined.host_id, names::lockspace(&joined.name)));
    let held = status.leases.iter().filter(|lease| is_held(lease)).map(|lease| {
        let verb = if lease.shared { "shares" } else { "holds" };
        format!("{} {verb} {}", label(status, lease.pid), names::lease(lease))
    });
    let version =
        status.daemon.get("version_str").map_or(String::new(), |version| format!(", sanlock {}", shown(version)));
    let daemon = (!status.host_name.is_empty()).then(|| format!("daemon {}{version}", shown(&status.host_name)));
    daemon.into_iter().chain(joined).chain(held).collect()
}

/// Returns the findings about one daemon. `daemon` names it, and `on` follows the name of anything on its host.
pub(super) fn check(daemon: &str, on: &str, status: &Status) -> Vec<Finding> {
    let mut found = check_settings(daemon, status);
    // Leases that do not time out need no watchdog: a host is fenced before its leases are taken.
    // An output of `gets` after the status repeats the lockspaces without their keys.
    let mut detailed = status.lockspaces.iter().filter(|joined| !joined.keys.is_empty()).peekable();
    if detailed.peek().is_some() && detailed.all(has_no_timeout) {
        found.retain(|finding| !["no-watchdog", "kill-grace-too-long"].contains(&finding.kind));
    }
    found.extend(lockspace::check(on, status));
    for lease in &status.leases {
        let place = format!("{}{on}", names::lease(lease));
        if lease.orphan
            && names::group(&lease.lockspace).is_some()
            && !is_volume_lock((&lease.lockspace, &lease.resource))
        {
            let blocked = if lease.resource == inputs::claims::GLOBAL_LOCK { "pvcreate" } else { "lvcreate" };
            let what = format!(
                "lvmlockd has ended during a command, and the host still holds the lock (an orphan). It blocks \
                 commands such as `{blocked}` on other hosts"
            );
            let advice = "to free it, deactivate this host's shared volumes, and then reboot the host";
            found.push(Finding::wrong("orphan", place, what).advise(advice));
        } else if lease.orphan {
            // The option hangs in most releases of LVM that are as new as sanlock 4.
            let is_new = release(&status.daemon).is_some_and(|(major, _)| major >= 4);
            let ways: &[_] = if is_new { &[&ADOPT_BY_COMMAND] } else { &[&ADOPT_BY_OPTION, &ADOPT_BY_COMMAND] };
            let what = format!("process {} has ended, and the host still holds it (an orphan)", lease.pid);
            let orphan = Finding::note("orphan", place, what);
            found.push(match names::group(&lease.lockspace) {
                Some(_) => orphan
                    .advise(
                        "its volume may still be active. Let lvmlockd adopt the lock, in the way that fits its release",
                    )
                    .by(ways),
                None => orphan.advise("other hosts cannot get it until a program here takes it over or releases it"),
            });
        } else if lease.asking {
            let what = format!("{} waits for it, and does not hold it yet", label(status, lease.pid));
            let advice = "`sanlock client gets -h 1` shows whether its owner is alive";
            found.push(Finding::note("lease-awaited", place, what).advise(advice));
        }
    }
    let uses_lease = |pid: i64| status.leases.iter().any(|lease| lease.pid == pid && !lease.orphan);
    let is_machine = |pid: i64| pid > 0 && name_of(status, pid).is_some_and(|name| name != LVM);
    let idle = status.processes.keys().filter(|pid| is_machine(**pid) && !uses_lease(**pid));
    found.extend(idle.map(|pid| no_lease(format!("{}{on}", label(status, *pid)), "it holds no lease")));
    found
}

pub(super) fn no_lease(place: String, what: &str) -> Finding {
    let advice = "sanlock does not keep another host from starting a second copy of the VM. For that, a VM needs a \
                  <lease>. A paused VM releases its lease";
    Finding::note("no-lease", place, what).advise(advice)
}
