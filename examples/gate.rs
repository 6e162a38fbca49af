//! Gates a scenario file, and has stateright check Disk Paxos. In your crate, these are two `#[test]`s.
//!
//! `cargo test --example gate` runs them, and `cargo run --example gate` prints the report of a red gate.

fn main() -> Result<(), leaselab::Error> {
    print!("{}", leaselab::Gate::new(["examples/outage.toml"]).set("io_timeout=5").quick().run()?);
    Ok(())
}

#[test]
fn the_vm_survives_the_outage() {
    leaselab::Gate::new(["examples/outage.toml"]).quick().run().unwrap().assert_green();
}

#[test]
fn no_ballot_has_two_winners() {
    leaselab::ModelCheck::new("check-ballots-2").run().unwrap().assert_green();
}
