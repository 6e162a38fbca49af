//! I-INDEX: a resource that was reported as created stays in the index, at the reported offset, until a client asks to
//! delete it. No offset is reported twice in the meantime.
//!
//! A request to delete a name, to remove its entry or to format the index may take effect at any time, or never. So the
//! check ends for the entry when the request is made. The same applies to a resource that is created while such a
//! request is in progress.
//!
//! Entries and fresh areas have no version, so nothing can refuse a write that lands after its host has given the lockspace up or has
//! gone down. That is a limit of the format, and the check accepts what such a write leaves.
//!
//! On disk, the index is followed by its private lease and the areas of its resources.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, IndexSetup, LockspaceIx, Process};
use lease_core::api::{Answer, DiskId, EngineEvent, IndexChange, IndexOperation, Place, Request};
use lease_core::format::{Name, RindexEntry};
use sim_disk::IoId;

pub(super) const EVENTS: Kinds =
    Kinds::of(&[Kind::Landed, Kind::Engine, Kind::Asked, Kind::Told, Kind::Down, Kind::DaemonDown]);

/// A resource that was reported as created. It must stay in the index.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct CreatedEntry {
    /// Where the index begins.
    index: Place,
    name: Name,
    /// The reported offset of the resource's area on the disk.
    offset: u64,
}

impl CreatedEntry {
    fn is_on_disk(&self, index: &IndexSetup, facts: &Facts<'_>) -> bool {
        let found = entry_on_disk(index, self.offset, facts);
        found.is_some_and(|entry| entry.name.same(&self.name) && entry.res_offset == self.offset)
    }
}

/// A request that creates or destroys entries, and that has not been answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct PendingRequest {
    host: Host,
    /// The sender. `None`: the administrator's agent.
    process: Option<Process>,
    /// Where the index begins.
    index: Place,
    operation: IndexOperation,
    /// For a create: whether a request or a late write that may destroy the new entry came at the same time.
    spoiled: bool,
}

/// What all indices must contain.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Indices {
    /// The entries that must be on disk.
    owed: Vec<CreatedEntry>,
    /// The requests to an index that have no answer yet.
    asked: Vec<PendingRequest>,
    /// The writes that were under way when their hosts began to give a lockspace up, with that lockspace and the times of
    /// their issue.
    outliving: Vec<(LockspaceIx, DiskId, IoId, Instant)>,
}

/// Whether `operation` may remove the entry of `name` at `offset`. `offset` is `None` while the resource is still being
/// created, and then any offset may be the entry's.
fn destroys(operation: &IndexOperation, name: &Name, offset: Option<u64>) -> bool {
    match operation {
        IndexOperation::Delete { name: deleted, .. } => deleted.same(name),
        IndexOperation::Update { offset: changed, change: IndexChange::Remove, .. } => {
            offset.is_none_or(|offset| offset == *changed)
        }
        // Recording another name at the offset overwrites the entry.
        IndexOperation::Update { name: recorded, offset: changed, change: IndexChange::Add } => {
            !recorded.same(name) && offset.is_none_or(|offset| offset == *changed)
        }
        IndexOperation::Format { .. } => true,
        IndexOperation::Create { .. } | IndexOperation::Lookup { .. } | IndexOperation::Rebuild => false,
    }
}

impl Indices {
    /// Follows the requests to an index and their answers, and checks the index after each create and each write.
    /// Forgets the requests of a daemon that ends.
    pub(super) fn on_event(
        &mut self,
        at: Instant,
        event: &Event,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        if facts.setup.indices.is_empty() {
            return Ok(());
        }
        let mut is_damaged = |index: &IndexSetup| {
            ledger.damage.touches_index(index) && excused.count(Excuse::DamagedArea, Property::Index)
        };
        match event {
            Event::Asked { host, process, request: Request::Index { place, operation, .. } } => {
                self.note_request(*host, *process, *place, *operation);
            }
            Event::Told { host, process, request: Request::Index { place, operation, .. }, result } => {
                let answered = self.close_request(*host, *process, *place, operation);
                if let (IndexOperation::Create { name, .. }, Ok(Answer::Indexed { offset, .. })) = (operation, result)
                    && answered.is_some_and(|asked| !asked.spoiled)
                {
                    self.check_created(at, *host, *place, *name, *offset, facts)?;
                    if let Some(index) = facts.setup.index_at(place.disk, place.offset).filter(|it| !is_damaged(it)) {
                        return self.check_entries_remain(at, *host, index, facts);
                    }
                }
            }
            Event::DaemonDown { host } | Event::Down { host, .. } => {
                self.asked.retain(|asked| asked.host != *host);
            }
            Event::Engine { host, event: EngineEvent::Killing { lockspace, .. } } => {
                let Some(instance) = ledger.instance_of(*host, *lockspace) else { return Ok(()) };
                let writes = ledger.host(*host).under_way.iter().filter(|io| io.writes.is_some());
                self.outliving.extend(writes.map(|io| (instance.lockspace, io.disk, io.io, io.issued)));
            }
            Event::Landed { host, disk, io, offset, ghost, .. } => {
                let Some(index) = facts.setup.index_at(*disk, *offset) else { return Ok(()) };
                let mut under_way = ledger.host(*host).under_way.iter().filter(|it| (it.disk, it.io) == (*disk, *io));
                // Only the first area contains the entries. The private lease and the areas of the resources follow it.
                let area = (offset - index.place.offset) / index.geometry.align();
                let is_late = *ghost
                    || under_way.any(|it| self.outliving.contains(&(index.lockspace, it.disk, it.io, it.issued)));
                if is_late && area != 1 {
                    self.accept_late_write(index, *offset, facts);
                }
                if area == 0 && !is_damaged(index) {
                    return self.check_entries_remain(at, *host, index, facts);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Stops checking the entries that a late write at `offset` has replaced, or whose area it has formatted again: a
    /// rebuild takes the name from there. The write may also have hit a resource that is being created.
    fn accept_late_write(&mut self, index: &IndexSetup, offset: u64, facts: &Facts<'_>) {
        self.owed.retain(|owed| owed.index != index.place || owed.offset != offset && owed.is_on_disk(index, facts));
        self.asked.iter_mut().filter(|asked| asked.index == index.place).for_each(|asked| asked.spoiled = true);
    }

    /// Remembers a request to an index, and stops checking the entries that it may destroy, including the entries that
    /// are still being created.
    fn note_request(&mut self, host: Host, process: Option<Process>, index: Place, operation: IndexOperation) {
        let mut spoiled = false;
        if let IndexOperation::Create { name, .. } = &operation {
            spoiled = self.asked.iter().any(|other| other.index == index && destroys(&other.operation, name, None));
        }
        self.owed.retain(|owed| owed.index != index || !destroys(&operation, &owed.name, Some(owed.offset)));
        for other in self.asked.iter_mut().filter(|other| other.index == index) {
            if let IndexOperation::Create { name, .. } = &other.operation {
                other.spoiled |= destroys(&operation, name, None);
            }
        }
        self.asked.push(PendingRequest { host, process, index, operation, spoiled });
    }

    /// Removes and returns the pending request to which an answer belongs, if there is one.
    fn close_request(
        &mut self,
        host: Host,
        process: Option<Process>,
        index: Place,
        operation: &IndexOperation,
    ) -> Option<PendingRequest> {
        let is_same_request = |asked: &PendingRequest| {
            (asked.host, asked.process, asked.index, &asked.operation) == (host, process, index, operation)
        };
        let found = self.asked.iter().position(is_same_request)?;
        Some(self.asked.remove(found))
    }

    /// Checks that the offset reported for a new resource is not in use. From then on, its entry must stay.
    fn check_created(
        &mut self,
        at: Instant,
        host: Host,
        index: Place,
        name: Name,
        offset: u64,
        facts: &Facts<'_>,
    ) -> Verdict {
        let label = facts.label(host);
        if let Some(twin) = self.owed.iter().find(|owed| owed.index == index && owed.offset == offset) {
            let what =
                format!("{label} was answered offset {offset} for {name}, which was answered for {} before", twin.name);
            return Err(Violation::new(Symptom::IndexOffsetReused, at, &[host], what).into());
        }
        self.owed.push(CreatedEntry { index, name, offset });
        Ok(())
    }

    /// Checks that every created resource is still in the index. A violation blames `host`, which has just written to
    /// the index or answered a create.
    fn check_entries_remain(&self, at: Instant, host: Host, index: &IndexSetup, facts: &Facts<'_>) -> Verdict {
        for owed in self.owed.iter().filter(|owed| owed.index == index.place) {
            let found = entry_on_disk(index, owed.offset, facts);
            if !owed.is_on_disk(index, facts) {
                let label = facts.label(host);
                let what = format!(
                    "{} was created at {} and nobody deletes it, but {label} leaves {} in its place",
                    owed.name,
                    owed.offset,
                    match found {
                        Some(entry) if entry.is_free() => "a free entry".to_owned(),
                        Some(entry) => format!("an entry of {}", entry.name),
                        None => "nothing".to_owned(),
                    }
                );
                return Err(Violation::new(Symptom::IndexEntryLost, at, &[host], what).into());
            }
        }
        Ok(())
    }
}

/// Reads the entry for the area at `offset` from the disk. `None` if no area of the index begins there.
pub(super) fn entry_on_disk(index: &IndexSetup, offset: u64, facts: &Facts<'_>) -> Option<RindexEntry> {
    let align = index.geometry.align();
    // The areas of the resources follow the index and its private lease. The entries follow the header's sector.
    let first_area = index.place.offset + 2 * align;
    let position = offset.checked_sub(first_area).filter(|distance| distance.is_multiple_of(align))? / align;
    if position >= u64::from(index.max_resources) {
        return None;
    }
    let platter = facts.disks.get(usize::from(index.place.disk.0))?.platter();
    let at = index.place.offset + u64::from(index.geometry.sector()) + position * RindexEntry::LENGTH as u64;
    let size = u64::from(platter.sector_size());
    let bytes = platter.sector(at / size);
    Some(RindexEntry::read(bytes.get((at % size) as usize..).unwrap_or_default()))
}
