//! The names of earlier releases, so that programs that use them still build.
//!
//! An enum is exported under its old name, because `use Alias::*` does not work with a type alias.

#![allow(deprecated, missing_docs)]

pub(crate) mod runs;
pub(crate) mod sinks;

use crate::{Case, Outcome};

#[deprecated(since = "0.2.0", note = "use `IoOutcome`")]
pub use crate::IoOutcome as IoFate;
#[deprecated(since = "0.2.0", note = "use `RandomStream`")]
pub type Dice = crate::RandomStream;
#[cfg(feature = "mutants")]
#[deprecated(since = "0.2.0", note = "use `MutantSearch`")]
pub type Hunt = crate::MutantSearch;
#[cfg(feature = "mutants")]
#[deprecated(since = "0.2.0", note = "use `MutantTargets`")]
pub type HuntingGround = crate::MutantTargets;

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `count_same_failures`")]
pub fn goes_wrong(case: &Case<'_>, part: u64, parts: u64, tries: u64) -> u64 {
    crate::count_same_failures(case, part, parts, tries)
}

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `run_case_dyn`")]
pub fn run_heard(case: &Case<'_>, sink: &mut dyn model::Sink) -> Outcome {
    crate::run_case_dyn(case, sink)
}

// The names of the first release.
pub use crate::{
    AdminCommand as AdminDeed, Analysis as Ladder, Behaviours as Decisions, Cause as Rung, ClientCommand as ClientDeed,
    Command as Deed, Divergence as Parting, SeedAnalysis as SeedLadder, SeedCause as SeedRung,
    UnknownBehaviour as UnknownDecision, first_divergence as parting, root_causes as until_safe,
    root_causes_by_seeds as until_safe_by_seeds,
};
