//! Finds out whether the faults of a run hit a *holder*: a host that holds a lease or runs a machine at that moment.
//! Runs in which they do not say little about a failover, however many of them break no rule.

use crate::run::case::Case;
use crate::run::named_faults::NamedFault;
use crate::run::simulate::run_while;
use lease_core::api::Request;
use model::setup::{Host, Process, ResourceIx};
use model::{Action, Event, Instant, Sink};
use sim_disk::Ending;
use std::cell::Cell;
use std::collections::BTreeSet;

/// Runs a case until one of its faults hits a holder, and returns whether that has happened. The faults that the
/// simulator adds to test the recovery do not count. `None`: `go_on` has returned false before the answer was known.
pub fn hits_a_holder(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<bool> {
    let answer = Cell::new(None);
    let mut watch = Holders { uses: BTreeSet::new(), slow: 2 * case.scenario.latency.high, answer: &answer };
    let outcome = run_while(case, &mut watch, &mut |_| answer.get().is_none() && go_on());
    answer.get().or((!outcome.stopped).then_some(false))
}

/// Follows the holders of a run.
struct Holders<'a> {
    /// The processes that use a lease, or that run a machine (`None`).
    uses: BTreeSet<(Host, Process, Option<ResourceIx>)>,
    /// Only a fault makes an I/O take longer than this, in microseconds.
    slow: u64,
    /// Set at the first hit, or else at the healing.
    answer: &'a Cell<Option<bool>>,
}

impl Holders<'_> {
    /// Notes a fault that hits this host, or all hosts for `None`.
    fn hit(&self, host: Option<Host>) {
        let is_holder = self.uses.iter().any(|(holder, ..)| host.is_none_or(|host| host == *holder));
        self.answer.set(self.answer.get().or(is_holder.then_some(true)));
    }
}

impl Sink for Holders<'_> {
    fn event(&mut self, _: Instant, event: &Event) {
        match *event {
            Event::UseBegins { host, process, resource, .. } => _ = self.uses.insert((host, process, Some(resource))),
            Event::UseEnds { host, process, resource, .. } => _ = self.uses.remove(&(host, process, Some(resource))),
            Event::CpusRun { host, process, .. } => _ = self.uses.insert((host, process, None)),
            Event::CpusStop { host, process } | Event::Ended { host, process } => {
                self.uses.remove(&(host, process, None));
            }
            Event::Down { host, .. } => self.uses.retain(|(holder, ..)| *holder != host),
            Event::Completed { host, ending, took, .. } if ending != Ending::Done || took > self.slow => {
                self.hit(Some(host));
            }
            Event::Aborted { host, .. } => self.hit(Some(host)),
            // The end of a process and these requests take leases away, too.
            Event::Chosen(Action::Exit { host, process })
                if self.uses.iter().any(|it| (it.0, it.1) == (host, process)) =>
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
