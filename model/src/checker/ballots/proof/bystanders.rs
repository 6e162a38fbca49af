//! The work of a daemon that the search takes no steps for: joins and further requests. None of it may
//! affect the lease.

use super::dice::Dice;
use crate::checker::ballots::host::{BallotHost, NOON, ResourceContext};
use crate::checker::ballots::step::EIO;
use lease_core::Engine;
use lease_core::api::{ClientId, Input, IoResult, Mode, Order, Orders, Output, Request, RequestId, Restricted, Task};
use lease_core::numbers::Generation;

/// The tasks that do the I/O of a lease.
pub(super) const TASKS: [Task; 2] = [Task::Worker(0), Task::Resource];
const DISTURBED_JOINS: u32 = 600;
const IOS_OF_JOIN: u32 = 6;

impl ResourceContext {
    /// Whether each acquire and release that is no step of this host is refused, and whether these, inquiries and early
    /// wake-ups change nothing.
    pub(super) fn ignores_other_inputs(&self, host: &BallotHost) -> bool {
        let Some(mut original) = host.engine.clone() else { return true };
        // The hosts of a world have only one worker, for which a further request would wait.
        original.add_worker();
        let clients = [self.client, ClientId(self.client.0 - 1), ClientId(self.client.0 + 1)];
        let ask = |client, request| Input::Request { id: RequestId(1), client, request };
        // This gives each client the entry that its first request creates.
        let registered = |mut engine: Engine| {
            for client in clients {
                engine.step(NOON, ask(client, Request::Restrict(Restricted::default())), &mut Orders::new());
            }
            engine
        };
        let (before, mut out) = (registered(original.clone()), Orders::new());
        let mut is_ignored = |input, is_refusal: Option<bool>| {
            let mut engine = original.clone();
            engine.step(NOON, input, &mut out);
            let mut replies = out.drain().filter_map(|order| match order {
                Order::Output(Output::Reply { id: RequestId(1), result }) => {
                    Some(result.is_err() || is_refusal == Some(false))
                }
                Order::Output(Output::WakeWithin { .. } | Output::NoWake { .. } | Output::Event(_)) => None,
                _ => Some(false),
            });
            replies.next() == is_refusal.map(|_| true) && replies.next().is_none() && registered(engine) == before
        };
        let is_free = host.may_ask() && before.claims().len() == 0;
        let acquires =
            clients.into_iter().filter(|_| !is_free).map(|client| ask(client, self.acquire(Mode::Exclusive)));
        let releases =
            clients.into_iter().skip(host.client.is_holding().into()).map(|client| ask(client, self.release_request()));
        let inquiries = [Request::Inquire, Request::GetHosts { lockspace: self.lockspace().0 }];
        acquires.chain(releases).all(|input| is_ignored(input, Some(true)))
            && inquiries.into_iter().all(|request| is_ignored(ask(self.client, request), Some(false)))
            && TASKS
                .into_iter()
                .all(|task| host.wakes.contains(&(task, NOON)) || is_ignored(Input::Wake { task }, None))
    }

    /// Whether a join after a crash takes the next generation or fails, if one of its I/Os fails or reads damage.
    pub(super) fn joins_safely(&self, me: u8) -> bool {
        (0..DISTURBED_JOINS).all(|attempt| {
            let mut dice = Dice::of(&attempt);
            let (generation, stamp) = (Generation(dice.ladder(1, 2, 1)[0]), dice.stamp());
            let mut is_struck = (0..).map(|io| io == attempt % IOS_OF_JOIN);
            let joined = self.try_join(me, generation, stamp, &mut |result| match result {
                _ if is_struck.next() == Some(false) => {}
                IoResult::Read(data) if !dice.one_in(4) => {
                    let records = data.runs.iter_mut().filter(|(_, record)| !record.is_empty());
                    records.for_each(|(_, record)| *record = dice.damaged_record(record, None));
                }
                _ => *result = if dice.one_in(2) { IoResult::Short } else { IoResult::Failed(EIO) },
            });
            joined.is_none_or(|engine| engine.generation() == generation)
        })
    }
}
