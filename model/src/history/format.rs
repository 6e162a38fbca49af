//! I-FMT: every written sector can be decoded in the format of its place. The checksum, the names and the sizes in it
//! are right.
//!
//! The place of a sector in its area decides which record it must be. In a block, `mbal` is the highest ballot that the
//! host has begun, `bal` the ballot of its vote, and `inp` the owner for which it votes.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::instant::Instant;
use lease_core::format::{Sector, SectorKind};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued]);

/// The flags of a delta lease or a leader that state the size of its area.
const ALIGN_FLAGS: u32 = 0xf0;
/// The first minor version of the format that has these flags. The major versions of sanlock 5 always have them.
const STATES_SIZE: u32 = 4;

/// Checks that a written sector is a valid record for its place, with the right names, sizes and owner. Skips writes
/// outside all areas, which I-SECTOR checks.
pub(super) fn check_write(at: Instant, written: &DecodedWrite, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Some(role) = written.role else { return Ok(()) };
    let (geometry, kind) = (role.geometry, role.kind);
    // A writer keeps the version and the flags that it finds (ondisk §2).
    let states_size = |version: u32, flags: u32| match version & 0xffff < STATES_SIZE && matches!(version >> 16, 3 | 6)
    {
        true => flags & ALIGN_FLAGS == 0,
        false => flags & ALIGN_FLAGS == geometry.leader_flag(),
    };
    let is_valid = match (&written.sector, kind, role.area) {
        (Sector::Delta { lease, .. }, SectorKind::Delta(id), Area::Lockspace(lockspace)) => {
            lease.space_name.same(&facts.lockspace(lockspace).name)
                && lease.sector_size == geometry.sector()
                && states_size(lease.version, lease.flags)
                && lease.owner_id == id
                && lease.owner_generation.0 != 0
        }
        (Sector::Leader(leader), SectorKind::Leader, Area::Resource(resource)) => {
            let renamed = ledger.was_renamed_to(resource, &leader.resource_name);
            let resource = facts.resource(resource);
            leader.space_name.same(&facts.lockspace(resource.lockspace).name)
                && (leader.resource_name.same(&resource.name) || renamed)
                && leader.sector_size == geometry.sector()
                && states_size(leader.version, leader.flags)
                && leader.max_hosts == geometry.max_hosts()
                && (1..=geometry.max_hosts()).contains(&leader.num_hosts)
                // Only formatting leaves these at zero. Even a free leader keeps its last owner and version.
                && leader.owner_id.0 != 0
                && leader.write_id.0 != 0
                && leader.lver.0 != 0
        }
        (Sector::Request(_), SectorKind::Request, _) => true,
        // A host may reset a block to zeros.
        (Sector::Zero, SectorKind::HostBlock(_), _) => true,
        (Sector::HostBlock(block), SectorKind::HostBlock(_), _) => {
            // A vote consists of a value and the ballot that proposed it. Without a vote, both are zero.
            (block.bal.0 == 0) == (block.inp.0 == 0) && block.bal <= block.mbal
        }
        // These sectors have no format.
        (_, SectorKind::Unused | SectorKind::Lvb, _) => true,
        _ => false,
    };
    if is_valid {
        return Ok(());
    }
    let label = facts.label(written.host);
    let what = format!(
        "{label} writes to byte {} in {} what is no {} of that place: {}",
        written.offset,
        written.place(facts),
        record_name(kind),
        describe_sector(&written.sector)
    );
    Err(Violation::new(Symptom::InvalidRecord, at, &[written.host], what).about_any(written.resource()).into())
}

fn record_name(kind: SectorKind) -> &'static str {
    match kind {
        SectorKind::Delta(_) => "delta lease",
        SectorKind::Leader => "leader record",
        SectorKind::Request => "request record",
        SectorKind::HostBlock(_) => "host block",
        _ => "known sector",
    }
}

/// Describes the decoded content of a sector, for the message of a violation.
fn describe_sector(sector: &Sector) -> String {
    match sector {
        Sector::Zero => "zeros".to_string(),
        Sector::Delta { lease, .. } => {
            format!(
                "owner {} generation {} in a sector of {}",
                lease.owner_id, lease.owner_generation, lease.sector_size
            )
        }
        Sector::Leader(leader) | Sector::Cleared(leader) => {
            format!("owner {} version {} of {} hosts", leader.owner_id, leader.lver, leader.num_hosts)
        }
        Sector::HostBlock(block) => format!("mbal {} bal {} inp {}", block.mbal, block.bal, block.inp),
        _ => "bytes that do not decode".to_string(),
    }
}
