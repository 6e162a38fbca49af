//! Sorts the [claims](inputs::claims) of all outputs by their hosts, so that they can be compared.

mod between;
mod origin;
mod purpose;
mod scope;
mod shared;
mod views;
mod volumes;
mod within;

use crate::findings::{Finding, Weight};
use crate::status::daemon::number;
use crate::status::file::File;
use crate::status::lockspace::Health;
use inputs::claims::{self, Claim, GLOBAL_LOCK, GROUP_LOCK, Terms, Thing, Witness};
use inputs::lvm::Listed;
use inputs::status::{Seen, Status};
use lease_core::printable::shown;
pub(crate) use origin::{Origin, short};
pub use scope::Scope;
use std::collections::{BTreeMap, BTreeSet};

/// Outputs that are more seconds apart are of different moments.
const MOMENT: u64 = 60;

/// The lockspace and the name of a lease or a volume.
type Key<'a> = (&'a str, &'a str);

/// What the outputs of one host say.
#[derive(Default)]
struct Host<'a> {
    /// The name, safe to print.
    label: String,
    claims: Vec<Claim<'a>>,
    /// The leases among the claims that are not only asked for.
    held: BTreeMap<(Witness, Key<'a>), Terms>,
    /// The witnesses that have answered. What they do not claim, they deny.
    heard: BTreeSet<Witness>,
    /// The witnesses whose output is empty or an error.
    silent: BTreeSet<Witness>,
    is_lvmlockd_down: bool,
    /// The names of the processes with leases that are not LVM's.
    clients: BTreeSet<&'a str>,
    /// The lockspaces that sanlock has given up.
    lost: BTreeSet<&'a str>,
    /// Whether it has left a lockspace or joined one again, which a client may have outlived.
    has_rejoined: bool,
    seen: Vec<&'a Seen>,
    statuses: Vec<&'a Status>,
    /// When outputs were collected, in seconds since 1970.
    dates: BTreeSet<u64>,
    /// When sanlock was asked, in seconds since boot.
    uptimes: BTreeSet<u64>,
}

impl<'a> Host<'a> {
    fn lockspaces(&self, witness: Witness) -> BTreeSet<&'a str> {
        let joined =
            self.claims.iter().filter(|claim| claim.witness == witness && matches!(claim.thing, Thing::Lockspace(_)));
        joined.map(|claim| claim.lockspace).collect()
    }

    fn leases(&self, witness: Witness) -> impl Iterator<Item = (Key<'a>, Terms)> {
        self.held.iter().filter(move |((own, _), _)| *own == witness).map(|((_, key), terms)| (*key, *terms))
    }

    fn is(&self, seen: &Seen) -> bool {
        self.claims
            .iter()
            .any(|claim| claim.thing == Thing::Lockspace(Some(seen.host_id)) && claim.lockspace == seen.lockspace)
    }

    /// Returns by how many seconds its outputs are later than those of `other`, at least. Zero: not known to be later.
    fn lead_over(&self, other: &Host<'_>) -> u64 {
        // The timestamp of a renewal is the uptime of its host.
        let renewal = || self.seen.iter().filter(|seen| other.is(seen)).map(|seen| &seen.timestamp).min();
        let times = self.dates.first().zip(other.dates.last()).or_else(|| renewal().zip(other.uptimes.last()));
        times.map_or(0, |(own, others)| own.saturating_sub(*others))
    }

    fn is_apart_from(&self, other: &Host<'_>) -> bool {
        self.lead_over(other).max(other.lead_over(self)) > MOMENT
    }

    fn has_several_moments(&self) -> bool {
        let span = |times: &BTreeSet<u64>| times.last().zip(times.first()).map_or(0, |(last, first)| last - first);
        span(&self.dates).max(span(&self.uptimes)) > MOMENT
    }

    /// Reports a disagreement between outputs of this host.
    fn finding(&self, kind: &'static str, subject: &str, what: &str) -> Finding {
        let place = format!("{subject} on {}", self.label);
        if self.has_several_moments() {
            Finding::open(kind, place, format!("{what}. But the outputs are of different moments"))
        } else {
            Finding::wrong(kind, place, what)
        }
    }
}

/// The claims about all hosts.
#[derive(Default)]
pub(crate) struct Table<'a> {
    hosts: Vec<Host<'a>>,
    /// The logical volumes by their UUIDs.
    volumes: BTreeMap<&'a str, &'a Listed>,
    /// The lockspaces of the volume groups that are known to be shared.
    groups: BTreeSet<&'a str>,
    /// The files with claims whose host is unknown.
    unassigned: Vec<&'a str>,
}

impl<'a> Table<'a> {
    pub(crate) fn new(files: &'a [File]) -> Table<'a> {
        let (mut table, mut hosts) = (Table::default(), BTreeMap::<String, Host<'a>>::new());
        let labels = origin::Labels::new(files);
        for file in files {
            let (outputs, lvm) = (&file.outputs, &file.outputs.lvm);
            for status in &outputs.statuses {
                let Some(label) = labels.of_daemon(status) else { continue };
                let host = hosts.entry(label).or_default();
                host.heard.insert(Witness::Sanlock);
                host.statuses.push(status);
                host.claims.extend(claims::of_status(status));
                let leases = status.leases.iter().filter(|lease| !is_group(&lease.lockspace));
                host.clients.extend(leases.map(|lease| status.processes.get(&lease.pid).map_or("", String::as_str)));
                let lost = status.lockspaces.iter().filter(|joined| Health::of(status, joined) == Health::Lost);
                host.lost.extend(lost.map(|joined| joined.name.as_str()));
                host.has_rejoined |= status.lockspaces.is_empty()
                    || status.lockspaces.iter().any(|joined| number(&joined.keys, "host_generation") != Some(1));
                host.uptimes.extend(number(&status.daemon, "monotime"));
            }
            table.volumes.extend(lvm.volumes.iter().map(|(uuid, listed)| (uuid.as_str(), listed)));
            table.groups.extend(lvm.lock_args.keys().map(String::as_str));
            let Some(label) = labels.of_file(file) else {
                table.unassigned.extend(outputs.witnesses().next().map(|_| file.name.as_str()));
                continue;
            };
            let host = hosts.entry(label).or_default();
            host.claims.extend(claims::of_lvm(lvm));
            host.claims.extend(outputs.running.iter().map(|name| Claim::running(name)));
            host.heard.extend(outputs.witnesses());
            host.silent.extend(outputs.silent);
            if lvm.is_down {
                host.silent.insert(Witness::Lvmlockd);
            }
            host.is_lvmlockd_down |= lvm.is_down;
            host.seen.extend(&outputs.seen);
            host.dates.extend(&outputs.dates);
        }
        for (label, mut host) in hosts {
            for claim in &host.claims {
                match claim.thing {
                    Thing::Lease(name, terms) if !terms.waits => {
                        host.held.insert((claim.witness, (claim.lockspace, name)), terms);
                    }
                    Thing::Lockspace(_) | Thing::Volume("lvmlock", _) if is_group(claim.lockspace) => {
                        table.groups.insert(claim.lockspace);
                    }
                    _ => {}
                }
            }
            host.silent.retain(|witness| !host.heard.contains(witness));
            if !(host.heard.is_empty() && host.silent.is_empty() && host.seen.is_empty()) {
                table.hosts.push(Host { label: shown(&label).to_string(), ..host });
            }
        }
        table
    }

    pub(crate) fn findings(&self) -> Vec<Finding> {
        let within = self.hosts.iter().flat_map(|host| within::check(self, host));
        let owners = between::owners(self);
        let proven = owners.iter().filter(|(_, finding)| finding.weight == Weight::Wrong).map(|(key, _)| *key);
        let volumes = volumes::check(self, &proven.collect::<Vec<_>>());
        let owners = owners.into_iter().map(|(_, finding)| finding);
        within.chain(owners).chain(between::machines(self)).chain(volumes).collect()
    }

    /// Names a lease, and its logical volume by name if `lvs` lists it.
    fn lease_name(&self, (lockspace, name): Key<'_>) -> String {
        crate::status::names::resource(lockspace, self.volumes.get(name).map_or(name, |listed| &listed.name))
    }
}

fn is_group(lockspace: &str) -> bool {
    crate::status::names::group(lockspace).is_some()
}

/// Whether a lease is the lock of a logical volume. LVM's other locks last only for one command.
pub(crate) fn is_volume_lock((lockspace, name): Key<'_>) -> bool {
    is_group(lockspace) && ![GLOBAL_LOCK, GROUP_LOCK].contains(&name)
}

/// Returns `node1 and node2`.
fn labels<'a, 'b: 'a>(hosts: impl IntoIterator<Item = &'a Host<'b>>) -> String {
    let sorted = hosts.into_iter().map(|host| host.label.as_str()).collect::<BTreeSet<_>>();
    Vec::from_iter(sorted).join(" and ")
}
