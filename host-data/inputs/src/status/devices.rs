//! Reads which logical volumes a host has active: from `dmsetup table`, or from the attributes in `lvs`.

use crate::lvm::lockspace_of;

/// What LVM appends to the name of a volume to name its hidden parts. Users cannot choose such names.
const PARTS: [&str; 16] = [
    "_cdata", "_cmeta", "_corig", "_cpool", "_cvol", "_wcorig", "_imeta", "_iorig", "_mimage", "_mlog", "_pmspare",
    "_rimage", "_rmeta", "_tdata", "_tmeta", "_vdata",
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
    vdo: Option<Vdo>,
}

/// The sectors that a VDO pool keeps before its volume by default, and as many behind it.
const VDO_HEADER: u64 = 1024;
/// Where the first volume on a disk begins by default, in sectors.
const FIRST_EXTENT: u64 = 2048;

/// A line of `dmsetup table` that may belong to VDO, and has no partner yet. Sizes are in sectors.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Vdo {
    Pool {
        length: u64,
    },
    /// A linear table that begins where a disk has LVM's own records.
    Volume {
        length: u64,
        offset: u64,
    },
}

impl Vdo {
    /// Reads a table from its start, its length and its target on.
    fn read(words: &[&str]) -> Option<Vdo> {
        match words {
            ["0", length, "vdo", ..] => Some(Vdo::Pool { length: length.parse().ok()? }),
            ["0", length, "linear", _, offset] => {
                let offset = offset.parse().ok().filter(|offset| *offset < FIRST_EXTENT)?;
                Some(Vdo::Volume { length: length.parse().ok()?, offset })
            }
            _ => None,
        }
    }
}

/// If the devices are a VDO pool and its volume, notes that the pool has the lock for both. The volume's table names its
/// pool only by a number that the output does not explain, so their sizes must tell.
fn pair_vdo(pool: &mut Device, volume: &mut Device) {
    let (Some(Vdo::Pool { length: whole }), Some(Vdo::Volume { length, offset })) = (pool.vdo, volume.vdo) else {
        return;
    };
    // A volume that was reduced no longer fills its pool.
    let fits =
        whole.checked_sub(length).is_some_and(|rest| rest == 2 * offset || offset == VDO_HEADER && rest > offset);
    if fits && pool.lockspace == volume.lockspace && volume.activity == Activity::Active {
        (pool.activity, volume.activity) = (Activity::Active, Activity::Dependent);
        (pool.vdo, volume.vdo) = (None, None);
    }
}

impl Device {
    fn new(group: &str, name: &str, activity: Activity) -> Option<Device> {
        let end = PARTS.iter().filter_map(|part| name.find(part)).min();
        let is_hidden = end.is_some() || name == "lvmlock" || name.starts_with("pvmove");
        let activity = if is_hidden && activity != Activity::Inactive { Activity::Unusable } else { activity };
        Some(Device {
            lockspace: lockspace_of(group)?,
            volume: name[..end.unwrap_or(name.len())].to_owned(),
            activity,
            vdo: None,
        })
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
            let Some(mut device) = Device::new(group, volume, activity) else { return true };
            device.vdo = Vdo::read(&line.split_whitespace().skip(1).collect::<Vec<_>>());
            if device.vdo.is_some() {
                for other in devices.iter_mut() {
                    pair_vdo(other, &mut device);
                    pair_vdo(&mut device, other);
                }
            }
            devices.push(device);
        }
        true
    }
}
