//! Sums up the runs of a real build to one verdict for each scenario.

use super::plan::{Plan, SEEDS};
use super::run::JudgedRun;
use super::{RealGate, Results};
use crate::commands::gate::watcher::Watcher;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use harness::internal::campaigns::{self, CampaignOptions, Judged, Seeds, Subject, violated_property};
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::findings::Findings;
use harness::internal::gate::minimum::run_own_files;
use model::excuse::Excused;
use reports::results::{CampaignEvidence, CheckResult, Counts, Expectation, Extent, ViolatedProperty};
use reports::verdict::CampaignFacts;
use scenarios::origin::is_own;
use scenarios::{Case, Expected, Policy, Scenario, Summary};
use std::sync::Arc;

impl RealGate {
    pub(in crate::commands::gate) fn canary(&self) -> &Scenario {
        &self.canary
    }

    /// Runs the canary, a deliberately broken scenario. The result is unexpected if no violation is found there.
    pub(super) fn test_the_checks(&self, progress: &Progress) -> CheckResult {
        let usual = CampaignOptions::new(Seeds::Range(SEEDS), 1);
        let options =
            CampaignOptions { together: true, blind: self.options.blind, policy: Policy::SelfTestOfBuild, ..usual };
        let subject = Subject { scenario: &self.canary, profile: self.canary.sanlock_profile() };
        campaigns::run(&[subject], &options, progress).remove(0).result
    }

    /// Returns the verdict of the canary, and one for each scenario that has run. Generated scenarios share one, unless
    /// they have a new failure.
    pub(in crate::commands::gate) fn verdicts<'a>(&'a self, results: &'a Results) -> Findings<'a> {
        let check = |scenario: &'a scenarios::Scenario, judged| {
            GateCheck::of_campaign(Subject { scenario, profile: self.plan.profile_in(scenario) }, judged)
        };
        let self_test = results.self_test.iter().map(|judged| check(&self.canary, Judged::of(judged.clone())));
        let groups = by_scenario(&results.runs, &self.plan).into_iter();
        let verdicts = groups.map(|(scenario, runs)| {
            let mut excused = Excused::default();
            runs.iter().for_each(|run| excused.add(&run.excused));
            check(scenario, Judged { excused, ..Judged::of(self.judge(scenario, &runs)) })
        });
        let mut checked = self_test.chain(verdicts).collect::<Vec<_>>();
        if self.is_complete(results.is_red()) {
            self.judge_own_files(&mut checked);
        }
        let mut findings = Findings { checked, ..Findings::default() };
        if interrupt::interrupted() {
            // The runs of all scenarios take turns, so none is finished. Only the later campaigns of users' files have facts.
            findings.checked.retain(|check| check.facts.is_some() || check.judged.standing == Expectation::Unexpected);
            for scenario in &self.plan.scenarios {
                findings.add_unfinished(Subject { scenario, profile: self.plan.profile_in(scenario) });
            }
        }
        findings
    }

    /// Judges each of the user's own files by its `[expect]`: what a release is known to do may still be forbidden
    /// there. That verdict replaces the one about the build, unless the build has a new failure.
    fn judge_own_files<'a>(&'a self, checked: &mut Vec<GateCheck<'a>>) {
        let own = self.plan.scenarios.iter().map(Arc::as_ref).filter(|scenario| is_own(scenario));
        let watcher = Watcher::new(self.options.depth, None, self.is_quiet);
        for verdict in run_own_files(own, &self.varied, self.options, &self.invocation, &watcher) {
            match checked.iter_mut().find(|known| known.scenario.file == verdict.scenario.file) {
                Some(known) if known.is_wrong() => {}
                Some(known) => *known = verdict,
                None => checked.push(verdict),
            }
        }
    }

    /// Judges the runs of a scenario. If one has a new failure, the verdict is about that run alone.
    fn judge(&self, scenario: &Scenario, runs: &[&JudgedRun]) -> CheckResult {
        let new = runs.iter().find(|run| run.is_new);
        let runs = new.map_or(runs, std::slice::from_ref);
        let profile = self.plan.profile_in(scenario);
        let summary = Summary::of(scenario, profile, runs.iter().map(|run| run.outcome.clone()));
        let breaches = summary.violating.iter().filter_map(|(property, seeds)| {
            let first = summary.violations.iter().find(|outcome| outcome.verdict.property() == Some(property))?;
            Some(violated_property(first, *seeds))
        });
        let evidence = CampaignEvidence {
            scenario: &scenario.name,
            profile: profile.id(),
            // A new failure is wrong even if the scenario expects its property.
            expected: if new.is_some() { &Expected::Holds } else { scenario.expected(profile) },
            breaches: breaches.collect(),
            stale: Vec::new(),
            extent: if new.is_some() { Extent::OneSeed } else { Extent::Part },
            stopped: None,
            first_seed: runs[0].outcome.seed,
            digest: if let [one] = runs { one.outcome.digest } else { summary.digest },
            unrepeatable: runs.iter().find_map(|run| run.unrepeatable.clone()),
            limits: Case::new(scenario, profile, runs[0].outcome.seed).limits,
            seconds: 0.0,
            counts: Counts::of(scenario, &summary),
        };
        let is_unnamed = |found: &ViolatedProperty| !evidence.expected.names(found.first_property());
        let has_unnamed = evidence.breaches.iter().any(is_unnamed);
        // The user's own files get a second verdict, about what they say.
        let mut facts = CampaignFacts::without_file(evidence);
        facts.sanlock = Some(self.build.external().0.name().to_owned());
        if new.is_none() {
            facts.policy = Policy::ComparedWithReference;
        }
        let mut judged = CheckResult { advice: None, ..facts.judge() };
        let reference = if self.baseline.is_some() { "the baseline" } else { &format!("the engine's {profile}") };
        match (new, &judged.property) {
            (Some(run), _) => judged.why = format!("{}; {reference} does not fail in this way", run.outcome.verdict),
            (None, Some(_)) if runs.iter().any(|run| run.ends_in_known_crash) && judged.unrepeatable.is_none() => {
                "a crash fits a known bug of sanlock, and is accepted".clone_into(&mut judged.why);
            }
            (None, Some(property)) if has_unnamed && judged.unrepeatable.is_none() => {
                judged.why = format!("{property} is violated, as by {reference}")
            }
            _ => {}
        }
        judged
    }
}

/// Groups runs by the scenario whose verdict they count for, in the order of the scenarios' names.
fn by_scenario<'a>(runs: &'a [JudgedRun], plan: &'a Plan) -> Vec<(&'a Scenario, Vec<&'a JudgedRun>)> {
    let mut groups = std::collections::BTreeMap::new();
    for run in runs {
        let scenario = plan.template_of(&run.scenario).filter(|_| !run.is_new).unwrap_or(&run.scenario);
        groups.entry((&scenario.name, &scenario.file)).or_insert((scenario, Vec::new())).1.push(run);
    }
    groups.into_values().collect()
}
