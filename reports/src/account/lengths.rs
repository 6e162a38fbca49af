//! Says how the faults among the steps have ended, where no other step does.

use super::facts::{Fact, Kind};
use super::observer::RunRecord;
use super::{SECOND, Span, State};
use model::Instant;
use model::setup::Host;
use text::number::length;

/// Adds the length to each fault that was over at `until`, and the resets that such faults have caused.
pub(super) fn complete(steps: &mut Vec<Fact>, record: &RunRecord, until: Instant, has_one_storage: bool) {
    for index in 0..steps.len() {
        let step = &steps[index];
        let Some(spans) = hosts(step)
            .into_iter()
            .map(|host| span_of(step, host, record, has_one_storage))
            .collect::<Option<Vec<_>>>()
        else {
            continue;
        };
        let Some(span) = spans.first().filter(|it| it.to < until && it.from.after_micros(SECOND) <= it.to) else {
            continue;
        };
        let is_told = |other: &Fact| other.at == span.to && hosts(other).contains(&span.host);
        if step.detail.is_empty()
            && spans.iter().all(|it| it.to.0.abs_diff(span.to.0) < SECOND)
            && !steps.iter().any(is_told)
        {
            steps[index].detail = format!("That lasted {}.", length(span.to.micros_since(span.from)));
        }
        let is_effect = |fact: &&Fact| {
            (fact.kind, fact.host) == (Kind::Reset, Some(span.host)) && (span.from..=span.to).contains(&fact.at)
        };
        let is_new = |fact: &&Fact| steps.iter().all(|it| it.at != fact.at || !hosts(it).contains(&span.host));
        let reset = record.facts.iter().find(is_effect).filter(is_new).cloned();
        steps.extend(reset);
    }
    steps.sort_by_key(Fact::order);
}

fn hosts(step: &Fact) -> Vec<Host> {
    if step.merged.is_empty() { Vec::from_iter(step.host) } else { step.merged.iter().map(|(host, _)| *host).collect() }
}

/// Returns the state that the step's fault has begun on a host. `None`: there is none, or it may include other faults.
fn span_of(step: &Fact, host: Host, record: &RunRecord, has_one_storage: bool) -> Option<Span> {
    let state = match step.kind {
        _ if !step.is_fault() => return None,
        Kind::StorageLost if has_one_storage => State::NoStorage,
        Kind::PowerLost => State::Off,
        Kind::Fault => State::Stalled,
        _ => return None,
    };
    let span = record.spans.iter().find(|it| (it.host, it.state, it.from) == (host, state, step.at))?;
    let is_other =
        |fact: &Fact| (fact.kind, fact.host) == (Kind::Fault, Some(host)) && span.from < fact.at && fact.at < span.to;
    (state != State::Stalled || !record.facts.iter().any(is_other)).then_some(*span)
}
