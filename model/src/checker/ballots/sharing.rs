//! Clients that share the resource or convert their holds, with either kind of lease.
//!
//! The block of a classic lease has the mark of a sharer beside its vote. A canonical state may drop the vote, but
//! keeps the mark, whose generation is renamed like any other. It also keeps the flag SHORT_HOLD of each leader, even of
//! one that is otherwise forgotten, because a commit for another host copies that flag.

use super::host::{BallotHost, Client};
use super::monitor::Broken;
use super::{Ballots, Kind, PARTS, REFEREE};
use crate::checker::counts;
use crate::history::Property;
use lease_core::api::Mode;

impl Ballots {
    /// Appends the requests to share and to convert that the client of a host may make.
    pub(super) fn add_sharing_steps(&self, host: &BallotHost, kinds: &mut Vec<Kind>) {
        if self.plan.shared && host.may_ask() {
            kinds.push(Kind::AskShared);
        }
        let may_convert = host.client != Client::Sharing || host.acquires != Some(0);
        if self.plan.conversions && host.client.is_holding() && may_convert {
            kinds.push(Kind::Convert);
        }
    }

    /// Checks I-EX after a step of the host `me`, and records a violation.
    /// No step of another host can make it false for this one.
    pub(super) fn check_claims(&self, parts: &mut [u32; PARTS], me: usize) {
        if self.referees.get(parts[REFEREE]).monitor.broken.is_some() {
            return;
        }
        let conflict = self.find_conflict(parts, me).filter(|_| counts(self.only, Property::Exclusion));
        if let Some(broken) = conflict {
            self.mark_broken(parts, broken);
        }
    }

    /// I-EX: no client uses the resource beside one that has it exclusively.
    fn find_conflict(&self, parts: &[u32; PARTS], me: usize) -> Option<Broken> {
        let mine = self.hosts.get(parts[me]).uses?;
        let conflicts = |theirs: Mode| theirs == Mode::Exclusive || mine == Mode::Exclusive;
        let other = self.hosts_of(parts).find(|part| usize::from(part.me) != me && part.uses.is_some_and(conflicts))?;
        let what =
            format!("the clients of {} and {} both use the resource", self.label(other.me.into()), self.label(me));
        Some(Broken { property: Some(Property::Exclusion), what })
    }
}
