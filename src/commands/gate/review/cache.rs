//! Remembers what the baseline did in each run, as one line of a file. A line that is missing, damaged or cannot be
//! written only costs the time to make that run again.

use super::finding::fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// What the gate needs to know of a run of the baseline, unless it differs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(in crate::commands::gate) struct Remembered {
    /// A hash of what it did.
    pub(in crate::commands::gate) conduct: u64,
    /// The signatures of its violations, and of its crash.
    pub(in crate::commands::gate) failures: Vec<String>,
}

/// The results of one baseline. The default remembers nothing.
#[derive(Default)]
pub(in crate::commands::gate) struct Cache {
    /// By the fingerprint of the subject, and the seed.
    stored: BTreeMap<(u64, u64), Remembered>,
    file: Option<File>,
}

pub(in crate::commands::gate) fn checksum_of_file(path: &Path) -> Option<String> {
    let bytes = std::fs::read(Some(path).filter(|path| path.is_file())?).ok()?;
    Some(format!("{:08x}-{}", crc32c::crc32c(&bytes), bytes.len()))
}

pub(in crate::commands::gate) fn own_checksum() -> Option<String> {
    checksum_of_file(&std::env::current_exe().ok()?)
}

impl Cache {
    /// Opens the results in the `given` folder, or else in the user's cache. `programs` has the checksums of all
    /// programs that make the runs.
    pub(in crate::commands::gate) fn open(given: Option<&Path>, programs: &str) -> Cache {
        let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        let usual =
            || Some(variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")))?.join("leaselab"));
        let Some(root) = given.map(Path::to_owned).or_else(usual) else { return Cache::default() };
        let folder = root.join(format!("{:016x}", fingerprint([programs])));
        let path = folder.join("runs");
        if std::fs::create_dir_all(&folder).is_err()
            || path.symlink_metadata().is_ok_and(|metadata| !metadata.is_file())
        {
            return Cache::default();
        }
        let entry = |line: &str| {
            let (_, body) = line.split_once(' ').filter(|(checksum, body)| *checksum == checksum_of_line(body))?;
            serde_json::from_str(body).ok()
        };
        let bytes = std::fs::read(&path).unwrap_or_default();
        let stored = String::from_utf8_lossy(&bytes).lines().filter_map(entry).collect();
        Cache { stored, file: File::options().append(true).create(true).open(path).ok() }
    }

    /// Returns what an earlier gate has stored for a run. `subject` has all else that decides the run.
    pub(in crate::commands::gate) fn get(&self, subject: &str, seed: u64) -> Option<Remembered> {
        self.stored.get(&(fingerprint([subject]), seed)).cloned()
    }

    pub(in crate::commands::gate) fn put(&self, subject: &str, seed: u64, run: &Remembered) {
        let key = (fingerprint([subject]), seed);
        let Some(mut file) = self.file.as_ref().filter(|_| self.stored.get(&key) != Some(run)) else { return };
        let body = serde_json::to_string(&(key, run)).expect("it has no maps");
        // One write for the whole line, because other threads and gates append, too.
        let _ = file.write_all(format!("{} {body}\n", checksum_of_line(&body)).as_bytes());
    }
}

fn checksum_of_line(body: &str) -> String {
    format!("{:08x}", crc32c::crc32c(body.as_bytes()))
}
