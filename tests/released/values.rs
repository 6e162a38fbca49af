//! Tests the values that the manual calls fixed: the `kind` of each finding of `doctor`, and the `id` of each
//! explanation and symptom. The releases themselves have given the values in `values/`. `unknown-lines` and
//! `unknown-ending` are removed from a row when its lines become known.

use super::calls::{breaks, call, table};
use crate::support::{folder, root, sample};
use explain::Explainer;
use inputs::Source;
use serde_json::Value;

/// Makes a call in `tests/data`, and returns the list that its JSON has under a key.
fn listed(words: &str, key: &str) -> Vec<Value> {
    let done = call(&format!("{words} --json"), &root().join("tests/data"));
    let json: Value = serde_json::from_str(&done.out).unwrap_or_else(|_| panic!("{words}: {}", done.last_word()));
    json[key].as_array().expect("it is a list").clone()
}

/// A kind that a later release no longer shows is in the last column, and need only be in the JSON.
#[test]
fn doctor_gives_the_same_kinds() {
    let rows = Vec::from_iter(sample(table("values/kinds.tsv"), 6));
    let broken = breaks(&rows, |_, row| {
        let [inputs, shown, others] = &row[..] else { panic!("expected three columns, found {row:?}") };
        let findings = listed(&format!("doctor {inputs}"), "findings");
        let is_shown = |kind: &&str| findings.iter().any(|it| it["kind"] == *kind && it["json_only"] != true);
        let is_there = |kind: &&str| findings.iter().any(|it| it["kind"] == *kind);
        let lost = shown.split(' ').filter(|it| !is_shown(it)).chain(others.split(' ').filter(|it| !is_there(it)));
        lost.filter(|kind| *kind != "-").map(|kind| format!("doctor {inputs}: the kind {kind} is gone")).collect()
    });
    assert!(rows.len() > 5);
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn further_kinds_are_marked_notes_that_the_terminal_lacks() {
    let doctor = "doctor samples/incident/node1.sanlock.log";
    let findings = listed(doctor, "findings");
    let (shown, further) = findings.split_at(findings.iter().take_while(|it| it.get("json_only").is_none()).count());
    assert_eq!(shown.iter().filter(|it| it["weight"] == "wrong").count(), 1);
    assert!(further.len() > 8);
    for note in further {
        assert!(note["json_only"] == true && note["weight"] == "note", "{note}");
        assert!(shown.iter().any(|it| it["kind"] == note["part_of"]), "{note}");
    }
    let text = call(doctor, &root().join("tests/data")).out;
    let is_numbered = |line: &&str| line.trim_start().split_once(". ").is_some_and(|it| it.0.parse::<u8>().is_ok());
    assert_eq!(text.lines().filter(is_numbered).count(), shown.len(), "{text}");
}

#[test]
fn a_message_with_an_unknown_ending_keeps_its_note() {
    let folder = folder("released-unknown-ending");
    let line = "2026-03-01 10:00:00 3700 [900]: s1:r2 paxos_acquire leader 0 owner 0 0 0 blue moon\n";
    std::fs::write(folder.join("sanlock.log"), line).expect("it can be written");
    let json: Value = serde_json::from_str(&call("doctor sanlock.log --json", &folder).out).expect("it is JSON");
    let note = &json["findings"][1];
    assert!(note["kind"] == "unknown-ending" && note["part_of"] == "unknown-lines", "{json}");
}

/// `values/messages.tsv` has a line for each pattern, code, signal and topic.
#[test]
fn messages_have_the_same_ids() {
    let rows = table("values/messages.tsv");
    let broken = breaks(&rows, |_, row| {
        let [id, line] = &row[..] else { panic!("expected two columns, found {row:?}") };
        let mut explainer = Explainer::new(None);
        explainer.read(&Source::text("test", None, line.as_str())).expect("it is text");
        let ids = explainer.answer().explanations.iter().map(|it| it.id).collect::<Vec<_>>();
        if ids.contains(&id.as_str()) { Vec::new() } else { vec![format!("{line}: expected {id}, found {ids:?}")] }
    });
    assert!(rows.len() > 1_000);
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// The id of a name consists of its kind and the name, and `keys/names.tsv` holds the names. `list --json` lacks the
/// settings of hosts, so each of them has a row here.
#[test]
#[ignore = "slow"]
fn names_have_the_same_ids() {
    for row in sample(table("values/names.tsv"), 4) {
        let [ids, words] = &row[..] else { panic!("expected two columns, found {row:?}") };
        let found = listed(&format!("explain {words}"), "explanations");
        for id in ids.split(' ') {
            assert!(found.iter().any(|it| it["id"] == id), "explain {words}: the id {id} is gone");
        }
    }
}

/// Traces store these ids.
#[test]
fn symptoms_have_the_same_ids() {
    let rows = table("values/symptoms.tsv");
    assert!(rows.len() > 50);
    for row in rows {
        let symptom = model::history::Symptom::from_id(&row[0]);
        assert_eq!(symptom.map(|it| it.property().id()), Some(row[1].as_str()), "{}", row[0]);
    }
}
