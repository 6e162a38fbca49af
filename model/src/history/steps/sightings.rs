//! What a daemon's reads of a lockspace prove about the other hosts.

use super::records::{Owner, Record, Sectors};
use super::{Actor, Issued};
use crate::history::by_host_id::ByHostId;
use crate::instant::Instant;
use lease_core::numbers::{Generation, HostId, Span, Time};

/// One state of a record, and when the daemon first had it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Seen {
    state: (Generation, u64),
    pub(super) since: Time,
}

/// What the reads have shown of one host id.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Sighting {
    pub(super) latest: Seen,
    /// Threads may get their answers in another order than the disk has served them.
    pub(super) previous: Seen,
    pub(super) io_timeout: u64,
    pub(super) has_timeout: bool,
    /// When the latest generation was first read.
    pub(super) generation_since: Instant,
    /// The last generation that is known to be over. That stays true for ever.
    over: Generation,
    /// When the last read was issued that showed that no host has this host id.
    vacant: Option<Instant>,
}

/// The sightings of one daemon in one lockspace.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Sightings(ByHostId<Sighting>);

impl Sightings {
    pub(super) fn of(&self, id: HostId) -> Option<&Sighting> {
        self.0.get(id)
    }

    /// Whether an owner must have stopped, which the daemon has found in a resource at `found`.
    pub(super) fn is_over(&self, (id, generation): Owner, found: Instant) -> bool {
        self.of(id).is_some_and(|it| it.over >= generation || it.vacant.is_some_and(|vacant| vacant >= found))
    }

    /// Says what the daemon knows of a host that is not known to have stopped.
    pub(super) fn describe(&self, id: HostId, actor: &Actor<'_>) -> String {
        match self.of(id) {
            None => "it has not read the record of that host".to_owned(),
            Some(it) if !it.has_timeout => "that host has no timeout, and has neither left nor a dead mark".to_owned(),
            Some(it) => format!(
                "no read that was answered in time has shown that host to be gone, or silent for more than {} s: its last stamp was first read {} ms ago",
                actor.times().until_dead(it.io_timeout),
                actor.now.since(it.latest.since).micros() / 1_000
            ),
        }
    }

    /// The daemon may believe a dead mark that it has written itself.
    pub(super) fn note_dead_mark(&mut self, (id, generation): Owner) {
        if let Some(&known) = self.of(id) {
            self.0.get_or_insert(id, known).over = known.over.max(generation);
        }
    }

    pub(super) fn note_read(&mut self, sectors: Sectors<'_>, read: &Issued, own_io_timeout: u64, actor: &Actor<'_>) {
        // An answer may be as old as its read. It proves a death only if that began at the failure age or later.
        let limit = super::limit(own_io_timeout).min(Span::from_secs(actor.times().until_reset()));
        let unchanged_until = actor.now.min(read.clock.after(limit));
        for (sector, bytes) in sectors.written() {
            let (id, record) = (HostId(sector + 1), Record::of(bytes));
            let (generation, io_timeout) = (record.owner.1, record.io_timeout_or(own_io_timeout));
            if generation == Generation(0) && sectors.end > sectors.first + 1 {
                continue;
            }
            let (seen, has_timeout) =
                (Seen { state: (generation, record.stamp), since: actor.now }, record.has_timeout);
            let (generation_since, over, vacant) = (actor.at, Generation(0), None);
            let new =
                Sighting { latest: seen, previous: seen, io_timeout, has_timeout, generation_since, over, vacant };
            let known = self.0.get_or_insert(id, new);
            let before = [known.latest, known.previous].into_iter().find(|it| it.state == seen.state);
            if before.is_none() && (seen.state > known.latest.state || read.clock >= known.latest.since) {
                if generation != known.latest.state.0 {
                    known.generation_since = actor.at;
                }
                (known.previous, known.latest) = (known.latest, seen);
                (known.io_timeout, known.has_timeout) = (io_timeout, has_timeout);
            }
            let is_dead = before.is_some_and(|before| {
                has_timeout
                    && unchanged_until.since(before.since) > Span::from_secs(actor.times().until_dead(io_timeout))
            });
            let is_vacant = is_dead || record.stamp == 0 || record.owner.0 != id;
            let is_over = is_vacant || record.is_marked_dead;
            known.over = known.over.max(Generation(generation.0.saturating_sub(u64::from(!is_over))));
            known.vacant = known.vacant.max(is_vacant.then_some(read.at));
        }
    }
}

impl Sighting {
    pub(super) fn generation(&self) -> Generation {
        self.latest.state.0
    }
}
