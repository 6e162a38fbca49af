//! Finds out whether the releases of sanlock hold in a world in which `hardened` does.

use super::FileSubject;
use super::search::{CheckerChoice, SearchOptions, search};
use crate::internal::invocation::Invocation;
use crate::internal::misuse::Misuse;
use crate::internal::supervisor::Supervisor;
use model::checker::search::Order;
use model::history::Property;
use reports::proof::OtherRelease;
use reports::results::{CampaignVerdict, CheckResult};
use scenarios::origin::is_own;
use scenarios::{CheckPlan, ProfileName};

/// Returns each release that breaks a rule in the subject's world, or that was not decided. Without `may_search`, only
/// the results that the catalogue states count.
pub fn not_proved(
    subject: &FileSubject<'_>,
    invocation: &Invocation,
    options: &SearchOptions,
    supervisor: &dyn Supervisor,
    may_search: bool,
) -> Result<Vec<OtherRelease>, Misuse> {
    let FileSubject { scenario, only, .. } = *subject;
    let option = only.map(|property| format!(" --property {property}")).unwrap_or_default();
    let mut releases = Vec::new();
    if scenario.check.is_none() && !subject.derived()?.uses_leases() {
        return Ok(releases);
    }
    for profile in [ProfileName::Sanlock385, ProfileName::Sanlock51] {
        let command = format!("leaselab check {} --profile {profile}{option}", invocation.words(scenario));
        let is_stated = scenario.check.is_some()
            && !is_own(scenario)
            && only.is_none()
            && scenario.profiles().any(|stated| stated == profile);
        if is_stated {
            if let Some(witness) = scenario.expected(profile).witnesses().first() {
                releases.push(OtherRelease::new(profile, Some(witness.property), command));
            }
        } else if may_search && scenario.can_run_under(profile) {
            // Of the derived worlds only one is searched, which need not have the wanted rule.
            let is_derived = scenario.check.is_none();
            let judged = search_nearest(
                &FileSubject { profile, only: only.filter(|_| !is_derived), ..*subject },
                options,
                supervisor,
            )?;
            let broken = judged
                .property
                .as_deref()
                .and_then(Property::from_id)
                .filter(|rule| only.is_none_or(|only| only == *rule));
            if broken.is_some() || is_derived || judged.verdict == CampaignVerdict::Undecided {
                releases.push(OtherRelease::new(profile, broken, command));
            }
        }
    }
    Ok(releases)
}

/// Searches the nearest [`OtherRelease::STATES`] states of a world.
fn search_nearest(
    subject: &FileSubject<'_>,
    options: &SearchOptions,
    supervisor: &dyn Supervisor,
) -> Result<CheckResult, Misuse> {
    let (world, plan) = subject.main_world()?;
    let plan = CheckPlan { states: Some(OtherRelease::STATES), ..plan };
    let options = SearchOptions {
        threads: 1,
        order: Order::BreadthFirst,
        checker: CheckerChoice::Own,
        stuck: false,
        as_written: false,
        ..options.clone()
    };
    Ok(search(&subject.in_world(&world, &plan), &options, supervisor)?.judged)
}
