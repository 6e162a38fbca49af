//! Writes the findings into the manual.

use super::{ALL, Class, Finding};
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
        "A maintainer may answer that this is meant, or that the fault is too unlikely.",
    ),
    (
        Class::Overridden,
        "After an overridden guard or a duplicate host id",
        "These are no bugs of sanlock. They show what an operator's script or mistake can cost.",
    ),
];

/// Returns a table of findings. `has_prevention`: whether it says what prevents each, in place of its clients.
fn table(is_listed: impl Fn(&Finding) -> bool, has_prevention: bool) -> String {
    let rows = ALL.iter().filter(|finding| is_listed(finding)).map(|finding| {
        let fourth = if has_prevention { finding.prevention } else { finding.clients.words() };
        let (what, needs) =
            (with_code(finding.what), with_code(&format!("{}.{}", finding.needs(), finding.untested())));
        let report = finding.report.map(|report| format!("; [report](reports/{report}.md)")).unwrap_or_default();
        row(&[&code(finding.scenario), &what, &needs, fourth, &(finding.evidence() + &report)])
    });
    let fourth = if has_prevention { "what prevents it " } else { "clients " };
    heading(&["scenario ", "what happens ", "it needs ", fourth, "evidence "]) + &rows.collect::<String>()
}

/// Returns the table of `docs/findings/lvm.md`: the findings in which two hosts write to one volume.
pub fn with_volumes() -> String {
    table(|finding| finding.property == Property::ActiveVolume, true)
}

/// Returns sections of `docs/findings/evidence.md`: a table for each class, and the commands that repeat findings.
pub fn in_full() -> String {
    let mut text = String::new();
    for (class, title, meaning) in CLASSES {
        text += &format!("### {title}\n\n{meaning}\n\n{}\n", table(|finding| finding.class == class, false));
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
