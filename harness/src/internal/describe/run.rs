//! Describes a run in two forms: the *account* (a headline and a few steps, for all readers), and the
//! *summary* (for engineers, down to single writes).

use super::GoOn;
use crate::internal::input::programs;
use lease_core::mutants::Mutant;
use model::history::Property;
use model::{Event, Instant, Sink};
use reports::account::{Account, Observer};
use reports::outcome;
use reports::results::CheckResult;
use reports::story::Story;
use reports::verdict::has_user_failure;
use scenarios::{Case, Fired, Outcome, ProfileName, Rerun, RunRequest, Scenario, Trace, replay};

/// Receives the events of a run for both descriptions.
pub struct Listener<'a> {
    /// Collects the summary.
    pub story: Story,
    /// Collects what the account needs.
    pub observer: Observer<'a>,
}

impl<'a> Listener<'a> {
    pub fn new(case: &'a Case<'_>) -> Listener<'a> {
        Listener { story: Story::new(&case.setup), observer: Observer::new(case) }
    }
}

impl Sink for Listener<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        self.story.event(at, event);
        self.observer.event(at, event);
    }

    fn remark(&mut self, remark: model::Remark<'_>) {
        self.story.remark(remark);
        self.observer.remark(remark);
    }
}

/// A finished run, with its account and its summary.
pub struct DescribedRun {
    /// Its head has the summary. Its lines are generated again from the seed when they are needed.
    pub run: Rerun,
    pub account: Account,
    /// What a real program has left whose failure has ended the run, as lines.
    pub crash: String,
    pub fired: Fired,
}

impl DescribedRun {
    /// Describes a run that has ended with `outcome`, from the events that `listener` has received. May run the seed
    /// again, to learn how long a violation lasts.
    pub fn new(case: &Case<'_>, outcome: &Outcome, mut listener: Listener<'_>, may_go_on: GoOn<'_>) -> DescribedRun {
        let mut head = Trace::head(case, &outcome.verdict, outcome.digest, outcome.actions);
        let crash = programs::crash_report(case.scenario, &outcome.verdict);
        let account = Account::of_outcome(case, listener.observer, outcome, may_go_on);
        listener.story.include_steps(&account);
        head.story = listener.story.lines(&outcome.verdict);
        DescribedRun { run: Rerun::new(head), account, crash, fired: outcome.fired }
    }

    /// Runs a case and describes it. Returns `None` if the user interrupts the run.
    pub fn run(case: &Case<'_>, may_go_on: GoOn<'_>) -> Option<DescribedRun> {
        let mut listener = Listener::new(case);
        let outcome = RunRequest::of(case).sink(&mut listener).go_on(|_| may_go_on()).run().outcome;
        (!outcome.stopped).then(|| DescribedRun::new(case, &outcome, listener, may_go_on))
    }
}

/// Returns the case that shows the violation in the result of a campaign (a run of many seeds). `None` if the campaign
/// has found no violation.
pub fn violating_case<'a>(
    judged: &CheckResult,
    scenario: &'a Scenario,
    profile: ProfileName,
    mutant: Option<Mutant>,
) -> Option<Case<'a>> {
    // `seed` may also be the only seed of a campaign without a violation, so it counts only with a property.
    let case = Case::new(scenario, profile, judged.property.as_ref().and(judged.seed)?).with(mutant);
    Some(Case { wanted: wanted_past_others(judged), route: judged.route(), ..case })
}

/// Returns the property that a run must want, so that it goes on past earlier violations to the failure in a result.
/// `None`: there are no earlier ones. Only the search for a split brain finds a failed assertion after them unasked.
pub(crate) fn wanted_past_others(judged: &CheckResult) -> Option<Property> {
    let for_assertion = if has_user_failure(judged) { scenarios::LAST_PROPERTY } else { Property::Exclusion };
    judged.past_others().map(|id| Property::from_id(id).unwrap_or(for_assertion))
}

/// Returns the line that names the engine of a recorded run.
pub fn engine_of(run: &Trace) -> String {
    outcome::engine_line(run.profile, run.scenario.external.as_ref().map(|real| real.0.name()))
}

/// Replays a trace, and replaces the summary in its head with that of the replay.
pub fn refresh_story(trace: &mut Trace) {
    let case = trace.case();
    let mut listener = Listener::new(&case);
    let replayed = replay(trace, &case, &mut listener);
    let Listener { mut story, observer, .. } = listener;
    story.include_steps(&Account::of_replayed_run(&*trace, &case, observer, &replayed, &|| true));
    trace.story = story.lines(&replayed.verdict);
}
