//! Plays the disk for the thread that renews a host id, and asserts that this thread leaves the lease alone.

use super::dice::Dice;
use crate::checker::ballots::host::{BallotHost, NOON, ResourceContext};
use crate::checker::ballots::step::EIO;
use lease_core::api::{Input, IoResult, LsId, Order, Orders, Output, ReadData, Slot, Task};
use lease_core::format::{Bitmap, DeltaLease};
use lease_core::numbers::{Span, Time};
use std::sync::Arc;

const THREAD: Task = Task::Lockspace(LsId(0));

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
