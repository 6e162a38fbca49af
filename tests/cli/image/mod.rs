//! Tests `image`.

mod domains;
