//! The table of all result codes, signals, messages and questions that can be explained.
//!
//! `leaselab explain` and the page `docs/reference/messages.md` use it, and summaries of runs take the meaning of
//! result codes from it. `template.rs` describes the syntax of the texts, and `pattern.rs` that of the patterns.
//!
//! Each [`Entry`] has a `Key` that recognises it, and the texts that explain it. The files of this folder list the
//! entries, and build them with the `const` methods of `Entry`.

mod boots;
mod codes;
mod daemon;
mod disk;
mod errnos;
mod grave;
mod hosted;
mod leases;
mod lvm;
mod lvmlockd;
mod machines;
mod manager;
mod newer;
mod questions;
mod signals;
mod status;
mod storage;
mod terms;
mod watchdog;

use crate::procedures::Procedure;
use serde::Serialize;

pub(crate) use boots::{EXPECTED, HOST_RESET};
pub(crate) use errnos::has_meaning_in;
pub(crate) use grave::STARTED_AGAIN;
pub(crate) use lvmlockd::{IN_WORDS_OF_LVM, NOTHING_TO_UNLOCK};
pub(crate) use status::STATUS;

/// Where a message comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// sanlock and its library.
    Sanlock,
    /// The daemon that feeds the watchdog.
    Wdmd,
    /// LVM commands and lvmlockd.
    Lvm,
    /// libvirt and QEMU.
    Libvirt,
    /// oVirt's agent on a host, and its manager.
    Vdsm,
    /// multipathd.
    Multipath,
    /// The kernel and systemd.
    System,
    /// A person who asks.
    Question,
}

impl Source {
    /// Whether each message is a whole line. The other programs put their own words around a message.
    pub(crate) fn has_fixed_forms(self) -> bool {
        matches!(self, Source::Sanlock | Source::Wdmd | Source::Lvm)
    }

    /// Whether a line that the system's log attributes to `program` may be a message of this source.
    pub(crate) fn logs_as(self, program: &str) -> bool {
        match self {
            Source::Sanlock => program == "sanlock",
            Source::Wdmd => program == "wdmd",
            Source::Multipath => ["multipathd", "multipath", "kernel"].contains(&program),
            Source::System => {
                // setroubleshoot logs SELinux's denials, also under the name of its interpreter.
                let of_selinux = ["audit", "setroubleshoot", "python", "platform-python"];
                ["kernel", "systemd", "systemd-shutdown", "iscsid"].contains(&program) || of_selinux.contains(&program)
            }
            // Many programs pass on the messages of these sources.
            Source::Lvm | Source::Libvirt | Source::Vdsm | Source::Question => {
                !["sanlock", "wdmd", "multipathd", "kernel"].contains(&program)
            }
        }
    }
}

/// How serious a message is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// A lease, a process or a host is lost, or will be if nobody acts.
    Loss,
    /// Something has failed. The problem may disappear by itself.
    Problem,
    /// All is well.
    Routine,
}

/// How to recognise an entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Key {
    /// A result code of sanlock, or an errno as a negative number.
    Code {
        /// The number.
        number: i32,
        /// The name.
        name: &'static str,
        /// The description of the code in libsanlock or the C library. libvirt and vdsm write it to their logs.
        text: &'static str,
        /// The short meaning.
        brief: &'static str,
    },
    /// A result code of lvmlockd. Some of these numbers mean something else to sanlock.
    LvmCode {
        /// The number.
        number: i32,
        /// The name.
        name: &'static str,
        /// The short meaning.
        brief: &'static str,
    },
    /// A signal.
    Signal {
        /// The number.
        number: i32,
        /// The name.
        name: &'static str,
        /// The short meaning.
        brief: &'static str,
    },
    /// Patterns of log messages.
    Message(&'static [&'static str]),
    /// The phrases of a topic that people ask about (`question.rs`).
    Question(&'static [&'static str]),
}

impl Key {
    /// Returns the name of a code or signal.
    pub fn name(&self) -> Option<&'static str> {
        match self {
            Key::Code { name, .. } | Key::LvmCode { name, .. } | Key::Signal { name, .. } => Some(name),
            Key::Message(_) | Key::Question(_) => None,
        }
    }

    /// Returns the short meaning of a code or signal.
    pub fn brief(&self) -> Option<&'static str> {
        match self {
            Key::Code { brief, .. } | Key::LvmCode { brief, .. } | Key::Signal { brief, .. } => Some(brief),
            Key::Message(_) | Key::Question(_) => None,
        }
    }
}

/// A command that examines the user's own files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum See {
    /// Shows who holds a lease.
    Disk,
    /// Shows which host is silent.
    Hosts,
    /// Shows what a daemon protects.
    Status,
    /// Checks whether the settings of a host fit together.
    Settings,
    /// Shows which timeouts fit the storage.
    Tune,
    /// Shows what happened on several hosts.
    Import,
}

impl See {
    /// Returns the command, and what it shows.
    pub fn words(self) -> (&'static str, &'static str) {
        match self {
            See::Disk => {
                ("leaselab doctor DISK", "which host holds which lease (DISK is the file or volume with the leases)")
            }
            See::Hosts => (
                "sanlock client host_status -D > hosts; leaselab doctor --hosts hosts",
                "which host is silent, and when others may take its leases",
            ),
            See::Status => (
                "sanlock client status -D > status; leaselab doctor --status status",
                "which VMs and volumes have a lease on this host",
            ),
            See::Settings => ("leaselab doctor --etc /etc", "whether the settings of this host fit together"),
            See::Tune => ("leaselab tune /var/log/sanlock.log*", "which io_timeout would have survived these outages"),
            See::Import => (
                "leaselab scenario import node1.* node2.* -o incident.toml",
                "what happened, from the logs of all hosts (here node1 and node2)",
            ),
        }
    }
}

/// What kind of text the patterns of an entry match.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// A line that stands for itself.
    Message,
    /// A name or a string. It is explained only if the line has nothing else.
    Term,
    /// A line in the output of a command that says what the following rows are about.
    Heading,
    /// A line that also has the values of the last heading.
    Row,
    /// A topic that says why something has happened. It does not answer how to do that.
    Cause,
}

/// Something that other lines show, and that changes the meaning of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Condition {
    /// The leases of its lockspace do not time out.
    NoTimeout,
    /// Its daemon has ended, and another one has started.
    DaemonReplaced,
    /// The input has a line of one of the entries with these ids.
    Seen(&'static [&'static str]),
}

/// A known message, result code, signal or question, with the texts that explain it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Entry {
    /// An identifier for programs. It never changes.
    pub id: &'static str,
    /// Where the message comes from.
    pub source: Source,
    /// How serious it is.
    pub severity: Severity,
    /// How to recognise it.
    pub key: Key,
    /// The meaning. For a code or signal, the key contains the short meaning, and this text adds to it.
    pub means: &'static str,
    /// What happens next, and when. Empty if nothing happens, or if the result code in the message determines it.
    pub next: &'static str,
    /// What a person can do.
    pub advice: &'static str,
    /// The procedures to which the advice refers. Their commands name the line's volume group if the advice does.
    pub procedures: &'static [&'static Procedure],
    /// Commands with more information.
    pub see: &'static [See],
    /// The title of a topic. Empty for other entries.
    pub title: &'static str,
    /// Whether the advice stops something or writes to a disk. It is withheld if a part of the line is unknown.
    pub is_drastic: bool,
    pub(crate) role: Role,
    /// The command that simulates such a case, and what it shows.
    pub(crate) simulation: Option<(&'static str, &'static str)>,
    /// The entry that explains the message if a condition holds.
    pub(crate) instead: Option<(Condition, &'static Entry)>,
}

impl Entry {
    /// Creates a routine entry without texts.
    const fn new(id: &'static str, source: Source, key: Key) -> Entry {
        Entry {
            id,
            source,
            severity: Severity::Routine,
            key,
            means: "",
            next: "",
            advice: "",
            procedures: &[],
            see: &[],
            title: "",
            is_drastic: false,
            role: Role::Message,
            simulation: None,
            instead: None,
        }
    }

    /// Creates the entry of a routine message, which requires no action. `patterns` recognise it, and `means` explains
    /// it.
    const fn message(
        id: &'static str,
        source: Source,
        patterns: &'static [&'static str],
        means: &'static str,
    ) -> Entry {
        Entry::new(id, source, Key::Message(patterns)).means(means)
    }

    /// Returns the whole meaning. For a code or signal, it begins with the short meaning.
    pub(crate) fn meaning(&self) -> String {
        let brief = self.key.brief().unwrap_or_default();
        let mut chars = brief.chars();
        let Some(first) = chars.next() else { return self.means.to_owned() };
        // The sentence begins with a capital, unless its first word is the name of a program.
        let is_name = brief.starts_with("sanlock ") || brief.starts_with("lvmlockd ");
        let sentence = if is_name { brief.to_owned() } else { first.to_uppercase().chain(chars).collect() };
        let whose = if matches!(self.key, Key::LvmCode { .. }) { " This is a code of lvmlockd." } else { "" };
        format!("{sentence}.{whose} {}", self.means).trim_end().to_owned()
    }

    const fn means(self, means: &'static str) -> Entry {
        Entry { means, ..self }
    }

    /// Marks the entry as a failure that may disappear by itself.
    const fn problem(self) -> Entry {
        Entry { severity: Severity::Problem, ..self }
    }

    /// Marks the entry as the loss of a lease, a process or a host.
    const fn loss(self) -> Entry {
        Entry { severity: Severity::Loss, ..self }
    }

    /// Sets the text about what happens next.
    const fn next(self, next: &'static str) -> Entry {
        Entry { next, ..self }
    }

    /// Sets the text about what a person can do.
    const fn advice(self, advice: &'static str) -> Entry {
        Entry { advice, ..self }
    }

    /// Sets an advice that stops something or writes to a disk. `tests/cli/operators/risky_advice.rs` lists each with its
    /// evidence.
    const fn drastic(self, advice: &'static str) -> Entry {
        Entry { advice, is_drastic: true, ..self }
    }

    const fn by(self, procedures: &'static [&'static Procedure]) -> Entry {
        Entry { procedures, ..self }
    }

    /// Sets the command that simulates such a case, and what it shows.
    const fn simulated(self, simulation: (&'static str, &'static str)) -> Entry {
        Entry { simulation: Some(simulation), ..self }
    }

    const fn role(self, role: Role) -> Entry {
        Entry { role, ..self }
    }

    /// Lets another entry explain the message if the condition holds.
    const fn unless(self, condition: Condition, other: &'static Entry) -> Entry {
        Entry { instead: Some((condition, other)), ..self }
    }

    /// Sets the commands that give more information.
    const fn with_links(self, see: &'static [See]) -> Entry {
        Entry { see, ..self }
    }
}

/// Stands for a line that only begins like a known message.
pub(crate) static UNKNOWN_ENDING: Entry = Entry::message(
    "unknown-ending",
    Source::Sanlock,
    &[],
    "Only the beginning of this line is known, so it does not show that all is well.",
)
.problem();

/// What happens next in a lockspace whose leases do not time out.
pub(crate) const NO_EXPIRY: &str = "The leases of this lockspace do not time out: sanlock sends no signal for late \
    renewals, and a silent host keeps its exclusive leases until it comes back or is declared dead.";

/// The parts of the table, in the order in which they are searched and printed.
pub static TABLE: [&[Entry]; 19] = [
    codes::CODES,
    errnos::ERRNOS,
    terms::TERMS,
    lvm::LVM,
    signals::SIGNALS,
    daemon::DAEMON,
    leases::LEASES,
    disk::DISK,
    newer::NEWER,
    status::STATUS,
    watchdog::WATCHDOG,
    machines::MACHINES,
    manager::MANAGER,
    hosted::HOSTED,
    storage::STORAGE_MESSAGES,
    boots::BOOTS,
    grave::GRAVE,
    lvmlockd::LVMLOCKD,
    questions::QUESTIONS,
];

/// Returns all entries of the table, in order.
pub fn entries() -> impl Iterator<Item = &'static Entry> {
    TABLE.iter().copied().flatten()
}

/// Returns what a result code of sanlock means, in a few words. Errnos are negative numbers. `None`: it is unknown.
///
/// ```
/// assert_eq!(explain::meaning(-243), Some("another host holds the lease and is alive"));
/// ```
pub fn meaning(code: i32) -> Option<&'static str> {
    let mut codes = codes::CODES.iter().chain(errnos::ERRNOS);
    codes.find(|entry| matches!(entry.key, Key::Code { number, .. } if number == code))?.key.brief()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Returns the names in a text, including those in formulas.
    fn names(text: &str) -> BTreeSet<&str> {
        let inside = text.split('{').skip(1).map(|rest| rest.split_once('}').expect("each brace is closed").0);
        let words = inside.flat_map(|name| name.split(['+', '-', '@', '~', '.', '#', '%', '*']));
        words.filter(|word| word.starts_with(|char: char| char.is_ascii_lowercase())).collect()
    }

    /// Returns the text without its optional parts.
    fn certain(text: &str) -> String {
        let mut parts = text.split('[');
        let first = parts.next().unwrap_or_default().to_owned();
        parts.fold(first, |text, part| text + part.split_once(']').expect("each bracket is closed").1)
    }

    #[test]
    fn texts_use_only_what_their_messages_have() {
        let mut wrong = Vec::new();
        for entry in entries() {
            let patterns = if let Key::Message(patterns) = entry.key { patterns } else { &[""] };
            for pattern in patterns {
                let mut known = names(crate::pattern::required(pattern));
                known.extend(["space", "group", "volume"]);
                if known.contains("ls") && known.contains("res") {
                    known.insert("lease");
                }
                for text in [entry.means, entry.next, entry.advice] {
                    let certain = certain(text);
                    let missing = names(&certain).difference(&known).copied().collect::<Vec<_>>().join(", ");
                    if !missing.is_empty() {
                        wrong.push(format!("{}: {pattern:?} does not say {missing}", entry.id));
                    }
                }
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    #[test]
    fn each_entry_has_its_own_name_and_says_something() {
        let ids = entries().map(|entry| entry.id).collect::<BTreeSet<_>>();
        assert_eq!(ids.len(), entries().count());
        assert!(entries().all(|entry| !entry.meaning().is_empty()));
    }
}
