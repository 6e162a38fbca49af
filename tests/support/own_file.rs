//! A scenario `my.toml` in a directory of its own.

use super::{folder, read, run};
use std::path::{Path, PathBuf};

/// Returns a new directory with this text as `my.toml`.
pub(crate) fn with_file(test: &str, text: &str) -> PathBuf {
    let folder = folder(&format!("file-{test}"));
    std::fs::write(folder.join("my.toml"), text).unwrap();
    folder
}

#[track_caller]
pub(crate) fn edit(folder: &Path, change: impl Fn(&str) -> String) {
    let (file, old) = (folder.join("my.toml"), read(&folder.join("my.toml")));
    assert_ne!(change(&old), old);
    std::fs::write(file, change(&old)).unwrap();
}

/// Runs the command that a red gate prints, which must fail, too. Returns its headline.
#[track_caller]
pub(crate) fn again(folder: &Path, output: &str) -> String {
    let command = output.lines().find_map(|line| line.strip_prefix("Again: leaselab ")).expect(output);
    run(folder, &format!("{command} -q"), 1)
}
