//! The one list of what can happen. For each verb, fault, setting, word and limit in the tables of the scenario format,
//! a search draws it, or this file says why none does. `--nocapture` prints the whole list.
//!
//! Each such part has a path: `host.id`, its limit `host.id.2000`, the verb `event.cut`, its word `event.cut.state.gone`.

use crate::depth::is_deep;
use Reason::{Beyond, Irrelevant};
use scenarios::language::{FAULT, Kind, Missing, OPEN, SECTIONS, verbs};
use scenarios::{Fault, Key, Scenario, generated, generated_like, generated_template_5, keys, worlds};
use std::collections::{BTreeMap, BTreeSet};
use toml::{Table, Value};

/// Why no search draws something.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Reason {
    /// The fault model excludes it with these words, which its page must have.
    Beyond(&'static str),
    /// It cannot change what a daemon does with a lease, for this reason.
    Irrelevant(&'static str),
}

/// What no search draws. A path also stands for all that is within it, and `*` for `faults` and `event`.
const NOT_DRAWN: &[(&str, Reason)] = &[
    ("*.jump-clock *.stop-clock", Beyond("It stops or jumps.")),
    ("host.device host.use_watchdog", Beyond("It is late, stalls with its host, or is absent")),
    ("*.reset-services", Beyond("The watchdog fires on time, and really resets the host.")),
    ("host.test_interval.600", Beyond("wdmd's tests are at most 10 s apart.")),
    ("*.torn-inside", Beyond("a write that is torn inside 512 bytes | beyond")),
    ("*.rot *.decay *.edit *.torn-neighbours limits.damage", Beyond("Sectors rot or are erased")),
    ("*.stale-read *.split *.rollback event.snapshot", Beyond("A completed read sees all completed writes.")),
    ("check.late_for_ever", Beyond("No write of a host that was reset is still in flight")),
    ("*.caw-lands-late", Beyond("It lands later, or twice.")),
    ("*.forget-keys", Beyond("It still runs, or comes back earlier.")),
    ("*.init event.init-as event.format", Beyond("Nothing is initialised while it is used.")),
    ("faults.NAME.lands event.io.twice storage.failed_writes", Beyond("No write lands after its completion")),
    ("event.join-as.offset *.misdirect", Beyond("Each sector has one writer.")),
    ("*.repeat-report", Beyond("A report of a host reaches the manager at most once.")),
    ("incident site host.label event.procedure", Irrelevant("only reports and emulated hosts read them")),
    (
        "expect.hardened expect.sanlock_3_8_5 expect.sanlock_5_1 expect.without_leases expect.bugs expect.pinned \
         expect.never expect.kills_allowed_on expect.failed_writes_allowed_on \
         expect.max_downtime expect.lesser_violations run.bound",
        Irrelevant("they say how a run is judged"),
    ),
    ("behaviours run.profile host.profile faults.NAME.only", Irrelevant("the command line chooses the engine")),
    (
        "volume.mode volume.vm_disk",
        Irrelevant("they choose among commands that events draw, and say which writes to a volume are harm"),
    ),
    (
        "workload.waits_until_listed storage.grace",
        Irrelevant("they only delay requests, which searches draw at any time"),
    ),
    (
        "host.polling_interval storage.polling_interval host.fast_io_fail_tmo storage.fast_io_fail_tmo",
        Irrelevant("the reader turns them into `fails_after` and `reconnect`"),
    ),
    (
        "host.no_path_retry storage.no_path_retry storage.timeo storage.retrans storage.soft storage.hard",
        Irrelevant("the reader turns them into `kind` or `fails_after`"),
    ),
    ("storage.vers storage.server", Irrelevant("they only let a VM wait longer, and searches draw `hard`")),
    (
        "manager.present storage.error_policy",
        Irrelevant("they only leave out requests that a manager or a pause makes"),
    ),
    ("event.fail-dump event.migrate-vm.target_dies", Irrelevant("they only release a lease, as a drawn pause does")),
    ("host.our_host_name", Irrelevant("it only gives a host a new name, as a drawn `reinstall` does")),
    ("run.other_profiles", Irrelevant("it changes no run")),
    ("storage.io", Irrelevant("it only lets a write of a VM outlive that VM")),
    ("storage.served_by", Irrelevant("it only cuts all paths beside a fault of a host, and searches draw both")),
    ("event.slow-io", Irrelevant("it only fixes the time of slow I/O, which searches draw at any time")),
    ("storage.reconnect", Irrelevant("it only prolongs a cut, and searches draw cuts of any length")),
    ("lockspace.io_timeout", Irrelevant("searches give each host its own, and a lockspace knows no other's")),
];

/// The keys whose limits only keep a file small, or that no daemon sees. For all others, a search draws both limits.
const WITHOUT_LIMITS: &str = "host.hosts workload.processes limits faults.NAME.one_in event.nth event.io.skip event.io.cut \
    manager pool vm volume volume_group event.lower-score event.storage-job check host.renewal_interval host.failure_age";

/// Seeds of the two series that together draw all parts. They only save time: the test goes on with others if a part
/// is missing.
const SEEDS: &[u64] = &[
    12, 37, 44, 50, 57, 59, 67, 70, 74, 97, 107, 151, 174, 190, 216, 287, 305, 363, 413, 442, 479, 527, 529, 732, 770,
    872, 907, 916, 922, 957, 970, 1036,
];
const SEEDS_5: &[u64] = &[
    2, 21, 120, 135, 165, 212, 230, 259, 398, 412, 419, 436, 561, 563, 627, 667, 677, 721, 730, 781, 1021, 1083, 1228,
];

/// Returns the path of a key, or with `do` that of its verb.
fn path(table: &str, verb: Option<&str>, key: &str) -> String {
    // A host gets a key of `[cluster]` as it gets its own.
    let table = if table == "cluster" { "host" } else { table };
    let parts = [table, verb.unwrap_or(""), if verb.is_some() && key == "do" { "" } else { key }];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(".")
}

/// Whether a path is one of these patterns, or within one.
fn is_within(path: &str, patterns: &str) -> bool {
    let begins = |start: &str| path.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    patterns.split_whitespace().any(|pattern| match pattern.strip_prefix('*') {
        Some(rest) => begins(&format!("faults{rest}")) || begins(&format!("event{rest}")),
        None => begins(pattern),
    })
}

/// Returns the words of a key, or the limits of its value. A limit that is the default needs no draw.
fn values(key: &Key) -> Vec<String> {
    let limits = match key.row.kind {
        Kind::Word(words) => return words.iter().map(|(word, _)| (*word).to_owned()).collect(),
        _ if is_within(&path(key.table, key.verb, key.key), WITHOUT_LIMITS) => Vec::new(),
        Kind::Number(low, high)
        | Kind::NumberOrRange(low, high)
        | Kind::NumberOrUnlimited(low, high)
        | Kind::Seconds(low, high)
        | Kind::SecondsOrRange(low, high) => [low, high].iter().filter(|it| **it != OPEN).map(u64::to_string).collect(),
        Kind::Signed(most) => vec![format!("-{most}"), most.to_string()],
        Kind::Name(most) => vec!["1-bytes".to_owned(), format!("{most}-bytes")],
        _ => Vec::new(),
    };
    let is_default =
        |limit: &String| matches!(key.row.missing, Missing::Is(it) | Missing::Follows(_, it) if it == limit);
    limits.into_iter().filter(|limit| !is_default(limit)).collect()
}

/// Returns all paths of the format.
fn format() -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for key in keys() {
        let path = path(key.table, key.verb, key.key);
        paths.extend(values(&key).iter().map(|value| format!("{path}.{value}")));
        paths.insert(path);
    }
    paths
}

/// Adds the paths of all keys within a table, and of their values.
fn collect(name: &str, table: &Table, drawn: &mut BTreeSet<String>) {
    let verb = table.get("do").and_then(Value::as_str);
    for (key, value) in table {
        for path in [path(name, None, key), path(name, verb, key)] {
            match value {
                Value::String(text) => drawn.extend([format!("{path}.{text}"), format!("{path}.{}-bytes", text.len())]),
                Value::Integer(number) => drawn.extend([format!("{path}.{number}")]),
                _ => {}
            }
            drawn.insert(path);
        }
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let inner = if name == "faults" { FAULT } else { key };
        items.iter().filter_map(Value::as_table).for_each(|table| collect(inner, table, drawn));
    }
}

fn paths_of(scenario: &Scenario) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    collect("", &scenario.text.parse().unwrap(), &mut paths);
    // A world also has what is switched on by default.
    let sections = SECTIONS.iter().filter(|section| scenario.check.is_some() && section.tables == ["check"]);
    for row in sections.flat_map(|section| section.rows) {
        let path = path("check", None, row.key);
        match (row.kind, row.missing) {
            (Kind::Flag, Missing::Is("true")) => paths.extend([path]),
            (Kind::Word(_), Missing::Is(word)) if !paths.contains(&path) => {
                paths.insert(format!("{path}.{}", word.trim_matches('"')));
            }
            _ => {}
        }
    }
    paths
}

/// Returns each of these paths that a search has, with the first scenario or world in which it was seen. The quick test
/// ends when it has seen all that is `wanted`.
fn drawn(all: &BTreeSet<String>, mut wanted: BTreeSet<&String>) -> BTreeMap<String, String> {
    // A world is searched, not drawn. So it counts only for the keys that no simulation has.
    let sections = SECTIONS.iter().filter(|section| section.name.starts_with("check"));
    let of_worlds = sections.flat_map(|it| it.rows.iter().map(|row| path(it.tables[0], None, row.key)));
    let of_worlds = of_worlds.fold("check".to_owned(), |all, path| all + " " + &path);

    let template = generated_template_5();
    let (first, second) = (generated, |seed: u64| generated_like(&template, seed));
    let known = SEEDS.iter().copied().map(first).chain(SEEDS_5.iter().copied().map(second));
    // These are the seeds of the deep gate.
    let generated =
        known.chain((0..3_000).flat_map(|seed| [first(seed), second(seed)])).chain((3_000..9_000).map(first));
    let mut seen = BTreeMap::new();
    for scenario in worlds().into_iter().chain(generated) {
        for path in paths_of(&scenario) {
            if all.contains(&path) && (scenario.check.is_none() || is_within(&path, &of_worlds)) {
                wanted.remove(&path);
                seen.entry(path).or_insert_with(|| scenario.name.clone());
            }
        }
        if wanted.is_empty() && !is_deep() {
            break;
        }
    }
    seen
}

fn reason(path: &str) -> Option<Reason> {
    NOT_DRAWN.iter().find(|(patterns, _)| is_within(path, patterns)).map(|(_, reason)| *reason)
}

#[test]
fn each_part_of_the_format_is_drawn_or_has_a_reason() {
    let all = format();
    let drawn = drawn(&all, all.iter().filter(|path| reason(path).is_none()).collect());
    let mut missing = Vec::new();
    for path in &all {
        match (drawn.get(path), reason(path)) {
            (Some(name), None) if path.strip_prefix("event.").is_some_and(scenarios::sequences::has_verb) => {
                println!("{path}: drawn in {name}, and a step of the sequences");
            }
            (Some(name), None) => println!("{path}: drawn in {name}"),
            (None, Some(Beyond(words))) => println!("{path}: beyond the fault model: {words}"),
            (None, Some(Irrelevant(why))) => println!("{path}: irrelevant to leases: {why}"),
            (Some(name), Some(reason)) => panic!("{name} has {path}, which is listed as {reason:?}"),
            (None, None) => missing.push(path),
        }
    }
    assert!(missing.is_empty(), "let a search draw these, or list them with a reason: {missing:#?}");
}

#[test]
fn the_reasons_agree_with_the_format_and_the_fault_model() {
    let (all, model) = (format(), include_str!("../../docs/concepts/fault-model.md"));
    for (patterns, reason) in NOT_DRAWN {
        if let Beyond(words) = reason {
            assert!(model.contains(words), "the fault model does not say: {words}");
        }
        for pattern in patterns.split_whitespace() {
            assert!(all.iter().any(|path| is_within(path, pattern)), "the format has no {pattern}");
        }
    }
    let faults = Fault::ALL.iter().filter(|fault| fault.beyond()).map(|fault| format!("faults.{fault}"));
    let verbs = verbs().iter().filter(|verb| verb.is_beyond()).map(|verb| format!("event.{}", verb.name));
    for path in faults.chain(verbs) {
        assert!(matches!(reason(&path), Some(Beyond(_))), "which words of the fault model exclude {path}?");
    }
}
