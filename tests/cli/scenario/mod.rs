//! Tests `scenario new` and `scenario import`.

mod directories;
mod import;
mod include;
pub(crate) mod recipes;
