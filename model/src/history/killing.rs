//! I-KILL: when a lockspace has failed, the daemon signals and kills every holder in time, and grants nothing more
//! (daemon §5).
//!
//! The deadlines use the host's own clock. While the main loop is stalled, they are postponed.
//!
//! A lockspace fails 8 io_timeouts after its last renewal (the failure age), or when its host id is lost or marked
//! dead. Leases without a timeout have no failure age. The daemon then begins its recovery: during a *grace period* it
//! sends each holder SIGTERM, or runs its killpath, and afterwards SIGKILL. It also signals a holder when another host
//! asks for the lease in a request record.

use super::answers::Answers;
use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Hold, HostInstance, HostLedger, Ledger, Phase};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, Process};
use lease_core::api::{EngineEvent, LsId, Request, Signal};
use lease_core::numbers::{Span, Time};
use lease_core::profile::ClientGone;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Engine, Kind::UseBegins, Kind::Signalled, Kind::KillpathRun]);

/// Everything that changes what the daemon must do to a holder, and when.
pub(super) const MOVE_DEADLINES: Kinds = EVENTS.or(Kinds::of(&[
    Kind::Told,
    Kind::UseEnds,
    Kind::Spawned,
    Kind::Ended,
    Kind::HungUp,
    Kind::Down,
    Kind::Up,
    Kind::DaemonUp,
    Kind::DaemonDown,
    Kind::Stalled,
    Kind::Resumed,
    Kind::ClockChanged,
]));

/// How soon the daemon must do what is due: one tick of the main loop, with a margin.
const SOON: Span = Span::from_millis(1_200);

/// What the daemon must do to a holder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Due {
    /// Send any first signal, or run the killpath program.
    FirstSignal,
    /// Send SIGKILL, because the grace period is over.
    Kill,
}

/// Checks that a grant, a signal or a step of a lockspace's recovery is allowed at this moment.
pub(super) fn on_event(at: Instant, event: &Event, answers: &Answers, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    match event {
        // A lockspace that has failed, or is being left, grants nothing.
        Event::UseBegins { host, process, resource, .. } => {
            let lockspace = facts.resource(*resource).lockspace;
            let instance = ledger.host(*host).current(lockspace);
            if let Some(instance) =
                instance.filter(|instance| matches!(instance.phase, Phase::Killing { .. } | Phase::Cleared))
            {
                let (who, name) = (facts.process(*host, *process), facts.resource_name(*resource));
                let (label, space) = (facts.label(*host), facts.lockspace_name(lockspace));
                let what = format!(
                    "{who} is granted {name} although {label} {} {space}",
                    if instance.is_lost() { "has lost" } else { "is leaving" }
                );
                return Err(Violation::new(Symptom::WrongKillSequence, at, &[*host], what).about(*resource).into());
            }
        }
        // The daemon may choose the signal by the restriction before.
        Event::Signalled { host, process, .. }
            if still_unread(at, *host, *process, ledger, facts).any(|it| matches!(it, Request::Restrict(_))) => {}
        Event::Signalled { host, process, signal } if refuses_signal(*host, *process, *signal, ledger) => {
            let what =
                format!("{} gets {}, which it never wants", facts.process(*host, *process), signal_name(*signal));
            return Err(Violation::new(Symptom::WrongKillSequence, at, &[*host], what).into());
        }
        Event::Signalled { host, process, .. } if exceeds_signal_limit(*host, *process, ledger, facts) => {
            let what = format!("{} gets signals without end", facts.process(*host, *process));
            return Err(Violation::new(Symptom::WrongKillSequence, at, &[*host], what).into());
        }
        Event::Signalled { host, process, signal: Signal::Kill } => {
            return check_grace_period(at, *host, *process, answers, ledger, facts);
        }
        // A daemon must not give up a lockspace before the failure age.
        Event::Engine { host, event: EngineEvent::Killing { lockspace, failed: true } } => {
            return check_failure_age(at, *host, *lockspace, ledger, facts);
        }
        // After the grace period, only SIGKILL may come.
        Event::Signalled { host, process, signal: Signal::Term } | Event::KillpathRun { host, process, .. } => {
            let is_sigterm = matches!(event, Event::Signalled { .. });
            return check_within_grace_period(at, *host, *process, is_sigterm, ledger, facts);
        }
        // A lockspace that was declared as used must not be cleared.
        Event::Engine { host, event: EngineEvent::Cleared { lockspace } } => {
            if let Some(instance) = ledger.instance_of(*host, *lockspace).filter(|instance| instance.used) {
                let lockspace = facts.lockspace_name(instance.lockspace);
                let what = format!("{} gives {lockspace} up, though it was told that it is used", facts.label(*host));
                return Err(Violation::new(Symptom::WrongKillSequence, at, &[*host], what).into());
            }
        }
        _ => {}
    }
    Ok(())
}

/// Checks that a daemon which gives a lockspace up as failed has reached the failure age, unless its host id is lost.
fn check_failure_age(at: Instant, host: Host, id: LsId, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Some(instance) = ledger.instance_of(host, id).filter(|instance| instance.lost.is_none()) else {
        return Ok(());
    };
    let parameters = &facts.setup.hosts[usize::from(host.0)].config.parameters;
    let fails = instance.last_success.after(parameters.failure_age * instance.io_timeout);
    let now = facts.now(host, at).second();
    if !instance.format.has_timeout() {
        let (label, space) = (facts.label(host), facts.lockspace_name(instance.lockspace));
        let what = format!("{label} gives {space} up, though it has its host id and its leases have no timeout");
        return Err(Violation::new(Symptom::WrongKillSequence, at, &[host], what).into());
    }
    if now < fails {
        let (label, space) = (facts.label(host), facts.lockspace_name(instance.lockspace));
        let what = format!(
            "{label} gives {space} up in second {now} of its clock, though by its last renewal it has time until {fails}"
        );
        return Err(Violation::new(Symptom::WrongKillSequence, at, &[host], what).into());
    }
    Ok(())
}

/// Checks that a holder gets SIGTERM, or has its program run, only while its grace period lasts. `is_sigterm` says
/// which of the two has happened.
fn check_within_grace_period(
    at: Instant,
    host: Host,
    process: Process,
    is_sigterm: bool,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Verdict {
    let client = ledger.host(host).client(process);
    // SIGTERM takes the place of SIGKILL for a process that never accepts SIGKILL.
    if is_sigterm && client.is_some_and(|client| client.restricted.kill) {
        return Ok(());
    }
    // A signal because of a request record is not part of a recovery.
    if ledger.host(host).acts_on_request(at) {
        return Ok(());
    }
    let what_comes = if is_sigterm { "gets SIGTERM" } else { "has its program run" };
    // The instances that kill this process, each with the end of its grace period. The signal is late only if all these
    // periods are over.
    let mut killing = ledger.holds_of(host).filter(|hold| hold.process == process).filter_map(|hold| {
        let instance = ledger.instance_behind(hold)?;
        let Phase::Killing { since, failed } = instance.phase else { return None };
        Some((instance, kill_time(hold.host, instance, since, failed, facts)))
    });
    let now = facts.now(host, at);
    if let Some((instance, first)) = killing.next()
        && now >= first
        && killing.all(|(_, other)| now >= other)
    {
        let (who, space, label) =
            (facts.process(host, process), facts.lockspace_name(instance.lockspace), facts.label(host));
        let what = format!(
            "{who} {what_comes}, though its time to end by itself in {space} was over at {} on {label}'s clock",
            first.second()
        );
        return Err(Violation::new(Symptom::WrongKillSequence, at, &[host], what).into());
    }
    Ok(())
}

/// Whether a process received more signals than the limit. After that many, the daemon must stop signalling, and leave
/// the process to the watchdog.
fn exceeds_signal_limit(host: Host, process: Process, ledger: &Ledger, facts: &Facts<'_>) -> bool {
    let limit = facts.setup.hosts[usize::from(host.0)].config.parameters.kill_limit;
    ledger.host(host).client(process).is_some_and(|client| client.signals > limit)
}

/// Checks that a holder in a failed lockspace had its full grace period before SIGKILL. There is no grace period if the
/// lockspace is removed, its host id is lost, or the process accepts no SIGTERM.
fn check_grace_period(
    at: Instant,
    host: Host,
    process: Process,
    answers: &Answers,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Verdict {
    let state = ledger.host(host);
    let refuses_sigterm = state.client(process).is_some_and(|client| client.restricted.term);
    // A signal because of a request record is not part of a recovery.
    if state.acts_on_request(at) || refuses_sigterm {
        return Ok(());
    }
    let grace_end = |instance: &HostInstance| {
        let Phase::Killing { since, failed } = instance.phase else { return None };
        let at_once = instance.lost.is_some() || instance.unwanted;
        Some(if at_once { since } else { kill_time(host, instance, since, failed, facts) })
    };
    let now = facts.now(host, at);
    let holds = ledger.holds_of(host).filter(|hold| hold.process == process);
    let grace_ends = holds.filter_map(|hold| grace_end(ledger.instance_behind(hold)?));
    let Some(over) = grace_ends.min().filter(|over| now < *over) else { return Ok(()) };
    // A process that has hung up during an acquire may have a lease of which it has never heard.
    let is_over =
        |resource| state.current(facts.resource(resource).lockspace).and_then(grace_end).is_some_and(|end| end <= now);
    if state.client(process).is_some_and(|client| client.hung_up) && answers.daemon(host).may_hold(process, is_over) {
        return Ok(());
    }
    let (who, label) = (facts.process(host, process), facts.label(host));
    let what =
        format!("{who} gets SIGKILL, though it has time to end by itself until {} on {label}'s clock", over.second());
    Err(Violation::new(Symptom::WrongKillSequence, at, &[host], what).into())
}

/// Checks that the daemon runs a process's killpath program only once, and sends no SIGTERM as well. Signals and
/// programs because of a request record do not count: they come once for each request, whatever happens when a
/// lockspace fails. Call this before the ledger follows the event.
pub(super) fn check_killpath(at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let (host, process, why) = match event {
        Event::KillpathRun { host, process, .. } => (host, process, "has its program run a second time"),
        Event::Signalled { host, process, signal: Signal::Term } => {
            (host, process, "gets SIGTERM, and not its program")
        }
        _ => return Ok(()),
    };
    let Some(client) = ledger.host(*host).client(*process).filter(|client| client.killpath) else { return Ok(()) };
    let grace = facts.setup.hosts[usize::from(host.0)].config.parameters.kill_grace;
    let is_wrong = match event {
        Event::KillpathRun { .. } => client.killpath_ran && !ledger.host(*host).acts_on_request(at),
        // Without a grace period no program runs. And SIGTERM takes the place of a SIGKILL that the process refuses.
        _ => {
            let decides = |request: &Request| matches!(request, Request::SetKillpath(_) | Request::Restrict(_));
            grace > 0 && !client.restricted.kill && !still_unread(at, *host, *process, ledger, facts).any(decides)
        }
    };
    if !is_wrong {
        return Ok(());
    }
    let what = format!("{} {why}", facts.process(*host, *process));
    Err(Violation::new(Symptom::WrongKillSequence, at, &[*host], what).into())
}

/// Returns the requests that the ledger counts as carried out, although the daemon may not have read them. A process
/// has sent them during a stall and has hung up, and the stall ends at this moment: the overdue tick may come first.
fn still_unread<'a>(
    at: Instant,
    host: Host,
    process: Process,
    ledger: &'a Ledger,
    facts: &Facts<'_>,
) -> impl Iterator<Item = &'a Request> + use<'a> {
    let state = ledger.host(host);
    let client = state.client(process).filter(|client| client.hung_up && facts.now(host, at) == state.main_runs_since);
    client.into_iter().flat_map(|client| &client.unread)
}

/// Whether a process has asked never to receive this signal.
fn refuses_signal(host: Host, process: Process, signal: Signal, ledger: &Ledger) -> bool {
    ledger.host(host).client(process).is_some_and(|client| client.restricted.instead_of(signal) != Some(signal))
}

fn signal_name(signal: Signal) -> &'static str {
    match signal {
        Signal::Term => "SIGTERM",
        Signal::Kill => "SIGKILL",
    }
}

/// Checks that the daemon of a host has sent every signal that is due by now.
pub(super) fn check_deadlines(at: Instant, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    for (hold, time, due) in deadlines(host, ledger, facts) {
        if facts.now(hold.host, at) >= time {
            let process = facts.process(hold.host, hold.process);
            let (label, lockspace) = (facts.label(hold.host), facts.lockspace_name(hold.lockspace));
            let what = match due {
                Due::FirstSignal => format!("{label} has lost {lockspace} and has not signalled {process} in time"),
                Due::Kill => format!("{label} has lost {lockspace} and has not sent SIGKILL to {process} in time"),
            };
            return Err(Violation::new(Symptom::ProgramsEndedLate, at, &[hold.host], what).into());
        }
    }
    Ok(())
}

/// Returns the true time at which the first signal on a host becomes overdue if nothing else happens.
/// [`Instant::NEVER`]: no signal is due.
pub(super) fn next_deadline(host: Host, ledger: &Ledger, facts: &Facts<'_>) -> Instant {
    deadlines(host, ledger, facts).map(|(hold, time, _)| facts.when(hold.host, time)).min().unwrap_or(Instant::NEVER)
}

/// Returns each hold of a host whose process must get a signal, with the latest time on the host's clock and the kind
/// of signal. Empty while the main loop is stalled.
fn deadlines<'a>(host: Host, ledger: &'a Ledger, facts: &'a Facts<'_>) -> impl Iterator<Item = (&'a Hold, Time, Due)> {
    ledger.holds_of(host).filter_map(|hold| {
        let host = ledger.host(hold.host);
        let instance = ledger.instance_behind(hold)?;
        // An instance without an id has ended.
        if !host.main_runs() || instance.id.is_none() || !counts_as_holder(hold, host, facts) {
            return None;
        }
        let (time, due) = next_signal(hold, instance, host, facts)?;
        // After a stall, the time counts from when the main loop runs again. And no signal is due before the process
        // has allowed it.
        let allowed = host.client(hold.process)?.restricted_at;
        Some((hold, time.max(host.main_runs_since).max(allowed).after(SOON), due))
    })
}

/// Returns when the daemon must next signal a holder, on the host's clock, and how. `None` if there is nothing to do.
fn next_signal(hold: &Hold, instance: &HostInstance, host: &HostLedger, facts: &Facts<'_>) -> Option<(Time, Due)> {
    let client = host.client(hold.process)?;
    // A process that accepts neither signal receives none.
    client.restricted.instead_of(Signal::Kill)?;
    match instance.phase {
        Phase::Killing { since, failed } => {
            let limit = facts.setup.hosts[usize::from(hold.host.0)].config.parameters.kill_limit;
            let kill_from = kill_time(hold.host, instance, since, failed, facts);
            // A process that never accepts SIGKILL receives SIGTERM again instead.
            let killed =
                if client.restricted.kill { client.last_signal >= kill_from } else { client.last_kill >= since };
            // After the killpath program has run, each second of the grace period counts as a signal, without an event.
            // Renewals that succeed again prolong that period.
            let silent_rounds = u64::from(limit).saturating_sub(u64::from(client.signals));
            let may_be_at_limit = client.killpath_ran && since.second().after(silent_rounds).start() <= kill_from;
            if killed || client.signals >= limit || may_be_at_limit {
                return None;
            }
            // The recovery of another lockspace may have done this already: the program runs only once, and SIGTERM comes
            // only once a second.
            let is_warned = client.last_signal >= since
                || client.killpath_ran
                || client.signals > 0 && client.last_signal.second() == since.second();
            let first_signal = (!is_warned).then_some((since, Due::FirstSignal));
            Some(first_signal.unwrap_or((kill_from, Due::Kill)))
        }
        Phase::Joined if !instance.format.has_timeout() => Some((instance.lost?, Due::FirstSignal)),
        // The daemon must notice that the lockspace has failed.
        Phase::Joined => {
            let parameters = &facts.setup.hosts[usize::from(hold.host.0)].config.parameters;
            let fails_at = instance.last_success.after(parameters.failure_age * instance.io_timeout).start();
            Some((instance.lost.map_or(fails_at, |lost| lost.min(fails_at)), Due::FirstSignal))
        }
        _ => None,
    }
}

/// Returns the time on the host's clock from which the daemon only sends SIGKILL. `since` is when the daemon began to
/// kill. If the lockspace has `failed`, the result is the end of the grace period, but not before `since`. If an
/// administrator removes the lockspace, the result is `since`.
fn kill_time(host: Host, instance: &HostInstance, since: Time, failed: bool, facts: &Facts<'_>) -> Time {
    let parameters = &facts.setup.hosts[usize::from(host.0)].config.parameters;
    let over =
        instance.last_success.after(parameters.failure_age * instance.io_timeout + parameters.kill_grace).start();
    if failed { over.max(since) } else { since }
}

/// Whether the daemon still knows the process as a holder. Depending on its profile of behaviours, a daemon considers a
/// process gone when it exits, or already when its connection closes.
fn counts_as_holder(hold: &Hold, host: &HostLedger, facts: &Facts<'_>) -> bool {
    let by_process = facts.setup.hosts[usize::from(hold.host.0)].config.profile.client_gone == ClientGone::Exited;
    host.client(hold.process).is_some_and(|client| client.alive && (by_process || !client.hung_up))
}
