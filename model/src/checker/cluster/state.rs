//! The states of a cluster without leases, and the steps that lead from one to the next.
//!
//! `me` is the index of a host, so `1 - me` is the other host. A step returns one bit for each notable situation that
//! it has reached, or 0 for none. I-ONE demands that only the copy that was started last writes to the disk, and
//! I-IMAGE that no copy resumes after another was started.

use super::{HOSTS, situations};
use crate::checker::plan::ClusterPlan;
use crate::history::Property;
use crate::manager::{Next, PowerManagement, Report, VmLocation};
use crate::setup::Host;

/// The host on which the machine runs at the beginning.
const FIRST: Host = Host(0);

/// A state: the hosts, and where the manager expects the machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct State {
    pub(super) hosts: [HostState; HOSTS],
    /// Where the manager believes the machine to be.
    pub(super) place: VmLocation,
    /// The property that the last step has violated.
    pub(super) wrong: Option<Property>,
}

/// One host, and what the manager thinks of it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct HostState {
    pub(super) on: bool,
    /// Whether the manager and the host can reach each other.
    pub(super) link: bool,
    /// Whether the host can reach the disk of the machine.
    pub(super) path: bool,
    /// Whether the manager considers the host silent.
    pub(super) silent: bool,
    pub(super) order: Order,
    pub(super) copy: Copied,
    /// Whether a copy was started on the other host after this host's copy.
    pub(super) outdated: bool,
    /// Whether the guest has any writes in flight.
    pub(super) writes: bool,
}

/// The manager's order to a host to start the machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Order {
    /// No order is open.
    None,
    /// The order is on its way.
    Sent,
    /// The host has started the machine, and the answer is on its way.
    Done,
    /// The host could not start the machine, and the answer is on its way.
    Refused,
    /// The host went down, so there will be no answer.
    Lost,
}

/// The copy of the machine on a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Copied {
    Absent,
    /// The process exists, but its CPUs have never run.
    Created,
    Running,
    /// An I/O error has stopped the machine.
    Stopped,
    /// The memory has been transferred to the other host.
    HandedOver,
}

/// A step, and the index of the host that it concerns.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Action {
    pub(super) host: u8,
    pub(super) what: ClusterStep,
}

/// Everything that can happen to a host or concerning it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum ClusterStep {
    Fault(Fault),
    Machine(Step),
    Start(Call),
    Manager(Turn),
}

/// A fault of a host, or its recovery.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Fault {
    /// The host and the manager can no longer reach each other.
    CutLink,
    MendLink,
    /// The host can no longer reach the disk of the machine.
    CutPath,
    MendPath,
    LosePower,
    Boot,
}

/// What the copy of the machine on a host does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Step {
    /// The CPUs of a new process start to run.
    Run,
    /// A stopped copy resumes.
    GoOn,
    /// The guest starts to write.
    Write,
    /// The last write of the guest ends: it reaches the disk or fails.
    WritesEnd,
    /// A write fails, which stops the machine.
    Stop,
    /// The process ends, for any reason.
    End,
    /// The machine migrates: its memory is on the other host, and its CPUs have stopped on this one.
    HandOver,
}

/// The steps of an order to start the machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Call {
    /// The manager sends the order.
    Send,
    /// The host receives the order.
    Arrive,
    /// The manager receives the answer.
    Answer,
    /// The manager learns that there will be no answer.
    NoAnswer,
}

/// What the manager learns or concludes about a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Turn {
    /// The manager receives a report of the host.
    Hear,
    /// The manager has received nothing for so long that it considers the host silent.
    CallSilent,
    /// Power management reports that the host is off.
    Fence,
    /// An administrator confirms that the host was rebooted.
    Confirm,
    /// The manager's database is restored from a backup in which the machine is on this host.
    Restore,
}

impl ClusterStep {
    pub(super) const ALL: [ClusterStep; 22] = [
        ClusterStep::Fault(Fault::CutLink),
        ClusterStep::Fault(Fault::MendLink),
        ClusterStep::Fault(Fault::CutPath),
        ClusterStep::Fault(Fault::MendPath),
        ClusterStep::Fault(Fault::LosePower),
        ClusterStep::Fault(Fault::Boot),
        ClusterStep::Machine(Step::Run),
        ClusterStep::Machine(Step::GoOn),
        ClusterStep::Machine(Step::Write),
        ClusterStep::Machine(Step::WritesEnd),
        ClusterStep::Machine(Step::Stop),
        ClusterStep::Machine(Step::End),
        ClusterStep::Machine(Step::HandOver),
        ClusterStep::Start(Call::Send),
        ClusterStep::Start(Call::Arrive),
        ClusterStep::Start(Call::Answer),
        ClusterStep::Start(Call::NoAnswer),
        ClusterStep::Manager(Turn::Hear),
        ClusterStep::Manager(Turn::CallSilent),
        ClusterStep::Manager(Turn::Fence),
        ClusterStep::Manager(Turn::Confirm),
        ClusterStep::Manager(Turn::Restore),
    ];
}

impl HostState {
    /// A host that is on, has no faults and no order, and has no copy of the machine.
    const IDLE: HostState = HostState {
        on: true,
        link: true,
        path: true,
        silent: false,
        order: Order::None,
        copy: Copied::Absent,
        outdated: false,
        writes: false,
    };

    const fn is_reachable(&self) -> bool {
        self.on && self.link
    }

    /// Returns what the host's agent reports about the machine.
    pub(super) const fn report(&self) -> Report {
        match self.copy {
            Copied::Absent => Report::Absent,
            Copied::Created | Copied::HandedOver => Report::Underway,
            Copied::Running => Report::Running,
            Copied::Stopped => Report::Stopped,
        }
    }

    /// Applies a fault or its repair. Returns the [`situations`] that were reached, or `None` if the step is not
    /// possible.
    fn apply_fault(&mut self, fault: Fault) -> Option<u32> {
        match fault {
            Fault::Boot => self.on = true,
            // A host that is off can only boot.
            _ if !self.on => return None,
            Fault::CutLink => self.link = false,
            Fault::MendLink => self.link = true,
            Fault::CutPath => self.path = false,
            Fault::MendPath => self.path = true,
            Fault::LosePower => return Some(self.lose_power()),
        }
        Some(0)
    }

    /// Switches the host off, which ends its copy and loses an open order. Returns the [`situations`] that were
    /// reached.
    fn lose_power(&mut self) -> u32 {
        let HostState { link, path, silent, writes, order, .. } = *self;
        let order = if order == Order::None { Order::None } else { Order::Lost };
        *self = HostState { on: false, link, path, silent, order, ..HostState::IDLE };
        if writes { situations::WRITES_OF_A_LIFE_BEFORE } else { 0 }
    }

    /// Ends the machine's process. Returns no [`situations`], or `None` if that is not possible because a write is in
    /// flight.
    fn end_copy(&mut self) -> Option<u32> {
        let ends = !self.writes;
        if ends {
            (self.copy, self.outdated) = (Copied::Absent, false);
        }
        ends.then_some(0)
    }
}

impl State {
    /// The machine runs on the first host, and the manager knows that.
    pub(super) const BEGINNING: State = State {
        hosts: [HostState { copy: Copied::Running, ..HostState::IDLE }, HostState::IDLE],
        place: VmLocation::On(FIRST),
        wrong: None,
    };

    /// Returns the hosts on which the machine runs, one bit each.
    pub(super) fn running(&self) -> u8 {
        let runs = |host: &HostState| u8::from(host.copy == Copied::Running);
        self.hosts.iter().rev().fold(0, |all, host| all << 1 | runs(host))
    }

    /// Returns the state after an action, and the bits of the situations that were reached. `None` if the action is
    /// not possible or changes nothing.
    pub(super) fn after(&self, plan: &ClusterPlan, action: Action) -> Option<(State, u32)> {
        let mut next = *self;
        let me = usize::from(action.host);
        let situations = match action.what {
            _ if self.wrong.is_some() => None,
            ClusterStep::Fault(fault) => next.hosts[me].apply_fault(fault),
            ClusterStep::Machine(step) => next.execute_machine_step(plan, me, step),
            ClusterStep::Start(call) => next.execute_call(plan, me, call),
            ClusterStep::Manager(turn) => next.execute_manager_step(plan, me, turn),
        }?;
        (next != *self).then_some((next, situations))
    }

    /// Executes a step of the copy on host `me`. Returns the [`situations`] that were reached, or `None` if the step is
    /// not possible. Records a violation of I-ONE or I-IMAGE in the state.
    fn execute_machine_step(&mut self, plan: &ClusterPlan, me: usize, step: Step) -> Option<u32> {
        // `here` and `there` are copies of both hosts before the step. Changes go to `mine`.
        let [here, there] = [self.hosts[me], self.hosts[1 - me]];
        let mine = &mut self.hosts[me];
        match (step, here.copy) {
            (Step::Run, Copied::Created) => return Some(self.start_copy(me)),
            (Step::GoOn, Copied::Stopped) if here.path => return Some(self.resume_copy(me)),
            // The migration has failed, or the host considers it failed.
            (Step::GoOn, Copied::HandedOver) if there.copy != Copied::Created => return Some(self.resume_copy(me)),
            (Step::Write, Copied::Running) => mine.writes = true,
            // A write reaches the disk after another copy was started.
            (Step::WritesEnd, _) if here.writes && here.path && here.outdated => self.wrong = Some(Property::OneCopy),
            // Without a path, the writes fail. For a running copy, that is `Step::Stop`.
            (Step::WritesEnd, copy) if here.path || copy != Copied::Running => mine.writes = false,
            (Step::Stop, Copied::Running) if !here.path => mine.copy = Copied::Stopped,
            (Step::End, _) => return mine.end_copy(),
            (Step::HandOver, Copied::Running) if plan.migrations && !here.writes && self.may_move(me) => {
                self.hosts[me].copy = Copied::HandedOver;
                self.hosts[1 - me].copy = Copied::Created;
            }
            _ => return None,
        }
        Some(0)
    }

    /// Whether the manager may migrate the machine away from host `me`: it expects the machine there, the other host
    /// has no copy, and neither host has a fault or an open order.
    fn may_move(&self, me: usize) -> bool {
        let there = &self.hosts[1 - me];
        let all_hosts_are_ready =
            self.hosts.iter().all(|host| host.is_reachable() && host.path && host.order == Order::None);
        all_hosts_are_ready && self.place == VmLocation::On(Host(me as u8)) && there.copy == Copied::Absent
    }

    /// Starts the CPUs of a new copy on host `me`, which makes a copy on the other host outdated. Returns the bit for
    /// a migration or for a restart.
    fn start_copy(&mut self, me: usize) -> u32 {
        self.hosts[me].copy = Copied::Running;
        let there = &mut self.hosts[1 - me];
        there.outdated = matches!(there.copy, Copied::Running | Copied::Stopped | Copied::HandedOver);
        if there.copy == Copied::HandedOver { situations::MOVED } else { situations::RESTARTED }
    }

    /// Resumes the stopped copy on host `me`. That violates I-IMAGE if another copy was started since. Returns the
    /// [`situations`] that were reached.
    fn resume_copy(&mut self, me: usize) -> u32 {
        let mine = &mut self.hosts[me];
        let before = std::mem::replace(&mut mine.copy, Copied::Running);
        if mine.outdated {
            self.wrong = Some(Property::Image);
        }
        if before == Copied::Stopped { situations::WENT_ON } else { 0 }
    }

    /// Executes a step of an order to start the machine. Returns the [`situations`] that were reached, or `None` if the
    /// step is not possible.
    fn execute_call(&mut self, plan: &ClusterPlan, me: usize, call: Call) -> Option<u32> {
        let host = Host(me as u8);
        // `here` is a copy of the host before the step. Changes go to `mine`.
        let (here, mine) = (self.hosts[me], &mut self.hosts[me]);
        match (call, here.order) {
            // `false`: the machine has no lease.
            (Call::Send, Order::None) if !here.silent && self.place.may_start(false) => {
                mine.order = Order::Sent;
                self.place.order(host);
            }
            (Call::Arrive, Order::Sent) if here.is_reachable() && here.copy == Copied::Absent => {
                (mine.order, mine.copy) = (Order::Done, Copied::Created);
            }
            // The host has a copy already.
            (Call::Arrive, Order::Sent) if here.is_reachable() => mine.order = Order::Refused,
            (Call::Answer, Order::Done) if here.is_reachable() => {
                mine.order = Order::None;
                self.place.confirmed(host);
            }
            (Call::Answer, Order::Refused) if here.is_reachable() => {
                mine.order = Order::None;
                self.place.refused(host);
            }
            // The host went down with an open order, or cannot be reached while one is open.
            (Call::NoAnswer, order) if order == Order::Lost || order != Order::None && !here.is_reachable() => {
                mine.order = Order::None;
                self.place.unanswered(host, plan.unanswered_start);
                return Some(if order == Order::Done { situations::ANSWER_LOST } else { 0 });
            }
            _ => return None,
        }
        Some(0)
    }

    /// Lets the manager learn or conclude something about host `me`. Returns the [`situations`] that were reached, or
    /// `None` if the step is not possible.
    fn execute_manager_step(&mut self, plan: &ClusterPlan, me: usize, turn: Turn) -> Option<u32> {
        let host = Host(me as u8);
        // `here` is a copy of the host before the step. Changes go to `mine`.
        let (here, mine) = (self.hosts[me], &mut self.hosts[me]);
        match turn {
            Turn::Hear if here.is_reachable() => {
                mine.silent = false;
                if self.place.reported(host, here.report()) == Next::Destroy {
                    // The manager has the copy destroyed. A copy with a write in flight stays for now.
                    return Some(mine.end_copy().map_or(0, |_| situations::DESTROYED));
                }
            }
            // An open order must first end, with `Call::NoAnswer`.
            Turn::CallSilent if !here.is_reachable() && here.order == Order::None => {
                mine.silent = true;
                self.place.silent(host);
                return Some(if here.copy == Copied::Running { situations::RUNS_UNSEEN } else { 0 });
            }
            // Only the silent host on which the manager expects the machine is fenced or confirmed.
            Turn::Fence | Turn::Confirm if here.silent && self.place.host() == Some(host) => {
                return self.report_host_off(plan, me, turn);
            }
            // The old database shows the initial state.
            Turn::Restore if plan.old_database && host == FIRST => self.place = VmLocation::restored(FIRST),
            _ => return None,
        }
        Some(0)
    }

    /// Reports to the manager that a silent host is off or was rebooted. `turn` is `Fence` or `Confirm`. Honest power
    /// management first switches the host off. Returns the [`situations`] that were reached, or `None` if the plan does
    /// not allow the report.
    fn report_host_off(&mut self, plan: &ClusterPlan, me: usize, turn: Turn) -> Option<u32> {
        let mine = &mut self.hosts[me];
        let situations = match (turn, plan.power_management) {
            (Turn::Fence, PowerManagement::None) => return None,
            (Turn::Fence, PowerManagement::Honest) if mine.on => mine.lose_power() | situations::FENCED,
            // The host is off already, or power management only claims that it is.
            (Turn::Fence, _) => 0,
            // An administrator confirms a reboot. That is false if the host is still on.
            _ if mine.on && !plan.false_confirmations => return None,
            _ => 0,
        };
        self.place.host_off(Host(me as u8));
        Some(situations)
    }
}
