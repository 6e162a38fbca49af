//! The *trial*: a scenario with fixed times, which the cluster and the simulator both run.
//!
//! The seed draws each time and setting that the file gives as a range. The ranges that a trial still has are
//! *allowances*: the cluster acts at the lower end, but emulated hosts need some time that the simulator does not model. So
//! the simulator draws from the whole range, and its runs together are the prediction.

use crate::aim::{self, Aim};
use crate::commands::MultipathSettings;
use crate::image::Releases;
use crate::record::Record;
use crate::repeatable::{FAULTS_LEFT_OUT, check};
use crate::{SECOND, clients, digest, moments, remarks, stand_ins, storage};
use lease_core::api::Mode;
use model::Setup;
use model::setup::{Host, LockspaceIx};
use scenarios::delays::PathTimers;
use scenarios::origin::is_own;
use scenarios::{Behaviours, Case, Command, LvmOrder, PerFault, ProfileName, RandomStream, Range, Scenario};

/// A host is back no sooner than this after it went down.
pub(crate) const BOOT: u64 = 25 * SECOND;
/// The shortest pause between two commands that a host chooses itself: with LVM, and with plain leases.
const PAUSES: [u64; 2] = [10 * SECOND, 4 * SECOND];
/// How much longer than in the simulator a host needs for such a command, with LVM and with plain leases.
const COMMANDS: [u64; 2] = [8 * SECOND, 5 * SECOND];
/// How long a command of LVM runs before it asks for its first lock.
const LOCK_REQUEST: u64 = SECOND;
/// How much longer the start of a group takes if it registers a key: LVM runs a long shell script for that.
const REGISTRATION: u64 = 12 * SECOND;

/// A scenario with fixed times, for hosts with certain releases.
#[derive(Clone, Debug)]
pub struct Trial {
    pub(crate) scenario: Scenario,
    pub(crate) profile: ProfileName,
    pub(crate) seed: u64,
    pub(crate) setup: Setup,
    /// See [`Record::aims_and_failovers`].
    pub(crate) aims_and_failovers: bool,
    /// Whether the hosts log their renewals, for the aims and the margins.
    pub(crate) follows_renewals: bool,
    pub(crate) aims: Vec<Aim>,
    /// Whether the file forbids them, and that is not left out.
    pub(crate) forbids_failed_writes: bool,
    /// Where the trial differs from the file, each as a sentence.
    pub remarks: Vec<String>,
}

impl Trial {
    /// Fixes the times of a scenario. Without a seed, a scenario of plain leases that expects two owners gets one that
    /// shows them, and any other gets 0. Fails if hosts with these releases cannot run the scenario.
    pub fn new(original: &Scenario, releases: &Releases, seed: Option<u64>) -> Result<Trial, String> {
        Trial::make(original, releases, seed, true)
    }

    /// Returns the trial that a record has run, if the scenario is still the same.
    pub fn of_record(original: &Scenario, record: &Record) -> Result<Trial, String> {
        Trial::make(original, &record.releases, Some(record.seed), record.aims_and_failovers)
    }

    fn make(
        original: &Scenario,
        releases: &Releases,
        seed: Option<u64>,
        aims_and_failovers: bool,
    ) -> Result<Trial, String> {
        check(original)?;
        let has_vms = !original.vms.is_empty();
        let mut scenario = if has_vms { stand_ins::replace_vms(original)? } else { original.clone() };
        if !original.lvm.is_empty() {
            let changed = releases.lvm.parse().and_then(|release| original.with_lvm_release(release));
            let remedy = "--suite chooses other packages, and --overlay adds your own build";
            scenario =
                changed.map_err(|why| format!("{}: the guests' LVM does not fit: {why}. {remedy}", original.file))?;
        }
        if scenario.needs_sanlock_5() && !releases.has_sanlock_5() {
            let (file, found) = (&original.file, &releases.sanlock);
            return Err(format!("{file}: expected guests with sanlock 5, found {found}. Use --suite unstable"));
        }
        let profile = if releases.has_sanlock_5() { ProfileName::Sanlock51 } else { ProfileName::Sanlock385 };
        let left_out = FAULTS_LEFT_OUT.iter().filter(|fault| scenario.faults.get(**fault).is_some());
        let mut remarks: Vec<_> =
            left_out.map(|it| format!("[faults.{}] is left out: these clients end at SIGTERM.", it.id())).collect();
        FAULTS_LEFT_OUT.iter().for_each(|fault| scenario.faults.set(*fault, None));
        if std::mem::take(&mut scenario.run.heal) {
            remarks.push("The recovery phase is left out.".to_owned());
        }
        if std::mem::take(&mut scenario.behaviours) != Behaviours::default() {
            remarks.push("[behaviours] is left out.".to_owned());
        }
        remarks.extend(storage::as_on_guests(&mut scenario, aims_and_failovers && has_own_limits(original)));
        let of_seed = |seed| Trial::of_seed(scenario.clone(), profile, seed, has_vms, remarks.clone());
        let mut trial = match seed {
            None if scenario.lvm.is_empty() => clients::telling_trial(&scenario, profile, &of_seed),
            seed => of_seed(seed.unwrap_or(0)),
        };
        if aims_and_failovers {
            trial.add_aims_and_failovers(original);
        }
        trial.forbids_failed_writes = original.forbidden().failed_write && (has_vms || !original.lvm.is_empty());
        trial.remarks.splice(..0, remarks::on_limits(&trial, original));
        Ok(trial)
    }

    fn add_aims_and_failovers(&mut self, original: &Scenario) {
        self.aims_and_failovers = true;
        // A procedure may change the io_timeout.
        self.follows_renewals = has_own_limits(original) && original.lvm.procedures.is_empty();
        let obstacle = aim::obstacle(original);
        if let Some(why) = &obstacle
            && self.follows_renewals
        {
            self.remarks.push(format!("The faults are not aimed at the worst moment, because {why}."));
        }
        stand_ins::add_starts(&mut self.scenario, original, self.seed);
        let mut end = self.duration();
        let is_aimed = self.follows_renewals && obstacle.is_none();
        if is_aimed {
            aim::drop_late_events(&mut self.scenario);
            // An aim may cause a reset that the run of the seed did not have, so the script cannot end each one.
            if original.lvm.is_empty() {
                self.scenario.workload.reboot = Range::exactly(original.workload.reboot.low.max(BOOT));
            }
        }
        // The aims prolong the trial, and the requests of a failover must reach its end.
        if is_aimed && !original.vms.is_empty() {
            let mut aimed = self.scenario.clone();
            aim::plan(&mut aimed, self.profile, self.seed);
            end = aimed.run.duration.low;
        }
        stand_ins::add_failovers(&mut self.scenario, original, end);
        if is_aimed {
            self.aims = aim::plan(&mut self.scenario, self.profile, self.seed);
        }
    }

    fn of_seed(
        mut scenario: Scenario,
        profile: ProfileName,
        seed: u64,
        has_vms: bool,
        mut remarks: Vec<String>,
    ) -> Trial {
        fix_settings(&mut scenario, profile, seed);
        let mut dice = RandomStream::new(seed, "trial");
        scenario.run.duration = Range::exactly(dice.within(scenario.run.duration));
        scenario.workload.reboot = Range::exactly(dice.within(scenario.workload.reboot).max(BOOT));
        // The cluster cuts the paths for as long as the file says, so the run that gives the times reconnects at once.
        let mut timed = scenario.clone();
        for storage in 0..scenario.storages.len() {
            timed.set_reconnect(storage, Some(Range::exactly(0)));
        }
        if scenario.lvm.is_empty() {
            clients::write_out(&mut timed, profile, seed);
        } else {
            moments::fix(&mut timed, profile, seed);
        }
        scenario.script = timed.script;
        scenario.run = timed.run;
        scenario.workload = timed.workload;
        // A stand-in ends only if sanlock ends it.
        if has_vms {
            scenario.script.retain(|event| !matches!(event.command, Command::Exit(_)));
        }
        scenario.faults = PerFault::all(None);
        for event in &mut scenario.script {
            let at = dice.within(event.at);
            let delay = if matches!(event.command, Command::Lvm(LvmOrder::Run(..))) { LOCK_REQUEST } else { 0 };
            event.at = Range::new(at, at + delay);
            let usual = if let Command::Fault(fault) = event.command { Some(fault.usual_length()) } else { None };
            let Some(lasts) = event.lasts.or(usual).map(|lasts| dice.within(lasts)) else { continue };
            event.lasts = Some(match event.command {
                Command::PowerLoss if lasts < BOOT => {
                    remarks.push(format!("A host that loses power stays off for {} s.", BOOT / SECOND));
                    Range::exactly(BOOT)
                }
                _ => Range::exactly(lasts),
            });
        }
        remarks.dedup();
        let setup = Case::new(&scenario, profile, seed).setup;
        Trial {
            forbids_failed_writes: false,
            scenario,
            profile,
            seed,
            setup,
            aims_and_failovers: false,
            follows_renewals: false,
            aims: Vec::new(),
            remarks,
        }
    }

    pub(crate) fn duration(&self) -> u64 {
        self.scenario.run.duration.low
    }

    /// Returns a host's io_timeout in a lockspace, in seconds. `None`: no lease can expire there.
    pub(crate) fn expiring_io_timeout(&self, host: Host, lockspace: LockspaceIx) -> Option<u64> {
        let index = usize::from(lockspace.0);
        let has_leases = self.scenario.resources.iter().any(|resource| resource.lockspace == lockspace.0);
        if !has_leases || !self.scenario.lockspaces[index].format.has_timeout() {
            return None;
        }
        Some(self.setup.hosts[usize::from(host.0)].memberships[index].io_timeout.into())
    }

    /// Whether all storages are mounted with NFS. If not, all are disks of iSCSI.
    pub(crate) fn has_nfs(&self) -> bool {
        self.scenario.mount(0).is_some()
    }

    pub(crate) fn multipath(&self, storage: u8) -> MultipathSettings {
        self.scenario.multipath(storage.into()).expect("each disk has got settings").into()
    }

    /// Returns a name for what the cluster is asked to do. It changes when a record of the trial becomes outdated.
    pub fn digest(&self) -> String {
        let Scenario { hosts, script, storages, lvm, .. } = &self.scenario;
        let hosts = hosts
            .iter()
            .map(|it| format!("{} {} {} {}", it.host_id, it.io_timeout.low, it.starts.low, it.use_watchdog));
        let events = script
            .iter()
            .map(|it| format!("{} {:?} {} {:?}", it.word, it.host, it.at.low, it.lasts.map(|lasts| lasts.low)));
        let storages = (0..storages.len() as u8).map(|storage| match self.scenario.mount(storage.into()) {
            Some(mount) => mount.to_string(),
            None => self.multipath(storage).no_path_retry,
        });
        let own_timeouts = (0..self.scenario.lockspaces.len()).filter_map(|index| self.scenario.own_io_timeout(index));
        let storages = storages.chain(own_timeouts.map(|seconds| seconds.to_string()));
        let groups = lvm
            .groups
            .iter()
            .map(|it| format!("{} {:?} {} {}", it.persist, it.caw, it.adopt, it.kill_command.is_some()));
        let volumes = lvm.volumes.iter().map(|volume| {
            let shared = if volume.mode == Mode::Shared { " shared" } else { "" };
            let disk = if volume.is_vm_disk { " vm" } else { "" };
            format!("{:?} {:?}{shared}{disk}", volume.on, volume.standby)
        });
        let unnamed =
            (0..self.scenario.hosts.len() as u8).filter(|it| self.scenario.draws_names(Host(*it), self.profile));
        let no_repair = (!lvm.is_empty() && !self.scenario.repairs_groups()).then(|| "no repair".to_owned());
        let stock = unnamed.map(|host| format!("{host} draws names")).chain(no_repair);
        let mut lines: Vec<_> = hosts.chain(events).chain(storages).chain(groups).chain(volumes).chain(stock).collect();
        if let Some(multipath) = self.scenario.multipath(0).filter(|it| it.timers != PathTimers::USUAL) {
            lines.push(format!("timers {} {}", multipath.timers.polling_interval, multipath.timers.fast_io_fail_tmo));
        }
        for Aim { fault, from, phase, aligns_wdmd, .. } in &self.aims {
            lines.push(format!("aim {fault} {from} {phase:?} {aligns_wdmd}"));
        }
        digest(&[lines.join("\n").as_bytes(), &self.duration().to_le_bytes()])
    }
}

/// Whether this is a user's file with `never` or `max_downtime`.
fn has_own_limits(scenario: &Scenario) -> bool {
    is_own(scenario) && scenario.limits_harm()
}

/// Draws the settings of the hosts, and adds their allowances.
fn fix_settings(scenario: &mut Scenario, profile: ProfileName, seed: u64) {
    let Case { setup, starts, .. } = Case::new(scenario, profile, seed);
    let lockspace = (0..scenario.lockspaces.len()).find(|index| scenario.own_io_timeout(*index).is_none());
    for ((plan, host), start) in scenario.hosts.iter_mut().zip(&setup.hosts).zip(starts) {
        if let Some(index) = lockspace {
            plan.io_timeout = Range::exactly(u64::from(host.memberships[index].io_timeout));
        }
        plan.starts = Range::exactly(start.0);
    }
    let registration = if scenario.lvm.groups.iter().any(|group| group.persist) { REGISTRATION } else { 0 };
    let (kind, work) = (usize::from(scenario.lvm.is_empty()), &mut scenario.workload);
    work.rejoin = Range::new(work.rejoin.low, work.rejoin.low + COMMANDS[kind] + registration);
    let pause = work.retry.low.max(PAUSES[kind]);
    work.retry = Range::new(pause, pause + COMMANDS[kind]);
}
