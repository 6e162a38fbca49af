//! Builds the bytes of an abstract read. What it leaves open is filled with arbitrary records.

use super::board::{HOSTS_MAX, Owner};
use super::disk::{Blocks, overwrite};
use super::instance::{Instance, canonical};
use super::local::PRESENT;
use super::reads::Read;
use crate::checker::ballots::host::{NOON, Position, Target};
use lease_core::api::ReadData;
use lease_core::format::{Bitmap, HostBlock, Leader};
use lease_core::numbers::{HostId, Lver, Mbal, Stamp};
use lease_core::summary::Proposal;
use std::sync::Arc;

/// What a read has returned, and what entitles the host to a new record.
#[derive(Default)]
pub(super) struct Returned {
    pub(super) data: Option<ReadData>,
    pub(super) leader: Option<Leader>,
    /// The highest vote, if no block outbids the ballot.
    pub(super) best: Option<Option<Proposal>>,
}

type Area = [HostBlock; HOSTS_MAX];

pub(super) fn proposal(block: &HostBlock) -> Option<Proposal> {
    (block.bal != Mbal(0)).then_some((block.inp, block.inp2, block.inp3))
}

fn encoded(area: &Area) -> Blocks {
    area.each_ref().map(HostBlock::sector)
}

impl Instance<'_> {
    /// `None`: the ballot numbers of this varied instance are too close for that result, or it lacks that generation.
    pub(super) fn returned(&mut self, target: Option<Target>, version: u64, read: Read) -> Option<Returned> {
        if let Read::Leader { owner, .. } | Read::Block { vote: Some(owner), .. } | Read::Clear(Some(owner)) = read {
            self.has(owner).then_some(())?;
        }
        let mut returned = Returned::default();
        let (first, blocks) = match target {
            None => return Some(returned),
            Some(Target::Delta(host)) => (self.delta_sector(host, read), None),
            Some(Target::Sector(Position::Block(host))) => (self.block_sector(host, version, read), None),
            Some(Target::Blocks) => {
                let blocks = match read {
                    Read::Clear(best) => {
                        let (area, best) = self.clear_area(best)?;
                        returned.best = Some(best);
                        encoded(&area)
                    }
                    Read::DamagedStranger => encoded(&self.lower_area(self.local.own.mbal.0)),
                    _ => self.obstructed_area(read),
                };
                (self.ignored_leader(), Some(blocks))
            }
            Some(target) => {
                let leader = self.leader(version, read);
                let mut blocks =
                    (target == Target::Area).then(|| encoded(&self.any_area(leader.lver.0 < self.local.top)));
                let mut sector = leader.sector();
                match (read, &mut blocks) {
                    (Read::DamagedRecord(cleared), _) => sector = self.dice.damaged_record(&sector, cleared),
                    (Read::DamagedStranger, _) => {}
                    (Read::DamagedBlock | Read::DamagedLeaderAndBlock, Some(blocks)) => {
                        if read == Read::DamagedLeaderAndBlock {
                            sector = self.dice.damaged_record(&sector, None);
                        }
                        let host = self.any_host();
                        blocks[usize::from(host)] = self.damaged_block(host);
                    }
                    _ => returned.leader = Some(leader),
                }
                (sector, blocks)
            }
        };
        let mut data = self.frame.context.answer(first, blocks.as_ref());
        if blocks.is_some() {
            self.damage_other_sectors(&mut data, read);
        }
        Some(Returned { data: Some(data), ..returned })
    }

    /// Damages the block of a stranger if the read says so, and now and then a sector that is no block.
    fn damage_other_sectors(&mut self, area: &mut ReadData, read: Read) {
        let (context, geometry) = (self.frame.context, self.frame.context.geometry());
        let offset = if read == Read::DamagedStranger {
            let mut ids = std::iter::repeat_with(|| HostId(self.dice.within(1, context.stride)));
            geometry.block_offset(ids.find(|id| !context.ids.contains(id)).expect("it goes on"))
        } else if self.is_varied() && self.dice.one_in(8) {
            self.dice.pick(&[geometry.request_offset(), geometry.align() - u64::from(geometry.sector())])
        } else {
            return;
        };
        overwrite(area, offset, self.damaged_block(self.local.me));
    }

    /// Returns the data of a read that was given up.
    pub(super) fn any_data(&mut self) -> ReadData {
        let (host, context) = (self.any_host(), self.frame.context);
        match self.dice.below(4) {
            0 => context.answer(self.delta_sector(host, Read::SameStamp), None),
            1 => context.answer(self.any_block_below(host, self.local.top + 1).sector(), None),
            2 => context.answer(self.any_leader().sector(), None),
            _ => context.answer(self.any_leader().sector(), Some(&encoded(&self.any_area(false)))),
        }
    }

    fn leader(&mut self, version: u64, read: Read) -> Leader {
        let context = self.frame.context;
        let Read::Leader { owner, writer, is_rewritten } = read else {
            return if read == Read::FreshLeader { context.fresh_leader() } else { self.any_leader() };
        };
        let leader = context.leader(version, canonical(context, owner), writer.map(|host| (context.id(host), PRESENT)));
        let mut leader = self.translated(Leader { write_generation: PRESENT, ..leader });
        if is_rewritten {
            match self.dice.below(3) {
                0 if writer.is_some() => leader.timestamp = self.other_stamp(leader.timestamp),
                1 if leader.write_generation.0 > 1 => leader.write_generation.0 -= 1,
                _ => leader.write_timestamp = self.other_stamp(leader.write_timestamp),
            }
        }
        leader
    }

    fn other_stamp(&mut self, stamp: Stamp) -> Stamp {
        Some(self.dice.stamp()).filter(|other| *other != stamp).unwrap_or(Stamp(stamp.0 + 1))
    }

    fn delta_sector(&mut self, host: u8, read: Read) -> Arc<[u8]> {
        let mut record = self.delta_lease(host);
        match read {
            Read::NewStamp => record.timestamp.0 += self.dice.gap(1),
            Read::DamagedRecord(cleared) => return self.dice.damaged_record(&record.sector(&Bitmap::EMPTY), cleared),
            Read::Left => record.timestamp = Stamp::FREE,
            _ => {}
        }
        record.sector(&Bitmap::EMPTY)
    }

    fn block_sector(&mut self, host: u8, version: u64, read: Read) -> Arc<[u8]> {
        let Read::Block { vote, is_released } = read else { return self.damaged_block(host) };
        let lver = self.translated(HostBlock { lver: Lver(version), ..HostBlock::default() }).lver;
        let mbal = self.any_number(host);
        let vote = vote.zip(self.number(host, 1, mbal));
        let block = HostBlock { flags: is_released.into(), ..self.block(lver.0, mbal, vote) };
        if version == 0 { Arc::default() } else { block.sector() }
    }

    fn damaged_block(&mut self, host: u8) -> Arc<[u8]> {
        let (lver, mbal) = (self.dice.within(1, self.local.top.max(1)), self.any_number(host));
        let block = self.any_block(host, lver, mbal, mbal);
        self.dice.damaged_block(&block.sector())
    }

    /// Returns the blocks of a look. A read in pieces need not show the top version in them if the leader does.
    fn any_area(&mut self, shows_top: bool) -> Area {
        let (me, top, mut area) = (self.local.me, self.local.top, Area::default());
        let witness = (shows_top && self.local.own.lver.0 < top).then_some(self.any_other());
        for host in 0..self.frame.context.hosts() {
            area[usize::from(host)] = if witness == Some(host) {
                let mbal = self.any_number(host);
                self.any_block(host, top, mbal, mbal)
            } else if host != me {
                self.any_block_below(host, top + 1)
            } else if self.local.own == HostBlock::default() {
                self.any_block_below(me, self.stock.floor)
            } else {
                self.local.own
            };
        }
        area
    }

    /// Returns blocks that do not outbid the ballot, and have no vote of its version above `highest`.
    fn lower_area(&mut self, highest: u64) -> Area {
        let (own, mut area) = (self.local.own, Area::default());
        for host in 0..self.frame.context.hosts() {
            area[usize::from(host)] = match self.number(host, 1, own.mbal.0) {
                _ if host == self.local.me => own,
                Some(mbal) if !self.dice.one_in(3) => self.any_block(host, own.lver.0, mbal, highest.min(mbal)),
                _ => self.any_block_below(host, own.lver.0),
            };
        }
        area
    }

    fn clear_area(&mut self, best: Option<Owner>) -> Option<(Area, Option<Proposal>)> {
        let (own, voter) = (self.local.own, self.any_other());
        let higher = best.zip(self.number(voter, own.bal.0 + 1, own.mbal.0));
        if best == self.frame.owner(own.inp, own.inp2) && (higher.is_none() || self.dice.one_in(2)) {
            return Some((self.lower_area(own.bal.0), proposal(&own)));
        }
        let (_, bal) = higher?;
        let (mut area, mbal) = (self.lower_area(bal), self.number(voter, bal, own.mbal.0)?);
        area[usize::from(voter)] = self.block(own.lver.0, mbal, higher);
        Some((area, proposal(&area[usize::from(voter)])))
    }

    /// Returns blocks of which the first that ends the ballot does so for this reason.
    fn obstructed_area(&mut self, read: Read) -> Blocks {
        let (context, me, own, top) = (self.frame.context, self.local.me, self.local.own, self.local.top);
        let mut first = if read == Read::DamagedBlock { self.any_host() } else { self.any_other() };
        let mut area = self.lower_area(own.mbal.0);
        let mut others = context.in_disk_order().filter(|host| *host != me).collect::<Vec<_>>();
        for &host in &others {
            if read == (Read::HigherBallot { is_crowded: true }) {
                let mbal = self.any_number(host);
                area[usize::from(host)] = self.any_block(host, own.lver.0, mbal, mbal);
                first = if mbal > own.mbal.0 { host } else { first };
            } else if context.id(host) > context.id(first) {
                area[usize::from(host)] = self.any_block_below(host, top + 1);
            }
        }
        others.retain(|host| *host != first);
        if read == (Read::HigherBallot { is_crowded: false })
            && others.iter().all(|it| area[usize::from(*it)].lver == own.lver)
        {
            let absent = self.dice.pick(&others);
            area[usize::from(absent)] = self.any_block_below(absent, own.lver.0);
        }
        let (lver, mbal) = match read {
            Read::HigherVersion => (self.dice.within(own.lver.0 + 1, top), self.any_number(first)),
            _ => (own.lver.0, self.number_above(first, own.mbal.0)),
        };
        area[usize::from(first)] = self.any_block(first, lver, mbal, mbal);
        let mut blocks = encoded(&area);
        if read == Read::DamagedBlock {
            let damaged = self.damaged_block(first);
            for host in [first, self.any_host()].into_iter().take(1 + self.dice.below(2) as usize) {
                blocks[usize::from(host)] = damaged.clone();
            }
        }
        blocks
    }

    fn any_host(&mut self) -> u8 {
        self.dice.below(self.frame.context.hosts().into()) as u8
    }

    fn any_other(&mut self) -> u8 {
        let hosts = self.frame.context.hosts();
        (self.local.me + 1 + self.dice.below(u64::from(hosts) - 1) as u8) % hosts
    }

    fn any_owner(&mut self) -> Owner {
        Owner { host: self.any_host(), is_present: !self.dice.one_in(3) }
    }

    fn any_leader(&mut self) -> Leader {
        let [owner, writer] = [self.any_owner(), self.any_owner()].map(|owner| self.any_of(owner));
        let versions = [self.dice.within(0, self.local.top), self.local.own.lver.0.saturating_sub(self.dice.below(2))];
        match self.dice.pick(&versions) {
            0 => self.frame.context.fresh_leader(),
            lver => self.frame.context.leader(lver, owner, (!self.dice.one_in(3)).then_some(writer)),
        }
    }

    /// Returns the first sector of a phase's read. It may be damaged, or much newer than the blocks.
    fn ignored_leader(&mut self) -> Arc<[u8]> {
        let mut leader = self.any_leader();
        match self.dice.below(4) {
            0 => return self.dice.damaged_record(&leader.sector(), None),
            1 => {
                leader.lver = Lver(self.local.top + self.dice.gap(1));
                leader.owner_generation.0 += self.dice.below(2);
            }
            _ => {}
        }
        leader.sector()
    }

    /// Returns a ballot number of this host from `low` to `high`, if it has one there.
    fn number(&mut self, host: u8, low: u64, high: u64) -> Option<u64> {
        let (id, stride) = (self.frame.context.id(host).0, self.frame.context.stride);
        let (first, last) = (low.saturating_sub(id).div_ceil(stride), high.checked_sub(id)? / stride);
        (first <= last).then(|| self.dice.within(first, last) * stride + id)
    }

    fn number_above(&mut self, host: u8, low: u64) -> u64 {
        let stride = self.frame.context.stride;
        let high = low + self.dice.gap(stride) * stride;
        self.number(host, low + 1, high).expect("each round has a number of each host")
    }

    fn any_number(&mut self, host: u8) -> u64 {
        let own = self.stock.ballots.last().copied().unwrap_or(0);
        self.number(host, 1, own).filter(|_| self.dice.one_in(2)).unwrap_or_else(|| self.number_above(host, own))
    }

    fn any_block_below(&mut self, host: u8, version: u64) -> HostBlock {
        let versions =
            [self.dice.within(0, version.saturating_sub(1)), self.local.own.lver.0.min(version.saturating_sub(1))];
        let lver = versions[usize::from(self.dice.one_in(4))];
        let mbal = self.any_number(host);
        if lver == 0 { HostBlock::default() } else { self.any_block(host, lver, mbal, mbal) }
    }

    fn any_block(&mut self, host: u8, lver: u64, mbal: u64, highest_vote: u64) -> HostBlock {
        let bal = self.number(host, 1, highest_vote).filter(|_| !self.dice.one_in(4));
        let vote = Some(self.any_owner()).zip(bal);
        self.block(lver, mbal, vote)
    }

    fn block(&mut self, lver: u64, mbal: u64, vote: Option<(Owner, u64)>) -> HostBlock {
        let block =
            HostBlock { lver: Lver(lver), mbal: Mbal(mbal), flags: self.dice.below(2) as u32, ..HostBlock::default() };
        let Some((owner, bal)) = vote else { return block };
        let (inp, inp2) = self.any_of(owner);
        // Votes for one owner are mostly copies of each other.
        let usual = if self.local.own.inp == inp { self.local.own.inp3 } else { NOON.second().stamp() };
        HostBlock {
            bal: Mbal(bal),
            inp,
            inp2,
            inp3: if self.dice.one_in(2) { usual } else { self.dice.stamp() },
            ..block
        }
    }
}
