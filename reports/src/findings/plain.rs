//! The conditions and the evidence of a finding, in sentences for a reader who does not know leaselab.

use super::conditions::{Clients, Need};
use super::table::{NO_WATCHDOG, SAME_NAME};
use super::{Finding, RestsOn};
use explain::weak_points::{Behaviour, WeakPoint};

impl Finding {
    /// Returns the sentences that say which setups and programs can be affected. Empty: all can. The faults that the
    /// finding needs are left out, because the steps of its run have them. So are the conditions that the texts of
    /// the `described` weak points have.
    pub(crate) fn who_is_affected(&self, described: &[WeakPoint]) -> Vec<String> {
        let mut sentences = Vec::new();
        let knows_name = described.iter().any(|point| point.switch() == Some(Behaviour::Rejoin));
        let needs = self.needs.iter().filter(|need| !(knows_name && **need == SAME_NAME));
        let conditions = needs.filter_map(|need| condition(*need)).collect::<Vec<_>>();
        if !conditions.is_empty() {
            sentences.push(format!("It can only happen if {}.", conditions.join(", and if ").replace('`', "")));
        }
        if let Some(programs) = programs(self.clients) {
            sentences.push(format!("It affects only {programs}."));
        }
        sentences
    }

    /// Returns the sentences that say what emulated hosts have shown, and what only a simulation has.
    pub(crate) fn beyond_the_sandbox(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.cluster.iter().any(|run| run.is_shown) {
            sentences.push("It was also seen on emulated hosts that run the real programs.".to_owned());
        }
        for run in self.cluster.iter().filter(|run| !run.is_shown) {
            sentences.push(format!("Emulated hosts with sanlock {} and LVM {} did not show it.", run.sanlock, run.lvm));
        }
        if self.rests_on != RestsOn::Sanlock && self.cluster.is_empty() {
            sentences.push("It depends on LVM's fencing, which was read from its source and never run.".to_owned());
        }
        sentences
    }
}

/// Returns a need as a clause that can follow "if". `None`: it is a fault, or the default of sanlock.
fn condition(need: Need) -> Option<&'static str> {
    match need {
        Need::Sanlock5 => Some("the hosts run sanlock 5.1.1"),
        Need::Classic => Some(
            "the hosts use Disk Paxos leases (sanlock 3 always does; sanlock 5 does unless it created the \
             lease itself on a disk that supports COMPARE AND WRITE)",
        ),
        Need::Caw => {
            Some("the hosts use compare-and-write leases, which sanlock 5 creates by default if the disk allows it")
        }
        Need::NoTimeout => Some("the leases are set never to expire"),
        Need::RareRenewals => {
            Some("io_timeout is at least half the watchdog timeout, which means 30 s or more by default")
        }
        Need::DuplicateHostId => Some("two hosts were given the same host id"),
        Need::Override(_, clause) => Some(clause),
        NO_WATCHDOG => Some("sanlock runs without a watchdog"),
        SAME_NAME => Some("sanlock is newer than 3.8.5, or has a fixed name (our_host_name in sanlock.conf)"),
        Need::Timeout | Need::Circumstance(..) => None,
    }
}

/// Names the programs that can meet a finding. `None`: all can.
fn programs(clients: Clients) -> Option<&'static str> {
    Some(match clients {
        Clients::All => return None,
        Clients::Lvmlockd => "shared LVM",
        Clients::Persistent => "programs whose leases outlive them, as those of shared LVM do",
        Clients::Sharing => "programs that hold a lease together with other hosts, as shared LVM does",
        Clients::SharingPersistently => {
            "hosts on which several programs share a lease that outlives them, so not shared LVM"
        }
        Clients::Renaming => "programs that use a lease after it was renamed, so not shared LVM",
        Clients::Converting => "programs that switch a lease between shared and exclusive, as shared LVM does",
        Clients::Adopting => "programs that adopt the leases of an exited program, as shared LVM can",
        Clients::Waiting => {
            "programs that wait until the lease of a silent host expires, as `sanlock client command` does. Shared LVM \
             does not wait"
        }
        Clients::WaitingOrSlow => {
            "programs that wait until the lease of a silent host expires, as `sanlock client command` does, and shared \
             LVM if its storage is very slow and io_timeout is 20 s or more"
        }
        Clients::Disconnecting => "programs that keep running after closing their connection to sanlock",
        Clients::PassingNumHosts => "programs that set sanlock's num_hosts, so neither shared LVM nor oVirt",
    })
}
