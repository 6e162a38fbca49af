//! Holds README's Rust test to the results that README states.

use super::{Page, scratch};
use std::path::Path;

/// README's test, with a parameter for the file, because all tests share one working directory.
fn a_lease_has_one_owner(file: &Path) {
    leaselab::Gate::new([file]).quick().run().unwrap().assert_green();
}

/// Returns README's first block in this language.
fn block(language: &str) -> String {
    let readme = Page::read("README.md").text;
    readme.split("```").find_map(|block| block.strip_prefix(language)).expect(language).to_owned()
}

fn run_under(profile: &str) {
    let file = scratch(profile).join("my.toml");
    std::fs::write(&file, block("toml").replace("sanlock_3_8_5", profile)).expect("it can be written");
    a_lease_has_one_owner(&file);
}

#[test]
fn the_readme_shows_this_test() {
    let shown = block("rust").replacen("()", "(file: &Path)", 1).replace("\"my.toml\"", "file");
    assert!(include_str!("readme.rs").contains(shown.strip_prefix("\n#[test]").expect("it is a test")), "{shown}");
}

#[test]
#[should_panic(expected = "Two hosts owned the same lease")]
fn it_is_red_for_sanlock_3_8_5() {
    run_under("sanlock_3_8_5");
}

#[test]
fn it_is_green_for_hardened() {
    run_under("hardened");
}

/// Cargo only warns about a profile line that matches no crate.
#[test]
fn the_profile_lines_do_not_expire() {
    let guide = Page::read("docs/guides/library.md").text;
    let faster = guide.split("```").find_map(|block| block.strip_prefix("toml\n[profile.dev.package]\n")).unwrap();
    let lock = std::fs::read_to_string(crate::support::root().join("Cargo.lock")).unwrap();
    for name in faster.lines().filter_map(|line| line.split([' ', '.']).next()).filter(|name| *name != "\"*\"") {
        assert!(lock.contains(&format!("\nname = \"{name}\"\n")), "{name}");
    }

    let readme = Page::read("README.md").text;
    let manifest = readme.split("```").find_map(|block| block.strip_prefix("toml\n[dev-dependencies]")).unwrap();
    let profile = manifest.lines().skip_while(|line| !line.starts_with("[profile")).skip(1).collect::<Vec<_>>();
    assert!(matches!(profile[..], [line] if line.starts_with("\"*\" = { opt-level")), "{manifest}");
    let front_page = Page::read("harness/src/lib.rs").text;
    for line in manifest.lines() {
        assert!(front_page.contains(line.split("  #").next().unwrap().trim()), "{line}");
    }
}

#[test]
fn the_guides_line_lets_a_clone_lie_inside_a_workspace() {
    let (folder, line) = (crate::support::folder("clone-inside"), "exclude = [\"leaselab\"]");
    assert!(Page::read("docs/guides/library.md").text.contains(line));
    std::os::unix::fs::symlink(crate::support::root(), folder.join("leaselab")).unwrap();
    let is_accepted = |line: &str| {
        let manifest = format!(
            "[workspace]\n{line}\n[package]\nname = 'app'\nedition = '2024'\n[lib]\npath = 'lib.rs'\n\
             [dev-dependencies]\nleaselab-harness.path = 'leaselab/harness'\n"
        );
        std::fs::write(folder.join("Cargo.toml"), manifest).unwrap();
        let arguments = "metadata --no-deps --offline --format-version 1";
        crate::support::output(env!("CARGO"), &folder, arguments).status.success()
    };
    let results = (is_accepted(""), is_accepted(line));
    // A link back to the checkout would send each walk through the target directory in circles.
    std::fs::remove_file(folder.join("leaselab")).unwrap();
    assert_eq!(results, (false, true));
}
