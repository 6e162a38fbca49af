//! The build script. It compiles the library in `preload/`, which is loaded into the real sanlock and wdmd and passes
//! their calls to the simulated kernel. Cargo cannot embed one crate's output in another, so this calls the compiler.

use std::env::var_os;
use std::path::Path;
use std::process::Command;

/// On a supported target, sets the cfg `supported` and compiles `preload.so` into Cargo's output folder.
fn main() {
    for source in ["preload", "src/system/call.rs", "src/system/mailbox.rs", "src/system/passing.rs"] {
        println!("cargo::rerun-if-changed={source}");
    }
    println!("cargo::rustc-check-cfg=cfg(supported)");
    let cargo_variable = |name| var_os(name).expect("cargo sets it");
    let processor = cargo_variable("CARGO_CFG_TARGET_ARCH");
    if cargo_variable("CARGO_CFG_TARGET_OS") != "linux" || processor != "x86_64" && processor != "aarch64" {
        return;
    }
    println!("cargo::rustc-cfg=supported");
    // The command is the wrapper, if there is one, and then the compiler. So `cargo clippy` checks the library, too.
    let mut programs = var_os("RUSTC_WORKSPACE_WRAPPER")
        .into_iter()
        .filter(|wrapper| !wrapper.is_empty())
        .chain([cargo_variable("RUSTC")]);
    let mut rustc = Command::new(programs.next().expect("there is a compiler"));
    rustc.args(programs).args(["@preload/flags", "preload/lib.rs", "--target"]).arg(cargo_variable("TARGET"));
    rustc.args(var_os("RUSTC_LINKER").map(|linker| format!("-Clinker={}", linker.display())));
    rustc.arg("-o").arg(Path::new(&cargo_variable("OUT_DIR")).join("preload.so"));
    assert!(rustc.status().expect("the compiler starts").success(), "the preloaded library does not compile");
}
