//! Writes the procedures for shared LVM into the manual.

use crate::markdown::{code, with_code};
use explain::procedures::{ALL, Names, Procedure};

/// Returns a section of `docs/reference/lvm-procedures.md` for each procedure.
pub fn document() -> String {
    ALL.map(|procedure| format!("### {}\n\n{}", procedure.name, described(procedure))).join("\n")
}

/// Returns the purpose, the releases and the steps of one procedure.
fn described(procedure: &Procedure) -> String {
    let simulated = procedure.scenario.map(|scenario| format!(" Simulated in {}.", code(scenario)));
    format!(
        "{} {}{}\n\n{}\n\n```sh\n{}\n```\n",
        procedure.purpose,
        procedure.scope(),
        simulated.unwrap_or_default(),
        with_code(procedure.caution),
        procedure.script(&Names::default()).join("\n")
    )
}
