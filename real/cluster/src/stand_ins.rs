//! Replaces the VMs of a scenario by *stand-ins*: programs that hold their leases and write.
//!
//! A stand-in asks for its lease when its host has joined, and at each `start-vm`. In place of a manager, a stand-in on
//! another host keeps asking after a fault.

use crate::SECOND;
use crate::aim::{hits_a_host, length};
use scenarios::origin::with_text;
use scenarios::{Anchor, Command, Moment, RandomStream, Range, Scenario, ScriptedEvent, VmCommand};
use toml::{Table, Value};

/// The tables that only VMs need.
const OF_VMS: [&str; 4] = ["vm", "manager", "hosted_engine", "workload"];
/// A stand-in asks for its lease this many seconds after its host has joined in a simulated run. An emulated host may be
/// later by some of them.
const AFTER_JOIN: u64 = 10;
/// The pause between two requests of a stand-in that waits for a failover.
const RETRY: u64 = 10 * SECOND;
/// Faults that begin within this time are one outage.
const ONE_OUTAGE: u64 = 60 * SECOND;

/// Returns the scenario with a stand-in for each VM, and without the events `start-vm`. Each VM must have a lease.
pub(crate) fn replace_vms(scenario: &Scenario) -> Result<Scenario, String> {
    let mut file = scenario.table()?;
    file.retain(|key, _| !OF_VMS.contains(&key));
    file.insert("workload".to_owned(), Table::from_iter([("processes".to_owned(), 0.into())]).into());
    if let Some(expect) = file.get_mut("expect").and_then(Value::as_table_mut) {
        expect.retain(|key, _| ["never", "max_downtime", "beyond"].contains(&key));
    }
    // These are settings of QEMU.
    for storage in
        file.get_mut("storage").and_then(Value::as_array_mut).into_iter().flatten().filter_map(Value::as_table_mut)
    {
        storage.remove("io");
        storage.remove("error_policy");
    }
    let mut events = file.get("event").and_then(Value::as_array).cloned().unwrap_or_default();
    events.retain(|event| event.get("do").and_then(Value::as_str) != Some("start-vm"));
    for moment in events.iter_mut().filter_map(|event| event.get_mut("after")) {
        if moment.as_str() == Some("vm-up") {
            *moment = "grant".into();
        }
    }
    for (index, vm) in scenario.vms.iter().enumerate() {
        if !scenario.manager.starts {
            break;
        }
        let host = scenario.hosts[usize::from(vm.on)].label.as_str();
        let lease = scenario.resources[usize::from(vm.lease.expect("it was checked"))].name.as_str();
        let process = i64::from(process_of(scenario, index, vm.on));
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

/// Returns the number of a VM's stand-in on a host. The host's own VMs come first.
fn process_of(original: &Scenario, vm: usize, host: u8) -> u16 {
    let rank = |index: usize| (original.vms[index].on != host, index);
    (0..original.vms.len()).filter(|other| rank(*other) < rank(vm)).count() as u16
}

/// Whether both sides can see the moment from which a `start-vm` counts.
pub(crate) fn can_start_after(anchor: Anchor) -> bool {
    matches!(anchor, Anchor::Start | Anchor::After { what: Moment::Down | Moment::Up, .. })
}

/// Adds a request for each `start-vm` of the original.
pub(crate) fn add_starts(scenario: &mut Scenario, original: &Scenario, seed: u64) {
    let mut dice = RandomStream::new(seed, "starts");
    for event in &original.script {
        let Command::Vm(VmCommand::Start(vm)) = event.command else { continue };
        let at = dice.within(event.at);
        for host in 0..original.hosts.len() as u8 {
            if event.host.is_none_or(|own| own == host) {
                scenario.script.extend(request(original, vm.into(), host, event.anchor, at));
            }
        }
    }
}

/// Whether a manager, or the agents of a hosted engine, would start this VM again.
pub(crate) fn is_restarted(original: &Scenario, vm: usize) -> bool {
    original.has_manager() && original.manager.starts && !original.vms[vm].is_external
}

/// Adds the requests that stand for a manager, up to `end`. After a fault of a VM's host, another host asks again and
/// again. sanlock refuses while the owner lives. If that host has a later fault, the next one takes its turn.
pub(crate) fn add_failovers(scenario: &mut Scenario, original: &Scenario, end: u64) {
    let mut faults: Vec<_> = scenario.script.iter().filter(|event| hits_a_host(&event.command)).cloned().collect();
    faults.sort_by_key(|fault| fault.at.low);
    let mut requests = Vec::new();
    for (vm, plan) in original.vms.iter().enumerate() {
        if !is_restarted(original, vm) {
            continue;
        }
        // Each host that asks, with the time of the fault that makes it do so.
        let mut turns: Vec<(u8, u64)> = Vec::new();
        for fault in &faults {
            let Some(host) = fault.host else { continue };
            let may_hold = host == plan.on || turns.iter().any(|(asker, _)| *asker == host);
            if may_hold && turns.last().is_none_or(|(_, since)| fault.at.low > since + ONE_OUTAGE) {
                turns.push((successor(scenario, &faults, host, fault.at.low), fault.at.low));
            }
        }
        for (turn, (host, since)) in turns.iter().enumerate() {
            let until = turns.get(turn + 1).map_or(end, |(_, next)| *next);
            for at in (since + RETRY..until).step_by(RETRY as usize) {
                if !is_cut_off(scenario, &faults, *host, at) {
                    requests.extend(request(original, vm, *host, Anchor::Start, at));
                }
            }
        }
    }
    scenario.script.extend(requests);
}

/// Returns the next host after one that fails at a time. It prefers those that stay, and then those without a fault now.
fn successor(scenario: &Scenario, faults: &[ScriptedEvent], failed: u8, at: u64) -> u8 {
    let drawbacks = |host: &u8| {
        let mut is_lost = false;
        let mut is_hit = false;
        for fault in faults.iter().filter(|fault| fault.host == Some(*host) && fault.at.low <= at + ONE_OUTAGE) {
            is_lost |= crate::aim::forces_failover(scenario, fault);
            is_hit |= fault.at.low + length(scenario, fault).unwrap_or(0) >= at;
        }
        (is_lost, is_hit)
    };
    let hosts = scenario.hosts.len() as u8;
    (1..=hosts).map(|step| (failed + step) % hosts).min_by_key(drawbacks).expect("a scenario has a host")
}

/// Whether a host lacks a storage at a time. A manager starts no VM there.
fn is_cut_off(scenario: &Scenario, faults: &[ScriptedEvent], host: u8, at: u64) -> bool {
    let mut cuts = faults.iter().filter(|fault| fault.host == Some(host) && matches!(fault.command, Command::Cut(..)));
    cuts.any(|cut| cut.at.low <= at && length(scenario, cut).is_none_or(|lasts| at <= cut.at.low + lasts))
}

/// Returns the events with which a VM's stand-in asks for its lease. They do nothing if it asks or holds already.
fn request(original: &Scenario, vm: usize, host: u8, anchor: Anchor, at: u64) -> [ScriptedEvent; 2] {
    let process = process_of(original, vm, host);
    let lease = original.vms[vm].lease.expect("it was checked");
    let event = |word, command, at| ScriptedEvent {
        line: 0,
        word,
        at: Range::exactly(at),
        anchor,
        host: Some(host),
        command,
        lasts: None,
    };
    [event("spawn", Command::Spawn(process), at), event("acquire", Command::Acquire(process, lease), at + 1000)]
}
