//! What the check of a step knows about the host that takes it.

use crate::excuse::{Excuse, Excused};
use crate::history::excusing::{is_in_scope, known_profile};
use crate::history::facts::{Area, Facts};
use crate::history::ledger::{Hold, HostInstance, Ledger};
use crate::history::mishaps::{Mishap, Mishaps};
use crate::history::symptom::Symptom;
use crate::history::times::Times;
use crate::history::violation::{Verdict, Violation};
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx};
use lease_core::numbers::Time;
use lease_core::profile::{Original, Profile};
use std::fmt;

/// A host at the moment at which it acts in an area.
pub(super) struct Actor<'a> {
    pub(super) host: Host,
    pub(super) area: Area,
    pub(super) at: Instant,
    /// `at` on the host's clock.
    pub(super) now: Time,
    pub(super) ledger: &'a Ledger,
    pub(super) facts: &'a Facts<'a>,
    pub(super) mishaps: &'a Mishaps,
    pub(super) excused: &'a mut Excused,
}

impl<'a> Actor<'a> {
    pub(super) fn lockspace(&self) -> LockspaceIx {
        match self.area {
            Area::Lockspace(lockspace) => lockspace,
            Area::Resource(resource) => self.facts.resource(resource).lockspace,
        }
    }

    pub(super) fn instance(&self) -> Option<&'a HostInstance> {
        self.ledger.host(self.host).current(self.lockspace())
    }

    pub(super) fn original(&self) -> Original {
        known_profile(self.host, self.ledger, self.facts).original
    }

    pub(super) fn is_hardened(&self) -> bool {
        self.original() == Original::Hardened
    }

    /// Returns the shortest waits that the host promises. `hardened` is held to its own even if it lacks a behaviour.
    pub(super) fn times(&self) -> Times<'a> {
        let parameters = &self.facts.setup.hosts[usize::from(self.host.0)].config.parameters;
        Times { parameters, profile: if self.is_hardened() { &Profile::HARDENED } else { &Profile::SANLOCK_3_8_5 } }
    }

    /// Returns the holds of an instance of which the daemon knows that their programs still run. For sanlock, a program
    /// ends with its connection.
    pub(super) fn users(&self, own: &'a HostInstance) -> impl Iterator<Item = &'a Hold> + use<'a> {
        let (state, sees_exit) = (self.ledger.host(self.host), self.is_hardened());
        state.holds.iter().filter(move |hold| {
            (hold.lockspace, hold.generation) == (own.lockspace, own.generation)
                && state.client(hold.process).is_some_and(|client| client.alive && (sees_exit || !client.hung_up))
        })
    }

    /// Returns a time before which all reads are surely in the daemon's table of hosts: that of the scan before the last.
    pub(super) fn table_as_of(&self, own: &HostInstance) -> Option<Instant> {
        let state = self.ledger.host(self.host);
        let is_undisturbed =
            || state.stalls.is_empty() && state.main_runs_since <= self.facts.now(self.host, own.began);
        (!self.is_hardened() && !own.troubled && is_undisturbed()).then_some(own.looked[1])
    }

    pub(super) fn mishap(&self) -> Mishap {
        match self.area {
            Area::Lockspace(_) => Mishap::default(),
            Area::Resource(resource) => self.mishaps.of(self.at, self.host, resource, self.ledger, self.facts),
        }
    }

    /// Whether the host has an excuse for a step that would have this symptom. If so, counts it.
    pub(super) fn excuses(&mut self, excuse: Excuse, symptom: Symptom) -> bool {
        is_in_scope(excuse, self.host, self.ledger, self.facts) && self.excused.count(excuse, symptom.property())
    }

    pub(super) fn excuses_stall_since(&mut self, since: Time, symptom: Symptom) -> bool {
        self.ledger.host(self.host).main_runs_since > since && self.excuses(Excuse::LateAnswerBelieved, symptom)
    }

    /// Reports what the host `does`, unless others may have written into the sectors on which it relies.
    #[cold]
    pub(super) fn misstep(&mut self, symptom: Symptom, does: fmt::Arguments<'_>) -> Verdict {
        let Actor { host, area, at, ledger, facts, .. } = *self;
        let (name, resource, is_excused) = match area {
            Area::Lockspace(it) => {
                (facts.lockspace_name(it), None, self.excused.covers_damage(symptom.property(), area, ledger, facts))
            }
            Area::Resource(it) => {
                let is_excused = self.excused.covers_own_sectors(symptom.property(), (host, area), ledger, facts)
                    || self.mishap().converted_twice && self.excuses(Excuse::ConversionsAtOnce, symptom);
                (facts.resource_name(it), Some(it), is_excused)
            }
        };
        if is_excused {
            return Ok(());
        }
        let what = format!("{}, in {name}, {does}", facts.label(host));
        Err(Violation::new(symptom, at, &[host], what).about_any(resource).into())
    }
}
