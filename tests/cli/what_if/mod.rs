//! Tests `what-if`.

mod agrees_with_tune;
mod hazards;
mod pairs;
mod ranking;
mod sweeps;
