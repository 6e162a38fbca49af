//! Changes a scenario file as a variation says.

use explain::weak_points::{Release, Setup};
use reports::findings::Variation;
use scenarios::{Fault, ProfileName, language, parse_micros};
use toml::{Table, Value, toml};

/// The verbs with which clients and hosts use leases as intended. All others are faults.
const REQUESTS: &str =
    "spawn exit acquire acquire-on release convert join join-as activate activate-shared migrate-volume list-group";
/// A client that does not wait repeats its last request so often, with this pause in microseconds.
const RETRIES: u64 = 50;
const RETRY_PAUSE: u64 = 3_000_000;
/// lvmlockd takes the group's lock around a volume's, so a fault may have to pass over up to so many I/Os.
const SKIPPED_MAX: i64 = 6;

/// Returns the files that express a variation of this one.
pub(super) fn apply(variation: Variation, mut file: Table) -> Vec<Table> {
    match variation {
        Variation::Setup(setup) => set_leases(&mut file, setup),
        Variation::Timeouts { io_timeout, watchdog } => return with_timeouts(file, io_timeout, watchdog),
        Variation::Waiting => assert!(!has_lvm(&file), "expected a neighbour with plain clients"),
        Variation::NotWaiting => stop_waiting(&mut file),
        Variation::Lvmlockd if !has_lvm(&file) => return with_lvmlockd(file),
        Variation::Without(name) => _ = leave_out(&mut file, name),
        Variation::Remedy => return vec![file.clone(), with_faults_around(file)],
        _ => {}
    }
    vec![file]
}

/// Returns the text of a file that runs under a profile, and expects nothing. `None`: under the oldest that can run it.
pub(super) fn text_under(profile: Option<ProfileName>, mut file: Table) -> String {
    table(&mut file, "expect").retain(|key, _| key == "beyond");
    if let Some(profile) = profile {
        table(&mut file, "run").insert("profile".to_owned(), profile.id().into());
    }
    file.retain(|_, value| value.as_array().is_none_or(|tables| !tables.is_empty()));
    file.to_string()
}

/// Returns the verbs and the random faults of a file that are faults.
pub(super) fn faults_of(file: &Table) -> Vec<&'static str> {
    let names = language::verbs().iter().map(|verb| verb.name).chain(Fault::ALL.iter().map(|fault| fault.id()));
    let faults = names.filter(|name| !REQUESTS.split(' ').any(|request| request == *name));
    faults.filter(|name| leave_out(&mut file.clone(), name)).collect()
}

/// Removes the events and the random fault of a name. Returns whether there were any.
pub(super) fn leave_out(file: &mut Table, name: &str) -> bool {
    let before = events(file).len();
    events(file).retain(|event| event["do"].as_str() != Some(name));
    table(file, "faults").remove(name).is_some() || events(file).len() < before
}

pub(super) fn verb(event: &Table) -> &str {
    event["do"].as_str().expect("a verb")
}

pub(super) fn events(file: &mut Table) -> &mut Vec<Value> {
    file.entry("event").or_insert_with(|| Value::Array(Vec::new())).as_array_mut().expect("an array")
}

/// Returns the table of a name, or all that are repeated under it.
pub(super) fn tables<'a>(file: &'a mut Table, name: &str) -> Vec<&'a mut Table> {
    match file.get_mut(name) {
        Some(Value::Array(all)) => all.iter_mut().filter_map(Value::as_table_mut).collect(),
        Some(Value::Table(one)) => vec![one],
        _ => Vec::new(),
    }
}

fn table<'a>(file: &'a mut Table, name: &str) -> &'a mut Table {
    file.entry(name).or_insert_with(|| Table::new().into()).as_table_mut().expect("a table")
}

fn has_lvm(file: &Table) -> bool {
    file.contains_key("volume_group")
}

fn has(table: &Table, key: &str, word: &str) -> bool {
    table.get(key).and_then(Value::as_str).is_some_and(|text| text.split(',').any(|part| part == word))
}

fn set_leases(file: &mut Table, setup: Setup) {
    let (is_5, caw, timeout) =
        (setup.release == Some(Release::Sanlock5), setup.caw == Some(true), setup.timeout == Some(true));
    for group in tables(file, "volume_group") {
        let choices = [
            ("persist", !timeout || has(group, "lock_args", "persist")),
            ("notimeout", !timeout),
            ("nowatchdog", !timeout && has(group, "lock_args", "nowatchdog")),
            (if caw { "caw" } else { "nocaw" }, true),
        ];
        let chosen: Vec<_> = choices.iter().filter(|(_, is_on)| is_5 && *is_on).map(|(word, _)| *word).collect();
        group.insert("lock_args".to_owned(), chosen.join(",").into());
    }
    if !has_lvm(file) {
        let (leases, format) = (if caw { "caw" } else { "classic" }, if is_5 { "sanlock-5" } else { "sanlock-3" });
        file.insert("lockspace".to_owned(), vec![toml! { leases = leases format = format timeout = timeout }].into());
    }
    // Only leases without a timeout can be joined without the watchdog.
    table(file, "cluster").retain(|key, value| !(timeout && key == "watchdog" && value.is_bool()));
    for event in tables(file, "event") {
        if !caw && has(event, "outcome", "caw-unanswered") {
            event.insert("outcome".to_owned(), "lost-answer".into());
        }
    }
}

/// Returns the file with other timeouts, once with its own times, and once with times that grow with the io_timeout.
fn with_timeouts(mut file: Table, io_timeout: u64, watchdog: u64) -> Vec<Table> {
    let before = table(&mut file, "cluster").get("io_timeout").and_then(Value::as_integer).unwrap_or(10) as u64;
    let scale = |number: u64| number * io_timeout / before;
    for name in ["host", "record"] {
        for own in tables(&mut file, name).into_iter().filter_map(|table| table.get_mut("io_timeout")) {
            *own = Value::Integer(scale(own.as_integer().expect("seconds") as u64).max(1) as i64);
        }
    }
    let cluster = table(&mut file, "cluster");
    cluster.insert("io_timeout".to_owned(), Value::Integer(io_timeout as i64));
    cluster.entry("watchdog").or_insert(Value::Integer(watchdog as i64));
    let mut scaled = file.clone();
    for (_, value) in &mut scaled {
        change_times(value, &scale);
    }
    vec![scaled, file]
}

/// Changes each duration within a value, in microseconds.
fn change_times(value: &mut Value, change: &dyn Fn(u64) -> u64) {
    match value {
        Value::Array(all) => all.iter_mut().for_each(|value| change_times(value, change)),
        Value::Table(all) => all.iter_mut().for_each(|(_, value)| change_times(value, change)),
        Value::String(text) if text.ends_with('s') => {
            let ends = text.split("..").map(|end| Some(format!("{}us", change(parse_micros(end)?))));
            if let Some(ends) = ends.collect::<Option<Vec<_>>>() {
                *text = ends.join("..");
            }
        }
        _ => {}
    }
}

fn stop_waiting(file: &mut Table) {
    table(file, "workload").insert("nowait_one_in".to_owned(), 1.into());
    let mut last = None;
    for event in tables(file, "event") {
        if verb(event).starts_with("acquire") {
            event.extend(toml! { "do" = "acquire-on" nowait = true });
        } else if verb(event).contains(" acquire ") {
            event.insert("do".to_owned(), format!("{} nowait", verb(event)).into());
        } else {
            continue;
        }
        last = Some(event.clone());
    }
    repeat(file, last);
}

fn repeat(file: &mut Table, request: Option<Table>) {
    let Some(request) = request else { return };
    for retry in 1..=RETRIES {
        let mut again = request.clone();
        change_times(&mut again["at"], &|at| at + retry * RETRY_PAUSE);
        events(file).push(again.into());
    }
}

/// Returns the file with a volume in place of its lease, once for each number of I/Os that its faults pass over.
fn with_lvmlockd(mut file: Table) -> Vec<Table> {
    let is_caw = tables(&mut file, "lockspace").iter().any(|lockspace| has(lockspace, "leases", "caw"));
    let lock_args = if is_caw { "caw" } else { "" };
    file.retain(|name, _| !["lockspace", "resource"].contains(&name));
    file.insert("volume_group".to_owned(), vec![toml! { lock_args = lock_args }].into());
    file.insert("volume".to_owned(), vec![toml! { name = "db" }].into());
    table(&mut file, "workload").retain(|key, _| key == "rejoin");
    leave_out(&mut file, "spawn");
    let mut last = None;
    for event in tables(&mut file, "event") {
        let command = match verb(event) {
            "acquire" | "acquire-on" | "convert" if has(event, "mode", "shared") => "activate-shared",
            "acquire" | "acquire-on" | "convert" => "activate",
            "release" => "deactivate",
            _ => continue,
        };
        event.remove("mode");
        event.insert("do".to_owned(), command.into());
        last = Some(event.clone());
    }
    repeat(&mut file, last);
    let has_io = tables(&mut file, "event").iter().any(|event| verb(event) == "io");
    let skipping = |skip: i64| {
        let mut file = file.clone();
        for event in tables(&mut file, "event").into_iter().filter(|event| verb(event) == "io") {
            event.insert("skip".to_owned(), skip.into());
        }
        file
    };
    (0..=if has_io { SKIPPED_MAX } else { 0 }).map(skipping).collect()
}

fn with_faults_around(mut file: Table) -> Table {
    let around = toml! {
        cut = { every = "60s..300s", lasts = "5s..100s" }
        cut-all = { every = "100s..400s", lasts = "5s..60s" }
        path-fails = { every = "100s..400s", lasts = "5s..100s" }
        power-loss = { every = "200s..600s", lasts = "20s..100s" }
        slow-io = { one_in = "10..100" }
    };
    for (name, fault) in around {
        table(&mut file, "faults").entry(name).or_insert(fault);
    }
    file
}
