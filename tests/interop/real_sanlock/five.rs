//! The real sanlock 5 as a host of the simulated world, and the disks that it has formatted.

use super::{run, says};
use crate::support::{LEASELAB, SANLOCK, folder, json, read, root, sanlock_5, sanlock_is_installed};
use lease_core::format::{Geometry, LeaseFormat, Name, init};
use model::external::Device;
use real::{Sanlock, drills};
use scenarios::{Case, Scenario, Verdict, run_case};
use std::io::Read as _;
use std::path::Path;

/// The size of each area of the images.
const AREA: usize = 1 << 20;

/// A disk with the lockspace LS and the resource R1 that sanlock 5.1.1 has formatted (`tests/data/README.md`).
struct Image {
    name: String,
    caw: bool,
    timeout: bool,
    geometry: Geometry,
    bytes: Vec<u8>,
}

fn images() -> Vec<Image> {
    let mut images = Vec::new();
    for geometry in [Geometry::S512A1M, Geometry::S4096A1M] {
        for (caw, timeout) in [(true, true), (true, false), (false, true), (false, false)] {
            let (kind, suffix) = (if caw { "caw" } else { "classic" }, if timeout { "" } else { "-no-timeout" });
            let (name, mut bytes) = (format!("5.1.1-{}-{kind}{suffix}.img", geometry.sector()), Vec::new());
            let packed = std::fs::read(root().join(format!("tests/data/releases/{name}.xz"))).unwrap();
            lzma_rust2::XzReader::new(&packed[..], true).read_to_end(&mut bytes).unwrap();
            images.push(Image { name, caw, timeout, geometry, bytes });
        }
    }
    images
}

fn open(program: &str) -> Sanlock {
    Sanlock::open(Path::new(program), None).unwrap()
}

#[test]
fn leaselab_formats_as_sanlock_5_did_and_doctor_agrees() {
    let here = &folder("five-images");
    for Image { name, caw, timeout, geometry, bytes } in images() {
        let (format, size) = (LeaseFormat::Sanlock5 { caw, timeout }, geometry.sector() as usize);
        let [space, resource] = ["LS", "R1"].map(|name| Name::from_text(name).unwrap());
        let (lockspace, first) = init::lockspace_as(format, geometry, space, 10);
        let resource = init::resource_as(format, geometry, space, resource, geometry.max_hosts());
        let mut own = vec![0; 2 * AREA];
        for (start, runs) in [(0, lockspace), (0, vec![(1, first)]), (AREA, resource)] {
            let sectors = runs.iter().flat_map(|(count, bytes)| std::iter::repeat_n(bytes, *count as usize));
            for (place, sector) in own[start..].chunks_mut(size).zip(sectors) {
                place.fill(0);
                place[..sector.len()].copy_from_slice(sector);
            }
        }
        let differing_sector = own.chunks(size).zip(bytes.chunks(size)).position(|(a, b)| a != b);
        assert_eq!((own.len(), differing_sector), (bytes.len(), None), "{name}");
        std::fs::write(here.join(&name), bytes).unwrap();
        says(here, &format!("doctor {name}"), 0, "Nothing is wrong");
    }
}

#[test]
fn sanlock_5_formats_as_the_images_say() {
    let Some(program) = sanlock_5() else { return };
    let build = open(&program);
    for Image { name, caw, timeout, geometry, bytes } in images() {
        // Compare-and-write is the default where a disk has it.
        let sector_size = geometry.sector();
        let options = format!("-Z {sector_size} -A 1M{}", if caw { "" } else { " -C 0" });
        let lockspace = format!("client init -s LS:0:/disks/0:0 {options}{}", if timeout { "" } else { " -N 1" });
        let resource = format!("client init -r LS:R1:/disks/0:1M {options}");
        for device in [Device::ScsiDisk { sector_size }, Device::LogicalVolume { sector_size }] {
            let disk = build.disk_after(device, &[&lockspace, &resource], bytes.len() as u64).unwrap();
            assert!(disk == bytes, "{name} on {device:?}");
        }
    }
}

#[test]
fn an_hour_without_faults_has_no_failed_renewal_and_leaves_a_sound_disk() {
    let Some(program) = sanlock_5() else { return };
    let here = &folder("five-hour");
    let text = "[cluster]\nhosts = 2\n[[lockspace]]\nleases = \"caw\"\n[workload]\nprocesses = 1\n\
                hold = \"30s..90s\"\n[run]\nduration = \"1h\"\nheal = false\n";
    let scenario =
        Scenario { external: Some(open(&program).external()), ..Scenario::parse("hour", "hour.toml", text).unwrap() };
    let outcome = run_case(&Case::new(&scenario, scenario.sanlock_profile(), 0), &mut ());
    assert!(matches!(outcome.verdict, Verdict::Holds), "{}", outcome.verdict);
    assert!(outcome.counts.renewals > 300 && outcome.counts.failed_renewals == 0, "{:?}", outcome.counts);

    for name in ["caw-failover", "classic-split-read", "dead-mark-after-fencing"] {
        says(
            here,
            &format!("simulate {name} --seed 0 --sanlock {program} --keep-image {name}.img"),
            0,
            " in this run.",
        );
        says(here, &format!("doctor {name}.img"), 0, "Nothing is wrong");
    }
}

#[test]
fn each_weak_point_is_confirmed_and_classic_leases_refuse_two_of_them() {
    let Some(program) = sanlock_5() else { return };
    let here = &folder("five-confirm");
    let two_owners = "caw-host-id-taken caw-split-read sharer-expires-without-timeout caw-daemon-crash late-unmark";
    says(here, &format!("confirm --property I-EX {two_owners} --sanlock {program}"), 0, "5 confirmed");
    let more =
        "caw-adopted-late-free caw-downgrade-unanswered caw-leave-frees-successor host-id-expires-without-timeout";
    says(here, &format!("confirm --property I-EX {more} --sanlock {program}"), 0, "4 confirmed");
    let others = "caw-acquire-unanswered caw-mark-outlives-client late-dead-mark";
    says(here, &format!("confirm {others} --sanlock {program}"), 0, "3 confirmed");
    let controls = "classic-host-id-taken classic-split-read";
    says(here, &format!("simulate {controls} --seeds 0..2 --sanlock {program}"), 0, "real sanlock 5");
}

#[test]
fn a_reproducer_has_compare_and_write_and_says_that_its_disk_is_a_model() {
    let Some(program) = sanlock_5() else { return };
    let here = &folder("five-export");
    says(
        here,
        &format!("confirm caw-split-read --export out --sanlock {program}"),
        0,
        "Confirmed: two hosts can own the same lease",
    );
    assert!(read(&here.join("out/README.md")).contains("cannot send that command to a real device"));
    assert!(read(&here.join("out/script.txt")).contains(" compare-and-write "));
    let text = run("sh", here, &format!("out/run.sh {program}"), 1);
    assert!(text.contains("both use R1") && text.ends_with(" REPRODUCED"), "{text}");
}

#[test]
fn each_host_runs_the_build_of_its_release() {
    let Some(program) = sanlock_5().filter(|_| sanlock_is_installed()) else { return };
    let here = &folder("five-upgrade");
    let both = format!("--sanlock {SANLOCK} --sanlock {program}");
    let simulate = "simulate format-changes-under-an-old-host --seed 0";
    says(here, &format!("{simulate} --sanlock {program}"), 2, "a second --sanlock");
    says(here, &format!("{simulate} {both} --trace a.trace --json a.json"), 0, " and 3.");
    let names = json(&here.join("a.json"))["results"][0]["sanlock"].as_str().unwrap().to_owned();
    assert!(names.starts_with("5.") && names.contains(" + 3.") && read(&here.join("a.trace")).contains(&names));
    says(here, &format!("replay a.trace --strict {both}"), 0, "the same text again");
    for (host, at, version) in
        [("A", 140, "version_str=5."), ("B", 140, "version_str=3."), ("B", 230, "version_str=5.")]
    {
        says(here, &format!("status a.trace --host {host} --at {at} -D {both}"), 0, version);
    }
    says(here, &format!("{simulate} --sanlock {SANLOCK} --sanlock {SANLOCK}"), 2, "one sanlock 3 and one sanlock 5");
    says(here, &format!("gate {both}"), 2, "expected one program");
}

#[test]
#[ignore = "slow"]
fn the_gate_runs_the_new_scenarios_only_with_sanlock_5() {
    let here = &folder("five-gate");
    if sanlock_is_installed() {
        let text = run(LEASELAB, here, &format!("gate caw-failover garbage-mid-hold --quick --sanlock {SANLOCK}"), 0);
        assert!(text.contains("Not tested: caw-failover cannot run on this sanlock: it has no compare-and"), "{text}");
    }
    let Some(program) = sanlock_5() else { return };
    says(
        here,
        &format!("gate caw-failover caw-split-read --only caw-failover:1 --only caw-split-read:1 --sanlock {program}"),
        0,
        "GREEN",
    );
}

#[test]
fn the_gate_judges_sanlock_5_by_its_own_release() {
    let Some(program) = sanlock_5() else { return };
    let here = &folder("five-reference");
    // In each of these checks, 5.1.1 does something that 3.8.5 does not.
    let runs = "add-and-remove-races:1 child-works-on:1 failed-acquire-leaves-a-vote:1 generated-0:0 generated-1:1 \
                generated5-114:114 generated5-331:331 generated5-387:387 generated-758:758";
    let only = runs.replace(' ', " --only ");
    let command = format!("gate --only conversation-a-host-joins-34e9 --only {only} --sanlock {program}");
    says(here, &command, 0, "1 recorded test as 5.1.1 did");
}

#[test]
fn the_plain_drills_find_nothing_new_in_sanlock_5() {
    let Some(program) = sanlock_5() else { return };
    let build = open(&program);
    let (suited, skipped): (Vec<_>, Vec<_>) =
        drills().into_iter().filter(real::Drill::is_quick).partition(|drill| drill.suits(&build));
    assert!(skipped.iter().all(|drill| drill.name.contains("index")), "{skipped:?}");
    for drill in suited {
        let found = build.drill(&drill).findings;
        assert!(found.iter().all(|finding| finding.is_known), "{}: {found:#?}", drill.name);
    }
}
