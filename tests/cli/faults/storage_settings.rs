//! Tests the settings of storages and lockspaces that operators type: the mount options of NFS, the time to reconnect,
//! and a lockspace's own io_timeout.

use crate::support::{assert_misuse, folder, json, leaselab_in, printed, read, root, unwrapped};
use scenarios::{Case, Mount, ProfileName, Scenario};
use std::fs;

/// A VM that no I/O error may stop, and an outage that its lease survives.
fn outage_on_nfs(seconds: u32) -> String {
    format!(
        "[run]\nprofile = 'sanlock_3_8_5'\nduration = '400s'\nheal = false\n[cluster]\nhosts = 1\nio_timeout = 25\n\
         [[storage]]\nkind = 'nfs'\n[[resource]]\nname = 'db'\n[[vm]]\nname = 'db'\non = 'A'\nlease = 'db'\n\
         [[event]]\nat = '100s'\ndo = 'cut'\nlasts = '{seconds}s'\n"
    )
}

fn pauses(text: &str, settings: &str) -> u64 {
    let scenario = Scenario::parse("x", "x.toml", text).expect("it is a scenario");
    let scenario = scenario.with_settings(&settings.parse().expect("they are settings")).expect("they fit");
    scenarios::RunRequest::of(&Case::new(&scenario, ProfileName::Sanlock385, 0)).run().harm.pauses
}

#[test]
fn the_mount_options_decide_whether_a_write_fails() {
    for (seconds, settings, fails) in [
        (100, "timeo=160", true),
        (100, "timeo=160,retrans=7", false),
        (100, "timeo=160,hard=true", false),
        (100, "timeo=160,soft=false", false),
        (75, "timeo=100,vers=3", true),
        (75, "timeo=100,vers=4.2", false),
        (125, "timeo=100,vers=4.2", true),
        (100, "timeo=280,reconnect=0s", false),
        (100, "timeo=280,reconnect=20s", true),
    ] {
        assert_eq!(pauses(&outage_on_nfs(seconds), settings) > 0, fails, "{seconds} s with {settings}");
    }
}

/// Each line of a measurement has a mount, the start and the end of a slow write, and its exit status.
#[test]
fn each_measured_write_has_failed_when_the_model_says() {
    let mut failures = 0;
    for name in ["nfs-3-and-4.2", "nfs-4.2"] {
        let record = json(&root().join(format!("real/cluster/measurements/{name}.json")));
        let session: cluster::Session = serde_json::from_value(record).expect("it is a session");
        for step in session.steps.iter().filter(|step| step.command == "sort /tmp/log") {
            let mut previous = "";
            for line in &step.output {
                let [options, start, end, status] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
                let number = |key: &str| options.split(',').find_map(|option| option.strip_prefix(key)?.parse().ok());
                let make = if options.contains("soft") { Mount::soft } else { Mount::hard };
                let mount = make(number("timeo=").expect(line), number("retrans=").expect(line));
                let mount = if options.contains("vers=4.2") { mount.with_version_4() } else { mount };
                let is_first = std::mem::replace(&mut previous, options) != options;
                let limit = if is_first { mount.first_failure() } else { mount.fails_after().map(|time| time.low) };
                let limit = limit.map_or(u64::MAX, |micros| micros / 1_000_000);
                let waited = end.parse::<u64>().expect(line) - start.parse::<u64>().expect(line);
                assert!(if status == "0" { waited < limit } else { (limit..limit + 4).contains(&waited) }, "{line}");
                failures += u32::from(status != "0");
            }
        }
    }
    assert_eq!(failures, 12);
}

#[test]
fn cuts_that_come_before_the_new_login_are_one_outage() {
    let here = folder("flapping");
    fs::write(here.join("x.toml"), read(&root().join("tests/data/new-user/flapping.toml"))).expect("it can be written");
    let answer = |settings: &str| {
        let output = leaselab_in(&here, &format!("simulate x.toml --profile sanlock_3_8_5 --seeds 3 {settings}"));
        assert!(output.status.success(), "{}", printed(&output));
        unwrapped(&printed(&output))
    };
    assert!(!answer("").contains("took the lock"));
    assert!(answer("--set reconnect=13s..15s").contains("took the lock from an active volume 3 times"));
}

#[test]
fn the_lockspace_of_the_hosted_engine_keeps_its_io_timeout() {
    let scenario = Scenario::named("hosted-host-lost").expect("it is in the catalogue");
    let changed = scenario.with_settings(&"io_timeout=17".parse().expect("it is a setting")).expect("it fits");
    for host in Case::new(&changed, ProfileName::Sanlock385, 0).setup.hosts {
        assert_eq!(host.memberships.iter().map(|member| member.io_timeout).collect::<Vec<_>>(), [17, 10]);
    }
}

#[test]
fn mount_options_that_contradict_the_storage_are_refused() {
    let here = folder("mount-options");
    for (keys, message) in [
        ("timeo = 100", "x.toml:2: [[storage]] timeo: expected kind = \"nfs\""),
        ("kind = 'nfs'\nretrans = 3\nfails_after = '9s'", "either this key or fails_after"),
        ("kind = 'nfs'\nsoft = true\nhard = true", "either soft or hard"),
    ] {
        fs::write(here.join("x.toml"), format!("[[storage]]\n{keys}\n")).expect("it can be written");
        assert_misuse(&leaselab_in(&here, "simulate x.toml"), &[message]);
    }
}
