//! The harness's only tie to its caller while it works.

use super::campaigns::{CampaignOptions, Subject};
use super::gate::checked::GateCheck;
use model::checker::search::Progress;
use scenarios::Outcome;

/// Follows the work, and may end it early.
pub trait Supervisor: Sync {
    /// Whether new work may begin. Once this is false, it stays so, and the work counts as *interrupted*.
    fn may_begin(&self) -> bool;

    /// Whether a run that has begun may continue.
    fn may_go_on(&self) -> bool;

    fn update(&self, _update: Update<'_>) {}
}

pub enum Update<'a> {
    /// The work with this name begins.
    Step(String),
    /// Estimates in simulated actions: of the work that is done, of all work, and of each seed from now on.
    Cost { done: u64, total: u64, of_seed: u64 },
    /// A seed of a campaign has ended.
    Run(Subject<'a>, &'a CampaignOptions, &'a Outcome),
    /// A run outside a campaign has ended.
    FurtherRun,
    /// The search with this name has come so far.
    States(&'a str, &'a Progress),
    /// A gate has reached a wrong verdict.
    Failure(&'a GateCheck<'a>),
}

/// Lets all work come to its end, and shows nothing.
pub(crate) struct Unattended;

impl Supervisor for Unattended {
    fn may_begin(&self) -> bool {
        true
    }

    fn may_go_on(&self) -> bool {
        true
    }
}
