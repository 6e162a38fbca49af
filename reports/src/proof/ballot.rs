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
    "no live host is considered dead, and each join gets a new generation",
    "a torn or damaged record reads as the old value, the new value or a checksum error, never as blank",
    "the lease is freshly initialised, and no other program writes to it or to the host ids",
    "a write never lands after the storage has completed or failed it, or after its host has rejoined",
    "clients only acquire and release",
    "the lease code only compares and increases its counters, and depends on nothing that the abstraction omits",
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
                format!("Not proved: {reason}. That step is abstract, so it is not itself a counterexample.\n")
            }
            BallotResult::NotProved => format!("Not proved: {reason}.\n"),
            BallotResult::NoViolation => {
                let hosts: Vec<_> =
                    self.hosts.iter().map(|it| format!("{} (id {})", shown(&it.label), it.host_id)).collect();
                format!(
                    "An abstract search of hosts {} found no violation of {} in {}. It covers one exclusive Disk Paxos lease, with \
                     any number of requests, {}. This is not a proof: the abstraction may omit inputs that the lease \
                     code can actually receive.\n\
                     Assumed:\n  -  {}.\n\
                     Not covered by that search: {}.\n",
                    text::list::listed(&hosts.iter().map(String::as_str).collect::<Vec<_>>()),
                    self.invariants.join(", "),
                    counted(self.views, "abstract state"),
                    text::list::listed(self.faults),
                    self.assumptions.join(";\n  -  "),
                    text::list::listed(self.not_covered),
                )
            }
        }
    }
}
