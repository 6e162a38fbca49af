//! Tells a user for whom `hardened` holds in a world whether the releases of sanlock do, too.

use super::search::{CheckerChoice, SearchOptions, Subject, search};
use crate::misuse::Misuse;
use crate::selection::{is_own, word};
use model::checker::search::Order;
use model::history::Property;
use reports::account::rule;
use reports::results::CampaignVerdict;
use scenarios::{CheckPlan, Expected, ProfileName};
use text::number::grouped;

/// How many states are searched under a release for which the catalogue states no result.
const STATES: u64 = 50_000;

/// Returns a sentence for each release that breaks a rule in the subject's world, or that was not decided. Without
/// `may_search`, only the results that the catalogue states count.
pub(super) fn sentences(
    subject: &Subject<'_>,
    options: &SearchOptions,
    may_search: bool,
) -> Result<Vec<String>, Misuse> {
    let Subject { scenario, only, .. } = *subject;
    let mut sentences = Vec::new();
    for profile in [ProfileName::Sanlock385, ProfileName::Sanlock51] {
        let release = profile.release().unwrap_or_default();
        let option = only.map(|property| format!(" --property {property}")).unwrap_or_default();
        let command = format!("leaselab check {} --profile {profile}{option}", word(scenario));
        let is_stated = !is_own(scenario) && only.is_none() && scenario.profiles().any(|stated| stated == profile);
        let broken = if is_stated {
            match scenario.expected(profile) {
                expected @ Expected::Violated(_) => expected.witnesses().first().map(|witness| witness.property),
                _ => None,
            }
        } else if may_search && scenario.can_run_under(profile) {
            let plan = CheckPlan { states: Some(STATES), ..subject.plan.clone() };
            let options = SearchOptions {
                threads: 1,
                order: Order::BreadthFirst,
                checker: CheckerChoice::Own,
                stuck: false,
                as_written: false,
                ..options.clone()
            };
            let judged = search(&Subject { plan: &plan, profile, ..*subject }, &options)?.judged;
            if judged.verdict == CampaignVerdict::Undecided {
                let states = grouped(STATES);
                sentences.push(format!("sanlock {release} is not decided within {states} states: {command}"));
            }
            judged.property.as_deref().and_then(Property::from_id)
        } else {
            None
        };
        if let Some(property) = broken {
            sentences.push(format!("sanlock {release} breaks a rule here ({}): {command}", rule(property).short));
        }
    }
    Ok(sentences)
}
