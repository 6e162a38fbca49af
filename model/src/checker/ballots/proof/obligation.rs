//! What the proof requires of an engine. The first obligation that fails ends it.

use crate::checker::panics::catch_quietly;
use crate::checker::search::panic_message;

macro_rules! obligations {
    ($( $Name:ident = $id:literal, $words:literal; )*) => {
        /// A proof obligation.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[non_exhaustive]
        pub enum Obligation { $( #[doc = $words] $Name, )* }

        impl Obligation {
            /// Returns its name in JSON and in the manual.
            pub const fn id(self) -> &'static str {
                match self { $( Obligation::$Name => $id, )* }
            }

            /// States it as a clause.
            pub const fn words(self) -> &'static str {
                match self { $( Obligation::$Name => $words, )* }
            }
        }
    };
}

obligations! {
    Exclusion = "exclusion", "a holder is the chosen owner of the highest version, and has not given it up (I-EX)";
    Agreement = "agreement", "once an owner is chosen, all higher votes name it, and it is granted only once (I-AGREE)";
    Durability = "durability", "a grant follows the write or read of a leader that names the holder (I-DUR)";
    Succession = "succession", "a version begins only when the previous version's owner has given it up";
    BlocksGrow = "blocks-grow", "a block never falls back to an earlier version, ballot or vote, and a vote keeps RELEASED";
    PromiseFirst = "promise-first", "a host reads the blocks only when its own writes to them have landed or failed";
    VoteOrigin = "vote-origin", "a vote follows a read without a higher ballot, and copies the highest vote or names its own host";
    LeaderOrigin = "leader-origin", "a leader names an owner that a ballot has chosen";
    OwnNumbers = "own-numbers", "a host keeps only its own ballot numbers, invents no version, and rejoins under the next generation";
    WellFormed = "well-formed", "a host awaits one I/O at a time, reads all blocks, and writes only a well-formed leader or its own block";
    OtherInputs = "other-inputs", "a request that is invalid in the lease's state is refused, and neither such a request nor an early wake-up changes any state";
    LostHostId = "lost-host-id", "a host that has lost its host id issues no further write to the lease, and grants nothing";
    Independence = "independence", "a step depends on nothing that the abstraction leaves out";
    Summaries = "summaries", "the summary of a read follows the rules of Disk Paxos, and refuses a damaged block";
    NoPanic = "no-panic", "no assertion fails";
    Reachability = "reachability", "each host reaches all expected situations";
    CrossCheck = "cross-check", "runs of the whole cluster reach only host views that the search has found";
}

impl Obligation {
    pub(super) fn require(self, holds: bool) -> Result<(), Obligation> {
        if holds { Ok(()) } else { Err(self) }
    }

    pub(super) fn at(self, host: u8, step: impl Into<String>) -> Failure {
        Failure { obligation: self, host, step: step.into() }
    }
}

/// The step at which an obligation has failed. It may be one that no real cluster can take.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Failure {
    /// What could not be shown.
    pub obligation: Obligation,
    /// The index of the host in the setup.
    pub host: u8,
    /// What that host does, as a clause without its subject.
    pub step: String,
}

pub(super) fn catching<T>(host: u8, work: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    catch_quietly(work)
        .unwrap_or_else(|panic| Err(Obligation::NoPanic.at(host, format!("panics: {}", panic_message(&*panic)))))
}
