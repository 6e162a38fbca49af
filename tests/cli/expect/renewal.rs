//! `expect` renews stale seeds and state counts, and nothing else.

use crate::gate::catalogue::SHORT_SPLIT_BRAIN;
use crate::support::{assert_has, folder, json, leaselab_in, printed, read, root, run};
use std::path::PathBuf;

const WORLD: &str = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\n\
                     [check]\nworld = 'ballots'\nacquires = 1\nunique = { hardened = 7 } # mine\n";

fn desk(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let folder = folder(&format!("renewal-{name}"));
    files.iter().for_each(|(file, text)| std::fs::write(folder.join(file), text).unwrap());
    folder
}

#[test]
fn a_stale_count_in_a_users_file_is_a_warning_whose_advice_works() {
    let folder = desk("count", &[("my.toml", WORLD)]);
    for command in ["gate my.toml --quick", "check my.toml --json out.json"] {
        let output = leaselab_in(&folder, command);
        assert!(output.status.success(), "{}", printed(&output));
        assert_has(&printed(&output), &["Warning: expected 7 unique states, found ", "leaselab expect my.toml"]);
    }
    let result = &json(&folder.join("out.json"))["results"][0];
    assert_eq!(result["expected_states"], 7);
    run(&folder, "expect my.toml", 0);
    let states = text::number::grouped(result["unique_states"].as_u64().unwrap()).replace(',', "_");
    assert_eq!(read(&folder.join("my.toml")), WORLD.replace('7', &states));
    assert!(!run(&folder, "gate my.toml --quick", 0).contains("Warning"));
}

#[test]
fn a_long_world_is_listed_and_searched_only_by_name() {
    let folder = desk("long", &[("my.toml", &format!("{WORLD}long = true"))]);
    assert_has(&run(&folder, "expect . --renew", 0), &["Renewed 0", "skipped", "leaselab expect ./my.toml"]);
    assert_has(&run(&folder, "expect ./my.toml", 0), &["Renewed 1"]);
}

#[test]
fn a_stale_seed_is_replaced() {
    // The daemon comes back in time in only some seeds.
    let text = SHORT_SPLIT_BRAIN.replace("lasts = \"1s\"", "lasts = \"1s..9000s\"")
        + "[faults]\nmix = \"uniform\"\n[expect]\nsanlock_3_8_5 = { I-EX = 1 }\n";
    let folder = desk("seed", &[("my.toml", &text)]);
    run(&folder, "expect my.toml --renew --seeds 70..80", 0);
    assert_eq!(read(&folder.join("my.toml")), text.replace("I-EX = 1", "I-EX = 74"));
}

#[test]
fn a_new_or_a_lost_violation_changes_no_file() {
    let expecting = |witnesses| format!("{SHORT_SPLIT_BRAIN}[expect]\nsanlock_3_8_5 = {{ {witnesses} }}\n");
    for (text, reason) in [
        (expecting("I-EX = 0, I-INDEX = 1"), "no seed in 0..9 violates I-INDEX"),
        (WORLD.replace("unique", "# unique") + "[expect]\nhardened = 'violated I-EX'", "found that it holds"),
        (
            read(&root().join("examples/three-faults.toml"))
                .replace("sanlock_3_8_5 = {", "sanlock_3_8_5 = { I-AGREE = 0 } #"),
            " fails with I-",
        ),
        (expecting("I-INDEX = 0"), "seed 0 now fails with I-EX"),
        (WORLD.replace("acquires = 1", "") + "[behaviours]\nwithout = ['own_vote']", "is violated"),
    ] {
        let folder = desk("refused", &[("a.toml", WORLD), ("b.toml", &text)]);
        assert_has(&run(&folder, "expect . --renew --seeds 9", 1), &[reason, "No file was changed."]);
        assert_eq!([read(&folder.join("a.toml")), read(&folder.join("b.toml"))], [WORLD, &text]);
    }
}

#[test]
fn a_lost_violation_without_a_seed_is_not_renewed() {
    let text = "run = { profile = 'sanlock_3_8_5', duration = '60s' }\nexpect.sanlock_3_8_5 = 'violated I-INDEX'\n";
    let folder = desk("seedless", &[("my.toml", text)]);
    assert_has(&run(&folder, "expect my.toml --renew --seeds 2", 1), &["no seed in 0..2 violates I-INDEX"]);
}
