//! Violations of invariants: what a check returns, and the list in which the history keeps them.

use super::property::Property;
use super::symptom::Symptom;
use crate::holders::Protected;
use crate::instant::Instant;
use crate::setup::{Host, Process, ResourceIx};
use lease_core::printable::shown;
use std::fmt;

/// A violated invariant, with the facts that a report needs.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Violation {
    pub property: Property,
    pub at: Instant,
    /// What happened, in one sentence. Traces and results store it, so its words must not change.
    pub what: String,
    /// The hosts that were involved.
    pub hosts: Vec<Host>,
    /// The host that broke the rule. `None` if no single host did.
    pub actor: Option<Host>,
    /// The lease or machine. `None` if the rule is about neither.
    pub subject: Option<Subject>,
    /// The way in which the property was violated.
    pub symptom: Symptom,
}

/// Something that only one host may have.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Subject {
    /// A lease.
    Lease(ResourceIx),
    /// A virtual machine.
    Machine(Process),
}

impl From<ResourceIx> for Subject {
    fn from(resource: ResourceIx) -> Subject {
        Subject::Lease(resource)
    }
}

impl From<Process> for Subject {
    fn from(machine: Process) -> Subject {
        Subject::Machine(machine)
    }
}

impl From<Protected> for Subject {
    fn from(it: Protected) -> Subject {
        match it {
            Protected::Lease(resource) | Protected::Volume(resource) => Subject::Lease(resource),
            Protected::Machine(vm) => Subject::Machine(vm),
        }
    }
}

impl Violation {
    /// Creates a violation that names no lease or machine yet. If `hosts` contains only one host, even repeatedly, that
    /// host is the actor. Characters in `what` that cannot be shown are escaped.
    #[cold]
    pub fn new(symptom: Symptom, at: Instant, hosts: &[Host], what: String) -> Violation {
        let actor = hosts.first().copied().filter(|first| hosts.iter().all(|host| host == first));
        let what = shown(&what).to_string();
        Violation { property: symptom.property(), at, what, hosts: hosts.to_vec(), actor, subject: None, symptom }
    }

    /// Names the host that broke the rule, among several that were involved.
    pub fn by(self, actor: Host) -> Violation {
        Violation { actor: Some(actor), ..self }
    }

    /// Names the lease or machine that the violation is about.
    pub fn about(self, subject: impl Into<Subject>) -> Violation {
        Violation { subject: Some(subject.into()), ..self }
    }

    /// Names the lease that the violation is about. With `None`, the violation has no subject.
    pub fn about_any(self, lease: Option<ResourceIx>) -> Violation {
        Violation { subject: lease.map(Subject::Lease), ..self }
    }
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
    pub(super) fn contains_property(&self, property: Property) -> bool {
        self.0.iter().any(|violation| violation.property == property)
    }

    pub(super) fn note_all<const N: usize>(&mut self, verdicts: [Verdict; N]) {
        for verdict in verdicts {
            self.note(verdict);
        }
    }

    /// Keeps the violation of a failed check, if it is the first of its invariant.
    #[inline]
    pub(super) fn note(&mut self, verdict: Verdict) {
        if let Err(violation) = verdict {
            self.keep_if_first(*violation);
        }
    }

    /// Stores a violation unless an earlier violation of the same invariant is stored.
    #[cold]
    fn keep_if_first(&mut self, violation: Violation) {
        if !self.contains_property(violation.property) {
            self.0.push(violation);
        }
    }
}
