//! Finds out whether the releases of sanlock hold in a world in which `hardened` does.

use super::search::{CheckerChoice, SearchOptions, Subject, search};
use crate::harness::origin::is_own;
use crate::harness::supervisor::Supervisor;
use crate::misuse::Misuse;
use crate::selection::word;
use model::checker::search::Order;
use model::history::Property;
use reports::proof::OtherRelease;
use reports::results::{CampaignVerdict, CheckResult};
use scenarios::{CheckPlan, ProfileName};

/// Returns each release that breaks a rule in the subject's world, or that was not decided. Without `may_search`, only
/// the results that the catalogue states count.
pub(crate) fn not_proved(
    subject: &Subject<'_>,
    options: &SearchOptions,
    supervisor: &dyn Supervisor,
    may_search: bool,
) -> Result<Vec<OtherRelease>, Misuse> {
    let Subject { scenario, only, .. } = *subject;
    let option = only.map(|property| format!(" --property {property}")).unwrap_or_default();
    let mut releases = Vec::new();
    for profile in [ProfileName::Sanlock385, ProfileName::Sanlock51] {
        let command = format!("leaselab check {} --profile {profile}{option}", word(scenario));
        let is_stated = !is_own(scenario) && only.is_none() && scenario.profiles().any(|stated| stated == profile);
        if is_stated {
            if let Some(witness) = scenario.expected(profile).witnesses().first() {
                releases.push(OtherRelease::new(profile, Some(witness.property), command));
            }
        } else if may_search && scenario.can_run_under(profile) {
            let judged = search_nearest(&Subject { profile, ..*subject }, options, supervisor)?;
            let broken = judged.property.as_deref().and_then(Property::from_id);
            if broken.is_some() || judged.verdict == CampaignVerdict::Undecided {
                releases.push(OtherRelease::new(profile, broken, command));
            }
        }
    }
    Ok(releases)
}

/// Searches the nearest [`OtherRelease::STATES`] states of a world.
fn search_nearest(
    subject: &Subject<'_>,
    options: &SearchOptions,
    supervisor: &dyn Supervisor,
) -> Result<CheckResult, Misuse> {
    let plan = CheckPlan { states: Some(OtherRelease::STATES), ..subject.plan.clone() };
    let options = SearchOptions {
        threads: 1,
        order: Order::BreadthFirst,
        checker: CheckerChoice::Own,
        stuck: false,
        as_written: false,
        ..options.clone()
    };
    Ok(search(&Subject { plan: &plan, ..*subject }, &options, supervisor)?.judged)
}
