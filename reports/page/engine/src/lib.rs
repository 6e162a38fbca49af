//! The simulator as WebAssembly within the HTML page about a run, so that the reader can edit the scenario and run it
//! again in the browser. Only pages use this crate, which is the *page's engine*. The page's script and this code
//! exchange texts through the linear memory.
//!
//! The page gets the address of a buffer from [`buffer`], writes a scenario there, and calls [`run`]. This returns the
//! length of the answer, which begins at [`answer`]. A failed assertion ends the WebAssembly instance. The page then
//! creates a new instance.

use scenarios::{Case, ProfileName, Scenario, count_same_failures};
use std::cell::RefCell;

thread_local! {
    /// The text that the page has written.
    static QUESTION: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    /// The text for the page to read.
    static ANSWER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// How many runs [`likelihood`] tries.
const TRIES: u64 = 20;

/// Replaces the buffer for the page's text with a new buffer of `length` bytes, and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn buffer(length: usize) -> *mut u8 {
    QUESTION.with_borrow_mut(|question| {
        question.clear();
        question.resize(length, 0);
        question.as_mut_ptr()
    })
}

/// Returns the address of the last answer.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> *const u8 {
    ANSWER.with_borrow(|answer| answer.as_ptr())
}

/// Runs a seed of the scenario in the buffer. Returns the length of the answer: the data that the page draws (a
/// `Recording`) as JSON or, if the scenario is invalid, an exclamation mark and the error. `hardened` selects the
/// profile: 1 is the hardened engine, any other number sanlock 3.8.5. The page also passes the length of its text,
/// which the buffer already has.
#[unsafe(no_mangle)]
pub extern "C" fn run(_length: usize, hardened: u32, seed: u64) -> usize {
    let text = match scenario_in_buffer() {
        Ok(scenario) => page::run_as_json(&Case::new(&scenario, profile_of_flag(&scenario, hardened), seed)),
        Err(bad) => format!("!{bad}"),
    };
    ANSWER.set(text.into_bytes());
    ANSWER.with_borrow(Vec::len)
}

/// Repeats the run of a seed, and returns the share of repetitions that end with the violation of the original run if
/// the random choices are drawn again after `part`/`parts` of the actions. The other arguments are those of [`run`].
/// Returns 0 if the scenario is invalid.
#[unsafe(no_mangle)]
pub extern "C" fn likelihood(_length: usize, hardened: u32, seed: u64, part: u32, parts: u32) -> f64 {
    let share = |scenario: Scenario| {
        let case = Case::new(&scenario, profile_of_flag(&scenario, hardened), seed);
        count_same_failures(&case, u64::from(part), u64::from(parts.max(1)), TRIES) as f64 / TRIES as f64
    };
    scenario_in_buffer().map_or(0.0, share)
}

/// Parses the scenario that the page has written into the buffer. The error is a text for the reader.
fn scenario_in_buffer() -> Result<Scenario, String> {
    let text = QUESTION.with_borrow(|question| String::from_utf8_lossy(question).into_owned());
    Scenario::parse("edited", "the scenario", &text).map_err(|bad| bad.to_string())
}

/// Returns the profile that the page has chosen: 1 is `hardened`, any other number that of the scenario's
/// release of sanlock.
fn profile_of_flag(scenario: &Scenario, hardened: u32) -> ProfileName {
    if hardened == 1 { ProfileName::Hardened } else { scenario.sanlock_profile() }
}
