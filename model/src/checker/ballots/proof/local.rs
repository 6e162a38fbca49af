//! The abstraction of one host: its whole engine and its block on disk, with canonical numbers.
//!
//! Only the table of hosts is erased. Versions and ballot numbers become their ranks, a generation is present or
//! earlier, and stamps, error numbers and slots get fixed values.

use super::board::{HOSTS_MAX, Owner};
use super::obligation::Obligation;
use crate::checker::ballots::host::{BallotHost, FlightOp, NOON, Position, ResourceContext};
use crate::checker::ballots::step::EIO;
use crate::few::SortFew as _;
use lease_core::Refusal;
use lease_core::api::Slot;
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Second, Stamp, Time, Visit as _};

/// The canonical top version, unless it is 0.
const TOP: u64 = 1000;
/// The distance between canonical old versions, and between the rounds of canonical ballot numbers.
pub(super) const SPACING: u64 = 10;
pub(super) const PRESENT: Generation = Generation(3);
pub(super) const EARLIER: Generation = Generation(1);
/// The errors for a damaged leader or delta lease. The first stands for all.
pub(super) const BAD_RECORD: [Refusal; 6] = [
    Refusal::LeaderChecksum,
    Refusal::LeaderMagic,
    Refusal::LeaderVersion,
    Refusal::LeaderLockspace,
    Refusal::LeaderResource,
    Refusal::LeaderNumHosts,
];

/// The state of one host. Only [`Frame::abstracted`] gives it canonical numbers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Local {
    pub(super) me: u8,
    pub(super) host: BallotHost,
    /// Its block on disk. Empty also stands for any block below the version [`Inventory::floor`].
    pub(super) own: HostBlock,
    pub(super) top: u64,
    /// The old versions in the engine for which its own generation was chosen.
    pub(super) won: Vec<u64>,
}

/// A version and its owner.
pub(super) type Decision = (Lver, HostId, Generation);

pub(super) fn decision(leader: &Leader) -> Decision {
    (leader.lver, leader.owner_id, leader.owner_generation)
}

/// The numbers and records that a host has in memory or in flight.
#[derive(Default)]
pub(super) struct Inventory {
    /// Ascending, and without zero.
    pub(super) versions: Vec<u64>,
    pub(super) ballots: Vec<u64>,
    /// The hosts with the generation [`EARLIER`].
    pub(super) rejoined: Vec<HostId>,
    pub(super) leaders: Vec<Decision>,
    pub(super) blocks: Vec<HostBlock>,
    /// The lowest version for which the host may still write its block.
    pub(super) floor: u64,
}

fn insert(sorted: &mut Vec<u64>, number: u64) {
    if number != 0 && !sorted.contains(&number) {
        sorted.insert(sorted.partition_point(|known| *known < number), number);
    }
}

pub(super) fn rank(sorted: &[u64], number: u64) -> Option<usize> {
    sorted.iter().position(|known| *known == number)
}

impl Numbers for Inventory {
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        self.rejoined.extend((*generation == EARLIER).then_some(of));
    }
    fn lver(&mut self, lver: &mut Lver) {
        insert(&mut self.versions, lver.0);
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        insert(&mut self.ballots, mbal.0);
    }
    fn whole_leader(&mut self, leader: &mut Leader) {
        self.leaders.push(decision(leader));
    }
    fn whole_block(&mut self, block: &mut HostBlock) {
        if *block != HostBlock::default() && !self.blocks.contains(block) {
            self.blocks.push(*block);
        }
    }
}

impl Local {
    pub(super) fn visit(&mut self, context: &ResourceContext, numbers: &mut dyn Numbers) {
        self.visit_host(context, numbers);
        self.own.visit(numbers);
    }

    fn visit_host(&mut self, context: &ResourceContext, numbers: &mut dyn Numbers) {
        self.host.visit(context, self.me, numbers);
        self.host.for_each_block(&mut |block| block.visit(numbers));
        self.host.wakes.iter_mut().for_each(|(_, at)| numbers.time(at));
    }

    /// Drops what the board covers, and lists the rest.
    pub(super) fn take_stock(&mut self, context: &ResourceContext) -> Inventory {
        // Any read may return a leader from the moment at which its write is issued.
        self.host.flights.retain(|flight| !flight.is_ghost() || flight.block().is_some_and(|block| block != self.own));
        for flight in self.host.flights.iter_mut().filter(|flight| flight.late) {
            if let FlightOp::Write(Position::Leader, sector, _) = &mut flight.op {
                **sector = Sector::Zero;
            }
        }
        let mut stock = Inventory::default();
        self.visit_host(context, &mut stock);
        let ballots = self.host.engine.iter().flat_map(|engine| engine.ballots()).map(|(lver, _)| lver.0);
        stock.floor = stock.blocks.iter().map(|block| block.lver.0).chain(ballots).fold(self.top, u64::min);
        if self.own.lver.0 < stock.floor {
            self.own = HostBlock::default();
        }
        self.own.visit(&mut stock);
        stock
    }

    pub(super) fn has_voted(&self) -> bool {
        self.own.lver.0 == self.top && self.own.bal != Mbal(0)
    }

    pub(super) fn swap_slots(&mut self, slots @ [one, other]: [Slot; 2]) {
        if let Some(engine) = self.host.engine.as_mut().filter(|_| one != other) {
            engine.swap_slots(slots);
            for flight in self.host.flights.iter_mut().filter(|flight| slots.contains(&flight.slot)) {
                flight.slot = if flight.slot == one { other } else { one };
            }
        }
    }
}

/// What gives a host's generations and times their meaning.
#[derive(Clone, Copy)]
pub(super) struct Frame<'a> {
    pub(super) context: &'a ResourceContext,
    /// The latest generation of each host.
    pub(super) present: [Generation; HOSTS_MAX],
    pub(super) now: Time,
}

impl<'a> Frame<'a> {
    pub(super) fn canonical(context: &'a ResourceContext) -> Frame<'a> {
        Frame { context, present: [PRESENT; HOSTS_MAX], now: NOON }
    }

    pub(super) fn owner(&self, id: HostId, generation: Generation) -> Option<Owner> {
        let host = self.context.index_of(id).filter(|host| generation <= self.present[*host])?;
        Some(Owner { host: host as u8, is_present: generation == self.present[host] })
    }

    pub(super) fn abstracted(&self, mut local: Local) -> Result<Local, Obligation> {
        let stock = local.take_stock(self.context);
        self.renamed(local, &stock)
    }

    /// Like [`Frame::abstracted`], after [`Local::take_stock`].
    pub(super) fn renamed(&self, mut local: Local, stock: &Inventory) -> Result<Local, Obligation> {
        let (context, id) = (self.context, self.context.id(local.me).0);
        let clock = Clock { now: self.now, due: context.due(local.me) };
        let mut renaming = Renaming { frame: self, stock, top: local.top, id, clock, is_known: true };
        local.host.assume_scanned(&[]);
        local.visit(context, &mut renaming);
        Obligation::OwnNumbers.require(
            renaming.is_known
                && stock.versions.iter().all(|lver| *lver <= local.top + 1)
                && stock.versions.len() < (TOP / SPACING) as usize
                && stock.ballots.iter().all(|mbal| mbal % context.stride == id % context.stride),
        )?;
        local.won.retain(|lver| *lver < local.top && stock.versions.contains(lver));
        local.won.iter_mut().for_each(|lver| *lver = renaming.version(*lver));
        local.won.sort_few();
        local.won.dedup();
        local.top = renaming.version(local.top);
        local.host.wakes.sort_few();
        local.host.flights.sort_few_by_key(|flight| (flight.late, flight.op.written(), flight.task));
        for at in 0..local.host.flights.len() {
            local.swap_slots([local.host.flights[at].slot, Slot(at as u16)]);
        }
        Ok(local)
    }
}

/// Sets a host's clock back to noon after a step at `now`. Each future time becomes `due`.
pub(super) struct Clock {
    pub(super) now: Time,
    pub(super) due: Time,
}

impl Numbers for Clock {
    fn time(&mut self, time: &mut Time) {
        *time = if *time > self.now || *time == self.due { self.due } else { NOON };
    }
    fn second(&mut self, second: &mut Second) {
        *second = NOON.second().min(*second);
    }
}

struct Renaming<'a> {
    frame: &'a Frame<'a>,
    stock: &'a Inventory,
    top: u64,
    id: u64,
    clock: Clock,
    /// Whether each generation so far has existed.
    is_known: bool,
}

impl Renaming<'_> {
    fn version(&self, lver: u64) -> u64 {
        match lver.checked_sub(self.top) {
            _ if self.top == 0 => lver,
            Some(ahead) => TOP + ahead,
            None => rank(&self.stock.versions, lver).map_or(0, |rank| (rank as u64 + 1) * SPACING),
        }
    }
}

impl Numbers for Renaming<'_> {
    fn time(&mut self, time: &mut Time) {
        self.clock.time(time);
    }
    fn second(&mut self, second: &mut Second) {
        self.clock.second(second);
    }
    fn stamp(&mut self, _: HostId, stamp: &mut Stamp) {
        if !stamp.is_free() {
            *stamp = NOON.second().stamp();
        }
    }
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if *generation != Generation(0) {
            let owner = self.frame.owner(of, *generation);
            self.is_known &= owner.is_some();
            *generation = if owner.is_some_and(|owner| owner.is_present) { PRESENT } else { EARLIER };
        }
    }
    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = self.version(lver.0);
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        if let Some(rank) = rank(&self.stock.ballots, mbal.0) {
            mbal.0 = (rank as u64 + 1) * SPACING * self.frame.context.stride + self.id;
        }
    }
    fn refusal(&mut self, refusal: &mut Refusal) {
        if let Refusal::Errno(_) | Refusal::NoDevice = refusal {
            *refusal = Refusal::Errno(EIO);
        } else if BAD_RECORD.contains(refusal) {
            *refusal = BAD_RECORD[0];
        }
    }
    /// Like a stamp, the writer's generation only tells two leaders apart.
    fn whole_leader(&mut self, leader: &mut Leader) {
        if leader.write_generation != Generation(0) {
            leader.write_generation = PRESENT;
        }
    }
}
