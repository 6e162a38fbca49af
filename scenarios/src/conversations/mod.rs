//! Recorded conversations with the real sanlock 3.8.5, which the engine (the simulated daemon) must be able to repeat.
//!
//! A conversation is a list of commands that clients and administrators on three hosts gave to real daemons. It
//! contains the answers of the daemons and, at the end, the contents of the disk. Under the profile `sanlock_3_8_5`,
//! the engine must give the same answers. If the hardened profile answers differently on purpose, its answer comes
//! second, after a vertical bar.
//!
//! The test `interop conversations` repeats the conversations with the real daemon, and records new ones. Those
//! with faults need a simulated disk: the test `real_sanlock` records them.
//!
//! The conversations with sanlock 5.1.1 are a list of their own, which the profile `sanlock_5_1` must repeat. Their
//! titles begin with the kind of lease.

mod bench;
mod command;
mod compare;
mod disk;
mod drawn;
mod engines;
mod exchange;
mod meaning;
mod renewal;
mod text;
mod timelines;

pub use command::{Areas, BadLine, Client, HOST_IDS, IO_TIMEOUT, Issuer, Line, Step, Trouble};
pub use compare::{Disagreement, answers, answers_with, compare, compare_leases, profile_like};
pub use drawn::{Subject, drawn_with};
pub use engines::Engines;
pub use exchange::Exchange;
pub(crate) use text::{answer_in_words, sector_text};
pub use text::{calls_text, event_text, host_text, index_text, listed, resource_text};
pub use timelines::{broken_timelines, broken_timelines_in, broken_timelines_with};

use engines::answer_column;
use lease_core::api::Request;
use lease_core::format::LeaseFormat;
use model::external::External;
use scenario_file::profile::ProfileName;
use scenario_run::panics::quietly;
use std::fmt;

/// Special cases that were written by hand, and conversations that were drawn at random.
const FILES: [(&str, &str); 4] = [
    ("answers.txt", include_str!("../../conversations/answers.txt")),
    ("drawn.txt", include_str!("../../conversations/drawn.txt")),
    ("faults.txt", include_str!("../../conversations/faults.txt")),
    ("rare.txt", include_str!("../../conversations/rare.txt")),
];

/// The conversations with sanlock 5.1.1.
const FILE_OF_SANLOCK_5: (&str, &str) = ("sanlock-5.txt", include_str!("../../conversations/sanlock-5.txt"));

/// The kinds of lease, by their names in titles and on the command line.
pub const LEASES: [(&str, LeaseFormat); 5] = [
    ("sanlock-3", LeaseFormat::Sanlock3),
    ("classic", LeaseFormat::Sanlock5 { caw: false, timeout: true }),
    ("classic-no-timeout", LeaseFormat::Sanlock5 { caw: false, timeout: false }),
    ("caw", LeaseFormat::Sanlock5 { caw: true, timeout: true }),
    ("caw-no-timeout", LeaseFormat::Sanlock5 { caw: true, timeout: false }),
];

/// A file has this in place of an answer of 3.8.5 that the engine is known not to give. Only the hardened profile goes
/// on from such a line.
const OTHER: &str = "?";

/// A conversation as in its file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Conversation {
    /// The name of the file.
    pub file: &'static str,
    /// The line of the title, counted from 1.
    pub line: usize,
    pub title: &'static str,
    /// The lines after the title.
    text: &'static str,
}

/// An answer that differs from the recorded one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Different {
    /// The file and the line of the recorded answer.
    pub place: String,
    /// The title of the conversation.
    pub title: String,
    pub command: String,
    /// The profile that the engine used.
    pub profile: ProfileName,
    /// The recorded answer.
    pub expected: String,
    /// The answer of the engine.
    pub found: String,
}

impl fmt::Display for Different {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Different { place, title, command, profile, expected, found } = self;
        write!(f, "{place} ({title}, {profile}): {command}: expected {expected}, found {found}")
    }
}

/// Returns the conversations that were recorded with sanlock 3.8.5.
pub fn conversations() -> Vec<Conversation> {
    conversations_in(&FILES)
}

/// Returns the conversations that were recorded with sanlock 5.1.1, on leases in its formats.
pub fn conversations_of_sanlock_5() -> Vec<Conversation> {
    conversations_in(&[FILE_OF_SANLOCK_5])
}

/// Returns the conversations in these files. Each begins at a line with `== ` and its title, and ends before the next.
fn conversations_in(files: &[(&'static str, &'static str)]) -> Vec<Conversation> {
    let mut all = Vec::new();
    for &(file, text) in files {
        let titles = text.match_indices("== ").filter(|(at, _)| *at == 0 || text.as_bytes()[at - 1] == b'\n');
        let starts = titles.map(|(at, _)| at).collect::<Vec<_>>();
        let mut line = 1 + text[..starts.first().copied().unwrap_or(0)].matches('\n').count();
        for (index, start) in starts.iter().enumerate() {
            let whole = &text[*start..starts.get(index + 1).copied().unwrap_or(text.len())];
            let (title, rest) = whole.split_once('\n').unwrap_or((whole, ""));
            all.push(Conversation { file, line, title: &title["== ".len()..], text: rest });
            line += whole.matches('\n').count();
        }
    }
    all
}

impl Conversation {
    /// Returns the kind of lease on the conversation's disk: the one with which the title begins, or that of sanlock 3.
    fn format(&self) -> LeaseFormat {
        let first_word = self.title.split(' ').next();
        LEASES.into_iter().find(|(name, _)| Some(*name) == first_word).map_or(LeaseFormat::Sanlock3, |(_, it)| it)
    }

    /// Returns the profiles whose answers the conversation states: that of the release which gave them, and hardened.
    pub fn profiles(&self) -> [ProfileName; 2] {
        let is_old = self.format() == LeaseFormat::Sanlock3;
        [if is_old { ProfileName::Sanlock385 } else { ProfileName::Sanlock51 }, ProfileName::Hardened]
    }

    /// Returns whether the conversation is from a file with faults of the disk, so that it cannot be repeated with
    /// daemons on a real file.
    pub fn needs_simulated_disk(&self) -> bool {
        matches!(self.file, "faults.txt" | "rare.txt" | "sanlock-5.txt")
    }

    /// Returns whether the conversation has a line at which the engine is known not to give the answer of 3.8.5.
    pub fn has_known_difference(&self) -> bool {
        let areas = Areas { offset: command::MIB, ..Areas::default() };
        let is_other = |answers: &[String; 2]| answers[answer_column(ProfileName::Sanlock385)] == OTHER;
        // The search in the text only saves parsing most conversations.
        self.text.contains(OTHER) && self.lines(&areas).any(|(_, line)| line.answers.as_ref().is_some_and(is_other))
    }

    /// Parses the lines of the conversation, without comments and empty lines, and returns them with their numbers in
    /// the file. `areas` states where the resources are. Panics if a line is malformed.
    pub fn lines<'a>(&'a self, areas: &'a Areas) -> impl Iterator<Item = (usize, Line)> + 'a {
        let numbered = (self.line + 1..).zip(self.text.lines());
        numbered.filter(|(_, text)| !text.is_empty() && !text.starts_with('#')).map(|(number, text)| {
            let line = Line::read(text, areas);
            (number, line.unwrap_or_else(|error| panic!("{}:{number}: {error}", self.file)))
        })
    }

    /// Repeats the conversation with the engine under this profile, and compares the answers with the recorded ones.
    ///
    /// # Errors
    ///
    /// The first answer that differs from the recorded one, or a failed assertion.
    pub fn ask_engine(&self, profile: ProfileName) -> Result<(), Box<Different>> {
        let mut exchanges = self.exchanges(profile, None).into_iter();
        exchanges.find(Exchange::differs).map_or(Ok(()), |exchange| Err(self.difference(exchange, profile)))
    }

    fn difference(&self, exchange: Exchange, profile: ProfileName) -> Box<Different> {
        let Exchange { number, line, expected, found, .. } = exchange;
        Box::new(Different {
            place: format!("{}:{number}", self.file),
            title: self.title.to_owned(),
            command: line.text,
            profile,
            expected: expected.unwrap_or_else(|| "no answer".to_owned()),
            found: found.unwrap_or_else(|panic| format!("a panic: {panic}")),
        })
    }

    /// Repeats the conversation with a `real` sanlock, and returns each line with its answers. If it was recorded
    /// with another release, the expected answers are those of the engine under the profile of the `real` one.
    pub fn hold_with(&self, real: &External) -> Vec<Exchange> {
        let profile = profile_like(real);
        let mut exchanges = self.exchanges(profile, Some(real));
        if profile != self.profiles()[0] {
            for (own, engine) in exchanges.iter_mut().zip(self.exchanges(profile, None)) {
                own.expected = engine.expected.and(Some(engine.found.unwrap_or_else(|panic| panic)));
            }
        }
        exchanges
    }

    /// Returns whether a request of the conversation is about a resource index.
    pub fn needs_index(&self) -> bool {
        let areas = Areas { offset: command::MIB, ..Areas::default() };
        self.lines(&areas).any(|(_, line)| matches!(line.step, Step::Ask(_, Request::Index { .. })))
    }

    /// Repeats the conversation with the engine or with `real` programs, and returns each line with its answers. Stops
    /// at a crash, or before a line whose answer is [`OTHER`].
    fn exchanges(&self, profile: ProfileName, real: Option<&External>) -> Vec<Exchange> {
        let mut all = Vec::new();
        let areas = Areas { offset: command::MIB, ..Areas::default() };
        // The daemons start with the first line, so that a crash at their start is reported for that line.
        let mut engines = None;
        let has_known_answer =
            |line: &Line| line.answers.as_ref().is_none_or(|answers| answers[answer_column(profile)] != OTHER);
        for (number, line) in self.lines(&areas).take_while(|(_, line)| has_known_answer(line)) {
            let found = quietly(|| {
                let start = || Engines::with_daemons(profile, self.format(), real, areas.clone());
                engines.get_or_insert_with(start).carry_out(&line)
            });
            let has_crashed = found.is_err();
            let expected = line.answers.as_ref().map(|answers| answers[answer_column(profile)].clone());
            all.push(Exchange { number, line, expected, found, is_allowed: false });
            if has_crashed {
                break;
            }
        }
        all
    }
}
