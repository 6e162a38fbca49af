//! The runs of one file in a sweep. They are those of `simulate --set`, so that each can be reproduced.

use super::{Arguments, Stop, Work, lacks_timeout, words};
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use harness::internal::input::selection::word;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use reports::account::{Harm, harm};
use reports::what_if::sweep::{Badness, Choice, Point, PointRuns, SweptFile};
use reports::what_if::{Column, Comparison, Estimate};
use scenarios::acceptance::Acceptance;
use scenarios::{Experiment, RunId, RunKind, Scenario, Settings, SplitBrainSearch, moments};
use std::cell::OnceCell;
use std::ops::Range;
use tune::scripted;

pub(super) struct FileSweep<'a> {
    /// Its variants are those of the samples.
    pub(super) work: Work<'a>,
    /// The comparison without columns.
    frame: Comparison,
    /// The file under the profile of the runs. What has no effect there says nothing against a choice.
    unchanged: Experiment<'a>,
    /// For each choice: the settings that follow it, and the gate's experiment.
    waits: Vec<Option<Settings>>,
    experiments: Vec<Experiment<'a>>,
    /// For each finished choice: its sample in the order of the seeds, the figures, and the worst run.
    samples: Vec<Vec<Harm>>,
    results: Vec<(Column, Option<RunId>)>,
}

impl<'a> FileSweep<'a> {
    pub(super) fn new(
        arguments: &'a Arguments,
        scenario: &'a Scenario,
        choices: &[Settings],
        names_file: bool,
    ) -> Result<FileSweep<'a>, Misuse> {
        let refusal = |choice: &Settings, why| match names_file {
            true => Misuse::new(format_args!("{} with --sweep {choice}: {why}", scenario.file)),
            false => Misuse::new(format_args!("--sweep {choice}: {why}")),
        };
        let plain = choices.iter().map(|choice| scenario.to_judge_with(choice).map_err(|why| refusal(choice, why)));
        let plain = plain.collect::<Result<Vec<_>, _>>()?;
        let profile = arguments.profile_of(scenario, &plain)?;
        let (mut all, mut waits, mut experiments) = (Vec::new(), Vec::new(), Vec::new());
        for (choice, variant) in choices.iter().zip(&plain) {
            // The wait for the storage follows a swept io_timeout, as in the advice of `tune`, unless the user has set it.
            let wait = scripted::other_wait(variant).filter(|_| arguments.swept().value("io_timeout").is_some());
            let wait = wait.filter(|wait| {
                let keys = wait.0.iter().map(|(key, _)| key.as_str()).chain(["fails_after"]);
                keys.map(|key| choice.value(key)).all(|value| value.is_none())
            });
            let settings = choice.and(&wait.clone().unwrap_or_default());
            experiments.push(Experiment::with(scenario, profile, &settings).map_err(|why| refusal(&settings, why))?);
            all.push(settings);
            waits.push(wait);
        }
        let variants = experiments.iter().map(|experiment| to_sample(experiment.scenario())).collect::<Vec<_>>();
        let draws_moment = variants.iter().any(moves_faults);
        let work = Work {
            arguments,
            scenario,
            choices: all,
            variants,
            profile,
            is_replay: false,
            draws_moment,
            advice: None,
            common_hazards: OnceCell::new(),
        };
        Ok(FileSweep {
            frame: work.empty_comparison(),
            work,
            unchanged: Experiment::with(scenario, profile, &Settings::default()).map_err(Misuse::new)?,
            waits,
            experiments,
            samples: Vec::new(),
            results: Vec::new(),
        })
    }

    /// Runs these seeds with a choice: the next one, or a finished one that gets further seeds.
    pub(super) fn point(&mut self, index: usize, seeds: Range<u64>, progress: &Progress) -> Result<Point, Stop> {
        let Work { arguments, scenario, profile, .. } = self.work;
        let (settings, variant) = (&self.work.choices[index], &self.work.variants[index]);
        progress.set_step(format!("{}: {settings}", scenario.name));
        let on_run = || progress.add(0);
        let (runner, kind) =
            (arguments.runner(&on_run), if moves_faults(variant) { RunKind::Moved } else { RunKind::Plain });
        let mut sample = self.samples.get(index).cloned().unwrap_or_default();
        let new = seeds.start + sample.len() as u64..seeds.end;
        sample.extend(
            Experiment::of(variant, profile).sample(kind, new, runner, |case| harm(case, &interrupt::may_begin)),
        );
        // The gate would keep the resets that the logs of an incident show.
        let gate = scenario.incident.is_none().then(|| self.experiments[index].judge_as_gate(seeds.clone(), runner));
        if interrupt::interrupted() {
            return Err(Stop::Interrupted);
        }
        if let Some(place) = sample.iter().position(|run| run.has_asserted) {
            return Err(Stop::Asserted { seed: seeds.start + place as u64 });
        }

        let column = Column::new(settings.to_string(), &sample, variant, self.unchanged.scenario());
        let column = self.work.with_timeouts(column, variant);
        let runs = PointRuns::new(variant, profile, &sample, gate.as_ref());
        let mut point = Point::new(runs, &column);
        let failure = gate.as_ref().and_then(|gate| gate.failure.as_ref());
        let (worst, property) = match runs.worst() {
            Some(place) => (Some(RunId::new(kind, seeds.start + place as u64)), None),
            None => (failure.map(|it| it.run), failure.and_then(|it| it.property)),
        };
        let wanted = property.map_or(String::new(), |property| format!(" --property {property}"));
        point.again = worst.map(|run| self.command(index, run) + &wanted);
        point.wait = self.waits[index].as_ref().map(Settings::to_string);
        point.failover_seconds = (!lacks_timeout(variant)).then(|| failover(variant));
        point.needs_newer_sanlock = self.frame.needs_newer_sanlock(&column);
        if index == self.samples.len() {
            self.samples.push(sample);
            self.results.push((column, worst));
        } else {
            (self.samples[index], self.results[index]) = (sample, (column, worst));
        }
        Ok(point)
    }

    /// Returns the command that reproduces one run of a choice.
    fn command(&self, index: usize, run: RunId) -> String {
        let Work { arguments, scenario, profile, .. } = self.work;
        let (experiment, file, seed) = (&self.experiments[index], word(scenario), run.seed);
        // `simulate` would keep the resets that the logs of an incident show.
        if scenario.incident.is_some() {
            let (swept, others) = self.work.choices[index].0.split_at(arguments.sweep.len());
            let mut options = swept
                .iter()
                .map(|(key, value)| format!(" --sweep {}", quoted(&format!("{key}={value}"))))
                .collect::<Vec<_>>();
            options.extend(
                (!others.is_empty()).then(|| format!(" --set {}", quoted(&Settings(others.to_vec()).to_string()))),
            );
            return format!("leaselab what-if {file}{} --profile {profile} --seeds {seed}..={seed}", options.concat());
        }
        let fixes = experiment.accepted_bugs().into_iter().filter(|_| run.kind == RunKind::Fixed);
        let (fixes, settings) =
            (fixes.flat_map(|bug| [" --with ", bug]).collect::<String>(), experiment.settings_of(run));
        format!(
            "leaselab simulate {file} --set {}{fixes} --profile {profile} --seed {seed}",
            quoted(&settings.to_string())
        )
    }

    /// Returns what the file adds to the finished `choices`, among whose points it has the index `own`.
    pub(super) fn summary(&self, choices: &[Choice], own: usize) -> SweptFile {
        let Work { arguments, scenario, profile, .. } = self.work;
        let good = self.results.iter().zip(choices).filter(|(_, choice)| choice.is_good());
        let columns = good.map(|((column, _), _)| column.clone()).collect::<Vec<_>>();
        let has_good_value = !columns.is_empty();
        let mut file = SweptFile::new(scenario, &Comparison { columns, ..self.frame.clone() });
        file.title = arguments.title_of(scenario);
        let split = choices.iter().position(|choice| choice.points[own].badness == Some(Badness::SplitBrain));
        let acceptance = Acceptance::of(scenario, profile);
        (file.has_split_brains, file.known_bugs) =
            (split.is_some() || acceptance.names_split_brain(), acceptance.bugs());
        if let Some(index) = split.filter(|_| has_good_value && file.known_bugs.is_empty() && profile.is_sanlock())
            && let Some(run) = self.results[index].1
            && let Ok(variant) = scenario.to_judge_with(&self.experiments[index].settings_of(run))
        {
            let search = SplitBrainSearch::new(profile, arguments.jobs.number(), &interrupt::may_begin);
            file.known_bugs = search.cause_in(&variant, run.seed).unwrap_or_default();
        }
        file
    }

    pub(super) fn faults(&self) -> Vec<String> {
        words::faults(&self.work, &self.samples)
    }
}

/// Returns the scenario whose runs give the figures.
fn to_sample(gated: &Scenario) -> Scenario {
    let mut variant = gated.clone();
    // The recovery phase repairs faults early, and keeps a host down.
    variant.run.heal = false;
    // A run that will keep its limit on time ends without waiting for the restart.
    if variant.incident.is_some()
        || moments::has_limits(&variant) && !variant.limits_harm() && !variant.has_random_faults()
    {
        scripted::make_comparable(std::slice::from_mut(&mut variant));
    }
    variant
}

fn moves_faults(variant: &Scenario) -> bool {
    moments::has_fixed_moment(variant) && moments::why_only_one(variant).is_none()
}

fn failover(variant: &Scenario) -> Estimate {
    let [low, value, high] = [0.025, 0.5, 0.975].map(|share| scripted::slowest(variant).next_owner(share));
    Estimate { value, low, high: Some(high), is_lower_bound: false }
}
