//! The effects of actions. Each step of a host is computed only once.

use super::disk::{Overlay, SLOTS};
use super::host::{HostState, IoKind};
use super::machine::{Machine, marks};
use super::summary::{Offer, Scratch};
use super::{ALL_HOSTS, Action, Effect, HostStep, Key, Looks, State, Timed, ViolationKind, canon, host};
use crate::checker::intern::Ids;
use crate::checker::search;
use lease_core::Engine;
use lease_core::format::Sector;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;

impl Timed {
    /// Which parts of the disk a step reads.
    pub(super) fn looks(&self, host: &HostState, index: usize, what: HostStep) -> Looks {
        let instant = self.setting.is_observer(index) || !self.setting.plan.slow_io;
        let leases = Looks { leases: true, resource: false };
        match what {
            HostStep::Tick | HostStep::ContinueWdmd | HostStep::Boot | HostStep::StartDaemon => {
                let engine = host.on.as_ref().and_then(|on| on.engine.as_ref());
                match (engine.is_some_and(Engine::is_acquiring), instant) {
                    (true, _) => Looks::EVERYWHERE,
                    (false, true) => leases,
                    (false, false) => Looks::NOWHERE,
                }
            }
            HostStep::Complete(slot) | HostStep::Land(slot) => {
                let on = host.on.as_ref().expect("only a host that is on has I/O");
                let reads = |io: &host::Io| io.slot.0 == u16::from(slot) && matches!(io.kind, IoKind::Read { .. });
                if on.ios.iter().any(reads) { leases } else { Looks::NOWHERE }
            }
            HostStep::Ask | HostStep::Release | HostStep::Exit | HostStep::ContinueDaemon => Looks::EVERYWHERE,
            HostStep::Miss
            | HostStep::Vanish(_)
            | HostStep::LandGhost(_)
            | HostStep::Crash
            | HostStep::StopDaemon
            | HostStep::StopWdmd
            | HostStep::KillDaemon
            | HostStep::Pause
            | HostStep::Unpause
            | HostStep::GuestWrite
            | HostStep::GuestLands
            | HostStep::ReceiveMemory { .. }
            | HostStep::Outdate => Looks::NOWHERE,
        }
    }

    /// Returns the effect of a step. Computes it only if it is not known.
    #[inline(always)]
    pub(super) fn effect(&self, state: &State, index: usize, what: HostStep, room: &mut Scratch) -> Effect {
        let offer = self.offers(state, index).find(what);
        match offer.and_then(|offer| offer.effect.get()) {
            Some(effect) => *effect,
            None => self.look_up_effect(state, index, what, offer, room),
        }
    }

    #[inline(never)]
    fn look_up_effect(
        &self,
        state: &State,
        index: usize,
        what: HostStep,
        offer: Option<&Offer>,
        room: &mut Scratch,
    ) -> Effect {
        let looks = offer.map_or_else(|| self.looks(self.host(state, index), index, what), |offer| offer.looks);
        let work_out = || {
            let effect = self.work_out(state, index, what, looks);
            self.reached.fetch_or(effect.marks, Ordering::Relaxed);
            effect
        };
        if let Some(offer) = offer
            && looks == Looks::NOWHERE
        {
            return *offer.effect.get_or_init(work_out);
        }
        let key = Key {
            index: index as u8,
            host: state.hosts[index],
            what,
            leases: Ids(if looks.leases { state.leases } else { [0; SLOTS] }),
            resource: if looks.resource { state.resource } else { 0 },
        };
        self.steps.get_or_lately(&mut room.steps, key, |_| work_out())
    }

    /// Computes the effect of a step.
    fn work_out(&self, state: &State, index: usize, what: HostStep, looks: Looks) -> Effect {
        let setting = &self.setting;
        let slot = setting.slot_of[index];
        let mut before = self.formatted.view();
        if looks.leases {
            before.leases = std::array::from_fn(|slot| self.lease(state, slot));
        } else {
            before.leases[slot] = &Sector::Zero;
        }
        if looks.resource {
            before.resource = self.resource(state);
        }
        let shown = setting.now(index).after(u64::from(what == HostStep::Tick));
        let mut machine = Machine::new(setting, index, self.host(state, index).clone(), before, shown, looks);
        let worked = catch_unwind(AssertUnwindSafe(|| {
            machine.run(what);
            canon::local(setting, index, &mut machine.host, shown);
        }));
        match worked {
            Ok(()) => {
                let Machine { host, disk: Overlay { mut leases, mut resource, .. }, marks, .. } = machine;
                let lease = leases[slot].take().filter(|lease| **lease != *before.leases[slot]);
                let lease = lease.map(|lease| self.leases[slot].part_id(*lease, slot, setting));
                // The resource of a state is in this form already.
                resource.iter_mut().for_each(|resource| canon::resource(setting, resource));
                let resource = resource.filter(|resource| **resource != *before.resource);
                let resource = resource.map(|resource| self.resources.part_id(*resource, 0, setting));
                let host = self.host_part(host, index);
                Effect { host, lease, resource, marks, panicked: None }
            }
            Err(panic) => {
                let message = self.messages.id(search::panic_message(panic.as_ref()));
                Effect { host: state.hosts[index], lease: None, resource: None, marks: 0, panicked: Some(message) }
            }
        }
    }

    /// Executes a step of one host.
    pub(super) fn step(&self, state: &State, index: usize, what: HostStep, room: &mut Scratch) -> State {
        let effect = self.effect(state, index, what, room);
        let mut next = *state;
        next.hosts[index] = effect.host;
        if let Some(lease) = effect.lease {
            next.leases[self.setting.slot_of[index]] = lease;
        }
        if let Some(resource) = effect.resource {
            next.resource = resource;
        }
        if let Some(message) = effect.panicked {
            next.finding = ViolationKind::Panicked(message);
        } else if let Some(property) = marks::violated(effect.marks) {
            next.finding = ViolationKind::Violated(property);
        }
        if effect.marks & marks::GRANTED != 0 && self.setting.libvirt.is_some() {
            for other in (0..self.hosts()).filter(|other| *other != index) {
                if self.host(&next, other).on.as_ref().is_some_and(|on| on.client.guest.ran) {
                    next.hosts[other] = self.effect(&next, other, HostStep::Outdate, room).host;
                }
            }
        }
        if matches!(what, HostStep::Tick | HostStep::Miss) {
            next.ticked |= 1 << index;
        }
        let mut shown = self.shown();
        // After a boot, a clock shows no second that it has shown before.
        if matches!(what, HostStep::Tick | HostStep::Crash) {
            shown[index] += 1;
        }
        self.canonical(next, &shown, room)
    }

    /// Returns the state after an action.
    pub(super) fn next_in(&self, state: &State, action: Action, room: &mut Scratch) -> State {
        if action.host != ALL_HOSTS {
            return self.step(state, usize::from(action.host), action.what, room);
        }
        let mut next = *state;
        for index in 0..self.hosts() {
            if self.ticks(state, index) {
                next = self.step(&next, index, HostStep::Tick, room);
                if next.finding != ViolationKind::Nothing {
                    break;
                }
            }
        }
        next
    }
}
