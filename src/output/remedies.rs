//! Says why a run went wrong, what an operator can do, and what the software would have to change.

use crate::terminal::interrupt::may_go_on;
use harness::internal::describe::layout::Paragraph;
use remedies::{NOT_TESTED, Remedies, Remedy, UsersFile, general_advice};
use reports::account::{Account, Advice, Severity};
use scenarios::Trace;
use scenarios::cause::Effort;
use scenarios::origin::is_own;
use scenarios::{Run, Scenario, Verdict};

/// Looks for the cause of a run, if that is worth the time. `None`: it is not, or the user has interrupted the search.
pub(crate) fn search_cause(
    run: &dyn Run,
    account: &Account,
    file: Option<UsersFile<'_>>,
    looks_longer: bool,
    is_for_page: bool,
) -> Option<Remedies> {
    let effort = if looks_longer { Effort::long(&may_go_on) } else { Effort::usual(&may_go_on) };
    let is_wanted = is_worth_runs(&run.head().scenario, account) || looks_longer && !account.verdict.holds();
    is_wanted.then(|| Remedies::search(run, account, file, effort, is_for_page)).filter(|_| may_go_on())
}

/// Returns the cause of a run's result, and what helps against it. `longer` is the command that looks longer for the cause,
/// if there is one.
pub(crate) fn explanation(
    head: &Trace,
    account: &Account,
    (searched, longer): (Option<&Remedies>, Option<&str>),
    is_verbose: bool,
) -> Vec<Paragraph> {
    let flaw = account.ballot.as_ref().map(|ballot| &ballot.flaw);
    let mut advice = general_advice(head, account, searched.unwrap_or(&Remedies::default()));
    advice.retain(|it| is_verbose || account.is_incident || !it.is_for_afterwards);
    let Some(remedies) = searched else {
        let next = without_search(&head.scenario, account, is_verbose).filter(|_| advice.is_empty());
        let first = flaw.map(|it| Paragraph::of_cause(it)).into_iter().chain(next.map(Paragraph::of_advice));
        return first.chain(untested(&advice, true, is_verbose)).collect();
    };
    let (fixes, own): (Vec<_>, Vec<_>) = remedies.helpful.iter().partition(|remedy| remedies.is_for_developers(remedy));
    let mut why = remedies.why(&head.scenario);
    // The text of a weak point that was proved to be the cause says how the ballot has failed.
    if let Some(flaw) = flaw.filter(|_| remedies.cause.is_none() || remedies.weak_points().is_empty()) {
        why = format!("{flaw} {why}");
    }
    let is_traced = remedies.cause.is_some() || !remedies.weak_points().is_empty();
    let is_explained =
        account.broken_assumption.is_some() || account.lease_wait.as_ref().is_some_and(|it| it.exceeds_limit);
    why.extend(
        longer.filter(|_| !is_traced && !is_explained).map(|it| format!("\nTo look longer for the cause: {it}")),
    );

    let with_evidence = |remedy: &Remedy| {
        let gate = remedies.gate_of(remedy);
        let evidence = (is_verbose || gate.is_none()).then(|| remedies.evidence(remedy));
        let command = remedies.gate_command(remedy).map_or(String::new(), |it| format!("\nTo confirm it: {it}"));
        [remedy.text.clone()].into_iter().chain(evidence).chain(gate).collect::<Vec<_>>().join(" ") + &command
    };
    let mut all = vec![Paragraph::of_cause(&why)];
    all.extend(own.iter().map(|remedy| Paragraph::of_advice(&with_evidence(remedy))));
    if advice.iter().all(|advice| advice.is_for_afterwards) {
        all.extend(remedies.last_resort(account).map(|text| Paragraph::of_advice(&text)));
    }
    all.extend(untested(&advice, own.is_empty(), is_verbose));
    for fix in fixes.into_iter().filter(|_| is_traced && is_verbose) {
        // Without a cause, the text itself says which fixes were tested.
        all.push(Paragraph::new(
            &fix.title,
            &if remedies.cause.is_some() { with_evidence(fix) } else { fix.text.clone() },
        ));
    }
    if is_verbose && !remedies.weak_points().is_empty() {
        let names = remedies.weak_points().iter().map(|point| point.behaviour).collect::<Vec<_>>().join(", ");
        let text = format!("leaselab calls them {names}. `leaselab explain NAME` describes one.");
        all.push(Paragraph::new("The names of the known bugs", &text));
    }
    all
}

/// Whether the cause of a violation is worth its further runs: that of a split brain, or of any violation in a user's
/// own scenario. A real sanlock cannot be changed for them.
fn is_worth_runs(scenario: &Scenario, account: &Account) -> bool {
    let Verdict::Violated(violation) = &account.verdict else { return false };
    scenario.external.is_none() && (violation.property.rule().is_split_brain || is_own(scenario))
}

/// Says what to do about a run that has no advice, and whose cause was not looked for. `None`: there is nothing to say.
fn without_search(scenario: &Scenario, account: &Account, is_verbose: bool) -> Option<&'static str> {
    if scenario.external.is_some() {
        return None;
    }
    if account.is_incident {
        let has_harm = account.finding.severity != Severity::Good;
        let text = "To see what would have helped, add `--report FILE` for an HTML report of this incident.";
        return if has_harm { Some(text) } else { None };
    }
    match account.verdict {
        Verdict::Violated(_) if !is_worth_runs(scenario, account) => {
            Some("Add `--report FILE` for an HTML report that looks for a cause and a fix.")
        }
        Verdict::Holds
            if is_verbose && account.finding.severity == Severity::Warning && !account.downtimes.is_empty() =>
        {
            Some("If you cannot accept this downtime, `leaselab what-if` shows whether other settings shorten it.")
        }
        _ => None,
    }
}

/// Words advice that no run has tested, with its procedures. `is_first`: whether no other advice stands before it.
fn untested(all: &[Advice], is_first: bool, is_verbose: bool) -> Vec<Paragraph> {
    let mut paragraphs = Vec::new();
    for (index, advice) in all.iter().enumerate() {
        let mut text = advice.text.clone();
        if index == 0 {
            let is_alone = all[1..].iter().all(|further| further.is_for_afterwards);
            text += " ";
            text += if is_alone { NOT_TESTED } else { "This and the following advice were not tested." };
        }
        if let Some(command) = advice.command().filter(|_| is_verbose) {
            text += &format!("\nTo see an example that follows this advice: {command}");
        }
        paragraphs.push(match index == 0 && is_first && !advice.is_for_afterwards {
            true => Paragraph::of_advice(&format!("{}. {text}", advice.title)),
            false => Paragraph::new(advice.title, &text),
        });
        paragraphs.extend(advice.procedures.iter().map(|procedure| Paragraph::Verbatim(procedure.text())));
    }
    paragraphs
}
