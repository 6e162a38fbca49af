//! Describes and checks the outputs in one file, and says what in it is unknown.

use super::{daemon, hosted, leases, liveness, lockspace, lvm, names};
use crate::claims::Origin;
use crate::findings::Finding;
use crate::peers::{GlobalLock, Peer, Scope};
use inputs::status::lvm::{Mode, Subject};
use inputs::status::{HostState, Outputs, Seen, Status, Unfamiliar};
use lease_core::printable::shown;
use std::collections::{BTreeMap, BTreeSet};

/// At most this many unknown parts of a file are named.
const NAMED_MAX: usize = 20;

/// What other files say about the daemons.
pub(crate) struct Context<'a> {
    /// The statuses in all files.
    pub(crate) statuses: Vec<&'a Status>,
    /// The timeouts of the watchdog in all configurations, in seconds.
    pub(crate) watchdogs: Vec<u64>,
    pub(crate) volumes: lvm::VolumeNames<'a>,
    /// Whether the files may be of several hosts, so that each finding must name its own.
    pub(crate) has_several_hosts: bool,
}

impl Context<'_> {
    /// Whether a host's own status shows that it renews in time.
    fn shows_renewals(&self, host: &Seen) -> bool {
        self.statuses.iter().any(|status| {
            let mut own = status.lockspaces.iter().filter(|joined| joined.name == host.lockspace);
            own.any(|joined| joined.host_id == host.host_id && lockspace::renews(status, joined))
        })
    }
}

/// A file with outputs of commands.
#[derive(Debug)]
pub(crate) struct File {
    /// The name, safe to print.
    pub(crate) name: String,
    pub(crate) origin: Origin,
    pub(crate) outputs: Outputs,
}

impl File {
    /// Names the host of a status: as its daemon does, or by the file.
    fn host(&self, status: &Status) -> String {
        own_name(status).map_or_else(|| self.name.clone(), |name| shown(name).to_string())
    }

    /// Returns the clients of each daemon in the file.
    pub(crate) fn processes(&self) -> impl Iterator<Item = leases::Process> {
        self.outputs.statuses.iter().flat_map(|status| leases::processes(&self.host(status), status))
    }

    /// Describes the outputs for people, below the name of the file.
    pub(crate) fn lines(&self, volumes: &lvm::VolumeNames<'_>) -> String {
        let Outputs { statuses, seen, hosted, running, defined, .. } = &self.outputs;
        let mut lines = statuses.iter().flat_map(leases::lines).collect::<Vec<_>>();
        let renewing = seen.iter().filter(|host| host.state == Some(HostState::Live));
        lines.extend(renewing.map(|host| format!("{} is alive", names::host(host))));
        let listed = seen.iter().filter(|host| lacks_times(host));
        lines.extend(listed.map(|host| format!("{} is in use", names::host(host))));
        lines.extend(
            self.outputs
                .lvm
                .locks
                .groups
                .iter()
                .flat_map(|group| lvm::lines(group, volumes))
                .chain(hosted::lines(hosted)),
        );
        lines.extend(running.iter().map(|name| format!("VM {} runs", shown(name))));
        let with_lease = defined.iter().filter(|(_, has_lease)| **has_lease);
        lines.extend(with_lease.map(|(name, _)| format!("VM {} has a <lease>", shown(name))));
        let loose = self.outputs.loose_leases.iter();
        lines.extend(loose.map(|it| format!("a VM has the <lease> {}:{}", shown(&it.lockspace), shown(&it.resource))));
        // Several outputs may say the same.
        let mut said = BTreeSet::new();
        let lines =
            lines.iter().filter(|line| said.insert(*line)).map(|line| format!("  {line}\n")).collect::<String>();
        if lines.is_empty() { lines } else { format!("{}:\n{lines}", self.name) }
    }

    /// Returns the findings about the outputs, without those about what is unknown.
    pub(crate) fn findings(&self, context: &Context<'_>) -> Vec<Finding> {
        let outputs = &self.outputs;
        let on = |host: &str| if context.has_several_hosts { format!(" on {host}") } else { String::new() };
        let mut found = Vec::new();
        for status in &outputs.statuses {
            let on = on(&self.host(status));
            let place = format!("the daemon{on}");
            found.extend(leases::check(&place, &on, status));
            // `gets -h 1` begins like a status, but is asked for the hosts.
            let is_gets = status.host_name.is_empty() && status.leases.is_empty() && !outputs.seen.is_empty();
            let has_settings = |other: &&Status| other.host_name == status.host_name && !other.daemon.is_empty();
            // Cloned hosts have the same name and host id, and look like one host at two moments.
            let is_twin = |other: &&Status| {
                other.host_name == status.host_name
                    && other.daemon.is_empty() == status.daemon.is_empty()
                    && *other != status
            };
            if !status.host_name.is_empty() && context.statuses.iter().any(is_twin) {
                let what = "several status outputs have this name, so leaselab took them to be of one host";
                let advice = "if they are of different hosts, give each its own name (our_host_name) and host id";
                found.push(
                    Finding::open("one-name-twice", format!("the host name {}", self.host(status)), what)
                        .advise(advice),
                );
            }
            if !is_gets && !context.statuses.iter().any(has_settings) {
                let what = "its settings are not known. Nor does this output show whether it renews its leases in time";
                found.push(
                    Finding::open("settings-unknown", place, what)
                        .advise("give the output of `sanlock client status -D`, which has them"),
                );
            }
        }
        found.extend(self.check_hosts(context));
        found.extend(self.check_machines(context));
        found.extend(
            outputs.lvm.locks.groups.iter().flat_map(|group| lvm::check(&on(&self.name), group, &context.volumes)),
        );
        found.extend(lvm::given_up(&on(&self.name), &outputs.lvm.locks));
        if !outputs.hosted.agents.is_empty() || outputs.hosted.global_maintenance {
            found.extend(hosted::check(&outputs.hosted));
        }
        found
    }

    /// Returns the findings about the hosts that a daemon sees.
    fn check_hosts(&self, context: &Context<'_>) -> Vec<Finding> {
        let mut seen = self.outputs.seen.clone();
        // `gets` does not say whether leases time out, but a status does.
        for joined in context.statuses.iter().flat_map(|status| &status.lockspaces) {
            let in_it = seen.iter_mut().filter(|host| host.lockspace == joined.name);
            in_it.for_each(|host| host.no_timeout |= lockspace::has_no_timeout(joined));
        }
        // A running daemon knows best. If hosts differ, the longest timeout is the safe one.
        let stated = context.statuses.iter().filter_map(|status| daemon::watchdog(&status.daemon)).max();
        let stated = stated.or_else(|| context.watchdogs.iter().copied().max());
        // A daemon that has just joined has not seen a host renew, but that host's own status may show it.
        for host in seen.iter_mut().filter(|host| host.state == Some(HostState::Undecided)) {
            if context.shows_renewals(host) {
                host.state = Some(HostState::Live);
            }
        }
        let mut found = liveness::late(&seen, stated.unwrap_or(60));
        if stated.is_none() && seen.iter().any(liveness::needs_watchdog) {
            let what = "the times assume a watchdog of 60 s, which is the default";
            let advice = "give the output of `sanlock client status -D`, too, if the hosts may have another one";
            found.push(Finding::note("watchdog-assumed", &self.name, what).advise(advice));
        }
        if seen.iter().any(lacks_times) {
            let what = "a timestamp is the uptime of its host, and alone does not show whether the host is alive";
            let advice = "`sanlock client gets -h 1` and `sanlock client host_status -D` show that";
            found.push(Finding::open("liveness-unknown", &self.name, what).advise(advice));
        }
        if self.outputs.lacks_hosts {
            let what =
                "the daemon could not list the hosts of a lockspace: it knows them only after its first renewal there";
            found.push(Finding::open("liveness-unknown", &self.name, what).advise("ask again when it has joined"));
        }
        // Times can be compared within one output only. A host that is listed twice shows that there are several.
        if seen.iter().map(|host| (&host.lockspace, host.host_id)).collect::<BTreeSet<_>>().len() == seen.len() {
            let now = seen.iter().map(|host| host.last_check).max().unwrap_or(0);
            let timeout = seen.iter().map(|host| host.io_timeout).max().unwrap_or(0);
            let checks =
                seen.iter().filter(|host| host.last_check > 0).map(|host| (&host.lockspace, now - host.last_check));
            for (lockspace, age) in checks.collect::<BTreeMap<_, _>>().into_iter().filter(|(_, age)| *age > 3 * timeout)
            {
                let what =
                    format!("this host has not read it for {age} s, so it cannot tell which hosts are alive there");
                found.push(
                    Finding::wrong("renewal-late", names::lockspace(lockspace), what).advise("look at the storage"),
                );
            }
        }
        found
    }

    /// Reports the machines that libvirt lists or defines, and that have no lease.
    fn check_machines(&self, context: &Context<'_>) -> Vec<Finding> {
        let place = |name: &str| format!("VM {}", shown(name));
        let without = self.outputs.defined.iter().filter(|(_, has_lease)| !**has_lease);
        let what = "its definition has no <lease>, so it holds none unless libvirt has auto_disk_leases";
        let mut found = without.map(|(name, _)| leases::no_lease(place(name), what)).collect::<Vec<_>>();
        let clients = || context.statuses.iter().flat_map(|status| status.processes.values());
        for name in self.outputs.running.iter().filter(|name| !clients().any(|client| client == *name)) {
            found.push(if context.statuses.is_empty() {
                Finding::open("lease-unknown", place(name), "it is not known whether it holds a lease")
                    .advise("give the output of `sanlock client status`, too")
            } else {
                leases::no_lease(place(name), "it runs, but is no client of sanlock and holds no lease")
            });
        }
        found
    }

    /// Names the fields, states, columns and lines that this program does not know.
    pub(crate) fn unknown(&self) -> Vec<Finding> {
        let Outputs { unfamiliar, extent, .. } = &self.outputs;
        let name = |part: &Unfamiliar| match part {
            Unfamiliar::Field(name) => format!("the field \"{}\"", shown(name)),
            Unfamiliar::State(name) => format!("the state \"{}\"", shown(name)),
            Unfamiliar::Column(name) => format!("the column \"{}\"", shown(name)),
            _ => "a part".to_owned(),
        };
        let mut parts = unfamiliar.iter().take(NAMED_MAX).map(name).collect::<Vec<_>>();
        parts.extend(extent.unknown.iter().map(|line| format!("line {} \"{}\"", line.line, shown(&line.text))));
        let more = (unfamiliar.len() + extent.lines - extent.read).saturating_sub(parts.len());
        if parts.is_empty() {
            return Vec::new();
        }
        let more = if more == 0 { String::new() } else { format!(" and {more} more") };
        let what = format!("leaselab does not know, and has not checked, {}{more}", parts.join(", "));
        vec![Finding::open("unknown-output", &self.name, what).advise("a newer release may have printed this")]
    }

    /// Returns what must agree between the hosts in this file and other hosts.
    pub(crate) fn peers(&self) -> Vec<Peer> {
        let mut peers = self.outputs.statuses.iter().map(|status| self.peer(status)).collect::<Vec<_>>();
        // The hosts that a daemon sees state their io_timeouts. Those that have stopped renewing may have had another.
        let renewing = self.outputs.seen.iter().filter(|host| host.timestamp != 0 && host.io_timeout > 0);
        let renewing = renewing.filter(|host| host.last_check.saturating_sub(host.last_live) <= 8 * host.io_timeout);
        peers.extend(renewing.map(|host| Peer {
            label: format!("host id {}", host.host_id),
            io_timeouts: vec![(Scope::Lockspace(host.lockspace.clone()), host.io_timeout)],
            ..Peer::default()
        }));
        let groups = self.outputs.lvm.locks.groups.iter().filter(|group| !group.name.is_empty());
        let global_locks = groups.flat_map(|group| {
            let locks = group.locks.iter().filter(|lock| lock.subject == Subject::Global);
            locks.map(|lock| GlobalLock { group: group.name.clone(), is_used: lock.mode != Mode::Unlocked })
        });
        peers.push(Peer { label: self.name.clone(), global_locks: global_locks.collect(), ..Peer::default() });
        peers
    }

    /// Returns what must agree between the daemon of this status and those of other hosts.
    fn peer(&self, status: &Status) -> Peer {
        let scope = |name: &String| Scope::Lockspace(name.clone());
        let io_timeouts = status
            .lockspaces
            .iter()
            .filter_map(|joined| Some((scope(&joined.name), daemon::number(&joined.keys, "io_timeout")?)));
        let global_locks =
            status.leases.iter().filter(|lease| lease.resource == "GLLK").filter_map(|lease| {
                Some(GlobalLock { group: names::group(&lease.lockspace)?.to_owned(), is_used: true })
            });
        let is_set = |key| daemon::number(&status.daemon, key) == Some(1);
        Peer {
            label: self.host(status),
            is_anonymous: own_name(status).is_none(),
            host_ids: status.lockspaces.iter().map(|joined| (scope(&joined.name), joined.host_id)).collect(),
            io_timeouts: io_timeouts.collect(),
            watchdog: daemon::watchdog(&status.daemon),
            release: daemon::release(&status.daemon),
            keeps_old_formats: is_set("create_delta_34") && is_set("create_paxos_64"),
            global_locks: global_locks.collect(),
            ..Peer::default()
        }
    }
}

pub(crate) fn volume_names(files: &[File]) -> lvm::VolumeNames<'_> {
    let listed = files.iter().flat_map(|file| &file.outputs.lvm.volumes);
    listed.map(|(uuid, volume)| (uuid.as_str(), volume.name.as_str())).collect()
}

/// Whether a host id is in use, but nothing shows whether its host renews.
fn lacks_times(host: &Seen) -> bool {
    host.timestamp != 0 && host.last_live == 0 && host.state.is_none() && !host.is_unfamiliar
}

/// Returns the name by which a daemon's host can be told from others. `None`: the status has none.
pub(crate) fn own_name(status: &Status) -> Option<&str> {
    // Without a fixed name, the daemon takes a new UUID at each start, and adds as much of the host's name as fits.
    let made_up = status.host_name.split_once('.').filter(|(uuid, _)| uuid.len() == 36);
    let short = made_up.and_then(|(_, host)| host.split_once('.')).map(|(short, _)| short);
    Some(short.filter(|short| *short != "localhost").unwrap_or(&status.host_name)).filter(|name| !name.is_empty())
}
