//! Finds out what would have prevented the violation in a run, or the loss in an incident, by running the scenario
//! again with one change at a time.
//!
//! The amount of work depends only on the scenario, so the counts are the same on every machine.

mod series;

pub use crate::cause::Cause;

use explain::procedures::Instructions;
use model::history::Property;
use reports::account::{Account, Advice, advice, rule};
use reports::weak_points::{self, WeakPoint};
use scenarios::{Behaviours, Case, Claim, ProfileName, Run, Scenario, Trace, Verdict, replay_run};
use series::{Measure, Series, count_runs};

/// The largest number of runs with one change.
const RUNS: u64 = 100;
/// The number of runs in a first, cheap test of a behaviour.
const FIRST_RUNS: u64 = 8;
/// A fix that leaves none of this many violations is taken for their cause.
const FEW_VIOLATIONS: u64 = 5;
/// The number of behaviours that get the full test, which takes many runs.
const TESTED_MAX: usize = 4;
/// A longer run is not replayed with each single behaviour.
const REPLAYED_MAX: u64 = 20_000;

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

/// All that further runs say about a finding.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Remedies {
    /// The weak point that caused the violation.
    pub cause: Option<Cause>,
    /// The changes that help.
    pub helpful: Vec<Remedy>,
    /// Of an incident: the harm that its leases prevented.
    pub prevented: Option<Remedy>,
    /// Of an incident: the replays with two owners.
    pub two_owners: Option<Count>,
}

impl Remedies {
    /// Tries the changes that may prevent the violation or the incident of a run, while `go_on` returns true. The
    /// advice about the io_timeout of an incident is not among them: the caller has it from `tune`.
    pub fn of(run: &dyn Run, account: &Account, go_on: &dyn Fn() -> bool) -> Remedies {
        let (head, mut remedies) = (run.head(), Remedies::default());
        let trials = Trials { head, go_on, enough: RUNS };
        if let Verdict::Violated(violation) = &account.verdict {
            remedies = trials.remedies_for(violation.property, &account.finding.hosts, run);
        }
        // The advice that follows from the steps is more precise than the general one.
        let of_steps = Remedies::of_steps(head, account);
        remedies.helpful.retain(|remedy| of_steps.is_empty() || remedy.proof.is_some());
        remedies.helpful.splice(0..0, of_steps);
        if head.scenario.incident.is_some() {
            remedies.prevented = trials.harm_prevented_by_leases();
            remedies.two_owners = Some(two_owners(&head.scenario, head.profile, go_on));
        }
        remedies
    }

    /// Finds the cause of a violation and what helps, with only as many runs as that takes. Their counts are too small
    /// to show.
    pub fn of_few_runs(run: &dyn Run, account: &Account, go_on: &dyn Fn() -> bool) -> Remedies {
        let Verdict::Violated(violation) = &account.verdict else { return Remedies::default() };
        let trials = Trials { head: run.head(), go_on, enough: FEW_VIOLATIONS };
        trials.remedies_for(violation.property, &account.finding.hosts, run)
    }

    /// Returns the advice that follows from the steps of a run, and needs no further runs.
    pub fn of_steps(head: &Trace, account: &Account) -> Vec<Remedy> {
        let advice = advice(&head.case(), account).into_iter();
        let remedy = |advice: Advice| {
            let command = advice.command().map(|command| format!(" To simulate it: `{command}`"));
            let text = advice.text + &command.unwrap_or_default();
            Remedy { procedures: advice.procedures, ..Remedy::new(advice.title, text, None) }
        };
        advice.map(remedy).collect()
    }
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

/// Runs variants of the scenario of one run, while `go_on` returns true.
struct Trials<'a> {
    /// The scenario, profile, mutant and seed of that run.
    head: &'a Trace,
    go_on: &'a dyn Fn() -> bool,
    /// No further seeds are tried once this many have the violation.
    enough: u64,
}

impl<'a> Trials<'a> {
    /// Returns the runs of a variant of the scenario, of which none is made yet.
    fn series(&self, scenario: Scenario, profile: ProfileName, measure: Measure) -> Series<'a> {
        Series::new(scenario, profile, self.head.seed, measure, self.go_on)
    }

    /// Looks for a change that prevents the violation of `property` in a run, and measures its effect. If no change
    /// helps, the result says so. `hosts` are those that the violation is about.
    fn remedies_for(&self, property: Property, hosts: &[model::setup::Host], run: &dyn Run) -> Remedies {
        let Trace { scenario, profile, mutant, .. } = self.head;
        let measure = Measure::Violated(property);
        let series = |scenario: &Scenario, profile| self.series(scenario.clone(), profile, measure);
        let mut unchanged = series(scenario, *profile).with(*mutant);
        let without = unchanged.count_until_above(RUNS, self.enough - 1);

        // Runs the same seeds with a change, and returns it as a remedy if it helps.
        let try_change = |title: &str, text: String, mut changed: Series<'_>| {
            // With more violations, the change does not help, whatever the other seeds do.
            let with = changed.count_until_above(without.runs, without.found / 4);
            // If the budget has ended a series, both counts are of the same round number of seeds.
            let runs = if with.runs > 10 { with.runs / 10 * 10 } else { with.runs };
            let proof = (without.found > 0 && runs > 0).then(|| Proof {
                counted: rule(property).short,
                without: unchanged.counted(runs),
                with: changed.counted(runs),
            });
            // A change must cut the share of violations to a quarter, because any change moves a few of them to other
            // seeds. Without counts, it helps unless the scenario expects the violation under its profile, too.
            let helps = proof.as_ref().map_or(!scenario.expected(changed.profile).names(property.id()), |_| {
                4 * with.found * without.runs <= without.found * with.runs
            });
            let remaining = match with.first_seed {
                Some(seed) => format!(" The runs that still fail, such as seed {seed}, have another cause."),
                None => String::new(),
            };
            let text = text + &remaining;
            helps.then(|| Remedy::new(title, text, proof))
        };
        let with_default_behaviours =
            Scenario { behaviours: Behaviours::default(), ..scenario.clone() }.with_leases_of(*profile);
        let try_hardened = || {
            let text = "It is the protocol of sanlock with all known weak points fixed.".to_owned();
            let hardened = series(&with_default_behaviours, ProfileName::Hardened);
            try_change("In sanlock: the changes of the hardened profile", text, hardened)
        };

        // Which change to try depends on the engine of the run.
        let (mut remedies, mut cause) = (Vec::new(), None);
        let change = match (mutant, profile) {
            // `try_change` runs its seeds without the mutant.
            (Some(mutant), _) => {
                let text = format!("This engine has the deliberate bug {}: {}.", mutant.name(), mutant.change());
                try_change("In the engine: take the bug out", text, series(scenario, *profile))
            }
            (None, ProfileName::WithoutLeases)
                if matches!(property, Property::PoolManager | Property::Xlease | Property::Volume) =>
            {
                let text = "A second pool manager or job cannot begin while the first one holds its lease.".to_owned();
                try_change("In the pool: leases, as oVirt has them", text, series(scenario, ProfileName::Hardened))
            }
            (None, ProfileName::WithoutLeases) => {
                let text = "A second copy cannot start while the first one holds the lease.".to_owned();
                try_change("In operation: give the VM a lease", text, series(scenario, ProfileName::Hardened))
            }
            // The engine already has all known fixes.
            (None, ProfileName::Hardened) if scenario.behaviours.without.is_empty() => None,
            (None, ProfileName::Hardened) => try_hardened(),
            (None, ProfileName::Sanlock385 | ProfileName::Sanlock51) => {
                // Prefer the fix of one weak point. It also gives the cause, and may have advice for operators.
                let single = self.find_weak_point(property, run, without).and_then(|(point, fixed)| {
                    let text = format!("{}. leaselab calls this weak point \"{}\".", point.fix, point.behaviour);
                    let remedy = try_change("In the software", text, fixed)?;
                    cause = Some(crate::cause::of(point, &self.head.case(), hosts));
                    let advice = Remedy::new("In operation", point.advice, None);
                    remedies.extend((!point.advice.is_empty() && scenario.lvm.is_empty()).then_some(advice));
                    Some(remedy)
                });
                single.or_else(try_hardened)
            }
        };
        remedies.push(change.unwrap_or_else(|| self.no_known_remedy(without)));
        Remedies { cause, helpful: remedies, ..Remedies::default() }
    }

    /// Returns the text that takes the place of a remedy if no change helps. The count is that of the runs without a
    /// change.
    fn no_known_remedy(&self, Count { found, runs, .. }: Count) -> Remedy {
        let (title, text) = match self.head.scenario.beyond {
            true => ("In operation: prevent this fault", "The scenario breaks an assumption on which leases rely."),
            false => ("No change is known that helps", "The hardened profile does not prevent it, either."),
        };
        let often = if found > 0 && self.enough == RUNS {
            format!(" The rule was broken in {found} of {runs} runs.")
        } else {
            String::new()
        };
        Remedy::new(title, format!("{text}{often}"), None)
    }

    /// Finds the one behaviour that prevents the violation of `property` in this run and in most other seeds, and
    /// returns it with the runs that have its fix. `without` counts the violations without a change. `None` if there is
    /// no such behaviour, or if the run is too long to replay with each behaviour.
    ///
    /// The candidates are ranked by their violations in a few seeds. In a tie, a weak point whose example is this
    /// scenario comes first. Mostly an early candidate is the cause, so each is run only as far as the next rank needs.
    fn find_weak_point(&self, property: Property, run: &dyn Run, without: Count) -> Option<(WeakPoint, Series<'a>)> {
        if self.head.actions > REPLAYED_MAX {
            return None;
        }
        let mut points = weak_points::all().collect::<Vec<_>>();
        points.sort_by_key(|point| point.scenario != self.head.scenario.name);
        let mut candidates = Vec::new();
        let mut tested = 0;
        for violations in 0..=FIRST_RUNS {
            for (index, point) in points.iter().enumerate() {
                if index == candidates.len() {
                    candidates.push(self.runs_with_fix(*point, property, run));
                }
                let has_this_rank =
                    |fixed: &mut Series<'_>| fixed.count_until_above(FIRST_RUNS, violations).found == violations;
                let Some(mut fixed) = candidates[index].take_if(has_this_rank) else { continue };
                if self.is_cause(&mut fixed, property, without) {
                    return Some((*point, fixed));
                }
                tested += 1;
                if tested == TESTED_MAX {
                    return None;
                }
            }
        }
        None
    }

    /// Returns the runs with the fix of a weak point. `None`: a replay of `run` violates `property` with that fix, too.
    fn runs_with_fix(&self, point: WeakPoint, property: Property, run: &dyn Run) -> Option<Series<'a>> {
        let (head, scenario) = (self.head, with_behaviour_swapped(&self.head.scenario, point));
        let still_violates = || {
            let case =
                Case { wanted: Some(property), limits: head.limits, ..Case::new(&scenario, head.profile, head.seed) };
            replay_run(run, &case, &mut ())
                .is_ok_and(|replayed| Claim::of(&replayed.verdict) == Claim::Violated(property))
        };
        // libvirt's behaviours decide which actions are chosen, so a replay of the same actions cannot test them.
        let of_machines = matches!(property, Property::OneCopy | Property::Image);
        let may_help = (self.go_on)() && (of_machines || !still_violates());
        may_help.then(|| self.series(scenario, head.profile, Measure::Violated(property)))
    }

    /// Whether a weak point causes the violations that `without` counts. `fixed` are the runs with its fix.
    ///
    /// A behaviour may only change the course of a rare run. If at least ten seeds violate the property, it is a cause
    /// if its fix cuts them to a quarter, and from five on if it leaves none. Otherwise it is a cause if the hardened
    /// engine fails without the fix, too.
    fn is_cause(&self, fixed: &mut Series<'_>, property: Property, without: Count) -> bool {
        let has_at_most = |series: &mut Series<'_>, most| series.count_until_above(without.runs, most).found <= most;
        match without.found {
            10.. => has_at_most(fixed, without.found / 4),
            FEW_VIOLATIONS.. if has_at_most(fixed, 0) => true,
            _ => {
                let mut weakened =
                    self.series(fixed.scenario.clone(), ProfileName::Hardened, Measure::Violated(property));
                !has_at_most(&mut weakened, 0)
            }
        }
    }

    /// Replays an incident with and without leases. Returns a text with both counts if only the runs without leases
    /// have two copies of a machine, otherwise `None`.
    fn harm_prevented_by_leases(&self) -> Option<Remedy> {
        let Trace { scenario, profile, .. } = self.head;
        // Without a machine, there can be no second copy.
        scenario.vms.first()?;
        let without = self.series(scenario.clone(), ProfileName::WithoutLeases, Measure::TwoCopies).count(RUNS);
        let with = self.series(scenario.clone(), *profile, Measure::TwoCopies).count(without.runs);
        (without.found > 0 && with.is_never()).then(|| Remedy {
            title: "Two copies of one VM".to_owned(),
            text: "A VM was started on a second host while it ran on the first. Its lease made the second copy wait."
                .to_owned(),
            proof: Some(Proof { counted: "two copies", without, with }),
            procedures: Vec::new(),
        })
    }
}

/// Returns a copy of the scenario in which the profiles swap one behaviour: 3.8.5 gets the fix for this weak point, and
/// `hardened` gets the weak point.
fn with_behaviour_swapped(scenario: &Scenario, point: WeakPoint) -> Scenario {
    let mut changed = scenario.clone();
    changed.behaviours.with.push(point.behaviour.to_owned());
    changed.behaviours.without.push(point.behaviour.to_owned());
    changed
}
