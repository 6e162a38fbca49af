//! The paragraph that names the cause of a violation: a weak point of sanlock 3.8.5, the values of the settings that it
//! depends on, and what real daemons did.

use crate::settings::Setting;
use model::setup::{Host, Setup};
use reports::weak_points::WeakPoint;

/// Describes a weak point as the cause of a violation. `hosts` are those that the violation is about.
pub(crate) fn paragraph(point: WeakPoint, setup: &Setup, hosts: &[Host]) -> String {
    let values = blamed(point).map_or(String::new(), |setting| format!(" Here {}.", setting.values(setup, hosts)));
    let seen = format!("In an earlier test, real sanlock {} daemons made this mistake, too", point.release());
    let real = match point.real_daemons {
        "" => "No earlier test has shown this mistake with real daemons; leaselab confirm tries this run with them.",
        "two owners" => &format!("{seen}, and a lease had two owners."),
        _ => &format!("{seen}. That test did not go as far as two owners; leaselab confirm tries this run with them."),
    };
    format!("The cause: {}.{values} {real}", point.sentence())
}

/// Returns the setting that a weak point or its advice blames.
fn blamed(point: WeakPoint) -> Option<Setting> {
    Some(match point.behaviour {
        "owner_io_timeout" | "call_lifetime" => Setting::IoTimeout,
        "peer_fire_timeout" => Setting::WatchdogTimeout,
        "drift_allowance" => Setting::Drift,
        "lost_host_id" | "join_confirmation" | "held_by_another" | "caw_join" | "late_free" => Setting::HostId,
        "rejoin" => Setting::HostName,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weak_point_that_names_a_setting_of_hosts_shows_its_values() {
        for point in reports::weak_points::all() {
            let words = format!("{} {}", point.flaw, point.advice);
            for (word, setting) in [
                ("io_timeout", Setting::IoTimeout),
                ("watchdog timeout", Setting::WatchdogTimeout),
                ("drift", Setting::Drift),
                ("own host id", Setting::HostId),
                ("our_host_name", Setting::HostName),
            ] {
                assert!(!words.contains(word) || blamed(point) == Some(setting), "{}", point.behaviour);
            }
        }
    }
}
