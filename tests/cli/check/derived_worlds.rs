//! `check` takes an ordinary scenario, and says what its worlds have covered.

use crate::support::{
    assert_has, assert_misuse, depth, folder, is_deep, is_wide, json, leaselab_in, read, root, run,
    sanlock_is_installed, width,
};
use scenarios::{Case, DerivedWorlds, ticks};
use std::path::PathBuf;

fn desk(name: &str, text: &str) -> PathBuf {
    let folder = folder(&format!("derived-{name}"));
    std::fs::create_dir(folder.join("all")).unwrap();
    std::fs::write(folder.join("all/my.toml"), text).unwrap();
    folder
}

#[test]
#[ignore = "slow"]
fn the_file_of_the_readme_has_two_owners_by_a_torn_write_within_the_fault_model() {
    let folder = desk("readme", &read(&root().join("examples/three-faults.toml")));
    let text = run(&folder, "check all/my.toml --trace my.trace -v", 0);
    assert_has(
        &text,
        &[
            "Two hosts owned",
            "was torn",
            "violated 2 hosts contend once (I-AGREE",
            "violated 2 hosts contend twice (I-EX",
            "stays within the file's fault types",
            "[faults.torn] one_in",
        ],
    );
    assert!(!read(&folder.join("my.trace")).contains("rotten"));
    run(&folder, "gate my.trace", 1);
    if sanlock_is_installed() {
        assert_has(&run(&folder, "confirm my.trace --sanlock /usr/sbin/sanlock", 0), &["Confirmed: two hosts"]);
    }
    if is_deep() {
        let text = run(&folder, "check all/my.toml --profile hardened -v", 0);
        assert_has(&text, &["complete 2 hosts contend twice", "bounded 3 hosts", "crashes and rejoins", "is torn at"]);
    }
}

#[test]
#[ignore = "slow"]
fn lines_that_no_world_uses_are_named() {
    let text = "cluster = { hosts = 2, io_timeout = '10..20' }\nrun.profile = 'sanlock_3_8_5'\nfaults = { torn = {}, hang-up = {} }\n\
                resource = [{}, {}]\nevent = [{ at = '9s', host = 'A', do = 'kill-wdmd' }]\n";
    let folder = desk("unused", text);
    let text = run(&folder, "check all/my.toml --property I-EX --json out.json", 1);
    assert_has(
        &text,
        &["[faults.torn]", "[faults.hang-up]", "kill-wdmd", "each additional [[resource]]", "inside its range"],
    );
    let searches = json(&folder.join("out.json"))["searches"][0]["derived"]["searches"].clone();
    let within = searches.as_array().unwrap().iter().filter(|it| it["within_file"] == true);
    let extents: Vec<_> = within.map(|it| it["extent"].as_str().unwrap()).collect();
    assert_eq!(extents, ["complete", "complete", "complete", "complete", "complete", "sampled"]);
    run(&folder, "check all/my.toml --budget 1ms", 3);
    assert_misuse(&leaselab_in(&desk("alone", "cluster.hosts = 1"), "check all/my.toml"), &["two or more hosts"]);
}

#[test]
#[ignore = "slow"]
fn a_path_with_slower_io_than_the_file_says_so() {
    let file = "run.profile = 'sanlock_3_8_5'\ndisk.sector = 4096\nfaults.torn.lasts = '1s'";
    assert_has(
        &run(&desk("slower", file), "check all/my.toml --beyond-file", 1),
        &["needs more than the file allows: a write that takes 10 seconds"],
    );
}

#[test]
#[ignore = "slow"]
fn a_takeover_has_the_timeouts_of_the_file_in_any_order_of_hosts() {
    for (hosts, world) in [
        ("{}, { watchdog = 20 }", "B takes over from A"),
        ("{ watchdog = 20 }, {}", "A takes over from B"),
        ("{}, {}, {}, { watchdog = 20 }", "D takes over from A"),
    ] {
        let file = format!(
            "host = [{hosts}]\nexpect.beyond = true\nrun.profile = 'sanlock_3_8_5'\nfaults = {{ cut = {{}}, slow-death = {{}} }}"
        );
        assert_has(
            &run(&desk("timeouts", &file), "check all/my.toml", 1),
            &[&format!("states: {world}"), "I-EX is violated"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn an_expectation_hides_no_cut_search_no_other_violation_and_not_its_own_absence() {
    let file = "disk.sector = 4096\nfaults = { torn = {}, power-loss = {} }\nrun.profile = 'sanlock_3_8_5'\nexpect.sanlock_3_8_5.I-AGREE = 0";
    let text = run(&desk("cut", file), "check all/my.toml --max-memory 5M -v", 3);
    assert_has(&text, &["violated 2 hosts contend once (I-AGREE"]);
    assert!(!text.contains("reaches the expected"), "{text}");
    let text = run(&desk("other", &file.replace("I-AGREE", "I-EX")), "check all/my.toml -v", 0);
    assert_has(&text, &["I-EX is violated, as expected", "violated 2 hosts contend once (I-AGREE"]);
    let text = run(&desk("worse", file), "check all/my.toml", 1);
    assert_has(&text, &["I-EX is violated"]);
    let file = "cluster.hosts = 2\nexpect.hardened.I-EX = 0";
    let text = run(&desk("absent", file), "check all/my.toml", 3);
    assert_has(&text, &["none reaches the expected I-EX", "`leaselab gate`, which uses the whole file"]);
}

#[test]
#[ignore = "slow"]
fn a_fault_for_one_profile_is_in_the_worlds_of_that_profile() {
    for (only, status) in [("hardened", 1), ("sanlock_3_8_5", 0)] {
        let file = format!(
            "cluster.hosts = 2\nfaults.late-write = {{ only = '{only}', lands = 'twice' }}\nexpect.beyond = true"
        );
        run(&desk("only", &file), "check all/my.toml --profile hardened", status);
    }
}

#[test]
#[ignore = "slow"]
fn a_gate_and_a_folder_derive_worlds_only_on_request() {
    let file = "cluster.hosts = 2\nrun = { profile = 'sanlock_3_8_5', duration = '60s' }\nworkload.style = 'failover'";
    let folder = desk("request", file);
    run(&folder, "gate all --quick FEW", 0);
    assert_has(
        &run(&folder, "gate all --quick --seeds 6 --derive-worlds --junit j.xml", 1),
        &["leaselab check all/my.toml"],
    );
    assert_has(&read(&folder.join("j.xml")), &["name=\"my\"", "name=\"my-worlds\""]);
    assert_misuse(&leaselab_in(&folder, "check all"), &["--derive-worlds"]);
    run(&folder, "check all --derive-worlds", 1);
    assert!(!leaselab::ModelCheck::new(folder.join("all/my.toml")).run().unwrap().is_green());
}

#[test]
#[ignore = "slow"]
fn the_command_that_repeats_a_derived_world_has_the_settings() {
    let file = "cluster.hosts = 2\nrun = { profile = 'sanlock_3_8_5', duration = '60s' }\nworkload.style = 'failover'";
    let (folder, again) = (desk("set", file), "check all/my.toml --set io_timeout=5 --profile sanlock_3_8_5");
    assert_has(&run(&folder, "gate all --quick --seeds 6 --derive-worlds --set io_timeout=5", 1), &[again]);
    assert_has(&run(&folder, &format!("{again} --trace my.trace"), 1), &[again]);
    assert_has(&read(&folder.join("my.trace")), &["io_timeout = 5"]);
}

#[test]
#[ignore = "slow"]
fn a_file_without_worlds_is_named_by_the_gate_and_by_the_library() {
    let folder = desk("one-host", "cluster.hosts = 1\nrun.duration = '60s'");
    let warning = "my (hardened) was not model-checked: no two hosts";
    assert_has(&run(&folder, "gate all --quick --seeds 6 --derive-worlds", 0), &[warning]);
    let check = || leaselab::ModelCheck::new(folder.join("all")).derive_worlds().run();
    assert!(check().is_err());
    std::fs::write(folder.join("all/two.toml"), "cluster.hosts = 2\nrun.profile = 'sanlock_3_8_5'").unwrap();
    assert_has(&check().unwrap().warnings().join("\n"), &[warning]);
}

#[test]
fn a_search_that_may_have_missed_two_owners_says_so() {
    let folder =
        desk("sampled", "run.profile = 'sanlock_3_8_5'\ncluster = { hosts = 2, io_timeout = 17 }\nfaults.slow-io = {}");
    if is_deep() {
        let text = run(&folder, "check all/my.toml --property I-EX --profile hardened", 0);
        assert_has(&text, &["No violation, but a takeover was only sampled", "--exhaustive"]);
    }
    assert_misuse(&leaselab_in(&folder, "check all/my.toml --root-causes"), &["expected a [check] part"]);
    let world = "run.profile = 'sanlock_3_8_5'\ncluster.hosts = 2\ncheck = { world = 'ballots', acquires = 2 }\n\
                 disk.sector = 4096\nfaults.torn = {}\nresource = [{ num_hosts = 2 }]\nexpect.sanlock_3_8_5 = 'violated I-AGREE'";
    assert_has(&run(&desk("lesser", world), "gate all", 1), &["Two hosts owned the same lease"]);
    let without_profile = desk("lesser", &world.replace("run.profile = 'sanlock_3_8_5'", ""));
    assert_has(&run(&without_profile, "gate all --profile sanlock_3_8_5", 1), &["Two hosts owned the same lease"]);
    let file = without_profile.join("all/my.toml");
    assert!(leaselab::Gate::new([file]).run().unwrap().to_string().contains("To keep searching for two owners"));
}

#[test]
#[ignore = "slow"]
fn a_world_has_the_faults_of_its_file_or_names_the_difference() {
    let check = |faults: &str| {
        let file = format!("run.profile = 'sanlock_3_8_5'\ncluster.hosts = 2\n{faults}");
        run(&desk("difference", &file), "check all/my.toml --property I-EX --beyond-file", 1)
    };
    if is_wide() {
        assert_has(&check("faults.split-read.lasts = '15s'"), &["Two hosts"]);
    }
    assert_has(&check("faults.writes-fail = {}"), &["more than the file allows", "a read that fails"]);
    let file = "cluster.hosts = 2\nexpect.beyond = true\nfaults.late-write = {}\n[[event]]\nat = '59s'\nhost = 'A'\n\
                do = 'io'\nio = 'write'\narea = 'delta'\neffect = '1s'\nanswer = '10ms'\ntwice = true";
    let scenario = scenarios::Scenario::parse("my", "my.toml", file).unwrap();
    let derived = DerivedWorlds::of(&scenario, scenario.usual_profile()).unwrap();
    let unused = derived.coverage(&derived.shapes(None)).unwrap().unused;
    assert!(unused.iter().any(|line| line == "[faults.late-write]"), "{unused:?}");
}

#[test]
#[ignore = "slow"]
fn each_scenario_with_two_hosts_has_valid_worlds() {
    let drawn = (0..width(10, depth(60, 600)))
        .flat_map(|seed| ["generated", "generated5"].map(|series| format!("{series}-{seed}")));
    let all = scenarios::catalogue().into_iter().chain(drawn.filter_map(|name| scenarios::generated_named(&name)));
    let mut wrong = Vec::new();
    for scenario in all.filter(|scenario| scenario.hosts.len() > 1).step_by(width(4, 1)) {
        let is_valid = |world: scenarios::Scenario| {
            let world = match world.world_kind().unwrap().has_time() {
                true => ticks::with_tick(&world, ticks::exact(&world))?,
                false => world,
            };
            let case = Case::new(&world, world.usual_profile(), 0);
            case.setup.check(&case.limits)
        };
        let result = DerivedWorlds::of(&scenario, scenario.usual_profile())
            .and_then(|derived| derived.shapes(None).into_iter().try_for_each(|shape| is_valid(derived.world(shape)?)));
        wrong.extend(result.err().map(|why| format!("{}: {why}", scenario.name)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "slow"]
fn the_word_paxos_leads_to_its_worlds() {
    let folder = folder("derived-paxos");
    assert_has(&run(&folder, "list paxos", 0), &["check-paxos-2"]);
    assert_has(&run(&folder, "check paxos --profile sanlock_3_8_5", 0), &["3 of 3 searches"]);
}
