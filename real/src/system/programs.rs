//! Finds the files of a build: the real sanlock and wdmd, and the libraries that lie with them. The sandbox in which
//! the programs run gets a copy of these files.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The folders of the machine that programs in the sandbox can read.
pub(super) const SYSTEM: [&str; 10] = [
    "/bin",
    "/sbin",
    "/lib",
    "/lib64",
    "/usr/bin",
    "/usr/sbin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/local/lib",
    "/usr/local/lib64",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Program {
    Sanlock,
    Wdmd,
}

impl Program {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Program::Sanlock => "sanlock",
            Program::Wdmd => "wdmd",
        }
    }
}

/// The files of a build, by the names that they have in the sandbox.
pub(crate) type Build = BTreeMap<String, PathBuf>;

/// Finds a build in a source tree, an installation or an unpacked package: both programs, and the shared libraries near
/// them. If `wdmd` is `None`, takes the wdmd near `sanlock`, or else the installed wdmd. The error is one line for the
/// user.
pub(crate) fn find(sanlock: &Path, wdmd: Option<&Path>) -> Result<Build, String> {
    let sanlock = resolve_program(Program::Sanlock, sanlock)?;
    let near =
        ["wdmd", "../wdmd/wdmd"].map(|name| sanlock.with_file_name(name)).into_iter().find(|path| path.is_file());
    let wdmd = resolve_program(Program::Wdmd, wdmd.or(near.as_deref()).unwrap_or(Path::new("/usr/sbin/wdmd")))?;

    // Collect the libraries. Of two with the same name, the one that is found later wins. The sandbox has the folders
    // of the system anyway.
    let mut build = Build::new();
    let multiarch = format!("../lib/{}-linux-gnu", std::env::consts::ARCH);
    for program in [&wdmd, &sanlock] {
        let folders = [&multiarch, "../lib64", "../lib", "../wdmd", "."].into_iter();
        let folders = folders.filter_map(|folder| program.with_file_name(folder).canonicalize().ok());
        let own = folders.filter(|folder| !SYSTEM.iter().any(|system| folder.starts_with(system)));
        for entry in own.flat_map(std::fs::read_dir).flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if (name.ends_with(".so") || name.contains(".so.")) && entry.path().is_file() {
                build.insert(name, entry.path());
            }
        }
    }
    build.extend([("sanlock".to_owned(), sanlock), ("wdmd".to_owned(), wdmd)]);
    Ok(build)
}

/// Returns the canonical path of a program. The error says what is at `path` instead of an executable file.
fn resolve_program(program: Program, path: &Path) -> Result<PathBuf, String> {
    // A bare name also stands for the installed program.
    let installed = Path::new("/usr/sbin").join(program.name());
    let file = if path.as_os_str() == program.name() && !path.is_file() { &installed } else { path };
    let found = match file.canonicalize().and_then(|file| Ok((file.metadata()?, file))) {
        Ok((facts, _)) if facts.is_dir() => "a directory",
        Ok((facts, file)) if facts.is_file() && facts.permissions().mode() & 0o111 != 0 => return Ok(file),
        Ok(_) => "a file that is not executable",
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => "a directory that may not be read",
        Err(_) => "no such file; install the package sanlock (apt install sanlock, dnf install sanlock)",
    };
    Err(format!("{}: expected the program {}, found {found}", path.display(), program.name()))
}
