//! Carries out the lines of a conversation, and returns their answers as text. The three daemons are engines (simulated
//! daemons) or real sanlocks, on a [`Bench`] with one disk.

use super::bench::Bench;
use super::command::{Areas, Client, ELSEWHERE, HOST_IDS, Issuer, Line, Step, name};
use super::text::{self, calls_text, event_text, listed, resource_text};
use lease_core::api::{ReceivedEvent, Request};
use lease_core::format::{Geometry, HostEvent, LeaseFormat};
use model::external::External;
use scenario_file::behaviours::Behaviours;
use scenario_file::behaviours::daemon_profiles;
use scenario_file::profile::ProfileName;
use std::collections::BTreeSet;

/// Returns which of a line's two expected answers applies to this profile: 0 for that of sanlock, 1 for that of
/// the hardened engine.
pub(super) const fn answer_column(profile: ProfileName) -> usize {
    match profile {
        ProfileName::Sanlock385 | ProfileName::Sanlock51 => 0,
        ProfileName::Hardened | ProfileName::WithoutLeases => 1,
    }
}

/// Three daemons, engines or real ones, that carry out the lines of a conversation.
pub struct Engines {
    bench: Bench,
    /// The names and places of the conversation's resources.
    areas: Areas,
    profile: ProfileName,
}

impl Engines {
    /// Creates three engines that have joined the lockspace, and formats two resources. No real programs take part.
    pub fn new(profile: ProfileName, areas: Areas) -> Engines {
        Engines::with_daemons(profile, LeaseFormat::Sanlock3, None, areas)
    }

    /// Creates three daemons that have joined the lockspace, and formats two resources. `real`: the programs to run
    /// instead of the engine, if any.
    pub(super) fn with_daemons(
        profile: ProfileName,
        format: LeaseFormat,
        real: Option<&External>,
        areas: Areas,
    ) -> Engines {
        let (engine, _) = daemon_profiles(&Behaviours::default(), profile);
        let mut bench = Bench::joined(engine, format, real);
        for word in ["R1", "R2"] {
            let (resource, place) = areas.resource(word);
            bench.disk.format((name("LS"), resource), place.offset, Geometry::S512A1M);
        }
        Engines { bench, areas, profile }
    }

    /// Sends the request of a line, and returns the answer: a dash if no answer comes at once, and the empty text if
    /// the line does not wait for an answer. A line with `soon` is repeated each second until the expected answer
    /// comes, at most five times.
    fn ask(&mut self, line: &Line, client: Client, request: &Request) -> String {
        let Engines { bench, areas, profile } = self;
        let Some(answers) = &line.answers else {
            bench.ask(client.host(), client.id(), request.clone());
            return String::new();
        };
        let ask_once = |bench: &mut Bench| {
            // Drop the answers to earlier requests that no line has waited for.
            while bench.take_answer(client.host(), client.id()).is_some() {}
            bench.ask(client.host(), client.id(), request.clone());
            bench
                .take_answer(client.host(), client.id())
                .map_or_else(|| "-".to_owned(), |answer| text::answer_text(Some(request), &answer, areas))
        };
        let mut answer = ask_once(bench);
        let repetitions = if line.soon { 5 } else { 0 };
        for _ in 0..repetitions {
            if answer != answers[answer_column(*profile)] {
                bench.pass_seconds(1);
                answer = ask_once(bench);
            }
        }
        answer
    }

    /// Carries out a line on the bench, and returns its answer, which is empty if the line asks for nothing. If the
    /// line is repeated, returns the last answer.
    pub fn carry_out(&mut self, line: &Line) -> String {
        let Engines { bench, areas, .. } = self;
        match &line.step {
            Step::Ask(client, request) => self.ask(line, *client, request),
            Step::End(client) => {
                bench.exit_client(client.host(), client.id());
                // The daemon needs this time to release what the client held.
                bench.pass_seconds(1);
                String::new()
            }
            Step::Told(client) => bench
                .take_answer(client.host(), client.id())
                // `None`: the request that is answered is not known here.
                .map_or_else(|| "-".to_owned(), |answer| text::answer_text(None, &answer, areas)),
            Step::Hears(client) => {
                let heard = bench.take_events(client.host(), client.id());
                let event = |received: &ReceivedEvent| {
                    let HostEvent { generation, event, data } = received.event;
                    event_text(
                        [received.host_id.0, generation, event, data],
                        [received.from.0, received.from_generation.0],
                    )
                };
                // The set drops repetitions of an event.
                listed(heard.iter().map(event).collect::<BTreeSet<_>>().into_iter())
            }
            Step::Spoil(at) => {
                bench.disk.spoil(*at);
                String::new()
            }
            Step::Die(host) => {
                bench.power_off(*host);
                String::new()
            }
            Step::Pass(seconds) => {
                bench.pass_seconds(*seconds);
                String::new()
            }
            Step::Trouble(host, trouble) => {
                bench.set_trouble(*host, Issuer::Commands, *trouble);
                String::new()
            }
            Step::TroubleOfLockspace(host, trouble) => {
                bench.set_trouble(*host, Issuer::Lockspace, *trouble);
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
            Step::Did(host, issuer) => text::ios_text(&bench.take_issued_ios(*host, *issuer)),
            Step::Erase(at) => {
                bench.disk.write(*at, Default::default());
                String::new()
            }
            Step::LookAtAll => text::disk_text(bench.disk.sectors(), areas, self.profile == ProfileName::Sanlock51),
            Step::Fate(client) => bench.client_state(client.host(), client.id()).to_owned(),
            Step::Look(place) => resource_text(&HOST_IDS, |at| bench.disk.sector(place.offset + at)),
            Step::LookAtHost(id) => calls_text(&bench.disk.sector((id.0 - 1) * 512)),
        }
    }
}
