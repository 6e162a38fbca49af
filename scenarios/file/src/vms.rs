//! Virtual machines in a scenario file, and how they are read: their storage, the manager that starts them (oVirt's
//! engine), and what people do to them.
//!
//! ```toml
//! [[storage]]
//! name = "SD1"
//! kind = "multipath"         # or "nfs", "hard": what happens to I/O while the path is lost
//! fails_after = "80s..90s"
//!
//! [manager]
//! power_management = "none"  # or "honest", "lies"
//! starts = true              # false: only events start machines
//!
//! [[vm]]
//! name = "db"
//! on = "A"
//! lease = "R1"               # a [[resource]]; the default is no lease
//! resume = "auto"            # or "leave", "kill"; with a lease it is always "kill"
//! ```

use crate::cluster::HostPlan;
use crate::delays::{Multipath, Retries};
use crate::durations::{DurationError, parse_duration};
use crate::error_policy::ErrorPolicy;
use crate::extras::Extras;
use crate::faults::Fault;
use crate::formula::Formula;
use crate::language;
use crate::mount::Mount;
use crate::multipath::MultipathKeys;
use crate::packed::{PackedMultipath, PackedRange};
use crate::random::Range;
use crate::reader::{BadScenario, Located, Names, Reader};
use model::manager::{PowerManagement, Unanswered};
use std::collections::BTreeSet;

type Read<T> = Result<T, BadScenario>;

/// A storage domain, which is one disk.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoragePlan {
    pub name: String,
    pub kind: StorageKind,
    /// How long a guest's I/O waits for a lost path before it fails, in microseconds.
    pub gives_up: Range,
}

/// What happens to a guest's I/O while the path is lost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StorageKind {
    /// All waiting I/O fails together, a fixed time after the loss of the path. Later I/O fails at once.
    Multipath,
    /// Each I/O fails a fixed time after its issue.
    Nfs,
    /// The I/O waits for ever.
    Hard,
}

macro_rules! settings {
    ($( $(#[$doc:meta])* $field:ident: $unit:ident $name:literal; )*) => {
        /// The settings of oVirt's manager that matter here, with the names of `engine-config`. Durations are in
        /// microseconds.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub struct Settings {
            $( $(#[$doc])* pub $field: u64, )*
            pub(super) extras: Extras,
        }

        /// Reads each setting from `[manager]`, and converts durations to microseconds.
        fn read_settings(table: &mut Reader<'_>) -> Read<Settings> {
            Ok(Settings {
                $( $field: table.number_or_default($name)? * $unit, )*
                extras: Extras::default(),
            })
        }
    };
}

// The units of the settings: the factor by which the number in the file is multiplied.
const TIMES: u64 = 1;
const SECONDS: u64 = 1_000_000;
const MINUTES: u64 = 60 * SECONDS;

settings! {
    /// The pause between two polls of a host.
    poll: SECONDS "VdsRefreshRate";
    /// How long a poll waits if the host does not respond.
    unheard: SECONDS "vdsConnectionTimeout";
    /// How long a host may be silent. Each machine on the host adds half a second.
    grace: SECONDS "TimeoutToResetVdsInSeconds";
    /// How many polls may fail before the manager considers a host silent.
    attempts: TIMES "VDSAttemptsToResetCount";
    /// After how many failed polls the manager starts the machines with a lease elsewhere. The poll that made the host
    /// silent is the first of them.
    first_try: TIMES "NumberVdsRefreshesBeforeTryToStartUnknownVms";
    /// How many hosts in a row the manager tries before it pauses.
    hosts_in_a_row: TIMES "MaxRerunVmOnVdsCount";
    /// The pause after each of the first failed attempts to start a machine.
    short_pause: SECONDS "RetryToRunAutoStartVmShortIntervalInSeconds";
    /// From this attempt on, the pause is the long one.
    short_tries: TIMES "NumOfTriesToRunFailedAutoStartVmInShortIntervals";
    /// The pause after all later attempts.
    long_pause: SECONDS "RetryToRunAutoStartVmLongIntervalInSeconds";
    /// How often the manager checks a machine that waits for those of higher priority.
    round: SECONDS "AutoStartVmsRunnerIntervalInSeconds";
    /// How long a machine waits for those of higher priority, in total.
    blocked: SECONDS "MaxTimeAutoStartBlockedOnPriority";
    /// How long a host may be unable to read a storage domain that other hosts can read.
    domain_failure: MINUTES "StorageDomainFailureTimeoutInMinutes";
    /// How long after its own start the manager switches no host off.
    quiet: SECONDS "DisableFenceAtStartupInSec";
    /// For how long after the manager has rebooted a host it does not consider that host silent.
    reboot: SECONDS "ServerRebootTimeout";
    /// How long a host must have been silent before the fencing policy asks sanlock whether it is alive.
    renewed: SECONDS "HostStorageLeaseAliveCheckingInterval";
}

/// The configuration of the manager.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ManagerPlan {
    pub power_management: PowerManagement,
    /// How long power management takes, in microseconds.
    pub takes: Range,
    /// How long it takes until a poll without an answer has failed, in microseconds. `None`: the time depends on why
    /// there is no answer.
    pub poll_fails: Option<Range>,
    /// The fencing policy `skip_fencing_if_sd_active`: the manager does not switch off a host that renews its host id.
    pub skips_renewing: bool,
    /// The fencing policy `hosts_with_broken_connectivity_threshold`: if at least so many percent of the hosts do not
    /// answer, the manager switches none off.
    pub skips_if_broken: Option<u64>,
    /// What the manager assumes if an order to start a machine is not answered.
    pub unanswered_start: Unanswered,
    pub settings: Settings,
    /// Whether the manager starts machines. If not, only the script does.
    pub starts: bool,
    /// Whether the manager listens for a kernel dump before it switches a host off.
    pub detects_dumps: bool,
}

/// A virtual machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VmPlan {
    pub name: String,
    /// The host on which the machine first starts.
    pub on: u8,
    /// The index of the storage that contains its disk.
    pub storage: u8,
    /// The index of the resource that is its lease.
    pub lease: Option<u16>,
    /// Of the machines that are down, those with a higher priority start first.
    pub priority: u8,
    /// How long after a loss the machine must run again, in microseconds: neither earlier nor later. For a machine with
    /// a lease, this only applies under profiles with leases.
    pub back: Option<Range>,
    /// In place of `back`: how that time follows from the timers.
    pub formula: Option<Formula>,
    pub resume: Resume,
    /// Whether the manager only watches the machine, and never starts it. All other machines are highly available.
    pub is_external: bool,
}

/// What the host agent does with a machine that an I/O error has stopped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Resume {
    /// The machine resumes as soon as the storage works again.
    Auto,
    /// The machine stays stopped.
    Leave,
    /// The machine resumes if the storage works again within 8 times io_timeout. Otherwise, the agent destroys it.
    Kill,
}

/// A command about a virtual machine or the manager. Machines are given by their index. `lasts` is the duration of the
/// event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum VmCommand {
    /// The manager and the host cannot reach each other. `lasts`: until they can.
    CutLink,
    /// A person confirms that the host was rebooted.
    BelieveDown,
    /// A person starts a machine on the host, without the manager.
    Start(u16),
    /// The process of a machine crashes on the host.
    Crash(u16),
    /// A person shuts a machine down on the host. The manager does not start it again.
    ShutDown(u16),
    /// A person stops the CPUs of a machine, which keeps its memory. `lasts`: until a person resumes it.
    Suspend(u16),
    /// A person resumes a machine that is suspended, or that an I/O error has paused.
    Resume(u16),
    /// A machine moves from the host to another one. `lasts`: how long the transfer of its memory takes.
    Migrate {
        vm: u16,
        to: u8,
        /// Whether the last answer of the new host is lost. The old host then considers the migration failed.
        answer_lost: bool,
        /// Whether the machine runs on the new host before all its memory is there. If the last answer is lost, so is
        /// the rest of the memory.
        post_copy: bool,
    },
    /// The manager's database is restored from an old copy, in which each machine is on its first host.
    RestoreDatabase,
    /// The manager stops and starts again. `lasts`: the pause between the two.
    RestartManager,
    /// The agent of the host crashes. `lasts`: until it starts again. Without `lasts`, the manager starts it.
    KillAgent,
    /// The manager reboots the host. `lasts`: how long that takes.
    Reboot,
    /// The agent falsely reports that no machine runs on its host.
    ReportDown,
    /// Like [`VmCommand::RestoreDatabase`], with `engine-backup`: machines without a lease then count as shut down.
    RestoreBackup,
    /// The kernel of the host crashes and writes a dump. `lasts`: until the host boots.
    CrashKernel,
    /// A person has power management switch the host off and on.
    Fence,
    /// A person has power management switch the host on.
    SwitchOn,
    /// The host gets an external status other than OK, for `lasts`.
    MarkUnhealthy,
    /// A person asks the manager to start a machine that is down.
    Run(u16),
    /// The guest suspends itself to memory. `lasts`: until it wakes.
    Sleep(u16),
    /// The wall clock of the manager is stepped by so many microseconds, backwards if `back` is set.
    StepManagerClock { by: Range, back: bool },
    /// A person asks the manager to have all hosts leave a lockspace for good. Without `force`, a machine with a lease
    /// in it prevents that.
    DeactivateDomain { lockspace: u8, force: bool },
}

impl VmCommand {
    /// Whether the command is about the manager, its network or its agent, and not about a VM or a host alone.
    #[doc(hidden)]
    pub const fn needs_manager(self) -> bool {
        use VmCommand::*;
        !matches!(
            self,
            Start(_)
                | Crash(_)
                | ShutDown(_)
                | Suspend(_)
                | Resume(_)
                | Migrate { .. }
                | Sleep(_)
                | CrashKernel
                | SwitchOn
        )
    }

    pub(crate) const fn fault(self) -> Option<Fault> {
        match self {
            VmCommand::CutLink => Some(Fault::CutLink),
            // Both make the manager believe that the machines of a host are down.
            VmCommand::BelieveDown | VmCommand::ReportDown => Some(Fault::Confirm),
            VmCommand::Crash(_) => Some(Fault::CrashVm),
            VmCommand::Reboot | VmCommand::CrashKernel => Some(Fault::PowerLoss),
            VmCommand::Suspend(_) => Some(Fault::SuspendVm),
            VmCommand::Migrate { .. } => Some(Fault::MigrateVm),
            VmCommand::Start(_)
            | VmCommand::ShutDown(_)
            | VmCommand::Resume(_)
            | VmCommand::RestoreDatabase
            | VmCommand::RestartManager
            | VmCommand::KillAgent
            | VmCommand::RestoreBackup
            | VmCommand::Fence
            | VmCommand::SwitchOn
            | VmCommand::MarkUnhealthy
            | VmCommand::Run(_)
            | VmCommand::StepManagerClock { .. }
            | VmCommand::DeactivateDomain { .. }
            | VmCommand::Sleep(_) => None,
        }
    }
}

/// Reads all `[[storage]]` tables, whose names must differ. Without any, there is one multipath storage, `SD1`.
/// `servers` gets each `served_by` with the index of its storage, because the hosts are read later.
pub(crate) fn read_storages(
    reader: &mut Reader<'_>,
    extras: &mut Extras,
    servers: &mut Vec<(usize, Located<String>)>,
) -> Read<Vec<StoragePlan>> {
    let kinds = [("multipath", StorageKind::Multipath), ("nfs", StorageKind::Nfs), ("hard", StorageKind::Hard)];
    let gives_up = language::row("storage", None, "fails_after").default_durations();
    let of_cluster = reader.peek_table("cluster", MultipathKeys::read)?;
    let mut names = BTreeSet::new();
    // The storages for which multipath's keys count, each with those that it has itself, and whether it has `fails_after`.
    let mut of_multipath = Vec::new();
    let mut storages = reader.array("storage", |index, table| {
        let name = table.text("name")?.map_or_else(|| format!("SD{}", index + 1), |found| found.value);
        if !names.insert(name.clone()) {
            return Err(table.error(table.at(), "name", "a unique name", format!("{name:?} again")));
        }
        let kind = table.word_or_default("kind", &kinds)?;
        let usual_gives_up = match kind {
            StorageKind::Nfs => Range::exactly(60_000_000),
            StorageKind::Multipath | StorageKind::Hard => gives_up,
        };
        let fails_after = table.durations("fails_after")?.map(|found| found.value);
        let mut storage = StoragePlan { name, kind, gives_up: fails_after.unwrap_or(usual_gives_up) };
        let mount = Mount::read(table, kind == StorageKind::Nfs, fails_after.is_some())?;
        match mount.map(Mount::fails_after) {
            Some(Some(time)) => storage.gives_up = time,
            Some(None) => storage.kind = StorageKind::Hard,
            None => {}
        }
        extras.mounts.set(index, mount);
        extras.error_policies.set(index, table.word(ErrorPolicy::KEY, &ErrorPolicy::NAMED)?.map(|found| found.value));
        servers.extend(table.text("served_by")?.map(|label| (index, label)));
        extras.reconnects.set(index, table.durations("reconnect")?.map(|found| PackedRange::new(found.value)));
        let own = MultipathKeys::read(table)?;
        match (own.positions().next(), kind) {
            (_, StorageKind::Multipath) => of_multipath.push((index, own, fails_after.is_some())),
            (None, _) => {}
            (Some((key, at)), _) => return Err(table.error(at, key, "kind = \"multipath\"", "another kind")),
        }
        Ok(storage)
    })?;
    if storages.is_empty() {
        storages.push(StoragePlan { name: "SD1".to_owned(), kind: StorageKind::Multipath, gives_up });
        of_multipath.push((0, MultipathKeys::default(), false));
    }
    for (key, at) in of_cluster.positions() {
        if of_multipath.iter().all(|(_, own, _)| own.has(key)) {
            let expected = format!("a [[storage]] of the kind multipath without its own {key}");
            return Err(reader.error(at, &format!("[cluster] {key}"), expected, "none"));
        }
    }
    extras.stated.no_path_retry = of_cluster.has(Retries::KEY)
        || of_multipath.iter().all(|(_, own, has_time)| *has_time || own.has(Retries::KEY));
    for (index, own, has_time) in of_multipath {
        match own.over(of_cluster) {
            Some(multipath) if has_time => {
                extras.multipaths.set(index, Some(PackedMultipath::new(None, multipath.timers)))
            }
            Some(multipath) => set_multipath(&mut storages[index], extras, index, multipath),
            None => {}
        }
    }
    Ok(storages)
}

pub(crate) fn set_multipath(storage: &mut StoragePlan, extras: &mut Extras, index: usize, multipath: Multipath) {
    extras.multipaths.set(index, Some(PackedMultipath::new(Some(multipath.retries), multipath.timers)));
    match multipath.fails_after() {
        Some(time) => (storage.kind, storage.gives_up) = (StorageKind::Multipath, time),
        None => storage.kind = StorageKind::Hard,
    }
}

/// Reads the name of a storage, and returns its index. `None`: the key is missing.
pub(crate) fn read_storage_index(table: &mut Reader<'_>, storages: &Names<'_>) -> Read<Option<u8>> {
    Ok(table.named("storage", storages)?.map(|found| found.value as u8))
}

/// Reads the table `[manager]`. Each key has a default. `managed` names a table of the file that needs a manager.
pub(crate) fn read_manager(table: &mut Reader<'_>, managed: Option<&str>, extras: &mut Extras) -> Read<ManagerPlan> {
    extras.has_manager = table.has("present").then_some(table.flag_or("present", true)?);
    if let (Some(false), Some(part)) = (extras.has_manager, managed) {
        return Err(table.error(table.at(), "present", format!("true in a file with [{part}]"), "false"));
    }
    extras.stated.skip_fencing_if_sd_active = table.has("skip_fencing_if_sd_active");
    extras.stated.hosts_with_broken_connectivity_threshold = table.has("hosts_with_broken_connectivity_threshold");
    (extras.stated.kdump, extras.stated.unanswered_start) = (table.has("kdump"), table.has("unanswered_start"));
    let power_management =
        [("none", PowerManagement::None), ("honest", PowerManagement::Honest), ("lies", PowerManagement::Lies)];
    let unanswered = [("unknown", Unanswered::Unknown), ("failed", Unanswered::Failed)];
    Ok(ManagerPlan {
        power_management: table.word_or_default("power_management", &power_management)?,
        takes: table.durations_or_default("takes")?,
        poll_fails: table.durations("poll_fails")?.map(|found| found.value),
        skips_renewing: table.flag("skip_fencing_if_sd_active")?,
        skips_if_broken: table.number("hosts_with_broken_connectivity_threshold")?.map(|found| found.value),
        unanswered_start: table.word_or_default("unanswered_start", &unanswered)?,
        settings: read_settings(table)?,
        detects_dumps: table.flag("kdump")?,
        starts: table.flag("starts")?,
    })
}

/// Reads all `[[vm]]` tables, whose names must differ. `leases` has the names of the resources. By default, a machine
/// has no lease, and is on the first host and the first storage.
pub(crate) fn read_vms(
    reader: &mut Reader<'_>,
    hosts: &[HostPlan],
    storages: &[StoragePlan],
    leases: &Names<'_>,
) -> Read<Vec<VmPlan>> {
    let labels = hosts.iter().map(|host| host.label.as_str()).collect();
    let storages = storages.iter().map(|storage| storage.name.as_str()).collect();
    let resumes = [("auto", Resume::Auto), ("leave", Resume::Leave), ("kill", Resume::Kill)];
    let mut names = BTreeSet::new();
    reader.array("vm", |index, table| {
        let at = table.at();
        let name = table.name("name")?.unwrap_or_else(|| Located { value: format!("vm{}", index + 1), at });
        if !names.insert(name.value.clone()) {
            return Err(table.error(name.at, "name", "a unique name", format!("{:?} again", name.value)));
        }
        let lease = table.named("lease", leases)?.map(|found| found.value as u16);
        let resume = table.word_or_default("resume", &resumes)?;
        let (back, formula) = read_downtime(table, "restart_within")?;
        Ok(VmPlan {
            name: name.value,
            on: table.named("on", &labels)?.map_or(0, |found| found.value as u8),
            storage: read_storage_index(table, &storages)?.unwrap_or(0),
            lease,
            priority: table.number_or_default("priority")? as u8,
            back,
            formula,
            is_external: table.flag("external")?,
            resume,
        })
    })
}

/// Reads the allowed downtime of a machine or a volume, as a duration or else as a formula. At most one of the
/// two results is `Some`, and neither if the key is missing.
pub(crate) fn read_downtime(table: &mut Reader<'_>, key: &'static str) -> Read<(Option<Range>, Option<Formula>)> {
    // Only a text that does not look like a duration is a formula. `durations` reports all other mistakes.
    let Some(text) = table.peek_text(key).filter(|text| parse_duration(text) == Err(DurationError::Unreadable)) else {
        return Ok((table.durations(key)?.map(|found| found.value), None));
    };
    let formula = Formula::parse(text);
    // The text was only peeked at. This marks the key as read, and finds its place for the error.
    let at = table.text(key)?.map_or(table.at(), |found| found.at);
    Ok((None, Some(formula.map_err(|(expected, found)| table.error(at, key, expected, found))?)))
}

/// Reads the keys of an event whose `word` (the value of `do`) is about VMs. `to` is the index of the host to
/// which a machine migrates, if the event names one.
pub(crate) fn read_vm_command(
    word: &str,
    table: &mut Reader<'_>,
    vms: &Names<'_>,
    lockspaces: &Names<'_>,
    to: Option<u8>,
) -> Read<VmCommand> {
    if vms.len() == 0 {
        return Err(table.error(table.at(), "do", "a [[vm]] in the file for this", "none"));
    }
    // Reads the key `vm`. The default is the first machine.
    let mut vm = || -> Read<u16> { Ok(table.named("vm", vms)?.map_or(0, |found| found.value as u16)) };
    Ok(match word {
        "cut-link" => VmCommand::CutLink,
        "confirm-rebooted" => VmCommand::BelieveDown,
        "report-down" => VmCommand::ReportDown,
        "restore-backup" => VmCommand::RestoreBackup,
        "crash-kernel" => VmCommand::CrashKernel,
        "fence-host" => VmCommand::Fence,
        "switch-on" => VmCommand::SwitchOn,
        "mark-unhealthy" => VmCommand::MarkUnhealthy,
        "run-vm" => VmCommand::Run(vm()?),
        // QEMU stops the CPUs by itself in both cases. `Extras::failed_jobs` tells them apart.
        "sleep-vm" | "fail-dump" => VmCommand::Sleep(vm()?),
        "start-vm" => VmCommand::Start(vm()?),
        "crash-vm" => VmCommand::Crash(vm()?),
        "shut-down-vm" => VmCommand::ShutDown(vm()?),
        "suspend-vm" => VmCommand::Suspend(vm()?),
        "resume-vm" => VmCommand::Resume(vm()?),
        "restore-database" => VmCommand::RestoreDatabase,
        "restart-manager" => VmCommand::RestartManager,
        "reboot-host" => VmCommand::Reboot,
        "kill-agent" => VmCommand::KillAgent,
        "step-manager-clock" => {
            let by = table.durations("by")?.ok_or_else(|| table.error(table.at(), "by", "a duration", "nothing"))?;
            VmCommand::StepManagerClock { by: by.value, back: table.flag("backwards")? }
        }
        "deactivate-domain" => {
            let lockspace = table.named("lockspace", lockspaces)?.map_or(0, |found| found.value as u8);
            VmCommand::DeactivateDomain { lockspace, force: table.flag("force")? }
        }
        "migrate-vm" => {
            let vm = vm()?;
            let Some(to) = to else { return Err(table.error(table.at(), "to", "the other host", "nothing")) };
            let (answer_lost, post_copy) = (table.flag("answer_lost")?, table.flag("post_copy")?);
            VmCommand::Migrate { vm, to, answer_lost, post_copy }
        }
        _ => unreachable!("{word} is none of these commands"),
    })
}
