//! The table of findings, the gravest first.

use super::Class::{self, Bug, Debatable, LostProtection, Overridden};
use super::Need::{
    self, Caw, Circumstance, Classic, DuplicateHostId, NoTimeout, Override, RareRenewals, Sanlock5, Timeout,
};
use super::{Clients, ClusterRun, Finding, RestsOn, Variation};
use explain::weak_points::Behaviour;
use model::history::Property;

/// A run with the packages of that Debian release, which has shown the finding.
pub(super) const DEBIAN_12: ClusterRun = ClusterRun { sanlock: "3.8.5", lvm: "2.03.16", is_shown: true };
pub(super) const UNSTABLE: ClusterRun = ClusterRun { sanlock: "5.1.1", lvm: "2.03.31", is_shown: true };
/// The same with a build of LVM over the packages of unstable.
const NEWEST_LVM: ClusterRun = ClusterRun { lvm: "2.03.42", ..UNSTABLE };

pub(super) const fn not_shown(run: ClusterRun) -> ClusterRun {
    ClusterRun { is_shown: false, ..run }
}

pub(super) const NO_WATCHDOG: Need = Circumstance("nowatchdog", "no watchdog");
const FENCING_ALONE: Need = Circumstance("nowatchdog", "`persist,notimeout,nowatchdog`");
const OUTAGE: Need = Circumstance("cut", "a loss of storage");
const LOST_ANSWER: Need = Circumstance("io", "a write that lands, but fails or never completes");
const LATE_WRITE: Need = Circumstance("io", "a write that lands after its timeout");
const RESTART: Need = Circumstance("kill-daemon", "a kill and restart of sanlock");
const UNSCANNED: Need = Circumstance("unscanned", "an acquire before the host's `host_status` lists the owner");
pub(super) const SAME_NAME: Need = Circumstance(
    "fixed-host-name",
    "compare-and-write leases or a fixed host name, which 3.9.5 and 5.1.1 have by default, and 3.8.5 with \
     `our_host_name`",
);

/// A simulated host keeps its name when its daemon is restarted.
const OTHER_NAME: &[Variation] = &[Variation::Without("fixed-host-name")];

const AFTER_FAILED_CONVERSION: &str =
    "After a failed `lvchange -asy`, activate the volume on no other host until `lvchange -an` has succeeded.";

/// Creates a finding in which a lease has two owners, and that all clients can meet.
const fn owners(class: Class, scenario: &'static str, what: &'static str, needs: &'static [Need]) -> Finding {
    Finding {
        scenario,
        property: Property::Exclusion,
        cluster: &[],
        report: None,
        class,
        what,
        needs,
        clients: Clients::All,
        untested: &[],
        behaviour: None,
        rests_on: RestsOn::Sanlock,
        prevention: "",
        untried_commands: "",
    }
}

/// Creates a finding in which two hosts write to one volume of shared LVM.
const fn writers(class: Class, scenario: &'static str, what: &'static str, needs: &'static [Need]) -> Finding {
    Finding { property: Property::ActiveVolume, clients: Clients::Lvmlockd, ..owners(class, scenario, what, needs) }
}

/// All findings.
pub static ALL: &[Finding] = &[
    Finding {
        report: Some("newcomer"),
        cluster: &[UNSTABLE],
        behaviour: Some(Behaviour::OwnerIoTimeout),
        clients: Clients::WaitingOrSlow,
        ..owners(
            Bug,
            "newcomer-no-fault",
            "A host that has not scanned the owner yet takes its lease after 60 s of silence. A healthy owner renews \
             every two io_timeouts, so no fault is needed. Both keep the lease.",
            &[Sanlock5, Timeout, RareRenewals, UNSCANNED],
        )
    },
    Finding {
        report: Some("lvmlockd-killed"),
        behaviour: Some(Behaviour::BusyOrphan),
        cluster: &[UNSTABLE],
        clients: Clients::Persistent,
        prevention: "Never kill lvmlockd while a volume is active. If a command hangs for good, reboot the host.",
        ..writers(
            Bug,
            "lvm-daemon-killed-before-sanlock-reads",
            "sanlock releases the persistent leases of a dead client, which should stay as orphans. The watchdog \
             does not fire.",
            &[
                Circumstance("kill-lvmlockd", "a client that dies"),
                Circumstance(
                    "stall-daemon",
                    "a request from it that sanlock has not read yet, or that is in flight on a second connection",
                ),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OwnerIoTimeout),
        clients: Clients::WaitingOrSlow,
        ..owners(
            Bug,
            "newcomer-takes-the-lease-early",
            "A host that has not scanned the owner yet takes its lease after 60 s of silence, not 140 s.",
            &[
                Sanlock5,
                Timeout,
                UNSCANNED,
                Circumstance("cut", "an owner that is silent for 60 s, as in a loss of storage"),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::SharerExpiry),
        clients: Clients::Sharing,
        untried_commands: "# sanlock 5 runs with -w 0 on both hosts.\n\
            A: sanlock client init -s LS:0:DISK:0 -N 1; sanlock client init -r LS:R:DISK:1048576\n\
            A: sanlock client add_lockspace -s LS:1:DISK:0\n\
            B: sanlock client add_lockspace -s LS:2:DISK:0\n\
            A: sanlock client command -r LS:R:DISK:1048576:SH &\n\
            # Cut A off from DISK, and wait three minutes.\n\
            B: sanlock client command -r LS:R:DISK:1048576 &    # gets the lease, and A's process lives\n",
        ..owners(
            Bug,
            "sharer-expires-without-timeout",
            "The share of a silent host expires, although leases should not, and nothing stops its program.",
            &[NoTimeout, NO_WATCHDOG, OUTAGE],
        )
    },
    Finding {
        behaviour: Some(Behaviour::SharerExpiry),
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::SanlockAndFencing,
        prevention: "Keep the watchdog if volumes are ever shared, as in each migration.",
        untried_commands: "# LVM 2.03.42, and a group with --setlockargs persist,notimeout,nowatchdog.\n\
            A: lvchange -asy VG/LV\n\
            # Cut A off from DISK, and wait three minutes.\n\
            B: lvchange -aey VG/LV            # succeeds\n\
            B: sg_persist --read-keys DISK    # still lists the key of A\n",
        ..writers(
            Bug,
            "lvm-sharer-not-fenced",
            "The lock of a shared volume expires in spite of `notimeout`, so no key is removed.",
            &[NoTimeout, FENCING_ALONE, OUTAGE],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OwnerIoTimeout),
        clients: Clients::Waiting,
        cluster: &[not_shown(DEBIAN_12)],
        untried_commands: "A: sanlock client init -s LS:0:DISK:0; sanlock client init -r LS:R:DISK:1048576\n\
            A: sanlock client add_lockspace -s LS:1:DISK:0 -o 20\n\
            A: sanlock client command -r LS:R:DISK:1048576 &\n\
            # Cut A off from DISK just after a renewal. B requests the lease right after joining.\n\
            B: sanlock client add_lockspace -s LS:2:DISK:0 -o 5\n\
            B: sanlock client command -r LS:R:DISK:1048576 &    # gets the lease after 100 s; A keeps it for 160 s\n",
        ..owners(
            Bug,
            "mixed-io-timeouts",
            "A newly joined sanlock 3 host computes its wait for a silent owner from its own io_timeout, not from \
             the owner's longer one. 5.1.1 waits even less.",
            &[
                Timeout,
                Circumstance("different-io-timeouts", "different io_timeouts in one lockspace"),
                UNSCANNED,
                Circumstance(
                    "cut",
                    "an owner that is silent for longer than the host waits: in a loss of storage, or with io_timeouts \
                     as far apart as 75 and 10",
                ),
            ],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::Fencing,
        prevention: "Never start a group while its volumes are active. Reboot the host.",
        untried_commands: "# LVM 2.03.42, and a group with --setlockargs persist,notimeout,nowatchdog.\n\
            A: lvchange -aey VG/LV\n\
            A: systemctl kill -s KILL lvmlockd; sleep 1; systemctl start lvmlockd\n\
            A: vgchange --lockstart VG    # changes A's key, and does not join\n\
            # Cut A off from DISK, and wait two minutes.\n\
            B: lvchange -aey VG/LV            # succeeds\n\
            B: sg_persist --read-keys DISK    # still lists a key of A\n",
        ..writers(
            Bug,
            "lvm-fenced-wrong-generation",
            "A failed start of the group changes the host's reservation key. Fencing then removes nothing, \
             and reports success.",
            &[
                NoTimeout,
                FENCING_ALONE,
                Circumstance("kill-lvmlockd", "a restart of lvmlockd"),
                Circumstance("start-group", "a start of the group with an active volume"),
                OUTAGE,
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::ConvertDown),
        clients: Clients::Converting,
        ..owners(
            Bug,
            "caw-downgrade-unanswered",
            "A conversion to shared fails although it is on disk. The program stays exclusive, and another host \
             shares.",
            &[LOST_ANSWER],
        )
    },
    Finding {
        behaviour: Some(Behaviour::ConvertDown),
        prevention: AFTER_FAILED_CONVERSION,
        ..writers(
            Bug,
            "lvm-migration-unanswered",
            "`lvchange -asy` fails, although the lock is shared on disk.",
            &[LOST_ANSWER],
        )
    },
    Finding {
        behaviour: Some(Behaviour::ConvertDown),
        prevention: AFTER_FAILED_CONVERSION,
        ..writers(
            Bug,
            "lvm-migration",
            "As `lvm-migration-unanswered`, among the random faults of three migrations.",
            &[Circumstance("lost-answer", "a write that lands, but fails or never completes")],
        )
    },
    Finding {
        behaviour: Some(Behaviour::Grant),
        clients: Clients::Waiting,
        untried_commands: "# A third host C. All three have joined LS, and A holds R. Switch A off, and wait 40 s.\n\
            B: sanlock client command -r LS:R:DISK:1048576 &    # waits for A\n\
            B: sanlock client rem_lockspace -s LS:2:DISK:0; sanlock client add_lockspace -s LS:2:DISK:0\n\
            # Wait until B has the lease.\n\
            C: sanlock client command -r LS:R:DISK:1048576 &    # gets it, too\n",
        ..owners(
            Bug,
            "removed-and-added-during-a-wait",
            "An acquire outlives its lockspace, and wins the lease for an obsolete generation.",
            &[
                Timeout,
                Circumstance("power-loss", "a dead owner"),
                Circumstance("leave", "a host that leaves and joins while a program there waits for the lease"),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::LateAnswer),
        clients: Clients::Waiting,
        ..owners(
            Bug,
            "first-look-at-the-owner-is-slow",
            "A host counts an owner's silence from before a slow read, and takes the lease a few seconds before \
             the watchdog fires.",
            &[
                Timeout,
                Circumstance("stall", "an owner that the host has not scanned since it joined"),
                Circumstance("io", "a slow read"),
                Circumstance("kill-daemon", "a program that only the watchdog can stop"),
            ],
        )
    },
    Finding {
        report: Some("host-id"),
        behaviour: Some(Behaviour::CawJoin),
        cluster: &[UNSTABLE],
        ..owners(
            LostProtection,
            "caw-host-id-taken",
            "A host joins with the host id of a live host, and takes its leases. Classic leases refuse that.",
            &[Caw, DuplicateHostId],
        )
    },
    Finding {
        behaviour: Some(Behaviour::CawJoin),
        cluster: &[NEWEST_LVM],
        prevention: "One id for each host, or [classic-leases](../reference/lvm-procedures.md#classic-leases).",
        ..writers(
            LostProtection,
            "lvm-same-host-id",
            "The second host starts the group, and activates the volume. The first keeps writing until its watchdog \
             resets it.",
            &[Caw, DuplicateHostId],
        )
    },
    Finding {
        behaviour: Some(Behaviour::LocalHolders),
        clients: Clients::SharingPersistently,
        ..owners(
            Debatable,
            "last-sharer-frees-an-orphan",
            "A process with a persistent share exits without leaving an orphan. Another process of its host frees \
             the lease.",
            &[Circumstance(
                "leave-child",
                "two processes of one host that share a lease, one of which exits while its child keeps running",
            )],
        )
    },
    Finding {
        behaviour: Some(Behaviour::LostRename),
        clients: Clients::Renaming,
        ..owners(
            Debatable,
            "late-write-undoes-a-rename",
            "A late write gives a renamed lease its old name again. A host holds it under both names, and frees \
             it under one.",
            &[Classic, LATE_WRITE],
        )
    },
    Finding {
        behaviour: Some(Behaviour::LostRename),
        clients: Clients::Renaming,
        ..owners(
            Debatable,
            "repeated-rename-erases-a-share",
            "A host retries the release of a rename, and erases the share that it has acquired under the new name.",
            &[Classic, Circumstance("io", "a write that completes after its timeout")],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OutstandingWrite),
        clients: Clients::Adopting,
        ..owners(
            Debatable,
            "caw-adopted-late-free",
            "The release of an adopted lease compares nothing, and frees the next owner's lease.",
            &[Caw, LATE_WRITE],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OutstandingWrite),
        clients: Clients::Sharing,
        ..owners(
            Debatable,
            "late-unmark",
            "A host releases a shared lease, and shares it again. The release lands late, and hides the new share.",
            &[LATE_WRITE],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OutstandingWrite),
        ..owners(
            Debatable,
            "slow-writes-in-the-ballot",
            "An old vote overwrites a newer one, and a second host wins the same ballot.",
            &[Classic, Circumstance("late-write", "a write that lands after its timeout")],
        )
    },
    Finding {
        behaviour: Some(Behaviour::Rejoin),
        untested: OTHER_NAME,
        cluster: &[DEBIAN_12],
        ..owners(
            Debatable,
            "daemon-crash",
            "A restarted sanlock joins at once, which frees the leases of programs that keep running until the \
             watchdog resets the host.",
            &[RESTART, SAME_NAME],
        )
    },
    Finding {
        report: Some("restart"),
        behaviour: Some(Behaviour::Rejoin),
        untested: OTHER_NAME,
        cluster: &[UNSTABLE],
        ..owners(
            Debatable,
            "caw-daemon-crash",
            "As `daemon-crash`. A compare-and-write join does so under any host name.",
            &[RESTART, SAME_NAME],
        )
    },
    Finding {
        behaviour: Some(Behaviour::Rejoin),
        untested: OTHER_NAME,
        cluster: &[DEBIAN_12],
        prevention: "[safe-restart](../reference/lvm-procedures.md#safe-restart)",
        ..writers(
            Debatable,
            "lvm-sanlock-restarted",
            "sanlock and lvmlockd are killed, and the group is started again. The watchdog ends the overlap \
             after one or two minutes.",
            &[
                RESTART,
                Circumstance("kill-lvmlockd", "a restart of lvmlockd"),
                Circumstance("start-group", "a start of the group with an active volume"),
                SAME_NAME,
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::ClientGone),
        clients: Clients::Disconnecting,
        ..owners(
            Debatable,
            "client-hangs-up-and-lives-on",
            "sanlock mistakes a closed connection for a dead program, and releases its lease.",
            &[Circumstance("hang-up", "a program that closes its connection and keeps running")],
        )
    },
    Finding {
        behaviour: Some(Behaviour::LateAnswer),
        ..owners(
            Debatable,
            "look-at-the-owner-answered-late",
            "A host compares an old timestamp with the present time, and takes the lease of a healthy host.",
            &[
                Timeout,
                Circumstance("stall", "one thread of sanlock without CPU for two minutes"),
                Circumstance("cut", "an owner that the last scan has not seen renew, as in a short loss of storage"),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::CawMarks),
        clients: Clients::Sharing,
        ..owners(
            Debatable,
            "caw-split-read",
            "An exclusive acquire misses a host that begins to share the lease between two pieces of one read.",
            &[
                Caw,
                Circumstance("high-host-id", "a high host id"),
                Circumstance("io", "a disk that serves the pieces of a read out of order"),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::OwnerIoTimeout),
        clients: Clients::Waiting,
        untested: &[Variation::Lvmlockd],
        ..owners(
            Debatable,
            "late-mark-between-two-scans",
            "A host computes its wait for a silent owner from the io_timeout in the owner's old record. The scenario's \
             late dead mark is not needed for that.",
            &[
                Timeout,
                Circumstance("longer-io-timeout", "an owner with a longer io_timeout than before its reboot"),
                Circumstance("stall", "a host that has not scanned it since"),
                OUTAGE,
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::NumHosts),
        clients: Clients::PassingNumHosts,
        ..owners(
            Debatable,
            "num-hosts-set-back",
            "A slow commit brings back the old number of hosts, and a ballot overlooks the host above it.",
            &[
                Classic,
                Circumstance("num-hosts", "a client that raises `num_hosts`"),
                Circumstance("io", "slow writes, none of which times out"),
            ],
        )
    },
    Finding {
        cluster: &[DEBIAN_12],
        prevention: "[safe-restart](../reference/lvm-procedures.md#safe-restart). Leave the marker: wdmd then does not \
            start, and the host is reset in time.",
        ..writers(
            Overridden,
            "lvm-reset-of-the-services",
            "lvmlockd, sanlock and wdmd are killed and started again while a volume is active. No watchdog ends \
             the overlap.",
            &[Override("reset-services", "the services are killed, and wdmd's marker `/dev/shm/wdmd` is removed")],
        )
    },
    Finding {
        cluster: &[UNSTABLE],
        prevention: "[remove-and-drop](../reference/lvm-procedures.md#remove-and-drop)",
        ..writers(
            Overridden,
            "lvm-storage-lost-dropped",
            "A host that has lost its storage is not reset, and writes again when the storage returns. A host \
             with storage keeps writing.",
            &[Override("drop-group", "the locks are dropped while a volume is active")],
        )
    },
    Finding {
        report: Some("no-watchdog"),
        cluster: &[DEBIAN_12],
        prevention: "A working watchdog. `doctor --etc` checks the option.",
        ..writers(
            Overridden,
            "lvm-storage-lost-no-watchdog",
            "Nothing stops a host whose locks have expired.",
            &[
                Timeout,
                OUTAGE,
                Override("nowatchdog", "sanlock runs with `-w 0`, as Debian's package of 3.8.5 starts it"),
            ],
        )
    },
    Finding {
        cluster: &[NEWEST_LVM],
        rests_on: RestsOn::Fencing,
        prevention: "An array that keeps its keys, as [set-up-fencing](../reference/lvm-procedures.md#set-up-fencing) \
            requires, and a reboot of each fenced host.",
        ..writers(
            Overridden,
            "lvm-fenced-keys-forgotten",
            "The array forgets its reservations, and a fenced host writes again.",
            &[NoTimeout, OUTAGE, Override("forget-keys", "the group lacks `ptpl`, and the array loses power")],
        )
    },
    owners(
        Overridden,
        "host-id-expires-without-timeout",
        "A host joins with the host id of a silent host, whose programs keep running.",
        &[NoTimeout, NO_WATCHDOG, DuplicateHostId, OUTAGE],
    ),
    Finding {
        behaviour: Some(Behaviour::LateFree),
        ..owners(
            Overridden,
            "caw-leave-frees-successor",
            "A leaving daemon frees the host id that another host has taken over.",
            &[
                DuplicateHostId,
                Circumstance("leave", "a host that leaves"),
                Circumstance("stall", "a daemon that stalls for minutes meanwhile"),
            ],
        )
    },
    Finding {
        behaviour: Some(Behaviour::NumHosts),
        clients: Clients::PassingNumHosts,
        ..owners(
            Overridden,
            "num-hosts-lowered",
            "sanlock overlooks a host that uses the lease.",
            &[Override("num-hosts", "a client passes a `num_hosts` that is too low")],
        )
    },
];
