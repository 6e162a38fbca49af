//! Gives one key of a file other values.

use scenarios::language::{FAULT, Kind, Missing, Row, SECTIONS, verbs};
use scenarios::{Fault, Key, Trigger};
use toml::{Table, Value};

pub(super) fn value(text: &str) -> Value {
    text.parse().unwrap_or_else(|error| panic!("{text}: {error}"))
}

/// Returns the tables of a file in which a key can stand.
pub(super) fn tables<'a>(file: &'a mut Table, key: &Key) -> Vec<&'a mut Table> {
    let mut found: Vec<&mut Table> = match file.get_mut(if key.table == FAULT { "faults" } else { key.table }) {
        Some(Value::Array(all)) => all.iter_mut().filter_map(Value::as_table_mut).collect(),
        Some(Value::Table(table)) => match key.table {
            FAULT => table.iter_mut().filter_map(|(_, fault)| fault.as_table_mut()).collect(),
            _ => vec![table],
        },
        _ => Vec::new(),
    };
    found.retain(|table| key.verb.is_none_or(|verb| table["do"].as_str() == Some(verb)));
    found
}

/// Returns the file with a table in which the key can stand. The file has so many `hosts`.
pub(super) fn with_table(file: &Table, key: &Key, hosts: usize) -> Table {
    let mut file = file.clone();
    if !tables(&mut file, key).is_empty() {
        return file;
    }
    let is_array = SECTIONS[0].rows.iter().any(|row| matches!(row.kind, Kind::Tables(path, _) if path == key.table));
    let (name, new) = match key.table {
        FAULT => ("faults", value("{ cut = {}, torn = {} }")),
        "event" => ("event", vec![event(key.verb.unwrap_or("cut"))].into()),
        "host" => ("host", vec![Table::new(); hosts].into()),
        "record" => ("record", value("[{ id = 1 }]")),
        "pool" => ("pool", value("{ lease = 'R1' }")),
        "hosted_engine" => ("hosted_engine", value("{ vm = 'db' }")),
        name if is_array => (name, value("[{}]")),
        name => (name, value("{}")),
    };
    match (file.get_mut(name), new) {
        (Some(Value::Array(old)), Value::Array(new)) => old.extend(new),
        (_, new) => drop(file.insert(name.to_owned(), new)),
    }
    file
}

fn event(name: &str) -> Table {
    let mut event: Table = format!("at = '60s'\nhost = 'A'\ndo = '{name}'").parse().expect("it is TOML");
    let verb = verbs().iter().find(|verb| verb.name == name).expect("it is a verb");
    for row in verb.rows().filter(|row| row.missing == Missing::Required || matches!(row.key, "effect" | "answer")) {
        event.insert(row.key.to_owned(), values(row).remove(0));
    }
    event
}

/// Returns values to try. The reader may refuse some of them.
fn values(row: &Row) -> Vec<Value> {
    let listed = match row.kind {
        Kind::Word(words) => return words.iter().rev().map(|(word, _)| (*word).into()).collect(),
        Kind::Number(..) if row.key == "offset" => "[67108864]",
        Kind::Number(low, high)
        | Kind::NumberOrRange(low, high)
        | Kind::NumberOrUnlimited(low, high)
        | Kind::Seconds(low, high)
        | Kind::SecondsOrRange(low, high) => {
            let large = high.min(if row.key == "hosts" { 3 } else { 100 });
            return [low + 1, low, (low + 2).min(high), large].map(|number| (number as i64).into()).to_vec();
        }
        Kind::Flag => "[true, false]",
        Kind::Signed(_) => "[200, -200]",
        Kind::Duration | Kind::DurationOrFormula => "['2s', '2000s']",
        Kind::Table(_) if Fault::named(row.key).is_some_and(|fault| fault.trigger() == Trigger::Timed) => {
            "[{ every = '30s' }]"
        }
        Kind::Table(_) | Kind::Tables(..) => "[{ one_in = 2 }]",
        Kind::Map(_) => "[{ LS = 3 }, { LS = 2 }, { lvm_vg0 = 5 }, { hardened = 1 }, { without_leases = 1 }]",
        Kind::List("behaviours") => return vec![scenarios::Behaviours::names().collect::<Vec<_>>().into()],
        Kind::List("reductions") => "[['completion', 'partial_order', 'memory']]",
        Kind::List(_) => "[['A'], ['B'], [1], ['kill'], ['cut'], ['deactivate']]",
        Kind::Text("an expected result") => "['violated I-EX']",
        Kind::Text("a release of LVM") => "['2.03.16', '2.03.30']",
        Kind::Text(_) if row.key == "no_path_retry" => "[1]",
        Kind::Text(_) if row.key == "lock_args" => "['persist']",
        Kind::Text(_) | Kind::Name(_) => "['B', 'A', 'second', 'R1', 'power-loss', 'torn']",
    };
    value(listed).as_array().expect("it is a list").clone()
}

/// Returns copies of a file that differ in this key, in all its tables or only in the first.
pub(super) fn changed(file: &Table, key: &Key) -> impl Iterator<Item = Table> {
    let is_verb = key.verb.is_some() && key.key == "do";
    let values = if is_verb { Vec::new() } else { values(&key.row) };
    let mut counts = vec![tables(&mut file.clone(), key).len(), 1];
    counts.dedup();
    let mut changes = Vec::new();
    for new in values.into_iter().map(Some).chain([None]) {
        changes.extend(counts.iter().map(|count| (new.clone(), *count)));
    }
    let copies = changes.into_iter().map(move |(new, count)| {
        let mut copy = file.clone();
        for table in tables(&mut copy, key).into_iter().take(count) {
            match &new {
                Some(new) => table.insert(key.key.to_owned(), new.clone()),
                None => table.remove(key.key),
            };
        }
        if is_verb {
            copy["event"].as_array_mut().expect("it has events").retain(|event| event.get("do").is_some());
        }
        copy
    });
    copies.filter(move |copy| copy != file)
}
