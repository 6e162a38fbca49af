//! Words the flaws that the search has blamed, as a cause and as remedies.

use super::{Cause, Culprit, Proof, Remedies, Remedy};
use crate::cause;
use reports::account::{Account, Rule};
use reports::weak_points::{self, WeakPoint};
use scenarios::Trace;
use scenarios::cause::{Blame, Flaw, Runs};

/// `None`: the software was not shown to be at fault.
pub(super) fn remedies(blame: &Blame, head: &Trace, account: &Account, rule: &Rule) -> Option<Remedies> {
    let counts = blame.proof?;
    let proof = Proof { counted: rule.short, without: counts.without, with: counts.with };
    let fork = if let Runs::From(at) = counts.runs { Some(account.clock.time(at)) } else { None };
    if let Some(mutant) = head.mutant.filter(|_| blame.flaws.contains(&Flaw::Mutant)) {
        let text =
            format!("The simulated sanlock was given the deliberate bug {}: {}.", mutant.name(), mutant.change());
        let remedy = format!("Run the scenario without the bug {}.", mutant.name());
        let helpful = vec![Remedy::tested("Remove the bug", remedy, proof)];
        return Some(Remedies { cause: Some(Cause::new(Culprit::Mutant, text)), helpful, fork, ..Remedies::default() });
    }
    let is_proved = !blame.flaws.is_empty();
    let named = if is_proved { &blame.flaws } else { &blame.sufficient };
    let mut weak_points: Vec<_> =
        weak_points::all().filter(|point| named.contains(&Flaw::Behaviour(point.behaviour))).collect();
    weak_points.sort_by_key(|point| point.scenario != head.scenario.name);
    let fixes = weak_points.iter().map(WeakPoint::fix_within_sentence).collect::<Vec<_>>();
    let text = match &fixes[..] {
        [] => "Some or all of the bugs in `leaselab list known-bugs` must be fixed.".to_owned(),
        _ if is_proved => format!("The code must {}.", fixes.join("; or ")),
        _ => format!(
            "The code must {}. leaselab has tested that together with all its other fixes.",
            fixes.join("; and ")
        ),
    };
    let program = weak_points.first().map_or("sanlock", WeakPoint::program);
    let fix = Remedy::tested(&format!("The fix for {program}"), text, proof);
    // With LVM, the advice comes from the steps, and has LVM's commands.
    let precaution = precaution(&weak_points, is_proved).filter(|_| head.scenario.lvm.is_empty());
    Some(Remedies {
        cause: is_proved.then(|| cause::of(&weak_points, &head.case(), &account.finding.hosts)),
        helpful: precaution.into_iter().chain([fix.clone()]).collect(),
        fix: Some(fix),
        weak_points,
        fork,
        ..Remedies::default()
    })
}

/// Returns how an operator avoids these weak points. That is untested.
fn precaution(points: &[WeakPoint], is_one_enough: bool) -> Option<Remedy> {
    let mut sentences = Vec::new();
    for point in points {
        if !point.advice.is_empty() && !sentences.contains(&point.advice) {
            sentences.push(point.advice);
        }
    }
    sentences.first()?;
    if !is_one_enough && points.iter().any(|point| point.advice.is_empty()) {
        sentences.push("That does not cover all of these bugs; sanlock needs a fix.");
    }
    Some(Remedy::new("Avoid triggering the bug", sentences.join(" "), None))
}
