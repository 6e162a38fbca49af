//! The account of a run with shared LVM, in LVM's words: groups, volumes, locks and keys.
//!
//! A lock protects an active volume, and no process. So the spans of such a run say when a volume was active, and its
//! harm is a *late write*: one that reaches a volume after another host has activated it. A *hazard* is a step that
//! leaves an active volume without its protection. `narrator` turns events into facts, `finding` words a failover, and
//! `advice` says what helps.

mod advice;
mod finding;
mod narrator;

pub use advice::Advice;
pub(super) use advice::advice;
pub(super) use finding::describe_failover;
pub(super) use narrator::LvmNarrator;

use super::facts::{Fact, Kind};
use super::{Account, SECOND, State, Subject};
use model::Instant;
use model::history::Property;
use model::setup::Host;
use scenarios::Verdict;
use text::number::{grouped, length};

/// Late writes belong to one series while none follows the last by more than this.
const SERIES_GAP: u64 = 30 * SECOND;

/// A step that leaves an active volume without its protection, or blocks an inactive one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Hazard {
    /// The host has begun to join the lockspace anew, which frees its locks.
    Rejoined,
    /// A new wdmd has taken over the watchdog.
    WdmdRestarted,
    /// The host has given the lock up.
    Dropped,
    /// A start of the group has failed, after it had replaced the host's key.
    KeyReplaced,
    /// A host was to be fenced, and had another key than the one that was removed.
    KeyMissed,
    KeysForgotten,
    /// The host has joined with the host id of another one.
    SameHostId,
    /// A conversion to shared has failed, and may be on disk all the same.
    ConversionFailed,
    /// The volume was deactivated by an lvmlockd that did not know its lock.
    OrphanLeft,
}

/// Whether a hazard can be the cause of a violation of this property.
pub(super) fn is_about_volumes(property: Property) -> bool {
    use Property::{ActiveVolume, Deadline, Exclusion, GroupMetadata, HostId, Reactivation};
    matches!(property, ActiveVolume | GroupMetadata | Reactivation | Exclusion | Deadline | HostId)
}

/// A series of late writes of one host to one volume, or to the metadata of one group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct LateWrites {
    /// The host that had activated the volume, and when.
    pub(super) other: (Host, Instant),
    pub(super) count: u64,
    /// When the last one landed.
    until: Instant,
}

/// Lets one fact stand for each series of late writes, for the daemons that were killed together, and for
/// the equal failures of a command within a minute. A failed conversion stands for its changes of the mode.
pub(super) fn condensed(facts: Vec<Fact>) -> Vec<Fact> {
    let mut kept = Vec::<Fact>::new();
    for fact in facts {
        match fact.kind {
            // The later sentence names the daemons of the earlier one, too.
            Kind::ServicesKilled => kept.retain(|old| (old.kind, old.at, old.host) != (fact.kind, fact.at, fact.host)),
            // A conversion to shared changes the mode before it asks sanlock, and changes it back when it fails.
            Kind::Hazard(Hazard::ConversionFailed) => {
                let is_change =
                    |old: &Fact| (old.kind, old.host, old.subject) == (Kind::Activated, fact.host, fact.subject);
                let mut changes = (0..kept.len()).rev().filter(|index| is_change(&kept[*index]));
                if let (Some(undone), Some(begun)) = (changes.next(), changes.next())
                    && kept[undone].at == fact.at
                {
                    kept.remove(undone);
                    kept.remove(begun);
                }
            }
            Kind::CommandFailed(_) => {
                let mut recent = kept.iter().rev().take_while(|old| fact.at.micros_since(old.at) < 60 * SECOND);
                if recent.any(|old| (old.kind, &old.text) == (fact.kind, &fact.text)) {
                    continue;
                }
            }
            Kind::LateWrites(_) => {
                let mut alike = kept.iter_mut().filter(|old| (old.host, old.subject) == (fact.host, fact.subject));
                if let Some(Fact { kind: Kind::LateWrites(series), at, detail, .. }) =
                    alike.rfind(|old| matches!(old.kind, Kind::LateWrites(_)))
                    && fact.at.micros_since(series.until) <= SERIES_GAP
                {
                    (series.count, series.until) = (series.count + 1, fact.at);
                    let (more, time) = (grouped(series.count - 1), length(fact.at.micros_since(*at)));
                    *detail = format!("{more} more followed within {time}.");
                    continue;
                }
            }
            _ => {}
        }
        kept.push(fact);
    }
    kept
}

/// Whether a fact only says how sanlock has served a command. It can explain a broken rule of leases, and nothing else.
pub(super) fn is_routine(fact: &Fact) -> bool {
    matches!(fact.kind, Kind::Granted | Kind::Released | Kind::Ballot(_) | Kind::Won(_))
}

/// A time in which something has happened to a host, for a timeline.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Period {
    /// When it began.
    pub from: Instant,
    /// When it ended. [`Instant::NEVER`]: not within the run.
    pub to: Instant,
    /// What happened, in a few words.
    pub label: String,
}

impl Account {
    /// Whether the violation is two writers of a volume that both hosts had in shared mode. It is then the disk of a
    /// VM.
    #[doc(hidden)]
    pub fn has_two_sharers(&self) -> bool {
        let (Verdict::Violated(violation), Some(subject)) = (&self.verdict, self.finding.subject) else { return false };
        let shares = |host: &Host| {
            let own = self.spans.iter().filter(|span| (span.host, span.subject()) == (*host, Some(subject)));
            let last = own.filter(|span| span.from <= violation.at).max_by_key(|span| span.from);
            last.is_some_and(|span| span.state == State::Shares(subject))
        };
        violation.property == Property::ActiveVolume && self.finding.hosts.iter().all(shares)
    }

    /// Returns the series of writes of a host that have reached a volume after another host had activated it.
    pub fn late_writes(&self, host: Host, volume: Option<Subject>) -> Vec<Period> {
        let own = self.facts.iter().filter(|fact| (fact.host, fact.subject) == (Some(host), volume));
        own.filter_map(|fact| {
            let Kind::LateWrites(LateWrites { count, until, .. }) = fact.kind else { return None };
            let label = if count == 1 { "a write lands" } else { "its writes still land" };
            Some(Period { from: fact.at, to: until, label: label.to_owned() })
        })
        .collect()
    }

    /// Returns the times in which a host could not write, because another host had removed its key.
    pub fn fenced(&self, host: Host) -> Vec<Period> {
        let mut periods = Vec::<Period>::new();
        for fact in self.facts.iter().filter(|fact| fact.host == Some(host)) {
            match (fact.kind, periods.last_mut().filter(|last| last.to == Instant::NEVER)) {
                (Kind::Fenced, None) => {
                    periods.push(Period { from: fact.at, to: Instant::NEVER, label: "key removed".to_owned() });
                }
                (Kind::Unfenced, Some(last)) => last.to = fact.at,
                _ => {}
            }
        }
        periods
    }

    /// Whether a watchdog has reset a host at this moment.
    pub fn was_reset(&self, host: Host, at: Instant) -> bool {
        self.facts.iter().any(|fact| (fact.kind, fact.host, fact.at) == (Kind::Reset, Some(host), at))
    }
}
