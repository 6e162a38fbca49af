//! The work of a gate. Its *fixed minimum* is a set of campaigns, searches and comparisons with recorded answers
//! ([`plan`]), and is always run. A verdict that its scenario does not expect makes the gate *red*.

pub mod checked;
pub mod findings;
mod further;
pub mod guided;
pub mod minimum;
pub mod options;
pub mod plan;
pub mod regressions;
pub mod variants;
pub mod variation;
