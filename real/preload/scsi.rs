//! Lets a real sanlock send the SCSI command COMPARE AND WRITE to its disks (sanlock-5 §6), and replaces the functions
//! of libdevmapper with which it finds the SCSI disk beneath a logical volume.

use crate::call::{DeviceKind, SCSI_MAJOR, VOLUME_MAJOR, VOLUME_START};
use crate::crashes::fail;
use crate::{Global, devices, disks, with_errno};
use core::slice::{from_raw_parts, from_raw_parts_mut};

/// The `ioctl` that passes a SCSI command to a device.
pub(crate) const SG_IO: u64 = 0x2285;
const COMPARE_AND_WRITE: u8 = 0x89;

const ENOTTY: i64 = -25;
// The results of a compare-and-write in the simulated kernel.
const RESERVATION_CONFLICT: i64 = -52;
const MISCOMPARE: i64 = -84;
const UNSUPPORTED: i64 = -95;
const TIMED_OUT: i64 = -110;

/// Linux's `sg_io_hdr`, which describes one command and receives its outcome.
#[repr(C)]
pub(crate) struct Command {
    interface: i32,
    direction: i32,
    command_length: u8,
    sense_capacity: u8,
    vectors: u16,
    length: u32,
    data: *const u8,
    command: *const [u8; 16],
    sense: *mut u8,
    /// The time limit, in milliseconds.
    timeout: u32,
    flags: u32,
    number: i32,
    user: usize,
    status: u8,
    masked_status: u8,
    message_status: u8,
    sense_length: u8,
    host_status: u16,
    driver_status: u16,
}

impl Command {
    fn set_status(&mut self, status: u8) {
        (self.status, self.masked_status) = (status, status >> 1);
    }

    /// Ends the command with CHECK CONDITION, and sense data in the fixed format with this key and additional code.
    unsafe fn set_sense(&mut self, key: u8, code: u8) {
        const DRIVER_SENSE: u16 = 8;
        let sense = [0x70, 0, key, 0, 0, 0, 0, 10, 0, 0, 0, 0, code, 0, 0, 0, 0, 0];
        let length = sense.len().min(self.sense_capacity.into());
        from_raw_parts_mut(self.sense, length).copy_from_slice(&sense[..length]);
        (self.sense_length, self.driver_status) = (length as u8, DRIVER_SENSE);
        self.set_status(2);
    }
}

/// Carries out a command on the disk of a descriptor, and returns as `ioctl` does. Ends the process if the command is
/// anything but a COMPARE AND WRITE of one sector.
pub(crate) unsafe fn pass_through(file: i32, disk: u8, command: &mut Command) -> i32 {
    if !matches!(devices::kind(disk), DeviceKind::Scsi | DeviceKind::Volume) {
        return with_errno(ENOTTY);
    }
    let size = devices::sector_size(disk);
    let is_known = command.command_length == 16 && (*command.command)[0] == COMPARE_AND_WRITE;
    if !is_known || (*command.command)[13] != 1 || command.vectors != 0 || command.length != 2 * size {
        fail("it has sent a SCSI command that leaselab does not simulate");
    }
    // The data are the expected sector, and then the new one.
    let sector = command.command.cast::<u8>().add(2).cast::<[u8; 8]>().read();
    let (offset, data) =
        (i64::from_be_bytes(sector) * i64::from(size), from_raw_parts(command.data, 2 * size as usize));
    match disks::compare_and_write(file, disk, offset, data, i64::from(command.timeout) * 1_000) {
        1.. => {}
        // MISCOMPARE DURING VERIFY OPERATION, and ILLEGAL REQUEST with INVALID COMMAND OPERATION CODE.
        MISCOMPARE => command.set_sense(0x0e, 0x1d),
        UNSUPPORTED => command.set_sense(0x05, 0x20),
        RESERVATION_CONFLICT => command.set_status(0x18),
        // Linux's DID_TIME_OUT and DID_ERROR.
        TIMED_OUT => command.host_status = 3,
        _ => command.host_status = 7,
    }
    0
}

/// Writes a text with a NUL to `place`: `before`, a number in decimal, and `after`.
unsafe fn print_number(place: *mut u8, before: &[u8], number: u8, after: &[u8]) {
    let digits = [number / 100, number / 10 % 10, number % 10].map(|digit| b'0' + digit);
    let digits = &digits[usize::from(number < 100) + usize::from(number < 10)..];
    for (index, byte) in before.iter().chain(digits).chain(after).chain(&[0]).enumerate() {
        place.add(index).write(*byte);
    }
}

/// The logical volume that libdevmapper is asked about. No thread waits while it has a task, so one is enough.
static VOLUME: Global<Option<u8>> = Global::new(None);
/// The parameters of its target: the disk beneath it, and its first sector there.
static PARAMETERS: Global<[u8; 16]> = Global::new([0; 16]);

// `dm_get_next_target` spells these two numbers out. The table counts sectors of 512 bytes on any disk.
const _: () = assert!(SCSI_MAJOR == 8 && VOLUME_START == 2048 * 512);

replace! {
    // The kernel's name of a SCSI disk: see `devices::SCSI_DISKS`.
    fn dm_device_get_name(major: u32, minor: u32, prefers_kernel_name: i32, name: *mut u8, size: usize) -> i32 {
        let is_known = major == SCSI_MAJOR && size >= 6;
        if is_known {
            print_number(name, b"sd", minor as u8, b"");
        }
        is_known.into()
    }
    // A task reads the table of one device.
    fn dm_task_create(kind: i32) -> usize { 1 }
    fn dm_task_set_major_minor(task: usize, major: u32, minor: u32, falls_back: i32) -> i32 {
        VOLUME.set(Some(minor as u8).filter(|disk| major == VOLUME_MAJOR && devices::kind(*disk) == DeviceKind::Volume));
        1
    }
    fn dm_task_run(task: usize) -> i32 { VOLUME.get().is_some().into() }
    // Sets only the first field of the `dm_info`, which says that the device exists.
    fn dm_task_get_info(task: usize, exists: *mut i32) -> i32 {
        *exists = VOLUME.get().is_some().into();
        1
    }
    // The table has one linear target, which covers any disk.
    fn dm_get_next_target(task: usize, previous: usize, start: *mut u64, length: *mut u64, kind: *mut *const u8, parameters: *mut *const u8) -> usize {
        print_number(PARAMETERS.as_ptr().cast(), b"8:", VOLUME.get().unwrap_or(0), b" 2048");
        (*start, *length, *kind, *parameters) = (0, 1 << 40, c"linear".as_ptr().cast(), PARAMETERS.as_ptr().cast());
        0
    }
    fn dm_task_destroy(task: usize) -> () { VOLUME.set(None) }
}
