//! What the real sanlock and wdmd find on a simulated host beside their sockets and the data on their disks: the kinds
//! of the disks, small files, wdmd's marker, and wdmd's test scripts.

use super::call::Call;
use super::channel::Message;
use std::collections::BTreeMap;

const ENOENT: i64 = -2;
const EEXIST: i64 = -17;

/// The equipment of one host.
#[derive(Default)]
pub(crate) struct Equipment {
    /// The sector size of each disk that is a block device. The other disks are plain files.
    pub(crate) block_devices: BTreeMap<u8, u32>,
    /// The texts of the files in /sys and /input, by their paths.
    pub(crate) texts: BTreeMap<String, String>,
    /// Whether the marker exists by which wdmd knows that an earlier wdmd was not stopped cleanly.
    pub(crate) has_marker: bool,
    /// How a program ends that a process runs in its own place.
    pub(crate) script: Script,
}

/// How a program ends that is not run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Script {
    #[default]
    Succeeds,
    Fails,
    /// Only a signal ends it.
    Hangs,
}

impl Equipment {
    /// Answers a call about the equipment with a result and bytes. `None`: the call is about something else.
    pub(super) fn answer(&mut self, message: &Message) -> Option<(i64, Vec<u8>)> {
        let first = message.arguments[0];
        let result = match message.call {
            Call::DescribeDisk => self.block_devices.get(&(first as u8)).copied().unwrap_or(0).into(),
            Call::Marker if first != 0 && self.has_marker => EEXIST,
            Call::Marker => {
                self.has_marker = first != 0;
                0
            }
            Call::FileText => match self.texts.get(&*String::from_utf8_lossy(&message.bytes)) {
                Some(text) => return Some((0, text.clone().into_bytes())),
                None => ENOENT,
            },
            _ => return None,
        };
        Some((result, Vec::new()))
    }
}
