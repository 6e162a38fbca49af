//! Compares `simulate` and `check` on generated files of the kind that users write.

use crate::check::derived_verdicts::Checked;
use crate::support::{depth, folder, run, unwrapped, width};
use model::checker::intern::mix;
use scenarios::{Scenario, SplitBrainSearch};

const SIMULATED_SEEDS: u64 = 40;
const TIMED: [&str; 11] = [
    "cut",
    "cut-all",
    "path-fails",
    "power-loss",
    "kill-daemon",
    "stall-daemon",
    "stall-wdmd",
    "pause-host",
    "stop-clock",
    "writes-fail",
    "cut",
];
const OF_VMS: [&str; 4] = ["cut-link", "confirm-rebooted", "crash-vm", "migrate-vm"];
const RANDOM: [&str; 9] = [
    "slow-io",
    "late-write",
    "late-answer",
    "io-error",
    "lost-answer",
    "split-read",
    "hang-up",
    "slow-death",
    "stale-read",
];

struct Dice(u64);

impl Dice {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.0 += 1;
        choices[(mix(self.0) % choices.len() as u64) as usize]
    }
}

fn users_file(seed: u64) -> String {
    let mut dice = Dice(seed << 20 | 1 << 15);
    let (profile, leases) = dice.pick(&[
        ("sanlock_3_8_5", ""),
        ("sanlock_5_1", ""),
        ("sanlock_5_1", "caw"),
        ("sanlock_5_1", "caw"),
        ("hardened", "caw"),
        ("hardened", ""),
    ]);
    let use_of_leases = dice.pick(&[
        "",
        "workload.hold = '100s..600s'",
        "workload = { processes = 1, hold = '200s', shared_one_in = 2 }",
        "resource = [{ name = 'db' }]\nvm = [{ name = 'db', lease = 'db' }]",
        "vm = [{ name = 'db' }]",
        "volume_group = [{ name = 'vg0' }]\nvolume = [{ name = 'db', on = 'A', standby = ['B'] }]",
    ]);
    let watchdog = dice.pick(&["", "", "", "", ", device = 'frozen'", ", use_watchdog = false"]);
    let storage = dice.pick(&["", "", "", "reconnect = '20s'", "served_by = 'B'", "fails_after = '30s'"]);
    let mut lines = vec![
        format!("run = {{ profile = '{profile}', duration = '8min' }}"),
        format!(
            "cluster = {{ hosts = {}, io_timeout = {}{watchdog} }}",
            dice.pick(&[2, 2, 2, 3]),
            dice.pick(&[10, 10, 10, 10, 10, 5, 20, 40])
        ),
        format!("storage = [{{ {storage} }}]"),
        use_of_leases.to_owned(),
    ];
    if !leases.is_empty() && !use_of_leases.contains("volume") {
        lines.push(format!("lockspace = [{{ leases = '{leases}' }}]"));
    }
    let (timed, lasts) = (dice.pick(&TIMED), dice.pick(&[2, 15, 45, 70, 200]));
    let (random, of_vm) = (dice.pick(&RANDOM), dice.pick(&OF_VMS));
    let table = format!("faults.{timed} = {{ every = '200s', lasts = '{lasts}s' }}");
    let event = format!("event = [{{ at = '60s..90s', host = 'A', do = '{timed}', lasts = '{lasts}s' }}]");
    lines.push(dice.pick(&["", &table, if timed == "cut-all" { &table } else { &event }]).to_owned());
    lines.extend(dice.pick(&[true, false]).then(|| format!("faults.{random} = {{ one_in = 10 }}")));
    lines.extend(use_of_leases.contains("vm =").then(|| format!("faults.{of_vm} = {{ every = '100s' }}")));
    let text = lines.join("\n");
    format!(
        "{text}\nexpect.beyond = {}\n",
        !watchdog.is_empty() || text.contains("stop-clock") || text.contains("stale-read")
    )
}

fn compare(half: u64) {
    let (folder, mut wrong) = (folder(&format!("differential-{half}")), Vec::new());
    for seed in (half..width(2, depth(6, 200))).step_by(2) {
        let text = users_file(seed);
        std::fs::write(folder.join("my.toml"), &text).unwrap();
        let scenario = Scenario::parse("my", "my.toml", &text).unwrap();
        let simulated =
            SplitBrainSearch::new(scenario.usual_profile(), 1, &|| true).first(&scenario, 0..SIMULATED_SEEDS);
        let Checked { status, text: output, result, derived } = Checked::of(&folder, "my.toml --trace my.trace");
        // A lesser violation is red, but must not stand for a search that claims to exclude the split brain.
        let property = result["property"].as_str().and_then(model::history::Property::from_id);
        let is_qualified = derived["not_searched"][0].is_string() || derived["has_unproved_timeouts"] == true;
        println!(
            "{seed}: simulated {simulated:?}, status {status}, {property:?}, qualified {is_qualified}, needs {}",
            derived["path_needs"]
        );
        let is_missed = simulated.is_some() && !property.is_some_and(|it| it.rule().is_split_brain) && !is_qualified;
        let is_explained = status != 1
            || result["trace"].is_string()
            || unwrapped(&output).contains("the simulator does not follow the path");
        if result["trace"].is_string() {
            run(&folder, "replay my.trace", 0);
        }
        if is_missed
            || !is_explained
            || status == 1 && property.is_none()
            || is_qualified && output.starts_with("No invariant is violated")
        {
            wrong.push(format!("file {seed}, simulated {simulated:?}:\n{text}\n{output}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_simulated_split_brain_meets_an_unqualified_verdict_in_even_files() {
    compare(0);
}

#[test]
fn no_simulated_split_brain_meets_an_unqualified_verdict_in_odd_files() {
    compare(1);
}
