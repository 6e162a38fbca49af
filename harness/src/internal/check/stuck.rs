//! Counts the stuck states for `check --stuck-states`.

use super::counterexample::path_in_words;
use super::search::{SearchOptions, stop_reason, with_stop_flag};
use crate::internal::supervisor::Supervisor;
use model::checker::search::Options;
use model::checker::{Searched, StuckReason};
use reports::results::CheckResult;
use reports::scope::Stuck;

/// The result of the count.
pub enum StuckStates {
    /// One group for each reason. The group with the nearest state comes first.
    Counted(Vec<Group>),
    /// The count has ended early, after this many states.
    Stopped { why: String, states: u64 },
}

/// The stuck states that have one reason.
pub struct Group {
    /// `None`: no reason is known, so these states are not expected.
    pub reason: Option<StuckReason>,
    pub states: u64,
    /// The steps to the nearest of these states, in words.
    pub steps: Vec<String>,
    /// That state in words.
    pub end: String,
}

impl StuckStates {
    /// Counts the stuck states of a space. `title` names the search in the progress display.
    pub fn count<S: Searched>(
        space: &S,
        options: &Options,
        search_options: &SearchOptions,
        supervisor: &dyn Supervisor,
        title: &str,
    ) -> StuckStates {
        let (all, groups) = with_stop_flag(search_options, supervisor, title, |stop, progress| {
            space.stuck_by_reason(options, progress, stop)
        });
        if let Some(stop) = &all.stopped {
            return StuckStates::Stopped { why: stop_reason(stop, search_options, supervisor), states: all.unique };
        }
        let groups = groups.iter().map(|group| {
            let (steps, end) = path_in_words(space, &group.nearest);
            Group { reason: group.reason, states: group.states, steps, end }
        });
        StuckStates::Counted(groups.collect())
    }

    /// Returns the number of stuck states. `None`: the count has ended early.
    pub fn total(&self) -> Option<u64> {
        matches!(self, StuckStates::Counted(_)).then(|| self.groups().iter().map(|group| group.states).sum())
    }

    pub fn groups(&self) -> &[Group] {
        match self {
            StuckStates::Counted(groups) => groups,
            StuckStates::Stopped { .. } => &[],
        }
    }

    /// Returns the groups for the JSON of a search with this result.
    pub fn for_json(&self, judged: &CheckResult) -> Vec<Stuck> {
        self.groups().iter().map(|group| Stuck::new(judged, group.reason, group.states, group.steps.clone())).collect()
    }
}
