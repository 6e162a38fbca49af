//! Remembers what the baseline did in each run, in one small file for each. A file that is missing, damaged or cannot
//! be written only costs the time to make that run again.

use super::finding::fingerprint;
use crate::destination::Destination;
use std::path::{Path, PathBuf};

/// What the gate needs to know of a run of the baseline, unless it differs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Remembered {
    /// The fingerprint of its conduct.
    pub(super) conduct: u64,
    /// The signatures of its violations, and of its crash.
    pub(super) failures: Vec<String>,
}

/// The results of one baseline with one build of leaselab.
pub(super) struct Cache {
    /// `None`: nothing is remembered.
    folder: Option<PathBuf>,
}

impl Cache {
    /// Opens the results of the `baseline` with this name, in the `given` folder or else in the user's cache.
    pub(super) fn open(given: Option<&Path>, baseline: &str) -> Cache {
        let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        let usual =
            || Some(variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")))?.join("leaselab"));
        let folder = given.map(Path::to_owned).or_else(usual).and_then(|root| {
            // Another build of leaselab may make another run of the same seed.
            let own = std::fs::read(std::env::current_exe().ok()?).ok()?;
            let folder = root.join(format!("{:08x}-{:016x}", crc32c::crc32c(&own), fingerprint([baseline])));
            std::fs::create_dir_all(&folder).ok().map(|()| folder)
        });
        Cache { folder }
    }

    /// Returns the file of a run, and the key that is its name. `subject` is the text of its scenario, or the name of
    /// a drill.
    fn file(&self, subject: &str, seed: u64) -> Option<(PathBuf, String)> {
        let key = format!("{:016x}-{seed}", fingerprint([subject]));
        Some((self.folder.as_ref()?.join(&key), key))
    }

    /// Returns what was stored for a run. `None`: nothing, or the file is damaged.
    pub(super) fn get(&self, subject: &str, seed: u64) -> Option<Remembered> {
        let (file, key) = self.file(subject, seed).filter(|(file, _)| file.is_file())?;
        let text = std::fs::read_to_string(file).ok()?;
        let (checksum, body) = text.split_once('\n')?;
        let mut lines = body.lines();
        let conduct = lines.next()?.parse().ok().filter(|_| checksum == fingerprint([&key, body]).to_string())?;
        Some(Remembered { conduct, failures: lines.map(str::to_owned).collect() })
    }

    /// Stores the result of a run, if that is possible.
    pub(super) fn put(&self, subject: &str, seed: u64, run: &Remembered) {
        let Some((file, key)) = self.file(subject, seed) else { return };
        let body = run.failures.iter().fold(format!("{}\n", run.conduct), |body, failure| body + failure + "\n");
        let text = format!("{}\n{body}", fingerprint([&key, &body]));
        let _ = Destination::replacing(&file).and_then(|file| file.write_text(&text));
    }
}
