//! The output of `confirm`: its conclusions as text, with both runs side by side, and as JSON.
//!
//! The *sides* compare both runs, with one row for each answer to a request, and one for each sector at the end.

use super::{Finding, Origin};
use crate::arguments::Detail;
use crate::terminal::screen::Screen;
use harness::internal::describe::again::command_for;
use harness::internal::input::programs;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use model::external::External;
use reports::account::{Account, rule};
use reports::confirmed;
use reports::outcome::what_can_happen;
use reports::scope::Skipped;
use reports::table::columns;
use scenarios::{Claim, Conclusion, Confirmation, Row, SideBySide};
use serde_json::json;
use text::number::counted;

/// What the answers call the engine.
const MODEL: &str = "leaselab's model of sanlock";
/// How many faults an answer names.
const FAULTS_NAMED: usize = 3;
/// The end of a request that names no io_timeout. It says nothing to a reader.
const DEFAULT_TIMEOUT: &str = " io_timeout=0";

/// Prints the conclusions: for a single run with the differences of both sides, for several runs with one line each.
pub(super) fn print(findings: &[Finding], real: &External, detail: Detail, screen: &mut Screen) -> Result<(), Misuse> {
    let name = programs::title(real);
    match findings {
        [finding @ Finding { result: Ok((confirmation, sides)), .. }] => {
            screen.prose(&format!("{}.\n{}\n", headline(finding, &name), what_was_tried(finding, confirmation)))?;
            print_limits(findings, detail, screen)?;
            screen.prose(&format!("\n{}", differences(confirmation, sides)))?;
            if detail.verbose {
                print_sides(sides, screen)?;
            }
            screen.prose(&next_command(finding))
        }
        [Finding { word, result: Err(why), .. }] => {
            let help = "Nothing was tried. --sanlock PATH chooses another build.";
            screen.prose(&format!("{} cannot run {word}: {why}.\n{help}\n", capitalised(&name)))
        }
        _ => {
            print_several(findings, &name, screen)?;
            print_limits(findings, detail, screen)
        }
    }
}

/// Prints how many runs have each conclusion, and a line for each. `real` is the name of the real sanlock.
fn print_several(findings: &[Finding], real: &str, screen: &mut Screen) -> Result<(), Misuse> {
    let tried = findings.iter().filter(|finding| finding.result.is_ok());
    let count = |conclusion: Conclusion| {
        format!("{} {}", tried.clone().filter(|one| one.conclusion() == conclusion).count(), conclusion.words())
    };
    let counts = [Conclusion::Confirmed, Conclusion::Refuted, Conclusion::NotReproduced].map(count).join(", ");
    let impossible = match findings.len() - tried.count() {
        0 => String::new(),
        left => format!(", {left} that it cannot run"),
    };
    screen.prose(&format!(
        "With {real}: {counts}{impossible}.\nIt got the same requests and faults as {MODEL}, on simulated hosts and \
         disks. Confirmed means that both had the same result, and refuted that they did not. Not reproduced means \
         that the question is still open.\n\n"
    ))?;
    for finding in findings {
        let result = match &finding.result {
            Ok(_) if finding.conclusion() == Conclusion::Confirmed => conclusion_words(finding).to_owned(),
            Ok(_) => format!("{}, {}", conclusion_words(finding), evidence(finding)),
            Err(why) => format!("cannot run it, {why}"),
        };
        screen.prose(&format!("{} ({}): {result}\n", finding.word, claim_words(finding)))?;
    }
    Ok(())
}

/// Prints who the known findings affect, with `--verbose` all their conditions, and what the runs leave open about
/// shared LVM.
fn print_limits(findings: &[Finding], detail: Detail, screen: &mut Screen) -> Result<(), Misuse> {
    for Finding { word, original, .. } in findings {
        let conditions = if detail.verbose {
            confirmed::conditions(original).unwrap_or_default()
        } else {
            confirmed::who_is_affected(original).join(" ")
        };
        if !conditions.is_empty() {
            let label = if findings.len() == 1 { String::new() } else { format!("\n{word}: ") };
            screen.prose(&format!("{label}{conditions}\n"))?;
        }
    }
    let mut tried = findings.iter().filter(|finding| finding.result.is_ok());
    if let Some(limits) = tried.find_map(|finding| confirmed::limits(&finding.original.scenario)) {
        screen.prose(&format!("{limits}\n"))?;
    }
    Ok(())
}

/// Returns a text with its first letter in upper case. The text must begin with an ASCII character.
fn capitalised(text: &str) -> String {
    text[..1].to_uppercase() + &text[1..]
}

fn conclusion_words(finding: &Finding) -> &'static str {
    if finding.rests_on_other_run() { "confirmed only in another run" } else { finding.conclusion().words() }
}

/// Says in a few words what the original run has shown, such as "two owners".
fn claim_words(finding: &Finding) -> &'static str {
    match finding.original.verdict {
        Claim::Holds => "no violation",
        Claim::Violated(property) => rule(property).short,
        Claim::Asserted => "a crash",
    }
}

/// Says whether the daemon that repeated the run came to the verdict of the original run, without a full stop. `real`
/// is the name of the real sanlock.
fn headline(finding: &Finding, real: &str) -> String {
    let began_with_real = finding.original.scenario.external.is_some();
    let (first, other) = if began_with_real { (real, MODEL) } else { (MODEL, real) };
    let claim = match finding.original.verdict {
        Claim::Holds => "the run has no failure".to_owned(),
        Claim::Violated(property) => what_can_happen(property),
        Claim::Asserted => "the run ends in a crash".to_owned(),
    };
    let conclusion = capitalised(conclusion_words(finding));
    if finding.conclusion() == Conclusion::Confirmed {
        format!("{conclusion}: {claim} with {other}, just as with {first}")
    } else {
        format!("{conclusion}: {claim} with {first}, but {other} did not do the same")
    }
}

/// Says which runs were made, and what follows from them.
fn what_was_tried(finding: &Finding, Confirmation { conclusion, repeated, seeds, .. }: &Confirmation) -> String {
    let mut text = "sanlock and the model got the same requests and faults, on simulated hosts and disks.".to_owned();
    text += &faults_sentences(finding);
    if finding.rests_on_other_run() {
        text += &format!(
            " The real sanlock did not fail in the run that {} records, but in another run of its scenario. The rest \
             of this output is about that run. To see where your own run differs, add --search 0.",
            finding.word
        );
    }
    if *conclusion != Conclusion::Confirmed {
        text += &format!(" leaselab compared {}", counted(*repeated as u64, "run"));
        if *seeds > 0 {
            text += &format!(", and made {seeds} more with sanlock alone");
        }
        text += match conclusion {
            Conclusion::Refuted => ". So the model's result does not hold for this build of sanlock.",
            _ => ". That is too little to tell whether the model is right about this build of sanlock.",
        };
    }
    text
}

/// Names the last faults before the violation of the model's run, after a blank. Empty if there are none.
fn faults_sentences(finding: &Finding) -> String {
    let original = &finding.original;
    if original.verdict == Claim::Holds || original.scenario.external.is_some() || finding.rests_on_other_run() {
        return String::new();
    }
    let Ok(account) = Account::of_run(original, &|| false) else { return String::new() };
    let faults = account.finding.steps.iter().filter(|step| step.is_fault());
    let faults = faults.map(|step| step.text.as_str()).collect::<Vec<_>>();
    if faults.is_empty() {
        return String::new();
    }
    format!(" This happened before the failure: {}", faults[faults.len().saturating_sub(FAULTS_NAMED)..].join(" "))
}

/// Says how the two runs have ended if they did not end alike, and in which answers and sectors they differ.
fn differences(confirmation: &Confirmation, sides: &SideBySide) -> String {
    let mut text = String::new();
    let [of_model, of_real] = &confirmation.runs;
    if of_model.verdict != of_real.verdict {
        for (who, run, verdict) in
            [(MODEL, of_model, &sides.verdicts[0]), ("the real sanlock", of_real, &sides.verdicts[1])]
        {
            text += &match run.verdict {
                Claim::Holds => format!("With {who}, this run had no failure.\n"),
                Claim::Violated(property) => {
                    format!("With {who}, this run shows that {}.\n", what_can_happen(property))
                }
                Claim::Asserted => format!("With {who}, this run ended in a crash: {}\n", shown(&verdict.to_string())),
            };
        }
    }
    let requests = counted(sides.answers.len() as u64, "request");
    let Some(Row { at, subject, found: [model, real] }) = sides.first_difference() else {
        return text
            + &format!(
                "sanlock and the model gave the same replies to {requests}, and left the same data on the disk, \
                 apart from timestamps.\n"
            );
    };
    let differing = |rows: &[Row]| rows.iter().filter(|row| row.differs()).count();
    text += &format!(
        "Their replies differ for {} of {requests}, and the final disks in {} of {}.\nThis is the first difference: ",
        differing(&sides.answers),
        differing(&sides.sectors),
        counted(sides.sectors.len() as u64, "written sector"),
    );
    let (subject, model, real) = (shown(subject.trim_end_matches(DEFAULT_TIMEOUT)), shown(model), shown(real));
    text += &match at {
        Some(at) => {
            let seconds = at.0 / 1_000_000;
            let answers = format!("\"{model}\" from the model, and \"{real}\" from sanlock");
            format!("after {seconds} s, the request \"{subject}\" (host first) got {answers}.")
        }
        None => format!("in the sector \"{subject}\", the model left \"{model}\", and sanlock \"{real}\"."),
    };
    if confirmation.conclusion == Conclusion::Confirmed {
        text += " Their timing differs slightly, but the result is the same.";
    }
    text + " --verbose shows both side by side.\n"
}

/// Returns a line with the command that explains a confirmed violation. Empty for any other finding.
fn next_command(finding @ Finding { word, origin, original, .. }: &Finding) -> String {
    let is_of_engine = original.scenario.external.is_none();
    if finding.conclusion() != Conclusion::Confirmed || original.verdict == Claim::Holds || !is_of_engine {
        return String::new();
    }
    match origin {
        Origin::Trace => format!("For the cause and remedies: leaselab report {word}\n"),
        Origin::Scenario => {
            let command = command_for(&original.case(), word, &Invocation::default());
            format!("To see how it happens and what helps: {command}\n")
        }
    }
}

/// Says on what a conclusion rests: the seed that confirms the run, or how much was tried in vain, or why the real
/// sanlock cannot run it.
fn evidence(finding: &Finding) -> String {
    let (Confirmation { conclusion, runs, repeated, seeds }, sides) = match &finding.result {
        Ok(found) => found,
        Err(why) => return why.clone(),
    };
    // `seeds` is zero unless a search was needed. `runs[1]` is the run of the real sanlock.
    match (conclusion, seeds) {
        (Conclusion::Confirmed, 0) if *repeated == 1 => format!("with the same choices (seed {})", runs[1].seed),
        (Conclusion::Confirmed, 0) => format!("with the choices of another run (seed {})", runs[1].seed),
        (Conclusion::Confirmed, _) => format!("found by a search (seed {})", runs[1].seed),
        _ => {
            let first = sides.first_difference().map(|row| format!("; first difference: {}", difference_words(row)));
            let runs = counted(*repeated as u64, "repeated run");
            format!("after {runs} and {}{}", counted(*seeds, "seed"), first.unwrap_or_default())
        }
    }
}

/// Describes a row in which the engine and the real sanlock differ: its request or sector, its time, and both values. A
/// row without a time is about the end of the run.
fn difference_words(Row { at, subject, found: [engine, real] }: &Row) -> String {
    let when = at.map_or("at the end".to_owned(), |at| format!("at {} s", at.0 / 1_000_000));
    shown(&format!("{subject} {when}: the profile has \"{engine}\", sanlock \"{real}\"")).to_string()
}

/// Prints the runs of the engine and of the real sanlock side by side: their verdicts, their answers, and their sectors
/// at the end.
fn print_sides(sides: &SideBySide, screen: &mut Screen) -> Result<(), Misuse> {
    screen.say("\n")?;
    for (side, verdict) in ["Profile", "sanlock"].into_iter().zip(&sides.verdicts) {
        screen.prose(&format!("{side}: {}\n", shown(&verdict.to_string())))?;
    }
    let equal_of_all = |rows: &[Row]| format!("{} of {}", rows.iter().filter(|row| !row.differs()).count(), rows.len());
    screen.prose(&format!("\n{} replies are equal.\n", equal_of_all(&sides.answers)))?;
    screen.lines(&side_by_side_table("request", &sides.answers))?;
    let sectors = equal_of_all(&sides.sectors);
    screen.prose(&format!("\nAt the end, {sectors} written sectors are equal, apart from times.\n"))?;
    screen.lines(&side_by_side_table("sector", &sides.sectors))
}

/// Formats rows as a table with a column for each daemon, and marks the rows in which the daemons differ with `!`.
/// Empty without rows.
fn side_by_side_table(title: &str, rows: &[Row]) -> String {
    let cells = |row: &Row| {
        let time = row.at.map(|at| format!("{:>4} s", at.0 / 1_000_000)).unwrap_or_default();
        let mark_and_time = format!("{}{time}", if row.differs() { '!' } else { ' ' });
        vec![
            mark_and_time,
            row.subject.trim_end_matches(DEFAULT_TIMEOUT).to_owned(),
            row.found[0].clone(),
            row.found[1].clone(),
        ]
    };
    if rows.is_empty() {
        return String::new();
    }
    columns(&[" ", &format!("{title} "), "profile ", "sanlock "], &rows.iter().map(cells).collect::<Vec<_>>())
}

/// Returns the conclusions as a JSON document of the format `leaselab-confirm`.
pub(super) fn json(findings: &[Finding], skipped: &[Skipped], real: &External) -> String {
    let as_json = |finding: &Finding| {
        let found = finding.result.as_ref().ok();
        let property =
            if let Claim::Violated(property) = finding.original.verdict { Some(property.id()) } else { None };
        let mut row = json!({
            "scenario": finding.original.scenario.name,
            "property": property,
            "conclusion": finding.conclusion().words(),
            "evidence": evidence(finding),
            "digest": found.map(|(confirmation, _)| format!("{:016x}", confirmation.runs[1].digest)),
            "first_difference": found.and_then(|(_, sides)| sides.first_difference()).map(difference_words),
        });
        if finding.origin == Origin::Trace {
            row["only_in_another_run"] = json!(finding.rests_on_other_run());
        }
        row
    };
    let findings: Vec<_> = findings.iter().map(as_json).collect();
    let mut all = json!({"format": "leaselab-confirm", "version": 1, "sanlock": real.0.name(), "findings": findings});
    if !skipped.is_empty() {
        all["skipped"] = json!(skipped);
    }
    format!("{all:#}\n")
}
