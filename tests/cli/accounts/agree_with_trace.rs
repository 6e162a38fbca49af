//! What an account says about a write or a block is what the trace shows, and its advice fits its steps.

use crate::support::{assert_has, folder, leaselab_in, run, stdout, unwrapped};
use lease_core::api::DiskId;
use model::history::Property;
use model::setup::Host;
use model::{Action, Event, Instant, Sink};
use reports::account::{Clock, Names};
use scenarios::{Case, ProfileName, Scenario, run_case};
use sim_disk::{Completion, Ending, IoId, Landing};
use std::collections::BTreeMap;
use std::path::PathBuf;

const TORN: &str = "disk.sector = 4096\n[faults]\nlatency = '1ms..200ms'\npower-loss = { every = '120s' }\n";

/// What the events of a run show of one write.
struct Write {
    host: Host,
    issued: Instant,
    landings: Vec<(Instant, Landing)>,
    has_failed: bool,
    /// From when on it could no longer land.
    ended: Instant,
}

#[derive(Default)]
struct Writes {
    all: Vec<Write>,
    /// The index in `all` of the last I/O with each number, if that is a write.
    numbers: BTreeMap<(DiskId, IoId), usize>,
}

impl Sink for Writes {
    fn event(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::WriteIssued { host, disk, io, .. } => {
                self.numbers.insert((disk, io), self.all.len());
                self.all.push(Write {
                    host,
                    issued: at,
                    landings: Vec::new(),
                    has_failed: false,
                    ended: Instant::NEVER,
                });
            }
            Event::ReadIssued { disk, io, .. } => {
                self.numbers.remove(&(disk, io));
            }
            Event::Chosen(Action::Land { disk, io, landing }) => {
                self.all[self.numbers[&(disk, io)]].landings.push((at, landing));
            }
            Event::Completed { disk, io, ending, ref completion, .. } if self.numbers.contains_key(&(disk, io)) => {
                let write = &mut self.all[self.numbers[&(disk, io)]];
                write.has_failed = *completion != Completion::Written;
                if !Ending::STRAY.contains(&ending) {
                    write.ended = at;
                }
            }
            _ => {}
        }
    }
}

/// Returns the words by which a step at the time `shown` can describe a write, each with whether they are true for it.
fn claims(write: &Write, shown: &str) -> [(&'static str, bool); 5] {
    let is_then = |at: Instant| Clock::Run.time(at) == shown;
    let landed = |is_meant: fn(Landing) -> bool| {
        write.landings.iter().any(|(at, landing)| is_meant(*landing) && (is_then(*at) || is_then(write.issued)))
    };
    let is_torn = |landing| matches!(landing, Landing::Torn { .. } | Landing::TornTail { .. });
    let is_slow = write.ended.micros_since(write.issued) > 1_000_000;
    [
        ("was delayed", is_then(write.issued) && is_slow && !write.has_failed),
        ("stopped waiting", write.ended.micros_since(write.issued) > 9_000_000),
        ("was torn", landed(is_torn)),
        ("in part", landed(is_torn)),
        ("wrong place", landed(|landing| matches!(landing, Landing::Misdirected { .. }))),
    ]
}

/// Records a seed of a scenario as `my.trace` in a new folder.
fn recorded(name: &str, text: &str, property: Property, seed: u64) -> PathBuf {
    let folder = folder(&format!("accounts-{name}"));
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    let line = format!("simulate my.toml --profile sanlock_3_8_5 --seed {seed} --property {}", property.id());
    leaselab_in(&folder, &format!("{line} --trace my.trace --quiet"));
    folder
}

/// Returns the time and the sentences of each numbered step.
fn steps(output: &str) -> Vec<(String, String)> {
    let mut steps = Vec::<(String, String)>::new();
    for line in output.split("\n\n").nth(1).expect("it has steps").lines() {
        match line.trim_start().split_once(". ").filter(|(number, _)| number.parse::<u8>().is_ok()) {
            Some((_, step)) => {
                let (time, text) = step.trim_start().split_once("  ").expect("it has a time");
                steps.push((time.to_owned(), text.to_owned()));
            }
            None => steps.last_mut().expect("a step comes first").1 += &format!(" {}", line.trim_start()),
        }
    }
    steps
}

/// Asserts that each claim of the steps is true for a write of the step's host, and that the steps contain `parts`.
#[track_caller]
fn assert_steps_match(name: &str, text: &str, (property, seed): (Property, u64), parts: &[&str]) {
    let output = stdout(&leaselab_in(&recorded(name, text, property, seed), "replay my.trace"));
    let scenario = Scenario::parse("my", "my.toml", text).expect("it is a scenario");
    let case = Case { wanted: Some(property), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
    let mut writes = Writes::default();
    run_case(&case, &mut writes);
    for (time, step) in steps(&output) {
        let is_named = |write: &&Write| {
            step.to_lowercase().contains(&Names(&case.setup).host(write.host).to_string().to_lowercase())
        };
        let all = writes.all.iter().filter(is_named).flat_map(|write| claims(write, &time)).collect::<Vec<_>>();
        for (words, _) in all.iter().filter(|(words, _)| step.contains(words)) {
            assert!(all.contains(&(*words, true)), "no write supports \"{words}\" at {time}:\n{output}");
        }
    }
    assert_has(&unwrapped(&output), parts);
}

#[test]
fn a_failed_write_is_not_told_as_a_delayed_one() {
    let gave_up = "erased its vote for itself. Its write to the leader record had failed.";
    assert_steps_match("error", "faults.io-error = { one_in = 200 }", (Property::Agreement, 15), &[gave_up]);
    assert_steps_match("short", "faults.short-io = { one_in = 30 }", (Property::Agreement, 6), &[gave_up]);
    let torn = format!("{TORN}torn = {{ one_in = 10, lasts = '1ms..9s' }}");
    assert_steps_match("torn", &torn, (Property::Agreement, 2), &["the write failed after 3 seconds", gave_up]);
}

#[test]
fn a_misdirected_write_is_told_with_both_places() {
    let text = "faults.misdirect = { one_in = 50 }\nexpect.beyond = true";
    let step = "landed in the wrong place. It was meant for block 1 of R1, and overwrote block 3 of R1.";
    assert_steps_match("misdirected", text, (Property::Exclusion, 47), &[step, "3 misdirect"]);
}

#[test]
fn a_write_that_lands_after_its_completion_has_not_timed_out() {
    for (name, step) in [
        ("write-lands-twice", "A duplicate of an old write by host A reached the disk"),
        ("write-lands-after-its-error", "failed after 40 seconds. It stayed in flight anyway."),
    ] {
        let folder = folder(&format!("accounts-{name}"));
        run(&folder, &format!("simulate {name} --profile sanlock_3_8_5 --seed 0 --trace my.trace --quiet"), 0);
        let text = unwrapped(&run(&folder, "replay my.trace", 0));
        assert!(text.contains(step) && !text.contains("waited only io_timeout"), "{text}");
    }
}

#[test]
fn the_state_at_a_moment_has_the_blocks() {
    let folder = recorded("blocks", &format!("{TORN}torn = {{ one_in = 10 }}"), Property::Exclusion, 8);
    let blocks = [
        "block of host id 1: version 14, mbal 42001, no vote",
        "block of host id 2: version 11, mbal 34002, vote for host id 2 (generation 1) in ballot 34002, released",
    ];
    assert_has(&run(&folder, "replay my.trace --at 3:43", 0), &blocks);
}

#[test]
#[ignore = "slow"]
fn the_advice_for_a_lost_lockspace_blames_no_administrator() {
    let text = "[faults]\nwrites-fail = { every = '3min' }\nreads-fail = { every = '3min' }";
    let folder = folder("accounts-lost-lockspace");
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    let text = run(&folder, "simulate my.toml --profile sanlock_3_8_5 --seed 14 --property I-EX", 1);
    assert_has(
        &unwrapped(&text),
        &["Host B lost its leases", "What to do. After a host has lost a lockspace in an outage"],
    );
}

#[test]
#[ignore = "slow"]
fn the_advice_for_unequal_io_timeouts_begins_with_them() {
    let line = "simulate ROOT/tests/data/accepted/half-changed.toml --seed 5";
    assert_has(&run(&folder("accounts-half-changed"), line, 1), &["What to do. Give all hosts the same io_timeout"]);
}
