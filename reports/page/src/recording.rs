//! The data of a page about a run: a timeline with bars (periods) and marks (moments) in lanes (rows), every event as a
//! line of text, the status of each daemon, and the content of the records on disk.
//!
//! A *step* is an action with all events that it causes. Texts, statuses and records refer to steps by their number. So
//! the page can show the state after any step without running anything.
//!
//! A `Run` is a recorded run, and its `Case` is the scenario with the profile and the seed. Of a long run, only some
//! ranges of steps are kept.

use crate::recorder::{Recorder, sector_at};
use crate::survey::{Parts, Surveyed, select_parts};
use reports::account::Clock;
use scenarios::status::listen_further;
use scenarios::{BadTrace, Case, Replay, Run, Verdict};
use serde::Serialize;

/// The data about one run. The page's script reads it as JSON. All times are in microseconds.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Recording {
    /// The name of the scenario.
    pub scenario: String,
    /// The text of the scenario file. The reader can edit it and run it again.
    pub source: String,
    /// The name of the profile.
    pub profile: &'static str,
    /// The seed of the run.
    pub seed: u64,
    /// The digest of the run, in hexadecimal digits.
    pub digest: String,
    /// The verdict about the run.
    pub verdict: VerdictText,
    /// When the recording ends. If the violation lasts, that is after its end.
    pub end: u64,
    /// The number of actions up to the verdict. `steps` also has those after it, but not all actions of a long run.
    pub actions: u64,
    /// The gaps in a long run: the step that represents the omitted actions, the time of the last one, and their
    /// number.
    pub gaps: Vec<(usize, u64, u64)>,
    /// The lines of the summary, each with its moment if it has one.
    pub story: Vec<(Option<u64>, String)>,
    /// The groups of lanes: first the hosts, then the disks.
    pub groups: Vec<String>,
    /// The group and the name of each lane, and the kind of its content.
    pub lanes: Vec<(usize, String, &'static str)>,
    /// The bars: lane, beginning, end, kind, and description.
    pub bars: Vec<(usize, u64, u64, &'static str, String)>,
    /// The marks: lane, moment, kind, and description.
    pub marks: Vec<(usize, u64, &'static str, String)>,
    /// The bands, which cover a whole group: group, beginning, end, kind, and description.
    pub bands: Vec<(usize, u64, u64, &'static str, String)>,
    /// For each host, the pings of its watchdog: when, and at what time the watchdog would fire after that (0: never).
    pub watchdogs: Vec<Vec<(u64, u64)>>,
    /// When more than one host could use a resource or ran the same virtual machine: beginning, end, and description.
    pub conflicts: Vec<(u64, u64, String)>,
    /// The steps: the moment, the host that the step is about (-1: none), and the events as lines, beginning with the
    /// action.
    pub steps: Vec<(u64, i32, Vec<String>)>,
    /// All different lines of statuses. `statuses` refers to them by index.
    pub lines: Vec<String>,
    /// The statuses of each host: from which step on, and its lines. There are no lines if no daemon runs.
    pub statuses: Vec<Vec<(usize, Vec<u32>)>>,
    /// The names of all records on disk that were written.
    pub records: Vec<String>,
    /// The writes: step, record, host (-1: the disk was edited directly), and the content of the record from then on.
    pub writes: Vec<(usize, usize, i32, String)>,
}

/// Takes the place of an all-clear for a trace that is [`Replay::Impossible`].
pub(crate) const NOT_JUDGED: &str = "The violation recorded in the trace was not checked.";

/// The verdict about a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct VerdictText {
    /// `holds`, `violated`, `undecided`, `assertion`, or `checker` if leaselab itself has failed.
    pub word: &'static str,
    /// The name and the title of the violated property.
    pub property: Option<(&'static str, &'static str)>,
    /// The result in one sentence.
    pub what: String,
    /// When the property was violated or the assertion failed.
    pub at: Option<u64>,
}

impl VerdictText {
    /// Puts the verdict of a run into the words that the page's script reads.
    fn new(verdict: &Verdict, clock: Clock) -> VerdictText {
        match verdict {
            Verdict::Holds => {
                VerdictText { word: "holds", property: None, what: "Every invariant held.".to_owned(), at: None }
            }
            Verdict::Violated(violation) => VerdictText {
                word: "violated",
                property: Some((violation.property.id(), violation.property.title())),
                what: clock.reword(&violation.what),
                at: Some(violation.at.0),
            },
            Verdict::Asserted { at, what } => {
                let word = verdict.property().unwrap_or(Verdict::ASSERTION);
                VerdictText { word, property: None, what: what.clone(), at: Some(at.0) }
            }
        }
    }
}

impl Recording {
    /// Replays a run and keeps what a page shows. Reads the run several times, so that it never has to fit into
    /// memory.
    ///
    /// # Errors
    ///
    /// Fails if the lines of the run cannot be read.
    pub fn of(run: &dyn Run, case: &Case<'_>) -> Result<Recording, BadTrace> {
        Ok(Recording::with_clock(run, case)?.0)
    }

    /// Does what [`Recording::of`] does, and also returns the clock in which the texts state their moments.
    pub(crate) fn with_clock(run: &dyn Run, case: &Case<'_>) -> Result<(Recording, Clock), BadTrace> {
        let surveyed = Surveyed::of(run, case)?;
        let (parts, clock) = (select_parts(&[&surveyed]), surveyed.account.clock);
        Ok((Recording::record_parts(run, case, &surveyed, parts, clock)?, clock))
    }

    /// Replays two runs as [`Recording::of`] does, and keeps the same ranges of steps of both. Also returns the time of
    /// the first step that differs, or `None` if the runs are equal.
    ///
    /// # Errors
    ///
    /// Fails if the lines of a run cannot be read.
    pub fn of_both(runs: [(&dyn Run, &Case<'_>); 2]) -> Result<([Recording; 2], Option<u64>), BadTrace> {
        let [(first, first_case), (second, second_case)] = runs;
        let (one, two) = (Surveyed::of(first, first_case)?, Surveyed::of(second, second_case)?);
        // The page is about the first run, and has its clock.
        let (parts, clock) = (select_parts(&[&one, &two]), one.account.clock);
        let first = Recording::record_parts(first, first_case, &one, parts.clone(), clock)?;
        let second = Recording::record_parts(second, second_case, &two, parts, clock)?;
        let same = first.steps.iter().zip(&second.steps).take_while(|(one, two)| one == two).count();
        let divergence = [&first, &second].into_iter().filter_map(|run| run.steps.get(same)).map(|(at, ..)| *at).min();
        Ok(([first, second], divergence))
    }

    /// Replays a run with its aftermath, and keeps the steps within `parts`.
    fn record_parts(
        run: &dyn Run,
        case: &Case<'_>,
        Surveyed { replayed, account, aftermath, .. }: &Surveyed,
        parts: Parts,
        clock: Clock,
    ) -> Result<Recording, BadTrace> {
        let setup = &case.setup;
        let mut recorder =
            Recorder::new(setup, parts, clock, if aftermath.is_empty() { u64::MAX } else { replayed.actions });
        recorder.real = case.external().map(|real| real.hosts).unwrap_or_default();
        let ended = listen_further(run, case, aftermath, &mut recorder)?.ended;
        let end = ended.0.max(recorder.steps.last().map_or(0, |(at, ..)| *at));

        recorder.story.include_steps(account);
        // The summary ends at the violation. The later steps of the account say how that ended.
        let (mut story, mut verdict) =
            (recorder.story.timed_lines(&replayed.verdict), VerdictText::new(&replayed.verdict, clock));
        if replayed.verdict.holds() && run.head().way_of_replay() == Replay::Impossible {
            (verdict.word, verdict.what) = ("undecided", NOT_JUDGED.to_owned());
            story.last_mut().into_iter().for_each(|line| NOT_JUDGED.clone_into(&mut line.text));
        }
        let story = story.into_iter().map(|line| (line.at.map(|(at, _)| at), line.text));
        let later = account.finding.steps.iter().filter(|step| !aftermath.is_empty() && step.at > replayed.ended);
        let later = later.map(|step| (Some(step.at), format!("{}  {}", clock.exact_time(step.at), step.sentences())));
        // In whole milliseconds, as in the text of the line.
        let story = story.chain(later).map(|(at, text)| (at.map(|at| at.0 / 1_000 * 1_000), text)).collect();
        recorder.lanes.finish(setup, end);

        // The recorder has numbered the lines of statuses and the records. List each in the order of its numbers.
        let Recorder { lanes, steps, total, gaps, known, statuses, records, writes, .. } = recorder;
        let mut lines = vec![String::new(); known.len()];
        for (line, number) in known {
            lines[number as usize] = line;
        }
        let mut names = vec![String::new(); records.len()];
        for ((disk, offset), number) in records {
            names[number] = setup.place_text(disk, offset, sector_at(setup, disk, offset));
        }
        let layout = lanes.layout(setup);
        let trace = run.head();
        Ok(Recording {
            scenario: trace.scenario.name.clone(),
            source: trace.scenario.text.clone(),
            profile: trace.profile.id(),
            seed: trace.seed,
            digest: format!("{:016x}", replayed.digest),
            verdict,
            end,
            actions: total.saturating_sub(aftermath.len() as u64),
            gaps,
            story,
            groups: layout.groups,
            lanes: layout.lanes,
            bars: layout.bars,
            marks: layout.marks,
            bands: layout.bands,
            watchdogs: lanes.watchdogs,
            conflicts: lanes.conflicts,
            steps,
            lines,
            statuses,
            records: names,
            writes,
        })
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::depth::depth;
    use crate::survey::STEPS_MAX;
    use model::Instant;
    use scenarios::{Line, ProfileName, Scenario, Trace, record};

    pub(crate) fn small() -> Recording {
        let scenario = Scenario::named("daemon-crash").expect("it is in the catalogue");
        let witness = scenario.expected(ProfileName::Sanlock385).witnesses()[0].seed.expect("it has a seed");
        let (_, trace) = record(&Case::new(&scenario, ProfileName::Sanlock385, witness));
        Recording::of(&trace, &trace.case()).expect("it is in memory")
    }

    #[test]
    fn a_split_brain_is_two_bars_above_each_other() {
        let page = small();
        assert_eq!(page.verdict.word, "violated");
        let at = page.verdict.at.expect("it has a moment");
        let owners = page.bars.iter().filter(|(_, start, end, kind, _)| *kind == "owns" && *start <= at && at <= *end);
        let hosts = owners.map(|(lane, ..)| page.lanes[*lane].0).collect::<std::collections::BTreeSet<_>>();
        assert!(hosts.len() > 1, "{:?}", page.bars);
        assert_eq!(page.conflicts.len(), 1, "{:?}", page.conflicts);
        assert!(page.story.iter().any(|(moment, _)| moment.is_some_and(|moment| moment / 1_000 == at / 1_000)));
    }

    #[test]
    fn everything_refers_to_steps_and_lanes_that_are_there() {
        let page = small();
        assert!(page.steps.is_sorted_by_key(|(at, ..)| *at));
        assert!(
            page.bars.iter().all(|(lane, start, end, ..)| *lane < page.lanes.len() && start <= end && *end <= page.end)
        );
        assert!(page.writes.iter().all(|(step, record, ..)| *step < page.steps.len() && *record < page.records.len()));
        let lines = page.statuses.iter().flatten().flat_map(|(_, lines)| lines);
        assert!(lines.clone().count() > 0 && lines.into_iter().all(|line| (*line as usize) < page.lines.len()));
    }

    /// Records over an hour of a run with many faults: more steps than a page shows.
    fn long() -> Trace {
        let text = "# A storm.\n[cluster]\nhosts = 3\n[faults.cut]\n[faults.power-loss]\n[run]\nduration = ";
        let text = format!("{text}{:?}\n", depth("4500s", "12000s"));
        let scenario = Scenario::parse("storm", "storm.toml", &text).expect("it is well-formed");
        record(&Case::new(&scenario, ProfileName::Hardened, 1)).1
    }

    #[test]
    #[ignore = "slow"]
    fn a_long_run_keeps_what_matters_and_says_what_is_left_out() {
        let trace = long();
        assert!(trace.actions > depth(1, 3) * STEPS_MAX, "{} actions", trace.actions);
        let page = Recording::of(&trace, &trace.case()).expect("it is in memory");
        assert!(page.steps.len() as u64 <= STEPS_MAX && page.actions == trace.actions, "{} steps", page.steps.len());
        let left_out = page.gaps.iter().map(|(_, _, actions)| actions).sum::<u64>();
        assert_eq!(page.steps.len() as u64 - page.gaps.len() as u64 + left_out, trace.actions);
        assert!(page.steps.is_sorted_by_key(|(at, ..)| *at));
        for (step, to, actions) in &page.gaps {
            let (from, _, lines) = &page.steps[*step];
            let range = format!("--from {} --to {}", Instant(*from), Instant(*to));
            assert!(lines[0].starts_with(&format!("{actions} actions")) && lines[1].ends_with(&range), "{lines:?}");
            let pings = page.watchdogs.iter().flatten().filter(|(at, _)| from < at && at < to).count();
            assert!(pings <= page.watchdogs.len(), "{pings} pings in a gap");
        }
        // Each moment in the summary must be among the steps.
        for (at, line) in page.story.iter().filter_map(|(at, line)| Some(((*at)?, line))) {
            assert!(page.steps.iter().any(|(step, ..)| step / 1_000 == at / 1_000), "{line}");
        }
        let text = serde_json::to_string(&page).expect("plain numbers and texts");
        assert!(text.len() < 10_000_000, "{} bytes", text.len());
        // After a gap, all statuses and records must be the same as without a gap.
        let surveyed = Surveyed::of(&trace, &trace.case()).expect("it is in memory");
        let whole = Recording::record_parts(&trace, &trace.case(), &surveyed, Parts::all(), Clock::Run);
        let whole = whole.expect("it is in memory");
        let told = |page: &Recording, step: usize| {
            let status = |host: &Vec<(usize, Vec<u32>)>| {
                let (_, lines) = host.iter().rfind(|(from, _)| *from <= step).expect("there is one");
                lines.iter().map(|line| page.lines[*line as usize].clone()).collect::<Vec<_>>()
            };
            let record = |index: usize| {
                let last = page.writes.iter().rfind(|(from, record, ..)| *from <= step && *record == index);
                last.map(|(_, _, host, text)| (page.records[index].clone(), *host, text.clone()))
            };
            let records = (0..page.records.len()).filter_map(record).collect::<std::collections::BTreeSet<_>>();
            (page.statuses.iter().map(status).collect::<Vec<_>>(), records)
        };
        assert!(!page.gaps.is_empty());
        let mut more = 0;
        for (step, _, actions) in &page.gaps {
            more += *actions as usize - 1;
            assert_eq!(page.steps[step + 1], whole.steps[step + 1 + more]);
            assert!(told(&page, step + 1) == told(&whole, step + 1 + more), "after step {step}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_moment_at_which_two_long_runs_part_is_shown() {
        let trace = long();
        let (mut other, shared) = (trace.clone(), depth(15_000, 40_000));
        let choice = |(index, line): (usize, &Line)| matches!(line, Line::Choice { .. }).then_some(index);
        let parts = trace.lines.iter().enumerate().filter_map(choice).nth(shared).expect("it is long");
        other.lines.truncate(parts);
        let Line::Choice { at, .. } = &trace.lines[parts] else { unreachable!("it is a choice") };
        let both = Recording::of_both([(&trace, &trace.case()), (&other, &other.case())]);
        let ([first, second], parting) = both.expect("they are in memory");
        assert_eq!(parting, Some(at.0));
        assert_eq!((first.actions, second.actions), (trace.actions, shared as u64));
    }
}
