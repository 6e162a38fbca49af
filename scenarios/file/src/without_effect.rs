//! Finds the settings and expectations that are valid, but can have no effect on their file. Their author believes that
//! they are tested.

use crate::faults::Fault;
use crate::released::translated;
use crate::retries;
use crate::scenario::extras_of;
use crate::scenario::{Command, Scenario};
use model::history::Property;
use toml::{Table, Value};

impl Scenario {
    /// Returns a sentence for each key of the file, or of `--set`, that can have no effect.
    #[doc(hidden)]
    pub fn without_effect(&self) -> Vec<String> {
        let Ok(file) = translated(&self.text).0.parse::<Table>() else { return Vec::new() };
        let mut found = self.idle_settings(&file);
        found.extend(self.idle_expectations(&file));
        let keys = found.into_iter().map(|(key, reason)| format!("{key} has no effect here, because {reason}."));
        keys.chain(self.faults_of_sanlock_alone()).collect()
    }

    /// Returns a sentence for each fault whose name suggests that it also hits the I/O of the file's VMs or volumes.
    fn faults_of_sanlock_alone(&self) -> Vec<String> {
        let things = match (self.vms.is_empty(), self.lvm.is_empty()) {
            (true, true) => return Vec::new(),
            (true, false) => "volumes",
            (false, _) => "VMs",
        };
        let mut found = Vec::new();
        for (fault, write) in [(Fault::ReadsFail, false), (Fault::WritesFail, true)] {
            let is_scripted = self.script.iter().any(|event| event.command == Command::Refuse { write });
            if is_scripted || self.faults.get(fault).is_some() {
                found.push(format!(
                    "{} has no effect on the I/O of {things}, because it fails only that of sanlock. To fail all I/O of a \
                     host, use do = \"cut\" with state = \"failing\".",
                    fault.id()
                ));
            }
        }
        found
    }

    /// Returns each key with its reason.
    fn idle_settings(&self, file: &Table) -> Vec<(String, String)> {
        let mut found = Vec::new();
        let mut add = |key: &str, reason: &str| found.push((key.to_owned(), reason.to_owned()));
        let storages = file.get("storage").and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
        let has = |table: &Value, key: &str| table.get(key).is_some();
        let of_cluster = file.get("cluster").is_some_and(|cluster| has(cluster, retries::KEY));
        if self.vms.is_empty() && self.lvm.is_empty() {
            for key in [retries::KEY, "fails_after"] {
                if key == retries::KEY && of_cluster || storages.iter().any(|storage| has(storage, key)) {
                    add(key, "only the I/O of VMs and volumes is queued, and the file has neither");
                }
            }
        }
        if self.vms.is_empty() && self.pool.is_none() && file.contains_key("manager") {
            add("[manager]", "the file has no [[vm]]");
        }
        found
    }

    fn idle_expectations(&self, file: &Table) -> Vec<(String, String)> {
        let mut found = Vec::new();
        if let Some(named) = self.profile {
            let is_stated = |id| file.get("expect").is_some_and(|expect| expect.get(id).is_some());
            for other in self.profiles().filter(|other| *other != named && is_stated(other.id())) {
                found.push((format!("{other} under [expect]"), format!("[run] names the profile {named}")));
            }
        }
        let has_watchdog = self.hosts.iter().any(|host| host.use_watchdog && host.join_watchdog)
            && (self.lvm.is_empty() || self.lvm.groups.iter().any(|group| group.has_watchdog));
        if extras_of(self).forbidden.reset && !has_watchdog {
            found.push(("\"reset\" in never".to_owned(), "no host has a watchdog".to_owned()));
        }
        for profile in self.judged_profiles() {
            if self.limits_harm() && self.expected(profile).names(Property::Up.id()) {
                let reason = format!("[expect] accepts {}, which is any forbidden harm", Property::Up);
                found.push((format!("Under {profile}, a limit on harm"), reason));
            }
        }
        found
    }
}
