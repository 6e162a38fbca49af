//! Tests that `tune` and `scenario import` tell the story that a log tells. The texts in this file are model-written.
//! `tests/data/operators/logs/README.md` says where the files come from.

use crate::support::{assert_misuse, depth, folder, leaselab_in, leaselab_reading, printed, root, stdout, unwrapped};
use inputs::{Source, collect};
use proptest::prelude::*;
use std::process::Output;
use tune::answer::{Current, Outages, answer};
use tune::{listing, other_causes};

/// Runs a command in the folder of the logs.
fn run(arguments: &str) -> Output {
    leaselab_in(&root().join("tests/data/operators/logs"), arguments)
}

/// Checks the exit status, and that the output has all texts in `has` and none in `lacks`.
#[track_caller]
fn check(output: &Output, status: i32, has: &[&str], lacks: &[&str]) {
    let text = unwrapped(&printed(output));
    assert_eq!(output.status.code(), Some(status), "{text}");
    for part in has {
        assert!(text.contains(part), "expected {part:?} in {text}");
    }
    for part in lacks {
        assert!(!text.contains(part), "expected no {part:?} in {text}");
    }
}

/// Returns a sanlock.log with these messages, each so many seconds after ten o'clock.
fn log(lines: &[(u32, &str)]) -> String {
    let line = |(at, text): &(u32, &str)| {
        format!("2026-03-01 {}:{:02}:{:02} {} [900]: {text}\n", 10 + at / 3600, at / 60 % 60, at % 60, 1000 + at)
    };
    lines.iter().map(line).collect()
}

fn tune(text: &str) -> Output {
    leaselab_reading(text.as_bytes(), "tune -")
}

fn import(text: &str) -> Output {
    leaselab_reading(text.as_bytes(), "scenario import -")
}

/// Plays an imported scenario.
fn replay(name: &str, imported: &Output) -> Output {
    let folder = folder(name);
    std::fs::write(folder.join("incident.toml"), stdout(imported)).expect("it can be written");
    leaselab_in(&folder, "simulate incident.toml --seed 0 --profile sanlock_3_8_5")
}

const JOINS: (u32, &str) = (0, "s1 lockspace LS:2:/dev/vg/ids:0");
const ASKS: (u32, &str) = (30, "s1:r1 resource LS:vm1:/dev/vg/leases:1048576 for 2,9,4101");

#[test]
fn the_start_of_the_daemon_states_both_timeouts() {
    let has = [
        "Keep io_timeout at 20 seconds",
        "have io_timeout 20 today. The watchdog timeout is 30 s.",
        "after about 191 s",
        "do not use an io_timeout above 14",
    ];
    check(&run("tune a6-start-line.sanlock.log"), 0, &has, &["assumes io_timeout", "a watchdog timeout of 60"]);
    check(&run("tune a6-start-line.sanlock.log --watchdog 60"), 0, &["after about 221 s"], &[]);
    let has = ["io_timeout = 20 watchdog = 30 test_interval = 5 kill_grace = 15"];
    check(&run("scenario import a6-start-line.sanlock.log"), 0, &has, &[]);
}

#[test]
fn later_lines_state_the_io_timeout_of_a_lockspace() {
    let start = (0, "sanlock daemon started 4.0.0 host a (a) io_timeout 20 watchdog_fire_timeout 60");
    for (line, seconds) in [
        ("s1 delta_renew read timeout 15 sec offset 0 /dev/vg/ids", 15),
        ("set_config LS update io_timeout from 20 to 25", 25),
        ("s1 check_our_lease warning 90 last_success 1810", 15),
        ("LS aio timeout WR 0x1:0x2:0x3 ioto 220 to_count 1", 20),
        ("sanlock daemon started 4.0.0 host a (a) io_timeout 30 watchdog_fire_timeout 60", 30),
    ] {
        let text = printed(&tune(&log(&[start, JOINS, (900, line)])));
        assert!(unwrapped(&text).contains(&format!("have io_timeout {seconds} today.")), "{line}: {text}");
    }
    let wdmd = "Mar  1 09:00:00 n1 wdmd[9]: /dev/watchdog0 open with timeout 30\n\
                Mar  1 10:00:00 n1 wdmd[9]: test failed rem 25 now 2445 ping 2440 close 0 renewal 2405 expire 2445 client 8 sanlock_LS:1\n";
    check(&tune(wdmd), 0, &["40 s or more", "have io_timeout 5 today. The watchdog timeout is 30 s."], &[]);
}

#[test]
fn a_half_upgraded_cluster_has_the_timeouts_of_each_host() {
    let folder = folder("logs-half-upgraded");
    for (id, start) in [(1, "3.8.5 host a (old)"), (2, "5.1.1 host b (new) io_timeout 5 watchdog_fire_timeout 30")] {
        let (start, joins) = (format!("sanlock daemon started {start}"), format!("s1 lockspace LS:{id}:/dev/vg/ids:0"));
        std::fs::write(folder.join(format!("{id}.log")), log(&[(0, &start), (9, &joins)])).expect("it can be written");
    }
    check(&leaselab_in(&folder, "tune 1.log 2.log"), 1, &["different io_timeouts", "from 30 to 60 s"], &[]);
    let has = ["io_timeout = 5 watchdog = 30", "io_timeout = 10 starts", "beyond = true"];
    check(&leaselab_in(&folder, "scenario import 1.log 2.log"), 0, &has, &[]);
}

#[test]
fn a_lease_that_is_lost_for_another_cause_is_no_outage() {
    let lacks = ["survives", "does not answer", "Keep io_timeout", "No outage"];
    let has = ["the storage answered with a destroyed host id lease (-223)"];
    check(&run("tune d1-ids-overwritten.sanlock.log"), 1, &[has[0], "No io_timeout helps"], &lacks);
    check(&run("scenario import d1-ids-overwritten.sanlock.log"), 0, &has, &lacks);
    for (line, cause) in [
        ("s1 check_our_lease corrupt -229", "destroyed host id lease (-229)"),
        ("s1 check_our_lease corrupt -260", "that this host had not written (-260)"),
        ("s1 check_our_lease corrupt -263", "declared it dead"),
        ("s1 check_our_lease corrupt -224", "format that this sanlock does not read"),
        ("s1 check_our_lease corrupt -299", "-299, which is unknown"),
        ("s1 check_our_lease failed 101", "its daemon did not run"),
    ] {
        let text = log(&[JOINS, ASKS, (600, line), (600, "s1 kill 4101 sig 15 count 1")]);
        check(&tune(&text), 1, &["lost its leases in LS", cause], &lacks);
        let imported = import(&text);
        check(&imported, 0, &[cause], &lacks);
        let played = printed(&replay("logs-other-cause", &imported));
        assert!(unwrapped(&played).contains("lost its leases"), "{line}: {played}");
    }
}

#[test]
fn outages_beside_another_cause_get_their_own_advice() {
    let error = "s1 renewal error -5 delta_length 0 last_success 1080";
    let text = log(&[JOINS, (100, error), (110, error), (900, "s1 check_our_lease corrupt -261")]);
    let has =
        ["Leases were lost, but not to a storage outage", "1 outage in", "survives the outages that were recognised"];
    check(&tune(&text), 1, &has, &["every observed outage"]);
}

#[test]
fn a_lockspace_without_a_timeout_loses_no_lease() {
    let late = |gap| format!("s1 check_our_lease failed {gap} (no_timeout)");
    let text = log(&[JOINS, ASKS, (600, &late(80)), (601, &late(81)), (680, &late(160))]);
    check(
        &tune(&text),
        1,
        &["LS of the host has NO_TIMEOUT", "down for 160 s or more"],
        &["lost its leases", "is free"],
    );
    assert_misuse(&import(&text), &["NO_TIMEOUT", "\"LS\""]);
}

#[test]
fn logs_of_other_programs_are_refused_by_name() {
    for (file, name) in
        [("d2-broker.log", "broker.log"), ("e4-agent.log", "agent.log"), ("e5-engine.log", "engine.log")]
    {
        for command in ["tune", "scenario import"] {
            assert_misuse(&run(&format!("{command} {file}")), &[&format!("found {name} of"), "not read"]);
        }
        let beside = run(&format!("tune d4-other-nfs-server.messages {file}"));
        check(&beside, 3, &["is not known", &format!("not read: it is {name}")], &["No outage"]);
    }
    let helper = "MainProcess|jsonrpc/1::DEBUG::2026-03-01 10:00:00,100::iscsi::153::storage.iscsi::(rescan) begins\n";
    assert_misuse(&tune(helper), &["found supervdsm.log"]);
    let imageio = "2026-03-01 10:00:00,100 INFO    (Thread-1) [http] OPEN connection=1\n\
                   2026-03-01 11:00:00,100 INFO    (Thread-1) [http] CLOSE connection=1\n";
    assert_misuse(&tune(imageio), &["expected sanlock.log"]);
    check(&tune(&log(&[(0, "backup begins"), (900, "backup ends")])), 3, &["\"backup begins\""], &["No outage"]);
}

#[test]
fn shared_requests_stay_shared() {
    let has = ["node1 reads the metadata of vg1", "node2 reads the metadata of vg1"];
    check(&run("scenario import d3-shared"), 0, &has, &["change-group"]);
    let error = "s1 renewal error -5 delta_length 0 last_success 1080";
    let text = log(&[JOINS, (100, error), (130, "s1:r1 resource LS:lv:/dev/vg/ids:70254592:SH for 2,9,7")]);
    check(&import(&text), 0, &["asks for lv, shared", "mode = \"shared\""], &["do = \"acquire\""]);
}

#[test]
fn a_storage_without_leases_has_no_outage() {
    check(&run("scenario import d4-other-nfs-server.messages"), 0, &[], &["does not answer", "cut"]);
    check(
        &run("tune d4-other-nfs-server.messages"),
        1,
        &["No outage", "Not counted as an outage: NFS server backup"],
        &[],
    );
    let nfs = "Mar  1 11:00:00 n1 kernel: nfs: server a not responding\nMar  1 11:01:00 n1 kernel: nfs: server a OK\n";
    let paths = "Mar  1 11:00:00 n1 multipathd: mpatha: remaining active paths: 0\n\
                 Mar  1 11:01:00 n1 multipathd: mpatha: remaining active paths: 1\n";
    for (path, failure, counts) in [
        ("/rhev/data-center/mnt/a:_sd/x/dom_md/ids", nfs, true),
        ("/rhev/data-center/mnt/b:_sd/x/dom_md/ids", nfs, false),
        ("/rhev/data-center/mnt/a:_sd/x/dom_md/ids", paths, false),
        ("/dev/vg/ids", paths, true),
    ] {
        let text = log(&[(0, &format!("s1 lockspace LS:1:{path}:0"))]) + failure;
        assert_eq!(stdout(&tune(&text)).contains("1 outage"), counts, "{text}");
        assert_eq!(stdout(&import(&text)).contains("does not answer"), counts, "{text}");
    }
}

#[test]
fn a_surviving_host_tells_of_the_dead_one() {
    let text = log(&[JOINS, (600, "s1 host 1 1 3560 is failing"), (660, "s1 host 1 1 3560 is dead")]);
    check(&tune(&text), 1, &["host id 1 had stopped renewing by 1 Mar 2026 10:10:00"], &[]);
    check(&import(&text), 0, &["host-id-1 stops renewing, and no file says why"], &["does not answer"]);
}

#[test]
fn other_trouble_is_named_beside_no_outage() {
    for (line, note) in [
        ("s1 add_lockspace fail result -19", "a join of LS failed with -19"),
        (
            "s1 kill 4101 sig 9 count 1",
            "programs were killed at 1 Mar 2026 10:10:00, because the host was leaving the lockspace LS",
        ),
        ("s1 check_other_lease invalid for host 0 0 ts 0 name in LS", "other host id leases in LS were invalid"),
    ] {
        check(&tune(&log(&[JOINS, (600, line)])), 1, &["No outage appears in", note], &[]);
    }
}

#[test]
fn a_timeout_of_any_io_is_an_outage() {
    for line in [
        "r2 ballot 2 dblock read2 error -202",
        "s1:r2 release_token timeout r_flags 0",
        "write_sectors leader offset 1048576 rv -202 /dev/vg/leases",
    ] {
        check(&tune(&log(&[JOINS, (600, line)])), 0, &["1 outage in"], &["No outage"]);
    }
}

#[test]
fn logs_of_newer_daemons_are_read_whole() {
    for version in ["3.9.5", "5.1.1"] {
        let has = ["have io_timeout 7 today.", "lost its leases at"];
        check(&run(&format!("tune cut-{version}.sanlock.log.xz")), 0, &has, &["not understood"]);
        let has = ["destroyed host id lease (-223)"];
        check(&run(&format!("tune overwritten-{version}.sanlock.log.xz")), 1, &has, &["not understood", "1 outage"]);
        check(&run(&format!("scenario import overwritten-{version}.sanlock.log.xz")), 0, &has, &["not understood"]);
    }
    check(&run("tune bystander-5.1.1.sanlock.log.xz"), 1, &["No outage appears in"], &["not understood"]);
}

#[test]
fn no_path_retry_goes_where_vdsm_leaves_it_alone() {
    check(&run("tune --outages 12 --length 100s"), 0, &["under overrides", "a file in /etc/multipath/conf.d"], &[]);
}

/// What `tune` and `scenario import` make of a log.
#[derive(PartialEq, Debug)]
struct Story {
    outages: String,
    findings: Vec<String>,
    recommended: Option<u32>,
    scenario: Option<String>,
    /// Whether `tune` would say that there was no outage, and nothing else.
    is_all_clear: bool,
}

/// Returns the story of a log, and the list of files that `tune` prints.
fn story(text: &str) -> (Story, String) {
    let collection = collect(&[Source::text("log", None, text)], &mut |_, _| {}).expect("it is text");
    let mut evidence = tune::evidence::evidence(&collection);
    let (outages, findings) = (Outages::seen(&mut evidence, None), other_causes::described(&evidence));
    let is_decided = listing::silent(&collection, &evidence, &outages) == Ok(None);
    let story = Story {
        outages: listing::seen(&outages, true),
        recommended: answer(&outages, Current::of(&evidence), 60.0, 0.1).recommended,
        scenario: import::import_all(&collection, &[], &[], false).ok().map(|imported| imported.text),
        is_all_clear: is_decided && findings.is_empty() && outages.logged().is_empty(),
        findings,
    };
    (story, unwrapped(&listing::read(&collection.files, true)))
}

/// Returns a healthy log, and logs with each kind of failure.
fn logs() -> Vec<String> {
    let start = (0, "sanlock daemon started 5.1.1 host a (a) io_timeout 10 watchdog_fire_timeout 30");
    let with = |lines: &[(u32, &str)]| log(&[&[start, JOINS, ASKS], lines, &[(2000, "s1 host 1 1 77 b")]].concat());
    let vdsm = |at: &str, state: &str| {
        let domain = "6f0c1d52-3b1e-4a57-9d7f-0c5d2b9a1e01";
        format!(
            "2026-03-01 {at}:00,121+0000 INFO  (check/loop) [storage.Monitor] Domain {domain} became {state} (monitor:482)\n"
        )
    };
    vec![
        with(&[]),
        with(&[(100, "s1 renewal error -5 delta_length 0 last_success 1080")]),
        with(&[(100, "s1 renewed 1100 delta_length 35 too long")]),
        with(&[(100, "s1 delta_caw_renew read rv -5 offset 0 /dev/vg/ids")]),
        with(&[(140, "s1 check_our_lease warning 60 last_success 1080"), (160, "s1 check_our_lease failed 80")]),
        with(&[(160, "s1 check_our_lease failed 80 (no_timeout)")]),
        with(&[(100, "s1 check_our_lease corrupt -223"), (100, "s1 kill 4101 sig 15 count 1")]),
        vdsm("10:00", "INVALID") + &vdsm("10:02", "VALID"),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(depth(100, 600)))]

    #[test]
    fn unknown_words_change_nothing_or_are_named(
        text in prop::sample::select(logs()),
        (line, place, is_ending) in any::<(prop::sample::Index, prop::sample::Index, bool)>(),
        unknown in "zq[a-z]{1,4}( [0-9]{1,3}|=[0-9]{1,3})?|\\(zq[a-z]{1,6}\\)",
    ) {
        let mut lines = text.lines().map(str::to_owned).collect::<Vec<_>>();
        let number = line.index(lines.len());
        let line = &mut lines[number];
        // The message begins after the head, which ends with a bracket.
        let message = line.rfind(']').expect("it has a head");
        // A word before the name of a lockspace would be a part of that name.
        let is_gap = |at: &usize| *at > message && !line[*at..].starts_with(" LS:");
        let gaps = line.match_indices(' ').map(|(at, _)| at).filter(is_gap).collect::<Vec<_>>();
        let at = if is_ending { line.len() } else { *place.get(&gaps) };
        line.insert_str(at, &format!(" {unknown}"));
        let ((before, _), (after, files)) = (story(&text), story(&lines.join("\n")));
        prop_assert!(before.is_all_clear || !after.is_all_clear, "{lines:#?}");
        let is_named = files.contains(&format!("not understood: line {} ", number + 1));
        prop_assert!(before == after || is_named, "{lines:#?}\n{files}\n{before:#?}\n{after:#?}");
    }
}
