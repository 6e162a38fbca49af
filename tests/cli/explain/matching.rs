//! A message matches whole, or is unknown, and one event is one finding. The folders in `tests/data/messages` are from
//! emulated hosts. The files beside them have the programs' formats with invented values.

use crate::explain::messages::answer;
use crate::support::{folder, leaselab_in, read, root, stdout, unwrapped};
use explain::table::Severity;
use serde_json::Value;
use std::path::{Path, PathBuf};

fn data() -> PathBuf {
    root().join("tests/data/messages")
}

fn logged(message: &str) -> String {
    format!("2026-03-02 10:00:00 5000 [1200]: {message}\n")
}

/// Returns the kinds of the findings that are no notes, and the text of `doctor`.
fn doctor(folder: &Path, files: &str) -> (Vec<String>, String) {
    let run = |flags: &str| stdout(&leaselab_in(folder, &format!("doctor {files}{flags}")));
    let report: Value = serde_json::from_str(&run(" --json")).expect(files);
    let findings = report["findings"].as_array().expect("a list").iter().filter(|it| it["weight"] != "note");
    let mut kinds = findings.map(|it| it["kind"].as_str().expect("a text").to_owned()).collect::<Vec<_>>();
    kinds.sort();
    (kinds, unwrapped(&run("")))
}

#[track_caller]
fn check(lines: &str, present: &str, absent: &str) {
    let answer = answer(lines);
    let text = unwrapped(&explain::text::answer(&answer));
    assert!(answer.unknown.lines == 0 && !text.contains("not known"), "{lines}\n{text}");
    assert!(text.contains(present) && !text.contains(absent), "{lines}\n{text}");
}

#[test]
fn an_error_is_no_routine_step() {
    for (file, kind) in [
        ("b1-release-failed.log", "release-failed"),
        ("b2-disks-unreadable.log", "lease-unreadable"),
        ("b3-orphan-blocks.log", "orphans-block"),
        ("b4-swallowed.log", "lvm-lock-volume-inactive"),
    ] {
        assert_eq!(doctor(&data(), file).0, [kind], "{file}");
    }
}

#[test]
fn each_message_has_its_own_meaning() {
    for (file, present, absent) in [
        ("c1-vdsm-lost-leases.txt", "Two hosts may have been the pool manager", "daemon has ended"),
        ("c2-no-dlm.txt", "dlm does not run", "cannot open"),
        ("c3-join-minus-one.txt", "-1 names no reason", "does not hold"),
        ("c4-get-hosts.txt", "No lease is involved", "shared"),
        ("c5-killpath-not-set.txt", "Nothing was run", "SIGKILL"),
        ("c6-nothing-written.log", "Nothing was written", "is gone"),
        ("c7-first-group.txt", "--lockopt skipgl", "reads without"),
        ("c8-missing-disk.txt", "Waiting does not help", "Try again"),
        ("c9-whose-code.txt", "wrong magic number", "orphan"),
        ("d1-pids-stuck.log", "given up killing", " VM"),
        ("d2-damaged-vote.log", "vote on the disk is damaged", "format"),
        ("d3-wdmd-marker.txt", "Do not remove the marker", "already has"),
        ("d4-adopt-failed.txt", "asks for a reset", " VM"),
        ("d5-bad-magic.log", "release its leases, while it runs on", "no lease at"),
        ("d6-lock-volume.txt", "line before it has the reason", "Try again"),
        ("reservations.txt", "Fencing has failed", " VM"),
    ] {
        check(&read(&data().join(file)), present, absent);
    }
    for (line, present, absent) in [
        ("Skipping global lock: lockspace not found or started", "only if none of its volumes is active", " VM"),
        ("S lvm_vg0 add_lockspace_san add_lockspace error -17", "an earlier lvmlockd", "keeps it"),
        ("S lvm_vg0 prepare_lockspace_san stat error 2 disk_path /dev/mapper/a", "not there yet", "refused"),
        ("helper pid 173 dead wait 0", "normal if the service stops", " VM"),
        ("lockd lock_gl result: reply error 104", "lvmlockd died", " VM"),
        ("sd 0:0:0:1: reservation conflict", "fenced", " VM"),
        ("r3 paxos_caw_release compare_and_write error -286", "release the lease again", "tries again"),
        ("-286", "release it again", "tries again"),
        ("s1 renewal error -1", "names no reason", "does not hold"),
        ("init done -28", "No space left on device", "not in the lockspace"),
        ("acquire done -28", "not in the lockspace", "No space"),
        ("release done -1", "does not hold", "no reason"),
    ] {
        check(line, present, absent);
    }
}

#[test]
#[ignore = "slow"]
fn a_part_of_a_line_explains_nothing() {
    for message in [
        "s1 moon check_our_lease failed 80",
        "s1 check_our_lease failed 80 moons",
        "s1:r2 paxos_acquire moon -5",
        "s1:r2 release async moon",
        "s1 delta_acquire write 1 -5 3 moon",
        "s1 blocked lockspace moon",
        "moon EPIPE",
        "moon signal 2",
    ] {
        assert!(!answer(message).is_recognised() && !answer(&logged(message)).is_recognised(), "{message}");
    }
    for count in [1, 2, 9] {
        let answer = answer(&(logged("s1 add_lockspace done") + &"  The moon is full\n".repeat(count)));
        assert_eq!((answer.explanations.len(), answer.unknown.lines), (1, count as u64));
    }
}

#[test]
#[ignore = "slow"]
fn the_logs_of_emulated_hosts_have_one_finding_for_each_event() {
    for (file, kinds) in [
        ("healthy-3.8.5/A.sanlock.log", &[][..]),
        ("healthy-3.8.5/A.lvmlockd-dump.gz", &[]),
        ("orphan/A.sanlock.log", &[]),
        ("orphan-of-the-global-lock/A.sanlock.log", &[]),
        ("orphan/A.journal", &["lvm-lockspace-left", "lvm-no-device-node", "lvmlockd-died", "unknown-lines"]),
        ("two-writers-after-a-reset/A.sanlock.log", &["daemon-started-again"]),
        ("storage-lost-5.1.1/A.sanlock.log.gz", &["lease-lost"]),
        ("storage-lost-5.1.1/A.journal.gz", &["unknown-lines", "watchdog-failed"]),
    ] {
        let (found, text) = doctor(&data(), file);
        assert_eq!(found, kinds, "{text}");
        assert!(
            [" VM", "SIGKILL", "manager", "no longer saves these leases"].iter().all(|word| !text.contains(word)),
            "{text}"
        );
        assert_eq!(text.contains("volumes of vg0, remove them"), file.starts_with("storage-lost"), "{text}");
    }
}

#[test]
fn a_boot_and_an_orderly_restart_are_routine() {
    let start = "sanlock daemon started 3.8.5 host a (a)";
    let joined = logged(start) + &logged("s1 lockspace lvm_a:1:/dev/a:0");
    let worst = |more: String| answer(&(joined.clone() + &more)).explanations[0].severity;
    assert_eq!(worst(logged(start)), Severity::Problem);
    for end in ["helper pid 173 dead wait 0", "helper pid 13 term signal 15"] {
        let restart = logged(end) + &logged(start);
        assert_eq!(answer(&(joined.clone() + &restart)).explanations[0].id, "daemon-started-again");
        assert_eq!(worst(logged("s1 free lockspace") + &restart), Severity::Routine);
    }
    assert_eq!(worst(format!("2026-03-02 15:00:00 6000 [1]: {start}")), Severity::Routine);
}

#[test]
fn each_host_has_its_own_finding_and_io_timeout() {
    let of_host = |host: &str, seconds: u32| {
        [format!("delta_renew read timeout {seconds} sec"), "renewal error -202".to_owned()]
            .map(|message| format!("Mar  2 10:00:00 {host} sanlock[9]: s1 {message}\n"))
            .concat()
    };
    let folder = folder("own-io-timeout");
    std::fs::write(folder.join("log"), of_host("a", 5) + &of_host("b", 20)).expect("it is writable");
    let (kinds, text) = doctor(&folder, "log");
    let (a, b) = text.split_once("host b").expect("it is named");
    assert!(kinds == ["renewal-error"; 2] && a.contains("leases 40 s") && b.contains("leases 160 s"), "{text}");
}

#[test]
fn the_files_of_one_host_share_io_timeout_and_events() {
    let (kinds, text) = doctor(&data().join("storage-lost-5.1.1"), "A.journal.gz A.sanlock.log.gz");
    assert_eq!(kinds, ["lease-lost", "unknown-lines"], "{text}");
    assert_eq!(doctor(&data().join("storage-lost-5.1.1"), "A.sanlock.log.gz A.status").0, ["renewal-late"]);
    let folder = folder("io-timeout-of-the-status");
    for (name, text) in [
        ("a.status", "daemon a\ns LS:1:/dev/a:0\n    space_id=1\n    io_timeout=20\n".to_owned()),
        ("a.sanlock.log", logged("s1 renewal error -5")),
        ("b.sanlock.log", logged("s1 renewal error -5")),
    ] {
        std::fs::write(folder.join(name), text).expect("it is writable");
    }
    for (files, times) in
        [("a.sanlock.log a.status", "leases 160 s"), ("b.sanlock.log a.status", "assume an io_timeout of 10 s")]
    {
        let (_, text) = doctor(&folder, files);
        assert!(text.contains(times), "{text}");
    }
}

#[test]
fn the_state_does_not_grow_with_the_log() {
    let mut explainer = explain::Explainer::new(None);
    let mut sizes = Vec::new();
    for number in 1..=3_000 {
        for line in ["sanlock daemon started 3.8.5".to_owned(), format!("s{number} kill {number} sig 9")] {
            explainer.line(Some(explain::Head::default()), &line);
        }
        if number % 1_500 == 0 {
            sizes.push(format!("{explainer:?}").len());
        }
    }
    assert!(sizes[1] < sizes[0] + 5_000, "{sizes:?}");
}

#[test]
#[ignore = "slow"]
fn an_unknown_question_lists_topics_and_scenarios() {
    assert!(!answer("is my watchdog safe?").is_recognised());
    let output = leaselab_in(root(), &["explain", "can two LVM hosts have the same host id?"]);
    let text = stdout(&output);
    assert!(output.status.code() == Some(3) && text.contains("leaselab explain lvm-same-host-id"), "{text}");
}

#[test]
fn a_log_on_slow_storage_gives_a_sign_of_life_for_each_small_read() {
    let (log, text) = (folder("slow-log").join("sanlock.log"), logged("s1 renewal error -5").repeat(110_000));
    std::fs::write(&log, text).expect("it is writable");
    let (mut signs, mut kept) = (0, 0);
    let mut take = |_: &Path, text: &[u8], _: &mut dyn FnMut(&str)| {
        kept = text.len();
        Ok(true)
    };
    assert!(::doctor::disks::read_among(&[log], &mut take, &mut |_| signs += 1).is_ok());
    assert!(kept == 5 << 20 && signs >= kept / (16 << 10), "{signs} signs for {kept} bytes");
}

#[test]
fn a_status_names_the_lockspace_of_a_line_only_if_the_tag_is_its_own() {
    let folder = folder("tag-of-the-status");
    let status = root().join("tests/data/claims/two-writers-after-a-reset/B.status");
    std::fs::copy(status, folder.join("B.status")).expect("it is writable");
    let restart = logged("sanlock daemon started 3.8.5 host b (B)");
    for (tag, later, is_named) in [("s3", "", true), ("s77", "", false), ("s3", restart.as_str(), false)] {
        let log = logged(&format!("{tag} check_our_lease failed 80")) + later;
        std::fs::write(folder.join("B.sanlock.log"), log).expect("it is writable");
        let (_, text) = doctor(&folder, "B.sanlock.log B.status");
        assert_eq!(text.contains("volumes of vg0, remove them"), is_named, "{text}");
    }
}

#[test]
fn no_space_on_a_host_of_lvm_may_be_a_full_lun() {
    let (_, text) = doctor(&data(), "healthy-3.8.5/A.sanlock.log");
    assert!(text.contains("full thin LUN") && text.contains("the free space"), "{text}");
    assert!(!text.contains("has started"), "routine lines are no notes: {text}");
}
