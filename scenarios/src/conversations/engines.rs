//! Carries out the lines of a conversation.

use super::bench::Bench;
use super::command::{Areas, ELSEWHERE, HOST_IDS, Issuer, Line, Step, name};
use super::text::{self, calls_text, event_text, listed, resource_text};
use crate::file::behaviours::Behaviours;
use crate::file::profile::ProfileName;
use lease_core::api::ReceivedEvent;
use lease_core::format::{Geometry, HostEvent};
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
            let (resource, place) = areas.resource(word);
            bench.disk.format((name("LS"), resource), place.offset, Geometry::S512A1M);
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
                bench.disk.spoil(*at);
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
                bench.trouble(*host, Issuer::Commands, *trouble);
                String::new()
            }
            Step::TroubleOfLockspace(host, trouble) => {
                bench.trouble(*host, Issuer::Lockspace, *trouble);
                String::new()
            }
            Step::Stall(host, seconds) => {
                bench.stall(*host, *seconds);
                String::new()
            }
            Step::Ignore(client) => {
                bench.ignore_signals(client.host(), client.id());
                String::new()
            }
            Step::Forge(at, number) => {
                bench.disk.forge(*at, *number);
                String::new()
            }
            Step::FormatLarge(resource, place) => {
                let geometry = Geometry::from_sizes(4096, 1 << 20).expect("sanlock has these sizes");
                bench.disk.format((name("LS"), *resource), place.offset, geometry);
                String::new()
            }
            Step::FormatElsewhere(resource, place) => {
                bench.disk.format_lockspace(name("LX"), ELSEWHERE);
                bench.disk.format((name("LX"), *resource), place.offset, Geometry::S512A1M);
                String::new()
            }
            Step::Did(host, issuer) => text::ios_text(&bench.issued(*host, *issuer)),
            Step::Erase(at) => {
                bench.disk.write(*at, Default::default());
                String::new()
            }
            Step::LookAtAll => text::disk_text(bench.disk.sectors(), areas),
            Step::Fate(client) => bench.client_state(client.host(), client.id()).to_owned(),
            Step::Look(place) => resource_text(&HOST_IDS, |at| bench.disk.sector(place.offset + at)),
            Step::LookAtHost(id) => calls_text(&bench.disk.sector((id.0 - 1) * 512)),
        }
    }
}
