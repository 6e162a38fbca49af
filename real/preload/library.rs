//! Makes a process a client that calls the functions of the build's own libraries. The `sanlock` program is linked with
//! them, so it is started, and never reaches its `main`. The simulated kernel names each function and its arguments.

use crate::call::{ARGUMENT_MEMORY, Call, FUNCTION_ARGUMENTS};
use crate::channel::{ask, reply};
use crate::{crashes, dlsym, text};
use core::slice::from_raw_parts;

const RTLD_DEFAULT: isize = 0;

/// The structures and buffers to which arguments point.
static mut MEMORY: [u64; ARGUMENT_MEMORY / 8] = [0; ARGUMENT_MEMORY / 8];

/// Any function whose arguments are integers or pointers. It ignores those that it does not have.
type Function = unsafe extern "C" fn(i64, i64, i64, i64, i64, i64, i64, i64) -> i64;

/// Calls functions for the kernel until the process is killed.
pub(crate) unsafe fn serve() -> ! {
    let memory = (&raw mut MEMORY).cast::<u8>();
    let (mut result, mut used) = (0, 0);
    loop {
        ask(Call::AwaitFunction, &[memory as i64, result], from_raw_parts(memory, used));
        let (arguments, rest) = reply().split_at(8 * FUNCTION_ARGUMENTS);
        let [a, b, c, d, e, f, g, h] = arguments.as_ptr().cast::<[i64; FUNCTION_ARGUMENTS]>().read_unaligned();
        let contents = &rest[text(rest.as_ptr()).len() + 1..];
        used = contents.len();
        assert!(used <= ARGUMENT_MEMORY);
        memory.copy_from(contents.as_ptr(), used);
        match core::mem::transmute::<usize, Option<Function>>(dlsym(RTLD_DEFAULT, rest.as_ptr())) {
            Some(function) => result = function(a, b, c, d, e, f, g, h),
            None => crashes::fail("its libraries lack the function"),
        }
    }
}
