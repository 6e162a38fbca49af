//! Looks for the troubled lockspaces of a log in a later status of the same boot, and judges each once.

use crate::status::daemon::number;
use explain::{Identity, Troubled, Troubles};
use inputs::status::Joined;
use std::collections::BTreeSet;

/// What a status shows of a troubled lockspace. Of several, the greatest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Standing {
    /// The status has a renewal of it since the trouble.
    Back,
    /// The host may have left it on purpose, or the logs do not identify it.
    Unaccounted,
    /// It was lost, and nothing in the status can be it.
    Missing,
}

impl Standing {
    /// Returns the worst standing, and the names of the lockspaces without a renewal. `sound` has the lockspaces of the
    /// status that show no trouble.
    pub(super) fn of(troubles: &Troubles, sound: &[&Joined]) -> (Standing, BTreeSet<String>) {
        let mut search = Search { troubles, sound, unrenewed: BTreeSet::new() };
        let worst = troubles.lockspaces.iter().map(|troubled| search.judge(troubled)).max();
        (worst.unwrap_or(Standing::Back), search.unrenewed)
    }
}

struct Search<'a> {
    troubles: &'a Troubles,
    sound: &'a [&'a Joined],
    unrenewed: BTreeSet<String>,
}

impl Search<'_> {
    fn judge(&mut self, troubled: &Troubled) -> Standing {
        match &troubled.identity {
            Identity::Name(name) => {
                let standing = self.by_name(name, troubled);
                if troubled.is_lost && self.find(name).is_none() { Standing::Missing } else { standing }
            }
            Identity::SpaceId(space_id) => self.by_tag(*space_id, troubled),
            Identity::LastRenewal { time, losses, warned } => self.by_warnings(*time, *losses, warned, troubled),
            _ if troubled.is_lost && !self.has_candidate(troubled.clock) => Standing::Missing,
            _ => Standing::Unaccounted,
        }
    }

    fn find(&self, name: &str) -> Option<&Joined> {
        self.sound.iter().copied().find(|joined| joined.name == name)
    }

    fn by_name(&mut self, name: &str, troubled: &Troubled) -> Standing {
        if self.find(name).is_some_and(|joined| is_renewed_since(joined, troubled.clock)) {
            return Standing::Back;
        }
        self.unrenewed.insert(name.to_owned());
        Standing::Unaccounted
    }

    fn by_tag(&self, space_id: u64, troubled: &Troubled) -> Standing {
        let is_back = |joined: &&Joined| {
            // A later join can have the same tag, from another daemon.
            let first_join = self.troubles.first_joins.get(&joined.name).copied();
            let joined_at = first_join.or(number(&joined.keys, "acquire_last_success"));
            let has_kept_tag =
                number(&joined.keys, "space_id") == Some(space_id) && !is_since(joined_at, troubled.clock);
            has_kept_tag && is_renewed_since(joined, troubled.clock)
        };
        if self.sound.iter().any(is_back) { Standing::Back } else { Standing::Unaccounted }
    }

    /// The lost lockspaces are among the `warned` ones that the host has not kept, if those are enough for the `losses`.
    fn by_warnings(&mut self, time: u64, losses: usize, warned: &BTreeSet<String>, troubled: &Troubled) -> Standing {
        let since = Some(time.saturating_add(1));
        let is_kept = |name: &str| self.find(name).is_some_and(|joined| !is_joined_since(joined, since));
        let names = warned.iter().filter(|name| !is_kept(name)).collect::<Vec<_>>();
        if names.len() < losses {
            // If the host seems to have kept what it has lost, the log may be of an earlier boot.
            let is_contradicted = warned.len() >= losses;
            return if is_contradicted || self.has_candidate(since) {
                Standing::Unaccounted
            } else {
                Standing::Missing
            };
        }
        let worst = names.iter().map(|name| self.by_name(name, troubled)).max().unwrap_or(Standing::Unaccounted);
        // The host may have joined one again, and then left it on purpose.
        let is_in_log = |name: &str| is_since(self.troubles.later_joins.get(name).copied(), since);
        let joins = names.iter().filter(|name| self.find(name).is_some() || is_in_log(name)).count();
        if joins < losses || !self.has_candidate(since) {
            return Standing::Missing;
        }
        // A line after the join is about another lockspace, to which a new daemon has given the tag.
        let is_after_last_line = |joined| is_joined_since(joined, troubled.clock);
        if names.iter().filter_map(|name| self.find(name)).all(is_after_last_line) {
            worst
        } else {
            Standing::Unaccounted
        }
    }

    /// Whether the status has a lockspace that can be a nameless one, which was lost at this time. One that another line
    /// names as lost can be it even with an older join, because the log may be of an earlier boot.
    fn has_candidate(&self, clock: Option<u64>) -> bool {
        let is_named_as_lost = |joined: &Joined| {
            let mut lost = self.troubles.lockspaces.iter().filter(|troubled| troubled.is_lost);
            lost.any(|troubled| matches!(&troubled.identity, Identity::Name(name) if *name == joined.name))
        };
        self.sound.iter().any(|joined| is_joined_since(joined, clock) || is_named_as_lost(joined))
    }
}

/// Trouble without a `clock` counts as earlier than any time.
fn is_since(time: Option<u64>, clock: Option<u64>) -> bool {
    time.is_some() && time >= clock
}

fn is_joined_since(joined: &Joined, clock: Option<u64>) -> bool {
    is_since(number(&joined.keys, "acquire_last_success"), clock)
}

pub(super) fn is_renewed_since(joined: &Joined, clock: Option<u64>) -> bool {
    is_since(number(&joined.keys, "renewal_last_success"), clock)
}
