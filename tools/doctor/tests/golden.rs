//! Tests the doctor with images that the real sanlock has written, with damaged images, and with contradictory disks.

use crate::depth::depth;
use doctor::{Disk, Finding, Weight, examine, findings, words};
use lease_core::format::{DeltaLease, Geometry, HostBlock, Leader, Name, init};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Stamp};
use scenarios::{RandomStream, Range};
use std::io::Read as _;
use std::path::Path;
use std::sync::LazyLock;

fn look(bytes: &[u8]) -> Disk {
    let mut read = |offset: u64, size: usize| {
        let start = (offset as usize).min(bytes.len());
        Ok(bytes[start..(start + size).min(bytes.len())].to_vec())
    };
    examine(bytes.len() as u64, &mut read).expect("memory can be read")
}

/// The name and the bytes of each image, and the output of `sanlock direct dump` for it.
static GOLDEN: LazyLock<Vec<(String, Vec<u8>, String)>> = LazyLock::new(unpack_images);

fn unpack_images() -> Vec<(String, Vec<u8>, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/golden");
    let manifest = std::fs::read_to_string(folder.join("manifest.json")).expect("is there");
    let manifest: serde_json::Value = serde_json::from_str(&manifest).expect("is JSON");
    let text = |value: &serde_json::Value| value.as_str().expect("a text").to_owned();
    let image = |image: &serde_json::Value| {
        let packed = std::fs::read(folder.join(text(&image["file"]))).expect("is there");
        let mut bytes = Vec::new();
        lzma_rust2::XzReader::new(&packed[..], true).read_to_end(&mut bytes).expect("is xz");
        (text(&image["name"]), bytes, text(&image["expect"][0]["stdout"]))
    };
    manifest["images"].as_array().expect("a list").iter().map(image).collect()
}

#[test]
#[ignore = "slow"]
fn it_agrees_with_sanlock_on_every_image() {
    let (mut hosts, mut resources) = (0, 0);
    for (name, bytes, dump) in GOLDEN.iter() {
        let disk = look(bytes);
        let report = words::report(&disk, findings(&disk));
        // The fields are: offset, lockspace, resource or host name, timestamp, owner, generation. For a resource, the
        // version follows.
        for line in dump.lines().skip(1) {
            let fields = line.split_whitespace().collect::<Vec<_>>();
            let [offset, lockspace, what, stamp, owner, generation, more @ ..] = &fields[..] else { continue };
            if *what == "rindex_header" {
                continue;
            }
            let number = |text: &str| text.parse::<u64>().unwrap_or_else(|_| panic!("{name}: {line}"));
            match more {
                [] => {
                    let host =
                        report.hosts.iter().find(|host| host.lockspace == *lockspace && host.host_id == number(owner));
                    let host = host.unwrap_or_else(|| panic!("{name}: {line}"));
                    assert_eq!(
                        (host.generation, host.left),
                        (number(generation), number(stamp) == 0),
                        "{name}: {line}"
                    );
                    assert!(host.name.starts_with(what) || what.starts_with(&host.name), "{name}: {line}");
                    hosts += 1;
                }
                [version, ..] => {
                    let found = disk.resources.iter().find(|it| it.offset == number(offset)).expect("it is there");
                    let leader = &found.leader;
                    let (id, life) = (leader.owner_id.0, leader.owner_generation.0);
                    let told = (id, life, leader.timestamp.0, leader.lver.0);
                    assert_eq!(
                        told,
                        (number(owner), number(generation), number(stamp), number(version)),
                        "{name}: {line}"
                    );
                    resources += 1;
                }
            }
        }
        let wrong = report.findings.iter().filter(|finding| finding.weight == Weight::Wrong).collect::<Vec<_>>();
        assert!(wrong.is_empty(), "{name} is healthy: {wrong:?}");
    }
    assert!(hosts > 40 && resources > 60, "{hosts} hosts, {resources} resources");
}

#[test]
fn who_holds_what_is_what_was_done() {
    let states = |wanted: &str| {
        let (_, bytes, _) = GOLDEN.iter().find(|(name, ..)| name == wanted).expect("it is there");
        let disk = look(bytes);
        words::report(&disk, Vec::new())
            .resources
            .into_iter()
            .map(|it| (it.name, it.state, it.holders))
            .collect::<Vec<_>>()
    };
    let held = states("s512-05-res1-held-h2-g1-lver1");
    assert_eq!(held[0], ("RES1".to_owned(), "held", vec![(2, 1)]));
    assert_eq!(held[1].1, "never used");
    assert_eq!(states("s512-06-res1-released")[0].1, "free");
    assert_eq!(states("s512-08-res2-shared-h1-h3")[1], ("RES2".to_owned(), "shared", vec![(1, 1), (3, 1)]));
}

/// Returns the places of all records in use: their offsets, and how many bytes their checksums cover.
fn records_in_use(disk: &Disk) -> Vec<(u64, u64)> {
    let geometry = disk.geometry.expect("it has leases");
    let mut places = Vec::new();
    for space in &disk.lockspaces {
        places.extend(space.hosts.iter().map(|(id, _)| (space.offset + geometry.delta_offset(*id), 172)));
    }
    for resource in disk.resources.iter().filter(|it| it.leader.lver.0 > 0 && !it.cleared) {
        places.push((resource.offset, 172));
        places.extend(resource.blocks.iter().map(|(id, _)| (resource.offset + geometry.block_offset(*id), 52)));
    }
    places
}

#[test]
#[ignore = "slow"]
fn no_damage_to_a_record_in_use_goes_unnamed() {
    let images = GOLDEN.iter().map(|(name, bytes, _)| (name, look(bytes), bytes)).collect::<Vec<_>>();
    let images = images.iter().filter(|(_, disk, _)| !records_in_use(disk).is_empty()).collect::<Vec<_>>();
    let mut dice = RandomStream::new(17, "damage");
    for round in 0..depth(100, 1_000) {
        let (name, healthy, bytes) = images[dice.below(images.len() as u64) as usize];
        let places = records_in_use(healthy);
        let (offset, length) = places[dice.below(places.len() as u64) as usize];
        let at = (offset + dice.below(length)) as usize;
        let mut bytes = bytes.to_vec();
        bytes[at] ^= 1 << dice.below(8);
        let found = findings(&look(&bytes));
        let named = found.iter().any(|finding| finding.kind.starts_with("damaged") && finding.weight == Weight::Wrong);
        assert!(named, "round {round}: {name}, byte {at} ({} in its record): {found:?}", at as u64 - offset);
    }
    // The doctor must read a disk to its end, even if many records are damaged.
    for _ in 0..depth(20, 200) {
        let (_, _, bytes) = images[dice.below(images.len() as u64) as usize];
        let mut bytes = bytes.to_vec();
        for _ in 0..dice.within(Range::new(1, 40)) {
            let (at, length) = (dice.below(bytes.len() as u64) as usize, dice.below(700) as usize);
            let end = (at + length).min(bytes.len());
            bytes[at..end].fill(dice.below(256) as u8);
        }
        let disk = look(&bytes);
        let _ = words::leases(&disk) + &words::list(&findings(&disk));
    }
}

/// A disk with one lockspace and some resources, to which a test can write contradictory records.
struct Made(Vec<u8>);

const GEOMETRY: Geometry = Geometry::S512A1M;

impl Made {
    fn new(resources: &[(&str, u64)]) -> Made {
        let mut made = Made(vec![0; 8 << 20]);
        let space = Name::from_text("LS").expect("short");
        let (area, first) = init::lockspace(GEOMETRY, space, 10);
        made.runs(0, &area);
        made.put(0, &first);
        for (name, num_hosts) in resources {
            let offset =
                made.0.chunks(1 << 20).position(|area| area.iter().all(|byte| *byte == 0)).expect("there is room")
                    << 20;
            made.runs(offset, &init::resource(GEOMETRY, space, Name::from_text(name).expect("short"), *num_hosts));
        }
        made
    }

    fn runs(&mut self, mut offset: usize, runs: &[(u32, std::sync::Arc<[u8]>)]) {
        for (count, bytes) in runs {
            for _ in 0..*count {
                self.put(offset, bytes);
                offset += 512;
            }
        }
    }

    fn put(&mut self, offset: usize, bytes: &[u8]) {
        self.0[offset..offset + 512].fill(0);
        self.0[offset..offset + bytes.len()].copy_from_slice(bytes);
    }

    fn host(&mut self, id: u64, name: &str, generation: u64, io_timeout: u16) {
        let space = Name::from_text("LS").expect("short");
        let lease = DeltaLease {
            owner_id: HostId(id),
            owner_generation: Generation(generation),
            owner_name: Name::from_text(name).expect("short"),
            timestamp: Stamp(100),
            ..DeltaLease::fresh(GEOMETRY, space, io_timeout)
        };
        let bytes = lease.sector(&lease_core::format::Bitmap::EMPTY);
        self.put((id as usize - 1) * 512, &bytes);
    }

    fn leader(&mut self, area: usize, change: impl FnOnce(&mut Leader)) {
        let (_, mut leader) = Leader::peek(&self.0[area << 20..]);
        change(&mut leader);
        self.put(area << 20, &leader.sector());
    }

    fn block(&mut self, area: usize, id: u64, block: HostBlock) {
        self.put((area << 20) + (id as usize + 1) * 512, &block.sector());
    }

    fn found(&self) -> Vec<Finding> {
        findings(&look(&self.0))
    }

    fn names(&self, kind: &str) -> bool {
        self.found().iter().any(|finding| finding.kind == kind)
    }
}

#[test]
fn contradictions_are_named() {
    let owned = |id: u64, generation: u64| {
        move |leader: &mut Leader| {
            (leader.owner_id, leader.owner_generation) = (HostId(id), Generation(generation));
            (leader.lver, leader.timestamp) = (Lver(3), Stamp(50));
        }
    };
    let block =
        |lver: u64| HostBlock { mbal: Mbal(1), bal: Mbal(1), inp: HostId(1), lver: Lver(lver), ..HostBlock::default() };
    let mut made = Made::new(&[("R1", 0)]);
    made.host(1, "one", 2, 10);
    assert!(made.found().is_empty(), "{:?}", made.found());

    made.leader(1, owned(1, 1));
    assert!(made.names("owner-is-over"));
    made.leader(1, owned(7, 1));
    assert!(made.names("owner-never-joined"));

    made.leader(1, owned(1, 2));
    made.block(1, 1, block(5));
    assert!(made.names("block-ahead") && made.found()[0].weight == Weight::Wrong);
    let shared = lease_core::format::ModeBlock { flags: 1, generation: Generation(1) };
    made.block(1, 1, HostBlock { mode: shared, ..block(3) });
    assert!(made.names("shared-mark-of-the-dead"));

    made.host(2, "one", 1, 10);
    assert!(made.names("one-name-twice"));
    made.host(2, "two", 1, 20);
    assert!(made.names("mixed-io-timeouts") && !made.names("one-name-twice"));

    for num_hosts in [0, 2_001] {
        let mut made = Made::new(&[("R1", 0)]);
        made.leader(1, |leader| leader.num_hosts = num_hosts);
        assert!(made.names("bad-num-hosts"), "{num_hosts}");
    }
    assert!(Made::new(&[("R1", 0), ("R2", 0), ("R1", 0)]).names("one-resource-twice"));
}

#[test]
fn a_daemon_says_who_is_late() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../tests/data/samples/incident/node2.host_status-D.node1-silent");
    let text = std::fs::read_to_string(file).expect("it is there");
    let seen = doctor::status::host_status(&text).expect("it is well-formed");
    let late = doctor::status::late(&seen, 60);
    assert!(late.iter().any(|finding| finding.place.contains("node1")), "{late:?}");
    assert!(late.iter().all(|finding| !finding.place.contains("node2")), "{late:?}");
}

#[test]
fn locks_of_volume_groups_are_explained() {
    let mut made = Made(vec![0; 8 << 20]);
    let space = Name::from_text("lvm_vg0").expect("short");
    let (area, first) = init::lockspace(GEOMETRY, space, 10);
    made.runs(0, &area);
    made.put(0, &first);
    const VOLUME: &str = "aBcDeF-0001-0002-0003-0004-0005-ghIjKl";
    for (slot, name) in (1..).zip(["GLLK", "VGLK", VOLUME, "#unused", "#unused"]) {
        made.runs(slot << 20, &init::resource(GEOMETRY, space, Name::from_text(name).expect("short"), 0));
    }
    let disk = look(&made.0);
    assert_eq!(findings(&disk), [], "slots that no logical volume uses are no leases");
    let told = words::leases(&disk);
    for line in [
        "Resource lvm_vg0:GLLK (lvmlockd's global lock, for all volume groups) was never used",
        "Resource lvm_vg0:VGLK (lvmlockd's lock of volume group vg0) was never used",
        &format!(
            "Resource lvm_vg0:{VOLUME} (lvmlockd's lock of the logical volume with this UUID in vg0) was never used"
        ),
    ] {
        assert!(told.lines().any(|found| found == line), "{line}: {told}");
    }
    assert!(!told.contains("#unused"), "{told}");
}
