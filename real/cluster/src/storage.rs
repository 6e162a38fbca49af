//! Gives a trial's storages the settings that the guests have. The simulator then takes their delays from
//! [`scenarios::delays`], as it does for any file.

use crate::SECOND;
use crate::commands::MultipathSettings;
use scenarios::delays::{Multipath, PathTimers, Reconnect, Retries};
use scenarios::{Range, Scenario, StorageKind, StoragePlan};

/// Gives each disk settings of multipath, and removes what the file says about reconnecting. Returns a remark for each
/// delay of the file that the guests cannot have. With `fits_wait`, a `fails_after` counts as the whole wait of an I/O.
/// Without it, that is only the time of the retries, as in the records of the catalogue.
pub(crate) fn as_on_guests(scenario: &mut Scenario, fits_wait: bool) -> Vec<String> {
    let mut remarks = Vec::new();
    for index in 0..scenario.storages.len() {
        let plan = scenario.storages[index].clone();
        let in_file = scenario.reconnection(index);
        scenario.set_reconnect(index, None);
        if scenario.mount(index).is_none() && scenario.multipath(index).is_none() {
            let timers = timers_of(scenario, index);
            let multipath = Multipath::new(retries_for(&plan, timers, fits_wait), timers);
            scenario.set_multipath(index, multipath);
            if let Some(wait) = multipath.fails_after()
                && (wait.low < plan.gives_up.low || wait.high > plan.gives_up.high)
            {
                let (name, stated) = (&plan.name, seconds(plan.gives_up));
                remarks.push(format!("On the hosts, I/O to {name} fails after {}, not {stated}.", seconds(wait)));
            }
        }
        if let Some(Reconnect::FibreChannel(timers)) = scenario.reconnection(index) {
            scenario.set_reconnect(index, Some(Reconnect::Iscsi(timers).longest()));
            remarks.push("The hosts use iSCSI, which takes longer to reconnect than Fibre Channel.".to_owned());
        }
        if let (Some(Reconnect::Stated(stated)), Some(time)) = (in_file, scenario.reconnect(index))
            && stated != time
        {
            remarks.push(format!("`reconnect` of {} is left out: the hosts need {}.", plan.name, seconds(time)));
        }
    }
    remarks.dedup();
    remarks
}

/// Returns the `no_path_retry` for a storage whose wait does not follow from multipath's settings.
fn retries_for(plan: &StoragePlan, timers: PathTimers, fits_wait: bool) -> Retries {
    if plan.kind == StorageKind::Hard {
        return Retries::ForEver;
    }
    let retry = u64::from(timers.polling_interval) * SECOND;
    let middle = |time: Range| time.low.midpoint(time.high);
    let queued = match fits_wait {
        true => (middle(plan.gives_up) + retry / 2).saturating_sub(middle(timers.fails_after(0))),
        false => plan.gives_up.low,
    };
    Retries::Count(u16::try_from(queued / retry).unwrap_or(u16::MAX))
}

fn seconds(time: Range) -> String {
    let (low, high) = (time.low / SECOND, time.high.div_ceil(SECOND));
    if low == high { format!("{low} s") } else { format!("{low} to {high} s") }
}

/// Whether all disks have the same timers of multipath. A host has only one value for each.
pub(crate) fn has_one_set_of_timers(scenario: &Scenario) -> bool {
    (1..scenario.storages.len()).all(|index| timers_of(scenario, index) == timers_of(scenario, 0))
}

fn timers_of(scenario: &Scenario, storage: usize) -> PathTimers {
    scenario.path_timers(storage).unwrap_or(PathTimers::USUAL)
}

impl From<Multipath> for MultipathSettings {
    fn from(Multipath { retries, timers, .. }: Multipath) -> MultipathSettings {
        let no_path_retry = match retries {
            Retries::Count(0) => "fail".to_owned(),
            Retries::Count(count) => count.to_string(),
            _ => "queue".to_owned(),
        };
        let PathTimers { polling_interval, fast_io_fail_tmo, .. } = timers;
        MultipathSettings { no_path_retry, polling_interval, fast_io_fail_tmo }
    }
}
