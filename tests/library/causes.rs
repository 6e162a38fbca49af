//! A page names the cause that was put into a run, or none.

use crate::support::depth;
use page::{Explorer, RunPage};
use remedies::{Culprit, Key, Remedies};
use reports::account::Account;
use scenarios::{Behaviours, Case, ProfileName, Scenario, Trace, Verdict, record};

const FILER: &str = include_str!("../data/new-user/filer.toml");
/// Each row has a behaviour, a scenario of the catalogue, a profile, and the seed from which on a violation is
/// looked for. `hardened` gets only that weak point. A release has all of its own, and the scenario is about that one.
const WEAK_POINTS: &str = include_str!("../data/planted-causes.tsv");

const VM: &str = "[[resource]]\nname = 'db'\n[[vm]]\nname = 'db'\non = 'A'\nlease = 'db'\n";
const VOLUME: &str = "[[volume_group]]\nname = 'vg'\n[[volume]]\nname = 'db'\non = 'A'\nstandby = ['B']\n";

/// Returns files that hold without their last part, which is the setting to blame.
fn settings() -> Vec<(Key, String, &'static str)> {
    let event = |what: &str| format!("[[event]]\nat = '100s..130s'\nhost = 'A'\n{what}\n");
    let cut = |user: &str, seconds: u32, limit: &str| {
        format!("{user}{}[expect]\n{limit}\n", event(&format!("do = 'cut'\nlasts = '{seconds}s'")))
    };
    let dies = |user: &str| format!("{user}{}[expect]\nmax_downtime = '260s'\n", event("do = 'power-loss'"));
    let deaf = cut(
        "[[resource]]\nname = 'R'\n[workload]\nprocesses = 1\nhold = '900s'\nterm_exit = '900s'\n",
        200,
        "never = ['reset']",
    );
    let unfenced = cut(VOLUME, 200, "beyond = true");
    vec![
        (Key::IoTimeout, cut(VM, 45, "never = ['kill']"), "[cluster]\nio_timeout = 4"),
        (Key::FailsAfter, cut(VM, 200, "never = ['reset']"), "[cluster]\nno_path_retry = 'queue'"),
        (Key::UseWatchdog, unfenced.clone(), "[cluster]\nuse_watchdog = false"),
        (Key::Device, unfenced, "[cluster]\ndevice = 'broken'"),
        (Key::IoTimeout, cut(VOLUME, 45, "never = ['kill', 'reset']"), "[cluster]\nio_timeout = 3"),
        (Key::IoTimeout, dies(VOLUME), "[cluster]\nio_timeout = 30"),
        (Key::Watchdog, dies(VOLUME), "[cluster]\nwatchdog = 240"),
        (Key::Watchdog, deaf.clone(), "[cluster]\nwatchdog = 20"),
        (Key::KillGrace, deaf, "[cluster]\nkill_grace = 100"),
        (Key::FailsAfter, cut(VM, 250, "never = ['reset']"), "[cluster]\nno_path_retry = 45"),
        // Setting `no_path_retry` also adds a time to reconnect, which would be a second cause.
        (
            Key::FailsAfter,
            cut(VM, 40, "max_downtime = '42s'"),
            "[cluster]\nno_path_retry = 'fail'\n[[storage]]\nreconnect = '0s'",
        ),
        (
            Key::FailsAfter,
            cut(VM, 50, "max_downtime = '52s'"),
            "[[storage]]\nname = 's'\nkind = 'nfs'\nfails_after = '20s'",
        ),
    ]
}

fn parse(text: &str) -> Scenario {
    Scenario::parse("own", "own.toml", text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn short(text: &str) -> Scenario {
    parse(&format!("[run]\nduration = '400s'\nheal = false\n{text}"))
}

fn run_of(scenario: &Scenario, profile: ProfileName, seed: u64) -> Option<Trace> {
    let (outcome, run) = record(&Case::new(scenario, profile, seed));
    matches!(outcome.verdict, Verdict::Violated(_)).then_some(run)
}

/// Returns what the page about a run blames, and its text.
fn page_of(run: &Trace) -> (Option<Culprit>, String) {
    let account = &Account::of_run(run, &|| true).expect("it has its lines");
    // A page has the same cause, and only counts more seeds.
    let remedies = &Remedies::of_few_runs(run, account, &|| true);
    let explorer = Explorer { recordings: &[], divergence: None, engine: None };
    let page = RunPage { head: run, account, remedies, evidence: &[], again: "", explorer }.text();
    let admits_no_cause = ["could not trace this", "The software is at fault", "went down with the lease"]
        .iter()
        .any(|words| page.contains(words));
    assert_eq!(admits_no_cause, remedies.cause.is_none());
    (remedies.cause.as_ref().map(|cause| cause.culprit), page)
}

/// Returns runs whose cause is a weak point.
fn with_weak_points() -> impl Iterator<Item = (Culprit, Trace)> {
    WEAK_POINTS.lines().map(|line| {
        let [behaviour, name, profile, seed] = line.split('\t').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let without = Behaviours { without: vec![behaviour.to_owned()], ..Behaviours::default() };
        let plain = Scenario::named(name).expect("it is in the catalogue");
        let scenario = plain.with_behaviours(&without).expect(line);
        let first = seed.parse::<u64>().expect(line);
        let profile = profile.parse().expect(line);
        let is_planted = |run: &Trace| run_of(&plain, ProfileName::Hardened, run.seed).is_none();
        let run = (first..first + 1_000).filter_map(|seed| run_of(&scenario, profile, seed)).find(is_planted);
        (Culprit::WeakPoint(behaviour), run.expect(line))
    })
}

/// Returns two runs for each setting: with `hardened`, and with sanlock 3.8.5, whose weak points are not to blame.
fn with_settings() -> impl Iterator<Item = (Culprit, Trace)> {
    let profiles = [ProfileName::Sanlock385, ProfileName::Hardened];
    settings().into_iter().flat_map(move |it| profiles.map(|profile| (it.clone(), profile))).map(|(it, profile)| {
        let (key, rest, setting) = it;
        let (good, bad) = (short(&rest), short(&format!("{rest}{setting}")));
        let is_planted = |run: &Trace| run_of(&good, profile, run.seed).is_none();
        let run = (0..20).filter_map(|seed| run_of(&bad, profile, seed)).find(is_planted);
        (Culprit::Setting(key), run.unwrap_or_else(|| panic!("{profile}: no violation needs {setting}")))
    })
}

/// The violation is rare, and `hardened` cannot imitate how 5.1.1 counts for an owner that it has not scanned.
#[test]
#[ignore = "slow"]
fn a_newcomer_among_other_faults_is_named_as_the_cause() {
    let scenario = Scenario::named("wdmd-killed").expect("it is in the catalogue");
    let run = run_of(&scenario, ProfileName::Sanlock51, 26).expect("two hosts own the lease");
    assert_eq!(page_of(&run).0, Some(Culprit::WeakPoint("owner_io_timeout")));
    let waiting = scenario.text.replace("[workload]\n", "[workload]\nwaits_until_listed = true\n");
    assert!(run_of(&Scenario::parse("waiting", "waiting", &waiting).expect("it is valid"), run.profile, 26).is_none());
}

#[test]
#[ignore = "slow"]
fn planted_causes_are_named_and_no_others() {
    let planted = with_weak_points().take(depth(3, 76)).chain(with_settings().take(depth(3, 24)));
    let (mut all, mut right, mut wrong) = (0, 0, Vec::new());
    for (culprit, run) in planted {
        let (named, _) = page_of(&run);
        let line = format!("{} ({}), seed {}: {culprit:?}, named {named:?}", run.scenario.name, run.profile, run.seed);
        all += 1;
        match named {
            Some(named) if named == culprit => right += 1,
            Some(_) => wrong.push(line),
            None => println!("{line}"),
        }
    }
    println!("{all} violations, {right} right causes, {} wrong ones", wrong.len());
    assert_eq!((all, wrong), (depth(6, 100), Vec::new()));
    assert!(right >= depth(6, 80), "{right}");
}

#[test]
#[ignore = "slow"]
fn a_rare_kill_is_blamed_on_the_nfs_timeout() {
    let run = run_of(&parse(FILER), ProfileName::Sanlock385, 86).expect("db is killed");
    let (named, page) = page_of(&run);
    assert_eq!(named, Some(Culprit::Setting(Key::FailsAfter)));
    assert!(page.contains("The NFS timeout") && page.contains("140 s") && !page.contains("libvirt releases"));
}

#[test]
fn a_missing_lease_is_a_cause() {
    let text = include_str!("../data/vm-without-a-lease.toml");
    for profile in [ProfileName::Sanlock385, ProfileName::Hardened].into_iter().take(depth(1, 2)) {
        let run = run_of(&parse(text), profile, 0).expect("two copies run");
        assert_eq!(page_of(&run).0, Some(Culprit::Setting(Key::Lease)));
    }
}

#[test]
fn a_fault_that_no_change_survives_has_no_cause() {
    let text = format!("{VM}[[event]]\nat = '100s'\nhost = 'A'\ndo = 'power-loss'\n[expect]\nnever = ['downtime']\n");
    for seed in 0..depth(1, 5) {
        let run = run_of(&short(&text), ProfileName::Sanlock385, seed).expect("db is down");
        let (named, page) = page_of(&run);
        assert!(named.is_none() && !page.contains("What would have prevented it"), "{named:?}");
    }
}

/// `rejoin` and `caw_join` each let the new daemon join at once, so no single fix helps.
#[test]
fn a_bystander_is_not_blamed_if_two_weak_points_each_suffice() {
    let scenario = Scenario::named("caw-daemon-crash").expect("it is in the catalogue");
    let run = run_of(&scenario, ProfileName::Sanlock51, 1).expect("it has two owners");
    let (named, page) = page_of(&run);
    assert_eq!(named, None);
    for part in ["2 bugs each caused", "frees its old leases at once", "takes a host id", "end every program there"] {
        assert!(page.contains(part), "{part}");
    }
}
