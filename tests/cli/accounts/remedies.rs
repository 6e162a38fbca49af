//! Tests that an answer blames only what has acted in its run, and that its remedy does no harm.

use crate::support::own_file::with_file;
use crate::support::{assert_has, folder, leaselab_in, path, printed, read, root, run, unwrapped};

const VM: &str = "resource = [{ name = 'db' }]\nvm = [{ name = 'db', on = 'A', lease = 'db' }]\n\
                  run = { duration = '500s', heal = false }\n";
const OLD: &str = "--profile sanlock_3_8_5";
const SAFELY: &str = "how to change the io_timeout safely";

/// Returns the answer for a file whose seed 0 fails.
fn failure(name: &str, file: &str, options: &str) -> String {
    let folder = folder(&format!("remedies-{name}"));
    std::fs::write(folder.join("my.toml"), file).unwrap();
    unwrapped(&run(&folder, &format!("simulate my.toml --seed 0 {options}"), 1))
}

fn outage(hosts: &str, event: &str) -> String {
    format!("{VM}{hosts}\nevent = [{{ at = '150s', {event} }}]\nexpect.never = ['kill', 'reset']")
}

#[test]
#[ignore = "slow"]
fn no_remedy_has_an_io_timeout_that_is_too_long_for_the_watchdog() {
    for event in ["do = 'slow-io', latency = '22s..24s', lasts = '200s'", "do = 'cut', lasts = '90s'"] {
        for (watchdog, is_safe) in [(30, false), (60, true)] {
            let file = outage(&format!("cluster = {{ hosts = 2, watchdog = {watchdog} }}"), event);
            let text = failure("newcomer", &file, "--profile sanlock_5_1");
            let advised =
                |key| text.split_once(&format!("`{key} = ")).map(|(_, rest)| rest[..2].parse::<u32>().unwrap());
            assert!(is_safe || advised("watchdog_fire_timeout").is_some(), "{text}");
            assert!(
                2 * advised("io_timeout").unwrap() < advised("watchdog_fire_timeout").unwrap_or(watchdog),
                "{text}"
            );
            assert!(!text.contains("do not use an io_timeout"), "{text}");
        }
    }
}

#[test]
fn tune_warns_of_newcomers_by_the_stated_watchdog() {
    for (watchdog, longest) in [(30, Some(14)), (32, Some(15)), (33, None)] {
        let text = unwrapped(&run(root(), &format!("tune --length 90s --watchdog {watchdog}"), 0));
        match longest {
            Some(longest) => assert_has(&text, &[&format!("{watchdog} s, do not use an io_timeout above {longest}")]),
            None => assert!(!text.contains("do not use an io_timeout"), "{text}"),
        }
    }
}

#[test]
fn tune_warns_of_different_watchdogs_before_and_during_a_change() {
    let folder = folder("remedies-watchdogs");
    for more in ["", "--lvm", "--scenario my.toml"] {
        let text = run(&folder, &format!("tune --length 30s --watchdog 100 {more}"), 0);
        assert_has(&text, &["different watchdog timeouts can own the same lease. So first shut down"]);
    }
    for seconds in [60, 100] {
        let line = format!(
            "2024-01-01 10:00:00 100 [1]: sanlock daemon started 3.9.0 host a{seconds} (n{seconds}) io_timeout 10 \
             watchdog_fire_timeout {seconds}\n"
        );
        std::fs::write(folder.join(format!("n{seconds}.log")), line).unwrap();
    }
    let text = run(&folder, "tune n60.log n100.log --length 90s --watchdog 100", 0);
    assert_has(&text, &["different watchdog timeouts, from 60 to 100 s", "The figures are for 100 s"]);
}

#[test]
#[ignore = "slow"]
fn a_budget_that_ends_with_the_witness_decides_only_for_the_catalogue() {
    let folder = folder("remedies-budget");
    // With so many hosts, the witness takes far longer than the budget.
    let file = outage("cluster.hosts = 30", "do = 'cut', lasts = '100s'") + "\nexpect.sanlock_3_8_5 = { I-UP = 0 }";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    let text = unwrapped(&run(&folder, &format!("simulate my.toml {OLD} --budget 1ms"), 3));
    // On a very busy computer, the budget even stops a witness.
    let is_stopped = |text: &str| text.contains(" s of seed ");
    assert!(
        (text.contains("the budget was spent on the seeds") || is_stopped(&text)) && !text.contains("was not found"),
        "{text}"
    );
    let output = leaselab_in(&folder, &format!("simulate write-lands-twice {OLD} --budget 1ms"));
    assert!(output.status.success() || is_stopped(&unwrapped(&printed(&output))), "{}", printed(&output));
}

#[test]
#[ignore = "slow"]
fn a_kill_is_blamed_on_the_io_timeout_that_was_tested() {
    let mixed = "host = [{ io_timeout = 10 }, { io_timeout = 20 }]\nstorage = [{ fails_after = '150s' }]";
    let text = failure("mixed", &outage(mixed, "do = 'cut', lasts = '100s'"), OLD);
    assert_has(&text, &["Why it happened. io_timeout is 10 s on host A", "Give all hosts", SAFELY]);
    assert!(!text.contains("no_path_retry"), "{text}");
    let text = failure("default", &outage("cluster.io_timeout = 4", "do = 'cut', lasts = '45s'"), OLD);
    assert_has(&text, &["Go back to the default", SAFELY]);
}

#[test]
#[ignore = "slow"]
fn a_stray_write_before_a_clean_grant_is_not_blamed() {
    let file = "run = { duration = '900s', heal = false }\nworkload.processes = 0\nexpect.beyond = true
        cluster = { hosts = 2, starts = '0s..1s', use_watchdog = false }
        event = [
            { at = '50s', host = 'A', do = 'spawn' },
            { at = '50s', host = 'B', do = 'spawn' },
            { at = '59s', host = 'A', do = 'io', io = 'write', area = 'block', effect = '2s', answer = '1s' },
            { at = '60s', host = 'A', do = 'acquire-on' },
            { at = '105s', host = 'A', do = 'acquire-on' },
            { at = '400s', host = 'A', do = 'stall-daemon', lasts = '400s' },
            { at = '600s', host = 'B', do = 'acquire' },
        ]";
    for (property, effect) in [("I-EX", "'2s'"), ("I-EX", "'30s'"), ("I-WD", "'2s'")] {
        let text = failure("stray", &file.replace("'2s'", effect), &format!("{OLD} --property {property}"));
        assert!(text.contains("without a watchdog") && !text.contains("A13"), "{text}");
    }
    // A stray renewal rolls the delta lease back, but the host rejoins long before the stall.
    let renewal = file
        .replace("'block', effect = '2s'", "'delta', effect = '30s'")
        .replace("{ at = '105s',", "{ at = '380s', host = 'A', do = 'spawn' }, { at = '390s',");
    let text = failure("stray", &renewal, &format!("{OLD} --property I-EX"));
    assert!(text.contains("without a watchdog") && !text.contains("A13"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_short_cut_beside_a_power_loss_strands_no_vm() {
    for (seconds, is_stranded) in [(2, false), (30, false), (300, true)] {
        let file = format!(
            "{VM}expect.max_downtime = '60s'\nevent = [{{ at = '100s', do = 'cut', lasts = '{seconds}s' }}, \
             {{ at = '100s', host = 'A', do = 'power-loss' }}]"
        );
        let text = failure("stranded", &file, OLD);
        assert_eq!(text.contains("Use storage that outlives"), is_stranded, "{text}");
        assert_eq!(text.contains("must wait for 140 s"), !is_stranded, "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn the_downtime_after_a_death_is_explained_by_the_wait_for_the_lease() {
    let folder = folder("remedies-recipe");
    run(&folder, "scenario new host-dies -o my.toml", 0);
    let file = read(&folder.join("my.toml"));
    for (more, wait) in [("", "must wait for 140 s"), ("io_timeout = 5\n", "must wait for 100 s")] {
        let text = failure("death", &file.replace("[cluster]\n", &format!("[cluster]\n{more}")), "");
        assert_has(&text, &["node1 went down with the lease", wait, "Allow for that wait"]);
        assert!(!text.contains("could not trace") && !text.contains("look longer"), "{text}");
    }
    let text = failure("death", &file.replace("lease = \"vm1\"", "").replace("= \"60s\"", "= \"5s\""), "");
    assert!(!text.contains("must wait"), "{text}");
}

/// Returns the output for a failing file, after its advice has turned the gate green.
fn confirmed_advice(file: &str) -> String {
    let text = run(root(), &format!("simulate {file} --seed 0"), 1);
    let (_, command) = text.split_once("leaselab gate ").unwrap_or_else(|| panic!("{text}"));
    run(root(), &format!("gate {}", command.lines().next().unwrap()), 0);
    unwrapped(&text)
}

#[test]
#[ignore = "slow"]
fn the_advised_settings_turn_the_gate_green() {
    for (name, parts) in [
        ("no-lease", ["The VM has no lease", "sanlock then kills the VM", "--set lease=true"]),
        ("stays-paused", ["resume behaviour", "only if nobody starts", "--set resume=auto"]),
        ("slow-disk", ["takes up to 15 s", "189 s instead of 141 s", "--set io_timeout=16"]),
        ("paused-host", ["sanlock 3.8.5 has no setting for this", "171 s instead of 141 s", "--set watchdog=90"]),
    ] {
        assert_has(&confirmed_advice(&format!("tests/data/advice/{name}.toml")), &parts);
    }
}

#[test]
#[ignore = "slow"]
fn no_wait_is_advised_that_the_doctor_rejects() {
    let folder = folder("remedies-doctor");
    let file = "vm = [{}]\nrun.duration = '400s'\nevent = [{ at = '100s', do = 'cut', lasts = '120s' }]\n\
                expect.never = ['failed-write']";
    std::fs::write(folder.join("my.toml"), file).unwrap();
    // no_path_retry = 25 alone would prevent the I/O error, but can reset hosts with an io_timeout of 10.
    assert_has(&confirmed_advice(&format!("{} {OLD}", path(&folder, "my.toml"))), &["io_timeout=21,no_path_retry=30"]);
}

#[test]
#[ignore = "slow"]
fn without_a_cure_the_advice_names_what_was_tried() {
    let file = format!("{VM}event = [{{ at = '100s', host = 'A', do = 'power-loss' }}]\nexpect.max_downtime = '20s'");
    let text = failure("in-vain", &file, OLD);
    assert_has(&text, &["tried safe values of", "power_management", "io_timeout", "none prevented this"]);
}

#[test]
#[ignore = "slow"]
fn a_lease_is_advised_only_with_a_wait_that_ends_in_time() {
    let folder = folder("advice-lease-and-wait");
    for (storage, wait) in
        [("kind = 'nfs', hard = true, io = 'threads'", "soft=true"), ("no_path_retry = 'queue'", "no_path_retry=")]
    {
        let text = format!(
            "run = {{ profile = 'sanlock_3_8_5', duration = '12min' }}\nstorage = [{{ {storage} }}]\nvm = [{{ name = 'db' }}]\n\
             event = [{{ at = '6min', host = 'A', do = 'power-loss' }}]\nexpect.max_downtime = '5min'\n"
        );
        std::fs::write(folder.join("my.toml"), text).unwrap();
        assert_has(
            &run(&folder, "simulate my.toml --seed 0", 1),
            &[&format!("--set lease=true,{wait}"), "without fencing. Set "],
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_lease_on_sanlock_5_1_is_advised_with_the_wait_after_a_join() {
    let folder = folder("advice-lease-and-join");
    for (profile, has_bug) in [("sanlock_5_1", true), ("sanlock_3_8_5", false)] {
        let text = format!(
            "run = {{ profile = '{profile}', duration = '12min' }}\nvm = [{{ name = 'db' }}]\n\
             event = [{{ at = '6min', host = 'A', do = 'power-loss' }}]\nexpect.max_downtime = '5min'\n"
        );
        std::fs::write(folder.join("my.toml"), text).unwrap();
        let text = unwrapped(&run(&folder, "simulate my.toml --seed 0", 1));
        assert!(text.contains("--set lease=true") && text.contains("has just joined") == has_bug, "{text}");
    }
}

/// Returns the output for a VM whose host dies, after these `events`, and which is then down for too long.
fn slow_failover(name: &str, settings: &str, events: &str) -> String {
    let text = format!(
        "run = {{ profile = 'sanlock_3_8_5', duration = '12min' }}\n{settings}\n\
         event = [{events}{{ at = '6min', host = 'A', do = 'power-loss' }}]"
    );
    unwrapped(&run(&with_file(&format!("advice-{name}"), &text), "simulate my.toml --seeds 40", 1))
}

#[test]
#[ignore = "slow"]
fn the_advice_names_the_wait_of_each_storage_and_the_bug_of_each_release() {
    let settings =
        "storage = [{ no_path_retry = 'queue' }, { name = 'nas', kind = 'nfs', hard = true, io = 'threads' }]
        vm = [{ storage = 'nas' }]\nexpect.max_downtime = '5min'";
    assert_has(&slow_failover("storages", settings, ""), &["a lease", "`no_path_retry 16`", "set Retransmissions"]);
    let settings = settings.replace("no_path_retry = 'queue'", "kind = 'nfs', soft = true, timeo = 600, retrans = 6");
    assert_eq!(slow_failover("mounts", &settings, "").matches("set Retransmissions").count(), 1);
    let settings = "host = [{}, { profile = 'sanlock_5_1' }, {}]\nvm = [{}]\nexpect.max_downtime = '5min'";
    assert_has(&slow_failover("releases", settings, ""), &["--set lease=true", "has just joined"]);
}

#[test]
#[ignore = "slow"]
fn a_faster_failover_is_not_bought_with_new_harm() {
    let settings = "storage = [{ kind = 'nfs', hard = true, io = 'threads' }]\nvm = [{ lease = 'R1' }]
        expect.max_downtime = '140s'";
    assert_has(&slow_failover("hard-mount", settings, ""), &["--set io_timeout=", "set Retransmissions"]);
    let pinned = format!("host = [{}]", ["{ profile = 'sanlock_3_8_5' }"; 3].join(", "));
    for (limit, profile, hosts) in [(280, "sanlock_3_8_5", ""), (290, "sanlock_3_8_5", ""), (290, "hardened", &pinned)]
    {
        let file = format!(
            "run = {{ profile = '{profile}', duration = '12min' }}\ncluster = {{ io_timeout = 16, no_path_retry = 20 }}\n\
             vm = [{{ name = 'db', lease = 'R1' }}]\nexpect = {{ max_downtime = '{limit}s', never = ['kill'] }}\n{hosts}\n\
             event = [{{ at = '2min', do = 'cut', lasts = '93s' }}, {{ at = '6min', host = 'A', do = 'power-loss' }}]"
        );
        let text = unwrapped(&run(&with_file("advice-outage", &file), "simulate my.toml --seeds 40", 1));
        // The first kills the VM in the outage, and the second allows two owners with sanlock 5.1.1.
        assert!(!text.contains("`io_timeout = ") && !text.contains("set that to 30"), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_long_scenario_still_gets_a_shorter_io_timeout() {
    let file =
        "run = { profile = 'sanlock_3_8_5', duration = '24h' }\ncluster = { io_timeout = 20, no_path_retry = 29 }
        vm = [{ on = 'A', lease = 'R1' }]\nexpect.max_downtime = '190s'
        event = [{ at = '6min', host = 'A', do = 'power-loss' }]";
    assert_has(&failure("long", file, ""), &["`io_timeout = 10`"]);
}

#[test]
#[ignore = "slow"]
fn a_long_scenario_gets_no_io_timeout_that_kills_in_other_seeds() {
    // With io_timeout 10, the VM survives this outage in seeds 0 to 3, and is killed in seeds 4 and 5.
    let file = "run = { profile = 'sanlock_3_8_5', duration = '4h' }\ncluster = { io_timeout = 20, no_path_retry = 30 }
        vm = [{ on = 'A', lease = 'R1' }]\nexpect.max_downtime = '190s'
        event = [{ at = '70s', host = 'A', do = 'reads-fail', lasts = '68s' },
                 { at = '6min', host = 'A', do = 'power-loss' }]";
    assert_has(&failure("long-outage", file, ""), &["Set `io_timeout = 13`", "outages of up to 76 s"]);
}

#[test]
#[ignore = "slow"]
fn a_shorter_io_timeout_is_not_advised_if_it_kills_although_the_file_allows_that() {
    let fault = |verb, host, lasts| format!("{{ at = '1min', host = '{host}', do = '{verb}', lasts = '{lasts}s' }}, ");
    let advice = |cluster, limit, events: &str| {
        let settings = format!(
            "cluster = {{ {cluster} }}\nstorage = [{{ reconnect = '0s' }}]\nvm = [{{ on = 'A', lease = 'R1' }}]\nexpect.max_downtime = '{limit}s'"
        );
        slow_failover("allowed-kill", &settings, events)
    };
    let raised = "io_timeout = 20, no_path_retry = 30";
    for text in [
        advice(raised, 260, &fault("cut", 'A', 100)),
        advice("io_timeout = 10", 150, &(fault("cut", 'A', 55) + &fault("cut", 'C', 120))),
    ] {
        assert!(!text.contains("`io_timeout = "), "{text}");
    }
    // No formula covers this fault. The default would kill the VM in each run.
    assert_has(&advice(raised, 210, &fault("reads-fail", 'A', 100)), &["Set `io_timeout = 17`"]);
}
