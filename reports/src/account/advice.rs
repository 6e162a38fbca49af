//! The advice that follows from the steps of a run, without further runs.

use super::facts::Kind;
use super::{Account, Advice, Names, SECOND, State, lvm};
use model::history::Property;
use scenarios::delays::PathTimers;
use scenarios::moments::{is_cut, length_of_cut};
use scenarios::timeouts::io_timeouts;
use scenarios::{Case, ProfileName, Scenario, StorageKind, Verdict};
use tune::advice::covering_io_timeout;

/// An outage this long is no failover of a storage, and nothing for which one would choose timeouts.
const OUTAGE_MAX: u64 = 300 * SECOND;
/// The same for a stated cluster, for which `tune` also says what would help if no setting does.
const STATED_OUTAGE_MAX: u64 = 360 * SECOND;
/// A loss that comes later than this after the end of an outage has another cause.
const EFFECT_MAX: u64 = 30 * SECOND;

/// Returns what helps against the result of a run, the most important advice first.
pub fn advice(case: &Case<'_>, account: &Account) -> Vec<Advice> {
    let has_lvm = !case.setup.lvm.is_empty();
    let is_about_availability = match &account.verdict {
        Verdict::Holds => !has_lvm,
        Verdict::Violated(violation) => violation.property == Property::Up,
        Verdict::Asserted { .. } => false,
    };
    let mut all = Vec::from_iter(account.broken_assumption.map(|broken| broken.advice()));
    all.extend(account.has_stranded_vms.then(|| super::stranded::advice(case)));
    // An incident gets its advice from its logs.
    if is_about_availability
        && !account.is_incident
        && let Some(advice) = against_outage(case, account)
    {
        all.push(advice);
    }
    all.extend(advice_for_lvm(case, account));
    all
}

/// Returns the sentence about resets for a scenario with VMs on NFS 4. `None`: it has none there.
#[doc(hidden)]
pub fn price_of_nfs_4(scenario: &Scenario) -> Option<String> {
    let mut mounts = scenario.vms.iter().filter_map(|vm| scenario.mount(vm.storage.into()));
    mounts.any(|mount| mount.is_version_4).then(|| explain::settings::NFS_4_RESETS.to_owned())
}

/// Returns the part of [`advice`] that is about shared LVM.
pub fn advice_for_lvm(case: &Case<'_>, account: &Account) -> Vec<Advice> {
    if case.setup.lvm.is_empty() { Vec::new() } else { lvm::advice(case, account) }
}

/// Returns the advice for a host that has lost its leases or stopped a VM in an outage of its storage.
fn against_outage(case: &Case<'_>, account: &Account) -> Option<Advice> {
    let (scenario, names, steps) = (case.scenario, Names(&case.setup), &account.finding.steps);
    let loss = steps.iter().find(|step| {
        matches!(step.kind, Kind::LeasesLost | Kind::KillPath | Kind::MachineKilled | Kind::MachinePaused)
    })?;
    let host = loss.host?;
    let cut = steps.iter().rfind(|step| step.kind == Kind::StorageLost && step.concerns(host) && step.at <= loss.at)?;
    let outage =
        account.spans.iter().find(|span| (span.host, span.state, span.from) == (host, State::NoStorage, cut.at))?;
    let lasted = outage.to.micros_since(outage.from);
    let longest = if scenario.site().is_some() { STATED_OUTAGE_MAX } else { OUTAGE_MAX };
    if lasted >= longest || loss.at > outage.to.after_micros(EFFECT_MAX) || has_settings_for(scenario, lasted) {
        return None;
    }
    let seconds = lasted.div_ceil(SECOND);
    let what_happened = if cut.merged.is_empty() {
        format!("{:#} was without its storage", names.host(host))
    } else {
        "The storage was down".to_owned()
    };
    let text = format!(
        "{} for {seconds} s. `{}` looks for settings that survive this outage, and says what they cost.",
        what_happened,
        tune_command(scenario, seconds),
    );
    Some(Advice { is_about_timeouts: true, ..Advice::new("Choose timeouts for such an outage", text, None) })
}

/// Whether the scenario already has settings such as `tune` recommends for an outage of so many microseconds.
fn has_settings_for(scenario: &Scenario, outage: u64) -> bool {
    let keeps_leases = io_timeouts(scenario).low >= covering_io_timeout(outage.div_ceil(SECOND));
    let waits =
        scenario.storages.iter().all(|storage| storage.kind != StorageKind::Hard && storage.gives_up.low >= outage);
    keeps_leases && waits
}

/// Returns the command that tunes the scenario's cluster for an outage that its hosts see for so many seconds.
#[doc(hidden)]
pub fn tune_command(scenario: &Scenario, seen: u64) -> String {
    let Some(site) = scenario.site() else {
        let lvm = if scenario.lvm.is_empty() { "" } else { " --lvm" };
        return format!("leaselab tune{lvm} --length {seen}s{}", short_watchdog_option(scenario));
    };
    // For a stated cluster, `tune` adds the time to reconnect itself.
    let usual = site.storage.reconnection(PathTimers::USUAL);
    let all = (0..scenario.storages.len()).filter_map(|storage| scenario.reconnection(storage));
    let own = all.max_by_key(|it| it.longest().high).unwrap_or(usual);
    // On NFS, hosts see outages of many lengths for the same time, and that of the script is meant.
    let cuts = scenario.script.iter().filter(|event| is_cut(&event.command));
    let mut lengths = cuts.filter_map(|cut| Some(length_of_cut(scenario, cut)?.high.div_ceil(SECOND)));
    let scripted = lengths.find(|length| length + own.after(length * SECOND).high.div_ceil(SECOND) == seen);
    let length = scripted.unwrap_or_else(|| own.outage_within(seen)).max(1);
    let seconds = own.after(length * SECOND).high.div_ceil(SECOND);
    let is_usual = seconds == usual.after(length * SECOND).high.div_ceil(SECOND);
    let reconnect = if is_usual { String::new() } else { format!(" --reconnect {seconds}s") };
    let watchdog = if site.profile == ProfileName::Sanlock51 { short_watchdog_option(scenario) } else { String::new() };
    format!("leaselab tune --length {length}s {}{reconnect}{watchdog}", site.options())
}

/// Returns the option for a watchdog timeout below the default, which limits the safe io_timeout. Empty if the scenario
/// has none that `tune` accepts.
fn short_watchdog_option(scenario: &Scenario) -> String {
    match scenario.hosts.iter().filter_map(|host| Some(host.watchdog?.low)).min() {
        Some(seconds @ 10..60) => format!(" --watchdog {seconds}"),
        _ => String::new(),
    }
}
