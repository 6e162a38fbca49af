//! The releases of LVM, and where they differ. docs/spec/lvmlockd.md has the sources.

use std::fmt;
use std::str::FromStr;

/// A release of LVM, from 2.03.16 to 2.03.42. The default is the newest one, which alone has all options.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LvmRelease(u8);

impl LvmRelease {
    pub const OLDEST: LvmRelease = LvmRelease(16);
    pub const NEWEST: LvmRelease = LvmRelease(42);
    /// The first release with `--lockopt adopt`.
    pub const ADOPTION_BY_COMMAND: LvmRelease = LvmRelease(25);
    /// The first release with `--setlockargs`, and so with `persist` and `notimeout`.
    pub const LOCK_ARGS: LvmRelease = LvmRelease(37);
    /// The first release with `caw` and `nocaw`.
    pub const CHOICE_OF_LEASES: LvmRelease = LvmRelease(39);
    /// The first release with `nowatchdog`.
    pub const NO_WATCHDOG: LvmRelease = LvmRelease(42);
    /// The first release in which `--lockopt force` repeats fencing that has failed.
    pub const REPEATED_FENCING: LvmRelease = LvmRelease(42);
    /// The first release in which only the command repeats a request for a lock that is held, and counts by owner.
    #[doc(hidden)]
    pub const RETRIES_FOR_EACH_OWNER: LvmRelease = LvmRelease(42);

    /// Whether `lvmlockd --adopt 1` hangs if it finds a lockspace to adopt.
    pub const fn hangs_in_adoption(self) -> bool {
        matches!(self.0, 25..=40)
    }

    /// Returns how lvmlockd and the commands repeat a request for a lock.
    pub(super) const fn retries(self) -> Retries {
        match self.0 {
            ..=32 => Retries::AlsoByDaemon { tells_timeouts: false },
            33..=41 => Retries::AlsoByDaemon { tells_timeouts: true },
            42.. => Retries::ForEachOwner,
        }
    }
}

/// Who asks again for a global lock or a lock of the metadata that another host has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Retries {
    /// lvmlockd does, and the command repeats all that. Without `tells_timeouts`, lvmlockd takes a request whose I/O has
    /// timed out for such a conflict.
    AlsoByDaemon { tells_timeouts: bool },
    /// Only the command does, and it counts anew when the lock has another owner.
    ForEachOwner,
}

impl Default for LvmRelease {
    fn default() -> LvmRelease {
        LvmRelease::NEWEST
    }
}

impl fmt::Display for LvmRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "2.03.{}", self.0)
    }
}

impl FromStr for LvmRelease {
    type Err = String;

    /// Reads `2.03.31`. The error says what was expected and what was found.
    fn from_str(text: &str) -> Result<LvmRelease, String> {
        let (oldest, newest) = (LvmRelease::OLDEST, LvmRelease::NEWEST);
        let found = (oldest.0..=newest.0).map(LvmRelease).find(|release| release.to_string() == text);
        found.ok_or_else(|| format!("expected a release of LVM from {oldest} to {newest}, found {text:?}"))
    }
}
