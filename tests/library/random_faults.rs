//! From a failing seed with random faults to its cause, its story and a short run. The files are model-made.

use crate::support::{depth, is_wide, width};
use model::history::{Property, Symptom};
use reports::account::{Account, Oddity};
use scenarios::cause::{Changed, Effort, Flaw, FlawSearch};
use scenarios::{Case, ProfileName, RunRequest, Scenario, Trace, Verdict, map_in_parallel, record, replay, shrink};

const THREE_FAULTS: &str = include_str!("../../examples/three-faults.toml");
/// Its first seeds with two owners.
const SPLIT_BRAINS: [u64; 20] =
    [8, 19, 26, 27, 28, 85, 88, 117, 137, 141, 186, 206, 230, 248, 249, 274, 280, 288, 352, 372];

/// Each file follows a comment with the fix that it needs, and the rule that it breaks without it.
const FILES: &str = include_str!("../data/random-causes.txt");
/// These fixes change many runs of those files, but their absence alone breaks no rule that is tested there.
const BYSTANDERS: &str = "release_retry first_look late_answer join_confirmation drift_allowance held_by_another \
                          failing_acquire grant renewal_age shared_liveness";

fn parse(text: &str) -> Scenario {
    Scenario::parse("own", "own.toml", text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn case(scenario: &Scenario, profile: ProfileName, property: Property, seed: u64) -> Case<'_> {
    Case { wanted: Some(property), ..Case::new(scenario, profile, seed) }
}

fn fails(case: &Case<'_>) -> bool {
    !RunRequest::of(case).verdict().expect("nothing stops it").holds()
}

fn blamed(trace: &Trace) -> Vec<Flaw> {
    let Verdict::Violated(violation) = replay(trace, &trace.case(), &mut ()).verdict else { panic!("it holds") };
    FlawSearch::new(trace, &violation, Effort::usual(&|| true)).blame().flaws
}

/// Returns how many failures of a file get the right flaw, and those that get another.
fn judge_file(file: &'static str) -> (usize, Vec<String>) {
    let (comment, text) = file.split_once('\n').unwrap();
    let (needed, property) = comment.split_once(' ').unwrap();
    let without = |more: &[&str]| {
        let names = BYSTANDERS.split(' ').chain(more.iter().copied()).collect::<Vec<_>>();
        parse(&format!("run = {{ duration = '300s', heal = false }}\nbehaviours.without = {names:?}\n{text}"))
    };
    let (control, broken, property) = (without(&[]), without(&[needed]), Property::from_id(property).unwrap());
    let of_seed = |scenario, seed| case(scenario, ProfileName::Hardened, property, seed);
    // The search was tuned with the first ten failures of each file, so the published figure is about the next ten.
    let seeds = (0..9_000)
        .filter(|seed| fails(&of_seed(&broken, *seed)))
        .skip(depth(0, 10))
        .take(depth(1, 10))
        .collect::<Vec<_>>();
    let last = seeds[depth(0, 9)];
    assert!(last >= depth(0, 200), "{needed}: a tenth of the seeds fail");
    assert!(!(0..depth(10, 200)).chain(seeds.clone()).any(|seed| fails(&of_seed(&control, seed))), "{needed}");
    let (mut right, mut wrong) = (0, Vec::new());
    for seed in seeds {
        match &blamed(&record(&of_seed(&broken, seed)).1)[..] {
            [] => {}
            [flaw] if *flaw == Flaw::Behaviour(needed) => right += 1,
            // A host takes a living sharer for dead, by an old table, and only then erases its block.
            [Flaw::Behaviour("shared_liveness"), Flaw::Behaviour("dead_shared")] if needed == "dead_shared" => {}
            others => wrong.push(format!("{comment}, seed {seed}: {others:?}")),
        }
    }
    println!("{comment}: {right} right causes up to seed {last}");
    (right, wrong)
}

#[test]
#[ignore = "slow"]
fn a_rare_failure_is_blamed_on_the_flaw_that_it_needs_or_on_none() {
    let files = FILES.split("# ").skip(1).step_by(width(8, 1)).collect::<Vec<_>>();
    let (right, wrong): (Vec<_>, Vec<_>) =
        map_in_parallel(files.into_iter(), 2, &|| true, judge_file).into_iter().unzip();
    assert_eq!(wrong.concat(), [""; 0]);
    assert!(right.iter().sum::<usize>() >= width(1, depth(7, 70)), "{right:?}");
}

/// Each of these seeds passes with `release_retry`, and with four to six other fixes.
#[test]
#[ignore = "slow"]
fn a_fix_that_only_reshuffles_the_run_is_not_blamed() {
    let scenario = parse(THREE_FAULTS);
    for (seed, flaw) in
        [(8, "regressed_leader"), (27, "own_vote"), (117, "retract"), (141, "own_vote")].into_iter().take(width(2, 4))
    {
        let (_, trace) = record(&case(&scenario, ProfileName::Sanlock385, Property::Exclusion, seed));
        assert!(!fails(&Changed::by_fixing(&[Flaw::Behaviour("release_retry")], &trace).case(&trace)));
        assert_eq!(blamed(&trace), [Flaw::Behaviour(flaw)], "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn the_steps_name_the_torn_write_and_no_bystander() {
    let scenario = parse(THREE_FAULTS);
    for seed in SPLIT_BRAINS {
        let (_, trace) = record(&case(&scenario, ProfileName::Sanlock385, Property::Exclusion, seed));
        let account = Account::of_run(&trace, &|| true).unwrap();
        let (text, mut before) = (account.text(), account.finding.steps.iter().take_while(|step| !step.is_violation()));
        assert!(text.contains("was torn") && !before.any(|step| step.is_fault()), "seed {seed}: {text}");
        assert!(account.odd_ios.iter().any(|io| io.oddity() == Oddity::Torn));
        if seed == 85 {
            assert!(text.contains("Host A's commit write (version 11) was torn"), "{text}");
        }
        if seed == 8 {
            assert!(text.contains("3:26  Host B's release write (version 11) was torn"), "{text}");
            assert_eq!(text.matches("was torn").count(), 1, "{text}");
        }
    }
}

#[test]
fn a_blocked_lease_is_traced_to_its_torn_write() {
    let (_, trace) = record(&Case::new(&parse(THREE_FAULTS), ProfileName::Sanlock385, 95));
    let text = Account::of_run(&trace, &|| true).unwrap().text();
    assert!(text.contains("stayed blocked") && text.contains("was torn") && !text.contains("lost power"), "{text}");
}

/// Returns the symptom of a trace, and all rules that it breaks.
fn bug_of(trace: &Trace) -> (Symptom, Vec<Property>) {
    let verdict = |wanted| replay(trace, &Case { wanted: Some(wanted), ..trace.case() }, &mut ()).verdict;
    let Verdict::Violated(violation) = verdict(trace.wanted.unwrap()) else { panic!("it holds") };
    (violation.symptom, Property::ALL.iter().copied().filter(|rule| !verdict(*rule).holds()).collect())
}

/// Shrinks a run, sees that it keeps its bug, and returns the number of its actions.
fn shrunk(case: &Case<'_>) -> u64 {
    let (_, long) = record(case);
    let short = shrink(&long, &mut || true).unwrap().trace;
    let ((symptom, rules), (new_symptom, new_rules)) = (bug_of(&long), bug_of(&short));
    assert!(symptom == new_symptom && new_rules.iter().all(|rule| rules.contains(rule)), "{rules:?}, {new_rules:?}");
    for flaw in blamed(&long) {
        assert!(replay(&short, &Changed::by_fixing(&[flaw], &short).case(&short), &mut ()).verdict.holds());
    }
    assert_eq!(short.to_string().contains("land torn"), long.to_string().contains("land torn"));
    println!("seed {}: {} actions become {}", case.seed, long.actions, short.actions);
    short.actions
}

#[test]
#[ignore = "slow"]
fn a_long_race_shrinks_with_its_bug() {
    let scenario = parse(THREE_FAULTS);
    let shrunk = |seed| shrunk(&case(&scenario, ProfileName::Sanlock385, Property::Exclusion, seed));
    let lengths = map_in_parallel(width(&[28][..], &SPLIT_BRAINS[..depth(1, 20)]).iter().copied(), 2, &|| true, shrunk);
    assert!(lengths.iter().filter(|actions| **actions <= 200).count() >= depth(1, 18), "{lengths:?}");
}

/// Removing steps from this run can give one ballot two winners.
#[test]
fn a_shrunk_run_breaks_no_further_rule() {
    if !is_wide() {
        return;
    }
    let scenario = Scenario::named("slow-writes-in-the-ballot").unwrap();
    assert!(shrunk(&case(&scenario, ProfileName::Sanlock385, Property::Exclusion, 177)) <= 200);
}

/// Removing steps from this run can leave a violation that needs `retract` instead of `regressed_leader`.
#[test]
fn a_shrunk_run_needs_the_same_flaws() {
    if !is_wide() {
        return;
    }
    let faults = "disk.sector = 4096\nfaults = { latency = '1ms..200ms', torn.one_in = 4 }";
    let scenario = parse(&format!("run = {{ duration = '70s', heal = false }}\n{faults}"));
    assert!(shrunk(&case(&scenario, ProfileName::Sanlock385, Property::Exclusion, 604)) <= 200);
}
