//! Tests `simulate` and `merge`.

mod digests;
mod exemptions;
mod generated;
mod guided;
pub(crate) mod long_runs;
mod own_files;
mod result_files;
mod settings;
mod shards;
