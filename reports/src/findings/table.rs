//! The table of findings, the gravest first.

use super::Class::{self, Bug, Debatable, LostProtection, Overridden};
use super::Need::{self, DuplicateHostId, Event, Override, Setting};
use super::{Clients, ClusterRun, Commands, Finding, RestsOn};
use model::history::Property;

/// A run with the packages of that Debian release, which has shown the finding.
pub(super) const DEBIAN_12: ClusterRun = ClusterRun { sanlock: "3.8.5", lvm: "2.03.16", is_shown: true };
pub(super) const UNSTABLE: ClusterRun = ClusterRun { sanlock: "5.1.1", lvm: "2.03.31", is_shown: true };
/// The same with a build of LVM over the packages of unstable.
const NEWEST_LVM: ClusterRun = ClusterRun { lvm: "2.03.42", ..UNSTABLE };

pub(super) const fn not_shown(run: ClusterRun) -> ClusterRun {
    ClusterRun { is_shown: false, ..run }
}

const CAW: Need = Setting("compare-and-write leases");
const CLASSIC: Need = Setting("classic leases");
const NO_TIMEOUT: Need = Setting("leases without a timeout");
const FENCING_ALONE: Need = Setting("`persist,notimeout,nowatchdog`");
const OUTAGE: Need = Event("a loss of storage");
const LOST_ANSWER: Need = Event("a write that lands without an answer");
const LATE_WRITE: Need = Event("a write that lands after its time-out");
const RESTART: Need = Event("a kill and restart of sanlock");

const AFTER_FAILED_CONVERSION: &str =
    "After a failed `lvchange -asy`, activate the volume on no other host before it is deactivated.";

/// Creates a finding in which a lease has two owners, and that all clients can meet.
const fn owners(class: Class, scenario: &'static str, what: &'static str, needs: &'static [Need]) -> Finding {
    Finding {
        scenario,
        property: Property::Exclusion,
        cluster: &[],
        class,
        what,
        needs,
        clients: Clients::All,
        rests_on: RestsOn::Sanlock,
        prevention: "",
        commands: None,
    }
}

/// Creates a finding in which two hosts write to one volume of shared LVM.
const fn writers(class: Class, scenario: &'static str, what: &'static str, needs: &'static [Need]) -> Finding {
    Finding { property: Property::ActiveVolume, clients: Clients::Lvmlockd, ..owners(class, scenario, what, needs) }
}

/// All findings.
pub static ALL: &[Finding] = &[
    Finding {
        cluster: &[UNSTABLE],
        clients: Clients::Persistent,
        prevention: "Never kill lvmlockd while a volume is active. If a command hangs for good, reboot the host.",
        commands: Some(Commands {
            lines: "A: lvchange -aey VG/LV\n\
                A: s=$(cat /run/sanlock/sanlock.pid); kill -STOP $s; vgs & sleep 9\n\
                A: kill -9 $(cat /run/lvmlockd.pid); sleep 1; kill -CONT $s\n\
                A: sleep 8; sanlock client status    # lists no orphan\n\
                B: lvchange -aey VG/LV               # succeeds, and the volume is still active on A\n",
            were_run: true,
        }),
        ..writers(
            Bug,
            "lvm-daemon-killed-before-sanlock-reads",
            "sanlock releases the persistent leases of a dead client, which should stay as orphans. No watchdog follows.",
            &[Event(
                "a client that dies before sanlock has read its request, or during a request on a second connection",
            )],
        )
    },
    Finding {
        clients: Clients::Waiting,
        ..owners(
            Bug,
            "newcomer-takes-the-lease-early",
            "A host that has not scanned the owner yet takes its lease after 60 s of silence, not 140 s. With an \
             io_timeout above 30, a healthy owner is silent for that long, and both keep the lease.",
            &[
                Event("an io_timeout above 30, or else a loss of storage"),
                Event("an acquire before the next renewal after either host has joined"),
            ],
        )
    },
    Finding {
        clients: Clients::Sharing,
        commands: Some(Commands {
            lines: "# sanlock 5 runs with -w 0 on both hosts.\n\
                A: sanlock client init -s LS:0:DISK:0 -N 1; sanlock client init -r LS:R:DISK:1048576\n\
                A: sanlock client add_lockspace -s LS:1:DISK:0\n\
                B: sanlock client add_lockspace -s LS:2:DISK:0\n\
                A: sanlock client command -r LS:R:DISK:1048576:SH &\n\
                # Cut A off from DISK, and wait three minutes.\n\
                B: sanlock client command -r LS:R:DISK:1048576 &    # gets the lease, and A's process lives\n",
            were_run: false,
        }),
        ..owners(
            Bug,
            "sharer-expires-without-timeout",
            "The share of a silent host expires, although leases should not, and nothing stops its program.",
            &[NO_TIMEOUT, Setting("no watchdog"), OUTAGE],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::SanlockAndFencing,
        prevention: "Keep the watchdog if volumes are ever shared, as in each migration.",
        commands: Some(Commands {
            lines: "# LVM 2.03.42, and a group with --setlockargs persist,notimeout,nowatchdog.\n\
                A: lvchange -asy VG/LV\n\
                # Cut A off from DISK, and wait three minutes.\n\
                B: lvchange -aey VG/LV            # succeeds\n\
                B: sg_persist --read-keys DISK    # still lists the key of A\n",
            were_run: false,
        }),
        ..writers(
            Bug,
            "lvm-sharer-not-fenced",
            "The lock of a shared volume expires in spite of `notimeout`, so no key is removed.",
            &[FENCING_ALONE, OUTAGE],
        )
    },
    Finding {
        cluster: &[not_shown(DEBIAN_12)],
        commands: Some(Commands {
            lines: "A: sanlock client init -s LS:0:DISK:0; sanlock client init -r LS:R:DISK:1048576\n\
                A: sanlock client add_lockspace -s LS:1:DISK:0 -o 20\n\
                A: sanlock client command -r LS:R:DISK:1048576 &\n\
                # Cut A off from DISK just after a renewal. B asks at once after its join.\n\
                B: sanlock client add_lockspace -s LS:2:DISK:0 -o 5\n\
                B: sanlock client command -r LS:R:DISK:1048576 &    # gets the lease after 100 s; A keeps it for 160 s\n",
            were_run: false,
        }),
        ..owners(
            Bug,
            "mixed-io-timeouts",
            "A host that has just joined waits for a silent owner by its own io_timeout, not by the owner's longer one.",
            &[Setting("different io_timeouts in one lockspace"), OUTAGE],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::Fencing,
        prevention: "Never start a group while its volumes are active. Reboot the host.",
        commands: Some(Commands {
            lines: "# LVM 2.03.42, and a group with --setlockargs persist,notimeout,nowatchdog.\n\
                A: lvchange -aey VG/LV\n\
                A: systemctl kill -s KILL lvmlockd; sleep 1; systemctl start lvmlockd\n\
                A: vgchange --lockstart VG    # changes A's key, and does not join\n\
                # Cut A off from DISK, and wait two minutes.\n\
                B: lvchange -aey VG/LV            # succeeds\n\
                B: sg_persist --read-keys DISK    # still lists a key of A\n",
            were_run: false,
        }),
        ..writers(
            Bug,
            "lvm-fenced-wrong-generation",
            "A start of the group that fails changes the host's reservation key. Fencing then removes nothing, and reports success.",
            &[
                Setting("`persist`"),
                Event("a restart of lvmlockd, and a start of the group with an active volume"),
                OUTAGE,
            ],
        )
    },
    Finding {
        clients: Clients::Converting,
        ..owners(
            Bug,
            "caw-downgrade-unanswered",
            "A conversion to shared fails although it is on disk. The program stays exclusive, and another host shares.",
            &[CAW, LOST_ANSWER],
        )
    },
    Finding {
        prevention: AFTER_FAILED_CONVERSION,
        ..writers(
            Bug,
            "lvm-migration-unanswered",
            "`lvchange -asy` fails, although the lock is shared on disk.",
            &[CAW, LOST_ANSWER],
        )
    },
    Finding {
        prevention: AFTER_FAILED_CONVERSION,
        ..writers(
            Bug,
            "lvm-migration",
            "`lvchange -asy` fails, although the lock is shared on disk.",
            &[CLASSIC, Event("an I/O error during the conversion")],
        )
    },
    Finding {
        clients: Clients::Waiting,
        commands: Some(Commands {
            lines: "# A third host C. All three have joined LS, and A holds R. Switch A off, and wait 40 s.\n\
                B: sanlock client command -r LS:R:DISK:1048576 &    # waits for A\n\
                B: sanlock client rem_lockspace -s LS:2:DISK:0; sanlock client add_lockspace -s LS:2:DISK:0\n\
                # Wait until B has the lease.\n\
                C: sanlock client command -r LS:R:DISK:1048576 &    # gets it, too\n",
            were_run: false,
        }),
        ..owners(
            Bug,
            "removed-and-added-during-a-wait",
            "An acquire outlives its lockspace, and wins the lease for a generation that is over.",
            &[Event("a host that leaves and joins while a program there waits for a lease")],
        )
    },
    owners(
        Bug,
        "first-look-at-the-owner-is-slow",
        "A host counts an owner's silence from before a slow read, and takes the lease a few seconds before the watchdog fires.",
        &[
            Event("an owner that has joined since the host's last renewal"),
            Event("a slow read"),
            Event("a program that only the watchdog ends"),
        ],
    ),
    Finding {
        cluster: &[UNSTABLE],
        commands: Some(Commands {
            lines: "A: sanlock client init -s LS:0:DISK:0 -C 1; sanlock client init -r LS:R:DISK:1048576 -C 1\n\
                A: sanlock client add_lockspace -s LS:1:DISK:0\n\
                A: sanlock client command -r LS:R:DISK:1048576 &\n\
                B: sanlock client add_lockspace -s LS:1:DISK:0      # succeeds; with -C 0 above, it fails with -262\n\
                B: sanlock client command -r LS:R:DISK:1048576 &    # both hold the lease until A next renews\n",
            were_run: true,
        }),
        ..owners(
            LostProtection,
            "caw-host-id-taken",
            "A host joins with the host id of a live host, and takes its leases. Classic leases refuse that.",
            &[CAW, DuplicateHostId],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        prevention: "One id for each host, or [classic-leases](../reference/lvm-procedures.md#classic-leases).",
        ..writers(
            LostProtection,
            "lvm-same-host-id",
            "The second host starts the group, and activates the volume. The first writes on until its watchdog resets it.",
            &[CAW, DuplicateHostId],
        )
    },
    Finding {
        clients: Clients::SharingPersistently,
        ..owners(
            Debatable,
            "last-sharer-frees-an-orphan",
            "A process with a persistent share ends, and leaves no orphan. Another process of its host frees the lease.",
            &[Event("two processes of one host that share a lease, and no fault")],
        )
    },
    Finding {
        clients: Clients::Renaming,
        ..owners(
            Debatable,
            "late-write-undoes-a-rename",
            "A late write gives a renamed lease its old name again. A host holds it under both names, and frees it under one.",
            &[CLASSIC, LATE_WRITE],
        )
    },
    Finding {
        clients: Clients::Renaming,
        ..owners(
            Debatable,
            "repeated-rename-erases-a-share",
            "A host repeats the release of a rename, and erases the share that it has taken under the new name.",
            &[CLASSIC, Event("a write that is answered after its time-out")],
        )
    },
    Finding {
        clients: Clients::Adopting,
        ..owners(
            Debatable,
            "caw-adopted-late-free",
            "The release of an adopted lease compares nothing, and frees the next owner's lease.",
            &[CAW, LATE_WRITE],
        )
    },
    Finding {
        clients: Clients::Sharing,
        ..owners(
            Debatable,
            "late-unmark",
            "A host releases a shared lease, and shares it again. The release lands late, and hides the new share.",
            &[LATE_WRITE],
        )
    },
    owners(
        Debatable,
        "slow-writes-in-the-ballot",
        "An old vote overwrites a newer one, and a second host wins the same ballot.",
        &[CLASSIC, LATE_WRITE],
    ),
    Finding {
        cluster: &[DEBIAN_12],
        ..owners(
            Debatable,
            "daemon-crash",
            "A new sanlock joins at once, and so frees the leases of programs that work on until the watchdog resets the host.",
            &[
                RESTART,
                Setting("a fixed host name, which 3.9.5 and 5.1.1 have by default, and 3.8.5 with `our_host_name`"),
            ],
        )
    },
    Finding {
        cluster: &[UNSTABLE],
        ..owners(Debatable, "caw-daemon-crash", "As `daemon-crash`, but under any host name.", &[CAW, RESTART])
    },
    Finding {
        cluster: &[DEBIAN_12],
        prevention: "[safe-restart](../reference/lvm-procedures.md#safe-restart)",
        ..writers(
            Debatable,
            "lvm-sanlock-restarted",
            "sanlock and lvmlockd are killed, and the group is started again. The watchdog ends the overlap after one or two minutes.",
            &[RESTART, Setting("compare-and-write leases or a fixed host name, neither of which 3.8.5 has by default")],
        )
    },
    Finding {
        clients: Clients::Disconnecting,
        ..owners(
            Debatable,
            "client-hangs-up-and-lives-on",
            "sanlock takes a closed connection for a dead program, and releases its lease.",
            &[Event("a program that closes its connection and works on")],
        )
    },
    owners(
        Debatable,
        "look-at-the-owner-answered-late",
        "A host compares an old timestamp with the present time, and takes the lease of a healthy host.",
        &[Event("one thread of sanlock without CPU for two minutes")],
    ),
    Finding {
        clients: Clients::Sharing,
        ..owners(
            Debatable,
            "caw-split-read",
            "An exclusive acquire misses a host that begins to share the lease between two pieces of one read.",
            &[CAW, Setting("a high host id"), Event("a disk that serves the pieces of a read out of order")],
        )
    },
    Finding {
        cluster: &[DEBIAN_12],
        prevention: "[safe-restart](../reference/lvm-procedures.md#safe-restart). Leave the marker: wdmd then does not start, and the host is reset in time.",
        ..writers(
            Overridden,
            "lvm-reset-of-the-services",
            "lvmlockd, sanlock and wdmd are killed and started again while a volume is active. No watchdog ends the overlap.",
            &[RESTART, Override("wdmd's marker `/dev/shm/wdmd` is removed")],
        )
    },
    Finding {
        cluster: &[UNSTABLE],
        prevention: "[remove-and-drop](../reference/lvm-procedures.md#remove-and-drop)",
        ..writers(
            Overridden,
            "lvm-storage-lost-dropped",
            "The host is not reset, and writes again when its storage returns.",
            &[OUTAGE, Override("the locks are dropped while a volume is active")],
        )
    },
    Finding {
        cluster: &[DEBIAN_12],
        prevention: "A working watchdog. `doctor --etc` checks the option.",
        ..writers(
            Overridden,
            "lvm-storage-lost-no-watchdog",
            "Nothing stops a host whose locks have expired.",
            &[OUTAGE, Override("sanlock runs with `-w 0`, as Debian's package of 3.8.5 starts it")],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::Fencing,
        prevention: "An array that keeps them, as [set-up-fencing](../reference/lvm-procedures.md#set-up-fencing) asks, and a reboot of each fenced host.",
        ..writers(
            Overridden,
            "lvm-fenced-keys-forgotten",
            "The array forgets its reservations, and a fenced host writes again.",
            &[FENCING_ALONE, OUTAGE, Event("a power loss of the array"), Override("the group lacks `ptpl`")],
        )
    },
    owners(
        Overridden,
        "host-id-expires-without-timeout",
        "A host joins with the host id of a silent host, whose programs work on.",
        &[CLASSIC, NO_TIMEOUT, Setting("no watchdog"), DuplicateHostId, OUTAGE],
    ),
    owners(
        Overridden,
        "late-mark-between-two-scans",
        "A late dead mark brings back a host's old record, and another host waits only for the io_timeout in it.",
        &[
            CLASSIC,
            LATE_WRITE,
            OUTAGE,
            Setting("a longer io_timeout than before the reboot"),
            Override("a fenced host boots although a command that marks it has timed out"),
        ],
    ),
    owners(
        Overridden,
        "caw-leave-frees-successor",
        "A leaving daemon frees the host id that another host has taken over.",
        &[CAW, DuplicateHostId, Event("a daemon that stalls for minutes while it leaves")],
    ),
    Finding {
        clients: Clients::PassingNumHosts,
        ..owners(
            Overridden,
            "num-hosts-lowered",
            "sanlock overlooks a host that uses the lease.",
            &[CLASSIC, Override("a client passes a `num_hosts` that is too low")],
        )
    },
];
