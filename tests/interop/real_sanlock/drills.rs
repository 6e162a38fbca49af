//! Drills with daemons that are careless about memory, descriptors, messages and signals.

use crate::support::{SANLOCK, folder, sample, sanlock_5, sanlock_is_installed};
use real::{DrillFinding, Flaw, Sanlock, drills};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// Returns the findings of a drill with the installed sanlock, to which `careless.c` has added a mistake.
fn findings(folder: &Path, mistake: &str, drill: &str) -> Vec<DrillFinding> {
    let script = format!("#!/bin/sh\nMISTAKE={mistake} LD_PRELOAD=\"careless.so $LD_PRELOAD\" exec {SANLOCK} \"$@\"\n");
    let program = folder.join(mistake);
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    let drill = drills().into_iter().find(|each| each.name == drill).unwrap();
    Sanlock::open(&program, None).unwrap().drill(&drill).findings
}

#[test]
#[ignore = "slow"]
fn each_kind_of_mistake_is_found_by_its_drill() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-drills");
    std::fs::write(here.join("careless.c"), include_str!("careless.c")).unwrap();
    super::run("cc", here, "-shared -fPIC careless.c -o careless.so", 0);
    for (mistake, drill, flaw, words) in [
        ("memory", "leases", Flaw::MemoryLeak, "A.daemon leaks"),
        ("descriptor", "leases", Flaw::DescriptorLeak, "A.daemon leaks"),
        ("short", "leases/short", Flaw::NoAnswer, "half of its bytes"),
        ("signal", "signals", Flaw::WrongResult, "`A.daemon fate` gives 129"),
        ("partial", "against-a-sharer/partial-io", Flaw::TwoOwners, "and B.1 holds it shared"),
        ("sticky", "renewals/failed-io", Flaw::LostLease, "sanlock has killed A.holder"),
        ("select", "usage", Flaw::Crash, "it has called select"),
        // A wrong result, which can be accepted, ends the drill without a trouble before the crash.
        ("twice", "leases", Flaw::WrongResult, "direct init -r"),
        ("twice", "leases/short", Flaw::Crash, "it has called select"),
    ] {
        assert_eq!(findings(here, "none", drill), []);
        let found = findings(here, mistake, drill);
        let first = found.first().unwrap_or_else(|| panic!("{mistake} is not found"));
        assert!(first.flaw == flaw && first.headline.contains(words) && !first.is_known, "{first:#?}");
    }
    assert_eq!(findings(here, "timed", "usage"), []);
}

#[test]
#[ignore = "slow"]
fn a_known_finding_is_found_and_marked() {
    if !sanlock_is_installed() {
        return;
    }
    let drill = drills().into_iter().find(|each| each.name == "lockspaces/memory").unwrap();
    let found = Sanlock::open(Path::new(SANLOCK), None).unwrap().drill(&drill).findings;
    assert!(!found.is_empty() && found.iter().all(|it| it.is_known && it.flaw == Flaw::Crash), "{found:#?}");
}

#[test]
#[ignore = "slow"]
fn the_drills_with_a_rival_or_a_full_table_find_nothing_new() {
    let is_installed = sanlock_is_installed();
    for program in is_installed.then(|| SANLOCK.to_owned()).into_iter().chain(sanlock_5()) {
        let build = Sanlock::open(Path::new(&program), None).unwrap();
        let families = ["against-", "caw-against-", "conversions", "watchdog-", "wdmd-table", "wdmd-stops"];
        let chosen = drills().into_iter().filter(|drill| families.iter().any(|it| drill.name.starts_with(it)));
        for drill in sample(chosen, 3) {
            assert_eq!(build.drill(&drill).findings, [], "{}", drill.name);
        }
    }
}
