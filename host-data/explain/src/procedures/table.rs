//! The table of procedures. No procedure starts a group's locks before a check that none of its volumes is active,
//! except an adoption, which is meant for active volumes.

#![allow(clippy::single_range_in_vec_init, reason = "`releases` lists ranges, and most procedures have only one")]

use super::{Names, Procedure, Step};
use std::ops::RangeInclusive;

/// All procedures, in the order of the manual.
pub static ALL: [&Procedure; 15] = [
    &START_LOCKS,
    &SAFE_RESTART,
    &ENABLE_ADOPTION,
    &ADOPT_BY_OPTION,
    &ADOPT_BY_COMMAND,
    &KILL_COMMAND,
    &REMOVE_AND_DROP,
    &NEW_TIMEOUT,
    &ENABLE_GLOBAL_LOCK,
    &DISABLE_GLOBAL_LOCK,
    &CLASSIC_LEASES,
    &CLASSIC_LEASES_BY_OPTION,
    &SET_UP_FENCING,
    &START_WITH_KEY,
    &REPEAT_FENCING,
];

const ANY_RELEASE: &[RangeInclusive<u32>] = &[0..=u32::MAX];
/// In the releases between, lvmlockd waits for ever for the result of its own adoption.
const WITH_ADOPT_OPTION: &[RangeInclusive<u32>] = &[0..=24, 41..=u32::MAX];
const WITH_FENCING: &[RangeInclusive<u32>] = &[37..=u32::MAX];

/// Starts the services and a group's locks.
pub static START_LOCKS: Procedure = Procedure {
    name: "start-locks",
    purpose: "Start the lock services and the locks of a group on this host.",
    caution: "With an active volume, a start can free its lock. If the check fails after a crash of lvmlockd alone, \
        adopt the locks. After a crash of sanlock, reboot the host. After a loss of storage, first deactivate the \
        volumes. The group that has the global lock must be started, too.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: true,
    scenario: None,
    steps: |names| vec![no_active_volume(names), run(START_SERVICES), start_group(names)],
};

/// Restarts the services while they hold no lock.
pub static SAFE_RESTART: Procedure = Procedure {
    name: "safe-restart",
    purpose: "Restart lvmlockd, sanlock and its watchdog daemon wdmd while they hold no lock.",
    caution: "If a step fails or hangs, reboot the host: that ends the use of the volumes together with their locks. A \
        plain `systemctl restart` is no shortcut. With an active volume it hangs, and kills the process by which \
        sanlock would make the volumes unwritable after a loss of storage.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: true,
    scenario: Some("lvm-reset-of-the-services-safely"),
    steps: |names| [stop_group(names), restart_services(), vec![start_group(names)]].concat(),
};

/// Prepares [`ADOPT_BY_OPTION`].
pub static ENABLE_ADOPTION: Procedure = Procedure {
    name: "enable-adoption",
    purpose: "Let lvmlockd record its locks, so that the next one can adopt them after a crash.",
    caution: "In LVM 2.03.25 to 2.03.40, `--adopt 1` hangs lvmlockd after a crash, although systemd calls it active. \
        Do not use it with a group that fences. If your unit gives lvmlockd other options, add them to the file.",
    releases: WITH_ADOPT_OPTION,
    tried: &["2.03.16"],
    is_for_all_hosts: false,
    concerns_all_groups: true,
    scenario: Some("lvm-daemon-restart-adopted"),
    steps: |names| {
        let option = new_option("/etc/systemd/system/lvmlockd.service.d/adopt.conf", "ADOPT=--adopt 1");
        [stop_group(names), option, vec![start_group(names)]].concat()
    },
};

/// Lets a new lvmlockd adopt all recorded locks by itself.
pub static ADOPT_BY_OPTION: Procedure = Procedure {
    name: "adopt-by-option",
    purpose: "After a crash of lvmlockd, let a new one adopt the locks that the old one has recorded.",
    caution: "The old lvmlockd must have run with `--adopt 1` (enable-adoption), which hangs in LVM 2.03.25 to \
        2.03.40. If a step fails, or the group fences, deactivate the volumes and reboot the host.",
    releases: WITH_ADOPT_OPTION,
    tried: &["2.03.16"],
    is_for_all_hosts: false,
    concerns_all_groups: true,
    scenario: Some("lvm-daemon-restart-adopted"),
    steps: |names| {
        let answers = check("lvmlockd answers", "timeout 60 lvmlockctl --info");
        vec![has_lockspace(names), run("systemctl start lvmlockd"), answers, no_orphan(names)]
    },
};

/// Adopts the lockspace and each lock with a command of LVM.
pub static ADOPT_BY_COMMAND: Procedure = Procedure {
    name: "adopt-by-command",
    purpose: "After a crash of lvmlockd, adopt the lock of each active volume.",
    caution: "lvmlockd must start without its option `--adopt`. Run `lvchange` for each volume that is active on this \
        host, with `-asy` for a shared one. If a step fails, or the group fences, deactivate the volumes and reboot \
        the host.",
    releases: &[25..=u32::MAX],
    tried: &["2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: true,
    scenario: Some("lvm-daemon-restart-adopted-by-command"),
    steps: |names| {
        let group = run(format!("vgchange --lockstart --lockopt adopt {}", names.group));
        let start = vec![has_lockspace(names), run("systemctl start lvmlockd"), group];
        [start, activate(names, "adopt"), vec![no_orphan(names)]].concat()
    },
};

/// Where [`KILL_COMMAND`] puts its script.
pub const KILL_SCRIPT: &str = "/usr/local/sbin/kill-vg";

/// Sets `lvmlockctl_kill_command`.
pub static KILL_COMMAND: Procedure = Procedure {
    name: "kill-command",
    purpose: "Let a host that loses its storage make its volumes unwritable, so that it needs no reset.",
    caution: "Set it on each host. The script has about 40 s, so multipath must fail the waiting writes by then. Only \
        after its success does lvmlockd drop the locks. In a group with the option `notimeout`, sanlock does not \
        run it.",
    releases: &[12..=u32::MAX],
    tried: &["2.03.16", "2.03.31", "2.03.40", "2.03.42"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-storage-lost-kill-command"),
    steps: |_| {
        const SETTING: &str = "global/lvmlockctl_kill_command";
        let content = format!(
            "#!/bin/sh\nvolumes=\"{}\"\ndmsetup wipe_table --force -S \"$volumes\" || exit 1\n\
             ! dmsetup table -S \"$volumes\" 2>&1 | grep -v ' error *$'\n",
            volumes_of("$1")
        );
        vec![
            check("no kill command is set yet", format!("! lvm config {SETTING}")),
            Step::Install { path: KILL_SCRIPT, content },
            run(format!("chmod +x {KILL_SCRIPT}")),
            run(format!("echo '{SETTING}=\"{KILL_SCRIPT}\"' >> /etc/lvm/lvm.conf")),
            check("LVM reads the setting", format!("lvm config {SETTING}")),
        ]
    },
};

/// Frees a group from its volumes without its disk.
pub static REMOVE_AND_DROP: Procedure = Procedure {
    name: "remove-and-drop",
    purpose: "After a loss of storage, give up the volumes and then the locks, before the watchdog resets the host.",
    caution: "LVM's own commands fail without the disk, and leave the volumes active. If a volume is left, do not drop \
        the locks: let the watchdog reset the host, or power it off.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-storage-lost-deactivated"),
    steps: |names| {
        vec![
            Step::EndUsers,
            run(format!("dmsetup remove --retry -S '{}'", volumes_of(&names.group))),
            no_active_volume(names),
            run(format!("lvmlockctl --drop {}", names.group)),
        ]
    },
};

/// Changes `lvmlockd --sanlock-timeout`.
pub static NEW_TIMEOUT: Procedure = Procedure {
    name: "new-timeout",
    purpose: "Change the io_timeout of all shared groups.",
    caution: "Two hosts with different io_timeouts can own the same lease. So no host may go past the wait before \
        all have reached it. Change multipath's `no_path_retry` there, too. If your unit gives lvmlockd other options, \
        add them to the file.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: true,
    concerns_all_groups: true,
    scenario: Some("lvm-new-timeout"),
    steps: |names| {
        let Names { group, timeout, .. } = names;
        let path = "/etc/systemd/system/lvmlockd.service.d/timeout.conf";
        let option = new_option(path, &format!("TIMEOUT=--sanlock-timeout {timeout}"));
        let shown = format!("sanlock client status -D | grep -A4 '^s lvm_{group}:' | grep -w io_timeout={timeout}");
        let start = vec![Step::WaitForAllHosts, start_group(names), check("the group has the new io_timeout", shown)];
        [stop_group(names), option, start].concat()
    },
};

/// Gives a group the global lock.
pub static ENABLE_GLOBAL_LOCK: Procedure = Procedure {
    name: "enable-global-lock",
    purpose: "Put the global lock into a group, after the group that had it was removed or has given it up.",
    caution: "Choose one group that all hosts have started. With two global locks, hosts do not exclude each other.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-global-lock-moved"),
    steps: |names| {
        let works = check("LVM gets the global lock", "! vgs 2>&1 | grep -i 'global lock'");
        vec![run(format!("lvmlockctl --gl-enable {}", names.group)), works]
    },
};

/// Takes the global lock from a group.
pub static DISABLE_GLOBAL_LOCK: Procedure = Procedure {
    name: "disable-global-lock",
    purpose: "Take the global lock out of a group, because another group has one or is to get it.",
    caution: "Exactly one group that all hosts see must have the global lock in the end.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: None,
    steps: |names| vec![run(format!("lvmlockctl --gl-disable {}", names.group))],
};

/// Creates a group with classic leases, by sanlock's setting.
pub static CLASSIC_LEASES: Procedure = Procedure {
    name: "classic-leases",
    purpose: "Create a group with classic leases, although sanlock 5 prefers compare-and-write.",
    caution: "The setting counts for each group that this host creates later. The host must have no started group: \
        stop them as in safe-restart. If another group has the global lock, start it again (start-locks) before \
        `vgcreate`.",
    releases: ANY_RELEASE,
    tried: &["2.03.16", "2.03.31"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-same-host-id-classic"),
    steps: |names| {
        let setting = run("echo 'use_compare_and_write = no' >> /etc/sanlock/sanlock.conf");
        [vec![setting], restart_services(), create_classic(names, "")].concat()
    },
};

/// Creates a group with classic leases, by LVM's option.
pub static CLASSIC_LEASES_BY_OPTION: Procedure = Procedure {
    name: "classic-leases-by-option",
    purpose: "Create a group with classic leases, without a change to sanlock's settings.",
    caution: "Without `nocaw`, sanlock 5 makes compare-and-write leases wherever the disk has that command.",
    releases: &[39..=u32::MAX],
    tried: &["2.03.42"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-same-host-id-classic"),
    steps: |names| create_classic(names, " --setlockargs nocaw"),
};

/// Sets `--setlockargs persist` for an existing group.
pub static SET_UP_FENCING: Procedure = Procedure {
    name: "set-up-fencing",
    purpose: "Let the hosts of a group fence a silent host, by the removal of its reservation key.",
    caution: "It needs sanlock 4.2 or newer on all hosts, and an array that keeps its reservations through a power \
        loss, which `ptpl` asks for. Without multipath, leave out the first file and `multipathd`.",
    releases: WITH_FENCING,
    tried: &["2.03.42"],
    is_for_all_hosts: true,
    concerns_all_groups: false,
    scenario: Some("lvm-fenced"),
    steps: |names| {
        let content = "defaults {\n    reservation_key file\n}\n".to_owned();
        let multipath =
            vec![Step::Install { path: "/etc/multipath/conf.d/keys.conf", content }, run("multipathd reconfigure")];
        let change = |option| format!("vgchange {option} {}", names.group);
        // LVM refuses the changes until sanlock has first read the records of the other hosts.
        let knows_hosts = format!("sanlock client gets -h 1 | grep -A1 '^s lvm_{}:' | grep '^h '", names.group);
        let changes = [
            change("--lockstart"),
            format!("until {knows_hosts}; do sleep 5; done"),
            change("--setpersist y --persist start"),
            change("--setpersist ptpl"),
            change("--setlockargs persist"),
        ];
        let changes = changes.map(Step::RunOnOneHost);
        let wait = vec![Step::WaitForAllHosts];
        [multipath, stop_group(names), wait.clone(), changes.to_vec(), wait, vec![start_with_key(names)]].concat()
    },
};

/// Starts a group that fences.
pub static START_WITH_KEY: Procedure = Procedure {
    name: "start-with-key",
    purpose: "Start a group that fences on a new host, or on one that was fenced.",
    caution: "A plain start registers no first key. If the check fails, reboot the host: with a key, its old volumes \
        could write again.",
    releases: WITH_FENCING,
    tried: &["2.03.42"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: None,
    steps: |names| vec![no_active_volume(names), start_with_key(names)],
};

/// Makes lvmlockd forget that its fencing has failed.
pub static REPEAT_FENCING: Procedure = Procedure {
    name: "repeat-fencing",
    purpose: "Activate a volume after this host has failed to fence its owner.",
    caution: "First repair the paths to all disks of the group. lvmlockd remembers the failure, and `force` only makes \
        it fence again. With an older LVM, activate the volume on another host, or reboot the silent one.",
    releases: &[42..=u32::MAX],
    tried: &["2.03.42"],
    is_for_all_hosts: false,
    concerns_all_groups: false,
    scenario: Some("lvm-fenced-again-by-force"),
    steps: |names| activate(names, "force"),
};

const START_SERVICES: &str = "systemctl start wdmd sanlock lvmlockd";

fn run(command: impl Into<String>) -> Step {
    Step::Run(command.into())
}

fn check(that: &'static str, command: impl Into<String>) -> Step {
    Step::Check { that, command: command.into() }
}

/// Returns the selection of `dmsetup` for a group's volumes, without the one that has its locks. Unlike LVM's commands,
/// `dmsetup` needs neither the disk nor lvmlockd.
fn volumes_of(group: &str) -> String {
    format!("vg_name={group} && lv_name!=lvmlock")
}

/// An error of `dmsetup` is a line of output, too, and so fails the check.
fn no_active_volume(names: &Names) -> Step {
    let command = format!("! dmsetup table -S '{}' 2>&1 | grep -v 'No devices'", volumes_of(&names.group));
    check("no volume of the group is active", command)
}

/// A new sanlock has no orphans, and a start of the group would free the locks of its active volumes.
fn has_lockspace(names: &Names) -> Step {
    check("sanlock still has the group's lockspace", format!("sanlock client status | grep '^s lvm_{}:'", names.group))
}

fn no_orphan(names: &Names) -> Step {
    check("no lock of the group is still an orphan", sanlock_lacks(&format!("^r lvm_{}:.*ORPHAN", names.group)))
}

/// Returns a command that fails if sanlock's status has a line with this pattern, or if sanlock does not answer.
pub fn sanlock_lacks(pattern: &str) -> String {
    format!("s=$(sanlock client status) && ! echo \"$s\" | grep '{pattern}'")
}

fn start_group(names: &Names) -> Step {
    run(format!("vgchange --lockstart {}", names.group))
}

fn start_with_key(names: &Names) -> Step {
    run(format!("vgchange --lockstart --persist start {}", names.group))
}

fn stop_group(names: &Names) -> Vec<Step> {
    let change = |option| run(format!("vgchange {option} {}", names.group));
    vec![Step::EndUsers, change("--activate n"), no_active_volume(names), change("--lockstop")]
}

/// Returns a command that restarts wdmd and sanlock, and fails instead if sanlock has a lockspace.
pub fn restart_if_idle(has_lvmlockd: bool) -> String {
    let lvmlockd = if has_lvmlockd { " lvmlockd" } else { "" };
    format!(
        "{} && systemctl stop{lvmlockd} sanlock wdmd && systemctl start wdmd sanlock{lvmlockd}",
        sanlock_lacks("^s ")
    )
}

fn restart_services() -> Vec<Step> {
    let is_idle = check("sanlock runs, and has no lockspace", sanlock_lacks("^s "));
    vec![is_idle, run("systemctl stop lvmlockd sanlock wdmd"), run(START_SERVICES)]
}

/// Restarts lvmlockd with a further option. Each file has the same command line and sets one variable of it, so that
/// two files do not undo each other. `$OPTIONS` is that of LVM's own unit.
fn new_option(path: &'static str, variable: &str) -> Vec<Step> {
    let content = format!(
        "[Service]\nEnvironment=\"{variable}\"\nExecStart=\n\
         ExecStart=/sbin/lvmlockd --foreground $OPTIONS $ADOPT $TIMEOUT\n"
    );
    vec![
        check("sanlock runs, and has no lockspace of LVM", sanlock_lacks("^s lvm_")),
        Step::Install { path, content },
        run("systemctl daemon-reload"),
        run("systemctl restart lvmlockd"),
    ]
}

fn activate(names: &Names, option: &str) -> Vec<Step> {
    let command = |volume| run(format!("lvchange -aey --lockopt {option} {}/{volume}", names.group));
    names.volumes.iter().map(command).collect()
}

fn create_classic(Names { group, disk, .. }: &Names, option: &str) -> Vec<Step> {
    let kind = format!("! sanlock client status -D | grep -A20 '^s lvm_{group}:' | grep -w caw=1");
    vec![run(format!("vgcreate --shared{option} {group} {disk}")), check("the leases are classic", kind)]
}
