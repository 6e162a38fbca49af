//! Describes the step at which the proof has failed.

use super::board::Owner;
use super::local::Local;
use super::machine::Step;
use super::reads::Read;
use crate::checker::ballots::host::{Client, Flight, Position, ResourceContext, Target};

/// Returns a clause whose subject is the host.
pub(super) fn step(context: &ResourceContext, local: &Local, step: Step, (version, read): (u64, Read)) -> String {
    let io = |at: u8| io(&local.host.flights[usize::from(at)]);
    let what = match step {
        Step::Ask => return "requests the lease".to_owned(),
        Step::Release => return "releases the lease".to_owned(),
        Step::Rejoin => return "joins again".to_owned(),
        Step::Crash => "crashes".to_owned(),
        Step::LateReadsEnd => "receives the completion of a read that had timed out".to_owned(),
        Step::Wake(at) | Step::Starves(at) => local
            .host
            .awaited_by(at)
            .map_or("ends a wait".to_owned(), |at| format!("times out in its {}", io(at as u8))),
        Step::Fails(at) => match read {
            Read::Errno(errno @ 1..) => format!("gets error {errno} for its {}", io(at)),
            _ => format!("gets an error for its {}", io(at)),
        },
        Step::EndsShort(at) => format!("gets a short transfer for its {}", io(at)),
        Step::Succeeds(at) => {
            let version = if version == local.top { "the highest version" } else { "an old version" };
            let found = found(context, version, read).map(|found| format!(" and finds {found}"));
            format!("completes its {}{}", io(at), found.unwrap_or_default())
        }
    };
    during(local, &what)
}

pub(super) fn during(local: &Local, what: &str) -> String {
    let work = match local.host.client {
        Client::Acquiring(_) => "during an acquire",
        Client::Releasing => "during a release",
        Client::Idle => "with no request pending",
        _ => "while it holds the lease",
    };
    format!("{what}, {work}")
}

fn io(flight: &Flight) -> String {
    let what = match (flight.target(), flight.block()) {
        (Some(Target::Area), _) => "read of the leader and the blocks",
        (Some(Target::Blocks), _) => "ballot's read of the blocks",
        (Some(Target::Sector(Position::Leader)), _) => "read of the leader",
        (Some(Target::Sector(_)), _) => "read of the owner's block",
        (Some(Target::Delta(_)), _) => "read of the owner's delta lease",
        (None, Some(_)) => "block write",
        (None, None) => "leader write",
    };
    format!("{}{what}", if flight.late { "late " } else { "" })
}

fn found(context: &ResourceContext, version: &str, read: Read) -> Option<String> {
    let name = |owner: Owner| {
        format!("{}host id {}", if owner.is_present { "" } else { "an earlier generation of " }, context.id(owner.host))
    };
    let fixed = match read {
        Read::Nothing | Read::Errno(_) => return None,
        Read::Leader { writer: None, .. } => return Some(format!("a free leader of {version}")),
        Read::Leader { owner, .. } => return Some(format!("a leader of {version} that names {}", name(owner))),
        Read::Block { is_released: true, .. } => return Some(format!("RELEASED for {version}")),
        Read::Clear(Some(owner)) => return Some(format!("a vote for {}", name(owner))),
        Read::Block { .. } => "no RELEASED",
        Read::FreshLeader => "the leader of version 0",
        Read::DamagedRecord(_) => "a damaged record",
        Read::Expired => "no renewal for too long",
        Read::DamagedBlock | Read::DamagedStranger => "a damaged block",
        Read::DamagedLeaderAndBlock => "a damaged leader and block",
        Read::SameStamp => "no renewal",
        Read::NewStamp => "a renewal",
        Read::Left => "it free",
        Read::HigherBallot { .. } => "a higher ballot",
        Read::HigherVersion => "a higher version",
        Read::Clear(None) => "no vote",
    };
    Some(fixed.to_owned())
}
