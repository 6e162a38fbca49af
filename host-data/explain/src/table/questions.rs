//! The entries of the table of explanations for questions of people who have no message to explain.

use super::{Entry, Key, Role, See, Source};
use crate::procedures::{DISABLE_GLOBAL_LOCK, ENABLE_GLOBAL_LOCK, REMOVE_AND_DROP};

/// Creates the entry of a topic. `phrases` identify it (`question.rs`), and `means` is the answer.
const fn question(
    id: &'static str,
    title: &'static str,
    phrases: &'static [&'static str],
    means: &'static str,
) -> Entry {
    Entry { title, ..Entry::new(id, Source::Question, Key::Question(phrases)).means(means) }
}

pub(super) static QUESTIONS: &[Entry] = &[
    question(
        "why-killed",
        "Why did sanlock kill my VM?",
        &[
            "kill vm|machine|qemu|guest",
            "vm|machine|qemu|guest died|dead|crash|gone|terminate",
            "why vm|machine|qemu|guest stop",
            "sanlock kill",
            "sanlock kill process",
        ],
        "sanlock ends a VM when its host has not renewed its lease for {8N}. Soon after, another host \
         may start the VM (failover).",
    )
    .next(
        "SIGTERM comes {8N} after the last renewal, SIGKILL {8N+G} after it. Another host may take the lease \
         after {8N+W}.",
    )
    .advice(
        "Look into /var/log/sanlock.log: renewal errors come first, then `check_our_lease failed`, then `kill` \
         with the VM's process id. If they are not there, something other than sanlock ended it.",
    )
    .role(Role::Cause)
    .with_links(&[See::Import, See::Tune]),
    question(
        "why-reset",
        "Why did the watchdog reset my host?",
        &[
            "watchdog",
            "watchdog fire|reset|reboot",
            "host|server|node|machine reset|reboot|rebooting",
            "why reset|reboot",
            "host|server|node fence",
        ],
        "The watchdog resets a host when a process uses a lease that the host has lost. Most often that is a \
         VM that waits for storage and cannot be ended.",
    )
    .next("That happens {8N+W-T..8N+W} after the last renewal. After {8N+W} other hosts may take the leases.")
    .advice(
        "Look for these lines just before the boot: `check_our_lease failed` in /var/log/sanlock.log, `test \
         failed` of wdmd and `watchdog did not stop` in the journal (journalctl -b -1). If multipath lets I/O \
         wait too long, this repeats.",
    )
    .role(Role::Cause)
    .with_links(&[See::Import, See::Settings, See::Tune]),
    question(
        "host-dead",
        "Is a host dead, and when may others take over?",
        &[
            "host|server|node dead|alive|down|died|gone",
            "take over",
            "takeover",
            "failover",
            "fail over",
            "when others|another may|can take|start",
            "when take over lock|lease",
            "how long dead|takeover|failover|expire",
            "how long until|wait dead|takeover|expire",
            "lock|lease expire",
            "host|server|node consider|count dead",
        ],
        "After {8N+W} without a renewal a host counts as dead, and others may take over.",
    )
    .next(
        "A host that asks for the lease of a silent owner waits until then by itself. It does not wait if the owner \
         has left cleanly, or has joined again.",
    )
    .advice(
        "Ask a host that is alive; its daemon has watched the other one. Start nothing by force before that \
         time is over.",
    )
    .with_links(&[See::Hosts]),
    question(
        "daemon-restarted",
        "Are my VMs still protected after a restart of sanlock?",
        &[
            "restart sanlock",
            "restart sanlock daemon|service",
            "sanlock crash|died|stopped",
            "still protect",
            "vm|machine protect",
        ],
        "VMs that ran before a restart of sanlock are not protected any more. The daemon does not know \
         them: they go on running, and other hosts can take their leases at once.",
    )
    .next(
        "`sanlock client status` lists each VM that is protected, in a line that begins with p, and its \
         lease in one with r.",
    )
    .drastic(
        "Shut down each VM that is not listed there, and start it again. Do not start it anywhere else \
         before it is down here. Next time put the host into maintenance before you restart sanlock. Even a \
         `systemctl restart` that the daemon ignores kills its helper, which runs the kill paths.",
    )
    .with_links(&[See::Status]),
    question(
        "stray-lock",
        "How do I free a stray lock?",
        &[
            "stray|stale|stuck|orphan|leftover lock|lease",
            "free|release|remove|delete|clear|break|unlock|steal lock|lease",
        ],
        "Do not delete it: a lease frees itself when its holder ends. If the holder's host died, that takes \
         {8N+W} after its last renewal. If it stays held, a living host holds it.",
    )
    .next("Another host can get it as soon as it is free. Nothing needs to be deleted.")
    .drastic(
        "First find the holder, then stop the process there; its lease goes with it. A lease marked ORPHAN was \
         left behind on purpose: let the program that did so (lvmlockd, say) adopt it, or put that host into \
         maintenance. Never format or delete a lease to free it: two hosts can then use what it protects.",
    )
    .with_links(&[See::Disk, See::Hosts, See::Status]),
    question(
        "remove-global-lock",
        "Can I remove the VG with the global lock?",
        &[
            "delete|remove|removing|deleting vg|group|volume global lock",
            "delete|remove vg|group gllk",
            "vgremove global lock",
            "delete|remove global lock hold|contain",
            "move global lock",
            "move global lock vg|group",
        ],
        "Only if another group gets the global lock. Without it, LVM can create or remove no shared volume group.",
    )
    .drastic(
        "First move it to a group that all hosts see: disable it in the old group, then enable it in the other. If \
         the old group is gone already, only enable it. The last shared group needs neither.",
    )
    .by(&[&DISABLE_GLOBAL_LOCK, &ENABLE_GLOBAL_LOCK]),
    question(
        "who-holds",
        "Who holds this lock?",
        &[
            "who|which hold|has|own|use|using lock|lease|vm|volume|lv|vglk",
            "who|which hold|has|own lock|lease vg|lv|vm|volume",
            "who hold|has|own global lock",
            "who|which lock vg|lv|volume|vm",
            "holder|owner lock|lease",
            "holder",
            "where lock|lease|vm run|running|held",
        ],
        "`leaselab doctor DISK` names the host that holds each lease.",
    )
    .next("Leases name a host id; the host id leases on the same storage say which host that is.")
    .advice(
        "On oVirt hosts the leases of VMs are in xleases of each storage domain; LVM has them in the \
         volume VG/lvmlock. On the holder, `sanlock client status` and `lvmlockctl --info` name the process.",
    )
    .with_links(&[See::Disk]),
    question(
        "which-timeout",
        "Which io_timeout fits my storage?",
        &[
            "which|what|right|best|change|raise|increase|choose|set timeout|io_timeout",
            "timeout|io_timeout fit|storage",
            "io_timeout",
            "no_path_retry",
        ],
        "`leaselab tune` reads the logs of your hosts and says which io_timeout fits. A host loses its leases \
         {8N} after its last renewal, and others can take them after {8N+W}.",
    )
    .drastic(
        "Change it on all hosts together, with the storage domain in maintenance. While hosts have different \
         ones, two can own one lease. For LVM, `leaselab explain new-timeout` has the commands.",
    )
    .with_links(&[See::Tune]),
    question(
        "what-happened",
        "What happened in an incident?",
        &["what happened", "incident", "post mortem", "postmortem"],
        "The logs of all hosts together say who lost its storage and who got the leases.",
    )
    .with_links(&[See::Import]),
    question(
        "lvm-locks",
        "Which locks does lvmlockd use?",
        &["lvmlockd", "lvm lock", "lvm|lvmlockd lock|locking use|work", "which lvm|lvmlockd lock use"],
        "LVM has a lockspace lvm_VG for each volume group, with these locks in it: GLLK, the global lock; \
         VGLK, the lock of the group; and one for each logical volume, called by its UUID.",
    )
    .advice("`lvmlockctl --info` shows what this host holds, `lvs -o lv_name,lv_uuid` which volume a UUID is.")
    .with_links(&[See::Disk]),
    question(
        "incus",
        "What do the locks protect under Incus?",
        &[
            "incus|lvmcluster",
            "incus|lvmcluster \
                lock|locking|lease|pool|driver|storage|protect|under|vm|disk|container|volume",
            "incus|lvmcluster split brain",
            "incus|cluster healing|healing_threshold",
            "healing_threshold|cluster.healing_threshold",
        ],
        "With Incus (lvmcluster), no lock protects the disk of a VM. Incus keeps it active in shared mode, so a second \
         host gets it at once, and both can write. The locks protect the group's metadata. They protect the volumes of \
         containers from 6.20 and 6.0.6 on; from 6.3 and 6.0.2 until then, those were shared, too.",
    )
    .next(
        "Incus's automatic failover (\"healing\") starts the VMs of a silent host elsewhere without waiting for a \
         lock. If that host still runs, two copies write to one disk. This is read from the source of Incus, up to \
         7.3.",
    )
    .advice(
        "Leave cluster.healing_threshold at 0, and move the instances of a lost host only when its power is known \
         to be off. `leaselab scenario new incus-healing` shows harm and remedy.",
    ),
    question(
        "cloudstack",
        "What do the locks protect under CloudStack?",
        &[
            "cloudstack|clvm|clvm_ng",
            "cloudstack|clvm|clvm_ng \
                lock|locking|lease|pool|storage|protect|under|vm|disk|volume",
        ],
        "CloudStack (CLVM and CLVM_NG, with lvmlockd) keeps the disk of a VM active exclusively, so its lock keeps \
         other hosts out. During a live migration the lock is shared, and keeps no sharer out. Templates are always \
         shared.",
    )
    .next("A migration that stops halfway can leave the lock shared. This is read from CloudStack's source.")
    .advice("Give `leaselab doctor` the outputs of all hosts. It reports a disk that is active on two of them."),
    question(
        "rolling-reboot",
        "Is it safe to reboot hosts one by one?",
        &[
            "reboot one by|another|other|time",
            "reboot turn",
            "rolling reboot",
            "reboot one by|another|other|time incus|lvmcluster",
            "reboot planned|maintenance|evacuate|evacuating host|node|server",
            "rolling reboot incus|lvmcluster",
            "safe|safely reboot host|node|server|incus|lvmcluster",
        ],
        "Yes, if each host first gives up its leases. Other hosts can then have them at once. If a host goes down with \
         its leases, they stay blocked until it has joined again, or for {8N+W} after its last renewal.",
    )
    .next("A join takes {2N..5N}, and up to {14N+W} if the host had not left the lockspace.")
    .advice(
        "Move the VMs and volumes of a host away, and let it leave its lockspaces. Go on to the next host only when \
         `sanlock client status` lists them again, without ADD. For shared LVM, `leaselab scenario new \
         lvm-rolling-reboot` has the steps.",
    )
    .with_links(&[See::Status]),
    question(
        "why-join-fails",
        "Why does a join fail?",
        &[
            "join|add_lockspace|lockstart|lock-start|--lock-start|--lockstart fail|not|error|refuse",
            "join|add|start lockspace fail|not|error|refuse",
            "vgchange lockstart|--lock-start|--lockstart fail|not|error",
            "lock start fail|not",
            "acquire host id fail|not",
        ],
        "The result code says why. -19: the disk cannot be opened, often for lack of permission (-13). -203: no \
         watchdog. -223: no lockspace at that place. -224: a newer format. -262: another host has the host id. -5 \
         and -202: the storage fails.",
    )
    .next("A join takes {2N..5N}, and up to {14N+W} after a crash. Until then it has not failed.")
    .advice("Explain the lines before `add_lockspace fail result` in /var/log/sanlock.log.")
    .role(Role::Cause)
    .with_links(&[See::Settings, See::Disk]),
    question(
        "why-command-hangs",
        "Why does a command hang?",
        &[
            "command|lvs|vgs|pvs|vgchange|lvchange|lvcreate|vgcreate|acquire|join|add_lockspace|lvm \
             hang|hung|stuck|wait|block|slow",
            "command|lvs|vgs|vgchange|lvchange|lvcreate|acquire hang|hung|wait lock|lease|forever",
            "vgchange lockstart|--lock-start|--lockstart hang|slow|long",
            "join|add_lockspace|lockstart take long",
            "who hold|has lock|lease why hang",
        ],
        "It waits for the holder of a lock, for a join, or for storage that does not answer.",
    )
    .next(
        "A join takes {2N..5N}, and up to {14N+W} after a crash. An acquire waits for a silent owner until {8N+W} \
         after its last renewal.",
    )
    .advice(
        "In `lvmlockctl --info`, LW is a command that waits and LK the holder. In `sanlock client status`, ADD marks \
         a join or an acquire that is in progress. Renewal errors in /var/log/sanlock.log point to the storage.",
    )
    .role(Role::Cause)
    .with_links(&[See::Status, See::Disk, See::Hosts]),
    question(
        "recover",
        "How do I recover without a reboot?",
        &[
            "recover|recovery|fix|rejoin without|not reboot|rebooting|reset",
            "back|again without reboot",
            "back|again without reboot storage|vg|lockspace",
            "avoid|prevent reboot|reset",
            "avoid|prevent watchdog reboot|reset",
            "recover|recovery storage|lockspace|lease|lock|vg",
            "recover|recovery storage loss|lost|outage|fail|back",
            "recover|recovery",
        ],
        "A host that has lost its leases needs no reboot if nothing uses them any more in time: the watchdog fires \
         {8N+W-T..8N+W} after the last renewal. An outage of less than {6N-2} needs nothing.",
    )
    .drastic(
        "Only if sanlock.log has `check_our_lease failed`: end what uses that storage. With LVM, follow \
         remove-and-drop, and `leaselab explain start-locks` when the storage is back; oVirt joins again by itself. \
         Never kill sanlock or wdmd: the watchdog then fires.",
    )
    .by(&[&REMOVE_AND_DROP])
    .with_links(&[See::Status, See::Settings]),
    question(
        "why-hosted-engine-stopped",
        "Why did the hosted engine stop?",
        &[
            "hosted|engine|manager stop|down|died|restart|reboot|shut|shutdown|kill|crash|pause",
            "hosted engine stop|down|died|restart|reboot|shut|shutdown|kill|crash|pause",
            "hosted|engine vm stop|down|died|restart|reboot|shut|shutdown|kill|crash|pause",
            "hosted|engine not start|run|running|up",
            "hosted engine not start|run|running|up",
        ],
        "Its agent stops it if another host's score is 800 or more better, or if the engine has not answered for \
         300 s. sanlock ends it if its host has not renewed its lease for {8N}.",
    )
    .next("The agent with the best score starts it again, except during global maintenance.")
    .advice(
        "Explain the output of `hosted-engine --vm-status`, and that minute of agent.log, broker.log (both in \
         /var/log/ovirt-hosted-engine-ha) and sanlock.log on the host where it ran.",
    )
    .role(Role::Cause)
    .with_links(&[See::Import]),
    question(
        "why-paused",
        "Why did my VM pause?",
        &["vm|machine|guest pause", "vm|machine|guest pause storage|error"],
        "QEMU pauses a VM when an I/O to one of its disks fails, or a thin disk is full. sanlock never pauses a VM.",
    )
    .next("If its host cannot renew its leases for {8N} either, sanlock ends a VM with a lease.")
    .advice("Explain the line `has been paused` in engine.log, or `abnormal vm stop` in vdsm.log.")
    .role(Role::Cause)
    .with_links(&[See::Import, See::Tune]),
    question(
        "where-global-lock",
        "Where is the global lock?",
        &[
            "global lock",
            "where|which global lock",
            "where|which global lock vg|group|volume|store|live|located",
            "which vg|group has|hold|contain global lock",
            "where|which gllk",
        ],
        "It is in the hidden volume lvmlock of one shared volume group, by default the first that was created. \
         There it is called GLLK, and in all other groups _GLLK_disabled. Each host must see and start that group.",
    )
    .advice("Give `leaselab doctor` the lock volumes of all groups: /dev/mapper/*-lvmlock.")
    .with_links(&[See::Disk]),
    question(
        "no-timeout",
        "What is a lockspace with NO_TIMEOUT?",
        &["no_timeout|notimeout|dead_ext|set_host", "no_timeout|notimeout lockspace|lease|flag"],
        "From sanlock 4.2 on, a lockspace can have leases that do not time out. A silent host keeps its exclusive \
         leases, and others get -249, until a person or a program declares it dead (DEAD_EXT).",
    )
    .drastic(super::codes::DECLARE_DEAD)
    .with_links(&[See::Hosts]),
    question(
        "lver",
        "What is lver?",
        &["lver", "lease|leader version", "lver lease|leader|number|field"],
        "lver is the version of a lease: how often it was acquired. It is the last number of a RESOURCE string in \
         `sanlock client status`.",
    )
    .next("A process that asks for a certain version gets -240 if another one has had the lease since."),
    question(
        "lockspace-format",
        "What is a LOCKSPACE string?",
        &["lockspace string|syntax|argument", "lockspace string format"],
        "Its form is NAME:HOST_ID:PATH:OFFSET: the name of the lockspace, the number of this host in it, and the \
         file or device and the byte at which it begins. A colon in the path has a backslash before it.",
    ),
    question(
        "resource-format",
        "What is a RESOURCE string?",
        &["resource string|syntax|argument", "resource string format"],
        "Its form is LOCKSPACE:NAME:PATH:OFFSET: the name of the lockspace, that of the lease, and the file or \
         device and the byte at which the lease begins. A further number is its version (lver); SH means shared.",
    ),
    question(
        "lease-element",
        "What is a <lease> element?",
        &["<lease>", "<lease>|lease element|xml|tag", "<lease>|lease element|xml|tag libvirt|domain|vm"],
        "This element gives a libvirt VM a lease: `<lockspace>` names the lockspace, `<key>` the lease, and `<target>` \
         its path and offset. The VM starts only if its host gets the lease.",
    )
    .next("libvirt uses it only with lock_manager = \"sanlock\" in /etc/libvirt/qemu.conf.")
    .with_links(&[See::Status, See::Settings]),
];
