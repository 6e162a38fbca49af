//! I-RESIDUE: the lease does not stay taken without a holder.
//!
//! The records show that if they name a host that has nothing left to do. The votes of a classic lease can block it in
//! more ways, so the space also watches each *lone* request: one during which nothing else happens.

use super::host::Client;
use super::monitor::{Broken, Monitor};
use super::{BLOCKS, Ballots, HostPart, Kind, LEADER, Move, PARTS, REFEREE, Stepped};
use crate::checker::counts;
use crate::history::Property;
use lease_core::api::Mode;
use lease_core::format::{HostBlock, Sector};

impl Ballots {
    /// Checks the parts after a step, and records a violation in their monitor.
    pub(super) fn check_residue(
        &self,
        before: &[u32; PARTS],
        parts: &mut [u32; PARTS],
        action: Move,
        stepped: &Stepped,
    ) {
        if self.referees.get(parts[REFEREE]).monitor.broken.is_some() || !counts(self.only, Property::Residue) {
            return;
        }
        let found = if self.context.format.is_caw() {
            self.find_claim(parts, action.host.into())
        } else {
            // Another host may still commit or overrule a claim, so all must be at rest.
            let hosts = if self.is_quiescent(parts) { self.host_count() } else { 0 };
            let claim = (0..hosts).find_map(|host| self.find_claim(parts, host));
            claim.or_else(|| self.follow_lone_request(before, parts, action, stepped))
        };
        if let Some(what) = found {
            self.mark_broken(parts, Broken { property: Some(Property::Residue), what });
        }
    }

    /// Whether no host will do anything unless its client asks, and no block is damaged.
    fn is_quiescent(&self, parts: &[u32; PARTS]) -> bool {
        self.hosts_of(parts).all(|part| part.host.flights.is_empty() && part.host.wakes.is_empty())
            && parts[BLOCKS..][..self.host_count()]
                .iter()
                .all(|id| !matches!(self.sectors.get(*id).sector, Sector::Other(_)))
    }

    fn block_of(&self, parts: &[u32; PARTS], host: usize) -> HostBlock {
        if let Sector::HostBlock(block) = self.sectors.get(parts[BLOCKS + host]).sector {
            block
        } else {
            HostBlock::default()
        }
    }

    /// Describes the record that claims the lease for a host which holds nothing and has nothing left to do.
    fn find_claim(&self, parts: &[u32; PARTS], me: usize) -> Option<String> {
        let host = &self.hosts.get(parts[me]).host;
        let Sector::Leader(leader) = &self.sectors.get(parts[LEADER]).sector else { return None };
        if host.client != Client::Idle || !host.is_at_rest() {
            return None;
        }
        let own = self.block_of(parts, me);
        // Others read the flag RELEASED only if the owner did not write the leader itself.
        let is_withdrawn = own.released() && own.lver == leader.lver && leader.write_id != leader.owner_id
            || (0..self.host_count()).any(|host| self.block_of(parts, host).lver > leader.lver);
        let is_named = (leader.owner_id, leader.owner_generation) == (self.context.ids[me], host.generation);
        let record = if is_named && !leader.timestamp.is_free() && !is_withdrawn {
            "the leader"
        } else if own.mode.shared() && own.mode.generation == host.generation {
            "a mark"
        } else {
            return None;
        };
        Some(format!("{record} names {}, which holds nothing and will not remove it", self.label(me)))
    }

    /// Notes in the monitor whether a request is lone after this step. Describes its refusal, if that is the step.
    fn follow_lone_request(
        &self,
        before: &[u32; PARTS],
        parts: &mut [u32; PARTS],
        action: Move,
        stepped: &Stepped,
    ) -> Option<String> {
        let (me, monitor) = (usize::from(action.host), &self.referees.get(parts[REFEREE]).monitor);
        let host = &self.hosts.get(parts[me]).host;
        let is_lone = if let Kind::Ask | Kind::AskShared = action.kind {
            // A conversion that is refused at its very end leaves the daemon's hold exclusive.
            let hold = |part: &HostPart| Some(part.host.engine.as_ref()?.holdings().next()?.1.mode);
            let allows = |part: &HostPart| match part.uses.map(|mode| hold(part).unwrap_or(mode)) {
                Some(mode) => mode == Mode::Shared && action.kind == Kind::AskShared,
                None => part.host.engine.is_some() || self.context.format.has_timeout(),
            };
            self.is_quiescent(before) && self.hosts_of(before).all(allows)
        } else {
            // A ballot must first decide for an earlier vote, even if that is for a host which no longer asks.
            let mut chosen = self.effects.get(stepped.effects.into()).chosen.iter();
            monitor.lone_asker == Some(action.host)
                && !action.kind.uses_up_fault()
                && chosen.all(|(_, owner, generation)| (*owner, *generation) == (self.context.ids[me], host.generation))
        };
        let lone_asker = (is_lone && !host.client.is_holding()).then_some(action.host);
        if lone_asker != monitor.lone_asker {
            parts[REFEREE] = self.intern_monitor(Monitor { lone_asker, ..monitor.clone() });
        }
        (is_lone && host.client == Client::Idle)
            .then(|| format!("{} is refused although no host is in its way, and nothing has failed", self.label(me)))
    }
}
