//! Decides whether a file meets what the row of a key asks for.

use super::entries::Entry;
use super::{lasting, worlds};
use crate::delays::Reconnect;
use crate::faults::Fault;
use crate::language::usage::{BALLOTS, Need, POOL, RUNS, WITH_RESOURCE, WITH_TIME};
use crate::moments::{is_cut, is_repair};
use crate::mount::Mount;
use crate::multipath;
use crate::origin::is_generated;
use crate::profile::ProfileName;
use crate::scenario::{Command, Scenario, client_of};
use crate::vms::{Resume, StorageKind, VmCommand};
use crate::world::Counterpart;
use crate::world::faults::counterpart;
use model::checker::faults::PlannedFault;
use model::checker::plan::Plan;
use model::limits::Budget;
use model::manager::PowerManagement;
use toml::{Table, Value};

/// Why something has no effect. `words.rs` has a sentence for each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Reason {
    /// With the value of `world`. The counterpart is `None` for all that is no fault.
    NotInWorld(&'static str, Option<(Fault, Counterpart)>),
    AlwaysInWorld,
    OneLockspace,
    NoFaultKinds,
    OwnOfHosts,
    OwnOfLockspaces,
    StatedWait,
    OnlyOfHost,
    NotOfVerb,
    NoEnd,
    NoPowerManagement,
    NoFenceProxy,
    NoCrashAllowed,
    AnyHost,
    NoVms,
    NoManager,
    NoQueuedIo,
    HardStorage,
    NoSoftNfs3,
    NoRestartingNfs4,
    IdleStorage,
    NoProcesses,
    NoIndex,
    HasLease,
    WithoutLeases,
    NoKillCommand,
    NoRecovery,
    /// With the profile that `[run]` names.
    OtherProfile(ProfileName),
    ImpossibleProfile,
    /// With the profile that `only` names.
    OnlyUnder(ProfileName),
    /// With the profile to which a list of behaviours does not apply.
    NotUnder(ProfileName),
    NoWatchdog,
    OnlyGuestsMeasured,
    ReleaseEndsDowntime,
    HarmAccepted(ProfileName),
    OfSanlockAlone {
        has_vms: bool,
    },
}

/// `None`: the entry is used.
pub(super) fn why_unused(scenario: &Scenario, file: &Table, entry: &Entry<'_>) -> Option<Reason> {
    // In a world of ballots, that duration decides whether an I/O times out.
    if (entry.fault, entry.row.key, worlds::place_of(scenario).0) == (Some(Fault::SlowIo), "lasts", BALLOTS)
        && counterpart(scenario, Fault::SlowIo) == Counterpart::Optional
    {
        return None;
    }
    if entry.row.usage.places & worlds::place_of(scenario).0 == 0 {
        return Some(not_in_world(scenario, entry));
    }
    // Of this table, shared LVM has only `present`.
    let has_only_present = |table: &Table| table.keys().eq(["present"]);
    if (entry.table, entry.row.key) == ("", "manager")
        && !scenario.lvm.is_empty()
        && file.get("manager").and_then(toml::Value::as_table).is_some_and(has_only_present)
    {
        return None;
    }
    if !scenario.has_manager() && needs_manager(scenario, entry) {
        return Some(Reason::NoManager);
    }
    if entry.is_only_tolerated() {
        return Some(Reason::NotOfVerb);
    }
    if entry.table == "cluster" && has_each_host_its_own(file, entry) {
        return Some(Reason::OwnOfHosts);
    }
    if entry.row.key == "no_path_retry" && has_stated_wait(file, entry) {
        return Some(Reason::StatedWait);
    }
    unmet(entry.row.usage.need?, scenario, entry)
}

/// Whether each storage that the entry is about has `fails_after`.
fn has_stated_wait(file: &Table, entry: &Entry<'_>) -> bool {
    let all = file.get("storage").and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
    let meant = if entry.table == "storage" { &all[entry.index..=entry.index] } else { all };
    !meant.is_empty() && meant.iter().all(|storage| storage.get("fails_after").is_some())
}

fn needs_manager(scenario: &Scenario, entry: &Entry<'_>) -> bool {
    match (entry.table, entry.row.key) {
        ("manager", key) => !matches!(key, "present" | "starts"),
        ("vm", key) => matches!(key, "external" | "priority" | "resume"),
        ("", "event") => scenario.script.get(entry.index).is_some_and(|event| event.command.needs_manager()),
        _ => entry.fault.is_some_and(Fault::needs_manager),
    }
}

fn not_in_world(scenario: &Scenario, entry: &Entry<'_>) -> Reason {
    let fault = match (entry.table, entry.row.key) {
        ("", "event") => scenario.script.get(entry.index).and_then(|event| event.command.fault()),
        (_, "drift_ppm") if !entry.has_default() => Some(Fault::Drift),
        _ => entry.fault,
    };
    Reason::NotInWorld(worlds::place_of(scenario).1, fault.map(|fault| (fault, counterpart(scenario, fault))))
}

fn has_each_host_its_own(file: &Table, entry: &Entry<'_>) -> bool {
    // A host with `watchdog = false` keeps the cluster's timeout.
    let replaces = |own: &Value| !own.is_bool() || entry.value.is_bool();
    let hosts = file.get("host").and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
    !hosts.is_empty() && hosts.iter().all(|host| host.get(entry.row.key).is_some_and(replaces))
}

fn reconnects_with_multipath(scenario: &Scenario) -> bool {
    let can_be_cut = scenario.has_random_faults() || scenario.script.iter().any(|event| is_cut(&event.command));
    let mut all = (0..scenario.storages.len()).filter_map(|storage| scenario.reconnection(storage));
    can_be_cut && all.any(|it| matches!(it, Reconnect::Iscsi(_) | Reconnect::FibreChannel(_)))
}

fn unmet(need: Need, scenario: &Scenario, entry: &Entry<'_>) -> Option<Reason> {
    let (place, plan) = (worlds::place_of(scenario).0, scenario.check.as_ref().map(|check| &check.plan));
    let (has_vms, has_volumes) = (!scenario.vms.is_empty(), !scenario.lvm.is_empty());
    let is_judged = |profile| scenario.judged_profiles().any(|judged| judged == profile);
    let (is_met, reason) = match need {
        Need::LastingEvent => {
            let command = &scenario.script.get(entry.index)?.command;
            let is_dump = scenario.is_failed_job(entry.index) && matches!(command, Command::Vm(VmCommand::Sleep(_)));
            (lasting::has_length(command) && !is_dump, Reason::NoEnd)
        }
        Need::MeansToFence => return why_not_fenced(scenario, &scenario.script.get(entry.index)?.command),
        Need::Vms => (has_vms, Reason::NoVms),
        Need::QueuedIo | Need::FailingIo
            if entry.table == "storage" && (has_vms || has_volumes) && !scenario.uses_storage(entry.index) =>
        {
            (false, Reason::IdleStorage)
        }
        Need::FailingIo if has_vms || has_volumes => {
            // Beside `no_path_retry = "queue"`, a timer counts for each number that `--set` tries.
            let can_fail = |storage: usize| {
                let is_real_queue = scenario.multipath(storage).is_some() && scenario.product().is_some();
                scenario.storages[storage].kind != StorageKind::Hard || is_real_queue
            };
            let is_meant = |storage: &usize| entry.table != "storage" || *storage == entry.index;
            ((0..scenario.storages.len()).filter(is_meant).any(can_fail), Reason::HardStorage)
        }
        // Without writers, the keys of multipath still make hosts reconnect.
        Need::QueuedIo | Need::FailingIo
            if multipath::KEYS.contains(&entry.row.key) && reconnects_with_multipath(scenario) =>
        {
            return None;
        }
        Need::QueuedIo | Need::FailingIo => (has_vms || has_volumes, Reason::NoQueuedIo),
        Need::SoftNfs3 => (scenario.mount(entry.index).is_some_and(Mount::can_keep_failed_writes), Reason::NoSoftNfs3),
        Need::RestartingNfs4 => {
            (scenario.mount(entry.index).is_some_and(Mount::can_have_grace), Reason::NoRestartingNfs4)
        }
        Need::UsedStorage => (scenario.uses_storage(entry.index), Reason::IdleStorage),
        Need::Processes => (has_processes(scenario), Reason::NoProcesses),
        Need::ProcessesOrVolumes => (has_volumes || has_processes(scenario), Reason::NoProcesses),
        Need::Index => (!scenario.indices.is_empty(), Reason::NoIndex),
        Need::SingleHost => (entry.table == "host", Reason::OnlyOfHost),
        Need::FollowingLockspace => {
            let follows = |index| has_lockspace(scenario, index) && scenario.own_io_timeout(index).is_none();
            ((0..scenario.lockspaces.len()).any(follows), Reason::OwnOfLockspaces)
        }
        Need::SearchedLockspace => (has_lockspace(scenario, entry.index), Reason::OneLockspace),
        Need::SearchedArea => (entry.table != "resource" || place & WITH_RESOURCE != 0, not_in_world(scenario, entry)),
        Need::TimeForNumber => (place & WITH_TIME != 0 || entry.value.is_bool(), not_in_world(scenario, entry)),
        Need::SilentHosts => {
            (!matches!(plan, Some(Plan::Ballots(plan)) if !plan.silent_hosts), not_in_world(scenario, entry))
        }
        Need::ChoiceOfHost => (entry.fault != Some(Fault::GhostLands), Reason::AnyHost),
        Need::JudgedFault if place != RUNS => match counterpart(scenario, entry.fault?) {
            Counterpart::Always => (false, Reason::AlwaysInWorld),
            other => (other == Counterpart::Optional, not_in_world(scenario, entry)),
        },
        Need::JudgedFault => {
            let only = scenario.faults.get(entry.fault?).as_ref()?.only?;
            (is_judged(only), Reason::OnlyUnder(only))
        }
        Need::FaultKinds => {
            (entry.value.as_integer() == Some(0) || !PlannedFault::all_of(plan?).is_empty(), Reason::NoFaultKinds)
        }
        Need::NoLease => {
            let vm = scenario.vms.get(entry.index)?;
            (vm.lease.is_none() || vm.resume == Resume::Kill || is_judged(ProfileName::WithoutLeases), Reason::HasLease)
        }
        Need::Leases => {
            let has_lease = scenario.vms.get(entry.index)?.lease.is_some();
            (!has_lease || scenario.profile != Some(ProfileName::WithoutLeases), Reason::WithoutLeases)
        }
        Need::KillCommand => (scenario.lvm.groups.get(entry.index)?.kill_command.is_some(), Reason::NoKillCommand),
        Need::Recovery => (scenario.run.heal, Reason::NoRecovery),
        Need::JudgedResult => return why_not_judged(scenario, entry.row.key.parse().ok()?),
        Need::FittingProfile => {
            let mut profiles = scenario.judged_profiles().chain(scenario.hosts.iter().filter_map(|host| host.profile));
            let fits = profiles.any(|profile| profile.is_sanlock() == (entry.row.key == "with"));
            (fits, Reason::NotUnder(scenario.usual_profile()))
        }
    };
    (!is_met).then_some(reason)
}

impl Reason {
    pub(super) fn prevents_fencing(self) -> bool {
        matches!(self, Reason::NoPowerManagement | Reason::NoFenceProxy | Reason::NoCrashAllowed)
    }
}

/// Says why a `fence-host` fails in every run. Generated scenarios test that failure, too.
fn why_not_fenced(scenario: &Scenario, command: &Command) -> Option<Reason> {
    if *command != Command::Vm(VmCommand::Fence) || is_generated(scenario) {
        return None;
    }
    match scenario.manager.power_management {
        PowerManagement::None => Some(Reason::NoPowerManagement),
        _ if scenario.hosts.len() < 2 => Some(Reason::NoFenceProxy),
        // After another fault, the host may be off already, and fencing it takes no crash.
        PowerManagement::Honest if scenario.limits.contains(&(Budget::Crashes, 0)) && only_fences(scenario) => {
            Some(Reason::NoCrashAllowed)
        }
        _ => None,
    }
}

/// Whether the scenario has no other fault than `fence-host`.
pub(super) fn only_fences(scenario: &Scenario) -> bool {
    scenario.script.iter().all(|event| event.command == Command::Vm(VmCommand::Fence) || is_repair(&event.command))
        && !scenario.has_random_faults()
}

pub(super) fn has_processes(scenario: &Scenario) -> bool {
    scenario.workload.processes.high > 0 || scenario.script.iter().any(|event| client_of(&event.command).is_some())
}

/// Whether the runs or the world have the lockspace with this index.
fn has_lockspace(scenario: &Scenario, index: usize) -> bool {
    match worlds::place_of(scenario).0 {
        RUNS => true,
        BALLOTS | POOL => scenario.resources.iter().any(|resource| usize::from(resource.lockspace) == index),
        _ => index == 0,
    }
}

/// Says why the result that `[expect]` states for a profile is not judged. `None`: it is.
fn why_not_judged(scenario: &Scenario, stated: ProfileName) -> Option<Reason> {
    let is_inherited = stated == ProfileName::Sanlock385 && scenario.expect_sanlock_5_1.is_none();
    let applies = |profile| profile == stated || is_inherited && profile == ProfileName::Sanlock51;
    if scenario.judged_profiles().any(applies) {
        return None;
    }
    Some(scenario.profile.map_or(Reason::ImpossibleProfile, Reason::OtherProfile))
}
