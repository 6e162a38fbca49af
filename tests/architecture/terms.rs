//! Checks that no two files define the same term in their heads. A head defines a term by writing it between single
//! asterisks. Copies of a definition drift apart.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Returns the terms that the head of a Rust file defines, in lower case and in the singular.
fn defined_terms(text: &str) -> BTreeSet<String> {
    let head = text.lines().map_while(|line| line.strip_prefix("//!"));
    let head = head.flat_map(str::split_whitespace).filter(|word| *word != "*").collect::<Vec<_>>().join(" ");
    let prose = head.split('`').step_by(2).collect::<String>().replace("**", "").to_lowercase();
    prose.split('*').skip(1).step_by(2).map(singular).collect()
}

fn singular(term: &str) -> String {
    let endings = [("ies", "y"), ("sses", "ss"), ("ss", "ss"), ("s", "")];
    let replaced = endings.iter().find_map(|(old, new)| Some(format!("{}{new}", term.strip_suffix(old)?)));
    replaced.unwrap_or_else(|| term.to_owned())
}

#[test]
fn only_emphasis_in_the_prose_of_a_head_is_a_definition() {
    let text = "//! * **Bold** *Entries*, `a *b* c` and a *delta\n//!   lease*.\n\n/// An *item*.\n";
    assert_eq!(Vec::from_iter(defined_terms(text)), ["delta lease", "entry"]);
}

#[test]
fn no_two_heads_define_the_same_term() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut homes = BTreeMap::<String, BTreeSet<String>>::new();
    let mut paths = vec![root.to_owned()];
    while let Some(path) = paths.pop() {
        let name = path.strip_prefix(root).expect("it is in the repository").display().to_string();
        // Cargo tags its build folders. They may contain copies of sources.
        if path.is_dir() && !name.starts_with('.') && name != "target" && !path.join("CACHEDIR.TAG").exists() {
            paths.extend(path.read_dir().expect("it can be listed").map(|entry| entry.expect("it is there").path()));
        } else if name.ends_with(".rs") {
            for term in defined_terms(&std::fs::read_to_string(&path).expect("it can be read")) {
                homes.entry(term).or_default().insert(name.clone());
            }
        }
    }
    assert!(homes.contains_key("instance"), "expected to find the terms of the engine");
    homes.retain(|_, files| files.len() > 1);
    assert!(homes.is_empty(), "define each term once, at its type or module: {homes:#?}");
}
