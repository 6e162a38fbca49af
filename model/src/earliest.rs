//! The earliest of the deadlines of all hosts. Each step asks for it, and changes the deadline of one host at most. So
//! a tournament tree keeps the answer, and a step does not have to look at every host.

use crate::instant::Instant;
use crate::setup::{Host, Setup};

/// Whether a step at this time asserts that the kept deadlines are those of all hosts. The `dev` build does so at each
/// step of a small cluster. A large one takes one step in as many as it has hosts and leases, so that the cost of a step
/// does not grow with it.
#[inline(always)]
pub(crate) fn checks_caches(setup: &Setup, at: Instant) -> bool {
    const SMALL: usize = 32;
    let (hosts, leases) = (setup.hosts.len(), setup.resources.len());
    // Many steps come at round times, which are multiples of many sizes.
    let scattered = || at.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    cfg!(checks_itself) && (hosts.max(leases) <= SMALL || scattered().is_multiple_of((hosts + leases) as u64))
}

/// One deadline for each host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Earliest<T> {
    /// The root is node 1, and node `n` is the earlier of the nodes `2n` and `2n + 1`. The second half has the hosts in
    /// order, filled up to a power of two.
    nodes: Vec<T>,
}

impl<T: Ord + Copy> Earliest<T> {
    /// Gives each of these hosts the deadline `never`. No deadline may be later than that.
    pub(crate) fn new(hosts: usize, never: T) -> Earliest<T> {
        Earliest { nodes: vec![never; 2 * hosts.next_power_of_two()] }
    }

    pub(crate) fn of(&self, host: Host) -> T {
        self.nodes[self.node_of(host)]
    }

    #[inline]
    pub(crate) fn set(&mut self, host: Host, mut deadline: T) {
        let mut node = self.node_of(host);
        while node > 0 && self.nodes[node] != deadline {
            self.nodes[node] = deadline;
            deadline = deadline.min(self.nodes[node ^ 1]);
            node /= 2;
        }
    }

    #[inline]
    pub(crate) fn first(&self) -> T {
        self.nodes[1]
    }

    /// Returns the lowest host that has the earliest deadline.
    pub(crate) fn first_host(&self) -> Host {
        let (mut node, leaves) = (1, self.nodes.len() / 2);
        while node < leaves {
            node = 2 * node + usize::from(self.nodes[2 * node + 1] < self.nodes[2 * node]);
        }
        Host((node - leaves) as u8)
    }

    #[inline]
    fn node_of(&self, host: Host) -> usize {
        self.nodes.len() / 2 + usize::from(host.0)
    }
}
