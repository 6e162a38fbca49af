//! Compares what the manager and the machines do with the rules in `conversations/timelines.txt`.
//!
//! Invariants and downtimes miss a manager that fences too early or tries one host too many. These rules count single
//! actions.

use super::Different;
use crate::file::profile::ProfileName;
use crate::file::scenario::Scenario;
use crate::file::timers::SECOND;
use crate::run::case::Case;
use crate::run::simulate::run_case;
use model::{Action, Event, Instant, Sink};
use std::ops::RangeInclusive;

const TEXT: &str = include_str!("../../conversations/timelines.txt");
/// The second of a run from which times count, and its length from there.
const ORIGIN: u64 = 100;
const LENGTH: u64 = 200;
const SEEDS: u64 = 10;
/// How many seeds are searched for a line that only some have.
const SEEDS_MAX: u64 = 100;
const PROFILE: ProfileName = ProfileName::Hardened;

/// Returns the first broken rule of each timeline.
pub fn broken_timelines() -> Vec<Different> {
    broken(TEXT)
}

fn broken(text: &str) -> Vec<Different> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#')).collect::<Vec<_>>();
    lines.split(|(_, line)| line.is_empty()).filter_map(check).collect()
}

fn check(part: &[(usize, &str)]) -> Option<Different> {
    let (&(first, title), lines) = part.split_first()?;
    let title = title.trim_start_matches("== ");
    let scenario = scenario(title, lines.iter().map(|(_, line)| *line));
    let mut rules = lines
        .iter()
        .filter_map(|(number, line)| Some(Rule::read(*number, line.strip_prefix("> ")?)))
        .collect::<Vec<_>>();
    let different = |line, command: &str, expected: &str, found| {
        Some(Different {
            place: format!("timelines.txt:{line}"),
            title: title.to_owned(),
            command: command.to_owned(),
            profile: PROFILE,
            expected: expected.to_owned(),
            found,
        })
    };
    for seed in 0..SEEDS_MAX {
        if seed >= SEEDS && rules.iter().all(|rule| rule.times.is_some()) {
            break;
        }
        let case = Case::new(&scenario, PROFILE, seed);
        let mut seen = Seen { case: &case, lines: Vec::new() };
        let verdict = run_case(&case, &mut seen).verdict;
        if !verdict.holds() {
            return different(first, "the run", "no violation", format!("with seed {seed}: {verdict}"));
        }
        rules.retain(|rule| rule.times.is_some() || rule.count(&seen) == 0);
        if let Some(rule) =
            rules.iter().find(|rule| rule.times.as_ref().is_some_and(|it| !it.contains(&rule.count(&seen))))
        {
            let all = rule.moments(&seen).map(|at| format!("{:.1}", at as f64 / 1e6)).collect::<Vec<_>>().join(", ");
            return different(
                rule.line,
                rule.subject,
                rule.expected,
                format!("{} with seed {seed}, of those at [{all}]", rule.count(&seen)),
            );
        }
    }
    let rule = rules.iter().find(|rule| rule.times.is_none())?;
    different(rule.line, rule.subject, rule.expected, format!("none in {SEEDS_MAX} seeds"))
}

fn scenario<'a>(title: &str, lines: impl Iterator<Item = &'a str>) -> Scenario {
    let mut text = format!("# {title}\nresource = [{{ name = 'db' }}]\nrun.duration = '{}s'\n", ORIGIN + LENGTH);
    let mut events = String::new();
    for line in lines.filter(|line| !line.starts_with('>')) {
        let words = line.split(' ').collect::<Vec<_>>();
        match (words[0].parse::<u64>(), &words[1..]) {
            (Ok(second), [host, verb, keys @ ..]) => {
                let host = if *host == "-" { String::new() } else { format!("host = '{host}'") };
                events +=
                    &format!("[[event]]\nat = '{}s'\n{host}\ndo = '{verb}'\n{}\n", ORIGIN + second, keys.join("\n"));
            }
            _ => text += &format!("{line}\n"),
        }
    }
    for (key, usual) in [("\nvm = ", "[{ lease = 'db' }]"), ("\ncluster.hosts = ", "3")] {
        if !text.contains(key) {
            text += &format!("{key}{usual}\n");
        }
    }
    Scenario::parse("timeline", title, &(text + &events)).unwrap_or_else(|error| panic!("{error}"))
}

struct Rule<'a> {
    line: usize,
    /// The two parts of its text.
    expected: &'a str,
    subject: &'a str,
    /// `None`: at least once in some seed.
    times: Option<RangeInclusive<u64>>,
    words: &'a str,
    micros: RangeInclusive<u64>,
}

impl<'a> Rule<'a> {
    fn read(line: usize, text: &'a str) -> Rule<'a> {
        let range = |text: &str, unit: u64| {
            let (low, high) = text.split_once("..").unwrap_or((text, text));
            let [low, high] = [low, high].map(|end| end.parse::<u64>().expect("a rule has whole numbers") * unit);
            low..=high
        };
        let (expected, subject) = text.split_once(' ').expect("a rule has a number and words");
        let (words, micros) =
            subject.split_once(" @ ").map_or((subject, 0..=u64::MAX), |(words, at)| (words, range(at, SECOND)));
        Rule { line, expected, subject, times: (expected != "some").then(|| range(expected, 1)), words, micros }
    }

    fn moments(&self, seen: &Seen<'_>) -> impl Iterator<Item = u64> {
        seen.lines.iter().filter(|(_, line)| line.ends_with(self.words)).map(|(at, _)| *at)
    }

    fn count(&self, seen: &Seen<'_>) -> u64 {
        self.moments(seen).filter(|at| self.micros.contains(at)).count() as u64
    }
}

/// The actions of hosts and processes, with their microseconds since the origin.
struct Seen<'a> {
    case: &'a Case<'a>,
    lines: Vec<(u64, String)>,
}

impl Sink for Seen<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        let (Event::Chosen(action), Some(at)) = (event, at.0.checked_sub(ORIGIN * SECOND)) else { return };
        let line = match action {
            Action::Wake { .. } | Action::Test { .. } => return,
            _ if action.host().is_none() => return,
            // No rule knows the number of a write.
            Action::GuestLands { .. } => "guest-lands".to_owned(),
            Action::GuestLost { .. } => "guest-lost".to_owned(),
            _ => action.text(&self.case.setup),
        };
        self.lines.push((at, line));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn another_number_time_or_a_missing_line_breaks_a_rule() {
        for (rule, broken) in [("1 spawn @ 1..5", 0), ("2 spawn", 1), ("1 spawn @ 6..9", 1), ("some power-loss", 1)] {
            assert_eq!(super::broken(&format!("== a crash\n0 A crash-vm\n> {rule}\n")).len(), broken, "{rule}");
        }
    }
}
