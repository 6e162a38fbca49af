//! Finds the choices with which a fenced host keeps running.

use super::Work;
use model::limits::Budget;
use model::manager::PowerManagement;
use scenarios::{Command, Scenario, Settings, Unused, VmCommand, unused};

const LYING_DEVICE: &str =
    "Warning: with power_management=lies, fencing reports success but leaves the host running. That can hide harm.";
const NO_CRASH: &str =
    "Warning: [limits] allows no crash, so fencing cannot switch a running host off. That can hide harm.";

fn lies(scenario: &Scenario) -> bool {
    scenario.manager.power_management == PowerManagement::Lies
}

/// Whether the script has a `fence-host`, and the cluster can carry it out.
fn has_working_fence(scenario: &Scenario) -> bool {
    scenario.script.iter().any(|event| event.command == Command::Vm(VmCommand::Fence))
        && scenario.manager.power_management == PowerManagement::Honest
        && scenario.hosts.len() > 1
}

fn limits_prevent_fencing(scenario: &Scenario) -> bool {
    scenario.manager.power_management == PowerManagement::Honest && scenario.limits.contains(&(Budget::Crashes, 0))
}

impl Work<'_> {
    /// Doing without power management is a fair choice, unless that skips a `fence-host`.
    pub(super) fn cannot_fence(&self, variant: &Scenario) -> bool {
        !has_working_fence(variant) && self.file_and_variants().any(has_working_fence) || self.lies_by_choice(variant)
    }

    /// If the file and all choices have a device that lies, it is the fault under test.
    fn lies_by_choice(&self, variant: &Scenario) -> bool {
        lies(variant) && !self.file_and_variants().all(lies)
    }

    pub(super) fn file_and_variants(&self) -> impl Iterator<Item = &Scenario> {
        self.variants.iter().chain([self.scenario])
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
        if self.variants.iter().any(limits_prevent_fencing) {
            warnings.push(NO_CRASH.to_owned());
        }
        if self.variants.iter().any(|variant| self.lies_by_choice(variant)) {
            warnings.push(LYING_DEVICE.to_owned());
        }
        warnings
    }
}
