//! Describes the cluster of a run for its page: the scenario, and the settings that the seed has given its hosts.

use lease_core::printable::shown;
use model::setup::{Device, Host, HostSetup, Setup};
use reports::account::Names;
use scenarios::{GroupPlan, LockspacePlan, Scenario};
use text::html;
use text::html::{Html, Row, table};
use text::number::counted;

/// The largest numbers of hosts in a sentence, and in the table.
const NAMED_MAX: usize = 4;
const LISTED_MAX: usize = 16;

/// A setting of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Setting {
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
            Setting::Drift => "the drift of the clock",
            Setting::HostId => "the host id",
            Setting::HostName => "our_host_name",
        }
    }

    /// Formats the value of the setting on a host. Of several lockspaces, the first one counts.
    fn value(self, host: &HostSetup) -> String {
        let (member, parameters) = (host.memberships.first(), &host.config.parameters);
        let timeout = parameters.watchdog_fire_timeout;
        match self {
            Setting::IoTimeout => member.map_or("unset".to_owned(), |member| format!("{} s", member.io_timeout)),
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
    pub(crate) fn values(self, setup: &Setup, concerned: &[Host]) -> String {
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
fn ordered(setup: &Setup, concerned: &[Host]) -> Vec<Host> {
    let others = (0..setup.hosts.len()).map(|host| Host(host as u8)).filter(|host| !concerned.contains(host));
    concerned.iter().copied().chain(others).collect()
}

/// Says what a scenario is about: its title, or the size of its cluster if it has none.
pub(crate) fn description(scenario: &Scenario) -> String {
    let [hosts, leases, machines] =
        [scenario.hosts.len(), scenario.resources.len(), scenario.vms.len()].map(|n| n as u64);
    match (scenario.story.is_empty(), machines) {
        (true, _) if !scenario.lvm.is_empty() => {
            format!("{} with {}.", counted(hosts, "host"), counted(scenario.lvm.volumes.len() as u64, "volume"))
        }
        (true, 0) => format!("{} with {}.", counted(hosts, "host"), counted(leases, "lease")),
        (true, _) => format!("{} with {}.", counted(hosts, "host"), counted(machines, "VM")),
        (false, _) => shown(scenario.title()).to_string(),
    }
}

/// States the two timeouts from which all deadlines follow, as a sentence.
pub(crate) fn timeouts(setup: &Setup, concerned: &[Host]) -> String {
    let [io, watchdog] = [Setting::IoTimeout, Setting::WatchdogTimeout].map(|setting| setting.values(setup, concerned));
    format!("Its settings: {io}; {watchdog}.")
}

/// States how the first volume groups are set up, in a sentence each. Empty without groups.
pub(crate) fn volume_groups(scenario: &Scenario) -> String {
    let sentence = |(group, space): (&GroupPlan, &LockspacePlan)| {
        let args = [
            (group.persist, "persist"),
            (!space.format.has_timeout(), "notimeout"),
            (!group.has_watchdog, "nowatchdog"),
            (group.caw == Some(true), "caw"),
            (group.caw == Some(false), "nocaw"),
        ];
        let args = args.into_iter().filter_map(|(is_set, word)| is_set.then_some(word)).collect::<Vec<_>>();
        format!(
            " Group {} has {} and {} kill command; a new lvmlockd {} its locks.",
            shown(&group.name),
            if args.is_empty() {
                "the default lock_args".to_owned()
            } else {
                format!("the lock_args {}", args.join(","))
            },
            if group.kill_command.is_some() { "a" } else { "no" },
            if group.adopt { "tries to adopt" } else { "does not adopt" }
        )
    };
    scenario.lvm.groups.iter().zip(&scenario.lockspaces).take(NAMED_MAX).map(sentence).collect()
}

/// Returns a table of the hosts with their settings, and the deadlines that follow from them.
pub(crate) fn hosts_table(setup: &Setup, concerned: &[Host]) -> Html {
    let rows = ordered(setup, concerned).into_iter().take(LISTED_MAX).map(|host| {
        let own = &setup.hosts[usize::from(host.0)];
        let (parameters, io_timeout) =
            (&own.config.parameters, own.memberships.first().map(|membership| u64::from(membership.io_timeout)));
        let deadlines = io_timeout.into_iter().flat_map(|io_timeout| {
            let failure_age = parameters.failure_age(io_timeout);
            [parameters.renewal_interval * io_timeout, failure_age, failure_age + parameters.watchdog_fire_timeout]
        });
        let settings =
            [Setting::HostId, Setting::IoTimeout, Setting::WatchdogTimeout].map(|setting| setting.value(own));
        let cells = [format!("{:#}", Names(setup).host(host))].into_iter().chain(settings);
        let cells = cells.chain(deadlines.map(|seconds| format!("{seconds} s")));
        Row { is_chosen: false, cells: cells.map(|cell| html!("{}", cell)).collect() }
    });
    let titles = ["Host", "Host id", "io_timeout", "Watchdog", "Renews every", "Gives up after", "Must be dead after"];
    let more = match setup.hosts.len().saturating_sub(LISTED_MAX) {
        0 => String::new(),
        more => format!(" Hosts that are left out: {more}."),
    };
    html!(
        "{}<p class=small>The deadlines count from the last renewal of the host, by its own settings.{}</p>",
        table("hosts", &titles, rows),
        more
    )
}
