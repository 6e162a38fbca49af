//! The canary: a scenario in which a violation must be found, because one of its assumptions is broken. Each command
//! that may report "no violation" after many seeds runs the canary as well. If no violation is found there, the checks
//! do not work, and the whole command fails.

use crate::internal::campaigns::{self, CampaignOptions, Seeds, Subject};
use crate::internal::supervisor::Supervisor;
use reports::results::{CheckResult, Expectation};
use scenarios::origin::{Provenance, created_by};
use scenarios::{Policy, ProfileName, Scenario};

/// The seeds to run. The first one should be enough.
const SEEDS: std::ops::Range<u64> = 0..20;

/// The name that selects the canary on the command line.
pub const NAME: &str = "canary";

/// What a gate says if the canary has shown its violation.
pub const PASSED: &str = "Self-test passed: leaselab caught a deliberately broken run.";

/// Returns the scenario of the canary. It is not in the catalogue, because its result is of no interest to users.
pub fn scenario() -> Scenario {
    let parsed = Scenario::parse(NAME, "canary.toml", include_str!("canary.toml"));
    created_by(Provenance::Canary, parsed.unwrap_or_else(|error| panic!("{error}")))
}

/// Runs the canary under each of these profiles. A result without the expected violation is unexpected, unless the
/// user has interrupted the run. `blind` switches the checks off.
pub fn run(profiles: &[ProfileName], jobs: usize, blind: bool, supervisor: &dyn Supervisor) -> Vec<CheckResult> {
    let canary = scenario();
    // The canary has no virtual machines, so the profile `without_leases` would not change anything. Run the hardened
    // engine instead.
    let profile_to_run = |profile| if profile == ProfileName::WithoutLeases { ProfileName::Hardened } else { profile };
    let subjects = profiles.iter().map(|profile| Subject { scenario: &canary, profile: profile_to_run(*profile) });
    let options = CampaignOptions {
        together: true,
        blind,
        policy: Policy::SelfTest,
        ..CampaignOptions::new(Seeds::Range(SEEDS), jobs)
    };
    let results = campaigns::run(&subjects.collect::<Vec<_>>(), &options, supervisor);
    results.into_iter().map(|judged| judged.result).collect()
}

/// Returns one line for each profile under which the expected violation was found.
pub fn describe(judged: &[CheckResult]) -> String {
    let passed = judged.iter().filter(|judged| judged.standing == Expectation::Expected);
    let line = |judged: &CheckResult| {
        let (property, seed) = (judged.property.as_deref().unwrap_or_default(), judged.seed.unwrap_or_default());
        format!(
            "self-test passed ({}): the deliberately broken run was caught ({property}, seed {seed})\n",
            judged.profile
        )
    };
    passed.map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::supervisor::Unattended;
    use reports::results::{CampaignVerdict, worst};

    #[test]
    fn gate_notices_missing_checks() {
        let seen = run(&ProfileName::ENGINES, 2, false, &Unattended);
        assert!(
            seen.iter()
                .all(|judged| judged.standing == Expectation::Expected && judged.verdict == CampaignVerdict::Violated)
        );
        assert_eq!(describe(&seen).lines().count(), 2);

        let blind = run(&ProfileName::ENGINES, 2, true, &Unattended);
        assert_eq!(worst(&blind), Expectation::Unexpected);
        assert!(blind.iter().all(|judged| judged.standing == Expectation::Unexpected), "{blind:?}");
        assert_eq!(describe(&blind), "");
    }
}
