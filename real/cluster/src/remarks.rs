//! Says which limits of a file a trial tests only in part, or not at all.

use crate::SECOND;
use crate::aim::{Phase, forces_failover};
use crate::stand_ins::is_restarted;
use crate::trial::Trial;
use scenarios::Scenario;

pub(crate) fn on_limits(trial: &Trial, original: &Scenario) -> Vec<String> {
    let mut remarks = Vec::new();
    let limits = original.forbidden();
    if !original.vms.is_empty() {
        remarks.push("A program that holds its lease and writes stands for each VM.");
        if limits.reset {
            remarks.push("It ends at once when killed, so a reset by a VM that is stuck in I/O is not tested.");
        }
    }
    if trial.aims_and_failovers && (0..original.vms.len()).any(|vm| is_restarted(original, vm)) {
        remarks.push("After a fault, another host asks for the lease. The manager's delays and fencing are left out.");
    }
    if limits.failed_write && !trial.forbids_failed_writes {
        remarks.push("failed-write is left out of `never`, because the scenario's clients write nothing.");
    }
    if original.vms.iter().any(|vm| vm.back.is_some() || vm.formula.is_some()) {
        remarks.push("restart_within is left out.");
    }
    if original.lvm.volumes.iter().any(|volume| volume.back.is_some()) {
        remarks.push("active_within is left out.");
    }
    let mut remarks: Vec<_> = remarks.into_iter().map(str::to_owned).collect();
    if limits.downtime_micros_max.is_some() {
        remarks.extend(on_late_failover(trial));
    }
    remarks
}

/// The worst moment for a reset is the best one for a failover.
fn on_late_failover(trial: &Trial) -> Option<String> {
    for aim in &trial.aims {
        let fault = &trial.scenario.script[aim.fault];
        if aim.phase == Phase::Late && forces_failover(&trial.scenario, fault) {
            let (word, more) = (fault.word, aim.period() / SECOND);
            return Some(format!(
                "If the {word} came just after a renewal, the failover would take up to {more} s longer."
            ));
        }
    }
    None
}
