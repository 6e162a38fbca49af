//! What libvirt does with a VM's lease, with and without a manager. `tests/interop/libvirt` compares it with the real one.

use crate::support::own_file::with_file;
use crate::support::{assert_has, assert_misuse, cases, json, leaselab_in, printed, read, run, unwrapped};
use std::path::Path;

const UNREGISTERED: &str = "libvirt resumes a paused VM without its lease if sanlock has ended since the VM started";
const ANY_VERSION: &str = "libvirt resumes a paused VM even if another host has held the VM's lease";
const SWITCHOVER: &str = "libvirt lets a VM run on without its lease if a live migration fails at its switchover";
const RELEASES: [&str; 2] = ["sanlock_3_8_5", "sanlock_5_1"];

/// Copies a file, with a change.
fn derive(folder: &Path, from: &str, to: &str, change: impl Fn(&str) -> String) {
    let (before, after) = (read(&folder.join(from)), change(&read(&folder.join(from))));
    assert_ne!(before, after);
    std::fs::write(folder.join(to), after).unwrap();
}

fn two_hosts(keys: &str, events: &[&str]) -> String {
    let events = events.iter().map(|event| format!("  {{ {event} }},\n")).collect::<String>();
    format!(
        "cluster.hosts = 2\nmanager.present = false\nvm = [{{ name = 'db', lease = 'R1' }}]\n\
         run = {{ profile = 'sanlock_3_8_5', duration = '700s' }}\n{keys}\nevent = [\n{events}]\n"
    )
}

#[test]
fn a_vm_that_sanlock_has_forgotten_resumes_beside_its_second_copy() {
    let folder = cases("forgotten", "libvirt");
    for file in ["resume-after-sanlock-restart.toml", "resume-while-sanlock-is-down.toml"] {
        let text = run(&folder, &format!("simulate {file} --profile sanlock_3_8_5 --seed 0"), 1);
        assert_has(&text, &["db ran on both host A and host B", "libvirt did not request the lease", UNREGISTERED]);
        run(&folder, &format!("simulate {file} --profile sanlock_3_8_5 --with registered_resume --seeds 3 -q"), 0);
    }
}

#[test]
#[ignore = "slow"]
fn simulate_and_check_find_the_forgotten_vm_without_its_timing() {
    let folder = cases("any-timing", "libvirt");
    derive(&folder, "any-timing.toml", "no-restart.toml", |text| {
        text.lines().filter(|line| !line.contains("shutdown")).flat_map(|line| [line, "\n"]).collect()
    });
    for profile in RELEASES {
        for command in ["simulate", "check"] {
            assert_has(&run(&folder, &format!("{command} any-timing.toml --profile {profile}"), 1), &[UNREGISTERED]);
        }
        run(&folder, &format!("simulate no-restart.toml --profile {profile} -q"), 0);
        assert_has(&run(&folder, &format!("check no-restart.toml --profile {profile}"), 1), &[ANY_VERSION]);
        run(
            &folder,
            &format!("check no-restart.toml --profile {profile} --with resumed_version --property I-IMAGE"),
            0,
        );
    }
    run(&folder, "simulate any-timing.toml --profile hardened -q", 0);
    assert_has(&run(&folder, "check any-timing.toml --profile hardened", 0), &["No violation within the bounds"]);
}

#[test]
#[ignore = "slow"]
fn a_failed_switchover_or_dump_leaves_a_vm_without_its_lease() {
    let start = "at = '200s', do = 'start-vm', host = 'B'";
    for job in ["do = 'fail-dump'", "do = 'migrate-vm', to = 'B', target_dies = true"] {
        let job = format!("at = '100s', host = 'A', {job}");
        let folder = with_file("failed-job", &two_hosts("", &[&job, start]));
        for command in ["simulate", "check"] {
            assert_has(
                &run(&folder, &format!("{command} my.toml"), 1),
                &["kept running without its lease", SWITCHOVER],
            );
        }
        run(&folder, "simulate my.toml --with failed_switchover --seeds 5 -q", 0);
        let remedy = "at = '150s', do = 'suspend-vm', host = 'A', lasts = '1s'";
        run(
            &with_file("failed-job-remedy", &two_hosts("", &[&job, remedy, start])),
            "simulate my.toml --seeds 5 -q",
            0,
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_failed_job_neither_pauses_nor_moves_a_vm() {
    let folder = with_file("only-dump", &two_hosts("", &["at = '100s', host = 'A', do = 'fail-dump'"]));
    run(&folder, "check my.toml --property I-IMAGE", 0);
    let events = [
        "at = '100s', host = 'A', do = 'suspend-vm'",
        "at = '110s', host = 'A', do = 'migrate-vm', to = 'B', target_dies = true",
        "at = '200s', host = 'A', do = 'resume-vm'",
    ];
    run(&with_file("paused-target-dies", &two_hosts("", &events)), "gate my.toml --seeds 2", 0);
}

#[test]
#[ignore = "slow"]
fn the_test_that_tune_saves_for_libvirt_fails_without_its_retries() {
    let folder = with_file("tuned-libvirt", "");
    run(&folder, "tune --length 100s --product libvirt --storage iscsi --scenario tuned.toml", 0);
    run(&folder, "gate tuned.toml --seeds 4 --set no_path_retry=16", 1);
}

#[test]
fn a_vm_whose_resume_was_refused_stays_paused() {
    let text = run(&cases("twice", "libvirt"), "simulate resume-twice.toml --profile sanlock_3_8_5 --seed 0", 1);
    assert_has(&text, &["2:47 db resumed on host A", ANY_VERSION]);
}

#[test]
fn a_start_fails_if_sanlock_ends_while_it_waits_for_the_lease() {
    let events = [
        "at = '100s', do = 'power-loss', host = 'A'",
        "at = '160s', do = 'start-vm', host = 'B'",
        "at = '170s', do = 'kill-daemon', host = 'B'",
    ];
    let folder = with_file("killed-in-acquire", &two_hosts("", &events));
    run(&folder, "simulate my.toml --seed 0 --trace run.trace -q", 0);
    assert_has(&read(&folder.join("run.trace")), &["B.0 exit"]);
}

#[test]
#[ignore = "slow"]
fn the_advice_against_stale_memory_changes_the_run() {
    let folder = cases("advice", "libvirt");
    let text = run(&folder, "simulate advice-followed.toml --profile sanlock_3_8_5 --seed 112", 1);
    assert_has(&text, &["Destroy the paused copy of a VM before you start or resume the VM on another host."]);
    derive(&folder, "advice-followed.toml", "destroyed.toml", |text| {
        format!("{text}\n[[event]]\nafter = 'vm-up'\nat = '57s'\nhost = 'A'\ndo = 'crash-vm'\n")
    });
    run(&folder, "simulate destroyed.toml --profile sanlock_3_8_5 --seeds 100..200 --property I-IMAGE -q", 0);
}

#[test]
#[ignore = "slow"]
fn a_pass_for_plain_libvirt_says_what_the_manager_did_for_it() {
    let folder = cases("relied", "libvirt");
    for (file, deed, status, without_manager) in [
        ("suspended", "destroys paused VMs", 1, "I-IMAGE is violated"),
        ("dead-host", "starts VMs on other hosts", 1, "db was down for longer"),
        ("rejoin", "rejoins lockspaces", 1, "db was down for longer"),
        ("error", "resumes paused VMs", 0, "50 s (limit 130 s)"),
    ] {
        let gate = format!("gate libvirt-{file}.toml --seeds 4 --json out.json");
        let text = run(&folder, &gate, 0);
        assert_has(&text, &[deed, "Write present = false under [manager]"]);
        assert_eq!(unwrapped(&text).matches("Warning:").count(), 1, "{text}");
        assert_eq!(text.contains("error_policy='stop'"), ["rejoin", "error"].contains(&file), "{text}");
        assert_has(&json(&folder.join("out.json"))["tested"][0]["warnings"].to_string(), &[deed]);
        let stated = "present=true,error_policy=stop,no_path_retry=16,our_host_name=true";
        let text = run(&folder, &format!("{gate} --set {stated}"), 0);
        assert!(!text.contains("Warning"), "{text}");
        assert_has(&run(&folder, &format!("{gate} --set present=false"), status), &[without_manager]);
    }
    derive(&folder, "libvirt-error.toml", "short.toml", |text| text.replace("45s", "5s"));
    assert!(!run(&folder, "gate short.toml --seeds 4", 0).contains("Warning"));
}

#[test]
#[ignore = "slow"]
fn without_a_manager_only_events_start_resume_and_join() {
    let limit = "expect.max_downtime = '400s'";
    let stop = format!("{limit}\nstorage = [{{ no_path_retry = 3, error_policy = 'stop' }}]");
    let (outage, short_outage) = ("at = '100s', do = 'cut', lasts = '120s'", "at = '100s', do = 'cut', lasts = '38s'");
    let (join, start) = ("at = '240s', do = 'join', host = 'B'", "at = '320s', do = 'start-vm', host = 'B'");
    let reboot = "at = '100s', do = 'power-loss', lasts = '30s'";
    for (keys, events, status) in [
        (limit, &[outage, start][..], 1),
        (limit, &[outage, join, start], 0),
        (limit, &[reboot], 1),
        (limit, &[reboot, start], 0),
        (&stop, &[short_outage], 1),
        (&stop, &[short_outage, "at = '170s', do = 'resume-vm', host = 'A'"], 0),
    ] {
        let text = run(&with_file("unmanaged", &two_hosts(keys, events)), "gate my.toml --seeds 4", status);
        assert_eq!(text.contains("I-UP is violated"), status == 1, "{text}");
    }
    let text = run(&with_file("unmanaged", &two_hosts(limit, &[reboot])), "simulate my.toml --seed 0", 1);
    assert_has(&text, &["The file has no manager, so nothing starts or resumes the VM again."]);
}

#[test]
fn what_needs_a_manager_is_named_in_a_file_without_one() {
    let folder = with_file("needs-manager", &two_hosts("", &["at = '100s', do = 'cut-link', host = 'A'"]));
    assert_has(
        &run(&folder, "gate my.toml --seeds 1", 1),
        &["cut-link has no effect here, because the file has no manager"],
    );
    let folder = with_file("pool-needs-manager", &two_hosts("pool.lease = 'R1'", &[]));
    assert_misuse(
        &leaselab_in(&folder, "gate my.toml"),
        &["my.toml:2: [manager] present: expected true in a file with [pool]"],
    );
}

#[test]
#[ignore = "slow"]
fn new_files_for_plain_libvirt_have_no_manager() {
    let folder = with_file("new-libvirt", "");
    for (command, status) in [
        ("scenario new vm --vms 4 -o", 0),
        ("scenario new cluster -o", 0),
        ("scenario new host-dies -o", 1),
        ("tune --length 100s --scenario", 0),
    ] {
        run(&folder, &format!("{command} new.toml --force --product libvirt --storage iscsi"), 0);
        assert_has(&read(&folder.join("new.toml")), &["present = false"]);
        let text = run(&folder, "gate new.toml --seeds 4", status);
        assert!(!text.contains("Warning") && !text.contains("no effect"), "{command}: {text}");
    }
    run(&folder, "scenario new host-dies -o new.toml --force --product libvirt --storage iscsi", 0);
    derive(&folder, "new.toml", "patient.toml", |text| {
        text.replace("max_downtime = \"60s\"", "max_downtime = \"170s\"")
    });
    run(&folder, "gate patient.toml --seeds 10", 0);
}

#[test]
fn an_import_tells_plain_libvirt_from_ovirt_and_names_what_it_drops() {
    let folder = with_file("import-libvirt", "");
    let import = |lockspace: &str, action: &str, second_disk: &str| {
        let xml = format!(
            "<domain type='kvm'>\n<name>db</name>\n<on_lockfailure>{action}</on_lockfailure>\n<devices>\n\
             <disk type='file'><driver name='qemu' error_policy=\"stop\"/></disk>\n\
             <disk type='file' device='{second_disk}'><driver name='qemu'/></disk>\n\
             <lease><lockspace>{lockspace}</lockspace><key>db</key><target path='/x' offset='1048576'/></lease>\n\
             </devices>\n</domain>\n"
        );
        std::fs::write(folder.join("db.xml"), xml).unwrap();
        let output = leaselab_in(&folder, "scenario import node1=db.xml -o out.toml --force");
        (printed(&output), read(&folder.join("out.toml")))
    };
    let (text, file) = import("LS", "pause", "disk");
    assert_has(&file, &["present = false", "product = \"libvirt\"", "error_policy = \"stop\""]);
    for told in [text, file] {
        assert_has(&told, &["Not simulated: on_lockfailure = \"pause\".", "Not simulated: error_policy = \"report\"."]);
    }
    let (text, file) = import("0c8b6e2e-6a3c-4d5e-9f10-1a2b3c4d5e6f", "poweroff", "cdrom");
    assert!(!file.contains("present") && !text.contains("Not simulated"), "{text}{file}");
}

#[test]
fn explain_knows_why_a_vm_has_no_lease_and_what_on_lockfailure_takes() {
    let folder = with_file("explain-libvirt", "");
    for (words, parts) in [
        ("Process not registered, not acquiring lock", ["sanlock has ended since the VM started", "two hosts"]),
        (
            "unsupported configuration: Failure action restart is not supported by sanlock",
            ["only poweroff and pause", "stale memory"],
        ),
        ("on_lockfailure", ["only poweroff and pause", "stale memory"]),
    ] {
        assert_has(&run(&folder, &format!("explain {words}"), 0), &parts);
    }
}
