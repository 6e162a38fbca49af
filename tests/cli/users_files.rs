//! Generates files as users write them, with fixed and drawn moments and random limits. `gate`, `what-if` and the library
//! must not contradict each other, and a green gate must hide no harm.

use crate::harness::{again, assert_same_verdicts};
use crate::support::{depth, folder, is_wide, json, run, width};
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

#[test]
fn gate_what_if_and_library_agree_and_green_hides_no_harm() {
    let is_wide = is_wide();
    let greens = map_in_parallel(0..width(4, depth(8, 300)), 2, &|| true, |number| judge_in_all_ways(number, is_wide));
    println!("{} of {} files are green", greens.iter().filter(|is_green| **is_green).count(), greens.len());
    assert!(greens.contains(&true) && greens.contains(&false), "{greens:?}");
}
