//! The gate, for a test.

use super::source::Given;
use super::{Error, Report, Source};
use crate::View;
use crate::internal::canary;
use crate::internal::cores;
use crate::internal::gate::minimum;
use crate::internal::gate::options::GateOptions;
use crate::internal::gate::plan::{Depth, Selection};
use crate::internal::gate::regressions::{Inputs, Regression};
use crate::internal::input::selection::{self, Kind};
use crate::internal::input::settings::GivenSettings;
use crate::internal::invocation::Invocation;
use crate::internal::misuse::Misuse;
use crate::internal::supervisor::Unattended;
use lease_core::printable::shown;
use scenario_run::invariants::Invariants;
use scenarios::ProfileName;
use scenarios::origin::with_invariants;
use std::ops::Range;

const NOT_IN_WORLDS: &str = "Model checking did not check your invariants. It merges states that are equivalent for \
    the built-in invariants, so it could miss a violation of yours.";

/// Tests all that some scenarios say, as `leaselab gate` does. It simulates many seeds under each profile that a scenario
/// is about, searches a scenario with `[check]`, and repeats a trace. The result is the same on every computer.
#[derive(Clone, Debug)]
#[must_use = "a gate tests nothing until you call `run`"]
pub struct Gate {
    sources: Vec<Source>,
    settings: Vec<String>,
    depth: Depth,
    seeds: Option<Range<u64>>,
    profile: Option<ProfileName>,
    jobs: usize,
    derives_worlds: bool,
    invariants: Invariants,
}

impl Gate {
    /// Prepares the deep gate for these files, folders, texts or names.
    pub fn new(sources: impl IntoIterator<Item = impl Into<Source>>) -> Gate {
        let sources = sources.into_iter().map(Into::into).collect();
        Gate {
            sources,
            settings: Vec::new(),
            depth: Depth::Deep,
            seeds: None,
            profile: None,
            jobs: cores(),
            derives_worlds: false,
            invariants: Invariants::default(),
        }
    }

    /// Makes fewer runs, as `--quick` does.
    pub fn quick(self) -> Gate {
        Gate { depth: Depth::Quick, ..self }
    }

    /// Simulates these seeds of each scenario, as `--seeds` does.
    pub fn seeds(self, seeds: Range<u64>) -> Gate {
        Gate { seeds: Some(seeds), ..self }
    }

    /// Tests each scenario and trace under this profile alone, as `--profile` does.
    pub fn profile(self, profile: ProfileName) -> Gate {
        Gate { profile: Some(profile), ..self }
    }

    /// Also model-checks each scenario without `[check]`, as [`ModelCheck`](super::ModelCheck) does.
    pub fn derive_worlds(self) -> Gate {
        Gate { derives_worlds: true, ..self }
    }

    /// Adds settings such as `io_timeout=15,no_path_retry=25`, as `--set` does. The scenario keeps its
    /// expectations: if it expects a violation that no longer shows, the result is undecided.
    pub fn set(mut self, settings: impl Into<String>) -> Gate {
        self.settings.push(settings.into());
        self
    }

    /// Adds an invariant of your own, which each simulated run checks as [`Sim::invariant`](crate::Sim::invariant) describes.
    /// A violation makes the gate red under this name. Its trace is [shrunk](Report::shrunk), and written to `leaselab` in Cargo's target directory.
    ///
    /// Such a trace is a regression test for a gate that has the invariant of the same name. Any other gate calls it undecided.
    /// Model checking does not check your invariants, and the report says so.
    ///
    /// ```
    /// # use leaselab_harness as leaselab;
    /// let report = leaselab::Gate::new(["power-loss"])
    ///     .invariant("at most one owner", |view| view.leases().iter().all(|lease| view.owners(lease).len() <= 1))
    ///     .quick()
    ///     .run()?;
    /// report.assert_green();
    /// # Ok::<(), leaselab::Error>(())
    /// ```
    pub fn invariant(
        mut self,
        name: impl Into<String>,
        holds: impl FnMut(&View<'_>) -> bool + Clone + Send + Sync + 'static,
    ) -> Gate {
        self.invariants.add(name.into(), holds);
        self
    }

    /// Uses so many threads, and at least one. The default is one for each core.
    pub fn jobs(self, jobs: usize) -> Gate {
        Gate { jobs: jobs.max(1), ..self }
    }

    /// Runs the gate to its end.
    ///
    /// # Errors
    ///
    /// If there is nothing to test, or a source, a setting or the name of an invariant is invalid. A red gate is no error.
    pub fn run(&self) -> Result<Report, Error> {
        super::with_own_stack(|| self.report()).map_err(Error::of_misuse)
    }

    fn report(&self) -> Result<Report, Misuse> {
        if self.sources.is_empty() {
            return Err(Misuse::new("expected a scenario to test, found none"));
        }
        if let Some(seeds) = self.seeds.as_ref().filter(|seeds| seeds.is_empty()) {
            return Err(Misuse::new(format_args!("expected at least one seed, found {seeds:?}")));
        }
        if let Some(mistake) = self.invariants.mistake() {
            return Err(Misuse::new(mistake));
        }
        let (given, settings) = (Given::of(&self.sources)?, GivenSettings::parse(&self.settings)?);
        let mut inputs = Inputs::sort(&given.words, &[])?;
        let mut traces = inputs
            .traces
            .iter()
            .map(|file| Regression::read(file, None, self.profile))
            .collect::<Result<Vec<_>, _>>()?;
        let mut scenarios = given.in_memory.clone();
        if !inputs.scenarios.is_empty() {
            scenarios.extend(selection::read(&inputs.scenarios, Kind::Any)?);
        }
        inputs.note_includes(&scenarios);
        let mut warnings = selection::remarks(&scenarios).chain(inputs.warnings()).collect::<Vec<_>>();
        warnings.extend(settings.remarks(&scenarios));
        let invocation = Invocation { settings: settings.value(), ..Invocation::default() };
        let has_runs = scenarios.iter().any(|scenario| scenario.check.is_none());
        if !self.invariants.names().is_empty() {
            let searched = scenarios.iter().filter(|scenario| scenario.check.is_some() || self.derives_worlds);
            warnings.extend(searched.map(|scenario| format!("{}: {NOT_IN_WORLDS}", shown(&scenario.name))));
        }
        let in_traces = traces.iter_mut().flat_map(|trace| trace.add_invariants(&self.invariants)).collect::<Vec<_>>();
        let mut unchecked = self.invariants.names();
        unchecked.retain(|name| !has_runs && in_traces.iter().all(|checked| checked != name));
        let unchecked = unchecked.iter().map(|name| format!("No run has checked the invariant \"{name}\"."));

        let watch = self.invariants.leaked();
        let scenarios =
            settings.apply(scenarios, self.profile)?.into_iter().map(|scenario| with_invariants(scenario, watch));
        let named = Selection::named(scenarios.collect(), self.depth).under(self.profile)?;
        let (selection, canary) = (
            Selection { has_settings: invocation.settings.is_some(), derives_worlds: self.derives_worlds, ..named },
            canary::scenario(),
        );

        let options = GateOptions::new(self.depth, self.jobs).with_seeds(self.seeds.clone());
        let mut findings = minimum::run(&selection, &canary, options, &invocation, &Unattended)?;
        findings.take_self_tests(&canary);
        findings.test_traces(&traces, false, &Unattended);
        warnings.extend(findings.unused_settings(&invocation).map(str::to_owned));
        // One list of invariants may serve the gates of several traces, each of which is about one of them.
        if in_traces.is_empty() {
            return Ok(Report::new(&findings, warnings, &given).with_failures(unchecked));
        }
        warnings.extend(unchecked);
        Ok(Report::new(&findings, warnings, &given))
    }
}

/// Runs the deep gate on the whole catalogue, up to the first wrong verdict. Returns what is wrong, with the commands
/// that reproduce it. Empty if the gate is green.
pub fn wrong_verdicts() -> Vec<String> {
    let (selection, canary) = (Selection::catalogue(Depth::Deep), canary::scenario());
    let options = GateOptions { fail_fast: true, ..GateOptions::new(Depth::Deep, cores()) };
    let findings = minimum::run(&selection, &canary, options, &Invocation::default(), &Unattended);
    let findings = findings.unwrap_or_else(|error| panic!("the catalogue can be read: {error}"));
    let wrong = findings.checked.iter().filter(|checked| checked.is_wrong());
    let wrong = wrong.map(|checked| format!("{}\n  again: {}", checked.line(), checked.again()));
    wrong.chain(findings.different.iter().map(ToString::to_string)).collect()
}
