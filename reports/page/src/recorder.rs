//! Follows the replay of a run and keeps what a page shows: all of it, or some parts. Each part begins with the full
//! state of all daemons and disks.
//!
//! The state of a daemon is kept as the output of sanlock's status commands. Times are microseconds since the start of
//! the run.

use crate::lanes::Lanes;
use crate::survey::Parts;
use lease_core::api::DiskId;
use model::setup::{Host, Setup};
use model::{Action, Event, Instant, Sink};
use reports::account::Clock;
use reports::status::{StatusQuery, text};
use reports::story::Story;
use scenarios::status::{HostAt, Listener};
use sim_disk::{Bytes, IoId};
use std::collections::BTreeMap;

/// A range of steps that are not shown: the first and the last moment, and the number of steps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Gap {
    from: u64,
    to: u64,
    steps: u64,
}

/// The content that a write leaves in a record.
#[derive(Clone, Debug)]
struct SectorWrite {
    /// The disk, and the offset in bytes.
    place: (DiskId, u64),
    length: u64,
    bytes: Bytes,
}

/// The content of a record since the last write to it.
#[derive(Clone, Debug)]
struct Content {
    /// The write that has landed. `None` if its issue was not seen.
    written: Option<SectorWrite>,
    /// The host that wrote the record, or -1 if the disk was edited directly.
    host: i32,
    /// Whether the write landed after its host or daemon was gone.
    late: bool,
    /// Whether the write landed whole and undamaged.
    intact: bool,
}

/// Receives the events and statuses of a replay, and collects the fields of a [`crate::Recording`].
pub(crate) struct Recorder<'a> {
    setup: &'a Setup,
    /// The hosts with a real sanlock.
    pub(crate) real: model::setup::HostSet,
    /// The ranges of steps that are shown.
    parts: Parts,
    /// The clock in which the lines state their moments.
    clock: Clock,
    /// The number of steps before the aftermath of the violation.
    recorded: u64,
    /// Collects the summary of these steps.
    pub(crate) story: Story,
    pub(crate) lanes: Lanes,
    /// The number of steps so far, including those that are not shown.
    pub(crate) total: u64,
    /// The steps that were kept: the moment, the host (-1: none), and the events as lines.
    pub(crate) steps: Vec<(u64, i32, Vec<String>)>,
    /// The ended gaps: the index of the step that represents the gap, its last moment, and its number of steps.
    pub(crate) gaps: Vec<(usize, u64, u64)>,
    /// The current gap. `None` while steps are shown.
    gap: Option<Gap>,
    /// The number of each different line of a status.
    pub(crate) known: BTreeMap<String, u32>,
    /// The statuses of each host: from which step on, and the numbers of the lines in `known`.
    pub(crate) statuses: Vec<Vec<(usize, Vec<u32>)>>,
    /// The number of each record that was written, by disk and offset.
    pub(crate) records: BTreeMap<(DiskId, u64), usize>,
    /// The landed writes: step, number of the record, host (-1: a direct edit), and the new content in words.
    pub(crate) writes: Vec<(usize, usize, i32, String)>,
    /// The content of writes in flight.
    written: BTreeMap<(DiskId, IoId), SectorWrite>,
    /// For each host, its last new status in the current gap. `None`: it has none. `Some(None)`: no engine runs there.
    statuses_in_gap: Vec<Option<Option<HostAt>>>,
    /// The last content of each record that was written in the current gap.
    changed: BTreeMap<(DiskId, u64), Content>,
}

impl<'a> Recorder<'a> {
    /// Creates a recorder that keeps the steps within `parts`. The steps after the first `recorded` ones follow the
    /// violation.
    pub(crate) fn new(setup: &'a Setup, parts: Parts, clock: Clock, recorded: u64) -> Recorder<'a> {
        Recorder {
            setup,
            real: Default::default(),
            parts,
            clock,
            recorded,
            story: Story::with_clock(setup, clock),
            lanes: Lanes::new(setup),
            total: 0,
            steps: Vec::new(),
            gaps: Vec::new(),
            gap: None,
            known: BTreeMap::new(),
            statuses: vec![Vec::new(); setup.hosts.len()],
            records: BTreeMap::new(),
            writes: Vec::new(),
            written: BTreeMap::new(),
            statuses_in_gap: vec![None; setup.hosts.len()],
            changed: BTreeMap::new(),
        }
    }

    /// Returns the index of the last step that was kept.
    fn current_step(&self) -> usize {
        self.steps.len().saturating_sub(1)
    }

    /// Counts a step. If it is not shown, begins or extends a gap. If it is shown, ends the current gap. Also tells the
    /// lanes which times are shown.
    fn begin_step(&mut self, at: u64) {
        let is_shown = self.parts.contains(self.total);
        self.total += 1;
        match (&mut self.gap, is_shown) {
            (None, true) => self.lanes.window.open = true,
            (None, false) => {
                self.gap = Some(Gap { from: at, to: at, steps: 1 });
                self.lanes.close(at);
            }
            (Some(gap), false) => (gap.to, gap.steps) = (at, gap.steps + 1),
            (Some(gap), true) => {
                let gap = *gap;
                self.end_gap(gap);
            }
        }
        if is_shown {
            self.lanes.window.until = Some(at);
        }
    }

    /// Ends a gap. Adds one step that represents the omitted steps, with the statuses and records that have changed in
    /// them, and lets the lanes show the run again.
    fn end_gap(&mut self, Gap { from, to, steps }: Gap) {
        self.gap = None;
        self.gaps.push((self.steps.len(), to, steps));
        let (first, last) = (Instant(from), Instant(to));
        let [begins, ends] = [first, last].map(|at| self.clock.exact_time(at));
        let mut words = vec![format!("{steps} actions are left out here, from {begins} to {ends}")];
        // A trace ends at its violation.
        if self.total - steps <= self.recorded {
            words.push(format!("to see them: leaselab replay TRACE --from {first} --to {last}"));
        }
        // -1: the step is about no host.
        self.steps.push((from, -1, words));
        self.lanes.open();
        for index in 0..self.statuses_in_gap.len() {
            if let Some(status) = self.statuses_in_gap[index].take() {
                self.add_status(Host(index as u8), status);
            }
        }
        for (place, content) in std::mem::take(&mut self.changed) {
            self.add_write(place, &content);
        }
    }

    /// Adds a write to the current step: the record at `place` has this content from here on.
    fn add_write(&mut self, place: (DiskId, u64), content: &Content) {
        // A record gets its number with its first write.
        let next = self.records.len();
        let record = *self.records.entry(place).or_insert(next);
        let intended = content.written.as_ref().map_or_else(String::new, |written| {
            self.setup.record_text(written.place.0, written.place.1, written.length, &written.bytes)
        });
        let late = if content.late { " (a late write)" } else { "" };
        // The later part of a torn write may begin at another sector than the write.
        let is_misdirected = content
            .written
            .as_ref()
            .is_some_and(|written| !(written.place.1..written.place.1 + written.length).contains(&place.1));
        let text = match (content.host, content.intact) {
            (-1, _) => format!("{intended} (edited directly)"),
            _ if is_misdirected => format!("overwritten by a misdirected write{late}: {intended}"),
            (_, true) => format!("{intended}{late}"),
            (_, false) => format!("damaged{late}; intended contents: {intended}"),
        };
        self.writes.push((self.current_step(), record, content.host, text));
    }

    /// Remembers the bytes of a write when it is issued, and records them when it lands or the disk is edited. Within a
    /// gap, keeps only the last content of each record.
    fn follow_disk(&mut self, event: &Event) {
        let (place, content) = match event {
            Event::WriteIssued { disk, io, offset, length, bytes, .. } => {
                let written = SectorWrite { place: (*disk, *offset), length: *length, bytes: bytes.clone() };
                self.written.insert((*disk, *io), written);
                return;
            }
            Event::Landed { host, disk, io, offset, ghost, intact, .. } => {
                let written = self.written.get(&(*disk, *io)).cloned();
                ((*disk, *offset), Content { written, host: i32::from(host.0), late: *ghost, intact: *intact })
            }
            Event::Chosen(Action::Edit { disk, offset, bytes }) => {
                let (place, length) = ((*disk, *offset), sector_at(self.setup, *disk, *offset));
                let written = Some(SectorWrite { place, length, bytes: bytes.clone() });
                (place, Content { written, host: -1, late: false, intact: true })
            }
            _ => return,
        };
        match self.gap {
            None => self.add_write(place, &content),
            Some(_) => drop(self.changed.insert(place, content)),
        }
    }

    /// Records what `client status` and `host_status` print on a host from the current step on, unless that is
    /// unchanged. `status` is `None` if no engine runs there.
    fn add_status(&mut self, host: Host, status: Option<HostAt>) {
        // A real sanlock has no engine to ask, so its status is a hint.
        let hint =
            if self.real.contains(host) { "To ask the real daemon: leaselab status TRACE --sanlock PATH" } else { "" };
        // Both queries cover all lockspaces (`None`). Only `host_status` is asked for its details (`true`).
        let output = status.map_or_else(
            || hint.to_owned(),
            |status| {
                format!(
                    "{}\n{}",
                    text(&status, StatusQuery::Status, None, false),
                    text(&status, StatusQuery::HostStatus, None, true)
                )
            },
        );
        // Statuses repeat most of their lines, so each different line is stored once and referred to by its number.
        let numbers = output.lines().map(|line| match self.known.get(line) {
            Some(number) => *number,
            None => {
                let number = self.known.len() as u32;
                self.known.insert(line.to_owned(), number);
                number
            }
        });
        let numbers = numbers.collect::<Vec<u32>>();
        let step = self.current_step();
        let statuses = &mut self.statuses[usize::from(host.0)];
        if statuses.last().is_none_or(|(_, last)| *last != numbers) {
            statuses.push((step, numbers));
        }
    }
}

/// Returns the length in bytes of the record at this place. Outside of all lease areas, that is 512.
pub(crate) fn sector_at(setup: &Setup, disk: DiskId, offset: u64) -> u64 {
    setup.record_at(disk, offset).map_or(512, |(area, _)| u64::from(setup.bounds(area).1.sector()))
}

/// Returns the host that an event is about. `None` for events that the page lists under no host.
fn host_of(event: &Event) -> Option<Host> {
    match *event {
        Event::ReadIssued { host, .. }
        | Event::WriteIssued { host, .. }
        | Event::Landed { host, .. }
        | Event::Completed { host, .. }
        | Event::Compares { host, .. }
        | Event::Miscompared { host, .. }
        | Event::Aborted { host, .. }
        | Event::Engine { host, .. }
        | Event::Asked { host, .. }
        | Event::Told { host, .. }
        | Event::Tested { host, .. }
        | Event::Down { host, .. }
        | Event::Up { host, .. }
        | Event::DaemonUp { host, .. }
        | Event::DaemonDown { host }
        | Event::Stalled { host, .. }
        | Event::Resumed { host, .. }
        | Event::PathChanged { host, .. }
        | Event::ClockChanged { host, .. }
        | Event::Spawned { host, .. }
        | Event::Ended { host, .. }
        | Event::UseEnds { host, .. }
        | Event::HungUp { host, .. } => Some(host),
        _ => None,
    }
}

impl Sink for Recorder<'_> {
    fn remark(&mut self, remark: model::Remark<'_>) {
        self.story.remark(remark);
    }

    /// Adds an event as a line to its step, unless that is in a gap, and passes it to the summary, the disk records and
    /// the lanes. Each action begins a step, and so does the first event of the run.
    fn event(&mut self, at: Instant, event: &Event) {
        let begins_step = matches!(event, Event::Chosen(_)) || self.total == 0;
        if begins_step {
            self.begin_step(at.0);
        }
        if self.total <= self.recorded {
            self.story.event(at, event);
        }
        if self.gap.is_none() {
            let host = host_of(event).map_or(-1, |host| i32::from(host.0));
            // Only a ping names a moment of the run. The numbers in other events are durations, or readings of hosts.
            let line = event.text(self.setup);
            let line = if matches!(event, Event::Pinged { .. }) { self.clock.reword(&line) } else { line };
            match self.steps.last_mut() {
                Some((_, host_of_step, lines)) if !begins_step => {
                    lines.push(line);
                    // A step is about the first host that one of its events names. -1 means none.
                    *host_of_step = if *host_of_step < 0 { host } else { *host_of_step };
                }
                _ => self.steps.push((at.0, host, vec![line])),
            }
        }
        self.follow_disk(event);
        self.lanes.event(at.0, event, self.setup);
    }
}

impl Listener for Recorder<'_> {
    /// Records the new status of a host. Within a gap, keeps only the last status. `status` is `None` if no engine runs
    /// on the host.
    fn host(&mut self, _at: Instant, host: Host, status: Option<HostAt>) {
        match self.gap {
            None => self.add_status(host, status),
            Some(_) => self.statuses_in_gap[usize::from(host.0)] = Some(status),
        }
    }
}
