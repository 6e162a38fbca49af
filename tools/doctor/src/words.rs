//! Presents the leases of a disk and the findings: as text for people, and as data and an exit status for other
//! programs.
//!
//! The *weight* of a finding says whether something is wrong, could not be read, or is only a note. *VM leases* are
//! those that oVirt lists in the index of its volume `xleases`.

use crate::findings::{Finding, Weight};
use crate::purpose::purpose;
use explain::procedures::{self, Names};
use images::disk::{Disk, Holders, Place, Resource, Xleases, holders};
use images::format::{is_declared_dead, never_expires};
use lease_core::format::{Name, XleasesRecord};
use lease_core::numbers::{Generation, HostId};
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// The content of a lease disk, as data for other programs.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Report {
    /// All host ids that are or were in use.
    pub hosts: Vec<Host>,
    /// All resources, with their holders.
    pub resources: Vec<Held>,
    /// All indices of VM leases.
    pub vm_lease_indices: Vec<VmLeases>,
    /// Problems, and notes that may explain them.
    pub findings: Vec<Finding>,
}

/// A host id lease.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Host {
    /// The name of the lockspace.
    pub lockspace: String,
    /// The host id.
    pub host_id: u64,
    /// The name of the host.
    pub name: String,
    /// The generation: how often the host id was acquired.
    pub generation: u64,
    /// Whether the host has left the lockspace.
    pub left: bool,
    /// Whether another host has declared this generation dead.
    pub declared_dead: bool,
    /// Whether its leases stay its own when it stops renewing.
    pub no_timeout: bool,
}

/// A resource and the hosts that hold it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Held {
    /// The name of the lockspace.
    pub lockspace: String,
    /// The name of the resource.
    pub name: String,
    /// Where its area begins, in bytes.
    pub offset: u64,
    /// The version of the lease: how often it was acquired.
    pub version: u64,
    /// `free`, `never used`, `held`, `shared` or `unknown`.
    pub state: &'static str,
    /// The host id and the generation of each holder.
    pub holders: Vec<(u64, u64)>,
    /// What the resource is for, if its name shows that.
    pub purpose: Option<String>,
}

/// An index of VM leases, as oVirt writes it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct VmLeases {
    /// The name of the lockspace, which is also that of the storage domain. `None` if the first sector of the index is
    /// damaged.
    pub lockspace: Option<String>,
    /// Where the index begins, in bytes.
    pub offset: u64,
    /// When the index was formatted or rebuilt, in seconds since 1970.
    pub written: Option<u64>,
    /// The leases that the index contains.
    pub leases: Vec<VmLease>,
}

/// A lease in an index of VM leases.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct VmLease {
    /// The UUID of the virtual machine to which the lease belongs.
    pub name: String,
    /// Where the lease begins, in bytes.
    pub offset: u64,
}

/// Puts the content of a disk and the findings about it together for other programs. The notes that only they get come
/// last.
pub fn report(disk: &Disk, mut findings: Vec<Finding>) -> Report {
    findings.sort_by_key(|finding| finding.json_only);
    let hosts = disk.lockspaces.iter().flat_map(|space| {
        space.hosts.iter().map(|(id, lease)| Host {
            lockspace: space.name.to_string(),
            host_id: id.0,
            name: lease.owner_name.to_string(),
            generation: lease.owner_generation.0,
            left: lease.timestamp.is_free(),
            declared_dead: is_declared_dead(lease),
            no_timeout: never_expires(lease),
        })
    });
    let resources = disk.resources.iter().filter(|resource| !resource.is_free_slot()).map(|resource| {
        let number = |(id, generation): (HostId, Generation)| (id.0, generation.0);
        let (state, holders) = match live_holders(disk, resource) {
            Holders::Unknown => ("unknown", Vec::new()),
            Holders::Never => ("never used", Vec::new()),
            // Hosts may share it.
            Holders::None if disk.volumes[resource.volume].is_read_leader() => ("unknown", Vec::new()),
            Holders::None => ("free", Vec::new()),
            // The leader still names an owner that has released the lease in its own block.
            Holders::One(id, generation) | Holders::Released(id, generation) => {
                ("held", vec![number((id, generation))])
            }
            Holders::Shared(all) => ("shared", all.into_iter().map(number).collect()),
        };
        Held {
            lockspace: resource.leader.space_name.to_string(),
            name: resource.leader.resource_name.to_string(),
            offset: resource.offset,
            version: resource.leader.lver.0,
            state,
            holders,
            purpose: purpose(resource),
        }
    });
    let vm_lease_indices = disk.xleases.iter().map(|volume| {
        let header = volume.index.header.ok();
        let leases = indexed_leases(volume).map(|(name, offset)| VmLease { name: name.to_string(), offset });
        VmLeases {
            lockspace: header.map(|header| header.lockspace.to_string()),
            offset: volume.place.offset,
            written: header.map(|header| header.written),
            leases: leases.collect(),
        }
    });
    Report {
        hosts: hosts.collect(),
        resources: resources.collect(),
        vm_lease_indices: vm_lease_indices.collect(),
        findings,
    }
}

/// Returns the names of the leases in an index, and where they begin.
fn indexed_leases(volume: &Xleases) -> impl Iterator<Item = (Name, u64)> {
    volume.index.records.iter().enumerate().filter_map(|(number, record)| match record {
        XleasesRecord::Lease { name, .. } => Some((*name, volume.slot(number).offset)),
        XleasesRecord::Free | XleasesRecord::Damaged => None,
    })
}

/// Returns the hosts that hold a resource. An owner whose instance has ended does not count, because the next host gets
/// the lease at once.
fn live_holders(disk: &Disk, resource: &Resource) -> Holders {
    match holders(disk, resource) {
        Holders::One(id, generation) if disk.is_over(&resource.leader.space_name, id, generation) => Holders::None,
        other => other,
    }
}

/// The sentence that says what a single read of a disk cannot show.
pub const AFTER_ONE_LOOK: &str = "To see whether these hosts are alive, add --twice, which reads the disk itself \
    twice. Or give the output of `sanlock client host_status -D`.\n";

/// Describes a disk for people: its lockspaces with their hosts, its VM leases, and its other resources with their
/// holders.
pub fn leases(disk: &Disk) -> String {
    let mut text = String::new();
    for space in &disk.lockspaces {
        let (sector, align) = (space.geometry.sector(), space.geometry.align() >> 20);
        // A dump does not show the sizes.
        let is_dump = disk.volumes.get(space.volume).is_some_and(|volume| volume.unread_lines.is_some());
        let sizes = if is_dump { String::new() } else { format!(" (sectors of {sector} bytes, areas of {align} MiB)") };
        let _ = writeln!(text, "Lockspace {}{sizes}", space.name.shown());
        for (id, lease) in &space.hosts {
            let state = match (lease.timestamp.is_free(), is_declared_dead(lease)) {
                (true, _) => "has left",
                (false, true) => "was declared dead",
                (false, false) => "has joined",
            };
            let (name, generation) = (lease.owner_name.shown(), lease.owner_generation);
            // Zero means unknown.
            let timeout = match lease.io_timeout {
                0 => String::new(),
                timeout => format!(", io_timeout {timeout} s"),
            };
            let _ = writeln!(text, "  host id {id:<4} {name} {state} (generation {generation}{timeout})");
        }
    }
    // List the VM leases in the order of their index, and remember their places to list them only once.
    let mut indexed = BTreeSet::new();
    for volume in &disk.xleases {
        let of = volume
            .index
            .header
            .map_or(String::new(), |header| format!(" of storage domain {}", header.lockspace.shown()));
        let _ = writeln!(text, "VM leases{of}: {}", indexed_leases(volume).count());
        for (name, offset) in indexed_leases(volume) {
            let resource = disk.resource_at(Place { offset, ..volume.place });
            // An intact lease with another name is not the one of this record.
            let resource = resource.filter(|resource| !resource.intact || resource.leader.resource_name.same(&name));
            indexed.extend(resource.map(Resource::place));
            let state = resource.map_or("is not on the disk".to_owned(), |resource| describe_holders(disk, resource));
            let _ = writeln!(text, "  VM lease {} {state}", name.shown());
        }
    }
    let others = disk.resources.iter().filter(|resource| !indexed.contains(&resource.place()));
    for resource in others.filter(|resource| !resource.is_free_slot()) {
        let leader = &resource.leader;
        let purpose = purpose(resource);
        let purpose = purpose.map_or(String::new(), |purpose| format!(" ({purpose})"));
        let (space, name) = (leader.space_name.shown(), leader.resource_name.shown());
        let _ = writeln!(text, "Resource {space}:{name}{purpose} {}", describe_holders(disk, resource));
    }
    text
}

/// Says which hosts hold a resource, as the end of a sentence.
fn describe_holders(disk: &Disk, resource: &Resource) -> String {
    let leader = &resource.leader;
    let version = leader.lver;
    let host = |id: HostId| match disk.host(&leader.space_name, id) {
        Some(lease) => format!("{} (host id {id})", lease.owner_name.shown()),
        None => format!("host id {id}"),
    };
    match live_holders(disk, resource) {
        Holders::Unknown if resource.intact => "has an unknown format".to_owned(),
        Holders::Unknown => "cannot be read".to_owned(),
        Holders::Never => "was never used".to_owned(),
        Holders::None if disk.volumes[resource.volume].is_read_leader() => {
            format!("has no exclusive owner (version {version})")
        }
        Holders::None => format!("is free (version {version})"),
        // Without the host's record, the reader must compare the generation.
        Holders::One(id, generation) if disk.volumes[resource.volume].is_read_leader() => {
            format!("is held by {} (generation {generation}, version {version})", host(id))
        }
        Holders::One(id, _) => format!("is held by {} (version {version})", host(id)),
        Holders::Released(id, _) => format!("was held by {}, which has released it (version {version})", host(id)),
        Holders::Shared(all) => {
            let all = all.iter().map(|(id, _)| host(*id)).collect::<Vec<_>>();
            format!("is shared by {}", all.join(", "))
        }
    }
}

/// Returns the exit status for these findings: 1 if something is wrong, 3 if something could not be read, otherwise 0.
pub fn status(findings: &[Finding]) -> u8 {
    match findings.iter().map(|finding| finding.weight).min() {
        Some(Weight::Wrong) => 1,
        Some(Weight::Open) => 3,
        Some(Weight::Note) | None => 0,
    }
}

/// The list shows at most this many findings of the same kind.
const ALIKE: usize = 10;

/// Writes the findings, which must be sorted, as a numbered list with a heading for each weight. Of each kind, shows
/// only the first ten, and counts the rest. The procedures follow the list, each once.
pub fn list(findings: &[Finding]) -> String {
    list_or(findings, "Nothing is wrong.\n")
}

/// Does the same as [`list`], but begins with `all_clear` if there are only notes.
pub fn list_or(findings: &[Finding], all_clear: &str) -> String {
    let findings = findings.iter().filter(|finding| !finding.json_only).collect::<Vec<_>>();
    let count = |weight| findings.iter().filter(|finding| finding.weight == weight).count();
    let mut text = match (count(Weight::Wrong), count(Weight::Open)) {
        (0, 0) => all_clear.to_owned(),
        (0, _) => String::new(),
        (1, _) => "1 thing is wrong:\n".to_owned(),
        (wrong, _) => format!("{wrong} things are wrong:\n"),
    };
    for of_one_weight in findings.chunk_by(|one, next| one.weight == next.weight) {
        let mut number = 1;
        text += match of_one_weight[0].weight {
            Weight::Wrong => "",
            Weight::Open => "doctor cannot tell whether all is well, for these reasons:\n",
            Weight::Note => "This is worth knowing:\n",
        };
        for alike in of_one_weight.chunk_by(|one, next| one.kind == next.kind) {
            for (index, finding) in alike.iter().take(ALIKE).enumerate() {
                write_finding(&mut text, number + index, finding);
            }
            if alike.len() > ALIKE {
                let _ = writeln!(text, "     and {} more of this kind, which --json lists", alike.len() - ALIKE);
            }
            number += alike.len();
        }
    }
    for procedure in procedures::ALL {
        if findings.iter().any(|finding| finding.procedures.contains(&procedure.name)) {
            text.push('\n');
            text += &procedure.instructions(&Names::default()).text();
        }
    }
    text
}

fn write_finding(text: &mut String, number: usize, finding: &Finding) {
    let end = if finding.what.ends_with(['.', '?']) { "" } else { "." };
    let _ = writeln!(text, "{number:>3}. {}: {}{end}", finding.place, finding.what);
    if let Some(advice) = &finding.advice {
        let _ = writeln!(text, "     {}.", capitalised(advice));
    }
    if !finding.procedures.is_empty() {
        let _ = writeln!(text, "     Follow the steps of {} below.", finding.procedures.join(" or "));
    }
    if let Some(command) = finding.simulate {
        let _ = writeln!(text, "     To see in a simulation what can happen: {command}");
    }
}

/// Gives a sentence its capital, unless it begins with the name of a program, a file or a setting.
fn capitalised(sentence: &str) -> String {
    const PROGRAMS: [&str; 5] = ["sanlock", "vdsm", "lvmlockd", "libvirt", "multipath"];
    let word = sentence.split([' ', ',', ':', ';']).next().unwrap_or_default();
    let mut sentence = sentence.to_owned();
    if !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()) && !PROGRAMS.contains(&word) {
        sentence[..1].make_ascii_uppercase();
    }
    sentence
}
