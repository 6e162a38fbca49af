//! Tests the answers about volumes that hosts share, as Incus does with the disk of a VM. All inputs are model-written.

use crate::doctor::hosts::with_files;
use crate::support::{depth, folder, json, leaselab, leaselab_in, printed, read, root, unwrapped};
use std::path::{Path, PathBuf};
use std::process::Output;

const DATA: &str = "tests/data/incus";
const VOLUME: &str = "name = \"vm-disk\"\n";

/// Checks the exit status, and parts of the answer whatever its line breaks. A part that begins with `!` must be absent.
fn check(output: &Output, status: i32, said: &[&str]) {
    let answer = unwrapped(&printed(output));
    assert_eq!(output.status.code(), Some(status), "{answer}");
    for part in said {
        let words = part.trim_start_matches('!');
        assert_eq!(answer.contains(words), words == *part, "{part:?} in {answer}");
    }
}

/// Returns a new folder in which `it.toml` has this text.
fn with_scenario(name: &str, text: &str) -> PathBuf {
    let here = folder(&format!("incus-{name}"));
    std::fs::write(here.join("it.toml"), text).expect("it can be written");
    here
}

/// Returns the scenario in which a second host starts the VM, with further keys of its volume.
fn healing(keys: &str) -> String {
    read(&root().join(DATA).join("healing.toml")).replace(VOLUME, &format!("{VOLUME}{keys}"))
}

/// Returns a scenario in which the volume migrates from A to B, from 60 s to 90 s. `more` has further tables.
fn migration(keys: &str, more: &str) -> String {
    format!(
        "[run]\nduration = '200s'\nheal = false\n[cluster]\nhosts = 3\n[[volume_group]]\n[[volume]]\non = 'A'\n{keys}\n\
         [[event]]\nat = '60s'\nhost = 'A'\ndo = 'migrate-volume'\nto = 'B'\nlasts = '30s'\n{more}"
    )
}

fn event(at: u64, host: &str, verb: &str) -> String {
    format!("[[event]]\nat = '{at}s'\nhost = '{host}'\ndo = '{verb}'\n")
}

fn page(here: &Path) -> String {
    unwrapped(&read(&here.join("page.html")))
}

#[test]
#[ignore = "slow"]
fn two_writers_of_a_shared_volume_are_named_and_break_no_rule() {
    let here = with_scenario("no-key", &healing(""));
    let one = leaselab_in(&here, "simulate it.toml --seed 0 --report page.html");
    check(&one, 0, &["Two hosts wrote to volume pool/vm-disk", "From 2:40 on", "vm_disk = true", "!No split brain"]);
    assert!(page(&here).contains("Two hosts wrote to") && !page(&here).contains("No split brain"));

    let many = leaselab_in(&here, "simulate it.toml --seeds 2 --json results.json --report page.html --force");
    check(&many, 0, &["Two hosts wrote to a shared volume in 2 runs of 2", "do not protect", "!No split brain"]);
    assert!(page(&here).contains("Two hosts wrote to") && !page(&here).contains("No split brain"));
    assert_eq!(json(&here.join("results.json"))["harm"][0]["runs_with_shared_writers"], 2);
    check(&leaselab_in(&here, "what-if it.toml --set io_timeout=20 --seeds 2"), 0, &["two hosts write to one volume"]);
    check(
        &leaselab_in(&here, "gate it.toml --quick FEW"),
        0,
        &["two writers", "Two hosts wrote to a volume that both had active", "vm_disk = true"],
    );
}

#[test]
fn two_writers_of_the_disk_of_a_vm_are_a_split_brain_that_its_trace_repeats() {
    let here = with_scenario("key", &healing("vm_disk = true\n"));
    let said = [
        "node1 wrote to volume pool/vm-disk after node2",
        "That mode lets several hosts write at once",
        "!lost its lock",
        "!put vm_disk",
    ];
    check(&leaselab_in(&here, "simulate it.toml --seed 0 --trace it.trace"), 1, &said);
    check(&leaselab_in(&here, "replay it.trace"), 0, &[said[0], "found: violated I-LV"]);
}

#[test]
#[ignore = "slow"]
fn a_live_migration_has_no_two_writers() {
    let (incus, cloudstack) = ("vm_disk = true\nmode = 'shared'", "vm_disk = true");
    for keys in [incus, cloudstack, "mode = 'shared'", ""] {
        let here = with_scenario("migration", &migration(keys, ""));
        let done = leaselab_in(&here, "simulate it.toml --seed 0 --report page.html");
        let last = if keys.contains("shared") { "!exclusively" } else { "exclusively from here on" };
        check(&done, 0, &["No invariant was violated", "on host B from 1:0", last]);
        assert!(!page(&here).contains("Two hosts wrote"), "{keys}");
    }
    for (keys, more, status, said) in [
        // The VM has moved, and writes on its new host.
        (incus, event(120, "A", "activate-shared"), 1, "Host B wrote to volume vg0/lv0 after host A"),
        (incus, event(70, "C", "activate-shared"), 1, "Host A wrote to volume vg0/lv0 after host C"),
        ("mode = 'shared'", event(120, "A", "activate-shared"), 0, "both host B and host A wrote"),
        ("", event(70, "C", "activate-shared"), 0, "both host A and host C wrote"),
        // A VM has one migration at a time.
        (incus, event(70, "A", "migrate-volume") + "to = 'C'\n", 3, "did not happen: migrate-volume"),
        // The VM ends with its source, and stays there without its target.
        (incus, event(70, "A", "power-loss") + &event(120, "C", "activate-shared"), 0, "!wrote"),
        (incus, event(70, "B", "power-loss") + &event(120, "C", "activate-shared"), 1, "Host A wrote"),
    ] {
        let here = with_scenario("migration", &migration(keys, &more));
        check(&leaselab_in(&here, "simulate it.toml --seed 0"), status, &[said]);
    }
}

#[test]
#[ignore = "slow"]
fn random_migrations_and_faults_start_no_second_copy() {
    for mode in ["shared", "exclusive"] {
        let text = format!(
            "[run]\nduration = '300s'\n[cluster]\nhosts = 3\n[[volume_group]]\ncommands = '2s..6s'\n[[volume]]\non = 'A'\n\
             vm_disk = true\nmode = '{mode}'\n[faults.power-loss]\n[faults.cut]\n[faults.io-error]\n[faults.kill-lvmlockd]\n"
        );
        let here = with_scenario("random", &text);
        check(
            &leaselab_in(&here, &format!("simulate it.toml --profile hardened --seeds {}", depth(5, 50))),
            0,
            &["!wrote"],
        );
    }
}

#[test]
fn doctor_reports_the_disk_of_a_vm_on_two_hosts() {
    let here = root().join(DATA);
    let said =
        ["1 thing is wrong", "the disk of VM web", "node1 and node2. Both can write", "only during a live migration"];
    check(&leaselab_in(&here, "doctor node1 node2"), 1, &said);
    check(&leaselab_in(&here, "doctor node1"), 0, &["no lock keeps a second host", "!Both can write"]);
    // Without `lvs`, the devices have the names.
    let files = "doctor node1/dmtable node1/lvmlockctl node2/dmtable node2/lvmlockctl";
    check(&leaselab_in(&here, files), 1, &said);
}

/// Runs `doctor` on hosts that each share this volume, and were asked at these times.
fn doctor(volume: &str, times: &[u64]) -> Output {
    let uuid = "AAAAAA-bbbb-CCCC-dddd-EEEE-ffff-GGGGGG";
    let mut files = Vec::new();
    for (host, at) in times.iter().enumerate() {
        let device = format!("my--vg-{}: 0 8 linear 8:0 0\n", volume.replace('-', "--"));
        files.push((format!("n{host}/locks"), format!("collected at {at}\nLS sanlock lvm_my-vg\nLK LV sh {uuid}\n")));
        files.push((format!("n{host}/table"), device));
    }
    let files = files.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect::<Vec<_>>();
    with_files("incus", &files, ".")
}

#[test]
fn doctor_knows_a_shared_volume_by_its_name() {
    let uuid = "0c5e1f0a-7b1d-4c58-9f3e-2a6d8b4c7e19";
    for (volume, status, said) in [
        ("virtual-machines_shop_my--web.block", 1, "the disk of VM my-web of project shop"),
        ("virtual-machines_web", 1, "the disk of VM web"),
        ("containers_db--1", 1, "container db-1"),
        ("custom_default_files", 1, "custom volume files"),
        (uuid, 3, "a VM's disk in CloudStack"),
        ("custom_default_quorum.block", 0, "on purpose"),
        ("gfs2", 0, "on purpose"),
        ("custom_data", 0, "on purpose"),
        ("virtual-machines_my--web-snap0.block", 0, "!can write to it"),
        ("custom_default_debian.iso", 0, "!can write to it"),
        (&format!("images_{}.block", "0a".repeat(32)), 0, "!can write to it"),
        (&format!("template-{uuid}"), 0, "!can write to it"),
    ] {
        check(&doctor(volume, &[100, 101]), status, &[said]);
    }
    check(&doctor("virtual-machines_web.block", &[100, 100, 100]), 1, &["All of them can write", "only two hosts"]);
    check(&doctor("virtual-machines_web.block", &[100, 900]), 3, &["different moments", "!Both can write"]);
}

#[test]
fn explain_says_what_the_locks_protect() {
    for (question, said) in [
        ("lvmcluster", "no lock protects the disk of a VM"),
        ("Incus", "no lock protects the disk of a VM"),
        ("does sanlock protect my Incus VMs?", "no lock protects the disk of a VM"),
        ("clvm", "keeps the disk of a VM active exclusively"),
        ("migrate-volume", "is never converted, as with the disk of a VM in Incus"),
        ("is it safe to reboot hosts one by one", "if each host first gives up its leases"),
        ("is it safe to reboot a host?", "if each host first gives up its leases"),
        ("how do I do a rolling reboot", "if each host first gives up its leases"),
        ("why did my host reboot", "Why did the watchdog reset my host?"),
    ] {
        check(&leaselab(&["explain", question]), 0, &[said]);
    }
}

/// Renewals that succeed again prolong the grace period until sanlock has stopped counting its signals.
#[test]
fn no_signal_is_demanded_beyond_sanlocks_limit() {
    let here = with_scenario("limit", &healing(""));
    check(&leaselab_in(&here, "simulate it.toml --seed 49"), 0, &["!did not end its programs"]);
}
