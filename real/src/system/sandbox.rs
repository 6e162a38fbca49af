//! The sandbox: the Linux namespaces in which the real sanlock and wdmd run.
//!
//! A preloaded library passes the programs' calls to the simulated kernel. But if the loader cannot preload the
//! library, it goes on without it. A daemon would then use the machine's sockets and its watchdog. So nothing here
//! depends on the library: the programs see a read-only root with their own files (the *build*) and the machine's
//! programs and libraries, and no device, socket, network or other process.
//!
//! The first process of the sandbox starts the programs. It ends when its control socket closes, however the simulator
//! ends. Linux then kills the programs, and frees all that they had.

use super::call::DISKS;
use super::instruments::Instruments;
use super::linux;
use super::programs::{Build, Program, SYSTEM};
use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError};

/// The whole environment of the programs.
const ENVIRONMENT: [(&str, &str); 8] = [
    ("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"),
    ("TZ", "UTC0"),
    ("LD_LIBRARY_PATH", "/build"),
    // Before version 2.34, the C library has `dlsym` in a file of its own.
    ("LD_PRELOAD", "/preload.so libdl.so.2"),
    ("SANLOCK_PRIVILEGED", "0"),
    // sanlock allocates a whole area for each read. With these, it gets the same pages again.
    ("MALLOC_MMAP_THRESHOLD_", "33554432"),
    ("MALLOC_TRIM_THRESHOLD_", "1073741824"),
    // Memory in this cache would count as in use.
    ("GLIBC_TUNABLES", "glibc.malloc.tcache_count=0"),
];

/// The first process sends this when it can start programs. Any other text is an error.
const READY: &str = "ready";

/// The simulator's handle to a sandbox.
#[derive(Debug)]
pub(crate) struct Sandbox {
    /// The socket to the first process of the sandbox.
    control: Mutex<UnixStream>,
    /// The id of the simulator's child, which has started the first process and waits for its end.
    child: i32,
    pub(super) instruments: Arc<Instruments>,
}

impl Sandbox {
    /// Makes a sandbox for a build. `library`: the bytes of the preloaded library. The error is one line for the user.
    pub(crate) fn new(build: &Build, library: &[u8]) -> Result<Sandbox, String> {
        Sandbox::create(build, library).map_err(|why| {
            format!(
                "sanlock runs only in namespaces of its own (user, mount, PID, IPC, network), and this computer \
                 refuses them: {why}"
            )
        })
    }

    /// Forks a child that enters new namespaces and starts the first process in them. Waits until the first process has
    /// built the root and is ready to start programs.
    fn create(build: &Build, library: &[u8]) -> io::Result<Sandbox> {
        let instruments = Arc::new(Instruments::of(build));
        let (control, inside) = UnixStream::pair()?;
        let first_process =
            |socket: UnixStream| match make_root(build, library, &instruments).and_then(|()| linux::restrict()) {
                Ok(()) => _ = write_text(&socket, READY).and_then(|()| serve(&socket, build, &instruments)),
                Err(error) => _ = write_text(&socket, &error.to_string()),
            };
        let child = linux::fork(&inside, |socket| {
            match linux::enter_namespaces().and_then(|()| linux::fork(&socket, first_process)) {
                Ok(id) => linux::await_end(id),
                Err(error) => _ = write_text(&socket, &error.to_string()),
            }
        })?;
        drop(inside);
        let answer = read_text(&control);
        // Make the `Sandbox` before looking at the answer, so that its `drop` waits for the child after an error, too.
        let sandbox = Sandbox { control: Mutex::new(control), child, instruments };
        answer.and_then(|answer| if answer == READY { Ok(sandbox) } else { Err(io::Error::other(answer)) })
    }

    /// Asks the first process of the sandbox to start a program with the arguments `words` on this processor. Returns
    /// two sockets: one to the program's standard input, which carries descriptors, and one from its real output.
    pub(crate) fn start(&self, program: Program, words: &[&str], processor: usize) -> io::Result<[UnixStream; 2]> {
        let (input, output) = (UnixStream::pair()?, UnixStream::pair()?);
        let control = self.control.lock().unwrap_or_else(PoisonError::into_inner);
        linux::send_file(&control, &input.1)?;
        linux::send_file(&control, &output.1)?;
        write_text(&control, &[&[&processor.to_string(), program.name()], words].concat().join("\0"))?;
        Ok([input.0, output.0])
    }
}

impl Drop for Sandbox {
    /// Ends the sandbox with all its programs, and waits for that.
    fn drop(&mut self) {
        let _ = self.control.get_mut().unwrap_or_else(PoisonError::into_inner).shutdown(Shutdown::Both);
        linux::await_end(self.child);
    }
}

/// Builds the file system that the programs see, and makes it the root: the machine's programs and libraries, the
/// build, the preloaded library, and empty files for disks and watchdog. Only a sanitizer gets `/proc`.
fn make_root(build: &Build, library: &[u8], instruments: &Instruments) -> io::Result<()> {
    // Any folder will do that exists and contains no file of the build.
    linux::mount_empty(Path::new("/proc"))?;
    std::env::set_current_dir("/proc")?;
    // The new root is the current folder, so the paths lose their leading slash.
    for folder in ["build", "dev", "etc/sanlock", "run", "scripts/many", "var", &DISKS[1..]] {
        fs::create_dir_all(folder)?;
    }
    for folder in SYSTEM.into_iter().filter(|folder| Path::new(folder).is_dir()) {
        fs::create_dir_all(&folder[1..])?;
        linux::bind_read_only(Path::new(folder), Path::new(&folder[1..]))?;
    }
    for (name, file) in build {
        fs::copy(file, Path::new("build").join(name))?;
    }
    // Without its cache, the loader searches the usual folders.
    let _ = fs::copy("/etc/ld.so.cache", "etc/ld.so.cache");
    fs::write("preload.so", library)?;
    // The programs check that these exist.
    let disks = (0..=u8::MAX).map(|disk| format!(".{DISKS}{disk}"));
    for file in disks.chain(["dev/watchdog", "etc/sanlock/sanlock.conf"].map(String::from)) {
        fs::write(file, "")?;
    }
    // wdmd can be given these test scripts, of which `notes` is not executable. None is ever run.
    // The directory `many` has one more than wdmd has room for.
    let many = (1..=9).map(|number| (format!("scripts/many/{number}"), 0o755));
    for (name, mode) in many.chain([("scripts/check".to_owned(), 0o755), ("scripts/notes".to_owned(), 0o644)]) {
        fs::write(&name, "")?;
        fs::set_permissions(name, std::os::unix::fs::PermissionsExt::from_mode(mode))?;
    }
    if instruments.has_sanitizer {
        fs::create_dir("proc")?;
        linux::mount_processes(Path::new("proc"))
            .map_err(|error| io::Error::other(format!("a sanitizer needs a /proc of its own: {error}")))?;
    }
    linux::change_root()
}

/// Starts the programs that [`Sandbox::start`] asks for, until the socket closes. Runs inside the sandbox.
fn serve(socket: &UnixStream, build: &Build, instruments: &Instruments) -> io::Result<()> {
    // A build with a C library of its own needs the loader of that library.
    let loader = build.keys().map(String::as_str).find(|name| name.starts_with("ld-linux"));
    loop {
        let (input, mut output) = (linux::receive_socket(socket)?, linux::receive_socket(socket)?);
        let text = read_text(socket)?;
        // The words are the processor, which the program inherits, the name of the program, and its arguments.
        let mut words = text.split('\0');
        linux::run_on(&linux::single_processor(words.next().and_then(|word| word.parse().ok()).unwrap_or(0)));
        // With a loader, that is the command, and the program is its first argument.
        let mut files = loader.into_iter().chain(words.next()).map(|name| format!("/build/{name}"));
        let mut command = Command::new(files.next().unwrap_or_default());
        command.args(files).args(words).env_clear().envs(ENVIRONMENT).envs(instruments.environment());
        command.stdin(OwnedFd::from(input));
        command.stdout(OwnedFd::from(output.try_clone()?)).stderr(OwnedFd::from(output.try_clone()?));
        if let Err(error) = command.spawn() {
            let _ = write!(output, "{error}");
        }
    }
}

/// Sends a text over the control socket, after its length.
fn write_text(mut socket: &UnixStream, text: &str) -> io::Result<()> {
    socket.write_all(&[&text.len().to_ne_bytes(), text.as_bytes()].concat())
}

/// Receives a text that [`write_text`] has sent.
fn read_text(mut socket: &UnixStream) -> io::Result<String> {
    let mut length = [0; size_of::<usize>()];
    socket.read_exact(&mut length)?;
    io::read_to_string(socket.take(usize::from_ne_bytes(length) as u64))
}
