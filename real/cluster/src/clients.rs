//! Turns a scenario of plain leases into a script. Its clients and faults act at random, so the script has what they did
//! in one simulated run: which process asked for which lease when, and which fault happened. The answers are left open.

use crate::SECOND;
use crate::observation::Observation;
use crate::predict::Observer;
use crate::trial::{BOOT, Trial};
use lease_core::api::Request;
use model::history::Property;
use model::setup::{Host, Process};
use model::{Action, Event, Instant, Setup, Sink};
use scenarios::{Anchor, Case, Command, ProfileName, Range, RunRequest, Scenario, ScriptedEvent};
use sim_disk::PathState;
use std::collections::BTreeMap;

/// How many seeds are searched for two owners.
const SEEDS: u64 = 1000;
/// A trial ends this long after its run first had two owners. That is enough for each reset.
const AFTERMATH: u64 = 150 * SECOND;
/// A refused request is kept only so long after the last one of its process. Each costs the guests half a second.
const REFUSALS_APART: u64 = 20 * SECOND;
/// A time that no trial reaches.
const NEVER: Range = Range::secs(1_000_000, 1_000_000);

/// Returns the trial of the first seed that has two owners in each prediction, if the scenario expects them. A seed
/// that needs a lucky timing would say nothing about the real programs. Without such a seed, returns the closest one.
pub(crate) fn telling_trial(scenario: &Scenario, profile: ProfileName, of_seed: &dyn Fn(u64) -> Trial) -> Trial {
    let expects = scenario.expected(profile).names(Property::Exclusion.id());
    let mut best = (0, of_seed(0));
    for trial in (0..if expects { SEEDS } else { 0 }).map(of_seed) {
        let has_two_owners = |seed: &u64| trial.simulate(*seed).first_two_owners().is_some();
        let runs = (0..Trial::PREDICTIONS).take_while(has_two_owners).count() as u64;
        if runs > best.0 {
            best = (runs, trial);
        }
        if runs == Trial::PREDICTIONS {
            break;
        }
    }
    best.1
}

/// Replaces the script, the clients and the random faults by what happens in the run of a seed.
pub(crate) fn write_out(scenario: &mut Scenario, profile: ProfileName, seed: u64) {
    let case = Case { blind: true, ..Case::new(scenario, profile, seed) };
    let (setup, observer) = (&case.setup, Observer::new(&case.setup, scenario));
    let mut writer = Writer {
        setup,
        observer,
        script: Vec::new(),
        asking: BTreeMap::new(),
        refused: BTreeMap::new(),
        down: BTreeMap::new(),
    };
    RunRequest::of(&case).sink(&mut writer).run();
    let observation: Observation = writer.observer.follower.end();
    let end = scenario.run.duration.low.min(observation.first_two_owners().map_or(u64::MAX, |at| at + AFTERMATH));
    let script = writer.script.into_iter().flatten().filter(|event| event.at.low < end).collect();
    (scenario.script, scenario.run.duration) = (script, Range::exactly(end));
    let work = &mut scenario.workload;
    (work.processes, work.inquire) = (Range::exactly(0), Range::exactly(0));
    (work.orphan_exit, work.reboot, work.respawn, work.term_exit) = (NEVER, NEVER, NEVER, Range::millis(10, 1000));
}

struct Writer<'a> {
    setup: &'a Setup,
    observer: Observer<'a>,
    /// `None`: a request that was dropped.
    script: Vec<Option<ScriptedEvent>>,
    /// The place in the script of each request that waits for its answer.
    asking: BTreeMap<(Host, Process), usize>,
    /// When each process made the last refused request that is kept.
    refused: BTreeMap<(Host, Process), u64>,
    /// When each host went down.
    down: BTreeMap<Host, u64>,
}

impl Sink for Writer<'_> {
    fn event(&mut self, Instant(now): Instant, event: &Event) {
        self.observer.event(Instant(now), event);
        match event {
            Event::Chosen(action) => self.on_action(now, action),
            Event::Down { host, .. } => drop(self.down.insert(*host, now)),
            Event::Told { host, process: Some(process), request: Request::Acquire { .. }, result } => {
                let client = (*host, *process);
                let Some(place) = self.asking.remove(&client).filter(|_| result.is_err()) else { return };
                if self.refused.get(&client).is_some_and(|last| now < last + REFUSALS_APART) {
                    self.script[place] = None;
                } else {
                    self.refused.insert(client, now);
                }
            }
            _ => {}
        }
    }
}

impl Writer<'_> {
    fn on_action(&mut self, now: u64, action: &Action) {
        let mut at = now;
        let (host, word, command) = match *action {
            Action::PowerLoss { host } => (host, "power-loss", Command::PowerLoss),
            // The first start of a host is one of its settings.
            Action::PowerOn { host } if self.down.contains_key(&host) => {
                at = now.max(self.down[&host] + BOOT);
                (host, "power-on", Command::PowerOn)
            }
            Action::KillDaemon { host } => (host, "kill-daemon", Command::KillDaemon),
            Action::StartDaemon { host } => (host, "start-daemon", Command::StartDaemon),
            Action::KillWdmd { host } => (host, "kill-wdmd", Command::KillWdmd),
            Action::Stall { host, part } => (host, "stall", Command::Stall(part)),
            Action::Resume { host, part } => (host, "resume", Command::Resume(part)),
            Action::SetPath { host, disk, state: PathState::Open } => return self.end_cut(now, host, disk.0),
            Action::SetPath { host, disk, state } => (host, "cut", Command::Cut(state, Some(disk.0))),
            Action::Spawn { host, process } => (host, "spawn", Command::Spawn(process.0)),
            Action::Exit { host, process } => (host, "exit", Command::Exit(process.0)),
            Action::Ask { host, process: Some(process), ref request } => {
                let (Request::Acquire { lockspace, resource, .. } | Request::Release { lockspace, resource }) = request
                else {
                    return;
                };
                let Some(resource) = self.setup.resource_named(lockspace, resource) else { return };
                if matches!(request, Request::Release { .. }) {
                    (host, "release", Command::Release(process.0, resource.0))
                } else {
                    self.asking.insert((host, process), self.script.len());
                    (host, "acquire", Command::Acquire(process.0, resource.0))
                }
            }
            _ => return,
        };
        let (at, anchor, host) = (Range::exactly(at), Anchor::Start, Some(host.0));
        self.script.push(Some(ScriptedEvent { line: 0, word, at, anchor, host, command, lasts: None }));
    }

    fn end_cut(&mut self, now: u64, host: Host, storage: u8) {
        let is_it = |event: &&mut ScriptedEvent| {
            event.host == Some(host.0) && event.command == Command::Cut(PathState::Hung, Some(storage))
        };
        if let Some(cut) = self.script.iter_mut().flatten().rfind(is_it) {
            cut.lasts.get_or_insert(Range::exactly(now - cut.at.low));
        }
    }
}
