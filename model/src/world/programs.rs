//! Hosts with *external programs*: a real sanlock and wdmd that run in the place of the simulated engine and wdmd. The
//! world passes them a stimulus, such as an input or a kill, and carries out the effects that they return, such as an
//! I/O or a ping of the watchdog.

use super::World;
use super::device::Watchdog;
use super::host::RunningPrograms;
use crate::action::Part;
use crate::event::{Event, Sink};
use crate::external::{Effect, ExternalHost, ExternalSetup, Stimulus};
use crate::history::Facts;
use crate::instant::Instant;
use crate::notice::Notice;
use crate::setup::Host;
use lease_core::api::{ClientId, Holding, Orders, Output};
use lease_core::format::{SectorKind, trimmed};
use lease_core::profile::Formats;

/// The fields of a host block (ondisk §4). Between them, sanlock writes whatever its memory contains, which may be an
/// address.
const FIELDS: [std::ops::Range<usize>; 3] = [0..56, 128..132, 136..144];

impl World {
    /// Lets some hosts run external programs from their next boot on. `None`: all hosts run the engine. A clone of such
    /// a world shares the programs with the original, so only one of the two worlds may take further steps.
    pub fn with_external(mut self, external: Option<ExternalSetup>) -> World {
        self.history.set_external(external.as_ref());
        World { external, ..self }
    }

    /// Runs `sanlock` with these arguments on a host with external programs: see
    /// [`ExternalHost::run_client`]. `None` also if the host runs the
    /// engine, or if the main loop of its daemon does not run.
    pub fn run_client(&self, host: Host, at: Instant, arguments: &[&str]) -> Option<(i32, String)> {
        let state = Some(self.host(host)).filter(|state| state.task_runs(lease_core::api::Task::Main))?;
        state.programs.as_ref()?.lock().run_client(self.clocks[usize::from(host.0)].at(at), arguments)
    }

    /// Creates the external programs of a host that boots, with nothing running yet. `None`: the host runs the engine.
    pub(super) fn boot_programs(&self, host: Host) -> Option<Box<RunningPrograms>> {
        let external = self.external.as_ref().filter(|external| external.hosts.contains(host))?;
        let mut programs = external.programs.0.boot_with(host, external.seed, &external.devices);
        let at_first = self.setup.hosts[usize::from(host.0)].config.profile.formats;
        programs.install(if self.host(host).is_upgraded { Formats::Sanlock5 } else { at_first });
        Some(Box::new(RunningPrograms::new(programs)))
    }

    /// Passes a stimulus to the external programs of a host, and carries out their effects. Ends the daemon if it has
    /// asked to exit. Does nothing on a host with the engine.
    #[inline(never)]
    pub(super) fn stimulate(&mut self, host: Host, stimulus: Stimulus, sink: &mut dyn Sink) {
        let (now, state) = (self.clock(host), self.host_mut(host));
        let Some(programs) = &mut state.programs else { return };
        // No effect reports these two changes.
        match stimulus {
            Stimulus::StartDaemon(_) => programs.has_daemon = true,
            Stimulus::KillWdmd => programs.wdmd_due = None,
            _ => {}
        }
        self.run_programs(host, sink, |programs, stalled| programs.handle(now, stimulus, stalled));
    }

    /// Calls the external programs of a host with its stalled parts, and goes on as [`World::stimulate`] does.
    pub(super) fn run_programs(
        &mut self,
        host: Host,
        sink: &mut dyn Sink,
        call: impl FnOnce(&mut dyn ExternalHost, &[Part]) -> Vec<Effect>,
    ) {
        let state = &self.hosts[usize::from(host.0)];
        let Some(programs) = &state.programs else { return };
        let stalled: Vec<_> = state.stalled.iter().map(|(part, _)| *part).collect();
        self.is_in_daemon = true;
        let effects = call(programs.lock().as_mut(), &stalled);
        self.is_in_daemon = false;
        for effect in effects {
            self.carry_out_effect(host, effect, sink);
        }
        if std::mem::take(&mut self.exits) {
            self.feedback.clear();
            self.kill_daemon(host, sink);
        }
    }

    /// Carries out one effect of a host's external programs. Drops the effects of a daemon that is gone.
    fn carry_out_effect(&mut self, host: Host, effect: Effect, sink: &mut dyn Sink) {
        match effect {
            Effect::Output(_) | Effect::Order(_) | Effect::Holdings(_) if !self.daemon_up(host) => {}
            Effect::Output(output) => {
                self.carry_out_effect(host, Effect::Order(self.without_padding(output).into()), sink)
            }
            Effect::Order(order) => {
                let mut orders = Orders::new();
                orders.push(order);
                self.execute_outputs(host, &mut orders, sink);
            }
            Effect::Holdings(holdings) => self.compare_external_holdings(host, &holdings),
            Effect::WdmdReceived { lockspace, message } => {
                self.emit(&Event::Watchdog { host, lockspace, message }, sink);
            }
            Effect::Tested { failing } => self.emit(&Event::Tested { host, failing }, sink),
            Effect::WdmdWaits(due) => {
                self.host_mut(host).programs.iter_mut().for_each(|programs| programs.wdmd_due = Some((due, due)));
                self.announce_next_test(host, sink);
            }
            Effect::Pinged { by, seconds } => self.ping_with_timeout(host, by, seconds, sink),
            Effect::Disarmed => {
                self.host_mut(host).device = Watchdog::default();
                sink.notice(Notice::FireDue { host, at: Instant::NEVER });
            }
        }
    }

    /// Zeroes the bytes between the [`FIELDS`] if the output writes a host block, so that runs are repeatable: a real
    /// sanlock leaves arbitrary bytes of its memory there. Returns any other output unchanged.
    fn without_padding(&self, mut output: Output) -> Output {
        if let Output::Write { disk, offset, bytes, .. } = &mut output
            && let Some((_, SectorKind::HostBlock(_))) = self.setup.record_at(*disk, *offset)
        {
            let is_in_field = |at: usize| FIELDS.iter().any(|field| field.contains(&at));
            let kept = bytes.iter().enumerate().map(|(at, byte)| if is_in_field(at) { *byte } else { 0 });
            *bytes = trimmed(&kept.collect::<Vec<_>>());
        }
        output
    }

    /// Checks that an external daemon holds exactly what its clients were granted. Skipped while the daemon has not yet
    /// received what arrived during a stall.
    fn compare_external_holdings(&mut self, host: Host, holdings: &[(ClientId, Holding)]) {
        let Some(programs) = &self.hosts[usize::from(host.0)].programs else { return };
        let facts =
            Facts { setup: &self.setup, limits: &self.limits, disks: self.storage.disks(), clocks: &self.clocks };
        if !programs.is_catching_up {
            self.history.compare_holdings(self.now, host, holdings.iter().copied(), &facts);
        }
    }
}
