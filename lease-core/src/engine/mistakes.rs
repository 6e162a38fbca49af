//! The mutants ([`Mutant`]) that need more code than one condition.
//!
//! Each function takes what the correct engine has found, and returns what the mutant makes of it. Without the feature
//! `mutants`, the functions change nothing and cost nothing. The mutants of the ballot are in
//! [`super::ballot::mistakes`].

use super::lockspace::List;
use crate::api::{Holding, Mode, Signal};
use crate::format::{DeltaLease, HostBlock};
use crate::mutants::Mutant;
use crate::numbers::{Lver, Second, Span};
use crate::profile::{Config, Profile};

/// Returns `block`, with which a host begins to share a lease. The mutant erases the vote in the block.
pub(super) fn sharing_block(profile: &Profile, block: HostBlock) -> HostBlock {
    match profile.mutated(Mutant::ModeBlockErasesVotes) {
        true => HostBlock { flags: block.flags, mode: block.mode, ..HostBlock::default() },
        false => block,
    }
}

/// Returns `block`, but without RELEASED if the profile has this mutant.
pub(super) fn unflagged(profile: &Profile, mutant: Mutant, block: HostBlock) -> HostBlock {
    if profile.mutated(mutant) { HostBlock { flags: block.flags & !HostBlock::RELEASED, ..block } } else { block }
}

/// Returns `block`, whose write ends a hold in this `mode`. `held` is the block during the hold. The mutants omit
/// RELEASED, keep SHARED from `held`, or erase the vote.
pub(super) fn released_block(profile: &Profile, mode: Mode, held: &HostBlock, block: HostBlock) -> HostBlock {
    let block = unflagged(
        profile,
        if mode == Mode::Shared { Mutant::SharedReleaseOmitsFlag } else { Mutant::ExclusiveReleaseOmitsFlag },
        block,
    );
    match () {
        () if profile.mutated(Mutant::SharedMarkNeverDropped) => HostBlock { mode: held.mode, ..block },
        () if profile.mutated(Mutant::ReleaseErasesVotes) => HostBlock { flags: block.flags, ..HostBlock::default() },
        () => block,
    }
}

/// Whether a mutant lets an acquire of version `next` overlook that the leader has changed to version `found`.
pub(super) fn overlooks_leader(profile: &Profile, found: Lver, next: Lver) -> bool {
    profile.mutated(if found > next { Mutant::BallotIgnoresLaterVersion } else { Mutant::BallotIgnoresChangedLeader })
}

/// Returns a hold as the daemon reports it to its client. The mutant omits the version.
pub(super) fn reported_holding(profile: &Profile, holding: Holding) -> Holding {
    if profile.mutated(Mutant::HoldingsOmitVersion) { Holding { lver: Lver(0), ..holding } } else { holding }
}

/// Whether a mutant reacts to another host's request for version `wanted`, although that is the version `held` here.
/// The correct engine reacts only to requests for later versions.
pub(super) fn obeys_request_for_held_version(profile: &Profile, wanted: Lver, held: Lver) -> bool {
    profile.mutated(Mutant::RequestForHeldVersionObeyed) && wanted == held
}

/// Returns `signal` for a client that has received `sent` signals so far. The mutants never send SIGKILL, or send it
/// after a number of signals instead of a time.
pub(super) fn signal(config: &Config, sent: u64, signal: Signal) -> Signal {
    let goes_by_count =
        config.mutated(Mutant::SigkillAfterSignalCount) || config.mutated(Mutant::SigkillAfterCheckCount);
    match signal {
        _ if config.mutated(Mutant::NoSigkill) => Signal::Term,
        _ if goes_by_count && sent < config.parameters.kill_grace => Signal::Term,
        _ if goes_by_count => Signal::Kill,
        signal => signal,
    }
}

/// Whether a mutant admits acquires in a lockspace even while its users are being killed. The lockspace must still be
/// joined, which is what `List::Spaces` means.
pub(super) fn admits_while_killing(profile: &Profile, list: List) -> bool {
    profile.mutated(Mutant::AcquireAdmittedWhileKilling) && list == List::Spaces
}

/// Whether a mutant mistakes `found`, the record that a join has read back, for the record that the join has `written`,
/// only because their timestamps are equal.
pub(super) fn takes_for_own(profile: &Profile, found: &DeltaLease, written: &DeltaLease) -> bool {
    profile.mutated(Mutant::JoinConfirmedByStampAlone) && found.timestamp == written.timestamp
}

/// Returns `due`, the second of the next renewal. The mutant renews one io_timeout later.
pub(super) fn renewal_due(profile: &Profile, due: Second, io_timeout: u64) -> Second {
    if profile.mutated(Mutant::RenewalIntervalTooLong) { due.after(io_timeout) } else { due }
}

/// Returns `limit`, the time for which a thread that leaves waits for its I/O. The mutant waits for ever.
pub(super) fn drain_limit(profile: &Profile, limit: Span) -> Span {
    if profile.mutated(Mutant::LeaveWaitsForHungIo) { Span::from_secs(1 << 40) } else { limit }
}
