//! What a scenario with `[check]` says about its world beyond its `CheckPlan`: the plan of a contender, and the words
//! for an answer.

mod left_out;

use crate::check::CheckPlan;
use crate::scenario::Scenario;
use crate::scenario::extras_of;
use model::checker::contender::ContenderPlan;
use model::setup::{HostSetup, Setup};

impl Scenario {
    /// Returns the plan of `world = "contender"`, for which `Plan` has no variant. `None` for all other scenarios.
    #[doc(hidden)]
    pub fn contender(&self) -> Option<ContenderPlan> {
        extras_of(self).contender
    }

    /// Describes the world as [`CheckPlan::words`] does, also that of a contender. `check` is this scenario's plan, or
    /// a changed copy.
    #[doc(hidden)]
    pub fn world_words(&self, check: &CheckPlan, setup: &Setup) -> Vec<String> {
        let Some(plan) = self.contender() else { return check.words(setup) };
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
        self.check.as_ref().map_or_else(Vec::new, |check| left_out::of_world(check, self.contender(), setup))
    }
}
