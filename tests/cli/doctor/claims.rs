//! Tests how `doctor` compares outputs: of emulated hosts, of simulated ones, and model-written ones.

use crate::doctor::hosts::{check, with_files};
use crate::support::{folder, leaselab_in, read, root, shell};
use doctor::hosts::Hosts;
use doctor::{Disk, Finding, Weight};
use model::holders::{Holders, Protected};
use model::setup::Setup;
use model::{Event, Instant, Sink};
use reports::status::{StatusQuery, text, virsh_list};
use scenarios::status::{host_at, machines_at};
use scenarios::{Case, Scenario, record, replay};
use std::collections::BTreeSet;
use std::path::Path;

const DATA: &str = "tests/data/claims";
const UUID: &str = "AAAAAA-bbbb-CCCC-dddd-EEEE-ffff-GGGGGG";

#[test]
#[ignore = "slow"]
fn each_sample_gets_its_answer() {
    let (reset, guide) = ("two-writers-after-a-reset", "doctor A.lvmlockctl A.status A.hosts");
    for (folder, command, status, said) in [
        ("cases", "doctor a-locks.txt a1-lease-released.status", 1, &["sanlock has no such lease"][..]),
        ("cases", "doctor a-locks.txt a2-lockspace-gone.status", 1, &["1 thing", "No lock of the group is renewed"]),
        ("cases", "doctor a3", 1, &["a3/node1 and a3/node2 hold it"]),
        ("cases", "doctor a-locks.txt a4-lvs.txt", 1, &["volume db", "locked although it is not active"]),
        (reset, "doctor .", 1, &["vg0/db on A: it is active without a lock", "B has it active", "power A off"]),
        (reset, guide, 0, &["!Nothing is wrong", "missing: `dmsetup table` of A", "the outputs of host id 2"]),
        (reset, "doctor .", 1, &["sanlock on 2 hosts", "Add --weak-points", "!caw_join", "!lvmlockd has volume group"]),
        (reset, "doctor . -v", 1, &["!sanlock on 2 hosts", "caw_join", "lvmlockd has volume group"]),
        (reset, "doctor A.status B.lvmlockctl B.dmtable", 0, &["!Nothing is wrong"]),
        (reset, "doctor A.dmtable B.dmtable", 3, &["active on A and B"]),
        ("orphan", guide, 1, &["an orphan", "the group is not started, or lvmlockd hangs"]),
        ("orphan-of-the-global-lock", guide, 1, &["lvmlockd is dead", "`pvcreate`", "!--adopt 1", "!process 0"]),
        ("storage-lost-5.1.1", guide, 1, &["the watchdog resets it", "dmsetup remove", "--drop"]),
        ("healthy-3.8.5", "doctor .", 0, &["doctor checked `sanlock client status`, `lvmlockctl -i` of A"]),
        (
            "healthy-5.1.1-disk",
            "doctor .",
            0,
            &["of A and B; the records on the disk", "!have the known bugs", "!known bugs may apply"],
        ),
        ("healthy-5.1.1-disk", "scenario import A.status B.status dump.txt.gz", 0, &["!classic and compare"]),
    ] {
        check(&leaselab_in(&root().join(DATA).join(folder), command), status, said);
    }
}

#[test]
fn only_volumes_that_need_a_lock_are_reported() {
    let locks = format!("LS sanlock lvm_my-vg\nLK LV ex {UUID}\n");
    let lvs = format!("LV VG LV UUID\ndb my-vg {UUID}\nw-1 my-vg {}\n", UUID.replace('A', "B"));
    for (device, status) in [
        ("my--vg-w--1: 0 8 linear 8:0 0", 1),
        ("my--vg-w--1: 0 8 error", 0),
        ("my--vg-w--1: 0 8 thin 253:2 1", 0),
        ("my--vg-db-real: 0 8 linear 8:0 0", 0),
        ("my--vg-db_rimage_0: 0 8 linear 8:0 0", 0),
        ("my--vg-db1: 0 8 linear 253:3 2048\nmy--vg-db-part2: 0 8 linear 253:3 4096", 0),
        ("local-root: 0 8 linear 8:0 0", 0),
    ] {
        let table = format!("my--vg-db: 0 8 linear 8:0 0\n{device}\n");
        let files = [("locks", &*locks), ("lvs", &lvs), ("table", &table)];
        check(&with_files("devices", &files, "."), status, &[]);
    }
}

#[test]
fn outputs_of_different_moments_are_no_split_brain() {
    let lock = |at: u64| format!("collected at {at}\nLS sanlock lvm_vg\nLK LV ex {UUID}\n");
    let lease = |at: u64, id: u64| format!("collected at {at}\ndaemon n{id}\ns LS:{id}:/d:0\nr LS:R:/d:0:{id} p 7\n");
    for (first, second, status, said) in [
        (lock(100), lock(102), 1, "both may write"),
        (lock(100), lock(900), 3, "of both hosts again"),
        (lease(100, 1), lease(130, 2), 3, "of both hosts again"),
        (lease(130, 1), lease(100, 2), 1, "The earlier owner still had it"),
    ] {
        check(&with_files("moments", &[("n1/out", &first), ("n2/out", &second)], "n1 n2"), status, &[said]);
    }
}

#[test]
fn vgs_shows_that_a_group_without_any_lockspace_is_shared() {
    let files = [("table", "vg-db: 0 8 linear 8:0 0"), ("locks", "LS sanlock lvm_other"), ("vgs", "vg 1.0.0:lvmlock")];
    check(&with_files("stopped", &files, "table locks"), 0, &[]);
    check(&with_files("stopped", &files, "."), 1, &["active without a lock"]);
}

#[test]
fn a_log_alone_gets_no_all_clear() {
    let log = [("n1/sanlock.log", "2026-12-27 04:32:34 24 [232]: s1 lockspace lvm_vg0:1:/dev/mapper/vg0-lvmlock:0\n")];
    for arguments in ["n1/sanlock.log", "n1"] {
        check(&with_files("log-alone", &log, arguments), 0, &["!Nothing is wrong", "Not tested. To rule out"]);
    }
}

#[test]
fn the_block_of_the_guide_collects_all_for_an_all_clear() {
    let guide = read(&root().join("docs/guides/inspect-a-host.md"));
    let block = guide.split("```").find_map(|part| part.strip_prefix("sh\n")).expect("the guide has a block");
    let (here, data) = (folder("claims-guide"), root().join(DATA).join("two-writers-after-a-reset"));
    for host in ["A", "B"] {
        // Each command is started by `timeout`. A has db inactive here.
        let mocks = format!(
            "d='{}'; hostname() {{ echo {host}; }}; date() {{ echo collected at 5; }}
            timeout() {{ case \"$*\" in *host_status*) cat \"$d/A.hosts\";; *status*) cat \"$d/{host}.status\";;
            *lvmlockctl*) cat \"$d/{host}.lvmlockctl\";; *dmsetup*) grep '{}' \"$d/A.dmtable\";;
            *lvs*) echo 'db 0xmrQq-qax0-8qzZ-yOhI-SCWP-MaYP-WspmSz';; esac; }}\n",
            data.display(),
            if host == "A" { "lvmlock" } else { "vg0" }
        );
        shell(&here, &(mocks + block));
    }
    check(&leaselab_in(&here, "doctor A B"), 0, &["Nothing is wrong in what was checked", "!Not tested"]);
    check(&leaselab_in(&here, "doctor B"), 0, &["!Nothing is wrong", "the outputs of host id 1"]);
}

fn alarms(hosts: &Hosts) -> Vec<Finding> {
    hosts.findings().into_iter().filter(|finding| finding.weight != Weight::Note).collect()
}

fn names_all(finding: &Finding, hosts: &BTreeSet<String>) -> bool {
    ["two-owners", "two-copies", "active-without-lock", "volume-unprotected"].contains(&finding.kind)
        && hosts.iter().all(|host| finding.place.contains(host) || finding.what.contains(host))
}

/// Follows a run up to a moment, or to the first one with two holders.
struct Moment<'a> {
    setup: &'a Setup,
    holders: Holders,
    at: Instant,
    contested: Option<Protected>,
}

impl Sink for Moment<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        if at <= self.at {
            self.holders.follow(at, event, self.setup);
            self.contested = Protected::all_measured(self.setup).find(|it| self.holders.is_contested(*it));
            self.at = if self.contested.is_some() { at } else { self.at };
        }
    }
}

/// Returns the outputs of all hosts at a [`Moment`]. If that has two holders, also returns the hosts whose outputs show
/// that they are one.
fn outputs_at(scenario: &Scenario, seed: u64, at: Instant) -> (Hosts, Option<BTreeSet<String>>) {
    let case = Case::new(scenario, scenario.sanlock_profile(), seed);
    let (setup, trace) = (&case.setup, record(&case).1);
    let mut moment = Moment { setup, holders: Holders::default(), at, contested: None };
    replay(&trace, &case, &mut moment);
    let (mut hosts, mut showing) = (Hosts::default(), BTreeSet::new());
    for (index, host) in setup.hosts.iter().enumerate().filter(|_| moment.at != Instant::NEVER) {
        let has = |it| moment.holders.of(it).iter().any(|holder| usize::from(holder.host.0) == index);
        let mut all = host_at(&trace, &case, &host.label, moment.at).map_or(String::new(), |daemon| {
            [StatusQuery::Status, StatusQuery::HostStatus].map(|query| text(&daemon, query, None, true)).concat()
        });
        all += &virsh_list(&machines_at(&trace, &case, &host.label, moment.at).expect("the run lasts so long"));
        for it in Protected::all_measured(setup).filter(|it| has(*it)) {
            if let Protected::Volume(lock) = it {
                all += &format!("{}: 0 8 linear 8:0 0\n", setup.lvm.lock(lock).name.replace('/', "-"));
            }
        }
        let label = format!("host{}", host.label);
        if moment.contested.is_some_and(|it| has(it) && (!matches!(it, Protected::Lease(_)) || all.contains("\nr "))) {
            showing.insert(label.clone());
        }
        assert!(hosts.recognise(&Path::new(&label).join("out"), all.as_bytes(), &mut |_| {}).expect("it is whole"));
    }
    (hosts, moment.contested.map(|_| showing))
}

#[test]
#[ignore = "slow"]
fn simulated_moments_with_two_holders_get_no_all_clear() {
    let names = [
        "lvm-reset-of-the-services",
        "lvm-storage-lost-dropped",
        "lvm-storage-lost-no-watchdog",
        "lvm-same-host-id",
        "lvm-sharer-not-fenced",
        "caw-daemon-crash",
        "two-copies-of-the-disk",
        "vm-replicated-storage-splits",
    ];
    let scenarios = names.map(|name| Scenario::named(name).expect(name));
    let runs = (0..100).flat_map(|seed| scenarios.iter().map(move |scenario| (scenario, seed)));
    let shown = runs.filter_map(|(scenario, seed)| {
        let (hosts, showing) = outputs_at(scenario, seed, Instant::NEVER);
        let (showing, alarms, name) = (showing?, alarms(&hosts), &scenario.name);
        assert!(!alarms.is_empty() || !hosts.scope(&Disk::default()).can_clear(), "{name} {seed}");
        assert!(showing.len() < 2 || alarms.iter().any(|it| names_all(it, &showing)), "{name} {seed}: {alarms:?}");
        Some(showing.len() > 1)
    });
    let count = crate::support::depth(16, 200);
    let shown = shown.take(count).collect::<Vec<_>>();
    assert!(shown.len() == count && shown.iter().filter(|both| **both).count() > count / 2, "{shown:?}");
}

#[test]
#[ignore = "slow"]
fn simulated_moments_without_faults_have_no_finding() {
    let leases = "[cluster]\nhosts = 3\nstarts = \"0s..2s\"\n[run]\nduration = \"220s\"\nheal = false";
    let leases = Scenario::parse("calm", "the test", leases).expect("it is a scenario");
    for scenario in [leases, Scenario::named("lvm-migration-without-faults").expect("it is in the catalogue")] {
        for seed in 0..crate::support::depth(8, 100) {
            let (hosts, showing) = outputs_at(&scenario, seed, Instant::from_secs(90 + seed));
            assert_eq!((alarms(&hosts), showing), (Vec::new(), None), "{} {seed}", scenario.name);
        }
    }
}
