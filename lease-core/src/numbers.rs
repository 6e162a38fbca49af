//! Every quantity that grows without bound, each as its own type, and the visitor for all of them. Also the host id,
//! and lengths of time.
//!
//! Host time, stamps on disk, generations, lease versions and ballot numbers grow for ever. But the protocol only uses
//! their order, their differences up to a limit, their residues and their equality. So a model checker may rename them,
//! which makes an infinite state space finite. For this, it must reach every such number: each type that contains one
//! implements [`Visit`], and no quantity that grows is a bare integer.
//!
//! Zero is a special value, not a small number: a free stamp, "never observed", "no ballot", "no version". A visitor
//! must map zero to zero, and nothing else to zero.

use core::fmt;

/// The number of a host in a lockspace, counted from 1. Zero: no host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HostId(pub u64);

impl HostId {
    /// No host: the owner of an area that was never acquired, or the host id of an operation that runs without one.
    pub const NONE: HostId = HostId(0);
}

/// A moment on the CLOCK_MONOTONIC of one host, in microseconds. Times of different hosts are never compared.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Time(u64);

/// A length of time, in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span(u64);

/// A whole second on a host's own clock, which only exists in the memory of that host. Zero: never.
///
/// Like sanlock, the engine computes every age as a difference of truncated seconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Second(pub u64);

/// A whole second of the *writer's* clock, as written to disk. Zero: free. Other hosts may only test stamps for
/// equality, so a `Stamp` cannot be converted to a [`Time`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Stamp(pub u64);

/// The generation of a host id. Each acquire of the delta lease increments it. Zero: never owned.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Generation(pub u64);

/// The version of a resource lease. Each successful ballot increments it. Zero: never owned.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Lver(pub u64);

/// A ballot number. Its residue modulo `max_hosts` identifies the host. Zero: no ballot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Mbal(pub u64);

macro_rules! number_text {
    ($($kind:ident),*) => {$(
        impl fmt::Debug for $kind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!(stringify!($kind), "({})"), self.0)
            }
        }
        impl fmt::Display for $kind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }
    )*};
}
number_text!(HostId, Second, Stamp, Generation, Lver, Mbal);

impl Time {
    /// The moment `micros` microseconds after the clock's origin.
    #[inline]
    pub const fn from_micros(micros: u64) -> Time {
        Time(micros)
    }
    /// The start of the whole second `seconds`.
    #[inline]
    pub const fn from_secs(seconds: u64) -> Time {
        Time(seconds * Span::SECOND.0)
    }
    /// Microseconds since the clock's origin.
    #[inline]
    pub const fn micros(self) -> u64 {
        self.0
    }
    /// The whole second that contains this moment, as sanlock's `monotime()` returns it.
    #[inline]
    pub const fn second(self) -> Second {
        Second(self.0 / Span::SECOND.0)
    }
    /// The moment `span` later.
    #[inline]
    pub const fn after(self, span: Span) -> Time {
        Time(self.0 + span.0)
    }
    /// The time from `earlier` to this moment. Zero if this moment is not later.
    #[inline]
    pub const fn since(self, earlier: Time) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

impl fmt::Debug for Time {
    /// Prints the time in seconds, with six decimals.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Time({}.{:06})", self.0 / Span::SECOND.0, self.0 % Span::SECOND.0)
    }
}

impl Span {
    /// A length of zero.
    pub const ZERO: Span = Span(0);
    /// One second.
    pub const SECOND: Span = Span(1_000_000);

    /// `micros` microseconds.
    #[inline]
    pub const fn from_micros(micros: u64) -> Span {
        Span(micros)
    }
    /// `millis` milliseconds.
    #[inline]
    pub const fn from_millis(millis: u64) -> Span {
        Span(millis * 1_000)
    }
    /// `seconds` seconds.
    #[inline]
    pub const fn from_secs(seconds: u64) -> Span {
        Span(seconds * Span::SECOND.0)
    }
    /// The length in microseconds.
    #[inline]
    pub const fn micros(self) -> u64 {
        self.0
    }
    /// The sum of both lengths.
    #[inline]
    pub const fn plus(self, other: Span) -> Span {
        Span(self.0 + other.0)
    }
}

impl fmt::Debug for Span {
    /// Prints the length in seconds, with six decimals.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Span({}.{:06})", self.0 / Span::SECOND.0, self.0 % Span::SECOND.0)
    }
}

impl Second {
    /// The number of whole seconds from `earlier` to this one. Zero if this one is not later.
    #[inline]
    pub const fn since(self, earlier: Second) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
    /// Never: there was no such observation yet.
    pub const NEVER: Second = Second(0);
    /// The stamp, the timestamp on disk, of a record that is written in this second.
    #[inline]
    pub const fn stamp(self) -> Stamp {
        Stamp(self.0)
    }
    /// The moment at which this second begins, on the clock of the host that counted it.
    #[inline]
    pub const fn start(self) -> Time {
        Time::from_secs(self.0)
    }
    /// The second `seconds` later.
    #[inline]
    pub const fn after(self, seconds: u64) -> Second {
        Second(self.0 + seconds)
    }
}

impl Stamp {
    /// The stamp of a free record.
    pub const FREE: Stamp = Stamp(0);
    /// Whether a record with this stamp is free.
    #[inline]
    pub const fn is_free(self) -> bool {
        self.0 == 0
    }
}

impl Generation {
    /// The generation after this one. It wraps around, because a disk may contain any number.
    #[inline]
    pub const fn next(self) -> Generation {
        Generation(self.0.wrapping_add(1))
    }
}

impl Lver {
    /// The version after this one. It wraps around, because a disk may contain any number.
    #[inline]
    pub const fn next(self) -> Lver {
        Lver(self.0.wrapping_add(1))
    }
}

/// A visitor for all numbers that grow. Each method gets a reference to one number, and may replace the number. By
/// default, the methods do nothing.
///
/// `by` and `of` state to which host the clock or the generation belongs. [`HostId::NONE`]: the record does not show
/// it.
pub trait Numbers {
    /// A moment on the visited host's own clock.
    fn time(&mut self, _time: &mut Time) {}
    /// A whole second of the visited host's own clock.
    fn second(&mut self, _second: &mut Second) {}
    /// A stamp on disk from the clock of `by`, or a copy of it in memory or in flight.
    fn stamp(&mut self, _by: HostId, _stamp: &mut Stamp) {}
    /// A generation of host `of`.
    fn generation(&mut self, _of: HostId, _generation: &mut Generation) {}
    /// A lease version.
    fn lver(&mut self, _lver: &mut Lver) {}
    /// A ballot number.
    fn mbal(&mut self, _mbal: &mut Mbal) {}
    /// The number of the ballot in which a proposal was set. By default, it is treated like any other ballot number.
    fn bal(&mut self, bal: &mut Mbal) {
        self.mbal(bal);
    }
    /// The error that a client will get.
    #[doc(hidden)]
    fn refusal(&mut self, _refusal: &mut crate::Refusal) {}
    /// A whole leader, after its numbers.
    #[doc(hidden)]
    fn whole_leader(&mut self, _leader: &mut crate::format::Leader) {}
    /// A whole block, after its numbers.
    #[doc(hidden)]
    fn whole_block(&mut self, _block: &mut crate::format::HostBlock) {}
}

/// A value that contains numbers which grow.
pub trait Visit {
    /// Passes each number to `numbers`, which may change it. The order is fixed.
    fn visit(&mut self, numbers: &mut dyn Numbers);
}
