//! Generated scenarios: what they are drawn from, that they find mistakes, and that a find is shrunk.

use crate::depth::is_deep;
use scenarios::language::{FAULT, Kind, verbs};
use scenarios::{
    Case, Fault, ProfileName, Scenario, generated, generated_like, generated_named, generated_template,
    generated_template_5, keys, seed_of_generated, shrink_scenario, simulate,
};
use std::collections::BTreeSet;
use toml::{Table, Value};

/// What is never drawn, with the reason. An entry also stands for all that is within it. Faults and verbs beyond the
/// fault model need no entry.
const NEVER_DRAWN: [(&str, &str); 11] = [
    ("check host.renewal_interval host.failure_age", "they belong to model checking"),
    ("incident host.label event.procedure run.bound", "they change no run, or only when it is judged"),
    (
        "expect.hardened expect.sanlock_3_8_5 expect.sanlock_5_1 expect.without_leases expect.bugs expect.pinned",
        "`hardened` must hold in each seed",
    ),
    ("expect.never expect.max_downtime", "faults do harm under each engine"),
    ("behaviours run.profile host.profile faults.NAME.only", "the command line chooses the engine"),
    ("host.no_path_retry storage.no_path_retry", "the reader turns them into `kind` or `fails_after`"),
    ("host.device host.use_watchdog", "assumption A2"),
    ("limits.damage event.snapshot event.join-as.offset", "assumptions A5 and A8"),
    ("event.leave-child", "it breaks I-EX under each engine: see `child-works-on-unannounced`"),
    ("event.drop-group", "it breaks I-LV under each engine: see `lvm-storage-lost-dropped`"),
    ("faults.repeat-report event.repeat-report", "it breaks I-BELIEF under each engine: `vm-believed-on-two-hosts`"),
];

/// Returns the name of a key in this test: `host.id`, `event.cut.state`, or `event.cut` for the verb itself.
fn path(table: &str, verb: Option<&str>, key: &str) -> String {
    // A host gets a key of `[cluster]` as it gets its own.
    let table = if table == "cluster" { "host" } else { table };
    let parts = [table, verb.unwrap_or(""), if verb.is_some() && key == "do" { "" } else { key }];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(".")
}

/// Adds the paths of all keys within a table, and of their texts: `event.cut.state.gone`.
fn collect(name: &str, table: &Table, drawn: &mut BTreeSet<String>) {
    let verb = table.get("do").and_then(Value::as_str);
    for (key, value) in table {
        for path in [path(name, None, key), path(name, verb, key)] {
            drawn.extend(value.as_str().map(|word| format!("{path}.{word}")));
            drawn.insert(path);
        }
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let inner = if name == "faults" { FAULT } else { key };
        items.iter().filter_map(Value::as_table).for_each(|table| collect(inner, table, drawn));
    }
}

/// Returns the paths of all keys and words within the fault model.
fn language() -> BTreeSet<String> {
    let is_beyond = |word: &str| {
        Fault::named(word).is_some_and(Fault::beyond) || verbs().iter().any(|it| it.name == word && it.is_beyond())
    };
    let mut paths = BTreeSet::new();
    for key in keys() {
        let path = path(key.table, key.verb, key.key);
        let words = if let Kind::Word(words) = key.row.kind { words } else { &[] };
        let all = words.iter().map(|(word, _)| format!("{path}.{word}")).chain([path.clone()]);
        paths.extend(all.filter(|path| !path.split('.').any(is_beyond)));
    }
    paths
}

/// Seeds that draw rare parts of the language. They only save time: the test goes on with others if a part is missing.
const RARE_SEEDS: &[u64] = &[205, 208, 305, 331, 337, 377, 418, 450, 479, 485, 732, 907];

#[test]
fn all_of_the_language_is_drawn() {
    let never_drawn = || NEVER_DRAWN.iter().flat_map(|(paths, _)| paths.split(' '));
    let is_within = |path: &str, excused: &str| format!("{path}.").starts_with(&format!("{excused}."));
    let mut missing = language();
    let wanted = Vec::from_iter(missing.iter().filter(|path| !never_drawn().any(|excused| is_within(path, excused))));

    let mut drawn = BTreeSet::new();
    let template = generated_template_5();
    for seed in RARE_SEEDS.iter().copied().chain(0..5_000) {
        collect("", &generated(seed).text.parse().unwrap(), &mut drawn);
        if seed < 500 {
            collect("", &generated_like(&template, seed).text.parse().unwrap(), &mut drawn);
        }
        if !is_deep() && wanted.iter().all(|path| drawn.contains(*path)) {
            break;
        }
    }

    missing.retain(|path| !drawn.contains(path));
    for excused in never_drawn() {
        let before = missing.len();
        missing.retain(|path| !is_within(path, excused));
        assert!(missing.len() < before, "{excused} is drawn, or is not in the language");
    }
    assert!(missing.is_empty(), "draw these in scenarios/src/generate/, or list them with a reason: {missing:#?}");
}

#[test]
fn a_name_leads_back_to_its_seed() {
    for seed in [0, 17, u64::MAX] {
        let scenario = generated(seed);
        assert_eq!(seed_of_generated(&scenario.name), Some(seed));
        assert_eq!(generated_like(&generated_template(), seed), scenario);
        let of_sanlock_5 = generated_like(&generated_template_5(), seed);
        assert!(of_sanlock_5.needs_sanlock_5() && !scenario.needs_sanlock_5());
        assert_eq!(generated_named(&of_sanlock_5.name), Some(of_sanlock_5));
        assert_eq!(Scenario::parse(&scenario.name, &scenario.file, &scenario.text), Ok(scenario));
    }
    for other in ["generated", "generated-", "generated-017", "generated-+17", "generated-17-small", "swarm-17"] {
        assert_eq!(seed_of_generated(other), None, "{other}");
    }
}

#[test]
fn a_find_is_shrunk_to_a_file_that_expects_it() {
    let profile = ProfileName::Sanlock385;
    let violates = |seed: &u64| !simulate(&generated(*seed), profile, *seed, &mut ()).verdict.holds();
    let seed = (0..200).find(violates).expect("3.8.5 has weak points");
    let large = generated(seed);
    let small = shrink_scenario(&Case::new(&large, profile, seed), &|| true).expect("it has a violation");
    assert!(2 * small.scenario.text.lines().count() < large.text.lines().count(), "{}", small.scenario.text);

    let kept = Scenario::parse("kept", "kept.toml", &small.scenario.text).unwrap();
    let [witness] = kept.expected(profile).witnesses() else { panic!("{}", kept.text) };
    let property = simulate(&large, profile, seed, &mut ()).verdict.property();
    assert_eq!((Some(witness.property.id()), witness.seed), (property, Some(small.outcome.seed)));
    assert_eq!(simulate(&kept, profile, small.outcome.seed, &mut ()).verdict, small.outcome.verdict);
    assert!(simulate(&kept, ProfileName::Hardened, small.outcome.seed, &mut ()).verdict.holds());

    assert!(shrink_scenario(&Case::new(&large, ProfileName::Hardened, seed), &|| true).is_none());
}

#[test]
fn a_file_in_any_layout_is_shrunk() {
    let text = "cluster = { hosts = 2 }\nfaults.kill-daemon.every = '30s'\nfaults.slow-io = {}\n\
                event = [{ at = '1s', host = 'B', do = 'step-wall-clock' }]\n\
                [workload] # long holds\nhold = '300s'\norphan_exit = '300s'\n[expect]\npinned = [1,\n2]";
    let large = Scenario::parse("mine", "mine.toml", text).unwrap();
    let case = |seed| Case::new(&large, ProfileName::Sanlock385, seed);
    let small = (0..20).find_map(|seed| shrink_scenario(&case(seed), &|| true)).expect("3.8.5 has weak points");
    assert!(small.scenario.script.is_empty(), "{}", small.scenario.text);
    assert!(small.scenario.may_inject(Fault::DaemonKill) && !small.scenario.may_inject(Fault::SlowIo));
}

#[test]
fn a_record_makes_a_host_wait_for_an_owner_that_is_gone() {
    let first_grant = |records: &str| {
        let text =
            |seconds| format!("[[resource]]\nversion = 3\n{records}\n[run]\nduration = '{seconds}s'\nheal = false");
        let grants = |seconds: &u64| {
            let scenario = Scenario::parse("x", "x.toml", &text(*seconds)).unwrap();
            let outcome = simulate(&scenario, ProfileName::Hardened, 0, &mut ());
            assert!(outcome.verdict.holds(), "{}", outcome.verdict);
            outcome.counts.grants > 0
        };
        [60, 140, 250].into_iter().find(grants)
    };
    let owner = "[[record]]\nid = 9\nstamp = 7\nio_timeout = 0\nminor = 2\n[[record]]\nresource = 'R1'\nid = 9\n";
    assert_eq!(first_grant(&format!("{owner}minor = 3")), Some(60));
    assert_eq!(first_grant(&format!("{owner}stamp = 5")), Some(250));
    assert_eq!(first_grant(&format!("{owner}shared = true")), Some(250));
}

#[test]
fn what_generated_scenarios_have_found_is_fixed() {
    for file in std::fs::read_dir("scenarios/tests/data/found").unwrap() {
        let path = file.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap();
        let scenario = Scenario::parse("found", &path.display().to_string(), &text).unwrap();
        let verdict = simulate(&scenario, ProfileName::Hardened, scenario.pinned[0], &mut ()).verdict;
        assert!(verdict.holds(), "{}: {verdict}", scenario.file);
    }
}

#[test]
fn access_to_two_disks_comes_back_while_io_hangs() {
    let text = "[[storage]]\n[[storage]]\n[[lockspace]]\n[[lockspace]]\nstorage = 'SD2'\n[faults]\nlatency = '60s'\n\
                [[event]]\nat = '40s'\nhost = 'A'\ndo = 'revoke'\nlasts = '1s'\n[run]\nduration = '200s'\nheal = false";
    let outcome = simulate(&Scenario::parse("x", "x.toml", text).unwrap(), ProfileName::Hardened, 0, &mut ());
    assert_eq!(outcome.fired.get(Fault::Revoke), 1);
}
