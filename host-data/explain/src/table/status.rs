//! Lines that `sanlock client status`, `gets`, `host_status` and `renewal` print.

use super::Source::Sanlock;
use super::daemon::SILENT_WITHOUT_TIMEOUT;
use super::{Condition, Entry, Role, See};

/// Creates the table's entry of a line that a `sanlock client` command prints. `patterns` recognise it, and `means`
/// explains it. It counts as harmless unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Sanlock, patterns, means)
}

pub(crate) static STATUS: &[Entry] = &[
    log("status-orphan", &["r {ls}:{res}:{path} p {pid#} ORPHAN"], "Process {pid} has ended and left {lease} behind.")
        .problem()
        .next("This host holds it until a program adopts or releases it, or the host leaves the lockspace.")
        .drastic(
            "The program that left it behind (lvmlockd, say) adopts it when it starts. Release it by hand only \
         when nothing on this host uses what it protects any more.",
        )
        .with_links(&[See::Status, See::Disk]),
    log("status-adding", &["r {ls}:{res}:{path} p {pid#} ADD"], "Process {pid} waits for {lease}.")
        .next("If the owner is dead, the process gets it {8N+W} after the owner's last renewal."),
    log(
        "status-releasing",
        &["r {ls}:{res}:{path} p {pid#} REM"],
        "This host is releasing {lease}, which process {pid} had.",
    ),
    log("status-lease", &["r {ls}:{res}:{path} p {pid#}"], "Process {pid} holds {lease}.")
        .next("The last number says how often the lease was acquired; SH means that others may share it.")
        .with_links(&[See::Status]),
    log("status-joining", &["s {ls}:{id#}:{path} ADD"], "This host is joining lockspace {ls} with host id {id}.")
        .next("That takes {2N..5N}, and up to {14N+W} if the host id was in use before a crash."),
    log("status-leaving", &["s {ls}:{id#}:{path} REM"], "This host is leaving lockspace {ls}, or has lost it.")
        .problem()
        .next("sanlock ends the processes that use leases there. The host is gone from the lockspace when they are.")
        .with_links(&[See::Status]),
    log(
        "status-details",
        &[
            "acquire_last_attempt={value}",
            "acquire_last_result=0",
            "acquire_last_result=1",
            "acquire_last_success={value}",
            "align_size={value}",
            "ci={value}",
            "cmd_active={value}",
            "cmd_last={value}",
            "corrupt_result=0",
            "dead_ext=0",
            "debug_hosts={value}",
            "debug_clients={value}",
            "debug_cmds={value}",
            "debug_renew={value}",
            "external_used={value}",
            "fd={value}",
            "flags={value}",
            "found_dead_ext_gen={value}",
            "gid={value}",
            "host_flags={value}",
            "host_state=FREE",
            "host_state=LIVE",
            "wrote_dead_ext_gen={value}",
            "helper_full_count={value}",
            "helper_kill_fd={value}",
            "helper_last_status={value}",
            "helper_pid={value}",
            "high_priority={value}",
            "host_generation={value}",
            "io_timeout={io_timeout#}",
            "kill_count={value}",
            "kill_grace_seconds={grace#}",
            "kill_last={value}",
            "killing_pids={value}",
            "last_check={value}",
            "last_live={value}",
            "last_req={value}",
            "list={value}",
            "lver={value}",
            "max_sectors_kb_align={value}",
            "max_sectors_kb_ignore={value}",
            "max_sectors_kb_num={value}",
            "max_worker_threads={value}",
            "mlock_level={value}",
            "monotime={value}",
            "need_free={value}",
            "no_timeout=0",
            "our_host_name={value}",
            "owner_generation={value}",
            "owner_id={value}",
            "owner_name={value}",
            "pid={value}",
            "pid_dead={value}",
            "quiet_fail={value}",
            "renew_fail={value}",
            "renewal_history_size={value}",
            "renewal_last_attempt={value}",
            "renewal_last_result=0",
            "renewal_last_result=1",
            "renewal_last_success={value}",
            "renewal_read_extend_sec={value}",
            "res_id={value}",
            "restricted={value}",
            "reused={value}",
            "sector_size={value}",
            "set_max_sectors_kb={value}",
            "sh_retries={value}",
            "smproto_hex={value}",
            "space_dead={value}",
            "space_id={value}",
            "suspend={value}",
            "timestamp={value}",
            "token_id={value}",
            "uid={value}",
            "use_aio={value}",
            "use_watchdog={value}",
            "used_by_orphans={value}",
            "used_retries={value}",
            "version_hex={value}",
            "version_num={value}",
            "version_str={value}",
            "watchdog_fire_timeout={watchdog#}",
            "write_init_io_timeout={value}",
        ],
        "This is a detail of what the sanlock daemon knows, as `sanlock client status -D` and `host_status -D` print \
         it.",
    ),
    log(
        "status-result",
        &["renewal_last_result={code#}", "acquire_last_result={code#}", "corrupt_result={code#}"],
        "The last join or renewal in this lockspace has failed: {code}.",
    )
    .problem(),
    log("status-no-timeout", &["no_timeout=1"], "The leases of this host id do not time out (NO_TIMEOUT).")
        .next(super::NO_EXPIRY),
    log(
        "timeout-setting",
        &["io_timeout = {io_timeout#}", "watchdog_fire_timeout = {watchdog#}", "kill_grace_seconds = {grace#}"],
        "This is a timeout of sanlock. With it, a host loses its leases {8N} after its last renewal, and others can \
         take them after {8N+W}.",
    ),
    log(
        "status-names",
        &[
            "p -1 helper",
            "p -1 listener",
            "p -1 status",
            "daemon {id}.{host}",
            "lockspace {ls}",
            "{id#} timestamp {time#}",
            "p {pid#} {name}",
            "p {pid#}",
        ],
        "This line of `sanlock client status` or `host_status` names the daemon, a process that it knows, or a host.",
    )
    .role(Role::Heading),
    log(
        "status-state-fail",
        &["host_state=FAIL"],
        "A host[, host id {id},] has stopped renewing its lease. It may still write.",
    )
    .problem()
    .role(Role::Row)
    .next("Others may take its leases {8N+W} after its last renewal.")
    .with_links(&[See::Hosts]),
    log(
        "status-state-dead",
        &["host_state=DEAD"],
        "A host[, host id {id},] counts as dead. Others can take its leases now.",
    )
    .problem()
    .role(Role::Row)
    .with_links(&[See::Hosts]),
    log("status-joined", &["s {ls}:{id#}:{path}"], "This host is in lockspace {ls} with host id {id}."),
    log(
        "status-host-dead",
        &["h {id#} gen {generation#} timestamp {time#} DEAD"],
        "Host id {id} is dead: it has not renewed its lease for more than {8N+W}, or was declared dead.",
    )
    .problem()
    .next("Others may take its leases now: an acquire on another host gets them.")
    .advice("Start its VMs elsewhere. Nothing needs to be freed by hand.")
    .with_links(&[See::Hosts]),
    log(
        "status-host-fail",
        &["h {id#} gen {generation#} timestamp {time#} FAIL"],
        "Host id {id} is failing: it has not renewed its lease for more than {8N}.",
    )
    .problem()
    .next("Others may take its leases {8N+W} after its last renewal; until then it may still be alive.")
    .advice(
        "Wait that long. An acquire that was already made waits by itself. If the state stays FAIL, the leases \
         of this lockspace do not time out: `leaselab explain NO_TIMEOUT`.",
    )
    .unless(Condition::NoTimeout, &SILENT_WITHOUT_TIMEOUT)
    .with_links(&[See::Hosts]),
    log(
        "status-host-live",
        &["h {id#} gen {generation#} timestamp {time#} LIVE"],
        "Host id {id} is alive: it has renewed its lease within the last {8N}.",
    )
    .with_links(&[See::Hosts]),
    log(
        "status-host-unknown",
        &["h {id#} gen {generation#} timestamp {time#} UNKNOWN"],
        "Host id {id} may be alive or dead: this host has seen its lease only once.",
    )
    .next("Ask again: after {8N} at most, sanlock knows.")
    .with_links(&[See::Hosts]),
    log("status-host-free", &["h {id#} gen {generation#} timestamp {time#} FREE"], "No host uses host id {id}."),
    log("hosts-not-ready", &["hosts not ready"], "This host has just joined and does not know the other hosts yet.")
        .next("It knows them after its first renewal."),
];
