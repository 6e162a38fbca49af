//! Tests that the catalogues and traces of all earlier releases can still be opened, and have the results that they
//! state.

use super::calls::{breaks, call, kept, table};
use crate::support::{folder, sample};
use std::collections::BTreeSet;
use std::io::Read as _;
use std::sync::LazyLock;

/// The commits that count as releases.
const VERSIONS: [&str; 10] =
    ["e72b336", "bed21dc", "58a7f08", "4e482ce", "cf9850f", "8545741", "18844c9", "af7874d", "c4c466b", "3d3a9cd"];

/// A file in the archive of a release.
struct File {
    version: &'static str,
    /// Its path in the repository.
    name: String,
    text: String,
}

/// The files of all releases, the oldest release first.
static FILES: LazyLock<Vec<File>> = LazyLock::new(|| VERSIONS.into_iter().flat_map(unpack).collect());

/// Reads an archive as `git archive` writes it. It consists of blocks of 512 bytes: for each file a header, then the
/// content.
fn unpack(version: &'static str) -> Vec<File> {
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
            files.push(File { version, name, text: String::from_utf8(bytes.to_vec()).expect("it is UTF-8") });
        }
    }
    assert!(files.len() > 200, "{version}: {}", files.len());
    files
}

/// Returns the files whose names end so. Of several with the same text, returns only the oldest.
fn distinct(ending: &str) -> Vec<&'static File> {
    let mut texts = BTreeSet::new();
    FILES.iter().filter(|file| file.name.ends_with(ending) && texts.insert(&file.text)).collect()
}

#[test]
#[ignore = "slow"]
fn every_scenario_opens_and_has_no_ignored_demand() {
    let files = distinct(".toml");
    let broken = breaks(&files, |_, File { version, name, text }| {
        let unused = match scenarios::Scenario::parse("released", name, text) {
            Ok(scenario) => scenarios::unused(&scenario),
            Err(why) => return vec![format!("{version}: {why}")],
        };
        unused.iter().filter(|key| key.is_demand).map(|key| format!("{version} {name}: {key}")).collect()
    });
    assert!(files.len() > 600);
    assert!(
        broken.is_empty(),
        "{} of {} do not open, or ignore a demand:\n{}",
        broken.len(),
        files.len(),
        broken.join("\n")
    );
}

#[test]
fn every_trace_comes_to_its_verdict() {
    let (mut files, all) = (distinct(".trace"), folder("released-archived-traces"));
    // The trace of an engine with a deliberate bug needs a program that was built with mutants.
    files.retain(|file| cfg!(feature = "mutants") || !file.text.contains("\nmutant "));
    assert!(files.len() > 100);
    let mut files = Vec::from_iter(sample(files, 8));
    // If such a trace is outdated, its scenario is searched in vain for seconds.
    let is_wide = crate::support::is_wide();
    files.retain(|file| is_wide || !file.name.contains("/mended/"));
    let broken = breaks(&files, |index, File { version, name, text }| {
        std::fs::write(all.join(format!("{index}.trace")), text).expect("it can be written");
        let done = call(&format!("replay {index}.trace"), &all);
        // `mended` has violations of an engine that was corrected since.
        let expected = i32::from(name.contains("/mended/"));
        if done.status == expected { Vec::new() } else { vec![format!("{version} {name}: {}", done.last_word())] }
    });
    assert!(broken.is_empty(), "{} of {} traces:\n{}", broken.len(), files.len(), broken.join("\n"));
}

mod on_request {
    use super::*;

    /// `corrected.tsv` lists the exceptions: a property that has become stricter, or a run that has changed with the
    /// manager. The long searches are left out.
    #[test]
    #[ignore = "a gate for each release: cargo test --release --test released -- --ignored"]
    fn every_scenario_comes_to_its_verdict() {
        for version in VERSIONS {
            let all = folder(&format!("gate-{version}"));
            let own = FILES.iter().filter(|file| file.version == version && file.name.ends_with(".toml"));
            for file in own.filter(|file| !file.text.contains("\nlong = true")) {
                let path = all.join(&file.name);
                std::fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
                std::fs::write(path, &file.text).expect("it can be written");
            }
            call("gate scenarios/catalog --json gate.json", &all);
            let json = std::fs::read(all.join("gate.json")).expect("it was written");
            let json = serde_json::from_slice::<serde_json::Value>(&json).expect("it is JSON");
            let wrong = json["results"].as_array().expect("a list").iter().filter(|it| it["standing"] != "expected");
            let name =
                |it: &serde_json::Value| ["scenario", "profile"].map(|key| it[key].as_str().expect("a text")).join(" ");
            let known =
                table("corrected.tsv").into_iter().filter(|row| row[0] == version).map(|row| row[1..3].join(" "));
            assert_eq!(wrong.map(name).collect::<BTreeSet<_>>(), known.collect(), "{version}");
        }
    }
}
