//! The marks ([`Coverage`]) that have a condition of their own. They show which paths a campaign has taken.
//! No decision of the engine depends on this file.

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

    /// A client joins a hold that its host has already.
    pub(super) fn mark_joined_hold(&mut self, orphan: Orphan) {
        self.covered(if orphan == Orphan::Refused { Coverage::SharedLocally } else { Coverage::OrphanAdopted });
    }

    /// Phase 1 writes this block.
    pub(super) fn mark_phase1(&mut self, own: &HostBlock) {
        self.covered_if(own.bal != Mbal(0), Coverage::KeptOwnVote);
    }

    /// Phase 2 carries on this vote, if any.
    pub(super) fn mark_phase2(&mut self, best: Option<&HostBlock>, me: HostId) {
        self.covered_if(best.is_some_and(|best| best.inp != me), Coverage::AdoptedOther);
    }

    pub(super) fn mark_aborted_ballot(&mut self, why: Refusal) {
        self.covered_if(why == Refusal::DblockLver, Coverage::BallotOvertaken);
    }

    /// A renewal has found this record, and knew of that one.
    pub(super) fn mark_renewal(&mut self, found: &DeltaLease, known: &DeltaLease) {
        self.covered_if(found.timestamp != known.timestamp, Coverage::UnknownRenewalLanded);
    }

    /// A renewal carries this bitmap. `any_waits`: there are notifications both of events and of requests.
    pub(super) fn mark_carried(&mut self, bitmap: &Bitmap, any_waits: bool) {
        self.covered_if(self.config.profile.event_bits == EventBits::Apart && any_waits, Coverage::CallWaits);
        self.covered_if(*bitmap != Bitmap::EMPTY, Coverage::HostsCalled);
    }

    pub(super) fn mark_heard(&mut self, heard: &[Notification]) {
        self.covered_if(heard.iter().any(|heard| !heard.examine), Coverage::CallIgnored);
    }

    /// A client gets no signal in this tick. `already`: it has had one in this second.
    pub(super) fn mark_not_signalled(&mut self, already: bool) {
        self.covered_if(!already, Coverage::KillLimit);
    }

    /// A user of a failed or removed lockspace is due for this signal.
    pub(super) fn mark_signal(&mut self, signal: Signal, is_removal: bool, is_lost: bool) {
        let coverage = if is_lost { Coverage::KilledAtOnce } else { Coverage::GraceOver };
        self.covered_if(signal == Signal::Kill && !is_removal, coverage);
    }

    /// A client was due for one signal, and receives this one, if any.
    pub(super) fn mark_sent(&mut self, due: Signal, sent: Option<Signal>) {
        self.covered_if(sent != Some(due), Coverage::SignalRestricted);
    }
}
