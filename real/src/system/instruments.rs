//! Finds out what the compiler has added to a build of sanlock and wdmd, and gives that code what the sandbox lacks.
//!
//! A build with `--coverage` adds its *counters* to `.gcda` files when it exits. The sandbox is read-only, so the
//! simulator opens these files for it. A build with `-fsanitize` has a runtime that needs options, and `/proc`.

use super::programs::{Build, SYSTEM};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

/// The options of sanitizers: the first report ends the process. The preloaded library comes before their runtime. Their
/// search for leaks would have to trace the process, and their separate stacks and fast unwinding know no coroutines.
/// sanlock's Makefile compiles some files into both the daemon and its library, so both define their globals.
const SANITIZER_OPTIONS: [(&str, &str); 2] = [
    (
        "ASAN_OPTIONS",
        "halt_on_error=1:verify_asan_link_order=0:detect_leaks=0:detect_stack_use_after_return=0:fast_unwind_on_malloc=0:\
         detect_odr_violation=0",
    ),
    ("UBSAN_OPTIONS", "halt_on_error=1:print_stacktrace=1"),
];

/// The instrumentation of a build.
#[derive(Default, Debug)]
pub(crate) struct Instruments {
    /// The paths of the files of counters that the build names.
    counters: BTreeSet<Vec<u8>>,
    /// Whether a file of the build calls AddressSanitizer or UndefinedBehaviorSanitizer.
    pub(super) has_sanitizer: bool,
    build: Build,
}

impl Instruments {
    /// Searches the C strings in the files of a build.
    pub(super) fn of(build: &Build) -> Instruments {
        let mut found = Instruments { build: build.clone(), ..Instruments::default() };
        for bytes in build.values().flat_map(std::fs::read) {
            for text in bytes.split(|byte| *byte == 0) {
                found.counters.extend(text.ends_with(b".gcda").then(|| text.to_vec()));
                found.has_sanitizer |= text == b"__asan_init" || text.starts_with(b"__ubsan_handle_");
            }
        }
        found
    }

    pub(super) fn environment(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        SANITIZER_OPTIONS.into_iter().filter(|_| self.has_sanitizer)
    }

    /// Returns where a program or library of the sandbox is outside, with its debug information. `None`: nowhere.
    pub(super) fn file_outside(&self, path: &str) -> Option<PathBuf> {
        match path.strip_prefix("/build/") {
            Some(name) => self.build.get(name).cloned(),
            None => Path::new(path).canonicalize().ok().filter(|file| SYSTEM.iter().any(|it| file.starts_with(it))),
        }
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
        let path = Path::new(OsStr::from_bytes(is_named.then_some(path)?));
        let open = || File::options().read(true).write(true).create(true).truncate(false).open(path).ok();
        (path.with_extension("gcno").is_file() && !path.is_symlink()).then(open)?
    }
}
