//! The manager of the virtual machines, modelled on oVirt's engine. It polls the hosts, and starts lost machines on
//! other hosts.
//!
//! It never sees the world: [`Manager::handle`] takes a message or a timer, and leaves orders in its outputs.
//! [`model::manager`] has the rules about the place of a machine, which the model checker shares.
//!
//! *Fencing* tries to get a silent host back, or to switch it off. With a hosted engine, the manager itself runs on a
//! host, its *home*.

pub(crate) mod beliefs;
mod fencing;
mod polls;
mod pool;
mod starts;

use crate::exposure::is_refusal;
use crate::management::manager::beliefs::{Contact, Manager};
use crate::messages::{Input, Operation, Order, Output, Reply, Timer};
use model::Instant;
use model::action::HostReport;
use model::manager::{Next, VmLocation};
use model::setup::Host;
use scenario_file::random::Range;

impl Manager {
    /// Schedules the first poll of each host, at a random time within the pause between two polls, and the first start
    /// of each machine. Begins the elections of a pool manager.
    pub(crate) fn begin(&mut self) {
        for host in self.all_hosts() {
            let phase = self.dice.within(Range::new(0, self.plan.settings.poll));
            self.set_timer(Timer::Poll(host), phase);
        }
        self.all_vms().for_each(|vm| starts::restart(self, vm));
        pool::elect(self);
    }

    /// Handles a timer, a message or a person's operation, and leaves the resulting orders in the outputs. A stopped
    /// manager ignores all inputs but its restart and a restore of its database. A hosted engine stops with its
    /// machine, and restarts when the machine works again.
    pub(crate) fn handle(&mut self, now: Instant, input: Input) {
        self.now = now;
        match input {
            Input::Timer(Timer::Restarted) => self.on_restarted(),
            Input::Person(operation @ (Operation::Restore { .. } | Operation::Restart(_))) => self.operate(operation),
            Input::Home(None) => self.is_stopped = true,
            Input::Home(home) => {
                self.former_home = std::mem::replace(&mut self.home, home);
                self.on_restarted();
            }
            _ if self.is_stopped => {}
            Input::Timer(Timer::Election) => pool::elect(self),
            Input::Timer(Timer::Poll(host)) => self.send(host, Order::Poll),
            Input::Timer(Timer::Fencing(host)) => fencing::on_timer(self, host),
            Input::Timer(Timer::Start(vm)) => starts::attempt_start(self, vm),
            Input::Reply(host, reply) => self.on_reply(host, reply),
            Input::NoAnswer(host, order) => self.on_no_answer(host, order),
            Input::Person(operation) => self.operate(operation),
        }
    }

    /// Whether the operation that was handled last is a request that the manager will not carry out.
    pub(crate) fn has_refused(&self, operation: Operation) -> bool {
        use Operation::*;
        let is_request = !matches!(operation, Restore { .. } | Restart(_) | Migrate(..) | Reboot(_) | StepClock(_));
        let says_so = |output: &Output| matches!(*output, Output::Note(_, report) if is_refusal(report));
        is_request && (self.is_stopped || self.outputs.iter().any(says_so))
    }

    fn on_reply(&mut self, host: Host, reply: Reply) {
        match reply {
            Reply::Status(status) => polls::on_answer(self, host, status),
            Reply::Role(role) => pool::on_role_reported(self, host, role),
            Reply::NoPoolManager => pool::on_no_pool_manager(self),
            Reply::Changed(vm, report) => starts::on_vm_reported(self, host, vm, report),
            Reply::Arrived(vm) => {
                self.ordered_migrations.remove(&(vm, host));
                self.vm(vm).place = VmLocation::On(host);
            }
            Reply::Created(vm) => self.vm(vm).place.confirmed(host),
            Reply::NotCreated(vm) => {
                let next = self.vm(vm).place.refused(host);
                starts::apply_next(self, host, vm, next);
            }
            // `true`: the command over SSH has succeeded.
            Reply::AgentRestarts => fencing::on_ssh_ended(self, host, true),
            Reply::Power { of, is_on } => fencing::on_power_status(self, of, is_on),
            Reply::SwitchedOff(target) => fencing::on_switched_off(self, target),
            Reply::Spared(target) => fencing::end(self, target, HostReport::NotFenced),
            Reply::Dumping => self.host(host).is_dumping = true,
        }
    }

    /// Handles an order that a host has not answered. The host no longer counts as up.
    fn on_no_answer(&mut self, host: Host, order: Order) {
        if self.host(host).contact == Contact::Up {
            self.host(host).contact = Contact::Connecting;
        }
        match order {
            Order::Poll => polls::on_no_answer(self, host),
            Order::Start(vm) => {
                let taken_for = self.plan.unanswered_start;
                let next = self.vm(vm).place.unanswered(host, taken_for);
                // The manager takes the start for failed, although the host may have carried it out.
                if next == Next::Retry {
                    self.note(host, HostReport::Failed);
                }
                starts::apply_next(self, host, vm, next);
            }
            // `false`: the command over SSH has failed.
            Order::RestartAgent => fencing::on_ssh_ended(self, host, false),
            // Without an answer, the host counts as on.
            Order::AskPower(of) => fencing::on_power_status(self, of, true),
            Order::SwitchOff { target, unless_renewing } => fencing::on_proxy_failed(self, target, unless_renewing),
            // Later polls show whether these are still needed.
            Order::Destroy(_) | Order::Migrate(..) | Order::Pool(_) | Order::Leave(_) => {}
        }
    }

    /// Carries out what a person asks of the manager.
    fn operate(&mut self, operation: Operation) {
        match operation {
            // The manager believes the person only if the host is silent or rebooting.
            Operation::ConfirmRebooted(host) => match self.host(host).contact {
                Contact::Up | Contact::Connecting => self.note(host, HostReport::NotConfirmed),
                Contact::Silent(_) | Contact::Rebooting(_) => {
                    self.note(host, HostReport::Off);
                    starts::host_is_off(self, host);
                }
            },
            Operation::Migrate(vm, to) => drop(self.ordered_migrations.insert((vm, to))),
            Operation::PoolTask(task) => self.pool.tasks.push(task),
            Operation::SelectPoolManager(host) => self.pool.preferred = Some(host),
            Operation::StepClock(by) => {
                self.hosts.iter_mut().for_each(|known| known.stepped = known.stepped.saturating_add(by))
            }
            // Without `force`, a machine with a lease in the lockspace prevents this, if it is on a host.
            Operation::Deactivate { lockspace, force } => {
                let mut users = self.vms.iter().filter(|vm| vm.lockspace == Some(lockspace) && !force);
                match users.find_map(|vm| vm.place.host()) {
                    Some(host) => self.note(host, HostReport::DomainInUse),
                    None => self.all_hosts().for_each(|host| self.send(host, Order::Leave(lockspace))),
                }
            }
            Operation::Reboot(host) => fencing::expect_reboot(self, host),
            Operation::Fence(host) => fencing::fence_manually(self, host),
            Operation::MarkUnhealthy(host, until) => self.host(host).unhealthy_until = until,
            // If no host is ready, the usual attempts follow.
            Operation::Run(vm) => {
                if let place @ (VmLocation::Off | VmLocation::Down) = &mut self.vm(vm).place {
                    *place = VmLocation::Down;
                    starts::restart(self, vm);
                }
            }
            Operation::Restore { by_backup_tool } => {
                // Each line of the trace needs a host, although this one concerns none.
                self.note(self.vms[0].first_host, HostReport::Restored);
                self.ordered_migrations.clear();
                for vm in &mut self.vms {
                    // engine-backup keeps machines without a lease from starting by themselves.
                    let is_cleared = by_backup_tool && vm.lockspace.is_none();
                    vm.place = if is_cleared { VmLocation::Off } else { VmLocation::restored(vm.first_host) };
                }
            }
            Operation::Restart(at) => {
                self.is_stopped = true;
                self.outputs.push_back(Output::Set(Timer::Restarted, at));
            }
        }
    }

    /// Begins again after a restart, with a quiet time without fencing: polls all hosts, starts the machines that are
    /// down, and elects a pool manager. Only the database has survived. No order from before will be answered.
    fn on_restarted(&mut self) {
        (self.is_stopped, self.quiet_until) = (false, self.now.after_micros(self.plan.settings.quiet));
        // Each line of the trace needs a host, although this one concerns none.
        self.note(Host(0), HostReport::Restarted);
        for host in &mut self.hosts {
            (host.contact, host.failed, host.answered, host.fencing) = (Contact::Connecting, 0, self.now, None);
            host.stepped = 0;
        }
        for vm in &mut self.vms {
            // A start that was under way counts as confirmed, so that the next poll decides about it.
            if let Some(host) = vm.place.host() {
                vm.place.confirmed(host);
            }
        }
        self.all_hosts().for_each(|host| self.send(host, Order::Poll));
        self.all_vms().for_each(|vm| starts::restart(self, vm));
        pool::elect(self);
    }
}
