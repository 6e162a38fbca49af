//! Keeps a command from overwriting a file that it reads, whether that is named on the command line or was found in a
//! folder.

use harness::internal::input::reads::{identity, was_found};
use harness::internal::misuse::Misuse;
use std::path::{Path, PathBuf};

/// Whether the command reads the file at `path`, which is meant for an output, or writes another output to it. `words`
/// are the paths on the command line.
fn is_in_use(path: &Path, words: impl Iterator<Item = PathBuf>) -> bool {
    let Some(file) = identity(path) else { return false };
    let named = words.filter(|word| identity(word) == Some(file)).collect::<Vec<_>>();
    // One of the words may be the name of this output itself. Any further word for the file is another use of the file.
    let own_mentions = usize::from(named.iter().any(|word| word == path));
    named.len() > own_mentions || was_found(file)
}

/// Checks a path that is meant for an output. Returns an error if the command also reads that file, or writes another
/// output to it.
pub(crate) fn may_write(path: &Path) -> Result<(), Misuse> {
    let words = std::env::args_os().skip(1).flat_map(|word| {
        // `--json=FILE` and `HOST=FILE` contain a file name, too.
        let value = word.to_str().and_then(|word| word.split_once('=')).map(|(_, value)| PathBuf::from(value));
        [Some(PathBuf::from(word)), value]
    });
    if is_in_use(path, words.flatten()) { Err(refusal(path)) } else { Ok(()) }
}

/// Whether the command has found this file in a folder, or through another file.
pub(super) fn was_read(path: &Path) -> bool {
    identity(path).is_some_and(was_found)
}

pub(super) fn refusal(path: &Path) -> Misuse {
    Misuse::new(format_args!(
        "{}: expected a file of its own to write to, found one that this command also reads or writes",
        path.display()
    ))
}
