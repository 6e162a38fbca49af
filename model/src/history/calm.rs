//! I-CALM: without a reason in its own environment, no host is reset, loses its host id or kills its clients.
//!
//! A *reason* is a fault, such as a failed or slow I/O, a lost path or a stall. It excuses a host for a window of 8N +
//! W + 2N seconds, because its consequences may take that long to show. N is the host's io_timeout, and W the seconds
//! from the last ping of its watchdog to the reset. A reason excuses the beginning of a recovery, not each signal:
//! `needless` checks those.

use super::EventContext;
use super::causes::means_lost_host_id;
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{HostLedger, Ledger, NEARLY, PendingIo, io_succeeded};
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::action::Part;
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{DEFAULT_IO_TIMEOUT, Host, HostSetup, Setup};
use lease_core::api::{EngineEvent, LsId, Request, Task};
use lease_core::profile::{OutstandingWrite, Parameters};

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Completed,
    Kind::Engine,
    Kind::Asked,
    Kind::SelfSignalled,
    Kind::Down,
    Kind::DaemonDown,
    Kind::WdmdDown,
    Kind::Stalled,
    Kind::Resumed,
    Kind::PathChanged,
    Kind::ClockChanged,
]);

/// A stall up to this length excuses nothing, unless it follows another within that time. In microseconds.
const EVERYDAY_STALL: u64 = 1_000_000;

/// The excuses of all hosts. Each list is indexed by host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Calm {
    /// Until when each host is excused.
    excused: Vec<Instant>,
    /// Until when each host may kill its clients because an administrator removes a lockspace.
    removing: Vec<Instant>,
    /// Until when a stall of each host continues its last one.
    catching_up: Vec<Instant>,
    /// How long a reason excuses each host, in microseconds.
    windows: Vec<u64>,
}

impl Calm {
    pub(super) fn new(setup: &Setup) -> Calm {
        let hosts = setup.hosts.len();
        let windows = setup.hosts.iter().map(excuse_window).collect();
        Calm {
            excused: vec![Instant::START; hosts],
            removing: vec![Instant::START; hosts],
            catching_up: vec![Instant::START; hosts],
            windows,
        }
    }

    /// If the event is that a host goes down, excuses the host if it has a fault at that moment. Call this before the
    /// ledger follows the event, because the ledger then forgets the I/O of a host that goes down.
    #[inline(always)]
    pub(super) fn excuse_before_down(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) {
        if let Event::Down { host, .. } = event
            && has_fault_now(at, ledger.host(*host), parameters(*host, facts))
        {
            self.excuse(at, *host);
        }
    }

    /// Excuses a host after each fault of its environment, and checks that a host which is reset, loses its host id or
    /// kills its clients has an excuse. Nothing excuses a daemon that kills itself.
    #[inline(always)]
    pub(super) fn on_event(&mut self, context: &EventContext<'_>, ledger: &Ledger, excused: &mut Excused) -> Verdict {
        let EventContext { at, event, facts, ended, .. } = *context;
        match event {
            // --- Reasons ---
            Event::Completed { host, completion, took, .. } => {
                let slow = ended.io.is_some_and(|io| is_slow(&io, *took, ledger.host(*host), parameters(*host, facts)));
                if slow || !io_succeeded(completion) {
                    self.excuse(at, *host);
                }
            }
            // A stalled client does not hinder the daemon.
            Event::Stalled { part: Part::Process(_), .. } | Event::Resumed { part: Part::Process(_), .. } => {}
            Event::Resumed { host, stood, .. } if *stood > EVERYDAY_STALL => self.excuse(at, *host),
            Event::Resumed { host, .. } => self.catching_up[usize::from(host.0)] = at.after_micros(EVERYDAY_STALL),
            Event::Stalled { host, .. } if at < self.catching_up[usize::from(host.0)] => self.excuse(at, *host),
            Event::PathChanged { host, .. }
            | Event::ClockChanged { host, .. }
            | Event::DaemonDown { host }
            | Event::WdmdDown { host } => self.excuse(at, *host),
            // An order to leave excuses only the killing of clients.
            Event::Asked {
                host,
                request: Request::RemLockspace { .. } | Request::Shutdown { force: true, .. },
                ..
            } => {
                let window = self.windows[usize::from(host.0)];
                self.removing[usize::from(host.0)] = at.after_micros(window);
            }
            // --- What needs a reason ---
            Event::Down { host, by_watchdog } => {
                if *by_watchdog {
                    self.require_excuse(
                        at,
                        (*host, None),
                        (Symptom::HealthyHostReset, "is reset by its watchdog"),
                        ledger,
                        facts,
                        excused,
                    )?;
                }
                // Going down is itself a reason for what happens after the boot.
                self.excuse(at, *host);
            }
            Event::Engine { host, event: EngineEvent::Killing { lockspace, failed } } => {
                let is_removal = |request: &Request| matches!(request, Request::RemLockspace { .. });
                let has_open_removal =
                    !failed && ledger.host(*host).requests.iter().any(|asked| is_removal(&asked.request));
                if !has_open_removal && self.removing[usize::from(host.0)] <= at {
                    self.require_excuse(
                        at,
                        (*host, Some(*lockspace)),
                        (Symptom::HealthyHostLosesLeases, "kills its clients"),
                        ledger,
                        facts,
                        excused,
                    )?;
                }
            }
            // The mark has replaced the record of the host, which is a reason to give everything up.
            Event::Engine { host, event: EngineEvent::RenewalFailed { lockspace, why } }
                if means_lost_host_id(*why) && ledger.instance_of(*host, *lockspace).is_some_and(|it| it.is_marked) =>
            {
                self.excuse(at, *host);
            }
            Event::Engine { host, event: EngineEvent::RenewalFailed { lockspace, why } }
                if means_lost_host_id(*why) =>
            {
                let config = &facts.setup.hosts[usize::from(host.0)].config;
                // Only the owner writes its record. It issues one write at a time and waits for the result, so it must
                // recognise the record.
                let area = ledger.instance_of(*host, *lockspace).map(|instance| Area::Lockspace(instance.lockspace));
                if config.profile.outstanding_write == OutstandingWrite::Awaited
                    && !area
                        .is_some_and(|area| excused.covers_own_sectors(Property::Calm, (*host, area), ledger, facts))
                {
                    let what = format!("{} finds a record that it takes for another's ({why:?})", facts.label(*host));
                    return Err(Violation::new(Symptom::OwnRecordNotRecognised, at, &[*host], what).into());
                }
                let harm = (Symptom::HealthyHostLosesLeases, "loses its host id");
                self.require_excuse(at, (*host, Some(*lockspace)), harm, ledger, facts, excused)?;
            }
            Event::SelfSignalled { host } => {
                let what =
                    format!("{} kills its own daemon, for a request that was for its clients", facts.label(*host));
                return Err(Violation::new(Symptom::DaemonKillsItself, at, &[*host], what).into());
            }
            _ => {}
        }
        Ok(())
    }

    /// Lets the host be reset, lose its host id or kill its clients from `at` on, for the length of its window.
    fn excuse(&mut self, at: Instant, host: Host) {
        let host = usize::from(host.0);
        self.excused[host] = self.excused[host].max(at.after_micros(self.windows[host]));
    }

    /// Reports a violation, unless there is a reason that excuses the host. `does` says what the host has done, for the
    /// message. A fault that lasts at `at` excuses the host, too. So does recent damage or a twin in the lockspace with
    /// the id `concerned`, or without one in any lockspace of the host.
    fn require_excuse(
        &self,
        at: Instant,
        (host, concerned): (Host, Option<LsId>),
        (symptom, does): (Symptom, &str),
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let parameters = parameters(host, facts);
        if self.excused[usize::from(host.0)] > at || has_fault_now(at, ledger.host(host), parameters) {
            return Ok(());
        }
        let window = self.windows[usize::from(host.0)];
        let instances = ledger.host(host).instances.iter().filter(|it| concerned.is_none() || it.id == concerned);
        for lockspace in instances.map(|instance| instance.lockspace) {
            let is_damaged = ledger.damage.last_in(lockspace).is_some_and(|last| last.after_micros(window) > at);
            if is_damaged || ledger.twins.contains(host, Area::Lockspace(lockspace), facts.setup) {
                excused.count(if is_damaged { Excuse::DamagedArea } else { Excuse::SharedHostId }, Property::Calm);
                return Ok(());
            }
        }
        let seconds = window / 1_000_000;
        let label = facts.label(host);
        let what = format!(
            "{label} {does} although nothing was wrong with its I/O, paths, clock or threads for {seconds} seconds"
        );
        Err(Violation::new(symptom, at, &[host], what).into())
    }
}

/// Returns how long a reason excuses the host, in microseconds: 8N + W + 2N = 10N + W seconds for its largest N.
fn excuse_window(host: &HostSetup) -> u64 {
    // An io_timeout of 0 means the default, which also serves a host without a lockspace.
    let io_timeout = host.memberships.iter().map(|member| u64::from(member.io_timeout)).max().unwrap_or(0);
    let io_timeout = if io_timeout == 0 { DEFAULT_IO_TIMEOUT } else { io_timeout };
    (10 * io_timeout + host.config.parameters.watchdog_fire_timeout) * 1_000_000
}

fn parameters<'a>(host: Host, facts: &'a Facts<'_>) -> &'a Parameters {
    &facts.setup.hosts[usize::from(host.0)].config.parameters
}

/// Whether a lockspace thread may have given up an I/O that took `took` microseconds. False for the I/O of any other
/// thread. A renewal uses the data of its read even if they come late, and waits for its write. So storage that is
/// steadily slow is no excuse.
#[inline]
fn is_slow(io: &PendingIo, took: u64, host: &HostLedger, parameters: &Parameters) -> bool {
    let Task::Lockspace(id) = io.task else { return false };
    let instance = host.instances.iter().find(|instance| instance.id == Some(id));
    // If the thread ended before its I/O, it had given up the I/O and then waited for it without success.
    instance.is_none_or(|instance| {
        // An established instance waits longer for a late read (delta-lease §3). With an io_timeout below 5 seconds,
        // that does not count, because the pauses between the I/Os matter as well.
        let waits_longer = instance.claims_host_id() && !instance.is_young() && instance.io_timeout >= 5;
        let extend = if waits_longer { parameters.renewal_read_extend.unwrap_or(instance.io_timeout) } else { 0 };
        // A longer wait lets the daemon use later reads, but two of those can add up to the failure age.
        let limit = (instance.io_timeout + extend.min(instance.io_timeout)) * 1_000_000;
        took + NEARLY >= limit
    })
}

/// Whether a path of the host is not open, a part other than a process has stalled for longer than [`EVERYDAY_STALL`],
/// or an I/O of a lockspace thread is slow.
fn has_fault_now(at: Instant, host: &HostLedger, parameters: &Parameters) -> bool {
    !host.closed_paths.is_empty()
        || host
            .stalls
            .iter()
            .any(|(part, since)| !matches!(part, Part::Process(_)) && at.micros_since(*since) > EVERYDAY_STALL)
        || host.under_way.iter().any(|io| is_slow(io, at.micros_since(io.issued), host, parameters))
}
