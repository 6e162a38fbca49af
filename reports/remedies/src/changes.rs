//! The changes that may prevent a violation, with the words for each. Nothing here says that a change helps: `trials`
//! tests that.

mod guards;
mod options;
mod timeouts;
mod waits;

use crate::cause::{Cause, Culprit, Key};
use crate::hosts::Setting;
use model::history::Property;
use reports::account::Account;
use reports::tested::timeouts_of_early_takeover;
use scenarios::cause::{Changed, is_about_availability};
use scenarios::{Experiment, HostPlan, ProfileName, Scenario, Settings, Trace, profile_of_host};
use tune::hazard::{Hazard, is_open_after_upgrade};
use tune::scripted::setting;

/// A run's scenario with another setting.
#[derive(Clone)]
pub(crate) struct Change {
    pub(crate) changed: Changed,
    /// `None`: `--set` cannot make the change.
    pub(crate) settings: Option<Settings>,
    /// The change as a remedy, in a few words and in sentences.
    pub(crate) title: &'static str,
    pub(crate) text: String,
    /// What is to blame if the change helps.
    pub(crate) cause: Cause,
}

/// A change that is worked out only when its turn comes.
pub(crate) enum Proposal {
    Set(Setter),
    Made(Box<Change>),
}

pub(crate) struct Setter {
    key: Key,
    settings: String,
    title: &'static str,
    cause: String,
    /// What to do, as a sentence.
    order: String,
    /// What that costs, and how to do it safely, in sentences.
    cost: String,
}

/// Values of one setting, each a small step further than the one before.
pub(crate) type Ladder = Vec<Proposal>;

/// Returns the changes that may keep `property`, the most likely cause first.
///
/// Timeouts are tried only against downtime, kills, resets and a lack of progress. Another invariant must hold with any
/// timeout, so a longer one would only hide its violation.
pub(crate) fn of_settings(head: &Trace, account: &Account, property: Property) -> Vec<Ladder> {
    let mut list = Proposals { head, scenario: &head.scenario, account, ladders: Vec::new() };
    if is_about_availability(property) {
        list.add_waits();
        list.add_default_timeouts();
        list.add_resume();
        list.add_io_timeout_for_outage();
        list.add_io_timeout_for_latency();
        list.add_lvm_options();
        list.add_manager_defaults();
        list.add_lease_for_restart();
        list.add_fencing();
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
    /// `None`: the scenario cannot have these settings, or they are unsafe.
    pub(crate) fn change(&self, head: &Trace) -> Option<Change> {
        let Setter { key, settings, title, cause, order, cost } = match self {
            Proposal::Set(setter) => setter,
            Proposal::Made(change) => return Some((**change).clone()),
        };
        let applied = |settings: &Settings| Experiment::with(&head.scenario, head.profile, settings).ok();
        let (mut settings, mut text) = (settings.parse::<Settings>().ok()?, order.clone());
        let mut experiment = applied(&settings)?;
        let sets_timeout = matches!(key, Key::IoTimeout | Key::Watchdog);
        let frees_sooner = frees_leases_sooner(experiment.scenario(), &head.scenario);
        if let Some(wait) = waits::Wait::fitting(experiment.scenario()).filter(|wait| {
            // Only a lease makes a long wait harmful, and a lease that expires sooner makes it more so.
            sets_timeout && (wait.is_finite || frees_sooner) || *key == Key::Lease && wait.was_longer
        }) {
            settings = settings.and(&wait.settings.parse().ok()?);
            experiment = applied(&settings)?;
            text += &format!(" Also set {}.", wait.words);
        }
        let scenario = experiment.scenario();
        let timeouts = setting(scenario);
        if (sets_timeout || *key == Key::Lease)
            && scenario.hosts.iter().any(|host| profile_of_host(host, head.profile) == ProfileName::Sanlock51)
            && (scenario.lvm.is_empty() || 3.0 * timeouts.io_timeout >= timeouts.watchdog)
        {
            text += " With sanlock 5.1.1, use no lease on a host that has just joined until `sanlock client host_status` \
                     lists it on all hosts.";
        }
        is_safe(scenario, head, *key).then(|| Change {
            changed: Changed::to(scenario.clone(), head),
            settings: Some(settings),
            title,
            text: format!("{text} {cost}").trim_end().to_owned(),
            cause: Cause::new(Culprit::Setting(*key), cause.clone()),
        })
    }
}

/// Whether a change leaves no hazard in the settings that it touches, and adds none elsewhere.
fn is_safe(changed: &Scenario, head: &Trace, key: Key) -> bool {
    let sets_timeout = matches!(key, Key::IoTimeout | Key::Watchdog);
    let before = Hazard::all_of(&head.scenario, head.profile);
    let affects_wait = matches!(key, Key::FailsAfter | Key::Lease) || frees_leases_sooner(changed, &head.scenario);
    let counts = |hazard: &Hazard| match hazard {
        Hazard::LongWait | Hazard::LateWrite if affects_wait => true,
        _ => !before.contains(hazard),
    };
    let allows_early_takeover = |scenario| timeouts_of_early_takeover(scenario, head.profile).is_some();
    let is_open = allows_early_takeover(changed) && (sets_timeout || !allows_early_takeover(&head.scenario));
    let is_unsafe_upgrade = key == Key::Watchdog
        && changed.hosts.iter().any(|host| profile_of_host(host, head.profile).is_sanlock())
        && setting(changed).watchdog as u64 != timeouts::WATCHDOG
        && is_open_after_upgrade(changed);
    !is_open && !is_unsafe_upgrade && !Hazard::all_of(changed, head.profile).iter().any(counts)
}

pub(crate) fn frees_leases_sooner(changed: &Scenario, original: &Scenario) -> bool {
    let (new, old) = (setting(changed), setting(original));
    new.io_timeout < old.io_timeout || new.watchdog < old.watchdog
}

struct Proposals<'a> {
    head: &'a Trace,
    scenario: &'a Scenario,
    account: &'a Account,
    ladders: Vec<Ladder>,
}

impl Setter {
    fn new(key: Key, settings: String, cause: impl Into<String>, order: impl Into<String>) -> Setter {
        Setter {
            key,
            settings,
            title: "Change a setting",
            cause: cause.into(),
            order: order.into(),
            cost: String::new(),
        }
    }

    fn costs(self, cost: impl Into<String>) -> Setter {
        Setter { cost: cost.into(), ..self }
    }
}

impl Proposals<'_> {
    fn add(&mut self, setter: Setter) {
        self.add_ladder([setter]);
    }

    fn add_ladder(&mut self, steps: impl IntoIterator<Item = Setter>) {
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
