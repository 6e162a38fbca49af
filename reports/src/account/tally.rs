//! Counts the harm that one run does, for the comparison of settings in `leaselab what-if`. The module is here because
//! it uses the *spans* of accounts: the periods in which a host had a *subject*, which is a lease or a virtual machine.

use super::outage::downtimes;
use super::spans::{Span, Spans, State};
use super::{Names, Subject};
use lease_core::api::EngineEvent;
use model::history::Volumes;
use model::lvm::LvmStep;
use model::setup::{Host, LockKind, Process, ResourceIx};
use model::{Event, Instant, Sink};
use scenarios::{Case, Loss, Verdict, Wait, run_while};
use std::collections::{BTreeMap, BTreeSet};

/// The harm of one run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Harm {
    /// Whether a host lost its leases because it could not renew them.
    pub has_lost_leases: bool,
    /// The machines that sanlock or a watchdog ended, or that were ended while an I/O error had paused them.
    /// In a scenario without machines: the programs with leases.
    pub killed: u64,
    /// How often an I/O error paused a machine that was not killed afterwards.
    pub paused: u64,
    /// How often a watchdog reset its host.
    pub resets: u64,
    /// How long a lease had two owners or a machine two copies, in microseconds.
    pub two_owners: u64,
    /// The volumes that a write reached after another host had activated them.
    pub written_twice: u64,
    /// Whether any host activated a volume.
    pub has_used_volume: bool,
    /// The time from each loss of a machine, or of the owner of a lease, to its next start. For a volume, all its time out
    /// of use in the run.
    pub downtimes: Vec<Wait>,
    /// The time from each stop of a machine to its next start, as the account of a run states it. Unlike `downtimes`,
    /// it leaves out the time in which the machine waited for its storage, and machines that did not run again.
    pub restarts: Vec<Wait>,
    /// Whether an assertion ended the run early.
    pub has_asserted: bool,
}

/// Runs a case to its end, whatever rule it breaks, and counts its harm. Returns `None` if `go_on` ends it earlier.
pub fn harm(case: Case<'_>, go_on: &dyn Fn() -> bool) -> Option<Harm> {
    // Without checks, no violation ends the run.
    let case = Case { blind: true, ..case };
    let [exposed, failed, paused] = <[BTreeSet<_>; 3]>::default();
    let (names, harm, spans) = (Names(&case.setup), Harm::default(), Spans::default());
    let mut tally =
        Tally { names, harm, spans, exposed, failed, paused, volumes: Volumes::default(), written: BTreeSet::new() };
    let outcome = Some(run_while(&case, &mut tally, &mut |_| go_on())).filter(|outcome| !outcome.stopped)?;
    let spans = tally.spans.finish();
    let restarts = downtimes(&spans).into_values().flatten().filter(|(_, to)| *to != Instant::NEVER);
    let has_asserted = matches!(outcome.verdict, Verdict::Asserted { .. });
    // A fenced host may keep a volume active without harm, so only writes count.
    if !case.setup.lvm.is_empty() {
        let (written_twice, downtimes) = (tally.written.len() as u64, Loss::totals(&outcome.losses));
        return Some(Harm { written_twice, downtimes, has_asserted, ..tally.harm });
    }
    Some(Harm {
        two_owners: overlap_micros(&spans, Instant(outcome.micros)),
        restarts: restarts.map(|(from, to)| Wait::Over(to.micros_since(from))).collect(),
        downtimes: outcome.losses.iter().map(|loss| loss.wait).collect(),
        has_asserted,
        ..tally.harm
    })
}

/// Receives the events of a run, and counts kills, pauses and resets.
struct Tally<'a> {
    names: Names<'a>,
    harm: Harm,
    spans: Spans,
    /// The processes whose end would count as a kill.
    exposed: BTreeSet<(Host, Process)>,
    /// The machines that have had an I/O error since their CPUs started.
    failed: BTreeSet<(Host, Process)>,
    /// The machines that such an error has paused.
    paused: BTreeSet<(Host, Process)>,
    volumes: Volumes,
    /// The locks of the volumes that two hosts have written.
    written: BTreeSet<ResourceIx>,
}

impl Tally<'_> {
    /// Stops following a process. If it `is_killed` while it ran a machine or held a lease, counts a kill, and no
    /// longer counts its pause after an I/O error.
    fn end_process(&mut self, process: (Host, Process), is_killed: bool) {
        let was_paused = self.paused.remove(&process);
        if self.exposed.remove(&process) && is_killed {
            self.harm.killed += 1;
            self.harm.paused -= u64::from(was_paused);
        }
    }
}

impl Sink for Tally<'_> {
    /// Follows which processes run a machine or hold a lease (`exposed`), and counts the harm that an event does.
    fn event(&mut self, at: Instant, event: &Event) {
        self.spans.event(at, event, self.names);
        let counts_programs = self.names.0.vms.is_empty() && self.names.0.lvm.is_empty();
        let is_volume = |lock: &ResourceIx| self.names.0.lvm.lock(*lock).kind == LockKind::Volume;
        self.written.extend(self.volumes.written_twice(at, event, self.names.0).filter(is_volume));
        match *event {
            Event::Lvm { step: LvmStep::Open { lock, .. }, .. } => self.harm.has_used_volume |= is_volume(&lock),
            Event::Engine { event: EngineEvent::Killing { failed: true, .. }, .. } => self.harm.has_lost_leases = true,
            Event::UseBegins { host, process, .. } if counts_programs => drop(self.exposed.insert((host, process))),
            // A program that releases its lease can no longer be killed for it.
            Event::Asked { host, process: Some(process), request: lease_core::api::Request::Release { .. } }
                if counts_programs =>
            {
                self.end_process((host, process), false);
            }
            Event::CpusRun { host, process, .. } => {
                self.exposed.insert((host, process));
                self.failed.remove(&(host, process));
                self.paused.remove(&(host, process));
            }
            Event::GuestTold { host, process, failed: true, .. } => drop(self.failed.insert((host, process))),
            Event::CpusStop { host, process }
                if self.failed.contains(&(host, process)) && self.exposed.contains(&(host, process)) =>
            {
                // The machine stops after an I/O error. Each such pause counts once.
                self.harm.paused += u64::from(self.paused.insert((host, process)));
            }
            Event::Signalled { host, process, .. } => self.end_process((host, process), true),
            // The host agent ends a paused machine that has a lease.
            Event::Ended { host, process } => self.end_process((host, process), self.paused.contains(&(host, process))),
            // The action comes before the events that end the processes.
            Event::Chosen(model::Action::Fire { host }) | Event::Chosen(model::Action::PowerLoss { host }) => {
                // The watchdog's reset counts as a kill of each process. A power loss is not the fault of the leases.
                let is_reset = matches!(event, Event::Chosen(model::Action::Fire { .. }));
                self.harm.resets += u64::from(is_reset);
                let on_host = self.exposed.iter().copied().filter(|(other, _)| *other == host).collect::<Vec<_>>();
                on_host.into_iter().for_each(|process| self.end_process(process, is_reset));
            }
            _ => {}
        }
    }
}

/// Returns the microseconds up to `end` in which two hosts had the same subject, unless both shared it. `spans` are
/// sorted by their beginnings.
fn overlap_micros(spans: &[Span], end: Instant) -> u64 {
    // `current` has the spans of each subject that still last. `counted_until` keeps a time from counting twice.
    let (mut current, mut sum, mut counted_until) = (BTreeMap::<Subject, Vec<&Span>>::new(), 0, Instant::START);
    for (subject, span) in spans.iter().filter_map(|span| Some((span.subject()?, span))) {
        let others = current.entry(subject).or_default();
        others.retain(|other| other.to > span.from);
        let rivals = others
            .iter()
            .filter(|other| other.host != span.host && [other.state, span.state].contains(&State::Has(subject)));
        if let Some(until) = rivals.map(|rival| rival.to.min(span.to).min(end)).max() {
            sum += until.0.saturating_sub(span.from.max(counted_until).0);
            counted_until = counted_until.max(until);
        }
        others.push(span);
    }
    sum
}
