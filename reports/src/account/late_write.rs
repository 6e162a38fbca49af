//! Explains a write of a VM that NFS has sent after it had failed, or after the end of that VM.

use super::facts::{Fact, Kind, Place};
use super::observer::RunRecord;
use super::{Finding, Names, Subject};
use model::Instant;
use model::setup::{Host, Process};

#[derive(Clone, Copy, Debug)]
pub(super) struct VmWrite {
    pub(super) host: Host,
    pub(super) vm: Process,
    pub(super) failed: Option<Instant>,
    /// When the process of its copy ended.
    pub(super) ended: Option<Instant>,
}

/// Gives the steps of a finding the failure of the write, the end of its copy, and its landing.
pub(super) fn explain(finding: &mut Finding, write: VmWrite, record: &RunRecord, names: Names<'_>) {
    let (host, subject) = (Some(write.host), Some(Subject::Machine(write.vm)));
    let (vm, old_host) = (names.program(write.vm), names.host(write.host));
    let Some(landing) = finding.steps.iter_mut().find(|step| step.is_violation()) else { return };
    let which = if write.failed.is_some() { "That failed write" } else { "A write of the old copy" };
    landing.text = format!("{which} reached the disk of {vm}, because {old_host} had its storage again.");

    // The late I/O of sanlock and the manager's view of the old host are further effects of the same outage.
    finding.steps.retain(|step| step.is_fault() || !matches!(step.kind, Kind::FailedIo | Kind::LateIo | Kind::Manager));
    if let Some(at) = write.failed {
        let text = format!("A write of {vm} failed on {old_host}, but NFS kept it");
        // It comes before the pause that it causes.
        finding.steps.push(Fact { at, host, subject, place: Place::default(), ..Fact::new(Kind::FailedIo, text) });
    }
    let is_end = |fact: &&Fact| {
        matches!(fact.kind, Kind::MachineKilled | Kind::MachineEnded)
            && (fact.host, fact.subject) == (host, subject)
            && Some(fact.at) <= write.ended
    };
    if let Some(end) = record.facts.iter().rfind(is_end).filter(|end| !finding.steps.contains(end)) {
        finding.steps.push(end.clone());
    }
    finding.steps.sort_by_key(Fact::order);
}
