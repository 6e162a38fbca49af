//! `what-if --sweep`.

use crate::support::{assert_has, assert_misuse, folder, json, leaselab_in, read, run};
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
fn the_edge_is_the_advice_of_tune_and_each_bad_point_can_be_repeated() {
    let folder = desk("edge", "controller-failover");
    let points = points(&folder, "io_timeout=13..18 --outage 100s --seeds 20");
    assert_eq!(standings(&points), ["bad", "bad", "bad", "bad", "good", "good"]);
    assert_has(&run(&folder, "tune --length 100s", 0), &["Set io_timeout to 17"]);
    assert_eq!([&points[4]["runs"], &points[5]["runs"]], [100, 20]);
    assert_eq!(points[4]["wait"], "no_path_retry=27");
    for again in points.iter().filter_map(|point| point["again"].as_str()) {
        assert_has(&run(&folder, again.trim_start_matches("leaselab "), 1), &["I-UP"]);
    }
    assert_has(&read(&folder.join("s.html")), &["good: 17 to 18", "The price if a host dies"]);
    assert_has(&read(&folder.join("s.csv")), &["io_timeout,17,good,100,0,"]);
}

#[test]
fn the_length_of_the_outage_and_limits_on_time_count() {
    let folder = desk("length", "controller-failover");
    assert_eq!(standings(&points(&folder, "outage=40s..100s:15s --seeds 10")), ["good", "good", "bad", "bad", "bad"]);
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
    assert_has(&text, &["50s is not tested. The cut of line"]);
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
    ] {
        assert_misuse(&leaselab_in(&folder, &format!("what-if my.toml --sweep {options}")), &[words]);
    }
}
