//! Shows progress on standard error: the work done, the failures so far, and an estimate of the remaining time. There
//! is an estimate only if the caller states what the items cost: a seed of one scenario can take a hundred times as
//! long as a seed of another.
//!
//! A terminal shows one line with a bar, which is overwritten again and again. Otherwise, a plain line is written every
//! ten seconds.

use crate::terminal::interrupt;
use harness::internal::campaigns::{CampaignOptions, Seeds};
use harness::internal::stopwatch::Stopwatch;
use harness::internal::supervisor::{Supervisor, Update};
use lease_core::printable::shown;
use reports::table::short;
use std::io::{IsTerminal as _, Write as _};
use std::sync::Mutex;
use std::time::Duration;

/// The time between two updates of the line on a terminal.
const REDRAW: Duration = Duration::from_millis(100);
/// The time between two lines if there is no terminal.
const PLAIN: Duration = Duration::from_secs(10);
/// The longest line on a terminal. A longer line would wrap at the usual width, and could not be erased.
const WIDTH: usize = 79;
/// The columns of the bar on a terminal.
const BAR: usize = 20;
/// The remaining time is estimated only after this share of the work.
const ENOUGH_TO_ESTIMATE: f64 = 0.1;

/// Moves the cursor to the beginning of its line, and erases the line.
const ERASE_LINE: &str = "\r\x1b[K";

/// Shows the progress of a task.
pub(crate) struct Progress {
    /// Whether standard error is a terminal.
    terminal: bool,
    /// Whether the user wants no progress.
    is_quiet: bool,
    watch: Stopwatch,
    /// What is counted, such as `seeds`.
    unit: &'static str,
    state: Mutex<State>,
}

/// What the display shows.
#[derive(Default)]
struct State {
    /// The number of finished items.
    done: u64,
    /// The number of all items. `None` if it is not known.
    total: Option<u64>,
    /// Replaces `done` and `total` for the bar, and allows an estimate. `None` if the costs are not known.
    cost: Option<Cost>,
    failures: u64,
    /// The current step of the work.
    what: String,
    /// When the last line was written, counted from the start of the task.
    last: Duration,
}

/// Amounts of work, in any unit.
struct Cost {
    done: u64,
    total: u64,
    /// The cost of each counted item.
    of_item: u64,
}

impl State {
    /// Returns the number of all items. `None` if it is not known, or if more items than planned were necessary.
    fn total(&self) -> Option<u64> {
        self.total.filter(|total| *total >= self.done)
    }

    /// Returns the share of the work that is done. `None` if the amount of work is not known.
    fn share(&self) -> Option<f64> {
        let (done, total) = match &self.cost {
            Some(cost) => (cost.done, cost.total),
            None => (self.done, self.total()?),
        };
        (total > 0 && done <= total).then(|| done as f64 / total as f64)
    }
}

impl Progress {
    /// Starts the display for a task. `unit` names what is counted; `total` is `None` if the amount is not known.
    pub(crate) fn new(unit: &'static str, total: Option<u64>, is_quiet: bool) -> Progress {
        let terminal = !is_quiet && std::io::stderr().is_terminal();
        Progress {
            terminal,
            is_quiet,
            watch: Stopwatch::start(),
            unit,
            state: Mutex::new(State { total, ..State::default() }),
        }
    }

    /// Starts the display for a task that has steps, and nothing to count.
    pub(crate) fn of_steps(is_quiet: bool) -> Progress {
        Progress::new("", None, is_quiet)
    }

    /// Starts the display for `total` items that all cost about the same, such as the seeds of one scenario.
    pub(crate) fn of_similar(unit: &'static str, total: u64, is_quiet: bool) -> Progress {
        let progress = Progress::new(unit, Some(total), is_quiet);
        progress.set_cost(0, total, 1);
        progress
    }

    /// Starts the display for so many `campaigns`.
    pub(crate) fn of_campaigns(campaigns: usize, options: &CampaignOptions, is_quiet: bool) -> Progress {
        let range = options.seeds.range();
        // With a budget, the number of seeds is not known in advance.
        let total = match (&options.seeds, options.budget) {
            (Seeds::Timed(_), _) | (_, Some(_)) => None,
            (Seeds::One(_), _) => Some(campaigns as u64),
            _ => Some((range.end - range.start).saturating_mul(campaigns as u64)),
        };
        match (total, campaigns) {
            (Some(total), 1) => Progress::of_similar("seeds", total, is_quiet),
            _ => Progress::new("seeds", total, is_quiet),
        }
    }

    /// Counts `done` more items as finished, and adds their cost if one is set.
    pub(crate) fn add(&self, done: u64) {
        self.change(|state| {
            state.done += done;
            state.cost.iter_mut().for_each(|cost| cost.done += done * cost.of_item);
        });
    }

    /// Names the step that is running, for the end of the line.
    pub(crate) fn set_step(&self, what: String) {
        self.change(|state| state.what = what);
    }

    /// Bases the bar and the remaining time on estimated costs instead of the number of items. The costs are in any one
    /// unit: that of the work that is done, of all work, and of each item that is added from now on.
    pub(crate) fn set_cost(&self, done: u64, total: u64, of_item: u64) {
        self.change(|state| state.cost = Some(Cost { done, total, of_item }));
    }

    /// Sets the amount of work done, and the current step.
    pub(crate) fn set_done(&self, done: u64, what: String) {
        self.change(|state| (state.done, state.what) = (done, what));
    }

    /// Counts a failure. Prints the description of the first failure at once, in lines that are not overwritten.
    pub(crate) fn add_failure(&self, description: &str) {
        let mut state = self.lock();
        state.failures += 1;
        if state.failures == 1 && !self.is_quiet {
            let erase = if self.terminal { ERASE_LINE } else { "" };
            for line in description.lines() {
                let _ = writeln!(std::io::stderr(), "{erase}{}", shown(line));
            }
        }
    }

    /// Locks the state, even if another thread has panicked with it.
    fn lock(&self) -> std::sync::MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Applies a change to the state, and writes the line again if enough time has passed since it was last written.
    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.lock();
        change(&mut state);
        let now = self.watch.elapsed();
        let interval = if self.terminal { REDRAW } else { PLAIN };
        if now.saturating_sub(state.last) < interval || self.is_quiet {
            return;
        }
        state.last = now;
        let line = progress_line(&state, self.unit, now);
        // If this cannot be written, the work continues without it.
        let _ = if self.terminal {
            write!(std::io::stderr(), "{ERASE_LINE}{}", text::wrap::cut(&(bar(&state) + &line), WIDTH))
        } else {
            writeln!(std::io::stderr(), "{line}")
        };
    }
}

impl Supervisor for Progress {
    fn may_begin(&self) -> bool {
        interrupt::may_begin()
    }

    fn may_go_on(&self) -> bool {
        interrupt::may_go_on()
    }

    fn update(&self, update: Update<'_>) {
        match update {
            Update::Step(what) => self.set_step(what),
            Update::Cost { done, total, of_seed } => self.set_cost(done, total, of_seed),
            Update::Run(..) | Update::FurtherRun => self.add(1),
            Update::States(title, counts) => {
                let (unique, generated) = (counts.unique, short(counts.generated as f64));
                self.set_step(format!("{unique} states  {title}, {generated} generated, {} MiB", counts.bytes >> 20));
            }
            Update::Failure(_) => self.add_failure(""),
        }
    }
}

impl Drop for Progress {
    /// Erases the line, so that the results begin on a clean line.
    fn drop(&mut self) {
        if self.terminal {
            let _ = write!(std::io::stderr(), "{ERASE_LINE}");
        }
    }
}

/// Draws the share of the work that is done. Empty if that is not known.
fn bar(state: &State) -> String {
    let draw = |share: f64| format!("[{:-<BAR$}] ", "#".repeat((share * BAR as f64) as usize));
    state.share().map(draw).unwrap_or_default()
}

/// Returns the line about the progress: the time so far, the work done, the failures, the estimated rest, and the
/// current step.
fn progress_line(state: &State, unit: &str, elapsed: Duration) -> String {
    let State { done, failures, what, .. } = state;
    let failures = match failures {
        0 => String::new(),
        1 => ", 1 failure".to_owned(),
        failures => format!(", {failures} failures"),
    };
    let seconds = elapsed.as_secs_f64();
    let total = state.total().map_or(String::new(), |total| format!(" of {total}"));
    let share = state.share().filter(|share| state.cost.is_some() && (ENOUGH_TO_ESTIMATE..1.0).contains(share));
    let left = share.map_or(String::new(), |share| format!(", about {:.0} s left", seconds / share - seconds));
    let work = if unit.is_empty() { String::new() } else { format!("{done}{total} {unit}{failures}{left}  ") };
    format!("{seconds:.0} s: {work}{}", shown(what)).trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_has_the_total_the_failures_and_the_time_left() {
        let progress = Progress::of_similar("seeds", 400, false);
        let line = || progress_line(&progress.lock(), "seeds", Duration::from_secs(5));
        progress.set_step("swarm".to_owned());
        progress.add(20);
        progress.lock().failures = 1;
        // It is too early for an estimate.
        assert_eq!(line(), "5 s: 20 of 400 seeds, 1 failure  swarm");
        progress.add(80);
        progress.lock().failures = 2;
        assert_eq!(line(), "5 s: 100 of 400 seeds, 2 failures, about 15 s left  swarm");
    }

    #[test]
    fn items_of_unknown_cost_are_only_counted() {
        let state = State { done: 100, total: Some(400), ..State::default() };
        assert_eq!(progress_line(&state, "seeds", Duration::from_secs(5)), "5 s: 100 of 400 seeds");
        assert_eq!(bar(&state), "[#####---------------] ");
    }

    #[test]
    fn a_total_that_was_exceeded_is_not_shown() {
        let progress = Progress::of_similar("seeds", 3, false);
        progress.add(6);
        let state = progress.lock();
        assert_eq!(progress_line(&state, "seeds", Duration::from_secs(5)), "5 s: 6 seeds");
        assert_eq!(bar(&state), "");
    }

    #[test]
    fn many_cheap_seeds_count_less_than_their_number() {
        let progress = Progress::new("seeds", None, false);
        progress.set_cost(7_000, 10_000, 5);
        progress.add(100);
        let state = progress.lock();
        assert_eq!(progress_line(&state, "seeds", Duration::from_secs(30)), "30 s: 100 seeds, about 10 s left");
        assert_eq!(bar(&state), "[###############-----] ");
    }
}
