//! Tests that the catalogues and traces of all earlier releases can still be opened, and have the results that they
//! state.

use super::calls::{breaks, call, kept, table};
use crate::support::folder;
use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// The commits that count as releases.
const VERSIONS: [&str; 4] = ["e72b336", "bed21dc", "58a7f08", "4e482ce"];

/// Unpacks an archive as `git archive` writes it. It consists of blocks of 512 bytes: for each file a header, then the
/// content.
fn unpack(version: &str, into: &Path) -> Vec<PathBuf> {
    let packed = std::fs::read(kept().join(format!("{version}.tar.xz"))).expect("it is there");
    let mut archive = Vec::new();
    lzma_rust2::XzReader::new(&packed[..], true).read_to_end(&mut archive).expect("it is packed");
    let (mut at, mut files) = (0, Vec::new());
    while archive.get(at).is_some_and(|first| *first != 0) {
        let field = |from: usize, most: usize| {
            let bytes = &archive[at + from..at + from + most];
            String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).trim().to_owned()
        };
        let (name, kind) = (field(0, 100), archive[at + 156]);
        let size = usize::from_str_radix(&field(124, 12), 8).expect("its size is octal");
        let bytes = &archive[at + 512..at + 512 + size];
        at += 512 + size.div_ceil(512) * 512;
        if kind == b'0' {
            let path = into.join(&name);
            std::fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
            std::fs::write(&path, bytes).expect("it can be written");
            files.push(path);
        }
    }
    assert!(files.len() > 200, "{version}: {}", files.len());
    files
}

/// Traces of mutants from the first release that do not come to the verdict that they state. The engine around these
/// deliberate bugs has changed, and the second release has other traces of them.
const OUTDATED: [&str; 3] = ["B26g", "B29a", "B69a"];

fn of_kind(files: &[PathBuf], extension: &str) -> Vec<PathBuf> {
    files.iter().filter(|file| file.extension().is_some_and(|own| own == extension)).cloned().collect()
}

#[test]
fn every_scenario_opens() {
    for version in VERSIONS {
        let files = of_kind(&unpack(version, &folder(&format!("scenarios-{version}"))), "toml");
        let open = |file: &PathBuf| {
            let text = std::fs::read_to_string(file).expect("it is UTF-8");
            scenarios::Scenario::parse("released", &file.display().to_string(), &text).err()
        };
        let broken = files.iter().filter_map(open).collect::<Vec<_>>();
        let told = broken.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
        assert!(broken.is_empty(), "{version}: {} of {} do not open:\n{told}", broken.len(), files.len());
    }
}

#[test]
fn every_trace_comes_to_its_verdict() {
    for version in VERSIONS {
        let all = folder(&format!("traces-{version}"));
        let files = of_kind(&unpack(version, &all), "trace");
        let broken = breaks(&files, |_, file| {
            let text = std::fs::read_to_string(file).expect("it is UTF-8");
            // The trace of an engine with a deliberate bug needs a program that was built with mutants.
            if !cfg!(feature = "mutants") && text.lines().any(|line| line.starts_with("mutant ")) {
                return Vec::new();
            }
            let done = call(&format!("replay {}", file.display()), &all);
            let is_outdated = OUTDATED.iter().any(|name| file.file_stem().is_some_and(|stem| stem == *name));
            // `mended` has violations of an engine that was corrected since.
            let is_mended = file.parent().is_some_and(|folder| folder.ends_with("mended"));
            let expected = i32::from(is_mended || version == VERSIONS[0] && is_outdated);
            if done.status == expected { Vec::new() } else { vec![format!("{}: {}", file.display(), done.last_word())] }
        });
        assert!(broken.is_empty(), "{version}: {} of {} traces:\n{}", broken.len(), files.len(), broken.join("\n"));
    }
}

/// `corrected.tsv` lists the exceptions: a property that has become stricter, a world whose states have changed with
/// the engine, or a run that has changed with the manager. The long searches are left out.
#[test]
#[ignore = "a gate for each release: cargo test --release --test released -- --ignored"]
fn every_scenario_comes_to_its_verdict() {
    for version in VERSIONS {
        let all = folder(&format!("gate-{version}"));
        for file in of_kind(&unpack(version, &all), "toml") {
            if std::fs::read_to_string(&file).expect("it is UTF-8").contains("\nlong = true") {
                std::fs::remove_file(file).expect("it is ours");
            }
        }
        call("gate scenarios/catalog --json gate.json", &all);
        let json = std::fs::read(all.join("gate.json")).expect("it was written");
        let json = serde_json::from_slice::<serde_json::Value>(&json).expect("it is JSON");
        let wrong = json["results"].as_array().expect("a list").iter().filter(|it| it["standing"] != "expected");
        let name =
            |it: &serde_json::Value| ["scenario", "profile"].map(|key| it[key].as_str().expect("a text")).join(" ");
        let known = table("corrected.tsv").into_iter().filter(|row| row[0] == version).map(|row| row[1..3].join(" "));
        assert_eq!(wrong.map(name).collect::<BTreeSet<_>>(), known.collect(), "{version}");
    }
}
