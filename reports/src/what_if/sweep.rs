//! A *sweep*: the harm of some scenarios over the values of one or two settings.

mod export;
mod lead;
mod point;
mod tables;

pub use point::{Badness, Curve, Point, PointRuns, Standing};

use super::Comparison;
use point::CURVES;
use scenarios::{Scenario, moments};
use serde::Serialize;

/// A swept setting.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Axis {
    pub setting: String,
    /// In rising order: as `--set` takes it, and as a number, in seconds if it is a duration.
    pub values: Vec<(String, f64)>,
    /// The number that the files have. `None`: they have no single one.
    pub present: Option<f64>,
}

impl Axis {
    pub fn new(setting: &str, values: Vec<(String, f64)>, present: Option<f64>) -> Axis {
        Axis { setting: setting.to_owned(), values, present }
    }
}

#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct SweptFile {
    pub scenario: String,
    #[serde(skip)]
    pub title: String,
    profile: &'static str,
    has_limits: bool,
    /// The file's `max_downtime`.
    downtime_seconds_max: Option<f64>,
    /// Paragraphs about what the runs need not show.
    pub warnings: Vec<String>,
    /// Whether some value had a split brain, or the file accepts one.
    #[serde(skip)]
    pub has_split_brains: bool,
    /// The known bugs behind that.
    pub known_bugs: Vec<&'static str>,
}

impl SweptFile {
    /// `comparison` has a column for each good point, because only those values are candidates.
    pub fn new(scenario: &Scenario, comparison: &Comparison) -> SweptFile {
        let one_moment = moments::why_only_one(scenario).map(|why| format!("Only one fault timing was tested: {why}."));
        let lacks_reconnect = tune::scripted::has_outage(scenario) && !tune::scripted::has_reconnect(scenario);
        let reconnect = lacks_reconnect
            .then(|| "The length of the outage includes the time to reconnect, such as an iSCSI login.".to_owned());
        let warnings =
            comparison.warnings.iter().cloned().chain(reconnect).chain(one_moment).chain(comparison.cautions());
        SweptFile {
            scenario: comparison.scenario.clone(),
            title: scenario.title().to_owned(),
            profile: comparison.profile,
            has_limits: moments::has_limits(scenario),
            downtime_seconds_max: scenario.forbidden().downtime_micros_max.map(|micros| micros as f64 / 1e6),
            warnings: warnings.chain(comparison.before_a_change()).collect(),
            has_split_brains: false,
            known_bugs: Vec::new(),
        }
    }
}

/// One value of each swept setting, with its results.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Choice {
    /// The index of the value on each axis. The second is 0 if there is only one axis.
    pub at: [usize; 2],
    /// One for each file.
    pub points: Vec<Point>,
}

impl Choice {
    pub fn new(at: [usize; 2], points: Vec<Point>) -> Choice {
        Choice { at, points }
    }

    pub fn standing(&self) -> Standing {
        self.points.iter().map(|point| point.standing).max().expect("a sweep has files")
    }

    pub fn is_good(&self) -> bool {
        self.standing() == Standing::Good
    }

    /// Returns the longest calculated failover of the files, in seconds. `None`: one has no end.
    pub fn failover(&self) -> Option<f64> {
        self.points.iter().try_fold(0.0, |most: f64, point| Some(most.max(point.failover_seconds?.value)))
    }

    pub fn needs_newer_sanlock(&self) -> bool {
        self.points.iter().any(|point| point.needs_newer_sanlock)
    }

    fn is_beside(&self, other: &Choice) -> bool {
        self.at[0].abs_diff(other.at[0]) + self.at[1].abs_diff(other.at[1]) == 1
    }
}

/// Returns each good choice beside a bad one, with the file that fails there, by their indices.
pub fn edges(choices: &[Choice]) -> impl Iterator<Item = (usize, usize)> {
    let good = choices.iter().enumerate().filter(|(_, choice)| choice.is_good());
    good.flat_map(move |(index, choice)| {
        let fails_beside = move |file: &usize| {
            choices.iter().any(|it| it.is_beside(choice) && it.points[*file].standing == Standing::Bad)
        };
        (0..choice.points.len()).filter(fails_beside).map(move |file| (index, file))
    })
}

#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Sweep {
    /// One or two.
    pub axes: Vec<Axis>,
    pub files: Vec<SweptFile>,
    /// Ordered by `at`, and never empty. After an interrupt, the last ones are missing.
    pub choices: Vec<Choice>,
    pub is_interrupted: bool,
    /// The commands that gate the files with the [recommended](Sweep::recommended) choice.
    pub gates: Vec<String>,
}

impl Sweep {
    pub fn new(axes: Vec<Axis>, files: Vec<SweptFile>, choices: Vec<Choice>, is_interrupted: bool) -> Sweep {
        Sweep { axes, files, choices, is_interrupted, gates: Vec::new() }
    }

    pub fn is_grid(&self) -> bool {
        self.axes.len() > 1
    }

    /// Returns the first of the good choices with the quickest failover, and if possible one that the release supports.
    pub fn recommended(&self) -> Option<&Choice> {
        let cost =
            |choice: &&Choice| (choice.needs_newer_sanlock(), choice.failover().map_or(u64::MAX, |it| it as u64));
        self.choices.iter().filter(|choice| choice.is_good()).min_by_key(cost)
    }

    pub fn choice_at(&self, at: [usize; 2]) -> Option<&Choice> {
        self.choices.iter().find(|choice| choice.at == at)
    }

    /// Returns the number of a choice on the first axis.
    pub fn number(&self, choice: &Choice) -> f64 {
        self.axes[0].values[choice.at[0]].1
    }

    /// Returns the bad choices beside a good one.
    fn beyond_edges(&self) -> impl Iterator<Item = &Choice> {
        let has_good_neighbour = |choice: &&Choice| self.choices.iter().any(|it| it.is_good() && it.is_beside(choice));
        self.choices.iter().filter(|choice| choice.standing() == Standing::Bad).filter(has_good_neighbour)
    }

    /// Returns the indices of files that no choice suits together, and of which none can be left out. Empty: a choice
    /// suits all.
    fn conflict(&self) -> Vec<usize> {
        let suits = |files: &[usize]| {
            self.choices.iter().any(|choice| files.iter().all(|file| choice.points[*file].standing == Standing::Good))
        };
        let mut files = (0..self.files.len()).collect::<Vec<_>>();
        if suits(&files) {
            return Vec::new();
        }
        for file in (0..self.files.len()).rev() {
            let others = files.iter().copied().filter(|other| *other != file).collect::<Vec<_>>();
            if !suits(&others) {
                files = others;
            }
        }
        files
    }

    /// Returns the curves that are not zero throughout in a file, without the failover.
    pub fn curves(&self, file: usize) -> impl Iterator<Item = &'static Curve> {
        let [simulated @ .., _] = &CURVES;
        let is_seen = move |curve: &&Curve| {
            self.choices.iter().filter_map(|choice| (curve.of)(&choice.points[file])).any(|it| it.value > 0.0)
        };
        simulated.iter().filter(is_seen)
    }

    /// Returns the curve of the failover, if the settings change it.
    pub fn failover_curve(&self) -> Option<&'static Curve> {
        CURVES.last().filter(|_| self.choices.iter().any(|choice| choice.failover() != self.choices[0].failover()))
    }

    /// Returns the commands of all bad points, or else of a few: those beyond an edge, and one with a split brain. Of a
    /// grid, it returns only the first for each file and kind of harm.
    pub fn commands(&self, wants_all: bool) -> Vec<&str> {
        let all = || self.choices.iter().flat_map(|choice| choice.points.iter().enumerate());
        let mut chosen = self.beyond_edges().flat_map(|choice| choice.points.iter().enumerate()).collect::<Vec<_>>();
        chosen.extend(all().find(|(_, point)| point.badness == Some(Badness::SplitBrain)));
        if chosen.is_empty() {
            chosen
                .extend((0..self.files.len()).filter_map(|file| all().find(|it| it.0 == file && it.1.again.is_some())));
        }
        let (mut kinds, mut commands) = (Vec::new(), Vec::new());
        for (file, point) in if wants_all && !self.is_grid() { all().collect() } else { chosen } {
            let is_repeated = self.is_grid() && kinds.contains(&(file, point.badness));
            if let Some(again) = point.again.as_deref().filter(|it| !is_repeated && !commands.contains(it)) {
                kinds.push((file, point.badness));
                commands.push(again);
            }
        }
        commands
    }
}
