//! The mutants of the ballot ([`Mutant`]): deliberate mistakes, switched on to test the checks. The rules in [`super`]
//! do not refer to them: a mutant changes the blocks that a rule reads, or the result that it returns.
//! [`crate::engine::acquire`] calls these functions around the rules. Without the feature `mutants`, they change
//! nothing and cost nothing.
//!
//! [`super`] explains the fields of a block.

use super::{Ballot, Verdict};
use crate::Refusal;
use crate::format::{HostBlock, Leader};
use crate::mutants::Mutant;
use crate::numbers::{Mbal, Second};
use crate::profile::Profile;

/// Returns `mbal`, the first ballot number of an acquire, unless a mutant replaces it by a number that other hosts may
/// choose, too. `max_mbal` is the largest ballot number in any block.
pub(in crate::engine) fn first_mbal(profile: &Profile, max_mbal: Mbal, mbal: Mbal) -> Mbal {
    if profile.mutated(Mutant::BallotNumbersCollide) { Mbal(max_mbal.0 + 1) } else { mbal }
}

/// Returns the function with which phase 1 reads a block. That is [`HostBlock::read`], unless a mutant ignores the
/// checksum or falsifies a field, so that a rule of `ballot` does not apply.
pub(in crate::engine) fn read_in_phase1(
    profile: Profile,
    ballot: &Ballot,
) -> impl Fn(&[u8]) -> Result<HostBlock, Refusal> + use<> {
    let (lver, mbal) = (ballot.lver, ballot.mbal);
    move |bytes| {
        let mut block = read_block(bytes, profile.mutated(Mutant::Phase1IgnoresChecksums))?;
        // Blocks of earlier versions seem to be of this one.
        if profile.mutated(Mutant::OldBlocksVote) {
            block.lver = block.lver.max(lver);
        }
        // No block seems to outbid this ballot.
        if profile.mutated(Mutant::Phase1IgnoresHigherBallot) {
            block.mbal = block.mbal.min(mbal);
        }
        // All votes seem to belong to the same ballot, so phase 1 adopts the first one.
        if profile.mutated(Mutant::FirstVoteAdopted) {
            block.bal = block.bal.min(Mbal(1));
        }
        Ok(block)
    }
}

/// Returns the function with which phase 2 reads a block. That is [`HostBlock::read`], unless a mutant ignores the
/// checksum or hides a higher ballot number.
pub(in crate::engine) fn read_in_phase2(
    profile: Profile,
    ballot: &Ballot,
) -> impl Fn(&[u8]) -> Result<HostBlock, Refusal> + use<> {
    let mbal = ballot.mbal;
    move |bytes| {
        let mut block = read_block(bytes, profile.mutated(Mutant::Phase2IgnoresChecksums))?;
        if profile.mutated(Mutant::Phase2IgnoresHigherBallot) {
            block.mbal = block.mbal.min(mbal);
        }
        Ok(block)
    }
}

/// Decodes a block. If `unchecked`, ignores its checksum.
fn read_block(bytes: &[u8], unchecked: bool) -> Result<HostBlock, Refusal> {
    if unchecked { Ok(HostBlock::peek(bytes).1) } else { HostBlock::read(bytes) }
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
