//! The entries of the table of explanations for sanlock's own result codes.

use super::{Entry, Key, See, Source};

/// Creates the entry of a result code. `text` is the description in libsanlock, and `brief` is the meaning.
const fn code(number: i32, name: &'static str, text: &'static str, brief: &'static str) -> Entry {
    let key = Key::Code { number, name, text, brief };
    Entry::new(name, Source::Sanlock, key).problem()
}

const NO_LEASE: &str = "The process does not get the lease.";
const REFUSED: &str = "The command fails. Nothing is written.";
const STORAGE: &str = "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server. Then \
    try again.";
const PLACE: &str = "Check path and offset, and that the right storage is mounted there. Do not format that area \
    before you know that it has no lease that is in use.";
const RECREATE: &str = "Find out what wrote there. Have the program that manages the lease create it again, but \
    only when no host uses it any more.";
pub(super) const NEWER_FORMAT: &str = "Do not format it: other hosts may use it. Compare `sanlock version` on all \
    hosts, and upgrade the older ones. Until then, set create_old_paxos_disk_version = 6.4 and \
    create_old_delta_disk_version = 3.4 in sanlock.conf of the newer ones; that holds for the leases that they create \
    from then on.";
pub(super) const DECLARE_DEAD: &str = "Bring that host back, or fence it. Only when it can no longer write to the \
    storage, declare it dead: `sanlock client set_host -s LOCKSPACE -i HOST_ID -g GENERATION -F DEAD_EXT`.";
const NO_CAW: &str = "Check that this host reaches the lease on a SCSI disk that can compare and write, and that \
    use_compare_and_write in sanlock.conf is not `no`. Do not format the lease: other hosts may use it.";
const TWO_USERS: &str = "If another host owns it, two hosts may have used it at the same time: check what the lease \
    protects (the disks of the VM) before you go on.";

pub(super) static CODES: &[Entry] = &[
    code(1, "SANLK_OK", "", "success")
        .means("`sanlock client status -D` shows 1 as the result of renewals that went well; programs get 0."),
    code(-201, "SANLK_ERROR", "General error", "the command was given up")
        .means(
            "A join gets this code if the lockspace is removed or the daemon stops meanwhile. A release gets it if \
             another process of this host still uses the lease.",
        )
        .advice("The lines before it in /var/log/sanlock.log name the reason."),
    code(-202, "SANLK_AIO_TIMEOUT", "IO timeout", "the storage did not answer in time")
        .means("sanlock waits for an I/O as long as the io_timeout, {1N}. The I/O may still take effect later.")
        .next(
            "sanlock tries again. A host that cannot renew its leases for {8N} loses all leases on that storage, \
             and sanlock ends the processes that use them. If one of them does not end, the watchdog resets the \
             host {8N+W-T..8N+W} after the last renewal.",
        )
        .advice("Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server.")
        .with_links(&[See::Tune]),
    code(-203, "SANLK_WD_ERROR", "Watchdog device error", "sanlock cannot use the watchdog")
        .means("wdmd does not run, or its device does not take the timeout of {W} that sanlock needs.")
        .next("The host does not join the lockspace. Processes that run are not affected.")
        .advice(
            "`systemctl status wdmd` tells why. Another program may use /dev/watchdog, or no watchdog driver is \
         loaded. Then join again.",
        )
        .with_links(&[See::Settings]),
    code(-204, "SANLK_VERSION_INCOMPAT", "", "the format of the lease is too old for this")
        .next(REFUSED)
        .advice("Compare `sanlock version` on all hosts.")
        .with_links(&[See::Disk]),
    code(-210, "SANLK_DBLOCK_READ", "Lease read error in dblock", "the votes of other hosts could not be read")
        .next(NO_LEASE)
        .advice(STORAGE),
    code(-211, "SANLK_DBLOCK_WRITE", "Lease write error in dblock", "the host could not write its vote")
        .next(NO_LEASE)
        .advice(STORAGE),
    code(-212, "SANLK_DBLOCK_LVER", "Lease was acquired by another host in new ballot", "another host was faster")
        .means(
            "Another host competes for a later version of the lease. sanlock logs this code, but does not return \
            it to a program.",
        )
        .next("sanlock waits up to 1 s and tries again, as often as it takes.")
        .advice("Do nothing if it happens now and then. If one lease repeats it without end, look at the disk.")
        .with_links(&[See::Disk]),
    code(-213, "SANLK_DBLOCK_MBAL", "Lease was acquired by another host in current ballot", "another host outbid it")
        .means(
            "Two hosts want the same lease at the same time. sanlock logs this code, but does not return it to a \
            program.",
        )
        .next("sanlock waits up to 1 s and tries again."),
    code(-214, "SANLK_DBLOCK_CHECKSUM", "Lease checksum error in dblock", "the vote of a host is damaged")
        .next("No host can acquire this lease any more. Its holder keeps it.")
        .drastic(RECREATE)
        .with_links(&[See::Disk]),
    code(-220, "SANLK_LEADER_READ", "Lease read error in leader", "the lease could not be read")
        .means("Only a lease that is stored on several disks gives this code.")
        .next(NO_LEASE)
        .advice(STORAGE),
    code(-221, "SANLK_LEADER_WRITE", "Lease write error in leader", "the lease could not be written")
        .means("Only a lease that is stored on several disks gives this code.")
        .next(NO_LEASE)
        .advice(STORAGE),
    code(-222, "SANLK_LEADER_DIFF", "Lease read inconsistent", "the disks of the lease disagree")
        .means("Only a lease that is stored on several disks gives this code.")
        .next(NO_LEASE)
        .advice("Find out which disk was away before any host uses the lease again.")
        .with_links(&[See::Disk]),
    code(-223, "SANLK_LEADER_MAGIC", "Lease does not exist on storage", "there is no lease at this place")
        .next("The command fails. A host that was in the lockspace loses it with its next renewal.")
        .advice(PLACE)
        .with_links(&[See::Disk]),
    code(
        -224,
        "SANLK_LEADER_VERSION",
        "Lease format version on storage is not recognized",
        "the lease has another format",
    )
    .means("Most often a newer sanlock has formatted it: 3.8 and 3.9 refuse the formats 5.0 and 7.0 of sanlock 5.")
    .next(REFUSED)
    .advice(NEWER_FORMAT)
    .with_links(&[See::Disk]),
    code(-225, "SANLK_LEADER_SECTORSIZE", "Lease sector size is inconsistent", "the lease has another sector size")
        .means("It is neither 512 nor 4096 bytes, or not the one that was stated.")
        .next(REFUSED)
        .advice("Check that the storage was not copied to disks with other sectors."),
    code(
        -226,
        "SANLK_LEADER_LOCKSPACE",
        "Lease lockspace name is incorrect",
        "the disk has another lockspace at this offset",
    )
    .next(REFUSED)
    .advice("Check path and offset. A copy of a storage still has the old names.")
    .with_links(&[See::Disk]),
    code(
        -227,
        "SANLK_LEADER_RESOURCE",
        "Lease resource name is incorrect",
        "the disk has another lease at this offset",
    )
    .next(REFUSED)
    .advice("Check the offset: the lease may have been deleted and its place given to another one.")
    .with_links(&[See::Disk]),
    code(-228, "SANLK_LEADER_NUMHOSTS", "Lease num_hosts is incorrect", "the lease has no place for this host id")
        .next("This host cannot acquire the lease; hosts with lower ids can.")
        .drastic("Give the host a lower id, or have the lease created again for more hosts when no host uses it.")
        .with_links(&[See::Disk]),
    code(-229, "SANLK_LEADER_CHECKSUM", "Lease checksum error in leader", "the lease is damaged")
        .next("No host can acquire it. If it is the lease of a host id, its host loses the lockspace.")
        .drastic(RECREATE)
        .with_links(&[See::Disk]),
    code(-230, "SANLK_ADDLS_SIZES", "", "sector size and area size do not fit")
        .next("The host does not join the lockspace.")
        .advice("sanlock accepts sectors of 512 bytes with areas of 1 MiB, and of 4096 bytes with 1, 2, 4 or 8 MiB.")
        .with_links(&[See::Disk]),
    code(-231, "SANLK_ADDLS_INVALID_HOSTID", "", "the host id is too high for the lockspace")
        .next("The host does not join the lockspace.")
        .advice("Up to 2000 hosts fit with 512-byte sectors, and 250 for each MiB with 4096-byte sectors.")
        .with_links(&[See::Disk]),
    code(-240, "SANLK_ACQUIRE_LVER", "", "another host has had the lease since")
        .means("Its version is not the one that the process asked for.")
        .next("The process does not get the lease, so that it does not go on with old data.")
        .advice("Start the VM or service from the beginning instead of resuming it."),
    code(-241, "SANLK_ACQUIRE_LOCKSPACE", "Lease lockspace is not found", "the host has left the lockspace")
        .next(NO_LEASE)
        .advice("Join the lockspace again, then try again. oVirt joins by itself when the storage domain is active."),
    code(
        -242,
        "SANLK_ACQUIRE_IDDISK",
        "Lease lockspace disk cannot be opened",
        "the lockspace's disk cannot be opened",
    )
    .means("sanlock therefore cannot see whether the owner of the lease is alive.")
    .next(NO_LEASE)
    .advice(STORAGE),
    code(-243, "SANLK_ACQUIRE_IDLIVE", "Lease is held by another host", "another host holds the lease and is alive")
        .next(
            "The process does not get the lease, so libvirt does not start the VM. The lease is free when the \
         other host releases it, or {8N+W} after that host's last renewal if it dies.",
        )
        .drastic(
            "This is the protection at work: the VM most likely runs on that host. Stop it there if you want \
         it here. Right after a crash of the other host, wait and try again. Do not delete the lease.",
        )
        .with_links(&[See::Disk, See::Hosts]),
    code(
        -244,
        "SANLK_ACQUIRE_OWNED",
        "Lease was acquired by another host in other ballot",
        "another host got the lease first",
    )
    .means("Several hosts wanted it at the same time.")
    .next(NO_LEASE)
    .advice(
        "If the VM or service runs on that host, nothing needs repair. Find out why two hosts wanted it: two \
        programs may have started it, or a person and a program.",
    )
    .with_links(&[See::Disk]),
    code(
        -245,
        "SANLK_ACQUIRE_OTHER",
        "Lease was acquired by another host in local commit",
        "another host won the lease",
    )
    .means("Several hosts wanted it at the same time; this one only wrote down who won.")
    .next(NO_LEASE)
    .advice("If the VM or service runs on that host, do nothing. If no process uses the lease there, try again.")
    .with_links(&[See::Disk]),
    code(
        -246,
        "SANLK_ACQUIRE_SHRETRY",
        "Lease is held by another host for shared acquire",
        "other hosts were in the way",
    )
    .means("Several hosts want to share the lease at the same moment, and sanlock has used up its sh_retries.")
    .next(NO_LEASE)
    .advice("Try again. With many hosts, raise sh_retries in /etc/sanlock/sanlock.conf."),
    code(
        -247,
        "SANLK_ACQUIRE_OWNED_RETRY",
        "Lease is owned by another host",
        "another host owns the lease and may be dead",
    )
    .means("The program did not want to wait until that is certain.")
    .next("If the owner does not come back, the lease can be taken {8N+W} after its last renewal.")
    .advice("Try again later.")
    .with_links(&[See::Hosts]),
    code(-248, "SANLK_ACQUIRE_OWNER_GEN_REVERTED", "", "the owner's generation went back")
        .means("The owner's host id lease is older than the lease says, so sanlock cannot see whether it is alive.")
        .next(NO_LEASE)
        .advice(
            "Find out whether that host id was formatted or the storage rolled back, and what the owner still \
            runs.",
        )
        .with_links(&[See::Disk]),
    code(-249, "SANLK_ACQUIRE_OWNED_NO_TIMEOUT", "Lease is owned by another notimeout host", "the owner is silent")
        .means("Its lease does not time out (NO_TIMEOUT), and it may still write.")
        .next("The process does not get the lease. Waiting frees nothing.")
        .drastic(DECLARE_DEAD)
        .with_links(&[See::Hosts]),
    code(-250, "SANLK_RELEASE_LVER", "Lease release version is incorrect", "another host has had the lease meanwhile")
        .means("The lease was acquired again after this host had got it.")
        .next("Nothing is written: the lease belongs to the other host.")
        .advice(TWO_USERS)
        .with_links(&[See::Disk, See::Import]),
    code(-251, "SANLK_RELEASE_OWNER", "Lease release owner is incorrect", "the lease is not this host's to release")
        .means("On disk it is free or belongs to another host.")
        .next("Nothing is written.")
        .advice(TWO_USERS)
        .with_links(&[See::Disk, See::Import]),
    // sanlock 5 has new numbers for these two names.
    Entry {
        id: "SANLK_RELEASE_LVER-252",
        ..code(-252, "SANLK_RELEASE_LVER", "", "another host has had the lease meanwhile")
    }
    .means("Older versions of sanlock return -250.")
    .next("Nothing is written: the lease belongs to the other host.")
    .advice(TWO_USERS)
    .with_links(&[See::Disk, See::Import]),
    Entry {
        id: "SANLK_RELEASE_OWNER-253",
        ..code(-253, "SANLK_RELEASE_OWNER", "", "the lease is not this host's to release")
    }
    .means("Older versions of sanlock return -251.")
    .next("Nothing is written.")
    .advice(TWO_USERS)
    .with_links(&[See::Disk, See::Import]),
    code(-260, "SANLK_RENEW_OWNER", "Lease renew owner is incorrect", "another host has taken this host id")
        .means("The code also appears if the lockspace was formatted while it was in use.")
        .next(
            "The host has lost all leases there: sanlock ends the processes that use them, and others may take \
         them at once.",
        )
        .advice(
            "Give each host an id and a name of its own. What ran on this host may have run elsewhere at the same \
         time.",
        )
        .with_links(&[See::Disk, See::Import]),
    code(-261, "SANLK_RENEW_DIFF", "Lease renew data has changed", "something else has changed this host's own lease")
        .means("No other host should write there.")
        .next("The host has lost all leases in the lockspace. sanlock ends the processes that use them.")
        .advice(
            "Look for a second host with the same host id, for storage that was rolled back, and for split \
         replicas.",
        )
        .with_links(&[See::Disk, See::Import]),
    code(-262, "SANLK_HOSTID_BUSY", "Lease host ID is being used by another host", "another host uses this host id")
        .next("The host does not join the lockspace, so nothing that needs a lease there starts on it.")
        .advice(
            "Give each host an id of its own. On a host of the lockspace, `sanlock client host_status -D` names \
            the other one.",
        )
        .with_links(&[See::Disk]),
    code(-263, "SANLK_RENEW_DEAD_EXT", "", "another host has declared this one dead")
        .next(
            "The host has lost all leases there: sanlock ends the processes that use them, and others may have \
            them already.",
        )
        .advice("Find out who declared it dead, and whether it was fenced. If not, check what its leases protect.")
        .with_links(&[See::Disk, See::Import]),
    code(-270, "SANLK_REQUEST_MAGIC", "Lease request block has invalid data", "the lease has no place for requests")
        .next("The owner is not asked to release the lease.")
        .with_links(&[See::Disk]),
    code(-271, "SANLK_REQUEST_VERSION", "Lease request block has invalid version", "requests have another format")
        .next("The owner is not asked to release the lease.")
        .advice("Compare `sanlock version` on all hosts."),
    code(
        -272,
        "SANLK_REQUEST_OLD",
        "Lease request has newer lease version",
        "the request is for an old version of the lease",
    )
    .next("The owner is not asked to release the lease.")
    .advice("Read the version of the lease again and ask for a later one."),
    code(
        -273,
        "SANLK_REQUEST_LVER",
        "Lease request block has newer version",
        "another host has asked for a later version",
    )
    .next("The owner sees that request, not this one."),
    code(-274, "SANLK_RINDEX_MAGIC", "", "there is no index of leases at this place")
        .next(REFUSED)
        .advice(PLACE)
        .with_links(&[See::Disk]),
    code(-275, "SANLK_RINDEX_VERSION", "", "the index of leases has another format")
        .next(REFUSED)
        .advice("Compare `sanlock version` on all hosts."),
    code(-276, "SANLK_RINDEX_LOCKSPACE", "", "the index belongs to another lockspace")
        .next(REFUSED)
        .advice("Check path and offset.")
        .with_links(&[See::Disk]),
    code(-277, "SANLK_RINDEX_OFFSET", "", "no lease can begin at this offset")
        .means("The code also appears if the index was copied to another place and still names the old one.")
        .next(REFUSED)
        .drastic("Check the offset. An index that was copied must be created again there."),
    code(-278, "SANLK_RINDEX_DIFF", "", "the index has another name at this offset")
        .next(REFUSED)
        .with_links(&[See::Disk]),
    code(-280, "SANLK_WRONG_GENERATION", "", "the host id has another generation than was stated")
        .next(REFUSED)
        .advice("Look at that host again: it may have joined since.")
        .with_links(&[See::Hosts]),
    code(-281, "SANLK_WRONG_CAW", "", "lease and request differ in compare and write")
        .means("A lease uses either ballots or the SCSI command COMPARE AND WRITE (CAW).")
        .next(REFUSED)
        .advice(NO_CAW),
    code(-282, "SANLK_CAW_CONFIG", "", "the settings of this host forbid compare and write")
        .next(REFUSED)
        .advice(NO_CAW),
    code(-283, "SANLK_CAW_OPEN", "", "the disk cannot be opened for compare and write").next(REFUSED).advice(NO_CAW),
    code(-284, "SANLK_CAW_IOCTL", "", "the kernel refused the compare and write").next(REFUSED).advice(NO_CAW),
    code(-285, "SANLK_CAW_MISCOMPARE", "", "another host has changed the lease first")
        .means("A compare and write found other data than this host had read.")
        .next("This write has changed nothing.")
        .advice("For a resource, try again. For a host id, look for a second host with that id.")
        .with_links(&[See::Disk]),
    code(-286, "SANLK_CAW_ERROR", "", "a compare and write failed")
        .means("The storage gave an error or no answer. The write may have taken effect.")
        .advice(
            "Look at the storage: dmesg, multipath -ll. After an acquire or a release, the lease may stay \
         blocked: acquire and release it again on the same host.",
        )
        .with_links(&[See::Disk]),
    code(-287, "SANLK_IOTYPE", "", "the type of I/O does not fit the lease").next(REFUSED).advice(NO_CAW),
    code(-288, "SANLK_CAW_ILLEGAL", "", "the storage rejects compare and write").next(REFUSED).advice(NO_CAW),
];
