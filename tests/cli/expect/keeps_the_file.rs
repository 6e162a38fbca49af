//! `expect` changes only its own entries, or refuses and leaves the file alone.

use crate::simulate::long_runs::interrupted;
use crate::support::own_file::with_file;
use crate::support::{assert_misuse, cases, depth, leaselab_in, path, printed, read, root, run, shell};
use proptest::prelude::*;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown, symlink};

const EXPECT: &str = "expect restart.toml --seeds 3";

#[test]
#[ignore = "slow"]
fn the_mode_the_owner_and_a_symbolic_link_stay() {
    let folder = cases("keeps-mode", "public");
    let file = folder.join("private.toml");
    std::fs::rename(folder.join("restart.toml"), &file).unwrap();
    symlink("private.toml", folder.join("restart.toml")).unwrap();
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
    // Only root can give a file away.
    drop(chown(&file, Some(1234), Some(1234)));
    // Not every file system has extended attributes.
    drop(xattr::set(&file, "user.team", b"storage"));
    let team = || xattr::get(&file, "user.team").ok();
    let attributes = || file.metadata().map(|it| (it.mode(), it.uid(), it.gid(), team())).unwrap();
    let before = attributes();
    run(&folder, EXPECT, 0);
    assert!(read(&file).contains("I-EX = ") && folder.join("restart.toml").is_symlink());
    assert_eq!(attributes(), before);
}

#[test]
#[ignore = "slow"]
fn a_loss_is_refused_with_the_lines_to_write() {
    for (preparation, file, cause) in [
        ("ln restart.toml other.toml", "restart.toml", "hard link"),
        ("gzip restart.toml", "restart.toml.gz", "compressed"),
        ("true", "comments.toml", "a comment"),
    ] {
        let folder = cases("keeps-refusal", "public");
        assert!(shell(&folder, preparation).status.success());
        let before = std::fs::read(folder.join(file)).unwrap();
        assert_misuse(&leaselab_in(&folder, &["expect", file, "--seeds", "3"]), &[cause, "sanlock_3_8_5 = { I-EX = "]);
        assert_eq!(std::fs::read(folder.join(file)).unwrap(), before);
    }
}

#[test]
fn an_interrupt_leaves_the_file_whole() {
    let folder = cases("keeps-interrupt", "public");
    let before = read(&folder.join("restart.toml"));
    let output = interrupted(&["expect", &path(&folder, "restart.toml"), "--seeds", "1000000000000"], "-INT");
    assert_eq!(output.status.code(), Some(3), "{}", printed(&output));
    assert_eq!(read(&folder.join("restart.toml")), before);
}

/// Ways to write `[expect]`, and whether each must stand before the first table. `@` is the place of a comment, and `$`
/// a line that `expect` may change.
const LAYOUTS: [(&str, bool); 9] = [
    ("", false),
    ("[expect]@\nmax_downtime = \"20min\"@\n", false),
    ("[ expect ]\n@\n$  sanlock_3_8_5   = \"holds\"@\n  max_downtime = '20min'@\n", false),
    ("[expect]\n$sanlock_3_8_5 = { I-AGREE = 7 }@\n@\n", false),
    ("[expect.sanlock_3_8_5]@\n@\n$I-AGREE = 7@\n$I-EX = 99@\n", false),
    ("[expect]\n@\n$sanlock_3_8_5.I-AGREE = 7@\nmax_downtime = \"20min\"@\n", false),
    ("@\nexpect.max_downtime = \"20min\"@\n", true),
    ("$expect = { max_downtime = \"20min\" }@\n", true),
    ("@\n$expect.sanlock_3_8_5.I-EX = 99@\n", true),
];

/// Returns the lines of a scenario. Each has its own comment, if any, and says whether `expect` may change it.
fn lines_of(layout: usize, is_last: bool, comments: u16) -> Vec<(String, bool)> {
    let (body, (table, is_first)) = (read(&root().join("tests/data/cases/public/restart.toml")), LAYOUTS[layout]);
    let at =
        if is_first { body.find("[run]") } else { body.find("[[event]]").filter(|_| !is_last) }.unwrap_or(body.len());
    let text = [&body[..at], table, &body[at..]].concat();
    let line = |(number, line): (usize, &str)| {
        let comment =
            if (comments >> (number % 16)) & 1 == 1 { format!(" # ticket {number}: [é] = 1") } else { String::new() };
        (line.trim_start_matches('$').replace('@', &comment), line.starts_with('$'))
    };
    text.lines().enumerate().map(line).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: depth(24, 200), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn each_byte_outside_the_changed_entries_stays(
        layout in 0..LAYOUTS.len(),
        comments: u16,
        [is_last, has_crlf, has_mark, has_last_end]: [bool; 4],
    ) {
        let (lines, end) = (lines_of(layout, is_last, comments), if has_crlf { "\r\n" } else { "\n" });
        let mark = if has_mark { "\u{feff}" } else { "" };
        let body = lines.iter().map(|(line, _)| line.as_str()).collect::<Vec<_>>().join(end);
        let old = [mark, &body, if has_last_end { end } else { "" }].concat();
        let folder = with_file("keeps-bytes", &old);
        let output = leaselab_in(&folder, "expect my.toml --seeds 1");
        let new = read(&folder.join("my.toml"));
        if output.status.code() == Some(2) {
            assert_misuse(&output, &["Write under [expect]: sanlock_3_8_5 = {"]);
            prop_assert_eq!(new, old);
            return Ok(());
        }
        prop_assert!(output.status.success() && new.contains("split_brain_causes"), "{}", printed(&output));

        let written = new.strip_prefix(mark).unwrap().split(end).collect::<Vec<_>>();
        let is_added = |line: &str| ["sanlock_3_8_5", "I-EX", "split_brain_causes"].iter().any(|key| line.contains(key));
        let mut kept = lines.iter().filter(|(_, may_change)| !may_change).map(|(line, _)| line).peekable();
        for line in &written {
            let is_kept = kept.next_if(|old| old == line).is_some();
            prop_assert!(is_kept || is_added(line) || ["", "[expect]"].contains(line), "{line:?} in {new:?}");
            prop_assert!(!line.contains(['\r', '\n']));
        }
        prop_assert_eq!(kept.next(), None);
        for (line, _) in lines.iter().filter(|(line, may_change)| *may_change && line.contains('#')) {
            let (key, comment) = (&line[..line.find('=').unwrap()], &line[line.find(" #").unwrap()..]);
            prop_assert!(written.iter().any(|it| it.starts_with(key) && it.ends_with(comment)), "{line:?} in {new:?}");
        }
    }
}
