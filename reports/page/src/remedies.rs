//! Finds out what would have prevented the violation in a run, or the loss in an incident, by running the scenario
//! again with one change at a time.
//!
//! The amount of work depends only on the scenario, so the counts are the same on every machine.

mod changes;
mod search;
mod series;
mod words;

pub use crate::cause::{Cause, Culprit, Key};
#[doc(hidden)]
pub use words::{NOT_TESTED, WHAT_TO_DO, WHY};

use explain::procedures::Instructions;
use explain::weak_points::WeakPoint;
use model::history::Property;
use reports::account::{Account, Advice, advice, advice_for_lvm};
use scenarios::{Case, ProfileName, Run, Scenario, Trace, Verdict};
use search::Search;
use series::{Measure, Series, count_runs};

/// The largest number of runs with one change.
const RUNS: u64 = 100;

/// In how many runs the counted harm, such as two owners, happened.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Count {
    /// The runs with that harm.
    pub found: u64,
    /// All runs.
    pub runs: u64,
    /// The seed of the first run with that harm.
    pub first_seed: Option<u64>,
}

impl Count {
    /// Whether there were runs, and none had the harm.
    pub fn is_never(self) -> bool {
        self.runs > 0 && self.found == 0
    }
}

/// The evidence for a remedy: the counts of one set of seeds, run without and with the change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Proof {
    /// What was counted, such as "two owners".
    pub counted: &'static str,
    /// Without the change.
    pub without: Count,
    /// With the change.
    pub with: Count,
}

/// A change, and what is known about its effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Remedy {
    /// The change in a few words.
    pub title: String,
    /// Its explanation. Commands are in backticks.
    pub text: String,
    /// The counts that show the effect. `None`: it was not measured.
    pub proof: Option<Proof>,
    /// The procedures that make the change.
    pub procedures: Vec<Instructions>,
}

impl Remedy {
    /// Creates a remedy without procedures.
    pub fn new(title: impl Into<String>, text: impl Into<String>, proof: Option<Proof>) -> Remedy {
        Remedy { title: title.into(), text: text.into(), proof, procedures: Vec::new() }
    }
}

/// What is known about single weak points if all fixes together prevent a violation, but no cause is proved.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Suspects {
    /// Those that each violate the rule with this seed when all others are fixed. Empty unless `preventing` is.
    sufficient: Vec<WeakPoint>,
    /// Those whose fix alone prevents it in this run, perhaps only by shifting its times.
    preventing: Vec<WeakPoint>,
    /// Whether each fix was tried alone, and none prevents it in this run.
    is_no_fix_enough: bool,
}

/// All that further runs say about a finding.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Remedies {
    /// The cause of the violation. `None`: it was not found.
    pub cause: Option<Cause>,
    /// The changes that help, and advice that was not tested, which has no proof.
    pub helpful: Vec<Remedy>,
    /// Of an incident: the harm that its leases prevented.
    pub prevented: Option<Remedy>,
    /// Of an incident: the replays with two owners.
    pub two_owners: Option<Count>,
    /// Whether a cause was looked for.
    is_searched: bool,
    /// The one of `helpful` that changes a program.
    fix: Option<Remedy>,
    /// The weak point that `cause` blames.
    weak_point: Option<WeakPoint>,
    /// `None`: there is a cause, or the fixes of all weak points were not shown to help.
    suspects: Option<Suspects>,
}

impl Remedies {
    /// Tries the changes that may prevent the violation or the incident of a run, while `go_on` returns true. The
    /// advice about the io_timeout of an incident is not among them: the caller has it from `tune`.
    pub fn of(run: &dyn Run, account: &Account, go_on: &dyn Fn() -> bool) -> Remedies {
        let (head, mut remedies) = (run.head(), Remedies::with_counts_of(RUNS, run, account, go_on));
        remedies.helpful.extend(general_advice(head, account, remedies.cause.is_some()).into_iter().map(untested));
        if head.scenario.incident.is_some() {
            remedies.prevented = harm_prevented_by_leases(head, go_on);
            remedies.two_owners = Some(two_owners(&head.scenario, head.profile, go_on));
        }
        remedies
    }

    /// Finds the same cause of a violation and the same change, with only as many runs as their proof takes. Leaves
    /// out the advice that follows from the steps.
    pub fn of_few_runs(run: &dyn Run, account: &Account, go_on: &dyn Fn() -> bool) -> Remedies {
        Remedies::with_counts_of(0, run, account, go_on)
    }

    fn with_counts_of(runs: u64, run: &dyn Run, account: &Account, go_on: &dyn Fn() -> bool) -> Remedies {
        let Verdict::Violated(violation) = &account.verdict else { return Remedies::default() };
        if account.has_two_sharers() {
            return Remedies { cause: Some(crate::cause::of_shared_mode()), ..Remedies::default() };
        }
        Remedies { is_searched: true, ..Search::new(run, account, violation.property, go_on).remedies(runs) }
    }

    /// Whether only the developers of a program can carry a remedy out, and no operator.
    #[doc(hidden)]
    pub fn is_for_developers(&self, remedy: &Remedy) -> bool {
        self.fix.as_ref() == Some(remedy)
    }

    /// Returns the advice that follows from the steps of a run. No run tests it.
    pub fn of_steps(head: &Trace, account: &Account) -> Vec<Remedy> {
        general_advice(head, account, false).into_iter().map(untested).collect()
    }
}

/// Returns the advice that follows from the steps of a run. Once the run `has_cause`, only that of LVM is left, which
/// has procedures. The other advice says where to look for a cause.
#[doc(hidden)]
pub fn general_advice(head: &Trace, account: &Account, has_cause: bool) -> Vec<Advice> {
    if has_cause { advice_for_lvm(&head.case(), account) } else { advice(&head.case(), account) }
}

fn untested(advice: Advice) -> Remedy {
    let mut text = advice.text.clone();
    if let Some(command) = advice.command() {
        text += &format!(" To see an example that follows this advice: `{command}`");
    }
    Remedy { procedures: advice.procedures, ..Remedy::new(advice.title, text, None) }
}

/// Runs the first seeds of a scenario, and counts those in which a lease has two owners.
pub fn two_owners(scenario: &Scenario, profile: ProfileName, go_on: &dyn Fn() -> bool) -> Count {
    let cases = (0..RUNS).map(|seed| Case::new(scenario, profile, seed));
    count_runs(cases, Measure::Violated(Property::Exclusion), go_on)
}

/// Runs the first seeds, each in the scenario that `scenario_of` returns for it, and counts those in which a host loses
/// its leases.
pub fn lost_leases(scenario_of: &dyn Fn(u64) -> Scenario, profile: ProfileName, go_on: &dyn Fn() -> bool) -> Count {
    let scenarios = (0..RUNS).map(scenario_of).collect::<Vec<_>>();
    let cases = (0..).zip(&scenarios).map(|(seed, scenario)| Case::new(scenario, profile, seed));
    count_runs(cases, Measure::LostLeases, go_on)
}

/// Replays an incident with and without leases. Returns a text with both counts if only the runs without leases have
/// two copies of a machine, otherwise `None`.
fn harm_prevented_by_leases(head: &Trace, go_on: &dyn Fn() -> bool) -> Option<Remedy> {
    // Without a machine, there can be no second copy.
    if head.scenario.vms.is_empty() {
        return None;
    }
    let series = |profile| Series::new(head.scenario.clone(), profile, head.seed, Measure::TwoCopies, go_on);
    let without = series(ProfileName::WithoutLeases).count(RUNS);
    let with = series(head.profile).count(without.runs);
    let text = "A VM was started on a second host while it ran on the first. Its lease made the second copy wait.";
    let proof = Proof { counted: "two copies", without, with };
    (without.found > 0 && with.is_never()).then(|| Remedy::new("Two copies of one VM", text, Some(proof)))
}
