//! Computes how often an outage of the storage costs a lease, with the engine (leaselab's implementation of the daemon)
//! in the simulator instead of a formula.
//!
//! Only outages whose length matters are simulated, and each is weighted by its probability. So the result for a
//! million host-years takes seconds. A plain simulation would spend most of its time on outages that change nothing.

use crate::formulas::Setting;
use crate::length::Length;
use model::{Event, Instant, Sink};
use scenarios::{BadScenario, Case, RunRequest, Scenario, Tested};
use sim_disk::PathState;
use std::ops::Range;

/// Lengths within such a step, in seconds, count as equally likely.
const STEP: f64 = 0.25;

/// How often hosts lose their leases, according to the engine.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Simulated {
    /// The lost leases per outage.
    pub share: f64,
    /// Half the width of the 95 % confidence interval.
    pub within: f64,
}

/// Estimates the share of outages that cost a lease, by running one outage for each seed under sanlock 3.8.5. `length`
/// is the distribution of the lengths, of which only those with an uncertain result are simulated. `jobs` is the number
/// of threads.
///
/// # Errors
///
/// Returns an error if no host can have this io_timeout.
pub fn simulated(setting: &Setting, length: &Length, seeds: Range<u64>, jobs: usize) -> Result<Simulated, BadScenario> {
    // Shorter outages never cost a lease, and longer ones always do.
    let (shortest, longest) = (setting.survives(), setting.lost_after() + 1.0);
    let fixed = length.constant();
    let scenario = outage_scenario(setting, fixed.map_or((shortest, longest), |length| (length, length)))?;
    // The runs draw lengths evenly from that range. So weight each by how likely its length really is. On NFS, many
    // outages end at one moment, which a narrower step would mostly miss.
    let density = |at: f64| {
        let end = (at / STEP).ceil() * STEP;
        (length.longer_than(end - STEP) - length.longer_than(end)) / STEP
    };
    let weight = |at: f64| if fixed.is_some() { 1.0 } else { density(at) * (longest - shortest) };
    let weighted_loss = |seed: u64| {
        let mut outage = OutageLength::default();
        let report = RunRequest::of(&Case::new(&scenario, scenario.sanlock_profile(), seed)).sink(&mut outage).run();
        let mut tested = Tested::default();
        tested.add(&scenario, &report);
        // In a recovery, the daemon has lost the lease, and kills its users.
        (if report.outcome.counts.recoveries > 0 { weight(outage.lasted) } else { 0.0 }, tested)
    };
    let count = (seeds.end - seeds.start) as usize;
    let (mut losses, mut tested) = (Vec::new(), Tested::default());
    // `|| true`: never stop early.
    for (loss, of_run) in scenarios::map_in_parallel(seeds, jobs, &|| true, weighted_loss) {
        losses.push(loss);
        tested.merge(&of_run);
    }
    tested.require_all(&scenario)?;
    // Add up the results in the order of the seeds, so that the number of threads does not change the rounding.
    let mean = losses.iter().sum::<f64>() / count as f64;
    let variance = losses.iter().map(|loss| (loss - mean).powi(2)).sum::<f64>() / (count.max(2) - 1) as f64;
    // Add the outages that are too long to be drawn. 1.96 standard errors give the 95 % interval.
    let certain = if fixed.is_some() { 0.0 } else { length.longer_than(longest) };
    Ok(Simulated { share: mean + certain, within: 1.96 * (variance / count as f64).sqrt() })
}

/// Returns a scenario with one host that uses a lease, and one outage that begins at any time between two renewals. The
/// outage lasts from `shortest` to `longest` seconds.
fn outage_scenario(setting: &Setting, (shortest, longest): (f64, f64)) -> Result<Scenario, BadScenario> {
    let (n, period) = (setting.io_timeout, setting.period());
    let millis = |seconds: f64| format!("{}ms", (seconds * 1_000.0).round());
    // By then, the host has joined and holds its lease.
    let begins = 5.0 * n + 50.0;
    let text = format!(
        "# One outage, at any phase of the renewals.\n\n[cluster]\nhosts = 1\nio_timeout = {n}\nstarts = \"0s..1s\"\n\n\
         [[resource]]\n\n[workload]\nprocesses = 1\nhold = \"100000s\"\nidle = \"0s..1s\"\n\n\
         [[event]]\nat = \"{}..{}\"\nhost = \"A\"\ndo = \"cut\"\nlasts = \"{}..{}\"\n\n\
         [run]\nduration = \"{}\"\nheal = false\n\n[expect]\nhardened = \"holds\"\nsanlock_3_8_5 = \"holds\"\n",
        millis(begins),
        millis(begins + 2.0 * period),
        millis(shortest),
        millis(longest),
        millis(begins + 2.0 * period + longest + 5.0)
    );
    Scenario::parse("outage", "an outage", &text)
}

/// Follows the events of a run, and measures how long the host's path to the storage was down.
#[derive(Default)]
struct OutageLength {
    /// When the path failed.
    since: Option<Instant>,
    /// The length of the outage in seconds. Zero until it has ended.
    lasted: f64,
}

impl Sink for OutageLength {
    /// Notes when the path fails, and calculates the length of the outage when it opens again.
    fn event(&mut self, at: Instant, event: &Event) {
        if let Event::PathChanged { state, .. } = event {
            match (state, self.since) {
                (PathState::Open, Some(since)) => self.lasted = at.micros_since(since) as f64 / 1e6,
                _ => self.since = Some(at),
            }
        }
    }
}
