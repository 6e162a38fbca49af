//! Tests `report`, and the HTML reports of other commands.

mod anonymise;
pub(crate) mod headlines;
mod lvm;
