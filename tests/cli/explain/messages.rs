//! Tests `explain` with what operators of sanlock, LVM and oVirt have in hand. All inputs are model-written, in the
//! formats of these programs.

use crate::support::{depth, leaselab, leaselab_reading, read, root, stdout, unwrapped};
use explain::table::{Key, Severity, entries};
use explain::{Answer, Explainer};
use inputs::Source;
use proptest::prelude::*;
use std::collections::BTreeSet;

pub(crate) fn answer(lines: &str) -> Answer {
    let mut explainer = Explainer::new(None);
    explainer.read(&Source::text("test", None, lines)).expect("it is text");
    explainer.answer()
}

/// Checks that the program explains the lines, with all `present` texts and none of the `absent` ones.
#[track_caller]
fn check(lines: &str, present: &[&str], absent: &[&str]) {
    let output = leaselab_reading(lines.as_bytes(), "explain -");
    let text = unwrapped(&stdout(&output));
    // The definitions at the end say nothing about these lines.
    let text = text.split("Words used here.").next().expect("there is a first part");
    assert_eq!(output.status.code(), Some(0), "{lines}\n{text}");
    for part in present {
        assert!(text.contains(part), "{lines}\nlacks {part:?}: {text}");
    }
    for part in absent.iter().chain(&["Not recognised"]) {
        assert!(!text.contains(part), "{lines}\nhas {part:?}: {text}");
    }
}

#[track_caller]
fn check_file(name: &str, present: &[&str], absent: &[&str]) {
    check(&read(&root().join("tests/data/operators").join(name)), present, absent);
}

/// Puts the head of sanlock.log before each message.
fn logged(messages: &[&str]) -> String {
    messages.iter().map(|message| format!("2026-03-01 10:00:00 3700 [900]: {message}\n")).collect()
}

#[test]
fn a_failing_or_dead_host_is_named() {
    check_file("a7-host-is-dead.txt", &["Host id 2 in lockspace s1 counts as dead"], &["belongs to"]);
    check(&logged(&["s1 host 2 1 3560 is failing"]), &["Host id 2 in lockspace s1 is failing", "140 s"], &["dead"]);
    check(&logged(&["s1 host 2 1 3560 is dead (ext)"]), &["host id 2", "declared dead", "fenced"], &["140 s"]);
}

#[test]
fn leases_without_a_timeout_do_not_expire() {
    let expiry =
        ["SIGTERM", "SIGKILL", "reset", "no longer saves these leases", "loses its leases", "can take its leases now"];
    check_file("a8-failed-no-timeout.txt", &["do not time out", "sends no signal"], &expiry);
    check_file("a9-new-code.txt", &["owner is silent (-249)", "Waiting frees nothing", "fence", "DEAD_EXT"], &[]);
    let late = "s1 check_our_lease failed 80 (no_timeout)";
    let others = ["s1 renewal error -202", "s1 check_our_lease warning 60", "s1 host 2 1 3560 is dead", late];
    check(&logged(&others), &["Host id 2 in lockspace s1 is silent"], &expiry);
    check(&logged(&[late, "s2 check_our_lease warning 60"]), &["In 20 s this host loses its leases"], &[]);
}

#[test]
#[ignore = "slow"]
fn the_codes_of_sanlock_5_and_lvmlockd_are_known() {
    for code in [-204, -248, -249, -252, -253, -263].into_iter().chain(-288..=-280) {
        check(&format!("acquire done {code}"), &[&format!("({code})")], &["not known"]);
    }
    for code in -226..=-210 {
        check(&format!("VG vg1 lock failed: error {code}"), &[&format!("({code})")], &["not known", "vote", "damaged"]);
    }
    check("VG vg1 lock failed: io timeout", &["did not answer", "try again"], &["eactivate"]);
    check("LV vg1/lv1 lock failed: sanlock lease needs repair.", &["newer format", "Look before"], &["--lockopt"]);
}

#[test]
fn a_lease_of_a_newer_format_has_its_remedy() {
    let remedy = ["create_old_paxos_disk_version", "create_old_delta_disk_version", "Do not format"];
    check("-224", &remedy, &["damaged"]);
    check("add_lockspace done -224", &remedy, &["damaged"]);
    check(&logged(&["s1:r2 verify_leader wrong version 70000 /dev/vg/leases"]), &remedy, &["damaged"]);
}

#[test]
fn a_line_keeps_its_result_code() {
    check_file("b1-join-failed.txt", &["did not join", "cannot be opened (-19)"], &["has joined"]);
    for code in [-1, -2, -5, -13, -16, -17, -22, -90, -115, -286, -299] {
        let line = format!("add_lockspace done {code}");
        check(&line, &["did not join"], &["has joined", "releases", "tries again"]);
        assert_eq!(answer(&line).explanations[0].code, Some(code));
    }
    check("add_lockspace done 0", &["has joined"], &[]);
    check_file("b2-no-permission.txt", &["open /dev/mapper/vg1-lvmlock", "(-13)", "group `disk`"], &["mounted"]);
    check(&logged(&["s1 delta_acquire leader_read1 error -5"]), &["has failed", "(-5)"], &["is joining"]);
    check(&logged(&["s1:r2 release_token erase all leader lver 1 rv -251"]), &["(-251)"], &["has released"]);
    check(&logged(&["s1 renewal error -223 delta_length 0 last_success 3680"]), &["storage answered"], &["again"]);
}

#[test]
fn repeated_lines_keep_each_host_and_volume() {
    check_file("b3-two-sharers.txt", &["host id 3", "Host id 8"], &[]);
    check_file("b4-holder-named.txt", &["vg1/lv1", "host id 7"], &["not known"]);
    let dead = logged(&["s1 host 10 1 5 is dead", "s1 host 9 1 5 is dead", "s1 host 2 1 5 is dead"]);
    check(&dead, &["Host id 2", "host id 9; host id 10."], &[]);
    let killed = logged(&["s1 kill 41 sig 15 count 1", "s2 kill 42 sig 15 count 1", "s2 kill 42 sig 15 count 2"]);
    check(&killed, &["process 42", "about process 41, lockspace s1."], &[]);
    let volumes = "LV locked by other host: vg1/a (host_id 7)\nLV locked by other host: vg1/b (host_id 4)";
    check(volumes, &["host id 7, volume vg1/a", "vg1/b is active on another host, host id 4"], &[]);
    check("LV locked by other host: vg1/a;reboot", &["lvchange -an VG/LV"], &[]);
}

#[test]
#[ignore = "slow"]
fn a_question_is_answered_under_its_title_or_not_at_all() {
    let present = ["Can I remove the VG with the global lock?", "lvmlockctl --gl-enable"];
    check_file("b5-other-question.txt", &present, &["Nothing needs to be deleted"]);
    for topic in entries().filter(|entry| !entry.title.is_empty()) {
        let text = explain::text::answer(&answer(topic.title));
        assert_eq!(text.lines().next(), Some(topic.title), "{text}");
    }
    for (question, id) in [
        ("why can't my host join the lockspace?", "why-join-fails"),
        ("who holds VGLK", "who-holds"),
        ("why does lvs hang", "why-command-hangs"),
        ("how can I recover the VG without rebooting the host", "recover"),
        ("my hosted engine keeps restarting", "why-hosted-engine-stopped"),
        ("how do I know whether the other host is really dead", "host-dead"),
        ("which VG has the global lock", "where-global-lock"),
        ("what does lver mean", "lver"),
    ] {
        assert_eq!(answer(question).explanations.iter().map(|it| it.id).collect::<Vec<_>>(), [id], "{question}");
    }
    for (question, near) in [
        ("why did sanlock not kill my VM?", "Why did sanlock kill my VM?"),
        ("why didn't the watchdog reset my host", "Why did the watchdog reset my host?"),
        ("how do I shut down the hosted engine", "Why did the hosted engine stop?"),
        ("how do I disable the watchdog", "Why did the watchdog reset my host?"),
        ("can I delete the snapshot of a VM with a lease", "How do I free a stray lock?"),
    ] {
        let answer = answer(question);
        assert!(answer.explanations.is_empty() && answer.unknown.nearest.iter().any(|it| it == near), "{answer:?}");
    }
}

#[test]
fn strings_and_elements_are_taken_apart() {
    check("lvm_vg1:3:/dev/mapper/vg1-lvmlock:0", &["LOCKSPACE string", "host id 3", "vg1-lvmlock, at offset 0"], &[]);
    check(
        r"LS:vm1:/mnt/a\:_b/leases:1048576:7",
        &["lease vm1", "/mnt/a:_b/leases, at offset 1048576", "(lver) 7"],
        &[],
    );
    let element =
        "<lease>\n<lockspace>LS</lockspace>\n<key>vm1</key>\n<target path='/a/b' offset='3145728'/>\n</lease>";
    for element in [element, &element.replace('\n', "")] {
        check(element, &["lockspace LS", "vm1", "in /a/b", "at offset 3145728"], &["not known"]);
    }
}

#[test]
fn only_lost_storage_is_an_emergency_of_lvm() {
    check_file("c1-storage-errors.txt", &["may pass", "try again"], &["eactivate", "--drop", "watchdog"]);
    let emergency = ["dmsetup remove", "grep -v 'No devices' lvmlockctl --drop vg1", "watchdog"];
    check_file("c7-lost-access.txt", &emergency, &[]);
    check("VG vg1 lock failed: storage failed for sanlock leases", &emergency, &[]);
    check("Mar  1 10:00:00 node1 lvmlockctl[950]: Immediately deactivate LVs in VG vg1.", &emergency, &[]);
}

#[test]
fn a_code_belongs_to_its_program() {
    check_file("c2-code-of-lvmlockd.txt", &["lock manager (-214)", "sanlock does not run"], &["damaged", "create"]);
    check("1772359200 send vgchange[812][3] start_vg result -213", &["host id is missing"], &["outbid"]);
    assert!(!answer("Mar  1 10:00:00 node1 lvmlockd[7]: something new error -214").is_recognised());
    check("1772359200 S lvm_vg1 R VGLK lock_san acquire error -223", &["no lease at this place"], &["orphan"]);
    check(&logged(&["s1:r2 acquire_token disk error -214"]), &["is damaged"], &["LVM"]);
    check("-214", &["SANLK_DBLOCK_CHECKSUM", "EMANAGER", "whose code"], &["create it again"]);
}

#[test]
fn messages_and_locks_of_lvm_are_known() {
    check_file("c6-duplicate-global-lock.txt", &["vg2", "different ones", "lvmlockctl --gl-disable"], &[]);
    check_file("c8-init-failed.txt", &["could not format the lock volume", "sanlock.log", "-13"], &[]);
    let locks = ["the lock of volume group vg1 exclusively, but for no process", "lvs (process 4200), waits"];
    check_file("c9-lvmlockctl-info.txt", &locks, &[]);
    check("VG vg1 start failed: lock manager sanlock is not running", &["systemctl status sanlock"], &[]);
    check("VG vg1 start failed: invalid sanlock host_id, set in lvmlocal.conf", &["Set host_id"], &[]);
    check("VG vg1 init failed: -223", &["could not format", "no lease at this place"], &["orphan"]);
    check("VG vg1 start failed: the moon is full", &["not known here: the moon is full"], &[]);
}

#[test]
fn lines_of_the_hosted_engine_and_the_manager_are_known() {
    check_file("e3-vm-status.txt", &["The engine is down on node1", "no agent starts the engine"], &["not known"]);
    check_file("e4-agent.log", &["stops the engine's VM", "node2", "800 or more better"], &["not known"]);
    check_file("e5-engine.log", &["VM db has paused after an I/O error"], &["not known"]);
    let status = read(&root().join("tests/data/operators/e3-vm-status.txt"))
        + "--== Host node2 (id: 2) status ==--\n\nEngine status : {\"health\": \"good\", \"vm\": \"up\", \"detail\": \"Up\"}\n";
    check(&status, &["The engine runs on node2", "does not run on node1"], &["The engine is down"]);
    let silent = "--== Host node2 (id: 2) status ==--\nEngine status : unknown stale-data\n\tstate=EngineUp";
    check(silent, &["The agent of node2 does not report"], &["The engine runs"]);
}

#[test]
fn times_follow_the_timeouts_of_each_host() {
    let start = "sanlock daemon started 5.1.1 host a (a) io_timeout 5 watchdog_fire_timeout 30";
    let short = ["SIGKILL in 15 s", "in 25 to 30 s", "io_timeout of 5 s", "watchdog timeout is 30 s"];
    check(&logged(&[start, "s1 check_our_lease failed 40"]), &short, &["60 s"]);
    check(&logged(&[start, "s1 host 2 1 3560 is dead"]), &["for 70 s"], &[]);
    check("watchdog_fire_timeout = 10\nio_timeout = 2\n/dev/watchdog0 closed unclean", &["within 10 s"], &["60 s"]);
    let of_host = |host: &str, message: &str| format!("Mar  1 10:00:00 {host} sanlock[9]: {message}\n");
    let lines = of_host("a", start) + &of_host("a", "s1 host 3 1 5 is dead") + &of_host("b", "s1 host 3 1 5 is dead");
    check(&lines, &["a: s1 host 3", "for 70 s", "b: s1 host 3", "for 140 s"], &[]);
    let given = stdout(&leaselab("explain check_our_lease failed 80 --watchdog 10"));
    assert!(unwrapped(&given).contains("in 8 to 10 s"), "{given}");
}

#[test]
fn an_unknown_ending_is_named_and_is_no_success() {
    let output = leaselab_reading(logged(&["s1 host 2 1 3560 is asleep"]).as_bytes(), "explain -");
    let text = unwrapped(&stdout(&output));
    assert!(output.status.code() == Some(3) && text.contains("asleep` is not known"), "{text}");
    assert!(!answer(&logged(&["s1 check_our_lease failed 80 (paused)"])).is_recognised());
}

/// Returns one known line of each kind, except questions, and except lines that name no message.
fn known_lines() -> Vec<&'static str> {
    let lines = include_str!("../../../host-data/explain/tests/data/lines.txt").lines();
    let is_message = |line: &&str| answer(line).explanations.first().is_some_and(|it| it.title.is_none());
    lines.filter(|line| !line.starts_with(['#', '['])).filter(is_message).collect()
}

#[test]
fn a_small_number_in_unknown_text_is_no_code() {
    for lines in [
        "+ lvchange -ay vg1/db\n+ (( 13 != 0 ))",
        "pwrite gave errno 5",
        "lvcreate ended with exit code 5",
        "\"cmd\": \"vgs\",\n\"rc\": 5,",
        "major minor\n9 15",
    ] {
        assert_eq!(answer(lines).explanations, [], "{lines}");
    }
    for lines in ["5", "13\n5", "what is error 5?", "errno 5", "something else\n-5"] {
        assert!(answer(lines).explanations.iter().any(|it| it.id == "EIO"), "{lines}");
    }
}

#[test]
fn a_missing_lock_is_not_given_a_reason_of_its_own() {
    let lines = "VG data lock skipped: io timeout\nReading VG data without a lock.";
    check(lines, &["did not answer", "The message before it says why"], &["are not started", "Start the locks"]);
}

#[test]
fn a_group_with_dlm_does_not_get_the_times_of_sanlock() {
    let starting = "VG data lock failed: lock start in progress";
    check(starting, &["20 to 50 s"], &[]);
    check(&format!("VG data starting dlm lockspace\n{starting}"), &["lock manager dlm", "Wait"], &["20 to 50 s"]);
}

#[test]
fn a_failed_vgcreate_is_not_blamed_on_sanlock_without_evidence() {
    let lines = "Failed to create sanlock lv lvmlock in vg data\nFailed to initialize lock args for lock type sanlock";
    check(lines, &["The first error of the command says why"], &["sanlock.log", "could not format"]);
}

#[test]
fn output_that_a_program_has_quoted_is_read() {
    let quoted = r#"lvs: stderr="  VG data lock failed: error -218\n  Cannot access VG data due to failed lock.\n""#;
    check(quoted, &["met an I/O error (-218)", "no lock for volume group data"], &["not known"]);
}

#[test]
fn a_process_that_the_daemon_does_not_know_is_named() {
    check(&logged(&["cmd 6 target pid 4711 not found"]), &["process 4711", "restart of sanlock", "no lease"], &[]);
}

#[test]
fn the_path_of_a_locked_image_is_no_unknown_ending() {
    check("Is another process using the image [/srv/db.qcow2]?", &["another process uses it"], &["not known"]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(depth(100, 1_000)))]

    #[test]
    #[ignore = "slow"]
    fn unknown_codes_and_endings_give_no_all_clear_and_no_advice_to_write(
        line in prop::sample::select(known_lines()),
        code in prop_oneof![-999..-300, -199..-140],
        ending in prop_oneof!["zq[a-z]{2,6}", "\\(zq[a-z_]{2,6}\\)", "zq[a-z]{2}=[0-9]", Just(String::new())],
        replaces_code: bool,
    ) {
        let is_code = |word: &&str| word.parse::<i32>().is_ok_and(|number| number < 0);
        let known = answer(line).explanations[0].code.map(|code| code.to_string());
        let old = line.split(' ').filter(is_code).find(|word| Some(*word) == known.as_deref());
        let (changed, has_code) = match old {
            Some(old) if replaces_code => (format!("{} {ending}", line.replace(&format!(" {old}"), &format!(" {code}"))), true),
            _ if ending.is_empty() => (format!("{line} error {code}"), false),
            _ => (format!("{line} {ending}"), false),
        };
        for it in answer(&changed).explanations {
            // A pattern that ends with free text cannot tell a new ending, and must say that it does not read it.
            let admits_it = !ending.is_empty() && !has_code && it.means.contains("does not interpret the rest");
            prop_assert!(it.severity != Severity::Routine || admits_it, "{changed}: {it:?}");
            let advice = it.advice.as_deref().unwrap_or_default();
            let is_named = has_code || it.unknown_ending.is_some();
            prop_assert!(!crate::operators::risky_advice::writes(advice), "{changed}: {it:?}");
            prop_assert!(!is_named || !crate::operators::risky_advice::is_risky(advice), "{changed}: {it:?}");
            prop_assert!(!has_code || it.code == Some(code), "{changed}: {it:?}");
        }
    }
}

#[test]
fn lines_about_a_refused_join_or_release_and_about_the_watchdog_device_are_known() {
    let sanlock = "2026-09-14 06:00:00 14440 [1260]:";
    for (line, part) in [
        (format!("{sanlock} s2:r31 paxos_release other owner last lver 4 owner 3 1 7000"), "another version or owner"),
        (format!("{sanlock} s2 connect_watchdog failed -1"), "cannot use wdmd"),
        (format!("{sanlock} s2 host_id 700 too large for max_hosts 500"), "room for 500 hosts"),
    ] {
        check(&line, &[part], &[]);
    }
    for (line, part) in [
        (
            "lvmlockd[1300]: 1789365600 read_lockspace_info /dev/mapper/tank-lvmlock 3 corrupt lease error -223",
            "host id 3",
        ),
        ("wdmd[1180]: open /dev/watchdog1 error 16", "another program has the device"),
        ("kernel: softdog: Unexpected close, not stopping watchdog!", "goes on counting"),
    ] {
        check(&format!("Sep 14 06:00:00 hv3 {line}"), &[part], &[]);
    }
}

#[test]
fn debug_lines_that_tell_more_than_a_step_have_their_own_explanation() {
    for (line, id, severity) in [
        ("hosted-e close_task_aio destroyed 1 incomplete ops", "io-outstanding", Severity::Problem),
        ("s1:r3 paxos_acquire no lockspace info LS", "acquire-lockspace-gone", Severity::Problem),
        ("s1:r3 acquire conflict sh from host 1 1 DEAD_EXT - 0,0,1", "shared-dead", Severity::Problem),
        ("lockspace_set_host_dead_ext lvm_vg0 host 1 1", "host-declared-dead", Severity::Problem),
        ("s1:r3 paxos_acquire owner 1 1 88 no wait", "owner-not-waited-for", Severity::Routine),
        ("s2:r2 paxos_acquire owner 1 1 79 delta 1 1 115 dead 336-139>196", "owner-expired", Severity::Routine),
        ("lvm_vg0 RD 1M at 0 done 185277", "read-ended", Severity::Routine),
        ("s1 renewed 228 delta_length 1 interval 150", "renewed", Severity::Routine),
    ] {
        let found = answer(&logged(&[line])).explanations;
        assert_eq!(found.iter().map(|message| (message.id, message.severity)).collect::<Vec<_>>(), [(id, severity)]);
    }
}

#[test]
fn an_outage_is_over_when_each_late_lease_is_renewed() {
    let [late_1, late_2] =
        ["s1 check_our_lease warning 60 last_success 3640", "s2 renewal error -202 delta_length 10 last_success 3640"];
    let [renewed_1, renewed_2] =
        ["s1 renewed 3700 delta_length 1 interval 60", "s2 renewed 3700 delta_length 1 interval 60"];
    let started = "sanlock daemon started 3.8.5 host abc";
    for (lines, is_over) in [
        (&[late_1, renewed_1][..], true),
        (&[late_1, late_2, renewed_2, renewed_1], true),
        (&[late_1, renewed_2], false),
        (&[late_1, late_2, renewed_1], false),
        (&[late_1, renewed_1, late_1], false),
        (&[late_1, "s1 check_our_lease failed 80", renewed_1], false),
        (&[late_1, started, renewed_1], false),
        (&["s1 lockspace LS1:1:/dev/a:0", late_1, started, "s1 lockspace LS2:1:/dev/b:0", renewed_1], false),
        (&["s1 lockspace LS1:1:/dev/a:0", late_1, started, "s1 lockspace LS1:1:/dev/a:0", renewed_1], true),
        (&["s1 lockspace LS1:1:/dev/a:0", late_1, "s2 lockspace LS1:1:/dev/a:0", renewed_2], true),
        (&["s1 lockspace LS1:1:/dev/a:0", late_1, "s2 lockspace LS2:1:/dev/b:0", renewed_2], false),
    ] {
        let text = unwrapped(&explain::text::answer(&answer(&logged(lines))));
        assert_eq!(text.contains("That is over"), is_over, "{lines:?}\n{text}");
    }
    let of_another = "LS2 aio timeout RD 0x7f00:0x7f01:0x7f02 ioto 10 to_count 1";
    let found = answer(&logged(&[late_1, of_another, renewed_1])).explanations;
    assert!(found.iter().any(|message| message.id == "io-timeout" && message.sequel.is_none()), "{found:?}");
}

#[test]
fn a_join_ends_only_the_trouble_of_the_lockspace_that_was_lost() {
    let joins = ["s1 lockspace LS1:1:/dev/a:0", "s2 lockspace LS2:1:/dev/b:0"];
    let error = "s1 renewal error -202 delta_length 10 last_success 3640";
    let loss = ["s1 check_our_lease warning 60 last_success 3640", "s1 check_our_lease failed 80", error];
    let rejoin = ["s3 lockspace LS1:1:/dev/a:0", "s3 host 1 2 3900 abc"];
    let late = "s2 check_our_lease warning 60 last_success 3840";
    for (between, open) in [
        (&[][..], &[][..]),
        (&[late], &["lease-warning"]),
        (&[late, "s2 renewed 3900 delta_length 1 interval 60"], &[]),
    ] {
        let found = answer(&logged(&[&joins, &loss[..], between, &rejoin].concat())).explanations;
        let trouble = found.iter().filter(|message| explain::OF_AN_OUTAGE.contains(&message.id));
        let (over, not_over): (Vec<_>, Vec<_>) = trouble.partition(|message| message.sequel.is_some());
        assert_eq!(not_over.iter().map(|message| message.id).collect::<Vec<_>>(), open, "{between:?}");
        assert!(over.iter().any(|message| message.id == "lease-lost"), "{between:?}");
    }
}

#[test]
fn no_two_messages_have_one_id() {
    let mut ids = BTreeSet::new();
    for entry in entries().filter(|entry| matches!(entry.key, Key::Message(_))) {
        assert!(ids.insert(entry.id), "{}", entry.id);
    }
}

#[test]
fn the_terms_of_a_red_gate_are_known() {
    for term in ["remedy", "hazard", "hard case", "lesser violation", "blind spot", "include", "conflict", "margin"] {
        assert!(crate::support::leaselab(&["explain", term]).status.success(), "{term}");
    }
}

#[test]
fn the_meaning_of_a_term_comes_first() {
    for (word, term) in [("rejoins", "rejoin"), ("no_path_retry", "no_path_retry")] {
        let text = crate::support::stdout(&crate::support::leaselab(&["explain", word]));
        assert!(text.starts_with(&format!("{term} (term): ")), "{text}");
    }
}
