//! Replaces the C functions with which a real sanlock finds out what its disks are, and reads small files such as those
//! of sysfs. The simulated kernel says which disks are block devices, and has the texts of the files.

use crate::call::{Call, DISKS, DeviceKind, SCSI_MAJOR, VOLUME_MAJOR};
use crate::channel::{ask, reply};
use crate::files::new_memory_file;
use crate::{Global, disks, text};

/// The SCSI disk that is disk N, or that lies beneath it, has this path, followed by N.
const SCSI_DISKS: &str = "/dev/sd";
const BLOCK_DEVICE: u32 = 0o060_660;
/// The places of `st_mode` and `st_rdev` in a `stat`, in bytes.
const MODE_AND_DEVICE: [usize; 2] = if cfg!(target_arch = "x86_64") { [24, 40] } else { [16, 32] };

/// The kernel's description of each disk that it was asked about.
static DESCRIPTIONS: [Global<Option<i64>>; 256] = [const { Global::new(None) }; 256];

/// Returns the result of [`Call::DescribeDisk`].
unsafe fn description(disk: u8) -> i64 {
    let known = &DESCRIPTIONS[usize::from(disk)];
    let description = known.get().unwrap_or_else(|| ask(Call::DescribeDisk, &[disk.into()], &[]));
    known.set(Some(description));
    description
}

/// Returns the sector size of a disk that is a block device. Zero: it is a plain file.
pub(crate) unsafe fn sector_size(disk: u8) -> u32 {
    description(disk) as u32
}

pub(crate) unsafe fn kind(disk: u8) -> DeviceKind {
    DeviceKind::ALL[(description(disk) >> 32) as usize]
}

/// Returns the disk whose SCSI disk has this path. `None`: the path is that of no SCSI disk.
pub(crate) fn scsi_disk_at(path: &[u8]) -> Option<u8> {
    core::str::from_utf8(path.strip_prefix(SCSI_DISKS.as_bytes())?).ok()?.parse().ok()
}

/// Returns the disk at a path. `None`: the path is that of no disk.
pub(crate) fn disk_at(path: &[u8]) -> Option<u8> {
    core::str::from_utf8(path.strip_prefix(DISKS.as_bytes())?).ok()?.parse().ok()
}

/// Whether the kernel decides if a file is at this path.
pub(crate) fn is_simulated_path(path: &[u8]) -> bool {
    path.starts_with(b"/sys/") || path.starts_with(b"/input/")
}

/// Opens a file in memory with the text of the kernel's reply to a call, and returns its descriptor. Fails as the C
/// library does if the kernel has no such text.
pub(crate) unsafe fn open_text(call: Call, path: &[u8]) -> i32 {
    if crate::with_errno(ask(call, &[], path)) < 0 {
        return -1;
    }
    let file = new_memory_file();
    disks::pwrite(file, reply().as_ptr(), reply().len(), 0);
    file
}

/// Changes the `facts` about the empty file of a disk to those of a block device, if the disk is one. Passes on the
/// `result` of the call that has filled them in.
unsafe fn describe(disk: Option<u8>, facts: *mut u8, result: i32) -> i32 {
    if let Some(disk) = disk.filter(|disk| result == 0 && sector_size(*disk) > 0) {
        facts.add(MODE_AND_DEVICE[0]).cast::<u32>().write(BLOCK_DEVICE);
        let major = if kind(disk) == DeviceKind::Volume { VOLUME_MAJOR } else { SCSI_MAJOR };
        facts.add(MODE_AND_DEVICE[1]).cast::<u64>().write(u64::from(major) << 8 | u64::from(disk));
    }
    result
}

replace! {
    fn stat(path: *const u8, facts: *mut u8) -> i32 {
        let original = original!(stat: fn(*const u8, *mut u8) -> i32);
        if is_simulated_path(text(path)) {
            // Any file of the sandbox will do in its place.
            let exists = crate::with_errno(ask(Call::FileText, &[], text(path))) == 0;
            return if exists { original(c"/dev/watchdog".as_ptr().cast(), facts) } else { -1 };
        }
        describe(disk_at(text(path)), facts, original(path, facts))
    }
    fn fstat(file: i32, facts: *mut u8) -> i32 {
        describe(disks::disk_of(file), facts, original!(fstat: fn(i32, *mut u8) -> i32)(file, facts))
    }

    // libblkid's probe of a disk, and the topology of the probe, are both its sector size.
    fn blkid_new_probe_from_filename(path: *const u8) -> usize {
        disk_at(text(path)).map_or(0, |disk| sector_size(disk) as usize)
    }
    fn blkid_probe_get_topology(probe: usize) -> usize { probe }
    fn blkid_probe_get_sectorsize(probe: usize) -> u32 { probe as u32 }
    fn blkid_topology_get_physical_sector_size(topology: usize) -> usize { topology }
    fn blkid_free_probe(probe: usize) -> () {}
}
