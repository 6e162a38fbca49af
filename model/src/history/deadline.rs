//! I-WD: when 8N + W seconds have passed on a host's clock since its last stamp on disk, none of its processes still
//! uses a lease of that lockspace.
//!
//! This invariant only compares times. So it also finds bugs that shorten a wait by less than the slack of a whole
//! takeover, which break no other invariant. N is the host's io_timeout, and W the seconds from the last ping of its
//! watchdog to the reset. The deadline counts from the newest stamp that has reached the disk, however late, of the
//! instance under which the lease was granted. It counts from the start of that second, because other hosts may have
//! seen the stamp from then on. If the profile makes other hosts wait longer because clocks drift, a process may use
//! its lease for as much longer.
//!
//! Leases without a timeout have this deadline only if the host has joined with its watchdog.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::{Hold, Ledger};
use super::symptom::Symptom;
use super::times::Times;
use super::violation::{Verdict, Violation};
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::numbers::{Second, Time};

/// Everything that changes who uses a lease, which stamp counts, or a clock.
pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Landed,
    Kind::Engine,
    Kind::UseBegins,
    Kind::UseEnds,
    Kind::Ended,
    Kind::Down,
    Kind::Up,
    Kind::Stalled,
    Kind::Resumed,
    Kind::ClockChanged,
]);

/// Checks that no process of the host uses a lease beyond its deadline. A process that is stalled does not count.
pub(super) fn check_host(at: Instant, host: Host, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    for hold in executing_holds(host, ledger) {
        if let Some((stamp, deadline)) = deadline(hold, ledger, facts)
            && facts.now(hold.host, at) >= deadline
        {
            return report_late_use(at, hold, stamp, deadline, facts);
        }
    }
    Ok(())
}

/// Returns the true time at which the first deadline of a host passes if nothing else happens. [`Instant::NEVER`]: the
/// host has no deadline.
pub(super) fn next_deadline(host: Host, ledger: &Ledger, facts: &Facts<'_>) -> Instant {
    let deadlines = executing_holds(host, ledger).filter_map(|hold| Some((hold, deadline(hold, ledger, facts)?.1)));
    deadlines.map(|(hold, deadline)| facts.when(hold.host, deadline)).min().unwrap_or(Instant::NEVER)
}

/// Returns the holds of those processes of a host that can execute: the host is up, and neither the host nor the
/// process is stalled.
fn executing_holds(host: Host, ledger: &Ledger) -> impl Iterator<Item = &Hold> {
    ledger.holds_of(host).filter(|hold| ledger.host(hold.host).executes(hold.process))
}

/// Returns the stamp that counts for a hold, and the time on the host's clock at which the process must have stopped.
/// `None` if no stamp of its instance has reached the disk, or if nothing limits the time.
fn deadline(hold: &Hold, ledger: &Ledger, facts: &Facts<'_>) -> Option<(Second, Time)> {
    let instance = ledger.instance_behind(hold)?;
    if instance.landed == Second::NEVER {
        return None;
    }
    let config = &facts.setup.hosts[usize::from(hold.host.0)].config;
    let parameters = &config.parameters;
    let is_watched = parameters.use_watchdog && parameters.join_watchdog;
    if !instance.format.has_timeout() && !is_watched {
        return None;
    }
    let age = parameters.failure_age * instance.io_timeout + parameters.watchdog_fire_timeout;
    Some((instance.landed, instance.landed.after(Times::of(config).with_drift(age)).start()))
}

/// Returns the violation for a hold that is used beyond its deadline.
fn report_late_use(at: Instant, hold: &Hold, stamp: Second, deadline: Time, facts: &Facts<'_>) -> Verdict {
    let (who, name) = (facts.process(hold.host, hold.process), facts.resource_name(hold.resource));
    let (label, space) = (facts.label(hold.host), facts.lockspace_name(hold.lockspace));
    let what = format!(
        "{who} still uses {name} though the last durable stamp of {label} in {space} is {stamp} and it had to be gone by {} on its clock",
        deadline.second()
    );
    Err(Violation::new(Symptom::UsedTooLong, at, &[hold.host], what).about(hold.resource).into())
}
