//! Finds the two lasting harms in the record of a run, alike for leases, VMs and volumes: two hosts had a subject, or
//! none could work with it.

use super::facts::{Fact, Kind};
use super::observer::RunRecord;
use super::{Span, State, Subject};
use model::Instant;
use model::setup::Host;

/// A time in which a subject could not work.
pub(super) struct Outage {
    pub(super) from: Instant,
    /// [`Instant::NEVER`]: it lasts beyond the run.
    pub(super) to: Instant,
    /// The holding in which it began.
    pub(super) last: Span,
    /// The holding that ended it. `None` also if the old host went on.
    pub(super) next: Option<Span>,
}

/// A time in which two hosts had a subject.
pub(super) struct Overlap {
    pub(super) from: Instant,
    /// The holding that ended first, and so ended the overlap.
    pub(super) ended: Span,
}

impl Overlap {
    pub(super) fn new([first, second]: [Span; 2], from: Instant) -> Overlap {
        Overlap { from, ended: if second.to < first.to { second } else { first } }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.ended.to <= self.from
    }
}

impl RunRecord {
    /// Returns the *holdings* of a subject: the times in which a host had it, in whichever mode, by their beginnings.
    pub(super) fn holdings(&self, subject: Subject) -> Vec<Span> {
        let mut joined = Vec::<Span>::new();
        for span in self.spans.iter().filter(|span| span.subject() == Some(subject)) {
            match joined.iter_mut().rfind(|earlier| (earlier.host, earlier.to) == (span.host, span.from)) {
                Some(earlier) => earlier.to = span.to,
                None => joined.push(*span),
            }
        }
        joined
    }

    /// Returns the last holding of a host that began at `at` or earlier.
    pub(super) fn holding(&self, subject: Subject, host: Host, at: Instant) -> Option<Span> {
        self.holdings(subject).into_iter().rfind(|span| span.host == host && span.from <= at)
    }

    /// Returns the fact with which a span began. A volume is activated after its lock is granted. `None` if that fact
    /// was dropped.
    pub(super) fn opening(&self, span: Span) -> Option<Fact> {
        let of_kind = |kind| {
            let wanted = (span.from, Some(span.host), span.subject(), kind);
            self.facts.iter().find(|fact| (fact.at, fact.host, fact.subject, fact.kind) == wanted)
        };
        [Kind::Activated, Kind::MachineRuns, Kind::Granted].into_iter().find_map(of_kind).cloned()
    }

    /// Returns the fact that ended a span: the end of its host, or else that of its subject.
    pub(super) fn closing(&self, span: Span) -> Option<Fact> {
        let at_end = self.facts.iter().filter(|fact| (fact.at, fact.host) == (span.to, Some(span.host)));
        let down = at_end.clone().find(|fact| matches!(fact.kind, Kind::Reset | Kind::PowerLost));
        let own = at_end.filter(|fact| fact.subject == span.subject());
        down.or(own.max_by_key(|fact| !super::lvm::is_routine(fact))).cloned()
    }

    /// Returns the outage that a subject has at `at`, or that ends then.
    pub(super) fn outage(&self, subject: Subject, at: Instant) -> Option<Outage> {
        let all = self.holdings(subject);
        let earlier = all.iter().filter(|span| span.from < at);
        let (last, from) = earlier.map(|span| (*span, self.hindered_since(*span, at))).max_by_key(|(_, from)| *from)?;
        let next = all.iter().find(|span| span.from >= at).copied();
        // The old host goes on if its fault ends first.
        let is_repair = |fact: &&Fact| fact.kind == Kind::Repaired && fact.host == Some(last.host);
        let repair = self.facts.iter().filter(is_repair).find(|fact| at <= fact.at && fact.at < last.to);
        let to =
            next.map(|span| span.from).into_iter().chain(repair.map(|fact| fact.at)).fold(Instant::NEVER, Ord::min);
        Some(Outage { from, to, last, next: next.filter(|span| span.from == to) })
    }

    /// Returns since when the subject of a holding could not work, as far as the run shows up to `at`.
    fn hindered_since(&self, span: Span, at: Instant) -> Instant {
        let (until, is_machine) = (span.to.min(at), matches!(span.subject(), Some(Subject::Machine(_))));
        let first = |kind| {
            let own = self.facts.iter().filter(|fact| (fact.kind, fact.host) == (kind, Some(span.host)));
            let own = own.filter(|fact| fact.subject == span.subject().filter(|_| is_machine));
            own.map(|fact| fact.at).find(|at| (span.from..=until).contains(at))
        };
        let until = first(if is_machine { Kind::Signalled } else { Kind::Fenced }).unwrap_or(until);
        let is_cut = |cut: &&Span| {
            cut.host == span.host && (cut.state == State::NoStorage || cut.state == State::Stalled && !is_machine)
        };
        let cuts = self.spans.iter().filter(is_cut).filter(|cut| cut.from >= span.from && until <= cut.to);
        cuts.map(|cut| cut.from).fold(until, Ord::min)
    }
}
