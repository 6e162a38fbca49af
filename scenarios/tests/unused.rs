//! Tests how unused keys are named, and which of them are demands.

use scenarios::{Scenario, catalogue, unused, variants, worlds};

const BALLOTS: &str = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\ncheck.world = 'ballots'\n";
const CLUSTER: &str = "cluster.hosts = 2\ncheck.world = 'cluster'\n";
const LVM: &str = "volume_group = [{}]\nvolume = [{ on = 'A' }]\ncheck.world = 'lvm'\n";

fn parse(text: &str) -> Scenario {
    Scenario::parse("x", "x.toml", text).unwrap_or_else(|bad| panic!("{bad}"))
}

/// Checks the keys that are named. A demand ends in `!`.
#[track_caller]
fn check(base: &str, more: &str, expected: &[&str]) {
    let found = unused(&parse(&format!("{base}{more}")));
    let keys = found.into_iter().map(|unused| unused.key + if unused.is_demand { "!" } else { "" });
    assert_eq!(keys.collect::<Vec<_>>(), expected);
}

#[test]
fn an_ignored_fault_event_or_expectation_is_a_demand() {
    check(BALLOTS, "workload.hold = '1s'\nfaults.torn.one_in = 2", &["[faults.torn]!", "[workload]"]);
    check(BALLOTS, "event = [{ at = '1s', do = 'cut' }, { at = '2s', do = 'cut' }]", &["[[event]] cut!"]);
    check(BALLOTS, "expect.beyond = true\ncluster.device = 'broken'", &["[cluster] device!"]);
    check(BALLOTS, "run.bound = '9s'", &["[run] bound!"]);
    check(CLUSTER, "vm = [{ restart_within = '9s' }]", &["[[vm]] restart_within!"]);
    check(CLUSTER, "vm = [{}]\nexpect.hardened = 'holds'", &["hardened under [expect]!"]);
    check(LVM, "check.faults = 1", &["[check] faults!"]);
    check("", "run.profile = 'hardened'\nfaults.cut.only = 'sanlock_3_8_5'", &["[faults.cut]!"]);
}

#[test]
fn a_setting_and_what_the_file_switches_off_are_only_named() {
    check(BALLOTS, "cluster.device = 'exact'\ncluster.drift_ppm = 0", &["[cluster] device", "[cluster] drift_ppm"]);
    check(BALLOTS, "lockspace = [{}, {}]", &["[[lockspace]] (table 2)"]);
    check("", "run = { heal = false, bound = '9s' }", &["[run] bound"]);
    check("", "run.profile = 'sanlock_3_8_5'\nexpect.hardened = 'holds'", &["hardened under [expect]"]);
    check("", "cluster.drift_ppm = 9\nhost = [{ drift_ppm = 1 }]", &["[cluster] drift_ppm"]);
    check("", "vm = [{}]\nworkload.hold = '9s'", &["[workload] hold"]);
    let event = "event = [{ at = '1s', host = 'A', do = 'shutdown', process = 1 }]";
    check("", event, &["process under [[event]] shutdown"]);
}

#[test]
fn a_key_that_anything_uses_is_not_named() {
    check("", "run.profile = 'sanlock_5_1'\nexpect.sanlock_3_8_5 = 'holds'", &[]);
    check("", "cluster.io_timeout = 5\nlockspace = [{ io_timeout = 20 }, {}]", &[]);
    check("", "cluster.io_timeout = 5\nhost = [{ io_timeout = 20 }, {}]", &[]);
}

#[test]
fn a_fault_beside_check_counts_or_is_named() {
    for (world, fault) in [
        (BALLOTS, "late-write]"),
        (BALLOTS, "power-loss]"),
        (BALLOTS, "slow-io]\nlasts = '20s'"),
        ("check.world = 'leases'\n", "kill-daemon]"),
        (LVM, "cut]"),
    ] {
        let with_fault = parse(&format!("{world}[faults.{fault}"));
        assert_eq!(with_fault.without_effect().concat(), "");
        assert_ne!(with_fault.check, parse(world).check, "{fault}");
    }
    for (lines, advice) in [
        ("[faults.slow-io]", "always has this fault"),
        ("[faults.kill-wdmd]", "a file without [check]"),
        ("[faults.late-write]\nonly = 'hardened'", "a file without [check]"),
        ("[[event]]\nat = '1s'\nhost = 'A'\ndo = 'power-loss'", "Use [faults.power-loss]"),
    ] {
        let said = parse(&format!("{BALLOTS}{lines}")).without_effect().concat();
        assert!(said.contains("has no effect") && said.contains(advice), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn the_catalogue_ignores_no_demand() {
    for scenario in catalogue().into_iter().chain(worlds()).chain(variants()) {
        let found = unused(&scenario);
        assert!(found.iter().all(|unused| !unused.is_demand), "{}: {found:?}", scenario.name);
    }
}

/// Takes the events from the catalogue, and gives each verb two lengths.
#[test]
fn the_length_of_an_event_changes_its_run_unless_it_is_named() {
    let mut has_effect = std::collections::BTreeMap::new();
    for scenario in crate::depth::sample(scenarios::catalogue(), crate::depth::width(8, 1)) {
        for (index, event) in scenario.script.iter().enumerate() {
            let run_with = |lasts: &str| {
                let mut file = scenario.table().unwrap();
                file["event"][index].as_table_mut()?.insert("lasts".to_owned(), lasts.into());
                let changed = Scenario::parse("x", "x.toml", &file.to_string()).ok()?;
                let is_named =
                    unused(&changed).iter().any(|it| it.key == format!("lasts under [[event]] {}", event.word));
                Some((is_named, scenarios::simulate(&changed, changed.usual_profile(), 0, &mut ()).digest))
            };
            if !has_effect.contains_key(&event.word)
                && let Some(((is_named, short), (_, long))) = run_with("2s").zip(run_with("100s"))
            {
                assert!(!is_named || short == long, "{}: {}", scenario.name, event.word);
                if is_named || short != long {
                    has_effect.insert(event.word, !is_named);
                }
            }
        }
    }
    assert!(has_effect["power-loss"] && !has_effect["acquire"], "{has_effect:?}");
}
