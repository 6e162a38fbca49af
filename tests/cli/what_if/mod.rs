//! Tests `what-if`.

mod agrees_with_tune;
mod pairs;
mod sweeps;
