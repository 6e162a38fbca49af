//! Tests that `doctor` reads the state of a host, and a log line with the lines around it. The inputs in this file and in
//! `tests/data/lines-around` are model-written, after the programs' formats.

use crate::doctor::hosts::{check, with_files};
use crate::doctor::records::unpacked;
use crate::explain::messages::answer;
use crate::support::{leaselab_in, leaselab_reading, read, root, shell, unwrapped};
use std::process::Output;

fn case(name: &str) -> String {
    read(&root().join("tests/data/lines-around").join(name))
}

fn doctor(log: &str) -> Output {
    leaselab_reading(log.as_bytes(), "doctor -")
}

/// Returns a `status -D` of host `id` at second 6000. `keys` are further ones of its lockspace, and `more` follows them.
fn status(id: u32, version: &str, lockspace: &str, keys: &str, more: &str) -> String {
    let keys = keys.split_whitespace().map(|key| format!("    {key}\n")).collect::<String>();
    format!(
        "daemon hv{id}\n    use_watchdog=1\n    monotime=6000\n    version_str={version}\ns {lockspace}:{id}:/dev/a:0\n\
         {keys}    io_timeout=10\n    host_generation=1\n    acquire_last_success=100\n    renewal_last_success=5995\n{more}"
    )
}

#[test]
fn a_dead_lockspace_is_a_finding_although_it_is_renewed() {
    let holder = "p 7 vm1\n    kill_count=80\nr LS:R:/dev/a:1048576:1 p 7\n";
    let dead = "renew_fail=1 space_dead=1 killing_pids=1";
    for (lockspace, keys, more, said) in [
        ("LS", dead, holder, &["has lost its leases", "answers again", "could not end vm1", "Do not restart"][..]),
        ("lvm_vg", dead, "", &["has lost its leases", "dmsetup remove"]),
        ("LS", "renew_fail=1 no_timeout=1 corrupt_result=-263", "", &["marked dead", "!keeps its leases"]),
        ("LS", "space_dead=1", holder, &["no renewal has failed", "could not end vm1"]),
        ("LS", "killing_pids=2", "", &["has given it up"]),
        ("LS", "", holder, &["vm1 (pid 7): sanlock has told it 80 times"]),
    ] {
        check(&doctor(&status(1, "3.8.5", lockspace, keys, more)), 1, said);
    }
    let raw =
        |flags: &str| format!("info=ls ls_name=lvm_vg vg_name=vg lm_type=sanlock {flags}\ninfo=r name=VGLK type=vg\n");
    check(&doctor(&raw("kill_vg=0 drop_vg=0")), 0, &[]);
    for locks in [raw("kill_vg=1"), raw("kill_vg=0 drop_vg=1"), "LS sanlock lvm_vg\nOP kill_vg pid 9 (x)\n".to_owned()]
    {
        check(&doctor(&locks), 1, &["volume group vg: this host has lost its locks", "dmsetup remove"]);
    }
}

#[test]
fn the_state_alone_shows_the_loss_after_an_outage_that_was_a_little_too_long() {
    let here = unpacked("debian-12/outage-75-s-default", "state-alone");
    shell(&here, "rm */*journal */*.log");
    check(&leaselab_in(&here, "doctor A B"), 1, &["1 thing", "on host1: this host has lost", "could not end lvmlockd"]);
}

#[test]
fn a_log_in_the_folder_is_judged_by_the_status() {
    let at =
        |clock: u32, text: &str| format!("Mar  9 10:01:20 hv1 sanlock[1]: 2026-03-09 10:01:20 {clock} [1]: {text}\n");
    let noise =
        "Mar  9 10:00:00 localhost systemd[1]: Started wdmd.service\nMar  9 10:00:00 hv1 sshd[5]: Accepted key\n";
    let lost =
        |clock| noise.to_owned() + &at(90, "s2 lockspace LS:1:/dev/a:0") + &at(clock, "s2 check_our_lease failed 80");
    let other = status(1, "3.8.5", "other", "", "");
    let rejoined = status(1, "3.8.5", "LS", "", "");
    for (name, log, status, exit, said) in [
        ("journal", lost(5080), &other, 1, "has not joined again"),
        ("from-bob.txt", lost(5080), &other, 1, "has not joined again"),
        ("journal", lost(5080), &rejoined, 0, "That is over"),
        ("journal", lost(5080), &rejoined, 0, "A host lost its leases earlier."),
        ("messages", case("b3.log"), &rejoined, 0, "A host was reset earlier."),
        // The log is of an earlier boot.
        ("journal", lost(90_000), &rejoined, 0, "That is over"),
        // The log was collected after the status.
        ("journal", lost(6030), &rejoined, 1, "has lost its leases"),
        ("messages", case("b3.log"), &rejoined, 0, "The host was reset"),
        ("journal", noise.to_owned() + &at(5000, "s2 add_lockspace fail result -19"), &rejoined, 0, "searched only"),
    ] {
        let files = [("hv1/hv1.status", status.as_str()), (&format!("hv1/{name}"), &log)];
        check(&with_files("log-beside", &files, "hv1"), exit, &[said, "!leaselab does not know"]);
    }
}

#[test]
fn a_healthy_boot_and_an_orderly_reboot_are_no_finding() {
    let (boot, reboot) = (case("b1.log"), case("b2.log"));
    let skipped = "Skipping global lock: lockspace not found or started";
    let without = |log: &str, parts: &[&str]| {
        let kept = log.lines().filter(|line| !parts.iter().any(|part| line.contains(part)));
        kept.map(|line| format!("{line}\n")).collect::<String>()
    };
    for (log, status) in [
        (boot.clone(), 0),
        (boot.replace(skipped, "Reading VG pool without a lock."), 0),
        (boot.replace(skipped, "WARNING: lvmlockd process is not running."), 0),
        (boot.clone() + "Mar  9 06:00:09 hv1 lvm[9]: VG pool lock skipped: lock start in progress\n", 0),
        (boot.replace("lvmlockd started", "lvmlockd started 2.03.42(2) (2026-08-06) sanlock_support 500"), 0),
        (reboot.clone(), 0),
        (without(&reboot, &["disarmed", "Reached"]), 0),
        (without(&reboot, &["Syncing", "Reached"]), 0),
        (format!("{reboot}-- Boot 0123456789abcdef --\n{boot}"), 0),
        (without(&boot, &["tarting"]), 1),
        (boot.replace(skipped, "Lockspace for other is not started"), 1),
        (boot.replace("hv1 lvm[850]:   Skipping", "hv2 lvm[850]:   Skipping"), 1),
        (format!("{boot}Mar  9 09:00:00 hv1 lvm[9]: {skipped}\n"), 1),
        (without(&reboot, &["disarmed", "Reached", "Syncing"]), 1),
        (format!("{reboot}{boot}Mar  9 09:00:00 hv1 kernel: watchdog: watchdog0: watchdog did not stop!\n"), 1),
    ] {
        assert_eq!(doctor(&log).status.code(), Some(status), "{log}");
    }
}

#[test]
fn a_reset_is_told_as_a_reset() {
    let log = case("b3.log");
    let (outage, _) = log.split_once("Mar  9 10:02:40").expect("it has a boot");
    let (_, start) = log.split_once("#1 SMP\n").expect("sanlock starts");
    let of_sanlock = log.lines().filter_map(|line| line.split_once(" sanlock[")?.1.split_once(": "));
    let of_sanlock = of_sanlock.map(|(_, line)| format!("{line}\n")).collect::<String>();
    for log in [
        log.clone(),
        log.replace("hv1 kernel", "localhost kernel"),
        format!("{outage}-- Reboot --\nMar  9 10:03:00 hv1 wdmd[5]: wdmd started S0 H0 G179\n"),
        format!("{outage}{start}"),
        of_sanlock,
    ] {
        check(
            &doctor(&log),
            1,
            &["1 thing", "The host was reset", "!still there", "!cannot tell", "!no longer saves these leases"],
        );
    }
    let between = |line: &str| log.replace("Mar  9 10:02:40", &format!("Mar  9 10:01:30 hv1 {line}\nMar  9 10:02:40"));
    for (log, said) in [
        (between("sanlock[1816]: s2 all pids clear"), "has booted again since"),
        (between("systemd[1]: Reached target Reboot."), "has booted again since"),
        (log.replace("10:02:", "15:02:"), "has booted again since"),
        (format!("{outage}Mar  9 10:02:40 hv2 kernel: Linux version 5.14.0 #1\n"), "If one is still there"),
    ] {
        check(&doctor(&log), 1, &[said, "!was reset"]);
    }
    assert_eq!(answer(&log).explanations[0].id, "host-reset");
}

#[test]
fn a_loss_is_over_when_the_host_has_joined_the_same_lockspace_again() {
    let log = |name: &str, last: &str| {
        let join = format!("s2 lockspace {name}:1:/dev/a:0");
        let lines = ["s1 lockspace lvm_a:1:/dev/a:0", "s1 check_our_lease failed 80", &join, last];
        lines.map(|line| format!("5000 [1]: {line}\n")).concat()
    };
    check(&doctor(&log("lvm_a", "s2 host 1 2 5000 hv1")), 1, &["has joined again since", "!At once"]);
    check(&doctor(&log("lvm_b", "s2 host 1 2 5000 hv1")), 1, &["At once", "!is over"]);
    check(&doctor(&log("lvm_a", "s2 add_lockspace fail result -5")), 1, &["At once", "!is over"]);
}

#[test]
fn a_join_proves_nothing_if_the_lost_lockspace_has_no_name() {
    let log = |clock: u32, parts: &[&[&str]]| {
        parts.concat().iter().map(|text| format!("2026-03-09 10:01:20 {clock} [1]: {text}\n")).collect::<String>()
    };
    let (name, loss) = (&["s1 lockspace LS:1:/dev/a:0"][..], &["s1 check_our_lease failed 80"][..]);
    let join = &["s3 lockspace LS:1:/dev/a:0", "s3 host 1 2 5000 hv1"][..];
    let again = &["s3 check_our_lease failed 80", "s4 lockspace LS:1:/dev/a:0", "s4 host 1 3 5000 hv1"][..];
    let doubt = "does not show that every lost one is back";
    let rotated = log(5000, &[loss, join]);
    for log in [&rotated, &log(5000, &[loss, join, again])] {
        let text = unwrapped(&explain::text::answer(&answer(log)));
        assert!(text.contains(doubt) && !text.contains("is over") && !text.contains("At once"), "{text}");
    }
    let boot = log(20, &[&["sanlock daemon started 3.8.5 host abc"]]);
    assert_eq!(answer(&format!("{rotated}{boot}")).explanations[0].id, "host-reset");
    let after_boot = answer(&format!("{}{boot}{}", log(5000, &[loss]), log(90, &[join, again])));
    assert!(after_boot.explanations.iter().any(|message| message.sequel == Some(explain::Sequel::Rejoined)));

    let (settings, old_join) = ("our_host_name = hv1\n", status(1, "3.8.5", "LS", "", ""));
    let new_join = old_join.replace("acquire_last_success=100", "acquire_last_success=5020");
    for (beside, log, exit, said) in [
        (("hv1/sanlock.conf", settings), &log(5000, &[name, loss, join]), 0, "has joined again since"),
        (("hv1/sanlock.conf", settings), &rotated, 1, doubt),
        (("hv1/hv1.status", &new_join), &rotated, 3, "does not show that every lockspace"),
        (("hv1/hv1.status", &old_join), &rotated, 1, "has not joined again"),
        (("hv1/hv1.status", &new_join), &log(6030, &[loss, join]), 1, doubt),
    ] {
        check(&with_files("unnamed-loss", &[beside, ("hv1/messages", log)], "hv1"), exit, &[said]);
    }
}

#[test]
#[ignore = "slow"]
fn a_status_ends_only_the_trouble_of_the_lockspaces_that_it_has() {
    let at = |clock: u32, lines: &[&str]| {
        lines.iter().map(|text| format!("2026-03-09 10:01:20 {clock} [1]: {text}\n")).collect::<String>()
    };
    let joined = |name: &str, space_id: u32, since: u32, renewed: u32| {
        format!(
            "s {name}:1:/dev/{name}:0\n    space_id={space_id}\n    io_timeout=10\n    host_generation=1\n    \
             acquire_last_success={since}\n    renewal_last_success={renewed}\n"
        )
    };
    let (a, b) = (&joined("A", 1, 100, 5995)[..], &joined("B", 2, 100, 5995)[..]);
    let (a_again, b_again) = (&joined("A", 3, 5500, 5995)[..], &joined("B", 4, 5500, 5995)[..]);
    let (name_a, name_b) = (&at(90, &["s1 lockspace A:1:/dev/A:0"])[..], &at(90, &["s2 lockspace B:1:/dev/B:0"])[..]);
    let late = &at(5000, &["s2 check_our_lease warning 79 last_success 4921"])[..];
    let both_lost = &at(5000, &["s1 check_our_lease failed 80", "s2 check_our_lease failed 80"])[..];
    let a_lost = &at(5000, &["s1 check_our_lease failed 80"])[..];
    let a_joins = &at(5500, &["s3 lockspace A:1:/dev/A:0", "s3 host 1 2 5500 hv1"])[..];
    let a_is_late = &at(5700, &["s3 renewal error -202 delta_length 10 last_success 5680"])[..];
    let a_lost_again = &at(5700, &["s3 check_our_lease failed 80"])[..];
    let b_lost = &at(5000, &["s2 check_our_lease failed 80"])[..];
    let boot = &at(20, &["sanlock daemon started 3.8.5 host abc"])[..];
    let restart = &at(5010, &["sanlock daemon started 3.8.5 host abc"])[..];
    let wdmd_names_a = "wdmd[5]: test failed rem 59 now 5000 ping 4990 close 4995 renewal 4920 expire 5000 client 7 \
                        sanlock_A:1\n";
    let wdmd_warns = |name: &str, renewal: u32| {
        let expire = renewal + 80;
        let now = expire - 5;
        format!(
            "wdmd[5]: test warning now {now} ping {now} close 0 renewal {renewal} expire {expire} client 7 \
             sanlock_{name}:1\n"
        )
    };
    let (warns_a, warns_b) = (&wdmd_warns("A", 4920)[..], &wdmd_warns("B", 4919)[..]);
    let warns_a_again = &wdmd_warns("A", 5620)[..];
    let b_lost_later = &at(5020, &["s2 check_our_lease failed 80"])[..];
    let s1_lost_again = &at(5700, &["s1 check_our_lease failed 80"])[..];
    let many_warnings = &(0..256).map(|outage| wdmd_warns("A", 100 + 10 * outage)).collect::<String>()[..];
    let crowd = (10..266).map(|tag| {
        at(
            1000,
            &[
                &format!("s{tag} lockspace A:1:/dev/A:0"),
                &format!("s{tag} check_our_lease warning 60 last_success 940"),
            ],
        )
    });
    let crowd = &crowd.collect::<String>()[..];
    let b_corrupt = &at(5000, &["s2 check_our_lease corrupt -221"])[..];
    let b_joins = &at(5200, &["s4 lockspace B:1:/dev/B:0", "s4 host 1 2 5200 hv1"])[..];
    let b_is_late = &at(5700, &["s2 renewal error -202 delta_length 10 last_success 5680"])[..];
    let io_timeout = &at(3000, &["aio timeout RD 0x7f00:0x7f10:0x7f20 ioto 10 to_count 1"])[..];
    let just_now = &at(5990, &["s2 renewal error -202 delta_length 10 last_success 5975"])[..];

    let over = (0, &["That is over"][..]);
    let lacks_b = (3, &["shows no renewal in B.", "!That is over", "!shut down"][..]);
    let lacks_one = (3, &["does not show that every lockspace", "!That is over"][..]);
    let misses_b = (1, &["has not joined again, and has no renewal in B."][..]);
    let misses_one = (1, &["has not joined again."][..]);
    for (log, lockspaces, (exit, said)) in [
        (&[name_b, late][..], &[a, b][..], over),
        (&[name_b, late], &[a, b_again], over),
        (&[name_b, late], &[a], lacks_b),
        (&[name_b, late], &[], lacks_b),
        (&[name_b, late, restart], &[&joined("A", 2, 5100, 5995)], lacks_b),
        (&[name_b, late, a_lost], &[a_again], lacks_b),
        (&[late], &[a, b], over),
        (&[late], &[a, b_again], lacks_one),
        (&[late], &[a], lacks_one),
        (&[late, a_joins], &[a_again], lacks_one),
        (&[late, restart], &[&joined("A", 1, 5100, 5995)], lacks_one),
        (&[a_lost], &[&joined("B", 1, 5100, 5995)], lacks_one),
        (&[a_lost, wdmd_names_a, restart], &[&joined("A", 1, 5100, 5995)], over),
        (&[both_lost, wdmd_names_a, restart], &[&joined("A", 1, 5100, 5995), &joined("C", 2, 5100, 5995)], lacks_one),
        (&[wdmd_names_a, b_lost_later], &[a_again], lacks_one),
        (&[warns_a, a_lost], &[a_again], over),
        (&[warns_a, warns_b, both_lost], &[a_again, b_again], over),
        (&[warns_a, warns_b, both_lost], &[a_again], misses_b),
        (&[name_a, name_b, both_lost], &[a_again], misses_b),
        (&[warns_b, b_lost], &[a_again], misses_b),
        (&[warns_a, warns_b, b_lost], &[a, b_again], over),
        (&[warns_a, warns_b, b_lost], &[a, &joined("C", 3, 5500, 5995)], misses_b),
        (&[warns_a, warns_b, b_lost], &[a_again], lacks_b),
        (&[warns_a, a_lost, warns_a_again, a_lost_again], &[&joined("A", 4, 5900, 5995)], over),
        (&[warns_a, a_lost, boot, b_lost], &[a_again], lacks_one),
        (&[warns_b, a_lost, warns_a_again, s1_lost_again], &[&joined("A", 2, 5900, 5995)], misses_b),
        (&[name_a, warns_a, both_lost, a_joins], &[a_again], lacks_one),
        (&[warns_a, b_lost], &[a, &joined("C", 3, 5500, 5995)], lacks_one),
        (&[a_lost], &[a, b_again], lacks_one),
        (&[many_warnings, warns_a, a_lost], &[a_again], over),
        (&[name_b, crowd, b_lost], &[a_again], lacks_one),
        (&[a_lost, restart], &[&joined("B", 1, 5100, 5995)], lacks_one),
        (&[name_a, a_lost, restart], &[&joined("A", 1, 5100, 5995)], over),
        (&[just_now], &[a, &joined("B", 2, 100, 5975)], lacks_one),
        (&[just_now], &[&joined("B", 2, 100, 5975)], (1, &["!That is over"])),
        (&[both_lost], &[a_again, b_again], lacks_one),
        (&[both_lost], &[a_again], lacks_one),
        (&[both_lost], &[&joined("A", 1, 5500, 5995)], lacks_one),
        (&[a_lost], &[b], misses_one),
        (&[b_corrupt], &[a], misses_one),
        (&[warns_a, a_lost], &[a], lacks_one),
        (&[a_lost, wdmd_names_a], &[a], lacks_one),
        (&[wdmd_names_a, b_lost_later], &[a], lacks_one),
        (&[a_lost, restart, a_lost], &[a_again], lacks_one),
        (&[warns_b, b_lost, b_joins], &[a_again], lacks_b),
        (&[warns_b, b_lost, b_joins], &[a], misses_b),
        (&[warns_b, b_lost, b_is_late], &[b_again], lacks_one),
        (&[name_a, a_lost, boot], &[], misses_one),
        (&[name_a, a_lost, boot, io_timeout], &[b], over),
        (&[a_lost, just_now], &[&joined("A", 3, 5500, 5975)], lacks_one),
        (&[name_a, a_lost, boot, name_b, late], &[b], over),
        (&[name_a, a_lost, boot, name_b, b_lost], &[b_again], over),
        (&[name_a, both_lost], &[a_again], lacks_one),
        (&[name_a, both_lost, a_joins], &[a_again], lacks_one),
        (&[name_a, both_lost, a_joins], &[a_again, b_again], lacks_one),
        (&[a_lost, a_joins, a_is_late], &[a_again], lacks_one),
        (&[a_lost, a_joins, a_lost_again], &[&joined("A", 4, 5900, 5995)], lacks_one),
        (&[name_a, late, a_lost, a_joins], &[a_again], (3, &["does not show that every lockspace"])),
    ] {
        let status = format!("daemon hv1\n    use_watchdog=1\n    monotime=6000\n{}", lockspaces.concat());
        let files = [("hv1.status", &status[..]), ("sanlock.log", &log.concat())];
        check(&with_files("each-lockspace", &files, "hv1.status sanlock.log"), exit, said);
    }
}

#[test]
fn a_past_loss_in_a_searched_log_hides_no_late_lease() {
    let late = "Mar  9 10:30:00 hv1 sanlock[1]: 2026-03-09 10:30:00 1660 [1]: s1 check_our_lease warning 79 \
                last_success 1581\n";
    let (settings, journal) = (("hv1/sanlock.conf", "our_host_name = hv1\n"), case("b3.log") + late);
    let (_, own) = late.split_once("]: ").expect("it has the journal's head");
    let files = [settings, ("hv1/messages", &journal), ("hv1/sanlock.log", own)];
    for files in [&files[..2], &files] {
        check(&with_files("late-after-reset", files, "hv1"), 1, &["for 79 s", "!nothing is wrong now"]);
    }
    let slow = journal.replace("check_our_lease warning 79 last_success 1581", "delta_renew long write time 11 sec");
    check(&with_files("slow-after-reset", &[settings, ("hv1/messages", &slow)], "hv1"), 0, &["was reset"]);
}

#[test]
fn another_lockspace_ends_no_loss_that_only_lvm_has_logged() {
    let of_volume = "Mar  9 10:01:20 hv1 lvm[9]: LV data/vm1 lock failed: storage failed for sanlock leases\n";
    let of_global = "Mar  9 10:01:20 hv1 lvm[9]: Global lock failed: storage failed for sanlock leases\n";
    let at = |text: &str| format!("Mar  9 10:01:20 hv1 sanlock[1]: 2026-03-09 10:01:20 50 [1]: {text}\n");
    let lost = at("s1 lockspace lvm_data:1:/dev/a:0") + &at("s1 check_our_lease failed 80");
    let rejoined = at("s2 lockspace lvm_data:1:/dev/a:0") + &at("s2 host 1 2 50 hv1");
    for (log, lockspace, exit, said) in [
        (of_volume, "lvm_other", 1, "has not joined again"),
        (of_volume, "lvm_data", 0, "That is over"),
        (of_global, "lvm_other", 3, "every lockspace"),
        (&format!("{lost}{of_volume}{of_global}{rejoined}"), "lvm_data", 0, "That is over"),
    ] {
        let files = [("hv1/hv1.status", &status(1, "3.8.5", lockspace, "", "")[..]), ("hv1/journal", log)];
        check(&with_files("loss-of-lvm", &files, "hv1"), exit, &[said]);
    }
    // The loss in sanlock.log is over, which ends neither another loss nor a later timeout.
    let timeout = at("aio timeout RD 0x7f00:0x7f10:0x7f20 ioto 10 to_count 1");
    let own = format!("{lost}{rejoined}{timeout}").replace("Mar  9 10:01:20 hv1 sanlock[1]: ", "");
    let empty = "daemon hv1\n    use_watchdog=1\n    monotime=6000\n";
    let of_both = lost + &timeout;
    for (status, journal, exit) in [
        (&status(1, "3.8.5", "lvm_other", "", "")[..], of_volume, 1),
        (&status(1, "3.8.5", "lvm_data", "", ""), of_volume, 0),
        (empty, &of_both, 1),
    ] {
        let files = [("hv1/hv1.status", status), ("hv1/journal", journal), ("hv1/sanlock.log", &own)];
        check(&with_files("loss-beside-a-later-timeout", &files, "hv1"), exit, &[]);
    }
}

#[test]
fn a_rotated_log_hides_no_loss_of_the_journal() {
    let of_sanlock = |clock: u32, text: &str| format!("2026-03-09 10:01:20 {clock} [1]: {text}\n");
    let in_journal = |line: &str| {
        let program = if line.starts_with("test ") { "wdmd" } else { "sanlock" };
        format!("Mar  9 10:01:20 hv1 {program}[1]: {line}")
    };
    let [first, second] =
        [of_sanlock(1000, "s1 check_our_lease failed 80"), of_sanlock(5000, "s2 check_our_lease failed 80")];
    let late = of_sanlock(5001, "s2 renewal error -202 delta_length 10 last_success 4920");
    let join = of_sanlock(5500, "s3 lockspace LS:1:/dev/a:0") + &of_sanlock(5520, "s3 host 1 2 5500 hv1");
    let name = of_sanlock(2000, "s2 lockspace LS:1:/dev/a:0");
    let wdmd = "test warning now 4995 ping 4995 close 0 renewal 4920 expire 5000 client 7 sanlock_LS:1\n".to_owned();
    let rejoined = status(1, "3.8.5", "LS", "", "").replace("acquire_last_success=100", "acquire_last_success=5520");
    let not_joined = status(1, "3.8.5", "other", "", "");
    let other_joined = rejoined.replace("s LS:", "s other:");
    for (journal, own, status, exit, said) in [
        (&[&second, &late][..], format!("{name}{second}{late}{join}"), &rejoined, 0, "sanlock.log and "),
        (&[&second, &late], format!("{second}{late}{join}"), &rejoined, 3, "every lockspace"),
        (&[&wdmd, &second, &late], format!("{second}{late}{join}"), &rejoined, 0, "sanlock.log and "),
        (&[&first, &wdmd, &second, &late], format!("{second}{late}{join}"), &rejoined, 3, "every lockspace"),
        (&[&second, &late], late.clone(), &not_joined, 1, "has not joined again"),
        (&[&wdmd, &second], join.clone(), &other_joined, 3, "no renewal in LS"),
    ] {
        let journal = journal.iter().map(|line| in_journal(line)).collect::<String>();
        let files = [("hv1/hv1.status", &status[..]), ("hv1/journal", &journal), ("hv1/sanlock.log", &own)];
        check(&with_files("rotated-beside-journal", &files, "hv1"), exit, &[said]);
        if journal.contains("wdmd") {
            let files = [&files[..], &[("hv1/messages", &journal[..])]].concat();
            check(&with_files("rotated-beside-two-journals", &files, "hv1"), exit, &[]);
        }
    }
}

#[test]
fn the_lines_that_people_bring_are_explained() {
    let avc = "type=AVC msg=audit(1773032406.1:5): avc:  denied  { sigkill } for  pid=1816 comm=\"sanlock\" \
               scontext=system_u:system_r:sanlock_t:s0-s0:c0.c1023 tcontext=system_u:system_r:svirt_t:s0 tclass=process";
    for (line, said) in [
        (case("c1.txt"), "may not open the file or device (-13)"),
        ("failed: (-243, 'Sanlock resource not acquired', 'Sanlock exception')".to_owned(), "holds the lease"),
        ("failed: (19, 'Sanlock lockspace add failure', 'No such device')".to_owned(), "(-19)"),
        (case("c2.txt"), "so the watchdog resets the host"),
        (avc.to_owned(), "SELinux has denied sanlock"),
        (case("c3.txt"), "storage is lost, a start cannot help"),
        (case("c4.txt"), "no lease at this place (-223). The lockspace on the disk is empty"),
        (case("c4.txt").replace("delta_acquire_begin error -223", "read_lockspace error -229"), "(-229)"),
        (case("d2.txt"), "-202 SANLK_AIO_TIMEOUT"),
        (case("d3.txt"), "The rest of the line is not known here"),
        ("s2 delta_renew write error -202".to_owned(), "-202 SANLK_AIO_TIMEOUT"),
    ] {
        let text = unwrapped(&explain::text::answer(&answer(&line)));
        assert!(text.contains(said), "{line}\n{text}");
    }
    for line in [case("c2.txt").replace("sanlock", "httpd"), "Mar  9 10:00:00 hv1 cron[5]: error -202".to_owned()] {
        assert!(!answer(&line).is_recognised(), "{line}");
    }
}

#[test]
fn each_form_of_the_journal_is_read() {
    let log = case("d1.log");
    for log in
        [log.clone(), log.replace("456]", "456 <    0.000123 >]"), log.replace("[ 5", "1773035").replace("456]", "456")]
    {
        check(&doctor(&log), 1, &["has lost its leases", "!unknown"]);
    }
}

#[test]
fn a_weak_point_is_named_if_the_settings_meet_its_conditions() {
    let without_fault = "two owners without any fault";
    for (version, lockspace, keys, exit, said) in [
        ("5.1.1", "LS", "io_timeout=30", 1, &[without_fault, "at most 29 s", "owner_io_timeout"][..]),
        ("5.1.1", "LS", "io_timeout=29 caw=0", 0, &["!without any fault", "whose storage pauses"]),
        ("5.1.1", "lvm_vg", "io_timeout=41", 0, &["!without any fault", "very slow storage"]),
        ("5.1.1", "lvm_vg", "io_timeout=20", 0, &["very slow storage"]),
        ("5.1.1", "lvm_vg", "io_timeout=19", 0, &["!owner_io_timeout"]),
        ("3.9.5", "lvm_vg", "io_timeout=41", 0, &["!owner_io_timeout"]),
        ("5.1.1", "LS", "io_timeout=41 no_timeout=1", 0, &["!owner_io_timeout", "1 known bug"]),
        ("3.9.5", "LS", "io_timeout=41", 0, &["!owner_io_timeout", "has a fixed name"]),
    ] {
        check(&doctor(&status(1, version, lockspace, keys, "")), exit, said);
    }
    let short_watchdog =
        status(1, "5.1.1", "LS", "io_timeout=15", "").replace("monotime", "watchdog_fire_timeout=30\nmonotime");
    check(&doctor(&short_watchdog), 1, &[without_fault, "at most 14 s"]);
    let mixed = status(1, "5.1.1", "LS", "", "") + &status(2, "3.8.5", "LS", "io_timeout=41", "");
    check(&doctor(&mixed), 1, &[without_fault, "different io_timeouts"]);
    let made_up = status(1, "3.8.5", "LS", "", "").replace("hv1", "00000000-0000-4000-8000-000000000001.hv1");
    check(&doctor(&made_up), 0, &["!has a fixed name", "!at once", "!known bug"]);
    let settings = [("etc/sanlock/sanlock.conf", "io_timeout = 41\n")];
    check(&with_files("long-io-timeout", &settings, "--etc etc"), 0, &["if a host has sanlock 5.1.1", without_fault]);
}

/// Runs `doctor` on what the guide's block leaves on two hosts without LVM and libvirt. Each holds the lease with the given
/// version, or none with 0.
fn of_two_hosts(versions: [u32; 2], dates: [u32; 2]) -> Output {
    let seen = |id| format!("{id} timestamp 5995\n    last_check=5995\n    last_live=5995\n    io_timeout=10\n");
    let mut files = Vec::new();
    for (id, (version, date)) in (1..).zip(versions.into_iter().zip(dates)) {
        let lease =
            if version > 0 { format!("p 7 writer\nr LS:R:/dev/a:1048576:{version} p 7\n") } else { String::new() };
        for (name, text) in [
            ("date", format!("collected at {date}\n")),
            ("status", status(id, "3.8.5", "LS", "", &lease)),
            ("hosts", format!("lockspace LS\n{}{}", seen(1), seen(2))),
            ("lvmlockctl", "timeout: failed to run command 'lvmlockctl': No such file or directory\n".to_owned()),
        ] {
            files.push((format!("hv{id}/{name}"), text));
        }
        files.extend(["dmtable", "virsh", "lvs", "vgs"].map(|name| (format!("hv{id}/{name}"), String::new())));
    }
    let files = files.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect::<Vec<_>>();
    with_files(&format!("two-hosts-{}-{}", versions[1], dates[1]), &files, "hv1 hv2")
}

#[test]
fn two_holders_at_the_same_time_are_two_owners() {
    check(&of_two_hosts([1, 2], [100, 100]), 1, &["it has two owners", "!cannot tell"]);
    check(&of_two_hosts([1, 1], [100, 140]), 1, &["the same version"]);
    check(&of_two_hosts([1, 2], [100, 140]), 3, &["of both hosts again"]);
}

#[test]
fn hosts_without_libvirt_and_lvm_are_not_incomplete() {
    check(&of_two_hosts([1, 0], [100, 100]), 0, &["Nothing is wrong in what was checked", "!Not tested"]);
}

#[test]
fn a_lock_is_named_after_its_volume_if_another_file_lists_that() {
    let folder = crate::support::folder("doctor-volume-names");
    let [listed, other] = ["KKKKKK", "MMMMMM"].map(|start| format!("{start}-bbbb-CCCC-dddd-EEEE-ffff-GGGGGG"));
    let locks =
        format!("VG pool lock_type=sanlock {other}\nLS sanlock lvm_pool\nLK LV ex {listed}\nLK LV ex {other}\n");
    std::fs::write(folder.join("locks.txt"), locks).unwrap();
    std::fs::write(folder.join("lvs.txt"), format!("LV VG Attr LV UUID\ndata pool -wi-ao---- {listed}\n")).unwrap();
    let output = leaselab_in(&folder, "doctor locks.txt lvs.txt");
    check(&output, 0, &[&format!("volume data ({listed})"), &format!("volume {other}")]);
}
