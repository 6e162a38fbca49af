//! Draws timeouts with proptest, and lets it shrink a failure.
//!
//! The claim is that each io_timeout of up to 20 s brings a volume back within 200 s after its host has died. That is false,
//! and proptest finds the shortest timeout that refutes it.
//!
//! `cargo run --example draw_timeouts`

use leaselab::{Gate, Report};
use proptest::prop_assert;
use proptest::test_runner::{Config, RngSeed, TestError, TestRunner};

const HOST_DIES: &str = r#"
run = { profile = "sanlock_3_8_5", duration = "300s", heal = false }
cluster = { hosts = 2 }
volume_group = [{ name = "vg0" }]
volume = [{ name = "data", on = "A", standby = ["B"] }]
event = [{ at = "100s..150s", host = "A", do = "power-loss" }]
expect = { max_downtime = "200s" }
"#;

fn gate(io_timeout: u32) -> Report {
    Gate::new([HOST_DIES]).set(format!("io_timeout={io_timeout}")).seeds(0..20).run().expect("the scenario is valid")
}

/// Returns the shortest io_timeout that refutes the claim, with the report of its gate.
fn counterexample() -> Option<(u32, String)> {
    let config = Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::with_cases(20) };
    let result = TestRunner::new(config).run(&(5..=20_u32), |io_timeout| {
        let report = gate(io_timeout);
        prop_assert!(report.is_green(), "{}", report);
        Ok(())
    });
    match result {
        Ok(()) => None,
        Err(TestError::Fail(report, io_timeout)) => Some((io_timeout, report.to_string())),
        Err(TestError::Abort(why)) => panic!("{why}"),
    }
}

fn main() {
    match counterexample() {
        Some((io_timeout, report)) => println!("io_timeout {io_timeout} is too long:\n{report}"),
        None => println!("The claim has held."),
    }
}

#[test]
#[ignore = "slow"]
fn proptest_shrinks_to_the_edge() {
    let (io_timeout, report) = counterexample().expect("the claim is false");
    assert!(report.contains("I-UP") && report.contains(&format!("--set io_timeout={io_timeout}")), "{report}");
    gate(io_timeout - 1).assert_green();
}
