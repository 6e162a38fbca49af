//! The sentences of a sweep, for terminal and page. They claim only what the runs have shown.

use super::{Axis, Badness, Choice, Point, Standing, Sweep};
use lease_core::printable::shown;
use text::list::listed;
use text::number::{counted, grouped};

impl Axis {
    /// Returns the value of the files, written as the swept ones.
    pub fn present_value(&self) -> Option<String> {
        let unit = self.values[0].0.trim_start_matches(|it: char| !it.is_alphabetic());
        self.present.map(|number| format!("{number}{unit}"))
    }
}

impl Sweep {
    /// Says what the runs of a good value did not have.
    pub fn goal(&self) -> String {
        match &self.files[..] {
            [file] if file.has_limits => "no split brain and no harm beyond the file's limits".to_owned(),
            [_] => "no split brain, kill or reset".to_owned(),
            [_, _] => "no failure in either file".to_owned(),
            files => format!("no failure in any of the {} files", files.len()),
        }
    }

    /// Has no full stop.
    pub fn headline(&self) -> String {
        let good = || self.choices.iter().filter(|choice| choice.is_good());
        let counts = || good().flat_map(|choice| &choice.points).map(|point| point.runs as u64);
        let before = if self.is_interrupted { "Interrupted. " } else { "" };
        let Some(fewest) = counts().min() else { return format!("{before}{}", self.headline_without_good_value()) };
        let values = match &self.axes[..] {
            [axis] => format!("{} {}", axis.setting, self.good_values(Choice::is_good)),
            _ => format!("{} of {} of {}", good().count(), counted(self.choices.len() as u64, "pair"), self.settings()),
        };
        let more = if counts().any(|runs| runs > fewest) { " or more" } else { "" };
        let each = if counts().count() > 1 { " each" } else { "" };
        let bug = if self.files.iter().any(|it| !it.known_bugs.is_empty()) { ", but a known bug remains" } else { "" };
        format!("{before}{values}: {} ({}{more}{each}){bug}", self.goal(), counted(fewest, "run"))
    }

    fn headline_without_good_value(&self) -> String {
        let values = match &self.axes[..] {
            [axis] => format!("{} of {}", axis.setting, self.tried(&self.choices)),
            _ => format!("pair of {}", self.settings()),
        };
        let is_certain = self.choices.iter().all(|choice| choice.standing() == Standing::Bad);
        let result = if is_certain { "passed" } else { "passed and is known to be safe" };
        format!("No {values} {result}{}", if self.files.len() > 1 { " in all files" } else { "" })
    }

    /// Names some neighbours on the only axis, and implies nothing about values between them that were not tried.
    fn tried(&self, choices: &[Choice]) -> String {
        match choices {
            _ if !self.skips_values(choices) => self.span(choices),
            [one, other] => format!("{} or {}", self.value(one, 0), self.value(other, 0)),
            _ => format!("{} ({} values)", self.span(choices), choices.len()),
        }
    }

    fn skips_values(&self, choices: &[Choice]) -> bool {
        let number = |choice: &Choice| self.axes[0].values[choice.at[0]].1;
        choices.windows(2).any(|pair| number(&pair[1]) - number(&pair[0]) > 1.0)
    }

    fn settings(&self) -> String {
        self.axes.iter().map(|axis| axis.setting.as_str()).collect::<Vec<_>>().join(" and ")
    }

    fn good_values(&self, is_good: impl Fn(&Choice) -> bool) -> String {
        let stretches = self.choices.chunk_by(|one, other| is_good(one) == is_good(other));
        stretches.filter(|it| is_good(&it[0])).map(|it| self.tried(it)).collect::<Vec<_>>().join(", or ")
    }

    /// Names a choice within a sentence.
    pub fn label(&self, choice: &Choice) -> String {
        let values = self.axes.iter().enumerate().map(|(index, axis)| match self.is_grid() {
            true => format!("{} {}", axis.setting, self.value(choice, index)),
            false => self.value(choice, index).to_owned(),
        });
        values.collect::<Vec<_>>().join(" with ")
    }

    /// Returns the sentences below the headline: what limits the good values, and what these cost.
    pub fn lead(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.is_interrupted {
            let all = self.axes.iter().map(|axis| axis.values.len()).product::<usize>();
            sentences.push(format!(
                "{} of {all} choices finished; those at a good/bad boundary may lack their extra runs.",
                self.choices.len()
            ));
        }
        sentences.extend(self.present());
        sentences.extend(self.conflicting());
        sentences.extend(if self.is_grid() { self.limits_of_grid() } else { self.limits() });
        sentences.extend((0..self.files.len()).filter_map(|file| self.split_brains(file)));
        let mut points = self.choices.iter().flat_map(|choice| choice.points.iter().map(move |point| (choice, point)));
        sentences.extend(points.find_map(|(choice, point)| {
            let Badness::Invariant(property) = point.badness? else { return None };
            let (label, short) = (self.label(choice), property.rule().short);
            Some(format!("With {label}, a run violated {property} ({short}); `leaselab expect` can accept that."))
        }));
        sentences.extend(self.recommended().map_or(Vec::new(), |choice| self.costs(choice)));
        sentences.extend(self.reasons());
        sentences
    }

    fn present(&self) -> Option<String> {
        let value = |axis: &Axis| match self.is_grid() {
            true => Some(format!("{} {}", axis.setting, axis.present_value()?)),
            false => axis.present_value(),
        };
        let values = self.axes.iter().filter_map(value).collect::<Vec<_>>();
        let subject = if self.files.len() > 1 { "The files currently use" } else { "The file currently uses" };
        (!values.is_empty()).then(|| format!("{subject} {}.", values.join(" and ")))
    }

    fn conflicting(&self) -> Option<String> {
        let needs = |file: usize| {
            let is_good = |choice: &Choice| choice.points[file].standing == Standing::Good;
            let values = match self.is_grid() {
                true => {
                    format!("one of {}", counted(self.choices.iter().filter(|it| is_good(it)).count() as u64, "pair"))
                }
                false => self.good_values(is_good),
            };
            format!("{} needs {values}", self.name_of(file))
        };
        match &self.conflict()[..] {
            _ if self.files.len() == 1 => None,
            [] => None,
            [file] => Some(format!("None of them suits {}, even without the other files.", self.name_of(*file))),
            files => {
                let needs = files.iter().map(|file| needs(*file)).collect::<Vec<_>>().join(", but ");
                let is_coarse = self.is_grid() || self.skips_values(&self.choices);
                let first = if is_coarse { "Try the values between these. If none passes, change" } else { "Change" };
                Some(format!("The files conflict: {needs}. {first} another setting, or relax a limit."))
            }
        }
    }

    /// Says how the values beside the good ones fail, or else the value that fails least.
    fn limits(&self) -> Vec<String> {
        let mut beside = self.beyond_edges().collect::<Vec<_>>();
        if beside.is_empty() && self.files.len() == 1 {
            let bad = self.choices.iter().filter(|choice| choice.standing() == Standing::Bad);
            beside.extend(bad.min_by_key(|choice| 1_000_000 * choice.points[0].bad_runs / choice.points[0].runs));
        }
        let mut sentences = Vec::new();
        for choice in beside {
            let is_below = self.choice_at([choice.at[0] + 1, 0]).is_some_and(Choice::is_good);
            for (file, point) in choice.points.iter().enumerate().filter(|(_, it)| it.standing == Standing::Bad) {
                let with = match self.files.len() {
                    1 => "With".to_owned(),
                    _ => format!(
                        "{} sets the {} limit: with",
                        self.name_of(file),
                        if is_below { "lower" } else { "upper" }
                    ),
                };
                sentences.push(format!("{with} {}, {}.", self.label(choice), self.failure(file, point)));
            }
        }
        sentences
    }

    fn failure(&self, file: usize, point: &Point) -> String {
        if let (true, Some(what)) = (point.is_gate_worse, &point.failure) {
            return format!("the gate failed: {}", shown(what));
        }
        let (count, longest) = (
            format!("{} of {}", grouped(point.bad_runs as u64), counted(point.runs as u64, "run")),
            point.downtime_seconds_max,
        );
        match self.files[file].downtime_seconds_max.filter(|limit| longest > *limit) {
            Some(limit) => {
                format!("{count} failed: the downtime reached {} s, and the limit is {limit} s", longest.ceil())
            }
            None => format!("{count} failed ({})", point.word()),
        }
    }

    fn limits_of_grid(&self) -> Vec<String> {
        let of_file = |file: usize| {
            let bad = self.choices.iter().map(|it| &it.points[file]).filter(|point| point.standing == Standing::Bad);
            let mut words = bad.clone().map(Point::word).collect::<Vec<_>>();
            words.sort_unstable();
            words.dedup();
            let (name, pairs) = (self.name_of(file), counted(bad.count() as u64, "pair"));
            (!words.is_empty()).then(|| format!("{name} fails with {pairs} ({}).", words.join(", ")))
        };
        (0..self.files.len()).filter_map(of_file).collect()
    }

    fn split_brains(&self, file: usize) -> Option<String> {
        let of = if self.files.len() > 1 { format!(" in {}", self.name_of(file)) } else { String::new() };
        if self.choices.iter().all(|choice| choice.points[file].badness == Some(Badness::SplitBrain)) {
            return Some(format!("Split brains occur with every value{of}. The run below shows one."));
        }
        if self.recommended().is_none() {
            // The table counts only the sample.
            let is_unlisted = |point: &Point| point.is_gate_worse && point.badness == Some(Badness::SplitBrain);
            let choice = self.choices.iter().find(|choice| is_unlisted(&choice.points[file]))?;
            return Some(format!("With {}, a gate run had a split brain{of}.", self.label(choice)));
        }
        let swept = Some(&self.files[file]).filter(|it| it.has_split_brains)?;
        Some(match swept.known_bugs.join(", ") {
            bugs if bugs.is_empty() => {
                format!("Split brains are possible{of}, and the good values may only make them rarer.")
            }
            bugs => format!(
                "A known bug ({bugs}) causes split brains{of}. No setting fixes it, so the good values may only make them \
                 rarer."
            ),
        })
    }

    fn costs(&self, choice: &Choice) -> Vec<String> {
        let (label, mut sentences) = (self.label(choice), Vec::new());
        if let Some(seconds) = self.failover_curve().and(choice.failover()) {
            let supported = if self.choices.iter().any(|it| it.is_good() && it.needs_newer_sanlock())
                && !choice.needs_newer_sanlock()
            {
                " that sanlock 3.8.5 supports"
            } else {
                ""
            };
            sentences.push(format!(
                "Of the good values{supported}, {label} gives the fastest failover: about {seconds:.0} s after a \
                 host dies."
            ));
        }
        // Users set the wait on their hosts, but not the time to reconnect.
        let of_hosts = choice.points.iter().filter_map(|point| point.wait.as_deref()?.split(",reconnect=").next());
        let mut waits = of_hosts.collect::<Vec<_>>();
        waits.sort_unstable();
        waits.dedup();
        if !waits.is_empty() {
            sentences.push(format!(
                "Also change how long I/O waits for the storage: {label} needs {}.",
                waits.join(" and ")
            ));
        }
        let failing = choice.points.iter().enumerate().filter(|(_, point)| point.io_errors.value > 0.0);
        let failing = failing.map(|(file, _)| self.name_of(file)).collect::<Vec<_>>();
        if !failing.is_empty() {
            let names = listed(&failing.iter().map(String::as_str).collect::<Vec<_>>());
            let place = if self.files.len() > 1 { format!(" in {names}") } else { String::new() };
            sentences.push(format!(
                "With {label}, writes can still fail{place}, because the storage is away for longer than I/O waits."
            ));
        }
        sentences
    }

    /// Says why choices are unsafe or not tested.
    fn reasons(&self) -> Vec<String> {
        let reason = |choice: &Choice| {
            let (file, point) = choice.points.iter().enumerate().find(|(_, it)| it.standing == choice.standing())?;
            let of = if self.files.len() > 1 { format!(" in {}", self.name_of(file)) } else { String::new() };
            Some(format!("{}{of}. {}", point.standing.words(), point.reason.as_ref()?))
        };
        let mut sentences = Vec::new();
        if self.is_grid() {
            for sentence in self.choices.iter().filter_map(reason).map(|reason| format!("Some pairs are {reason}")) {
                sentences.extend(Some(sentence).filter(|it| !sentences.contains(it)));
            }
        } else {
            for choices in self.choices.chunk_by(|one, other| reason(one) == reason(other)) {
                sentences.extend(reason(&choices[0]).map(|reason| format!("{} is {reason}", self.span(choices))));
            }
        }
        sentences
    }

    /// Returns paragraphs about what the runs need not show. One that is not about all files names its own.
    pub fn warnings(&self) -> Vec<String> {
        let mut all = Vec::new();
        for (index, file) in self.files.iter().enumerate() {
            for warning in &file.warnings {
                let is_common = self.files.iter().all(|other| other.warnings.contains(warning));
                let text = if is_common { warning.clone() } else { format!("{}: {warning}", self.name_of(index)) };
                all.extend(Some(text).filter(|it| !all.contains(it)));
            }
        }
        all
    }

    /// Says what was run, and how much a good value proves.
    pub fn caption(&self) -> String {
        let points = || self.choices.iter().flat_map(|choice| &choice.points);
        let counts = || points().map(|point| point.runs as u64);
        let (fewest, most) = (counts().min().unwrap_or(0), counts().max().unwrap_or(0));
        let more = if most > fewest {
            format!(" A good value next to a bad value had {} runs.", grouped(most))
        } else {
            String::new()
        };
        let of_gate = if points().any(|point| point.gate_runs > 0) { ", plus the runs that `gate` adds" } else { "" };
        let mut profiles = self.files.iter().map(|file| file.profile).collect::<Vec<_>>();
        profiles.sort_unstable();
        profiles.dedup();
        let (_, rate) = crate::confidence::clopper_pearson(0, fewest, 0.95);
        format!(
            "Each {} had {} under {}{of_gate}.{more} Harm that affects under {:.1} % of runs may be missed (95 % \
             confidence).",
            if self.is_grid() { "pair" } else { "value" },
            counted(fewest, "run"),
            profiles.join(" or "),
            100.0 * rate
        )
    }
}
