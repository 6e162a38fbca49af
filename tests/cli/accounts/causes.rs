//! Files whose cause or advice was once wrong.

use crate::support::own_file::edit;
use crate::support::own_file::with_file;
use crate::support::{assert_has, cases, folder, read, run, unwrapped};

/// Returns the output of a failing simulation, after the gate that it names has passed.
fn confirmed(group: &str, words: &str) -> String {
    let folder = cases(&format!("causes-{}", words.split('.').next().unwrap()), group);
    let text = run(&folder, &format!("simulate {words}"), 1);
    let (_, command) = text.split_once("leaselab gate ").unwrap_or_else(|| panic!("{text}"));
    run(&folder, &format!("gate {}", command.lines().next().unwrap()), 0);
    unwrapped(&text)
}

#[track_caller]
fn assert_lacks(text: &str, part: &str) {
    assert!(!unwrapped(text).contains(part), "{part}: {text}");
}

#[test]
#[ignore = "slow"]
fn advice_for_random_outages_passes_its_gate() {
    let text = confirmed("verdicts", "random-cuts.toml --seed 7000000000122 --property I-UP");
    assert_has(&text, &["`io_timeout = 19`", "`no_path_retry 28`", "for 70 seconds, from 3:16 on", "slower failover"]);
    let text = confirmed("verdicts", "random-outages.toml --seed 13 --property I-UP");
    assert_has(&text, &["`io_timeout = 30`", "joins two outages"]);
}

#[test]
#[ignore = "slow"]
fn an_io_error_is_blamed_on_the_wait_that_has_ended() {
    let text = confirmed("verdicts", "nfs-takeover.toml --seed 0");
    assert_has(&text, &["The mount (timeo=100,retrans=3) fails I/O"]);
    assert_lacks(&text, "io_timeout is 10");
    let text = confirmed("rulings", "lockspace-timeout-advice.toml --seed 0");
    assert_has(&text, &["multipath's queue"]);
    assert_lacks(&text, "`io_timeout = ");
}

#[test]
#[ignore = "slow"]
fn advice_states_that_leases_are_still_lost() {
    let text = confirmed("verdicts", "lvm-outage.toml --seed 7000000000017 --property I-UP");
    assert_has(&text, &["still loses its leases", "kill_command=true"]);
}

#[test]
#[ignore = "slow"]
fn an_operator_can_follow_the_advice_in_the_product_of_the_file() {
    assert_has(&confirmed("outside", "libvirt-leave.toml --seed 0"), &["`virsh resume`"]);
    let text = confirmed("outside", "ovirt-nfs-options.toml --seed 0");
    assert_has(&text, &["Set Timeout 100 in each domain", "set Retransmissions 8"]);
    assert_lacks(&text, "mount options");
    assert_has(&confirmed("outside", "nfs4-hard.toml --seed 0"), &["the host can still be reset"]);
    let folder = cases("causes-timers", "outside");
    assert_lacks(&run(&folder, "simulate retry-interval.toml --seed 0", 1), "ShortInterval");
    let slow =
        "run.profile = 'sanlock_3_8_5'\nmanager.TimeoutToResetVdsInSeconds = 300\nmanager.power_management = 'honest'
        vm = [{}]\nevent = [{ at = '6min', host = 'A', do = 'power-loss' }]\nexpect.max_downtime = '200s'";
    std::fs::write(folder.join("my.toml"), slow).unwrap();
    assert_has(&run(&folder, "simulate my.toml --seed 0", 1), &["restart ovirt-engine"]);
}

#[test]
fn an_outage_that_is_longer_than_the_limit_is_its_own_cause() {
    let text = run(&cases("causes-long-outage", "new-user"), "simulate vm-outage.toml --set outage=70s --seed 0", 1);
    assert_has(&text, &["The storage was away for more than the 60 s"]);
}

#[test]
fn two_bugs_with_one_fix_have_their_own_explanations() {
    let text = run(&folder("causes-newcomer"), "simulate newcomer-no-fault --profile sanlock_5_1 --property I-EX", 0);
    assert_has(&text, &["has not seen an owner renew since it joined", "below half of the watchdog timeout"]);
    assert_lacks(&text, "long-dead");
}

#[test]
#[ignore = "slow"]
fn tested_advice_is_not_repeated_as_untested() {
    let text = run(&folder("causes-no-watchdog"), "simulate lvm-storage-lost-no-watchdog", 0);
    assert_eq!(unwrapped(&text).matches("a watchdog device").count(), 1, "{text}");
}

#[test]
#[ignore = "slow"]
fn check_names_the_bug_and_its_program() {
    let folder = cases("causes-check", "new-user");
    assert_has(&run(&folder, "check crashes.toml", 1), &["mistakes a ballot that its host won before its last join"]);
    std::fs::copy(folder.join("vm-outage.toml"), folder.join("my.toml")).unwrap();
    edit(&folder, |text| text.replace("\"45s\"", "\"150s\""));
    assert_has(&run(&folder, "check my.toml --report out.html", 1), &["libvirt resumes a paused VM"]);
    assert_lacks(&read(&folder.join("out.html")), "sanlock needs a fix");
}

#[test]
#[ignore = "slow"]
fn only_an_outage_that_the_vm_had_is_its_cause() {
    let start = "run = { profile = \"sanlock_5_1\", duration = \"12min\" }\ncluster = { hosts = 2 }\n\
        vm = [{ name = \"db\", on = \"A\", lease = \"R1\" }]\n";
    let crash = r#"{ at = "4min", host = "A", do = "power-loss" }"#;
    let elsewhere = r#"{ at = "3min", do = "cut", storage = "s2", lasts = "400s" }"#;
    for rest in [
        format!("event = [{crash}]\nexpect.max_downtime = \"500ms\""),
        format!(
            "storage = [{{ name = \"s1\" }}, {{ name = \"s2\" }}]\nevent = [{elsewhere}, {crash}]\nexpect.max_downtime = \"130s\""
        ),
    ] {
        let text = run(&with_file("unrelated-outage", &format!("{start}{rest}")), "simulate my.toml --seeds 2", 1);
        assert_has(&text, &["io_timeout"]);
        assert_lacks(&text, "The storage was away");
    }
}

#[test]
#[ignore = "slow"]
fn a_quiet_check_writes_the_cause_into_its_page() {
    let folder = cases("causes-quiet", "new-user");
    run(&folder, "check vm-outage.toml --set outage=150s --report page.html --quiet", 1);
    assert_has(&read(&folder.join("page.html")), &["libvirt resumes a paused VM"]);
}
