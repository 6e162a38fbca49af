//! Keeps the times and stamps in the contender's memory finite.
//!
//! The owner's stamp on disk is always [`PRESENT`]. Its earlier stamps, of which the contender has copies, are the
//! numbers just below, in their order. The contender's own stamps are all that of [`NOW`], because nobody compares them.

use crate::few::SortFew as _;
use lease_core::numbers::{HostId, Numbers, Second, Stamp, Time, Visit};

pub(super) const NOW: Time = Time::from_secs(1_000_000);
pub(super) const PRESENT: Stamp = Stamp(1_000);
/// The engine uses the seconds up to this one as names, such as "never".
const NAMES: u64 = 1_000;

/// The ages, in seconds, from which on all have the same effect.
#[derive(Clone, Copy, Debug)]
pub(super) struct Oldest {
    /// Of the seconds that the engine remembers.
    pub(super) second: u64,
    /// Of deadlines, and of the beginnings of I/Os.
    pub(super) time: u64,
}

impl Numbers for Oldest {
    fn time(&mut self, time: &mut Time) {
        *time = Time::from_secs(NOW.second().0 - self.time).max(*time);
    }
    fn second(&mut self, second: &mut Second) {
        if second.0 > NAMES {
            second.0 = second.0.max(NOW.second().0 - self.second);
        }
    }
}

pub(super) fn make_older(memory: &mut dyn Visit, seconds: u64) {
    struct Older(u64);
    impl Numbers for Older {
        fn time(&mut self, time: &mut Time) {
            *time = Time::from_micros(time.micros() - Time::from_secs(self.0).micros());
        }
        fn second(&mut self, second: &mut Second) {
            if second.0 > NAMES {
                second.0 -= self.0;
            }
        }
    }
    memory.visit(&mut Older(seconds));
}

/// Makes each copy of a stamp of the owner one that is no longer on disk.
pub(super) fn outdate(memory: &mut dyn Visit) {
    memory.visit(&mut EachStamp(|stamp: &mut Stamp| stamp.0 -= 1));
}

/// Cuts the ages, and closes the gaps between the owner's stamps.
pub(super) fn make_canonical(memory: &mut dyn Visit, oldest: Oldest) {
    memory.visit(&mut { oldest });
    let mut stamps = vec![PRESENT];
    memory.visit(&mut EachStamp(|stamp: &mut Stamp| stamps.push(*stamp)));
    stamps.sort_few();
    stamps.dedup();
    let later = |stamp: Stamp| stamps.iter().filter(|other| **other > stamp).count() as u64;
    if stamps[0].0 + later(stamps[0]) != PRESENT.0 {
        memory.visit(&mut EachStamp(|stamp: &mut Stamp| stamp.0 = PRESENT.0 - later(*stamp)));
    }
}

/// Visits only the stamps of the owner's record.
struct EachStamp<F>(F);

impl<F: FnMut(&mut Stamp)> Numbers for EachStamp<F> {
    fn stamp(&mut self, _by: HostId, stamp: &mut Stamp) {
        if (PRESENT.0 / 2..=PRESENT.0).contains(&stamp.0) {
            self.0(stamp);
        }
    }
}
