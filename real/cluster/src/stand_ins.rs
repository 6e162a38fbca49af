//! Replaces the VMs of a scenario by *stand-ins*: programs that hold their leases and write. No manager starts them again.

use scenarios::Scenario;
use scenarios::origin::with_text;
use toml::{Table, Value};

/// The tables that only VMs need.
const OF_VMS: [&str; 4] = ["vm", "manager", "hosted_engine", "workload"];
/// A stand-in asks for its lease this many seconds after its host has joined in a simulated run. An emulated host may be
/// later by some of them.
const AFTER_JOIN: u64 = 10;

pub(crate) const REMARK: &str =
    "A program that holds its lease and writes stands for each VM. No manager starts it again.";

/// Returns the scenario with a stand-in for each VM. Each VM must have a lease.
pub(crate) fn replace_vms(scenario: &Scenario) -> Result<Scenario, String> {
    let mut file = scenario.table()?;
    file.retain(|key, _| !OF_VMS.contains(&key));
    file.insert("workload".to_owned(), Table::from_iter([("processes".to_owned(), 0.into())]).into());
    if let Some(expect) = file.get_mut("expect").and_then(Value::as_table_mut) {
        expect.retain(|key, _| ["never", "max_downtime", "beyond"].contains(&key));
    }
    // `io` is a setting of QEMU.
    for storage in
        file.get_mut("storage").and_then(Value::as_array_mut).into_iter().flatten().filter_map(Value::as_table_mut)
    {
        storage.remove("io");
    }
    let mut events = file.get("event").and_then(Value::as_array).cloned().unwrap_or_default();
    for moment in events.iter_mut().filter_map(|event| event.get_mut("after")) {
        if moment.as_str() == Some("vm-up") {
            *moment = "grant".into();
        }
    }
    for (index, vm) in scenario.vms.iter().enumerate() {
        let host = scenario.hosts[usize::from(vm.on)].label.as_str();
        let lease = scenario.resources[usize::from(vm.lease.expect("it was checked"))].name.as_str();
        let process = scenario.vms[..index].iter().filter(|other| other.on == vm.on).count() as i64;
        let joins = scenario.lockspaces.len() as i64;
        let (spawn_at, acquire_at) = (format!("{}s", AFTER_JOIN - 1), format!("{AFTER_JOIN}s"));
        let mut spawn = Table::from_iter([("nth".to_owned(), joins.into()), ("process".to_owned(), process.into())]);
        for (key, value) in [("after", "join"), ("of", host), ("at", &spawn_at), ("host", host), ("do", "spawn")] {
            spawn.insert(key.to_owned(), value.into());
        }
        let mut acquire = spawn.clone();
        for (key, value) in [("at", acquire_at.as_str()), ("do", "acquire"), ("resource", lease)] {
            acquire.insert(key.to_owned(), value.into());
        }
        events.extend([spawn.into(), acquire.into()]);
    }
    file.insert("event".to_owned(), events.into());
    let replaced = with_text(scenario, &file.to_string());
    replaced.map_err(|bad| format!("{}: with a program in place of each VM: {}", scenario.file, bad.what))
}
