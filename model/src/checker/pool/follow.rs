//! Follows a path of a pool's state space in the simulator's world, so that the path becomes an ordinary run. In the
//! space, leases are ideal. In the world, engines must grant them.
//!
//! On the path, the manager elects a pool manager, which adds and removes the leases of virtual machines. The `driver`
//! carries out actions in the world, and keeps the time.

use super::Pool;
use super::state::{Action as Chosen, State, Step};
use crate::action::{Action, HostReport};
use crate::checker::driver::Driver;
use crate::checker::{FollowError, small};
use crate::event::Sink;
use crate::pool::PoolStep;
use crate::setup::{Host, Process, ResourceIx};
use crate::world::World;

/// The process of the virtual machine.
const MACHINE: Process = Process(0);
/// One second, in microseconds.
const SECOND: u64 = 1_000_000;

/// Repeats a path in the simulator's world, step by step. See [`Space::follow`](crate::checker::Space::follow).
pub(super) fn follow_path(
    space: &Pool,
    start: &State,
    path: &[Chosen],
    world: &mut World,
    sink: &mut dyn Sink,
) -> Result<(), FollowError> {
    let mut driver = Driver::new(world, sink);
    small::follow(space, start, path, join_all_hosts(space, &mut driver), |state, action, next| {
        apply_action(space, &mut driver, action, state.has_role != next.has_role)?;
        settle(&mut driver)
    })
}

/// Boots all hosts, and waits until they have joined the lockspace of the pool.
fn join_all_hosts(space: &Pool, driver: &mut Driver<'_>) -> Result<(), String> {
    space.hosts().try_for_each(|host| driver.join(host, space.setup.resource(space.pool.lease).lockspace))?;
    // A join takes two io_timeouts. Twice that leaves a margin.
    driver.advance_to(driver.at().after_micros(4 * space.setup.longest_io_timeout() * SECOND))
}

/// Does in the world what one action of the path does. `changes_role`: whether a host takes or loses the role of the
/// pool manager in it.
fn apply_action(
    space: &Pool,
    driver: &mut Driver<'_>,
    Chosen { host, step }: Chosen,
    changes_role: bool,
) -> Result<(), String> {
    let process = space.setup.pool_manager();
    let pool = |step| Action::Pool { host, process, step };
    match step {
        Step::Elect => {
            driver.act(Action::Manager { host, learns: HostReport::Elected })?;
            // The host has the role already, or is refused the lease.
            if !changes_role {
                return Ok(());
            }
            driver.act(Action::Spawn { host, process })?;
            acquire(driver, host, process, space.pool.uses_leases.then_some(space.pool.lease))?;
            driver.act(pool(PoolStep::TakeRole))
        }
        // A report changes only the manager's belief, which the world does not have.
        Step::Hear => Ok(()),
        Step::Confirm => driver.act(Action::Manager { host, learns: HostReport::Off }),
        Step::End => driver.act(Action::Exit { host, process }),
        Step::Start => {
            acquire(driver, host, MACHINE, space.setup.vms[0].lease)?;
            driver.act(Action::RunCpus { host, process: MACHINE })
        }
        Step::Stop => {
            driver.act(Action::Exit { host, process: MACHINE })?;
            // A new process stands ready for the next start.
            driver.act(Action::Spawn { host, process: MACHINE })
        }
        Step::Begin(task) => driver.act(pool(PoolStep::Begin(space.tasks[task]))),
        Step::Write => driver.act(pool(PoolStep::Write)),
    }
}

/// Lets a process ask for a lease, and completes the I/O of the acquire. Does nothing if `lease` is `None`, as in a
/// pool that uses no leases.
fn acquire(driver: &mut Driver<'_>, host: Host, process: Process, lease: Option<ResourceIx>) -> Result<(), String> {
    let Some(lease) = lease else { return Ok(()) };
    let request = driver.world.setup().acquire(lease);
    driver.act(Action::Ask { host, process: Some(process), request })?;
    settle(driver)
}

/// Lets a second pass, and completes all I/O. Stops at a violation.
fn settle(driver: &mut Driver<'_>) -> Result<(), String> {
    driver.advance_to(driver.at().after_micros(SECOND))?;
    while let (Some(io), None) = (driver.in_flight().first(), driver.world.violation()) {
        driver.finish_io(io)?;
    }
    Ok(())
}
