//! The advice that follows from the steps of a run, without further runs.

use super::facts::Kind;
use super::{Account, Advice, Names, SECOND, State, lvm};
use model::history::Property;
use scenarios::{Case, Verdict};

/// An outage this long is no failover of a storage, and nothing for which one would choose timeouts.
const OUTAGE_MAX: u64 = 300 * SECOND;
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
    // An incident gets its advice from its logs.
    let advice = against_outage(Names(&case.setup), account).filter(|_| is_about_availability && !account.is_incident);
    advice.into_iter().chain(if has_lvm { lvm::advice(case, account) } else { Vec::new() }).collect()
}

/// Returns the advice for a host that has lost its leases or stopped a VM in an outage of its storage.
fn against_outage(names: Names<'_>, account: &Account) -> Option<Advice> {
    let steps = &account.finding.steps;
    let loss = steps.iter().find(|step| {
        matches!(step.kind, Kind::LeasesLost | Kind::KillPath | Kind::MachineKilled | Kind::MachinePaused)
    })?;
    let host = loss.host?;
    let cut = steps.iter().rfind(|step| step.kind == Kind::StorageLost && step.concerns(host) && step.at <= loss.at)?;
    let outage =
        account.spans.iter().find(|span| (span.host, span.state, span.from) == (host, State::NoStorage, cut.at))?;
    let lasted = outage.to.micros_since(outage.from);
    if lasted >= OUTAGE_MAX || loss.at > outage.to.after_micros(EFFECT_MAX) {
        return None;
    }
    let seconds = lasted.div_ceil(SECOND);
    let text = format!(
        "{} for {seconds} s. `leaselab tune{} --length {seconds}s` looks for settings that survive this outage, \
         and says what they cost.",
        match cut.merged[..] {
            [] => format!("{:#} was without its storage", names.host(host)),
            _ => "The storage was away".to_owned(),
        },
        if names.0.lvm.is_empty() { "" } else { " --lvm" },
    );
    Some(Advice::new("Choose timeouts for such an outage", text, None))
}
