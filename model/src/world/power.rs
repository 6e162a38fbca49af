//! The actions on the power, the stalls and the clocks of a host: their rules and their effects.
//!
//! A *stall* stops one part of a host, such as a task of the daemon or wdmd. A pause stalls the whole host.

use super::World;
use super::host::{CATCH_UP, HostState, PendingWake};
use super::legal::{Cost, FREE, costs};
use super::wdmd::SocketMessage;
use crate::action::{Action, Part};
use crate::clock::HostClock;
use crate::event::{Event, Sink};
use crate::external::Stimulus;
use crate::illegal::Illegal;
use crate::instant::Instant;
use crate::limits::Budget;
use crate::notice::Notice;
use crate::setup::{Device, Host, MOST_DRIFT_BEYOND, MOST_DRIFT_TOLERATED, Process};
use lease_core::Engine;
use lease_core::api::*;
use lease_core::numbers::Span;

impl World {
    /// Checks whether a change of a host's power, name, stalls or clock is possible, and returns the faults that it
    /// counts as.
    pub(super) fn check_power_action(&self, action: &Action) -> Result<Cost, Illegal> {
        match *action {
            Action::PowerLoss { host } => {
                self.powered_host(host)?;
                costs(Budget::Crashes)
            }
            Action::PowerOn { host } => match self.existing_host(host)?.on {
                true => Err(Illegal::On),
                false => self.check_boot(host).map(|()| FREE),
            },
            Action::LoseAbort { host } => {
                self.powered_host(host)?;
                self.limits.check_fault_model(true, "a compare-and-write lands after its abort")?;
                costs(Budget::Errors)
            }
            Action::Upgrade { host } => match self.existing_host(host)?.is_upgraded {
                true => Err(Illegal::SoAlready),
                false => Ok(FREE),
            },
            Action::Rename { host, name } => {
                if self.existing_host(host)?.on {
                    return Err(Illegal::On);
                }
                let others = self.hosts.iter().zip(&self.setup.hosts).enumerate();
                let others = others.filter(|(index, _)| *index != usize::from(host.0));
                let mut names = others.map(|(_, (state, setup))| state.name.unwrap_or(setup.config.host_name));
                self.limits.check_fault_model(names.any(|other| other.same(&name)), "two hosts go by one name")?;
                Ok(FREE)
            }
            Action::Stall { host, part } => {
                let state = self.unpaused_host(host)?;
                check_has_part(state, part)?;
                if state.stalled_since(part).is_some() {
                    return Err(Illegal::SoAlready);
                }
                costs(Budget::Stalls)
            }
            Action::Resume { host, part } => {
                // While the whole host is paused, no single part of it can resume.
                let state = if part == Part::Host { self.powered_host(host)? } else { self.unpaused_host(host)? };
                state.stalled_since(part).map(|_| FREE).ok_or(Illegal::SoAlready)
            }
            Action::StopClock { host } => {
                if !self.powered_host(host)?.is_paused() {
                    return Err(Illegal::NotPaused);
                }
                if self.clocks[usize::from(host.0)].stopped {
                    return Err(Illegal::SoAlready);
                }
                // A clock that stops or jumps is always beyond the fault model.
                self.limits.check_fault_model(true, "a clock stops")?;
                costs(Budget::ClockFaults)
            }
            Action::JumpClock { host, .. } => {
                self.powered_host(host)?;
                self.limits.check_fault_model(true, "a clock jumps")?;
                costs(Budget::ClockFaults)
            }
            Action::SetDrift { host, ppm } => {
                self.existing_host(host)?;
                let untolerated = ppm.unsigned_abs() > MOST_DRIFT_TOLERATED.unsigned_abs();
                self.limits.check_fault_model(untolerated, "a drift of more than 200 ppm")?;
                if ppm.unsigned_abs() > MOST_DRIFT_BEYOND.unsigned_abs() {
                    return Err(Illegal::BeyondFaultModel("a drift of more than 500,000 ppm, in any world"));
                }
                costs(Budget::ClockFaults)
            }
            // This is no fault, because no lease may depend on the wall clock.
            Action::StepWallClock { host } => {
                self.powered_host(host)?;
                Ok(FREE)
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Changes the power, name, stalls or clock of a host. Returns the host if its next deadline may have changed.
    pub(super) fn carry_out_power_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        match *action {
            Action::PowerLoss { host } => {
                // `false`: this is no reset by the watchdog.
                self.go_down(host, false, sink);
                Some(host)
            }
            Action::PowerOn { host } => {
                self.power_on(host, sink);
                Some(host)
            }
            Action::LoseAbort { host } => {
                self.host_mut(host).loses_abort = true;
                None
            }
            Action::Upgrade { host } => {
                self.host_mut(host).is_upgraded = true;
                None
            }
            Action::Rename { host, name } => {
                self.host_mut(host).name = Some(name);
                None
            }
            Action::Stall { host, part } => {
                self.stall(host, part, sink);
                Some(host)
            }
            Action::Resume { host, part } => {
                self.resume(host, part, sink);
                Some(host)
            }
            _ => Some(self.change_clock(action, sink)),
        }
    }
}

impl World {
    /// Boots a host: restarts its clock, and starts wdmd and then the daemon.
    pub(super) fn power_on(&mut self, host: Host, sink: &mut dyn Sink) {
        let clock = self.setup.hosts[usize::from(host.0)].clock;
        // The clock starts again, but keeps its drift.
        let ppm = self.clocks[usize::from(host.0)].ppm;
        self.clocks[usize::from(host.0)] = HostClock::starting(self.now, clock, ppm);
        let state = self.host_mut(host);
        state.on = true;
        state.before_first_io = true;
        self.emit(&Event::Up { host, clock }, sink);
        self.host_mut(host).programs = self.boot_programs(host);
        self.start_wdmd(host, Stimulus::StartWdmd, sink);
        self.start_daemon(host, PreviousRun::Gone, sink);
    }

    /// Stops everything on a host, after a power loss or a reset by its watchdog. Its I/Os in flight become ghosts.
    pub(super) fn go_down(&mut self, host: Host, by_watchdog: bool, sink: &mut dyn Sink) {
        let processes: Vec<Process> = self.processes(host).map(|(process, _)| process).collect();
        for process in processes {
            self.end_uses(host, process, sink);
        }
        // The children that ended processes have left stop using their resources, too.
        while let Some((process, _)) = self.host(host).children.first() {
            let process = *process;
            self.exit(host, process, sink);
        }
        self.end_daemon(host);
        self.open.retain(|(of, _), _| *of != host);
        let state = self.host_mut(host);
        // Only the name survives. The list of stalls is kept for its allocation.
        *state = HostState {
            stalled: std::mem::take(&mut state.stalled),
            name: state.name,
            is_upgraded: state.is_upgraded,
            ..HostState::off()
        };
        state.stalled.clear();
        self.note_horizon(host);
        // The clock of a host without power has no effect. It continues so that it always shows a time.
        let clock = &mut self.clocks[usize::from(host.0)];
        *clock = HostClock { stopped: false, ..clock.rebased(self.now) };
        self.emit(&Event::Down { host, by_watchdog }, sink);
        self.turn_ios_into_ghosts(host, sink);
        self.turn_guest_writes_into_ghosts(host, sink);
    }
}

impl World {
    /// Stops a part of a host until the part is resumed. A watchdog device that freezes with its host stops counting,
    /// too.
    pub(super) fn stall(&mut self, host: Host, part: Part, sink: &mut dyn Sink) {
        let now = self.now;
        let freezes = part == Part::Host && self.setup.hosts[usize::from(host.0)].device == Device::FrozenWithHost;
        self.host_mut(host).stalled.push((part, now));
        self.emit(&Event::Stalled { host, part }, sink);
        if freezes {
            self.host_mut(host).device.set_frozen(now, true);
            self.emit(&Event::DeviceStopped { host }, sink);
            sink.notice(Notice::FireDue { host, at: Instant::NEVER });
        }
    }

    /// Lets a stalled part of a host run again, recomputes the host's deadlines, and delivers what has queued up for
    /// wdmd and for the daemon.
    pub(super) fn resume(&mut self, host: Host, part: Part, sink: &mut dyn Sink) {
        let now = self.now;
        let state = self.host_mut(host);
        let since = state.stalled_since(part).expect("it was found stalled");
        state.stalled.retain(|(stalled, _)| *stalled != part);
        self.emit(&Event::Resumed { host, part, stood: now.micros_since(since) }, sink);
        if part == Part::Host {
            self.resume_device_and_clock(host, sink);
        }
        self.catch_up(host, sink);
        // wdmd, or the external programs, handle what arrived during the stall.
        if let Some(programs) = &mut self.host_mut(host).programs {
            programs.is_catching_up = true;
            self.stimulate(host, Stimulus::Resume, sink);
            self.take_feedback(host, sink);
        } else if self.host(host).wdmd_runs() {
            self.deliver_wdmd_queue(host, sink);
            self.take_feedback(host, sink);
        }
        // The daemon's main loop handles what arrived during the stall, too.
        if self.host(host).task_runs(Task::Main) {
            for input in std::mem::take(&mut self.host_mut(host).inbox) {
                // One of the inputs may have ended the daemon.
                if !self.daemon_up(host) {
                    break;
                }
                self.deliver(host, input, sink);
            }
        }
        self.host_mut(host).programs.iter_mut().for_each(|programs| programs.is_catching_up = false);
    }

    /// Lets the watchdog device and the clock of a host continue after its pause, if they have stopped with the host.
    fn resume_device_and_clock(&mut self, host: Host, sink: &mut dyn Sink) {
        let now = self.now;
        if self.setup.hosts[usize::from(host.0)].device == Device::FrozenWithHost {
            let device = &mut self.host_mut(host).device;
            device.set_frozen(now, false);
            let at = device.fires();
            sink.notice(Notice::FireDue { host, at });
        }
        let clock = &mut self.clocks[usize::from(host.0)];
        if clock.stopped {
            *clock = HostClock { stopped: false, ..clock.rebased(now) };
            let shown = clock.from_host;
            self.emit(&Event::ClockChanged { host, clock: shown }, sink);
        }
    }

    /// Lets wdmd handle the messages and disconnections that arrived while it was stalled, in order.
    fn deliver_wdmd_queue(&mut self, host: Host, sink: &mut dyn Sink) {
        for queued in self.wdmd_mut(host).take_queue() {
            match queued {
                SocketMessage::Message { lockspace, message, answered } => {
                    self.wdmd_receives(host, lockspace, message, answered, sink);
                }
                SocketMessage::DaemonGone => {
                    let profile = self.setup.hosts[usize::from(host.0)].wdmd;
                    self.wdmd_mut(host).daemon_gone(profile);
                }
            }
        }
    }

    /// Recomputes the wake-ups and wdmd's next test after a stall or a clock change, and sends the explorer a notice of
    /// each, unless its task or wdmd is stalled. What is overdue becomes due at once.
    pub(super) fn catch_up(&mut self, host: Host, sink: &mut dyn Sink) {
        let now = self.now;
        let clock = self.clocks[usize::from(host.0)];
        let state = &mut self.hosts[usize::from(host.0)];
        for wake in state.wakes.iter_mut() {
            wake.catch_up(now, &clock);
        }
        for wake in state.wakes.iter().filter(|wake| state.task_runs(wake.task)) {
            let PendingWake { task, from: earliest, until: latest, .. } = *wake;
            sink.notice(Notice::Wake { host, task, earliest, latest });
        }
        if state.wdmd_runs()
            && let Some((earliest, latest)) = state.wdmd_due()
        {
            if latest < clock.at(now) {
                let latest = clock.at(now).after(CATCH_UP);
                // The host has either the simulated wdmd or an external wdmd.
                state.wdmd.iter_mut().for_each(|wdmd| wdmd.put_off(latest));
                state.programs.iter_mut().for_each(|programs| programs.wdmd_due = Some((earliest, latest)));
            }
            self.announce_next_test(host, sink);
        }
    }

    /// Carries out an action that stops a clock, lets it jump, changes its drift, or steps the wall clock. Moves the
    /// wake-ups, wdmd's test and the watchdog's reset as far as they depend on the change. Returns the host of the
    /// clock.
    pub(super) fn change_clock(&mut self, action: &Action, sink: &mut dyn Sink) -> Host {
        let now = self.now;
        let clock_of = |host: Host| self.clocks[usize::from(host.0)].rebased(now);
        let (host, changed) = match *action {
            Action::StopClock { host } => (host, HostClock { stopped: true, ..clock_of(host) }),
            Action::JumpClock { host, micros } => {
                let clock = clock_of(host);
                (host, HostClock { from_host: clock.from_host.after(Span::from_micros(micros)), ..clock })
            }
            Action::SetDrift { host, ppm } => (host, HostClock { ppm, ..clock_of(host) }),
            // CLOCK_MONOTONIC does not change, so no deadline moves.
            Action::StepWallClock { host } => {
                let clock = self.clock(host);
                self.emit(&Event::ClockChanged { host, clock }, sink);
                let profile = self.setup.hosts[usize::from(host.0)].wdmd;
                let state = self.host_mut(host);
                // Only an engine or a wdmd with a deliberate bug reacts to this.
                state.engine.iter_mut().for_each(Engine::wall_clock_stepped);
                state.wdmd.iter_mut().for_each(|wdmd| wdmd.wall_clock_stepped(profile));
                self.stimulate(host, Stimulus::StepWallClock, sink);
                // The main loop measures its tick with the wall clock, so the tick comes early (daemon §1).
                if self.host(host).task_runs(Task::Main) {
                    self.feed(host, || Input::Wake { task: Task::Main }, sink);
                }
                return host;
            }
            _ => unreachable!("only actions that touch a clock come here"),
        };
        self.clocks[usize::from(host.0)] = changed;
        self.emit(&Event::ClockChanged { host, clock: changed.from_host }, sink);
        // The watchdog device uses the same oscillator as the clock.
        if let Action::SetDrift { ppm, .. } = *action
            && self.host(host).on
        {
            let device = &mut self.host_mut(host).device;
            device.set_rate(now, ppm);
            let at = device.fires();
            sink.notice(Notice::FireDue { host, at });
        }
        self.catch_up(host, sink);
        host
    }
}

fn check_has_part(state: &HostState, part: Part) -> Result<(), Illegal> {
    match part {
        Part::Task(_) | Part::Daemon if !state.has_daemon() => Err(Illegal::NoDaemon),
        Part::Wdmd if state.wdmd_due().is_none() => Err(Illegal::NoWdmd),
        Part::Process(process) if state.process(process).is_none() => Err(Illegal::NoSuchProcess),
        Part::Task(_) | Part::Daemon | Part::Wdmd | Part::Host | Part::Process(_) => Ok(()),
    }
}
