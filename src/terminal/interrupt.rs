//! Handles Ctrl-C and SIGTERM. The first such *interrupt* ends a long task with the results so far: no new work begins,
//! and current work *must end* after a short grace period. A second interrupt ends the program.

use harness::internal::stopwatch::Stopwatch;
use harness::internal::supervisor::Supervisor;
use std::io::{self, BufWriter, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Once, OnceLock};
use std::time::Duration;

static INTERRUPTED: AtomicBool = AtomicBool::new(false);
/// Measures the time since the first interrupt.
static SINCE: OnceLock<Stopwatch> = OnceLock::new();
static LISTENING: Once = Once::new();

/// After an interrupt, a short run gets this time to end, so that its result is complete.
const GRACE: Duration = Duration::from_millis(300);

/// Installs the handler, once. The handler notes the time of the first interrupt, and ends the program with the status
/// 3 at the second. If the handler cannot be installed, as in some sandboxes, an interrupt ends the program at once.
pub(crate) fn listen() {
    LISTENING.call_once(|| {
        let _ = ctrlc::set_handler(|| {
            SINCE.get_or_init(Stopwatch::start);
            if INTERRUPTED.swap(true, Ordering::Relaxed) {
                std::process::exit(3);
            }
        });
    });
}

/// Whether the user has interrupted the program. It must not begin anything new then.
pub(crate) fn interrupted() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

/// Whether more work may begin: the opposite of [`interrupted`], for use as a callback.
pub(crate) fn may_begin() -> bool {
    !interrupted()
}

/// Whether even the current run must end, because the interrupt was at least [`GRACE`] ago.
pub(crate) fn must_end() -> bool {
    interrupted() && SINCE.get().is_some_and(|since| since.elapsed() >= GRACE)
}

/// Whether the current run may continue: the opposite of [`must_end`], for use as a callback.
pub(crate) fn may_go_on() -> bool {
    !must_end()
}

/// Lets an interrupt end the harness's work, and shows nothing.
pub(crate) struct Interrupts;

impl Supervisor for Interrupts {
    fn may_begin(&self) -> bool {
        may_begin()
    }

    fn may_go_on(&self) -> bool {
        may_go_on()
    }
}

/// Writes in large pieces, and fails as soon as the program must end.
pub(crate) struct Writer<W: Write>(BufWriter<InterruptibleOutput<W>>);

/// Passes writes on, until the program must end. From then on they fail.
struct InterruptibleOutput<W>(W);

impl<W: Write> Writer<W> {
    /// Wraps `out` with a buffer of 64 KiB.
    pub(crate) fn new(out: W) -> Writer<W> {
        Writer(BufWriter::with_capacity(1 << 16, InterruptibleOutput(out)))
    }
}

impl<W: Write> Write for Writer<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl<W: Write> Write for InterruptibleOutput<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if must_end() { Err(io::Error::other("interrupted")) } else { self.0.write(bytes) }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
