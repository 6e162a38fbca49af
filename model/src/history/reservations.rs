//! The part of I-SECTOR that concerns persistent reservations: a reserved disk takes no write from a host without a key,
//! and none that was aborted. Only a host with a key removes another one.
//!
//! This follows the keys by the commands of the hosts, and so tests the simulated disk, on which fencing rests.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::action::Action;
use crate::event::Event;
use crate::instant::Instant;
use crate::lvm::{LvmStep, WriteStage};
use crate::setup::Host;
use lease_core::api::DiskId;
use sim_disk::{IoId, Key, PathId, PathState};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const EVENTS: Kinds =
    Kinds::of(&[Kind::Lvm, Kind::KeysForgotten, Kind::WriteIssued, Kind::Landed, Kind::VolumeWrite]);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Reservations {
    /// The registered keys. A disk with any key is reserved.
    keys: BTreeMap<(DiskId, Host), Key>,
    /// The writes of daemons that must never land.
    aborted: BTreeSet<(DiskId, IoId)>,
}

impl Reservations {
    #[inline]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        if facts.setup.lvm.is_empty() { Ok(()) } else { self.follow(at, event, facts) }
    }

    fn follow(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        let wrong = |host: Host, what: &str| {
            Err(Violation::new(Symptom::ReservationIgnored, at, &[host], format!("{} {what}", facts.label(host)))
                .into())
        };
        let (host, disk) = match *event {
            Event::Lvm { host, step: step @ (LvmStep::Register { disk, key } | LvmStep::Preempt { disk, key }) } => {
                if facts.disks[usize::from(disk.0)].path(PathId(host.0)) != Ok(PathState::Open) {
                    return wrong(host, "changes a key without a path to the disk");
                }
                match step {
                    LvmStep::Register { .. } => drop(self.keys.insert((disk, host), key)),
                    _ if self.keys.contains_key(&(disk, host)) => self.preempt(host, disk, key, facts),
                    _ => return wrong(host, "removes a key although it has none itself"),
                }
                return Ok(());
            }
            Event::Chosen(Action::ForgetKeys { disk }) => {
                self.keys.retain(|(on, _), _| *on != disk);
                return Ok(());
            }
            Event::WriteIssued { disk, io, .. } => {
                self.aborted.remove(&(disk, io));
                return Ok(());
            }
            Event::Landed { host, disk, io, .. } if self.aborted.contains(&(disk, io)) => {
                return wrong(host, "has a write land that the removal of its key has aborted");
            }
            Event::Landed { host, disk, .. } => (host, disk),
            Event::VolumeWrite { host, lock, stage: WriteStage::Landed, .. } => {
                (host, facts.setup.lvm.lock(lock).place.disk)
            }
            _ => return Ok(()),
        };
        match self.keys.contains_key(&(disk, host)) || self.keys.keys().all(|(on, _)| *on != disk) {
            true => Ok(()),
            false => wrong(host, "writes to a reserved disk without a key"),
        }
    }

    /// Removes a key from the other hosts of a disk, and notes which of their writes have reached the disk.
    fn preempt(&mut self, by: Host, id: DiskId, key: Key, facts: &Facts<'_>) {
        let disk = &facts.disks[usize::from(id.0)];
        let owners = self.keys.iter().filter(|((on, host), found)| (*on, **found) == (id, key) && *host != by);
        for host in owners.map(|((_, host), _)| *host).collect::<Vec<_>>() {
            self.keys.remove(&(id, host));
            let is_hung = disk.path(PathId(host.0)) == Ok(PathState::Hung);
            let writes = disk.in_flight().filter(|(_, io)| io.path() == PathId(host.0) && (io.is_ghost() || !is_hung));
            self.aborted.extend(writes.map(|(io, _)| (id, io)));
        }
    }
}
