//! Carries out the orders of a user's test, and keeps the replies to its requests.
//!
//! The test has one client process for each host and lease, which starts at its first request. Like a client of a script, it
//! does nothing by itself, but signals end it.

use crate::clients::processes;
use crate::clients::state::{Client, ClientState, HasClients};
use crate::context::{Actors, Context};
use crate::hosts;
use crate::io_outcomes::HasIos;
use crate::paths::{self, FaultSource};
use crate::queue::Entry;
use crate::steps::QueuedStep;
use lease_core::Refusal;
use lease_core::api::{Answer, Request, Terms};
use model::setup::{Host, Process, ResourceIx, Role};
use model::{Action, Illegal};
use sim_disk::PathState;
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Order {
    Crash(Host),
    Boot(Host),
    Cut(Host),
    Restore(Host),
    Acquire(Host, ResourceIx),
    Release(Host, ResourceIx),
}

/// How a request has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Reply {
    /// The host owns the lease, in this version. Each new owner gets a higher one, so it can serve as a fencing token.
    /// A contended ballot may skip a number.
    Granted(u64),
    /// The host has given the lease up.
    Released,
    /// sanlock has refused. If the owner is alive, the reason is [`Refusal::AcquireIdLive`]. If the host has not joined, it
    /// is [`Refusal::LockspaceFailing`].
    Refused(Refusal),
    /// No answer will come, because the host, its sanlock or the process has died meanwhile.
    Lost,
    /// The host's sanlock is not running, or the host or the process is frozen or being killed. It keeps what it holds.
    NotSent,
}

impl Reply {
    /// Returns the version of a granted lease, and `None` for all other replies.
    pub fn version(self) -> Option<u64> {
        if let Reply::Granted(version) = self { Some(version) } else { None }
    }

    /// Whether an acquire has succeeded.
    pub fn is_granted(self) -> bool {
        self.version().is_some()
    }
}

pub(crate) trait HasByHand: Actors {
    fn by_hand(&mut self) -> &mut ByHand;
}

#[derive(Clone, Default)]
pub(crate) struct ByHand {
    /// The order that waits in the queue.
    pub(crate) order: Option<Order>,
    /// Why the world has refused the last order.
    pub(crate) refusal: Option<Illegal>,
    pub(crate) processes: BTreeMap<(Host, ResourceIx), Process>,
    /// The number of the request for whose answer each process waits.
    pub(crate) open: BTreeMap<(Host, Process), usize>,
    /// By the number of each request. `None`: it is open.
    pub(crate) replies: Vec<Option<Reply>>,
}

impl ByHand {
    pub(crate) fn on_answer(&mut self, host: Host, process: Process, result: &Result<Answer, Refusal>) {
        if let Some(number) = self.open.remove(&(host, process)) {
            self.replies[number] = Some(match result {
                Ok(Answer::Acquired { lver }) => Reply::Granted(lver.0),
                Ok(_) => Reply::Released,
                Err(why) => Reply::Refused(*why),
            });
        }
    }
}

/// Carries out the order that waits. An order whose aim is reached already does nothing.
pub(crate) fn step(cx: &mut Context<'_, impl HasByHand + HasClients + HasIos>, entry: Entry) {
    let Some(order) = cx.actors.by_hand().order else { return };
    let result = cx.overdue().map_or(Ok(()), Err).and_then(|()| match order {
        Order::Crash(host) if !cx.world.is_up(host) => {
            cx.queue.cancel(cx.hosts[usize::from(host.0)].power_on);
            Ok(())
        }
        Order::Crash(host) => hosts::power_loss(cx, host, None),
        Order::Boot(host) if cx.world.is_up(host) => Ok(()),
        Order::Boot(host) => cx.act(Action::PowerOn { host }),
        Order::Cut(host) => paths::cut(cx, FaultSource::Script, host, PathState::Hung, None, None),
        Order::Restore(host) => paths::restore(cx, host),
        Order::Acquire(host, lease) | Order::Release(host, lease) => {
            send(cx, host, lease, matches!(order, Order::Acquire(..)));
            Ok(())
        }
    });
    if let Err(Illegal::Overdue { .. } | Illegal::TooEarly { .. }) = result {
        // `Host(0)` is a stand-in: these refusals need no host.
        return cx.retry_if_refused(entry, Host(0), result);
    }
    cx.queue.remove(entry);
    let state = cx.actors.by_hand();
    (state.order, state.refusal) = (None, result.err());
}

/// Sends a request, and gives it the next number.
fn send(cx: &mut Context<'_, impl HasByHand + HasClients>, host: Host, lease: ResourceIx, acquires: bool) {
    let process = process_for(cx, host, lease);
    let Client { entry, state, .. } = cx.actors.clients().hosts[usize::from(host.0)].clients[usize::from(process.0)];
    // A refused action would be retried later, and then as the step of an autonomous client.
    let is_possible = |cx: &Context<'_, _>, action| cx.world.may(cx.now, &action).is_ok();
    if state == ClientState::Disconnected && is_possible(cx, Action::Exit { host, process }) {
        processes::exit(cx, entry, host, process);
    }
    if is_possible(cx, Action::Spawn { host, process }) {
        processes::spawn(cx, entry, host, process);
    }
    let (lockspace, resource) = cx.case.setup.names(lease);
    let request = if acquires { cx.case.setup.acquire(lease) } else { Request::Release { lockspace, resource } };
    let is_sent = is_possible(cx, Action::Ask { host, process: Some(process), request });
    let state = cx.actors.by_hand();
    state.replies.push((!is_sent).then_some(Reply::NotSent));
    if is_sent {
        state.open.insert((host, process), state.replies.len() - 1);
        if acquires {
            processes::ask_acquire_on_terms(cx, entry, host, process, lease, Terms::default());
        } else {
            processes::ask_release(cx, entry, host, process, lease);
        }
    }
}

/// Returns the test's process for a lease. A new one gets the next number that no VM, agent or other client has.
fn process_for(cx: &mut Context<'_, impl HasByHand + HasClients>, host: Host, lease: ResourceIx) -> Process {
    if let Some(process) = cx.actors.by_hand().processes.get(&(host, lease)) {
        return *process;
    }
    loop {
        let clients = &mut cx.actors.clients_mut().hosts[usize::from(host.0)].clients;
        let process = Process(clients.len() as u16);
        let entry = cx.queue.entry(QueuedStep::Client(host, process));
        clients.push(Client::new(entry, cx.queue.entry(QueuedStep::Death(host, process)), false));
        if matches!(cx.case.setup.role(process), Role::Client) {
            cx.actors.by_hand().processes.insert((host, lease), process);
            return process;
        }
    }
}

/// Ends the requests whose processes can get no answer any more.
pub(crate) fn note_lost_requests(cx: &mut Context<'_, impl HasByHand>) {
    let ByHand { open, replies, .. } = cx.actors.by_hand();
    open.retain(|&(host, process), number| {
        let is_waiting = cx.world.process(host, process).is_some_and(|process| process.connected);
        replies[*number] = (!is_waiting).then_some(Reply::Lost);
        is_waiting
    });
}
