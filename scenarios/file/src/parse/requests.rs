//! Turns requests that a script writes as in a trace, such as `do = "A.0 acquire LS R1 shared"`, into commands.
//!
//! A `Request` goes to the lease daemon, and has names and places (a disk and an offset). A `Command` is a step of the
//! scenario's script, and has indices instead. The sender is a client process (`A.0`), or the administrator's agent on
//! the host.

use super::cast::Cast;
use crate::commands::{AdminCommand, ClientCommand};
use crate::scenario::Command;
use lease_core::api::{DiskId, Place, Request};
use lease_core::format::Name;
use lease_core::numbers::HostId;
use model::text::{Places, label, parse_request};

/// Returns whether the value of `do` is a request as in a trace: it begins with a process (`A.0`) or an agent
/// (`A agent`). Any other value is meant to be a single verb.
pub(super) fn is_request_line(text: &str) -> bool {
    text.trim()
        .split_once(' ')
        .is_some_and(|(subject, rest)| subject.contains('.') || rest.trim_start().starts_with("agent"))
}

impl Cast<'_> {
    /// Parses a line such as `A.0 acquire LS R1` or `A agent join LS`. Returns the index of the host, and the command.
    pub(super) fn request_of_line(&self, line: &str) -> Result<(u8, Command), String> {
        let (subject, rest) = line.trim().split_once(' ').unwrap_or_default();
        let (host, process, request) = match subject.split_once('.') {
            None => (subject, None, rest.trim_start().trim_start_matches("agent")),
            Some((host, number)) => (host, Some(self.parse_process(number)?), rest),
        };
        let index = label(host).and_then(|label| self.hosts.index(&label));
        let host = index.ok_or_else(|| format!("expected a host of this scenario, found {host:?}"))? as u8;
        let command = match (process, request.trim()) {
            // These two are no requests to the daemon.
            (Some(process), "spawn") => Command::Spawn(process),
            (Some(process), "exit") => Command::Exit(process),
            _ => self.parse_command(host, process, request)?,
        };
        Ok((host, command))
    }

    /// Parses the number of a client process. The first numbers belong to the virtual machines, and are errors here.
    fn parse_process(&self, number: &str) -> Result<u16, String> {
        let (first, last) = (self.vms.len() as u16, self.last_process());
        let process = number.parse().ok().filter(|process| (first..=last).contains(process));
        process.ok_or_else(|| format!("expected a process from {first} to {last}, found {number:?}"))
    }

    /// Parses a request without its sender, such as `acquire LS R1`, into a command. The sender is `process`, or the
    /// host's agent if that is `None`.
    pub(super) fn parse_command(&self, host: u8, process: Option<u16>, text: &str) -> Result<Command, String> {
        let scope = HostScope { cast: self, host };
        let request = parse_request(text, &scope)?;
        match process {
            // The other commands have the first name of their resource.
            _ if scope.has_other_name(process, &request)? => Ok(Command::Ask(process, request)),
            Some(process) => scope.process_command(process, request),
            None => scope.agent_command(request),
        }
    }
}

/// Resolves the names and places in the requests of one host.
struct HostScope<'a> {
    cast: &'a Cast<'a>,
    /// The index of the host that sends the requests.
    host: u8,
}

impl HostScope<'_> {
    /// Whether a request that its sender can send has a name that an earlier event gives to a resource, or one with bytes
    /// after its zero. Fails if it then has another place than that resource.
    fn has_other_name(&self, process: Option<u16>, request: &Request) -> Result<bool, String> {
        let (space, name, place) = match (process, request) {
            (Some(_), Request::Acquire { lockspace, resource, place, .. })
            | (None, Request::Call { lockspace, resource, place, .. }) => (lockspace, resource, Some(*place)),
            (
                Some(_),
                Request::Release { lockspace, resource }
                | Request::Convert { lockspace, resource, .. }
                | Request::Rename { lockspace, resource, .. }
                | Request::GetLvb { lockspace, resource }
                | Request::SetLvb { lockspace, resource, .. },
            ) => (lockspace, resource, None),
            _ => return Ok(false),
        };
        let is_new = self.cast.new_names.find(self.lockspace_index(space)?, name, self.cast.plans.resources).is_some();
        if !is_new && Name::new(name.text()) == Some(*name) {
            return Ok(false);
        }
        match place {
            Some(place) => self.resource_index_at(space, name, place)?,
            None => self.resource_index(space, name)?,
        };
        Ok(true)
    }

    /// Turns a request of a process into the command of a script. Returns an error if only agents can send it.
    fn process_command(&self, process: u16, request: Request) -> Result<Command, String> {
        let command = match request {
            Request::Release { lockspace, resource } => {
                return Ok(Command::Release(process, self.resource_index(&lockspace, &resource)?));
            }
            Request::RegEvent { lockspace } => return Ok(Command::Listen(process, self.lockspace_index(&lockspace)?)),
            Request::Acquire { lockspace, resource, terms, place } => ClientCommand::Acquire {
                resource: self.resource_index_at(&lockspace, &resource, place)?,
                terms,
                as_known: false,
            },
            Request::Convert { lockspace, resource, mode, nowait } => {
                ClientCommand::Convert { resource: self.resource_index(&lockspace, &resource)?, mode, nowait }
            }
            Request::Rename { lockspace, resource, renamed } => {
                ClientCommand::Rename { resource: self.resource_index(&lockspace, &resource)?, name: renamed }
            }
            Request::GetLvb { lockspace, resource } => {
                ClientCommand::GetLvb { resource: self.resource_index(&lockspace, &resource)? }
            }
            Request::SetLvb { lockspace, resource, value } => {
                // A script holds the value as a `u64`. A shorter value is filled with zeros.
                let mut bytes = [0; 8];
                let room = bytes.get_mut(..value.len());
                room.ok_or_else(|| format!("expected at most 8 bytes, found {}", value.len()))?.copy_from_slice(&value);
                ClientCommand::SetLvb {
                    resource: self.resource_index(&lockspace, &resource)?,
                    value: u64::from_le_bytes(bytes),
                }
            }
            Request::Inquire => ClientCommand::Inquire,
            Request::Restrict(signals) => ClientCommand::Restrict(signals),
            // No other command can express these, so the request is sent as it is.
            Request::EndEvent { .. } | Request::SetKillpath(_) => return Ok(Command::Ask(Some(process), request)),
            _ => {
                return Err(
                    "expected a request of a process, found one of an agent, as in \"A agent join LS\"".to_owned()
                );
            }
        };
        Ok(Command::Client(process, command))
    }

    /// Turns a request of an agent into the command of a script. Returns an error if only processes can send it, or if
    /// it does not fit the scenario.
    fn agent_command(&self, request: Request) -> Result<Command, String> {
        let plans = self.cast.plans;
        Ok(match request {
            Request::AddLockspace { name, host_id, place, io_timeout } => {
                self.join_command(&name, host_id, place, io_timeout)?
            }
            Request::RemLockspace { name, unused: false } => Command::Leave(self.lockspace_index(&name)?),
            Request::RemLockspace { name, unused: true } => {
                Command::Admin(AdminCommand::LeaveUnused(self.lockspace_index(&name)?))
            }
            Request::SetConfig { lockspace, setting } => {
                Command::Admin(AdminCommand::Config(self.lockspace_index(&lockspace)?, setting))
            }
            Request::Shutdown { force, wait } => Command::Admin(AdminCommand::Shutdown { force, wait }),
            Request::InquireLockspace { name, wait } => {
                Command::Admin(AdminCommand::InquireLockspace { lockspace: self.lockspace_index(&name)?, wait })
            }
            // `Command::Call` has no flag `next`: it sets the flag exactly if the version is 0.
            Request::Call { lockspace, resource, place, lver, next, force_mode } if next == (lver.0 == 0) => {
                Command::Call {
                    resource: self.resource_index_at(&lockspace, &resource, place)?,
                    lver: lver.0,
                    force_mode,
                }
            }
            // `Command::Examine` is about all resources, for which the empty name stands.
            Request::Examine { lockspace, resource } if resource == Name::EMPTY => {
                Command::Examine(self.lockspace_index(&lockspace)?)
            }
            Request::SetEvent { lockspace, host_id, event, terms } => {
                let lockspace = self.lockspace_index(&lockspace)?;
                // `Command::SetEvent` names a host. If no host has this host id, the request is sent as it is.
                let to = plans.hosts.iter().position(|host| host.host_id_in(lockspace.into()) == host_id.0);
                to.map_or(Command::Ask(None, request), |to| Command::SetEvent { lockspace, to: to as u8, event, terms })
            }
            Request::MarkDead { lockspace, host_id, generation } => {
                let lockspace = self.lockspace_index(&lockspace)?;
                // As with an event, the request is sent as it is if no other host has this host id.
                let mut others = (0..).zip(plans.hosts).filter(|(index, _)| *index != self.host);
                others.find(|(_, host)| host.host_id_in(lockspace.into()) == host_id.0).map_or(
                    Command::Ask(None, request),
                    |(dead, _)| {
                        Command::Admin(AdminCommand::MarkDead { lockspace, dead, generation: Some(generation.0) })
                    },
                )
            }
            Request::Index { place, direct: false, operation, .. } => {
                let index = plans.indices.iter().position(|index| self.place(index.lockspace, index.offset) == place);
                Command::Index(index.ok_or("expected the place of an [[index]], found another")? as u8, operation)
            }
            // No other command can express these, so the request is sent as it is. `None`: the agent sends it.
            Request::Call { .. }
            | Request::Examine { .. }
            | Request::Index { .. }
            | Request::GetHosts { .. }
            | Request::ReadOwners { .. }
            | Request::ReadLockspace { .. } => Command::Ask(None, request),
            _ => return Err("expected a request of an agent, found one of a process, as in \"A.0 inquire\"".to_owned()),
        })
    }

    /// Turns a request to add a lockspace into a plain join if it has the values that the scenario configures for the
    /// host. Another host id or offset makes it a `join-as`. Another io_timeout or disk is an error.
    fn join_command(&self, name: &Name, host_id: HostId, place: Place, io_timeout: u32) -> Result<Command, String> {
        let lockspace = self.lockspace_index(name)?;
        let own_values = Places::join(self, name);
        if own_values == Some((host_id, io_timeout, place)) {
            return Ok(Command::Join(lockspace));
        }
        // Zero stands for the io_timeout that the seed draws.
        let has_own_timeout = io_timeout == 0;
        if has_own_timeout && own_values.is_some_and(|(.., own_place)| own_place.disk == place.disk) {
            let (host_id, offset) = (Some(host_id.0), Some(place.offset));
            return Ok(Command::Admin(AdminCommand::JoinAs { lockspace, host_id, offset }));
        }
        Err("expected the io_timeout and the disk of this scenario, found others".to_owned())
    }

    fn lockspace_index(&self, name: &Name) -> Result<u8, String> {
        let index = self.cast.plans.lockspaces.iter().position(|space| space.name.as_bytes() == name.text());
        Ok(index.ok_or_else(|| format!("expected a lockspace of this scenario, found \"{name}\""))? as u8)
    }

    fn resource_index(&self, space: &Name, name: &Name) -> Result<u16, String> {
        let (cast, lockspace) = (self.cast, self.lockspace_index(space)?);
        let index = cast.by_name.get(&(lockspace, name.text())).copied();
        let index = index.or_else(|| cast.new_names.find(lockspace, name, cast.plans.resources));
        index.ok_or_else(|| format!("expected a resource of {space}, found \"{name}\""))
    }

    /// Returns the index of a resource, and checks that the scenario has the resource at `place`.
    fn resource_index_at(&self, space: &Name, name: &Name, place: Place) -> Result<u16, String> {
        let lease = self.resource_index(space, name)?;
        (self.resource(space, name) == Some(place))
            .then_some(lease)
            .ok_or_else(|| format!("expected the place of {name}, found another"))
    }

    /// Returns the place of an offset on the disk that contains this lockspace.
    fn place(&self, lockspace: u8, offset: u64) -> Place {
        Place { disk: DiskId(self.cast.plans.lockspaces[usize::from(lockspace)].storage), offset }
    }
}

impl Places for HostScope<'_> {
    /// Returns the host id, the io_timeout and the place with which the host joins a lockspace. The io_timeout is 0,
    /// which stands for the value that each seed draws. `None`: the scenario has no such lockspace.
    fn join(&self, space: &Name) -> Option<(HostId, u32, Place)> {
        let (space, plans) = (self.lockspace_index(space).ok()?, self.cast.plans);
        let host_id = plans.hosts[usize::from(self.host)].host_id_in(space.into());
        Some((HostId(host_id), 0, self.place(space, plans.lockspaces[usize::from(space)].offset)))
    }

    /// Returns the place of a resource. `None`: the scenario does not have it.
    fn resource(&self, space: &Name, name: &Name) -> Option<Place> {
        let plan = &self.cast.plans.resources[usize::from(self.resource_index(space, name).ok()?)];
        Some(self.place(plan.lockspace, plan.offset))
    }

    /// Returns the place of the first resource index in a lockspace. `None`: the lockspace is unknown, or has no index.
    fn index(&self, space: &Name) -> Option<Place> {
        let space = self.lockspace_index(space).ok()?;
        self.cast
            .plans
            .indices
            .iter()
            .find(|index| index.lockspace == space)
            .map(|index| self.place(space, index.offset))
    }

    /// Returns the number of disks: one for each storage of the scenario.
    fn disks(&self) -> usize {
        self.cast.plans.storages.len()
    }
}
