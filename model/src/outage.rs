//! Outages: since when a host cannot use a disk, because the path is not open or the whole host is paused.

use crate::action::Part;
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::api::DiskId;
use sim_disk::PathState;
use std::collections::BTreeMap;

/// The current outages of all hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Outages {
    /// The paths that are not open, each with the time since when.
    cut: BTreeMap<(Host, DiskId), Instant>,
    /// The paused hosts, each with the time since when.
    paused: BTreeMap<Host, Instant>,
}

impl Outages {
    /// Follows changes of paths, and hosts that pause, resume or go down. Ignores all other events.
    pub fn on_event(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::PathChanged { host, disk, state: PathState::Open } => drop(self.cut.remove(&(host, disk))),
            Event::PathChanged { host, disk, .. } => drop(self.cut.entry((host, disk)).or_insert(at)),
            Event::Stalled { host, part: Part::Host } => drop(self.paused.insert(host, at)),
            Event::Resumed { host, part: Part::Host, .. } | Event::Down { host, .. } => drop(self.paused.remove(&host)),
            _ => {}
        }
    }

    /// Returns since when the host's path to the disk has not been open. `None`: the path is open.
    pub fn cut_since(&self, host: Host, disk: DiskId) -> Option<Instant> {
        self.cut.get(&(host, disk)).copied()
    }

    /// Returns since when the host has not been able to use the disk: the earlier of the loss of its path and the
    /// beginning of its pause. `None`: the host can use the disk.
    pub fn since(&self, host: Host, disk: DiskId) -> Option<Instant> {
        self.cut_since(host, disk).into_iter().chain(self.paused.get(&host).copied()).min()
    }
}
