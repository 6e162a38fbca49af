//! Finds the areas of a setup by their places and by their names. A binary search in cached lists keeps this fast even
//! if there are many areas.

use super::{Area, LockspaceIx, ResourceIx, Setup};
use lease_core::api::{DiskId, Place};
use lease_core::format::Name;
use std::fmt;
use std::sync::OnceLock;

/// Up to this many names, comparing each is faster than a binary search, for which a name must be cleaned.
const FEW: usize = 4;

/// Finds the areas of a [`Setup`].
#[derive(Default)]
pub struct Finder {
    /// The first query creates these, so the areas must not change after that. A clone begins without them.
    lists: OnceLock<Lists>,
    /// The names that resources get by a rename. A lease is its place on the disk, so all its names stand for it.
    new_names: Vec<(ResourceIx, Name)>,
}

impl Finder {
    /// Returns a finder that also knows resources by the names that they get during a run. No name may stand for two
    /// resources of one lockspace.
    #[doc(hidden)]
    pub fn with_new_names(new_names: Vec<(ResourceIx, Name)>) -> Finder {
        Finder { lists: OnceLock::new(), new_names }
    }
}

/// The areas of a setup, sorted in three ways. All names are without the bytes after their terminating zero.
struct Lists {
    /// For each area: its disk, its first byte, and the first byte after it.
    places: Vec<(DiskId, u64, u64, Area)>,
    lockspaces: Vec<(Name, LockspaceIx)>,
    /// For each name of a resource: the name of its lockspace, and that name.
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
                .flat_map(|(ix, area_setup)| {
                    let space = lockspace_name(area_setup.lockspace);
                    setup.all_names(ix).map(move |name| (space, clean(name), ix))
                })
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
        self.finder.lists.get_or_init(|| Lists::new(self))
    }

    /// Returns the first name of a resource, and those that it may get by a rename.
    pub(crate) fn all_names(&self, resource: ResourceIx) -> impl Iterator<Item = &Name> {
        let new_names = self.finder.new_names.iter().filter(move |(renamed, _)| *renamed == resource);
        std::iter::once(&self.resource(resource).name).chain(new_names.map(|(_, name)| name))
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

    /// Returns the resource in the lockspace called `lockspace` that is called `name`, at first or after a rename.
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
    /// Returns a finder without lists, because the areas of a cloned setup may still change.
    fn clone(&self) -> Finder {
        Finder::with_new_names(self.new_names.clone())
    }
}

impl PartialEq for Finder {
    /// Ignores the lists, which are only a cache.
    fn eq(&self, other: &Finder) -> bool {
        self.new_names == other.new_names
    }
}

impl Eq for Finder {}

impl fmt::Debug for Finder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Finder")
    }
}
