//! The build script of the package. It tells the program from which commit it is built: from git, or from what
//! `cargo package` wrote. It also lists the functions of the simulated code, for `gate --baseline`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Runs git and returns its output, trimmed. `None` if git is missing or fails.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}

/// The code that decides what happens in a run.
const SIMULATED: [&str; 7] = [
    "lease-core/src",
    "sim-disk/src",
    "model/src/lvm",
    "model/src/pool",
    "model/src/world",
    "model/src/xleases",
    "scenarios/run/src",
];

/// Returns the name of the function, constant or type that begins in a line.
fn item_name(line: &str) -> Option<&str> {
    let mut words = line.split_whitespace().skip_while(|word| word.starts_with("pub") || word.ends_with(')'));
    words.next().filter(|word| ["fn", "const", "struct", "enum"].contains(word))?;
    words.find(|word| *word != "fn")?.split(|char: char| !char.is_alphanumeric() && char != '_').next()
}

/// Returns the lines of `gate/baseline/sources.rs`'s table for a file or folder. An item reaches to the next one.
/// Comments, indentation and tests do not count.
fn items(path: &str) -> String {
    if let Ok(entries) = std::fs::read_dir(path) {
        let names = entries.flatten().map(|entry| entry.file_name()).collect::<BTreeSet<_>>();
        return names.iter().map(|name| items(&format!("{path}/{}", name.to_string_lossy()))).collect();
    }
    if !path.ends_with(".rs") || path.ends_with("tests.rs") {
        return String::new();
    }
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let lines = text.lines().map(str::trim).take_while(|line| *line != "mod tests {");
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with("//")).collect::<Vec<_>>();
    let row = |lines: &[&str]| {
        let (name, code) = (item_name(lines[0]).unwrap_or("the head"), lines.join(" "));
        // FNV-1a, because the standard library's hash may change between compilers.
        let hash = code.bytes().fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
        let is_report = |word: &&str| word.starts_with("Coverage::") || word.starts_with("EngineEvent::");
        let words = code.split(|char: char| !char.is_alphanumeric() && char != ':');
        let reports = words.filter(is_report).filter(|_| path.starts_with("lease-core/src/engine/"));
        format!("{path}\t{name}\t{hash:08x}{}\n", reports.flat_map(|word| ["\t", word]).collect::<String>())
    };
    lines.chunk_by(|_, next| item_name(next).is_none()).map(row).collect()
}

fn write_sources() {
    let mut table = String::new();
    // A package has none of these folders, and a missing one would make Cargo run this script for each build.
    for folder in SIMULATED.into_iter().filter(|folder| Path::new(folder).is_dir()) {
        println!("cargo:rerun-if-changed={folder}");
        table += &items(folder);
    }
    let folder = std::env::var_os("OUT_DIR").expect("Cargo sets it");
    std::fs::write(Path::new(&folder).join("sources.tsv"), table).expect("the folder can be written");
}

/// Sets `LEASELAB_VERSION` to the version of the package, followed by the commit if that is known.
fn main() {
    println!("cargo:rerun-if-changed=src/build.rs");
    write_sources();
    let packaged = Path::new(".cargo_vcs_info.json");
    let commit = if packaged.exists() {
        println!("cargo:rerun-if-changed={}", packaged.display());
        let text = std::fs::read_to_string(packaged).unwrap_or_default();
        // The commit is the only string of 40 characters in that JSON file.
        text.split('"').find(|word| word.len() == 40).map(|commit| commit[..7].to_owned())
    } else if Path::new(".git").exists() {
        // Run again when git's log of HEAD changes. It gets a line for each commit and each change of the branch.
        if let Some(log) = git(&["rev-parse", "--git-path", "logs/HEAD"]) {
            println!("cargo:rerun-if-changed={log}");
        }
        git(&["rev-parse", "--short=7", "HEAD"])
    } else {
        None
    };
    let version = env!("CARGO_PKG_VERSION");
    let commit = commit.map(|commit| format!(" ({commit})")).unwrap_or_default();
    println!("cargo:rustc-env=LEASELAB_VERSION={version}{commit}");
}
