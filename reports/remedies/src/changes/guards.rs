//! The changes that keep a second owner out: leases, and a watchdog that works.

use super::waits::Wait;
use super::{Change, Proposal, Proposals, Setter};
use crate::cause::{Cause, Culprit, Key};
use crate::hosts::Setting;
use model::history::Property;
use model::setup::Device;
use scenarios::cause::Changed;
use scenarios::{ProfileName, Scenario, Settings};

pub(super) const GIVE_A_LEASE: &str = "Give the VM a lease";

impl Proposals<'_> {
    pub(super) fn lacks_lease(&self) -> bool {
        self.scenario.vms.iter().any(|vm| vm.lease.is_none())
    }

    pub(super) fn add_leases(&mut self, property: Property) {
        let is_unused = self.head.profile == ProfileName::WithoutLeases;
        let (title, cause, text) = match property {
            Property::PoolManager | Property::Xlease | Property::Volume if is_unused => (
                "Use leases, as oVirt does",
                "The hosts change the shared storage without leases, so nothing keeps a second host out.",
                "Use leases, as oVirt does. A second host then cannot manage the storage, or run the same job on it, \
                 while the first one holds the lease.",
            ),
            _ if is_unused || self.lacks_lease() && matches!(property, Property::OneCopy | Property::Image) => (
                GIVE_A_LEASE,
                "The VM runs without a lease, so nothing keeps a second host from starting it.",
                "Give the VM a lease. A second copy then cannot start while the first one holds it.",
            ),
            _ => return,
        };
        let mut setter = Setter { title, ..Setter::new(Key::Lease, "lease=true".to_owned(), cause, text) };
        if !is_unused {
            return self.add(setter);
        }
        let with_leases = setter.settings.parse::<Settings>().and_then(|it| self.scenario.to_judge_with(&it));
        let scenario = with_leases.ok().filter(|_| self.lacks_lease()).unwrap_or_else(|| self.scenario.clone());
        if let Some(wait) = Wait::fitting(&scenario).filter(|wait| wait.was_longer) {
            setter.order += &format!(" Also set {}.", wait.words);
        }
        self.add_made(scenario, ProfileName::Hardened, setter);
    }

    /// Adds a watchdog that is used, and that fires on time.
    pub(super) fn add_watchdog(&mut self) {
        if self.any_host(|host| !host.use_watchdog || !host.join_watchdog) {
            let mut scenario = self.scenario.clone();
            scenario.hosts.iter_mut().for_each(|host| (host.use_watchdog, host.join_watchdog) = (true, true));
            scenario.lvm.groups.iter_mut().for_each(|group| group.has_watchdog = true);
            let cause = "sanlock runs without a watchdog, so nothing stops a host whose leases expire.";
            let order = "Give each host a watchdog device, run wdmd (sanlock's watchdog daemon), and start sanlock with \
                         `-w 1`, not `-w 0`. Change that with a reboot of the host.";
            let setter = Setter::new(Key::UseWatchdog, String::new(), cause, order);
            self.add_made(scenario, self.head.profile, Setter { title: "Run sanlock with a watchdog", ..setter });
        }
        if self.any_host(|host| host.device != Device::Exact) {
            let mut scenario = self.scenario.clone();
            scenario.hosts.iter_mut().for_each(|host| host.device = Device::Exact);
            let values = self.values(Setting::WatchdogTimeout);
            let cause = format!("A watchdog device does not reset its host on time: {values}.");
            let order = "Use a watchdog device that resets its host on time.";
            self.add_made(scenario, self.head.profile, Setter::new(Key::Device, String::new(), cause, order));
        }
    }

    /// Adds a change that `--set` cannot make. `words` only describe it.
    fn add_made(&mut self, scenario: Scenario, profile: ProfileName, words: Setter) {
        let mut changed = Changed::to(scenario, self.head);
        changed.profile = profile;
        let cause = Cause::new(Culprit::Setting(words.key), words.cause);
        let change = Change {
            changed,
            settings: None,
            title: words.title,
            text: words.order,
            cause,
            parts: Vec::new(),
            sign: None,
        };
        self.ladders.push(vec![Proposal::Made(Box::new(change))]);
    }
}
