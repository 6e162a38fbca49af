//! What a space without time needs for compare-and-write leases: the command itself, reads in pieces, failing I/O,
//! and I-RESIDUE.
//!
//! A *swap* is a compare-and-write of the leader. It reads the leader and writes it in one step, so that step looks at
//! the leader like a read, and its result is remembered under the leader that it has found. A block has no vote, only
//! the flag that marks a sharer.
//!
//! A read *in pieces* samples each record at a moment of its own, in any order. The moment only matters if the record
//! changes. So with the reduction `partial_order`, a record is sampled just before another host overwrites it, or when
//! the read completes. A swap that miscompares overwrites nothing.

use super::host::{BallotHost, Client, Effects, FlightOp, NOON, Position, Target};
use super::monitor::Broken;
use super::parts::StepKey;
use super::sizes::members;
use super::step::EIO;
use super::{BLOCKS, Ballots, Kind, LEADER, PARTS};
use crate::history::Property;
use lease_core::api::{Input, IoResult};
use lease_core::format::Sector;

impl Ballots {
    /// Appends the steps that only a compare-and-write lease has, for a host with the index `me` that is up.
    pub(super) fn add_caw_steps(&self, host: &BallotHost, me: u8, kinds: &mut Vec<Kind>) {
        for (index, flight) in host.flights.iter().enumerate().filter(|(_, flight)| !flight.late) {
            if self.plan.errors != Some(0) {
                kinds.push(Kind::Fails(index as u8));
                kinds.extend(flight.op.may_land().then_some(Kind::LandsAndFails(index as u8)));
            }
            // An aborted swap cannot land afterwards, as a late write does. So it must be able to land before.
            if self.plan.late_writes != Some(0) && matches!(flight.op, FlightOp::Swap(_, None)) {
                let wake_index = host.wakes.iter().position(|(task, _)| *task == flight.task);
                kinds.extend(wake_index.map(|index| Kind::LandsAndTimesOut(index as u8)));
            }
        }
        if !self.context.eager {
            kinds.extend(members(self.unsampled_places(host, me)).map(|place| Kind::Piece(place as u8)));
        }
        if self.plan.silent_hosts && host.client.is_holding() && host.is_at_rest() {
            kinds.push(Kind::FallSilent);
        }
    }

    /// Returns the places that the host's read in pieces has not sampled yet, one bit each. Leaves out the records that
    /// no engine evaluates: its own mark, and the leader in a read of the blocks.
    pub(super) fn unsampled_places(&self, host: &BallotHost, me: u8) -> u8 {
        let Some((target, pieces)) = host.flights.iter().find_map(|flight| flight.op.pieces()) else { return 0 };
        let matters = |position: &Position| match position {
            Position::Leader => target == Target::Area,
            Position::Block(owner) => *owner != me,
        };
        let is_missing = |position: &Position| pieces.iter().all(|(sampled, _)| sampled != position);
        self.positions().filter(matters).filter(is_missing).map(|position| 1 << Ballots::place(position)).sum()
    }

    /// Returns the leader and the block of each host.
    fn positions(&self) -> impl Iterator<Item = Position> + use<> {
        (LEADER..=LEADER + self.host_count()).map(Ballots::position)
    }

    /// Lets the host's read in pieces sample the record in this place.
    pub(super) fn sample_piece(&self, host: &mut BallotHost, place: u8, key: &StepKey) {
        for flight in &mut host.flights {
            if let FlightOp::Pieces(_, pieces) = &mut flight.op {
                let position = Ballots::position(place.into());
                let at = pieces.partition_point(|(sampled, _)| *sampled < position);
                pieces.insert(at, (position, self.sectors.get(key.looks_at[0]).sector.clone()));
            }
        }
    }

    /// Samples the records that are missing in `pieces`. Returns whether there were any.
    pub(super) fn sample_rest(&self, pieces: &mut Vec<(Position, Sector)>, key: &StepKey) -> bool {
        let before = pieces.len();
        // `looks_at` has the leader and then the blocks.
        for (at, position) in self.positions().enumerate() {
            if pieces.get(at).is_none_or(|(sampled, _)| *sampled != position) {
                pieces.insert(at, (position, self.sectors.get(key.looks_at[at]).sector.clone()));
            }
        }
        pieces.len() != before
    }

    /// Lets a write or a swap take effect, unless it has done so before. Returns the sector that it has written.
    pub(super) fn take_effect(&self, op: &mut FlightOp, key: &StepKey) -> Option<(Position, Sector)> {
        match op {
            FlightOp::Write(position, sector, landed @ false) => {
                *landed = true;
                Some((*position, sector.as_ref().clone()))
            }
            FlightOp::Swap(sectors, matched @ None) => {
                let [expected, new] = sectors.as_ref();
                let is_equal = *expected == self.sectors.get(key.looks_at[0]).sector;
                *matched = Some(is_equal);
                is_equal.then(|| (Position::Leader, new.clone()))
            }
            _ => None,
        }
    }

    pub(super) fn fail_io(&self, host: &mut BallotHost, index: u8, effects: &mut Effects) {
        let slot = host.flights.remove(index.into()).slot;
        self.context.feed(host, NOON, Input::IoDone { slot, result: IoResult::Failed(EIO) }, effects);
    }

    /// I-RESIDUE: if a host has nothing left to do, the disk claims no more for it than its client has.
    pub(super) fn find_residue(&self, parts: &[u32; PARTS], me: usize) -> Option<Broken> {
        let part = self.hosts.get(parts[me]);
        if !self.plan.residue || part.host.client != Client::Idle || !part.host.is_at_rest() {
            return None;
        }
        let instance = (self.context.ids[me], part.host.generation);
        let record = match (&self.sectors.get(parts[LEADER]).sector, &self.sectors.get(parts[BLOCKS + me]).sector) {
            (Sector::Leader(leader), _)
                if !leader.timestamp.is_free() && (leader.owner_id, leader.owner_generation) == instance =>
            {
                "the leader"
            }
            (_, Sector::HostBlock(block)) if block.mode.shared() && block.mode.generation == instance.1 => "a mark",
            _ => return None,
        };
        let what = format!("{record} names {}, which holds nothing and will not remove it", self.label(me));
        Some(Broken { property: Some(Property::Residue), what })
    }
}
