//! Finds the areas of a setup by their places and by their names. A binary search in cached lists keeps this fast even
//! if there are many areas.

use super::{Area, LockspaceIx, ResourceIx, Setup};
use lease_core::api::{DiskId, Place};
use lease_core::format::Name;
use std::fmt;
use std::sync::OnceLock;

/// Up to this many names, comparing each is faster than a binary search, for which a name must be cleaned.
const FEW: usize = 4;

/// Sorted lists of the areas of a [`Setup`]. The first query creates them, so the areas must not change after that. A
/// clone begins without lists.
#[derive(Default)]
pub struct Finder(OnceLock<Lists>);

/// The areas of a setup, sorted in three ways. All names are without the bytes after their terminating zero.
struct Lists {
    /// For each area: its disk, its first byte, and the first byte after it.
    places: Vec<(DiskId, u64, u64, Area)>,
    lockspaces: Vec<(Name, LockspaceIx)>,
    /// For each resource: the name of its lockspace, and the name of the resource.
    resources: Vec<(Name, Name, ResourceIx)>,
}

/// Returns the name without the bytes after its terminating zero, which may be left from a longer name.
fn clean(name: &Name) -> Name {
    Name::new(name.text()).expect("a part of a name is no longer than the name")
}

impl Lists {
    /// Collects the places and names of all areas, and sorts them for binary search.
    fn new(setup: &Setup) -> Lists {
        let spaces = (0..).map(LockspaceIx).zip(&setup.lockspaces);
        let resources = (0..).map(ResourceIx).zip(&setup.resources);
        // A setup that has not been checked may name a lockspace that does not exist.
        let lockspace_name = |ix: LockspaceIx| {
            setup.lockspaces.get(usize::from(ix.0)).map_or(Name::EMPTY, |area_setup| clean(&area_setup.name))
        };
        let places =
            spaces.clone().map(|(ix, area_setup)| (area_setup.place, area_setup.geometry, Area::Lockspace(ix)));
        let places = places.chain(
            resources.clone().map(|(ix, area_setup)| (area_setup.place, area_setup.geometry, Area::Resource(ix))),
        );
        let places =
            places.map(|(place, geometry, area)| (place.disk, place.offset, place.offset + geometry.align(), area));
        let mut lists = Lists {
            places: places.collect(),
            lockspaces: spaces.map(|(ix, area_setup)| (clean(&area_setup.name), ix)).collect(),
            resources: resources
                .map(|(ix, area_setup)| (lockspace_name(area_setup.lockspace), clean(&area_setup.name), ix))
                .collect(),
        };
        lists.places.sort_unstable();
        lists.lockspaces.sort_unstable();
        lists.resources.sort_unstable();
        lists
    }
}

impl Setup {
    /// Returns the sorted lists. The first call creates them.
    fn lists(&self) -> &Lists {
        self.finder.0.get_or_init(|| Lists::new(self))
    }

    /// Returns the area that contains this byte of a disk.
    pub fn area_at(&self, disk: DiskId, offset: u64) -> Option<Area> {
        let places = &self.lists().places;
        // Areas do not overlap, so only the last one that begins at or before this byte can contain it.
        let behind = places.partition_point(|(other, start, ..)| (*other, *start) <= (disk, offset));
        let (other, _, end, area) = places[..behind].last()?;
        (*other == disk && offset < *end).then_some(*area)
    }

    /// Returns the areas that contain any of the `length` bytes at this place.
    pub(crate) fn areas_within(&self, Place { disk, offset }: Place, length: u64) -> impl Iterator<Item = Area> {
        let places = &self.lists().places;
        // Areas do not overlap, so their ends are sorted, too.
        let first = places.partition_point(|(other, _, end, _)| (*other, *end) <= (disk, offset));
        let within =
            places[first..].iter().take_while(move |(other, start, ..)| *other == disk && *start < offset + length);
        within.map(|(.., area)| *area)
    }

    /// Returns the lockspace with this name, if there is one.
    pub fn lockspace_named(&self, name: &Name) -> Option<LockspaceIx> {
        let (name, lockspaces) = (clean(name), &self.lists().lockspaces);
        let first = lockspaces.partition_point(|(other, _)| *other < name);
        lockspaces.get(first).filter(|(other, _)| *other == name).map(|(_, ix)| *ix)
    }

    /// Returns the resource called `name` in the lockspace called `lockspace`, if there is one.
    pub fn resource_named(&self, lockspace: &Name, name: &Name) -> Option<ResourceIx> {
        let resources = &self.lists().resources;
        if resources.len() <= FEW {
            return resources
                .iter()
                .find(|(space, other, _)| other.same(name) && space.same(lockspace))
                .map(|(.., ix)| *ix);
        }
        let names = (clean(lockspace), clean(name));
        let first = resources.partition_point(|(space, other, _)| (*space, *other) < names);
        resources.get(first).filter(|(space, other, _)| (*space, *other) == names).map(|(.., ix)| *ix)
    }
}

impl Clone for Finder {
    /// Returns an empty finder, because the areas of a cloned setup may still change.
    fn clone(&self) -> Finder {
        Finder::default()
    }
}

impl PartialEq for Finder {
    /// Returns true, because a finder is only a cache and must not make two setups differ.
    fn eq(&self, _: &Finder) -> bool {
        true
    }
}

impl Eq for Finder {}

impl fmt::Debug for Finder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Finder")
    }
}
