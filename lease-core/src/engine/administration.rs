//! Requests that administer the daemon: settings of clients and lockspaces, the state of a lockspace, and the shutdown
//! (daemon §2, §5).
//!
//! Each lockspace is on one of three lists: `Add` while it is being joined, `Spaces` while it is in use, and `Rem`
//! while it is being left.

use super::io::Cx;
use super::lockspace::{List, Lockspace};
use super::{Command, CommandStart, Engine};
use crate::Refusal;
use crate::api::{
    Answer, ClientId, Coverage, EngineEvent, Killpath, LsId, Orders, Output, RequestId, Restricted, Setting,
};
use crate::format::Name;
use crate::numbers::Time;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The daemon should end as soon as it is idle.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Shutdown {
    /// The shutdown requests to answer when the daemon ends.
    waiting: Vec<RequestId>,
}

impl Engine {
    /// Whether the daemon is joining, using or leaving any lockspace.
    pub fn has_lockspaces(&self) -> bool {
        self.lockspaces.iter().any(Option::is_some)
    }

    /// Stores the program to run for this client in place of SIGTERM. Refuses if the program's path is empty, if path
    /// or arguments are too long, or while a command of that client is in progress (daemon §6).
    pub(super) fn set_killpath(&mut self, client: ClientId, killpath: &Killpath) -> Result<Answer, Refusal> {
        if !killpath.fits() {
            return Err(Refusal::Invalid);
        }
        let state = self.clients.entry(client).or_default();
        if state.command {
            return Err(Refusal::Busy);
        }
        state.killpath = Some(Box::new(killpath.clone()));
        Ok(Answer::Done)
    }

    /// Stores which signals must never be sent to this client.
    pub(super) fn restrict(&mut self, client: ClientId, signals: Restricted) -> Result<Answer, Refusal> {
        self.clients.entry(client).or_default().restricted = signals;
        Ok(Answer::Done)
    }

    /// Declares a joined lockspace, or its orphans, used or unused. While the daemon is killing the users of a
    /// lockspace, the lockspace can still be declared unused, but not used.
    pub(super) fn set_config(&mut self, now: Time, name: &Name, setting: Setting) -> Result<Answer, Refusal> {
        let joined = |lockspace: &&mut Lockspace| lockspace.list == List::Spaces && lockspace.name.same(name);
        let lockspace = self.lockspaces.iter_mut().flatten().find(joined).ok_or(Refusal::NotFound)?;
        if lockspace.killing && matches!(setting, Setting::Used | Setting::UsedByOrphans) {
            return Err(Refusal::LockspaceFailing);
        }
        match setting {
            Setting::Used => lockspace.used = true,
            Setting::Unused => lockspace.used = false,
            Setting::UsedByOrphans => lockspace.used_by_orphans = true,
            Setting::UnusedByOrphans => lockspace.used_by_orphans = false,
        }
        if lockspace.killing {
            // The main loop may only be waiting for this declaration to leave the lockspace.
            self.main.tick_soon(now);
        }
        Ok(Answer::Done)
    }

    /// Returns the answer to an inquiry about a lockspace: success if it is in use, and otherwise a refusal that says
    /// whether it is being joined or left, or unknown (daemon §2).
    pub(super) fn lockspace_state(&self, id: LsId) -> Result<Answer, Refusal> {
        match self.lockspaces.get(usize::from(id.0)).and_then(Option::as_ref).map(|lockspace| lockspace.list) {
            None => Err(Refusal::NotFound),
            Some(List::Spaces) => Ok(Answer::Done),
            Some(List::Add | List::Rem) => Err(Refusal::InProgress),
        }
    }

    /// Answers an inquiry about the state of a lockspace. If the lockspace is being joined or left and the client wants
    /// to `wait`, returns a command that answers once the join or leave has ended.
    pub(super) fn inquire_lockspace(&self, now: Time, id: RequestId, name: &Name, wait: bool) -> CommandStart {
        let Some(lockspace) = self.find_lockspace(name) else { return CommandStart::Answered(Err(Refusal::NotFound)) };
        match self.lockspace_state(lockspace) {
            Err(Refusal::InProgress) if wait => CommandStart::Running(Command::Await { id, lockspace, started: now }),
            state => CommandStart::Answered(state),
        }
    }

    /// Handles a request to end the daemon. A forced shutdown removes all lockspaces. Without `force`, the shutdown is
    /// refused if there are lockspaces. Only a client that wants to `wait` receives this refusal: any other is answered
    /// with success at once.
    pub(super) fn shut_down(&mut self, now: Time, id: RequestId, force: bool, wait: bool, out: &mut Orders) {
        let is_accepted = force || self.shutdown.is_some() || !self.has_lockspaces();
        if is_accepted {
            let shutdown = self.shutdown.get_or_insert_default();
            if wait {
                shutdown.waiting.push(id);
            }
            self.main.tick_soon(now);
            self.remove_all_lockspaces(now, out);
        }
        match (is_accepted, wait) {
            // The reply comes when the daemon ends.
            (true, true) => {}
            (false, true) => out.push(Output::Reply { id, result: Err(Refusal::Busy) }),
            (_, false) => out.push(Output::Reply { id, result: Ok(Answer::Done) }),
        }
    }

    /// Marks all lockspaces for removal, which the main loop carries out. Stops the joins in progress, which then fail
    /// (daemon §2).
    fn remove_all_lockspaces(&mut self, now: Time, out: &mut Orders) {
        let Engine { lockspaces, config, io, .. } = self;
        for (index, lockspace) in lockspaces.iter_mut().enumerate() {
            let Some(lockspace) = lockspace else { continue };
            if lockspace.list == List::Rem || lockspace.removal {
                continue;
            }
            lockspace.removal = true;
            if lockspace.list == List::Add && lockspace.joined.is_none() {
                out.push(Output::Event(EngineEvent::Coverage(Coverage::RemovedWhileJoining)));
                lockspace.request_stop(LsId(index as u8), &mut Cx { now, config, io, out });
            }
        }
    }

    /// Ends the daemon in a tick of the main loop, if a shutdown was requested and nothing is left to do. Answers the
    /// clients that wait for the end. If something is left, checks again in a second.
    pub(super) fn end_if_idle(&mut self, now: Time, out: &mut Orders) {
        let Some(shutdown) = &self.shutdown else { return };
        let background_is_busy = self.background.running.is_some() || self.background.examining.is_some();
        let idle = self.workers.iter().all(Option::is_none) && self.queue.is_empty() && !background_is_busy;
        if self.has_lockspaces() || !idle {
            self.main.tick_next_second(now);
            return;
        }
        out.extend(shutdown.waiting.iter().map(|id| Output::Reply { id: *id, result: Ok(Answer::Done) }));
        out.push(Output::Exit);
    }

    /// Whether a worker still waits for the removal or a change of state of the lockspace with this number. That
    /// lockspace may be gone already.
    pub(super) fn is_polled(&self, id: LsId) -> bool {
        let polls = |command: &Command| matches!(command, Command::Leave { lockspace, .. } | Command::Await { lockspace, .. } if *lockspace == id);
        self.workers.iter().flatten().any(polls)
    }
}
