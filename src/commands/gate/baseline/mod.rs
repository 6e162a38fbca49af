//! Compares the runs of a gate with those of another leaselab program, and aims further runs at the change.

mod aim;
mod changes;
mod compare;
mod events;
pub(super) mod exchange;
mod groups;
pub(super) mod runs;
mod sources;
mod summary;

use super::review::cache::Cache;
use super::review::finding::Finding;
use super::review::{Review, ReviewOptions};
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use compare::Compared;
use exchange::Program;
use harness::internal::campaigns::{self, Seeds};
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::options::GateOptions;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use runs::{Made, Planned};
use scenarios::{Scenario, generated_named, map_in_parallel};
use std::collections::BTreeSet;
use std::path::Path;

/// Before a change is blamed for the violation of an aimed run, the baseline runs this many seeds of that scenario. A
/// change of timing moves an old violation to other seeds.
const SEEDS_OF_BASELINE: u64 = 200;
/// How many aimed runs become verdicts at most, because each costs those seeds.
const BLAMED_MAX: usize = 3;

pub(super) struct EngineBaseline {
    program: Program,
    cache: Cache,
    /// The baseline's [`sources::TABLE`].
    sources: String,
    review: Review,
    /// `--baseline` with its path, to append to a command.
    option: String,
    /// The runs that `--only` names. Empty: those of the gate are compared.
    only: Vec<Planned>,
    options: GateOptions,
    is_quiet: bool,
    pub(super) noted: runs::NotedRuns,
    invocation: Invocation,
}

pub(super) struct Comparison {
    compared: Vec<Compared>,
    pub(super) findings: Vec<Finding>,
    /// Where the source code differs.
    changed: Vec<String>,
    /// Aimed runs with an unexpected violation that the baseline does not show.
    blamed: Vec<Planned>,
    /// Aimed runs with an unexpected violation that the baseline has, too.
    inherited: Vec<Planned>,
}

impl EngineBaseline {
    /// Fails if the program at `path` cannot answer. `scenarios` are those of the gate.
    pub(super) fn open(
        path: &Path,
        given: &ReviewOptions,
        scenarios: &[Scenario],
        options: GateOptions,
        invocation: &Invocation,
        is_quiet: bool,
    ) -> Result<EngineBaseline, Misuse> {
        let review = Review::of_engine(given)?;
        let only = given.only.iter().map(|name| {
            let word = name.split(':').next().unwrap_or_default();
            let built_in = Scenario::named(word).or_else(|| generated_named(word));
            scenarios.iter().chain(&built_in).find_map(|scenario| Planned::named(name, scenario)).ok_or_else(|| {
                Misuse::new(format_args!("--only: expected SCENARIO:SEED or SCENARIO:SEED:PROFILE, found \"{name}\""))
            })
        });
        let only = only.collect::<Result<_, _>>()?;
        let (program, identity) = Program::open(path)?;
        let cache = identity.checksum.map(|key| Cache::open(given.cache.as_deref(), &key)).unwrap_or_default();
        let (sources, option) = (identity.sources, given.baseline_option());
        Ok(EngineBaseline {
            program,
            cache,
            sources,
            review,
            option,
            only,
            options,
            is_quiet,
            noted: runs::NotedRuns::default(),
            invocation: invocation.clone(),
        })
    }

    /// Compares the runs that the gate has noted, and then aimed ones; or else those of `--only`. `None`: the user has
    /// interrupted that.
    pub(super) fn compare(&self) -> Result<Option<Comparison>, Misuse> {
        let comparison = self.compare_and_aim();
        // An interrupt cuts runs short, and may end the baseline's program.
        if interrupt::interrupted() { Ok(None) } else { comparison.map(Some) }
    }

    fn compare_and_aim(&self) -> Result<Comparison, Misuse> {
        let made = if self.only.is_empty() { self.noted.take() } else { self.make(self.only.clone()) };
        let (mut compared, changed) = (self.compare_all(&made, false)?, sources::changed(&self.sources));
        if self.only.is_empty() {
            let groups = groups::of(&compared);
            let differing = groups.iter().map(|group| group.iter().map(|(run, _)| &run.made).collect()).collect();
            let aimed = self.make(aim::choose(&made, differing, &changed, self.options.depth));
            compared.extend(self.compare_all(&aimed, true)?);
        }
        let findings =
            map_in_parallel(groups::of(&compared).iter(), self.options.jobs, &interrupt::may_begin, |group| {
                self.finding_of_group(group)
            });
        let findings = self.finding_of_refusals(&compared).map(Ok).into_iter().chain(findings);
        let mut findings = findings.collect::<Result<Vec<_>, _>>()?;
        findings.iter_mut().for_each(|finding| self.review.apply(finding));
        let (blamed, inherited) = self.blame(&compared)?;
        Ok(Comparison {
            compared,
            findings,
            changed: changed.iter().map(sources::Item::place).collect(),
            blamed,
            inherited,
        })
    }

    fn make(&self, planned: Vec<Planned>) -> Vec<Made> {
        let progress = Progress::new("runs", Some(planned.len() as u64), self.is_quiet);
        map_in_parallel(planned.into_iter(), self.options.jobs, &interrupt::may_begin, |planned| {
            let outcome = self.run(&planned, &mut ());
            progress.add(1);
            Made::new(planned, &outcome)
        })
    }

    /// Sorts the violations of aimed runs in scenarios that must hold into new ones and those of the baseline.
    fn blame(&self, compared: &[Compared]) -> Result<(Vec<Planned>, Vec<Planned>), Misuse> {
        let (mut blamed, mut inherited, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
        for run in compared.iter().filter(|run| run.is_aimed && !run.made.result.failures.is_empty()) {
            let Made { planned, result, .. } = &run.made;
            if planned.subject().expects_violation() || !seen.insert((planned.series(), &result.failures)) {
                continue;
            }
            if run.fails_as_baseline() {
                inherited.push(planned.clone());
            } else if blamed.len() < BLAMED_MAX && interrupt::may_begin() {
                let others = (0..SEEDS_OF_BASELINE).map(|seed| Planned { seed, ..planned.clone() }).collect::<Vec<_>>();
                let results = self.results(&others.iter().collect::<Vec<_>>())?;
                let is_old = results.iter().flatten().any(|other| other.failures == result.failures);
                if is_old { &mut inherited } else { &mut blamed }.push(planned.clone());
            }
        }
        Ok((blamed, inherited))
    }

    /// With `--accept`, writes the groups to the file of `--accepted`.
    pub(super) fn write_accepted(&self, comparison: &Comparison) -> Result<(), Misuse> {
        self.review.write(&comparison.findings, &|name| name.starts_with(self.prefix()))
    }
}

impl Comparison {
    /// Returns a wrong verdict for each new violation of an aimed run.
    pub(super) fn verdicts(&self, gate: GateOptions) -> impl Iterator<Item = GateCheck<'_>> {
        self.blamed.iter().map(move |run| {
            let judged = campaigns::run(
                &[run.subject()],
                &gate.campaign(Seeds::One(run.seed), run.profile),
                &interrupt::Interrupts,
            )
            .remove(0);
            GateCheck { mutant: gate.mutant_of(run.profile), ..GateCheck::of_campaign(run.subject(), judged) }
        })
    }
}
