//! State spaces without leases: two hosts, one virtual machine, and the manager that starts the machine again when it
//! considers it lost.
//!
//! The manager's rules are those of the simulator ([`crate::manager`]). Everything else may happen in any order. Hosts,
//! links and paths fail and recover. Orders and answers get lost. Administrators and the power management report to the
//! manager. Nothing takes a certain time, so a state is small and needs no interned parts.
//!
//! The manager receives the report of a host at once. Orders to start a machine, and the answers to them, take any
//! time.
//!
//! A *link* connects a host with the manager.

mod describe;
mod follow;
mod state;
#[cfg(test)]
mod tests;

pub use self::state::{Action, State};

use self::state::{ClusterStep, Copied, Fault, Step, Turn};
use super::allowance::{Allowance, Need};
use super::faults::{Happened, PlannedFault};
use super::plan::ClusterPlan;
use super::small::{self, Reached};
use super::{Bound, Finding, FollowError, Space, counts};
use crate::checker::intern::content_hash;
use crate::event::Sink;
use crate::history::Property;
use crate::manager::PowerManagement;
use crate::setup::{Host, Setup};
use crate::world::World;
use std::sync::Arc;

/// The number of hosts in such a space.
pub const HOSTS: usize = 2;

/// The bits of the situations.
mod situations {
    /// A new copy starts, other than by a migration.
    pub(super) const RESTARTED: u32 = 1;
    /// The manager considers a host silent on which the machine runs.
    pub(super) const RUNS_UNSEEN: u32 = 1 << 1;
    /// A host has started the machine, but the manager receives no answer.
    pub(super) const ANSWER_LOST: u32 = 1 << 2;
    /// A copy resumes after an I/O error.
    pub(super) const WENT_ON: u32 = 1 << 3;
    /// Power management switches off a host that is on.
    pub(super) const FENCED: u32 = 1 << 4;
    /// A copy starts at the end of a migration.
    pub(super) const MOVED: u32 = 1 << 5;
    /// The manager has a copy destroyed.
    pub(super) const DESTROYED: u32 = 1 << 6;
    /// A host goes down while its guest has writes in flight.
    pub(super) const WRITES_OF_A_LIFE_BEFORE: u32 = 1 << 7;
}

/// A state space without leases.
#[derive(Debug)]
pub struct Cluster {
    setup: Arc<Setup>,
    plan: ClusterPlan,
    /// The only property that counts. `None`: all do.
    only: Option<Property>,
    allowance: Option<Allowance>,
    /// Each action that a state may have, in the order in which a search tries them.
    candidates: Vec<Action>,
    reached: Reached,
    happened: Happened,
}

impl Cluster {
    /// Creates the space for the two hosts and the first virtual machine of the setup.
    pub fn new(setup: Arc<Setup>, plan: ClusterPlan) -> Cluster {
        assert!(setup.hosts.len() == HOSTS && !setup.vms.is_empty(), "such a world has {HOSTS} hosts and a VM");
        let of_host = |host| ClusterStep::ALL.map(|what| Action { host, what });
        let candidates = (0..HOSTS as u8).rev().flat_map(of_host).collect();
        Cluster {
            setup,
            plan,
            only: None,
            allowance: None,
            candidates,
            reached: Reached::default(),
            happened: Happened::default(),
        }
    }

    /// Lets the search go on past the violations of other properties than this one. `None`: all count.
    #[doc(hidden)]
    #[must_use]
    pub fn watching(self, only: Option<Property>) -> Cluster {
        Cluster { only, ..self }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn within(self, allowance: Option<Allowance>) -> Cluster {
        Cluster { allowance, ..self }
    }

    /// Notes the faults that happen when an action with these `situations` is taken in `state`.
    fn note_faults(&self, state: &State, Action { host, what }: Action, situations: u32) {
        let host = &state.hosts[usize::from(host)];
        let reports_running_host = |turn| what == ClusterStep::Manager(turn) && host.on;
        let resumes_source = what == ClusterStep::Machine(Step::GoOn) && host.copy == Copied::HandedOver;
        self.happened.note_if(PlannedFault::FalseConfirmation, reports_running_host(Turn::Confirm));
        self.happened.note_if(PlannedFault::OldDatabase, what == ClusterStep::Manager(Turn::Restore));
        self.happened.note_if(PlannedFault::FailedMigration, resumes_source);
        let lies = reports_running_host(Turn::Fence) && situations & situations::FENCED == 0;
        self.happened.note_if(PlannedFault::LyingPowerManagement, lies);
        self.happened.note_if(PlannedFault::StartTakenForFailed, situations & situations::ANSWER_LOST != 0);
    }
}

impl Space for Cluster {
    type State = State;
    type Action = Action;
    type Room = ();

    fn initial(&self) -> Vec<State> {
        vec![State::BEGINNING]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.each_next(state, &mut (), &mut |action, _| actions.push(action));
    }

    /// Returns the state after an action, and notes its faults and the situations that it has reached. `None` if the
    /// action is not possible or changes nothing.
    fn next(&self, state: &State, action: Action) -> Option<State> {
        super::is_allowed(self, state, action, self.allowance.as_ref()).then_some(())?;
        let (mut next, situations) = state.after(&self.plan, action)?;
        next.wrong = next.wrong.filter(|property| counts(self.only, *property));
        self.reached.note(situations);
        self.note_faults(state, action, situations);
        Some(next)
    }

    fn room(&self) {}

    fn each_next(&self, state: &State, (): &mut (), each: &mut impl FnMut(Action, Option<State>)) {
        small::each_possible(self, state, &self.candidates, each);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        content_hash(state)
    }

    fn finding(&self, state: &State) -> Option<Finding> {
        state.wrong.map(Finding::Violated)
    }

    /// Returns the hosts on which the machine runs, one bit each. This space has no resource to own.
    fn owners(&self, state: &State) -> u8 {
        state.running()
    }

    fn excess(&self, state: &State, action: Action, allowance: &Allowance) -> Option<Need> {
        let other = state.hosts[1 - usize::from(action.host)];
        let has_moved = state.place.host() == Some(Host(action.host)) && other.copy != Copied::Absent && other.link;
        let has_lost_new_copy = matches!(other.copy, Copied::Absent | Copied::Stopped)
            && [Need::VmError, Need::VmCrash, Need::Crash].into_iter().any(|need| allowance.allows(need));
        allowance.lacks(match (action.what, state.hosts[usize::from(action.host)].copy) {
            (ClusterStep::Fault(Fault::CutLink), _) => Need::LinkCut,
            (ClusterStep::Manager(Turn::CallSilent), _) if state.hosts[usize::from(action.host)].on => {
                Need::LongerLinkCut
            }
            (ClusterStep::Fault(Fault::CutPath), _) => Need::StorageCut,
            (ClusterStep::Fault(Fault::LosePower), _) => Need::Crash,
            (ClusterStep::Fault(Fault::Boot), _) if !allowance.has_third_host => Need::Reboot,
            (ClusterStep::Machine(Step::End), Copied::Created | Copied::Running) => Need::VmCrash,
            (ClusterStep::Manager(Turn::Hear), Copied::Absent) if self.plan.migrations && has_moved => Need::LateReport,
            (ClusterStep::Machine(Step::GoOn), Copied::HandedOver) if !has_lost_new_copy => Need::FailedMigration,
            _ => return None,
        })
    }

    fn is_crash(&self, action: Action) -> bool {
        action.what == ClusterStep::Fault(Fault::LosePower)
    }

    fn describe_state(&self, state: &State) -> String {
        self.state_text(state)
    }

    fn describe_action(&self, state: &State, action: Action) -> String {
        self.action_text(state, action)
    }

    fn describe_finding(&self, state: &State) -> String {
        state.wrong.map_or_else(String::new, |property| property.title().to_owned())
    }

    fn follow(
        &self,
        start: &State,
        path: &[Action],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        self.follow_path(start, path, world, sink)
    }

    fn watched(&self) -> &'static [Property] {
        &[Property::OneCopy, Property::Image]
    }

    /// Returns the two simplifications of this space, and whether a step has used each.
    fn bounds(&self) -> Vec<Bound> {
        let bound = |what: &str, bit| Bound { what: what.to_owned(), reached: self.reached.has(bit) };
        vec![
            bound(
                "writes of a host that goes down are over before anything else happens",
                situations::WRITES_OF_A_LIFE_BEFORE,
            ),
            bound("a copy that the manager has destroyed ends at once", situations::DESTROYED),
        ]
    }

    fn has_happened(&self, fault: PlannedFault) -> bool {
        self.happened.has(fault)
    }

    /// Returns the situations that the plan makes possible, and whether the search has reached each.
    fn reached(&self) -> Vec<(&'static str, bool)> {
        let fences = self.plan.power_management == PowerManagement::Honest;
        self.reached.list(&[
            (situations::RESTARTED, "the machine is started again", true),
            (situations::RUNS_UNSEEN, "it runs on a silent host", true),
            (situations::ANSWER_LOST, "the answer to a start is lost", true),
            (situations::WENT_ON, "it goes on after an I/O error", true),
            (situations::FENCED, "a running host is switched off", fences),
            (situations::MOVED, "it is moved", self.plan.migrations),
        ])
    }
}
