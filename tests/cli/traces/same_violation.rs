//! A violation is the same in each form that leaselab gives it, whichever check has found it.

use crate::report::headlines;
use crate::support::{assert_misuse, folder, is_wide, json, leaselab_in, printed, read, run, stdout, unwrapped};
use model::history::{Property, Symptom};
use std::path::Path;

/// For the properties that only a mutant violates: the scenario and the mutant.
const OF_MUTANTS: [(&str, &str, &str); 2] =
    [("I-LIFE", "acquire-while-failing", "B33"), ("I-PACE", "damaged-during-a-ballot", "P01")];

/// For further properties: the scenario whose witness shows it, and the profile.
const OF_WITNESSES: [(&str, &str, &str); 3] = [
    ("I-KILL", "alarm-without-fencing", "sanlock_3_8_5"),
    ("I-FMT", "caw-leave-frees-successor", "sanlock_5_1"),
    ("I-HOSTID", "late-dead-mark", "sanlock_5_1"),
];

/// For each audit: its symptom, a scenario, and a mutant that breaks its rules there.
const OF_AUDITS: [(Symptom, &str, &str); 2] =
    [(Symptom::CommandBreaksRule, "lvm-migration", "P13"), (Symptom::ManagerActsWithoutNeed, "vm-power-loss", "P16")];

/// Returns the text that a reader sees of a page.
fn page(folder: &Path, file: &str) -> String {
    headlines::visible_text(&read(&folder.join(file)))
}

/// Takes the violation of the property `id` that a `simulate` command finds through JSON, JUnit, page, trace, replay,
/// regression test and `shrink`, and checks that all agree. Returns the answer without the lines about its files, and
/// the text of its page. Leaves `run.trace` and `small.trace`.
pub(crate) fn all_agree(folder: &Path, simulate: &str, id: &str) -> (String, String) {
    let line = format!("{simulate} --trace run.trace --report run.html --json run.json --junit run.xml");
    let output = leaselab_in(folder, &line);
    let (answer, result) = (stdout(&output), json(&folder.join("run.json"))["results"][0].take());
    assert!(unwrapped(&answer).contains(&format!("{id} is violated")) && result["property"] == id, "{line}\n{answer}");
    let violations = result["violations"].as_array().expect("it is a list");
    let what =
        violations.iter().find(|it| it["property"] == id).and_then(|it| it["what"].as_str()).expect("it is there");
    let (moment, _) = what.split_once(": ").expect("it says when and what");

    let (junit, is_expected) = (read(&folder.join("run.xml")), result["standing"] == "expected");
    assert!(junit.contains(moment), "{line}\n{junit}");
    assert_eq!(junit.contains(&format!("<failure type=\"{id}\"")), !is_expected, "{line}\n{junit}");
    assert_eq!(output.status.code(), Some(i32::from(!is_expected)), "{line}");

    let text = page(folder, "run.html");
    let headline = format!("{}.", text.lines().nth(2).expect("it has a headline"));
    assert!(unwrapped(&answer).starts_with(&headline), "{line}: {headline}\n{answer}");
    assert!(text.contains(&format!("The invariant is {id}:")), "{line}\n{text}");

    let replayed = unwrapped(&run(folder, "replay run.trace", 0));
    assert!(replayed.starts_with(&headline) && replayed.contains(&format!("found: {what}")), "{line}\n{replayed}");

    run(folder, "shrink run.trace -o small.trace --budget 100ms", 0);
    for trace in ["run.trace", "small.trace"] {
        let same = run(folder, &format!("replay {trace} --strict"), 0);
        assert!(same.starts_with(&format!("the same text again: violated {id} at ")), "{line}\n{same}");
        let red = run(folder, &format!("replay {trace} --expect holds"), 1);
        assert!(red.ends_with(&format!("found: violated {id}\n")), "{line}\n{red}");
    }
    (answer.split("Trace: ").next().unwrap_or_default().to_owned(), text)
}

#[test]
fn each_property_and_each_audit_has_a_case() {
    let own = OF_MUTANTS.iter().chain(&OF_WITNESSES).map(|(id, ..)| *id);
    let ids = headlines::simulated_properties().chain(own).collect::<Vec<_>>();
    assert_eq!(Property::ALL.iter().find(|property| !ids.contains(&property.id())), None);
    let mut audited = OF_AUDITS.map(|(symptom, ..)| symptom).to_vec();
    audited.extend(crate::invariants::harm::FORBIDDEN.map(|(_, _, symptom, _)| symptom));
    audited.dedup();
    assert_eq!(audited, scenarios::AUDITED);
}

#[test]
#[ignore = "slow"]
fn each_property_of_a_witness_has_one_verdict() {
    let folder = folder("one-verdict-witnesses");
    for (id, scenario, profile) in OF_WITNESSES {
        all_agree(&folder, &format!("simulate {scenario} --profile {profile} --property {id}"), id);
    }
}

#[cfg(feature = "mutants")]
#[test]
fn each_property_of_a_mutant_has_one_verdict() {
    let folder = folder("one-verdict-mutants");
    for (id, scenario, mutant) in OF_MUTANTS {
        all_agree(&folder, &format!("simulate {scenario} --mutant {mutant} --property {id}"), id);
    }
}

#[cfg(feature = "mutants")]
#[test]
fn each_property_of_a_mutant_that_an_audit_finds_has_one_verdict() {
    let folder = folder("one-verdict-audits");
    for (symptom, scenario, mutant) in OF_AUDITS {
        let id = symptom.property().id();
        let simulate = format!("simulate {scenario} --profile hardened --mutant {mutant} --property {id}");
        for more in ["", "--seed 5 --route 0:0-7"] {
            all_agree(&folder, &format!("{simulate} {more}"), id);
            let trace = scenarios::Trace::parse("run.trace", &read(&folder.join("run.trace"))).expect("it is a trace");
            let verdict = scenarios::replay(&trace, &trace.case(), &mut ()).verdict;
            assert!(matches!(&verdict, scenarios::Verdict::Violated(it) if it.symptom == symptom), "{verdict}");
            assert!(unwrapped(&run(&folder, "replay run.trace", 0)).contains("the run was simulated again"));
        }

        let shrunk = run(&folder, "shrink run.trace -o small.trace", 0);
        let size = |trace: &str| read(&folder.join(trace)).lines().filter(|line| line.contains(" = ")).count();
        assert!(size("small.trace") < size("run.trace"), "{shrunk}");
        run(&folder, "report small.trace -o small.html", 0);
        assert!(page(&folder, "small.html").contains(&format!("The invariant is {id}:")));
        // The profile has no mutant, so this is the mended program.
        run(&folder, "replay small.trace --expect holds --profile hardened", 0);
    }

    run(&folder, "gate vm-power-loss --quick --mutant P16 --report gate", 1);
    let index = page(&folder, "gate/index.html");
    assert!(
        index.contains("The manager acted against") && !index.contains("No invariant was violated in this run"),
        "{index}"
    );
}

/// The world does not know that a host's agent still waits for its join.
#[test]
#[ignore = "slow"]
fn a_deadline_that_only_the_simulator_sees_has_one_verdict() {
    let folder = folder("one-verdict-deadline");
    all_agree(&folder, "simulate ROOT/tests/data/late-join.toml --profile hardened --seed 0", "I-PROG");
    let trace = read(&folder.join("run.trace"));
    std::fs::write(folder.join("mended.trace"), trace.replace("| bound = \"2s\"\n", "")).expect("it can be written");
    run(&folder, "replay mended.trace --expect holds", 0);

    run(&folder, "gate ROOT/tests/data/late-join.toml --quick --report gate", 1);
    assert!(page(&folder, "gate/index.html").contains("The cluster was still blocked"));
}

/// 0.3.0 has written this trace of a guided run, whose violation the audit of lvmlockd found.
#[test]
fn a_trace_that_cannot_be_judged_never_holds() {
    let (folder, trace) = (folder("one-verdict-unjudged"), "ROOT/tests/data/audit-of-0.3.0.trace.gz");
    for options in ["", "--strict"] {
        assert!(run(&folder, &format!("replay {trace} {options}"), 3).starts_with("Not decided: "));
    }
    // This makes a guided search.
    if is_wide() {
        let test = leaselab_in(&folder, &format!("replay {trace} --expect holds"));
        assert!(matches!(test.status.code(), Some(1 | 3)), "{}", printed(&test));
    }
    assert_misuse(&leaselab_in(&folder, &format!("shrink {trace} -o small.trace")), &["can be judged"]);
    run(&folder, &format!("report {trace} -o run.html"), 0);
    let html = read(&folder.join("run.html"));
    assert!(page(&folder, "run.html").lines().nth(2).is_some_and(|it| it.starts_with("Not decided: ")));
    for all_clear in ["No invariant was violated", "No split brain", "Every invariant held"] {
        assert!(!html.contains(all_clear), "{all_clear}");
    }
}

/// The audit of lvmlockd had a false alarm in this run, which its page and its trace did not show.
#[test]
fn the_answer_about_an_adoption_is_that_of_its_page_and_its_replay() {
    let folder = folder("one-verdict-adoption");
    let line = "simulate ROOT/tests/data/adoption.toml --profile hardened --seed 9000230672 --route 0:6b2b8a80-890";
    let answer = stdout(&leaselab_in(&folder, &format!("{line} --trace run.trace --report run.html")));
    let replayed = run(&folder, "replay run.trace", 0);
    let is_violated = unwrapped(&answer).contains("I-ANS is violated");
    assert_eq!(replayed.contains("found: violated I-ANS"), is_violated, "{replayed}");
    assert_eq!(page(&folder, "run.html").contains("The invariant is I-ANS:"), is_violated);
    run(&folder, "replay run.trace --strict", 0);
    run(&folder, "replay run.trace --expect holds", i32::from(is_violated));
}

/// A cached deadline of the history was stale in this run.
#[test]
fn the_checker_does_not_fail_after_two_owners() {
    let folder = folder("one-verdict-checker");
    let line = "simulate swarm --profile sanlock_3_8_5 --seed 53 --property I-ANS --json run.json";
    let answer = printed(&leaselab_in(&folder, line));
    let property = json(&folder.join("run.json"))["results"][0]["property"].take();
    assert!(property.is_null() || property == "I-ANS", "{answer}");
}

#[test]
fn a_guided_find_in_a_generated_scenario_shrinks_to_a_file() {
    if !is_wide() {
        return;
    }
    let folder = folder("one-verdict-guided");
    let line =
        "simulate --generated --guided --without own_vote --seeds 4 -j 1 --keep-scenario small.toml --json run.json";
    let answer = run(&folder, line, 1);
    let found = json(&folder.join("run.json"))["results"][0].take();
    let large = scenarios::generated(found["seed"].as_u64().expect("it has a seed")).text;
    assert!(read(&folder.join("small.toml")).matches(" = ").count() < large.matches(" = ").count(), "{answer}");
    let command = answer.lines().find_map(|line| line.strip_prefix("To run it: leaselab ")).expect("it says how");
    let again = unwrapped(&stdout(&leaselab_in(&folder, command)));
    assert!(again.contains(&format!("{} is violated", found["property"].as_str().expect("it has one"))), "{again}");
}
