//! Writes the findings into the manual.

use super::{ALL, Class};
use crate::markdown::{code, heading, row, with_code};
use model::history::Property;

/// The classes, each with its title and what it means.
const CLASSES: [(Class, &str, &str); 4] = [
    (Class::Bug, "Plain bugs", "sanlock or LVM breaks a promise of its manual, or a rule of its own."),
    (
        Class::LostProtection,
        "A lost protection",
        "A duplicate host id is an operator's error. But classic leases refuse the second host, and the manual of \
         3.9.5 says so.",
    ),
    (
        Class::Debatable,
        "Deliberate, or remote",
        "A maintainer may reply that this is intended, or that the fault is too unlikely.",
    ),
    (
        Class::Overridden,
        "After an overridden guard or a duplicate host id",
        "Each needs an overridden guard or an operator's mistake, though some also use a known bug.",
    ),
];

/// Returns the table of the findings in one class.
fn table(class: Class) -> String {
    let rows = ALL.iter().filter(|finding| finding.class == class).map(|finding| {
        let (what, needs) =
            (with_code(finding.what), with_code(&format!("{}.{}", finding.needs(), finding.untested())));
        let report = finding.report.map(|report| format!("; [report](reports/{report}.md)")).unwrap_or_default();
        row(&[&code(finding.scenario), &what, &needs, finding.clients.words(), &(finding.evidence() + &report)])
    });
    heading(&["scenario ", "what happens ", "it needs ", "clients ", "evidence "]) + &rows.collect::<String>()
}

/// Returns the table of remedies for the findings in which two hosts write to one volume.
pub fn with_volumes() -> String {
    let findings = ALL.iter().filter(|finding| finding.property == Property::ActiveVolume);
    let rows = findings.map(|finding| row(&[&code(finding.scenario), finding.prevention]));
    heading(&["scenario ", "what prevents it "]) + &rows.collect::<String>()
}

/// Returns sections of `docs/findings/evidence.md`: a table for each class, and the commands that repeat findings.
pub fn in_full() -> String {
    let mut text = String::new();
    for (class, title, meaning) in CLASSES {
        text += &format!("### {title}\n\n{meaning}\n\n{}\n", table(class));
    }
    text += "### Commands that were not run\n\n\
        **These commands destroy data, and can reset a host.** Use two test hosts A and B that run wdmd and sanlock, \
        and share an empty DISK.\n\
        For LVM, they have started the group VG with the inactive volume LV. A plain bug with neither a report nor \
        commands needs an I/O that fails or is slow at one exact step.\n";
    for finding in ALL.iter().filter(|finding| !finding.untried_commands.is_empty()) {
        text += &format!("\n{}:\n\n```text\n{}```\n", code(finding.scenario), finding.untried_commands);
    }
    text
}
