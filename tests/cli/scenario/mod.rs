//! Tests `scenario new` and `scenario import`.

mod import;
pub(crate) mod recipes;
