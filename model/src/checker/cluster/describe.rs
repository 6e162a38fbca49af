//! Describes the states and actions of a cluster without leases in words, for reports and for stateright's Explorer.
//!
//! The cluster has two hosts and one virtual machine.

use super::state::{Action, Call, ClusterStep, Copied, Fault, HostState, Order, State, Step, Turn};
use super::{Cluster, HOSTS};
use crate::manager::{Report, Unanswered, VmLocation};
use crate::setup::Host;

impl Cluster {
    /// Returns the name under which reports show the host with this index.
    fn label(&self, host: usize) -> &str {
        self.setup.label(Host(host as u8))
    }

    fn machine_name(&self) -> String {
        self.setup.vms[0].name.to_string()
    }

    /// Describes a state: one line for each host, and one for where the manager believes the machine to be.
    pub(super) fn state_text(&self, state: &State) -> String {
        let hosts = (0..HOSTS).map(|host| format!("{}: {}", self.label(host), self.host_text(&state.hosts[host])));
        let place = match state.place {
            VmLocation::Off | VmLocation::Down => "down".to_owned(),
            VmLocation::Starting { on, .. } => format!("starting on {}", self.setup.label(on)),
            VmLocation::On(on) => format!("on {}", self.setup.label(on)),
            VmLocation::Unknown(on) => format!("perhaps on {}, which is silent", self.setup.label(on)),
        };
        let manager = format!("the manager believes that {} is {place}", self.machine_name());
        hosts.chain([manager]).collect::<Vec<_>>().join("\n")
    }

    /// Describes a host: its copy of the machine, its faults, and an order that is under way.
    fn host_text(&self, host: &HostState) -> String {
        let machine = self.machine_name();
        let copy = match host.copy {
            Copied::Absent => format!("without {machine}"),
            Copied::Created => format!("has a new process of {machine}"),
            Copied::Running => format!("RUNS {machine}"),
            Copied::Stopped => format!("has {machine} stopped by an I/O error"),
            Copied::HandedOver => format!("has handed {machine} over"),
        };
        let order = match host.order {
            Order::None => "",
            Order::Sent => "an order to start it is on its way",
            Order::Done | Order::Refused => "the answer to an order is on its way",
            Order::Lost => "an order was lost with the life before",
        };
        let parts = [
            (true, if host.on { copy.as_str() } else { "off" }),
            (host.outdated, "another copy was started since"),
            (host.writes, "its guest writes"),
            (!host.link, "the manager does not reach it"),
            (!host.path, "it does not reach the disk"),
            (host.silent, "the manager calls it silent"),
            (host.order != Order::None, order),
        ];
        parts.into_iter().filter(|(applies, _)| *applies).map(|(_, words)| words).collect::<Vec<_>>().join(", ")
    }

    /// Describes an action in one line. `state` is the state in which it is chosen.
    pub(super) fn action_text(&self, state: &State, action: Action) -> String {
        let me = usize::from(action.host);
        let (label, machine) = (self.label(me), self.machine_name());
        match action.what {
            ClusterStep::Fault(fault) => match fault {
                Fault::CutLink => format!("the manager does not reach {label}"),
                Fault::MendLink => format!("the manager reaches {label} again"),
                Fault::CutPath => format!("{label} does not reach the disk"),
                Fault::MendPath => format!("{label} reaches the disk again"),
                Fault::LosePower => format!("{label} loses power"),
                Fault::Boot => format!("{label} boots"),
            },
            ClusterStep::Machine(step) => match step {
                Step::Run => format!("{label}: {machine} runs"),
                Step::GoOn => format!("{label}: {machine} goes on"),
                Step::Write => format!("{label}: {machine} writes"),
                Step::WritesEnd if state.hosts[me].path => format!("{label}: what {machine} wrote reaches the disk"),
                Step::WritesEnd => format!("{label}: the last write of {machine} fails"),
                Step::Stop => format!("{label}: an I/O error stops {machine}"),
                Step::End => format!("{label}: the process of {machine} ends"),
                Step::HandOver => format!("{label}: {machine} is moved to {}", self.label(1 - me)),
            },
            ClusterStep::Start(call) => self.call_text(me, call),
            ClusterStep::Manager(turn) => self.turn_text(state, me, turn),
        }
    }

    /// Describes a step of the manager's order to host `me` to start the machine.
    fn call_text(&self, me: usize, call: Call) -> String {
        let (label, machine) = (self.label(me), self.machine_name());
        match (call, self.plan.unanswered_start) {
            (Call::Send, _) => format!("the manager orders {label} to start {machine}"),
            (Call::Arrive, _) => format!("{label} gets the order to start {machine}"),
            (Call::Answer, _) => format!("the manager hears what became of its order to {label}"),
            (Call::NoAnswer, Unanswered::Unknown) => {
                format!("the manager gets no answer from {label}: {machine} may be there")
            }
            (Call::NoAnswer, Unanswered::Failed) => {
                format!("the manager gets no answer from {label}, and takes the start for failed")
            }
        }
    }

    /// Describes what the manager learns or concludes about host `me`.
    fn turn_text(&self, state: &State, me: usize, turn: Turn) -> String {
        let (label, machine) = (self.label(me), self.machine_name());
        match turn {
            Turn::Hear => match state.hosts[me].report() {
                Report::Absent => format!("{label} reports that it does not have {machine}"),
                Report::Underway => format!("{label} reports that {machine} starts or is moved"),
                Report::Running => format!("{label} reports that {machine} runs"),
                Report::Stopped => format!("{label} reports that {machine} is stopped"),
            },
            Turn::CallSilent => format!("the manager calls {label} silent"),
            Turn::Fence => format!("power management says that {label} is off"),
            Turn::Confirm => format!("a person says that {label} was rebooted"),
            Turn::Restore => format!("the manager's database is restored: {machine} is on {label}"),
        }
    }
}
