//! Finds out what the compiler has added to a build of sanlock and wdmd, and gives that code what the sandbox lacks.
//!
//! A build with `--coverage` adds its *counters* to `.gcda` files when it exits. The sandbox is read-only, so the
//! simulator opens these files for it.

use super::programs::Build;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

/// The instrumentation of a build.
#[derive(Default, Debug)]
pub(crate) struct Instruments {
    /// The paths of the files of counters that the build names.
    counters: BTreeSet<Vec<u8>>,
}

impl Instruments {
    /// Searches the C strings in the files of a build.
    pub(super) fn of(build: &Build) -> Instruments {
        let mut found = Instruments::default();
        for bytes in build.values().flat_map(std::fs::read) {
            let texts = bytes.split(|byte| *byte == 0);
            found.counters.extend(texts.filter(|text| text.ends_with(b".gcda")).map(<[u8]>::to_vec));
        }
        found
    }

    /// Whether the programs count which of their lines run.
    pub(super) fn has_counters(&self) -> bool {
        !self.counters.is_empty()
    }

    /// Opens or creates a file of counters for a program. `None`: the build does not name this file, the compiler's
    /// `.gcno` file does not lie beside it, or it cannot be opened.
    pub(super) fn open_counters(&self, path: &[u8]) -> Option<File> {
        // Other constants may precede a path in the build, without a zero between them.
        let is_named = path.starts_with(b"/") && self.counters.iter().any(|text| text.ends_with(path));
        let path = Path::new(OsStr::from_bytes(Some(path).filter(|_| is_named)?));
        let open = || File::options().read(true).write(true).create(true).truncate(false).open(path).ok();
        (path.with_extension("gcno").is_file() && !path.is_symlink()).then(open)?
    }
}
