//! `cargo package` packs only a crate's own directory, so each crate links to the licences at the repository's root.

use std::path::Path;

#[test]
fn each_crate_carries_both_licences() {
    let (metadata, mut wrong) = (super::metadata(), Vec::new());
    for name in ["LICENSE-MIT", "LICENSE-APACHE"] {
        let text = std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).expect("it is there");
        for package in metadata["packages"].as_array().expect("a list") {
            let file = Path::new(package["manifest_path"].as_str().expect("a path")).with_file_name(name);
            if !std::fs::read(&file).is_ok_and(|found| found == text) {
                wrong.push(file);
            }
        }
    }
    assert!(wrong.is_empty(), "link these to the files at the repository's root, with `ln -sfr`: {wrong:?}");
}
