//! The hosts and the lease areas of a scenario. Their plans may contain ranges, from which each seed draws a value.

use crate::profile::ProfileName;
use crate::random::{Range, Signed};
use lease_core::format::{Geometry, LeaseFormat, Name};
use model::setup::Device;

/// The maximum length of a host name. sanlock writes so many bytes of it into a lease, followed by a zero.
pub const HOST_NAME_MAX: usize = Name::LENGTH - 1;

/// The configuration of a host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HostPlan {
    /// A short name, such as `A`.
    pub label: String,
    /// The name that the host writes into its delta leases. Unique, unless the scenario leaves the fault model.
    pub host_name: String,
    /// The host id in all lockspaces that `ids` does not contain.
    pub host_id: u64,
    /// The index of each lockspace in which the host does not have `host_id`, and its host id there.
    pub ids: Vec<(u8, u64)>,
    /// How many times the host joined each lockspace before the run.
    pub generation: u64,
    /// In seconds.
    pub io_timeout: Range,
    /// The fire timeout of the watchdog, in seconds. A host whose range equals that of the first host gets the value
    /// that was drawn for the first host. `None`: 60.
    pub watchdog: Option<Range>,
    /// How the watchdog device behaves.
    pub device: Device,
    /// Whether sanlock uses a watchdog.
    pub use_watchdog: bool,
    /// Whether the host's joins ask for the watchdog. Only sanlock 5 can join without it.
    pub join_watchdog: bool,
    /// The time between two renewals, as a multiple of io_timeout: 2 as in sanlock, unless the scenario defines a state
    /// space to search.
    pub renewal_interval: u64,
    /// The time from the last renewal to the failure of a lockspace, as a multiple of io_timeout: 8 as in sanlock,
    /// unless the scenario defines a state space to search.
    pub failure_age: u64,
    /// The engine of this host. `None`: the engine under test.
    pub profile: Option<ProfileName>,
    /// The release of sanlock with which the host starts, as its profile. Under `hardened` it only limits the formats
    /// that the host can use. `None`: that of the engine under test.
    pub release: Option<ProfileName>,
    /// The seconds between two tests by wdmd.
    pub test_interval: u64,
    /// The seconds between SIGTERM and SIGKILL.
    pub kill_grace: u64,
    /// How much faster than true time the clock runs, in parts per million.
    pub drift_ppm: Signed,
    /// The time that the clock shows at the start, in microseconds.
    pub clock: Range,
    /// The number of worker threads of the daemon.
    pub workers: u8,
    /// How many seconds a renewal waits for the read of the previous renewal. `None`: io_timeout.
    pub read_extend: Option<u64>,
    /// When the host is switched on, in microseconds from the start.
    pub starts: Range,
}

impl HostPlan {
    /// Returns the host id in a lockspace, which is given by its index.
    #[inline]
    pub fn host_id_in(&self, lockspace: usize) -> u64 {
        let own = self.ids.iter().find(|(index, _)| usize::from(*index) == lockspace);
        own.map_or(self.host_id, |(_, id)| *id)
    }
}

/// The configuration of a lockspace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LockspacePlan {
    pub name: String,
    /// The index of the storage that contains the lockspace and its resources.
    pub storage: u8,
    /// The byte offset of the area.
    pub offset: u64,
    pub geometry: Geometry,
    /// The kind of lease of the lockspace and its resources.
    pub format: LeaseFormat,
}

/// The configuration of a resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResourcePlan {
    pub name: String,
    /// The index of the lockspace.
    pub lockspace: u8,
    /// The byte offset of the area.
    pub offset: u64,
    pub geometry: Geometry,
    /// How many hosts take part in ballots. 0: as many as fit into the area.
    pub num_hosts: u64,
    /// How many times the resource was acquired before the run.
    pub version: u64,
}

/// The configuration of a resource index.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IndexPlan {
    /// The index of the lockspace.
    pub lockspace: u8,
    /// The byte offset of the index. Its private lease and the areas of its resources follow.
    pub offset: u64,
    /// How many resources fit into the index.
    pub max_resources: u32,
}

/// Returns the default label of the host with this index: A, B, .. Z, and then H27, H28, ..
pub fn default_label(index: usize) -> String {
    match u8::try_from(index) {
        Ok(index @ 0..26) => char::from(b'A' + index).to_string(),
        _ => format!("H{}", index + 1),
    }
}
