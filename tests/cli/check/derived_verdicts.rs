//! The verdict of `check FILE` is about that file. The files in `tests/data/check` are model-made.

use crate::support::own_file::with_file;
use crate::support::{
    assert_has, assert_misuse, folder, is_deep, is_wide, json, leaselab_in, printed, read, root, run, stdout, unwrapped,
};
use serde_json::Value;
use std::path::{Path, PathBuf};

pub(crate) struct Checked {
    pub(crate) status: i32,
    pub(crate) text: String,
    pub(crate) result: Value,
    pub(crate) derived: Value,
}

impl Checked {
    #[track_caller]
    pub(crate) fn of(folder: &Path, arguments: &str) -> Checked {
        let output = leaselab_in(folder, format!("check {arguments} --json out.json").as_str());
        let status = output.status.code().unwrap();
        assert!([0, 1, 3].contains(&status), "{arguments}: {}", printed(&output));
        let all = json(&folder.join("out.json"));
        Checked {
            status,
            text: stdout(&output),
            result: all["results"][0].clone(),
            derived: all["searches"][0]["derived"].clone(),
        }
    }

    fn deciding(&self) -> &Value {
        &self.derived["searches"][self.derived["deciding"].as_u64().unwrap() as usize]
    }

    fn first_lines(&self) -> String {
        unwrapped(&self.text.lines().take(8).collect::<Vec<_>>().join("\n"))
    }

    fn has_own_split_brain(&self) -> bool {
        let deciding = self.deciding();
        (deciding["cause"] == "own" || deciding["cause"] == "drawn")
            && deciding["checker"] == "stateright"
            && self.derived["path_needs"].as_array().is_some_and(Vec::is_empty)
    }
}

fn with_case(name: &str) -> PathBuf {
    with_file(&format!("verdicts-{name}"), &read(&root().join(format!("tests/data/check/{name}.toml"))))
}

const CAW: &str = "run.profile = 'sanlock_5_1'\ncluster.hosts = 2\nlockspace = [{ leases = 'caw' }]\n";

#[test]
#[ignore = "slow"]
fn stateright_finds_the_own_split_brain_of_each_scenario_that_a_world_can_express() {
    let quick = [
        "newcomer-no-fault",
        "caw-host-id-taken",
        "vm-false-confirmation",
        "lvm-storage-lost-no-watchdog",
        "pool-false-confirmation",
        "daemon-crash",
        "vm-repeated-order",
    ];
    let wide = ["mixed-io-timeouts", "vm-late-guest-write", "late-unmark", "two-copies-of-the-disk"];
    let (folder, is_wide) = (folder("verdicts-catalogue"), is_wide());
    for row in read(&root().join("tests/data/check/catalogue.tsv")).lines().skip(1) {
        let [name, profile, world, _] = row.split('\t').collect::<Vec<_>>()[..] else { panic!("{row}") };
        if !(quick.contains(&name) || is_wide && wide.contains(&name) || is_deep()) {
            continue;
        }
        let checked = Checked::of(&folder, &format!("{name} --profile {profile}"));
        if world == "-" {
            let first = checked.first_lines();
            assert!(first.contains("Not searched: ") || first.contains("do not reach"), "{}", checked.text);
        } else {
            assert!(checked.status == 0 && checked.has_own_split_brain(), "{}", checked.text);
        }
    }
}

#[test]
#[ignore = "slow"]
fn another_split_brain_is_never_as_expected() {
    let checked = Checked::of(&folder("verdicts-other"), "num-hosts-lowered --profile sanlock_3_8_5 --property I-EX");
    assert_eq!((checked.status, checked.deciding()["cause"].as_str()), (3, Some("other")));
    assert_has(&checked.first_lines(), &["differs from the expected one", "num_hosts"]);
    assert!(!checked.text.contains("as expected"));
    if is_wide() {
        run(&with_case("unrelated"), "check my.toml", 3);
    }
    let record = "faults.kill-daemon = {}\nexpect.sanlock_5_1 = { I-EX = 0, split_brain_causes = ['client_gone'] }";
    run(&with_file("verdicts-record", &format!("{CAW}{record}")), "check my.toml", 1);
}

#[test]
fn a_split_brain_without_a_fault_is_red_with_the_seconds_of_the_file() {
    for (name, io_timeout) in [("newcomer-37", 37), ("sharer-not-seen", 10)] {
        let folder = with_case(name);
        assert_has(
            &run(&folder, "check my.toml --trace my.trace", 1),
            &["Two hosts owned", "stays within the file's fault types"],
        );
        assert_has(&read(&folder.join("my.trace")), &[&format!("io_timeout = {io_timeout}")]);
        run(&folder, "gate my.trace", 1);
    }
}

#[test]
fn a_takeover_is_told_in_seconds_and_not_in_ticks() {
    let folder = folder("verdicts-seconds");
    let text = run(&folder, "check lvm-storage-lost-no-watchdog --property I-EX", 0);
    let second = |step: &str| {
        let line = text.lines().find(|line| line.contains(step)).expect(&text);
        let (minutes, seconds) = line.split_whitespace().nth(1).unwrap().split_once(':').unwrap();
        60 * minutes.parse::<u64>().unwrap() + seconds.parse::<u64>().unwrap()
    };
    assert!(second("Host B acquired") - second("Host A acquired") > 60, "{text}");
}

#[test]
#[ignore = "slow"]
fn a_counterexample_beyond_the_file_is_a_warning_with_its_command() {
    let mut cases =
        vec![("no-fault", "", "slower I/O"), ("never-restarted", " --property I-EX", "a restart of sanlock")];
    cases.extend(is_wide().then_some(("short-stall", " --property I-EX", "a stall of wdmd")));
    for (name, option, need) in cases {
        let folder = with_case(name);
        let checked = Checked::of(&folder, &format!("my.toml{option}"));
        assert_eq!(checked.status, 0, "{}", checked.text);
        assert_has(&checked.derived["beyond_file"].to_string(), &[need]);
        let line = checked.text.lines().find(|line| line.ends_with("--beyond-file")).unwrap();
        assert_has(&run(&folder, line.split_once("leaselab ").unwrap().1, 1), &["Two hosts owned", need]);
    }
    run(&with_file("verdicts-changed", CAW), "check my.toml --with rejoin --profile sanlock_5_1", 1);
}

#[test]
#[ignore = "slow"]
fn the_duration_of_a_fault_decides() {
    for (lasts, status) in [(15, 0), (65, 1)] {
        let text = format!("{CAW}event = [{{ at = '60s', host = 'A', do = 'cut', lasts = '{lasts}s' }}]");
        run(&with_file("verdicts-duration", &text), "check my.toml --property I-EX", status);
    }
}

#[test]
#[ignore = "slow"]
fn a_forbidden_fault_is_left_out_and_the_race_without_faults_is_named() {
    let checked = Checked::of(&with_case("limit-of-zero"), "my.toml");
    assert_eq!((checked.status, checked.deciding()["property"].as_str()), (1, Some("I-AGREE")));
    assert_has(&checked.first_lines(), &["This race occurs even without the file's faults."]);
}

#[test]
#[ignore = "slow"]
fn a_fault_that_no_world_has_is_in_the_headline_and_the_json() {
    let mut cases = vec![("hang-up", "hang-up")];
    cases.extend(is_wide().then_some(("stale-reads", "stale-read")));
    for (name, fault) in cases {
        let Checked { status, text, result, .. } = Checked::of(&with_case(name), "my.toml --property I-EX");
        assert!(status == 1 && result["complete"] == false, "{text}");
        assert_has(&text, &["The simulator found this", &format!("Not searched: {fault}.")]);
    }
    let folder = with_file("verdicts-partial", &format!("{CAW}run.heal = false\nfaults.leave = {{}}"));
    let Checked { status, text, result, .. } = Checked::of(&folder, "my.toml");
    assert!(status == 3 && text.starts_with("Not decided: none of the file's faults"), "{text}");
    assert!(result["verdict"] == "undecided" && result["complete"] == false && result["not_exercised"][0] == "leave");
    let folder = with_file(
        "verdicts-partial",
        &format!("{CAW}run.heal = false\nfaults = {{ leave = {{}}, power-loss = {{}} }}"),
    );
    let Checked { status, text, result, .. } = Checked::of(&folder, "my.toml");
    assert!(status == 0 && text.starts_with("No violation, but the search leaves out leave."), "{text}");
    assert_eq!(result["complete"], false);
}

#[test]
fn a_vm_without_a_lease_is_searched_under_any_profile() {
    assert_has(&run(&with_case("no-lease"), "check my.toml --profile hardened", 1), &["Two copies of wiki"]);
}

#[test]
fn a_stopped_check_derives_no_further_world() {
    let checked = Checked::of(&with_case("thirty-timeouts"), "my.toml --budget 1ms");
    assert_eq!((checked.status, checked.derived["searches"].as_array().unwrap().len()), (3, 1));
}

#[test]
fn a_lease_with_its_own_sector_is_refused_in_a_world_with_time() {
    assert_misuse(&leaselab_in(&with_case("own-sector"), "check my.toml"), &["expected the disk's sector"]);
}

#[test]
#[ignore = "slow"]
fn a_counterexample_is_presented_as_model_checking() {
    let folder = folder("verdicts-page");
    let text = run(&folder, "check ROOT/examples/three-faults.toml --set io_timeout=12 --report my.html -v", 0);
    for shown in [text, read(&folder.join("my.html"))] {
        assert_has(&shown, &["odel check of", "Invariants checked", "Searched by stateright", "Bounds of"]);
        assert_has(&shown, &["had waited only io_timeout for it", "so it saw a free lease"]);
        assert!(["Simulated run", "Simulation of", "[run] duration"].iter().all(|words| !shown.contains(words)));
    }
}

#[test]
fn the_json_names_a_broken_assumption() {
    let folder = folder("verdicts-assumption");
    let text = run(&folder, "check write-lands-twice --profile sanlock_3_8_5 --json out.json", 0);
    assert_has(&text, &["Make sure that it cannot happen"]);
    assert_eq!(json(&folder.join("out.json"))["broken_assumptions"][0]["assumption"], "A13");
}

#[test]
fn a_bug_of_requests_that_the_file_never_makes_is_not_red() {
    let cut = "run.profile = 'sanlock_5_1'\ncluster.hosts = 2\nevent = [{ at = '60s', host = 'A', do = 'cut', lasts = '45s' }]";
    run(&with_file("verdicts-no-request", &format!("{cut}\nvm = [{{ name = 'db' }}]")), "check my.toml", 0);
    // lvmlockd does not wait for an owner.
    let group = "volume_group = [{ name = 'vg0' }]\nvolume = [{ name = 'db', on = 'A', standby = ['B'] }]";
    if is_wide() {
        run(&with_file("verdicts-no-request", &format!("{cut}\n{group}")), "check my.toml --property I-EX", 0);
    }
}

#[test]
#[ignore = "slow"]
fn the_settings_of_the_storage_and_the_manager_count_towards_durations() {
    run(&with_case("served-storage"), "check my.toml --property I-EX", 1);
    run(&with_case("short-link-cut"), "check my.toml", 0);
    if is_wide() {
        run(&with_case("slow-reconnect"), "check my.toml --property I-EX", 1);
    }
}

#[test]
fn a_setting_that_no_world_has_is_not_searched() {
    for (text, name) in [
        ("cluster.device = 'frozen'\nfaults.pause-host = {}", "a watchdog that pauses with its host"),
        ("storage = [{ kind = 'nfs', failed_writes = 'land' }]", "failed_writes"),
        ("host = [{}, { ids = { LS2 = 1 } }]\nlockspace = [{}, {}]", "host ids in further lockspaces"),
        ("host = [{}, { use_watchdog = false }]\nvolume_group = [{ name = 'g' }]", "volumes on other disks and hosts"),
        ("workload.waits_until_listed = true", "waits_until_listed"),
    ] {
        let scenario =
            scenarios::Scenario::parse("my", "my.toml", &format!("{text}\nexpect.beyond = true\nrun.heal = false"))
                .unwrap();
        let derived = scenarios::DerivedWorlds::of(&scenario, scenario.usual_profile()).unwrap();
        assert_eq!(derived.coverage(&derived.shapes(None)).unwrap().not_searched, [name]);
    }
    let text = run(&with_case("lvm-one-id"), "check my.toml --property I-LV", 1);
    assert_has(&text, &["The simulator found this", "Not searched: two owners"]);
}

#[test]
#[ignore = "slow"]
fn a_split_brain_that_only_the_test_of_recovery_causes_qualifies_the_verdict() {
    let folder = folder("derived-healing");
    let text = "cluster.hosts = 2\nlockspace = [{ leases = 'caw' }]\nfaults.power-loss = { every = '200s' }\n";
    for heals in [true, false] {
        std::fs::write(folder.join("my.toml"), format!("{text}run.heal = {heals}")).unwrap();
        let checked = Checked::of(&folder, "my.toml --profile sanlock_5_1");
        assert_eq!((checked.status, checked.first_lines().contains("`heal`")), (0, heals), "{}", checked.text);
    }
}

#[test]
fn only_fencing_by_an_honest_device_is_searched_as_a_power_loss() {
    for (device, crashes, status) in [("lies", 0, 1), ("honest", 1, 0), ("honest", 0, 3), ("none", 1, 3)] {
        let text = format!(
            "run.profile = 'sanlock_3_8_5'\nmanager.power_management = '{device}'\nvm = [{{ on = 'A' }}]\n\
             limits.crashes = {crashes}\nevent = [{{ at = '3min', host = 'A', do = 'fence-host' }}]"
        );
        let checked = Checked::of(&with_file("verdicts-fence", &text), "my.toml");
        assert_eq!(checked.status, status, "{}", checked.text);
    }
}

#[test]
#[ignore = "slow"]
fn each_end_of_the_pool_manager_can_interrupt_its_task() {
    let scenario = scenarios::Scenario::named("pool-crash-in-add").unwrap();
    let (text, _) = scenario.text.split_once("[expect]").unwrap();
    let text = text.lines().filter(|line| !line.starts_with("lasts")).collect::<Vec<_>>().join("\n");
    let search = |verb, power| {
        let text = format!("{}\n[manager]\npower_management = '{power}'", text.replace("kill-agent", verb));
        let checked = Checked::of(&with_file("verdicts-pool", &text), "my.toml --property I-XLEASE");
        let search = &checked.derived["searches"][0];
        assert!(search["kind"] == "pool" && search["within_file"] == true, "{search}");
        (checked.status, search["states"].as_u64().unwrap())
    };
    let (_, interrupted) = search("power-loss", "none");
    for (verb, power) in
        [("power-loss", "none"), ("kill-agent", "none"), ("kill-daemon", "none"), ("fence-host", "honest")]
    {
        assert_eq!(search(verb, power), (0, interrupted), "{verb}");
    }
    assert!(search("cut-link", "none").1 < interrupted);
    assert_eq!(search("cut-link", "honest").1, interrupted);
}
