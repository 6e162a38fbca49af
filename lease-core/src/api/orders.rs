//! Orders: everything that an engine can want, including the I/O that only the leases of sanlock 5 need.
//!
//! [`Output`] is matched in full by programs that embed the engine, so it cannot grow. An [`Order`] is an output or one
//! of the later additions.

use super::{DiskId, Output, Slot, Task};
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Something that the engine wants its embedder to do: see [`Engine::step`](crate::Engine::step).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Order {
    /// Carry out this output.
    Output(Output),
    /// Replace one sector if it has the expected contents, in one step (SCSI COMPARE AND WRITE).
    ///
    /// The result is [`IoResult::Written`](super::IoResult), or a failure. After the errnos [`errno::MISCOMPARE`] and
    /// [`errno::UNSUPPORTED`] nothing was written. After any other failure that is unknown.
    CompareAndWrite {
        /// The task that issues the I/O and receives its completion.
        task: Task,
        /// The slot of this I/O.
        slot: Slot,
        /// The disk.
        disk: DiskId,
        /// Bytes from the start of the disk.
        offset: u64,
        /// Bytes of the sector.
        length: u64,
        /// The contents that the sector must have, without trailing zeros.
        expected: Arc<[u8]>,
        /// The new contents, without trailing zeros.
        bytes: Arc<[u8]>,
    },
    /// The time for the compare-and-write in `slot` is over: abort it, as the kernel does. It may have taken effect,
    /// but must not do so from now on. Complete it with [`errno::TIMED_OUT`].
    Abort {
        /// The slot of the I/O.
        slot: Slot,
    },
}

/// The errnos with which a compare-and-write fails, beside those of any other I/O.
pub mod errno {
    /// The sector did not have the expected contents (EILSEQ).
    pub const MISCOMPARE: u16 = 84;
    /// The disk does not have the command (EOPNOTSUPP).
    pub const UNSUPPORTED: u16 = 95;
    /// The command was aborted (ETIMEDOUT).
    pub const TIMED_OUT: u16 = 110;
}

impl From<Output> for Order {
    #[inline(always)]
    fn from(output: Output) -> Order {
        Order::Output(output)
    }
}

/// All orders of one call of the engine, in the order in which to carry them out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Orders(Vec<Order>);

impl Orders {
    /// Returns an empty list.
    pub const fn new() -> Orders {
        Orders(Vec::new())
    }

    /// Appends an order or an output.
    #[inline(always)]
    pub fn push(&mut self, order: impl Into<Order>) {
        self.0.push(order.into());
    }

    /// Removes and returns all orders. The list keeps its memory.
    #[inline]
    pub fn drain(&mut self) -> alloc::vec::Drain<'_, Order> {
        self.0.drain(..)
    }

    /// Removes all orders.
    #[inline]
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl core::ops::Deref for Orders {
    type Target = [Order];

    #[inline]
    fn deref(&self) -> &[Order] {
        &self.0
    }
}

impl core::ops::DerefMut for Orders {
    #[inline]
    fn deref_mut(&mut self) -> &mut [Order] {
        &mut self.0
    }
}

impl<T: Into<Order>> Extend<T> for Orders {
    fn extend<I: IntoIterator<Item = T>>(&mut self, orders: I) {
        self.0.extend(orders.into_iter().map(Into::into));
    }
}
