//! Lets proptest draw a sequence of operations for a simulation, and shrink one that fails.
//!
//! The claim is that an acquire is granted within 10 s whenever no process uses the lease. That is false, because the disk names a dead
//! owner for minutes. proptest reduces a failing sequence to the three operations that show it.
//!
//! `cargo run --example draw_operations`

use leaselab::{Error, Sim};
use proptest::prelude::{Just, Strategy};
use proptest::test_runner::{Config, RngSeed, TestCaseError, TestError, TestRunner};
use proptest::{collection, prop_oneof, sample};
use std::time::Duration;

const IDLE: &str = r#"
cluster = { hosts = 2 }
workload = { processes = 0 }
run = { profile = "hardened", duration = "2h" }
"#;

#[derive(Clone, Copy, PartialEq, Debug)]
enum Operation {
    Acquire(&'static str),
    Release(&'static str),
    Crash(&'static str),
    Boot(&'static str),
    Wait,
}

fn operations() -> impl Strategy<Value = Vec<Operation>> {
    let host = || sample::select(&["A", "B"][..]);
    let operation = prop_oneof![
        host().prop_map(Operation::Acquire),
        host().prop_map(Operation::Release),
        host().prop_map(Operation::Crash),
        host().prop_map(Operation::Boot),
        Just(Operation::Wait),
    ];
    collection::vec(operation, 0..20)
}

fn run(operations: &[Operation]) -> Result<(), Error> {
    // proptest tries many sequences that fail, and only the last one matters.
    Sim::new(IDLE).without_trace_files().run(|cluster| {
        cluster.run_until(Duration::from_secs(60), |view| view.all_joined())?;
        for operation in operations {
            match *operation {
                Operation::Acquire(host) | Operation::Release(host) if !cluster.view().has_joined(host) => {}
                Operation::Acquire(host) => {
                    let (is_unused, asked) = (cluster.view().owners("R1").is_empty(), cluster.elapsed());
                    let reply = cluster.acquire(host, "R1")?;
                    let is_prompt = cluster.elapsed() - asked < Duration::from_secs(10);
                    assert!(!is_unused || reply.is_granted() && is_prompt, "{host} got no unused lease");
                }
                Operation::Release(host) => _ = cluster.release(host, "R1")?,
                Operation::Crash(host) => cluster.crash(host)?,
                Operation::Boot(host) => cluster.boot(host)?,
                Operation::Wait => cluster.run_for(Duration::from_secs(30))?,
            }
        }
        Ok(())
    })
}

fn counterexample() -> Option<Vec<Operation>> {
    let config = Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() };
    match TestRunner::new(config)
        .run(&operations(), |it| run(&it).map_err(|error| TestCaseError::fail(error.to_string())))
    {
        Ok(()) => None,
        Err(TestError::Fail(_, operations)) => Some(operations),
        Err(TestError::Abort(why)) => panic!("{why}"),
    }
}

fn main() {
    println!("{:?}", counterexample());
}

#[test]
fn proptest_shrinks_to_a_dead_owner() {
    use Operation::{Acquire, Crash};
    let operations = counterexample().expect("the claim is false");
    assert!(
        matches!(operations[..], [Acquire(owner), Crash(dead), Acquire(other)] if owner == dead && other != dead),
        "{operations:?}"
    );
}
