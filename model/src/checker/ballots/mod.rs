//! State spaces without time: ballot, commit and release of one resource, with all interleavings of their I/O.
//!
//! Two or three hosts are in the lockspace. Their engines are real and complete, but time is left out. Nothing is
//! renewed. The space itself tells an engine whether the instance that owns a version is alive: an instance counts as
//! dead as soon as it has crashed. An I/O may take any time, so the search tries every order of I/Os.
//!
//! A read of the whole area samples the leader first and the blocks later. The search also tries everything that may
//! happen in between. All stamps show the same second, so they have no meaning.
//!
//! | module | contents |
//! |---|---|
//! | `host` | one host: engine, client, I/O in flight |
//! | `canon`, `leaders` | which states count as the same |
//! | `parts` | the parts of a state |
//! | `monitor` | the invariants |
//! | `tell`, `follow` | paths in words, and in the simulator's world |

mod canon;
mod follow;
mod host;
mod leaders;
mod monitor;
mod parts;
mod sizes;
mod tell;
#[cfg(test)]
mod tests;

use self::canon::{Broken, Monitor, PackedSets, Renaming, Sets};
use self::host::{BallotHost, Client, Effects, FlightOp, NOON, Position, ResourceContext, Target};
use self::parts::{HostPart, Looks, Offer, RefereePart, Scratch, SectorPart, StepKey, Stepped, Versions};
use self::sizes::HOSTS;
use super::intern::{ById, Interner, LocalCache, Memo, mix};
use super::plan::{BallotPlan, BrokenDisk};
use super::search::panic_message;
use super::{Finding, FollowError, Space};
use crate::event::Sink;
use crate::few::SortFew as _;
use crate::history::Property;
use crate::setup::{ResourceIx, Setup};
use crate::world::World;
use lease_core::api::{Input, IoResult};
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Generation, Lver};
use lease_core::profile::{OutstandingWrite, RegressedLeader, Retract};
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

/// The error of a late write that has not landed: EIO.
const EIO: u16 = 5;
/// The number of parts of a state: the hosts, the leader, the blocks, the monitor.
const PARTS: usize = 2 * HOSTS + 2;
const LEADER: usize = HOSTS;
const BLOCKS: usize = HOSTS + 1;
const REFEREE: usize = PARTS - 1;
/// No state needs more rounds of renaming.
const ROUNDS: usize = 8;
/// The approximate heap memory of an engine, in bytes: an acquire, its leader, I/O in flight.
const HEAP: usize = 768;
/// The id of a host that does not exist.
const NOBODY: u32 = u32::MAX;
/// The id of effects that need no checks.
const NO_EFFECTS: u16 = 0;
/// Means that a step has written no sector.
const NOWHERE: u8 = u8::MAX;

/// A state: the ids of its parts, and the sum of the hashes of their values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Row {
    sum: u64,
    parts: [u32; PARTS],
    /// How many variants of this state a step must consider. The largest gap between two numbers stands for itself and
    /// for all wider ones, so a step must also be tried with a stretched gap.
    stretches: u8,
}

impl Row {
    /// A placeholder that differs from every state in all parts.
    const NOTHING: Row = Row { sum: 0, parts: [NOBODY; PARTS], stretches: 1 };

    fn fingerprint(&self) -> u64 {
        mix(self.sum).max(1)
    }
}

impl Hash for Row {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.fingerprint());
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Move {
    host: u8,
    kind: Kind,
    /// Which gaps to stretch before the step. 0: none.
    stretch: u8,
    /// The other hosts that sample the leader just before this write overwrites it, one bit each. The time of a sample
    /// only matters when the leader changes, so the search postpones the samples until then.
    sampled_before: u8,
}

/// What happens. The numbers are indices in the host's list of I/Os or waiting tasks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Kind {
    /// An I/O makes its next step: it lands, is sampled or completes.
    Io(u8),
    /// A read of the area samples the leader, and nothing else.
    Sample(u8),
    /// A task receives its wake-up.
    Wake(u8),
    /// The write for which this task waits times out.
    TimeOut(u8),
    LateLands,
    /// The late write of a block lands torn.
    LateTorn,
    /// The late write ends without landing.
    LateFails,
    /// A write completes, but the disk loses it.
    Lose(u8),
    /// The block of this host is overwritten with zeros, not by the host itself.
    Erase,
    /// An administrator writes a new leader.
    Initialise,
    /// The client asks for the resource.
    Ask,
    /// The client releases the resource.
    Release,
    /// The host loses power. All its I/O in flight is lost.
    Crash,
    /// The host loses power, but one write remains in flight.
    CrashWithGhost(u8),
    /// The host boots and joins again.
    Rejoin,
}

/// A state space without time.
pub struct Ballots {
    ground: ResourceContext,
    plan: BallotPlan,
    hosts: Interner<HostPart>,
    sectors: Interner<SectorPart>,
    referees: Interner<RefereePart>,
    effects: Interner<Effects>,
    renamings: Interner<Renaming>,
    /// For each renaming and each place, the id of a renaming with only the fields that matter there.
    narrowed: ById<[u32; PARTS]>,
    steps: Memo<StepKey, Stepped>,
    versions: Memo<[u64; 12], Versions>,
    /// The ids of the renamings of ballot numbers.
    ballots: Memo<[u64; 8], u32>,
    /// The narrowed renamings for the renamings of two halves.
    combined: Memo<(u32, u32), [u32; PARTS]>,
    verdicts: Memo<(u32, u32, Kind, u32), u32>,
    renamed: Memo<(u8, u32, u32), u32>,
    panics: Interner<String>,
    reached: AtomicU32,
}

impl Ballots {
    /// Creates the space for the only resource of a setup, with all its hosts.
    ///
    /// # Errors
    ///
    /// If the setup does not have exactly one resource, or not two or three hosts.
    pub fn new(setup: Arc<Setup>, plan: BallotPlan) -> Result<Ballots, String> {
        if setup.resources.len() != 1 {
            return Err(format!("a ballot world has one resource, found {}", setup.resources.len()));
        }
        if !(2..=HOSTS).contains(&setup.hosts.len()) {
            return Err(format!("a ballot world has 2 or {HOSTS} hosts, found {}", setup.hosts.len()));
        }
        let space = setup.resources[0].lockspace;
        let id = |memberships: &[crate::setup::Membership]| {
            memberships.iter().find(|it| it.lockspace == space).map(|it| it.host_id)
        };
        let ids = setup.hosts.iter().map(|host| id(&host.memberships)).collect::<Option<Vec<_>>>();
        let ids = ids.ok_or("every host of a ballot world takes part in the lockspace of its resource")?;
        let any = |asked: &dyn Fn(&lease_core::profile::Profile) -> bool| {
            setup.hosts.iter().any(|host| asked(&host.config.profile))
        };
        let ground = ResourceContext {
            resource: ResourceIx(0),
            ids,
            eager: plan.reductions.partial_order,
            stride: setup.resources[0].geometry.max_hosts(),
            may_zero: plan.broken.is_some() || any(&|profile| profile.retract == Retract::Zeroed),
            absolute: plan.broken == Some(BrokenDisk::Initialised),
            writes_fail: plan.late_writes != Some(0),
            damage: plan.torn_blocks,
            blocks_grow: plan.broken.is_none()
                && plan.reductions.completion
                && plan.reductions.memory
                && !any(&|profile| !grows(profile)),
            flags_outlive: any(&|profile| profile.regressed_leader == RegressedLeader::Believed),
            setup,
        };
        let effects = Interner::new();
        assert_eq!(effects.id(Effects::default()), u32::from(NO_EFFECTS), "they come first");
        Ok(Ballots {
            ground,
            plan,
            hosts: Interner::new(),
            sectors: Interner::new(),
            referees: Interner::new(),
            effects,
            renamings: Interner::new(),
            narrowed: ById::new(),
            steps: Memo::new(),
            versions: Memo::new(),
            ballots: Memo::new(),
            combined: Memo::new(),
            verdicts: Memo::new(),
            renamed: Memo::new(),
            panics: Interner::new(),
            reached: AtomicU32::new(0),
        })
    }

    /// The numbers of interned values and of computed transitions. For measurements.
    pub fn sizes(&self) -> String {
        format!(
            "{} host states, {} sectors, {} referees, {} host steps, {} renamings of parts, {} sets of versions, {} of ballots, {} renamings",
            self.hosts.len(),
            self.sectors.len(),
            self.referees.len(),
            self.steps.len(),
            self.renamed.len(),
            self.versions.len(),
            self.ballots.len(),
            self.renamings.len(),
        )
    }

    fn host_part(&self, me: u8, host: BallotHost) -> u32 {
        self.host_part_after(me, host, None)
    }

    /// Returns the id of a host. If the host is new, it shares memory with the host `before`, from which it was made.
    fn host_part_after(&self, me: u8, host: BallotHost, before: Option<&BallotHost>) -> u32 {
        self.hosts.id_of_derived(
            (me, host),
            |part, (me, host)| part.me == *me && *part.host == *host,
            |(me, host)| self.derive_host(me, host, before),
        )
    }

    fn derive_host(&self, me: u8, mut host: BallotHost, before: Option<&BallotHost>) -> HostPart {
        if let Some(before) = before {
            host.share_with(before);
        }
        host.flights.shrink_to_fit();
        host.wakes.shrink_to_fit();
        let offer = |kind| Offer {
            kind,
            looks: self.looks(&host, kind),
            lands_leader: host.lands_leader(kind),
            stepped: OnceLock::new(),
        };
        let offers = self.kinds(&host).into_iter().map(offer).collect();
        let late = host.late_write().is_some();
        let holds = matches!(host.client, Client::Holding(_));
        // The generations in a state are below 2^7, so this fits into 8 bits.
        let life = (host.generation.0 as u32) << 1 | u32::from(host.engine.is_some());
        let unsampled = |op: &FlightOp| matches!(op, FlightOp::Read(Target::Area, sampled) if sampled.is_empty());
        let looks = host.flights.iter().position(|flight| unsampled(&flight.op)).map(|index| index as u8);
        let sets = Sets::of_host(&host, &self.ground, me).packed();
        HostPart { me, host: Box::new(host), sets, offers, looks, late, holds, life }
    }

    fn sector_part(&self, position: Position, sector: Sector) -> u32 {
        self.sector_part_since(position, sector, HostBlock::default())
    }

    fn sector_part_since(&self, position: Position, sector: Sector, was: HostBlock) -> u32 {
        self.sectors.id_of_derived(
            (position, sector, was),
            |part, (position, sector, was)| (&part.position, &part.sector, &part.was) == (position, sector, was),
            |(position, sector, was)| {
                let sets = Sets::of_sector(&sector, was, position, &self.ground).packed();
                SectorPart { position, bytes: sector.encode(), sector, was, sets }
            },
        )
    }

    fn referee_part(&self, monitor: Monitor) -> u32 {
        self.referees.id_of_derived(
            monitor,
            |part, monitor| part.monitor == *monitor,
            |monitor| {
                let sets = Sets::of_referee(&monitor, &self.ground).packed();
                RefereePart { monitor, sets }
            },
        )
    }

    /// What may happen to a host, as far as that depends only on the host.
    fn kinds(&self, host: &BallotHost) -> Vec<Kind> {
        let mut kinds = Vec::new();
        let late = host.late_write();
        let torn = |flight: &host::Flight| {
            self.plan.torn_blocks && matches!(flight.op, FlightOp::Write(Position::Block(_), ..))
        };
        match self.plan.broken {
            Some(BrokenDisk::ErasedBlocks) => kinds.push(Kind::Erase),
            Some(BrokenDisk::Initialised) => kinds.extend([Kind::Erase, Kind::Initialise]),
            _ => {}
        }
        if host.engine.is_none() {
            if let Some(ghost) = late {
                kinds.push(Kind::LateLands);
                kinds.extend(torn(ghost).then_some(Kind::LateTorn));
            }
            kinds.push(Kind::Rejoin);
            kinds.sort_few();
            return kinds;
        }
        for (index, flight) in host.flights.iter().enumerate().filter(|(_, flight)| !flight.late) {
            kinds.push(Kind::Io(index as u8));
            if self.plan.broken == Some(BrokenDisk::LosesWrites) && matches!(flight.op, FlightOp::Write(..)) {
                kinds.push(Kind::Lose(index as u8));
            }
            if let FlightOp::Write(_, _, landed) = flight.op
                && self.plan.late_writes != Some(0)
            {
                if !landed {
                    kinds.push(Kind::CrashWithGhost(index as u8));
                }
                let waits = host.wakes.iter().position(|(task, _)| *task == flight.task);
                kinds.extend(waits.map(|index| Kind::TimeOut(index as u8)));
            }
        }
        if let Some(flight) = late {
            kinds.push(Kind::LateLands);
            kinds.extend((!flight.is_ghost()).then_some(Kind::LateFails));
            kinds.extend(torn(flight).then_some(Kind::LateTorn));
        }
        for (index, (task, _)) in host.wakes.iter().enumerate() {
            if !host.awaits_io(*task) {
                kinds.push(Kind::Wake(index as u8));
            }
        }
        if matches!(host.client, Client::Holding(_)) {
            kinds.push(Kind::Release);
        }
        if host.may_ask() && !self.ground.eager {
            kinds.push(Kind::Ask);
        }
        kinds.push(Kind::Crash);
        kinds.sort_few();
        kinds
    }

    fn here(&self) -> usize {
        self.ground.ids.len()
    }

    fn hosts_of(&self, row: &[u32; PARTS]) -> impl Iterator<Item = &HostPart> {
        row[..self.here()].iter().map(|id| self.hosts.get(*id))
    }

    fn position(place: usize) -> Position {
        if place == LEADER { Position::Leader } else { Position::Block((place - BLOCKS) as u8) }
    }

    fn place(position: Position) -> usize {
        match position {
            Position::Leader => LEADER,
            Position::Block(host) => BLOCKS + usize::from(host),
        }
    }

    fn sets(&self, parts: &[u32; PARTS]) -> Sets {
        self.packed(parts).unpacked()
    }

    /// Returns the numbers in all parts.
    fn packed(&self, parts: &[u32; PARTS]) -> PackedSets {
        let mut all = [&PackedSets::EMPTY; PARTS];
        for host in 0..self.here() {
            all[host] = &self.hosts.get(parts[host]).sets;
            all[BLOCKS + host] = &self.sectors.get(parts[BLOCKS + host]).sets;
        }
        all[LEADER] = &self.sectors.get(parts[LEADER]).sets;
        all[REFEREE] = &self.referees.get(parts[REFEREE]).sets;
        PackedSets::union(all)
    }

    /// Applies a renaming to all parts of a state.
    fn rename(&self, parts: &mut [u32; PARTS], id: u32, room: &mut Scratch) {
        let narrowed = self.narrowed.get_or(id, || self.narrow(self.renamings.get(id)));
        self.rename_each(parts, narrowed, room);
    }

    /// Applies to each part the renaming for its place.
    fn rename_each(&self, parts: &mut [u32; PARTS], narrowed: &[u32; PARTS], room: &mut Scratch) {
        for (place, (part, id)) in parts.iter_mut().zip(narrowed).enumerate() {
            if *part != NOBODY {
                *part = self.renamed.get_or_lately(&mut room.renamed, (place as u8, *part, *id), |_| {
                    self.rename_part(place, *part, self.renamings.get(*id))
                });
            }
        }
    }

    fn narrow(&self, renaming: &Renaming) -> [u32; PARTS] {
        std::array::from_fn(|place| {
            self.renamings.id(match place {
                0..HOSTS => renaming.for_host(place),
                LEADER => renaming.for_leader(),
                REFEREE => renaming.for_monitor(),
                _ => renaming.for_blocks(),
            })
        })
    }

    /// Returns the id of a part after a renaming.
    fn rename_part(&self, place: usize, part: u32, renaming: &Renaming) -> u32 {
        let ground = &self.ground;
        match place {
            REFEREE => {
                let mut monitor = self.referees.get(part).monitor.clone();
                renaming.monitor(&mut monitor, ground);
                self.referee_part(monitor)
            }
            0..HOSTS => {
                let before = self.hosts.get(part).host.as_ref();
                let mut host = before.clone();
                renaming.host(&mut host, ground, place as u8);
                if host == *before {
                    return part;
                }
                self.host_part_after(place as u8, host, Some(before))
            }
            _ => {
                let before = self.sectors.get(part);
                let mut sector = before.sector.clone();
                renaming.sector(&mut sector, Ballots::position(place), ground);
                self.sector_part_since(Ballots::position(place), sector, renaming.block(before.was, ground))
            }
        }
    }

    /// Returns the canonical state with these parts.
    fn row(&self, parts: [u32; PARTS]) -> Row {
        self.row_of(parts, &self.packed(&parts), &Row::NOTHING, &mut Scratch::nothing())
    }

    /// The same, if the numbers in the parts are known. `before` is a similar state, from which the hash is computed.
    fn row_of(&self, mut parts: [u32; PARTS], sets: &PackedSets, before: &Row, room: &mut Scratch) -> Row {
        let mut renamed = None;
        // One round may remove data. The next one can then make the remaining numbers smaller.
        for _ in 0..ROUNDS {
            let sets = renamed.as_ref().unwrap_or(sets);
            let versions = self.versions.get_or_lately(&mut room.versions, sets.versions, |_| {
                let sets = sets.only_versions();
                Versions {
                    stretches: sets.version_stretches(&self.ground),
                    renaming: self.renamings.id(sets.renaming_of_versions(&self.ground)),
                }
            });
            // There are so many sets of ballot numbers that checking one is faster than looking it up.
            if let Some(of_versions) = versions.stretches
                && let Some(of_ballots) = sets.only_ballots().ballot_stretches(&self.ground)
            {
                return Row { stretches: of_versions * of_ballots, ..self.as_it_is(parts, before) };
            }
            let ballots = self.ballots.get_or_lately(&mut room.ballots, sets.ballots, |_| {
                self.renamings.id(sets.only_ballots().renaming_of_ballots(&self.ground))
            });
            let narrowed = self.combined.get_or_lately(&mut room.combined, (versions.renaming, ballots), |_| {
                self.narrow(&Renaming::of_halves(self.renamings.get(versions.renaming), self.renamings.get(ballots)))
            });
            self.rename_each(&mut parts, &narrowed, room);
            renamed = Some(self.packed(&parts));
        }
        unreachable!("each round forgets something, and there is little to forget")
    }

    /// Returns the state with these parts, without renaming. Computes its hash from that of a similar state.
    #[inline(always)]
    fn as_it_is(&self, parts: [u32; PARTS], before: &Row) -> Row {
        let mut sum = before.sum;
        for (place, &new) in parts.iter().enumerate() {
            let old = before.parts[place];
            if new != old {
                sum = sum.wrapping_add(self.hash(place, new)).wrapping_sub(self.hash(place, old));
            }
        }
        Row { sum, parts, stretches: 1 }
    }

    /// The hash of a part. The place of a host or sector is a part of its content.
    #[inline(always)]
    fn hash(&self, place: usize, part: u32) -> u64 {
        match place {
            _ if part == NOBODY => 0,
            REFEREE => self.referees.hash(part),
            0..HOSTS => self.hosts.hash(part),
            _ => self.sectors.hash(part),
        }
    }

    /// What a step of a host reads apart from the host itself.
    fn looks(&self, host: &BallotHost, kind: Kind) -> Looks {
        let (Kind::Io(index) | Kind::Sample(index)) = kind else { return Looks::default() };
        let FlightOp::Read(target, sampled) = &host.flights[usize::from(index)].op else { return Looks::default() };
        let whole = matches!(kind, Kind::Io(_)) && self.ground.eager;
        match (target, sampled.len()) {
            // When a read of the area completes, the engine needs to know which hosts are alive.
            (Target::Area, 0) => Looks { sector: Some(LEADER as u8), blocks: whole, lives: whole, ..Looks::default() },
            (Target::Area, 1) => Looks { blocks: true, lives: true, ..Looks::default() },
            (Target::Area, _) => Looks { lives: true, ..Looks::default() },
            (Target::Blocks, 0) => Looks { blocks: true, ..Looks::default() },
            (Target::Sector(position), 0) => {
                Looks { sector: Some(Ballots::place(*position) as u8), ..Looks::default() }
            }
            (Target::Delta(other), 0) => Looks { delta: Some(*other), ..Looks::default() },
            _ => Looks::default(),
        }
    }

    /// The ids and generations that a step reads.
    fn looks_at(&self, parts: &[u32; PARTS], looks: Looks) -> [u32; BLOCKS + 1] {
        let mut looks_at = [NOBODY; BLOCKS + 1];
        if let Some(place) = looks.sector {
            looks_at[0] = parts[usize::from(place)];
        }
        if looks.blocks {
            for (to, from) in looks_at[1..].iter_mut().zip(BLOCKS..BLOCKS + self.here()) {
                *to = parts[from];
            }
        }
        if let Some(other) = looks.delta {
            looks_at[0] = self.hosts.get(parts[usize::from(other)]).life >> 1;
        }
        if looks.lives {
            looks_at[BLOCKS] = self.hosts_of(parts).fold(0, |lives, part| lives << 8 | part.life);
        }
        looks_at
    }

    fn stepped(&self, parts: &[u32; PARTS], host: u8, kind: Kind, looks: Looks, room: &mut Scratch) -> Stepped {
        let key = StepKey { host: parts[usize::from(host)], kind, looks_at: self.looks_at(parts, looks) };
        self.steps.get_or_lately(&mut room.steps, key, |key| self.step(key))
    }

    /// Computes a step.
    fn step(&self, key: &StepKey) -> Stepped {
        let part = self.hosts.get(key.host);
        let mut host = part.host.as_ref().clone();
        let mut effects = Effects::default();
        let mut landed = None;
        let stepped = catch_unwind(AssertUnwindSafe(|| {
            landed = self.take(&mut host, part.me, key, &mut effects);
            self.ground.settle(&mut host, &mut effects);
        }));
        if let Err(panic) = stepped {
            let host = self.panics.id(panic_message(&*panic));
            return Stepped { host, place: NOWHERE, panicked: true, ..Stepped::default() };
        }
        self.note(key.kind, &effects);
        let (place, sector) = landed.map_or((NOWHERE, 0), |(position, sector): (Position, Sector)| {
            (Ballots::place(position) as u8, self.sector_part(position, sector))
        });
        // Only `note` needs the events. The checks do not use them.
        effects.events.clear();
        let effects = u16::try_from(self.effects.id(effects)).expect("few things can be chosen and granted");
        Stepped { host: self.host_part_after(part.me, host, Some(&part.host)), sector, place, panicked: false, effects }
    }

    /// Executes a step. Returns the sector that it has written, if there is one.
    fn take(&self, host: &mut BallotHost, me: u8, key: &StepKey, effects: &mut Effects) -> Option<(Position, Sector)> {
        let ground = &self.ground;
        let late = |host: &BallotHost| host.flights.iter().position(|flight| flight.late).expect("it is under way");
        match key.kind {
            Kind::Io(index) => return self.io(host, usize::from(index), key, effects),
            Kind::Sample(index) => {
                let FlightOp::Read(_, sampled) = &mut host.flights[usize::from(index)].op else {
                    unreachable!("only reads are sampled")
                };
                sampled.push(self.sectors.get(key.looks_at[0]).sector.clone());
            }
            Kind::Wake(index) | Kind::TimeOut(index) => {
                let (task, at) = host.wakes.remove(usize::from(index));
                if let Some(flight) = host.flights.iter_mut().find(|flight| flight.task == task && !flight.late) {
                    flight.late = true;
                }
                ground.feed(host, host::due(at), Input::Wake { task }, effects);
            }
            Kind::LateLands | Kind::LateTorn | Kind::LateFails => {
                let flight = host.flights.remove(late(host));
                let ghost = flight.is_ghost();
                let FlightOp::Write(position, sector, landed) = flight.op else { unreachable!("only writes are late") };
                let result = if key.kind == Kind::LateFails { IoResult::Failed(EIO) } else { IoResult::Written };
                if host.engine.is_some() && !ghost {
                    ground.feed(host, NOON, Input::IoDone { slot: flight.slot, result }, effects);
                }
                return match key.kind {
                    Kind::LateLands if !landed => Some((position, *sector)),
                    Kind::LateTorn if !landed => Some((position, torn())),
                    _ => None,
                };
            }
            Kind::Ask => ground.ask(host, effects),
            Kind::Release => ground.release(host, effects),
            Kind::Crash => host.crash(None),
            Kind::CrashWithGhost(index) => host.crash(Some(usize::from(index))),
            Kind::Rejoin => {
                let mut flights = std::mem::take(&mut host.flights);
                flights.retain(|_| self.plan.broken == Some(BrokenDisk::GhostsForEver));
                *host = BallotHost { flights, ..ground.host(me, host.generation.next(), host.acquires) };
            }
            Kind::Lose(index) => {
                let flight = host.flights.remove(usize::from(index));
                ground.feed(host, NOON, Input::IoDone { slot: flight.slot, result: IoResult::Written }, effects);
            }
            Kind::Erase => return Some((Position::Block(me), Sector::Zero)),
            Kind::Initialise => return Some((Position::Leader, Sector::Leader(ground.fresh_leader()))),
        }
        None
    }

    /// Executes the next step of an I/O. Returns the sector that it has written, if there is one.
    fn io(
        &self,
        host: &mut BallotHost,
        index: usize,
        key: &StepKey,
        effects: &mut Effects,
    ) -> Option<(Position, Sector)> {
        let fused = self.plan.reductions.completion;
        let sector = |id: u32| self.sectors.get(id).sector.clone();
        let blocks = || key.looks_at[1..BLOCKS].iter().filter(|id| **id != NOBODY).map(|id| sector(*id));
        let mut wrote = None;
        let mut data = None;
        let flight = &mut host.flights[index];
        match &mut flight.op {
            // Most steps read the whole area at once. They need no copies of the sectors.
            FlightOp::Read(target @ (Target::Area | Target::Blocks), sampled)
                if fused && sampled.is_empty() && (self.ground.eager || *target == Target::Blocks) =>
            {
                let bytes = |id: &u32| if *id == NOBODY { Arc::default() } else { self.sectors.get(*id).bytes.clone() };
                data = Some(self.ground.data(*target, key.looks_at[..=self.here()].iter().map(bytes)));
            }
            FlightOp::Write(position, sector, landed) => {
                if !*landed {
                    *landed = true;
                    wrote = Some((*position, sector.as_ref().clone()));
                    if !fused {
                        return wrote;
                    }
                }
            }
            FlightOp::Read(target, sampled) => {
                let before = sampled.len();
                match target {
                    Target::Area if before == 0 => {
                        sampled.push(sector(key.looks_at[0]));
                        if !self.ground.eager {
                            return None;
                        }
                        sampled.extend(blocks());
                    }
                    Target::Area if before == 1 => sampled.extend(blocks()),
                    Target::Blocks if before == 0 => {
                        sampled.push(Sector::Zero);
                        sampled.extend(blocks());
                    }
                    Target::Sector(_) if before == 0 => sampled.push(sector(key.looks_at[0])),
                    Target::Delta(other) if before == 0 => {
                        let lease = self.ground.record(*other, Generation(u64::from(key.looks_at[0])));
                        sampled.push(Sector::Delta { lease, bitmap: Box::new(lease_core::format::Bitmap::EMPTY) });
                    }
                    _ => {}
                }
                if !fused && sampled.len() != before {
                    return None;
                }
            }
        }
        let flight = host.flights.remove(index);
        let result = match &flight.op {
            FlightOp::Write(..) => IoResult::Written,
            FlightOp::Read(target, sampled) => {
                IoResult::Read(data.unwrap_or_else(|| self.ground.data(*target, sampled.iter().map(Sector::encode))))
            }
        };
        let looks = matches!(flight.op, FlightOp::Read(Target::Area, _));
        if looks {
            let lives = key.looks_at[BLOCKS];
            let others: Vec<_> = (0..self.here())
                .map(|other| {
                    let life = lives >> (8 * (self.here() - 1 - other));
                    (self.ground.record(other as u8, Generation(u64::from(life >> 1 & 0x7f))), life & 1 == 1)
                })
                .collect();
            self.ground.assume_observed(host, &others);
        }
        self.ground.feed(host, NOON, Input::IoDone { slot: flight.slot, result }, effects);
        if looks {
            self.ground.assume_observed(host, &[]);
        }
        wrote
    }

    /// Calls `each` with every possible move, with the parts to which it leads before numbers are renamed, and with the
    /// numbers in these parts. Passes `None` for moves that first stretch a gap.
    fn each_step(
        &self,
        state: &Row,
        room: &mut Scratch,
        each: &mut impl FnMut(Move, Option<([u32; PARTS], &PackedSets)>, &mut Scratch),
    ) {
        let parts = &state.parts;
        let monitor = &self.referees.get(parts[REFEREE]).monitor;
        if monitor.broken.is_some() {
            return;
        }
        let late = monitor.late_writes == Some(0) || self.hosts_of(parts).any(|part| part.late);
        let crashed = monitor.crashes == Some(0);
        let spent = |kind| match kind {
            Kind::Crash => crashed,
            Kind::CrashWithGhost(_) => crashed || late,
            Kind::TimeOut(_) => late,
            _ => false,
        };
        let looks = |part: &HostPart| self.ground.eager && part.looks.is_some();
        let lookers: u8 = self.hosts_of(parts).enumerate().map(|(host, part)| u8::from(looks(part)) << host).sum();
        let known = (state.stretches > 1).then(|| self.packed(parts));
        for (me, part) in self.hosts_of(parts).enumerate() {
            for offer in part.offers.iter().filter(|offer| !spent(offer.kind)) {
                let mut step = || self.stepped(parts, part.me, offer.kind, offer.looks, room);
                let stepped = if offer.looks == Looks::default() { *offer.stepped.get_or_init(step) } else { step() };
                let overtaken = if offer.lands_leader { lookers & !(1 << me) } else { 0 };
                for sampled_before in subsets(overtaken) {
                    let step = |stretch| Move { host: me as u8, kind: offer.kind, stretch, sampled_before };
                    let after = self.after(*parts, step(0), &stepped, room);
                    let sets = self.packed(&after);
                    each(step(0), Some((after, &sets)), room);
                    // The width of a gap only matters if the step adds a number.
                    if known.as_ref().is_some_and(|known| sets.has_new_numbers(known)) {
                        (1..state.stretches).for_each(|stretch| each(step(stretch), None, room));
                    }
                }
            }
        }
    }

    /// Returns the parts of a state after a step. `action` must not stretch gaps.
    fn after(&self, mut parts: [u32; PARTS], action: Move, stepped: &Stepped, room: &mut Scratch) -> [u32; PARTS] {
        for other in (0..self.here()).filter(|other| action.sampled_before >> other & 1 == 1) {
            let part = self.hosts.get(parts[other]);
            let kind = Kind::Sample(part.looks.expect("it was found looking"));
            parts[other] = self.stepped(&parts, other as u8, kind, self.looks(&part.host, kind), room).host;
        }
        if stepped.panicked {
            let what = self.panics.get(stepped.host).clone();
            self.break_off(&mut parts, Broken { property: None, what });
            return parts;
        }
        parts[usize::from(action.host)] = stepped.host;
        let mut fell_back = false;
        if stepped.place != NOWHERE {
            let place = usize::from(stepped.place);
            let [before, after] = [parts[place], stepped.sector].map(|part| self.sectors.get(part));
            fell_back = self.ground.blocks_grow && before.sets.falls_back_to(&after.sets);
            parts[place] = match (&before.sector, &after.sector) {
                (Sector::HostBlock(HostBlock { mbal, lver, .. }), Sector::Other(damaged)) => {
                    let was = HostBlock { mbal: *mbal, lver: *lver, ..HostBlock::default() };
                    self.sector_part_since(after.position, Sector::Other(damaged.clone()), was)
                }
                (Sector::Other(_), Sector::Other(_)) => parts[place],
                _ => stepped.sector,
            };
        }
        self.judge(&mut parts, stepped, action);
        if fell_back {
            let what = "a block of a higher version was overwritten, which was taken for impossible".to_owned();
            self.break_off(&mut parts, Broken { property: None, what });
        }
        parts
    }

    fn break_off(&self, parts: &mut [u32; PARTS], broken: Broken) {
        let mut monitor = self.referees.get(parts[REFEREE]).monitor.clone();
        monitor.broken = Some(broken);
        parts[REFEREE] = self.referee_part(monitor);
    }

    /// Returns the state after a move.
    fn next_in(&self, state: &Row, action: Move, room: &mut Scratch) -> Row {
        let mut parts = state.parts;
        if action.stretch != 0 {
            let stretching = self.sets(&parts).stretching(&self.ground, action.stretch);
            self.rename(&mut parts, self.renamings.id(stretching), room);
        }
        let looks = self.looks(&self.hosts.get(parts[usize::from(action.host)]).host, action.kind);
        let stepped = self.stepped(&parts, action.host, action.kind, looks, room);
        let parts = self.after(parts, action, &stepped, room);
        self.row_of(parts, &self.packed(&parts), state, room)
    }

    fn broken(&self, row: &Row) -> Option<&Broken> {
        self.referees.get(row.parts[REFEREE]).monitor.broken.as_ref()
    }
}

/// Whether the engine never overwrites a block with one of a lower version. For that, it must read the area only after
/// its own writes have ended, trust blocks that are ahead of the leader, and retract a vote without removing it.
fn grows(profile: &lease_core::profile::Profile) -> bool {
    profile.regressed_leader == RegressedLeader::Overruled
        && profile.outstanding_write == OutstandingWrite::Awaited
        && profile.retract == Retract::VoteReleased
        && !profile.is_mutated()
}

/// All subsets of a set of bits, the empty one first.
fn subsets(set: u8) -> impl Iterator<Item = u8> {
    (0..=set).filter(move |subset| subset & !set == 0)
}

/// The content of a block after a torn write. It is neither the old nor the new content, and its checksum is wrong.
/// Engines can only see that it is damaged.
fn torn() -> Sector {
    let mut bytes = HostBlock { flags: HostBlock::RELEASED, ..HostBlock::default() }.sector().to_vec();
    bytes[0] ^= 0xff;
    Sector::Other(Arc::from(bytes))
}

impl Space for Ballots {
    type State = Row;
    type Action = Move;
    type Room = Scratch;

    fn initial(&self) -> Vec<Row> {
        let mut parts = [NOBODY; PARTS];
        for me in 0..self.here() {
            let mut host = self.ground.host(me as u8, Generation(1), self.plan.acquires);
            self.ground.settle(&mut host, &mut Effects::default());
            parts[me] = self.host_part(me as u8, host);
            let position = Position::Block(me as u8);
            parts[Ballots::place(position)] = self.sector_part(position, Sector::Zero);
        }
        let leader = Leader { lver: Lver(1), ..self.ground.fresh_leader() };
        parts[LEADER] = self.sector_part(Position::Leader, Sector::Leader(leader));
        parts[REFEREE] = self.referee_part(Monitor {
            chosen: Vec::new(),
            granted: Lver(0),
            crashes: self.plan.crashes,
            late_writes: self.plan.late_writes,
            broken: None,
        });
        vec![self.row(parts)]
    }

    fn actions(&self, state: &Row, actions: &mut Vec<Move>) {
        self.each_step(state, &mut Scratch::nothing(), &mut |action, _, _| actions.push(action));
    }

    fn next(&self, state: &Row, action: Move) -> Option<Row> {
        Some(self.next_in(state, action, &mut Scratch::nothing()))
    }

    fn room(&self) -> Scratch {
        Scratch {
            steps: LocalCache::with_bits(11),
            versions: LocalCache::with_bits(10),
            ballots: LocalCache::with_bits(10),
            combined: LocalCache::with_bits(10),
            renamed: LocalCache::with_bits(13),
        }
    }

    fn each_next(&self, state: &Row, room: &mut Scratch, each: &mut impl FnMut(Move, Option<Row>)) {
        self.each_step(state, room, &mut |action, after, room| {
            let next = match after {
                Some((parts, sets)) => self.row_of(parts, sets, state, room),
                None => self.next_in(state, action, room),
            };
            each(action, Some(next));
        });
    }

    fn fingerprint(&self, state: &Row) -> u64 {
        state.fingerprint()
    }

    fn finding(&self, state: &Row) -> Option<Finding> {
        self.broken(state).map(|broken| match broken.property {
            Some(property) => Finding::Violated(property),
            None => Finding::Panicked,
        })
    }

    fn owners(&self, state: &Row) -> u8 {
        let holds = |(me, part): (usize, &HostPart)| u8::from(part.holds) << me;
        self.hosts_of(&state.parts).enumerate().map(holds).sum()
    }

    fn watched(&self) -> &'static [Property] {
        &[Property::Exclusion, Property::Agreement, Property::Durable]
    }

    fn bytes(&self) -> u64 {
        // The approximate size of a host, including the heap memory of its engine.
        let host = (size_of::<HostPart>() + size_of::<BallotHost>() + HEAP) as u64;
        self.hosts.len() as u64 * host
            + (self.sectors.len() * size_of::<SectorPart>()) as u64
            + (self.renamings.len() * size_of::<Renaming>()) as u64
            + self.steps.bytes()
            + self.versions.bytes()
            + self.ballots.bytes()
            + self.combined.bytes()
            + self.verdicts.bytes()
            + self.renamed.bytes()
    }

    fn is_crash(&self, action: Move) -> bool {
        matches!(action.kind, Kind::Crash | Kind::CrashWithGhost(_))
    }

    fn describe_state(&self, state: &Row) -> String {
        self.describe_row(state)
    }

    fn describe_action(&self, state: &Row, action: Move) -> String {
        self.told_move(state, action)
    }

    fn describe_finding(&self, state: &Row) -> String {
        self.broken(state).map_or_else(String::new, |broken| broken.what.clone())
    }

    fn follow(&self, start: &Row, path: &[Move], world: &mut World, sink: &mut dyn Sink) -> Result<(), FollowError> {
        self.walk(start, path, world, sink)
    }

    fn reached(&self) -> Vec<(&'static str, bool)> {
        let reached = self.reached.load(Ordering::Relaxed);
        monitor::MARKS.iter().enumerate().map(|(index, name)| (*name, reached >> index & 1 == 1)).collect()
    }
}
