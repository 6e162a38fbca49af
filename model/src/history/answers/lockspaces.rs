//! The answers to the requests about lockspaces and the daemon: join, leave, inquiry, settings, events and the shutdown
//! (daemon §2, §6; delta-lease §2, §7).

use super::case::{Case, Standing};
use super::daemons::{LastEvent, is_command};
use crate::excuse::Excuse;
use crate::history::facts::Area;
use crate::history::ledger::{HostInstance, Phase};
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use crate::instant::Instant;
use crate::setup::DEFAULT_IO_TIMEOUT;
use lease_core::Refusal;
use lease_core::api::{EventChange, EventTerms, Place, Request, Setting};
use lease_core::format::{DeltaLease, HostEvent, Name};
use lease_core::numbers::{Generation, HostId};
use lease_core::profile::{Original, Rejoin};

/// For how many io_timeouts an event is in progress (delta-lease §7).
const EVENT_LIFETIME: u64 = 6;

/// How many threads for lockspaces the engine can number.
const LOCKSPACE_THREADS: usize = 255;

/// How many clients may receive the events of one lockspace (delta-lease §7).
const LISTENERS_MAX: usize = 32;

/// The states in which a lockspace is on the list `spaces`.
const LISTED: &[Standing] = &[Standing::Usable, Standing::Killing];

// --- Join ---

/// Checks that the record on disk names this instance, with the host id and the io_timeout that were requested.
pub(super) fn joined(
    case: &Case<'_>,
    name: &Name,
    host_id: HostId,
    io_timeout: u32,
    generation: Generation,
) -> Verdict {
    let (label, untrue) = (case.label(), |what| Err(case.violation(Symptom::UntrueAnswer, what)));
    let Some(instance) = case.instance(name) else {
        return untrue(format!("{label} says that it joined {name}, but it did not"));
    };
    case.require_term(instance.host_id == host_id, "it has taken another host id")?;
    let area = Area::Lockspace(instance.lockspace);
    if case.is_damaged(area) {
        return Ok(());
    }
    let record = case.facts.delta(case.host, instance.lockspace, host_id).filter(|record| {
        (record.owner_id, record.owner_generation) == (host_id, generation) && !record.timestamp.is_free()
    });
    let Some(record) = record else {
        return untrue(format!(
            "{label} says that it joined {name} with generation {generation}, but the record of host id {host_id} on disk does not"
        ));
    };
    // The record has one byte for it (delta-lease §2). Another host with this host id may have written the record.
    let wanted = if io_timeout == 0 { DEFAULT_IO_TIMEOUT } else { u64::from(io_timeout) } & 0xff;
    let is_own = record.owner_name.same(&case.ledger.name_of(case.host, case.facts)) && !case.has_twin(area);
    case.require_term(!is_own || u64::from(record.io_timeout) == wanted, "its record has another io_timeout")
}

/// Whether a join may be refused with this code (daemon §2, delta-lease §2).
pub(super) fn may_refuse_join(case: &Case<'_>, name: &Name, host_id: HostId, place: Place, why: Refusal) -> bool {
    // The lockspaces that the daemon may have, each with name, host id and place.
    let known = || {
        let instances = case.state.instances.iter().filter(|instance| !instance.is_over());
        let joined = instances.map(|instance| (case.facts.lockspace(instance.lockspace), instance.host_id));
        joined.map(|(area, host_id)| (&area.name, host_id, area.place)).chain(case.open_joins())
    };
    let is_same = |(other, id, at): (&Name, HostId, Place)| other.same(name) && (id, at) == (host_id, place);
    let has_same = |standings| case.may_be(name, standings) && known().any(is_same);
    let failed = || {
        let is_failed_join = |instance: &&HostInstance| {
            Some(instance.lockspace) == case.facts.lockspace_named(name) && instance.phase == Phase::JoinFailed
        };
        case.state.instances.iter().rev().find(is_failed_join)
    };
    let is_ordered_out = || case.daemon.may_be_ordered_out(name, case.state);
    let has_reason = match why {
        Refusal::Invalid => {
            name.is_empty()
                || host_id == HostId::NONE
                || known().any(|other| (other.0.same(name) || other.2 == place) && !is_same(other))
        }
        Refusal::Exists => has_same(LISTED),
        Refusal::InProgress => has_same(&[Standing::Adding]),
        Refusal::Again => has_same(&[Standing::Removing]),
        // A join that has timed out keeps its thread until its I/O has ended, so a long outage can use up all threads.
        Refusal::Busy => known().count() + case.state.under_way.len() >= LOCKSPACE_THREADS,
        Refusal::WatchdogError => case.parameters().use_watchdog && !case.daemon.has_wdmd,
        // The record must have changed since the join began, or have an owner that does not expire.
        Refusal::HostIdBusy | Refusal::CawMiscompare => failed().is_none_or(|instance| {
            let record = case.ledger.last_record(instance.lockspace, host_id);
            let stays_owned = |lease: DeltaLease| {
                // A classic mark may be a late one, which says nothing about the clients of a killed daemon.
                let is_doubted = !lease.format().is_caw() && case.profile().rejoin == Rejoin::AfterReboot;
                !lease.format().has_timeout() && !lease.timestamp.is_free() && (!lease.is_marked_dead() || is_doubted)
            };
            record.is_some_and(|record| {
                record.at >= instance.began || (instance.began..=case.at).contains(&record.marked)
            }) || why == Refusal::HostIdBusy
                && case.facts.delta(case.host, instance.lockspace, host_id).is_some_and(stays_owned)
                || case.is_damaged(Area::Lockspace(instance.lockspace))
        }),
        // A join that is confirmed after the failure age does not count. Clocks count whole seconds, and may drift.
        Refusal::Aborted => {
            let took = case.at.micros_since(case.asked) / 1_000_000 + 2;
            is_ordered_out()
                || case.may_have_timed_out()
                || failed().is_none_or(|instance| took >= case.parameters().failure_age * instance.io_timeout)
                    && case.asked < case.at
        }
        Refusal::NotHeld => is_ordered_out() && case.excuses(Excuse::JoinUndone),
        _ => false,
    };
    has_reason || case.may_refuse_lockspace_area(name, host_id, place, why)
}

// --- Leave ---

/// Whether the daemon may have forgotten a lockspace of this name since the request arrived.
fn may_have_gone(case: &Case<'_>, name: &Name) -> bool {
    case.space(name).is_none_or(|space| space.forgotten >= case.asked)
        || case.daemon.abandoned.iter().any(|request| matches!(request, Request::AddLockspace { .. }))
        || case.may_be(name, &[Standing::Adding]) && case.excuses(Excuse::LeaveBeforeJoin)
}

/// Checks that a lockspace was there and is gone, and that it was unused if the request demands that (daemon §2).
pub(super) fn left(case: &Case<'_>, name: &Name, unused: bool) -> Verdict {
    case.require(may_have_gone(case, name), "it has not left the lockspace since the request")?;
    let was_in_use = case.daemon.found_in_use.iter().any(|(lockspace, at)| {
        Some(*lockspace) == case.facts.lockspace_named(name) && Some(*at) == case.ended.asked && *at == case.asked
    });
    case.require_term(!(unused && was_in_use), "a lease in it was in use")
}

/// Whether a leave may be refused with this code (daemon §2).
pub(super) fn may_refuse_leave(case: &Case<'_>, name: &Name, unused: bool, why: Refusal) -> bool {
    let Case { daemon, facts, .. } = *case;
    let lockspace = facts.lockspace_named(name);
    let has_leases = || {
        let is_inside = |request: &Request| {
            is_command(request)
                && facts.resource_of(request).is_none_or(|it| Some(facts.resource(it).lockspace) == lockspace)
        };
        let mut leases = lockspace.into_iter().flat_map(|lockspace| daemon.leases_in(lockspace, facts.setup));
        daemon.has_strangers
            || daemon.open_requests(case.state).any(is_inside)
            || leases.any(|lease| lease.is_held() || lease.is_unsettled || lease.is_in_doubt())
    };
    // sanlock 5 does not leave while orphans count as users (sanlock-5 §7).
    let has_used_orphans = || {
        let mut leases = lockspace.into_iter().flat_map(|lockspace| daemon.leases_in(lockspace, facts.setup));
        case.profile().original == Original::Sanlock5
            && (case.space(name).is_some_and(|space| space.used_by_orphans) || daemon.has_abandoned_setting())
            && (leases.any(|lease| lease.is_orphan) || has_leases())
    };
    match why {
        Refusal::Busy => unused && has_leases() || has_used_orphans() || case.has_index_operation(name),
        Refusal::NotFound => case.may_be(name, &[Standing::Absent]),
        Refusal::InProgress => case.may_be(name, &[Standing::Removing]) || daemon.may_be_ordered_out(name, case.state),
        _ => false,
    }
}

/// Checks that a daemon has no lockspace when it confirms its end to a client that has waited (daemon §6).
pub(super) fn shut_down(case: &Case<'_>, wait: bool) -> Verdict {
    let is_out = |instance: &HostInstance| {
        instance.is_over() || instance.phase == Phase::Joining && case.excuses(Excuse::LeaveBeforeJoin)
    };
    case.require(!wait || case.state.instances.iter().all(is_out), "it is still in a lockspace")
}

/// Whether a shutdown may be refused with this code (daemon §6).
pub(super) fn may_refuse_shutdown(case: &Case<'_>, force: bool, wait: bool, why: Refusal) -> bool {
    let has_lockspace = !case.state.instances.iter().all(HostInstance::is_over) || case.open_joins().next().is_some();
    why == Refusal::Busy && wait && !force && has_lockspace
}

// --- Inquiries and settings ---

/// Checks that a lockspace is on the list `spaces` (daemon §2).
pub(super) fn is_known(case: &Case<'_>, name: &Name) -> Verdict {
    case.require(case.may_be(name, LISTED), "it is not in that lockspace")
}

/// Whether an inquiry about a lockspace may be answered with this code (daemon §2).
pub(super) fn may_refuse_inquiry(case: &Case<'_>, name: &Name, wait: bool, why: Refusal) -> bool {
    match why {
        Refusal::NotFound => case.may_be(name, &[Standing::Absent]) || wait && may_have_gone(case, name),
        Refusal::InProgress => !wait && case.may_be(name, &[Standing::Adding, Standing::Removing]),
        _ => false,
    }
}

/// Whether the list of hosts may be refused with this code (delta-lease §5).
pub(super) fn may_refuse_hosts(case: &Case<'_>, name: &Name, why: Refusal) -> bool {
    let has_no_scan = |instance: &HostInstance| instance.looked[0] == Instant::START;
    match why {
        Refusal::NotFound => case.may_be_unlisted(name),
        Refusal::Again => case.may_be(name, LISTED) && case.instance(name).is_some_and(has_no_scan),
        _ => false,
    }
}

fn declares_use(setting: Setting) -> bool {
    matches!(setting, Setting::Used | Setting::UsedByOrphans)
}

/// Checks that a setting could be changed (daemon §2).
pub(super) fn configured(case: &Case<'_>, name: &Name, setting: Setting) -> Verdict {
    is_known(case, name)?;
    case.require(!declares_use(setting) || case.may_be(name, &[Standing::Usable]), "it is giving that lockspace up")
}

/// Whether a setting may be refused with this code (daemon §2).
pub(super) fn may_refuse_setting(case: &Case<'_>, name: &Name, setting: Setting, why: Refusal) -> bool {
    match why {
        Refusal::NotFound => case.may_be_unlisted(name),
        Refusal::LockspaceFailing => declares_use(setting) && case.may_be(name, &[Standing::Killing]),
        _ => false,
    }
}

// --- Events ---

pub(super) fn has_host_id(case: &Case<'_>, name: &Name, host_id: HostId) -> bool {
    let lockspace = case.facts.lockspace_named(name).map(|lockspace| case.facts.lockspace(lockspace));
    lockspace.is_some_and(|lockspace| (1..=lockspace.geometry.max_hosts()).contains(&host_id.0))
}

/// Whether an earlier event keeps this one from being set (delta-lease §7). `None`: either answer is right.
fn is_event_in_the_way(case: &Case<'_>, name: &Name, event: &HostEvent, terms: &EventTerms) -> Option<bool> {
    if terms.change != EventChange::Set || terms.replace || event.event == 0 {
        return Some(false);
    }
    if case.daemon.abandoned.iter().any(|request| matches!(request, Request::SetEvent { .. })) {
        return None;
    }
    let Some(LastEvent { event: last, terms: last_terms, second, may_be_over }) = case.space(name)?.event else {
        return Some(false);
    };
    let age = case.facts.now(case.host, case.at).second().since(second);
    let lifetime = EVENT_LIFETIME * case.instance(name)?.io_timeout;
    if last.event == 0 || age > lifetime {
        Some(false)
    } else if (last.event, last.data) != (event.event, event.data) {
        (age < lifetime && !may_be_over).then_some(true)
    } else {
        // The daemon may take it for another event if it is for another generation.
        (last == *event && last_terms.all == terms.all && !last_terms.current && !terms.current).then_some(false)
    }
}

/// Checks that an event could be set (delta-lease §7).
pub(super) fn event_set(
    case: &Case<'_>,
    name: &Name,
    host_id: HostId,
    event: &HostEvent,
    terms: &EventTerms,
) -> Verdict {
    is_known(case, name)?;
    case.require(has_host_id(case, name, host_id), "the lockspace has no such host id")?;
    case.require_term(is_event_in_the_way(case, name, event, terms) != Some(true), "another event is in progress")
}

/// Whether an event may be refused with this code (delta-lease §7).
pub(super) fn may_refuse_event(
    case: &Case<'_>,
    name: &Name,
    host_id: HostId,
    event: &HostEvent,
    terms: &EventTerms,
    why: Refusal,
) -> bool {
    match why {
        Refusal::NotFound => case.may_be_unlisted(name),
        Refusal::Invalid => !has_host_id(case, name, host_id),
        Refusal::Busy => is_event_in_the_way(case, name, event, terms) != Some(false),
        _ => false,
    }
}

/// Whether a registration for events may be refused with this code (delta-lease §7).
pub(super) fn may_refuse_listener(case: &Case<'_>, name: &Name, why: Refusal) -> bool {
    match why {
        Refusal::NotFound => case.may_be_unlisted(name),
        Refusal::NoEventSlot => case.state.clients.len() >= LISTENERS_MAX,
        _ => false,
    }
}
