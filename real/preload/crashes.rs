//! Ends a real sanlock or wdmd that has crashed or is in an endless loop, and tells the simulated kernel why and where.

use crate::call::Call;
use crate::channel::{HAS_CALLED, flush, post};
use crate::files::write;
use crate::{_exit, Global, text, zeros};

/// The C library's `struct sigaction`.
#[repr(C)]
struct Action {
    handler: usize,
    mask: [u64; 16],
    flags: i32,
    restorer: usize,
}

/// The C library's `Dl_info`: the file that an address belongs to, and where it is loaded.
#[repr(C)]
pub(crate) struct Place {
    file: *const u8,
    pub(crate) base: usize,
    /// The name of the function, if the file exports it.
    symbol: *const u8,
    symbol_address: usize,
}

unsafe extern "C" {
    fn __sigaction(number: i32, new: Option<&Action>, old: Option<&mut Action>) -> i32;
    fn sigprocmask(how: i32, new: usize, old: &mut [u64; 16]) -> i32;
    fn sigaltstack(new: &[usize; 3], old: usize) -> i32;
    fn setitimer(which: i32, new: *const [i64; 4], old: usize) -> i32;
    fn backtrace(addresses: *mut usize, most: i32) -> i32;
    fn dladdr(address: usize, place: &mut Place) -> i32;
}

const SIGSEGV: i32 = 11;
const SIGVTALRM: i32 = 26;
/// The signals that end a process, each with its reason.
const SIGNALS: [(i32, &str); 7] = [
    (4, "it has crashed with SIGILL"),
    (5, "it has crashed with SIGTRAP"),
    (6, "it has crashed with SIGABRT"),
    (7, "it has crashed with SIGBUS"),
    (8, "it has crashed with SIGFPE"),
    (SIGSEGV, "it has crashed with SIGSEGV"),
    (SIGVTALRM, "it is in an endless loop"),
];
const SIGINFO_ONSTACK_RESTART: i32 = 0x1800_0004;
const ITIMER_VIRTUAL: i32 = 1;
/// After this much processor time without a call, the program is in an endless loop.
const LOOP_SECONDS: i64 = 2;
const FRAMES_MAX: usize = 40;

/// The handler has a stack of its own, because that of the thread may have overflowed.
static mut STACK: [u8; 1 << 18] = [0; 1 << 18];
/// Whether the process is already ending with a failure.
static HAS_FAILED: Global<bool> = Global::new(false);

/// Installs the handler for crashes, and starts the timer for endless loops.
pub(crate) unsafe fn watch() {
    sigaltstack(&[&raw mut STACK as usize, 0, 1 << 18], 0);
    let action = Action { handler: handler_address(), mask: [0; 16], flags: SIGINFO_ONSTACK_RESTART, restorer: 0 };
    for (number, _) in SIGNALS {
        __sigaction(number, Some(&action), None);
    }
    setitimer(ITIMER_VIRTUAL, &[LOOP_SECONDS, 0, LOOP_SECONDS, 0], 0);
}

fn handler_address() -> usize {
    on_signal as *const () as usize
}

/// Whether SIGSEGV still comes here: the program has neither blocked it nor installed a handler of its own.
pub(crate) unsafe fn gets_faults() -> bool {
    let (mut action, mut blocked): (Action, _) = (core::mem::zeroed(), [0; 16]);
    __sigaction(SIGSEGV, None, Some(&mut action));
    sigprocmask(0, 0, &mut blocked);
    action.handler == handler_address() && blocked[0] >> (SIGSEGV - 1) & 1 == 0
}

/// Handles a signal: ends the process after a crash, or if it has made no call to the kernel since the processor timer
/// last expired. The third word of `facts` is the address of a fault.
unsafe extern "C" fn on_signal(number: i32, facts: &[usize; 3]) {
    let goes_on = match number {
        SIGVTALRM => HAS_CALLED.replace(false),
        SIGSEGV => zeros::release(facts[2]),
        _ => false,
    };
    if let Some((_, why)) = SIGNALS.iter().find(|(signal, _)| *signal == number && !goes_on) {
        // The first frame is the return from this handler, and the second the instruction that was interrupted.
        end_with_stack(why, 1);
    }
}

/// Ends the process with a failure. The kernel finds the reason on the real standard error, descriptor 2.
pub(crate) fn fail(why: &str) -> ! {
    unsafe { end_with_stack(why, FRAMES_MAX) }
}

/// Writes the reason of a failure, posts the stack from where it leaves this library, and ends the process. The frame
/// with the index `interrupted` has the address of an instruction, and the others return addresses.
unsafe fn end_with_stack(why: &str, interrupted: usize) -> ! {
    // The reason comes first, because a damaged heap or stack may end the process in `backtrace`.
    if !HAS_FAILED.replace(true) {
        write(2, why.as_ptr(), why.len());
        let mut addresses = [0; FRAMES_MAX];
        let count = backtrace(addresses.as_mut_ptr(), FRAMES_MAX as i32) as usize;
        let own = place_of(handler_address()).map(|place| place.base);
        let is_own = |address: &&usize| place_of(**address).map(|place| place.base) == own;
        let outside = addresses.iter().take(count).skip_while(is_own).enumerate();
        for (index, address) in outside.filter(|(index, _)| *index > 0 || interrupted == FRAMES_MAX) {
            // A return address belongs to the instruction after the call.
            let address = address.wrapping_sub(usize::from(index != interrupted));
            if let Some(place) = place_of(address).filter(|place| Some(place.base) != own) {
                post(Call::Frame, &[(address - place.base) as i64, address as i64], text(place.file));
                if !place.symbol.is_null() {
                    post(Call::Symbol, &[], text(place.symbol));
                }
            }
        }
    }
    post(Call::Fail, &[], &[]);
    flush();
    _exit(1)
}

/// Returns the file that contains an address, if any.
pub(crate) unsafe fn place_of(address: usize) -> Option<Place> {
    let mut place: Place = core::mem::zeroed();
    (dladdr(address, &mut place) != 0 && !place.file.is_null()).then_some(place)
}
