//! I-STATUS: the states of hosts that a daemon reports follow from the records that it has read, by the rules of
//! delta-lease §5.
//!
//! Each change of the stamp in a delta lease is a *sign of life*. Each renewal reads all records, and the daemon's main
//! loop later scans that data to update its table of hosts. The history keeps a copy of each such table, in a *view*.
//! It compares the copy with the reports only while the view is *certain*: while the history knows which data each scan
//! has used. If the daemon may have given up a read, the lockspace is not checked until the host joins it again.

use super::EventContext;
use super::by_host_id::ByHostId;
use super::excusing::is_in_scope;
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, PendingIo};
use super::property::Property;
use super::symptom::Symptom;
use super::times::Times;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Setup};
use lease_core::api::{Answer, EngineEvent, HostState, HostStatus, Request, Task};
use lease_core::format::{DeltaLease, magic};
use lease_core::numbers::{Generation, HostId, Second, Stamp};
use lease_core::profile::HostStates;
use sim_disk::{Completion, Run};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Completed, Kind::Engine, Kind::Told, Kind::Down, Kind::DaemonDown]);

/// How much later than possible a daemon may report a host as dead, in microseconds.
const SLACK: u64 = 3_000_000;

/// An I/O that ends within this time before io_timeout may count as timed out. In microseconds.
const NEARLY: u64 = 50_000;

/// The parts of a record that the rules use.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Record {
    /// The host id that the record itself names.
    owner: HostId,
    generation: Generation,
    timestamp: Stamp,
}

/// The last known state of a record, and when the daemon saw it change.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct TableEntry {
    record: Record,
    /// The scan that first saw the record in this state, on the daemon's clock.
    last_live: Second,
}

/// What one daemon knows about one lockspace.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct DaemonView {
    host: Host,
    lockspace: LockspaceIx,
    /// The daemon's own host id.
    me: HostId,
    /// Why the history does not know which data each scan has used. `None`: the view is certain.
    doubt: Option<Excuse>,
    /// The time of the first scan, on the daemon's clock. `Second::NEVER`: there was no scan yet.
    first_check: Second,
    /// The table: each record as of the last scan, by the host id in whose sector it is.
    seen: ByHostId<TableEntry>,
    /// The records from the last read, until a scan moves them into the table.
    image: Vec<(HostId, Record)>,
    /// Whether a read has completed since the last scan.
    has_image: bool,
    /// When the last read of the area was issued, and when it completed.
    read: (Instant, Instant),
    /// The last scan, with the read that it used.
    last: Scan,
    /// For each host id: the time of its last sign of life, and the first scan that could see it.
    noticed: ByHostId<(Instant, Scan)>,
    /// The instances that the daemon was told to mark dead. It writes no mark into a record that is free.
    marked: Vec<(HostId, Generation)>,
}

/// A read of the records, and the scan that later used its data.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Scan {
    /// When the read was issued.
    issued: Instant,
    /// When the read completed.
    completed: Instant,
    /// When the daemon scanned the data.
    scanned: Instant,
}

/// The views of all daemons, by host: one for each lockspace that the daemon has joined.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Status(Vec<Vec<DaemonView>>);

impl Status {
    pub(super) fn new(setup: &Setup) -> Status {
        Status(vec![Vec::new(); setup.hosts.len()])
    }

    /// Follows the reads and scans of each daemon, and checks its reports about other hosts against them. A daemon's
    /// view of a lockspace begins with its join, and ends with the daemon.
    #[inline(always)]
    pub(super) fn on_event(&mut self, context: &EventContext<'_>, ledger: &Ledger, excused: &mut Excused) -> Verdict {
        let EventContext { at, event, facts, ended, .. } = *context;
        match event {
            Event::Engine { host, event: EngineEvent::Joined { lockspace, host_id, .. } } => {
                if let Some(instance) = ledger.instance_of(*host, *lockspace) {
                    let views = &mut self.0[usize::from(host.0)];
                    views.retain(|view| view.lockspace != instance.lockspace);
                    views.push(DaemonView::new(*host, instance.lockspace, *host_id));
                }
            }
            Event::Engine { host, event: EngineEvent::Scanned { lockspace } } => {
                if let Some(instance) = ledger.instance_of(*host, *lockspace)
                    && let Some(view) = self.view_mut(*host, instance.lockspace)
                {
                    // A real daemon that scans during the write of a renewal uses the read before the last.
                    let is_write_of_renewal = |io: &PendingIo| {
                        io.task == Task::Lockspace(*lockspace) && io.writes.is_some() && io.issued == view.read.1
                    };
                    if ledger.host(*host).under_way.iter().any(is_write_of_renewal)
                        && is_in_scope(Excuse::ScanDuringRenewal, *host, ledger, facts)
                    {
                        view.doubt.get_or_insert(Excuse::ScanDuringRenewal);
                    }
                    view.apply_scan(facts.now(*host, at).second());
                    view.note_signs_of_life(at, ledger);
                }
            }
            Event::Completed { host, completion, took, .. } => {
                let Some(lockspace) = ended.io.and_then(|io| io.area_read) else { return Ok(()) };
                let Some(instance) = ledger.host(*host).current(lockspace) else { return Ok(()) };
                let limit = instance.io_timeout * 1_000_000;
                let Some(view) = self.view_mut(*host, lockspace) else { return Ok(()) };
                // The daemon may have given up a slow read. And `note_read` needs one record in each sector.
                let sector_sizes_match = facts.disks[usize::from(facts.lockspace(lockspace).place.disk.0)]
                    .sector_size()
                    == facts.lockspace(lockspace).geometry.sector();
                if *took + NEARLY >= limit || !sector_sizes_match {
                    view.doubt = Some(Excuse::UncertainScan);
                }
                if let Completion::Read(runs) = completion {
                    view.read = (ended.io.map_or(at, |io| io.issued), at);
                    view.note_read(runs, lockspace, facts);
                }
            }
            Event::Told {
                host,
                request: Request::GetHosts { lockspace: name },
                result: Ok(Answer::Hosts(reported)),
                ..
            } => {
                if let Some(lockspace) = facts.lockspace_named(name)
                    && let Some(view) = self.view_mut(*host, lockspace)
                {
                    if let Some(doubt) = view.doubt {
                        excused.count(doubt, Property::Status);
                        return Ok(());
                    }
                    view.check_against_table(at, reported, facts)?;
                    if !excused.covers_damage(Property::Status, Area::Lockspace(lockspace), ledger, facts) {
                        return view.check_states(at, reported, ledger, facts);
                    }
                }
            }
            Event::Told {
                host, request: Request::MarkDead { lockspace, host_id, generation }, result: Ok(_), ..
            } => {
                if let Some(view) = facts.lockspace_named(lockspace).and_then(|it| self.view_mut(*host, it)) {
                    view.marked.push((*host_id, *generation));
                }
            }
            Event::DaemonDown { host } | Event::Down { host, .. } => self.0[usize::from(host.0)].clear(),
            _ => {}
        }
        Ok(())
    }

    /// Returns what a host's daemon knows about a lockspace. `None` if the daemon has not joined the lockspace.
    fn view_mut(&mut self, host: Host, lockspace: LockspaceIx) -> Option<&mut DaemonView> {
        self.0[usize::from(host.0)].iter_mut().find(|view| view.lockspace == lockspace)
    }
}

impl DaemonView {
    /// Returns the view of a daemon that has just joined as host id `me`: its table is empty, and certain.
    fn new(host: Host, lockspace: LockspaceIx, me: HostId) -> DaemonView {
        DaemonView { host, lockspace, me, ..DaemonView::default() }
    }

    /// Records a scan at `at`. For each host id whose last sign of life had landed before the scanned read was issued,
    /// notes this scan as the first that could see it, unless an earlier scan is noted.
    fn note_signs_of_life(&mut self, at: Instant, ledger: &Ledger) {
        let (issued, completed) = self.read;
        self.last = Scan { issued, completed, scanned: at };
        // A read surely sees only what had landed when it was issued.
        for (host_id, record) in ledger.last_records(self.lockspace).filter(|(_, record)| record.at <= issued) {
            let noticed = self.noticed.get_or_insert(*host_id, (record.at, self.last));
            if noticed.0 != record.at {
                *noticed = (record.at, self.last);
            }
        }
    }

    /// Checks the states that the daemon reports for other hosts. A host that renews in time is neither failing nor
    /// dead. A host whose record the daemon has seen unchanged for long enough must be reported as failing, and later
    /// as dead.
    fn check_states(&self, at: Instant, reported: &[HostStatus], ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        let config = &facts.setup.hosts[usize::from(self.host.0)].config;
        // 3.8.5 counts up to the present. So a host that has lost its path reports others as failing, but it must not
        // report them as dead.
        let until_last_look = config.profile.host_states == HostStates::LastLook;
        for HostStatus { host_id, generation, state, .. } in reported {
            let Some(record) = ledger.last_record(self.lockspace, *host_id) else { continue };
            let failure_age = config.parameters.failure_age * record.io_timeout * 1_000_000;
            let dead_age = failure_age + config.parameters.watchdog_fire_timeout * 1_000_000;
            let (latest_failure, latest_death) = (
                config.parameters.failure_age * record.longest_io_timeout * 1_000_000,
                Times::of(config).until_dead(record.longest_io_timeout) * 1_000_000,
            );
            // How long the host has really been silent, and how long the reporting host has observed that: zero if no
            // scan has seen the last record yet.
            let silent = at.micros_since(record.at);
            let noticed = self.noticed.get(*host_id).filter(|(landed_at, _)| *landed_at == record.at);
            let seen_silent = noticed.map_or(0, |(_, first)| match until_last_look {
                true => self.last.issued.micros_since(first.completed),
                false => self.last.scanned.micros_since(first.scanned),
            });
            // If the host came back only after the last read began, the report may rightly be about its time before.
            let read_since_revival = record.revived < self.last.issued;
            let is_wrong = match state {
                _ if *host_id == self.me => false,
                HostState::Dead if record.marked <= at || self.marked.contains(&(*host_id, *generation)) => false,
                // Without a timeout, only a mark makes a host dead. A mark that was seen may have been replaced since.
                HostState::Dead => read_since_revival && (silent + SLACK < dead_age || !record.has_timeout),
                _ if record.marked < self.last.issued => true,
                // Wrong if it is too early for that, or if the host should be called dead by now.
                HostState::Fail => {
                    until_last_look && read_since_revival && silent + SLACK < failure_age
                        || record.has_timeout && seen_silent > latest_death + SLACK
                }
                HostState::Live | HostState::Unknown => seen_silent > latest_failure + SLACK,
                HostState::Free => false,
            };
            if is_wrong {
                let symptom =
                    if *state == HostState::Dead { Symptom::CalledDeadTooEarly } else { Symptom::WrongHostState };
                let (label, space) = (facts.label(self.host), facts.lockspace_name(self.lockspace));
                let what = format!(
                    "{label} says that host {host_id} of {space} is {state:?}, but its last sign of life was {} s ago",
                    at.micros_since(record.at) / 1_000_000
                );
                return Err(Violation::new(symptom, at, &[self.host], what).into());
            }
        }
        Ok(())
    }

    /// Keeps the records of a read of the whole lockspace for the next scan. `runs` is the data: each run a number of
    /// equal sectors, and their bytes. Leaves out records that were never owned, unless the table already contains
    /// them. A sector that is no record of this lockspace makes the view uncertain.
    fn note_read(&mut self, runs: &[Run], lockspace: LockspaceIx, facts: &Facts<'_>) {
        self.image.clear();
        self.has_image = true;
        let (name, last_host_id) = (&facts.lockspace(lockspace).name, facts.lockspace(lockspace).geometry.max_hosts());
        // Each run of equal sectors covers the host ids `from..to`. Sectors after the last host id are no records.
        let mut slot = 1;
        for (count, bytes) in runs {
            let (from, to) = (slot, (slot + u64::from(*count)).min(last_host_id + 1));
            slot += u64::from(*count);
            if from >= to {
                continue;
            }
            let (found_magic, lease) = DeltaLease::peek(bytes);
            if found_magic != magic::DELTA || !lease.space_name.same(name) {
                self.doubt = Some(Excuse::UncertainScan);
                continue;
            }
            let record =
                Record { owner: lease.owner_id, generation: lease.owner_generation, timestamp: lease.timestamp };
            if record.owner == HostId::NONE && record.timestamp.is_free() {
                let known = self.seen.within(HostId(from)..HostId(to));
                self.image.extend(known.iter().map(|(slot, _)| (*slot, record)));
            } else {
                self.image.extend((from..to).map(|slot| (HostId(slot), record)));
            }
        }
    }

    /// Updates the table from the last read, as the daemon does when it scans the records. Notes the time of the first
    /// scan. A scan without a new read makes the view uncertain.
    fn apply_scan(&mut self, now: Second) {
        // Without a new read, it is unknown which data the daemon has scanned.
        if !std::mem::take(&mut self.has_image) {
            self.doubt = Some(Excuse::UncertainScan);
        }
        if self.first_check == Second::NEVER {
            self.first_check = now;
        }
        for (slot, record) in self.image.drain(..) {
            let new = TableEntry { record, last_live: now };
            let known = self.seen.get_or_insert(slot, new);
            if known.record != record {
                *known = new;
            }
        }
    }

    /// Checks that the daemon reports exactly the owned records of the table, in order, with their generations and
    /// stamps. Skipped before the first scan.
    fn check_against_table(&self, at: Instant, reported: &[HostStatus], facts: &Facts<'_>) -> Verdict {
        if self.first_check == Second::NEVER {
            return Ok(());
        }
        let now = facts.now(self.host, at).second();
        let mut reported_hosts = reported.iter();
        let shown = self.seen.iter().filter(|(_, seen)| !seen.record.timestamp.is_free());
        for (slot, seen) in shown {
            let record = seen.record;
            let is_reported = reported_hosts.next().is_some_and(|reported| {
                (reported.host_id, reported.generation, reported.timestamp)
                    == (*slot, record.generation, record.timestamp)
            });
            if !is_reported {
                let (label, space) = (facts.label(self.host), facts.lockspace_name(self.lockspace));
                let what = format!(
                    "{label} tells about the hosts of {space} what its reads do not say: host {} has generation {}, stamp {} and was last seen changed at {} (now {now})",
                    slot, record.generation, record.timestamp, seen.last_live
                );
                return Err(Violation::new(Symptom::WrongHostState, at, &[self.host], what).into());
            }
        }
        match reported_hosts.next() {
            None => Ok(()),
            Some(more) => {
                let (label, space) = (facts.label(self.host), facts.lockspace_name(self.lockspace));
                let what =
                    format!("{label} tells of host {} in {space}, whose record it never read owned", more.host_id);
                Err(Violation::new(Symptom::WrongHostState, at, &[self.host], what).into())
            }
        }
    }
}
