//! Generates files as users write them, with fixed and drawn moments and random limits. `gate`, `what-if` and the library
//! must not contradict each other, and a green gate must hide no harm.

use crate::library::agrees_with_commands::{again, assert_same_verdicts};
use crate::support::{depth, folder, is_wide, json, leaselab_in, run, width};
use leaselab::Gate;
use scenarios::{Case, RandomStream, Range, RunRequest, Scenario, map_in_parallel, moments};

/// The quick gate runs at least so many seeds of these files, at their own moments and at others.
const SEEDS: u64 = 20;

fn users_file(number: u64) -> String {
    let dice = &mut RandomStream::new(number, "a user's file");
    let [io_timeout, retries, at, lasts, rest, limit] = [(5, 14), (4, 24), (70, 110), (5, 110), (1, 120), (30, 400)]
        .map(|(low, high)| dice.within(Range::new(low, high)));
    let latest = at + dice.one_of(&[0, 0, 3, 40]).unwrap();
    let mut pick = |words: &[&str]| dice.one_of(words).unwrap().to_owned();
    let profile = pick(&["sanlock_3_8_5", "sanlock_5_1"]);
    let guest = pick(&[
        "[[resource]]\nname = 'db'\n[[vm]]\nname = 'db'\non = 'A'\nlease = 'db'",
        "[[volume_group]]\nname = 'vg0'\n[[volume]]\nname = 'data'\non = 'A'\nstandby = ['B']",
    ]);
    let fault = pick(&[
        "do = 'cut'",
        "do = 'cut'\nhost = 'A'",
        "do = 'cut'\nstate = 'failing'",
        "do = 'power-loss'\nhost = 'A'",
    ]);
    let earlier = pick(&["", "", "[[event]]\nat = '45s'\nlasts = '3s'\ndo = 'cut'\n"]);
    let downtime = format!("max_downtime = '{limit}s'");
    let limits = pick(&[
        "never = ['kill', 'reset']",
        "never = ['reset']",
        "never = ['failed-write']",
        &downtime,
        &format!("never = ['kill']\n{downtime}"),
    ]);
    format!(
        "# File {number}.\n[run]\nprofile = '{profile}'\nduration = '{}s'\nheal = false\n\
         [cluster]\nhosts = 2\nio_timeout = {io_timeout}\nno_path_retry = {retries}\n{guest}\n\
         [[event]]\nat = '{at}s..{latest}s'\nlasts = '{lasts}s'\n{fault}\n{earlier}[expect]\n{limits}\n",
        latest + rest
    )
}

/// Returns whether the gate of this file is green.
fn judge_in_all_ways(number: u64, is_wide: bool) -> bool {
    let (folder, text) = (folder(&format!("users-file-{number}")), users_file(number));
    std::fs::write(folder.join("scenario.toml"), &text).unwrap();
    let gate = Gate::new([&text]).quick().jobs(1);
    let (gate, seeds) =
        if is_wide { (gate, String::new()) } else { (gate.seeds(0..SEEDS), format!("--seeds {SEEDS}")) };
    let report = gate.run().unwrap();
    assert_same_verdicts(&report, &folder, &format!("gate scenario.toml --quick -j1 {seeds}"));
    let verdict_of_what_if = |seeds: std::ops::Range<u64>| {
        run(&folder, &format!("what-if scenario.toml --set watchdog=60 -j1 --seeds {seeds:?} --json what-if.json"), 0);
        json(&folder.join("what-if.json"))["columns"][0]["verdict"].clone()
    };
    let (scenario, result) = (Scenario::parse("own", "own.toml", &text).unwrap(), &report.results()[0]);
    if !report.is_green() {
        if let (Some("I-UP"), Some(seed)) = (result.property.as_deref(), result.seed) {
            run(&folder, &format!("{} --quiet", again(&report.to_string())), 1);
            let is_seen = [seed..seed + 1, 0..200].into_iter().any(|seeds| verdict_of_what_if(seeds) == "violated");
            assert!(is_seen, "what-if misses the harm in {text}");
        }
        return false;
    }
    assert_eq!(verdict_of_what_if(0..SEEDS), "holds", "{text}");
    // This does not rely on overtime, or on the audit that ends a run.
    let mut longer = scenario.clone();
    longer.run.duration = Range::exactly(scenario.run.duration.high + 900_000_000);
    for seed in (0..SEEDS).step_by(3) {
        let delay = if moments::has_fixed_moment(&scenario) { moments::delay_of_seed(&scenario, seed) } else { 0 };
        let moved = moments::delayed(&longer, delay);
        for variant in [&longer, &moved] {
            let case = Case { blind: true, ..Case::new(variant, scenario.usual_profile(), seed) };
            assert!(!RunRequest::of(&case).run().breaks_limits, "seed {seed} of {text}");
        }
    }
    true
}

/// Returns a file that may also have a limit on time, random faults or no limit at all, and an io_timeout to try.
fn varied_file(number: u64) -> (String, u64) {
    let (mut text, dice) = (users_file(1_000 + number), &mut RandomStream::new(number, "a variation"));
    let time = dice.within(Range::new(60, 300));
    if dice.one_in(2) {
        text = text.replace("lease = 'db'", &format!("lease = 'db'\nrestart_within = '0s..{time}s'"));
        text = text.replace("standby = ['B']", &format!("standby = ['B']\nactive_within = '0s..{time}s'"));
    }
    if dice.one_in(2) {
        text.truncate(text.find("[expect]").unwrap());
    }
    let faults = ["", "", "latency = '1ms..2s'", "power-loss = { every = '300s' }", "io-error = { one_in = 200 }"];
    (format!("{text}[faults]\n{}\n", dice.one_of(&faults).unwrap()), dice.within(Range::new(5, 20)))
}

/// Returns the ruling of the gate.
fn ruling_of_all(number: u64) -> String {
    let (folder, (text, io_timeout)) = (folder(&format!("one-ruling-{number}")), varied_file(number));
    std::fs::write(folder.join("my.toml"), &text).unwrap();
    let (set, options) = (format!("io_timeout={io_timeout}"), "--seeds 4 -j1 --json out.json");
    run(&folder, &format!("what-if my.toml --sweep {set} --set no_path_retry=12 {options}"), 0);
    let point = json(&folder.join("out.json"))["points"][0].clone();
    run(&folder, &format!("what-if my.toml --set {set},no_path_retry=12 --set io_timeout=3 {options} --force"), 0);
    let column = json(&folder.join("out.json"))["columns"][0].clone();
    leaselab_in(&folder, &format!("gate my.toml --quick --set {set},no_path_retry=12 {options} --force"));
    let ruling = json(&folder.join("out.json"))["results"].as_array().unwrap().last().unwrap()["verdict"].clone();
    assert_eq!([&point["gate"], &column["gate"]], [&ruling; 2], "{set}: {text}");
    // Their own runs can only add to what the gate has found.
    assert!(ruling == "holds" || point["standing"] != "good" && column["verdict"] != "holds", "{set}: {text}");
    println!("RULINGS {number} {ruling} {} {}", column["verdict"], point["standing"]);
    ruling.as_str().unwrap().to_owned()
}

#[test]
#[ignore = "slow"]
fn gate_comparison_and_sweep_give_one_ruling() {
    let rulings = map_in_parallel(width(6..10, depth(0..12, 0..200)), 2, &|| true, ruling_of_all);
    assert!(["holds", "violated"].iter().all(|ruling| rulings.iter().any(|it| it == ruling)), "{rulings:?}");
}

#[test]
#[ignore = "slow"]
fn gate_what_if_and_library_agree_and_green_hides_no_harm() {
    let is_wide = is_wide();
    let greens = map_in_parallel(0..width(6, depth(8, 300)), 2, &|| true, |number| judge_in_all_ways(number, is_wide));
    println!("{} of {} files are green", greens.iter().filter(|is_green| **is_green).count(), greens.len());
    assert!(greens.contains(&true) && greens.contains(&false), "{greens:?}");
}
