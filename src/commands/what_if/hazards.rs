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
        self.all_hazards(variant).into_iter().filter(|it| !common.contains(it)).collect()
    }

    /// A long wait is a hazard only with a kill command, because without one the host is reset anyway. So that dropping
    /// the command does not look safer, a group is judged with one if it has one in the file or with any choice.
    fn all_hazards(&self, scenario: &Scenario) -> Vec<Hazard> {
        let mut judged = scenario.clone();
        for other in self.file_and_variants() {
            for (group, other) in judged.lvm.groups.iter_mut().zip(&other.lvm.groups) {
                group.kill_command = group.kill_command.or(other.kill_command);
            }
        }
        Hazard::all_of(&judged, self.profile)
    }

    /// Returns those that the file has anyway, and that no choice is about or removes.
    fn common_hazards(&self) -> &[Hazard] {
        let is_chosen = |key: &&str| match self.arguments.sweep.is_empty() {
            false => self.arguments.is_swept(key),
            true => *key == "no_path_retry" && self.choices.iter().any(|choice| choice.value(key).is_some()),
        };
        let all_have = |it: &Hazard| self.variants.iter().all(|variant| self.all_hazards(variant).contains(it));
        let is_common = |it: &Hazard| !causes(*it).iter().any(is_chosen) && all_have(it);
        self.common_hazards.get_or_init(|| self.all_hazards(self.scenario).into_iter().filter(is_common).collect())
    }

    pub(super) fn warnings_of_hazards(&self) -> Vec<String> {
        let common = self.common_hazards().iter();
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
