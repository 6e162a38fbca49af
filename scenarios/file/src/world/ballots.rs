//! `world = "ballots"`.

use super::{Counterpart, Read, needs_beyond, shortest_timeout, those_that_apply, with_faults};
use crate::extras::Extras;
use crate::faults::Fault;
use crate::reader::Reader;
use crate::scenario::Scenario;
use model::checker::plan::{BallotPlan, BrokenDisk, IoBudget, Reductions};
use model::setup::Setup;
use sim_disk::{Ending, IoFault, IoFaults};

/// Reads the keys for `world = "ballots"`. The key `broken`, for a disk that breaks its promises, is an error without
/// `beyond`.
pub(crate) fn read(table: &mut Reader<'_>, beyond: bool) -> Read<BallotPlan> {
    // `None` means "unlimited".
    let mut count = |key| table.number_or_unlimited(key).map(|count| count.map(|count| count as u8));
    let (acquires, crashes) = (count("acquires")?, count("crashes")?);
    let (late_writes, errors) = (count("late_writes")?, count("errors")?);
    let torn_blocks = table.flag("torn_blocks")?;
    if torn_blocks && late_writes == Some(0) {
        return Err(table.error(table.at(), "torn_blocks", "late_writes, because only late writes tear", "none"));
    }
    let names = BrokenDisk::ALL.map(|broken| (broken.name(), broken));
    let broken = table.word("broken", &names)?.map(|found| found.value);
    if broken.is_some() && !beyond {
        return Err(needs_beyond(table, table.at(), "broken"));
    }
    Ok(BallotPlan {
        acquires,
        crashes,
        late_writes,
        torn_blocks,
        errors,
        shared: table.flag("shared")?,
        conversions: table.flag("conversions")?,
        silent_hosts: table.flag("silent_hosts")?,
        residue: table.flag("residue")?,
        broken,
        reductions: Reductions::ALL,
    })
}

pub(crate) fn add(world: &Scenario, fault: Fault, plan: &mut BallotPlan, extras: &mut Extras) -> Counterpart {
    let format = world.lockspaces[usize::from(world.resources[0].lockspace)].format;
    let has_crashes = plan.crashes != Some(0) || world.faults.get(Fault::PowerLoss).is_some();
    let all = extras.ballots.io_faults.get_or_insert(plan.io_faults(format));
    let stray = extras.stray_ending.and_then(Ending::stray);
    let added = match fault {
        Fault::PowerLoss => return allow(&mut plan.crashes),
        Fault::SlowIo if world.faults.get(fault).is_some_and(|wish| wish.lasts.high >= shortest_timeout(world)) => {
            Fault::NearTimeout.io_faults()
        }
        Fault::SlowIo => return Counterpart::Always,
        Fault::SplitRead if format.is_caw() => return Counterpart::Always,
        Fault::Init if !format.is_caw() => return break_disk(plan, BrokenDisk::Initialised),
        Fault::LateWrite if stray.is_some() => stray.as_slice(),
        // Beyond the fault model, the simulator lets a ghost land at any time.
        Fault::GhostLands if has_crashes && world.beyond => &[IoFault::Ghost, IoFault::LateGhost],
        Fault::GhostLands if !has_crashes => &[],
        Fault::Torn if world.geometry.sector() == 512 => &[],
        Fault::TornInside if !format.is_caw() => {
            plan.torn_blocks = true;
            &[IoFault::LateWrite, IoFault::TornInside]
        }
        _ if fault.beyond() || fault.is_about_caw() && !format.is_caw() => &[],
        _ => fault.io_faults(),
    };
    for fault in added {
        all.insert(*fault);
        if let Some(budget) = IoBudget::of(*fault) {
            allow(if budget == IoBudget::Errors { &mut plan.errors } else { &mut plan.late_writes });
        }
    }
    if added.is_empty() { Counterpart::Never } else { Counterpart::Optional }
}

fn allow(budget: &mut Option<u8>) -> Counterpart {
    *budget = budget.map(|count| count.max(1));
    Counterpart::Optional
}

/// A plan has room for one broken assumption about the disk.
fn break_disk(plan: &mut BallotPlan, how: BrokenDisk) -> Counterpart {
    if *plan.broken.get_or_insert(how) == how { Counterpart::Optional } else { Counterpart::Never }
}

/// Describes in one line the acquires and faults in a state space of ballots.
pub(crate) fn line(plan: &BallotPlan) -> String {
    // In all counts of the plan, `None` means "without limit".
    let count = |number: Option<u8>, one: &str, many: &str| match number {
        None => format!("{many} without limit"),
        Some(1) => format!("1 {one}"),
        Some(number) => format!("{number} {many}"),
    };
    let acquires = match plan.acquires {
        None => "acquires without limit".to_owned(),
        Some(number) => {
            format!(
                "each host requests the lease {}",
                if number == 1 { "once".into() } else { format!("{number} times") }
            )
        }
    };
    let late = match plan.late_writes {
        Some(0) => "no late write".to_owned(),
        number => {
            let torn = if plan.torn_blocks { ", blocks also torn" } else { "" };
            let late = count(number, "late write", "late writes");
            format!("{late}, one at a time, landing at any later moment or never{torn}")
        }
    };
    let crashes = match plan.crashes {
        Some(0) => "no crash".to_owned(),
        number => format!("{}, with rejoins", count(number, "crash", "crashes")),
    };
    let broken = match plan.broken {
        None => "",
        Some(BrokenDisk::LosesWrites) => "; the disk loses writes that completed",
        Some(BrokenDisk::GhostsForEver) => "; writes from before a crash also land after the reboot",
        Some(BrokenDisk::ErasedBlocks) => "; somebody erases blocks",
        Some(BrokenDisk::Initialised) => "; somebody initialises the resource, the leader first",
    };
    let errors = format!("; {}, landed or not", count(plan.errors, "failing I/O", "failing I/Os"));
    let more = [
        (plan.errors != Some(0), errors.as_str()),
        (plan.shared, "; clients also share the lease"),
        (plan.conversions, "; clients convert their holds"),
        (plan.silent_hosts, "; hosts stop renewing while their clients go on"),
    ];
    let more = more.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect::<String>();
    format!("{acquires}; {crashes}; {late}{more}{broken}")
}

pub(super) fn sentences(plan: BallotPlan, of_io: IoFaults, hosts: &str, is_compare_and_write: bool) -> String {
    let how_often = match plan.acquires {
        None => "any number of times".to_owned(),
        Some(1) => "once each".to_owned(),
        Some(times) => format!("up to {times} times each"),
    };
    let method = if is_compare_and_write {
        "The SCSI command compare-and-write decides its owner."
    } else {
        "Disk Paxos elects its owner."
    };
    with_faults(format!("In this world, {hosts} request one lease, {how_often}. {method}"), &ballot_faults(plan, of_io))
}

/// Names the faults of a world of ballots as items of a list, with how often they may happen.
fn ballot_faults(plan: BallotPlan, of_io: IoFaults) -> Vec<String> {
    let limited = |most: Option<u8>, words: &str| match most {
        Some(0) => None,
        None => Some(format!("{words} (any number of times)")),
        Some(1) => Some(format!("{words} (once)")),
        Some(times) => Some(format!("{words} (up to {times} times)")),
    };
    let either = |budget| {
        of_io
            .iter()
            .filter(|fault| IoBudget::of(*fault) == Some(budget))
            .map(IoFault::words)
            .collect::<Vec<_>>()
            .join(", or ")
    };
    let all = [
        limited(plan.crashes, "a host crashes and rejoins"),
        limited(plan.late_writes, &either(IoBudget::LateWrites)),
        limited(plan.errors, &either(IoBudget::Errors)),
        of_io.contains(IoFault::SplitRead).then(|| IoFault::SplitRead.words().to_owned()),
        plan.silent_hosts.then(|| "sanlock stops while its program keeps running".to_owned()),
        plan.broken.map(|broken| broken_disk_words(broken).to_owned()),
    ];
    all.into_iter().flatten().collect()
}

fn broken_disk_words(broken: BrokenDisk) -> &'static str {
    match broken {
        BrokenDisk::LosesWrites => "the disk loses a write that it has acknowledged",
        BrokenDisk::GhostsForEver => "a crashed host's write lands after its reboot",
        BrokenDisk::ErasedBlocks => "another program erases a vote on the disk",
        BrokenDisk::Initialised => "an administrator formats the lease while it is in use",
    }
}

pub(crate) fn left_out(plan: &BallotPlan, faults: IoFaults, setup: &Setup) -> Vec<&'static str> {
    let has_strays = faults.contains(IoFault::AfterError) || faults.contains(IoFault::Twice);
    let mut all = those_that_apply(&[
        (true, "clocks, renewals and watchdogs (each host is told who is alive)"),
        (plan.crashes == Some(0), "crashes"),
        (plan.crashes != Some(0) && has_strays, "a write that lands after its completion and its host's crash"),
        (!plan.shared, "shared leases"),
        (setup.hosts.len() == 2, "a third host"),
        (true, "a second program on a host"),
    ]);
    let missing = IoFault::ALL.iter().filter(|fault| fault.assumption().is_none() && !faults.contains(**fault));
    all.extend(missing.map(|fault| fault.words()));
    all
}
