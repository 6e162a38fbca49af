//! Tests `confirm`, and the recordings of real daemons.

mod conversations;
mod real_cluster;
mod real_reports;
