//! Words the harm of a run on the cluster, and judges it by the limits of its scenario.

use crate::SECOND;
use crate::observation::{Mishap, Observation};
use crate::record::Record;
use crate::trial::Trial;
use model::setup::{Host, HostSet};
use std::collections::BTreeSet;

/// The pause of `guest/writer`. A measured downtime may include it.
const WRITE_PAUSE: u64 = 3 * SECOND;

/// Returns a clause for each kind of harm, the worst first.
pub(crate) fn all(record: &Record, is_plain: bool) -> Vec<String> {
    let observation = &record.observation;
    let mut harms = Vec::new();
    for subject in &observation.subjects {
        if subject.two_writers.is_some() {
            harms.push(format!("two hosts wrote to {}", subject.name));
        } else if subject.two_owners.is_some() && is_plain {
            harms.push(format!("two hosts owned {}", subject.name));
        }
    }
    harms.extend(resets(observation, in_a_sentence));
    if !observation.lost.is_empty() {
        harms.push(format!("{} lost leases", hosts(observation.lost.iter().map(|lost| &lost.host), in_a_sentence)));
    } else {
        harms.extend(kills(observation, in_a_sentence));
    }
    harms.extend(on_hosts("writes failed", &observation.failed_writes, in_a_sentence));
    for run in &record.procedures {
        if let Some(step) = &run.stopped_at {
            harms.push(format!("{} stopped on {} at `{step}`", run.name, run.host));
        }
    }
    harms
}

/// Returns a clause for each limit of `never` and `max_downtime` that the run has broken.
pub(crate) fn forbidden(trial: &Trial, observation: &Observation) -> Vec<String> {
    let scenario = &trial.scenario;
    let limits = scenario.forbidden();
    let mut broken = Vec::new();
    let is_among = |allowed: HostSet, label: &str| {
        (0..).zip(&scenario.hosts).any(|(index, host)| host.label == label && allowed.contains(Host(index)))
    };
    let mut forbidden = observation.clone();
    forbidden.kills.retain(|kill| !is_among(limits.kills_allowed_on, &kill.host));
    forbidden.failed_writes.retain(|write| !is_among(limits.failed_writes_allowed_on, &write.host));
    if limits.kill {
        broken.extend(kills(&forbidden, as_in_json));
    }
    // As in the simulator, a reset kills the users of its host.
    let has_reset_a_user = observation.resets.iter().any(|reset| {
        let mut uses = observation.subjects.iter().flat_map(|subject| &subject.uses);
        uses.any(|used| used.host == reset.host && used.until == Some(reset.at))
    });
    if limits.reset || limits.kill && has_reset_a_user {
        broken.extend(resets(observation, as_in_json));
    }
    if trial.forbids_failed_writes {
        broken.extend(on_hosts("writes failed", &forbidden.failed_writes, as_in_json));
    }
    for subject in &observation.subjects {
        if let (Some(downtime), Some(most)) = (subject.downtime, limits.downtime_micros_max)
            && downtime * SECOND > most + WRITE_PAUSE
        {
            broken.push(format!("no host wrote to {} for {downtime} s", subject.name));
        }
    }
    broken
}

/// A way to join the labels of hosts.
type Join = fn(&[&str]) -> String;

/// Returns "A, B and C".
fn in_a_sentence(labels: &[&str]) -> String {
    match labels {
        [earlier @ .., last] if !earlier.is_empty() => format!("{} and {last}", earlier.join(", ")),
        _ => labels.concat(),
    }
}

/// Returns "A and B and C", which scripts may read.
fn as_in_json(labels: &[&str]) -> String {
    labels.join(" and ")
}

/// Names each of these hosts once.
fn hosts<'a>(labels: impl Iterator<Item = &'a String>, join: Join) -> String {
    join(&labels.map(String::as_str).collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>())
}

fn resets(observation: &Observation, join: Join) -> Option<String> {
    let reset = observation.resets.iter().map(|reset| &reset.host);
    (!observation.resets.is_empty()).then(|| format!("the watchdog reset {}", hosts(reset, join)))
}

fn kills(observation: &Observation, join: Join) -> Option<String> {
    on_hosts("sanlock tried to stop the users of its leases", &observation.kills, join)
}

fn on_hosts(what: &str, mishaps: &[Mishap], join: Join) -> Option<String> {
    (!mishaps.is_empty()).then(|| format!("{what} on {}", hosts(mishaps.iter().map(|mishap| &mishap.host), join)))
}
