//! Defines the findings of all checks. Finds damage and contradictions on a disk, and says what they mean for the next
//! host that wants a lease.
//!
//! **No advice may destroy data.** The reader may have hanging storage and running virtual machines. So each repair
//! that writes to a disk first says how to make sure that no host uses the data that it replaces.
//!
//! A [`Finding`] is one item of the doctor's report. Its `kind` is a fixed identifier, its `place` the subject, and
//! `what` the sentence for the user. The report calls a delta lease a *host id lease*. Each check appends its findings
//! to `found`.

mod formats;
pub(crate) mod lvm;
mod places;
mod resource;
mod xleases;

use explain::procedures::Procedure;
use explain::settings::Edit;
use images::disk::{Disk, Lockspace, Resource};
use images::format;
use lease_core::format::{DeltaLease, Name};
use lease_core::numbers::HostId;
use serde::Serialize;
use std::collections::BTreeMap;

/// How important a finding is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Weight {
    /// Something is wrong.
    Wrong,
    /// Something could not be read, so it stays open whether it is right or wrong.
    Open,
    /// Nothing is wrong, but the finding may explain another problem.
    Note,
}

/// Something that a user should know about a disk, a daemon or a configuration.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub struct Finding {
    /// How important it is.
    pub weight: Weight,
    /// A fixed identifier for other programs.
    pub kind: &'static str,
    /// The disk area, host id, file or line that it is about.
    pub place: String,
    /// What was found.
    pub what: String,
    /// What the user should do.
    pub advice: Option<String>,
    /// The names of the procedures that carry the advice out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub procedures: Vec<&'static str>,
    /// The settings that the advice makes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<Edit>,
    /// A command that shows possible consequences in the simulator.
    pub simulate: Option<&'static str>,
    /// Whether the terminal leaves this note out. It keeps a `kind` of an earlier release for other programs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub json_only: bool,
    /// The `kind` of the finding that covers this note on the terminal. `None`: there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub part_of: Option<&'static str>,
}

impl Finding {
    pub(crate) fn wrong(kind: &'static str, place: impl Into<String>, what: impl Into<String>) -> Finding {
        Finding {
            weight: Weight::Wrong,
            kind,
            place: place.into(),
            what: what.into(),
            advice: None,
            procedures: Vec::new(),
            edits: Vec::new(),
            simulate: None,
            json_only: false,
            part_of: None,
        }
    }

    /// Creates a finding about something that could not be read, so that it may be right or wrong.
    pub(crate) fn open(kind: &'static str, place: impl Into<String>, what: impl Into<String>) -> Finding {
        Finding { weight: Weight::Open, ..Finding::wrong(kind, place, what) }
    }

    /// Creates a finding that is no problem itself, but may explain one.
    pub(crate) fn note(kind: &'static str, place: impl Into<String>, what: impl Into<String>) -> Finding {
        Finding { weight: Weight::Note, ..Finding::wrong(kind, place, what) }
    }

    /// Adds what the user should do.
    pub(crate) fn advise(self, advice: impl Into<String>) -> Finding {
        Finding { advice: Some(advice.into()), ..self }
    }

    /// Advises to make some settings. `rest` follows their instructions.
    pub(crate) fn advise_edits(self, edits: &[Edit], rest: &str) -> Finding {
        Finding { edits: edits.to_vec(), ..self.advise(tune::edits::words(edits) + rest) }
    }

    /// Adds the procedures that carry the advice out.
    pub(crate) fn by(self, procedures: &[&Procedure]) -> Finding {
        Finding { procedures: procedures.iter().map(|procedure| procedure.name).collect(), ..self }
    }

    /// Adds a command that shows the possible consequences in the simulator.
    pub(crate) fn shown_by(self, command: &'static str) -> Finding {
        Finding { simulate: Some(command), ..self }
    }

    /// Hides the finding from the terminal. It becomes a note, so that it changes neither the exit status nor the
    /// number of problems.
    pub(crate) fn only_in_json(self, part_of: Option<&'static str>) -> Finding {
        Finding { weight: Weight::Note, json_only: true, part_of, ..self }
    }
}

/// What the user must check before anything on a disk is overwritten.
pub(crate) const UNUSED: &str = "make sure that no host uses it: `sanlock client status` names it on no host, and \
    each host that does not answer is switched off";

/// Returns the words with which findings name a resource: its names, or its place if it has no name.
pub(crate) fn label(disk: &Disk, resource: &Resource) -> String {
    let leader = &resource.leader;
    let name = leader.resource_name.shown();
    if leader.resource_name.is_empty() {
        format!("the lease at {}", places::describe_place(disk, resource.place()))
    } else if is_indexed(disk, resource) {
        format!("VM lease {name}")
    } else {
        lvm::label(leader).unwrap_or_else(|| format!("resource {name} of {}", leader.space_name.shown()))
    }
}

/// Returns the words with which findings name a lockspace.
pub(crate) fn lockspace_label(name: &Name) -> String {
    lvm::group(name).map_or_else(|| format!("lockspace {}", name.shown()), |group| format!("volume group {group}"))
}

/// Whether a resource is in a file with oVirt's index of VM leases (`xleases`), and so is the lease of a virtual
/// machine.
fn is_indexed(disk: &Disk, resource: &Resource) -> bool {
    disk.xleases.iter().any(|index| index.place.volume == resource.volume)
}

/// Returns all findings about a disk. Those about something wrong come first.
pub fn findings(disk: &Disk) -> Vec<Finding> {
    let mut found = Vec::new();
    places::check_volumes(disk, &mut found);
    places::check_unknown_areas(disk, &mut found);
    places::check_cut_areas(disk, &mut found);
    formats::check_unknown_records(disk, &mut found);
    formats::check_new_formats(disk, &mut found);
    check_lockspaces(disk, &mut found);
    for index in &disk.xleases {
        xleases::check_index(disk, index, &mut found);
    }
    for resource in &disk.resources {
        resource::check_resource(disk, resource, &mut found);
    }
    resource::check_duplicates(disk, &mut found);
    lvm::check_global_locks(disk, &mut found);
    found.sort();
    found
}

/// Reports damaged host id leases, host names with several host ids, and hosts with different io_timeouts.
fn check_lockspaces(disk: &Disk, found: &mut Vec<Finding>) {
    for space in &disk.lockspaces {
        check_damaged_host_ids(space, found);
        formats::check_flags(space, found);
        check_host_names(space, found);
        check_io_timeouts(space, found);
    }
}

/// Returns the delta leases of the hosts that are in a lockspace, and have not left it.
fn joined_hosts(space: &Lockspace) -> impl Iterator<Item = &(HostId, DeltaLease)> {
    space.hosts.iter().filter(|(_, lease)| !lease.timestamp.is_free())
}

/// Returns the delta leases of the hosts that are in a lockspace, and were not declared dead.
fn active_hosts(space: &Lockspace) -> impl Iterator<Item = &(HostId, DeltaLease)> {
    joined_hosts(space).filter(|(_, lease)| !format::is_declared_dead(lease))
}

/// Reports each damaged host id lease of a lockspace. The advice depends on whether a host seems to use it.
fn check_damaged_host_ids(space: &Lockspace, found: &mut Vec<Finding>) {
    let place = |id: &HostId| format!("host id {id} of {}", lockspace_label(&space.name));
    let setting =
        if lvm::group(&space.name).is_some() { ". LVM's host id is host_id in /etc/lvm/lvmlocal.conf" } else { "" };
    for (id, used) in &space.damaged {
        let what = "the record of this host id is damaged: its checksum is wrong, or it belongs to another lockspace";
        let advice = if *used {
            "the host that uses it loses its leases with the next renewal, and no host can take this host id: give \
             that host another one. Formatting the lockspace would end the leases of all its hosts"
        } else {
            "no host uses it. A host that wants this host id is refused: give it another one"
        };
        found.push(Finding::wrong("damaged-host-id-lease", place(id), what).advise(format!("{advice}{setting}")));
    }
}

/// Reports each host name that appears under several host ids of a lockspace.
fn check_host_names(space: &Lockspace, found: &mut Vec<Finding>) {
    let mut ids_by_name = BTreeMap::<[u8; 48], Vec<HostId>>::new();
    for (id, lease) in active_hosts(space).filter(|(_, lease)| !lease.owner_name.is_empty()) {
        ids_by_name.entry(*lease.owner_name.raw()).or_default().push(*id);
    }
    for (host, ids) in ids_by_name.iter().filter(|(_, ids)| ids.len() > 1) {
        let ids = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and ");
        let host = Name::from_raw(*host);
        found.push(
            Finding::wrong(
                "one-name-twice",
                lockspace_label(&space.name),
                format!("the host name {} has the host ids {ids}", host.shown()),
            )
            .advise(
                "two hosts with one name can take each other's host id at once: give each a name of its own \
                    (our_host_name)",
            )
            .shown_by("leaselab simulate same-host-id-twice --profile sanlock_3_8_5"),
        );
    }
}

/// Reports a lockspace whose hosts have different io_timeouts.
fn check_io_timeouts(space: &Lockspace, found: &mut Vec<Finding>) {
    // Only hosts that are in the lockspace count: one that has left may have used another io_timeout. Zero means
    // unknown.
    let mut timeouts =
        active_hosts(space).map(|(_, lease)| lease.io_timeout).filter(|seconds| *seconds > 0).collect::<Vec<_>>();
    timeouts.sort_unstable();
    timeouts.dedup();
    if timeouts.len() > 1 {
        let list = timeouts.iter().map(|seconds| format!("{seconds} s")).collect::<Vec<_>>().join(", ");
        let change = match lvm::group(&space.name) {
            Some(_) => {
                "give lvmlockd the same --sanlock-timeout on all hosts. It counts from the next start of the \
                 group's locks"
            }
            None => "change it with the storage domain in maintenance, on all hosts",
        };
        found.push(
            Finding::wrong(
                "mixed-io-timeouts",
                lockspace_label(&space.name),
                format!("hosts have different io_timeouts: {list}"),
            )
            .advise(format!("while they differ, two hosts can own one lease: {change}"))
            .shown_by("leaselab simulate mixed-io-timeouts --profile sanlock_3_8_5"),
        );
    }
}

/// Finds hosts that have not renewed their leases between two reads of a disk, which are `seconds` apart.
pub fn silent(before: &Disk, now: &Disk, seconds: u64) -> Vec<Finding> {
    let mut found = Vec::new();
    for space in &now.lockspaces {
        for (id, lease) in active_hosts(space) {
            let is_unchanged = before.host(&space.name, *id).is_some_and(|old| old.timestamp == lease.timestamp);
            if is_unchanged {
                let place = format!("host id {id} ({}) of {}", lease.owner_name.shown(), lockspace_label(&space.name));
                let what = format!("it did not renew its lease in {seconds} s");
                let advice = format!("it is off, hangs, or has no storage. {}", takeover(*id, lease));
                found.push(Finding::wrong("host-silent", place, what).advise(advice));
            }
        }
    }
    found
}

/// Says when other hosts can take the leases of a silent host.
fn takeover(id: HostId, lease: &DeltaLease) -> String {
    if format::never_expires(lease) {
        return format!(
            "Its leases do not expire (NO_TIMEOUT), and it may still write. Only after it is switched off or \
             fenced, declare it dead: sanlock client set_host -s LOCKSPACE -i {id} -g {} -F DEAD_EXT",
            lease.owner_generation
        );
    }
    // A disk does not show the timeout of the watchdog.
    let failed = 8 * u64::from(lease.io_timeout);
    format!(
        "Other hosts can take its leases at most {} s after its last renewal: {failed} s and the watchdog's \
         timeout, by default 60 s",
        failed + 60
    )
}
