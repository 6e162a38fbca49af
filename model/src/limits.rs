//! Limits: how many faults of each kind may happen in a run, and within which physical bounds. This is the fault model
//! of all explorers. Every verdict prints it.
//!
//! A [`Budget`] is a kind of fault that is counted. Faults *within the fault model* are those that a correct engine
//! must survive.

use std::fmt;

/// Defines, for each kind of fault, a [`Budget`] and the field of [`Limits`] with the allowed number.
macro_rules! limits {
    ($($(#[$doc:meta])* $Name:ident $field:ident;)*) => {
        /// The fault model of a run. A world refuses all actions that its limits do not allow.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
        pub struct Limits {
            /// Whether the run stays within the bounds of the fault model. If so, a violation is a bug of the engine or
            /// a named flaw of its profile. Otherwise, a violation shows the cost of a broken assumption.
            pub within_fault_model: bool,
            $($(#[$doc])* pub $field: u32,)*
        }

        /// A kind of fault whose number is limited. Each has a field in [`Limits`].
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Budget {
            $($(#[$doc])* $Name,)*
        }

        impl Budget {
            /// All kinds, in the order of the fields of [`Limits`].
            pub const ALL: [Budget; [$(stringify!($field)),*].len()] = [$(Budget::$Name),*];

            /// The name of the field in [`Limits`].
            pub const fn name(self) -> &'static str {
                match self { $(Budget::$Name => stringify!($field),)* }
            }
        }

        impl Limits {
            /// Allows no faults.
            pub const CALM: Limits = Limits { within_fault_model: true, $($field: 0,)* };
            /// Allows everything that can happen.
            pub const BEYOND: Limits = Limits { within_fault_model: false, $($field: u32::MAX,)* };

            /// How many faults of this kind are allowed.
            pub const fn of(&self, budget: Budget) -> u32 {
                match budget { $(Budget::$Name => self.$field,)* }
            }

            /// Returns the allowed number of faults of this kind, so that the caller can change it.
            pub fn of_mut(&mut self, budget: Budget) -> &mut u32 {
                match budget { $(Budget::$Name => &mut self.$field,)* }
            }
        }
    };
}

limits! {
    /// Power losses. Resets by the watchdog do not count, because the engine causes them.
    Crashes crashes;
    /// Daemon kills.
    DaemonKills daemon_kills;
    /// wdmd kills.
    WdmdKills wdmd_kills;
    /// Stalls of a task, a process, a daemon, wdmd or a host.
    Stalls stalls;
    /// Changes of a path to any state but open, including revoked access.
    Cuts cuts;
    /// I/Os that end with an error or too short, including errors although the write has landed (lost answers).
    Errors errors;
    /// Writes that land after their host was reset or its daemon killed.
    Ghosts ghosts;
    /// Writes that land torn. Within the fault model, they tear only at multiples of 512 bytes.
    Torn torn;
    /// Clock jumps, stops and changes of drift.
    ClockFaults clock_faults;
    /// Damage to the medium: flipped bits, misdirected writes, stale reads, rollbacks, split mirrors, direct edits, and
    /// writes torn within 512 bytes.
    Damage damage;
    /// Client processes that close their connection and continue to run.
    Hangups hangups;
}

impl fmt::Display for Budget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Limits {
    /// Any number of faults within the fault model.
    pub const FAULT_MODEL: Limits = Limits { within_fault_model: true, damage: 0, ..Limits::BEYOND };

    /// Lowers the allowed number of faults of this kind by one. `u32::MAX` means "any number" and stays. Panics if no
    /// fault is left.
    pub(crate) fn spend(&mut self, budget: Budget) {
        let left = self.of_mut(budget);
        assert!(*left > 0, "a budget is spent only while there is something of it");
        if *left != u32::MAX {
            *left -= 1;
        }
    }
}
