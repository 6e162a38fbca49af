//! Finds the choices with which a fenced host keeps running.

use super::Work;
use model::limits::Budget;
use model::manager::PowerManagement;
use scenarios::{Command, Scenario, Settings, Unused, VmCommand, unused};

const LYING_DEVICE: &str =
    "Warning: with power_management=lies, fencing reports success but leaves the host running. That can hide harm.";

fn lies(scenario: &Scenario) -> bool {
    scenario.manager.power_management == PowerManagement::Lies
}

/// Whether the script has a `fence-host` that can switch a running host off.
fn has_working_fence(scenario: &Scenario) -> bool {
    scenario.script.iter().any(|event| event.command == Command::Vm(VmCommand::Fence))
        && scenario.manager.power_management == PowerManagement::Honest
        && scenario.hosts.len() > 1
        && !scenario.limits.contains(&(Budget::Crashes, 0))
}

impl Work<'_> {
    /// Doing without power management is a fair choice, unless that skips a `fence-host`. A device that lies is never
    /// better than another.
    pub(super) fn cannot_fence(&self, variant: &Scenario) -> bool {
        let skips_fence =
            !has_working_fence(variant) && self.variants.iter().chain([self.scenario]).any(has_working_fence);
        skips_fence || lies(variant) && !self.variants.iter().all(lies)
    }

    pub(super) fn warnings_of_fencing(&self) -> Vec<String> {
        let of_file = unused(self.scenario);
        // Any other key is already a reason why its column was not tested.
        let is_unreported = |key: &Unused| of_file.contains(key) || key.is_side_effect(self.scenario);
        let refusal = |variant| unused(variant).into_iter().find(Unused::is_impossible_fence).filter(is_unreported);
        let refusals = self.variants.iter().map(refusal).collect::<Vec<_>>();
        let mut warnings = Vec::new();
        if refusals.iter().all(|it| *it == refusals[0]) {
            warnings.extend(refusals[0].as_ref().map(Unused::to_string));
        } else {
            for (choice, refusal) in self.choices.iter().zip(refusals) {
                let name = if *choice == Settings::default() { "the current setting" } else { &choice.to_string() };
                warnings.extend(refusal.map(|refusal| format!("With {name}, {refusal}")));
            }
        }
        // If the file and all choices have such a device, it is the fault under test.
        if self.variants.iter().any(lies) && !self.variants.iter().chain([self.scenario]).all(lies) {
            warnings.push(LYING_DEVICE.to_owned());
        }
        warnings
    }
}
