//! Calculates the *configurations* of a cluster: each is an io_timeout with the watchdog timeout and the wait for storage
//! that go with it. These formulas only propose. The caller's runs decide.

use crate::advice::covering_io_timeout;
use crate::formulas::{Queue, Setting};
use crate::hazard::has_hasty_newcomers;
use crate::scripted::{common_queue, in_place_of_own, queue_of, quickest, retries_of, slowest};
use crate::statement::product_of;
use crate::wait::{Wait, advised_for_mount, fitting_mount};
use explain::weak_points::newcomer_needs_no_fault;
use scenarios::delays::PathTimers;
use scenarios::{Mount, Product, ProfileName, Scenario, StorageKind, profile_of_host};
use std::collections::BTreeSet;

const SECOND: f64 = 1e6;
/// A longer watchdog timeout is a multiple of so many seconds, which most devices can count.
const WATCHDOG_STEP: u64 = 10;
/// Each step delays every failover, so at most so many are worth a wait that outlasts the leases.
const WATCHDOG_STEPS_MAX: u64 = 4;

/// The timeouts of a configuration, in seconds. The wait follows from them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Configuration {
    /// For all hosts.
    pub io_timeout: u64,
    /// `None`: today's stays.
    pub watchdog: Option<(u64, WatchdogNeed)>,
}

/// Why an io_timeout needs a longer watchdog timeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum WatchdogNeed {
    /// A host that has just joined must wait long enough for a healthy owner.
    Newcomers,
    /// I/O must be able to wait until the leases have expired.
    Wait,
}

/// How long I/O is to wait, as far as the margin before a reset allows.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub enum WaitLength {
    /// As long as `tune` advises, and at least so many seconds.
    Advised(f64),
    /// Just beyond the outages that the leases survive. A VM that pauses anyway then starts elsewhere soonest.
    Shortest,
}

/// Returns the seconds of [`WaitLength::Shortest`].
fn shortest_wait(setting: &Setting) -> f64 {
    setting.survives() + 2.0
}

/// Returns the io_timeouts to try for an outage, the shortest first. Hosts see it for `seconds` today, and for
/// `with_retries` once they have the advised wait.
pub fn io_timeouts_for(seconds: u64, with_retries: u64) -> BTreeSet<u64> {
    let least = covering_io_timeout(seconds);
    BTreeSet::from([least, least + 1, seconds / 5 + 2, covering_io_timeout(with_retries)])
}

/// Returns the configurations with an io_timeout, the one that `tune` advises first.
pub fn with_io_timeout(scenario: &Scenario, profile: ProfileName, io_timeout: u64) -> Vec<Configuration> {
    let mut least = Configuration { io_timeout, watchdog: None };
    // sanlock 3.8.5 has no setting for the watchdog.
    if !has_only_sanlock_5(scenario, profile) {
        return vec![least];
    }
    let mut seconds = slowest(scenario).watchdog as u64;
    if has_hasty_newcomers(scenario, profile) && newcomer_needs_no_fault(io_timeout, seconds) {
        seconds = watchdog_for_newcomers(io_timeout);
        least.watchdog = Some((seconds, WatchdogNeed::Newcomers));
    }
    let setting = in_place_of_own(Setting::with_watchdog(io_timeout as f64, seconds as f64), scenario);
    let needs = storages_of_ovirt(scenario).map(|index| watchdog_to_outlast(setting, scenario.mount(index).is_some()));
    let Some(longer) = needs.flatten().max() else { return vec![least] };
    vec![Configuration { io_timeout, watchdog: Some((longer, WatchdogNeed::Wait)) }, least]
}

/// Returns the shortest watchdog timeout with which the advised wait outlasts the leases. `None`: it does so already, or
/// no reasonable timeout is enough.
pub fn watchdog_to_outlast(setting: Setting, is_on_nfs: bool) -> Option<u64> {
    let outlasts = |watchdog: u64| {
        let setting = Setting { watchdog: watchdog as f64, ..setting };
        let wait = if is_on_nfs { Wait::Nfs(fitting_mount(&setting)) } else { Wait::of_multipath(&setting, false) };
        setting.is_outlasted_by(wait.after_renewal())
    };
    let own = setting.watchdog as u64;
    if outlasts(own) {
        return None;
    }
    let mut longer = (1..=WATCHDOG_STEPS_MAX).map(|steps| (own / WATCHDOG_STEP + steps) * WATCHDOG_STEP);
    longer.find(|watchdog| outlasts(*watchdog))
}

/// Returns the shortest watchdog timeout with which a host of sanlock 5.1.1 that has just joined waits long enough.
pub(crate) fn watchdog_for_newcomers(io_timeout: u64) -> u64 {
    let mut watchdog = WATCHDOG_STEP;
    while newcomer_needs_no_fault(io_timeout, watchdog) {
        watchdog += WATCHDOG_STEP;
    }
    watchdog
}

/// Whether all hosts run sanlock 5.1.1.
pub fn has_only_sanlock_5(scenario: &Scenario, profile: ProfileName) -> bool {
    scenario.hosts.iter().all(|host| profile_of_host(host, profile) == ProfileName::Sanlock51)
}

/// Whether oVirt manages the VMs. With plain libvirt, the simulated manager represents the operator who restarts them.
pub fn has_ovirt(scenario: &Scenario) -> bool {
    !scenario.vms.is_empty() && product_of(scenario).is_some_and(Product::is_ovirt)
}

/// Whether only a reset stops the writers of a volume group whose leases have expired.
pub fn lacks_kill_command(scenario: &Scenario) -> bool {
    scenario.lvm.groups.iter().any(|group| group.kill_command.is_none())
}

/// Returns the storage of each VM of oVirt that has a lease.
fn storages_of_ovirt(scenario: &Scenario) -> impl Iterator<Item = usize> {
    let vms = if has_ovirt(scenario) { &scenario.vms[..] } else { &[] };
    vms.iter().filter(|vm| vm.lease.is_some()).map(|vm| usize::from(vm.storage))
}

/// Whether a VM of oVirt can get an error before sanlock signals it, because no advised wait is long enough.
pub fn can_pause_before_kill(scenario: &Scenario) -> bool {
    let (setting, queue) = (quickest(scenario), advised_queue(scenario));
    storages_of_ovirt(scenario).any(|index| {
        let fitting = match scenario.mount(index) {
            Some(_) => Wait::Nfs(fitting_mount(&setting)).seconds(),
            None => queue.after_renewal(setting.fitting_retries(queue)),
        };
        !setting.is_outlasted_by(fitting.max(after_renewal(scenario, index)))
    })
}

/// Returns the shortest time from the last renewal until I/O to a storage fails, in seconds.
pub fn after_renewal(scenario: &Scenario, index: usize) -> f64 {
    match scenario.multipath(index).and_then(|multipath| multipath.fails_after_reply()) {
        Some(micros) => micros as f64 / SECOND,
        None => present_wait(scenario, index)[0],
    }
}

/// Returns the shortest and the longest time for which I/O to a storage waits, in seconds.
pub fn present_wait(scenario: &Scenario, index: usize) -> [f64; 2] {
    let storage = &scenario.storages[index];
    if storage.kind == StorageKind::Hard {
        return [f64::INFINITY; 2];
    }
    [storage.gives_up.low, storage.gives_up.high].map(|micros| micros as f64 / SECOND)
}

/// Returns the longest wait for a storage that leaves the margin before a reset, in seconds.
pub fn longest_wait(scenario: &Scenario, index: usize) -> f64 {
    let setting = quickest(scenario);
    match scenario.mount(index) {
        Some(_) => advised_for_mount(&setting),
        None => setting.advised_queue(!scenario.lvm.is_empty()),
    }
}

/// Whether I/O to a storage waits less than `tune` advises, or so long that it lacks the margin before a reset.
pub fn has_unfit_wait(scenario: &Scenario, index: usize) -> bool {
    let setting = quickest(scenario);
    let [least, most] = present_wait(scenario, index);
    let is_short = match scenario.mount(index) {
        Some(_) => least < Wait::Nfs(fitting_mount(&setting)).seconds(),
        None => retries_of(scenario, index) < setting.fitting_retries(queue_of(scenario, index)),
    };
    is_short || most > longest_wait(scenario, index)
}

/// Returns the mount with such a wait.
pub fn mount_for(scenario: &Scenario, length: WaitLength) -> Mount {
    let setting = quickest(scenario);
    let fitting = fitting_mount(&setting);
    let attempts_in = |seconds: f64| 10.0 * seconds / f64::from(fitting.timeo);
    let retrans_for =
        |seconds| (attempts_in(seconds).ceil().min(attempts_in(advised_for_mount(&setting))) as u32).max(2) - 1;
    let retrans = match length {
        WaitLength::Advised(seconds) => fitting.retrans.max(retrans_for(seconds)),
        WaitLength::Shortest => retrans_for(shortest_wait(&setting)),
    };
    Mount::soft(fitting.timeo, retrans)
}

/// The same for `no_path_retry`, with the queue that it is for.
pub fn retries_for(scenario: &Scenario, length: WaitLength) -> (u32, Queue) {
    let setting = quickest(scenario);
    let queue = advised_queue(scenario);
    let (least, seconds) = match length {
        WaitLength::Advised(seconds) => (setting.fitting_retries(queue), seconds),
        WaitLength::Shortest => (1, shortest_wait(&setting)),
    };
    let most = setting.most_advised_retries(queue);
    ((least..most).find(|retries| queue.shortest(*retries) >= seconds).unwrap_or(most), queue)
}

/// The same for a storage that states its wait as a time, in seconds.
pub fn seconds_for(scenario: &Scenario, index: usize, length: WaitLength) -> f64 {
    let setting = quickest(scenario);
    let seconds = match length {
        WaitLength::Advised(seconds) => seconds.max((setting.lost_after() as u64 + 1).next_multiple_of(5) as f64),
        WaitLength::Shortest => shortest_wait(&setting),
    };
    seconds.min(longest_wait(scenario, index).floor())
}

/// Returns the queue with which advice counts: the file's, unless the usual timers prevent a harm that its own do not.
fn advised_queue(scenario: &Scenario) -> Queue {
    let (setting, is_for_lvm) = (quickest(scenario), !scenario.lvm.is_empty());
    let harms = |queue: Queue| {
        let can_reset = queue.longest(0) > setting.advised_queue(is_for_lvm);
        let outlasts = setting.is_outlasted_by(queue.after_renewal(setting.most_advised_retries(queue)));
        (can_reset, has_ovirt(scenario) && !outlasts)
    };
    let usual = Queue::new(PathTimers::USUAL, is_for_lvm);
    let own = common_queue(scenario);
    if harms(own) <= harms(usual) { own } else { usual }
}
