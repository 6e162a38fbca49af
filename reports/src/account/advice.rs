//! The advice that follows from the steps of a run, without further runs.

use super::facts::Kind;
use super::{Account, Advice, Names, SECOND, State, lvm};
use model::Instant;
use model::history::Property;
use scenarios::{Case, Verdict};

/// An outage this long is no failover of a storage, and nothing for which one would choose timeouts.
const OUTAGE_MAX: u64 = 300 * SECOND;

/// Returns what helps against the result of a run, the most important advice first.
pub fn advice(case: &Case<'_>, account: &Account) -> Vec<Advice> {
    if !case.setup.lvm.is_empty() {
        return lvm::advice(case, account);
    }
    let is_about_availability = match &account.verdict {
        Verdict::Holds => true,
        Verdict::Violated(violation) => violation.property == Property::Up,
        Verdict::Asserted { .. } => false,
    };
    // An incident gets its advice from its logs.
    let advice = against_outage(Names(&case.setup), account).filter(|_| is_about_availability && !account.is_incident);
    advice.into_iter().collect()
}

/// Returns the advice for a host that has lost its leases in an outage of its storage.
fn against_outage(names: Names<'_>, account: &Account) -> Option<Advice> {
    let steps = &account.finding.steps;
    let loss = steps.iter().find(|step| matches!(step.kind, Kind::LeasesLost | Kind::MachineKilled))?;
    let cut =
        steps.iter().rfind(|step| (step.kind, step.host) == (Kind::StorageLost, loss.host) && step.at <= loss.at)?;
    let outage = account
        .spans
        .iter()
        .find(|span| (Some(span.host), span.state, span.from) == (cut.host, State::NoStorage, cut.at))?;
    let lasted =
        Some(outage.to.micros_since(outage.from)).filter(|it| outage.to != Instant::NEVER && *it < OUTAGE_MAX)?;
    let text = format!(
        "{:#} could not renew its leases in time. `leaselab tune --length {}s` looks for settings that survive this outage, \
         and says what they cost.",
        names.host(outage.host),
        lasted.div_ceil(SECOND)
    );
    Some(Advice::new("Choose timeouts for such an outage", text, None))
}
