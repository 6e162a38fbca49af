//! The outcome of each I/O: when it takes effect, when it is answered, and which faults happen to it.
//!
//! The outcome is decided when the I/O is issued, as a short list of steps with their times. The state of the host's
//! path to the disk may change that list. Behind a hung path, a step waits until the path works again. A failing path
//! replaces all remaining steps with its error.

use crate::case::Case;
use crate::context::{Actors, Context, Phase};
use crate::guided::tactic::Strike;
use crate::queue::Entry;
use crate::slow_periods;
use crate::steps::QueuedStep;
use lease_core::api::DiskId;
use lease_core::format::SectorKind;
use model::setup::{self, Host, HostSet};
use model::{Action, Illegal, Instant};
use scenario_file::faults::{Fault, PlannedFault, Trigger};
use scenario_file::random::Range;
use scenario_file::scenario::{Area, IoOutcome, extras_of};
use scenario_file::strays::ending_of_event;
use sim_disk::{Ending, IoId, Landing, PathState, Sampling, SnapshotId};
use std::sync::Arc;

const EIO: u16 = 5;

/// A time after which a host has aborted a compare-and-write, in microseconds: more than the longest io_timeout.
const AFTER_ABORT: u64 = 600_000_000;

/// Gives access to the [`Ios`] of a run.
pub(crate) trait HasIos: Actors {
    fn ios(&self) -> &Ios;
    fn ios_mut(&mut self) -> &mut Ios;
}

/// The I/Os of all daemons.
#[derive(Clone)]
pub(crate) struct Ios {
    /// The plans of the I/Os in flight, and unused ones.
    plans: Vec<IoPlan>,
    /// The unused places in `plans`.
    free: Vec<u32>,
    /// The index into `plans`, by disk and I/O.
    index: Vec<Vec<Option<u32>>>,
    /// The I/O faults that are switched on.
    pub(crate) faults: Vec<(Fault, PlannedFault)>,
    /// The rules that still wait for their I/O.
    pub(crate) rules: Vec<Rule>,
}

impl Ios {
    /// Creates the state for a run without I/Os, with the I/O faults that the case has switched on.
    pub(crate) fn new(case: &Case<'_>) -> Ios {
        let faults = case.planned(Trigger::Io).filter_map(|fault| Some((fault, case.faults.on.get(fault)?))).collect();
        Ios {
            plans: Vec::new(),
            free: Vec::new(),
            index: vec![Vec::new(); case.setup.disks.len()],
            faults,
            rules: Vec::new(),
        }
    }
}

/// An I/O and its planned steps.
#[derive(Clone, Debug)]
pub(crate) struct IoPlan {
    disk: DiskId,
    io: IoId,
    host: Host,
    write: bool,
    /// Whether the host or daemon that issued the I/O is gone.
    ghost: bool,
    /// The entry of the next step. `None`: this plan is unused.
    entry: Option<Entry>,
    /// The steps with their times. Only the first `count` are in use.
    steps: [(Instant, Step); 4],
    /// The index of the next step.
    next: u8,
    count: u8,
    /// The fault that counts as fired when the next step has taken effect.
    uncounted: Option<Fault>,
}

/// One step of an I/O.
#[derive(Clone, Copy, Debug)]
enum Step {
    /// A write, or a part of it, reaches the disk.
    Land(Landing),
    /// A read takes the content of its sectors, or of some of them.
    Sample(Sampling),
    /// The daemon gets the answer.
    End(Ending),
    /// A ghost ends without a further effect.
    Vanish,
}

/// A scripted outcome that waits for a matching I/O.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rule {
    pub(crate) host: u8,
    pub(crate) write: bool,
    pub(crate) area: Area,
    /// The outcome that the I/O gets.
    pub(crate) fate: IoOutcome,
    /// How many matching I/Os still pass before the rule applies.
    pub(crate) skip: u32,
    /// The index of its event in the script.
    pub(crate) event: u16,
}

/// A list of steps that is being built.
struct Steps {
    steps: [(Instant, Step); 4],
    /// How many of `steps` are in use.
    count: u8,
    /// The fault that they carry out.
    fault: Option<Fault>,
}

impl Steps {
    /// Returns an empty list. `Vanish` only fills the unused places.
    #[inline(always)]
    fn new() -> Steps {
        Steps { steps: [(Instant::START, Step::Vanish); 4], count: 0, fault: None }
    }

    #[inline(always)]
    fn then(mut self, at: Instant, step: Step) -> Steps {
        self.steps[usize::from(self.count)] = (at, step);
        self.count += 1;
        self
    }

    #[inline]
    fn as_slice(&self) -> &[(Instant, Step)] {
        &self.steps[..usize::from(self.count)]
    }
}

/// Decides the outcome of an I/O that was just issued, and schedules its steps. The first of these decides: a rule of
/// the script, the fault that fails all reads or all writes of the host, a random fault. Otherwise the I/O succeeds.
pub(crate) fn on_io_issued(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    disk: DiskId,
    io: IoId,
    write: bool,
    length: u64,
) {
    let sectors = length / u64::from(cx.world.disk(disk).sector_size());
    let steps = match scripted_outcome(cx, host, disk, io, write, sectors) {
        None if cx.now < cx.hosts[usize::from(host.0)].refused_until[usize::from(write)] => {
            let soon = draw_latency(cx);
            Some(Steps::new().then(cx.now.after_micros(soon), Step::End(Ending::Refused(EIO))))
        }
        None if cx.steering.is_some() => chosen_fault(cx, host, disk, io, write, sectors),
        None => random_fault(cx, host, disk, io, write, sectors),
        steps => steps,
    };
    // `false`: a new I/O is no ghost.
    match steps {
        Some(steps) => {
            plan_io(cx, host, disk, io, write, false, steps.as_slice());
            note_fault(cx, disk, io, &steps);
        }
        None => {
            let latency = slow_periods::latency(cx, host, disk);
            let answer = cx.dice.latency.within(latency);
            let steps = steps_within(cx, write, answer, answer);
            plan_io(cx, host, disk, io, write, false, steps.as_slice());
        }
    }
}

/// Counts the fault of an I/O that was just planned. A fault of the data counts only when they move, because a path, a
/// crash or `[limits]` may still prevent that.
fn note_fault(cx: &mut Context<'_, impl HasIos>, disk: DiskId, io: IoId, steps: &Steps) {
    use Fault::{GhostLands, Misdirect, Rot, SplitRead, StaleRead, Torn, TornInside};
    match steps.fault {
        Some(Torn | TornInside | Rot | Misdirect | StaleRead | SplitRead | GhostLands) => {
            let ios = cx.actors.ios_mut();
            let index = ios.index[usize::from(disk.0)][usize::from(io.0)].expect("the I/O has a plan");
            ios.plans[index as usize].uncounted = steps.fault;
        }
        Some(fault) => cx.fired.count(fault),
        None => {}
    }
}

/// Whether a step that was just carried out has moved the data as planned. A part must leave the rest to move.
fn has_moved_data(cx: &Context<'_, impl HasIos>, disk: DiskId, io: IoId, step: Step) -> bool {
    match step {
        Step::Land(Landing::Torn { .. } | Landing::TornTail { .. }) | Step::Sample(Sampling::Sectors { .. }) => {
            cx.world.disk(disk).io(io).is_ok_and(|io| !io.is_untouched() && !io.is_whole())
        }
        Step::Land(_) | Step::Sample(_) => true,
        Step::End(_) | Step::Vanish => false,
    }
}

/// Stores the steps of an I/O in a free plan, and schedules the first one. `ghost`: whether its host or daemon is gone.
fn plan_io(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    disk: DiskId,
    io: IoId,
    write: bool,
    ghost: bool,
    steps: &[(Instant, Step)],
) {
    let ios = cx.actors.ios_mut();
    let index = ios.free.pop().unwrap_or_else(|| {
        ios.plans.push(IoPlan {
            disk,
            io,
            host,
            write,
            ghost,
            entry: None,
            steps: Steps::new().steps,
            next: 0,
            count: 0,
            uncounted: None,
        });
        ios.plans.len() as u32 - 1
    });
    // A plan is large, so only the fields in use are written.
    let plan = &mut ios.plans[index as usize];
    (plan.disk, plan.io, plan.host, plan.write, plan.ghost) = (disk, io, host, write, ghost);
    (plan.next, plan.count, plan.uncounted) = (0, steps.len() as u8, None);
    plan.steps[..steps.len()].copy_from_slice(steps);
    // Note under which index the plan of this I/O can be found.
    let table = &mut cx.actors.ios_mut().index[usize::from(disk.0)];
    if table.len() <= usize::from(io.0) {
        table.resize(usize::from(io.0) + 1, None);
    }
    assert!(table[usize::from(io.0)].replace(index).is_none(), "an I/O in flight has a number of its own");
    let entry = cx.schedule_once(QueuedStep::Io(index), steps[0].0);
    cx.actors.ios_mut().plans[index as usize].entry = Some(entry);
}

/// Draws how long an I/O without a fault takes, in microseconds.
fn draw_latency(cx: &mut Context<'_, impl HasIos>) -> u64 {
    cx.dice.latency.within(cx.case.scenario.latency)
}

/// Returns the steps of an I/O that takes effect at a random time, at most `effect` from now, and is answered after
/// `answer`. Both in microseconds.
#[inline(always)]
fn steps_within(cx: &mut Context<'_, impl HasIos>, write: bool, effect: u64, answer: u64) -> Steps {
    let effect = cx.dice.latency.within(Range { low: 0, high: effect.min(answer) });
    steps_at(cx, write, effect, answer)
}

/// Returns the steps of an I/O that takes effect exactly `effect` from now, and is answered after `answer`. Both in
/// microseconds.
#[inline(always)]
fn steps_at(cx: &Context<'_, impl HasIos>, write: bool, effect: u64, answer: u64) -> Steps {
    let whole = if write { Step::Land(Landing::Whole) } else { Step::Sample(Sampling::Whole) };
    let (effect, answer) = (cx.now.after_micros(effect), cx.now.after_micros(answer));
    Steps::new().then(effect, whole).then(answer, Step::End(Ending::Done))
}

/// Returns the steps of an I/O with the fault that the run's tactic chooses for it, or else with a random one.
#[inline(never)]
fn chosen_fault(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    disk: DiskId,
    io: IoId,
    write: bool,
    sectors: u64,
) -> Option<Steps> {
    let occasions = &cx.run_sink.situation.as_ref()?.occasions;
    let occasion = occasions.iter().rfind(|occasion| occasion.io == Some((disk, io)))?;
    if let Some(Strike { fault, planned }) = cx.steering.as_mut()?.on_io(cx.case, occasion)
        && let Some(steps) = steps_of_fault(cx, fault, planned, host, (disk, io), write, sectors)
    {
        return Some(steps);
    }
    random_fault(cx, host, disk, io, write, sectors)
}

/// Draws for each enabled fault in turn whether it happens to this I/O. Returns the steps of the I/O with the
/// first one that does and can. `None`: no fault happens.
fn random_fault(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    disk: DiskId,
    io: IoId,
    write: bool,
    sectors: u64,
) -> Option<Steps> {
    for index in 0..cx.actors.ios().faults.len() {
        let (fault, planned) = cx.actors.ios().faults[index];
        if planned.hosts.contains(host)
            && cx.dice.fates.one_in(planned.rate)
            && let Some(steps) = steps_of_fault(cx, fault, planned, host, (disk, io), write, sectors)
        {
            return Some(steps);
        }
    }
    None
}

/// Draws the steps of an I/O that has this fault. `None`: the fault cannot happen to this I/O, for example because it
/// is a fault of writes and the I/O is a read.
#[inline(never)]
fn steps_of_fault(
    cx: &mut Context<'_, impl HasIos>,
    fault: Fault,
    planned: PlannedFault,
    host: Host,
    (disk, io): (DiskId, IoId),
    write: bool,
    sectors: u64,
) -> Option<Steps> {
    let sector = u64::from(cx.case.setup.disks[usize::from(disk.0)].sector_size);
    let lasts = cx.dice.fates.length(planned.lasts);
    let latency = draw_latency(cx);
    let soon = cx.now.after_micros(latency);
    let late = cx.now.after_micros(lasts.max(latency));
    let land = |landing| Step::Land(landing);
    let done = Step::End(Ending::Done);
    let steps = match fault {
        Fault::SlowIo => steps_within(cx, write, lasts, lasts),
        Fault::NearTimeout => {
            let members = &cx.case.setup.hosts[usize::from(host.0)].memberships;
            let timeout = members.iter().map(|member| u64::from(member.io_timeout)).max()? * 1_000_000;
            // Exactly at the deadline, either may come first: the completion or the wake-up.
            let answer = match cx.dice.fates.below(3) {
                0 => timeout,
                1 => timeout + lasts,
                _ => timeout.saturating_sub(lasts),
            };
            steps_within(cx, write, answer, answer)
        }
        Fault::LateWrite if write => {
            let lands = lasts.max(latency);
            match extras_of(cx.case.scenario).stray_ending {
                None => steps_at(cx, write, lands, lands + latency),
                Some(Ending::WITH_COPY) => stray_steps(cx, (disk, io), Ending::WITH_COPY, latency, lands)?,
                Some(ending) => {
                    let answer = cx.dice.fates.within(Range { low: latency, high: lands });
                    stray_steps(cx, (disk, io), ending, answer, lands)?
                }
            }
        }
        Fault::LateAnswer => steps_at(cx, write, latency, lasts.max(latency)),
        Fault::IoError => Steps::new().then(soon, Step::End(Ending::Refused(EIO))),
        Fault::LostAnswer if write => {
            let answered = soon.after_micros(latency);
            Steps::new().then(soon, land(Landing::Whole)).then(answered, Step::End(Ending::LostAnswer(EIO)))
        }
        // The answers of these arrive only if the host is stalled and has not aborted the command.
        Fault::CawUnanswered if is_compare_and_write(cx, disk, io) => {
            let ends = soon.after_micros(AFTER_ABORT);
            Steps::new().then(soon, land(Landing::Whole)).then(ends, Step::End(Ending::LostAnswer(EIO)))
        }
        Fault::CawLost | Fault::CawLandsLate if is_compare_and_write(cx, disk, io) => {
            if fault == Fault::CawLandsLate {
                cx.act(Action::LoseAbort { host }).ok()?;
            }
            Steps::new().then(soon.after_micros(AFTER_ABORT), Step::End(Ending::Refused(EIO)))
        }
        Fault::ShortIo => Steps::new().then(soon, Step::End(Ending::Short)),
        Fault::SplitRead if !write && sectors > 1 => {
            // Records are near the start of the area. So half of the splits are there.
            let split_within = if cx.dice.fates.one_in(2) { sectors.min(16) } else { sectors };
            let cut = 1 + cx.dice.fates.below(split_within - 1);
            let head = Step::Sample(Sampling::Sectors { from: 0, count: cut });
            let tail = Step::Sample(Sampling::Sectors { from: cut, count: sectors - cut });
            let (first, second) = if cx.dice.fates.one_in(2) { (head, tail) } else { (tail, head) };
            Steps::new().then(soon, first).then(late, second).then(late.after_micros(latency), done)
        }
        // Within the fault model, a block of 512 bytes lands whole, so only larger sectors can tear.
        Fault::Torn if write && sector > 512 => {
            let bytes = 512 * (1 + cx.dice.fates.below(sector / 512 - 1));
            torn_write_steps(cx, bytes, soon, late, latency)
        }
        Fault::TornInside if write => {
            let bytes = 1 + cx.dice.fates.below(sector - 1);
            torn_write_steps(cx, bytes, soon, late, latency)
        }
        // The read sees one of the first two snapshots of the disk, if there is one.
        Fault::StaleRead if !write => {
            let disk = cx.world.disk(disk);
            let stale =
                [SnapshotId(0), SnapshotId(1)].map(|snapshot| Sampling::Stale { snapshot, from: 0, count: sectors });
            let stale = stale.into_iter().find(|sampling| disk.may_sample(io, *sampling).is_ok())?;
            Steps::new().then(soon, Step::Sample(stale)).then(soon.after_micros(latency), done)
        }
        Fault::Rot if write => {
            // Records are in the first 256 bytes of a sector.
            let bit = cx.dice.fates.below(sector.min(256) * 8);
            Steps::new().then(soon, land(Landing::Rotten { bit })).then(soon.after_micros(latency), done)
        }
        Fault::Misdirect if write => {
            // Half of these writes land within the next 7 sectors, where other records are. The others land anywhere
            // else.
            let meant = cx.world.disk(disk).io(io).ok()?.start();
            let all = cx.world.disk(disk).sectors();
            let reach = if cx.dice.fates.one_in(2) { 8 } else { all };
            let start = (meant + 1 + cx.dice.fates.below(reach - 1)) % all;
            Steps::new().then(soon, land(Landing::Misdirected { start })).then(soon.after_micros(latency), done)
        }
        _ => return None,
    };
    Some(Steps { fault: Some(fault), ..slowed(cx, host, disk, steps) })
}

/// Postpones the steps of a fault, so that it makes no I/O faster than a slow period allows.
fn slowed(cx: &mut Context<'_, impl HasIos>, host: Host, disk: DiskId, mut steps: Steps) -> Steps {
    if let Some(latency) = slow_periods::slow_latency(cx, host, disk)
        && let Some(&(answer, _)) = steps.as_slice().iter().find(|(_, step)| matches!(step, Step::End(_)))
    {
        let delay = cx.dice.latency.within(latency).saturating_sub(answer.micros_since(cx.now));
        for (at, _) in &mut steps.steps {
            *at = at.after_micros(delay);
        }
    }
    steps
}

/// Returns the steps of a write that gets this ending after `answer`, and lands after `effect`, both in microseconds.
/// `None`: the write cannot end so.
fn stray_steps(
    cx: &Context<'_, impl HasIos>,
    (disk, io): (DiskId, IoId),
    ending: Ending,
    answer: u64,
    effect: u64,
) -> Option<Steps> {
    let (answer, land) = (cx.now.after_micros(answer), Step::Land(Landing::Whole));
    let before = match ending {
        Ending::WITH_COPY if is_compare_and_write(cx, disk, io) => return None,
        Ending::WITH_COPY => Steps::new().then(answer, land),
        _ => Steps::new(),
    };
    Some(before.then(answer, Step::End(ending)).then(cx.now.after_micros(effect), land))
}

fn is_compare_and_write(cx: &Context<'_, impl HasIos>, disk: DiskId, io: IoId) -> bool {
    cx.world.disk(disk).io(io).is_ok_and(|io| io.comparison().is_some())
}

/// Draws the steps of a write that lands in two parts, split at `bytes`. One part lands at `soon`. The other one lands
/// at `late`, or never: then the write is answered with an error. `latency` is the latency of the answer.
fn torn_write_steps(
    cx: &mut Context<'_, impl HasIos>,
    bytes: u64,
    soon: Instant,
    late: Instant,
    latency: u64,
) -> Steps {
    let tear = match cx.dice.fates.one_in(2) {
        true => Landing::Torn { bytes },
        false => Landing::TornTail { bytes },
    };
    let steps = Steps::new().then(soon, Step::Land(tear));
    match cx.dice.fates.one_in(3) {
        true => steps.then(late, Step::End(Ending::LostAnswer(EIO))),
        false => steps.then(late, Step::Land(Landing::Whole)).then(late.after_micros(latency), Step::End(Ending::Done)),
    }
}

/// Returns the steps of an I/O for which the script has chosen an outcome, uses that rule up, and notes that its event
/// has happened. `None`: no rule matches, the first matching rule still skips I/Os, or its fault cannot happen to this
/// I/O.
fn scripted_outcome(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    disk: DiskId,
    io: IoId,
    write: bool,
    sectors: u64,
) -> Option<Steps> {
    if cx.actors.ios().rules.is_empty() {
        return None;
    }
    let start = cx.world.disk(disk).io(io).ok()?.start();
    let sector = u64::from(cx.case.setup.disks[usize::from(disk.0)].sector_size);
    let record = cx.case.setup.record_at(disk, start * sector);
    // Where a read has to be cut, counted from its start, for the cut to be at this sector of its area.
    let within_read = |cut: u64| {
        let setup = &cx.case.setup;
        let (place, geometry) = match record?.0 {
            setup::Area::Lockspace(index) => (setup.lockspace(index).place, setup.lockspace(index).geometry),
            setup::Area::Resource(index) => (setup.resource(index).place, setup.resource(index).geometry),
        };
        let cut = ((place.offset + cut * u64::from(geometry.sector())) / sector).checked_sub(start)?;
        (1..sectors).contains(&cut).then_some(cut)
    };
    let mut cut_at = 0;
    let index = cx.actors.ios().rules.iter().position(|rule| {
        let fits = match rule.fate {
            IoOutcome::Split { cut, .. } => within_read(cut).map(|cut| cut_at = cut).is_some(),
            IoOutcome::Struck(fault) if fault.is_about_caw() => is_compare_and_write(cx, disk, io),
            _ => true,
        };
        let is_in_area = match (rule.area, record) {
            (Area::Any, _) => true,
            (Area::Delta, Some((setup::Area::Lockspace(_), _))) => true,
            // A read covers the whole area of a resource, so it matches both its leader and its blocks.
            (Area::Leader, Some((setup::Area::Resource(_), kind))) => !write || kind == SectorKind::Leader,
            (Area::Block, Some((setup::Area::Resource(_), kind))) => !write || matches!(kind, SectorKind::HostBlock(_)),
            (Area::Index, _) => cx.case.setup.index_at(disk, start * sector).is_some_and(|index| {
                // A created lease belongs to the index while its whole area is written.
                record.is_none() || write && sectors * sector == index.geometry.align()
            }),
            _ => false,
        };
        rule.host == host.0 && rule.write == write && is_in_area && fits
    })?;
    if cx.actors.ios().rules[index].skip > 0 {
        cx.actors.ios_mut().rules[index].skip -= 1;
        return None;
    }
    let rule = cx.actors.ios_mut().rules.remove(index);
    match rule.fate {
        IoOutcome::Timed { effect, answer } => {
            let effect = cx.dice.script.length(effect);
            let answer = cx.dice.script.length(answer);
            let steps = match ending_of_event(cx.case.scenario, rule.event) {
                Some(ending) => stray_steps(cx, (disk, io), ending, answer, effect)?,
                None => steps_at(cx, write, effect, answer.max(effect)),
            };
            cx.happened[usize::from(rule.event)] = true;
            Some(steps)
        }
        IoOutcome::Split { head, tail, answer, .. } => {
            let [head, tail, answer] =
                [head, tail, answer].map(|time| cx.now.after_micros(cx.dice.script.within(time)));
            let mut pieces = [(head, 0, cut_at), (tail, cut_at, sectors - cut_at)];
            pieces.sort_unstable();
            let sample =
                |steps: Steps, (at, from, count)| steps.then(at, Step::Sample(Sampling::Sectors { from, count }));
            cx.happened[usize::from(rule.event)] = true;
            Some(
                pieces.into_iter().fold(Steps::new(), sample).then(answer.max(head).max(tail), Step::End(Ending::Done)),
            )
        }
        IoOutcome::Struck(fault) => {
            let planned = PlannedFault { rate: 1, lasts: fault.usual_length(), hosts: HostSet::ALL };
            let steps = steps_of_fault(cx, fault, planned, host, (disk, io), write, sectors)?;
            cx.scripted.count(fault);
            cx.happened[usize::from(rule.event)] = true;
            Some(steps)
        }
    }
}

/// Carries out the next step of an I/O, and schedules the one after it or frees the plan. If the path returns errors,
/// the I/O ends with that error instead. A step that the world refuses is retried or replaced.
pub(crate) fn step(cx: &mut Context<'_, impl HasIos>, entry: Entry, index: u32) {
    let plan = &cx.actors.ios().plans[index as usize];
    let (disk, io, write) = (plan.disk, plan.io, plan.write);
    let (_, mut step) = plan.steps[usize::from(plan.next)];
    let mut last = plan.next + 1 == plan.count;
    let (host, uncounted) = (plan.host, plan.uncounted);
    // The state of the path does not affect a ghost.
    if !plan.ghost {
        match cx.world.disk(disk).io(io).map(|io| cx.world.disk(disk).path_of(io)) {
            Ok(PathState::Failing(errno)) => {
                // A write that has landed, even in part, cannot be refused any more. Only its answer is lost.
                let untouched = cx.world.disk(disk).io(io).is_ok_and(|io| io.is_untouched());
                let ending = if write && !untouched { Ending::LostAnswer(errno) } else { Ending::Refused(errno) };
                (step, last) = (Step::End(ending), true);
            }
            Ok(PathState::Gone) => (step, last) = (Step::End(Ending::NoDevice), true),
            Ok(PathState::Open | PathState::Hung) | Err(_) => {}
        }
    }
    if last {
        // Do this before the world acts, because a new I/O with the same number may be issued within the step.
        cx.actors.ios_mut().index[usize::from(disk.0)][usize::from(io.0)] = None;
    }
    let result = cx.act(match step {
        Step::Land(landing) => Action::Land { disk, io, landing },
        Step::Sample(sampling) => Action::Sample { disk, io, sampling },
        Step::End(ending) => Action::Complete { disk, io, ending },
        Step::Vanish => Action::Vanish { disk, io },
    });
    if matches!((step, &result), (Step::End(Ending::Done), Ok(())))
        && cx.case.scenario.multipath(disk.0.into()).is_some()
    {
        cx.last_replies.insert((host, disk), cx.now);
    }
    if let Some(fault) = uncounted
        && result.is_ok()
        && has_moved_data(cx, disk, io, step)
    {
        cx.fired.count(fault);
    }
    match result {
        Ok(()) if last => free_plan(cx, index),
        Ok(()) => {
            // The step may have ended the plan: its effect may have reset the host.
            let plan = &mut cx.actors.ios_mut().plans[index as usize];
            if plan.entry == Some(entry) {
                plan.next += 1;
                // Only a stray write has a step after its answer.
                plan.ghost |= matches!(step, Step::End(_));
                plan.uncounted = None;
                let at = plan.steps[usize::from(plan.next)].0;
                cx.schedule(entry, at);
            }
        }
        // The step has to wait. The I/O still exists, so its index is restored.
        Err(Illegal::Stalled | Illegal::Overdue { .. } | Illegal::Disk(sim_disk::Illegal::PathHung)) => {
            if last {
                cx.actors.ios_mut().index[usize::from(disk.0)][usize::from(io.0)] = Some(index);
            }
            cx.retry_if_refused(entry, host, result);
        }
        // The limits do not allow this torn write or ghost write, or another step has made it impossible. So the
        // I/O continues without a fault.
        Err(_) => {
            if last {
                cx.actors.ios_mut().index[usize::from(disk.0)][usize::from(io.0)] = Some(index);
            }
            continue_without_fault(cx, index, entry);
        }
    }
}

/// Replaces the remaining steps of the plan at `index`, after the world has refused one as impossible. A ghost then
/// vanishes, and any other I/O succeeds.
fn continue_without_fault(cx: &mut Context<'_, impl HasIos>, index: u32, entry: Entry) {
    let plan = &cx.actors.ios().plans[index as usize];
    let (disk, io, write, ghost) = (plan.disk, plan.io, plan.write, plan.ghost);
    let usual = draw_latency(cx);
    let soon = cx.now.after_micros(usual);
    let Ok(state) = cx.world.disk(disk).io(io) else {
        // The I/O no longer exists: it was a ghost that has ended.
        cx.actors.ios_mut().index[usize::from(disk.0)][usize::from(io.0)] = None;
        free_plan(cx, index);
        return;
    };
    let steps = if ghost {
        Steps::new().then(soon, Step::Vanish)
    } else if state.is_whole() {
        // The I/O has taken effect completely, so only its answer is left.
        Steps::new().then(soon, Step::End(Ending::Done))
    } else {
        steps_at(cx, write, 0, usual)
    };
    let plan = &mut cx.actors.ios_mut().plans[index as usize];
    (plan.steps, plan.count, plan.next, plan.uncounted) = (steps.steps, steps.count, 0, None);
    let at = plan.steps[0].0;
    cx.schedule(entry, at);
}

/// Deletes the entry of a plan from the queue, and makes the plan's place free for another I/O.
fn free_plan(cx: &mut Context<'_, impl HasIos>, index: u32) {
    if let Some(entry) = cx.actors.ios_mut().plans[index as usize].entry.take() {
        cx.queue.remove(entry);
        cx.actors.ios_mut().free.push(index);
    }
}

/// Deletes the plan of an I/O that has vanished.
pub(crate) fn forget_io(cx: &mut Context<'_, impl HasIos>, disk: DiskId, io: IoId) {
    let slot = cx.actors.ios_mut().index[usize::from(disk.0)].get_mut(usize::from(io.0));
    if let Some(index) = slot.and_then(Option::take) {
        cancel_retry(cx, index);
        free_plan(cx, index);
    }
}

/// Deletes the plans of all I/Os of a host whose daemon has ended. I/Os that were ghosts already keep their plans. The
/// world reports separately which I/Os have now become ghosts.
pub(crate) fn forget_ios_of(cx: &mut Context<'_, impl HasIos>, host: Host) {
    for index in 0..cx.actors.ios().plans.len() {
        let plan = &cx.actors.ios().plans[index];
        if plan.entry.is_some() && !plan.ghost && plan.host == host {
            let (disk, io) = (plan.disk, plan.io);
            let slot = &mut cx.actors.ios_mut().index[usize::from(disk.0)][usize::from(io.0)];
            // The number of the I/O may already belong to another plan.
            if *slot == Some(index as u32) {
                *slot = None;
            }
            cancel_retry(cx, index as u32);
            free_plan(cx, index as u32);
        }
    }
}

/// Takes the entry of a plan from the hosts' lists of entries to retry. An entry that is about to be deleted must not
/// be retried when a path changes or a part of the host resumes.
fn cancel_retry(cx: &mut Context<'_, impl HasIos>, index: u32) {
    if let Some(entry) = cx.actors.ios().plans[index as usize].entry {
        cx.unpark_entry(entry);
    }
}

/// Replans an I/O whose host or daemon is gone. With the fault `ghost-lands`, a write may still land, but not after
/// `latest`. With `torn-neighbours`, it may damage the sectors around it. Otherwise the I/O vanishes within 2 s.
pub(crate) fn on_ghost(cx: &mut Context<'_, impl HasIos>, disk: DiskId, io: IoId, write: bool, latest: Instant) {
    forget_io(cx, disk, io);
    let Ok(state) = cx.world.disk(disk).io(io) else { return };
    let host = Host(state.path().0);
    // In all calls of `plan_io`, `true` marks the I/O as a ghost.
    // Only a lost abort leaves a ghost of a daemon that still runs.
    if state.comparison().is_some() && cx.world.daemon_up(host) {
        let lands = cx.now.after_micros(cx.dice.ghosts.within(Range::millis(1, 30_000)));
        return plan_io(cx, host, disk, io, write, true, &[(lands, Step::Land(Landing::Whole))]);
    }
    if write && maybe_tear_neighbours(cx, host, disk, io) {
        let steps = Steps::new().then(cx.now, Step::Vanish);
        return plan_io(cx, host, disk, io, write, true, steps.as_slice());
    }
    let planned = cx.faults.get(Fault::GhostLands).filter(|_| write);
    let lands = planned.filter(|planned| cx.dice.ghosts.one_in(planned.rate));
    let steps = match lands {
        Some(planned) => {
            let low = cx.now.after_micros(planned.lasts.low);
            let high = cx.now.after_micros(planned.lasts.high).min(latest).max(cx.now);
            let range = Range { low: low.min(high).0, high: high.0 };
            let at = Instant(cx.dice.ghosts.within_or_at_an_end(range));
            Steps { fault: Some(Fault::GhostLands), ..Steps::new().then(at, Step::Land(Landing::Whole)) }
        }
        None => {
            let pause = cx.dice.ghosts.within(Range::millis(0, 2_000));
            Steps::new().then(cx.now.after_micros(pause), Step::Vanish)
        }
    };
    plan_io(cx, host, disk, io, write, true, steps.as_slice());
    note_fault(cx, disk, io, &steps);
}

/// Draws whether the fault `torn-neighbours` happens to this ghost write. If so, counts the fault, overwrites the
/// physical block of 4096 bytes that contains the write with garbage, and returns true.
fn maybe_tear_neighbours(cx: &mut Context<'_, impl HasIos>, host: Host, disk: DiskId, io: IoId) -> bool {
    const PHYSICAL: u64 = 4096;
    let Some(planned) = cx.faults.get(Fault::TornNeighbours) else { return false };
    let happens = planned.hosts.contains(host) && cx.dice.ghosts.one_in(planned.rate);
    let Ok(state) = cx.world.disk(disk).io(io) else { return false };
    let sector = u64::from(cx.case.setup.disks[usize::from(disk.0)].sector_size);
    let first = state.start() * sector / PHYSICAL * PHYSICAL;
    if !happens {
        return false;
    }
    cx.fired.count(Fault::TornNeighbours);
    let unreadable: Arc<[u8]> = Arc::from(vec![0xa5; sector as usize]);
    for offset in (first..first + PHYSICAL).step_by(sector as usize) {
        // This fails when the limits allow no more damage. Then fewer sectors are damaged.
        let _ = cx.act(Action::Edit { disk, offset, bytes: unreadable.clone() });
    }
    true
}

/// Retries all entries that were refused because a path of the host hung, each after a short pause. Call this when the
/// path has changed.
pub(crate) fn retry_held(cx: &mut Context<'_, impl HasIos>, host: Host) {
    let held = std::mem::take(&mut cx.hosts[usize::from(host.0)].held);
    for entry in held {
        let pause = draw_latency(cx);
        cx.schedule(entry, cx.now.after_micros(pause));
    }
}

/// Brings the steps of all I/Os forward to at most 0.5 s from now. Call this when all faults are healed, so that no I/O
/// takes unusually long in the liveness phase that follows.
pub(crate) fn finish_ios_soon(cx: &mut Context<'_, impl HasIos>) {
    assert_eq!(cx.phase, Phase::Liveness);
    for index in 0..cx.actors.ios().plans.len() {
        let Some(entry) = cx.actors.ios().plans[index].entry else { continue };
        let pause = cx.dice.healing.within(Range::millis(0, 500));
        let soon = cx.now.after_micros(pause);
        for (at, _) in &mut cx.actors.ios_mut().plans[index].steps {
            *at = (*at).min(soon);
        }
        if cx.queue.due(entry).is_some_and(|due| due > soon) {
            cx.schedule(entry, soon);
        }
    }
}
