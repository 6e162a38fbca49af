//! The audit of the harm that a scenario forbids. The history cannot judge it, because no action of the world shows
//! whether a person has stopped a VM.

use crate::actors::Simulation;
use model::harm::{Downtime, FailedWrites, HarmMeter, Kill, Killer};
use model::history::{Property, Symptom, Violation};
use model::holders::Protected;
use model::setup::Host;
use model::{Instant, Setup};
use scenario_file::forbidden::Forbidden;
use scenario_file::scenario::extras_of;

/// Ends the run if it has done forbidden harm. `is_last`: whether the scenario ends now.
#[inline]
pub(crate) fn audit(cx: &mut Simulation<'_>, is_last: bool) {
    let forbidden = extras_of(cx.case.scenario).forbidden;
    let is_wanted =
        || !cx.actors.past_violations && !cx.case.blind && cx.case.wanted.is_none_or(|it| it == Property::Up);
    if forbidden == Forbidden::default() || !is_wanted() {
        return;
    }
    while cx.verdict.is_none() {
        let is_open = |symptom| !cx.passed.contains(symptom);
        let audit = Audit { forbidden, meter: &cx.run_sink.meter, setup: &cx.case.setup, now: cx.now };
        let found = (is_open(Symptom::ForbiddenReset).then(|| audit.reset()).flatten())
            .or_else(|| is_open(Symptom::ForbiddenKill).then(|| audit.kill())?)
            .or_else(|| is_open(Symptom::ForbiddenFailedWrite).then(|| audit.failed_write())?)
            .or_else(|| is_open(Symptom::ForbiddenDowntime).then(|| audit.downtime())?)
            .or_else(|| (is_last && is_open(Symptom::NeverInUse)).then(|| audit.never_in_use())?);
        let Some(violation) = found else { return };
        cx.report(violation);
    }
}

struct Audit<'a> {
    forbidden: Forbidden,
    meter: &'a HarmMeter,
    setup: &'a Setup,
    now: Instant,
}

impl Audit<'_> {
    fn reset(&self) -> Option<Violation> {
        let &(at, host) = self.meter.harm().resets.first().filter(|_| self.forbidden.reset)?;
        let what = format!("the watchdog reset {}, and the scenario allows no reset", self.setup.label(host));
        Some(Violation::new(Symptom::ForbiddenReset, at, &[host], what))
    }

    fn kill(&self) -> Option<Violation> {
        let &Kill { at, it, host, by, .. } = self.forbidden.first_kill(self.meter.harm())?;
        let killer = match by {
            Killer::Sanlock => "sanlock",
            Killer::Watchdog => "a reset by the watchdog",
            Killer::Agent => "after an I/O error, vdsm",
        };
        let verb = match it {
            Protected::Lease(_) => "killed the program with",
            Protected::Volume(_) => "took away the lock of the active",
            _ => "killed",
        };
        let (name, label) = (it.name(self.setup), self.setup.label(host));
        let what = format!("{killer} {verb} {name} on {label}, and the scenario allows no kill");
        Some(Violation::new(Symptom::ForbiddenKill, at, &[host], what).about(it))
    }

    fn failed_write(&self) -> Option<Violation> {
        let &FailedWrites { at, it, host, .. } = self.forbidden.first_failed_writes(self.meter.harm())?;
        let (name, label) = (it.name(self.setup), self.setup.label(host));
        let what = format!("{name} got an I/O error on {label}, and the scenario allows no failed write");
        Some(Violation::new(Symptom::ForbiddenFailedWrite, at, &[host], what).about(it))
    }

    fn downtime(&self) -> Option<Violation> {
        let most = self.forbidden.downtime_micros_max?;
        let Downtime { it, host, is_start, .. } = self.meter.down_longer_than(most, self.now)?;
        let name = it.name(self.setup) + if is_start { " was told to start, but" } else { "" };
        let what = match most {
            0 => format!("{name} was down, and the scenario allows no downtime"),
            _ => format!("{name} had been down for more than the {} s that the scenario allows", most as f64 / 1e6),
        };
        Some(Violation::new(Symptom::ForbiddenDowntime, self.now, &[host], what).about(it))
    }

    /// A cluster in which no host can join has no kill, reset or downtime, but must not pass for that reason.
    fn never_in_use(&self) -> Option<Violation> {
        let (host, how) = match self.meter.harm().never_joined.first() {
            Some(host) => (*host, "failed in each attempt to join"),
            // LVM may fail or hang before it asks sanlock.
            None if !self.meter.has_any_host_joined() && !self.setup.lvm.is_empty() => (Host(0), "never joined"),
            None => return None,
        };
        let it = Protected::all_measured(self.setup).find(|it| !self.meter.holders().was_ever_held(*it))?;
        let (name, label) = (it.name(self.setup), self.setup.label(host));
        let what = format!("{label} had {how}, and {name} had never been in use");
        Some(Violation::new(Symptom::NeverInUse, self.now, &[host], what).about(it))
    }
}
