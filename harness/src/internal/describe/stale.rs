//! Describes the verdicts that depend on certain seeds. Any change of timing leads a seed another way, so these accuse
//! the engine of nothing.

use crate::internal::gate::checked::GateCheck;
use crate::internal::input::selection::word;
use crate::internal::renewal::SEEDS;
use lease_core::printable::shown;
use reports::account::rule;
use reports::results::{CampaignVerdict, WitnessAdvice};
use scenarios::conversations::Different;
use scenarios::origin::is_own;
use scenarios::{ProfileName, SEARCHED};
use std::collections::BTreeSet;
use text::number::counted;

/// Renews the catalogue, and every other baseline of leaselab itself.
const RENEW: &str = "If the change to leaselab is intended, renew its baselines in the clone:\n  .ci/renew\n";

impl GateCheck<'_> {
    /// Returns the word for a witness. Users know it only as a seed in their file.
    pub(crate) fn stale_noun(&self) -> &'static str {
        if is_own(self.scenario) { "stale seed" } else { "stale witness" }
    }
}

/// Returns the headline of a gate whose `wrong` verdicts are all stale. `None` for any other gate.
pub fn headline(wrong: &[&GateCheck<'_>]) -> Option<String> {
    let noun = wrong.first().filter(|_| wrong.iter().all(|check| check.is_stale()))?.stale_noun();
    Some(format!("a {noun} in {}, and no new violation", counted(wrong.len() as u64, "verdict")))
}

/// Describes a wrong verdict that is stale. `None` for any other verdict.
pub fn failure(check: &GateCheck<'_>) -> Option<String> {
    let Some(WitnessAdvice::Stale(stale)) = check.judged.advice.as_ref().filter(|_| check.is_stale()) else {
        return None;
    };
    let mut lost = Vec::new();
    for witness in stale {
        if check.judged.violations.iter().all(|found| found.property != witness.property.id()) {
            let (property, seed) = (witness.property, witness.seed.unwrap_or_default());
            lost.push(format!("{property} with seed {seed} (\"{}\")", rule(property).can));
        }
    }
    Some(format!(
        "{} ({}) has a {}: its file expects {}, which neither that run nor the first {} show. A timing change can \
         move a rare violation to other seeds.\n",
        shown(&check.scenario.name),
        check.profile,
        check.stale_noun(),
        lost.join(" and "),
        SEARCHED.end
    ))
}

/// Returns the command that renews the user's files among the `wrong` verdicts. Empty: there are none.
pub fn renewal(wrong: &[&GateCheck<'_>]) -> String {
    let words = words(wrong.iter().copied()).join(" ");
    if words.is_empty() {
        return words;
    }
    format!(
        "This command writes new seeds for the expected violations into the files. If it removes a violation, that \
         violation no longer occurs, or is no longer detected:\n  leaselab expect {words} --seeds {SEEDS:?}\n"
    )
}

/// Returns the command that renews leaselab's own baselines. Empty if none is stale, or if a renewal would be refused.
pub fn of_catalogue(checked: &[GateCheck<'_>], different: &[Different]) -> &'static str {
    let is_stale = |check: &GateCheck<'_>| (check.is_stale() || check.has_stale_count()) && !is_own(check.scenario);
    let has_failure =
        checked.iter().any(GateCheck::ends_fast_gate) || different.iter().any(|it| it.profile != ProfileName::Hardened);
    if !has_failure && (checked.iter().any(is_stale) || !different.is_empty()) { RENEW } else { "" }
}

/// Says, for a green gate, that other seeds have stood in for stale witnesses. Empty: none is stale.
pub fn replaced(checked: &[GateCheck<'_>]) -> String {
    let found = || checked.iter().filter(|check| check.is_stale() && check.lost_violations().is_empty());
    let stale = found().map(|check| &check.scenario.file).collect::<BTreeSet<_>>();
    if stale.is_empty() {
        return String::new();
    }
    let (count, words) = (counted(stale.len() as u64, "scenario"), words(found()).join(" "));
    let own = if words.is_empty() { words } else { format!(" To update that:\n  leaselab expect {words} --renew") };
    format!(
        "In {count}, an expected violation now needs a different seed from the one in the file.{own}\n{}",
        of_catalogue(checked, &[])
    )
}

/// Says how to renew the pinned seeds of a scenario in which a fault or an event has not happened. Empty for any other
/// verdict.
pub fn pinned(check: &GateCheck<'_>) -> String {
    if check.judged.verdict != CampaignVerdict::NotExercised || check.scenario.pinned.is_empty() {
        return String::new();
    }
    format!(
        "The runs listed under `pinned` may no longer get that far. To see whether other runs do:\n  \
         leaselab simulate {} --profile {} --seeds {SEEDS:?}\n",
        check.invocation.words(check.scenario),
        check.profile
    )
}

fn words<'a>(checked: impl Iterator<Item = &'a GateCheck<'a>>) -> Vec<String> {
    let stale = checked.filter(|check| check.is_stale() && is_own(check.scenario)).map(|check| word(check.scenario));
    stale.collect::<BTreeSet<_>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `.ci/run` searches the output of the gate for this command.
    #[test]
    fn a_renewal_is_advised_for_the_replies_of_hardened_alone() {
        let under = |profile| {
            let [place, title, command, expected, found] = Default::default();
            Different { place, title, command, profile, expected, found }
        };
        assert!(of_catalogue(&[], &[under(ProfileName::Hardened)]).contains(".ci/renew"));
        assert_eq!(of_catalogue(&[], &ProfileName::ENGINES.map(under)), "");
        assert_eq!(of_catalogue(&[], &[]), "");
    }
}
