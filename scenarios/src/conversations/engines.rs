//! Carries out the lines of a conversation.

use super::bench::Bench;
use super::command::{Areas, HOST_IDS, Line, Step};
use super::text::{self, calls_text, event_text, listed, resource_text};
use crate::file::behaviours::Behaviours;
use crate::file::profile::ProfileName;
use lease_core::api::ReceivedEvent;
use lease_core::format::HostEvent;
use model::external::External;
use std::collections::BTreeSet;

/// The index of the answer that a line has for this profile.
pub(super) const fn column(profile: ProfileName) -> usize {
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
        Engines::with(profile, None, areas)
    }

    /// The same, perhaps with real daemons.
    pub(super) fn with(profile: ProfileName, real: Option<&External>, areas: Areas) -> Engines {
        let (engine, _) = Behaviours::default().profiles(profile);
        let mut bench = Bench::joined(engine, real);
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
            Step::Trouble(host, trouble) => {
                bench.trouble(*host, *trouble);
                String::new()
            }
            Step::Erase(at) => {
                bench.write(*at, Default::default());
                String::new()
            }
            Step::LookAtAll => text::disk_text(bench.sectors(), areas),
            Step::Fate(client) => bench.client_state(client.host(), client.id()).to_owned(),
            Step::Look(place) => resource_text(&HOST_IDS, |at| bench.sector(place.offset + at)),
            Step::LookAtHost(id) => calls_text(&bench.sector((id.0 - 1) * 512)),
        }
    }
}
