//! Follows a path of a space without leases in the simulator's world, so that the path becomes an ordinary run.
//!
//! The simulator's world has hosts, processes and disks, but no manager. It only sees the manager's orders when they
//! arrive. The lease daemons run, but join no lockspace.

use super::state::{Action as Chosen, Call, ClusterStep, Copied, Fault, HostState, Order, State, Step, Turn};
use super::{Cluster, HOSTS};
use crate::action::{Action, HostReport};
use crate::checker::driver::Driver;
use crate::checker::plan::ClusterPlan;
use crate::checker::{FollowError, small};
use crate::event::Sink;
use crate::manager::Unanswered;
use crate::setup::{Host, Process};
use crate::world::World;
use sim_disk::PathState;

/// The process of the virtual machine on any host.
const COPY: Process = Process(0);
/// The time between two steps of a path, in microseconds.
const APART: u64 = 1_000_000;
/// The time after which the manager considers a host silent, in microseconds.
const SILENCE: u64 = 60 * APART;

impl Cluster {
    /// Repeats a path in the simulator's world, step by step. See [`Space::follow`](crate::checker::Space::follow).
    pub(super) fn follow_path(
        &self,
        start: &State,
        path: &[Chosen],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        let mut walk = Walk { plan: self.plan, driver: Driver::new(world, sink) };
        small::follow(self, start, path, walk.begin(start), |state, action, next| walk.step(state, action, next))
    }
}

/// One attempt to repeat a path in the simulator's world.
struct Walk<'a> {
    plan: ClusterPlan,
    /// Carries out actions in the world, and keeps the time.
    driver: Driver<'a>,
}

impl Walk<'_> {
    /// Boots both hosts, and starts the machine where the initial state has it running.
    fn begin(&mut self, start: &State) -> Result<(), String> {
        for host in (0..HOSTS).map(|host| Host(host as u8)) {
            self.driver.act(Action::PowerOn { host })?;
            if start.hosts[usize::from(host.0)].copy == Copied::Running {
                self.driver.act(Action::Spawn { host, process: COPY })?;
                self.driver.act(Action::RunCpus { host, process: COPY })?;
            }
        }
        Ok(())
    }

    /// Lets some time pass, and then does in the world what one action of the path does between `state` and `next`.
    fn step(&mut self, state: &State, Chosen { host, what }: Chosen, next: &State) -> Result<(), String> {
        let me = usize::from(host);
        let (host, here) = (Host(host), &state.hosts[me]);
        let pause = if what == ClusterStep::Manager(Turn::CallSilent) { SILENCE } else { APART };
        self.driver.advance_to(self.driver.at().after_micros(pause))?;
        match what {
            ClusterStep::Fault(fault) => self.apply_fault(host, fault),
            ClusterStep::Machine(step) => self.apply_machine_step(host, here, step),
            ClusterStep::Start(call) => self.apply_order_step(host, &next.hosts[me], call),
            ClusterStep::Manager(turn) => self.apply_manager_step(host, here, &next.hosts[me], turn),
        }
    }

    fn report_to_manager(&mut self, host: Host, learns: HostReport) -> Result<(), String> {
        self.driver.act(Action::Manager { host, learns })
    }

    /// Carries out a fault of a host, or its repair. The world has no links, so a cut link is only reported.
    fn apply_fault(&mut self, host: Host, fault: Fault) -> Result<(), String> {
        let disk = self.driver.world.setup().vms[0].place.disk;
        match fault {
            Fault::CutLink => self.report_to_manager(host, HostReport::Unreachable),
            Fault::MendLink => self.report_to_manager(host, HostReport::Reachable),
            Fault::CutPath => self.driver.act(Action::SetPath { host, disk, state: PathState::Hung }),
            Fault::MendPath => self.driver.act(Action::SetPath { host, disk, state: PathState::Open }),
            Fault::LosePower => self.driver.act(Action::PowerLoss { host }),
            Fault::Boot => self.driver.act(Action::PowerOn { host }),
        }
    }

    /// Carries out a step of the machine's copy on a host. `here` is the host's state before the step.
    fn apply_machine_step(&mut self, host: Host, here: &HostState, step: Step) -> Result<(), String> {
        match step {
            Step::Run | Step::GoOn => self.driver.act(Action::RunCpus { host, process: COPY }),
            Step::Write => self.driver.act(Action::GuestWrite { host, process: COPY }),
            // The write lands only if the host reaches the disk.
            Step::WritesEnd => self.end_guest_write(host, here.path),
            Step::Stop => {
                // A write must fail to stop the machine. One is added for that, so as many stay in flight as before.
                self.driver.act(Action::GuestWrite { host, process: COPY })?;
                self.end_guest_write(host, false)?;
                self.driver.act(Action::StopCpus { host, process: COPY })
            }
            Step::End => self.driver.act(Action::Exit { host, process: COPY }),
            Step::HandOver => {
                // The other of the two hosts.
                let to = Host(1 - host.0);
                self.driver.act(Action::Spawn { host: to, process: COPY })?;
                self.driver.act(Action::StopCpus { host, process: COPY })?;
                self.driver.act(Action::ReceiveMemory { host: to, process: COPY, from: host })
            }
        }
    }

    /// Ends the oldest write of the guest on a host. If `lands`, the write reaches the disk and completes. Otherwise it
    /// fails.
    fn end_guest_write(&mut self, host: Host, lands: bool) -> Result<(), String> {
        let write = self.driver.world.write_of_guest(host, COPY).ok_or("no write of the guest is under way")?;
        if lands {
            self.driver.act(Action::GuestLands { host, write })?;
            return self.driver.act(Action::GuestDone { host, write });
        }
        self.driver.act(Action::GuestFails { host, write })
    }

    /// Carries out what the world can see of an order to start the machine: the new process, or that the manager takes
    /// the start for failed. `after` is the host's state after the step.
    fn apply_order_step(&mut self, host: Host, after: &HostState, call: Call) -> Result<(), String> {
        match call {
            Call::Arrive if after.order == Order::Done => self.driver.act(Action::Spawn { host, process: COPY }),
            Call::NoAnswer if self.plan.unanswered_start == Unanswered::Failed => {
                self.report_to_manager(host, HostReport::Failed)
            }
            Call::Send | Call::Arrive | Call::Answer | Call::NoAnswer => Ok(()),
        }
    }

    /// Carries out what the world can see of a step of the manager: a copy is destroyed, a host is switched off, or a
    /// report arrives. `here` and `after` are the host's states around the step.
    fn apply_manager_step(
        &mut self,
        host: Host,
        here: &HostState,
        after: &HostState,
        turn: Turn,
    ) -> Result<(), String> {
        match turn {
            // After the report, the manager has destroyed the copy.
            Turn::Hear if here.copy != after.copy => self.driver.act(Action::Exit { host, process: COPY }),
            Turn::Restore => self.report_to_manager(host, HostReport::Restored),
            Turn::Fence | Turn::Confirm => {
                if here.on && !after.on {
                    self.driver.act(Action::PowerLoss { host })?;
                }
                self.report_to_manager(host, HostReport::Off)
            }
            Turn::Hear | Turn::CallSilent => Ok(()),
        }
    }
}
