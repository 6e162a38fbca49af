//! The kinds of events, and sets of them. The file of each invariant lists in `EVENTS` the kinds that it needs, so that
//! the history calls its checks only for those events.

use super::damage::is_damage;
use crate::action::Action;
use crate::event::Event;
use crate::pool::PoolStep;

/// Defines [`Kind`], with one variant for each listed variant of [`Event`] and six special ones.
macro_rules! kinds {
    ($( $name:ident )*) => {
        /// An event without its fields.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub(super) enum Kind {
            $( $name, )*
            /// A host has a new name or a new release. These actions cause no event apart from [`Event::Chosen`].
            Renamed,
            /// The event damages or replaces a medium, or falsifies what is read from it.
            Damage,
            /// A process takes itself for the pool manager.
            RoleTaken,
            /// The manager learns whether a machine runs on a host.
            Belief,
            /// A request is sent. A stalled daemon receives it later.
            Sent,
            /// A disk forgets its reservation.
            KeysForgotten,
        }

        impl Kind {
            /// Returns the kind of an event. That is the name of its variant, except for five chosen actions that
            /// invariants need, and for all events that damage a disk.
            #[inline(always)]
            pub(super) fn of(event: &Event) -> Kind {
                match event {
                    Event::Chosen(Action::Rename { .. } | Action::Upgrade { .. }) => Kind::Renamed,
                    Event::Chosen(Action::Pool { step: PoolStep::TakeRole, .. }) => Kind::RoleTaken,
                    Event::Chosen(Action::Belief { .. }) => Kind::Belief,
                    Event::Chosen(Action::Ask { .. }) => Kind::Sent,
                    Event::Chosen(Action::ForgetKeys { .. }) => Kind::KeysForgotten,
                    event if is_damage(event) => Kind::Damage,
                    $( Event::$name { .. } => Kind::$name, )*
                }
            }
        }
    };
}

kinds! {
    Chosen
    ReadIssued WriteIssued Landed Sampled Completed Vanished Compares Miscompared Aborted
    Engine Asked Told UseBegins UseChanges UseEnds
    Signalled SelfSignalled Notified KillpathRun Spawned Ended HungUp
    Watchdog Tested Pinged DeviceStopped
    Down Up DaemonUp DaemonDown WdmdDown Stalled Resumed
    PathChanged ClockChanged MediumChanged
    CpusRun CpusStop MemoryReceived GuestWrites GuestLanded GuestTold GuestLost
    Pool Overwritten
    Lvm VolumeWrite WriteAccess WdmdUp
    AtRest
}

/// A set of kinds, with one bit for each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Kinds(u64);

impl Kinds {
    pub(super) const ALL: Kinds = Kinds(u64::MAX);

    #[inline]
    pub(super) const fn of(kinds: &[Kind]) -> Kinds {
        let (mut set, mut index) = (0, 0);
        while index < kinds.len() {
            set |= 1 << kinds[index] as u32;
            index += 1;
        }
        Kinds(set)
    }

    pub(super) const fn or(self, other: Kinds) -> Kinds {
        Kinds(self.0 | other.0)
    }

    /// Returns the union of both sets, or `self` unchanged if `other` is [`Kinds::ALL`]. So the history can collect the
    /// kinds that its checks list, without the checks that take every event.
    pub(super) const fn or_unless_all(self, other: Kinds) -> Kinds {
        if other.0 == Kinds::ALL.0 { self } else { self.or(other) }
    }

    #[inline]
    pub(super) const fn contains(self, kind: Kind) -> bool {
        self.0 >> kind as u32 & 1 == 1
    }
}
