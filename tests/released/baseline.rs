//! `gate --baseline` works between releases, in both directions. `stored/baseline` has the questions and the answers of
//! 0.4.0 about one run of `calm.toml`, which the baseline made with another io_timeout.

use super::calls::{STORED, call};
use super::keys::{changes, keys_of};
use crate::support::{LEASELAB, folder, leaselab_reading, read, shell, stdout, unwrapped};
use serde_json::Value;

/// Stands in for 0.4.0. It looks up the stored answer by the topic of each question, and keeps the questions.
const BASELINE: &str = r#"#!/bin/sh
export LC_ALL=C
sed -n 1p answers
tee -a asked | grep -aoE '^"Identity"|"topic":("Result"|\{"Parting"|\{"Lines")' | while read -r topic; do
  case $topic in *Identity*) line=2 ;; *Result*) line=4 ;; *Parting*) line=6 ;; *) line=8 ;; esac
  sed -n ${line}p answers
done
"#;

/// Returns the questions without the bytes that follow some of them.
fn questions(mut bytes: &[u8]) -> Vec<Value> {
    let mut all = Vec::new();
    while let Some(end) = bytes.iter().position(|byte| *byte == b'\n') {
        let question: Value = serde_json::from_slice(&bytes[..end]).expect("it is JSON");
        let announced = question["Run"]["topic"]["Parting"]["bytes"].as_u64().unwrap_or(0);
        bytes = &bytes[end + 1 + announced as usize..];
        all.push(question);
    }
    all
}

#[test]
fn an_older_gate_gets_its_answers() {
    // The stored run was the same as this one, so no parting would be found.
    let mut asked = STORED.bytes("questions").to_vec();
    let topic = b"\"Parting\":{\"bytes\":108}}}}\n";
    let hashes = asked.windows(topic.len()).position(|it| it == topic).expect("it was asked") + topic.len();
    asked[hashes + 40..hashes + 108].fill(0);

    let now = stdout(&leaselab_reading(&asked, "gate --as-baseline"));
    let before = String::from_utf8_lossy(STORED.bytes("answers"));
    assert_eq!(now.lines().next(), before.lines().next());
    let answers = |text: &str| text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect::<Vec<Value>>();
    let (before, now) = (answers(&before), answers(&now));
    assert_eq!((before.len(), now.len()), (4, 4));
    for (before, now) in before.iter().zip(&now) {
        assert_eq!(changes(&keys_of([before]), &keys_of([now])), [""; 0]);
    }
}

#[test]
fn an_older_baseline_is_asked_and_understood() {
    let here = &folder("released-baseline");
    STORED.give("calm.toml answers", here);
    std::fs::write(here.join("script"), BASELINE).expect("it can be written");
    // A file that this process has written may still be open in the child of another test, and then cannot be run.
    assert!(shell(here, "cp script old && chmod +x old").status.success());

    let done = call("gate calm.toml --only calm:0:hardened --baseline old --cache cache", here);
    assert!(done.status == 1 && unwrapped(&done.out).contains("B boots"), "{}{}", done.out, done.err);
    let (before, now) = (STORED.bytes("questions"), std::fs::read(here.join("asked")).expect("it was written"));
    assert_eq!(changes(&keys_of(&questions(before)), &keys_of(&questions(&now))), [""; 0]);
}

/// The accepted difference no longer occurs, so the gate drops its line and keeps the rest.
#[test]
#[ignore = "slow"]
fn accepted_differences_with_reasons_are_read() {
    let here = &folder("released-accepted");
    STORED.give("leaselab.accepted", here);
    // The gate compares 200 runs, so each is as short as possible.
    let calm = "cluster.hosts = 1\nrun = { profile = 'hardened', duration = '1ms', heal = false }\n";
    std::fs::write(here.join("calm.toml"), calm).expect("it can be written");
    let gate = "gate calm.toml --quick --jobs 1 --cache cache --accepted leaselab.accepted --accept --reason merged";
    let done = call(&format!("{gate} --baseline {}", LEASELAB), here);
    assert_eq!(done.status, 0, "{}", done.last_word());
    assert_eq!(read(&here.join("leaselab.accepted")).lines().count(), 1);
}
