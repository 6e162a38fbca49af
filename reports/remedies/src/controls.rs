//! Tells a cause from chance, by the same seeds with and without a change.

use crate::measures::Measure;
use crate::{Count, Proof};
use model::harm::Killer;
use model::history::{Property, Symptom, Violation};
use reports::account::rule;
use scenarios::cause::{Changed, Effort, FlawSearch, Leaving, SURE, Series, seeds};
use scenarios::{RunReport, Trace};

pub(crate) struct Controls<'a> {
    head: &'a Trace,
    effort: Effort<'a>,
    counted: &'static str,
    /// See [`forerunner`]. The series has the runs without a change.
    forerunner: Option<(Measure, &'static str, Series<'a>)>,
}

impl<'a> Controls<'a> {
    pub(crate) fn new(
        head: &'a Trace,
        violation: &Violation,
        original: &RunReport,
        effort: Effort<'a>,
    ) -> Controls<'a> {
        let unchanged = |measure| measured(Changed::by_fixing(&[], head), measure, head, effort);
        let forerunner = forerunner(head, violation, original).map(|(it, words)| (it, words, unchanged(it)));
        Controls { head, effort, counted: rule(violation.property).short, forerunner }
    }

    /// `None`: the change is not better beyond chance.
    pub(crate) fn proof(&mut self, changed: &Changed, search: &mut FlawSearch<'_>) -> Option<Proof> {
        let (Controls { head, effort, counted, .. }, counted_seeds) = (&*self, search.counted_seeds);
        let (head, effort) = (*head, *effort);
        let proof = |counted, without: &mut Series<'_>, mut with: Series<'_>| {
            let is_better = with.is_better_than(without, SURE, Leaving::AQuarter);
            let [without, with]: [Count; 2] = is_better.then(|| without.count_beside(&mut with, counted_seeds))?;
            Some(Proof { counted, without, with })
        };
        proof(*counted, &mut search.unchanged, seeds(changed.clone(), head, effort)).or_else(|| {
            let (measure, words, without) = self.forerunner.as_mut()?;
            let mut with = measured(changed.clone(), *measure, head, effort);
            with.count(1).is_never().then(|| proof(words, without, with))?
        })
    }
}

fn measured<'a>(changed: Changed, measure: Measure, head: &'a Trace, effort: Effort<'a>) -> Series<'a> {
    Series::new(head.seed, effort, move |seed, allowance| measure.has_harm(changed.case_of_seed(seed, head), allowance))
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
