//! wdmd and the watchdog device of a host, and the messages between wdmd and the daemon.
//!
//! wdmd tests whether the lockspaces of the daemon have expired, and pings the device while none has. The device
//! *fires*, which resets the host, a fixed time after its last ping. To *announce* a time is to send a notice to the
//! explorer.

use super::World;
use super::legal::{Cost, FREE, costs, not_before};
use super::wdmd::{SocketMessage, Wdmd};
use crate::action::{Action, Part};
use crate::event::{Event, Ping, Sink};
use crate::external::Stimulus;
use crate::illegal::Illegal;
use crate::instant::Instant;
use crate::limits::Budget;
use crate::notice::Notice;
use crate::setup::{Device, Host};
use lease_core::api::*;
use lease_core::mutants::Mutant;

impl World {
    /// Checks whether wdmd can test or be killed, or the device can fire, and returns the faults that the action counts
    /// as.
    pub(super) fn check_watchdog_action(&self, at: Instant, action: &Action) -> Result<Cost, Illegal> {
        match *action {
            Action::Test { host } => {
                let state = self.powered_host(host)?;
                state.wdmd_due().ok_or(Illegal::NoWdmd)?;
                if !state.wdmd_runs() {
                    return Err(Illegal::Stalled);
                }
                let (earliest, _) = self.test_due(host).ok_or(Illegal::NoWdmd)?;
                not_before(earliest, at)
            }
            Action::Fire { host } => not_before(self.powered_host(host)?.device.fires(), at),
            Action::KillWdmd { host } => {
                let state = self.unpaused_host(host)?;
                state.wdmd_due().ok_or(Illegal::NoWdmd)?;
                // The kernel closes the device for wdmd, and so pings it. After an expiry, that delays the reset. A
                // stall is one way to get there. Another is a join that arms wdmd less than one test before its expiry.
                let now = self.clocks[usize::from(host.0)].at(at);
                let ping_would_be_late = state.stalled_since(Part::Wdmd).is_some()
                    || state.wdmd.as_ref().is_some_and(|wdmd| wdmd.holds_device_after_expiry(now.second()))
                    || state.programs.as_ref().is_some_and(|programs| programs.lock().holds_device_after_expiry(now));
                let what = "wdmd is killed while it is stalled, or has the device open after a lockspace has expired";
                self.limits.check_fault_model(ping_would_be_late, what)?;
                costs(Budget::WdmdKills)
            }
            Action::RestartWdmd { host } => {
                if self.unpaused_host(host)?.wdmd_due().is_some() {
                    return Err(Illegal::SoAlready);
                }
                self.limits.check_fault_model(true, "wdmd starts again without a boot").map(|()| FREE)
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Lets wdmd test, kills it, or lets the device reset the host. Returns the host, because what is due next on it
    /// may have changed.
    pub(super) fn carry_out_watchdog_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        match *action {
            Action::Test { host } => {
                self.run_wdmd_test(host, sink);
                Some(host)
            }
            Action::Fire { host } => {
                // `true`: the watchdog has reset the host.
                self.go_down(host, true, sink);
                Some(host)
            }
            Action::KillWdmd { host } => {
                self.kill_wdmd(host, sink);
                Some(host)
            }
            Action::RestartWdmd { host } => {
                self.emit(&Event::WdmdUp { host }, sink);
                self.start_wdmd(host, Stimulus::RestartWdmd, sink);
                Some(host)
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }
}

impl World {
    /// Starts wdmd, which opens the device. An external wdmd is started by `stimulus`, and reports its first ping and
    /// its next test as effects.
    pub(super) fn start_wdmd(&mut self, host: Host, stimulus: Stimulus, sink: &mut dyn Sink) {
        if self.host(host).programs.is_some() {
            return self.stimulate(host, stimulus, sink);
        }
        let interval = self.setup.hosts[usize::from(host.0)].test_interval;
        self.host_mut(host).wdmd = Some(Wdmd::start(self.clock(host), interval));
        self.ping(host, Ping::Open, sink);
        self.announce_next_test(host, sink);
    }

    /// Sends a message of the daemon to wdmd, or queues it while wdmd is stalled. If wdmd is dead, a message that needs
    /// an answer is refused.
    pub(super) fn send_to_wdmd(&mut self, host: Host, lockspace: LsId, message: WatchdogMessage, sink: &mut dyn Sink) {
        let state = self.host_mut(host);
        let runs = state.wdmd_runs();
        // Both `true`s say that the sender is alive, and so gets an answer.
        match &mut state.wdmd {
            Some(_) if runs => self.wdmd_receives(host, lockspace, message, true, sink),
            Some(wdmd) => wdmd.queue(SocketMessage::Message { lockspace, message, answered: true }),
            None => {
                if needs_answer(message) {
                    self.feedback.push_back(Input::Watchdog { lockspace, answer: WatchdogAnswer::Refused });
                }
            }
        }
    }

    /// Lets wdmd handle a message, and queues its answer for the engine. `sender_is_alive` is false if the daemon has
    /// died since it sent the message.
    pub(super) fn wdmd_receives(
        &mut self,
        host: Host,
        lockspace: LsId,
        message: WatchdogMessage,
        sender_is_alive: bool,
        sink: &mut dyn Sink,
    ) {
        // This mutant sends a renewal after the connection was closed. wdmd would ignore that renewal, so the mutant
        // first connects and arms a new client.
        if let WatchdogMessage::TestLive { renewal, expire } = message
            && self.mutated(host, Mutant::WatchdogFedWhileLeaving)
            && !self.wdmd_mut(host).knows(lockspace)
        {
            self.wdmd_mut(host).receive(lockspace, WatchdogMessage::Connect);
            self.wdmd_mut(host).receive(lockspace, WatchdogMessage::Arm { renewal, expire });
        }
        self.wdmd_mut(host).receive(lockspace, message);
        self.emit(&Event::Watchdog { host, lockspace, message }, sink);
        if sender_is_alive && needs_answer(message) {
            let fire_timeout = u32::try_from(self.fire_timeout(host)).unwrap_or(u32::MAX);
            let answer = WatchdogAnswer::Ready { fire_timeout };
            self.feedback.push_back(Input::Watchdog { lockspace, answer });
        }
    }

    /// Lets wdmd test its clients and ping the device if the result demands it, and announces the next test. An
    /// external wdmd is only woken, and does all this itself.
    pub(super) fn run_wdmd_test(&mut self, host: Host, sink: &mut dyn Sink) {
        if self.host(host).programs.is_some() {
            return self.stimulate(host, Stimulus::WakeWdmd, sink);
        }
        let setup = &self.setup.hosts[usize::from(host.0)];
        let (interval, profile) = (setup.test_interval, setup.wdmd);
        let now = self.clock(host);
        let result = self.wdmd_mut(host).test(now, interval, profile);
        self.emit(&Event::Tested { host, failing: result.failing }, sink);
        if let Some(by) = result.ping {
            self.ping(host, by, sink);
        }
        self.announce_next_test(host, sink);
    }

    /// Ends wdmd and its stall, and announces that no more tests are due. If wdmd had the device open, the kernel
    /// closes the device, and that counts as a ping.
    pub(super) fn kill_wdmd(&mut self, host: Host, sink: &mut dyn Sink) {
        let state = self.host_mut(host);
        let wdmd = state.wdmd.take();
        state.stalled.retain(|(part, _)| *part != Part::Wdmd);
        self.emit(&Event::WdmdDown { host }, sink);
        sink.notice(Notice::TestDue { host, earliest: Instant::NEVER, latest: Instant::NEVER });
        // An external wdmd has to be killed, too. It reports the kernel's ping as an effect.
        self.stimulate(host, Stimulus::KillWdmd, sink);
        self.take_feedback(host, sink);
        if wdmd.is_some_and(|wdmd| wdmd.holds_device()) {
            self.ping(host, Ping::KernelClose, sink);
        }
    }

    /// Pings the watchdog device of a host, which then counts its configured fire timeout.
    pub(super) fn ping(&mut self, host: Host, by: Ping, sink: &mut dyn Sink) {
        self.ping_with_timeout(host, by, self.fire_timeout(host), sink);
    }

    /// Pings the watchdog device of a host, which then counts `fire_timeout` seconds, and announces when it will fire.
    pub(super) fn ping_with_timeout(&mut self, host: Host, by: Ping, fire_timeout: u64, sink: &mut dyn Sink) {
        // Two mutants replace the device: it then never fires, or takes twice as long.
        let kind = match self.setup.hosts[usize::from(host.0)].device {
            _ if self.mutated(host, Mutant::NothingFenced) => Device::Broken,
            Device::Exact if self.mutated(host, Mutant::SlowWatchdogAccepted) => Device::Late { percent: 200 },
            kind => kind,
        };
        let (now, ppm) = (self.now, self.clocks[usize::from(host.0)].ppm);
        let device = &mut self.host_mut(host).device;
        device.ping(now, kind, fire_timeout, ppm);
        let fires = device.fires();
        self.emit(&Event::Pinged { host, by, fires }, sink);
        sink.notice(Notice::FireDue { host, at: fires });
    }

    pub(super) fn mutated(&self, host: Host, mutant: Mutant) -> bool {
        self.setup.hosts[usize::from(host.0)].wdmd.mutated(mutant)
    }

    /// Returns the configured seconds from the last ping of a host's device to the reset.
    pub(super) fn fire_timeout(&self, host: Host) -> u64 {
        self.setup.hosts[usize::from(host.0)].config.parameters.watchdog_fire_timeout
    }

    /// Returns the wdmd of a host. Panics if the host has no simulated wdmd.
    pub(super) fn wdmd_mut(&mut self, host: Host) -> &mut Wdmd {
        self.host_mut(host).wdmd.as_mut().expect("wdmd was found running")
    }

    /// Sends the explorer a notice of when wdmd's next test is due, if the host has a wdmd.
    pub(super) fn announce_next_test(&mut self, host: Host, sink: &mut dyn Sink) {
        if let Some((earliest, latest)) = self.test_due(host) {
            sink.notice(Notice::TestDue { host, earliest, latest });
        }
    }
}

/// Whether the daemon waits for wdmd's answer to this message.
fn needs_answer(message: WatchdogMessage) -> bool {
    matches!(message, WatchdogMessage::Connect | WatchdogMessage::Arm { .. })
}
