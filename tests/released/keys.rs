//! Tests the output that programs read: every key of each release is still written, with a value of the same type, and
//! every name is still known.

use super::calls::{STORED, breaks, call, kept, needs_sanlock, shared_call, table};
use crate::support::{folder, is_deep, sanlock_is_installed};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The types of the values at each path of an output.
pub(crate) type Found = BTreeMap<String, BTreeSet<String>>;

/// Tables whose keys are data: names of faults and marks, durations, and sentences.
const DATA: [&str; 6] = ["fired", "enabled", "coverage", "after_seconds", "not_within_seconds", "reached"];
/// Programs recognise the format by these keys, so their values must not change.
const EXACT: [&str; 2] = ["format", "version"];
/// The kinds of output whose calls take most of the time. Only the deep tests make them.
const SLOW: [&str; 7] = ["tune-leases", "tune-cluster", "gate", "search", "estimate", "explain", "compare"];

fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "true or false",
        Value::Number(number) if number.is_f64() => "number",
        Value::Number(_) => "integer",
        Value::String(_) => "text",
        Value::Array(_) => "list",
        Value::Object(_) => "table",
    }
}

pub(crate) fn keys_of<'a>(values: impl IntoIterator<Item = &'a Value>) -> Found {
    let mut found = Found::new();
    values.into_iter().for_each(|value| walk(value, "", &mut found));
    found
}

fn walk(value: &Value, path: &str, found: &mut Found) {
    if !path.is_empty() {
        let what = match value {
            Value::String(text) if EXACT.contains(&path) => format!("'{text}'"),
            _ if EXACT.contains(&path) => value.to_string(),
            _ => kind(value).to_owned(),
        };
        found.entry(path.to_owned()).or_default().insert(what);
    }
    match value {
        Value::Object(table) => {
            let is_data = DATA.contains(&path.rsplit('.').next().unwrap_or_default());
            for (key, inner) in table {
                let key = if is_data { "*" } else { key };
                walk(inner, &if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }, found);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| walk(item, &format!("{path}[]"), found)),
        _ => {}
    }
}

/// Collects the elements and attributes of an XML document that this program has written.
fn elements(text: &str, found: &mut Found) {
    let mut open = Vec::new();
    for tag in text.split('<').skip(1) {
        let (tag, _) = tag.split_once('>').expect("each tag ends");
        if tag.starts_with(['?', '!']) {
            continue;
        }
        if tag.starts_with('/') {
            open.pop();
            continue;
        }
        let (name, rest) = tag.split_once(' ').unwrap_or((tag.trim_end_matches('/'), ""));
        open.push(name.to_owned());
        let path = format!("/{}", open.join("/"));
        found.entry(path.clone()).or_default().insert("element".to_owned());
        let mut parts = rest.split('"');
        while let (Some(key), Some(value)) = (parts.next(), parts.next()) {
            let what = if value.parse::<f64>().is_ok() { "number" } else { "text" };
            found.entry(format!("{path}@{}", key.trim().trim_end_matches('='))).or_default().insert(what.to_owned());
        }
        if tag.ends_with('/') {
            open.pop();
        }
    }
}

fn read(text: &str, form: &str, found: &mut Found) -> Result<(), String> {
    let mut add = |key: &str, what: &str| {
        found.entry(key.to_owned()).or_default().insert(what.to_owned());
    };
    match form {
        "json" => walk(&serde_json::from_str(text).map_err(|why| why.to_string())?, "", found),
        "xml" => elements(text, found),
        "csv" => text.lines().next().unwrap_or_default().split(',').for_each(|column| add(column, "column")),
        _ => {
            let words = text.split_whitespace().filter_map(|word| word.split_once('='));
            words.for_each(|(key, _)| add(key, "key"));
        }
    }
    Ok(())
}

/// Whether a path must be in an output. This is so if its parent is there and is not null.
fn is_seen(path: &str, now: &Found) -> bool {
    let Some(around) = path.rfind(['.', '[', '@', '/']).filter(|at| *at > 0) else { return true };
    let is_null = |types: &BTreeSet<String>| types.iter().all(|what| what == "null");
    !path.ends_with("[]") && now.get(&path[..around]).is_some_and(|types| !is_null(types))
}

/// Returns either the rows of `outputs.tsv` that need sanlock, or all others. The two have no kind of output in common.
/// Otherwise a key that only sanlock causes would count as gone on a computer without it.
fn outputs(with_sanlock: bool) -> Vec<Vec<String>> {
    let (mut own, others): (Vec<_>, Vec<_>) =
        table("keys/outputs.tsv").into_iter().partition(|row| needs_sanlock(&row[3]) == with_sanlock);
    let mixed = own.iter().find(|row| others.iter().any(|other| other[0] == row[0]));
    assert_eq!(mixed, None, "the calls that need sanlock need a kind of their own");
    own.retain(|row| is_deep() || !SLOW.contains(&row[0].as_str()));
    own
}

/// Makes the calls of these rows. Returns the keys of each kind of output.
fn written_keys(outputs: &[Vec<String>]) -> BTreeMap<String, Found> {
    let mut kinds = BTreeMap::<String, Found>::new();
    for row in outputs {
        let [name, form, file, words] = &row[..] else { panic!("expected four columns, found {row:?}") };
        let (done, own) = shared_call(words);
        let text = if file == "-" { Some(done.out.clone()) } else { std::fs::read_to_string(own.join(file)).ok() };
        let text = text.unwrap_or_else(|| panic!("leaselab {words}: it wrote no {file}: {}", done.last_word()));
        let read = read(&text, form, kinds.entry(name.clone()).or_default());
        read.unwrap_or_else(|why| panic!("leaselab {words}: expected {form}, found {why}"));
    }
    kinds
}

/// Returns the keys that the releases wrote into one kind of output.
fn released_keys(kind: &str) -> Found {
    let keys = std::fs::read_to_string(kept().join(format!("keys/{kind}.keys"))).unwrap_or_default();
    let keys = keys.lines().map(|line| line.split_once('\t').expect("expected a key and its types"));
    keys.map(|(path, types)| (path.to_owned(), types.split(", ").map(str::to_owned).collect())).collect()
}

#[test]
#[ignore = "slow"]
fn every_key_is_written() {
    let outputs = outputs(false);
    assert!(outputs.len() > 30);
    check_keys(&outputs);
}

#[test]
fn every_key_is_written_with_sanlock() {
    if sanlock_is_installed() {
        check_keys(&outputs(true));
    }
}

fn check_keys(outputs: &[Vec<String>]) {
    let mut broken = Vec::new();
    for (name, now) in &written_keys(outputs) {
        let released = released_keys(name);
        assert!(!released.is_empty(), "keys/{name}.keys is missing");
        broken.extend(changes(&released, now).iter().map(|change| format!("{name}: {change}")));
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// Describes each released key that is gone, or has a value of another type.
pub(crate) fn changes(released: &Found, now: &Found) -> Vec<String> {
    let mut changes = Vec::new();
    for (path, before) in released {
        match now.get(path) {
            // If the value was null, its other types are not known.
            Some(_) if before.iter().all(|what| what == "null") => {}
            Some(types) => {
                let fits =
                    |what: &&String| !before.contains(*what) && (*what != "integer" || !before.contains("number"));
                let new = types.iter().filter(fits).collect::<Vec<_>>();
                if !new.is_empty() {
                    changes.push(format!("{path}: expected {before:?}, found {new:?}"));
                }
            }
            None if is_seen(path, now) => changes.push(format!("{path} is gone")),
            None => {}
        }
    }
    changes
}

/// Users give names as arguments. A name that is no longer listed must still be understood.
#[test]
fn every_name_is_known() {
    let all = folder("released-names");
    let listed = serde_json::from_str::<Value>(&shared_call("list --json").0.out).expect("it is JSON");
    let is_listed = |what: &str, name: &str| {
        listed[what].as_array().is_some_and(|items| items.iter().any(|item| item["name"] == name))
    };
    // This table has no heading.
    let names = std::fs::read_to_string(kept().join("keys/names.tsv")).expect("it is there");
    let rest = names.lines().filter_map(|line| line.split_once('\t')).filter(|(what, name)| !is_listed(what, name));
    let rest = rest.collect::<Vec<_>>();
    let is_understood = |folder: &Path, what: &str, name: &str| {
        let words = match what {
            "scenarios" => format!("simulate {name} --seed 0"),
            "worlds" => format!("check {name} --budget 1ms"),
            "properties" => format!("simulate daemon-killed.toml --seed 1 --property {name}"),
            "behaviours" => format!("check world-leases.toml --profile sanlock_3_8_5 --with {name}"),
            _ => return false,
        };
        STORED.give(&words, folder);
        call(&words, folder).status != 2
    };
    let broken = breaks(&rest, |index, (what, name)| {
        let own = all.join(index.to_string());
        let known = is_understood(&own, what, name);
        if known { Vec::new() } else { vec![format!("{what}: {name} is not known any more")] }
    });
    assert!(names.lines().count() > 400);
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

mod on_request {
    use super::*;

    /// Adds today's keys and names to those of the earlier releases.
    #[test]
    #[ignore = "at a release: cargo test --test released -- --ignored record_keys"]
    fn record_keys_and_names() {
        assert!(sanlock_is_installed(), "some outputs need sanlock");
        for (kind, now) in written_keys(&table("keys/outputs.tsv")) {
            let mut keys = released_keys(&kind);
            for (path, types) in now {
                keys.entry(path).or_default().extend(types);
            }
            let lines = keys.into_iter().map(|(path, types)| format!("{path}\t{}\n", Vec::from_iter(types).join(", ")));
            std::fs::write(kept().join(format!("keys/{kind}.keys")), lines.collect::<String>())
                .expect("it can be written");
        }
        let listed = serde_json::from_str::<Value>(&shared_call("list --json").0.out).expect("it is JSON");
        let mut names = std::fs::read_to_string(kept().join("keys/names.tsv")).expect("it is there");
        for (kind, items) in listed.as_object().expect("it is a table") {
            for name in items.as_array().into_iter().flatten().filter_map(|item| item["name"].as_str()) {
                let line = format!("{kind}\t{name}");
                if !names.lines().any(|known| known == line) {
                    names += &(line + "\n");
                }
            }
        }
        std::fs::write(kept().join("keys/names.tsv"), names).expect("it can be written");
    }
}
