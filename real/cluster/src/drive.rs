//! The cluster's side of a trial: sets the guests up, and lets each event happen at its time.
//!
//! Faults happen at once (`events.rs`). Commands wait for their turn on a host, as in the simulator, and a host also
//! gives some by itself (`jobs.rs`). What sanlock does about a lost lockspace is read from its log (`log.rs`).
//! That also has the renewals for which aimed faults wait (`aims.rs`).

mod aims;
mod events;
mod jobs;
mod log;

use crate::commands::Commands;
use crate::follower::Follower;
use crate::guest::Start;
use crate::image::{Image, empty_disks, make_once};
use crate::observation::moment;
use crate::rack::{ARRAY, Message, Rack, Ticket};
use crate::record::Record;
use crate::trial::Trial;
use crate::{SECOND, Watch, about};
use aims::Stage;
use jobs::Job;
use log::Log;
use model::setup::{Host, ResourceIx};
use scenarios::{Anchor, Moment};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::path::{Path, PathBuf};

/// A run is undecided if leaselab, a boot or the start of a service is later than this.
const LATENESS_LIMIT: u64 = 15 * SECOND;
/// After a cut, writes may wait for so long before that counts as slowness.
const CUT_ECHO: u64 = 40 * SECOND;

/// Runs a trial on the cluster. `folder` gets the transcript, and a folder with the outputs of each host. Whatever goes
/// wrong makes the record undecided. All guests have ended when this returns.
pub fn run(trial: &Trial, image: &Image, folder: &Path, watch: Watch<'_>) -> Record {
    let (mut record, commands) = (Record::new(trial, image), Commands::new(trial, &image.releases));
    let labels = trial.scenario.hosts.iter().map(|host| host.label.clone()).collect();
    let disks = if trial.has_nfs() { image.empty_disks() } else { formatted_disks(&commands, image, folder, watch) };
    let result = disks.and_then(|disks| {
        let rack = Rack::new(folder, labels, "starting the guests", watch)?;
        let mut driver = Driver::new(trial, image, commands, rack, &mut record);
        let result = driver.set_up(&disks).and_then(|()| driver.drive());
        let result = result.and_then(|()| driver.collect());
        driver.record.observation = driver.follower.end();
        if trial.follows_renewals {
            for (log, plan) in driver.logs.iter().zip(&trial.scenario.hosts) {
                let is_reset = driver.record.observation.resets.iter().any(|reset| reset.host == plan.label);
                driver.record.margins.extend(log.spare.margins(&plan.label, plan.use_watchdog, is_reset));
            }
        }
        result
    });
    record.undecided = result.err();
    record
}

/// Returns the array's file with the groups or leases of the trial, from the cache if it is there. A cluster of one host
/// makes it. If that fails, its transcript stays in `folder/formatting`.
fn formatted_disks(commands: &Commands<'_>, image: &Image, folder: &Path, watch: Watch<'_>) -> Result<PathBuf, String> {
    let cached = image.disks(&commands.format());
    let logs = folder.join("formatting");
    make_once(&cached, |partial| {
        let mut rack = Rack::new(&logs, vec!["host".to_owned()], "formatting the disks, once", watch)?;
        rack.start(ARRAY, Start::Restore(&image.folder), Some((&empty_disks(partial)?, true)))?;
        rack.start(1, Start::Restore(&image.folder), None)?;
        rack.run_all(&[(ARRAY, commands.serve()), (1, with_date(&commands.boot(commands.formatter(), 1)))])?;
        rack.run(1, &commands.format())?;
        fs::remove_dir_all(&logs).map_err(about(&logs))
    })?;
    Ok(cached.join("disks"))
}

/// Sets the wall clock before a script. A snapshot still has the time at which it was made.
#[expect(clippy::disallowed_methods, reason = "the logs of emulated hosts have real times")]
pub(crate) fn with_date(script: &str) -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    format!("date -s @{} >/dev/null\n{script}", now.as_secs())
}

/// Something that is due at a time.
enum Due {
    /// The event with this index in the script.
    Event(usize),
    /// The latest time for the aim with this index.
    Deadline(usize),
    PowerOn(Host),
    /// The end of a cut from these storages.
    Mend(Host, Vec<u8>),
    /// A script that starts or continues services, and the jobs that follow it.
    Services(Host, String, Vec<Job>),
    Job(Host, Job),
}

#[derive(Default)]
struct HostState {
    /// Whether the host is switched on. Its guest is started and attached before that, so as to be in time.
    is_on: bool,
    has_guest: bool,
    jobs: VecDeque<Job>,
    running: Option<(Ticket, Job)>,
    /// The scripts about services that run, each with its start. No job begins beside them.
    services: BTreeMap<Ticket, u64>,
    /// When the host next chooses a command of its own.
    looks_at: u64,
    /// The groups that the script has stopped.
    stopped: BTreeSet<u8>,
    /// The groups that the host has tried to start since its boot.
    tended: BTreeSet<u8>,
    /// The lockspaces that are known to be joined. Each look at that costs processor time.
    joined: BTreeSet<u8>,
    /// Whether a cut, a fault of the services or a loss has happened, after which the host may lose a lockspace at any time.
    is_disturbed: bool,
    /// The processes of plain leases that hold one or ask for one.
    clients: BTreeMap<u16, events::Client>,
    /// The disks whose VMs are migrating to this host, each with its source. The host does not write to them yet.
    incoming: BTreeMap<ResourceIx, Host>,
    /// When each writer has last reported, unless it may be held up for a reason.
    reported_at: BTreeMap<ResourceIx, u64>,
    /// When the last cut from each storage ends.
    cut_until: BTreeMap<u8, u64>,
    /// Until when a cut explains a wait.
    excused_until: u64,
}

struct Driver<'a> {
    trial: &'a Trial,
    image: &'a Image,
    commands: Commands<'a>,
    rack: Rack<'a>,
    record: &'a mut Record,
    follower: Follower<'a>,
    hosts: Vec<HostState>,
    logs: Vec<Log>,
    /// Items of the same time keep their order.
    agenda: BTreeMap<u64, VecDeque<Due>>,
    /// The events that wait for a moment, each with the number of such moments still to come.
    anchored: Vec<(usize, u32)>,
    /// The stage of each aim.
    stages: Vec<Stage>,
    spare_disks: Vec<String>,
    /// The volumes and groups that do not exist, by their locks.
    missing: BTreeSet<ResourceIx>,
}

impl<'a> Driver<'a> {
    fn new(trial: &'a Trial, image: &'a Image, commands: Commands<'a>, rack: Rack<'a>, record: &'a mut Record) -> Self {
        let missing = trial.scenario.lvm.locked_volumes().filter(|(_, volume)| !volume.exists);
        Driver {
            trial,
            image,
            spare_disks: commands.spare_disks(),
            commands,
            logs: (1..=trial.scenario.hosts.len()).map(|guest| Log::new(rack.file_of(guest, "sanlock.log"))).collect(),
            rack,
            record,
            follower: Follower::new(&trial.setup, &trial.scenario.lvm),
            hosts: trial.scenario.hosts.iter().map(|_| HostState::default()).collect(),
            agenda: BTreeMap::new(),
            anchored: Vec::new(),
            stages: vec![Stage::AwaitsRenewal; trial.aims.len()],
            missing: missing.map(|(lock, _)| ResourceIx(lock)).collect(),
        }
    }

    /// Brings up the array and all hosts, and fills the agenda.
    fn set_up(&mut self, disks: &PathBuf) -> Result<(), String> {
        self.rack.start(ARRAY, Start::Restore(&self.image.folder), Some((disks, false)))?;
        self.rack.run(ARRAY, &self.commands.serve())?;
        self.all_hosts().try_for_each(|host| self.start_guest(host))?;
        while self.hosts.iter().any(|state| state.running.is_some() || !state.jobs.is_empty()) {
            self.turn()?;
        }
        // The files of NFS are in the array's memory, so no cache has them.
        if self.trial.has_nfs() {
            let wait = "until sanlock client status >/dev/null; do sleep 1; done";
            self.rack.run(guest_of(self.commands.formatter()), &format!("{wait}\n{}", self.commands.format()))?;
        }
        let scenario = &self.trial.scenario;
        for (host, plan) in self.all_hosts().zip(&scenario.hosts) {
            self.schedule(plan.starts.low, Due::PowerOn(host));
        }
        let mut aimed = BTreeSet::new();
        for (index, aim) in self.trial.aims.iter().enumerate() {
            self.schedule(aim.deadline(), Due::Deadline(index));
            aimed.extend(aim.events(&scenario.script).map(|(event, _)| event));
        }
        for (index, event) in scenario.script.iter().enumerate() {
            match event.anchor {
                Anchor::Start if aimed.contains(&index) => {}
                Anchor::Start => self.schedule(event.at.low, Due::Event(index)),
                Anchor::After { nth, .. } => self.anchored.push((index, nth)),
            }
        }
        Ok(())
    }

    fn drive(&mut self) -> Result<(), String> {
        self.rack.begin_scenario();
        let end = self.trial.duration();
        while self.rack.now() < end {
            let now = self.rack.now();
            self.rack.step = format!("running, {} of {}", moment(now), moment(end));
            while let Some(entry) = self.agenda.first_entry().filter(|entry| *entry.key() <= now) {
                if now > entry.key() + LATENESS_LIMIT / 3 {
                    return Err("this computer was too slow: an event came more than 5 s late".to_owned());
                }
                entry.remove().into_iter().try_for_each(|due| self.on_due(due))?;
            }
            self.turn()?;
            for host in self.all_hosts() {
                let follower = self.follower.at(self.rack.now());
                let news = self.logs[usize::from(host.0)].follow(host, self.trial, follower);
                self.state(host).is_disturbed |= news.has_lost;
                for renewal in news.renewals {
                    self.on_renewal(host, renewal)?;
                }
                self.check_speed(host)?;
            }
        }
        self.follower.at(end);
        Ok(())
    }

    /// Begins the jobs that can begin, and handles the next message.
    fn turn(&mut self) -> Result<(), String> {
        self.all_hosts().for_each(|host| self.begin_job(host));
        let Some((guest, message)) = self.rack.next()? else { return Ok(()) };
        let Some(host) = guest.checked_sub(1).map(|index| Host(index as u8)) else {
            return match message {
                Message::Ended { is_done: true, .. } => Ok(()),
                _ => Err("the array has failed".to_owned()),
            };
        };
        self.follower.at(self.rack.now());
        match message {
            Message::Ended { ticket, is_done, output } => {
                let state = self.state(host);
                state.services.remove(&ticket);
                state.clients.retain(|_, client| is_done || client.ticket != ticket);
                let job = state.running.take_if(|(it, _)| *it == ticket);
                job.map_or(Ok(()), |(_, job)| self.on_job_ended(host, job, is_done, &output))
            }
            Message::Report { what, name } if what == "due" => self.on_renewal_due(&name),
            Message::Report { what, name } => self.on_report(host, &what, &name),
            Message::Reset if self.state(host).is_on => {
                self.on_down(host, true, Some(self.trial.scenario.workload.reboot.low))
            }
            Message::Reset => Err(format!("{} was reset before it had joined anything", self.label(host))),
        }
    }

    /// Follows what a writer or a holder of `guest/` reports.
    fn on_report(&mut self, host: Host, what: &str, name: &str) -> Result<(), String> {
        if !["holds", "wrote", "failed", "ends", "unwritable"].contains(&what) {
            return Err(format!("a command has reached {} damaged", self.label(host)));
        }
        let of_client = self.state(host).clients.values().find(|client| client.name == name).map(|it| it.resource);
        let of_volume = || self.volumes().find(|lock| self.commands.device(*lock) == name);
        let (Some(resource), now) = (of_client.or_else(of_volume), self.rack.now()) else { return Ok(()) };
        self.state(host).reported_at.insert(resource, now);
        match what {
            "holds" => self.follower.has(host, resource, lease_core::api::Mode::Exclusive),
            "wrote" => self.follower.wrote(host, resource),
            "failed" | "unwritable" => self.follower.failed_to_write(host, resource),
            _ => {}
        }
        if matches!(what, "ends" | "unwritable") {
            self.state(host).clients.retain(|_, client| client.name != name);
            self.lose(host, resource);
        }
        Ok(())
    }

    fn lose(&mut self, host: Host, resource: ResourceIx) {
        self.state(host).reported_at.remove(&resource);
        self.follower.loses(host, resource);
        self.reach(Moment::Release, host);
    }

    /// Fails if a host lags although nothing holds it up.
    fn check_speed(&mut self, host: Host) -> Result<(), String> {
        let (now, has_cut) = (self.rack.now(), self.rack.switch.has_cut(guest_of(host)));
        let state = self.state(host);
        if has_cut {
            (state.excused_until, state.is_disturbed) = (now + CUT_ECHO, true);
        }
        let is_late = |since: &u64, limit| now > since.max(&state.excused_until) + limit;
        let late = match () {
            () if state.reported_at.values().any(|at| is_late(at, Follower::WRITES_APART)) => "a write",
            () if state.services.values().any(|since| is_late(since, LATENESS_LIMIT)) => "the start of a service",
            () if state.is_on && state.is_booting() && is_late(&state.looks_at, LATENESS_LIMIT) => "the boot",
            () => return Ok(()),
        };
        Err(format!("the guests were too slow: {late} took too long on {}", self.label(host)))
    }

    fn start_guest(&mut self, host: Host) -> Result<(), String> {
        self.rack.start(guest_of(host), Start::Restore(&self.image.folder), None)?;
        self.state(host).has_guest = true;
        self.queue_boot(host, with_date(&self.commands.boot(host, guest_of(host))));
        Ok(())
    }

    /// Notes that a host is down, and lets it boot after `lasts`.
    fn on_down(&mut self, host: Host, by_watchdog: bool, lasts: Option<u64>) -> Result<(), String> {
        self.rack.power_off(guest_of(host));
        *self.state(host) = HostState::default();
        self.follower.at(self.rack.now()).goes_down(host, by_watchdog);
        let is_of_host = |due: &Due| matches!(due, Due::Services(it, ..) | Due::Job(it, _) if *it == host);
        self.agenda.values_mut().for_each(|items| items.retain(|due| !is_of_host(due)));
        for target in self.all_hosts() {
            for (lock, source) in self.state(target).incoming.clone() {
                if source == host {
                    self.abandon(target, lock);
                }
            }
        }
        self.reach(Moment::Down, host);
        let back = lasts.map(|lasts| self.rack.now() + lasts).filter(|at| *at < self.trial.duration());
        back.into_iter().for_each(|at| self.schedule(at, Due::PowerOn(host)));
        let mut script = self.trial.scenario.script.iter();
        let is_awaited = back.is_some() || script.any(|event| event.command == scenarios::Command::PowerOn);
        if is_awaited { self.start_guest(host) } else { Ok(()) }
    }

    /// Schedules the events that have waited for this moment.
    fn reach(&mut self, moment: Moment, host: Host) {
        let (script, now) = (&self.trial.scenario.script, self.rack.now());
        for (index, left) in std::mem::take(&mut self.anchored) {
            let is_it = matches!(script[index].anchor, Anchor::After { what, of, .. } if what == moment && of.is_none_or(|of| of == host.0));
            match left - u32::from(is_it) {
                0 => self.schedule(now + script[index].at.low, Due::Event(index)),
                left => self.anchored.push((index, left)),
            }
        }
    }

    /// Saves the outputs of each host that is on.
    fn collect(&mut self) -> Result<(), String> {
        let running = self.all_hosts().filter(|host| self.hosts[usize::from(host.0)].is_on);
        let guests: Vec<_> = running.map(guest_of).collect();
        self.rack.collect(&guests)
    }

    fn schedule(&mut self, at: u64, due: Due) {
        self.agenda.entry(at).or_default().push_back(due);
    }

    fn state(&mut self, host: Host) -> &mut HostState {
        &mut self.hosts[usize::from(host.0)]
    }

    fn label(&self, host: Host) -> &'a str {
        &self.trial.scenario.hosts[usize::from(host.0)].label
    }

    fn all_hosts(&self) -> impl Iterator<Item = Host> + use<> {
        (0..self.hosts.len() as u8).map(Host)
    }

    fn volumes(&self) -> impl Iterator<Item = ResourceIx> + use<'a> {
        self.trial.scenario.lvm.locked_volumes().map(|(lock, _)| ResourceIx(lock))
    }
}

fn guest_of(host: Host) -> usize {
    usize::from(host.0) + 1
}
