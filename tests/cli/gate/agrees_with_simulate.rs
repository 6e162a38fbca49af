//! Tests that `simulate` and `gate` give one answer about a user's scenario: the terminal, the trace, the page and the
//! suggested commands tell of the same run, and that run is the worst one.

use crate::support::{
    LEASELAB, depth, folder, is_deep, json, leaselab_in, output, printed, read, sample, stdout, unwrapped, width,
};
use scenarios::ProfileName;
use scenarios::{Claim, RandomStream, Trace};
use std::path::Path;

/// node1 has a longer io_timeout than the others, and loses its storage. Under sanlock 3.8.5, the first violation of
/// the seeds is a wrong host status, and later seeds have two owners.
pub(crate) const MIXED: &str = r#"
[[host]]
name = "node1"
io_timeout = 30
starts = "0s"
[[host]]
name = "node2"
starts = "40s..90s"
[[host]]
name = "node3"
starts = "40s..90s"

[workload]
processes = 1
hold = "900s"
zero_hold_one_in = 0

[[event]]
after = "grant"
of = "node1"
at = "10s..60s"
host = "node1"
do = "cut"
lasts = "300s"

[run]
duration = "330s"
heal = false
"#;

/// The daemon of a holder is killed. Under sanlock 3.8.5, seed 0 and most others have two owners. The runs are short, so
/// pages and gates, which make hundreds of them, are cheap.
pub(crate) const CRASH: &str = r#"
[cluster]
hosts = 2

[workload]
processes = 1
hold = "900s"
zero_hold_one_in = 0
orphan_exit = "300s"

[[event]]
after = "grant"
at = "1s"
do = "kill-daemon"
lasts = "1s"

[run]
duration = "200s"
heal = false
"#;

/// A very short scenario in which nothing goes wrong.
pub(crate) const CALM: &str = "[cluster]\nhosts = 1\n[run]\nduration = \"30s\"\nheal = false\n";

/// The beginning of the line that says what was simulated.
const SIMULATION: &str = "Simulation of ";

pub(crate) fn write(folder: &Path, name: &str, text: &str) {
    std::fs::write(folder.join(name), text).expect("it can be written");
}

/// Draws a scenario. The four kinds have two owners, nothing, two copies without leases, and a lesser violation.
fn generated(index: u64) -> String {
    let mut dice = RandomStream::new(index, "scenario");
    let (hosts, at) = (2 + dice.below(2), 5 + dice.below(30));
    let profile = ["", "profile = \"sanlock_3_8_5\"\n"][dice.below(2) as usize];
    let event = |after: &str, what: &str, at: u64, lasts: &str| {
        format!("[[event]]\nafter = \"{after}\"\nof = \"A\"\nat = \"{at}s\"\nhost = \"A\"\ndo = \"{what}\"\n{lasts}\n")
    };
    let holder = "[workload]\nprocesses = 1\nhold = \"60s\"\nzero_hold_one_in = 0\norphan_exit = \"300s\"\n";
    let (body, run) = match index % 4 {
        0 => (holder.to_owned() + &event("grant", "kill-daemon", at, "lasts = \"1s..9s\""), profile),
        1 => (holder.to_owned() + &event("join", "stall-daemon", at, "lasts = \"2s\""), profile),
        2 => {
            let machine = "[[resource]]\nname = \"db\"\n[[vm]]\nname = \"db\"\nlease = \"db\"\n";
            let events = event("vm-up", "cut-link", at, "") + &event("vm-up", "confirm-rebooted", 150 + at, "");
            (machine.to_owned() + &events, "profile = \"without_leases\"\n")
        }
        _ => (holder.to_owned() + &event("join", "cut", at, "lasts = \"200s\""), profile),
    };
    format!("[cluster]\nhosts = {hosts}\n{body}[run]\nduration = \"260s\"\nheal = false\n{run}")
}

/// Returns the commands that an output suggests: from `leaselab` to the end of the line, or to a closing parenthesis.
pub(crate) fn suggested(text: &str) -> Vec<String> {
    let command = |line: &str| {
        let at = [": leaselab ", "(leaselab "].iter().find_map(|start| Some(line.find(start)? + start.len() - 9));
        Some(line[at.or(line.starts_with("leaselab ").then_some(0))?..].trim_end_matches(')').to_owned())
    };
    text.lines().filter_map(command).collect()
}

/// Returns the text of a page without its tags.
fn page_text(file: &Path) -> String {
    read(file).split('<').filter_map(|piece| Some(piece.split_once('>')?.1)).collect()
}

/// Runs a command line in a shell, in which `leaselab` is the program under test.
pub(crate) fn shell(folder: &Path, line: &str) -> std::process::Output {
    output("bash", folder, &["-c", &format!("leaselab() {{ \"$0\" \"$@\"; }}; {line}"), LEASELAB])
}

#[test]
#[ignore = "slow"]
fn terminal_trace_and_page_tell_of_one_run_and_each_suggestion_works() {
    let (mut with_violation, mut without, mut suggestions) = (0, 0, 0);
    for index in (0..4).step_by(width(3, 1)) {
        let folder = folder(&format!("one-answer-{index}"));
        let scenario = generated(index);
        let mut tried = std::collections::BTreeSet::new();
        // The quick tests share the combinations out among the scenarios.
        for combination in (0..32).filter(|it| is_deep() || (it + it / 4 + it / 16) % 4 == index) {
            let [seed, profile, property, trace, page] = [0, 1, 2, 3, 4].map(|bit| combination >> bit & 1 == 1);
            let _ = ["run.trace", "run.html"].map(|file| std::fs::remove_file(folder.join(file)));
            write(&folder, "my file.toml", &scenario);
            let mut words = vec!["simulate", "my file.toml", "--json", "run.json"];
            words.extend(if seed { ["--seed", "1"] } else { ["--seeds", "0..4"] });
            let options = [
                (profile, ["--profile", if index % 2 == 0 { "sanlock_3_8_5" } else { "hardened" }]),
                (property, ["--property", if index % 4 == 2 { "I-ONE" } else { "I-EX" }]),
                (trace, ["--trace", "run.trace"]),
                (page, ["--report", "run.html"]),
            ];
            words.extend(options.into_iter().filter(|(is_on, _)| *is_on).flat_map(|(_, option)| option));
            let run = leaselab_in(&folder, &words);
            let (text, context) = (stdout(&run), format!("{scenario}\n{words:?}\n{}", printed(&run)));
            assert_ne!(run.status.code(), Some(2), "{context}");

            // The JSON says what was found. The answer must be about its worst result.
            let named = text.lines().take(3).find_map(|line| line.strip_prefix(SIMULATION)?.strip_suffix('.'));
            let engine = ProfileName::ALL
                .into_iter()
                .chain([ProfileName::Sanlock51])
                .find(|it| named == Some(&reports::outcome::simulated(*it)))
                .map(ProfileName::id);
            let engine = engine.unwrap_or_else(|| panic!("the first lines name no engine: {context}"));
            let document = json(&folder.join("run.json"));
            let results = ["results", "in_production"].map(|key| &document[key][0]);
            let result = results.iter().find(|result| result["profile"] == engine).expect("that engine has run");
            let violated = result["property"].as_str();
            assert_eq!(violated.is_some(), results.iter().any(|it| it["property"].is_string()), "{context}");
            *(if violated.is_some() { &mut with_violation } else { &mut without }) += 1;
            let has_run = violated.is_some() || seed;
            let again = text.lines().find_map(|line| line.strip_prefix("Again: "));
            assert_eq!(again.is_some(), has_run, "{context}");
            let identity = format!("--profile {engine} --seed {}", result["seed"]);
            assert!(again.is_none_or(|again| again.contains(&identity)), "{context}");
            assert!(violated.is_none_or(|it| unwrapped(&text).contains(&format!("{it} is violated"))), "{context}");

            assert_eq!(folder.join("run.trace").exists(), trace && has_run, "{context}");
            assert_eq!(text.contains("No trace is written"), trace && !has_run, "{context}");
            if trace && has_run {
                let head = Trace::parse("run.trace", &read(&folder.join("run.trace"))).expect("it is a trace");
                let property = if let Claim::Violated(property) = head.verdict { Some(property.id()) } else { None };
                assert_eq!((head.profile.id(), Some(head.seed), property), (engine, result["seed"].as_u64(), violated));
            }
            assert_eq!(folder.join("run.html").exists(), page, "{context}");
            if page {
                let html = page_text(&folder.join("run.html"));
                let headline = text.lines().take_while(|line| !line.starts_with(SIMULATION)).last().expect("a line");
                assert!(html.contains(headline.trim_end_matches('.')), "{context}");
                assert!(html.contains(if has_run { &identity } else { engine }), "{context}");
                assert!(violated.is_none_or(|it| html.contains(&format!("The invariant is {it}"))), "{context}");
            }

            // Only `--verbose` says what to do with a trace.
            let verbose = trace.then(|| stdout(&leaselab_in(&folder, &[&words[..], &["--verbose"]].concat())));
            let of_trace = suggested(&verbose.unwrap_or_default()).into_iter().filter(|it| it.contains("run.trace"));
            for command in suggested(&text).into_iter().chain(of_trace) {
                // A replay depends on the trace of this combination.
                if !command.contains("replay") && !tried.insert(command.clone()) {
                    continue;
                }
                let limit = match command.split(' ').nth(1) {
                    Some("shrink") => " --budget 20ms",
                    Some("expect") => " --seeds 0..4",
                    _ => "",
                };
                let done = shell(&folder, &format!("{command}{limit}"));
                let context = format!("{context}\n{command}\n{}", printed(&done));
                if Some(command.as_str()) == again {
                    assert_eq!(stdout(&done).lines().next(), text.lines().next(), "{context}");
                } else {
                    assert_eq!(done.status.code(), Some(0), "{context}");
                }
                write(&folder, "my file.toml", &scenario);
                suggestions += 1;
            }
        }
    }
    let least = width(2, depth(5, 30));
    assert!(
        with_violation >= least && without >= least && suggestions >= least,
        "{with_violation} {without} {suggestions}"
    );
}

#[test]
#[ignore = "slow"]
fn a_lesser_violation_does_not_hide_the_split_brain() {
    let folder = folder("worse");
    write(&folder, "mine.toml", MIXED);
    let simulated = leaselab_in(&folder, "simulate mine.toml --seeds 0..11 --json mine.json -q");
    assert!(stdout(&simulated).starts_with("Two hosts owned the same lease"), "{}", printed(&simulated));
    let found = &json(&folder.join("mine.json"))["in_production"][0];
    assert_eq!([&found["violations"][0]["property"], &found["property"]], ["I-STATUS", "I-EX"]);

    for gate in sample(["gate --quick mine.toml --seeds 11 --report pages", "gate mine.toml --report pages"], 2) {
        let red = leaselab_in(&folder, gate);
        assert_eq!(red.status.code(), Some(1));
        assert!(stdout(&red).contains(" s: Two hosts owned the same lease"), "{}", printed(&red));
        assert!(page_text(&folder.join("pages/index.html")).contains("3_8_5: Two hosts can own the same lease"));
    }

    // Nor does one that the file expects, as a copy from the catalogue may.
    let seed = &found["violations"][0]["seed"];
    write(&folder, "known.toml", &format!("{MIXED}[expect]\nsanlock_3_8_5 = {{ I-STATUS = {seed} }}\n"));
    let known = leaselab_in(&folder, "simulate known.toml --profile sanlock_3_8_5 -q");
    assert!(stdout(&known).starts_with("Two hosts owned the same lease"), "{}", printed(&known));
}

#[test]
#[ignore = "slow"]
fn exit_status_and_results_follow_the_engine_that_the_file_names() {
    let folder = folder("named-engine");
    for (key, status, profile) in
        [("", 0, "hardened"), ("sanlock_3_8_5", 1, "sanlock_3_8_5"), ("hardened", 0, "hardened")]
    {
        let line = if key.is_empty() { String::new() } else { format!("profile = \"{key}\"\n") };
        write(&folder, "mine.toml", &format!("{CRASH}{line}"));
        let run = leaselab_in(&folder, "simulate mine.toml --seeds 0..2 --json mine.json");
        assert_eq!(run.status.code(), Some(status), "{}", printed(&run));
        assert_eq!(json(&folder.join("mine.json"))["results"][0]["profile"], profile);
    }
    assert_eq!(leaselab_in(&folder, "gate --quick FEW mine.toml").status.code(), Some(0));
    assert_eq!(leaselab_in(&folder, "simulate mine.toml --profile sanlock_3_8_5").status.code(), Some(1));

    let catalogue = stdout(&leaselab_in(&folder, "simulate daemon-crash --seeds 0..6"));
    let lines = catalogue.lines().collect::<Vec<_>>();
    assert!(lines[1].ends_with("(hardened).") && lines[2].contains("worse here: two hosts can own"), "{catalogue}");
    assert!(
        stdout(&shell(&folder, &suggested(&catalogue)[0])).starts_with("Two hosts owned the same lease"),
        "{catalogue}"
    );
}

#[test]
fn a_pass_is_stated_once_and_says_whether_a_holder_was_hit() {
    let folder = folder("exposure");
    let answer = |event: &str| {
        write(&folder, "mine.toml", &format!("[run]\nduration = \"100s\"\nprofile = \"hardened\"\n{event}"));
        let run = leaselab_in(&folder, "simulate mine.toml --seeds 0..12");
        assert_eq!(run.status.code(), Some(0), "{}", printed(&run));
        unwrapped(&stdout(&run))
    };
    let early =
        answer("[[event]]\nat = \"21s\"\nhost = \"A\"\ndo = \"cut\"\nlasts = \"1s\"\n[cluster]\nstarts = \"10s\"\n");
    assert!(early.contains("No fault hit a host that held a lease in any of 12 runs"), "{early}");
    let details = || crate::support::run(&folder, "simulate mine.toml --seeds 0..12 -v", 0);
    crate::support::assert_has(&details(), &["fewer than 1 in 4 further runs would fail"]);
    assert!(
        early.starts_with("No invariant was violated")
            && !early.contains("no violation")
            && !early.contains("verdicts")
    );
    let aimed = answer(
        "[[event]]\nafter = \"grant\"\nat = \"1s\"\ndo = \"cut\"\nlasts = \"1s\"\n[workload]\nhold = \"9s\"\nzero_hold_one_in = 0\n",
    );
    assert!(!aimed.contains("No fault hit"), "{aimed}");
    crate::support::assert_has(&details(), &["A fault hit a host that held a lease in 12 of 12 runs"]);
    assert!(answer("").contains("This scenario injects no faults"));
}

#[test]
#[ignore = "slow"]
fn a_fault_that_leaselab_adds_is_labelled() {
    let folder = folder("added");
    // The scenario has only a power loss. The wrong host status needs the outage of the test of the recovery.
    let line = "simulate power-loss --profile sanlock_3_8_5 --property I-STATUS --trace run.trace --report run.html";
    let simulated = leaselab_in(&folder, line);
    let shrunk = leaselab_in(&folder, &["shrink", "run.trace", "--budget", depth("200ms", "2s")]);
    let replayed = leaselab_in(&folder, "replay run.shrunk.trace");
    let files = ["run.html", "run.trace"].map(|file| read(&folder.join(file)));
    for text in [simulated, shrunk, replayed].iter().map(printed).chain(files) {
        assert!(unwrapped(&text).contains("added by leaselab to test recovery"), "{text}");
    }
}
