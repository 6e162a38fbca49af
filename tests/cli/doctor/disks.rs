//! Tests `leaselab doctor` with the files that people may give it as a lease disk. It must not report that all is well
//! unless it has read leases.

use crate::support::{LEASELAB, command, folder, root};
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Returns the exit status, and the text of both outputs.
fn doctor(arguments: &[&Path]) -> (Option<i32>, String) {
    let output = command(LEASELAB, "doctor").args(arguments).output().expect("it runs");
    let said = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8(said).expect("it is UTF-8"))
}

/// Returns the image of a lockspace with two hosts and three resources. Host 2 holds one of the resources.
fn image() -> Vec<u8> {
    let file = root().join("tests/data/golden/s512-05-res1-held-h2-g1-lver1.img.xz");
    let packed = std::fs::read(file).expect("it is there");
    let mut bytes = Vec::new();
    lzma_rust2::XzReader::new(&packed[..], true).read_to_end(&mut bytes).expect("it is xz");
    bytes
}

fn written(folder: &Path, name: &str, bytes: &[u8]) -> PathBuf {
    let path = folder.join(name);
    std::fs::write(&path, bytes).expect("it can be written");
    path
}

const HELD: &str = "Resource LS:RES1 is held by host2 (host id 2)";

#[test]
fn an_all_clear_needs_leases() {
    let folder = folder("disks-all-clear");
    let whole = image();
    let mut lvm = vec![0; 1 << 20];
    lvm[512..520].copy_from_slice(b"LABELONE");
    let status = "daemon node1\np -1 helper\ns LS:1:/dev/x/ids:0\n";
    for (name, bytes, status, said) in [
        ("empty", &b""[..], 2, "empty: expected a lease disk, found an empty file"),
        ("zeros", &[0; 3 << 20], 3, "found only zeros in 3145728 bytes"),
        ("note", b"Hello,\nmy VM does not start.\n", 2, "found a text that begins with \"Hello,\""),
        ("status", status.as_bytes(), 3, "its settings are not known"),
        ("lun", &lvm, 2, "found a physical volume of LVM: give its logical volume"),
        ("other", &[7; 70_000], 2, "found other data"),
        ("in-the-first-record", &whole[..100], 3, "it ends too early, at byte 100"),
        ("in-the-first-area", &whole[..1 << 19], 3, "inside lockspace LS, of which 1024 of 2000 host ids are there"),
        ("in-a-resource", &whole[..(1 << 20) + 4096], 3, "inside resource RES1 of LS"),
        ("whole", &whole, 0, "Nothing is wrong in what was checked."),
    ] {
        let (code, told) = doctor(&[&written(&folder, name, bytes)]);
        assert_eq!(code, Some(status), "{name}: {told}");
        assert!(told.contains(said), "{name}: {told}");
        assert_eq!(told.contains("Nothing is wrong"), status == 0, "{name}: {told}");
        assert_eq!(told.contains(HELD), ["whole", "in-a-resource"].contains(&name), "{name}: {told}");
    }
    let (code, told) = doctor(&[&written(&folder, "whole", &whole), &folder.join("zeros")]);
    assert_eq!(code, Some(3), "one of two disks has nothing: {told}");
}

#[test]
fn packed_copies_pipes_and_folders_are_read() {
    let folder = folder("disks-packed");
    let whole = image();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&whole).expect("it is in memory");
    let gzip = gzip.finish().expect("it is in memory");
    let packed = written(&folder, "leases.img.gz", &gzip);
    let (code, told) = doctor(&[&packed]);
    assert!(code == Some(0) && told.contains(HELD), "{told}");

    let mut child = Command::new(LEASELAB)
        .args(["doctor", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it runs");
    child.stdin.take().expect("it was asked for").write_all(&gzip).expect("it reads");
    let output = child.wait_with_output().expect("it ends");
    assert!(String::from_utf8_lossy(&output.stdout).contains(HELD), "{output:?}");

    // A storage domain contains other files in addition to its leases.
    let domain = folder.join("dom_md");
    std::fs::create_dir(&domain).expect("it can be made");
    written(&domain, "ids", &whole[..1 << 20]);
    written(&domain, "leases", &whole[1 << 20..]);
    let metadata = written(&domain, "metadata", b"CLASS=Data\nDESCRIPTION=data\n");
    let inbox = written(&domain, "inbox", &[0; 1 << 20]);
    let (code, told) = doctor(&[&domain]);
    assert!(code == Some(0) && told.contains(HELD), "{told}");
    let (code, told) = doctor(&[&domain.join("ids"), &inbox, &domain.join("leases"), &metadata]);
    assert!(code == Some(0) && told.contains(HELD), "{told}");
    std::fs::remove_file(domain.join("ids")).expect("it is there");
    std::fs::remove_file(domain.join("leases")).expect("it is there");
    let (code, told) = doctor(&[&domain]);
    assert!(code == Some(2) && told.contains("found 2 files without leases"), "{told}");
}

/// People paste the output of `sanlock direct dump` in many forms.
#[test]
fn a_dump_is_read_as_text() {
    let folder = folder("disks-dump");
    let manifest = root().join("tests/data/golden/manifest.json");
    let manifest: serde_json::Value =
        serde_json::from_str(&std::fs::read_to_string(manifest).expect("it is there")).expect("it is JSON");
    let images = manifest["images"].as_array().expect("a list");
    let image = images.iter().find(|image| image["name"] == "s512-05-res1-held-h2-g1-lver1").expect("it is there");
    for expect in image["expect"].as_array().expect("a list") {
        if !expect["cmd"].as_str().expect("a text").contains("dump") {
            continue;
        }
        let dump = expect["stdout"].as_str().expect("a text");
        let quoted = dump.lines().map(|line| format!("> {line}\r\n")).collect::<String>();
        let numbered = (1..).zip(dump.lines()).map(|(number, line)| format!("out.txt:{number}:{line}\n"));
        // A mail program breaks lines between words.
        let wrapped = dump.lines().map(|line| match line.rsplit_once("  ") {
            Some((first, second)) => format!("{first}\n{second}\n"),
            None => format!("{line}\n"),
        });
        let wide = dump.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
        for (how, text) in [
            ("plain", dump.as_bytes().to_vec()),
            ("prompt", format!("[root@n1 ~]# sanlock direct dump /dev/x:0:8M\n{dump}[root@n1 ~]#\n").into_bytes()),
            ("quoted", format!("Hi,\n\nwho has it?\n{quoted}").into_bytes()),
            ("numbered", numbered.collect::<String>().into_bytes()),
            ("wrapped", wrapped.collect::<String>().into_bytes()),
            ("utf-16", [vec![0xff, 0xfe], wide].concat()),
        ] {
            let (code, told) = doctor(&[&written(&folder, how, &text)]);
            assert!(code == Some(0) && told.contains(HELD), "{how}: {told}\n{}", String::from_utf8_lossy(&text));
            assert!(told.contains("which shows no damage"), "{how}: {told}");
        }
    }
    let heading = "  offset                            lockspace                 resource  timestamp  own  gen lver\n";
    let (code, told) = doctor(&[&written(&folder, "heading", heading.as_bytes())]);
    assert!(code == Some(3) && told.contains("sanlock direct dump PATH:0:SIZE"), "{told}");
}
