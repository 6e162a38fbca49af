//! COMPARE AND WRITE through multipath (`docs/spec/sanlock-5.md`, D6 and D10), with the engine and the real sanlock 5.

use crate::support::sanlock_5;
use lease_core::Refusal;
use lease_core::api::Request;
use model::{Event, Instant, Sink};
use scenarios::{ProfileName, Scenario, Verdict, simulate};
use std::path::Path;

/// A releases its lease at 60 s, and B asks for it at 100 s.
const HANDOVER: &str = r#"# A hands a compare-and-write lease over to B.
cluster = { hosts = 2, starts = "0s..2s" }
lockspace = [{ leases = "caw" }]
workload = { processes = 0 }
run = { duration = "120s", heal = false }
event = [
    { at = "30s", host = "A", do = "spawn" },
    { at = "30s", host = "B", do = "spawn" },
    { at = "50s", host = "A", do = "acquire" },
    { at = "60s", host = "A", do = "release" },
    { at = "100s", host = "B", do = "acquire" },
"#;

/// The second in which the release was answered, and its refusal.
#[derive(Default)]
struct Release(Option<(u64, Option<Refusal>)>);

impl Sink for Release {
    fn event(&mut self, at: Instant, event: &Event) {
        if let Event::Told { request: Request::Release { .. }, result, .. } = event {
            self.0.get_or_insert((at.micros_since(Instant::START) / 1_000_000, result.clone().err()));
        }
    }
}

/// Checks when and how A's release ends after these events, and that the run holds if the release succeeds.
fn check(events: &str, second: u64, refusal: Option<Refusal>) {
    let engine = Scenario::parse("handover", "handover.toml", &format!("{HANDOVER}{events}]")).unwrap();
    let real = sanlock_5().map(|program| real::Sanlock::open(Path::new(&program), None).unwrap().external());
    for external in [None].into_iter().chain(real.map(Some)) {
        let (scenario, mut release) = (Scenario { external, ..engine.clone() }, Release::default());
        let outcome = simulate(&scenario, ProfileName::Sanlock51, 0, &mut release);
        assert_eq!(release.0, Some((second, refusal)), "{:?}: {}", scenario.external, outcome.verdict);
        assert!(refusal.is_some() || outcome.verdict == Verdict::Holds, "{}", outcome.verdict);
    }
}

#[test]
fn a_command_is_held_while_multipath_queues() {
    check(r#"{ at = "59s", host = "A", do = "cut", lasts = "15s" }"#, 74, None);
}

#[test]
fn its_time_out_begins_when_a_path_is_back() {
    let events = r#"{ at = "59s", host = "A", do = "cut", lasts = "15s" },
        { at = "59s", host = "A", do = "io", io = "write", area = "leader", outcome = "caw-lost" }"#;
    check(events, 84, Some(Refusal::CawError));
}

#[test]
fn the_error_of_one_path_fails_the_command() {
    let event = r#"{ at = "59s", host = "A", do = "io", io = "write", area = "leader", outcome = "io-error" }"#;
    check(event, 60, Some(Refusal::CawError));
}
