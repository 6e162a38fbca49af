//! The two phases of Disk Paxos: "One owner for each version".

use super::records::{Block, Leader, Proposal, Sectors};
use super::{Actor, require};
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use lease_core::api::Task;
use lease_core::numbers::{HostId, Lver};

/// How far the write of a phase and the read after it have come.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Progress {
    Writing,
    Written,
    ReadInPart,
    OutbidBy(HostId),
    Passed,
}

/// The latest ballot of a host for one resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Ballot {
    pub(super) task: Task,
    version: Lver,
    number: u64,
    /// The highest host id that takes part.
    pub(super) hosts: u64,
    progress: Progress,
    /// The vote of the highest ballot that phase 1 has read.
    highest: Option<Proposal>,
    /// `None` in phase 1.
    vote: Option<Proposal>,
}

impl Ballot {
    pub(super) fn new(task: Task, block: &Block, hosts: u64) -> Ballot {
        let (version, number) = (block.version, block.promised);
        Ballot { task, version, number, hosts, progress: Progress::Writing, highest: None, vote: None }
    }

    pub(super) fn note_written(&mut self) {
        if self.progress == Progress::Writing {
            self.progress = Progress::Written;
        }
    }

    /// Follows a read of the blocks. Returns whether it is that of phase 1.
    pub(super) fn note_read(&mut self, sectors: Sectors<'_>) -> bool {
        if self.progress != Progress::Written {
            return false;
        }
        self.progress = if sectors.end < self.hosts + 2 { Progress::ReadInPart } else { Progress::Passed };
        let mut highest = 0;
        for (id, block) in sectors.blocks(self.hosts) {
            if (block.version, block.promised) > (self.version, self.number) {
                self.progress = Progress::OutbidBy(id);
            }
            if block.version == self.version && block.voted > highest {
                (highest, self.highest) = (block.voted, Some(block.proposal));
            }
        }
        self.vote.is_none()
    }

    pub(super) fn awaits(&self, vote: &Block) -> bool {
        (self.version, self.number, self.vote) == (vote.version, vote.voted, None)
    }

    /// Begins phase 2 of the host with this `id`.
    pub(super) fn check_vote(&mut self, id: HostId, vote: Proposal, actor: &mut Actor<'_>) -> Verdict {
        let passed = self.check_phase("votes in", 1, actor);
        (self.vote, self.progress) = (Some(vote), Progress::Writing);
        passed?;
        let (version, ((owner, generation), _)) = (self.version, vote);
        require!(
            actor,
            self.highest.map_or(owner == id, |highest| highest == vote),
            Symptom::BallotRuleBroken,
            "votes for owner {owner} generation {generation} in version {version}, which is not the vote of the highest ballot that it has read"
        );
        Ok(())
    }

    pub(super) fn check_commit(ballot: Option<Ballot>, leader: &Leader, actor: &mut Actor<'_>) -> Verdict {
        let version = leader.version;
        match ballot.filter(|it| it.version == version && it.vote == Some((leader.owner, leader.stamp))) {
            Some(ballot) => ballot.check_phase("commits", 2, actor),
            None => actor.misstep(
                Symptom::BallotRuleBroken,
                format_args!("commits version {version} with a value for which it has not voted"),
            ),
        }
    }

    fn check_phase(&self, act: &str, phase: u8, actor: &mut Actor<'_>) -> Verdict {
        let lack = match self.progress {
            Progress::Passed => return Ok(()),
            Progress::Writing => "has not completed its write".to_owned(),
            Progress::Written => "has not read the blocks after its write".to_owned(),
            Progress::ReadInPart => format!("has not read the blocks of all {} hosts", self.hosts),
            Progress::OutbidBy(id) => format!("has read a higher ballot or version of host id {id}"),
        };
        actor.misstep(
            Symptom::BallotRuleBroken,
            format_args!("{act} version {}, although phase {phase} {lack}", self.version),
        )
    }
}
