//! Collects the faults and the kinds of request that a scenario has, from its tables and from its events.

use crate::commands::ClientCommand;
use crate::faults::Fault;
use crate::lvm::LvmOrder;
use crate::profile::ProfileName;
use crate::random::Range;
use crate::scenario::{Area, Command, IoOutcome, Scenario, ScriptedEvent, extras_of};
use crate::strays::ending_of_event;
use crate::vms::VmCommand;
use crate::world::{WorldKind, shortest_timeout};
use lease_core::api::{Mode, Request};
use model::limits::Budget;
use model::lvm::LvmVerb;
use model::manager::PowerManagement;
use sim_disk::Ending;

pub(super) const SECOND: u64 = 1_000_000;

#[derive(Clone, Copy)]
pub(super) struct AskedFault {
    pub(super) stated: Fault,
    /// The fault that a world gets for it. A world has no durations, so this says whether a delay ends in a timeout.
    searched: Fault,
    /// In microseconds. Endless, unless the file says how long.
    pub(super) lasts: Range,
    /// The sectors whose I/O it strikes.
    pub(super) area: Area,
    /// The index of its event. `None`: it is in `[faults]`.
    pub(super) event: Option<usize>,
}

impl AskedFault {
    /// Whether it can stop the pool manager at once. A storage outage does so after a while.
    pub(super) fn ends_pool_manager(&self, scenario: &Scenario) -> bool {
        use Fault::*;
        let kills_agent = |index: usize| scenario.script[index].command == Command::Vm(VmCommand::KillAgent);
        matches!(self.stated, PowerLoss | Fence | Reinstall | DaemonKill | WdmdKill | WdmdStall)
            || self.event.is_some_and(kills_agent)
    }

    /// Returns the fault that has the same effect in a kind of world. `None`: it cannot strike there.
    pub(super) fn stand_in(&self, kind: WorldKind) -> Option<Fault> {
        use Fault::*;
        Some(match (kind, self.stated) {
            _ if self.area == Area::Index => return None,
            (WorldKind::Ballots, _) if self.area == Area::Delta => return None,
            (WorldKind::Ballots, _) => self.searched,
            _ if kind.has_time() && matches!(self.area, Area::Leader | Area::Block) => return None,
            (_, HostPause) if kind.is_scaled() => DaemonStall,
            // The allowance tells these from each other.
            (_, CutOne | CutAll | PathFails | ReadsFail | WritesFail | Revoke | TaskStall | IgnoreTerm | SlowDeath)
                if kind.has_time() =>
            {
                SlowIo
            }
            (WorldKind::Cluster | WorldKind::Lvm, CutOne | CutAll | PathFails) => CutOne,
            (WorldKind::Cluster, LoseAnswers | CrashVm) => CutLink,
            _ => self.searched,
        })
    }
}

pub(super) fn has_event(scenario: &Scenario, is_wanted: impl Fn(&Command) -> bool) -> bool {
    scenario.script.iter().any(|event| is_wanted(&event.command))
}

pub(super) fn has_lvm_command(scenario: &Scenario, wanted: LvmVerb) -> bool {
    has_event(scenario, |command| matches!(command, Command::Lvm(LvmOrder::Run(verb, _)) if *verb == wanted))
}

/// Returns how often `[limits]` lets a fault happen.
pub(super) fn limit(scenario: &Scenario, fault: Fault) -> u32 {
    use Fault::*;
    let budget = match fault {
        PowerLoss | Fence | Reinstall => Budget::Crashes,
        DaemonKill => Budget::DaemonKills,
        WdmdKill => Budget::WdmdKills,
        TaskStall | DaemonStall | WdmdStall | HostPause | ProcessStop => Budget::Stalls,
        CutOne | CutAll | PathFails | Revoke => Budget::Cuts,
        IoError | LostAnswer | ShortIo | ReadsFail | WritesFail => Budget::Errors,
        GhostLands => Budget::Ghosts,
        Torn => Budget::Torn,
        Drift | ClockJump | ClockStop => Budget::ClockFaults,
        StaleRead | Rot | Misdirect | TornInside | SplitDisk | Rollback | Edit | Decay => Budget::Damage,
        HangUp => Budget::Hangups,
        _ => return u32::MAX,
    };
    scenario.limits.iter().find(|(limited, _)| *limited == budget).map_or(u32::MAX, |(_, most)| *most)
}

#[derive(Default)]
pub(super) struct Asked {
    pub(super) faults: Vec<AskedFault>,
    /// The ending of the first stray write. A world has only one kind of late write.
    pub(super) stray: Option<Ending>,
    pub(super) shared: bool,
    pub(super) conversions: bool,
    /// Of a read and of a write. In microseconds, like the next field.
    pub(super) slowest_io: [u64; 2],
    pub(super) shortest_timeout: u64,
}

impl Asked {
    pub(super) fn of(scenario: &Scenario, profile: ProfileName) -> Asked {
        let strikes = |fault| {
            limit(scenario, fault) > 0
                && scenario.faults.get(fault).is_some_and(|wish| wish.only.is_none_or(|only| only == profile))
        };
        let shares_volumes = scenario.lvm.groups.iter().any(|group| group.commands.is_some())
            || scenario.lvm.volumes.iter().any(|volume| volume.mode == Mode::Shared)
            || has_lvm_command(scenario, LvmVerb::Share)
            || has_event(scenario, |command| matches!(command, Command::Lvm(LvmOrder::Migrate { .. })));
        let mut asked = Asked {
            stray: extras_of(scenario).stray_ending.filter(|_| strikes(Fault::LateWrite)),
            shared: scenario.workload.shared_one_in > 0 || shares_volumes,
            conversions: scenario.workload.convert_one_in > 0 || shares_volumes,
            shortest_timeout: shortest_timeout(scenario),
            ..Asked::default()
        };
        asked.add(Fault::SlowIo, scenario.latency, None, Area::Any);
        for (fault, wish) in scenario.faults.iter() {
            wish.filter(|_| strikes(fault)).inspect(|wish| asked.add(fault, wish.lasts, None, Area::Any));
        }
        let mut periods = (0..).map_while(|number| extras_of(scenario).slow_periods.get(number));
        for (index, event) in scenario.script.iter().enumerate() {
            if let Some(ending) = ending_of_event(scenario, index as u16)
                && *asked.stray.get_or_insert(ending) != ending
            {
                continue;
            }
            match event.command {
                Command::Client(_, ClientCommand::Acquire { terms, .. }) => asked.shared |= terms.mode == Mode::Shared,
                Command::Client(_, ClientCommand::Convert { .. }) => asked.conversions = true,
                Command::Ask(_, Request::Acquire { terms, .. }) => asked.shared |= terms.mode == Mode::Shared,
                Command::Ask(_, Request::Convert { .. }) => asked.conversions = true,
                // A false report of an agent is no confirmation, which needs a silent host.
                Command::Vm(VmCommand::ReportDown) => {}
                Command::Vm(VmCommand::Fence) => {
                    let fault = match scenario.manager.power_management {
                        PowerManagement::None => continue,
                        PowerManagement::Honest => Fault::PowerLoss,
                        // A world fences only a silent host, and a device that lies leaves that host running.
                        PowerManagement::Lies => Fault::CutLink,
                    };
                    if limit(scenario, fault) > 0 {
                        asked.add(fault, Range::exactly(u64::MAX), Some(index), Area::Any);
                    }
                }
                _ if event.command.fault().is_some_and(|fault| limit(scenario, fault) == 0) => {}
                Command::Fault(Fault::SlowIo) => asked.add(
                    Fault::SlowIo,
                    periods.next().map_or(Range::exactly(0), |period| period.latency),
                    Some(index),
                    Area::Any,
                ),
                _ => asked.add_event(event, index),
            }
        }
        // Any fault may take down the host that serves a storage.
        let is_served = (0..scenario.storages.len()).any(|index| extras_of(scenario).servers.get(index).is_some());
        if is_served
            && asked.faults.iter().any(|fault| fault.searched != Fault::SlowIo || fault.stated != Fault::SlowIo)
        {
            asked.add(Fault::CutAll, Range::exactly(u64::MAX), None, Area::Any);
        }
        // A sector of 512 bytes cannot tear.
        asked.faults.retain(|fault| fault.stated != Fault::Torn || scenario.geometry.sector() > 512);
        // The worlds lack the ordinary late writes then, and the answer names their lines.
        if asked.stray.is_some() {
            asked.faults.retain(|fault| {
                let ending = fault
                    .event
                    .map_or(extras_of(scenario).stray_ending, |index| ending_of_event(scenario, index as u16));
                fault.searched != Fault::LateWrite || ending.is_some()
            });
        }
        asked
    }

    /// Notes for how many microseconds cuts can hold back one I/O.
    pub(super) fn set_longest_hang(&mut self, hang: u64) {
        for cut in self.faults.iter_mut().filter(|fault| matches!(fault.stated, Fault::CutOne | Fault::CutAll)) {
            cut.searched = if hang >= self.shortest_timeout { cut.stated } else { Fault::SlowIo };
            self.slowest_io = self.slowest_io.map(|slowest| slowest.max(hang));
        }
    }

    fn add_event(&mut self, event: &ScriptedEvent, index: usize) {
        let area = if let Command::Io { area, .. } = event.command { area } else { Area::Any };
        let mut add = |fault, lasts| self.add(fault, lasts, Some(index), area);
        match event.command {
            Command::Io { fate: IoOutcome::Timed { effect, answer }, write, .. } => {
                add(if write { Fault::LateWrite } else { Fault::LateAnswer }, effect);
                if answer.high > effect.high + SECOND {
                    add(Fault::LateAnswer, answer);
                }
            }
            Command::Vm(VmCommand::KillAgent) => add(Fault::CutLink, Range::exactly(u64::MAX)),
            Command::Io { fate: IoOutcome::Split { answer, .. }, .. } => add(Fault::SplitRead, answer),
            Command::Io { fate: IoOutcome::Struck(fault), .. } => add(fault, fault.usual_length()),
            _ => event
                .command
                .fault()
                .into_iter()
                .for_each(|fault| add(fault, event.lasts.unwrap_or(Range::exactly(u64::MAX)))),
        }
    }

    fn add(&mut self, stated: Fault, range: Range, event: Option<usize>, area: Area) {
        use Fault::*;
        let lasts = range.high;
        let times_out = lasts >= self.shortest_timeout;
        let searched = match stated {
            LateWrite if self.stray.is_some() => LateWrite,
            SlowIo if times_out => NearTimeout,
            LateWrite | LateAnswer if !times_out => SlowIo,
            other => other,
        };
        let delay = match stated {
            NearTimeout => lasts.saturating_add(self.shortest_timeout),
            SlowIo | LateWrite | LateAnswer | SplitRead | Torn | TornInside => lasts,
            CawUnanswered | CawLost | CawLandsLate => u64::MAX,
            // A stalled task takes its answer late.
            TaskStall | DaemonStall | HostPause => lasts,
            _ => 0,
        };
        let delayed = match stated {
            SplitRead => 0..1,
            LateWrite | Torn | TornInside | CawUnanswered | CawLost | CawLandsLate => 1..2,
            _ => 0..2,
        };
        self.slowest_io[delayed].iter_mut().for_each(|slowest| *slowest = delay.max(*slowest));
        let fault = AskedFault { stated, searched, lasts: range, area, event };
        self.faults.push(fault);
        if stated == SplitRead && times_out {
            self.faults.push(AskedFault { searched: LateAnswer, ..fault });
        }
    }
}
