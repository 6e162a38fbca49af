//! The part of the gate that lets the safe operations on `xleases` crash within their writes.

use domain::crashes::{Searched, search};
use lease_core::format::Geometry;
use model::xleases::{Behaviour, plan};
use scenarios::ProfileName;
use scenarios::conversations::Different;

/// With sectors of 4096 bytes and slots of 1 MiB. Other sizes take seconds, and are left to the tests.
const STATES: usize = 247;

/// Reports a violation, or another number of states.
pub(super) fn wrong_search() -> Option<Different> {
    let geometry = Geometry::from_sizes(4096, 1 << 20).expect("sanlock has these sizes");
    let Searched { states, violations } = search(geometry, &|volume, it| plan(volume, it, Behaviour::Safe));
    (states != STATES || !violations.is_empty()).then(|| Different {
        place: "xleases".to_owned(),
        title: "crashes within writes".to_owned(),
        command: "leaselab image crashes -Z 4096 -A 1M".to_owned(),
        profile: ProfileName::Hardened,
        expected: format!("no violation in {STATES} states"),
        found: format!("{} in {states}", violations.len()),
    })
}
