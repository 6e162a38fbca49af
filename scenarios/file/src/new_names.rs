//! The names that a script gives to resources by a rename. Later events can ask for a lease under such a name.

use crate::cluster::{LockspacePlan, ResourcePlan};
use crate::commands::ClientCommand;
use crate::scenario::Command;
use lease_core::api::Request;
use lease_core::format::Name;

/// Each new name, with the index of its resource. In a lockspace, a name stands for the first resource that has it.
#[derive(Default)]
pub struct NewNames(pub Vec<(u16, Name)>);

impl NewNames {
    /// Adds the name that a command gives to a resource, if it is a rename.
    pub fn note(&mut self, command: &Command, lockspaces: &[LockspacePlan], resources: &[ResourcePlan]) {
        let (resource, name) = match command {
            Command::Client(_, ClientCommand::Rename { resource, name }) => (Some(*resource), name),
            Command::Ask(_, Request::Rename { lockspace, resource, renamed }) => {
                let lockspace = lockspaces.iter().position(|plan| plan.name.as_bytes() == lockspace.text());
                (lockspace.and_then(|lockspace| self.find(lockspace as u8, resource, resources)), renamed)
            }
            _ => return,
        };
        let Some(resource) = resource else { return };
        let lockspace = resources[usize::from(resource)].lockspace;
        let is_first_name = resources.iter().any(|it| it.lockspace == lockspace && it.name.as_bytes() == name.text());
        if !is_first_name && self.find(lockspace, name, resources).is_none() {
            self.0.push((resource, *name));
        }
    }

    /// Returns the index of the resource that has got this name in a lockspace.
    pub(crate) fn find(&self, lockspace: u8, name: &Name, resources: &[ResourcePlan]) -> Option<u16> {
        let is_meant = |it: &&(u16, Name)| it.1.same(name) && resources[usize::from(it.0)].lockspace == lockspace;
        self.0.iter().find(is_meant).map(|(resource, _)| *resource)
    }
}
