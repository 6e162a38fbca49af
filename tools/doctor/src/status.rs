//! Checks what commands print about a running host: `sanlock client status`, `gets` and `host_status`, `lvmlockctl -i`
//! and `hosted-engine --vm-status`. [`crate::hosts`] reads the files, and calls these checks.
//!
//! The timestamp in a host id lease is the uptime of its host. So only a daemon that observes the leases can say which
//! host is late.
//!
//! A `Seen` is one host as the daemon lists it, and `Keys` are the `key=value` lines that `-D` adds.

pub(crate) mod daemon;
pub(crate) mod file;
mod hosted;
mod leases;
mod liveness;
pub(crate) mod lockspace;
mod lvm;
pub(crate) mod names;

use inputs::status::Outputs;
pub use inputs::status::{Keys, Seen, Status};
use inputs::{Source, Unreadable};
pub use leases::Process;
pub use liveness::late;

/// Reads the hosts in the output of `sanlock client host_status` or `gets -h 1` from a text.
///
/// # Errors
///
/// Fails if the text lists no host.
pub fn host_status(text: &str) -> Result<Vec<Seen>, Unreadable> {
    let source = Source::text("the output of host_status", None, text);
    let seen = Some(Outputs::read(&source)?.seen).filter(|seen| !seen.is_empty());
    seen.ok_or(Unreadable { name: source.name, why: "expected a list of hosts, found none".to_owned() })
}
