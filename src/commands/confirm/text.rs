//! The output of `confirm`: its conclusions as text, with both runs side by side, and as JSON.
//!
//! The *sides* compare both runs, with one row for each answer to a request, and one for each sector at the end.

use super::{Finding, Origin};
use crate::arguments::Detail;
use crate::misuse::Misuse;
use crate::sanlock;
use crate::screen::Screen;
use lease_core::printable::shown;
use model::external::External;
use reports::account::rule;
use reports::confirmed;
use reports::scope::Skipped;
use reports::table::columns;
use scenarios::{Claim, Conclusion, Confirmation, Row, SideBySide};
use serde_json::json;
use text::number::counted;

/// How many rows a table has without `--verbose`.
const ROWS: usize = 10;

/// Prints the conclusions: for a single run with both sides in tables, for several runs with one line each.
pub(super) fn print(findings: &[Finding], real: &External, detail: Detail, screen: &mut Screen) -> Result<(), Misuse> {
    let name = sanlock::title(real);
    if let [finding @ Finding { result: Ok((confirmation, sides)), .. }] = findings {
        screen.prose(&format!("{}.\n{}.\n", headline(finding, &name), capitalised(&evidence(finding))))?;
        if finding.rests_on_other_run() {
            screen.prose(&format!(
                "The real sanlock did not show it with the choices of {}. The hosts and times below are those of the \
                 other run. --search 0 shows where your trace differs.\n",
                finding.word
            ))?;
        }
        print_limits(findings, screen)?;
        return print_sides(confirmation, sides, detail, screen);
    }
    if let [Finding { word, result: Err(why), .. }] = findings {
        let help = "Nothing was tried. --sanlock PATH chooses another build.";
        return screen.prose(&format!("{} cannot run {word}: {why}.\n{help}\n", capitalised(&name)));
    }
    let tried = findings.iter().filter(|finding| finding.result.is_ok());
    let count = |conclusion: Conclusion| {
        format!("{} {}", tried.clone().filter(|one| one.conclusion() == conclusion).count(), conclusion.words())
    };
    let counts = [Conclusion::Confirmed, Conclusion::Refuted, Conclusion::NotReproduced].map(count).join(", ");
    let impossible = match findings.len() - tried.count() {
        0 => String::new(),
        left => format!(", {left} that it cannot run"),
    };
    screen.prose(&format!("With {name}: {counts}{impossible}.\n\n"))?;
    findings.iter().try_for_each(|finding| {
        screen.prose(&format!(
            "{} ({}): {}, {}\n",
            finding.word,
            claim_words(finding),
            if finding.result.is_ok() { conclusion_words(finding) } else { "cannot run it" },
            evidence(finding)
        ))
    })?;
    print_limits(findings, screen)
}

/// Prints the conditions of the known findings, and what the runs leave open about shared LVM.
fn print_limits(findings: &[Finding], screen: &mut Screen) -> Result<(), Misuse> {
    for Finding { word, original, .. } in findings {
        let Some(conditions) = confirmed::conditions(original) else { continue };
        screen.prose(&if findings.len() == 1 {
            format!("{conditions}\n")
        } else {
            format!("\n{word}: {conditions}\n")
        })?;
    }
    let tried = findings.iter().filter(|finding| finding.result.is_ok());
    // The longest text includes the others.
    let limits = tried.filter_map(|finding| confirmed::limits(&finding.original.scenario)).max_by_key(String::len);
    limits.map_or(Ok(()), |limits| screen.prose(&format!("{limits}\n")))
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
    let (first, other) = if began_with_real { (real, "the profile") } else { ("the profile", real) };
    let link = if finding.conclusion() == Conclusion::Confirmed { "and" } else { "but not the same" };
    format!("{}: {} with {first}, {link} with {other}", capitalised(conclusion_words(finding)), claim_words(finding))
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
fn print_sides(
    confirmation: &Confirmation,
    sides: &SideBySide,
    detail: Detail,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    for (side, verdict) in ["Profile", "sanlock"].into_iter().zip(&sides.verdicts) {
        screen.prose(&format!("{side}: {}\n", shown(&verdict.to_string())))?;
    }
    let rows_max = if detail.verbose { usize::MAX } else { ROWS };
    // Show the last answers before the violation, or before the first difference if the run was not confirmed. Leave
    // out repetitions. `--verbose` shows all.
    let first_difference =
        sides.answers.iter().position(Row::differs).filter(|_| confirmation.conclusion != Conclusion::Confirmed);
    let end = first_difference.filter(|_| !detail.verbose).map_or(sides.answers.len(), |index| index + 1);
    let mut answers: Vec<&Row> = sides.answers[..end].iter().collect();
    answers.dedup_by(|later, earlier| {
        !detail.verbose && (&later.subject, &later.found) == (&earlier.subject, &earlier.found)
    });
    let equal_of_all = |rows: &[Row]| format!("{} of {}", rows.iter().filter(|row| !row.differs()).count(), rows.len());
    screen.prose(&format!("\n{} answers are equal.\n", equal_of_all(&sides.answers)))?;
    screen.lines(&side_by_side_table("request", &answers[answers.len().saturating_sub(rows_max)..]))?;
    screen.prose(&format!(
        "\nAt the end, {} written sectors are equal, apart from times.\n",
        equal_of_all(&sides.sectors)
    ))?;
    let sectors = sides.sectors.iter().filter(|row| detail.verbose || row.differs());
    screen.lines(&side_by_side_table("sector", &sectors.take(rows_max).collect::<Vec<_>>()))
}

/// Formats rows as a table with a column for each daemon, and marks the rows in which the daemons differ with `!`.
/// Empty without rows.
fn side_by_side_table(title: &str, rows: &[&Row]) -> String {
    let cells = |row: &&Row| {
        let time = row.at.map(|at| format!("{:>4} s", at.0 / 1_000_000)).unwrap_or_default();
        let mark_and_time = format!("{}{time}", if row.differs() { '!' } else { ' ' });
        // Zero stands for the default, and only makes the table wider.
        vec![
            mark_and_time,
            row.subject.trim_end_matches(" io_timeout=0").to_owned(),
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
