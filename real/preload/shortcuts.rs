//! Two shortcuts for the threads of a real sanlock, which save system calls and turns.

use crate::Global;
use crate::threads::CURRENT;

/// The number of the first thread that sanlock creates. It writes the log file and the system log.
const LOG_THREAD: usize = 1;
/// The log thread is woken once for this many lines.
const LINES_FOR_A_WAKE: u32 = 64;

/// The condition variable for which the log thread has last waited.
static LOG_CONDITION: Global<usize> = Global::new(0);
/// Whether the program has printed something, and made no other call since.
pub(crate) static HAS_PRINTED: Global<bool> = Global::new(false);
static LINES: Global<u32> = Global::new(0);

pub(crate) fn note_wait(condition: usize) {
    if CURRENT.get() == LOG_THREAD {
        LOG_CONDITION.set(condition);
    }
}

/// Whether the signal of a condition variable can be left to a later one. sanlock wakes its log thread after each line
/// that it prints, although that thread has nothing to write here.
pub(crate) fn can_defer(condition: usize) -> bool {
    HAS_PRINTED.replace(false)
        && condition == LOG_CONDITION.get()
        && !LINES.replace(LINES.get().wrapping_add(1)).is_multiple_of(LINES_FOR_A_WAKE)
}

/// Like the C library's `swapcontext`, but without its system call for the signal mask, which all threads share here.
/// Saves and loads the registers that a function must preserve, at their places in a `ucontext_t`.
#[cfg(target_arch = "x86_64")]
#[unsafe(naked)]
pub(crate) unsafe extern "C" fn swap_context(from: *mut u8, to: *const u8) {
    core::arch::naked_asm!(
        "pop qword ptr [rdi + 168]; mov [rdi + 160], rsp; mov [rdi + 128], rbx; mov [rdi + 120], rbp",
        "mov [rdi + 72], r12; mov [rdi + 80], r13; mov [rdi + 88], r14; mov [rdi + 96], r15",
        "mov r12, [rsi + 72]; mov r13, [rsi + 80]; mov r14, [rsi + 88]; mov r15, [rsi + 96]",
        "mov rsp, [rsi + 160]; mov rbx, [rsi + 128]; mov rbp, [rsi + 120]; push qword ptr [rsi + 168]; ret",
    )
}

#[cfg(not(target_arch = "x86_64"))]
unsafe extern "C" {
    #[link_name = "swapcontext"]
    pub(crate) fn swap_context(from: *mut u8, to: *const u8);
}
