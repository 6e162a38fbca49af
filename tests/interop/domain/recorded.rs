//! Whole domains that oVirt has written: see `tests/data/README.md`.

use super::leaselab;
use crate::support::folder;
use serde_json::{Value, json};
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/ovirt");
const VM1: &str = "6c7e5e81-840c-5d96-aa6f-3de782017e43";

static STATES: LazyLock<Vec<Value>> = LazyLock::new(|| {
    let unpacked = lzma_rust2::XzReader::new(File::open(format!("{DATA}/domains.json.xz")).unwrap(), true);
    serde_json::from_reader(std::io::BufReader::new(unpacked)).unwrap()
});

fn state(name: &str) -> &'static Value {
    STATES.iter().find(|it| text(&it["name"]).starts_with(name)).unwrap()
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// Writes the files of a state into `d`. To save time, most zeros at their ends are left out.
fn unpack(state: &Value, here: &Path) -> PathBuf {
    for (name, file) in entries(&state["files"]) {
        let path = here.join("d").join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        let written = File::create(path).unwrap();
        for (offset, count, hex) in serde_json::from_value::<Vec<(u64, u64, String)>>(file["runs"].clone()).unwrap() {
            let bytes = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
            let bytes = bytes.collect::<Vec<_>>();
            (0..count).for_each(|number| written.write_all_at(&bytes, offset + 512 * number).unwrap());
        }
        let enough = (written.metadata().unwrap().len() + 1).next_multiple_of(8 << 20);
        written.set_len(file["size"].as_u64().unwrap().min(enough)).unwrap();
    }
    here.to_owned()
}

fn doctor(here: &Path, status: i32) -> Value {
    serde_json::from_str(&leaselab(here, "doctor d --json", status)).unwrap()
}

#[test]
#[ignore = "slow"]
fn the_doctor_reads_what_ovirt_reports() {
    let mut compared = 0;
    for state in STATES.iter() {
        let read = doctor(&unpack(state, &folder("domain-recorded")), 0);
        let mut same = |ours: &Value, theirs: &Value| {
            assert_eq!(text(ours), text(theirs), "{}", state["name"]);
            compared += 1;
        };
        let lease = |name: &str| read["resources"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap();
        if let Some(inspected) = state.get("domain_lease_inspect") {
            let info = &state["getInfo"];
            for (key, theirs) in [("TYPE", "type"), ("DESCRIPTION", "name"), ("ROLE", "role"), ("VERSION", "version")] {
                same(&read["domains"][text(&info["uuid"])][key], &info[theirs]);
            }
            same(&lease("SDM")["holders"][0][0], &inspected[1]);
        }
        if let Some(volume) = state.get("volume_lease") {
            same(&lease(&text(&volume["volume"]))["holders"][0][0], &volume["inspect"][1]);
        }
        for (uuid, volume) in entries(&state["volumes"]) {
            for (key, theirs) in
                [("IMAGE", "image"), ("PUUID", "parent"), ("GEN", "generation"), ("LEGALITY", "legality")]
            {
                same(&read["volumes"][uuid][key], &volume[theirs]);
            }
        }
        let mut by_offset = entries(&state["volume_leases"]).collect::<Vec<_>>();
        by_offset.sort_by_key(|(_, offset)| offset.as_u64());
        for (number, (uuid, offset)) in (1..).zip(by_offset) {
            same(&lease(uuid)["offset"], offset);
            same(&lease(uuid)["purpose"], &json!(format!("a volume of disk vm1_Disk{number}, generation 0")));
        }
        let blocks = &read["hosted_engines"]["d/hosted-engine.metadata"]["hosts"];
        for (index, (_, view)) in entries(&state["agent_view"]).filter(|(id, _)| *id != "0").enumerate() {
            for key in ["host_id", "hostname", "score", "engine_status", "maintenance", "stopped"] {
                same(&blocks[index][key], &view[key.replace('_', "-")]);
            }
            same(&blocks[index]["timestamp"], &view["host-ts"]);
        }
    }
    assert_eq!(compared, 226);
}

#[test]
fn the_doctor_finds_changed_metadata() {
    let meta = "images/409e2087-a688-51db-a3a6-e83c5a265bf0/aefb55ad-9b8a-5dad-9b23-d9b22a89429e.meta";
    for (name, file, old, new, status, kinds) in [
        ("he-4", "hosted-engine.metadata", "maintenance=0", &b"maintenance=1"[..], 0, &["hosted-maintenance"][..]),
        ("he-4", "hosted-engine.metadata", "|3400|", b"|3401|", 1, &["hosted-damaged"]),
        ("he-4", "hosted-engine.metadata", "Tue", b"T\xffe", 1, &["hosted-unreadable"]),
        ("domv5-2", "dom_md/metadata", "Master", b"Regular", 1, &["domain-metadata"]),
        ("domv5-2", "dom_md/metadata", "\n", b"\r\n", 0, &[]),
        ("domv5-2", meta, "=LEGAL", b"=ILLEGAL", 0, &["volume-illegal"]),
    ] {
        let here = unpack(state(name), &folder("domain-changed"));
        let mut bytes = std::fs::read(here.join("d").join(file)).unwrap();
        let at = bytes.windows(old.len()).position(|it| it == old.as_bytes()).unwrap();
        bytes.splice(at..at + old.len(), new.iter().copied());
        std::fs::write(here.join("d").join(file), bytes).unwrap();
        let read = doctor(&here, status);
        let found = read["findings"].as_array().unwrap().iter().map(|it| text(&it["kind"]));
        // No disk shows the release of its hosts.
        assert_eq!(found.filter(|kind| *kind != "weak-points-unknown").collect::<Vec<_>>(), kinds);
    }
}

/// Compares a part of a file in `new` with that in `d`. A request record ends with four random bytes.
fn same_bytes(here: &Path, state: &Value, file: &str, from: u64) {
    let [ours, real] = ["new", "d"].map(|domain| File::open(here.join(domain).join(file)).unwrap());
    assert_eq!(ours.metadata().unwrap().len(), state["files"][file]["size"], "{file}");
    let length = real.metadata().unwrap().len() - from;
    let [ours, real] = [ours, real].map(|file| {
        let mut bytes = vec![0; length as usize];
        file.read_exact_at(&mut bytes, from).unwrap();
        bytes.chunks_mut(512).filter(|it| it.starts_with(b"\x11\x20\x29\x08")).for_each(|it| it[20..24].fill(0));
        bytes
    });
    assert!(ours == real, "{} {file}", state["name"]);
}

#[test]
#[ignore = "slow"]
fn block_domains_and_older_versions_have_the_recorded_bytes() {
    for version in [4, 5] {
        let [created, held] = [1, 2].map(|step| state(&format!("blkv{version}-{step}")));
        let make = format!("image domain new --block --format {version} --uuid {}", text(&held["getInfo"]["uuid"]));
        let here = &unpack(created, &folder("domain-bytes"));
        leaselab(here, &format!("{make} --time {}", doctor(here, 0)["vm_lease_indices"][0]["written"]), 0);
        entries(&created["files"]).for_each(|(file, _)| same_bytes(here, created, file, 0));

        let here = &unpack(held, &folder("domain-bytes"));
        let read = doctor(here, 0);
        let [first, second] = [1, 2].map(|index| text(&read["resources"][index]["name"]));
        let [image, time] = ["IMAGE", "CTIME"].map(|key| text(&read["volumes"][&first][key]));
        leaselab(
            here,
            &format!("{make} --time {time} --disk vm1_Disk1:{image}:{first} --disk vm1_Disk2:{image}:{second}"),
            0,
        );
        same_bytes(here, held, "metadata", 0);
        // The first volume's lease is held.
        same_bytes(here, held, "leases", held["volume_leases"][second].as_u64().unwrap());
    }
    let (created, names) = (state("domv3-1"), "--description data3 --remote-path nfs1.example.com:/export/d3");
    let here = &unpack(created, &folder("domain-bytes"));
    leaselab(here, &format!("image domain new --format 3 --uuid {} {names}", text(&created["getInfo"]["uuid"])), 0);
    // Two hosts have joined the recorded one.
    entries(&created["files"])
        .for_each(|(file, _)| same_bytes(here, created, file, 1024 * u64::from(file.ends_with("ids"))));
    assert!(!here.join("new/dom_md/xleases").exists());
}

#[test]
#[ignore = "slow"]
fn an_imported_pool_runs_with_the_owners_of_its_disks() {
    for (states, hosted) in [(&["domv5-2"][..], false), (&["blkv4-2"], false), (&["domv5-2", "he-1"], true)] {
        let here = &folder("domain-import");
        states.iter().for_each(|name| drop(unpack(state(name), here)));
        leaselab(here, "scenario import d -o s.toml", 0);
        let scenario = std::fs::read_to_string(here.join("s.toml")).unwrap();
        assert!(scenario.contains("[pool]") && scenario.contains("[hosted_engine]") == hosted, "{scenario}");
        leaselab(here, "simulate s.toml --seed 0 --trace t", 0);
        let first = scenario.split('"').nth(1).unwrap();
        let status = leaselab(here, &format!("status t --host {first} --at 400"), 0);
        for lease in doctor(here, 0)["resources"].as_array().unwrap() {
            let held = status.lines().find(|line| line.contains(&format!(":{}:", text(&lease["name"]))));
            let version = held.and_then(|line| line.rsplit(':').next()?.split(' ').next()?.parse().ok());
            assert_eq!(version, lease["version"].as_u64().filter(|_| lease["holders"][0][0] == 1), "{lease} {status}");
        }
        assert!(!leaselab(here, "scenario import d --anonymise", 0).contains(VM1));
    }
}

#[test]
fn the_leases_of_libvirts_definitions_are_read() {
    for (file, key) in [("domain", VM1), ("dumpxml-qemu", VM1), ("dumpxml-test", VM1), ("lease-volume", "aefb55ad")] {
        let scenario = leaselab(Path::new(DATA), &format!("scenario import {file}.xml"), 0);
        assert!(scenario.contains(key) && scenario.contains("11111111-aaaa-4000-8000-000000000055"), "{scenario}");
    }
}
