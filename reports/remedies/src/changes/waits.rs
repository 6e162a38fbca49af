//! The changes of how long the I/O of VMs and volumes waits for a lost storage. They follow the rules of `doctor`.

use super::{Proposals, Setter};
use crate::cause::Key;
use lease_core::printable::shown;
use reports::account::SECOND;
use scenarios::{Product, Scenario, StorageKind};
use tune::formulas::{POLLING_INTERVAL, Setting};
use tune::scripted::quickest;
use tune::wait::fitting_mount;

impl Proposals<'_> {
    /// Adds a wait that outlasts the outage, and one that fits the timeouts.
    pub(super) fn add_waits(&mut self) {
        let outage = self.outages().max();
        let outlasting = self.worst_outage().and_then(|outage| Wait::outlasting(self.scenario, outage));
        for Wait { settings, before, words, was_longer, .. } in
            outlasting.into_iter().chain(Wait::fitting(self.scenario))
        {
            let cause = match outage {
                _ if was_longer => format!(
                    "{before}, although sanlock gives up its leases after {} s. A program cannot exit while its I/O \
                     is pending.",
                    quickest(self.scenario).lost_after()
                ),
                Some(outage) => format!("{before}, and the outage lasts {outage} s."),
                None => format!("{before}, although the leases survive a longer outage."),
            };
            let cost = if was_longer { "In a longer outage, VMs and volumes then get I/O errors." } else { "" };
            let setter = Setter::new(Key::FailsAfter, settings, cause, format!("Set {words}.")).costs(cost);
            self.add(if was_longer { setter } else { setter.shown_by(|harm| !harm.failed_writes.is_empty()) });
        }
    }
}

/// Another wait for the storages that need one.
pub(super) struct Wait {
    /// As `--set` takes them.
    pub(super) settings: String,
    /// How long it waited before, as a sentence without its full stop.
    pub(super) before: String,
    /// The new value, as the object of "set".
    pub(super) words: String,
    pub(super) was_longer: bool,
    /// Whether any of them had an end before.
    pub(super) is_finite: bool,
}

impl Wait {
    /// `None`: I/O waits for so many seconds already.
    fn outlasting(scenario: &Scenario, outage: u64) -> Option<Wait> {
        let wanted = (outage + 2) as f64;
        Wait::of(scenario, wanted, |least, _| least < wanted)
    }

    /// `None`: I/O neither fails in an outage that the leases survive, nor waits until the watchdog fires.
    pub(super) fn fitting(scenario: &Scenario) -> Option<Wait> {
        let setting = quickest(scenario);
        let fitting = f64::from(setting.fitting_retries(POLLING_INTERVAL)) * POLLING_INTERVAL;
        Wait::of(scenario, 0.0, |least, most| most > setting.longest_queue() || least < setting.survives().min(fitting))
    }

    /// Gives each storage whose shortest and longest wait are unfit the usual wait, but at least so many `seconds`.
    fn of(scenario: &Scenario, seconds: f64, is_unfit: impl Fn(f64, f64) -> bool) -> Option<Wait> {
        let has_writers = !scenario.vms.is_empty() || !scenario.lvm.is_empty();
        let waits = (0..scenario.storages.len()).filter(|_| has_writers).filter_map(|index| {
            let storage = &scenario.storages[index];
            let ends = [storage.gives_up.low, storage.gives_up.high].map(|micros| micros as f64 / SECOND as f64);
            let [least, most] = if storage.kind == StorageKind::Hard { [f64::INFINITY; 2] } else { ends };
            is_unfit(least, most).then(|| Wait::of_storage(scenario, index, seconds, most))
        });
        waits.reduce(|mut first, other| {
            let [own, more] = [&first, &other].map(|it| it.settings.parse::<scenarios::Settings>().unwrap_or_default());
            first.settings = more.and(&own).to_string();
            if other.words.contains(&first.words) {
                first.words = other.words;
            } else if !first.words.contains(&other.words) {
                first.words += &format!(". Also set {}", other.words);
            }
            if other.was_longer && !first.was_longer {
                first.before = other.before;
            }
            first.was_longer |= other.was_longer;
            first.is_finite |= other.is_finite;
            first
        })
    }

    /// `most`: the longest that the storage waits now, in seconds.
    fn of_storage(scenario: &Scenario, index: usize, seconds: f64, most: f64) -> Wait {
        let (storage, setting) = (&scenario.storages[index], quickest(scenario));
        let (name, after) = (shown(&storage.name), storage.gives_up.low / SECOND);
        let was_longer = most > setting.longest_queue();
        let wait = |settings, before, words| Wait { settings, before, words, was_longer, is_finite: most.is_finite() };
        if let Some(mount) = scenario.mount(index) {
            let fitting = fitting_mount(&setting);
            let (timeo, retrans) =
                (fitting.timeo, fitting.retrans.max(((seconds / setting.io_timeout).ceil() as u32).saturating_sub(1)));
            let before = match mount.first_failure() {
                Some(micros) => format!(
                    "The mount (timeo={},retrans={}) fails I/O to storage {name} after {} s",
                    mount.timeo,
                    mount.retrans,
                    micros / SECOND
                ),
                None => format!("The hard mount lets I/O to storage {name} wait for ever"),
            };
            let mut words = match scenario.product() {
                // oVirt's engine refuses these two as mount options, and vdsm mounts `soft`.
                Some(Product::Ovirt | Product::OvirtHosted) => format!(
                    "Timeout to {timeo} and Retransmissions to {retrans} in the storage domain's Custom Connection Parameters{}",
                    if mount.is_soft { "" } else { ", and remove `hard` there" }
                ),
                _ => format!("the NFS mount options `soft,timeo={timeo},retrans={retrans}`"),
            };
            if mount.is_version_4 && was_longer {
                words += ". With NFS 4, I/O fails only once the connection has ended. That took 80 to 114 s in our records, \
                          and does not happen if the server only hangs, so the host can still be reset";
            }
            if !mount.is_soft {
                // The caller ends the sentence.
                words += &format!(". {}", explain::settings::SOFT_RISK.trim_end_matches('.'));
            }
            return wait(format!("soft=true,timeo={timeo},retrans={retrans}"), before, words);
        }
        let (retries, queued) = retries(&setting, seconds);
        let of_multipath = format!("multipath's `no_path_retry = {retries}`, so that I/O fails after about {queued} s");
        let seconds = seconds.max(queued);
        let of_nfs = format!("the mount options `soft`, `timeo` and `retrans` so that I/O waits for {seconds} s");
        let for_ever = format!("I/O to storage {name} waits for ever");
        match storage.kind {
            StorageKind::Multipath => wait(
                format!("no_path_retry={retries}"),
                format!("multipath's queue (no_path_retry) fails I/O to storage {name} after about {after} s"),
                of_multipath,
            ),
            StorageKind::Nfs => wait(
                format!("fails_after={seconds}s"),
                format!("The NFS timeout (fails_after) fails I/O to storage {name} after {after} s"),
                of_nfs,
            ),
            StorageKind::Hard if is_stated_hard(scenario, index) => wait(
                format!("fails_after={seconds}s"),
                format!("{for_ever} (multipath's no_path_retry queue, or a hard NFS mount)"),
                format!(
                    "{of_multipath}. For NFS, set {of_nfs}. {}",
                    explain::settings::SOFT_RISK.trim_end_matches('.')
                ),
            ),
            StorageKind::Hard => wait(
                format!("no_path_retry={retries}"),
                format!("{for_ever} (multipath's no_path_retry queue)"),
                of_multipath,
            ),
        }
    }
}

/// Returns the usual `no_path_retry`, or a higher one that queues for so many `seconds`, and the time that it queues.
fn retries(setting: &Setting, seconds: f64) -> (u32, f64) {
    let retries = setting.fitting_retries(POLLING_INTERVAL).max((seconds / POLLING_INTERVAL).ceil() as u32);
    (retries, f64::from(retries) * POLLING_INTERVAL)
}

/// Whether the file has `kind = "hard"`, which does not say whether the storage is multipath or NFS.
fn is_stated_hard(scenario: &Scenario, index: usize) -> bool {
    scenario
        .table()
        .is_ok_and(|file| file.get("storage").and_then(|all| all.get(index)?.get("kind")?.as_str()) == Some("hard"))
}
