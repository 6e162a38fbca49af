//! Tests that the program contains the catalogue of the folder that is built.

use std::path::Path;
use std::process::Command;

/// A checkout may be copied together with its compiled build script.
#[test]
fn a_compiled_build_script_reads_the_catalogue_of_another_folder() {
    let scratch = Path::new(env!("CARGO_TARGET_TMPDIR")).join("build-script");
    let _ = std::fs::remove_dir_all(&scratch);
    let copy = scratch.join("copy");
    std::fs::create_dir_all(copy.join("catalog")).expect("it can be made");
    std::fs::write(copy.join("catalog/only-here.toml"), "# \"Ü\"\n").expect("it can be written");
    let program = scratch.join("build");
    let compiled = Command::new("rustc")
        .args(["--edition=2024", "-o"])
        .arg(&program)
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("build.rs"))
        .env("CARGO_MANIFEST_DIR", env!("CARGO_MANIFEST_DIR"))
        .status();
    assert!(compiled.expect("rustc runs").success());
    let run =
        Command::new(&program).env("CARGO_MANIFEST_DIR", &copy).env("OUT_DIR", &scratch).output().expect("it runs");
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
    let list = std::fs::read_to_string(scratch.join("catalogue.rs")).expect("it was written");
    assert_eq!(list, "&[\n(\"only-here\", \"# \\\"Ü\\\"\\n\"),\n]");
}
