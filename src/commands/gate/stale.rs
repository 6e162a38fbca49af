//! Describes the verdicts that depend on certain seeds. Any change of timing leads a seed another way, so these accuse
//! the engine of nothing.

use crate::harness::gate::checked::GateCheck;
use crate::harness::origin::is_own;
use crate::selection::word;
use lease_core::printable::shown;
use reports::account::rule;
use reports::results::{CampaignVerdict, WitnessAdvice};
use scenarios::SEARCHED;
use std::collections::BTreeSet;
use text::number::counted;

/// How many seeds a renewal searches. With only those that the gate has searched in vain, it would drop the violation
/// from the file.
const RENEWAL_SEEDS: u64 = 10 * SEARCHED.end;
/// How many scenarios the command of a green gate names. For more, it renews the whole catalogue.
const NAMED_MAX: usize = 4;

impl GateCheck<'_> {
    /// Returns the word for a witness. Users know it only as a seed in their file.
    pub(super) fn stale_noun(&self) -> &'static str {
        if is_own(self.scenario) { "stale seed" } else { "stale witness" }
    }
}

/// Returns the headline of a gate whose `wrong` verdicts are all stale. `None` for any other gate.
pub(super) fn headline(wrong: &[&GateCheck<'_>]) -> Option<String> {
    let noun = wrong.first().filter(|_| wrong.iter().all(|check| check.is_stale()))?.stale_noun();
    Some(format!("a {noun} in {}, and no new violation", counted(wrong.len() as u64, "verdict")))
}

/// Describes a wrong verdict that is stale. `None` for any other verdict.
pub(super) fn failure(check: &GateCheck<'_>) -> Option<String> {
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
        "{} ({}) has a {}: its file expects {}, \
         which neither that run nor the first {} show. A change of timing does that to a rare problem.\n",
        shown(&check.scenario.name),
        check.profile,
        check.stale_noun(),
        lost.join(" and "),
        SEARCHED.end
    ))
}

/// Returns the command that renews all stale ones of the `wrong` verdicts. Empty: there are none.
pub(super) fn renewal(wrong: &[&GateCheck<'_>]) -> String {
    let words = words(wrong.iter().copied()).join(" ");
    if words.is_empty() {
        return words;
    }
    format!(
        "This command writes new runs for the known problems into the files. If it removes a problem, then that is \
         fixed, or no longer noticed:\n  leaselab expect {words} --seeds 0..{RENEWAL_SEEDS}\n"
    )
}

/// Says, for a green gate, that other seeds have stood in for stale witnesses. Empty: none is stale.
pub(super) fn replaced(checked: &[GateCheck<'_>]) -> String {
    let words = words(checked.iter());
    if words.is_empty() {
        return String::new();
    }
    let is_short = words.len() <= NAMED_MAX || checked.iter().any(|check| is_own(check.scenario));
    format!(
        "In {}, a known problem now shows in another run than the file names. To update that:\n  leaselab expect {}\n",
        counted(words.len() as u64, "scenario"),
        if is_short { words.join(" ") } else { crate::answers::CATALOGUE.to_owned() }
    )
}

/// Says how to renew the pinned seeds of a scenario in which a fault or an event has not happened. Empty for any other
/// verdict.
pub(super) fn pinned(check: &GateCheck<'_>) -> String {
    if check.judged.verdict != CampaignVerdict::NotExercised || check.scenario.pinned.is_empty() {
        return String::new();
    }
    format!(
        "The runs listed under `pinned` may no longer get that far. To see whether other runs do:\n  \
         leaselab simulate {} --profile {} --seeds 0..{RENEWAL_SEEDS}\n",
        check.invocation.words(check.scenario),
        check.profile
    )
}

fn words<'a>(checked: impl Iterator<Item = &'a GateCheck<'a>>) -> Vec<String> {
    let stale = checked.filter(|check| check.is_stale()).map(|check| word(check.scenario));
    stale.collect::<BTreeSet<_>>().into_iter().collect()
}
