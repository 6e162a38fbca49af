//! States as rows of ids, and how a row becomes canonical.
//!
//! The monitor's place is `REFEREE`.

use super::brief::Brief;
use super::parts::{Prepared, Scratch, Versions};
use super::renaming::Renaming;
use super::sets::Sets;
use super::sizes::{HOSTS, members};
use super::{Ballots, LEADER, NO_PART, PARTS, REFEREE, Turn};
use crate::checker::intern::{Ids, content_hash, mix};
use std::hash::{Hash, Hasher};

/// No state needs more rounds of renaming.
const ROUNDS: usize = 8;
/// For each place, the interner of its parts: that of hosts, of sectors, or of monitors.
const INTERNER: [usize; PARTS] = [0, 0, 0, 1, 1, 1, 1, 2];

/// A state: the ids of its parts, and the sum of the hashes of their values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Row {
    /// The sum of the content hashes of the parts.
    sum: u64,
    /// The id of the part in each place. `NO_PART` for a host that does not exist, and for its block.
    pub(super) parts: [u32; PARTS],
    /// How many variants of this state a step must consider. The largest gap between two numbers stands for itself and
    /// for all wider ones, so a step must also be tried with a stretched gap.
    pub(super) stretches: u8,
    pub(super) turn: Turn,
}

impl Row {
    /// Returns the 64 bits that identify the state. Never zero.
    pub(super) fn fingerprint(&self) -> u64 {
        mix(self.sum ^ self.turn.bits()).max(1)
    }
}

impl Hash for Row {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.fingerprint());
    }
}

/// A row whose parts have been looked up. A step changes few parts, so only these must be looked up again.
#[derive(Clone, Copy)]
pub(super) struct Draft<'a> {
    parts: [u32; PARTS],
    briefs: [&'a Brief; PARTS],
}

impl Draft<'_> {
    pub(super) fn brief(&self) -> Brief {
        Brief::of_all(&self.briefs)
    }
}

impl Ballots {
    /// Looks up the briefs of all parts of a row.
    pub(super) fn draft(&self, parts: &[u32; PARTS]) -> Draft<'_> {
        let brief =
            |place: usize| if parts[place] == NO_PART { &Brief::EMPTY } else { self.brief(place, parts[place]) };
        let mut draft = Draft { parts: *parts, briefs: [&Brief::EMPTY; PARTS] };
        (0..PARTS).for_each(|place| draft.briefs[place] = brief(place));
        draft
    }

    /// Replaces the parts of a draft, and looks up the briefs of those that have changed.
    #[inline(always)]
    fn redraft<'a>(&'a self, draft: &mut Draft<'a>, parts: &[u32; PARTS]) {
        for place in changed(&draft.parts, parts) {
            draft.briefs[place] = self.brief(place, parts[place]);
        }
        draft.parts = *parts;
    }

    /// Returns the brief of the part with this id in this place of a row. Computes it only once.
    #[inline(always)]
    fn brief(&self, place: usize, part: u32) -> &Brief {
        self.briefs[INTERNER[place]].get_or(part, || {
            let (hash, sets) = self.look_up(place, part);
            Brief::new(hash, sets)
        })
    }

    /// Returns the content hash and the sets of numbers of the part with this id. `place` only selects the kind of
    /// part. A host contains its index and a sector its position, so the hash depends on the place already.
    fn look_up(&self, place: usize, part: u32) -> (u64, &Sets) {
        match place {
            0..HOSTS => (self.hosts.hash(part), &self.hosts.get(part).sets),
            REFEREE => (self.referees.hash(part), &self.referees.get(part).sets),
            _ => (self.sectors.hash(part), &self.sectors.get(part).sets),
        }
    }

    /// Returns the numbers in all parts.
    pub(super) fn sets(&self, parts: &[u32; PARTS]) -> Sets {
        let mut sets = Sets::default();
        for (place, part) in parts.iter().enumerate().filter(|(_, part)| **part != NO_PART) {
            sets.add(self.look_up(place, *part).1);
        }
        sets
    }

    /// Whether the parts `after` a step have a version or a stride that the parts `before` it do not have. `known` is
    /// the brief of the row `before`.
    pub(super) fn adds_numbers(&self, before: &[u32; PARTS], known: &Brief, after: &[u32; PARTS]) -> bool {
        changed(before, after).any(|place| self.brief(place, after[place]).has_new_numbers(known))
    }

    /// Returns the state with these parts, without renaming.
    #[cfg(test)]
    pub(super) fn as_it_is(&self, parts: [u32; PARTS]) -> Row {
        Row { sum: self.draft(&parts).brief().hash, parts, stretches: 1, turn: Turn::default() }
    }

    /// Returns the canonical state with these parts.
    pub(super) fn row(&self, parts: [u32; PARTS]) -> Row {
        self.row_after(&self.draft(&parts), &parts, &mut Scratch::nothing())
    }

    /// Returns the canonical state with these parts, which a step has made from the state `before`. Renames in rounds,
    /// until all numbers are canonical.
    pub(super) fn row_after(&self, before: &Draft<'_>, parts: &[u32; PARTS], scratch: &mut Scratch) -> Row {
        let (mut draft, mut parts) = (*before, *parts);
        // One round may remove data. The next one can then make the remaining numbers smaller.
        for _ in 0..ROUNDS {
            self.redraft(&mut draft, &parts);
            let brief = draft.brief();
            // Whether the versions are canonical, and how to rename them, is remembered by their key.
            let versions = self.versions.get_or_lately(&mut scratch.versions, brief.versions(), |_| {
                let sets = self.sets(&parts);
                Versions {
                    stretches: sets.version_stretches(&self.context),
                    renaming: self.renamings.id(Renaming::of_versions(&sets, &self.context)),
                }
            });
            // There are so many sets of ballot numbers that checking one is faster than looking it up.
            let sets = brief.ballots();
            let shape = sets.shape(&self.context);
            // Both are `Some` only if their numbers are canonical. Each stretch of one kind combines with each of the
            // other.
            if let Some(of_versions) = versions.stretches
                && let Some(of_ballots) = sets.ballot_stretches(&shape)
            {
                return Row { sum: brief.hash, parts, stretches: of_versions * of_ballots, turn: Turn::default() };
            }
            let renaming = self.combined.get_or_lately(&mut scratch.combined, (versions.renaming, shape), |_| {
                self.prepare(self.renamings.get(versions.renaming).with_ballots(&shape))
            });
            parts = self.renamed(&draft, &renaming, scratch);
        }
        unreachable!("each round forgets something, and there is little to forget")
    }

    /// Returns the parts of a canonical state with the gaps widened that `stretch` selects: see
    /// [`Renaming::stretching`]. `brief` is the brief of `draft`.
    pub(super) fn stretched(
        &self,
        draft: &Draft<'_>,
        brief: &Brief,
        stretch: u8,
        scratch: &mut Scratch,
    ) -> [u32; PARTS] {
        let key = (brief.versions(), brief.ballots().shape(&self.context), stretch);
        let renaming = self.stretchings.get_or_lately(&mut scratch.stretchings, key, |_| {
            self.prepare(Renaming::stretching(&self.sets(&draft.parts), &self.context, stretch))
        });
        self.renamed(draft, &renaming, scratch)
    }

    pub(super) fn renamed(&self, draft: &Draft<'_>, renaming: &Prepared, scratch: &mut Scratch) -> [u32; PARTS] {
        let mut parts = draft.parts;
        for (place, part) in parts.iter_mut().enumerate().filter(|(_, part)| **part != NO_PART) {
            // Most renamings differ only in numbers that this part does not contain.
            let of_ballots = renaming.ballots.key_for(&draft.briefs[place].ballots());
            let key = content_hash(&(place as u8, Ids([*part, renaming.versions[place]]), of_ballots));
            *part =
                scratch.renamed.get(key).unwrap_or_else(|| self.rename_once(key, place, *part, renaming.id, scratch));
        }
        parts
    }

    /// Returns the id of a part after the renaming with this id. Computes it only if neither the thread's cache nor the
    /// shared table has `key`, and stores it in both.
    #[cold]
    fn rename_once(&self, key: u64, place: usize, part: u32, renaming: u32, scratch: &mut Scratch) -> u32 {
        let compute = |_: &u64| self.rename_part(place, part, &for_place(self.renamings.get(renaming), place));
        scratch.renamed.by_fingerprint(key, || self.renamed.get_or(key, compute))
    }

    /// Interns a renaming, and derives the keys under which its results are remembered.
    pub(super) fn prepare(&self, renaming: Renaming) -> Prepared {
        let versions = renaming.without_ballots();
        Prepared {
            versions: std::array::from_fn(|place| self.renamings.id(for_place(&versions, place))),
            ballots: renaming.packed_ballots(),
            id: self.renamings.id(renaming),
        }
    }

    /// Applies a renaming to a copy of the part with this id, and returns the id of the result.
    fn rename_part(&self, place: usize, part: u32, renaming: &Renaming) -> u32 {
        let context = &self.context;
        match place {
            REFEREE => {
                let mut monitor = self.referees.get(part).monitor.clone();
                renaming.apply_to_monitor(&mut monitor, context);
                self.intern_monitor(monitor)
            }
            0..HOSTS => {
                let before = self.hosts.get(part).host.as_ref();
                let mut host = before.clone();
                renaming.apply_to_host(&mut host, context, place as u8);
                if host == *before {
                    return part;
                }
                self.intern_host_after(place as u8, host, Some(before))
            }
            _ => {
                let before = self.sectors.get(part);
                let mut sector = before.sector.clone();
                renaming.apply_to_sector(&mut sector, Ballots::position(place), context);
                // A damaged block remembers the block that it replaced, whose numbers are renamed as well.
                self.intern_sector_after(Ballots::position(place), sector, renaming.apply_to_block(before.was, context))
            }
        }
    }
}

/// Returns a copy of a renaming with only the fields that matter for the part in this place of a row.
fn for_place(renaming: &Renaming, place: usize) -> Renaming {
    match place {
        0..HOSTS => renaming.for_host(place),
        LEADER => renaming.for_leader(),
        REFEREE => renaming.for_monitor(),
        _ => renaming.for_blocks(),
    }
}

/// Returns the places in which two rows differ.
#[inline(always)]
fn changed(before: &[u32; PARTS], after: &[u32; PARTS]) -> impl Iterator<Item = usize> + use<> {
    members((0..PARTS).fold(0, |places, place| places | u32::from(before[place] != after[place]) << place))
}
