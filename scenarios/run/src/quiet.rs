//! Fixed amounts of work for benchmarks of the simulator. The *quiet* cluster only renews its host ids, and the
//! *stormy* one has all kinds of faults. The benchmark measures the time, because this crate has no clock.

use crate::actors::Simulation;
use crate::case::Case;
use crate::simulate::Outcome;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;

/// Three hosts have joined and hold one lease each. There are no faults.
const QUIET: &str = include_str!("quiet.toml");

/// Returns the scenario of three hosts that hold one lease each, without faults.
pub fn quiet_scenario() -> Scenario {
    Scenario::parse("quiet", "quiet.toml", QUIET).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the scenario `swarm`, which has all kinds of faults within the fault model.
pub fn stormy_scenario() -> Scenario {
    Scenario::named("swarm").expect("it is in the catalogue")
}

/// Runs this many actions of the quiet cluster. [`Outcome::host_micros`] then says how much host time they cover.
pub fn quiet(actions: u64) -> Outcome {
    run_actions(&quiet_scenario(), actions)
}

/// Runs this many actions of the quiet cluster with 4096-byte sectors and areas of 1 MiB, which have space for 250
/// hosts instead of 2,000. That must not change the cost of a renewal.
pub fn quiet_4k(actions: u64) -> Outcome {
    let text = format!("{QUIET}\n[disk]\nsector = \"4096\"\nalign = \"1M\"\n");
    let scenario = Scenario::parse("quiet-4k", "quiet.toml", &text).unwrap_or_else(|error| panic!("{error}"));
    run_actions(&scenario, actions)
}

/// Runs this many actions of seed 1 with the engine `hardened`, and discards the events.
fn run_actions(scenario: &Scenario, actions: u64) -> Outcome {
    let case = Case::new(scenario, ProfileName::Hardened, 1);
    let mut nobody = ();
    let mut simulation = Simulation::new(&case, &mut nobody);
    simulation.run_until(actions);
    simulation.outcome()
}
