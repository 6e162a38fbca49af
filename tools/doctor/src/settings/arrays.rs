//! Finds arrays whose storage multipath queues for too long or too briefly. multipath looks for a setting in this
//! order: in the settings of the map, in `overrides`, in `devices` and its built-in table, and in `defaults`.
//!
//! An *array* is a storage system, known by vendor and product. When all paths of a map are down, multipath *queues*
//! I/O for `no_path_retry` checks (a `Retry`), which begin when `fast_io_fail_tmo` has passed. Each of the two may come
//! from another section. A client cannot be killed while its I/O waits, so after a lost lease the watchdog may reset
//! the host.

use super::hardware::{ARRAYS, FAST_FAILS};
use super::multipath::{Device, FastFail, Listing, Located, Multipath, Retry, Values};
use super::patterns::{example, matches};
use super::storage::{Limits, OwnDisks};
use super::waits::{Wait, WaitJudge};
use crate::findings::Finding;
use explain::settings::BOOT_DISK_RETRY;
use lease_core::printable::shown;

/// A kind of array: patterns for its vendor and its product.
#[derive(Clone, Copy, PartialEq, Eq)]
struct ArrayKind<'a>(&'a str, &'a str);

impl ArrayKind<'_> {
    /// Whether the patterns of `self` also match the arrays of `other`. Tests only one example name of `other`.
    fn covers(self, other: ArrayKind<'_>) -> bool {
        self == other || matches(self.0, &example(other.0)) && matches(self.1, &example(other.1))
    }

    /// Returns the value for this kind in one of multipath's built-in tables.
    fn look_up<T: Copy>(self, table: &[(&str, &str, T)]) -> Option<T> {
        table.iter().rev().find(|(vendor, product, _)| ArrayKind(vendor, product).covers(self)).map(|row| row.2)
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
        ARRAYS.iter().any(same) && !self.changes_fast_fail()
    }

    /// Whether this section has a `fast_io_fail_tmo` that is not the one of multipath's built-in table.
    fn changes_fast_fail(&self) -> bool {
        let Some(located) = &self.values.fast_fail else { return false };
        self.kind().and_then(|kind| kind.look_up(&FAST_FAILS)).map(FastFail::After) != Some(located.value)
    }
}

/// Returns the devices that a person has configured. `multipath -t > /etc/multipath.conf` writes the whole built-in
/// table, including its arrays without a `no_path_retry`. Such sections say nothing about the host. So if at least half
/// of the table is there, leaves out its rows and all sections that change no timeout.
fn configured_devices(multipath: &Multipath) -> Vec<&Device> {
    let (table, other) = multipath.devices.iter().partition::<Vec<_>, _>(|device| device.is_of_table());
    let has_copy_of_table = 2 * table.len() >= ARRAYS.len();
    if has_copy_of_table {
        other.into_iter().filter(|device| device.values.retry.is_some() || device.changes_fast_fail()).collect()
    } else {
        multipath.devices.iter().collect()
    }
}

/// Drops the sections of a `listing` of all arrays that no person has changed, and that none of the `files` names.
pub(super) fn keep_configured(listing: &mut Multipath, files: &[Multipath]) {
    let named = files.iter().flat_map(configured_devices).filter_map(Device::kind).collect::<Vec<_>>();
    let is_named = |kind: ArrayKind<'_>| named.iter().any(|other| kind.covers(*other));
    listing.devices.retain(|device| device.changes_fast_fail() || device.kind().is_some_and(is_named));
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

/// Returns the values that count. The first of the `sections` counts most.
fn effective_wait(sections: &[&Values]) -> Wait {
    Wait {
        retry: effective_retry(sections.iter().copied()),
        fast_fail: sections.iter().find_map(|values| values.fast_fail.clone()),
    }
}

/// Finds the values that count for each array and map of a host, and has them judged.
struct QueueChecker<'a> {
    multipath: &'a Multipath,
    /// The `device` sections that a person has configured.
    devices: Vec<&'a Device>,
    own_disks: &'a OwnDisks,
    judge: WaitJudge<'a>,
    /// The findings so far.
    found: Vec<Finding>,
}

impl QueueChecker<'_> {
    /// Returns the wait of an array for which neither a `device` nor the built-in table has a value.
    fn common_wait(&self) -> Wait {
        effective_wait(&[&self.multipath.overrides, &self.multipath.defaults])
    }

    /// Returns what multipath's built-in table has for a kind of array, as if it were written at `place`. A listing of
    /// the host's own arrays already has these values.
    fn built_in(&self, kind: ArrayKind<'_>, place: &str) -> Values {
        if self.multipath.listing == Listing::OwnArrays {
            return Values::default();
        }
        let retry = kind.look_up(&ARRAYS).map(|value| Located { value, place: place.to_owned() });
        let fast_fail = kind.look_up(&FAST_FAILS).map(FastFail::After);
        Values { retry, feature: None, fast_fail: fast_fail.map(|value| Located { value, place: place.to_owned() }) }
    }

    /// Returns the wait of a kind of array. A value of the built-in table gets the `place`.
    fn wait_of(&self, kind: ArrayKind<'_>, place: &str) -> Wait {
        let built_in = self.built_in(kind, place);
        let mut sections = vec![&self.multipath.overrides];
        // Several sections may apply to this kind. The last one counts most, so it comes first.
        for device in self.devices.iter().rev() {
            if device.kind().is_some_and(|other| other.covers(kind)) {
                sections.push(&device.values);
            }
        }
        sections.extend([&built_in, &self.multipath.defaults]);
        effective_wait(&sections)
    }

    /// Returns the finding about a wait, with its advice. Also notes what was assumed about a wait that fits.
    fn judged(&mut self, which: &str, wait: &Wait) -> Option<Finding> {
        let waits = self.judge.on_each_transport(wait);
        let finding = self.judge.check(which, &waits);
        if finding.is_none() {
            self.found.extend(waits.iter().filter_map(|wait| self.judge.check_assumption(wait)));
        }
        finding.map(|finding| self.judge.with_advice(finding))
    }

    /// Checks the arrays that take both values from `overrides` and `defaults`.
    fn check_common_wait(&mut self) {
        let overrides = &self.multipath.overrides;
        let wait = self.common_wait();
        let has_exception = self.devices.iter().any(|device| device.values.fast_fail.is_some());
        let may_differ = overrides.fast_fail.is_none() && wait.retries().is_some();
        let depends_on_array = may_differ && (has_exception || self.judge.blames_fast_fail(&wait));
        let which = match (overrides.retry.is_some(), depends_on_array) {
            (true, false) => "all arrays",
            (true, true) => "each array without a fast_io_fail_tmo of its own",
            (false, false) => "each array without a no_path_retry of its own",
            (false, true) => "each array without a no_path_retry or fast_io_fail_tmo of its own",
        };
        let finding = self.judged(which, &wait);
        self.found.extend(finding);
    }

    /// Whether the check of the common wait says all that there is to say about an array with this one.
    fn is_covered_by_common(&self, wait: &Wait) -> bool {
        let common = self.common_wait();
        if wait.retry != common.retry {
            return false;
        }
        let is_as_long = wait.retries().is_none() || wait.fast_fail_seconds() == common.fast_fail_seconds();
        is_as_long || (self.judge.is_too_short(wait) && self.judge.is_too_short(&common))
    }

    /// Checks the wait of each kind of array in `devices`, once for each kind.
    fn check_arrays(&mut self) {
        let mut checked = Vec::new();
        for device in self.devices.clone() {
            let Some(kind) = device.kind().filter(|kind| !checked.contains(kind)) else { continue };
            checked.push(kind);
            let wait = self.wait_of(kind, &device.place);
            if self.is_covered_by_common(&wait) {
                continue;
            }
            let which = format!("array {} {}", shown(kind.0), shown(kind.1));
            let Some(mut finding) = self.judged(&which, &wait) else { continue };
            // Only a value of the built-in table has the place of the section itself.
            if finding.place == device.place {
                finding.what.insert_str(which.len(), " (by multipath's own table)");
            }
            self.found.push(finding);
        }
    }

    /// Checks the values of a `device` with `all_devs yes`.
    fn check_all_devices(&mut self) {
        let Multipath { overrides, all_devices, defaults, .. } = self.multipath;
        let wait = effective_wait(&[overrides, all_devices, defaults]);
        if !self.is_covered_by_common(&wait) {
            let finding = self.judged("each array that multipath knows by itself", &wait);
            self.found.extend(finding);
        }
        if let (None, Some(located)) = (&overrides.retry, &all_devices.retry) {
            let what = "all_devs counts only with Red Hat Enterprise Linux 7; later versions ignore this section";
            let advice = "set no_path_retry in \"overrides\", too";
            self.found.push(Finding::note("setting-ignored", located.place.clone(), what).advise(advice));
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
            let located = own_retry_setting(&own, &[&multipath.overrides, &multipath.defaults]);
            if let Some(located) = located.filter(|_| !is_own_disk) {
                self.check_map(&format!("map {}", names.join(" ")), &located);
            }
        }
    }

    /// Checks a map that has a `retry` of its own. Nothing shows its array, so it may be on any configured one.
    fn check_map(&mut self, which: &str, retry: &Located<Retry>) {
        let mut of_arrays = vec![self.common_wait()];
        for device in &self.devices {
            of_arrays.extend(device.kind().map(|kind| self.wait_of(kind, &device.place)));
        }
        let mut waits = Vec::new();
        for Wait { fast_fail, .. } in of_arrays {
            waits.extend(self.judge.on_each_transport(&Wait { retry: Some(retry.clone()), fast_fail }));
        }
        let Some(mut finding) = self.judge.check(which, &waits) else { return };
        let may_fit = waits.iter().any(|wait| !self.judge.is_too_long(wait));
        if may_fit && finding.place != retry.place {
            finding.what.insert_str(which.len(), ", if this line applies to its paths");
        }
        self.found.push(self.judge.with_advice_for_map(finding, retry));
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

    /// Describes the arrays whose built-in `no_path_retry` is too long, unless a section changes it. `None`: none of
    /// them queues for ever.
    fn built_in_retries(&self) -> Option<String> {
        if self.multipath.overrides.retry.is_some() || self.multipath.listing != Listing::Configured {
            return None;
        }
        let changed = self.devices.iter().filter(|device| device.values.retry.is_some());
        let changed = changed.filter_map(|device| device.kind()).collect::<Vec<_>>();
        let mut at_risk = Vec::new();
        for (vendor, product, value) in ARRAYS {
            let kind = ArrayKind(vendor, product);
            let has_fast_fail = FAST_FAILS.iter().any(|(vendor, product, _)| ArrayKind(vendor, product) == kind);
            let mut wait = if has_fast_fail { self.wait_of(kind, "") } else { self.common_wait() };
            wait.retry = Some(Located { value, place: String::new() });
            if self.judge.is_too_long(&wait) && !changed.iter().any(|other| other.covers(kind)) {
                at_risk.push((vendor, product, value));
            }
        }
        let (for_ever, long) = at_risk.iter().partition::<Vec<_>, _>(|(_, _, retry)| *retry == Retry::Queue);
        let well_known = for_ever.iter().find(|(vendor, _, _)| *vendor == "NETAPP");
        let (vendor, product, _) = well_known.or(for_ever.first())?;
        Some(format!(
            "{} kinds queue for ever, such as {} {}, and {} for too long",
            for_ever.len(),
            example(vendor),
            example(product),
            long.len()
        ))
    }

    /// Describes the arrays that no section names, and whose built-in `fast_io_fail_tmo` makes their wait too long.
    /// `None`: there are none.
    fn built_in_fast_fails(&self) -> Option<String> {
        let place = &self.multipath.place;
        let mut at_risk = Vec::new();
        for (vendor, product, seconds) in FAST_FAILS {
            let kind = ArrayKind(vendor, product);
            let is_named = self.devices.iter().filter_map(|device| device.kind()).any(|other| kind.covers(other));
            let wait = self.wait_of(kind, place);
            let is_built_in = wait.fast_fail.as_ref().is_some_and(|located| located.place == *place);
            if !is_named && is_built_in && self.judge.blames_fast_fail(&wait) {
                at_risk.push(format!("{vendor} {product} ({seconds} s)"));
            }
        }
        if at_risk.is_empty() {
            return None;
        }
        Some(format!("their fast_io_fail_tmo makes I/O wait too long on {}", at_risk.join(", ")))
    }

    /// Reports arrays in multipath's built-in table whose I/O waits too long. The configuration does not show whether
    /// the host has such an array.
    fn check_built_in_arrays(&mut self) {
        let Some(risk) = self.built_in_retries().or_else(|| self.built_in_fast_fails()) else { return };
        let what =
            format!("multipath has settings of its own for many arrays, which \"defaults\" do not change: {risk}");
        let finding = self.judge.with_advice(Finding::note("built-in-arrays", &self.multipath.place, what));
        let advice = finding.advice.as_deref().unwrap_or_default();
        let advice = format!("\"multipath -t\" prints them. If the host may have one, {advice}");
        self.found.push(finding.advise(advice));
    }
}

/// Returns the `no_path_retry` that counts for a map, if it comes from one of the sections in `own`, which override
/// those in `after`. `None`: the value comes from another section, or no section sets it.
fn own_retry_setting(own: &[&Values], after: &[&Values]) -> Option<Located<Retry>> {
    let located = effective_retry([own, after].concat().into_iter())?;
    let is_its_source = |values: &&&Values| {
        values.retry.as_ref().is_some_and(|own| own.place == located.place)
            || values.feature.as_ref().is_some_and(|own| own.place == located.place)
    };
    own.iter().any(|values| is_its_source(&values)).then_some(located)
}

/// Returns a finding for each array whose I/O is queued for longer than a client may take to die. Also reports
/// settings that multipath ignores, and a line with which multipathd does not start.
pub(super) fn check_queueing(multipath: &Multipath, limits: Limits, own_disks: &OwnDisks) -> Vec<Finding> {
    let judge = WaitJudge { multipath, setting: limits.shortest, is_for_lvm: limits.is_for_lvm };
    let devices = configured_devices(multipath);
    let mut checker = QueueChecker { multipath, devices, own_disks, judge, found: Vec::new() };
    checker.check_maps();
    checker.check_own_disks();
    checker.check_common_wait();
    checker.check_arrays();
    checker.check_all_devices();
    checker.check_built_in_arrays();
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
            values: Values { retry: Some(Located { value: *retry, place: "x:1".to_owned() }), ..Values::default() },
            ..Device::default()
        };
        let kinds = |devices: &[(&str, &str, Retry)]| {
            let multipath = Multipath { devices: devices.iter().map(device).collect(), ..Multipath::default() };
            check_queueing(&multipath, Limits::of(&[10], 60, false).unwrap(), &OwnDisks::default())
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
