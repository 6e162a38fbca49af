//! Finds out whether the faults of a run hit a *holder*: a host that holds a lease or runs a machine at that moment.
//! Runs in which they do not say little about a failover, however many of them break no rule.

use crate::run::case::Case;
use crate::run::named_faults::NamedFault;
use crate::run::simulate::run_while;
use lease_core::api::Request;
use model::holders::Holders;
use model::setup::{Host, Setup};
use model::{Action, Event, Instant, Sink};
use sim_disk::Ending;
use std::cell::Cell;

/// Runs a case until one of its faults hits a holder, and returns whether that has happened. The faults that the
/// simulator adds to test the recovery do not count. `None`: `go_on` has returned false before the answer was known.
pub fn hits_a_holder(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<bool> {
    let answer = Cell::new(None);
    let mut watch =
        Hits { setup: &case.setup, holders: Holders::default(), slow: 2 * case.scenario.latency.high, answer: &answer };
    let outcome = run_while(case, &mut watch, &mut |_| answer.get().is_none() && go_on());
    answer.get().or((!outcome.stopped).then_some(false))
}

struct Hits<'a> {
    setup: &'a Setup,
    holders: Holders,
    /// Only a fault makes an I/O take longer than this, in microseconds.
    slow: u64,
    /// Set at the first hit, or else at the healing.
    answer: &'a Cell<Option<bool>>,
}

impl Hits<'_> {
    /// Notes a fault that hits this host, or all hosts for `None`.
    fn hit(&self, host: Option<Host>) {
        let is_holder = self.holders.all().any(|holder| host.is_none_or(|host| host == holder.host));
        self.answer.set(self.answer.get().or(is_holder.then_some(true)));
    }
}

impl Sink for Hits<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        self.holders.follow(at, event, self.setup);
        match *event {
            Event::Completed { host, ending, took, .. } if ending != Ending::Done || took > self.slow => {
                self.hit(Some(host));
            }
            Event::Aborted { host, .. } => self.hit(Some(host)),
            // The end of a process and these requests take leases away, too.
            Event::Chosen(Action::Exit { host, process })
                if self.holders.all().any(|it| (it.host, it.process) == (host, Some(process))) =>
            {
                self.hit(Some(host));
            }
            Event::Asked { host, request: Request::RemLockspace { .. } | Request::Shutdown { .. }, .. } => {
                self.hit(Some(host));
            }
            Event::Chosen(ref action) => NamedFault::of(action).into_iter().for_each(|fault| self.hit(fault.host)),
            _ => {}
        }
    }

    fn healing(&mut self, _: Instant) {
        self.answer.set(self.answer.get().or(Some(false)));
    }
}
