//! The language of scenario files: each table, key, verb and word, with its kind of value, its default and its meaning.
//!
//! The reader of scenario files accepts only what is listed here, and docs/reference/scenario-format.md is generated
//! from these rows. To add a key, add its row and read it. The reader takes the bounds and the default from the row,
//! unless they depend on other keys. scenarios/tests/language.rs checks that it reads each key as the row states.
//! The row also says where the key has an effect, and `unused.rs` names it in all other files.
//!
//! A *verb* is a value of `do` in an `[[event]]`. The faults have their rows in [`Fault`], and the timers of formulas in
//! [`timers`]. All texts are Markdown.

/// Builds rows. Each has its meaning as a comment, then its key, its [`Kind`], its [`Missing`] and its [`Usage`].
macro_rules! rows {
    ($( $(#[doc = $doc:literal])+ $key:literal: $kind:expr, $missing:expr, $usage:expr; )*) => {
        &[ $( Row {
            key: $key,
            kind: $kind,
            missing: $missing,
            usage: $usage,
            meaning: concat!($($doc),+).trim_ascii(),
        }, )* ]
    };
}

mod tables;
pub(crate) mod usage;
mod verbs;

use crate::durations::parse_duration;
use crate::faults::Fault;
pub use crate::formula::timers;
use crate::random::Range;
use std::sync::LazyLock;
pub use tables::SECTIONS;
use usage::Need;
pub use usage::{Role, Usage};
pub use verbs::{Group, HostKey, Verb, verbs};

/// The upper end of a number that has none, or whose upper end depends on other keys.
pub const OPEN: u64 = u64::MAX;

/// The path that stands for the table of any fault.
pub const FAULT: &str = "faults.NAME";

/// One key of a table or of a verb.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Row {
    pub key: &'static str,
    pub kind: Kind,
    pub missing: Missing,
    pub usage: Usage,
    /// What the key means, in sentences.
    pub meaning: &'static str,
}

// A reader that asks a row for something that the row does not state has a bug, so these methods panic.
impl Row {
    /// Returns the lowest and the highest value of a number, of its magnitude if it has a sign, or of the length of a
    /// name.
    pub(crate) fn bounds(&self) -> Range {
        match self.kind {
            Kind::Number(low, high)
            | Kind::NumberOrRange(low, high)
            | Kind::NumberOrUnlimited(low, high)
            | Kind::Seconds(low, high)
            | Kind::SecondsOrRange(low, high) => Range { low, high },
            Kind::Signed(most) => Range { low: 0, high: most },
            Kind::Name(most) => Range { low: 1, high: most as u64 },
            _ => panic!("the row of {} states no bounds", self.key),
        }
    }

    /// Returns the default, without quotation marks. If it follows from other keys, it assumes their defaults.
    pub(crate) fn default_text(&self) -> &'static str {
        match self.missing {
            Missing::Is(value) | Missing::Follows(_, value) => value.trim_matches('"'),
            Missing::Required | Missing::Means(_) => panic!("the row of {} states no default", self.key),
        }
    }

    pub(crate) fn default_flag(&self) -> bool {
        self.default_text().parse().expect("the default of a flag is true or false")
    }

    pub(crate) fn default_number(&self) -> u64 {
        self.default_text().parse().expect("the default of a number is a number")
    }

    /// In microseconds.
    pub(crate) fn default_durations(&self) -> Range {
        parse_duration(self.default_text()).expect("the default of a duration is a duration")
    }
}

/// The kind of a value. Two numbers are its lowest and its highest value within the fault model.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    Flag,
    Number(u64, u64),
    NumberOrRange(u64, u64),
    NumberOrUnlimited(u64, u64),
    /// Whole seconds, with or without a unit.
    Seconds(u64, u64),
    SecondsOrRange(u64, u64),
    /// A number or a range with a sign, and its largest magnitude.
    Signed(u64),
    /// A duration with a unit, or a range of durations.
    Duration,
    DurationOrFormula,
    /// One of these words, each with its meaning. The meaning is empty if that of the key explains the word.
    Word(&'static [(&'static str, &'static str)]),
    /// A new name of at most so many bytes.
    Name(usize),
    /// Any other text, with a description of it.
    Text(&'static str),
    /// A list, with a description of it.
    List(&'static str),
    /// A table whose keys are names of other things, with a description of it.
    Map(&'static str),
    /// The table with this path.
    Table(&'static str),
    /// At most so many tables with this path.
    Tables(&'static str, usize),
}

/// What holds if a file leaves a key out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Missing {
    /// The file is refused.
    Required,
    /// The key has this value, in TOML.
    Is(&'static str),
    /// The value depends on other keys: a description, and the value in TOML if all those have their defaults.
    Follows(&'static str, &'static str),
    /// No value says the same: a description.
    Means(&'static str),
}

/// Rows that belong together. A table may have several sections, and several tables may share one.
#[derive(Debug)]
#[non_exhaustive]
pub struct Section {
    /// The name by which the manual includes the section.
    pub name: &'static str,
    /// The paths of the tables that have these keys. The top level of a file has the empty path.
    pub tables: &'static [&'static str],
    pub rows: &'static [Row],
}

/// A key at one place of a scenario file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Key {
    /// The path of the table, without brackets: `host`, `incident.outage`, [`FAULT`]. Empty at the top level.
    pub table: &'static str,
    /// The verb that has this key. `None` for the keys of all events, and in other tables.
    pub verb: Option<&'static str>,
    pub key: &'static str,
    pub row: Row,
}

/// Returns each key of the language once. A table is a key of the table around it, so each fault is a key of `faults`.
/// Each verb has an entry with the key `do`. Keys that a verb only tolerates are left out.
pub fn keys() -> Vec<Key> {
    let mut keys = Vec::new();
    let mut add = |table, verb, row: Row| {
        let key = Key { table, verb, key: row.key, row };
        if !keys.contains(&key) {
            keys.push(key);
        }
    };
    for section in SECTIONS {
        for table in section.tables {
            section.rows.iter().for_each(|row| add(*table, None, *row));
        }
    }
    for fault in Fault::ALL {
        add("faults", None, row_of_fault(*fault));
    }
    for verb in verbs() {
        let row = Row { meaning: verb.meaning, ..*row("event", None, "do") };
        add("event", Some(verb.name), row);
        verb.rows().for_each(|row| add("event", Some(verb.name), *row));
    }
    keys
}

/// Returns the row of a fault's table, which is a key of `[faults]`.
pub(crate) fn row_of_fault(fault: Fault) -> Row {
    let (missing, usage) =
        (Missing::Means("the fault does not happen"), usage::fault(usage::ALL).needs(Need::JudgedFault));
    Row { key: fault.id(), kind: Kind::Table(FAULT), missing, usage, meaning: fault.words() }
}

/// Each row of the sections with the path of its table, by the [`bucket`] of its key. A file takes hundreds of lookups.
static ROWS: LazyLock<[Vec<(&str, &Row)>; BUCKETS]> = LazyLock::new(|| {
    let mut rows = [const { Vec::new() }; BUCKETS];
    for section in SECTIONS {
        for table in section.tables {
            section.rows.iter().for_each(|row| rows[bucket(row.key)].push((*table, row)));
        }
    }
    rows
});
const BUCKETS: usize = 509;

fn bucket(key: &str) -> usize {
    match key.as_bytes() {
        [first, .., last] => ((*first as usize * 31 + *last as usize) * 31 + key.len()) % BUCKETS,
        _ => 0,
    }
}

/// Returns the row of a key in the table with this path, or else in the verb of an event. Panics if there is none.
pub(crate) fn row(table: &str, verb: Option<&Verb>, key: &str) -> &'static Row {
    find_row(table, verb, key).unwrap_or_else(|| panic!("[{table}] {key} has no row in scenarios/file/src/language/"))
}

pub(crate) fn find_row(table: &str, verb: Option<&Verb>, key: &str) -> Option<&'static Row> {
    let of_table = ROWS[bucket(key)].iter().find(|(path, row)| *path == table && row.key == key);
    let of_verb = || verb.and_then(|verb| verb.rows().chain(verb.tolerated()).find(|row| row.key == key));
    of_table.map(|(_, row)| *row).or_else(of_verb)
}
