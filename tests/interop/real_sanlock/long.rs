//! Long comparisons: `cargo test --release --test interop -- --ignored --nocapture long::`.

use crate::support::{SANLOCK, folder};
use scenarios::{Campaign, Case, ProfileName, Scenario, SideBySide, catalogue, record, run_campaign, shrink, transfer};
use std::ops::Range;
use std::path::Path;

const PROFILE: ProfileName = ProfileName::Sanlock385;

fn with_real(scenario: Scenario) -> Scenario {
    Scenario { external: Some(real::Sanlock::open(Path::new(SANLOCK), None).unwrap().external()), ..scenario }
}

fn jobs() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Whether the engine shows the violation of a seed, in the whole run or in a shrunk one. `None`: there is none.
fn engine_shows(scenario: &Scenario, seed: u64, traces: &Path) -> Option<bool> {
    let (outcome, mut trace) = record(&Case::new(scenario, PROFILE, seed));
    outcome.verdict.property()?;
    let mut ours = transfer(&trace, None);
    if ours.verdict != trace.verdict {
        let mut candidates = 0..60;
        trace = shrink(&trace, &mut || candidates.next().is_some()).unwrap().trace;
        ours = transfer(&trace, None);
    }
    if ours.verdict == trace.verdict {
        return Some(true);
    }
    std::fs::write(traces.join(format!("{}-{seed}.trace", scenario.name)), trace.to_string()).unwrap();
    std::fs::write(traces.join(format!("{}-{seed}.engine.trace", scenario.name)), ours.to_string()).unwrap();
    let sides = SideBySide::of(&[ours, trace]);
    println!("{} {seed}: {}\n    {:?}", scenario.name, outcome.verdict, sides.first_difference());
    Some(false)
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn the_engine_shows_the_violations_of_swarm() {
        let (scenario, traces) = (&with_real(Scenario::named("swarm").unwrap()), &folder("real-swarm"));
        let last = std::env::var_os("SEEDS").map_or(1_000, |seeds| seeds.to_string_lossy().parse().expect("a number"));
        let share = |seeds: Range<u64>| {
            seeds.step_by(jobs()).filter_map(|seed| engine_shows(scenario, seed, traces)).collect::<Vec<_>>()
        };
        let shown: Vec<bool> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..jobs() as u64).map(|first| scope.spawn(move || share(first..last))).collect();
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });
        let others = shown.iter().filter(|shown| !**shown).count();
        println!("{} violations, of which the engine does not show {others}", shown.len());
        assert!(others <= 10);
    }

    /// A verdict differs if the daemon violates a property that the scenario does not expect, or none of those that the
    /// engine violates in half of the same seeds, or if events of the script hardly happen.
    #[test]
    #[ignore = "long"]
    fn the_catalogue_has_the_verdicts_of_the_profile() {
        let (all, traces, mut run, mut different) = (catalogue(), folder("real-catalogue"), 0, 0);
        for ours in &all {
            let real = with_real(ours.clone());
            if let Some(why) = Case::new(&real, PROFILE, 0).lacks() {
                println!("{}: {why}", real.name);
                continue;
            }
            let [engine, found] = [ours, &real].map(|scenario| {
                let (seeds, jobs) = (1..21, jobs());
                let campaign =
                    Campaign { scenario, profile: PROFILE, seeds, jobs, stop_at_violation: false, prepare: None };
                run_campaign(&campaign, &|| true, &mut |_| {})
            });
            let new = found.violations.iter().find(|it| !ours.expected(PROFILE).names(it.verdict.property().unwrap()));
            let missing =
                engine.violating.iter().find(|(id, seeds)| **seeds >= 10 && !found.violating.contains_key(*id));
            if let Some(outcome) = new.filter(|it| engine_shows(&real, it.seed, &traces) == Some(true)) {
                println!(
                    "{} {}: not expected, but the engine shows it, too: {}",
                    real.name, outcome.seed, outcome.verdict
                );
            }
            missing.inspect(|(id, seeds)| println!("{}: only the engine violates {id}, in {seeds} seeds", real.name));
            let is_missed = engine.happened.iter().zip(&found.happened).any(|(ours, real)| *ours > 3 * real + 5);
            is_missed.then(|| {
                println!("{}: events happen {:?} times, not {:?}", real.name, found.happened, engine.happened)
            });
            (run, different) = (run + 1, different + usize::from(new.is_some() || missing.is_some() || is_missed));
        }
        println!("{run} of {} scenarios have run, and {different} verdicts differ", all.len());
        assert!(100 * run >= 95 * all.len() && 100 * different <= 5 * run);
    }

    /// The sum is for comparisons between builds, and with a busy machine.
    #[test]
    #[ignore = "long"]
    fn digests_of_many_seeds_repeat() {
        let digests = || {
            let scenario = with_real(Scenario::named("daemon-crash").unwrap());
            (0..200)
                .map(|seed| scenarios::run_case(&Case::new(&scenario, PROFILE, seed), &mut ()).digest)
                .collect::<Vec<_>>()
        };
        let (other, own) = (std::thread::spawn(digests), digests());
        assert_eq!(own, other.join().unwrap());
        println!("sum of digests: {:016x}", own.into_iter().fold(0, u64::wrapping_add));
    }
}
