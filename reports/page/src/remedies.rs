//! Finds out what would have prevented a *finding*, by running its scenario again with one change at a time. A finding
//! is the violation in a run, or the loss in an *incident*: a real failure that a scenario replays from logs. The
//! module is in this crate because only the page about a run shows its results.
//!
//! The amount of work depends only on the scenario, so the counts are the same on every machine.
//!
//! A *profile* selects the engine: `sanlock_3_8_5`, `hardened`, or no leases. A *behaviour* is one difference between
//! the first two, and 3.8.5's side of it is a *weak point*. A *mutant* is a deliberate bug in the engine.

use model::history::Property;
use reports::account::{Account, Advice, Observer, advice, rule};
use reports::weak_points::{self, WeakPoint};
use scenarios::{Behaviours, Case, Claim, Outcome, ProfileName, Run, Scenario, Trace, Verdict, replay_run, run_while};

/// The largest number of runs with one change.
const RUNS: u64 = 100;
/// The number of runs in a first, cheap test of a behaviour.
const FIRST_RUNS: u64 = 8;
/// The runs with one change end after about this many actions, however few are done. That takes half a second.
const ACTIONS: u64 = 600_000;
/// The number of actions between two calls of the callback of [`run_while`].
const SLICE: u64 = 1_024;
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
    /// Its explanation.
    pub text: String,
    /// The counts that show the effect. `None`: it was not measured.
    pub proof: Option<Proof>,
}

/// All that further runs say about a finding.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Remedies {
    /// The weak point of 3.8.5 that caused the violation, as a sentence.
    pub cause: Option<String>,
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
        let trials = Trials { head, go_on };
        if let Verdict::Violated(violation) = &account.verdict {
            remedies = trials.remedies_for(violation.property, &account.finding.hosts, run);
        }
        // The general advice is about programs that hold leases. That of LVM takes its place.
        let of_lvm = Remedies::of_lvm(head, account);
        remedies.helpful.retain(|remedy| of_lvm.is_empty() || remedy.proof.is_some());
        remedies.helpful.splice(0..0, of_lvm);
        if head.scenario.incident.is_some() {
            remedies.prevented = trials.harm_prevented_by_leases();
            remedies.two_owners = Some(two_owners(&head.scenario, head.profile, go_on));
        }
        remedies
    }

    /// Returns the advice about a run with shared LVM, which needs no further runs. Empty for other runs.
    pub fn of_lvm(head: &Trace, account: &Account) -> Vec<Remedy> {
        let advice = advice(&head.case(), account).into_iter();
        let remedy = |advice: Advice| {
            let command = advice.command().map(|command| format!(" To see it work: {command}"));
            Remedy { title: advice.title.to_owned(), text: advice.text + &command.unwrap_or_default(), proof: None }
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

/// The harm whose runs are counted.
#[derive(Clone, Copy)]
enum Measure {
    /// This property is violated.
    Violated(Property),
    /// A host gives its leases up because it could not renew them.
    LostLeases,
    /// A virtual machine runs on two hosts at once.
    TwoCopies,
}

/// Runs the cases, and counts those in which `measure` happens. Ends early after [`ACTIONS`] actions, or when `go_on`
/// returns false. A run that was cut short does not count.
fn count_runs<'a>(cases: impl Iterator<Item = Case<'a>>, measure: Measure, go_on: &dyn Fn() -> bool) -> Count {
    let (mut count, mut actions) = (Count::default(), 0);
    // All cases share one budget. `run_while` asks after each `SLICE` actions.
    let mut has_budget = |_| {
        actions += SLICE;
        actions < ACTIONS && go_on()
    };
    for mut case in cases {
        // Only a violation of this property ends the run.
        case.wanted = Some(if let Measure::Violated(property) = measure { property } else { Property::Exclusion });
        let mut observer = Observer::new(&case);
        let Outcome { stopped, verdict, .. } = match measure {
            // The verdict is enough for this measure, so no observer is needed.
            Measure::Violated(_) => run_while(&case, &mut (), &mut has_budget),
            _ => run_while(&case, &mut observer, &mut has_budget),
        };
        if stopped {
            break;
        }
        let is_found = match measure {
            Measure::Violated(property) => Claim::of(&verdict) == Claim::Violated(property),
            Measure::LostLeases => observer.has_lost_leases(),
            // A run with two owners ends just before the second copy begins to run.
            Measure::TwoCopies => observer.has_two_copies() || !verdict.holds(),
        };
        count.runs += 1;
        count.found += u64::from(is_found);
        count.first_seed = count.first_seed.or(is_found.then_some(case.seed));
    }
    count
}

/// Runs variants of the scenario of one run, while `go_on` returns true.
struct Trials<'a> {
    /// The scenario, profile, mutant and seed of that run.
    head: &'a Trace,
    go_on: &'a dyn Fn() -> bool,
}

impl Trials<'_> {
    /// Returns the seeds for this many runs. They begin with the seed of the original run, so that a rare finding is
    /// among them. A scenario that is searched completely has no seeds.
    fn seeds(&self, runs: u64) -> impl Iterator<Item = u64> {
        let runs = if self.head.scenario.check.is_some() { 0 } else { runs };
        (0..runs).map(|number| self.head.seed.wrapping_add(number))
    }

    /// Runs up to `runs` seeds of a variant of the scenario, and counts those in which `measure` happens.
    fn count_seeds(&self, scenario: &Scenario, profile: ProfileName, runs: u64, measure: Measure) -> Count {
        count_runs(self.seeds(runs).map(|seed| Case::new(scenario, profile, seed)), measure, self.go_on)
    }

    /// Looks for a change that prevents the violation of `property` in a run, and measures its effect. If no change
    /// helps, the result says so. `hosts` are those that the violation is about.
    fn remedies_for(&self, property: Property, hosts: &[model::setup::Host], run: &dyn Run) -> Remedies {
        let Trace { scenario, profile, mutant, .. } = self.head;
        let measure = Measure::Violated(property);
        let cases = self.seeds(RUNS).map(|seed| Case::new(scenario, *profile, seed).with(*mutant));
        let without = count_runs(cases, measure, self.go_on);

        // Runs the same seeds with a change, and returns it as a remedy if it helps.
        let try_change = |title: &str, text: String, scenario: &Scenario, profile| {
            let with = self.count_seeds(scenario, profile, without.runs, measure);
            let proof =
                (without.found > 0 && with.runs > 0).then_some(Proof { counted: rule(property).short, without, with });
            // A change must cut the share of violations to a quarter, because any change moves a few of them to other
            // seeds. Without counts, it helps unless the scenario expects the violation under its profile, too.
            let helps = proof.as_ref().map_or(!scenario.expected(profile).names(property.id()), |_| {
                4 * with.found * without.runs <= without.found * with.runs
            });
            let remaining = match with.first_seed {
                Some(seed) => format!(" The runs that still fail, such as seed {seed}, have another cause."),
                None => String::new(),
            };
            let text = text + &remaining;
            helps.then(|| Remedy { title: title.to_owned(), text, proof })
        };
        let with_default_behaviours = Scenario { behaviours: Behaviours::default(), ..scenario.clone() };
        let try_hardened = || {
            let text = "It is the protocol of sanlock with all known weak points fixed.".to_owned();
            try_change(
                "In sanlock: the changes of the hardened engine",
                text,
                &with_default_behaviours,
                ProfileName::Hardened,
            )
        };

        // Which change to try depends on the engine of the run.
        let (mut remedies, mut cause) = (Vec::new(), None);
        let change = match (mutant, profile) {
            // `try_change` runs its seeds without the mutant.
            (Some(mutant), _) => {
                let text = format!("This engine has the deliberate bug {}: {}.", mutant.name(), mutant.change());
                try_change("In the engine: take the bug out", text, scenario, *profile)
            }
            (None, ProfileName::WithoutLeases)
                if matches!(property, Property::PoolManager | Property::Xlease | Property::Volume) =>
            {
                let text = "A second pool manager or job cannot begin while the first one holds its lease.".to_owned();
                try_change("In the pool: leases, as oVirt has them", text, scenario, ProfileName::Hardened)
            }
            (None, ProfileName::WithoutLeases) => {
                let text = "A second copy cannot start while the first one holds the lease.".to_owned();
                try_change("In operation: give the VM a lease", text, scenario, ProfileName::Hardened)
            }
            // The engine already has all known fixes.
            (None, ProfileName::Hardened) if scenario.behaviours.without.is_empty() => None,
            (None, ProfileName::Hardened) => try_hardened(),
            (None, ProfileName::Sanlock385 | ProfileName::Sanlock51) => {
                // Prefer the fix of one weak point. It also gives the cause, and may have advice for operators.
                let single = self.find_weak_point(property, run, without).and_then(|point| {
                    let text =
                        format!("{}. The hardened engine calls this behaviour \"{}\".", point.fix, point.behaviour);
                    let remedy =
                        try_change("In the software", text, &with_behaviour_swapped(scenario, point), *profile)?;
                    cause = Some(crate::cause::paragraph(point, &self.head.case().setup, hosts));
                    let advice =
                        Remedy { title: "In operation".to_owned(), text: point.advice.to_owned(), proof: None };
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
            false => ("No change is known that helps", "The hardened engine does not prevent it, either."),
        };
        let often =
            if found > 0 { format!(" The property was violated in {found} of {runs} runs.") } else { String::new() };
        Remedy { title: title.to_owned(), text: format!("{text}{often}"), proof: None }
    }

    /// Finds the one behaviour that prevents the violation of `property` in this run and in most other seeds. `without`
    /// counts the violations without a change. `None` if there is no such behaviour, or if the run is too long to
    /// replay with each behaviour.
    fn find_weak_point(&self, property: Property, run: &dyn Run, without: Count) -> Option<WeakPoint> {
        let (head, measure) = (self.head, Measure::Violated(property));
        if head.actions > REPLAYED_MAX {
            return None;
        }
        let still_violates = |scenario: &Scenario| {
            let case =
                Case { wanted: Some(property), limits: head.limits, ..Case::new(scenario, head.profile, head.seed) };
            replay_run(run, &case, &mut ())
                .is_ok_and(|replayed| Claim::of(&replayed.verdict) == Claim::Violated(property))
        };
        // libvirt's behaviours decide which actions are chosen, so a replay of the same actions cannot test them.
        let of_machines = matches!(property, Property::OneCopy | Property::Image);
        let points = weak_points::all().map(|point| (point, with_behaviour_swapped(&head.scenario, point)));
        let fixing = points.filter(|(_, scenario)| (self.go_on)() && (of_machines || !still_violates(scenario)));
        // Rank the candidates by their violations in a few seeds. In a tie, prefer the weak point whose example is this
        // scenario.
        let counted = fixing.map(|(point, variant)| {
            (self.count_seeds(&variant, head.profile, FIRST_RUNS, measure).found, point, variant)
        });
        let mut counted = counted.collect::<Vec<_>>();
        counted.sort_by_key(|(found, point, _)| (*found, point.scenario != head.scenario.name));
        // A behaviour may only change the course of a rare run. If at least ten seeds violate the property, it is a
        // cause if it cuts them to a quarter, and from five on if it leaves none. Otherwise it is a cause if the
        // hardened engine fails without it, too.
        let is_cause = |scenario: &Scenario| {
            let found = |profile| self.count_seeds(scenario, profile, without.runs, measure).found;
            match without.found {
                10.. => 4 * found(head.profile) <= without.found,
                5.. if found(head.profile) == 0 => true,
                _ => found(ProfileName::Hardened) > 0,
            }
        };
        // This test takes many runs, so only the best four get it.
        counted.into_iter().take(4).find(|(_, _, scenario)| is_cause(scenario)).map(|(_, point, _)| point)
    }

    /// Replays an incident with and without leases. Returns a text with both counts if only the runs without leases
    /// have two copies of a machine, otherwise `None`.
    fn harm_prevented_by_leases(&self) -> Option<Remedy> {
        let Trace { scenario, profile, .. } = self.head;
        // Without a machine, there can be no second copy.
        scenario.vms.first()?;
        let without = self.count_seeds(scenario, ProfileName::WithoutLeases, RUNS, Measure::TwoCopies);
        let with = self.count_seeds(scenario, *profile, without.runs, Measure::TwoCopies);
        (without.found > 0 && with.is_never()).then(|| Remedy {
            title: "Two copies of one VM".to_owned(),
            text: "A VM was started on a second host while it ran on the first. Its lease made the second copy wait."
                .to_owned(),
            proof: Some(Proof { counted: "two copies", without, with }),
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
