//! Tracks the files that a command reads, so that the command does not overwrite one of them with its output. Such
//! files are named on the command line, or were found in a folder.

use crate::misuse::Misuse;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The files that were found in folders. The command line does not contain their names.
static FOUND: Mutex<Vec<Identity>> = Mutex::new(Vec::new());

/// The device and the inode. They are the same for all names of a file, including links.
type Identity = (u64, u64);

/// Returns the identity of a regular file. `None` for a missing file, and for a device or a pipe, which several outputs
/// can share.
fn identity(path: &Path) -> Option<Identity> {
    let metadata = std::fs::metadata(path).ok().filter(std::fs::Metadata::is_file)?;
    Some((metadata.dev(), metadata.ino()))
}

/// Notes that the command reads this file, which it has found in a folder. [`may_write`] then refuses the file.
pub(crate) fn note(path: &Path) {
    if let (Some(file), Ok(mut found)) = (identity(path), FOUND.lock()) {
        found.push(file);
    }
}

/// Whether the command reads the file at `path`, which is meant for an output, or writes another output to it. `words`
/// are the paths on the command line.
fn is_in_use(path: &Path, words: impl Iterator<Item = PathBuf>) -> bool {
    let Some(file) = identity(path) else { return false };
    let named = words.filter(|word| identity(word) == Some(file)).collect::<Vec<_>>();
    // One of the words may be the name of this output itself. Any further word for the file is another use of the file.
    let own_mentions = usize::from(named.iter().any(|word| word == path));
    named.len() > own_mentions || FOUND.lock().is_ok_and(|found| found.contains(&file))
}

/// Checks a path that is meant for an output. Returns an error if the command also reads that file, or writes another
/// output to it.
pub(crate) fn may_write(path: &Path) -> Result<(), Misuse> {
    let words = std::env::args_os().skip(1).flat_map(|word| {
        // `--json=FILE` and `HOST=FILE` contain a file name, too.
        let value = word.to_str().and_then(|word| word.split_once('=')).map(|(_, value)| PathBuf::from(value));
        [Some(PathBuf::from(word)), value]
    });
    if is_in_use(path, words.flatten()) {
        Err(Misuse::new(format_args!(
            "{}: expected a file of its own to write to, found one that this command also reads or writes",
            path.display()
        )))
    } else {
        Ok(())
    }
}
