//! Finds the failures of an incident in the files of its hosts, and selects those that its scenario repeats. `Facts`
//! answers questions about the files of one host.

use super::hosts::is_silent;
use super::{Between, Failure, FailureKind, Host};
use crate::facts::{Facts, INCIDENT};
use crate::{Moment, StatedOutage};
use inputs::Collection;
use inputs::moment;
use tune::advice::Advice;
use tune::evidence::{Outage, evidence};
use tune::formulas::Setting;

/// Collects the failures of all hosts, sorted by the last renewal before each. `watchers` are the files that describe
/// only other hosts. An error says what is wrong with an outage that the user has `stated`.
pub(super) fn collect_failures(
    facts: &[Facts<'_>],
    watchers: &[Facts<'_>],
    hosts: &[Host],
    stated: &[StatedOutage],
) -> Result<Vec<Failure>, String> {
    let mut failures = Vec::new();
    for (index, facts) in facts.iter().enumerate() {
        failures.extend(facts.failures(index));
    }
    for stated in stated {
        let index = hosts.iter().position(|host| host.label == stated.host).ok_or_else(|| {
            let labels = hosts.iter().map(|host| host.label.as_str()).collect::<Vec<_>>().join(", ");
            format!("--outage {}: expected one of {labels}", stated.host)
        })?;
        apply_stated_outage(&mut failures, index, facts.get(index), &hosts[index], stated)?;
    }
    // If the files of a host show no failure, other hosts may know when they last saw it renew.
    for watcher in facts.iter().chain(watchers) {
        for host in watcher.seen.iter().filter(|host| is_silent(host)) {
            let Some(index) = hosts.iter().position(|known| known.id == host.host_id) else { continue };
            if failures.iter().any(|failure| failure.host == index) {
                continue;
            }
            let renewal = watcher.to_wall_clock(host.last_live as f64);
            // The failure began before the next renewal was due.
            let begins = (renewal, renewal + 2.0 * host.io_timeout as f64);
            failures.push(Failure { guessed: true, ..Failure::new(index, renewal, begins, None) });
        }
    }
    add_silent_hosts(&mut failures, facts, hosts);
    failures.sort_by(|one, two| one.renewal.total_cmp(&two.renewal));
    Ok(failures)
}

/// Adds a failure for each host that the log of another host reports as failing or dead, unless one of its own explains
/// that.
fn add_silent_hosts(failures: &mut Vec<Failure>, facts: &[Facts<'_>], hosts: &[Host]) {
    for (watcher, facts) in hosts.iter().zip(facts) {
        for (at, id, is_dead) in facts.silent_hosts() {
            let Some(index) = hosts.iter().position(|host| host.id == id) else { continue };
            // A daemon judges another host by that host's io_timeout, and by its own watchdog.
            let setting = Setting { watchdog: watcher.setting().watchdog, ..hosts[index].setting() };
            let renewal = at - setting.lost_after() - if is_dead { setting.watchdog } else { 0.0 };
            // It looks at the others only when it renews.
            let renewal = renewal - watcher.setting().period().floor();
            if !failures.iter().any(|failure| failure.host == index && (failure.renewal - renewal).abs() < INCIDENT) {
                let begins = (renewal, renewal + 2.0 * setting.io_timeout);
                let failure = Failure::new(index, renewal, begins, None);
                failures.push(Failure { kind: FailureKind::Silent, guessed: true, ..failure });
            }
        }
    }
}

/// Returns the outages that decide which io_timeout is recommended. They are read as `tune` reads them, so both give
/// the same advice. An outage that the user has `stated` replaces those of its host at that time.
pub(super) fn deciding_outages(
    files: &Collection,
    facts: &[Facts<'_>],
    hosts: &[Host],
    stated: &[StatedOutage],
) -> Vec<Outage> {
    let stated = stated
        .iter()
        .map(|stated| (&stated.host, stated_times(facts.iter().find(|facts| facts.label == stated.host), stated)));
    let stated = stated.collect::<Vec<_>>();
    let mut outages = stated.iter().map(|(_, (begins, ends))| Outage::between(*begins, *ends)).collect::<Vec<_>>();
    for (host, evidence) in files.hosts.iter().zip(evidence(files)) {
        let is_replaced = |outage: &Outage| {
            stated.iter().any(|(label, (begins, ends))| {
                **label == host.label && outage.begins.0 < *ends && outage.ends.1.unwrap_or(outage.ends.0) > *begins
            })
        };
        outages.extend(evidence.outages.into_iter().filter(|outage| !is_replaced(outage)));
    }
    let current = hosts.iter().map(|host| host.io_timeout as u32).max().unwrap_or(0);
    Advice::of_logs(&outages, current).map_or_else(Vec::new, |advice| advice.deciding().cloned().collect())
}

/// Splits the failures into those that the scenario repeats, and those in the ten minutes before them, which the
/// scenario only mentions. Drops the rest.
pub(super) fn select_failures(failures: Vec<Failure>) -> (Vec<Failure>, Vec<Failure>) {
    // The scenario repeats the last failure that did harm, or else the last one of any kind. It also repeats the
    // failures from five minutes before it to the end of the incident, unless they had ended when it began.
    let worst = failures.iter().rfind(|failure| failure.does_harm()).or(failures.last()).cloned();
    let belongs = |failure: &Failure| {
        let ended = |until: f64| failure.ends.is_some_and(|ends| ends.1 < until);
        worst.as_ref().is_some_and(|worst| {
            !ended(worst.renewal) && (worst.renewal - 300.0..worst.renewal + INCIDENT).contains(&failure.renewal)
        })
    };
    let (failures, mut earlier): (Vec<_>, Vec<_>) = failures.into_iter().partition(belongs);
    let first = failures.first().cloned();
    earlier.retain(|failure| {
        first.as_ref().is_some_and(|first| (first.renewal - 600.0..first.renewal).contains(&failure.renewal))
    });
    (failures, earlier)
}

/// Returns when a stated outage begins and ends, by the clock of the incident. `facts` are those of its host.
fn stated_times(facts: Option<&Facts<'_>>, stated: &StatedOutage) -> Between {
    // A time without a date is on the day of the log's last line.
    let last_day = || facts?.records.daemon_log.map(|(_, last_day)| (last_day / moment::DAY).floor() * moment::DAY);
    let moment = |moment: Moment| match moment {
        Moment::Monotonic(second) => facts.map_or(second, |facts| facts.to_wall_clock(second)),
        Moment::Time(second) => second + last_day().unwrap_or(0.0),
        Moment::Wall(at) => at,
    };
    (moment(stated.begins), moment(stated.ends))
}

/// Replaces the times of a failure by the outage that the user states, or adds that outage if the files do not show it.
/// `index` is the number of `host`. Returns an error if the outage does not end after it begins.
fn apply_stated_outage(
    failures: &mut Vec<Failure>,
    index: usize,
    facts: Option<&Facts<'_>>,
    host: &Host,
    stated: &StatedOutage,
) -> Result<(), String> {
    let (begins, ends) = stated_times(facts, stated);
    if ends <= begins {
        return Err(format!("--outage {}: expected an end after the beginning", stated.host));
    }
    let overlaps = |failure: &&mut Failure| {
        failure.host == index && failure.begins.0 < ends && failure.ends.is_none_or(|ends| ends.1 > begins)
    };
    if let Some(known) = failures.iter_mut().find(overlaps) {
        (known.begins, known.ends) = ((begins, begins), Some((ends, ends)));
        return Ok(());
    }
    // The files do not show this outage. Look for a known renewal within one period before it.
    let renewed = facts.map(|facts| facts.renewal_times(host.id)).unwrap_or_default();
    let before = renewed.into_iter().filter(|at| (begins - 2.0 * host.io_timeout as f64 - 1.0..begins).contains(at));
    let renewal = before.fold(f64::NEG_INFINITY, f64::max);
    let guessed = renewal.is_infinite();
    // If the last renewal is unknown, it was at most one period before the outage.
    let renewal = if guessed { begins - 2.0 * host.io_timeout as f64 } else { renewal };
    // Then the time from that renewal to the outage is unknown, too, so it becomes a range.
    let begins = (if guessed { renewal } else { begins }, begins);
    failures.push(Failure { guessed, ..Failure::new(index, renewal, begins, Some((ends, ends))) });
    Ok(())
}
