//! Compares what oVirt's manager, the virtual machines and the pool manager do in simulated runs with the rules in
//! `conversations/timelines.txt` and `pool.txt`. Like a conversation, a timeline is a text that states what the real
//! software does, and a mismatch is a [`Different`].
//!
//! A *timeline* has a title, perhaps lines that describe a scenario, and rules such as `> 1 A power-loss @ 76..79`: how
//! many events must end with these words, within these seconds after the timeline's origin. Invariants and downtimes
//! miss a manager that fences too early or tries one host too many. The rules count single actions.

use super::Different;
use model::external::External;
use model::history::Property;
use model::{Action, Event, Instant, Sink};
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_file::timers::SECOND;
use scenario_run::case::Case;
use scenario_run::request::RunRequest;
use std::ops::RangeInclusive;

const TEXT: &str = include_str!("../../conversations/timelines.txt");
const POOL: &str = include_str!("../../conversations/pool.txt");
/// The second of a run from which the times of timelines count.
const ORIGIN: u64 = 100;
/// How many seconds a timeline's run lasts after the origin.
const LENGTH: u64 = 200;
/// How many seeds are run for each timeline by default.
const SEEDS: u64 = 10;
/// How many seeds are searched for an event that a rule with `some` asks for.
const SEEDS_MAX: u64 = 100;
/// How many seeds are run with a real sanlock, which is slow.
const REAL_SEEDS: u64 = 2;

/// Runs all timelines with the default number of seeds, and returns the first broken rule of each. Empty: all rules
/// hold.
pub fn broken_timelines() -> Vec<Different> {
    broken_timelines_in(SEEDS)
}

/// Runs all timelines with this many seeds each, and returns the first broken rule of each. Empty: all rules hold.
pub fn broken_timelines_in(seeds: u64) -> Vec<Different> {
    // `None`: the hosts run the engine, not a real sanlock.
    let files = [("pool.txt", POOL), ("timelines.txt", TEXT)];
    files.into_iter().flat_map(|(file, text)| broken_in_file(file, text, None, seeds)).collect()
}

/// Runs those timelines of `pool.txt` that name a scenario of the catalogue, with a real sanlock on the hosts. Returns
/// the first broken rule of each.
pub fn broken_timelines_with(programs: &External) -> Vec<Different> {
    broken_in_file("pool.txt", POOL, Some(programs), REAL_SEEDS)
}

/// Runs each timeline in `text` under the profiles that its title states, and returns the first broken rule of each.
/// `file` is the name in the results. With real `programs`, runs only the timelines that name a scenario of the
/// catalogue.
fn broken_in_file(file: &str, text: &str, programs: Option<&External>, seeds: u64) -> Vec<Different> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#')).collect::<Vec<_>>();
    // Empty lines separate the timelines.
    let parts = lines.split(|(_, line)| line.is_empty()).filter(|part| !part.is_empty());
    let first_broken = |part: &[(usize, &str)]| {
        let title = part[0].1.trim_start_matches("== ");
        // A title may end with profiles in square brackets. The default is `hardened`.
        let (title, stated) =
            title.strip_suffix(']').and_then(|title| title.rsplit_once(" [")).unwrap_or((title, "hardened"));
        // A title names a scenario of the catalogue, or else the lines of the timeline describe one.
        let from_lines =
            || programs.is_none().then(|| timeline_scenario(title, part[1..].iter().map(|(_, line)| *line)));
        let scenario = Scenario { external: programs.cloned(), ..Scenario::named(title).or_else(from_lines)? };
        let profiles = stated.split(' ').map(|word| ProfileName::ALL.into_iter().find(|profile| profile.id() == word));
        let profiles = profiles.map(|profile| profile.expect("a title ends with profiles"));
        // Real programs cannot run every profile.
        let mut possible = profiles.filter(|profile| Case::new(&scenario, *profile, 0).lacks().is_none());
        possible.find_map(|profile| check_timeline(file, title, part, &scenario, profile, seeds))
    };
    parts.filter_map(first_broken).collect()
}

/// Runs a timeline under one profile, and returns its first broken rule, or an unexpected violation of an invariant.
/// `part` has the timeline's lines with their numbers, the title first. `None`: all rules hold.
fn check_timeline(
    file: &str,
    title: &str,
    part: &[(usize, &str)],
    scenario: &Scenario,
    profile: ProfileName,
    seeds: u64,
) -> Option<Different> {
    let (&(title_line, _), lines) = part.split_first()?;
    let rules = lines.iter().filter_map(|(number, line)| Some(Rule::read(*number, line.strip_prefix("> ")?)));
    let run = |seed| {
        // A run ends only at the violation that it wants. If the scenario expects a violation, want I-INDEX, which
        // these scenarios cannot violate, so that the run goes on.
        let wanted = scenario.expected(profile).witnesses().first().map(|_| Property::Index);
        let case = Case { wanted, ..Case::new(scenario, profile, seed) };
        let mut recorder = Recorder { case: &case, lines: Vec::new() };
        let verdict = RunRequest::of(&case).sink(&mut recorder).run().outcome.verdict;
        if verdict.holds() { Ok(recorder.lines) } else { Err(format!("with seed {seed}: {verdict}")) }
    };
    let (line, command, expected, found) = match first_broken_rule(rules.collect(), seeds, run) {
        Ok(broken) => broken.map(|(rule, found)| (rule.line, rule.subject, rule.expected, found))?,
        Err(violation) => (title_line, "the run", "no violation", violation),
    };
    let [title, command, expected] = [title, command, expected].map(str::to_owned);
    Some(Different { place: format!("{file}:{line}"), title, command, profile, expected, found })
}

/// Checks the rules in the first `seeds` runs, and in more runs while a rule with `some` still waits for its event.
/// `run` returns the events of a seed as lines. Returns the first rule that is broken, with what was found instead.
/// Passes on an error of `run`.
fn first_broken_rule<'a>(
    mut rules: Vec<Rule<'a>>,
    seeds: u64,
    run: impl Fn(u64) -> Result<Vec<TimedLine>, String>,
) -> Result<Option<(Rule<'a>, String)>, String> {
    for seed in 0..SEEDS_MAX {
        // A rule without `times` asks for a line in some seed. It stays in `rules` until a run has that line.
        if seed >= seeds && rules.iter().all(|rule| rule.times.is_some()) {
            break;
        }
        let lines = run(seed)?;
        rules.retain(|rule| rule.times.is_some() || rule.count(&lines) == 0);
        let is_broken = |rule: &Rule<'_>| rule.times.as_ref().is_some_and(|times| !times.contains(&rule.count(&lines)));
        if let Some(index) = rules.iter().position(is_broken) {
            let rule = rules.swap_remove(index);
            let all = rule.moments(&lines).map(|at| format!("{:.1}", at as f64 / 1e6)).collect::<Vec<_>>().join(", ");
            let found = format!("{} with seed {seed}, of those at [{all}]", rule.count(&lines));
            return Ok(Some((rule, found)));
        }
    }
    Ok(rules.into_iter().find(|rule| rule.times.is_none()).map(|rule| (rule, format!("none in {SEEDS_MAX} seeds"))))
}

/// Builds the scenario of a timeline from its lines. A line that begins with a number of seconds becomes an event of
/// the script. Any other line, apart from the rules, is TOML. Adds defaults for the keys that are missing.
fn timeline_scenario<'a>(title: &str, lines: impl Iterator<Item = &'a str>) -> Scenario {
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
    // A pool needs more leases than `db`, the lease of the virtual machine.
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

/// How many lines about events must end with certain words within a range of time.
struct Rule<'a> {
    /// The number of the rule's line in its file.
    line: usize,
    /// The count as the file states it.
    expected: &'a str,
    /// The rest of the rule's text: the words and the range of time.
    subject: &'a str,
    /// How many lines must match in each seed. `None`: at least one line in some seed.
    times: Option<RangeInclusive<u64>>,
    /// The words with which a line must end.
    words: &'a str,
    /// The range of time, in microseconds since the origin.
    micros: RangeInclusive<u64>,
}

impl<'a> Rule<'a> {
    /// Parses the rule on line number `line`: a count, a range or `some`, then the words, and perhaps `@` and a range
    /// of seconds. Without `@`, any time matches. Panics if the rule is malformed.
    fn read(line: usize, text: &'a str) -> Rule<'a> {
        let range = |text: &str, unit: u64| {
            // A single number is a range of its own.
            let (low, high) = text.split_once("..").unwrap_or((text, text));
            let [low, high] = [low, high].map(|end| end.parse::<u64>().expect("a rule has whole numbers") * unit);
            low..=high
        };
        let (expected, subject) = text.split_once(' ').expect("a rule has a number and words");
        let (words, micros) =
            subject.split_once(" @ ").map_or((subject, 0..=u64::MAX), |(words, at)| (words, range(at, SECOND)));
        Rule { line, expected, subject, times: (expected != "some").then(|| range(expected, 1)), words, micros }
    }

    /// Returns the times of all lines that end with the rule's words, in microseconds since the origin.
    fn moments(&self, lines: &[TimedLine]) -> impl Iterator<Item = u64> {
        lines.iter().filter(|(_, line)| line.ends_with(self.words)).map(|(at, _)| *at)
    }

    /// Counts the lines that match the rule within its range of time.
    fn count(&self, lines: &[TimedLine]) -> u64 {
        self.moments(lines).filter(|at| self.micros.contains(at)).count() as u64
    }
}

/// A line about an event, with its microseconds since the origin.
type TimedLine = (u64, String);

/// Writes down the events that rules count: the actions of hosts and processes, refusals, and the progress of the pool
/// manager's tasks.
struct Recorder<'a> {
    case: &'a Case<'a>,
    lines: Vec<TimedLine>,
}

impl Sink for Recorder<'_> {
    /// Writes down an event as a line, if it is of a kind that rules count and not before the origin.
    fn event(&mut self, at: Instant, event: &Event) {
        let (Some(at), setup) = (at.0.checked_sub(ORIGIN * SECOND), &self.case.setup) else { return };
        let line = match event {
            Event::Chosen(Action::Wake { .. } | Action::Test { .. }) => return,
            // A guest's write has a number that no rule can know, so these lines leave it out.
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
    use super::{Rule, SECOND, first_broken_rule};

    #[test]
    fn another_number_time_or_a_missing_line_breaks_a_rule() {
        let run = |_| Ok(vec![(2 * SECOND, "B.0 spawn".to_owned())]);
        let rules = ["1 spawn @ 1..5", "some spawn", "2 spawn", "1 spawn @ 6..9", "some power-loss"];
        let broken = rules.map(|rule| first_broken_rule(vec![Rule::read(1, rule)], 3, run).unwrap().is_some());
        assert_eq!(broken, [false, false, true, true, true]);
    }
}
