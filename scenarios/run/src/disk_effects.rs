//! The self-test of the simulated disk. Each of its faults is tried once on a small disk, and judged by the bytes and
//! the answers that result. A run cannot do that itself: most torn writes of a record look like whole ones.
//!
//! A run with a fault that has no effect would test nothing, so it ends as a failure of leaselab. No `[expect]` can
//! accept that verdict.

use crate::case::Case;
use scenario_file::faults::Fault;
use sim_disk::{Completion, Disk, Ending, Illegal, IoId, Key, Landing, Op, PathId, PathState, Sampling, sector};
use std::sync::LazyLock;

const SIZE: usize = 4096;
const OLD: [u8; SIZE] = [0x11; SIZE];
const NEW: [u8; SIZE] = [0x22; SIZE];
const ERRNO: u16 = 5;
const A: PathId = PathId(0);
const B: PathId = PathId(1);

/// Whether a fault has had its effect. A step that the disk refuses has had none.
type Effect = Result<bool, Illegal>;
type Probe = fn(Disk) -> Effect;

/// Each probe, with the faults that rely on what it tries.
const PROBES: &[(&[Fault], Probe)] = &[
    (&[Fault::Torn], |disk| tears(disk, 512)),
    (&[Fault::TornInside], |disk| tears(disk, 100)),
    (&[Fault::Rot], rots),
    (&[Fault::Misdirect], misdirects),
    (&[Fault::StaleRead], reads_stale),
    (&[Fault::SplitRead], reads_in_parts),
    (&[Fault::SlowIo, Fault::NearTimeout, Fault::LateWrite, Fault::LateAnswer], waits_for_each_step),
    (&[Fault::IoError, Fault::ReadsFail, Fault::WritesFail, Fault::CawLost], |disk| {
        fails(disk, Ending::Refused(ERRNO), Completion::Failed(ERRNO))
    }),
    (&[Fault::ShortIo], |disk| fails(disk, Ending::Short, Completion::Short)),
    (&[Fault::LostAnswer, Fault::CawUnanswered], loses_answer),
    (&[Fault::LateWrite], strays),
    (&[Fault::GhostLands], lands_ghost),
    (&[Fault::CawLandsLate], lands_aborted_write),
    (&[Fault::CutOne, Fault::CutAll], |disk| blocks(disk, PathState::Hung)),
    (&[Fault::PathFails, Fault::Revoke], |disk| blocks(disk, PathState::Failing(ERRNO))),
    (&[Fault::PathFails], |disk| blocks(disk, PathState::Gone)),
    (&[Fault::Rollback], rolls_back),
    (&[Fault::SplitDisk], splits),
    (&[Fault::Edit, Fault::Decay, Fault::TornNeighbours, Fault::Init], is_edited),
    (&[Fault::KeysForgotten], forgets_keys),
];

static WITHOUT_EFFECT: LazyLock<Vec<Fault>> = LazyLock::new(|| {
    let failed = PROBES.iter().filter(|(_, probe)| old_disk().and_then(probe) != Ok(true));
    failed.flat_map(|(faults, _)| *faults).copied().collect()
});

/// Returns a fault of the case that has no effect on the simulated disk.
pub(crate) fn fault_without_effect(case: &Case<'_>) -> Option<Fault> {
    let is_scripted = |fault| case.scenario.script.iter().any(|event| event.command.fault() == Some(fault));
    WITHOUT_EFFECT.iter().copied().find(|fault| case.faults.on.get(*fault).is_some() || is_scripted(*fault))
}

/// Returns a disk with two paths, and two sectors of [`OLD`].
fn old_disk() -> Result<Disk, Illegal> {
    let mut disk = Disk::new(SIZE as u32, 2);
    disk.add_path();
    disk.add_path();
    disk.platter_mut(0)?.write(0, &[(2, sector(&OLD))]);
    Ok(disk)
}

fn issue_write(disk: &mut Disk) -> Result<IoId, Illegal> {
    disk.issue(A, Op::Write { start: 0, runs: vec![(1, sector(&NEW))] })
}

fn issue_read(disk: &mut Disk) -> Result<IoId, Illegal> {
    disk.issue(A, Op::Read { start: 0, count: 2 })
}

fn write(disk: &mut Disk, landing: Landing) -> Result<IoId, Illegal> {
    let io = issue_write(disk)?;
    disk.land(io, landing).map(|_| io)
}

fn has(disk: &Disk, number: u64, bytes: &[u8]) -> bool {
    **disk.platter().sector(number) == *bytes
}

fn returns_old(disk: &mut Disk, read: IoId) -> Effect {
    Ok(disk.complete(read, Ending::Done)? == Completion::Read(vec![(2, sector(&OLD))]))
}

fn tears(mut head: Disk, cut: usize) -> Effect {
    let mut tail = head.clone();
    write(&mut head, Landing::Torn { bytes: cut as u64 })?;
    write(&mut tail, Landing::TornTail { bytes: cut as u64 })?;
    Ok(has(&head, 0, &[&NEW[..cut], &OLD[cut..]].concat()) && has(&tail, 0, &[&OLD[..cut], &NEW[cut..]].concat()))
}

fn rots(mut disk: Disk) -> Effect {
    write(&mut disk, Landing::Rotten { bit: 0 })?;
    Ok(has(&disk, 0, &[&[NEW[0] ^ 1], &NEW[1..]].concat()))
}

fn misdirects(mut disk: Disk) -> Effect {
    write(&mut disk, Landing::Misdirected { start: 1 })?;
    Ok(has(&disk, 0, &OLD) && has(&disk, 1, &NEW))
}

fn reads_stale(mut disk: Disk) -> Effect {
    let snapshot = disk.snapshot()?;
    write(&mut disk, Landing::Whole)?;
    let read = issue_read(&mut disk)?;
    disk.sample(read, Sampling::Stale { snapshot, from: 0, count: 2 })?;
    returns_old(&mut disk, read)
}

fn reads_in_parts(mut disk: Disk) -> Effect {
    let read = issue_read(&mut disk)?;
    disk.sample(read, Sampling::Sectors { from: 0, count: 1 })?;
    disk.platter_mut(0)?.write(0, &[(2, sector(&NEW))]);
    disk.sample(read, Sampling::Sectors { from: 1, count: 1 })?;
    Ok(disk.complete(read, Ending::Done)? == Completion::Read(vec![(1, sector(&OLD)), (1, sector(&NEW))]))
}

fn waits_for_each_step(mut disk: Disk) -> Effect {
    let (write, read) = (issue_write(&mut disk)?, issue_read(&mut disk)?);
    disk.sample(read, Sampling::Whole)?;
    disk.land(write, Landing::Whole)?;
    Ok(returns_old(&mut disk, read)? && has(&disk, 0, &NEW))
}

fn fails(mut disk: Disk, ending: Ending, answer: Completion) -> Effect {
    let (write, read) = (issue_write(&mut disk)?, issue_read(&mut disk)?);
    Ok(disk.complete(write, ending)? == answer && disk.complete(read, ending)? == answer && has(&disk, 0, &OLD))
}

fn loses_answer(mut disk: Disk) -> Effect {
    let io = write(&mut disk, Landing::Whole)?;
    Ok(disk.complete(io, Ending::LostAnswer(ERRNO))? == Completion::Failed(ERRNO) && has(&disk, 0, &NEW))
}

fn strays(mut disk: Disk) -> Effect {
    let (repeated, failed) = (write(&mut disk, Landing::Whole)?, issue_write(&mut disk)?);
    let mut works = disk.complete(repeated, Ending::WITH_COPY)? == Completion::Written;
    works &= disk.complete(failed, Ending::BEFORE_LANDING)? == Completion::Failed(ERRNO);
    for io in [repeated, failed] {
        disk.platter_mut(0)?.write(0, &[(1, sector(&OLD))]);
        disk.land(io, Landing::Whole)?;
        works &= has(&disk, 0, &NEW);
    }
    Ok(works)
}

fn lands_ghost(mut disk: Disk) -> Effect {
    let io = issue_write(&mut disk)?;
    let ghosts = disk.orphan(A)?;
    disk.land(io, Landing::Whole)?;
    Ok(ghosts == [io] && has(&disk, 0, &NEW))
}

fn lands_aborted_write(mut disk: Disk) -> Effect {
    let io = disk.issue_compare_and_write(A, 0, &OLD, sector(&NEW))?;
    let is_ghost = disk.orphan_write(io);
    disk.land(io, Landing::Whole)?;
    Ok(is_ghost && has(&disk, 0, &NEW))
}

fn blocks(mut disk: Disk, state: PathState) -> Effect {
    let (landed, waiting) = (write(&mut disk, Landing::Whole)?, issue_write(&mut disk)?);
    let read = issue_read(&mut disk)?;
    disk.set_path(A, state)?;
    Ok(disk.land(waiting, Landing::Whole).is_err()
        && disk.sample(read, Sampling::Whole).is_err()
        && disk.complete(landed, Ending::Done).is_err())
}

fn rolls_back(mut disk: Disk) -> Effect {
    let snapshot = disk.snapshot()?;
    write(&mut disk, Landing::Whole)?;
    disk.rollback(snapshot)?;
    Ok(has(&disk, 0, &OLD))
}

fn splits(mut disk: Disk) -> Effect {
    let replica = disk.split();
    disk.set_replica(A, replica)?;
    write(&mut disk, Landing::Whole)?;
    let read = issue_read(&mut disk)?;
    disk.sample(read, Sampling::Whole)?;
    Ok(has(&disk, 0, &OLD) && !returns_old(&mut disk, read)?)
}

fn is_edited(mut disk: Disk) -> Effect {
    disk.platter_mut(0)?.write(0, &[(1, sector(&[]))]);
    Ok(has(&disk, 0, &[]) && has(&disk, 1, &OLD))
}

fn forgets_keys(mut disk: Disk) -> Effect {
    disk.register(B, Key(1))?;
    let was_refused = write(&mut disk, Landing::Whole).is_err();
    disk.forget_keys();
    write(&mut disk, Landing::Whole)?;
    Ok(was_refused && has(&disk, 0, &NEW))
}
