//! A thread-modular proof of the classic ballot, for any number of requests and faults.
//!
//! A search of whole clusters multiplies the states of the hosts. This one runs each real engine alone, against all that
//! the others can do to the disk. Its views include some that cannot occur, so a failure is no
//! counterexample. docs/internals/proof.md has the argument, and says why a success is not reported as "proved".
//!
//! | module | contents |
//! |---|---|
//! | `board`, `local` | the abstraction: what the hosts share, and one host |
//! | `reads`, `sectors`, `lives` | all that a read can return, its bytes, and who lives |
//! | `machine`, `instance`, `transitions` | one step of the engine, with canonical numbers and with others |
//! | `guarantees` | what that step must keep to |
//! | `bystanders` | the rest of the daemon, which must not affect that step |
//! | `views`, `fixpoint` | the search |
//! | `folds` | the check of the engine's summaries |
//! | `clusters`, `observer` | the cross-check with whole clusters |

mod board;
mod bystanders;
mod clusters;
mod dice;
mod disk;
mod fixpoint;
mod folds;
mod guarantees;
mod instance;
mod lives;
mod local;
mod machine;
mod obligation;
mod observer;
mod reads;
mod renewals;
mod sectors;
#[cfg(test)]
mod tests;
mod transitions;
mod views;
mod words;
mod work;

pub use self::obligation::{Failure, Obligation};
pub use self::work::Unproved;

use self::board::HOSTS_MAX;
use self::fixpoint::Views;
use self::transitions::Locals;
use self::work::Workers;
use super::host::{ResourceContext, host_ids};
use super::situations::situation;
use crate::checker::intern::Interner;
use crate::checker::search::{OnProgress, Options};
use crate::setup::{ResourceIx, Setup};
use lease_core::api::ClientId;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Without these, an engine that refuses every request would be proved.
const EXPECTED: [&str; 15] = [
    "grant",
    "takeover from a dead owner",
    "takeover from an owner that rejoined",
    "takeover from an owner that released by its flag",
    "takeover over a regressed leader",
    "takeover from an earlier life of its own",
    "retry after a higher ballot",
    "abort by a higher version",
    "adoption of another's value",
    "own vote kept",
    "own value committed by another",
    "retraction",
    "restart after a changed leader",
    "refusal because of a damaged block",
    "write that waits for an earlier one",
];

/// Why the proof does not apply to a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the messages say it")]
pub enum Unsupported {
    #[error("it covers one lease, but the file has {0}")]
    Leases(usize),
    #[error("it covers 2 to {HOSTS_MAX} hosts, but the file has {0}")]
    Hosts(usize),
    #[error("it needs each host to have its own host id in the lease's lockspace, within the lease's num_hosts")]
    HostIds,
    #[error("it covers only classic leases, but this one uses compare-and-write")]
    CompareAndWrite,
    #[error("it needs the lease to have the same disk, sector size and alignment as its lockspace")]
    Geometry,
}

/// The proof for one cluster.
pub struct BallotProof {
    locals: Locals,
    views: Views,
}

impl BallotProof {
    /// Takes the hosts of the setup with their own ids and profiles, and its only lease.
    ///
    /// # Errors
    ///
    /// If the abstraction does not fit the setup.
    pub fn new(setup: Arc<Setup>) -> Result<BallotProof, Unsupported> {
        let [resource] = &setup.resources[..] else { return Err(Unsupported::Leases(setup.resources.len())) };
        let lockspace = &setup.lockspaces[usize::from(resource.lockspace.0)];
        if lockspace.format.is_caw() {
            return Err(Unsupported::CompareAndWrite);
        }
        if !(2..=HOSTS_MAX).contains(&setup.hosts.len()) {
            return Err(Unsupported::Hosts(setup.hosts.len()));
        }
        if (resource.place.disk, resource.geometry) != (lockspace.place.disk, lockspace.geometry) {
            return Err(Unsupported::Geometry);
        }
        // Only the reductions of the other spaces read the flags.
        let context = ResourceContext {
            resource: ResourceIx(0),
            ids: host_ids(&setup).ok_or(Unsupported::HostIds)?,
            format: lockspace.format,
            stride: resource.geometry.max_hosts(),
            // Other clients get a lower and a higher number.
            client: ClientId(1),
            eager: false,
            has_marks: false,
            may_zero: false,
            absolute: false,
            writes_fail: true,
            reads_fail: true,
            reads_in_pieces: false,
            checks_residue: false,
            has_one_worker: false,
            erases: false,
            blocks_grow: false,
            keeps_released: false,
            flags_outlive: false,
            setup,
        };
        let num_hosts = context.fresh_leader().num_hosts;
        if context.in_disk_order().filter(|host| context.id(*host).0 <= num_hosts).count() != context.ids.len() {
            return Err(Unsupported::HostIds);
        }
        Ok(BallotProof {
            locals: Locals { context, all: Interner::new(), reached: Default::default() },
            views: Views::default(),
        })
    }

    /// Checks the summaries, searches all views, and compares them with so many runs of the whole cluster. Of the
    /// options, it uses the threads and the memory limit.
    ///
    /// # Errors
    ///
    /// If an obligation fails, a limit is reached, or `stop` is set.
    pub fn run(
        &mut self,
        runs: usize,
        options: &Options,
        progress: OnProgress<'_>,
        stop: &AtomicBool,
    ) -> Result<(), Unproved> {
        let (workers, locals) = (Workers { options, progress, stop }, &self.locals);
        let hosts = locals.context.ids.len();
        self.views = Views::default();
        workers
            .map(hosts * folds::NUMBERINGS, &|job| folds::check(&locals.context, (job % hosts) as u8, job / hosts))?;
        self.views.search(locals, &workers)?;
        for (me, reached) in (0..).zip(&locals.reached[..hosts]) {
            if let Some(name) = EXPECTED.iter().find(|name| reached.load(Ordering::Relaxed) & situation(name) == 0) {
                return Err(Unproved::Failed(
                    Obligation::Reachability.at(me, format!("never reaches this situation: {name}")),
                ));
            }
        }
        workers.map(runs, &|number| clusters::run((locals, &self.views), number as u64)).map(drop)
    }

    /// Returns how many views the search has found.
    pub fn views(&self) -> u64 {
        self.views.count
    }

    /// Returns how many different states of hosts they contain.
    pub fn host_states(&self) -> u64 {
        self.views.states()
    }
}
