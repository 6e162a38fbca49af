//! Decides by a host's status whether the trouble in its log is over.

use crate::status::daemon::number;
use crate::status::lockspace::Health;
use explain::{Explanation, Sequel, Troubled, Troubles};
use inputs::status::{Joined, Status};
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
    NotJoined,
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
    /// Judges an `event`, whose most telling message comes first. `lost` has the lockspaces that the log does not show
    /// as joined again. `is_beside`: whether the log was found in the folder of the status.
    pub(super) fn of(
        status: &Status,
        event: &[&Explanation],
        lost: &BTreeSet<String>,
        troubles: &Troubles,
        is_beside: bool,
    ) -> Present {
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
        let any_since = |key: &str, clock: Option<u64>| {
            sound.iter().any(|joined| has_booted || number(&joined.keys, key).is_some_and(|at| Some(at) >= clock))
        };
        let has_loss = !lost.is_empty() || is_in_doubt(event);
        if has_loss {
            let is_back = |name: &String| sound.iter().any(|joined: &&Joined| joined.name == *name);
            let mut named = lost.iter().filter(|name| !name.is_empty()).peekable();
            // After a boot, the host need not have the same lockspaces as before.
            let has_joined = match named.peek() {
                Some(_) if !has_booted => named.all(is_back),
                _ => any_since("acquire_last_success", event[0].clock),
            };
            if !has_joined {
                return Present::NotJoined;
            }
        }
        if sequel.is_some() {
            return Present::Recovered;
        }
        let is_over = has_loss || any_since("renewal_last_success", last);
        // The outage may still go on.
        if !is_over && !sound.is_empty() {
            return Present::Unknown;
        }
        let mut names = BTreeSet::new();
        let mut is_complete = true;
        for troubled in troubles.lockspaces.iter().filter(|_| !has_booted) {
            let found = find(troubled, &sound, troubles);
            let has_since = |key: &str| found.is_some_and(|joined| is_since(troubled, number(&joined.keys, key)));
            let is_renewed = has_since("renewal_last_success");
            is_complete &= is_renewed && (!troubled.needs_new_join || has_since("acquire_last_success"));
            names.extend(troubled.name.clone().filter(|_| !is_renewed));
        }
        if !is_complete {
            return Present::Unaccounted { names };
        }
        if is_over { Present::Recovered } else { Present::Unknown }
    }
}

fn is_since(troubled: &Troubled, clock: Option<u64>) -> bool {
    clock.is_some() && clock >= troubled.clock
}

/// Looks for a troubled lockspace among the `sound` ones of a status of the same boot. Only its name or its tag
/// identifies it: a later join may be that of any lockspace.
fn find<'a>(troubled: &Troubled, sound: &[&'a Joined], troubles: &Troubles) -> Option<&'a Joined> {
    let has_kept_tag = |joined: &Joined| {
        // A later join can have the same tag, from another daemon.
        let first_join = troubles.first_joins.get(&joined.name).copied();
        let is_new = is_since(troubled, first_join.or(number(&joined.keys, "acquire_last_success")));
        troubled.space_id.is_some() && number(&joined.keys, "space_id") == troubled.space_id && !is_new
    };
    sound.iter().copied().find(|joined| match &troubled.name {
        Some(name) => joined.name == *name,
        None => has_kept_tag(joined),
    })
}
