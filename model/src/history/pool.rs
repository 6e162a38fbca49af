//! I-SPM, I-XLEASE and I-VOLUME: what the leases of the pool manager and of volumes protect.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::property::Property;
use super::violation::{Verdict, violated};
use crate::action::Action;
use crate::event::Event;
use crate::instant::Instant;
use crate::pool::promises::Promises;
use crate::pool::storage::View;
use crate::pool::{GENERATIONS, PoolStep, PoolTask, Progress};
use crate::setup::{Host, ResourceIx, Setup};
use crate::xleases::invariant::Violation;
use std::collections::BTreeMap;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::RoleTaken, Kind::Pool]);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Pool {
    /// The host that took the role last.
    manager: Option<Host>,
    promises: Promises,
    /// How many jobs have changed each volume, and the host of the last one.
    jobs: BTreeMap<ResourceIx, (u64, Host)>,
}

impl Pool {
    pub(super) fn new(setup: &Setup) -> Pool {
        Pool { promises: Promises::new(setup), ..Pool::default() }
    }

    /// Checks I-SPM.
    pub(super) fn one_manager(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        match (event, self.manager) {
            (Event::Chosen(Action::Pool { host, step: PoolStep::TakeRole, .. }), _) => self.manager = Some(*host),
            (Event::Pool { task: PoolTask::Job { .. }, .. }, _) => {}
            (Event::Pool { host, task, progress: Progress::Wrote(subject), .. }, Some(last)) if last != *host => {
                let (old, new, task) = (facts.label(*host), facts.label(last), task.words(facts.setup));
                let what = format!("{old} wrote {subject} to {task}, although {new} had become the pool manager");
                return violated(Property::PoolManager, at, &[*host, last], what);
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks the other two.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        let (&Event::Pool { host, task, ref progress, .. }, Some(pool)) = (event, &facts.setup.pool) else {
            return Ok(());
        };
        let did = || format!("{} made a write to {}", facts.label(host), task.words(facts.setup));
        match (task, progress) {
            (PoolTask::Extend, _) | (_, Progress::Refused(_)) => {}
            (PoolTask::Job { volume, generation }, _) => {
                let (done, last) = self.jobs.get(&volume).copied().unwrap_or((0, host));
                if generation != done % GENERATIONS {
                    let what = format!("{}, although a job on {} had changed it since", did(), facts.label(last));
                    return violated(Property::Volume, at, &[host, last], what);
                }
                if let Progress::Done(_) = progress {
                    self.jobs.insert(volume, (done + 1, host));
                }
            }
            _ => {
                self.promises.follow(task, progress);
                let running = ledger.holds().filter_map(|hold| facts.setup.xlease(hold.resource)).collect::<Vec<_>>();
                let found = self.promises.violation(&View::new(pool, facts.disks, host), &running);
                // A rebuild needs several writes to bring back a lease that something else has destroyed.
                let repairs = matches!((task, progress), (PoolTask::Rebuild, Progress::Wrote(_)));
                if let Some((how, name)) = found.filter(|(how, _)| (repairs, *how) != (true, Violation::Missing)) {
                    let what = format!("{}. Since then, {} ({name})", did(), how.to_string().to_lowercase());
                    return violated(Property::Xlease, at, &[host], what);
                }
            }
        }
        Ok(())
    }
}
