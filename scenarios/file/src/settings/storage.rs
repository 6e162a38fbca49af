//! The settings of storages, apart from those of multipath: the mount options of NFS, `reconnect` and `error_policy`.
//! `fails_after` also limits the wait of a storage of the kind `hard`.

use super::tables_mut;
use toml::{Table, Value};

pub(super) const KEYS: [&str; 12] = [
    "fails_after",
    "timeo",
    "retrans",
    "soft",
    "hard",
    "vers",
    "server",
    "io",
    "failed_writes",
    "grace",
    "reconnect",
    "error_policy",
];

/// Applies one of [`KEYS`] to each storage that can have it.
pub(super) fn set(file: &mut Table, key: &str, value: Value) -> Result<(), String> {
    if matches!(key, "reconnect" | "error_policy") {
        // A file without `[[storage]]` has one by default.
        file.entry("storage").or_insert_with(|| Value::Array(vec![Table::new().into()]));
        for storage in tables_mut(file, "storage") {
            storage.insert(key.to_owned(), value.clone());
        }
        return Ok(());
    }
    // A version is a word, also if it looks like a number.
    let value = match value {
        Value::Integer(number) if key == "vers" => number.to_string().into(),
        value => value,
    };
    if key == "fails_after" {
        let hard = tables_mut(file, "storage").filter(|it| it.get("kind").and_then(Value::as_str) == Some("hard"));
        hard.for_each(|storage| drop(storage.insert("kind".to_owned(), "nfs".into())));
    }
    let is_nfs = |storage: &&mut Table| storage.get("kind").and_then(Value::as_str) == Some("nfs");
    let mut storages = tables_mut(file, "storage").filter(is_nfs).peekable();
    storages.peek().ok_or_else(|| format!("{key}: expected a [[storage]] of the kind nfs, found none"))?;
    for storage in storages {
        if key != "grace" {
            storage.remove("fails_after");
        }
        if matches!(key, "soft" | "hard") {
            storage.retain(|other, _| other != "soft" && other != "hard");
        }
        storage.insert(key.to_owned(), value.clone());
    }
    Ok(())
}
