//! Describes the states and moves of a space without time in words, for reports and for stateright's Explorer.
//!
//! The texts call a generation a "life".

use super::host::{Client, Flight, FlightOp, Position, Target};
use super::{Ballots, HostPart, Kind, LEADER, Move, Row};
use lease_core::api::{Mode, Task};
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::HostId;
use std::fmt::Write;

impl Ballots {
    /// Returns the name under which reports show the host with this index.
    pub(super) fn label(&self, host: usize) -> &str {
        &self.context.setup.hosts[host].label
    }

    /// Returns the label of the host with this host id, or "nobody".
    fn label_of(&self, id: HostId) -> String {
        match self.context.index_of(id) {
            Some(host) => self.label(host).to_owned(),
            None => "nobody".to_owned(),
        }
    }

    /// Names a sector: the leader, or the block of a host.
    fn position_text(&self, position: Position) -> String {
        match position {
            Position::Leader => "the leader".to_owned(),
            Position::Block(host) => format!("{}'s block", self.label(usize::from(host))),
        }
    }

    /// Describes a leader: its version, its owner, and the host that wrote it.
    fn leader_text(&self, leader: &Leader) -> String {
        let owner = self.label_of(leader.owner_id);
        let life = leader.owner_generation;
        let writer = self.label_of(leader.write_id);
        match leader.timestamp.is_free() {
            true => format!("version {}: free, written by {writer}", leader.lver),
            false => format!("version {}: {owner} (life {life}), written by {writer}", leader.lver),
        }
    }

    /// Describes a block: its version, ballot number and vote. A ballot number appears as `round.host_id`.
    fn block_text(&self, block: &HostBlock) -> String {
        if block.mode.shared() && self.context.format.is_caw() {
            return format!("SHARED (life {})", block.mode.generation);
        }
        let stride = self.context.stride;
        let mut text = format!("version {}, ballot {}.{}", block.lver, block.mbal.0 / stride, block.mbal.0 % stride);
        // 0: the block has no vote. `inp` and `inp2` are the proposed owner and its generation.
        if block.bal.0 != 0 {
            let (round, host) = (block.bal.0 / stride, block.bal.0 % stride);
            let _ = write!(text, ", voted {round}.{host} for {} (life {})", self.label_of(block.inp), block.inp2);
        }
        if block.released() {
            text.push_str(", RELEASED");
        }
        if block.mode.shared() {
            let _ = write!(text, ", SHARED (life {})", block.mode.generation);
        }
        text
    }

    pub(super) fn sector_text(&self, sector: &Sector) -> String {
        match sector {
            Sector::Zero if self.context.format.is_caw() => "no mark".to_owned(),
            Sector::Zero => "never written".to_owned(),
            Sector::Leader(leader) => self.leader_text(leader),
            Sector::HostBlock(block) => self.block_text(block),
            Sector::Delta { lease, .. } => {
                format!("{} (life {})", self.label_of(lease.owner_id), lease.owner_generation)
            }
            _ => "damaged".to_owned(),
        }
    }

    /// Describes an I/O in flight, with what it writes or has read so far.
    pub(super) fn flight_text(&self, flight: &Flight) -> String {
        let task = match flight.task {
            Task::Resource => "in the background, ",
            _ => "",
        };
        let late = if flight.late { "late, " } else { "" };
        let op = match &flight.op {
            FlightOp::Read(Target::Area, sampled) => match sampled.first() {
                None => "looks at leader and blocks".to_owned(),
                Some(leader) => format!("looks at leader and blocks, has seen {}", self.sector_text(leader)),
            },
            FlightOp::Read(Target::Blocks, _) => "reads the blocks for its ballot".to_owned(),
            FlightOp::Read(Target::Sector(position), _) => format!("reads {}", self.position_text(*position)),
            FlightOp::Read(Target::Delta(host), _) => {
                format!("reads the delta lease of {}", self.label(usize::from(*host)))
            }
            FlightOp::Pieces(target, pieces) => {
                let records = if self.context.format.is_caw() { "marks" } else { "blocks" };
                let what = format!("looks at {} {records}", if *target == Target::Area { "leader and" } else { "the" });
                let seen = pieces.iter().map(|(position, sector)| {
                    format!("; has seen {} ({})", self.position_text(*position), self.sector_text(sector))
                });
                format!("{what}{}", seen.collect::<String>())
            }
            FlightOp::Swap(sectors, matched) => {
                let outcome = matched.map_or("", |matched| if matched { " (landed)" } else { " (miscompared)" });
                let [expected, new] = sectors.each_ref().map(|sector| self.sector_text(sector));
                format!("compares and writes the leader{outcome}: {new}, in place of {expected}")
            }
            FlightOp::Write(position, sector, landed) => {
                let landed = if *landed { " (landed)" } else { "" };
                format!("writes {}{landed}: {}", self.position_text(*position), self.sector_text(sector))
            }
        };
        format!("{task}{late}{op}")
    }

    /// Describes a host and its client in one line, and each of its I/Os in a further line.
    fn host_text(&self, me: usize, part: &HostPart) -> String {
        let host = &part.host;
        let mut text = format!("{} (host id {}, life {}): ", self.label(me), self.context.ids[me], host.generation);
        if host.engine.is_none() && host.client != Client::Idle {
            text.push_str("silent, and its client USES the resource");
        } else if host.engine.is_none() {
            text.push_str("down");
        } else {
            match host.client {
                Client::Idle => text.push_str("its client is idle"),
                Client::Acquiring(Mode::Exclusive) => text.push_str("its client asks for the resource"),
                Client::Acquiring(Mode::Shared) => text.push_str("its client asks to share the resource"),
                Client::Sharing => text.push_str("its client SHARES the resource"),
                Client::Upgrading => text.push_str("its client SHARES the resource, and converts to exclusive"),
                Client::Downgrading(_) => text.push_str("its client SHARES the resource, and converts to shared"),
                Client::Holding(lver) => {
                    let _ = write!(text, "its client USES the resource, version {lver}");
                }
                Client::Releasing => text.push_str("its client gives the resource back"),
            }
            if let Some(left) = host.acquires {
                let _ = write!(text, ", {left} more to ask");
            }
        }
        for flight in &host.flights {
            let _ = write!(text, "\n    {}", self.flight_text(flight));
        }
        text
    }

    /// Describes a state line by line: the hosts, the sectors, and the failure if there is one.
    pub(super) fn describe_row(&self, row: &Row) -> String {
        let mut lines: Vec<String> =
            self.hosts_of(&row.parts).enumerate().map(|(me, part)| self.host_text(me, part)).collect();
        for (place, part) in (LEADER..).zip(&row.parts[LEADER..=LEADER + self.host_count()]) {
            let position = Ballots::position(place);
            let sector = &self.sectors.get(*part).sector;
            lines.push(format!("{}: {}", self.position_text(position), self.sector_text(sector)));
        }
        if let Some(broken) = self.broken(row) {
            let name = broken.property.map_or("panic", |property| property.id());
            lines.push(format!("{name}: {}", broken.what));
        }
        lines.join("\n")
    }

    /// Describes a move in one line. `row` is the state in which it is chosen.
    pub(super) fn move_text(&self, row: &Row, action: Move) -> String {
        let me = usize::from(action.host);
        let label = self.label(me);
        let host = &self.hosts.get(row.parts[me]).host;
        let late_write_text = || host.late_write().map_or_else(String::new, |flight| self.flight_text(flight));
        // The other hosts that sample the record which this move overwrites.
        let record = || self.position_text(self.overwritten(row, action));
        let earlier_samples = (0..self.host_count()).filter(|other| action.sampled_before >> other & 1 == 1);
        let earlier_samples =
            earlier_samples.map(|other| format!("{} has seen {}; then ", self.label(other), record()));
        let flight_text = |index: u8| self.flight_text(&host.flights[usize::from(index)]);
        let awaited_text = |wake: u8| host.awaited_by(wake).map_or_else(String::new, |index| flight_text(index as u8));
        let step = match action.kind {
            Kind::Io(index) => {
                let flight = &host.flights[usize::from(index)];
                let what = match &flight.op {
                    // With `eager`, one step samples the leader and the blocks. Otherwise the leader comes first.
                    FlightOp::Read(Target::Area, sampled) if sampled.is_empty() && self.context.eager => {
                        let leader = self.sector_text(&self.sectors.get(row.parts[LEADER]).sector);
                        format!("has looked at leader and blocks: {leader}")
                    }
                    FlightOp::Read(Target::Area, sampled) if sampled.is_empty() => {
                        format!("samples the leader: {}", self.sector_text(&self.sectors.get(row.parts[LEADER]).sector))
                    }
                    FlightOp::Read(Target::Area, _) => "samples the blocks, and has looked".to_owned(),
                    FlightOp::Swap(sectors, None) if sectors[0] != self.sectors.get(row.parts[LEADER]).sector => {
                        format!("{}, and miscompares", self.flight_text(flight))
                    }
                    _ => self.flight_text(flight),
                };
                format!("{label} {what}")
            }
            Kind::Piece(place) => format!("{label} samples {}", self.position_text(Ballots::position(place.into()))),
            Kind::Fails(index) => format!("{label}'s I/O fails: {}", flight_text(index)),
            Kind::LandsAndFails(index) => format!("{label}'s I/O takes effect, and fails: {}", flight_text(index)),
            Kind::LandsAndTimesOut(index) => {
                format!("{label}'s I/O takes effect, and times out: {}", awaited_text(index))
            }
            Kind::Short(index) => format!("{label}'s I/O ends short: {}", flight_text(index)),
            Kind::TornTail(index) => {
                format!("{label}'s write is torn, and fails without its record: {}", flight_text(index))
            }
            Kind::TornHead(index) => {
                format!("{label}'s write is torn, and fails after its record has landed: {}", flight_text(index))
            }
            Kind::Strays(index) => format!("{label}'s write fails, and is still on its way: {}", flight_text(index)),
            Kind::LeavesCopy(index) => {
                format!("{label}'s write lands, and a copy is still on its way: {}", flight_text(index))
            }
            Kind::AskShared => format!("{label}'s client asks to share the resource"),
            Kind::Convert => format!("{label}'s client converts its hold"),
            Kind::FallSilent => format!("{label} stops renewing, and its client goes on"),
            Kind::Sample(_) => format!("{label} samples the leader"),
            Kind::Wake(index) => match host.wakes[usize::from(index)].0 {
                Task::Resource => format!("{label}: time passes, and the release is tried again"),
                _ => format!("{label}: time passes, and it goes on"),
            },
            Kind::TimeOut(index) | Kind::ReadTimesOut(index) => {
                format!("{label} gives up waiting: {}", awaited_text(index))
            }
            Kind::LateLands => format!("{label}'s write lands: {}", late_write_text()),
            Kind::LateTorn => format!("{label}'s write lands torn: {}", late_write_text()),
            Kind::LateFails => format!("{label}'s write fails at last: {}", late_write_text()),
            Kind::Lose(index) => {
                format!(
                    "the disk loses what {label} has written: {}",
                    self.flight_text(&host.flights[usize::from(index)])
                )
            }
            Kind::Erase => format!("somebody erases {label}'s block"),
            Kind::Initialise => "somebody writes a new leader".to_owned(),
            Kind::Ask => format!("{label}'s client asks for the resource"),
            Kind::Release => format!("{label}'s client gives the resource back"),
            Kind::Crash => format!("{label} loses its power"),
            Kind::CrashWithGhost(index) => {
                let flight = self.flight_text(&host.flights[usize::from(index)]);
                format!("{label} loses its power; still on its way: {flight}")
            }
            Kind::Rejoin => format!("{label} boots and joins again"),
        };
        earlier_samples.chain([step]).collect()
    }

    /// Returns the record that a move overwrites. The move must write one.
    pub(super) fn overwritten(&self, row: &Row, action: Move) -> Position {
        let host = &self.hosts.get(row.parts[usize::from(action.host)]).host;
        let looks = self.looks(host, action.kind);
        let stepped = self.step_result(&row.parts, action.host, action.kind, looks, &mut super::Scratch::nothing());
        Ballots::position(stepped.place.into())
    }
}
