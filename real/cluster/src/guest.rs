//! One process of QEMU. It emulates in software, and its only connections are sockets of leaselab and files of the run.

use crate::about;
use crate::rack::ARRAY;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

pub(crate) const QEMU: &str = "qemu-system-x86_64";
/// The options of each guest. A reset ends QEMU, because a start from the snapshot is much cheaper than a warm boot.
pub(crate) const MACHINE: &str = "-accel tcg -m 512 -nodefaults -no-user-config -display none -monitor stdio \
    -sandbox on,spawn=deny -action watchdog=poweroff -serial chardev:console -device virtio-serial-pci \
    -device virtserialport,chardev=agent,nr=1 -device virtserialport,chardev=log,nr=2 \
    -device virtio-net-pci,romfile=,netdev=switch";
/// Most of these options save time under emulation. After a panic the kernel stands still, so it is never taken for a
/// reset.
const KERNEL_OPTIONS: &str = "console=ttyS0 quiet mitigations=off nokaslr cryptomgr.notests no_timer_check tsc=reliable \
    nowatchdog init_on_alloc=0 ipv6.disable=1 net.ifnames=0 panic=0 rdinit=/lab/init";

/// How a guest begins.
#[derive(Clone, Copy)]
pub(crate) enum Start<'a> {
    Boot {
        kernel: &'a Path,
        files: &'a Path,
    },
    /// From the snapshot in this folder.
    Restore(&'a Path),
}

/// The array's file, and whether writes go to it. If not, they end with the guest.
pub(crate) type Disks<'a> = (&'a PathBuf, bool);

/// A running guest. It ends when this value is dropped, or when the thread that has started it ends.
pub(crate) struct Guest {
    process: Child,
    /// The path that all its sockets begin with.
    sockets: PathBuf,
    /// The file that has QEMU's own errors, and the kernel's.
    console: PathBuf,
}

pub(crate) fn snapshot(folder: &Path, guest: usize) -> PathBuf {
    folder.join(if guest == ARRAY { "array.snapshot" } else { "host.snapshot" })
}

impl Guest {
    /// Starts QEMU, and returns the connections to the guest's agent and to its network card. The last argument has the files for
    /// its console and for sanlock's log.
    pub(crate) fn start(
        guest: usize,
        start: Start<'_>,
        disks: Option<Disks<'_>>,
        sockets: PathBuf,
        [console, log]: [PathBuf; 2],
    ) -> Result<(Guest, [UnixStream; 2]), String> {
        let [agent, network] = ["agent", "network"].map(|name| sockets.with_extension(name));
        let listeners = [listen(&agent)?, listen(&network)?];
        let errors = File::options().create(true).append(true).open(&console).map_err(about(&console))?;
        let log = if guest == ARRAY { console.clone() } else { log };

        // Linux kills QEMU if leaselab ends in any way. In a group of its own, QEMU does not get the terminal's Ctrl-C.
        let mut qemu = Command::new("setpriv");
        qemu.args(["--pdeathsig", "KILL", QEMU]).process_group(0).args(MACHINE.split(' '));
        qemu.arg("-chardev").arg(format!("file,id=console,append=on,path={}", option(&console)));
        qemu.arg("-chardev").arg(format!("file,id=log,append=on,path={}", option(&log)));
        qemu.arg("-chardev").arg(format!("socket,id=agent,path={}", option(&agent)));
        qemu.arg("-netdev").arg(format!("stream,id=switch,server=off,addr.type=unix,addr.path={}", option(&network)));
        match disks {
            Some((file, keeps_writes)) => qemu.arg("-drive").arg(format!(
                "if=virtio,format=raw,cache=unsafe,discard=unmap,detect-zeroes=unmap,snapshot={},file={}",
                if keeps_writes { "off" } else { "on" },
                option(file)
            )),
            None => qemu.args(["-device", "i6300esb"]),
        };
        match start {
            Start::Boot { kernel, files } => {
                let role = if guest == ARRAY { "array" } else { "host" };
                qemu.arg("-kernel").arg(kernel).arg("-initrd").arg(files);
                qemu.arg("-append").arg(format!("{KERNEL_OPTIONS} role={role}"))
            }
            Start::Restore(_) => qemu.arg("-incoming").arg(format!("unix:{}", sockets.with_extension("in").display())),
        };
        let process = qemu.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(errors).spawn();
        let mut started = Guest { process: process.map_err(|error| format!("{QEMU}: {error}"))?, sockets, console };
        let connections = [started.accept(&listeners[0])?, started.accept(&listeners[1])?];
        if let Start::Restore(folder) = start {
            started.restore(&snapshot(folder, guest))?;
        }
        Ok((started, connections))
    }

    /// Stops the guest, and writes its snapshot.
    pub(crate) fn save(&mut self, snapshot: &Path) -> Result<(), String> {
        let socket = self.sockets.with_extension("out");
        let listener = listen(&socket)?;
        let monitor = self.process.stdin.as_mut().expect("it is a pipe");
        let order = format!("migrate_set_parameter max-bandwidth 10G\nmigrate \"unix:{}\"\n", socket.display());
        monitor.write_all(order.as_bytes()).map_err(|_| self.failure())?;
        let mut file = File::create(snapshot).map_err(about(snapshot))?;
        io::copy(&mut self.accept(&listener)?, &mut file).map(drop).map_err(about(snapshot))
    }

    /// Returns how long the guest has waited for a processor of this computer so far. 0 if Linux does not count that.
    pub(crate) fn starved(&self) -> u64 {
        let threads = fs::read_dir(format!("/proc/{}/task", self.process.id())).into_iter().flatten().flatten();
        let nanos = |thread: fs::DirEntry| {
            fs::read_to_string(thread.path().join("schedstat")).ok()?.split(' ').nth(1)?.parse().ok()
        };
        threads.filter_map(nanos).max().unwrap_or(0_u64) / 1000
    }

    /// Waits for the end of QEMU. Fails unless the guest was switched off, as its watchdog does it.
    pub(crate) fn await_end(mut self) -> Result<(), String> {
        match self.process.wait() {
            Ok(status) if status.success() && !self.failure().contains("terminating on signal") => Ok(()),
            _ => Err(self.failure()),
        }
    }

    fn restore(&mut self, snapshot: &Path) -> Result<(), String> {
        let socket = self.sockets.with_extension("in");
        let mut stream = self.as_soon_as(|| UnixStream::connect(&socket))?;
        let mut file = File::open(snapshot).map_err(about(snapshot))?;
        io::copy(&mut file, &mut stream).map(drop).map_err(|_| self.failure())
    }

    fn accept(&mut self, listener: &UnixListener) -> Result<UnixStream, String> {
        self.as_soon_as(|| listener.accept().map(|(stream, _)| stream))
    }

    /// Repeats an attempt until it works, for at most a minute and only while QEMU runs.
    fn as_soon_as(&mut self, attempt: impl Fn() -> io::Result<UnixStream>) -> Result<UnixStream, String> {
        for _ in 0..6000 {
            if let Ok(stream) = attempt() {
                return Ok(stream);
            }
            if !matches!(self.process.try_wait(), Ok(None)) {
                break;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Err(self.failure())
    }

    fn failure(&self) -> String {
        let console = String::from_utf8_lossy(&fs::read(&self.console).unwrap_or_default()).into_owned();
        format!("QEMU has failed: {}", console.lines().last().unwrap_or("it says nothing"))
    }
}

impl Drop for Guest {
    fn drop(&mut self) {
        let _ = (self.process.kill(), self.process.wait());
    }
}

fn listen(socket: &Path) -> Result<UnixListener, String> {
    let listener = UnixListener::bind(socket).map_err(about(socket))?;
    listener.set_nonblocking(true).map_err(about(socket))?;
    Ok(listener)
}

/// Returns a path as the value of an option, in which QEMU takes a single comma for the end.
fn option(path: &Path) -> String {
    path.to_string_lossy().replace(',', ",,")
}
