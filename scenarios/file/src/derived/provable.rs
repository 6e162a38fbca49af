//! Finds what a file has and the proof of the ballot lacks. Only what is listed here is accepted, so a new fault or key
//! prevents a proof until someone has thought about it.

use super::DerivedWorlds;
use super::settings::Covered;
use crate::faults::Fault;
use crate::scenario::{Command, IoOutcome};
use crate::world::those_that_apply;
use model::checker::plan::Plan;

const COVERED: Covered = Covered {
    tables: "disk faults limits event run expect behaviours check",
    keys: &[
        (
            &["cluster", "host"],
            "hosts no_path_retry polling_interval fast_io_fail_tmo io_timeout watchdog test_interval kill_grace starts release profile label id name",
        ),
        (&["storage"], "name fails_after no_path_retry polling_interval fast_io_fail_tmo"),
        (&["lockspace", "resource"], "name storage io_timeout leases format lockspace num_hosts"),
        (&["workload"], "processes style hold idle retry respawn rejoin reboot inquire zero_hold_one_in"),
    ],
};

/// To a ballot, each of these is a delay, an error or a crash.
fn is_covered(fault: Fault) -> bool {
    use Fault::*;
    matches!(fault, SlowIo | NearTimeout | LateWrite | LateAnswer | IoError | LostAnswer | ShortIo | SplitRead | Torn)
        || matches!(fault, ReadsFail | WritesFail | CutOne | CutAll | PathFails | PowerLoss | GhostLands)
}

fn is_covered_event(command: &Command) -> bool {
    match command {
        Command::Spawn(_) | Command::Acquire(..) | Command::Release(..) => true,
        Command::Join(_) | Command::PowerOn | Command::Mend => true,
        Command::Io { fate: IoOutcome::Timed { .. } | IoOutcome::Split { .. }, .. } => true,
        Command::Io { fate: IoOutcome::Struck(fault), .. } => is_covered(*fault),
        other => other.fault().is_some_and(is_covered),
    }
}

impl DerivedWorlds<'_> {
    /// Names the faults, events and settings of the file that the proof does not cover.
    pub fn beyond_proof(&self) -> Vec<&'static str> {
        let scenario = self.scenario;
        let faults = self.asked.faults.iter().filter(|it| it.event.is_none() && !is_covered(it.stated));
        let events = scenario.script.iter().filter(|event| !is_covered_event(&event.command));
        let of_world = match scenario.check.as_ref().map(|check| check.plan) {
            None => Vec::new(),
            Some(Plan::Ballots(plan)) => those_that_apply(&[
                (plan.shared || plan.conversions, "shared leases"),
                (plan.silent_hosts, "silent_hosts"),
                (plan.broken.is_some(), "a broken disk"),
            ]),
            Some(_) => return vec!["worlds other than ballots"],
        };
        let others = those_that_apply(&[
            (self.asked.stray.is_some(), "writes that land after their completion"),
            (scenario.beyond, "faults beyond the fault model"),
            (scenario.external.is_some(), "real daemons"),
        ]);
        let names = faults.map(|fault| fault.stated.id()).chain(events.map(|event| event.word));
        let mut all = Vec::new();
        for name in names.chain(self.keys_outside(&COVERED)).chain(of_world).chain(others) {
            all.extend((!all.contains(&name)).then_some(name));
        }
        all
    }
}
