//! Names the weak points of sanlock that apply to the hosts, by their release and their kind of lease.
//!
//! A status with `-D` shows both. A disk shows only the kind, and a configuration at most that a host refuses
//! compare-and-write. A weak point is no damage, so it is a note, unless `conditions` finds that it needs no
//! fault. What is unknown never rules one out.

pub(crate) mod conditions;

use crate::findings::{Finding, lockspace_label};
use crate::hosts::Hosts;
use crate::status::daemon::{number, release};
use crate::status::names;
use explain::weak_points::{self, Release, Setup, WeakPoint};
use images::disk::Disk;
use images::format::{CAW, NO_TIMEOUT};
use inputs::status::Status;
use std::collections::{BTreeMap, BTreeSet};

/// The setups that the input shows, each with the places that have it.
type Setups = BTreeMap<Setup, BTreeSet<String>>;

/// Returns the notes about weak points. With `each`, every weak point that has advice or can give two owners gets a
/// note. Otherwise only those of sanlock 5's new leases do, and one note in the JSON names the others.
pub fn findings(disk: &Disk, hosts: &Hosts, each: bool) -> Vec<Finding> {
    let setups = setups(disk, hosts);
    let (mut found, mut others) = (conditions::findings(disk, hosts), Vec::new());
    for point in weak_points::all().filter(|point| point.gives_two_owners() || !point.advice.is_empty()) {
        let (certain, possible) =
            [Some(true), None].map(|applies| places(&setups, |setup| point.applies_to(setup) == applies)).into();
        // Leases of the new kinds are reason enough for a note, whichever release uses them.
        let has_its_leases = |setup: Setup| {
            point.applies_to(Setup::new(Some(Release::Sanlock5), setup.caw, setup.timeout)) == Some(true)
        };
        let is_new = point.is_of_sanlock_5() && setups.keys().any(|setup| has_its_leases(*setup));
        match (certain, possible) {
            (None, None) => {}
            _ if !each && !is_new => others.push(point),
            (Some(place), _) => found.push(note(point, place, "sanlock")),
            (None, Some(place)) => {
                let place = places(&setups, has_its_leases).unwrap_or(place);
                found.push(note(point, place, &format!("this may apply: sanlock {}", point.release())));
            }
        }
    }
    if let Some(place) = places(&setups, |_| true) {
        found.extend(summary(&setups, &others, place).map(|note| if each { note } else { note.only_in_json(None) }));
    }
    found
}

/// Describes one weak point. `sanlock` is the subject of the sentence.
fn note(point: WeakPoint, place: String, sanlock: &str) -> Finding {
    let harm = if point.gives_two_owners() { ". That can give a lease two owners" } else { "" };
    let advice = if point.advice.is_empty() { "No setting avoids it." } else { point.advice };
    Finding::note(point.behaviour, place, format!("{}{harm}", point.sentence_about(sanlock)))
        .advise(format!("{advice} More: `leaselab explain {}`", point.behaviour))
}

/// Says what is unknown about the hosts, and names the `others`: the weak points without a note of their own. `None`:
/// there is nothing to say.
fn summary(setups: &Setups, others: &[WeakPoint], place: String) -> Option<Finding> {
    let lacks = |is_unknown: fn(&Setup) -> bool| setups.keys().any(is_unknown);
    let unknown =
        match (lacks(|setup| setup.release.is_none()), lacks(|setup| setup.caw.is_none() || setup.timeout.is_none())) {
            (true, true) => Some("the release of sanlock and the kind of lease are unknown"),
            (true, false) => Some("the release of sanlock is unknown"),
            (false, true) => Some("the kind of lease is unknown"),
            (false, false) => None,
        };
    let names = others.iter().map(|point| point.behaviour).collect::<Vec<_>>().join(", ");
    let each = "--weak-points describes each, with its advice";
    let (kind, what, advice) = match (unknown, others.len()) {
        (None, 0) => return None,
        (None, _) => {
            ("weak-points", format!("this release and kind of lease have the known bugs {names}"), each.to_owned())
        }
        (Some(unknown), 0) => (
            "weak-points-unknown",
            unknown.to_owned(),
            "the output of `sanlock client status -D` shows both".to_owned(),
        ),
        (Some(unknown), count) => {
            ("weak-points-unknown", format!("{unknown}; {count} known bugs may apply"), each.to_owned())
        }
    };
    Some(Finding::note(kind, place, what).advise(advice))
}

/// Names the places whose setup is `wanted`. `None`: there is none.
fn places(setups: &Setups, wanted: impl Fn(Setup) -> bool) -> Option<String> {
    let all = setups.iter().filter(|(setup, _)| wanted(**setup)).flat_map(|(_, places)| places);
    summed_up(all.collect())
}

/// Names the first of these places, and counts the others. `None`: there is none.
fn summed_up(all: BTreeSet<&String>) -> Option<String> {
    let first = all.first()?;
    Some(if all.len() == 1 { (*first).clone() } else { format!("{first} and {} more", all.len() - 1) })
}

/// Collects the setups. Daemons know best, then disks, then configurations.
fn setups(disk: &Disk, hosts: &Hosts) -> Setups {
    let mut setups = Setups::new();
    let mut add = |setup, place| setups.entry(setup).or_default().extend([place]);
    let on_disk = kinds_on_disk(disk);
    // `gets` and a plain status repeat what a status with `-D` says about the same host.
    let detailed = hosts.statuses().filter(|status| !status.daemon.is_empty()).collect::<Vec<_>>();
    let is_repeated = |status: &Status| {
        status.daemon.is_empty()
            && detailed.iter().any(|other| status.host_name.is_empty() || other.host_name == status.host_name)
    };
    let mut joined_by_daemons = BTreeMap::<String, BTreeSet<Option<Release>>>::new();
    for status in hosts.statuses().filter(|status| !is_repeated(status)) {
        let release = release(&status.daemon).and_then(Release::of);
        if status.lockspaces.is_empty() {
            add(Setup::new(release, None, None), "the daemon".to_owned());
        }
        let with_keys = status
            .lockspaces
            .iter()
            .filter(|joined| !joined.keys.is_empty())
            .map(|joined| &joined.name)
            .collect::<BTreeSet<_>>();
        for joined in
            status.lockspaces.iter().filter(|joined| !joined.keys.is_empty() || !with_keys.contains(&joined.name))
        {
            let place = names::lockspace(&joined.name);
            let timeout = number(&joined.keys, "no_timeout").map(|flag| flag == 0);
            // Each resource has a kind of its own.
            let leases = status.leases.iter().filter(|lease| lease.lockspace == joined.name);
            let kinds = leases.map(|lease| &lease.keys).chain([&joined.keys]).filter_map(|keys| number(keys, "caw"));
            let kinds = kinds.map(|flag| flag != 0).collect::<BTreeSet<_>>();
            if kinds.is_empty() && !on_disk.contains_key(&place) {
                add(Setup::new(release, None, timeout), place.clone());
            }
            kinds.into_iter().for_each(|caw| add(Setup::new(release, Some(caw), timeout), place.clone()));
            joined_by_daemons.entry(place).or_default().insert(release);
        }
    }
    for (place, kinds) in on_disk {
        for release in joined_by_daemons.remove(&place).unwrap_or([None].into()) {
            kinds.iter().for_each(|(caw, timeout)| add(Setup::new(release, *caw, *timeout), place.clone()));
        }
    }
    if setups.is_empty() {
        for configuration in &hosts.configurations {
            let setup = Setup::new(None, configuration.refuses_caw.then_some(false), None);
            setups.entry(setup).or_default().insert("the configuration".to_owned());
        }
    }
    setups
}

/// Whether leases use compare-and-write, and whether they expire. `None`: unknown.
type Kind = (Option<bool>, Option<bool>);

/// Returns the kinds of lease that each lockspace has on disk, in its host ids and in its resources.
fn kinds_on_disk(disk: &Disk) -> BTreeMap<String, BTreeSet<Kind>> {
    let mut kinds = BTreeMap::<String, BTreeSet<Kind>>::new();
    // A flag that is set is a fact. One that is missing counts only if the input shows whole records.
    let flag = |flags: u32, flag: u32, is_whole: bool| (flags & flag != 0 || is_whole).then_some(flags & flag != 0);
    let mut timeouts = BTreeMap::new();
    for space in &disk.lockspaces {
        let is_whole = space.version.is_some();
        let timeout = flag(space.flags, NO_TIMEOUT, is_whole).map(|is_set| !is_set);
        timeouts.insert(space.name, timeout);
        kinds.entry(lockspace_label(&space.name)).or_default().insert((flag(space.flags, CAW, is_whole), timeout));
    }
    for resource in disk.resources.iter().filter(|resource| resource.is_readable() && !resource.is_free_slot()) {
        let leader = &resource.leader;
        let caw = flag(leader.flags, CAW, !disk.volumes[resource.volume].is_dump());
        let timeout = timeouts.get(&leader.space_name).copied().flatten();
        kinds.entry(lockspace_label(&leader.space_name)).or_default().insert((caw, timeout));
    }
    kinds
}
