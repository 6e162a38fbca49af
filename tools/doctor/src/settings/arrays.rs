//! Finds arrays whose storage multipath queues for too long or too briefly. multipath looks for a setting in this
//! order: in the settings of the map, in `overrides`, in `devices` and its built-in table, and in `defaults`.
//!
//! An *array* is a storage system, known by vendor and product. When all paths of a map are down, multipath *queues*
//! I/O for `no_path_retry` checks (a `Retry`). A client cannot be killed while its I/O is queued, so after a lost lease
//! the watchdog may reset the host.

use super::hardware::ARRAYS;
use super::multipath::{Device, Listing, Located, Multipath, Retry, Values};
use super::patterns::{example, matches};
use super::storage::OwnDisks;
use crate::findings::Finding;
use explain::settings::{BOOT_DISK_RETRY, NO_PATH_RETRY};
use lease_core::printable::shown;
use tune::evidence::USUAL_IO_TIMEOUT;
use tune::formulas::{Setting, queue};

/// A year in seconds.
const YEAR: f64 = 365.0 * 86_400.0;

/// A kind of array: patterns for its vendor and its product.
#[derive(Clone, Copy, PartialEq, Eq)]
struct ArrayKind<'a>(&'a str, &'a str);

impl ArrayKind<'_> {
    /// Whether the patterns of `self` also match the arrays of `other`. Tests only one example name of `other`.
    fn covers(self, other: ArrayKind<'_>) -> bool {
        self == other || matches(self.0, &example(other.0)) && matches(self.1, &example(other.1))
    }
}

impl Device {
    /// Returns the kind of array to which the section applies. `None`: it lacks the vendor or the product.
    fn kind(&self) -> Option<ArrayKind<'_>> {
        Some(ArrayKind(self.vendor.as_deref()?, self.product.as_deref()?))
    }

    /// Whether this section repeats a row of multipath's built-in table.
    fn is_of_table(&self) -> bool {
        let same = |(vendor, product, retry): &(&str, &str, Retry)| {
            self.kind() == Some(ArrayKind(vendor, product))
                && self.values.retry.as_ref().map(|located| located.value) == Some(*retry)
        };
        ARRAYS.iter().any(same)
    }
}

/// Returns the devices that a person has configured. `multipath -t > /etc/multipath.conf` writes the whole built-in
/// table, including its arrays without a `no_path_retry`. Such sections say nothing about the host. So if at least half
/// of the table is there, leaves out its rows and all sections without `no_path_retry`.
fn configured_devices(multipath: &Multipath) -> Vec<&Device> {
    let (table, other) = multipath.devices.iter().partition::<Vec<_>, _>(|device| device.is_of_table());
    let has_copy_of_table = 2 * table.len() >= ARRAYS.len();
    if has_copy_of_table {
        other.into_iter().filter(|device| device.values.retry.is_some()).collect()
    } else {
        multipath.devices.iter().collect()
    }
}

/// Returns the `no_path_retry` of the first section that sets it. `queue_if_no_path` counts only if no section sets
/// `no_path_retry`.
fn effective_retry<'a>(sections: impl Iterator<Item = &'a Values> + Clone) -> Option<Located<Retry>> {
    let retry = sections.clone().find_map(|values| values.retry.clone());
    let feature = sections.into_iter().find_map(|values| values.feature.clone());
    retry.or_else(|| {
        feature.filter(|located| located.value).map(|located| Located { value: Retry::Queue, place: located.place })
    })
}

/// Compares how long multipath queues I/O with the time that the leases of a host allow.
struct QueueChecker<'a> {
    multipath: &'a Multipath,
    /// The `device` sections that a person has configured.
    devices: Vec<&'a Device>,
    own_disks: &'a OwnDisks,
    /// The host's io_timeout and watchdog timeout.
    setting: Setting,
    /// The time in seconds between two checks of a failed path.
    interval: f64,
    /// The findings so far.
    found: Vec<Finding>,
}

impl QueueChecker<'_> {
    /// Returns for how many seconds I/O is queued when all paths are down.
    fn queued_seconds(&self, retry: Retry) -> f64 {
        match retry {
            Retry::Fail => 0.0,
            // `queue(0)` is the time until multipath notices the failure. It is the same for any number of checks.
            Retry::Times(times) => f64::from(times) * self.interval + queue(0),
            Retry::Queue => f64::INFINITY,
        }
    }

    /// Returns whether I/O is queued for so long that the watchdog may reset the host before a waiting client can die.
    fn is_too_long(&self, retry: Retry) -> bool {
        self.queued_seconds(retry) > self.setting.longest_queue()
    }

    /// Returns the largest number of checks for which `queued_seconds` stays within the limit.
    fn most_retries(&self) -> u32 {
        ((self.setting.longest_queue() - queue(0)) / self.interval).max(0.0) as u32
    }

    /// Advises the value that fits all arrays.
    fn with_advice(&self, finding: Finding) -> Finding {
        let rest = format!(
            ", which counts for all arrays, and run `multipathd reconfigure`. With polling_interval {}, at most {} is \
             safe. But first, {}",
            self.interval,
            self.most_retries(),
            BOOT_DISK_RETRY.to("queue").instruction
        );
        finding.advise_edits(&[NO_PATH_RETRY.to(self.setting.fitting_retries(self.interval))], &rest)
    }

    /// Adds a finding if I/O to this storage fails in an outage that the leases survive. That is a choice with the
    /// usual io_timeout, but it defeats the purpose of a raised one.
    fn check_early_failure(&mut self, which: &str, located: &Located<Retry>) {
        let times = if let Retry::Times(times) = located.value { times } else { 0 };
        if !self.setting.gives_up_early(times, self.interval) {
            return;
        }
        let what = format!(
            "{which}: when all paths are down, I/O can fail after {:.0} s, although the leases survive {:.0} s \
             (io_timeout {}). VMs then pause, and volumes get I/O errors",
            f64::from(times) * self.interval,
            self.setting.survives(),
            self.setting.io_timeout
        );
        let finding = if self.setting.io_timeout > USUAL_IO_TIMEOUT {
            Finding::wrong("queue-too-short", located.place.clone(), what)
        } else {
            Finding::note("queue-too-short", located.place.clone(), what)
        };
        self.found.push(self.with_advice(finding));
    }

    /// Adds a finding if a client that waits for this storage cannot be killed in time. `which` names the storage in
    /// the finding.
    fn check_retry(&mut self, which: &str, located: &Located<Retry>) {
        if !self.is_too_long(located.value) {
            return self.check_early_failure(which, located);
        }
        let seconds = self.queued_seconds(located.value);
        // A year or more is as bad as for ever. `resets` is the probability that a long outage resets the host.
        let (queued, resets) = if seconds < YEAR {
            (format!("{seconds:.0} s"), self.setting.resets(seconds))
        } else {
            ("ever".to_owned(), 1.0)
        };
        let percent = (resets * 100.0) as u32;
        let makes = match percent {
            0 => "can in rare cases make".to_owned(),
            100 => "makes".to_owned(),
            percent => format!("makes, {percent} times in 100,"),
        };
        let what = format!(
            "{which}: when all paths are down, I/O is queued for {queued}, and an outage of more than {:.0} s \
             {makes} the watchdog reset the host (io_timeout {})",
            self.setting.longest_queue(),
            self.setting.io_timeout
        );
        // A chance below 1 % is only worth a note.
        let finding = match percent {
            0 => Finding::note("queue-too-long", located.place.clone(), what),
            _ => Finding::wrong("queue-too-long", located.place.clone(), what),
        };
        self.found.push(self.with_advice(finding));
    }

    /// Checks the queueing time of each kind of array in `devices`, once for each kind.
    fn check_arrays(&mut self) {
        let multipath = self.multipath;
        let mut checked = Vec::new();
        for device in self.devices.clone() {
            let Some(kind) = device.kind().filter(|kind| !checked.contains(kind)) else { continue };
            checked.push(kind);
            // Several sections may apply to this kind. The last one counts most, so it comes first.
            let applies = |other: &&&Device| other.kind().is_some_and(|other| other.covers(kind));
            let sections = self.devices.iter().rev().filter(applies).map(|device| &device.values).collect::<Vec<_>>();
            let which = format!("array {} {}", shown(kind.0), shown(kind.1));
            let sets_retry = sections.iter().any(|values| values.retry.is_some());
            let built_in = ARRAYS.iter().rev().find(|(vendor, product, _)| ArrayKind(vendor, product).covers(kind));
            // Unless one of them sets `no_path_retry`, multipath's built-in table decides.
            match built_in.filter(|_| !sets_retry && multipath.listing == Listing::Configured) {
                Some((_, _, retry)) => {
                    let located = Located { value: *retry, place: device.place.clone() };
                    self.check_retry(&format!("{which} (by multipath's own table)"), &located);
                }
                None => {
                    if let Some(located) = own_retry_setting(&sections, &[&multipath.overrides], &[&multipath.defaults])
                    {
                        self.check_retry(&which, &located);
                    }
                }
            }
        }
    }

    /// Checks the queueing time of each map in `multipaths` whose own section sets that time, once for each map.
    fn check_maps(&mut self) {
        let multipath = self.multipath;
        let mut checked = Vec::new();
        for map in &multipath.maps {
            if checked.contains(&&map.wwid) {
                continue;
            }
            checked.push(&map.wwid);
            // Several sections may name this map. The last one counts most, so it comes first.
            let sections = multipath.maps.iter().rev().filter(|other| other.wwid == map.wwid).collect::<Vec<_>>();
            let own = sections.iter().map(|map| &map.values).collect::<Vec<_>>();
            let alias = sections.iter().find_map(|map| map.alias.as_ref());
            let names = [alias, map.wwid.as_ref()]
                .into_iter()
                .flatten()
                .map(|name| shown(name).to_string())
                .collect::<Vec<_>>();
            let is_own_disk = sections.iter().any(|map| self.own_disks.has(map));
            let located = own_retry_setting(&own, &[], &[&multipath.overrides, &multipath.defaults]);
            if let Some(located) = located.filter(|_| !is_own_disk) {
                self.check_map(&format!("map {}", names.join(" ")), &located);
            }
        }
    }

    /// Checks a map that has a value of its own, which `overrides` cannot change.
    fn check_map(&mut self, which: &str, located: &Located<Retry>) {
        let known = self.found.len();
        self.check_retry(which, located);
        let advice = format!(
            "set `{}` in this section: \"overrides\" does not change it. But if the host \
             boots from this disk, and no VM or lease is on it, keep \"queue\". More: `leaselab explain {}`",
            NO_PATH_RETRY.line(self.setting.fitting_retries(self.interval)),
            BOOT_DISK_RETRY.name
        );
        if let Some(finding) = self.found.get_mut(known) {
            (finding.advice, finding.edits) = (Some(advice), Vec::new());
        }
    }

    /// Reports the disks that vdsm leaves to the host, and whose I/O fails in an outage.
    fn check_own_disks(&mut self) {
        let multipath = self.multipath;
        for (wwid, place) in &self.own_disks.wwids {
            let sections = multipath.maps.iter().rev().filter(|map| map.wwid.as_ref() == Some(wwid));
            let retry = effective_retry(sections.map(|map| &map.values).chain([&multipath.overrides]));
            if retry.is_some_and(|located| located.value != Retry::Queue) {
                let what = format!(
                    "vdsm leaves the disk {} to the host, but multipath does not queue its I/O for ever. If the \
                     host boots from it, a long outage breaks its root file system",
                    shown(wwid)
                );
                let advice = format!(
                    "give it \"{}\" in the section \"multipaths\". More: `leaselab explain {}`",
                    BOOT_DISK_RETRY.line("queue"),
                    BOOT_DISK_RETRY.name
                );
                self.found.push(Finding::note("boot-disk-not-queued", place, what).advise(advice));
            }
        }
    }

    /// Reports arrays in multipath's built-in table that are queued for too long, unless a section changes them. The
    /// configuration does not show whether the host has such an array.
    fn check_built_in_arrays(&mut self) {
        let changed = self.devices.iter().filter(|device| device.values.retry.is_some());
        let changed = changed.filter_map(|device| device.kind()).collect::<Vec<_>>();
        let unchanged = |array: ArrayKind<'_>| !changed.iter().any(|kind| kind.covers(array));
        let at_risk = ARRAYS
            .iter()
            .filter(|(vendor, product, retry)| self.is_too_long(*retry) && unchanged(ArrayKind(vendor, product)));
        let (for_ever, long) = at_risk.partition::<Vec<_>, _>(|(_, _, retry)| *retry == Retry::Queue);
        // Name one that queues for ever as an example. If there is none, report nothing.
        let well_known = for_ever.iter().find(|(vendor, _, _)| *vendor == "NETAPP");
        let Some((vendor, product, _)) = well_known.or(for_ever.first()) else { return };
        let what = format!(
            "multipath has settings of its own for many arrays, which \"defaults\" do not change: {} kinds queue \
             for ever, such as {} {}, and {} for too long",
            for_ever.len(),
            example(vendor),
            example(product),
            long.len()
        );
        let finding = self.with_advice(Finding::note("built-in-arrays", &self.multipath.place, what));
        let advice = finding.advice.as_deref().unwrap_or_default();
        let advice = format!("\"multipath -t\" prints them. If the host may have one, {advice}");
        self.found.push(finding.advise(advice));
    }
}

/// Returns the `no_path_retry` that counts for an array or map, if it comes from one of the sections in `own`. Sections
/// in `before` override `own`, and `own` overrides `after`. `None`: the value comes from another section, or no section
/// sets it.
fn own_retry_setting(own: &[&Values], before: &[&Values], after: &[&Values]) -> Option<Located<Retry>> {
    let located = effective_retry([before, own, after].concat().into_iter())?;
    let is_its_source = |values: &&&Values| {
        values.retry.as_ref().is_some_and(|own| own.place == located.place)
            || values.feature.as_ref().is_some_and(|own| own.place == located.place)
    };
    own.iter().any(|values| is_its_source(&values)).then_some(located)
}

/// Returns a finding for each array whose I/O is queued for longer than a client may take to die. Also reports
/// settings that multipath ignores, and a line with which multipathd does not start.
pub(super) fn check_queueing(multipath: &Multipath, setting: Setting, own_disks: &OwnDisks) -> Vec<Finding> {
    let (devices, interval) = (configured_devices(multipath), multipath.interval());
    let mut checker = QueueChecker { multipath, devices, own_disks, setting, interval, found: Vec::new() };
    checker.check_maps();
    checker.check_own_disks();
    let everywhere = effective_retry([&multipath.overrides, &multipath.defaults].into_iter());
    match (&multipath.overrides.retry, everywhere) {
        // `no_path_retry` in `overrides` replaces the value of each array, so those need no check.
        (Some(located), _) => checker.check_retry("all arrays", located),
        (None, located) => {
            checker.check_arrays();
            if multipath.listing == Listing::Configured {
                checker.check_built_in_arrays();
            }
            if let Some(located) = located {
                checker.check_retry("each array without a no_path_retry of its own", &located);
            }
            if let Some(located) = &multipath.all_devices {
                checker.check_retry("each array that multipath knows by itself", located);
                let what = "all_devs counts only with Red Hat Enterprise Linux 7; later versions ignore this section";
                let advice = "set no_path_retry in \"overrides\", too";
                checker.found.push(Finding::note("setting-ignored", located.place.clone(), what).advise(advice));
            }
        }
    }
    let mut found = checker.found;
    if let Some((place, setting)) = &multipath.refused {
        let what = format!(
            "multipathd refuses the whole file and does not start: expected a regular expression, found {}",
            shown(setting)
        );
        found.push(Finding::wrong("daemon-does-not-start", place.clone(), what).advise("for any name, write \".*\""));
    }
    for ignored in &multipath.ignored {
        let what = format!("multipath ignores \"{}\": {}", shown(&ignored.setting), ignored.why);
        // If `overrides` sets `no_path_retry`, that value counts anyway, so an ignored line is only a note.
        let finding = match multipath.overrides.retry {
            Some(_) => Finding::note("setting-ignored", ignored.place.clone(), what),
            None => Finding::wrong("setting-ignored", ignored.place.clone(), what),
        };
        found.push(finding.advise("\"multipath -t\" prints the settings that are in force"));
    }
    found.sort();
    found.dedup();
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Many people begin a configuration with `multipath -t > /etc/multipath.conf`.
    #[test]
    fn a_printed_table_names_no_array_that_the_host_has() {
        let device = |(vendor, product, retry): &(&str, &str, Retry)| Device {
            vendor: Some((*vendor).to_owned()),
            product: Some((*product).to_owned()),
            values: Values { retry: Some(Located { value: *retry, place: "x:1".to_owned() }), feature: None },
            ..Device::default()
        };
        let kinds = |devices: &[(&str, &str, Retry)]| {
            let multipath = Multipath { devices: devices.iter().map(device).collect(), ..Multipath::default() };
            check_queueing(&multipath, Setting::new(10.0), &OwnDisks::default())
                .iter()
                .map(|found| found.kind)
                .collect::<Vec<_>>()
        };
        assert_eq!(kinds(&ARRAYS), ["built-in-arrays"]);
        let own = ("X", "Y", Retry::Queue);
        assert_eq!(kinds(&[&ARRAYS[..], &[own]].concat()), ["queue-too-long", "built-in-arrays"]);
        // This section does not come from a printed table, so the host probably has such an array.
        assert_eq!(kinds(&[("NETAPP", "LUN", Retry::Queue)]), ["queue-too-long", "built-in-arrays"]);
    }

    #[test]
    fn each_array_of_the_table_is_found_by_its_own_patterns() {
        for (vendor, product, _) in ARRAYS {
            assert!(matches(vendor, &example(vendor)) && matches(product, &example(product)), "{vendor} {product}");
        }
    }
}
