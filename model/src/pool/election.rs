//! Which host oVirt's manager takes for the pool manager. The manager elects a host only when it knows that no host has
//! this role. The simulator and the checker share these rules.

use crate::setup::Host;

/// What the agent of a host reports about itself.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Role {
    /// The host is not the pool manager.
    Free,
    /// The host waits for the pool manager's lease, or is about to give the role up.
    Changing,
    /// The host is the pool manager.
    Acquired,
}

/// The host that is the pool manager or was ordered to become it, according to oVirt's manager. `None`: no host is
/// elected.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Elected(pub Option<Host>);

impl Elected {
    /// Updates the elected host after the host `by` has reported its role. Returns whether `by` must give the role up,
    /// because another host is elected.
    pub fn reported(&mut self, by: Host, role: Role) -> bool {
        match role {
            // A host without the role is no longer elected, just like a host that is off.
            Role::Free => self.host_off(by),
            Role::Changing => {}
            // If no host is elected, the manager accepts the host that reports.
            Role::Acquired => return *self.0.get_or_insert(by) != by,
        }
        false
    }

    /// Handles the news that a host is not the pool manager: power management or a person says that it is off, or
    /// sanlock knows no live owner of the lease. If that host was elected, no host is elected any more.
    pub fn host_off(&mut self, host: Host) {
        self.0.take_if(|elected| *elected == host);
    }
}
