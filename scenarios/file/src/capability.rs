//! Capabilities: what a simulator must be able to do in order to find the bugs that such systems have had. A scenario
//! uses a capability through its faults, its script or its hosts, so the scenario file alone determines which
//! capabilities it uses. The generated documents list the scenarios of each capability.
//!
//! A scenario with a `[check]` table is not simulated: the model checker searches its state space, whose kind and
//! faults are in a `Plan`.

use crate::cluster::HostPlan;
use crate::commands::AdminCommand;
use crate::faults::Fault;
use crate::scenario::{Anchor, Command, IoOutcome, Moment, Scenario, ScriptedEvent};
use model::checker::plan::{BallotPlan, Plan, TimedPlan};
use model::setup::Device;

/// A capability, by its number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Capability(u8);

/// The description of each capability, in the order of their numbers.
const TITLES: [&str; 20] = [
    "I/O of several hosts interleaves sector by sector; issue, effect and completion are three moments",
    "writes that time out and land later, even after a reset",
    "reads that are sampled early and delivered late, and the other way round",
    "hosts and daemons crash at any moment and begin another life",
    "hosts and processes pause, with clocks that go on and clocks that do not",
    "clocks that begin anywhere",
    "steps of the wall clock",
    "clocks that drift",
    "the watchdog daemon and its device: phases, closes that ping, crashes, late and frozen devices",
    "torn writes, reads that are not atomic, rot, foreign data",
    "errors and time-outs, of reads and of writes by themselves",
    "storage that is cut off, for one host or all",
    "clients that outlive their connection or their daemon, exit at any moment, ignore signals, send garbage",
    "hosts that are configured differently: timeouts, watchdogs, sizes, host ids, num_hosts, profiles",
    "administrators who join, leave and initialise meanwhile",
    "completions that come late, out of order, or to a command that gave them up",
    "stalls of one task inside a host",
    "the disk image edited directly",
    "quiescence: everything is healed, and then each lease must be granted within a bound",
    "VMs, their failover by the manager, and people who tell it what is not true",
];

// The number of each capability: its place in `TITLES`, counted from 1.
const INTERLEAVED_IO: u8 = 1;
const LATE_WRITES: u8 = 2;
const LATE_READS: u8 = 3;
const CRASHES: u8 = 4;
const PAUSES: u8 = 5;
const CLOCK_OFFSETS: u8 = 6;
const WALL_CLOCK_STEPS: u8 = 7;
const CLOCK_DRIFT: u8 = 8;
const WATCHDOG: u8 = 9;
const DAMAGED_DATA: u8 = 10;
const IO_ERRORS: u8 = 11;
const CUT_STORAGE: u8 = 12;
const UNRULY_CLIENTS: u8 = 13;
const MIXED_CONFIGURATIONS: u8 = 14;
const ADMINISTRATORS: u8 = 15;
const LATE_COMPLETIONS: u8 = 16;
const TASK_STALLS: u8 = 17;
const EDITED_DISK: u8 = 18;
const QUIESCENCE: u8 = 19;
const VIRTUAL_MACHINES: u8 = 20;

impl Capability {
    pub fn all() -> impl Iterator<Item = Capability> {
        (1..=TITLES.len() as u8).map(Capability)
    }

    /// Returns the short name: `CAP1` and so on.
    pub fn id(self) -> String {
        format!("CAP{}", self.0)
    }

    /// Returns a short description.
    pub const fn title(self) -> &'static str {
        TITLES[self.0 as usize - 1]
    }

    /// Returns the faults that provide this capability. Empty if only the setup of a scenario provides it.
    pub const fn faults(self) -> &'static [Fault] {
        use Fault::*;
        match self.0 {
            LATE_WRITES => &[LateWrite, GhostLands, NearTimeout],
            LATE_READS => &[LateAnswer, SplitRead, StaleRead, NearTimeout],
            CRASHES => &[PowerLoss, DaemonKill, Reinstall],
            PAUSES => &[HostPause, ClockStop, DaemonStall, ProcessStop],
            WALL_CLOCK_STEPS => &[WallClockStep],
            CLOCK_DRIFT => &[Drift, ClockJump],
            WATCHDOG => &[WdmdKill, WdmdStall],
            DAMAGED_DATA => &[Torn, TornInside, SplitRead, Rot, Misdirect, Decay, TornNeighbours],
            IO_ERRORS => &[IoError, LostAnswer, ShortIo, PathFails, ReadsFail, WritesFail, NearTimeout],
            CUT_STORAGE => &[CutOne, CutAll, PathFails],
            UNRULY_CLIENTS => &[HangUp, ExitMidRequest, ExitHolding, IgnoreTerm, SlowDeath, Garbage, DaemonKill],
            ADMINISTRATORS => &[Leave, Init, Shutdown, Used],
            LATE_COMPLETIONS => &[SlowIo, LateAnswer, LateWrite, NearTimeout],
            TASK_STALLS => &[TaskStall],
            EDITED_DISK => &[Edit, Decay, Init, Rollback, SplitDisk],
            // Only the faults of LVM follow those about virtual machines and sanlock 5.
            VIRTUAL_MACHINES => Fault::ALL.split_at(LvmlockdKill.index()).0.split_at(CutLink.index()).1,
            _ => &[],
        }
    }

    /// Returns whether a scenario uses this capability, in its runs or in the state space of its `[check]` table.
    pub fn is_used_by(self, scenario: &Scenario) -> bool {
        let faults = self.faults().iter().any(|fault| scenario.may_inject(*fault));
        faults || self.is_used_by_script(scenario) || self.is_used_by_setup(scenario) || self.is_used_by_check(scenario)
    }

    /// Returns whether the script uses the capability in another way than by a fault.
    fn is_used_by_script(self, scenario: &Scenario) -> bool {
        scenario.script.iter().any(|event| match (self.0, &event.command) {
            (LATE_WRITES, Command::Io { write: true, fate: IoOutcome::Timed { .. }, .. }) => true,
            (LATE_READS, Command::Io { write: false, fate: IoOutcome::Timed { .. }, .. }) => true,
            (LATE_COMPLETIONS, Command::Io { fate: IoOutcome::Timed { .. }, .. }) => true,
            (ADMINISTRATORS, Command::Join(_) | Command::Leave(_) | Command::Admin(AdminCommand::Config(..))) => true,
            (MIXED_CONFIGURATIONS, Command::Admin(AdminCommand::InitAs { .. })) => true,
            // An event that waits for a test of wdmd aims at a phase of the watchdog.
            (WATCHDOG, _) => matches!(event, ScriptedEvent { anchor: Anchor::After { what: Moment::Test, .. }, .. }),
            _ => false,
        })
    }

    fn is_used_by_setup(self, scenario: &Scenario) -> bool {
        let hosts = &scenario.hosts;
        let simulated = scenario.check.is_none();
        match self.0 {
            INTERLEAVED_IO => hosts.len() > 1,
            CLOCK_OFFSETS => simulated && hosts.iter().any(|host| host.clock.low < host.clock.high),
            CLOCK_DRIFT => hosts.iter().any(|host| host.drift_ppm.low < host.drift_ppm.high || host.drift_ppm.low != 0),
            WATCHDOG => hosts.iter().any(|host| host.device != Device::Exact || !host.use_watchdog),
            MIXED_CONFIGURATIONS => has_mixed_configurations(scenario),
            QUIESCENCE => simulated && scenario.run.heal,
            VIRTUAL_MACHINES => !scenario.vms.is_empty(),
            _ => false,
        }
    }

    /// Returns whether paths through the state space of the `[check]` table may use the capability.
    fn is_used_by_check(self, scenario: &Scenario) -> bool {
        // `None` means "without limit".
        let any = |number: Option<u8>| number != Some(0);
        match scenario.check.as_ref().map(|check| &check.plan) {
            None => false,
            Some(Plan::Ballots(plan)) => self.is_used_by_ballots(plan, any(plan.crashes), any(plan.late_writes)),
            Some(Plan::HostIds(plan) | Plan::Leases(plan) | Plan::Machines(plan)) => self.is_used_by_timed_world(plan),
            Some(Plan::Pool(_)) => self.0 == UNRULY_CLIENTS,
            Some(Plan::Lvm(plan)) => self.0 == CRASHES && plan.power_losses || self.0 == CUT_STORAGE && plan.cuts,
            Some(Plan::Cluster(_)) => matches!(self.0, CRASHES | CUT_STORAGE),
        }
    }

    /// Returns whether a state space of ballots uses the capability. `crashes` and `late` state whether it has crashes
    /// and late writes.
    fn is_used_by_ballots(self, plan: &BallotPlan, crashes: bool, late: bool) -> bool {
        match self.0 {
            LATE_WRITES => late,
            LATE_READS => true,
            CRASHES => crashes,
            DAMAGED_DATA => plan.torn_blocks,
            EDITED_DISK => plan.broken.is_some(),
            _ => false,
        }
    }

    fn is_used_by_timed_world(self, plan: &TimedPlan) -> bool {
        match self.0 {
            LATE_WRITES => plan.late_renewals || plan.late_for_ever,
            CRASHES => true,
            PAUSES => plan.stalls || plan.pauses_with_clock,
            CLOCK_DRIFT => plan.lost_ticks > 0,
            WATCHDOG => true,
            CUT_STORAGE | LATE_COMPLETIONS => plan.slow_io,
            UNRULY_CLIENTS => plan.daemon_kills,
            _ => false,
        }
    }
}

/// Returns whether the hosts or the areas of a scenario are configured differently, or two hosts have one host id.
fn has_mixed_configurations(scenario: &Scenario) -> bool {
    let hosts = &scenario.hosts;
    let simulated = scenario.check.is_none();
    let is_at_odds_with_first = |other: &HostPlan| {
        let first = &hosts[0];
        (first.io_timeout, first.watchdog, first.profile) != (other.io_timeout, other.watchdog, other.profile)
            || (0..scenario.lockspaces.len()).any(|index| first.host_id_in(index) == other.host_id_in(index))
    };
    hosts.iter().skip(1).any(is_at_odds_with_first)
        // Each host draws its own value from a range.
        || simulated && hosts.iter().any(|host| host.io_timeout.low < host.io_timeout.high)
        // A state space of ballots must state `num_hosts`, so only a simulation counts.
        || scenario.resources.iter().any(|resource| simulated && resource.num_hosts != 0)
        || scenario.resources.iter().any(|resource| resource.geometry != scenario.geometry)
        || scenario.lockspaces.iter().any(|lockspace| lockspace.geometry != scenario.geometry)
}

impl Scenario {
    /// Returns whether this fault may happen in the scenario, at random or by the script.
    pub fn may_inject(&self, fault: Fault) -> bool {
        self.faults.get(fault).is_some() || self.script.iter().any(|event| event.command.fault() == Some(fault))
    }
}
