//! Lets one call of the C library fail, when the simulated kernel has ordered that. The replacements of the functions
//! ask [`strikes`]; those for memory are here.

use crate::call::{Call, Mishap};
use crate::channel::post;
use crate::{Global, with_errno};

const ENOMEM: i32 = 12;

/// The kind of call that is to fail, and how many calls of that kind are left, including the one that fails.
pub(crate) static PLANNED: Global<(Mishap, u32)> = Global::new((Mishap::Memory, 0));

/// Counts a call of this kind, and returns whether it is the one that fails.
pub(crate) unsafe fn strikes(mishap: Mishap) -> bool {
    let (planned, left) = PLANNED.get();
    if planned != mishap || left == 0 {
        return false;
    }
    PLANNED.set((mishap, left - 1));
    if left == 1 {
        post(Call::HasFailed, &[], &[]);
    }
    left == 1
}

replace! {
    fn malloc(size: usize) -> usize where (strikes(Mishap::Memory)) {
        with_errno((-ENOMEM).into());
        0
    }
    fn posix_memalign(memory: usize, alignment: usize, size: usize) -> i32 where (strikes(Mishap::Memory)) { ENOMEM }
}
