//! Tests the key `no_path_retry`, and `--set` of `simulate` and `gate`.

use crate::support::{folder, is_misuse, leaselab_in, printed, read, shell, stdout, unwrapped};
use scenarios::{ProfileName, Scenario};

/// An outage of 75 s, in which sanlock kills VMs with io_timeout 10.
const FAILOVER: &str = include_str!("../../data/failover.toml");

/// The same outage on a single host without VMs, with the demand that sanlock kills no program.
const STRICT: &str = r#"
[cluster]
hosts = 1
[workload]
processes = 1
hold = "900s"
zero_hold_one_in = 0
[[event]]
after = "grant"
at = "1s..20s"
do = "cut"
lasts = "75s"
[run]
profile = "sanlock_3_8_5"
duration = "160s"
heal = false
[expect]
never = ["kill"]
"#;

fn parse(text: &str) -> Result<Scenario, String> {
    Scenario::parse("x", "x.toml", text).map_err(|bad| bad.to_string())
}

#[test]
fn no_path_retry_decides_when_multipath_fails() {
    for (text, same) in [
        ("[cluster]\nno_path_retry = 24", "[[storage]]\nfails_after = '130s..138s'"),
        ("[cluster]\nfast_io_fail_tmo = 15", "[[storage]]\nfails_after = '100s..108s'"),
        (
            "[cluster]\nno_path_retry = 4\npolling_interval = 10\n[[storage]]\n[[storage]]\npolling_interval = 2",
            "[[storage]]\nfails_after = '50s..58s'\n[[storage]]\nfails_after = '18s..26s'",
        ),
        ("[[storage]]\nno_path_retry = 'fail'", "[[storage]]\nfails_after = '10s..18s'"),
        (
            "[cluster]\nno_path_retry = 'queue'\n[[storage]]\n[[storage]]\nno_path_retry = 4\n[[storage]]\nkind = 'nfs'",
            "[[storage]]\nkind = 'hard'\n[[storage]]\nfails_after = '30s..38s'\n[[storage]]\nkind = 'nfs'",
        ),
    ] {
        assert_eq!(parse(text).unwrap().storages, parse(same).unwrap().storages, "{text}");
    }
    for (text, expected) in [
        ("[cluster]\nno_path_retry = -1", "\"fail\" or \"queue\", found -1"),
        ("[cluster]\nfast_io_fail_tmo = 0", "found 0"),
        ("[[storage]]\nno_path_retry = 4\nkind = 'nfs'", "kind = \"multipath\""),
        ("[cluster]\nno_path_retry = 4\n[[storage]]\nno_path_retry = 5", "without its own no_path_retry"),
    ] {
        let error = parse(text).unwrap_err();
        assert!(error.starts_with("x.toml:2: ") && error.contains(expected), "{error}");
    }
}

#[test]
fn a_setting_wins_over_the_file_and_keeps_its_demands() {
    let set = |text: &str, settings: &str| parse(text).unwrap().to_judge_with(&settings.parse().unwrap()).unwrap();
    let own = "[[storage]]\nno_path_retry = 'queue'\n[[storage]]\nfails_after = '1s'";
    let same = parse("[cluster]\nno_path_retry = 24\n[[storage]]\n[[storage]]").unwrap();
    assert_eq!(set(own, "no_path_retry=24").storages, same.storages);
    let lvm = "[[volume_group]]\n[[volume]]\non = 'A'\nactive_within = '0s..9s'";
    assert_eq!(set(lvm, "io_timeout=20").lvm.volumes, parse(lvm).unwrap().lvm.volumes);
    assert_eq!(set(FAILOVER, "leases=caw").profile, Some(ProfileName::Sanlock51));
    assert_eq!(set(FAILOVER, "no_path_retry=20").script, parse(FAILOVER).unwrap().script);
    // The join takes 20 s longer, and the events keep their lines.
    let (old, new) = (&parse(FAILOVER).unwrap().script[0], &set(FAILOVER, "io_timeout=20").script[0]);
    assert_eq!((new.line, new.at.low), (old.line, old.at.low + 20_000_000));
}

#[test]
fn the_gate_follows_the_settings_and_each_way_to_repeat_a_run_has_them() {
    let folder = folder("settings");
    std::fs::write(folder.join("own.toml"), STRICT).unwrap();
    let green = leaselab_in(&folder, "gate own.toml --quick FEW --set io_timeout=16 --set no_path_retry=24");
    assert_eq!(green.status.code(), Some(0), "{}", printed(&green));
    assert!(unwrapped(&stdout(&green)).contains("io_timeout=16,no_path_retry=24"));

    let red = stdout(&leaselab_in(&folder, "gate own.toml --quick FEW --set io_timeout=7")).replace("\\\n", "");
    let again = red.lines().find_map(|line| line.strip_prefix("Again: ")).expect(&red);
    assert!(again.contains("--set io_timeout=7") && !red.contains("leaselab expect"), "{red}");
    assert_eq!(shell(&folder, &format!("{again} --trace own.trace --report own.html")).status.code(), Some(1));
    for file in ["own.trace", "own.html"] {
        assert!(read(&folder.join(file)).contains("--set io_timeout=7"), "{file}");
    }
    assert_eq!(leaselab_in(&folder, "replay own.trace --strict").status.code(), Some(0));
}

#[test]
fn a_setting_that_cannot_apply_is_refused() {
    is_misuse("gate power-loss --set io_timeout=0", &["power-loss", "io_timeout", "found 0"]);
    is_misuse("simulate power-loss --set io_timeout=5 --set io_timeout=6", &["each key once"]);
    is_misuse("simulate --generated --set io_timeout=5", &["--set"]);
    is_misuse("gate check-ballots-2 --set io_timeout=5", &["only worlds"]);
    is_misuse("gate --set io_timeout=5", &["SCENARIO"]);
}

#[test]
fn an_outage_that_only_set_causes_is_blamed_on_it() {
    let folder = folder("set-is-to-blame");
    let recipe = stdout(&leaselab_in(&folder, "scenario new controller-failover"));
    let remedied = recipe.lines().filter(|line| !line.ends_with("# before"));
    let remedied = remedied.map(|line| line.trim_start_matches("# remedy: ").to_owned() + "\n").collect::<String>();
    for (text, is_to_blame) in [(remedied, true), (recipe, false)] {
        std::fs::write(folder.join("mine.toml"), text).expect("it can be written");
        let answer = stdout(&leaselab_in(&folder, "simulate mine.toml --set io_timeout=5 --seed 0"));
        assert_eq!(answer.contains("Use the settings in the scenario's file."), is_to_blame, "{answer}");
        assert_eq!(unwrapped(&answer).contains("leaselab tune"), !is_to_blame, "{answer}");
    }
}
