//! What a scenario with `[check]` says about its world beyond its `CheckPlan`: the plan of a contender, and the words
//! for an answer.

pub(crate) mod faults;
mod left_out;

use crate::check::CheckPlan;
use crate::scenario::Scenario;
use crate::scenario::extras_of;
use model::checker::contender::ContenderPlan;
use model::checker::plan::{BallotOptions, Plan};
use model::setup::{HostSetup, Setup};
use sim_disk::IoFaults;

impl Scenario {
    /// Returns the plan of `world = "contender"`, for which `Plan` has no variant. `None` for all other scenarios.
    #[doc(hidden)]
    pub fn contender(&self) -> Option<ContenderPlan> {
        extras_of(self).contender
    }

    #[doc(hidden)]
    pub fn ballot_options(&self) -> BallotOptions {
        extras_of(self).ballots
    }

    /// Returns what can become of an I/O in a world of ballots. Empty for all other scenarios.
    #[doc(hidden)]
    pub fn io_faults_of_world(&self) -> IoFaults {
        let Some(CheckPlan { plan: Plan::Ballots(plan), .. }) = &self.check else { return IoFaults::default() };
        let format = self.lockspaces[usize::from(self.resources[0].lockspace)].format;
        self.ballot_options().io_faults.unwrap_or_else(|| plan.io_faults(format))
    }

    /// Describes the world as [`CheckPlan::words`] does, also that of a contender. `check` is this scenario's plan, or
    /// a changed copy.
    #[doc(hidden)]
    pub fn world_words(&self, check: &CheckPlan, setup: &Setup) -> Vec<String> {
        let Some(plan) = self.contender() else {
            let names = self
                .ballot_options()
                .io_faults
                .map(|faults| faults.iter().map(|fault| fault.name()).collect::<Vec<_>>());
            return check
                .words(setup)
                .into_iter()
                .chain(names.map(|names| format!("I/O: {}", names.join(", "))))
                .collect();
        };
        let [owner, contender] = [0, 1].map(|index| &setup.hosts[index]);
        let shares_host_id = owner.memberships[0].host_id == contender.memberships[0].host_id;
        let more = [
            (shares_host_id, "; both have one host id"),
            (plan.shared, "; both may share the lease"),
            (plan.conversions, "; the contender may convert its hold once"),
            (plan.rejoins, "; the owner may once leave or reboot, and join again"),
        ];
        let more: String = more.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect();
        let timeouts = |host: &HostSetup| {
            let parameters = &host.config.parameters;
            let watchdog = match parameters.is_watched() {
                true => format!("watchdog {} s", parameters.watchdog_fire_timeout),
                false => "no watchdog".to_owned(),
            };
            format!("{}: io_timeout {} s, {watchdog}", host.label, host.memberships[0].io_timeout)
        };
        let world = format!(
            "world: a contender; {} renews at any time or never, and {}'s reads of its record take any time{more}",
            owner.label, contender.label
        );
        let tick = format!("tick: {} s; {}; {}", plan.tick, timeouts(owner), timeouts(contender));
        [world, tick].into_iter().chain(check.bound_words()).collect()
    }

    /// Returns what the world leaves out, each as a part of a sentence. Empty without `[check]`.
    #[doc(hidden)]
    pub fn left_out_of_world(&self, setup: &Setup) -> Vec<&'static str> {
        self.check.as_ref().map_or_else(Vec::new, |check| left_out::of_world(self, check, setup))
    }
}
