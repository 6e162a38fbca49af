//! Requests in a script, written as in a trace: `do = "A.0 acquire LS R1 shared"`.

use super::cast::Cast;
use crate::file::commands::{AdminCommand, ClientCommand};
use crate::file::scenario::Command;
use lease_core::api::{DiskId, Place, Request};
use lease_core::format::Name;
use lease_core::numbers::HostId;
use model::text::{Places, label, parse_request};

/// Whether the text begins with a process or an agent. Any other text is meant to be one word.
pub(super) fn is_line(text: &str) -> bool {
    text.trim()
        .split_once(' ')
        .is_some_and(|(subject, rest)| subject.contains('.') || rest.trim_start().starts_with("agent"))
}

impl Cast<'_> {
    /// Returns the host and the command of a line.
    pub(super) fn request_of_line(&self, line: &str) -> Result<(u8, Command), String> {
        let (subject, rest) = line.trim().split_once(' ').unwrap_or_default();
        let (host, process, request) = match subject.split_once('.') {
            None => (subject, None, rest.trim_start().trim_start_matches("agent")),
            Some((host, number)) => {
                let (first, last) = (self.vms.len() as u16, self.last_process());
                let process = number.parse().ok().filter(|process| (first..=last).contains(process));
                (
                    host,
                    Some(
                        process
                            .ok_or_else(|| format!("expected a process from {first} to {last}, found {number:?}"))?,
                    ),
                    rest,
                )
            }
        };
        let index = label(host).and_then(|label| self.hosts.index(&label));
        let host = index.ok_or_else(|| format!("expected a host of this scenario, found {host:?}"))? as u8;
        Ok((
            host,
            match (process, request.trim()) {
                (Some(process), "spawn") => Command::Spawn(process),
                (Some(process), "exit") => Command::Exit(process),
                _ => self.request(host, process, request)?,
            },
        ))
    }

    /// Reads a request from its verb on. Without a process it is one of the host's agent.
    pub(super) fn request(&self, host: u8, process: Option<u16>, text: &str) -> Result<Command, String> {
        let of = OfHost { cast: self, host };
        let request = parse_request(text, &of)?;
        match process {
            Some(process) => of.of_process(process, request),
            None => of.of_agent(request),
        }
    }
}

struct OfHost<'a> {
    cast: &'a Cast<'a>,
    host: u8,
}

impl OfHost<'_> {
    fn of_process(&self, process: u16, request: Request) -> Result<Command, String> {
        let command = match request {
            Request::Release { lockspace, resource } => {
                return Ok(Command::Release(process, self.lease(&lockspace, &resource)?));
            }
            Request::RegEvent { lockspace } => return Ok(Command::Listen(process, self.space(&lockspace)?)),
            Request::Acquire { lockspace, resource, terms, place } => ClientCommand::Acquire {
                resource: self.lease_at(&lockspace, &resource, place)?,
                terms,
                as_known: false,
            },
            Request::Convert { lockspace, resource, mode, nowait } => {
                ClientCommand::Convert { resource: self.lease(&lockspace, &resource)?, mode, nowait }
            }
            Request::Rename { lockspace, resource, renamed } => {
                ClientCommand::Rename { resource: self.lease(&lockspace, &resource)?, name: renamed }
            }
            Request::GetLvb { lockspace, resource } => {
                ClientCommand::GetLvb { resource: self.lease(&lockspace, &resource)? }
            }
            Request::SetLvb { lockspace, resource, value } => {
                let mut bytes = [0; 8];
                let room = bytes.get_mut(..value.len());
                room.ok_or_else(|| format!("expected at most 8 bytes, found {}", value.len()))?.copy_from_slice(&value);
                ClientCommand::SetLvb { resource: self.lease(&lockspace, &resource)?, value: u64::from_le_bytes(bytes) }
            }
            Request::Inquire => ClientCommand::Inquire,
            Request::Restrict(signals) => ClientCommand::Restrict(signals),
            Request::EndEvent { .. } | Request::SetKillpath(_) => return Ok(Command::Ask(Some(process), request)),
            _ => {
                return Err(
                    "expected a request of a process, found one of an agent, as in \"A agent join LS\"".to_owned()
                );
            }
        };
        Ok(Command::Client(process, command))
    }

    fn of_agent(&self, request: Request) -> Result<Command, String> {
        let plans = self.cast.plans;
        Ok(match request {
            Request::AddLockspace { name, host_id, place, io_timeout } => {
                let lockspace = self.space(&name)?;
                match self.join(&name) {
                    usual if usual == Some((host_id, io_timeout, place)) => Command::Join(lockspace),
                    Some((.., usual)) if io_timeout == 0 && usual.disk == place.disk => {
                        Command::Admin(AdminCommand::JoinAs {
                            lockspace,
                            host_id: Some(host_id.0),
                            offset: Some(place.offset),
                        })
                    }
                    _ => return Err("expected the io_timeout and the disk of this scenario, found others".to_owned()),
                }
            }
            Request::RemLockspace { name, unused: false } => Command::Leave(self.space(&name)?),
            Request::RemLockspace { name, unused: true } => {
                Command::Admin(AdminCommand::LeaveUnused(self.space(&name)?))
            }
            Request::SetConfig { lockspace, setting } => {
                Command::Admin(AdminCommand::Config(self.space(&lockspace)?, setting))
            }
            Request::Shutdown { force, wait } => Command::Admin(AdminCommand::Shutdown { force, wait }),
            Request::InquireLockspace { name, wait } => {
                Command::Admin(AdminCommand::InquireLockspace { lockspace: self.space(&name)?, wait })
            }
            Request::Call { lockspace, resource, place, lver, next, force_mode } if next == (lver.0 == 0) => {
                Command::Call { resource: self.lease_at(&lockspace, &resource, place)?, lver: lver.0, force_mode }
            }
            Request::Examine { lockspace, resource } if resource == Name::EMPTY => {
                Command::Examine(self.space(&lockspace)?)
            }
            Request::SetEvent { lockspace, host_id, event, terms } => {
                let lockspace = self.space(&lockspace)?;
                let to = plans.hosts.iter().position(|host| host.host_id_in(lockspace.into()) == host_id.0);
                to.map_or(Command::Ask(None, request), |to| Command::SetEvent { lockspace, to: to as u8, event, terms })
            }
            Request::Index { place, direct: false, operation, .. } => {
                let index = plans.indices.iter().position(|index| self.place(index.lockspace, index.offset) == place);
                Command::Index(index.ok_or("expected the place of an [[index]], found another")? as u8, operation)
            }
            Request::Call { .. }
            | Request::Examine { .. }
            | Request::Index { .. }
            | Request::GetHosts { .. }
            | Request::ReadOwners { .. }
            | Request::ReadLockspace { .. } => Command::Ask(None, request),
            _ => return Err("expected a request of an agent, found one of a process, as in \"A.0 inquire\"".to_owned()),
        })
    }

    fn space(&self, name: &Name) -> Result<u8, String> {
        let index = self.cast.plans.lockspaces.iter().position(|space| space.name.as_bytes() == name.text());
        Ok(index.ok_or_else(|| format!("expected a lockspace of this scenario, found \"{name}\""))? as u8)
    }

    fn lease(&self, space: &Name, name: &Name) -> Result<u16, String> {
        let index = self.cast.by_name.get(&(self.space(space)?, name.text())).copied();
        index.ok_or_else(|| format!("expected a resource of {space}, found \"{name}\""))
    }

    fn lease_at(&self, space: &Name, name: &Name, place: Place) -> Result<u16, String> {
        let lease = self.lease(space, name)?;
        (self.resource(space, name) == Some(place))
            .then_some(lease)
            .ok_or_else(|| format!("expected the place of {name}, found another"))
    }

    fn place(&self, lockspace: u8, offset: u64) -> Place {
        Place { disk: DiskId(self.cast.plans.lockspaces[usize::from(lockspace)].storage), offset }
    }
}

impl Places for OfHost<'_> {
    /// Each seed draws the io_timeout, so zero stands for it.
    fn join(&self, space: &Name) -> Option<(HostId, u32, Place)> {
        let (space, plans) = (self.space(space).ok()?, self.cast.plans);
        let host_id = plans.hosts[usize::from(self.host)].host_id_in(space.into());
        Some((HostId(host_id), 0, self.place(space, plans.lockspaces[usize::from(space)].offset)))
    }

    fn resource(&self, space: &Name, name: &Name) -> Option<Place> {
        let plan = &self.cast.plans.resources[usize::from(self.lease(space, name).ok()?)];
        Some(self.place(plan.lockspace, plan.offset))
    }

    fn index(&self, space: &Name) -> Option<Place> {
        let space = self.space(space).ok()?;
        self.cast
            .plans
            .indices
            .iter()
            .find(|index| index.lockspace == space)
            .map(|index| self.place(space, index.offset))
    }

    fn disks(&self) -> usize {
        self.cast.plans.storages.len()
    }
}
