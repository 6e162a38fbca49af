//! Finds the hosts of an incident, with their settings and the moments of their renewals. `Facts` answers questions
//! about the files of one host. A `Seen` is a host as another host or an image of a lease disk lists it.

use super::{Between, Failure, Host, truncate_bytes};
use crate::facts::Facts;
use crate::image::DiskLease;
use inputs::status::Seen;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of hosts in an incident.
const HOSTS_MAX: usize = 250;
/// Hosts that took no part in the incident are added only up to this number of hosts in all.
const WATCHED_MAX: usize = 32;

/// The maximum length of a host's name, in bytes. The name is cut to 48 bytes in one place, and to 47 or fewer in
/// others.
const HOST_NAME: usize = 47;

/// Returns the hosts with files of their own, in the order of the files, and then the other hosts that these files
/// mention. Also returns how many of these others were left out. Fails if there are too many hosts with files, or if
/// the files of one host are under two names. `silent` are the ids of the hosts that a log reports as failing.
pub(super) fn collect_hosts(
    facts: &[Facts<'_>],
    seen: &[&Seen],
    disk_leases: &[DiskLease],
    silent: &BTreeSet<u64>,
) -> Result<(Vec<Host>, usize), String> {
    if facts.len() > HOSTS_MAX {
        return Err(format!("expected files of at most {HOSTS_MAX} hosts, found {}", facts.len()));
    }
    let mut hosts: Vec<Host> = Vec::new();
    let taken = facts.iter().filter_map(Facts::host_id).collect::<BTreeSet<_>>();
    // Returns the id of a host from its files, or else from a host that others know by its name.
    let stated_id = |facts: &Facts<'_>| {
        let has_label =
            |host: &&&Seen| host.name.split('.').any(|part| part == facts.label) && !taken.contains(&host.host_id);
        let id_by_name = || seen.iter().find(has_label).map(|host| host.host_id);
        // `lvmlockctl -i` names no host id, but the disk names the owner of a lock that the host has alone.
        let id_by_lock = || {
            let mut own = facts.lvm_locks().filter(|(_, lock)| !lock.shared && !lock.waits);
            own.find_map(|(lease, _)| {
                let on_disk = disk_leases
                    .iter()
                    .find(|candidate| (&*candidate.lockspace, &*candidate.name) == lease && !candidate.shared)?;
                Some(on_disk.holders.first()?.0.0).filter(|id| !taken.contains(id))
            })
        };
        facts.host_id().or_else(id_by_name).or_else(id_by_lock)
    };
    let known_ids = facts.iter().map(stated_id).collect::<Vec<_>>();
    let mut free_ids = (1..).filter(|id| !known_ids.contains(&Some(*id)) && !silent.contains(id));
    for (index, facts) in facts.iter().enumerate() {
        // Only a host's own files can show that it has the id of another host.
        let known_id = facts.host_id().or(known_ids[index].filter(|id| !known_ids[..index].contains(&Some(*id))));
        let id = known_id.or_else(|| free_ids.next()).unwrap_or(1);
        let is_id_known = known_id.is_some();
        let name = facts
            .host_name()
            .into_iter()
            .chain(entries_of(seen, id).map(|host| host.name.as_str()))
            .find(|name| !name.is_empty());
        let name = name.map(|name| truncate_bytes(name, HOST_NAME));
        // Two hosts with different names may really have one id. Otherwise, they are the same host.
        if let Some(twin) =
            hosts.iter().find(|host| host.id == id && (host.name == name || host.name.is_none() || name.is_none()))
        {
            return Err(format!(
                "{} and {} both have host id {id}: expected the files of one host under one name (NAME=FILE)",
                twin.label, facts.label
            ));
        }
        // Zero means unknown. For settings that no file states, take sanlock's defaults.
        let stated_timeouts = facts
            .lockspace_values("io_timeout")
            .chain(facts.logged_io_timeout())
            .chain(entries_of(seen, id).map(|host| host.io_timeout));
        let io_timeout = stated_timeouts.into_iter().find(|seconds| *seconds != 0);
        let ids = facts.records.host_ids().into_iter().filter(|(_, own)| *own != id);
        hosts.push(Host {
            label: facts.label.to_owned(),
            name,
            node_of_drawn_names: facts.node_of_drawn_names().map(str::to_owned),
            keeps_name: facts.keeps_name(),
            id,
            is_id_known,
            other_ids: ids.map(|(lockspace, id)| (lockspace.to_owned(), id)).collect(),
            generation: 0,
            io_timeout: io_timeout.unwrap_or(10),
            is_io_timeout_known: io_timeout.is_some(),
            use_watchdog: facts.daemon_setting("use_watchdog") != Some(0) && !facts.has_outlived_its_daemon(),
            watchdog: facts.records.watchdog_timeout(),
            kill_grace: facts.daemon_setting("kill_grace_seconds"),
            phase: None,
            logs: facts.boots().flat_map(|(_, boot)| boot.files.clone()).collect(),
            processes: Vec::new(),
        });
    }
    let left_out = add_hosts_without_files(&mut hosts, seen, disk_leases, silent);
    // All hosts of a lockspace should have one io_timeout. The default would invent a dangerous mixture.
    let known = hosts.iter().filter(|host| host.is_io_timeout_known).map(|host| host.io_timeout).max();
    for host in hosts.iter_mut().filter(|host| !host.is_io_timeout_known) {
        host.io_timeout = known.unwrap_or(host.io_timeout);
    }
    let known = hosts.iter().filter_map(|host| host.watchdog).max();
    hosts.iter_mut().for_each(|host| host.watchdog = host.watchdog.or(known));
    Ok((hosts, left_out))
}

/// Adds the hosts that only other hosts or images mention, with sanlock's defaults for unknown settings. Those that
/// stopped renewing or hold a lease on disk have priority. Returns how many were left out because there are too many.
fn add_hosts_without_files(
    hosts: &mut Vec<Host>,
    seen: &[&Seen],
    disk_leases: &[DiskLease],
    silent: &BTreeSet<u64>,
) -> usize {
    let own = hosts.len();
    let known = hosts.iter().map(|host| host.id).collect::<BTreeSet<_>>();
    let holders = disk_leases.iter().flat_map(|lease| &lease.holders).map(|(id, _)| id.0).collect::<BTreeSet<_>>();
    // For each other host id, whether it matters for the incident.
    let mut others = silent.difference(&known).map(|id| (*id, true)).collect::<BTreeMap<_, _>>();
    for host in seen.iter().filter(|host| !known.contains(&host.host_id)) {
        let matters = is_silent(host) || holders.contains(&host.host_id);
        *others.entry(host.host_id).or_default() |= matters;
    }
    let mattering = others.values().filter(|matters| **matters).count();
    // Hosts that do not matter only fill the places that are left.
    let mut free_places = WATCHED_MAX.saturating_sub(own + mattering);
    let mut left_out = 0;
    for (id, matters) in others {
        if hosts.len() >= HOSTS_MAX || !matters && free_places == 0 {
            left_out += 1;
            continue;
        }
        free_places -= usize::from(!matters);
        let io_timeout = entries_of(seen, id).map(|host| host.io_timeout).find(|seconds| *seconds != 0);
        hosts.push(Host {
            node_of_drawn_names: None,
            keeps_name: false,
            label: format!("host-id-{id}"),
            name: entries_of(seen, id)
                .map(|host| host.name.as_str())
                .find(|name| !name.is_empty())
                .map(|name| truncate_bytes(name, HOST_NAME)),
            id,
            is_id_known: true,
            other_ids: BTreeMap::new(),
            generation: 0,
            io_timeout: io_timeout.unwrap_or(10),
            is_io_timeout_known: io_timeout.is_some(),
            use_watchdog: true,
            watchdog: None,
            kill_grace: None,
            phase: None,
            logs: Vec::new(),
            processes: Vec::new(),
        });
    }
    left_out
}

/// Returns all that other hosts and images say about a host id. Some of these entries may be incomplete.
fn entries_of<'a>(seen: &[&'a Seen], id: u64) -> impl Iterator<Item = &'a Seen> {
    seen.iter().copied().filter(move |host| host.host_id == id)
}

/// Whether the daemon that lists `host` has not seen it renew for longer than a renewal may take.
pub(super) fn is_silent(host: &Seen) -> bool {
    // A renewal is due after two io_timeouts, and its read and write may take two more.
    host.last_live > 0 && host.last_check > host.last_live + 4 * host.io_timeout
}

/// Returns how many seconds after the time `begins` a host next renews, as a range. Extrapolates from `renewed`, the
/// times of its known renewals. `None`: there are none, or all are too far from `begins`.
fn renewal_phase(renewed: &[f64], begins: f64, io_timeout: u64) -> Option<Between> {
    // sanlock checks once a second whether twice the io_timeout has passed. So a period is half a second longer on
    // average.
    let period = 2.0 * io_timeout as f64 + 0.5;
    let rounds = |at: f64| ((at - begins) / period).floor();
    let nearest = renewed.iter().copied().min_by(|one, two| rounds(*one).abs().total_cmp(&rounds(*two).abs()))?;
    // Each period between the known renewal and `begins` adds half a second of doubt in both directions.
    let (after, doubt) = (nearest - begins - rounds(nearest) * period, rounds(nearest).abs() * 0.5);
    // A range of half a period or more says too little.
    (doubt * 4.0 < period).then_some(((after - doubt).max(0.0), (after + doubt).min(period)))
}

/// Sets the `phase` of each host: how many seconds after the host of the `first` failure it renews. The phase stays
/// unknown unless the boot times of both hosts are known. Without a failure, all phases are zero.
pub(super) fn set_phases(hosts: &mut [Host], facts: &[Facts<'_>], first: Option<&Failure>) {
    let begins = first.map(|first| first.renewal);
    for (index, host) in hosts.iter_mut().enumerate() {
        let is_reference = first.is_none_or(|first| first.host == index);
        let first_has_boot_time =
            first.and_then(|first| facts.get(first.host)).is_some_and(|one| one.boot_time().is_some());
        // The clocks of two hosts can be compared only through their boot times.
        let known = facts.get(index).filter(|facts| first_has_boot_time && facts.boot_time().is_some());
        host.phase = match (begins, known) {
            _ if is_reference => Some((0.0, 0.0)),
            (Some(begins), Some(facts)) => renewal_phase(&facts.renewal_times(host.id), begins, host.io_timeout),
            _ => None,
        };
    }
}
