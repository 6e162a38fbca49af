//! Compares what a daemon holds with what its clients use.

use crate::history::facts::Facts;
use crate::history::ledger::{Client, Hold, HostLedger, Ledger, PendingRequest, Phase};
use crate::history::symptom::Symptom;
use crate::history::violation::{Verdict, Violation};
use crate::instant::Instant;
use crate::setup::{Host, Process};
use lease_core::api::{ClientId, Holding, Mode, Request};
use lease_core::numbers::{Lver, Time};

/// Checks that the engine of a host holds exactly what its clients were granted. `holdings` is what the engine holds,
/// by client.
pub(in crate::history) fn compare_holdings(
    at: Instant,
    host: Host,
    holdings: impl Iterator<Item = (ClientId, Holding)> + Clone,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Verdict {
    // Both lists are sorted for binary search, because a host can have thousands of machines.
    let mut held = Vec::new();
    let mut granted = ledger.holds_of(host).map(|hold| (hold.process, hold.resource)).collect::<Vec<_>>();
    granted.sort_unstable();
    // What the daemon holds must have been granted, unless a release or a request is in progress.
    for (client, holding) in holdings {
        let process = Process(client.0);
        let Some(resource) = facts.resource_named(&holding.lockspace, &holding.resource) else { continue };
        held.push((process, resource, holding.lver, holding.mode));
        if granted.binary_search(&(process, resource)).is_ok() {
            continue;
        }
        let state = ledger.host(host);
        // A process that received SIGKILL ignores all further answers. The default time means that it received none.
        let listens = |client: &&Client| client.alive && !client.hung_up && client.last_kill == Time::default();
        let Some(client) = state.client(process).filter(listens) else { continue };
        let is_releasing = client.left_behind.contains(&resource) || client.unreleased.contains(&resource);
        let has_open_request = state.requests.iter().any(|asked| asked.process == Some(process));
        if !is_releasing && !has_open_request {
            let (label, name, who) = (facts.label(host), facts.resource_name(resource), facts.process(host, process));
            let lver = holding.lver;
            let what = format!("the daemon of {label} holds version {lver} of {name} for {who}, which was not told so");
            return Err(Violation::new(Symptom::UntrueAnswer, at, &[host], what).about(resource).into());
        }
    }
    // What was granted, the daemon must hold.
    held.sort_unstable_by_key(|(process, resource, ..)| (*process, *resource));
    let daemon_has = |hold: &Hold| {
        let first =
            held.partition_point(|(process, resource, ..)| (*process, *resource) < (hold.process, hold.resource));
        let mut of_this_hold = held[first..]
            .iter()
            .take_while(|(process, resource, ..)| (*process, *resource) == (hold.process, hold.resource));
        of_this_hold.any(|(.., lver, mode)| matches_grant(*lver, *mode, hold))
    };
    ledger.holds_of(host).try_for_each(|hold| check_daemon_has_hold(at, hold, daemon_has, ledger, facts))
}

/// Whether the version and mode that the daemon holds fit the `hold` that the process was granted.
pub(super) fn matches_grant(lver: Lver, mode: Mode, hold: &Hold) -> bool {
    match (mode, hold.mode) {
        (Mode::Exclusive, Mode::Exclusive) => lver == hold.lver,
        // Another process of the host may have converted the resource, which gave it a later version.
        (Mode::Shared, Mode::Shared) => lver >= hold.lver,
        // The process stops writing before it asks for a conversion to shared. And a conversion to exclusive is refused
        // if it comes through too late.
        (Mode::Exclusive, Mode::Shared) => true,
        (Mode::Shared, Mode::Exclusive) => false,
    }
}

/// Checks that the running daemon still has a hold that it has granted to a connected process. `daemon_has` returns
/// whether the daemon has the hold.
pub(super) fn check_daemon_has_hold(
    at: Instant,
    hold: &Hold,
    daemon_has: impl Fn(&Hold) -> bool,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Verdict {
    let state: &HostLedger = ledger.host(hold.host);
    let granted_by_this_daemon = ledger
        .instance_behind(hold)
        .is_some_and(|instance| matches!(instance.phase, Phase::Joined | Phase::Killing { .. }));
    let connected = state.client(hold.process).is_some_and(|client| client.alive && !client.hung_up);
    // During a conversion, the daemon may be ahead of the answer that the process has received.
    let converting = || {
        let converts = |asked: &PendingRequest| matches!(asked.request, Request::Convert { .. });
        state.requests.iter().any(|asked| asked.process == Some(hold.process) && converts(asked))
    };
    if !granted_by_this_daemon || !connected || daemon_has(hold) || converting() {
        return Ok(());
    }
    let (who, name, label) =
        (facts.process(hold.host, hold.process), facts.resource_name(hold.resource), facts.label(hold.host));
    let what = format!(
        "{who} was told that it holds version {} of {name}, but the daemon of {label} does not hold it for it",
        hold.lver
    );
    Err(Violation::new(Symptom::UntrueAnswer, at, &[hold.host], what).about(hold.resource).into())
}
