//! Wraps the calls of the real Linux kernel that the standard library lacks. They build the sandbox in which the real
//! sanlock runs, pass sockets into it, and pin threads to a processor. The numbers are those of x86-64 and AArch64.

#![allow(unsafe_code)]

use super::passing;
use std::ffi::{CString, c_char};
use std::fs::File;
use std::io::{Error, Result};
use std::os::fd::{AsRawFd, FromRawFd as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net::UnixStream;
use std::path::Path;

/// A set of processors, one bit for each.
pub(super) type Processors = [u64; 16];

/// The functions of the C library.
mod c {
    use super::{Processors, c_char};

    unsafe extern "C" {
        pub(super) safe fn unshare(flags: i32) -> i32;
        pub(super) safe fn geteuid() -> u32;
        pub(super) safe fn getegid() -> u32;
        pub(super) safe fn setpgid(id: i32, group: i32) -> i32;
        pub(super) safe fn personality(flags: u64) -> i32;
        pub(super) safe fn sched_getcpu() -> i32;
        pub(super) safe fn _exit(status: i32) -> !;
        pub(super) safe fn waitpid(id: i32, status: &mut i32, options: i32) -> i32;
        pub(super) safe fn setrlimit(which: i32, limits: &[u64; 2]) -> i32;
        pub(super) fn memfd_create(name: *const c_char, flags: u32) -> i32;
        pub(super) fn fcntl(file: i32, command: i32, ...) -> i32;
        pub(super) fn poll(files: &mut [i32; 2], count: usize, millis: i32) -> i32;
        pub(super) fn fork() -> i32;
        pub(super) fn close(file: i32) -> i32;
        pub(super) fn dup2(from: i32, to: i32) -> i32;
        pub(super) fn signal(number: i32, handler: usize) -> usize;
        pub(super) fn prctl(option: i32, ...) -> i32;
        pub(super) fn syscall(number: i64, ...) -> i64;
        pub(super) fn mount(
            from: *const c_char,
            to: *const c_char,
            kind: *const c_char,
            flags: u64,
            data: usize,
        ) -> i32;
        pub(super) fn umount2(path: *const c_char, flags: i32) -> i32;
        pub(super) fn pivot_root(new: *const c_char, old: *const c_char) -> i32;
        pub(super) fn statvfs(path: *const c_char, facts: &mut [u64; 16]) -> i32;
        pub(super) fn sched_getaffinity(id: i32, size: usize, set: &mut Processors) -> i32;
        pub(super) fn sched_setaffinity(id: i32, size: usize, set: &Processors) -> i32;
    }
}

const MS_RDONLY_NOSUID_NODEV: u64 = 7;
const MS_NOEXEC: u64 = 8;
const MS_REMOUNT: u64 = 0x20;
const MS_BIND: u64 = 0x1000;
const MS_REC: u64 = 0x4000;
const MS_PRIVATE: u64 = 0x4_0000;

/// Returns the result of a C function, or the error in errno if the result is negative.
fn checked(result: i32) -> Result<i32> {
    if result < 0 { Err(Error::last_os_error()) } else { Ok(result) }
}

/// Converts a path to a C string. Fails if it contains a NUL.
fn c_path(path: &Path) -> Result<CString> {
    Ok(CString::new(path.as_os_str().as_bytes())?)
}

/// Runs `child` in a new process that has no descriptor but `socket`. Returns the process id. `child` must own no
/// descriptor, and take no lock that another thread may hold. It may allocate: the C library allows that after a fork.
pub(super) fn fork(socket: &UnixStream, child: impl FnOnce(UnixStream)) -> Result<i32> {
    // SAFETY: the child never returns to the owners of the descriptors that it closes.
    let id = checked(unsafe { c::fork() })?;
    if id != 0 {
        return Ok(id);
    }
    let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        let Ok(open) = std::fs::read_dir("/proc/self/fd") else { return };
        let open: Vec<i32> = open.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()).collect();
        // SAFETY: as above. The standard descriptors stay occupied, so that no other file gets their numbers.
        child(unsafe {
            (0..3).for_each(|standard| _ = c::dup2(socket.as_raw_fd(), standard));
            open.into_iter().filter(|file| *file > 2).for_each(|file| _ = c::close(file));
            UnixStream::from_raw_fd(0)
        });
    }));
    c::_exit(0)
}

/// Waits until the child process `id` has ended.
pub(super) fn await_end(id: i32) {
    c::waitpid(id, &mut 0, 0);
}

/// Moves this process into a new process group, and into new user, mount, IPC and network namespaces, as user 1. Later
/// mounts stay in the namespace. The next child is the first process of a new PID namespace.
pub(super) fn enter_namespaces() -> Result<()> {
    const USER_MOUNT_PID_IPC_NETWORK: i32 = 0x1000_0000 | 0x2_0000 | 0x2000_0000 | 0x800_0000 | 0x4000_0000;
    let (user, group) = (c::geteuid(), c::getegid());
    // Ctrl-C is for the simulator, which then ends its runs in order.
    c::setpgid(0, 0);
    checked(c::unshare(USER_MOUNT_PID_IPC_NETWORK))?;
    // A user other than root loses all capabilities when it starts a program.
    std::fs::write("/proc/self/setgroups", "deny")?;
    std::fs::write("/proc/self/uid_map", format!("1 {user} 1"))?;
    std::fs::write("/proc/self/gid_map", format!("1 {group} 1"))?;
    mount(Path::new("none"), Path::new("/"), MS_REC | MS_PRIVATE)
}

/// Mounts `from` at `to` with these flags of `mount`. If the flags ask for a new file system, it is a tmpfs.
fn mount(from: &Path, to: &Path, flags: u64) -> Result<()> {
    // SAFETY: the strings live until the call returns.
    checked(unsafe { c::mount(c_path(from)?.as_ptr(), c_path(to)?.as_ptr(), c"tmpfs".as_ptr(), flags, 0) }).map(drop)
}

/// Mounts an empty file system in memory over a folder.
pub(super) fn mount_empty(folder: &Path) -> Result<()> {
    mount(Path::new("none"), folder, 0)
}

/// Mounts a read-only `/proc` that has nothing but the processes of this PID namespace.
pub(super) fn mount_processes(folder: &Path) -> Result<()> {
    let (kind, flags, options) = (c"proc".as_ptr(), MS_RDONLY_NOSUID_NODEV | MS_NOEXEC, c"subset=pid".as_ptr());
    // SAFETY: the strings live until the call returns.
    checked(unsafe { c::mount(kind, c_path(folder)?.as_ptr(), kind, flags, options as usize) }).map(drop)
}

/// Makes the folder `from` visible at `to`, read-only.
pub(super) fn bind_read_only(from: &Path, to: &Path) -> Result<()> {
    mount(from, to, MS_BIND | MS_REC)?;
    make_read_only(to)
}

/// Remounts a mount point read-only, without setuid programs and devices. A mount point that has `noexec` keeps it.
fn make_read_only(path: &Path) -> Result<()> {
    // The index of `f_flag` among the words of a `statvfs`.
    const FLAGS: usize = 9;
    let mut facts = [0; 16];
    // SAFETY: the array is larger than a `statvfs`.
    checked(unsafe { c::statvfs(c_path(path)?.as_ptr(), &mut facts) })?;
    mount(path, path, MS_REMOUNT | MS_BIND | MS_RDONLY_NOSUID_NODEV | facts[FLAGS] & MS_NOEXEC)
}

/// Makes the current folder the root, read-only, and removes the old root from the namespace.
pub(super) fn change_root() -> Result<()> {
    const MNT_DETACH: i32 = 2;
    let here = c".".as_ptr();
    // SAFETY: the string is static.
    unsafe {
        // With the same folder twice, the old root lies on top of the new one, where it can be unmounted.
        checked(c::pivot_root(here, here))?;
        checked(c::umount2(here, MNT_DETACH))?;
    }
    std::env::set_current_dir("/")?;
    make_read_only(Path::new("/"))
}

/// Restricts this process and all programs that it starts: no new privileges, core dumps, random addresses or zombies.
/// If Linux has Landlock, also forbids all changes to files with it, in addition to the read-only mounts.
pub(super) fn restrict() -> Result<()> {
    const PR_SET_NO_NEW_PRIVS: i32 = 38;
    const RLIMIT_CORE: i32 = 4;
    const ADDR_NO_RANDOMIZE: u64 = 0x4_0000;
    const SIGCHLD: i32 = 17;
    const SIG_IGN: usize = 1;
    const LANDLOCK_CREATE_RULESET: i64 = 444;
    const LANDLOCK_RESTRICT_SELF: i64 = 446;
    const WRITE_REMOVE_MAKE: u64 = 0x1ff2;
    c::setrlimit(RLIMIT_CORE, &[0, 0]);
    c::personality(ADDR_NO_RANDOMIZE);
    // SAFETY: the only pointer is to a constant of the stated size.
    unsafe {
        c::signal(SIGCHLD, SIG_IGN);
        checked(c::prctl(PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64))?;
        let rules = c::syscall(LANDLOCK_CREATE_RULESET, &WRITE_REMOVE_MAKE, 8_usize, 0_u64);
        // A kernel without Landlock returns an error.
        if rules >= 0 {
            checked(c::syscall(LANDLOCK_RESTRICT_SELF, rules, 0_u64) as i32)?;
        }
    }
    Ok(())
}

/// Passes a socket or another file to the process at the other end of `over`.
pub(super) fn send_file(over: &UnixStream, file: &impl AsRawFd) -> Result<()> {
    passing::send(over.as_raw_fd(), file.as_raw_fd()).then_some(()).ok_or_else(Error::last_os_error)
}

/// Receives a socket that the other end of `over` has passed with [`send_file`].
pub(super) fn receive_socket(over: &UnixStream) -> Result<UnixStream> {
    let descriptor = passing::receive(over.as_raw_fd()).ok_or(std::io::ErrorKind::UnexpectedEof)?;
    // SAFETY: the descriptor is new.
    Ok(unsafe { UnixStream::from_raw_fd(descriptor) })
}

/// Whether the other end of a socket is closed.
pub(super) fn is_closed(socket: &UnixStream) -> bool {
    // SAFETY: the array is one `pollfd`. It asks for no event, so only a hang-up counts.
    unsafe { c::poll(&mut [socket.as_raw_fd(), 0], 1, 0) > 0 }
}

/// Creates a file of zeros in memory. No process can shorten it, which would crash those that have mapped it.
pub(super) fn memory_file(size: usize) -> Result<File> {
    const CLOEXEC_ALLOW_SEALING: u32 = 3;
    const F_ADD_SEALS: i32 = 1033;
    const F_SEAL_SHRINK: i32 = 2;
    // SAFETY: the name is static, and the descriptor is new.
    let file = unsafe { File::from_raw_fd(checked(c::memfd_create(c"mailbox".as_ptr(), CLOEXEC_ALLOW_SEALING))?) };
    file.set_len(size as u64)?;
    // SAFETY: the command takes a number.
    checked(unsafe { c::fcntl(file.as_raw_fd(), F_ADD_SEALS, F_SEAL_SHRINK) })?;
    Ok(file)
}

/// Returns the number of the processor on which this thread runs, or 0 if Linux does not say.
pub(super) fn current_processor() -> usize {
    c::sched_getcpu().max(0) as usize
}

/// Returns the processors on which this thread may run. The set is empty if Linux does not say.
pub(super) fn allowed_processors() -> Processors {
    let mut set = [0; 16];
    // SAFETY: the size is that of the set. The id 0 means the calling thread.
    unsafe { c::sched_getaffinity(0, size_of::<Processors>(), &mut set) };
    set
}

/// Restricts this thread to the processors in `set`. A failure is ignored, because it only costs speed.
pub(super) fn run_on(set: &Processors) {
    // SAFETY: as above.
    unsafe { c::sched_setaffinity(0, size_of::<Processors>(), set) };
}

/// Returns the set that contains only this processor.
pub(super) fn single_processor(processor: usize) -> Processors {
    std::array::from_fn(|word| u64::from(word == processor / 64) << (processor % 64))
}
