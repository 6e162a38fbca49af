//! Makes the runtime of AddressSanitizer work in a real sanlock or wdmd, whose threads are coroutines.

use crate::crashes::place_of;
use crate::{Global, dlsym};
use core::ffi::CStr;

const RTLD_DEFAULT: isize = 0;
const RTLD_LAZY_NOLOAD: i32 = 5;
const READ_EXECUTE: i32 = 5;
const READ_WRITE_EXECUTE: i32 = 7;
/// The functions with which a runtime follows real threads. It would fail on coroutines.
const THREAD_FUNCTIONS: [&CStr; 5] =
    [c"pthread_create", c"pthread_exit", c"pthread_join", c"pthread_tryjoin_np", c"pthread_detach"];
/// Machine code that jumps to the address in the eight bytes after it.
const JUMP: [u8; 8] = match cfg!(target_arch = "x86_64") {
    // jmp [rip + 2]
    true => [0xff, 0x25, 2, 0, 0, 0, 0, 0],
    // ldr x16, +8; br x16
    false => [0x50, 0, 0, 0x58, 0, 2, 0x1f, 0xd6],
};

unsafe extern "C" {
    fn getenv(name: *const u8) -> usize;
    fn dlopen(path: *const u8, flags: i32) -> isize;
    fn mprotect(address: usize, length: usize, protection: i32) -> i32;
    safe fn getpagesize() -> i32;
}

type Switch = Option<unsafe extern "C" fn(usize, usize, usize)>;

/// Whether the build has a sanitizer.
static IS_PRESENT: Global<bool> = Global::new(false);
/// The functions of the runtime that begin and end a switch of stacks, if it exports them.
static SWITCH: Global<[Switch; 2]> = Global::new([None; 2]);

/// Returns the address that the program gets for a name, or zero.
unsafe fn look_up(name: &CStr) -> usize {
    dlsym(RTLD_DEFAULT, name.as_ptr().cast())
}

/// Finds the runtime, if the program has one. A runtime that is linked statically comes before this library, so its
/// functions for threads are made to jump to those here.
pub(crate) unsafe fn begin() {
    // Such a runtime may export none of its own names. But only a build with a sanitizer gets this variable.
    if getenv(c"ASAN_OPTIONS".as_ptr().cast()) == 0 {
        return;
    }
    IS_PRESENT.set(true);
    let switch = [c"__sanitizer_start_switch_fiber", c"__sanitizer_finish_switch_fiber"].map(|name| look_up(name));
    SWITCH.set(core::mem::transmute::<[usize; 2], [Switch; 2]>(switch));
    let own = dlopen(c"/preload.so".as_ptr().cast(), RTLD_LAZY_NOLOAD);
    let file_of = |address| place_of(address).map(|place| place.base);
    for name in THREAD_FUNCTIONS {
        let (first, replacement) = (look_up(name), dlsym(own, name.as_ptr().cast()));
        // The runtime is the file that has the program's `malloc`.
        if first != replacement && file_of(first) == file_of(look_up(c"malloc")) {
            redirect(first, replacement);
        }
    }
}

/// Makes the function at `address` jump to `target`. Newer runtimes export a short jump to their function.
unsafe fn redirect(mut address: usize, target: usize) {
    if cfg!(target_arch = "x86_64") && *(address as *const u8) == 0xe9 {
        address = (address + 5).wrapping_add_signed(((address + 1) as *const i32).read_unaligned() as isize);
    }
    let page = address - address % getpagesize() as usize;
    assert!(mprotect(page, address + 16 - page, READ_WRITE_EXECUTE) == 0);
    (address as *mut [[u8; 8]; 2]).write([JUMP, target.to_ne_bytes()]);
    mprotect(page, address + 16 - page, READ_EXECUTE);
}

/// Whether the program runs with a sanitizer.
pub(crate) fn are_present() -> bool {
    IS_PRESENT.get()
}

/// Tells the runtime that the stack with this start and size is used next, so that its reports name the variables
/// there. Returns the start and the size of the stack before. `None`: no runtime wants to know.
pub(crate) unsafe fn announce_stack(start: usize, size: usize) -> Option<(usize, usize)> {
    let ([Some(begin), Some(end)], mut before) = (SWITCH.get(), (0, 0)) else { return None };
    begin(0, start, size);
    end(0, &raw mut before.0 as usize, &raw mut before.1 as usize);
    Some(before)
}
