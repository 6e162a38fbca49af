//! The traces of a gate. Each is a regression test: the gate is red while its violation happens.

use super::checked::GateCheck;
use crate::campaigns::{Judged, Subject};
use crate::invocation::Invocation;
use crate::misuse::Misuse;
use crate::run_files::refresh_story;
use crate::selection::{files_in, is_scenario_file};
use crate::{interrupt, reads, traces};
use lease_core::printable::{quoted, shown};
use real::Sanlock;
use reports::results::{CampaignEvidence, CampaignVerdict, CheckResult, Counts, Expectation, Extent, ViolatedProperty};
use scenarios::{Claim, EngineUnderTest, Expected, Replay, Scenario, Trace, Verdict, replay, retest};
use std::path::{Path, PathBuf};

/// The arguments of a gate, sorted by what they name.
#[derive(Default)]
pub(super) struct Inputs {
    pub(super) scenarios: Vec<String>,
    pub(super) traces: Vec<PathBuf>,
    /// What the user may take for tested, although it is not.
    pub(super) warnings: Vec<String>,
}

impl Inputs {
    /// Sorts the `words` of the command line, and adds the files and folders of `more_traces`.
    pub(super) fn sort(words: &[String], more_traces: &[PathBuf]) -> Result<Inputs, Misuse> {
        let (mut inputs, mut beside_scenarios) = (Inputs::default(), Vec::new());
        for word in words {
            let path = Path::new(word);
            if Scenario::named(word).is_some() {
                inputs.scenarios.push(word.clone());
            } else if traces::is_trace(path) || path.is_dir() && files_in(path, is_scenario_file)?.is_empty() {
                inputs.add_traces(path)?;
            } else {
                inputs.scenarios.push(word.clone());
                if path.is_dir() {
                    // `simulate --trace` leaves traces of open bugs there.
                    beside_scenarios.push((word, files_in(path, traces::has_name_of_trace)?));
                }
            }
        }
        if let ([first, ..], [], []) = (words, &inputs.scenarios[..], &inputs.traces[..]) {
            return Err(Misuse::new(format_args!(
                "{first}: expected scenario files (*.toml) or traces (*.trace), found none"
            )));
        }
        more_traces.iter().try_for_each(|path| inputs.add_traces(path))?;
        for (folder, files) in beside_scenarios {
            if files.iter().any(|file| !inputs.traces.contains(file)) {
                let folder = quoted(folder);
                inputs.warnings.push(format!("traces beside scenarios are tested only with --add-traces {folder}"));
            }
        }
        Ok(inputs)
    }

    fn add_traces(&mut self, path: &Path) -> Result<(), Misuse> {
        if !path.is_dir() {
            self.traces.push(path.to_owned());
            return Ok(());
        }
        let files = files_in(path, traces::has_name_of_trace)?;
        if files.is_empty() {
            self.warnings.push(format!("the folder {} has nothing to test", shown(&*path.to_string_lossy())));
        }
        files.iter().for_each(|file| reads::note(file));
        self.traces.extend(files);
        Ok(())
    }
}

/// A trace, with the engine that must not have its violation.
pub(super) struct Regression {
    file: String,
    trace: Trace,
    engine: EngineUnderTest,
}

impl Regression {
    pub(super) fn read(path: &Path, real: Option<&Sanlock>) -> Result<Regression, Misuse> {
        let trace = traces::read_as_recorded(path, real)?;
        let engine = traces::engine_under_test(path, &trace, real, None)?;
        Ok(Regression { file: path.to_string_lossy().into_owned(), trace, engine })
    }

    /// Judges the trace as `replay --expect holds` does. The verdict has the name of the file. `None`: the user has
    /// interrupted the search for the violation.
    pub(super) fn check(&self) -> Option<GateCheck<'_>> {
        let mut run = retest(&self.trace, &self.engine, &interrupt::may_begin);
        let violation = violation_of(&run);
        if violation.is_none() && interrupt::interrupted() {
            return None;
        }
        let evidence = CampaignEvidence {
            scenario: &self.file,
            profile: run.profile.id(),
            expected: &Expected::Holds,
            breaches: violation.into_iter().collect(),
            stale: Vec::new(),
            extent: Extent::OneSeed,
            stopped: None,
            first_seed: run.seed,
            digest: run.digest,
            unrepeatable: None,
            limits: run.limits,
            seconds: 0.0,
            counts: Counts { seeds: 1, actions: run.actions, ..Counts::default() },
        };
        let sanlock = run.scenario.external.as_ref().map(|real| real.0.name().to_owned());
        let mut judged = CheckResult { sanlock, advice: None, trace: Some(self.file.clone()), ..evidence.judge() };
        if judged.property.is_some() {
            refresh_story(&mut run);
        } else if self.trace.way_of_replay() == Replay::Impossible {
            (judged.verdict, judged.standing) = (CampaignVerdict::Undecided, Expectation::Undecided);
            traces::NOT_JUDGED.clone_into(&mut judged.why);
        } else if let Claim::Violated(property) = self.trace.verdict {
            judged.why = format!("the violation of this trace does not happen: {property} holds");
        }
        let subject = Subject { scenario: &self.trace.scenario, profile: run.profile };
        Some(GateCheck { retested: Some(run), ..GateCheck::of_campaign(subject, Judged::of(judged)) })
    }
}

/// Returns the command that tests only the trace in this file.
pub(super) fn again(file: &str, invocation: &Invocation) -> String {
    format!("leaselab replay {} --expect holds{}", quoted(file), invocation.programs)
}

fn violation_of(run: &Trace) -> Option<ViolatedProperty> {
    let stated = match run.verdict {
        Claim::Holds => return None,
        Claim::Violated(property) => property.id(),
        Claim::Asserted => Verdict::ASSERTION,
    };
    // Only a replay has the words, and says whose assertion has failed.
    let verdict = replay(run, &run.case(), &mut ()).verdict;
    let what = if verdict.holds() { run.verdict.to_string() } else { verdict.to_string() };
    let property = verdict.property().unwrap_or(stated).to_owned();
    Some(ViolatedProperty { property, seed: run.seed, seeds: 1, after: None, what })
}
