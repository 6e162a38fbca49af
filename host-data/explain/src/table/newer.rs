//! Messages of sanlock 3.9 to 5.1 about things that 3.8.5 does not have: hosts that are declared dead, compare and
//! write, and newer formats. The forms are those in the programs of 3.9.5 and 5.1.1.

use super::codes::NEWER_FORMAT;
use super::{Entry, See, Source};

/// Creates the table's entry of a message. `patterns` recognise it, and `means` explains it. It counts as harmless
/// unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Source::Sanlock, patterns, means)
}

pub(super) static NEWER: &[Entry] = &[
    log(
        "host-declared-dead",
        &[
            "host {id#} {generation#} {time#} is dead (ext)",
            "set_host {id#} {generation#} DEAD_EXT",
            "lockspace_set_host_dead_ext {ls} host {id#} {generation#}",
            "paxos_acquire owner {id#} {generation#} {time#} delta {a#} {b#} {c#} host_status is dead_ext",
            "paxos_acquire owner {id#} {generation#} {time#} delta {a#} {b#} {c#} read flag dead_ext",
            "paxos_acquire owner {id#} {generation#} {time#} delta {a#} {b#} {c#} is dead_ext | {what*}",
            "dead_ext=1",
        ],
        "A host[, host id {id} in {space},] is declared dead by a person or a program (DEAD_EXT).",
    )
    .problem()
    .next("With that mark on disk, other hosts can take its leases at once.")
    .advice("That is safe only if the host can no longer write to the storage. Check that it was fenced.")
    .with_links(&[See::Hosts]),
    log(
        "own-host-declared-dead",
        &[
            "delta_renew {id#} current gen {generation#} is dead_ext from {marker}",
            "delta_caw_renew read leader {id#} {generation#} {time#} dead_ext from {what*}",
            "renewal error -263 | delta_length {took#} last_success {last#}",
        ],
        "Another host has declared this one dead in {space}.",
    )
    .loss()
    .next("sanlock ends the processes that use leases there. Other hosts may have these leases already.")
    .advice("Find out who declared it dead, and whether it was fenced. If not, check what its leases protect.")
    .with_links(&[See::Disk, See::Import]),
    log(
        "host-renewed",
        &["host {id#} {generation#} {time#} new timestamp {new#}"],
        "Host id {id} in {space} has written a new timestamp, {new}. A timestamp of 0 means that it has left.",
    ),
    log(
        "host-changed",
        &["host {id#} {generation#} {time#} updated to {other#} {new#} {when#}"],
        "Host id {id} in {space} now has generation {new}; it had {generation}.",
    )
    .next("A higher generation means that the host has joined again. Its leases of the earlier one are free."),
    log(
        "owner-named",
        &[
            "acquire_token error: {code#} held by {owner#} {generation#}",
            "owner: host_id {owner#} generation {generation#} timestamp {time#} state {state} name {name}",
        ],
        "Host id {owner}[ ({name}, state {state})] owns the lease, so this host did not get it[: {code}].",
    )
    .problem()
    .with_links(&[See::Hosts]),
    log(
        "lease-newer",
        &[
            "verify_leader {id#} newer major version leader {version} local {own} {path}",
            "verify_leader {id#} wrong version {version} {path}",
            "verify_leader wrong version {version} {path}",
        ],
        "The lease at {path} has format {version}, which this sanlock does not know (-224). Most often a newer \
         sanlock has formatted it.",
    )
    .problem()
    .advice(NEWER_FORMAT)
    .with_links(&[See::Disk]),
    log(
        "renewal-write-error",
        &["delta_renew write time {took#} error {code#}", "delta_caw_renew write time {took#} error {code#}"],
        "The host could not write its lease in {space}: {code}.",
    )
    .problem()
    .next("A host that cannot renew its lease for {8N} loses its leases."),
    log(
        "caw-failed",
        &["scsi_compare_and_write {what*}"],
        "The storage did not carry out a compare and write: {what}.",
    )
    .problem()
    .next("The line after it says what needed the write. A miscompare means that another host has written first."),
    log(
        "caw-unusable",
        &[
            "use_compare_and_write=no prevents use of caw lease",
            "open_caw_dev disk {device} does not support caw",
            "open_space_caw failed",
        ],
        "The lease needs compare and write, which this host cannot use.",
    )
    .problem()
    .advice("Look at use_compare_and_write in sanlock.conf, and at how this host reaches the SCSI disk."),
    log(
        "watchdog-refused",
        &[
            "open_watchdog with fire_timeout {watchdog#} failed {result#}",
            "wdmd_open_watchdog fire_timeout {watchdog#} error",
        ],
        "sanlock could not open the watchdog with a timeout of {watchdog} s.",
    )
    .problem()
    .next("The host does not join the lockspace (-203).")
    .advice("`journalctl -u wdmd` says why. The device must support watchdog_fire_timeout of sanlock.conf."),
    log(
        "io-timeout-changed",
        &["set_config {ls} update io_timeout from {old#} to {io_timeout#}"],
        "A program has changed the io_timeout of lockspace {ls} from {old} s to {io_timeout} s.",
    ),
    log(
        "host-name",
        &["our_host_name set from {origin} {name}", "our_host_name uses product_uuid"],
        "The daemon says where its host's name comes from. With a fixed name it joins faster after a crash.",
    ),
];
