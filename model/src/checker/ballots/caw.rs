//! What a space without time needs for compare-and-write leases: the command itself, and reads in pieces, which
//! a classic lease has only on request.
//!
//! A *swap* is a compare-and-write of the leader. It reads the leader and writes it in one step, so that step looks at
//! the leader like a read, and its result is remembered under the leader that it has found. A block has no vote, only
//! the flag that marks a sharer.
//!
//! A read *in pieces* samples each record at a moment of its own, in any order. The moment only matters if the record
//! changes. So with the reduction `partial_order`, a record is sampled just before another host overwrites it, or when
//! the read completes. A swap that miscompares overwrites nothing.

use super::host::{BallotHost, FlightOp, Position, Target};
use super::parts::StepKey;
use super::sizes::members;
use super::{Ballots, Kind, LEADER};
use lease_core::format::Sector;

impl Ballots {
    /// Appends the samples of a read in pieces, and the silence, for a host with the index `me` that is up.
    pub(super) fn add_pieces_and_silence(&self, host: &BallotHost, me: u8, kinds: &mut Vec<Kind>) {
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
}
