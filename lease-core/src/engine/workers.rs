//! Runs the commands of workers, and answers them when they end.
//!
//! A `Stimulus` says why a worker continues: its I/O has completed, or it was woken. A token's instance is *current*
//! while it is in the lockspace and that is not failing. To *grant* a lease is to give it to the client after it was
//! won on disk.

use super::acquire::{Acquire, AcquireOutcome, Stimulus};
use super::io::Cx;
use super::lockspace::List;
use super::release::{Release, ReleaseOutcome};
use super::resource::{Holder, Token};
use super::shared::Downgrade;
use super::{Command, Engine, is_instance_current};
use crate::Refusal;
use crate::api::{Answer, ClientId, Coverage, EngineEvent, LsId, Orders, Output, RequestId, Task};
use crate::mutants::Mutant;
use crate::numbers::Time;
use crate::profile::Grant;
use alloc::boxed::Box;

impl Engine {
    /// Continues the command of a worker after a completion or a wake-up. If the command ends, answers the client.
    #[inline(never)]
    pub(super) fn run_worker(&mut self, now: Time, worker: u8, stimulus: Stimulus, out: &mut Orders) {
        let Some(command) = self.workers.get_mut(usize::from(worker)).and_then(Option::take) else { return };
        // The command is out of its worker here. Each arm puts it back unless it has ended.
        match command {
            Command::Join { id, lockspace, started } => match self.take_join_result(lockspace) {
                Some(result) => {
                    out.push(Output::Reply { id, result });
                    // The main loop, and other workers that wait for this lockspace, must see its new state.
                    self.main.tick_soon(now);
                    self.wake_polling_workers(now, lockspace, out);
                    self.end_worker_command(now, worker, out);
                }
                None => self.workers[usize::from(worker)] = Some(Command::Join { id, lockspace, started }),
            },
            Command::Leave { id, lockspace, started } => {
                if self.lockspaces[usize::from(lockspace.0)].is_some() {
                    self.workers[usize::from(worker)] = Some(Command::Leave { id, lockspace, started });
                } else {
                    self.answer_and_free_worker(now, worker, id, Ok(Answer::Done), out);
                }
            }
            Command::Await { id, lockspace, started } => match self.lockspace_state(lockspace) {
                Err(Refusal::InProgress) => {
                    self.workers[usize::from(worker)] = Some(Command::Await { id, lockspace, started });
                }
                result => self.answer_and_free_worker(now, worker, id, result, out),
            },
            Command::Acquire(acquire) => self.run_acquire(now, worker, acquire, stimulus, out),
            Command::Downgrade(downgrade) => self.run_downgrade(now, worker, downgrade, stimulus, out),
            Command::Index(index) => self.run_index(now, worker, index, stimulus, out),
            Command::Call(call) => self.run_call(now, worker, call, stimulus, out),
            Command::Read(reading) => self.run_reading(now, worker, reading, stimulus, out),
            Command::Mark(marking) => self.run_marking(now, worker, marking, stimulus, out),
            Command::Release { id, client, release } => {
                self.run_release(now, worker, id, client, release, stimulus, out);
            }
        }
    }

    /// Continues an acquire, or a conversion to exclusive. If the acquire fails with something left on disk, starts the
    /// clean-up on the same worker. When both have ended, answers the client.
    #[inline(always)]
    fn run_acquire(&mut self, now: Time, worker: u8, mut acquire: Box<Acquire>, stimulus: Stimulus, out: &mut Orders) {
        let mutant_ignores_loss = self.config.mutated(Mutant::GrantIgnoresLostLockspace);
        let is_current = mutant_ignores_loss || is_instance_current(&self.lockspaces, &self.config, &acquire.token);
        // The lockspace may have been left meanwhile, and another one may have its number.
        let lockspace = self.lockspaces[usize::from(acquire.token.lockspace.0)].as_ref();
        let lockspace = lockspace.filter(|ls| ls.name.identical(&acquire.token.key.0) && ls.list == List::Spaces);
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let cleans_up_after_loss = acquire.cleans_up_without_lockspace(cx.config);
        let outcome = match acquire.advance(worker, lockspace, is_current, stimulus, cx) {
            // 3.8.5 finishes an acquire even if its lockspace fails meanwhile. It then releases the lease again, and
            // refuses (daemon §5).
            Some(AcquireOutcome::Won(won))
                if cleans_up_after_loss && !self.is_grantable(now, &won.token) && !mutant_ignores_loss =>
            {
                out.push(Output::Event(EngineEvent::Coverage(Coverage::GrantRefused)));
                let release = won.into_release(&self.config.profile);
                Some(AcquireOutcome::Retracting(Refusal::LockspaceFailing, Box::new(release)))
            }
            outcome => outcome,
        };
        match outcome {
            None => self.workers[usize::from(worker)] = Some(Command::Acquire(acquire)),
            // The answer waits for the clean-up.
            Some(AcquireOutcome::Retracting(why, release)) if is_current || cleans_up_after_loss => {
                let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
                acquire.start_undo(Task::Worker(worker), why, release, cx);
                self.workers[usize::from(worker)] = Some(Command::Acquire(acquire));
            }
            Some(outcome) => self.on_acquire_ended(now, worker, *acquire, outcome, out),
        }
    }

    /// Continues a conversion to shared, or cuts it short if its lockspace is failing or gone. When the conversion has
    /// ended, answers the client.
    #[inline(always)]
    fn run_downgrade(
        &mut self,
        now: Time,
        worker: u8,
        mut downgrade: Box<Downgrade>,
        stimulus: Stimulus,
        out: &mut Orders,
    ) {
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let ended = stimulus.io_outcome(downgrade.awaited_io_mut(), cx);
        let outcome = match is_instance_current(&self.lockspaces, &self.config, &downgrade.release.token) {
            true => downgrade.advance(Task::Worker(worker), ended, cx),
            false => Some(downgrade.cut_short(&self.config.profile)),
        };
        match outcome {
            None => self.workers[usize::from(worker)] = Some(Command::Downgrade(downgrade)),
            Some(outcome) => self.on_downgrade_ended(now, worker, &downgrade, outcome, out),
        }
    }

    /// Continues the release that `client` has asked for in request `id`, and answers when the first attempt has ended.
    /// The resource thread makes any further attempts in the background. `client` is `None` if the client is gone.
    #[inline(always)]
    #[expect(clippy::too_many_arguments, reason = "the fields of the command, and what every worker gets")]
    fn run_release(
        &mut self,
        now: Time,
        worker: u8,
        id: RequestId,
        client: Option<ClientId>,
        mut release: Box<Release>,
        stimulus: Stimulus,
        out: &mut Orders,
    ) {
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let ended = stimulus.io_outcome(release.awaited_io_mut(), cx);
        let is_current = is_instance_current(&self.lockspaces, &self.config, &release.token);
        let outcome = match ended {
            // Once the lockspace is failing or gone, a release ends without more I/O (paxos-lease §7.4).
            Some(ended) if !is_current => Some(ReleaseOutcome::Done(release.result_if_cut_short(&ended, cx))),
            ended => ended.and_then(|ended| release.on_io_done(Task::Worker(worker), ended, cx)),
        };
        let result = match outcome {
            None => {
                self.workers[usize::from(worker)] = Some(Command::Release { id, client, release });
                return;
            }
            Some(ReleaseOutcome::Done(result)) => {
                self.resources.forget(&release.token.key);
                result.map(|()| Answer::Done)
            }
            // The client gets the error of the I/O, although the release continues (paxos-lease §7.4).
            Some(ReleaseOutcome::Again(why)) => {
                self.continue_in_background(now, *release, out);
                Err(why)
            }
        };
        if let Some(client) = client {
            self.end_client_command(client);
        }
        self.answer_and_free_worker(now, worker, id, result, out);
    }

    /// Takes the result of the join of lockspace `id`. After a success, the lockspace is in use from here on. After a
    /// failure, the daemon forgets the lockspace. `None`: the join has not ended.
    fn take_join_result(&mut self, id: LsId) -> Option<Result<Answer, Refusal>> {
        let entry = &mut self.lockspaces[usize::from(id.0)];
        let lockspace = entry.as_mut()?;
        let result = lockspace.joined.take()?;
        Some(match result {
            Ok(()) => {
                lockspace.list = List::Spaces;
                Ok(Answer::Joined { generation: lockspace.generation })
            }
            Err(why) => {
                *entry = None;
                Err(why)
            }
        })
    }

    /// Answers the client of an acquire or a conversion that has ended. A lease that was won is granted, unless the
    /// client is gone or the lockspace is failing: then the lease is released. Frees the worker.
    #[inline(never)]
    fn on_acquire_ended(&mut self, now: Time, worker: u8, acquire: Acquire, outcome: AcquireOutcome, out: &mut Orders) {
        let Acquire { request: id, client, client_gone, leaves_orphan, token, terms, converts, .. } = acquire;
        if let Some(shared) = converts {
            let converter = (!client_gone).then_some(client);
            let result = self.on_conversion_ended(now, &token, &shared, converter, outcome, out);
            if !client_gone {
                self.end_client_command(client);
            }
            return self.answer_and_free_worker(now, worker, id, result, out);
        }
        let result = match outcome {
            AcquireOutcome::Won(won) => {
                let grantable =
                    self.is_grantable(now, &won.token) || self.config.mutated(Mutant::GrantIgnoresLostLockspace);
                if grantable && (!client_gone || leaves_orphan || self.config.mutated(Mutant::GrantIgnoresEndedClient))
                {
                    let lver = won.lver();
                    let holder =
                        Holder { client, mode: terms.mode, persistent: terms.persistent, assumes_classic: false };
                    self.resources.mark_held(holder, won);
                    if leaves_orphan {
                        self.resources.drop_persistent_share(client, &token.key, self.config.profile.local_holders);
                    }
                    Ok(Answer::Acquired { lver })
                } else {
                    let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
                    cx.covered(if grantable { Coverage::ClientGoneDuringAcquire } else { Coverage::GrantRefused });
                    self.resources.mark_releasing(token.key);
                    self.release_or_forget(now, *won, out);
                    Err(if grantable { Refusal::ClientGone } else { Refusal::LockspaceFailing })
                }
            }
            // `Retracting` only arrives here if the lockspace is failing or gone. Its clean-up is then left out.
            AcquireOutcome::Refused(why) | AcquireOutcome::Stuck(why) | AcquireOutcome::Retracting(why, _) => {
                self.resources.forget(&token.key);
                Err(why)
            }
            // The first attempt to clean up has failed, so the resource thread takes over.
            AcquireOutcome::Undoing(why, release) => {
                self.resources.mark_releasing(token.key);
                self.continue_in_background(now, *release, out);
                Err(why)
            }
        };
        if !client_gone {
            self.end_client_command(client);
        }
        self.answer_and_free_worker(now, worker, id, result, out);
    }

    /// Whether a lease that was won may still be granted: its instance is current and, if the profile checks that, has
    /// not reached the failure age. "Before the tokens become visible the daemon re-checks" (daemon §5).
    pub(super) fn is_grantable(&self, now: Time, token: &Token) -> bool {
        let is_below_failure_age = match self.config.profile.grant {
            Grant::Listed => true,
            Grant::SameInstance => {
                let lockspace = self.lockspaces[usize::from(token.lockspace.0)].as_ref();
                lockspace.is_some_and(|ls| !ls.has_expired(now.second(), &self.config))
            }
        };
        is_below_failure_age && self.is_instance_current(token)
    }
}
