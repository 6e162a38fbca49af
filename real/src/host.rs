//! A simulated host on which a real sanlock and a real wdmd run, on a simulated kernel. The world sends the host a
//! stimulus, such as a request or the end of a timer. The threads then run until all of them wait. The kernel reports
//! what they have done as notes, which become effects for the world.

use crate::daemon::Daemon;
use crate::journal::JournalledKernel;
use crate::system::notes::{DeviceCall, Failure, Note, ThreadId};
use crate::system::programs::Program;
use crate::system::sandbox::Sandbox;
use crate::wdmd::Wdmd;
use lease_core::api::{EngineEvent, Input, Output, Task};
use lease_core::numbers::Time;
use lease_core::profile::Formats;
use model::action::Part;
use model::event::Ping;
use model::external::{Effect, ExternalHost, Stimulus};
use std::sync::Arc;

/// The time between two tests of wdmd, in microseconds.
const TEST_INTERVAL: u64 = 10_000_000;

pub(crate) struct RealHost {
    kernel: JournalledKernel,
    /// The builds among which the host chooses, by their formats. Empty: there is only that of the kernel.
    builds: Vec<(Formats, Arc<Sandbox>)>,
    /// `None` while sanlock does not run.
    daemon: Option<Daemon>,
    /// `None` while wdmd does not run.
    wdmd: Option<Wdmd>,
    /// How many microseconds before its start in the world wdmd makes its first test: see [`RealHost::start_wdmd`].
    head_start: u64,
    /// The next step of the wall clock, in microseconds: an hour, back and forth in turns.
    wall_step: i64,
    /// The parts of the host that may not run during the current stimulus.
    stalled: Vec<Part>,
    /// The effects of the current stimulus so far.
    effects: Vec<Effect>,
}

impl RealHost {
    /// Creates a host on which no program runs yet. `random` decides at which moments within their interval wdmd's
    /// tests happen.
    pub(crate) fn new(kernel: JournalledKernel, builds: Vec<(Formats, Arc<Sandbox>)>, random: u32) -> RealHost {
        let (head_start, wall_step) = (u64::from(random) % TEST_INTERVAL, -3_600_000_000);
        RealHost {
            kernel,
            builds,
            daemon: None,
            wdmd: None,
            head_start,
            wall_step,
            stalled: Vec::new(),
            effects: Vec::new(),
        }
    }

    /// Applies a stimulus of the world, lets the programs run until they all wait, and reports their timers.
    fn apply_stimulus(&mut self, now: Time, stimulus: Stimulus) -> Result<(), Failure> {
        self.kernel.set_time(now);
        if let Stimulus::StartDaemon(config) = &stimulus {
            let before = Arc::clone(&self.kernel.sandbox);
            self.install(config.profile.formats);
            if !Arc::ptr_eq(&before, &self.kernel.sandbox) {
                self.replace_wdmd()?;
            }
        }
        let RealHost { kernel, daemon, wdmd, .. } = self;
        match stimulus {
            Stimulus::StartWdmd => self.start_wdmd(now)?,
            Stimulus::RestartWdmd => {
                kernel.remove_marker();
                *wdmd = Some(Wdmd::start(kernel)?);
            }
            Stimulus::KillWdmd => {
                kernel.kill(Program::Wdmd);
                *wdmd = None;
            }
            Stimulus::WakeWdmd => wdmd.iter_mut().for_each(|wdmd| wdmd.wake(kernel)),
            Stimulus::StartDaemon(config) => *daemon = Some(Daemon::start(&config, kernel)?),
            Stimulus::KillDaemon => {
                kernel.kill(Program::Sanlock);
                *daemon = None;
            }
            Stimulus::Input(input) => {
                self.register(&input)?;
                if let Some(daemon) = &mut self.daemon {
                    daemon.apply_input(input, &mut self.kernel, &mut self.effects);
                }
            }
            Stimulus::StepWallClock => {
                kernel.step_wall_clock(self.wall_step);
                self.wall_step *= -1;
            }
            // The threads that are no longer stalled run below.
            Stimulus::Resume => {}
        }
        self.run_until_idle(now)
    }

    /// Like [`RealHost::apply_stimulus`], for a request on a registered connection.
    fn apply_registered(&mut self, now: Time, request: Input, is_closed: bool) -> Result<(), Failure> {
        self.kernel.set_time(now);
        self.register(&request)?;
        if let Some(daemon) = &mut self.daemon {
            daemon.ask_on_registered(request, is_closed, &mut self.kernel, &mut self.effects);
        }
        self.run_until_idle(now)
    }

    /// Registers the client of an input if it is new. The daemon must have handled that before the first request arrives.
    fn register(&mut self, input: &Input) -> Result<(), Failure> {
        let is_new = self.daemon.as_mut().is_some_and(|daemon| daemon.clients.register(input, &mut self.kernel));
        if is_new { self.run_threads() } else { Ok(()) }
    }

    /// Lets the programs run until they all wait, and reports their timers.
    fn run_until_idle(&mut self, now: Time) -> Result<(), Failure> {
        self.run_threads()?;
        let is_main_stalled = is_stalled(&self.stalled, Part::Task(Task::Main));
        while self
            .daemon
            .as_mut()
            .is_some_and(|daemon| daemon.follow_up(is_main_stalled, &mut self.kernel, &mut self.effects))
        {
            self.run_threads()?;
        }
        self.daemon.iter_mut().for_each(|daemon| daemon.report_timers(&self.kernel, &mut self.effects));
        self.wdmd.iter_mut().for_each(|wdmd| wdmd.report_timer(now, &self.kernel, &mut self.effects));
        Ok(())
    }

    fn take_effects(&mut self) -> Vec<Effect> {
        // In a scan, the main loop looks at the delta leases of the other hosts. Another thread then passes the host
        // events that were found on to the clients. These notifications belong to the scan, so the stable sort moves
        // them before the event that ends it.
        let scan = self
            .effects
            .iter()
            .position(|effect| matches!(effect, Effect::Output(Output::Event(EngineEvent::Scanned { .. }))));
        if let Some(scan) = scan {
            self.effects[scan..].sort_by_key(|effect| !matches!(effect, Effect::Output(Output::Notify { .. })));
        }
        std::mem::take(&mut self.effects)
    }

    /// Starts wdmd in the past, so that its first test is due `head_start` before `now`. Leaves the clock at the time
    /// of that test, and ends wdmd's timer, so that it tests when it next runs. Without the head start, wdmd would test
    /// in step with the first join in every run.
    fn start_wdmd(&mut self, now: Time) -> Result<(), Failure> {
        let first_test = now.micros().saturating_sub(self.head_start);
        self.kernel.set_time(Time::from_micros(first_test.saturating_sub(TEST_INTERVAL)));
        self.wdmd = Some(Wdmd::start(&mut self.kernel)?);
        self.run_threads()?;
        self.kernel.set_time(Time::from_micros(first_test));
        self.kernel.expire(|_| true);
        Ok(())
    }

    /// Stops wdmd and starts that of the build that was just installed, as an upgrade must: the wdmd of 3.8.5 does not
    /// answer a message with which sanlock 5 begins each join. A wdmd that still guards a lockspace refuses to stop.
    fn replace_wdmd(&mut self) -> Result<(), Failure> {
        let Some(old) = self.wdmd.take() else { return Ok(()) };
        self.kernel.terminate(old.process);
        self.run_threads()?;
        let has_refused = self.kernel.threads().any(|thread| thread.process == old.process);
        self.wdmd = Some(if has_refused { old } else { Wdmd::start(&mut self.kernel)? });
        self.run_threads()
    }

    /// Lets all threads run that are not stalled, until each of them waits, and handles what they have done.
    fn run_threads(&mut self) -> Result<(), Failure> {
        loop {
            let part = |id: ThreadId| match (&self.wdmd, &self.daemon) {
                (Some(wdmd), _) if wdmd.process == id.process => Part::Wdmd,
                (_, Some(daemon)) if daemon.process == id.process => Part::Task(daemon.task(id)),
                // The helper process, which sanlock has forked. It stalls only with the whole daemon.
                _ => Part::Daemon,
            };
            let may_run = |id| self.stalled.is_empty() || !is_stalled(&self.stalled, part(id));
            let Some(notes) = self.kernel.run_one_thread(&may_run)? else { return Ok(()) };
            notes.into_iter().try_for_each(|(id, note)| self.handle_note(id, note))?;
        }
    }

    /// Handles what thread `id` has done. Turns a note about the watchdog device into effects, and passes any other
    /// note to wdmd or to the daemon, whichever it concerns.
    fn handle_note(&mut self, id: ThreadId, note: Note) -> Result<(), Failure> {
        let RealHost { kernel, daemon, wdmd, effects, .. } = self;
        match (note, wdmd, daemon) {
            (Note::Pinged { by, seconds }, wdmd, _) => {
                // Report the test before the ping that follows from it.
                wdmd.iter_mut().for_each(|wdmd| wdmd.on_ping(by, kernel.time(), effects));
                let by = match by {
                    DeviceCall::Open => Ping::Open,
                    DeviceCall::KeepAlive => Ping::Test,
                    // If wdmd is gone, the kernel has closed the device for it.
                    DeviceCall::Close if wdmd.is_some() => Ping::Close,
                    DeviceCall::Close => Ping::KernelClose,
                };
                effects.push(Effect::Pinged { by, seconds });
            }
            (Note::Disarmed, ..) => effects.push(Effect::Disarmed),
            (Note::Connected(file), Some(wdmd), Some(daemon)) => wdmd.on_connected(file, daemon.task(id), effects),
            (note, Some(wdmd), _) if wdmd.process == id.process => wdmd.handle_note(note, kernel.time(), effects)?,
            (note, _, Some(daemon)) => daemon.handle_note(id, note, kernel, effects)?,
            _ => {}
        }
        Ok(())
    }
}

/// Returns whether `part` may not run: because it is in `stalled` itself, or the whole host is, or the daemon to which
/// it belongs.
fn is_stalled(stalled: &[Part], part: Part) -> bool {
    stalled.iter().any(|other| *other == part || *other == Part::Host || *other == Part::Daemon && part != Part::Wdmd)
}

impl ExternalHost for RealHost {
    /// Applies a stimulus while the `stalled` parts of the host stand still, and returns all its effects. Panics if a
    /// program crashes or hangs.
    fn handle(&mut self, now: Time, stimulus: Stimulus, stalled: &[Part]) -> Vec<Effect> {
        self.stalled = stalled.to_vec();
        self.apply_stimulus(now, stimulus).unwrap_or_else(|failure| crate::build::end_run(failure));
        self.take_effects()
    }

    fn ask_on_registered(&mut self, now: Time, request: Input, is_closed: bool, stalled: &[Part]) -> Vec<Effect> {
        self.stalled = stalled.to_vec();
        self.apply_registered(now, request, is_closed).unwrap_or_else(|failure| crate::build::end_run(failure));
        self.take_effects()
    }

    fn install(&mut self, formats: Formats) {
        self.builds.iter().filter(|(own, _)| *own == formats).for_each(|(_, sandbox)| self.kernel.install(sandbox));
    }

    fn holds_device_after_expiry(&self, now: Time) -> bool {
        self.wdmd.as_ref().is_some_and(|wdmd| wdmd.holds_device_after_expiry(now.second()))
    }

    /// Runs the `sanlock` command with these arguments on this host, and returns its exit status and output. `None`: a
    /// program has crashed, or the command would have to wait.
    fn run_client(&mut self, now: Time, arguments: &[&str]) -> Option<(i32, String)> {
        self.kernel.set_time(now);
        let (client, mut text) = (self.kernel.start(Program::Sanlock, arguments).ok()?, String::new());
        loop {
            // The first `?` is for a failure, the second for the case that no thread can run.
            let notes = self.kernel.run_one_thread(&|_| true).ok()??;
            for (_, note) in notes.into_iter().filter(|(id, _)| id.process == client) {
                match note {
                    Note::Printed(line) => text.extend([&line, "\n"]),
                    Note::Exited { status } => return Some((status, text)),
                    _ => {}
                }
            }
        }
    }
}
