//! Operations on oVirt's `xleases` volume, which contains the leases of virtual machines. The volume is divided into
//! *lease slots*, each with space for one lease. An index near its beginning has one record for each slot, with the
//! name of the lease.
//!
//! An operation only reads, and returns its writes as a [`Plan`]. So the same code serves to change a real file, to
//! simulate a pool, and to search what a crash between two writes can leave.

mod draft;
pub mod invariant;
mod safe;
mod vdsm;
pub mod volume;

use crate::xleases::volume::{Volume, Write};
use draft::Draft;
use lease_core::format::Name;

/// The most bytes of a storage job's data: the value (LVB) of a lease is one sector, and this is the smallest size.
const JOB_DATA_MAX: usize = 512;

/// How operations are done. Both behaviours use the same format on disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Behaviour {
    /// As vdsm 4.50 does them, with its mistakes.
    Vdsm,
    /// In such a way that no lease is lost, and no held lease changes.
    Safe,
}

/// An operation. Times are seconds since 1970, for the header.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operation<'a> {
    /// Writes an empty index for this lockspace, at this time.
    Format(Name, u32),
    /// Creates a lease, perhaps with the data of a storage job.
    Add(Name, Option<&'a [u8]>),
    /// Removes a lease.
    Remove(Name),
    /// Finds a lease.
    Lookup(Name),
    /// Makes index and leases agree, at this time.
    Rebuild(u32),
}

/// Why an operation fails.
#[derive(Debug, thiserror::Error)]
pub enum Refused {
    #[error("expected a name of 1 to 48 ASCII characters, found \"{}\"", .0.shown())]
    Name(Name),
    #[error("expected the index of an xleases volume, found none")]
    NoIndex,
    #[error("an earlier operation did not finish; rebuild the index")]
    Unfinished,
    #[error("the lease exists, at byte {0}")]
    Exists(u64),
    #[error("there is no such lease")]
    NoSuchLease,
    #[error("the volume is full")]
    Full,
    #[error("the lease at byte {0} is held, or its last holder did not release it")]
    Held(u64),
    #[error("the lease at byte {0} is damaged")]
    Damaged(u64),
    #[error("the job's data does not fit into its lease")]
    DataOutside,
    #[error("the volume has leases or other data")]
    NotEmpty,
    #[error("expected a readable volume, found {0}")]
    Io(#[from] std::io::Error),
}

/// What an operation does.
#[derive(Debug)]
pub struct Plan {
    /// The writes, in order. vdsm's rebuild may write and then fail.
    pub writes: Vec<Write>,
    /// The offset of the lease that was added, removed or found. `None` for a format or a rebuild.
    pub result: Result<Option<u64>, Refused>,
}

/// Returns the writes and the result of an operation, without writing anything. The plan is valid only if nothing else
/// changes the volume before its writes have landed.
pub fn plan(volume: &dyn Volume, operation: Operation<'_>, behaviour: Behaviour) -> Plan {
    let mut writes = Vec::new();
    let result = Draft::new(volume, &mut writes).and_then(|mut draft| operate(&mut draft, operation, behaviour));
    // A safe operation that is refused writes nothing. vdsm has already made the writes before its failure.
    if result.is_err() && behaviour == Behaviour::Safe {
        writes.clear();
    }
    Plan { writes, result }
}

/// Checks the arguments, and adds the writes of the operation to the draft (a copy of the index, with a list of
/// writes), in the way that `behaviour` selects. Returns the offset of the lease, or `None` for a format or a rebuild.
fn operate(draft: &mut Draft<'_>, operation: Operation<'_>, behaviour: Behaviour) -> Result<Option<u64>, Refused> {
    use {Behaviour::*, Operation::*};
    let slot = match (operation, behaviour) {
        (Format(name, _) | Add(name, _), _) if name.is_empty() || !name.text().is_ascii() => Err(Refused::Name(name)),
        (Add(_, Some(data)), _) if data.len() > JOB_DATA_MAX => Err(Refused::DataOutside),
        (Format(lockspace, time), _) => {
            if behaviour == Safe && !safe::is_empty(draft)? {
                return Err(Refused::NotEmpty);
            }
            // Both behaviours write the same index.
            vdsm::format(draft, lockspace, time);
            Ok(None)
        }
        (Add(name, data), Vdsm) => vdsm::add(draft, name, data).map(Some),
        (Add(name, data), Safe) => safe::add(draft, name, data).map(Some),
        (Remove(name), Vdsm) => vdsm::remove(draft, name).map(Some),
        (Remove(name), Safe) => safe::remove(draft, name).map(Some),
        (Lookup(name), _) => vdsm::lookup(draft, name).map(Some),
        (Rebuild(time), Vdsm) => vdsm::rebuild(draft, time).map(|()| None),
        (Rebuild(time), Safe) => safe::rebuild(draft, time).map(|()| None),
    }?;
    Ok(slot.map(|slot| draft.offset(slot)))
}
