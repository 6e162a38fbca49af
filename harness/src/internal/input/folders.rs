//! Names what a command leaves out of the folders that it is given, so that no user takes that for tested.

use crate::internal::input::selection::{files_in, is_scenario_file};
use crate::internal::input::traces::has_name_of_trace;
use lease_core::printable::shown;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// How many files a warning names.
const NAMED_MAX: usize = 5;
/// How many levels of subfolders are listed. A deeper one is named in the place of its files.
const LEVELS: u32 = 3;

/// Returns the files below those `paths` that are folders, apart from the `used` ones. Scenarios and traces come first.
pub(crate) fn unused(paths: impl Iterator<Item = PathBuf>, used: &[PathBuf]) -> Vec<PathBuf> {
    let mut found = BTreeSet::new();
    for folder in paths.filter(|path| path.is_dir()) {
        add_files(&folder, LEVELS, &mut found);
    }
    let used = used.iter().filter_map(|file| file.canonicalize().ok()).collect::<BTreeSet<_>>();
    let is_unused = |file: &PathBuf| !file.canonicalize().is_ok_and(|file| used.contains(&file));
    let mut files = found.into_iter().filter(is_unused).collect::<Vec<_>>();
    files.sort_by_key(|file| !is_scenario_file(file) && !has_name_of_trace(file));
    files
}

fn add_files(folder: &Path, levels: u32, found: &mut BTreeSet<PathBuf>) {
    let Ok(entries) = files_in(folder, |_| true) else {
        found.insert(folder.to_owned());
        return;
    };
    for entry in entries {
        // Git and Cargo keep thousands of files in such folders.
        let is_hidden = entry.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        if entry.is_dir() && levels > 0 && !is_hidden && !entry.join("CACHEDIR.TAG").exists() {
            add_files(&entry, levels - 1, found);
        } else {
            found.insert(entry);
        }
    }
}

/// Returns the warning about [`unused`] files, without a full stop. `None`: there are none.
pub(crate) fn warning(files: &[PathBuf]) -> Option<String> {
    let mut names =
        files.iter().take(NAMED_MAX).map(|file| shown(&*file.to_string_lossy()).to_string()).collect::<Vec<_>>();
    if files.len() > NAMED_MAX {
        names.push(format!("and {} more", files.len() - NAMED_MAX));
    }
    let rule = "Only suitable files directly inside a directory are used";
    (!files.is_empty()).then(|| format!("not used: {}. {rule}", names.join(", ")))
}
