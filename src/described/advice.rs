//! Prints why a run went wrong, what an operator can do, and what the software would have to change.

use crate::arguments::Detail;
use crate::harness::origin::is_own;
use crate::harness::worse::is_split_brain;
use crate::interrupt::may_go_on;
use crate::misuse::Misuse;
use crate::screen::Screen;
use page::remedies::{NOT_TESTED, Remedies, Remedy, WHAT_TO_DO, WHY, general_advice};
use reports::account::{Account, Advice, Severity, reason_of_outage};
use scenarios::{Run, Scenario, Verdict};

/// The cause of a failed ballot for which no single flaw is to blame.
const OF_BALLOT: &str = "This is a bug in how sanlock votes, as the steps show. With leaselab's repairs to sanlock, \
    the run no longer fails. `--verbose` tells more about the flaws and their fixes.";

/// Prints what helps against the result of a run, in paragraphs that each end with an empty line.
pub(crate) fn print_advice(
    run: &dyn Run,
    account: &Account,
    detail: Detail,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let scenario = &run.head().scenario;
    let mut searched = None;
    if is_worth_runs(scenario, account) && !screen.is_quiet {
        // The runs that an interrupt has left out might have found a cause.
        searched = Some(Remedies::of_few_runs(run, account, &may_go_on)).filter(|_| may_go_on());
    }
    let reason = reason_of_outage(&run.head().case(), account);
    let Some(remedies) = searched else {
        let advice = general_advice(run.head(), account, false);
        if let Some(reason) = reason {
            paragraph(WHY, reason, screen)?;
        }
        if advice.is_empty()
            && let Some(text) = without_search(scenario, account)
        {
            paragraph(WHAT_TO_DO, text, screen)?;
        }
        return print_untested(&advice, true, screen);
    };

    let (mut fixes, own): (Vec<_>, Vec<_>) =
        remedies.helpful.iter().partition(|remedy| remedies.is_for_developers(remedy));
    let has_only_suspects = remedies.cause.is_none() && own.is_empty() && !fixes.is_empty();
    if has_only_suspects && account.ballot.is_some() && !scenario.beyond && !detail.verbose {
        paragraph(WHY, OF_BALLOT, screen)?;
        fixes.clear();
    } else {
        paragraph(WHY, &why(&remedies, reason, scenario), screen)?;
    }
    for remedy in &own {
        paragraph(WHAT_TO_DO, &with_evidence(remedy), screen)?;
    }
    let advice = general_advice(run.head(), account, remedies.cause.is_some());
    if advice.iter().all(|advice| advice.is_for_afterwards)
        && let Some(text) = remedies.last_resort(account)
    {
        paragraph(WHAT_TO_DO, &text, screen)?;
    }
    print_untested(&advice, own.is_empty(), screen)?;
    for fix in fixes {
        // Without a cause, the text itself says which fixes were tested.
        let text = if remedies.cause.is_some() { with_evidence(fix) } else { fix.text.clone() };
        paragraph(&fix.title, &text, screen)?;
    }
    if detail.verbose && !remedies.weak_points().is_empty() {
        let names = remedies.weak_points().iter().map(|point| point.behaviour).collect::<Vec<_>>().join(", ");
        let text = format!("leaselab calls them weak points: {names}. `leaselab explain NAME` describes one.");
        paragraph("The names of the flaws", &text, screen)?;
    }
    Ok(())
}

/// Says what the search has found. Without a cause, begins with the `reason` that the steps show.
fn why(remedies: &Remedies, reason: Option<&str>, scenario: &Scenario) -> String {
    match reason.filter(|_| remedies.cause.is_none()) {
        Some(reason) if remedies.helpful.is_empty() && !scenario.beyond => reason.to_owned(),
        Some(reason) => format!("{reason} {}", remedies.why(scenario)),
        None => remedies.why(scenario),
    }
}

/// Whether the cause of a violation is worth its further runs: that of a split brain, or of any violation in a user's
/// own scenario. A real sanlock cannot be changed for them.
fn is_worth_runs(scenario: &Scenario, account: &Account) -> bool {
    let Verdict::Violated(violation) = &account.verdict else { return false };
    scenario.external.is_none() && (is_split_brain(violation.property.rule().rank) || is_own(scenario))
}

/// Says what to do about a run that has no advice, and whose cause was not looked for. `None`: there is nothing to say.
fn without_search(scenario: &Scenario, account: &Account) -> Option<&'static str> {
    if scenario.external.is_some() {
        return None;
    }
    if account.is_incident {
        let has_harm = account.finding.severity != Severity::Good;
        let text = "To see what would have helped, let `--report FILE` write a page about this incident.";
        return if has_harm { Some(text) } else { None };
    }
    match account.verdict {
        Verdict::Violated(_) if !is_worth_runs(scenario, account) => {
            Some("To look for the cause and for what prevents it, let `--report FILE` write a page about this run.")
        }
        Verdict::Holds if account.finding.severity == Severity::Warning && !account.downtimes.is_empty() => {
            Some("If you cannot accept this downtime, `leaselab what-if` shows whether other settings shorten it.")
        }
        _ => None,
    }
}

/// Returns the text of a remedy, and whether a run has tested it.
fn with_evidence(remedy: &Remedy) -> String {
    let evidence =
        if remedy.proof.is_some() { "With this change, the simulated run no longer fails." } else { NOT_TESTED };
    format!("{} {evidence}", remedy.text)
}

/// Prints advice that no run has tested, with its procedures. `is_first`: whether no other advice stands before it.
fn print_untested(all: &[Advice], is_first: bool, screen: &mut Screen) -> Result<(), Misuse> {
    for (index, advice) in all.iter().enumerate() {
        let mut text = advice.text.clone();
        if index == 0 {
            text += " ";
            let is_alone = all[1..].iter().all(|further| further.is_for_afterwards);
            text += if is_alone { NOT_TESTED } else { "This and the following advice were not tested on this run." };
        }
        if let Some(command) = advice.command() {
            text += &format!("\nTo see an example that follows this advice: {command}");
        }
        if index == 0 && is_first && !advice.is_for_afterwards {
            paragraph(WHAT_TO_DO, &format!("{}. {text}", advice.title), screen)?;
        } else {
            paragraph(advice.title, &text, screen)?;
        }
        for procedure in &advice.procedures {
            screen.say(&(procedure.text() + "\n"))?;
        }
    }
    Ok(())
}

fn paragraph(title: &str, text: &str, screen: &mut Screen) -> Result<(), Misuse> {
    screen.titled(title, &format!("{text}\n\n"))
}
