//! Explains a downtime by the wait for the lease of a host that has gone down.

use super::observer::RunRecord;
use super::{Names, SECOND, State, Subject};
use model::history::Symptom;
use model::setup::{Host, LockspaceIx, Setup};
use model::{Event, Instant};
use scenarios::{Case, Verdict};
use std::collections::BTreeMap;

/// The time in which no host could take the lease of a dead one.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct LeaseWait {
    /// The wait and its reason, in sentences.
    pub text: String,
    /// Whether the wait alone is longer than the allowed downtime.
    pub exceeds_limit: bool,
}

/// When a write of each host last landed in each lockspace.
#[derive(Clone, Debug, Default)]
pub(super) struct Renewals(BTreeMap<(Host, LockspaceIx), Instant>);

impl Renewals {
    pub(super) fn follow(&mut self, setup: &Setup, at: Instant, event: &Event) {
        if let Event::Landed { host, disk, offset, .. } = *event
            && let Some(lockspace) = setup.lockspace_at(disk, offset)
        {
            self.0.insert((host, lockspace), at);
        }
    }

    /// Returns the wait within a downtime that is too long. `None`: there was none, or the holder has joined again,
    /// which can free its leases earlier.
    pub(super) fn wait_behind(&self, verdict: &Verdict, case: &Case<'_>, record: &RunRecord) -> Option<LeaseWait> {
        let Verdict::Violated(violation) = verdict else { return None };
        // Without any allowed downtime, the fault alone breaks the rule.
        if violation.symptom != Symptom::ForbiddenDowntime || case.scenario.forbidden().downtime_micros_max? == 0 {
            return None;
        }
        let (setup, subject) = (&case.setup, violation.subject?);
        let lease = match subject {
            Subject::Lease(lease) => lease,
            Subject::Machine(vm) => setup.vms[usize::from(vm.0)].lease?,
        };
        let held = record.spans.iter().rfind(|span| span.state == State::Has(subject) && span.from <= violation.at)?;
        let off = record.spans.iter().find(|it| (it.host, it.state, it.from) == (held.host, State::Off, held.to))?;
        let lockspace = setup.resource(lease).lockspace;
        let renewed = *self.0.get(&(held.host, lockspace))?;
        let has_timeout = case.scenario.lockspaces[usize::from(lockspace.0)].format.has_timeout();
        if !has_timeout || renewed >= off.to || off.from > violation.at {
            return None;
        }
        let holder = &setup.hosts[usize::from(held.host.0)];
        let io_timeout = holder.memberships.iter().find(|member| member.lockspace == lockspace)?.io_timeout;
        let others = setup.hosts.iter().filter(|other| other.label != holder.label);
        let seconds = others.map(|other| other.config.dead_age(io_timeout.into())).min()?;
        let free = Some(renewed.after_micros(seconds * SECOND)).filter(|free| *free > off.from)?;
        let text = format!(
            "{:#} went down with the lease, which it had last renewed at {}. A silent host may still write, so the \
             others must wait for {seconds} s, until {} at the earliest. That wait follows from io_timeout \
             {io_timeout} and the watchdog timeout.",
            Names(setup).host(held.host),
            record.clock.time(renewed),
            record.clock.time(free)
        );
        Some(LeaseWait { text, exceeds_limit: free >= violation.at })
    }
}
