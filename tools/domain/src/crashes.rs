//! Searches all states of a small `xleases` volume for violations of the invariant I-XLEASE: a machine's lease is where
//! the index says, and no other lease is there.
//!
//! The volume begins with nine leases, so that their records fill more than a sector of 512 bytes. The first and the
//! last are removed and added, and so is the lease of a job. The first machine starts and stops between operations.
//! Each operation may crash with any subset of a write's sectors on disk. Then a rebuild follows, which may crash, too.
//!
//! `xleases` is the volume of an oVirt storage domain with the leases of virtual machines and storage jobs. A *rebuild*
//! makes index and leases agree again. The times that `Format` and `Rebuild` write are always 0 here, so that they make
//! no new states.

mod invariant;

pub use model::xleases::invariant::Violation;

use lease_core::format::{Geometry, HostBlock, Leader, Name};
use lease_core::numbers::{HostId, Lver, Stamp};
use model::xleases::invariant::leader_at;
use model::xleases::volume::{Memory, Sectors, Shape, Write};
use model::xleases::{Behaviour, Operation, Plan, plan};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The names of the leases: nine machines and a job.
const NAMES: [&str; 10] = ["vm1", "vm2", "vm3", "vm4", "vm5", "vm6", "vm7", "vm8", "vm9", "job"];
/// The index in `NAMES` of the machine that starts and stops.
const MACHINE: usize = 0;
/// The index in `NAMES` of the job.
const JOB: usize = 9;
/// The indices in `NAMES` of the leases that are removed and added.
const CHANGING: [usize; 3] = [MACHINE, 8, JOB];

/// The result of a complete search.
#[derive(Debug, Default)]
pub struct Searched {
    /// How many states there are.
    pub states: usize,
    /// The shortest way to each kind of violation.
    pub violations: BTreeMap<Violation, Vec<String>>,
}

/// What the users of the volume believe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Beliefs {
    /// The offset of each lease whose creation was answered, and whose removal has not begun, in the order of `NAMES`.
    promised: [Option<u64>; NAMES.len()],
    /// The offset in the machine's definition, which outlives its lease.
    defined: u64,
    /// The offset of the lease with which the machine runs. `None`: it does not run.
    running: Option<u64>,
    /// Whether an operation has crashed, and no rebuild has finished since.
    needs_rebuild: bool,
}

/// A state of the search: the contents of the volume, and what its users believe about it.
#[derive(Clone)]
struct State {
    volume: Memory,
    beliefs: Beliefs,
}

/// Plans the writes of an operation. Tests pass planners with deliberate bugs.
pub type Planner<'a> = &'a dyn Fn(&Memory, Operation<'_>) -> Plan;

/// Visits all states breadth first, and returns the shortest steps to each kind of violation.
pub fn search(geometry: Geometry, planner: Planner<'_>) -> Searched {
    let first = State::initial(geometry);
    // The key identifies a state. Most sectors of the index hold only free records, so it only counts those.
    let key = |state: &State| {
        let changing = state.volume.sectors.iter().filter(|(_, sector)| !is_free_records(sector));
        (
            changing.map(|(at, bytes)| (*at, bytes.clone())).collect::<Vec<_>>(),
            state.volume.sectors.len(),
            state.beliefs,
        )
    };
    let mut visited = BTreeSet::from([key(&first)]);
    let (mut queue, mut violations) = (VecDeque::from([(first, Vec::new())]), BTreeMap::new());
    while let Some((state, path)) = queue.pop_front() {
        let violated = invariant::check(&state, planner);
        violated.iter().for_each(|violation| _ = violations.entry(*violation).or_insert_with(|| path.clone()));
        if violated.iter().any(invariant::is_lasting) {
            continue;
        }
        // After a violation only its consequences are of interest, not further crashes.
        let may_crash = violated.is_empty() && !state.rebuild_will_violate(planner);
        state.visit_successors(planner, &mut |step, next| {
            let has_crashed = next.beliefs.needs_rebuild;
            if (may_crash || !has_crashed) && visited.insert(key(&next)) {
                queue.push_back((next, [&path[..], &[step]].concat()));
            }
        });
    }
    Searched { states: visited.len(), violations }
}

/// Returns whether a sector of the index holds only free records. Each record has 64 bytes, and all free ones are
/// equal.
fn is_free_records(sector: &[u8]) -> bool {
    // A free record has no name, and ends with `--`. All records are equal if a shift by one record changes nothing.
    sector.ends_with(b"--\n") && sector[0] == 0 && sector.get(64..) == sector.get(..sector.len().saturating_sub(64))
}

fn name(text: &str) -> Name {
    Name::from_text(text).expect("it is short")
}

impl State {
    /// Returns a formatted volume with the leases of nine machines. The job has no lease, and no machine runs.
    fn initial(geometry: Geometry) -> State {
        // The first lease is in area 3.
        let shape = Shape { geometry, size: (3 + NAMES.len() as u64) * geometry.align(), grows: false };
        let mut volume = Memory { shape, sectors: Sectors::new() };
        let mut operate = |operation| {
            let Plan { writes, result } = plan(&volume, operation, Behaviour::Vdsm);
            writes.iter().for_each(|write| volume.write(write));
            result.expect("there is room")
        };
        operate(Operation::Format(name("domain"), 0));
        // `Add` returns the offset of the new lease. Its `None` means that the lease has no data of a job.
        let promised =
            NAMES.map(|text| if text == NAMES[JOB] { None } else { operate(Operation::Add(name(text), None)) });
        State { volume, beliefs: Beliefs { promised, defined: promised[MACHINE].unwrap_or(0), ..Beliefs::default() } }
    }

    /// Returns whether a rebuild is due, and would end with a violation.
    fn rebuild_will_violate(&self, planner: Planner<'_>) -> bool {
        if !self.beliefs.needs_rebuild {
            return false;
        }
        let mut rebuilt = self.clone();
        planner(&self.volume, Operation::Rebuild(0)).writes.iter().for_each(|write| rebuilt.volume.write(write));
        rebuilt.beliefs.needs_rebuild = false;
        !invariant::check(&rebuilt, planner).is_empty()
    }

    /// Calls `visit` with each state that can follow this one, and with a sentence that describes the step. A step
    /// starts or stops the machine, or does an operation with or without a crash. After a crash, the only operation is
    /// a rebuild.
    fn visit_successors(&self, planner: Planner<'_>, visit: &mut dyn FnMut(String, State)) {
        self.start_or_stop(visit);
        // Visits all results of one operation. `lease` is the index of the lease that it adds or removes.
        let mut operate = |words: String, operation, lease: Option<usize>| {
            let Plan { writes, result } = planner(&self.volume, operation);
            if writes.is_empty() {
                return;
            }
            let mut next = self.clone();
            // Once the operation has begun, nothing is promised about its lease.
            lease.into_iter().for_each(|lease| next.beliefs.promised[lease] = None);
            for write in &writes {
                next.visit_crashes(&words, write, visit);
                next.volume.write(write);
            }
            let unanswered = State { beliefs: Beliefs { needs_rebuild: true, ..next.beliefs }, ..next.clone() };
            match (operation, result, lease) {
                // A finished format loses all leases on purpose, so the search does not go on from there.
                (Operation::Format(..), ..) | (_, Err(_), _) => return,
                (Operation::Add(..), Ok(offset), Some(lease)) => next.beliefs.promised[lease] = offset,
                // A finished rebuild makes the volume usable again.
                _ => next.beliefs.needs_rebuild = false,
            }
            // The definition of the machine names its newest lease, even after that was removed.
            next.beliefs.defined = next.beliefs.promised[MACHINE].unwrap_or(next.beliefs.defined);
            visit(format!("{words}."), next);
            visit(format!("{words}. The host crashes before it answers."), unanswered);
        };
        operate("Rebuild the index".to_owned(), Operation::Rebuild(0), None);
        if self.beliefs.needs_rebuild {
            return;
        }
        operate("Format the index".to_owned(), Operation::Format(name("domain"), 0), None);
        for lease in CHANGING {
            // Only the lease of a job has data.
            let (text, data) = (NAMES[lease], (lease == JOB).then_some(&br#"{"type": "JOB", "generation": 0}"#[..]));
            operate(format!("Remove the lease of {text}"), Operation::Remove(name(text)), Some(lease));
            operate(format!("Add the lease of {text}"), Operation::Add(name(text), data), Some(lease));
        }
    }

    /// Visits each state in which the host crashes before the write has landed completely. Ignores the sectors that the
    /// write does not change. `words` describe the operation.
    fn visit_crashes(&self, words: &str, write: &Write, visit: &mut dyn FnMut(String, State)) {
        let changed = self.volume.changed_by(write);
        // Each bit says whether one sector has landed. Leave out the subset of all, which is the complete write.
        for subset in 0..(1u32 << changed.len()) - 1 {
            let mut next = self.clone();
            let landed = changed.iter().enumerate().filter(|(bit, _)| subset >> bit & 1 == 1);
            landed.for_each(|(_, offset)| next.volume.land(write, *offset));
            next.beliefs.needs_rebuild = true;
            let when = if subset == 0 { "before" } else { "while" };
            visit(format!("{words}. The host crashes {when} it writes {}.", write.subject), next);
        }
    }

    /// Visits the state after the machine has started or stopped, with the sectors that sanlock's acquire or release
    /// writes. The lease's version stays 1, so that the search ends.
    fn start_or_stop(&self, visit: &mut dyn FnMut(String, State)) {
        let (offset, starts) = (self.beliefs.running.unwrap_or(self.beliefs.defined), self.beliefs.running.is_none());
        // A start needs the machine's own lease, and it must be free. A stop frees the leader only if it is the
        // machine's and is held.
        let usable_leader = self
            .leader(offset)
            .filter(|on_disk| on_disk.resource_name == name(NAMES[MACHINE]) && on_disk.timestamp.is_free() == starts);
        if starts && usable_leader.is_none() {
            return;
        }
        let (mut next, owner_id, lver) = (self.clone(), HostId(1), Lver(1));
        // A release writes its block before it looks at the leader.
        let block = HostBlock {
            inp: owner_id,
            lver,
            flags: if starts { 0 } else { HostBlock::RELEASED },
            ..HostBlock::default()
        };
        next.volume.sectors.insert(offset + self.volume.shape.geometry.block_offset(owner_id), block.sector());
        // A timestamp of 0 means free.
        let timestamp = Stamp(u64::from(starts));
        next.volume
            .sectors
            .extend(usable_leader.map(|leader| (offset, Leader { owner_id, lver, timestamp, ..leader }.sector())));
        next.beliefs.running = starts.then_some(offset);
        visit(format!("{} {}.", if starts { "Start" } else { "Stop" }, NAMES[MACHINE]), next);
    }

    /// Reads the leader of the lease at this offset of the volume. `None`: no lease is there.
    fn leader(&self, offset: u64) -> Option<Leader> {
        leader_at(&self.volume, offset)
    }
}
