//! Reads, describes and checks what oVirt stores beside its leases: the metadata of domains, of volumes, and of the
//! hosted engine.

use crate::disks::{list_files, read_hosted_engine};
use crate::findings::Finding;
use crate::reader::Reader;
use domain::hosted::{Block, HostedEngine};
use domain::metadata::{Metadata, RESERVED_SLOTS, offset_of_slot};
use images::disk::{Disk, Resource};
use inputs::Source;
use lease_core::printable::shown;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// No metadata of a domain or a volume is longer.
const TEXT_MAX: usize = 64 << 10;

/// All metadata that was found.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Ovirt {
    /// File domains, by UUID. A block domain has its metadata in the tags of LVM, which are not read.
    pub domains: BTreeMap<String, Metadata>,
    /// The volumes that have a lease, by UUID.
    pub volumes: BTreeMap<String, Metadata>,
    /// The metadata volumes of the hosted engine, by the name of the file.
    pub hosted_engines: BTreeMap<String, HostedEngine>,
}

impl Ovirt {
    /// Reads the metadata beside the leases of `disk`, which was read from `paths`. Sets the `purpose` of each resource
    /// in `disk` that is the lease of a volume. Calls `news` with the name of each file before it is read.
    pub fn read(paths: &[PathBuf], disk: &mut Disk, news: &mut dyn FnMut(&str)) -> Ovirt {
        let mut all = Ovirt::default();
        // A file domain has its metadata beside its lockspace, and both have the domain's UUID.
        for space in &disk.lockspaces {
            let path = Path::new(&disk.volumes[space.volume].name).with_file_name("metadata");
            let own = read_metadata(&path, 0, news).filter(|entry| entry.get("SDUUID").as_bytes() == space.name.text());
            all.domains.extend(own.map(|entry| (space.name.to_string(), entry)));
        }
        // A volume's metadata names its disk.
        for resource in disk.resources.iter_mut().filter(|entry| !entry.is_free_slot()) {
            if let Some(volume) = volume_metadata(&disk.volumes[resource.volume].name, resource, news) {
                let name = volume.disk_alias().unwrap_or_else(|| volume.get("IMAGE").to_owned());
                let generation = volume.get("GEN").parse().unwrap_or(0u64);
                resource.purpose = Some(format!("a volume of disk {}, generation {generation}", shown(&name)));
                all.volumes.insert(resource.leader.resource_name.to_string(), volume);
            }
        }
        // Any of the given files may be the hosted engine's metadata.
        for given in paths {
            for path in if given.is_dir() { list_files(given).unwrap_or_default() } else { vec![given.clone()] } {
                all.hosted_engines
                    .extend(read_hosted_engine(&path, news).map(|entry| (path.display().to_string(), entry)));
            }
        }
        all
    }

    /// Describes the storage domains and the agents of the hosted engine for people, one on each line.
    pub fn lines(&self) -> String {
        let mut lines = Vec::new();
        for domain in self.domains.values() {
            let [name, kind, version, pool] =
                ["DESCRIPTION", "TYPE", "VERSION", "POOL_UUID"].map(|key| domain.get(key));
            let role = match (pool, domain.get("ROLE")) {
                ("", _) => "in no pool".to_owned(),
                (_, "Master") => format!("master of pool {pool}"),
                _ => format!("in pool {pool}"),
            };
            lines.push(format!("Storage domain {name} ({kind}, version {version}), {role}"));
        }
        for engine in self.hosted_engines.values() {
            lines.push("Agents of the hosted engine, as they last wrote".to_owned());
            for Block { host_id, hostname, state, score, .. } in &engine.hosts {
                lines.push(format!("  host id {host_id:<4} {hostname}: {state}, score {score}"));
            }
        }
        lines.iter().map(|line| shown(line).to_string() + "\n").collect()
    }

    /// Returns what is wrong with the metadata.
    pub fn findings(&self) -> Vec<Finding> {
        let mut found = Vec::new();
        for (uuid, _) in self.domains.iter().filter(|(_, metadata)| !metadata.is_intact()) {
            let what = "its metadata does not have the checksum that it states";
            found.push(Finding::wrong("domain-metadata", format!("storage domain {}", shown(uuid)), what));
        }
        for (uuid, _) in self.volumes.iter().filter(|(_, metadata)| metadata.get("LEGALITY") == "ILLEGAL") {
            let what = "it is marked as illegal: a storage job changes it, or did not finish";
            found.push(Finding::note("volume-illegal", format!("volume {}", shown(uuid)), what));
        }
        for (file, engine) in &self.hosted_engines {
            let wrong = |kind, number, what| Finding::wrong(kind, format!("{}, block {number}", shown(file)), what);
            let what = "it is not in UTF-8, so no agent of the hosted engine can read any block";
            found.extend(engine.unreadable.iter().map(|number| wrong("hosted-unreadable", *number, what)));
            let what = "its fields or its checksum are wrong";
            found.extend(engine.damaged.iter().map(|number| wrong("hosted-damaged", *number, what)));
            if engine.global_maintenance {
                let what = "global maintenance is on, so no agent starts the engine after a failure";
                let finding = Finding::note("hosted-maintenance", shown(file).to_string(), what);
                found.push(finding.shown_by("leaselab simulate hosted-maintenance-forgotten"));
            }
        }
        found
    }
}

/// Returns the metadata of the volume that `lease` protects. `file` is the path of the file with the lease. A file
/// domain has the metadata in a `.meta` file, and a block domain in a slot of its `metadata` volume. `None`: no
/// metadata there belongs to the lease's domain.
fn volume_metadata(file: &str, lease: &Resource, news: &mut dyn FnMut(&str)) -> Option<Metadata> {
    let is_own = |metadata: &Metadata| metadata.get("DOMAIN").as_bytes() == lease.leader.space_name.text();
    // The file may be a compressed copy. In a file domain, `VOLUME.lease` is beside `VOLUME.meta`.
    let path = Path::new(file.trim_end_matches(".xz").trim_end_matches(".gz"));
    if path.extension().is_some_and(|extension| extension == "lease") {
        return read_metadata(&path.with_extension("meta"), 0, news).filter(is_own);
    }
    // In a block domain, the position of the lease in `leases` gives the slot of the metadata.
    let slot =
        (lease.offset / lease.geometry.align()).checked_sub(RESERVED_SLOTS).filter(|_| path.ends_with("leases"))?;
    let read_as_version =
        |version| read_metadata(&path.with_file_name("metadata"), offset_of_slot(version, slot), news).filter(is_own);
    // The domain's version is unknown, and slots have moved with version 5. So try both layouts.
    [5, 4].into_iter().find_map(read_as_version)
}

/// Reads metadata at an offset of a file, or of its copy that ends in `.xz` or `.gz`. `None`: neither the file nor a
/// copy can be read. First calls `news` with the name of the file.
fn read_metadata(path: &Path, offset: u64, news: &mut dyn FnMut(&str)) -> Option<Metadata> {
    news(&path.display().to_string());
    let open = |ending| Reader::open(Path::new(&format!("{}{ending}", path.display()))).ok();
    let mut reader = ["", ".xz", ".gz"].into_iter().find_map(open)?;
    // Direct reads begin at multiples of 4096.
    let bytes = reader.read(offset - offset % 4096, TEXT_MAX).ok()?.get(offset as usize % 4096..)?;
    // At offset 0 is a whole text file. Its copy may have gone through an editor, so detect encoding and line ends.
    let text = if offset == 0 {
        Source::text("", None, bytes).read_text().ok()?
    } else {
        String::from_utf8_lossy(bytes).into_owned()
    };
    Some(Metadata::read(&text))
}
