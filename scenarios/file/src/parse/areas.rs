//! Reads the disk, and the areas of lockspaces, resources and indices on it, with their places and sizes.

use super::Read;
use crate::cluster::{HostPlan, IndexPlan, LockspacePlan, ResourcePlan};
use crate::extras::Extras;
use crate::reader::{Located, Names, Reader};
use crate::vms::{StoragePlan, read_storage_index};
use lease_core::format::{Geometry, LeaseFormat};
use std::collections::{BTreeMap, BTreeSet};

const MIB: u64 = 1 << 20;

/// Reads the table `[disk]`. Returns the geometry of all areas that state none of their own. Its sector size is also
/// that of the disk.
pub(super) fn read_disk(table: &mut Reader<'_>) -> Read<Geometry> {
    // `None`: this table describes the disk itself, not an area on a disk.
    read_geometry(table, None)
}

/// Reads a sector size and an area size, of an area on `disk`, or of the disk itself if `disk` is `None`. By default,
/// an area has the sizes of its disk, and a disk has sectors of 512 bytes. An area's sectors must not be smaller than
/// those of its disk.
fn read_geometry(table: &mut Reader<'_>, disk: Option<Geometry>) -> Read<Geometry> {
    let sector = table.word("sector", &[("512", 512), ("4096", 4096)])?;
    let aligns = [("1M", MIB), ("2M", 2 * MIB), ("4M", 4 * MIB), ("8M", 8 * MIB)];
    let align = table.word("align", &aligns)?;
    if let (Some(disk), None, None) = (disk, &sector, &align) {
        return Ok(disk);
    }
    let disk_sector = disk.map_or(512, Geometry::sector);
    let at = table.at();
    let sector = sector.unwrap_or(Located { value: disk_sector, at });
    if sector.value < disk_sector && disk.is_some() {
        return Err(table.error(sector.at, "sector", "\"4096\", as the disk has", sector.value));
    }
    let usual_align = if sector.value == 512 { MIB } else { 8 * MIB };
    let align = align.unwrap_or(Located { value: usual_align, at });
    // The only pairs that no geometry has are 512-byte sectors with areas above 1 MiB.
    Geometry::from_sizes(sector.value, align.value)
        .ok_or_else(|| table.error(align.at, "align", "\"1M\" with 512-byte sectors", "another"))
}

/// Reads the byte offset of an area of `align` bytes. The default is the first multiple of `align` from `next` on.
/// `next` is the end of all areas so far, and is updated to include the new area.
fn read_offset(table: &mut Reader<'_>, align: u64, next: &mut u64) -> Read<u64> {
    let Some(found) = table.number("offset")? else {
        let offset = next.next_multiple_of(align);
        *next = offset + align;
        return Ok(offset);
    };
    if found.value % align != 0 {
        return Err(table.error(found.at, "offset", format!("a multiple of {align}"), found.value));
    }
    *next = (*next).max(found.value + align);
    Ok(found.value)
}

/// The areas that were read so far, by their offset: the end and the name of each.
#[derive(Default)]
struct Areas(BTreeMap<u64, (u64, String)>);

impl Areas {
    /// Adds an area. Returns an error if it overlaps with an earlier area.
    fn add(&mut self, table: &Reader<'_>, name: &str, offset: u64, geometry: Geometry) -> Read<()> {
        let end = offset + geometry.align();
        // The areas so far do not overlap, so only the last one that begins before `end` can reach into this one.
        let previous = self.0.range(..end).next_back();
        if let Some((_, (_, other))) = previous.filter(|(_, (other_end, _))| *other_end > offset) {
            return Err(table.error(
                table.at(),
                "offset",
                "an area that overlaps no other",
                format!("the area of {other}"),
            ));
        }
        self.0.insert(offset, (end, name.to_owned()));
        Ok(())
    }
}

fn read_area_name(table: &mut Reader<'_>, usual: String) -> Read<String> {
    Ok(table.name("name")?.map_or(usual, |found| found.value))
}

/// Reads the lockspaces. Their names must differ, and their areas must not overlap, even if they are on different
/// storage. The default is one lockspace, `LS`, at the start of the first storage.
pub(super) fn read_lockspaces(
    reader: &mut Reader<'_>,
    disk: Geometry,
    storages: &[StoragePlan],
    extras: &mut Extras,
) -> Read<Vec<LockspacePlan>> {
    let mut next = 0;
    let (mut names, mut areas) = (BTreeSet::new(), Areas::default());
    let storages = storages.iter().map(|storage| storage.name.as_str()).collect();
    let mut lockspaces = reader.array("lockspace", |index, table| {
        let usual = if index == 0 { "LS".to_owned() } else { format!("LS{}", index + 1) };
        let (name, geometry) = (read_area_name(table, usual)?, read_geometry(table, Some(disk))?);
        let storage = read_storage_index(table, &storages)?.unwrap_or(0);
        let offset = read_offset(table, geometry.align(), &mut next)?;
        if !names.insert(name.clone()) {
            return Err(table.error(table.at(), "name", "a unique name", format!("{name:?} again")));
        }
        areas.add(table, &name, offset, geometry)?;
        extras.io_timeouts.set(index, table.number("io_timeout")?.map(|found| found.value as u8));
        Ok(LockspacePlan { name, storage, offset, geometry, format: read_format(table)? })
    })?;
    if lockspaces.is_empty() {
        lockspaces.push(LockspacePlan {
            name: "LS".to_owned(),
            storage: 0,
            offset: 0,
            geometry: disk,
            format: LeaseFormat::Sanlock3,
        });
    }
    Ok(lockspaces)
}

/// Reads the kind of lease with which an area is formatted. The format is that of sanlock 3 if it has such leases.
pub(super) fn read_format(table: &mut Reader<'_>) -> Read<LeaseFormat> {
    let caw = table.word_or_default("leases", &[("classic", false), ("caw", true)])?;
    let timeout = table.flag("timeout")?;
    let needs_sanlock_5 = caw || !timeout;
    let is_new = match table.word("format", &[("sanlock-3", false), ("sanlock-5", true)])? {
        Some(Located { value: false, at }) if needs_sanlock_5 => {
            let expected = format!("\"sanlock-5\" with {}", if caw { "leases = \"caw\"" } else { "timeout = false" });
            return Err(table.error(at, "format", expected, "\"sanlock-3\""));
        }
        found => found.map_or(needs_sanlock_5, |found| found.value),
    };
    Ok(if is_new { LeaseFormat::Sanlock5 { caw, timeout } } else { LeaseFormat::Sanlock3 })
}

fn lockspace_names(lockspaces: &[LockspacePlan]) -> Names<'_> {
    lockspaces.iter().map(|space| space.name.as_str()).collect()
}

/// Reads the name of an area's lockspace, and returns its index. The default is the first lockspace.
fn read_lockspace_index(table: &mut Reader<'_>, lockspaces: &Names<'_>) -> Read<u8> {
    Ok(table.named("lockspace", lockspaces)?.map_or(0, |found| found.value as u8))
}

/// Returns the names of all resources. Two lockspaces can contain resources of the same name, so each resource also
/// gets the name `LOCKSPACE:RESOURCE`.
pub(super) fn resource_names<'a>(lockspaces: &[LockspacePlan], resources: &'a [ResourcePlan]) -> Names<'a> {
    let full =
        |resource: &ResourcePlan| format!("{}:{}", lockspaces[usize::from(resource.lockspace)].name, resource.name);
    let names = resources.iter().map(|resource| resource.name.as_str()).collect::<Names<'_>>();
    names.with_full(resources.iter().map(full))
}

/// Reads the resources, whose areas must not overlap with each other or with a lockspace. The default is one resource
/// behind the lockspaces. `beyond`: whether `num_hosts` may be too small for some host id.
pub(super) fn read_resources(
    reader: &mut Reader<'_>,
    disk: Geometry,
    lockspaces: &[LockspacePlan],
    hosts: &[HostPlan],
    beyond: bool,
) -> Read<Vec<ResourcePlan>> {
    // The end of all areas so far, where a resource without an offset goes.
    let mut next = lockspaces.iter().map(|area| area.offset + area.geometry.align()).max().unwrap_or(0);
    let (mut names, mut areas) = (BTreeSet::new(), Areas::default());
    for space in lockspaces {
        areas.add(reader, &space.name, space.offset, space.geometry)?;
    }
    let spaces = lockspace_names(lockspaces);
    let largest_id_in = |lockspace| hosts.iter().map(|host| host.host_id_in(lockspace)).max().unwrap_or(0);
    let largest_ids = (0..lockspaces.len()).map(largest_id_in).collect::<Vec<_>>();
    let mut resources = reader.array("resource", |index, table| {
        let name = read_area_name(table, format!("R{}", index + 1))?;
        let lockspace = read_lockspace_index(table, &spaces)?;
        let geometry = read_geometry(table, Some(disk))?;
        let at = table.position("num_hosts").unwrap_or(table.at());
        let num_hosts = table.number_or_default("num_hosts")?;
        let largest_id = largest_ids[usize::from(lockspace)];
        if num_hosts != 0 && num_hosts < largest_id && !beyond {
            let expected = format!("room for host id {largest_id}, or [expect] beyond = true");
            return Err(table.error(at, "num_hosts", expected, num_hosts));
        }
        let offset = read_offset(table, geometry.align(), &mut next)?;
        let version = table.number_or_default("version")?;
        if !names.insert((lockspace, name.clone())) {
            return Err(table.error(table.at(), "name", "a unique name", format!("{name:?} again")));
        }
        areas.add(table, &name, offset, geometry)?;
        Ok(ResourcePlan { name, lockspace, offset, geometry, num_hosts, version })
    })?;
    if resources.is_empty() {
        let (name, offset) = ("R1".to_owned(), next.next_multiple_of(disk.align()));
        resources.push(ResourcePlan { name, lockspace: 0, offset, geometry: disk, num_hosts: 0, version: 0 });
    }
    Ok(resources)
}

/// Reads the resource indices, and places them behind all other areas, one after the other.
pub(super) fn read_indices(
    reader: &mut Reader<'_>,
    disk: Geometry,
    lockspaces: &[LockspacePlan],
    resources: &[ResourcePlan],
) -> Read<Vec<IndexPlan>> {
    let align = disk.align();
    let ends = lockspaces.iter().map(|area| area.offset + area.geometry.align());
    let ends = ends.chain(resources.iter().map(|area| area.offset + area.geometry.align()));
    let mut next = ends.max().unwrap_or(0).next_multiple_of(align);
    let lockspaces = lockspace_names(lockspaces);
    reader.array("index", |_, table| {
        let lockspace = read_lockspace_index(table, &lockspaces)?;
        let max = table.number_or_default("max_resources")?;
        let plan = IndexPlan { lockspace, offset: next, max_resources: max as u32 };
        // One area for the index, one for its private lease, and one for each resource.
        next += (2 + max) * align;
        Ok(plan)
    })
}
