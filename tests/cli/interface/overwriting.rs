//! Tests that no command destroys a lease in use or a file of another kind, unless the user insists.

use crate::gate::agrees_with_simulate::{CALM, CRASH};
use crate::support::{assert_misuse, folder, is_wide, leaselab_in, printed, root, sample, shell};
use lease_core::format::{HostBlock, Leader};
use lease_core::numbers::{Generation, HostId, Stamp};
use std::io::Read as _;
use std::path::Path;

const MIB: usize = 1 << 20;

fn succeeds(folder: &Path, line: &str) {
    let run = leaselab_in(folder, line);
    assert_eq!(run.status.code(), Some(0), "{line}: {}", printed(&run));
}

fn bytes(folder: &Path, name: &str) -> Vec<u8> {
    std::fs::read(folder.join(name)).expect("it is there")
}

fn write(folder: &Path, name: &str, content: impl AsRef<[u8]>) {
    std::fs::write(folder.join(name), content).expect("it can be written");
}

/// Expects a refusal that names what is `found`, and leaves the `file` as it is.
fn is_refused(folder: &Path, line: &str, file: &str, found: &str) {
    let before = bytes(folder, file);
    assert_misuse(&leaselab_in(folder, line), &[file, found, "--force"]);
    assert!(bytes(folder, file) == before, "{line} has changed {file}");
}

/// Changes the leader or the delta lease at an offset of an image. Both have one layout.
fn change(folder: &Path, name: &str, offset: usize, how: impl FnOnce(&mut Leader)) {
    let mut image = bytes(folder, name);
    let (magic, mut record) = Leader::peek(&image[offset..]);
    how(&mut record);
    let mut sector = record.sector().to_vec();
    sector.resize(512, 0);
    sector[..4].copy_from_slice(&magic.to_le_bytes());
    let sum = lease_core::format::checksum(&sector[..168]);
    sector[168..172].copy_from_slice(&sum.to_le_bytes());
    image[offset..offset + 512].copy_from_slice(&sector);
    write(folder, name, image);
}

fn owned_by(id: u64) -> impl FnOnce(&mut Leader) {
    move |record| {
        (record.owner_id, record.owner_generation, record.timestamp) = (HostId(id), Generation(1), Stamp(7));
        record.lver.0 = 1;
    }
}

#[test]
fn host_ids_in_use_are_not_formatted() {
    let folder = folder("overwriting-host-ids");
    succeeds(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image held.img");
    for line in [
        "image make held.img -s LS:0:0 -r LS:R1:1M",
        "image index format held.img -x LS:0",
        // These bytes have only free host ids, but the lockspace would be lost.
        "image make held.img -r LS:R2:524288",
    ] {
        is_refused(&folder, line, "held.img", "host id 1 of lockspace LS at byte 0, which hostA has not given up");
    }
    // Its lease is free, and there is nothing behind it.
    succeeds(&folder, "image make held.img -r LS:R1:1M -r LS:R2:2M");
    succeeds(&folder, "image make held.img -s LS:0:0 --force");
    succeeds(&folder, "image make held.img -s OTHER:0:0");

    // The host id lies behind the bytes that are written.
    succeeds(&folder, "image make large.img -s LS:0:0 -Z 4096 -A 8M");
    change(&folder, "large.img", 999 * 4096, owned_by(1000));
    is_refused(&folder, "image make large.img -s LS:0:0", "large.img", "host id 1000 of lockspace LS");
}

#[test]
#[ignore = "slow"]
fn held_leases_are_not_formatted() {
    let folder = folder("overwriting-leases");
    // The first area of the index has a lease that the index does not know.
    succeeds(&folder, "image make a.img -x LS:1M -r LS:R1:3M -r LS:R2:4M");
    succeeds(&folder, "image index update a.img -x LS:1M -e R2:4M");
    change(&folder, "a.img", 3 * MIB, owned_by(2));
    change(&folder, "a.img", 4 * MIB, owned_by(2));
    for (line, lease) in [
        ("image make a.img -r LS:new:3M", "R1"),
        ("image make a.img -s LS:0:3670016", "R1"),
        ("image make a.img -s LS:0:0 -Z 4096 -A 4M", "R1"),
        ("image index format a.img -x LS:2M", "R1"),
        ("image index create a.img -x LS:1M -e new", "R1"),
        ("image index delete a.img -x LS:1M -e R2 --profile sanlock_3_8_5", "R2"),
    ] {
        is_refused(&folder, line, "a.img", &format!("the lease LS:{lease} at byte"));
    }
    succeeds(&folder, "image index rebuild a.img -x LS:1M");

    // A lease is free once its holder has joined again.
    succeeds(&folder, "image make a.img -s LS:0:0");
    change(&folder, "a.img", 512, owned_by(2));
    is_refused(&folder, "image make a.img -r LS:R1:3M", "a.img", "which host id 2 holds");
    change(&folder, "a.img", 512, |record| record.owner_generation = Generation(2));
    succeeds(&folder, "image make a.img -r LS:R1:3M");

    let mut block = HostBlock::default();
    (block.mode.flags, block.mode.generation) = (lease_core::format::ModeBlock::SHARED, Generation(2));
    let (mut image, sector) = (bytes(&folder, "a.img"), block.sector());
    image[3 * MIB + 3 * 512..][..sector.len()].copy_from_slice(&sector);
    write(&folder, "shared.img", &image);
    is_refused(&folder, "image make shared.img -r LS:R1:3M", "shared.img", "which host id 2 holds");
}

#[test]
fn what_may_be_in_use_is_not_formatted() {
    let folder = folder("overwriting-unknown");
    for (offset, area, kind) in [(512, "-s LS:0:0", "host id"), (MIB, "-r LS:R1:1M", "lease")] {
        succeeds(&folder, "image make a.img -s LS:0:0 -r LS:R1:1M --force");
        let (line, mut image) = (format!("image make a.img {area}"), bytes(&folder, "a.img"));
        change(&folder, "a.img", offset, |record| record.version = 0x9_0000);
        is_refused(&folder, &line, "a.img", &format!("a {kind} with the unknown format 9.0"));
        image[offset + 40] ^= 1;
        write(&folder, "a.img", image);
        is_refused(&folder, &line, "a.img", "damage");
    }
}

#[test]
fn other_files_are_not_formatted() {
    let folder = folder("overwriting-others");
    write(&folder, "notes.txt", "my notes\n");
    for line in
        ["image make notes.txt -s LS:0:0", "image make notes.txt -s LS:0:9M", "image index format notes.txt -x LS:0"]
    {
        is_refused(&folder, line, "notes.txt", "the text \"my notes\"");
    }
    write(&folder, "disk.raw", [vec![0; MIB + 4096], vec![0xfe; 3], vec![0; MIB]].concat());
    is_refused(&folder, "image make disk.raw -s LS:0:1M", "disk.raw", "other data at byte 1052672");
    succeeds(&folder, "image make disk.raw -s LS:0:0");
    write(&folder, "packed.img", bytes(&root().join("tests/released/stored/images"), "used.img.gz"));
    is_refused(&folder, "image make packed.img -s LS:0:0", "packed.img", "a compressed file");
    write(&folder, "empty.img", "");
    succeeds(&folder, "image make empty.img -s LS:0:0");
}

/// One call for each kind of output. Its file is the last word.
const OUTPUTS: [&str; 12] = [
    "simulate calm.toml --seed 0 --trace",
    "simulate calm.toml --seed 0 --report",
    "simulate calm.toml --seed 0 --json",
    "simulate calm.toml --seed 0 --junit",
    "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image",
    "simulate crash.toml --profile sanlock_3_8_5 --seeds 1 --root-causes -o",
    "simulate --generated --profile sanlock_3_8_5 --seed 3 -q --keep-scenario",
    "gate world-leases.toml --quick --report",
    "report shrunk.trace -o page.html --perfetto",
    "tune --outages 12 --length 8s --csv",
    "tune --outages 12 --length 8s --json",
    "shrink shrunk.trace --budget 20ms -o",
];

#[test]
#[ignore = "slow"]
fn an_output_replaces_only_an_earlier_one_of_its_kind() {
    let (folder, stored) = (folder("overwriting-outputs"), root().join("tests/released/stored"));
    write(&folder, "shrunk.trace", bytes(&stored, "traces/shrunk.trace"));
    write(&folder, "world-leases.toml", bytes(&stored, "stories/world-leases.toml"));
    write(&folder, "calm.toml", CALM);
    write(&folder, "crash.toml", CRASH);
    succeeds(&folder, "image make leases.img -r LS:R1:0");
    let others = [
        (b"my notes\n".to_vec(), "the text \"my notes\""),
        (br#"{"name": "leaselab-ui"}"#.to_vec(), "the text"),
        (b"<!doctype html>\n<title>leaselab</title>".to_vec(), "the text"),
        (bytes(&folder, "world-leases.toml"), "the text"),
        (bytes(&folder, "leases.img"), "a disk image with leases"),
    ];
    let is_costly = |call: &str| call.contains("--root-causes") || call.contains("--keep-scenario");
    for call in OUTPUTS.into_iter().filter(|call| !is_costly(call) || is_wide()) {
        let line = format!("{call} out.file");
        for (content, found) in &others {
            write(&folder, "out.file", content);
            is_refused(&folder, &line, "out.file", found);
        }
        let forced = leaselab_in(&folder, &format!("{line} --force")).status.code();
        assert!(forced != Some(2) && bytes(&folder, "out.file") != others[4].0, "{line}");
        assert_eq!(leaselab_in(&folder, &line).status.code(), forced, "{line} must replace its own output");
    }
    is_refused(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --json out.file", "out.file", "a trace");

    // `mktemp` leaves an empty file, and git may change the ends of lines.
    let trace = String::from_utf8(bytes(&folder, "shrunk.trace")).expect("it is text");
    for earlier in [String::new(), format!("\u{feff}{}", trace.replace('\n', "\r\n"))] {
        write(&folder, "out.file", earlier);
        succeeds(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --trace out.file");
    }
    for earlier in ["parts/part1.json", "estimates/estimate.json"] {
        write(&folder, "out.file", bytes(&stored, earlier));
        succeeds(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --json out.file");
    }
}

#[test]
fn files_in_a_folder_of_reports_stay() {
    let folder = folder("overwriting-folder");
    write(&folder, "index.html", "<html>my site</html>");
    let run = leaselab_in(&folder, "simulate power-loss --seed 0 --report .");
    assert_eq!(run.status.code(), Some(2));
    assert!(
        printed(&run).contains("index.html: expected a new file or an earlier leaselab HTML report"),
        "{}",
        printed(&run)
    );
    assert_eq!(bytes(&folder, "index.html"), b"<html>my site</html>");
}

#[test]
fn an_image_replaces_that_of_a_simulated_run_but_not_that_of_real_hosts() {
    let folder = folder("overwriting-images");
    let mut earlier = Vec::new();
    for name in sample(["used", "damaged", "caw", "no-timeout", "upgraded"], 2) {
        let packed = bytes(&root().join("tests/released/stored/images"), &format!("{name}.img.gz"));
        earlier.clear();
        flate2::read::GzDecoder::new(&packed[..]).read_to_end(&mut earlier).expect("it is packed");
        write(&folder, "a.img", &earlier);
        succeeds(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image a.img");
    }
    for _ in 0..2 {
        // One seed lacks a fault of this scenario, so the exit status is 3.
        let run = printed(&leaselab_in(&folder, "simulate installed-anew --seed 0 --keep-image a.img"));
        assert!(run.contains("Image: a.img"), "{run}");
    }
    for name in ["host1", "8d2c6f0e-5a1b-4c3d-9e7f-0a1b2c3d4e5f.kvm1"] {
        change(&folder, "a.img", 0, |record| {
            record.resource_name = lease_core::format::Name::from_text(name).expect("it is short");
        });
        let found = format!("lockspace LS, in which host id 1 belongs to {name}");
        is_refused(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image a.img", "a.img", &found);
    }
}

#[test]
fn two_outputs_with_one_name_are_refused() {
    let folder = folder("overwriting-twice");
    std::os::unix::fs::symlink(".", folder.join("here")).expect("it can be linked");
    for line in [
        "simulate power-loss --seeds 3 --json out.x --junit out.x",
        "simulate power-loss --profile sanlock_3_8_5 --seed 1 --json out.x --trace ./out.x --force",
        "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image here/out.x --report out.x",
        "tune --outages 12 --length 8s --csv out.x --json out.x",
    ] {
        assert_misuse(&leaselab_in(&folder, line), &["out.x", "expected one output with this name, found two"]);
        assert!(!folder.join("out.x").exists(), "{line}");
    }
    succeeds(&folder, "simulate power-loss --seeds 3 --json /dev/null --junit /dev/null");
}

#[test]
fn a_limit_of_the_file_size_leaves_the_old_file_and_no_other() {
    let folder = folder("overwriting-size");
    succeeds(&folder, "simulate power-loss --profile sanlock_3_8_5 --seed 1 --json r.json");
    let before = bytes(&folder, "r.json");
    for words in ["simulate lvm-reset-of-the-services --seed 0 --json r.json", "image make new.img -s LS:0:0"] {
        let run = shell(&folder, &format!("ulimit -f 2; leaselab {words}"));
        assert_eq!(run.status.code(), Some(2), "{}", printed(&run));
        assert!(printed(&run).to_lowercase().contains("file too large"), "{}", printed(&run));
        assert_eq!(folder.read_dir().expect("it is there").count(), 1);
    }
    assert_eq!(bytes(&folder, "r.json"), before);
}

#[test]
fn an_image_does_not_replace_other_data_behind_leases() {
    let folder = folder("overwriting-mixed-images");
    let keep = "simulate power-loss --profile sanlock_3_8_5 --seed 1 --keep-image j.img";
    succeeds(&folder, "image make j.img -s ls:0:0");
    // The second round appends to the image of a run.
    for _ in 0..2 {
        let mut image = bytes(&folder, "j.img");
        image.resize(3 << 20, 0);
        image.extend(b"other data");
        write(&folder, "j.img", image);
        is_refused(&folder, keep, "j.img", "3145728");
        succeeds(&folder, &format!("{keep} --force"));
    }
    let mut damaged = bytes(&folder, "j.img");
    damaged[1 << 20..].fill(1);
    write(&folder, "j.img", damaged);
    succeeds(&folder, keep);
}
