//! Describes the cluster of a run for its page: the scenario, and the settings that the seed has given its hosts.

use lease_core::printable::shown;
use model::setup::{Host, Setup};
use remedies::hosts::{Setting, ordered};
use reports::account::Names;
use scenarios::{GroupPlan, LockspacePlan, Scenario};
use text::html;
use text::html::{Html, Row, table};
use text::number::counted;

/// The largest numbers of volume groups in sentences, and of hosts in the table.
const NAMED_MAX: usize = 4;
const LISTED_MAX: usize = 16;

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
        more => format!(" Hosts omitted: {more}."),
    };
    html!(
        "{}<p class=small>Each host&rsquo;s deadlines follow from its own settings, and count from its last \
         renewal.{}</p>",
        table("hosts", &titles, rows),
        more
    )
}
