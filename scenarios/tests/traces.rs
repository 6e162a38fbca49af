//! Tests the traces of the catalogue: they are written, read, cut off, changed and replayed.

use crate::depth::sample;
use model::setup::ResourceIx;
use model::{Event, Instant, Sink};
use scenarios::{
    Campaign, Case, Claim, Line, Mark, ProfileName, Rerun, Run as _, Scenario, TextLines, Trace, TraceFile, catalogue,
    lines_between, record, record_with, replay, replay_and_record, replay_run, replay_strictly, run_campaign_while,
    run_while, simulate, world_at,
};

const FILE: &str = "a.trace";

/// Records a run of a scenario from the catalogue.
fn written(name: &str, profile: ProfileName, seed: u64) -> (Trace, String) {
    let scenario = Scenario::named(name).expect("it is in the catalogue");
    let (outcome, trace) = record(&Case::new(&scenario, profile, seed));
    assert_eq!(trace.verdict, Claim::of(&outcome.verdict));
    let text = trace.to_string();
    (trace, text)
}

#[test]
#[ignore = "slow"]
fn every_story_is_replayed_to_the_byte() {
    // The scenarios alternate between the profiles. To run both would only take twice as long.
    for (scenario, profile) in sample(catalogue().iter().zip(ProfileName::ENGINES.into_iter().cycle()), 15) {
        let profile = if profile == ProfileName::Hardened { profile } else { scenario.sanlock_profile() };
        let case = Case::new(scenario, profile, 1);
        let (outcome, trace) = record(&case);
        let text = trace.to_string();
        let read = Trace::parse(FILE, &text).unwrap_or_else(|error| panic!("{}: {error}", scenario.name));
        assert!(read.to_string() == text, "{}: reading and writing changes a trace", scenario.name);
        assert!(read.lines == trace.lines, "{}: what is read is not what was written", scenario.name);
        let replayed = replay_strictly(FILE, &text, &read, &read.case(), &mut ());
        let replayed = replayed.unwrap_or_else(|error| panic!("{} {profile}: {error}", scenario.name));
        assert_eq!(replayed.verdict, outcome.verdict, "{}", scenario.name);
        assert!(replayed.same_run_as(&read), "{}: {replayed}", scenario.name);
    }
}

#[test]
fn writing_a_run_down_changes_nothing_in_it() {
    for name in ["power-loss", "daemon-crash"] {
        let scenario = Scenario::named(name).expect("it is in the catalogue");
        let case = Case::new(&scenario, ProfileName::Sanlock385, 4);
        assert_eq!(record(&case).0, simulate(&scenario, ProfileName::Sanlock385, 4, &mut ()));
    }
}

#[test]
fn the_story_of_a_trace_stays_at_its_head() {
    let (mut trace, _) = written("power-loss", ProfileName::Hardened, 3);
    trace.story = vec!["1. A dies.".to_owned(), String::new(), "2. B waits.".to_owned()];
    let text = trace.to_string();
    assert!(text.starts_with("# 1. A dies.\n#\n# 2. B waits.\nleaselab trace 1\n"), "{text:.100}");
    let read = Trace::parse(FILE, &text).expect("it was written so");
    assert_eq!(read.story, trace.story);
    replay_strictly(FILE, &text, &read, &read.case(), &mut ()).expect("a story changes nothing");
}

/// Returns the error for a text that was made from a valid trace.
fn error(text: &str) -> String {
    Trace::parse(FILE, text).expect_err("it is not a trace any more").to_string()
}

#[test]
#[ignore = "slow"]
fn a_trace_that_was_cut_off_is_noticed_wherever() {
    let (_, text) = written("power-loss", ProfileName::Hardened, 3);
    let lines = text.lines().count();
    let at_lines =
        (0..lines).step_by(lines / 50).map(|count| text.split_inclusive('\n').take(count).map(str::len).sum::<usize>());
    let near_the_end = text.len() - 40..text.len() - 1;
    for cut in at_lines.chain((0..text.len()).step_by(text.len() / 50)).chain(near_the_end) {
        if text.is_char_boundary(cut) {
            let message = error(&text[..cut]);
            let line = text[..cut].matches('\n').count() + 1;
            let expected = message.starts_with(&format!("{FILE}:")) && message.contains("expected");
            assert!(expected && !message.contains('\n'), "cut in line {line}: {message}");
        }
    }
    let whole_lines = text.strip_suffix("end\n").expect("it ends so");
    assert_eq!(
        error(whole_lines),
        format!(r#"{FILE}:{lines}: expected "end" as the last line (the file was cut off), found the end of the file"#)
    );
    // Only the last line feed may be missing.
    assert!(Trace::parse(FILE, text.trim_end()) == Trace::parse(FILE, &text));
}

#[test]
fn mistakes_are_told_in_one_line_with_their_place() {
    let (trace, text) = written("power-loss", ProfileName::Hardened, 3);
    let scenario = trace.scenario.text.lines().count();
    let first = scenario + 10;
    let line = text.lines().nth(first - 1).expect("there is a first choice");
    let check = |text: String, expected: String| assert_eq!(error(&text), format!("{FILE}:{expected}"));
    check(
        text.replacen("trace 1", "trace 2", 1),
        r#"1: expected "leaselab trace 1", found "leaselab trace 2""#.to_owned(),
    );
    check(
        text.replacen("verdict holds", "verdict violated I-WHAT", 1),
        "5: expected \"verdict\" and holds, asserted or violated and a property, found \"verdict violated I-WHAT\""
            .to_owned(),
    );
    check(
        text.replacen("seed 3", "seed three", 1),
        "4: expected \"seed\" and a number, found \"seed three\"".to_owned(),
    );
    check(
        text.replacen("\nend\n", "\n0.000000 A power-on\nend\n", 1),
        format!("{}: expected a moment that is not before {}, found \"0.000000 A power-on\"", text.lines().count(), {
            let last = trace.binding().last().expect("it is not empty");
            let (Line::Choice { at, .. } | Line::Mark { at, .. }) = last else { unreachable!("it binds") };
            *at
        }),
    );
    check(
        text.replacen("\nend\n", "\nend\nmore\n", 1),
        format!("{}: expected nothing after \"end\", found \"more\"", text.lines().count() + 1),
    );
    let unknown = error(&text.replacen(line, "0.000000 A fly", 1));
    assert!(unknown.starts_with(&format!("{FILE}:{first}: expected ")), "{unknown}");
    assert!(unknown.contains("\"fly\""), "{unknown}");
    // An error about a mistake in the scenario contains the line of the trace.
    let typo = error(&text.replacen("| [run]", "| [ruin]", 1));
    let place = text.lines().position(|line| line == "| [run]").expect("it has the table") + 1;
    assert!(typo.starts_with(&format!("{FILE}:{place}: ")), "{typo}");
}

#[test]
fn nonsense_is_left_out_and_counted() {
    let (trace, text) = written("power-loss", ProfileName::Hardened, 3);
    let bent = text.replacen("\n\n", "\n\n0.000000 A kill-wdmd\n0.000000 d0 io 77 land\n", 1);
    let bent_trace = Trace::parse(FILE, &bent).expect("both are actions");
    let replayed = replay(&bent_trace, &bent_trace.case(), &mut ());
    assert_eq!((replayed.skipped, replayed.by_itself), (2, 0), "{replayed}");
    assert!(replayed.first_skipped.as_ref().is_some_and(|first| first.starts_with("0.000000 A kill-wdmd: ")));
    assert!(replayed.agrees_with(&trace));
    assert_eq!(replayed.digest, trace.digest);

    let difference =
        replay_strictly(FILE, &bent, &bent_trace, &bent_trace.case(), &mut ()).expect_err("two lines more");
    let line = trace.scenario.text.lines().count() + 10;
    assert_eq!(
        difference.to_string(),
        format!("{FILE}:{line}: expected \"0.000000 A kill-wdmd\", found {:?}", text.lines().nth(line - 1).unwrap())
    );
}

#[test]
fn what_is_missing_and_overdue_is_done_by_itself() {
    let (mut trace, _) = written("power-loss", ProfileName::Hardened, 3);
    let wake = |line: &Line| matches!(line, Line::Choice { action: model::Action::Wake { .. }, .. });
    let first = trace.lines.iter().position(wake).expect("a task was woken");
    trace.lines.remove(first);
    let (replayed, written) = replay_and_record(&trace, &trace.case(), &mut ());
    assert!(replayed.by_itself > 0, "{replayed}");
    // The trace that was written during the replay can be replayed strictly.
    let text = written.to_string();
    let read = Trace::parse(FILE, &text).expect("it was written so");
    replay_strictly(FILE, &text, &read, &read.case(), &mut ()).expect("it went so");
}

#[test]
fn an_edited_digest_is_found_in_the_head() {
    let (trace, text) = written("power-loss", ProfileName::Hardened, 3);
    let digest = format!("digest {:016x}", trace.digest);
    let bent = text.replacen(&digest, "digest 0000000000000000", 1);
    let bent_trace = Trace::parse(FILE, &bent).expect("it is a digest");
    let difference = replay_strictly(FILE, &bent, &bent_trace, &bent_trace.case(), &mut ()).expect_err("it is another");
    assert_eq!(difference.to_string(), format!("{FILE}:6: expected \"digest 0000000000000000\", found {digest:?}"));
    assert!(replay(&bent_trace, &bent_trace.case(), &mut ()).agrees_with(&bent_trace));
}

#[test]
fn a_recovery_that_comes_too_late_is_a_verdict_of_the_trace() {
    let (mut trace, _) = written("power-loss", ProfileName::Hardened, 3);
    let heal = |line: &Line| matches!(line, Line::Mark { mark: Mark::Heal, .. });
    let heal = trace.lines.iter().position(heal).expect("the run was healed");
    let Line::Mark { at, .. } = trace.lines[heal] else { unreachable!("it is a mark") };
    trace.lines.truncate(heal + 1);
    trace.lines.push(Line::Mark { at, mark: Mark::Late(ResourceIx(0)) });
    let (replayed, written) = replay_and_record(&trace, &trace.case(), &mut ());
    assert_eq!(
        replayed.verdict.to_string(),
        format!("violated I-PROG at {at}: nobody was granted R1 within 0 s of the healing")
    );
    let text = written.to_string();
    assert!(text.contains(&format!("\n{at} late LS:R1\n")), "the mark is written");
    let read = Trace::parse(FILE, &text).expect("it was written so");
    replay_strictly(FILE, &text, &read, &read.case(), &mut ()).expect("it went so");
}

/// Collects all events.
#[derive(Default, PartialEq, Debug)]
struct EventLog(Vec<(Instant, Event)>);

impl Sink for EventLog {
    fn event(&mut self, at: Instant, event: &Event) {
        self.0.push((at, event.clone()));
    }
}

#[test]
fn a_replay_tells_what_the_run_told() {
    let scenario = Scenario::named("daemon-crash").expect("it is in the catalogue");
    let (mut run, mut again) = (EventLog::default(), EventLog::default());
    let (_, trace) = record_with(&Case::new(&scenario, ProfileName::Sanlock385, 2), &mut run);
    replay(&trace, &trace.case(), &mut again);
    assert!(run == again);
}

#[test]
fn the_world_at_a_moment_is_told() {
    let (trace, _) = written("power-loss", ProfileName::Hardened, 3);
    let before = world_at(&trace, &trace.case(), Instant::START);
    assert!(before.starts_with("At 0.000000, after "), "{before}");
    assert!(before.contains("never owned"), "{before}");
    let later = world_at(&trace, &trace.case(), Instant::from_secs(100));
    assert!(later.contains("is up, its clock shows "), "{later}");
    assert!(later.contains(" host id 1: stamp "), "{later}");
}

#[test]
fn a_run_made_again_is_written_as_the_one_in_memory() {
    for (name, profile, seed) in [
        ("power-loss", ProfileName::Hardened, 3),
        ("daemon-crash", ProfileName::Sanlock385, 0),
        ("swarm", ProfileName::Sanlock385, 5),
        ("vm-false-confirmation", ProfileName::WithoutLeases, 1),
    ] {
        let scenario = Scenario::named(name).expect("it is in the catalogue");
        let case = Case::new(&scenario, profile, seed);
        let (outcome, trace) = record(&case);
        let run = Rerun::new(Trace::head(&case, &outcome.verdict, outcome.digest, outcome.actions));
        let mut text = Vec::new();
        run.write(&mut text).expect("memory takes everything");
        assert!(text == trace.to_string().as_bytes(), "{name}");
        let mut lines = trace.binding();
        run.lines(&mut |line| lines.next() == Some(line)).expect("it is made again");
        assert_eq!(lines.next(), None, "{name}: it ends as the one in memory");
    }
}

#[test]
fn a_trace_in_a_file_is_walked_as_the_one_in_memory() {
    let (trace, text) = written("daemon-crash", ProfileName::Sanlock385, 2);
    let lines = || -> Result<TextLines<'_>, String> { Ok(Box::new(text.lines().map(|line| Ok(line.into())))) };
    let file = TraceFile::new(FILE, lines).expect("it was written so");
    assert!(file.head().lines.is_empty() && file.head().digest == trace.digest);
    let replayed = replay_run(&file, &file.head().case(), &mut ()).expect("it can be read");
    assert!(replayed.same_run_as(&trace), "{replayed}");
    let mut again = Vec::new();
    file.write(&mut again).expect("memory takes everything");
    assert!(again == text.as_bytes());

    // The lines in between are the same as in the file.
    let [from, to] = [30, 60].map(Instant::from_secs);
    let mut shown = Vec::new();
    let case = trace.case();
    lines_between(&file, &case, (from, to), &mut |line| {
        shown.push(line.to_owned());
        true
    })
    .expect("it can be read");
    let moment = |line: &str| line.split_once(' ').and_then(|(at, _)| at.parse::<f64>().ok());
    let body = text.lines().skip_while(|line| !line.is_empty()).skip(1);
    let body = body.skip_while(|line| moment(line).is_none_or(|at| at < 30.0));
    let body = body.take_while(|line| moment(line).is_none_or(|at| at <= 60.0)).collect::<Vec<_>>();
    assert!(body.len() > 100 && shown == body, "{} and {} lines", shown.len(), body.len());
}

#[test]
fn a_stopped_run_says_how_far_it_came() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let case = Case::new(&scenario, ProfileName::Hardened, 3);
    let whole = run_while(&case, &mut (), &mut |_| true);
    assert!(!whole.stopped && whole == simulate(&scenario, ProfileName::Hardened, 3, &mut ()));
    let part = run_while(&case, &mut (), &mut |at| at < Instant::from_secs(60));
    assert!(part.stopped && part.verdict.holds() && (60_000_000..whole.micros).contains(&part.micros), "{part:?}");

    let campaign = Campaign {
        scenario: &scenario,
        profile: ProfileName::Hardened,
        seeds: 0..4,
        jobs: 2,
        stop_at_violation: true,
        prepare: None,
    };
    let summary =
        run_campaign_while(&campaign, &|| true, &|seed, _| seed != 2, &mut |outcome| assert_ne!(outcome.seed, 2));
    assert_eq!((summary.seeds, summary.stopped, summary.complete), (3, Some((2, Instant::START)), false));
}
