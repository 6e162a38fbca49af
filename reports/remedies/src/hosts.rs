//! Words the settings that a seed has given its hosts.

#![allow(missing_docs)]

use model::setup::{Device, Host, HostSetup, Setup};
use reports::account::Names;
use std::collections::BTreeSet;

/// The largest number of hosts in a sentence.
const NAMED_MAX: usize = 4;

/// A setting of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Setting {
    IoTimeout,
    WatchdogTimeout,
    KillGrace,
    Drift,
    HostId,
    HostName,
}

impl Setting {
    /// Names the setting within a sentence.
    fn name(self) -> &'static str {
        match self {
            Setting::IoTimeout => "io_timeout",
            Setting::WatchdogTimeout => "the watchdog timeout",
            Setting::KillGrace => "kill_grace",
            Setting::Drift => "the clock drift",
            Setting::HostId => "the host id",
            Setting::HostName => "our_host_name",
        }
    }

    /// Formats the value of the setting on a host. Of several host ids, the first one counts.
    pub fn value(self, host: &HostSetup) -> String {
        let (member, parameters) = (host.memberships.first(), &host.config.parameters);
        let timeout = parameters.watchdog_fire_timeout;
        match self {
            Setting::IoTimeout => {
                let all = host.memberships.iter().map(|it| it.io_timeout).collect::<BTreeSet<_>>();
                let values = all.iter().map(|seconds| format!("{seconds} s")).collect::<Vec<_>>().join(" or ");
                match all.len() {
                    0 => "unset".to_owned(),
                    1 => values,
                    _ => values + " (by lockspace)",
                }
            }
            Setting::HostId => member.map_or("unset".to_owned(), |member| member.host_id.to_string()),
            Setting::KillGrace => format!("{} s", parameters.kill_grace),
            Setting::Drift => format!("{} ppm", host.drift_ppm),
            Setting::HostName => format!("\"{}\"", host.config.host_name.shown()),
            Setting::WatchdogTimeout => match host.device {
                _ if !parameters.use_watchdog => "off".to_owned(),
                Device::Exact => format!("{timeout} s"),
                Device::Late { percent } => format!("{timeout} s (the device takes {percent} % of that)"),
                Device::Broken => format!("{timeout} s (the device is broken)"),
                Device::FrozenWithHost => format!("{timeout} s (the device pauses with the host)"),
            },
        }
    }

    /// States the values of the setting, such as "io_timeout is 30 s on node1 and 10 s on node2". Two or more hosts
    /// `concerned` are the only ones named. Otherwise the other hosts follow.
    pub fn values(self, setup: &Setup, concerned: &[Host]) -> String {
        let value = |host: Host| self.value(&setup.hosts[usize::from(host.0)]);
        let hosts = ordered(setup, concerned);
        if let [first, others @ ..] = &hosts[..]
            && others.iter().all(|other| value(*other) == value(*first))
        {
            return format!("{} is {} on all hosts", self.name(), value(*first));
        }
        let named = hosts.iter().take(if concerned.len() > 1 { concerned.len() } else { NAMED_MAX });
        let mut parts =
            named.map(|host| format!("{} on {}", value(*host), Names(setup).host(*host))).collect::<Vec<_>>();
        let last = parts.pop().unwrap_or_default();
        format!("{} is {} and {last}", self.name(), parts.join(", "))
    }
}

/// Returns all hosts, beginning with those `concerned`.
pub fn ordered(setup: &Setup, concerned: &[Host]) -> Vec<Host> {
    let others = (0..setup.hosts.len()).map(|host| Host(host as u8)).filter(|host| !concerned.contains(host));
    concerned.iter().copied().chain(others).collect()
}
