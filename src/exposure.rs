//! Says what runs without a violation have put to the test: whether their faults ever hit a host that held a lease.

use crate::campaigns::Subject;
use crate::interrupt;
use reports::results::CheckResult;
use scenarios::{Case, RunRequest, map_in_parallel};
use text::number::{grouped, length};

/// At most this many seeds are run again, with at most about this many actions.
const SEEDS_MAX: u64 = 100;
const ACTIONS_MAX: u64 = 1_000_000;

/// From this latency on, the storage counts as slow.
const SLOW_MICROS: u64 = 1_000_000;

/// Runs the first seeds of a campaign again, from `first_seed` on, and returns a paragraph about them. Empty after an
/// interrupt, or if a single run costs too much.
pub(crate) fn describe(subject: Subject<'_>, judged: &CheckResult, first_seed: u64, jobs: usize) -> String {
    let Subject { scenario, profile } = subject;
    if scenario.script.is_empty() && scenario.faults.iter().all(|(_, wish)| wish.is_none()) {
        return match scenario.latency.high {
            ..SLOW_MICROS => {
                "Nothing goes wrong in this scenario: it has no [[event]] and no [faults.NAME].\n".to_owned()
            }
            slow => format!("The only fault of this scenario is its latency: an I/O takes up to {}.\n", length(slow)),
        };
    }
    let runs = judged.counts.seeds.min(SEEDS_MAX).min(subject.runs_within(ACTIONS_MAX, judged));
    let is_hit = |index| {
        RunRequest::of(&Case::new(scenario, profile, first_seed + index))
            .go_on(|_| interrupt::may_go_on())
            .run()
            .has_hit_holder
    };
    let answers = map_in_parallel(0..runs, jobs, &interrupt::may_begin, is_hit);
    if runs == 0 || interrupt::interrupted() {
        return String::new();
    }
    let hits = answers.into_iter().filter(|answer| *answer).count() as u64;
    let first = if runs < judged.counts.seeds { "the first " } else { "" };
    let (holder, untested, tie) = match scenario.vms.is_empty() {
        true if !scenario.lvm.is_empty() => ("held a lock", "takeover", "the host of an active volume in `host`"),
        true => (
            "held a lease",
            "takeover",
            "after = \"grant\", the same host in `of` and `host`, and a long `hold` under [workload]",
        ),
        false => ("ran a VM or held a lease", "failover", "after = \"vm-up\", and the VM's host in `host`"),
    };
    match (hits, runs) {
        (0, _) => format!(
            "No fault hit a host that {holder} in {}, so a {untested} was not tested. To aim an [[event]] at such a \
             host, give it {tie}.\n",
            if runs == 1 { format!("the run of seed {first_seed}") } else { format!("any of {first}{runs} runs") }
        ),
        (_, 1) => format!("A fault hit a host that {holder} in the run of seed {first_seed}.\n"),
        _ => format!("A fault hit a host that {holder} in {} of {first}{runs} runs.\n", grouped(hits)),
    }
}
