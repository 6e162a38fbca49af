//! The messages between the library that is preloaded into the real sanlock and wdmd, and the simulated kernel. The
//! library sends a call in place of each system call. Both compile this file.
//!
//! A message is a head of numbers, followed by bytes. Times are microseconds. A negative result is an errno.

/// Descriptors from this number on belong to the simulated kernel.
pub(crate) const FIRST_DESCRIPTOR: i32 = 4096;
/// In the sandbox, disk N has this path, followed by N.
pub(crate) const DISKS: &str = "/disks/";
/// The simulated kernel has the node name, and the text of the UUID that a program draws, as files with these paths.
pub(crate) const NODE_NAME: &str = "/proc/sys/kernel/hostname";
pub(crate) const RANDOM_UUID: &str = "/proc/sys/kernel/random/uuid";
/// No message has more bytes. The largest area has 8 MiB.
pub(crate) const BYTES_MAX: usize = 9 << 20;
/// A wait without a time limit.
pub(crate) const FOR_EVER: i64 = -1;

/// The major numbers of SCSI disks and of logical volumes. The minor number is that of the disk.
pub(crate) const SCSI_MAJOR: u32 = 8;
pub(crate) const VOLUME_MAJOR: u32 = 253;
/// A logical volume begins at this byte of the SCSI disk beneath it, as the first one of LVM does.
#[allow(dead_code, reason = "only the library maps offsets")]
pub(crate) const VOLUME_START: i64 = 1 << 20;

/// What a disk is to the programs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum DeviceKind {
    File,
    /// A block device that takes no SCSI commands.
    Block,
    Scsi,
    /// A linear logical volume on a SCSI disk.
    Volume,
}

impl DeviceKind {
    /// Each kind has its number as its index.
    pub(crate) const ALL: [DeviceKind; 4] = [DeviceKind::File, DeviceKind::Block, DeviceKind::Scsi, DeviceKind::Volume];
}

/// The head of a call: the number of bytes that follow, the [`Call`], and five arguments.
pub(crate) type CallHead = [i64; 7];
/// The head of a reply: the number of bytes that follow, the thread that continues, its result, the monotonic clock,
/// the wall clock, and the process id.
pub(crate) type ReplyHead = [i64; 6];
/// In place of the thread that continues: the process is killed, and first writes its coverage counters.
pub(crate) const KILLED: i64 = -1;

/// Defines [`Call`] with these variants, and `Call::ALL`, in which each has its number as its index.
macro_rules! calls {
    ($( $(#[$doc:meta])* $name:ident, )*) => {
        /// What a thread asks for. The comments name the arguments.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub(crate) enum Call { $( $(#[$doc])* $name, )* }

        impl Call {
            #[allow(dead_code, reason = "only the kernel decodes calls")]
            pub(crate) const ALL: &[Call] = &[ $( Call::$name, )* ];
        }
    };
}

calls! {
    // --- Without a reply ---
    /// Descriptor. The bytes are standard output or standard error.
    Print,
    /// The bytes name a function that sets up the process or a file, and the path of that file.
    SetUp,
    /// Thread, address of its function.
    NewThread,
    /// Address, whether to wake all threads that wait for it.
    Wake,
    /// Descriptor.
    Close,
    /// Descriptor. Like `Send`, directly after a `Send` to that descriptor has succeeded.
    SendMore,
    /// libaio's context and control block, disk, offset, length.
    ReadDisk,
    /// The arguments of `ReadDisk`. The bytes are the data without trailing zeros.
    WriteDisk,
    /// The arguments of `ReadDisk`, for one sector. The bytes are the expected sector, and then the new one.
    CompareAndWrite,
    /// Context. The time for its compare-and-write is over.
    AbortIo,
    /// Process id, signal.
    Kill,
    /// The bytes are the words of the command, each followed by a zero. The process ends.
    Execute,
    /// Offset in a file, address. The bytes are the path of the file. One function on the stack, before `Fail`.
    Frame,
    /// The bytes are the name under which its file exports the function of the last `Frame`.
    Symbol,
    /// The process ends with a failure. Its real output has the reason.
    Fail,
    /// Exit status.
    Exit,
    /// The calling thread has ended.
    EndThread,
    /// Thread. The calling thread has joined it.
    Reap,
    /// The call that [`Order::Fail`] has chosen has failed.
    HasFailed,
    /// Real descriptors that are open, bytes of memory in use. It follows [`Order::Measure`].
    Measured,
    // --- With a reply ---
    /// The first call of a process or thread. The reply gives it its first turn.
    Begin,
    /// Longest time, shortest time.
    Sleep,
    /// Time limit, address. Waits for a `Wake` of that address. Returns 1 if the thread was woken.
    Wait,
    /// Time limit. The bytes are an array of `pollfd`, in the reply as well.
    Poll,
    /// Time limit, context. Returns the control block, or zero. The reply has the result and runs of sectors: count,
    /// sector size, number of bytes, bytes.
    AwaitIo,
    /// Context. Waits until it has no I/O in flight.
    DrainIo,
    /// The bytes are the path of a file of coverage counters. The channel answers at once, with its descriptor.
    OpenCounters,
    /// Returns the process id of the child. The parent then sends the child's channel.
    Fork,
    /// Process id or -1 for any child, whether to return at once. Returns the id of a child that has ended, and its
    /// wait status in the upper 32 bits.
    AwaitChild,
    /// Returns the descriptor of a new Unix socket.
    Socket,
    /// Whether the pipe does not block. Returns two descriptors, each in 32 bits.
    Pipe,
    /// Whether the new eventfd does not block. Returns its descriptor.
    Counter,
    /// Descriptor.
    Duplicate,
    /// Descriptor, whether it does not block.
    SetNonBlocking,
    /// Descriptor. The bytes are the path.
    Bind,
    /// Descriptor. The bytes are the path.
    Connect,
    /// Descriptor.
    Accept,
    /// Descriptor. Returns the process id at the other end.
    Peer,
    /// Descriptor, length, flags of `recv`.
    Receive,
    /// Descriptor. The bytes are the data.
    Send,
    /// Returns a descriptor of the watchdog device.
    OpenWatchdog,
    /// Number of the `ioctl`, its argument. Returns the timeout in seconds.
    ControlWatchdog,
    /// The reply has the text of sanlock.conf.
    Configuration,
    /// The bytes are a path. The reply has the text of that file.
    FileText,
    /// Disk. Returns its sector size, or zero for a plain file, and its [`DeviceKind`] in the upper 32 bits.
    DescribeDisk,
    /// Whether to create wdmd's marker, or else to remove it. Fails if a marker to create exists.
    Marker,
    /// Address of the memory for arguments, result of the last function. The bytes are that memory. The reply is the
    /// next function to call: see [`FUNCTION_ARGUMENTS`].
    AwaitFunction,
}

/// With this as its only argument, `sanlock` calls functions of its libraries for the kernel.
pub(crate) const LIBRARY_CLIENT: &str = "--library-client";
/// The reply to [`Call::AwaitFunction`] has this many arguments of eight bytes, then the name of the function and a
/// zero, and then the contents of the memory for arguments.
pub(crate) const FUNCTION_ARGUMENTS: usize = 8;
/// The size of the memory for arguments.
#[allow(dead_code, reason = "only the library has it")]
pub(crate) const ARGUMENT_MEMORY: usize = 1 << 16;

/// A kind of call of the C library that can be made to fail.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Mishap {
    /// An allocation finds no memory.
    Memory,
    /// A thread or a process cannot be created.
    Thread,
    /// A descriptor or a context for I/O cannot be had, or an I/O cannot be submitted.
    Descriptor,
    /// A signal interrupts a call that may wait.
    Interrupt,
    /// A `send` takes only half of its bytes.
    ShortSend,
    /// The process ends in the middle of a `send`.
    End,
    /// A call on a connection to wdmd, or on the watchdog device, fails.
    Watchdog,
}

/// What the kernel can tell a process in place of the result of a call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    Signal(i32),
    /// Let the call of this kind fail that has this number, counted from now and from 1. Zero: none.
    Fail(Mishap, u32),
    /// Report with [`Call::Measured`].
    Measure,
}

impl Order {
    /// Returns the result that stands for this order. It is lower than any errno.
    #[allow(dead_code, reason = "only the kernel gives orders")]
    pub(crate) fn encode(self) -> i64 {
        let (kind, number) = match self {
            Order::Signal(signal) => (0, signal as u32),
            Order::Measure => (1, 0),
            Order::Fail(mishap, nth) => (2 + mishap as i64, nth),
        };
        i64::MIN + (kind << 32 | i64::from(number))
    }

    /// Returns the order for which a result stands. `None`: it is a plain result.
    #[allow(dead_code, reason = "only the library takes orders")]
    pub(crate) fn decode(result: i64) -> Option<Order> {
        use Mishap::*;
        match result.wrapping_sub(i64::MIN) as u64 >> 32 {
            0 => Some(Order::Signal(result as i32)),
            1 => Some(Order::Measure),
            kind => [Memory, Thread, Descriptor, Interrupt, ShortSend, End, Watchdog]
                .get(kind as usize - 2)
                .map(|mishap| Order::Fail(*mishap, result as u32)),
        }
    }
}

impl Call {
    #[allow(dead_code, reason = "only the kernel decodes calls")]
    pub(crate) fn has_reply(self) -> bool {
        self as u8 >= Call::Begin as u8
    }
}
