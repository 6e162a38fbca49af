//! `what-if` agrees with the formulas of `tune`, and with what other commands say of the same runs.

use crate::support::{folder, leaselab_in, read, stdout, unwrapped};
use serde_json::Value;
use std::path::Path;
use tune::formulas::Setting;
use tune::length::Length;

fn what_if(folder: &Path, arguments: &str) -> Value {
    let output = leaselab_in(folder, &format!("what-if {arguments} --json out.json"));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).lines().all(|line| line.len() <= 80), "{output:?}");
    serde_json::from_slice(&std::fs::read(folder.join("out.json")).expect("it was written")).expect("it is JSON")
}

fn covers(estimate: &Value, expected: f64) -> bool {
    estimate["low"].as_f64() <= Some(expected) && Some(expected) <= estimate["high"].as_f64()
}

#[test]
#[ignore = "slow"]
fn a_thousand_outages_agree_with_the_formulas() {
    let folder = folder("what-if-formulas");
    let outage = "# One outage.\n[cluster]\nhosts = 1\n[workload]\nprocesses = 0\n[[event]]\nat = '100s..300s'\nhost = 'A'\n\
                  do = 'cut'\nlasts = '40s..180s'\n[run]\nduration = '300s'\n";
    std::fs::write(folder.join("outage.toml"), outage).expect("it can be written");
    let found = what_if(&folder, "outage.toml --set io_timeout=10 --set io_timeout=20");
    for (column, io_timeout) in [10.0, 20.0].into_iter().enumerate() {
        let expected = Setting::new(io_timeout).kills(&Length::Between { low: 40.0, high: 180.0 });
        assert!(covers(&found["columns"][column]["lost_leases"], expected), "{expected}: {found}");
    }
}

#[test]
#[ignore = "slow"]
fn an_incident_says_which_setting_would_have_saved_its_machines() {
    let folder = folder("what-if-incident");
    let files =
        ["1.sanlock.log", "1.status-D", "2.sanlock.log"].map(|it| format!("ROOT/tests/data/samples/incident/node{it}"));
    leaselab_in(&folder, &format!("scenario import {} -o i.toml", files.join(" ")));
    let answer = |sets: &str| what_if(&folder, &format!("i.toml --seeds 0..20 {sets}"))["answer"].clone();
    // The outage lasted up to 143 s, and the last renewal may be two io_timeouts older. That is more than 8 times 20 s.
    assert!(answer("--set io_timeout=15").to_string().contains("none of these settings is sure to save the VMs"));
    assert_eq!(
        answer("--set io_timeout=10 --set io_timeout=30 --set io_timeout=20 --set io_timeout=25"),
        "io_timeout=30 and io_timeout=25 each would have saved the VMs"
    );
    assert_eq!(
        answer("--set io_timeout=25,no_path_retry=queue --set io_timeout=30"),
        "io_timeout=30 would have saved the VMs; with io_timeout=25,no_path_retry=queue, I/O waits so long that a long \
         outage can reset hosts"
    );

    let lucky = stdout(&leaselab_in(&folder, "what-if i.toml --seeds 0..5 --set io_timeout=20 --set io_timeout=25"));
    assert!(unwrapped(&lucky).contains("Lost at the logged moment none none"), "{lucky}");

    // One machine is never started again. The other one waits as long as the page of the incident says.
    let text = stdout(&leaselab_in(&folder, "what-if i.toml --seeds 0..20 --set io_timeout=25 --verbose"));
    let row = |title: &str| unwrapped(text.lines().find_map(|line| line.strip_prefix(title)).expect("it has the row"));
    assert!(row("Downtime, worst 1 %").starts_with("over ") && !text.contains('?'), "{text}");
    let seconds = row("Stop to restart, median").split(' ').next().and_then(|number| number.parse::<u32>().ok());
    assert!(seconds.is_some_and(|seconds| seconds.abs_diff(61) <= 3), "{text}");
}

#[test]
fn the_page_has_a_chart_with_the_winner_and_no_rows_of_zeros() {
    let folder = folder("what-if-page");
    what_if(
        &folder,
        "vm-storage-loss --outage 143s --set io_timeout=10 --set io_timeout=25 --seeds 0..20 --report p.html",
    );
    let page = read(&folder.join("p.html"));
    for part in [
        "<h3>VMs killed per run</h3>",
        "<div class=meter><i style='width:100.0%'>",
        "<p class='best'><span>io_timeout=25 <i class='badge '>best</i>",
        "<tr class='rec'><th scope=row>io_timeout=25",
        "No run had a host reset or two owners of a lease.",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!page.contains("0.00") && !page.contains("Hosts reset"), "{page}");
}

#[test]
fn the_hardened_engine_is_not_offered_as_a_product() {
    let output = leaselab_in(
        &folder("what-if-hardened"),
        "what-if power-loss --set io_timeout=5 --seeds 0..2 --profile hardened",
    );
    assert!(unwrapped(&stdout(&output)).contains("cannot be installed"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn each_kind_of_setting_has_its_effect_whatever_the_threads() {
    let folder = folder("what-if-effects");
    let two_owners =
        &what_if(&folder, "daemon-crash --seeds 0..1 --set io_timeout=10")["columns"][1]["two_owners_seconds"];
    assert_eq!(two_owners["value"].as_f64().map(f64::round), Some(77.0));
    let command = "vm-storage-loss --seeds 0..30 --set no_path_retry=queue";
    let queued = what_if(&folder, &format!("{command} --jobs 1"));
    assert_eq!([0, 1].map(|column| queued["columns"][column]["resets"]["value"].as_f64()), [Some(0.0), Some(1.0)]);
    assert_eq!(queued, what_if(&folder, &format!("{command} --jobs 3")));
    let answer = |set: &str| what_if(&folder, &format!("vm-back-too-late --seeds 0..40 --set {set}"))["answer"].clone();
    assert_eq!(answer("watchdog=30,no_path_retry=12"), "watchdog=30,no_path_retry=12 has the shortest downtime");
    assert_eq!(answer("TimeoutToResetVdsInSeconds=200"), "The current setting has the shortest downtime");
}

#[test]
fn a_wrong_setting_is_misuse_in_one_line() {
    let folder = folder("what-if-misuse");
    for (arguments, words) in [
        ("vm-storage-loss --set io_timeout", "as in io_timeout=20"),
        ("vm-storage-loss --set io_timeout=1", "io_timeout: expected"),
        ("vm-storage-loss --set io_timout=20", "did you mean io_timeout?"),
        ("vm-storage-loss --set colour=20", "none of io_timeout, watchdog"),
        ("vm-storage-loss --set no_path_retry=x", "a number, fail or queue"),
        ("vm-storage-loss --set watchdog=30 --seeds 5..5", "--seeds"),
        ("vm-power-loss --set io_timeout=20 --outage 90s", "expected an [[event]] with do = \"cut\""),
        ("vm-storage-loss --set io_timeout=20 --outage 8000h", "--outage: expected at most"),
        ("power-loss --set VdsRefreshRate=5", "without [[vm]]"),
    ] {
        let output = leaselab_in(&folder, &format!("what-if {arguments}"));
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(2) && error.lines().count() == 1 && error.contains(words),
            "{arguments}: {error}"
        );
    }
}

#[test]
fn each_mount_has_its_own_price_with_each_choice() {
    use explain::settings::{HARD_RISK, NFS_3_LATE_WRITES, NFS_4_RESETS, SOFT_LATE_WRITES};
    let folder = folder("what-if-nfs");
    let check = |[one, two]: [&str; 2], options: &str, expected: &[(&str, &str)]| {
        let text = format!(
            "storage = [{{ name = 'a', kind = 'nfs'{one} }}, {{ name = 'b'{two} }}]\nrun.duration = '60s'\n\
             vm = [{{ lease = 'R1', storage = 'a' }}, {{ storage = 'b' }}]"
        );
        std::fs::write(folder.join("n.toml"), &text).expect("it can be written");
        let expected = expected.iter().map(|(place, price)| format!("Storage {place}: {price}"));
        assert_eq!(
            what_if(&folder, &format!("n.toml {options} --seeds 1"))["warnings"],
            Value::from_iter(expected),
            "{text}"
        );
    };
    check(["", ""], "--sweep kill_grace=40", &[("a", SOFT_LATE_WRITES), ("a", NFS_3_LATE_WRITES), ("a", NFS_4_RESETS)]);
    check(
        [", hard = true", ", kind = 'nfs', vers = '4.2'"],
        "--set io=threads",
        &[("a (io=threads)", NFS_3_LATE_WRITES), ("a (as it is)", HARD_RISK), ("b", NFS_4_RESETS)],
    );
    check(
        [", vers = '4.2'", ""],
        "--set vers=3",
        &[("a (vers=3)", SOFT_LATE_WRITES), ("a (vers=3)", NFS_3_LATE_WRITES), ("a (as it is)", NFS_4_RESETS)],
    );
}
