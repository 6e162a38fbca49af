//! Tests `check` as a user runs it: verdicts and exit statuses, the published numbers, and the Explorer.

use crate::support::{LEASELAB, folder, is_misuse, leaselab, stdout, width};
use serde_json::Value;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

/// Two hosts that acquire once each: some hundred states.
const SMALL: &str = "\
# Two hosts ask for one lease, once each.

[cluster]
hosts = 2

[[resource]]
num_hosts = 2

[check]
world = \"ballots\"
acquires = 1
";

/// Runs `check` with all details, and any other command as it is.
fn verbose(arguments: &[&str]) -> Output {
    leaselab(&[arguments, if arguments[0] == "check" { &["--verbose"] } else { &[] }].concat())
}

/// Writes the small scenario to a file. `more` continues its `[check]` table.
fn world(folder: &Path, more: &str) -> String {
    let file = folder.join("small.toml");
    std::fs::write(&file, format!("{SMALL}{more}")).expect("it can be written");
    file.to_str().expect("UTF-8").to_owned()
}

/// Runs a check. Returns its results and its exit status.
fn results(folder: &Path, arguments: &[&str]) -> (Vec<Value>, Option<i32>) {
    let file = folder.join("results.json");
    let file = file.to_str().expect("UTF-8");
    let output = verbose(&[&["check", "--json", file], arguments].concat());
    let text = std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let document: Value = serde_json::from_str(&text).expect("it is JSON");
    (document["results"].as_array().expect("a list").clone(), output.status.code())
}

#[test]
fn bad_arguments_are_told_in_one_line() {
    is_misuse(&["check", "no-such-world"], &["no-such-world", "leaselab list"]);
    is_misuse(&["simulate", "check-ballots-2"], &["check-ballots-2.toml", "leaselab check check-ballots-2"]);
    is_misuse(&["check", "check-ballots-2", "--max-memory", "8"], &["--max-memory", "512M"]);
    is_misuse(&["check", "check-ballots-2", "--threads", "0"], &["--threads"]);
    is_misuse(&["check", "check-ballots-2", "--without", "luck"], &["--without", "luck", "completion"]);
    is_misuse(&["check", "check-ballots-2", "--with", "winner"], &["--with", "sanlock_3_8_5", "hardened"]);
    is_misuse(&["check", "check-ballots-2", "--except", "luck"], &["--except", "luck", "own_vote"]);
    is_misuse(&["check", "check-ballots-2", "check-ballots-3", "--serve", "127.0.0.1:1"], &["--serve", "found 2"]);
    is_misuse(&["check", "check-ballots-2", "--serve", "here"], &["--serve", "here"]);
    is_misuse(&["check", "check-ballots-2", "--json", "/no/such/folder/x.json"], &["/no/such/folder"]);
}

#[test]
fn a_complete_world_holds_and_its_counts_do_not_depend_on_threads() {
    let folder = folder("check-complete");
    let file = world(&folder, "");
    let ways: [&[&str]; 4] = [&["--threads", "1"], &["--threads", "2"], &["--bfs"], &["--stateright"]];
    let counts = ways.map(|way| {
        let (results, status) = results(&folder, &[&[file.as_str()], way].concat());
        assert_eq!((results.len(), status), (1, Some(0)), "{way:?}: {results:?}");
        let result = &results[0];
        assert_eq!((&result["verdict"], &result["complete"]), (&"holds".into(), &true.into()), "{result}");
        assert!(result["bytes_per_state"].is_number() && result["threads"].is_number(), "{result}");
        assert!(result["limits"]["crashes"] == 0 && result["limits"]["mode"] == "within the fault model", "{result}");
        let count = |name: &str| result[name].as_u64().unwrap_or_else(|| panic!("{name} in {result}"));
        assert!(result["owning"]["hosts"][1][1].as_u64().is_some_and(|states| states > 0), "{result}");
        (count("unique_states"), count("generated_states"), result["owning"].clone())
    });
    assert!(counts.iter().all(|other| *other == counts[0]), "{counts:?}");

    let told = stdout(&verbose(&["check", &file, "--progress"]));
    for part in
        ["holds", "complete", "each host requests the lease once", "tick:", "64 bits", "nobody in", "reached:", "grant"]
    {
        assert!(told.contains(part), "{part} in {told}");
    }
}

#[test]
fn another_number_of_states_than_the_scenario_states_is_a_warning() {
    let folder = folder("check-golden");
    let file = world(&folder, "unique = { hardened = 7 }\n");
    let output = verbose(&["check", &file]);
    assert_eq!(output.status.code(), Some(0));
    assert!(crate::support::printed(&output).contains("expected 7 unique states, found "), "{}", stdout(&output));
    // Without a reduction, the number of states is different, so the stated one does not apply.
    let other = verbose(&["check", &file, "--without", "completion"]);
    assert_eq!(other.status.code(), Some(0), "{}", stdout(&other));
    assert!(!crate::support::printed(&other).contains("expected 7"));
}

#[test]
fn what_was_not_seen_to_its_end_is_undecided() {
    let folder = folder("check-undecided");
    let cases: [(&[&str], &str); 2] =
        [(&["--max-memory", "1K"], "1 KiB of memory were used up"), (&["--budget", "1ms"], "the budget was spent")];
    for (arguments, why) in cases {
        let (results, status) = results(&folder, &[&["check-ballots-2-late"], arguments].concat());
        let result = &results[0];
        assert_eq!((status, &result["verdict"]), (Some(3), &"undecided".into()), "{result}");
        assert_eq!(result["complete"], false);
        assert!(result["why"].as_str().is_some_and(|told| told.contains(why)), "{result}");
        // On a busy computer, the budget may end before the first step.
        let least = u64::from(arguments[0] != "--budget");
        assert!(result["complete_up_to_steps"].as_u64().is_some_and(|steps| steps >= least), "{result}");
    }
}

#[test]
fn a_stopped_search_says_up_to_how_many_steps_it_has_seen_every_order() {
    let folder = folder("check-steps");
    let file = world(&folder, "late_writes = 1\ntorn_blocks = true\nstates = 3000\n");
    let page = folder.join("page.html");
    let page = page.to_str().expect("UTF-8");
    let steps =
        |more: &[&str]| results(&folder, &[&[file.as_str()], more].concat()).0[0]["complete_up_to_steps"].take();
    let seen = steps(&["--jobs", "1", "--report", page]);
    assert_eq!([steps(&["--jobs", "3"]), steps(&["--bfs"])], [seen.clone(), seen.clone()]);
    let words = format!("every order of up to {seen} steps");
    let printed = |more: &[&str]| stdout(&leaselab(&[&["check", &file], more].concat())).replace('\n', " ");
    assert!(printed(&[]).contains(&words), "{words}");
    assert!(std::fs::read_to_string(page).expect("it was written").contains(&words), "{words}");
    // stateright does not say which levels it has finished.
    assert!(steps(&["--stateright"]).is_null());
    assert!(printed(&["--stateright"]).contains("even short orders of steps may be missing"));
}

#[test]
fn the_faults_of_the_smallest_torn_world_happen_under_both_checkers() {
    let folder = folder("check-torn");
    for way in ["--jobs=1", "--stateright"] {
        let (results, status) = results(&folder, &["check-ballots-2-one-torn", way]);
        let result = &results[0];
        assert_eq!((status, &result["verdict"]), (Some(0), &"holds".into()), "{result}");
        assert!(result["complete_up_to_steps"].is_null(), "{result}");
        for situation in [
            "late write lands",
            "late write lands torn",
            "crash with a write in flight",
            "refusal because of a damaged block",
        ] {
            assert_eq!(result["reached"][situation], true, "{situation}");
        }
    }
    // The behaviour is needed only because of the torn write.
    let whole = world(&folder, "crashes = 1\nlate_writes = 1\n");
    let (results, status) = results(&folder, &[&whole, "--without", "damaged_block"]);
    assert_eq!((status, &results[0]["reached"]["late write lands torn"]), (Some(0), &false.into()));
}

#[test]
#[ignore = "slow"]
fn each_world_of_torn_or_late_writes_fails_without_its_guard() {
    let folder = folder("check-guards");
    let trace = folder.join("found.trace");
    let trace = trace.to_str().expect("UTF-8");
    let (torn, late) = (("damaged_block", "late write lands torn"), ("outstanding_write", "late write lands"));
    for (name, (behaviour, fault)) in [
        ("one-torn", torn),
        ("many-torn", torn),
        ("two-torn", torn),
        ("two-torn", late),
        ("rounds-torn", torn),
        ("rounds-torn", late),
        ("many-late", late),
    ] {
        let world = format!("check-ballots-2-{name}");
        let (results, status) = results(&folder, &[&world, "--without", behaviour, "--jobs=1", "--trace", trace]);
        let result = &results[0];
        assert_eq!((status, &result["property"]), (Some(1), &"I-AGREE".into()), "{result}");
        assert_eq!(result["reached"][fault], true, "{result}");
        assert_eq!(result["trace"], trace, "the simulator follows the path: {result}");
        let replayed = leaselab(&["replay", trace, "--strict"]);
        assert_eq!(replayed.status.code(), Some(0), "{world}: {}", stdout(&replayed));
    }
}

#[test]
fn a_bound_that_the_scenario_announces_is_as_expected() {
    let folder = folder("check-bounded");
    let bound = "crashes = 2\nstates = 2000\n";
    let file = world(&folder, &format!("{bound}\n[expect]\nhardened = \"holds within the bound\"\n"));
    let output = verbose(&["check", &file]);
    let told = stdout(&output);
    assert_eq!(output.status.code(), Some(0), "{told}");
    assert!(told.contains("undecided") && told.contains("no violation in the first 2000 states"), "{told}");
    let file = world(&folder, bound);
    assert_eq!(verbose(&["check", &file]).status.code(), Some(3));
}

#[test]
fn a_violation_is_told_from_its_beginning() {
    let folder = folder("check-violated");
    let file = folder.join("found.trace");
    let file = file.to_str().expect("UTF-8");
    let arguments = ["check", "check-ballots-2-late", "--profile", "sanlock_3_8_5"];
    let output = verbose(&[&arguments[..], &["--trace", file]].concat());
    let told = stdout(&output);
    assert_eq!(output.status.code(), Some(0), "it is expected: {told}");
    assert!(told.contains("violated I-AGREE") && told.contains("a shortest path"), "{told}");
    let (answer, details) = told.split_once("\ncheck-ballots-2-late (sanlock_3_8_5): violated").expect("it has both");
    assert!(answer.lines().count() <= 45 && details.lines().count() <= 35, "{told}");
    assert!(told.contains("Again: leaselab check check-ballots-2-late --profile sanlock_3_8_5\n"), "{told}");
    if told.contains("Trace: ") {
        let replayed = verbose(&["replay", file, "--strict"]);
        assert_eq!(replayed.status.code(), Some(0), "{}", stdout(&replayed));
    }
    // The path is the same each time.
    let once_more = stdout(&verbose(&[&arguments[..], &["--threads", "1"]].concat()));
    let steps = |told: &str| told.split(" steps").next().and_then(|told| told.rsplit('(').next()).map(str::to_owned);
    assert_eq!(steps(&told), steps(&once_more));
}

#[test]
fn a_violation_of_a_world_with_time_is_an_ordinary_trace() {
    let folder = folder("check-timed");
    let file = folder.join("found.trace");
    let file = file.to_str().expect("UTF-8");
    let output = verbose(&["check", "check-role-daemon-kills", "--profile", "sanlock_3_8_5", "--trace", file]);
    let told = stdout(&output);
    assert_eq!(output.status.code(), Some(0), "it is expected: {told}");
    assert!(told.contains("a shortest path") && told.contains("as the simulator replays it"), "{told}");
    assert!(told.contains(&format!("leaselab replay {file}")), "{told}");
    let replayed = verbose(&["replay", file, "--strict"]);
    assert_eq!(replayed.status.code(), Some(0), "{}", stdout(&replayed));
}

#[test]
#[ignore = "slow"]
fn a_virtual_machine_needs_both_behaviours_of_libvirt() {
    let folder = folder("check-machine");
    let file = folder.join("found.trace");
    let file = file.to_str().expect("UTF-8");
    let cases: [(&[&str], &str, i32); 3] = [
        (&["--profile", "sanlock_3_8_5"], "violated I-IMAGE", 0),
        (&["--except", "drained_release"], "violated I-ONE", 1),
        (&["--except", "resumed_version"], "violated I-IMAGE", 1),
    ];
    for (arguments, verdict, status) in cases {
        let output = verbose(&[&["check", "check-vm-role", "--trace", file], arguments].concat());
        let told = stdout(&output);
        assert_eq!(output.status.code(), Some(status), "{told}");
        assert!(told.contains(verdict) && told.contains("as the simulator replays it"), "{told}");
        let replayed = verbose(&["replay", file, "--strict"]);
        assert_eq!(replayed.status.code(), Some(0), "{}", stdout(&replayed));
        assert!(stdout(&replayed).contains(verdict), "{}", stdout(&replayed));
    }
    is_misuse(&["check", "check-vm-role", "--profile", "without_leases"], &["check-vm-role.toml", "without_leases"]);
}

#[test]
fn without_leases_one_wrong_belief_is_enough() {
    let folder = folder("check-cluster");
    let file = folder.join("found.trace");
    let file = file.to_str().expect("UTF-8");
    for (world, verdict) in [
        ("check-vm-false-confirmation", "violated I-ONE"),
        ("check-vm-lying-fence-agent", "violated I-ONE"),
        ("check-vm-start-answer-lost", "violated I-ONE"),
        ("check-vm-old-database", "violated I-ONE"),
        ("check-vm-migration-answer-lost", "violated I-IMAGE"),
    ] {
        let told = stdout(&verbose(&["check", world, "--trace", file]));
        assert!(told.contains(&format!("{world} (without_leases): {verdict}")), "{told}");
        assert!(told.contains("as the simulator replays it") && told.contains("1 of 1"), "{told}");
        let replayed = verbose(&["replay", file, "--strict"]);
        assert_eq!(replayed.status.code(), Some(0), "{}", stdout(&replayed));
        assert!(stdout(&replayed).contains(verdict), "{}", stdout(&replayed));
    }
    is_misuse(&["check", "check-vm-manager", "--profile", "hardened"], &["check-vm-manager.toml", "without_leases"]);
}

#[test]
fn a_violation_that_nobody_expected_is_unexpected() {
    let folder = folder("check-unexpected");
    let file = world(&folder, "late_writes = 1\n");
    let junit = folder.join("results.xml");
    let junit = junit.to_str().expect("UTF-8");
    let output = verbose(&["check", &file, "--profile", "sanlock_3_8_5", "--junit", junit]);
    assert_eq!(output.status.code(), Some(1), "{}", stdout(&output));
    let xml = std::fs::read_to_string(junit).expect("it was written");
    assert!(xml.contains("failures=\"1\"") && xml.contains("unique states"), "{xml}");
}

/// A process that is killed when this value is dropped, also if a test fails.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn get(address: &str, path: &str) -> Option<String> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(10))).ok()?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").ok()?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).ok()?;
    Some(String::from_utf8_lossy(&answer).into_owned())
}

#[test]
fn the_explorer_shows_states_that_a_person_understands() {
    let free = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = free.local_addr().expect("it has an address").to_string();
    drop(free);
    let child = Command::new(LEASELAB)
        .args(["check", "check-ballots-2", "--serve", &address])
        .stdout(Stdio::null())
        .spawn()
        .expect("it runs");
    let _running = Running(child);
    let page = (0..12_000).find_map(|_| {
        let page = get(&address, "/");
        if page.is_none() {
            std::thread::sleep(Duration::from_millis(50));
        }
        page
    });
    let page = page.expect("it answers");
    assert!(page.starts_with("HTTP/1.1 200") && page.contains("<html"), "{page}");
    let states = get(&address, "/.states/").expect("it answers");
    assert!(states.starts_with("HTTP/1.1 200"), "{states}");
    for words in ["A (host id 1", "B (host id 2", "the leader"] {
        assert!(states.contains(words), "{words} in {states}");
    }
    assert!(!states.contains("Row {"), "ids are nothing to read: {states}");
}

#[test]
fn a_port_in_use_is_told_in_one_line() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = taken.local_addr().expect("it has an address").to_string();
    let output = leaselab(&["check", "check-ballots-2", "--serve", &address]);
    let message = crate::support::stderr(&output);
    assert_eq!((output.status.code(), message.lines().count()), (Some(2), 1), "{message}");
    assert!(message.contains(&format!("--serve {address}: expected an address")), "{message}");
}

/// Without these reductions, a path contains steps that the simulator cannot take one by one.
#[test]
fn a_known_violation_is_as_expected_without_reductions() {
    for reduction in ["partial_order", "completion"].into_iter().take(width(1, 2)) {
        let output = verbose(&["check", "check-ballots-2", "--profile", "sanlock_3_8_5", "--without", reduction]);
        let told = stdout(&output);
        assert_eq!(output.status.code(), Some(0), "{reduction}: {told}");
        assert!(told.contains("I-AGREE") && told.contains("1 of 1 verdicts as expected"), "{reduction}: {told}");
    }
}
