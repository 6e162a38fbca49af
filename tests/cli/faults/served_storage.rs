//! Hosts that are each other's NFS servers, and hosts that do not see each other. The files are model-made.

use crate::support::{assert_has, folder, read, root, run, unwrapped};
use model::{Action, Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunRequest, Scenario};

const FILES: &str = "ROOT/tests/data/served/node1.status ROOT/tests/data/served/lease.xml";
const STRANDED: [&str; 3] = ["No host could run HostedEngine", "no other VM is started again", "No timeout lets a VM"];

#[test]
fn three_commands_say_what_happens_if_the_server_of_the_hosted_engine_dies() {
    let folder = folder("served-node1");
    let has = [
        "node1: it is a host, and serves /engine and /vms",
        "nothing fails over",
        "node2: it may be a host",
        "lease.xml)",
    ];
    assert_has(&run(&folder, &format!("doctor {FILES}"), 1), &has);
    assert_has(
        &run(&folder, &format!("scenario import {FILES} -o my.toml"), 0),
        &["3 hosts", "4 VMs", "node1 dies", "my.toml --seed 0"],
    );
    assert_has(&read(&folder.join("my.toml")), &["served_by = \"node3\"", "[hosted_engine]", "node2 is a host, too"]);
    assert_has(&run(&folder, "simulate my.toml --seed 0", 0), &STRANDED);
    assert_has(&run(&folder, "what-if my.toml --sweep io_timeout=10,20 --seeds 1", 0), &["No io_timeout", STRANDED[2]]);
    let anonymous = run(&folder, &format!("scenario import {FILES} --anonymise"), 0);
    assert!(["node", "desk", "0cb1e29c"].iter().all(|name| !anonymous.contains(name)), "{anonymous}");

    // The control: with a filer, the advice is followed, and all VMs come back.
    std::fs::write(folder.join("filer.toml"), read(&folder.join("my.toml")).replace("served_by", "#")).unwrap();
    let text = unwrapped(&run(&folder, "simulate filer.toml --seed 0", 0));
    assert!(!text.contains(STRANDED[0]) && !text.contains("HostedEngine was down from 6:40 to the end"), "{text}");
}

#[test]
fn a_vm_whose_lease_no_status_shows_stays_on_its_host() {
    let folder = folder("served-paused");
    let [status, lease] = ["node1.status", "lease.xml"].map(|it| read(&root().join("tests/data/served").join(it)));
    std::fs::write(folder.join("node1.status"), status.split("\nr ").next().unwrap()).unwrap();
    let definition = format!("<domain type='kvm'>\n<name>desk</name>\n<devices>\n{lease}</devices>\n</domain>\n");
    std::fs::write(folder.join("desk.xml"), definition).unwrap();
    let text = run(&folder, "scenario import node1.status desk.xml", 0);
    assert_has(&text, &["The VM desk runs on node1", "The VM HostedEngine runs on node1"]);
}

#[test]
fn a_cut_for_all_hosts_beside_a_power_loss_gets_the_same_story() {
    let text = run(&folder("served-by-hand"), "simulate ROOT/tests/data/served/server-dies.toml --seed 0", 0);
    assert_has(&text, &STRANDED);
    assert_has(&text, &["Storage data was gone for all hosts", "still gone when the run ended"]);
}

/// The seconds at which the path of host B changes.
struct Changes(Vec<u64>);

impl Sink for Changes {
    fn event(&mut self, at: Instant, event: &Event) {
        if matches!(event, Event::Chosen(Action::SetPath { host, .. }) if host.0 == 1) {
            self.0.push(at.0 / 1_000_000);
        }
    }
}

#[test]
fn a_path_works_when_its_server_is_back_and_its_own_cut_is_over() {
    for fault in ["power-loss", "pause-host"] {
        for (at, lasts, changes) in
            [(90, 20, [90, 130]), (110, 5, [100, 130]), (110, 30, [100, 140]), (90, 50, [90, 140])]
        {
            let text = format!(
                "cluster.hosts = 2\nstorage = [{{ served_by = 'A' }}]\nrun = {{ duration = '200s', heal = false }}\n\
                 event = [{{ at = '100s', host = 'A', do = '{fault}', lasts = '30s' }}, \
                 {{ at = '{at}s', host = 'B', do = 'cut', lasts = '{lasts}s' }}]"
            );
            let (scenario, mut seen) = (Scenario::parse("s", "s.toml", &text).unwrap(), Changes(Vec::new()));
            RunRequest::of(&Case::new(&scenario, ProfileName::Hardened, 0)).sink(&mut seen).run();
            assert_eq!(seen.0, changes, "{text}");
        }
    }
}

#[test]
fn a_revoked_host_has_its_storage_when_it_has_registered_and_the_server_is_back() {
    for (at, lasts, changes) in
        [(110, 40, &[100][..]), (110, 10, &[100, 120, 130]), (90, 20, &[110, 130]), (90, 50, &[])]
    {
        let text = format!(
            "cluster.hosts = 2\nstorage = [{{ served_by = 'A' }}]\nrun = {{ duration = '200s', heal = false }}\n\
             event = [{{ at = '100s', host = 'A', do = 'power-loss', lasts = '30s' }}, \
             {{ at = '{at}s', host = 'B', do = 'revoke', lasts = '{lasts}s' }}]"
        );
        let (scenario, mut seen) = (Scenario::parse("s", "s.toml", &text).unwrap(), Changes(Vec::new()));
        let report = RunRequest::of(&Case::new(&scenario, ProfileName::Hardened, 0)).sink(&mut seen).run();
        assert!(report.outcome.verdict.holds(), "{text}");
        assert_eq!(seen.0, changes, "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_served_storage_that_nothing_uses_is_in_no_step_and_no_advice() {
    let folder = folder("served-idle");
    for lockspaces in ["{}", "{}, { storage = 'iso' }"] {
        let text = format!(
            "cluster.hosts = 2\nstorage = [{{}}, {{ name = 'iso', served_by = 'A' }}]\nlockspace = [{lockspaces}]\n\
             vm = [{{ lease = 'R1' }}]\nrun.duration = '400s'\nexpect.max_downtime = '100s'\n\
             event = [{{ at = '100s', host = 'A', do = 'power-loss', lasts = '250s' }}]"
        );
        std::fs::write(folder.join("my.toml"), text).unwrap();
        let steps = unwrapped(&run(&folder, "simulate my.toml --seed 0", 1));
        assert_has(&steps, &["no lease and no VM uses that storage"]);
        let all = steps + &unwrapped(&run(&folder, "what-if my.toml --sweep io_timeout=10,20 --seeds 1", 0));
        assert!(["lost their storage", "lost its", STRANDED[2]].iter().all(|words| !all.contains(words)), "{all}");
    }
}

#[test]
fn the_recipe_of_a_dead_host_takes_a_stated_cluster() {
    let folder = folder("served-recipe");
    run(&folder, "scenario new host-dies --product ovirt-hosted --storage nfs -o my.toml", 0);
    assert_has(&read(&folder.join("my.toml")), &["[hosted_engine]", "kind = \"nfs\""]);
    assert_has(&run(&folder, "simulate my.toml --seed 0", 1), &["node1 lost power"]);
    std::fs::write(folder.join("long.toml"), read(&folder.join("my.toml")).replace("= \"60s\"", "= \"15min\""))
        .unwrap();
    run(&folder, "simulate long.toml --seeds 4", 0);
}

#[test]
fn doctor_gives_no_all_clear_for_what_it_has_not_seen_or_cannot_judge() {
    let cases = root().join("tests/data/views");
    for (files, status, has, lacks) in [
        ("dead-to-each-other/A dead-to-each-other/B dead-to-each-other/C", 1, "host1 does not see host2", "it is dead"),
        ("not-shared/A not-shared/B not-shared/C", 1, "do not have the same disk", "or recovered"),
        ("not-shared/A not-shared/B/status", 3, "or recovered", "is wrong"),
        ("dead-to-each-other/B dead-to-each-other/C", 0, "it is dead", "does not see"),
        ("no-helper", 1, "without its helper", "No problem"),
        ("backup-mount", 0, "No lockspace is on this mount", "is wrong:"),
        ("stray-line", 1, "I/O waits for 420 s", "not understand"),
        ("gluster", 3, "node1:_vms is no NFS mount", "Nothing is wrong"),
        ("automount", 0, "in effect", "is no NFS mount"),
        ("not-mounted", 3, "/ is no NFS mount", "No problem"),
        ("comment.xml", 0, "VM db has a <lease>", "does not know"),
    ] {
        let text = unwrapped(&run(&cases, &format!("doctor {files}"), status));
        assert!(text.contains(has) && !text.contains(lacks), "{files}: {text}");
    }
    let folder = folder("served-unread");
    std::fs::write(folder.join("sanlock.conf"), "use_watchdog = 1\n").unwrap();
    std::fs::write(folder.join("mounts"), "Welcome to kvm1!\n".to_owned() + &read(&cases.join("stray-line/mounts")))
        .unwrap();
    assert_has(&run(&folder, "doctor .", 3), &["mounts: doctor does not understand it"]);
}

#[test]
fn doctor_and_the_import_know_a_server_by_its_other_names() {
    let (folder, status) = (folder("served-names"), read(&root().join("tests/data/served/node1.status")));
    let with_server =
        |name: &str| status.replace("mnt/node1.example.org", "mnt/node1").replace("mnt/node1", &format!("mnt/{name}"));
    let long = status.replace("mnt/node", "mnt/ovirt-node0").replace(".node1.exam\n", ".ovirt-node\n");
    let sites = status.replace("node2.example", "nas.a").replace("node3.example", "nas.b");
    for (file, text, code, hosts, words) in [
        ("node1.status", with_server("localhost"), 1, 3, "What if node1 dies?"),
        ("node1.status", with_server("127.0.0.1"), 1, 3, "What if node1 dies?"),
        ("node1.status", with_server("node1-storage"), 3, 3, "node1 serves node1-storage:/engine, as their"),
        ("ovirt-node01.status", long.clone(), 1, 3, "What if ovirt-node dies?"),
        ("status.txt", long, 3, 3, "ovirt-node serves ovirt-node01:/engine, as their"),
        ("node1.status", sites, 1, 1, "No host serves nas.b.org:/vms"),
    ] {
        std::fs::write(folder.join(file), text).unwrap();
        assert_has(&run(&folder, &format!("doctor {file}"), code), &["nothing fails over"]);
        let text = run(&folder, &format!("scenario import {file}"), 0);
        assert!(text.contains(words) && text.matches("[[host]]").count() == hosts, "{text}");
        let anonymous = run(&folder, &format!("scenario import {file} --anonymise"), 0);
        assert!(!anonymous.contains("node") && !anonymous.contains(".org"), "{anonymous}");
    }
}

#[test]
fn doctor_misses_neither_the_mount_of_the_disks_nor_that_of_the_leases() {
    let folder = folder("served-mounts");
    let leases = "nas:/l /leases nfs rw,vers=3,soft,timeo=190,retrans=7 0 0\n";
    let disks = "nas:/d /var/lib/libvirt/images nfs rw,vers=3,soft,timeo=100,retrans=3 0 0\n";
    for (second, mounts, code, words) in [
        (19, format!("{leases}{disks}"), 1, "leases or disks of VMs"),
        (19, leases.replace("/leases", "/other"), 3, "none of the listed mounts"),
        (19, format!("Welcome\n{leases}"), 3, "proc_mounts: doctor does not understand it"),
        (10, leases.to_owned(), 0, "give that to those with 10"),
    ] {
        let status = format!(
            "daemon a\n    use_watchdog=1\ns A:1:/leases/a:0\n    io_timeout=19\ns B:1:/leases/b:0\n    io_timeout={second}\n"
        );
        std::fs::write(folder.join("status"), status).unwrap();
        std::fs::write(folder.join("proc_mounts"), mounts).unwrap();
        assert_has(&run(&folder, "doctor .", code), &[words]);
    }
}
