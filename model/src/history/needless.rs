//! Parts of I-CALM and I-KILL that no fault excuses: a daemon signals only the holders of what it gives up, leaves a
//! lockspace only after a failure or an order, and gives it up when, and only when, its users are gone (daemon §3, §5;
//! paxos-lease §10).

use super::answers::Answers;
use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, Phase};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process, ResourceIx};
use lease_core::api::{EngineEvent, Place, Signal};
use lease_core::format::RequestRecord;
use lease_core::numbers::{Span, Time};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Engine, Kind::Signalled, Kind::KillpathRun, Kind::Tested]);

/// How long a daemon may keep a lockspace after its last user has gone: two ticks of the main loop, with a margin.
const LINGER: Span = Span::from_secs(3);

/// What the checks remember from one event to the next.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Needless {
    /// The request record on which each host has last acted: when, the place of the resource, and the force mode.
    heeded: Vec<(Host, Instant, Place, u32)>,
    /// The lockspaces that are being given up and have no users, and when a test of wdmd first found them so.
    unused: Vec<(Host, LockspaceIx, Time)>,
}

impl Needless {
    #[inline(always)]
    pub(super) fn on_event(
        &mut self,
        at: Instant,
        event: &Event,
        answers: &Answers,
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) -> Verdict {
        match *event {
            Event::Engine { host, event: EngineEvent::Heeded { place, force_mode, .. } } => {
                self.heeded.retain(|(_, heeded, ..)| *heeded == at);
                self.heeded.push((host, at, place, force_mode));
                Ok(())
            }
            Event::Signalled { host, process, signal } => {
                self.check_signal(at, (host, process), Some(signal), answers, ledger, facts)
            }
            Event::KillpathRun { host, process, .. } => {
                self.check_signal(at, (host, process), None, answers, ledger, facts)
            }
            Event::Engine { host, event: EngineEvent::Killing { lockspace, failed: false } } => {
                let Some(instance) = ledger.instance_of(host, lockspace) else { return Ok(()) };
                let name = &facts.lockspace(instance.lockspace).name;
                if answers.daemon(host).may_be_ordered_out(name, ledger.host(host)) {
                    return Ok(());
                }
                let what = format!("{} leaves {name}, which has not failed, without an order", facts.label(host));
                Err(Violation::new(Symptom::LeftWithoutOrder, at, &[host], what).into())
            }
            Event::Engine { host, event: EngineEvent::Cleared { lockspace } } => {
                let Some(instance) = ledger.instance_of(host, lockspace) else { return Ok(()) };
                self.unused.retain(|(of, unused, _)| (*of, *unused) != (host, instance.lockspace));
                if !answers.daemon(host).is_kept_by_orphan(instance.lockspace, facts.setup) {
                    return Ok(());
                }
                let (label, space) = (facts.label(host), facts.lockspace_name(instance.lockspace));
                let what = format!("{label} gives {space} up, though it has an orphan and its orphans are used");
                Err(Violation::new(Symptom::WrongKillSequence, at, &[host], what).into())
            }
            Event::Tested { host, failing: Some(_) } => self.check_not_kept(at, host, answers, ledger, facts),
            _ => Ok(()),
        }
    }

    /// Checks that a process that gets a signal, or (`None`) has its killpath program run, holds a lease that the daemon
    /// gives up, or that another host has requested in this way.
    fn check_signal(
        &self,
        at: Instant,
        (host, process): (Host, Process),
        signal: Option<Signal>,
        answers: &Answers,
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) -> Verdict {
        let state = ledger.host(host);
        // A client that has restricted a signal gets the other one.
        let is_restricted = state.client(process).is_some_and(|client| client.restricted != Default::default());
        let fits = |force_mode| {
            is_restricted
                || !state.main_runs()
                || (force_mode == RequestRecord::FORCE) == (signal == Some(Signal::Kill))
        };
        let is_given_up = |resource: ResourceIx| {
            let area = facts.resource(resource);
            state.current(area.lockspace).is_some_and(|instance| matches!(instance.phase, Phase::Killing { .. }))
                || self.heeded.iter().any(|(of, heeded, place, force_mode)| {
                    (*of, *heeded, *place) == (host, at, area.place) && fits(*force_mode)
                })
        };
        let uses = || state.holds.iter().any(|hold| hold.process == process && is_given_up(hold.resource));
        if answers.daemon(host).may_hold(process, is_given_up) || uses() {
            return Ok(());
        }
        let suffers = match signal {
            Some(Signal::Term) => "gets SIGTERM",
            Some(Signal::Kill) => "gets SIGKILL",
            None => "has its program run",
        };
        let what = format!("{} {suffers}, but holds no lease for which that is due", facts.process(host, process));
        Err(Violation::new(Symptom::SignalledWithoutNeed, at, &[host], what).into())
    }

    /// Checks, while the watchdog counts down, that the daemon keeps no lockspace whose users are gone.
    fn check_not_kept(
        &mut self,
        at: Instant,
        host: Host,
        answers: &Answers,
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) -> Verdict {
        let (state, now) = (ledger.host(host), facts.now(host, at));
        for instance in &state.instances {
            let Phase::Killing { since, .. } = instance.phase else { continue };
            let lockspace = instance.lockspace;
            let is_used = instance.used || answers.daemon(host).may_have_users(lockspace, facts.setup);
            let is_this = |(of, unused, _): &(Host, LockspaceIx, Time)| (*of, *unused) == (host, lockspace);
            let first = self.unused.iter().find(|unused| is_this(unused)).map(|(.., first)| *first);
            // A time from before the recovery belongs to an earlier instance, or to an earlier boot.
            let first = first.filter(|first| (since.max(state.main_runs_since)..=now).contains(first)).unwrap_or(now);
            self.unused.retain(|unused| !is_this(unused));
            if is_used || !state.main_runs() {
                continue;
            }
            self.unused.push((host, lockspace, first));
            if now.since(first) > LINGER {
                let (label, space) = (facts.label(host), facts.lockspace_name(lockspace));
                let what = format!("{label} leaves its watchdog armed for {space}, though all its users are gone");
                return Err(Violation::new(Symptom::WatchdogWithoutNeed, at, &[host], what).into());
            }
        }
        Ok(())
    }
}
