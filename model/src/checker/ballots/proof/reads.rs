//! Enumerates all that a read can return, up to the abstraction.

use super::board::{Outlook, Owner, Rank, Stage};
use super::instance::{ERRNO_MAX, Instance, canonical};
use super::lives::Life;
use super::local::{Frame, Local, SPACING};
use super::machine::Step;
use crate::checker::ballots::host::{Position, ResourceContext, Target};
use lease_core::numbers::{Lver, Mbal};

/// The results of a read that are possible under the same outlooks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Class {
    /// Those that need no particular board: old leaders, damage, and no sign that another host has given up.
    Always,
    /// A leader of the top version. If `is_over`, it is free or its owner is dead.
    TopLeader {
        owner: Owner,
        is_over: bool,
    },
    /// The record of this host shows that it has left or died, or has released the top version.
    GivenUp(u8),
    Outbid,
    /// No block outbids the ballot, and the highest vote names this owner.
    Clear(Option<Owner>),
}

/// One abstract result. Its version is that of its [`Group`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Read {
    Nothing,
    /// The I/O fails with this number. Zero: the device is gone.
    Errno(u16),
    FreshLeader,
    /// Without a `writer`, it is free. If it `is_rewritten`, it differs from the host's copy in its stamps alone.
    Leader {
        owner: Owner,
        writer: Option<u8>,
        is_rewritten: bool,
    },
    /// A leader or delta lease with zeros at this offset, or with any other damage.
    DamagedRecord(Option<u8>),
    Block {
        vote: Option<Owner>,
        is_released: bool,
    },
    DamagedBlock,
    /// Damage in the sector of a host id that takes no part.
    DamagedStranger,
    DamagedLeaderAndBlock,
    SameStamp,
    NewStamp,
    /// The same stamp, after a wait that has lasted long enough.
    Expired,
    Left,
    /// If it `is_crowded`, all hosts have begun the version.
    HigherBallot {
        is_crowded: bool,
    },
    HigherVersion,
    Clear(Option<Owner>),
}

/// The results that one instance can take.
pub(super) struct Group {
    pub(super) version: u64,
    pub(super) life: Option<(u8, Life)>,
    /// Whether a delta lease arrives after its deadline, but before the wake-up. For other I/O, that must not matter.
    pub(super) is_late: bool,
    pub(super) reads: Vec<Read>,
}

impl Class {
    pub(super) fn all(context: &ResourceContext, target: Option<Target>) -> Vec<Class> {
        let (mut classes, owners) = (vec![Class::Always], Owner::all(context.hosts()));
        match target {
            None => {}
            Some(Target::Area | Target::Sector(Position::Leader)) => {
                classes
                    .extend(owners.flat_map(|owner| [false, true].map(|is_over| Class::TopLeader { owner, is_over })));
            }
            Some(Target::Delta(host) | Target::Sector(Position::Block(host))) => classes.push(Class::GivenUp(host)),
            Some(Target::Blocks) => {
                classes.extend(owners.map(Some).chain([None]).map(Class::Clear).chain([Class::Outbid]))
            }
        }
        classes
    }

    pub(super) fn is_possible(
        self,
        context: &ResourceContext,
        local: &Local,
        Outlook { board, rank }: Outlook,
    ) -> bool {
        let own = &local.own;
        match self {
            Class::Always => true,
            Class::TopLeader { owner, is_over } => {
                board.chosen() == Some(owner) && (!is_over || board.stage == Stage::Over)
            }
            Class::GivenUp(host) => !board.entitles(host),
            Class::Outbid => rank != Rank::Highest,
            Class::Clear(_) if rank != Rank::Highest => false,
            Class::Clear(best) if own.bal == own.mbal => best == Frame::canonical(context).owner(own.inp, own.inp2),
            Class::Clear(None) => board.owner.is_none() && own.bal == Mbal(0),
            // There is only one other block, so the read has no pieces.
            Class::Clear(best) if context.hosts() == 2 => best == board.owner,
            // A read in pieces may also see the vote of a lower ballot that had not landed when the read began.
            Class::Clear(Some(best)) => {
                board.chosen().is_none_or(|chosen| chosen == best)
                    && (best != Owner::present(local.me) || local.has_voted())
            }
        }
    }

    /// Lists the results for a plain instance.
    pub(super) fn groups(self, plain: &Instance<'_>, step: Step) -> Vec<Group> {
        let (top, hosts) = (plain.local.top, plain.frame.context.hosts());
        let group = |version, reads| Group { version, life: None, is_late: false, reads };
        let at_any_time = |reads: Vec<Read>| vec![Group { is_late: true, ..group(0, reads.clone()) }, group(0, reads)];
        let single = |reads| vec![group(0, reads)];
        let blocks =
            |is_released| Owner::all(hosts).map(Some).chain([None]).map(move |vote| Read::Block { vote, is_released });
        match (self, plain.local.host.target_of(step)) {
            // A sample could miss the one number that an engine mishandles.
            _ if matches!(step, Step::Fails(_)) && has_short_history(plain) => {
                single((0..=ERRNO_MAX as u16).map(Read::Errno).collect())
            }
            (_, None) => single(vec![Read::Nothing]),
            (Class::Clear(best), _) => single(vec![Read::Clear(best)]),
            (Class::Outbid, _) => {
                let ballots = [true, false].into_iter().filter(|is_crowded| *is_crowded || hosts > 2);
                let version = (plain.local.own.lver.0 < top).then_some(Read::HigherVersion);
                single(ballots.map(|is_crowded| Read::HigherBallot { is_crowded }).chain(version).collect())
            }
            (Class::TopLeader { owner, is_over }, Some(target)) => {
                let mut reads = leaders(plain, top, owner);
                reads.retain(|read| is_over || !matches!(read, Read::Leader { writer: None, .. }));
                let with_life = |life| Group { life: Some((owner.host, life)), ..group(top, reads.clone()) };
                match target {
                    Target::Area => Life::all().filter(|life| is_over || !life.is_over()).map(with_life).collect(),
                    _ => vec![group(top, reads)],
                }
            }
            (Class::GivenUp(_), Some(Target::Delta(_))) => at_any_time(vec![Read::Left, Read::Expired]),
            (Class::GivenUp(_), _) => vec![group(top, blocks(true).collect())],
            (Class::Always, Some(Target::Delta(_))) => {
                at_any_time(damaged().chain([Read::SameStamp, Read::NewStamp]).collect())
            }
            (Class::Always, Some(Target::Blocks)) => single(vec![Read::DamagedBlock, Read::DamagedStranger]),
            (Class::Always, Some(Target::Sector(Position::Block(_)))) => {
                let old =
                    old_versions(plain).map(|version| group(version, blocks(false).chain(blocks(true)).collect()));
                let unwritten = group(0, vec![Read::Block { vote: None, is_released: false }, Read::DamagedBlock]);
                old.chain([group(top, blocks(false).collect()), unwritten]).collect()
            }
            (Class::Always, Some(target)) => {
                let mut first: Vec<_> = damaged().chain([Read::FreshLeader]).collect();
                first.extend(
                    [Read::DamagedBlock, Read::DamagedStranger, Read::DamagedLeaderAndBlock]
                        .into_iter()
                        .filter(|_| target == Target::Area),
                );
                let of_version = |version| {
                    let owners = Owner::all(hosts).filter(|owner| may_have_won(plain, version, *owner));
                    group(version, owners.flat_map(|owner| leaders(plain, version, owner)).collect())
                };
                old_versions(plain).map(of_version).chain([group(0, first)]).collect()
            }
        }
    }
}

/// Holds for a few states at each I/O of the engine: those without an old version, a rejoin or a second I/O.
fn has_short_history(Instance { local, stock, .. }: &Instance<'_>) -> bool {
    local.host.flights.len() == 1 && stock.rejoined.is_empty() && stock.versions.iter().all(|it| *it >= local.top)
}

/// Damages each field that is verified: magic, version, `num_hosts`, the two names and the checksum.
fn damaged() -> impl Iterator<Item = Read> {
    [0, 4, 16, 56, 104, 168].into_iter().map(Some).chain([None]).map(Read::DamagedRecord)
}

/// Returns the versions between 0 and the top that the host knows, and one for each gap around them.
fn old_versions(plain: &Instance<'_>) -> impl Iterator<Item = u64> {
    let known = plain.stock.versions.iter().flat_map(|version| [*version, version + SPACING / 2]);
    known.chain([SPACING / 2]).filter(|version| *version < plain.local.top)
}

/// An old version has had one owner, so its leaders agree with what the host knows about it.
fn may_have_won(plain: &Instance<'_>, version: u64, owner: Owner) -> bool {
    let Instance { local, stock, frame, .. } = plain;
    let mut copies = stock.leaders.iter().filter(|(lver, ..)| lver.0 == version);
    !stock.versions.contains(&version)
        || (owner == Owner::present(local.me)) == local.won.contains(&version)
            && copies.all(|(_, id, generation)| frame.owner(*id, *generation) == Some(owner))
}

fn leaders(plain: &Instance<'_>, version: u64, owner: Owner) -> Vec<Read> {
    let (id, generation) = canonical(plain.frame.context, owner);
    let has_copy = plain.stock.leaders.contains(&(Lver(version), id, generation));
    let writers = (0..plain.frame.context.hosts()).map(Some).chain([None]);
    let forms = writers.flat_map(|writer| [(writer, false), (writer, true)]);
    let forms = forms.filter(|(_, is_rewritten)| has_copy || !is_rewritten);
    forms.map(|(writer, is_rewritten)| Read::Leader { owner, writer, is_rewritten }).collect()
}
