//! A file means what it says, and a green result states what it has assumed.

use crate::gate::accepted::case;
use crate::support::own_file::with_file;
use crate::support::{assert_has, json, read, root, run, unwrapped};

#[test]
#[ignore = "slow"]
fn the_name_of_a_file_changes_neither_its_runs_nor_its_verdict() {
    let text = "cluster.hosts = 2\nvm = [{ on = 'A', lease = 'R1' }]\nrun.duration = '400s'\nexpect.never = ['kill']\n\
                event = [{ at = '100s', do = 'cut', host = 'A', lasts = '10s' }, { at = '105s', do = 'cut', lasts = '200s' }]\n";
    let folder = with_file("names", text);
    let digest = |name: &str| {
        std::fs::write(folder.join(name), text).unwrap();
        run(&folder, &format!("gate ./{name} --seeds 1 --profile hardened -q --json out.json"), 1);
        json(&folder.join("out.json"))["results"].as_array().unwrap().last().unwrap()["digest"].clone()
    };
    let usual = digest("my.toml");
    for name in ["generated-7-small.toml", "generated-7", "sequence-classic", "shared+caw", "power-loss.toml"] {
        assert_eq!(digest(name), usual, "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn green_names_what_real_hosts_would_not_do() {
    for (name, warning, setting) in [
        ("short-watchdog", "sanlock 3.8.5 always has 60 s", "--profile sanlock_5_1"),
        ("nfs", "assume that a failed write never lands", "--set failed_writes=vanish"),
        ("nfs", "assume that a failed write never lands", "--set server=restarts"),
        ("nfs", "but oVirt uses io", "--set io=native"),
        ("one-host", "the cluster has one host", ""),
    ] {
        let folder = with_file(name, &case(name));
        assert_has(&run(&folder, "gate my.toml --seeds 2 --json out.json", 0), &[warning]);
        assert_has(&json(&folder.join("out.json"))["tested"][0]["warnings"].to_string(), &[warning]);
        assert_has(&run(&folder, "simulate my.toml --seeds 2", 0), &[warning]);
        if !setting.is_empty() {
            assert!(!unwrapped(&run(&folder, &format!("gate my.toml --seeds 2 {setting}"), 0)).contains(warning));
        }
    }
}

#[test]
fn green_on_a_hard_mount_names_the_io_mode() {
    let text = run(&with_file("hard", &case("nfs")), "gate my.toml --seeds 2 --set hard=true,outage=500s", 0);
    assert_has(&text, &["but oVirt uses io = \"threads\""]);
    assert!(!unwrapped(&text).contains("a failed write"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_file_for_ovirt_on_nfs_has_its_io_mode() {
    let folder = with_file("threads", "");
    for (product, has_threads) in [("ovirt", true), ("libvirt", false)] {
        run(&folder, &format!("tune --length 100s --product {product} --storage nfs --scenario {product}.toml"), 0);
        assert_eq!(read(&folder.join(format!("{product}.toml"))).contains("io = \"threads\""), has_threads);
    }
}

#[test]
fn a_length_without_effect_is_named() {
    for (name, verb, status) in [("short-split", "split", 1), ("both-restart", "kill-wdmd", 0)] {
        let text = run(&with_file(name, &case(name)), "gate my.toml --seeds 1 --profile hardened", status);
        assert_has(&text, &[&format!("lasts under [[event]] {verb} has no effect")]);
        assert!(!unwrapped(&text).contains("kill-daemon has no effect"), "{text}");
    }
}

#[test]
fn high_latency_is_not_called_repaired() {
    let text = run(&with_file("latency", &case("slow-disk")), "gate my.toml --seeds 8", 1);
    assert_has(&text, &["blocked while the latency was up to 15 s", "beyond the io_timeout of 10 s"]);
}

#[test]
fn only_a_tear_within_a_record_disables_checks() {
    let folder = with_file("tears", &read(&root().join("examples/three-faults.toml")));
    let text = run(&folder, "simulate my.toml --profile hardened --seeds 4 --verbose", 0);
    assert!(text.contains(" torn") && !text.contains("damaged-area"), "{text}");
    let folder = with_file("tears", "faults.torn-inside.one_in = 1\nrun.duration = '2min'\nexpect.beyond = true\n");
    assert_has(&run(&folder, "simulate my.toml --profile hardened --seed 0 --property I-EX -v", 0), &["damaged-area"]);
}
