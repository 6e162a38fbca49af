//! Lets wdmd and sanlock follow another watchdog timeout, as the real ones do. With the test interval and the grace that
//! go with 60 s, a shorter watchdog would reset hosts that it does not reset in reality.

use super::{Settings, table_mut, tables_mut};
use crate::scenario::Scenario;
use toml::{Table, Value};

/// The time from SIGTERM to SIGKILL with the default watchdog, in seconds.
const USUAL_GRACE: i64 = 40;

/// If `settings` have a watchdog, gives `file` wdmd's test interval for it. Also gives it sanlock's grace for it, unless
/// the settings or the file have chosen another one. `changed` is the scenario of `file`.
pub(super) fn follow(file: &mut Table, settings: &Settings, changed: &Scenario) {
    let longest = changed.hosts.iter().filter_map(|host| Some(host.watchdog?.high)).max();
    let (Some(_), Some(seconds)) = (settings.value("watchdog"), longest) else { return };
    // The crate `explain` has the same steps, for the lines of a log.
    let (test_interval, grace) = match seconds {
        60.. => (10, USUAL_GRACE),
        30.. => (5, 15),
        10.. => (2, 0),
        _ => (1, 0),
    };
    let follow_grace = |table: &mut Table| {
        if settings.value("kill_grace").is_none() && table.get("kill_grace") == Some(&Value::Integer(USUAL_GRACE)) {
            table.insert("kill_grace".to_owned(), Value::Integer(grace));
        }
    };
    for host in tables_mut(file, "host") {
        host.remove("test_interval");
        follow_grace(host);
    }
    let cluster = table_mut(file, "cluster");
    cluster.insert("test_interval".to_owned(), Value::Integer(test_interval));
    cluster.entry("kill_grace").or_insert(Value::Integer(USUAL_GRACE));
    follow_grace(cluster);
}
