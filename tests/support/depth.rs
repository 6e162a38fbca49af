//! How deep the tests go. `cargo test` runs every kind of test with few seeds and small worlds. With
//! `LEASELAB_DEPTH=deep`, as in `.ci/run --long`, the same tests take all of them.

// Each test program uses a part of this module.
#![allow(dead_code)]

/// Returns one of two sizes of a test.
pub(crate) fn depth<T>(quick: T, deep: T) -> T {
    #[allow(clippy::disallowed_methods)]
    match std::env::var_os("LEASELAB_DEPTH") {
        None => quick,
        Some(value) if value == "quick" => quick,
        Some(value) if value == "deep" => deep,
        Some(value) => panic!("LEASELAB_DEPTH: expected quick or deep, found {value:?}"),
    }
}

pub(crate) fn is_deep() -> bool {
    depth(false, true)
}

/// Returns all cases for the deep tests. The quick ones take the first, and then one in `one_in`.
pub(crate) fn sample<T>(cases: impl IntoIterator<Item = T>, one_in: usize) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(depth(one_in, 1))
}
