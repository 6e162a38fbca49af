//! Imports dumped lease disks. The real sanlock has written these golden images.

use images::disk::{Disk, Holders, examine, holders};
use import::{File, Image, Imported, NotImported, import};
use lease_core::api::{EngineEvent, Mode};
use lease_core::format::{Geometry, Leader, Name};
use lease_core::numbers::{Generation, HostId, Lver, Stamp};
use model::{Event, Instant, Sink};
use scenarios::{ProfileName, Scenario, simulate};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

fn data() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data")
}

fn look(bytes: &[u8]) -> Disk {
    let mut read = |offset: u64, size: usize| {
        let start = (offset as usize).min(bytes.len());
        Ok(bytes[start..(start + size).min(bytes.len())].to_vec())
    };
    examine(bytes.len() as u64, &mut read).expect("memory can be read")
}

fn bytes_of(file: &Path) -> Vec<u8> {
    let packed = std::fs::read(file).expect("it is there");
    let mut bytes = Vec::new();
    std::io::copy(&mut lzma_rust2::XzReader::new(&packed[..], true), &mut bytes).expect("it is xz");
    bytes
}

fn golden(name: &str) -> Vec<u8> {
    bytes_of(&data().join(format!("golden/{name}.img.xz")))
}

fn import_all(files: &[File], images: &[&[u8]]) -> Result<Imported, NotImported> {
    let image = |bytes: &&[u8]| Image { name: "a.img".to_owned(), disk: look(bytes) };
    import(files, &images.iter().map(image).collect::<Vec<_>>(), &[], false)
}

fn scenario(files: &[File], images: &[&[u8]]) -> Scenario {
    let text = import_all(files, images).unwrap_or_else(|why| panic!("{why}")).text;
    Scenario::parse("image", "image.toml", &text).unwrap_or_else(|why| panic!("{why}\n{text}"))
}

/// The state in which a run begins: the first generation of each host id, and which host uses which version of which
/// resource.
#[derive(Default)]
struct Begun {
    joined: BTreeMap<u64, u64>,
    holds: BTreeSet<(usize, u64, u64, bool)>,
    ids: Vec<u64>,
}

impl Sink for Begun {
    fn event(&mut self, _: Instant, event: &Event) {
        match event {
            Event::Engine { event: EngineEvent::Joined { host_id, generation, .. }, .. } => {
                self.joined.entry(host_id.0).or_insert(generation.0);
            }
            Event::UseBegins { host, resource, lver, mode, .. } => {
                let id = self.ids[usize::from(host.0)];
                self.holds.insert((usize::from(resource.0), id, lver.0, *mode == Mode::Shared));
            }
            _ => {}
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_run_begins_in_the_state_of_each_golden_image() {
    let mut entries =
        std::fs::read_dir(data().join("golden")).expect("it is there").map(|entry| entry.expect("one").path());
    let mut files = entries.by_ref().filter(|path| path.extension().is_some_and(|it| it == "xz")).collect::<Vec<_>>();
    files.sort();
    let (mut hosts, mut held, mut shared) = (0, 0, 0);
    for file in &files {
        let bytes = bytes_of(file);
        let (disk, scenario) = (look(&bytes), scenario(&[], &[&bytes]));
        let name = file.display();
        let ids = scenario.hosts.iter().map(|host| host.host_id).collect::<Vec<_>>();
        let mut begun = Begun { ids: ids.clone(), ..Begun::default() };
        let verdict = simulate(&scenario, ProfileName::Hardened, 0, &mut begun).verdict;
        assert!(verdict.holds(), "{name}: {verdict}\n{}", scenario.text);
        for (id, lease) in disk.lockspaces.iter().flat_map(|space| &space.hosts).filter(|it| !it.1.timestamp.is_free())
        {
            assert_eq!(begun.joined[&id.0], lease.owner_generation.0, "{name}: host id {id}");
            let plan = scenario.hosts.iter().find(|host| host.host_id == id.0).expect("it is there");
            assert_eq!(
                (plan.host_name.as_str(), plan.io_timeout.low),
                (lease.owner_name.to_string().as_str(), u64::from(lease.io_timeout))
            );
            hosts += 1;
        }
        for resource in disk.resources.iter().filter(|resource| !resource.cleared) {
            let leader = &resource.leader;
            let known = scenario.resources.iter().position(|it| it.name == leader.resource_name.to_string());
            let index = known.unwrap_or_else(|| panic!("{name}: no {}", leader.resource_name));
            let holds = begun.holds.iter().filter(|it| it.0 == index).collect::<Vec<_>>();
            match holders(&disk, resource) {
                Holders::One(id, generation)
                    if disk
                        .host(&leader.space_name, id)
                        .is_some_and(|it| it.owner_generation == generation && !it.timestamp.is_free()) =>
                {
                    assert_eq!(holds, [&(index, id.0, leader.lver.0, false)], "{name}");
                    held += 1;
                }
                Holders::Shared(all) => {
                    assert_eq!(
                        holds.iter().map(|it| it.1).collect::<Vec<_>>(),
                        all.iter().map(|it| it.0.0).collect::<Vec<_>>(),
                        "{name}"
                    );
                    assert_eq!(holds.iter().map(|it| it.2).max(), Some(leader.lver.0), "{name}");
                    assert!(holds.iter().all(|it| it.3), "{name}");
                    shared += 1;
                }
                _ => {
                    assert_eq!(holds.len(), 0, "{name}");
                    assert_eq!(scenario.resources[index].version, leader.lver.0, "{name}");
                }
            }
        }
    }
    assert!(files.len() > 40 && hosts > 50 && held > 20 && shared > 1, "{}, {hosts}, {held}, {shared}", files.len());
}

/// oVirt keeps host ids and leases on separate volumes.
#[test]
fn several_images_are_one_disk() {
    let whole = golden("s512-05-res1-held-h2-g1-lver1");
    let (ids, leases) = whole.split_at(1 << 20);
    assert_eq!(scenario(&[], &[ids, leases]), scenario(&[], &[&whole]));
    let alone = scenario(&[], &[leases]);
    assert_eq!((alone.resources.len(), alone.resources[0].name.as_str()), (3, "RES1"));
    assert_eq!(alone.hosts.iter().map(|host| host.host_id).collect::<Vec<_>>(), [2]);
}

#[test]
fn an_image_tells_what_the_files_do_not() {
    let text = "lockspace LS\n1 timestamp 100\n2 timestamp 200\n".to_owned();
    let seen = File { host: "watcher".to_owned(), name: "host_status".to_owned(), text };
    let text = "<domain>\n<name>db</name>\n<lease>\n<lockspace>LS</lockspace>\n<key>RES1</key>\n</lease>\n".to_owned();
    let xml = File { host: "watcher".to_owned(), name: "dumpxml".to_owned(), text };
    let image = golden("s512-22-h2-rejoined-gen2");
    let together = scenario(&[seen, xml], &[&image]);
    let hosts = together.hosts.iter().map(|host| (host.host_name.as_str(), host.host_id, host.generation));
    assert_eq!(hosts.collect::<Vec<_>>(), [("host1", 1, 0), ("host2", 2, 1)]);
    let vm = &together.vms[0];
    assert_eq!((vm.name.as_str(), vm.on, vm.lease), ("db", 0, Some(0)));
    assert_eq!((together.resources[0].name.as_str(), together.resources[0].version), ("RES1", 10));
}

/// The logs do not say in which version node2 got the lease of db.
#[test]
fn an_image_from_after_the_incident_tells_the_versions() {
    const DB: (&str, &str) = ("6f0c1d52-3b1e-4a57-9d7f-0c5d2b9a1e01", "3c9f1b7a-52d4-4e0b-9a86-d1f0c2b3a401");
    let [space, name] = [DB.0, DB.1].map(|text| Name::from_text(text).expect("it is short"));
    let fresh = Leader::fresh(Geometry::S512A1M, space, name, 0);
    let node2 = (HostId(2), Generation(1), Stamp(7402));
    let (owner_id, owner_generation, timestamp) = node2;
    let leader = Leader { lver: Lver(9), owner_id, owner_generation, timestamp, ..fresh };
    let mut image = leader.sector().to_vec();
    image.resize(1 << 20, 0);
    let file = |host: &str| {
        let name = format!("{host}.sanlock.log");
        let text = std::fs::read_to_string(data().join("samples/incident").join(&name)).expect("it is there");
        File { host: host.to_owned(), name, text }
    };
    let scenario = scenario(&[file("node1"), file("node2")], &[&image]);
    let db = scenario.resources.iter().find(|resource| resource.name == DB.1).expect("it is there");
    // At the beginning, node1 holds version 8.
    assert_eq!((db.version, scenario.hosts.len()), (7, 2));
}

#[test]
fn what_is_no_lease_disk_or_damaged_is_refused_with_its_place() {
    let told = |bytes: &[u8]| import_all(&[], &[bytes]).expect_err("it is damaged").to_string();
    let whole = golden("s512-05-res1-held-h2-g1-lver1");
    for bytes in [&[][..], &[0; 4 << 20], b"daemon node1\n"] {
        assert_eq!(told(bytes), "a.img: expected a raw image of a lease disk, found no whole lockspace or resource");
    }
    for (length, expected) in [(1 << 19, 1 << 20), ((1 << 20) + 1024, 2 << 20)] {
        let expected = format!(
            "a.img: expected {expected} bytes or more, found {length}: the image ends inside a lockspace or resource"
        );
        assert_eq!(told(&whole[..length]), expected);
    }
    for (offset, what) in
        [(512, "host id lease"), (1 << 20, "leader of a resource"), ((1 << 20) + 3 * 512, "block of a resource")]
    {
        let mut bytes = whole.clone();
        bytes[offset + 16] ^= 1;
        let expected = format!(
            "a.img: byte {offset}: expected an intact {what}, found a damaged one (`leaselab doctor` says more)"
        );
        assert_eq!(told(&bytes), expected);
    }
}
