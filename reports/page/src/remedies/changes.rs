//! The settings that may prevent a violation, with the words for each. Nothing here says that a change helps: `settings`
//! tests that.

use crate::cause::{Cause, Culprit, Key};
use crate::settings::Setting;
use lease_core::printable::shown;
use model::Instant;
use model::history::{Property, Symptom};
use model::setup::Device;
use reports::account::{Account, Oddity, SECOND, State, longest_reconnect, surviving_io_timeout, tune_command};
use reports::tested::timeouts_of_early_takeover;
use scenarios::cause::{Changed, is_about_availability};
use scenarios::{Command, HostPlan, Mount, ProfileName, Range, ResourcePlan, Scenario, StorageKind, Trace, Verdict};

/// sanlock's defaults, in seconds.
const IO_TIMEOUT: u64 = 10;
const WATCHDOG: u64 = 60;
const KILL_GRACE: u64 = 40;
/// No longer io_timeout is proposed, because sanlock 5.1.1 is not safe with it and the default watchdog.
const IO_TIMEOUT_MAX: u64 = 29;
/// Nobody chooses timeouts for a longer outage, in seconds.
const OUTAGE_MAX: u64 = 300;
/// The seconds between two of multipath's retries, and how much later than their sum it may give up.
const RETRY: u64 = 5;
const NOTICED: u64 = 10;
/// With the default watchdog, I/O may wait for 6 io_timeouts and so many seconds.
const QUEUE_BEYOND_SURVIVAL: u64 = 38;
/// With a wait of at least so many seconds, NFS 4.2 behaves as NFS 3.
const VERSION_4_WAIT: u64 = 90;

const NEW_IO_TIMEOUT: &str = "`leaselab tune` says how to change the io_timeout safely.";

/// A run's scenario with another setting.
pub(super) struct Change {
    pub(super) changed: Changed,
    /// The change as a remedy, in a few words and in sentences.
    pub(super) title: &'static str,
    pub(super) text: String,
    /// What is to blame if the change helps.
    pub(super) cause: Cause,
}

/// Returns the changes of settings that may keep `property`, the most likely cause first.
///
/// Timeouts are tried only against downtime, kills and resets. Another rule must hold with any timeout, so a longer
/// one would only hide its violation.
pub(super) fn of_settings(head: &Trace, account: &Account, property: Property) -> Vec<Change> {
    let mut list = Settings { head, account, changes: Vec::new() };
    if is_about_availability(property) {
        list.add_defaults();
        list.add_outage_settings();
        list.add_io_timeout_for_latency();
        list.add_options();
    } else {
        list.add_leases(property);
        list.add_watchdog();
    }
    list.changes.retain(|change| !is_unsafe(change, head));
    list.changes
}

/// Whether a change leads to timeouts that can give two owners without a fault. If the run has such timeouts already,
/// a change that leaves them alone is not to blame.
fn is_unsafe(Change { changed, cause, .. }: &Change, head: &Trace) -> bool {
    let sets_timeout = matches!(cause.culprit, Culprit::Setting(Key::IoTimeout | Key::Watchdog));
    timeouts_of_early_takeover(&changed.scenario, changed.profile).is_some()
        && (sets_timeout || timeouts_of_early_takeover(&head.scenario, head.profile).is_none())
}

/// Collects changes of settings.
struct Settings<'a> {
    head: &'a Trace,
    account: &'a Account,
    changes: Vec<Change>,
}

impl Settings<'_> {
    fn add(&mut self, key: Key, scenario: Scenario, cause: String, remedy: String) {
        let cause = Cause::new(Culprit::Setting(key), cause);
        self.changes.push(Change {
            changed: Changed::to(scenario, self.head),
            title: "Change a setting",
            text: remedy,
            cause,
        });
    }

    /// Returns the scenario as `--set` changes it. `None`: it cannot have this setting.
    fn set(&self, key: &str, value: impl ToString) -> Option<Scenario> {
        with_settings(&self.head.scenario, &[(key, value.to_string())])
    }

    fn values(&self, setting: Setting) -> String {
        setting.values(&self.head.case().setup, &self.account.finding.hosts)
    }

    fn any_host(&self, test: impl Fn(&HostPlan) -> bool) -> bool {
        self.head.scenario.hosts.iter().any(test)
    }

    /// Adds leases for VMs that have none.
    fn add_leases(&mut self, property: Property) {
        let (head, mut scenario) = (self.head, self.head.scenario.clone());
        let is_unused = head.profile == ProfileName::WithoutLeases;
        let mut is_missing = false;
        // The areas of an index or a pool would be in the way of further leases.
        if scenario.indices.is_empty() && scenario.pool.is_none() && scenario.lvm.is_empty() {
            for vm in 0..scenario.vms.len() {
                is_missing |= give_lease(&mut scenario, vm);
            }
        }
        let (title, cause, text) = match property {
            Property::PoolManager | Property::Xlease | Property::Volume if is_unused => (
                "Use leases, as oVirt does",
                "The hosts change the shared storage without leases, so nothing keeps a second host out.",
                "Use leases, as oVirt does. A second host then cannot manage the storage, or run the same job on it, \
                 while the first one holds the lease.",
            ),
            _ if is_unused || is_missing && matches!(property, Property::OneCopy | Property::Image) => (
                "Give the VM a lease",
                "The VM runs without a lease, so nothing keeps a second host from starting it.",
                "Give the VM a lease. A second copy then cannot start while the first one holds it.",
            ),
            _ => return,
        };
        let (mut changed, cause) =
            (Changed::to(scenario, head), Cause::new(Culprit::Setting(Key::Lease), cause.to_owned()));
        if is_unused {
            changed.profile = ProfileName::Hardened;
        }
        self.changes.push(Change { changed, title, text: text.to_owned(), cause });
    }

    /// Adds a watchdog that is used, and that fires on time.
    fn add_watchdog(&mut self) {
        if self.any_host(|host| !host.use_watchdog || !host.join_watchdog) {
            let mut scenario = self.head.scenario.clone();
            scenario.hosts.iter_mut().for_each(|host| (host.use_watchdog, host.join_watchdog) = (true, true));
            scenario.lvm.groups.iter_mut().for_each(|group| group.has_watchdog = true);
            let cause = "sanlock runs without a watchdog, so nothing stops a host whose leases expire.";
            let remedy = "Use the watchdog on all hosts, so that it resets such a host in time.";
            self.add(Key::UseWatchdog, scenario, cause.to_owned(), remedy.to_owned());
        }
        if self.any_host(|host| host.device != Device::Exact) {
            let mut scenario = self.head.scenario.clone();
            scenario.hosts.iter_mut().for_each(|host| host.device = Device::Exact);
            let cause = format!(
                "A watchdog device does not reset its host on time: {}.",
                self.values(Setting::WatchdogTimeout)
            );
            self.add(Key::Device, scenario, cause, "Use a watchdog device that resets its host on time.".to_owned());
        }
    }

    /// Adds the default of each timeout that the file has changed.
    fn add_defaults(&mut self) {
        let has_io_timeout = self.any_host(|host| host.io_timeout != Range::exactly(IO_TIMEOUT));
        let has_watchdog = self.any_host(|host| host.watchdog.is_some_and(|time| time != Range::exactly(WATCHDOG)));
        let has_kill_grace = self.any_host(|host| host.kill_grace != KILL_GRACE);
        for (is_changed, key, name, setting, default) in [
            (has_io_timeout, Key::IoTimeout, "io_timeout", Setting::IoTimeout, IO_TIMEOUT),
            (has_watchdog, Key::Watchdog, "watchdog", Setting::WatchdogTimeout, WATCHDOG),
            (has_kill_grace, Key::KillGrace, "kill_grace", Setting::KillGrace, KILL_GRACE),
        ] {
            if is_changed && let Some(scenario) = self.set(name, default) {
                let cause = format!("{} differs from its default: {}.", meaning(key), self.values(setting));
                let mut remedy = format!("Go back to the default, `{name} = {default}`.");
                match key {
                    Key::IoTimeout => remedy += &format!(" {NEW_IO_TIMEOUT}"),
                    Key::Watchdog => remedy += " First stop the lockspace everywhere, or two hosts can own one lease.",
                    _ => {}
                }
                self.add(key, scenario, cause, remedy);
            }
        }
    }

    /// Adds the timeouts of the storage and of sanlock that fit the scenario's outages.
    fn add_outage_settings(&mut self) {
        let scenario = &self.head.scenario;
        let io_timeout = io_timeout_of(scenario);
        let outage = self.longest_outage();
        let longer = outage.and_then(|outage| Some((outage, Queue::longer(scenario, outage)?)));
        if let Some((outage, queue)) = &longer {
            let cause = format!("{}, but the outage lasts {outage} s.", queue.before);
            self.add(Key::FailsAfter, queue.scenario.clone(), cause, format!("Set {}.", queue.setting));
        }
        // With a long io_timeout, the watchdog can fire before a queue as long as the leases has ended.
        if let Some(queue) = Queue::shorter(scenario, (8 * io_timeout).min(6 * io_timeout + QUEUE_BEYOND_SURVIVAL)) {
            let cause = format!(
                "{}, although sanlock gives its leases up after {} s. A program cannot end while its I/O waits.",
                queue.before,
                8 * io_timeout
            );
            self.add(Key::FailsAfter, queue.scenario, cause.clone(), format!("Set {}.", queue.setting));
            // The wait may have been chosen for the io_timeout of the other hosts.
            let longest = scenario.hosts.iter().map(|host| host.io_timeout.low).max().unwrap_or(io_timeout);
            if let Some(changed) =
                self.set("io_timeout", longest).filter(|_| (io_timeout + 1..=IO_TIMEOUT_MAX).contains(&longest))
            {
                // Waiting I/O explains a reset, but no kill.
                let values = self.values(Setting::IoTimeout);
                let cause = match &self.account.verdict {
                    Verdict::Violated(violation) if violation.symptom == Symptom::ForbiddenReset => {
                        format!("{cause} {values}.")
                    }
                    _ => format!("{values}. With the shortest, leases are lost after {} s.", 8 * io_timeout),
                };
                let remedy = format!("Give all hosts `io_timeout = {longest}`. {NEW_IO_TIMEOUT}");
                self.add(Key::IoTimeout, changed, cause, remedy);
            }
        }
        let Some(outage) = outage else { return };
        let price = format!(
            "Taking over from a dead host then takes longer. `{}` says by how much, and how to change the io_timeout \
             safely.",
            tune_command(scenario, outage)
        );
        for seconds in [surviving_io_timeout(outage), outage / 5 + 2] {
            if seconds <= io_timeout || seconds > IO_TIMEOUT_MAX {
                continue;
            }
            let Some(changed) = self.set("io_timeout", seconds) else { continue };
            let cause = format!(
                "{}, which is too short for an outage of {outage} s. That is sanlock's time limit for one disk \
                 request, and a host gives its leases up if it cannot renew them for 8 times as long.",
                self.values(Setting::IoTimeout)
            );
            let both = Queue::longer(&changed, outage);
            self.add(Key::IoTimeout, changed, cause.clone(), format!("Set `io_timeout = {seconds}`. {price}"));
            if let Some(queue) = both {
                let remedy = format!("Set `io_timeout = {seconds}`, and {}. {price}", queue.setting);
                self.add(Key::IoTimeout, queue.scenario, format!("{cause} {}.", queue.before), remedy);
            }
        }
    }

    /// Adds an io_timeout within which the slowest I/O of the run would have been answered.
    fn add_io_timeout_for_latency(&mut self) {
        let late = self.account.odd_ios.iter().filter(|io| io.oddity() == Oddity::Late && io.to != Instant::NEVER);
        let Some(slowest) = late.map(|io| io.to.micros_since(io.from()) / SECOND).max() else { return };
        if (io_timeout_of(&self.head.scenario)..IO_TIMEOUT_MAX).contains(&slowest)
            && let Some(changed) = self.set("io_timeout", slowest + 1)
        {
            let cause = format!(
                "{}, but the storage took up to {slowest} s for one request. A late renewal does not count.",
                self.values(Setting::IoTimeout)
            );
            let remedy = format!(
                "Make the storage faster, or set `io_timeout = {}`. Taking over from a dead host then takes longer. \
                 {NEW_IO_TIMEOUT}",
                slowest + 1
            );
            self.add(Key::IoTimeout, changed, cause, remedy);
        }
    }

    /// Returns the longest outage for which one would choose timeouts, as a host sees it, in seconds.
    fn longest_outage(&self) -> Option<u64> {
        let cuts = self.head.scenario.script.iter().filter(|event| matches!(event.command, Command::Cut(..)));
        let scripted =
            cuts.filter_map(|event| event.lasts).map(|lasts| lasts.high + longest_reconnect(&self.head.scenario));
        let ended =
            self.account.spans.iter().filter(|span| span.state == State::NoStorage && span.to != Instant::NEVER);
        let lengths = scripted.chain(ended.map(|span| span.to.micros_since(span.from)));
        lengths.map(|micros| micros.div_ceil(SECOND)).filter(|seconds| *seconds < OUTAGE_MAX).max()
    }

    /// Adds the options of LVM and of the manager that spare a host.
    fn add_options(&mut self) {
        let scenario = &self.head.scenario;
        let lacks_command = scenario.lvm.groups.iter().any(|group| group.kill_command.is_none());
        let fences_any = !scenario.vms.is_empty() && !scenario.manager.skips_renewing;
        if lacks_command && let Some(changed) = self.set("kill_command", true) {
            let cause = "LVM has no kill command, a script that makes the volumes unwritable when their host loses its \
                locks. Without one, only a reset by the watchdog stops the writes.";
            let remedy = "Set a kill command on each host; `leaselab explain kill-command` has the steps. In the \
                scenario file, set `kill_command = true`.";
            self.add(Key::KillCommand, changed, cause.to_owned(), remedy.to_owned());
        }
        if fences_any && let Some(changed) = self.set("skip_fencing_if_sd_active", true) {
            let cause = "oVirt's engine fences (powers off) a host that it cannot reach, even if that host still \
                renews its leases on the storage.";
            let remedy = "In the cluster's fencing policy, let oVirt skip fencing while a host has a live lease on the \
                storage. In the scenario file, set `skip_fencing_if_sd_active = true`.";
            self.add(Key::FencingPolicy, changed, cause.to_owned(), remedy.to_owned());
        }
    }
}

/// Says what a timeout is, as the subject of a sentence.
fn meaning(timeout: Key) -> &'static str {
    match timeout {
        Key::IoTimeout => "sanlock's time limit for one disk request",
        Key::Watchdog => "The time after which the watchdog resets a host",
        _ => "The time that sanlock gives programs to end before it kills them",
    }
}

/// Returns a scenario as `--set` changes it. `None`: it cannot have these settings.
fn with_settings(scenario: &Scenario, pairs: &[(&str, String)]) -> Option<Scenario> {
    let settings = scenarios::Settings(pairs.iter().map(|(key, value)| ((*key).to_owned(), value.clone())).collect());
    let changed = scenario.to_judge_with(&settings).ok()?;
    Some(Scenario { behaviours: scenario.behaviours.clone(), ..changed })
}

/// Returns the shortest io_timeout of the hosts, in seconds.
fn io_timeout_of(scenario: &Scenario) -> u64 {
    scenario.hosts.iter().map(|host| host.io_timeout.low).min().unwrap_or(IO_TIMEOUT)
}

/// Gives a VM a lease behind all other areas. Returns false if it has one, or if no lockspace is there.
fn give_lease(scenario: &mut Scenario, vm: usize) -> bool {
    let (None, Some(lockspace)) = (scenario.vms[vm].lease, scenario.lockspaces.first()) else { return false };
    let ends = scenario.lockspaces.iter().map(|area| area.offset + area.geometry.align());
    let end = ends.chain(scenario.resources.iter().map(|area| area.offset + area.geometry.align())).max().unwrap_or(0);
    let (geometry, lease) = (lockspace.geometry, scenario.resources.len());
    let (name, offset) = (format!("added-lease-{lease}"), end.next_multiple_of(geometry.align()));
    scenario.resources.push(ResourcePlan { name, lockspace: 0, offset, geometry, num_hosts: 0, version: 0 });
    scenario.vms[vm].lease = Some(lease as u16);
    true
}

/// A scenario in which the I/O of VMs and volumes waits for another time before it fails.
struct Queue {
    scenario: Scenario,
    /// How long it waited before, as a sentence without its full stop.
    before: String,
    /// The new value, as the object of "set".
    setting: String,
}

impl Queue {
    /// Lets the I/O outlast an outage of so many seconds. `None`: it already does.
    fn longer(scenario: &Scenario, outage: u64) -> Option<Queue> {
        let fails_early = |kind, after: Range| kind != StorageKind::Hard && after.low <= outage * SECOND;
        Queue::of(scenario, |step| (outage + 2).div_ceil(step), fails_early)
    }

    /// Lets the I/O fail after so many seconds. `None`: it waits no longer.
    fn shorter(scenario: &Scenario, seconds: u64) -> Option<Queue> {
        let fails_late = |kind, after: Range| kind == StorageKind::Hard || after.low > (seconds + RETRY) * SECOND;
        Queue::of(scenario, |step| seconds / step, fails_late)
    }

    /// Gives each storage that `is_unfit` another wait. `steps` returns its length in steps of so many seconds. The
    /// words are about the first storage.
    fn of(
        scenario: &Scenario,
        steps: impl Fn(u64) -> u64,
        is_unfit: impl Fn(StorageKind, Range) -> bool,
    ) -> Option<Queue> {
        if scenario.vms.is_empty() && scenario.lvm.is_empty() {
            return None;
        }
        let first = scenario.storages.iter().position(|storage| is_unfit(storage.kind, storage.gives_up))?;
        if let Some(mount) = scenario.mount(first) {
            return Queue::of_mount(scenario, first, mount, steps(io_timeout_of(scenario)));
        }
        let (mut scenario, mut words, seconds, retries) = (scenario.clone(), None, steps(1), steps(RETRY));
        for storage in scenario.storages.iter_mut().filter(|storage| is_unfit(storage.kind, storage.gives_up)) {
            let (name, after) = (shown(&storage.name).to_string(), storage.gives_up.low / SECOND);
            let before = match storage.kind {
                StorageKind::Nfs => format!("The NFS timeout (fails_after) ends I/O to storage {name} after {after} s"),
                StorageKind::Multipath => {
                    format!("multipath's queue (no_path_retry) ends I/O to storage {name} after about {after} s")
                }
                StorageKind::Hard => {
                    format!(
                        "I/O to storage {name} waits for ever (multipath's no_path_retry queue, or a hard NFS mount)"
                    )
                }
            };
            let setting = if storage.kind == StorageKind::Nfs {
                storage.gives_up = Range::secs(seconds, seconds);
                format!(
                    "the mount options `timeo` and `retrans` so that I/O waits for {seconds} s (in the scenario file, \
                     `fails_after = \"{seconds}s\"` for that storage)"
                )
            } else {
                storage.kind = StorageKind::Multipath;
                storage.gives_up = Range::secs(retries * RETRY, retries * RETRY + NOTICED);
                format!("multipath's `no_path_retry = {retries}`, so that I/O fails after about {} s", retries * RETRY)
            };
            words.get_or_insert((before, setting));
        }
        let (before, setting) = words?;
        Some(Queue { scenario, before, setting })
    }

    /// Makes all mounts soft, and lets them wait for so many io_timeouts. `storage` has the unfit `mount`.
    fn of_mount(scenario: &Scenario, storage: usize, mount: Mount, attempts: u64) -> Option<Queue> {
        let io_timeout = io_timeout_of(scenario);
        // No fewer than `tune` recommends.
        let fitting = 8.max(VERSION_4_WAIT.div_ceil(io_timeout)).min(6 + QUEUE_BEYOND_SURVIVAL / io_timeout);
        let (timeo, retrans) = (10 * io_timeout, attempts.max(fitting) - 1);
        let pairs = [("soft", true.to_string()), ("timeo", timeo.to_string()), ("retrans", retrans.to_string())];
        let name = shown(&scenario.storages[storage].name);
        let before = match mount.first_failure() {
            Some(micros) => format!(
                "The mount (timeo={},retrans={}) ends I/O to storage {name} after {} s",
                mount.timeo,
                mount.retrans,
                micros / SECOND
            ),
            None => format!("The hard mount lets I/O to storage {name} wait for ever"),
        };
        let mut setting = format!(
            "the NFS mount options soft,timeo={timeo},retrans={retrans} (in the scenario file, `soft = true`, \
             `timeo = {timeo}` and `retrans = {retrans}`)"
        );
        if !mount.is_soft {
            // The caller ends the sentence.
            setting += &format!(". {}", explain::settings::SOFT_RISK.trim_end_matches('.'));
        }
        Some(Queue { scenario: with_settings(scenario, &pairs)?, before, setting })
    }
}
