//! Writes the files of the catalogue into the program: names and texts, and no path. So a checkout that is copied with its
//! `target` folder has its own catalogue.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

fn main() {
    // The folder at the time of the build. `env!` would be the one in which this program was compiled.
    let folder = std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo says where");
    // Below that folder, wherever it is by then.
    println!("cargo:rerun-if-changed=catalog");
    let files = std::fs::read_dir(Path::new(&folder).join("catalog")).expect("the catalogue is there");
    let mut files = files.map(|entry| entry.expect("it can be listed").path()).collect::<Vec<PathBuf>>();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "toml"));
    files.sort_by(|one, other| one.file_stem().cmp(&other.file_stem()));
    let mut list = String::from("&[\n");
    for file in files {
        let name = file.file_stem().expect("it has a name").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&file).expect("it can be read");
        writeln!(list, "({name:?}, {text:?}),").expect("a string takes everything");
    }
    let out = std::env::var_os("OUT_DIR").expect("cargo says where");
    std::fs::write(Path::new(&out).join("catalogue.rs"), list + "]").expect("it can be written");
}
