//! What several commands print about their runs.

pub(crate) mod layout;
pub(crate) mod remedies;
pub(crate) mod scope;
pub(crate) mod timeout_advice;
