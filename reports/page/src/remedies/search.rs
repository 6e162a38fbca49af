//! Looks for the cause of the violation in one run: one change that prevents it.
//!
//! Any change shifts the later choices of a run, so a violation that is gone with it proves little. A change must
//! prevent the violation in this run, and have one of two further proofs:
//!
//! * **Pairs.** Other seeds are run without and with it, and it helps beyond chance.
//! * **Elimination**, for a rare violation. The scenario is one in which `hardened` keeps the rule, so the cause is one
//!   of the engine's differences from `hardened`. All are tried on this run, and only one remains.

use super::changes::{self, Change};
use super::series::{Measure, Series, report_of};
use super::{Count, Culprit, Proof, RUNS, Remedies, Remedy, Suspects};
use explain::weak_points::{Behaviour, WeakPoint};
use model::excuse::{Excuse, Scope};
use model::harm::Killer;
use model::history::Property;
use reports::account::{Account, rule};
use scenarios::{Case, Claim, ProfileName, Replay, Run, RunReport, Trace, replay_run};

/// The number of runs in a first, cheap test of a change.
const FIRST_RUNS: u64 = 8;
/// The number of seeds in which `hardened` must keep the rule before a cause is found by elimination.
const CONTROL_RUNS: u64 = 16;
/// The number of changes of the engine that get the full test, which takes many runs.
const TESTED_MAX: usize = 4;
/// The changes of the engine are not tried one by one if their replays would take more actions.
const REPLAYED_MAX: u64 = 1_400_000;
/// Chance alone must give the result of the pairs at most once in 2 to this power.
const SURE: u32 = 10;
/// The same if the engine must be at fault, and a replay of the same actions has already singled the change out.
const SURE_AFTER_REPLAY: u32 = 7;

/// Whether a property limits downtime, kills or resets, so that timeouts decide about it.
pub(super) fn is_about_availability(property: Property) -> bool {
    matches!(property, Property::Up | Property::Reactivation)
}

/// A change that prevents the violation.
struct Found<'a> {
    change: Change,
    /// The runs with the change, if they are the proof. `None`: it was found by elimination.
    pairs: Option<Series<'a>>,
}

pub(super) struct Search<'a> {
    run: &'a dyn Run,
    head: &'a Trace,
    account: &'a Account,
    property: Property,
    go_on: &'a dyn Fn() -> bool,
    /// The seeds without a change, counted by their violations.
    unchanged: Series<'a>,
    /// The same, counted by [`Measure::IoError`].
    with_io_errors: Series<'a>,
    /// Set if only all fixes together have a proof.
    suspects: Option<Suspects>,
}

impl<'a> Search<'a> {
    pub(super) fn new(run: &'a dyn Run, account: &'a Account, property: Property, go_on: &'a dyn Fn() -> bool) -> Self {
        let head = run.head();
        let series =
            |measure| Series::new(head.scenario.clone(), head.profile, head.seed, measure, go_on).with(head.mutant);
        let (unchanged, with_io_errors) = (series(Measure::Violated(property)), series(Measure::IoError(property)));
        Search { run, head, account, property, go_on, unchanged, with_io_errors, suspects: None }
    }

    /// Returns the cause and what helps, or nothing if no change has a proof. Its counts are of at least `runs` seeds,
    /// as far as the budget allows. They do not decide anything, so that the terminal and the page name the same cause.
    pub(super) fn remedies(mut self, runs: u64) -> Remedies {
        let Some(Found { change, pairs }) = self.find() else { return Remedies::default() };
        let proof = match pairs {
            Some(changed) => self.counts(changed, runs),
            None => Proof {
                counted: rule(self.property).short,
                without: Count { found: 1, runs: 1, first_seed: Some(self.head.seed) },
                with: Count { found: 0, runs: 1, first_seed: None },
            },
        };
        let mut text = self.suspects.as_ref().map_or(change.text, Suspects::fixes);
        if let Some(seed) = proof.with.first_seed {
            text += &format!(" Some other runs still fail with this change, such as that of `--seed {seed}`.");
        }
        let mut helpful = self.precautions(change.weak_point);
        let remedy = Remedy::new(change.title, text, Some(proof));
        let is_fix = change.weak_point.is_some() || self.suspects.is_some();
        let fix = is_fix.then(|| remedy.clone());
        helpful.push(remedy);
        let (cause, weak_point) = (change.cause, change.weak_point);
        Remedies { cause, helpful, fix, weak_point, suspects: self.suspects, ..Remedies::default() }
    }

    /// Returns how an operator avoids the weak point that is the `cause`, or those that each suffice. It is untested.
    fn precautions(&self, cause: Option<WeakPoint>) -> Vec<Remedy> {
        // With LVM, the advice comes from the steps, and has LVM's commands.
        if !self.head.scenario.lvm.is_empty() {
            return Vec::new();
        }
        let points = self.suspects.as_ref().map_or(cause.as_slice(), |suspects| &suspects.sufficient);
        let mut sentences = Vec::new();
        for point in points {
            if !point.advice.is_empty() && !sentences.contains(&point.advice) {
                sentences.push(point.advice);
            }
        }
        if sentences.is_empty() {
            return Vec::new();
        }
        if points.iter().any(|point| point.advice.is_empty()) {
            sentences.push("That does not cover each of these flaws; sanlock needs a fix.");
        }
        vec![Remedy::new("Avoid what provokes the flaw", sentences.join(" "), None)]
    }

    /// Tries the engine before the settings: a longer timeout can hide a weak point, and is not its cause.
    fn find(&mut self) -> Option<Found<'a>> {
        let Some(hardened) = changes::hardened(self.head) else { return self.find_setting() };
        let is_of_engine = self.must_hardened_hold();
        let mut all_fixes = None;
        if !is_of_engine && self.head.mutant.is_none() {
            all_fixes = self.try_in_pairs(&hardened);
            if all_fixes.is_none() {
                return self.find_setting();
            }
        }
        let mut tried =
            Tried { left: self.single_fixes().into_iter(), preventing: Vec::new(), has_prevented: Vec::new() };
        if let Some(found) = self.find_in_pairs(&mut tried, if is_of_engine { SURE_AFTER_REPLAY } else { SURE }) {
            return Some(found);
        }
        let is_eliminable = is_of_engine
            && self.prevents(&hardened)
            && self.series(&hardened, Measure::Violated(self.property)).count_until_above(CONTROL_RUNS, 0).is_never();
        if is_eliminable
            && let Some(change) = self.find_by_elimination(&mut tried)
            && !self.mostly_fails_with(&change)
        {
            return Some(Found { change, pairs: None });
        }
        if let Some(found) = self.find_setting() {
            return Some(found);
        }
        let pairs = all_fixes.or_else(|| self.try_in_pairs(&hardened));
        if pairs.is_none() && !is_eliminable {
            return None;
        }
        self.suspects = Some(self.find_suspects(tried, &hardened));
        Some(Found { change: hardened, pairs })
    }

    /// Returns a change for each difference between the engine and `hardened`, or none if the run is too long for them.
    fn single_fixes(&self) -> Vec<Change> {
        let fixes = changes::of_engine(self.head, &self.account.finding.hosts);
        if self.head.actions.saturating_mul(fixes.len() as u64) > REPLAYED_MAX { Vec::new() } else { fixes }
    }

    /// Tries each weak point alone: as the only one that is fixed, and as the only one that is left.
    fn find_suspects(&self, mut tried: Tried, hardened: &Change) -> Suspects {
        while self.try_next(&mut tried) {}
        let fixes = self.single_fixes();
        let mut preventing = Vec::new();
        for fix in &fixes {
            if let Some(point) = fix.weak_point
                && tried.has_prevented.contains(&point)
                && !self.is_ruled_out(point)
                && !self.mostly_fails_with(fix)
            {
                preventing.push(point);
            }
        }
        // The removal of a deliberate bug is not among `has_prevented`.
        let is_no_fix_enough = !fixes.is_empty() && self.head.mutant.is_none() && tried.has_prevented.is_empty();
        // A weak point whose fix matters in this very run says more than another run of its seed.
        let sufficient = if preventing.is_empty() { self.sufficient(&fixes, hardened) } else { Vec::new() };
        Suspects { sufficient, preventing, is_no_fix_enough }
    }

    /// Returns the weak points that each give `hardened` the violation with the seed of this run. A replay cannot show
    /// that, because `hardened` waits longer than the recorded actions allow.
    fn sufficient(&self, fixes: &[Change], hardened: &Change) -> Vec<WeakPoint> {
        let outcome_of = |change: &Change| report_of(&self.case(change), self.go_on).map(|report| report.outcome);
        let Some(control) = outcome_of(hardened) else { return Vec::new() };
        if !control.verdict.holds() || control.actions.saturating_mul(fixes.len() as u64) > REPLAYED_MAX {
            return Vec::new();
        }
        let mut sufficient = Vec::new();
        for fix in fixes {
            if let Some(point) = fix.weak_point
                && let Some(undone) = changes::undone_in_hardened(self.head, fix)
                && let Some(outcome) = outcome_of(&undone)
                && outcome.verdict.property() == Some(self.property.id())
            {
                sufficient.push(point);
            }
        }
        sufficient
    }

    /// Whether `hardened` is meant to keep the rule in each run of the scenario. It promises nothing beyond the fault
    /// model, about a file's own limits, about VMs without leases, or about what LVM does.
    fn must_hardened_hold(&self) -> bool {
        let scenario = &self.head.scenario;
        let has_own_limit =
            is_about_availability(self.property) || self.property == Property::Progress && scenario.run.bound.is_some();
        let is_protected = scenario.lvm.is_empty() && scenario.vms.iter().all(|vm| vm.lease.is_some());
        let is_expected = scenario.expected(ProfileName::Hardened).names(self.property.id());
        is_protected && !scenario.beyond && !has_own_limit && !is_expected
    }

    /// Finds a change of the engine that prevents the violation in this run, and in other seeds beyond chance.
    ///
    /// The candidates are ranked by their violations in a few seeds. Mostly an early one is the cause, so each is run
    /// only as far as the next rank needs.
    fn find_in_pairs(&mut self, tried: &mut Tried, sure: u32) -> Option<Found<'a>> {
        if !self.unchanged.is_often_enough(sure) {
            return None;
        }
        let mut candidates = Vec::new();
        let mut tested = 0;
        for violations in 0..=FIRST_RUNS {
            let mut index = 0;
            while index < tried.preventing.len() || self.try_next(tried) {
                if index == candidates.len() {
                    candidates.push(Some(self.series(&tried.preventing[index], Measure::Violated(self.property))));
                }
                let has_this_rank =
                    |fixed: &mut Series<'_>| fixed.count_until_above(FIRST_RUNS, violations).found == violations;
                if let Some(mut fixed) = candidates[index].take_if(has_this_rank) {
                    if fixed.is_better_than(&mut self.unchanged, sure) {
                        return Some(Found { change: tried.preventing.swap_remove(index), pairs: Some(fixed) });
                    }
                    tested += 1;
                    if tested == TESTED_MAX {
                        return None;
                    }
                }
                index += 1;
            }
        }
        None
    }

    /// Tries further changes on this run until one prevents the violation. Returns false if none is left.
    fn try_next(&self, tried: &mut Tried) -> bool {
        while let Some(change) = tried.left.find(|change| self.prevents(change)) {
            if let Some(point) = change.weak_point {
                tried.has_prevented.push(point);
            }
            if !change.weak_point.is_some_and(|point| self.is_ruled_out(point)) {
                tried.preventing.push(change);
                return true;
            }
        }
        false
    }

    /// Whether the steps of a failed ballot show that a weak point had no part in it. Its fix can then have helped only
    /// by shifting the run.
    fn is_ruled_out(&self, point: WeakPoint) -> bool {
        let Some(ballot) = &self.account.ballot else { return false };
        point.switch() == Some(Behaviour::RegressedLeader) && !ballot.has_old_record
    }

    /// Returns the only change of the engine that prevents the violation in this run. Of several, returns the only one
    /// whose weak point gives `hardened` the violation with the same actions. `hardened` cannot imitate each weak point
    /// of a release, so otherwise returns the only one that a check has seen at work in this run.
    fn find_by_elimination(&self, tried: &mut Tried) -> Option<Change> {
        while self.try_next(tried) {}
        let mut left = std::mem::take(&mut tried.preventing);
        if left.len() > 1 {
            let is_enough = |fix: &Change| {
                changes::undone_in_hardened(self.head, fix).is_some_and(|undone| self.replay_violates(&undone))
            };
            let (enough, others): (Vec<_>, Vec<_>) = left.into_iter().partition(is_enough);
            left = if enough.is_empty() { self.seen_at_work(others) } else { enough };
        }
        // After an interrupt, some changes were not tried.
        left.pop().filter(|_| left.is_empty() && (self.go_on)())
    }

    /// Whether most seeds violate the property in spite of a change. If two weak points each suffice, no change cures
    /// the run, but one that only shifts its I/O can make the replay look cured.
    fn mostly_fails_with(&self, change: &Change) -> bool {
        let half = FIRST_RUNS / 2;
        self.series(change, Measure::Violated(self.property)).count_until_above(FIRST_RUNS, half).found > half
    }

    /// Returns the changes whose weak point has made a check excuse the grant of a lease in this run.
    fn seen_at_work(&self, mut fixes: Vec<Change>) -> Vec<Change> {
        let report = report_of(&Case { wanted: Some(self.property), ..self.head.case() }, self.go_on);
        // The seed of a shrunk or edited trace gives another run.
        let Some(report) = report.filter(|report| report.outcome.digest == self.head.digest) else { return Vec::new() };
        let has_excused = |behaviour| {
            let mut excuses = Excuse::ALL.iter().filter(|excuse| excuse.scope() == Scope::Sanlock(behaviour));
            excuses.any(|excuse| {
                excuse.properties().contains(&Property::Agreement.id()) && report.excused.times(*excuse) > 0
            })
        };
        fixes.retain(|fix| match fix.cause.as_ref().map(|cause| cause.culprit) {
            Some(Culprit::WeakPoint(behaviour)) => has_excused(behaviour),
            _ => false,
        });
        fixes
    }

    /// Finds a setting with which this seed keeps the rule, and other seeds do beyond chance.
    fn find_setting(&mut self) -> Option<Found<'a>> {
        let settings = changes::of_settings(self.head, self.account, self.property);
        if settings.is_empty() {
            return None;
        }
        let original = report_of(&Case { wanted: Some(self.property), ..self.head.case() }, self.go_on)?;
        // The kill of a paused VM can be rare although the I/O error before it is common.
        let needs_io_error =
            self.property == Property::Up && original.harm.kills.first().is_some_and(|kill| kill.by == Killer::Agent);
        for change in settings {
            let Some(report) = report_of(&self.case(&change), self.go_on) else { continue };
            if !is_cure(&report, &original, change.scenario.limits_harm()) {
                continue;
            }
            let mut changed = self.series(&change, Measure::Violated(self.property));
            if changed.is_better_than(&mut self.unchanged, SURE) {
                return Some(Found { change, pairs: Some(changed) });
            }
            let mut changed = self.series(&change, Measure::IoError(self.property));
            if needs_io_error && report.harm.pauses == 0 && changed.is_better_than(&mut self.with_io_errors, SURE) {
                return Some(Found { change, pairs: Some(changed) });
            }
        }
        None
    }

    /// Returns the runs with a change of the engine, if it prevents the violation in this run and beyond chance.
    fn try_in_pairs(&mut self, change: &Change) -> Option<Series<'a>> {
        let mut changed = self.series(change, Measure::Violated(self.property));
        (self.prevents(change) && changed.is_better_than(&mut self.unchanged, SURE)).then_some(changed)
    }

    /// Whether this run keeps the rule with a change of the engine.
    fn prevents(&self, change: &Change) -> bool {
        // libvirt and vdsm decide which actions are chosen, and the actions of a blocked cluster lack those that end
        // the blockade. So a replay cannot show that such a violation is gone.
        let needs_seed =
            matches!(self.property, Property::OneCopy | Property::Image | Property::Xlease | Property::Progress);
        let is_gone_from_seed = || {
            let report = report_of(&self.case(change), self.go_on);
            report.is_some_and(|report| report.outcome.verdict.holds())
        };
        if !(self.go_on)() {
            return false;
        }
        match self.head.way_of_replay() {
            Replay::ByActions => !self.replay_violates(change) || needs_seed && is_gone_from_seed(),
            _ => is_gone_from_seed(),
        }
    }

    /// Whether a replay of this run with a change violates the property. A replay that fails shows no cure, either.
    fn replay_violates(&self, change: &Change) -> bool {
        let replayed = replay_run(self.run, &self.case(change), &mut ());
        !replayed.is_ok_and(|replayed| Claim::of(&replayed.verdict) == Claim::Holds)
    }

    /// Returns the case of this run with a change.
    fn case<'c>(&self, change: &'c Change) -> Case<'c> {
        let case = Case::new(&change.scenario, change.profile, self.head.seed).with(change.mutant);
        Case { wanted: Some(self.property), limits: self.head.limits, route: self.head.case().route, ..case }
    }

    fn series(&self, change: &Change, measure: Measure) -> Series<'a> {
        Series::new(change.scenario.clone(), change.profile, self.head.seed, measure, self.go_on).with(change.mutant)
    }

    /// Counts the same seeds without and with a change: `runs` of them, or those that are already made.
    fn counts(&mut self, mut changed: Series<'_>, runs: u64) -> Proof {
        let (unchanged, counted) = match changed.measure() {
            Measure::IoError(_) => (&mut self.with_io_errors, "I/O error in a VM"),
            _ => (&mut self.unchanged, rule(self.property).short),
        };
        let proved = changed.made().min(unchanged.made());
        let all = changed.count(unchanged.count(runs.clamp(proved, RUNS)).runs).runs;
        // If the budget has ended a series, both counts are of the same round number of seeds.
        let runs = proved.max(all / 10 * 10);
        Proof { counted, without: unchanged.counted(runs), with: changed.counted(runs) }
    }
}

/// The changes of the engine, as far as they were tried on this run.
struct Tried {
    left: std::vec::IntoIter<Change>,
    /// The changes that prevent the violation in this run, and are still candidates.
    preventing: Vec<Change>,
    /// The weak points of all changes that have prevented it.
    has_prevented: Vec<WeakPoint>,
}

/// Whether a run with another setting keeps the rule that the `original` broke, and not just because it has missed the
/// fault, has ended too early, or has a split brain instead.
fn is_cure(report: &RunReport, original: &RunReport, limits_harm: bool) -> bool {
    let is_tested = report.unused.len() <= original.unused.len()
        && (report.has_hit_holder || !original.has_hit_holder)
        && (report.on_its_way.is_empty() || !limits_harm);
    let rank = |report: &RunReport| report.worst_violation().map_or(u8::MAX, |property| property.rule().rank);
    let is_worse = rank(report) < rank(original) && rank(report) <= Property::Volume.rule().rank;
    report.outcome.verdict.holds() && is_tested && !is_worse
}
