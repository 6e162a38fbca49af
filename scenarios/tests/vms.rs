//! Tests virtual machines that need not move, those that cannot, and the behaviours that fix the weak points of their
//! leases. The scenarios of all other machines state how long these are down, and the gate checks that.

use crate::depth::depth;
use model::setup::{Host, Process};
use model::{Event, Instant, Sink};
use scenarios::{Behaviours, ProfileName, Scenario, Verdict, Wait, simulate};

fn seeds() -> u64 {
    depth(15, 100)
}

/// Returns how long each loss in a scenario lasted, in seconds, for all seeds. `None`: until the end of the run.
fn downtimes(story: &str, profile: ProfileName) -> Vec<Option<f64>> {
    let story = Scenario::named(story).expect("it is in the catalogue");
    let losses = (0..seeds()).flat_map(|seed| {
        let outcome = simulate(&story, profile, seed, &mut ());
        assert!(outcome.verdict.holds(), "{} {profile} {seed}: {}", story.name, outcome.verdict);
        outcome.losses
    });
    let seconds = |wait| if let Wait::Over(micros) = wait { Some(micros as f64 / 1e6) } else { None };
    losses.map(|loss| seconds(loss.wait)).collect()
}

#[test]
fn a_machine_that_no_one_needs_to_move_runs_on() {
    for story in ["vm-short-outage", "vm-link-cut"] {
        for profile in ProfileName::ALL {
            assert_eq!(downtimes(story, profile), [], "{story} {profile}");
        }
    }
}

#[test]
fn without_a_lease_a_silent_host_may_still_run() {
    let downtimes = downtimes("vm-power-loss", ProfileName::WithoutLeases);
    assert_eq!(downtimes, vec![None; seeds() as usize]);
}

#[test]
fn each_behaviour_of_libvirt_closes_what_it_is_for() {
    for (story, behaviour, property) in
        [("vm-late-guest-write", "drained_release", "I-ONE"), ("vm-outdated-memory", "resumed_version", "I-IMAGE")]
    {
        let story = Scenario::named(story).expect("it is in the catalogue");
        let property_of = |with: &[&str], without: &[&str], profile| {
            let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
            let behaviours = Behaviours { with: names(with), without: names(without) };
            let story = story.with_behaviours(&behaviours).expect("they are known");
            let verdict = (0..20).map(|seed| simulate(&story, profile, seed, &mut ()).verdict);
            verdict.filter_map(|verdict: Verdict| verdict.property()).next()
        };
        assert_eq!(property_of(&[], &[], ProfileName::Sanlock385), Some(property));
        assert_eq!(property_of(&[behaviour], &[], ProfileName::Sanlock385), None);
        assert_eq!(property_of(&[], &[], ProfileName::Hardened), None);
        assert_eq!(property_of(&[], &[behaviour], ProfileName::Hardened), Some(property));
    }
}

#[test]
fn a_machine_that_is_back_too_early_or_too_late_is_told() {
    let story = Scenario::named("vm-power-loss").expect("it is in the catalogue");
    for (bounds, expected) in [("120s..165s", None), ("170s..200s", Some("I-UP")), ("1s..110s", Some("I-UP"))] {
        let text = story.text.replace("max(takeover, first_attempt(no_route) + start)", bounds);
        let story = Scenario::parse("bounds", "bounds.toml", &text).expect("it is well-formed");
        let outcome = simulate(&story, ProfileName::Hardened, 1, &mut ());
        assert_eq!(outcome.verdict.property(), expected, "{bounds}");
    }
}

const CRASH: &str = "\
# db crashes. A process beside it holds a lease of its own.

[[resource]]
name = \"db\"

[[resource]]
name = \"SDM\"

[manager]
starts = false

[[vm]]
name = \"db\"
lease = \"db\"

[[event]]
after = \"renewal\"
of = \"A\"
at = \"3s\"
host = \"A\"
do = \"start-vm\"

[[event]]
after = \"vm-up\"
at = \"10s\"
host = \"A\"
do = \"crash-vm\"

[[event]]
after = \"vm-up\"
host = \"B\"
process = 1
do = \"spawn\"

[[event]]
after = \"vm-up\"
at = \"1s\"
host = \"B\"
process = 1
resource = \"SDM\"
do = \"acquire\"

[run]
duration = \"100s\"
";

#[test]
fn a_manager_that_starts_nothing_leaves_it_to_the_script() {
    for (text, stays_down) in [(CRASH.to_owned(), true), (CRASH.replace("starts = false", ""), false)] {
        let story = Scenario::parse("crash", "crash.toml", &text).expect("it is well-formed");
        for seed in 0..20 {
            let outcome = simulate(&story, ProfileName::Hardened, seed, &mut ());
            assert!(outcome.verdict.holds(), "{seed}: {}", outcome.verdict);
            let waits = outcome.losses.iter().map(|loss| matches!(loss.wait, Wait::Over(_))).collect::<Vec<_>>();
            assert_eq!(waits, [!stays_down], "{seed}");
        }
    }
}

#[test]
fn processes_beside_machines_have_the_numbers_behind_them() {
    let story = Scenario::parse("crash", "crash.toml", CRASH).expect("it is well-formed");
    let mut granted = Granted(Vec::new());
    simulate(&story, ProfileName::Hardened, 0, &mut granted);
    assert_eq!(granted.0, [(Host(0), Process(0)), (Host(1), Process(1))]);
    let bad = Scenario::parse("crash", "crash.toml", &CRASH.replace("process = 1", "process = 0"));
    let told = bad.expect_err("process 0 is db").to_string();
    assert!(
        told.ends_with("expected process = 1 or more, because each [[vm]] has a number, found \"spawn\" for a VM"),
        "{told}"
    );
}

/// Collects the processes that have acquired a lease.
struct Granted(Vec<(Host, Process)>);

impl Sink for Granted {
    fn event(&mut self, _: Instant, event: &Event) {
        if let Event::UseBegins { host, process, .. } = event {
            self.0.push((*host, *process));
        }
    }
}
