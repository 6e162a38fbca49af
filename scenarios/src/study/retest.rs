//! Uses a trace as a regression test: finds out whether an engine still has the violation that the trace shows.
//!
//! A replay alone cannot tell. An engine that was changed may wake at other times or issue other I/Os. The choices of
//! the trace then no longer fit, and the replay holds although the bug is still there. So the choices are also adapted
//! to the engine ([`transfer_to`]), and the seed of the trace is simulated again.
//!
//! The violation of an audit depends on the seed, and any change may lead that seed another way. So if it no longer
//! shows the violation, a guided search looks for it in the scenario of the trace.

use crate::study::campaign::Campaign;
use crate::study::confirm::{Conclusion, confirm};
use crate::study::guided::run_expedition;
use crate::trace::record::record_while;
use crate::trace::replay::replay_and_record;
use crate::trace::transfer::transfer_to;
use crate::trace::{Claim, Origin, Replay, Trace};
use model::external::External;
use model::history::Property;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::outcome::needs_seed;
use scenario_run::simulate::Verdict;
use std::borrow::Cow;

/// For how many seeds of a real sanlock [`confirm`] searches if the run of the trace does not show the violation.
const SEEDS: u64 = 5;

/// The engine with which a trace is repeated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum EngineUnderTest {
    /// The one that the trace names, as it is in this program.
    Recorded,
    /// This profile, without the mutant or the real programs that the trace may name.
    Profile(ProfileName),
    /// Real programs.
    Real(External),
}

/// Repeats a trace with an engine. Returns a run with the violation that the trace states, if one is found. Otherwise
/// returns the run that comes closest to the trace. Violations of other properties are ignored, unless the trace states
/// that all hold. `go_on` can stop the search, whose result then proves nothing if it holds.
pub fn retest(trace: &Trace, engine: &EngineUnderTest, go_on: &dyn Fn() -> bool) -> Trace {
    let (mut run, origin) = find_run(trace, engine, go_on);
    run.origin = if run.digest == trace.digest { Origin::Recorded } else { origin };
    run
}

fn find_run(trace: &Trace, engine: &EngineUnderTest, go_on: &dyn Fn() -> bool) -> (Trace, Origin) {
    let (profile, mutant, external) = match engine {
        EngineUnderTest::Recorded => (trace.profile, trace.mutant, trace.scenario.external.clone()),
        EngineUnderTest::Profile(profile) => (*profile, None, None),
        EngineUnderTest::Real(real) => (trace.sanlock_profile(), None, Some(real.clone())),
    };
    let is_same_kind = profile == trace.profile && external.is_some() == trace.scenario.external.is_some();
    let wanted = if let Claim::Violated(property) = trace.verdict { Some(property) } else { trace.wanted };
    let scenario = Scenario { external, ..trace.scenario.clone() }.with_leases_of(trace.profile);
    let case = Case::new(&scenario, profile, trace.seed).with(mutant);
    let case = Case { wanted, limits: trace.limits, route: trace.route.clone(), ..case };
    let record = |case: &Case<'_>| record_while(case, &mut (), go_on).1;
    if trace.replay != Replay::ByActions {
        let run = record(&case);
        let found = (run.verdict == Claim::Holds).then(|| search_for_audit(&case, go_on)).flatten();
        return found.map_or((run, Origin::OwnSeed), |case| (record(&case), Origin::Searched));
    }

    // A replay counts only if all choices fit. Otherwise I/Os hang, which could itself cause a violation.
    if is_same_kind {
        // Without its digest, a deadline that only the simulator can judge is left to the seed.
        let mut actions = trace.clone();
        actions.digest = 0;
        let (replayed, run) = replay_and_record(&actions, &case, &mut ());
        let fits = replayed.skipped == 0 && replayed.by_itself == 0;
        if fits && (!replayed.verdict.holds() || trace.verdict == Claim::Holds) {
            return (run, Origin::Recorded);
        }
    }
    // Recorded clients and managers do not react to other answers, so a deadline that they miss proves nothing. And the
    // choices of a run with machines contain what their agents do, which depends on the profile.
    let is_about_deadline = matches!(wanted, Some(Property::Progress | Property::Up));
    let has_other_agents = profile != trace.profile && !scenario.vms.is_empty();
    if (is_about_deadline || has_other_agents) && scenario.external.is_none() && scenario.check.is_none() {
        return (record(&case), Origin::OwnSeed);
    }
    // A run of the engine gets several attempts with real programs, whose timing differs more.
    let (adapted, origin) = match (&scenario.external, &trace.scenario.external) {
        (Some(real), None) if profile == trace.profile && trace.verdict != Claim::Holds => {
            let confirmation = confirm(trace, real, SEEDS, go_on);
            let has_searched = confirmation.repeated > 1 || confirmation.seeds > 0;
            let is_other = has_searched && confirmation.conclusion == Conclusion::Confirmed;
            let [_, with_real] = confirmation.runs;
            (with_real, if is_other { Origin::Searched } else { Origin::Adapted })
        }
        _ => (transfer_to(trace, Trace::head(&case, &Verdict::Holds, 0, 0), go_on), Origin::Adapted),
    };
    // The seeds of a state space do nothing.
    if adapted.verdict != Claim::Holds || scenario.check.is_some() || !go_on() {
        return (adapted, origin);
    }
    let simulated = record(&case);
    if simulated.verdict == Claim::Holds { (adapted, origin) } else { (simulated, Origin::OwnSeed) }
}

/// Makes one expedition of a guided search with the scenario and the engine of a case. Returns the case of the first run
/// that fails, if an audit has found that or the simulator has failed.
fn search_for_audit<'a>(case: &Case<'a>, go_on: &dyn Fn() -> bool) -> Option<Case<'a>> {
    let Case { scenario, profile, mutant, wanted, limits, .. } = *case;
    let prepare = |other: &mut Case<'_>| {
        other.mutate(mutant);
        (other.wanted, other.limits) = (wanted, limits);
    };
    let campaign =
        Campaign { scenario, profile, seeds: 0..1, jobs: 1, stop_at_violation: true, prepare: Some(&prepare) };
    let found = run_expedition(&campaign, 0, &|_| Cow::Borrowed(scenario), &mut Default::default(), &|_, _| go_on());
    let route = found.guidance.filter(|_| needs_seed(&found.verdict))?.route;
    Some(Case { route, ..campaign.case(scenario, found.seed) })
}
