//! Messages of the sanlock daemon about itself and about host ids: how a host joins a lockspace, renews its lease, and
//! loses it. `newer.rs` has the forms that came after 3.8.5.

use super::Source::Sanlock;
use super::codes::DECLARE_DEAD;
use super::{Condition, Entry, NO_EXPIRY, See};
use crate::procedures::REMOVE_AND_DROP;

/// Creates the table's entry of a message of sanlock. `patterns` recognise it, and `means` explains it. It counts as
/// harmless unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Sanlock, patterns, means)
}

const STORAGE: &str = "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server. Once \
    it answers, sanlock goes on by itself.";
const UNTIL_LOST: &str = "sanlock tries again at once. If no renewal succeeds, the host loses its leases {8N} after \
    the last one[: in {+8N+last-clock} ({~8N+last-clock})].";
const SECOND_HOST: &str = "Look for a second host with the same host id, for a lockspace that was formatted while \
    it was in use, and for storage that was rolled back.";

const LATE_WITHOUT_TIMEOUT: Entry = log(
    "lease-late-no-timeout",
    &["check_our_lease failed {age#} (no_timeout)"],
    "This host has not renewed its lease in {space} for {age} s. The daemon only repeats this line.",
)
.problem()
.next(NO_EXPIRY)
.advice(
    "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server. Lines of wdmd in the \
     journal show whether a watchdog runs for this lockspace; with LVM's `nowatchdog` none does.",
)
.with_links(&[See::Hosts]);

/// Explains a silent host in a lockspace whose leases do not time out.
pub(super) const SILENT_WITHOUT_TIMEOUT: Entry = log(
    "host-silent-no-timeout",
    &["paxos_acquire owner {id#} {generation#} {time#} delta {a#} {b#} {c#} no_timeout_dead | {ages} {limit#}"],
    "Host id {id} in {space} is silent. It may still write.",
)
.problem()
.next(NO_EXPIRY)
.drastic(DECLARE_DEAD)
.with_links(&[See::Hosts]);

pub(super) static DAEMON: &[Entry] = &[
    // --- Renewals ---
    log(
        "renewal-error",
        &["renewal error {code#} delta_length {took#} last_success {last#}", "renewal error {code#}"],
        "The host could not renew its lease in {space}: {code}.",
    )
    .problem()
    .next(UNTIL_LOST)
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "renewal-without-slots",
        &[
            "renewal error -2 delta_length {took#} last_success {last#}",
            "delta_renew read rv -2 offset {offset#} {path}",
        ],
        "The host could not renew its lease in {space}: four earlier I/Os still hang in the storage.",
    )
    .problem()
    .next(UNTIL_LOST)
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "renewal-read-timeout",
        &[
            "delta_renew read timeout {io_timeout#} sec offset {offset#} {path}",
            "delta_renew read timeout {io_timeout#} sec",
        ],
        "The storage did not answer a read within {io_timeout} s, so the host could not renew its lease in \
         {space}.",
    )
    .problem()
    .next(UNTIL_LOST)
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "renewal-read-error",
        &[
            "delta_renew read rv {code#} offset {offset#} {path}",
            "delta_renew read rv {code#}",
            "delta_caw_renew read rv {code#} | offset {offset#} {path}",
        ],
        "The host could not read its lease in {space}: {code}.",
    )
    .problem()
    .next(UNTIL_LOST)
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "renewal-damaged",
        &[
            "delta_renew verify_leader error {code#}",
            "delta_caw_renew verify_leader error {code#}",
            "leader1 delta_renew error {code#} lockspace {ls} host_id {id#}",
            "leader1 delta_caw_renew error {code#} lockspace {ls} host_id {id#}",
            "leader1 delta_renew error {code#} {what*}",
            "delta_renew not owner",
            "delta_renew reread mismatch",
            "delta_caw_renew not owner",
            "delta_caw_renew reread mismatch",
            "renewal error -223 | delta_length {took#} last_success {last#}",
            "renewal error -226 | delta_length {took#} last_success {last#}",
            "renewal error -227 | delta_length {took#} last_success {last#}",
            "renewal error -229 | delta_length {took#} last_success {last#}",
            "renewal error -260 | delta_length {took#} last_success {last#}",
            "renewal error -261 | delta_length {took#} last_success {last#}",
        ],
        "The storage answered, but not with the lease that this host has written in {space}[: {code}].",
    )
    .loss()
    .next("The host loses all leases there at once, and sanlock ends the processes that use them.")
    .advice(SECOND_HOST)
    .with_links(&[See::Disk, See::Import]),
    log(
        "renewal-slow",
        &[
            "renewed {last#} delta_length {took#} too long",
            "delta_renew long write time {took#} sec",
            "delta_caw_renew long write time {took#} sec",
        ],
        "Renewing the lease in {space} took {took} s.",
    )
    .problem()
    .next("Nothing is lost. The host loses its leases only after {8N} without a renewal.")
    .advice("The storage is slow at times. Give `leaselab tune` the logs of all hosts before it gets worse.")
    .with_links(&[See::Tune]),
    log(
        "renewed",
        &["renewed {last#} delta_length {took#} interval {gap#}"],
        "The host has renewed its lease in {space}. That took {took} s, and came {gap} s after the last renewal; \
         about {2N} is usual.",
    ),
    log(
        "renewal-steps",
        &[
            "delta_renew begin reap",
            "delta_renew begin read",
            "delta_renew begin write for new ts {n#}",
            "delta_renew reap {code#}",
            "delta_caw_renew begin reap",
            "delta_caw_renew begin read",
            "delta_caw_renew begin write for new ts {n#}",
        ],
        "The host renews its lease in {space}; this is one of the steps.",
    ),
    log(
        "renewal-history",
        &["timestamp={last#} read_ms={read#} write_ms={write#} next_timeouts={timeouts#} next_errors={errors#}"],
        "In this renewal, reading took {read} ms, writing {write} ms. Before the next one that succeeded, {timeouts} \
         timed out and {errors} failed.",
    )
    .with_links(&[See::Tune]),
    // --- The age of the lease ---
    log(
        "lease-warning",
        &["check_our_lease warning {age#} last_success {last#}", "check_our_lease warning {age#}"],
        "In {+8N-age} this host loses its leases; its watchdog may fire in {+8N+W-T-age..8N+W-age}. It has not \
         renewed its lease in {space} for {age} s.",
    )
    .problem()
    .next(
        "If a renewal succeeds before, nothing is lost. If not, sanlock sends SIGTERM to the processes that \
         use leases there[ at {~8N-age}], SIGKILL {G} later, and the watchdog resets the host if one of them \
         is still there. After that, other hosts may take the leases.",
    )
    .drastic(
        "Bring the storage back before then. If you cannot, shut down cleanly what runs on this storage, or \
         move it away. Do not restart sanlock: that protects nothing.",
    )
    .unless(Condition::NoTimeout, &LATE_WITHOUT_TIMEOUT)
    .with_links(&[See::Hosts, See::Tune]),
    log(
        "lease-lost",
        &["check_our_lease failed {age#}"],
        "This host has lost its leases in {space}: it could not renew them for {age} s.",
    )
    .loss()
    .next(
        "sanlock sends SIGTERM to the processes that use them, and SIGKILL in {+8N+G-age}[ ({~8N+G-age})]. \
         If one is still there, the watchdog resets the host in {+8N+W-T-age..8N+W-age}[ ({~8N+W-age})]. Then \
         other hosts may take the leases.",
    )
    .advice(
        "Bring the storage back, although that no longer saves these leases. oVirt or a similar program then starts \
         the VMs again, here or by failover on another host. If this happens often, the io_timeout is too short for \
         your storage.",
    )
    .with_links(&[See::Import, See::Tune]),
    LATE_WITHOUT_TIMEOUT,
    SILENT_WITHOUT_TIMEOUT,
    log("lease-corrupt", &["check_our_lease corrupt {code#}"], "This host has lost its host id in {space}: {code}.")
        .loss()
        .next("sanlock ends all processes that use leases there. Other hosts may take the leases at once.")
        .advice(SECOND_HOST)
        .with_links(&[See::Disk, See::Import]),
    // --- Ending processes ---
    log(
        "kill-term",
        &["kill {pid#} sig 15 count {count#}", "kill {pid#} sig 15"],
        "sanlock asked process {pid} to end (SIGTERM): the host has lost its leases in {space}.",
    )
    .loss()
    .next("One SIGTERM follows each second. {8N+G} after the host's last renewal the process gets SIGKILL.")
    .advice(
        "Let it end. oVirt or a similar program starts its VMs again. You can start other VMs when the host has joined \
         again.",
    )
    .with_links(&[See::Import, See::Tune]),
    log(
        "kill-kill",
        &["kill {pid#} sig 9 count {count#}", "kill {pid#} sig 9"],
        "sanlock killed process {pid} (SIGKILL). It used a lease in {space} that the host has lost, and had \
         not ended when asked; or a program removed the lockspace while the process used it.",
    )
    .loss()
    .next(
        "A process that waits for storage does not end. Then the watchdog resets the host {8N+W-T..8N+W} after \
         its last renewal.",
    )
    .advice("Make I/O give up in time: `leaselab doctor --etc /etc` says whether multipath and NFS do.")
    .with_links(&[See::Settings, See::Import]),
    log(
        "kill-program",
        &["kill {pid#} sig 100 count {count#}", "kill {pid#} sig 100"],
        "sanlock ran the program that process {pid} has registered for a loss of its leases: the host has lost its \
         leases in {space}. 100 is no signal.",
    )
    .loss()
    .next("If the process still uses a lease {8N+G} after the host's last renewal, it gets SIGKILL.")
    .drastic(
        "Let it end. For a volume group of LVM, end what uses its volumes, remove them, and only then drop the locks.",
    )
    .by(&[&REMOVE_AND_DROP])
    .with_links(&[See::Import, See::Tune]),
    log(
        "process-gone",
        &["dead {pid#} ci {ci#} count {count#}"],
        "Process {pid} has ended after sanlock had signalled it.",
    )
    .loss()
    .with_links(&[See::Import]),
    log(
        "all-gone",
        &["all pids clear"],
        "No process uses leases in {space} any more, so the host is not reset for it.",
    )
    .problem()
    .next(
        "The host leaves the lockspace. It must join again before anything there can start; oVirt does so when \
         the storage is back.",
    )
    .with_links(&[See::Import]),
    log(
        "lockspace-used",
        &["used external blocking lockspace removal"],
        "This host cannot leave {space}: a program has declared that it is in use.",
    )
    .problem()
    .next(
        "sanlock waits. If the host has lost its leases, the watchdog resets it {8N+W-T..8N+W} after its last \
         renewal.",
    )
    .drastic("If LVM has lost this storage, end what uses its volumes, remove them, and only then drop the locks.")
    .by(&[&REMOVE_AND_DROP])
    .with_links(&[See::Status]),
    log(
        "leaves",
        &[
            "set killing_pids check {check#} remove {remove#}",
            "client_using_space pid {pid#}",
            "set thread_stop",
            "delta_release begin {word}",
            "delta_release done {n#} {n#} {n#}",
            "delta_caw_release begin {word}",
            "delta_caw_release done {n#} {n#} {n#}",
        ],
        "The host leaves {space}.",
    ),
    // --- Joining ---
    log(
        "joins",
        &[
            "lockspace {ls}:{id#}:{path}",
            "cmd_add_lockspace {client} {ls}:{id#}:{path} ls_flags {word} cmd_flags {word} timeout {io_timeout#}",
            "cmd_add_lockspace {client} {ls}:{id#}:{path} flags {word} | timeout {io_timeout#}",
        ],
        "The host joins lockspace {ls} with host id {id}.",
    )
    .next("That takes {2N..5N}, and up to {14N+W} if the host id was in use before a crash."),
    log(
        "joined",
        &[
            "add_lockspace done",
            "add_lockspace done 0",
            "add_lockspace_timeout done 0",
            "delta_acquire done {id#} {generation#} {time#}",
            "cmd_add_lockspace {client} done 0",
        ],
        "The host has joined {space}.",
    ),
    log(
        "join-steps",
        &[
            "delta_acquire begin {word}",
            "delta_acquire fast reacquire",
            "delta_acquire new owner {word} old owner | {word}",
            "delta_acquire {word} owner {word} free {word} our_product_uuid {word} delay other_io_timeout {n#} | \
             flag_nodelay {n#}",
            "delta_local_copy_read open error 2 {path}",
            "delta_local_copy_write open error 2",
            "set_lockspace_max_sectors_kb hw_kb {n#} setting {n#}",
            "set_lockspace_max_sectors_kb keep current {n#} for set {n#}",
            "delta leader caw {n#} sector_size {n#} align_size {n#}",
            "disk {word} offset {n#} is caw_dev {word} offset {n#} path {word} fd {n#}",
            "delta_acquire write {n#} {n#} {n#} {word}",
            "delta_acquire delta_short_delay {n#}",
            "delta_caw_acquire begin {word}",
            "delta_caw_acquire fast reacquire",
            "delta_caw_acquire write {n#} {n#} {n#} {word}",
            "delta_caw_acquire read magic {word} version {word} flags {word} owner {n#} {n#} {n#}",
            "delta_caw_acquire write owner {n#} {n#} {n#} {word}",
            "delta_caw_acquire delta_short_delay {n#}",
        ],
        "The host is joining {space}; this is one of the steps.",
    ),
    log(
        "join-waits",
        &["delta_acquire delta_large_delay {took#} delay {wait#} | other_io_timeout {other#}"],
        "The last owner of this host id in {space} did not leave cleanly, so this host waits {wait} s to see \
         whether it is alive.",
    )
    .next("If it is, joining fails with -262. If not, the host joins then.")
    .advice("Wait. A host that leaves cleanly, or comes back under its old name, joins faster."),
    log(
        "join-busy",
        &[
            "delta_acquire host_id {id#} busy1 {a#} {b#} {c#} {name}",
            "delta_acquire host_id {id#} busy2 {a#} {b#} {c#} {name}",
        ],
        "Another host that is alive uses host id {id} in {space}: {name}.",
    )
    .problem()
    .next("This host does not join, so nothing that needs a lease there starts on it.")
    .advice("Give each host an id of its own.")
    .with_links(&[See::Disk]),
    log(
        "join-other-timeout",
        &["delta_acquire other_io_timeout {other#} our {io_timeout#}"],
        "The last owner of this host id in {space} had an io_timeout of {other} s; this host has {io_timeout} \
         s.",
    )
    .problem()
    .advice("Use one io_timeout on all hosts. While they differ, two hosts can own one lease.")
    .with_links(&[See::Disk]),
    log(
        "join-failed",
        &[
            "add_lockspace fail result {code#}",
            "cmd_add_lockspace {client} done {code#}",
            "add_lockspace_timeout done {code#}",
            "add_lockspace done {code#}",
        ],
        "The host did not join {space}: {code}.",
    )
    .problem()
    .next("sanlock does not retry this attempt."),
    log(
        "join-failed-without-reason",
        &["add_lockspace done -1", "add_lockspace fail result -1", "cmd_add_lockspace {client} done -1"],
        "The host did not join {space}. The code -1 names no reason.",
    )
    .problem()
    .advice("The lines before it in /var/log/sanlock.log name the reason. Explain those."),
    log(
        "join-stopped",
        &["add_lockspace done -2", "add_lockspace done -111"],
        "The host did not join {space}: the command did not reach the sanlock daemon, or a path is missing.",
    )
    .problem()
    .advice("Look at `systemctl status sanlock wdmd`, and check the path."),
    log(
        "join-no-lockspace",
        &[
            "failed to read device to find sector size error {code#} {path}",
            "failed to read device to find sector size for host_id {id#} error {code#} {path}",
        ],
        "sanlock cannot read a lockspace at {path}: {code}.",
    )
    .problem(),
    log(
        "join-conflict",
        &[
            "add_lockspace {new*} conflicts with name of {list} {nr} {old}",
            "add_lockspace {new*} conflicts with path of {list} {nr} {old}",
        ],
        "The host is already in a lockspace with this name or at this place: {old}.",
    )
    .problem()
    .next("The command is refused (-22). Nothing changes.")
    .advice("Compare name, host id, path and offset. Leave the old lockspace first if nothing uses it."),
    log(
        "join-arguments",
        &["add_lockspace bad args {what*}"],
        "The host cannot join: name, host id or path is missing.",
    )
    .problem()
    .advice("Host ids begin at 1."),
    log(
        "disk-open",
        &[
            "open_disk {path} error {code#}",
            "open_disk {path} {device} error {code#}",
            "open error {code#} {path}",
            "open error {code#} EACCES: no permission to open {path}",
        ],
        "sanlock cannot open {path}: {code}.",
    )
    .problem()
    .next("What needed it is refused."),
    log(
        "disk-forbidden",
        &["check that daemon user {user} {uid#} group {name} {gid#} has access to disk or file"],
        "The daemon runs as user {user}, which may not open the disk.",
    )
    .problem()
    .advice("`leaselab explain EACCES` says which owner and group it needs."),
    log(
        "pid-not-registered",
        &["cmd {command#} target pid {pid#} not found"],
        "The daemon refused a request for process {pid}, which is not registered with it. The process has ended, has \
         never registered, or is older than a restart of sanlock.",
    )
    .problem()
    .next("If the process still runs, no lease protects it.")
    .advice("`sanlock client status` lists the processes that the daemon knows.")
    .with_links(&[See::Status]),
    // --- Other hosts ---
    log("host-seen", &["host {id#} {generation#} {time#} {name}"], "Host id {id} in {space} belongs to {name}."),
    log(
        "host-failing",
        &["host {id#} {generation#} {time#} is failing"],
        "Host id {id} in {space} is failing: it has stopped renewing its lease.",
    )
    .problem()
    .next("It may still run. Others may take its leases {8N+W} after its last renewal.")
    .advice("Look at that host and its storage. Do not start its VMs elsewhere by force.")
    .with_links(&[See::Hosts]),
    log(
        "host-is-dead",
        &["host {id#} {generation#} {time#} is dead"],
        "Host id {id} in {space} counts as dead: it has not renewed its lease for {8N+W}.",
    )
    .problem()
    .next("Other hosts can take its leases now, unless the leases of the lockspace do not time out (NO_TIMEOUT).")
    .advice("Find out in the logs of that host why it fell silent.")
    .unless(Condition::NoTimeout, &SILENT_WITHOUT_TIMEOUT)
    .with_links(&[See::Hosts, See::Import]),
    log(
        "host-strange",
        &["check_other_lease invalid for host {id#} {what*}", "check_other_lease leader {what*}"],
        "The lease of another host in {space} is damaged or belongs to another lockspace.",
    )
    .problem()
    .advice("Look at the disk before that host is started again.")
    .with_links(&[See::Disk]),
    log(
        "host-info",
        &["host_info {id#} use own io_timeout {io_timeout#}"],
        "Host id {id} states no io_timeout, so this host assumes its own.",
    )
    .problem(),
    log(
        "host-event",
        &["host event from host_id {id#}", "request from host_id {id#}", "sent event to fd {fd#}"],
        "Another host has sent this one a message, such as a request to release a lease.",
    ),
    // --- The daemon ---
    log(
        "daemon-started",
        &["sanlock daemon started {version} | host {name} | {node} | io_timeout {default_io_timeout#} \
         watchdog_fire_timeout {watchdog#}"],
        "The sanlock daemon {version} has started[ and calls its host {name}].[ Its io_timeout is \
         {default_io_timeout} s unless a program passes another, and its watchdog timeout {watchdog} s.]",
    )
    .next("The new daemon does not know earlier processes: VMs that ran before its start are not protected any more.")
    .drastic(
        "After a boot, this is normal. Otherwise shut down and start again each VM that ran \
         before.",
    )
    .with_links(&[See::Status]),
    log(
        "daemon-setting",
        &["Using non-standard run directory {path}", "Running in unprivileged mode"],
        "The daemon says how it was started. All is well.",
    ),
    log(
        "daemon-stays",
        &["ignore shutdown lockspace exists"],
        "The sanlock daemon was asked to stop, and does not: this host is in a lockspace.",
    )
    .next("It goes on, and everything stays protected.")
    .drastic("Leave the lockspaces first: put the host into maintenance, or stop the locks of LVM."),
    log("daemon-second", &["lockfile setlk error {path} {text*}"], "The daemon already runs: {path} is locked.")
        .problem()
        .next("The second one ends. The first one goes on.")
        .advice("Leave it."),
    log(
        "connection-lost",
        &["client connection {a#} {b#} {c#} recv msg header rv {result#} | errno {errno#}"],
        "A program has ended its connection to the daemon in the middle of a message.",
    )
    .problem(),
];
