//! Runs many seeds of a scenario for each of three io_timeouts, and prints how long a failover takes.
//!
//! `cargo run --example campaign`

use scenarios::{BadScenario, Campaign, ProfileName, Scenario, run_campaign};

/// Returns the median time from the power loss of an owner to the next owner, in seconds.
fn median_failover(io_timeout: u32) -> Result<f64, BadScenario> {
    let text = format!(
        r#"# Host A owns the lease, loses power, and stays off.
        [[host]]
        io_timeout = {io_timeout}
        [[host]]
        io_timeout = {io_timeout}
        starts = "100s"
        [workload]
        hold = "1h"
        [[event]]
        at = "200s..240s"
        host = "A"
        do = "power-loss"
        [run]
        duration = "10min"
        heal = false"#
    );
    let scenario = Scenario::parse("failover", "the example", &text)?;
    let profile = ProfileName::Sanlock385;
    let campaign =
        Campaign { scenario: &scenario, profile, seeds: 0..50, jobs: 2, stop_at_violation: false, prepare: None };
    // The first function can end the campaign early. The second receives the outcome of each seed, in order.
    let summary = run_campaign(&campaign, &|| true, &mut |_| {});
    Ok(summary.next_owner.quantile(0.5).expect("each run loses an owner").seconds)
}

fn main() -> Result<(), BadScenario> {
    for io_timeout in [5, 10, 20] {
        println!("io_timeout {io_timeout:>2}: the next owner takes over after {:.0} s", median_failover(io_timeout)?);
    }
    Ok(())
}

/// Other hosts wait for 8 io_timeouts and the watchdog's 60 s, from the last renewal that they have seen.
#[test]
fn a_failover_takes_about_140_seconds() {
    let seconds = median_failover(10).unwrap();
    assert!((120.0..170.0).contains(&seconds), "{seconds}");
}
