//! Decides which [`Hazard`] speaks against a choice, and which is only a warning about the file.

use super::Work;
use scenarios::Scenario;
use tune::hazard::{Hazard, has_hasty_newcomers};
use tune::scripted;

/// Returns the settings that decide about a hazard. A sweep of one is about that hazard, even if the file has it already.
fn causes(hazard: Hazard) -> &'static [&'static str] {
    match hazard {
        Hazard::LongGrace => &["kill_grace", "watchdog"],
        Hazard::ShortWatchdog => &["watchdog"],
        Hazard::Newcomer => &["io_timeout", "watchdog"],
        _ => &["io_timeout", "watchdog", "no_path_retry", "timeo", "retrans"],
    }
}

impl Work<'_> {
    /// Returns the hazards that speak against a variant.
    pub(super) fn hazards_of(&self, variant: &Scenario) -> Vec<Hazard> {
        let common = self.common_hazards();
        Hazard::all_of(variant, self.profile).into_iter().filter(|it| !common.contains(it)).collect()
    }

    /// Returns those that the file has anyway, and that no choice is about or removes.
    fn common_hazards(&self) -> Vec<Hazard> {
        let is_chosen = |key: &&str| match self.arguments.sweep.is_empty() {
            false => self.arguments.is_swept(key),
            true => *key == "no_path_retry" && self.choices.iter().any(|choice| choice.value(key).is_some()),
        };
        let all_have =
            |it: &Hazard| self.variants.iter().all(|variant| Hazard::all_of(variant, self.profile).contains(it));
        Hazard::all_of(self.scenario, self.profile)
            .into_iter()
            .filter(|it| !causes(*it).iter().any(is_chosen) && all_have(it))
            .collect()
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
