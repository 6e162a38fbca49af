//! Decides whether an [`Excuse`] applies to a host or an area, and counts each use.
//!
//! A check asks for an excuse last, when its own condition for it is met. So an excuse for a known defect is counted
//! only if the check would have reported a violation. An excuse for what cannot be known is counted for each check that
//! it skips.

use super::facts::{Area, Facts};
use super::ledger::Ledger;
use super::property::Property;
use crate::excuse::{Excuse, Excused, Scope};
use crate::setup::Host;
use lease_core::profile::{Original, Profile};

/// Returns the profile that describes what a host's daemon is known to do.
pub(super) fn known_profile<'a>(host: Host, ledger: &'a Ledger, facts: &Facts<'a>) -> &'a Profile {
    let is_real_5 = ledger.are_all_sanlock_5 && ledger.real.contains(host);
    if is_real_5 { &Profile::SANLOCK_5_1 } else { ledger.profile_of(host, facts) }
}

pub(super) fn is_in_scope(excuse: Excuse, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> bool {
    let profile = known_profile(host, ledger, facts);
    match excuse.scope() {
        Scope::All => true,
        Scope::Behaviours(names) => names.iter().all(|name| profile.without(name) == Some(*profile)),
        Scope::Sanlock(_) => profile.original != Original::Hardened,
        Scope::Real(releases) => ledger.real.contains(host) && releases.contains(&profile.original),
    }
}

impl Excused {
    /// Counts a use of an excuse by the check of a property. Returns true, so that it can end a condition.
    #[cold]
    pub(super) fn count(&mut self, excuse: Excuse, property: Property) -> bool {
        if cfg!(checks_itself) {
            assert!(excuse.properties().contains(&property.id()), "the row of {excuse:?} lacks {property}");
        }
        *self.uses.entry((excuse, property.id())).or_default() += 1;
        true
    }

    /// Whether an excuse applies to this host. If so, counts it for the first property of its row.
    #[cold]
    pub(super) fn covers(&mut self, excuse: Excuse, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> bool {
        let property = Property::from_id(excuse.properties()[0]).expect("a row names known properties");
        is_in_scope(excuse, host, ledger, facts) && self.count(excuse, property)
    }

    /// Whether a check of an area is skipped because of damage. If so, counts that.
    #[inline]
    pub(super) fn covers_damage(&mut self, property: Property, area: Area, ledger: &Ledger, facts: &Facts<'_>) -> bool {
        ledger.damage.touches(area, facts.setup) && self.count(Excuse::DamagedArea, property)
    }

    /// Like [`Excused::covers_damage`], for a check that also relies on nobody else writing the host's own sectors.
    #[inline]
    pub(super) fn covers_own_sectors(
        &mut self,
        property: Property,
        (host, area): (Host, Area),
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) -> bool {
        self.covers_damage(property, area, ledger, facts)
            || ledger.twins.contains(host, area, facts.setup) && self.count(Excuse::SharedHostId, property)
    }
}
