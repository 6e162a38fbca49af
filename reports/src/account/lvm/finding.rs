//! The finding of a run with shared LVM that has broken no rule.
//!
//! A host *has* a volume while that is active there, in whichever mode.

use super::is_routine;
use crate::account::facts::{Fact, Kind};
use crate::account::observer::RunRecord;
use crate::account::outage::hosts_in;
use crate::account::{Finding, Names, SECOND, Severity, Span, Subject};
use crate::harm::OF_SHARED_WRITERS;
use model::Instant;
use model::history::SharedWrite;
use model::lvm::Outcome;
use model::setup::{LockKind, ResourceIx};
use scenarios::Case;

/// The most steps of a run without a loss.
const STEPS_MAX: usize = 7;
/// The lead of a run without a loss names this many volumes, and this many activations of each.
const NAMED: usize = 3;

/// Rewords the finding of a run that has broken no rule: which host lost a volume, and when that was active again.
pub(in crate::account) fn describe_failover(finding: &mut Finding, case: &Case<'_>, record: &RunRecord) {
    let mut writer = Writer { finding, case, names: Names(&case.setup), record };
    if let Some(write) = record.harm.shared_writes.first() {
        writer.describe_shared_write(write);
    } else if writer.describe_first_loss().is_none() {
        writer.describe_activations();
    }
}

/// A host has lost its locks or its power while it had a volume.
struct Loss {
    at: Instant,
    /// The fault that has led to the loss, or else the loss itself.
    cause: Fact,
    lock: ResourceIx,
    /// The time in which the host had the volume.
    old: Span,
    /// The next time in which a host had it. `None`: no host activated it again within the scenario.
    next: Option<Span>,
}

impl Loss {
    /// Returns when the volume was active again, or [`Instant::NEVER`].
    fn until(&self) -> Instant {
        self.next.map_or(Instant::NEVER, |span| span.from)
    }
}

/// Puts better words into a finding. A `describe_` method that returns `None` has changed nothing.
struct Writer<'a> {
    finding: &'a mut Finding,
    case: &'a Case<'a>,
    names: Names<'a>,
    record: &'a RunRecord,
}

impl Writer<'_> {
    /// Makes these facts the steps, in the order of their times.
    fn set_steps(&mut self, steps: impl IntoIterator<Item = Fact>) {
        self.finding.steps = steps.into_iter().collect();
        self.finding.steps.sort_by_key(Fact::order);
        self.finding.steps.dedup_by(|one, two| (one.at, &one.text) == (two.at, &two.text));
    }

    fn time(&self, at: Instant) -> String {
        self.record.clock.time(at)
    }

    /// Whether a moment is before the test of the recovery, which deactivates all volumes.
    fn is_of_scenario(&self, at: Instant) -> bool {
        self.record.healed_at.is_none_or(|healed_at| at < healed_at)
    }

    fn volumes(&self) -> impl Iterator<Item = ResourceIx> + '_ {
        self.names.0.lvm.all_locks().filter(|lock| self.names.0.lvm.lock(*lock).kind == LockKind::Volume)
    }

    /// Describes two hosts that wrote to a volume which both had in shared mode.
    fn describe_shared_write(&mut self, &SharedWrite { at, lock, host, other, .. }: &SharedWrite) {
        let (volume, first, second) = (self.names.guarded(lock), self.names.host(host), self.names.host(other));
        (self.finding.severity, self.finding.kind) = (Severity::Warning, "Two writers");
        self.finding.headline = format!("Two hosts wrote to {volume}, which both had active in shared mode");
        self.finding.lead =
            vec![format!("From {} on, both {first} and {second} wrote to it. {OF_SHARED_WRITERS}", self.time(at))];
        (self.finding.hosts, self.finding.subject) = (vec![host, other], Some(Subject::Lease(lock)));

        let before = || self.record.facts.iter().filter(|fact| fact.at <= at);
        let activation = |host| {
            before().rfind(|fact| {
                (fact.kind, fact.host, fact.subject) == (Kind::Activated, Some(host), Some(Subject::Lease(lock)))
            })
        };
        let since = activation(host).map_or(Instant::START, |fact| fact.at);
        let is_fault = |fact: &&Fact| matches!(fact.kind, Kind::StorageLost | Kind::Repaired | Kind::Fault);
        let faults = before().filter(|fact| fact.at >= since && fact.host == Some(host)).filter(is_fault);
        let text = format!("A write by {first} reached {volume} after one by {second}");
        let write = Fact { at, host: Some(host), ..Fact::new(Kind::Command, text) };
        let steps = faults.take(STEPS_MAX - 3).chain(activation(host)).chain(activation(other));
        self.set_steps(steps.cloned().chain([write]).collect::<Vec<_>>());
    }

    /// Describes the first time that a host lost its locks or its power while it had a volume.
    fn describe_first_loss(&mut self) -> Option<()> {
        let loss = self.first_loss()?;
        let Loss { lock, old, next, .. } = loss;
        self.set_headline(&loss);
        let (who, fate) = (self.names.host(old.host), self.fate_of_old_host(&loss));
        let had = format!("{who:#} had {} active.", self.names.in_full(lock));
        self.finding.lead =
            vec![format!("{} in this run. {had} {fate}", crate::outcome::nothing_broken(self.case.wanted))];
        self.finding.hosts =
            [old.host].into_iter().chain(next.map(|span| span.host).filter(|host| *host != old.host)).collect();
        self.finding.subject = old.subject();
        let steps = self.steps_of(&loss);
        self.set_steps(steps);
        Some(())
    }

    fn first_loss(&self) -> Option<Loss> {
        let all =
            self.volumes().flat_map(|lock| self.record.holdings(lock.into()).into_iter().map(move |span| (lock, span)));
        let all = all.collect::<Vec<_>>();
        let is_loss = |fact: &&Fact| {
            matches!(fact.kind, Kind::LeasesLost | Kind::Reset | Kind::PowerLost | Kind::Fenced)
                && self.is_of_scenario(fact.at)
        };
        let (loss, &(lock, old)) = self.record.facts.iter().filter(is_loss).find_map(|loss| {
            let is_hit =
                |(_, span): &&(_, Span)| Some(span.host) == loss.host && (span.from..=span.to).contains(&loss.at);
            Some((loss, all.iter().find(is_hit)?))
        })?;
        let cause = self.last_fault_before(loss).unwrap_or(loss);
        let next = self
            .record
            .holdings(lock.into())
            .into_iter()
            .find(|span| span.from > cause.at && self.is_of_scenario(span.from));
        Some(Loss { at: loss.at, cause: cause.clone(), lock, old, next })
    }

    /// Returns the last fault of the host that has the `loss`. `None` if it had none, or if that is too long ago.
    fn last_fault_before(&self, loss: &Fact) -> Option<&Fact> {
        let is_fault = |fact: &&Fact| {
            matches!(
                fact.kind,
                Kind::StorageLost | Kind::PowerLost | Kind::ServicesKilled | Kind::DaemonKilled | Kind::Fault
            ) && fact.host == loss.host
                && (fact.at..fact.at.after_micros(300 * SECOND)).contains(&loss.at)
        };
        self.record.facts.iter().rfind(is_fault)
    }

    /// Sets the severity, the kind and the headline, which say whether a host took the volume over.
    fn set_headline(&mut self, loss: &Loss) {
        let (cause, volume) = (&loss.cause, self.names.guarded(loss.lock));
        let hit = self.record.hosts_hit([cause]);
        let happened = match cause.kind {
            Kind::StorageLost => self.names.lost_storage(&hit),
            Kind::PowerLost => format!("{} lost power", self.names.hosts(&hit)),
            Kind::ServicesKilled | Kind::DaemonKilled => format!("a lock service ended on {}", self.names.hosts(&hit)),
            _ => format!("{} failed", self.names.hosts(&hit)),
        };
        let (severity, kind, headline) = match loss.next {
            Some(next) => {
                let (new, waited) = (self.names.host(next.host), self.record.clock.between(cause.at, next.from));
                (Severity::Good, "Failover", format!("{new:#} activated {volume} {waited} after {happened}"))
            }
            None => (Severity::Warning, "Outage", format!("No host took {volume} over after {happened}")),
        };
        (self.finding.severity, self.finding.kind, self.finding.headline) = (severity, kind, headline);
    }

    /// Returns the old host's first fact of this kind between the cause and the next activation.
    fn fact_of_old_host(&self, loss: &Loss, kind: Kind) -> Option<&Fact> {
        let (host, times) = (Some(loss.old.host), loss.cause.at..=loss.until());
        self.record.facts.iter().find(|fact| (fact.kind, fact.host) == (kind, host) && times.contains(&fact.at))
    }

    /// Returns the fact with which the old host ceased to have the volume. `None`: not before the next activation.
    fn closing(&self, loss: &Loss) -> Option<Fact> {
        self.record.closing(loss.old).filter(|fact| fact.at <= loss.until())
    }

    /// Returns the failed command that shows why no host took the volume over: a failed fencing, or else the first.
    fn refusal(&self, loss: &Loss) -> Option<&Fact> {
        let is_refusal =
            |fact: &&Fact| matches!(fact.kind, Kind::CommandFailed(_)) && fact.subject == loss.old.subject();
        let mut refusals =
            self.record.facts.iter().filter(is_refusal).filter(|fact| fact.at > loss.at && loss.next.is_none());
        let failed_fencing = refusals.clone().find(|fact| fact.kind == Kind::CommandFailed(Outcome::FencingFailed));
        failed_fencing.or(refusals.next())
    }

    /// Says how the old host has lost the volume.
    fn fate_of_old_host(&self, loss: &Loss) -> String {
        let (closing, fenced) = (self.closing(loss), self.fact_of_old_host(loss, Kind::Fenced));
        let has_fencing_failed =
            self.refusal(loss).is_some_and(|fact| fact.kind == Kind::CommandFailed(Outcome::FencingFailed));
        match (closing.map(|fact| (fact.kind, self.time(fact.at))), fenced) {
            (Some((Kind::Reset, time)), _) => format!("Its watchdog reset it at {time}."),
            (Some((Kind::PowerLost, time)), None) => format!("It lost power at {time}."),
            _ if has_fencing_failed => "It could not be fenced (cut off) from all disks of the group.".to_owned(),
            (Some((Kind::PowerLost, time)), Some(fenced)) => {
                format!("It lost power at {time}, and was fenced (cut off from the disks) at {}.", self.time(fenced.at))
            }
            (_, Some(fenced)) => {
                format!("It was fenced (cut off from the disks) at {}, and needed no reset.", self.time(fenced.at))
            }
            (Some((_, time)), None) => format!("It deactivated the volume at {time}."),
            (None, None) => {
                "It was neither reset nor cut off from the disks, and the volume stayed active there.".to_owned()
            }
        }
    }

    /// Returns the facts that lead from the cause of a loss to the next activation.
    fn steps_of(&self, loss: &Loss) -> Vec<Fact> {
        let old = loss.old;
        let of_old = |kind: Kind| self.fact_of_old_host(loss, kind);
        let given_up = of_old(Kind::KillPath).or(of_old(Kind::LeasesLost));
        let stuck =
            [Outcome::Hangs, Outcome::GroupNotFound].into_iter().find_map(|why| of_old(Kind::CommandFailed(why)));
        let stuck =
            stuck.filter(|fact| fact.subject.is_none_or(|subject| Some(subject) == old.subject()) && fact.at < old.to);
        let steps =
            [Some(&loss.cause), given_up, of_old(Kind::Fenced), of_old(Kind::Stopped), stuck, self.refusal(loss)];
        let opening = loss.next.and_then(|span| self.record.opening(span));
        steps.into_iter().flatten().cloned().chain(self.closing(loss)).chain(opening).collect()
    }

    /// Says where the volumes were active in a run in which no host lost one.
    fn describe_activations(&mut self) {
        let used =
            self.volumes().map(|lock| (lock, self.record.holdings(lock.into()))).filter(|(_, spans)| !spans.is_empty());
        let used = used.take(NAMED).collect::<Vec<_>>();
        self.finding.lead.clear();
        for (lock, spans) in &used {
            let times = spans.iter().take(NAMED).map(|span| {
                let (who, from) = (self.names.host(span.host), self.time(span.from));
                match span.to {
                    Instant::NEVER => format!("on {who} from {from} on"),
                    to => format!("on {who} from {from} to {}", self.time(to)),
                }
            });
            let more = if spans.len() > NAMED { format!("; {} times in all", spans.len()) } else { String::new() };
            let (volume, times) = (self.names.guarded(*lock), times.collect::<Vec<_>>().join(", and "));
            self.finding.lead.push(format!("{volume:#} was active {times}{more}."));
        }
        self.finding.subject = used.first().map(|(lock, _)| Subject::Lease(*lock));
        // A host that stands by is refused all the time.
        let is_told = |fact: &&Fact| match fact.kind {
            Kind::CommandFailed(outcome) => outcome != Outcome::LockedByOther,
            Kind::Joined | Kind::Rejoined | Kind::FailedIo | Kind::LateIo | Kind::Refused | Kind::DaemonStarted => {
                false
            }
            Kind::Activated => used.iter().any(|(lock, _)| fact.subject == Some(Subject::Lease(*lock))),
            _ => !is_routine(fact),
        };
        let mut steps = Vec::<Fact>::new();
        for fact in self.record.facts.iter().filter(is_told).filter(|fact| self.is_of_scenario(fact.at)) {
            if steps.len() < STEPS_MAX && steps.iter().all(|step| step.text != fact.text && !step.goes_with(fact)) {
                steps.push(fact.clone());
            }
        }
        self.finding.hosts = hosts_in(&steps);
        self.finding.steps = steps;
    }
}
