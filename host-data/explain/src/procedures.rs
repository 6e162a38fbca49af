//! The procedures for shared LVM. Each command that leaselab advises for a lock service or a group's locks is here, and
//! nowhere else. Terminal, pages and manual print these steps, and emulated hosts run them.
//!
//! `procedures/table.rs` has the procedures, and `procedures/printed.rs` writes them for people.

mod printed;
mod table;
#[cfg(test)]
mod tests;

pub use printed::Instructions;
use std::ops::RangeInclusive;
pub use table::*;

/// The steps that reach one goal. They run in order, and end at the first that fails.
#[derive(Debug)]
#[non_exhaustive]
pub struct Procedure {
    /// The name for `leaselab explain`.
    pub name: &'static str,
    /// What the procedure achieves, as a sentence.
    pub purpose: &'static str,
    /// What an operator must know before the first step, and what to do if a step fails. Code is in backticks.
    pub caution: &'static str,
    /// The releases of LVM for which it works, each by the last number of 2.03.N. `u32::MAX` leaves a range open.
    pub releases: &'static [RangeInclusive<u32>],
    /// The releases of LVM with which it has worked on emulated hosts, such as `2.03.16`.
    pub tried: &'static [&'static str],
    /// Whether all hosts of the group run the steps together. Otherwise one host does.
    pub is_for_all_hosts: bool,
    /// Whether it starts or restarts a service, and so concerns all shared groups of the host.
    concerns_all_groups: bool,
    /// A scenario of the catalogue that follows the procedure in the simulation.
    pub scenario: Option<&'static str>,
    steps: fn(&Names) -> Vec<Step>,
}

impl Procedure {
    /// Returns the steps, with these names in their commands.
    pub fn steps(&self, names: &Names) -> Vec<Step> {
        (self.steps)(names)
    }

    /// Whether the procedure works with a release of LVM such as `2.03.16`. False for any other form of a version.
    pub fn works_with(&self, release: &str) -> bool {
        let number = release.strip_prefix("2.03.").and_then(|number| number.parse().ok());
        number.is_some_and(|number| self.releases.iter().any(|range| range.contains(&number)))
    }
}

impl PartialEq for Procedure {
    fn eq(&self, other: &Procedure) -> bool {
        self.name == other.name
    }
}

impl Eq for Procedure {}

/// Returns the procedure with this name.
pub fn named(name: &str) -> Option<&'static Procedure> {
    ALL.iter().copied().find(|procedure| procedure.name == name)
}

/// One step. A command is one line for a POSIX shell, and has failed if its exit status is not 0.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Step {
    /// Run a command.
    Run(String),
    /// Run a command on only one of the hosts, the same for each such step.
    RunOnOneHost(String),
    /// Run a command that changes nothing, and fails if the procedure must stop here.
    Check {
        /// What must be true.
        that: &'static str,
        /// The command.
        command: String,
    },
    /// End the VMs, containers and file systems that use the group's volumes on this host.
    EndUsers,
    /// Wait until all hosts have come this far.
    WaitForAllHosts,
    /// Write a file, and create its folder if that is missing. A later step sets its mode, if it needs one.
    Install {
        /// The absolute path.
        path: &'static str,
        /// Whole lines.
        content: String,
    },
}

impl Step {
    /// Returns the step as a script for a POSIX shell. `None`: no command does it.
    pub fn shell(&self) -> Option<String> {
        match self {
            Step::Run(command) | Step::RunOnOneHost(command) | Step::Check { command, .. } => Some(command.clone()),
            Step::Install { path, content } => {
                let (folder, _) = path.rsplit_once('/')?;
                Some(format!("mkdir -p {folder}\ncat > {path} <<'END'\n{content}END"))
            }
            Step::EndUsers | Step::WaitForAllHosts => None,
        }
    }
}

/// The values in the commands of a procedure. By default they are the placeholders VG, LV, SECONDS and DISK.
///
/// A name must be one that LVM allows. Such a name means nothing to a shell or to a selection of `dmsetup`, so the
/// commands need no quotes around it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Names {
    group: String,
    volumes: Vec<String>,
    timeout: String,
    disk: String,
}

impl Default for Names {
    fn default() -> Names {
        Names { group: "VG".into(), volumes: vec!["LV".into()], timeout: "SECONDS".into(), disk: "DISK".into() }
    }
}

impl Names {
    /// Sets the volume group. `None`: LVM allows no such name.
    pub fn group(self, group: &str) -> Option<Names> {
        is_name(group).then(|| Names { group: group.to_owned(), ..self })
    }

    /// Sets the volumes that this host has, or wants, exclusively. `None`: LVM does not allow one of the names.
    pub fn volumes(self, volumes: &[&str]) -> Option<Names> {
        let owned = volumes.iter().map(|volume| is_name(volume).then(|| (*volume).to_owned()));
        Some(Names { volumes: owned.collect::<Option<_>>()?, ..self })
    }

    /// Sets the io_timeout.
    pub fn timeout(self, seconds: u32) -> Names {
        Names { timeout: seconds.to_string(), ..self }
    }

    /// Sets the disk of a new group. `None`: it is no absolute path of plain names.
    pub fn disk(self, path: &str) -> Option<Names> {
        path.strip_prefix('/')?.split('/').all(is_name).then(|| Names { disk: path.to_owned(), ..self })
    }
}

/// Whether the text has only the characters that lvm(8) allows in a name, and does not look like an option.
fn is_name(text: &str) -> bool {
    let is_allowed = |char: char| char.is_ascii_alphanumeric() || "+_.-".contains(char);
    !text.is_empty() && !text.starts_with('-') && text.chars().all(is_allowed)
}
