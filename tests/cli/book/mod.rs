//! Tests the manual: its commands, figures, links and words.

mod commands;
mod documents;
mod figures;
mod links;
mod readme;
mod renewal;
mod repeats;
mod tables;

pub(crate) use commands::desk;

use crate::support::{LEASELAB, folder, output, root};
use std::path::{Path, PathBuf};

const RENEW: &str = "If the change is intended, run .ci/renew";

/// All files below a folder whose names end like this, except what is built there.
pub(crate) fn files(folder: &Path, extension: &str, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).expect("it is there") {
        let path = entry.expect("it can be listed").path();
        if path.is_dir() && !path.ends_with("target") && !path.ends_with(".git") {
            files(&path, extension, found);
        } else if path.extension().is_some_and(|other| other == extension) {
            found.push(path);
        }
    }
}

/// A document of the manual.
struct Page {
    /// The path from the root of the repository.
    name: String,
    text: String,
}

impl Page {
    fn read(name: &str) -> Page {
        Page { name: name.to_owned(), text: std::fs::read_to_string(root().join(name)).expect(name) }
    }

    fn made_up(text: &str) -> Page {
        Page { name: "made-up".to_owned(), text: text.to_owned() }
    }

    fn all() -> Vec<Page> {
        let mut paths =
            ["README.md", "CONTRIBUTING.md", "ARCHITECTURE.md", "CHANGELOG.md"].map(|name| root().join(name)).to_vec();
        for folder in ["docs", "real/cluster", "scenarios/catalog", "tests/traces"] {
            files(&root().join(folder), "md", &mut paths);
        }
        paths.push(root().join("tests/data/README.md"));
        paths.sort();
        let names = paths.iter().map(|path| path.strip_prefix(root()).expect("it is below the root"));
        names.map(|name| Page::read(&name.to_string_lossy())).collect()
    }

    /// Returns the cells of the first table below a heading, without the table's head and without backticks.
    fn table(&self, heading: &str) -> Vec<Vec<&str>> {
        let (_, section) = self.text.split_once(&format!("# {heading}")).expect(heading);
        let lines = section.lines().skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|'));
        let rows = lines
            .skip(2)
            .map(|line| line[1..].split_terminator('|').map(|cell| cell.trim_matches([' ', '`'])).collect());
        let rows = rows.collect::<Vec<_>>();
        assert!(!rows.is_empty(), "{}: no table below {heading}", self.name);
        rows
    }
}

/// Creates an empty folder.
fn scratch(name: &str) -> PathBuf {
    folder(&format!("book/{name}"))
}

/// Runs the program in a shell, and returns its output. Panics on misuse: only 0, 1 and 3 are verdicts.
fn leaselab(folder: &Path, arguments: &str) -> String {
    let output = output("sh", folder, &["-c", &format!("\"$0\" {arguments}"), LEASELAB]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(matches!(output.status.code(), Some(0 | 1 | 3)), "leaselab {arguments} failed: {error}");
    String::from_utf8(output.stdout).expect("it writes UTF-8")
}

mod on_request {
    use super::*;

    /// Runs what takes minutes in a debug build.
    #[test]
    #[ignore = "cargo test --release --test cli -- --ignored tutorial"]
    fn the_tutorial_works() {
        tables::check_fault_model();
        tables::check_weak_points();
        tables::check_machines();
    }
}
