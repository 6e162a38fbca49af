//! Imports files as hosts wrote them and as people paste them, and checks what was understood.

use import::{File, Imported, import};
use lease_core::api::Mode;
use scenarios::{ProfileName, Scenario, simulate};
use std::fmt::Write as _;
use std::path::Path;

fn file(host: &str, name: &str, text: &str) -> File {
    File { host: host.to_owned(), name: name.to_owned(), text: text.to_owned() }
}

fn imported(files: &[File]) -> Imported {
    import(files, &[], &[], false).unwrap_or_else(|why| panic!("{why}"))
}

fn read(imported: &Imported) -> Scenario {
    Scenario::parse("imported", "imported.toml", &imported.text)
        .unwrap_or_else(|why| panic!("{why}:\n{}", imported.text))
}

fn logs_of(folder: &Path) -> Vec<File> {
    let of = |host: &str| {
        let name = format!("{host}.sanlock.log");
        let text = std::fs::read_to_string(folder.join(&name)).expect("it is there");
        file(host, &name, &text)
    };
    vec![of("node1"), of("node2")]
}

/// The daemon of node1 is started again while its machine continues to run. Then node2 can take the machine's lease.
#[test]
fn a_restarted_daemon_gives_a_lease_to_two_hosts() {
    let files = logs_of(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/restart"));
    let found = imported(&files);
    assert!(found.text.contains("the daemon of node1 ends, and its clients live on"), "{}", found.text);
    assert!(found.text.contains("do = \"start-daemon\""), "{}", found.text);
    let scenario = read(&found);
    let broken = |profile, seed| simulate(&scenario, profile, seed, &mut ()).verdict.property() == Some("I-EX");
    let seeds = (0..20).filter(|seed| broken(ProfileName::Sanlock385, *seed)).count();
    assert!(seeds > 0, "{}", found.text);
    assert!(!(0..20).any(|seed| broken(ProfileName::Hardened, seed)), "{}", found.text);
}

/// An administrator made node2 leave a lockspace in which it ran a machine.
#[test]
fn a_machine_that_is_killed_without_a_lost_lease_is_told() {
    let files = logs_of(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/samples/incident"));
    let text = imported(&files).text;
    assert!(text.contains("15:26:11          149s  node2 leaves 6f0c1d52-3b1e-4a57-9d7f-0c5d2b9a1e01"), "{text}");
    assert!(text.contains("do = \"leave\""), "{text}");
    assert!(text.starts_with("# The storage of node1 does not answer, and all leases there are lost;"), "{text}");
}

#[test]
fn hosts_that_share_a_lease_both_have_it() {
    let status = |id: u8| {
        format!(
            "daemon n{id}\np 5 lvmlockd\ns vg:{id}:/dev/mapper/vg-lvmlock:0\nr vg:lv1:/dev/mapper/vg-lvmlock:70254592:SH p 5\n"
        )
    };
    let found = imported(&[file("node1", "node1.status", &status(1)), file("node2", "node2.status", &status(2))]);
    let scenario = read(&found);
    for profile in ProfileName::ENGINES {
        let mut sink = Owners::default();
        let outcome = simulate(&scenario, profile, 0, &mut sink);
        assert!(outcome.verdict.holds(), "{}", outcome.verdict);
        assert_eq!(sink.0, [(0, Mode::Shared), (1, Mode::Shared)], "{}", found.text);
    }
}

/// Which hosts were granted a lease, and in which mode.
#[derive(Default)]
struct Owners(Vec<(u8, Mode)>);

impl model::Sink for Owners {
    fn event(&mut self, _: model::Instant, event: &model::Event) {
        if let model::Event::UseBegins { host, mode, .. } = event {
            self.0.push((host.0, *mode));
            self.0.sort_unstable_by_key(|(host, _)| *host);
        }
    }
}

#[test]
fn who_waits_for_a_lease_does_not_hold_it() {
    let status = "daemon n1\np 5 lvmlockd\ns vg:1:/dev/x:0\nr vg:lv1:/dev/x:70254592:0 p 5 ADD\n";
    let text = imported(&[file("node1", "node1.status", status)]).text;
    assert!(text.contains("# lvmlockd on node1 asks for lv1."), "{text}");
    assert!(!text.contains("holds lv1"), "{text}");
}

#[test]
fn a_host_can_have_an_id_in_each_lockspace() {
    let status = "daemon n1\np 5 lvmlockd\ns vga:49:/dev/a:0\ns vgb:30:/dev/b:0\n";
    let found = imported(&[file("node1", "node1.status", status)]);
    assert!(found.text.contains("id = 49\nids = { \"vgb\" = 30 }"), "{}", found.text);
    read(&found);
}

/// node2 had the machine in the incident. Its status was written later and no longer contains the machine.
#[test]
fn a_later_answer_does_not_delete_what_the_log_tells() {
    let mut files = logs_of(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/samples/incident"));
    let alone = imported(&files).text;
    files.push(file(
        "node2",
        "node2.status",
        "daemon n2\ns 6f0c1d52-3b1e-4a57-9d7f-0c5d2b9a1e01:2:/rhev/dom_md/ids:0\n",
    ));
    let both = imported(&files).text;
    for text in [alone, both] {
        assert!(text.contains("on node2 asks for 3c9f1b7a-52d4-4e0b-9a86-d1f0c2b3a401"), "{text}");
    }
}

#[test]
fn what_no_line_states_is_marked() {
    let failing = "2026-04-13 14:28:25 13276 [701]: s1 delta_renew read timeout 20 sec offset 0 /dev/x\n\
                   2026-04-13 14:28:25 13276 [701]: s1 renewal error -202 delta_length 20 last_success 13236\n";
    let text = imported(&[file("node1", "sanlock.log", failing)]).text;
    assert!(text.contains("id = 1  # no file tells it\nio_timeout = 20\n"), "{text}");
    let status = "daemon n1\ns vg:3:/dev/x:0\n";
    let text = imported(&[file("node1", "node1.status", status)]).text;
    assert!(text.contains("id = 3\n") && text.contains("io_timeout = 10  # the usual one; no file tells it"), "{text}");
}

/// The output of `host_status -D` in a cluster in which one host is silent.
fn cluster(hosts: u64, silent: u64) -> String {
    let mut text = "lockspace LS\n".to_owned();
    for id in 1..=hosts {
        let live = if id == silent { 8_800 } else { 9_000 };
        let _ = write!(
            text,
            "{id} timestamp {live}\n    last_check=9010\n    last_live={live}\n    owner_id={id}\n    owner_generation=1\n    \
             timestamp={live}\n    io_timeout=10\n    owner_name=u{id}.node{id}.example\n"
        );
    }
    text
}

#[test]
fn a_silent_host_is_kept_however_large_the_cluster() {
    for (hosts, silent) in [(3, 3), (33, 33), (250, 1), (250, 250), (2_000, 1_999)] {
        let found = imported(&[file("node7", "node7.host_status", &cluster(hosts, silent))]);
        let scenario = read(&found);
        assert!(scenario.hosts.iter().any(|host| host.host_id == silent), "{hosts} hosts, {silent}:\n{}", found.text);
        assert!(found.text.contains("does not answer"), "{hosts} hosts, {silent}:\n{}", found.text);
        let left_out = hosts - scenario.hosts.len() as u64;
        let told = format!("# Hosts that only renewed their leases are left out: {left_out}.");
        assert_eq!(found.text.contains(&told), left_out > 0, "{hosts} hosts, {silent}:\n{}", found.text);
    }
}

#[test]
#[ignore = "slow"]
fn leases_beyond_the_limit_are_counted() {
    let mut status = "daemon n1\ns sd:1:/dev/sd/ids:0\n".to_owned();
    for machine in 0..5_001 {
        let pid = 10_000 + machine;
        let _ =
            write!(status, "p {pid} vm{machine}\nr sd:lease{machine}:/dev/sd/xleases:{}:1 p {pid}\n", machine << 20);
    }
    let found = imported(&[file("node1", "node1.status", &status)]);
    assert_eq!(found.text.matches("[[vm]]").count(), 5_000);
    assert!(found.text.contains("# Resources for which there is no room: 1."));
}

/// Names that could break a file, a shell or a terminal are not changed.
#[test]
fn names_stay_as_people_gave_them() {
    let names =
        ["a & b", "a`id`b", "../../x", "$(id)", "it's \"so\"", "a'''b\"\"\"c", "two  words", "a # b", "a\\b", "a:b"];
    for name in
        names.into_iter().chain(["Büro 😀", "a\u{202e}b", "a\u{b}b", "a\u{2028}b", "a\u{85}b", "x p 5", "a\u{7}b"])
    {
        let escaped = name.replace('\\', "\\\\").replace(':', "\\:");
        let status = format!(
            "daemon {name}\np 77 {name}\ns {escaped}:1:/dev/x/ids:0\nr {escaped}:{escaped}:/dev/x/xleases:3145728:1 p 77\n"
        );
        let found = imported(&[file("node1", "node1.status", &status)]);
        let scenario = read(&found);
        let told = [
            &scenario.hosts[0].host_name,
            &scenario.lockspaces[0].name,
            &scenario.resources[0].name,
            &scenario.vms[0].name,
        ];
        assert_eq!(told.map(String::as_str), [name; 4], "{}", found.text);
        assert!(!found.text.contains(|char: char| char.is_control() && char != '\n'), "{}", found.text);
    }
}

#[test]
fn a_definition_may_stand_on_one_line() {
    let xml = "<domain type='kvm'><name>db</name><devices><lease><lockspace>LS</lockspace><key>k1</key>\
               <target path='/x' offset='3145728'/></lease></devices></domain>";
    let scenario = read(&imported(&[file("node1", "db.xml", xml)]));
    assert_eq!((scenario.vms[0].name.as_str(), scenario.resources[0].name.as_str()), ("db", "k1"));
}
