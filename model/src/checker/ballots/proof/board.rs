//! The *board*: all that the hosts share in the abstraction. It describes only the *top* version, the highest in any
//! block on disk.

use std::ops::{BitOr, Sub};

/// The most hosts that the proof takes.
pub(super) const HOSTS_MAX: usize = 4;

/// A proposed owner.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Owner {
    pub(super) host: u8,
    /// Whether it is the host's latest generation.
    pub(super) is_present: bool,
}

impl Owner {
    pub(super) fn present(host: u8) -> Owner {
        Owner { host, is_present: true }
    }

    pub(super) fn all(hosts: u8) -> impl Iterator<Item = Owner> + Clone {
        (0..2 * hosts).map(Owner::at)
    }

    fn at(index: u8) -> Owner {
        Owner { host: index / 2, is_present: index % 2 == 1 }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Stage {
    Open,
    Chosen,
    Granted,
    /// The owner has done something from which others may conclude that the lease is free.
    Over,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Board {
    /// Whom the highest vote on disk names. Beyond [`Stage::Open`], that is the chosen owner.
    pub(super) owner: Option<Owner>,
    /// Whether that vote belongs to the highest ballot on disk.
    pub(super) is_sealed: bool,
    pub(super) stage: Stage,
}

impl Board {
    pub(super) const COUNT: usize = (2 * HOSTS_MAX + 1) * 8;
    /// Version 0, which nobody owns.
    pub(super) const FRESH: Board = Board { owner: None, is_sealed: false, stage: Stage::Over };
    pub(super) const BEGUN: Board = Board { stage: Stage::Open, ..Board::FRESH };

    pub(super) fn index(self) -> usize {
        let owner = self.owner.map_or(0, |owner| 1 + 2 * owner.host + u8::from(owner.is_present));
        usize::from(owner << 3 | u8::from(self.is_sealed) << 2 | self.stage as u8)
    }

    fn at(index: u8) -> Board {
        let stage = [Stage::Open, Stage::Chosen, Stage::Granted, Stage::Over][usize::from(index & 3)];
        Board { owner: (index >> 3).checked_sub(1).map(Owner::at), is_sealed: index & 4 != 0, stage }
    }

    pub(super) fn chosen(self) -> Option<Owner> {
        self.owner.filter(|_| self.stage != Stage::Open)
    }

    /// Whether this host may still use the lease.
    pub(super) fn entitles(self, host: u8) -> bool {
        self.chosen() == Some(Owner::present(host)) && self.stage != Stage::Over
    }

    /// An owner whose generation has ended has given the lease up as soon as it is chosen.
    pub(super) fn at_least(self, stage: Stage) -> Board {
        let has_ended = stage != Stage::Open && self.owner.is_some_and(|owner| !owner.is_present);
        Board { stage: if has_ended { Stage::Over } else { stage.max(self.stage) }, ..self }
    }
}

/// Where the ballot number in a host's block lies among those of the top version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Rank {
    /// Below the highest vote, or in an older version.
    Behind,
    /// Not below any vote, but below another ballot.
    Outbid,
    Highest,
}

/// A view without the host's own state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Outlook {
    pub(super) board: Board,
    pub(super) rank: Rank,
}

/// A set of outlooks: for each rank, one bit for each board.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Outlooks([u128; 3]);

impl Outlooks {
    pub(super) fn is_empty(self) -> bool {
        self == Outlooks::default()
    }

    pub(super) fn len(self) -> u64 {
        self.0.iter().map(|boards| u64::from(boards.count_ones())).sum()
    }

    pub(super) fn iter(mut self) -> impl Iterator<Item = Outlook> {
        std::iter::from_fn(move || {
            let rank =
                [Rank::Behind, Rank::Outbid, Rank::Highest].into_iter().find(|rank| self.0[*rank as usize] != 0)?;
            let boards = &mut self.0[rank as usize];
            let board = Board::at(boards.trailing_zeros() as u8);
            *boards &= *boards - 1;
            Some(Outlook { board, rank })
        })
    }

    /// Keeps those whose board has its bit in `boards`.
    pub(super) fn on(self, boards: u128) -> Outlooks {
        Outlooks(self.0.map(|own| own & boards))
    }
}

impl From<Outlook> for Outlooks {
    fn from(outlook: Outlook) -> Outlooks {
        let mut set = Outlooks::default();
        set.0[outlook.rank as usize] = 1 << outlook.board.index();
        set
    }
}

impl FromIterator<Outlook> for Outlooks {
    fn from_iter<I: IntoIterator<Item = Outlook>>(outlooks: I) -> Outlooks {
        outlooks.into_iter().fold(Outlooks::default(), |set, outlook| set | outlook.into())
    }
}

impl BitOr for Outlooks {
    type Output = Outlooks;
    fn bitor(self, other: Outlooks) -> Outlooks {
        Outlooks([0, 1, 2].map(|rank| self.0[rank] | other.0[rank]))
    }
}

impl Sub for Outlooks {
    type Output = Outlooks;
    fn sub(self, other: Outlooks) -> Outlooks {
        Outlooks([0, 1, 2].map(|rank| self.0[rank] & !other.0[rank]))
    }
}

/// What a step does to the views of other hosts, besides changing the board.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Change {
    None,
    /// A ballot number lands above all others.
    Outbids,
    /// A vote lands above all other votes.
    Votes,
    BeginsVersion,
    Rejoins,
}

/// A step of one host as the others see it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Interference {
    pub(super) actor: u8,
    pub(super) from: Board,
    pub(super) change: Change,
    pub(super) to: Board,
}

impl Interference {
    /// Returns the ranks that another host can have afterwards. None, if its rank contradicts the step.
    pub(super) fn ranks_after(self, rank: Rank) -> &'static [Rank] {
        match (self.change, rank) {
            (Change::Votes, Rank::Highest) if self.to.is_sealed => &[],
            (Change::Votes, Rank::Outbid) if !self.to.is_sealed => &[Rank::Behind, Rank::Outbid],
            (Change::Votes, Rank::Outbid) | (Change::BeginsVersion, _) | (_, Rank::Behind) => &[Rank::Behind],
            (Change::Outbids, _) | (_, Rank::Outbid) => &[Rank::Outbid],
            (_, Rank::Highest) => &[Rank::Highest],
        }
    }
}
