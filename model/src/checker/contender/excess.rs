//! Compares the actions of a contender's space with an [`Allowance`].

use super::daemon::Client;
use super::promise::OwnerStep;
use super::{Action, Contender, State};
use crate::checker::allowance::{Allowance, Need};
use lease_core::api::Task;

impl Contender {
    pub(super) fn excess_of(&self, state: &State, action: Action, allowance: &Allowance) -> Option<Need> {
        match action {
            Action::Tick | Action::TickWorkersFirst => {
                self.excess_of_contender(state, allowance).or_else(|| self.excess_of_owner(state, allowance))
            }
            Action::Stall(_) => allowance.lacks(Need::TaskStall),
            Action::Owner { step: OwnerStep::Reboots, .. } => {
                allowance.lacks(Need::Crash).or(allowance.lacks(Need::Reboot))
            }
            _ => None,
        }
    }

    pub(super) fn hung_after(&self, state: &State, action: Action) -> u16 {
        // The count multiplies the states, and a longer outage than the owner survives is as good as an endless one.
        let counts = self.allowance.zip(self.promise.limits).is_some_and(|(it, limits)| it.outage < limits.death);
        match action {
            _ if !counts || self.daemon(state).reads.is_empty() => 0,
            Action::Tick | Action::TickWorkersFirst => state.hung + self.plan.tick as u16,
            Action::Answer(_) if self.daemon(state).reads.len() == 1 => 0,
            _ => state.hung,
        }
    }

    fn excess_of_contender(&self, state: &State, allowance: &Allowance) -> Option<Need> {
        let daemon = self.daemon(state);
        let is_looking = daemon.reads.iter().any(|read| matches!(read.task, Task::Worker(_)));
        let waiting = (matches!(daemon.client, Client::Asks(_)) && !is_looking).then_some(Need::Waiting);
        let reads = daemon.reads.iter().filter(|read| !read.is_stalled);
        let delays =
            reads.map(|read| if daemon.is_due(read.task, self.plan.tick) { Need::Timeout } else { Need::SlowIo });
        let is_used_up = !daemon.reads.is_empty() && state.hung > 0 && u64::from(state.hung) >= allowance.outage;
        delays.chain(waiting).chain(is_used_up.then_some(Need::LongerOutage)).find(|need| !allowance.allows(*need))
    }

    fn excess_of_owner(&self, state: &State, allowance: &Allowance) -> Option<Need> {
        let (owner, promise) = (state.owner, &self.promise);
        // A process outlives its daemon, and an owner whose record was overwritten cannot renew.
        if !owner.has_joined || allowance.allows(Need::DaemonKill) || self.is_overwritten(state) {
            return None;
        }
        let longest = promise.renewal_interval.saturating_add(allowance.outage);
        let failure = promise.limits.map_or(u64::MAX, |limits| limits.failure);
        // Without a timeout, the state does not count the age beyond the renewal interval.
        if owner.age >= longest && longest < failure {
            return Some(Need::LongerOutage);
        }
        (promise.uses(owner).is_some() && owner.age >= failure.saturating_add(allowance.exit))
            .then_some(Need::SlowerExit)
    }
}
