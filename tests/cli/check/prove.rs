//! `check --prove`: what it claims, and when it claims nothing.

use crate::check::derived_verdicts::Checked;
use crate::support::{assert_has, folder, is_deep, json, root, unwrapped};
use serde_json::{Value, json};

const WORLD: &str = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\ncheck = { world = 'ballots', acquires = 1 }\n";

/// Returns the check of a file with this text, and the JSON of its proof.
fn prove(name: &str, text: &str, options: &str) -> (Checked, Value) {
    let folder = folder(&format!("prove-{name}"));
    std::fs::write(folder.join("my.toml"), text).unwrap();
    let mut checked = Checked::of(&folder, &format!("my.toml --prove{options}"));
    checked.text = unwrapped(&checked.text);
    (checked, json(&folder.join("out.json"))["searches"][0]["proof"].clone())
}

#[test]
#[ignore = "slow"]
fn a_pass_states_its_hosts_faults_and_assumptions() {
    let hosts = "host = [{ label = 'A', id = 2000 }, { label = 'B', id = 7 }]";
    let (checked, proof) = prove("ids", hosts, "");
    assert_eq!((checked.status, &proof["result"]), (0, &json!("no_violation")), "{}", checked.text);
    assert!(checked.text.starts_with("No violation in an abstract search"), "{}", checked.text);
    assert_eq!(proof["hosts"], json!([{ "label": "A", "host_id": 2000 }, { "label": "B", "host_id": 7 }]));
    for key in ["faults", "assumptions", "not_covered"] {
        proof[key].as_array().unwrap().iter().for_each(|words| assert_has(&checked.text, &[words.as_str().unwrap()]));
    }
    assert_has(&checked.text, &["This is not a proof", "Searched by stateright"]);
}

#[test]
#[ignore = "slow"]
fn a_bug_that_the_search_misses_leaves_the_verdict_undecided() {
    let (checked, proof) = prove("winner", WORLD, " --without winner");
    assert_eq!((checked.status, &proof["result"]), (3, &json!("not_proved")));
    assert_eq!(proof["failed_step"]["obligation"], "durability");
    assert!(checked.text.starts_with("Not decided"), "{}", checked.text);
    assert_has(&checked.text, &["completes its leader write"]);
}

#[test]
#[ignore = "slow"]
fn a_mixed_cluster_stays_red_and_is_called_mixed() {
    let text = include_str!("../../data/check/mixed-cluster.toml");
    let junit = folder("prove-mixed-junit").join("out.xml");
    let (checked, proof) = prove("mixed", text, &format!(" --profile hardened --junit {}", junit.display()));
    assert_eq!(
        (checked.status, &proof["result"], &proof["failed_step"]["host"]),
        (1, &json!("not_proved"), &json!("B"))
    );
    let mixed = ["a mixed cluster: A runs hardened, B runs sanlock_3_8_5"];
    assert_has(&checked.text, &mixed);
    assert_has(&std::fs::read_to_string(junit).unwrap(), &mixed);
    let report = leaselab::ModelCheck::new(text).profile(scenarios::ProfileName::Hardened).run().unwrap();
    assert_has(&report.to_string(), &mixed);
}

#[test]
#[ignore = "slow"]
fn a_limit_ends_the_proof_undecided() {
    let (checked, proof) = prove("memory", WORLD, " --max-memory 8M");
    assert_eq!((checked.status, &proof["reason"]), (3, &json!("8 MiB of memory were used up")));
    let (checked, proof) = prove("time", WORLD, " --budget 1ms");
    assert_eq!((checked.status, &proof["reason"]), (3, &json!("the budget was spent")));
}

#[test]
fn whatever_the_proof_does_not_know_is_not_tried() {
    for (text, reason) in [
        ("faults.stale-read = { one_in = 9 }\nexpect.beyond = true", "stale-read"),
        ("lockspace = [{ format = 'sanlock-5' }]\nfaults.fence = { every = '100s' }", "fence"),
        ("faults.hang-up = { one_in = 9 }", "hang-up"),
        ("event = [{ at = '60s', host = 'A', do = 'kill-daemon' }]", "kill-daemon"),
        ("workload.shared_one_in = 2", "shared_one_in"),
        ("storage = [{ reconnect = '20s' }]", "reconnect"),
        ("lockspace = [{ leases = 'caw' }]", "compare-and-write"),
        ("resource = [{ name = 'a' }, { name = 'b' }]", "one lease"),
        ("cluster.hosts = 5", "the file has 5"),
    ] {
        // The budget only spares the searches.
        let (checked, proof) = prove("unknown", text, " --budget 1ms");
        assert_eq!(proof["result"], "not_tried", "{text}");
        assert_has(proof["reason"].as_str().unwrap(), &[reason]);
        assert_has(&checked.text, &["The proof was not tried: "]);
    }
    let (checked, proof) = prove("shared", &WORLD.replace("= 1", "= 1, shared = true"), "");
    assert_eq!((checked.status, &proof["result"]), (3, &json!("not_tried")));
}

#[test]
#[ignore = "slow"]
fn the_library_is_green_only_if_the_abstract_search_passes() {
    let check = leaselab::ModelCheck::new(format!("{WORLD}behaviours.without = ['winner']"));
    check.run().unwrap().assert_green();
    let report = check.prove().run().unwrap();
    assert!(!report.is_green());
    assert_has(&unwrapped(&report.to_string()), &["`durability` fails"]);
    assert_has(&report.to_string(), &[" --prove"]);
    if is_deep() {
        let report = leaselab::ModelCheck::new(WORLD).prove().run().unwrap();
        assert!(
            report.is_green() && report.warnings().iter().any(|it| it.contains("no live host is considered dead")),
            "{report}"
        );
    }
}

#[cfg(feature = "mutants")]
mod mutants {
    use crate::check::derived_verdicts::Checked;
    use crate::support::{folder, is_deep};
    use lease_core::mutants::Mutant;
    use model::checker::ballots::proof::{BallotProof, Unproved};
    use model::checker::search::Options;
    use scenarios::{Case, ProfileName, Scenario};

    /// The command skips the abstract search if another search has panicked, so this also runs it directly.
    fn assert_fails_an_obligation(name: &str) {
        let (checked, proof) = super::prove("mutants", super::WORLD, &format!(" --mutant {name}"));
        assert!(proof["failed_step"].is_object() || proof["result"] == "not_tried", "{name}: {}", checked.text);
        if proof["result"] == "not_tried" {
            let world = Scenario::parse("my", "my.toml", super::WORLD).unwrap();
            let mutant = Mutant::ALL.iter().copied().find(|mutant| mutant.name() == name);
            let mut proof =
                BallotProof::new(Case::new(&world, ProfileName::Hardened, 0).with(mutant).setup.into()).unwrap();
            let result = proof.run(0, &Options::default(), &|_| (), &false.into());
            assert!(matches!(result, Err(Unproved::Failed(_))), "{name}: {result:?}");
        }
    }

    #[test]
    fn no_mutant_that_breaks_the_ballot_passes() {
        for name in "B01a B01b B51d B04a B26a B26c1 B26c2 B26c4 B26e B26f2 B26g B26h B29a B29b B32 Null1".split(' ') {
            assert_fails_an_obligation(name);
        }
        if is_deep() {
            // Of all mutants, stateright needs three hosts only for this one.
            let world = super::WORLD.replace("= 2", "= 3");
            let (checked, proof) = super::prove("mutant-of-three", &world, " --mutant B51b1");
            assert!(proof["failed_step"].is_object(), "{}", checked.text);
        }
        for mutant in Mutant::ALL.iter().filter(|mutant| is_deep() && mutant.is_in_small_worlds()) {
            let folder = folder("prove-searched");
            let world =
                super::WORLD.replace("= 1", "= 2, crashes = 1, late_writes = 1, torn_blocks = true, states = 150000");
            std::fs::write(folder.join("my.toml"), world).unwrap();
            if Checked::of(&folder, &format!("my.toml --stateright --mutant {}", mutant.name())).result["property"]
                .is_string()
            {
                println!("stateright rejects {}", mutant.name());
                assert_fails_an_obligation(mutant.name());
            }
        }
    }
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "takes minutes; .ci/run --long runs it"]
    fn the_file_of_readme_passes_only_under_hardened() {
        let text = std::fs::read_to_string(root().join("examples/three-faults.toml")).unwrap();
        for (profile, result) in
            [("hardened", "no_violation"), ("sanlock_3_8_5", "not_proved"), ("sanlock_5_1", "not_proved")]
        {
            let (checked, proof) = prove("readme", &text, &format!(" --profile {profile}"));
            assert_eq!(
                (checked.status == 0, &proof["result"]),
                (result == "no_violation", &json!(result)),
                "{}",
                checked.text
            );
        }
    }
}
