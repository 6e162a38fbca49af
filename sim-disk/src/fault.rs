//! The list of what can become of an I/O. The simulator's faults, the checker's worlds and the manual take it from here.

use crate::io::Ending;

macro_rules! io_faults {
    ($( #[doc = $words:literal] $Name:ident = $name:literal, $assumption:expr; )*) => {
        /// What can become of an I/O, apart from a prompt success.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum IoFault { $( #[doc = $words] $Name, )* }

        impl IoFault {
            /// Those within the fault model come first.
            pub const ALL: &'static [IoFault] = &[$( IoFault::$Name, )*];

            /// Returns the name in traces and in the manual.
            pub const fn name(self) -> &'static str {
                match self { $( IoFault::$Name => $name, )* }
            }

            /// Describes the fault as an item of a list.
            pub const fn words(self) -> &'static str {
                match self { $( IoFault::$Name => $words.trim_ascii(), )* }
            }

            /// Returns the number of the assumption that the fault breaks. `None`: it is within the fault model.
            pub const fn assumption(self) -> Option<u8> {
                match self { $( IoFault::$Name => $assumption, )* }
            }
        }
    };
}

io_faults! {
    /// I/O that is slow, but in time
    Slow = "slow-io", None;
    /// a read that times out
    LateRead = "late-read", None;
    /// a write that times out, and lands later or never
    LateWrite = "late-write", None;
    /// a write that lands, and then times out
    LateAnswer = "late-answer", None;
    /// an I/O that fails without an effect
    Refused = "io-error", None;
    /// a write that lands, and then fails
    LostAnswer = "lost-answer", None;
    /// an I/O that transfers too few bytes
    Short = "short-io", None;
    /// a read that sees its sectors at different moments, in any order
    SplitRead = "split-read", None;
    /// a write that is torn at a 512-byte boundary
    Torn = "torn", None;
    /// a write that lands while its host is down
    Ghost = "ghost-lands", None;
    /// a write that lands after its host has booted again, or counts as dead
    LateGhost = "ghost-lands-late", Some(7);
    /// a write that fails, and lands afterwards
    AfterError = "lands-after-error", Some(13);
    /// a write that succeeds, and lands again afterwards
    Twice = "lands-twice", Some(13);
    /// a write that is torn inside 512 bytes
    TornInside = "torn-inside", Some(5);
    /// a write that lands with a wrong bit
    Rotten = "rot", Some(5);
    /// a write that lands in the wrong place
    Misdirected = "misdirect", Some(8);
    /// a read that returns old data
    Stale = "stale-read", Some(5);
}

/// A set of [`IoFault`]s.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct IoFaults(u32);

impl IoFaults {
    /// Whether the set has this fault.
    #[inline]
    pub const fn contains(self, fault: IoFault) -> bool {
        self.0 >> fault as u32 & 1 == 1
    }

    /// Adds a fault.
    pub const fn insert(&mut self, fault: IoFault) {
        self.0 |= 1 << fault as u32;
    }

    /// Returns the faults in the order of [`IoFault::ALL`].
    pub fn iter(self) -> impl Iterator<Item = IoFault> {
        IoFault::ALL.iter().copied().filter(move |fault| self.contains(*fault))
    }
}

impl FromIterator<IoFault> for IoFaults {
    fn from_iter<I: IntoIterator<Item = IoFault>>(faults: I) -> IoFaults {
        let mut set = IoFaults::default();
        faults.into_iter().for_each(|fault| set.insert(fault));
        set
    }
}

/// The endings after which a write stays in flight, as a *stray* write. Programs match [`Ending`] in full, so it gets no
/// variant: these are lost answers with numbers that no errno has.
impl Ending {
    /// [`IoFault::AfterError`]: the host receives EIO, and what has not landed still can.
    pub const BEFORE_LANDING: Ending = Ending::LostAnswer(u16::MAX);
    /// [`IoFault::Twice`]: the host receives a success, and a copy of the write can still land. Not for a
    /// compare-and-write, whose copy would find other contents than it expects.
    pub const WITH_COPY: Ending = Ending::LostAnswer(u16::MAX - 1);
    /// All of these.
    pub const STRAY: &'static [Ending] = &[Ending::BEFORE_LANDING, Ending::WITH_COPY];

    /// Returns the fault if this ending leaves a stray write.
    #[inline]
    pub const fn stray(self) -> Option<IoFault> {
        match self {
            Ending::BEFORE_LANDING => Some(IoFault::AfterError),
            Ending::WITH_COPY => Some(IoFault::Twice),
            _ => None,
        }
    }
}
