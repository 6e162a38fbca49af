//! Tests that the command line notices when its checks do not work or prove little: canary, faults that never fire,
//! coverage marks, and confidence intervals.

use crate::gate::agrees_with_simulate::CRASH;
use crate::support::{folder, leaselab, path, stdout};
use model::history::Property;
use scenarios::{Expected, ProfileName, Scenario, Witness, simulate};
use serde_json::Value;

/// Returns the path of a file in a new folder.
fn file(name: &str) -> String {
    path(&folder(&format!("self-test-{name}")), name)
}

#[test]
fn the_canary_dies_in_every_campaign_and_a_blind_one_is_red() {
    let seen = leaselab(&["simulate", "power-loss", "--seeds", "0..3", "-v"]);
    assert_eq!(seen.status.code(), Some(0), "{}", stdout(&seen));
    assert!(
        stdout(&seen).contains("self-test passed (hardened): the deliberately broken run was caught (I-WD, seed 0)"),
        "{}",
        stdout(&seen)
    );

    let results = file("blind.json");
    let blind = leaselab(&["simulate", "power-loss", "--seeds", "0..3", "--no-checks", "--json", &results]);
    assert_eq!(blind.status.code(), Some(1), "{}", stdout(&blind));
    assert!(stdout(&blind).contains("canary (hardened): the self-test failed"), "{}", stdout(&blind));
    let text = std::fs::read_to_string(&results).expect("it was written");
    let document: Value = serde_json::from_str(&text).expect("it is JSON");
    assert_eq!(document["results"][1]["scenario"], "canary");
    assert_eq!(document["results"][1]["standing"], "unexpected");
}

#[test]
#[ignore = "slow"]
fn a_blind_gate_is_red() {
    let gate = leaselab(&["gate", "--no-checks"]);
    assert_eq!(gate.status.code(), Some(1), "{}", stdout(&gate));
    assert!(stdout(&gate).contains("the self-test failed") && stdout(&gate).contains("RED after"), "{}", stdout(&gate));
}

/// Writes a scenario with one host. `body` is between its cluster and its end.
fn story(name: &str, body: &str) -> String {
    let story = file(name);
    let expect = "[expect]\nhardened = \"holds\"\nsanlock_3_8_5 = \"holds\"\n";
    let text = format!("# A story.\n[cluster]\nhosts = 1\n{body}[run]\nduration = \"60s\"\n{expect}");
    std::fs::write(&story, text).expect("it can be written");
    story
}

#[test]
fn what_did_not_happen_is_told_in_place_of_a_bare_holds() {
    // No process is ever killed here, so none can survive a SIGKILL. Process 7 never starts.
    let event = "[[event]]\nat = \"30s\"\nhost = \"A\"\ndo = \"release\"\nprocess = 7\n";
    let silent =
        story("silent.toml", &format!("[faults]\nmix = \"uniform\"\n[faults.slow-death]\none_in = 1\n{event}"));
    for seeds in [["--seed", "3"], ["--seeds", "0..10"]] {
        let run = leaselab(&["simulate", &silent, seeds[0], seeds[1], "-v"]);
        assert_eq!(run.status.code(), Some(3), "{}", stdout(&run));
        assert!(stdout(&run).contains("not exercised"), "{}", stdout(&run));
        assert!(stdout(&run).contains("this did not happen: slow-death, release (line 8)"), "{}", stdout(&run));
    }
}

#[test]
fn a_run_goes_past_other_violations_to_the_one_that_is_wanted() {
    // The watchdog never fires. So a process first uses its lease for too long, and later at the same time as another
    // process.
    let both = ["simulate", "no-watchdog", "--seeds", "0..30", "--count"];
    let first = leaselab(&both);
    assert!(stdout(&first).contains("I-WD") && !stdout(&first).contains("I-EX"), "{}", stdout(&first));
    let trace = file("past.trace");
    let wanted = leaselab(&["simulate", "no-watchdog", "--seeds", "0..30", "--property", "I-EX", "--trace", &trace]);
    assert_eq!(wanted.status.code(), Some(0), "{}", stdout(&wanted));
    assert!(stdout(&wanted).contains("(after I-WD)"), "{}", stdout(&wanted));
    let text = std::fs::read_to_string(&trace).expect("it was written");
    assert!(text.contains("\nverdict violated I-EX\nsymptom TwoOwnersOnTwoHosts\nwanted I-EX\n"), "{text}");
    let strict = leaselab(&["replay", &trace, "--strict"]);
    assert_eq!(strict.status.code(), Some(0), "{}", stdout(&strict));
}

#[test]
fn violations_are_counted_if_that_is_asked_for() {
    let results = file("count.json");
    let run = leaselab(&["simulate", "no-watchdog", "--seeds", "0..20", "--count", "--json", &results]);
    assert_eq!(run.status.code(), Some(0), "{}", stdout(&run));
    let text = std::fs::read_to_string(&results).expect("it was written");
    let document: Value = serde_json::from_str(&text).expect("it is JSON");
    let result = &document["results"][0];
    assert_eq!(result["seeds"], 20);
    let counted = result["violations"].as_array().expect("a list").iter().map(|it| it["seeds"].as_u64().unwrap_or(0));
    let counted = counted.sum::<u64>();
    assert!(counted > 1 && result["share"]["violating"] == counted, "{text}");
}

#[test]
fn a_witness_that_shows_nothing_any_more_is_followed_by_a_search_and_found_anew() {
    let scenario = Scenario::parse("stale", "stale.toml", CRASH).expect("it is a scenario");
    let profile = ProfileName::Sanlock385;
    let holds = |seed: &u64| simulate(&scenario, profile, *seed, &mut ()).verdict.holds();
    let calm = Witness { property: Property::Exclusion, seed: Some((0..100).find(holds).expect("some seed holds")) };
    let stale = scenario.text_expecting(profile, &Expected::Violated(vec![calm])).expect("it expects something");
    let story = file("stale.toml");
    std::fs::write(&story, &stale).expect("it can be written");
    let run = ["simulate", &story, "--profile", "sanlock_3_8_5"];
    let searched = leaselab(&run);
    assert_eq!(searched.status.code(), Some(0), "{}", stdout(&searched));
    assert!(stdout(&searched).contains(&format!("leaselab expect {story}")), "{}", stdout(&searched));

    let found = leaselab(&["witnesses", &story, "--seeds", "0..10"]);
    assert_eq!(found.status.code(), Some(0), "{}", stdout(&found));
    let written = std::fs::read_to_string(&story).expect("it is there");
    let written = written.replace(", split_brain_causes = [\"rejoin\"]", "");
    assert!(written != stale && written.len().abs_diff(stale.len()) < 20, "{written}");
    assert!(!stdout(&leaselab(&run)).contains("stale:"), "{}", stdout(&leaselab(&run)));
}

#[test]
fn every_report_lists_every_rare_branch_those_first_that_no_seed_took() {
    let results = file("coverage.json");
    let run = leaselab(&["simulate", "swarm", "--seeds", "0..20", "-v", "--json", &results]);
    let text = stdout(&run);
    let (never, taken) = (text.find("coverage marks that no seed took: "), text.find("the seeds that took them: "));
    assert!(never.is_some_and(|never| taken.is_some_and(|taken| never < taken)), "{text}");

    let list: Value = serde_json::from_str(&stdout(&leaselab(&["list", "--json"]))).expect("it is JSON");
    let names = list["coverage"].as_array().expect("a list").iter().map(|it| it["name"].as_str().expect("a name"));
    let names = names.collect::<Vec<_>>();
    assert!(names.iter().all(|name| text.contains(name)), "{text}");

    // Check the order in the text, because a JSON parser may not keep it.
    let json = std::fs::read_to_string(&results).expect("it was written");
    let coverage = &json[json.find("\"coverage\": {").expect("it is published")..];
    let coverage = &coverage[..coverage.find('}').expect("it ends")];
    let seeds = coverage.lines().filter_map(|line| line.trim().trim_end_matches(',').rsplit_once(": ")?.1.parse().ok());
    let seeds = seeds.collect::<Vec<u64>>();
    assert_eq!(seeds.len(), names.len(), "{coverage}");
    assert!(seeds.is_sorted() && seeds.iter().all(|seeds| *seeds <= 20), "{coverage}");
}

#[test]
fn results_have_the_bounds_of_what_they_say() {
    let results = file("bounds.json");
    leaselab(&["simulate", "power-loss", "no-watchdog", "--seeds", "0..30", "--json", &results]);
    let text = std::fs::read_to_string(&results).expect("it was written");
    let document: Value = serde_json::from_str(&text).expect("it is JSON");
    let share = |index: usize| &document["results"][index]["share"];
    assert_eq!((&share(0)["seeds"], &share(0)["violating"]), (&30.into(), &0.into()));
    assert!(share(0)["high"].as_f64().is_some_and(|high| high < 0.1), "{text}");
    assert_eq!(share(1)["violating"], 1);
    assert!(share(1)["low"].as_f64().is_some_and(|low| low > 0.0), "{text}");
}
