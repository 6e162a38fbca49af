//! Tests the doctor as a user runs it: it opens nothing for writing, gives up on a disk that does not respond, and
//! refuses input that it does not understand.

use crate::support::{LEASELAB, command, folder, is_installed, leaselab};
use std::path::{Path, PathBuf};
use std::process::Command;

fn made(folder: &Path) -> PathBuf {
    let image = folder.join("leases.img");
    let arguments = ["image", "make", image.to_str().expect("UTF-8"), "-s", "LS:0:0", "-r", "LS:R1:1048576"];
    assert!(leaselab(&arguments).status.success());
    image
}

#[test]
fn it_opens_nothing_for_writing() {
    if !is_installed("strace") {
        return;
    }
    let folder = folder("doctor-strace");
    let (image, calls) = (made(&folder), folder.join("calls.txt"));
    let output = Command::new("strace")
        .args(["-f", "-e", "trace=open,openat,openat2,creat,truncate,ftruncate,unlink,unlinkat,rename,renameat2", "-o"])
        .arg(&calls)
        .args([LEASELAB, "doctor"])
        .arg(&image)
        .output()
        .expect("strace starts");
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let calls = std::fs::read_to_string(calls).expect("strace wrote it");
    assert!(calls.lines().any(|call| call.contains("leases.img") && call.contains("O_RDONLY")), "{calls}");
    let changes = |call: &&str| {
        ["O_WRONLY", "O_RDWR", "O_CREAT", "O_TRUNC", "creat(", "truncate", "unlink", "rename"]
            .iter()
            .any(|it| call.contains(it))
    };
    let found = calls.lines().filter(changes).collect::<Vec<_>>();
    assert!(found.is_empty(), "{found:?}");
}

#[test]
fn a_disk_that_does_not_answer_is_told_in_time() {
    // Nothing is ever written to this pipe. So a reader waits, as for a disk that has disappeared.
    let pipe = folder("doctor-hangs").join("disk");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("it runs").success());
    let output = Command::new("timeout").args(["15", LEASELAB, "doctor"]).arg(&pipe).output().expect("it runs");
    let told = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(3), "{told}");
    assert!(told.contains("does not respond"), "{told}");
}

#[test]
fn a_long_text_gives_signs_of_life_while_it_is_tried_as_a_dump() {
    let signs = |lines: usize| {
        let log = folder("doctor-long-text").join("sanlock.log");
        std::fs::write(&log, "a line\n".repeat(lines)).expect("it can be written");
        let mut signs = 0;
        assert!(::doctor::disks::read_among(&[log], &mut |_, _, _| Ok(true), &mut |_| signs += 1).is_ok());
        signs
    };
    assert_eq!(signs(50_000), signs(5_000) + 5);
}

#[test]
fn two_looks_are_proposed_only_after_one() {
    let image = folder("doctor-twice").join("leases.img");
    let packed = std::fs::read("tests/data/golden/s512-05-res1-held-h2-g1-lver1.img.xz").expect("it is there");
    let mut bytes = Vec::new();
    std::io::copy(&mut lzma_rust2::XzReader::new(&packed[..], true), &mut bytes).expect("is xz");
    std::fs::write(&image, bytes).expect("it can be written");
    for (flag, is_proposed) in [(None, true), (Some("--twice"), false)] {
        let output = command(LEASELAB, "doctor").arg(&image).args(flag).output().expect("it runs");
        let told = String::from_utf8_lossy(&output.stdout);
        assert!(told.contains("Resource LS:RES1 is held by host2"), "{told}");
        assert_eq!(told.contains("add --twice"), is_proposed, "{told}");
    }
}

#[test]
fn what_it_does_not_understand_is_misuse() {
    let folder = folder("doctor-misuse");
    let other = folder.join("other.txt");
    std::fs::write(&other, "hello\n").expect("it can be written");
    let other = other.to_str().expect("UTF-8");
    for arguments in [&["--hosts", other][..], &["--status", other], &["/nonexistent"], &[]] {
        let output = command(LEASELAB, "doctor").args(arguments).output().expect("it runs");
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert_eq!(String::from_utf8_lossy(&output.stderr).lines().count(), 1, "{arguments:?}");
    }
}

#[test]
fn flags_for_certificates_need_an_address() {
    let image = made(&folder("doctor-without-address"));
    let image = image.to_str().expect("UTF-8");
    for (arguments, status) in
        [(&[image, "--ca", "ca.pem"][..], 0), (&[image, "--showcerts"], 0), (&["--showcerts"], 2)]
    {
        let output = command(LEASELAB, "doctor").args(arguments).output().expect("it runs");
        let told = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(status), "{arguments:?}: {told}");
        assert!(told.contains("--tls") && told.lines().count() == 1, "{arguments:?}: {told}");
    }
}

/// Runs `doctor --etc` on a folder with these files. Returns the exit status and the output.
fn etc(name: &str, files: &[(&str, &str)]) -> (Option<i32>, String) {
    let folder = folder(&format!("doctor-etc-{name}"));
    for (file, text) in files {
        let file = folder.join(file);
        std::fs::create_dir_all(file.parent().expect("it has one")).expect("it can be made");
        std::fs::write(file, text).expect("it can be written");
    }
    let output = command(LEASELAB, "doctor --etc").arg(&folder).output().expect("it runs");
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[test]
fn a_configuration_is_judged_and_what_was_read_is_said() {
    let calm = [
        ("multipath.conf", "overrides {\n no_path_retry 16\n fast_io_fail_tmo 5\n}\n"),
        ("sanlock/sanlock.conf", "use_watchdog = 1\n"),
    ];
    let (status, told) = etc("calm", &calm);
    assert_eq!(
        (status, told.as_str()),
        (
            Some(0),
            "Nothing is wrong in what was checked.\n\n\
             doctor read 2 files: multipath.conf, sanlock.conf. It did not find vdsm.conf, qemu.conf.\n\
             These settings were read only from files, so other values may be in effect: the io_timeout (`sanlock client status -D`), multipath \
             (`multipathd show config local`).\n\
             doctor checked the settings.\nNot tested. To rule out that two hosts write to one disk, this is missing: `sanlock client status -D` of each host, \
             with `virsh list`, or with `lvmlockctl -i` and `dmsetup table`.\n\n\
             Words used here. The io_timeout is how long sanlock waits for one read or write.\n"
        )
    );
    let drop_in = ("etc/multipath/conf.d/array.conf", "overrides {\n no_path_retry queue\n}\n");
    let (status, told) = etc("drop-in", &[("etc/multipath.conf", "defaults {\n no_path_retry 4\n}\n"), drop_in]);
    assert_eq!(status, Some(1), "{told}");
    assert!(
        told.contains("doctor read 2 files: multipath.conf, 1 drop-in of multipath.")
            && told.contains("array.conf:2: all arrays"),
        "{told}"
    );
}

#[test]
fn a_folder_without_settings_is_no_all_clear() {
    for (name, files) in
        [("empty", &[][..]), ("other", &[("notes.txt", "hello\n"), ("hosts", "127.0.0.1 localhost\n")])]
    {
        let (status, told) = etc(name, files);
        assert_eq!(status, Some(2), "{told}");
        assert!(
            told.contains("expected the configuration of a host (multipath.conf") && told.lines().count() == 1,
            "{told}"
        );
    }
    let output = leaselab("doctor --etc /nowhere");
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("/nowhere: expected the directory /etc of a host"));
}
