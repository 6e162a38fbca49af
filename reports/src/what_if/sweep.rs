//! A *sweep*: the harm of one scenario over the values of one setting. Each value is a *point*.

mod words;

use super::{Column, Comparison, Estimate};
use crate::account::Harm;
use model::history::Property;
use scenarios::{Expected, ProfileName, Scenario, Wait, moments};
use serde::Serialize;

/// The rules that judge `restart_within` and `active_within`.
const LIMITS_ON_TIME: [Property; 2] = [Property::Up, Property::Reactivation];

/// What a sweep says about a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Standing {
    /// No run was bad.
    Good,
    /// A run had a split brain, or broke a limit of the file or a rule that it expects to hold. Without limits,
    /// a kill or a reset is bad.
    Bad,
    /// No run was bad, but the runs could not have shown harm.
    NotTested,
    /// No run was bad, but the value is known to do harm in another failure.
    Unsafe,
}

/// The runs with one value. Figures without a unit in their name are shares of these runs.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Point {
    /// As `--set` takes it.
    pub value: String,
    /// The value, in seconds if it is a duration.
    pub number: f64,
    /// The settings of the storage that have followed the value, as `--set` takes them.
    pub wait: Option<String>,
    pub standing: Standing,
    /// Why it is not tested, or unsafe.
    reason: Option<String>,
    runs: usize,
    bad_runs: usize,
    /// The worst rule that a run without a split brain has broken unexpectedly.
    #[serde(skip)]
    lesser_rule: Option<Property>,
    split_brains: Estimate,
    /// Without those that the file allows by `kills_allowed_on`.
    kills: Estimate,
    resets: Estimate,
    /// On the same hosts as `kills`.
    io_errors: Estimate,
    /// The median.
    downtime_seconds: Estimate,
    downtime_seconds_max: f64,
    /// The calculated wait for the lease of a dead host. `None`: it has no end.
    pub failover_seconds: Option<Estimate>,
    /// The command that repeats the worst bad run.
    pub again: Option<String>,
}

impl Point {
    /// `again` returns the command for the run at an index of `runs`.
    pub fn new(
        (value, number): (String, f64),
        column: &Column,
        runs: &[Harm],
        variant: &Scenario,
        profile: ProfileName,
        again: impl Fn(usize) -> String,
    ) -> Point {
        let (has_limits, allowed) = (moments::has_limits(variant), variant.forbidden().kills_allowed_on);
        let is_split = Harm::has_split_brain;
        let lesser_rule = |run: &Harm| unexpected_rule(run, variant.expected(profile)).filter(|_| !is_split(run));
        let has_kill = |run: &Harm| run.details.kills.iter().any(|kill| !allowed.contains(kill.host));
        let is_harmed = |run: &Harm| match has_limits {
            true => run.breaks_limits || run.violated.iter().any(|rule| LIMITS_ON_TIME.contains(rule)),
            false => has_kill(run) || run.resets > 0,
        };
        let is_bad = |run: &Harm| is_split(run) || is_harmed(run) || lesser_rule(run).is_some();
        let bad = (0..runs.len()).filter(|index| is_bad(&runs[*index])).collect::<Vec<_>>();
        let worst = bad.iter().rev().max_by_key(|index| (is_split(&runs[**index]), runs[**index].resets > 0));
        let gap = column.not_tested.first().cloned().or_else(|| gap_in(runs, has_limits));
        let (standing, reason) = match (worst, gap) {
            (Some(_), _) => (Standing::Bad, None),
            (None, None) => (Standing::Good, None),
            (None, gap) => (Standing::NotTested, gap),
        };
        let downtimes = runs.iter().flat_map(|run| &run.downtimes).map(|(Wait::Over(it) | Wait::Longer(it))| *it);
        let none = Estimate { value: 0.0, low: 0.0, high: Some(0.0), is_lower_bound: false };
        Point {
            value,
            number,
            wait: None,
            standing,
            reason,
            runs: runs.len(),
            bad_runs: bad.len(),
            lesser_rule: runs.iter().filter_map(lesser_rule).min_by_key(|rule| rule.rule().rank),
            split_brains: Estimate::share(runs, is_split),
            kills: Estimate::share(runs, has_kill),
            resets: Estimate::share(runs, |run| run.resets > 0),
            io_errors: Estimate::share(runs, |run| {
                run.details.failed_writes.iter().any(|it| !allowed.contains(it.host))
            }),
            downtime_seconds: column.downtime_median_seconds.unwrap_or(none),
            downtime_seconds_max: downtimes.max().unwrap_or(0) as f64 / 1e6,
            failover_seconds: None,
            again: worst.copied().map(again),
        }
    }

    /// Takes a good standing away, because of what can happen in another failure. `hazard` is a clause.
    pub fn distrust(&mut self, hazard: &str) {
        if self.standing == Standing::Good {
            (self.standing, self.reason) = (Standing::Unsafe, Some(format!("No run was bad, but {hazard}.")));
        }
    }
}

/// Returns the first rule that a run has broken, unless the file expects that. Later ones may only follow from it.
fn unexpected_rule(run: &Harm, expected: &Expected) -> Option<Property> {
    run.violated.iter().copied().find(|rule| !LIMITS_ON_TIME.contains(rule)).filter(|rule| !expected.names(rule.id()))
}

/// Says why runs without harm prove nothing. `None`: they do.
fn gap_in(runs: &[Harm], has_limits: bool) -> Option<String> {
    if runs.iter().any(|run| !run.details.never_joined.is_empty()) {
        return Some("A host has never joined.".to_owned());
    }
    let stays_down = |run: &Harm| run.downtimes.iter().any(|wait| matches!(wait, Wait::Longer(_)));
    (!has_limits && runs.iter().all(stays_down)).then(|| "In each run, something was still down at the end.".to_owned())
}

/// One measure over all points.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Curve {
    /// The key in JSON and CSV.
    key: &'static str,
    /// The title of its column.
    name: &'static str,
    /// The title of its plot.
    pub title: &'static str,
    /// If not, it is in seconds.
    pub is_share: bool,
    pub of: fn(&Point) -> Option<Estimate>,
}

const fn share(
    key: &'static str,
    name: &'static str,
    title: &'static str,
    of: fn(&Point) -> Option<Estimate>,
) -> Curve {
    Curve { key, name, title, is_share: true, of }
}

const CURVES: [Curve; 6] = [
    share("split_brains", "split brain", "Runs with a split brain", |point| Some(point.split_brains)),
    share("kills", "kill", "Runs in which a VM or another user of a lease is killed", |point| Some(point.kills)),
    share("resets", "reset", "Runs in which the watchdog resets a host", |point| Some(point.resets)),
    share("io_errors", "I/O error", "Runs in which a write fails, which pauses a VM", |point| Some(point.io_errors)),
    Curve {
        key: "downtime_seconds",
        name: "downtime",
        title: "Median downtime in this scenario",
        is_share: false,
        of: |point| Some(point.downtime_seconds),
    },
    Curve {
        key: "failover_seconds",
        name: "failover",
        title: "The price if a host dies: the wait until its leases are free (calculated)",
        is_share: false,
        of: |point| point.failover_seconds,
    },
];

#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Sweep {
    scenario: String,
    profile: &'static str,
    pub setting: String,
    /// The value of the file, as [`Point::number`]. `None`: it has no single one.
    pub present: Option<f64>,
    has_limits: bool,
    /// The file's `max_downtime`.
    downtime_seconds_max: Option<f64>,
    /// In rising order. Never empty.
    pub points: Vec<Point>,
    /// Paragraphs about what the runs need not show.
    pub warnings: Vec<String>,
}

impl Sweep {
    /// `comparison` has a column for each point.
    pub fn new(setting: &str, points: Vec<Point>, comparison: &Comparison, scenario: &Scenario) -> Sweep {
        // Nobody will choose a bad value, so it needs no caution.
        let mut of_good = comparison.clone();
        let mut standings = points.iter().map(|point| point.standing);
        of_good.columns.retain(|_| standings.next() == Some(Standing::Good));
        let one_moment = moments::why_only_one(scenario).map(|why| format!("Only one moment was tried: {why}."));
        let warnings = comparison.warnings.iter().cloned().chain(one_moment).chain(of_good.cautions());
        Sweep {
            scenario: comparison.scenario.clone(),
            profile: comparison.profile,
            setting: setting.to_owned(),
            present: None,
            has_limits: moments::has_limits(scenario),
            downtime_seconds_max: scenario.forbidden().downtime_micros_max.map(|micros| micros as f64 / 1e6),
            warnings: warnings.chain(of_good.before_a_change()).collect(),
            points,
        }
    }

    /// Returns the index of each good point beside a bad one.
    pub fn edges(&self) -> impl Iterator<Item = usize> {
        self.beside(Standing::Good, Standing::Bad)
    }

    fn beside(&self, own: Standing, other: Standing) -> impl Iterator<Item = usize> {
        let is = |index: usize, standing| self.points.get(index).is_some_and(|point| point.standing == standing);
        (0..self.points.len()).filter(move |at| is(*at, own) && (is(at.wrapping_sub(1), other) || is(at + 1, other)))
    }

    pub fn has_good_value(&self) -> bool {
        self.points.iter().any(|point| point.standing == Standing::Good)
    }

    /// Returns the series of neighbours that have one standing, for one reason.
    pub fn stretches(&self) -> impl Iterator<Item = &[Point]> {
        self.points.chunk_by(|one, other| (one.standing, &one.reason) == (other.standing, &other.reason))
    }

    /// Returns all curves, but that of the failover only if the setting changes it.
    pub fn curves(&self) -> &'static [Curve] {
        let [simulated @ .., _] = &CURVES;
        if self.changes_failover() { &CURVES } else { simulated }
    }

    fn changes_failover(&self) -> bool {
        self.points.iter().any(|point| point.failover_seconds != self.points[0].failover_seconds)
    }

    /// Returns the commands of all bad points, or else of a few: those beside a good one, and one with a split brain.
    pub fn commands(&self, wants_all: bool) -> Vec<&str> {
        let mut chosen = self.beside(Standing::Bad, Standing::Good).collect::<Vec<_>>();
        chosen.extend(self.points.iter().position(|point| point.split_brains.value > 0.0));
        if chosen.is_empty() {
            chosen.extend(self.points.iter().position(|point| point.again.is_some()));
        }
        let wanted = self.points.iter().enumerate().filter(|(index, _)| wants_all || chosen.contains(index));
        wanted.filter_map(|(_, point)| point.again.as_deref()).collect()
    }

    pub fn json(&self) -> String {
        let mut all = serde_json::to_value(self).expect("plain numbers and texts");
        (all["format"], all["version"], all["answer"]) = ("leaselab-sweep".into(), 1.into(), self.headline().into());
        format!("{all:#}\n")
    }

    pub fn csv(&self) -> String {
        let titles = CURVES.map(|Curve { key, .. }| format!("{key},{key}_low,{key}_high")).join(",");
        let mut text =
            format!("setting,value,standing,runs,bad_runs,{titles},downtime_seconds_max,wait,reason,again\n");
        for point in &self.points {
            let standing = point.standing.words().replace(' ', "-");
            let mut cells = vec![self.setting.clone(), point.number.to_string(), standing];
            cells.extend([point.runs, point.bad_runs].map(|count| count.to_string()));
            for figure in CURVES.map(|curve| (curve.of)(point)) {
                let numbers = figure.map_or([None; 3], |it| [Some(it.value), Some(it.low), it.high]);
                cells.extend(numbers.map(|number| number.map_or(String::new(), |it| format!("{it:.4}"))));
            }
            cells.push(format!("{:.4}", point.downtime_seconds_max));
            for words in [&point.wait, &point.reason, &point.again] {
                cells.push(words.as_ref().map_or(String::new(), |it| format!("\"{}\"", it.replace('"', "\"\""))));
            }
            text += &(cells.join(",") + "\n");
        }
        text
    }
}
