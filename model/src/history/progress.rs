//! I-PROG: once all faults are healed, every request is answered, and every resource is acquired within its time limit.
//!
//! Throughout the run, this file also checks that a daemon obeys an order to leave a lockspace or to shut down in time.
//!
//! N is the host's io_timeout, and W the seconds from the last ping of its watchdog to the reset.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{HostInstance, Ledger, PendingRequest, Phase};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, ResourceIx};
use lease_core::api::{EngineEvent, LsId, Request};
use lease_core::format::Name;
use lease_core::numbers::{Span, Time};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Engine, Kind::Told, Kind::UseBegins]);

/// How long a join may take to end after the order to leave, apart from six I/Os. In seconds.
const GIVING_UP: u64 = 10;
/// How long an ending thread waits for I/Os that it has given up, with a margin. In seconds.
const DRAINING: u64 = 135;
/// One check for the end of a join or removal, and one tick of the main loop, with a margin.
const SOON: Span = Span::from_millis(2_500);
/// A check that comes once a second, and the way of the answer to the client.
const LOOK: Span = Span::from_millis(1_100);
/// How much longer than a second the interval between two such checks is.
const DRIFT: Span = Span::from_millis(2);

/// Returns how late the check of a worker can be that has checked once a second for so long.
fn drift(waited: Span) -> Span {
    Span::from_micros(waited.micros() / Span::SECOND.micros() * DRIFT.micros())
}

/// Checks that a join, a lockspace or a daemon has ended in time after the order to do so. Call this before the ledger
/// follows the event.
pub(super) fn check_leaves_in_time(at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    match event {
        // After the order to shut down, the daemon must soon begin to kill the users of each lockspace.
        Event::Engine { host, event: EngineEvent::Killing { lockspace, failed: false } } => {
            let Some(instance) = ledger.instance_of(*host, *lockspace) else { return Ok(()) };
            let begins = format!("to begin to leave {}", facts.lockspace_name(instance.lockspace));
            check_time_since_order(at, *host, instance.removal, SOON, &begins, facts)
        }
        Event::Told { host, request: Request::RemLockspace { name, .. }, result: Ok(_), .. } => {
            check_removal_answered(at, *host, name, ledger, facts)
        }
        // Not checked if there is an index: the time for its operations depends on the number of areas.
        Event::Told { host, request: Request::Shutdown { wait: true, .. }, result: Ok(_), .. }
            if facts.setup.indices.is_empty() =>
        {
            check_shutdown_answered(at, *host, ledger, facts)
        }
        // A join that succeeds in spite of the order has not stopped in time, either.
        Event::Engine {
            host,
            event:
                EngineEvent::Joined { lockspace, .. }
                | EngineEvent::JoinFailed { lockspace, .. }
                | EngineEvent::Left { lockspace, .. },
        } => check_thread_stopped(at, *host, *lockspace, ledger, facts),
        _ => Ok(()),
    }
}

/// Checks that the daemon confirms the removal of a lockspace soon after the host's instance in that lockspace has
/// ended.
fn check_removal_answered(at: Instant, host: Host, name: &Name, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let instances = &ledger.host(host).instances;
    let has_ended_there =
        |instance: &&HostInstance| facts.lockspace_named(name) == Some(instance.lockspace) && instance.is_over();
    let Some(instance) = instances.iter().rev().find(has_ended_there) else { return Ok(()) };
    // The worker that waits for the join notices its end first. Only then do the main loop and the worker that waits
    // for the removal notice it.
    let join_failed = instance.phase == Phase::JoinFailed;
    // That first worker checks once a second, and a margin is added for each second of a long join: 8N + W and six
    // I/Os.
    let parameters = &facts.setup.hosts[usize::from(host.0)].config.parameters;
    let join_seconds =
        parameters.failure_age * instance.io_timeout + parameters.watchdog_fire_timeout + 6 * instance.io_timeout;
    let first_worker = LOOK.plus(drift(Span::from_secs(join_seconds)));
    let is_removal =
        |asked: &&PendingRequest| matches!(&asked.request, Request::RemLockspace { name: of, .. } if of.same(name));
    let waited = ledger.host(host).requests.iter().filter(is_removal).map(|asked| at.micros_since(asked.at)).max();
    let own = SOON.plus(drift(Span::from_micros(waited.unwrap_or(0))));
    let bound = if join_failed { own.plus(first_worker) } else { own };
    check_time_since_order(at, host, instance.ended, bound, "to say that it has left", facts)
}

/// Checks that the daemon confirms a shutdown within [`SOON`] and three io_timeouts. That time counts from the request
/// or from the end of the daemon's last instance, whichever is later.
///
/// The daemon ends only after its workers, and it still accepts commands that read without a lockspace. Such a read has
/// the default io_timeout, however short that of the lockspaces was. If I/Os that timed out occupy the worker's slots, it
/// first waits that long for a slot, and then that long again for the read. A compare-and-write on a closed path has no
/// timeout at all. So the daemon may also end within [`SOON`] after the last of these waits.
fn check_shutdown_answered(at: Instant, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    if at.micros_since(ledger.host(host).worker_waits_until) <= SOON.micros() {
        return Ok(());
    }
    let instances = &ledger.host(host).instances;
    // A daemon without instances has no I/O to wait for, and no `last_end`, so nothing is checked.
    let longest_io_timeout = instances.iter().map(|instance| instance.io_timeout).max().unwrap_or(0);
    let last_end = instances.iter().map(|instance| instance.ended).max().flatten();
    // A worker may have waited for a removal ever since its order.
    let leaving = instances.iter().filter_map(|instance| Some(instance.ended?.since(instance.removal?))).max();
    let bound = SOON.plus(Span::from_secs(3 * longest_io_timeout)).plus(drift(leaving.unwrap_or_default()));
    let is_shutdown = |asked: &PendingRequest| matches!(asked.request, Request::Shutdown { wait: true, .. });
    let asked = ledger.host(host).requests.iter().find(|asked| is_shutdown(asked));
    let was_asked_long_ago = asked.is_some_and(|asked| at.micros_since(asked.at) > bound.micros());
    check_time_since_order(at, host, last_end.filter(|_| was_asked_long_ago), bound, "to end", facts)
}

/// Checks that a lockspace thread that was ordered to stop has ended its join, or has left, in time.
///
/// A join may still wait for at most six I/Os, one after the other. A daemon that leaves a lockspace may wait for the
/// write of a renewal (8N + W seconds), for one more I/O of each kind, and then for the I/Os that it has given up.
fn check_thread_stopped(at: Instant, host: Host, id: LsId, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Some(instance) = ledger.instance_of(host, id) else { return Ok(()) };
    let Some(since) = instance.leaves else { return Ok(()) };
    let parameters = &facts.setup.hosts[usize::from(host.0)].config.parameters;
    let bound = match instance.phase {
        Phase::Joining => 6 * instance.io_timeout + GIVING_UP,
        _ => {
            let write = parameters.failure_age * instance.io_timeout + parameters.watchdog_fire_timeout;
            let extended_read = parameters.renewal_read_extend.unwrap_or(0).saturating_sub(instance.io_timeout);
            write + extended_read + 3 * instance.io_timeout + DRAINING
        }
    };
    let took = facts.now(host, at).since(since);
    if took <= Span::from_secs(bound) {
        return Ok(());
    }
    let (label, space) = (facts.label(host), facts.lockspace_name(instance.lockspace));
    let what =
        format!("{label} was to leave {space}, which took {} s, expected within {bound} s", took.micros() / 1_000_000);
    Err(Violation::new(Symptom::RequestUnanswered, at, &[host], what).into())
}

/// Checks that a daemon carries out an order within `bound`. `since`: when that time began, on the host's clock.
/// `None`: there is nothing to check. `what` completes "the daemon was", for the message.
fn check_time_since_order(
    at: Instant,
    host: Host,
    since: Option<Time>,
    bound: Span,
    what: &str,
    facts: &Facts<'_>,
) -> Verdict {
    let Some(since) = since else { return Ok(()) };
    let took = facts.now(host, at).since(since);
    if took <= bound {
        return Ok(());
    }
    let label = facts.label(host);
    let what = format!(
        "the daemon of {label} was {what}, which took {} ms, expected within {} ms",
        took.micros() / 1_000,
        bound.micros() / 1_000
    );
    Err(Violation::new(Symptom::RequestUnanswered, at, &[host], what).into())
}

/// A resource that a process must acquire by a time, and when a process first did.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct ExpectedAcquire {
    resource: ResourceIx,
    by: Instant,
    /// `None`: no process has acquired the resource since it was expected.
    acquired: Option<Instant>,
}

/// What must happen in the liveness phase.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Progress {
    /// When the liveness phase began. `None`: it has not begun.
    since: Option<Instant>,
    expected: Vec<ExpectedAcquire>,
}

impl Progress {
    pub(super) fn begin_liveness_phase(&mut self, at: Instant) {
        self.since = Some(at);
        self.expected.clear();
    }

    /// Requires that a process acquires the resource before `by`, or holds it throughout.
    pub(super) fn expect(&mut self, resource: ResourceIx, by: Instant) {
        self.expected.push(ExpectedAcquire { resource, by, acquired: None });
    }

    /// Records the first grant of each expected resource.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event) {
        let Event::UseBegins { resource, .. } = event else { return };
        for expected in &mut self.expected {
            if expected.resource == *resource {
                expected.acquired.get_or_insert(at);
            }
        }
    }

    /// Checks that every host whose daemon runs and reaches its disks has answered all requests, and that each expected
    /// resource was acquired in time or is still held.
    pub(super) fn check_quiescent(&self, at: Instant, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        for (host, state) in ledger.hosts().filter(|(_, state)| state.is_healthy()) {
            if let Some(asked) = state.requests.first() {
                let who = match asked.process {
                    Some(process) => facts.process(host, process),
                    None => format!("the administrator of {}", facts.label(host)),
                };
                let what = format!("{who} asked for {:?} at {} and was never answered", asked.request, asked.at);
                return Err(Violation::new(Symptom::RequestUnanswered, at, &[host], what)
                    .about_any(facts.resource_of(&asked.request))
                    .into());
            }
        }
        let since = self.since.unwrap_or_default();
        for expected in &self.expected {
            // A process that has held the resource throughout need not acquire it again.
            let held =
                |hold: &super::ledger::Hold| hold.resource == expected.resource && ledger.host(hold.host).main_runs();
            let late = match expected.acquired {
                Some(acquired) => acquired > expected.by,
                None => !ledger.holds().any(held),
            };
            if late {
                let when = match expected.acquired {
                    Some(acquired) => format!("only at {acquired}"),
                    None => "by nobody".to_string(),
                };
                let name = facts.resource_name(expected.resource);
                let what = format!(
                    "everything was healed at {since}, but {name} was acquired {when}, expected by {}",
                    expected.by
                );
                return Err(Violation::new(Symptom::LeaseStaysBlocked, at, &[], what).about(expected.resource).into());
            }
        }
        Ok(())
    }
}
