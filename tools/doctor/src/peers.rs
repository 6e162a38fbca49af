//! Compares the hosts of a cluster: what must differ between them, and what must be the same.
//!
//! A *peer* is what one status or one configuration says about a host. Peers with the same label are the same host.

use crate::findings::Finding;
use crate::status::names;
use explain::procedures::{DISABLE_GLOBAL_LOCK, NEW_TIMEOUT};
use lease_core::printable::shown;
use std::collections::{BTreeMap, BTreeSet};

/// The lockspaces for which a host id or an io_timeout counts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Scope {
    Lockspace(String),
    /// All that a program joins. The text names them for people.
    Program(&'static str),
}

impl Scope {
    /// All shared volume groups.
    pub(crate) const LVM: Scope = Scope::Program("the shared volume groups");

    fn place(&self) -> String {
        match self {
            Scope::Lockspace(name) => names::lockspace(name),
            Scope::Program(lockspaces) => (*lockspaces).to_owned(),
        }
    }

    fn is_lvm(&self) -> bool {
        *self == Scope::LVM || matches!(self, Scope::Lockspace(name) if names::group(name).is_some())
    }
}

/// A volume group in which a host has looked for LVM's global lock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GlobalLock {
    pub(crate) group: String,
    /// Whether the host holds it or asks for it. Otherwise it may have been disabled since.
    pub(crate) is_used: bool,
}

/// What one input says about a host. What it does not say is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Peer {
    /// The name of the host or of the input, safe to print.
    pub(crate) label: String,
    /// Whether the input may be of the same host as one with another label.
    pub(crate) is_anonymous: bool,
    /// The `our_host_name` in its configuration.
    pub(crate) host_name: Option<String>,
    pub(crate) host_ids: Vec<(Scope, u64)>,
    /// In seconds.
    pub(crate) io_timeouts: Vec<(Scope, u64)>,
    /// The timeout of its watchdog, in seconds.
    pub(crate) watchdog: Option<u64>,
    /// The major and minor version of its sanlock.
    pub(crate) release: Option<(u64, u64)>,
    /// Whether its settings make it format leases as sanlock 3 does.
    pub(crate) keeps_old_formats: bool,
    pub(crate) global_locks: Vec<GlobalLock>,
}

/// The labels of hosts, by a value that they have.
type ByValue<'a, T> = BTreeMap<T, BTreeSet<&'a str>>;

fn by_value<'a, T: Ord, I: IntoIterator<Item = T>>(
    peers: &'a [Peer],
    values: impl Fn(&'a Peer) -> I,
) -> ByValue<'a, T> {
    let mut all = ByValue::new();
    for peer in peers {
        for value in values(peer) {
            all.entry(value).or_default().insert(&peer.label);
        }
    }
    all
}

/// Returns `node1 and node2`.
fn both(hosts: &BTreeSet<&str>) -> String {
    hosts.iter().copied().collect::<Vec<_>>().join(" and ")
}

/// Returns `10 s on node1 and node2, 20 s on node3`. `None`: all have the same value, or there is only one host.
fn differences<T>(values: &ByValue<'_, T>, word: impl Fn(&T) -> String) -> Option<String> {
    let hosts = values.values().flatten().collect::<BTreeSet<_>>();
    let each = values.iter().map(|(value, hosts)| format!("{} on {}", word(value), both(hosts)));
    (values.len() > 1 && hosts.len() > 1).then(|| each.collect::<Vec<_>>().join(", "))
}

/// Returns the findings about all hosts together.
pub(crate) fn compare(peers: &[Peer]) -> Vec<Finding> {
    let mut found = [check_identities(peers), check_timeouts(peers)].concat();
    found.extend(check_releases(peers));
    found.extend(check_global_locks(peers));
    found
}

/// Reports hosts with the same host id or the same name.
fn check_identities(peers: &[Peer]) -> Vec<Finding> {
    let mut found = Vec::new();
    let is_anonymous = |label: &str| peers.iter().any(|peer| peer.label == label && peer.is_anonymous);
    for ((scope, id), hosts) in by_value(peers, |peer| &peer.host_ids) {
        let (anonymous, named) = hosts.into_iter().partition::<BTreeSet<_>, _>(|label| is_anonymous(label));
        let advice = if scope.is_lvm() {
            "give each host its own host_id in lvmlocal.conf. Only one of them can start the group, and at worst \
             both activate one volume"
        } else {
            "give each host its own host id. Only one of them can join, and at worst both own the same leases"
        };
        let finding = if named.len() > 1 {
            Finding::wrong("one-host-id-twice", scope.place(), format!("{} have the same host id {id}", both(&named)))
        } else if anonymous.len() > 1 {
            let what =
                format!("{} have the same host id {id}, which is wrong if they are of two hosts", both(&anonymous));
            Finding::open("one-host-id-twice", scope.place(), what)
        } else {
            continue;
        };
        found.push(finding.advise(advice).shown_by("leaselab simulate same-host-id-twice --profile sanlock_3_8_5"));
    }
    let configured = by_value(peers, |peer| &peer.host_name).into_iter().filter(|(_, hosts)| hosts.len() > 1);
    let mut twice = configured
        .map(|(name, hosts)| (shown(name).to_string(), format!("{} have it", both(&hosts))))
        .collect::<Vec<_>>();
    // One daemon has one host id in a lockspace.
    let mut ids = BTreeMap::<_, BTreeSet<_>>::new();
    for peer in peers.iter().filter(|peer| !peer.is_anonymous) {
        for (scope, id) in &peer.host_ids {
            ids.entry((&peer.label, scope)).or_default().insert(id);
        }
    }
    for ((label, scope), _) in ids.into_iter().filter(|(_, ids)| ids.len() > 1) {
        twice.push((label.clone(), format!("daemons with different host ids in {} have it", scope.place())));
    }
    let advice =
        "two hosts with one name can take each other's host id at once: give each a name of its own (our_host_name)";
    let finding = |(name, what)| Finding::wrong("one-name-twice", format!("the host name {name}"), what).advise(advice);
    found.extend(twice.into_iter().map(finding));
    found
}

/// Reports hosts with different io_timeouts, or different timeouts of the watchdog.
fn check_timeouts(peers: &[Peer]) -> Vec<Finding> {
    let seconds = |seconds: &u64| format!("{seconds} s");
    let mut found = Vec::new();
    let scopes = peers.iter().flat_map(|peer| &peer.io_timeouts).map(|(scope, _)| scope).collect::<BTreeSet<_>>();
    for scope in scopes {
        let values = by_value(peers, |peer| {
            peer.io_timeouts.iter().filter(|timeout| timeout.0 == *scope).map(|timeout| timeout.1)
        });
        let Some(list) = differences(&values, seconds) else { continue };
        let advice = if scope.is_lvm() {
            "while they differ, two hosts can own one lock: give lvmlockd the same --sanlock-timeout on all hosts, \
             in maintenance"
        } else {
            "while they differ, two hosts can own one lease: give all hosts the same io_timeout, \
                 in maintenance"
        };
        let finding =
            Finding::wrong("mixed-io-timeouts", scope.place(), format!("hosts have different io_timeouts: {list}"));
        let finding = if scope.is_lvm() { finding.by(&[&NEW_TIMEOUT]) } else { finding };
        found.push(finding.advise(advice).shown_by("leaselab simulate mixed-io-timeouts --profile sanlock_3_8_5"));
    }
    if let Some(list) = differences(&by_value(peers, |peer| peer.watchdog), seconds) {
        let advice = "a host assumes that the others have its own timeout, and so can take a lease before the \
            owner's watchdog has fired: give all hosts the same watchdog_fire_timeout, in maintenance";
        let what = format!("their watchdogs have different timeouts: {list}");
        found.push(Finding::wrong("mixed-watchdog-timeouts", "the hosts", what).advise(advice));
    }
    found
}

/// Reports a cluster that is half upgraded.
fn check_releases(peers: &[Peer]) -> Option<Finding> {
    let list = differences(&by_value(peers, |peer| peer.release), |(major, minor)| format!("{major}.{minor}"))?;
    let what = format!("they run different releases of sanlock: {list}");
    let is_new = |peer: &Peer| peer.release.map(|(major, _)| major >= 5);
    let formats_anew = peers.iter().any(|peer| is_new(peer) == Some(true) && !peer.keeps_old_formats);
    if !formats_anew || !peers.iter().any(|peer| is_new(peer) == Some(false)) {
        return Some(Finding::note("mixed-releases", "the hosts", what));
    }
    let what = format!("{what}. sanlock 5 writes new leases in a format that older releases refuse (-224)");
    let advice = "until all hosts are upgraded, set create_old_delta_disk_version = 3.4 and \
                  create_old_paxos_disk_version = 6.4 in sanlock.conf of the upgraded ones";
    Some(Finding::wrong("half-upgraded", "the hosts", what).advise(advice))
}

/// Reports a global lock of LVM in more than one volume group.
fn check_global_locks(peers: &[Peer]) -> Option<Finding> {
    let groups = by_value(peers, |peer| peer.global_locks.iter().map(|lock| &lock.group));
    if groups.len() < 2 {
        return None;
    }
    let list = groups.iter().map(|(group, hosts)| format!("{} (on {})", shown(group), both(hosts))).collect::<Vec<_>>();
    let what = format!("it is in the volume groups {}, so hosts may use different ones", list.join(" and "));
    let advice = "`leaselab doctor /dev/mapper/*-lvmlock` shows in which groups it is enabled. If in several, keep \
        it in one that all hosts see, and take it out of each other one";
    // lvmlockd goes on listing a global lock that was disabled, as unlocked beside the one that it uses.
    let used = by_value(peers, |peer| peer.global_locks.iter().filter(|lock| lock.is_used).map(|lock| &lock.group));
    let only_group = |peer: &Peer| {
        Some(peer.global_locks.first()?.group.clone())
            .filter(|first| peer.global_locks.iter().all(|lock| lock.group == *first))
    };
    let is_certain = used.len() > 1 || by_value(peers, only_group).len() > 1;
    let create = if is_certain { Finding::wrong } else { Finding::open };
    Some(create("two-global-locks", "LVM's global lock", what).advise(advice).by(&[&DISABLE_GLOBAL_LOCK]))
}
