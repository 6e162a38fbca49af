//! The part of the gate that checks the operations on `xleases` sector by sector.

use domain::crashes::{Searched, search};
use lease_core::format::{Geometry, Name, checksum};
use model::xleases::volume::{Memory, Sectors, Shape};
use model::xleases::{Behaviour, Operation, Plan, plan};
use scenarios::ProfileName;
use scenarios::conversations::Different;

/// With sectors of 4096 bytes and slots of 1 MiB. Other sizes take seconds, and are left to the tests.
const STATES: usize = 247;

/// Reports a violation, or another number of states.
pub(super) fn wrong_search() -> Option<Different> {
    let geometry = Geometry::from_sizes(4096, 1 << 20).expect("sanlock has these sizes");
    let Searched { states, violations } = search(geometry, &|volume, it| plan(volume, it, Behaviour::Safe));
    (states != STATES || !violations.is_empty()).then(|| Different {
        place: "xleases".to_owned(),
        title: "crashes within writes".to_owned(),
        command: "leaselab image crashes -Z 4096 -A 1M".to_owned(),
        profile: ProfileName::Hardened,
        expected: format!("no violation in {STATES} states"),
        found: format!("{} in {states}", violations.len()),
    })
}

/// Repeats what vdsm did for the state blkv5-2-held of `tests/data/ovirt`, and reports other offsets or bytes. The
/// checksum is that of the recorded sectors with their offsets, without sanlock's random padding.
pub(super) fn wrong_bytes() -> Option<Different> {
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
    for operation in changes.into_iter().chain([first, removed, third].map(Lookup)) {
        let Plan { writes, result } = plan(&volume, operation, Behaviour::Vdsm);
        writes.iter().for_each(|write| volume.write(write));
        slots.extend(result.ok().flatten().map(|offset| offset >> 20));
    }
    let bytes = volume.sectors.iter().flat_map(|(offset, sector)| [&offset.to_le_bytes(), &sector[..]].concat());
    let found = format!("slots {slots:?}, checksum {:08x}", checksum(&bytes.collect::<Vec<_>>()));
    different("the bytes of vdsm", RECORDED, &found)
}

/// The data of a job has up to 512 bytes. vdsm writes it 2002 sectors behind its lease, even into another slot, as the
/// recorded state f4k1-04 shows.
pub(super) fn wrong_job_data() -> Option<Different> {
    let (geometry, name) = (
        Geometry::from_sizes(4096, 1 << 20).expect("sanlock has these sizes"),
        Name::from_text("job").expect("it is short"),
    );
    let mut volume = Memory { shape: Shape { geometry, size: 0, grows: true }, sectors: Sectors::new() };
    plan(&volume, Operation::Format(name, 0), Behaviour::Vdsm).writes.iter().for_each(|write| volume.write(write));
    let last_write = |data: &[u8]| plan(&volume, Operation::Add(name, Some(data)), Behaviour::Vdsm).writes.pop();
    let found = [512, 513].map(|length| last_write(&vec![1; length]).map(|write| write.range.start));
    different("the offset of a job's data", [Some((3 << 20) + 2002 * 4096), None], found)
}

fn different<T: PartialEq + std::fmt::Debug>(title: &str, expected: T, found: T) -> Option<Different> {
    (found != expected).then(|| Different {
        place: "xleases".to_owned(),
        title: title.to_owned(),
        command: "leaselab gate".to_owned(),
        profile: ProfileName::Sanlock385,
        expected: format!("{expected:?}"),
        found: format!("{found:?}"),
    })
}
