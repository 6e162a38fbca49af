//! Compare-and-write leases: one command takes the leader, in place of a ballot (sanlock-5 §3).
//!
//! An acquire reads the area and waits for the owner as for a classic lease. Then it replaces the leader, on condition
//! that the sector is still as it was read. [`super::shared`] takes over from there, and [`super::release`] frees the
//! leader in the same way. A host's block has no vote, only the flag SHARED, which marks the host as a sharer.
//!
//! **Why a leader has one owner.** Each acquire increments the version, and each write compares the whole sector. So
//! the leader never returns to earlier contents, and of all writes that expect the same contents at most one lands,
//! however late it arrives.
//!
//! **Why an exclusive holder sees all sharers.** A host writes its mark while it owns the leader, and frees the leader
//! only after that write has completed. So a read that begins after a later acquire has won finds the mark. 5.1.1 uses
//! the read that returned the leader, whose pieces the disk may serve in any order ([`CawMarks`]).

use super::acquire::{Acquire, AcquireOutcome, Progress, Step};
use super::io::{Cx, IoOutcome, Op};
use super::release::Release;
use super::resource::Token;
use crate::Refusal;
use crate::api::{Coverage, EngineEvent, Mode, ReadData, Task};
use crate::format::{Leader, ModeBlock, SectorKind, trimmed};
use crate::numbers::HostId;
use crate::profile::{CawMarks, CawUnanswered, NumHosts};
use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::sync::Arc;

impl Token {
    /// Whether the resource is a compare-and-write lease. False until its leader was read.
    pub(super) fn is_caw(&self) -> bool {
        self.caw.is_some()
    }

    /// Notes the kind of lease that `leader` states. `data` begins with the leader's sector.
    pub(super) fn note_kind(&mut self, leader: &Leader, data: &ReadData) {
        self.caw = leader.is_caw().then(|| {
            let sector = data.sector_at(0, self.geometry.sector());
            Arc::from(sector.get(Leader::LENGTH..).unwrap_or_default())
        });
    }

    /// Returns the write that replaces the leader `old` by `new`: a compare-and-write, or a plain write for a classic
    /// lease.
    pub(super) fn replace_leader(&self, old: &Leader, new: &Leader) -> Op {
        let write = |bytes| Op::write(self.place.disk, self.place.offset, self.sector(), SectorKind::Leader, bytes);
        let Some(rest) = &self.caw else { return write(new.sector()) };
        let sector = |leader: &Leader| trimmed(&[&leader.encode()[..], rest].concat());
        write(sector(new)).if_unchanged(sector(old))
    }

    /// Returns the other hosts whose marks are in `area`, a read of the resource from its start.
    fn sharers_in(&self, area: &ReadData) -> BTreeSet<HostId> {
        let marked = area.sectors(self.geometry.sector()).filter(|(_, bytes)| ModeBlock::of_sector(bytes).shared());
        // The block of host h is in sector h + 1.
        let hosts = marked.flat_map(|(sectors, _)| sectors).filter_map(|sector| sector.checked_sub(1));
        hosts
            .filter(|host| (1..=self.geometry.max_hosts()).contains(host) && *host != self.host.0)
            .map(HostId)
            .collect()
    }
}

impl Acquire {
    /// Notes the sharers in `area`, the read that has returned the leader, if the profile relies on that read.
    pub(super) fn note_marks(&mut self, area: &ReadData, cx: &Cx<'_>) {
        let relies = cx.config.profile.caw_marks == CawMarks::WithLeader && self.terms.mode == Mode::Exclusive;
        self.ballot().shared = if relies { self.token.sharers_in(area) } else { BTreeSet::new() };
    }

    /// Starts the compare-and-write that makes this instance the owner of the next version.
    pub(super) fn start_swap(&mut self, worker: u8, cx: &mut Cx<'_>) -> Progress {
        assert!(self.token.is_caw(), "a classic lease is not taken without a ballot");
        let (found, stamp) = (self.found_leader(), cx.now.second().stamp());
        let Token { host, generation, .. } = self.token;
        let leader = Leader {
            flags: found.flags & !Leader::SHORT_HOLD
                | if self.terms.mode == Mode::Shared { Leader::SHORT_HOLD } else { 0 },
            // The client may ask for another number of hosts. Zero: no change.
            num_hosts: match (cx.config.profile.num_hosts, self.terms.num_hosts) {
                (NumHosts::AsStated, requested @ 1..) => requested,
                (_, requested) => found.num_hosts.max(requested),
            },
            owner_id: host,
            owner_generation: generation,
            lver: found.lver.next(),
            timestamp: stamp,
            write_id: host,
            write_generation: generation,
            write_timestamp: stamp,
            ..found.clone()
        };
        let io = cx.start(Task::Worker(worker), self.token.replace_leader(found, &leader), self.token.timeout());
        self.step = Step::Swap(Box::new(leader), io);
        Ok(())
    }

    /// Handles the compare-and-write of `leader`. After a miscompare, the acquire starts again. After an unknown
    /// outcome it fails, and the hardened profile frees the leader if that names this instance.
    pub(super) fn on_swapped(
        &mut self,
        worker: u8,
        leader: Box<Leader>,
        ended: IoOutcome,
        cx: &mut Cx<'_>,
    ) -> Progress {
        let task = Task::Worker(worker);
        match ended {
            Ok(_) => {}
            Err(Refusal::CawMiscompare) => {
                cx.covered(Coverage::LeaderChangedBeforeBallot);
                cx.event(EngineEvent::Restarted { worker });
                self.start_area_read(task, cx);
                return Ok(());
            }
            // A device may also disappear between the write and its answer.
            Err(why @ (Refusal::CawError | Refusal::NoDevice)) => {
                cx.covered(Coverage::CommitUnknown);
                return Err(match cx.config.profile.caw_unanswered {
                    CawUnanswered::Left => AcquireOutcome::Refused(why),
                    CawUnanswered::Resolved => {
                        let release = Release::new(self.token.clone(), None, Some(leader)).in_doubt();
                        AcquireOutcome::Retracting(why, Box::new(release))
                    }
                });
            }
            Err(why) => return Err(AcquireOutcome::Refused(why)),
        }
        let (lver, owner, generation) = (leader.lver, leader.owner_id, leader.owner_generation);
        cx.event(EngineEvent::Chosen { worker, lver, owner, generation });
        if self.terms.mode == Mode::Shared || cx.config.profile.caw_marks == CawMarks::WithLeader {
            return self.on_won(task, *leader, cx);
        }
        let length = self.token.geometry.ballot_length(leader.num_hosts.min(self.token.geometry.max_hosts()));
        let io = cx.start(task, Op::read(self.token.place.disk, self.token.place.offset, length), self.token.timeout());
        self.attempted = Some(leader);
        self.step = Step::Marks(io);
        Ok(())
    }

    /// Handles the read of the marks that follows the win, and goes on to check the hosts that have one.
    pub(super) fn on_marks_read(&mut self, worker: Task, ended: IoOutcome, cx: &mut Cx<'_>) -> Progress {
        match ended {
            Ok(area) => self.ballot().shared = self.token.sharers_in(&area),
            Err(why) => return self.release_and_fail(why, cx),
        }
        let leader = self.attempted.take().expect("it was won");
        self.on_won(worker, *leader, cx)
    }
}
