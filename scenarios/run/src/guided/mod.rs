//! The state of a guided run: the `situation` of its hosts, the `tactic` that spends its faults, and the times that a
//! branch draws again (`redraw`).
//!
//! The context of a run contains this state, so nothing here can act. `steering`, one folder up, acts on it.

pub(crate) mod redraw;
pub mod situation;
pub mod tactic;
