//! Tests that every scenario still runs as when its digest was recorded, under each profile. The quick test runs
//! the first seed, and the deep one also the first 25.
//!
//! A change that should not affect runs must not change a digest. If a change is meant to affect an engine or the
//! world, record the digests again and state the reason: `cargo test -p scenarios --test main -- --ignored write`.

use crate::depth::is_deep;
use scenarios::{Scenario, catalogue, simulate};
use std::fmt::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A file of digests, and the number of seeds in each digest.
type Recorded = (&'static str, u64);

const QUICK: Recorded = ("tests/data/digests-quick.txt", 1);
const DEEP: Recorded = ("tests/data/digests.txt", 25);

fn digests(stories: &[Scenario], seeds: u64) -> String {
    let digest = |story: &Scenario| {
        let mut line = story.name.clone();
        for profile in story.profiles() {
            let all = (0..seeds).map(|seed| simulate(story, profile, seed, &mut ()).digest);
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

fn check((file, seeds): Recorded) {
    let known = std::fs::read_to_string(file).expect("is there");
    let found = digests(&catalogue(), seeds);
    let moved = found.lines().filter(|line| !known.lines().any(|known| known == *line)).collect::<Vec<_>>();
    assert!(moved.is_empty(), "moved:\n{}", moved.join("\n"));
    assert_eq!(known.lines().count(), catalogue().len(), "one line for each story");
}

#[test]
fn every_story_goes_as_before() {
    check(QUICK);
    if is_deep() {
        check(DEEP);
    }
}

fn write((file, seeds): Recorded) {
    std::fs::write(file, digests(&catalogue(), seeds)).expect("can be written");
}

#[test]
#[ignore = "writes scenarios/tests/data/digests-quick.txt"]
fn write_quick() {
    write(QUICK);
}

#[test]
#[ignore = "writes scenarios/tests/data/digests.txt"]
fn write_deep() {
    write(DEEP);
}
