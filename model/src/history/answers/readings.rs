//! The answers to the requests that report or change records without a lease: the owners of a resource, the record of a
//! host id, and the request for another host's lease (paxos-lease §10, §11; delta-lease §6).
//!
//! An answer is compared with the disk if no write to the area has landed since the request.

use super::case::{Case, Standing};
use crate::excuse::Excuse;
use crate::history::facts::Area;
use crate::history::ledger::HostInstance;
use crate::history::violation::Verdict;
use crate::setup::ResourceIx;
use lease_core::Refusal;
use lease_core::api::{Owner, Place};
use lease_core::format::{Geometry, Leader, Name, RequestRecord};
use lease_core::numbers::{HostId, Lver, Stamp};

/// What a client requests from an owner: the version, whether zero stands for the next version, and the force mode.
type Wanted = (Lver, bool, u32);

/// Returns the request's resource and its leader, if the daemon can only have read that leader.
fn unchanged_leader(case: &Case<'_>) -> Option<(ResourceIx, Leader)> {
    let resource = case.plain_resource().filter(|resource| case.disks.area(*resource).written < case.asked)?;
    Some((resource, case.facts.leader(case.host, resource)?))
}

fn withdraws((lver, _, force_mode): Wanted) -> bool {
    lver == Lver(0) && force_mode == 0
}

/// Returns the version that is requested from the owner that `leader` names.
fn wanted_version((lver, next, _): Wanted, leader: &Leader) -> Lver {
    if lver == Lver(0) && next { Lver(leader.lver.0 + 1) } else { lver }
}

/// Checks that a request was written, unless the resource is free. I-EVT checks what was written.
pub(super) fn called(case: &Case<'_>, lockspace: &Name, wanted: Wanted) -> Verdict {
    let had_joined = |it: &HostInstance| Some(it.lockspace) == case.facts.lockspace_named(lockspace);
    let is_usable = case.may_be(lockspace, &[Standing::Usable])
        || case.asked < case.at
            && case.state.instances.iter().any(had_joined)
            && case.excuses(Excuse::RequestOutlivesLockspace);
    case.require(is_usable, "the lockspace is missing or failing")?;
    let Some((resource, leader)) = unchanged_leader(case) else { return Ok(()) };
    if !withdraws(wanted) {
        if leader.timestamp.is_free() {
            return Ok(());
        }
        case.require_term(wanted_version(wanted, &leader) > leader.lver, "the owner has that version already")?;
    }
    case.require(case.disks.area(resource).requested >= case.asked, "no request has reached the disk")
}

/// Whether a request for another host's lease may be refused with this code.
pub(super) fn may_refuse_call(case: &Case<'_>, lockspace: &Name, wanted: Wanted, why: Refusal) -> bool {
    let is_owned_and = |fits: &dyn Fn(ResourceIx, &Leader) -> bool| {
        !withdraws(wanted)
            && unchanged_leader(case)
                .is_none_or(|(resource, leader)| !leader.timestamp.is_free() && fits(resource, &leader))
    };
    let has_reason = match why {
        Refusal::LockspaceFailing => case.may_have_failed(lockspace),
        Refusal::RequestOld => is_owned_and(&|_, leader| leader.lver >= wanted_version(wanted, leader)),
        Refusal::RequestLver => is_owned_and(&|resource, leader| {
            let area = case.facts.resource(resource);
            let bytes =
                case.facts.bytes(case.host, area.place.disk, area.place.offset + area.geometry.request_offset());
            case.disks.area(resource).requested >= case.asked
                || RequestRecord::peek(bytes.unwrap_or_default()).1.lver > wanted_version(wanted, leader)
        }),
        Refusal::RequestMagic | Refusal::RequestVersion => case.plain_resource().is_none(),
        _ => false,
    };
    has_reason || case.may_refuse_resource_area(why)
}

/// Checks a list of owners: the owner that the leader names, and then each other host whose block says SHARED.
pub(super) fn owners_read(case: &Case<'_>, given: Option<Geometry>, lver: Lver, owners: &[Owner]) -> Verdict {
    let Some((resource, leader)) = unchanged_leader(case) else { return Ok(()) };
    case.require_term(!has_other_geometry(case, given), "the area has another geometry")?;
    case.require(lver == leader.lver, "the leader has another version")?;
    let Leader { owner_id: host_id, owner_generation: generation, timestamp, num_hosts, .. } = leader;
    let owner = (!timestamp.is_free()).then_some(Owner { host_id, generation, timestamp });
    let sharers = case.disks.area(resource).present_sharers().into_iter();
    let sharers = sharers.filter(|(id, _)| id.0 <= num_hosts && owner.is_none_or(|owner| owner.host_id != *id));
    let sharers = sharers.map(|(host_id, generation)| Owner { host_id, generation, timestamp: Stamp::FREE });
    case.require(owner.into_iter().chain(sharers).eq(owners.iter().copied()), "the disk names other owners")
}

fn has_other_geometry(case: &Case<'_>, given: Option<Geometry>) -> bool {
    given.zip(case.resource).is_some_and(|(given, resource)| given != case.facts.resource(resource).geometry)
}

pub(super) fn may_refuse_owners(case: &Case<'_>, given: Option<Geometry>, why: Refusal) -> bool {
    // With another geometry, the read may also end beyond the disk.
    matches!(why, Refusal::Invalid | Refusal::ShortIo) && has_other_geometry(case, given)
        || case.may_refuse_resource_area(why)
}

/// Checks name, io_timeout and geometry that were read from the record of a host id.
pub(super) fn lockspace_read(
    case: &Case<'_>,
    (wanted, host_id, place): (&Name, HostId, Place),
    (name, io_timeout, geometry): (&Name, u64, Geometry),
) -> Verdict {
    case.require_term(wanted.is_empty() || wanted.same(name), "it has another name")?;
    let found = case.facts.setup.lockspace_at(place.disk, place.offset);
    let found = found.filter(|lockspace| !case.may_read_anything(Area::Lockspace(*lockspace)));
    let Some(lockspace) = found.filter(|lockspace| case.facts.lockspace(*lockspace).place == place) else {
        return Ok(());
    };
    let (area, host_id) = (case.facts.lockspace(lockspace), host_id.max(HostId(1)));
    case.require(area.name.same(name) && area.geometry == geometry, "the disk has another name or geometry")?;
    case.require(host_id.0 <= geometry.max_hosts(), "it has no such host id")?;
    let has_changed = case.ledger.last_record(lockspace, host_id).is_some_and(|record| record.at >= case.asked);
    let record = case.facts.delta(case.host, lockspace, host_id).filter(|_| !has_changed);
    case.require(
        record.is_none_or(|record| u64::from(record.io_timeout) == io_timeout),
        "the record has another io_timeout",
    )
}
