//! `--keep-image`: writes the lease areas of the simulated disk, as they are at the end of a run, to a file.

use crate::files::destination::Destination;
use crate::terminal::interrupt;
use harness::internal::misuse::Misuse;
use lease_core::api::DiskId;
use scenarios::{Claim, Line, Rerun, Run as _, Scenario};
use std::io::{Seek as _, SeekFrom, Write as _};

/// Checks for `--keep-image` that the areas follow each other without gaps from the start of the disk. A reader of the
/// image then needs no list of their places.
pub(super) fn check_layout(scenario: &Scenario) -> Result<(), Misuse> {
    let lockspaces = scenario.lockspaces.iter().map(|area| (&area.name, area.offset, area.geometry));
    let areas = lockspaces.chain(scenario.resources.iter().map(|area| (&area.name, area.offset, area.geometry)));
    // The offset at which the next area must begin.
    let mut next = 0;
    for (name, offset, geometry) in areas {
        if offset != next {
            return Err(Misuse::new(format_args!(
                "{}: expected areas without gaps for an image, lockspaces first: {name} at byte {next}, found it at \
                 {offset}",
                scenario.file
            )));
        }
        next += geometry.align();
    }
    for index in &scenario.indices {
        if index.offset != next {
            return Err(Misuse::new(format_args!(
                "{}: expected areas without gaps for an image: an index at byte {next}, found it at {}",
                scenario.file, index.offset
            )));
        }
        // An index takes one area for its entries, one for the lease that guards it, and one for each resource.
        next += (2 + u64::from(index.max_resources)) * scenario.geometry.align();
    }
    Ok(())
}

/// Repeats a run, and writes the areas of disk 0 at its end to a sparse file.
pub(super) fn write(run: &Rerun, image: &Destination) -> Result<(), Misuse> {
    if run.head().verdict == Claim::Asserted {
        return Err(Misuse::new("--keep-image: expected a run that comes to an end, found an assertion"));
    }
    let case = run.head().case();
    let mut world = case.world();
    let replayed = run.lines(&mut |line| {
        if let Line::Choice { at, action } = line {
            world.step(*at, action, &mut ()).expect("the same world, asked for the same");
        }
        !interrupt::must_end()
    });
    replayed.map_err(Misuse::new)?;
    if interrupt::must_end() {
        return Err(Misuse::new(format_args!("cannot write {}: interrupted", image.path().display())));
    }
    let platter = world.disk(DiskId(0)).platter();
    // The sectors of guests follow the areas. No real volume of leases has them.
    let size = world.setup().vms.first().map_or(platter.size(), |vm| vm.place.offset);
    image.write(|file| {
        file.set_len(size)?;
        for (offset, bytes) in platter.pieces().filter(|(offset, _)| *offset < size) {
            file.seek(SeekFrom::Start(offset))?;
            file.write_all(&bytes)?;
        }
        Ok(())
    })
}
