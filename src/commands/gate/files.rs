//! The table of a gate: one row for each of the user's files, with each limit beside what was measured.

use crate::terminal::screen::Screen;
use harness::internal::gate::checked::GateCheck;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use model::history::Property;
use remedies::cluster::clusters;
use reports::harm::{OF_SHARED_WRITERS, how_to_forbid};
use reports::price::{Failure, Fate};
use reports::results::CheckResult;
use reports::tested::has_ended_early;
use scenarios::origin::is_of_user;
use text::number::grouped;
use text::table::columns;
use tune::statement::product_of;

pub(super) fn has_row(check: &GateCheck<'_>) -> bool {
    is_of_user(check.scenario) && check.harm.has_runs()
}

/// Returns what each file does to a cluster that survives them all. Empty: a verdict is about something else or accepts a
/// violation, there are several clusters, or `only` one invariant was checked.
pub(super) fn survived(checked: &[GateCheck<'_>], only: Option<Property>) -> Vec<Failure> {
    let is_survived = |check: &GateCheck<'_>| {
        let is_plain_pass = !check.is_wrong() && check.judged.property.is_none() && !check.harm.has_shared_writers();
        let is_of_cluster = check.scenario.limits_harm() && product_of(check.scenario).is_some();
        has_row(check) && is_plain_pass && is_of_cluster && check.profile == checked[0].profile
    };
    if only.is_some() || !checked.iter().all(is_survived) {
        return Vec::new();
    }
    let numbers = clusters(&checked.iter().map(|check| check.scenario).collect::<Vec<_>>());
    if numbers.iter().any(|number| *number != numbers[0]) {
        return Vec::new();
    }
    let row = |check: &GateCheck<'_>| {
        Failure::new(check.scenario, Fate::of_pass(check.scenario, check.harm.toll().and(check.further_toll)), None)
    };
    checked.iter().map(row).collect()
}

/// Prints the table, and the lines that explain it. `only` is the one invariant that was checked, if there is one.
pub(super) fn print(
    checked: &[GateCheck<'_>],
    only: Option<Property>,
    is_left_out: &dyn Fn(&GateCheck<'_>) -> bool,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let files = checked.iter().filter(|check| has_row(check) && !is_left_out(check)).collect::<Vec<_>>();
    let Some(first) = files.first() else { return Ok(()) };
    let has_profiles = files.iter().any(|check| check.profile != first.profile);
    let name = |check: &GateCheck<'_>| match has_profiles {
        true => format!("{} ({})", shown(&check.scenario.name), check.profile),
        false => shown(&check.scenario.name).to_string(),
    };
    let cells = |check: &&GateCheck<'_>| {
        let own = [
            ("scenario", name(check)),
            ("result", result(check, checked).to_owned()),
            (
                "runs",
                grouped(if check.tested.accepted.is_some() && !check.is_wrong() {
                    check.tested.runs()
                } else {
                    check.judged.counts.seeds
                }),
            ),
            ("split brains", split_brains(check, checked, only)),
        ];
        own.into_iter().chain(check.harm.cells(check.scenario, check.further_toll)).collect::<Vec<_>>()
    };
    let rows = files.iter().map(cells).collect::<Vec<_>>();
    let used =
        (0..rows[0].len()).filter(|column| rows.iter().any(|row| !row[*column].1.is_empty())).collect::<Vec<_>>();
    // A title that ends in a blank aligns its column to the left.
    let titles = used.iter().map(|column| format!("{} ", rows[0][*column].0)).collect::<Vec<_>>();
    let rows = rows.iter().map(|row| used.iter().map(|column| row[*column].1.clone()).collect()).collect::<Vec<_>>();
    let table = columns(&titles.iter().map(String::as_str).collect::<Vec<_>>(), &rows);
    screen.table(&format!("\n{table}"))?;

    let mut text = "\n".to_owned();
    let cut_short = files.iter().filter(|check| has_ended_early(&check.judged, &check.tested)).map(|check| name(check));
    if let names @ [_, ..] = &cut_short.collect::<Vec<_>>()[..] {
        text += &format!("The runs end at a violation, so {} may do more harm than this.\n", names.join(", "));
    }
    let has_several = files.iter().any(|check| check.scenario.name != first.scenario.name);
    let passed = files.iter().filter(|check| !check.is_wrong());
    if passed.clone().any(|check| check.harm.has_shared_writers()) {
        text += &format!("Two hosts wrote to a volume that both had active. {OF_SHARED_WRITERS}\n");
    }
    if titles.iter().any(|title| title == "lost leases ") {
        text +=
            "In the runs with lost leases, a host could not renew and gave its leases up, but nothing was killed.\n";
    }
    screen.prose(&(text + &how_to_forbid(passed.map(|check| (&check.harm, check.scenario)), has_several)))
}

/// Returns all verdicts about the file of `check`. A search or a budget adds some of its own.
fn of_same_file<'a, 'b>(check: &'a GateCheck<'b>, all: &'a [GateCheck<'b>]) -> impl Iterator<Item = &'a GateCheck<'b>> {
    all.iter().filter(|it| (&it.scenario.file, it.profile) == (&check.scenario.file, check.profile))
}

/// Empty for a plain pass.
fn result<'a>(check: &GateCheck<'a>, all: &[GateCheck<'a>]) -> &'static str {
    match of_same_file(check, all).any(GateCheck::is_wrong) {
        true => "FAILED",
        false if check.judged.property.is_some() => "accepted",
        false => "",
    }
}

fn split_brains<'a>(check: &GateCheck<'a>, all: &[GateCheck<'a>], only: Option<Property>) -> String {
    let is_split_brain = |id: &str| Property::from_id(id).is_some_and(|it| it.rule().is_split_brain);
    let has_one = |judged: &CheckResult| {
        judged.violations.iter().map(|it| &it.property).chain(&judged.property).any(|it| is_split_brain(it))
    };
    let is_found = of_same_file(check, all).any(|it| has_one(&it.judged));
    match check.tested.accepted.as_ref().map_or(0, |accepted| accepted.split_brains) {
        runs @ 1.. if !check.is_wrong() => grouped(runs),
        _ if is_found => "found".to_owned(),
        _ if only.is_some_and(|it| !it.rule().is_split_brain) => "not checked".to_owned(),
        runs => grouped(runs),
    }
}
