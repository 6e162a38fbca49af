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
//! | `host`, `join` | one host: engine, client, I/O in flight; how it has joined |
//! | `step` | the steps of one host |
//! | `io_faults` | the steps for each fault of the disk |
//! | `caw` | swaps, and reads in pieces |
//! | `turns`, `walker` | the bound on interruptions, and the choices of a random walk |
//! | `sharing`, `second_sharer` | shared holds and conversions |
//! | `canon`, `leaders`, `erasures` | which states count as the same, and the test of that |
//! | `sets`, `brief`, `renaming` | the numbers in a state, and how they are replaced |
//! | `parts`, `row` | the parts of a state, and the state as a row of their ids |
//! | `monitor`, `residue` | the invariants |
//! | `describe`, `follow` | paths in words, and in the simulator's world |
//! | `proof` | the thread-modular proof, which shares `host` with these spaces |
//!
//! A state is a *row* of ids of *parts*: the hosts, the leader, the blocks, and the *monitor* (or referee), which
//! remembers what the invariants need. A *place* is an index in the row. A *late* write has timed out or lost its host,
//! and may still land. After each step, versions and ballot numbers are *renamed* to small, canonical ones. A gap of 2
//! between two such numbers means "2 or more", so some steps are also taken with a gap of 3.

mod brief;
mod canon;
mod caw;
mod describe;
mod erasures;
mod follow;
mod host;
mod io_faults;
mod join;
mod leaders;
mod monitor;
mod parts;
#[doc(hidden)]
pub mod proof;
mod renaming;
mod residue;
mod row;
mod second_sharer;
mod sets;
mod sharing;
mod situations;
mod sizes;
mod step;
#[cfg(test)]
mod tests;
mod turns;
#[cfg(feature = "explorer")]
pub(super) mod walker;

pub use self::row::Row;

use self::brief::{Brief, VersionsKey};
use self::canon::Shape;
use self::host::{BallotHost, Client, Effects, FlightOp, Position, ResourceContext, Target};
use self::monitor::{Broken, Monitor};
use self::parts::{HostPart, Looks, Offer, Prepared, RefereePart, Scratch, SectorPart, StepKey, Stepped, Versions};
use self::renaming::Renaming;
use self::row::Draft;
use self::sets::Sets;
use self::situations::Leases;
use self::sizes::HOSTS;
use self::turns::Turn;
use super::faults::{Happened, PlannedFault};
use super::intern::{ById, Interner, Memo};
use super::plan::{BallotOptions, BallotPlan, BrokenDisk};
use super::{Bound, Finding, FollowError, Space, StuckReason};
use crate::checker::allowance::{Allowance, Need};
use crate::event::Sink;
use crate::history::Property;
use crate::setup::{ResourceIx, Setup};
use crate::world::World;
use lease_core::api::Mode;
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Generation, Lver};
use lease_core::profile::{OutstandingWrite, OwnVote, Profile, RegressedLeader, Retract};
use sim_disk::{IoFault, IoFaults};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

/// The number of parts of a state: the hosts, the leader, the blocks, the monitor.
const PARTS: usize = 2 * HOSTS + 2;
/// The place of the leader in a row. The hosts come before it.
const LEADER: usize = HOSTS;
/// The place of the first host's block.
const BLOCKS: usize = HOSTS + 1;
/// The place of the monitor.
const REFEREE: usize = PARTS - 1;
/// The approximate heap memory of an engine, in bytes: an acquire, its leader, I/O in flight.
const HEAP: usize = 768;
/// The id in the places of a host that does not exist, and of its block.
const NO_PART: u32 = u32::MAX;
/// The id of effects that need no checks.
const NO_EFFECTS: u16 = 0;
/// Means that a step has written no sector.
const NOWHERE: u8 = u8::MAX;

/// An action of this space: a step of one host, and the variant of the state in which it is taken.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Move {
    /// The index of the host that takes the step.
    host: u8,
    kind: Kind,
    /// Which gaps to stretch before the step. 0: none.
    stretch: u8,
    /// The other hosts that sample a record just before this write overwrites it, one bit each. The time of a sample
    /// only matters when the record changes, so the search postpones the samples until then.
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
    /// The host's late write lands.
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
    /// A read in pieces samples the record in this place of the row.
    Piece(u8),
    /// An I/O ends with an error, and has no further effect.
    Fails(u8),
    /// A write or a swap takes effect, but ends with an error.
    LandsAndFails(u8),
    /// The write or swap for which this task waits takes effect, but times out.
    LandsAndTimesOut(u8),
    /// The client asks to share the resource.
    AskShared,
    /// The client converts its hold to the other mode.
    Convert,
    /// The daemon stops until the host boots again, and the client goes on.
    FallSilent,
    /// The read for which this task waits times out, and ends.
    ReadTimesOut(u8),
    /// An I/O ends short, without an effect.
    Short(u8),
    /// A write fails when only the part after its record has landed.
    TornTail(u8),
    /// A write fails when only the part with its record has landed.
    TornHead(u8),
    /// A write fails, and stays in flight.
    Strays(u8),
    /// A write lands and succeeds, and a copy stays in flight.
    LeavesCopy(u8),
}

impl Kind {
    /// Whether the step counts against the plan's crashes.
    fn is_crash(self) -> bool {
        matches!(self, Kind::Crash | Kind::CrashWithGhost(_) | Kind::FallSilent)
    }

    /// Whether the step counts against the plan's late writes.
    fn is_late(self) -> bool {
        matches!(
            self,
            Kind::TimeOut(_)
                | Kind::LandsAndTimesOut(_)
                | Kind::CrashWithGhost(_)
                | Kind::TornTail(_)
                | Kind::TornHead(_)
                | Kind::Strays(_)
                | Kind::LeavesCopy(_)
        )
    }

    /// Whether the step counts against the plan's errors.
    fn is_error(self) -> bool {
        matches!(self, Kind::Fails(_) | Kind::LandsAndFails(_) | Kind::ReadTimesOut(_) | Kind::Short(_))
    }

    fn uses_up_fault(self) -> bool {
        self.is_crash() || self.is_late() || self.is_error()
    }

    /// Whether the disk or an administrator takes the step, and not the host.
    fn is_of_disk(self) -> bool {
        matches!(self, Kind::LateLands | Kind::LateTorn | Kind::LateFails | Kind::Erase | Kind::Initialise)
    }
}

/// A state space without time.
pub struct Ballots {
    context: ResourceContext,
    plan: BallotPlan,
    io_faults: IoFaults,
    allowance: Option<Allowance>,
    /// Whether a followed path has each request just before its first read, which then takes no longer than others.
    /// Worlds that have only a plan keep the traces that they have always had.
    asks_late: bool,
    /// See [`BallotOptions::interruptions`].
    interruptions: Option<u8>,
    /// Whether that bound has excluded a step.
    has_reached_bound: AtomicBool,
    /// The only property that counts. `None`: all do.
    only: Option<Property>,
    hosts: Interner<HostPart>,
    sectors: Interner<SectorPart>,
    /// The states of the monitor.
    referees: Interner<RefereePart>,
    /// What steps have chosen and granted.
    effects: Interner<Effects>,
    renamings: Interner<Renaming>,
    /// The briefs (packed hashes and numbers) of hosts, of sectors and of monitors, by their ids.
    briefs: [ById<Brief>; 3],
    /// The result of each step, by the host and what the step reads.
    steps: Memo<StepKey, Stepped>,
    /// For the versions, leaders and generations of a row: whether they are canonical, and how to rename them.
    versions: Memo<VersionsKey, Versions>,
    /// The complete renamings, by the id of a renaming of versions and the shape of the ballot numbers.
    combined: Memo<(u32, Shape), Prepared>,
    /// The renamings that stretch gaps.
    stretchings: Memo<(VersionsKey, Shape, u8), Prepared>,
    /// The id of the monitor after a step, by the monitor before it, the step's effects, the faults that it uses up,
    /// and what else the checks read.
    verdicts: Memo<(u32, u32, Kind, u32), u32>,
    /// The ids of renamed parts, by a hash of the part and of what the renaming does to it.
    renamed: Memo<u64, u32>,
    /// The results of steps, by a hash of the host, the effects and the written sector as they are before
    /// `ResourceContext::settle` completes the step.
    settled: Memo<u64, Stepped>,
    /// The messages of the engine's panics.
    panics: Interner<String>,
    /// The situations of `situations::SITUATIONS` that any step has reached, one bit each.
    reached: AtomicU32,
    happened: Happened,
}

impl Ballots {
    /// Creates the space for the only resource of a setup, with all its hosts.
    ///
    /// # Errors
    ///
    /// If the setup does not have exactly one resource, or not two or three hosts. Also if a host is not in the
    /// lockspace of the resource, or the plan does not fit the kind of lease.
    pub fn new(setup: Arc<Setup>, plan: BallotPlan) -> Result<Ballots, String> {
        Ballots::with_options(setup, plan, BallotOptions::default())
    }

    /// Like [`Ballots::new`], and with the same errors.
    #[doc(hidden)]
    pub fn with_options(setup: Arc<Setup>, plan: BallotPlan, options: BallotOptions) -> Result<Ballots, String> {
        if setup.resources.len() != 1 {
            return Err(format!("a ballot world has one resource, found {}", setup.resources.len()));
        }
        if !(2..=HOSTS).contains(&setup.hosts.len()) {
            return Err(format!("a ballot world has 2 or {HOSTS} hosts, found {}", setup.hosts.len()));
        }
        let lockspace = setup.resources[0].lockspace;
        let ids = host::host_ids(&setup);
        let ids = ids.ok_or("every host of a ballot world takes part in the lockspace of its resource")?;
        let format = setup.lockspaces[usize::from(lockspace.0)].format;
        plan.check_leases(format, setup.hosts.iter().any(|host| host.config.parameters.is_watched()))
            .map_err(|(expected, found)| format!("expected {expected}, found {found}"))?;
        let any_profile = |is_so: &dyn Fn(&Profile) -> bool| setup.hosts.iter().any(|host| is_so(&host.config.profile));
        let has_marks = format.is_caw() || plan.shared || plan.conversions;
        // Several behaviours of sharers write zeros or an older block. Only `hardened` is known to have none of them.
        let marks_erase_votes = has_marks && !format.is_caw() && any_profile(&|profile| *profile != Profile::HARDENED);
        let io_faults = options.io_faults.unwrap_or_else(|| plan.io_faults(format));
        let reads_fail = plan.errors != Some(0) && !format.is_caw();
        let writes_fail = plan.late_writes != Some(0) || reads_fail;
        let has_strays =
            [IoFault::AfterError, IoFault::Twice, IoFault::LateGhost].iter().any(|it| io_faults.contains(*it));
        let keeps_blocks = plan.broken.is_none() && !has_strays;
        let reads_in_pieces =
            io_faults.contains(IoFault::SplitRead) && options.allowance.is_none_or(|it| it.allows(Need::SplitRead));
        // A ballot then begins above the numbers in its pieces, and not above those on disk.
        let sees_old_ballots = reads_in_pieces && !format.is_caw();
        // Derives from plan and profiles what can happen. That decides how much a canonical state may forget.
        let context = ResourceContext {
            resource: ResourceIx(0),
            ids,
            format,
            eager: plan.reductions.partial_order,
            stride: setup.resources[0].geometry.max_hosts(),
            has_marks,
            reads_in_pieces,
            checks_residue: plan.residue,
            has_one_worker: true,
            erases: true,
            client: host::CLIENT,
            may_zero: !keeps_blocks
                || sees_old_ballots
                || marks_erase_votes
                || any_profile(&|profile| profile.retract == Retract::Zeroed),
            absolute: plan.broken == Some(BrokenDisk::Initialised),
            writes_fail,
            // Only a late write is torn.
            reads_fail: reads_fail || plan.torn_blocks && writes_fail,
            blocks_grow: keeps_blocks
                && !sees_old_ballots
                && !format.is_caw()
                && !marks_erase_votes
                && plan.reductions.completion
                && plan.reductions.memory
                && !any_profile(&|profile| !blocks_only_grow(profile)),
            keeps_released: keeps_blocks
                && !any_profile(&|profile| !blocks_only_grow(profile) || profile.own_vote != OwnVote::Kept),
            flags_outlive: any_profile(&|profile| profile.regressed_leader == RegressedLeader::Believed),
            setup,
        };
        // Empty effects are interned first, so that they get the id `NO_EFFECTS`.
        let effects = Interner::new();
        assert_eq!(effects.id(Effects::default()), u32::from(NO_EFFECTS), "they come first");
        Ok(Ballots {
            context,
            plan,
            io_faults,
            allowance: options.allowance,
            asks_late: options.io_faults.is_some(),
            interruptions: options.interruptions,
            has_reached_bound: AtomicBool::new(false),
            only: None,
            hosts: Interner::new(),
            sectors: Interner::new(),
            referees: Interner::new(),
            effects,
            renamings: Interner::new(),
            briefs: std::array::from_fn(|_| ById::new()),
            steps: Memo::new(),
            versions: Memo::new(),
            stretchings: Memo::new(),
            combined: Memo::new(),
            verdicts: Memo::new(),
            renamed: Memo::new(),
            settled: Memo::new(),
            panics: Interner::new(),
            reached: AtomicU32::new(0),
            happened: Happened::default(),
        })
    }

    /// Lets the search go on past the violations of other properties than this one. `None`: all count.
    #[doc(hidden)]
    #[must_use]
    pub fn watching(self, only: Option<Property>) -> Ballots {
        Ballots { only, ..self }
    }

    /// Describes how many values are interned and how many transitions are computed, for measurements.
    pub fn sizes(&self) -> String {
        format!(
            "{} host states, {} sectors, {} referees, {} host steps, {} renamings of parts, {} sets of versions, {} with ballots, {} renamings",
            self.hosts.len(),
            self.sectors.len(),
            self.referees.len(),
            self.steps.len(),
            self.renamed.len(),
            self.versions.len(),
            self.combined.len(),
            self.renamings.len(),
        )
    }

    /// Returns the id of this state of the host with index `me`. Stores the state if it is new.
    fn intern_host(&self, me: u8, host: BallotHost) -> u32 {
        self.intern_host_after(me, host, None)
    }

    /// Returns the id of this state of the host with index `me`. A new state shares memory with the state `before`,
    /// from which it was made. `None`: there is no such state.
    fn intern_host_after(&self, me: u8, host: BallotHost, before: Option<&BallotHost>) -> u32 {
        self.hosts.id_of_derived(
            (me, host),
            |part, (me, host)| part.me == *me && *part.host == *host,
            |(me, host)| self.derive_host(me, host, before),
        )
    }

    /// Computes what a search needs to know about a new state of a host: its possible steps, its numbers and some
    /// flags. Shares memory with the state `before`.
    fn derive_host(&self, me: u8, mut host: BallotHost, before: Option<&BallotHost>) -> HostPart {
        if let Some(before) = before {
            host.share_with(before);
        }
        host.flights.shrink_to_fit();
        host.wakes.shrink_to_fit();
        let offer = |kind| Offer { kind, looks: self.looks(&host, kind), stepped: OnceLock::new() };
        let offers = self.possible_steps(&host, me).into_iter().map(offer).collect();
        let late = host.late_write().is_some();
        let uses = host.client.uses();
        // Packs the generation and whether the host is up. Generations in a state are below 2^7, so this has 8 bits.
        let life = (host.generation.0 as u32) << 1 | u32::from(host.engine.is_some());
        // The read of the area that has not sampled the leader yet, if there is one.
        let unsampled = |op: &FlightOp| matches!(op, FlightOp::Read(Target::Area, sampled) if sampled.is_empty());
        let looks = host.flights.iter().position(|flight| unsampled(&flight.op)).map(|index| index as u8);
        let unsampled = match self.context.eager {
            true => u8::from(looks.is_some()) << LEADER | self.unsampled_places(&host, me),
            false => 0,
        };
        let sets = Sets::of_host(&host, &self.context, me);
        HostPart { me, host: Box::new(host), sets, offers, looks, unsampled, late, uses, life }
    }

    /// Returns the id of a sector with this content. It remembers no earlier block, which only a damaged block needs.
    fn intern_sector(&self, position: Position, sector: Sector) -> u32 {
        self.intern_sector_after(position, sector, HostBlock::default())
    }

    /// Returns the id of a sector. For a damaged block, `was` has the version and ballot number of the block that it
    /// replaced.
    fn intern_sector_after(&self, position: Position, sector: Sector, was: HostBlock) -> u32 {
        self.sectors.id_of_derived(
            (position, sector, was),
            |part, (position, sector, was)| (&part.position, &part.sector, &part.was) == (position, sector, was),
            |(position, sector, was)| {
                let sets = Sets::of_sector(&sector, was, position, &self.context);
                SectorPart { position, bytes: sector.encode(), sector, was, sets }
            },
        )
    }

    /// Returns the id of this state of the monitor. Stores the state if it is new.
    fn intern_monitor(&self, monitor: Monitor) -> u32 {
        self.referees.id_of_derived(
            monitor,
            |part, monitor| part.monitor == *monitor,
            |monitor| {
                let sets = Sets::of_monitor(&monitor, &self.context);
                RefereePart { monitor, sets }
            },
        )
    }

    fn host_count(&self) -> usize {
        self.context.ids.len()
    }

    fn hosts_of(&self, row: &[u32; PARTS]) -> impl Iterator<Item = &HostPart> {
        row[..self.host_count()].iter().map(|id| self.hosts.get(*id))
    }

    /// Converts the index of a sector among the parts of a state to its position on disk.
    fn position(place: usize) -> Position {
        if place == LEADER { Position::Leader } else { Position::Block((place - BLOCKS) as u8) }
    }

    /// Converts the position of a sector on disk to its index among the parts of a state.
    fn place(position: Position) -> usize {
        match position {
            Position::Leader => LEADER,
            Position::Block(host) => BLOCKS + usize::from(host),
        }
    }

    /// Calls `each` with every possible move, and with the parts to which it leads before numbers are renamed. A move
    /// is a step of a host, together with the hosts that sample a record before it and the gaps that are stretched
    /// for it. A state with a violation or a panic has no moves. `draft` has the looked-up parts of `state`.
    fn each_step(
        &self,
        state: &Row,
        draft: &Draft<'_>,
        scratch: &mut Scratch,
        each: &mut impl FnMut(Move, &[u32; PARTS], &mut Scratch),
    ) {
        let parts = &state.parts;
        let monitor = &self.referees.get(parts[REFEREE]).monitor;
        if monitor.broken.is_some() {
            return;
        }
        // An array avoids an allocation. The first host only fills the places of hosts that do not exist.
        let mut hosts = [self.hosts.get(parts[0]); HOSTS];
        (1..self.host_count()).for_each(|host| hosts[host] = self.hosts.get(parts[host]));
        let hosts = &hosts[..self.host_count()];
        // At most one late write is in flight at a time.
        let no_more_late_writes = monitor.late_writes == Some(0) || hosts.iter().any(|part| part.late);
        let no_more_crashes = monitor.crashes == Some(0);
        let lacks = |need| self.allowance.is_some_and(|allowance| !allowance.allows(need));
        let exceeds_budget = |kind: Kind| {
            no_more_crashes && kind.is_crash()
                || kind == Kind::Rejoin && lacks(Need::Reboot)
                || no_more_late_writes && kind.is_late()
                || kind.is_error() && monitor.errors == Some(0)
        };
        // The hosts with a read that may still sample this place on its own, one bit each.
        let pending_readers = |place: u8| hosts.iter().map(|part| (part.unsampled >> place & 1) << part.me).sum::<u8>();
        let reads_at_once = lacks(Need::SplitRead);
        // `None`: the state has no gap that could be stretched.
        let brief = (state.stretches > 1).then(|| draft.brief());
        for (me, part) in hosts.iter().enumerate() {
            for offer in part
                .offers
                .iter()
                .filter(|offer| !exceeds_budget(offer.kind) && self.has_turn(state.turn, part.me, offer.kind))
            {
                let mut result = || self.step_result(parts, part.me, offer.kind, offer.looks, scratch);
                // A step that reads nothing has only one result, which the offer keeps.
                let stepped =
                    if offer.looks == Looks::default() { *offer.stepped.get_or_init(result) } else { result() };
                // Each other pending read may sample the old record before this step overwrites it.
                let may_sample_first = if stepped.place == NOWHERE || reads_at_once {
                    0
                } else {
                    pending_readers(stepped.place) & !(1 << me)
                };
                for sampled_before in subsets(may_sample_first) {
                    let action = |stretch| Move { host: me as u8, kind: offer.kind, stretch, sampled_before };
                    let after = self.parts_after(*parts, action(0), &stepped, scratch);
                    each(action(0), &after, scratch);
                    // The width of a gap only matters if the step adds a number.
                    if let Some(brief) = brief.as_ref().filter(|brief| self.adds_numbers(parts, brief, &after)) {
                        for stretch in 1..state.stretches {
                            let stretched = self.stretched(draft, brief, stretch, scratch);
                            let after = self.parts_after_move(stretched, action(stretch), scratch);
                            each(action(stretch), &after, scratch);
                        }
                    }
                }
            }
        }
    }

    /// Returns the parts of a state after a step whose result is known, with the monitor's verdict. Numbers are not
    /// renamed yet. First lets the hosts in `action.sampled_before` sample the old record. A panic of the engine is
    /// recorded as a failure, and so is a block whose version decreases, if the space relies on growing versions
    /// (`blocks_grow`).
    fn parts_after(
        &self,
        mut parts: [u32; PARTS],
        action: Move,
        stepped: &Stepped,
        scratch: &mut Scratch,
    ) -> [u32; PARTS] {
        for other in (0..self.host_count()).filter(|other| action.sampled_before >> other & 1 == 1) {
            let part = self.hosts.get(parts[other]);
            let kind = part.looks.map_or(Kind::Piece(stepped.place), Kind::Sample);
            parts[other] = self.step_result(&parts, other as u8, kind, self.looks(&part.host, kind), scratch).host;
        }
        if stepped.panicked {
            // After a panic, `stepped.host` is the id of the message.
            let what = self.panics.get(stepped.host).clone();
            self.mark_broken(&mut parts, Broken { property: None, what });
            return parts;
        }
        let before_step = parts;
        parts[usize::from(action.host)] = stepped.host;
        let (mut fell_back, mut lost_release) = (false, false);
        if stepped.place != NOWHERE {
            let place = usize::from(stepped.place);
            let (before, after) = (|| self.sectors.get(parts[place]), self.sectors.get(stepped.sector));
            fell_back = self.context.blocks_grow && before().sets.falls_back_to(&after.sets);
            lost_release = self.context.keeps_released && loses_release(&before().sector, &after.sector);
            parts[place] = match &after.sector {
                // A torn block remembers the numbers of the last intact one, because its host continues from these.
                Sector::Other(_) => match before().sector {
                    Sector::HostBlock(HostBlock { mbal, lver, .. }) => {
                        let was = HostBlock { mbal, lver, ..HostBlock::default() };
                        self.intern_sector_after(after.position, after.sector.clone(), was)
                    }
                    Sector::Other(_) => parts[place],
                    _ => stepped.sector,
                },
                _ => stepped.sector,
            };
        }
        self.update_monitor(&mut parts, stepped, action, scratch);
        if self.context.has_marks {
            self.check_claims(&mut parts, action.host.into());
        }
        if self.plan.residue {
            self.check_residue(&before_step, &mut parts, action, stepped);
        }
        if lost_release && super::counts(self.only, Property::Agreement) {
            let what = format!("{} has taken RELEASED back within one version", self.label(action.host.into()));
            self.mark_broken(&mut parts, Broken { property: Some(Property::Agreement), what });
        }
        if fell_back {
            let what = "a block of a higher version was overwritten, which was taken for impossible".to_owned();
            self.mark_broken(&mut parts, Broken { property: None, what });
        }
        parts
    }

    /// Records a failure in the monitor of a row, which then has no further steps.
    fn mark_broken(&self, parts: &mut [u32; PARTS], broken: Broken) {
        let mut monitor = self.referees.get(parts[REFEREE]).monitor.clone();
        monitor.broken = Some(broken);
        parts[REFEREE] = self.intern_monitor(monitor);
    }

    /// Returns the parts after a move, before numbers are renamed. The gaps in `parts` must be stretched already.
    fn parts_after_move(&self, parts: [u32; PARTS], action: Move, scratch: &mut Scratch) -> [u32; PARTS] {
        let looks = self.looks(&self.hosts.get(parts[usize::from(action.host)]).host, action.kind);
        let stepped = self.step_result(&parts, action.host, action.kind, looks, scratch);
        self.parts_after(parts, action, &stepped, scratch)
    }

    /// Returns the violation or panic of a state, if it has one.
    fn broken(&self, row: &Row) -> Option<&Broken> {
        self.referees.get(row.parts[REFEREE]).monitor.broken.as_ref()
    }
}

/// Whether the engine never overwrites a block with one of a lower version. For that, it must read the area only after
/// its own writes have ended, trust blocks that are ahead of the leader, and retract a vote without removing it.
fn blocks_only_grow(profile: &Profile) -> bool {
    profile.regressed_leader == RegressedLeader::Overruled
        && profile.outstanding_write == OutstandingWrite::Awaited
        && profile.retract == Retract::VoteReleased
        && !profile.is_mutated()
}

/// Whether a block with a vote and RELEASED is replaced by one of the same version that does not. Others may have begun the next
/// version because of that flag. The harm needs three hosts and a read of the blocks in pieces, which few spaces have.
fn loses_release(before: &Sector, after: &Sector) -> bool {
    let (Sector::HostBlock(before), Sector::HostBlock(after)) = (before, after) else { return false };
    before.lver == after.lver && before.bal.0 != 0 && before.released() && !after.released()
}

/// Returns all subsets of a set of bits, the empty one first.
fn subsets(set: u8) -> impl Iterator<Item = u8> {
    (0..=set).filter(move |subset| subset & !set == 0)
}

impl Space for Ballots {
    type State = Row;
    type Action = Move;
    type Room = Scratch;

    /// Returns the only initial state: all hosts have joined, the leader is free in version 1, and no block was
    /// written.
    fn initial(&self) -> Vec<Row> {
        let mut parts = [NO_PART; PARTS];
        for me in 0..self.host_count() {
            let mut host = self.context.joined_host(me as u8, Generation(1), self.plan.acquires);
            self.context.settle(&mut host, &mut Effects::default());
            parts[me] = self.intern_host(me as u8, host);
            let position = Position::Block(me as u8);
            parts[Ballots::place(position)] = self.intern_sector(position, Sector::Zero);
        }
        let leader = Leader { lver: Lver(1), ..self.context.fresh_leader() };
        parts[LEADER] = self.intern_sector(Position::Leader, Sector::Leader(leader));
        parts[REFEREE] = self.intern_monitor(Monitor {
            chosen: Vec::new(),
            // No client has received a version yet.
            granted: Lver(0),
            crashes: self.plan.crashes,
            late_writes: self.plan.late_writes,
            errors: self.plan.errors,
            lone_asker: None,
            broken: None,
        });
        vec![self.row(parts)]
    }

    /// Appends the moves of a state. Computes each step for that, because the result decides whether gaps are
    /// stretched.
    fn actions(&self, state: &Row, actions: &mut Vec<Move>) {
        let draft = self.draft(&state.parts);
        self.each_step(state, &draft, &mut Scratch::nothing(), &mut |action, _, _| actions.push(action));
    }

    /// Stretches the gaps as the move demands, makes the move, and returns the canonical state.
    fn next(&self, state: &Row, action: Move) -> Option<Row> {
        let scratch = &mut Scratch::nothing();
        let draft = self.draft(&state.parts);
        let parts = match action.stretch {
            0 => state.parts,
            stretch => self.stretched(&draft, &draft.brief(), stretch, scratch),
        };
        let next = self.row_after(&draft, &self.parts_after_move(parts, action, scratch), scratch);
        Some(self.with_turn(next, state.turn, action))
    }

    fn room(&self) -> Scratch {
        Scratch::new()
    }

    /// Calls `each` with every move and its canonical state. Looks up the parts of `state` only once.
    fn each_next(&self, state: &Row, scratch: &mut Scratch, each: &mut impl FnMut(Move, Option<Row>)) {
        let draft = self.draft(&state.parts);
        self.each_step(state, &draft, scratch, &mut |action, after, scratch| {
            each(action, Some(self.with_turn(self.row_after(&draft, after, scratch), state.turn, action)));
        });
    }

    fn test_canonical_states(&self, states: u64) -> Result<(), String> {
        self.compare_with_twin(states)
    }

    fn fingerprint(&self, state: &Row) -> u64 {
        state.fingerprint()
    }

    /// Returns the failure that the monitor has recorded. A failure that names no property counts as a panic.
    fn finding(&self, state: &Row) -> Option<Finding> {
        self.broken(state).map(|broken| match broken.property {
            Some(property) => Finding::Violated(property),
            None => Finding::Panicked,
        })
    }

    /// Returns the hosts whose clients use the resource exclusively, one bit each.
    fn owners(&self, state: &Row) -> u8 {
        let holds = |(me, part): (usize, &HostPart)| u8::from(part.uses == Some(Mode::Exclusive)) << me;
        self.hosts_of(&state.parts).enumerate().map(holds).sum()
    }

    fn watched(&self) -> &'static [Property] {
        match self.plan.residue {
            true => &[Property::Exclusion, Property::Agreement, Property::Durable, Property::Residue],
            false => &[Property::Exclusion, Property::Agreement, Property::Durable],
        }
    }

    /// Estimates the memory of the interned parts and the remembered results.
    fn bytes(&self) -> u64 {
        // The approximate size of a host, including the heap memory of its engine.
        let host = (size_of::<HostPart>() + size_of::<BallotHost>() + size_of::<Brief>() + HEAP) as u64;
        self.hosts.len() as u64 * host
            + (self.sectors.len() * size_of::<SectorPart>()) as u64
            + (self.renamings.len() * size_of::<Renaming>()) as u64
            + self.steps.bytes()
            + self.versions.bytes()
            + self.stretchings.bytes()
            + self.combined.bytes()
            + self.verdicts.bytes()
            + self.renamed.bytes()
            + self.settled.bytes()
    }

    fn bounds(&self) -> Vec<Bound> {
        self.bound_of_turns().into_iter().collect()
    }

    fn is_crash(&self, action: Move) -> bool {
        action.kind.is_crash()
    }

    fn stuck_reason(&self, state: &Row) -> Option<StuckReason> {
        let is_answered = |client: Client| client == Client::Idle || client.is_holding();
        if self.hosts_of(&state.parts).all(|part| part.host.acquires == Some(0) && is_answered(part.host.client)) {
            return Some(StuckReason::RequestsUsedUp);
        }
        let mut blocks = state.parts[BLOCKS..][..self.host_count()].iter();
        blocks.any(|id| matches!(self.sectors.get(*id).sector, Sector::Other(_))).then_some(StuckReason::DamagedBlock)
    }

    fn describe_state(&self, state: &Row) -> String {
        self.describe_row(state)
    }

    fn describe_action(&self, state: &Row, action: Move) -> String {
        self.move_text(state, action)
    }

    fn describe_finding(&self, state: &Row) -> String {
        self.broken(state).map_or_else(String::new, |broken| broken.what.clone())
    }

    fn follow(&self, start: &Row, path: &[Move], world: &mut World, sink: &mut dyn Sink) -> Result<(), FollowError> {
        self.follow_path(start, path, world, sink)
    }

    fn has_happened(&self, fault: PlannedFault) -> bool {
        self.happened.has(fault)
    }

    /// Returns each situation of `situations::SITUATIONS` that this kind of lease has, and whether a step has reached it.
    fn reached(&self) -> Vec<(&'static str, bool)> {
        let reached = self.reached.load(Ordering::Relaxed);
        let own = if self.context.format.is_caw() { Leases::Caw } else { Leases::Classic };
        let applies =
            |leases| [own, Leases::Both].contains(&leases) || leases == Leases::Marked && self.context.has_marks;
        let situations = situations::SITUATIONS.iter().enumerate().filter(|(_, (_, leases))| applies(*leases));
        situations.map(|(index, (name, _))| (*name, reached >> index & 1 == 1)).collect()
    }
}
