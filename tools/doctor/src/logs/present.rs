//! Decides by a host's status whether the trouble in its log is over.

use super::standing::{Standing, is_renewed_since};
use crate::status::daemon::number;
use crate::status::lockspace::Health;
use explain::{Explanation, OF_A_LOSS, Sequel, Troubles};
use inputs::status::Status;
use std::collections::BTreeSet;

/// The log and the status in one folder were collected within this time, in seconds.
const COLLECTION_MAX: u64 = 600;

/// What a status says about an event in the log of its host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Present {
    /// There is no status, or it may be older than the event.
    Unknown,
    /// The status has a finding of its own about late renewals or lost leases.
    Failing,
    /// The host has lost a lockspace, and is not in it again.
    NotJoined {
        /// The lockspaces without a renewal, as far as the log names them.
        names: BTreeSet<String>,
    },
    /// The status shows no renewal of a lockspace that was in trouble. The host may have left it on purpose.
    Unaccounted {
        /// Those whose names the log states.
        names: BTreeSet<String>,
    },
    /// The event is over.
    Recovered,
}

/// Whether the log has a join after an event, which need not be of the lockspace that was lost.
pub(super) fn is_in_doubt(event: &[&Explanation]) -> bool {
    event.iter().any(|message| message.sequel == Some(Sequel::Uncertain))
}

impl Present {
    /// Judges an `event`, whose most telling message comes first. `is_beside`: whether the log was found in the folder
    /// of the status.
    pub(super) fn of(status: &Status, event: &[&Explanation], troubles: &Troubles, is_beside: bool) -> Present {
        let Some(now) = number(&status.daemon, "monotime") else { return Present::Unknown };
        let sequel = event.iter().filter_map(|message| message.sequel).max().filter(|_| !is_in_doubt(event));
        let last = event.iter().filter_map(|message| message.clock).max();
        let has_booted =
            sequel == Some(Sequel::Booted) || is_beside && last.is_some_and(|last| last > now + COLLECTION_MAX);
        if event[0].id == "watchdog-client-dead" {
            // A new daemon looks healthy while the watchdog runs out for the old one.
            let is_over = has_booted || last.is_some_and(|last| now > last + COLLECTION_MAX);
            return if is_over { Present::Recovered } else { Present::Unknown };
        }
        let is_failing = |joined| matches!(Health::of(status, joined), Health::Late | Health::Killing | Health::Lost);
        if status.lockspaces.iter().any(is_failing) {
            return Present::Failing;
        }
        if sequel.is_none() && !has_booted && !last.map_or(is_beside, |last| last <= now) {
            return Present::Unknown;
        }
        let sound = status.lockspaces.iter().filter(|joined| Health::of(status, joined) == Health::Sound);
        let sound = sound.collect::<Vec<_>>();
        if has_booted {
            return Present::after_boot(!sound.is_empty(), sequel, troubles);
        }
        let (standing, names) = Standing::of(troubles, &sound);
        if standing == Standing::Missing {
            return Present::NotJoined { names };
        }
        if sequel.is_some() {
            return Present::Recovered;
        }
        // The standing decides about a loss. An event of two logs can have one that is not among these troubles.
        let is_loss = troubles.has_loss() && event.iter().any(|message| OF_A_LOSS.contains(&message.id));
        let is_over = is_loss || sound.iter().any(|joined| is_renewed_since(joined, last));
        // The outage may still go on.
        if !is_over && !sound.is_empty() {
            return Present::Unknown;
        }
        if standing == Standing::Unaccounted {
            return Present::Unaccounted { names };
        }
        if is_over { Present::Recovered } else { Present::Unknown }
    }

    /// After a boot, the host need not have the same lockspaces as before.
    fn after_boot(has_joined: bool, sequel: Option<Sequel>, troubles: &Troubles) -> Present {
        let has_loss = troubles.has_loss_before_boot || troubles.has_loss();
        if has_loss && !has_joined {
            return Present::NotJoined { names: BTreeSet::new() };
        }
        if has_joined || sequel.is_some() { Present::Recovered } else { Present::Unknown }
    }
}
