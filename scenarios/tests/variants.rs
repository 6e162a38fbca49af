//! Tests the variants of the catalogue's scenarios with other kinds of lease.

use lease_core::format::LeaseFormat;
use scenarios::{Scenario, variants};

#[test]
fn a_variant_has_other_leases_and_is_found_by_its_name() {
    let variant = Scenario::named("shared+caw-no-timeout").unwrap();
    assert_eq!(variant.lockspaces[0].format, LeaseFormat::Sanlock5 { caw: true, timeout: false });
    assert!(variant.is_in_catalogue() && variants().contains(&variant));
    for name in ["sizes-differ+caw", "installed-anew+no-timeout", "swarm-caw+caw", "shared+caw+caw"] {
        assert_eq!(Scenario::named(name), None);
    }
}
