//! A *hazard* is harm that the timeouts of a scenario allow in another failure than its own. No run need show it.

use crate::scripted::setting;
use crate::wait::longest;
use explain::weak_points::newcomer_needs_no_fault;
use inputs::boot::USUAL_WATCHDOG;
use scenarios::{Mount, ProfileName, Scenario, StorageKind};

/// What is wrong with some timeouts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Hazard {
    /// The io_timeout is too long for sanlock 5.1.1.
    Newcomer,
    /// wdmd has too little margin.
    ShortWatchdog,
    /// I/O keeps a VM or a kill command from ending before the watchdog fires.
    LongWait,
    /// I/O waits as long, but outlives its VM.
    LateWrite,
    /// SIGKILL comes only after the watchdog has fired.
    LongGrace,
}

impl Hazard {
    /// Returns the hazards of a scenario, the worst first.
    pub fn all_of(scenario: &Scenario, profile: ProfileName) -> Vec<Hazard> {
        let setting = setting(scenario);
        // Without a kill command, or without a watchdog, the wait does not decide about the reset of a host with volumes.
        let must_end_in_time = !scenario.vms.is_empty()
            || scenario.lvm.groups.iter().any(|group| group.kill_command.is_some() && group.has_watchdog);
        // The further storages of an incident without LVM only end its VMs at their logged times.
        let has_stand_ins = scenario.incident.is_some() && scenario.lvm.groups.is_empty();
        let waits_long = |outlives: bool| {
            let mut real = scenario.storages.iter().enumerate().take(if has_stand_ins { 1 } else { usize::MAX });
            must_end_in_time
                && real.any(|(index, storage)| {
                    (storage.kind == StorageKind::Hard || longest(storage.gives_up) > setting.longest_queue())
                        && scenario.mount(index).is_some_and(Mount::lets_writes_outlive) == outlives
                })
        };
        let kills_late =
            scenario.hosts.iter().any(|host| host.watchdog.is_some() && setting.kills_late(host.kill_grace));
        let all = [
            (Hazard::Newcomer, is_open_to_newcomers(scenario, profile, setting.io_timeout as u32)),
            (Hazard::LateWrite, waits_long(true)),
            (Hazard::ShortWatchdog, crate::advice::watchdog_warning(setting.watchdog).is_some()),
            (Hazard::LongWait, waits_long(false)),
            (Hazard::LongGrace, kills_late),
        ];
        all.into_iter().filter(|(_, applies)| *applies).map(|(hazard, _)| hazard).collect()
    }

    /// Says what can happen, as a clause.
    pub fn words(self) -> &'static str {
        match self {
            Hazard::Newcomer => "a host that joins can take the lease of a healthy host",
            Hazard::ShortWatchdog => "the watchdog can reset a healthy host",
            Hazard::LongWait => "I/O waits so long that a long outage can reset hosts",
            Hazard::LateWrite => "the write of a killed VM can wait until another host runs that VM",
            Hazard::LongGrace => "the watchdog can reset a host before sanlock sends SIGKILL at the end of kill_grace",
        }
    }
}

/// Whether a host that has just joined waits too briefly for an owner in an outage. lvmlockd does not wait at all.
pub fn has_hasty_newcomers(scenario: &Scenario, profile: ProfileName) -> bool {
    watchdog_of_newcomers(scenario, profile).is_some()
}

/// Whether it does so even for a healthy owner with this io_timeout.
pub fn is_open_to_newcomers(scenario: &Scenario, profile: ProfileName, io_timeout: u32) -> bool {
    watchdog_of_newcomers(scenario, profile)
        .is_some_and(|watchdog| newcomer_needs_no_fault(io_timeout.into(), watchdog))
}

/// Whether it would once all hosts run 5.1.1. sanlock 3.8.5 needs an upgrade for any watchdog timeout but the usual one.
pub fn is_open_after_upgrade(scenario: &Scenario) -> bool {
    let mut upgraded = scenario.clone();
    upgraded.hosts.iter_mut().for_each(|host| host.profile = Some(ProfileName::Sanlock51));
    is_open_to_newcomers(&upgraded, ProfileName::Sanlock51, setting(scenario).io_timeout as u32)
}

/// Returns the shortest watchdog timeout of such a host, in seconds.
fn watchdog_of_newcomers(scenario: &Scenario, profile: ProfileName) -> Option<u64> {
    let hasty =
        scenario.hosts.iter().filter(|host| scenarios::profile_of_host(host, profile) == ProfileName::Sanlock51);
    let shortest = hasty.map(|host| host.watchdog.map_or(USUAL_WATCHDOG.into(), |range| range.low)).min();
    shortest.filter(|_| scenario.lockspaces.len() > scenario.lvm.groups.len())
}
