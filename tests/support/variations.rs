//! The variations of the findings as scenarios, each with the result that the finding's conditions demand.
//!
//! `changes.rs` derives a variation from the finding's scenario. Where that does not fit, because a script depends on
//! its times, a *neighbour* of `tests/data/findings/neighbours.toml` gives it another start.

// Each test program uses a part of this module.
#![allow(dead_code)]

#[path = "variations/changes.rs"]
mod changes;
#[path = "variations/neighbours.rs"]
mod neighbours;

use crate::support::{read, root};
use explain::weak_points::Release;
use model::history::Property;
use neighbours::Neighbours;
use reports::findings::{self, Finding, Variation};
use scenarios::{Case, Claim, ProfileName, RunRequest, Scenario};
use toml::Table;

/// A variation that must show its finding does so in one of so many seeds.
pub(crate) const SEEDS_TO_SHOW: u64 = 300;

/// One variation of one finding.
#[derive(Clone, Copy)]
pub(crate) struct Trial {
    pub(crate) finding: &'static Finding,
    pub(crate) variation: Variation,
}

/// Returns the trials of all findings: those of their conditions, and one without each other fault of their scenarios.
pub(crate) fn all() -> Vec<Trial> {
    let mut trials = Vec::new();
    for finding in findings::ALL {
        let mut variations = finding.variations();
        for fault in changes::faults_of(&file_named(finding.scenario)) {
            if !variations.contains(&Variation::Without(fault)) {
                variations.push(Variation::Without(fault));
            }
        }
        trials.extend(variations.into_iter().map(|variation| Trial { finding, variation }));
    }
    trials
}

/// Reads a scenario of the catalogue or of `tests/data/findings`.
pub(crate) fn file_named(name: &str) -> Table {
    let own_file = || read(&root().join(format!("tests/data/findings/{name}.toml")));
    Scenario::named(name).map_or_else(own_file, |scenario| scenario.text).parse().expect(name)
}

/// Returns a line for each neighbour that no trial uses.
pub(crate) fn unused_neighbours() -> Vec<String> {
    Neighbours::get().unused(&all())
}

impl Trial {
    /// Returns the name of the variation in `neighbours.toml`.
    fn key(&self) -> String {
        match self.variation {
            Variation::Setup(setup) if setup.release == Some(Release::Sanlock3) => "sanlock-3".to_owned(),
            Variation::Setup(setup) => {
                let kind = if setup.caw == Some(true) { "caw" } else { "classic" };
                format!("{kind}{}", if setup.timeout == Some(true) { "" } else { "-no-timeout" })
            }
            Variation::Timeouts { io_timeout, .. } => format!("io-timeout-{io_timeout}"),
            Variation::Waiting => "waiting".to_owned(),
            Variation::NotWaiting => "not-waiting".to_owned(),
            Variation::Lvmlockd => "lvmlockd".to_owned(),
            Variation::Without(name) => format!("without-{name}"),
            Variation::Remedy => "remedy".to_owned(),
            other => panic!("no scenario is derived for {other:?}"),
        }
    }

    pub(crate) fn name(&self) -> String {
        format!("{}, {}", self.finding.scenario, self.key())
    }

    pub(crate) fn must_show(&self) -> bool {
        self.finding.is_possible_in(self.variation)
    }

    /// Returns the scenarios that express the variation. It shows the finding if one of them does.
    pub(crate) fn scenarios(&self) -> Vec<Scenario> {
        let profile = match self.variation {
            Variation::Setup(setup) if setup.release == Some(Release::Sanlock3) => Some(ProfileName::Sanlock385),
            Variation::Setup(_) => Some(ProfileName::Sanlock51),
            // A neighbour may need sanlock 5, although the finding does not.
            _ => {
                Scenario::named(self.finding.scenario).filter(Scenario::needs_sanlock_5).map(|_| ProfileName::Sanlock51)
            }
        };
        let starts = Neighbours::get().starts(self);
        let files = starts.into_iter().flat_map(|start| changes::apply(self.variation, start));
        let name = self.name();
        let parse = |file| Scenario::parse("variation", &name, &changes::text_under(profile, file));
        files.map(|file| parse(file).unwrap_or_else(|error| panic!("{error}"))).collect()
    }
}

/// Returns a run that only two owners end, or in a scenario of LVM two writers.
pub(crate) fn case(scenario: &Scenario, seed: u64) -> Case<'_> {
    let property = if scenario.lvm.is_empty() { Property::Exclusion } else { Property::ActiveVolume };
    Case { wanted: Some(property), ..Case::new(scenario, scenario.sanlock_profile(), seed) }
}

/// Returns the first of the runs with two owners or two writers.
pub(crate) fn first_shown(scenarios: &[Scenario], seeds: u64) -> Option<Case<'_>> {
    let mut cases = (0..seeds).flat_map(|seed| scenarios.iter().map(move |scenario| case(scenario, seed)));
    cases.find(|case| match Claim::of(&RunRequest::of(case).verdict().expect("nothing stops the run")) {
        Claim::Holds => false,
        Claim::Violated(_) => true,
        other => panic!("{}, seed {}: {other:?}", case.scenario.file, case.seed),
    })
}
