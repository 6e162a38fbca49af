//! The work of a daemon that the search takes no steps for: joins, renewals, the main loop, and further requests. None of it
//! may affect the lease.

use super::dice::Dice;
use crate::checker::ballots::host::{BallotHost, NOON, ResourceContext};
use crate::checker::ballots::step::EIO;
use lease_core::Engine;
use lease_core::api::{
    ClientId, Input, IoResult, LsId, Mode, Order, Orders, Output, ReadData, Request, RequestId, Restricted, Slot, Task,
};
use lease_core::format::{Bitmap, DeltaLease};
use lease_core::numbers::{Generation, Span, Time};
use std::sync::Arc;

/// The tasks that do the I/O of a lease.
pub(super) const TASKS: [Task; 2] = [Task::Worker(0), Task::Resource];
const THREAD: Task = Task::Lockspace(LsId(0));
const DISTURBED_JOINS: u32 = 600;
const IOS_OF_JOIN: u32 = 6;

/// Plays the disk for the thread that renews a host id.
#[derive(Clone)]
pub(super) struct Renewals {
    /// The record of the host, apart from its stamp.
    own: DeltaLease,
    record: Arc<[u8]>,
    /// The I/O in flight, with its bytes if it is a write.
    pending: Option<(Slot, Option<Arc<[u8]>>)>,
}

impl Renewals {
    pub(super) fn over(record: &DeltaLease) -> Renewals {
        Renewals { own: record.clone(), record: record.sector(&Bitmap::EMPTY), pending: None }
    }

    /// Takes a few steps of the thread and the main loop, and may stop within a renewal or after a failed one.
    pub(super) fn begin(&mut self, context: &ResourceContext, host: &mut BallotHost, dice: &mut Dice) {
        for _ in 0..=dice.below(6) {
            match dice.below(8) {
                0 | 1 => self.feed(context, host, NOON, Input::Wake { task: Task::Main }),
                2 if matches!(self.pending, Some((_, None))) => {
                    let overdue = NOON.after(Span::from_secs(context.io_timeout(self.index(context)).into()));
                    self.feed(context, host, overdue, Input::Wake { task: THREAD });
                    self.advance(context, host, overdue, Some(IoResult::Failed(EIO)));
                }
                3 => self.advance(
                    context,
                    host,
                    NOON,
                    Some(if dice.one_in(2) { IoResult::Short } else { IoResult::Failed(EIO) }),
                ),
                _ => self.advance(context, host, NOON, None),
            }
        }
    }

    /// Ends the renewal that is under way, makes a further one, and lets the main loop scan it.
    pub(super) fn finish(mut self, context: &ResourceContext, host: &mut BallotHost, now: Time) {
        (0..self.steps_left() + 3).for_each(|_| self.advance(context, host, now, None));
        self.feed(context, host, now, Input::Wake { task: Task::Main });
    }

    /// Lets a renewal find the record damaged, so that the host id is lost.
    pub(super) fn lose(mut self, context: &ResourceContext, host: &mut BallotHost, dice: &mut Dice) {
        for _ in 0..self.steps_left() {
            self.advance(context, host, NOON, None);
        }
        self.record = dice.damaged_record(&self.record, None);
        (0..2).for_each(|_| self.advance(context, host, NOON, None));
        self.feed(context, host, NOON, Input::Wake { task: Task::Main });
    }

    fn steps_left(&self) -> u8 {
        self.pending.as_ref().map_or(0, |(_, bytes)| if bytes.is_some() { 1 } else { 2 })
    }

    fn index(&self, context: &ResourceContext) -> u8 {
        context.index_of(self.own.owner_id).expect("it is a host of the cluster") as u8
    }

    fn advance(&mut self, context: &ResourceContext, host: &mut BallotHost, now: Time, failure: Option<IoResult>) {
        let Some((slot, bytes)) = self.pending.take() else {
            return self.feed(context, host, now, Input::Wake { task: THREAD });
        };
        let result = failure.unwrap_or_else(|| match bytes {
            Some(bytes) => {
                self.record = bytes;
                IoResult::Written
            }
            None => {
                let (geometry, id) = (context.geometry(), self.own.owner_id.0 as u32);
                let mut runs = vec![
                    (id - 1, Arc::default()),
                    (1, self.record.clone()),
                    (geometry.sectors() as u32 - id, Arc::default()),
                ];
                runs.retain(|(count, _)| *count > 0);
                IoResult::Read(ReadData { unit: geometry.sector(), runs })
            }
        });
        self.feed(context, host, now, Input::IoDone { slot, result });
    }

    fn feed(&mut self, context: &ResourceContext, host: &mut BallotHost, now: Time, input: Input) {
        let mut out = Orders::new();
        let Some(engine) = &mut host.engine else { return };
        engine.step(now, input, &mut out);
        for order in out.drain() {
            match order {
                Order::Output(Output::Read { task: THREAD, slot, .. }) => self.pending = Some((slot, None)),
                Order::Output(Output::Write { task: THREAD, slot, bytes, disk, offset, length }) => {
                    let place = (
                        context.place().disk,
                        context.delta_offset(self.index(context)),
                        context.geometry().sector().into(),
                    );
                    let renewed =
                        DeltaLease { timestamp: now.second().stamp(), ..self.own.clone() }.sector(&Bitmap::EMPTY);
                    assert!((disk, offset, length) == place && bytes == renewed, "a renewal writes only its own stamp");
                    self.pending = Some((slot, Some(bytes)))
                }
                Order::Output(Output::WakeWithin { task, .. } | Output::NoWake { task })
                    if [THREAD, Task::Main].contains(&task) => {}
                Order::Output(Output::Event(_) | Output::Watchdog { .. } | Output::Signal { .. }) => {}
                other => panic!("a renewal or a tick of the main loop has led to {other:?}"),
            }
        }
    }
}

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
