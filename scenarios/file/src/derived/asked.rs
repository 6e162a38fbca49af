//! Collects the faults and the kinds of request that a scenario has, from its tables and from its events.

use crate::commands::ClientCommand;
use crate::faults::Fault;
use crate::profile::ProfileName;
use crate::random::Range;
use crate::scenario::{Command, IoOutcome, Scenario, ScriptedEvent, extras_of};
use crate::strays::ending_of_event;
use crate::world::faults::shortest_timeout;
use lease_core::api::Mode;
use sim_disk::Ending;

const SECOND: u64 = 1_000_000;

#[derive(Clone, Copy)]
pub(super) struct AskedFault {
    pub(super) stated: Fault,
    /// The fault that a world gets for it. A world has no durations, so this says whether a delay ends in a timeout.
    pub(super) searched: Fault,
    /// The index of its event. `None`: it is in `[faults]`.
    pub(super) event: Option<usize>,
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
    shortest_timeout: u64,
}

impl Asked {
    pub(super) fn of(scenario: &Scenario, profile: ProfileName) -> Asked {
        let strikes =
            |fault| scenario.faults.get(fault).is_some_and(|wish| wish.only.is_none_or(|only| only == profile));
        let mut asked = Asked {
            stray: extras_of(scenario).stray_ending.filter(|_| strikes(Fault::LateWrite)),
            shared: scenario.workload.shared_one_in > 0,
            conversions: scenario.workload.convert_one_in > 0,
            shortest_timeout: shortest_timeout(scenario),
            ..Asked::default()
        };
        asked.add(Fault::SlowIo, scenario.latency.high, None);
        for (fault, wish) in scenario.faults.iter() {
            wish.filter(|_| strikes(fault)).inspect(|wish| asked.add(fault, wish.lasts.high, None));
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
                Command::Fault(Fault::SlowIo) => {
                    asked.add(Fault::SlowIo, periods.next().map_or(0, |period| period.latency.high), Some(index))
                }
                _ => asked.add_event(event, index),
            }
        }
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

    fn add_event(&mut self, event: &ScriptedEvent, index: usize) {
        let mut add = |fault, lasts: Range| self.add(fault, lasts.high, Some(index));
        match event.command {
            Command::Io { fate: IoOutcome::Timed { effect, answer }, write, .. } => {
                add(if write { Fault::LateWrite } else { Fault::LateAnswer }, effect);
                if answer.high > effect.high + SECOND {
                    add(Fault::LateAnswer, answer);
                }
            }
            Command::Io { fate: IoOutcome::Split { answer, .. }, .. } => add(Fault::SplitRead, answer),
            Command::Io { fate: IoOutcome::Struck(fault), .. } => add(fault, fault.usual_length()),
            _ => event
                .command
                .fault()
                .into_iter()
                .for_each(|fault| add(fault, event.lasts.unwrap_or(Range::exactly(u64::MAX)))),
        }
    }

    /// Adds a fault that lasts up to so many microseconds.
    fn add(&mut self, stated: Fault, lasts: u64, event: Option<usize>) {
        use Fault::*;
        let times_out = lasts >= self.shortest_timeout;
        let searched = match stated {
            LateWrite if self.stray.is_some() => LateWrite,
            SlowIo if times_out => NearTimeout,
            LateWrite | LateAnswer | CutOne | CutAll if !times_out => SlowIo,
            other => other,
        };
        let delay = match stated {
            NearTimeout => lasts.saturating_add(self.shortest_timeout),
            SlowIo | LateWrite | LateAnswer | SplitRead | Torn | TornInside | CutOne | CutAll => lasts,
            // A stalled task takes its answer late.
            TaskStall | DaemonStall | HostPause => lasts,
            _ => 0,
        };
        let delayed = match stated {
            SplitRead => 0..1,
            LateWrite | Torn | TornInside => 1..2,
            _ => 0..2,
        };
        self.slowest_io[delayed].iter_mut().for_each(|slowest| *slowest = delay.max(*slowest));
        self.faults.push(AskedFault { stated, searched, event });
        if stated == SplitRead && times_out {
            self.faults.push(AskedFault { stated, searched: LateAnswer, event });
        }
    }
}
