//! The hosts, disks and clock of a drill. Programs run until all of them wait, the disks answer at once, and time passes
//! only when a step waits.
//!
//! A drill names a host by a letter, and a process by its host and a label: `A.daemon`, `A.wdmd`, or `A.1` for a client.

use super::holders::{Leases, Request, two_owners};
use super::{Flaw, IoTrouble, Trouble};
use crate::build::Sanlock;
use crate::protocol::padded;
use crate::system::call::Order;
use crate::system::kernel::Kernel;
use crate::system::notes::{Failure, Io, Note, Usage};
use crate::system::programs::Program;
use lease_core::api::errno;
use lease_core::format::trimmed;
use sim_disk::{Platter, Run, sector};
use std::collections::{BTreeMap, VecDeque};

pub(super) const SECOND: u64 = 1_000_000;
/// Longer than the io_timeout of the drills, which is 2 s.
const LATE: u64 = 3 * SECOND;
const SECTOR: u32 = 512;
/// Each disk has 256 MiB.
const SECTORS: u64 = 1 << 19;
const EIO: i64 = -5;
const SIGKILL: i32 = 9;
/// How many lines of each log of sanlock and of wdmd are kept.
const LOG_LINES: usize = 12;
const WDMD_LOG_LINES: usize = 4;

/// Why a drill cannot go on.
pub(super) struct Stop {
    pub(super) flaw: Flaw,
    pub(super) what: String,
    /// The lines of the report of a crash.
    pub(super) report: Vec<String>,
}

impl Stop {
    pub(super) fn new(flaw: Flaw, what: String) -> Stop {
        Stop { flaw, what, report: Vec::new() }
    }
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Stop {
        let report = failure.report().iter().flat_map(|text| text.lines()).map(str::to_owned).collect();
        Stop { flaw: Flaw::Crash, what: failure.to_string(), report }
    }
}

/// A process that a step has started.
#[derive(Default)]
pub(super) struct Process {
    pub(super) id: i32,
    /// How it has ended: its exit status, or the name of a signal. `None`: it runs.
    pub(super) ending: Option<String>,
    /// The lines that it has printed, each with whether that was on standard output. The daemons print into the log
    /// instead.
    pub(super) output: Vec<(bool, String)>,
    is_on_standard_output: bool,
    /// The calls with which it has set up itself and its files.
    pub(super) set_up: Vec<String>,
    /// If it is a library client between two calls: the last result, and the address and contents of its arguments.
    pub(super) returned: Option<(i64, (i64, Vec<u8>))>,
    /// The results that it has kept, by their names.
    pub(super) kept: BTreeMap<&'static str, i64>,
    /// Whether it gets no turn.
    pub(super) is_held: bool,
    /// Whether it survives all signals but SIGKILL.
    pub(super) ignores_signals: bool,
    pub(super) leases: Leases,
    /// The call that it has not returned from.
    pub(super) request: Option<Request>,
    usage: Option<Usage>,
}

/// The state of a host's watchdog device.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Watchdog {
    Stopped,
    /// It resets the host at this time.
    Counting(u64),
    Fired,
}

pub(super) struct Host {
    pub(super) kernel: Kernel,
    /// By their labels.
    pub(super) processes: BTreeMap<&'static str, Process>,
    pub(super) watchdog: Watchdog,
    /// Whether all its I/O fails.
    pub(super) is_cut_off: bool,
    /// The I/Os that are served late, with their times, and with what else then goes wrong.
    late: Vec<(u64, Io, Option<IoTrouble>)>,
    /// The commands that its programs have run, each with a `|` between its words.
    pub(super) commands: Vec<String>,
}

pub(super) struct Bench<'a> {
    pub(super) sanlock: &'a Sanlock,
    hosts: BTreeMap<&'static str, Host>,
    disks: BTreeMap<u8, Platter>,
    pub(super) now: u64,
    /// The trouble of this round, and at which of its places it strikes. For an I/O: how many places are left.
    planned: Option<(Trouble, u32)>,
    disturbed_until: u64,
    /// The step that is under way.
    pub(super) step: &'static str,
    /// The step in which the trouble that was last planned has struck, if it has.
    pub(super) struck: Option<&'static str>,
    /// Whether a step has had another result than usual.
    pub(super) has_deviated: bool,
    /// The steps that have another result even without a trouble. Only the invariants judge them.
    pub(super) lapses: Vec<&'static str>,
    /// The steps so far, with their results.
    pub(super) transcript: Vec<String>,
    /// How many lines of the transcript precede the rounds.
    pub(super) first_steps: usize,
    /// The last lines that each daemon has printed, by its host and label.
    logs: BTreeMap<(&'static str, &'static str), VecDeque<String>>,
    /// The kills by a daemon and the resets, in words.
    pub(super) losses: Vec<String>,
}

fn is_daemon(label: &str) -> bool {
    matches!(label, "daemon" | "wdmd")
}

/// Returns all bytes of these sectors.
pub(super) fn bytes_of(runs: &[Run]) -> Vec<u8> {
    runs.iter().flat_map(|(count, bytes)| padded(bytes, SECTOR as usize).repeat(*count as usize)).collect()
}

impl<'a> Bench<'a> {
    pub(super) fn new(sanlock: &'a Sanlock) -> Bench<'a> {
        let (hosts, disks, transcript, logs, losses) = Default::default();
        let (now, (planned, disturbed_until, step, struck, has_deviated, first_steps)) =
            (1_000 * SECOND, Default::default());
        Bench {
            sanlock,
            hosts,
            disks,
            now,
            planned,
            disturbed_until,
            step,
            struck,
            has_deviated,
            lapses: Vec::new(),
            transcript,
            first_steps,
            logs,
            losses,
        }
    }

    /// Returns a host. It boots when it is first named.
    pub(super) fn host(&mut self, name: &'static str) -> &mut Host {
        self.hosts.entry(name).or_insert_with(|| {
            let (mut kernel, (processes, late, commands)) = (self.sanlock.kernel(), Default::default());
            kernel.now = self.now;
            Host { kernel, processes, watchdog: Watchdog::Stopped, is_cut_off: false, late, commands }
        })
    }

    pub(super) fn disk(&mut self, number: u8) -> &mut Platter {
        self.disks.entry(number).or_insert_with(|| Platter::new(SECTOR, SECTORS))
    }

    /// Starts a program under a label. It runs when the bench next settles.
    pub(super) fn start(
        &mut self,
        (host, label): (&'static str, &'static str),
        program: Program,
        words: &[&str],
    ) -> Result<(), Stop> {
        let id = self.host(host).kernel.start(program, words)?;
        self.host(host).processes.insert(label, Process { id, ..Process::default() });
        if let Some((trouble, nth)) = self.planned.filter(|_| host == "A" && self.struck.is_none())
            && let Some((_, mishap)) = trouble.failing_call().filter(|(failing, _)| *failing == label)
        {
            self.host(host).kernel.order(id, Order::Fail(mishap, nth));
        }
        Ok(())
    }

    /// Plans a trouble and the number of its place, or ends the one that is planned.
    pub(super) fn plan(&mut self, planned: Option<(Trouble, u32)>) {
        self.struck = self.struck.filter(|_| planned.is_none());
        let ended = std::mem::replace(&mut self.planned, planned).map(|(trouble, _)| (trouble, 0));
        let Some((trouble, nth)) = planned.or(ended) else { return };
        let Some((label, mishap)) = trouble.failing_call() else { return };
        let Host { kernel, processes, .. } = self.host("A");
        processes.get(label).into_iter().for_each(|process| kernel.order(process.id, Order::Fail(mishap, nth)));
    }

    /// Returns the last lines of each daemon's log, each with its daemon.
    pub(super) fn logs(&self) -> Vec<String> {
        let lines = |((host, label), log): (&(&str, &str), &VecDeque<String>)| {
            log.iter().map(|line| format!("{host}.{label}: {line}")).collect::<Vec<_>>()
        };
        self.logs.iter().flat_map(lines).collect()
    }

    /// Returns what each process uses that runs. A client's memory is left out, because drills do not free the results
    /// of its calls.
    pub(super) fn measure(&mut self) -> Result<BTreeMap<String, Usage>, Stop> {
        for Host { kernel, processes, .. } in self.hosts.values_mut() {
            processes.values().for_each(|process| kernel.order(process.id, Order::Measure));
        }
        self.settle()?;
        let mut usages = BTreeMap::new();
        for (name, host) in &mut self.hosts {
            for (label, process) in &mut host.processes {
                let counted = |usage: Usage| if is_daemon(label) { usage } else { Usage { memory: 0, ..usage } };
                usages.extend(process.usage.take().map(|usage| (format!("{name}.{label}"), counted(usage))));
            }
        }
        Ok(usages)
    }

    /// Lets the programs of all hosts run until each of them waits.
    pub(super) fn settle(&mut self) -> Result<(), Stop> {
        for name in self.hosts.keys().copied().collect::<Vec<_>>() {
            loop {
                let Host { kernel, processes, .. } = self.host(name);
                let is_held = |id| processes.values().any(|process| process.is_held && process.id == id);
                let has_run = kernel.run_one_thread(&|thread| !is_held(thread.process));
                let notes = std::mem::take(&mut kernel.notes);
                let is_at_rest = notes.is_empty();
                let has_reply = notes.iter().any(|(_, note)| matches!(note, Note::Returned { .. }));
                notes.into_iter().for_each(|(thread, note)| self.handle_note(name, thread.process, note));
                if has_reply {
                    self.check_exclusion()?;
                }
                if !has_run? && is_at_rest {
                    break;
                }
            }
        }
        Ok(())
    }

    /// If an I/O has just gone wrong, waits until it is over, and the daemon has had time to repeat it.
    pub(super) fn drain(&mut self) -> Result<(), Stop> {
        self.pass_until(self.disturbed_until, &|_| false).map(drop)
    }

    fn check_exclusion(&self) -> Result<(), Stop> {
        let mut holders = Vec::new();
        for (name, host) in &self.hosts {
            let running =
                host.processes.iter().filter(|(_, process)| process.ending.is_none() && !process.leases.is_empty());
            holders.extend(running.map(|(label, process)| (format!("{name}.{label}"), &process.leases)));
        }
        two_owners(&holders).map_or(Ok(()), |what| Err(Stop::new(Flaw::TwoOwners, what)))
    }

    /// Lets time pass until `is_over` returns true, but not beyond `end`. Returns whether it has returned true.
    pub(super) fn pass_until(&mut self, end: u64, is_over: &dyn Fn(&mut Bench<'_>) -> bool) -> Result<bool, Stop> {
        loop {
            self.settle()?;
            if is_over(self) || self.now >= end {
                return Ok(is_over(self));
            }
            let dues = self.hosts.values().flat_map(Host::dues).filter(|due| *due > self.now);
            self.now = dues.fold(end, u64::min);
            for name in self.hosts.keys().copied().collect::<Vec<_>>() {
                let (now, before) = (self.now, self.host(name).watchdog);
                for (io, trouble) in self.host(name).advance(now) {
                    self.finish(name, io, trouble);
                }
                if self.host(name).watchdog != before {
                    self.losses.push(format!("the watchdog has reset {name}"));
                }
            }
        }
    }

    /// Follows something that the process with this id has done.
    fn handle_note(&mut self, name: &'static str, id: i32, note: Note) {
        let now = self.now;
        let host = self.hosts.get_mut(name).expect("its program has run");
        let process = host.processes.iter_mut().find(|(_, process)| process.id == id);
        match (note, process) {
            (Note::Printed(line), Some((label, _))) if is_daemon(label) => {
                let (most, log) = (
                    if *label == "wdmd" { WDMD_LOG_LINES } else { LOG_LINES },
                    self.logs.entry((name, label)).or_default(),
                );
                log.push_back(line);
                log.drain(..log.len().saturating_sub(most));
            }
            (Note::Printed(line), Some((_, process))) => {
                process.output.push((std::mem::take(&mut process.is_on_standard_output), line));
            }
            (Note::OnStandardOutput, Some((_, process))) => process.is_on_standard_output = true,
            (Note::SetUp(call), Some((_, process))) => process.set_up.push(call + ";"),
            (Note::Exited { status }, Some((_, process))) => process.ending = Some((status as u8).to_string()),
            (Note::Returned { result, memory }, Some((&label, process))) => {
                process.returned = Some((result, memory));
                if let Some(request) = process.request.take().filter(|_| result as i32 == 0) {
                    let leases = host.leases_of(&request, label);
                    request.succeed(leases);
                }
            }
            (Note::Measured(usage), Some((_, process))) => process.usage = Some(usage),
            (Note::Executed(words), process) => {
                process.into_iter().for_each(|(_, process)| process.ending = Some("exec".to_owned()));
                host.commands.push(String::from_utf8_lossy(&words.join(&b'|')).into_owned());
            }
            (Note::Signalled { process, signal }, _) => {
                let holder = host.processes.iter().find(|(_, it)| it.id == process && it.ending.is_none());
                self.losses.extend(holder.map(|(label, _)| format!("sanlock has killed {name}.{label}")));
                host.signal(process, signal);
            }
            (Note::Pinged { seconds, .. }, _) if host.watchdog != Watchdog::Fired => {
                host.watchdog = Watchdog::Counting(now + seconds * SECOND);
            }
            (Note::Disarmed, _) if host.watchdog != Watchdog::Fired => host.watchdog = Watchdog::Stopped,
            (Note::HasFailed, _) => self.strike(),
            (Note::Aborts { slot }, _) => {
                host.late.retain(|(_, io, _)| io.slot != slot);
                host.kernel.disks.complete(slot, Some(-i64::from(errno::TIMED_OUT)), SECTOR, &[] as &[Run]);
            }
            (Note::Issued(io), _) => self.issue(name, io),
            _ => {}
        }
    }

    fn strike(&mut self) {
        (self.struck, self.disturbed_until) = (Some(self.step), self.now + 2 * LATE);
        self.transcript.push("(the failure happens here)".to_owned());
    }

    /// Serves an I/O that a host has issued, unless it is to fail or to be late.
    fn issue(&mut self, name: &'static str, io: Io) {
        let mut trouble = None;
        if let Some((Trouble::Io(planned), left @ 1..)) = &mut self.planned
            && name == "A"
        {
            *left -= 1;
            trouble = (*left == 0).then_some(*planned);
        }
        trouble.into_iter().for_each(|_| self.strike());
        let (due, host) = (self.now + LATE, self.host(name));
        match trouble {
            Some(IoTrouble::IsLate) => host.late.push((due, io, None)),
            Some(IoTrouble::FailsLate) => host.late.push((due, io, Some(IoTrouble::Fails))),
            Some(IoTrouble::IsLateAndPartial) => host.late.push((due, io, Some(IoTrouble::IsPartial))),
            Some(IoTrouble::OutlivesClient) => {
                host.processes.get("1").map(|client| client.id).into_iter().for_each(|id| host.signal(id, SIGKILL));
                // The daemon sees the end of the client first.
                host.late.push((due - LATE + SECOND / 100, io, None));
            }
            _ if host.is_cut_off => self.finish(name, io, Some(IoTrouble::Fails)),
            _ => self.finish(name, io, trouble),
        }
    }

    /// Ends an I/O now, in the way of its trouble.
    fn finish(&mut self, name: &'static str, io: Io, trouble: Option<IoTrouble>) {
        match trouble {
            Some(IoTrouble::Fails) => self.host(name).kernel.disks.complete(io.slot, Some(EIO), SECTOR, &[] as &[Run]),
            // A compare-and-write is atomic.
            Some(IoTrouble::IsPartial) if io.expected.is_none() => {
                let length = if io.length > SECTOR.into() { SECTOR } else { 0 };
                let written = io.written.as_ref().map(|bytes| bytes[..bytes.len().min(length as usize)].to_vec());
                self.serve(name, &Io { length: length.into(), written, ..io }, Some(length.into()));
            }
            _ => self.serve(name, &io, (trouble == Some(IoTrouble::LosesReply)).then_some(EIO)),
        }
    }

    /// Carries out an I/O on its disk, and completes it, with this `result` if it has one. One that is not whole
    /// sectors within the disk fails.
    fn serve(&mut self, name: &'static str, io: &Io, result: Option<i64>) {
        let size = u64::from(SECTOR);
        let (first, count) = (io.offset / size, io.length / size);
        let fits = (io.offset | io.length).is_multiple_of(size) && first + count <= SECTORS;
        let differs = |expected: &Vec<u8>| **expected != *trimmed(&bytes_of(&self.disk(io.disk).runs(first, count)));
        let failure = match fits {
            true => io.expected.as_ref().is_some_and(differs).then_some(-i64::from(errno::MISCOMPARE)),
            false => Some(EIO),
        };
        let mut read = Vec::new();
        match &io.written {
            _ if failure.is_some() || count == 0 => {}
            None => read = self.disk(io.disk).runs(first, count),
            Some(bytes) => {
                let mut runs: Vec<Run> = bytes.chunks(SECTOR as usize).map(|bytes| (1, sector(bytes))).collect();
                runs.extend(Some((count as u32 - runs.len() as u32, sector(&[]))).filter(|(zeros, _)| *zeros > 0));
                self.disk(io.disk).write(first, &runs);
            }
        }
        self.host(name).kernel.disks.complete(io.slot, result.or(failure), SECTOR, &read);
    }
}

impl Host {
    /// Returns the leases of the process for which the `caller` makes a request.
    pub(super) fn leases_of(&mut self, request: &Request, caller: &str) -> &mut Leases {
        &mut self
            .processes
            .get_mut(request.holder.as_deref().unwrap_or(caller))
            .expect("an earlier step has started it")
            .leases
    }

    /// Returns the times at which something is due on the host.
    fn dues(&self) -> impl Iterator<Item = u64> {
        let reset = if let Watchdog::Counting(due) = self.watchdog { Some(due) } else { None };
        self.kernel.timers().map(|(_, (_, latest))| latest).chain(self.late.iter().map(|(due, ..)| *due)).chain(reset)
    }

    /// Sets the clock, ends the timers that are due, and resets the host if its watchdog is. Returns the late I/Os that
    /// are due.
    fn advance(&mut self, now: u64) -> Vec<(Io, Option<IoTrouble>)> {
        self.kernel.now = now;
        let due = self.kernel.timers().filter(|(_, (_, latest))| *latest <= now).collect::<Vec<_>>();
        due.into_iter().for_each(|(thread, _)| self.kernel.expire(thread));
        if matches!(self.watchdog, Watchdog::Counting(due) if due <= now) {
            self.watchdog = Watchdog::Fired;
            [Program::Sanlock, Program::Wdmd].into_iter().for_each(|program| self.kernel.kill(program));
            self.processes.values_mut().for_each(|process| _ = process.ending.get_or_insert("reset".to_owned()));
        }
        self.late.extract_if(.., |(due, ..)| *due <= now).map(|(_, io, trouble)| (io, trouble)).collect()
    }

    /// Delivers a signal that one program has sent to another. It ends the process, unless that ignores it.
    pub(super) fn signal(&mut self, id: i32, signal: i32) {
        match self.processes.values_mut().find(|process| process.id == id) {
            Some(process) if process.ignores_signals && signal != SIGKILL => return,
            Some(process) => {
                process.ending.get_or_insert(if signal == SIGKILL { "SIGKILL" } else { "SIGTERM" }.to_owned());
            }
            None => {}
        }
        self.kernel.kill_process(id);
    }
}
