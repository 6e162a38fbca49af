//! Remembers the lockspaces that a host's log leaves late or lost, so that a status can be checked for each.

use crate::course::NAMES_MAX;
use std::collections::BTreeMap;

/// A lockspace that was late or lost in the last boot of a log, which does not show that it has recovered.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Troubled {
    /// `None`: no line states it, as in a journal or a rotated log.
    pub name: Option<String>,
    /// The number in its tag, such as 3 for `s3`. `None`: the daemon that gave it the tag has ended.
    pub space_id: Option<u64>,
    /// When its last trouble was logged, in seconds since the host booted.
    pub clock: Option<u64>,
}

/// What a log leaves for a status to show.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Troubles {
    /// Each name is here once.
    pub lockspaces: Vec<Troubled>,
    /// When the log first has a join of each name, in seconds since the host booted.
    pub first_joins: BTreeMap<String, u64>,
}

fn space_id(tag: &str) -> Option<u64> {
    tag.strip_prefix('s')?.parse().ok()
}

impl Troubles {
    pub(crate) fn add(&mut self, tag: &str, name: Option<&str>, clock: Option<u64>) {
        let Some(space_id) = space_id(tag) else { return };
        self.end(tag, name);
        if self.lockspaces.len() < NAMES_MAX {
            self.lockspaces.push(Troubled { name: name.map(str::to_owned), space_id: Some(space_id), clock });
        }
    }

    pub(crate) fn join(&mut self, name: &str, clock: u64) {
        if self.first_joins.len() < NAMES_MAX {
            self.first_joins.entry(name.to_owned()).or_insert(clock);
        }
    }

    /// Forgets the lockspace with this tag, and its earlier joins under the same name.
    pub(crate) fn end(&mut self, tag: &str, name: Option<&str>) {
        if let Some(space_id) = space_id(tag) {
            self.lockspaces.retain(|troubled| troubled.space_id != Some(space_id));
        }
        if name.is_some() {
            self.lockspaces.retain(|troubled| troubled.name.as_deref() != name);
        }
    }

    /// A new daemon numbers its lockspaces from the start.
    pub(crate) fn forget_tags(&mut self) {
        for troubled in &mut self.lockspaces {
            troubled.space_id = None;
        }
    }
}
