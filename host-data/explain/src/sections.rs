//! Arranges the table in sections for people to read, with names in place of the values of a line.
//!
//! `docs/reference/messages.md` is written from these sections.

use crate::nearest::readable_pattern;
use crate::table::{Entry, Key, Source, entries};
use crate::template::{Values, fill};
use crate::timing::{WATCHDOG, default_grace};

/// One entry. Texts are Markdown, with names in capitals for what differs from line to line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Described {
    /// The number of a code or signal.
    pub number: Option<i32>,
    /// Its name, the patterns of a message, or what a question is about.
    pub names: Vec<String>,
    /// What it means.
    pub means: String,
    /// What happens next, and when.
    pub next: String,
    /// What a person can do.
    pub advice: String,
    /// The names of the procedures to which the advice refers.
    pub procedures: Vec<&'static str>,
}

/// Returns all entries of the table, grouped into sections: the title of each, and its entries.
pub fn sections() -> Vec<(&'static str, Vec<Described>)> {
    let describe_where = |fits: &dyn Fn(&Entry) -> bool| entries().filter(|entry| fits(entry)).map(describe).collect();
    let with_key = |fits: fn(&Key) -> bool| describe_where(&|entry: &Entry| fits(&entry.key));
    let messages_of =
        |source| describe_where(&|entry: &Entry| entry.source == source && matches!(entry.key, Key::Message(_)));
    vec![
        // sanlock's own codes are below -200, and SANLK_OK is 1.
        ("Result codes of sanlock", with_key(|key| matches!(key, Key::Code { number: ..-200 | 1, .. }))),
        ("Errnos", with_key(|key| matches!(key, Key::Code { number: -200..=0, .. }))),
        ("Result codes of lvmlockd", with_key(|key| matches!(key, Key::LvmCode { .. }))),
        ("Signals", with_key(|key| matches!(key, Key::Signal { .. }))),
        ("Messages of sanlock", messages_of(Source::Sanlock)),
        ("Messages of wdmd", messages_of(Source::Wdmd)),
        ("Messages of LVM and lvmlockd", messages_of(Source::Lvm)),
        ("Messages of libvirt and QEMU", messages_of(Source::Libvirt)),
        ("Messages of vdsm, oVirt's manager and its hosted engine", messages_of(Source::Vdsm)),
        ("Messages of multipathd", messages_of(Source::Multipath)),
        ("Messages of the kernel and systemd", messages_of(Source::System)),
        ("Questions", with_key(|key| matches!(key, Key::Question(_)))),
    ]
}

/// Writes the texts of an entry in general form, for the default io_timeout and without the values of a line.
fn describe(entry: &Entry) -> Described {
    // General words replace the values that the explainer takes from a line.
    let named = [
        ("space", "its lockspace"),
        ("lease", "a lease"),
        ("code", "CODE"),
        ("lvm", "CODE"),
        ("group", "VG"),
        ("volume", "VG/LV"),
    ];
    let named = named.map(|(name, value)| (name, value.to_owned())).to_vec();
    let values = Values {
        named,
        io_timeout: 10..=10,
        watchdog: WATCHDOG,
        grace: default_grace(WATCHDOG),
        day: None,
        clock: None,
        general: true,
    };
    let (number, names) = match entry.key {
        Key::Code { number, name, .. } | Key::LvmCode { number, name, .. } | Key::Signal { number, name, .. } => {
            (Some(number), vec![name.to_owned()])
        }
        Key::Message(patterns) => (None, patterns.iter().map(|pattern| readable_pattern(pattern)).collect()),
        Key::Question(_) => (None, vec![entry.title.to_owned()]),
    };
    let general_text = |text: &str| fill(text, &values);
    Described {
        number,
        names,
        means: general_text(&entry.meaning()),
        next: general_text(entry.next),
        advice: general_text(entry.advice),
        procedures: entry.procedures.iter().map(|procedure| procedure.name).collect(),
    }
}
