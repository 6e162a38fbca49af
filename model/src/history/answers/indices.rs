//! The answers to the operations on a resource index (rindex §2, §3). I-INDEX checks that created entries stay.
//!
//! An operation that changes the entries takes the index's private lease. An answer is compared with the entries if no
//! other write to an index has landed since the request.

use super::case::{Case, Standing, is_about_record};
use crate::excuse::Excuse;
use crate::history::index::entry_on_disk;
use crate::history::violation::Verdict;
use crate::setup::IndexSetup;
use lease_core::Refusal;
use lease_core::api::{Answer, IndexChange, IndexOperation, Mode, Place, Request};
use lease_core::format::{Name, RindexEntry, RindexHeader, magic};
use lease_core::profile::{IndexDelete, IndexNames, IndexOffsets};

/// An operation that is being answered.
pub(super) struct Operation<'a> {
    case: &'a Case<'a>,
    lockspace: &'a Name,
    needs_lockspace: bool,
    operation: IndexOperation,
    /// The index, if the request names it rightly, and the disk has the header that the setup describes.
    index: Option<&'a IndexSetup>,
}

impl Case<'_> {
    /// Whether the daemon may be working on another operation on an index of this lockspace.
    pub(super) fn has_index_operation(&self, name: &Name) -> bool {
        let is_such = |request: &Request| matches!(request, Request::Index { lockspace, .. } if lockspace.same(name));
        self.daemon.open_requests(self.state).any(is_such)
    }
}

impl<'a> Operation<'a> {
    pub(super) fn new(
        case: &'a Case<'a>,
        lockspace: &'a Name,
        place: Place,
        direct: bool,
        operation: IndexOperation,
    ) -> Operation<'a> {
        let Case { facts, host, .. } = *case;
        let is_as_described = |index: &&IndexSetup| {
            let (found, header) = RindexHeader::peek(facts.bytes(host, place.disk, place.offset).unwrap_or_default());
            index.place == place
                && facts.lockspace(index.lockspace).name.same(lockspace)
                && !case.may_read_anything_in(index)
                && !case.disks.is_reformatted
                && !case.has_other_sectors(place, index.geometry)
                && (found, header.max_resources) == (magic::RINDEX, index.max_resources)
        };
        let index = facts.setup.indices.iter().find(is_as_described);
        let needs_lockspace = !direct && !matches!(operation, IndexOperation::Format { .. });
        Operation { case, lockspace, needs_lockspace, operation, index }
    }

    /// Returns the index if at most `own` writes to an index have landed since the request.
    fn index_after(&self, own: usize) -> Option<&'a IndexSetup> {
        self.index.filter(|_| self.case.disks.index_written[own] < self.case.asked)
    }

    fn entry_at(&self, index: &IndexSetup, offset: u64) -> Option<RindexEntry> {
        entry_on_disk(index, offset, self.case.facts)
    }

    /// Returns the offset of the first area whose entry has this name, or is free if the name is empty.
    fn find(&self, index: &IndexSetup, name: &Name) -> Option<u64> {
        let fits = |entry: RindexEntry| if name.is_empty() { entry.is_free() } else { entry.name.same(name) };
        let mut areas =
            (2..2 + u64::from(index.max_resources)).map(|area| index.place.offset + area * index.geometry.align());
        areas.find(|offset| self.entry_at(index, *offset).is_some_and(fits))
    }

    /// Whether the entry for this name may have been missing. An empty name stands for a free entry.
    fn may_lack(&self, name: &Name) -> bool {
        self.index_after(0).is_none_or(|index| self.find(index, name).is_none())
    }

    /// Checks the answer to an operation that has succeeded.
    pub(super) fn succeeded(&self, answer: &Answer) -> Verdict {
        let case = self.case;
        if let (IndexOperation::Lookup { name, offset }, Answer::Indexed { name: found, offset: at }) =
            (self.operation, answer)
        {
            return self.looked_up((&name, offset), (found, *at));
        }
        let has_written = self.index.is_none() || case.disks.index_written[0] >= case.asked;
        case.require(has_written, "no write has reached the index")?;
        let entry_at = |offset| self.index_after(1).map(|index| self.entry_at(index, offset));
        match (self.operation, answer) {
            (IndexOperation::Create { name, .. }, Answer::Indexed { name: created, .. }) => {
                case.require(!name.is_empty() && created.same(&name), "it names another resource")
            }
            (IndexOperation::Update { name, offset, change }, Answer::Done) => {
                let is_changed = |entry: RindexEntry| match change {
                    IndexChange::Add => entry.name.same(&name) && entry.res_offset == offset,
                    IndexChange::Remove => entry.is_free(),
                };
                let is_done = entry_at(offset).is_none_or(|entry| entry.is_none_or(is_changed));
                case.require(is_done, "the entry on disk is not the requested one")
            }
            (IndexOperation::Delete { .. } | IndexOperation::Format { .. } | IndexOperation::Rebuild, Answer::Done) => {
                Ok(())
            }
            _ => case.require(false, "the answer belongs to another operation"),
        }
    }

    /// Checks the result of a lookup by name, by offset, by both or by neither.
    fn looked_up(&self, (name, offset): (&Name, u64), (found, at): (&Name, u64)) -> Verdict {
        let Some(index) = self.index_after(0) else { return Ok(()) };
        // The offsets of 3.8.5 overflow in a large index (rindex §4).
        let may_overflow = self.case.profile().index_offsets == IndexOffsets::Signed32 && index.length() > 1 << 31;
        let is_right = match offset {
            0 => found.same(name) && (may_overflow || self.find(index, name) == Some(at)),
            _ => {
                let is_recorded = self.entry_at(index, offset).is_none_or(|entry| entry.name.same(found));
                at == offset && is_recorded && (name.is_empty() || name.same(found))
            }
        };
        self.case.require(is_right, "the index has another entry")
    }

    pub(super) fn may_refuse(&self, why: Refusal) -> bool {
        let Operation { case, lockspace, operation, .. } = *self;
        let profile = case.profile();
        let has_reason = match (why, operation) {
            (Refusal::NotFound, IndexOperation::Create { .. }) => self.may_lack(&Name::EMPTY),
            (Refusal::NotFound, IndexOperation::Delete { name, .. } | IndexOperation::Lookup { name, offset: 0 }) => {
                self.may_lack(&name)
            }
            (Refusal::Exists, IndexOperation::Create { name, .. }) => {
                profile.index_names == IndexNames::Unique
                    && self.index_after(0).is_none_or(|index| self.find(index, &name).is_some())
            }
            (Refusal::Busy, IndexOperation::Delete { .. }) => profile.index_delete == IndexDelete::RefusesHeld,
            (Refusal::RindexDiff, IndexOperation::Lookup { name, offset }) => {
                let differs = |index| self.entry_at(index, offset).is_none_or(|entry| !entry.name.same(&name));
                !name.is_empty() && offset != 0 && self.index_after(0).is_none_or(differs)
            }
            (Refusal::Invalid, IndexOperation::Create { name, .. } | IndexOperation::Delete { name, .. }) => {
                name.is_empty() || profile.index_offsets == IndexOffsets::Signed32
            }
            (Refusal::Invalid, IndexOperation::Update { name, offset, change }) => {
                offset == 0 || change == IndexChange::Add && name.is_empty()
            }
            (Refusal::RindexOffset, IndexOperation::Delete { offset, .. }) => {
                self.index.is_some_and(|index| !offset.is_multiple_of(index.geometry.align()))
            }
            (Refusal::RindexOffset, IndexOperation::Lookup { offset, .. } | IndexOperation::Update { offset, .. }) => {
                offset != 0 && self.index.is_some_and(|index| self.entry_at(index, offset).is_none())
            }
            _ => false,
        };
        has_reason
            || case.is_io_error(why)
            || self.index.is_none() && is_about_unknown_index(why)
            || self.needs_lockspace
                && match why {
                    Refusal::NotFound => {
                        case.may_be(lockspace, &[Standing::Absent])
                            || case.may_be_unlisted(lockspace) && case.excuses(Excuse::IndexOfUnlistedLockspace)
                    }
                    Refusal::LockspaceFailing | Refusal::AcquireLockspace => case.may_have_failed(lockspace),
                    Refusal::Busy => case.has_index_operation(lockspace),
                    _ => self.may_miss_lease(why),
                }
    }

    /// Whether the attempt to take the private lease may end with this code.
    fn may_miss_lease(&self, why: Refusal) -> bool {
        let case = self.case;
        let lease = self.index.map(IndexSetup::lease);
        let lease = lease.and_then(|lease| case.facts.setup.resource_at(lease.place.disk, lease.place.offset));
        let takes_lease = !matches!(self.operation, IndexOperation::Lookup { .. });
        takes_lease
            && match why {
                Refusal::AcquireIdLive | Refusal::AcquireOwned | Refusal::AcquireOther | Refusal::AcquireOwnedRetry => {
                    // The daemon does not wait to learn whether the owner lives, so any owner is a reason.
                    lease.is_none_or(|lease| case.had_another_owner(lease, Mode::Exclusive, Refusal::AcquireOwned))
                }
                Refusal::DblockRead | Refusal::DblockWrite => case.is_io_error(Refusal::AioTimeout),
                // The release of an earlier operation continues in the background.
                Refusal::Again => case.may_have_late_writes(),
                _ => false,
            }
    }
}

/// Whether a place without the expected index, or a damaged one, may give this code.
fn is_about_unknown_index(why: Refusal) -> bool {
    use Refusal::*;
    is_about_record(why)
        || matches!(why, RindexMagic | RindexVersion | RindexLockspace | RindexOffset)
        || matches!(why, DblockChecksum | LeaderNumHosts | Invalid | ShortIo | NoDevice)
}
