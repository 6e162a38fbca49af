//! The behaviour of client processes and of the administrators' agents.
//!
//! A client repeatedly acquires a resource, holds it, releases it and pauses. It may also share the resource, convert
//! its mode, and read or change the lock value block. It may react late to signals, hang up, or exit at any time; then
//! another process takes its place. An agent joins the lockspaces whenever its daemon runs without them.

pub(crate) mod admins;
pub(crate) mod commands;
pub(crate) mod killpath;
pub(crate) mod listing;
pub(crate) mod notifications;
pub(crate) mod processes;
pub(crate) mod state;
