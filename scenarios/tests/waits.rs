//! Tests the quantiles of waiting times.

use scenarios::{Wait, Waits};

#[test]
fn a_wait_that_was_not_over_is_never_missing() {
    let mut waits = Waits::default();
    assert_eq!(waits.quantile(0.5), None);
    (1..=8).for_each(|second| waits.add(Wait::Over(second * 1_000_000)));
    let told = |waits: &Waits, share| waits.quantile(share).map(|found| (found.seconds, found.most));
    assert_eq!((told(&waits, 0.5), told(&waits, 0.99)), (Some((4.0, Some(4.0))), Some((8.0, Some(8.0)))));
    // Two waits outlast their runs of 5 s. Nothing is known about them after that, so they may be the longest of
    // the ten.
    waits.merge(&Waits { longer: [(50, 2)].into(), ..Waits::default() });
    assert_eq!(told(&waits, 0.4), Some((4.0, Some(4.0))));
    assert_eq!(told(&waits, 0.5), Some((5.0, Some(5.0))));
    assert_eq!(told(&waits, 0.8), Some((6.0, Some(8.0))));
    assert_eq!(told(&waits, 1.0), Some((8.0, None)));
}
