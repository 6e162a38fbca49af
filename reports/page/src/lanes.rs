//! Builds the detailed timeline of a run, which a page's script draws: which process used which resource and when, how
//! each host renewed its lease, when each watchdog would have fired, and each I/O from its issue to its end.
//!
//! A *lane* is one row of the timeline, and each host and each disk has a group of lanes. A *bar* is a period in a
//! lane, a *mark* a moment in a lane, and a *band* a period across all lanes of a host. Their `kind` tells the script
//! how to draw them, and `words` is their label.
//!
//! Of a long run, only some parts are shown, with gaps between them. Times are microseconds since the start of the run.

use crate::conflicts::{Conflict, Conflicts};
use crate::words::{path_label, renewal_kind, signal_name, stall_label};
use lease_core::api::{DiskId, EngineEvent, LsId, Mode};
use model::action::Part;
use model::holders::{Change, End, Holders, Protected, Step};
use model::lvm::WriteStage;
use model::setup::{Host, Process, Setup};
use model::{Event, Instant};
use reports::account::Names;
use sim_disk::{IoId, PathState};
use std::collections::BTreeMap;

/// The largest number of rows for the uses of one host, and for the I/Os of one disk.
const MOST_USES: usize = 6;
const MOST_IOS: usize = 5;

/// A bar in the timeline: something that lasts for a time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Bar {
    pub(crate) start: u64,
    pub(crate) end: u64,
    kind: &'static str,
    words: String,
}

/// A host, its process unless the whole host has the thing, and the thing.
type Holding = (Host, Option<Process>, Protected);

/// A daemon's I/O whose bar has begun and not ended.
#[derive(Debug)]
struct PendingIo {
    since: u64,
    is_write: bool,
    /// Whether it has landed after its issuer was gone.
    is_ghost: bool,
    words: String,
}

/// Remembers which times of the run are shown. Bars that are entirely outside of the shown parts are not kept.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Window {
    /// Whether the current step is shown.
    pub(crate) open: bool,
    /// The time of the last step that was shown. `None` before the first.
    pub(crate) until: Option<u64>,
}

impl Window {
    /// Whether something that began at `start` and ends now was visible at any time.
    fn shows(self, start: u64) -> bool {
        self.open || self.until.is_some_and(|until| start <= until)
    }

    /// Adds a bar that has just ended to `bars`, unless it is entirely outside of the shown parts.
    fn add_if_shown(self, bars: &mut Vec<Bar>, bar: Bar) {
        if self.shows(bar.start) {
            bars.push(bar);
        }
    }
}

/// The lanes of a run, while its events arrive: the finished bars, marks and bands, and the beginnings of unfinished
/// ones.
#[derive(Debug, Default)]
pub(crate) struct Lanes {
    pub(crate) window: Window,
    /// For each host, the finished bars of its processes' uses of resources.
    uses: Vec<Vec<Bar>>,
    /// For each host, the finished bars of its copies of virtual machines, or of its active volumes.
    machines: Vec<Vec<Bar>>,
    /// For each host, the finished bars in its daemon's lane: its lifetime, late renewals, and stalls.
    daemons: Vec<Vec<Bar>>,
    /// For each disk, the finished bars of I/Os.
    ios: Vec<Vec<Bar>>,
    /// For each host, the marks in its daemon's lane: moment, kind and label.
    marks: Vec<Vec<(u64, &'static str, String)>>,
    /// The finished bands, each with the index of its host.
    bands: Vec<(usize, Bar)>,
    /// For each host, the pings of its watchdog: when, and at what time it would fire after that (0: never).
    pub(crate) watchdogs: Vec<Vec<(u64, u64)>>,
    /// For each host, the last ping that was not shown.
    pinged: Vec<Option<(u64, u64)>>,
    /// The finished periods in which a resource had two owners, or a machine ran on two hosts.
    pub(crate) conflicts: Vec<Conflict>,
    /// Finds these periods.
    contest: Conflicts,
    holders: Holders,
    /// The unfinished bars of leases, machines and volumes. A stopped copy of a machine has one, too.
    held: BTreeMap<Holding, Bar>,
    /// The unfinished writes of virtual machines, by their number: since when, to which disk, and the label.
    guests: BTreeMap<u64, (u64, DiskId, String)>,
    /// Since when the key of a host is removed from a disk.
    fenced: BTreeMap<(Host, DiskId), u64>,
    /// The I/Os of daemons that are in flight.
    under_way: BTreeMap<(DiskId, IoId), PendingIo>,
    /// For each host, since when its daemon runs. `None` while it does not.
    daemon_since: Vec<Option<u64>>,
    /// For each host, since when it is off. `None` while it is on.
    off_since: Vec<Option<u64>>,
    /// Since when each stalled host, or part of a host, stands still.
    stalled: BTreeMap<(Host, Part), u64>,
    /// The paths that do not work: since when, and in which state.
    cut: BTreeMap<(Host, DiskId), (u64, PathState)>,
    /// For each host and lockspace, the time of the last renewal.
    renewed: BTreeMap<(Host, LsId), u64>,
}

/// The finished lanes, in the form of [`crate::Recording`], whose fields of the same names explain the tuples.
#[derive(Default)]
pub(crate) struct Layout {
    pub(crate) groups: Vec<String>,
    pub(crate) lanes: Vec<(usize, String, &'static str)>,
    pub(crate) bars: Vec<(usize, u64, u64, &'static str, String)>,
    pub(crate) marks: Vec<(usize, u64, &'static str, String)>,
    pub(crate) bands: Vec<(usize, u64, u64, &'static str, String)>,
}

impl Lanes {
    /// Creates empty lanes for the hosts and disks of a setup. All hosts are off.
    pub(crate) fn new(setup: &Setup) -> Lanes {
        let hosts = setup.hosts.len();
        Lanes {
            uses: vec![Vec::new(); hosts],
            machines: vec![Vec::new(); hosts],
            daemons: vec![Vec::new(); hosts],
            ios: vec![Vec::new(); setup.disks.len()],
            marks: vec![Vec::new(); hosts],
            watchdogs: vec![Vec::new(); hosts],
            pinged: vec![None; hosts],
            daemon_since: vec![None; hosts],
            off_since: vec![Some(0); hosts],
            ..Lanes::default()
        }
    }

    /// Shows the run again after a gap, from the next step on. Adds the last watchdog ping of each host within the gap.
    pub(crate) fn open(&mut self) {
        self.window.open = true;
        for (shown, last) in self.watchdogs.iter_mut().zip(&mut self.pinged) {
            shown.extend(last.take());
        }
    }

    /// Stops showing the run from this moment on, and ends the countdown that the page draws for each watchdog.
    pub(crate) fn close(&mut self, at: u64) {
        self.window.open = false;
        // Mark each watchdog as never firing (0). Otherwise the page would suggest that nothing pings it any more.
        self.watchdogs.iter_mut().for_each(|pings| pings.push((at, 0)));
    }

    /// Updates the lanes with an event: remembers what begins with it, and adds a bar or a mark for what ends or
    /// happens.
    pub(crate) fn event(&mut self, at: u64, event: &Event, setup: &Setup) {
        let conflicts = self.contest.event(at, event, setup);
        self.conflicts.extend(conflicts.into_iter().filter(|(since, ..)| self.window.shows(*since)));
        for change in self.holders.follow(Instant(at), event, setup) {
            self.follow_holder(at, change, event, setup);
        }
        match event {
            // Virtual machines.
            Event::GuestWrites { host, process, write } => {
                let words = format!("{} writes to its disk", setup.process_name(*host, *process));
                self.guests.insert(*write, (at, setup.vms[usize::from(process.0)].place.disk, words));
            }
            Event::GuestLanded { write, ghost: true, .. } => self.end_guest_write(at, *write, "late"),
            Event::GuestTold { write, .. } | Event::GuestLost { write, .. } => {
                self.end_guest_write(at, *write, "write")
            }
            Event::MemoryReceived { host, process, .. } => self.begin_stopped(at, *host, *process, setup),
            Event::Ended { host, process } => {
                self.end_holding(at, (*host, Some(*process), Protected::Machine(*process)))
            }
            // Shared LVM.
            Event::VolumeWrite { host, lock, write, stage: WriteStage::Issued } => {
                let words = format!("{} writes to {}", setup.label(*host), Names(setup).guarded(*lock));
                self.guests.insert(*write, (at, setup.lvm.lock(*lock).place.disk, words));
            }
            Event::VolumeWrite { write, .. } => self.end_guest_write(at, *write, "write"),
            Event::WriteAccess { host, disk, may_write: true } => self.end_fencing(at, (*host, *disk)),
            Event::WriteAccess { host, disk, .. } => {
                self.fenced.insert((*host, *disk), at);
            }
            // I/O of daemons.
            Event::ReadIssued { host, disk, io, offset, length, .. } => {
                let words = format!("{} reads {}", setup.label(*host), setup.place_text(*disk, *offset, *length));
                self.under_way.insert((*disk, *io), PendingIo { since: at, is_write: false, is_ghost: false, words });
            }
            Event::WriteIssued { host, disk, io, offset, length, .. } => {
                let words = format!("{} writes {}", setup.label(*host), setup.place_text(*disk, *offset, *length));
                self.under_way.insert((*disk, *io), PendingIo { since: at, is_write: true, is_ghost: false, words });
            }
            // The issuer of a ghost write is gone, so the landing ends its bar.
            Event::Landed { disk, io, ghost: true, .. } => {
                if let Some(pending) = self.under_way.get_mut(&(*disk, *io)) {
                    pending.is_ghost = true;
                }
                self.end_io(at, *disk, *io);
            }
            Event::Miscompared { disk, io, .. } | Event::Aborted { disk, io, .. } => {
                let how = if matches!(event, Event::Aborted { .. }) { "aborted" } else { "miscompare" };
                if let Some(pending) = self.under_way.get_mut(&(*disk, *io)) {
                    pending.words += &format!(" by compare-and-write: {how}");
                }
            }
            Event::Completed { disk, io, .. } | Event::Vanished { disk, io } => self.end_io(at, *disk, *io),
            // Daemons and watchdogs.
            Event::Signalled { host, process, signal } => {
                self.add_mark(*host, at, "signal", || format!("{} to process {}", signal_name(*signal), process.0));
            }
            Event::Engine { host, event: engine } => {
                if let Some(kind) = renewal_kind(engine) {
                    self.add_mark(*host, at, kind, || event.text(setup));
                }
                match engine {
                    EngineEvent::Joined { lockspace, .. } | EngineEvent::Renewed { lockspace, .. } => {
                        self.end_renewal_interval(at, *host, *lockspace, setup);
                        self.renewed.insert((*host, *lockspace), at);
                    }
                    EngineEvent::Left { lockspace, .. } => self.end_renewal_interval(at, *host, *lockspace, setup),
                    _ => {}
                }
            }
            Event::Pinged { host, fires, .. } => {
                self.add_ping(*host, (at, if *fires == Instant::NEVER { 0 } else { fires.0 }));
            }
            Event::DaemonUp { host, .. } => self.daemon_since[usize::from(host.0)] = Some(at),
            Event::DaemonDown { host } => self.end_daemon(at, *host, setup),
            // Power, stalls and paths.
            Event::Up { host, .. } => {
                if let Some(since) = self.off_since[usize::from(host.0)].take() {
                    self.add_band(*host, since, at, "off", "off".to_owned());
                }
            }
            Event::Down { host, by_watchdog } => {
                self.end_daemon(at, *host, setup);
                for key in self.held.keys().filter(|(of, ..)| of == host).copied().collect::<Vec<_>>() {
                    self.end_holding(at, key);
                }
                for stall in self.stalled.keys().filter(|(of, _)| of == host).copied().collect::<Vec<_>>() {
                    self.end_stall(at, stall);
                }
                let words = if *by_watchdog { "reset by its watchdog" } else { "loses power" };
                self.add_mark(*host, at, "down", || words.to_owned());
                // The watchdog of a host that is off never fires, which 0 means.
                self.add_ping(*host, (at, 0));
                self.off_since[usize::from(host.0)] = Some(at);
            }
            Event::Stalled { host, part } => {
                self.stalled.insert((*host, *part), at);
            }
            Event::Resumed { host, part, .. } => self.end_stall(at, (*host, *part)),
            Event::PathChanged { host, disk, state } => {
                self.end_path_fault(at, (*host, *disk));
                if *state != PathState::Open {
                    self.cut.insert((*host, *disk), (at, *state));
                }
            }
            _ => {}
        }
    }

    /// Adds a mark to the lane of a host's daemon, if the current step is shown.
    fn add_mark(&mut self, host: Host, at: u64, kind: &'static str, words: impl FnOnce() -> String) {
        if self.window.open {
            self.marks[usize::from(host.0)].push((at, kind, words()));
        }
    }

    /// Records a ping of a host's watchdog: its time, and when the watchdog would fire (0: never). Within a gap, keeps
    /// only the last ping.
    fn add_ping(&mut self, host: Host, ping: (u64, u64)) {
        if self.window.open {
            self.watchdogs[usize::from(host.0)].push(ping);
        } else {
            self.pinged[usize::from(host.0)] = Some(ping);
        }
    }

    /// Ends or begins the bar of a holder that `event` has changed.
    fn follow_holder(
        &mut self,
        at: u64,
        Change { it: protected, holder, step, .. }: Change,
        event: &Event,
        setup: &Setup,
    ) {
        let (key, is_shared) = ((holder.host, holder.process, protected), holder.mode == Mode::Shared);
        match (step, protected) {
            (Step::Ends { by: End::Pause, .. }, Protected::Machine(vm)) => {
                return self.begin_stopped(at, holder.host, vm, setup);
            }
            (Step::Ends { .. }, _) => return self.end_holding(at, key),
            (Step::Begins | Step::Converts, _) => {}
            _ => return,
        }
        let words = match (protected, event) {
            (
                Protected::Lease(lease),
                Event::UseBegins { process, lver, .. } | Event::UseChanges { process, lver, .. },
            ) => {
                let (name, shared) = (&setup.resource(lease).name, if is_shared { ", shared" } else { "" });
                format!("{name} v{lver}{shared} ({})", setup.process_name(holder.host, *process))
            }
            (Protected::Volume(lock), _) => {
                format!("{}, {}", Names(setup).guarded(lock), if is_shared { "shared" } else { "exclusive" })
            }
            _ => format!("{} runs", protected.name(setup)),
        };
        self.begin_holding(at, key, if is_shared { "shares" } else { "owns" }, words);
    }

    /// Begins the bar of a copy that has memory, and does not run. It is drawn like a shared lease.
    fn begin_stopped(&mut self, at: u64, host: Host, vm: Process, setup: &Setup) {
        let machine = Protected::Machine(vm);
        self.begin_holding(at, (host, Some(vm), machine), "shares", format!("{} is stopped", machine.name(setup)));
    }

    fn begin_holding(&mut self, at: u64, key: Holding, kind: &'static str, words: String) {
        self.end_holding(at, key);
        self.held.insert(key, Bar { start: at, end: at, kind, words });
    }

    fn end_holding(&mut self, at: u64, key @ (host, _, protected): Holding) {
        if let Some(bar) = self.held.remove(&key) {
            let lanes = if matches!(protected, Protected::Lease(_)) { &mut self.uses } else { &mut self.machines };
            self.window.add_if_shown(&mut lanes[usize::from(host.0)], Bar { end: at, ..bar });
        }
    }

    /// Ends the band for a host whose key was removed from a disk, if one has begun.
    fn end_fencing(&mut self, at: u64, (host, disk): (Host, DiskId)) {
        if let Some(since) = self.fenced.remove(&(host, disk)) {
            self.add_band(host, since, at, "cut", format!("key removed (d{})", disk.0));
        }
    }

    /// Ends the bar for a write to a volume, or of a virtual machine to its disk, if one has begun.
    fn end_guest_write(&mut self, at: u64, write: u64, kind: &'static str) {
        if let Some((start, disk, words)) = self.guests.remove(&write) {
            self.window.add_if_shown(&mut self.ios[usize::from(disk.0)], Bar { start, end: at, kind, words });
        }
    }

    /// Ends the bar for a daemon's I/O, if one has begun.
    fn end_io(&mut self, at: u64, disk: DiskId, io: IoId) {
        if let Some(PendingIo { since: start, is_write, is_ghost, words }) = self.under_way.remove(&(disk, io)) {
            let kind = match (is_write, is_ghost) {
                (_, true) => "late",
                (true, _) => "write",
                (false, _) => "read",
            };
            self.window.add_if_shown(&mut self.ios[usize::from(disk.0)], Bar { start, end: at, kind, words });
        }
    }

    /// Ends the time since a host's last renewal in a lockspace, and adds bars for the parts in which the renewal was
    /// late. Six io_timeouts after its last renewal, a lease is overdue. After eight, it has expired.
    fn end_renewal_interval(&mut self, at: u64, host: Host, lockspace: LsId, setup: &Setup) {
        let Some(last) = self.renewed.remove(&(host, lockspace)) else { return };
        let member = setup.hosts[usize::from(host.0)].memberships.get(usize::from(lockspace.0));
        // The io_timeout in microseconds. 10 s is sanlock's default.
        let timeout = member.map_or(10, |member| u64::from(member.io_timeout).max(1)) * 1_000_000;
        let (warned, lost) = (last + 6 * timeout, last + 8 * timeout);
        for (from, until, kind, words) in [
            (warned, at.min(lost), "overdue", "the renewal is overdue"),
            (lost, at, "expired", "the host id lease has expired"),
        ] {
            if from < until {
                let bar = Bar { start: from, end: until, kind, words: words.to_owned() };
                self.window.add_if_shown(&mut self.daemons[usize::from(host.0)], bar);
            }
        }
    }

    /// Ends the bar of a host's daemon, and the time since its last renewal in each lockspace.
    fn end_daemon(&mut self, at: u64, host: Host, setup: &Setup) {
        let spaces = self.renewed.keys().filter(|(of, _)| *of == host).map(|(_, space)| *space).collect::<Vec<_>>();
        spaces.into_iter().for_each(|space| self.end_renewal_interval(at, host, space, setup));
        if let Some(start) = self.daemon_since[usize::from(host.0)].take() {
            let bar = Bar { start, end: at, kind: "daemon", words: "sanlock runs".to_owned() };
            self.window.add_if_shown(&mut self.daemons[usize::from(host.0)], bar);
        }
    }

    /// Ends a stall, if one has begun. The stall of a whole host becomes a band. The stall of its daemon, wdmd, a task
    /// or a process becomes a bar in the daemon's lane.
    fn end_stall(&mut self, at: u64, (host, part): (Host, Part)) {
        if let Some(since) = self.stalled.remove(&(host, part)) {
            match part {
                Part::Host => self.add_band(host, since, at, "paused", stall_label(part)),
                _ => {
                    let bar = Bar { start: since, end: at, kind: "stalled", words: stall_label(part) };
                    self.window.add_if_shown(&mut self.daemons[usize::from(host.0)], bar);
                }
            }
        }
    }

    /// Ends the band for a path to a disk that did not work, if one has begun.
    fn end_path_fault(&mut self, at: u64, key: (Host, DiskId)) {
        if let Some((since, state)) = self.cut.remove(&key) {
            self.add_band(key.0, since, at, "cut", format!("{} (d{})", path_label(state), key.1.0));
        }
    }

    /// Adds a band across all lanes of a host, unless it is empty or entirely outside of the shown parts.
    fn add_band(&mut self, host: Host, start: u64, end: u64, kind: &'static str, words: String) {
        if start < end && self.window.shows(start) {
            self.bands.push((usize::from(host.0), Bar { start, end, kind, words }));
        }
    }

    /// Ends everything that still lasts at the end of the run.
    pub(crate) fn finish(&mut self, setup: &Setup, end: u64) {
        for key in self.held.keys().copied().collect::<Vec<_>>() {
            self.end_holding(end, key);
        }
        for write in self.guests.keys().copied().collect::<Vec<_>>() {
            self.end_guest_write(end, write, "write");
        }
        for key in self.fenced.keys().copied().collect::<Vec<_>>() {
            self.end_fencing(end, key);
        }
        self.conflicts.extend(self.contest.finish(end, setup));
        for (disk, io) in self.under_way.keys().copied().collect::<Vec<_>>() {
            self.end_io(end, disk, io);
        }
        for key in self.stalled.keys().copied().collect::<Vec<_>>() {
            self.end_stall(end, key);
        }
        for key in self.cut.keys().copied().collect::<Vec<_>>() {
            self.end_path_fault(end, key);
        }
        for index in 0..setup.hosts.len() {
            let host = Host(index as u8);
            self.end_daemon(end, host, setup);
            if let Some(since) = self.off_since[index].take() {
                self.add_band(host, since, end, "off", "off".to_owned());
            }
        }
    }

    /// Arranges all bars, marks and bands in lanes: a group for each host, then a group for each disk.
    pub(crate) fn layout(&self, setup: &Setup) -> Layout {
        let hosts = (0..setup.hosts.len()).map(|host| Names(setup).host(Host(host as u8)).to_string());
        let disks = (0..setup.disks.len()).map(|disk| format!("disk d{disk}"));
        let mut layout = Layout { groups: hosts.chain(disks).collect(), ..Layout::default() };
        for index in 0..setup.hosts.len() {
            if !setup.vms.is_empty() {
                layout.add_lanes(index, "VMs", "use", &self.machines[index], MOST_USES);
            }
            if !setup.lvm.is_empty() {
                layout.add_lanes(index, "active", "use", &self.machines[index], MOST_USES);
            }
            layout.add_lanes(
                index,
                if setup.lvm.is_empty() { "uses" } else { "locks" },
                "use",
                &self.uses[index],
                MOST_USES,
            );
            // All bars and marks of the daemon share one lane.
            let daemon_lane = layout.lanes.len();
            layout.lanes.push((index, "sanlock".to_owned(), "daemon"));
            let bars = self.daemons[index].iter();
            layout.bars.extend(bars.map(|bar| (daemon_lane, bar.start, bar.end, bar.kind, bar.words.clone())));
            let marks = self.marks[index].iter();
            layout.marks.extend(marks.map(|(at, kind, words)| (daemon_lane, *at, *kind, words.clone())));
            layout.lanes.push((index, "watchdog".to_owned(), "watchdog"));
        }
        for (index, ios) in self.ios.iter().enumerate() {
            layout.add_lanes(setup.hosts.len() + index, "I/O", "io", ios, MOST_IOS);
        }
        let bands = self.bands.iter();
        layout.bands = bands.map(|(host, bar)| (*host, bar.start, bar.end, bar.kind, bar.words.clone())).collect();
        layout
    }
}

/// Sorts the bars by time, and returns a row for each, so that the bars in a row do not overlap. If `most` rows are not
/// enough, the last row takes all remaining bars.
fn assign_rows(bars: &mut [Bar], most: usize) -> Vec<usize> {
    bars.sort_by_key(|bar| (bar.start, bar.end));
    // For each row, when its last bar ends. A bar takes the first row that is free at its start.
    let mut ends: Vec<u64> = Vec::new();
    let row = |bar: &Bar| {
        let free = ends.iter().position(|end| *end <= bar.start);
        let row = free.unwrap_or(ends.len()).min(most - 1);
        if row == ends.len() {
            ends.push(0);
        }
        ends[row] = ends[row].max(bar.end);
        row
    };
    bars.iter().map(row).collect()
}

impl Layout {
    /// Adds bars to a group, in as many lanes as they need, up to `most`. Only the first lane shows the name.
    fn add_lanes(&mut self, group: usize, name: &str, kind: &'static str, bars: &[Bar], most: usize) {
        let mut bars = bars.to_vec();
        let rows = assign_rows(&mut bars, most);
        let first = self.lanes.len();
        // Without bars, there is still one empty lane.
        for row in 0..=rows.iter().copied().max().unwrap_or(0) {
            self.lanes.push((group, if row == 0 { name.to_owned() } else { String::new() }, kind));
        }
        for (bar, row) in bars.into_iter().zip(rows) {
            self.bars.push((first + row, bar.start, bar.end, bar.kind, bar.words));
        }
    }
}
