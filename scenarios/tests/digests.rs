//! Tests that every scenario still runs as when its digest was recorded, with 25 seeds under each profile.
//!
//! A change that should not affect runs must not change a digest. If a change is meant to affect an engine or the
//! world, record the digests again and state the reason: `cargo test --workspace --test scenarios -- --ignored write`.

use crate::depth::sample;
use scenarios::{Scenario, catalogue, simulate};
use std::fmt::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};

const FILE: &str = "scenarios/tests/data/digests.txt";
const SEEDS: u64 = 25;

fn digests(stories: &[Scenario]) -> String {
    let digest = |story: &Scenario| {
        let mut line = story.name.clone();
        for profile in story.profiles() {
            let all = (0..SEEDS).map(|seed| simulate(story, profile, seed, &mut ()).digest);
            let digest = all.fold(0_u64, |sum, digest| sum.rotate_left(7) ^ digest);
            let _ = write!(line, " {digest:016x}");
        }
        line + "\n"
    };
    // Two threads work at the same time. Each takes the next scenario when it is free, because some take much longer
    // than others.
    let next = AtomicUsize::new(0);
    let work = || {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let taken = taken.map_while(|index| Some((index, digest(stories.get(index)?))));
        taken.collect::<Vec<_>>()
    };
    let mut lines = std::thread::scope(|scope| {
        let others = scope.spawn(work);
        let mut lines = work();
        lines.extend(others.join().expect("it ran"));
        lines
    });
    lines.sort_unstable();
    lines.into_iter().map(|(_, line)| line).collect()
}

#[test]
fn every_story_goes_as_before() {
    let known = std::fs::read_to_string(FILE).expect("is there");
    let found = digests(&Vec::from_iter(sample(catalogue(), 16)));
    let moved = found.lines().filter(|line| !known.lines().any(|known| known == *line)).collect::<Vec<_>>();
    assert!(moved.is_empty(), "moved:\n{}", moved.join("\n"));
    assert_eq!(known.lines().count(), catalogue().len(), "one line for each story");
}

#[test]
#[ignore = "writes scenarios/tests/data/digests.txt"]
fn write() {
    std::fs::write(FILE, digests(&catalogue())).expect("can be written");
}
