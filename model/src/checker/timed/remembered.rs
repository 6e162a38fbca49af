//! Reads from the state of a host what the reduction `memory` needs. That reduction lets hosts forget what they saw of
//! each other once it can no longer affect a decision.

use super::disk::SLOTS;
use super::host::HostState;
use super::setting::{HOSTS, Setting};
use lease_core::numbers::{Generation, HostId, Lver, Numbers, Stamp};

/// What a host remembers of others, and what others may still read from it.
#[derive(PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Memory {
    /// The last record that the host saw in each slot.
    pub(super) seen: [Option<(Generation, Stamp)>; SLOTS],
    /// The owner for which the host's acquire waits.
    pub(super) waits: Option<Wait>,
    /// The stamps in images that the host has not evaluated yet, by slot.
    pub(super) unread: Vec<(usize, Stamp)>,
    /// The stamps that the host may still write, by slot.
    pub(super) unwritten: Vec<(usize, Stamp)>,
    /// The smallest generation in these writes.
    pub(super) writes: Option<Generation>,
    /// The generation under which the host owns the resource or may still acquire it. Its next generation will be
    /// larger than all that any host has seen.
    pub(super) life: Option<Generation>,
}

/// The memories of all hosts of a state. `None` for a host that the setup does not have.
pub(super) type Memories<'a> = [Option<&'a Memory>; HOSTS];

/// An acquire's wait for the owner of the resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Wait {
    pub(super) slot: usize,
    /// The version of the leader that names the owner.
    pub(super) lver: Lver,
    /// The owner's stamp when the wait began.
    pub(super) stamp: Stamp,
}

impl Memory {
    /// Extracts from a host the records that it has seen, the owner that it waits for, and the stamps and generations
    /// that it may still read or write.
    pub(super) fn of(host: &HostState, setting: &Setting) -> Memory {
        // The visitors need mutable access.
        let mut host = host.clone();
        let unit = setting.setup.disks[0].sector_size;
        let slot = |id: HostId| setting.layout.slot(id);
        let (mut unwritten, mut unread) = (StampCollector::new(setting), StampCollector::new(setting));
        host.visit_writes(&mut unwritten);
        host.visit_unread(unit, &mut unread);
        let mut memory = Memory {
            unread: unread.stamps,
            unwritten: unwritten.stamps,
            writes: unwritten.smallest,
            ..Memory::default()
        };
        let Some(engine) = host.on.as_ref().and_then(|on| on.engine.as_ref()) else { return memory };
        for (id, generation, stamp) in engine.observed() {
            if let Some(slot) = slot(id) {
                memory.seen[slot] = Some((generation, stamp));
            }
        }
        memory.waits = engine.waits().find_map(|(id, lver, stamp)| slot(id).map(|slot| Wait { slot, lver, stamp }));
        memory.life = match engine.generation() {
            // The engine has not joined yet.
            Generation(0) => engine.joins_under(),
            // A lockspace that ends accepts no new acquire.
            _ if engine.is_ending() && !engine.is_acquiring() => None,
            generation => Some(generation),
        };
        memory
    }
}

/// Collects the stamps and the smallest generation among the numbers that it visits.
struct StampCollector<'a> {
    pub(super) setting: &'a Setting,
    /// The stamps so far, each with its slot.
    pub(super) stamps: Vec<(usize, Stamp)>,
    /// The smallest generation so far. `None` until the first one.
    pub(super) smallest: Option<Generation>,
}

impl StampCollector<'_> {
    fn new(setting: &Setting) -> StampCollector<'_> {
        StampCollector { setting, stamps: Vec::new(), smallest: None }
    }
}

impl Numbers for StampCollector<'_> {
    /// Collects a stamp with the slot of its host id.
    fn stamp(&mut self, by: HostId, stamp: &mut Stamp) {
        if let Some(slot) = self.setting.layout.slot(by) {
            self.stamps.push((slot, *stamp));
        }
    }

    fn generation(&mut self, _of: HostId, generation: &mut Generation) {
        self.smallest = Some(self.smallest.map_or(*generation, |smallest| smallest.min(*generation)));
    }
}
