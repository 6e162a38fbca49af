//! Names the lines of a scenario that none of its derived worlds uses. A key counts as unused unless it is listed here.

use super::{COPIED_KEYS, HOSTS_MAX, Source, WorldShape, has_takeover, lockspace_of};
use crate::commands::ClientCommand;
use crate::faults::Fault;
use crate::language::{FAULT, Kind, Role};
use crate::scenario::{Command, Scenario};
use crate::unused::entries::Entry;

struct Lines<'a> {
    source: &'a Source<'a>,
    worlds: &'a [(WorldShape, Scenario)],
    unused: Vec<String>,
}

pub(super) fn unused(source: &Source<'_>, worlds: &[(WorldShape, Scenario)]) -> Vec<String> {
    let mut lines = Lines { source, worlds, unused: Vec::new() };
    Entry::all_of(&source.file).iter().for_each(|entry| lines.add(entry));
    lines.unused
}

impl Lines<'_> {
    fn add(&mut self, entry: &Entry<'_>) {
        let is_range = entry.value.as_str().is_some_and(|text| text.contains(".."));
        let line = match (self.is_used(entry), entry.table, entry.row.key) {
            (true, "cluster" | "host", "io_timeout" | "watchdog") if is_range => {
                format!("{} above its lower end", entry.written())
            }
            (true, "", "event") => "the times and hosts of events".to_owned(),
            (true, "", _) if entry.row.usage.role == Role::Describes => return,
            (true, ..) => return entry.inner().iter().for_each(|inner| self.add(inner)),
            (false, "cluster", "hosts") | (false, "", "host") => {
                "the hosts after the third, but for their timeouts and releases".to_owned()
            }
            (false, "", "resource" | "lockspace") => format!("each further {}", entry.written()),
            (false, ..) => entry.written(),
        };
        if !self.unused.contains(&line) {
            self.unused.push(line);
        }
    }

    /// Whether a world has the fault of this event, or else that of this table.
    fn has_fault(&self, event: Option<usize>, table: Option<Fault>) -> bool {
        let mut own = self
            .source
            .asked
            .faults
            .iter()
            .filter(|it| it.event == event && table.is_none_or(|table| table == it.stated));
        own.any(|fault| self.worlds.iter().any(|(_, world)| world.faults.get(fault.searched).is_some()))
    }

    fn is_used(&self, entry: &Entry<'_>) -> bool {
        let (scenario, key) = (self.source.scenario, entry.row.key);
        match (entry.table, key) {
            // Each host of a world has a name of its own, and a common one can give two owners.
            ("host", "name") => {
                scenario.hosts.iter().filter(|host| entry.value.as_str() == Some(&host.host_name)).count() < 2
            }
            _ if entry.row.usage.role == Role::Describes => true,
            ("", "host") => entry.index < HOSTS_MAX,
            ("", "lockspace") => entry.index == lockspace_of(scenario),
            ("", "resource") => entry.index == 0,
            ("", "event") => match scenario.script.get(entry.index).map(|event| &event.command) {
                Some(
                    Command::Spawn(_)
                    | Command::Acquire(_, 0)
                    | Command::Release(_, 0)
                    | Command::PowerOn
                    | Command::Mend,
                ) => true,
                Some(Command::Client(_, ClientCommand::Acquire { resource: 0, terms, .. })) => {
                    *terms == lease_core::api::Terms { mode: terms.mode, ..Default::default() }
                }
                Some(Command::Client(_, ClientCommand::Convert { resource: 0, .. })) => true,
                _ => self.has_fault(Some(entry.index), None),
            },
            ("", "cluster" | "disk" | "workload" | "faults" | "run" | "expect" | "behaviours")
            | ("disk" | "behaviours", _) => true,
            ("cluster", "hosts") => scenario.hosts.len() <= HOSTS_MAX,
            ("cluster" | "host", "profile" | "release") => true,
            ("cluster" | "host", _) => {
                has_takeover(scenario)
                    && (COPIED_KEYS.contains(&key)
                        || ["io_timeout", "watchdog", "test_interval", "kill_grace"].contains(&key))
            }
            ("lockspace", "io_timeout" | "leases" | "timeout" | "format") | ("resource", "lockspace") => true,
            ("workload", "shared_one_in" | "convert_one_in") | ("run", "profile") => true,
            ("faults", _) if matches!(entry.row.kind, Kind::Table(_)) => self.has_fault(None, entry.fault),
            ("faults", "latency") | (FAULT, "lands" | "only") => true,
            ("expect", "beyond" | "sanlock_3_8_5" | "sanlock_5_1" | "hardened") => true,
            _ => false,
        }
    }
}
