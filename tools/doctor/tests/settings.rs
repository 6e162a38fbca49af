//! Tests the findings about configuration files. The expected results are derived from multipath 0.9.4, sanlock 3.8.5,
//! libvirt 9.0 and Python's `configparser`.

mod daemons;
mod fast_io_fail;
mod multipath;

use doctor::settings::Configuration;
use doctor::{Finding, Weight};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

pub(crate) fn folder(files: &[(&str, &[u8])]) -> PathBuf {
    static NUMBER: AtomicUsize = AtomicUsize::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("settings-{number}"));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("it can be made");
    for (name, bytes) in files {
        let file = folder.join(name);
        std::fs::create_dir_all(file.parent().expect("it has one")).expect("it can be made");
        std::fs::write(file, bytes).expect("it can be written");
    }
    folder
}

pub(crate) fn read(files: &[(&str, &str)]) -> Configuration {
    let files = files.iter().map(|(name, text)| (*name, text.as_bytes())).collect::<Vec<_>>();
    Configuration::read(&folder(&files)).expect("there are settings")
}

/// Returns the kind, the file and line, and the text of a finding.
fn short(finding: &Finding) -> String {
    let place = finding.place.rsplit_once("/settings-").and_then(|(_, rest)| rest.split_once('/'));
    format!("{} {}: {}", finding.kind, place.map_or("", |(_, place)| place), finding.what)
}

pub(crate) fn of(configuration: &Configuration, weight: Weight) -> Vec<String> {
    configuration.findings.iter().filter(|finding| finding.weight == weight).map(short).collect()
}

/// Checks that exactly these problems are found. Each is given by the beginning of its text.
#[track_caller]
pub(crate) fn wrong(files: &[(&str, &str)], expected: &[&str]) {
    let found = of(&read(files), Weight::Wrong);
    let fits =
        found.len() == expected.len() && found.iter().zip(expected).all(|(found, start)| found.starts_with(start));
    assert!(fits, "expected {expected:#?}, found {found:#?}");
}

#[test]
fn the_configuration_is_found_in_an_archive() {
    let queue = "overrides {\n no_path_retry queue\n}\n";
    for name in ["multipath.conf", "etc/multipath.conf", "sosreport-node1/etc/multipath.conf"] {
        wrong(&[(name, queue)], &[&format!("queue-too-long {name}:2: ")]);
    }
    let two = folder(&[("node1/etc/multipath.conf", b""), ("node2/etc/multipath.conf", b"")]);
    let why = Configuration::read(&two).expect_err("it is ambiguous").to_string();
    assert!(why.contains("found those of several hosts") && why.contains("node1") && why.contains("node2"), "{why}");
    let file = folder(&[("archive.tar", b"")]).join("archive.tar");
    assert!(
        Configuration::read(&file)
            .expect_err("it is a file")
            .to_string()
            .contains("found a file: give the directory that it is in")
    );
}

#[test]
fn files_without_settings_say_nothing() {
    for text in [&b""[..], b"\n", b"# defaults {\n#}\n"] {
        let why = Configuration::read(&folder(&[("multipath.conf", text)])).expect_err("it is empty").to_string();
        assert!(why.contains("expected the settings of a host, found none in multipath.conf"), "{why}");
    }
    let one = read(&[("multipath.conf", ""), ("sanlock.conf", "use_watchdog = 1\n")]);
    assert_eq!(
        one.extent(),
        "doctor read 2 files: multipath.conf (empty), sanlock.conf. It did not find vdsm.conf, qemu.conf."
    );
}

#[test]
fn a_file_that_cannot_be_read_leaves_it_open() {
    let multipath = ("multipath.conf", &b"overrides {\n no_path_retry 16\n fast_io_fail_tmo 5\n}\n"[..]);
    let found = Configuration::read(&folder(&[multipath, ("sanlock/sanlock.conf", &[1; 64])]));
    let found = found.expect("there are settings");
    assert_eq!(found.extent(), "doctor read 1 file: multipath.conf. It did not find vdsm.conf, qemu.conf.");
    let open = of(&found, Weight::Open);
    assert!(open.len() == 1 && open[0].starts_with("unreadable-file sanlock/sanlock.conf: "), "{open:?}");
    assert_eq!(found.findings.len(), 1);
}

#[test]
fn names_in_files_reach_the_terminal_as_text() {
    let device = "devices {\n device {\n  vendor \"X\u{1b}[2J\"\n  product Y\n  no_path_retry queue\n }\n}\n";
    let found = of(&read(&[("multipath.conf", device)]), Weight::Wrong).concat();
    assert!(found.contains("array X\\x1b[2J Y") && !found.contains('\u{1b}'), "{found}");
}

/// The samples are the configuration of a host that vdsm manages, without any problem.
#[test]
fn a_managed_host_is_in_order() {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/samples/conf");
    let configuration = Configuration::read(&samples).expect("there are settings");
    assert_eq!(of(&configuration, Weight::Wrong), [""; 0]);
    assert_eq!(
        configuration.extent(),
        "doctor read 4 files: multipath.conf, sanlock.conf, qemu.conf, qemu-sanlock.conf. It did not find vdsm.conf."
    );
}
