//! The status of the daemon, as an operator can ask for it. These are plain values: no decision depends on them.
//!
//! The values are copied from the engine's state, which has only what its decisions need. Programs that also show the
//! time and result of the last attempts, or the history of renewals, can collect these from the events.

use super::lockspace::{List, Lockspace};
use super::{Command, Engine};
use crate::Refusal;
use crate::api::{ClientId, HostStatus, LsId, Mode, Place, Restricted};
use crate::format::{Geometry, Name};
use crate::numbers::{Generation, HostId, Lver, Second, Stamp, Time};
use alloc::vec::Vec;

/// The daemon's list that contains a lockspace or resource, as `status -D` prints it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ListName {
    /// Lockspaces in use.
    Spaces,
    /// Resources that are held.
    Held,
    /// Lockspaces that are being joined, or resources that are being acquired.
    Add,
    /// Lockspaces that are being left, or resources that are being released.
    Rem,
    /// Resources that a client left behind, so that another client can adopt them.
    Orphan,
}

/// The status of a lockspace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LockspaceInfo {
    /// The number of the lockspace in the engine.
    pub id: LsId,
    /// The name of the lockspace.
    pub name: Name,
    /// The host id that this host owns, or wants to own.
    pub host_id: HostId,
    /// The location of the area.
    pub place: Place,
    /// The list that contains the lockspace.
    pub list: ListName,
    /// The io_timeout in seconds.
    pub io_timeout: u64,
    /// The geometry. Before it was read: 512-byte sectors and 1 MiB areas.
    pub geometry: Geometry,
    /// The generation under which this host owns the host id. Zero before the join has ended.
    pub generation: Generation,
    /// Whether the daemon is killing the users. The lockspace then grants no more resources.
    pub killing: bool,
    /// Whether an administrator has declared that something other than a client uses the lockspace.
    pub used: bool,
    /// Whether an administrator has declared that the orphans in the lockspace are in use.
    pub used_by_orphans: bool,
    /// The result of the renewal that showed that the host id is lost. `None`: it is not lost.
    pub corrupt: Option<Refusal>,
    /// The second of the last successful renewal.
    pub last_success: Second,
    /// When the other hosts were last scanned.
    pub last_check: Second,
    /// The observations of each host.
    pub hosts: Vec<HostInfo>,
    /// The answer to a request for the states of the hosts.
    pub states: Result<Vec<HostStatus>, Refusal>,
}

/// A host as another host observes it: an entry of `host_status`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HostInfo {
    /// The host id whose record this is.
    pub host_id: HostId,
    /// When the record was last seen to change.
    pub last_live: Second,
    /// When the observer last examined requests because the observed host had notified it.
    pub last_req: Second,
    /// The owner that the record names.
    pub owner_id: HostId,
    /// The owner's generation.
    pub owner_generation: Generation,
    /// The owner's last stamp.
    pub timestamp: Stamp,
    /// The owner's io_timeout, in seconds.
    pub io_timeout: u64,
    /// The owner's name.
    pub owner_name: Name,
}

/// The status of a resource that the daemon holds, acquires or releases.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ResourceInfo {
    /// The list that contains the resource.
    pub list: ListName,
    /// The name of the lockspace.
    pub lockspace: Name,
    /// The name of the resource.
    pub resource: Name,
    /// The location of the area.
    pub place: Place,
    /// The geometry of the area.
    pub geometry: Geometry,
    /// The mode of the hold.
    pub mode: Mode,
    /// The version. Zero: there is none yet, or it is no longer known.
    pub lver: Lver,
    /// The client. `None`: it is gone.
    pub client: Option<ClientId>,
}

/// The status of a client that has sent a request or was signalled.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClientInfo {
    /// Whether a command of the client is running or queued.
    pub command: bool,
    /// Whether the connection has closed without an exit of the process.
    pub hung_up: bool,
    /// The signals that must not be sent to the client.
    pub restricted: Restricted,
    /// The number of signals since the client last held nothing.
    pub kill_count: u32,
    /// When the last of these signals was sent.
    pub kill_last: Second,
}

#[doc(hidden)]
impl Engine {
    /// Returns the status of the lockspaces: first those in use, then those being joined, then those being left.
    pub fn told_lockspaces(&self, now: Time) -> Vec<LockspaceInfo> {
        let info = |index: usize, lockspace: &Lockspace| LockspaceInfo {
            id: LsId(index as u8),
            name: lockspace.name,
            host_id: lockspace.host_id,
            place: lockspace.place,
            list: match lockspace.list {
                List::Spaces => ListName::Spaces,
                List::Add => ListName::Add,
                List::Rem => ListName::Rem,
            },
            io_timeout: lockspace.io_timeout,
            geometry: lockspace.geometry,
            generation: lockspace.generation,
            killing: lockspace.killing,
            used: lockspace.used,
            used_by_orphans: lockspace.used_by_orphans,
            corrupt: lockspace.corrupt,
            last_success: lockspace.last_success,
            last_check: lockspace.table.last_check,
            hosts: lockspace.table.host_infos(),
            states: self.reported_host_states(now, lockspace),
        };
        let numbered = self.lockspaces.iter().enumerate();
        let mut lockspaces: Vec<LockspaceInfo> =
            numbered.filter_map(|(index, lockspace)| Some(info(index, lockspace.as_ref()?))).collect();
        lockspaces.sort_by_key(|lockspace| lockspace.list);
        lockspaces
    }

    /// Returns the status of the resources: first those held, once for each share of a client, then those being
    /// acquired, those that workers or the resource thread are releasing, and the orphans.
    pub fn told_resources(&self) -> Vec<ResourceInfo> {
        let mut resources = Vec::new();
        let mut add = |list, token: &super::resource::Token, mode, lver, client| {
            let (lockspace, resource) = token.key;
            let (place, geometry) = (token.place, token.geometry);
            resources.push(ResourceInfo { list, lockspace, resource, place, geometry, mode, lver, client });
        };
        for (client, won) in self.resources.held() {
            add(ListName::Held, &won.token, won.mode, won.lver(), Some(client));
        }
        for command in self.workers.iter().flatten() {
            // A resource that is being converted is listed as held. Any other acquire has no version yet, hence 0.
            if let Command::Acquire(acquire) = command
                && acquire.converts.is_none()
            {
                add(
                    ListName::Add,
                    &acquire.token,
                    acquire.terms.mode,
                    Lver(0),
                    (!acquire.client_gone).then_some(acquire.client),
                );
            }
        }
        for command in self.workers.iter().flatten() {
            if let Command::Release { client, release, .. } = command {
                add(ListName::Rem, &release.token, release.mode(), release.lver(), *client);
            }
        }
        // Releases in the background and orphans have no client.
        let waiting = self.background.waiting.iter().map(|(_, _, release)| release);
        for release in self.background.running.iter().map(|release| release.as_ref()).chain(waiting) {
            add(ListName::Rem, &release.token, release.mode(), release.lver(), None);
        }
        for won in self.resources.orphans() {
            add(ListName::Orphan, &won.token, won.mode, won.lver(), None);
        }
        resources
    }

    /// Returns the status of a client. `None`: the engine knows nothing about it.
    pub fn client_info(&self, client: ClientId) -> Option<ClientInfo> {
        let client = self.clients.get(&client)?;
        let super::recovery::Client { command, hung_up, signals, last_signal, restricted, .. } = *client;
        Some(ClientInfo { command, hung_up, restricted, kill_count: signals, kill_last: last_signal })
    }

    /// Returns the states of a lockspace's hosts as a client would receive them. Refuses if the lockspace is not
    /// joined, or was not scanned yet.
    fn reported_host_states(&self, now: Time, lockspace: &Lockspace) -> Result<Vec<HostStatus>, Refusal> {
        match self.host_states(now, &lockspace.name)? {
            crate::api::Answer::Hosts(hosts) => Ok(hosts),
            other => unreachable!("{other:?} is no answer about hosts"),
        }
    }
}
