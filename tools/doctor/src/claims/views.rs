//! Compares what a host sees of another in a lockspace with that host's own status. If both renew, and one does not see
//! it, they do not have the same disk: each can take the leases of the other.

use super::{Host, MOMENT, Table};
use crate::findings::Finding;
use crate::status::daemon::number;
use crate::status::{lockspace, names};
use inputs::status::{HostState, Joined, Seen, Status};
use std::collections::{BTreeMap, BTreeSet};

const KIND: &str = "hosts-see-different-disks";
/// So many pairs of hosts are named.
const NAMED_MAX: usize = 6;

/// A host that renews, and that another does not see.
struct Unseen<'a> {
    /// If not, the outputs may be of different moments.
    is_certain: bool,
    /// The outdated entry that the other host has, if any.
    entry: Option<&'a Seen>,
}

impl<'a> Host<'a> {
    fn renewing(&self) -> impl Iterator<Item = (&'a Status, &'a Joined)> {
        let all = self.statuses.iter().flat_map(|status| status.lockspaces.iter().map(move |joined| (*status, joined)));
        all.filter(|(status, joined)| lockspace::renews(status, joined))
    }

    /// `None`: this host sees the renewals of `other`, or its outputs do not tell.
    fn misses(&self, other: &Host<'_>, status: &Status, joined: &Joined) -> Option<Unseen<'a>> {
        let (_, own) = self.renewing().find(|(_, own)| own.name == joined.name && own.host_id != joined.host_id)?;
        let listed = |id| {
            let entries = self.seen.iter().copied().filter(|seen| seen.lockspace == joined.name && seen.host_id == id);
            entries.max_by_key(|seen| (seen.generation, seen.timestamp, seen.last_check))
        };
        listed(own.host_id)?;
        let (entry, value) = (listed(joined.host_id), |key| number(&joined.keys, key));
        let (generation, io_timeout) = (value("host_generation")?, value("io_timeout")?);
        if let Some(seen) = entry.filter(|seen| seen.generation == 0 || seen.generation >= generation) {
            // A host that pauses for eight io_timeouts never renews again in that generation. So the moments of the
            // outputs do not matter here.
            let silence = if seen.last_live > 0 { seen.last_check.saturating_sub(seen.last_live) } else { 0 };
            let is_dead = seen.state == Some(HostState::Dead) || silence > 9 * io_timeout;
            let is_late = is_dead || seen.state == Some(HostState::Fail) || silence > 3 * io_timeout;
            let has_renewed =
                seen.generation == generation && (1..value("renewal_last_success")?).contains(&seen.timestamp);
            return (is_late && has_renewed).then_some(Unseen { is_certain: is_dead && !seen.no_timeout, entry });
        }
        let joined_for = number(&status.daemon, "monotime")?.saturating_sub(value("acquire_last_success")?);
        let are_simultaneous = !self.dates.is_empty() && !other.dates.is_empty() && !self.is_apart_from(other);
        let has_had_time = joined_for > MOMENT + 4 * number(&own.keys, "io_timeout")?;
        Some(Unseen { is_certain: are_simultaneous && has_had_time, entry })
    }
}

impl Table<'_> {
    /// Adds a finding for each lockspace in which hosts do not see each other. It replaces those that call them late or dead.
    pub(crate) fn compare_views(&self, found: &mut Vec<Finding>) {
        let mut pairs = BTreeMap::<_, BTreeSet<_>>::new();
        for (viewer, other) in self.hosts.iter().flat_map(|one| self.hosts.iter().map(move |other| (one, other))) {
            for (status, joined) in other.renewing().filter(|_| viewer.label != other.label) {
                let Some(Unseen { is_certain, entry }) = viewer.misses(other, status, joined) else { continue };
                let place = entry.map(names::host);
                found.retain(|it| !["host-dead", "host-late"].contains(&it.kind) || Some(&it.place) != place.as_ref());
                let pair = format!("{} does not see {}", viewer.label, other.label);
                pairs.entry((joined.name.as_str(), is_certain)).or_default().insert(pair);
            }
        }
        for ((lockspace, is_certain), pairs) in pairs {
            let more = if pairs.len() > NAMED_MAX { ", and so on" } else { "" };
            let named = pairs.into_iter().take(NAMED_MAX).collect::<Vec<_>>().join(", ");
            let (place, what) = (names::lockspace(lockspace), format!("each host renews there, but {named}{more}"));
            found.push(if is_certain {
                let what = format!("{what}. So they do not have the same disk, and two hosts can own one lease");
                Finding::wrong(KIND, place, what).advise(
                    "start no VM and activate no volume. Look for a mirror that has split, a copy of the disk, or a \
                     mount that is missing. Each side may have written data of its own, so save both before you join \
                     them",
                )
            } else {
                let what = format!("{what}. One may have just joined or recovered, or they do not have the same disk");
                Finding::open(KIND, place, what).advise(
                    "in a few minutes, collect the outputs of all hosts at the same time, each with `date \
                     '+collected at %s'`",
                )
            });
        }
    }
}
