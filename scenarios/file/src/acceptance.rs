//! Decides which violations of a run a file accepts.
//!
//! The first violation must be named under `[expect]`. A later one may be its consequence, and passes with it, unless it
//! is a split brain or forbidden harm. That exception holds only in a *strict* file: one that names its profile, has
//! `split_brain_causes`, or only counts lesser violations. The others keep the exit status that released versions gave them.

pub use crate::accepted::{Accepted, Causes, HarmKinds};

use crate::behaviours::Behaviours;
use crate::profile::ProfileName;
use crate::scenario::{Scenario, extras_of};
use model::history::{Property, Symptom};

/// Each of these needs two owners of a lease or no lease at all, so naming it also names I-EX.
const COVERING: [Property; 3] = [Property::ActiveVolume, Property::GroupMetadata, Property::OneCopy];

/// Whether a violation of this invariant is neither a split brain nor harm that a file can limit.
pub fn is_lesser(property: Property) -> bool {
    !property.rule().is_split_brain && !matches!(property, Property::Up | Property::Reactivation)
}

/// Whether the file has `lesser_violations = "count"`. Its runs then go past those, as they do with `--property`.
#[inline]
pub fn counts_lesser(scenario: &Scenario) -> bool {
    extras_of(scenario).counts_lesser
}

/// The default accepts nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Acceptance {
    pub record: Accepted,
    pub is_strict: bool,
    /// A bit for each named invariant.
    named: u64,
    /// Whether the scenario has the fix of each accepted cause, so that none of them can explain a split brain.
    has_fixed_causes: bool,
    limits_harm: bool,
}

impl Acceptance {
    pub fn of(scenario: &Scenario, profile: ProfileName) -> Acceptance {
        let is_inherited = profile == ProfileName::Sanlock51 && scenario.expect_sanlock_5_1.is_none();
        let stated = if is_inherited { ProfileName::Sanlock385 } else { profile };
        let record = extras_of(scenario).accepted.get(stated as usize).unwrap_or_default();
        let is_fixed = |bug: &&str| crate::behaviours::has_safe_variant(&scenario.behaviours, bug, profile);
        let witnesses = scenario.expected(profile).witnesses().iter();
        let listed = Acceptance {
            record,
            is_strict: scenario.profile.is_some() || record.causes.is_some(),
            named: witnesses.fold(0, |named, witness| named | 1 << witness.property as u32),
            has_fixed_causes: record.causes.is_some_and(|it| it != Causes::Any && it.bugs().iter().all(is_fixed)),
            limits_harm: scenario.limits_harm(),
        };
        if counts_lesser(scenario) { listed.with_lesser().strictly() } else { listed }
    }

    pub fn of_everything() -> Acceptance {
        Acceptance { named: u64::MAX, ..Acceptance::default() }
    }

    pub fn of_all_but_split_brains() -> Acceptance {
        Acceptance { is_strict: true, has_fixed_causes: true, ..Acceptance::of_everything() }
    }

    pub fn strictly(self) -> Acceptance {
        Acceptance { is_strict: true, ..self }
    }

    /// Also accepts each [lesser](is_lesser) violation.
    pub fn with_lesser(self) -> Acceptance {
        self.naming(is_lesser)
    }

    pub fn with_all_but_split_brains(self) -> Acceptance {
        Acceptance { record: Accepted { harm: None, ..self.record }, ..self.naming(|it| !it.rule().is_split_brain) }
    }

    fn naming(self, is_named: fn(Property) -> bool) -> Acceptance {
        let more = Property::ALL.iter().filter(|it| is_named(**it));
        Acceptance { named: more.fold(self.named, |named, it| named | 1 << *it as u32), ..self }
    }

    pub fn names(&self, property: Property) -> bool {
        let is_listed = |property: Property| self.named >> property as u32 & 1 == 1;
        is_listed(property) || self.is_strict && property == Property::Exclusion && COVERING.into_iter().any(is_listed)
    }

    pub fn names_split_brain(&self) -> bool {
        Property::ALL.iter().any(|property| property.rule().is_split_brain && self.names(*property))
    }

    /// Whether a violation passes, after the `earlier` ones of its run have.
    pub fn accepts(&self, symptom: Symptom, earlier: &[Property]) -> bool {
        let property = symptom.property();
        let may_be_consequence = !(earlier.is_empty() || property == Property::Up && self.limits_harm);
        (self.names(property) || may_be_consequence) && !self.refuses(symptom, earlier)
    }

    /// Whether a violation is a split brain or harm that a strict file does not accept.
    pub fn refuses(&self, symptom: Symptom, earlier: &[Property]) -> bool {
        let property = symptom.property();
        let is_accepted = match property {
            Property::Up => self.names(property) && self.record.harm.is_none_or(|kinds| kinds.contains(symptom)),
            Property::Reactivation => self.names(property),
            _ if property.rule().is_split_brain => {
                // What two owners go on to write is the same split brain.
                let is_covered = earlier.contains(&Property::Exclusion) && self.names(Property::Exclusion);
                !self.has_fixed_causes && (self.names(property) || is_covered)
            }
            _ => true,
        };
        self.is_strict && !is_accepted
    }

    /// Whether a split brain passes only with one of [`Acceptance::bugs`], even if there is none.
    pub fn lists_causes(&self) -> bool {
        self.record.causes.is_some_and(|causes| causes != Causes::Any)
    }

    /// Returns the known bugs of which each accepted split brain must need one. Empty: the file lists none.
    pub fn bugs(&self) -> Vec<&'static str> {
        self.record.causes.map_or(Vec::new(), Causes::bugs)
    }
}

/// Returns the scenario with the fixes of these known bugs.
pub fn with_fixes(scenario: &Scenario, bugs: &[&str]) -> Scenario {
    let more = Behaviours { with: bugs.iter().map(|bug| (*bug).to_owned()).collect(), ..Behaviours::default() };
    // Such runs look only for a split brain, and an invariant of the user could end one before it.
    crate::origin::with_invariants(scenario.with_behaviours(&more).expect("any file can have any fix"), None)
        .with_lines_of(scenario)
}
