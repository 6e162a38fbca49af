//! Draws the times in the queue again, so that copies of a run do not share their near future.
//!
//! The time of the next fault, the end of a stall and the like are drawn long before they come. Nothing in the run
//! depends on such a time until then. So it may be drawn again from what is left of its range, and the run remains as
//! probable as any other.

use crate::queue::EventQueue;
use crate::steps::QueuedStep;
use model::Instant;
use scenario_file::random::{RandomStream, Range};

/// Narrower ranges are not drawn again, in microseconds. In wider ones, a time identifies its entries.
const WIDTH_MIN: u64 = 1_000_000;

/// The times that were drawn evenly from a range and have not come yet, each with that range.
#[derive(Clone, Default)]
pub(crate) struct Draws(Vec<(Instant, Range)>);

impl Draws {
    /// Notes that `pause` was drawn from `range`, for something that happens so long after `now`.
    pub(crate) fn note(&mut self, now: Instant, range: Range, pause: u64) {
        if range.high - range.low >= WIDTH_MIN {
            self.0.retain(|(at, _)| *at > now);
            let [low, high] = [range.low, range.high].map(|end| now.after_micros(end).0);
            self.0.push((now.after_micros(pause), Range { low, high }));
        }
    }

    /// Draws each time again, and moves its entries there.
    pub(crate) fn redraw(&mut self, now: Instant, queue: &mut EventQueue<QueuedStep>, dice: &mut RandomStream) {
        // Other steps have their time in the state of their actor, too.
        let may_move = |step| {
            use QueuedStep::{Client, Inject, PowerOn, Script, StartDaemon, Undo};
            matches!(step, Inject(_) | Undo(_) | PowerOn(_) | StartDaemon(_) | Script(_) | Client(..))
        };
        let scheduled = queue.scheduled().filter(|(.., step)| may_move(*step)).collect::<Vec<_>>();
        for (at, range) in self.0.iter_mut().filter(|(at, _)| *at > now) {
            let new = Instant(dice.within(Range { low: range.low.max(now.0), high: range.high }));
            for (entry, ..) in scheduled.iter().filter(|(_, due, _)| due == at) {
                queue.put(*entry, new, dice.bits32());
            }
            *at = new;
        }
    }
}
