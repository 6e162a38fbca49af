//! Reads which logical volumes a host has active: from `dmsetup table`, or from the attributes in `lvs`.

use crate::lvm::lockspace_of;

/// What LVM appends to the name of a volume to name its hidden parts. Users cannot choose such names.
const PARTS: [&str; 15] = [
    "_cdata", "_cmeta", "_corig", "_cpool", "_cvol", "_wcorig", "_iorig", "_mimage", "_mlog", "_pmspare", "_rimage",
    "_rmeta", "_tdata", "_tmeta", "_vdata",
];

/// How a host uses a logical volume.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Activity {
    /// It has no device.
    Inactive,
    /// It is active, and needs its own lock.
    Active,
    /// It is active under the lock of another volume: its pool or its origin.
    Dependent,
    /// It has a device that users cannot write to: a hidden part, or a table that fails all I/O.
    Unusable,
}

/// A logical volume on one host. A volume with several segments or parts has one for each.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Device {
    /// The lockspace that its group has if it is shared.
    pub lockspace: String,
    /// The name, without that of its group.
    pub volume: String,
    /// How the host uses it.
    pub activity: Activity,
}

impl Device {
    fn new(group: &str, name: &str, activity: Activity) -> Option<Device> {
        let end = PARTS.iter().filter_map(|part| name.find(part)).min();
        let is_hidden = end.is_some() || name == "lvmlock" || name.starts_with("pvmove");
        let activity = if is_hidden && activity != Activity::Inactive { Activity::Unusable } else { activity };
        Some(Device { lockspace: lockspace_of(group)?, volume: name[..end.unwrap_or(name.len())].to_owned(), activity })
    }

    /// Reads the cells of a row of `lvs`. `None`: `attributes` is something else.
    pub(crate) fn listed(group: &str, name: &str, attributes: &str) -> Option<Device> {
        let &[kind, b'w' | b'r' | b'R' | b'-', _, _, state, _, _, _, _, _] = attributes.as_bytes() else { return None };
        let activity = match (kind, state) {
            (_, b'X') => return None,
            (_, b'-') => Activity::Inactive,
            (_, b'd' | b'i') => Activity::Unusable,
            (b'V' | b'v' | b's' | b'S', _) => Activity::Dependent,
            _ => Activity::Active,
        };
        Device::new(group, name.trim_matches(['[', ']']), activity)
    }

    /// Reads a line of `dmsetup table`, and adds its device if that is named like a logical volume. Returns whether it
    /// is such a line.
    pub(crate) fn add_mapped(line: &str, devices: &mut Vec<Device>) -> bool {
        let mut words = line.split_whitespace();
        let Some(name) = words.next().and_then(|name| name.strip_suffix(':')) else {
            return line == "No devices found";
        };
        let has_sectors = words.by_ref().take(2).all(|word| word.parse::<u64>().is_ok());
        let is_target = |word: &&str| has_sectors && word.starts_with(|char: char| char.is_ascii_lowercase());
        let Some(target) = words.next().filter(is_target) else { return false };
        // A dash separates group, volume and layer. A dash within a name is doubled.
        let parts = name.replace("--", "/").split('-').map(|part| part.replace('/', "-")).collect::<Vec<_>>();
        if let [group, volume, layer @ ..] = &parts[..] {
            let activity = match target {
                "crypt" | "multipath" => return true,
                _ if !layer.is_empty() => Activity::Unusable,
                "error" | "zero" => Activity::Unusable,
                "thin" | "snapshot" => Activity::Dependent,
                _ => Activity::Active,
            };
            devices.extend(Device::new(group, volume, activity));
        }
        true
    }
}
