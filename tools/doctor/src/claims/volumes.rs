//! Compares the active volumes of shared groups with the locks. A device has the name of its volume and a lock has the
//! UUID, so without `lvs` only their numbers and modes can be compared.

use super::shared::{self, Volume};
use super::{Host, Key, Table, is_volume_lock, labels};
use crate::findings::{Finding, Weight};
use crate::status::names;
use inputs::claims::{Terms, Thing, Witness};
use inputs::status::devices::Activity;
use lease_core::printable::shown;
use std::collections::BTreeMap;

const AGAIN: &str = "collect `dmsetup table`, `lvmlockctl -i`, `sanlock client status -D` and `lvs -o +lv_uuid` of \
    all hosts again, at one moment";

/// Which lock a host has for a volume.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cover {
    /// No output shows the host's locks.
    Unknown,
    Missing,
    MayBeShared,
    Exclusive,
}

impl<'a> Host<'a> {
    /// Returns its locks of volumes by UUID: those of sanlock, which are the ones that count, or else those of
    /// lvmlockd. `None`: neither has answered.
    fn volume_locks(&self, lockspace: &str) -> Option<BTreeMap<&'a str, Terms>> {
        let witness = [Witness::Sanlock, Witness::Lvmlockd].into_iter().find(|witness| self.heard.contains(witness))?;
        let locks = self.leases(witness).filter(|(key, _)| key.0 == lockspace && is_volume_lock(*key));
        Some(locks.map(|((_, uuid), terms)| (uuid, terms)).collect())
    }

    fn devices(&self, lockspace: &str) -> impl Iterator<Item = (Witness, &'a str, Activity)> {
        self.claims.iter().filter_map(move |claim| match claim.thing {
            Thing::Volume(name, activity) if claim.lockspace == lockspace => Some((claim.witness, name, activity)),
            _ => None,
        })
    }

    /// Returns the volumes that it can write to, each with whether it needs a lock of its own.
    pub(super) fn active(&self, table: &Table<'_>, lockspace: &str) -> BTreeMap<&'a str, bool> {
        // `lvs` calls a volume active even if its table fails all I/O.
        let best = if self.heard.contains(&Witness::Kernel) { Witness::Kernel } else { Witness::Lvs };
        let usable = self
            .devices(lockspace)
            .filter(|device| device.0 == best && matches!(device.2, Activity::Active | Activity::Dependent));
        let mut active = usable.map(|(_, name, _)| (name, true)).collect::<BTreeMap<_, _>>();
        for (_, name, _) in self.devices(lockspace).filter(|device| device.2 == Activity::Dependent) {
            active.entry(name).and_modify(|needs_lock| *needs_lock = false);
        }
        // The device of a partition has the name of its volume, and a number.
        let all = active.clone();
        for (name, needs_lock) in &mut active {
            let stem = name.trim_end_matches(|char: char| char.is_ascii_digit());
            let is_partition =
                stem != *name && [stem, stem.trim_end_matches('p')].iter().any(|whole| all.contains_key(whole));
            *needs_lock &= !is_partition || table.uuid((lockspace, name)).is_some();
        }
        active
    }
}

/// A host's part in one group.
struct Member<'a> {
    host: &'a Host<'a>,
    active: BTreeMap<&'a str, bool>,
    locks: Option<BTreeMap<&'a str, Terms>>,
}

impl Member<'_> {
    /// Whether the volume's lock is known to be shared. Without its UUID, all locks of the host must be.
    fn shares(&self, uuid: Option<&str>) -> bool {
        let are_all_shared = self.locks.iter().flatten().all(|(_, terms)| terms.shared);
        self.cover(uuid) == Cover::MayBeShared && (uuid.is_some() || are_all_shared)
    }

    fn cover(&self, uuid: Option<&str>) -> Cover {
        let Some(locks) = &self.locks else { return Cover::Unknown };
        let is_shared = match uuid {
            Some(uuid) => locks.get(uuid).map(|terms| terms.shared),
            None => locks.values().map(|terms| terms.shared).max(),
        };
        is_shared.map_or(Cover::Missing, |is_shared| if is_shared { Cover::MayBeShared } else { Cover::Exclusive })
    }
}

impl<'a> Table<'a> {
    /// Returns the UUID of a volume. `None`: `lvs` does not list it, or lists several with its name.
    pub(super) fn uuid(&self, (lockspace, name): Key<'_>) -> Option<&'a str> {
        let is_in_group = |of: Option<&str>| of.map_or(self.groups.len() == 1, |of| of == lockspace);
        let mut named =
            self.volumes.iter().filter(|(_, listed)| listed.name == name && is_in_group(listed.lockspace.as_deref()));
        named.next().filter(|_| named.next().is_none()).map(|(uuid, _)| *uuid)
    }
}

fn volume_name((lockspace, name): Key<'_>) -> String {
    format!("logical volume {}/{}", shown(names::group(lockspace).unwrap_or(lockspace)), shown(name))
}

/// Compares the volumes of all groups with their locks. `owned_twice` are the locks that are proven to have two owners.
pub(super) fn check(table: &Table<'_>, owned_twice: &[Key<'_>]) -> Vec<Finding> {
    let mut found = Vec::new();
    for lockspace in &table.groups {
        let members = table.hosts.iter().map(|host| Member {
            host,
            active: host.active(table, lockspace),
            locks: host.volume_locks(lockspace),
        });
        let members = members.collect::<Vec<_>>();
        let mut unreported = Vec::new();
        for (name, needs_lock) in members.iter().flat_map(|member| &member.active).collect::<BTreeMap<_, _>>() {
            let key = (*lockspace, *name);
            let uuid = table.uuid(key).filter(|_| *needs_lock);
            let findings = check_volume(key, uuid, &members);
            if *needs_lock && findings.iter().all(|finding| finding.weight != Weight::Wrong) {
                let users = members.iter().filter(|member| member.active.contains_key(name));
                let is_shared = users.clone().all(|member| member.shares(uuid));
                unreported.push(Volume { name, hosts: users.map(|member| member.host).collect(), is_shared });
            }
            let is_its_lock = |lock: &Key<'_>| {
                lock.0 == *lockspace && is_volume_lock(*lock) && uuid.is_none_or(|uuid| uuid == lock.1)
            };
            // Below the proof, a doubt about the same volume would only weaken it.
            let is_proven = owned_twice.iter().any(is_its_lock);
            for finding in findings {
                let is_doubt = is_proven && finding.weight == Weight::Open;
                found.push(if is_doubt { finding.only_in_json(Some("two-owners")) } else { finding });
            }
        }
        found.extend(shared::check(lockspace, &unreported));
        found.extend(members.iter().flat_map(|member| check_locks(table, lockspace, member)));
    }
    found
}

/// Reports a volume that is active without its lock, or on two hosts that do not share it.
fn check_volume(key: Key<'_>, uuid: Option<&str>, members: &[Member<'_>]) -> Vec<Finding> {
    let is_active = |member: &&Member<'_>| member.active.contains_key(key.1);
    let has_lock = |member: &&Member<'_>| matches!(member.cover(uuid), Cover::MayBeShared | Cover::Exclusive);
    let users =
        members.iter().filter(|member| is_active(member) || uuid.is_some() && has_lock(member)).collect::<Vec<_>>();
    let mut found = Vec::new();
    for Member { host, .. } in users.iter().filter(|member| member.cover(uuid) == Cover::Missing) {
        let mut what = "it is active without a lock, so nothing keeps another host from writing to it".to_owned();
        let mut advice = format!("{AGAIN}. Until then, do not activate it elsewhere");
        for other in users.iter().filter(|other| other.host.label != host.label) {
            let has = match (is_active(other), has_lock(other)) {
                (true, true) => "has it active, too, and holds a lock",
                (true, false) => "has it active, too",
                (false, _) => "holds its lock",
            };
            let is_apart = host.is_apart_from(other.host) || host.has_several_moments();
            what += &format!(". {} {has}{}", other.host.label, if is_apart { ", at another moment" } else { "" });
            if is_active(other) && has_lock(other) && !is_apart {
                advice = format!(
                    "two hosts can write to it. If `dmsetup table` still lists it on both, power {} off: switch it off \
                     without a shutdown, which would write to the volume. Then check the volume's data",
                    host.label
                );
            }
        }
        found.push(host.finding("active-without-lock", &volume_name(key), &what).advise(advice));
    }
    let hosts = labels(users.iter().copied().filter(is_active).map(|member| member.host));
    let what = match users[..] {
        _ if !found.is_empty() => return found,
        [only] if only.locks.is_none() && only.host.silent.contains(&Witness::Lvmlockd) => {
            format!("it is active on {hosts}, whose lvmlockd shows no lock")
        }
        [_, _, ..] if users.iter().any(|member| member.cover(uuid) != Cover::MayBeShared) => {
            let all = labels(users.iter().map(|member| member.host));
            format!("it is active on {hosts}, and nothing shows that {all} share its lock")
        }
        _ => return found,
    };
    vec![Finding::open("volume-unprotected", volume_name(key), what).advise(AGAIN)]
}

/// Reports a host that has locks of inactive volumes, or fewer locks than active volumes.
fn check_locks(table: &Table<'_>, lockspace: &str, Member { host, active, locks }: &Member<'_>) -> Vec<Finding> {
    let (Some(locks), mut found) = (locks, Vec::new()) else { return Vec::new() };
    let unnamed = active.iter().filter(|(name, needs_lock)| **needs_lock && table.uuid((lockspace, name)).is_none());
    let unnamed = unnamed.count();
    if (1..unnamed).contains(&locks.len()) {
        let what = format!("{unnamed} volumes are active, but the host has locks for only {}", locks.len());
        found.push(host.finding("active-without-lock", &names::lockspace(lockspace), &what).advise(AGAIN));
    }
    for uuid in locks.keys() {
        let name = table.volumes.get(uuid).map(|listed| listed.name.as_str());
        let may_be_it = |device: &str| name.map_or(device != "lvmlock", |name| name == device);
        let states =
            host.devices(lockspace).filter(|device| may_be_it(device.1)).map(|device| device.2).collect::<Vec<_>>();
        let is_shown = host.heard.contains(&Witness::Kernel) || name.is_some() && !states.is_empty();
        // A pool need not be listed as active while its volumes are.
        let may_be_pool = active.values().any(|needs_lock| !needs_lock);
        if is_shown && !may_be_pool && states.iter().all(|state| *state == Activity::Inactive) {
            let what = "the volume is locked although it is not active, so no other host can have it alone";
            found.push(host.finding("lock-without-volume", &table.lease_name((lockspace, uuid)), what).advise(AGAIN));
        }
    }
    found
}
