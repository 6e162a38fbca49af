//! A failover agent that writes to an external store while it owns a lease.
//!
//! The lease never has two owners, but a write can still be in flight when the next owner begins. The store is safe only if
//! it refuses such writes. The version of the lease serves as the *fencing token* for that.
//!
//! `cargo run --example fenced_agent` prints the failure without the token.

use leaselab::{Cluster, Error, Request, Sim};
use std::time::Duration;

const CRASHES: &str = r#"
cluster = { hosts = 3, io_timeout = 5 }
workload = { processes = 0 }
faults = { latency = "1ms..200ms", power-loss = { every = "120s" } }
run = { profile = "hardened", duration = "20min" }
"#;

/// A write needs up to this long to reach the store, which is longer than a takeover.
const DELAY_SECS_MAX: u64 = 180;

#[derive(Default)]
struct Store {
    checks_token: bool,
    /// The token of each accepted write.
    log: Vec<u64>,
}

impl Store {
    fn write(&mut self, token: u64) {
        if !self.checks_token || self.log.last().is_none_or(|last| token >= *last) {
            self.log.push(token);
        }
    }
}

enum Agent {
    Standby,
    Asking(Request),
    Active { token: u64 },
}

impl Agent {
    /// Is called once a second, and returns the token of a write to send.
    fn tick(&mut self, cluster: &mut Cluster<'_>, host: &str) -> Result<Option<u64>, Error> {
        match *self {
            Agent::Standby if cluster.view().has_joined(host) => {
                *self = Agent::Asking(cluster.start_acquire(host, "R1")?)
            }
            Agent::Standby => {}
            Agent::Asking(request) => {
                if let Some(reply) = cluster.reply(request) {
                    *self = reply.version().map_or(Agent::Standby, |token| Agent::Active { token });
                }
            }
            Agent::Active { token } if cluster.view().owners("R1").contains(&host) => return Ok(Some(token)),
            // The agent has died with its host or was killed by sanlock, and starts again.
            Agent::Active { .. } => *self = Agent::Standby,
        }
        Ok(None)
    }
}

fn simulate(checks_token: bool) -> Result<(), Error> {
    Sim::new(CRASHES).seeds(0..10).run(|cluster| {
        let mut store = Store { checks_token, ..Store::default() };
        let mut agents = ["A", "B", "C"].map(|host| (host, Agent::Standby));
        let mut in_flight = Vec::new();
        for second in 0..900 {
            for (host, agent) in &mut agents {
                let delay = (cluster.seed() + second) * 37 % DELAY_SECS_MAX;
                in_flight.extend(agent.tick(cluster, host)?.map(|token| (second + delay, token)));
            }
            in_flight.extract_if(.., |(due, _)| *due <= second).for_each(|(_, token)| store.write(token));
            assert!(store.log.is_sorted(), "the store has accepted the write of an earlier owner");
            cluster.run_for(Duration::from_secs(1))?;
        }
        Ok(())
    })
}

fn main() {
    println!("{}", simulate(false).expect_err("a late write corrupts the store"));
}

#[test]
fn a_lease_alone_does_not_protect_the_store() {
    let error = simulate(false).unwrap_err();
    assert!(error.to_string().contains("the write of an earlier owner"), "{error}");
}

#[test]
fn a_fencing_token_does() -> Result<(), Error> {
    simulate(true)
}
