//! The simulator and the worlds have the faults that the manual names, and an answer names a broken assumption.

use crate::support::{
    assert_has, assert_misuse, depth, folder, is_wide, json, leaselab_in, printed, read, root, run, sanlock_5,
    sanlock_is_installed, width,
};
use scenarios::Scenario;
use std::path::PathBuf;

/// The scenarios with two owners under every profile, each with its assumption.
const BEYOND: [(&str, &str); 5] = [
    ("write-outlives-a-reboot", "A7"),
    ("write-lands-after-its-error", "A13"),
    ("write-lands-twice", "A13"),
    ("index-lease-created-twice", "A14"),
    ("child-works-on-undeclared", "A15"),
];

fn desk(name: &str, text: &str) -> PathBuf {
    let folder = folder(&format!("fault-model-{name}"));
    std::fs::write(folder.join("my.toml"), text).unwrap();
    folder
}

fn case(name: &str) -> String {
    read(&root().join(format!("tests/data/fault-model/{name}.toml")))
}

/// Returns a scenario of the catalogue without its `[expect]`.
fn plain(name: &str) -> String {
    Scenario::named(name).unwrap().text.split("[expect]").next().unwrap().to_owned()
}

#[test]
#[ignore = "slow"]
fn faults_beside_check_count() {
    for command in ["gate", "gate --quick", "check --profile sanlock_3_8_5"] {
        let text = run(&desk("beside", &case("faults-beside-check")), &format!("{command} my.toml"), 1);
        assert_has(&text, &["I-AGREE is violated"]);
    }
    let file = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\ncheck = { world = 'ballots', acquires = 1 }\n\
                faults.late-write.only = 'hardened'";
    assert_has(&run(&desk("beside", file), "check my.toml", 3), &["[faults.late-write]"]);
}

#[test]
#[ignore = "slow"]
fn a_world_has_reads_that_time_out_or_says_that_it_has_none() {
    let folder = desk("slow-read", &case("one-slow-read"));
    run(&folder, "simulate my.toml --profile hardened --property I-EX --seed 0", 1);
    if is_wide() {
        assert_has(&run(&folder, "check my.toml", 1), &["I-EX is violated"]);
    }
    assert_has(
        &run(&folder, "check check-ballots-2 --without retract --bfs -v", 0),
        &["leaves out", "; a read that times out;"],
    );
    run(&folder, "check check-ballots-2-errors --without retract --property I-EX", 1);
}

#[test]
fn each_old_write_and_the_undeclared_child_name_their_assumption_with_each_kind_of_lease() {
    for (name, assumption) in BEYOND {
        for leases in ["classic", "caw"] {
            // With compare-and-write, a sharer's first write is its mark, and an index needs fewer writes for its lease.
            if leases == "caw" && assumption == "A13" {
                continue;
            }
            let skip = if leases == "caw" { "skip = 1" } else { "skip = 3" };
            let file = format!(
                "{}[[lockspace]]\nleases = '{leases}'\n[expect]\nbeyond = true",
                plain(name).replace("skip = 3", skip)
            );
            let folder = desk(name, &file);
            let text = run(&folder, "simulate my.toml --profile hardened --property I-EX --seed 0 --trace my.trace", 1);
            let sentence = format!("That breaks assumption {assumption}.");
            assert_has(&text, &["Two hosts owned", &sentence]);
            assert!(!text.contains("no setting that prevents"), "{text}");
            assert_has(&run(&folder, "replay my.trace", 0), &[&sentence]);
        }
    }
    let folder = desk("undeclared", &plain("child-works-on-undeclared"));
    assert_has(
        &run(&folder, "simulate my.toml --profile hardened --seed 0", 1),
        &["beyond the fault model", "used-by-orphans"],
    );
}

/// Requires two owners, and that the output and the JSON name the assumption. Returns the output.
fn assert_breaks(name: &str, file: &str, assumption: &str) -> String {
    let folder = desk(name, file);
    let text = run(&folder, "simulate my.toml --profile hardened --property I-EX --seed 0 --json out.json", 1);
    assert_has(&text, &["Two hosts owned", &format!("That breaks assumption {assumption}.")]);
    assert_eq!(json(&folder.join("out.json"))["broken_assumptions"][0]["assumption"], assumption);
    text
}

#[test]
fn a_stray_write_that_frees_a_host_id_breaks_a13() {
    let file = case("old-free");
    assert_has(&assert_breaks("old-free", &file, "A13"), &["free the host id of a live owner"]);
    assert_breaks("old-free", &file.replace("effect =", "twice = true\neffect ="), "A13");
    let folder = desk("old-free", &(file + "[[lockspace]]\nleases = 'caw'"));
    run(&folder, "simulate my.toml --profile hardened --property I-EX --seeds 10", 0);
}

#[test]
fn a_late_rebuild_or_update_of_an_index_breaks_a14() {
    let file = case("late-rebuild");
    assert_has(&assert_breaks("late-index", &file, "A14"), &["each create, delete, update, rebuild and format"]);
    assert_breaks("late-index", &file.replace("\"rebuild\"", "'add'\nname = 'web'\noffset = 10485760"), "A14");
    // The rule for operators: the path is back before another host changes the index.
    let folder = desk("late-index", &file.replace("\"200s\"", "'140s'").replace("\"201s\"", "'141s'"));
    run(&folder, "simulate my.toml --profile hardened --seeds 4", 0);
}

#[test]
fn a_stray_write_to_an_index_breaks_a13() {
    let file = case("late-rebuild").replace("\"201s\"", "'1s'") + "[expect]\nbeyond = true";
    assert_breaks("stray-index", &file, "A13");
}

#[test]
fn the_json_names_the_assumption_for_both_engines_and_after_a_merge() {
    let folder = desk("json", &case("late-rebuild"));
    let broken = |command: &str, file: &str| {
        run(&folder, &format!("{command} -q --json {file}"), 1);
        json(&folder.join(file))["broken_assumptions"].as_array().unwrap().clone()
    };
    let command = "simulate my.toml --property I-EX --seeds 2";
    let both = broken(command, "both.json");
    assert_eq!([&both[0]["profile"], &both[1]["profile"]], ["hardened", "sanlock_3_8_5"]);
    for part in [1, 2] {
        broken(&format!("{command} --profile hardened --shard {part}/2"), &format!("{part}.json"));
    }
    assert_eq!(broken("merge 2.json 1.json", "merged.json"), both[..1]);
}

#[test]
#[ignore = "slow"]
fn the_real_daemons_have_two_owners_in_each_of_them() {
    let programs = sanlock_is_installed().then(|| "/usr/sbin/sanlock".to_owned()).into_iter().chain(sanlock_5());
    for program in programs {
        // sanlock 5.1.1 has no resource index.
        for (name, _) in BEYOND.iter().filter(|(_, assumption)| *assumption != "A14" || program == "/usr/sbin/sanlock")
        {
            let command = format!("simulate {name} --sanlock {program} --property I-EX --seed 0");
            assert_has(&run(&folder("fault-model-real"), &command, 0), &["Two hosts owned"]);
        }
    }
}

#[test]
fn a_write_lands_after_its_answer_only_beyond_the_fault_model() {
    let folder = desk("postponed", &plain("write-lands-after-its-error"));
    let output = leaselab_in(&folder, "simulate my.toml --profile hardened --seed 0");
    assert!(output.status.success());
    assert_has(&printed(&output), &["it waits for the effect", "beyond = true"]);
    for file in [&plain("write-lands-twice"), "faults.late-write.lands = 'twice'"] {
        assert_misuse(&leaselab_in(&desk("refused", file), "simulate my.toml"), &["beyond = true"]);
    }
}

#[test]
#[ignore = "slow"]
fn the_checker_and_random_runs_find_two_owners_by_a_stray_write() {
    for (lands, leases) in [("after-error", ["caw", "classic"]), ("twice", ["classic", "caw"])] {
        for leases in &leases[..width(1, 2)] {
            let file = format!(
                "cluster.hosts = 2\nlockspace = [{{ leases = '{leases}' }}]\nworkload.shared_one_in = 2\nexpect.beyond = true\n\
                 faults.late-write = {{ lands = '{lands}', one_in = 8, lasts = '1s..30s' }}\nrun.profile = 'hardened'"
            );
            let folder = desk("stray", &file);
            for command in ["check my.toml", "simulate my.toml --property I-EX --seeds 400"] {
                assert_has(&run(&folder, command, 1), &["I-EX is violated", "A13"]);
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn searches_find_the_other_three() {
    let search = |name: &str, file: &str, command| run(&desk(&format!("search-{name}"), file), command, 1);
    let file = "cluster.hosts = 2\nfaults = { power-loss = {}, ghost-lands = {} }\nexpect.beyond = true";
    assert_has(&search("boot", file, "check my.toml"), &["I-EX is violated", "A7"]);
    let random = "simulate my.toml --profile hardened --property I-EX --seeds 2000";
    assert_has(&search("index", &case("created-lease"), random), &["A14"]);
    let file = plain("child-works-on-undeclared").replace("do = \"cut\"\nlasts = \"300s\"", "do = \"step-wall-clock\"");
    assert_has(&search("child", &(file + "[faults.cut]\nevery = '100s'\nlasts = '300s'"), random), &["A15"]);
}

#[test]
#[ignore = "slow"]
fn a_created_lease_raises_no_false_alarm() {
    let file = case("created-lease").split("[faults").next().unwrap().to_owned();
    run(&desk("created", &file), "simulate my.toml --profile hardened --seeds 20", 0);
    let deleted =
        file.replace("\n]", "\n{ at = '400s', host = 'A', do = 'index', operation = 'delete', name = 'db' }]");
    run(&desk("created", &deleted), "simulate my.toml --profile hardened --property I-PROG --seeds 20", 0);
    let too_early = file.replace("\"60s\"", "\"1s\"").replace("\"280s\"", "\"2s\"");
    let output = leaselab_in(&desk("created", &too_early), "simulate my.toml --profile hardened --seeds 20");
    assert_has(&printed(&output), &["no violation in 20 seeds"]);
    // The rule for operators: the path is back before another host creates the lease.
    let file = plain("index-lease-created-twice").replace("\"200s\"", "\"140s\"").replace("\"201s\"", "\"141s\"");
    run(&desk("created", &file), "simulate my.toml --profile hardened --seeds 20", 0);
}

#[test]
#[ignore = "slow"]
fn the_first_world_of_paxos_has_two_owners_without_each_of_five_fixes() {
    let fixes = ["own_vote", "retract", "damaged_block", "outstanding_write", "winner"];
    for fix in &fixes[..width(1, depth(2, 5))] {
        let file = format!("{}[behaviours]\nwithout = ['{fix}']\n[run]\nprofile = 'hardened'", plain("check-paxos-2"));
        let folder = folder("fault-model-paxos");
        std::fs::write(folder.join("check-paxos-2.toml"), file).unwrap();
        assert_has(&run(&folder, "gate check-paxos-2.toml --json out.json", 1), &["I-EX is violated"]);
        assert_eq!(json(&folder.join("out.json"))["searches"][0]["checker"], "stateright");
    }
}

/// The ways are those of the manual's table, for A3, A6 and A11.
#[test]
#[ignore = "slow"]
fn hardened_holds_where_sanlock_needs_an_assumption() {
    let ballots = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\ncheck = { world = 'ballots', acquires = 1 }\n";
    for (file, command) in [
        (plain("check-role-stalls"), "check my.toml"),
        (format!("{ballots}[faults.late-write]"), "check my.toml"),
        (format!("{ballots}[faults.cut]"), "check my.toml"),
        ("[faults.hang-up]".to_owned(), "simulate my.toml --seeds 40"),
    ]
    .into_iter()
    .skip(width(1, 0))
    {
        let folder = desk("not-needed", &file);
        run(&folder, &format!("{command} --profile hardened"), 0);
        run(&folder, &format!("{command} --profile sanlock_3_8_5 -q"), 1);
    }
}

/// The shortest path on which such a vote blocks the lease is among the nearest 1.7 million states.
#[test]
fn a_failed_acquire_withdraws_the_vote_that_a_third_host_has_adopted() {
    run(&folder("fault-model-replaced"), "simulate replaced-vote-is-adopted --seeds 4", 0);
    if !is_wide() {
        return;
    }
    let world = "cluster.hosts = 3\nresource = [{ num_hosts = 3 }]\n\
                 check = { world = 'ballots', acquires = 1, errors = 1, residue = true, states = 2_000_000 }";
    assert_has(
        &run(&desk("adopted", world), "check my.toml --bfs --jobs 1", 3),
        &["no violation in the first 2000000"],
    );
}
