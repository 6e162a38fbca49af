//! Runs the variants of the catalogue in a gate.
//!
//! A variant need not reach each event and fault of its scenario, so only a violation is a verdict.

use super::guided::Searched;
use super::options::GateOptions;
use super::plan::Depth;
use crate::internal::campaigns::{CampaignOptions, GrowingCampaign, Seeds, Subject};
use crate::internal::supervisor::Supervisor;
use scenarios::{ProfileName, Scenario, map_in_parallel};

/// Runs the seeds that a gate of this depth has for each variant.
pub fn run<'a>(variants: &'a [Scenario], depth: Depth, gate: GateOptions, supervisor: &dyn Supervisor) -> Searched<'a> {
    let profile = ProfileName::Hardened;
    let campaign = |scenario: &'a Scenario| {
        // A variant has few seeds, so it uses one thread, and the variants run side by side.
        let options = CampaignOptions { jobs: 1, together: true, ..gate.campaign(Seeds::Usual(0..0), profile) };
        let subject = Subject { scenario, profile };
        let mut campaign = GrowingCampaign::new(subject, options);
        campaign.grow_to(1, supervisor);
        campaign.grow_to(depth.variant_seeds(subject, campaign.mean_actions()), supervisor);
        (subject, campaign.result(supervisor))
    };
    let mut searched = Searched::default();
    for (subject, judged) in map_in_parallel(variants.iter(), gate.jobs, &|| supervisor.may_begin(), campaign) {
        searched.add(subject, judged);
    }
    searched
}
