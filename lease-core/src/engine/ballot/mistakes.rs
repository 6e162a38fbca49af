//! The mutants of the ballot ([`Mutant`]): deliberate mistakes, switched on to test the checks. The rules in [`super`]
//! do not refer to them: a mutant changes the blocks that a rule reads, or the result that it returns.
//! The acquire and the summaries call these functions around the rules. Without the feature `mutants`, they change
//! nothing and cost nothing.
//!
//! [`super`] explains the fields of a block.

use super::counter::Counter;
use super::{Ballot, Verdict};
use crate::Refusal;
use crate::format::{HostBlock, Leader};
use crate::mutants::Mutant;
use crate::numbers::{HostId, Lver, Mbal, Second};
use crate::profile::Profile;

/// Returns a mutant's first ballot number, given the number in this host's block and the highest of all.
pub(super) fn first_mbal(
    profile: &Profile,
    [own, highest]: [Counter<Mbal>; 2],
    me: HostId,
    stride: u64,
) -> Option<Counter<Mbal>> {
    if profile.mutated(Mutant::FirstBallotNumberTooLow) {
        return Some(own.outbid_by(me, stride));
    }
    profile.mutated(Mutant::BallotNumbersCollide).then(|| Mbal(highest.for_record().0 + 1).into())
}

/// Reads a block for the ballot with this version and number. That is [`HostBlock::read`], unless a mutant ignores the
/// checksum or falsifies a field, so that a rule does not apply.
pub(super) fn read_block(
    profile: &Profile,
    is_phase1: bool,
    (lver, mbal): (Counter<Lver>, Counter<Mbal>),
    bytes: &[u8],
) -> Result<HostBlock, Refusal> {
    let by_phase = |first, second| profile.mutated(if is_phase1 { first } else { second });
    let mut block = match by_phase(Mutant::Phase1IgnoresChecksums, Mutant::Phase2IgnoresChecksums) {
        true => HostBlock::peek(bytes).1,
        false => HostBlock::read(bytes)?,
    };
    // Blocks of earlier versions seem to be of this one.
    if is_phase1 && profile.mutated(Mutant::OldBlocksVote) {
        block.lver = block.lver.max(lver.for_record());
    }
    // No block seems to outbid this ballot.
    if by_phase(Mutant::Phase1IgnoresHigherBallot, Mutant::Phase2IgnoresHigherBallot) {
        block.mbal = block.mbal.min(mbal.for_record());
    }
    // All votes seem to belong to the same ballot, so phase 1 adopts the first one.
    if is_phase1 && profile.mutated(Mutant::FirstVoteAdopted) {
        block.bal = block.bal.min(Mbal(1));
    }
    Ok(block)
}

/// Lets a mutant set RELEASED in the block that phase 2 will write, so that the lease looks released while it is held.
pub(in crate::engine) fn change_vote(profile: &Profile, block: &mut HostBlock) {
    if profile.mutated(Mutant::BallotKeepsReleasedFlag) {
        block.flags |= HostBlock::RELEASED;
    }
}

/// Returns the vote that the leader will record: the vote in this host's block, unless a mutant changes a field.
/// `found` is the leader that was read before the ballot.
pub(in crate::engine) fn vote_to_commit(profile: &Profile, ballot: &Ballot, found: &Leader, now: Second) -> HostBlock {
    let mut chosen = ballot.own;
    if profile.mutated(Mutant::CommitsOwnHostId) {
        chosen.inp = ballot.me;
    }
    if profile.mutated(Mutant::CommitsOwnGeneration) {
        chosen.inp2 = ballot.generation;
    }
    if profile.mutated(Mutant::CommitsOwnStamp) {
        chosen.inp3 = now.stamp();
    }
    if profile.mutated(Mutant::CommitsWrongVersion) {
        chosen.lver = found.lver.next();
    }
    chosen
}

/// Returns `verdict`, which says whose value the committed `leader` contains. A mutant instead claims the value of
/// another host, or of an earlier generation of this host.
pub(in crate::engine) fn verdict(profile: &Profile, ballot: &Ballot, leader: &Leader, verdict: Verdict) -> Verdict {
    let other_instance = leader.owner_generation != ballot.generation;
    match verdict {
        _ if profile.mutated(Mutant::AnyChosenValueIsOwn) => Verdict::Mine,
        Verdict::MineButOver if other_instance && profile.mutated(Mutant::OwnValueIgnoresGeneration) => Verdict::Mine,
        verdict => verdict,
    }
}
