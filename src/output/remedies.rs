//! Prints why a run went wrong, what an operator can do, and what the software would have to change.

use crate::arguments::Detail;
use crate::terminal::interrupt::may_go_on;
use crate::terminal::screen::Screen;
use harness::internal::misuse::Misuse;
use remedies::{NOT_TESTED, Remedies, Remedy, UsersFile, WHAT_TO_DO, WHY, general_advice};
use reports::account::{Account, Advice, Severity};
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

/// Prints what helps against the result of a run, in paragraphs that each end with an empty line. `longer` is the command
/// that looks longer for its cause, if there is one.
pub(crate) fn print_advice(
    run: &dyn Run,
    account: &Account,
    (searched, longer): (Option<&Remedies>, Option<&str>),
    detail: Detail,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let scenario = &run.head().scenario;
    let Some(remedies) = searched else {
        if let Some(ballot) = &account.ballot {
            paragraph(WHY, &ballot.flaw, screen)?;
        }
        let advice = general_advice(run.head(), account, &Remedies::default());
        if advice.is_empty()
            && let Some(text) = without_search(scenario, account)
        {
            paragraph(WHAT_TO_DO, text, screen)?;
        }
        return print_untested(&advice, true, screen);
    };

    let (mut fixes, own): (Vec<_>, Vec<_>) =
        remedies.helpful.iter().partition(|remedy| remedies.is_for_developers(remedy));
    let mut why = remedies.why(scenario);
    // The text of a weak point that was proved to be the cause says how the ballot has failed.
    if let Some(ballot) =
        account.ballot.as_ref().filter(|_| remedies.cause.is_none() || remedies.weak_points().is_empty())
    {
        why = format!("{} {why}", ballot.flaw);
    }
    if remedies.cause.is_none() && remedies.weak_points().is_empty() {
        fixes.clear();
        why.extend(
            longer
                .filter(|_| account.broken_assumption.is_none())
                .filter(|_| account.lease_wait.as_ref().is_none_or(|wait| !wait.exceeds_limit))
                .map(|command| format!("\nTo look longer for the cause: {command}")),
        );
    }
    paragraph(WHY, &why, screen)?;
    let with_evidence = |remedy: &Remedy| {
        let gate = remedies.gate_of(remedy).map_or(String::new(), |gate| format!(" {gate}"));
        let command = remedies.gate_command(remedy).map_or(String::new(), |it| format!("\nTo confirm it: {it}"));
        format!("{} {}{gate}{command}", remedy.text, remedies.evidence(remedy))
    };
    for remedy in &own {
        paragraph(WHAT_TO_DO, &with_evidence(remedy), screen)?;
    }
    let advice = general_advice(run.head(), account, remedies);
    if advice.iter().all(|advice| advice.is_for_afterwards)
        && let Some(text) = remedies.last_resort(account)
    {
        paragraph(WHAT_TO_DO, &text, screen)?;
    }
    print_untested(&advice, own.is_empty(), screen)?;
    for fix in fixes {
        // Without a cause, the text itself says which fixes were tested.
        let text = if detail.verbose && remedies.cause.is_some() { with_evidence(fix) } else { fix.text.clone() };
        paragraph(&fix.title, &text, screen)?;
    }
    if detail.verbose && !remedies.weak_points().is_empty() {
        let names = remedies.weak_points().iter().map(|point| point.behaviour).collect::<Vec<_>>().join(", ");
        let text = format!("leaselab calls them {names}. `leaselab explain NAME` describes one.");
        paragraph("The names of the known bugs", &text, screen)?;
    }
    Ok(())
}

/// Whether the cause of a violation is worth its further runs: that of a split brain, or of any violation in a user's
/// own scenario. A real sanlock cannot be changed for them.
fn is_worth_runs(scenario: &Scenario, account: &Account) -> bool {
    let Verdict::Violated(violation) = &account.verdict else { return false };
    scenario.external.is_none() && (violation.property.rule().is_split_brain || is_own(scenario))
}

/// Says what to do about a run that has no advice, and whose cause was not looked for. `None`: there is nothing to say.
fn without_search(scenario: &Scenario, account: &Account) -> Option<&'static str> {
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
        Verdict::Holds if account.finding.severity == Severity::Warning && !account.downtimes.is_empty() => {
            Some("If you cannot accept this downtime, `leaselab what-if` shows whether other settings shorten it.")
        }
        _ => None,
    }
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
