//! Says what a user's `[expect]` has let pass, and where that could hide a new failure.

use lease_core::printable::quoted;
use scenarios::acceptance::{Acceptance, Causes};
use scenarios::origin::is_own;
use scenarios::{ProfileName, Scenario, Tested};
use text::number::{counted, grouped};

/// Returns a sentence with the number of runs that had an accepted failure, as so many `hard_cases` had.
pub fn count(tested: &Tested, hard_cases: u64) -> String {
    let accepted = tested.accepted.clone().unwrap_or_default();
    let split_brains = match accepted.split_brains {
        0 => String::new(),
        runs => format!(", and {} of the runs had a split brain", grouped(runs)),
    };
    let hard = if hard_cases > 0 { format!(" and {}", counted(hard_cases, "hard case")) } else { String::new() };
    format!(
        "{} of {}{hard} had an accepted failure{split_brains}.",
        grouped(accepted.runs),
        counted(tested.runs(), "run")
    )
}

pub fn warnings(scenario: &Scenario, profile: ProfileName, tested: &Tested) -> Vec<String> {
    let (acceptance, mut warnings) = (Acceptance::of(scenario, profile), Vec::new());
    if !is_own(scenario) {
        return warnings;
    }
    let (record, command) = (acceptance.record, format!("leaselab expect {}", quoted(&scenario.file)));
    if let Some((seed, property)) = tested.accepted.as_ref().and_then(|accepted| accepted.unnamed.as_ref()) {
        warnings.push(format!(
            "Warning: under {profile}, seed {seed} has a split brain ({property}) that [expect] does not list. It follows \
             a listed failure, and passes only because [run] names no profile."
        ));
    }
    let by_invariant = match record.causes {
        _ if !acceptance.names_split_brain() => None,
        _ if scenario.external.is_some() => Some("leaselab cannot fix the bugs of a real build.".to_owned()),
        None if profile.is_sanlock() => Some(format!("To record their causes: {command}")),
        None | Some(Causes::Any) => Some("No known bug explains all of them.".to_owned()),
        Some(_) => None,
    };
    warnings.extend(by_invariant.map(|reason| {
        format!("Under {profile}, any split brain of a listed invariant passes, even one with a new cause. {reason}")
    }));
    if let Some(harm) = record.harm.filter(|_| record.causes.is_none()) {
        warnings.push(format!(
            "Under {profile}, I-UP accepts this harm: {}. Unless [expect] lists it, it is whatever the seed currently \
             causes. To record it as the limit: {command}",
            harm.words().join(", ")
        ));
    }
    warnings
}
