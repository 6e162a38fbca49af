//! The changes that may prevent a violation, with the words for each. Nothing here says that a change helps: `search`
//! tests that.

mod change;
mod guards;
mod options;
mod timeouts;
mod waits;

pub(crate) use change::{Change, Item};

use crate::cause::{Cause, Culprit, Key};
use crate::hosts::Setting;
use model::action::HostReport;
use model::history::Property;
use reports::account::Account;
use scenarios::cause::{Changed, is_about_availability};
use scenarios::{Experiment, HostPlan, Product, ProfileName, Scenario, Trace};
use tune::hazard::against;
use tune::scripted::slowest;
use tune::statement::product_of;

pub(crate) enum Proposal {
    /// What goes with this setting is worked out only when its turn comes.
    Set(Item),
    /// `--set` cannot make this change, so it is never joined with another.
    Made(Box<(Changed, Item)>),
}

/// Values of one setting, each a small step further than the one before.
pub(crate) type Ladder = Vec<Proposal>;

/// Returns the changes that may keep `property`, the most likely cause first. Their prices count from the `original`
/// scenario, because the run may have some changes already.
///
/// Timeouts are tried only against downtime, kills, resets and a lack of progress. Another invariant must hold with any
/// timeout, so a longer one would only hide its violation.
pub(crate) fn of_settings(head: &Trace, account: &Account, property: Property, original: &Scenario) -> Vec<Ladder> {
    let mut list = Proposals { head, scenario: &head.scenario, original, account, ladders: Vec::new() };
    if is_about_availability(property) {
        list.add_waits();
        list.add_default_timeouts();
        list.add_resume();
        list.add_io_timeout_for_outage();
        list.add_io_timeout_for_latency();
        list.add_lvm_options();
        list.add_stock_changes();
        list.add_manager_defaults();
        if account.facts.iter().any(|fact| fact.report == Some(HostReport::NotFenced)) {
            list.add_fencing();
            list.add_lease_for_restart();
        } else {
            list.add_lease_for_restart();
            list.add_fencing();
        }
        list.add_other_io_timeouts();
        list.add_lvm_fencing();
        list.add_manager_timers();
        list.add_other_watchdogs();
    } else {
        list.add_leases(property);
        list.add_watchdog();
        if property == Property::Progress {
            list.add_io_timeout_for_latency();
        }
    }
    list.ladders
}

impl Proposal {
    /// Returns its setting, and those that must follow it. `None`: `--set` cannot give them to the scenario, or they are
    /// unsafe.
    pub(crate) fn change(&self, scenario: &Scenario, profile: ProfileName) -> Option<Change> {
        let Proposal::Set(item) = self else { return None };
        let applied = |change: &Change| Experiment::with(scenario, profile, &change.settings()).ok();
        let mut change = Change(vec![item.clone()]);
        let mut experiment = applied(&change)?;
        if let Some(watchdog) =
            timeouts::watchdog_for(experiment.scenario(), profile).filter(|_| item.key == Key::IoTimeout)
        {
            change.0.push(watchdog);
            experiment = applied(&change)?;
        }
        let changed = experiment.scenario();
        let (sets_timeout, frees_sooner) = (item.sets_timeout(), frees_leases_sooner(changed, scenario));
        let wait = waits::Wait::fitting(changed, &|_| true).filter(|wait| {
            // Only a lease makes a long wait harmful, and a lease that expires sooner makes it more so.
            sets_timeout && (wait.is_finite || frees_sooner) && (wait.was_longer || wait.was_shorter)
                || item.key == Key::Lease && wait.was_longer
        });
        change.0.extend(wait.map(|wait| {
            let cause = Cause::new(Culprit::Setting(Key::FailsAfter), format!("{}.", wait.before));
            Item { cause: Some(cause), ..Item::following(Key::FailsAfter, wait.settings, wait.order) }
        }));
        let spares_dead_hosts = item.key == Key::IoTimeout && !frees_sooner || item.key == Key::FencingPolicy;
        change.0.extend(options::policy_interval_for(changed).filter(|_| spares_dead_hosts));
        if change.0.len() > 1 {
            experiment = applied(&change)?;
        }
        against(experiment.scenario(), scenario, profile, &change.settings()).is_empty().then_some(change)
    }
}

/// Whether oVirt manages the VMs. With plain libvirt, the simulated manager represents the operator who restarts them.
fn has_ovirt(scenario: &Scenario) -> bool {
    !scenario.vms.is_empty() && matches!(product_of(scenario), Some(Product::Ovirt | Product::OvirtHosted))
}

pub(crate) fn frees_leases_sooner(changed: &Scenario, original: &Scenario) -> bool {
    let (new, old) = (slowest(changed), slowest(original));
    new.io_timeout < old.io_timeout || new.watchdog < old.watchdog
}

struct Proposals<'a> {
    head: &'a Trace,
    scenario: &'a Scenario,
    original: &'a Scenario,
    account: &'a Account,
    ladders: Vec<Ladder>,
}

impl Proposals<'_> {
    fn add(&mut self, item: Item) {
        self.add_ladder([item]);
    }

    fn add_ladder(&mut self, steps: impl IntoIterator<Item = Item>) {
        let ladder = steps.into_iter().map(Proposal::Set).collect::<Vec<_>>();
        self.ladders.extend((!ladder.is_empty()).then_some(ladder));
    }

    fn values(&self, setting: Setting) -> String {
        setting.values(&self.head.case().setup, &self.account.finding.hosts)
    }

    fn any_host(&self, test: impl Fn(&HostPlan) -> bool) -> bool {
        self.scenario.hosts.iter().any(test)
    }
}
