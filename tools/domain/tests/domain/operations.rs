//! Tests the operations on `xleases` sector by sector.
//!
//! `plan` returns the writes of an operation, done safely or as vdsm does it.
//! The 0 in `Format` and `Rebuild` is the time for the index's header;
//! the `None` in `Add` means no data of a storage job.

use domain::crashes::{Searched, search};
use lease_core::format::{Geometry, HostBlock, Leader, ModeBlock, Name, checksum};
use lease_core::numbers::HostId;
use model::xleases::invariant::Listed;
use model::xleases::volume::{Memory, Sectors, Shape};
use model::xleases::{Behaviour, Operation, Plan, Refused, plan};

/// The number of states in the search of crashes, with sectors of 4096 bytes and slots of 1 MiB.
const STATES: usize = 247;
/// A volume with slots of 1 MiB. The index is at 1 MiB, and leases begin at 3 MiB, so two of them fit.
const TWO_SLOTS: Shape = Shape { geometry: Geometry::S512A1M, size: 5 << 20, grows: false };

#[test]
fn no_crash_between_two_writes_does_harm() {
    let Searched { states, violations } =
        search(large_sectors(), &|volume, operation| plan(volume, operation, Behaviour::Safe));
    assert_eq!((states, violations.len()), (STATES, 0));
}

/// Repeats what vdsm did for the state blkv5-2-held of `tests/data/ovirt`. The
/// checksum is that of the recorded sectors with their offsets, without sanlock's random padding.
#[test]
fn the_bytes_are_those_of_vdsm() {
    const RECORDED: &str = "slots [3, 4, 5, 4, 3, 5], checksum 8a2838df";
    let [domain, first, removed, third] = [
        "44444444-dddd-4000-8000-000000000005",
        "6c7e5e81-840c-5d96-aa6f-3de782017e43",
        "removed",
        "ae088307-3dfb-5e23-8962-7925880b0a55",
    ]
    .map(|text| Name::from_text(text).expect("it is short"));
    use Operation::{Add, Format, Lookup, Remove};
    let changes =
        [Format(domain, 1_797_951_670), Add(first, None), Add(removed, None), Add(third, None), Remove(removed)];
    let shape = Shape { geometry: Geometry::S512A1M, size: 1 << 30, grows: false };
    let (mut volume, mut slots) = (Memory { shape, sectors: Sectors::new() }, Vec::new());
    // Collect the slot, in MiB, that each change and each lookup returns.
    for operation in changes.into_iter().chain([first, removed, third].map(Lookup)) {
        slots
            .extend(apply_operation(&mut volume, operation, Behaviour::Vdsm).ok().flatten().map(|offset| offset >> 20));
    }
    let bytes = volume.sectors.iter().flat_map(|(offset, sector)| [&offset.to_le_bytes(), &sector[..]].concat());
    let found = format!("slots {slots:?}, checksum {:08x}", checksum(&bytes.collect::<Vec<_>>()));
    assert_eq!(found, RECORDED);
}

/// The data has up to 512 bytes. vdsm
/// writes it 2002 sectors behind its lease, even into another slot, as the recorded state f4k1-04 shows.
#[test]
fn the_data_of_a_job_is_where_vdsm_writes_it() {
    let (geometry, name) = (large_sectors(), Name::from_text("job").expect("it is short"));
    // The first lease is at 3 MiB.
    let offset = (3 << 20) + 2002 * 4096;
    let is_written = |(length, size, grows): (usize, u64, bool)| {
        let volume = volume_after(Shape { geometry, size, grows }, &[Operation::Format(name, 0)]);
        let writes = plan(&volume, Operation::Add(name, Some(&vec![1; length])), Behaviour::Vdsm).writes;
        writes.iter().any(|write| write.range.start == offset)
    };
    // Each case has the length of the data, the size of the volume, and whether it can grow. Data of more than 512
    // bytes is not written, nor is data beyond the end of a block device.
    let found = [(512, 0, true), (513, 0, true), (512, offset + 4096, false), (512, offset, false)].map(is_written);
    assert_eq!(found, [true, false, true, false]);
}

#[test]
fn what_would_harm_the_index_or_a_lease_is_refused() {
    let [db, foreign] = ["db", "é"].map(|text| Name::from_text(text).expect("it is short"));
    // The volume has the lease `db` in its first slot, at 3 MiB.
    let (geometry, slot) = (TWO_SLOTS.geometry, 3 << 20);
    let volume = volume_after(TWO_SLOTS, &[Operation::Format(db, 0), Operation::Add(db, None)]);
    // Returns why an operation is refused, after `sector` has replaced the volume's sector at its offset. `None` leaves
    // the volume intact.
    let refusal = |operation, sector: Option<(u64, _)>| {
        let mut volume = volume.clone();
        volume.sectors.extend(sector);
        plan(&volume, operation, Behaviour::Safe).result.err().map(|why| why.to_string())
    };
    let shares = HostBlock { mode: ModeBlock { flags: ModeBlock::SHARED, ..Default::default() }, ..Default::default() };
    let last_block = slot + geometry.block_offset(HostId(geometry.max_hosts()));
    let found = [
        // The cases: an empty name, a name that is not ASCII, a lease that the last host shares, and a leader with
        // another sector size.
        refusal(Operation::Add(Name::EMPTY, None), None),
        refusal(Operation::Add(foreign, None), None),
        refusal(Operation::Remove(db), Some((last_block, shares.sector()))),
        refusal(Operation::Remove(db), Some((slot, Leader::fresh(large_sectors(), db, db, 0).sector()))),
    ];
    let expected = [Refused::Name(Name::EMPTY), Refused::Name(foreign), Refused::Held(slot), Refused::Damaged(slot)];
    assert_eq!(found, expected.map(|why| Some(why.to_string())));
}

/// The second slot has a copy of the first lease, and
/// a damaged record.
#[test]
fn a_rebuild_lists_no_name_twice() {
    let db = Name::from_text("db").expect("it is short");
    let mut volume = volume_after(TWO_SLOTS, &[Operation::Format(db, 0), Operation::Add(db, None)]);
    // The records of the index begin in its second sector, and have 64 bytes each. Damage the second record, and copy
    // the first lease (at 3 MiB) into the second slot.
    let mut records = volume.sectors[&((1 << 20) + 512)].to_vec();
    records[64..128].fill(0xff);
    volume.sectors.extend([((1 << 20) + 512, records.into()), (4 << 20, volume.sectors[&(3 << 20)].clone())]);
    let found = [Behaviour::Vdsm, Behaviour::Safe].map(|behaviour| {
        let mut volume = volume.clone();
        let _ = apply_operation(&mut volume, Operation::Rebuild(0), behaviour);
        Listed::read(&volume).map(|listed| listed.finished)
    });
    assert_eq!(found, [(); 2].map(|()| Some(vec![(db, 3 << 20)])));
}

/// Returns the volume that these operations of vdsm make from an empty volume.
fn volume_after(shape: Shape, operations: &[Operation<'_>]) -> Memory {
    let mut volume = Memory { shape, sectors: Sectors::new() };
    for operation in operations {
        let _ = apply_operation(&mut volume, *operation, Behaviour::Vdsm);
    }
    volume
}

/// Plans an operation and makes its writes. Returns its result: an offset, if it has one, or the refusal.
fn apply_operation(
    volume: &mut Memory,
    operation: Operation<'_>,
    behaviour: Behaviour,
) -> Result<Option<u64>, Refused> {
    let Plan { writes, result } = plan(volume, operation, behaviour);
    writes.iter().for_each(|write| volume.write(write));
    result
}

/// Returns the geometry with sectors of 4096 bytes and slots of 1 MiB.
fn large_sectors() -> Geometry {
    Geometry::from_sizes(4096, 1 << 20).expect("sanlock has these sizes")
}
