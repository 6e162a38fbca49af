//! Finds the value that a scenario has for a swept setting.

use scenarios::moments::{LENGTH_KEY, is_outage, length_of_cut};
use scenarios::{Fault, Range, Scenario, Settings, Trigger};

const SECOND: f64 = 1e6;
/// The tables of a file into which `--set` writes a key under its own name.
const TABLES: [&str; 5] = ["cluster", "storage", "manager", "volume_group", "faults"];

/// Returns the value, in seconds if it is a duration. `None`: the scenario has a range, several values, or none.
pub(super) fn value(scenario: &Scenario, name: &str) -> Option<f64> {
    let exact = |range: Range| (range.low == range.high).then_some(range.low as f64);
    if let Some(fault) = Fault::named(name) {
        let unit = if fault.trigger() == Trigger::Timed { SECOND } else { 1.0 };
        return Some(exact(scenario.faults.get(fault)?.rate)? / unit);
    }
    let is_io_timeout = Settings(vec![(name.to_owned(), String::new())]).value("io_timeout").is_some();
    let hosts = scenario.hosts.iter();
    let mounts = (0..scenario.storages.len()).filter_map(|storage| scenario.mount(storage));
    match name {
        _ if is_io_timeout => exact(scenarios::timeouts::io_timeouts(scenario)),
        "watchdog" => common(hosts.map(|host| exact(host.watchdog?))),
        "kill_grace" => common(hosts.map(|host| Some(host.kill_grace as f64))),
        "timeo" => common(mounts.map(|mount| Some(mount.timeo.into()))),
        "retrans" => common(mounts.map(|mount| Some(mount.retrans.into()))),
        // The setting replaces the length of a cut, without the time to reconnect.
        LENGTH_KEY if scenario.logged_outages.is_empty() => {
            let cuts = scenario.script.iter().filter(|event| is_outage(scenario, event));
            common(cuts.map(|cut| Some(exact(length_of_cut(scenario, cut)?)? / SECOND)))
        }
        LENGTH_KEY => {
            common(tune::scripted::outages(scenario).iter().map(|it| it.most().filter(|most| *most == it.least())))
        }
        _ => stated(scenario, name),
    }
}

fn stated(scenario: &Scenario, key: &str) -> Option<f64> {
    let file = scenario.table().ok()?;
    let tables = TABLES.iter().filter_map(|name| file.get(*name));
    let tables = tables.flat_map(|it| it.as_array().map_or(std::slice::from_ref(it), Vec::as_slice));
    let values = tables.filter_map(|table| key.split('.').try_fold(table, |table, part| table.get(part)));
    common(values.map(|value| match value.as_str() {
        Some(text) => scenarios::parse_micros(text).map(|micros| micros as f64 / SECOND),
        None => value.as_integer().map(|number| number as f64),
    }))
}

pub(super) fn common(mut values: impl Iterator<Item = Option<f64>>) -> Option<f64> {
    let first = values.next()?;
    first.filter(|_| values.all(|other| other == first))
}
