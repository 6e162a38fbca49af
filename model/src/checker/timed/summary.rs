//! The few facts about a host that every step needs, and one thread's caches.
//!
//! Most states of a host differ only in their timers. Neither the renaming of numbers nor the reduction `memory` reads
//! timers. So both are computed once for all rows with the same [`Outline`].
//!
//! The reduction `memory` removes what hosts remember of each other once it can no longer affect a decision.

use super::changes::{Removal, Renaming};
use super::disk::SLOTS;
use super::remembered::Memory;
use super::setting::HOSTS;
use super::{Action, Effect, HostStep, Looks, State, Timed};
use crate::checker::intern::{Ids, LocalCache};
use lease_core::numbers::Second;
use std::sync::OnceLock;

/// The facts about one state of a host. They are small, so that a step need not read the engine.
#[derive(Debug)]
pub(super) struct Summary {
    /// The content hash of the host.
    pub(super) hash: u64,
    /// The id of the list of its numbers.
    pub(super) numbers: u32,
    /// The id of its [`Memory`].
    pub(super) memory: u32,
    /// Whether time passes on the host, or for its ghost writes.
    pub(super) ticks: bool,
    /// Whether its client uses the resource.
    pub(super) uses: bool,
    /// Whether its daemon considers itself the owner of its host id.
    pub(super) believes: bool,
    /// Whether its client uses the resource after the deadline.
    pub(super) late: bool,
}

impl Summary {
    /// Stands for a host that the setup does not have.
    const ABSENT: Summary =
        Summary { hash: 0, numbers: 0, memory: 0, ticks: false, uses: false, believes: false, late: false };
}

/// The summaries of all hosts of a row.
pub(super) type Summaries<'a> = [&'a Summary; HOSTS];

/// The steps that one state of a host allows.
pub(super) struct Offers {
    /// The host's tick. It is always listed, even if no time passes on the host.
    tick: Offer,
    /// All steps except the tick.
    pub(super) others: Box<[Offer]>,
}

/// A step that one state of a host allows.
pub(super) struct Offer {
    pub(super) what: HostStep,
    /// Which parts of the disk the step may read.
    pub(super) looks: Looks,
    /// Only set if the step does not read the disk. Its effect then depends on the host alone.
    pub(super) effect: OnceLock<Effect>,
}

impl Offers {
    /// Returns the offer for this step, if the host's state lists it.
    #[inline]
    pub(super) fn find(&self, what: HostStep) -> Option<&Offer> {
        match what {
            HostStep::Tick => Some(&self.tick),
            _ => self.others.iter().find(|offer| offer.what == what),
        }
    }
}

/// A row with only one aspect of each host, and the seconds that the clocks show.
#[derive(Hash)]
pub(super) struct Outline {
    /// The ids of the delta leases.
    leases: Ids<SLOTS>,
    resource: u32,
    /// For each host, the id of the aspect: of its numbers, or of its memory.
    hosts: Ids<HOSTS>,
    /// The second that each host's clock shows. These are not ids, but are hashed like them.
    clock_seconds: Ids<HOSTS>,
}

impl Outline {
    /// Builds the outline of a state. `aspect` returns the id that stands for each host, such as that of its numbers.
    #[inline(always)]
    pub(super) fn new(state: &State, clock_seconds: &[u64; HOSTS], aspect: impl Fn(usize) -> u32) -> Outline {
        let mut outline = Outline {
            leases: Ids(state.leases),
            resource: state.resource,
            hosts: Ids([0; HOSTS]),
            clock_seconds: Ids([0; HOSTS]),
        };
        for (index, second) in clock_seconds.iter().enumerate() {
            outline.hosts.0[index] = aspect(index);
            // The clocks stay near their fixed seconds, which are a few million.
            outline.clock_seconds.0[index] = *second as u32;
        }
        outline
    }
}

/// One thread's caches of recent results.
pub struct Scratch {
    /// A buffer for the actions of a state.
    pub(super) actions: Vec<Action>,
    /// The effects of steps.
    pub(super) steps: LocalCache<Effect>,
    /// What the hosts forget, by the outline of their memories.
    pub(super) removals: LocalCache<Removal>,
    /// The ids of hosts after they have forgotten what a removal names.
    pub(super) faded: LocalCache<u32>,
    /// How to rename a row, by the outline of its numbers.
    pub(super) renamings: LocalCache<Renaming>,
    /// The ids of renamed hosts and sectors.
    pub(super) renamed: LocalCache<u32>,
}

impl Scratch {
    /// Creates the caches of a thread that searches. Each has 2^bits entries.
    pub(super) fn new() -> Scratch {
        Scratch {
            actions: Vec::new(),
            steps: LocalCache::with_bits(13),
            removals: LocalCache::with_bits(12),
            faded: LocalCache::with_bits(12),
            renamings: LocalCache::with_bits(12),
            renamed: LocalCache::with_bits(12),
        }
    }

    /// Creates scratch memory without caches, for a single step.
    pub(super) fn nothing() -> Scratch {
        Scratch {
            actions: Vec::new(),
            steps: LocalCache::nothing(),
            removals: LocalCache::nothing(),
            faded: LocalCache::nothing(),
            renamings: LocalCache::nothing(),
            renamed: LocalCache::nothing(),
        }
    }
}

impl Timed {
    /// Returns the summary of a host in a state. Computes it only once for each state of the host.
    #[inline(always)]
    pub(super) fn summary(&self, state: &State, index: usize) -> &Summary {
        let id = state.hosts[index];
        self.summaries[index].get_or(id, || self.summarise(index, id))
    }

    /// Returns the summaries of all hosts of a state, with placeholders for hosts that the setup does not have.
    #[inline]
    pub(super) fn summaries(&self, state: &State) -> Summaries<'_> {
        let mut all = [&Summary::ABSENT; HOSTS];
        for (index, summary) in all[..self.hosts()].iter_mut().enumerate() {
            *summary = self.summary(state, index);
        }
        all
    }

    /// Returns the steps that a host's own state allows, each with what it reads. Computes them only once.
    #[inline(always)]
    pub(super) fn offers(&self, state: &State, index: usize) -> &Offers {
        self.offers[index].get_or(state.hosts[index], || {
            let host = self.host(state, index);
            let offer = |what| Offer { what, looks: self.looks(host, index, what), effect: OnceLock::new() };
            let mut others = Vec::new();
            self.steps_of(host, index, &mut |what| others.push(offer(what)));
            Offers { tick: offer(HostStep::Tick), others: others.into() }
        })
    }

    fn summarise(&self, index: usize, id: u32) -> Summary {
        let (setting, part) = (&self.setting, self.hosts[index].get(id));
        let host = &part.value;
        let on = host.on.as_deref();
        // `landed` is the newest stamp on disk that covers the client. `NEVER`: the client uses nothing.
        let is_overdue =
            |landed| landed != Second::NEVER && setting.now(index).since(landed) >= setting.deadline[index];
        Summary {
            hash: self.hosts[index].hash(id),
            numbers: self.numbers.id(part.numbers.clone()),
            memory: self.memories.id(if self.forgets() { Memory::of(host, setting) } else { Memory::default() }),
            ticks: self.time_passes_on(host),
            uses: host.uses(),
            believes: host.claims_host_id(),
            late: host.uses() && on.is_some_and(|on| is_overdue(on.landed)),
        }
    }
}
