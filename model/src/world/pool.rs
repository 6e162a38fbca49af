//! The actions of pool managers and storage jobs. The writes of their tasks are planned at the beginning, and land one
//! by one.
//!
//! Their I/O needs an open path to the disk, and takes effect at once. A process must have been granted its lease. Like
//! real storage, the world does not ask whether that lease is still valid.

use super::World;
use super::legal::{Cost, FREE};
use super::storage::path_of;
use crate::action::Action;
use crate::event::{Event, Sink};
use crate::illegal::Illegal;
use crate::pool::storage::{View, land};
use crate::pool::{PoolStep, PoolTask, Progress, Work};
use crate::setup::{Host, PoolSetup, Process};
use crate::xleases::volume::Write;
use sim_disk::PathState;

impl World {
    /// Returns the unfinished task of a pool manager or a job. `None` if the process has none, or has ended.
    pub fn pool_work(&self, host: Host, process: Process) -> Option<&Work> {
        self.process(host, process).and(self.pool_work.get(&(host, process)))
    }

    /// Checks whether a pool manager or a job can take this step: it needs its lease or role, and an open path. No step
    /// counts as a fault.
    pub(super) fn check_pool_action(&self, action: &Action) -> Result<Cost, Illegal> {
        let Action::Pool { host, process, step } = *action else { unreachable!("{action:?} is for another component") };
        let state = self.unpaused_host(host)?;
        // The process must be the pool manager or a job, and alive.
        let pool = self.setup.pool_program(process).and(state.process(process)).and(self.setup.pool);
        let pool = pool.ok_or(Illegal::NoSuchProcess)?;
        let continues_task = matches!(step, PoolStep::Write | PoolStep::Tear);
        let was_granted = |lease| {
            !pool.uses_leases
                || state.process(process).is_some_and(|alive| alive.uses.iter().any(|used| used.resource == lease))
        };
        let is_entitled = match step {
            PoolStep::TakeRole => was_granted(pool.lease),
            PoolStep::Begin(PoolTask::Job { volume, .. }) => was_granted(volume),
            PoolStep::Begin(_) => self.pool_roles.contains(&(host, process)),
            PoolStep::Write | PoolStep::Tear => true,
        };
        if !is_entitled {
            return Err(Illegal::NotEntitled);
        }
        match self.disk(pool.xleases.disk).path(path_of(host))? {
            _ if state.is_stopped(process) => Err(Illegal::Stalled),
            // A write needs an unfinished task. Any other step needs a process without a task.
            _ if continues_task != self.pool_work(host, process).is_some() => Err(Illegal::SoAlready),
            PathState::Open => Ok(FREE),
            PathState::Hung => Err(Illegal::Disk(sim_disk::Illegal::PathHung)),
            PathState::Failing(_) | PathState::Gone => Err(Illegal::Disk(sim_disk::Illegal::PathFailing)),
        }
    }

    /// Lets a pool manager or a job take the role, begin a task, or land the task's next write. A task without further
    /// writes ends at once, with an event for its result. Returns `None` as the host whose deadline may have changed,
    /// because no wake-up, test or reset depends on the pool.
    pub(super) fn carry_out_pool_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        let Action::Pool { host, process, step } = *action else { unreachable!("{action:?} is for another component") };
        let pool = &self.setup.pool?;
        let work = match step {
            PoolStep::TakeRole => {
                self.pool_roles.insert((host, process));
                return None;
            }
            PoolStep::Begin(task) => Work::begin(task, &View::new(pool, self.disks(), host), pool, &self.setup),
            PoolStep::Write | PoolStep::Tear => {
                let mut work = self.pool_work.remove(&(host, process))?;
                let mut write = work.writes.pop_front()?;
                // A torn write lands without its first sector, and ends the task.
                if step == PoolStep::Tear {
                    write.range.start += u64::from(pool.shape.geometry.sector());
                    work.writes.clear();
                    work.end = Progress::Refused("a write has landed in part".into());
                }
                self.land_for_pool(pool, host, &write, sink);
                self.emit(
                    &Event::Pool { host, process, task: work.task, progress: Progress::Wrote(write.subject) },
                    sink,
                );
                work
            }
        };
        if work.writes.is_empty() {
            self.emit(&Event::Pool { host, process, task: work.task, progress: work.end }, sink);
        } else {
            self.pool_work.insert((host, process), work);
        }
        None
    }

    /// Stores a write of a pool task in the copy of the disk that the host sees. If the write begins in the area of a
    /// resource, emits that the disk was changed and the resource overwritten.
    fn land_for_pool(&mut self, pool: &PoolSetup, host: Host, write: &Write, sink: &mut dyn Sink) {
        let disk = self.storage.disk_mut(pool.xleases.disk);
        let replica = disk.replica(path_of(host)).expect("each host has a path");
        land(pool, disk.platter_mut(replica).expect("it was found there"), write);
        if let Some(resource) = self.setup.resource_at(pool.xleases.disk, pool.xleases.offset + write.range.start) {
            self.emit(&Event::MediumChanged { disk: pool.xleases.disk }, sink);
            self.emit(&Event::Overwritten { host, resource }, sink);
        }
    }
}
