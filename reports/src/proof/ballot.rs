//! The result of `check --prove`, with what it claims and assumes.

use lease_core::printable::shown;
use model::checker::ballots::proof::Failure;
use serde::Serialize;
use text::number::counted;

const INVARIANTS: [&str; 3] = ["I-EX", "I-AGREE", "I-DUR"];
const FAULTS: [&str; 9] = [
    "crashes",
    "slow I/O",
    "timeouts",
    "I/O errors",
    "short I/O",
    "late writes",
    "torn writes",
    "reads in pieces",
    "checksum errors",
];
const ASSUMPTIONS: [&str; 6] = [
    "no living host is taken for dead, and each join gets a new generation",
    "a torn or damaged record is old, new or fails its checksum, and never looks unwritten",
    "the lease starts newly initialised, and no other program writes to it or to the host ids",
    "no write lands after its answer or its host's rejoin",
    "clients only acquire and release",
    "the engine only compares and advances its counters, and ignores what the abstraction omits",
];
const NOT_COVERED: [&str; 7] = [
    "clocks",
    "the lengths of timeouts",
    "lost host ids",
    "watchdogs",
    "daemon restarts",
    "sharing",
    "whether the lease can be obtained",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum BallotResult {
    /// All obligations hold. That is not called a proof, because the list of the engine's inputs may have gaps.
    NoViolation,
    NotProved,
    NotTried,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
struct ProofHost {
    label: String,
    host_id: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
struct FailedStep {
    host: String,
    step: String,
    obligation: &'static str,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct BallotReport {
    pub result: BallotResult,
    /// Why it is not proved, or was not tried.
    reason: Option<String>,
    failed_step: Option<FailedStep>,
    hosts: Vec<ProofHost>,
    invariants: &'static [&'static str],
    faults: &'static [&'static str],
    assumptions: &'static [&'static str],
    not_covered: &'static [&'static str],
    /// Whether a limit or an interrupt has ended it.
    pub is_stopped: bool,
    pub views: u64,
    pub host_states: u64,
}

impl BallotReport {
    /// `hosts`: each label and host id.
    pub fn new(result: BallotResult, reason: Option<String>, hosts: &[(&str, u64)]) -> BallotReport {
        BallotReport {
            result,
            reason,
            failed_step: None,
            hosts: hosts.iter().map(|&(label, host_id)| ProofHost { label: label.to_owned(), host_id }).collect(),
            invariants: &INVARIANTS,
            faults: &FAULTS,
            assumptions: &ASSUMPTIONS,
            not_covered: &NOT_COVERED,
            is_stopped: false,
            views: 0,
            host_states: 0,
        }
    }

    pub fn of_failure(Failure { obligation, host, step, .. }: Failure, hosts: &[(&str, u64)]) -> BallotReport {
        let host = hosts[usize::from(host)].0.to_owned();
        let reason = format!(
            "the obligation `{}` fails when host {host} {step}. It requires that {}",
            obligation.id(),
            obligation.words()
        );
        let failed_step = Some(FailedStep { host, step, obligation: obligation.id() });
        BallotReport { failed_step, ..BallotReport::new(BallotResult::NotProved, Some(reason), hosts) }
    }

    /// Whether the proof is about this invariant.
    pub fn covers(id: &str) -> bool {
        INVARIANTS.contains(&id)
    }

    pub fn lines(&self) -> String {
        let reason = shown(self.reason.as_deref().unwrap_or_default());
        match self.result {
            BallotResult::NotTried => format!("The proof was not tried: {reason}.\n"),
            BallotResult::NotProved if self.failed_step.is_some() => {
                format!("Not proved: {reason}. That step is abstract, so it is no counterexample by itself.\n")
            }
            BallotResult::NotProved => format!("Not proved: {reason}.\n"),
            BallotResult::NoViolation => {
                let hosts: Vec<_> =
                    self.hosts.iter().map(|it| format!("{} (id {})", shown(&it.label), it.host_id)).collect();
                format!(
                    "No violation in an abstract search of the hosts {} ({}; {}). It covers one classic exclusive lease after any \
                     number of requests, {}. This is not a proof: the search may omit inputs that a real engine can get.\n\
                     Assumed: {}.\nNot covered by that search: {}.\n",
                    hosts.join(", "),
                    self.invariants.join(", "),
                    counted(self.views, "view"),
                    listed(self.faults),
                    self.assumptions.join("; "),
                    listed(self.not_covered),
                )
            }
        }
    }
}

fn listed(items: &[&str]) -> String {
    items.split_last().map(|(last, others)| format!("{} and {last}", others.join(", "))).unwrap_or_default()
}
