//! Follows a takeover step by step: host A dies with a lease, and host B gets it once A counts as dead.
//!
//! `cargo run --example takeover`

use leaselab::{Cluster, Error, Refusal, Reply, Sim};
use std::time::Duration;

const IDLE: &str = r#"
cluster = { hosts = 2, io_timeout = 10 }
workload = { processes = 0 }
run = { profile = "sanlock_3_8_5", duration = "10min" }
"#;

/// Returns the time from the crash to the new owner.
fn take_over(cluster: &mut Cluster<'_>) -> Result<Duration, Error> {
    cluster.run_until(Duration::from_secs(60), |view| view.all_joined())?;
    assert_eq!(cluster.acquire("A", "R1")?, Reply::Granted(1));
    assert_eq!(cluster.acquire("B", "R1")?, Reply::Refused(Refusal::AcquireIdLive));

    cluster.crash("A")?;
    let crashed = cluster.elapsed();
    assert!(cluster.view().owners("R1").is_empty());
    assert_eq!(cluster.view().leader("R1").unwrap().owner, Some("A"), "only time tells the others that A is dead");

    while !cluster.acquire("B", "R1")?.is_granted() {
        cluster.run_for(Duration::from_secs(1))?;
    }
    let leader = cluster.view().leader("R1").unwrap();
    assert_eq!((leader.owner, leader.version), (Some("B"), 2));
    Ok(cluster.elapsed() - crashed)
}

fn main() -> Result<(), Error> {
    Sim::new(IDLE).seeds(0..5).run(|cluster| {
        let time = take_over(cluster)?;
        println!("seed {}: B owns the lease {} s after the crash", cluster.seed(), time.as_secs());
        Ok(())
    })
}

#[test]
fn a_takeover_waits_for_the_watchdog_of_the_owner() -> Result<(), Error> {
    Sim::new(IDLE).seeds(0..20).run(|cluster| {
        // Eight io_timeouts and the watchdog's 60 s, counted from a renewal at most 20 s before the crash.
        let seconds = take_over(cluster)?.as_secs();
        assert!((120..180).contains(&seconds), "{seconds}");
        Ok(())
    })
}
