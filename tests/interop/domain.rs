//! The commands for storage domains of oVirt.

mod qemu;
mod recorded;

use crate::support::{LEASELAB, SANLOCK, folder, output, sanlock_is_installed};
use std::path::Path;

fn leaselab(folder: &Path, arguments: &str, status: i32) -> String {
    let output = output(LEASELAB, folder, arguments);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{arguments}: {text}");
    assert!(status != 2 || text.lines().count() == 1, "{text}");
    text
}

#[test]
fn sanlock_and_the_doctor_read_each_lease_of_a_new_domain() {
    for (sector, align) in [(512, 1), (4096, 2)] {
        let here = &folder("domain-read");
        leaselab(
            here,
            &format!("image domain d --uuid pool --vm web --vm old --disk a:i:v -Z {sector} -A {align}M"),
            0,
        );
        leaselab(here, "image xleases remove d/dom_md/xleases old", 0);
        assert_eq!(leaselab(here, "image xleases add d/dom_md/xleases db", 0), format!("{}\n", (4 * align) << 20));
        leaselab(here, "doctor d", 0);
        dumps(here, "d/dom_md/leases", align, &["SDM"]);
        dumps(here, "d/dom_md/xleases", 3 * align, &["web", "db"]);
        dumps(here, "d/images/i/v.lease", 0, &["v"]);
    }
    let here = &folder("domain-read");
    leaselab(here, "image domain b --block --uuid pool --vm web --disk a:i:v --disk b:j:w", 0);
    dumps(here, "b/leases", 1, &["SDM"]);
    dumps(here, "b/leases", 101, &["v", "w"]);
    dumps(here, "b/xleases", 3, &["web"]);
}

/// Checks which leases the real sanlock finds from this MiB of a file on.
fn dumps(here: &Path, file: &str, mib: u64, expected: &[&str]) {
    if sanlock_is_installed() {
        let dump =
            String::from_utf8(output(SANLOCK, here, &format!("direct dump {file}:{}", mib << 20)).stdout).unwrap();
        let names = dump.lines().filter_map(|line| line.split_once(" pool ")?.1.split_whitespace().next());
        assert_eq!(names.collect::<Vec<_>>(), expected);
    }
}

#[test]
fn mistakes_change_nothing() {
    let here = &folder("domain-mistakes");
    leaselab(here, "image domain d --uuid pool --vm web", 0);
    let content = || ["ids", "leases", "xleases"].map(|file| std::fs::read(here.join("d/dom_md").join(file)).unwrap());
    let before = content();
    for (arguments, status, words) in [
        ("domain d --uuid other", 2, "new directory"),
        ("domain twice --uuid pool --vm a --vm a", 2, "exists"),
        ("domain twice --uuid pool --vm a --format 3", 2, "version 4 or 5"),
        ("domain twice --uuid pool --block -Z 4096 -A 1M", 2, "512 bytes"),
        ("domain twice --uuid pool --block --disk a:i:ids", 2, "name of its own"),
        ("domain twice --uuid pool --disk a:..:v", 2, "letters"),
        ("xleases format d/dom_md/ids pool", 1, "other data"),
        ("xleases format d/dom_md/xleases pool", 1, "has leases"),
        ("xleases add d/dom_md/leases db", 2, "expected the index"),
        ("xleases add d/dom_md/xleases db -Z 4096 -A 1M", 2, "-Z 512"),
        ("xleases add d/dom_md/xleases", 2, "expected a UUID"),
        ("xleases add d db", 2, "readable volume"),
        ("xleases remove d/dom_md/xleases web --dry-run", 0, "Would write the lease at byte 3145728"),
        ("xleases lookup d/dom_md/xleases db", 1, "no such lease"),
    ] {
        let text = leaselab(here, &format!("image {arguments}"), status);
        assert!(text.contains(words), "{arguments}: {text}");
    }
    assert!(content() == before && !here.join("twice").exists());
}

#[test]
fn a_definition_names_the_lease_that_the_daemon_holds() {
    let here = &folder("domain-xml");
    leaselab(here, "simulate vm-storage-loss --seed 0 --trace t", 0);
    let xml = leaselab(here, "status t --host A --at 50 --what dumpxml", 0);
    let field = |start| xml.split_once(start).unwrap_or_else(|| panic!("{xml}")).1.split(['<', '\'']).next().unwrap();
    let lease = ["<lockspace>", "<key>", "path='", "offset='"].map(field).join(":");
    let status = leaselab(here, "status t --host A --at 50", 0);
    assert!(status.contains(&format!("r {lease}:")), "{lease} in {status}");
}
