//! The table of a comparison: its figures, its rows for a terminal, and the sentences around it.

use super::{Cell, Column, Comparison, Estimate, Figure, Measure};
use scenarios::ProfileName;
use text::number::counted;

/// Where a figure is shown. Each place includes those below it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Chart,
    Table,
    /// The verbose table, and that of the page.
    Details,
}

impl Comparison {
    /// Says what was run, and explains the words and the intervals of the table.
    pub fn caption(&self) -> String {
        let terms = self.terms().join(" ");
        let moment =
            if self.draws_moment && !self.has_logged_moment() { " The outage's start time varies by run." } else { "" };
        format!("{}{moment} {terms} Brackets show 95 % confidence intervals.", self.introduction())
    }

    fn has_logged_moment(&self) -> bool {
        self.columns.iter().any(|column| column.lost_leases_at_logged_moment.is_some())
    }

    /// Says what was run.
    #[doc(hidden)]
    pub fn introduction(&self) -> String {
        let sanlock = match self.profile.parse() {
            Ok(ProfileName::Sanlock385) => "sanlock 3.8.5".to_owned(),
            Ok(ProfileName::Sanlock51) => "sanlock 5.1.1".to_owned(),
            Ok(ProfileName::Hardened) => {
                "a sanlock with all known fixes, which exists only in leaselab and cannot be installed".to_owned()
            }
            _ => format!("--profile {}", self.profile),
        };
        let (scenario, runs) = (&self.scenario, counted(self.runs, "run"));
        let mut text = format!("Each setting had {runs} of {scenario} with {sanlock}.");
        if self.has_logged_moment() {
            text += " The outage is as long as the logged one. Its timing matters, so it starts at a random time, \
                     except in the row for the logged moment. Later operator actions are left out.";
        }
        if self.columns.iter().any(|column| column.still_down.value > 0.0) {
            let end = if self.has_volumes { "a host had the volume active again" } else { "the restart" };
            text += &format!(" \"Over\" means that runs ended before {end}.");
        }
        text
    }

    /// Returns the figures of the table: those that some run has with some setting.
    pub fn figures(&self) -> Vec<Figure> {
        let mut figures = Vec::new();
        let has_logged_moment = self.has_logged_moment();
        // The first figures are about lost leases. That none is lost is a result of its own.
        let always_shown = 1 + usize::from(has_logged_moment);
        // A format has the factor for the figures, their number of decimals, their unit, and the number of a full bar.
        let (percent, count, seconds) = ((100.0, 1, " %", 100.0), (1.0, 2, "", 1.0), (1.0, 0, " s", 1.0));
        let mut add = |title: &str, (factor, digits, unit, full), place: Place, measure: Measure| {
            let none = Cell { value: "none".to_owned(), interval: None, number: 0.0 };
            let cell = |column| {
                measure(column).map_or(none.clone(), |estimate: Estimate| estimate.to_cell(factor, digits, unit))
            };
            let cells = self.columns.iter().map(cell).collect::<Vec<_>>();
            if figures.len() < always_shown || cells.iter().any(|cell| cell.number > 0.0) {
                let (is_drawn, is_detail) = (place == Place::Chart, place == Place::Details);
                figures.push(Figure { title: title.to_owned(), cells, is_drawn, is_detail, full });
            }
        };
        add("Runs with lost leases", percent, Place::Chart, |column| Some(column.lost_leases));
        add("Lost at the logged moment", percent, Place::Chart, |column| column.lost_leases_at_logged_moment);
        add("Hosts not joined per run", count, Place::Chart, |column| Some(column.never_joined));
        let killed = if self.has_machines { "VMs killed per run" } else { "Programs killed per run" };
        add(killed, count, Place::Chart, |column| Some(column.killed));
        add("VMs paused per run", count, Place::Table, |column| Some(column.paused));
        add("Hosts reset per run", count, Place::Chart, |column| Some(column.resets));
        add("Runs with a split brain", percent, Place::Chart, |column| Some(column.split_brains));
        add("Split brain per run", (1.0, 2, " s", 1.0), Place::Chart, |column| Some(column.two_owners_seconds));
        add("Volumes with two writers", count, Place::Chart, |column| column.volumes_written_twice);
        add("Runs with unlocked writes", percent, Place::Chart, |column| column.unlocked_writes);
        add("Runs with lesser violations", percent, Place::Table, |column| column.lesser_violations);
        add("Volumes with I/O errors", count, Place::Table, |column| column.volumes_with_failed_writes);
        let [median, worst, never] = if self.has_volumes {
            ["Median time out of use", "Out of use, worst 1 %", "Still out of use per run"]
        } else {
            ["Median downtime", "Downtime, worst 1 %", "Never restarted per run"]
        };
        // A bar for a lower bound would show how long the runs were.
        let is_known = |column: &Column| column.downtime_median_seconds.is_none_or(|median| !median.is_lower_bound);
        let are_known = self.columns.iter().all(is_known);
        add(median, seconds, if are_known { Place::Chart } else { Place::Table }, |column| {
            column.downtime_median_seconds
        });
        add(worst, seconds, Place::Details, |column| column.downtime_99_seconds);
        add(never, count, Place::Table, |column| Some(column.still_down));
        if has_logged_moment || !are_known {
            add("Stop to restart, median", seconds, Place::Details, |column| column.restart_median_seconds);
        }
        if let Some(figure) = self.broken_limits() {
            figures.push(figure);
        }
        figures
    }

    /// Returns the figure of the runs that break `never` or `max_downtime`. `None`: the scenario has neither.
    fn broken_limits(&self) -> Option<Figure> {
        let cell = |column: &Column| {
            let runs = column.runs_breaking_limits?;
            let is_open = runs == 0 && !column.is_tested();
            let value = if is_open { "not tested".to_owned() } else { format!("{runs} of {}", self.runs) };
            Some(Cell { value, interval: None, number: runs as f64 })
        };
        let cells = self.columns.iter().map(cell).collect::<Option<_>>()?;
        Some(Figure {
            title: "Runs over the limits".to_owned(),
            cells,
            is_drawn: true,
            is_detail: false,
            full: self.runs as f64,
        })
    }

    /// Names the harms that no run had with any setting, in a sentence. The table leaves them out. `None`: there are
    /// none.
    pub fn never(&self) -> Option<String> {
        let reset: (&str, Measure) = ("a host reset", |column| Some(column.resets));
        let harms: Vec<(&str, Measure)> = if self.has_volumes {
            vec![reset, ("two hosts writing to one volume", |column| Some(column.split_brains))]
        } else {
            let kill = if self.has_machines { "a killed VM" } else { "a killed program" };
            vec![
                (kill, |column| Some(column.killed)),
                reset,
                ("two owners of a lease", |column| Some(column.split_brains)),
            ]
        };
        let is_absent = |measure: Measure| self.columns.iter().filter_map(measure).all(|harm| harm.value == 0.0);
        let absent = harms.into_iter().filter(|(_, measure)| is_absent(*measure)).map(|(words, _)| words);
        let absent = absent.collect::<Vec<_>>();
        let runs =
            if self.columns.iter().any(|column| column.gate_has_split_brain) { "run in the table" } else { "run" };
        Some(match absent.split_last()? {
            (only, []) => format!("No {runs} had {only}."),
            (last, others) => format!("No {runs} had {} or {last}.", others.join(", ")),
        })
    }

    /// Returns the rows of the table for a terminal: the name of a figure, and its value in each column. If a column
    /// has a mark, the marks are the first row.
    pub fn rows(&self) -> Vec<Vec<String>> {
        self.rows_with(true)
    }

    /// Returns the [`Comparison::rows`]. Without `has_details`, they lack the intervals and the minor figures.
    #[doc(hidden)]
    pub fn rows_with(&self, has_details: bool) -> Vec<Vec<String>> {
        let mut rows = Vec::new();
        let mut marks = vec![String::new()];
        for index in 0..self.columns.len() {
            marks.push(self.mark(index).map_or(String::new(), |mark| format!("^ {mark}")));
        }
        if marks.iter().any(|mark| !mark.is_empty()) {
            rows.push(marks);
        }
        for figure in self.figures().into_iter().filter(|figure| has_details || !figure.is_detail) {
            let mut row = vec![figure.title];
            for cell in figure.cells {
                row.push(match cell.interval {
                    Some(interval) if has_details => format!("{} {interval}", cell.value),
                    _ => cell.value,
                });
            }
            rows.push(row);
        }
        rows
    }
}
