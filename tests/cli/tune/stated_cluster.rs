//! The user states the cluster once. `tune` then gives tested settings and steps for it, and its files carry the
//! statement.

use crate::support::{depth, folder, is_deep, is_misuse, json, leaselab, leaselab_in, read, run, stdout, unwrapped};
use scenarios::{Case, Product, ProfileName, RunRequest, Scenario, Site, Transport};
use std::collections::BTreeSet;
use std::path::Path;
use tune::answer::{Answer, Current, Outages, answer};
use tune::formulas::Setting;
use tune::scenario::Trial;
use tune::statement::Statement;
use tune::wait::{Wait, fitting_mount};

#[track_caller]
fn check(text: &str, has: &[&str], lacks: &[&str]) {
    let text = unwrapped(text);
    for part in has {
        assert!(text.contains(part), "expected {part:?} in {text}");
    }
    for part in lacks {
        assert!(!text.contains(part), "expected no {part:?} in {text}");
    }
}

#[track_caller]
fn assert_is_short(text: &str) {
    let of_price = if unwrapped(text).contains("No safe wait outlasts the leases") { 3 } else { 0 };
    assert!(text.lines().count() <= 44 + of_price && text.lines().all(|line| line.len() <= 80), "{text}");
}

/// Whether one of the first seeds of a file fails with some settings, as a gate runs it.
pub(crate) fn is_red(file: &Path, settings: &str, seeds: u64) -> bool {
    let scenario = Scenario::parse("outage", "outage.toml", &read(file)).expect("it is well-formed");
    let scenario = scenario.to_judge_with(&settings.parse().expect("they are settings")).expect("it can have them");
    (0..seeds).any(|seed| {
        !RunRequest::of(&Case::new(&scenario, scenario.sanlock_profile(), seed)).run().outcome.verdict.holds()
    })
}

#[test]
#[ignore = "slow"]
fn a_hosted_engine_on_nfs_gets_settings_steps_and_a_gate() {
    let folder = folder("stated-hosted");
    let cluster = format!("--product ovirt-hosted --storage nfs --hosts {} --release 3.8.5", depth(2, 6));
    let text = run(&folder, &format!("tune --length 100s {cluster} --scenario filer.toml --json t.json"), 0);
    assert_is_short(&text);
    let has = [
        "an outage of 100 s kills each VM",
        "Set `io_timeout = 21` under [sanlock] in /etc/vdsm/vdsm.conf.d/zz-io_timeout.conf (required)",
        "`watchdog_interval = 42` under [spm] in /etc/vdsm/vdsm.conf.d/zz-watchdog_interval.conf (recommended)",
        // The engine refuses both as mount options.
        "Set Timeout 210 in each domain's Custom Connection Parameters (required)",
        "Set Retransmissions 6 in the same place (required)",
        "`mnt_options=timeo=210,retrans=6` in /etc/ovirt-hosted-engine/hosted-engine.conf",
        "oVirt's developers have tested oVirt only with io_timeout 10, and 4.3 has no setting for it.",
        "a test that passes still reports killed VMs",
    ];
    let lacks = ["multipath", "libvirt", "lvmlockd", "mount option"];
    check(&text, &has, &lacks);
    let has = [
        "--mode=global",
        "ovirt-ha-agent keeps io_timeout 10",
        "`vdsTimeout`",
        "24 outages, 8 lost hosts and 24 joins",
    ];
    check(&run(&folder, &format!("tune --length 100s {cluster} --verbose"), 0), &has, &lacks[..3]);
    assert_eq!(json(&folder.join("t.json"))["cluster"]["tests"]["joins"], 24);

    for old in ["io_timeout=10", "timeo=100", "retrans=3", "hard=true"] {
        assert!(is_red(&folder.join("filer.toml"), old, 4), "{old}");
    }
    if is_deep() {
        let gates = text.lines().filter_map(|line| line.strip_prefix("leaselab ")).collect::<Vec<_>>();
        run(&folder, &format!("{} --quick --fail-fast", gates[0]), 1);
        check(&run(&folder, &format!("{} --quick", gates[1]), 0), &["40 (kills_allowed_on)"], &[]);
    }
}

#[test]
#[ignore = "slow"]
fn libvirt_gets_both_places_of_the_io_timeout_and_a_boot_disk_keeps_its_queue() {
    let folder = folder("stated-libvirt");
    let text = run(&folder, "tune --length 100s --product libvirt --storage iscsi --hosts 2 --scenario o.toml", 0);
    assert_is_short(&text);
    let has = [
        "15 s to reconnect after the outage (measured on one test cluster",
        "With auto_disk_leases, set `io_timeout = 21` in /etc/libvirt/qemu-sanlock.conf",
        "joins at boot to `sanlock client add_lockspace -o 21`",
        "`no_path_retry 30` under overrides in /etc/multipath/conf.d/zz-no_path_retry.conf (required)",
        "boot disk `no_path_retry queue` under multipaths",
    ];
    let lacks = ["vdsm", "oVirt", "timeo="];
    check(&text, &has, &lacks);
    let steps = run(&folder, "tune --length 100s --product libvirt --storage iscsi --hosts 2", 0);
    check(&steps, &["stop libvirt's daemon with its sockets", "rem_lockspace -s"], &lacks);
    for settings in ["no_path_retry=16", "no_path_retry=queue"] {
        assert!(is_red(&folder.join("o.toml"), settings, 2), "{settings}");
    }
}

#[test]
fn no_setting_is_safe_if_sanlock_5_needs_an_io_timeout_of_30() {
    let folder = folder("stated-unsafe");
    let tune = |rest: &str, status| {
        run(&folder, &format!("tune --product ovirt --storage iscsi --hosts 2 --release 5.1.1 {rest}"), status)
    };
    let text = tune("--length 240s --scenario o.toml --json t.json --report p.html", 1);
    let has = ["No setting is safe", "of 24 simulated joins", "`--length 153s`", "`--watchdog 110`"];
    check(&text, &has, &["Set io_timeout", "vdsm.conf"]);
    check(&read(&folder.join("p.html")), &["No setting is safe", "back within 153 s"], &["vdsm.conf"]);
    assert!(json(&folder.join("t.json"))["recommended"].is_null() && !folder.join("o.toml").exists());
    // Two owners are too rare here for a few runs.
    check(&tune("--length 154s", 1), &["need io_timeout 30"], &[]);
    check(&tune("--length 400s", 1), &["No setting is safe", "`--length 153s`"], &[]);
    if is_deep() {
        check(&tune("--length 153s", 0), &["Set io_timeout to 29", "host_status"], &[]);
        check(&tune("--length 240s --watchdog 110", 0), &["Set io_timeout to 44"], &[]);
        check(
            &tune("--length 60s --io-timeout 40", 0),
            &["Set io_timeout to 29", "Today's io_timeout is not safe"],
            &[],
        );
    }
}

#[test]
fn a_mount_outlasts_the_outages_that_the_leases_survive_and_ends_before_a_reset() {
    for io_timeout in 10..=40 {
        let setting = Setting::new(f64::from(io_timeout));
        let seconds = Wait::Nfs(fitting_mount(&setting)).seconds();
        assert!((setting.survives().max(90.0)..=setting.longest_queue()).contains(&seconds), "{io_timeout}: {seconds}");
        assert_eq!(setting.is_outlasted_by(seconds), io_timeout <= 18, "{io_timeout}");
        let queued = Wait::of_multipath(&setting, false).after_renewal();
        assert_eq!(setting.is_outlasted_by(queued), io_timeout <= 19, "{io_timeout}");
    }
}

#[test]
fn the_quick_answer_says_what_it_has_assumed() {
    let folder = folder("stated-nothing");
    let text = run(&folder, "tune --length 90s --hosts 2 --scenario o.toml --verbose", 0);
    let has = [
        "timeo=163,retrans=7",
        "with auto_disk_leases",
        "boot disk",
        "oVirt's developers have tested oVirt only with io_timeout 10",
        "sanlock 3.8.5, no hosted engine in oVirt",
        "up to 15 s on iSCSI",
        "`--product ovirt --storage nfs`",
    ];
    check(&text, &has, &["mount option", "into maintenance"]);
    assert!(read(&folder.join("o.toml")).contains("hosts = 2"));
    assert!(is_red(&folder.join("o.toml"), "no_path_retry=queue", 1));
}

#[test]
fn a_new_scenario_carries_the_statement_into_its_advice() {
    let folder = folder("stated-new");
    for (options, product, storage) in [
        ("--product ovirt-hosted --storage nfs", Product::OvirtHosted, Transport::Nfs),
        ("lease --product libvirt --storage nfs", Product::Libvirt, Transport::Nfs),
        ("cluster --product ovirt --storage fc", Product::Ovirt, Transport::FibreChannel),
        ("lvm --storage iscsi", Product::Lvm, Transport::Iscsi),
        ("--product lvm --storage fc", Product::Lvm, Transport::FibreChannel),
    ] {
        let text = run(&folder, &format!("scenario new {options} --hosts a,b --release 5.1.1"), 0);
        let scenario = Scenario::parse("new", "new.toml", &text).expect("it is well-formed");
        assert_eq!(scenario.site(), Some(Site::new(product, storage, 2, ProfileName::Sanlock51)), "{options}");
    }

    let cluster = "--product libvirt --storage fc --hosts 2 --release 3.8.5 --reconnect 9s";
    let text = run(&folder, &format!("scenario new {cluster}"), 0).replace("lasts = \"300s\"", "lasts = \"100s\"");
    std::fs::write(folder.join("own.toml"), text + "[expect]\nnever = [\"kill\"]\n").expect("it can be written");
    check(&run(&folder, "simulate own.toml --seed 0", 1), &[&format!("`leaselab tune --length 100s {cluster}`")], &[]);
}

#[test]
fn advice_does_not_repeat_a_tune_whose_answer_is_in_the_file() {
    let folder = folder("stated-repeat");
    let file = trial(Product::Ovirt, Transport::Nfs, ProfileName::Sanlock385, 100.0).with_hosts(2).text();
    std::fs::write(folder.join("o.toml"), file.replace("[expect]", "[expect]\nmax_downtime = \"90s\""))
        .expect("it can be written");
    check(&run(&folder, "simulate o.toml --seed 0", 1), &[], &["leaselab tune"]);
    // With oVirt's threads, a hard mount gives two writers instead of a reset.
    std::fs::write(folder.join("o.toml"), file.replace("threads", "native")).expect("it can be written");
    check(
        &run(&folder, "simulate o.toml --seed 0 --set hard=true", 1),
        &["You set hard=true with --set", "Use the settings in the scenario's file"],
        &["leaselab tune"],
    );
}

#[test]
fn an_outage_of_five_minutes_needs_a_more_patient_manager() {
    let folder = folder("stated-manager");
    let file = trial(Product::Ovirt, Transport::Iscsi, ProfileName::Sanlock385, 300.0).text();
    std::fs::write(folder.join("o.toml"), file).expect("it can be written");
    assert!(is_red(&folder.join("o.toml"), "StorageDomainFailureTimeoutInMinutes=5", 24));
    assert!(!is_red(&folder.join("o.toml"), "io_timeout=53", 4));
}

#[test]
fn half_a_statement_and_an_impossible_one_are_refused() {
    is_misuse("tune --length 90s --product ovirt", &["--storage nfs|iscsi|fc"]);
    is_misuse("tune --length 90s --release 5.1.1", &["--product ovirt|"]);
    is_misuse("tune --length 90s --lvm --storage nfs", &["expected iscsi or fc"]);
    is_misuse("tune --length 90s --lvm --product ovirt --storage fc", &["expected --product lvm"]);
    is_misuse("tune --length 90s --product ovirt --storage nfs --no-path-retry 4", &["found nfs"]);
    is_misuse("scenario new endless-queue --product ovirt --storage nfs", &["endless-queue is about multipath"]);
    assert!(leaselab("tune --length 90s --lvm").status.success());
}

/// Returns the answer of `tune` for two hosts, in one line.
fn advice(folder: &Path, options: &str) -> String {
    unwrapped(&run(folder, &format!("tune --hosts 2 {options}"), 0).replace("\\\n", ""))
}

#[track_caller]
fn assert_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("expected {part:?} next in {text}")).1;
    }
}

#[test]
#[ignore = "slow"]
fn only_a_stated_release_ends_the_warning_of_sanlock_5() {
    let (folder, options) = (folder("stated-release"), "--length 300s --product ovirt --storage fc");
    let warning = "with sanlock 5.1.1, do not use an io_timeout above 29";
    check(&advice(&folder, options), &["Set io_timeout to 52", warning], &[]);
    check(&advice(&folder, &format!("{options} --release 3.8.5")), &[], &[warning]);
}

#[test]
fn a_join_during_the_outage_needs_the_wait_at_each_boot() {
    let options = "--length 100s --product libvirt --storage iscsi --release 5.1.1";
    let has = ["also at each later boot", "of 24 simulated joins during the outage failed"];
    check(&advice(&folder("stated-join"), options), &has, &[]);
}

#[test]
#[ignore = "slow"]
fn the_watchdog_is_set_and_verified_while_all_hosts_are_out() {
    let folder = folder("stated-watchdog");
    for (product, seconds, leave, join) in [
        ("ovirt", 180, "hosts into maintenance", "Activate the hosts"),
        ("ovirt-hosted", 20, "rem_lockspace", "systemctl reboot"),
        ("libvirt", 20, "rem_lockspace", "start libvirt"),
        ("lvm", 20, "--lockstop", "--lockstart"),
    ] {
        let options = format!("--length {seconds}s --product {product} --storage iscsi --release 5.1.1 --watchdog 70");
        let required = "`watchdog_fire_timeout = 70` in /etc/sanlock/sanlock.conf (required)";
        assert_order(
            &advice(&folder, &options),
            &[
                required,
                leave,
                "systemctl start wdmd sanlock",
                "put all old values back",
                "grep -w watchdog_fire_timeout=70",
                "/etc/multipath/conf.d",
                join,
            ],
        );
    }
}

#[test]
fn the_check_of_a_plan_fails_if_the_watchdog_was_not_raised() {
    let folder = folder("stated-check");
    let text = advice(&folder, "--length 150s --product ovirt --storage nfs --release 5.1.1 --watchdog 70");
    check(&text, &["leaselab doctor --etc /etc sanlock.out"], &[]);
    assert_order(&text, &["Edit each domain", "put all old values back", "its old Timeout and Retransmissions"]);
    for (seconds, exit) in [(60, 1), (70, 0)] {
        let status =
            format!("daemon n1\n    use_watchdog=1\n    watchdog_fire_timeout={seconds}\n    version_str=5.1.1\n");
        std::fs::write(folder.join("status"), status).expect("it can be written");
        run(&folder, "doctor --etc ROOT/tests/data/settings/watchdog-not-raised status", exit);
    }
}

#[test]
#[ignore = "slow"]
fn another_watchdog_needs_a_sanlock_after_3_8_5() {
    let folder = folder("stated-fixed-watchdog");
    for cluster in ["", "--product ovirt --storage iscsi", "--product ovirt --storage iscsi --release 3.8.5"] {
        let text = advice(&folder, &format!("--length 180s {cluster} --watchdog 120"));
        check(
            &text,
            &["needs a sanlock newer than 3.8.5", "always 60 s", "`watchdog_fire_timeout = 120`"],
            &["hosts with sanlock 3.8.5"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_queue_that_ends_within_the_outage_must_change() {
    let text = advice(&folder("stated-fail"), "--length 30s --product lvm --storage iscsi --no-path-retry fail");
    check(
        &text,
        &["`no_path_retry 16` under overrides in /etc/multipath/conf.d/zz-no_path_retry.conf (required)"],
        &["Nothing needs to change"],
    );
}

#[test]
fn hosts_leave_only_when_the_hosted_engine_is_down() {
    let text = advice(&folder("stated-leave"), "--length 100s --product ovirt-hosted --storage nfs");
    assert_order(
        &text,
        &[
            "keep the other options",
            "Give a new host these settings",
            "On the host that runs the hosted engine",
            "--vm-shutdown",
            "--vm-status",
            "begins with `r`",
            "rem_lockspace -s",
            "/etc/vdsm/vdsm.conf.d/",
        ],
    );
}

#[test]
fn domains_are_edited_while_a_host_is_up() {
    let text = advice(&folder("stated-domains"), "--length 100s --product ovirt --storage nfs");
    assert_order(&text, &["domains into maintenance", "Edit each domain", "hosts into maintenance", "vdsm.conf.d/"]);
}

#[test]
fn a_soft_mount_is_advised_only_with_its_risk() {
    let folder = folder("stated-soft");
    let risk = ["can corrupt data", "`cache='none'` and `error_policy='stop'`"];
    let text = advice(&folder, "--length 100s --product libvirt --storage nfs");
    check(&text, &risk, &["Do not mount"]);
    assert_order(&text, &["`soft` (recommended)", "begins with `r`", "rem_lockspace", "NFS 4 fails no I/O"]);
    assert_order(&text, &[risk[1], "Shut down all VMs", "Only if the conditions for `soft` hold, unmount"]);
    std::fs::write(folder.join("sanlock.conf"), "use_watchdog = 1\n").expect("it can be written");
    std::fs::write(folder.join("fstab"), "filer:/a /a nfs hard 0 0\n").expect("it can be written");
    for command in ["tune --length 100s", "explain nfs-soft-or-hard", "doctor --etc ."] {
        check(&run(&folder, command, 0), &risk, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn nfs_gets_its_grace_period_and_too_short_an_io_timeout_its_reason() {
    let folder = folder("stated-edges");
    check(&advice(&folder, "--length 30s --product ovirt --storage nfs"), &["grace period, such as 45 or 90 s"], &[]);
    let options = "--length 5s --product libvirt --storage fc --io-timeout 2 --watchdog 10 --release 5.1.1";
    check(&advice(&folder, options), &["Set io_timeout to 3", "too short for leaselab's fault model"], &[]);
}

#[test]
fn a_shorter_watchdog_requires_a_shorter_queue() {
    let folder = folder("stated-shorter-watchdog");
    let options = "--length 30s --product ovirt --storage iscsi --watchdog 30 --release 5.1.1 --scenario o.toml";
    let old = "io_timeout=10,no_path_retry=16,watchdog=60";
    let has = [
        "`no_path_retry 10` under overrides in /etc/multipath/conf.d/zz-no_path_retry.conf (required)",
        "`no_path_retry 16` today",
        "instead of 141 s",
        old,
    ];
    check(&advice(&folder, options), &has, &[]);
    assert!(!is_red(&folder.join("o.toml"), old, 2));
}

#[test]
fn a_longer_watchdog_does_not_count_for_today() {
    let folder = folder("stated-longer-watchdog");
    let text = advice(&folder, "--length 180s --watchdog 120 --report p.html");
    check(&text, &["instead of 141 s", "60 s today, and 120 s after"], &[]);
    check(&read(&folder.join("p.html")), &["the figure is 141"], &["the figure is 201"]);
    let text = stdout(&leaselab("tune --length 30s --watchdog 120 --no-path-retry 25"));
    check(&text, &["no_path_retry 25 can reset hosts until"], &[]);
}

#[test]
#[ignore = "slow"]
fn an_assumed_release_gets_the_condition_about_joins() {
    let folder = folder("stated-assumed-join");
    for (cluster, is_named) in [("libvirt", true), ("libvirt --release 3.8.5", false), ("lvm", false)] {
        let text = advice(&folder, &format!("--length 100s --storage iscsi --product {cluster}"));
        assert_eq!(text.contains("If you have sanlock 5.1.1, a host that joins during an outage"), is_named, "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn the_json_says_whether_the_watchdog_needs_a_later_release() {
    for (release, watchdog, expected) in [("3.8.5", 120, true), ("3.8.5", 60, false), ("5.1.1", 120, false)] {
        let folder = folder("stated-later-release");
        let options = format!("--release {release} --watchdog {watchdog} --json t.json");
        advice(&folder, &format!("--length 30s --product ovirt --storage iscsi {options}"));
        assert_eq!(json(&folder.join("t.json"))["cluster"]["needs_later_release"], expected, "{options}");
    }
}

#[test]
fn longer_outages_never_get_a_shorter_io_timeout() {
    for storage in Transport::ALL {
        let statement = Statement::new(Site::new(Product::Ovirt, storage, 3, ProfileName::Sanlock385), None);
        let advised = |high: u32| {
            let length = format!("10s..{high}s").parse().expect("it is a range");
            let (outages, _) = Outages::Assumed { rate: 0.25, length }.with_reconnect(&statement);
            answer(&outages, Current::of(&[]), 60.0, 0.1).recommended.expect("an io_timeout is long enough")
        };
        let all = [40, 60, 80, 100, 120, 160].map(advised);
        assert!(all.is_sorted() && all[0] < all[5], "{storage:?}: {all:?}");
    }
}

#[test]
#[ignore = "slow"]
fn an_io_timeout_that_is_unsafe_for_a_join_must_be_lowered() {
    let options = "--product ovirt --release 5.1.1 --length 30s --storage iscsi --io-timeout 30";
    check(&advice(&folder("stated-lowered"), options), &["zz-io_timeout.conf (required)"], &[]);
}

#[test]
#[ignore = "slow"]
fn the_required_settings_are_enough_if_either_of_two_would_do() {
    let folder = folder("stated-either");
    let text = advice(&folder, "--product ovirt --storage nfs --io-timeout 20 --length 40s --scenario o.toml");
    assert!(is_red(&folder.join("o.toml"), "timeo=100,retrans=3", 24));
    check(&text, &["Parameters (recommended)", "in the same place (required)"], &[]);
}

#[test]
#[ignore = "slow"]
fn a_mount_must_outlast_each_outage_that_the_leases_survive() {
    let folder = folder("stated-range");
    for (length, has) in [
        ("10s..60s", ["Keep io_timeout at 10", "in the same place (required)", "up to 68 s to reconnect"]),
        ("exponential:45s", ["Keep io_timeout at 10", "in the same place (required)", "Parameters (recommended)"]),
        ("10s..100s", ["Set io_timeout to 17", "in the same place (required)", "Parameters (required)"]),
    ] {
        let text = advice(&folder, &format!("--product ovirt --storage nfs --outages 0.25 --length {length}"));
        check(&text, &has, &["Nothing needs to change"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_wait_is_required_only_if_it_does_not_fit() {
    let folder = folder("stated-fits");
    // With today's timeo, the advised retrans would outlast the watchdog.
    let text = advice(&folder, "--product ovirt --storage nfs --io-timeout 7 --length 20s");
    check(&text, &["Parameters (required)"], &[]);
    let text = advice(&folder, "--product ovirt --storage iscsi --outages 0.05 --length 10s..100s --no-path-retry 12");
    check(&text, &["your no_path_retry 12 fits"], &["(required)"]);
}

/// Returns the untested advice for three hosts.
fn trial(product: Product, storage: Transport, profile: ProfileName, seconds: f64) -> Trial {
    let statement = Statement::new(Site::new(product, storage, 3, profile), None);
    let (outages, _) = Outages::ToSurvive { seconds }.with_reconnect(&statement);
    let usual = answer(&outages, Current::of(&[]), 60.0, 0.1);
    let answer = Answer { statement: Some(statement), is_for_lvm: product == Product::Lvm, ..usual };
    Trial::of(&answer, &outages, None).expect("an io_timeout is long enough")
}

fn all_cases() -> Vec<(Site, f64)> {
    let mut cases = Vec::new();
    for product in Product::ALL {
        for storage in
            Transport::ALL.into_iter().filter(|storage| (product, *storage) != (Product::Lvm, Transport::Nfs))
        {
            for profile in [ProfileName::Sanlock385, ProfileName::Sanlock51] {
                cases.extend(
                    [30.0, 90.0, 180.0, 300.0].map(|seconds| (Site::new(product, storage, 3, profile), seconds)),
                );
            }
        }
    }
    cases
}

#[test]
#[ignore = "slow"]
fn the_printed_comparison_counts_the_time_to_reconnect_once() {
    let here = folder("tune-reconnect-once");
    let text = run(&here, "tune --length 90s --product ovirt --storage iscsi --verbose", 0);
    let command = text.lines().find_map(|line| line.trim().strip_prefix("leaselab what-if ")).expect("it has one");
    check(command, &["--outage 105s", "reconnect=0s"], &[]);
    check(&run(&here, &format!("what-if {command} --seeds 20"), 0), &["kills no VMs", "Consider io_timeout 19"], &[]);
}

#[test]
#[ignore = "slow"]
fn advice_that_accepts_a_loss_claims_no_margin() {
    let command = "tune --length 30s..200s --outages 2 --accept 1 --product ovirt --storage iscsi";
    check(&run(&folder("tune-no-margin"), command, 0), &["does not survive every outage"], &["It leaves 5 s"]);
}

#[test]
fn the_pairs_of_vdsm_have_the_limits_of_the_table() {
    let text = run(&folder("tune-pairs-of-vdsm"), "tune --length 143s --domains 2 --verbose", 0);
    check(&text, &["no_path_retry 24 is above 23", "no_path_retry 40 is above 33"], &[]);
}

mod on_request {
    use super::*;

    /// The environment variable `CLUSTERS` chooses those whose options contain it.
    #[test]
    #[ignore = "minutes: cargo test --test cli each_cluster -- --ignored --nocapture"]
    #[expect(clippy::disallowed_methods, reason = "a test has no arguments")]
    fn each_cluster_gets_a_green_gate_or_is_told_that_no_setting_is_safe() {
        let (folder, wanted) = (folder("stated-all"), std::env::var("CLUSTERS").unwrap_or_default());
        let (mut gates, mut joins, mut files) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
        for (site, seconds) in all_cases() {
            let options = format!("{} --length {seconds}s", site.options());
            if !options.contains(&wanted) {
                continue;
            }
            let output = leaselab_in(&folder, &format!("tune {options} --scenario o.toml --force"));
            let text = stdout(&output);
            println!("{options}: {}", text.lines().find(|line| !line.starts_with("With ")).unwrap_or_default());
            if !output.status.success() {
                check(&text, &["No setting is safe", "a host that has just joined"], &[]);
                continue;
            }
            // Neither comments nor `[site]` change a run.
            let runs_of = |file: &str| {
                let is_idle = |line: &&str| ["#", "product =", "storage ="].iter().any(|start| line.starts_with(start));
                file.lines().filter(|line| !is_idle(line)).collect::<String>()
            };
            if gates.insert(runs_of(&read(&folder.join("o.toml")))) {
                let name = format!("{}-{}-{}-{seconds}.toml", site.product.id(), site.storage.id(), site.release());
                std::fs::rename(folder.join("o.toml"), folder.join(&name)).expect("it can be renamed");
                files.push(name);
            }
            // A join has no outage, so only the timeouts and the client matter.
            let trial = trial(site.product, site.storage, site.profile, seconds);
            if joins.insert((site.product == Product::Lvm, site.profile.id(), trial.advised.0.io_timeout as u32)) {
                std::fs::write(folder.join("join.toml"), trial.text_of_join()).expect("it can be written");
                run(&folder, "simulate join.toml --seeds 0..1000 --jobs 1", 0);
            }
        }
        println!("{} joins\n{}", joins.len(), run(&folder, &format!("gate {} --jobs 1", files.join(" ")), 0));
    }
}
