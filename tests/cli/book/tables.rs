//! Runs the rows of tables that name a scenario or a world.

use super::commands::run;
use super::{Page, RENEW, scratch};
use crate::support::{is_deep, is_renewal, json, root, sample, unwrapped};
use reports::{findings, weak_points};
use scenarios::Scenario;
use std::collections::BTreeSet;
use text::number::grouped;

fn check(arguments: &str, promise: &str) {
    let output = run(root(), arguments);
    assert!(unwrapped(&output).contains(promise), "leaselab {arguments}: expected {promise:?} in\n{output}");
}

/// Returns the arguments of the page's `leaselab simulate NAME …` for one scenario.
fn simulate(page: &Page, name: &str) -> String {
    let (_, rest) = page.text.split_once("`leaselab simulate NAME").expect("the page has this command");
    format!("simulate {name}{}", rest.split('`').next().unwrap_or(rest))
}

#[test]
#[ignore = "slow"]
fn each_finding_shows_its_violation_and_its_conditions() {
    for finding in sample(findings::ALL, 10) {
        let (name, property) = (finding.scenario, finding.property);
        let profile = Scenario::named(name).expect("it is in the catalogue").sanlock_profile();
        check(
            &format!("simulate {name} --profile {profile} --property {property}"),
            &format!("{property} is violated"),
        );
        check(&format!("explain {name} --verbose"), &finding.conditions());
    }
}

#[test]
fn the_findings_of_the_readme_have_the_evidence_that_it_states() {
    let readme = Page::read("README.md");
    let of_libvirt = |row: &Vec<&str>| {
        reports::weak_points::all()
            .find(|bug| bug.program() == "libvirt" && row[0].split(' ').next() == Some(bug.scenario))
    };
    let (libvirt, rows): (Vec<_>, Vec<_>) =
        readme.table("What leaselab has found").into_iter().partition(|row| of_libvirt(row).is_some());
    for row in &libvirt {
        assert!(
            of_libvirt(row).is_some_and(|bug| !bug.real_daemons.is_empty()) && row[1].contains("reports/libvirt.md"),
            "{}",
            row[0]
        );
    }
    assert_eq!(rows.len(), findings::ALL.iter().filter(|finding| finding.report.is_some()).count());
    for row in rows {
        let finding =
            findings::ALL.iter().find(|finding| row[0].split(' ').next() == Some(finding.scenario)).expect(row[0]);
        assert!(finding.cluster.iter().any(|run| run.is_shown), "{}", row[0]);
        assert!(row[1].contains(&format!("reports/{}.md", finding.report.expect(row[0]))), "{}", row[0]);
    }
}

pub(crate) fn check_fault_model() {
    let page = Page::read("docs/concepts/fault-model.md");
    for row in page.table("Assumptions") {
        for example in row[4].split("`, `") {
            let is_world = example.starts_with("check-");
            let mut arguments = if is_world { format!("check {example}") } else { example.to_owned() };
            if row[3].starts_with("hardened` holds") {
                check(&arguments, if is_world { "No violation" } else { "No split brain" });
                arguments += " --profile sanlock_3_8_5";
            }
            check(&arguments, "is violated");
        }
    }
    // A cell with a whole command is run with the rest of its page.
    for row in page.table("Invariants").iter().filter(|row| !row[2].is_empty() && !row[2].contains(' ')) {
        check(&simulate(&page, row[2]).replace("PROPERTY", row[0]), &format!("{} is violated", row[0]));
    }
}

pub(crate) fn check_weak_points() {
    let page = Page::read("docs/concepts/weak-points.md");
    let all = Page::read("docs/reference/behaviours.md");
    let names = all.table("Behaviours").into_iter().filter_map(|row| Some(row[0].split_once("<br>`")?.1));
    let names = names.collect::<BTreeSet<_>>();
    assert!(names.len() > 15, "{names:?}");
    for name in names {
        let command = if name.starts_with("check-") { "check" } else { "simulate" };
        let profile = Scenario::named(name).expect("it is in the catalogue").sanlock_profile();
        check(&format!("{command} {name} --profile {profile}"), "is violated");
    }
    for row in page.table("The leases of sanlock 5") {
        let point = weak_points::all().find(|point| point.behaviour == row[1]).expect("it is a weak point");
        // One scenario may need a narrower kind of lease than its weak point does.
        let kind = row[2].split(',').next().unwrap_or_default();
        assert!(point.scope().contains(kind) || point.scope().ends_with("all leases"), "{row:?}");
        let property = if row[3] == "two owners" { "I-EX" } else { "I-RESIDUE" };
        let run = format!("simulate {} --profile sanlock_5_1 --property {property}", row[0]);
        check(&run, &format!("{property} is violated"));
    }
}

pub(crate) fn check_machines() {
    for row in Page::read("docs/internals/model-checker.md").table("Without leases") {
        check(&format!("check {} --verbose", row[2]), &format!(" {} steps", row[1]));
    }
    for row in Page::read("docs/concepts/virtual-machines.md").table("What leases do not prevent") {
        check(&format!("simulate {} --profile sanlock_3_8_5", row[0]), "is violated");
    }
    for row in Page::read("docs/internals/ovirt.md").table("What is often said") {
        check(&format!("simulate {} --verbose", row[2]), "1 of 1 verdicts as expected");
    }
}

/// Searches of a million states or more take too long even for the deep test.
#[test]
fn the_state_counts_without_a_reduction_are_current() {
    let (folder, page) = (scratch("reductions"), Page::read("docs/internals/measurements.md"));
    let most = if is_deep() || is_renewal() { 1_000_000 } else { 10_000 };
    for row in page.table("Reductions") {
        let world = Scenario::named(row[0]).expect("it is in the catalogue").text;
        let lines = world.lines().filter(|line| !line.starts_with("without =") && !line.starts_with("unique ="));
        std::fs::write(folder.join("world.toml"), lines.collect::<Vec<_>>().join("\n")).expect("it can be written");
        let mut found = row.iter().map(ToString::to_string).collect::<Vec<_>>();
        let options = ["", "--without completion", "--without partial_order", "--without memory"];
        for (states, option) in found[1..].iter_mut().zip(options) {
            if states.replace(',', "").parse::<u64>().is_ok_and(|states| states < most) {
                crate::support::run(&folder, &format!("check world.toml --bfs --json out.json {option}"), 0);
                *states = grouped(json(&folder.join("out.json"))["results"][0]["unique_states"].as_u64().unwrap());
            }
        }
        let [old, new] = [row.join(" | "), found.join(" | ")].map(|cells| format!("| {cells} |").replace("  ", " "));
        assert!(old == new || page.renew(&old, &new), "{}: expected {new}. {RENEW}", page.name);
    }
}

#[test]
#[ignore = "slow"]
fn the_command_of_each_finding_in_the_readme_shows_it() {
    for row in Page::read("README.md").table("What leaselab has found") {
        let headline = crate::support::run(crate::support::root(), &format!("simulate {} -q", row[0]), 0);
        let harms = ["Two hosts owned", "after host B had activated it", "Two copies of", "resumed from stale memory"];
        assert!(harms.iter().any(|harm| headline.contains(harm)), "{headline}");
    }
}
