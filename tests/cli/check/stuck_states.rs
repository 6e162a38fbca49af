//! Tests `check --stuck-states`: each stuck state of a volume group has a known reason, and the way to it is shown.

use crate::support::{depth, folder, json, leaselab_in, stdout, unwrapped};
use std::path::Path;

/// Counts the stuck states of a world. Returns the reason and the number of states of each group, and what was printed.
fn stuck(here: &Path, world: &str) -> (Vec<(String, u64)>, String) {
    let output = leaselab_in(here, &format!("check {world} --stuck-states -j 1 --json out.json"));
    assert_eq!(output.status.code(), Some(0), "{world}: {output:?}");
    let document = json(&here.join("out.json"));
    let groups = document["stuck"].as_array().into_iter().flatten();
    let groups = groups.map(|it| (it["reason"].as_str().unwrap_or("none").to_owned(), it["states"].as_u64().unwrap()));
    let groups = groups.collect::<Vec<_>>();
    assert_eq!(document["results"][0]["stuck_states"], groups.iter().map(|(_, states)| states).sum::<u64>());
    (groups, unwrapped(&stdout(&output)))
}

#[test]
fn the_way_to_the_nearest_stuck_state_is_shown_with_its_reason() {
    let (groups, text) = stuck(&folder("stuck-migration"), "check-lvm-migration");
    assert_eq!(groups, [("orphan-of-inactive-volume".to_owned(), 1026), ("adoption-failed".to_owned(), 32)]);
    for part in [
        "In 1,058 states the lease is stuck: no program can acquire it unless a host crashes.",
        "The nearest such state is 3 steps from the start.",
        "For 1,026 of them the reason is known: lvmlockd was killed while it had the lock of a volume that was not \
         active.",
        "has 3 steps: 1. A begins lvchange -an vg0/db; it stops using volume vg0/db 2. lvmlockd is killed on A",
        "locks volume vg0/db exclusively as an orphan",
        "For 32 of them the reason is known: lvmlockd was killed, and the adoption by its successor has failed.",
    ] {
        assert!(text.contains(part), "expected {part:?} in {text}");
    }
}

#[test]
#[ignore = "slow"]
fn each_stuck_state_of_the_other_worlds_has_its_reason() {
    let here = &folder("stuck-catalogue");
    let cases: [(&str, &[(&str, u64)]); 5] = [
        ("check-lvm-metadata", &[("volume-kept", 272)]),
        ("check-lvm-fencing-pair", &[("volume-kept", 1078), ("lockspace-lost", 987), ("fencing-failed", 96)]),
        ("check-caw-split-read", &[("requests-used-up", 1746)]),
        ("check-pool", &[("role-kept", 624)]),
        // The largest world has no further reason.
        ("check-lvm-fencing", &[("volume-kept", 9898)]),
    ];
    for (world, expected) in cases.into_iter().take(depth(4, 5)) {
        let (groups, text) = stuck(here, world);
        assert!(groups.iter().map(|(reason, states)| (&**reason, *states)).eq(expected.iter().copied()), "{text}");
    }
}

#[test]
fn the_keys_of_a_group_decide_why_it_is_stuck() {
    let here = &folder("stuck-own");
    let both = "\"A\", \"B\"";
    let fences = "adopt = true\nlock_args = \"persist,notimeout,nowatchdog\"";
    // The release of LVM, the keys of the group, the hosts that stand by, the fault, and the reasons.
    let cases: [(&str, &str, &str, &str, &[&str]); 5] = [
        ("2.03.42", "", both, "power-loss", &[]),
        ("2.03.42", "", "", "power-loss", &["no-standby"]),
        ("2.03.42", "", both, "kill-lvmlockd", &["no-adoption"]),
        ("2.03.31", "adopt = true", both, "kill-lvmlockd", &["adoption-hangs"]),
        ("2.03.42", fences, both, "kill-lvmlockd", &["orphan-of-inactive-volume", "wrong-generation"]),
    ];
    for (release, group, standby, fault, expected) in cases {
        let world = format!(
            "[cluster]\nhosts = 2\nlvm = \"{release}\"\n[[volume_group]]\nname = \"vg0\"\n{group}\n\
             [[volume]]\nname = \"db\"\non = \"A\"\nstandby = [{standby}]\n\
             [check]\nworld = \"lvm\"\nfaults = 2\ncommands = [\"deactivate\"]\nfault_kinds = [\"{fault}\"]\n"
        );
        std::fs::write(here.join("world.toml"), &world).unwrap();
        let (mut groups, text) = stuck(here, "world.toml");
        groups.sort();
        assert!(groups.iter().map(|(reason, _)| reason).eq(expected), "{world}{groups:?}\n{text}");
    }
}
