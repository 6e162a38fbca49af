//! The work of a gate. Its *fixed minimum* is a set of campaigns, searches and comparisons with recorded answers
//! ([`plan`]), and is always run. A verdict that its scenario does not expect makes the gate *red*.

pub(crate) mod checked;
pub(crate) mod findings;
mod further;
pub(crate) mod guided;
pub(crate) mod minimum;
pub(crate) mod options;
pub(crate) mod plan;
pub(crate) mod regressions;
pub(crate) mod variants;
pub(crate) mod variation;
