//! Tests `expect`.

mod renewal;
