//! Sets the cfg `checks_itself` in the builds of the profile `dev` and of those that inherit from it.
//!
//! `debug_assertions` would do the same, but it also puts checks into all that this crate takes from the standard
//! library. Those lengthen the build and each run.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(checks_itself)");
    if std::env::var_os("PROFILE").is_some_and(|profile| profile == "debug") {
        println!("cargo::rustc-cfg=checks_itself");
    }
}
