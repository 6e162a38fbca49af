//! The shell commands that make guests into the cluster of a trial. `repeatable.rs` has checked all names in them.

use crate::Releases;
use crate::repeatable::DATA_OFFSET;
use crate::trial::Trial;
use explain::procedures::{CLASSIC_LEASES, CLASSIC_LEASES_BY_OPTION, ENABLE_ADOPTION, Procedure, SET_UP_FENCING};
use model::lvm::{LvmCommand, LvmVerb};
use model::setup::{Host, LockspaceIx, ResourceIx};
use scenarios::{Command, LvmOrder, LvmPlan, Scenario};

/// The host id with which groups are created. No host of a scenario has used its own id then.
const CREATOR: u64 = 250;
/// Linux's target puts a disk's serial number behind this.
const WWID_PREFIX: &str = "36001405";

/// A disk of the array. Its index is its number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Disk {
    storage: u8,
    /// The group that it belongs to. `None`: it has plain leases, or is empty.
    group: Option<u8>,
}

/// Returns the disks of a scenario. With LVM, each group has one on each storage that it uses, its locks' first. Each
/// command that needs an empty disk has one, too, on the last storage.
pub(crate) fn disks_of(scenario: &Scenario) -> Vec<Disk> {
    let Scenario { lvm, lockspaces, storages, script, hosts, .. } = scenario;
    if lvm.is_empty() {
        return (0..storages.len() as u8).map(|storage| Disk { storage, group: None }).collect();
    }
    let of_locks = (0..).zip(lockspaces).map(|(group, it)| Disk { storage: it.storage, group: Some(group) });
    let mut disks = Vec::new();
    for disk in of_locks.chain(lvm.volumes.iter().map(|it| Disk { storage: it.storage, group: Some(it.group) })) {
        if !disks.contains(&disk) {
            disks.push(disk);
        }
    }
    let extensions = script.iter().filter(|it| matches!(it.command, Command::Lvm(LvmOrder::Run(LvmVerb::Extend, _))));
    let extensions: usize = extensions.map(|event| event.host.map_or(hosts.len(), |_| 1)).sum();
    let creations = lvm.procedures.iter().filter(|(_, name)| creates_a_group(name)).count();
    disks.extend(vec![Disk { storage: storages.len() as u8 - 1, group: None }; extensions + creations]);
    disks
}

/// Whether a procedure creates a group of its own, on an empty disk.
pub(crate) fn creates_a_group(procedure: &str) -> bool {
    [CLASSIC_LEASES.name, CLASSIC_LEASES_BY_OPTION.name].contains(&procedure)
}

/// multipath's settings for one disk.
pub(crate) struct MultipathSettings {
    /// A number, `fail` or `queue`.
    pub(crate) no_path_retry: String,
    pub(crate) polling_interval: u32,
    pub(crate) fast_io_fail_tmo: u32,
}

/// Returns the command that writes multipath.conf for the disks with these numbers. A host has only one value for each
/// timer, so the first disk decides those.
pub(crate) fn multipath_conf(disks: &[MultipathSettings], has_keys: bool) -> String {
    let Some(MultipathSettings { polling_interval, fast_io_fail_tmo, .. }) = disks.first() else {
        return String::new();
    };
    let mut maps = String::new();
    for (number, MultipathSettings { no_path_retry, .. }) in disks.iter().enumerate() {
        maps += &format!(
            "  multipath {{\n    wwid {WWID_PREFIX}{number:025}\n    alias disk{number}\n    no_path_retry {no_path_retry}\n  }}\n"
        );
    }
    let keys = if has_keys { "  reservation_key file\n" } else { "" };
    format!(
        "cat >/etc/multipath.conf <<END\ndefaults {{\n  find_multipaths no\n  polling_interval {polling_interval}\n  \
         fast_io_fail_tmo {fast_io_fail_tmo}\n{keys}}}\nmultipaths {{\n{maps}}}\nEND\n"
    )
}

/// Returns the commands that mount the storage with this index as vdsm does, with these options.
pub(crate) fn mount_command(storage: usize, options: &str) -> String {
    let export = if options.contains("vers=4") { "/" } else { "/export" };
    let address = format!("10.1.0.{}", storage + 1);
    format!(
        "mkdir -p /mnt/{storage}\nmount -t nfs -o {options},nosharecache,nolock {address}:{export} /mnt/{storage}\n"
    )
}

/// Writes the commands of one trial.
pub(crate) struct Commands<'a> {
    trial: &'a Trial,
    releases: &'a Releases,
    disks: Vec<Disk>,
}

impl<'a> Commands<'a> {
    pub(crate) fn new(trial: &'a Trial, releases: &'a Releases) -> Commands<'a> {
        Commands { trial, releases, disks: disks_of(&trial.scenario) }
    }

    /// Makes the array serve its disks.
    pub(crate) fn serve(&self) -> String {
        let serve = |storage: u8| {
            let disks = self.disks.iter().enumerate().filter(|(_, disk)| disk.storage == storage);
            format!("serve {}{}", storage + 1, disks.map(|(number, _)| format!(" {number}")).collect::<String>())
        };
        let mut commands: Vec<_> = (0..self.trial.scenario.storages.len() as u8).map(serve).collect();
        if self.trial.has_nfs() {
            commands.push(format!("serve-files {}", self.disks.len()));
        }
        commands.join(" && ")
    }

    /// Attaches the disks of a host that has just started. `number` is that of its guest.
    pub(crate) fn attach(&self, number: usize) -> String {
        if self.trial.has_nfs() {
            return self.mount(number);
        }
        let Scenario { lvm, storages, .. } = &self.trial.scenario;
        let settings: Vec<_> = self.disks.iter().map(|disk| self.trial.multipath(disk.storage)).collect();
        let has_keys = lvm.groups.iter().any(|group| group.persist) && !self.runs(&SET_UP_FENCING);
        let conf = multipath_conf(&settings, has_keys);
        format!("set -e\n{conf}attach {number} {} {}", storages.len(), self.disks.len())
    }

    fn mount(&self, number: usize) -> String {
        let mut script = format!("set -e\nattach {number} 0 0\n");
        for storage in 0..self.trial.scenario.storages.len() {
            let options = self.trial.scenario.mount(storage).expect("all storages have them");
            script += &mount_command(storage, &options.to_string());
        }
        script.trim_end().to_owned()
    }

    /// Attaches the disks of a host, gives it the scenario's settings, and starts its services.
    pub(crate) fn boot(&self, host: Host, number: usize) -> String {
        let Scenario { hosts, lvm, .. } = &self.trial.scenario;
        let plan = &hosts[usize::from(host.0)];
        let name = hosts.iter().position(|other| other.host_name == plan.host_name).unwrap_or_default() + 1;
        let draws_names = self.trial.scenario.draws_names(host, self.trial.profile);
        let name = if draws_names { String::new() } else { format!("our_host_name = host{name}\\n") };
        // Only the debug log has each renewal.
        let log = if self.trial.follows_renewals { "debug_renew = 1\\nlogfile_priority = 7\\n" } else { "" };
        // The daemon listens only after it has drawn its name.
        let wait = if draws_names { "\nuntil sanlock client status >/dev/null 2>&1; do sleep 1; done" } else { "" };
        let adopts = lvm.groups.iter().any(|group| group.adopt) && !self.runs(&ENABLE_ADOPTION);
        // Debian 12 turns the watchdog off in /etc/default/sanlock.
        format!(
            "{attach}\nrm -f /etc/default/sanlock\nmkdir -p /etc/sanlock\n\
             printf 'use_watchdog = {watchdog}\\n{name}{log}' >/etc/sanlock/sanlock.conf\n\
             echo 'local/host_id={id}' >/etc/lvm/lvmlocal.conf\n\
             echo 'OPTIONS=\"--sanlock-timeout {timeout}{adopt}\"' >/run/lab/lvmlockd\n\
             systemctl start wdmd sanlock{lvmlockd}{wait}",
            attach = self.attach(number),
            watchdog = u8::from(plan.use_watchdog),
            id = plan.host_id,
            timeout = plan.io_timeout.low,
            adopt = if adopts { " --adopt 1" } else { "" },
            lvmlockd = if lvm.is_empty() { "" } else { " lvmlockd" },
        )
    }

    /// Returns the host whose settings format the disks. The simulator formats them with the shortest io_timeout.
    pub(crate) fn formatter(&self) -> Host {
        let hosts = (0..).zip(&self.trial.scenario.hosts);
        Host(hosts.min_by_key(|(_, plan)| plan.io_timeout.low).map_or(0, |(index, _)| index))
    }

    /// Creates the groups and volumes, or formats the plain leases, on a host that has booted.
    pub(crate) fn format(&self) -> String {
        let Scenario { lvm, lockspaces, resources, hosts, .. } = &self.trial.scenario;
        let timeout = hosts[usize::from(self.formatter().0)].io_timeout.low;
        let mut lines = vec![format!("set -e # with the io_timeout {timeout}")];
        if lvm.is_empty() {
            let kind = |lockspace: u8| match self.releases.has_sanlock_5() {
                true => format!(" -C {}", u8::from(lockspaces[usize::from(lockspace)].format.is_caw())),
                false => String::new(),
            };
            for lockspace in 0..lockspaces.len() as u8 {
                let area = self.lockspace(LockspaceIx(lockspace), 0);
                let timeout = self.trial.setup.lockspace(LockspaceIx(lockspace)).io_timeout;
                lines.push(format!("sanlock client init -s {area} -o {timeout}{}", kind(lockspace)));
            }
            for (resource, plan) in (0..).zip(resources) {
                lines.push(format!(
                    "sanlock client init -r {}{}",
                    self.lease(ResourceIx(resource)),
                    kind(plan.lockspace)
                ));
            }
            return lines.join("\n");
        }
        lines.push(format!("echo 'local/host_id={CREATOR}' >/etc/lvm/lvmlocal.conf"));
        // The first group that is created gets the global lock.
        let mut groups: Vec<_> = (0..).zip(&lvm.groups).collect();
        groups.sort_by_key(|(_, plan)| !plan.has_global_lock);
        for (group, plan) in &groups {
            let mut disks = self.disks_where(|disk| disk.group == Some(*group));
            lines.push(format!("vgcreate --shared{} {} {}", self.lock_options(*group), plan.name, disks.remove(0)));
            for disk in disks {
                // LVM takes only a disk that has the keys of the group. That of the creator is in its first generation.
                if plan.persist && !self.runs(&SET_UP_FENCING) {
                    let key = 0x1000_0000_0001_0000 + CREATOR;
                    lines.push(format!("lvmpersist start --ourkey {key:#x} --access sh --device {disk}"));
                }
                lines.push(format!("vgextend {} {disk}", plan.name));
            }
        }
        let volumes = lvm.locked_volumes().filter(|(_, volume)| volume.exists);
        lines.extend(volumes.map(|(lock, _)| format!("{} --activate n", self.create(ResourceIx(lock)))));
        lines.extend(
            groups
                .first()
                .filter(|(_, it)| !it.has_global_lock)
                .map(|(_, it)| format!("lvmlockctl --gl-disable {}", it.name)),
        );
        lines.push("vgchange --lockstop".to_owned());
        // `vgchange` does not wait for sanlock.
        lines.push("while sanlock client gets | grep -q .; do sleep 1; done".to_owned());
        lines.join("\n")
    }

    /// Returns the empty disks.
    pub(crate) fn spare_disks(&self) -> Vec<String> {
        self.disks_where(|disk| disk.group.is_none())
    }

    /// Returns a command of LVM. `spare_disk` is called if it needs an empty disk.
    pub(crate) fn lvm(&self, command: LvmCommand, spare_disk: impl FnOnce() -> String) -> String {
        let words = command.words(&self.trial.setup);
        let end_users = || format!("volumes end {}", self.device(command.lock));
        match command.verb {
            LvmVerb::Create => format!("{} --activate ey", self.create(command.lock)),
            LvmVerb::Deactivate => format!("{}; {words}", end_users()),
            LvmVerb::Remove => format!("{}; {words} --yes", end_users()),
            LvmVerb::Unmap => format!("{}; dmsetup remove --retry {}", end_users(), self.device(command.lock)),
            LvmVerb::RemoveGroup => format!("{words} --yes"),
            LvmVerb::Extend => format!("{words} {}", spare_disk()),
            _ => words,
        }
    }

    /// Starts a group in the way of a careful host, unless it is started. `has_run` says whether a procedure has.
    pub(crate) fn tend(&self, group: u8, has_run: impl Fn(&Procedure) -> bool) -> String {
        let plan = &self.trial.scenario.lvm.groups[usize::from(group)];
        let fences = plan.persist && (!self.runs(&SET_UP_FENCING) || has_run(&SET_UP_FENCING));
        let careful = if self.trial.scenario.repairs_groups() { "" } else { "--only-start " };
        format!("tend {careful}{}{}", plan.name, if fences { " --persist start" } else { "" })
    }

    /// Returns the name that device-mapper gives to a volume.
    pub(crate) fn device(&self, lock: ResourceIx) -> String {
        self.trial.setup.lvm.lock(lock).name.replace('-', "--").replace('/', "-")
    }

    /// Joins all lockspaces of plain leases side by side, as a simulated host does.
    pub(crate) fn join_all(&self, host: Host) -> String {
        let mut script = String::new();
        for lockspace in 0..self.trial.scenario.lockspaces.len() as u8 {
            script += &format!("{} & joins=\"$joins $!\"\n", self.join(host, LockspaceIx(lockspace)));
        }
        script + "for join in $joins; do wait $join || failed=1; done; exit ${failed:-0}"
    }

    /// Joins a lockspace of plain leases, unless the host has joined it.
    fn join(&self, host: Host, lockspace: LockspaceIx) -> String {
        let plan = &self.trial.scenario.hosts[usize::from(host.0)];
        let own_timeout = self.trial.scenario.own_io_timeout(lockspace.0.into()).map(u64::from);
        let (area, timeout) = (self.lockspace(lockspace, plan.host_id), own_timeout.unwrap_or(plan.io_timeout.low));
        format!(
            "sanlock client inq_lockspace -s {area} >/dev/null || sanlock client add_lockspace -s {area} -o {timeout}"
        )
    }

    /// Acquires a plain lease in a new process of this name, which then writes a block of its own.
    pub(crate) fn acquire(&self, client: &str, resource: ResourceIx) -> String {
        let (lease, block) = (self.lease(resource), DATA_OFFSET / 4096 + u64::from(resource.0));
        format!(
            "holder {client} {lease} {} {block}",
            self.path_of(self.trial.setup.resource(resource).place.disk.0.into())
        )
    }

    pub(crate) fn lease(&self, resource: ResourceIx) -> String {
        let (setup, place) = (&self.trial.setup, self.trial.setup.resource(resource).place);
        format!("{}:{}:{}", setup.resource_text(resource), self.path_of(place.disk.0.into()), place.offset)
    }

    /// Whether the script runs a procedure. The set-up then leaves out what that procedure is to set up.
    fn runs(&self, procedure: &Procedure) -> bool {
        self.trial.scenario.lvm.procedures.iter().any(|(_, name)| name == procedure.name)
    }

    fn lockspace(&self, lockspace: LockspaceIx, host_id: u64) -> String {
        let plan = &self.trial.scenario.lockspaces[usize::from(lockspace.0)];
        format!("{}:{host_id}:{}:{}", plan.name, self.path_of(plan.storage.into()), plan.offset)
    }

    fn lock_options(&self, group: u8) -> String {
        let Scenario { lvm, lockspaces, .. } = &self.trial.scenario;
        let plan = &lvm.groups[usize::from(group)];
        let choices = [
            (plan.persist, "persist"),
            (!lockspaces[usize::from(group)].format.has_timeout(), "notimeout"),
            (!plan.has_watchdog, "nowatchdog"),
            (plan.caw == Some(true), "caw"),
            (plan.caw == Some(false), "nocaw"),
        ];
        let chosen: Vec<_> = choices.into_iter().filter_map(|(is_chosen, word)| is_chosen.then_some(word)).collect();
        let persist = if plan.persist { " --setpersist y" } else { "" };
        if chosen.is_empty() || self.runs(&SET_UP_FENCING) {
            String::new()
        } else {
            format!("{persist} --setlockargs {}", chosen.join(","))
        }
    }

    fn create(&self, lock: ResourceIx) -> String {
        let lvm: &LvmPlan = &self.trial.scenario.lvm;
        let (_, volume) = lvm.locked_volumes().find(|(it, _)| *it == lock.0).expect("it is the lock of a volume");
        let disk = &self.disks_where(|disk| *disk == Disk { storage: volume.storage, group: Some(volume.group) })[0];
        format!(
            "lvcreate --yes --zero n --size 4M --name {} {} {disk}",
            volume.name,
            lvm.groups[usize::from(volume.group)].name
        )
    }

    fn disks_where(&self, is_wanted: impl Fn(&Disk) -> bool) -> Vec<String> {
        self.disks
            .iter()
            .enumerate()
            .filter(|(_, disk)| is_wanted(disk))
            .map(|(number, _)| self.path_of(number))
            .collect()
    }

    /// Returns the device of a disk, or with NFS its file. There each storage has one.
    fn path_of(&self, disk: usize) -> String {
        if self.trial.has_nfs() { format!("/mnt/{disk}/disk{disk}") } else { format!("/dev/mapper/disk{disk}") }
    }
}
