//! The settings that inject faults: `latency`, `mix`, `sector`, and the name of each fault.
//!
//! `torn=10` and `power-loss=2min` set a rate, `torn.lasts=5s` another key of the fault's table, and `torn=off` removes it.

use super::table_mut;
use crate::faults::{Fault, Trigger};
use toml::{Table, Value};

pub(super) fn is_key(key: &str) -> bool {
    matches!(key, "latency" | "mix" | "sector") || fault_of(key).is_some()
}

/// Returns the fault that a setting is about, and the key of its table.
fn fault_of(key: &str) -> Option<(Fault, &str)> {
    match key.split_once('.') {
        Some((name, key)) => Some((Fault::named(name)?, key)),
        None => {
            Fault::named(key).map(|fault| (fault, if fault.trigger() == Trigger::Timed { "every" } else { "one_in" }))
        }
    }
}

pub(super) fn set(file: &mut Table, key: &str, value: Value) -> Result<(), String> {
    let table = table_mut(file, if key == "sector" { "disk" } else { "faults" });
    match fault_of(key) {
        Some((fault, _)) if key == fault.id() && value.as_str() == Some("off") => {
            Some(table.remove(key).ok_or_else(|| format!("{key}: expected [faults.{key}] in the file, found none"))?)
        }
        Some((fault, key)) => table_mut(table, fault.id()).insert(key.to_owned(), value),
        None => table.insert(key.to_owned(), value),
    };
    Ok(())
}
