//! I-BELIEF: the manager never believes that a machine runs on two hosts.
//!
//! The manager knows only what hosts report. If it believes a machine first on one host and then on a second, the
//! machine has moved. But if the manager goes back to the first host, and has heard of no stop on either, it has taken
//! both copies for running at the same time. If both really ran, that is left to I-ONE, the check of the writes to the
//! machine's disk.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::action::Action;
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, HostSet, Process};
use std::collections::BTreeMap;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Belief, Kind::CpusRun, Kind::CpusStop, Kind::Ended, Kind::Down]);

/// The state of each virtual machine, by the number that its processes have on all hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Beliefs(BTreeMap<Process, Machine>);

/// Where one machine runs, and where the manager believes it to run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Machine {
    /// The hosts whose report that the machine runs the manager has accepted, and not seen withdrawn.
    believed: HostSet,
    /// The host whose report that the machine runs was accepted last.
    last: Option<Host>,
    /// The hosts on which the machine's CPUs really run.
    running: HostSet,
    /// Whether two copies have ever really run at the same time.
    ran_twice: bool,
}

impl Beliefs {
    #[inline]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        if facts.setup.vms.is_empty() { Ok(()) } else { self.follow(at, event, facts) }
    }

    /// Follows where each machine runs and where the manager believes it to run. Reports a violation if the manager
    /// goes back to an earlier host although the machine never ran twice.
    fn follow(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        match *event {
            Event::Chosen(Action::Belief { host, process, runs: true }) => {
                let machine = self.machine_mut(process);
                // The host that was believed last, if it differs from `host` and its report still stands.
                let other =
                    machine.last.replace(host).filter(|other| *other != host && machine.believed.contains(*other));
                let goes_back = machine.believed.contains(host);
                if let Some(other) = other.filter(|_| goes_back && !machine.ran_twice) {
                    let (name, one, two) =
                        (facts.setup.vms[usize::from(process.0)].name, facts.label(host), facts.label(other));
                    let what = format!("the manager believes that {name} runs on {one} and on {two}");
                    return Err(Violation::new(Symptom::BelievedOnTwoHosts, at, &[host, other], what)
                        .about(process)
                        .into());
                }
                machine.believed.insert(host);
            }
            Event::Chosen(Action::Belief { host, process, runs: false }) => {
                self.machine_mut(process).believed.remove(host)
            }
            Event::CpusRun { host, process, .. } => {
                let machine = self.machine_mut(process);
                machine.ran_twice |= !machine.running.is_empty();
                machine.running.insert(host);
                // An earlier report of this host was about an earlier start.
                machine.believed.remove(host);
            }
            Event::CpusStop { host, process } | Event::Ended { host, process } => {
                self.machine_mut(process).running.remove(host)
            }
            Event::Down { host, .. } => self.0.values_mut().for_each(|machine| machine.running.remove(host)),
            _ => {}
        }
        Ok(())
    }

    /// Returns the state of a machine. The first call creates it.
    fn machine_mut(&mut self, vm: Process) -> &mut Machine {
        self.0.entry(vm).or_default()
    }
}
