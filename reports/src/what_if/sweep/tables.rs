//! The tables of a sweep, for terminal and page.

use super::{Badness, Choice, Curve, Point, Standing, Sweep};
use lease_core::printable::shown;

/// The titles and the rows.
type Table = (Vec<String>, Vec<Vec<String>>);

impl Standing {
    pub fn words(self) -> &'static str {
        match self {
            Standing::Good => "good",
            Standing::Bad => "bad",
            Standing::NotTested => "not tested",
            Standing::Unsafe => "unsafe",
        }
    }
}

impl Point {
    /// Returns the harm of a bad point, or else its standing.
    pub fn word(&self) -> &'static str {
        match self.badness {
            None => self.standing.words(),
            Some(Badness::Assertion) => "assertion",
            Some(Badness::SplitBrain) => "split brain",
            Some(Badness::Reset) => "reset",
            Some(Badness::Kill) => "kill",
            Some(Badness::IoError) => "I/O error",
            Some(Badness::Downtime) => "downtime",
            Some(Badness::NeverRan) => "never ran",
            Some(Badness::Invariant(property)) => property.id(),
        }
    }
}

impl Curve {
    /// Returns a number of this curve without its unit.
    pub fn figure(&self, number: f64) -> String {
        match number * if self.is_share { 100.0 } else { 1.0 } {
            small if small > 0.0 && small < 0.95 => format!("{:.1}", small.max(0.1)),
            number => format!("{number:.0}"),
        }
    }

    pub fn unit(&self) -> &'static str {
        if self.is_share { "%" } else { "s" }
    }

    /// Returns the figure of a file in one choice, or the range of those in several.
    pub fn cell(&self, choices: &[Choice], file: usize) -> String {
        let figures = || choices.iter().filter_map(|choice| (self.of)(&choice.points[file]));
        let ends = [f64::min, f64::max].map(|end| figures().map(|it| it.value).reduce(end).map(|it| self.figure(it)));
        let (more, unit) = (if figures().any(|it| it.is_lower_bound) { "+" } else { "" }, self.unit());
        match ends {
            [Some(low), Some(high)] if low != high => format!("{low}-{high}{more} {unit}"),
            [_, Some(high)] if high != "0" => format!("{high}{more} {unit}"),
            _ => "none".to_owned(),
        }
    }
}

impl Sweep {
    /// Returns the value of a choice on an axis, as `--set` takes it.
    pub fn value(&self, choice: &Choice, axis: usize) -> &str {
        &self.axes[axis].values[choice.at[axis]].0
    }

    /// Names the values of some neighbours on the only axis.
    pub fn span(&self, choices: &[Choice]) -> String {
        match choices {
            [first, .., last] => format!("{} to {}", self.value(first, 0), self.value(last, 0)),
            _ => choices.iter().map(|choice| self.value(choice, 0)).collect(),
        }
    }

    pub fn name_of(&self, file: usize) -> String {
        shown(&self.files[file].scenario).to_string()
    }

    /// Returns the file whose failover is the longest.
    pub fn slowest_file(&self) -> usize {
        let failover =
            |file: &usize| self.choices[0].points[*file].failover_seconds.map_or(u64::MAX, |it| it.value as u64);
        (0..self.files.len()).rev().max_by_key(failover).unwrap_or(0)
    }

    /// Returns the table that sums the sweep up. Unless `wants_all`, neighbours with the same kinds of harm share a row.
    pub fn table(&self, wants_all: bool) -> Table {
        match (self.is_grid(), self.files.len()) {
            (true, _) => self.grid(),
            (false, 1) => self.table_of(0, wants_all),
            (false, _) => self.table_of_files(wants_all),
        }
    }

    /// Returns the figures of one file, along the only axis.
    pub fn table_of(&self, file: usize, wants_all: bool) -> Table {
        let curves = self.curves(file).chain(self.failover_curve()).collect::<Vec<_>>();
        let has_wait = wants_all && self.choices.iter().any(|choice| choice.points[file].wait.is_some());
        let is_alike =
            |one: &Choice, other: &Choice| !wants_all && one.points[file].kind() == other.points[file].kind();
        let rows = self.choices.chunk_by(is_alike).map(|choices| {
            let Point { standing, wait, .. } = &choices[0].points[file];
            let first = [self.span(choices), standing.words().to_owned()].into_iter();
            let wait = has_wait.then(|| wait.clone().unwrap_or_default());
            first.chain(curves.iter().map(|curve| curve.cell(choices, file))).chain(wait).collect()
        });
        let titles = [self.axes[0].setting.as_str(), "is"].into_iter().chain(curves.iter().map(|curve| curve.name));
        (titles.chain(has_wait.then_some("with")).map(str::to_owned).collect(), rows.collect())
    }

    fn table_of_files(&self, wants_all: bool) -> Table {
        let words = |choice: &Choice| choice.points.iter().map(|point| point.word().to_owned()).collect::<Vec<_>>();
        let rows = self.choices.chunk_by(|one, other| !wants_all && words(one) == words(other)).map(|choices| {
            let failover = self.failover_curve().map(|curve| curve.cell(choices, self.slowest_file()));
            let first = [self.span(choices), choices[0].standing().words().to_owned()];
            first.into_iter().chain(words(&choices[0])).chain(failover).collect()
        });
        let names = (0..self.files.len()).map(|file| self.name_of(file));
        let titles = [self.axes[0].setting.clone(), "is".to_owned()].into_iter().chain(names);
        (titles.chain(self.failover_curve().map(|curve| curve.name.to_owned())).collect(), rows.collect())
    }

    fn grid(&self) -> Table {
        let cell = |choice: &Choice| match (self.cost(choice), self.objections(choice)) {
            (cost, _) if choice.is_good() => cost.unwrap_or_else(|| "good".to_owned()),
            (_, objections) => objections.join(", "),
        };
        let [rows, columns] = [&self.axes[0], &self.axes[1]];
        let row = |(row, (value, _)): (usize, &(String, f64))| {
            let cells =
                (0..columns.values.len()).map(|column| self.choice_at([row, column]).map_or("-".to_owned(), cell));
            [value.clone()].into_iter().chain(cells).collect()
        };
        let corner = format!("{} \\ {}", rows.setting, columns.setting);
        let titles = [corner].into_iter().chain(columns.values.iter().map(|(value, _)| value.clone()));
        (titles.collect(), rows.values.iter().enumerate().map(row).collect())
    }

    /// Returns the failover of a choice, if the settings change it.
    pub fn cost(&self, choice: &Choice) -> Option<String> {
        self.failover_curve().map(|_| choice.failover().map_or("no failover".to_owned(), |it| format!("{it:.0} s")))
    }

    /// Returns the words of the points that decide against a choice, each once.
    pub fn objections(&self, choice: &Choice) -> Vec<&'static str> {
        let mut words = Vec::new();
        for point in choice.points.iter().filter(|point| point.standing == choice.standing()) {
            words.extend(Some(point.word()).filter(|word| !words.contains(word)));
        }
        words
    }
}
