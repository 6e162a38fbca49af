//! Sums up the further messages of an outage in one sentence.

use explain::Explanation;

/// sanlock's result code for a read or write that got no answer in time.
const TIMED_OUT: i32 = -202;

/// Returns a sentence about the cause of an outage and about what sanlock did, with a space before it. Empty if the
/// `event` adds nothing to its `first` message.
pub(super) fn circumstances(first: &Explanation, event: &[&Explanation]) -> String {
    let others = || event.iter().filter(|message| message.id != first.id);
    let cause = others().find_map(|message| cause(message));
    let reaction = others().find_map(|message| reaction(message));
    let clauses = [cause, reaction].into_iter().flatten().collect::<Vec<_>>();
    if clauses.is_empty() {
        return String::new();
    }
    format!(" The log also shows that {}.", clauses.join(", and that "))
}

fn cause(message: &Explanation) -> Option<&'static str> {
    match message.id {
        "renewal-error" if message.code == Some(TIMED_OUT) => Some("the storage did not answer in time"),
        "renewal-error" | "io-error" => Some("reads or writes on the storage failed"),
        "paths-none" => Some("multipath had no path to the storage"),
        "nfs-silent" => Some("the NFS server did not answer"),
        _ => None,
    }
}

fn reaction(message: &Explanation) -> Option<&'static str> {
    match message.id {
        "lvm-kill" => Some("LVM was told that the locks of a volume group are lost"),
        "kill-kill" => Some("sanlock killed at least one program (SIGKILL)"),
        "kill-term" => Some("sanlock asked at least one program to end (SIGTERM)"),
        _ => None,
    }
}

/// Whether the `first` message reports lost leases, and each such loss was followed by the end of their programs.
pub(super) fn have_all_ended(first: &Explanation, event: &[&Explanation]) -> bool {
    let answers_each_loss = |end: &Explanation| {
        let is_later = first.clock.is_some() && end.clock >= first.clock;
        is_later && end.count == first.count && end.earlier.len() == first.earlier.len()
    };
    first.id == "lease-lost"
        && event.iter().all(|message| message.id != "host-reset")
        && event.iter().any(|message| message.id == "all-gone" && answers_each_loss(message))
}
