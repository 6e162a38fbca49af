//! The part of I-CALM that no fault excuses on wdmd's side: the watchdog only counts down while a lockspace is about to
//! expire (daemon §4). I-WD checks the other direction, that it does count down then.
//!
//! Each lockspace has a *connection* to wdmd, over which each renewal sends a new expiry.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, Phase};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::action::Part;
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, Setup};
use lease_core::api::{LsId, WatchdogMessage};
use lease_core::numbers::Second;

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Watchdog,
    Kind::Tested,
    Kind::Pinged,
    Kind::Up,
    Kind::WdmdUp,
    Kind::DaemonDown,
    Kind::Resumed,
    Kind::ClockChanged,
]);

/// How long after a test that has failed wdmd tests again: a second, with a margin. In microseconds.
const RETEST: u64 = 2_500_000;

/// What the wdmd of one host has been told, and what it has done.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Wdmd {
    /// The open connections with their expiries. [`Second::NEVER`]: there is none yet.
    connections: Vec<(LsId, Second)>,
    /// The earliest expiry that a dead daemon has left. It stays in force.
    inherited: Option<Second>,
    /// Whether a daemon has died while wdmd was stalled. It is then unknown which daemon sent the next messages.
    is_unknown: bool,
    /// When the last test was, if it has failed and no stall or clock fault has followed.
    failed: Option<Instant>,
    /// When the last test was, if it has passed.
    passed: Option<Instant>,
    pinged: Instant,
    /// When a stall on the host last ended, or its clock changed.
    resumed: Option<Instant>,
}

/// The wdmd of each host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Watchdogs(Vec<Wdmd>);

impl Watchdogs {
    pub(super) fn new(setup: &Setup) -> Watchdogs {
        Watchdogs(vec![Wdmd::default(); setup.hosts.len()])
    }

    /// Follows the messages to wdmd and the pings, and checks each test.
    #[inline(always)]
    pub(super) fn on_event(
        &mut self,
        at: Instant,
        event: &Event,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        match *event {
            Event::Watchdog { host, lockspace, message } => {
                // A connection to a real wdmd is reported when it is made, which may be before earlier messages are.
                let is_early =
                    message == WatchdogMessage::Connect && ledger.real.contains(host) && is_stalled(host, ledger);
                self.of(host).is_unknown |= is_early;
                self.of(host).receive(lockspace, message);
            }
            Event::Pinged { host, .. } => self.of(host).pinged = at,
            Event::Up { host, .. } | Event::WdmdUp { host } => *self.of(host) = Wdmd::default(),
            Event::DaemonDown { host } => {
                let wdmd = self.of(host);
                wdmd.inherited = wdmd.first_expiry();
                wdmd.connections.clear();
                wdmd.is_unknown |= is_stalled(host, ledger);
            }
            Event::Resumed { host, .. } | Event::ClockChanged { host, .. } => {
                let wdmd = self.of(host);
                (wdmd.failed, wdmd.resumed) = (None, Some(at));
            }
            Event::Tested { host, failing } => {
                let wdmd = self.of(host);
                let flaw = wdmd.flaw(at, host, failing.is_some(), ledger, facts, excused);
                (wdmd.failed, wdmd.passed) = (failing.map(|_| at), failing.is_none().then_some(at));
                if let Some(flaw) = flaw {
                    let what = format!("the watchdog of {} is at risk without need: {flaw}", facts.label(host));
                    return Err(Violation::new(Symptom::WatchdogWithoutNeed, at, &[host], what).into());
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Whether it is known which messages the wdmd of a host has read by `at`.
    pub(super) fn is_certain(&self, host: Host, at: Instant) -> bool {
        let wdmd = &self.0[usize::from(host.0)];
        !wdmd.is_unknown && wdmd.resumed != Some(at)
    }

    pub(super) fn expiry(&self, host: Host, lockspace: LsId) -> Option<Second> {
        let mut connections = self.0[usize::from(host.0)].connections.iter();
        connections.find(|(id, expiry)| *id == lockspace && *expiry != Second::NEVER).map(|(_, expiry)| *expiry)
    }

    fn of(&mut self, host: Host) -> &mut Wdmd {
        &mut self.0[usize::from(host.0)]
    }
}

/// Whether the wdmd of a host is stalled on its own.
fn is_stalled(host: Host, ledger: &Ledger) -> bool {
    ledger.host(host).stalls.iter().any(|(part, _)| *part == Part::Wdmd)
}

impl Wdmd {
    fn receive(&mut self, lockspace: LsId, message: WatchdogMessage) {
        match message {
            WatchdogMessage::Arm { expire, .. } | WatchdogMessage::TestLive { expire, .. } => {
                self.connections.iter_mut().filter(|(id, _)| *id == lockspace).for_each(|(_, expiry)| *expiry = expire);
            }
            WatchdogMessage::Connect | WatchdogMessage::Disarm => {
                self.connections.retain(|(id, _)| *id != lockspace);
                self.connections.extend((message == WatchdogMessage::Connect).then_some((lockspace, Second::NEVER)));
            }
        }
    }

    fn first_expiry(&self) -> Option<Second> {
        let expiries = self.connections.iter().map(|(_, expiry)| *expiry).filter(|expiry| *expiry != Second::NEVER);
        expiries.chain(self.inherited).min()
    }

    /// Returns what is wrong at a test, in words. `None`: nothing is.
    fn flaw(
        &self,
        at: Instant,
        host: Host,
        fails: bool,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Option<&'static str> {
        let setup = &facts.setup.hosts[usize::from(host.0)];
        if self.passed.is_some_and(|passed| self.pinged < passed) {
            return Some("wdmd has not pinged it after a test that passed");
        }
        if self.failed.is_some_and(|failed| at.micros_since(failed) > RETEST) {
            return Some("wdmd has not tested again a second after a test that failed");
        }
        if self.is_unknown && excused.covers(Excuse::StalledWdmd, host, ledger, facts) {
            return None;
        }
        // A connection fails one test interval before its expiry.
        let is_near = |expiry: Second| facts.now(host, at).second().after(setup.test_interval) >= expiry;
        if fails && !self.first_expiry().is_some_and(is_near) {
            return Some("a test of wdmd fails although no lockspace is about to expire");
        }
        let flaw = self.connections.iter().find_map(|(id, expiry)| match ledger.instance_of(host, *id) {
            Some(instance) if instance.claims_host_id() => {
                let due = instance.last_success.after(setup.config.parameters.failure_age * instance.io_timeout);
                (*expiry != Second::NEVER && *expiry < due).then_some("wdmd has not been told of the last renewal")
            }
            Some(instance) if instance.phase == Phase::Joining => None,
            _ if *expiry == Second::NEVER && excused.covers(Excuse::UnarmedConnection, host, ledger, facts) => None,
            _ => Some("the daemon has not closed the connection of a lockspace that it has given up"),
        });
        flaw.filter(|_| self.resumed != Some(at) || !excused.covers(Excuse::TestBeforeMessages, host, ledger, facts))
    }
}
