//! Finds what the files show apart from outages: leases that were lost for another cause, lockspaces whose leases do
//! not time out, and failures that are not this host's. None of these decides an io_timeout.

use crate::evidence::{Evidence, Outage, outages_in_sanlock_log};
use crate::words::{length, longest_known_length};
use inputs::Records;
use inputs::boot::{Boot, Event};
use inputs::cause::Cause;
use inputs::moment::date_and_time;
use inputs::places::Storage;
use lease_core::printable::shown;
use std::collections::BTreeMap;
use text::number::counted;
use text::wrap::paragraph;

/// How many findings are described, unless the user wants all.
const LISTED: usize = 5;

/// Something that the choice of an io_timeout does not change.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub enum Finding {
    /// A renewal failed for another cause than an outage.
    Rejected {
        /// The lockspace.
        lockspace: String,
        /// Why.
        cause: Cause,
        /// The time of the line, in words.
        when: String,
        /// Whether a line shows that the host gave up its leases.
        is_lost: bool,
    },
    /// The leases of a lockspace do not time out.
    NoTimeout {
        /// The lockspace.
        lockspace: String,
        /// Its longest outage. `None`: the files show none.
        longest: Option<Outage>,
    },
}

/// A failure in the files of a host that did not reach the renewals of its own leases.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub enum Elsewhere {
    /// A storage without leases failed.
    Storage(Storage),
    /// The host with this id stopped renewing. Holds the time of the first line that says so, in words.
    Host(u64, String),
    /// Something else went wrong in a lockspace. Holds a clause about its first time.
    Lockspace(String),
}

/// Returns the time of a line, which is `at` seconds after a boot.
fn when(boot: &Boot, at: f64) -> String {
    match boot.clock() {
        _ if boot.timeless => "an unknown time".to_owned(),
        Some(clock) => date_and_time(clock + at),
        None => format!("second {at:.0} since boot"),
    }
}

pub(crate) fn findings(records: &Records) -> Vec<Finding> {
    let rejected = records.boots.0.iter().flat_map(|boot| {
        boot.rejections.iter().map(|one| Finding::Rejected {
            lockspace: one.lockspace.to_string(),
            cause: one.cause,
            when: when(boot, one.lost.unwrap_or(one.at)),
            is_lost: one.lost.is_some(),
        })
    });
    let without_timeout = records.without_timeout().into_iter().map(|name| {
        let outages =
            records.boots.0.iter().flat_map(|boot| outages_in_sanlock_log(boot, |one| *one.lockspace == *name));
        let longest = outages.max_by(|one, two| longest_known_length(one).total_cmp(&longest_known_length(two)));
        Finding::NoTimeout { lockspace: name.to_owned(), longest }
    });
    rejected.chain(without_timeout).collect()
}

/// Returns the failures in the files of a host that did not reach its renewals. Hosts fail to join, and leave
/// lockspaces, as a result of an outage or a finding. So these count only without `has_failed`.
pub(crate) fn elsewhere(records: &Records, has_failed: bool) -> Vec<Elsewhere> {
    let (mut silent, mut failed_join, mut left, mut invalid) = (BTreeMap::new(), None, None, None);
    for boot in &records.boots.0 {
        for (at, event) in &boot.events {
            let first = || when(boot, *at);
            match event {
                Event::Silent(_, id, _) => _ = silent.entry(*id).or_insert_with(first),
                Event::JoinFailed(name, result) if !has_failed => {
                    failed_join.get_or_insert_with(|| format!("a join of {name} failed with {result} at {}", first()));
                }
                Event::Left(name) if !has_failed => {
                    left.get_or_insert_with(|| {
                        format!(
                            "programs were killed at {}, because the host was leaving the lockspace {name} (a shared \
                             area of leases). No log line shows a storage failure in this lockspace",
                            first()
                        )
                    });
                }
                Event::OtherInvalid(name) => {
                    invalid
                        .get_or_insert_with(|| format!("other host id leases in {name} were invalid at {}", first()));
                }
                _ => {}
            }
        }
    }
    let storages = [&records.vdsm, &records.system, &records.kernel].into_iter().flat_map(|log| &log.elsewhere);
    let hosts = silent.into_iter().map(|(id, when)| Elsewhere::Host(id, when));
    storages
        .cloned()
        .map(Elsewhere::Storage)
        .chain(hosts)
        .chain([failed_join, left, invalid].into_iter().flatten().map(Elsewhere::Lockspace))
        .collect()
}

impl Finding {
    /// Returns the finding in a few words, without a full stop.
    fn headline(&self) -> &'static str {
        match self {
            Finding::Rejected { cause: Cause::Unknown(_), .. } => "Renewals failed for an unknown cause",
            Finding::Rejected { is_lost: true, .. } => "Leases were lost, but not to a storage outage",
            Finding::Rejected { .. } => "A renewal failed, but not in a storage outage",
            Finding::NoTimeout { .. } => "A lockspace has leases that do not time out",
        }
    }

    /// Says what happened on a host, and what to look at.
    fn text(&self, host: &str) -> String {
        match self {
            Finding::Rejected { lockspace, cause, when, is_lost } => {
                let did = if *is_lost { "lost its leases" } else { "could not renew" };
                format!("At {when}, {host} {did} in {lockspace}: {}. {}", cause.words(), next_step(*cause))
            }
            Finding::NoTimeout { lockspace, longest } => {
                let outage = longest.as_ref().map(|outage| format!(" Its storage was down for {}.", length(outage)));
                format!(
                    "Lockspace {lockspace} of {host} has NO_TIMEOUT.{} Whatever the io_timeout, an outage costs no \
                     lease there, and sanlock ends no process for it. The watchdog still resets the host, unless it \
                     joined without one. The leases of a dead host stay its own until it is declared dead, which is \
                     safe only after fencing. So the figures of `tune` do not apply to this lockspace.",
                    outage.unwrap_or_default()
                )
            }
        }
    }
}

/// Says what to look at after a renewal failed with this cause.
fn next_step(cause: Cause) -> &'static str {
    match cause {
        Cause::Replaced(_) => {
            "No io_timeout helps. Look for a second host with this host id, and for a disk that was restored or \
             formatted."
        }
        Cause::DeclaredDead => "No io_timeout helps. Find out who ran `sanlock client set_host`.",
        Cause::OtherFormat => "No io_timeout helps. Look for a host with a newer sanlock that formatted the lockspace.",
        Cause::Destroyed(_) => {
            "No io_timeout helps. Find out what wrote to the disk: `leaselab doctor DISK` shows its state."
        }
        Cause::Stalled(_) => "No log line points to the storage. Look for a host stall or a clock jump.",
        _ => "Whether an io_timeout helps is not known.",
    }
}

/// Returns the name of a host for a sentence.
fn name(host: &Evidence) -> &str {
    if host.host.is_empty() { "the host" } else { &host.host }
}

/// Returns a description of each finding of all hosts.
pub fn described(evidence: &[Evidence]) -> Vec<String> {
    evidence.iter().flat_map(|host| host.findings.iter().map(|finding| finding.text(name(host)))).collect()
}

/// Returns a headline, and a paragraph for each finding. `all`: does not shorten the list. `None`: there are none.
pub fn report(evidence: &[Evidence], all: bool) -> Option<String> {
    let findings = evidence.iter().flat_map(|host| &host.findings);
    // A lost lease matters most.
    let worst = findings.min_by_key(|finding| !matches!(finding, Finding::Rejected { is_lost: true, .. }))?;
    let texts = described(evidence);
    let listed = if all { texts.len() } else { texts.len().min(LISTED) };
    let mut text = format!("{}.\n", worst.headline());
    text.extend(texts[..listed].iter().map(|one| paragraph(&shown(one).to_string(), "", "")));
    if listed < texts.len() {
        text += &format!("And {} (--verbose lists all).\n", counted((texts.len() - listed) as u64, "other finding"));
    }
    Some(text)
}

/// Returns a sentence for each failure that is not counted as an outage. Several hosts may report the same one.
pub fn left_out(evidence: &[Evidence]) -> Vec<String> {
    let (mut storages, mut hosts, mut others) = (Vec::new(), BTreeMap::new(), Vec::new());
    for (host, one) in evidence.iter().flat_map(|host| host.elsewhere.iter().map(move |one| (host, one))) {
        match one {
            Elsewhere::Storage(storage) if !storages.contains(&storage) => storages.push(storage),
            Elsewhere::Storage(_) => {}
            Elsewhere::Lockspace(what) => others.push(format!("Not counted as an outage: on {}, {what}.", name(host))),
            Elsewhere::Host(id, when) => _ = hosts.entry(*id).or_insert(when),
        }
    }
    // The files of a silent host tell more than those of the others.
    hosts.retain(|id, _| !evidence.iter().any(|host| host.has_failed && host.host_ids.contains(id)));
    let storages = storages
        .into_iter()
        .map(|storage| format!("Not counted as an outage: {storage} failed, but the files show no leases on it."));
    let hosts = hosts.into_iter().map(|(id, when)| {
        format!(
            "Not counted as an outage: host id {id} had stopped renewing by {when}. Only its own \
 logs can show an outage there."
        )
    });
    let mut all = storages.chain(hosts).chain(others).collect::<Vec<_>>();
    if all.len() > LISTED + 1 {
        let rest = all.split_off(LISTED).len();
        all.push(format!("Not counted as an outage: {rest} more of these."));
    }
    all
}
