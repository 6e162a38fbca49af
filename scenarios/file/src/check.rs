//! The `[check]` table of a scenario. The table defines a state space (a *world*) that
//! the model checker searches completely. A `Plan` has the kind of that space and its faults. The other tables define
//! the cluster.
//!
//! ```toml
//! [check]
//! world = "ballots"          # or "host-ids", "leases", "machines", "contender", "cluster", "pool", "lvm": see model::checker
//! crashes = "unlimited"      # or a number; each key has a default
//! without = ["memory"]       # reductions to switch off; the default is none
//! unique = { hardened = 499_429 }  # the number of states
//! ```
//!
//! [`model::checker`] searches the state space. This module also provides the limits under which the simulator follows
//! a path that was found.

use crate::cluster::{HostPlan, LockspacePlan, ResourcePlan};
use crate::profile::ProfileName;
use crate::vms::VmPlan;
use model::Limits;
use model::checker::plan::{Plan, PoolPlan, Starts};

/// A state space to search completely.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckPlan {
    /// The kind of the state space, and its faults.
    pub plan: Plan,
    /// The maximum number of different states to visit. `None`: all.
    pub states: Option<u64>,
    /// Whether the search takes so long that it only runs if a user requests it by name.
    pub long: bool,
    /// Whether the simulator can follow the path to a violation. The simulator cannot if the clocks of two hosts would
    /// have to change places on the path.
    pub followed: bool,
    /// The duration of a tick, in seconds of a real cluster.
    pub tick: u64,
    /// The number of different states under each profile, in the order of [`ProfileName::ALL`]. `None`: unknown.
    pub unique: [Option<u64>; ProfileName::ALL.len()],
    /// The same under `sanlock_5_1`.
    pub unique_5_1: Option<u64>,
}

impl CheckPlan {
    /// Returns the number of different states under this profile, if it is known.
    pub fn unique(&self, profile: ProfileName) -> Option<u64> {
        if profile == ProfileName::Sanlock51 {
            return self.unique_5_1;
        }
        ProfileName::ALL.iter().zip(self.unique).find(|(known, _)| **known == profile).and_then(|(_, count)| count)
    }

    /// Returns whether the state space is about host ids alone. Two hosts may then have the same host id.
    pub(crate) fn is_about_host_ids(&self) -> bool {
        matches!(self.plan, Plan::HostIds(_))
    }

    pub(crate) fn is_about_machines(&self) -> bool {
        matches!(self.plan, Plan::Machines(_) | Plan::Cluster(_) | Plan::Pool(_))
    }

    pub(crate) fn is_about_volumes(&self) -> bool {
        matches!(self.plan, Plan::Lvm(_))
    }

    pub(crate) const fn profiles(&self) -> &'static [ProfileName] {
        profiles_of(&self.plan)
    }

    /// Checks that the cluster fits the state space: the numbers of hosts, machines and resources, the kind of lease,
    /// and that no timeout is a range. If not, returns what was expected and what was found.
    pub(crate) fn check_cluster(
        &self,
        hosts: &[HostPlan],
        lockspaces: &[LockspacePlan],
        resources: &[ResourcePlan],
        vms: &[VmPlan],
    ) -> Result<(), (String, String)> {
        // `take_group` has checked a volume group. Nothing in it depends on a timeout.
        if self.is_about_volumes() {
            return Ok(());
        }
        let leased = vms.iter().filter(|vm| vm.lease.is_some()).count();
        // A cluster without leases has no resources and no time, so only its hosts and its machine matter.
        if matches!(self.plan, Plan::Cluster(_)) {
            let found = format!("{} hosts and {} VMs", hosts.len(), vms.len());
            return match (hosts.len(), vms) {
                (2, [vm]) if vm.on == 0 => Ok(()),
                (2, [_]) => Err(("the VM on the first host in such a world".to_owned(), "another one".to_owned())),
                _ => Err(("two hosts and one [[vm]] in such a world".to_owned(), found)),
            };
        }
        if self.is_about_machines() && (vms.len(), leased) != (1, 1) {
            let found = format!("{}, {leased} of them with a lease", vms.len());
            return Err(("one [[vm]] with a lease in such a world".to_owned(), found));
        }
        let count = hosts.len();
        let (fewest, allowed_hosts) = if matches!(self.plan, Plan::Ballots(_)) { (2, "2 or 3") } else { (1, "1 to 3") };
        if !(fewest..=3).contains(&count) {
            return Err((format!("{allowed_hosts} hosts in such a world"), count.to_string()));
        }
        // A pool also has the lease of its pool manager.
        if resources.len() != 1 && !matches!(self.plan, Plan::Pool(_)) {
            return Err(("one resource at most".to_owned(), resources.len().to_string()));
        }
        let num_hosts = resources[0].num_hosts;
        if matches!(self.plan, Plan::Ballots(_)) && num_hosts != count as u64 {
            return Err((format!("[[resource]] num_hosts = {count}, the number of hosts"), num_hosts.to_string()));
        }
        if let Plan::Ballots(plan) = self.plan {
            let is_watched = hosts.iter().any(|host| host.use_watchdog && host.join_watchdog);
            plan.check_leases(lockspaces[usize::from(resources[0].lockspace)].format, is_watched)?;
        }
        for host in hosts {
            let numbers = [host.io_timeout, host.watchdog.unwrap_or(host.io_timeout)];
            if numbers.iter().any(|range| range.low != range.high) || host.drift_ppm.low != host.drift_ppm.high {
                let expected =
                    "single numbers for io_timeout, watchdog and drift_ppm, for there is no seed to draw from";
                return Err((expected.to_owned(), format!("a range on host {}", host.label)));
            }
        }
        Ok(())
    }

    /// Returns a copy of this plan in which the reductions with these names are switched off. Clears
    /// [`CheckPlan::followed`] if the simulator can no longer follow a path then.
    ///
    /// # Errors
    ///
    /// Returns a message if there is no reduction of such a name.
    pub fn without_reductions(&self, names: &[String]) -> Result<CheckPlan, String> {
        use model::checker::plan::Reductions;
        let mut check = self.clone();
        for name in names {
            if !check.plan.do_without(name) {
                return Err(format!("expected a reduction ({}), found {name:?}", Reductions::NAMES.join(", ")));
            }
            // These reductions merge several steps into one. Without them, a path contains the single steps, which the
            // simulator cannot follow.
            check.followed &= !matches!(name.as_str(), "completion" | "partial_order");
        }
        Ok(check)
    }

    /// Returns the limits under which the simulator follows a path of this state space: they allow the faults that the
    /// state space has, and no others. `beyond`: whether the scenario leaves the fault model.
    pub fn limits(&self, beyond: bool) -> Limits {
        let unlimited_if = |yes: bool| if yes { u32::MAX } else { 0 };
        // `None` means "without limit".
        let count = |number: Option<u8>| number.map_or(u32::MAX, u32::from);
        let calm = Limits { within_fault_model: !beyond, ..Limits::CALM };
        match &self.plan {
            Plan::Ballots(plan) => {
                let late = count(plan.late_writes);
                let torn = if plan.torn_blocks { late } else { 0 };
                let damage = unlimited_if(plan.broken.is_some());
                // A late write may end with an error, land after a crash, or land torn, so it may cost each of these.
                let errors = late.saturating_add(count(plan.errors));
                let stalls = if plan.silent_hosts { u32::MAX } else { calm.stalls };
                Limits { crashes: count(plan.crashes), ghosts: late, errors, stalls, torn, damage, ..calm }
            }
            Plan::HostIds(plan) | Plan::Leases(plan) | Plan::Machines(plan) => Limits {
                crashes: u32::MAX,
                daemon_kills: unlimited_if(plan.daemon_kills),
                stalls: unlimited_if(plan.stalls || plan.pauses_with_clock),
                ghosts: unlimited_if(plan.late_renewals || plan.late_for_ever),
                clock_faults: unlimited_if(plan.pauses_with_clock || plan.lost_ticks > 0),
                ..calm
            },
            Plan::Pool(_) => calm,
            // The path fails for the length of a request that is to fail.
            Plan::Lvm(plan) => {
                let cuts = unlimited_if(plan.cuts || plan.errors);
                Limits { crashes: unlimited_if(plan.power_losses), cuts, errors: cuts, ..calm }
            }
            Plan::Cluster(_) => Limits { crashes: u32::MAX, cuts: u32::MAX, ..calm },
        }
    }
}

/// Returns the profiles under which this kind of state space can be searched.
pub(crate) const fn profiles_of(plan: &Plan) -> &'static [ProfileName] {
    match plan {
        // A pool can do without leases only if no machine starts.
        Plan::Pool(PoolPlan { starts: Starts::Never, .. }) => &ProfileName::ALL,
        Plan::Pool(_) | Plan::Lvm(_) => &ProfileName::ENGINES,
        Plan::Cluster(_) => &[ProfileName::WithoutLeases],
        Plan::Ballots(_) | Plan::HostIds(_) | Plan::Leases(_) | Plan::Machines(_) => &ProfileName::ENGINES,
    }
}
