//! What the daemon of a host would have reported at a certain time of a trace, and which virtual machines the host had.
//! `leaselab status` prints this. A [`Listener`] gets these reports for a whole run.
//!
//! The trace is replayed up to that time, and the engine is then read without changing it. Some facts are not in the
//! engine: when something was last tried, its result, and the history of renewals. These are collected during the
//! replay.

use crate::trace::replay::{Player, Replayed};
use crate::trace::run::Run;
use crate::trace::{BadTrace, Line};
use lease_core::Refusal;
use lease_core::api::{ClientId, EngineEvent, LsId, Request, Task};
use lease_core::numbers::{Second, Stamp, Time};
use lease_core::profile::Config;
use lease_core::status::{ClientInfo, LockspaceInfo, ResourceInfo};
use model::action::Part;
use model::setup::{Host, Process};
use model::world::World;
use model::{Action, Event, HostClock, Instant, Sink};
use scenario_run::case::Case;
use std::collections::{BTreeMap, VecDeque};

/// How many renewals the daemon remembers (`renewal_history_size`).
const RENEWALS: usize = 180;
/// The result code of sanlock for a join or renewal that has succeeded.
const SUCCESS: i32 = 1;

/// A host and its daemon at a certain time.
#[derive(Clone, Debug)]
pub struct HostAt {
    pub config: Config,
    /// The time on the host's clock.
    pub now: Time,
    pub lockspaces: Vec<LockspaceAt>,
    pub resources: Vec<ResourceInfo>,
    /// The processes that the daemon knows.
    pub clients: Vec<ClientAt>,
}

/// A lockspace and its history.
#[derive(Clone, Debug)]
pub struct LockspaceAt {
    /// The state of the lockspace that the engine reports.
    pub told: LockspaceInfo,
    /// The history of the lockspace, which was collected during the replay.
    pub past: Past,
}

/// The history of a lockspace. Results are those of sanlock: 1 means success, and 0 means that there is none yet.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Past {
    /// Whether the daemon has given the lockspace up because it has failed. False if it is only being left.
    pub renew_fail: bool,
    /// The result of the join.
    pub acquire_last_result: i32,
    /// When the join last issued an I/O.
    pub acquire_last_attempt: Second,
    /// The stamp of the join.
    pub acquire_last_success: Second,
    /// The result of the last renewal.
    pub renewal_last_result: i32,
    /// When a renewal last issued an I/O.
    pub renewal_last_attempt: Second,
    /// The successful renewals, beginning with the join. At most as many as the daemon remembers.
    pub renewals: VecDeque<Renewal>,
}

/// A line of `sanlock client renewal`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Renewal {
    /// The stamp that the renewal wrote.
    pub timestamp: Stamp,
    /// How long the read took.
    pub read_ms: u64,
    /// How long the write took.
    pub write_ms: u64,
    /// How many renewals timed out between this renewal and the next success.
    pub next_timeouts: u32,
    /// How many renewals failed for other reasons between this renewal and the next success.
    pub next_errors: u32,
}

/// A client process as the daemon lists it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClientAt {
    /// The number of the process. It replaces the pid.
    pub process: Process,
    /// Whether the process has asked for a resource. The daemon then forgets the earlier name of the client.
    pub renamed: bool,
    /// The number of the last command in sanlock's protocol. Zero: none yet.
    pub cmd_last: u32,
    /// What the engine knows about the client, if anything.
    pub told: Option<ClientInfo>,
}

/// Why there is no status.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NoStatus {
    /// The scenario has no such host.
    #[error("expected one of the hosts {known}, found {found:?}")]
    NoSuchHost {
        /// The labels of all hosts.
        known: String,
        /// The label that was asked for.
        found: String,
    },
    /// The trace ends before the time that was asked for.
    #[error("expected a moment up to the end of the trace at {end}, found {found}")]
    TooLate { end: Instant, found: Instant },
    /// No daemon was running at that time. The real tool would print nothing.
    #[error("no daemon runs on {host} at {at}")]
    NoDaemon { host: String, at: Instant },
    /// The lines of the trace cannot be read.
    #[error(transparent)]
    Unreadable(#[from] BadTrace),
}

/// Returns the state of the host called `label` after all events up to `at`.
///
/// # Errors
///
/// If there is no such host, if the trace ends earlier, or if no daemon was running.
pub fn host_at(run: &dyn Run, case: &Case<'_>, label: &str, at: Instant) -> Result<HostAt, NoStatus> {
    let mut log = HostLog::new(case, find_host(run, case, label, at)?);
    let mut player = Player::new(case, &mut log);
    player.go_past_violation();
    player.play(run, at)?;
    let (world, log) = player.world_and_sink();
    log.describe(world, at).ok_or_else(|| NoStatus::NoDaemon { host: label.to_owned(), at })
}

/// A virtual machine on a host at a certain time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MachineAt {
    pub process: Process,
    pub name: String,
    /// Whether its CPUs were running.
    pub runs: bool,
}

/// Returns the virtual machines on the host called `label` after all events up to `at`.
///
/// # Errors
///
/// If there is no such host, or if the trace ends earlier.
pub fn machines_at(run: &dyn Run, case: &Case<'_>, label: &str, at: Instant) -> Result<Vec<MachineAt>, NoStatus> {
    let host = find_host(run, case, label, at)?;
    let mut nothing = ();
    let mut player = Player::new(case, &mut nothing);
    player.go_past_violation();
    player.play(run, at)?;
    let processes = player.world_and_sink().0.processes(host);
    let machines = processes.filter_map(|(process, state)| {
        // A virtual machine has the process with its own number. Other processes are left out.
        let name = case.setup.vms.get(usize::from(process.0))?.name.to_string();
        Some(MachineAt { process, name, runs: state.runs })
    });
    Ok(machines.collect())
}

/// Replays a run with real programs up to `at`, and then runs the real `sanlock` command with the arguments `words` on
/// the host called `label`. Returns its exit status and output. `None`: no daemon answers.
///
/// # Errors
///
/// If there is no such host or moment.
pub fn client_at(run: &dyn Run, label: &str, at: Instant, words: &[&str]) -> Result<Option<(i32, String)>, NoStatus> {
    let (case, mut nobody) = (run.head().case(), ());
    let host = find_host(run, &case, label, at)?;
    let mut player = Player::new(&case, &mut nobody);
    player.go_past_violation();
    player.play(run, at)?;
    Ok(player.world().run_client(host, at, words))
}

/// Finds the host called `label`, and checks that the trace goes as far as `at`.
fn find_host(run: &dyn Run, case: &Case<'_>, label: &str, at: Instant) -> Result<Host, NoStatus> {
    let Some(host) = case.setup.host_labelled(label) else {
        let known = case.setup.hosts.iter().map(|host| host.label.as_str()).collect::<Vec<_>>().join(", ");
        return Err(NoStatus::NoSuchHost { known, found: label.to_owned() });
    };
    let mut end = Instant::START;
    run.lines(&mut |line| {
        if let Line::Choice { at, .. } | Line::Mark { at, .. } = line {
            end = *at;
        }
        // Read only as far as `at`.
        end < at
    })?;
    if at > end {
        return Err(NoStatus::TooLate { end, found: at });
    }
    Ok(host)
}

/// Receives all events of a replay, and the state of a host whenever its daemon may report something new.
pub trait Listener: Sink {
    /// Receives in `told` the state of `host` after all events so far. `None`: no daemon is running.
    fn host(&mut self, at: Instant, host: Host, told: Option<HostAt>);
}

/// Replays a run from its beginning to its end. Passes all events to the listener, and after each line of the trace the
/// state of each host whose daemon may report something new.
///
/// # Errors
///
/// If the lines of the run cannot be read.
pub fn listen(run: &dyn Run, case: &Case<'_>, listener: &mut dyn Listener) -> Result<Replayed, BadTrace> {
    listen_further(run, case, &[], listener)
}

/// Does what [`listen`] does, and then plays the lines of `aftermath`, which follow the violation of the run. If there
/// are such lines, the result has no violation.
///
/// # Errors
///
/// If the lines of the run cannot be read.
pub fn listen_further(
    run: &dyn Run,
    case: &Case<'_>,
    aftermath: &[Line],
    listener: &mut dyn Listener,
) -> Result<Replayed, BadTrace> {
    let hosts = (0..case.setup.hosts.len()).map(|index| HostLog::new(case, Host(index as u8)));
    let mut logs = HostLogs { hosts: hosts.collect(), listener };
    let mut player = Player::of_trace(run.head(), case, &mut logs);
    run.lines(&mut |line| play_and_report(&mut player, line))?;
    if !aftermath.is_empty() {
        player.go_past_violation();
        // `all` only serves to stop when the run ends.
        aftermath.iter().all(|line| play_and_report(&mut player, line));
    }
    Ok(player.finish().0)
}

/// Plays a line, and passes the state of each changed host to the listener. Returns whether the replay continues.
fn play_and_report(player: &mut Player<'_, HostLogs<'_>>, line: &Line) -> bool {
    if !player.play_line(line, Instant::NEVER) {
        return false;
    }
    let (world, logs) = player.world_and_sink();
    for log in &mut logs.hosts {
        if std::mem::take(&mut log.changed) {
            let state = log.describe(world, world.now());
            logs.listener.host(world.now(), log.host, state);
        }
    }
    true
}

/// Passes all events to the logs of the hosts and to the listener.
struct HostLogs<'a> {
    hosts: Vec<HostLog>,
    listener: &'a mut dyn Listener,
}

impl Sink for HostLogs<'_> {
    fn remark(&mut self, remark: model::Remark<'_>) {
        self.listener.remark(remark);
    }

    fn event(&mut self, at: Instant, event: &Event) {
        self.hosts.iter_mut().for_each(|log| log.event(at, event));
        self.listener.event(at, event);
    }
}

/// The facts about a client that the engine does not keep. [`ClientAt`] explains the fields.
#[derive(Clone, Copy, Debug, Default)]
struct ClientFacts {
    renamed: bool,
    cmd_last: u32,
}

/// The facts about one host that are collected during a replay.
struct HostLog {
    host: Host,
    /// A copy of the host's clock, which converts the times of events to the host's own seconds.
    clock: HostClock,
    config: Config,
    /// The history of each lockspace of the current daemon.
    pasts: BTreeMap<LsId, Past>,
    clients: BTreeMap<Process, ClientFacts>,
    /// Whether the daemon may report something new since the listener last received the host's state.
    changed: bool,
}

impl HostLog {
    /// Creates the log of a host that has not booted yet.
    fn new(case: &Case<'_>, host: Host) -> HostLog {
        let setup = &case.setup.hosts[usize::from(host.0)];
        // The clock gets its real start when the host boots.
        let clock = HostClock::starting(Instant::START, Time::default(), setup.drift_ppm);
        let (pasts, clients) = (BTreeMap::new(), BTreeMap::new());
        HostLog { host, clock, config: setup.config.clone(), pasts, clients, changed: false }
    }

    /// Returns the state of the host after all events up to `at`: what its engine reports, with the collected facts.
    /// `None`: no daemon is running.
    fn describe(&self, world: &World, at: Instant) -> Option<HostAt> {
        let engine = world.engine(self.host)?;
        let now = world.clocks()[usize::from(self.host.0)].at(at.max(world.now()));
        let clients =
            world.processes(self.host).filter(|(_, state)| state.registered).filter_map(|(process, state)| {
                let told = engine.client_info(ClientId(process.0));
                let ClientFacts { renamed, cmd_last } = self.clients.get(&process).copied().unwrap_or_default();
                // A client that has hung up stays in the list as long as the engine knows it.
                (state.connected || told.is_some()).then_some(ClientAt { process, renamed, cmd_last, told })
            });
        let lockspaces = engine.told_lockspaces(now).into_iter();
        Some(HostAt {
            config: self.config.clone(),
            now,
            clients: clients.collect(),
            lockspaces: lockspaces
                .map(|told| LockspaceAt { past: self.pasts.get(&told.id).cloned().unwrap_or_default(), told })
                .collect(),
            resources: engine.told_resources(),
        })
    }

    /// Notes the time at which the thread of a lockspace has issued an I/O: as the last attempt to join if the join has
    /// not succeeded yet, else as the last attempt to renew.
    fn note_attempt(&mut self, at: Instant, lockspace: LsId) {
        let second = self.clock.at(at).second();
        let past = self.pasts.entry(lockspace).or_default();
        if past.renewals.is_empty() {
            past.acquire_last_attempt = second;
        } else {
            past.renewal_last_attempt = second;
        }
    }

    /// Updates the history of a lockspace after a join, a renewal or a failure, and forgets it when the lockspace is
    /// left.
    fn on_engine_event(&mut self, event: &EngineEvent) {
        let (EngineEvent::Joined { lockspace, .. }
        | EngineEvent::JoinFailed { lockspace, .. }
        | EngineEvent::Renewed { lockspace, .. }
        | EngineEvent::RenewalFailed { lockspace, .. }
        | EngineEvent::Killing { lockspace, .. }
        | EngineEvent::Left { lockspace, .. }) = event
        else {
            return;
        };
        let past = self.pasts.entry(*lockspace).or_default();
        match *event {
            EngineEvent::Joined { timestamp, .. } => {
                let second = Second(timestamp.0);
                // A join counts as the first renewal, without durations.
                *past = Past {
                    acquire_last_result: SUCCESS,
                    acquire_last_attempt: second,
                    acquire_last_success: second,
                    renewal_last_result: SUCCESS,
                    renewal_last_attempt: second,
                    ..Past::default()
                };
                past.push_renewal(Renewal { timestamp, read_ms: 0, write_ms: 0, next_timeouts: 0, next_errors: 0 });
            }
            EngineEvent::JoinFailed { why, .. } => past.acquire_last_result = why.code(),
            EngineEvent::Renewed { timestamp, read, write, .. } => {
                past.renewal_last_result = SUCCESS;
                let (read_ms, write_ms) = (read.micros() / 1_000, write.micros() / 1_000);
                past.push_renewal(Renewal { timestamp, read_ms, write_ms, next_timeouts: 0, next_errors: 0 });
            }
            EngineEvent::RenewalFailed { why, .. } => {
                past.renewal_last_result = why.code();
                if let Some(last) = past.renewals.back_mut() {
                    match why {
                        Refusal::AioTimeout => last.next_timeouts += 1,
                        _ => last.next_errors += 1,
                    }
                }
            }
            EngineEvent::Killing { failed, .. } => past.renew_fail |= failed,
            // The lockspace was left.
            _ => {
                self.pasts.remove(lockspace);
            }
        }
    }
}

impl Past {
    /// Adds a successful renewal, and forgets the oldest one if the history is full.
    fn push_renewal(&mut self, renewal: Renewal) {
        if self.renewals.len() == RENEWALS {
            self.renewals.pop_front();
        }
        self.renewals.push_back(renewal);
    }
}

/// Returns the number of a command in sanlock's protocol (daemon §6). The status shows it as a client's last command.
fn command_number(request: &Request) -> u32 {
    use lease_core::api::IndexOperation as Index;
    match request {
        Request::AddLockspace { .. } => 2,
        Request::RemLockspace { .. } => 3,
        Request::Shutdown { wait: false, .. } => 4,
        Request::Shutdown { wait: true, .. } => 29,
        Request::Acquire { .. } => 7,
        Request::Release { .. } | Request::Rename { .. } => 8,
        Request::Call { .. } => 11,
        // 13 examines a whole lockspace, and 14 one resource.
        Request::Examine { resource, .. } => 13 + u32::from(!resource.is_empty()),
        Request::ReadLockspace { .. } => 20,
        Request::ReadOwners { .. } => 24,
        Request::RegEvent { .. } => 30,
        Request::EndEvent { .. } => 31,
        Request::SetEvent { .. } => 32,
        Request::Inquire => 9,
        Request::Restrict(_) => 10,
        Request::InquireLockspace { .. } => 16,
        Request::SetKillpath(_) => 17,
        Request::SetConfig { .. } => 33,
        Request::MarkDead { .. } => 44,
        Request::SetLvb { .. } => 25,
        Request::GetLvb { .. } => 26,
        Request::Convert { .. } => 27,
        Request::GetHosts { .. } => 23,
        Request::Index { operation, .. } => match operation {
            Index::Format { .. } => 35,
            Index::Update { .. } => 36,
            Index::Lookup { .. } => 37,
            Index::Create { .. } => 38,
            Index::Delete { .. } => 39,
            Index::Rebuild => 40,
        },
    }
}

impl Sink for HostLog {
    /// Follows the clock, the clients and the lockspaces of this host, and notes when its daemon may report something
    /// new.
    fn event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Up { host, clock } if *host == self.host => {
                self.clock = HostClock::starting(at, *clock, self.clock.ppm);
            }
            Event::ClockChanged { host, clock } if *host == self.host => {
                self.clock = HostClock { from_true: at, from_host: *clock, ..self.clock };
            }
            Event::Chosen(Action::SetDrift { host, ppm }) if *host == self.host => {
                self.clock = HostClock { ppm: *ppm, ..self.clock.rebased(at) };
            }
            Event::Chosen(Action::StopClock { host }) if *host == self.host => {
                self.clock = HostClock { stopped: true, ..self.clock.rebased(at) };
            }
            Event::Resumed { host, part: Part::Host, .. } if *host == self.host => {
                self.clock = HostClock { stopped: false, ..self.clock.rebased(at) };
            }
            Event::DaemonUp { host, .. } if *host == self.host => {
                self.changed = true;
                self.pasts.clear();
                self.clients.clear();
            }
            Event::Spawned { host, process } if *host == self.host => {
                self.clients.insert(*process, ClientFacts::default());
            }
            Event::Asked { host, process: Some(process), request } if *host == self.host => {
                self.changed = true;
                let facts = self.clients.entry(*process).or_default();
                facts.cmd_last = command_number(request);
                facts.renamed |= matches!(request, Request::Acquire { .. });
            }
            Event::ReadIssued { host, task: Task::Lockspace(lockspace), .. }
            | Event::WriteIssued { host, task: Task::Lockspace(lockspace), .. }
                if *host == self.host =>
            {
                self.note_attempt(at, *lockspace);
            }
            Event::Engine { host, event } if *host == self.host => {
                // A coverage mark changes nothing that the daemon reports.
                self.changed |= !matches!(event, EngineEvent::Coverage(_));
                self.on_engine_event(event);
            }
            Event::Told { host, .. }
            | Event::HungUp { host, .. }
            | Event::Ended { host, .. }
            | Event::DaemonDown { host }
            | Event::Down { host, .. }
                if *host == self.host =>
            {
                self.changed = true;
            }
            _ => {}
        }
    }
}
