//! Defines the technical words of an answer at its end, so that the reader needs no manual.
//!
//! An answer is put together from many texts, and each of them may be the first to use a word.

/// The spellings of each word, and the sentence that defines it.
const DEFINITIONS: [(&[&str], &str); 21] = [
    (
        &["lockspace", "lockspaces"],
        "A lockspace is the area of the shared storage where hosts show that they are alive.",
    ),
    (&["host id", "host ids"], "A host id is the number of a host among those that share the storage."),
    (&["generation"], "The generation of a host rises each time it joins."),
    (&["io_timeout", "io_timeouts"], "The io_timeout is how long sanlock waits for one read or write."),
    (&["watchdog"], "The watchdog is a timer that resets a host if it hangs or goes on using lost leases."),
    (&["wdmd"], "wdmd is sanlock's service that keeps the host from being reset while all is well."),
    (&["orphan", "orphans"], "An orphan is a lease that a host still holds after its program has ended."),
    (&["adopt", "adopts", "adopted"], "To adopt a lease or lock is to take it over from a program that has ended."),
    (&["resource", "resources"], "A resource is one lease on the disk. Its version counts how often it was acquired."),
    (
        &["host id lease", "host id leases"],
        "A host id lease is the record that a host keeps rewriting to show that it is alive.",
    ),
    (
        &["drop the locks", "locks are dropped"],
        "To drop the locks is to make lvmlockd give up those of a volume group.",
    ),
    (&["global lock"], "LVM takes its global lock for changes that concern more than one volume group."),
    (&["drop-in", "drop-ins"], "A drop-in is a file, as in conf.d, that adds to a main configuration file."),
    (&["fence", "fences", "fenced", "fencing"], "To fence a host is to cut its power or its access to the storage."),
    (&["leader"], "The leader is the record on the disk that names the owner of a lease."),
    (
        &["ballot", "ballots", "vote", "votes"],
        "In a ballot, hosts decide who gets a lease: each writes its vote into its own block on the disk.",
    ),
    (
        &["compare-and-write", "compare and write"],
        "Compare-and-write is a SCSI command that writes a sector only if nothing has changed it.",
    ),
    (&["classic lease", "classic leases"], "A classic lease is the usual kind, which needs only reads and writes."),
    (&["kill path", "kill paths"], "A kill path is a program that sanlock runs when a host has lost its leases."),
    (&["pool manager"], "The pool manager (SPM) is the one oVirt host that may create and change disks."),
    (&["hardened"], "\"hardened\" is leaselab's model of a sanlock whose known bugs are fixed."),
];

/// Returns a paragraph that defines the technical words in `text`, after an empty line. Leaves out the `subject`, which
/// the text itself explains. Empty if there is nothing to define.
pub fn definitions(text: &str, subject: &str) -> String {
    let is_separator = |char: char| !char.is_alphanumeric() && !"_-/".contains(char);
    let words = text.split(is_separator).filter(|word| !word.is_empty()).collect::<Vec<_>>();
    let words = format!(" {} ", words.join(" ").to_lowercase());
    let mut sentences = Vec::new();
    for (spellings, definition) in DEFINITIONS {
        let is_used = spellings.iter().any(|spelling| words.contains(&format!(" {spelling} ")));
        if is_used && !spellings.contains(&subject) {
            sentences.push(definition);
        }
    }
    if words.split(" lockspace s").skip(1).any(|rest| rest.starts_with(|char: char| char.is_ascii_digit())) {
        sentences.push("sanlock's log numbers the lockspaces s1, s2 and so on.");
    }
    if sentences.is_empty() {
        return String::new();
    }
    format!("\n{}", ::text::wrap::paragraph(&format!("Words used here. {}", sentences.join(" ")), "", ""))
}
