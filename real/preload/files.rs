//! Replaces the C functions for files and descriptors in the real sanlock and wdmd. Sockets, pipes and the watchdog
//! device belong to the simulated kernel: `post` sends that kernel a call, and `ask` also waits for the reply. A new
//! file is in memory and has no name.
//!
//! In `replace!`, a function with `where (...)` is replaced only if that condition holds. Otherwise the original runs.

use crate::call::{Call, FIRST_DESCRIPTOR, FOR_EVER, Mishap};
use crate::channel::{WRITABLE, ask, post, reply};
use crate::devices::{disk_at, is_simulated_path, open_text, scsi_disk_at};
use crate::mishaps::strikes;
use crate::premises::{self, bit_of};
use crate::{Global, disks, process, scsi, text, with_errno};
use core::slice::from_raw_parts;

const EINTR: i64 = -4;
const EIO: i64 = -5;
const EMFILE: i64 = -24;
const ENOTTY: i64 = -25;
const O_CREAT: i32 = 0o100;
const O_EXCL: i32 = 0o200;
const STDOUT: i32 = 1;
const O_NONBLOCK: i32 = 0o4000;
pub(crate) const F_SETFL: i32 = 4;
/// The second byte of each request to a watchdog device.
const WATCHDOG_IOCTL_BASE: u8 = b'W';
const SO_PEERCRED: i32 = 17;
const SYS_MEMFD_CREATE: i64 = if cfg!(target_arch = "x86_64") { 319 } else { 279 };

unsafe extern "C" {
    fn fdopen(file: i32, mode: *const u8) -> usize;
}

/// The descriptors of the watchdog device and of connections to wdmd, one bit for each of the first simulated ones.
/// Their messages are so short that calls on them neither wait nor are cut.
static TO_WATCHDOG: Global<u128> = Global::new(0);
/// The descriptor with which the watchdog device was opened last.
static DEVICE: Global<i32> = Global::new(-1);

/// Whether a mishap of this kind strikes a call on a connection between sanlock and a client.
unsafe fn strikes_connection(file: i32, mishap: Mishap) -> bool {
    TO_WATCHDOG.get() & bit_of(file) == 0 && strikes(mishap)
}

unsafe fn strikes_watchdog(file: i32) -> bool {
    TO_WATCHDOG.get() & bit_of(file) != 0 && strikes(Mishap::Watchdog)
}

unsafe fn open_watchdog() -> i32 {
    let file = if strikes(Mishap::Watchdog) { with_errno(EIO) } else { ask_with_errno(Call::OpenWatchdog, 0) };
    TO_WATCHDOG.set(TO_WATCHDOG.get() | bit_of(file));
    if file >= 0 {
        DEVICE.set(file);
    }
    file
}

/// Applies the flags of `socket` or `accept4` to their result, and returns it. SOCK_NONBLOCK has the value of O_NONBLOCK.
unsafe fn with_socket_flags(file: i32, flags: i32) -> i32 {
    if file >= 0 && flags & O_NONBLOCK != 0 {
        ask(Call::SetNonBlocking, &[file.into(), O_NONBLOCK.into()], &[]);
    }
    file
}

/// Asks the kernel for a new descriptor like [`ask_with_errno`], unless the process is to run out of descriptors.
unsafe fn new_descriptor(call: Call, argument: i32) -> i32 {
    if strikes(Mishap::Descriptor) { with_errno(EMFILE) } else { ask_with_errno(call, argument) }
}

/// Receives from a simulated descriptor. The bytes come with the kernel's reply.
unsafe fn receive(file: i32, bytes: *mut u8, length: usize, flags: i32) -> isize {
    if strikes_watchdog(file) {
        return with_errno(EIO) as isize;
    }
    let result = ask(Call::Receive, &[file.into(), length as i64, flags.into()], &[]);
    bytes.copy_from(reply().as_ptr(), reply().len());
    with_errno(result) as isize
}

/// Sends to a simulated descriptor. After one success, further bytes for it need no reply of their own.
unsafe fn transmit(file: i32, bytes: *const u8, length: usize) -> isize {
    if strikes_watchdog(file) {
        return with_errno(EIO) as isize;
    }
    let bytes = if bytes.is_null() { &[] } else { from_raw_parts(bytes, length) };
    if WRITABLE.get() == Some(file) {
        post(Call::SendMore, &[file.into()], bytes);
        return length as isize;
    }
    let result = ask(Call::Send, &[file.into()], bytes);
    WRITABLE.set((result >= 0).then_some(file));
    with_errno(result) as isize
}

/// Whether a descriptor belongs to the simulated kernel.
fn is_simulated(file: i32) -> bool {
    file >= FIRST_DESCRIPTOR
}

/// Creates a file in memory without a name, and returns its descriptor.
pub(crate) unsafe fn new_memory_file() -> i32 {
    crate::threads::syscall(SYS_MEMFD_CREATE, c"".as_ptr() as i64, 0, 0, 0, 0, 0) as i32
}

/// Sends the kernel a call with one argument, and returns its result as the C library does: a failure is -1 and sets
/// errno. A call that needs no argument gets 0.
unsafe fn ask_with_errno(call: Call, argument: i32) -> i32 {
    with_errno(ask(call, &[argument.into()], &[]))
}

replace! {
    // Opens a file. Notes which disk a descriptor is for, simulates the watchdog device, and creates new files in
    // memory.
    fn open(path: *const u8, flags: i32, mode: u32) -> i32 {
        let original = original!(open: fn(*const u8, i32, u32) -> i32);
        if let Some(disk) = scsi_disk_at(text(path)) {
            // Any file of the sandbox supplies a descriptor.
            return disks::remember_scsi_disk(open(c"/disks/0".as_ptr().cast(), flags, mode), disk);
        }
        match disk_at(text(path)) {
            Some(_) if strikes(Mishap::Descriptor) => with_errno(EMFILE),
            // The empty file is opened read-only, and only supplies a descriptor.
            disk @ Some(_) => disks::remember_disk(premises::note_disk(original(path, 0, 0), flags), disk),
            None if is_simulated_path(text(path)) => open_text(Call::FileText, text(path)),
            None if text(path) == b"/dev/watchdog" => open_watchdog(),
            None if text(path).ends_with(b".gcda") => crate::channel::open_counters(text(path)),
            None if flags & O_CREAT != 0 => new_memory_file(),
            None => original(path, flags, mode),
        }
    }
    // Other names of `open` in the C library.
    fn open64(path: *const u8, flags: i32, mode: u32) -> i32 { open(path, flags, mode) }
    fn __open_2(path: *const u8, flags: i32) -> i32 { open(path, flags, 0) }
    // For writing, opens a new file in memory. For reading, opens one with the kernel's text if it has the file.
    fn fopen(path: *const u8, mode: *const u8) -> usize {
        let file = match text(path) {
            _ if *mode != b'r' => new_memory_file(),
            path if path.ends_with(b"/sanlock.conf") => open_text(Call::Configuration, &[]),
            path if is_simulated_path(path) => open_text(Call::FileText, path),
            _ => return original!(fopen: fn(*const u8, *const u8) -> usize)(path, mode),
        };
        if file < 0 { 0 } else { fdopen(file, mode) }
    }
    fn fopen64(path: *const u8, mode: *const u8) -> usize { fopen(path, mode) }
    // wdmd uses shared memory only as a marker that outlasts it.
    fn shm_open(name: usize, flags: i32, mode: u32) -> i32 {
        if ask_with_errno(Call::Marker, 1) < 0 && flags & O_EXCL != 0 { -1 } else { new_memory_file() }
    }
    fn shm_unlink(name: usize) -> i32 { ask_with_errno(Call::Marker, 0) }
    // These only report the call. The sandbox is read-only.
    fn unlink(path: *const u8) -> i32 { process::set_up("unlink", path) }
    fn mkdir(path: *const u8, mode: u32) -> i32 { process::set_up("mkdir", path) }
    fn chmod(path: *const u8, mode: u32) -> i32 { process::set_up("chmod", path) }
    fn chown(path: *const u8, user: u32, group: u32) -> i32 { process::set_up("chown", path) }

    fn socket(family: i32, kind: i32, protocol: i32) -> i32 {
        let file = new_descriptor(Call::Socket, 0);
        premises::check_socket(file, family, kind);
        with_socket_flags(file, kind)
    }
    // Passes the path in the `sockaddr_un` to the kernel. It follows the two bytes of the address family.
    fn bind(file: i32, address: *const u8, length: u32) -> i32 {
        with_errno(ask(Call::Bind, &[file.into()], text(address.add(2))))
    }
    // Passes the path in the `sockaddr_un` to the kernel, as `bind` does.
    fn connect(file: i32, address: *const u8, length: u32) -> i32 {
        if text(address.add(2)).ends_with(b"/wdmd.sock") {
            TO_WATCHDOG.set(TO_WATCHDOG.get() | bit_of(file));
        } else {
            premises::note_connection_to_sanlock(file);
        }
        with_errno(if strikes_watchdog(file) { EIO } else { ask(Call::Connect, &[file.into()], text(address.add(2))) })
    }
    // Does nothing and reports success: `bind` has already made the socket listen.
    fn listen(file: i32, backlog: i32) -> i32 { 0 }
    // These two return the next connection, and leave the peer's address unset.
    fn accept(file: i32, address: usize, length: usize) -> i32 { accept4(file, address, length, 0) }
    fn accept4(file: i32, address: usize, length: usize, flags: i32) -> i32 {
        premises::check_is_only_daemon();
        with_socket_flags(new_descriptor(Call::Accept, file), flags)
    }
    // Ignores all options, and reports success.
    fn setsockopt(file: i32, level: i32, option: i32, value: usize, length: u32) -> i32 { 0 }
    // Returns the credentials of the peer: its process id, and user and group 0 (root).
    fn getsockopt(file: i32, level: i32, option: i32, value: *mut [i32; 3], length: usize) -> i32 where (option == SO_PEERCRED) {
        *value = [ask_with_errno(Call::Peer, file), 0, 0];
        0
    }
    // Makes a simulated pipe. The kernel returns both descriptors in one number.
    fn pipe2(pair: *mut [i32; 2], flags: i32) -> i32 {
        if strikes(Mishap::Descriptor) {
            return with_errno(EMFILE);
        }
        let both = ask(Call::Pipe, &[(flags & O_NONBLOCK).into()], &[]);
        *pair = [both as i32, (both >> 32) as i32];
        0
    }
    // Makes a simulated eventfd, whose count always begins at 0.
    fn eventfd(value: u32, flags: i32) -> i32 { new_descriptor(Call::Counter, flags & O_NONBLOCK) }
    // These two transfer the eight bytes of an eventfd's count. They return 0, or -1 after a failure.
    fn eventfd_read(file: i32, value: *mut u8) -> i32 { read(file, value, 8).min(0) as i32 }
    fn eventfd_write(file: i32, value: u64) -> i32 { write(file, value.to_ne_bytes().as_ptr(), 8).min(0) as i32 }

    fn recv(file: i32, bytes: *mut u8, length: usize, flags: i32) -> isize {
        const MSG_DONTWAIT: i32 = 0x40;
        if flags & MSG_DONTWAIT == 0 && strikes_connection(file, Mishap::Interrupt) {
            return with_errno(EINTR) as isize;
        }
        receive(file, bytes, length, flags)
    }
    // The `recv` of fortified builds. If the buffer of `size` bytes is too small, the original ends the process.
    fn __recv_chk(file: i32, bytes: *mut u8, length: usize, size: usize, flags: i32) -> isize where (length <= size) {
        recv(file, bytes, length, flags)
    }
    fn send(file: i32, bytes: *const u8, length: usize, flags: i32) -> isize {
        if strikes_connection(file, Mishap::Interrupt) {
            return with_errno(EINTR) as isize;
        }
        if strikes_connection(file, Mishap::End) {
            transmit(file, bytes, length / 2);
            process::end(1);
        }
        let is_short = length > 1 && strikes_connection(file, Mishap::ShortSend);
        transmit(file, bytes, if is_short { length / 2 } else { length })
    }
    fn read(file: i32, bytes: *mut u8, length: usize) -> isize where (is_simulated(file) || disks::disk_of(file).is_some()) {
        if is_simulated(file) { receive(file, bytes, length, 0) } else { disks::pread(file, bytes, length, disks::advance(file, length)) }
    }
    // The `read` of fortified builds, like `__recv_chk`.
    fn __read_chk(file: i32, bytes: *mut u8, length: usize, size: usize) -> isize where (length <= size) {
        read(file, bytes, length)
    }
    fn write(file: i32, bytes: *const u8, length: usize) -> isize where (is_simulated(file) || file == STDOUT || disks::disk_of(file).is_some()) {
        match file {
            STDOUT => process::print(STDOUT as usize, bytes, length) as isize,
            _ if is_simulated(file) => transmit(file, bytes, length),
            _ => disks::pwrite(file, bytes, length, disks::advance(file, length)),
        }
    }
    // Lets the kernel wait for the descriptors, copies `revents` back from its reply, and returns how many are ready.
    fn poll(files: *mut u8, count: usize, millis: i32) -> i32 {
        if strikes(Mishap::Interrupt) {
            return with_errno(EINTR);
        }
        let limit = if millis < 0 { FOR_EVER } else { i64::from(millis) * 1_000 };
        let ready = ask(Call::Poll, &[limit], if count == 0 { &[] } else { from_raw_parts(files, count * 8) });
        // A `pollfd` has 8 bytes, and `revents` is the last two. Another thread may have changed the other fields
        // meanwhile.
        for (index, entry) in reply().chunks(8).enumerate() {
            files.add(8 * index + 6).copy_from(entry[6..].as_ptr(), 2);
        }
        with_errno(ready)
    }
    // The `poll` of fortified builds. `size` is that of the array, which the compiler knows.
    fn __poll_chk(files: *mut u8, count: usize, millis: i32, size: usize) -> i32 { poll(files, count, millis) }
    fn dup(file: i32) -> i32 where (is_simulated(file)) { new_descriptor(Call::Duplicate, file) }
    // Closes a simulated descriptor without waiting for a reply.
    fn close(file: i32) -> i32 {
        premises::note_close(file);
        if !is_simulated(file) {
            return original!(close: fn(i32) -> i32)(disks::remember_disk(file, None));
        }
        TO_WATCHDOG.set(TO_WATCHDOG.get() & !bit_of(file));
        WRITABLE.set(None);
        post(Call::Close, &[file.into()], &[]);
        0
    }
    // Passes O_NONBLOCK of an F_SETFL to the kernel. Any other command on a simulated descriptor only returns 0.
    fn fcntl(file: i32, command: i32, argument: i64) -> i32 {
        premises::note_control(file, command, argument);
        if !is_simulated(file) {
            return original!(fcntl: fn(i32, i32, i64) -> i32)(file, command, argument);
        }
        let arguments = [file.into(), argument & i64::from(O_NONBLOCK)];
        if command == F_SETFL { with_errno(ask(Call::SetNonBlocking, &arguments, &[])) } else { 0 }
    }
    fn fcntl64(file: i32, command: i32, argument: i64) -> i32 { fcntl(file, command, argument) }
    // Passes a SCSI command to a disk. Or controls the watchdog device, and stores its timeout in the argument.
    fn ioctl(file: i32, request: u64, argument: *mut u8) -> i32 where (is_simulated(file) || request == scsi::SG_IO) {
        if request == scsi::SG_IO {
            let Some(disk) = disks::disk_of(file) else { return with_errno(ENOTTY) };
            return scsi::pass_through(file, disk, &mut *argument.cast());
        }
        if file != DEVICE.get() || (request >> 8) as u8 != WATCHDOG_IOCTL_BASE {
            return with_errno(ENOTTY);
        }
        if strikes_watchdog(file) {
            return with_errno(EIO);
        }
        let seconds = argument.cast::<i32>();
        let given = seconds.as_ref().map_or(0, |seconds| i64::from(*seconds));
        // The lowest byte of the request is its number. The kernel returns the timeout, but `ioctl` returns 0.
        let result = with_errno(ask(Call::ControlWatchdog, &[(request & 0xff) as i64, given], &[]));
        if let Some(seconds) = seconds.as_mut().filter(|_| result > 0) {
            *seconds = result;
        }
        result.min(0)
    }
}
