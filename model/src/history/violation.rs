//! Violations of invariants.

use super::property::Property;
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::printable::shown;
use std::fmt;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Violation {
    pub property: Property,
    pub at: Instant,
    /// What happened, in one sentence.
    pub what: String,
    /// The hosts that were involved.
    pub hosts: Vec<Host>,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}: {}", self.property, self.at, self.what)
    }
}

/// The result of a check. The error is boxed so that the result fits into a register: each event produces a dozen of
/// them, and nearly all are `Ok`.
pub(super) type Verdict = Result<(), Box<Violation>>;

/// The first violation of each invariant, in order of time.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub(super) struct Violations(Vec<Violation>);

impl Violations {
    #[inline]
    pub(super) fn all(&self) -> &[Violation] {
        &self.0
    }

    #[inline]
    pub(super) fn have(&self, property: Property) -> bool {
        self.0.iter().any(|violation| violation.property == property)
    }

    pub(super) fn note_all<const N: usize>(&mut self, verdicts: [Verdict; N]) {
        for verdict in verdicts {
            self.note(verdict);
        }
    }

    #[inline]
    pub(super) fn note(&mut self, verdict: Verdict) {
        if let Err(violation) = verdict {
            self.keep(*violation);
        }
    }

    #[cold]
    fn keep(&mut self, violation: Violation) {
        if !self.have(violation.property) {
            self.0.push(violation);
        }
    }
}

/// Reports a violation of `property`.
pub(super) fn violated(property: Property, at: Instant, hosts: &[Host], what: String) -> Verdict {
    let what = shown(&what).to_string();
    Err(Box::new(Violation { property, at, what, hosts: hosts.to_vec() }))
}
