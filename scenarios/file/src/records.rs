//! The tables `[[record]]`: records that are on a disk before the run, as an earlier host, another release of sanlock or
//! other settings have left them.
//!
//! ```toml
//! [[record]]          # the delta lease of host id 5, which was never set free
//! id = 5
//! stamp = 7000
//! io_timeout = 0      # the record states none
//!
//! [[record]]          # the leader of R1, which names that host as its owner
//! resource = "R1"
//! id = 5
//! stamp = 6000
//! ```

use crate::cluster::{LockspacePlan, ResourcePlan};
use crate::random::Range;
use crate::reader::{BadScenario, Names, Reader};
use lease_core::api::{DiskId, Place};
use lease_core::format::{Bitmap, DeltaLease, Geometry, HostBlock, HostEvent, Leader, LeaseFormat, ModeBlock, Name};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Stamp};
use std::sync::Arc;

type Read<T> = Result<T, BadScenario>;

/// The first minor version of the format whose records state the size of their area.
const STATES_SIZE: u64 = 4;

/// A delta lease, or the leader of a resource, that is on disk before the run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct RecordPlan {
    kind: Kind,
    /// The owner, or the last one. [`HostId::NONE`]: a leader that never had any.
    id: HostId,
    generation: Generation,
    stamp: Stamp,
    /// The minor version of the format.
    minor: u64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Kind {
    Delta { lockspace: usize, name: Name, io_timeout: u16, event: u64 },
    Leader { resource: usize, is_shared: bool },
}

impl RecordPlan {
    /// Reads one `[[record]]`. `names` has the names of the resources.
    pub(crate) fn read(
        table: &mut Reader<'_>,
        lockspaces: &[LockspacePlan],
        resources: &[ResourcePlan],
        names: &Names<'_>,
    ) -> Read<RecordPlan> {
        let (kind, geometry) = match table.named("resource", names)? {
            Some(found) => {
                let kind = Kind::Leader { resource: found.value, is_shared: table.flag("shared")? };
                (kind, resources[found.value].geometry)
            }
            None => {
                let spaces = lockspaces.iter().map(|space| space.name.as_str()).collect();
                let lockspace = table.named("lockspace", &spaces)?.map_or(0, |found| found.value);
                let name = table.name("name")?.map(|found| found.value);
                let name = to_name(name.as_deref().unwrap_or(table.row("name").default_text()));
                let io_timeout = table.number_or_default("io_timeout")? as u16;
                let event = table.number_or_default("event")?;
                (Kind::Delta { lockspace, name, io_timeout, event }, lockspaces[lockspace].geometry)
            }
        };
        let id =
            table.number_within("id", Range::new(1, geometry.max_hosts()))?.map_or(HostId::NONE, |it| HostId(it.value));
        let generation = Generation(table.number_or_default("generation")?);
        let stamp = Stamp(table.number_or_default("stamp")?);
        let minor = table.number_or_default("minor")?;

        let may_lack_owner = matches!(kind, Kind::Leader { is_shared: false, .. }) && stamp.is_free();
        if id == HostId::NONE && !may_lack_owner {
            return Err(table.error(table.at(), "id", "the host id of its owner", "nothing"));
        }
        if let Kind::Leader { resource, .. } = kind
            && id != HostId::NONE
            && resources[resource].version == 0
        {
            return Err(table.error(
                table.at(),
                "id",
                "a [[resource]] with a version, for it had an owner",
                "version 0",
            ));
        }
        if minor < STATES_SIZE && Geometry::from_leader(geometry.sector(), 0) != Ok(geometry) {
            return Err(table.error(table.at(), "minor", "4 or more for an area of this size", minor));
        }
        Ok(RecordPlan { kind, id, generation, stamp, minor })
    }
}

/// Returns the sectors of the record, each with its place and the sizes of its area.
pub fn sectors_of(
    record: &RecordPlan,
    lockspaces: &[LockspacePlan],
    resources: &[ResourcePlan],
) -> Vec<(Place, Geometry, Arc<[u8]>)> {
    let RecordPlan { id, generation, stamp, minor, .. } = *record;
    let version = |usual: u32| usual & !0xffff | minor as u32;
    // The formats of sanlock 5 always state the size.
    let flags = |usual: u32, format| if minor < STATES_SIZE && format == LeaseFormat::Sanlock3 { 0 } else { usual };
    match record.kind {
        Kind::Delta { lockspace, name, io_timeout, event } => {
            let LockspacePlan { name: ref space, storage, offset, geometry, format } = lockspaces[lockspace];
            let fresh = DeltaLease::fresh(geometry, to_name(space), io_timeout);
            let lease = DeltaLease {
                version: version(fresh.version),
                flags: flags(fresh.flags, format),
                owner_id: id,
                owner_generation: generation,
                owner_name: name,
                timestamp: stamp,
                event: HostEvent { event, ..HostEvent::default() },
                ..fresh
            };
            let place = Place { disk: DiskId(storage), offset: offset + geometry.delta_offset(id) };
            vec![(place, geometry, format.of_delta(lease).sector(&Bitmap::EMPTY))]
        }
        Kind::Leader { resource, is_shared } => {
            let area = &resources[resource];
            let (space, geometry) = (&lockspaces[usize::from(area.lockspace)], area.geometry);
            let place = |within: u64| Place { disk: DiskId(space.storage), offset: area.offset + within };
            let fresh = Leader::fresh(geometry, to_name(&space.name), to_name(&area.name), area.num_hosts);
            let (lver, generation) = (Lver(area.version), if id == HostId::NONE { Generation(0) } else { generation });
            let leader = Leader {
                version: version(fresh.version),
                flags: flags(fresh.flags, space.format),
                lver,
                owner_id: id,
                owner_generation: generation,
                // A host that shares a lease has set its leader free.
                timestamp: if is_shared { Stamp::FREE } else { stamp },
                write_id: id,
                write_generation: generation,
                write_timestamp: stamp,
                ..fresh
            };
            let mut sectors = vec![(place(0), geometry, space.format.of_leader(leader).sector())];
            if is_shared {
                let mode = ModeBlock { flags: ModeBlock::SHARED, generation };
                let (mbal, flags) = (Mbal(id.0), HostBlock::RELEASED);
                let block = HostBlock { mbal, bal: mbal, inp: id, inp2: generation, inp3: stamp, lver, flags, mode };
                sectors.push((place(geometry.block_offset(id)), geometry, block.sector()));
            }
            sectors
        }
    }
}

fn to_name(text: &str) -> Name {
    Name::from_text(text).expect("its length was checked")
}
