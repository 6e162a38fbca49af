//! The facts of a scenario file for which the released types have no field. `Scenario` can get none. But programs cannot
//! name the type of the manager's settings, so the reader stores these facts there. Only `Scenario::extras` reads them.

use crate::file::forbidden::Forbidden;
use model::checker::contender::ContenderPlan;
use model::setup::HostSet;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Extras {
    /// Whether processes send their requests about leases on their registered connections, and not on second ones.
    pub(crate) asks_on_registered: bool,
    /// Whether a process asks for no lease after a join until all joined hosts list its host in `host_status`.
    pub(crate) waits_until_listed: bool,
    pub(crate) forbidden: Forbidden,
    /// Set in `world = "contender"`. `CheckPlan::plan` then says what the paths of that world do in the simulator.
    pub(crate) contender: Option<ContenderPlan>,
    /// The hosts to which the file gives a `name`.
    pub(crate) named_hosts: HostSet,
}
