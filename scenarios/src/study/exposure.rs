//! Sums up which faults and events some runs of one scenario have had.

use crate::study::judge::Gaps;
use crate::study::tested::{Tested, event_name};
use scenario_file::faults::Fault;
use scenario_file::scenario::{Scenario, ScriptedEvent};
use scenario_run::report::RunReport;
use std::collections::BTreeSet;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Exposure {
    pub tested: Tested,
    enabled: BTreeSet<&'static str>,
    fired: BTreeSet<&'static str>,
    /// The indices of the events that have happened.
    happened: BTreeSet<usize>,
}

impl Exposure {
    pub fn add(&mut self, scenario: &Scenario, report: &RunReport) {
        let (outcome, id) = (&report.outcome, |(fault, is_on): (Fault, bool)| is_on.then_some(fault.id()));
        self.tested.add(scenario, report);
        self.enabled.extend(outcome.enabled.iter().filter_map(id));
        self.fired.extend(outcome.fired.iter().filter_map(|(fault, times)| id((fault, times > 0))));
        self.happened.extend((0..outcome.happened.len()).filter(|index| outcome.happened[*index]));
    }

    pub(super) fn merge(&mut self, later: Exposure) {
        self.tested.merge(&later.tested);
        self.enabled.extend(later.enabled);
        self.fired.extend(later.fired);
        self.happened.extend(later.happened);
    }

    pub fn missing_events<'a>(&self, scenario: &'a Scenario) -> impl Iterator<Item = &'a ScriptedEvent> {
        scenario.script.iter().enumerate().filter(|(index, _)| !self.happened.contains(index)).map(|(_, event)| event)
    }

    pub fn gaps(&self, scenario: &Scenario) -> Gaps {
        let mut gaps = Gaps::of(scenario, Some(&self.tested));
        gaps.never_happened.extend(self.enabled.difference(&self.fired).map(|fault| (*fault).to_owned()));
        gaps.never_happened.extend(self.missing_events(scenario).map(event_name));
        gaps
    }
}
