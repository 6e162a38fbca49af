//! What oVirt's engine and agent do according to their sources, as the actions of a run show it.

use crate::depth::{depth, is_deep, width};
use model::{Action, Event, Instant, Sink};
use scenarios::conversations::{broken_timelines, broken_timelines_in};
use scenarios::{Case, ProfileName, Scenario, run_case};

fn seeds() -> u64 {
    depth(8, 30)
}

struct Actions(Vec<Action>);

impl Sink for Actions {
    fn event(&mut self, _: Instant, event: &Event) {
        if let Event::Chosen(action) = event {
            self.0.push(action.clone());
        }
    }
}

/// For each seed, how many lines of the trace end with these words.
fn counts(name: &str, profile: ProfileName, words: &str) -> Vec<usize> {
    let scenario = Scenario::named(name).expect("it is in the catalogue");
    let count = |seed| {
        let (case, mut actions) = (Case::new(&scenario, profile, seed), Actions(Vec::new()));
        assert!(run_case(&case, &mut actions).verdict.holds(), "{name}, seed {seed}");
        actions.0.iter().filter(|action| action.text(&case.setup).ends_with(words)).count()
    };
    (0..seeds()).map(count).collect()
}

#[test]
fn the_manager_does_what_ovirt_does() {
    for (name, words, times) in [
        ("vm-confirmation-refused", "A manager not-confirmed", 2),
        ("vm-confirmation-refused", "spawn", 1),
        ("vm-confirmation-without-storage", "A manager not-confirmed", 1),
        ("vm-no-fence-proxy", "manager no-proxy", 2),
        ("vm-no-fence-proxy", "power-loss", 0),
        ("vm-fencing-policy-two-domains", "A manager not-fenced", 1),
        // The first start, one refused copy, and the second attempt.
        ("vm-refused-start-not-repeated", "spawn", 3),
        ("vm-stopped-copy-adopted", "A manager off", 1),
        ("vm-stopped-copy-adopted", "spawn", 1),
        ("vm-kernel-dump", "A manager dumping", 1),
        ("vm-kernel-dump", "manager off", 0),
        ("vm-fenced-by-hand-twice", "B power-loss", 1),
        ("vm-started-while-no-host-is-ready", "run-cpus", 2),
    ] {
        assert_eq!(counts(name, ProfileName::Hardened, words), vec![times; seeds() as usize], "{name}: {words}");
    }
}

#[test]
fn a_machine_mostly_stays_stopped_after_an_error_between_two_checks() {
    let starts = counts("vm-error-between-checks", ProfileName::WithoutLeases, "run-cpus");
    let stopped = starts.iter().filter(|starts| **starts == 1).count();
    assert!(stopped > starts.len() / 2 && stopped < starts.len(), "{starts:?}");
}

#[test]
#[ignore = "slow"]
fn the_timelines_hold() {
    let broken = if is_deep() { broken_timelines() } else { broken_timelines_in(width(1, 3)) };
    let broken = broken.iter().map(ToString::to_string).collect::<Vec<_>>();
    assert!(broken.is_empty(), "\n{}", broken.join("\n"));
}
