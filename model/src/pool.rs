//! The storage pool of oVirt: the tasks of its pool manager (SPM) and of storage jobs, and their writes.
//!
//! The simulator and the checker share this code. It contains no time.
//!
//! The *pool manager* is the one host that may change the pool's metadata and its `xleases` volume, which contains the
//! leases of the virtual machines and their index. A *storage job* changes a data volume, on any host. Each job raises
//! the volume's generation, so that a job that was ordered for an older generation is refused.

pub mod election;
pub mod promises;
pub mod storage;

use crate::setup::{PoolSetup, ResourceIx, Setup};
use crate::xleases::volume::{Memory, Sectors, Volume, Write};
use crate::xleases::{Behaviour, Operation, Plan, plan};
use lease_core::format::Name;
use std::collections::VecDeque;
use std::sync::Arc;

/// The generation of a volume counts up to this number, and begins again.
pub const GENERATIONS: u64 = 1_000;

/// Something that changes the pool. The pool manager does all tasks but jobs.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum PoolTask {
    AddLease(Name),
    RemoveLease(Name),
    /// Makes the index of the `xleases` volume and its leases agree.
    Rebuild,
    /// Writes an empty index to the `xleases` volume.
    Format,
    /// Extends a thin disk. Hosts ask for that through the storage, so this task goes on without oVirt's manager.
    Extend,
    /// A storage job: changes a volume, which must have this generation. A volume is named by its lease.
    Job {
        volume: ResourceIx,
        generation: u64,
    },
}

/// What the pool manager or a job does next.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum PoolStep {
    /// From now on, the process takes itself for the pool manager.
    TakeRole,
    /// Reads all that a task needs.
    Begin(PoolTask),
    /// The next write of the task lands.
    Write,
    /// The next write lands without its first sector, and the task ends there.
    Tear,
}

/// How far a task has come.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Progress {
    /// A write has landed. The text says what it contains.
    Wrote(&'static str),
    /// The task has succeeded. Contains the offset of the lease that it has added or removed, if any.
    Done(Option<u64>),
    /// The task has failed, for this reason.
    Refused(Arc<str>),
}

/// A task that has begun.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Work {
    pub task: PoolTask,
    /// The writes that have not landed yet, in order.
    pub writes: VecDeque<Write>,
    /// The result of the task once all writes have landed.
    pub end: Progress,
}

impl Work {
    /// Begins a task: reads the `xleases` volume or the metadata after it, and plans all writes of the task and its
    /// result. Writes nothing yet.
    pub fn begin(task: PoolTask, volume: &dyn Volume, pool: &PoolSetup, setup: &Setup) -> Work {
        let operation = match task {
            // `None`: the lease carries no data of a storage job.
            PoolTask::AddLease(name) => Operation::Add(name, None),
            PoolTask::RemoveLease(name) => Operation::Remove(name),
            // The model has no wall clock, so the header of the index gets time 0.
            PoolTask::Rebuild => Operation::Rebuild(0),
            PoolTask::Format => Operation::Format(setup.names(pool.lease).0, 0),
            PoolTask::Extend => {
                // The sector with the pool's metadata follows the `xleases` volume.
                let write = Write::new("the pool's metadata", pool.shape.geometry, pool.shape.size, b"extended");
                return Work { task, writes: [write].into(), end: Progress::Done(None) };
            }
            PoolTask::Job { volume: lease, generation } => return Work::begin_job(lease, generation, volume),
        };
        let Plan { writes, result } = plan(volume, operation, pool.behaviour);
        Work {
            task,
            writes: writes.into(),
            end: result.map_or_else(|why| Progress::Refused(why.to_string().into()), Progress::Done),
        }
    }

    /// Plans a storage job on the data volume whose lease is `lease`. `volume` is the `xleases` volume, which the
    /// metadata of all data volumes follows. The job is refused unless the data volume has this generation. It writes
    /// the metadata twice: the data volume is marked ILLEGAL while the job changes it, and has the next generation
    /// afterwards.
    fn begin_job(lease: ResourceIx, generation: u64, volume: &dyn Volume) -> Work {
        let (task, shape) = (PoolTask::Job { volume: lease, generation }, volume.shape());
        let sector = u64::from(shape.geometry.sector());
        // After the `xleases` volume come one sector for the pool, and then one for each resource.
        let offset = shape.size + (1 + u64::from(lease.0)) * sector;
        // A volume whose metadata was never written has generation 0.
        let text = volume.read(offset..offset + sector).unwrap_or_default().remove(&offset).unwrap_or_default();
        let found = String::from_utf8_lossy(&text).lines().find_map(|line| line.strip_prefix("GEN=")?.parse().ok());
        let found: u64 = found.unwrap_or(0);
        if found != generation {
            let end = Progress::Refused(format!("the volume has generation {found}").into());
            return Work { task, writes: VecDeque::new(), end };
        }
        let writes =
            [(generation, "ILLEGAL"), ((generation + 1) % GENERATIONS, "LEGAL")].map(|(generation, legality)| {
                let text = format!("GEN={generation}\nLEGALITY={legality}\nEOF\n");
                Write::new("the volume's metadata", shape.geometry, offset, text.as_bytes())
            });
        Work { task, writes: writes.into(), end: Progress::Done(None) }
    }
}

impl PoolTask {
    /// Describes the task as a verb phrase that can follow "to", such as "extend a disk".
    pub fn words(self, setup: &Setup) -> String {
        match self {
            PoolTask::AddLease(name) => format!("add the lease {}", name.shown()),
            PoolTask::RemoveLease(name) => format!("remove the lease {}", name.shown()),
            PoolTask::Rebuild => "rebuild the index of leases".to_owned(),
            PoolTask::Format => "format the index of leases".to_owned(),
            PoolTask::Extend => "extend a disk".to_owned(),
            PoolTask::Job { volume, generation } => {
                format!("change generation {generation} of {}", setup.resource(volume).name.shown())
            }
        }
    }

    /// Returns the lease that the task adds or removes, if the scenario has it as a resource.
    pub fn lease(self, setup: &Setup) -> Option<ResourceIx> {
        let (PoolTask::AddLease(name) | PoolTask::RemoveLease(name)) = self else { return None };
        setup.xlease_named(&name)
    }
}

/// Returns the `xleases` volume at the beginning of a run: vdsm has formatted it, and added the leases of the setup.
pub fn first_volume(pool: &PoolSetup, setup: &Setup) -> Memory {
    let mut volume = Memory { shape: pool.shape, sectors: Sectors::new() };
    // The leases carry no data of a job (`None`). The model has no wall clock, so the index is formatted at time 0.
    let additions = setup.xleases().map(|(name, _)| Operation::Add(name, None));
    for operation in std::iter::once(Operation::Format(setup.names(pool.lease).0, 0)).chain(additions) {
        plan(&volume, operation, Behaviour::Vdsm).writes.iter().for_each(|write| volume.write(write));
    }
    volume
}
