//! Compares the leases and VMs of a host with those of other hosts, and with the disk.

use super::{Host, Key, Table, is_volume_lock, labels};
use crate::findings::Finding;
use images::disk::Disk;
use inputs::claims::{Terms, Thing, Witness, conflict};
use lease_core::printable::shown;
use std::collections::BTreeMap;

/// By how many seconds the clocks of hosts, and the commands of one collection, are taken to differ at most.
const SKEW: u64 = 10;

struct Holder<'a> {
    host: &'a Host<'a>,
    witness: Witness,
    terms: Terms,
}

/// Whether the outputs of two hosts are known to be of the same time: by their dates, or else because each host lists a
/// renewal in this lockspace that the other has only just made.
fn are_simultaneous(lockspace: &str, one: &Host<'_>, other: &Host<'_>) -> bool {
    if one.has_several_moments() || other.has_several_moments() {
        return false;
    }
    if let Some((own, others)) = one.dates.first().zip(other.dates.first()) {
        return own.abs_diff(*others) <= SKEW;
    }
    // A renewal is up to two io_timeouts old when it is read, and the next read comes as much later.
    let sees_lately = |reader: &Host<'_>, writer: &Host<'_>| {
        let mut renewals = reader.seen.iter().filter(|seen| seen.lockspace == lockspace && writer.is(seen));
        renewals.any(|seen| {
            let age = writer.uptimes.last().and_then(|now| now.checked_sub(seen.timestamp));
            age.is_some_and(|age| age <= 4 * seen.io_timeout + 2)
        })
    };
    sees_lately(one, other) && sees_lately(other, one)
}

/// Returns why two claims that conflict are wrong. `None`: the lease may have moved between the outputs.
fn evidence(key: Key<'_>, one: &Holder<'_>, other: &Holder<'_>) -> Option<&'static str> {
    let (version, others) = (one.terms.version, other.terms.version);
    if version > 0 && version == others {
        Some("both have the same version of it, and may write to what it protects")
    } else if (1..others).contains(&version) && one.host.lead_over(other.host) > SKEW {
        Some("the earlier owner still had it after the later one had acquired it. Unless it is fenced, both may write")
    } else if one.host.lost.contains(key.0) && !one.host.is_apart_from(other.host) {
        Some(
            "one of them has lost the lockspace, but still uses the lease. Unless it is fenced or was reset, both \
             may write",
        )
    } else if are_simultaneous(key.0, one.host, other.host) {
        Some(
            "the outputs are of the same time, so it has two owners, and both may write to what it protects. Only a \
             move in those very seconds would look the same: if you expect one, collect the outputs again",
        )
    } else if one.witness == Witness::Lvmlockd
        && (one.host.heard.contains(&Witness::Sanlock) || other.host.heard.contains(&Witness::Lvmlockd))
        && is_volume_lock(key)
        && !one.host.is_apart_from(other.host)
    {
        Some(
            "both may write to the volume, unless it moved between the outputs. To be sure, collect `lvmlockctl -i`, \
             `sanlock client status -D` and `dmsetup table` of both again",
        )
    } else {
        None
    }
}

/// Reports leases that two hosts hold, unless all of them share it. Each finding comes with its lease.
pub(super) fn owners<'a>(table: &'a Table<'a>) -> Vec<(Key<'a>, Finding)> {
    let mut holders = BTreeMap::<_, Vec<_>>::new();
    for host in &table.hosts {
        for (&(witness, key), &terms) in &host.held {
            if witness == Witness::Sanlock || !host.held.contains_key(&(Witness::Sanlock, key)) {
                holders.entry(key).or_default().push(Holder { host, witness, terms });
            }
        }
    }
    let contested = holders.into_iter().filter_map(|(key, all)| {
        let pairs = all.iter().flat_map(|one| all.iter().map(move |other| (one, other)));
        let pairs = pairs.filter(|(one, other)| one.host.label != other.host.label && conflict(one.terms, other.terms));
        let evidence = pairs.map(|(one, other)| evidence(key, one, other)).max()?;
        let what = format!(
            "{} hold it, although one of them should have it alone",
            labels(all.iter().map(|holder| holder.host))
        );
        let finding = match evidence {
            Some(evidence) => Finding::wrong("two-owners", table.lease_name(key), what).advise(format!(
                "{evidence}. Find out at once what uses it on each host, and check the data that it protects"
            )),
            None => Finding::open("two-owners", table.lease_name(key), what).advise(
                "that is wrong if the outputs are of the same moment: collect `sanlock client status -D` of both hosts \
                 again. If both still list it unchanged, it has two owners",
            ),
        };
        Some((key, finding))
    });
    contested.collect()
}

/// Reports VMs that run on two hosts.
pub(super) fn machines(table: &Table<'_>) -> Vec<Finding> {
    let mut hosts = BTreeMap::<_, BTreeMap<_, _>>::new();
    for host in &table.hosts {
        for claim in &host.claims {
            if let Thing::Machine(name) = claim.thing {
                hosts.entry(name).or_default().insert(&host.label, host);
            }
        }
    }
    let twice = hosts.into_iter().filter(|(_, hosts)| hosts.len() > 1).map(|(name, hosts)| {
        Finding::open(
            "two-copies",
            format!("VM {}", shown(name)),
            format!("it runs on {}", labels(hosts.into_values())),
        )
        .advise("that is wrong if the outputs are of the same moment: collect `virsh list` of both hosts again")
    });
    twice.collect()
}

impl Table<'_> {
    /// Reports exclusive leases that a daemon holds, but that the disk shows as released or acquired again.
    pub(crate) fn against(&self, disk: &Disk) -> Vec<Finding> {
        let mut found = Vec::new();
        for leader in disk.resources.iter().filter(|resource| resource.is_readable()).map(|resource| &resource.leader) {
            let (lockspace, name) = (leader.space_name.to_string(), leader.resource_name.to_string());
            let key = (lockspace.as_str(), name.as_str());
            for host in &self.hosts {
                let Some(Terms { version: version @ 1.., .. }) = host.held.get(&(Witness::Sanlock, key)) else {
                    continue;
                };
                if leader.lver.0 != *version || leader.timestamp.is_free() {
                    let free = if leader.timestamp.is_free() { ", without an owner" } else { "" };
                    let what = format!(
                        "{} holds version {version}, but the disk has version {}{free}",
                        host.label, leader.lver
                    );
                    let advice =
                        "that is wrong if both are of the same moment: collect the status and read the disk again";
                    found.push(Finding::open("disk-differs", self.lease_name(key), what).advise(advice));
                }
            }
        }
        found
    }
}
