//! Tests what all commands have in common: the names of options, `-`, the forms of values, colours, `--quiet`, and the
//! errors about arguments.

use crate::gate::catalogue::SHORT_SPLIT_BRAIN;
use crate::support::{
    LEASELAB, assert_misuse, check, command, folder, is_misuse, leaselab, leaselab_in, leaselab_reading, read, root,
    shell, stderr, stdout, width,
};
use expect_test::expect;
use serde_json::Value;
use std::path::{Path, PathBuf};

const TWO_OWNERS: &str = "simulate daemon-crash --profile sanlock_3_8_5 --seed 0";
const LOG: &str = "ROOT/tests/data/samples/incident/node1.sanlock.log";
const RED: &str = "\x1b[1;31m";

/// Creates a folder with `bug.trace`, whose two owners begin at 5:22.
fn with_trace(name: &str) -> PathBuf {
    let folder = folder(name);
    assert!(leaselab_in(&folder, &format!("{TWO_OWNERS} --trace bug.trace")).status.success());
    folder
}

/// Creates a folder with `short.trace`, which has two owners after few steps.
fn with_short_trace(name: &str) -> PathBuf {
    let folder = folder(name);
    let run = leaselab_reading(SHORT_SPLIT_BRAIN.as_bytes(), "simulate - --seed 0 --trace -");
    std::fs::write(folder.join("short.trace"), run.stdout).expect("it can be written");
    folder
}

/// Checks that two calls succeed, and print the same.
#[track_caller]
fn are_equal(folder: &Path, one: &[&str], other: &str) {
    let (first, second) = (leaselab_in(folder, one), leaselab_in(folder, other));
    assert!(matches!(first.status.code(), Some(0 | 1)), "{one:?}: {}", stderr(&first));
    assert_eq!((first.status, stdout(&first)), (second.status, stdout(&second)), "{one:?}");
}

#[test]
#[ignore = "slow"]
fn an_option_has_one_name_and_its_earlier_names_work() {
    let folder = folder("one-name");
    for (new, old) in [
        ("check check-host-ids-equal -j 1", "check check-host-ids-equal --threads 1"),
        ("check check-ballots-2-crashes --without OWN-VOTE", "check check-ballots-2-crashes --except own_vote"),
        ("check check-host-ids-equal --no-reduction memory", "check check-host-ids-equal --without memory"),
        ("check check-host-ids-equal --stuck-states", "check check-host-ids-equal --progress"),
        ("tune --outages 12 --length 8s --report - -j1 -q --color never", "tune --outages 12 --length 8s --page -"),
        ("help compare-daemon", "compare --help"),
    ] {
        let new = new.split(' ').collect::<Vec<_>>();
        are_equal(&folder, &new, old);
    }
    for command in ["gate", "simulate", "check", "confirm", "compare-daemon", "witnesses", "tune", "what-if"] {
        let help = stdout(&leaselab(&["help", command]));
        assert!(help.contains("-j, --jobs <N>") && !help.contains("--threads"), "{help}");
    }
}

#[test]
#[ignore = "slow"]
fn a_dash_is_standard_output_and_leaves_it_to_its_file() {
    let folder = with_short_trace("dash");
    assert!(leaselab_in(&folder, "simulate power-loss --seeds 2 --shard 1/1 --json part.json").status.success());
    let (json, xml, page, trace) = ("{", "<?xml", "<!doctype html", "#");
    let what_if = "what-if vm-storage-loss --set io_timeout=20 --seeds 2";
    for (call, option, start) in [
        ("simulate power-loss --seeds 2", "--json", json),
        ("simulate power-loss --seeds 2", "--junit", xml),
        ("simulate power-loss --seeds 2", "--report", page),
        (TWO_OWNERS, "--trace", trace),
        ("check check-host-ids-equal", "--json", json),
        ("check check-ballots-2-crashes --without own_vote", "--trace", trace),
        ("check check-host-ids-equal --profile sanlock_3_8_5 --root-causes", "-o", "#"),
        ("gate ROOT/examples/outage.toml --seeds 1", "--json", json),
        ("gate ROOT/examples/outage.toml --seeds 1", "--report", "scenario"),
        ("merge part.json", "--junit", xml),
        ("shrink short.trace --budget 100ms", "-o", trace),
        ("report short.trace", "-o", page),
        ("tune --outages 12 --length 8s", "--json", json),
        ("tune --outages 12 --length 8s", "--csv", "io_timeout,"),
        (what_if, "--json", json),
        (what_if, "--report", page),
        (&format!("scenario import {LOG}"), "-o", "#"),
        ("scenario new lease", "-o", "#"),
    ] {
        let output = leaselab_in(&folder, &format!("{call} {option} -"));
        let text = stdout(&output);
        assert!(matches!(output.status.code(), Some(0 | 1)), "{call} {option}: {}", stderr(&output));
        assert!(text.to_lowercase().starts_with(start), "{call} {option}: {text:.200}");
        assert!(start != json || serde_json::from_str::<Value>(&text).is_ok(), "{call}: {text}");
        assert!(start != page || text.trim_end().ends_with('>'), "{call}");
        assert!(!option.ends_with("trace") || text.ends_with("\nend\n"), "{call}");
        assert_eq!(folder.read_dir().expect("it can be listed").count(), 2, "{call} {option} has made a file");
    }
    let output = leaselab(&format!("{TWO_OWNERS} --json -"));
    assert!(stderr(&output).starts_with("Two hosts owned"), "{}", stderr(&output));
    assert_eq!(stderr(&leaselab(&format!("{TWO_OWNERS} --json - -q"))), "");
    for (call, cause) in [
        ("simulate power-loss --json - --junit -", "several"),
        ("simulate power-loss --seed 1 --keep-image -", "only text"),
        ("report short.trace --perfetto -", "only text"),
        ("image make - -s LS:0:0", "only text"),
    ] {
        assert_misuse(&leaselab_in(&folder, call), &[cause]);
    }
}

#[test]
#[ignore = "slow"]
fn the_json_of_doctor_explain_and_list_overwrites_no_disk() {
    let folder = folder("json-without-file");
    assert!(leaselab_in(&folder, "image make disk -s LS:0:0").status.success());
    let before = std::fs::read(folder.join("disk")).expect("it was made");
    for call in
        ["doctor --json disk", "explain -243 --json disk", "list --json disk", "list --json -", "explain I-EX --json -"]
    {
        let output = leaselab_in(&folder, call);
        assert!(output.status.success() && serde_json::from_slice::<Value>(&output.stdout).is_ok(), "{call}");
    }
    for call in ["doctor disk --json=disk", "explain -243 --json=disk", "list --json=disk"] {
        assert_misuse(&leaselab_in(&folder, call), &["disk: expected a"]);
    }
    assert!(std::fs::read(folder.join("disk")).expect("it is there") == before);
}

#[test]
#[ignore = "slow"]
fn input_accepts_what_output_prints() {
    let folder = with_trace("printed-values");
    for (printed, plain) in [
        ("replay|bug.trace|--at|3:33", "replay bug.trace --at 213"),
        ("replay|bug.trace|--from|0:03:33|--to|3 min 43 s", "replay bug.trace --from 213 --to 223"),
        ("status|bug.trace|--host|host c|--at|4:02", "status bug.trace --host C --at 242"),
        ("simulate|power-loss|--seeds|3|--property|i-ex", "simulate power-loss --seeds 0..3 --property I-EX"),
        ("simulate|daemon-crash|--profile|sanlock 3.8.5|--seed|0", TWO_OWNERS),
        ("check|check-host-ids-equal|--max-memory|512 MiB", "check check-host-ids-equal --max-memory 512M"),
        // The text repeats the command as it was typed.
        (
            "tune|--outages|12|--length|2 min|--watchdog|30 s|--json|-",
            "tune --outages 12 --length 120s --watchdog 30 --json -",
        ),
        ("explain|-243|--io-timeout|20 s", "explain -243 --io-timeout 20"),
    ] {
        are_equal(&folder, &printed.split('|').collect::<Vec<_>>(), plain);
    }
    let [days, hours] = ["30d", "720h"].map(|time| leaselab(&format!("tune {LOG} --observed {time}")));
    assert!(
        stdout(&days).contains("30.0 days") && stdout(&days) == stdout(&hours).replace("720h", "30d"),
        "{}",
        stderr(&days)
    );
    // The trace ends at 321.967 s, which its last step rounds up.
    let end = leaselab_in(&folder, "status bug.trace --host C --at 5:22");
    assert!(end.status.success(), "{}", stderr(&end));
    assert_misuse(&leaselab_in(&folder, "status bug.trace --host C --at 59:00"), &["321.9"]);
}

#[test]
fn a_time_of_an_incident_is_that_of_its_logs() {
    let folder = folder("time-of-day");
    assert!(leaselab_in(&folder, &format!("scenario import {LOG} -o incident.toml")).status.success());
    let run = leaselab_in(&folder, "simulate incident.toml --profile sanlock_3_8_5 --seed 0 --trace run.trace");
    let text = stdout(&run);
    let step = text.lines().find(|line| line.contains("node1 lost its leases")).expect(&text);
    let time = step.split_whitespace().find(|word| word.matches(':').count() == 2).expect(step);
    let (minute, second) = time.rsplit_once(':').expect(time);
    let events = leaselab_in(&folder, &format!("replay run.trace --from {minute}:00 --to {minute}:59"));
    let at = leaselab_in(&folder, &format!("replay run.trace --at {minute}:{second}"));
    assert!(!stdout(&events).is_empty(), "{time}: {}", stderr(&events));
    assert!(stdout(&at).starts_with("At ") && !stdout(&at).contains("the run is over"), "{time}: {}", stdout(&at));
}

/// Runs a command on a terminal, with one more variable.
fn on_terminal(call: &str, variable: (&str, &str)) -> String {
    let mut script = command("script", &["-qc", &format!("\"$PROGRAM\" {call}"), "/dev/null"]);
    script.env_remove("NO_COLOR").envs([("PROGRAM", LEASELAB), ("SHELL", "/bin/sh"), ("TERM", "xterm"), variable]);
    stdout(&script.output().expect("it runs"))
}

#[test]
#[ignore = "slow"]
fn a_violation_is_red_on_a_terminal() {
    let is_red = |call: &str, variable| on_terminal(call, variable).contains(&format!("{RED}Two hosts owned"));
    assert!(is_red(TWO_OWNERS, ("NO_COLOR", "")));
    assert!(!is_red(TWO_OWNERS, ("NO_COLOR", "1")) && !is_red(TWO_OWNERS, ("TERM", "dumb")));
    assert!(!is_red(&format!("{TWO_OWNERS} --color never"), ("NO_COLOR", "")));
    assert!(is_red(&format!("--color=always {TWO_OWNERS}"), ("NO_COLOR", "1")));
    assert!(stderr(&leaselab("--color always simulate --sede 0")).starts_with(RED));
    assert!(
        stdout(&leaselab("--color always --help")).contains('\x1b') && !stdout(&leaselab("--help")).contains('\x1b')
    );
}

#[test]
#[ignore = "slow"]
fn each_answer_has_a_headline_in_colour_which_is_all_that_quiet_prints() {
    let folder = with_short_trace("headlines");
    assert!(leaselab_in(&folder, "simulate power-loss --seeds 2 --shard 1/1 --json part.json").status.success());
    for call in [
        TWO_OWNERS,
        "simulate power-loss --seeds 2",
        "simulate power-loss daemon-crash --seeds 2",
        "check check-host-ids-equal",
        "replay short.trace",
        "replay short.trace --expect holds",
        width("replay short.trace --expect violated", "replay short.trace --expect holds --profile hardened"),
        "merge part.json",
        "tune --outages 12 --length lognormal:8s:1",
        "what-if vm-storage-loss --set io_timeout=20 --seeds 2",
        "doctor ROOT/tests/data/golden/s512-05-res1-held-h2-g1-lver1.img.xz",
    ] {
        let [plain, quiet, coloured] =
            ["", "-q", "--color always"].map(|more| leaselab_in(&folder, &format!("{call} {more}")));
        let (text, headline) = (stdout(&plain), stdout(&quiet));
        assert_eq!((quiet.status, stderr(&quiet).as_str()), (plain.status, ""), "{call}");
        assert!(text.starts_with(&headline) && headline.len() < text.len(), "{call}: {headline}");
        assert!(headline.ends_with(".\n") && headline.lines().count() <= 2, "{call}: {headline}");
        // The sequence that begins a colour is as long as that of red.
        let coloured = stdout(&coloured);
        let rest = coloured[RED.len()..].strip_prefix(&format!("{}\x1b[0m\n", headline.trim_end())).expect(call);
        let rest = ["\x1b[0m", "\x1b[1m", "\x1b[36m"].iter().fold(rest.to_owned(), |text, it| text.replace(it, ""));
        assert_eq!(rest, text[headline.len()..], "{call}");
    }
    let gate = stdout(&leaselab_in(&folder, "gate ROOT/examples/outage.toml --seeds 1 -q --color always"));
    assert!(gate.starts_with("\x1b[1;32mGREEN") && gate.lines().count() == 1, "{gate}");
    // The first search alone would be an all-clear.
    let several = leaselab("check check-host-ids-equal check-ballots-2-crashes --without own_vote -q");
    assert_eq!((several.status.code(), stdout(&several).as_str()), (Some(1), "1 of 2 verdicts failed.\n"));
}

#[test]
fn quiet_hides_the_progress() {
    let mut calls = (0..8).map(|attempt| format!("simulate power-loss --budget {}ms -j 1", 300 << attempt));
    let call = calls.find(|call| on_terminal(call, ("NO_COLOR", "1")).contains("\x1b[K")).expect("it shows progress");
    assert!(!on_terminal(&format!("{call} -q"), ("NO_COLOR", "1")).contains('\x1b'));
}

#[test]
fn an_error_in_the_arguments_is_one_readable_line() {
    check(
        "check --jobz 2",
        expect![[r#"
            status 2
            leaselab: unexpected argument '--jobz' (did you mean --jobs?). See: leaselab help check
        "#]],
    );
    for (call, part) in [
        ("replay bug.trace --seeds 2", "unexpected argument '--seeds'; it is an option of gate, simulate, "),
        ("-j 2 simulate", "'-j'; it must come after simulate."),
        ("simlate", "'simlate' (did you mean simulate?)."),
        ("scenario", "expected one of the subcommands "),
        ("image burn", "expected one of show, make, "),
        ("status bug.trace", "missing --host <HOST>, --at <T>."),
        ("simulate --seeds", "'--seeds <A..B>' needs a value."),
        ("simulate --seed many", "expected a whole number such as 10."),
        ("tune --accept some", "expected a number such as 0.5."),
        ("gate -j1 -j2", "cannot be used twice."),
        ("list --color alway", "expected one of auto, always, never (did you mean always?)."),
    ] {
        is_misuse(call, &[part, ". See: leaselab help"]);
    }
}

#[test]
#[ignore = "slow"]
fn check_says_why_it_writes_no_trace() {
    let folder = folder("check-without-trace");
    let output = leaselab_in(&folder, "check check-host-ids-equal --trace own.trace");
    assert!(stdout(&output).contains("\nNo trace is written, because the search found no violation.\n"));
    let output = leaselab_in(&folder, "check check-host-ids-equal --report own.html -q");
    assert!(stderr(&output).contains("No report of a run is written, because"), "{}", stderr(&output));
    let unfollowed = "check check-ballots-2 --profile sanlock_3_8_5 --no-reduction completion --trace own.trace";
    let text = stdout(&leaselab_in(&folder, unfollowed));
    assert!(text.contains("No trace of check-ballots-2 is written, because"), "{text}");
    assert!(!folder.join("own.trace").exists());
}

#[test]
fn a_scenario_is_found_by_the_name_in_its_results() {
    let folder = folder("name-without-extension");
    std::fs::write(folder.join("mine.toml"), leaselab("scenario show power-loss").stdout).expect("it can be written");
    are_equal(&folder, &["simulate", "mine", "--seed", "1"], "simulate mine.toml --seed 1");
    assert_misuse(&leaselab_in(&folder, "simulate mine --seed 1 --json mine.toml"), &["also reads"]);
}

#[test]
#[ignore = "slow"]
fn standard_input_gives_no_file_its_name() {
    let folder = with_trace("from-standard-input");
    let scenario = "leaselab scenario show daemon-crash | sed '/^.expect/,$d'";
    let line = format!("leaselab shrink - --budget 100ms < bug.trace && {scenario} | leaselab witnesses - --seeds 1");
    let done = shell(&folder, &line);
    assert!(stdout(&done).contains("not written: standard input is not a file"), "{done:?}");
    assert!(folder.join("shrunk.trace").exists() && folder.read_dir().expect("it can be listed").count() == 2);
}

#[test]
fn quiet_does_not_hide_why_a_file_is_missing() {
    let output = leaselab_in(&folder("quiet-without-trace"), "simulate power-loss --seeds 2 --trace own.trace -q");
    let message = stderr(&output);
    assert!(message.starts_with("leaselab: No trace is written") && message.ends_with(".\n"), "{message}");
}

#[test]
fn a_scenario_file_is_shown_as_it_is_and_rerun_as_it_was_given() {
    let file = "examples/three-faults.toml";
    let text = read(&root().join(file));
    assert_eq!(crate::support::run(root(), &format!("scenario show {file}"), 0), text);
    let piped = stdout(&leaselab_reading(text.as_bytes(), "simulate - --seed 28"));
    assert!(piped.contains("Again: leaselab simulate - --profile"), "{piped}");
}
