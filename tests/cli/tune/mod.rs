//! Tests `tune`.

mod agrees_with_what_if;
mod answers;
mod known_outage;
mod logs;
mod rollout;
pub(crate) mod stated_cluster;
