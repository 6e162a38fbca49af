//! Remembers the lockspaces that a host's log leaves late or lost.
//!
//! Trouble belongs to one lockspace, and only a line about the same lockspace ends it: a renewal if it was late, and a
//! join if it was lost. Two lines are about the same lockspace if they have the same name, or the same tag from the
//! same daemon. If a line has neither, only a boot or a status can show that its trouble is over.
//!
//! A status needs the name of a lost lockspace. If no join states it, wdmd's warning does: it states the same last
//! renewal as sanlock's line about the loss.

use crate::course::NAMES_MAX;
use std::collections::{BTreeMap, BTreeSet};

/// A lockspace that was late or lost in the last boot of a log, which does not show that it has recovered.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Troubled {
    pub identity: Identity,
    /// If not, it was only late.
    pub is_lost: bool,
    /// When its last trouble was logged, in seconds since the host booted.
    pub clock: Option<u64>,
    last_renewal: Option<u64>,
}

/// What the logs know about which lockspace was in trouble.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Identity {
    Name(String),
    /// The number in the tag of a late lockspace, such as 3 for `s3`. A lost one gets a new tag when it is back.
    SpaceId(u64),
    /// It is one of `losses` lost lockspaces without a name that were last renewed at this `time`.
    LastRenewal {
        time: u64,
        /// A loss counts twice if a file repeats its line.
        losses: usize,
        /// The lockspaces that wdmd has warned of with that renewal. Some may have survived, and the logs may lack others.
        warned: BTreeSet<String>,
    },
    /// Its lines have no name, and no tag that still holds.
    Unknown,
}

/// What a log leaves for a status to show.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Troubles {
    pub lockspaces: Vec<Troubled>,
    /// Whether a lockspace was lost before the last boot, and the log has no join of it and no other trouble since.
    pub has_loss_before_boot: bool,
    /// When the log first has a join of each name, in seconds since the host booted.
    pub first_joins: BTreeMap<String, u64>,
    /// The latest of those times in any log of the host.
    pub later_joins: BTreeMap<String, u64>,
    of_wdmd: LastRenewals,
    of_sanlock: LastRenewals,
}

/// Names of lockspaces, each with the time of its last renewal before an outage.
#[derive(Clone, Debug, Default)]
struct LastRenewals(BTreeSet<(u64, String)>);

impl LastRenewals {
    fn add(&mut self, time: u64, name: &str) {
        self.0.insert((time, name.to_owned()));
        if self.0.len() > NAMES_MAX {
            self.0.pop_first();
        }
    }

    fn names_at(&self, time: u64) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(own, _)| is_same_time(*own, time)).map(|(_, name)| name.as_str())
    }
}

/// sanlock states the age of a renewal, and reads the clock again for the head of the line.
fn is_same_time(one: u64, other: u64) -> bool {
    one.abs_diff(other) <= 1
}

impl Troubles {
    /// Whether a lockspace of the last boot is lost, as far as the log shows.
    pub fn has_loss(&self) -> bool {
        self.lockspaces.iter().any(|troubled| troubled.is_lost)
    }

    /// Identifies the nameless losses by their last renewals, and by wdmd's warnings in the `logs` of the host.
    pub fn named_by(&self, logs: &[&Troubles]) -> Troubles {
        let time_of = |troubled: &Troubled| troubled.last_renewal.filter(|_| troubled.identity == Identity::Unknown);
        let mut named = self.clone();
        for (name, clock) in logs.iter().flat_map(|log| &log.first_joins) {
            let latest = named.later_joins.entry(name.clone()).or_default();
            *latest = (*latest).max(*clock);
        }
        for troubled in &mut named.lockspaces {
            let Some(time) = time_of(troubled) else { continue };
            let losses = self.lockspaces.iter().filter_map(time_of).filter(|other| is_same_time(*other, time)).count();
            let names = logs.iter().flat_map(|log| log.of_wdmd.names_at(time));
            let mut warned = names.map(str::to_owned).collect::<BTreeSet<_>>();
            for taken in self.of_sanlock.names_at(time) {
                warned.remove(taken);
            }
            troubled.identity = Identity::LastRenewal { time, losses, warned };
        }
        named
    }
}

/// The tag, such as `s3`, that sanlock gives to each join.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Tag {
    /// The line has none, like those of wdmd and lvmlockd.
    Missing,
    Current(u64),
    /// The daemon that gave it has ended, or there are too many records to remember it.
    Void,
}

impl Tag {
    pub(crate) fn read(text: Option<&str>) -> Tag {
        text.and_then(|text| text.strip_prefix('s')?.parse().ok()).map_or(Tag::Missing, Tag::Current)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum State {
    /// Has the id of each message since the last renewal.
    Late(BTreeSet<&'static str>),
    Lost,
    /// It has no name, and the host has joined some lockspace since the loss.
    MaybeBack,
    /// The host need not join it again, so the first trouble after the boot replaces it.
    LostBeforeBoot,
}

/// The trouble of one join of a lockspace.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    pub(crate) tag: Tag,
    pub(crate) name: Option<String>,
    /// When it was last logged, in seconds since the host booted.
    pub(crate) clock: Option<u64>,
    /// The last renewal before its loss, on the same clock, according to sanlock.
    pub(crate) last_renewal: Option<u64>,
    pub(crate) state: State,
}

impl Record {
    fn is_late(&self) -> bool {
        matches!(self.state, State::Late(_))
    }

    fn is_lost(&self) -> bool {
        matches!(self.state, State::Lost | State::LostBeforeBoot)
    }

    fn has_name(&self, name: Option<&str>) -> bool {
        name.is_some() && self.name.as_deref() == name
    }

    fn has_tag(&self, tag: Tag) -> bool {
        matches!(tag, Tag::Current(_)) && self.tag == tag
    }

    /// Whether a `later` record continues this one. Without tags, it must say the same about the same name.
    fn is_continued_by(&self, later: &Record) -> bool {
        let is_alike = self.name == later.name && self.is_late() == later.is_late();
        self.has_tag(later.tag) || self.tag == later.tag && is_alike
    }
}

/// The open trouble of one host.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lockspaces {
    /// The latest comes last.
    records: Vec<Record>,
    /// The joins that have begun since the last loss.
    joining: BTreeSet<Tag>,
    first_joins: BTreeMap<String, u64>,
    /// The lockspaces that wdmd has warned of.
    of_wdmd: LastRenewals,
    /// The lost lockspaces that a join has named, also if they are back.
    of_sanlock: LastRenewals,
}

impl Lockspaces {
    pub(crate) fn add(&mut self, mut new: Record) {
        self.records.retain(|record| record.state != State::LostBeforeBoot);
        if new.state == State::Lost {
            self.joining.clear();
        }
        // Such a line, as of LVM about its global lock, repeats a loss that is known.
        if new.tag == Tag::Missing && new.name.is_none() && new.is_lost() && self.records.iter().any(Record::is_lost) {
            return;
        }
        if let Some((time, name)) = new.last_renewal.zip(new.name.as_deref()) {
            self.of_sanlock.add(time, name);
        }
        // A second loss means that a new daemon has reused the tag. A journal may lack that daemon's start.
        if let Some(earlier) = self.records.iter_mut().find(|record| record.has_tag(new.tag))
            && earlier.last_renewal.zip(new.last_renewal).is_some_and(|(one, other)| !is_same_time(one, other))
        {
            earlier.tag = Tag::Void;
        }
        if self.records.len() >= NAMES_MAX {
            (new.tag, new.name, new.last_renewal) = (Tag::Void, None, None);
        }
        if let Some(index) = self.records.iter().position(|record| record.is_continued_by(&new)) {
            let old = self.records.remove(index);
            if old.has_tag(new.tag) {
                new.last_renewal = new.last_renewal.or(old.last_renewal);
            }
            new.state = match (old.state, new.state) {
                (State::Late(old), State::Late(ids)) => State::Late(&old | &ids),
                (lost, State::Late(_)) => lost,
                (_, lost) => lost,
            };
        }
        self.records.push(new);
    }

    pub(crate) fn note_wdmd(&mut self, last_renewal: u64, name: &str) {
        self.of_wdmd.add(last_renewal, name);
    }

    /// Returns whether this renewal has ended the last open trouble.
    pub(crate) fn renew(&mut self, tag: Tag, name: Option<&str>) -> bool {
        let before = self.records.len();
        self.records.retain(|record| !(record.is_late() && (record.has_tag(tag) || record.has_name(name))));
        self.records.len() < before && !self.records.iter().any(|record| record.is_late() || record.is_lost())
    }

    pub(crate) fn begin_join(&mut self, tag: Tag, name: Option<&str>, clock: Option<u64>) {
        if let Some((name, clock)) = name.zip(clock).filter(|_| self.first_joins.len() < NAMES_MAX) {
            self.first_joins.entry(name.to_owned()).or_insert(clock);
        }
        if self.records.iter().any(Record::is_lost) && self.joining.len() < NAMES_MAX {
            self.joining.insert(tag);
        }
    }

    /// Returns whether this join has, or may have, brought back the last lost lockspace.
    pub(crate) fn finish_join(&mut self, tag: Tag, name: Option<&str>) -> bool {
        if !self.joining.remove(&tag) {
            return false;
        }
        self.records.retain_mut(|record| match record.state {
            State::Late(_) if record.has_tag(tag) => true,
            State::Lost if record.name.is_none() => {
                record.state = State::MaybeBack;
                true
            }
            State::LostBeforeBoot if record.name.is_none() => false,
            _ => !record.has_name(name),
        });
        !self.records.iter().any(Record::is_lost)
    }

    /// A new daemon numbers its lockspaces from the start.
    pub(crate) fn restart(&mut self) {
        for record in self.records.iter_mut().filter(|record| record.tag != Tag::Missing) {
            record.tag = Tag::Void;
        }
    }

    pub(crate) fn boot(&mut self) {
        let lost = self.records.drain(..).filter(Record::is_lost);
        let records = lost.map(|record| Record { state: State::LostBeforeBoot, ..record }).collect();
        *self = Lockspaces { records, ..Lockspaces::default() };
    }

    /// Whether a lockspace that has logged this message is still late.
    pub(crate) fn is_late_with(&self, id: &str) -> bool {
        self.records.iter().any(|record| matches!(&record.state, State::Late(ids) if ids.contains(id)))
    }

    /// Whether a lost lockspace may still be missing, whatever the host has joined in this boot.
    pub(crate) fn is_in_doubt(&self) -> bool {
        let mut nameless = self.records.iter().filter(|record| record.name.is_none());
        nameless.any(|record| matches!(record.state, State::Lost | State::MaybeBack))
    }

    /// Returns the names of the lost lockspaces. An empty one stands for those that no line names.
    pub(crate) fn lost(&self) -> impl Iterator<Item = String> {
        self.records.iter().filter(|record| record.is_lost()).map(|record| record.name.clone().unwrap_or_default())
    }

    pub(crate) fn add_to(self, all: &mut Troubles) {
        all.first_joins.extend(self.first_joins);
        all.of_wdmd.0.extend(self.of_wdmd.0);
        all.of_sanlock.0.extend(self.of_sanlock.0);
        for Record { tag, name, clock, last_renewal, state } in self.records {
            if state == State::LostBeforeBoot {
                all.has_loss_before_boot = true;
                continue;
            }
            let is_lost = !matches!(state, State::Late(_));
            let identity = match (name, tag) {
                (Some(name), _) => Identity::Name(name),
                (None, Tag::Current(space_id)) if !is_lost => Identity::SpaceId(space_id),
                (None, _) => Identity::Unknown,
            };
            all.lockspaces.push(Troubled { identity, is_lost, clock, last_renewal });
        }
    }
}
