//! The *trial*: a scenario with fixed times, which the cluster and the simulator both run.
//!
//! The seed draws each time and setting that the file gives as a range. The ranges that a trial still has are
//! *allowances*: the cluster acts at the lower end, but emulated hosts need some time that the simulator does not model. So
//! the simulator draws from the whole range, and its runs together are the prediction.

use crate::commands::MultipathSettings;
use crate::image::Releases;
use crate::repeatable::{FAULTS_LEFT_OUT, check};
use crate::{SECOND, clients, digest, moments, stand_ins};
use lease_core::api::Mode;
use model::Setup;
use model::setup::Host;
use scenarios::{
    Behaviours, Case, Command, LvmOrder, Mount, PerFault, ProfileName, RandomStream, Range, Scenario, StorageKind,
};

/// A host is back no sooner than this after it went down.
pub(crate) const BOOT: u64 = 25 * SECOND;
/// How much later a mended path works: iSCSI logs in again, and multipathd tests the path up to twice.
const PATH_RETURN: Range = Range::secs(0, 15);
/// multipathd tests the paths so often. `no_path_retry` counts these tests.
pub(crate) const POLLING: u64 = 5 * SECOND;
/// How long iSCSI and multipath need to give up a silent path. Only then do the retries begin.
const PATH_LOSS: Range = Range::secs(5, 20);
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
    /// Where the trial differs from the file, each as a sentence.
    pub remarks: Vec<String>,
}

impl Trial {
    /// Fixes the times of a scenario. Without a seed, a scenario of plain leases that expects two owners gets one that
    /// shows them, and any other gets 0. Fails if hosts with these releases cannot run the scenario.
    pub fn new(original: &Scenario, releases: &Releases, seed: Option<u64>) -> Result<Trial, String> {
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
        if has_vms {
            remarks.push(stand_ins::REMARK.to_owned());
        }
        if std::mem::take(&mut scenario.run.heal) {
            remarks.push("The recovery phase is left out.".to_owned());
        }
        if std::mem::take(&mut scenario.behaviours) != Behaviours::default() {
            remarks.push("[behaviours] is left out.".to_owned());
        }
        let of_seed = |seed| Trial::of_seed(scenario.clone(), profile, seed, has_vms, remarks.clone());
        Ok(match seed {
            None if scenario.lvm.is_empty() => clients::telling_trial(&scenario, profile, &of_seed),
            seed => of_seed(seed.unwrap_or(0)),
        })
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
        // The cluster cuts the paths for as long as the file says. The hosts need their own time to reconnect.
        for storage in 0..scenario.storages.len() {
            scenario.set_reconnect(storage, None);
        }
        if scenario.lvm.is_empty() {
            clients::write_out(&mut scenario, profile, seed);
        } else {
            moments::fix(&mut scenario, profile, seed);
        }
        // A stand-in ends only if sanlock ends it.
        if has_vms {
            scenario.script.retain(|event| !matches!(event.command, Command::Exit(_)));
        }
        for storage in 0..scenario.storages.len() {
            scenario.set_reconnect(storage, Some(scenario.mount(storage).map_or(PATH_RETURN, Mount::reconnect)));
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
        Trial { scenario, profile, seed, setup, remarks }
    }

    pub(crate) fn duration(&self) -> u64 {
        self.scenario.run.duration.low
    }

    /// Whether all storages are mounted with NFS. If not, all are disks of iSCSI.
    pub(crate) fn has_nfs(&self) -> bool {
        self.scenario.mount(0).is_some()
    }

    pub(crate) fn no_path_retry(&self, storage: u8) -> String {
        let storage = &self.scenario.storages[usize::from(storage)];
        match (storage.kind, (storage.gives_up.low - PATH_LOSS.low) / POLLING) {
            (StorageKind::Hard, _) => "queue".to_owned(),
            (_, 0) => "fail".to_owned(),
            (_, retries) => retries.to_string(),
        }
    }

    pub(crate) fn multipath(&self, storage: u8) -> MultipathSettings {
        MultipathSettings { no_path_retry: self.no_path_retry(storage), polling_interval: 5, fast_io_fail_tmo: 5 }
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
            None => self.no_path_retry(storage),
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
        let lines: Vec<_> = hosts.chain(events).chain(storages).chain(groups).chain(volumes).chain(stock).collect();
        digest(&[lines.join("\n").as_bytes(), &self.duration().to_le_bytes()])
    }
}

/// Draws the settings of hosts and storages, and adds their allowances.
fn fix_settings(scenario: &mut Scenario, profile: ProfileName, seed: u64) {
    let Case { setup, starts, .. } = Case::new(scenario, profile, seed);
    let lockspace = (0..scenario.lockspaces.len()).find(|index| scenario.own_io_timeout(*index).is_none());
    for ((plan, host), start) in scenario.hosts.iter_mut().zip(&setup.hosts).zip(starts) {
        if let Some(index) = lockspace {
            plan.io_timeout = Range::exactly(u64::from(host.memberships[index].io_timeout));
        }
        plan.starts = Range::exactly(start.0);
    }
    for storage in &mut scenario.storages {
        let retries = storage.gives_up.low / POLLING * POLLING;
        storage.gives_up = Range::new(retries.saturating_add(PATH_LOSS.low), retries.saturating_add(PATH_LOSS.high));
    }
    let registration = if scenario.lvm.groups.iter().any(|group| group.persist) { REGISTRATION } else { 0 };
    let (kind, work) = (usize::from(scenario.lvm.is_empty()), &mut scenario.workload);
    work.rejoin = Range::new(work.rejoin.low, work.rejoin.low + COMMANDS[kind] + registration);
    let pause = work.retry.low.max(PAUSES[kind]);
    work.retry = Range::new(pause, pause + COMMANDS[kind]);
}
