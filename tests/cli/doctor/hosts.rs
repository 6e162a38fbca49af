//! Tests what `doctor` says about the status and the settings of hosts. The inputs in this file are model-written.

use crate::support::{folder, leaselab, leaselab_in, leaselab_reading, printed, read, root};
use doctor::hosts::Hosts;
use doctor::{Finding, words};
use proptest::prelude::*;
use std::path::Path;
use std::process::Output;

const DATA: &str = "tests/data/operators";

/// Checks the exit status, that the answer has all texts in `said`, and none of those that begin with `!`.
#[track_caller]
pub(crate) fn check(output: &Output, status: i32, said: &[&str]) {
    let answer = printed(output);
    assert_eq!(output.status.code(), Some(status), "{answer}");
    for part in said {
        match part.strip_prefix('!') {
            Some(part) => assert!(!answer.contains(part), "did not expect {part:?} in {answer}"),
            None => assert!(answer.contains(part), "expected {part:?} in {answer}"),
        }
    }
}

fn sample(arguments: &str) -> Output {
    leaselab_in(&root().join(DATA), &format!("doctor {arguments}"))
}

fn text_of(sample: &str) -> String {
    read(&root().join(DATA).join(sample))
}

fn piped(text: &str) -> Output {
    leaselab_reading(text.as_bytes(), "doctor -")
}

/// Runs `doctor` in a new folder with these files.
pub(crate) fn with_files(name: &str, files: &[(&str, &str)], arguments: &str) -> Output {
    let folder = folder(&format!("hosts-{name}"));
    for (file, text) in files {
        let file = folder.join(file);
        std::fs::create_dir_all(file.parent().expect("it has one")).expect("it can be made");
        std::fs::write(file, text).expect("it can be written");
    }
    leaselab_in(&folder, &format!("doctor {arguments}"))
}

/// Returns a `status -D` of a host in the volume group vg1.
fn status(name: &str, id: u64, version: &str, io_timeout: u64, watchdog: u64) -> String {
    format!(
        "daemon {name}\n    use_watchdog=1\n    watchdog_fire_timeout={watchdog}\n    monotime=5000\n    version_str={version}\n\
         worker 0\n    busy=0\np -1 helper\np 700 lvmlockd\ns lvm_vg1:{id}:/dev/mapper/vg1-lvmlock:0\n    list=spaces\n    \
         io_timeout={io_timeout}\n    renewal_last_success=4999\n"
    )
}

/// Returns a `host_status -D` of host id 2, which has been silent for this long. `more` are further keys.
fn silent(seconds: u64, io_timeout: u64, more: &str) -> String {
    let now = 1_000 + seconds;
    format!(
        "lockspace LS\n2 timestamp 900\n    last_check={now}\n    last_live=1000\n    io_timeout={io_timeout}\n{more}"
    )
}

/// Returns the part of `hosted-engine --vm-status` about one host.
fn agent(id: u64, engine: &str, score: u64) -> String {
    format!(
        "\n--== Host node{id} (id: {id}) status ==--\n\nHost ID       : {id}\nScore         : {score}\nEngine status : {engine}\n\
         Status up-to-date : True\nExtra metadata (valid at timestamp):\n\ttimestamp=5000 (Sun Mar  1 10:00:00 2026)\n\tstate=EngineDown\n"
    )
}

const UP: &str = r#"{"vm": "up", "health": "good", "detail": "Up"}"#;
const DOWN: &str = "{'reason': 'vm not running on this host', 'health': 'bad', 'vm': 'down', 'detail': 'unknown'}";

#[test]
fn silence_frees_nothing_without_a_timeout() {
    let said = [
        "waiting does not free them",
        "-249",
        "fence it: switch it off",
        "-i 2 -g 1 -F DEAD_EXT",
        "!can take",
        "!it is dead",
    ];
    for arguments in ["--hosts a3-no-timeout.hosts", "a3-no-timeout.hosts", "--hosts no-timeout.hosts"] {
        check(&sample(arguments), 1, &said);
    }
    check(&sample("no-timeout.hosts"), 1, &["host id 2 (node2) of volume group vg1", "!host id 1"]);
    // `gets` does not tell, but a status does.
    let gets = "s lvm_vg1:1:/dev/x:0 \nh 2 gen 3 timestamp 12 FAIL\n";
    check(&piped(gets), 1, &["It may still write", "!set_host"]);
    let own = status("n1", 1, "5.1.1", 10, 60).replace("use_watchdog=1", "use_watchdog=0") + "    no_timeout=1\n";
    check(&with_files("no-timeout", &[("a", gets), ("b", &own)], "a b"), 1, &["-i 2 -g 3", "!without a watchdog"]);
}

#[test]
fn a_host_that_was_declared_dead_is_dead_now() {
    check(&sample("--hosts a4-declared-dead.hosts"), 0, &["has declared it so", "now take its leases", "! s,"]);
}

#[test]
fn times_follow_from_the_timeouts_of_the_hosts() {
    let (hosts, own) = (silent(50, 5, ""), status("n1", 1, "3.9.5", 5, 30));
    check(&piped(&hosts), 1, &["in 51 s", "assume a watchdog of 60 s"]);
    let files = [("h", hosts.as_str()), ("s", &own), ("etc/sanlock.conf", "watchdog_fire_timeout = 30\n")];
    for arguments in ["h s", "--hosts h --etc etc"] {
        check(&with_files("times", &files, arguments), 1, &["in 21 s", "!assume"]);
    }
    // The daemon knows its watchdog, be it shorter or longer.
    check(&piped(&silent(75, 5, "host_state=DEAD\n")), 0, &["it is dead", "!assume"]);
    check(&piped(&silent(150, 10, "host_state=FAIL\n")), 1, &["It may still write", "!it is dead"]);
    check(&piped(&own.replace("=4999", "=4970")), 1, &["for 30 s: it loses its leases in 10 s"]);
}

#[test]
fn a_host_that_cannot_read_calls_no_other_dead() {
    let both = silent(0, 10, "") + &silent(0, 10, "").replace("LS", "other").replace("=1000", "=1200");
    check(&piped(&both), 1, &["lockspace LS: this host has not read it for 200 s", "!dead"]);
}

#[test]
fn the_io_timeout_of_lvmlockd_counts() {
    check(&sample("--etc c4-etc"), 0, &["Nothing is wrong"]);
    check(&sample("--etc c5-etc"), 1, &["(io_timeout 5)", "at most 11"]);
    let multipath = ("multipath.conf", "overrides {\n no_path_retry 18\n}\n");
    for options in ["-o 5", "-o5", "-fo 5", "--sanlock-timeout=5", "-o 20 --adopt 1 --sanlock-timeout 5"] {
        let files = [multipath, ("sysconfig/lvmlockd", &format!("OPTIONS=\"{options}\"\n"))];
        check(&with_files("lvmlockd", &files, "--etc ."), 1, &["at most 11"]);
    }
    // vdsm's shorter io_timeout still counts for its own lockspaces.
    let long = ("multipath.conf", "overrides {\n no_path_retry 31\n}\n");
    let files = [long, ("sysconfig/lvmlockd", "OPTIONS=-o20\n"), ("vdsm.conf", "[vars]\n")];
    check(&with_files("lvmlockd", &files, "--etc ."), 1, &["(io_timeout 10)"]);
    // 0.9.0 advised this value, which lets I/O wait 4.5 s too long.
    check(&with_files("lvmlockd", &files[..2], "--etc ."), 1, &["queued for 173 s", "`no_path_retry 28`"]);
}

#[test]
fn the_grace_time_must_fit_the_watchdog() {
    for (conf, options, code, said) in [
        ("kill_grace_seconds = 58", "", 1, "resets the host after 50 s"),
        ("watchdog_fire_timeout = 30", "-g 40", 1, "option -g 15"),
        ("watchdog_fire_timeout = 30", "", 0, "Nothing is wrong"),
        ("watchdog_fire_timeout = 120", "-g 55", 0, "Nothing is wrong"),
        ("use_compare_and_write = no\ncreate_old_paxos_disk_version = 6.4", "", 0, "Nothing is wrong"),
        ("use_watchdgo = 1", "", 3, "\"use_watchdgo\" is unknown"),
    ] {
        let files = [("sanlock.conf", conf), ("default/sanlock", &format!("sanlock_opts=\"{options}\"\n"))];
        check(&with_files("grace", &files, "--etc ."), code, &[said]);
    }
}

#[test]
fn arrays_of_a_recent_multipath_are_known() {
    let files = [("multipath.conf", "devices {\n device {\n  vendor NFINIDAT\n  product InfiniBox\n }\n}\n")];
    check(&with_files("arrays", &files, "--etc ."), 1, &["by multipath's own table", "for ever"]);
}

#[test]
fn the_restart_weakness_is_reported_for_all_releases() {
    check(
        &sample("--status sanlock-5.1.1.status"),
        0,
        &["killed and started again", "!knows the releases", "!not checked", "!release of sanlock", "!not tested"],
    );
    check(&piped(&status("n1", 1, "6.0.0", 10, 60)), 3, &["sanlock 6.0.0 is unknown", "killed and started again"]);
    for page in ["README.md", "docs/concepts/weak-points.md"] {
        assert!(read(&root().join(page)).lines().any(|it| it.contains("our_host_name") && it.contains("by default")));
    }
}

#[test]
fn all_that_real_daemons_print_is_known() {
    for file in ["sanlock-3.9.5.outputs", "sanlock-5.1.1.outputs"] {
        // The hosts of that run had different io_timeouts.
        check(
            &sample(&format!("{file} -v")),
            1,
            &["1 thing is wrong", "17 s on host id 3", "holds lease LS:R1", "!unknown", "!not known"],
        );
    }
}

#[test]
fn gets_says_which_host_is_dead() {
    for arguments in ["--hosts e1-gets.txt", "e1-gets.txt"] {
        check(
            &sample(arguments),
            0,
            &["host id 2 of volume group vg1", "it is dead", "is alive", "!cannot tell", "!host_status -D"],
        );
    }
    check(&piped("s LS:1:/dev/x:0 \nh 2 gen 1 timestamp 5 UNKNOWN\n"), 3, &["may be alive or dead"]);
    check(&piped("s LS:1:/dev/x:0 \nhosts not ready\n"), 3, &["could not list the hosts", "!not checked"]);
    check(&leaselab("doctor tests/data/samples/incident/node1.host_status"), 3, &["is in use", "gets -h 1"]);
}

#[test]
fn a_plain_status_says_which_machines_hold_no_lease() {
    let said = ["db (pid 300) holds lease LS:db", "web (pid 301): it holds no lease", "settings are not known"];
    for arguments in ["--status e2-plain.status", "e2-plain.status"] {
        check(&sample(arguments), 3, &said);
    }
    let json =
        serde_json::from_slice::<serde_json::Value>(&sample("e2-plain.status --json").stdout).expect("it is JSON");
    assert_eq!(json["processes"][0]["leases"][0], "LS:db");
    let list =
        "[root@node1 ~]# virsh -r list\n Id Name State\n---------\n 1 db running\n 2 mail running\n - old shut off\n\n";
    let said = ["VM mail: it runs, but is no client", "!VM db:", "!VM old", "!not checked"];
    check(&piped(&(list.to_owned() + &text_of("e2-plain.status"))), 3, &said);
    check(&piped("<domain>\n<name>web</name>\n</domain>\n"), 0, &["VM web: its definition has no <lease>"]);
    check(&leaselab("doctor tests/data/samples/virsh/dumpxml.db"), 0, &["VM db has a <lease>"]);
}

#[test]
fn the_locks_of_lvm_are_read() {
    let said = ["the lock of volume group vg1: it is held exclusively by no process (pid 0), and lvs (pid 4200) waits"];
    check(&sample("c9-lvmlockctl-info.txt"), 1, &said);
    let group = "# lvmlockctl -i\nVG vg1 lock_type=sanlock Ab-12\nLS sanlock lvm_vg1\nLK VG un ver 3\nLK LV ex Cd-34\n";
    check(&piped(group), 0, &["logical volume Cd-34 in volume group vg1 is held exclusively by this host"]);
    check(&piped(&format!("{group}LW GL ex ver 0 pid 9 (vgcreate)\n")), 3, &["vgcreate (pid 9) waits", "Another host"]);
    let fencing = format!("{group}LW LV ex Ef-56 fence_owner 4.2\nPR host_id 4 generation 2 key 0x10 failed\n");
    check(&piped(&fencing), 1, &["host id 4 owns it", "could not remove its reservation key"]);
}

#[test]
fn the_status_of_the_hosted_engine_is_read() {
    check(&sample("e3-vm-status.txt"), 1, &["the engine is down, and no agent starts it during global maintenance"]);
    let two = |first: &str, second: &str, score| piped(&(agent(1, first, score) + &agent(2, second, score)));
    check(&two(UP, DOWN, 3_400), 0, &["node1 (host id 1): the engine runs here"]);
    check(&two(&UP.replace(", \"detail", ",\n\"detail"), DOWN, 3_400), 0, &["the engine runs here"]);
    check(&piped(&agent(1, UP, 3_400).replace(" 2026)", "\n2026)")), 0, &["state EngineDown"]);
    check(&two(UP, UP, 3_400), 1, &["two copies"]);
    check(&two(DOWN, DOWN, 0), 1, &["no agent starts it now"]);
    check(&two(DOWN, "unknown stale-data", 3_400), 1, &["unless it runs on node2"]);
    check(&two(&UP.replace("\"Up", "\"Paused"), DOWN, 3_400), 1, &["is paused on node1"]);
}

#[test]
fn logs_are_explained() {
    let output = leaselab("doctor tests/data/samples/incident/node1.sanlock.log");
    check(&output, 1, &["node1.sanlock.log (", "did not answer in time", "SIGKILL", "!The log also says"]);
    check(&leaselab("doctor tests/data/samples/incident/node1.sanlock.log --verbose"), 1, &["SIGTERM"]);
    check(&piped("2026-03-01 10:00:00,100 INFO something new\n"), 3, &["does not know 1 line"]);
    check(&piped("Hi,\nlockspace broken\n"), 2, &["found a text that begins with"]);
    let pasted = text_of("e1-gets.txt") + "2026-03-01 10:00:00 99 [7]: s1 check_our_lease failed 80\n";
    check(&piped(&pasted), 1, &["it is dead", "standard input (1 line)"]);
}

#[test]
fn the_statuses_of_several_hosts_are_compared() {
    let first = status("n1", 1, "3.9.5", 10, 60);
    let holding = |status: &str, lease: &str| format!("{status}r {lease} p 700\n");
    let with = |first: &str, second: &str| with_files("statuses", &[("a", first), ("b", second)], "a --status b");
    let second = status("n2", 2, "3.9.5", 10, 60);
    check(&with(&first, &second), 0, &["No problem was found", "sanlock on 2 hosts", "daemon n2"]);
    check(&with(&first, &first), 0, &["No problem was found"]);
    check(&with(&first, &first.replace("700", "800")), 3, &["took them to be of one host"]);
    for (second, said) in [
        (status("n2", 1, "3.9.5", 10, 60), "n1 and n2 have the same host id 1"),
        (status("n1", 2, "3.9.5", 10, 60), "the host name n1"),
        (status("n2", 2, "3.9.5", 20, 60), "10 s on n1, 20 s on n2"),
        (status("n2", 2, "3.9.5", 10, 30), "30 s on n2, 60 s on n1"),
        (status("n2", 2, "5.1.1", 10, 60), "create_old_paxos_disk_version"),
    ] {
        check(&with(&first, &second), 1, &["1 thing is wrong", said]);
    }
    let careful = status("n2", 2, "5.1.1", 10, 60).replace("worker", "create_delta_34=1\ncreate_paxos_64=1\nworker");
    check(&with(&first, &careful), 0, &["different releases"]);
    let (exclusive, shared) = ("lvm_vg1:Cd-34:/dev/x:70254592:4", "lvm_vg1:Cd-34:/dev/x:70254592:SH");
    check(&with(&holding(&first, exclusive), &holding(&second, exclusive)), 1, &["n1 and n2 hold it"]);
    check(&with(&holding(&first, exclusive), &holding(&second, shared)), 3, &["of the same moment"]);
    check(&with(&holding(&first, shared), &holding(&second, shared)), 0, &["No problem was found"]);
    let global = |group: &str| format!("LS sanlock lvm_{group}\nLK GL un ver 0\n");
    check(&with(&global("vg1"), &global("vg2")), 1, &["vg1 (on a) and vg2 (on b)", "--gl-disable"]);
    check(&with(&holding(&first, "lvm_vg1:GLLK:/dev/x:68157440:SH"), &global("vg2")), 1, &["vg1 (on n1) and vg2"]);
    check(&with(&global("vg1"), &global("vg1")), 0, &["No problem was found"]);
}

#[test]
fn the_configurations_of_several_hosts_are_compared() {
    let (one, two) = ("local {\n\thost_id = 1\n}\n", "local {\n\t# host_id = 1\n\thost_id = 2\n}\n");
    let sound = [("n1/etc/lvm/lvmlocal.conf", one), ("n2/etc/lvm/lvmlocal.conf", two)];
    check(&with_files("etcs", &sound, "--etc n1 --etc n2 --etc n1/etc"), 0, &["n2/etc: doctor read 1 file"]);
    let cloned = [
        ("n1/etc/lvm/lvmlocal.conf", one),
        ("n2/etc/lvm/lvmlocal.conf", one),
        ("n1/etc/sanlock/sanlock.conf", "our_host_name = clone\n"),
        ("n2/etc/sanlock/sanlock.conf", "our_host_name = clone\nwatchdog_fire_timeout = 30\n"),
        ("n2/etc/sysconfig/lvmlockd", "OPTIONS=\"-o 5\"\n"),
    ];
    let said = ["4 things are wrong", "the same host id 1", "the host name clone", "--sanlock-timeout", "30 s on "];
    for arguments in ["--etc n1 --etc n2", "--etc .", "n1 n2"] {
        check(&with_files("etcs", &cloned, arguments), 1, &said);
    }
}

#[test]
fn an_unknown_part_withholds_the_advice_that_writes() {
    let hosts = text_of("a3-no-timeout.hosts") + "    fenced=1\n";
    check(&piped(&hosts), 1, &["the field \"fenced\"", "!set_host", "!it is dead"]);
    check(&piped(&(text_of("e3-vm-status.txt") + "Quorum : lost\n")), 1, &["\"Quorum\"", "!--set-maintenance"]);
}

fn findings(text: &str) -> Vec<Finding> {
    let mut hosts = Hosts::default();
    let is_known = hosts.recognise(Path::new("-"), text.as_bytes(), &mut |_| {});
    assert!(is_known.as_ref().is_ok_and(|is_known| *is_known), "{is_known:?}: {text}");
    hosts.findings()
}

/// Returns healthy outputs of each command.
fn healthy() -> Vec<String> {
    vec![
        text_of("sanlock-5.1.1.status"),
        status("n1", 1, "3.9.5", 10, 60) + "r lvm_vg1:Cd-34:/dev/x:70254592:4 p 700\n    list=held\n",
        read(&root().join("tests/data/samples/incident/node2.host_status-D")),
        silent(5, 10, "    no_timeout=1\n    dead_ext=0\n    host_state=LIVE\n"),
        "s LS:1:/dev/x:0\nh 1 gen 1 timestamp 50 LIVE\nh 2 gen 1 timestamp 0 FREE\n".to_owned(),
        "VG vg1 lock_type=sanlock Ab-12\nLS sanlock lvm_vg1\nLK GL un ver 0\nLK VG sh ver 2 pid 7 (lvs)\nLK LV ex Cd-34\n".to_owned(),
        agent(1, UP, 3_400) + &agent(2, DOWN, 3_400),
    ]
}

/// Returns all texts that arise if `word` is added to an output at one place: as a field, a column or a state.
fn extended(output: &str, word: &str, value: u32) -> Vec<String> {
    let lines = output.lines().collect::<Vec<_>>();
    let mut all = Vec::new();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| !line.is_empty()) {
        let mut changed = vec![format!("{line}\n    {word}={value}"), format!("{line}\n{word} : {value}")];
        // The other lines end in a name or a value, which may have spaces.
        if ["s ", "r ", "h ", "LK ", "LS ", "VG ", "1 ", "2 "].iter().any(|start| line.starts_with(start)) {
            changed.push(format!("{line} {word}"));
        }
        changed.extend(line.strip_prefix("r ").map(|_| line.replace(" p ", &format!(":{word} p "))));
        let states = ["LIVE", "FREE", "EngineDown", "held", " un ", " ex ", "\"up\"", "'down'"];
        for state in states.iter().filter(|state| line.contains(*state)) {
            changed.push(line.replace(state, &state.replace(state.trim_matches([' ', '"', '\'']), word)));
        }
        all.extend(changed.iter().map(|new| [&lines[..at], &[new.as_str()], &lines[at + 1..]].concat().join("\n")));
    }
    all
}

#[test]
fn the_healthy_outputs_are_in_order() {
    for output in healthy() {
        assert_eq!(words::status(&findings(&output)), 0, "{}", words::list(&findings(&output)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn what_is_unknown_is_named_and_not_judged(
        output in prop::sample::select(healthy()),
        place in any::<prop::sample::Index>(),
        word in "zq[a-z_]{1,12}",
        value: u32,
    ) {
        let texts = extended(&output, &word, value);
        let text = place.get(&texts);
        let found = findings(text);
        let answer = words::list(&found);
        let admits_it = answer.contains("leaselab does not know") || answer.contains("unknown");
prop_assert!(answer.contains(&word) && admits_it, "{text}\n{answer}");
        // Neither an all-clear nor a fault.
        prop_assert_eq!(words::status(&found), 3, "{}\n{}", text, answer);
        for harm in ["damaged", "set_host", "--gl-disable", "--drop", "--set-maintenance", "direct init", "can take"] {
            prop_assert!(!answer.contains(harm), "{text}\n{answer}");
        }
    }
}
