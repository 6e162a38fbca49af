//! I-LVB: a holder reads the value of the last holder that released an exclusive hold. Each owner of a lease passes
//! this value on to the next, in the lock value block.
//!
//! Any process of a host may read and set the value of a resource that the host holds. If the host only shares the
//! resource, the new value is visible on this host. It is passed on only if the hold is converted to exclusive before
//! it ends.
//!
//! A hold may end without a confirmed release: its host goes down, its process exits first, or the release fails. Then
//! the value may or may not have been passed on. Both are accepted until the next confirmed release.
//!
//! The value on disk has no version and no checksum. If a late write changes it long after the hold has ended, no host
//! can detect that. So no engine can prevent such a change, and the value that such a write leaves is accepted. But the
//! write must have been issued while its host owned the lease.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, Phase};
use super::mishaps::Mishaps;
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, Process, ResourceIx, Setup};
use lease_core::api::{Answer, DiskId, Mode, Request};
use lease_core::format::{SectorKind, trimmed};
use lease_core::numbers::{Generation, Lver};
use sim_disk::IoId;
use std::sync::Arc;

pub(super) const EVENTS: Kinds =
    Kinds::of(&[Kind::Landed, Kind::Told, Kind::UseBegins, Kind::UseChanges, Kind::UseEnds, Kind::Ended, Kind::HungUp]);

/// The kinds of events for [`check_write`].
pub(super) const WRITES: Kinds = Kinds::of(&[Kind::WriteIssued]);

type Bytes = Arc<[u8]>;

/// A value that was set on a host that holds the resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct PendingValue {
    host: Host,
    value: Bytes,
    /// Whether the value is passed on when the hold ends.
    handed_on: bool,
    /// The generation under which the host had joined the lockspace when the value was set.
    generation: Option<Generation>,
    /// The version that the host holds. `None`: no process of it was known to hold the resource.
    lver: Option<Lver>,
}

/// What the value of one resource may be.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Value {
    /// The values that a reader may find, in the order in which their holds ended.
    may_be: Vec<Bytes>,
    /// The values that hosts have set and whose release is not confirmed: at most one for each host.
    set: Vec<PendingValue>,
    /// The values that processes have sent to a stalled daemon just before they left. No answer shows if they were set.
    unanswered: Vec<Bytes>,
}

/// The possible values of each resource, indexed by [`ResourceIx`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Values(Vec<Value>);

impl Values {
    /// Begins with the empty value for each resource, as formatting leaves it.
    pub(super) fn new(setup: &Setup) -> Values {
        Values(vec![
            Value { may_be: vec![Bytes::default()], set: Vec::new(), unanswered: Vec::new() };
            setup.resources.len()
        ])
    }

    /// Follows which values a reader of each resource may find, and checks the answers that contain a value.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        match event {
            Event::Told { host, process: Some(process), request, result: Ok(answer) } => {
                self.on_answer(at, (*host, *process), request, answer, ledger, facts)
            }
            Event::Ended { host, process } | Event::HungUp { host, process } => {
                for request in ledger.host(*host).client(*process).into_iter().flat_map(|client| &client.unread) {
                    if let (Request::SetLvb { value, .. }, Some(resource)) = (request, facts.resource_of(request)) {
                        self.0[usize::from(resource.0)].unanswered.push(trimmed(value));
                    }
                }
                Ok(())
            }
            // A value that was set under a shared hold is passed on after a conversion to exclusive.
            Event::UseChanges { host, resource, mode: Mode::Exclusive, lver, .. } => {
                let set = self.0[usize::from(resource.0)].set.iter_mut().find(|set| set.host == *host);
                set.into_iter().for_each(|set| (set.handed_on, set.lver) = (true, Some(*lver)));
                Ok(())
            }
            // From now on, the host may be writing the value.
            Event::UseEnds { host, resource, .. } | Event::UseChanges { host, resource, mode: Mode::Shared, .. } => {
                let value = &mut self.0[usize::from(resource.0)];
                let set = value.set.iter().find(|set| set.host == *host && set.handed_on);
                if let Some(newest) = set.map(|set| set.value.clone()) {
                    value.may_be.retain(|known| *known != newest);
                    value.may_be.push(newest);
                }
                Ok(())
            }
            // A value that lands outside a release comes from a late write, which is accepted.
            Event::Landed { host, disk, io, offset, .. } => {
                if let Some(role) = facts.sector_role(*disk, *offset)
                    && let (Area::Resource(resource), SectorKind::Lvb) = (role.area, role.kind)
                    && let sets_value =
                        self.0[usize::from(resource.0)].set.iter().any(|it| it.host == *host && it.handed_on)
                    && !is_releasing(*host, (*disk, *io), sets_value, resource, ledger, facts)
                    && let Some(bytes) = facts.value(*host, resource)
                {
                    let value = &mut self.0[usize::from(resource.0)];
                    // It is the newest value now, even if it is also listed before one whose release is under way.
                    if value.may_be.last().is_none_or(|newest| newest[..] != *bytes) {
                        value.may_be.push(Arc::from(bytes));
                    }
                }
                Ok(())
            }
            // Values from earlier holds of this host no longer count, unless the process joins a hold that already
            // existed. A shared one may belong to a client that was never told of it: only its version shows that.
            Event::UseBegins { host, process, resource, lver, mode } => {
                let holders_on_host = ledger.holds_of(*host).filter(|hold| hold.resource == *resource).count();
                if holders_on_host == 1 && !ledger.host(*host).adopts(*process, *resource) {
                    let goes_on = |set: &PendingValue| *mode == Mode::Shared && set.lver == Some(*lver);
                    self.0[usize::from(resource.0)].set.retain(|set| set.host != *host || goes_on(set));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Handles a request that has succeeded: remembers a value that was set, checks a value that was read, and drops
    /// older values after a confirmed release or conversion.
    fn on_answer(
        &mut self,
        at: Instant,
        (host, process): (Host, Process),
        request: &Request,
        answer: &Answer,
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) -> Verdict {
        let (Request::SetLvb { lockspace, resource, .. }
        | Request::GetLvb { lockspace, resource }
        | Request::Release { lockspace, resource }
        | Request::Rename { lockspace, resource, .. }
        | Request::Convert { lockspace, resource, mode: Mode::Shared, .. }) = request
        else {
            return Ok(());
        };
        let Some(resource) = facts.resource_named(lockspace, resource) else { return Ok(()) };
        let value = &mut self.0[usize::from(resource.0)];
        let generation = ledger.host(host).current(facts.resource(resource).lockspace).map(|it| it.generation);
        let mine = |set: &PendingValue| set.host == host;
        match (request, answer) {
            (Request::SetLvb { value: bytes, .. }, _) => {
                value.set.retain(|set| !mine(set));
                let held = |mode| ledger.holds_of(host).any(|hold| (hold.resource, hold.mode) == (resource, mode));
                let (alone, shared) = (held(Mode::Exclusive), held(Mode::Shared));
                // Without a hold, the client has asked for the release, but the daemon has not begun it. So the release
                // may still write this value.
                if !alone && !shared {
                    value.may_be.push(trimmed(bytes));
                }
                let lver = ledger.holds_of(host).find(|hold| hold.resource == resource).map(|hold| hold.lver);
                let handed_on = alone || !shared;
                value.set.push(PendingValue { host, value: trimmed(bytes), handed_on, generation, lver });
            }
            (Request::GetLvb { .. }, Answer::Lvb(bytes)) => {
                // A host that has set a value reads that value. Any other host reads a value that was passed on.
                let own = value.set.iter().find(|set| mine(set));
                let is_allowed = own.map_or_else(|| value.may_be.contains(bytes), |set| set.value == *bytes);
                if !is_allowed && !value.unanswered.contains(bytes) {
                    let (process, name) = (facts.process(host, process), facts.resource_name(resource));
                    let what = format!(
                        "{process} is handed {bytes:02x?} as the value of {name}, but the last holder left {:02x?}",
                        value.may_be
                    );
                    return Err(Violation::new(Symptom::WrongValueRead, at, &[host], what).about(resource).into());
                }
            }
            // In a failed lockspace, a release succeeds without I/O (paxos-lease §7.4), so it confirms no value.
            // The host may have joined again before it answers.
            (Request::Release { .. } | Request::Rename { .. } | Request::Convert { .. }, _)
                if !is_joined(host, resource, ledger, facts)
                    || value.set.iter().any(|set| mine(set) && set.generation != generation) => {}
            (Request::Release { .. } | Request::Rename { .. } | Request::Convert { .. }, _) => {
                // Older values no longer count. Newer values do, because the next holder may already have released the
                // resource.
                if let Some(index) = value.set.iter().position(|set| mine(set) && set.handed_on) {
                    let set = value.set.remove(index).value;
                    if let Some(since) = value.may_be.iter().position(|known| *known == set) {
                        value.may_be.drain(..since);
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// Checks that a host issues no write of the value once its ballot block says RELEASED, which means that the host has
/// released the lease or only shares it.
pub(super) fn check_write(
    at: Instant,
    written: &DecodedWrite,
    mishaps: &Mishaps,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> Verdict {
    let Some((Area::Resource(resource), SectorKind::Lvb)) = written.role.map(|role| (role.area, role.kind)) else {
        return Ok(());
    };
    let instance = ledger.host(written.host).current(facts.resource(resource).lockspace);
    let block = instance.and_then(|instance| facts.block(written.host, resource, instance.host_id));
    if excused.covers_damage(Property::Value, Area::Resource(resource), ledger, facts)
        || !block.is_some_and(|block| block.released())
    {
        return Ok(());
    }
    let mishap = mishaps.of(at, written.host, resource, ledger, facts);
    if mishap.value_write_failed && excused.covers(Excuse::ValueWrittenAgain, written.host, ledger, facts)
        || mishap.block_write_failed && excused.covers(Excuse::ValueAfterLateWrite, written.host, ledger, facts)
    {
        return Ok(());
    }
    let (label, name) = (facts.label(written.host), facts.resource_name(resource));
    Err(Violation::new(
        Symptom::ValueWrittenByOther,
        at,
        &[written.host],
        format!("{label} writes the value of {name}, which it does not own"),
    )
    .about(resource)
    .into())
}

/// Whether the host has joined the resource's lockspace, and has not begun to kill its users or to leave it.
fn is_joined(host: Host, resource: ResourceIx, ledger: &Ledger, facts: &Facts<'_>) -> bool {
    let instance = ledger.host(host).current(facts.resource(resource).lockspace);
    instance.is_some_and(|instance| instance.phase == Phase::Joined)
}

/// Whether a write of the value may belong to a release: the host is in the lockspace, and has an open request to
/// release, rename or share the resource. A write from before that request belongs to it only if the
/// release `sets_value`, because it must then wait for the host's older writes.
fn is_releasing(
    host: Host,
    write: (DiskId, IoId),
    sets_value: bool,
    resource: ResourceIx,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> bool {
    let hands_on = |request: &Request| {
        matches!(
            request,
            Request::Release { .. } | Request::Rename { .. } | Request::Convert { mode: Mode::Shared, .. }
        ) && facts.resource_of(request) == Some(resource)
    };
    let Some(write) = ledger.host(host).under_way.iter().find(|it| (it.disk, it.io) == write) else { return false };
    // A host whose lease was taken over may still wait for its release.
    let instance = ledger.host(host).current(facts.resource(resource).lockspace);
    let is_owner = facts.leader(host, resource).zip(instance).is_none_or(|(leader, it)| leader.owner_id == it.host_id);
    is_owner
        && is_joined(host, resource, ledger, facts)
        && ledger
            .host(host)
            .requests
            .iter()
            .any(|asked| (sets_value || asked.at <= write.issued) && hands_on(&asked.request))
}
