//! Compares the formulas with the engine.

use crate::depth::sample;
use scenarios::delays::Reconnect;
use tune::formulas::Setting;
use tune::length::Length;
use tune::simulated::simulated;

#[test]
#[ignore = "slow"]
fn the_engine_loses_as_many_leases_if_many_outages_end_at_one_moment() {
    let length = Length::Reconnecting { low: 10.0, high: 100.0, reconnect: Reconnect::Nfs3, margin: 0.0 };
    // The lease lasts from 95.5 to 128 s, and over half of the outages end after 119 s.
    let setting = Setting::new(16.0);
    let (expected, found) = (setting.kills(&length), simulated(&setting, &length, 0..8_000, 2).expect("it can be run"));
    assert!((found.share - expected).abs() <= found.within && found.within < expected / 2.0, "{found:?}, {expected}");
}

#[test]
#[ignore = "slow"]
fn an_outage_costs_the_lease_as_often_as_the_formula_says() {
    for io_timeout in sample([10.0, 15.0, 20.0, 25.0], 4) {
        let setting = Setting::new(io_timeout);
        for part in [-0.2, 0.25, 0.75, 1.1] {
            let length = setting.lost_after() - setting.period() + part * setting.period();
            let found =
                simulated(&setting, &Length::Between { low: length, high: length }, 0..300, 2).expect("it can be run");
            // Four standard deviations of a share that 300 runs measure.
            let within = 4.0 * (0.25 / 300.0_f64).sqrt() * if (0.0..1.0).contains(&part) { 1.0 } else { 0.0 };
            let formula = setting.loses_lease(length);
            assert!((found.share - formula).abs() <= within, "{io_timeout}, {length}: {} and {formula}", found.share);
        }
    }
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "100,000 outages: cargo test --release -p leaselab-tune -- --ignored"]
    fn intervals_cover_the_formula_as_often_as_they_say() {
        let (setting, length) = (Setting::new(10.0), Length::Lognormal { median: 8.0, sigma: 1.0 });
        let truth = setting.kills(&length);
        let covers = |repetition: &u64| {
            let found =
                simulated(&setting, &length, repetition * 100..(repetition + 1) * 100, 2).expect("it can be run");
            (found.share - truth).abs() <= found.within
        };
        let covered = (0..1_000).filter(covers).count();
        assert!((930..=970).contains(&covered), "{covered} of 1000");
    }
}
