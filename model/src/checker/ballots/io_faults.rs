//! The steps by which each [`IoFault`] happens in a space without time.
//!
//! A record lies within the first 512 bytes of its sector. So a torn write leaves either the old or the new record, and
//! its other part delays the answer or makes it an error.

use super::host::{BallotHost, Effects, FlightOp, NOON, Position, wake_time};
use super::parts::StepKey;
use super::step::EIO;
use super::{Ballots, Kind};
use crate::checker::allowance::Need;
use lease_core::api::{Input, IoResult};
use lease_core::format::Sector;
use sim_disk::IoFault;

impl Ballots {
    /// Appends the faults that may happen to the awaited I/O with this index.
    pub(super) fn add_io_faults(&self, host: &BallotHost, index: u8, kinds: &mut Vec<Kind>) {
        let flight = &host.flights[usize::from(index)];
        let wake = host.wakes.iter().position(|(task, _)| *task == flight.task).map(|index| index as u8);
        let (is_write, may_land) = (flight.op.written().is_some(), flight.op.may_land());
        let is_plain = matches!(flight.op, FlightOp::Write(..));
        let mut add = |kind: Option<Kind>| kinds.extend(kind.filter(|kind| !kinds.contains(kind)));
        let allows = |need| self.allowance.is_none_or(|allowance| allowance.allows(need));
        for fault in self.io_faults.iter() {
            match fault {
                IoFault::LateRead if !is_write => add(wake.map(Kind::ReadTimesOut)),
                IoFault::LateWrite if is_write => {
                    add(wake.map(Kind::TimeOut));
                    // An aborted swap cannot land afterwards, as a late write does. So it must be able to land before.
                    add(wake.map(Kind::LandsAndTimesOut).filter(|_| may_land && !is_plain));
                }
                IoFault::LateAnswer if may_land => add(wake.map(Kind::LandsAndTimesOut)),
                IoFault::Refused if allows(if is_write { Need::WriteError } else { Need::ReadError }) => {
                    add(Some(Kind::Fails(index)))
                }
                IoFault::LostAnswer if may_land => add(Some(Kind::LandsAndFails(index))),
                IoFault::Short => add(Some(Kind::Short(index))),
                IoFault::Torn if may_land && is_plain => {
                    let wake = wake.filter(|_| allows(Need::TornTimeout));
                    add(wake.map(Kind::TimeOut));
                    add(wake.map(Kind::LandsAndTimesOut));
                    add(Some(Kind::TornTail(index)));
                    add(Some(Kind::TornHead(index)));
                }
                IoFault::Ghost if may_land => add(Some(Kind::CrashWithGhost(index))),
                IoFault::AfterError if may_land => add(Some(Kind::Strays(index))),
                IoFault::Twice if may_land && is_plain => add(Some(Kind::LeavesCopy(index))),
                // The others apply to a write that is late already, or to each read.
                _ => {}
            }
        }
    }

    /// Answers the I/O with this index as the step in `key` says. Returns the sector that it has written.
    pub(super) fn end_with_fault(
        &self,
        host: &mut BallotHost,
        index: u8,
        key: &StepKey,
        effects: &mut Effects,
    ) -> Option<(Position, Sector)> {
        let mut flight = host.flights.remove(index.into());
        if let Kind::Strays(_) | Kind::LeavesCopy(_) = key.kind {
            host.flights.insert(0, flight.as_ghost());
        }
        let (lands, result) = match key.kind {
            Kind::LeavesCopy(_) => (true, IoResult::Written),
            Kind::LandsAndFails(_) | Kind::TornHead(_) => (true, IoResult::Failed(EIO)),
            Kind::Short(_) => (false, IoResult::Short),
            _ => (false, IoResult::Failed(EIO)),
        };
        self.context.feed(host, NOON, Input::IoDone { slot: flight.slot, result }, effects);
        if lands { self.take_effect(&mut flight.op, key) } else { None }
    }

    /// Lets the read time out for which the task with this wake-up waits. The engine has no use for the result, so the
    /// read ends in the same step.
    pub(super) fn time_out_read(&self, host: &mut BallotHost, wake: u8, effects: &mut Effects) {
        let index = host.awaited_by(wake).expect("the task waits for a read");
        let (slot, (task, at)) = (host.flights.remove(index).slot, host.wakes.remove(wake.into()));
        self.context.feed(host, wake_time(at), Input::Wake { task }, effects);
        self.context.feed(host, wake_time(at), Input::IoDone { slot, result: IoResult::Failed(EIO) }, effects);
    }
}
