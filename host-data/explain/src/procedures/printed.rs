//! Writes a procedure for people.

use super::{Names, Procedure, Step};

impl Procedure {
    /// Says for which releases of LVM the procedure works, and with which it was tried, as a sentence.
    pub fn scope(&self) -> String {
        let ranges = self.releases.iter().map(|range| match (range.start(), range.end()) {
            (0, &u32::MAX) => "2.03".to_owned(),
            (0, last) => format!("up to 2.03.{last}"),
            (first, &u32::MAX) => format!("from 2.03.{first} on"),
            (first, last) => format!("2.03.{first} to 2.03.{last}"),
        });
        let tried = match self.tried {
            [] => "not tried on real hosts".to_owned(),
            releases => format!("tried on real hosts with {}", releases.join(" and ")),
        };
        format!("For LVM {}; {tried}.", ranges.collect::<Vec<_>>().join(" and "))
    }

    /// Returns the lines of a script for a person to follow. A step that is no command is a comment.
    pub fn script(&self, names: &Names) -> Vec<String> {
        let hosts = if self.is_for_all_hosts { "On all hosts" } else { "On one host" };
        let mut lines = vec![format!("# {hosts}, line by line. Stop at the first command that fails.")];
        for step in self.steps(names) {
            let comment = match &step {
                Step::Run(_) | Step::Install { .. } => None,
                Step::RunOnOneHost(_) => Some("Only on the first host:".to_owned()),
                Step::Check { that, .. } => Some(format!("Check that {that}:")),
                Step::EndUsers => Some("End the VMs, containers and file systems that use the volumes.".to_owned()),
                Step::WaitForAllHosts => Some("Wait until all hosts have come this far.".to_owned()),
            };
            lines.extend(comment.map(|comment| format!("# {comment}")));
            lines.extend(step.shell().iter().flat_map(|shell| shell.lines().map(str::to_owned)));
        }
        lines
    }
}
