//! Tests `confirm`, and the recordings of real daemons.

mod aimed_trials;
mod conversations;
mod real_cluster;
mod real_reports;
