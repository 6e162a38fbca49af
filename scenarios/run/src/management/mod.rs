//! oVirt's management of a cluster: the `manager`, the `network` that carries its messages, the `audit` of its orders,
//! the human `operator`, and the `pool` manager and storage jobs on the hosts.
//!
//! The `messages` are one folder up, because the machines and the queue of a run need them, too.

mod audit;
mod manager;
pub(crate) mod network;
pub(crate) mod operator;
pub(crate) mod pool;
