//! What a drill or one of its steps needs of a build, and whether a build has that.

use super::Drill;
use crate::Sanlock;

/// What begins a line that states the need of a whole drill.
pub(super) const NEEDS: &str = "needs ";

#[cfg(supported)]
impl Sanlock {
    /// Whether the build has what this word of a drill stands for.
    pub(super) fn meets(&self, need: &str) -> bool {
        use lease_core::profile::Formats;
        use model::external::Programs as _;
        match need {
            "index" => self.has_index,
            "sanlock-3" => self.formats() == Formats::Sanlock3,
            "sanlock-5" => self.formats() == Formats::Sanlock5,
            _ => panic!("expected a need of a drill, found {need}"),
        }
    }

    /// Returns a step without the need that it may begin with, such as `[index] `. `None`: the build skips the step.
    pub(super) fn own_form(&self, step: &'static str) -> Option<&'static str> {
        let needing = step.strip_prefix('[').and_then(|rest| rest.split_once("] "));
        needing.map_or(Some(step), |(need, rest)| self.meets(need).then_some(rest))
    }
}

#[cfg(not(supported))]
impl Sanlock {
    fn meets(&self, _: &str) -> bool {
        match *self {}
    }
}

impl Drill {
    /// Whether a build has all that the drill tests.
    pub fn suits(&self, build: &Sanlock) -> bool {
        self.needs.iter().all(|need| build.meets(need))
    }
}
