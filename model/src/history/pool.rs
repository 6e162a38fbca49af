//! The invariants of oVirt's storage pool: what the leases of the pool manager and of volumes protect.
//!
//! I-SPM: only the host that took the role of pool manager last changes the pool. I-XLEASE: the lease of a virtual
//! machine is where the index of the `xleases` volume says. I-VOLUME: a storage job changes a volume only while the
//! volume has the generation for which the job was ordered. Each finished job raises that generation.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::action::Action;
use crate::event::Event;
use crate::instant::Instant;
use crate::pool::promises::Promises;
use crate::pool::storage::View;
use crate::pool::{GENERATIONS, PoolStep, PoolTask, Progress};
use crate::setup::{Host, ResourceIx, Setup};
use crate::xleases::invariant::Violation as XleaseViolation;
use std::collections::BTreeMap;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::RoleTaken, Kind::Pool]);

/// The state of the three invariants.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Pool {
    /// The host that took the role of pool manager last. `None`: no host has yet.
    manager: Option<Host>,
    /// The leases that must be in the index.
    promises: Promises,
    /// For each volume, named by its lease: how many jobs have finished, and the host of the last job.
    jobs: BTreeMap<ResourceIx, (u64, Host)>,
}

impl Pool {
    pub(super) fn new(setup: &Setup) -> Pool {
        Pool { promises: Promises::new(setup), ..Pool::default() }
    }

    /// Remembers the host that took the role last, and checks I-SPM: only that host may write for a task of the pool
    /// manager.
    pub(super) fn check_one_manager(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        match (event, self.manager) {
            (Event::Chosen(Action::Pool { host, step: PoolStep::TakeRole, .. }), _) => self.manager = Some(*host),
            // Any host may run a job.
            (Event::Pool { task: PoolTask::Job { .. }, .. }, _) => {}
            (Event::Pool { host, task, progress: Progress::Wrote(subject), .. }, Some(last)) if last != *host => {
                let (old, new, purpose) = (facts.label(*host), facts.label(last), task.words(facts.setup));
                let what = format!("{old} wrote {subject} to {purpose}, although {new} had become the pool manager");
                return Err(Violation::new(Symptom::TwoPoolManagers, at, &[*host, last], what)
                    .by(*host)
                    .about_any(task.lease(facts.setup))
                    .into());
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks I-VOLUME after each step of a storage job, and I-XLEASE after each step of a task that changes leases.
    /// For that, counts the finished jobs of each volume, and follows which leases must exist.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        let (&Event::Pool { host, task, ref progress, .. }, Some(pool)) = (event, &facts.setup.pool) else {
            return Ok(());
        };
        let describe_write = || format!("{} made a write to {}", facts.label(host), task.words(facts.setup));
        match (task, progress) {
            (PoolTask::Extend, _) | (_, Progress::Refused(_)) => {}
            (PoolTask::Job { volume, generation }, _) => {
                // A volume without an entry has had no job, so there is no other host to name.
                let (jobs_done, last_host) = self.jobs.get(&volume).copied().unwrap_or((0, host));
                // Each finished job has raised the generation of the volume by one.
                if generation != jobs_done % GENERATIONS {
                    let what = format!(
                        "{}, although a job on {} had changed it since",
                        describe_write(),
                        facts.label(last_host)
                    );
                    return Err(Violation::new(Symptom::TwoJobs, at, &[host, last_host], what)
                        .by(host)
                        .about(volume)
                        .into());
                }
                if let Progress::Done(_) = progress {
                    self.jobs.insert(volume, (jobs_done + 1, host));
                }
            }
            _ => {
                self.promises.follow(task, progress);
                let running = ledger.holds().filter_map(|hold| facts.setup.xlease(hold.resource)).collect::<Vec<_>>();
                let found = self.promises.violation(&View::new(pool, facts.disks, host), &running);
                // A rebuild needs several writes to bring back a lease that something else has destroyed.
                let repairs = matches!((task, progress), (PoolTask::Rebuild, Progress::Wrote(_)));
                let is_being_repaired = |how: XleaseViolation| repairs && how == XleaseViolation::Missing;
                if let Some((how, name)) = found.filter(|(how, _)| !is_being_repaired(*how)) {
                    let symptom = match how {
                        XleaseViolation::RemovedInUse | XleaseViolation::SlotTaken => Symptom::RunningMachineLosesLease,
                        XleaseViolation::Lost => Symptom::MachineLeaseLost,
                        _ => Symptom::IndexDisagreesWithLeases,
                    };
                    // Only the first letter, because "VM" keeps its capitals.
                    let mut state = how.to_string();
                    state[..1].make_ascii_lowercase();
                    let what = format!("{}. Since then, {state} ({name})", describe_write());
                    return Err(Violation::new(symptom, at, &[host], what)
                        .about_any(facts.setup.xlease_named(&name))
                        .into());
                }
            }
        }
        Ok(())
    }
}
