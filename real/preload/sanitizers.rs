//! Finds the runtime of AddressSanitizer in a real sanlock or wdmd.

use crate::{Global, dlsym};

const RTLD_DEFAULT: isize = 0;

/// Whether the program has the runtime.
static IS_PRESENT: Global<bool> = Global::new(false);

/// Finds the runtime, if the program has one.
pub(crate) unsafe fn begin() {
    IS_PRESENT.set(dlsym(RTLD_DEFAULT, c"__asan_init".as_ptr().cast()) != 0);
}

/// Whether the program runs with AddressSanitizer.
pub(crate) fn checks_addresses() -> bool {
    IS_PRESENT.get()
}
