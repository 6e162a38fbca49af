//! The gate of a cluster, as `scenario new` and `scenario import` write it into a directory.

use crate::support::{
    assert_has, assert_misuse, depth, folder, is_misuse, json, leaselab_in, read, root, run, sample, unwrapped,
};
use harness::internal::input::selection::load_file;
use scenarios::{Scenario, Settings};
use std::path::Path;
use tune::hazard::hazards;

/// Each product with each of its kinds of storage.
const CLUSTERS: [(&str, &str); 11] = [
    ("libvirt", "iscsi"),
    ("ovirt", "iscsi"),
    ("lvm", "iscsi"),
    ("ovirt-hosted", "fc"),
    ("ovirt", "nfs"),
    ("ovirt", "fc"),
    ("libvirt", "nfs"),
    ("ovirt-hosted", "iscsi"),
    ("lvm", "fc"),
    ("libvirt", "fc"),
    ("ovirt-hosted", "nfs"),
];

/// Writes the remedy of a red gate into `cluster.toml`, and gates the directory with other seeds. `has_choice`: whether
/// `storage-lost` has a harm with either version of NFS, and so is left out. Returns the remedy's settings.
fn follow_remedy(folder: &Path, seeds: u64, has_choice: bool) -> Settings {
    let text = unwrapped(&run(folder, &format!("gate leases --seeds {seeds} --json red.json --force"), 1));
    let (remedies, file) = (json(&folder.join("red.json"))["remedies"].clone(), folder.join("leases/cluster.toml"));
    let unmet = remedies[0]["unmet"].as_array().unwrap();
    assert_eq!((remedies.as_array().unwrap().len(), unmet.len()), (1, usize::from(has_choice)), "{remedies}");
    if has_choice {
        assert_has(&text, &["The choice is yours: with NFS 3, storage-lost"]);
        std::fs::remove_file(folder.join("leases/storage-lost.toml")).unwrap();
    }
    let settings = remedies[0]["set"].as_str().unwrap().parse::<Settings>().unwrap();
    let old = load_file(&file).unwrap();
    let new = old.as_written_with(&settings).unwrap();
    let kinds = |it: &Scenario| hazards(it, it.profile.unwrap()).iter().map(|hazard| hazard.kind).collect::<Vec<_>>();
    assert!(kinds(&new).iter().all(|kind| kinds(&old).contains(kind)), "{settings}");
    assert_eq!(new.forbidden(), old.forbidden());
    std::fs::write(file, new.text).unwrap();
    run(folder, &format!("gate leases --seeds 5000..{}", 5000 + seeds), 0);
    settings
}

fn remedy_for_nfs_3(folder: &Path) -> Settings {
    run(folder, "gate leases --seeds 6 --set vers=3 --json nfs-3.json", 1);
    json(&folder.join("nfs-3.json"))["remedies"][0]["set"].as_str().unwrap().parse().unwrap()
}

/// Returns the timeouts that `tune` recommends for the outage of a directory, and the settings that they depend on, as
/// `--set` takes them.
fn timeouts_of_tune(folder: &Path, options: &str) -> String {
    run(folder, &format!("tune --length 90s {options} --scenario tuned.toml --force -q"), 0);
    let text = read(&folder.join("tuned.toml"));
    let value =
        |key: &str| text.lines().find_map(|line| Some(format!("{key}={}", line.strip_prefix(&format!("{key} = "))?)));
    ["io_timeout", "watchdog", "no_path_retry", "soft", "timeo", "retrans", "error_policy", "kill_command"]
        .map(value)
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(",")
        .replace('"', "")
}

#[test]
#[ignore = "slow"]
fn each_directory_is_green_with_its_remedy_and_survives_with_the_timeouts_of_tune() {
    let all = ["3.8.5", "5.1.1"].into_iter().flat_map(|release| CLUSTERS.map(|cluster| (cluster, release)));
    for ((product, storage), release) in sample(all, 13) {
        let folder = folder(&format!("directory-{product}-{storage}-{release}"));
        let (options, seeds) = (format!("--product {product} --storage {storage} --release {release}"), depth(6, 40));
        run(&folder, &format!("scenario new {options} -o leases/"), 0);
        let has_choice = product.starts_with("ovirt") && storage == "nfs";
        // With NFS 3, the tuned settings must leave only a downtime.
        let lost = read(&folder.join("leases/storage-lost.toml")).replace("cluster.toml", "leases/cluster.toml");
        let limit = if has_choice { "max_downtime = '10min'\n[[storage]]\nvers = '3'\n" } else { "" };
        std::fs::write(folder.join("lost.toml"), lost + limit).unwrap();
        let tuned = timeouts_of_tune(&folder, &options);
        run(
            &folder,
            &format!("gate leases/controller-failover.toml lost.toml --seeds {seeds} --fail-fast --set {tuned}"),
            0,
        );
        // `tune` simulates NFS 3. A remedy for NFS 4 leaves a failure unsolved, and may then need shorter timeouts.
        let for_nfs_3 = has_choice.then(|| remedy_for_nfs_3(&folder));
        let followed = follow_remedy(&folder, seeds, has_choice);
        let (remedy, tuned) = (for_nfs_3.as_ref().unwrap_or(&followed), tuned.parse::<Settings>().unwrap());
        assert_eq!(followed.value("io_timeout"), tuned.value("io_timeout"), "{options}");
        for key in ["io_timeout", "no_path_retry", "timeo", "retrans"] {
            assert_eq!(remedy.value(key), tuned.value(key), "{options}: {key}");
        }
        assert_eq!(remedy.value("watchdog").unwrap_or("60"), tuned.value("watchdog").unwrap_or("60"), "{options}");
    }
}

#[test]
fn a_directory_has_the_failures_of_its_product() {
    let folder = folder("directory-files");
    let hosted = ["management-network-lost", "migration-in-outage", "engine-host-dies"];
    for (product, more) in [("ovirt-hosted", &hosted[..]), ("ovirt", &hosted[..2]), ("libvirt", &[]), ("lvm", &[])] {
        run(&folder, &format!("scenario new --product {product} --storage fc -o {product}/"), 0);
        let failures = ["controller-failover", "storage-lost", "storage-returns", "host-dies"].iter().chain(more);
        assert_eq!(folder.join(product).read_dir().unwrap().count(), failures.clone().count() + 1);
        for name in failures {
            let file = folder.join(format!("{product}/{name}.toml"));
            assert!(read(&file).lines().count() < 30 && !load_file(&file).unwrap().script.is_empty(), "{name}");
        }
    }
}

#[test]
fn no_file_is_written_unless_all_can_be() {
    let folder = folder("directory-exists");
    std::fs::write(folder.join("host-dies.toml"), "# Mine.\n").unwrap();
    assert_misuse(
        &leaselab_in(&folder, "scenario new --product lvm --storage fc -o ."),
        &["host-dies.toml", "--force"],
    );
    assert_eq!((folder.read_dir().unwrap().count(), read(&folder.join("host-dies.toml")).as_str()), (1, "# Mine.\n"));
    assert_misuse(&leaselab_in(&folder, "scenario new -o ."), &["expected --product and --storage"]);
    assert_misuse(
        &leaselab_in(&folder, "scenario new cluster --product ovirt --storage fc -o ."),
        &["a file for the kind cluster"],
    );
    is_misuse("scenario new lvm-paths-lost --product ovirt --storage fc", &["expected one of the kinds", "host-dies"]);
}

#[test]
#[ignore = "slow"]
fn an_imported_cluster_is_green_with_its_remedy() {
    for name in ["ovirt", "incus", "claims/healthy-3.8.5"] {
        let folder = folder(&format!("directory-of-{}", name.replace('/', "-")));
        let files = root().join("tests/data").join(name);
        let written = leaselab_in(&folder, &["scenario", "import", files.to_str().unwrap(), "-o", "leases/"]);
        assert_has(&crate::support::stdout(&written), &["leaselab gate leases"]);
        follow_remedy(&folder, 4, false);
    }
}

#[test]
fn an_incident_is_no_running_cluster() {
    let (folder, files) = (folder("directory-of-incident"), root().join("tests/data/samples/incident"));
    let refused = leaselab_in(&folder, &["scenario", "import", files.to_str().unwrap(), "-o", "leases/"]);
    assert_misuse(&refused, &["running cluster", "found a failure"]);
    assert!(!folder.join("leases").exists());
}

#[test]
fn a_refusal_names_each_file_that_force_would_change() {
    let (folder, new) = (folder("directory-edited"), "scenario new --product ovirt --storage iscsi -o leases/");
    run(&folder, new, 0);
    let outage = folder.join("leases/controller-failover.toml");
    std::fs::write(&outage, read(&outage).replace("\"90s\"", "\"150s\"")).unwrap();
    let refused = leaselab_in(&folder, &format!("{new} --hosts 4"));
    assert_misuse(&refused, &["leases/cluster.toml, leases/controller-failover.toml: ", "--force replaces them all"]);
    assert_misuse(&leaselab_in(&folder, new), &["leases/controller-failover.toml: ", "--force replaces it"]);
    assert!(read(&outage).contains("150s"));
}
