//! Tests which outages are found in files: in recorded ones (`tests/data/samples`), and in lines as people paste them.
//! All texts in this file are our own.

use inputs::{Source, collect};
use std::path::Path;
use tune::answer::{Answer, Current, Outages, answer};
use tune::evidence::{Evidence, Kind, evidence};
use tune::listing;
use tune::measurements::{Measured, measured};

fn read(sources: &[Source]) -> Vec<Evidence> {
    evidence(&collect(sources, &mut |_, _| {}).unwrap_or_else(|why| panic!("{why}")))
}

fn sample(name: &str) -> Source {
    Source::file(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/samples").join(name), None)
}

/// Returns the list of outages in some texts, each of which is a file, in one line, and the answer.
fn outages_and_answer(texts: &[&str], observed: Option<f64>) -> (String, Answer) {
    let sources = texts.iter().enumerate().map(|(number, text)| Source::text(format!("{number}"), None, text));
    let mut evidence = read(&sources.collect::<Vec<_>>());
    let outages = Outages::seen(&mut evidence, observed);
    let answer = answer(&outages, Current::of(&evidence), 60.0, 0.1);
    (listing::seen(&outages, true).split_whitespace().collect::<Vec<_>>().join(" "), answer)
}

/// Checks the list of outages in one text, and the io_timeout that is recommended.
fn check(text: &str, expected: &str, recommended: Option<u32>) {
    let (found, answer) = outages_and_answer(&[text], None);
    assert_eq!(found, expected, "{text}");
    assert_eq!(answer.recommended, recommended, "{text}\n{}", answer.why);
}

/// The host had no storage from second 7208.9 to 7238.9, and from 7264.0 to 7402.4 (`incident/timeline.txt`).
#[test]
fn recorded_files_show_the_outages_that_there_were() {
    for (file, kind, truth) in [
        ("incident/node1.sanlock.log", Kind::SanlockLog, &[30.0, 138.4][..]),
        ("log/node1.vdsm.log", Kind::VdsmLog, &[30.0, 138.4]),
        ("log/node1.journal-short-iso", Kind::Journal, &[138.4]),
        ("log/node1.journal-short", Kind::Journal, &[138.4]),
        // When a lockspace fails, sanlock deletes its list of renewals.
        ("incident/node1.renewal", Kind::Renewal, &[30.0]),
        ("incident/node2.renewal", Kind::Renewal, &[]),
        ("incident/node2.sanlock.log", Kind::SanlockLog, &[]),
    ] {
        let evidence = read(&[sample(file)]);
        let outages = &evidence[0].outages;
        assert!(outages.iter().all(|outage| outage.kind == kind), "{file}: {outages:?}");
        assert_eq!(outages.len(), truth.len(), "{file}: {outages:?}");
        for (outage, length) in outages.iter().zip(truth) {
            let holds = outage.least() <= *length && outage.most().is_none_or(|most| *length <= most);
            assert!(holds, "{file}: {outage:?}, but it lasted {length} s");
        }
    }
}

#[test]
fn all_files_of_a_host_show_its_outages_once() {
    let files =
        ["incident/node1.sanlock.log", "log/node1.vdsm.log", "log/node1.journal-short", "incident/node1.renewal"];
    let evidence = read(&files.map(sample));
    assert_eq!((evidence.len(), evidence[0].outages.len()), (1, 2), "{evidence:?}");
}

#[test]
fn a_lost_lease_is_an_outage_with_little_data_too() {
    check(
        "2019-07-14 02:53:20 15578 [4352]: s5 check_our_lease failed 80",
        "tune found 1 outage in 1.3 minutes of logs from 1 host: \
         14 Jul 2019 02:52:20 The storage was down for 80 s or more (sanlock.log). \
         The host lost its leases at 02:53:20.",
        Some(10),
    );
    // An I/O that returns an error does not show that the storage works again.
    check(
        "2026-04-13 14:28:15 13277 [701]: s1 renewal error -5 delta_length 0 last_success 13256\n\
         2026-04-13 14:28:25 13287 [701]: LNAME aio collect RD 0x1:0x2:0x3 result -5:0 match res\n\
         2026-04-13 14:28:25 13287 [701]: s1 renewal error -5 delta_length 0 last_success 13256\n\
         2026-04-13 14:29:14 13336 [700]: s1 check_our_lease failed 80",
        "tune found 1 outage in 1.3 minutes of logs from 1 host: \
         13 Apr 2026 14:28:15 The storage was down for 80 s or more (sanlock.log). \
         The host lost its leases at 14:29:14.",
        Some(10),
    );
}

#[test]
fn the_io_timeout_is_read_or_assumed_and_never_invented() {
    for (text, expected) in [
        ("2026-04-13 14:28:45 13307 [701]: s1 delta_renew read timeout 20 sec offset 0 /dev/VG/LV", Some(20)),
        ("2026-04-13 14:30:25 13407 [700]: s1 check_our_lease failed 160", Some(20)),
        ("2026-04-13 14:30:25 13407 [700]: s1 check_our_lease failed 81", Some(10)),
        ("2026-04-13 14:28:45 13307 [701]: worker0 aio timeout 0 0x1:0x2", None),
        ("2026-04-13 14:28:45 13307 [701]: s1 lockspace LS:1:/dev/x/ids:0", None),
    ] {
        let current = Current::of(&read(&[Source::text("x", None, text)]));
        let expected =
            Current { seconds: expected.unwrap_or(10), stated: expected.is_some(), differs: false, slowest_io: None };
        assert_eq!(current, expected, "{text}");
    }
    let (_, answer) = outages_and_answer(
        &["2026-04-13 14:28:45 13307 [701]: s1 delta_renew read timeout 20 sec offset 0 /dev/VG/LV\n\
           2026-04-13 14:28:45 13307 [701]: s1 renewal error -202 delta_length 20 last_success 13247\n\
           2026-04-13 14:30:25 13407 [700]: s1 check_our_lease failed 160"],
        None,
    );
    assert_eq!(answer.recommended, Some(20));
}

#[test]
fn logs_of_the_system_show_lost_leases_and_lost_paths() {
    check(
        "Dec 23 09:26:21 node1 sanlock[1816]: 2019-12-23 09:26:21 2445 [1816]: s2 check_our_lease failed 80\n\
         Dec 23 09:26:22 node1 kernel: watchdog watchdog0: watchdog did not stop!",
        "tune found 1 outage in 1.3 minutes of logs from 1 host: \
         23 Dec 2019 09:25:21 The storage of node1 was down for 80 s or more (sanlock.log). \
         The host lost its leases at 09:26:21. The watchdog was left running, so the host was probably reset.",
        Some(10),
    );
    check(
        "Aug  3 13:41:35 n1 multipathd: mpatha: remaining active paths: 0\n\
         Aug  3 13:42:44 n1 multipathd: mpatha: remaining active paths: 2\n\
         Aug  3 13:42:45 n1 kernel: x",
        "tune found 1 outage in 1.2 minutes of logs from 1 host: \
         3 Aug 13:41:35 The storage of n1 was down for 69 s (journal).",
        Some(14),
    );
    // Here, only wdmd reports the lost lease.
    check(
        "Dec 23 09:26:21 node1 wdmd[900]: test failed rem 59 now 2445 ping 2435 close 0 renewal 2365 expire 2445 client 1816 sanlock\n\
         Dec 23 09:26:31 node1 wdmd[900]: test failed rem 49 now 2455 ping 2435 close 0 renewal 2365 expire 2445 client 1816 sanlock\n\
         Dec 23 09:29:00 node1 kernel: Linux version 5.14.0",
        "tune found 1 outage in 2.6 minutes of logs from 1 host: \
         23 Dec 09:25:21 The storage of node1 was down for 90 s or more (journal). \
         The host lost its leases at 09:26:21. The host booted at 09:29:00.",
        Some(10),
    );
}

#[test]
fn errors_of_renewals_are_outages() {
    let quiet = "timestamp=7158 read_ms=0 write_ms=0 next_timeouts=0 next_errors=0\n\
                 timestamp=7179 read_ms=5 write_ms=3 next_timeouts=0 next_errors=0\n";
    let last = "timestamp=7260 read_ms=2 write_ms=4 next_timeouts=0 next_errors=0\n";
    for failing in ["next_timeouts=0 next_errors=2", "next_timeouts=2 next_errors=0", "next_timeouts=2", ""] {
        let text = format!("{quiet}timestamp=7199 read_ms=2 write_ms=4 {failing}\n{last}");
        let (found, _) = outages_and_answer(&[&text], None);
        assert!(
            found.starts_with("tune found 1 outage in 1.7 minutes") && found.contains("40 to 61 s"),
            "{failing}: {found}"
        );
    }
    // The outage has not ended yet.
    let (found, _) = outages_and_answer(
        &[&format!("{quiet}timestamp=7199 read_ms=2 write_ms=4 next_timeouts=0 next_errors=3\n")],
        None,
    );
    assert!(found.contains("s or more"), "{found}");
}

#[test]
fn lists_of_several_lockspaces_show_one_outage() {
    let list = "timestamp=7158 read_ms=0 write_ms=0 next_timeouts=0 next_errors=0\n\
                timestamp=7179 read_ms=5 write_ms=3 next_timeouts=2 next_errors=0\n\
                timestamp=7240 read_ms=2 write_ms=4 next_timeouts=1 next_errors=0\n\
                timestamp=7281 read_ms=2 write_ms=4 next_timeouts=0 next_errors=0\n";
    let (found, _) = outages_and_answer(&[&format!("{list}$ sanlock client renewal -s LS2\n{list}")], None);
    assert!(found.starts_with("tune found 2 outages in 2.0 minutes"), "{found}");
}

#[test]
fn a_status_shows_a_lockspace_that_is_not_renewed() {
    let status = |now: u32| {
        format!(
            "daemon n1\n    monotime={now}\ns LS:1:/dev/x:0\n    io_timeout=20\n    renewal_last_attempt=7300\n    \
             renewal_last_success=7200\n"
        )
    };
    check(&status(7240), "", None);
    check(
        &status(7300),
        "tune found 1 outage in 1.7 minutes of logs from 1 host: \
         second 7240 since boot The storage was down for 100 s or more (sanlock client status).",
        Some(20),
    );
}

#[test]
fn a_clock_that_was_set_after_the_boot_makes_no_years() {
    let text = "2019-01-01 00:00:12 12 [700]: s1 lockspace LS:1:/dev/x/ids:0\n\
                2026-12-17 15:21:55 40 [700]: s1 host 1 1 12 n1\n2026-12-17 15:21:56 41 [700]: s1 host 2 1 12 n2\n\
                2026-12-17 16:21:56 3641 [700]: s1 host 3 1 12 n3\n";
    let evidence = read(&[Source::text("x", None, text)]);
    assert_eq!(evidence[0].observed, 3_629.0);
}

#[test]
fn a_host_that_cannot_join_again_has_one_outage() {
    let mut text = "2026-04-13 14:29:14 13336 [700]: s1 check_our_lease failed 80\n".to_owned();
    for at in [13_500, 13_800, 14_100] {
        let minute = 29 + (at - 13_320) / 60;
        text += &format!("2026-04-13 14:{minute}:00 {at} [701]: s2 delta_acquire read timeout\n");
        text += &format!("2026-04-13 14:{minute}:00 {at} [701]: LS aio timeout RD 0x1:0x2:0x3 ioto 10 to_count 1\n");
    }
    let (found, _) = outages_and_answer(&[&text], None);
    assert!(
        found.starts_with("tune found 1 outage in 14.1 minutes") && found.contains("14.1 minutes or more"),
        "{found}"
    );
}

#[test]
fn moments_are_never_made_up() {
    check(
        "s2 check_our_lease failed 80",
        "tune found 1 outage in 1.3 minutes of logs from 1 host: \
         an unknown time The storage was down for 80 s or more (sanlock.log). \
         The host lost its leases at an unknown time.",
        Some(10),
    );
    let kernel = "[ 7264.012345] multipathd: x\n[ 7264.012345] nfs: server a not responding, still trying\n\
                  [ 7294.012345] nfs: server a OK\n";
    check(
        kernel,
        "tune found 1 outage in 30 s of logs from 1 host: \
         second 7264 since boot The storage was down for 25 to 90 s (journal).",
        Some(16),
    );
    // Another log of the same host shows when it booted.
    let log = "2026-12-17 15:21:55 7152 [32579]: s1 lockspace LS:1:/mnt/a/ids:0\n";
    let (found, _) = outages_and_answer(&[kernel, log], None);
    assert!(found.contains(" 17 Dec 2026 15:23:47 The storage was down for 25 to 90 s (journal)"), "{found}");
}

const LOST: &str = "2026-12-17 15:24:13 7289 [580]: s1 renewal error -202 delta_length 10 last_success 7259\n\
                    2026-12-17 15:25:03 7339 [579]: s1 check_our_lease failed 80\n";

/// Returns the longest outage that all texts of a host show together, as the answer describes it.
fn longest(texts: &[&str]) -> String {
    let (found, answer) = outages_and_answer(texts, None);
    assert!(found.starts_with("tune found 1 outage "), "{texts:?}: {found}");
    let (_, longest) = answer.why.split_once("longest outage lasted ").expect("there is one");
    longest.split(')').next().unwrap_or(longest).to_owned()
}

#[test]
fn an_outage_ends_where_any_file_shows_it() {
    assert_eq!(longest(&[LOST]), "80 s or more, on 17 Dec 2026; no log line shows its end");
    let answer = "2026-12-17 15:26:05 7402 [580]: LS aio collect 0x1:0x2:0x3 result 1048576:0 close free\n";
    assert_eq!(longest(&[answer, LOST]), "123 to 143 s, on 17 Dec 2026");
    let paths = "Dec 17 15:24:02 multipathd[1217]: mpatha: remaining active paths: 0\n\
                 Dec 17 15:26:07 multipathd[1217]: mpatha: Recovered to normal mode\n";
    assert_eq!(longest(&[paths, LOST]), "119 to 144 s, on 17 Dec 2026");
    // The host joined again two hours later, which does not show when the storage worked again.
    let joined = "2026-12-17 17:24:13 14489 [579]: s2 lockspace LS:1:/dev/x/ids:0\n\
                  2026-12-17 17:24:43 14519 [579]: s1 host 1 2 14489 n1\n";
    assert_eq!(longest(&[&format!("{LOST}{joined}")]), "80 s or more, on 17 Dec 2026; no log line shows its end");
}

#[test]
fn only_lines_that_somebody_looked_for_make_a_signal_a_lost_lease() {
    let kill = "2019-07-14 02:53:20 15578 [4352]: s5 kill 15955 sig 15 count 1\n\
                2019-07-14 02:53:21 15579 [4352]: s5 kill 15955 sig 15 count 2\n";
    assert_eq!(longest(&[kill]), "80 s or more, on 14 Jul 2019; no log line shows its end");
    // A complete log has a separate line about a lost lease, so a signal alone does not show one.
    let whole = format!("2019-07-14 02:50:20 15398 [4352]: s5 host 2 1 7158 other\n{kill}");
    assert!(outages_and_answer(&[&whole], None).0.starts_with("No outage"), "{whole}");
}

#[test]
fn years_are_those_that_any_line_names() {
    let failed = "Dec 31 23:59:50 n1 multipathd[7]: mpatha: remaining active paths: 0\n\
                  Jan  1 00:00:50 n1 multipathd[7]: mpatha: remaining active paths: 2\n";
    assert!(longest(&[failed]).ends_with("on 31 Dec"));
    let dated = "2020-01-02 09:26:21 2445 [1816]: s2 host 2 1 7158 other\n";
    assert!(longest(&[&format!("{failed}Jan  2 09:26:21 n1 sanlock[1816]: {dated}")]).ends_with("on 31 Dec 2019"));
    assert!(longest(&[failed, dated]).ends_with("on 31 Dec 2019"));
}

#[test]
fn an_outage_without_an_end_gets_no_promise() {
    let lost = |timeout: u32| {
        format!(
            "2026-04-13 14:28:45 13307 [701]: s1 delta_renew read timeout {timeout} sec offset 0 /dev/x\n\
             2026-04-13 14:32:45 13547 [700]: s1 check_our_lease failed {}\n",
            8 * timeout
        )
    };
    for (timeout, says) in [
        (10, "no log line shows its end. If it was over within 102 s, io_timeout 18 is enough."),
        (20, "no log line shows its end. If it was over within 204 s, io_timeout 35 is enough."),
        (50, "outlasts every io_timeout up to 60"),
    ] {
        let (_, answer) = outages_and_answer(&[&lost(timeout)], None);
        assert!(answer.recommended == Some(timeout) && answer.why.contains(says), "{}", answer.why);
    }
}

#[test]
fn vdsm_writes_its_loggers_in_small_letters() {
    for logger in ["storage.Monitor", "storage.monitor"] {
        let text = format!(
            "2026-12-17 15:24:03,121+0000 INFO  (check/loop) [{logger}] Domain 6f0c became INVALID (monitor:482)\n\
             2026-12-17 15:26:13,340+0000 INFO  (check/loop) [{logger}] Domain 6f0c became VALID (monitor:482)\n"
        );
        let (found, answer) = outages_and_answer(&[&text], None);
        assert!(found.contains("120 to 150 s (vdsm.log)"), "{found}");
        assert_eq!(answer.recommended, Some(27));
    }
}

#[test]
fn a_year_is_a_year_with_reboots_and_without() {
    let year = 364.0 * 86_400.0;
    for text in [
        "2026-01-01 00:00:00 17280000 [1]: s1 host 2 1 7158 other\n2026-12-31 00:00:00 48729600 [1]: s1 host 2 1 7158 other\n",
        "2026-01-01 00:00:00 17280000 [1]: s1 host 2 1 7158 other\n2026-07-01 00:00:00 900 [1]: s1 lockspace LS:1:/dev/x/ids:0\n\
         2026-12-31 00:00:00 15812100 [1]: s1 host 2 1 7158 other\n",
    ] {
        let evidence = read(&[Source::text("x", None, text)]);
        assert_eq!((evidence[0].observed, evidence[0].outages.len()), (year, 0), "{text}");
    }
    let evidence = read(&[Source::text(
        "messages",
        None,
        "Dec 20 00:00:00 node1 multipathd[1217]: 36001405: remaining active paths: 0\n\
         Dec 20 00:00:40 node1 multipathd[1217]: 36001405: Recovered to normal mode\n\
         Dec 31 23:59:50 node1 multipathd[1217]: 36001405: remaining active paths: 0\n\
         Jan  1 00:00:30 node1 multipathd[1217]: 36001405: Recovered to normal mode\n\
         Jan 10 00:00:00 node1 kernel: usb 1-1: new device\n",
    )]);
    let lengths = evidence[0].outages.iter().map(|outage| outage.most()).collect::<Vec<_>>();
    assert_eq!((lengths, evidence[0].observed), (vec![Some(45.0); 2], 21.0 * 86_400.0));
}

#[test]
fn a_log_in_parts_is_one_host() {
    let log = std::fs::read_to_string(sample("incident/node1.sanlock.log").path().expect("it is a file"))
        .expect("it is text");
    let told = |texts: &[&str]| {
        let (found, answer) = outages_and_answer(texts, None);
        (found, answer.why)
    };
    let whole = told(&[&log]);
    for part in [0.3, 0.5, 0.7] {
        let half = (log.len() as f64 * part) as usize;
        let at = half + log[half..].find('\n').expect("there are more lines") + 1;
        assert_eq!(told(&[&log[at..], &log[..at]]), whole, "{part}");
    }
}

#[test]
fn what_measures_says_nothing_about_outages() {
    assert!(matches!(measured(&sample("fio/renewal.json")), Some(Measured::Fio(seconds)) if seconds > 0.1));
    assert!(matches!(measured(&sample("fio/renewal_lat.1.log")), Some(Measured::Fio(seconds)) if seconds > 0.0));
    let useless = |text: &str| match measured(&Source::text("x", None, text)) {
        Some(Measured::UnusableFile(why)) => why,
        other => panic!("{text}: {other:?}"),
    };
    let averages = "avg-cpu:  %user\n 1.0\n\nDevice            r/s     w/s\nsda  1.0 2.0\n";
    assert!(useless(averages).starts_with("iostat reports averages"));
    for other in ["{\"a\": 1}", "{"] {
        assert!(useless(other).starts_with("expected "), "{other:?}");
    }
    for log in ["", "hello\n", "2026-04-13 14:28:45 13307 [701]: s1 lockspace LS:1:/dev/x/ids:0"] {
        assert_eq!(measured(&Source::text("x", None, log)), None, "{log}");
    }
}

#[test]
fn what_tells_nothing_gives_no_all_clear() {
    let silent = |text: &str| {
        let collection = collect(&[Source::text("x", None, text)], &mut |_, _| {}).expect("it is text");
        let mut evidence = evidence(&collection);
        let outages = Outages::seen(&mut evidence, None);
        listing::silent(&collection, &evidence, &outages)
    };
    for (text, found) in [("", "an empty file"), ("hello\n", "\"hello\""), ("[cluster]\nhosts = 2\n", "\"[cluster]\"")]
    {
        let why = silent(text).expect_err("nothing was understood");
        assert!(why.starts_with("x: expected sanlock.log") && why.ends_with(&format!("found {found}")), "{why}");
    }
    for text in [
        "2026-04-13 14:28:45 13307 [701]: s1 lockspace LS:1:/dev/x/ids:0",
        "daemon n1\np 5 lvmlockd\ns vg:1:/dev/x:0\n",
        "Dec 20 00:00:00 node1 sshd[7]: Accepted\nDec 30 00:00:00 node1 sshd[7]: Accepted\n",
        "2026-04-13 14:28:45 13307 [701]: s1 host 2 1 7158 n2\n2026-04-14 14:28:45 99707 [701]: s1 host 3 1 7158 n3\nand\nso\non\n",
    ] {
        let why = silent(text).unwrap_or_else(|why| panic!("{text}: {why}"));
        assert!(why.is_some_and(|why| why.starts_with("Whether there were outages is not known")), "{text}");
    }
    let stopped = "2026-12-17 15:24:48,530+0000 INFO  (libvirt/events) [virt.vm] (vmId='84e2') abnormal vm stop device x error eio (vm:1)\n\
                   2026-12-17 16:24:48,530+0000 INFO  (jsonrpc/1) [api.host] START getCapabilities() (api:48)";
    assert!(silent(stopped).is_ok_and(|why| why.is_some_and(|why| why.contains("stopped VMs"))));
    let quiet = "2026-04-13 14:28:45 13307 [701]: s1 lockspace LS:1:/dev/x/ids:0\n2026-04-14 14:28:45 99707 [701]: s1 host 2 1 7158 n2";
    assert_eq!(silent(quiet), Ok(None));
}
