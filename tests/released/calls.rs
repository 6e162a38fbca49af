//! Runs the program in separate folders, with copies of the stored files that a call names.

use crate::support::{folder, leaselab_in, root, unwrapped};
use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex, OnceLock};

/// The result of a call.
pub(crate) struct Done {
    pub(crate) status: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Done {
    /// Returns the last line of the output.
    pub(crate) fn last_word(&self) -> String {
        let said = if self.err.trim().is_empty() { &self.out } else { &self.err };
        said.trim().lines().last().unwrap_or("it says nothing").chars().take(300).collect()
    }
}

/// Runs `leaselab` with these words.
pub(crate) fn call(words: &str, folder: &Path) -> Done {
    let output = leaselab_in(folder, words);
    Done {
        status: output.status.code().unwrap_or(-1),
        out: String::from_utf8_lossy(&output.stdout).into_owned(),
        err: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

/// Makes a call once for all tests, beside the stored files that it names. Returns its result and its folder.
pub(crate) fn shared_call(words: &str) -> &'static (Done, PathBuf) {
    type Slot = &'static OnceLock<(Done, PathBuf)>;
    static CALLS: Mutex<BTreeMap<String, (usize, Slot)>> = Mutex::new(BTreeMap::new());
    let (index, slot) = {
        let mut calls = CALLS.lock().expect("no holder panics");
        let next = calls.len();
        *calls.entry(unwrapped(words)).or_insert_with(|| (next, Box::leak(Box::default())))
    };
    slot.get_or_init(|| {
        let own = folder(&format!("released-shared/{index}"));
        STORED.give(words, &own);
        (call(words, &own), own)
    })
}

/// Returns the folder with everything that is stored from earlier versions.
pub(crate) fn kept() -> PathBuf {
    root().join("tests/released")
}

/// Reads a table with columns that are separated by tabs. Omits the heading.
pub(crate) fn table(name: &str) -> Vec<Vec<String>> {
    let text = std::fs::read_to_string(kept().join(name)).expect("it is there");
    text.lines().skip(1).map(|line| line.split('\t').map(str::to_owned).collect()).collect()
}

/// Whether a call needs the real sanlock. Only tests whose names end in `_with_sanlock` make such calls.
pub(crate) fn needs_sanlock(words: &str) -> bool {
    words.starts_with("confirm") || words.starts_with("compare") || words.split(' ').any(|word| word == "--sanlock")
}

/// The files that users stored with earlier releases. A file of a stored folder has its path as its name, and a packed
/// one lacks the `.gz`.
pub(crate) static STORED: LazyLock<Stored> = LazyLock::new(|| {
    let mut stored = Stored(BTreeMap::new());
    for kind in std::fs::read_dir(kept().join("stored")).expect("it is there") {
        stored.add(&kind.expect("it can be listed").path(), "");
    }
    stored
});

/// The path of each file, and its content once a test has needed it.
pub(crate) struct Stored(BTreeMap<String, (PathBuf, OnceLock<Vec<u8>>)>);

impl Stored {
    fn add(&mut self, folder: &Path, prefix: &str) {
        for entry in std::fs::read_dir(folder).expect("it is there") {
            let path = entry.expect("it can be listed").path();
            let name = format!("{prefix}{}", path.file_name().expect("it has a name").display());
            if path.is_dir() {
                self.add(&path, &format!("{name}/"));
            } else {
                let other = self.0.insert(name.trim_end_matches(".gz").to_owned(), (path, OnceLock::new()));
                assert!(other.is_none(), "two stored files have the name {name}");
            }
        }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns the content of a file, unpacked.
    pub(crate) fn bytes(&self, name: &str) -> &[u8] {
        let (path, content) = &self.0[name];
        content.get_or_init(|| {
            let mut bytes = std::fs::read(path).expect("it can be read");
            if path.extension().is_some_and(|it| it == "gz") {
                let packed = std::mem::take(&mut bytes);
                flate2::read::GzDecoder::new(&packed[..]).read_to_end(&mut bytes).expect("it is packed");
            }
            bytes
        })
    }

    /// Copies the files and folders that a call names into a folder, which need not exist.
    pub(crate) fn give(&self, words: &str, folder: &Path) {
        std::fs::create_dir_all(folder).expect("it can be made");
        let named = words.split([' ', '=', ':']).filter(|word| !word.is_empty()).collect::<Vec<_>>();
        // Most names fail the first test, which is much quicker.
        let is_named = |name: &&str| named.iter().any(|it| name.starts_with(it) && Path::new(name).starts_with(it));
        for name in self.names().filter(is_named) {
            let path = folder.join(name);
            std::fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
            std::fs::write(path, self.bytes(name)).expect("it can be written");
        }
    }
}

/// Calls `each` for all items on two threads. Returns all failures, in the order of the items.
pub(crate) fn breaks<T: Sync>(items: &[T], each: impl Fn(usize, &T) -> Vec<String> + Sync) -> Vec<String> {
    let half = |first: usize| {
        let own = items.iter().enumerate().skip(first).step_by(2);
        own.map(|(index, item)| (index, each(index, item))).collect::<Vec<_>>()
    };
    let mut found = std::thread::scope(|scope| {
        let other = scope.spawn(|| half(1));
        let mut found = half(0);
        found.extend(other.join().expect("it does not panic"));
        found
    });
    found.sort_by_key(|(index, _)| *index);
    found.into_iter().flat_map(|(_, broken)| broken).collect()
}
