//! The real sanlock 3.8.5 still answers the recorded conversations as they state.
//!
//! To draw and record new conversations, run
//! `cargo test --release --test interop -- --ignored --nocapture on_request::record`.

use crate::lab::Lab;
use crate::support::{depth, sample, sanlock_is_installed};
use scenarios::ProfileName;
use scenarios::conversations::{Areas, Conversation, Engines, Line, Step, Subject, conversations};
use std::fmt::Write as _;

/// How many groups of three daemons share the conversations in which no time passes.
const LABS: usize = 8;

/// How often a conversation must go otherwise before the test fails.
const ATTEMPTS: usize = 3;

/// The areas of the conversation with this number.
fn areas(number: usize) -> Areas {
    Areas { offset: (1 << 20) + number as u64 * Areas::LENGTH, suffix: format!("_{number}") }
}

#[test]
#[ignore = "slow"]
fn the_real_daemon_answers_as_was_recorded() {
    let mut all = conversations();
    all.retain(|asked| !waits(asked) && !asked.needs_simulated_disk());
    let mut all = Vec::from_iter(sample(all, 12));
    // Conversations in which a host leaves the lockspace come last.
    all.sort_by_key(|asked| asked.lines(&Areas::default()).any(|(_, line)| line.text.ends_with(" leave")));
    let labs = depth(3, LABS);
    ask_in_labs("asked", &(0..labs).map(|lab| all.iter().skip(lab).step_by(labs).collect()).collect::<Vec<_>>());
}

fn waits(asked: &Conversation) -> bool {
    asked.lines(&Areas::default()).any(|(_, line)| matches!(line.step, Step::Pass(_)))
}

fn ask_in_labs(name: &str, labs: &[Vec<&Conversation>]) {
    if !sanlock_is_installed() {
        return;
    }
    let mut wrong = ask_side_by_side(name, labs);
    // These daemons run in real time. On a busy machine, a host can miss one renewal of another between two of its
    // reads, and then rightly answers "retry" in place of "held". A real difference comes back with new daemons.
    for attempt in 2..=ATTEMPTS {
        let alone = wrong.iter().map(|(conversation, _)| vec![*conversation]).collect::<Vec<_>>();
        if alone.len() <= 2 * LABS {
            wrong = ask_side_by_side(&format!("{name}-attempt-{attempt}"), &alone);
        }
    }
    let wrong = wrong.into_iter().map(|(_, difference)| difference).collect::<Vec<_>>();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// Asks each list of conversations in a lab of its own. Returns those that went otherwise, with the first difference.
fn ask_side_by_side<'a>(name: &str, labs: &[Vec<&'a Conversation>]) -> Vec<(&'a Conversation, String)> {
    std::thread::scope(|scope| {
        let labs = labs.iter().enumerate();
        let labs = labs.map(|(number, some)| scope.spawn(move || ask_again(&format!("{name}-{number}"), some)));
        labs.collect::<Vec<_>>().into_iter().flat_map(|lab| lab.join().expect("it asked")).collect()
    })
}

fn ask_again<'a>(name: &str, conversations: &[&'a Conversation]) -> Vec<(&'a Conversation, String)> {
    let mut lab = Lab::new(name, conversations.len());
    let mut wrong = Vec::new();
    for (number, &conversation) in conversations.iter().enumerate() {
        let areas = areas(number);
        lab.begin(&areas);
        for (at, line) in conversation.lines(&areas) {
            let found = lab.carry_out(&line, &areas);
            if let Some([expected, _]) = line.answers.filter(|[expected, _]| *expected != found) {
                let Conversation { file, title, .. } = conversation;
                let difference = format!("{file}:{at}: {title}: {}: expected {expected}, found {found}", line.text);
                wrong.push((conversation, difference));
                break;
            }
        }
        lab.end();
    }
    wrong
}

/// For each subject, the number of conversations, and how many of them share three daemons.
const DRAWN: [(Subject, u64, usize); 4] =
    [(Subject::Holds, 160, 20), (Subject::Index, 40, 10), (Subject::Calls, 24, 1), (Subject::Hosts, 24, 1)];

fn recorded(subject: Subject, seeds: &[u64]) -> String {
    let mut lab = Lab::new(&format!("record-{}-{}", subject.title().replace(' ', "-"), seeds[0]), seeds.len());
    let mut text = String::new();
    for (number, seed) in seeds.iter().enumerate() {
        let (areas, plain) = (areas(number), Areas { offset: 1 << 20, ..Areas::default() });
        let mut engines = ProfileName::ENGINES.map(|profile| Engines::new(profile, plain.clone()));
        lab.begin(&areas);
        let _ = writeln!(text, "\n== {} {seed}", subject.title());
        for drawn in subject.drawn(*seed) {
            let asked = drawn.strip_suffix(" =");
            let line = |areas, answered: &str| {
                let text = asked.map_or_else(|| drawn.clone(), |asked| format!("{asked} = {answered}"));
                Line::read(&text, areas).unwrap_or_else(|error| panic!("{drawn}: {error}"))
            };
            let real = lab.carry_out(&line(&areas, "?"), &areas);
            let [old, new] = engines.each_mut().map(|engines| engines.carry_out(&line(&plain, "?")));
            let Some(asked) = asked else {
                let _ = writeln!(text, "{drawn}");
                continue;
            };
            if real == "-3" {
                // The client was killed earlier.
                continue;
            }
            if old != real {
                println!("{} {seed}: {asked}\n    the real daemon {real}\n    the engine      {old}", subject.title());
                break;
            }
            let _ = if new == real {
                writeln!(text, "{asked} = {real}")
            } else {
                writeln!(text, "{asked} = {real} | {new}")
            };
        }
        lab.end();
    }
    text
}

mod on_request {
    use super::*;

    /// Each conversation needs three daemons of its own, because hosts die in it.
    #[test]
    #[ignore = "takes a minute and 150 daemons"]
    fn the_real_daemon_answers_as_was_recorded_where_time_passes() {
        let mut all = conversations();
        all.retain(|asked| waits(asked) && !asked.needs_simulated_disk());
        ask_in_labs("waited", &all.iter().map(|one| vec![one]).collect::<Vec<_>>());
    }

    /// Draws conversations, and records the answers of the real daemons. If the hardened profile answers differently, the
    /// record contains its answer as well. If the engine answers differently under `sanlock_3_8_5`, that is a bug of the
    /// engine, so the test prints it.
    #[test]
    #[ignore = "writes scenarios/conversations/drawn.txt"]
    fn record() {
        assert!(sanlock_is_installed());
        let mut text = String::new();
        for (subject, count, together) in DRAWN {
            let seeds = (0..count).collect::<Vec<_>>();
            let recorded = std::thread::scope(|scope| {
                let labs = seeds.chunks(together).map(|seeds| scope.spawn(move || recorded(subject, seeds)));
                labs.collect::<Vec<_>>().into_iter().map(|lab| lab.join().expect("it asked")).collect::<String>()
            });
            text.push_str(&recorded);
        }
        let header =
            "# Drawn at random and recorded with sanlock 3.8.5 by the test `interop conversations`; see answers.txt.\n";
        std::fs::write("scenarios/conversations/drawn.txt", header.to_owned() + &text).expect("can be written");
    }
}
