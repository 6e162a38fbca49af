//! Programs that a test needs, and that a computer with only Rust lacks. Without one, the test says that it is skipped.
//! `.ci/run` reads these lines, and runs exactly those tests again where the programs are installed.

use std::io::Write as _;

/// Returns `is_there`. If the program is missing, says that the test is skipped, or fails with
/// `LEASELAB_REQUIRE_PROGRAMS=1`.
pub(crate) fn has(program: &str, is_there: bool) -> bool {
    if !is_there {
        #[allow(clippy::disallowed_methods)]
        let is_required = std::env::var_os("LEASELAB_REQUIRE_PROGRAMS").is_some_and(|value| value == "1");
        assert!(!is_required, "{program} is missing, and LEASELAB_REQUIRE_PROGRAMS=1 asks for it");
        say_skipped(program);
    }
    is_there
}

/// Call this in the test's own thread, which has the name of the test.
#[allow(clippy::disallowed_methods)]
pub(crate) fn say_skipped(program: &str) {
    let line = format!("skipped: {} needs {program}\n", std::thread::current().name().unwrap_or_default());
    // The test harness would hide the output of `eprintln!`. One write keeps the line whole.
    let _ = std::io::stderr().write_all(line.as_bytes());
}
