//! A fault of the storage neither cancels nor shortens another one.

use crate::support::{assert_has, folder, run};
use model::{Action, Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunRequest, Scenario};
use sim_disk::PathState;

/// The changes of the path from host A to the first storage, each with its second.
struct Changes(Vec<String>);

impl Sink for Changes {
    fn event(&mut self, at: Instant, event: &Event) {
        if let Event::Chosen(Action::SetPath { host, disk, state }) = event
            && (host.0, disk.0) == (0, 0)
        {
            let state = match state {
                PathState::Open => "open",
                PathState::Hung => "hung",
                PathState::Failing(_) | PathState::Gone => "fails",
            };
            self.0.push(format!("{} {state}", at.0 / 1_000_000));
        }
    }
}

/// Turns `100 cut lasts=10s; 105 restore-path` into events.
fn script(events: &str) -> String {
    let mut text = String::new();
    for event in events.split("; ") {
        let words = event.split(' ').collect::<Vec<_>>();
        text += &format!("[[event]]\nat = '{}s'\ndo = '{}'\n", words[0], words[1]);
        text.extend(words[2..].iter().map(|pair| pair.replace('=', " = '") + "'\n"));
    }
    text
}

fn changes(tables: &str, events: &str) -> String {
    let text = format!("cluster.hosts = 2\nrun = {{ duration = '200s', heal = false }}\n{tables}\n{}", script(events));
    let (scenario, mut seen) = (Scenario::parse("s", "s.toml", &text).unwrap(), Changes(Vec::new()));
    RunRequest::of(&Case::new(&scenario, ProfileName::Hardened, 0)).sink(&mut seen).run();
    seen.0.join(", ")
}

/// Simulates a VM on host A that must not be killed.
fn simulate(test: &str, tables: &str, events: &str, options: &str, status: i32) -> String {
    let folder = folder(test);
    let vm = "cluster.hosts = 2\nvm = [{ on = 'A', lease = 'R1' }]\nrun.duration = '400s'\nexpect.never = ['kill']";
    std::fs::write(folder.join("my.toml"), format!("{vm}\n{tables}\n{}", script(events))).unwrap();
    run(&folder, format!("simulate my.toml --seed 0 {options}").trim_end(), status)
}

#[test]
fn a_path_is_cut_until_its_last_cut_has_ended() {
    for (events, expected) in [
        ("100 cut host=A lasts=10s; 105 cut lasts=30s", "100 hung, 135 open"),
        ("100 cut host=A lasts=10s; 105 cut-all lasts=30s", "100 hung, 135 open"),
        ("100 cut lasts=30s; 105 cut lasts=5s", "100 hung, 130 open"),
        ("100 cut lasts=10s; 105 cut; 140 restore-path", "100 hung, 140 open"),
        ("100 cut; 105 cut lasts=5s; 140 restore-path", "100 hung, 140 open"),
        ("100 cut storage=b lasts=40s; 105 cut lasts=10s", "105 hung, 115 open"),
        ("100 cut lasts=10s; 105 cut storage=a lasts=30s", "100 hung, 135 open"),
        ("100 cut lasts=30s; 105 path-fails host=A lasts=5s", "100 hung, 105 fails, 110 hung, 130 open"),
        ("100 cut lasts=30s; 105 restore-path; 120 cut lasts=30s", "100 hung, 105 open, 120 hung, 150 open"),
        ("100 cut lasts=30s; 105 revoke host=A lasts=5s", "100 hung, 110 hung, 130 open"),
        ("100 revoke host=A lasts=10s; 105 cut lasts=30s", "110 hung, 135 open"),
        // A hang that turns into errors is one outage.
        ("100 cut; 105 cut storage=a state=failing lasts=5s", "100 hung, 105 fails, 110 open"),
        ("100 cut lasts=10s; 105 cut storage=a state=failing", "100 hung, 105 fails, 110 open"),
    ] {
        assert_eq!(changes("storage = [{ name = 'a' }, { name = 'b' }]", events), expected, "{events}");
    }
    assert_has(&simulate("overlap-cuts", "", "100 cut host=A lasts=10s; 105 cut lasts=200s", "", 1), &["killed"]);
}

#[test]
fn the_length_of_the_outage_applies_to_each_kind_of_cut() {
    // The VM does not survive an error, so a failing path must be back before its next write.
    for (verb, harmless) in [("cut-all", "--set outage=10s"), ("path-fails host=A", "--set outage=1ms")] {
        let repaired = format!("100 cut lasts=10s; 200 {verb} lasts=300s; 210 restore-path");
        simulate("overlap-length", "", &repaired, harmless, 0);
        simulate("overlap-length", "", &format!("100 {verb} lasts=200s"), harmless, 0);
    }
    assert_has(&simulate("overlap-length", "", "100 cut-all lasts=10s", "--set outage=200s", 1), &["killed"]);
}

#[test]
fn a_random_fault_makes_no_io_of_a_slow_period_fast() {
    for fault in ["slow-io", "late-answer"] {
        let faults = format!("faults = {{ mix = 'uniform', {fault} = {{ one_in = 1, lasts = '50ms' }} }}");
        assert_has(&simulate("overlap-slow", &faults, "100 slow-io latency=60s lasts=200s", "", 1), &["killed"]);
    }
}

#[test]
fn a_path_hangs_while_its_server_is_away() {
    for fault in ["power-loss", "pause-host"] {
        let (served, away) = ("storage = [{ served_by = 'B' }]", format!("100 {fault} host=B lasts=30s"));
        assert_eq!(changes(&format!("{served}\nlimits.cuts = 0"), &away), "100 hung, 130 open");
        let events = format!("{away}; 99 cut host=A state=failing lasts=2s");
        assert_eq!(changes(served, &events), "99 fails, 101 hung, 130 open");
        let reconnects = "storage = [{ served_by = 'B', reconnect = '5s' }]";
        assert_eq!(changes(reconnects, &events), "99 fails, 101 hung, 135 open");
        // The server has used up none of the cuts.
        let events = format!("{away}; 150 cut host=A lasts=5s; 160 cut host=A lasts=5s");
        assert_eq!(changes(&format!("{served}\nlimits.cuts = 1"), &events), "100 hung, 130 open, 150 hung, 155 open");
    }
}

#[test]
fn a_short_failure_of_reads_or_writes_does_not_end_a_long_one() {
    for verb in ["reads-fail", "writes-fail"] {
        let events = format!("100 {verb} host=A lasts=200s; 105 {verb} host=A lasts=5s");
        assert_has(&simulate("overlap-refusals", "", &events, "", 1), &["killed"]);
    }
}
