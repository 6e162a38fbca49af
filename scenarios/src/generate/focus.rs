//! What a generated scenario is about, and which parts it has for that.

use super::Author;
use super::dice::{Dice, SECOND};
use super::draft::Table;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Focus {
    Ballots,
    Sharing,
    Takeover,
    Fencing,
    Membership,
    OneHostId,
    Requests,
    Messages,
    Index,
    Vms,
    VmsWithoutLeases,
    Failover,
    Pool,
    HostedEngine,
    Repetitions,
    Return,
    Namesakes,
    Limits,
}

/// Each focus, in how many of 50 scenarios it is drawn, and their title. Close cases have seeds of their own.
const ALL: [(Focus, u64, &str); 18] = [
    (Focus::Ballots, 6, "Hosts contend for a lease while their I/O is slow, late or lost."),
    (Focus::Sharing, 5, "Clients share leases, convert them, and hand values on."),
    (Focus::Takeover, 6, "A host that holds a lease fails, and more goes wrong during the takeover."),
    (Focus::Fencing, 5, "A host loses its storage, and must end its clients or be reset."),
    (Focus::Membership, 4, "Hosts join, leave and start again while things go wrong."),
    (Focus::OneHostId, 4, "Hosts that were given one host id take turns in it."),
    (Focus::Requests, 7, "Clients and administrators send requests of all kinds."),
    (Focus::Messages, 3, "Hosts send each other events, and ask for leases that are held."),
    (Focus::Index, 2, "Administrators change a resource index at the same time."),
    (Focus::Vms, 2, "VMs with leases run while hosts fail, and while people and messages mislead their manager."),
    (Focus::VmsWithoutLeases, 2, "Only their manager protects VMs without leases, and nothing misleads it."),
    (Focus::Failover, 1, "A VM loses its host, and must be back when the settings say so."),
    (Focus::Pool, 2, "A pool manager changes the leases of VMs while hosts fail."),
    (Focus::HostedEngine, 1, "The manager's VM runs under a hosted engine while hosts fail."),
    (
        Focus::Repetitions,
        0,
        "Two processes of one host send requests and repeat them, and another host asks in between.",
    ),
    (Focus::Return, 0, "A host goes and comes back between two scans of another, which then asks for its leases."),
    (Focus::Namesakes, 0, "Hosts find their host ids in use under names that are nearly their own."),
    (Focus::Limits, 0, "An owner with timeouts at their limits has one fault in the instant after another."),
];

impl Focus {
    pub(super) fn draw(dice: &Dice) -> Focus {
        let mut tickets = ALL.iter().flat_map(|(focus, share, _)| (0..*share).map(|_| *focus));
        let last = tickets.clone().count() as u64 - 1;
        tickets.nth(dice.between(0, last) as usize).expect("it is one of the tickets")
    }

    pub(super) fn title(self) -> &'static str {
        ALL.iter().find(|(focus, ..)| *focus == self).expect("all are listed").2
    }

    pub(super) fn has_vms(self) -> bool {
        matches!(self, Focus::Vms | Focus::VmsWithoutLeases | Focus::Failover | Focus::Pool | Focus::HostedEngine)
    }

    /// Whether the run may end with a liveness phase. VMs have none, and a host whose id is taken never gets a lease.
    pub(super) fn may_heal(self) -> bool {
        !self.has_vms() && !matches!(self, Focus::OneHostId | Focus::Namesakes)
    }

    /// Whether clients hold their leases so briefly that a few seconds have many ballots.
    pub(super) fn is_busy(self) -> bool {
        matches!(self, Focus::Ballots | Focus::Sharing)
    }
}

impl Author<'_> {
    /// Writes the script, the workload, the faults and the end of the run.
    pub(super) fn write(&mut self) {
        let (dice, slowest) = (self.dice, self.cluster.slowest());
        let (n, dead) = (slowest.n(), self.cluster.dead_age(slowest));
        let some = |low, high| 0..dice.between(low, high);

        // How long things happen after the hosts have joined.
        let length = match self.focus {
            Focus::Ballots | Focus::Sharing => {
                some(0, 3).for_each(|_| self.add_io_outcomes());
                some(0, 1).for_each(|_| self.add_mishap_and_sequels());
                dice.pick(&[3 * n, 5 * n, 8 * n])
            }
            Focus::Takeover | Focus::Fencing => {
                self.add_mishap_and_sequels();
                some(0, 1).for_each(|_| self.add_session());
                dice.pick(&[3, 4, 5]) * dead / 2
            }
            Focus::Membership | Focus::OneHostId => {
                some(1, 3).for_each(|_| self.add_mishap_and_sequels());
                some(0, 3).for_each(|_| self.add_administration());
                dice.pick(&[2, 3, 4]) * dead
            }
            Focus::Requests | Focus::Messages | Focus::Index => {
                some(2, 4).for_each(|_| self.add_session());
                some(1, 4).for_each(|_| self.add_administration());
                some(0, 2).for_each(|_| self.add_io_outcomes());
                some(0, 1).for_each(|_| self.add_mishap_and_sequels());
                dice.pick(&[8 * n, dead, 3 * dead / 2])
            }
            Focus::Vms | Focus::VmsWithoutLeases | Focus::Failover | Focus::Pool | Focus::HostedEngine => {
                self.add_vms()
            }
            Focus::Repetitions | Focus::Return | Focus::Namesakes | Focus::Limits => return self.write_close_case(),
        };
        self.add_events_of_sanlock_5();
        if self.focus != Focus::Failover {
            self.add_workload(length);
            self.add_faults(length);
        }

        let heals = self.heals && !dice.one_in(4);
        let run = Table::new("[run]").time("duration", (self.cluster.joined() + length).next_multiple_of(SECOND));
        self.add(run.maybe("heal", (!heals && !self.focus.has_vms()).then_some(false)));
        // Equal host ids break assumption A9, but `hardened` is built to keep such hosts apart.
        self.add(Table::new("[expect]").flag("beyond", self.focus == Focus::OneHostId));
    }
}
