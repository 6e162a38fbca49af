//! Replaces the C functions for the start, the children, the output and the end of a real sanlock or wdmd process. They
//! report to the simulated kernel: `post` sends it a call, and `ask` also waits for the reply.

use crate::call::{Call, Mishap, NODE_NAME, RANDOM_UUID};
use crate::channel::{SOCKET, ask, connect, flush, post, process_id, reply};
use crate::files::close;
use crate::mishaps::strikes;
use crate::{_exit, crashes, passing, premises, sanitizers, text, with_errno};

/// The C library's `cookie_io_functions_t`: a stream's functions to read, write, seek and close. Zero: there is none.
#[repr(C)]
struct Stream(usize, unsafe extern "C" fn(usize, *const u8, usize) -> usize, usize, usize);

unsafe extern "C" {
    static mut stdout: usize;
    static mut stderr: usize;
    fn fopencookie(cookie: usize, mode: *const u8, functions: Stream) -> usize;
    fn setbuf(stream: usize, buffer: usize);
    fn on_exit(function: unsafe extern "C" fn(i32, usize), argument: usize) -> i32;
    fn socketpair(family: i32, kind: i32, protocol: i32, pair: *mut [i32; 2]) -> i32;
}

pub(crate) const AF_UNIX: i32 = 1;
pub(crate) const SOCK_STREAM: i32 = 1;
const WNOHANG: i32 = 1;
/// MCL_CURRENT and MCL_FUTURE.
const ALL_PAGES: i32 = 3;
/// SCHED_FIFO and SCHED_RR.
const REAL_TIME_POLICIES: [i32; 2] = [1, 2];
const SCHED_RESET_ON_FORK: i32 = 0x4000_0000;

/// Prepares a simulated process: redirects its output to the kernel, and installs the handlers for its exit, for
/// crashes and for endless loops. Then waits for its first turn.
pub(crate) unsafe fn begin() {
    connect();
    // Both outputs become unbuffered streams that write with `print`.
    let open = |file| fopencookie(file, c"w".as_ptr().cast(), Stream(0, print, 0, 0));
    (stdout, stderr) = (open(1), open(2));
    [stdout, stderr].into_iter().for_each(|stream| setbuf(stream, 0));
    on_exit(report_exit, 0);
    sanitizers::begin();
    if !sanitizers::are_present() {
        crate::zeros::prepare_heap();
    }
    crashes::watch();
    ask(Call::Begin, &[], &[]);
}

/// Passes bytes of standard output (`file` 1) or standard error (2) to the kernel. Returns their number.
pub(crate) unsafe extern "C" fn print(file: usize, bytes: *const u8, length: usize) -> usize {
    post(Call::Print, &[file as i64], core::slice::from_raw_parts(bytes, length));
    length
}

/// Reports a call that only sets up the process or a file, instead of making it. `path` may be null. Returns success.
pub(crate) unsafe fn set_up(function: &str, path: *const u8) -> i32 {
    let path = if path.is_null() { &[] } else { text(path) };
    let mut line = [b' '; 256];
    let length = (function.len() + 1 + path.len()).min(line.len());
    line[..function.len()].copy_from_slice(function.as_bytes());
    line[function.len() + 1..length].copy_from_slice(&path[..length - function.len() - 1]);
    post(Call::SetUp, &[], line[..length].trim_ascii_end());
    0
}

/// Reports the exit status to the kernel when the program exits.
unsafe extern "C" fn report_exit(status: i32, _: usize) {
    post(Call::Exit, &[status.into()], &[]);
    flush();
}

/// Ends the process with this status, as a signal would: without its handlers for the exit.
pub(crate) unsafe fn end(status: i32) -> ! {
    report_exit(status, 0);
    _exit(0)
}

/// Returns the text of a file of the simulated kernel. The next call overwrites it.
unsafe fn kernel_text<'a>(path: &str) -> Option<&'a [u8]> {
    (ask(Call::FileText, &[], path.as_bytes()) == 0).then(|| reply())
}

replace! {
    fn getpid() -> i32 { process_id() }
    // Forks for real. The child gets its own socket to the kernel, and the parent sends the kernel the other end.
    // Returns the child's simulated process id, or 0 in the child.
    fn fork() -> i32 {
        const EAGAIN: i64 = -11;
        if strikes(Mishap::Thread) {
            return with_errno(EAGAIN);
        }
        let mut pair = [0; 2];
        assert!(socketpair(AF_UNIX, SOCK_STREAM, 0, &raw mut pair) == 0);
        let id = ask(Call::Fork, &[], &[]) as i32;
        if original!(fork: fn() -> i32)() == 0 {
            // This is the child. It waits for its first turn, and the reply to that is 0.
            close(pair[0]);
            close(SOCKET.replace(pair[1]));
            connect();
            crashes::watch();
            return ask(Call::Begin, &[], &[]) as i32;
        }
        passing::send(SOCKET.get(), pair[0]);
        close(pair[0]);
        close(pair[1]);
        id
    }
    // Reports the command to the kernel instead of running it, and ends the process.
    fn execv(path: *const u8, words: *const *const u8) -> i32 {
        premises::check_exec();
        let (mut command, mut length) = ([0; 1024], 0);
        // Join the words, each followed by a zero.
        for word in (0..).map(|index| *words.add(index)).take_while(|word| !word.is_null()) {
            command[length..][..text(word).len()].copy_from_slice(text(word));
            length += text(word).len() + 1;
        }
        post(Call::Execute, &[], &command[..length]);
        flush();
        _exit(0)
    }
    fn execvp(path: *const u8, words: *const *const u8) -> i32 { execv(path, words) }
    // The further arguments of the command are not reported.
    fn execlp(path: *const u8, name: *const u8) -> i32 { execv(path, [name, core::ptr::null()].as_ptr()) }
    // Stays in the foreground.
    fn daemon(keeps_folder: i32, keeps_output: i32) -> i32 { set_up("daemon", core::ptr::null()) }
    // Waits until a simulated child has ended, and returns its process id.
    fn waitpid(id: i32, status: *mut i32, options: i32) -> i32 {
        let result = ask(Call::AwaitChild, &[id.into(), (options & WNOHANG).into()], &[]);
        if let Some(status) = status.as_mut().filter(|_| result > 0) {
            *status = (result >> 32) as i32;
        }
        with_errno(result)
    }
    // Unless the kernel has these values, all hosts get the same ones in each run. A `utsname` has six fields.
    fn uname(names: *mut [[u8; 65]; 6]) -> i32 {
        let name = kernel_text(NODE_NAME).unwrap_or(b"host");
        *names = [[0; 65]; 6];
        (&mut *names)[1][..name.len()].copy_from_slice(name);
        0
    }
    fn uuid_generate(bytes: *mut [u8; 16]) -> () {
        let digits = |text: &[u8]| text.iter().filter_map(|it| char::from(*it).to_digit(16)).fold(0, |all, it| all << 4 | u128::from(it));
        *bytes = kernel_text(RANDOM_UUID).map_or([process_id() as u8; 16], |text| digits(text).to_be_bytes());
    }
    // Reports the signal to the kernel instead of sending it, and returns success.
    fn kill(id: i32, signal: i32) -> i32 {
        post(Call::Kill, &[id.into(), signal.into()], &[]);
        0
    }

    // These have no effect on a simulated host. The first two find no user or group (null), and the others report
    // success.
    fn getpwnam(name: usize) -> usize { 0 }
    fn getgrnam(name: usize) -> usize { 0 }
    fn setgroups(count: usize, groups: usize) -> i32 { set_up("setgroups", core::ptr::null()) }
    fn setrlimit(which: i32, limit: usize) -> i32 { 0 }
    fn mlockall(flags: i32) -> i32 {
        set_up(if flags & ALL_PAGES == ALL_PAGES { "mlockall all" } else { "mlockall some" }, core::ptr::null())
    }
    fn sched_setscheduler(id: i32, policy: i32, parameters: usize) -> i32 {
        let is_real_time = REAL_TIME_POLICIES.contains(&(policy & !SCHED_RESET_ON_FORK));
        set_up(if is_real_time { "sched_setscheduler real-time" } else { "sched_setscheduler" }, core::ptr::null())
    }
}

// These two drop all messages for the system log. They are variadic, so their arguments cannot be passed on to the
// originals. The sandbox has no system log anyway.
#[unsafe(no_mangle)]
extern "C" fn syslog() {}
#[unsafe(no_mangle)]
extern "C" fn __syslog_chk() {}
