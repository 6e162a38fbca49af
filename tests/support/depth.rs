//! How deep the tests go. `cargo test` runs every kind of test with few seeds and small worlds.
//! `LEASELAB_DEPTH=wide` adds the costly cases that `.ci/run` runs. With `deep`, as in `.ci/run --long`, the same tests
//! take all cases and all seeds.

// Each test program uses a part of this module.
#![allow(dead_code)]

/// Returns one of two sizes of a test.
pub(crate) fn depth<T>(quick: T, deep: T) -> T {
    #[allow(clippy::disallowed_methods)]
    match std::env::var_os("LEASELAB_DEPTH") {
        None => quick,
        Some(value) if value == "quick" || value == "wide" => quick,
        Some(value) if value == "deep" => deep,
        Some(value) => panic!("LEASELAB_DEPTH: expected quick, wide or deep, found {value:?}"),
    }
}

/// Returns the size for `cargo test`, or the one for each run of CI. Call this in the test's own thread.
#[allow(clippy::disallowed_methods)]
pub(crate) fn width<T>(quick: T, wide: T) -> T {
    match std::env::var_os("LEASELAB_DEPTH") {
        None => quick,
        // `.ci/run` sets this value, and then reruns each test that has printed such a line.
        Some(value) if value == "quick" => {
            let thread = std::thread::current();
            let line = format!("skipped: {} needs LEASELAB_DEPTH=wide in part\n", thread.name().expect("it is a test"));
            let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
            quick
        }
        Some(_) => wide,
    }
}

pub(crate) fn is_wide() -> bool {
    width(false, true)
}

pub(crate) fn is_deep() -> bool {
    depth(false, true)
}

/// Returns all cases for the deep tests. The quick ones take the first, and then one in `one_in`.
pub(crate) fn sample<T>(cases: impl IntoIterator<Item = T>, one_in: usize) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(depth(one_in, 1))
}
