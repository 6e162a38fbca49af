//! The methods with which programs of earlier releases change a result. leaselab itself judges once, with all its facts.

use super::{CampaignVerdict, CheckResult, Expectation, ViolatedProperty, described};
use crate::verdict::reason_of_gaps;
use scenarios::{Expected, Gaps, Scenario, Tested};

impl CheckResult {
    /// Makes a result "not exercised" if its runs do not decide the scenario's limits on harm. A wrong result stays.
    #[doc(hidden)]
    #[must_use]
    pub fn doubted(mut self, scenario: &Scenario, tested: &Tested) -> CheckResult {
        let gaps = Gaps::of(scenario, Some(tested));
        let is_open = self.standing == Expectation::Expected || self.verdict == CampaignVerdict::NotExercised;
        let Some(why) = reason_of_gaps(&gaps).filter(|_| is_open) else { return self };
        (self.verdict, self.standing, self.why) = (CampaignVerdict::NotExercised, Expectation::Undecided, why);
        (self.property, self.seed) = (None, gaps.doubts.first().map(|(_, seed)| *seed));
        self
    }

    /// Adds a violation that a further search has found after the campaign, and describes it if it is now the one that
    /// matters most. The counts, the share and `standing` remain those of the campaign, unless leaselab itself has
    /// failed. `expected` is the scenario's expectation.
    pub fn add_violation(&mut self, found: ViolatedProperty, expected: &Expected) {
        self.why += &format!("; a further search found with seed {}: {}", found.seed, found.what);
        if found.is_own_failure() {
            self.standing = Expectation::Unexpected;
        }
        self.violations.push(found);
        let described = described(&self.violations, expected, |found| !expected.names(found.first_property()))
            .expect("there is a violation");
        (self.property, self.seed) = (Some(described.property.clone()), Some(described.seed));
    }
}
