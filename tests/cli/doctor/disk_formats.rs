//! Tests the commands that read lease disks, dumps and leader records with what sanlock 3.8.5 to 5.1.1 write, and with
//! formats that no release has yet. `tests/data/README.md` says where the files come from. All changes to them are
//! model-written.

use crate::support::{folder, leaselab_in, printed, read, root, unwrapped};
use doctor::{Disk, Weight, findings, words};
use lease_core::format::checksum;
use proptest::prelude::*;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const MIB: usize = 1 << 20;
const RELEASES: [&str; 3] = ["3.8.5", "3.9.5", "5.1.1"];
/// The offsets of fields in a delta lease and in a leader.
const VERSION: usize = 4;
const FLAGS: usize = 8;
const UNUSED: usize = 160;
/// Words that call something damaged, or belong to advice that writes.
const HARMFUL: [&str; 9] = [
    "damaged",
    "anew",
    "direct init",
    "clear the",
    "rebuild",
    "format-xleases",
    "lockopt",
    "set_host",
    "take the lease",
];

fn data(name: &str) -> PathBuf {
    root().join("tests/data").join(name)
}

/// Returns the bytes of an image in `tests/data/releases`.
fn image(name: &str) -> Vec<u8> {
    unpacked(&format!("releases/{name}.img.xz"))
}

fn unpacked(name: &str) -> Vec<u8> {
    let (packed, mut bytes) = (std::fs::read(data(name)).expect("it is there"), Vec::new());
    lzma_rust2::XzReader::new(&packed[..], true).read_to_end(&mut bytes).expect("it is xz");
    bytes
}

/// Changes a field of the record at an offset, and gives the record a right checksum.
fn change(bytes: &mut [u8], record: usize, field: usize, value: &[u8]) {
    let record = &mut bytes[record..];
    record[field..][..value.len()].copy_from_slice(value);
    let sum = checksum(&record[..168]);
    record[168..172].copy_from_slice(&sum.to_le_bytes());
}

fn look(bytes: &[u8]) -> Disk {
    let mut read = |offset: u64, size: usize| {
        let start = (offset as usize).min(bytes.len());
        Ok(bytes[start..(start + size).min(bytes.len())].to_vec())
    };
    doctor::examine(bytes.len() as u64, &mut read).expect("memory can be read")
}

/// Runs a command, checks its exit status and parts of its output, and returns the output in one line.
#[track_caller]
fn answer(folder: &Path, command: &str, status: i32, parts: &[&str]) -> String {
    let output = leaselab_in(folder, command);
    let text = unwrapped(&printed(&output));
    assert_eq!(output.status.code(), Some(status), "{command}: {text}");
    assert!(parts.iter().all(|part| text.contains(part)), "{command}: expected {parts:?} in {text}");
    text
}

/// Does the same for `doctor` with a file of these bytes, in a folder with this name.
#[track_caller]
fn doctor(test: &str, bytes: impl AsRef<[u8]>, status: i32, parts: &[&str]) -> String {
    answer(&folder_with(test, bytes), "doctor file", status, parts)
}

fn folder_with(test: &str, bytes: impl AsRef<[u8]>) -> PathBuf {
    let folder = folder(&format!("operators-disks-{test}"));
    std::fs::write(folder.join("file"), bytes).expect("it can be written");
    folder
}

#[track_caller]
fn assert_harmless(text: &str) {
    assert!(!HARMFUL.iter().any(|word| text.contains(word)), "{text}");
}

#[test]
fn a1_a2_fresh_areas_of_sanlock_5_are_healthy() {
    let here = data("operators");
    let parts = ["Nothing is wrong", "was never used", "format 7.0"];
    assert_harmless(&answer(&here, "doctor a1-healthy-lease-5.1.1.img.xz", 0, &parts));
    assert_harmless(&answer(&here, "doctor a2-healthy-lockspace-5.1.1.img.xz", 0, &["Nothing is wrong", "format 5.0"]));
}

#[test]
fn a5_a_dump_with_flags_keeps_its_hosts() {
    answer(
        &data("operators"),
        "doctor a5-dump-with-flags.txt",
        0,
        &["node2 has joined (generation 4)", "LS:vm1 is free"],
    );
}

#[test]
#[ignore = "slow"]
fn c3_two_global_locks_are_found() {
    let parts = ["volume groups vg1 and vg2", "lvmlockctl --gl-disable"];
    answer(&data("operators"), "doctor c3-vg1-lvmlock.xz c3-vg2-lvmlock.xz", 1, &parts);
    let mut second = unpacked("operators/c3-vg2-lvmlock.xz");
    let global = look(&second).resources[0].offset as usize;
    change(&mut second, global, 104, b"_GLLK_disabled");
    answer(&folder_with("c3", &second), "doctor file ROOT/tests/data/operators/c3-vg1-lvmlock.xz", 0, &["disabled"]);
}

#[test]
#[ignore = "slow"]
fn users_of_lvm_get_its_words() {
    let mut bytes = unpacked("operators/c3-vg1-lvmlock.xz");
    let group_lock = look(&bytes).resources[1].offset as usize;
    bytes[group_lock + 152] ^= 1;
    bytes[512 + 152] ^= 1;
    let parts = [
        "the lock of volume group vg1",
        "--lockopt repair",
        "no host uses it",
        "2 of volume group vg1",
        "lvmlocal.conf",
    ];
    doctor("lvm", bytes, 1, &parts);
}

#[test]
fn e6_a_printed_leader_is_read() {
    answer(
        &data("operators"),
        "doctor e6-read-leader.txt",
        0,
        &["LS:vm1 is held by host id 2 (generation 1, version 1)"],
    );
    let text = read(&data("operators/e6-read-leader.txt"));
    let pasted = text.lines().map(|line| format!("> {line}\r\n")).collect::<String>();
    for (text, status, part) in [
        (format!("# sanlock direct read_leader -r LS:vm1:/x:0\n{pasted}\nbest regards\n"), 0, "is held by"),
        (text.replace("\ntimestamp 1339", "\ntimestamp 0"), 0, "has no exclusive owner"),
        (text.replace("done 0", "done -227"), 3, "failed with -227"),
        (text.replace("read_leader done 0\n", ""), 3, "not complete"),
        (text.replace("owner_id 2\n", ""), 3, "not complete"),
        (text.replace("0x60004", "0x80000").replace("done 0", "done -224"), 3, "unknown format 8.0"),
        (text.replace("lver 1\n", "lver 1\nepoch 7\n"), 3, "\"epoch 7\""),
        ("read_leader done -2\nmagic 0x0\nversion 0x0\n".to_owned(), 3, "failed with -2"),
    ] {
        assert_harmless(&doctor("e6", text, status, &[part]));
    }
    let damaged = doctor("e6", text.replace("done 0", "done -229"), 1, &["wrong checksum"]);
    assert!(!damaged.contains("direct init") && !damaged.contains("is held"), "{damaged}");
}

#[test]
#[ignore = "slow"]
fn each_release_is_healthy_until_one_sector_is_damaged() {
    for release in RELEASES {
        for state in ["fresh", "used"] {
            let healthy = image(&format!("{release}-{state}"));
            doctor("releases", &healthy, 0, &["Nothing is wrong"]);
            // A host id, a leader and a block, each in a field that its checksum covers.
            for (at, kind) in [
                (512 + 152, "damaged-host-id-lease"),
                (MIB + VERSION + 2, "damaged-leader"),
                (MIB + 3 * 512, "damaged-block"),
            ] {
                let mut bytes = healthy.clone();
                bytes[at] ^= 1;
                let found = findings(&look(&bytes));
                let kinds = found.iter().filter(|finding| finding.weight != Weight::Note).map(|finding| finding.kind);
                assert_eq!(kinds.collect::<Vec<_>>(), [kind], "{release} {state}: {found:?}");
            }
        }
        for ending in ["img.xz", "dump", "dump-f2", "read_leader"] {
            let parts = ["Nothing is wrong", "LS:vm1 is held by node2 (host id 2)"];
            answer(&data("releases"), &format!("doctor {release}-used.{ending}"), 0, &parts);
        }
    }
}

#[test]
fn show_and_import_read_each_release() {
    for release in RELEASES {
        let here = folder_with("show", image(&format!("{release}-used")));
        for (flag, ending) in [("", "dump"), ("-f 2", "dump-f2")] {
            let shown = printed(&leaselab_in(&here, &format!("image show file {flag}")));
            assert_eq!(shown, read(&data(&format!("releases/{release}-used.{ending}"))));
        }
        answer(&here, "scenario import --from-image file", 0, &["vm1", "node2"]);
    }
}

#[test]
fn a_half_upgraded_cluster_is_named() {
    let parts =
        ["half upgraded", "format 7.0", "create_old_paxos_disk_version = 6.4", "create_old_delta_disk_version = 3.4"];
    // Only the refusal of an old sanlock proves that a host still runs one.
    assert_harmless(&answer(&data("releases"), "doctor half-upgraded.img.xz", 3, &parts));
    assert_harmless(&answer(&data("releases"), "doctor half-upgraded.read_leader", 1, &parts));
}

#[test]
fn leases_without_a_timeout_stay_until_their_host_is_declared_dead() {
    let mut bytes = image("5.1.1-no-timeout");
    let parts = ["do not expire", "vm1 is held by node2"];
    doctor("no-timeout", &bytes, 0, &parts);
    answer(&data("releases"), "doctor 5.1.1-no-timeout.dump", 0, &parts);
    answer(
        &folder_with("no-timeout", &bytes),
        "scenario import --from-image file",
        0,
        &["name = \"LS\" timeout = false"],
    );
    let silent = |bytes: &[u8]| words::list(&doctor::findings::silent(&look(bytes), &look(bytes), 3));
    let text = silent(&bytes);
    assert!(text.contains("Only after it is switched off or fenced") && !text.contains("Others can take"), "{text}");

    change(&mut bytes, 512, FLAGS, &[0x16]);
    change(&mut bytes, 512, UNUSED, &(3u64 << 16 | 1).to_le_bytes());
    let parts = ["node2 was declared dead", "vm1 is free", "host id 3 has declared its generation 1 dead"];
    doctor("no-timeout", &bytes, 0, &parts);
    assert_eq!(silent(&bytes), "Nothing is wrong.\n");
    let dump = read(&data("releases/5.1.1-no-timeout.dump"));
    doctor("no-timeout", dump.replace("0x00000012", "0x00000016"), 0, &parts[..2]);
    // Format 4.0 has these flags, too.
    change(&mut bytes, 512, VERSION, &0x4_0000u32.to_le_bytes());
    doctor("no-timeout", &bytes, 0, &parts);
}

#[test]
fn unknown_formats_are_named_by_each_command() {
    for (record, field, value, named) in [
        (512, VERSION, 0x6_0000u32, "unknown format 6.0"),
        (512, FLAGS, 0x110, "unknown flags 0x100"),
        (MIB, VERSION, 0x7_0001, "unknown format 7.1"),
        (MIB, FLAGS, 0x12, "unknown flags 0x2"),
        (MIB, FLAGS, 0x20, "unknown sizes"),
        (MIB, UNUSED, 1, "unknown value"),
    ] {
        let mut bytes = image("5.1.1-used");
        change(&mut bytes, record, field, &value.to_le_bytes());
        let here = folder_with("unknown", bytes);
        for command in ["doctor file", "image show file", "scenario import --from-image file"] {
            let text = answer(&here, command, 3, &[named, &format!("byte {record}")]);
            assert_harmless(&text);
            assert!(!text.contains("Nothing is wrong"), "{text}");
        }
    }
}

#[test]
fn xleases_works_with_new_leases_and_leaves_unknown_ones() {
    let here = folder("operators-disks-xleases");
    answer(&here, "image domain d --uuid 11111111-aaaa-4000-8000-000000000055 --vm web", 0, &[]);
    let file = here.join("d/dom_md/xleases");
    let edit = |edit: &dyn Fn(&mut [u8])| {
        let mut bytes = std::fs::read(&file).expect("it is there");
        edit(&mut bytes);
        std::fs::write(&file, &bytes).expect("it can be written");
        bytes
    };
    edit(&|bytes| change(bytes, 3 * MIB, VERSION, &0x7_0000u32.to_le_bytes()));
    assert_harmless(&answer(&here, "doctor d", 3, &["half upgraded", "VM lease web was never used"]));
    answer(&here, "image xleases add d/dom_md/xleases db", 0, &["4194304"]);
    answer(&here, "image xleases rebuild d/dom_md/xleases", 0, &[]);
    answer(&here, "scenario import d", 0, &["web"]);

    let refuses = |before: Vec<u8>, named: &str| {
        for operation in
            ["add d/dom_md/xleases mail", "remove d/dom_md/xleases web --as-vdsm", "rebuild d/dom_md/xleases"]
        {
            answer(&here, &format!("image xleases {operation}"), 3, &[named]);
        }
        assert!(std::fs::read(&file).expect("it is there") == before, "the volume has changed");
        assert_harmless(&answer(&here, "doctor d", 3, &[named]));
    };
    refuses(edit(&|bytes| change(bytes, 3 * MIB, VERSION, &0x8_0000u32.to_le_bytes())), "unknown format 8.0");
    answer(&here, "image show d", 3, &["unknown format 8.0"]);
    // The last digit of the index's version.
    refuses(edit(&|bytes| bytes[MIB + 8] = b'2'), "unknown version");
}

#[test]
fn the_old_lease_of_a_volume_is_no_fault_unless_both_are_held() {
    let line = |slot: usize, name: &str, owner: u8| {
        format!("{:08} domain {name} {:010} {owner:04} 0001 1\n", slot * MIB, u32::from(owner) * 100)
    };
    let dump = |first, second| line(1, "SDM", 0) + &line(101, "vol", first) + &line(102, "vol", second);
    assert_harmless(&doctor("old-lease", dump(0, 2), 0, &["vdsm leaves the lease of a deleted volume behind"]));
    assert_harmless(&doctor("old-lease", dump(1, 2), 1, &["held at both"]));
    let uuid = "11111111-aaaa-4000-8000-000000000055";
    let part = (line(101, uuid, 0) + &line(102, uuid, 2)).replace("domain", uuid);
    assert_harmless(&doctor("old-lease", part, 0, &["Nothing needs to be done"]));
    doctor("old-lease", line(101, "vm", 0) + &line(102, "vm", 0), 1, &["do not exclude each other"]);
}

#[test]
fn a_missing_host_line_proves_nothing() {
    let dump = read(&data("releases/5.1.1-used.dump"));
    let without = dump.lines().filter(|line| !line.contains("node2")).map(|line| format!("{line}\n"));
    assert_harmless(&doctor("missing", without.collect::<String>(), 3, &["which the dump does not list"]));
    assert_harmless(&doctor("missing", dump.replace(" 0002 0001 0x", " caw 0002 0001 0x"), 3, &["unknown columns"]));
}

#[test]
fn compare_and_write_and_a_lower_generation_are_named() {
    let mut bytes = image("5.1.1-used");
    change(&mut bytes, 512, FLAGS, &[0x18]);
    change(&mut bytes, MIB, FLAGS, &[0x18]);
    doctor("caw", &bytes, 0, &["COMPARE AND WRITE", "vm1 is held by node2"]);
    // The generation of the owner.
    change(&mut bytes, MIB, 40, &[5]);
    assert_harmless(&doctor("caw", &bytes, 3, &["gone back to generation 1"]));
}

/// The lockspace and the first resource of each release.
static USED: LazyLock<[Vec<u8>; 3]> =
    LazyLock::new(|| RELEASES.map(|release| image(&format!("{release}-used"))[..2 * MIB].to_vec()));

/// Returns the offset of a field that a later release may change, and its new bytes.
fn new_field() -> impl Strategy<Value = (usize, u32)> {
    let version = (0..10u32, 0..6u32).prop_map(|(major, minor)| major << 16 | minor);
    prop_oneof![
        (Just(VERSION), prop_oneof![version, any::<u32>()]),
        (Just(FLAGS), prop_oneof![0..0x200u32, any::<u32>()]),
        (prop_oneof![Just(UNUSED), Just(UNUSED + 4), 200..252usize], any::<u32>()),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn no_record_with_a_right_checksum_is_damaged(
        release in 0..3usize,
        // Which records change: the first host id, the owner's, all of them, or the leader.
        changes in prop::collection::vec((0..4usize, new_field()), 1..4),
    ) {
        let mut bytes = USED[release].clone();
        for (records, (field, value)) in changes {
            for sector in [0..1, 1..2, 0..2000, 2048..2049][records].clone() {
                change(&mut bytes, sector * 512, field, &value.to_le_bytes());
            }
        }
        let disk = look(&bytes);
        let found = findings(&disk);
        assert_harmless(&(words::leases(&disk) + &words::list(&found)));
        let is_unknown = bytes.chunks(512).any(|sector| images::format::unknown(sector).is_some());
        prop_assert!(words::status(&found) == 3 || words::status(&found) == 0 && !is_unknown, "{found:?}");
    }

    #[test]
    fn no_unknown_column_or_field_is_damage_or_an_all_clear(
        release in 0..3usize,
        ending in prop::sample::select(&["dump", "dump-f2", "read_leader"][..]),
        title in "new_[a-z]{1,8}",
        value in "[0-9]{1,4}|0x[0-9a-f]{8}|[a-z]{1,8}|[a-z]{3}=[0-9]",
        position in 1..8usize,
    ) {
        let text = read(&data(&format!("releases/{}-used.{ending}", RELEASES[release])));
        let lines = text.lines().enumerate().map(|(number, line)| match ending {
            "read_leader" if number == position => format!("{line}\n{title} {value}\n"),
            "read_leader" => format!("{line}\n"),
            _ => {
                // The new column is the last one in half of the cases.
                let mut words = line.split_whitespace().collect::<Vec<_>>();
                let at = if position > 3 { words.len() } else { 2 * position };
                words.insert(at, if number == 0 { &title } else { &value });
                words.join(" ") + "\n"
            }
        });
        let file = folder_with("columns", lines.collect::<String>()).join("file");
        let disk = doctor::disks::read(&[file], &mut |_| {}).expect("it is recognised");
        let found = findings(&disk);
        assert_harmless(&(words::leases(&disk) + &words::list(&found)));
        prop_assert_eq!(words::status(&found), 3, "{:?}", found);
    }
}
