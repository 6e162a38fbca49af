//! The sentences and the table of a sweep, for terminal and page.

use super::{Curve, Point, Standing, Sweep};
use text::number::grouped;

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

impl Curve {
    /// Returns the figure of one point, or the range of those of several.
    pub fn cell(&self, points: &[Point]) -> String {
        let figures = || points.iter().filter_map(self.of);
        let (factor, unit) = if self.is_share { (100.0, "%") } else { (1.0, "s") };
        let text = |number: f64| match number * factor {
            small if small > 0.0 && small < 0.95 => format!("{:.1}", small.max(0.1)),
            number => format!("{number:.0}"),
        };
        let ends = [f64::min, f64::max].map(|end| figures().map(|it| it.value).reduce(end).map(text));
        let more = if figures().any(|it| it.is_lower_bound) { "+" } else { "" };
        match ends {
            [Some(low), Some(high)] if low != high => format!("{low}-{high}{more} {unit}"),
            [_, Some(high)] if high != "0" => format!("{high}{more} {unit}"),
            _ => "none".to_owned(),
        }
    }

    pub fn is_zero(&self, points: &[Point]) -> bool {
        points.iter().filter_map(self.of).all(|figure| figure.value == 0.0)
    }
}

impl Point {
    /// Names the values of some neighbours.
    pub fn span(points: &[Point]) -> String {
        match points {
            [first, .., last] => format!("{} to {}", first.value, last.value),
            _ => points.iter().map(|point| point.value.as_str()).collect(),
        }
    }
}

impl Sweep {
    /// Says what a good value does, as in "meets the limits of the file".
    pub fn goal(&self) -> &'static str {
        let breaks_rules = self.points.iter().any(|point| point.lesser_rule.is_some());
        match (self.has_limits, breaks_rules) {
            (true, false) if self.points.iter().all(|point| point.split_brains.value == 0.0) => {
                "meets the limits of the file"
            }
            (true, _) => "meets the limits of the file and breaks no rule",
            (false, false) => "avoids split brains, kills and resets",
            (false, true) => "avoids split brains, kills, resets and broken rules",
        }
    }

    /// Has no full stop.
    pub fn headline(&self) -> String {
        let good = self.stretches().filter(|it| it[0].standing == Standing::Good).map(Point::span).collect::<Vec<_>>();
        let (setting, goal) = (&self.setting, self.goal());
        if good.is_empty() {
            let is_certain = self.points.iter().all(|point| point.standing == Standing::Bad);
            let surely = if is_certain { "" } else { "surely and safely " };
            return format!("No {setting} of {} {surely}{goal}", Point::span(&self.points));
        }
        format!("{setting} {} {goal}", good.join(", or "))
    }

    /// Returns the sentences below the headline: what happens beside the good values, and what these cost.
    pub fn lead(&self) -> Vec<String> {
        let mut sentences = Vec::from_iter(self.present_value().map(|value| format!("The file has {value}.")));
        let mut beside =
            self.beside(Standing::Bad, Standing::Good).map(|index| &self.points[index]).collect::<Vec<_>>();
        if self.points.iter().all(|point| point.split_brains.value > 0.0) {
            sentences.push("Each value has split brains. The run below shows one.".to_owned());
        } else if beside.is_empty() {
            let bad = self.points.iter().filter(|point| point.bad_runs > 0);
            beside.extend(bad.min_by_key(|point| 1_000_000 * point.bad_runs / point.runs));
        }
        for Point { value, bad_runs, runs, downtime_seconds_max: longest, .. } in beside {
            let mut text =
                format!("With {value}, {} of {} runs went wrong", grouped(*bad_runs as u64), grouped(*runs as u64));
            if let Some(limit) = self.downtime_seconds_max.filter(|limit| longest > limit) {
                text += &format!(": the downtime reached {} s, and the limit is {limit} s", longest.ceil());
            }
            sentences.push(text + ".");
        }
        let lesser = self.points.iter().filter_map(|point| Some((point, point.lesser_rule?)));
        if let Some((point, rule)) =
            lesser.min_by_key(|(point, rule)| (point.split_brains.value > 0.0, rule.rule().rank))
        {
            sentences.push(format!(
                "With {}, a run broke the rule {rule} ({}); `leaselab expect` can accept that.",
                point.value,
                rule.rule().short
            ));
        }
        let good = self.points.iter().find(|point| point.standing == Standing::Good);
        if let Some(Point { value, failover_seconds: Some(wait), .. }) = good.filter(|_| self.changes_failover()) {
            sentences.push(format!(
                "The price of {value} is a failover of about {:.0} s after the death of a host.",
                wait.value
            ));
        }
        sentences.extend(self.followers());
        if let Some(Point { value, .. }) = good.filter(|point| point.io_errors.value > 0.0) {
            sentences
                .push(format!("With {value}, writes can still fail, because I/O waits too briefly for the storage."));
        }
        for points in self.stretches() {
            if let Point { reason: Some(reason), standing, .. } = &points[0] {
                sentences.push(format!("{} is {}. {reason}", Point::span(points), standing.words()));
            }
        }
        sentences
    }

    /// Returns the value of the file, written as those of the points.
    pub fn present_value(&self) -> Option<String> {
        let unit = self.points[0].value.trim_start_matches(|it: char| !it.is_alphabetic());
        self.present.map(|number| format!("{number}{unit}"))
    }

    /// Says which settings have followed the values. `None`: none has.
    pub fn followers(&self) -> Option<String> {
        let Point { value, wait, .. } =
            self.points.iter().find(|it| it.standing == Standing::Good).unwrap_or(&self.points[0]);
        Some(format!("Change how long I/O waits for the storage, too: {value} needs {}.", wait.as_ref()?))
    }

    /// Says what was run, and how much a good value proves.
    pub fn caption(&self) -> String {
        let counts = || self.points.iter().map(|point| point.runs as u64);
        let (fewest, most) = (counts().min().unwrap_or(0), counts().max().unwrap_or(0));
        let more =
            if most > fewest { format!(" ({} for a good one beside a bad one)", grouped(most)) } else { String::new() };
        let (_, rate) = crate::confidence::clopper_pearson(0, fewest, 0.95);
        format!(
            "Each value got {} runs of {}{more}. Harm in less than {:.1} % of the runs can go unseen (95 % confidence).",
            grouped(fewest),
            self.profile,
            100.0 * rate
        )
    }

    /// Returns the titles and the rows. Unless `wants_all`, neighbours with the same kinds of harm share a row.
    pub fn table(&self, wants_all: bool) -> (Vec<String>, Vec<Vec<String>>) {
        let curves = self.curves().iter().filter(|curve| !curve.is_zero(&self.points)).collect::<Vec<_>>();
        let kind = |point: &Point| {
            let kinds = [point.split_brains, point.kills, point.resets].map(|it| it.value > 0.0);
            let has_allowed_errors = point.bad_runs == 0 && point.io_errors.value > 0.0;
            (point.standing, point.bad_runs == point.runs, kinds, has_allowed_errors)
        };
        let wait_of = |point: &Point| point.wait.clone().filter(|_| wants_all);
        let rows = self.points.chunk_by(|one, other| !wants_all && kind(one) == kind(other)).map(|points| {
            let first = [Point::span(points), points[0].standing.words().to_owned()];
            first.into_iter().chain(curves.iter().map(|curve| curve.cell(points))).chain(wait_of(&points[0])).collect()
        });
        let titles = [self.setting.as_str(), "is"]
            .into_iter()
            .chain(curves.iter().map(|curve| curve.name))
            .chain(wait_of(&self.points[0]).map(|_| "with"));
        (titles.map(|title| format!("{title} ")).collect(), rows.collect())
    }
}
