//! Warns of choices with which a fenced host keeps running.

use super::Work;
use model::manager::PowerManagement;
use scenarios::{Scenario, Settings, Unused, unused};

const LYING_DEVICE: &str =
    "Warning: with power_management=lies, fencing reports success but leaves the host running. That can hide harm.";

impl Work<'_> {
    pub(super) fn warnings_of_fencing(&self) -> Vec<String> {
        let refusal = |variant| unused(variant).into_iter().find(Unused::is_impossible_fence);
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
        let lies = |scenario: &Scenario| scenario.manager.power_management == PowerManagement::Lies;
        if self.variants.iter().any(lies) && !self.variants.iter().chain([self.scenario]).all(lies) {
            warnings.push(LYING_DEVICE.to_owned());
        }
        warnings
    }
}
