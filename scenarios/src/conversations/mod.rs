//! Recorded conversations with the real sanlock 3.8.5, which the engine must be able to repeat.
//!
//! A conversation is a list of commands that clients and administrators on three hosts gave to real daemons. It
//! contains the answers of the daemons and, at the end, the contents of the disk. Under the profile `sanlock_3_8_5`,
//! the engine must give the same answers. If the hardened profile answers differently on purpose, its answer comes
//! second, after a vertical bar.
//!
//! The test `interop_commands` repeats the conversations with the real daemon, and records new ones.

mod bench;
mod command;
mod text;
mod timelines;

pub use command::{Areas, BadLine, Client, HOST_IDS, IO_TIMEOUT, Line, Step};
pub use text::{calls_text, event_text, host_text, index_text, listed, resource_text};
pub use timelines::broken_timelines;

use crate::file::behaviours::Behaviours;
use crate::file::profile::ProfileName;
use crate::run::panics::quietly;
use bench::Bench;
use lease_core::api::ReceivedEvent;
use lease_core::format::HostEvent;
use std::collections::BTreeSet;
use std::fmt;

/// Special cases that were written by hand, and conversations that were drawn at random.
const FILES: [(&str, &str); 2] = [
    ("answers.txt", include_str!("../../conversations/answers.txt")),
    ("drawn.txt", include_str!("../../conversations/drawn.txt")),
];

/// A conversation as in its file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Conversation {
    pub file: &'static str,
    /// The line of the title, counted from 1.
    pub line: usize,
    pub title: &'static str,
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

/// Returns all recorded conversations.
pub fn conversations() -> Vec<Conversation> {
    let mut all = Vec::new();
    for (file, text) in FILES {
        let titles = text.match_indices("== ").filter(|(at, _)| *at == 0 || text.as_bytes()[at - 1] == b'\n');
        let starts = titles.map(|(at, _)| at).collect::<Vec<_>>();
        for (index, start) in starts.iter().enumerate() {
            let whole = &text[*start..starts.get(index + 1).copied().unwrap_or(text.len())];
            let (title, rest) = whole.split_once('\n').unwrap_or((whole, ""));
            let line = text[..*start].matches('\n').count() + 1;
            all.push(Conversation { file, line, title: &title[3..], text: rest });
        }
    }
    all
}

impl Conversation {
    /// Returns the lines with their line numbers. `areas` states where the resources are.
    pub fn lines<'a>(&'a self, areas: &'a Areas) -> impl Iterator<Item = (usize, Line)> + 'a {
        let numbered = (self.line + 1..).zip(self.text.lines());
        numbered.filter(|(_, text)| !text.is_empty() && !text.starts_with('#')).map(|(number, text)| {
            let line = Line::read(text, areas);
            (number, line.unwrap_or_else(|error| panic!("{}:{number}: {error}", self.file)))
        })
    }

    /// Repeats the conversation with the engine.
    ///
    /// # Errors
    ///
    /// The first answer that differs from the recorded one, or a failed assertion.
    pub fn ask_engine(&self, profile: ProfileName) -> Result<(), Box<Different>> {
        let areas = Areas { offset: command::MIB, ..Areas::default() };
        let mut engines = Engines::new(profile, areas.clone());
        for (number, line) in self.lines(&areas) {
            let answer = quietly(|| engines.carry_out(&line));
            let expected = line.answers.map(|answers| answers[column(profile)].clone());
            let (expected, found) = match (expected, answer) {
                (None, Ok(_)) => continue,
                (Some(expected), Ok(found)) if expected == found => continue,
                (expected, Ok(found)) => (expected, found),
                (expected, Err(panic)) => (expected, format!("a panic: {panic}")),
            };
            let expected = expected.unwrap_or_else(|| "no answer".to_owned());
            let (place, title) = (format!("{}:{number}", self.file), self.title.to_owned());
            return Err(Box::new(Different { place, title, command: line.text, profile, expected, found }));
        }
        Ok(())
    }
}

/// The index of the answer that a line has for this profile.
const fn column(profile: ProfileName) -> usize {
    match profile {
        ProfileName::Sanlock385 => 0,
        ProfileName::Hardened | ProfileName::WithoutLeases => 1,
    }
}

/// Three engines that carry out the lines of conversations.
pub struct Engines {
    bench: Bench,
    areas: Areas,
    profile: ProfileName,
}

impl Engines {
    /// Creates three engines that have joined the lockspace, and formats two resources.
    pub fn new(profile: ProfileName, areas: Areas) -> Engines {
        let (engine, _) = Behaviours::default().profiles(profile);
        let mut bench = Bench::joined(engine);
        for word in ["R1", "R2"] {
            let (name, place) = areas.resource(word);
            bench.format(name, place.offset);
        }
        Engines { bench, areas, profile }
    }

    /// Carries out a line and returns the answer. If the line is repeated, returns the last answer.
    pub fn carry_out(&mut self, line: &Line) -> String {
        let Engines { bench, areas, profile } = self;
        match &line.step {
            Step::Ask(client, request) => {
                let expected = line.answers.as_ref().map(|answers| &answers[column(*profile)]);
                let ask = |bench: &mut Bench| {
                    while bench.answer(client.host(), client.id()).is_some() {}
                    bench.ask(client.host(), client.id(), request.clone());
                    bench
                        .answer(client.host(), client.id())
                        .map_or_else(|| "-".to_owned(), |answer| text::answer_text(Some(request), &answer, areas))
                };
                if line.answers.is_none() {
                    bench.ask(client.host(), client.id(), request.clone());
                    return String::new();
                }
                let mut answer = ask(bench);
                for _ in 0..if line.soon { 5 } else { 0 } {
                    if Some(&answer) != expected {
                        bench.pass(1);
                        answer = ask(bench);
                    }
                }
                answer
            }
            Step::End(client) => {
                bench.end(client.host(), client.id());
                // The daemon needs this time to release what the client held.
                bench.pass(1);
                String::new()
            }
            Step::Told(client) => bench
                .answer(client.host(), client.id())
                .map_or_else(|| "-".to_owned(), |answer| text::answer_text(None, &answer, areas)),
            Step::Hears(client) => {
                let heard = bench.heard(client.host(), client.id());
                let event = |told: &ReceivedEvent| {
                    let HostEvent { generation, event, data } = told.event;
                    event_text([told.host_id.0, generation, event, data], [told.from.0, told.from_generation.0])
                };
                listed(heard.iter().map(event).collect::<BTreeSet<_>>().into_iter())
            }
            Step::Spoil(at) => {
                bench.spoil(*at);
                String::new()
            }
            Step::Die(host) => {
                bench.die(*host);
                String::new()
            }
            Step::Pass(seconds) => {
                bench.pass(*seconds);
                String::new()
            }
            Step::Fate(client) => bench.client_state(client.host(), client.id()).to_owned(),
            Step::Look(place) => resource_text(&HOST_IDS, |at| bench.sector(place.offset + at)),
            Step::LookAtHost(id) => calls_text(&bench.sector((id.0 - 1) * 512)),
        }
    }
}
