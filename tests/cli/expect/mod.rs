//! Tests `expect`.

mod keeps_the_file;
mod renewal;
