//! Reads a file with the outputs of commands that show the state of a host, in any order: `sanlock client`, `lvmlockctl
//! -i`, `dmsetup table`, `lvs`, `vgs`, `hosted-engine --vm-status`, `virsh list` and `virsh dumpxml`.

use super::hosted::Agents;
use super::{Answers, Seen, Status, Unfamiliar};
use crate::claims::Witness;
use crate::head::{Line, bare, plain_spaces};
use crate::lvm::Lvm;
use crate::machines::{Definitions, VmLease, without_comments};
use crate::message::Message;
use crate::moment::Calendar;
use crate::read::{Document, Extent, read};
use crate::{Source, Unreadable};
use std::collections::{BTreeMap, BTreeSet};

/// What the outputs in one file say.
#[derive(Clone, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct Outputs {
    /// The outputs of `sanlock client status` and `gets`.
    pub statuses: Vec<Status>,
    /// The hosts in `host_status` and `gets -h 1`.
    pub seen: Vec<Seen>,
    /// Whether `gets -h 1` could not list the hosts of a lockspace.
    pub lacks_hosts: bool,
    /// The outputs of `lvmlockctl -i`, `dmsetup table`, `lvs` and `vgs`.
    pub lvm: Lvm,
    /// The witness that has printed nothing into this file.
    pub silent: Option<Witness>,
    /// When the outputs were collected, in seconds since 1970.
    pub dates: Vec<u64>,
    /// Whether there is an output of `virsh list`, even without a machine.
    has_list: bool,
    /// The output of `hosted-engine --vm-status`.
    pub hosted: Agents,
    /// The machines that `virsh list` calls running.
    pub running: BTreeSet<String>,
    /// The machines that `virsh dumpxml` defines, each with whether it has a `<lease>`.
    pub defined: BTreeMap<String, bool>,
    /// The `<lease>` elements that stand outside the definition of a machine.
    pub loose_leases: Vec<VmLease>,
    /// The lines of logs between the outputs.
    pub log: String,
    /// What was not known in the lines that were read.
    pub unfamiliar: BTreeSet<Unfamiliar>,
    /// The lines that were not read at all.
    pub extent: Extent,
}

impl Outputs {
    /// Reads a file, and keeps its text in memory while it does.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is no text.
    pub fn read(source: &Source) -> Result<Outputs, Unreadable> {
        let (mut all, mut definitions) = (Outputs::default(), Definitions::default());
        // The lines for the reader of sanlock's answers. The others are left empty, so that the numbers stay.
        let mut rest = String::new();
        let (mut in_list, mut is_whole_machine) = (false, false);
        for raw in without_comments(&source.read_text()?).lines() {
            let line = bare(raw);
            let line = plain_spaces(&line);
            if Definitions::is_xml(&line) {
                let mut leases = Vec::new();
                // The other reader reports a lease without its names.
                let _ = definitions.add(0, &line, &mut leases);
                is_whole_machine |= line.contains("<domain");
                if let Some(name) = definitions.machine().filter(|_| is_whole_machine) {
                    // Only the end of a definition shows that it has no lease.
                    if !leases.is_empty() || line.contains("</domain>") {
                        *all.defined.entry(name.to_owned()).or_default() |= !leases.is_empty();
                    }
                } else {
                    all.loose_leases.extend(leases);
                }
            }
            let is_taken = match &*line {
                "" => false,
                line if is_typed(line) => true,
                line if line == "hosts not ready" || line.starts_with("hosts error ") => {
                    all.lacks_hosts = true;
                    true
                }
                line if super::collected_at(line).is_some() => {
                    all.dates.extend(super::collected_at(line));
                    true
                }
                line if Line::read(line, &mut Calendar::default()).is_some() => all.add_to_log(raw),
                line if all.hosted.add(line) || all.lvm.locks.add(line) || all.add_listed(line, &mut in_list) => true,
                line if Answers::default().add(line).is_none() && Message::read(line).is_some() => all.add_to_log(raw),
                _ => false,
            };
            rest.extend([if is_taken { "" } else { raw }, "\n"]);
        }
        let Document { extent, hosts } = read(&Source::text(&source.name, None, rest), None, &mut |_| {})?;
        for crate::Records { answers, lvm, .. } in hosts.into_values() {
            all.lvm.absorb(lvm);
            // A sentence may begin with "daemon", too.
            let has_content =
                |status: &Status| Status { host_name: String::new(), ..status.clone() } != Status::default();
            all.statuses.extend(answers.statuses.into_iter().filter(has_content));
            all.seen.extend(answers.seen);
            all.unfamiliar.extend(answers.unfamiliar);
        }
        all.unfamiliar
            .extend(all.lvm.locks.unfamiliar.iter().cloned().chain(std::mem::take(&mut all.hosted.unfamiliar)));
        Ok(Outputs { extent, ..all })
    }

    /// Returns what an empty file says. `None`: its name has no command whose output can be empty.
    pub fn of_empty_file(path: &std::path::Path) -> Option<Outputs> {
        let name = path.file_name()?.to_string_lossy().replace("host_status", "hosts").replace("host-status", "hosts");
        let has = |words: &[&str]| name.split(['.', '-', '_']).any(|word| words.contains(&word));
        let is_status =
            has(&["status"]) && (has(&["sanlock"]) || name.starts_with("status") || name.contains(".status"));
        let silent = if has(&["lvmlockctl", "locks"]) {
            Some(Witness::Lvmlockd)
        } else if is_status {
            Some(Witness::Sanlock)
        } else {
            // A host without libvirt has no list of VMs.
            (has(&["virsh"]) && !has(&["dumpxml"])).then_some(Witness::Libvirt)
        };
        (silent.is_some() || has(&["hosts", "gets", "lvs", "vgs", "dmtable", "dmsetup", "virsh"]))
            .then(|| Outputs { silent, ..Outputs::default() })
    }

    /// Returns the witnesses that answer in this file without naming their host.
    pub fn witnesses(&self) -> impl Iterator<Item = Witness> {
        let answers = [
            (Witness::Lvmlockd, self.lvm.lockspaces().next().is_some()),
            (Witness::Kernel, self.lvm.has_table),
            (Witness::Lvs, !self.lvm.listed.is_empty()),
            (Witness::Libvirt, self.has_list),
        ];
        answers.into_iter().filter_map(|(witness, answers)| answers.then_some(witness))
    }

    /// Whether the file has none of these outputs.
    pub fn is_empty(&self) -> bool {
        let no_answers = self.statuses.is_empty() && self.seen.is_empty() && self.lvm.locks.groups.is_empty();
        let no_answers = no_answers && self.lvm.locks.given_up.is_empty();
        let no_agents = self.hosted.agents.is_empty() && !self.hosted.global_maintenance;
        // A line of a log may look like a row of `lvs` or `vgs`.
        let no_lvm = self.lvm.is_empty() || !self.lvm.has_table && self.extent.read * 2 < self.extent.lines;
        no_answers
            && no_agents
            && no_lvm
            && self.dates.is_empty()
            && !self.has_list
            && self.defined.is_empty()
            && self.loose_leases.is_empty()
    }

    /// Keeps a line of a log. Returns true.
    fn add_to_log(&mut self, line: &str) -> bool {
        self.log.extend([line, "\n"]);
        true
    }

    /// Reads a line of `virsh list`. Returns whether it is one. `in_list`: whether the previous line was one.
    fn add_listed(&mut self, line: &str, in_list: &mut bool) -> bool {
        const IDLE: [&str; 6] = ["paused", "shut off", "in shutdown", "crashed", "pmsuspended", "idle"];
        let row = line.split_once(' ').filter(|(id, _)| *in_list && (*id == "-" || id.parse::<u32>().is_ok()));
        *in_list = match row {
            Some((_, machine)) => match machine.strip_suffix(" running") {
                Some(name) => {
                    self.running.insert(name.to_owned());
                    true
                }
                None => IDLE.iter().any(|state| machine.ends_with(state)),
            },
            None => line == "Id Name State" || *in_list && line.bytes().all(|byte| byte == b'-'),
        };
        self.has_list |= *in_list;
        *in_list
    }
}

/// Whether a line is a prompt, alone or with a command that prints one of these outputs.
fn is_typed(line: &str) -> bool {
    let (prompt, command) = line.split_once(['#', '$']).unwrap_or(("", line));
    let command = command.trim_start().trim_start_matches("sudo ");
    let is_prompt = prompt.is_empty() || prompt.contains('@');
    is_prompt && (command.is_empty() || command.starts_with("lvmlockctl -") || command.starts_with("hosted-engine -"))
}
