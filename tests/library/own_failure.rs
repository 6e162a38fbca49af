//! A panic outside the engine is a failure of leaselab itself, unless it is in a caller's sink. No check of ours fails, so
//! sinks stand in for them where leaselab passes its own.

use model::history::Property;
use model::{Event, Instant, Limits, Sink};
use reports::account::{Account, Observer};
use reports::results::{CampaignEvidence, Counts, Expectation, Extent, ViolatedProperty};
use reports::{json, junit, outcome};
use scenarios::{
    Case, Expected, ProfileName, RunRequest, Scenario, Trace, Verdict, Witness, record, replay, replay_run, run_case,
    simulate,
};

/// Panics within a step of the world, as a check of the history would.
struct FailsInStep;

impl Sink for FailsInStep {
    fn event(&mut self, _: Instant, event: &Event) {
        assert!(!matches!(event, Event::Told { .. }), "a cache is stale");
    }
}

/// Panics between two steps, as an audit would.
struct FailsBetweenSteps;

impl Sink for FailsBetweenSteps {
    fn event(&mut self, _: Instant, _: &Event) {}

    fn healing(&mut self, _: Instant) {
        panic!("an entry is lost");
    }
}

fn assert_is_own_failure(scenario: &Scenario, sink: &mut dyn Sink) -> String {
    let case = Case::new(scenario, ProfileName::Hardened, 1);
    let outcome = RunRequest::of(&case).sink(sink).run().outcome;
    let mut trace = Trace::head(&case, &outcome.verdict, outcome.digest, outcome.actions);
    trace.lines = record(&case).1.lines;
    assert_eq!(outcome.verdict.property(), Some("checker"), "{}", outcome.verdict);
    let text = Account::of_outcome(&case, Observer::new(&case), &outcome, &|| true).text();
    assert!(text.starts_with("leaselab's own checker failed.\n") && !text.contains("stopped itself"), "{text}");

    let read = Trace::parse("run.trace", &trace.to_string()).expect("it is a trace");
    assert_eq!(replay_run(&read, &read.case(), sink).unwrap().verdict, outcome.verdict);
    assert!(run_case(&case, &mut ()).verdict.holds());
    trace.to_string()
}

#[test]
fn a_panic_outside_the_engine_is_no_finding_about_it() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    assert!(!assert_is_own_failure(&scenario, &mut FailsInStep).contains("\nreplay by seed\n"));
    assert!(assert_is_own_failure(&scenario, &mut FailsBetweenSteps).contains("\nreplay by seed\n"));
}

#[test]
fn a_panic_in_the_sink_of_a_caller_is_the_callers() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let trace = record(&Case::new(&scenario, ProfileName::Hardened, 1)).1;
    let calls: [(&dyn Fn(), _); 3] = [
        (&|| _ = simulate(&scenario, ProfileName::Hardened, 1, &mut FailsInStep), "a cache is stale"),
        (&|| _ = run_case(&trace.case(), &mut FailsBetweenSteps), "an entry is lost"),
        (&|| _ = replay(&trace, &trace.case(), &mut FailsInStep), "a cache is stale"),
    ];
    for (call, message) in calls {
        let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(call)).expect_err("the test must fail");
        let text = panic.downcast_ref::<String>().expect("it has a message");
        assert!(text.starts_with(concat!("the sink panicked at ", file!())) && text.ends_with(message), "{text}");
    }
}

#[test]
fn a_failed_assertion_is_never_expected() {
    let expected = Expected::Violated(vec![Witness { property: Property::Exclusion, seed: Some(0) }]);
    for (property, headline) in
        [(Verdict::CHECKER, "leaselab's own checker failed"), (Verdict::ASSERTION, "The lease engine stopped itself")]
    {
        let (after, what) = (Some("I-EX".to_owned()), "a cache is stale".to_owned());
        let evidence = CampaignEvidence {
            scenario: "swarm",
            profile: "sanlock_3_8_5",
            expected: &expected,
            breaches: vec![ViolatedProperty { property: property.to_owned(), seed: 53, seeds: 1, after, what }],
            stale: Vec::new(),
            extent: Extent::OneSeed,
            stopped: None,
            first_seed: 53,
            digest: 0,
            unrepeatable: None,
            limits: Limits::FAULT_MODEL,
            seconds: 0.0,
            counts: Counts::default(),
        };
        let judged = [evidence.judge()];
        assert_eq!((judged[0].standing, &judged[0].advice), (Expectation::Unexpected, &None));
        assert_eq!(outcome::headline(&judged[0]), headline);
        assert!(!outcome::line(&judged[0]).contains("as expected"));
        assert!(junit::results(&judged).contains(&format!("<failure type=\"{property}\"")));
        assert!(json::results(&judged, None).contains(&format!("\"property\": \"{property}\"")));
    }
}
