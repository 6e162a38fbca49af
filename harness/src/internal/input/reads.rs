//! Tracks the files that were found in folders, so that no output overwrites one of them.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::Mutex;

/// The files that were found in folders. The command line does not contain their names.
static FOUND: Mutex<Vec<Identity>> = Mutex::new(Vec::new());

/// The device and the inode. They are the same for all names of a file, including links.
pub type Identity = (u64, u64);

/// Returns the identity of a regular file. `None` for a missing file, and for a device or a pipe, which several outputs
/// can share.
pub fn identity(path: &Path) -> Option<Identity> {
    let metadata = std::fs::metadata(path).ok().filter(std::fs::Metadata::is_file)?;
    Some((metadata.dev(), metadata.ino()))
}

/// Notes that the command reads this file, which it has found in a folder.
pub fn note(path: &Path) {
    if let (Some(file), Ok(mut found)) = (identity(path), FOUND.lock()) {
        found.push(file);
    }
}

pub fn was_found(file: Identity) -> bool {
    FOUND.lock().is_ok_and(|found| found.contains(&file))
}
