//! Lists the leases of a storage domain.
//!
//! The special volume `leases` has the lease of the pool manager and, in a block domain, those of disks. `xleases` has
//! those of machines and jobs.

use crate::file::{FileVolume, file_error};
use images::ImageError;
use images::format::{self, Unknown};
use lease_core::format::{Leader, magic};
use model::xleases::volume::Volume as _;
use std::path::{Path, PathBuf};

/// A lease of a domain.
#[derive(Clone, Debug)]
pub struct Lease {
    /// What it is for, in words.
    pub role: &'static str,
    /// The volume that contains it.
    pub path: PathBuf,
    /// Where it begins in the volume, in bytes.
    pub offset: u64,
    /// The record that names its owner, as it is on disk, unchecked.
    pub leader: Leader,
    /// What is unknown about the format of that record.
    pub unknown: Option<Unknown>,
}

/// Returns all leases in the folder of a file domain, or in a folder with the devices of a block domain.
///
/// # Errors
///
/// If it is no domain, or a volume cannot be read.
pub fn leases(folder: &Path) -> Result<Vec<Lease>, ImageError> {
    // A file domain has its special volumes in `dom_md`, and a block domain in the folder itself.
    let special = [folder.join("dom_md"), folder.to_owned()].into_iter().find(|folder| folder.join("leases").exists());
    let special =
        special.ok_or_else(|| file_error(folder, "a disk image or a storage domain", "a directory without leases"))?;
    let mut paths = vec![special.join("leases"), special.join("xleases")];
    // A file domain also has a `.lease` file beside each volume of a disk.
    for image in sorted_entries(&folder.join("images"))? {
        paths.extend(
            sorted_entries(&image)?
                .into_iter()
                .filter(|path| path.extension().is_some_and(|extension| extension == "lease")),
        );
    }
    // All volumes have the geometry of `leases`. The others may have no lease that states it.
    let (geometry, mut all) = (FileVolume::open(&paths[0], None)?.shape().geometry, Vec::new());
    for path in paths.iter().filter(|path| path.exists()) {
        let volume = FileVolume::open(path, Some(geometry))?;
        for offset in (0..volume.shape().size).step_by(geometry.align() as usize) {
            let sectors =
                volume.read(offset..offset + 512).map_err(|error| file_error(path, "a readable volume", error))?;
            let Some((magic::LEADER, leader)) = sectors.get(&offset).map(|sector| Leader::peek(sector)) else {
                continue;
            };
            let role = match leader.resource_name.text() {
                // vdsm removes a lease by formatting it without a name.
                b"" => continue,
                // Scripts read these words, so they stay as released.
                _ if path.ends_with("xleases") => "machine or job",
                b"SDM" => "pool manager",
                _ => "volume",
            };
            all.push(Lease { role, path: path.clone(), offset, leader, unknown: format::unknown(&sectors[&offset]) });
        }
    }
    Ok(all)
}

/// Returns the paths in a folder, sorted by name. The list is empty if `folder` is no folder.
fn sorted_entries(folder: &Path) -> Result<Vec<PathBuf>, ImageError> {
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let paths = folder.read_dir().and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<_> = paths.map_err(|error| file_error(folder, "a readable directory", error))?;
    paths.sort();
    Ok(paths)
}
