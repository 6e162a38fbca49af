//! Computes the [`Allowance`] of a file. In doubt it allows more: all faults may strike one host, one after the other.

use super::asked::{Asked, AskedFault, SECOND, has_event};
use crate::commands::ClientCommand;
use crate::error_policy::ErrorPolicy;
use crate::faults::{Fault, Trigger};
use crate::mount::Mount;
use crate::pool::PoolCommand;
use crate::scenario::{Area, Command, Scenario};
use crate::vms::VmCommand;
use crate::vms::{Resume, StorageKind, StoragePlan, VmPlan};
use Fault::*;
use model::checker::allowance::{Allowance, Need};
use model::manager::PowerManagement;
use model::pool::PoolTask;
use std::collections::BTreeSet;

const ENDLESS: u64 = u64::MAX;
const CRASHES: &[Fault] = &[PowerLoss, Fence, Reinstall];
const CUTS: &[Fault] = &[CutOne, CutAll, PathFails, ReadsFail, WritesFail, Revoke];
const STALLS: &[Fault] = &[TaskStall, DaemonStall, HostPause, ClockStop];
const SILENCES: &[Fault] = &[CutLink, LoseAnswers, DelayMessages, HostPause, ClockStop];
const ERRORS: &[Fault] = &[IoError, LostAnswer, ShortIo, Torn, TornInside, CawUnanswered, CawLost, CawLandsLate];
const DELAYS: &[Fault] = &[SlowIo, NearTimeout, LateWrite, LateAnswer, SplitRead];
/// From one stamp until the next is on disk, there are two writes and a read.
const IOS_OF_RENEWAL: u64 = 3;
/// A lockspace fails eight io_timeouts after its last stamp. The renewals before and after an outage can take half of that.
const TIMEOUTS_OF_FATAL_OUTAGE: u64 = 4;

struct Faults<'a> {
    scenario: &'a Scenario,
    asked: &'a Asked,
}

fn sum(times: impl IntoIterator<Item = u64>) -> u64 {
    times.into_iter().fold(0, u64::saturating_add)
}

/// Whether a host may take over the id of another. To a ballot, that is a reboot.
fn may_share_id(Scenario { hosts, .. }: &Scenario) -> bool {
    let ids: BTreeSet<_> = hosts.iter().map(|host| host.host_id).collect();
    ids.len() < hosts.len() || hosts.iter().any(|host| !host.ids.is_empty())
}

/// Returns how long cuts can hold back one I/O, in microseconds.
pub(super) fn longest_hang(scenario: &Scenario, asked: &Asked) -> u64 {
    let faults = Faults { scenario, asked };
    sum([faults.in_a_row(&[CutOne, CutAll]), faults.recovery()])
}

pub(super) fn allowance(scenario: &Scenario, asked: &Asked) -> Allowance {
    let faults = Faults { scenario, asked };
    let has = |kinds: &[Fault]| faults.of(kinds).next().is_some();
    let (timeout, of_io) = (asked.shortest_timeout, faults.io_delay());
    let (cut, stall) = (faults.in_a_row(CUTS), faults.in_a_row(STALLS));
    let held_io = sum([cut, faults.in_a_row(&[TaskStall]), of_io]);
    let is_started = has_event(scenario, |it| *it == Command::StartDaemon);
    let restart =
        faults.of(&[DaemonKill]).map(|kill| if is_started { 0 } else { kill.lasts.low }).min().unwrap_or(ENDLESS);
    let loses_answer =
        has_event(scenario, |it| matches!(it, Command::Vm(VmCommand::Migrate { answer_lost: true, .. })));
    let removes_lease = has_event(
        scenario,
        |it| matches!(it, Command::Pool(PoolCommand::Task(PoolTask::RemoveLease(name))) if scenario.resources.iter().any(|lease| lease.name.as_bytes() == name.text())),
    );
    let is_fenced = has(SILENCES) && scenario.manager.power_management == PowerManagement::Honest;
    let recovery = if has(CUTS) { sum([faults.recovery(), SECOND]) } else { 0 };
    let outage = sum([faults.in_a_row(&[CUTS, STALLS].concat()), recovery]).div_ceil(SECOND) + of_io / SECOND;
    let may_be_reset = is_fenced
        || outage.saturating_mul(SECOND) >= TIMEOUTS_OF_FATAL_OUTAGE * timeout
        || has(&[DaemonKill, WdmdKill, WdmdStall, HostPause]);
    // A poll that fails can begin before the fault, and end after it.
    let is_silent = faults.in_a_row(SILENCES) >= scenario.manager.settings.grace / 2;
    let is_given_up = has(&[PowerLoss]) || is_silent;
    let migration_fails = loses_answer || scenario.faults.get(MigrateVm).is_some();
    let shuts_down = has(&[MigrateVm]) && has_event(scenario, |it| matches!(it, Command::Vm(VmCommand::ShutDown(_))));
    // The source of a migration also resumes if the new copy ends at once.
    let ends_copy = shuts_down || may_be_reset || is_given_up || has(CRASHES) || has(&[CrashVm]);
    let leaves_copy = has(&[MigrateVm]) && (migration_fails || ends_copy);
    let pauses = |vm: &VmPlan| scenario.error_policy(vm.storage.into()) == ErrorPolicy::Stop;
    let pauses_vm = faults.can_fail_vm() && (scenario.vms.is_empty() || scenario.vms.iter().any(pauses));
    // The agent destroys such a VM before the manager starts it elsewhere, unless that cannot reach the host.
    let is_killed = |vm: &VmPlan| vm.resume == Resume::Kill;
    let acts_on_vms = |fault: Fault| fault.is_about_vms() && !SILENCES.contains(&fault);
    let has_orders = has_event(scenario, |it| matches!(it, Command::Vm(_)) && it.fault().is_none_or(acts_on_vms));
    let resumes_late = scenario.vms.is_empty()
        || !scenario.has_manager()
        || !scenario.vms.iter().all(is_killed)
        || has_orders
        || Fault::ALL.iter().any(|fault| acts_on_vms(*fault) && scenario.faults.get(*fault).is_some())
        || is_silent;
    let mut allowance = Allowance::default();
    for (need, is_allowed) in [
        (Need::Crash, has(CRASHES)),
        (Need::Reboot, may_be_reset || may_share_id(scenario) || !faults.keep_hosts_off()),
        (Need::DaemonKill, has(&[DaemonKill])),
        (Need::DaemonRestart, restart != ENDLESS),
        (Need::DaemonStall, has(&[DaemonStall, HostPause])),
        (Need::WdmdStall, has(&[WdmdStall, HostPause])),
        (Need::TaskStall, stall > 0 && sum([stall, cut, of_io / IOS_OF_RENEWAL]) >= timeout),
        (Need::SlowIo, held_io >= SECOND),
        (Need::Timeout, has(&CUTS[2..]) || has(ERRORS) || cut.max(asked.slowest_io[0]) >= timeout || of_io == ENDLESS),
        (Need::TornTimeout, faults.of(&[Torn]).any(|torn| torn.lasts.high >= timeout)),
        (Need::ReadError, has(&[IoError, LostAnswer, PathFails, ReadsFail, Revoke])),
        (Need::WriteError, has(&[IoError, LostAnswer, Torn, TornInside, PathFails, WritesFail, Revoke])),
        (Need::SplitRead, has(&[SplitRead])),
        (
            Need::Waiting,
            scenario.lvm.is_empty()
                && (scenario.workload.nowait_one_in != 1 || has_event(scenario, |it| matches!(it, Command::Spawn(_)))),
        ),
        (Need::LinkCut, has(SILENCES)),
        (Need::LongerLinkCut, is_given_up),
        (
            Need::LateReport,
            has(&[DelayMessages, LoseAnswers])
                || has_event(scenario, |it| *it == Command::Vm(VmCommand::RestoreDatabase)),
        ),
        (Need::StorageCut, has(CUTS)),
        (Need::VmCrash, has(&[CrashVm]) || shuts_down),
        (Need::VmError, pauses_vm),
        (Need::VmStop, pauses_vm || has(&[SuspendVm]) || leaves_copy),
        (Need::Migration, has(&[MigrateVm])),
        (Need::SecondMigration, migration_fails || faults.of(&[MigrateVm]).count() > 1),
        (Need::FailedMigration, migration_fails),
        (Need::StaleRequest, resumes_late),
        (Need::LeaseRemoval, removes_lease),
        (Need::PoolManagerEnd, is_fenced || asked.faults.iter().any(|fault| fault.ends_pool_manager(scenario))),
    ] {
        allowance.allow_if(need, is_allowed);
    }
    allowance.has_third_host = scenario.hosts.len() > 2;
    allowance.outage = outage;
    allowance.stall = faults.in_a_row(&[DaemonStall, WdmdStall, HostPause, ClockStop]).div_ceil(SECOND);
    allowance.exit = sum([faults.exit(), stall]).div_ceil(SECOND);
    allowance.restart = restart / SECOND;
    allowance
}

// All times are microseconds.
impl Faults<'_> {
    fn of(&self, kinds: &[Fault]) -> impl Iterator<Item = &AskedFault> {
        self.asked.faults.iter().filter(|fault| kinds.contains(&fault.stated))
    }

    /// Returns how long these faults can last without a gap.
    fn in_a_row(&self, kinds: &[Fault]) -> u64 {
        // In a hard case, a random fault comes twice.
        let total = sum(self.of(kinds).map(|it| it.lasts.high.saturating_mul(if it.event.is_some() { 1 } else { 2 })));
        let drawn = self.of(kinds).filter(|it| it.event.is_none() && it.stated.trigger() == Trigger::Timed);
        let mut pauses = drawn.filter_map(|it| self.scenario.faults.get(it.stated)).map(|wish| wish.rate.low / 2);
        if pauses.any(|pause| pause <= total) { ENDLESS } else { total }
    }

    /// Whether hosts lose power, and each stays off for good.
    fn keep_hosts_off(&self) -> bool {
        let scenario = self.scenario;
        let is_final = |fault: &AskedFault| {
            fault.lasts.low == ENDLESS
                && fault.event.is_some_and(|it| scenario.script[it].command.fault() == Some(PowerLoss))
        };
        let mut crashes = self.of(CRASHES).peekable();
        crashes.peek().is_some()
            && crashes.all(is_final)
            && !scenario.run.heal
            && !has_event(scenario, |it| matches!(it, Command::PowerOn | Command::Vm(VmCommand::SwitchOn)))
    }

    /// Returns by how much faults of single I/Os can delay a renewal.
    fn io_delay(&self) -> u64 {
        let (kinds, timeout) = ([ERRORS, DELAYS].concat(), self.asked.shortest_timeout);
        let of_renewals = self.of(&kinds).filter(|fault| matches!(fault.area, Area::Any | Area::Delta));
        sum(of_renewals.map(|fault| {
            let fails = ERRORS.contains(&fault.stated) || fault.stated == NearTimeout || fault.lasts.high >= timeout;
            let is_single =
                fault.event.is_some_and(|index| matches!(self.scenario.script[index].command, Command::Io { .. }));
            match (is_single, fails) {
                (true, true) => sum([fault.lasts.high, timeout, timeout]),
                (true, false) => fault.lasts.high,
                (false, true) => ENDLESS,
                (false, false) => IOS_OF_RENEWAL * fault.lasts.high,
            }
        }))
    }

    /// Returns how long a host may need to use its storage again when it is back.
    fn recovery(&self) -> u64 {
        (0..self.scenario.storages.len()).map(|index| self.recovery_of(index)).max().unwrap_or(0)
    }

    fn recovery_of(&self, storage: usize) -> u64 {
        let reconnect = match self.scenario.server(storage) {
            Some(_) => self.scenario.reconnect(storage),
            None => self.scenario.reconnection(storage).map(|it| it.after(self.in_a_row(&[CutOne, CutAll, PathFails]))),
        };
        let waits = [reconnect, self.scenario.mount(storage).and_then(Mount::wait_to_open)];
        sum(waits.into_iter().flatten().map(|wait| wait.high))
    }

    /// Whether the I/O of a VM can fail. That takes a path that fails, or a cut that outlasts the patience of the storage.
    fn can_fail_vm(&self) -> bool {
        let (scenario, cut) = (self.scenario, self.in_a_row(&[CutOne, CutAll]));
        let gives_up = |(index, storage): (usize, &StoragePlan)| {
            storage.kind != StorageKind::Hard && sum([self.recovery_of(index), cut]) >= storage.gives_up.low
        };
        self.of(&[PathFails, Revoke]).next().is_some() || cut > 0 && scenario.storages.iter().enumerate().any(gives_up)
    }

    /// Returns how long a process can go on after its lockspace has failed.
    fn exit(&self) -> u64 {
        let Scenario { workload, hosts, vms, lvm, .. } = self.scenario;
        let has_own_rules = workload.killpath_one_in + workload.restrict_one_in + workload.persistent_one_in > 0
            || has_event(self.scenario, |it| {
                matches!(
                    it,
                    Command::Ask(..)
                        | Command::Client(
                            _,
                            ClientCommand::Killpath(_) | ClientCommand::Restrict(_) | ClientCommand::LeaveChild
                        )
                )
            });
        // A VM waits for its I/O, and no signal deactivates a volume.
        if has_own_rules || !vms.is_empty() || !lvm.is_empty() {
            return ENDLESS;
        }
        let grace = hosts.iter().map(|host| host.kill_grace * SECOND).max().unwrap_or(0);
        let until_kill = if self.of(&[IgnoreTerm, ProcessStop]).next().is_some() { grace } else { 0 };
        let slow_death = self.of(&[SlowDeath]).map(|fault| fault.lasts.high);
        // The daemon signals once a second.
        sum([2 * SECOND, until_kill, workload.term_exit.high, workload.kill_exit.high].into_iter().chain(slow_death))
    }
}
