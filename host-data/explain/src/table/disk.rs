//! Messages of the sanlock daemon about its I/O and about the data that it has read. Seen with 3.8.5.

use super::Source::Sanlock;
use super::{Entry, See};

/// Creates the table's entry of a message of sanlock. `patterns` recognise it, and `means` explains it. It counts as
/// harmless unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Sanlock, patterns, means)
}

const STORAGE: &str = "Check the storage and the connection to it: dmesg, multipath -ll, the NFS or iSCSI server.";

pub(super) static DISK: &[Entry] = &[
    // --- What is on disk ---
    log(
        "lease-damaged",
        &["verify_leader wrong {what} {found} {path*}", "verify_leader {id#} wrong {what} {path*}"],
        "The disk does not have the lease that sanlock expected at this offset: wrong {what}.",
    )
    .problem()
    .next("The command fails; the next lines of the log show what was read.")
    .advice(
        "Check path and offset before anything else. Do not format that area before you know that it has no lease \
         that is in use.",
    )
    .with_links(&[See::Disk]),
    log(
        "lease-refused",
        &["leader1 {step} error {code#} sn {ls} rn {res}"],
        "sanlock refuses what it has read of lease {res}: {code}.",
    )
    .problem(),
    log(
        "host-id-refused",
        &["leader1 {step} error {code#} lockspace {ls} host_id {id#}"],
        "sanlock refuses the record of host id {id} in lockspace {ls}: {code}. The lockspace on the disk is empty, \
         overwritten, or not the expected one.",
    )
    .problem(),
    log(
        "lease-shown",
        &[
            "leader1 {step} error 0 lockspace {ls} host_id {id#}",
            "leader1 {step} error 0 {what*}",
            "leader2 path {path} offset {offset#} | fd {fd#}",
            "leader3 m {magic} v {version} {what*}",
            "leader4 sn {what*}",
            "leader5 wi {what*}",
        ],
        "sanlock shows a lease record that it has read; the line before it has the reason.",
    )
    .problem(),
    log(
        "index-error",
        &[
            "rindex_{step} failed to read rindex header {code} on {what*}",
            "rindex_{step} failed {what*}",
            "rindex_{step} lockspace not available {what*}",
            "rindex header bad {what*}",
        ],
        "An operation on the index of leases failed.",
    )
    .problem()
    .next("Leases that processes hold are not affected.")
    .with_links(&[See::Disk]),
    log(
        "index-steps",
        &[
            "rindex_{step} {ls}:{path} {n#} {n#} max_res {n#}",
            "rindex_create acquire offset {n#} sector_size {n#} align_size {n#}",
            "rindex_create found offset {n#} for {word}",
            "rindex_{step} updated rindex entry {n#} for {word} {n#}",
            "cmd_create_resource {client} {ls} {path}:{offset}",
            "cmd_create_resource {client} done 0",
            "cmd_delete_resource {client} {ls} {path}:{offset}",
            "cmd_delete_resource {client} done 0",
            "cmd_lookup_rindex {client} {ls} {path}:{offset}",
            "cmd_lookup_rindex {client} done 0",
            "cmd_update_rindex {client} {ls} {path}:{offset}",
            "cmd_update_rindex {client} done 0",
            "cmd_rebuild_rindex {client} {ls} {path}:{offset}",
            "cmd_rebuild_rindex {client} done 0",
        ],
        "sanlock works on the index of leases; this is one of the steps.",
    ),
    log(
        "formats",
        &[
            "cmd_write_lockspace {client} {ls}:{path} 0x{flags}",
            "cmd_write_resource {client} {ls}:{path} 0x{flags}",
            "cmd_write_lockspace {client} done 0",
            "cmd_write_resource {client} done 0",
            "cmd_format_rindex {client} {ls} {path}:{offset}",
            "cmd_format_rindex {client} done 0",
        ],
        "A program has told sanlock to write new leases onto a disk. What was there is gone.",
    )
    .problem()
    .advice("Hosts that were in a lockspace at that place lose their leases with the next renewal."),
    // --- I/O ---
    log(
        "io-timeout",
        &["aio timeout RD {io} ioto {io_timeout#} to_count {count#}"],
        "The storage did not answer a read within {io_timeout} s.",
    )
    .problem()
    .next(
        "The line after it says what needed the read. A host that cannot renew its lease for {8N} loses its \
         leases.",
    )
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "io-timeout-write",
        &["aio timeout WR {io} ioto {limit#} to_count {count#}"],
        "The storage did not answer a write within {limit} s. It may still take effect.",
    )
    .problem()
    .next(
        "The line after it says what needed the write. A host that cannot renew its lease for {8N} loses its \
         leases.",
    )
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "io-error",
        &[
            "aio collect {kind} {io} result -{errno#}:{more} match res | r",
            "aio collect {kind} {io} result -{errno#}:{more} {which} free | r",
            "aio collect {io} result -{errno#}:{more} close free",
            "{task} RD {n#} at {n#} error {errno#} {n#}",
            "{task} WR {n#} at {n#} error {errno#} {n#}",
            "read_sectors {record} offset {offset#} rv {code#} {path}",
            "write_sectors {record} offset {offset#} rv {code#} {path}",
        ],
        "The storage answered an I/O of sanlock with an error.",
    )
    .problem()
    .next("The line after it says what needed the I/O.")
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "io-short",
        &["aio collect {kind} {io} result {result} match len {wanted#} | r"],
        "The file or device ends too early: sanlock asked for {wanted} bytes and got fewer.",
    )
    .problem()
    .next("What needed the I/O is refused (-90).")
    .advice("Check the offset, and whether the file or volume was cut."),
    log(
        "io-late",
        &[
            "aio collect {kind} {io} result {n#}:0 match reap",
            "aio collect {kind} {io} result {n#}:0 {which} free | r",
            "aio collect {io} result {n#}:0 close free",
        ],
        "The storage has answered an I/O that had timed out: it works again, at least for a moment.",
    )
    .with_links(&[See::Tune]),
    log(
        "io-outstanding",
        &[
            "{task} close_task_aio {n#} {io} busy",
            "{task} close_task_aio destroy {n#} incomplete ops",
            "{task} close_task_aio destroyed {n#} incomplete ops",
        ],
        "The host leaves a lockspace, and the storage has still not answered some of its I/O.",
    )
    .problem()
    .advice(STORAGE),
    log(
        "read-ended",
        &["RD {size} at {n#} done {took#}"],
        "A read has ended after {took} ms. This line does not say whether it has succeeded.",
    ),
    log("io-steps", &["worker{n#} created areabuf {word} size {n#} {n#}"], "sanlock prepares a buffer for its I/O."),
];
