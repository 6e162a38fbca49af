//! Tests the way of a user from a new scenario to a regression test in CI.

use crate::gate::agrees_with_simulate::{CALM, CRASH, MIXED, shell, suggested, write};
use crate::support::{
    LEASELAB, SANLOCK, assert_misuse, command, depth, folder, is_installed, is_wide, leaselab_in, path, printed, read,
    root, sanlock_is_installed, stdout, unwrapped, width,
};
use model::history::Property;
use reports::account::Account;
use scenarios::{Case, ProfileName, Scenario, record, shrink};
use std::path::Path;

/// Runs `leaselab` in a folder, checks its exit status, and returns its output without line breaks.
#[track_caller]
fn run(folder: &Path, line: &str, status: i32) -> String {
    let output = leaselab_in(folder, line);
    assert_eq!(output.status.code(), Some(status), "{line}\n{}", printed(&output));
    unwrapped(&stdout(&output))
}

#[test]
fn a_new_scenario_of_each_kind_runs_and_hits_a_holder() {
    let folder = folder("new");
    for options in ["lease", "vm --hosts 2 --io-timeout 20", "cluster --hosts a\"{b},ü --vms db,web,x\\y"] {
        let written = leaselab_in(&folder, &format!("scenario new {options} -o my.toml --force"));
        let [command] = &suggested(&stdout(&written))[..] else { panic!("{}", printed(&written)) };
        let answer = shell(&folder, &format!("{command} --seeds 0..10 -v"));
        let text = printed(&answer);
        assert!(answer.status.success() && unwrapped(&text).contains("in 10 of 10 runs"), "{options}: {text}");
    }
    assert_misuse(&leaselab_in(&folder, "scenario new -o my.toml"), &["my.toml", "--force"]);
    assert_misuse(&leaselab_in(&folder, "scenario new --vms 2"), &["--vms"]);
    run(&folder, "scenario new --hosts a,a", 2);
    run(&folder, "scenario new --hosts 1", 2);
}

#[test]
#[ignore = "slow"]
fn what_the_templates_propose_leads_to_a_split_brain() {
    let folder = folder("new-proposals");
    let lease = stdout(&leaselab_in(&folder, "scenario new"));
    write(&folder, "lease.toml", &lease.replace("# io_timeout =", "io_timeout ="));
    assert!(run(&folder, "simulate lease.toml -q", 1).starts_with("Two hosts owned the same lease"));

    let vm = stdout(&leaselab_in(&folder, "scenario new vm")).replace("\ndo = \"cut\"", "\ndo = \"cut-link\"");
    let (before, event) = vm.split_once("# [[event]]").expect("it proposes an event");
    write(&folder, "vm.toml", &format!("{before}[[event]]{}", event.replace("\n# ", "\n")));
    run(&folder, "simulate vm.toml --seeds 0..10", 0);
    assert!(run(&folder, "simulate vm.toml --profile without_leases --trace vm.trace -q", 1).starts_with("Two copies"));
    // The manager's decisions would remain without the faults that led to them.
    let shrunk = run(&folder, "shrink vm.trace", 0);
    assert!(shrunk.contains("was told by a person"), "{shrunk}");
    run(&folder, "replay vm.shrunk.trace --expect holds", 1);
    run(&folder, "replay vm.shrunk.trace --expect holds --profile sanlock_3_8_5", 0);
}

/// Returns [`MIXED`] with only two hosts. Its seed 0 has two owners.
fn mixed_pair() -> String {
    MIXED.replace("[[host]]\nname = \"node3\"\nstarts = \"40s..90s\"\n", "").replace("40s..90s", "40s")
}

/// Writes `run.trace` of a seed that has two owners, and shrinks it to `small.trace`. Returns the output of `shrink`.
fn simulate_and_shrink(folder: &Path, scenario: &str, seed: u64) -> String {
    write(folder, "mine.toml", scenario);
    run(folder, &format!("simulate mine.toml --seed {seed} --trace run.trace"), 0);
    run(folder, "shrink run.trace -o small.trace", 0)
}

/// Shrinks a violation of I-EX under sanlock 3.8.5, and returns its summary. The quick tests try only 100 candidates.
fn shrunk_summary(text: &str, seed: u64) -> String {
    let scenario = Scenario::parse("mine", "mine.toml", text).expect("it is a scenario");
    let case = Case { wanted: Some(Property::Exclusion), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
    let mut tries = 0..depth(100, u64::MAX);
    let small = shrink(&record(&case).1, &mut || tries.next().is_some()).expect("it has a violation").trace;
    unwrapped(&Account::of_run(&small, &|| true).expect("it has its lines").text())
}

#[test]
fn shrinking_does_not_turn_an_outage_into_a_slow_request() {
    let shrunk = shrunk_summary(MIXED, 10);
    assert!(shrunk.contains("node1 lost its storage") && !shrunk.contains("took 4"), "{shrunk}");
}

#[test]
#[ignore = "slow"]
fn a_shrunk_trace_is_red_with_the_real_sanlock() {
    if sanlock_is_installed() {
        let folder = folder("regression-test-real");
        simulate_and_shrink(&folder, CRASH, 0);
        let real = run(&folder, &format!("replay small.trace --expect holds --sanlock {SANLOCK}"), 1);
        assert!(real.contains("Simulation with the real sanlock"), "{real}");
    }
}

#[test]
#[ignore = "slow"]
fn a_shrunk_trace_keeps_its_cause_and_is_red_until_the_fix() {
    let folder = folder("regression-test");
    let shrunk = simulate_and_shrink(&folder, CRASH, 0);
    assert!(shrunk.contains("sanlock was killed on host B"), "{shrunk}");
    assert!(shrunk.contains("leaselab replay small.trace --expect holds"), "{shrunk}");
    for trace in &["small.trace", "run.trace"][..width(1, 2)] {
        run(&folder, &format!("replay {trace}"), 0);
        run(&folder, &format!("replay {trace} --expect violated"), 0);
        run(&folder, &format!("replay {trace} --expect holds"), 1);
        run(&folder, &format!("replay {trace} --expect holds --profile hardened"), 0);
        run(&folder, &format!("replay {trace} --profile hardened"), 1);
    }

    // Another engine is not yet a fixed one: with the fix the test is green, and with any other change still red.
    let trace = read(&folder.join("small.trace"));
    for (behaviour, status) in [("rejoin", 0), ("join_confirmation", 1), ("own_vote", 1)].into_iter().skip(width(1, 0))
    {
        let changed = format!("| [behaviours]\n| with = [\"{behaviour}\"]\n| [run]");
        write(&folder, "changed.trace", &trace.replace("| [run]", &changed));
        run(&folder, "replay changed.trace --expect holds", status);
    }
    assert_misuse(&leaselab_in(&folder, "replay small.trace --profile without_leases"), &["--profile", "small.trace"]);
}

#[test]
#[ignore = "slow"]
fn a_late_write_to_the_lease_is_a_step_although_outages_come_before_it() {
    let shrunk = shrunk_summary(include_str!("../../data/late-write-in-an-outage.toml"), 8);
    // With enough time, the shrinker finds a shorter run in which the hosts have other roles.
    assert!(
        shrunk.contains("An old write by ") && shrunk.contains(" late, and overwrote the leader record"),
        "{shrunk}"
    );
}

#[test]
#[ignore = "slow"]
fn the_suggested_witnesses_make_the_gate_green() {
    let folder = folder("witnesses-of-own");
    for expect in ["", "[expect] # known\nhardened = \"holds\"\n"] {
        write(&folder, "my file.toml", &format!("{CRASH}{expect}"));
        let red = stdout(&leaselab_in(&folder, &["gate", "--seeds=6", "my file.toml"]));
        let command = suggested(&red).into_iter().find(|it| it.contains(" expect ")).expect("it is suggested");
        assert!(shell(&folder, &format!("{command} --seeds 0..20")).status.success());
        assert!(read(&folder.join("my file.toml")).starts_with(CRASH.trim_end()));
        let green = leaselab_in(&folder, &["gate", width("--seeds=30", "--quick"), "my file.toml"]);
        assert_eq!(green.status.code(), Some(0), "{}", printed(&green));
        assert!(unwrapped(&stdout(&green)).contains("(sanlock_3_8_5): Two hosts can own"), "{}", printed(&green));
    }
}

#[test]
fn the_action_runs_in_another_repository() {
    if !is_installed("jq") || !is_wide() {
        return;
    }
    let folder = folder("action");
    std::fs::create_dir(folder.join("leases")).expect("it can be made");
    write(&folder, "leases/a,b|c.toml", &format!("{CRASH}profile = \"sanlock_3_8_5\"\n"));
    write(&folder, "calm.toml", CALM);
    run(&folder, "simulate leases --trace bug.trace", 1);
    let action = |scenarios: &str, traces: &str| {
        let _ = std::fs::remove_file(folder.join("summary.md"));
        let mut script = command("bash", &[&*path(root(), ".github/actions/gate/gate.sh")]);
        script.envs([("LEASELAB", LEASELAB), ("SCENARIOS", scenarios), ("TRACES", traces)]);
        script.envs([("GITHUB_OUTPUT", "outputs"), ("GITHUB_JOB", "test"), ("JOB_INDEX", "1"), ("JOB_TOTAL", "2")]);
        let done = script.env("GITHUB_STEP_SUMMARY", "summary.md").current_dir(&folder).output().expect("it starts");
        (done.status.code(), printed(&done))
    };
    let (status, log) = action("leases", "");
    assert!(status == Some(1) && log.contains("\n::error title=a%2Cb|c (sanlock_3_8_5)::"), "{log}");
    assert!(read(&folder.join("summary.md")).contains("| a,b\\|c | sanlock\\_3\\_8\\_5 | violated I-EX |"));
    assert!(folder.join("target/gate/index.html").exists());
    assert!(read(&folder.join("summary.md")).contains("0 of 1 verdicts"));
    assert!(read(&folder.join("outputs")).starts_with("artifact=leaselab-test-1\nunique-artifact=leaselab-test-1-"));
    std::fs::create_dir(folder.join("empty")).expect("it can be made");
    assert_eq!(action("calm.toml", "empty empty/*.trace missing/*.trace").0, Some(0));
    assert_eq!(action("calm.toml", "missing.trace").0, Some(2));
    let (status, log) = action("calm.toml", "*.trace");
    assert!(status == Some(1) && log.contains("::error file=bug.trace,title="), "{log}");
    assert_eq!(action("missing.toml", "").0, Some(2));
}

#[test]
#[ignore = "slow"]
fn the_traps_of_a_first_file_are_gone() {
    let folder = folder("first-file");
    for (text, parts) in [
        ("\n", &["my.toml:1", "scenario new"][..]),
        ("profile = \"hardened\"\n", &["my.toml:1", "in the table [run]"]),
        ("[run]\nengine = \"hardened\"\n", &["my.toml:2", "the key profile"]),
        ("[run]\nprofile = \"without_leases\"\n", &["my.toml:2", "one of sanlock_3_8_5, sanlock_5_1, hardened"]),
    ] {
        write(&folder, "my.toml", text);
        assert_misuse(&leaselab_in(&folder, "simulate my.toml"), parts);
    }
    // Stored traces call a host that has only a name A.
    write(
        &folder,
        "my.toml",
        &mixed_pair().replace("of = \"node1\"", "of = \"A\"").replace("host = \"node1\"", "host = \"A\""),
    );
    assert!(run(&folder, "simulate my.toml --seed 0", 0).contains("Host A lost its storage"));
    write(&folder, "my.toml", &mixed_pair());
    assert!(run(&folder, "simulate my.toml --seed 0 --trace my.trace", 0).contains("node1 lost its storage"));
    run(&folder, "report my.trace --anonymise -o my.html", 0);
    assert!(!read(&folder.join("my.html")).contains("node1"));
}
