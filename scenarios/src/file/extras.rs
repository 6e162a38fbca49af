//! The facts of a scenario file for which the released types have no field.

use crate::file::forbidden::Forbidden;
use crate::file::scenario::Scenario;
use crate::file::vms::ManagerPlan;
use model::setup::{Host, HostSet};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Extras {
    /// Whether processes send their requests about leases on their registered connections, and not on second ones.
    pub(crate) asks_on_registered: bool,
    pub(crate) forbidden: Forbidden,
    /// The hosts to which the file gives a `name`.
    pub(crate) named_hosts: HostSet,
}

// `Scenario` can get no new field. But programs cannot name the type of the manager's settings, so that has one.
impl Scenario {
    pub(crate) fn extras(&self) -> &Extras {
        &self.manager.settings.extras
    }

    /// Whether the file gives this host its name. If not, leaselab has made one from its label.
    #[doc(hidden)]
    pub fn names_host(&self, host: Host) -> bool {
        self.extras().named_hosts.contains(host)
    }
}

impl Extras {
    /// Stores them for the scenario that gets this `manager`.
    pub(super) fn store(self, manager: &mut ManagerPlan) {
        manager.settings.extras = self;
    }
}
