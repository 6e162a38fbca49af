//! Follows the requests by which one host makes the owner of a lease end its program (`sanlock client request`).

use lease_core::api::{EngineEvent, Request};
use model::setup::{Host, ResourceIx, Setup};
use model::{Event, Instant};
use std::collections::BTreeMap;

/// A request that is on the disk.
#[derive(Clone, Copy, Debug)]
pub(super) struct WrittenRequest {
    pub(super) sender: Host,
    pub(super) answered: Instant,
}

/// A request on which the owner has acted.
#[derive(Clone, Copy, Debug)]
pub(super) struct HandledRequest {
    pub(super) request: WrittenRequest,
    pub(super) lease: ResourceIx,
    pub(super) owner: Host,
    pub(super) at: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Requests {
    written: BTreeMap<ResourceIx, WrittenRequest>,
    pub(super) handled: Vec<HandledRequest>,
}

impl Requests {
    pub(super) fn follow(&mut self, setup: &Setup, at: Instant, event: &Event) {
        match event {
            Event::Told { host, request: Request::Call { lockspace, resource, .. }, result: Ok(_), .. } => {
                let request = WrittenRequest { sender: *host, answered: at };
                self.written.extend(setup.resource_named(lockspace, resource).map(|lease| (lease, request)));
            }
            Event::Engine { host, event: EngineEvent::Heeded { place, force_mode: 1.., .. } } => {
                if let Some(lease) = setup.resource_at(place.disk, place.offset)
                    && let Some(request) = self.written.remove(&lease)
                {
                    self.handled.push(HandledRequest { request, lease, owner: *host, at });
                }
            }
            _ => {}
        }
    }
}
