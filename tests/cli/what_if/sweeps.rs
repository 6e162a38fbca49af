//! `what-if --sweep`.

use crate::simulate::long_runs::interrupted_after;
use crate::support::own_file::with_file;
use crate::support::{
    assert_has, assert_misuse, folder, json, leaselab_in, path, read, root, run, stdout, unwrapped, width,
};
use serde_json::Value;
use std::path::{Path, PathBuf};

fn desk(name: &str, recipe: &str) -> PathBuf {
    let folder = folder(&format!("sweep-{name}"));
    run(&folder, &format!("scenario new {recipe} --hosts 2 -o my.toml"), 0);
    folder
}

fn points(folder: &Path, options: &str) -> Vec<Value> {
    run(folder, &format!("what-if my.toml --json s.json --csv s.csv --report s.html --sweep {options}"), 0);
    json(&folder.join("s.json"))["points"].as_array().unwrap().clone()
}

fn standings(points: &[Value]) -> Vec<&str> {
    points.iter().map(|point| point["standing"].as_str().unwrap()).collect()
}

#[test]
#[ignore = "slow"]
fn the_edge_is_the_advice_of_tune_and_each_bad_point_can_be_repeated() {
    let folder = desk("edge", "controller-failover");
    let points = points(&folder, "io_timeout=13..18 --outage 85s --seeds 20");
    assert_eq!(standings(&points), ["bad", "bad", "bad", "bad", "good", "good"]);
    // With the time to reconnect that is 100 s, and `tune` adds its margin.
    assert_has(&run(&folder, "tune --length 100s", 0), &["Set io_timeout to 18"]);
    assert_eq!([&points[4]["runs"], &points[5]["runs"]], [100, 20]);
    assert_eq!(points[4]["wait"], "no_path_retry=25");
    for again in points.iter().filter_map(|point| point["again"].as_str()) {
        assert_has(&run(&folder, again.trim_start_matches("leaselab "), 1), &["I-UP"]);
    }
    assert_has(
        &read(&folder.join("s.html")),
        &["good: 17 to 18", "Failover time: the wait", "The current value, 10, is outside"],
    );
    assert_has(&read(&folder.join("s.csv")), &["io_timeout,17,good,100,0,"]);
}

#[test]
#[ignore = "slow"]
fn the_length_of_the_outage_and_limits_on_time_count() {
    let folder = desk("length", "controller-failover");
    assert_eq!(standings(&points(&folder, "outage=25s..85s:15s --seeds 10")), ["good", "good", "bad", "bad", "bad"]);
    run(&folder, "simulate ROOT/tests/data/served/cut-of-the-data.toml --set outage=20s --seed 0", 0);
    // Only `restart_within` forbids the pause that too short a queue causes.
    run(&folder, "tune --length 30s --hosts 2 --scenario my.toml --force", 0);
    assert_eq!(standings(&points(&folder, "no_path_retry=2,16,64 --seeds 4")), ["bad", "good", "bad"]);
}

#[test]
fn a_value_without_a_bad_run_is_not_good_if_it_is_unsafe_or_untested() {
    let folder = desk("unsafe", "controller-failover");
    let options = "io_timeout=29,30 --seeds 2 --profile sanlock_5_1";
    assert_eq!(standings(&points(&folder, options)), ["good", "unsafe"]);
    assert_eq!(standings(&points(&folder, "no_path_retry=16,64 --outage 20s --seeds 2")), ["good", "unsafe"]);
    std::fs::write(folder.join("queue.toml"), read(&folder.join("my.toml")).replace("retry = 16", "retry = 99"))
        .unwrap();
    assert_has(
        &run(&folder, "what-if queue.toml --sweep no_path_retry=32,64 --outage 20s --seeds 2", 0),
        &["32 to 64 is unsafe"],
    );
    let other_name = "what-if queue.toml --sweep sanlock-timeout=10,20 --set no_path_retry=99 --outage 20s --seeds 2";
    assert_has(&run(&folder, other_name, 0), &["is unsafe"]);
    assert_ne!(standings(&points(&folder, "latency=15s --seeds 2")), ["good"]);
    let text = run(&folder, "what-if ROOT/tests/data/served/two-cuts.toml --sweep outage=10,50 --seeds 2", 0);
    assert_has(&text, &["50s is not tested. In 2 of 2 runs, cut (line 4) never happened"]);
}

#[test]
fn one_host_with_sanlock_5_limits_the_io_timeout_by_its_watchdog() {
    let folder = folder("sweep-mixed");
    let file = "host = [{}, { profile = 'sanlock_5_1' }]\nvm = [{ lease = 'R1', on = 'A' }]\nrun.duration = '700s'\n\
                event = [{ after = 'vm-up', at = '60s', host = 'A', do = 'cut', lasts = '200s' }]";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    assert_eq!(standings(&points(&folder, "io_timeout=40,45 --seeds 2")), ["unsafe"; 2]);
    let text = run(&folder, "what-if my.toml --set io_timeout=40,watchdog=100 --seeds 2", 0);
    assert_has(&text, &["unsafe with 5.1.1 and the file's watchdog", "Stop the lockspace on all hosts before"]);
}

#[test]
fn a_drawn_range_names_the_sweep_and_bad_values_are_refused() {
    let folder = desk("misuse", "host-dies");
    assert_has(
        &run(&folder, "what-if my.toml --set io_timeout=5..30 --seeds 2", 0),
        &["were drawn", "--sweep io_timeout=5..30"],
    );
    for (options, words) in [
        ("io_timeout=1..5", "from 3 to 255"),
        ("outage=10..20", "do = \"cut\""),
        ("io_timeout=5..9 --set io_timeout=7", "each key once"),
        ("io_timeout=5,6 --sweep io_timeout=7,8", "each key once"),
        ("io_timeout=5,6 --sweep watchdog=60 --sweep kill_grace=9", "one or two settings"),
        ("io-timeout=5,6", "did you mean io_timeout?"),
        ("power_loss=2min", "did you mean power-loss?"),
    ] {
        assert_misuse(&leaselab_in(&folder, &format!("what-if my.toml --sweep {options}")), &[words]);
    }
}

#[test]
fn a_late_write_and_old_memory_are_split_brains() {
    let folder = folder("sweep-late");
    for file in ["ROOT/tests/data/served/killed-with-threads.toml", "vm-late-guest-write", "vm-outdated-memory"] {
        for (option, key) in [("--sweep", "points"), ("--set", "columns")] {
            let text = run(&folder, &format!("what-if {file} {option} kill_grace=40 --seeds 8 --json s.json"), 0);
            assert!(json(&folder.join("s.json"))[key][0]["split_brains"]["value"].as_f64() > Some(0.0), "{text}");
            assert!(text.contains("split brain") && !text.contains("two owners of"), "{text}");
        }
    }
}

#[test]
fn a_key_for_another_profile_leaves_no_value_untested() {
    let folder = folder("sweep-other-profile");
    let text = "cluster.hosts = 2\nvm = [{ lease = 'R1', on = 'B' }]\nrun.duration = '300s'\n\
        behaviours.without = ['own_vote']\nexpect = { sanlock_3_8_5 = 'holds', hardened = 'holds' }\n\
        [[event]]\nat = '100s'\ndo = 'cut'\nlasts = '5s'\n";
    std::fs::write(folder.join("my.toml"), text).unwrap();
    assert_eq!(standings(&points(&folder, "io_timeout=10,12 --seeds 2")), ["good"; 2]);
}

#[test]
fn a_value_whose_runs_lack_one_of_the_faults_is_not_tested() {
    let folder = folder("sweep-lacking");
    let common = "cluster.hosts = 2\nvm = [{ lease = 'R1', on = 'B' }]\nrun.duration = '300s'\ndisk.sector = 4096\n\
        faults = { mix = 'uniform', torn = { one_in = 2, lasts = '1s' } }\n[[event]]\nat = '100s'\ndo = 'cut'\nlasts = '5s'\n";
    for (more, sweep, expected) in [
        ("", "torn=2,1000000", ["good", "not-tested"]),
        ("", "power-loss=5h,6h", ["not-tested"; 2]),
        (
            "[[event]]\nafter = 'renewal'\nof = 'A'\nnth = 22\nhost = 'A'\ndo = 'power-loss'",
            "io_timeout=5,20",
            ["good", "not-tested"],
        ),
    ] {
        std::fs::write(folder.join("my.toml"), format!("{common}{more}")).unwrap();
        assert_eq!(standings(&points(&folder, &format!("{sweep} --seeds 2"))), expected, "{sweep}");
    }
}

#[test]
fn the_picture_marks_the_value_of_the_file() {
    let folder = desk("present", "controller-failover");
    for (sweep, value) in [("sanlock-timeout=5,15", "10"), ("outage=1min,2min", "90s"), ("no_path_retry=12,20", "16")] {
        points(&folder, &format!("{sweep} --seeds 1"));
        assert_has(
            &read(&folder.join("s.html")),
            &["class=present style='left:50.00%'", &format!("dashed line: {value},")],
        );
    }
}

#[test]
#[ignore = "slow"]
fn what_is_unsafe_in_a_sweep_is_never_best_or_advised() {
    let folder = desk("hazards", "controller-failover");
    run(&folder, "scenario new host-dies --product ovirt --storage nfs --hosts 2 -o nfs.toml", 0);
    for (options, words) in [
        ("my.toml --set io_timeout=5 --outage 4s", "with io_timeout=5, I/O waits so long"),
        ("nfs.toml --set retrans=60", "with retrans=60, the write of a killed VM can wait"),
        ("nfs.toml --set io=native,retrans=60", "retrans=60, I/O waits so long"),
        ("my.toml --set kill_grace=55", "before sanlock sends SIGKILL"),
        ("my.toml --set io_timeout=40 --outage 200s --profile sanlock_5_1", "after each join"),
    ] {
        assert_has(&run(&folder, &format!("what-if {options} --seeds 8 --json w.json"), 0), &[words]);
        let found = json(&folder.join("w.json"));
        assert!(found["best"] != found["columns"][1]["settings"] && found["advice"].is_null(), "{found}");
    }
    assert_eq!(standings(&points(&folder, "kill_grace=49,50 --outage 20s --seeds 1")), ["good", "unsafe"]);
}

#[test]
#[ignore = "slow"]
fn a_lesser_rule_counts_unless_the_file_expects_its_violation() {
    let folder = folder("sweep-lesser");
    let example = read(&crate::support::root().join("examples/three-faults.toml"));
    for (text, bad_runs) in [(example.as_str(), 0), (example.split("\n[expect]").next().unwrap(), 1)] {
        std::fs::write(folder.join("my.toml"), text).unwrap();
        assert_eq!(points(&folder, "io_timeout=30 --seeds 4..5")[0]["bad_runs"], bad_runs);
    }
}

const CLUSTER: &str = "ROOT/tests/data/sweep";

#[test]
#[ignore = "slow"]
fn several_files_give_a_window_whose_edges_the_gate_confirms() {
    let folder = folder("sweep-window");
    let (values, seeds) = width(("10,13,22", "--seeds 1"), ("12,13,17,18,19", ""));
    let text =
        run(&folder, &format!("what-if {CLUSTER} --sweep io_timeout={values} {seeds} --json s.json --csv s.csv"), 0);
    assert_has(&text, &["no failure in either file", "array sets the lower limit", "host-dies sets the upper limit"]);
    let all = json(&folder.join("s.json"));
    let choices = all["choices"].as_array().unwrap();
    assert_eq!([&choices[0]["limited_by"][0], &choices.last().unwrap()["limited_by"][0]], ["array", "host-dies"]);
    assert_eq!(all["recommended"]["value"], choices[1]["value"]);
    assert!(read(&folder.join("s.csv")).lines().next().unwrap().ends_with(",again,scenario"));
    for (choice, point) in choices.iter().zip(all["files"][0]["points"].as_array().unwrap()) {
        let wait = point["wait"].as_str().map_or(String::new(), |wait| format!(",{wait}"));
        let set = format!("io_timeout={}{wait}", choice["value"].as_str().unwrap());
        run(
            &folder,
            &format!("gate {CLUSTER} --fail-fast {seeds} --set {set}"),
            i32::from(choice["standing"] == "bad"),
        );
    }
    // The file has the wait that goes with its own io_timeout.
    assert_eq!(all["files"][0]["points"][0]["wait"].is_null(), !crate::support::is_wide());
}

#[test]
fn files_that_no_value_suits_together_are_named() {
    let folder = folder("sweep-conflict");
    let files = format!("{CLUSTER} ROOT/examples/outage.toml");
    let text = run(&folder, &format!("what-if {files} --sweep io_timeout=10,25 --seeds 1 --json s.json"), 0);
    assert_has(
        &text,
        &[
            "No io_timeout of 10 or 25 passed in all files",
            "array needs 25, but host-dies needs 10. Try the values between",
        ],
    );
    assert_eq!(json(&folder.join("s.json"))["conflict"], serde_json::json!(["array", "host-dies"]));
}

#[test]
#[ignore = "slow"]
fn failed_writes_are_blamed_on_the_file_that_has_them() {
    let folder = folder("sweep-failed-writes");
    run(&folder, "scenario new --product ovirt --storage iscsi -o leases/", 0);
    let text =
        run(&folder, "what-if leases/host-dies.toml leases/storage-lost.toml --sweep io_timeout=16,17 --seeds 1", 0);
    assert_has(&text, &["writes can still fail in storage-lost, because"]);
}

#[test]
fn files_of_one_name_are_told_apart_and_none_runs_twice() {
    let folder = folder("sweep-same-names");
    for (name, file) in [("a", "array"), ("b", "host-dies")] {
        std::fs::create_dir(folder.join(name)).unwrap();
        std::fs::copy(root().join(format!("tests/data/sweep/{file}.toml")), folder.join(name).join("x.toml")).unwrap();
    }
    let text = run(&folder, "what-if a b a/x.toml --sweep io_timeout=10,25 --seeds 1 --json s.json", 0);
    assert_has(&text, &["a/x needs 25, but b/x needs 10"]);
    assert_eq!(json(&folder.join("s.json"))["files"].as_array().unwrap().len(), 2);
}

#[test]
fn the_wait_that_follows_an_io_timeout_does_not_replace_a_stated_one() {
    let folder = folder("sweep-fails-after");
    let text = "run = { profile = 'sanlock_3_8_5', duration = '5min' }\nstorage = [{ kind = 'nfs', fails_after = '60s' }]\n\
        vm = [{ name = 'db', lease = 'R1' }]\nevent = [{ at = '2min', do = 'cut', lasts = '70s' }]\nexpect.never = ['failed-write']\n";
    std::fs::write(folder.join("my.toml"), text).unwrap();
    run(&folder, "what-if my.toml --sweep io_timeout=16 --set fails_after=10s --seeds 1 --json s.json", 0);
    assert_eq!(json(&folder.join("s.json"))["points"][0]["standing"], "bad");
}

#[test]
fn a_pair_is_unsafe_if_the_release_that_it_needs_has_a_bug_there() {
    let folder = folder("sweep-upgrade");
    run(
        &folder,
        &format!("what-if {CLUSTER}/host-dies.toml --sweep io_timeout=14,16 --set watchdog=30 --seeds 1 --json s.json"),
        0,
    );
    assert_eq!(standings(json(&folder.join("s.json"))["points"].as_array().unwrap()), ["good", "unsafe"]);
}

#[test]
fn a_comparison_judges_the_limit_on_time_of_an_incident() {
    let folder = folder("compare-incident-limit");
    let text = "run = { profile = 'sanlock_3_8_5', duration = '10min' }\n\
        vm = [{ name = 'db', on = 'A', lease = 'R1', restart_within = '0s..30s' }]\n\
        event = [{ at = '3min', host = 'A', do = 'power-loss' }]\n\
        incident = { lost = true, of = 'A', nth = 3, day = '2026-12-17', time = '15:23:42' }\n";
    std::fs::write(folder.join("my.toml"), text).unwrap();
    run(&folder, "what-if my.toml --set io_timeout=12 --seeds 1 --json s.json", 0);
    assert_eq!(json(&folder.join("s.json"))["columns"][1]["verdict"], "violated");
}

#[test]
#[ignore = "slow"]
fn two_settings_give_a_heat_map_that_names_what_the_release_lacks() {
    let folder = folder("sweep-grid");
    let grid = "--sweep io_timeout=10,25 --sweep watchdog=30,60 --seeds 1 --json s.json --csv s.csv --report s.html";
    let text = run(&folder, &format!("what-if {CLUSTER}/host-dies.toml {grid}"), 0);
    assert_has(
        &text,
        &["2 of 4 pairs", "io_timeout 10 with watchdog 60 gives the fastest", "3.8.5 works only with a watchdog"],
    );
    let all = json(&folder.join("s.json"));
    assert_eq!(standings(all["points"].as_array().unwrap()), ["good", "good", "bad", "bad"]);
    assert_eq!([&all["second_setting"], &all["points"][2]["second_value"]], ["watchdog", "30"]);
    assert_has(&read(&folder.join("s.html")), &["class=heat", "111 s*", "141 s</b>", "<td class=bad>downtime"]);
    assert_eq!(read(&folder.join("s.csv")).lines().filter(|line| line.ends_with(",watchdog,30")).count(), 2);
}

#[test]
fn a_watchdog_that_the_release_lacks_is_named_even_if_the_file_has_it() {
    let folder = folder("sweep-own-watchdog");
    let text = read(&root().join("tests/data/sweep/host-dies.toml"))
        .replace("io_timeout = 10", "io_timeout = 14\nwatchdog = 30");
    std::fs::write(folder.join("my.toml"), text).unwrap();
    assert_has(
        &run(&folder, "what-if my.toml --sweep watchdog=30 --seeds 1", 0),
        &["3.8.5 works only with a watchdog"],
    );
}

#[test]
#[ignore = "slow"]
fn an_interrupted_sweep_keeps_its_finished_points() {
    let folder = folder("sweep-interrupted");
    let file = "vm = [{ lease = 'R1' }]\nevent = [{ at = '100s', do = 'cut', lasts = '5s' }]";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    let [file, result] = ["my.toml", "s.json"].map(|name| path(&folder, name));
    let arguments = ["what-if", &file, "--sweep", "outage=5s,900000s", "--seeds", "8", "-j1", "--json", &result];
    let output = interrupted_after(100, &arguments, "-INT");
    assert_eq!(output.status.code(), Some(3));
    assert_has(&stdout(&output), &["Interrupted. outage 5s: no split brain", "1 of 2 choices finished"]);
    assert_eq!(standings(json(&folder.join("s.json"))["points"].as_array().unwrap()), ["good"]);
}

#[test]
#[ignore = "slow"]
fn a_limit_on_time_that_is_kept_after_the_duration_holds_everywhere() {
    let folder = folder("sweep-restart");
    let file = "vm = [{ on = 'A', lease = 'R1', restart_within = '0s..260s' }]\n\
                run = { profile = 'sanlock_3_8_5', duration = '300s' }\n\
                event = [{ at = '240s', do = 'power-loss', host = 'A' }]";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    run(&folder, "gate my.toml --seeds 2", 0);
    let points = points(&folder, "io_timeout=10,30 --seeds 2");
    assert_eq!(standings(&points), ["good", "bad"]);
    assert!(points[0]["downtime_seconds_max"].as_f64() > Some(120.0));
    assert_has(
        &run(&folder, "what-if my.toml --set io_timeout=30 --seeds 2", 0),
        &["The gate passes with the current"],
    );
}

#[test]
fn a_headline_counts_its_runs_and_says_that_a_known_bug_remains() {
    let folder = folder("sweep-known-bug");
    let example = read(&root().join("examples/three-faults.toml"));
    std::fs::write(folder.join("my.toml"), example).unwrap();
    let text = unwrapped(&run(&folder, "what-if my.toml --sweep io_timeout=30 --seeds 3 --report s.html", 0));
    assert_has(&text, &["no split brain, kill or reset (3 runs), but a known bug remains", "only make them rarer"]);
    assert!(!read(&folder.join("s.html")).contains("Runs with a split brain"), "an empty plot is drawn");
}

#[test]
fn the_axis_of_a_plot_fits_a_rare_harm() {
    let folder = folder("sweep-axis");
    let file = "cluster.hosts = 2\nvm = [{ lease = 'R1' }]\nrun.duration = '250s'\n\
                event = [{ at = '100s', do = 'cut', lasts = '61s' }]";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    let kills = points(&folder, "io_timeout=10 --seeds 50")[0]["kills"]["high"].as_f64().unwrap();
    let page = read(&folder.join("s.html"));
    assert!(kills < 0.3 && page.contains("<span>0 %</span>") && !page.contains("<span>100 %</span>"), "{kills}");
}

#[test]
fn a_split_brain_in_a_gate_run_outranks_the_kills_of_the_sample() {
    let file = "run = { profile = 'sanlock_3_8_5', duration = '10min' }\ncluster.hosts = 2
        storage = [{ kind = 'nfs', hard = true, io = 'threads', reconnect = '0s..10s' }]\nvm = [{ name = 'db', lease = 'R1' }]
        event = [{ at = '6min', host = 'A', do = 'cut', lasts = '80s..132s' }]";
    let folder = with_file("sweep-gate-is-worse", file);
    let point = &points(&folder, "io_timeout=11,12 --seeds 40")[0];
    assert!(point["split_brains"]["value"] == 0.0 && point["bad_runs"] != 0, "{point}");
    assert_has(point["again"].as_str().unwrap(), &["--property I-ONE"]);
    assert_has(&read(&folder.join("s.html")), &["With 11, the gate failed", "Split brains occur with every value"]);
}
