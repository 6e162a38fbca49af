//! Decides which [`Hazard`] speaks against a choice, and which is only a warning about the file.

use super::Work;
use super::sweep::is_swept;
use scenarios::Scenario;
use tune::hazard::{Hazard, has_hasty_newcomers};
use tune::scripted;

/// A sweep of one of these settings is about a hazard itself, even if the file has it already.
const CAUSES: [&str; 6] = ["io_timeout", "watchdog", "kill_grace", "no_path_retry", "timeo", "retrans"];

impl Work<'_> {
    /// Returns the hazards that speak against a variant.
    pub(super) fn hazards_of(&self, variant: &Scenario) -> Vec<Hazard> {
        let common = self.common_hazards();
        Hazard::all_of(variant, self.profile).into_iter().filter(|it| !common.contains(it)).collect()
    }

    /// Returns those that the file has anyway, and that no choice is about or removes.
    fn common_hazards(&self) -> Vec<Hazard> {
        let is_about_them = match self.arguments.sweep {
            Some(_) => CAUSES.iter().any(|key| is_swept(self.choices[0], key)),
            None => self.choices.iter().any(|choice| choice.value("no_path_retry").is_some()),
        };
        let all_have =
            |it: &Hazard| self.variants.iter().all(|variant| Hazard::all_of(variant, self.profile).contains(it));
        Hazard::all_of(self.scenario, self.profile).into_iter().filter(|it| !is_about_them && all_have(it)).collect()
    }

    pub(super) fn warnings_of_hazards(&self) -> Vec<String> {
        let common = self.common_hazards().into_iter();
        let mut all =
            common.map(|it| format!("Warning: with each of these settings, {}.", it.words())).collect::<Vec<_>>();
        let longest =
            self.variants.iter().map(scripted::io_timeout).chain(self.advice.iter().map(|it| it.io_timeout)).max();
        if has_hasty_newcomers(self.scenario, self.profile) && longest > Some(scripted::io_timeout(self.scenario)) {
            all.push(explain::settings::WAIT_AFTER_JOIN.to_owned());
        }
        all
    }
}
