//! Tests the changes of settings on a run, and on other seeds as its control.

use super::changes;
use super::measures::Measure;
use super::{Proof, Remedies, Remedy};
use model::harm::Killer;
use model::history::{Property, Symptom, Violation};
use reports::account::{Account, rule};
use scenarios::cause::{Changed, Effort, FlawSearch, Leaving, SURE, Series, seeds};
use scenarios::{RunReport, Trace};

/// Finds a setting with which this seed keeps the rule, and other seeds do beyond chance.
pub(super) fn find(
    (head, account, violation): (&Trace, &Account, &Violation),
    search: &mut FlawSearch<'_>,
    effort: Effort<'_>,
) -> Option<Remedies> {
    let changes = changes::of_settings(head, account, violation.property);
    changes.first()?;
    let unchanged = Changed::by_fixing(&[], head);
    let original = effort.allowance().report(&unchanged.case(head))?;
    let measured = |changed: Changed, measure: Measure| {
        Series::new(head.seed, effort, move |seed, allowance| {
            measure.has_harm(changed.case_of_seed(seed, head), allowance)
        })
    };
    let mut forerunner = forerunner(head, violation, &original).map(|(it, words)| (it, words, measured(unchanged, it)));
    let proof = |counted, without: &mut Series<'_>, mut with: Series<'_>| {
        let is_better = with.is_better_than(without, SURE, Leaving::AQuarter);
        let [without, with] = is_better.then(|| without.count_beside(&mut with, search.counted_seeds))?;
        Some(Proof { counted, without, with })
    };
    changes.into_iter().find_map(|change| {
        let (changed, short) = (change.changed, rule(violation.property).short);
        let report = effort.allowance().report(&changed.case(head))?;
        is_cure(&report, &original, changed.scenario.limits_harm()).then_some(())?;
        let proof = proof(short, &mut search.unchanged, seeds(changed.clone(), head, effort)).or_else(|| {
            let (measure, words, without) = forerunner.as_mut()?;
            let mut with = measured(changed, *measure);
            with.count(1).is_never().then(|| proof(words, without, with))?
        })?;
        let helpful = vec![Remedy::tested(change.title, change.text, proof)];
        Some(Remedies { cause: Some(change.cause), helpful, ..Remedies::default() })
    })
}

/// Returns a lesser harm on the way to a violation, with its name. It can be common although the violation is rare.
fn forerunner(head: &Trace, violation: &Violation, run: &RunReport) -> Option<(Measure, &'static str)> {
    if violation.property == Property::Up && run.harm.kills.first().is_some_and(|kill| kill.by == Killer::Agent) {
        return Some((Measure::IoError, "I/O error in a VM"));
    }
    let limit =
        head.scenario.forbidden().downtime_micros_max.filter(|_| violation.symptom == Symptom::ForbiddenDowntime)?;
    Some((Measure::Downtime(limit / 3 * 2), "down for over two thirds of the limit"))
}

/// Whether a run with another setting keeps the rule that the `original` broke, and not just because it has missed the
/// fault, has ended too early, or has a split brain instead.
fn is_cure(report: &RunReport, original: &RunReport, limits_harm: bool) -> bool {
    let is_tested = report.unused.len() <= original.unused.len()
        && (report.has_hit_holder || !original.has_hit_holder)
        && (report.on_its_way.is_empty() || !limits_harm);
    let rank = |report: &RunReport| report.worst_violation().map_or(u8::MAX, |property| property.rule().rank);
    let is_worse = rank(report) < rank(original) && rank(report) <= Property::Volume.rule().rank;
    report.outcome.verdict.holds() && is_tested && !is_worse
}
