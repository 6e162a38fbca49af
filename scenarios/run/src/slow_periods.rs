//! The times in which an event has made the storage slow for a host.

use crate::context::{Actors, Context, Slowness};
use lease_core::api::DiskId;
use model::Instant;
use model::setup::Host;
use scenario_file::faults::Fault;
use scenario_file::random::Range;
use scenario_file::scenario::{Command, extras_of};

/// Begins the period of an event. Without `lasts`, it ends with the healing.
pub(crate) fn begin(cx: &mut Context<'_, impl Actors>, host: Host, event: u16, lasts: Option<u64>) {
    let earlier = cx.case.scenario.script[..usize::from(event)].iter();
    let number = earlier.filter(|event| event.command == Command::Fault(Fault::SlowIo)).count();
    let until = lasts.map_or(Instant::NEVER, |lasts| cx.now.after_micros(lasts));
    let period = extras_of(cx.case.scenario).slow_periods.get(number);
    cx.hosts[usize::from(host.0)].slow.extend(period.map(|period| Slowness { period, until, event }));
}

/// Returns how long an I/O takes that a host issues now, and counts it if it is slow.
#[inline]
pub(crate) fn latency(cx: &mut Context<'_, impl Actors>, host: Host, disk: DiskId) -> Range {
    slow_latency(cx, host, disk).unwrap_or(cx.case.scenario.latency)
}

/// Does the same, but returns `None` outside the periods. Of two periods, the slower one counts.
#[inline]
pub(crate) fn slow_latency(cx: &mut Context<'_, impl Actors>, host: Host, disk: DiskId) -> Option<Range> {
    let mut slowest = None::<Range>;
    for Slowness { period, until, event } in &cx.hosts[usize::from(host.0)].slow {
        if cx.now < *until && period.storage.is_none_or(|storage| storage == disk.0) {
            cx.happened[usize::from(*event)] = true;
            slowest = slowest.filter(|other| other.high > period.latency.high).or(Some(period.latency));
        }
    }
    if slowest.is_some() {
        cx.fired.count(Fault::SlowIo);
        cx.scripted.count(Fault::SlowIo);
    }
    slowest
}
