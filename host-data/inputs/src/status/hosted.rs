//! Reads the output of `hosted-engine --vm-status`. It shows the state that the agent of each host has published on the
//! shared storage.

use super::Unfamiliar;
use std::collections::BTreeSet;

/// The states of an agent.
const STATES: &str = "AgentStopped EngineDown EngineForceStop EngineMaybeAway EngineMigratingAway EngineStart \
    EngineStarting EngineStop EngineUnexpectedlyDown EngineUp EngineUpBadHealth GlobalMaintenance LocalMaintenance \
    LocalMaintenanceMigrateVm ReinitializeFSM StartState UnknownLocalVmState";

/// The fields that say nothing of interest, or repeat another one.
const OTHER_FIELDS: &str = "Host timestamp,Extra metadata (valid at timestamp),conf_on_shared_storage,crc32,\
    local_conf_timestamp,metadata_parse_version,metadata_feature_version,timestamp,host-id,score,maintenance,\
    vm_conf_refresh_time,timeout";

/// The manager's machine on one host.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Manager {
    /// The agent does not know.
    #[default]
    Unknown,
    /// It does not run here.
    Down,
    /// It did not start, because another host holds its lease.
    Locked,
    /// It is paused.
    Paused,
    /// It is being started or migrated.
    Changing,
    /// It runs, but the manager in it does not answer.
    Unhealthy,
    /// It runs, and the manager answers.
    Healthy,
}

/// What the agent of one host has last published.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Agent {
    /// The host id. Zero: not stated.
    pub host_id: u64,
    /// The name of the host.
    pub name: String,
    /// How suitable the host is for the manager. With zero, the agent does not start it.
    pub score: Option<u64>,
    /// The state of the agent, such as `EngineUp`.
    pub state: Option<String>,
    /// The manager's machine on this host.
    pub manager: Manager,
    /// Whether the agent has stopped publishing, so that all this may be out of date.
    pub is_stale: bool,
    /// Whether the agent was shut down.
    pub is_stopped: bool,
    /// Whether the host is in local maintenance.
    pub in_maintenance: bool,
}

/// Reads the output line by line.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Agents {
    /// The agents so far.
    pub agents: Vec<Agent>,
    /// Whether global maintenance is on.
    pub global_maintenance: bool,
    /// What was not known in the lines that were read.
    pub unfamiliar: BTreeSet<Unfamiliar>,
    /// Whether the last line belonged to an agent.
    is_open: bool,
    /// The beginning of an `Engine status` that a mail program has wrapped.
    wrapped: Option<String>,
}

impl Agents {
    /// Reads a line that is not empty, with single spaces between its words. Returns whether it belongs to this output.
    pub fn add(&mut self, line: &str) -> bool {
        if line.starts_with("!!") && line.contains("GLOBAL MAINTENANCE") {
            self.global_maintenance = true;
            return true;
        }
        // `--== Host node1 (id: 1) status ==--`, or in old releases `--== Host 1 status ==--`.
        if let Some(host) = line.strip_prefix("--== Host ") {
            let number = |word: &str| word.trim_end_matches(')').parse().ok();
            let host_id = host.split(' ').rev().find_map(number).unwrap_or(0);
            let name = host.split_once(" (id:").map_or("", |(name, _)| name).to_owned();
            self.agents.push(Agent { host_id, name, ..Agent::default() });
            (self.is_open, self.wrapped) = (true, None);
            return true;
        }
        let field = line.split_once(" :").or_else(|| line.strip_suffix(':').zip(Some("")));
        let extra = line.split_once('=').filter(|(key, _)| !key.contains(' '));
        if let Some(begun) = self.wrapped.take().filter(|_| field.is_none()) {
            self.set("Engine status", &format!("{begun} {line}"));
            return true;
        }
        // Any other line ends the agent, so that the keys of another output are not taken for its fields.
        let Some((key, value)) = extra.or(field).filter(|_| self.is_open) else {
            // A mail program may have wrapped the date in brackets after a timestamp.
            self.is_open &= line.ends_with(')') && !line.contains('(');
            return self.is_open;
        };
        self.set(key, value.trim());
        true
    }

    /// Stores a field of the last agent.
    fn set(&mut self, key: &str, value: &str) {
        let Some(agent) = self.agents.last_mut() else { return };
        match key {
            "Host ID" => agent.host_id = value.parse().unwrap_or(agent.host_id),
            "Hostname" => value.clone_into(&mut agent.name),
            "Score" => agent.score = value.parse().ok(),
            "Status up-to-date" => agent.is_stale |= value != "True",
            "Local maintenance" => agent.in_maintenance = value == "True",
            "stopped" => agent.is_stopped = value == "True",
            "state" => {
                if !STATES.split(' ').any(|state| state == value) {
                    self.unfamiliar.insert(Unfamiliar::State(value.to_owned()));
                }
                self.global_maintenance |= value == "GlobalMaintenance" && !agent.is_stale;
                agent.state = Some(value.to_owned());
            }
            "Engine status" if value.contains("stale-data") => agent.is_stale = true,
            "Engine status" if value.is_empty() || value.starts_with('{') && !value.contains('}') => {
                self.wrapped = Some(value.to_owned());
            }
            "Engine status" => agent.manager = parse_manager(value.trim(), &mut self.unfamiliar),
            _ if OTHER_FIELDS.split(',').any(|known| known == key) => {}
            _ => drop(self.unfamiliar.insert(Unfamiliar::Field(key.to_owned()))),
        }
    }
}

/// Reads `{"vm": "up", "health": "good", "detail": "Up"}`, with either kind of quotes. Adds to `unfamiliar` what is not
/// known in it.
fn parse_manager(status: &str, unfamiliar: &mut BTreeSet<Unfamiliar>) -> Manager {
    let status = status.replace('\'', "\"");
    let parts = status.split('"').collect::<Vec<_>>();
    let (mut vm, mut health, mut detail) = (None, None, String::new());
    // The quoted texts have the odd numbers. A colon follows each name.
    for at in (1..parts.len()).step_by(2) {
        if parts.get(at + 1).is_some_and(|after| after.trim_start().starts_with(':')) {
            let value = parts.get(at + 2).copied();
            match parts[at] {
                "vm" => vm = value,
                "health" => health = value,
                "detail" => detail = value.unwrap_or_default().to_lowercase(),
                "reason" => {}
                other => drop(unfamiliar.insert(Unfamiliar::Field(other.to_owned()))),
            }
        }
    }
    match (vm, health) {
        (Some("down" | "down_unexpected" | "down_missing"), _) => Manager::Down,
        (Some("already_locked"), _) => Manager::Locked,
        (Some("unknown"), _) => Manager::Unknown,
        (Some("up"), _) if detail == "paused" => Manager::Paused,
        (Some("up"), _) if ["migration", "powering", "wait"].iter().any(|word| detail.starts_with(word)) => {
            Manager::Changing
        }
        (Some("up"), Some("good")) => Manager::Healthy,
        (Some("up"), Some("bad")) => Manager::Unhealthy,
        _ => {
            let state = if vm == Some("up") { health } else { vm };
            unfamiliar.insert(Unfamiliar::State(state.unwrap_or(&status).to_owned()));
            Manager::Unknown
        }
    }
}
