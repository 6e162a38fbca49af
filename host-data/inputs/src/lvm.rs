//! Reads what LVM says about shared volume groups: the outputs of `lvmlockctl -i`, `lvs -o lv_name,lv_uuid` and `vgs -o
//! vg_name,vg_lock_args`, and the lines of lvmlockd and lvmlockctl in the system's log.
//!
//! A group is known by its lockspace, which is [`PREFIX`] and its name. The *kill path* is `lvmlockctl --kill`, which
//! sanlock runs when it gives the lockspace up.

use crate::status::devices::Device;
use crate::status::lvm::Locks;
use std::collections::{BTreeMap, BTreeSet};

/// What LVM puts before the name of a group to name its lockspace.
pub const PREFIX: &str = "lvm_";
/// The lengths of the parts of a UUID of LVM.
const UUID: [usize; 7] = [6, 4, 4, 4, 4, 4, 6];
/// The maximum length of a lockspace's name, in bytes.
const NAME_MAX: usize = 48;

/// What the files of one host say about LVM.
#[derive(Clone, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct Lvm {
    /// The outputs of `lvmlockctl -i`.
    pub locks: Locks,
    /// The lockspaces that lvmlockd and lvmlockctl name in the log.
    pub logged: BTreeSet<String>,
    /// When the kill path ran, in seconds of local time, and for which lockspace.
    pub kills: Vec<(f64, String)>,
    /// By lockspace, whether the last kill path had a kill command.
    pub kill_commands: BTreeMap<String, bool>,
    /// By lockspace, the choices of `vgchange --setlockargs`.
    pub lock_args: BTreeMap<String, BTreeSet<String>>,
    /// The volumes that `lvs` lists, by their UUIDs.
    pub volumes: BTreeMap<String, Listed>,
    /// The volumes whose attributes `lvs` lists.
    pub listed: Vec<Device>,
    /// The volumes in `dmsetup table`.
    pub mapped: Vec<Device>,
    /// Whether there is an output of `dmsetup table`, even without a volume.
    pub has_table: bool,
    /// Whether lvmlockctl could not connect to lvmlockd.
    pub is_down: bool,
    /// The titles of the columns in the last heading of `lvs` or `vgs`.
    titles: Vec<String>,
}

/// A volume in the output of `lvs`.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Listed {
    /// The name, without that of its group.
    pub name: String,
    /// The lockspace of its group. `None`: the output has no such column.
    pub lockspace: Option<String>,
}

/// Returns the lockspace of the group with this name. `None`: no shared group can have the name.
pub(crate) fn lockspace_of(group: &str) -> Option<String> {
    Some(format!("{PREFIX}{group}")).filter(|name| is_name(group) && name.len() <= NAME_MAX)
}

/// Whether LVM allows a text as the name of a group or a volume.
fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+_.-".contains(&byte))
}

fn is_uuid(word: &str) -> bool {
    word.split('-').map(str::len).eq(UUID)
}

impl Lvm {
    /// Reads a line of the output of a command. Returns whether it is one.
    pub(crate) fn add(&mut self, line: &str) -> bool {
        let is_mapped = Device::add_mapped(line, &mut self.mapped);
        self.has_table |= is_mapped;
        // Another reason, such as a lack of permission, says nothing about lvmlockd.
        let reason = line.strip_prefix("/run/lvm/lvmlockd.socket: connect failed: ");
        let is_down = matches!(reason, Some("Connection refused" | "No such file or directory"));
        self.is_down |= is_down;
        let is_error = is_down || self.is_down && line == "Cannot connect to lvmlockd.";
        is_mapped || is_error || self.locks.add(line) || self.add_report(line)
    }

    /// Reads a line of `lvs` or `vgs`, whose columns may have any separator. Returns whether it is one.
    fn add_report(&mut self, line: &str) -> bool {
        let words = || line.split([' ', '\t', ',', ';', ':', '|']).filter(|word| !word.is_empty());
        let has_attributes = line.contains("Attr") && words().any(|word| word == "LV");
        if has_attributes || line.contains("LV UUID") || line.contains("VLockArgs") {
            let line = line.replace("LV UUID", "UUID");
            self.titles =
                line.split([' ', '\t', ',', ';', ':', '|']).filter(|it| !it.is_empty()).map(Into::into).collect();
            return true;
        }
        // The lock_args of a group are a version, the lock volume, and the choices.
        if line.contains(".0:lvmlock") {
            let Some(lockspace) = words().next().and_then(lockspace_of).filter(|_| words().nth(1) != Some("lvmlock"))
            else {
                return false;
            };
            let choices = words().skip_while(|word| *word != "lvmlock").skip(1);
            self.lock_args.insert(lockspace, choices.map(str::to_owned).collect());
            return true;
        }
        // An empty cell shifts the columns behind it, but those of the names come first by default.
        let column = |title: &str| self.titles.iter().position(|it| it == title).and_then(|at| words().nth(at));
        let device = column("Attr").and_then(|attributes| Device::listed(column("VG")?, column("LV")?, attributes));
        let is_listed = device.is_some();
        self.listed.extend(device);
        let Some(uuid) = words().find(|word| is_uuid(word)) else { return is_listed };
        let words = words().collect::<Vec<_>>();
        let name = match words[..] {
            [one, two] => Some(if one == uuid { two } else { one }),
            _ => column("LV"),
        };
        // Hidden volumes are in brackets.
        let Some(name) = name.map(|name| name.trim_matches(['[', ']'])).filter(|name| is_name(name)) else {
            return false;
        };
        let lockspace = column("VG").filter(|_| words.len() > 2).and_then(lockspace_of);
        self.volumes.insert(uuid.to_owned(), Listed { name: name.to_owned(), lockspace });
        true
    }

    /// Reads a message of a program in the system's log. Returns whether it names a shared group.
    pub(crate) fn add_logged(&mut self, program: &str, at: f64, text: &str) -> bool {
        let mut words = text.split_whitespace();
        let group = match program {
            "lvmlockd" => {
                words.find_map(|word| word.strip_prefix(PREFIX)).map(|name| name.trim_end_matches([':', ',']))
            }
            "lvmlockctl" => words.skip_while(|word| *word != "VG").nth(1).map(|name| name.trim_end_matches('.')),
            _ => None,
        };
        let Some(lockspace) = group.and_then(lockspace_of) else { return false };
        if program == "lvmlockctl" && text.contains("ost access to ") {
            self.kills.push((at, lockspace.clone()));
            self.kill_commands.remove(&lockspace);
        } else if text.contains(" kill command ") {
            self.kill_commands.insert(lockspace.clone(), true);
        } else if text.starts_with("Immediately deactivate") {
            // This request also follows a kill command that has failed.
            self.kill_commands.entry(lockspace.clone()).or_insert(false);
        }
        self.logged.insert(lockspace);
        true
    }

    /// Adds what another file of the same host says.
    pub(crate) fn absorb(&mut self, other: Lvm) {
        self.locks.groups.extend(other.locks.groups);
        self.locks.given_up.extend(other.locks.given_up);
        self.logged.extend(other.logged);
        self.kills.extend(other.kills);
        self.kill_commands.extend(other.kill_commands);
        self.lock_args.extend(other.lock_args);
        self.volumes.extend(other.volumes);
        self.listed.extend(other.listed);
        self.mapped.extend(other.mapped);
        self.has_table |= other.has_table;
        self.is_down |= other.is_down;
    }

    /// Returns the lockspaces that the host's lvmlockd uses. Some may repeat.
    pub fn lockspaces(&self) -> impl Iterator<Item = &str> {
        self.locks
            .groups
            .iter()
            .filter_map(|group| group.lockspace.as_deref())
            .chain(self.logged.iter().map(|it| &**it))
    }

    /// Whether no file has said anything about LVM.
    pub fn is_empty(&self) -> bool {
        let no_devices = self.listed.is_empty() && !self.has_table;
        no_devices
            && !self.is_down
            && self.lockspaces().next().is_none()
            && self.lock_args.is_empty()
            && self.volumes.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "k3Jd9a-Q1xZ-7bPe-Lm2c-Vv0T-8sYu-Hn4WqR";

    #[test]
    fn names_are_read_from_any_columns_of_lvs() {
        for (text, lockspace) in [
            (format!("db {ID}"), None),
            (format!("LV UUID,LV\n{ID},db"), None),
            (format!("VG LV LV UUID\nvg1 db {ID}"), Some("lvm_vg1")),
            (format!("LV VG Attr LSize Pool Origin LV UUID\ndb vg1 -wi-a----- 1.00g {ID}"), Some("lvm_vg1")),
        ] {
            let mut lvm = Lvm::default();
            assert!(text.lines().all(|line| lvm.add(line)), "{text}");
            assert_eq!((&*lvm.volumes[ID].name, lvm.volumes[ID].lockspace.as_deref()), ("db", lockspace), "{text}");
        }
        assert!(!Lvm::default().add(&format!("cannot find the volume {ID}")));
    }

    #[test]
    fn the_log_shows_whether_there_is_a_kill_command() {
        let (lost, by_hand) = ("lvmlockd lost access to locks in VG a.b.", "Immediately deactivate LVs in VG a.b.");
        for (lines, has_command) in [
            (&[lost][..], None),
            (&[lost, by_hand], Some(false)),
            (&[lost, "Successful VG a.b kill command /bin/stop a.b"], Some(true)),
            (&[lost, "Failed to run VG a.b kill command /bin/stop a.b", by_hand], Some(true)),
        ] {
            let mut lvm = Lvm::default();
            assert!(lines.iter().all(|line| lvm.add_logged("lvmlockctl", 5.0, line)));
            assert_eq!((lvm.kills.len(), lvm.kill_commands.get("lvm_a.b").copied()), (1, has_command), "{lines:?}");
        }
    }
}
