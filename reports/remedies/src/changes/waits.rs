//! The changes of how long the I/O of VMs and volumes waits for a lost storage. They follow the rules of `doctor`.

use super::{Item, Proposals};
use crate::cause::Key;
use explain::settings::{NO_PATH_RETRY, SOFT_RISK};
use lease_core::printable::shown;
use reports::account::SECOND;
use scenarios::moments::cuts_off;
use scenarios::{ErrorPolicy, Mount, Product, Scenario, StorageKind};
use tune::edits;
use tune::formulas::{POLLING_INTERVAL, Setting};
use tune::scripted::quickest;
use tune::wait::fitting_mount;

/// Selects storages by their index.
type Storages<'a> = &'a dyn Fn(usize) -> bool;

impl Proposals<'_> {
    /// Adds a wait that outlasts the outage, one that fits the timeouts, and one that outlasts the leases.
    pub(super) fn add_waits(&mut self) {
        let (scenario, outage, lost_after) =
            (self.scenario, self.outages().max(), quickest(self.scenario).lost_after());
        let can_fail = &|storage| can_fail(scenario, storage);
        let outlasting = self.worst_outage().and_then(|outage| Wait::outlasting(scenario, can_fail, outage));
        let usual = outlasting.into_iter().chain(Wait::fitting(scenario, can_fail));
        for Wait { settings, before, order, was_longer, was_shorter, .. } in usual {
            let cause = match outage {
                _ if was_longer => format!(
                    "{before}, although sanlock gives up its leases after {lost_after} s. A program cannot exit while its \
                     I/O is pending."
                ),
                Some(outage) => format!("{before}, and the outage lasts {outage} s."),
                None if was_shorter => format!("{before}, although the leases survive a longer outage."),
                None => continue,
            };
            let cost = if was_longer { "In a longer outage, VMs and volumes then get I/O errors." } else { "" };
            let item = Item::new(Key::FailsAfter, settings, cause, order).costs(cost);
            self.add(if was_longer { item } else { item.shown_by(|harm| !harm.failed_writes.is_empty()) });
        }
        if let Some(Wait { settings, before, order, .. }) =
            Wait::until_expiry(scenario, can_fail).filter(|_| self.has_ovirt())
        {
            let cause = format!(
                "{before}, and the leases last up to {lost_after} s. So the VM can pause, escape sanlock's kill, and wait \
                 for vdsm to kill it."
            );
            self.add(Item::new(Key::FailsAfter, settings, cause, order).shown_by(|harm| harm.pauses > 0));
        }
    }
}

/// Whether a fault of the scenario can take this storage away. Only a cut with `storage` spares the others.
fn can_fail(scenario: &Scenario, storage: usize) -> bool {
    let is_cut_off = |storage| scenario.script.iter().any(|event| cuts_off(&event.command, storage));
    is_cut_off(storage)
        || scenario.has_random_faults()
        || scenario.server(storage).is_some()
        || !(0..scenario.storages.len()).any(is_cut_off)
}

/// Another wait for the storages that need one.
pub(super) struct Wait {
    /// As `--set` takes them.
    pub(super) settings: String,
    /// How long it waited before, as a sentence without its full stop.
    pub(super) before: String,
    /// What to set, in sentences.
    pub(super) order: String,
    /// Whether I/O could wait until the watchdog fires.
    pub(super) was_longer: bool,
    /// Whether it failed in an outage that the leases survive.
    pub(super) was_shorter: bool,
    /// Whether any of them had an end before.
    pub(super) is_finite: bool,
}

impl Wait {
    /// `None`: I/O waits for so many seconds already.
    fn outlasting(scenario: &Scenario, storages: Storages<'_>, outage: u64) -> Option<Wait> {
        let wanted = (outage + 2) as f64;
        Wait::of(scenario, wanted, |index, least, _| storages(index) && least < wanted)
    }

    /// `None`: I/O waits as long as `tune` recommends, and not until the watchdog fires.
    pub(super) fn fitting(scenario: &Scenario, storages: Storages<'_>) -> Option<Wait> {
        let setting = quickest(scenario);
        let of_multipath = f64::from(setting.fitting_retries(POLLING_INTERVAL)) * POLLING_INTERVAL;
        let of_mount = tune::wait::Wait::Nfs(fitting_mount(&setting)).seconds();
        Wait::of(scenario, 0.0, |index, least, most| {
            let fitting = if scenario.mount(index).is_some() { of_mount } else { of_multipath };
            storages(index) && (most > setting.longest_queue() || least < fitting)
        })
    }

    /// `None`: I/O waits until the leases have expired, or as long as it safely can.
    fn until_expiry(scenario: &Scenario, storages: Storages<'_>) -> Option<Wait> {
        let wanted = f64::from(quickest(scenario).outlasting_retries(POLLING_INTERVAL)) * POLLING_INTERVAL;
        Wait::of(scenario, wanted, |index, least, _| storages(index) && least < wanted)
    }

    /// Gives each storage whose shortest and longest wait are unfit the usual wait, but at least so many `seconds`.
    fn of(scenario: &Scenario, seconds: f64, is_unfit: impl Fn(usize, f64, f64) -> bool) -> Option<Wait> {
        let has_writers = !scenario.vms.is_empty() || !scenario.lvm.is_empty();
        let waits = (0..scenario.storages.len()).filter(|_| has_writers).filter_map(|index| {
            let storage = &scenario.storages[index];
            let ends = [storage.gives_up.low, storage.gives_up.high].map(|micros| micros as f64 / SECOND as f64);
            let [least, most] = if storage.kind == StorageKind::Hard { [f64::INFINITY; 2] } else { ends };
            is_unfit(index, least, most).then(|| Wait::of_storage(scenario, index, seconds, [least, most]))
        });
        waits.reduce(|mut first, other| {
            let [own, more] = [&first, &other].map(|it| it.settings.parse::<scenarios::Settings>().unwrap_or_default());
            first.settings = more.and(&own).to_string();
            if other.order.contains(&first.order) {
                first.order = other.order;
            } else if !first.order.contains(&other.order) {
                first.order += &format!(" {}", other.order);
            }
            if other.was_longer && !first.was_longer {
                first.before = other.before;
            }
            first.was_longer |= other.was_longer;
            first.was_shorter |= other.was_shorter;
            first.is_finite |= other.is_finite;
            first
        })
    }

    /// `least` and `most` say how long the storage waits now, in seconds.
    fn of_storage(scenario: &Scenario, index: usize, seconds: f64, [least, most]: [f64; 2]) -> Wait {
        let (storage, setting) = (&scenario.storages[index], quickest(scenario));
        let (name, after) = (shown(&storage.name), storage.gives_up.low / SECOND);
        let (was_longer, was_shorter, is_finite) =
            (most > setting.longest_queue(), least < setting.survives(), most.is_finite());
        let wait = |settings, before, order| Wait { settings, before, order, was_longer, was_shorter, is_finite };
        if let Some(mount) = scenario.mount(index) {
            let fitting = fitting_mount(&setting);
            let attempts = (10.0 * seconds / f64::from(fitting.timeo)).ceil() as u32;
            let (timeo, retrans) = (fitting.timeo, fitting.retrans.max(attempts.saturating_sub(1)));
            let before = match mount.first_failure() {
                Some(micros) => format!(
                    "The mount (timeo={},retrans={}) fails I/O to storage {name} after {} s",
                    mount.timeo,
                    mount.retrans,
                    micros / SECOND
                ),
                None => format!("The hard mount lets I/O to storage {name} wait for ever"),
            };
            let order = order_for_mount(scenario, mount, Mount::soft(timeo, retrans), was_longer);
            // The order names this policy as a condition of `soft`.
            let soft = match (mount.is_soft, scenario.error_policy(index)) {
                (true, _) => "",
                (false, ErrorPolicy::Stop) => "soft=true,",
                (false, _) => "soft=true,error_policy=stop,",
            };
            return wait(format!("{soft}timeo={timeo},retrans={retrans}"), before, order);
        }
        let (retries, queued) = retries(&setting, seconds);
        let of_multipath =
            format!("{}, so that I/O fails after about {queued} s.", NO_PATH_RETRY.to(retries).sentence());
        let seconds = seconds.max(queued);
        let of_nfs = format!("the mount options `soft`, `timeo` and `retrans` so that I/O waits for {seconds} s.");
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
                format!("Set {of_nfs}"),
            ),
            StorageKind::Hard if is_stated_hard(scenario, index) => wait(
                format!("fails_after={seconds}s"),
                format!("{for_ever} (multipath's no_path_retry queue, or a hard NFS mount)"),
                format!("{of_multipath} For NFS, set {of_nfs} {SOFT_RISK}"),
            ),
            StorageKind::Hard => wait(
                format!("no_path_retry={retries}"),
                format!("{for_ever} (multipath's no_path_retry queue)"),
                of_multipath,
            ),
        }
    }
}

fn order_for_mount(scenario: &Scenario, old: Mount, new: Mount, was_longer: bool) -> String {
    // oVirt's engine refuses these two as mount options, and vdsm mounts `soft`.
    let [timeo, retrans] = edits::of_domains(new);
    let of_domains = format!("{}, and {}.", timeo.sentence(), retrans.instruction);
    // Only a stated product is sure to have that dialog.
    let mut order = match scenario.product() {
        Some(Product::Ovirt) => of_domains,
        Some(Product::OvirtHosted) => {
            format!("{of_domains} For the hosted engine's own domain, {}.", edits::of_hosted_engine(new).instruction)
        }
        _ => format!("Set the NFS mount options `{}`.", edits::options(new)),
    };
    if old.is_version_4 && was_longer {
        order += " With NFS 4, I/O fails only once the connection has ended. That took 80 to 114 s in our records, and does \
                  not happen if the server only hangs, so the host can still be reset.";
    }
    if old.is_soft { order } else { format!("{order} Remove `hard` from the options. {SOFT_RISK}") }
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
