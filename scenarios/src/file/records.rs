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

use crate::file::cluster::{LockspacePlan, ResourcePlan};
use crate::file::random::Range;
use crate::file::reader::{BadScenario, Names, Reader};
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
        let number = |table: &mut Reader<'_>, key, low, high, usual| -> Read<u64> {
            Ok(table.number(key, Range::new(low, high))?.map_or(usual, |found| found.value))
        };
        let (kind, geometry) = match table.named("resource", names)? {
            Some(found) => {
                let kind = Kind::Leader { resource: found.value, is_shared: table.flag("shared", false)? };
                (kind, resources[found.value].geometry)
            }
            None => {
                let spaces = lockspaces.iter().map(|space| space.name.as_str()).collect();
                let lockspace = table.named("lockspace", &spaces)?.map_or(0, |found| found.value);
                let name = table.name("name", Name::LENGTH - 1)?.map_or("earlier-host".to_owned(), |found| found.value);
                let io_timeout = number(table, "io_timeout", 0, 255, 10)? as u16;
                let event = number(table, "event", 0, u64::MAX, 0)?;
                (Kind::Delta { lockspace, name: to_name(&name), io_timeout, event }, lockspaces[lockspace].geometry)
            }
        };
        let id = HostId(number(table, "id", 1, geometry.max_hosts(), 0)?);
        let generation = Generation(number(table, "generation", 1, 1 << 60, 1)?);
        let stamp = Stamp(number(table, "stamp", 0, 1 << 60, 0)?);
        let minor = number(table, "minor", 0, u16::MAX.into(), STATES_SIZE)?;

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

    /// Returns the sectors of the record, each with its place and the sizes of its area.
    pub(crate) fn sectors(
        &self,
        lockspaces: &[LockspacePlan],
        resources: &[ResourcePlan],
    ) -> Vec<(Place, Geometry, Arc<[u8]>)> {
        let RecordPlan { id, generation, stamp, minor, .. } = *self;
        let version = |usual: u32| usual & !0xffff | minor as u32;
        // The formats of sanlock 5 always state the size.
        let flags = |usual: u32, format| if minor < STATES_SIZE && format == LeaseFormat::Sanlock3 { 0 } else { usual };
        match self.kind {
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
                let (lver, generation) =
                    (Lver(area.version), if id == HostId::NONE { Generation(0) } else { generation });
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
                    let block =
                        HostBlock { mbal, bal: mbal, inp: id, inp2: generation, inp3: stamp, lver, flags, mode };
                    sectors.push((place(geometry.block_offset(id)), geometry, block.sector()));
                }
                sectors
            }
        }
    }
}

fn to_name(text: &str) -> Name {
    Name::from_text(text).expect("its length was checked")
}
