//! I-ANS: answers are true. This is a model of what a client may be answered, written from docs/spec. It shares no code
//! with the engine.
//!
//! Each kind of request has one function for its success, which must be possible and meet all that was requested, and
//! one for its refusals, which lists each code with the reason that must exist. A code that is not listed is wrong.
//!
//! | file | job |
//! |---|---|
//! | `daemons` | what each daemon must have in memory, as far as it follows from its earlier answers |
//! | `disks` | what has been on the disks, and until when |
//! | `case` | one answer with all that is known around it, and the reasons that several requests share |
//! | `leases`, `lockspaces`, `dead_marks`, `readings`, `indices` | the rules |
//! | `holdings` | compares what an engine holds with what its clients use |
//!
//! A daemon answers from memory at the moment at which it decides, so those answers are judged by the present. Answers
//! that rest on I/O are judged by the whole time since the request. Other invariants judge who may get a lease, and the
//! contents of values, events and reports about hosts.

mod case;
mod daemons;
mod dead_marks;
mod disks;
mod effects;
mod holdings;
mod indices;
mod leases;
mod lockspaces;
mod owners;
mod readings;

pub(super) use holdings::compare_holdings;

use super::EventContext;
use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, PendingRequest, io_succeeded};
use super::property::Property;
use super::violation::Verdict;
use crate::action::{Action, Part};
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, Setup};
use case::Case;
use daemons::Daemon;
use disks::Disks;
use lease_core::Refusal;
use lease_core::api::{Answer, IndexOperation, Request};
use lease_core::profile::OutstandingWrite;
use std::cell::Cell;

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Completed,
    Kind::Landed,
    Kind::Sent,
    Kind::Asked,
    Kind::Told,
    Kind::Engine,
    Kind::Resumed,
    Kind::ClockChanged,
    Kind::PathChanged,
    Kind::Up,
    Kind::DaemonUp,
    Kind::WdmdDown,
    Kind::WdmdUp,
]);

/// The kinds of events for [`Answers::on_client_gone`].
pub(super) const CLIENT_GONE: Kinds = Kinds::of(&[Kind::Ended, Kind::HungUp]);

/// The state of the model.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Answers {
    /// Indexed by host.
    daemons: Vec<Daemon>,
    disks: Disks,
}

impl Answers {
    pub(super) fn new(setup: &Setup) -> Answers {
        Answers { daemons: vec![Daemon::new(setup); setup.hosts.len()], disks: Disks::new(setup) }
    }

    pub(super) fn daemon(&self, host: Host) -> &Daemon {
        &self.daemons[usize::from(host.0)]
    }

    fn daemon_mut(&mut self, host: Host) -> &mut Daemon {
        &mut self.daemons[usize::from(host.0)]
    }

    /// Follows a process that ends or hangs up. Call this before the ledger follows the event, because the ledger then
    /// forgets the requests of the process.
    pub(super) fn on_client_gone(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) {
        if let Event::Ended { host, process } | Event::HungUp { host, process } = *event {
            let has_ended = matches!(event, Event::Ended { .. });
            self.daemon_mut(host).on_client_gone(at, (host, process), has_ended, ledger.host(host), facts);
        }
    }

    /// Follows an event, and judges each answer.
    #[inline(always)]
    pub(super) fn on_event(&mut self, context: &EventContext<'_>, ledger: &Ledger, excused: &mut Excused) -> Verdict {
        let EventContext { at, event, facts, .. } = *context;
        match *event {
            Event::Completed { host, ref completion, .. } if !io_succeeded(completion) => {
                self.daemon_mut(host).on_io_failed(at, completion);
            }
            Event::Landed { host, disk, offset, .. } => self.disks.on_landed(at, host, disk, offset, facts),
            Event::Chosen(Action::Ask { host, process, ref request }) => {
                self.disks.is_reformatted |=
                    matches!(request, Request::Index { operation: IndexOperation::Format { .. }, .. });
                if let Some(process) = process.filter(|_| !ledger.host(host).main_runs()) {
                    self.daemon_mut(host).unread.push((process, request.clone()));
                }
            }
            Event::Asked { host, process, ref request } => {
                self.daemon_mut(host).on_asked(at, process, request, ledger.host(host), facts);
            }
            Event::Told { .. } => return self.on_told(context, ledger, excused),
            Event::Engine { host, event } => self.daemon_mut(host).on_engine_event(at, event, ledger.host(host), facts),
            Event::Resumed { part: Part::Process(_), .. } => {}
            Event::Resumed { host, .. } | Event::ClockChanged { host, .. } | Event::PathChanged { host, .. } => {
                self.daemon_mut(host).disturbed = at;
            }
            Event::Up { host, .. } | Event::WdmdUp { host } => self.daemon_mut(host).has_wdmd = true,
            Event::WdmdDown { host } => self.daemon_mut(host).has_wdmd = false,
            Event::DaemonUp { host, .. } => self.daemon_mut(host).restart(facts.setup),
            _ => {}
        }
        Ok(())
    }

    /// Judges an answer, and then follows it.
    fn on_told(&mut self, context: &EventContext<'_>, ledger: &Ledger, excused: &mut Excused) -> Verdict {
        let EventContext { at, event, facts, ended, .. } = *context;
        let Event::Told { host, process, ref request, ref result } = *event else { return Ok(()) };
        let (state, resource) = (ledger.host(host), facts.resource_of(request));
        let (daemon, disks, asked) = (self.daemon(host), &self.disks, ended.earliest.unwrap_or(at));
        let used = &Cell::new(None);
        let case = Case {
            at,
            asked,
            ended,
            host,
            process,
            request,
            resource,
            state,
            daemon,
            disks,
            is_lenient: false,
            used,
            ledger,
            facts,
        };
        let judge = |case: &Case<'_>| match result {
            Ok(answer) => judge_success(case, answer),
            Err(why) => judge_refusal(case, *why),
        };
        let mut verdict = judge(&case);
        // The excuses of a real daemon count only if they are needed.
        if verdict.is_err() && ledger.real.contains(host) {
            verdict = judge(&Case { is_lenient: true, ..case });
        }
        let is_in_doubt = || resource.is_some() && depends_on_memory(request) && case.lease().is_in_doubt();
        excused.answers += 1;
        match used.get().or_else(|| is_in_doubt().then_some(Excuse::LeaseInDoubt)) {
            Some(excuse) if verdict.is_ok() => _ = excused.count(excuse, Property::Answers),
            _ => excused.answers_judged += 1,
        }
        let effect = daemons::Effect::of(&case, result);
        self.daemon_mut(host).follow(effect, at, (host, process), facts);
        verdict
    }
}

/// Whether the answer to a request about a resource depends on what the daemon holds of it.
fn depends_on_memory(request: &Request) -> bool {
    !matches!(request, Request::Call { .. } | Request::ReadOwners { .. })
}

/// Checks that a request could succeed, and that its answer has the right form and content.
fn judge_success(case: &Case<'_>, answer: &Answer) -> Verdict {
    match (case.request, answer) {
        (Request::Acquire { terms, .. }, Answer::Acquired { lver }) => leases::granted(case, terms, *lver),
        (Request::Convert { mode, nowait, .. }, Answer::Acquired { lver }) => {
            leases::converted(case, *mode, *nowait, *lver)
        }
        (Request::Release { .. }, Answer::Done) => leases::released(case, None),
        (Request::Rename { renamed, .. }, Answer::Done) => leases::released(case, Some(renamed)),
        (Request::Inquire, Answer::Held(held)) => leases::listed(case, held),
        (Request::SetLvb { value, .. }, Answer::Done) => leases::value_accessed(case, value.len()),
        (Request::GetLvb { .. }, Answer::Lvb(value)) => leases::value_accessed(case, value.len()),
        (Request::SetKillpath(killpath), Answer::Done) => leases::killpath_set(case, killpath),
        // Neither has a condition (daemon §6).
        (Request::Restrict(_) | Request::Examine { .. }, Answer::Done) => Ok(()),
        (Request::AddLockspace { name, host_id, io_timeout, .. }, Answer::Joined { generation }) => {
            lockspaces::joined(case, name, *host_id, *io_timeout, *generation)
        }
        (Request::RemLockspace { name, unused }, Answer::Done) => lockspaces::left(case, name, *unused),
        (Request::GetHosts { lockspace }, Answer::Hosts(_))
        | (
            Request::InquireLockspace { name: lockspace, .. }
            | Request::RegEvent { lockspace }
            | Request::EndEvent { lockspace },
            Answer::Done,
        ) => lockspaces::is_known(case, lockspace),
        (Request::SetConfig { lockspace, setting }, Answer::Done) => lockspaces::configured(case, lockspace, *setting),
        (Request::SetEvent { lockspace, host_id, event, terms }, Answer::Done) => {
            lockspaces::event_set(case, lockspace, *host_id, event, terms)
        }
        (Request::MarkDead { lockspace, host_id, generation }, Answer::Done) => {
            dead_marks::marked(case, lockspace, *host_id, *generation)
        }
        (Request::Shutdown { wait, .. }, Answer::Done) => lockspaces::shut_down(case, *wait),
        (Request::Call { lockspace, lver, next, force_mode, .. }, Answer::Done) => {
            readings::called(case, lockspace, (*lver, *next, *force_mode))
        }
        (Request::ReadOwners { geometry, .. }, Answer::Owners { lver, owners }) => {
            readings::owners_read(case, *geometry, *lver, owners)
        }
        (Request::ReadLockspace { lockspace, host_id, place }, Answer::Space { name, io_timeout, geometry }) => {
            readings::lockspace_read(case, (lockspace, *host_id, *place), (name, *io_timeout, *geometry))
        }
        (Request::Index { lockspace, place, direct, operation }, Answer::Done | Answer::Indexed { .. }) => {
            indices::Operation::new(case, lockspace, *place, *direct, *operation).succeeded(answer)
        }
        _ => case.require(false, "the answer belongs to another kind of request"),
    }
}

/// Checks that the reason of a refusal exists.
fn judge_refusal(case: &Case<'_>, why: Refusal) -> Verdict {
    let has_reason = match case.request {
        Request::Acquire { lockspace, terms, .. } => leases::may_refuse_acquire(case, lockspace, terms, why),
        Request::Convert { lockspace, mode, nowait, .. } => {
            leases::may_refuse_conversion(case, lockspace, *mode, *nowait, why)
        }
        Request::Release { lockspace, .. } => leases::may_refuse_release(case, lockspace, false, why),
        Request::Rename { lockspace, .. } => leases::may_refuse_release(case, lockspace, true, why),
        Request::Inquire => {
            // sanlock gives an inquiry to a worker, too, where an earlier one may still wait.
            let inquires = |asked: &PendingRequest| asked.process == case.process && asked.request == Request::Inquire;
            why == Refusal::Busy && (case.has_other_command() || case.state.requests.iter().any(inquires))
        }
        Request::SetLvb { value, .. } => leases::may_refuse_value(case, value.len(), why),
        Request::GetLvb { .. } => leases::may_refuse_value(case, 0, why),
        Request::SetKillpath(killpath) => leases::may_refuse_killpath(case, killpath, why),
        Request::Restrict(_) | Request::Examine { .. } => false,
        Request::MarkDead { lockspace, host_id, generation } => {
            dead_marks::may_refuse(case, lockspace, *host_id, *generation, why)
        }
        Request::AddLockspace { name, host_id, place, .. } => {
            lockspaces::may_refuse_join(case, name, *host_id, *place, why)
        }
        Request::RemLockspace { name, unused } => lockspaces::may_refuse_leave(case, name, *unused, why),
        Request::InquireLockspace { name, wait } => lockspaces::may_refuse_inquiry(case, name, *wait, why),
        Request::GetHosts { lockspace } => lockspaces::may_refuse_hosts(case, lockspace, why),
        Request::SetConfig { lockspace, setting } => lockspaces::may_refuse_setting(case, lockspace, *setting, why),
        Request::SetEvent { lockspace, host_id, event, terms } => {
            lockspaces::may_refuse_event(case, lockspace, *host_id, event, terms, why)
        }
        Request::RegEvent { lockspace } => lockspaces::may_refuse_listener(case, lockspace, why),
        Request::EndEvent { lockspace } => why == Refusal::NotFound && case.may_be_unlisted(lockspace),
        Request::Shutdown { force, wait } => lockspaces::may_refuse_shutdown(case, *force, *wait, why),
        Request::Call { lockspace, lver, next, force_mode, .. } => {
            readings::may_refuse_call(case, lockspace, (*lver, *next, *force_mode), why)
        }
        Request::ReadOwners { geometry, .. } => readings::may_refuse_owners(case, *geometry, why),
        Request::ReadLockspace { lockspace, host_id, place } => {
            case.may_refuse_lockspace_area(lockspace, *host_id, *place, why)
        }
        Request::Index { lockspace, place, direct, operation } => {
            indices::Operation::new(case, lockspace, *place, *direct, *operation).may_refuse(why)
        }
    };
    if has_reason { Ok(()) } else { Err(case.groundless(why)) }
}

/// Whether all hosts wait for the result of their last write to a sector before they write there again. Otherwise a
/// host's writes may overtake each other, and some checks of answers do not apply.
fn all_await_their_writes(facts: &Facts<'_>) -> bool {
    facts.setup.hosts.iter().all(|host| host.config.profile.outstanding_write == OutstandingWrite::Awaited)
}
