//! The steps of a run have all its causes, before their effects. Summary, timeline and advice agree with them.

use crate::report::headlines::visible_text;
use crate::support::{depth, folder, leaselab, leaselab_in, read, run, sample, stdout, unwrapped};
use model::Action;
use reports::account::{Account, Fact};
use reports::story::Story;
use scenarios::{Case, Line, ProfileName, RunRequest, Scenario, Trace, catalogue, record, replay, shrink};

const OUT_OF_MEMORY: &str = "simulate ROOT/tests/data/new-user/ovirt-oom.toml";

/// Returns the runs of the witnesses of some scenarios, without those of more than about `thousands` thousand actions.
fn witnesses(scenarios: &[Scenario], thousands: u32) -> impl Iterator<Item = Trace> {
    let profiles = [ProfileName::Sanlock385, ProfileName::Sanlock51, ProfileName::Hardened, ProfileName::WithoutLeases];
    let cases = scenarios.iter().flat_map(move |scenario| profiles.map(|profile| (scenario, profile)));
    let cases = cases.flat_map(|(scenario, profile)| {
        let all = scenario.expected(profile).witnesses().iter();
        all.filter_map(move |it| Some(Case { wanted: Some(it.property), ..Case::new(scenario, profile, it.seed?) }))
    });
    let is_short = move |case: &Case<'_>| {
        let mut slices = 0..thousands;
        RunRequest::of(case).go_on(|_| slices.next().is_some()).verdict().is_some_and(|verdict| !verdict.holds())
    };
    cases.filter(is_short).map(|case| record(&case).1)
}

fn steps_of(run: &Trace) -> Vec<Fact> {
    Account::of_run(run, &|| true).expect("it has its lines").finding.steps
}

/// Returns a word that the step of a fault must have.
fn word_for(fault: &Action) -> &'static str {
    match fault {
        Action::Manager { .. } => "manager",
        Action::PowerLoss { .. } => "power",
        Action::KillDaemon { .. } | Action::KillWdmd { .. } => "killed",
        Action::RestartWdmd { .. } => "was restarted",
        Action::Stall { .. } => "froze",
        Action::StopClock { .. } | Action::JumpClock { .. } | Action::SetDrift { .. } => "clock",
        Action::StepWallClock { .. } => "time of day",
        Action::Rollback { .. } | Action::Edit { .. } => "disk",
        Action::HangUp { .. } => "connection",
        Action::Garble { .. } => "invalid",
        Action::LeaveChild { .. } => "child",
        _ => "storage",
    }
}

#[test]
#[ignore = "slow"]
fn each_fault_that_a_shrunk_violation_needs_is_a_step() {
    let is_fault = |line: &Line| matches!(line, Line::Choice { action, .. } if action.is_fault());
    let (scenarios, wanted) = (sample(catalogue(), 5).collect::<Vec<_>>(), depth(10, 100));
    let (mut runs, mut told, mut missing) = (0, 0, Vec::new());
    for run in witnesses(&scenarios, 3).filter(|run| run.lines.iter().any(is_fault)).take(wanted) {
        let mut tries = 0..50;
        let small = shrink(&run, &mut || tries.next().is_some()).expect("it has a violation").trace;
        let steps = steps_of(&small);
        for (index, line) in small.lines.iter().enumerate().filter(|(_, line)| is_fault(line)) {
            let Line::Choice { at, action } = line else { continue };
            let tells = |step: &Fact| {
                step.at == *at
                    && action.host().map_or(step.host.is_none(), |host| step.concerns(host))
                    && step.text.contains(word_for(action))
            };
            // A replay repeats the manager's orders and hanging I/Os without their reason, so these always count.
            let is_needed = || {
                let mut without = small.clone();
                without.lines.remove(index);
                matches!(action, Action::Manager { .. } | Action::SetPath { .. })
                    || !replay(&without, &without.case(), &mut ()).agrees_with(&small)
            };
            // The first start of a hosted engine is part of the set-up, although it is reported as a restart.
            let is_first_start = run.scenario.name.starts_with("hosted")
                && matches!(action, Action::Manager { learns: model::action::HostReport::Restarted, .. })
                && small.lines.iter().position(is_fault) == Some(index);
            if steps.iter().any(tells) {
                told += 1;
            } else if !is_first_start && is_needed() {
                missing.push(format!("{} ({}), seed {}: {at} {action:?}", run.scenario.name, run.profile, run.seed));
            }
        }
        runs += 1;
    }
    println!("the steps of {runs} runs have {told} faults");
    assert!(missing.is_empty(), "{missing:#?}");
    assert!(runs == wanted && told >= runs, "the steps of {runs} runs have {told} faults");
}

#[test]
#[ignore = "slow"]
fn each_step_up_to_the_violation_is_in_the_summary() {
    for run in witnesses(&sample(catalogue(), 20).collect::<Vec<_>>(), 3) {
        let (case, account) = (run.case(), Account::of_run(&run, &|| true).expect("it has its lines"));
        let mut story = Story::new(&case.setup);
        let replayed = replay(&run, &case, &mut story);
        story.include_steps(&account);
        let summary = story.lines(&replayed.verdict).join("\n");
        let steps = account.finding.steps.iter().filter(|step| step.at < replayed.ended && !step.is_violation());
        assert_in_order(&summary, &steps.map(|step| step.text.as_str()).collect::<Vec<_>>());
    }
}

#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    parts.iter().fold(text, |rest, part| rest.split_once(part).unwrap_or_else(|| panic!("{part:?} in {text}")).1);
}

#[test]
fn the_summary_names_a_child_and_a_lost_abort() {
    for (name, cause) in [("child-works-on-unannounced", "its child kept"), ("caw-lands-after-abort", "An abort of")] {
        let text = stdout(&leaselab(&format!("simulate {name} --verbose")));
        assert_in_order(&text, &["All hosts that take part", cause, "=>"]);
    }
}

#[test]
fn a_split_brain_of_a_vm_has_both_faults_the_second_copy_and_advice() {
    let folder = folder("steps-vm");
    let text = unwrapped(&stdout(&leaselab_in(&folder, &format!("{OUT_OF_MEMORY} --report page.html"))));
    let steps = [
        "The manager lost contact with kvm1",
        "sanlock was killed on kvm1",
        "A second copy of pg was started on kvm2",
        "kvm2 acquired the lease of pg",
    ];
    assert_in_order(
        &text,
        &[&steps[..], &["if the scenario sets none", "or reboot the host", "To accept this failure"]].concat(),
    );

    let page = read(&folder.join("page.html"));
    assert_in_order(&page, &["</h1>", "<h3>pg</h3>", "<h3>Manager</h3>", "no contact with kvm1", "<p class=lead>"]);
    assert_in_order(
        &visible_text(&page),
        &[
            &["The run in full"],
            &steps[..],
            &["pg began to run on kvm2", "watchdog reset kvm1", "kvm1 stopped using", "See it yourself"],
        ]
        .concat(),
    );
}

#[test]
fn steps_titles_and_commands_stand_out_on_a_terminal() {
    let text = stdout(&leaselab(&format!("{OUT_OF_MEMORY} --color always")));
    assert_in_order(
        &text,
        &["\x1b[1m  1. 0:44\x1b[0m", "\x1b[1mWhat to do.\x1b[0m", "Again: \x1b[36mleaselab simulate"],
    );
}

#[test]
fn a_failed_conversion_is_one_step_and_its_advice_has_code() {
    let folder = folder("steps-conversion");
    let call = "simulate ROOT/tests/data/new-user/incus-migrate.toml --seed 4 --report page.html";
    let text = unwrapped(&stdout(&leaselab_in(&folder, call)));
    assert!(text.contains("kept the volume exclusively") && !text.contains("began to share"), "{text}");
    assert!(read(&folder.join("page.html")).contains("<code>lvchange -an</code>"));
}

#[test]
fn a_command_fails_for_want_of_lvmlockd_only_after_the_kill() {
    let scenario = Scenario::named("lvm-daemon-killed-before-sanlock-reads").expect("it is in the catalogue");
    let run = record(&Case::new(&scenario, ProfileName::Sanlock385, 0)).1;
    let facts = Account::of_run(&run, &|| true).expect("it has its lines").facts;
    let place = |words| facts.iter().position(|fact| fact.sentences().contains(words)).expect(words);
    let (kill, failure) = (place("lvmlockd was killed"), place("lvmlockd does not run"));
    assert!(kill < failure && facts[kill].at == facts[failure].at, "{facts:#?}");
}

#[test]
#[ignore = "slow"]
fn a_downtime_has_the_hang_the_kill_and_advice() {
    let text =
        unwrapped(&stdout(&leaselab("simulate ROOT/tests/data/harm/ovirt-75-slo.toml --seed 0 --property I-UP")));
    let steps =
        ["All 3 hosts lost their storage", "Host B lost its leases", "web was killed by sanlock", "web began to run"];
    assert_in_order(
        &text,
        &[&["web was down for 109 seconds"], &steps[..], &["15 s to reconnect", "leaselab tune --length 90s"]].concat(),
    );
}

#[test]
#[ignore = "slow"]
fn the_terminal_names_only_the_tested_cause_of_a_rare_kill() {
    let text = unwrapped(&stdout(&leaselab("simulate ROOT/tests/data/new-user/filer.toml --seed 86")));
    assert_in_order(&text, &["Why it happened. The NFS timeout", "--set fails_after=140s"]);
    // The file already has the io_timeout that `tune` would advise.
    assert!(!text.contains("leaselab tune"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_flaw_that_the_ballot_does_not_show_is_not_its_cause() {
    let line = "simulate slow-writes-in-the-ballot --profile sanlock_3_8_5 --seed 177 --verbose";
    let answer = unwrapped(&stdout(&leaselab(line)));
    assert!(answer.contains("The sector now said that host B had released the lease."), "{answer}");
    assert!(
        !answer.contains("stale leader record")
            && !answer.contains("outdated leader record")
            && !answer.contains("regressed_leader"),
        "{answer}"
    );
}

#[test]
#[ignore = "slow"]
fn the_age_of_a_renewal_is_that_of_the_lockspace_that_has_failed() {
    let folder = folder("steps-two-lockspaces");
    run(&folder, "scenario new --product ovirt-hosted --storage iscsi -o small/", 0);
    let simulate = "simulate small/controller-failover.toml --set outage=120s --seed 0 --property I-UP";
    let text = unwrapped(&run(&folder, simulate, 1));
    let ages = text.split("Its last renewal was ").skip(1).map(|rest| &rest[..2]).collect::<Vec<_>>();
    assert!(!ages.is_empty() && ages.iter().all(|age| ["79", "80", "81"].contains(age)), "{text}");
}
