//! Tests the links and tables in the output for files with unusual names.

use crate::support::{folder, leaselab_in};
use std::path::Path;

const CALM: &str = "# Nothing happens.\n\n[cluster]\nhosts = 1\n\n[run]\nduration = \"30s\"\nheal = false\n";

fn succeeds(folder: &Path, arguments: &[&str]) {
    let output = leaselab_in(folder, arguments);
    assert_eq!(output.status.code(), Some(0), "{arguments:?}: {output:?}");
}

/// Returns the file that a browser opens for a link.
fn opened(link: &str) -> String {
    let path = link.split(['#', '?']).next().expect("a link has a path");
    let mut bytes = Vec::new();
    let mut rest = path.as_bytes();
    while let [first, more @ ..] = rest {
        let code = (*first == b'%').then(|| std::str::from_utf8(&more[..2]).expect("two digits"));
        bytes.push(code.map_or(*first, |code| u8::from_str_radix(code, 16).expect("two digits")));
        rest = if code.is_some() { &more[2..] } else { more };
    }
    String::from_utf8(bytes).expect("it is UTF-8")
}

#[test]
fn a_link_opens_its_page_whatever_the_file_is_called() {
    let folder = folder("links");
    let names = ["bug#12", "is it so?", "100%41", "a&b \"c\"", "Büro <1>"];
    for name in names {
        std::fs::write(folder.join(format!("{name}.toml")), CALM).expect("it can be written");
        succeeds(&folder, &["simulate", &format!("./{name}.toml"), "--seed", "1", "--report", "."]);
        let index = std::fs::read_to_string(folder.join("index.html")).expect("it was written");
        let link = index.split_once("<a href=\"").and_then(|(_, rest)| rest.split_once('"')).expect("it has a link").0;
        assert_eq!(opened(link), format!("{name}-1.html"));
        assert!(folder.join(opened(link)).is_file(), "{link}");
    }
}

#[test]
fn a_name_is_one_cell_of_a_table() {
    let folder = folder("cells");
    std::fs::write(folder.join("a|b.toml"), CALM).expect("it can be written");
    let profile = ["--profile", "sanlock_3_8_5", "--seeds", "0..2", "--root-causes", "-o", "report.md"];
    succeeds(&folder, &[&["simulate", "a|b.toml"], &profile[..]].concat());
    let report = std::fs::read_to_string(folder.join("report.md")).expect("it was written");
    assert!(report.contains("\n| a\\|b | none | | | |\n"), "{report}");
}
