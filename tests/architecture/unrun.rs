//! Finds tests that never run. Most crates have one test program, so Cargo ignores a file in `tests/` that no `mod` names.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Adds `file` and the files of all its modules to `found`, as a test program or else as a library has them. `folder`
/// contains the files of its modules.
fn add_modules(file: &Path, folder: &Path, is_test: bool, found: &mut BTreeSet<PathBuf>) {
    let Ok(text) = std::fs::read_to_string(file) else { return };
    found.insert(file.canonicalize().expect("it was read"));
    // For each open `mod NAME {`: its indentation, and the folder of its modules.
    let mut inline = Vec::<(usize, PathBuf)>::new();
    let (mut named_path, mut is_left_out) = (None, false);
    for line in text.lines() {
        let (code, indentation) = (line.trim(), line.len() - line.trim_start().len());
        inline.pop_if(|(opened, _)| code == "}" && *opened == indentation);
        if let Some(attribute) = code.strip_prefix("#[") {
            named_path = attribute.strip_prefix("path = \"").and_then(|rest| rest.split('"').next()).or(named_path);
            is_left_out |= attribute == if is_test { "cfg(not(test))]" } else { "cfg(test)]" };
            continue;
        }
        let (named_path, is_left_out) = (named_path.take(), std::mem::take(&mut is_left_out));
        let words = code.split(' ').skip_while(|word| word.starts_with("pub")).collect::<Vec<_>>();
        let inner = inline.last().map(|(_, folder)| folder.as_path());
        let named = named_path.map(|path| inner.or(file.parent()).expect("a file has a folder").join(path));
        let folder = inner.unwrap_or(folder);
        match (&words[..], named) {
            (["mod", name, "{"], named) => inline.push((indentation, named.unwrap_or(folder.join(name)))),
            (["mod", _], _) if is_left_out => {}
            (["mod", _], Some(named)) => add_modules(&named, named.parent().expect("it is a file"), is_test, found),
            (["mod", name], None) => {
                let module = folder.join(name.trim_end_matches(';'));
                add_modules(&module.with_extension("rs"), &module, is_test, found);
                add_modules(&module.join("mod.rs"), &module, is_test, found);
            }
            _ => {}
        }
    }
}

/// Returns the files of all of Cargo's targets for which it runs this kind of test: `test` or `doctest`.
fn files_with_running(kind: &str) -> BTreeSet<PathBuf> {
    let (metadata, mut found) = (super::metadata(), BTreeSet::new());
    for package in metadata["packages"].as_array().expect("a list") {
        for target in package["targets"].as_array().expect("a list").iter().filter(|target| target[kind] == true) {
            let file = Path::new(target["src_path"].as_str().expect("a path"));
            add_modules(file, file.parent().expect("it is a file"), kind == "test", &mut found);
        }
    }
    found
}

/// Returns the Rust files of the repository that have such a text and are not among those `running`.
fn unrun(running: &BTreeSet<PathBuf>, has_test: fn(&str) -> bool) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).canonicalize().expect("it is there");
    let (mut paths, mut found) = (vec![root], Vec::new());
    while let Some(path) = paths.pop() {
        if path.is_dir() && !path.ends_with("target") && !path.ends_with(".git") {
            paths.extend(path.read_dir().expect("it can be listed").map(|entry| entry.expect("it is there").path()));
        } else if path.extension().is_some_and(|end| end == "rs")
            && !running.contains(&path)
            && has_test(&std::fs::read_to_string(&path).expect("it can be read"))
        {
            found.push(path);
        }
    }
    found
}

#[test]
fn each_test_is_in_a_test_program() {
    let has_test = |text: &str| text.lines().any(|line| line.trim() == "#[test]");
    let files = unrun(&files_with_running("test"), has_test);
    assert!(files.is_empty(), "add a `mod` to a test program, such as the crate's tests/main.rs, for {files:?}");
}

#[test]
fn each_doc_test_is_in_a_crate_that_runs_them() {
    let has_example = |text: &str| {
        let comments =
            text.lines().map(str::trim).filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
        let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));
        fences.step_by(2).any(|language| ["", "rust", "no_run", "should_panic"].contains(&language))
    };
    let files = unrun(&files_with_running("doctest"), has_example);
    assert!(files.is_empty(), "remove `doctest = false` from the crates of {files:?}");
}

/// The slow tier is all ignored tests outside the modules `on_request`. So no other test may be ignored there, and no slow
/// one inside.
#[test]
fn each_ignored_test_is_slow_or_on_request() {
    let is_misplaced = |text: &str| {
        let (tiers, on_request) = text.split_once("\nmod on_request {").unwrap_or((text, ""));
        let (slow, is_ignore) = (r#"#[ignore = "slow"]"#, |line: &&str| line.starts_with("#[ignore"));
        tiers.lines().map(str::trim).filter(is_ignore).any(|line| line != slow) || on_request.contains(slow)
    };
    assert_eq!(unrun(&BTreeSet::new(), is_misplaced), [""; 0].map(PathBuf::from));
}
