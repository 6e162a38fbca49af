//! The words for violations in a run with shared LVM.

use super::Draft;
use crate::account::facts::{Fact, Kind};
use crate::account::lvm::{LateWrites, is_routine};
use crate::account::observer::RunRecord;
use crate::account::periods::Overlap;
use crate::account::steps::{Focus, causes};
use crate::account::{SECOND, Span, State, Subject, rule};
use lease_core::printable::shown;
use model::Instant;
use model::history::{Property, Violation};
use model::lvm::Outcome;
use model::setup::{LockKind, ResourceIx};
use text::number::grouped;

/// The most steps that explain a result, apart from faults, activations and the result itself.
const CAUSES: usize = 4;

impl Draft<'_> {
    /// Chooses the facts from `since` on that best explain what has happened to the finding's hosts at `at`.
    pub(super) fn causes_in_lvm(&self, since: Instant, at: Instant, property: Option<Property>) -> Vec<Fact> {
        let recent = || self.record.facts.iter().filter(|fact| (since..=at).contains(&fact.at));
        let explains = |fact: &&Fact| match fact.kind {
            Kind::Activated | Kind::LateWrites(_) | Kind::Joined | Kind::Rejoined => false,
            // These only follow from a lost storage.
            Kind::FailedIo | Kind::LeasesLost => {
                recent().all(|other| (other.kind, other.host) != (Kind::StorageLost, fact.host))
            }
            _ => !is_routine(fact),
        };
        let facts = recent().filter(explains).cloned().collect::<Vec<_>>();
        causes(&facts, &Focus { at, hosts: &self.finding.hosts, subject: self.finding.subject, property }, CAUSES)
    }

    /// Describes the late writes that begin with `write`: their cause, their number, and what has ended them.
    pub(super) fn describe_two_writers(&mut self, write: &Fact, violation: &Violation) -> Option<()> {
        let (Kind::LateWrites(LateWrites { other: (new, since), .. }), Some(Subject::Lease(lock)), Some(old)) =
            (write.kind, write.subject, write.host)
        else {
            return None;
        };
        let (first, second) =
            (self.record.holding(lock.into(), old, write.at)?, self.record.holding(lock.into(), new, since)?);
        let (guarded, old_host, new_host) = (self.names.guarded(lock), self.names.host(old), self.names.host(new));
        let is_volume = self.names.0.lvm.lock(lock).kind == LockKind::Volume;
        let (opened, property) = if is_volume {
            ("activated it", Property::ActiveVolume)
        } else {
            ("begun to change it", Property::GroupMetadata)
        };
        let wrote = if self.is_incident { "may have written" } else { "wrote" };
        self.finding.headline = format!("{old_host:#} {wrote} to {guarded} after {new_host} had {opened}");
        self.call_split_brain();
        (self.finding.hosts, self.finding.subject) = (vec![old, new], write.subject);

        // The first paragraph has the harm, and the second one its end.
        let overlap = Overlap::new([first, second], since);
        let (full, start, overlaps) = (self.names.in_full(lock), self.time(since), is_volume && !overlap.is_empty());
        let both = match (is_volume, overlaps) {
            (true, true) => format!("From {start} on, {full} was active on both {old_host} and {new_host}."),
            (true, false) => format!("From {start} on, {full} was active on {new_host}, while a write was in flight."),
            (false, _) => format!("At {start}, {new_host} began to change {full}, before {old_host} had finished."),
        };
        let count = self.record.facts.iter().filter(|fact| (fact.host, fact.subject) == (write.host, write.subject));
        let count = count.map(|fact| if let Kind::LateWrites(series) = fact.kind { series.count } else { 0 }).sum();
        let writes = match count {
            1 => format!("A write by {old_host} reached it at {}.", self.time(write.at)),
            _ => format!("{} writes by {old_host} reached it, the first at {}.", grouped(count), self.time(write.at)),
        };
        (self.lead, self.harm) = (format!("{both} {writes}"), rule(property).harm());
        self.moment = Fact { kind: Kind::Violation, ..write.clone() };
        if overlaps {
            self.set_overlap(&overlap, "");
            self.finding.lead.extend(self.end_sentence(&overlap));
        }
        if violation.property == Property::Exclusion {
            let time = self.time(violation.at);
            self.finding.lead.push(format!("From {time} on, both hosts held the lock, and could write."));
        }

        // The old host's last activation or conversion says in which mode it had the volume.
        let of_old = self.record.spans.iter().filter(|span| (span.host, span.subject()) == (old, write.subject));
        let activation = |span: Span| self.record.opening(span).filter(|fact| fact.kind == Kind::Activated);
        self.first = of_old
            .filter(|span| span.from <= since && span.to > span.from)
            .rev()
            .find_map(|span| activation(*span))
            .map(|fact| fact.with_detail(""));
        self.finding.steps.extend(activation(Span { from: since, ..second }).or_else(|| activation(second)));
        // The old host may have lost its storage just after it got the lock.
        let is_cut = |span: &&Span| (span.host, span.state) == (old, State::NoStorage) && span.to > first.from;
        let began = self.record.spans.iter().filter(is_cut).map(|cut| cut.from).fold(first.from, Ord::min);
        self.causes = Some(self.causes_in_lvm(began, write.at, Some(property)));
        Some(())
    }

    /// Says what has ended the time in which two hosts had a volume. `None` if the run shows nothing after its
    /// beginning.
    fn end_sentence(&self, &Overlap { from: since, ended }: &Overlap) -> Option<String> {
        let RunRecord { clock, end: known_until, facts, .. } = self.record;
        if ended.to != Instant::NEVER {
            let (who, lasted) = (self.names.host(ended.host), clock.between(since, ended.to));
            return Some(match self.end.as_ref().map(|fact| fact.kind) {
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
    pub(super) fn add_later_writes(&mut self, write: &Fact) -> Option<()> {
        let (Kind::LateWrites(series), Some(Subject::Lease(lock))) = (write.kind, write.subject) else { return None };
        let is_volume = self.names.0.lvm.lock(lock).kind == LockKind::Volume;
        let property = if is_volume { Property::ActiveVolume } else { Property::GroupMetadata };
        let (old, new) = (self.names.host(write.host?), self.names.host(series.other.0));
        let (time, guarded, harm) = (self.time(write.at), self.names.guarded(lock), rule(property).harm());
        let text = format!(
            "Worse followed ({property}): at {time}, {old} wrote to {guarded}, which {new} had taken over. {harm}"
        );
        self.finding.lead.insert(0, text);
        self.finding.steps.push(write.clone());
        Some(())
    }

    /// Describes a lock that two hosts held, without a late write.
    pub(super) fn describe_two_holders(&mut self, lock: ResourceIx) -> Option<()> {
        let &[one, two] = &self.finding.hosts[..] else { return None };
        let (one, two, lease) = (self.names.host(one), self.names.host(two), self.names.lease(lock));
        self.finding.headline = format!("{one:#} and {two} held {lease} at once");
        self.call_split_brain();
        self.moment.text = format!("{one:#} and {two} both held {lease}.");
        self.harm = "";
        self.lead = format!(
            "At {}, lvmlockd on {one} and on {two} both held {lease}. A lock exists to prevent exactly this. Up to \
             {}, neither host wrote after the other had used it, but nothing ruled that out.",
            self.time(self.at),
            self.time(self.record.end)
        );
        Some(())
    }

    /// Describes a global lock that has vanished with its group.
    pub(super) fn describe_lost_global_lock(&mut self, lock: ResourceIx) -> Option<()> {
        let (setup, facts) = (self.names.0, &self.record.facts);
        let group = Some(setup.resource(lock).lockspace).filter(|group| setup.lvm.group(*group).global == lock)?;
        let removal = facts.iter().rfind(|fact| fact.kind == Kind::GroupRemoved(group))?;
        let name = shown(&setup.lvm.group(group).name);
        self.finding.headline = format!("The global lock was lost with group {name}");
        self.harm = "";
        self.lead = format!(
            "Only one shared volume group has the global lock, and {} removed that group at {}. From then on, no host \
             could create, extend or remove a group. The volumes of the other groups were not affected.",
            self.names.host(removal.host?),
            self.time(removal.at)
        );
        let failure =
            facts.iter().find(|fact| fact.kind == Kind::CommandFailed(Outcome::NoGlobalLock) && fact.at > removal.at);
        self.moment =
            Fact { at: self.at, ..Fact::new(Kind::Violation, "Still no group had the global lock".to_owned()) };
        self.finding.hosts = removal.host.into_iter().collect();
        let removal = removal.clone().with_detail("The global lock was in it.");
        self.causes = Some([removal].into_iter().chain(failure.cloned()).collect());
        Some(())
    }
}
