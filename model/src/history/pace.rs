//! I-PACE: a host renews every 2N seconds (N is its io_timeout), not earlier and not later. A client waits only for the
//! I/O that its request needs and for other hosts.
//!
//! The history only knows upper bounds for these waits, so it may miss a short delay. It does not check times in which
//! something was stalled.
//!
//! The ledger adds up the time of a daemon's I/O and of its prescribed waits.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Ended, Ledger, Phase, Work};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::api::{EngineEvent, LsId, Request, Task};
use lease_core::numbers::Span;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::ReadIssued, Kind::Engine, Kind::Told]);

/// The maximum delay of a thread that checks once a second, with a margin.
const LOOK: Span = Span::from_millis(1_700);
/// The shortest pause before a renewal (delta-lease §3), minus a margin.
const PAUSE: Span = Span::from_millis(400);
/// The maximum total delay between the I/Os of a command, in microseconds.
const TURNS: u64 = 1_000_000;
/// The maximum total delay between the steps of a join, apart from its waits. In microseconds.
const LOOKS: u64 = 3_000_000;

/// Checks that a renewal begins neither too early nor too late. The read that the lockspace thread issues marks the
/// beginning of the renewal.
#[inline(always)]
pub(super) fn check_renewal_time(at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Event::ReadIssued { host, task: Task::Lockspace(id), .. } = event else { return Ok(()) };
    let state = ledger.host(*host);
    let Some(instance) = ledger.instance_of(*host, *id).filter(|instance| instance.phase == Phase::Joined) else {
        return Ok(());
    };
    // After a failed renewal, the next attempt does not wait for the interval.
    let Some(renewed) = instance.renewed else { return Ok(()) };
    let parameters = &facts.setup.hosts[usize::from(host.0)].config.parameters;
    // The interval counts from the last stamp. But even after a slow renewal, the thread pauses first.
    let due = instance
        .last_success
        .after(parameters.renewal_interval * instance.io_timeout)
        .start()
        .max(renewed.after(PAUSE));
    let now = facts.now(*host, at);
    // A stall excuses a delay until shortly after its end.
    let (symptom, how) = if now < due {
        (Symptom::RenewedTooEarly, "too early")
    } else if now > due.max(state.main_runs_since).after(LOOK) && state.stalls.is_empty() {
        (Symptom::RenewedTooLate, "too late")
    } else {
        return Ok(());
    };
    let (label, space) = (facts.label(*host), facts.lockspace_name(instance.lockspace));
    let what = format!(
        "{label} renews its lease in {space} {how}: {} ms after its last stamp, with an io_timeout of {} s",
        now.since(instance.last_success.start()).micros() / 1_000,
        instance.io_timeout
    );
    Err(Violation::new(symptom, at, &[*host], what).into())
}

/// Checks that a join, an acquire or a release that ends with this event took no longer than its I/O and its waits
/// explain.
#[inline(always)]
pub(super) fn check_duration(at: Instant, event: &Event, ended: Ended, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    match event {
        Event::Engine { host, event: EngineEvent::Joined { lockspace, .. } } => {
            check_join_duration(at, *host, *lockspace, ledger, facts)
        }
        Event::Told { host, process: Some(process), request, .. } if is_timed(request) => {
            // The work is unknown if the request may have waited for a free worker.
            let (Some(asked), Some(Work { io, pauses, .. })) = (ended.asked, ended.work) else { return Ok(()) };
            let took = facts.now(*host, at).since(facts.now(*host, asked)).micros();
            if took <= io + pauses * 1_000_000 + TURNS || stood_still_since(asked, at, *host, ledger, facts) {
                return Ok(());
            }
            let who = facts.process(*host, *process);
            let what = format!(
                "{who} waited {} ms for an answer, though all I/O of its daemon took {} ms meanwhile and no other host was in its way for longer than {pauses} s",
                took / 1_000,
                io / 1_000
            );
            Err(Violation::new(Symptom::SlowAnswer, at, &[*host], what).into())
        }
        _ => Ok(()),
    }
}

/// Whether I-PACE limits how long the answer to this request may take.
fn is_timed(request: &Request) -> bool {
    // A conversion does not count, because the daemon retries it later after an error.
    matches!(request, Request::Acquire { .. } | Request::Release { .. })
}

/// Checks that a join took no longer than its I/O and its prescribed waits explain.
fn check_join_duration(at: Instant, host: Host, id: LsId, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Some(instance) = ledger.instance_of(host, id) else { return Ok(()) };
    let took = facts.now(host, at).since(facts.now(host, instance.began)).micros();
    // During a long wait, the daemon checks once a second, and each check may add 2 ms.
    let margin = LOOKS + instance.pauses * 2_000;
    if took <= instance.io + instance.pauses * 1_000_000 + margin
        || stood_still_since(instance.began, at, host, ledger, facts)
    {
        return Ok(());
    }
    let (label, space) = (facts.label(host), facts.lockspace_name(instance.lockspace));
    let what = format!(
        "{label} joined {space} within {} ms, of which its I/O took {} ms; expected beside that were {} s",
        took / 1_000,
        instance.io / 1_000,
        instance.pauses
    );
    Err(Violation::new(Symptom::WrongJoinTime, at, &[host], what).into())
}

/// Whether anything between `since` and `at` excuses a delay: a part of the host was stalled, its clock was changed, or
/// an I/O hung.
fn stood_still_since(since: Instant, at: Instant, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> bool {
    let state = ledger.host(host);
    // The time since the last stall ended or the clock was changed.
    let undisturbed_for = facts.now(host, at).since(state.main_runs_since).micros();
    !state.stalls.is_empty() || undisturbed_for < at.micros_since(since) || state.hung_since(since, at)
}
