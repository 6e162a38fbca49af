//! The paragraph that names the cause of a violation: a weak point of sanlock 3.8.5, the values of the settings that it
//! depends on, and what real daemons did.

use crate::settings::Setting;
use model::setup::Host;
use reports::weak_points::WeakPoint;
use scenarios::Case;

/// The weak point that has caused a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Cause {
    /// The weak point, and the values of the setting that it depends on.
    pub text: String,
    /// What real daemons did. Commands are in backticks.
    pub evidence: String,
}

/// Describes a weak point as the cause of a violation. `hosts` are those that the violation is about.
pub(crate) fn of(point: WeakPoint, case: &Case<'_>, hosts: &[Host]) -> Cause {
    let mut values =
        blamed(point).map_or(String::new(), |setting| format!(" Here {}.", setting.values(&case.setup, hosts)));
    let has_default_name =
        |host: &Host| !case.scenario.text.contains(&case.scenario.hosts[usize::from(host.0)].host_name);
    if blamed(point) == Some(Setting::HostName) && hosts.iter().any(has_default_name) {
        values += " leaselab gives a host such a fixed name if the scenario sets none.";
    }
    let seen = format!("In an earlier test, real sanlock {} daemons made this mistake, too", point.release());
    let real = match point.real_daemons {
        "" => "No earlier test has shown this mistake with real daemons; `leaselab confirm` tries this run with them.",
        "two owners" => &format!("{seen}, and a lease had two owners."),
        _ => {
            &format!("{seen}. That test did not go as far as two owners; `leaselab confirm` tries this run with them.")
        }
    };
    Cause { text: format!("{}.{values}", point.sentence()), evidence: real.to_owned() }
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
