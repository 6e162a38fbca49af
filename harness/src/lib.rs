//! A deterministic simulator and model checker for sanlock leases, for Rust tests.
//!
//! A *scenario* describes hosts, leases and faults in TOML. Pass its text, its file, or the name of a built-in one to one of three
//! entry points:
//!
//! | to | use |
//! |---|---|
//! | drive a run from your test: crash hosts, acquire leases, read the disk | [`Sim`] |
//! | run a scenario with many seeds, as `leaselab gate` does | [`Gate`] |
//! | explore every interleaving of a small cluster, as `leaselab check` does | [`ModelCheck`] |
//!
//! ```
//! # use leaselab_harness as leaselab;
//! use leaselab::{Gate, ModelCheck, Sim};
//! use std::time::Duration;
//!
//! const CRASHES: &str = r#"
//!     run = { profile = "hardened" }
//!     faults = { latency = "1ms..200ms", power-loss = { every = "120s" } }
//! "#;
//!
//! Sim::new(CRASHES).seeds(0..5).run(|cluster| {
//!     cluster.run_for(Duration::from_secs(60))?;
//!     cluster.crash("A")?;
//!     assert!(!cluster.view().owners("R1").contains(&"A"));
//!     Ok(())
//! })?;
//!
//! let gate = Gate::new([CRASHES]).invariant("the leader is intact", |view| view.leader("R1").is_some());
//! gate.seeds(0..5).run()?.assert_green();
//!
//! ModelCheck::new("check-ballots-2").run()?.assert_green();
//! # Ok::<(), leaselab::Error>(())
//! ```
//!
//! All three check the built-in invariants, above all that no lease has two owners. `Sim` and `Gate` also check
//! [your own](Sim::invariant). A failure names its seed, and comes with a trace for `leaselab replay` and `leaselab report`.
//! The library prints nothing and installs no signal handler.
//!
//! # Set-up
//!
//! Cargo ignores the profiles of a dependency, and an unoptimised simulator is very slow. So copy all of this into your `Cargo.toml`.
//! In a workspace, the profile belongs in the root manifest:
//!
//! ```toml
//! [dev-dependencies]
//! leaselab = { package = "leaselab-harness", path = "../leaselab/harness" }    # in your clone
//!
//! [profile.dev.package]
//! "*" = { opt-level = 1, debug = false, debug-assertions = false, incremental = false }
//! ```

#[doc(hidden)]
pub mod internal;
mod library;

pub use lease_core::Refusal;
pub use library::{Cluster, Error, Gate, ModelCheck, Report, Request, Sim, Source, wrong_verdicts};
pub use scenario_run::by_hand::Reply;
pub use scenario_run::view::{BallotRecord, HostRecord, LeaderRecord, View};
pub use scenarios::ProfileName;
/// `to_string` returns the text of its file, and `actions` counts its events.
pub use scenarios::Trace;
