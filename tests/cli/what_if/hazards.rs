//! All commands find the same hazards, and none recommends a setting that adds one.

use crate::support::own_file::with_file;
use crate::support::users_file::UsersFile;
use crate::support::{assert_has, cases, depth, folder, json, leaselab_in, printed, root, run};
use scenarios::{Experiment, Scenario};
use serde_json::Value;
use std::path::Path;
use tune::hazard::{has, hazards};

fn what_if(folder: &Path, arguments: &str) -> Value {
    run(folder, &format!("what-if {arguments} --json out.json --force"), 0);
    json(&folder.join("out.json"))
}

#[test]
fn a_lockspaces_own_io_timeout_makes_a_short_watchdog_unsafe() {
    let folder = cases("hazards-lockspace", "rulings");
    let found = what_if(&folder, "lockspace-timeout.toml --set watchdog=60 --seeds 8");
    assert!(found["best"] != "watchdog=60" && found["columns"][1]["hazard"].is_string(), "{found}");
    let point = &what_if(&folder, "lockspace-timeout.toml --sweep watchdog=60,90 --seeds 2")["points"][0];
    assert_eq!(point["standing"], "unsafe", "{point}");
    assert!(point["failover_seconds"]["value"].as_f64() > Some(370.0), "{point}");
    run(&folder, "simulate lockspace-timeout-join.toml --set watchdog=60 --seed 0 --quiet", 1);
}

#[test]
fn a_comparison_and_a_sweep_rate_a_watchdog_alike() {
    let folder = cases("hazards-upgrade", "rulings");
    let found = what_if(&folder, "host-dies.toml --set watchdog=20,no_path_retry=4 --seeds 2");
    assert!(found["columns"][1]["hazard"].is_string() && found["best"] != found["columns"][1]["settings"], "{found}");
    let found = what_if(&folder, "host-dies.toml --sweep watchdog=20,60 --set no_path_retry=4 --seeds 2");
    assert_eq!(found["points"][0]["standing"], "unsafe", "{found}");
}

#[test]
fn a_hazard_of_the_file_is_a_warning() {
    let folder = cases("hazards-known", "rulings");
    let words = "lockspace-timeout.toml --set watchdog=60 --seeds 1";
    for command in ["simulate", "gate --quick"] {
        assert_has(&run(&folder, &format!("{command} {words}"), 0), &["Warning: io_timeout 40 is not safe"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_setting_that_loses_changes_nothing_between_the_others() {
    let folder = cases("hazards-third", "rulings");
    for third in ["", "--set io_timeout=10"] {
        let choices = format!("--set io_timeout=17 --set io_timeout=20,no_path_retry=28 {third}");
        assert_eq!(
            what_if(&folder, &format!("outage.toml {choices} --seeds 30"))["best"],
            "io_timeout=20,no_path_retry=28"
        );
    }
    let found =
        what_if(&folder, "host-dies.toml --set kill_grace=20 --set io_timeout=10 --set io_timeout=20 --seeds 16");
    assert!(found["best"].is_null() && found["answer"].to_string().contains("do equally well"), "{found}");
}

#[test]
#[ignore = "slow"]
fn a_good_pair_at_the_edge_of_a_grid_gets_the_seeds_of_the_gate() {
    let (folder, file) = (folder("hazards-grid"), root().join("tests/data/cases/verdicts/grid/host-dies.toml"));
    let found = what_if(&folder, &format!("{} --sweep io_timeout=18,19 --sweep watchdog=50,60", file.display()));
    assert_eq!(found["points"][0]["standing"], "bad", "{found}");
}

#[test]
fn a_sweep_says_how_long_its_outage_is() {
    let folder = cases("hazards-reconnect", "new-user");
    let words = "--sweep io_timeout=18,19 --seeds 1 --report out.html --force";
    let text = run(&folder, &format!("what-if ROOT/examples/outage.toml --outage 90s {words}"), 0);
    assert_has(&text, &["includes the time to reconnect"]);
    assert_has(&crate::support::read(&folder.join("out.html")), &["each outage lasts 90 s instead"]);
    assert!(!run(&folder, &format!("what-if reconnect.toml {words}"), 0).contains("reconnect,"));
}

#[test]
#[ignore = "slow"]
fn the_place_of_the_io_timeout_changes_no_result_and_no_winner_adds_a_hazard() {
    let (folder, mut winners) = (folder("hazards-generated"), 0);
    let files =
        (0..).map(UsersFile::new).filter(|it| !it.text().contains("volume") && !it.text().contains("io_timeout"));
    for (mut file, io_timeout) in files.zip([7, 20, 35].into_iter().cycle()).take(depth(6, 60)) {
        file.lines.retain(|line| !line.starts_with("lockspace"));
        let places = [
            format!("cluster.io_timeout = {io_timeout}\nlockspace = [{{}}]"),
            format!("lockspace = [{{ io_timeout = {io_timeout} }}]"),
        ];
        let [of_cluster, of_lockspace] = places.map(|line| {
            let text = file.text() + &line;
            std::fs::write(folder.join("my.toml"), &text).unwrap();
            let compared =
                what_if(&folder, "my.toml --set watchdog=30 --set io_timeout=12 --set watchdog=90 --seeds 8");
            let swept = what_if(&folder, "my.toml --sweep watchdog=30,90 --seeds 2");
            let good = swept["points"].as_array().unwrap().iter().zip(["watchdog=30", "watchdog=90"]);
            let good = good.filter(|(point, _)| point["standing"] == "good").map(|(_, settings)| settings);
            let scenario = Scenario::parse("my", "my.toml", &text).unwrap();
            for settings in good.chain(compared["best"].as_str()) {
                let changed = Experiment::with(&scenario, file.profile, &settings.parse().unwrap()).unwrap();
                let known = hazards(&scenario, file.profile);
                assert!(
                    hazards(changed.scenario(), file.profile).iter().all(|it| has(&known, it.kind)),
                    "{settings}: {text}"
                );
                winners += 1;
            }
            let simulated = printed(&leaselab_in(&folder, "simulate my.toml --seeds 4 --quiet"));
            (compared, swept, simulated)
        });
        assert_eq!(of_cluster, of_lockspace, "{}", file.text());
    }
    assert!(winners > 0);
}

#[test]
#[ignore = "slow"]
fn a_value_that_leaves_the_files_hazard_is_not_best() {
    let folder = with_file(
        "worse-hazard",
        r#"run = { profile = "sanlock_5_1", duration = "15min" }
lockspace = [{ name = "LS", io_timeout = 40 }]
vm = [{ name = "db", on = "A", lease = "R1" }]
event = [{ at = "4min", host = "A", do = "cut", lasts = "260s" }]
"#,
    );
    let found = what_if(&folder, "my.toml --set io_timeout=60 --seeds 12");
    assert!(found["best"] != "io_timeout=60" && found["columns"][1]["settings"] == "io_timeout=60", "{found}");
}

#[test]
#[ignore = "slow"]
fn a_write_just_before_the_kill_command_ends_is_no_reason_to_drop_it() {
    let folder = with_file(
        "kill-command-stays",
        r#"run = { profile = "sanlock_5_1", duration = "10min" }
cluster = { hosts = 2 }
volume_group = [{ name = "vg0", kill_command = true }]
volume = [{ name = "data", on = "A", standby = ["B"] }]
event = [{ at = "2min", host = "A", do = "cut", lasts = "75s" }]
"#,
    );
    let found = what_if(&folder, "my.toml --set kill_command=false --seeds 30");
    assert_eq!(found["best"], found["columns"][0]["settings"], "{found}");
}

#[test]
fn a_lockspace_that_keeps_its_io_timeout_is_named() {
    let folder = with_file(
        "mixed-lockspaces",
        r#"run = { profile = "sanlock_5_1", duration = "6min" }
cluster = { hosts = 2 }
lockspace = [{ name = "L1", io_timeout = 10 }, { name = "L2" }]
resource = [{ name = "R1", lockspace = "L1" }, { name = "R2", lockspace = "L2" }]
event = [{ at = "3min", host = "A", do = "cut", lasts = "90s" }]
"#,
    );
    let text = run(&folder, "what-if my.toml --set io_timeout=17 --seeds 2", 0);
    assert_has(&text, &["`[[lockspace]]` was not varied", "\"L1\""]);
}
