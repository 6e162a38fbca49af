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
