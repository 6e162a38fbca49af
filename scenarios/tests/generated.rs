//! Generated scenarios: their names, that they find mistakes, and that a find is shrunk.

use scenarios::{
    Case, Fault, ProfileName, Scenario, close_case_seeds, generated, generated_like, generated_named,
    generated_template, generated_template_5, seed_of_generated, shrink_scenario, simulate,
};

/// The quick gate of a real build has no more than these.
#[test]
fn the_first_close_cases_have_all_that_is_close() {
    let cases = close_case_seeds().take(36).map(generated).collect::<Vec<_>>();
    let kinds: [fn(&Scenario) -> Vec<&String>; 3] = [
        |case| case.hosts.iter().map(|it| &it.host_name).collect(),
        |case| case.lockspaces.iter().map(|it| &it.name).collect(),
        |case| case.resources.iter().map(|it| &it.name).collect(),
    ];
    let relations: [fn(&str, &str) -> bool; 3] = [
        |one, other| one.starts_with(other),
        |one, other| one.eq_ignore_ascii_case(other),
        |one, other| one.len() >= 47 && one.len() == other.len() && other.starts_with(&one[..one.len() - 1]),
    ];
    for (kind, names) in kinds.iter().enumerate() {
        for (relation, are_near) in relations.iter().enumerate() {
            let has_pair = |names: Vec<&String>| names.iter().any(|a| names.iter().any(|b| a != b && are_near(a, b)));
            assert!(cases.iter().map(names).any(has_pair), "no names of kind {kind} have relation {relation}");
        }
    }
    let neighbours = || cases.iter().flat_map(|case| case.script.iter().zip(case.script.iter().skip(1)));
    assert!(
        neighbours().any(|(one, next)| one.word == "release" && (one.host, &one.command) == (next.host, &next.command))
    );
    assert!(neighbours().any(|(one, next)| one.lasts.is_some_and(|lasts| one.at.low + lasts.low + 1 == next.at.low)));
    let hosts = || cases.iter().flat_map(|case| &case.hosts);
    assert!(hosts().any(|host| host.watchdog.is_some_and(|watchdog| host.io_timeout.low >= 4 * watchdog.low)));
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
        assert_eq!(scenarios::origin::parse_stored(&scenario.name, &scenario.file, &scenario.text), Ok(scenario));
    }
    for other in ["generated", "generated-", "generated-017", "generated-+17", "generated-17-small", "swarm-17"] {
        assert_eq!(seed_of_generated(other), None, "{other}");
    }
}

#[test]
#[ignore = "slow"]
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
#[ignore = "slow"]
fn what_generated_scenarios_have_found_is_fixed() {
    for file in std::fs::read_dir("tests/data/found").unwrap() {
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
