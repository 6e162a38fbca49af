//! `what-if --sweep`: makes the runs of each value. They are those of `simulate --set`, so that one can be repeated.

use super::values::Values;
use super::{Arguments, Stop, Work, lacks_timeout, present, with_outage, words};
use crate::destination::{Content, Destination};
use crate::interrupt;
use crate::misuse::Misuse;
use crate::progress::Progress;
use crate::screen::Screen;
use crate::selection::{command_line, word};
use lease_core::printable::quoted;
use reports::account::{Harm, harm};
use reports::what_if::sweep::{Point, Sweep};
use reports::what_if::{Column, Estimate};
use scenarios::{Case, Scenario, Settings, moments, with_outage_delay};
use std::ops::Range;
use tune::scripted;

/// A good value beside a bad one gets so many times the runs, because harm begins as a rare event.
const AT_AN_EDGE: u64 = 5;

pub(super) fn run(
    arguments: &Arguments,
    scenario: &Scenario,
    values: &Values,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let json = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    let csv = Destination::of(arguments.csv.as_deref(), Content::Csv, arguments.force)?;
    let page = Destination::of(arguments.report.as_deref(), Content::Page, arguments.force)?;
    let mut choices = choices(arguments, values)?;
    let mut followers = Vec::new();
    for (variant, choice) in variants(scenario, &choices)?.iter().zip(&mut choices) {
        followers.push(add_fitting_wait(choice, variant));
    }
    let variants = variants(scenario, &choices)?;
    let choices = choices.iter().collect::<Vec<_>>();
    let profile = arguments.profile_of(scenario, &variants)?;
    let work = Work {
        arguments,
        scenario,
        choices: &choices,
        draws_moment: variants.iter().any(moves_faults),
        variants,
        profile,
        is_replay: false,
        advice: None,
    };
    interrupt::listen();
    let mut runner = Runner::new(&work, values, screen.is_quiet);
    let result = runner.sweep();
    let Runner { progress, runs, .. } = runner;
    drop(progress);
    let mut sweep = match result {
        Ok(done) => done,
        Err((stop, index)) => return super::stopped(&stop, choices[index], screen),
    };
    sweep.points.iter_mut().zip(followers).for_each(|(point, wait)| point.wait = wait);
    sweep.present = present::value(scenario, &values.key);
    words::print_sweep(&sweep, &work, &runs, screen)?;
    json.map_or(Ok(()), |json| json.write_text(&sweep.json()))?;
    csv.map_or(Ok(()), |csv| csv.write_text(&sweep.csv()))?;
    if let Some(page) = page {
        page.write_text(&page::sweep::page(&sweep, scenario.title(), &command_line()))?;
        screen.say(&format!("Page: {}\n", page.path().display()))?;
    }
    Ok(0)
}

fn choices(arguments: &Arguments, values: &Values) -> Result<Vec<Settings>, Misuse> {
    let others = match &arguments.set[..] {
        [] => String::new(),
        [one] => format!(",{one}"),
        _ => return Err(Misuse::new("--sweep: expected at most one --set beside it, found several")),
    };
    let choice = |(value, _)| {
        let text = format!("{}={value}{others}", values.key);
        let settings = text.parse().map_err(|why| Misuse::new(format_args!("--sweep: {why}, found {text}")))?;
        Ok(with_outage(&settings, arguments.outage))
    };
    values.each().map(choice).collect()
}

/// Lets the wait for the storage follow a swept io_timeout, as in the advice of `tune`, unless the user has set it.
/// Returns the added settings.
fn add_fitting_wait(choice: &mut Settings, variant: &Scenario) -> Option<String> {
    if !is_swept(choice, "io_timeout") {
        return None;
    }
    let wait = scripted::fitting_waits(variant).join(",").parse::<Settings>().ok()?;
    wait.0.iter().all(|(key, _)| choice.value(key).is_none()).then(|| {
        choice.0.extend_from_slice(&wait.0);
        wait.to_string()
    })
}

/// The swept setting is the first of a choice, and can have any of the names of its key.
pub(super) fn is_swept(choice: &Settings, key: &str) -> bool {
    Settings(choice.0[..1].to_vec()).value(key).is_some()
}

fn variants(scenario: &Scenario, choices: &[Settings]) -> Result<Vec<Scenario>, Misuse> {
    let variant = |choice| {
        let mut variant =
            scenario.to_judge_with(choice).map_err(|why| Misuse::new(format_args!("--sweep {choice}: {why}")))?;
        // The recovery phase repairs faults early, and keeps a host down.
        variant.run.heal = false;
        if scenario.incident.is_some() {
            scripted::make_comparable(std::slice::from_mut(&mut variant));
        }
        Ok(variant)
    };
    choices.iter().map(variant).collect()
}

fn moves_faults(variant: &Scenario) -> bool {
    moments::has_fixed_moment(variant) && moments::why_only_one(variant).is_none()
}

struct Runner<'a> {
    work: &'a Work<'a>,
    values: &'a Values,
    progress: Progress,
    /// For each value, in the order of the seeds.
    runs: Vec<Vec<Harm>>,
}

impl<'a> Runner<'a> {
    fn new(work: &'a Work<'a>, values: &'a Values, is_quiet: bool) -> Runner<'a> {
        let (Range { start, end }, count) = (work.arguments.seeds.clone(), work.variants.len());
        let progress = Progress::new("runs", Some((end - start).saturating_mul(count as u64)), is_quiet);
        Runner { work, values, progress, runs: vec![Vec::new(); count] }
    }

    /// The error has the index of the value at which the sweep has ended.
    fn sweep(&mut self) -> Result<Sweep, (Stop, usize)> {
        let Range { start, end } = self.work.arguments.seeds;
        for index in 0..self.runs.len() {
            self.add_runs(index, start..end).map_err(|stop| (stop, index))?;
        }
        let more = end..end.saturating_add((end - start).saturating_mul(AT_AN_EDGE - 1));
        let mut deepened = Vec::new();
        loop {
            let sweep = self.result();
            let Some(index) = sweep.edges().find(|index| !deepened.contains(index)) else {
                return Ok(sweep);
            };
            deepened.push(index);
            self.add_runs(index, more.clone()).map_err(|stop| (stop, index))?;
        }
    }

    fn add_runs(&mut self, index: usize, seeds: Range<u64>) -> Result<(), Stop> {
        let (work, progress, first) = (self.work, &self.progress, seeds.start);
        progress.set_step(work.choices[index].to_string());
        let runs = scenarios::map_in_parallel(seeds, work.arguments.jobs.number(), &interrupt::may_begin, |seed| {
            progress.add(1);
            let variant = &work.variants[index];
            let moved = moves_faults(variant).then(|| moments::delayed(variant, moments::delay_of_seed(variant, seed)));
            let case = Case::new(moved.as_ref().unwrap_or(variant), work.profile, seed);
            harm(case, &interrupt::may_begin)
        });
        if interrupt::interrupted() {
            return Err(Stop::Interrupted);
        }
        if let Some(place) = runs.iter().flatten().position(|run| run.has_asserted) {
            return Err(Stop::Asserted { seed: first + place as u64 });
        }
        self.runs[index].extend(runs.into_iter().flatten());
        Ok(())
    }

    fn result(&self) -> Sweep {
        let Work { choices, variants, scenario, .. } = self.work;
        let (mut comparison, mut points) = (self.work.empty_comparison(), Vec::new());
        for (index, value) in self.values.each().enumerate() {
            let (settings, variant, runs) = (choices[index], &variants[index], &self.runs[index]);
            let column = Column::new(settings.to_string(), runs, variant, scenario);
            let column = self.work.with_timeouts(column, variant);
            let mut point =
                Point::new(value, &column, runs, variant, self.work.profile, |place| self.command(index, place));
            point.failover_seconds = (!lacks_timeout(variant)).then(|| failover(variant));
            if let Some(hazard) = self.work.hazards_of(variant).first() {
                point.distrust(hazard.words());
            }
            points.push(point);
            comparison.columns.push(column);
        }
        Sweep::new(&self.values.key, points, &comparison, scenario)
    }

    /// Returns the command that repeats one run of a value.
    fn command(&self, index: usize, place: usize) -> String {
        let Work { arguments, scenario, profile, .. } = *self.work;
        let (mut settings, variant) = (self.work.choices[index].clone(), &self.work.variants[index]);
        let (file, seed) = (word(scenario), arguments.seeds.start + place as u64);
        // `simulate` would keep the resets that the logs of an incident show.
        if scenario.incident.is_some() {
            let swept = quoted(&Settings(vec![settings.0.remove(0)]).to_string());
            let set =
                if settings.0.is_empty() { String::new() } else { format!(" --set {}", quoted(&settings.to_string())) };
            return format!("leaselab what-if {file} --sweep {swept}{set} --profile {profile} --seeds {seed}..={seed}");
        }
        if moves_faults(variant) {
            settings = with_outage_delay(&settings, moments::delay_of_seed(variant, seed));
        }
        format!("leaselab simulate {file} --set {} --profile {profile} --seed {seed}", quoted(&settings.to_string()))
    }
}

fn failover(variant: &Scenario) -> Estimate {
    let [low, value, high] = [0.025, 0.5, 0.975].map(|share| scripted::setting(variant).next_owner(share));
    Estimate { value, low, high: Some(high), is_lower_bound: false }
}
