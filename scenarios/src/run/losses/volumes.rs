//! Measures how long each logical volume is out of use. A loss begins when its last host stops serving it (see
//! [`Service`]), and ends when any host serves it again. A volume that a person deactivates or removes is not lost.

use super::{Loss, Wait};
use lease_core::api::DiskId;
use model::lvm::{LvmCommand, LvmStep, LvmVerb, Outcome};
use model::service::Service;
use model::setup::{LockKind, ResourceIx, Setup};
use model::{Event, Instant};

/// Follows the events of a run with volume groups.
#[derive(Clone, Debug)]
pub(super) struct VolumeLosses {
    service: Service,
    /// Each volume's lock, the disk with its data, and its state. Ordered by lock.
    volumes: Vec<(ResourceIx, DiskId, State)>,
}

#[derive(Clone, Copy, Debug)]
enum State {
    /// The volume was never active, or a person has deactivated it.
    Unused,
    Served,
    /// No host serves it. `is_closed`: whether its last host deactivated it while that host could still write.
    Lost {
        since: Instant,
        is_closed: bool,
    },
}

impl VolumeLosses {
    /// Returns `None` if the cluster has no volume groups.
    pub(super) fn new(setup: &Setup) -> Option<VolumeLosses> {
        let volumes = setup.lvm.all_locks().filter(|lock| setup.lvm.lock(*lock).kind == LockKind::Volume);
        let volumes = volumes.map(|lock| (lock, setup.lvm.lock(lock).place.disk, State::Unused)).collect();
        (!setup.lvm.is_empty()).then(|| VolumeLosses { service: Service::default(), volumes })
    }

    /// Follows an event, and adds the losses that it ends to `finished`.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, finished: &mut Vec<Loss>) {
        let (is_closed, given_up) = match *event {
            Event::Lvm { step: LvmStep::Close { .. }, .. } => (true, None),
            Event::Lvm {
                step: LvmStep::End { command: LvmCommand { verb, lock }, outcome: Outcome::Done }, ..
            } => (false, matches!(verb, LvmVerb::Deactivate | LvmVerb::Remove).then_some(lock)),
            Event::Lvm { step: LvmStep::Open { .. }, .. }
            | Event::WriteAccess { .. }
            | Event::PathChanged { .. }
            | Event::Stalled { .. }
            | Event::Resumed { .. }
            | Event::Down { .. } => (false, None),
            _ => return,
        };
        self.service.on_event(at, event);
        // A step of LVM changes only its own volume, if its lock is that of a volume.
        let concerned = match *event {
            Event::Lvm {
                step:
                    LvmStep::Open { lock, .. }
                    | LvmStep::Close { lock }
                    | LvmStep::End { command: LvmCommand { lock, .. }, .. },
                ..
            } => self.volumes.binary_search_by_key(&lock, |(lock, ..)| *lock).map_or(0..0, |index| index..index + 1),
            _ => 0..self.volumes.len(),
        };
        for (lock, disk, state) in &mut self.volumes[concerned] {
            *state = match (*state, self.service.is_served(*lock, *disk)) {
                (State::Lost { since, .. }, true) => {
                    finished.push(Loss { which: lock.0, at: since, wait: Wait::Over(at.micros_since(since)) });
                    State::Served
                }
                (_, true) => State::Served,
                (State::Served, false) => State::Lost { since: at, is_closed },
                (State::Lost { is_closed: true, .. }, false) if given_up == Some(*lock) => State::Unused,
                (state, false) => state,
            };
        }
    }

    /// Returns the losses that have not ended at `now`.
    pub(super) fn unfinished(&self, now: Instant) -> impl Iterator<Item = Loss> {
        self.volumes.iter().filter_map(move |(lock, _, state)| match *state {
            State::Lost { since, .. } => {
                Some(Loss { which: lock.0, at: since, wait: Wait::Longer(now.micros_since(since)) })
            }
            State::Unused | State::Served => None,
        })
    }
}
