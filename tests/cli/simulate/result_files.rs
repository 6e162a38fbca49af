//! Tests where results are written, and how an interrupt or a named witness affects them.

use crate::gate::agrees_with_simulate::{CALM, write};
use crate::support::{LEASELAB, folder, leaselab_in, root, stdout};
use std::process::{Command, Stdio};

/// A small state space. The gate immediately reaches a verdict about it.
const WORLD: &str = "\
# Two hosts ask for one lease, once each.

[cluster]
hosts = 2

[[resource]]
num_hosts = 2

[check]
world = \"ballots\"
acquires = 1
";

#[test]
fn a_new_name_without_an_extension_is_a_folder_for_reports() {
    let folder = folder("report-folders");
    std::fs::write(folder.join("world.toml"), WORLD).expect("it can be written");
    for (name, file) in [("gate", "gate/gate.txt"), ("deep/er.d/", "deep/er.d/gate.txt"), ("all.txt", "all.txt")] {
        let gate = leaselab_in(&folder, &format!("gate world.toml --quick --report {name}"));
        assert_eq!(gate.status.code(), Some(0), "{}", String::from_utf8_lossy(&gate.stderr));
        assert!(folder.join(file).is_file(), "{name}");
    }
    assert!(folder.join("gate/index.html").is_file());
    write(&folder, "calm.toml", CALM);
    for (name, file) in [("pages", "pages/calm-1.html"), ("pages", "pages/index.html"), ("own.html", "own.html")] {
        let run = leaselab_in(&folder, &format!("simulate calm.toml --seed 1 --report {name}"));
        assert_eq!(run.status.code(), Some(0), "{}", String::from_utf8_lossy(&run.stderr));
        assert!(folder.join(file).is_file(), "{name}");
    }
    let refused = leaselab_in(&folder, "gate world.toml --report all.txt/pages");
    assert_eq!(refused.status.code(), Some(2));
    assert_eq!(String::from_utf8_lossy(&refused.stderr).lines().count(), 1);
}

/// Returns whether a process has a handler for SIGTERM. If there is no /proc, or if the process has ended, also returns
/// true, because there is nothing to wait for.
fn handles_sigterm(process: u32) -> bool {
    let Ok(status) = std::fs::read_to_string(format!("/proc/{process}/status")) else { return true };
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"));
    caught.is_none_or(|mask| u64::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask >> 14 & 1 == 1))
}

/// Whether a process has used a second of processor time. False if there is no /proc.
fn has_worked_a_second(process: u32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    // Field 14 is the time in user mode, in hundredths of a second.
    stat.split(' ').nth(13).and_then(|ticks| ticks.parse::<u64>().ok()).is_some_and(|ticks| ticks >= 100)
}

#[test]
#[ignore = "slow"]
fn an_interrupted_gate_is_undecided() {
    let folder = folder("interrupted-gate");
    // This search takes much longer than the test waits.
    let world = WORLD.replace("acquires = 1\n", "").replace("hosts = 2", "hosts = 3");
    std::fs::write(folder.join("world.toml"), world).expect("it can be written");
    std::fs::write(
        folder.join("later.toml"),
        crate::gate::catalogue::SHORT_SPLIT_BRAIN.replace("sanlock_3_8_5", "hardened"),
    )
    .unwrap();
    let mut gate = Command::new(LEASELAB);
    let gate = gate
        .args("gate world.toml later.toml --json gate.json --junit gate.xml --report gate.txt".split(' '))
        .current_dir(&folder)
        .stdout(Stdio::piped())
        .spawn();
    let mut gate = gate.expect("it runs");
    while !handles_sigterm(gate.id()) {
        assert!(gate.try_wait().unwrap().is_none(), "the gate has ended by itself");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
    // By then, the self-test has ended, but the search has not.
    while !has_worked_a_second(gate.id()) {
        assert!(gate.try_wait().unwrap().is_none(), "the gate has ended by itself");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
    crate::support::send_signal("-TERM", gate.id());
    let output = gate.wait_with_output().expect("it ends");
    let told = stdout(&output);
    assert_eq!(output.status.code(), Some(3), "{told}");
    assert!(told.starts_with("UNDECIDED: interrupted"), "{told}");
    let results = std::fs::read_to_string(folder.join("gate.json")).expect("the results so far are written");
    assert!(!results.contains("\"unexpected\""), "{results}");
    let document = crate::support::json(&folder.join("gate.json"));
    for name in ["world", "later"] {
        let is_open = |it: &serde_json::Value| it["scenario"] == name && it["standing"] == "undecided";
        assert!(document["results"].as_array().unwrap().iter().any(is_open), "{name}: {results}");
    }
    assert!(crate::support::read(&folder.join("gate.xml")).contains("<error type=\"undecided\" message=\"interrupted"));
    assert!(crate::support::read(&folder.join("gate.txt")).contains("interrupted"));
}

/// `daemon-crash` names seed 213 for I-ANS. If all seeds were tried in order, 61 would be the first to violate it.
#[test]
fn the_named_witness_of_a_property_comes_first() {
    let folder = folder("witness-first");
    let run = leaselab_in(&folder, "simulate daemon-crash --profile sanlock_3_8_5 --property I-ANS");
    let told = stdout(&run);
    assert_eq!(run.status.code(), Some(0), "{told}");
    assert!(told.contains("seed 213: I-ANS"), "{told}");
    let asked = leaselab_in(&folder, "simulate daemon-crash --profile sanlock_3_8_5 --property I-ANS --seeds 0..3");
    assert!(!stdout(&asked).contains("seed 213"), "seeds that were asked for are kept to");
}

/// GitHub no longer supports Node 20. These are the first versions that run on its successor.
#[test]
fn workflows_use_actions_that_still_run() {
    let root = root();
    let mut used = 0;
    for file in [".github/actions/gate/action.yml", "docs/guides/gate-in-ci.md", "docs/examples/shards-on-github.yml"] {
        let text = std::fs::read_to_string(root.join(file)).expect("it is there");
        for action in text.split("uses: actions/").skip(1) {
            let (name, version) =
                action.split_whitespace().next().and_then(|it| it.split_once("@v")).expect("a version");
            let version = version.parse::<u32>().expect("a major version");
            let first = match name {
                "checkout" => 5,
                "upload-artifact" => 6,
                "download-artifact" => 7,
                other => panic!("{file}: with which version does {other} run on Node 24?"),
            };
            assert!(version >= first, "{file}: {name}@v{version} runs on Node 20");
            used += 1;
        }
    }
    assert!(used >= 5, "{used}");
}
