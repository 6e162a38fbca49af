//! The price of a remedy: the table of failures, the cost of the change, and the report that begins with both.

use super::clusters::edit;
use crate::support::{assert_has, folder, json, read, run, unwrapped};
use serde_json::Value;
use std::path::{Path, PathBuf};

const REMEDY: &str = "io_timeout=19,no_path_retry=28,skip_fencing_if_sd_active=true";
const INTERVAL: &str = "HostStorageLeaseAliveCheckingInterval=228";

fn cluster(test: &str, product: &str) -> PathBuf {
    let folder = folder(&format!("price-{test}"));
    run(&folder, &format!("scenario new --product {product} --storage iscsi -o leases/"), 0);
    std::fs::create_dir(folder.join("pages")).unwrap();
    folder
}

/// Returns the text of a red gate, its remedy, and the body of its report.
fn red(folder: &Path) -> (String, Value, String) {
    let text = run(folder, "gate leases --quick --json red.json --report pages", 1);
    (text, json(&folder.join("red.json"))["remedies"][0].clone(), body(folder))
}

fn body(folder: &Path) -> String {
    read(&folder.join("pages/index.html")).split_once("<body").unwrap().1.to_owned()
}

fn assert_in_order(text: &str, parts: &[&str]) {
    let places =
        parts.iter().map(|part| text.find(part).unwrap_or_else(|| panic!("{part}: {text}"))).collect::<Vec<_>>();
    assert!(places.is_sorted(), "{parts:?}: {places:?}");
}

#[test]
#[ignore = "slow"]
fn the_table_has_each_failure_with_the_figures_of_its_gates() {
    let folder = cluster("table", "ovirt");
    let (text, remedy, page) = red(&folder);
    // So many words had README's red gate before it had this table.
    assert!(text.split_whitespace().count() <= 522, "{text}");
    assert!(!text.contains("The price") && !text.contains("split brains"), "{text}");
    assert_has(
        &unwrapped(&text),
        &["all VMs must stop", "no host reboots", "oVirt 4.3", "own disk timeout", "Steps: pages/index.html"],
    );

    let confirmed = run(&folder, &format!("gate leases --quick --set {REMEDY},{INTERVAL}"), 0);
    let failures = remedy["failures"].as_array().unwrap();
    assert_eq!(failures.len(), 6);
    let seconds = |fate: &Value| fate["downtime_seconds"].as_i64().unwrap();
    assert!(failures.iter().map(|it| seconds(&it["today"]) - seconds(&it["with_remedy"])).is_sorted());
    for failure in failures {
        let (name, after) = (failure["scenario"].as_str().unwrap(), &failure["with_remedy"]);
        let row = |text: &str| text.lines().find(|it| it.starts_with(&format!("{name}  "))).unwrap().to_owned();
        let of_gate =
            row(&confirmed).split(" s (limit").next().unwrap().rsplit(' ').next().unwrap().parse::<i64>().unwrap();
        // The table also has the hard cases, and the remedy's runs have its settings in the file.
        assert!(
            (-10..=30).contains(&(seconds(after) - of_gate)) && after["passes"] == true,
            "{name}: {of_gate}, {after}"
        );
        assert_eq!(row(&text).contains("FAILS"), failure["today"]["passes"] == false, "{name}");
        assert!(seconds(after) == 0 || after["margin"]["seconds"].as_u64() >= Some(5), "{name}: {after}");
    }
    let settings = remedy["settings"].as_array().unwrap().iter().map(|it| it["today"].as_str().unwrap());
    assert_eq!(settings.collect::<Vec<_>>(), ["10", "16", "false", "90"]);
    let parts =
        ["4 new settings fix that", "all VMs must stop", "What to change", "limit 300 s", "<h2>Steps", "--properties"];
    assert_in_order(&page, &[&parts[..], &["tick &quot;Skip fencing", "io_timeout = 19\\n", "What failed"]].concat());
    assert!(!page.contains("do not merge"));
}

#[test]
#[ignore = "slow"]
fn a_conflict_has_its_largest_costs_first() {
    let folder = cluster("conflict", "ovirt-hosted");
    for name in ["controller-failover", "migration-in-outage"] {
        edit(&folder.join(format!("leases/{name}.toml")), "\"90s\"", "\"120s\"");
    }
    let (text, remedy, page) = red(&folder);
    let first = &remedy["failures"][0];
    assert_eq!((&first["scenario"], &first["with_remedy"]["passes"]), (&"storage-lost".into(), &false.into()));
    assert!(first["with_remedy"]["downtime_seconds"].as_u64() > Some(400) && first["today"]["passes"] == true);
    assert_eq!(remedy["rollout"]["disruption"], "all-vms-and-hosts");
    assert_has(&unwrapped(&text), &["all VMs must stop at the same time, and all hosts reboot"]);
    assert_in_order(&page, &["a choice between harms", "other failures then do", "in storage-lost", "Over the limit"]);
}

#[test]
#[ignore = "slow"]
fn a_change_of_the_wait_alone_stops_no_vm() {
    let folder = cluster("wait", "libvirt");
    edit(&folder.join("leases/cluster.toml"), "no_path_retry = 16", "no_path_retry = \"queue\"");
    std::fs::remove_file(folder.join("leases/controller-failover.toml")).unwrap();
    let (text, remedy, _) = red(&folder);
    assert_eq!(
        (&remedy["set"], &remedy["rollout"]["disruption"]),
        (&"no_path_retry=16".into(), &"none".into()),
        "{text}"
    );
    assert!(!remedy["rollout"]["steps"].to_string().contains("Shut down"));
}

#[test]
fn a_green_report_begins_with_what_the_cluster_survives() {
    let folder = cluster("green", "ovirt");
    edit(&folder.join("leases/host-dies.toml"), "# A host", "# A <b>host");
    let text = run(&folder, &format!("gate leases --seeds 1 --report pages --set {REMEDY},{INTERVAL}"), 0);
    assert_has(&text, &["own disk timeout"]);
    let page = body(&folder);
    assert_in_order(&page, &["survives all 6 simulated failures", "A &lt;b&gt;host loses power", "own disk timeout"]);
    assert!(!page.contains("sanlock killed"));
}

#[test]
fn a_pass_says_if_the_fencing_policy_has_spared_a_dead_host() {
    let folder = cluster("spared", "ovirt");
    let gate = |set: &str| unwrapped(&run(&folder, &format!("gate leases/host-dies.toml --seeds 3 --set {set}"), 0));
    assert_has(&gate(REMEDY), &["has spared a dead host", INTERVAL, "leaselab explain engine-live-lease-interval"]);
    assert!(!gate(&format!("{REMEDY},{INTERVAL}")).contains("spared"));
    let healthy = run(&folder, &format!("gate leases/management-network-lost.toml --seeds 3 --set {REMEDY}"), 0);
    assert!(!healthy.contains("spared"));
}

#[test]
fn only_a_whole_gate_of_one_cluster_says_that_it_survives() {
    let folder = cluster("claims", "ovirt");
    run(&folder, "scenario new --product lvm --storage iscsi -o other/", 0);
    for arguments in ["leases/controller-failover.toml --property I-EX", "leases/host-dies.toml other/host-dies.toml"] {
        run(&folder, &format!("gate {arguments} --seeds 1 --report pages --force"), 0);
        assert!(!body(&folder).contains("survives"), "{arguments}");
    }
}

#[test]
fn a_restart_is_no_stall_and_an_outage_of_an_idle_host_has_no_margin() {
    let folder = cluster("restart", "ovirt");
    let file = folder.join("leases/host-dies.toml");
    let cut = "\n[[event]]\nat = '180s..240s'\nhost = 'node3'\ndo = 'cut'\nlasts = '200s'\n";
    std::fs::write(&file, read(&file) + cut).unwrap();
    run(&folder, "gate leases/host-dies.toml --seeds 1 --report pages", 0);
    let page = body(&folder);
    assert!(page.contains("down for") && !page.contains("then goes on") && !page.contains(" s before"), "{page}");
}

#[test]
#[ignore = "slow"]
fn a_missing_watchdog_is_named_as_the_reason() {
    let folder = cluster("no-watchdog", "libvirt");
    edit(&folder.join("leases/cluster.toml"), "use_watchdog = true", "use_watchdog = false");
    let (text, _, page) = red(&folder);
    assert_has(&unwrapped(&text), &["FAILS: no watchdog", "no host reboots"]);
    assert!(!text.contains("a reboot") && !page.contains("Over the limit"), "{text}");
    assert_has(&page, &["No watchdog stops"]);
}

#[test]
#[ignore = "slow"]
fn on_nfs_the_page_has_the_worst_harm_and_the_disks_pause_before_the_mount_is_soft() {
    let folder = folder("price-nfs");
    run(&folder, "scenario new --product libvirt --storage nfs -o leases/", 0);
    std::fs::create_dir(folder.join("pages")).unwrap();
    let (_, _, page) = red(&folder);
    let steps = page.split_once("<h2>Steps").unwrap().1;
    assert_in_order(steps, &["grep -w vers=4 ", "Give each VM", "Only if the conditions"]);
    assert!(!page.contains("Killed, which is forbidden; stays down"));
    assert_has(&page, &["if the server only hangs"]);
}

#[test]
#[ignore = "slow"]
fn an_accepted_split_brain_stays_in_the_table() {
    let folder = cluster("accepted", "libvirt");
    edit(&folder.join("leases/cluster.toml"), "lease = \"vm1\"\n", "");
    for name in ["host-dies", "storage-returns"] {
        std::fs::remove_file(folder.join(format!("leases/{name}.toml"))).unwrap();
    }
    edit(&folder.join("leases/storage-lost.toml"), "do = \"cut\"", "do = \"cut\"\nlasts = \"200s\"");
    edit(&folder.join("leases/controller-failover.toml"), "[\"kill\",", "[\"failed-write\", \"kill\",");
    run(&folder, "expect leases/storage-lost.toml --seeds 0..40", 0);
    let (text, remedy, page) = red(&folder);
    let row = remedy["failures"].as_array().unwrap().iter().find(|it| it["scenario"] == "storage-lost").unwrap();
    assert_eq!((&row["today"]["passes"], &row["today"]["worst"]), (&true.into(), &"split-brain".into()), "{text}");
    assert_has(&page, &["Two hosts can write to its disk, which its file accepts"]);

    edit(&folder.join("leases/storage-lost.toml"), "never = [", "never = [\"failed-write\", ");
    let (text, remedy, page) = red(&folder);
    assert_has(&text, &["FAILS: I/O errors", "; also split brain"]);
    assert!(page.contains("can also write to its disk") && !page.contains("write to one disk"), "{page}");
    let row = remedy["failures"].as_array().unwrap().iter().find(|it| it["scenario"] == "storage-lost").unwrap();
    assert_eq!((&row["today"]["passes"], &row["today"]["worst"]), (&false.into(), &"split-brain".into()), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_limit_at_the_longest_downtime_of_the_report_holds() {
    let folder = cluster("longest", "ovirt");
    let text = run(&folder, "gate leases/host-dies.toml --quick --report pages", 0);
    let page = body(&folder);
    let seconds = page.split_once("The longest downtime is ").unwrap().1.split(' ').next().unwrap();
    assert_has(&text, &[&format!(" {seconds} s (limit 300 s)")]);
    edit(&folder.join("leases/cluster.toml"), "300s", &format!("{}s", seconds.parse::<u64>().unwrap() + 1));
    run(&folder, "gate leases/host-dies.toml --quick --no-remedy", 0);
}
