//! Decides which hazard speaks against a choice, and which is only a warning about the file.

use super::Work;
use crate::output::timeout_advice;
use scenarios::{ProfileName, Scenario, Settings};
use tune::advice::{Advice, watchdog_warning};
use tune::hazard::{Kind, against, has, has_hasty_newcomers, hazards};
use tune::scripted::{longest_io_timeout, quickest};

pub(super) fn kinds(scenario: &Scenario, profile: ProfileName) -> Vec<Kind> {
    hazards(scenario, profile).iter().map(|it| it.kind).collect()
}

impl Work<'_> {
    /// Returns the hazards of the file that no choice removes, and that no swept key decides.
    pub(super) fn common_hazards(&self) -> &[Kind] {
        self.common_hazards.get_or_init(|| {
            let swept = against(self.scenario, self.scenario, self.profile, &self.arguments.swept());
            let mut common = kinds(self.scenario, self.profile);
            common.retain(|kind| {
                !has(&swept, *kind) && self.variants.iter().all(|it| has(&hazards(it, self.profile), *kind))
            });
            common
        })
    }

    /// Whether the advised io_timeout lets no newcomer take a lease. The advice has its own wait for the storage.
    pub(super) fn is_safe(&self, advice: &Advice) -> bool {
        let advised = Settings(vec![("io_timeout".to_owned(), advice.io_timeout.to_string())]);
        let found = self.scenario.to_compare_with(&advised).map_or(Vec::new(), |it| hazards(&it, self.profile));
        !has(&found, Kind::Newcomer) && !has(&found, Kind::NewcomerAfterUpgrade)
    }

    /// Returns the warning with the lowest limit for an io_timeout that is compared or suggested. `None`: none needs one.
    pub(super) fn io_timeout_warning(&self) -> Option<String> {
        let suggested = self.advice.as_ref().filter(|it| self.is_safe(it)).map(Advice::longest_suggested);
        let compared = self.variants.iter().map(|it| (it, longest_io_timeout(it).max(suggested.unwrap_or(0))));
        let warnings = compared.chain(suggested.map(|it| (self.scenario, it))).filter_map(|(scenario, io_timeout)| {
            // A watchdog that is too short for any io_timeout has its own warning.
            let watchdog = Some(quickest(scenario).watchdog).filter(|it| watchdog_warning(*it).is_none())?;
            Some((watchdog as u32, timeout_advice::warning(scenario, io_timeout)?))
        });
        warnings.min().map(|(_, warning)| warning)
    }

    pub(super) fn warnings_of_hazards(&self) -> Vec<String> {
        let watchdog = self.variants.iter().map(|it| quickest(it).watchdog).fold(f64::MAX, f64::min);
        let mut all = self.io_timeout_warning().into_iter().chain(watchdog_warning(watchdog)).collect::<Vec<_>>();
        if let Some(Advice { io_timeout, .. }) = self.advice.as_ref().filter(|it| !self.is_safe(it)) {
            all.push(format!(
                "This outage needs io_timeout {io_timeout}, which is unsafe with 5.1.1 and the file's watchdog timeout."
            ));
        }
        all.extend(
            self.common_hazards().iter().map(|it| format!("Warning: with each of these settings, {}.", it.words())),
        );
        let longest =
            self.variants.iter().map(longest_io_timeout).chain(self.advice.iter().map(|it| it.io_timeout)).max();
        if has_hasty_newcomers(self.scenario, self.profile) && longest > Some(longest_io_timeout(self.scenario)) {
            all.push(explain::settings::WAIT_AFTER_JOIN.to_owned());
        }
        // Advice names its own price.
        let is_advised = |seconds| self.advice.iter().any(|it| it.io_timeout == seconds && self.is_safe(it));
        let price = longest
            .filter(|it| !is_advised(*it))
            .and_then(|it| Some((it, timeout_advice::fencing_price(self.scenario, it)?)));
        all.extend(price.map(|(io_timeout, price)| format!("io_timeout {io_timeout} has a further price. {price}")));
        all
    }
}
