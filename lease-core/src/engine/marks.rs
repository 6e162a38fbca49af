//! The coverage marks ([`Coverage`]) that have a condition of their own.
//!
//! The conditions are here so that they do not clutter the rules. No decision of the engine depends on this file.

use super::ballot::summary::Proposal;
use super::io::Cx;
use super::notifications::Notification;
use crate::Refusal;
use crate::api::{Coverage, Orphan, Signal};
use crate::format::{Bitmap, DeltaLease, HostBlock};
use crate::numbers::{HostId, Mbal};
use crate::profile::EventBits;

impl Cx<'_> {
    fn covered_if(&mut self, is_taken: bool, coverage: Coverage) {
        if is_taken {
            self.covered(coverage);
        }
    }

    /// Marks that a client gets a resource that its host holds already. If the client's terms allow it to adopt an
    /// `orphan`, a hold whose client has exited, this counts as an adoption, and otherwise as local sharing.
    pub(super) fn mark_joined_hold(&mut self, orphan: Orphan) {
        self.covered(if orphan == Orphan::Refused { Coverage::SharedLocally } else { Coverage::OrphanAdopted });
    }

    /// Marks phase 1 of a ballot if `own`, the block that this host writes, keeps an earlier vote. A `bal` of zero
    /// means no vote.
    pub(super) fn mark_phase1(&mut self, own: &HostBlock) {
        self.covered_if(own.bal != Mbal(0), Coverage::KeptOwnVote);
    }

    /// Marks phase 2 of a ballot if `best`, the vote that it adopts, proposes another owner than this host, `me`.
    pub(super) fn mark_phase2(&mut self, best: Option<Proposal>, me: HostId) {
        self.covered_if(best.is_some_and(|(owner, ..)| owner != me), Coverage::AdoptedOther);
    }

    /// Marks a ballot that was aborted with `why`, if the reason is a block with a higher version of the lease.
    pub(super) fn mark_aborted_ballot(&mut self, why: Refusal) {
        self.covered_if(why == Refusal::DblockLver, Coverage::BallotOvertaken);
    }

    /// Marks a renewal if the record `found` on disk has another timestamp than `known`, the last record that was
    /// successfully written. A write that seemed to fail has then landed.
    pub(super) fn mark_renewal(&mut self, found: &DeltaLease, known: &DeltaLease) {
        self.covered_if(found.timestamp != known.timestamp, Coverage::UnknownRenewalLanded);
    }

    /// Marks a renewal whose `bitmap` notifies other hosts. Also marks a renewal that holds back the notifications of
    /// requests until an event has ended. `any_waits`: whether both kinds of notification are pending.
    pub(super) fn mark_outgoing(&mut self, bitmap: &Bitmap, any_waits: bool) {
        self.covered_if(self.config.profile.event_bits == EventBits::Apart && any_waits, Coverage::CallWaits);
        self.covered_if(*bitmap != Bitmap::EMPTY, Coverage::HostsCalled);
    }

    /// Marks that another host has notified this host, but too soon after its last notification for this host to
    /// examine the requests for its resources again.
    pub(super) fn mark_incoming(&mut self, notifications: &[Notification]) {
        self.covered_if(notifications.iter().any(|notification| !notification.examine), Coverage::CallIgnored);
    }

    /// Marks a client that is being killed, but gets no signal because it has received the maximum number. Marks
    /// nothing if the client has `already` had a signal in this second.
    pub(super) fn mark_not_signalled(&mut self, already: bool) {
        self.covered_if(!already, Coverage::KillLimit);
    }

    /// Marks a SIGKILL for a user of a failed lockspace: the host id is lost, or the grace period is over. A removal
    /// always uses SIGKILL, and is not marked.
    pub(super) fn mark_signal(&mut self, signal: Signal, is_removal: bool, is_lost: bool) {
        let coverage = if is_lost { Coverage::KilledAtOnce } else { Coverage::GraceOver };
        self.covered_if(signal == Signal::Kill && !is_removal, coverage);
    }

    /// Marks a client that has forbidden the signal that is `due`, and so is `sent` the other signal or none.
    pub(super) fn mark_sent(&mut self, due: Signal, sent: Option<Signal>) {
        self.covered_if(sent != Some(due), Coverage::SignalRestricted);
    }
}
