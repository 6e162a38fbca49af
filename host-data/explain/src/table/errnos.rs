//! The entries of the table of explanations for errnos, as sanlock and the kernel use them for leases and their
//! storage.

use super::{Entry, Key, See, Source};

/// Creates the entry of an errno. `text` is the description in the C library, and `brief` is the meaning for leases.
const fn errno(number: i32, name: &'static str, text: &'static str, brief: &'static str) -> Entry {
    let key = Key::Code { number, name, text, brief };
    Entry::new(name, Source::Sanlock, key).problem()
}

const STORAGE: &str = "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server.";
const NO_LEASE: &str = "The process does not get the lease.";
const UNCHANGED: &str = "The command is refused. Nothing changes.";
const FAILING: &str =
    "sanlock tries again. A host that cannot renew its leases for {8N} loses all leases on that storage.";

pub(super) static ERRNOS: &[Entry] = &[
    errno(-1, "EPERM", "Operation not permitted", "the process does not hold the lease that it releases"),
    errno(-2, "ENOENT", "No such file or directory", "not found, or too many I/Os hang")
        .means(
            "sanlock does not know this path, lockspace or lease. As the result of a renewal it means that four \
         earlier I/Os still hang, so that no other can be added.",
        )
        .advice("Check that the storage is mounted and the lockspace joined: `sanlock client status`."),
    errno(-3, "ESRCH", "No such process", "the sanlock daemon does not know this process")
        .means("It has ended, it never registered, or the daemon was restarted since.")
        .next("The process gets no lease, and those that it had from an earlier daemon protect nothing any more.")
        .drastic("If the VM still runs, shut it down and start it again, so that it acquires its lease again.")
        .with_links(&[See::Status]),
    errno(-5, "EIO", "Input/output error", "the storage answered with an I/O error")
        .next(FAILING)
        .advice(STORAGE)
        .with_links(&[See::Tune]),
    errno(-7, "E2BIG", "Argument list too long", "the value to keep in the lease is longer than a sector"),
    errno(-11, "EAGAIN", "Resource temporarily unavailable", "the lease is shared or being released")
        .means(
            "Other hosts share it, or this host is still releasing it. From `gets`: the first renewal has not \
         happened yet.",
        )
        .next(NO_LEASE)
        .advice("Try again. If it stays so, other hosts share the lease and must release it first.")
        .with_links(&[See::Disk]),
    errno(-12, "ENOMEM", "Cannot allocate memory", "the host has no memory left for this"),
    errno(-13, "EACCES", "Permission denied", "sanlock may not open the file or device").advice(
        "The user sanlock must be able to read and write it. On oVirt hosts the owner is vdsm:kvm (36:36), and \
         sanlock is in the group kvm. For LVM, the user sanlock needs the group `disk`. \
         On NFS check the export's squash options. SELinux may forbid it, too: \
         ausearch -m avc.",
    ),
    errno(-16, "EBUSY", "Device or resource busy", "the lease or the lockspace is in use")
        .means(
            "The lease is being acquired, another command of the process is running, or leases of the lockspace \
         are held.",
        )
        .next(UNCHANGED)
        .advice("Wait until the other command is over. A host leaves a lockspace when no process holds a lease in it."),
    errno(-17, "EEXIST", "File exists", "this host already has the lease or the lockspace")
        .means("Another process of this host got it before, or the same one.")
        .next("The command is refused. The holder of the lease keeps it.")
        .advice("`sanlock client status` shows who has it: a lease line ends with the process id.")
        .with_links(&[See::Status]),
    errno(-19, "ENODEV", "No such device", "the lockspace's disk cannot be opened")
        .next("The host does not join the lockspace.")
        .advice(
            "Check that the path exists and the storage is connected. /var/log/sanlock.log names the path and the \
         error.",
        ),
    errno(-22, "EINVAL", "Invalid argument", "the arguments do not fit")
        .means(
            "They may contradict a lockspace that this host is in: the same name at another place, or the same \
         place under another name or host id.",
        )
        .next(UNCHANGED)
        .advice("Compare with `sanlock client status`."),
    errno(-25, "ENOTTY", "Inappropriate ioctl for device", "the process ended while it got the lease")
        .next("The lease is released."),
    errno(-28, "ENOSPC", "No space left on device", "this host is not in the lockspace, or is losing it")
        .means("From sanlock it does not mean a full disk. From a file system it does.")
        .next("The process does not get the lease, so libvirt does not start the VM.")
        .advice(
            "`sanlock client status` shows joined lockspaces in lines that begin with s. Joining takes {2N..5N}, \
         and up to {14N+W} after a crash. oVirt joins by itself when the storage domain is active.",
        )
        .with_links(&[See::Hosts]),
    errno(-30, "EROFS", "Read-only file system", "the storage is read-only").next(FAILING).advice(STORAGE),
    errno(-32, "EPIPE", "Broken pipe", "the process or the daemon has ended"),
    errno(-34, "ERANGE", "Numerical result out of range", "a lease needs one to four disks"),
    errno(-50, "ENOCSI", "No CSI structure available", "too many programs listen to this lockspace")
        .means("At most 32 can."),
    errno(-52, "EBADE", "Invalid exchange", "the storage keeps this host out")
        .means("Another host has reserved the disk (a SCSI reservation).")
        .next(FAILING)
        .advice("This host was fenced from the storage. Find out why before you let it in again."),
    errno(-90, "EMSGSIZE", "Message too long", "the file or device ends too early")
        .means("The storage read or wrote fewer bytes than sanlock asked for.")
        .advice("Check the offset, and whether the file or volume was cut."),
    errno(-107, "ENOTCONN", "Transport endpoint is not connected", "the connection is lost")
        .means("It is the connection to the sanlock daemon, or to a Gluster volume."),
    errno(-110, "ETIMEDOUT", "Connection timed out", "the storage or the network did not answer")
        .next(FAILING)
        .advice(STORAGE),
    errno(-111, "ECONNREFUSED", "Connection refused", "the sanlock daemon does not run")
        .drastic(
            "Run `systemctl status sanlock wdmd`. If sanlock has crashed while VMs ran, do not just start it \
         again: shut them down or move them first, then restart the host.",
        )
        .with_links(&[See::Status]),
    errno(-114, "EALREADY", "Operation already in progress", "the lease is already held in this way"),
    errno(-115, "EINPROGRESS", "Operation now in progress", "the host is joining or leaving the lockspace")
        .next("Joining takes {2N..5N}, and up to {14N+W} if the host id was in use before a crash.")
        .advice("Wait."),
    errno(-116, "ESTALE", "Stale file handle", "the file is gone on the server, or the process has ended")
        .next("While the storage is gone, renewals fail.")
        .advice("Check the export on the server. A mount that stays stale must be mounted again."),
    errno(-117, "EUCLEAN", "Structure needs cleaning", "a process that has ended left the lease behind")
        .means("Only a program that asks for it gets such an orphan.")
        .next(
            "The lease stays held by this host until a program adopts or releases it, or the host leaves the \
         lockspace.",
        )
        .drastic(
            "`sanlock client status` marks it ORPHAN. The program that left it behind (lvmlockd, say) adopts it \
         when it starts. Release it by hand only when nothing on this host uses what it protects any more.",
        )
        .with_links(&[See::Status]),
    errno(-121, "EREMOTEIO", "Remote I/O error", "the storage array answered with an error")
        .next(FAILING)
        .advice(STORAGE),
];

/// The errnos that mean the same in each message.
const OF_ALL: [i32; 10] = [-5, -12, -13, -30, -52, -90, -107, -110, -111, -121];
/// The words with which messages name an operation, and the errnos to which sanlock gives a meaning there. The first
/// row that fits counts.
const OF_OPERATIONS: [(&[&str], &[i32]); 8] = [
    (&["open error", "open_disk", "dblock", "write_", "read_", "_read", "disk error", "ballot error"], &[]),
    (&["renew"], &[-2, -116]),
    (&["add_lockspace", "lockspace add", "add lockspace", "host id"], &[-17, -19, -22, -115]),
    (&["rem_lockspace", "inq_lockspace", "lockspace remove"], &[-16, -115]),
    (&["release done", "cmd_release", "not released"], &[-1, -3]),
    (&["convert"], &[-3, -11, -114]),
    (&["set_lvb"], &[-7]),
    (&["acquire", "obtain lock"], &[-3, -11, -16, -17, -25, -28, -34, -117]),
];

/// Whether the entry of an errno holds in this message. If not, only the C library's description does.
pub(crate) fn has_meaning_in(errno: i32, message: &str) -> bool {
    let operation = OF_OPERATIONS.iter().find(|(words, _)| words.iter().any(|word| message.contains(word)));
    OF_ALL.contains(&errno) || operation.is_some_and(|(_, errnos)| errnos.contains(&errno))
}
