//! Tests the clocks of hosts: drift, stops and changes of the rate.

use lease_core::numbers::{Span, Time};
use model::HostClock;
use model::instant::Instant;
use proptest::prelude::*;

const NOON: Instant = Instant::from_secs(1_000);

#[test]
fn a_clock_without_drift_goes_with_true_time() {
    let clock = HostClock::starting(NOON, Time::from_secs(50), 0);
    assert_eq!(clock.at(NOON.after_micros(7)), Time::from_secs(50).after(Span::from_micros(7)));
    assert_eq!(clock.first_showing(Time::from_secs(60)), Instant::from_secs(1_010));
    assert_eq!(clock.first_showing(Time::from_secs(40)), NOON, "it shows more than that from the start");
}

#[test]
fn two_hundred_parts_per_million_are_28_milliseconds_in_140_seconds() {
    let fast = HostClock::starting(NOON, Time::from_secs(50), 200);
    let slow = HostClock::starting(NOON, Time::from_secs(50), -200);
    let later = NOON.after_micros(140_000_000);
    assert_eq!(fast.at(later).since(Time::from_secs(190)), Span::from_millis(28));
    assert_eq!(Time::from_secs(190).since(slow.at(later)), Span::from_millis(28));
}

#[test]
fn a_stopped_clock_shows_one_time_and_never_reaches_another() {
    let clock = HostClock { stopped: true, ..HostClock::starting(NOON, Time::from_secs(50), 0) };
    assert_eq!(clock.at(Instant::from_secs(5_000)), Time::from_secs(50));
    assert_eq!(clock.first_showing(Time::from_secs(50)), NOON);
    assert_eq!(clock.first_showing(Time::from_secs(51)), Instant::NEVER);
}

#[test]
fn a_bent_clock_loses_nothing() {
    let clock = HostClock::starting(NOON, Time::from_secs(50), 0);
    let bent = HostClock { ppm: 100_000, ..clock.rebased(Instant::from_secs(1_010)) };
    assert_eq!(bent.at(Instant::from_secs(1_010)), Time::from_secs(60));
    assert_eq!(bent.at(Instant::from_secs(1_020)), Time::from_secs(71));
}

proptest! {
    #[test]
    fn a_time_is_shown_from_its_first_moment_on_and_not_before(
        from in 0..10_u64.pow(12), shown in 0..10_u64.pow(12), ppm in -900_000..2_000_000, ahead in 0..10_u64.pow(12)
    ) {
        let clock = HostClock::starting(Instant(from), Time::from_micros(shown), ppm);
        let time = Time::from_micros(shown + ahead);
        let first = clock.first_showing(time);
        prop_assert!(clock.at(first) >= time);
        if first > clock.from_true {
            prop_assert!(clock.at(Instant(first.0 - 1)) < time);
        }
    }
}
