//! Measures what each failure of a cluster does today and with the remedy, and plans the change.

use super::{Found, OVERTIME, Outcome, RedGate};
use crate::changes::Change;
use crate::search::{Probe, Runs};
use model::history::Property;
use reports::price::{self, Failure, Fate, NewSetting};
use scenarios::language::Missing;
use scenarios::{Case, Experiment, RunKind, RunRequest, Scenario, Toll};
use std::collections::BTreeSet;
use tune::plan::Rollout;

/// So many seeds measure a failure whose gate has ended at a violation.
const SEEDS: u64 = 8;

/// Returns the toll of runs that go on past their limits. `probe` is a run that has failed.
fn toll_past_limits(experiment: &Experiment<'_>, probe: Option<Probe>, gate: &RedGate<'_>) -> Toll {
    let seeds = (gate.seeds)(experiment);
    let longer = experiment.scenario().to_measure_downtime(OVERTIME).unwrap_or_else(|_| experiment.scenario().clone());
    let longer = Experiment::owning(longer, experiment.profile());
    let may_go_on = gate.runner.may_go_on;
    let toll = |case: &Case<'_>| {
        let mut case = case.clone();
        case.wanted = Some(Property::Exclusion);
        Toll::of(&RunRequest::of(&case).go_on(|_| may_go_on()).run().harm)
    };
    let seeds = seeds.start..seeds.end.min(seeds.start.saturating_add(SEEDS));
    let mut all = longer.sample(RunKind::Plain, seeds, gate.runner, |case| Some(toll(&case)));
    if let Some(Probe::OfGate(run)) = probe {
        all.extend(longer.with_case(run, gate.runner, |case, _| toll(case)));
    }
    let has_split_brain = shows_accepted_split_brain(experiment, gate);
    Toll { has_split_brain, ..all.into_iter().fold(Toll::default(), Toll::and) }
}

/// Whether a split brain that the file accepts shows in its stated seed, or in one of the gate.
fn shows_accepted_split_brain(experiment: &Experiment<'_>, gate: &RedGate<'_>) -> bool {
    let may_go_on = gate.runner.may_go_on;
    let witnesses = experiment.scenario().expected(experiment.profile()).witnesses();
    for witness in witnesses.iter().filter(|witness| witness.property.rule().is_split_brain) {
        let violates = |mut case: Case<'_>| {
            case.wanted = Some(witness.property);
            let report = RunRequest::of(&case).go_on(|_| may_go_on()).run();
            Some(report.outcome.verdict.property().and_then(Property::from_id) == Some(witness.property))
        };
        let stated = witness.seed.map(|seed| seed..seed.saturating_add(1));
        for seeds in stated.into_iter().chain([(gate.seeds)(experiment)]) {
            if experiment.sample(RunKind::Plain, seeds, gate.runner, violates).contains(&true) {
                return true;
            }
        }
    }
    false
}

/// Adds the values that a key has anywhere in a table.
fn add_values(table: &toml::Table, key: &str, all: &mut BTreeSet<String>) {
    for (name, value) in table {
        match value {
            toml::Value::Table(inner) => add_values(inner, key, all),
            toml::Value::Array(list) => {
                list.iter().filter_map(toml::Value::as_table).for_each(|inner| add_values(inner, key, all));
            }
            _ if name == key => _ = all.insert(value.as_str().map_or_else(|| value.to_string(), str::to_owned)),
            _ => {}
        }
    }
}

/// Returns the value of a key of `--set` in a scenario. `None`: it states none, and there is no default.
fn value_in(scenario: &Scenario, key: &str) -> Option<String> {
    let mut all = BTreeSet::new();
    match key {
        "io_timeout" => {
            all.extend(scenarios::timeouts::timeouts(scenario).iter().map(|it| it.io_timeout.high.to_string()));
        }
        "lease" => all.extend(scenario.vms.iter().map(|vm| vm.lease.is_some().to_string())),
        "soft" => {
            all.extend((0..scenario.storages.len()).filter_map(|it| Some(scenario.mount(it)?.is_soft.to_string())))
        }
        _ => add_values(&scenario.table().ok()?, key, &mut all),
    }
    if all.is_empty() {
        let default = scenarios::keys().into_iter().find(|it| it.key == key)?.row.missing;
        let (Missing::Is(value) | Missing::Follows(_, value)) = default else { return None };
        all.insert(value.trim_matches('"').to_owned());
    }
    Some(all.into_iter().collect::<Vec<_>>().join(", "))
}

impl Found<'_> {
    /// Adds the table of failures, the settings with today's values, and the rollout.
    pub(super) fn add_price(&mut self, runs: &mut Runs<'_>, gate: &RedGate<'_>) {
        let change = self.change.clone();
        if change.0.is_empty() {
            return;
        }
        // A file that fails under one of its profiles comes first with that one.
        let mut files = self.tested().collect::<Vec<_>>();
        files.sort_by_key(|file| !self.is_unmet(*file));
        for file in files {
            if self.failures.iter().all(|known| known.scenario != self.name(file)) {
                let (today, after) = (self.fate_today(file, runs, gate), self.fate_after(file, runs, gate));
                self.failures.push(Failure::new(self.files[file].scenario, today, after));
            }
        }
        price::sort(&mut self.failures);

        let Some(file) = self.tested().next() else { return };
        let before = runs.original(file).scenario();
        let (settings, guesses) = (change.settings(), scenarios::guess::keys(before));
        self.settings = settings
            .0
            .iter()
            .map(|(key, new)| NewSetting::new(key, value_in(before, key), guesses.contains(&**key), new))
            .collect();
        let orders =
            change.0.iter().map(|item| (&item.settings, format!("{} {}", item.order, item.cost).trim_end().to_owned()));
        let orders = orders.collect::<Vec<_>>();
        let after = runs.experiment(&change, file);
        self.rollout = after.and_then(|after| Rollout::of(before, after.scenario(), self.files[file].profile, &orders));
    }

    fn fate_today(&self, file: usize, runs: &mut Runs<'_>, gate: &RedGate<'_>) -> Fate {
        let probe = self.files[file].probe();
        let failure = probe.and_then(|probe| runs.repeat(&Change::default(), file, probe).err());
        let original = runs.original(file);
        match self.files[file].outcome {
            Outcome::Passed(toll) if !scenarios::origin::lacks_watchdog(original.scenario()) => {
                Fate::of_pass(original.scenario(), toll)
            }
            Outcome::Passed(toll) => Fate::without_watchdog(original.scenario(), toll),
            _ => {
                let violation = failure.and_then(|it| Some((it.property?, it.symptom)));
                Fate::of_failure(original.scenario(), toll_past_limits(original, probe, gate), violation)
            }
        }
    }

    /// `None`: the file cannot have the settings.
    fn fate_after(&self, file: usize, runs: &mut Runs<'_>, gate: &RedGate<'_>) -> Option<Fate> {
        let changed = runs.experiment(&self.change, file)?;
        let Some(unmet) = self.unmet.iter().find(|unmet| unmet.file == file) else {
            let of_gate = runs.last_runs(&self.change, file).map(|(judgement, _)| judgement.toll);
            let toll = of_gate.unwrap_or_else(|| toll_past_limits(&changed, None, gate));
            return Some(Fate::of_pass(changed.scenario(), toll));
        };
        let probe = runs.failure(&self.change, file).and_then(|failure| failure.probe);
        Some(Fate::of_failure(changed.scenario(), toll_past_limits(&changed, probe, gate), unmet.violation))
    }
}
