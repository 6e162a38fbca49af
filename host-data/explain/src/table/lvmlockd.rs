//! What a healthy lvmlockd logs, and what messages of sanlock and wdmd mean in a lockspace of LVM.

use super::Source::{Lvm, Sanlock, Wdmd};
use super::lvm::LOST_ADVICE;
use super::{Entry, See};
use crate::procedures::REMOVE_AND_DROP;

/// Explains a refusal that answers a request to unlock.
pub(crate) static NOTHING_TO_UNLOCK: Entry = Entry::message(
    "lvm-nothing-to-unlock",
    Lvm,
    &[],
    "An LVM command has released a lock that it did not hold. Commands do that when they end.",
);

pub(super) static LVMLOCKD: &[Entry] = &[
    Entry::message(
        "lvm-no-dlm",
        Lvm,
        &["read_cluster_name: open error -1 check dlm_controld"],
        "lvmlockd has found that dlm does not run. That is harmless with sanlock.",
    ),
    Entry::message(
        "lvm-request",
        Lvm,
        &[
            "recv {command} {n#} cl {client#} {op} mode {mode} flags {word}",
            "recv {command} {n#} cl {client#} {op} {word} mode {mode} flags {word}",
            "recv {command} {n#} cl {client#} {op} {word} {vg} mode {mode} flags {word}",
        ],
        "lvmlockd has received a request.",
    ),
    Entry::message(
        "lvm-first-group",
        Lvm,
        &[
            "send vgcreate {n#} cl {n#} lock gl rv -210 ENOLS NO_LOCKSPACES,NO_GL_LS",
            "send vgcreate {n#} cl {n#} update vg rv -210 ENOLS | {word}",
        ],
        "vgcreate has found no started lockspace, as it must for the first shared group. If there is another \
         group, the command itself reports an error.",
    ),
    Entry::message(
        "lvm-steps",
        Lvm,
        &[
            "lvmlockd started | {version} {n#} {word} | sanlock_support {n#}",
            "D creating {path}",
            "No lockspaces found to adopt",
            "new cl {n#} pi {n#} fd {n#}",
            "close {command} {n#} cl {n#} fd {n#}",
            "send {command} {n#} cl {n#} running_lm rv {n#}",
            "send {command} {n#} cl {n#} dump result 0 dump_len {n#}",
            "send_dump_buf delay {n#} total {n#}",
            "set gl_use_sanlock",
            "lockspace not found for sanlock gl searching",
            "lockspace not found after search",
            "lockspace {ls} not found ignored for vg update",
            "lockspace is starting {ls}",
            "work search for gl",
            "worker found no gl_is_enabled",
            "work init_vg {vg}",
            "work init_lv {lv} uuid {uuid%}",
            "work delayed start_wait for client {n#}",
            "sanlock daemon version {word} proto {word}",
            "init_vg_san path {path}",
            "init_vg_san done vg_args {word}",
            "init_vg_san clearing lv lease areas",
            "init_lv_san {uuid%} found unused area at {n#}",
            "add_lockspace_thread sanlock {ls} version {n#}",
            "lm_add_lockspace sanlock wait {n#} adopt {n#}",
            "lm_add_lockspace done 0",
            "set killpath to {path} --kill {vg}",
            "get_sizes_lockspace found {n#} {n#}",
            "prepare_lockspace_san sizes {n#} {n#}",
            "prepare_lockspace_san use global lock {ls}",
            "prepare_lockspace_san done",
            "add_lockspace_san done",
            "count_lockspace_starting client {n#} count {n#} done {n#} fail 0",
            "action lock {mode}",
            "action update iv",
            "res_lock cl {n#} mode {mode} | {lv}",
            "res_lock rv 0 | read vb {word} {word} {n#}",
            "res_lock all versions zero",
            "res_lock invalidate vg state version {n#}",
            "res_update cl {n#} lk version to {n#}",
            "res_unlock cl {n#} | no locks",
            "res_unlock r_version new {n#}",
            "res_unlock lm done",
            "lock_san {mode} at {path}",
            "unlock_san {mode} r_version {n#} flags {word}",
            "unlock_san set r_version {n#}",
            "find free lock | 0 offset {n#} sector_size {n#} align_size {n#}",
            "find_free_lock_san found unused area at {n#}",
        ],
        "lvmlockd starts, or works on a request; this is one of the steps.",
    ),
];

/// Replaces the entries with the same ids in a lockspace of LVM.
pub(crate) static IN_WORDS_OF_LVM: &[Entry] = &[
    Entry::message(
        "lease-warning",
        Sanlock,
        &[],
        "In {+8N-age} this host loses its leases; its watchdog may fire in {+8N+W-T-age..8N+W-age}. It has \
         not renewed its lease in {space} for {age} s.",
    )
    .problem()
    .next(
        "If a renewal succeeds before, nothing is lost. If not, sanlock runs the kill path of lvmlockd[ at \
         {~8N-age}].",
    )
    .advice("Bring the storage back before then. `leaselab explain remove-and-drop` shows what to do after that."),
    Entry::message(
        "lease-lost",
        Sanlock,
        &[],
        "This host has lost its leases in {space}: it could not renew them for {age} s.",
    )
    .loss()
    .next(
        "sanlock runs the kill path of lvmlockd. Unless the locks are dropped within {+8N+G-age}, the \
         watchdog resets the host in {+8N+W-T-age..8N+W-age}[ ({~8N+W-age})]. Then other hosts may activate \
         the volumes.",
    )
    .drastic(LOST_ADVICE)
    .by(&[&REMOVE_AND_DROP])
    .with_links(&[See::Import, See::Tune]),
    Entry::message("kill-program", Sanlock, &[], "sanlock ran the kill path of lvmlockd (process {pid}) for {space}.")
        .loss()
        .next("Unless the locks are dropped, the watchdog resets the host {8N+W-T..8N+W} after its last renewal.")
        .drastic(LOST_ADVICE)
        .by(&[&REMOVE_AND_DROP])
        .with_links(&[See::Import, See::Tune]),
    Entry::message(
        "watchdog-failed",
        Wdmd,
        &[],
        "The watchdog resets this host in {+rem}[ ({~rem})]: its leases are lost.",
    )
    .loss()
    .next("The host escapes the reset only if the locks are dropped before then.")
    .drastic(LOST_ADVICE)
    .by(&[&REMOVE_AND_DROP])
    .with_links(&[See::Import, See::Tune]),
    Entry::message(
        "daemon-started",
        Sanlock,
        &[],
        "The sanlock daemon {version} has started[ and calls its host {name}].",
    )
    .next("The new daemon has no locks of volumes that were active before its start."),
    Entry::message(
        "io-no-space",
        Sanlock,
        &[],
        "A write went past the end of a volume, or the storage is full (-28). lvmlockd finds the end of a lock \
         volume in this way while it formats leases, but a full thin LUN gives the same error.",
    )
    .advice("Check the free space of the storage, also that of the array's thin pool."),
];
