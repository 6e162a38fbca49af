//! A map from the host ids of a lockspace. Each scan of each daemon looks up all of them, so a look-up must be cheap.

use lease_core::numbers::HostId;
use std::ops::Range;

/// The entries, ordered by host id.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct ByHostId<T>(Vec<(HostId, T)>);

impl<T> Default for ByHostId<T> {
    fn default() -> ByHostId<T> {
        ByHostId(Vec::new())
    }
}

impl<T> ByHostId<T> {
    #[inline]
    pub(super) fn get(&self, id: HostId) -> Option<&T> {
        self.position(id).ok().map(|index| &self.0[index].1)
    }

    /// Returns the entry of a host id, which is `new` if it had none.
    #[inline]
    pub(super) fn get_or_insert(&mut self, id: HostId, new: T) -> &mut T {
        let index = self.position(id).unwrap_or_else(|index| {
            self.0.insert(index, (id, new));
            index
        });
        &mut self.0[index].1
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(HostId, T)> {
        self.0.iter()
    }

    pub(super) fn within(&self, ids: Range<HostId>) -> &[(HostId, T)] {
        let [start, end] = [ids.start, ids.end].map(|id| self.position(id).unwrap_or_else(|index| index));
        &self.0[start..end]
    }

    /// Returns the index of a host id, or else the index at which to insert it.
    #[inline]
    fn position(&self, id: HostId) -> Result<usize, usize> {
        // Host ids mostly count from 1 without a gap.
        let guess = (id.0 as usize).wrapping_sub(1);
        match self.0.get(guess) {
            Some((found, _)) if *found == id => Ok(guess),
            _ => self.0.binary_search_by_key(&id, |(id, _)| *id),
        }
    }
}
