//! Frees the leader of a compare-and-write lease (sanlock-5 §3).
//!
//! The owner knows the leader that it has written, so one command frees it. The release reads the leader only after a
//! miscompare, or if it is *in doubt*: an earlier compare-and-write has an unknown outcome.

use super::{Release, ReleaseOutcome, Step, is_retried};
use crate::Refusal;
use crate::api::{Coverage, ReadData, Task};
use crate::engine::io::{Cx, IoOutcome, Running};
use crate::format::Leader;

impl Release {
    /// Starts the first I/O on the leader, and returns the new step: a compare-and-write if the lease allows it and the
    /// leader is known, and otherwise a read.
    pub(super) fn start_on_leader(&self, task: Task, cx: &mut Cx<'_>) -> Step {
        match &self.last {
            Some(last) if self.token.is_caw() && !self.doubts && !self.rereads => {
                Step::Swap(self.start_swap(task, last, cx))
            }
            _ => self.start_leader_read(task, cx),
        }
    }

    /// Starts the compare-and-write that frees `leader`.
    fn start_swap(&self, task: Task, leader: &Leader, cx: &mut Cx<'_>) -> Running {
        let free = self.as_free(leader.clone(), cx);
        cx.start(task, self.token.replace_leader(leader, &free), self.timeout())
    }

    /// Starts to free `leader`, which the read `data` has returned, if it names this instance. Otherwise ends the
    /// release.
    pub(super) fn swap_as_read(
        &mut self,
        task: Task,
        leader: &Leader,
        data: &ReadData,
        cx: &mut Cx<'_>,
    ) -> Option<ReleaseOutcome> {
        let names_us = (leader.owner_id, leader.owner_generation) == (self.token.host, self.token.generation);
        if names_us && !leader.timestamp.is_free() && leader.is_caw() {
            self.token.note_kind(leader, data);
            self.step = Step::Free(self.start_swap(task, leader, cx));
            return None;
        }
        if self.doubts {
            return Some(ReleaseOutcome::Done(self.result_without_leader_write(cx)));
        }
        cx.covered(Coverage::ReleaseOvertaken);
        Some(ReleaseOutcome::Done(Err(Refusal::ReleaseOtherOwner)))
    }

    /// Handles the compare-and-write that frees the leader. `was_blind`: whether no read came before it.
    pub(super) fn on_swapped(
        &mut self,
        task: Task,
        ended: IoOutcome,
        was_blind: bool,
        cx: &mut Cx<'_>,
    ) -> Option<ReleaseOutcome> {
        match ended {
            Ok(_) => self.finish(task, cx),
            Err(Refusal::CawMiscompare) if was_blind => {
                self.step = self.start_leader_read(task, cx);
                None
            }
            Err(Refusal::CawMiscompare) => Some(ReleaseOutcome::Done(Err(Refusal::ReleaseOtherOwner))),
            Err(why) => {
                cx.covered(Coverage::FreeUnknown);
                self.doubts = true;
                Some(if is_retried(why, cx) { ReleaseOutcome::Again(why) } else { ReleaseOutcome::Done(Err(why)) })
            }
        }
    }
}
