//! The findings of `docs/concepts/weak-points.md` with both ways of asking: on the client's registered connection, and
//! on a second one.

use super::says;
use crate::support::{SANLOCK, depth, folder, read, root, sanlock_5, sanlock_is_installed};
use scenarios::Scenario;
use std::path::Path;

/// Writes a scenario of the catalogue with this `connection` into a folder, and returns the name of the file.
fn write_asking_on(connection: &str, name: &str, here: &Path) -> String {
    let (text, table) = (Scenario::named(name).unwrap().text, format!("[workload]\nconnection = \"{connection}\"\n"));
    let text = if text.contains("[workload]\n") { text.replace("[workload]\n", &table) } else { text + "\n" + &table };
    let file = format!("{name}-{connection}.toml");
    std::fs::write(here.join(&file), text).unwrap();
    file
}

/// Returns the releases that are at hand, each with its program.
fn releases() -> Vec<(&'static str, String)> {
    let old = sanlock_is_installed().then(|| ("3.8.5", SANLOCK.to_owned()));
    old.into_iter().chain(sanlock_5().map(|program| ("5.1.1", program))).collect()
}

#[test]
fn these_findings_do_not_depend_on_the_connection() {
    let (here, table) = (&folder("both-ways"), read(&root().join("tests/interop/real_sanlock/both_ways.tsv")));
    let rows = table.lines().skip(1).map(|row| <[&str; 3]>::try_from(Vec::from_iter(row.split('\t'))).unwrap());
    let rows = Vec::from_iter(rows.filter(|[name, ..]| depth(*name == "convert-closes-the-connection", true)));
    assert!(!rows.is_empty());
    for (release, program) in releases() {
        for [name, property, _] in rows.iter().filter(|[.., releases]| releases.contains(release)) {
            let files = ["second", "registered"].map(|connection| write_asking_on(connection, name, here)).join(" ");
            let confirm = format!("confirm {files} --property {property} --search 30 --sanlock {program}");
            says(here, &confirm, 0, "2 confirmed");
        }
    }
}

#[test]
fn a_kill_during_a_request_frees_the_locks_only_on_a_second_connection() {
    let here = &folder("killed-both-ways");
    for (_, program) in releases() {
        for (connection, words) in [("second", "I-LV is violated"), ("registered", "I-LV was not violated")] {
            let file = write_asking_on(connection, "lvm-daemon-killed-in-a-request", here);
            let simulate = format!("simulate {file} --seeds 0..1 --property I-LV --sanlock {program}");
            says(here, &simulate, i32::from(connection == "second"), words);
        }
    }
}
