//! Messages of the sanlock daemon about commands and about the leases of resources: how they are acquired, shared and
//! released. Seen with 3.8.5. Only `sanlock daemon -D` logs most of these steps.

use super::Source::Sanlock;
use super::{Entry, See};

/// Creates the table's entry of a message of sanlock. `patterns` recognise it, and `means` explains it. It counts as
/// harmless unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Sanlock, patterns, means)
}

const STORAGE: &str = "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server.";

pub(super) static LEASES: &[Entry] = &[
    // --- Acquiring ---
    log("asks", &["resource {ls}:{res}:{path} | for {client}"], "A process of this host asks for {lease}.")
        .next(
            "If the lease is free, the process has it within a second. The log does not say so; `sanlock client \
         status` does.",
        )
        .with_links(&[See::Disk]),
    log(
        "acquire-refused",
        &[
            "cmd_acquire {client} acquire_token {code#} | lease {text*}",
            "cmd_acquire {client} acquire_token {name} {code#}",
            "cmd_acquire {client} acquire_token error {code#} | lease {text*}",
            "acquire_disk paxos result {code#} lver {lver#} ts {time#}",
            "acquire done {code#}",
            "acquire_disk rv {code#} lver {lver#} at {time#}",
        ],
        "A process of this host did not get the lease: {code}.",
    )
    .problem(),
    log(
        "acquired",
        &[
            "cmd_acquire {client} result 0 | pid_dead {dead#} | owner_host_send {sent#}",
            "acquire_disk rv 1 lver {lver#} at {time#}",
            "acquire_disk paxos result 1 lver {lver#} ts {time#}",
            "acquire done 0",
            "ballot {lver#} commit self owner {owner#} | {generation#} {time#}",
        ],
        "A process of this host has got the lease[, version {lver}].",
    ),
    log(
        "acquire-without-lockspace",
        &["cmd_acquire {client} invalid lockspace found {found#} failed {failed#} name {ls}"],
        "This host is not in lockspace {ls}, or is losing it, so a process there got no lease (-28).",
    )
    .problem()
    .next("libvirt does not start a VM without its lease.")
    .advice(
        "Join the lockspace first. oVirt does so when the storage domain is active: that takes {2N..5N}, and \
         up to {14N+W} after a crash.",
    )
    .with_links(&[See::Hosts]),
    log(
        "acquire-version",
        &["paxos_acquire acquire_lver {wanted#} cur_leader {lver#}"],
        "A process asked for version {wanted} of the lease, and it has version {lver}.",
    )
    .problem()
    .next("The process does not get the lease (-240), so that it does not go on with old data.")
    .advice("Start the VM or service from the beginning instead of resuming it."),
    log(
        "acquire-orphan",
        &["acquire_token found orphan"],
        "A process that has ended left this lease behind on this host.",
    )
    .problem()
    .next("The process that asks gets -117. The host holds the lease until a program adopts or releases it.")
    .drastic(
        "The program that left it behind (lvmlockd, say) adopts it when it starts. Release it by hand only \
         when nothing on this host uses what it protects any more.",
    )
    .with_links(&[See::Status]),
    log(
        "acquire-here",
        &["acquire_token adopt orphan", "acquire_token add shared"],
        "A process takes over a lease that another one of this host left behind, or shares with it.",
    ),
    log(
        "acquire-failed",
        &[
            "acquire_token disk error {code#} | RETRACT_PAXOS",
            "acquire_token open error {code#}",
            "acquire_token error: {code#} | RETRACT_PAXOS",
            "acquire_token error: {code#} held | retried",
            "paxos_acquire owner {n#} {n#} {n#} delta read {code#} fd {n#} path {path} off {n#}",
            "paxos_acquire {lver#} caw error {code#}",
            "acquire_token held error {code#}",
            "acquire_token read_lvb error {code#}",
            "cmd_acquire {client} result {code#} | pid_dead {dead#} | owner_host_send {sent#}",
            "paxos_acquire {lver#} ballot error {code#}",
            "paxos_acquire write_new_leader error {code#} {what*}",
            "ballot {n#} dblock write error {code#}",
            "ballot {n#} dblock read error {code#}",
            "ballot {n#} dblock read2 error {code#}",
            "ballot {n#} our dblock write2 error {code#}",
        ],
        "A process of this host did not get the lease: {code}.",
    )
    .problem(),
    log(
        "owner-alive",
        &["paxos_acquire owner {owner#} delta {id#} {generation#} {time#} alive"],
        "The lease belongs to host id {owner}, which is alive.",
    )
    .problem()
    .next("The process does not get the lease (-243).")
    .advice("Look at that host: what the lease protects most likely runs there.")
    .with_links(&[See::Disk]),
    log(
        "ballot-lost",
        &[
            "ballot {lver#} commit other owner {owner#} {generation#} {time#}",
            "paxos_acquire {lver#} owner is {owner#} {generation#} {time#}",
        ],
        "Several hosts wanted the lease at the same time, and host id {owner} got it.",
    )
    .next("The process does not get the lease (-244 or -245)."),
    log(
        "ballot-again",
        &[
            "ballot {lver#} abort1 {what*}",
            "ballot {lver#} abort2 {what*}",
            "paxos_acquire {lver#} retry delay {delay#} us",
            "paxos_acquire {lver#} restart {what*}",
        ],
        "Another host wants the lease, too. sanlock tries again within a second.",
    ),
    log(
        "owner-waited-for",
        &["paxos_acquire owner {owner#} {generation#} {time#} host_status {what*}"],
        "The lease belongs to host id {owner}. sanlock looks whether that host is alive.",
    )
    .next(
        "If it renews its lease, the process gets -243 within seconds. If not, the process waits and gets the \
         lease {8N+W} after the owner's last renewal.",
    ),
    log(
        "owner-not-waited-for",
        &["paxos_acquire owner {owner#} {generation#} {time#} no wait"],
        "The lease belongs to host id {owner}, which does not count as dead. The process has asked not to wait.",
    )
    .next("It does not get the lease (-247)."),
    log(
        "owner-gone",
        &["paxos_acquire owner {owner#} delta free"],
        "The lease belonged to host id {owner}, which has left. This host may take it.",
    ),
    log(
        "owner-expired",
        &["paxos_acquire owner {owner#} {generation#} {time#} delta {n#} {n#} {n#} dead {word} {n#}"],
        "The lease belonged to host id {owner}, which counts as dead. This host may take it.",
    ),
    log(
        "acquire-lockspace-gone",
        &["paxos_acquire no lockspace info {ls}"],
        "A process asked for a lease in lockspace {ls}, which this host has left or lost.",
    )
    .problem()
    .next("The process does not get the lease (-241)."),
    log(
        "shared-alive",
        &[
            "clear_dead_shared host_id {id#} gen {generation#} alive",
            "cannot clear shared flag for live host {id#} {generation#}",
            "acquire conflict sh from host {id#} {generation#} LIVE | {why*}",
        ],
        "Host id {id} shares the lease and is alive.",
    )
    .problem()
    .next("The process does not get the lease for itself (-11).")
    .advice("Release the lease on each host that shares it first.")
    .with_links(&[See::Disk]),
    log(
        "shared-dead",
        &[
            "cleared shared lease for dead host_id {id#} gen {generation#}",
            "cleared shared flag for dead host {id#} {generation#}",
            "acquire conflict sh from host {id#} {generation#} DEAD {why*}",
            "acquire conflict sh from host {id#} {generation#} DEAD_EXT {why*}",
        ],
        "Host id {id} shared the lease and counts as dead, so this host takes it.",
    )
    .problem()
    .advice("If that host is alive after all (it may just have joined), two hosts use the lease: look at it now.")
    .with_links(&[See::Disk, See::Hosts]),
    log(
        "acquire-steps",
        &[
            "paxos_acquire begin offset {n#} {word} {n#} {n#}",
            "paxos_acquire leader {n#} free",
            "paxos_acquire leader {n#} owner {n#} {n#} {n#}",
            "paxos_acquire leader {n#} owner {n#} {n#} {n#} caw",
            "paxos_acquire leader {n#} owner {n#} {n#} {n#} max mbal {n#} {n#} our_dblock {n#} {n#} {n#} {n#} {n#} {n#}",
            "paxos_acquire owner {n#} {n#} {n#} host_info {n#} {n#} {n#} dead_ext 0 wait_start {n#}",
            "paxos_acquire owner {n#} {n#} {n#} host_info rv -11 not ready {word} wait_start {n#}",
            "paxos_acquire alive host info {n#} {n#} timestamp {n#} first_check {n#} last_check {n#} last_live {n#}",
            "host_info {n#} not ready {word}",
            "host_info {n#} {n#} {n#} {n#} first_check {n#} last_check {n#} last_live {n#} dead_ext 0",
            "mode_block {n#} shared {n#} gen {n#}",
            "write_host_block with zero dblock values {n#} {n#} {n#}",
            "paxos_acquire restart leader changed1 from {n#} {n#} {n#} to {n#} {n#} {n#}",
            "paxos_acquire owner {n#} {n#} {n#} is already local {n#} {n#}",
            "paxos_acquire owner {n#} {n#} {n#} was old local new is {n#}",
            "paxos_acquire owner {n#} {n#} {n#} delta {n#} {n#} {n#} mismatch",
            "paxos_acquire owner {n#} {n#} {n#} writer {n#} owner dblock released | no wait",
            "paxos_acquire {n#} owner is our inp {n#} {n#} {n#} committed by {n#}",
            "ballot {n#} phase1 write mbal {n#}",
            "ballot {n#} phase1 read | {votes*}",
            "ballot {n#} phase2 write bal {n#} inp {n#} {n#} {n#} q_max {word}",
            "ballot {n#} phase2 read | {votes*}",
            "ballot {n#} choose bk_max {n#} lver {n#} mbal {n#} bal {n#} inp {n#} {n#} {n#}",
            "ballot {n#} mode {n#} shared {n#} gen {n#}",
            "cmd_acquire {client} ci_in {n#} fd {n#} count {n#} flags {word} | {n#}",
            "host_live {n#} {n#} yes recent first_check {n#} last_live {n#}",
            "host_live {n#} {n#} no lease free",
            "host_live {n#} {n#} no old gen {n#}",
            "host_live {n#} {n#} no last_live {n#}",
            "write_host_block host_id {n#} flags {word} gen {n#} | dblock {word} | RELEASED",
            "leader {lver#} owner {owner#} {generation#} {time#} dblocks | {what*}",
            "leader {lver#} owner {owner#} {generation#} {time#}",
        ],
        "The host acquires or shares a lease; this is one of the steps.",
    ),
    // --- Releasing, converting, requests ---
    log(
        "release-failed",
        &[
            "release_token release leader {code#}",
            "release_token write_host_block {code#}",
            "release_token shared write_host_block {code#}",
            "release_token erase all write_host_block {code#}",
            "release_token open error {code#}",
            "release async write_host_block {code#}",
            "release async shared write_host_block {code#}",
            "release async erase all write_host_block {code#}",
            "release async release leader {code#}",
            "release async open error {code#}",
            "release_token write_lvb error {code#}",
            "release_token error {code#} | {word}",
            "release_token error {code#} r_flags {word}",
            "release done {code#}",
            "cmd_release {client} result {code#} | pid_dead {dead#} | count {count#}",
            "paxos_release leader_read error {code#}",
            "paxos_release write_new_leader error {code#} {what*}",
            "write_host_block host_id {id#} flags {flags} gen {generation#} rv {code#}",
        ],
        "A lease could not be released: {code}.",
    )
    .problem()
    .next(
        "Only after a time-out (-202) does sanlock try again, every {2N}. While the disk names this host, others \
         cannot have the lease.",
    ),
    log(
        "release-later",
        &["release_token timeout r_flags {word}", "release async timeout r_flags {word}"],
        "The storage did not answer when this host released a lease.",
    )
    .problem()
    .next("sanlock tries again every {2N}. Until then others cannot have the lease.")
    .advice(STORAGE),
    log(
        "release-not-held",
        &["cmd_release {client} no resource {lease}"],
        "A process released lease {lease}, which it does not hold.",
    )
    .problem(),
    log(
        "release-of-another",
        &[
            "paxos_release other lver {what*}",
            "paxos_release other owner {what*}",
            "paxos_release already free {what*}",
        ],
        "On disk, the lease that this host releases has another version or owner, or is free already.",
    )
    .problem()
    .next("Nothing is written.")
    .advice("Two hosts may have used it at the same time: check what the lease protects before you go on.")
    .with_links(&[See::Disk, See::Import]),
    log(
        "release-skipped",
        &["paxos_release skip write last lver {lver#} owner {owner#} {what*} disk lver {new#} owner {other#} \
         {rest*}"],
        "Another host has written this lease since this host acquired it, so sanlock leaves its record alone.",
    )
    .problem()
    .next("Others can have the lease. Where many hosts want one lease, this is usual.")
    .advice(
        "If the record (after `disk`) has another owner and no other host should have wanted the lease, two \
         may have used it at the same time: check what it protects.",
    )
    .with_links(&[See::Disk, See::Import]),
    log(
        "released",
        &["cmd_release {client} result 0 | pid_dead {dead#} | count {count#}", "release done 0"],
        "This host has released a lease.",
    ),
    log(
        "release-steps",
        &[
            "cmd_release {client} ci_in {n#} fd {n#} count {n#} flags {word}",
            "release_token r_flags {word} | lver {n#}",
            "release_token done r_flags {word}",
            "release_token done 0x{flags}",
            "release_token opened={n#} nodisk={n#}",
            "release_token close only",
            "release_token t {word} r {word} lver {n#}",
            "release_token t {word} r {word} SHARED lver {n#}",
            "release_token_async space_dead",
            "release_token",
            "release_token erase all leader lver {n#} rv 0",
            "release_token erase all leader lver {n#} rv 1",
            "release async r_flags {word} | lver {n#}",
            "release async done r_flags {word}",
            "release async erase all leader lver {n#} rv 0",
            "release async erase all leader lver {n#} rv 1",
            "paxos_release leader {lver#} owner {what*}",
            "paxos_caw_release done",
            "cmd_release {client} clear kill state",
            "purge {list} {lease}",
        ],
        "The host releases a lease; this is one of the steps.",
    ),
    log(
        "convert-failed",
        &[
            "cmd_convert {client} result {code#} | pid_dead {dead#}",
            "convert_sh2ex {what*} error {code#} | t_flags {flags}",
            "convert_ex2sh {what*} error {code#}",
            "convert done {code#}",
        ],
        "A process could not change how it holds its lease, alone or shared: {code}.",
    )
    .problem()
    .next("It keeps the lease as it was."),
    log(
        "converts",
        &[
            "cmd_convert {client} result 0 | pid_dead {dead#}",
            "cmd_convert {client} ci_in {n#} fd {n#}",
            "convert_sh2ex shared_count {n#}",
            "convert_sh2ex live_count {n#}",
            "convert done 0",
        ],
        "A process changes how it holds its lease, alone or shared.",
    ),
    log(
        "requests",
        &[
            "request_token rv {code#} owner {owner#} lver {n#} mode {n#}",
            "cmd_request {client} force_mode {n#} {word}",
            "cmd_request {client} done 0",
            "examine_token rv {code#} lver {n#} mode {n#}",
            "request leader {lver#} owner {what*}",
        ],
        "A host asks the owner of a lease to release it, or this host looks at such requests.",
    )
    .next(
        "Depending on the request, the process that holds the lease gets SIGKILL, its own program is run, or \
         it gets SIGTERM.",
    ),
    log(
        "request-carried-out",
        &["do_request {pid#} flags {flags} {lease}"],
        "Another host demands a lease, so sanlock ends process {pid}.",
    )
    .loss()
    .advice("Find out which program sent the request: no part of sanlock does so by itself."),
    // --- Commands ---
    log(
        "commands",
        &[
            "cmd_register ci {n#} fd {n#} pid {n#}",
            "cmd_status {client} | data {n#}",
            "cmd_host_status {client}",
            "cmd_inquire {client} ci_in {n#} fd {n#}",
            "cmd_inquire {client} result 0 pid_dead {n#} res_count {n#} cat_count {n#} strlen {n#}",
            "cmd_killpath {client} flags {word}",
            "cmd_killpath {client} cmd_flags {word}",
            "cmd_restrict ci {n#} fd {n#} pid {n#} flags {word}",
            "cmd_set_host {client} {word} host {n#} {n#} op {n#}",
            "cmd_write_lockspace {client} {word} ls_flags {word} cmd_flags {word}",
            "cmd_set_lvb ci {n#} fd {n#} result 0 res {word}",
            "cmd_get_lvb ci {n#} fd {n#} result 0 res {word}",
            "cmd_set_config fd {n#} rv 0",
            "cmd_set_event {word}",
            "cmd_set_event result 0",
            "cmd_reg_event fd {n#} rv 0",
            "client_pid_dead {client} cmd_active {n#} suspend {n#}",
            "lockspace_reg_event new_fd {n#} from client fd {n#}",
            "wdmd_test_live 0 0 to disable",
        ],
        "A program asks the sanlock daemon something, tells it a setting, or ends.",
    ),
    log(
        "removes-lockspace",
        &["cmd_rem_lockspace {client} {ls} flags {flags}", "cmd_rem_lockspace {client} {ls} cmd_flags {flags}"],
        "A program makes this host leave lockspace {ls}.",
    )
    .problem()
    .next("sanlock sends SIGKILL to all processes that still hold leases there.")
    .advice(
        "If VMs were killed by this, look for who removed the lockspace: a person, or an agent that put \
         the host into maintenance.",
    ),
    log(
        "removed-lockspace",
        &["cmd_rem_lockspace {client} done {code#}", "rem_lockspace done {code#}"],
        "The host did not leave the lockspace: {code}.",
    )
    .problem(),
    log(
        "removed-lockspace-well",
        &["cmd_rem_lockspace {client} done 0", "rem_lockspace done 0", "free lockspace"],
        "The host has left the lockspace.",
    ),
    log(
        "command-failed",
        &[
            "init done {code#}",
            "init_host done {code#}",
            "read done {code#}",
            "read_leader done {code#}",
            "request done {code#}",
            "set_host done {code#}",
            "inq_lockspace done {code#}",
            "inquire done {code#}",
            "shutdown done {code#}",
            "cmd_write_lockspace {client} done {code#}",
            "cmd_write_resource {client} done {code#}",
            "cmd_set_host {client} result {code#}",
        ],
        "The command has failed: {code}.",
    )
    .problem(),
    log(
        "command-done",
        &[
            "init done 0",
            "init_host done 0",
            "read done 0",
            "read_leader done 0",
            "request done 0",
            "set_host done 0",
            "inq_lockspace done 0",
            "inquire done 0",
            "shutdown done 0",
            "cmd_set_host {client} result 0",
        ],
        "The command has succeeded.",
    ),
];
