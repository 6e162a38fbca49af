//! Says which scenarios emulated hosts can run.

use crate::{SECOND, stand_ins, storage};
use explain::procedures;
use lease_core::format::Geometry;
use model::action::Part;
use model::setup::Device;
use scenarios::{Anchor, Command, Fault, HostPlan, Moment, Range, Scenario, ScriptedEvent, StorageKind, VmCommand};
use sim_disk::PathState;

const HOSTS_MAX: usize = 8;
const STORAGES_MAX: usize = 4;
const GROUPS_MAX: usize = 4;
/// The most leases or volumes. Each has a writer, which costs processor time.
const SUBJECTS_MAX: usize = 16;
/// The array has so many disks.
const DISKS_MAX: usize = 16;
/// The data of plain leases begins at this byte of a disk, so their areas must lie before it.
pub(crate) const DATA_OFFSET: u64 = 256 << 20;

/// The faults that emulated hosts can have, with LVM and without it.
const FAULTS: [Fault; 11] = [
    Fault::CutOne,
    Fault::CutAll,
    Fault::PowerLoss,
    Fault::DaemonKill,
    Fault::WdmdKill,
    Fault::DaemonStall,
    Fault::WdmdStall,
    Fault::LvmlockdKill,
    Fault::LvmlockdStall,
    Fault::ServicesReset,
    Fault::KeysForgotten,
];
/// These faults only prolong the end of a client. A trial leaves them out, and says so.
pub(crate) const FAULTS_LEFT_OUT: [Fault; 2] = [Fault::IgnoreTerm, Fault::SlowDeath];

/// Checks that emulated hosts can run a scenario. The error names the first event or setting that they cannot repeat.
pub fn check(scenario: &Scenario) -> Result<(), String> {
    let file = &scenario.file;
    if let Some((event, what)) = scenario.script.iter().find_map(|it| Some((it, unrepeatable_event(scenario, it)?))) {
        let line = event.line;
        return Err(format!("{file}:{line}: expected an event that emulated hosts can reproduce, found {what}"));
    }
    if let Some((event, name)) = scenario.lvm.procedures.iter().find(|(_, name)| procedures::named(name).is_none()) {
        let (line, all) = (scenario.script[*event].line, procedures::ALL.map(|it| it.name).join(", "));
        return Err(format!("{file}:{line}: procedure: expected one of {all}, found \"{name}\""));
    }
    let found = unrepeatable_fault(scenario).or_else(|| unrepeatable_setting(scenario));
    if let Some(what) = found {
        return Err(format!("{file}: expected a scenario that emulated hosts can reproduce, found {what}"));
    }
    if !scenario.vms.is_empty() {
        stand_ins::replace_vms(scenario)?;
    }
    Ok(())
}

fn unrepeatable_event(scenario: &Scenario, event: &ScriptedEvent) -> Option<String> {
    // The moments of a scenario with plain leases are taken from a simulated run.
    if let Anchor::After { what, .. } = event.anchor
        && !scenario.lvm.is_empty()
        && !matches!(what, Moment::Grant | Moment::Release | Moment::Up | Moment::Down)
        && !crate::moments::SIMULATED.contains(&what)
    {
        return Some("`after` with another moment than join, renewal, grant, release, up or down. Use `at`".to_owned());
    }
    let word = event.word;
    match &event.command {
        Command::Cut(PathState::Hung, _) | Command::Mend | Command::Lvm(_) => None,
        Command::PowerLoss | Command::PowerOn | Command::KillDaemon | Command::StartDaemon | Command::KillWdmd => None,
        Command::Stall(Part::Daemon | Part::Wdmd) | Command::Resume(Part::Daemon | Part::Wdmd) => None,
        Command::Spawn(_) | Command::Acquire(..) | Command::Release(..) | Command::Exit(_) => None,
        Command::Fault(fault) if FAULTS.contains(fault) => None,
        Command::Vm(VmCommand::Start(_)) if stand_ins::can_start_after(event.anchor) => None,
        Command::Vm(VmCommand::Start(_)) => Some(format!("`{word}` after another moment than down or up. Use `at`")),
        Command::Vm(command) if command.needs_manager() => Some(format!("`{word}`. They have no manager")),
        Command::Vm(_) => Some(format!("`{word}`. They run no VM, only a program that holds its lease")),
        Command::Cut(..) => Some(format!("`{word}` with another state than hung")),
        Command::Stall(_) | Command::Resume(_) => Some(format!("`{word}` of another part than daemon or wdmd")),
        _ => Some(format!("`{word}`")),
    }
}

fn unrepeatable_fault(scenario: &Scenario) -> Option<String> {
    let mut faults = scenario.faults.iter().filter(|(_, wish)| wish.is_some()).map(|(fault, _)| fault);
    let is_plain = scenario.lvm.is_empty();
    let fault = faults.find(|fault| !is_plain || !FAULTS.contains(fault) && !FAULTS_LEFT_OUT.contains(fault))?;
    let remedy = if FAULTS.contains(&fault) { ". With LVM, write it as an [[event]]" } else { "" };
    Some(format!("[faults.{}]{remedy}", fault.id()))
}

fn unrepeatable_setting(scenario: &Scenario) -> Option<String> {
    let Scenario { hosts, lockspaces, resources, storages, workload: work, lvm, .. } = scenario;
    let any_host = |is_unusual: fn(&HostPlan) -> bool| hosts.iter().any(is_unusual);
    let places = || {
        let of_resources = resources.iter().map(|it| (it.geometry, it.offset));
        lockspaces.iter().map(|it| (it.geometry, it.offset)).chain(of_resources)
    };
    let plain_names =
        lockspaces.iter().map(|it| &it.name).chain(resources.iter().filter(|_| lvm.is_empty()).map(|it| &it.name));
    let mut names =
        plain_names.chain(lvm.volumes.iter().map(|it| &it.name)).chain(lvm.groups.iter().map(|it| &it.name));
    let (is_plain, labels) = (lvm.is_empty(), || hosts.iter().map(|host| &host.label));
    let mounts = (0..storages.len()).filter_map(|storage| scenario.mount(storage)).count();
    let unusual_requests = [
        work.shared_one_in,
        work.convert_one_in,
        work.value_one_in,
        work.persistent_one_in,
        work.nowait_one_in,
        work.version_one_in,
        work.request_one_in,
        work.event_one_in,
        work.killpath_one_in,
        work.restrict_one_in,
    ];
    let settings = [
        (scenario.check.is_some(), "[check]"),
        (scenario.pool.is_some(), "[pool]"),
        (scenario.vms.iter().any(|vm| vm.lease.is_none()), "a [[vm]] without a lease"),
        (!scenario.indices.is_empty(), "[[index]]"),
        (!scenario.records.is_empty(), "[[record]]"),
        (scenario.latency.high > SECOND / 2, "a `latency` above 500 ms"),
        (hosts.len() > HOSTS_MAX, "more than 8 hosts"),
        (storages.len() > STORAGES_MAX || lockspaces.len() > GROUPS_MAX, "more than 4 storages, groups or lockspaces"),
        (resources.len() > SUBJECTS_MAX + 2 * lvm.groups.len(), "more than 16 volumes or resources"),
        (crate::commands::disks_of(scenario).len() > DISKS_MAX, "a need for more than 16 disks"),
        (mounts == 0 && storages.iter().any(|it| it.kind == StorageKind::Nfs), "NFS without `timeo` and `retrans`"),
        ((0..storages.len()).any(|it| scenario.server(it).is_some()), "`served_by`"),
        (!storage::has_one_set_of_timers(scenario), "storages that differ in `polling_interval` or `fast_io_fail_tmo`"),
        (!has_plain_mounts(scenario), "`server` or `io`"),
        (mounts > 0 && mounts < storages.len(), "a storage with mount options beside one without"),
        (
            mounts > 0 && (!is_plain || lockspaces.iter().any(|it| it.format.is_caw())),
            "LVM or compare-and-write on NFS",
        ),
        (places().any(|(geometry, _)| geometry != Geometry::S512A1M), "sectors of 4096 bytes"),
        (is_plain && places().any(|(_, offset)| offset >= DATA_OFFSET), "an `offset` of 256 MiB or more"),
        (is_plain && lockspaces.iter().any(|it| !it.format.has_timeout()), "`timeout = false`"),
        (is_plain && any_host(|it| !it.join_watchdog), "`watchdog = false`"),
        (is_plain && unusual_requests.iter().any(|one_in| *one_in > 0), "a key `.._one_in` of [workload]"),
        (resources.iter().any(|it| it.num_hosts > 0 || it.version > 0), "`num_hosts` or `version`"),
        (lvm.groups.iter().any(|it| it.commands.is_some()), "the random `commands` of a group"),
        (
            any_host(|it| it.watchdog.is_some_and(|it| it != Range::exactly(crate::aim::WATCHDOG))),
            "a `watchdog` other than 60",
        ),
        (any_host(|it| it.device != Device::Exact), "`device`"),
        (any_host(|it| it.test_interval != 10 || it.kill_grace != 40), "`test_interval` or `kill_grace`"),
        (any_host(|it| it.workers != 8 || it.read_extend.is_some()), "`workers` or `read_extend`"),
        (any_host(|it| it.drift_ppm.low != 0 || it.drift_ppm.high != 0), "`drift_ppm`"),
        (any_host(|it| it.profile.is_some() || it.release.is_some()), "a `profile` or `release` of one host"),
        (any_host(|it| !it.ids.is_empty() || it.generation > 0), "`ids` or `generation`"),
        (labels().any(|label| label == "array"), "a host with the label `array`"),
    ];
    let setting = settings.into_iter().find(|(is_found, _)| *is_found).map(|(_, what)| what.to_owned());
    // Names stand in commands of the guests, and labels name folders.
    let is_odd = |name: &&String| {
        !name.starts_with(|it: char| it.is_ascii_alphanumeric())
            || !name.chars().all(|it| it.is_ascii_alphanumeric() || "_.-".contains(it))
    };
    let name = names.find(is_odd).or_else(|| labels().find(is_odd));
    setting.or(name.map(|name| format!("the name {name:?}. Use ASCII letters, digits and _ . -")))
}

/// Judges the mounts as the stand-ins of the VMs will have them.
fn has_plain_mounts(scenario: &Scenario) -> bool {
    let has_stand_ins = !scenario.vms.is_empty() && scenario.vms.iter().all(|vm| vm.lease.is_some());
    let replaced = has_stand_ins.then(|| stand_ins::replace_vms(scenario).ok()).flatten();
    let scenario = replaced.as_ref().unwrap_or(scenario);
    (0..scenario.storages.len()).all(|it| scenario.mount(it).is_none_or(|it| it.is_plain()))
}
