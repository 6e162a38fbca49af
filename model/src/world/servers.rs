//! Disks that a host serves.

use super::World;
use crate::action::Part;
use crate::setup::Host;
use lease_core::api::DiskId;

impl World {
    /// Names the host that serves each disk. A new world has none.
    #[doc(hidden)]
    pub fn with_servers(self, server_of: impl Fn(usize) -> Option<Host>) -> World {
        let served = (0..self.setup.disks.len()).filter_map(|disk| Some((DiskId(disk as u8), server_of(disk)?)));
        World { servers: served.collect(), ..self }
    }

    /// Whether a host serves this disk, and is off or frozen.
    #[doc(hidden)]
    pub fn is_server_away(&self, disk: DiskId) -> bool {
        self.servers
            .get(&disk)
            .is_some_and(|host| !self.is_up(*host) || self.stalled_since(*host, Part::Host).is_some())
    }
}
