//! Checks spaces with a virtual machine. With both safe behaviours of libvirt the search is complete and finds nothing.
//! Without either of them it finds a violation.

use super::follow::breaks;
use super::{JITTER, ROLE, complete, found, name, setup};
use crate::checker::assert_count;
use crate::checker::plan::{Libvirt, TimedPlan};
use crate::checker::timed::Timed;
use crate::checker::{Finding, Space};
use crate::history::Property;
use crate::setup::{ResourceIx, VmSetup};
use expect_test::expect;
use lease_core::api::{DiskId, Place};
use std::sync::Arc;

pub(super) const SAFE: Libvirt = Libvirt { drained_release: true, resumed_version: true };

/// The usual small space with one virtual machine.
pub(super) fn machines(plan: TimedPlan, libvirt: Libvirt) -> Timed {
    let mut setup = setup(2, (1, 4, 2));
    let disk = &mut setup.disks[0];
    let place = Place { disk: DiskId(0), offset: disk.sectors * u64::from(disk.sector_size) };
    disk.sectors += 1;
    setup.vms.push(VmSetup { name: name("db"), place, lease: Some(ResourceIx(0)), back: None });
    Timed::machines(Arc::new(setup), plan, libvirt)
}

#[test]
fn a_machine_with_its_lease_is_complete() {
    let space = machines(JITTER, SAFE);
    assert_count(complete(&space), expect!["(6431, 2205)"]);
    let missed: Vec<_> = space.reached().into_iter().filter(|(_, reached)| !reached).map(|(name, _)| name).collect();
    assert_eq!(missed, ["a renewal write lands late"], "everything else is reachable");
}

#[test]
fn each_safe_behaviour_of_libvirt_closes_a_hole() {
    for (libvirt, property) in [
        (Libvirt { drained_release: false, ..SAFE }, Property::OneCopy),
        (Libvirt { resumed_version: false, ..SAFE }, Property::Image),
    ] {
        let space = machines(ROLE, libvirt);
        assert_eq!(found(&space).0, Finding::Violated(property));
        breaks(&format!("{libvirt:?}"), &space, property);
    }
}
