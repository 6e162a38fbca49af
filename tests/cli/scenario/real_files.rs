//! `scenario import` and `doctor` on the files of running hosts: what they read reaches `cluster.toml`, and what they
//! cannot read is a marked guess.

use crate::support::{
    assert_has, assert_misuse, cases, folder, json, leaselab_in, printed, read, root, run, shell, unwrapped,
};
use harness::internal::input::selection::load_file;
use scenarios::delays::{Multipath, PathTimers, Reconnect, Retries};
use scenarios::{ErrorPolicy, Mount, Product, ProfileName, Scenario, StorageKind, guess};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use tune::hazard::{Kind, hazards};
use tune::scripted::{quickest, slowest};

const GUESSES: &str = "relies on guesses";

fn folders_in(folder: &Path) -> Vec<PathBuf> {
    let all = folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
    all.filter(|path| path.is_dir()).collect::<BTreeSet<_>>().into_iter().collect()
}

fn data(name: &str) -> PathBuf {
    root().join("tests/data").join(name)
}

/// Imports the hosts in the subfolders of `hosts` into `leases/`. Returns the cluster, and all that was printed.
fn import(folder: &Path, hosts: &Path) -> (Scenario, String) {
    let mut arguments = ["scenario", "import", "-o", "leases/", "--force"].map(str::to_owned).to_vec();
    arguments.extend(folders_in(hosts).iter().map(|host| host.display().to_string()));
    let output = leaselab_in(folder, &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..]);
    assert!(output.status.success(), "{}", printed(&output));
    (load_file(&folder.join("leases/cluster.toml")).unwrap(), unwrapped(&printed(&output)))
}

fn import_case(test: &str, case: &str) -> (PathBuf, Scenario) {
    let folder = folder(test);
    let (cluster, text) = import(&folder, &data("cases/real-files").join(case));
    assert!(!text.contains("says nothing"), "{text}");
    (folder, cluster)
}

fn write(file: &Path, text: &str) {
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, text).unwrap();
}

#[derive(PartialEq, Debug)]
struct Settings {
    profile: Option<ProfileName>,
    product: Option<Product>,
    /// It depends on the transport.
    reconnect: Option<Reconnect>,
    /// The shortest and the longest io_timeout, and the timeout of the watchdog.
    timeouts: [f64; 3],
    /// For each host, whether it uses a watchdog and whether it draws names.
    hosts: Vec<(bool, bool)>,
    multipath: Option<Multipath>,
    mount: Option<Mount>,
    error_policy: Option<ErrorPolicy>,
    kill_commands: Vec<bool>,
    /// The name and the host of each VM and volume.
    writers: BTreeSet<(String, Option<u8>)>,
}

fn settings_of(cluster: &Scenario) -> Settings {
    let draws_names = |host: usize| cluster.draws_names(model::setup::Host(host as u8), cluster.profile.unwrap());
    let vms = cluster.vms.iter().filter(|vm| vm.lease.is_some()).map(|vm| (vm.name.clone(), Some(vm.on)));
    Settings {
        profile: cluster.profile,
        product: cluster.product(),
        reconnect: cluster.reconnection(0),
        timeouts: [quickest(cluster).io_timeout, slowest(cluster).io_timeout, slowest(cluster).watchdog],
        hosts: cluster.hosts.iter().enumerate().map(|(index, host)| (host.use_watchdog, draws_names(index))).collect(),
        multipath: cluster.multipath(0),
        mount: cluster.mount(0),
        error_policy: cluster.vms.first().map(|_| cluster.error_policy(0)),
        kill_commands: cluster.lvm.groups.iter().map(|group| group.kill_command.is_some()).collect(),
        writers: vms.chain(cluster.lvm.volumes.iter().map(|volume| (volume.name.clone(), volume.on))).collect(),
    }
}

#[test]
fn each_setting_of_the_emulated_hosts_comes_back() {
    let (folder, all) = (folder("round-trip"), folders_in(&data("round-trip")));
    assert_eq!(all.len(), 4);
    for hosts in all {
        let (imported, text) = import(&folder, &hosts);
        assert_eq!(settings_of(&imported), settings_of(&load_file(&hosts.join("cluster.toml")).unwrap()), "{hosts:?}");
        assert!(guess::keys(&imported).is_subset(&BTreeSet::from(["adopt", "global_lock"])), "{hosts:?}");
        assert!(!text.contains("leaselab:"), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn an_imported_cluster_has_the_verdicts_of_its_description_and_no_warning_about_guesses() {
    let mut green = 0;
    for hosts in folders_in(&data("round-trip")) {
        let folder = folder("round-trip-verdicts");
        import(&folder, &hosts);
        let verdicts = || {
            let output = leaselab_in(&folder, "gate leases --no-remedy --json gate.json --force");
            assert!(!printed(&output).contains(GUESSES), "{}", printed(&output));
            let results = json(&folder.join("gate.json"))["results"].as_array().unwrap().clone();
            let of_file =
                |it: &serde_json::Value| [&it["scenario"], &it["verdict"], &it["property"]].map(ToString::to_string);
            (output.status.code(), results.iter().map(of_file).collect::<BTreeSet<_>>())
        };
        let imported = verdicts();
        assert!(imported.1.iter().any(|[name, ..]| name.contains("storage-returns")));
        let described = load_file(&hosts.join("cluster.toml")).unwrap();
        write(&folder.join("leases/cluster.toml"), &described.text);
        for (name, text) in import::usual::failures(&described) {
            write(&folder.join(format!("leases/{name}.toml")), &text);
        }
        assert_eq!(imported, verdicts(), "{hosts:?}");
        green += usize::from(imported.0 == Some(0));
    }
    assert_eq!(green, 1);
}

/// Returns a folder with one host, which has the configuration of an array, and a status of oVirt on disks.
fn host_with(array: &Path, test: &str) -> PathBuf {
    let hosts = folder(test);
    write(&hosts.join("node1/status"), &read(&data("cases/real-files/ovirt-queue/node1/status")));
    for source in
        std::iter::once(array.join("paths")).chain([array.join("etc/multipath.conf")]).filter(|it| it.exists())
    {
        write(&hosts.join("node1").join(source.strip_prefix(array).unwrap()), &read(&source));
    }
    for entry in array.join("etc/multipath/conf.d").read_dir().into_iter().flatten().flatten() {
        write(&hosts.join("node1/etc/multipath/conf.d").join(entry.file_name()), &read(&entry.path()));
    }
    hosts
}

#[test]
#[ignore = "slow"]
fn the_import_reads_the_configuration_of_an_array_as_multipath_does() {
    let (output, all) = (folder("arrays-imported"), folders_in(&data("arrays")));
    let mut different = Vec::new();
    for array in &all {
        let (cluster, _) = import(&output, &host_with(array, "arrays"));
        let Multipath { retries, timers, .. } = cluster.multipath(0).unwrap();
        let retries = match retries {
            Retries::Count(0) => "fail".to_owned(),
            Retries::Count(count) => count.to_string(),
            _ => "queue".to_owned(),
        };
        let (polling, fast_fail) = (timers.polling_interval, timers.fast_io_fail_tmo);
        let found = format!("no_path_retry {retries}\npolling_interval {polling}\nfast_io_fail_tmo {fast_fail}\n");
        if found != read(&array.join("expected")) || guess::keys(&cluster).contains("no_path_retry") {
            different.push(format!("{}: {found}", array.display()));
        }
    }
    assert_eq!((all.len(), different), (20, Vec::new()));
}

#[test]
#[ignore = "slow"]
fn doctor_and_the_imported_cluster_agree() {
    let folder = folder("doctor-and-import");
    let compare = |hosts: &Path| {
        let (cluster, _) = import(&folder, hosts);
        let mut arguments = ["doctor", "--json", "doctor.json", "--force"].map(str::to_owned).to_vec();
        arguments.extend(folders_in(hosts).iter().map(|host| host.display().to_string()));
        leaselab_in(&folder, &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..]);
        let findings = json(&folder.join("doctor.json"))["findings"].as_array().unwrap().clone();
        let finds = |kind: &str| findings.iter().any(|it| it["kind"] == kind);
        let is_known = |key| !guess::keys(&cluster).contains(key);
        let waits_long = hazards(&cluster, cluster.profile.unwrap()).iter().any(|it| it.kind == Kind::LongWait);
        let mut pairs = vec![(finds("no-watchdog"), cluster.hosts.iter().any(|host| !host.use_watchdog))];
        match cluster.mount(0) {
            Some(mount) => {
                pairs.push((finds("nfs-4-can-reset"), mount.is_version_4 && is_known("vers")));
                let is_too_long =
                    mount.fails_after().is_none_or(|it| it.low as f64 / 1e6 > quickest(&cluster).longest_queue());
                pairs.push((finds("nfs-waits-too-long"), is_too_long && is_known("timeo")));
            }
            None => pairs.push((finds("queue-too-long"), waits_long && is_known("no_path_retry"))),
        }
        assert!(pairs.iter().all(|(doctor, import)| doctor == import), "{hosts:?}: {pairs:?}");
        pairs.iter().filter(|(doctor, _)| *doctor).count()
    };
    let has_status = |hosts: &PathBuf| folders_in(hosts).iter().any(|host| host.join("status").exists());
    let clusters = [folders_in(&data("round-trip")), folders_in(&data("cases/real-files"))].concat();
    let mut findings = clusters.into_iter().filter(has_status).map(|hosts| compare(&hosts)).sum::<usize>();
    for array in folders_in(&data("arrays")) {
        findings += compare(&host_with(&array, "doctor-and-import-array"));
    }
    assert!(findings > 10, "{findings}");
}

#[test]
fn a_lockspace_in_a_file_has_the_options_of_its_mount() {
    let (folder, cluster) = import_case("libvirt-on-nfs", "libvirt-on-nfs");
    let mount = cluster.mount(0).unwrap();
    assert!(mount.is_version_4 && !mount.is_soft);
    assert_eq!(Vec::from_iter(guess::keys(&cluster)), ["error_policy", "io"]);
    assert_has(&run(&folder, "gate leases/storage-lost.toml --seeds 2 --no-remedy", 1), &["The watchdog reset kvm1"]);
}

#[test]
fn without_mounts_a_file_is_guessed_to_be_on_nfs_and_the_release_is_read() {
    let (folder, cluster) = import_case("libvirt-5.1.1", "libvirt-5.1.1");
    assert_eq!(cluster.profile, Some(ProfileName::Sanlock51));
    assert!(cluster.mount(0).unwrap().is_version_4 && guess::keys(&cluster).is_superset(&["kind", "vers"].into()));
    let text = printed(&leaselab_in(
        &folder,
        "gate leases/controller-failover.toml --seeds 2 --no-remedy --set io_timeout=31",
    ));
    assert_has(&unwrapped(&text), &["Warning", "just joined"]);
}

#[test]
fn the_values_of_multipathd_reach_the_gate() {
    let (folder, cluster) = import_case("ovirt-queue", "ovirt-queue");
    assert_eq!(cluster.storages[0].kind, StorageKind::Hard);
    assert_has(&run(&folder, "gate leases/storage-lost.toml --seeds 2 --no-remedy", 1), &["The watchdog reset node1"]);
    let (_, cluster) = import_case("ovirt-polling", "ovirt-polling-10");
    assert_eq!(cluster.multipath(0), Some(Multipath::new(Retries::Count(8), PathTimers::new(10, 5))));
}

#[test]
#[ignore = "slow"]
fn the_remedy_counts_with_the_polling_interval_that_it_leaves() {
    let (folder, _) = import_case("polling-remedy", "ovirt-polling-10");
    run(&folder, "gate leases --quick --json red.json", 1);
    let remedy = json(&folder.join("red.json"))["remedies"][0].clone();
    assert_has(remedy["set"].as_str().unwrap(), &["io_timeout=19,", "polling_interval=5,", "no_path_retry=28,"]);
    assert_eq!(remedy["unmet"], serde_json::json!([]));
    let etc = data("cases/real-files/after-the-remedy/etc");
    assert_has(&run(&folder, &format!("doctor --etc {}", etc.display()), 1), &["watchdog reset"]);
}

#[test]
fn vms_without_a_lease_are_kept_on_disks_too() {
    let (folder, cluster) = import_case("no-vm-leases", "ovirt-block-no-vm-leases");
    let vms = cluster.vms.iter().map(|vm| (vm.name.as_str(), vm.lease.is_some())).collect::<Vec<_>>();
    assert_eq!(vms, [("vm1", false), ("vm2", false)]);
    assert!(!cluster.text.contains("Each VM has a lease"));
    let written = run(&folder, "scenario new --product ovirt --storage iscsi -o new/", 0);
    assert_has(&unwrapped(&written), &["It has no VM without a lease"]);
}

#[test]
fn both_commands_guess_alike() {
    let (folder, imported) = import_case("guess-alike", "ovirt-stock-nfs");
    run(&folder, "scenario new --product ovirt --storage nfs -o new/", 0);
    let new = load_file(&folder.join("new/cluster.toml")).unwrap();
    assert!(new.mount(0).unwrap().is_version_4);
    let guesses = |it: &Scenario| it.text.lines().filter(|line| line.contains("# guess:")).map(str::to_owned).collect();
    let (of_import, of_new): (BTreeSet<_>, BTreeSet<_>) = (guesses(&imported), guesses(&new));
    assert!(of_import.len() > 5 && of_import.is_subset(&of_new), "{of_import:?}");
    run(&folder, "scenario new --product libvirt --storage iscsi --release 3.8.5 --io-timeout 10 -o told/", 0);
    let told = load_file(&folder.join("told/cluster.toml")).unwrap();
    assert!(
        guess::keys(&told).is_disjoint(&["profile", "io_timeout"].into()) && guess::keys(&new).contains("io_timeout")
    );
}

#[test]
fn one_warning_names_the_guesses_that_passes_rely_on() {
    let folder = folder("guess-warning");
    run(&folder, "scenario new --product libvirt --storage iscsi -o leases/", 0);
    let warning = |files: &str| {
        let text = unwrapped(&run(&folder, &format!("gate {files} --seeds 2"), 0));
        assert!(text.matches(GUESSES).count() <= 1, "{text}");
        text.split_once(GUESSES).map(|(_, rest)| rest.split('.').next().unwrap().to_owned())
    };
    let both = "leases/host-dies.toml leases/storage-lost.toml";
    assert_has(&warning(both).unwrap(), &["no_path_retry", "io_timeout", "use_watchdog"]);
    assert!(!warning("leases/host-dies.toml").unwrap().contains("no_path_retry"));
    assert!(!warning(&format!("{both} --set no_path_retry=16")).unwrap().contains("no_path_retry"));
    let file = folder.join("leases/cluster.toml");
    write(&file, &read(&file).replace("# guess:", "# from"));
    assert_eq!(warning(both), None);
}

#[test]
#[ignore = "slow"]
fn nfs_4_is_named_as_the_cause_and_nfs_3_as_a_choice() {
    let (folder, _) = import_case("stock-nfs", "ovirt-stock-nfs");
    let text = unwrapped(&run(&folder, "gate leases --quick --json red.json", 1));
    assert_has(&text, &["is assumed to have NFS 4.2", "with NFS 3, storage-lost", "two writers", GUESSES]);
    let remedy = json(&folder.join("red.json"))["remedies"][0].clone();
    assert!(!remedy["set"].as_str().unwrap().contains("vers"));
    assert!(remedy["guesses"].as_array().unwrap().contains(&"vers".into()));
}

#[test]
#[ignore = "slow"]
fn storage_that_returns_shows_two_writers_on_nfs_3_and_the_remedy_prevents_them() {
    for (product, settings) in [("ovirt", "io_timeout=17,timeo=600,retrans=6"), ("libvirt", "io_timeout=17")] {
        let folder = folder(&format!("storage-returns-{product}"));
        run(&folder, &format!("scenario new --product {product} --storage nfs -o leases/"), 0);
        let text = run(&folder, &format!("gate leases --quick --set vers=3,{settings} --json red.json"), 1);
        assert_has(&text, &["Two copies of vm1 wrote to one disk"]);
        let remedy = json(&folder.join("red.json"))["remedies"][0]["set"].as_str().unwrap().to_owned();
        let all = format!("vers=3,{settings}").parse::<scenarios::Settings>().unwrap().and(&remedy.parse().unwrap());
        run(&folder, &format!("gate leases/storage-returns.toml --set {all}"), 0);
    }
}

#[test]
fn a_directory_of_the_last_release_keeps_nfs_3_and_is_told_so() {
    let folder = cases("directory-of-0.9.0", "real-hosts/nfs-100s");
    let cluster = load_file(&folder.join("cluster.toml")).unwrap();
    assert!(!cluster.mount(0).unwrap().is_version_4 && guess::keys(&cluster).is_empty());
    let text = run(&folder, "gate controller-failover.toml --seeds 2 --set io_timeout=25,timeo=250,retrans=6", 0);
    assert_has(&unwrapped(&text), &["These runs assume NFS 3"]);
}

#[test]
fn hosts_that_differ_keep_their_difference_or_it_is_named() {
    let folder = cases("different-hosts", "real-files");
    let second = folder.join("ovirt-queue/node2");
    write(&second.join("multipath"), &read(&second.join("multipath")).replace("\"queue\"", "4"));
    let status = read(&second.join("status")).replace("use_watchdog=1", "use_watchdog=0");
    write(&second.join("status"), &status.replace("version_str=3.8.5", "version_str=5.1.1"));
    let (cluster, text) = import(&folder, &folder.join("ovirt-queue"));
    assert_eq!(cluster.hosts.iter().map(|host| host.use_watchdog).collect::<Vec<_>>(), [true, false]);
    assert_eq!(
        (cluster.profile, cluster.hosts[0].release),
        (Some(ProfileName::Sanlock51), Some(ProfileName::Sanlock385))
    );
    assert_has(&text, &["node1 has no_path_retry queue", "node2 has no_path_retry 4"]);
    assert!(cluster.storages[0].kind == StorageKind::Hard && guess::keys(&cluster).contains("no_path_retry"));
}

#[test]
fn a_cluster_without_a_watchdog_is_red() {
    let folder = cases("site-without-watchdog", "adviser/debian-12");
    write(&folder.join("cluster.toml"), &read(&folder.join("cluster.toml")).replace("beyond = true", ""));
    assert_has(&unwrapped(&run(&folder, "gate host-dies.toml --seeds 2", 1)), &["without a watchdog", "`-w 1`"]);
    run(&folder, "gate host-dies.toml --seeds 2 --set use_watchdog=true", 0);
    write(&folder.join("plain.toml"), "[cluster]\nuse_watchdog = false\n");
    assert_misuse(&leaselab_in(&folder, "gate plain.toml"), &["use_watchdog", "[site]"]);
}

#[test]
fn a_copy_of_etc_gives_only_its_configuration() {
    let folder = cases("copy-of-etc", "real-files");
    assert_has(&run(&folder, "doctor doctor", 0), &["read 1 file: default/sanlock"]);
    assert_misuse(&leaselab_in(&folder, "scenario import doctor -o leases/"), &["status -D", "found only settings"]);
}

#[test]
fn doctor_advises_nothing_about_another_kind_of_locking() {
    let folder = cases("other-locking", "real-files");
    let text = run(&folder, "doctor --etc proxmox/etc", 3);
    assert!(text.contains("Proxmox's own locking") && !text.contains("no_path_retry"), "{text}");
    std::fs::remove_dir_all(folder.join("proxmox/etc/pve")).unwrap();
    assert_has(&run(&folder, "doctor --etc proxmox/etc", 1), &["no_path_retry"]);
}

#[test]
fn doctor_reads_a_star_as_each_build_does() {
    let folder = cases("stars", "real-files");
    assert_has(&run(&folder, "doctor --etc glob-product/etc", 1), &["array NETAPP LUN*", "queued for ever"]);
    assert_has(&run(&folder, "doctor --etc star-on-rhel/etc", 1), &["Red Hat's builds read it as"]);
    write(&folder.join("star-on-rhel/etc/redhat-release"), "");
    run(&folder, "doctor --etc star-on-rhel/etc", 0);
}

#[test]
fn a_wait_that_cannot_be_judged_is_unknown() {
    let folder = folder("unknown-waits");
    write(&folder.join("etc/sanlock/sanlock.conf"), "use_watchdog = 1\n");
    write(&folder.join("etc/iscsi/iscsid.conf"), "node.conn[0].timeo.noop_out_timeout = 5\n");
    run(&folder, "doctor --etc etc", 0);
    for (file, text) in
        [("iscsi/iscsid.conf", "node.conn[0].timeo.noop_out_timeout = 30\n"), ("nfsmount.conf", "Timeo=3000\n")]
    {
        write(&folder.join("etc").join(file), text);
        assert_has(&run(&folder, "doctor --etc etc", 3), &[&format!("{file}:1"), "changes how long"]);
    }
}

#[test]
fn the_maps_in_use_decide_which_array_is_judged() {
    let folder = folder("maps-in-use");
    write(&folder.join("etc/multipath.conf"), "defaults {\n no_path_retry 16\n}\n");
    write(&folder.join("maps"), &read(&data("round-trip/multipath-ll.txt")));
    run(&folder, "doctor .", 0);
    write(&folder.join("maps"), &read(&folder.join("maps")).replace("LIO-ORG,IBLOCK", "NETAPP,LUN C-Mode"));
    assert_has(&run(&folder, "doctor .", 1), &["array NETAPP LUN C-Mode", "queued for ever"]);
}

/// Returns a folder with a copy of an emulated cluster, whose hosts are in `hosts/`.
fn copy_of(test: &str, cluster: &str) -> PathBuf {
    let folder = folder(test);
    assert!(shell(&folder, &format!("cp -r '{}' hosts", data("round-trip").join(cluster).display())).status.success());
    folder
}

fn replace(file: &Path, old: &str, new: &str) {
    assert!(read(file).contains(old), "{file:?}");
    write(file, &read(file).replace(old, new));
}

#[test]
fn a_section_of_a_map_counts_although_its_name_hides_the_wwid() {
    let folder = copy_of("friendly-names", "lvm-iscsi-5.1.1");
    for host in ["hosts/A", "hosts/B"].map(|host| folder.join(host)) {
        replace(&host.join("paths"), "disk0 ", "mpatha");
        let section = "multipaths {\n\tmultipath {\n\t\twwid 3600abc\n\t\tno_path_retry queue\n\t}\n}\n";
        write(&host.join("multipath"), &(read(&host.join("multipath")) + section));
    }
    let (cluster, _) = import(&folder, &folder.join("hosts"));
    assert!(cluster.storages[0].kind == StorageKind::Hard && guess::keys(&cluster).contains("no_path_retry"));
    assert_has(&run(&folder, "doctor hosts/A hosts/B", 1), &["map 3600abc"]);
}

#[test]
fn a_value_that_one_host_has_not_shown_is_a_guess() {
    let folder = copy_of("silent-host", "lvm-iscsi-5.1.1");
    std::fs::remove_file(folder.join("hosts/B/multipath")).unwrap();
    std::fs::remove_dir_all(folder.join("hosts/B/etc")).unwrap();
    let (cluster, _) = import(&folder, &folder.join("hosts"));
    assert_eq!(cluster.multipath(0).unwrap().retries, Retries::Count(27));
    assert!(guess::keys(&cluster).is_superset(&["no_path_retry", "kill_command"].into()));
    assert_has(&run(&folder, "doctor hosts/B", 3), &["not how long they queue"]);
}

#[test]
fn an_old_host_keeps_its_fixed_watchdog_beside_a_new_one() {
    let folder = copy_of("mixed-watchdogs", "libvirt-nfs-5.1.1");
    replace(&folder.join("hosts/A/status"), "watchdog_fire_timeout=60", "watchdog_fire_timeout=30");
    write(&folder.join("hosts/B/status"), &read(&data("round-trip/libvirt-nfs-3.8.5/B/status")));
    let (cluster, _) = import(&folder, &folder.join("hosts"));
    assert_eq!((quickest(&cluster).watchdog, slowest(&cluster).watchdog), (30.0, 60.0));
}

#[test]
fn the_wait_is_that_of_the_disks_if_the_leases_are_elsewhere() {
    let folder = copy_of("disks-elsewhere", "libvirt-nfs-5.1.1");
    replace(&folder.join("hosts/A/vms"), "/srv/vms/vm1.img", "/srv/images/vm1.img");
    let mounts = folder.join("hosts/A/mounts");
    write(&mounts, &(read(&mounts) + "filer:/images /srv/images nfs rw,vers=3,soft,timeo=50,retrans=2 0 0\n"));
    let (cluster, text) = import(&folder, &folder.join("hosts"));
    assert_has(&text, &["another storage than the leases"]);
    assert!(
        cluster.mount(0).is_some_and(|it| it.timeo == 50 && !it.is_version_4) && guess::keys(&cluster).contains("vers")
    );
}

#[test]
fn disks_on_an_unknown_file_system_leave_the_wait_of_the_leases_as_a_guess() {
    let folder = copy_of("local-disks", "libvirt-nfs-3.8.5");
    replace(&folder.join("hosts/A/vms"), "/srv/vms/vm1.img", "/var/lib/libvirt/images/vm1.img");
    let mounts = folder.join("hosts/A/mounts");
    write(&mounts, &(read(&mounts) + "/dev/sda2 /var/lib xfs rw 0 0\n"));
    let (cluster, _) = import(&folder, &folder.join("hosts"));
    assert!(cluster.mount(0).is_some_and(|it| it.timeo == 210) && guess::keys(&cluster).contains("timeo"));
}

#[test]
fn mounts_are_read_from_fstab_in_utf_16_and_beside_a_host_without_them() {
    let folder = copy_of("other-mounts", "libvirt-nfs-3.8.5");
    let (first, second) = (folder.join("hosts/A"), folder.join("hosts/B"));
    let options = |is_guess: bool| {
        let (cluster, _) = import(&folder, &folder.join("hosts"));
        assert_eq!(guess::keys(&cluster).contains("timeo"), is_guess);
        cluster.mount(0).map(|mount| (mount.timeo, mount.retrans))
    };
    let wide = "\u{feff}".encode_utf16().chain(read(&first.join("mounts")).encode_utf16().collect::<Vec<_>>());
    std::fs::write(first.join("mounts"), wide.flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
    assert_eq!(options(false), Some((210, 7)));
    write(&second.join("mounts"), "/dev/vda1 / xfs rw 0 0\n");
    assert_eq!(options(true), Some((210, 7)));
    for host in [&first, &second] {
        std::fs::remove_file(host.join("mounts")).unwrap();
        std::fs::remove_dir_all(host.join("etc")).unwrap();
        write(&host.join("etc/fstab"), "filer:/vms /srv/vms nfs soft,timeo=300,retrans=4 0 0\n");
    }
    assert_eq!(options(false), Some((300, 4)));
    write(&first.join("etc/nfsmount.conf.d/site.conf"), "Soft=False\n");
    assert_eq!(options(true), Some((300, 4)));
}

#[test]
fn a_path_over_fibre_channel_is_not_judged_as_one_over_iscsi() {
    let folder = copy_of("fibre-channel", "lvm-iscsi-3.8.5");
    let host = folder.join("hosts/A");
    let of_iscsi =
        "overrides {\n\tno_path_retry 16\n\tprotocol {\n\t\ttype \"scsi:iscsi\"\n\t\tfast_io_fail_tmo 120\n\t}\n";
    replace(&host.join("multipath"), "overrides {\n", of_iscsi);
    let judged = || crate::support::printed(&leaselab_in(&folder, "doctor hosts/A"));
    assert_has(&judged(), &["fast_io_fail_tmo 120"]);
    replace(&host.join("paths"), "scsi:iscsi", "scsi:fcp");
    assert!(!judged().contains("120"), "{}", judged());
}

#[test]
fn a_log_in_a_copy_of_etc_is_read() {
    let folder = folder("log-in-etc");
    let log = read(&crate::support::root().join("tests/data/samples/incident/node1.sanlock.log"));
    write(&folder.join("etc/sanlock.log"), &log);
    assert_has(&run(&folder, "tune etc", 0), &["lost its leases"]);
}
