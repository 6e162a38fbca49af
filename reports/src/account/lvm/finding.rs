//! Rewords the *finding* of a run with shared LVM: its headline, the first paragraphs of its lead, and its steps. If the
//! run does not show enough, the general words stay.
//!
//! A host *has* a volume while that is active there, in whichever mode.

use super::{LateWrites, is_routine};
use crate::account::facts::{Fact, Kind};
use crate::account::observer::RunRecord;
use crate::account::steps::{Focus, causes};
use crate::account::{Finding, Names, SECOND, Severity, Span, State, Subject, rule};
use lease_core::printable::shown;
use model::Instant;
use model::history::{Property, Violation};
use model::lvm::Outcome;
use model::setup::{Host, LockKind, ResourceIx};
use scenarios::Case;
use text::number::{grouped, length};

/// The most steps that explain a result, apart from the activations and the result itself.
const CAUSES: usize = 4;
/// The lead of a run without a loss names this many volumes, and this many activations of each.
const NAMED: usize = 3;

/// Rewords the finding of a violation. Whatever rule was broken first, the finding tells of late writes that follow.
pub(in crate::account) fn describe_violation(
    finding: &mut Finding,
    case: &Case<'_>,
    record: &RunRecord,
    violation: &Violation,
) {
    let mut writer = Writer { finding, case, names: Names(&case.setup), record };
    let late = record.facts.iter().filter(|fact| matches!(fact.kind, Kind::LateWrites(_)) && fact.at >= violation.at);
    let of_subject = late.clone().find(|fact| fact.subject == violation.subject);
    let lock = if let Some(Subject::Lease(lock)) = violation.subject { Some(lock) } else { None };
    let told = match (violation.property, lock, of_subject) {
        (Property::ActiveVolume | Property::GroupMetadata | Property::Exclusion, _, Some(write)) => {
            writer.describe_two_writers(write, violation)
        }
        (Property::Exclusion, Some(lock), None) => writer.describe_two_holders(lock, violation).and(None),
        (Property::Reactivation, Some(lock), _) => writer.describe_time_out_of_use(lock, violation.at).and(None),
        (Property::Progress, Some(lock), _) => writer.describe_lost_global_lock(lock, violation.at).and(None),
        _ => None,
    };
    if let (None, Some(write)) = (told, of_subject.or(late.clone().next())) {
        writer.add_later_writes(write);
    }
}

/// Rewords the finding of a run that has broken no rule: which host lost a volume, and when that was active again.
pub(in crate::account) fn describe_failover(finding: &mut Finding, case: &Case<'_>, record: &RunRecord) {
    let mut writer = Writer { finding, case, names: Names(&case.setup), record };
    if writer.describe_first_loss().is_none() {
        writer.describe_activations();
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
    /// Returns the times in which hosts had a volume, in the order of their beginnings. A conversion does not end one.
    fn activations(&self, lock: ResourceIx) -> Vec<Span> {
        let mut joined = Vec::<Span>::new();
        for span in self.record.spans.iter().filter(|span| span.subject() == Some(Subject::Lease(lock))) {
            match joined.iter_mut().rfind(|earlier| (earlier.host, earlier.to) == (span.host, span.from)) {
                Some(earlier) => earlier.to = span.to,
                None => joined.push(*span),
            }
        }
        joined
    }

    /// Returns the last time in which a host had a volume that began at `at` or earlier.
    fn activation(&self, lock: ResourceIx, host: Host, at: Instant) -> Option<Span> {
        self.activations(lock).into_iter().rfind(|span| span.host == host && span.from <= at)
    }

    /// Returns the fact with which a host activated a volume at this moment, or changed its mode.
    fn opening(&self, lock: ResourceIx, host: Host, at: Instant) -> Option<Fact> {
        let wanted = (Kind::Activated, Some(host), Some(Subject::Lease(lock)), at);
        self.record.facts.iter().find(|fact| (fact.kind, fact.host, fact.subject, fact.at) == wanted).cloned()
    }

    /// Returns the fact that ended a host's time with a volume: the end of the host, or else its deactivation.
    fn closing(&self, span: Span) -> Option<Fact> {
        let mut at_end = self.record.facts.iter().filter(|fact| (fact.at, fact.host) == (span.to, Some(span.host)));
        let down = at_end.clone().find(|fact| matches!(fact.kind, Kind::Reset | Kind::PowerLost));
        down.or_else(|| at_end.rfind(|fact| fact.subject == span.subject() && !is_routine(fact))).cloned()
    }

    /// Chooses the facts from `since` on that best explain what has happened to the finding's hosts at `at`.
    fn causes(&self, since: Instant, at: Instant, property: Option<Property>) -> Vec<Fact> {
        let recent = || self.record.facts.iter().filter(|fact| (since..=at).contains(&fact.at));
        let explains = |fact: &&Fact| match fact.kind {
            Kind::Activated | Kind::LateWrites(_) | Kind::Joined | Kind::Rejoined => false,
            // These only follow from a lost storage.
            Kind::FailedIo | Kind::LeasesLost => {
                recent().all(|it| (it.kind, it.host) != (Kind::StorageLost, fact.host))
            }
            _ => !is_routine(fact),
        };
        let facts = recent().filter(explains).cloned().collect::<Vec<_>>();
        causes(&facts, &Focus { at, hosts: &self.finding.hosts, subject: self.finding.subject, property }, CAUSES)
    }

    /// Makes these facts the steps, in the order of their times.
    fn set_steps(&mut self, steps: impl IntoIterator<Item = Fact>) {
        self.finding.steps = steps.into_iter().collect();
        self.finding.steps.sort_by_key(Fact::order);
        self.finding.steps.dedup_by(|one, two| (one.at, &one.text) == (two.at, &two.text));
    }

    fn time(&self, at: Instant) -> String {
        self.record.clock.time(at)
    }

    /// Names a volume for a reader who does not know LVM's short form.
    fn in_full(&self, lock: ResourceIx) -> String {
        let setup = self.names.0;
        let group = shown(&setup.lvm.group(setup.resource(lock).lockspace).name);
        match setup.lvm.lock(lock).kind {
            LockKind::Volume => {
                format!("the volume {} of the shared volume group {group}", setup.resource(lock).name.shown())
            }
            _ => format!("the metadata of the shared volume group {group}"),
        }
    }

    /// Describes the late writes that begin with `write`: their cause, their number, and what has ended them.
    fn describe_two_writers(&mut self, write: &Fact, violation: &Violation) -> Option<()> {
        let (Kind::LateWrites(LateWrites { other: (new, since), .. }), Some(Subject::Lease(lock)), Some(old)) =
            (write.kind, write.subject, write.host)
        else {
            return None;
        };
        let (first, second) = (self.activation(lock, old, write.at)?, self.activation(lock, new, since)?);
        let (it, old_host, new_host) = (self.names.guarded(lock), self.names.host(old), self.names.host(new));
        let is_volume = self.names.0.lvm.lock(lock).kind == LockKind::Volume;
        let (opened, property) = match is_volume {
            true => ("activated it", Property::ActiveVolume),
            false => ("begun to change it", Property::GroupMetadata),
        };
        let wrote = if self.case.scenario.incident.is_some() { "may have written" } else { "wrote" };
        self.finding.headline = format!("{old_host:#} {wrote} to {it} after {new_host} had {opened}");
        self.finding.kind = if self.case.scenario.incident.is_some() { "Possible split brain" } else { "Split brain" };
        (self.finding.hosts, self.finding.subject) = (vec![old, new], write.subject);

        // The first paragraph has the harm, and the second one its end.
        let ended = [first, second].into_iter().min_by_key(|span| span.to)?;
        let (full, start, overlaps) = (self.in_full(lock), self.time(since), is_volume && ended.to > since);
        let both = match (is_volume, overlaps) {
            (true, true) => format!("From {start} on, {full} was active on both {old_host} and {new_host}."),
            (true, false) => format!("From {start} on, {full} was active on {new_host}, while a write was on its way."),
            (false, _) => format!("At {start}, {new_host} began to change {full}, before {old_host} had finished."),
        };
        let count = self.record.facts.iter().filter(|fact| (fact.host, fact.subject) == (write.host, write.subject));
        let count = count.map(|fact| if let Kind::LateWrites(series) = fact.kind { series.count } else { 0 }).sum();
        let writes = match count {
            1 => format!("A write of {old_host} reached it at {}.", self.time(write.at)),
            _ => format!("{} writes of {old_host} reached it, the first at {}.", grouped(count), self.time(write.at)),
        };
        let mut lead = vec![format!("{both} {writes} {}", rule(property).harm())];
        self.finding.overlap = overlaps.then_some((since, ended.to.min(self.record.end)));
        let end = self.closing(ended).filter(|_| overlaps);
        lead.extend(self.finding.overlap.and_then(|_| self.end_sentence(since, ended, end.as_ref())));
        if violation.property == Property::Exclusion {
            let time = self.time(violation.at);
            lead.push(format!(
                "The first rule to break was I-EX, at {time}: both hosts held the lock, and could write."
            ));
        }
        self.finding.lead.splice(..1, lead);

        // The old host's last activation or conversion says in which mode it had the volume.
        let of_old = self.record.spans.iter().filter(|span| (span.host, span.subject()) == (old, write.subject));
        let converted = of_old.filter(|span| span.from <= since && span.to > span.from).map(|span| span.from).max()?;
        let openings = [
            self.opening(lock, old, converted)
                .or_else(|| self.opening(lock, old, first.from))
                .map(|it| it.with_detail("")),
            self.opening(lock, new, since).or_else(|| self.opening(lock, new, second.from)),
        ];
        // The old host may have lost its storage just after it got the lock.
        let is_cut = |span: &&Span| (span.host, span.state) == (old, State::NoStorage) && span.to > first.from;
        let began = self.record.spans.iter().filter(is_cut).map(|cut| cut.from).fold(first.from, Ord::min);
        let causes = self.causes(began, write.at, Some(property));
        let harm = Fact { kind: Kind::Violation, ..write.clone() };
        self.set_steps(causes.into_iter().chain(openings.into_iter().flatten()).chain([harm]).chain(end));
        Some(())
    }

    /// Says what has ended the time from `since` on in which two hosts had a volume. `ended` is the activation that ended
    /// first, by the fact `end`. `None` if the run shows nothing after `since`.
    fn end_sentence(&self, since: Instant, ended: Span, end: Option<&Fact>) -> Option<String> {
        let RunRecord { clock, end: known_until, facts, .. } = self.record;
        if ended.to != Instant::NEVER {
            let (who, lasted) = (self.names.host(ended.host), clock.between(since, ended.to));
            return Some(match end.map(|fact| fact.kind) {
                Some(Kind::Reset) => format!("That lasted {lasted}, until the watchdog reset {who}."),
                Some(Kind::PowerLost) => format!("That lasted {lasted}, until {who} lost power. No watchdog ended it."),
                _ => format!("That lasted {lasted}, until {who} had finished with it. No watchdog ended it."),
            });
        }
        let old = self.finding.hosts.first().copied();
        let last_key =
            facts.iter().rfind(|fact| matches!(fact.kind, Kind::Fenced | Kind::Unfenced) && fact.host == old);
        if let Some(fenced) = last_key.filter(|fact| fact.kind == Kind::Fenced) {
            return Some(format!("The writes ended at {}, when their host was fenced.", self.time(fenced.at)));
        }
        (known_until.micros_since(since) >= 60 * SECOND).then(|| {
            let followed = clock.between(since, *known_until);
            format!(
                "Nothing ended this in the {followed} for which leaselab followed it: no watchdog reset either host."
            )
        })
    }

    /// Adds to the finding of another violation that late writes have followed it.
    fn add_later_writes(&mut self, write: &Fact) -> Option<()> {
        let (Kind::LateWrites(series), Some(Subject::Lease(lock))) = (write.kind, write.subject) else { return None };
        let is_volume = self.names.0.lvm.lock(lock).kind == LockKind::Volume;
        let property = if is_volume { Property::ActiveVolume } else { Property::GroupMetadata };
        let (old, new) = (self.names.host(write.host?), self.names.host(series.other.0));
        let (time, it, harm) = (self.time(write.at), self.names.guarded(lock), rule(property).harm());
        let text =
            format!("Worse followed ({property}): at {time}, {old} wrote to {it}, which {new} had taken over. {harm}");
        self.finding.lead.insert(1, text);
        let steps = std::mem::take(&mut self.finding.steps);
        self.set_steps(steps.into_iter().chain([write.clone()]));
        Some(())
    }

    /// Describes a lock that two hosts held, without a late write.
    fn describe_two_holders(&mut self, lock: ResourceIx, violation: &Violation) -> Option<()> {
        let &[one, two] = &self.finding.hosts[..] else { return None };
        let (one, two, it) = (self.names.host(one), self.names.host(two), self.names.lease(lock));
        self.finding.headline = format!("{one:#} and {two} held {it} at once");
        self.finding.kind = "Split brain";
        self.finding.steps.last_mut()?.text = format!("{one:#} and {two} both held {it}.");
        self.finding.lead[0] = format!(
            "At {}, lvmlockd on {one} and on {two} both held {it}. A lock exists to prevent exactly this. Up to {}, no \
             write of one host followed the other's use of it, but nothing ruled that out.",
            self.time(violation.at),
            self.time(self.record.end)
        );
        Some(())
    }

    /// Returns when a host that had a volume could no longer use it, as far as the run shows up to `at`.
    fn out_of_use_since(&self, span: Span, at: Instant) -> Instant {
        let until = span.to.min(at);
        let is_cut =
            |other: &&Span| matches!(other.state, State::NoStorage | State::Stalled) && other.host == span.host;
        let cuts = self.record.spans.iter().filter(is_cut).filter(|cut| cut.from <= until && until <= cut.to);
        let fenced = self.record.facts.iter().filter(|fact| (fact.kind, fact.host) == (Kind::Fenced, Some(span.host)));
        let moments = cuts.map(|cut| cut.from).chain(fenced.map(|fact| fact.at));
        moments.filter(|moment| *moment >= span.from).fold(until, Ord::min)
    }

    /// Describes a volume that was out of use for longer or shorter than its scenario states.
    fn describe_time_out_of_use(&mut self, lock: ResourceIx, at: Instant) -> Option<()> {
        let (least, most) = self.names.0.lvm.lock(lock).back?;
        let all = self.activations(lock);
        let earlier = all.iter().filter(|span| span.from < at);
        let (last, since) =
            earlier.map(|span| (*span, self.out_of_use_since(*span, at))).max_by_key(|(_, since)| *since)?;
        let next = all.iter().find(|span| span.from >= at).copied();
        let allowed = match at.micros_since(since) {
            lasted if lasted > most => format!("{} at most", length(most)),
            lasted if lasted < least => format!("{} at least", length(least)),
            _ => return None,
        };
        // The old host can use the volume again if its fault ends first.
        let is_repair = |fact: &&Fact| fact.kind == Kind::Repaired && fact.host == Some(last.host);
        let repair = self.record.facts.iter().filter(is_repair).find(|fact| at <= fact.at && fact.at < last.to);
        let back = next.map(|span| span.from).into_iter().chain(repair.map(|fact| fact.at)).min();
        let lasted = self.record.clock.between(since, back.unwrap_or(self.record.end));
        let lasted = if back.is_some() { lasted } else { format!("at least {lasted}") };
        self.finding.headline =
            format!("{:#} was out of use for {lasted}, not for {allowed}", self.names.guarded(lock));
        self.finding.lead[0] = format!(
            "From {} on, no host could use {}. {} had it last. The scenario states the allowed time as active_within. {}",
            self.time(since),
            self.in_full(lock),
            format_args!("{:#}", self.names.host(last.host)),
            rule(Property::Reactivation).harm()
        );
        let failure = self.record.facts.iter().rfind(|fact| {
            matches!(fact.kind, Kind::CommandFailed(_)) && fact.subject == last.subject() && fact.at <= at
        });
        let waiting = next.map(|span| span.host).or(failure.and_then(|fact| fact.host));
        self.finding.hosts = [last.host].into_iter().chain(waiting.filter(|host| *host != last.host)).collect();
        let text = match back == Some(at) {
            true => format!("{:#} was in use again", self.names.guarded(lock)),
            false => format!("{:#} was still out of use", self.names.guarded(lock)),
        };
        let moment = Fact { at, host: waiting, ..Fact::new(Kind::Violation, text) };
        let mut steps = self.causes(last.from, at, Some(Property::Reactivation));
        steps.retain(|step| !matches!(step.kind, Kind::CommandFailed(_)));
        let activations =
            [Some(last), next].into_iter().flatten().filter_map(|span| self.opening(lock, span.host, span.from));
        let steps = steps.into_iter().chain(failure.cloned()).chain(activations).chain([moment]).collect::<Vec<_>>();
        self.set_steps(steps);
        Some(())
    }

    /// Describes a global lock that has vanished with its group.
    fn describe_lost_global_lock(&mut self, lock: ResourceIx, at: Instant) -> Option<()> {
        let (setup, facts) = (self.names.0, &self.record.facts);
        let group = Some(setup.resource(lock).lockspace).filter(|group| setup.lvm.group(*group).global == lock)?;
        let removal = facts.iter().rfind(|fact| fact.kind == Kind::GroupRemoved(group))?;
        let name = shown(&setup.lvm.group(group).name);
        self.finding.headline = format!("The global lock was lost with group {name}");
        self.finding.lead[0] = format!(
            "Only one shared volume group has the global lock, and {} removed that group at {}. From then on, no host \
             could create, extend or remove a group. The volumes of the other groups were not affected.",
            self.names.host(removal.host?),
            self.time(removal.at)
        );
        let failure =
            facts.iter().find(|fact| fact.kind == Kind::CommandFailed(Outcome::NoGlobalLock) && fact.at > removal.at);
        let moment = Fact { at, ..Fact::new(Kind::Violation, "Still no group had the global lock".to_owned()) };
        self.finding.hosts = removal.host.into_iter().collect();
        let removal = removal.clone().with_detail("The global lock was in it.");
        self.set_steps([removal, moment].into_iter().chain(failure.cloned()));
        Some(())
    }

    /// Whether a moment is before the test of the recovery, which deactivates all volumes.
    fn is_of_scenario(&self, at: Instant) -> bool {
        self.record.healed_at.is_none_or(|healed_at| at < healed_at)
    }

    fn volumes(&self) -> impl Iterator<Item = ResourceIx> + '_ {
        self.names.0.lvm.all_locks().filter(|lock| self.names.0.lvm.lock(*lock).kind == LockKind::Volume)
    }

    /// Describes the first time that a host lost its locks or its power while it had a volume.
    fn describe_first_loss(&mut self) -> Option<()> {
        let facts = &self.record.facts;
        let all = self.volumes().flat_map(|lock| self.activations(lock).into_iter().map(move |span| (lock, span)));
        let all = all.collect::<Vec<_>>();
        let is_loss = |fact: &&Fact| {
            matches!(fact.kind, Kind::LeasesLost | Kind::Reset | Kind::PowerLost | Kind::Fenced)
                && self.is_of_scenario(fact.at)
        };
        let (loss, &(lock, old)) = facts.iter().filter(is_loss).find_map(|loss| {
            let is_hit =
                |(_, span): &&(_, Span)| Some(span.host) == loss.host && (span.from..=span.to).contains(&loss.at);
            Some((loss, all.iter().find(is_hit)?))
        })?;
        // The cause is the host's last fault, unless that is too long ago.
        let is_fault = |fact: &&Fact| {
            matches!(
                fact.kind,
                Kind::StorageLost | Kind::PowerLost | Kind::ServicesKilled | Kind::DaemonKilled | Kind::Fault
            ) && fact.host == loss.host
                && (fact.at..fact.at.after_micros(300 * SECOND)).contains(&loss.at)
        };
        let cause = facts.iter().rfind(is_fault).unwrap_or(loss);
        let (it, who) = (self.names.guarded(lock), self.names.host(old.host));
        let happened = match cause.kind {
            Kind::StorageLost => format!("{who} lost its storage"),
            Kind::PowerLost => format!("{who} lost power"),
            Kind::ServicesKilled | Kind::DaemonKilled => format!("a lock service ended on {who}"),
            _ => format!("{who} failed"),
        };
        let next =
            self.activations(lock).into_iter().find(|span| span.from > cause.at && self.is_of_scenario(span.from));
        let (severity, kind, headline) = match next {
            Some(next) => {
                let (new, waited) = (self.names.host(next.host), self.record.clock.between(cause.at, next.from));
                (Severity::Good, "Failover", format!("{new:#} activated {it} {waited} after {happened}"))
            }
            None => (Severity::Warning, "Outage", format!("No host took {it} over after {happened}")),
        };
        (self.finding.severity, self.finding.kind, self.finding.headline) = (severity, kind, headline);

        // Say how the old host has lost the volume.
        let until = next.map_or(Instant::NEVER, |span| span.from);
        let of_old = |kind: Kind| {
            facts
                .iter()
                .find(|fact| (fact.kind, fact.host) == (kind, loss.host) && (cause.at..=until).contains(&fact.at))
        };
        let (closing, fenced) = (self.closing(old).filter(|fact| fact.at <= until), of_old(Kind::Fenced));
        let is_refusal = |fact: &&Fact| matches!(fact.kind, Kind::CommandFailed(_)) && fact.subject == old.subject();
        let refusals = facts.iter().filter(is_refusal).filter(|fact| fact.at > loss.at && next.is_none());
        let refusal = refusals.clone().find(|fact| fact.kind == Kind::CommandFailed(Outcome::FencingFailed));
        let fate = match (closing.as_ref().map(|fact| (fact.kind, self.time(fact.at))), fenced) {
            (Some((Kind::Reset, time)), _) => format!("Its watchdog reset it at {time}."),
            (Some((Kind::PowerLost, time)), None) => format!("It went off at {time}."),
            _ if refusal.is_some() => "Its key could not be removed from all disks of the group.".to_owned(),
            (Some((Kind::PowerLost, time)), Some(fenced)) => {
                format!("It went off at {time}, and was fenced at {}.", self.time(fenced.at))
            }
            (_, Some(fenced)) => format!("It was fenced at {}, and needed no reset.", self.time(fenced.at)),
            (Some((_, time)), None) => format!("It deactivated the volume at {time}."),
            (None, None) => "It was neither reset nor fenced, and the volume stayed active there.".to_owned(),
        };
        let had = format!("{who:#} had {} active.", self.in_full(lock));
        self.finding.lead =
            vec![format!("{} in this run. {had} {fate}", crate::outcome::nothing_broken(self.case.wanted))];
        self.finding.hosts =
            [old.host].into_iter().chain(next.map(|span| span.host).filter(|host| *host != old.host)).collect();
        self.finding.subject = old.subject();
        let given_up = of_old(Kind::KillPath).or(of_old(Kind::LeasesLost));
        let stuck =
            [Outcome::Hangs, Outcome::GroupNotFound].into_iter().find_map(|why| of_old(Kind::CommandFailed(why)));
        let stuck =
            stuck.filter(|fact| fact.subject.is_none_or(|subject| Some(subject) == old.subject()) && fact.at < old.to);
        let told = [Some(cause), given_up, fenced, of_old(Kind::Stopped), stuck, refusal.or(refusals.clone().next())];
        let opening = next.and_then(|span| self.opening(lock, span.host, span.from));
        self.set_steps(told.into_iter().flatten().cloned().chain(closing).chain(opening));
        Some(())
    }

    /// Says where the volumes were active in a run in which no host lost one.
    fn describe_activations(&mut self) {
        let used = self.volumes().map(|lock| (lock, self.activations(lock))).filter(|(_, spans)| !spans.is_empty());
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
            let (it, times) = (self.names.guarded(*lock), times.collect::<Vec<_>>().join(", and "));
            self.finding.lead.push(format!("{it:#} was active {times}{more}."));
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
            if steps.len() < CAUSES + 3 && steps.iter().all(|step| step.text != fact.text) {
                steps.push(fact.clone());
            }
        }
        self.finding.hosts.clear();
        for host in steps.iter().filter_map(|step| step.host) {
            self.finding.hosts.extend((!self.finding.hosts.contains(&host)).then_some(host));
        }
        self.finding.steps = steps;
    }
}
