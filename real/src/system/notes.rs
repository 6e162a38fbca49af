//! What the simulated kernel reports to the simulator about the real sanlock and wdmd: notes of what their threads have
//! done, and failures.

use super::programs::Program;
use super::remains::Remains;

/// A thread of a simulated process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ThreadId {
    pub(crate) process: i32,
    /// Zero is the main thread. A number is used again after its thread was joined.
    pub(crate) number: u16,
}

/// An open file, such as one end of a connection. No number is used twice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct FileId(pub(crate) u64);

/// An I/O that a program has issued.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Io {
    /// The number by which the simulator completes the I/O: the lowest that no other I/O in flight on this host has.
    pub(crate) slot: u16,
    pub(crate) disk: u8,
    pub(crate) offset: u64,
    pub(crate) length: u64,
    /// The bytes of a write, without trailing zeros. `None`: a read.
    pub(crate) written: Option<Vec<u8>>,
    /// What a compare-and-write expects in its sector, without trailing zeros. `None`: a read or a plain write.
    pub(crate) expected: Option<Vec<u8>>,
}

/// Something that a thread has done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Note {
    /// A line of output, without its end.
    Printed(String),
    /// The line that is printed next has ended on standard output.
    OnStandardOutput,
    /// A call that sets up the process or a file, such as `chown /run/sanlock`. It has no effect.
    SetUp(String),
    NewThread {
        thread: ThreadId,
        /// The address of the function that the new thread runs.
        function: i64,
    },
    Ended,
    /// The thread has joined this other thread, which had ended.
    Reaped(ThreadId),
    /// The thread has begun to sleep.
    Sleeps {
        /// Whether the sleep is a random back-off.
        is_random: bool,
    },
    Polls {
        /// When the time limit of the `poll` ends, in microseconds. Without a limit, just before now.
        until: u64,
    },
    /// The thread has begun to wait for another thread.
    Waits,
    Issued(Io),
    /// The thread has taken the result of the I/O that had this slot.
    Collected {
        slot: u16,
    },
    /// The thread has waited for the result of an I/O until its time limit.
    IoTimedOut,
    /// The time for the compare-and-write in this slot is over. The thread waits until the simulator has completed it.
    Aborts {
        slot: u16,
    },
    /// Something has arrived on a connection of the simulator, or the program has closed it.
    Readable(FileId),
    /// The thread has connected to another program. The file is that program's end of the connection.
    Connected(FileId),
    /// The thread has received these bytes from the file at the other end of a connection or pipe.
    Received {
        file: FileId,
        from: FileId,
        bytes: Vec<u8>,
    },
    /// The thread has sent these bytes to a program, over a connection or pipe whose other end is the file.
    /// That end may be closed, so that the call has failed.
    Sent(FileId, Vec<u8>),
    /// The thread has sent a signal, which the kernel does not deliver.
    Signalled {
        process: i32,
        signal: i32,
    },
    /// The thread has called `exec` with these words. The command is not run.
    Executed(Vec<Vec<u8>>),
    Exited {
        status: i32,
    },
    /// The call that was ordered to fail has failed.
    HasFailed,
    /// What the process uses, after it was ordered to measure that.
    Measured(Usage),
    /// A library client waits for the next function to call.
    Returned {
        /// The result of the last function.
        result: i64,
        /// The address of the memory for arguments, and what the last function has left there.
        memory: (i64, Vec<u8>),
    },
    /// The watchdog device counts this many seconds from now.
    Pinged {
        by: DeviceCall,
        seconds: u64,
    },
    /// The watchdog device was closed with the magic character.
    Disarmed,
}

/// What a process uses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Usage {
    pub(crate) descriptors: u64,
    /// The bytes that it has allocated and not freed.
    pub(crate) memory: u64,
}

/// The call on the watchdog device that has pinged it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum DeviceCall {
    /// The device was opened, or its timeout was set.
    Open,
    /// The `ioctl` for a ping, or a write.
    KeepAlive,
    /// The device was closed without the magic character.
    Close,
}

/// A program has crashed or hangs. The text says how, in one line. The rest is what its process has left.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Failure(pub(crate) Program, pub(crate) String, pub(crate) Option<Box<Remains>>);

impl Failure {
    /// Returns a failure of which only the reason is known.
    pub(crate) fn new(program: Program, why: String) -> Failure {
        Failure(program, why, None)
    }

    /// Returns the lines that help to find the cause: see [`Remains::report`]. `None`: there are none.
    pub(crate) fn report(&self) -> Option<String> {
        self.2.as_ref().map(|remains| remains.report(self.0.name())).filter(|report| !report.is_empty())
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} has failed: {}", self.0.name(), self.1)
    }
}
