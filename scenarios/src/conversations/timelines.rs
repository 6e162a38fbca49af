//! Compares what manager, machines and pool do with the rules in `conversations/timelines.txt` and `pool.txt`.
//!
//! Invariants and downtimes miss a manager that fences too early or tries one host too many. These rules count single
//! actions.

use super::Different;
use crate::file::profile::ProfileName;
use crate::file::scenario::Scenario;
use crate::file::timers::SECOND;
use crate::run::case::Case;
use crate::run::simulate::run_case;
use model::external::External;
use model::history::Property;
use model::{Action, Event, Instant, Sink};
use std::ops::RangeInclusive;

const TEXT: &str = include_str!("../../conversations/timelines.txt");
const POOL: &str = include_str!("../../conversations/pool.txt");
/// The second of a run from which times count, and its length from there.
const ORIGIN: u64 = 100;
const LENGTH: u64 = 200;
const SEEDS: u64 = 10;
/// How many seeds are searched for a line that only some have.
const SEEDS_MAX: u64 = 100;
/// Real programs are slow, so they get fewer.
const REAL_SEEDS: u64 = 2;

/// Returns the first broken rule of each timeline.
pub fn broken_timelines() -> Vec<Different> {
    let files = [("pool.txt", POOL), ("timelines.txt", TEXT)];
    files.into_iter().flat_map(|(file, text)| broken(file, text, None)).collect()
}

/// The same with real programs, for the timelines of the catalogue's scenarios.
pub fn broken_timelines_with(programs: &External) -> Vec<Different> {
    broken("pool.txt", POOL, Some(programs))
}

fn broken(file: &str, text: &str, programs: Option<&External>) -> Vec<Different> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#')).collect::<Vec<_>>();
    let parts = lines.split(|(_, line)| line.is_empty()).filter(|part| !part.is_empty());
    let first_broken = |part: &[(usize, &str)]| {
        let title = part[0].1.trim_start_matches("== ");
        let (title, stated) =
            title.strip_suffix(']').and_then(|it| it.rsplit_once(" [")).unwrap_or((title, "hardened"));
        let own = || programs.is_none().then(|| scenario(title, part[1..].iter().map(|(_, line)| *line)));
        let scenario = Scenario { external: programs.cloned(), ..Scenario::named(title).or_else(own)? };
        let profiles = stated.split(' ').map(|word| ProfileName::ALL.into_iter().find(|it| it.id() == word));
        let profiles = profiles.map(|profile| profile.expect("a title ends with profiles"));
        let mut possible = profiles.filter(|profile| Case::new(&scenario, *profile, 0).lacks().is_none());
        possible.find_map(|profile| check(file, title, part, &scenario, profile))
    };
    parts.filter_map(first_broken).collect()
}

fn check(
    file: &str,
    title: &str,
    part: &[(usize, &str)],
    scenario: &Scenario,
    profile: ProfileName,
) -> Option<Different> {
    let (&(first, _), lines) = part.split_first()?;
    let mut rules = lines
        .iter()
        .filter_map(|(number, line)| Some(Rule::read(*number, line.strip_prefix("> ")?)))
        .collect::<Vec<_>>();
    let seeds = if scenario.external.is_some() { REAL_SEEDS } else { SEEDS };
    let different = |line, command: &str, expected: &str, found| {
        Some(Different {
            place: format!("{file}:{line}"),
            title: title.to_owned(),
            command: command.to_owned(),
            profile,
            expected: expected.to_owned(),
            found,
        })
    };
    for seed in 0..SEEDS_MAX {
        if seed >= seeds && rules.iter().all(|rule| rule.times.is_some()) {
            break;
        }
        // The run goes on after an expected violation, because it waits for one that these scenarios cannot have.
        let wanted = scenario.expected(profile).witnesses().first().map(|_| Property::Index);
        let case = Case { wanted, ..Case::new(scenario, profile, seed) };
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
    let mut text = format!("# {title}\n");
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
    let duration = format!("'{}s'", ORIGIN + LENGTH);
    let resources = match text.contains("\npool") {
        true => "[{ name = 'db' }, { name = 'SDM' }, { name = 'disk' }, { name = 'disk2' }]",
        false => "[{ name = 'db' }]",
    };
    for (key, usual) in [
        ("\nrun.duration = ", &*duration),
        ("\nresource = ", resources),
        ("\nvm = ", "[{ lease = 'db' }]"),
        ("\ncluster.hosts = ", "3"),
    ] {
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

/// The actions of hosts and processes, refusals, and the progress of tasks, with their microseconds since the origin.
struct Seen<'a> {
    case: &'a Case<'a>,
    lines: Vec<(u64, String)>,
}

impl Sink for Seen<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        let (Some(at), setup) = (at.0.checked_sub(ORIGIN * SECOND), &self.case.setup) else { return };
        let line = match event {
            Event::Chosen(Action::Wake { .. } | Action::Test { .. }) => return,
            // No rule knows the number of a write.
            Event::Chosen(Action::GuestLands { .. }) => "guest-lands".to_owned(),
            Event::Chosen(Action::GuestLost { .. }) => "guest-lost".to_owned(),
            Event::Chosen(action) if action.host().is_some() => action.text(setup),
            Event::Pool { .. } => event.text(setup),
            Event::Told { host, result: Err(why), .. } => format!("{} is refused {}", setup.label(*host), why.code()),
            _ => return,
        };
        self.lines.push((at, line));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn another_number_time_or_a_missing_line_breaks_a_rule() {
        for (rule, broken) in [("1 spawn @ 1..5", 0), ("2 spawn", 1), ("1 spawn @ 6..9", 1), ("some power-loss", 1)] {
            assert_eq!(
                super::broken("", &format!("== a crash\n0 A crash-vm\n> {rule}\n"), None).len(),
                broken,
                "{rule}"
            );
        }
    }
}
